/* The types of calendars and locks, which the state keeps in the table `resources`, and their requests. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/api/request/context.h"
#include "node/api/request/route.h"
#include "node/api/resources/resource.h"
#include "lib/base/text/json_slice.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/schedule/calendar_end.h"
#include "model/resource_document.h"
#include "model/resource_scope.h"

/* --- calendars --- */

enum { LEVEL_DISMISSED_END = 10 };

static enum status get_calendar(struct state_view *view, const char *name, struct resource *ret, struct error *err)
{
    return state_get_resource(view, RESOURCE_CALENDAR, name, &ret->row, err);
}

static enum status build_calendar(struct resource_edit *edit, struct state_view *view, const struct resource *present,
                                  struct error *err)
{
    if (edit->action == RESOURCE_REMOVE) {
        enum status status =
            resource_check_unused(view, RESOURCE_CALENDAR, edit->name, &edit->change.caller->scope, err);
        if (status)
            return status;
    } else if (!calendar_document(edit->change.json, edit->name, edit->change.api->config.scheduler, &edit->written,
                                  edit->change.body.errors)) {
        return resource_reject_body(edit);
    }

    /* An older node would refuse each later edit of such a document. */
    const bool is_dismissed = json_get_string(edit->change.json, "dismissed_end") != NULL;
    if (is_dismissed && cluster_feature_level(edit->change.api->config.cluster) < LEVEL_DISMISSED_END)
        return error_set(err, STATUS_CONFLICT, "dismissed_end needs feature level %d; upgrade all nodes",
                         LEVEL_DISMISSED_END);
    resource_append_tags(edit);
    resource_put_written(edit, RESOURCE_CALENDAR, present);
    return STATUS_OK;
}

static enum status add_last_date(struct json_writer *w, struct state_view *view, const char *name,
                                 struct bytes document, const struct resource_reader *reader, struct error *err)
{
    (void)view;
    (void)name;
    (void)reader;
    auto_json cJSON *calendar = NULL;
    TRY(json_parse(document.data, document.size, &calendar, err));

    const struct calendar_end end = calendar_end_of(calendar);
    if (end.date[0] != '\0')
        json_member_string(w, "last_date", end.date);
    return STATUS_OK;
}

static const struct resource_type calendars = {.noun = "calendar",
                                               .list = "calendars",
                                               .cursor = 'c',
                                               .kind = RESOURCE_CALENDAR,
                                               .most = CALENDARS_MAX,
                                               .share = SHARE_CALENDARS,
                                               .has_tags = true,
                                               .scoped_as = RESOURCE_CALENDAR,
                                               .exists_for = scope_sees_resource,
                                               .get = get_calendar,
                                               .build = build_calendar,
                                               .add = add_last_date};

/* --- locks --- */

static enum status get_lock(struct state_view *view, const char *name, struct resource *ret, struct error *err)
{
    return state_get_resource(view, RESOURCE_LOCK, name, &ret->row, err);
}

static enum status build_lock(struct resource_edit *edit, struct state_view *view, const struct resource *present,
                              struct error *err)
{
    (void)view;
    (void)err;
    /* Its jobs would continue with a shared lock, which others can take. */
    if (edit->action == RESOURCE_REMOVE && json_member_text(present->row.document, "tags").size > 0)
        edit->reviews |= REVIEW_UNUSED;
    if (edit->action != RESOURCE_REMOVE &&
        !lock_document(edit->change.json, edit->name, &edit->written, edit->change.body.errors))
        return resource_reject_body(edit);
    resource_append_tags(edit);
    resource_put_written(edit, RESOURCE_LOCK, present);
    return STATUS_OK;
}

static void write_ids(struct json_writer *w, const char *key, const struct lock_uses *uses, const char *name,
                      bool are_waiting)
{
    char text[ID_TEXT_SIZE];
    json_key(w, key);
    json_array_begin(w);
    for (uint32_t i = lock_uses_find(uses, name), shown = 0;
         i < uses->count && strcmp(uses->items[i].lock, name) == 0 && shown < LOCK_CAPACITY_MAX; i++) {
        if (uses->items[i].is_waiting != are_waiting)
            continue;
        id_format(EXECUTION_ID_PREFIX, &uses->items[i].execution, text);
        json_string(w, text);
        shown++;
    }
    json_array_end(w);
}

static enum status add_users(struct json_writer *w, struct state_view *view, const char *name, struct bytes document,
                             const struct resource_reader *reader, struct error *err)
{
    struct lock_uses own = {.items = NULL};
    const struct lock_uses *uses = reader->lock_uses != NULL ? reader->lock_uses : &own;
    (void)document;
    enum status status = uses == &own ? lock_uses_read(view, &reader->scope, &own, err) : STATUS_OK;
    write_ids(w, "holders", uses, name, false);
    write_ids(w, "waiters", uses, name, true);
    free(own.items);
    uint32_t others = 0;
    if (status == STATUS_OK)
        status = lock_count_others(view, name, &reader->scope, &others, err);
    if (others > 0)
        json_member_int(w, "other_holders", others);
    return status;
}

/* Runs hold it or wait for it, so jobs name it; without a PUT its capacity is 1. */
static enum status get_used_lock(struct state_view *view, const char *name, const struct resource_reader *reader,
                                 struct resource *ret, struct error *err)
{
    const struct lock_uses *uses = reader->lock_uses;
    const uint32_t at = lock_uses_find(uses, name);
    if (at == uses->count || strcmp(uses->items[at].lock, name) != 0) {
        struct lock_holders holders; /* outside of the caller's scope */
        enum status status = lock_holders_read(view, name, &holders, err);
        if (status != STATUS_OK || holders.count == 0)
            return status != STATUS_OK ? status : STATUS_NOT_FOUND;
    }
    int size = snprintf(ret->implied, sizeof ret->implied, "{\"name\":\"%s\",\"capacity\":1}", name);
    ret->row = (struct resource_row){.document = {ret->implied, (size_t)size}};
    return STATUS_OK;
}

static const struct resource_type locks = {.noun = "lock",
                                           .list = "locks",
                                           .cursor = 'l',
                                           .kind = RESOURCE_LOCK,
                                           .most = LOCKS_MAX,
                                           .share = SHARE_LOCKS,
                                           .deletion = DISRUPTION_LOCK,
                                           .has_tags = true,
                                           .scoped_as = RESOURCE_LOCK,
                                           .exists_for = scope_sees_resource,
                                           .get = get_lock,
                                           .get_implied = get_used_lock,
                                           .build = build_lock,
                                           .add = add_users};

/* --- requests --- */

const struct route calendar_and_lock_routes[] = {
    {METHOD_GET, "/api/v1/calendars", resource_list, ROLE_VIEWER, &calendars},
    {METHOD_GET, "/api/v1/calendars/:calendar", resource_get, ROLE_VIEWER, &calendars},
    {METHOD_PUT, "/api/v1/calendars/:calendar", change_handle, ROLE_EDITOR, RESOURCE_PUT_TYPE(&calendars, "calendar")},
    {METHOD_DELETE, "/api/v1/calendars/:calendar", change_handle, ROLE_EDITOR,
     RESOURCE_USED_DELETE_TYPE(&calendars, "calendar")},
    {METHOD_GET, "/api/v1/locks", resource_list, ROLE_VIEWER, &locks},
    {METHOD_GET, "/api/v1/locks/:lock", resource_get, ROLE_VIEWER, &locks},
    {METHOD_PUT, "/api/v1/locks/:lock", change_handle, ROLE_EDITOR, RESOURCE_PUT_TYPE(&locks, "lock")},
    {METHOD_DELETE, "/api/v1/locks/:lock", change_handle, ROLE_EDITOR, RESOURCE_USED_DELETE_TYPE(&locks, "lock")},
    {.pattern = NULL},
};
