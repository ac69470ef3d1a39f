/* GET /drift: the documents with a source that somebody has edited or deleted by hand, or that another source has
 * taken. */
#include <stdlib.h>
#include <string.h>

#include "node/api/plans/plan.h"
#include "node/api/request/answer.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "state/tables.h"

enum { LISTED_MAX = 1000 };

struct listing {
    struct scope scope;
    const struct resource_type *types[PLAN_JOB];
    int64_t count;
};

/* NOT_FOUND: the caller does not see it. */
static enum status find_visible(const struct listing *listing, struct state_view *view, enum plan_kind kind,
                                const char *name, struct error *err)
{
    struct resource resource;
    struct id id;
    if (scope_is_all(&listing->scope))
        return STATUS_OK;
    if (kind == PLAN_JOB)
        return scope_lookup(view, (struct bytes){name, strlen(name)}, &listing->scope, &id, err);
    return resource_find(listing->types[kind], view, name, &listing->scope, &resource, err);
}

static enum status write_kind(struct listing *listing, struct state_view *view, enum plan_kind kind,
                              struct json_writer *w, struct error *err)
{
    struct rows rows = rows_of(view, KEY(&drift_table, plan_kinds[kind].managed), err);
    enum status status = STATUS_OK;
    while (or_absent(status) == STATUS_OK && rows_next_key(&rows)) {
        char name[JOB_NAME_TEXT_SIZE];
        struct managed managed;
        if (!resource_name_read(key_value(&rows.key, 1), name) ||
            (status = find_visible(listing, view, kind, name, err)) || listing->count++ >= LISTED_MAX ||
            (status = managed_read(view, plan_kinds[kind].managed, name, &managed, err)))
            continue;
        json_object_begin(w);
        json_member_string(w, "kind", plan_kinds[kind].noun);
        json_member_string(w, "name", name);
        json_member_string(w, "change", "edited");
        managed_write(w, &managed);
        json_object_end(w);
    }
    return rows_end(&rows, or_absent(status));
}

static enum status write_absence(struct listing *listing, struct rows *rows, const struct source_absence *absence,
                                 struct json_writer *w)
{
    const unsigned kind = (unsigned)key_number(&rows->key, 1);
    const char *name = key_text(&rows->key, 2);
    const bool is_taken = absence->reason == ABSENCE_TAKEN;
    if (!is_taken && absence->reason != ABSENCE_DELETED)
        return STATUS_OK;

    bool is_drift = scope_has_absence(&listing->scope, kind, name, absence);
    if (is_drift && is_taken) /* A dismissal deletes this row. */
        TRY(row_exists(rows->view, KEY(&taken_table, absence->conflict, kind, name), &is_drift, rows->err));
    if (!is_drift || listing->count++ >= LISTED_MAX)
        return STATUS_OK;

    struct managed managed = {.drift.at_ms = absence->at_ms};
    memcpy(managed.source.source, absence->source, sizeof absence->source);
    memcpy(managed.source.revision, absence->revision, sizeof absence->revision);
    memcpy(managed.drift.by, absence->by, sizeof absence->by);
    json_object_begin(w);
    json_member_string(w, "kind", source_kind_noun(kind));
    json_member_string(w, "name", name);
    json_member_string(w, "change", is_taken ? "taken" : "deleted");
    managed_write(w, &managed);
    json_object_end(w);
    return STATUS_OK;
}

static enum status write_absences(struct listing *listing, struct state_view *view, struct json_writer *w,
                                  struct error *err)
{
    struct rows rows = rows_of(view, KEY(&absences_table), err);
    enum status status = STATUS_OK;
    for (struct source_absence absence; status == STATUS_OK && rows_next(&rows, &absence);)
        status = write_absence(listing, &rows, &absence, w);
    return rows_end(&rows, status);
}

static enum status write_drift(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    struct listing *listing = data;
    struct json_writer w = json_writer_on(out);
    enum status status = STATUS_OK;
    json_object_begin(&w);
    json_key(&w, "drift");
    json_array_begin(&w);
    for (enum plan_kind kind = 0; kind < PLAN_KIND_COUNT && status == STATUS_OK; kind++)
        status = write_kind(listing, view, kind, &w, err);
    if (status == STATUS_OK)
        status = write_absences(listing, view, &w, err);
    json_array_end(&w);
    json_member_int(&w, "count", listing->count);
    json_object_end(&w);
    return status;
}

static void handle_drift(void *arg, const struct http_request *request, const struct route_match *match)
{
    static const char *const no_query[] = {NULL};
    struct api *api = arg;
    struct error err;
    struct listing *listing = calloc(1, sizeof *listing);
    (void)match;
    if ((listing == NULL ? error_no_memory(&err) : query_check(request, no_query, &err)) != STATUS_OK) {
        answer_error(api, request->token, request->request_id, &err);
        free(listing);
        return;
    }
    listing->scope = api->caller.scope;
    plan_find_types(api, listing->types);
    scan_start(api, request, write_drift, listing, free);
}

const struct route drift_routes[] = {
    {METHOD_GET, "/api/v1/drift", handle_drift, ROLE_VIEWER, NULL},
    {.pattern = NULL},
};
