/* Lists and reads copies. The table in memory filters them; a page ends early with its slice. */
#include <string.h>

#include "node/api/hosts/copies.h"
#include "node/api/hosts/query.h"
#include "node/api/request/answer.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "state/results/ledger.h"
#include "lib/base/messages/cause.h"

enum { CURSOR = 'y', STAGES_TEXT_SIZE = 128, JOBS_OF_PAGE_MIN = 100 };

struct position {
    struct id job;
    uint32_t host;
};

struct listing {
    const struct api *api;
    struct state_view view;
    struct json_writer w;
    struct page page;
    bool has_job, only_lagging, only_absent;
    uint32_t host;   /* 0: all */
    unsigned stages; /* a bit for each */
    struct position from, next;
    bool has_next;
};

/* --- one copy --- */

static void write_ranges(const struct ledger *ledger, struct json_writer *w)
{
    json_key(w, "ranges");
    json_array_begin(w);
    for (uint32_t i = ledger->count; i-- > 0;) {
        const struct result_range *range = &ledger->ranges[i];
        json_object_begin(w);
        json_member_time(w, "first", range->first_ms);
        json_member_time(w, "last", range->last_ms);
        json_member_int(w, "count", range->count);
        json_member_int(w, "failed", range->failed);
        json_member_int(w, "skipped", range->skipped);
        json_member_string(w, "status", range->outcome != RUN_PENDING ? run_status_name(range->outcome) : NULL);
        json_member_string(w, "reason", range->reason != REASON_NONE ? reason_name(range->reason) : NULL);
        json_object_end(w);
    }
    json_array_end(w);
}

/* The row has the name that the job had when the row was written. */
static enum status read_row(struct listing *listing, const struct id *job, uint32_t host, uint64_t serial,
                            struct copy_row *ret, struct ledger *ret_ledger, struct error *err)
{
    struct job_spec spec;
    enum status status = state_get_copy(&listing->view, job, host, ret, err);
    ret_ledger->count = 0;
    if (status != STATUS_OK || serial == 0)
        return status;
    if ((status = state_get_spec(&listing->view, serial, &spec, err)) != STATUS_OK)
        return status;
    memcpy(ret->name, spec.name, sizeof ret->name);
    return state_get_ledger(&listing->view, serial, host, ret_ledger, err);
}

static enum status write_copy(struct listing *listing, const struct id *job, const struct copy_basis *basis,
                              const struct host_entry *host, bool has_ranges, struct error *err)
{
    struct json_writer *w = &listing->w;
    struct copy_row row;
    struct ledger ledger;
    char id[ID_TEXT_SIZE];
    const enum status status = read_row(listing, job, host->serial, (uint64_t)basis->all.serial, &row, &ledger, err);
    if (status != STATUS_OK)
        return status;
    const struct copy_entry entry = copy_entry_of(&row);
    if (entry.stage == COPY_DROPPED && !has_ranges)
        return STATUS_NOT_FOUND;
    id_format(JOB_ID_PREFIX, job, id);
    json_object_begin(w);
    json_member_string(w, "job_id", id);
    json_member_string(w, "job_name", row.name[0] != '\0' ? row.name : NULL);
    json_member_string(w, "host", host->name);
    json_member_string(w, "host_status", host_state_names[host->state]);
    json_member_string(w, "stage", copy_stage_name(copy_shown_stage(basis, &entry)));
    json_member_time(w, "since", row.since_ms);
    json_member_bool(w, "lags", copy_lags(basis, &entry, host));
    json_member_int(w, "version", row.held.version);
    json_member_bool(w, "adopted", row.is_adopted != 0);
    json_member_time(w, "last_reported", ledger_last_ms(&ledger));
    json_member_string(w, "detail", row.text[0] != '\0' ? row.text : NULL);
    if (row.zone[0] != '\0')
        json_member_string(w, "timezone", row.zone);
    if (has_ranges)
        write_ranges(&ledger, w);
    json_object_end(w);
    return STATUS_OK;
}

/* --- pages --- */

/* NULL: the copy is not listed. Any stage may turn out to be dropping. */
static const struct host_entry *select_copy(const struct listing *listing, const struct copy_entry *copy)
{
    const struct host_entry *host =
        (listing->stages & (1U << copy->stage | 1U << COPY_DROPPING)) != 0 ? copy_host(listing->api, copy) : NULL;
    return host != NULL && (host->is_absent || !listing->only_absent) &&
                   scope_sees_host(&listing->api->caller.scope, host->scopes)
               ? host
               : NULL;
}

/* False: the caller does not see the job, or there is an error. */
static bool open_job(struct listing *listing, const struct id *job, struct copy_basis *ret, enum status *ret_status,
                     struct error *err)
{
    const struct scope *scope = &listing->api->caller.scope;
    *ret_status = copy_basis_read(listing->api, &listing->view, job, ret, err);
    return *ret_status == STATUS_OK &&
           (scope_is_all(scope) ||
            (ret->all.serial != 0 && scope_has_job(&listing->view, (uint64_t)ret->all.serial, scope)));
}

static enum status list_job(struct listing *listing, const struct copied_job *job, struct error *err)
{
    const uint32_t from = id_compare(&job->id, &listing->from.job) == 0 ? listing->from.host : 0;
    enum status status = STATUS_OK;
    struct copy_basis basis;
    bool is_open = false;
    for (uint32_t at = copied_job_seek(job, from > listing->host ? from : listing->host);
         at < job->count && (listing->host == 0 || job->items[at].host == listing->host); at++) {
        const struct host_entry *host = select_copy(listing, &job->items[at]);
        if (host == NULL)
            continue;
        if (!is_open && !(is_open = open_job(listing, &job->id, &basis, &status, err)))
            return status;
        if ((listing->stages & 1U << copy_shown_stage(&basis, &job->items[at])) == 0 ||
            (listing->only_lagging && !copy_lags(&basis, &job->items[at], host)))
            continue;
        if (listing->page.limit == 0) {
            listing->next = (struct position){job->id, host->serial};
            listing->has_next = true;
            break;
        }
        status = write_copy(listing, &job->id, &basis, host, false, err);
        if (status != STATUS_OK && status != STATUS_NOT_FOUND) /* the state can be ahead of the table */
            return status;
        listing->page.limit -= status == STATUS_OK;
    }
    return STATUS_OK;
}

static enum status write_page(struct listing *listing, struct error *err)
{
    const struct copy_table *table = &listing->api->indexes.copies;
    const struct turn_slice slice = turn_slice_begin();
    const uint32_t first = copy_table_seek(table, &listing->from.job);
    enum status status = STATUS_OK;
    json_object_begin(&listing->w);
    json_key(&listing->w, "copies");
    json_array_begin(&listing->w);
    for (uint32_t at = first; at < table->count && status == STATUS_OK && !listing->has_next; at++) {
        const struct copied_job *job = table->jobs[at];
        if (listing->has_job && id_compare(&job->id, &listing->from.job) != 0)
            break;
        listing->next = (struct position){job->id, 0};
        listing->has_next = at > first + JOBS_OF_PAGE_MIN && turn_slice_is_over(slice);
        if (!listing->has_next)
            status = list_job(listing, job, err);
    }
    json_array_end(&listing->w);
    pagination_write_next(&listing->w, CURSOR,
                          (struct bytes){&listing->next, listing->has_next ? sizeof listing->next : 0});
    json_object_end(&listing->w);
    return status;
}

/* --- requests --- */

static enum status read_stages(const struct http_request *request, unsigned *ret, struct error *err)
{
    char text[STAGES_TEXT_SIZE], *rest = text;
    enum copy_stage stage;
    const enum status status = query_text(request, "stage", text, sizeof text, err);
    *ret = status == STATUS_OK && text[0] != '\0' ? 0 : ~0U;
    for (const char *word; *ret != ~0U && (word = strsep(&rest, ",")) != NULL; *ret |= 1U << stage)
        if (!copy_stage_parse(word, &stage) || stage == COPY_DROPPED)
            return error_set_cause(
                err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", "stage"),
                "query parameter stage is one or more of pending, active, dropping, stood_down, failed, "
                "unknown, newer");
    return status;
}

static enum status find_host(struct listing *listing, struct bytes text, struct error *err)
{
    char name[HOST_NAME_TEXT_SIZE];
    struct host_row host;
    host_name_copy(text, name);
    const enum status status = host_find(&listing->view, name, &listing->api->caller.scope, &host, err);
    if (status == STATUS_OK)
        listing->host = host.serial;
    return status;
}

static enum status read_cursor(struct listing *listing, struct error *err)
{
    const struct id job = listing->from.job;
    if (listing->page.cursor_size == 0)
        return STATUS_OK;
    memcpy(&listing->from, listing->page.cursor, sizeof listing->from);
    if (listing->page.cursor_size != sizeof listing->from ||
        (listing->has_job && id_compare(&job, &listing->from.job) != 0))
        return error_set(err, STATUS_MALFORMED, "this cursor belongs to another list; start without a cursor");
    return STATUS_OK;
}

static enum status read_list(struct listing *listing, const struct http_request *request, struct error *err)
{
    static const char *const known[] = {"host", "stage", "lagging", "absent", "limit", "cursor", NULL};
    char host[HOST_NAME_TEXT_SIZE] = "";
    enum status status = query_check(request, known + listing->has_job, err);
    if (status == STATUS_OK)
        status = pagination_parse(request, CURSOR, &listing->page, err);
    if (status == STATUS_OK)
        status = read_cursor(listing, err);
    if (status == STATUS_OK)
        status = read_stages(request, &listing->stages, err);
    if (status == STATUS_OK)
        (void)query_bool(request, "lagging", &listing->only_lagging, &status, err);
    if (status == STATUS_OK)
        (void)query_bool(request, "absent", &listing->only_absent, &status, err);
    if (status == STATUS_OK)
        status = query_text(request, "host", host, sizeof host, err);
    if (status == STATUS_OK && host[0] != '\0')
        status = find_host(listing, (struct bytes){host, strlen(host)}, err);
    return status == STATUS_OK ? write_page(listing, err) : status;
}

static enum status read_one(struct listing *listing, const struct http_request *request, struct bytes name,
                            struct error *err)
{
    static const char *const nothing[] = {NULL};
    struct copy_basis basis;
    enum status status = query_check(request, nothing, err);
    if (status == STATUS_OK)
        status = find_host(listing, name, err);
    if (status != STATUS_OK)
        return status;
    const struct host_entry *host = copy_host(listing->api, &(struct copy_entry){.host = listing->host});
    status = host != NULL ? copy_basis_read(listing->api, &listing->view, &listing->from.job, &basis, err)
                          : STATUS_NOT_FOUND;
    if (status == STATUS_OK)
        status = write_copy(listing, &listing->from.job, &basis, host, true, err);
    return status == STATUS_NOT_FOUND ? error_set(err, status, "the host has no copy of this job") : status;
}

static void handle_copies(void *arg, const struct http_request *request, const struct route_match *match)
{
    struct api *api = arg;
    struct buffer body;
    struct error err;
    struct listing listing = {.api = api, .w = json_writer_on(&body), .has_job = match->param_count > 0};
    buffer_init(&body, API_ANSWER_MAX);
    enum status status = state_view_begin(cluster_state(api->config.cluster), &listing.view, &err);
    if (status == STATUS_OK && listing.has_job)
        status = scope_lookup(&listing.view, match->params[0], &api->caller.scope, &listing.from.job, &err);
    if (status == STATUS_OK)
        status = match->param_count > 1 ? read_one(&listing, request, match->params[1], &err)
                                        : read_list(&listing, request, &err);
    state_view_end(&listing.view);
    if (status == STATUS_OK) {
        answer_json(api, request->token, 200, &body, NULL);
        return;
    }
    buffer_deinit(&body);
    answer_error(api, request->token, request->request_id, &err);
}

const struct route copy_list_routes[] = {
    {METHOD_GET, "/api/v1/jobs/:job/hosts", handle_copies, ROLE_VIEWER, NULL},
    {METHOD_GET, "/api/v1/jobs/:job/hosts/:host", handle_copies, ROLE_VIEWER, NULL},
    {METHOD_GET, "/api/v1/host-jobs", handle_copies, ROLE_VIEWER, NULL},
    {.pattern = NULL},
};
