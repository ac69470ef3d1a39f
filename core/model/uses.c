#include "model/uses.h"

#include <string.h>

#include "lib/base/json_get.h"
#include "model/notifier_scope.h"
#include "model/resource_scope.h"
#include "state/jobs/selection.h"
#include "lib/base/messages/cause.h"

static const struct scope all;

static enum status missing(enum resource_kind kind, const char *name, struct error *err)
{
    return error_set_cause(err, STATUS_NOT_FOUND, "reference_missing", SUBJECT(resource_kind_name(kind), name),
                           "there is no %s \"%s\"", resource_kind_name(kind), name);
}

/* Parsing the 16 largest calendars that a job can name would hold the loop for 30 ms. */
static enum status read_tags_alone(struct bytes document, cJSON **ret, struct error *err)
{
    const struct bytes text = document_member(document, "tags");
    cJSON *tags = text.size > 0 ? cJSON_ParseWithLength(text.data, text.size) : cJSON_CreateObject();
    cJSON *object = cJSON_CreateObject();
    if (!cJSON_AddItemToObject(object, "tags", tags)) {
        cJSON_Delete(tags);
        cJSON_Delete(object);
        return error_no_memory(err);
    }
    *ret = object;
    return STATUS_OK;
}

static enum status read_document(struct state_view *view, enum resource_kind kind, const char *name, cJSON **ret,
                                 struct error *err)
{
    struct resource_row row;
    struct job_row job;
    struct id id;
    enum status status = kind == RESOURCE_NOTIFIER ? notifier_get(view, name, &id, &job, err)
                                                   : state_get_resource(view, kind, name, &row, err);
    if (status != STATUS_OK)
        return status;
    return kind == RESOURCE_NOTIFIER ? json_parse(job.document.data, job.document.size, ret, err)
                                     : read_tags_alone(row.document, ret, err);
}

static bool named_before(const struct job_user *user, const char *list, const char *name)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, json_get(user->stored, list))
        if (cJSON_IsString(item) && strcmp(item->valuestring, name) == 0)
            return true;
    return false;
}

static enum status lacks_tags(enum resource_kind kind, const char *name, const cJSON *document, struct error *err)
{
    struct scope scope;
    char text[SCOPE_TEXT_SIZE];
    return error_set(err, STATUS_FORBIDDEN, "the %s \"%s\" serves only jobs with the %s", resource_kind_name(kind),
                     name, scope_read(document, &scope) ? scope_text(&scope, text) : "tags that it has");
}

/* The purpose of `notify` is a notifier whose tags the job lacks. A caller for all jobs may choose one that is no
 * team's. A job keeps those that it names already, so that no edit costs it an alert. */
static bool may_notify(const struct job_user *user, const struct scope *scope, struct state_view *view,
                       const char *name, const cJSON *notifier)
{
    if (!named_before(user, "notify", name))
        return scope_is_all(scope) && !notifier_is_of_team(view, notifier);
    return tags_include(user->tags, resource_tags(notifier)) ||
           !tags_include(resource_tags(user->stored), resource_tags(notifier)) || !notifier_is_of_team(view, notifier);
}

static enum status judge(const struct job_user *user, struct state_view *view, enum resource_kind kind,
                         const char *name, const cJSON *document, struct error *err)
{
    const struct scope *scope = user->scope != NULL ? user->scope : &all;
    const cJSON *tags = resource_tags(document);
    if (tags == NULL || (kind == RESOURCE_NOTIFIER && may_notify(user, scope, view, name, document)))
        return STATUS_OK;

    const bool is_shared_notifier = user->is_notifier && user->tags == NULL && scope_is_all(scope);
    if (is_shared_notifier && variable_is_for_notifiers(tags))
        return STATUS_OK;

    if (scope_sees(scope, tags))
        return user->is_trial || tags_include(user->tags, tags) ? STATUS_OK : lacks_tags(kind, name, document, err);
    if (kind != RESOURCE_LOCK)
        return missing(kind, name, err);
    return error_set(err, STATUS_FORBIDDEN,
                     "a lock outside of the scope of your token has the name \"%s\"; choose another name", name);
}

enum status job_use_check(const struct job_user *user, enum resource_kind kind, const char *name, struct error *err)
{
    struct state_view view;
    cJSON *document = NULL;
    if (user->state == NULL)
        return STATUS_OK;
    enum status status = state_view_begin(user->state, &view, err);
    if (status != STATUS_OK)
        return status;
    status = read_document(&view, kind, name, &document, err);
    if (status == STATUS_OK)
        status = judge(user, &view, kind, name, document, err);
    else if (status == STATUS_NOT_FOUND)
        status = kind == RESOURCE_LOCK ? STATUS_OK : missing(kind, name, err);
    state_view_end(&view);
    cJSON_Delete(document);
    return status;
}

bool job_use_is_new_implied_lock(const struct job_user *user, const char *name)
{
    struct state_view view;
    struct resource_row row;
    struct error ignored; /* job_use_check reports it */
    if (user->state == NULL || named_before(user, "locks", name) ||
        state_view_begin(user->state, &view, &ignored) != STATUS_OK)
        return false;
    const enum status status = state_get_resource(&view, RESOURCE_LOCK, name, &row, &ignored);
    state_view_end(&view);
    return status == STATUS_NOT_FOUND;
}
