/* Finds the due times of an autonomous job that a backfill leaves out. */
#include "node/api/hosts/copies.h"

#include <stdlib.h>

#include "lib/base/array.h"
#include "state/results/ledger.h"

/* How many spans begin at a due time, less those that have ended before it. */
struct edges {
    int32_t done, undone;
};

struct search {
    const int64_t *due_times;
    uint32_t count;
    struct edges *edges; /* one more than due times */
};

/* The index of the first due time after this time. */
static uint32_t seek(const struct search *search, int64_t after_ms)
{
    uint32_t at;
    BINARY_SEARCH(at, 0, search->count, search->due_times[at] > after_ms);
    return at;
}

static void add_span(const struct search *search, int64_t after_ms, int64_t last_ms, bool is_done)
{
    struct edges *begin = &search->edges[seek(search, after_ms)], *end = &search->edges[seek(search, last_ms)];
    ++*(is_done ? &begin->done : &begin->undone);
    --*(is_done ? &end->done : &end->undone);
}

static enum status add_host(const struct search *search, struct state_view *view, uint64_t serial,
                            const struct copy_row *copy, struct error *err)
{
    struct ledger ledger;
    struct host_row host;
    enum status status = state_get_ledger(view, serial, copy->host, &ledger, err);
    if (status != STATUS_OK)
        return status;
    for (const struct result_range *range = ledger.ranges; range < ledger.ranges + ledger.count; range++) {
        const bool has_success = range->count > range->failed + range->skipped; /* a mixed one does not say where */
        add_span(search, range->first_ms - 1, range->last_ms, has_success);
    }
    if (copy->stage != COPY_ACTIVE && copy->stage != COPY_DROPPING)
        return STATUS_OK;
    const int64_t last_ms = ledger_last_ms(&ledger);
    if ((status = state_get_host(view, copy->host, &host, err)) == STATUS_OK && (!host.is_up || host.is_away))
        add_span(search, last_ms > copy->start_after_ms ? last_ms : copy->start_after_ms, INT64_MAX, true);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status copies_find_done(struct state_view *view, const struct id *job, uint64_t serial, const int64_t *due_times,
                             uint32_t count, enum reported_work *out, struct error *err)
{
    const struct search search = {due_times, count, calloc(count + 1, sizeof *search.edges)};
    struct copy_row copy = {.host = 0};
    struct edges open = {0, 0};
    enum status status = STATUS_OK;
    if (search.edges == NULL)
        return error_no_memory(err);
    while (status == STATUS_OK && (status = state_next_copy_of_job(view, job, copy.host, &copy, err)) == STATUS_OK)
        status = add_host(&search, view, serial, &copy, err);
    for (uint32_t i = 0; i < count; i++) {
        open.done += search.edges[i].done;
        open.undone += search.edges[i].undone;
        out[i] = open.done > 0 ? REPORTED_DONE : REPORTED_NOTHING;
        if (open.undone > 0)
            out[i] = REPORTED_UNDONE;
    }
    free(search.edges);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}
