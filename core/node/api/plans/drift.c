/* GET /drift: the documents with a source that somebody has edited or deleted by hand, or that another source has
 * taken. */
#include "node/api/plans/drift.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/api/request/answer.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "state/tables.h"

enum { LISTED_MAX = 1000 };

struct listing {
    struct scope scope;
    const struct resource_type *types[PLAN_JOB];
    int64_t count;
    struct finding_list *findings; /* NULL: the documents go to the response */
};

static void write_document(const char *noun, const char *name, const char *change, const struct managed *managed,
                           struct json_writer *w)
{
    json_object_begin(w);
    json_member_string(w, "kind", noun);
    json_member_string(w, "name", name);
    json_member_string(w, "change", change);
    managed_write(w, managed);
    json_object_end(w);
}

static void add_finding(struct finding_list *findings, const char *noun, const char *name, const char *change,
                        const struct managed *managed)
{
    const bool is_job = strcmp(noun, plan_kinds[PLAN_JOB].noun) == 0;
    const char *author = managed->drift.by;
    char subject[2 * JOB_NAME_TEXT_SIZE], quote[sizeof managed->drift.by + 32];
    (void)snprintf(subject, sizeof subject, "the %s %s", noun, name);
    (void)snprintf(quote, sizeof quote, "it was %s%s%s", change, author[0] != '\0' ? " by " : "", author);

    const struct finding finding = {.kind = FINDING_DRIFT,
                                    .at_ms = managed->drift.at_ms,
                                    .job_name = is_job ? name : NULL,
                                    .subject = is_job ? NULL : subject,
                                    .quote = quote};
    struct listed_finding *listed = finding_add(findings, &finding);
    if (listed == NULL)
        return;

    buffer_appendf(&listed->remark, "the next apply of %s undoes that", managed->source.source);
    buffer_append_string(&listed->advice, "to keep the change, make it in the files");
    if (strcmp(change, "deleted") == 0)
        buffer_appendf(&listed->link, "#/%s%ss", is_job ? "" : "settings/", noun);
    else if (!is_job)
        buffer_appendf(&listed->link, "#/settings/%ss/%s", noun, name);

    struct json_writer w = json_writer_on(&listed->details);
    write_document(noun, name, change, managed, &w);
}

static void list_document(const struct listing *listing, const char *noun, const char *name, const char *change,
                          const struct managed *managed, struct json_writer *w)
{
    if (listing->findings != NULL)
        add_finding(listing->findings, noun, name, change, managed);
    else
        write_document(noun, name, change, managed, w);
}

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
        list_document(listing, plan_kinds[kind].noun, name, "edited", &managed, w);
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
    list_document(listing, source_kind_noun(kind), name, is_taken ? "taken" : "deleted", &managed, w);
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

static enum status list_all(struct listing *listing, struct state_view *view, struct json_writer *w, struct error *err)
{
    for (enum plan_kind kind = 0; kind < PLAN_KIND_COUNT; kind++)
        TRY(write_kind(listing, view, kind, w, err));
    return write_absences(listing, view, w, err);
}

enum status drift_find(const struct resource_type *const types[PLAN_JOB], struct finding_list *findings)
{
    struct listing listing = {.scope = *findings->reader->scope, .findings = findings};
    memcpy(listing.types, types, sizeof listing.types);
    TRY(list_all(&listing, findings->view, NULL, findings->err));
    finding_list_set_total(findings, FINDING_DRIFT, (uint32_t)listing.count);
    return STATUS_OK;
}

static enum status write_drift(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    struct listing *listing = data;
    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    json_key(&w, "drift");
    json_array_begin(&w);
    TRY(list_all(listing, view, &w, err));
    json_array_end(&w);
    json_member_int(&w, "count", listing->count);
    json_object_end(&w);
    return STATUS_OK;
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
