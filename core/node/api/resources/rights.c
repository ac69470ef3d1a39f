/* Chooses the tags of a calendar, lock, notifier or variable that is put, and checks that the caller manages it. */
#include "node/api/resources/resource.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/json_get.h"
#include "node/api/request/context.h"
#include "model/document.h"
#include "lib/base/messages/field_errors.h"
#include "model/notifier_scope.h"
#include "model/resource_document.h"
#include "model/resource_scope.h"
#include "state/rows/members.h"

static bool is_scoped(const struct resource_edit *edit)
{
    return !scope_is_all(&edit->change.caller->scope);
}

/* A notifier without tags reports the watched jobs that only administrators see. A change of the notifier, or of
 * one of its variables, can redirect these messages. */
static bool is_for_administrators(const struct resource_edit *edit, struct state_view *view, const cJSON *document)
{
    if (!edit->change.caller->scope.hides_watched)
        return false;
    return edit->type->scoped_as == RESOURCE_NOTIFIER
               ? resource_tags(document) == NULL
               : edit->type->scoped_as == RESOURCE_VARIABLE && untagged_notifier_uses(view, edit->name);
}

/* --- refusals --- */

static enum status set_for_administrators(const struct resource_edit *edit, struct error *err)
{
    const bool is_notifier = edit->type->scoped_as == RESOURCE_NOTIFIER;
    return error_set(
        err, STATUS_FORBIDDEN,
        "only an administrator may change the %s \"%s\", because %s watched jobs that only administrators see",
        edit->type->noun, edit->name,
        is_notifier ? "without tags it reports" : "a notifier without tags uses it to report");
}

enum status resource_set_shared(const struct resource_edit *edit, struct error *err)
{
    char scope[SCOPE_TEXT_SIZE];
    if (!is_scoped(edit))
        return set_for_administrators(edit, err);
    return error_set(err, STATUS_FORBIDDEN,
                     "the %s \"%s\" also serves jobs outside of the scope of your token (%s), so you cannot change it",
                     edit->type->noun, edit->name, scope_text(&edit->change.caller->scope, scope));
}

static enum status set_outside(const struct resource_edit *edit, struct error *err)
{
    const struct scope *scope = &edit->change.caller->scope;
    char text[SCOPE_TEXT_SIZE];
    if (scope->name_prefix[0] != '\0')
        return error_set(err, STATUS_FORBIDDEN, "a token with a name prefix manages no %s; use one with tags only",
                         edit->type->list);
    return error_set(err, STATUS_FORBIDDEN, "the %s would be outside of the scope of your token; give it the %s",
                     edit->type->noun, scope_text(scope, text));
}

/* --- the tags --- */

static cJSON *tags_of_scope(const struct scope *scope)
{
    cJSON *tags = cJSON_CreateObject();
    for (const char *tag = NULL; (tag = texts_next((struct bytes){scope->tags, scope->tags_size}, tag)) != NULL;) {
        char key[JOB_TAG_KEY_MAX + 1];
        (void)snprintf(key, sizeof key, "%.*s", (int)strcspn(tag, "="), tag); /* fits */
        if (cJSON_AddStringToObject(tags, key, strchr(tag, '=') + 1) == NULL) {
            cJSON_Delete(tags);
            return NULL;
        }
    }
    return tags;
}

/* Takes `tags`. False: out of memory. */
static bool put_tags(cJSON *body, cJSON *tags)
{
    cJSON_DeleteItemFromObjectCaseSensitive(body, "tags");
    if (cJSON_AddItemToObject(body, "tags", tags))
        return true;
    cJSON_Delete(tags);
    return false;
}

/* A request without tags keeps the stored ones, so that a client that knows none shares nothing by accident. Notifiers
 * always had tags: a caller for all jobs removes them that way. False: out of memory. */
static bool choose_tags(struct resource_edit *edit, const cJSON *stored)
{
    const cJSON *before = resource_tags(stored);
    if (json_get_given(edit->change.json, "tags") != NULL)
        return true;
    if (edit->change.part != NULL && edit->change.part->resets_tags && !edit->is_read_only)
        stored = before = NULL;
    if (before != NULL && (is_scoped(edit) || edit->type->scoped_as != RESOURCE_NOTIFIER))
        return put_tags(edit->change.json, cJSON_Duplicate(before, true));
    return stored != NULL || !is_scoped(edit) ||
           put_tags(edit->change.json, tags_of_scope(&edit->change.caller->scope));
}

static enum status check_body(struct resource_edit *edit, const cJSON *stored, struct error *err)
{
    if (!choose_tags(edit, stored))
        return error_no_memory(err);
    resource_check_tags(&(struct fields){.object = edit->change.json, .prefix = "", .errors = edit->change.body.errors},
                        edit->type->scoped_as == RESOURCE_NOTIFIER);
    if (edit->change.body.errors->count > 0)
        return resource_reject_body(edit);
    const cJSON *before = resource_tags(stored), *after = resource_tags(edit->change.json);
    edit->changes_tags = !tags_include(before, after) || !tags_include(after, before);
    if (!edit->is_read_only && !scope_owns(&edit->change.caller->scope, after))
        return set_outside(edit, err);
    return STATUS_OK;
}

static enum status check_name_free(const struct resource_edit *edit, struct state_view *view, struct error *err)
{
    struct resource other;
    const enum status status = edit->type->get(view, edit->name, &other, err);
    if (status == STATUS_OK)
        return error_set(err, STATUS_NAME_TAKEN,
                         "a %s outside of the scope of your token has the name \"%s\"; choose another name",
                         edit->type->noun, edit->name);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status resource_check_rights(struct resource_edit *edit, struct state_view *view, const struct resource *present,
                                  struct error *err)
{
    cJSON *stored = NULL;
    enum status status = STATUS_OK;
    if (present != NULL)
        status = json_parse(present->row.document.data, present->row.document.size, &stored, err);
    if (status)
        return status;
    edit->is_read_only = present != NULL && (!scope_owns(&edit->change.caller->scope, resource_tags(stored)) ||
                                             is_for_administrators(edit, view, stored));
    if (edit->action != RESOURCE_REMOVE)
        status = check_body(edit, stored, err);
    else if (edit->is_read_only)
        status = resource_set_shared(edit, err);
    cJSON_Delete(stored);
    if (!status && !edit->is_read_only && edit->action != RESOURCE_REMOVE &&
        is_for_administrators(edit, view, edit->change.json))
        status = set_for_administrators(edit, err);
    if (status || present != NULL || !is_scoped(edit) || change_is_blind(&edit->change))
        return status;
    return check_name_free(edit, view, err);
}

void resource_append_tags(struct resource_edit *edit)
{
    const cJSON *tags = resource_tags(edit->change.json);
    if (tags == NULL || edit->written.failed != STATUS_OK)
        return;
    edit->written.size--; /* the closing brace */
    buffer_append_string(&edit->written, ",\"tags\":");
    json_print(&edit->written, tags);
    buffer_append_char(&edit->written, '}');
}
