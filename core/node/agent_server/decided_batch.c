/* Makes a command from the reports of decided.c that wait in an outbox. */
#include <stdlib.h>
#include <string.h>

#include "node/agent_server/server_internal.h"
#include "node/runner/copies.h"
#include "state/results/report.h"

enum {
    BATCH_TEXTS_MAX = 128 * 1024,
    NEIGHBOURS = 64,                         /* hosts whose rows of a round fill about two pages of the store */
    LOOKED_MAX = 4 * DUE_REPORTS_SHARED_MAX, /* hosts and their attempts, for one batch */
};

/* --- the order --- */

/* A report of a batch. `order_ms`: its due time, or the later one of a report of its job and host that came before. */
struct batched {
    const struct assigned *assigned;
    int64_t order_ms;
    uint32_t index;
};

static int by_job_and_host(const void *left, const void *right)
{
    const struct batched *a = left, *b = right;
    const uint32_t a_host = a->assigned->agent->serial, b_host = b->assigned->agent->serial;
    const int order = a_host != b_host ? (a_host > b_host) - (a_host < b_host)
                                       : id_compare(&a->assigned->due.job, &b->assigned->due.job);
    return order != 0 ? order : (int)a->index - (int)b->index;
}

static int by_round(const void *left, const void *right)
{
    const struct batched *a = left, *b = right;
    if (a->order_ms != b->order_ms)
        return a->order_ms > b->order_ms ? 1 : -1;
    const int order = id_compare(&a->assigned->due.job, &b->assigned->due.job);
    return order != 0 ? order : by_job_and_host(a, b);
}

/* Makes the reports on one due time neighbours. Those of one job and host keep their order. */
static void sort_by_round(struct batched *batch, uint32_t count)
{
    qsort(batch, count, sizeof *batch, by_job_and_host);
    for (uint32_t i = 1; i < count; i++) {
        const struct assigned *before = batch[i - 1].assigned, *assigned = batch[i].assigned;
        if (before->agent->serial == assigned->agent->serial && id_compare(&before->due.job, &assigned->due.job) == 0 &&
            batch[i].order_ms < batch[i - 1].order_ms)
            batch[i].order_ms = batch[i - 1].order_ms;
    }
    qsort(batch, count, sizeof *batch, by_round);
}

/* --- the choice --- */

struct batch {
    struct outbox *outbox;
    int64_t wall_ms;
    struct batched reports[DUE_REPORTS_SHARED_MAX];
    struct id rounds[DUE_REPORTS_MAX];
    uint32_t count, count_max, round_count, looked;
    size_t texts_size;
    bool is_full;
};

/* A range, and a report from a clock that is ahead, share no round. */
static bool has_round(const struct batch *b, const struct assigned *assigned)
{
    for (uint32_t i = 0; i < b->round_count; i++)
        if (memcmp(&b->rounds[i], &assigned->id.run, sizeof *b->rounds) == 0)
            return assigned->due.count == 0 && assigned->due.due_ms <= b->wall_ms;
    return false;
}

static void add_report(struct batch *b, struct assigned *assigned)
{
    const struct run_report *report = &assigned->report;
    if (!has_round(b, assigned)) {
        b->is_full = b->round_count == DUE_REPORTS_MAX;
        if (b->is_full)
            return;
        b->rounds[b->round_count++] = assigned->id.run;
    }
    server_queue_add(&b->outbox->sent, &assigned->place);
    b->reports[b->count] = (struct batched){assigned, assigned->due.due_ms, b->count};
    b->texts_size += report->error.size + report->output_head.size + report->output_tail.size + report->outputs.size;
    b->is_full = ++b->count == b->count_max || b->texts_size >= BATCH_TEXTS_MAX;
}

/* `agent` may be NULL. Its attempts are in the order of their reports. */
static void add_reports_of(struct batch *b, const struct agent *agent, bool adds_rounds)
{
    struct server_place *place = agent != NULL ? agent->attempts.first : NULL;
    for (b->looked++; place != NULL && !b->is_full; place = place->next, b->looked++) {
        struct assigned *assigned = OWNER_OF(place, assigned, of_agent);
        if (assigned->place.queue != &b->outbox->waiting)
            continue;
        if (!adds_rounds && assigned->due.count == 0 && !has_round(b, assigned))
            return;
        add_report(b, assigned);
    }
}

/* The store writes whole pages, so the host that has waited longest takes its neighbours along. They
 * add no rounds, or they would get ahead of the other hosts. */
static void add_neighbours(const struct agent_server *server, struct batch *b)
{
    const struct agent *first = OWNER_OF(b->outbox->waiting.first, assigned, place)->agent;
    add_reports_of(b, first, true);
    for (uint32_t i = 0; i < NEIGHBOURS && !b->is_full && b->looked < LOOKED_MAX; i++) {
        const uint32_t serial = first->serial / NEIGHBOURS * NEIGHBOURS + (first->serial + i) % NEIGHBOURS;
        add_reports_of(b, map_get(&server->by_serial, &serial, sizeof serial), false);
    }
    b->is_full |= b->looked >= LOOKED_MAX;
}

static void fill(const struct agent_server *server, struct outbox *outbox, struct batch *ret)
{
    const struct cluster *cluster = server->config.cluster;
    const bool is_large = outbox == &server->outboxes[OUTBOX_BACKLOG];
    *ret = (struct batch){.outbox = outbox,
                          .wall_ms = cluster_wall_ms(cluster),
                          .count_max = is_large ? DUE_REPORTS_SHARED_MAX : DUE_REPORTS_MAX};
    while (!ret->is_full && outbox->waiting.first != NULL)
        if (is_large)
            add_neighbours(server, ret);
        else
            add_report(ret, OWNER_OF(outbox->waiting.first, assigned, place));
    sort_by_round(ret->reports, ret->count);
}

/* --- the command --- */

static struct due_report describe(const struct assigned *assigned)
{
    const struct assigned_due *due = &assigned->due;
    struct due_report item = {.kind = due->count > 0                     ? DUE_RANGE
                                      : assigned->stage == ASSIGNED_OPEN ? DUE_STARTED
                                      : due->retry_at_ms != 0            ? DUE_RETRIES
                                                                         : DUE_ENDED,
                              .host = assigned->agent->serial,
                              .job = due->job,
                              .job_version = due->job_version,
                              .due_ms = due->due_ms,
                              .after_ms = due->after_ms,
                              .last_ms = due->last_ms,
                              .count = due->count,
                              .failed = due->failed,
                              .skipped = due->skipped,
                              .is_catchup = due->is_catchup,
                              .has_more = due->has_more,
                              .has_output = assigned->stage == ASSIGNED_OPEN || assigned->has_output,
                              .report = assigned->report};
    const int64_t ended_ms = assigned->report.started_ms + assigned->report.duration_ms;
    if (item.kind == DUE_RETRIES)
        item.report.retry_after_ms = due->retry_at_ms > ended_ms ? due->retry_at_ms - ended_ms : 0;
    return item;
}

/* A report creates the run if it arrives before the leader's decision, so it needs the original time too. */
static void add_original_times(struct agent_server *server, struct due_report *items, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        struct due_report *item = &items[i];
        const bool is_same_time =
            i > 0 && item[-1].due_ms == item->due_ms && id_compare(&item[-1].job, &item->job) == 0;
        item->moved_from_ms =
            is_same_time ? item[-1].moved_from_ms : runner_moved_from(server->config.runner, &item->job, item->due_ms);
    }
}

void decided_encode(struct agent_server *server, struct outbox *outbox, struct buffer *out)
{
    struct batch batch;
    uint32_t count = 0;
    fill(server, outbox, &batch);
    struct due_report *items = malloc(batch.count * sizeof *items);
    for (uint32_t i = 0; items != NULL && i < batch.count; i++) {
        items[count] = describe(batch.reports[i].assigned);
        count += due_report_is_possible(&items[count]);
    }
    add_original_times(server, items, count);
    if (count > 0)
        due_reports_encode(cluster_node_id(server->config.cluster), items, count, out);
    outbox->is_needless = items != NULL && count == 0;
    free(items);
}
