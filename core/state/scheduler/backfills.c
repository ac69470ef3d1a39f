/* Backfills: due times of the past that get their runs now, a few at a time. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "state/rounds/joined.h"
#include "state/runs/backfill_times.h"
#include "state/scheduler/compile.h"
#include "state/scheduler/scheduler_internal.h"
#include "state/tables.h"
#include "lib/base/time_order.h"

static_assert((int)COMMAND_NODES_MAX <= (int)BACKFILL_PARALLEL_MAX, "a slot with a run on each node fits");

enum { DUE_TIMES_AT_ONCE = 4096 }; /* that one turn looks at */

struct backfill_run {
    struct row_key key;
    struct id id, job;
    uint64_t serial;
    struct backfill_row row; /* left_out, joined and times point behind the struct */
    bool in_flight;
    /* With `row.schedule`, of which only the size is valid: */
    struct schedule *schedule; /* NULL: this node cannot read it, so the backfill waits */
    int64_t start_ms, end_ms;
};

static void backfill_free(struct backfill_run *backfill)
{
    if (backfill != NULL)
        schedule_free(backfill->schedule);
    free(backfill);
}

static void compile_own_schedule(struct scheduler *s, struct backfill_run *backfill)
{
    struct job_spec spec;
    struct error ignored; /* see `schedule` */
    if (job_spec_decode(backfill->serial, backfill->row.schedule, &spec, &ignored) != STATUS_OK)
        return;

    backfill->start_ms = spec.rules.start_ms;
    backfill->end_ms = spec.rules.end_ms;
    if (spec_compile(s->zones, &spec, &backfill->schedule, &ignored) != STATUS_OK)
        backfill->schedule = NULL;
}

/* Returns the due time that follows the cursor and the position of `at`. */
static bool next_due_time(const struct job *job, const struct backfill_run *backfill, const struct backfill_row *at,
                          int64_t *ret_ms)
{
    if (backfill->row.times.size > 0) {
        struct backfill_time time;
        if (!backfill_time_at(backfill->row.times, at->position, &time))
            return false;
        *ret_ms = time.due_ms;
        return true;
    }

    const int64_t from_ms = at->cursor_ms;
    if (backfill->schedule == NULL)
        return job_next_due_time(job, from_ms, ret_ms);
    if (!schedule_next(backfill->schedule, later(from_ms, backfill->start_ms - 1), ret_ms))
        return false;
    return backfill->end_ms == 0 || *ret_ms < backfill->end_ms;
}

void backfills_clear(struct scheduler *s)
{
    uint32_t cursor = 0;
    struct backfill_run *backfill;
    while ((backfill = map_next(&s->backfills, &cursor)) != NULL)
        backfill_free(backfill);
    map_deinit(&s->backfills);
    map_init(&s->backfills);
}

static enum status keep(struct scheduler *s, const struct row_key *key, const struct backfill_row *row, bool in_flight)
{
    struct backfill_run *backfill =
        calloc(1, sizeof *backfill + row->left_out.size + row->joined.size + row->times.size);
    if (backfill == NULL)
        return STATUS_NO_MEMORY;
    backfill->key = *key;
    backfill->serial = key_number(key, 0);
    backfill->id = key_id(key, 1);
    backfill->in_flight = in_flight;
    if (row->job.size == sizeof backfill->job.bytes)
        memcpy(backfill->job.bytes, row->job.data, row->job.size);
    backfill->row = *row;
    if (row->schedule.size > 0)
        compile_own_schedule(s, backfill);
    backfill->row.left_out.data = backfill + 1;
    if (row->left_out.size > 0)
        memcpy(backfill + 1, row->left_out.data, row->left_out.size);
    backfill->row.joined.data = (char *)(backfill + 1) + row->left_out.size;
    if (row->joined.size > 0)
        memcpy((char *)(backfill + 1) + row->left_out.size, row->joined.data, row->joined.size);
    char *times = (char *)(backfill + 1) + row->left_out.size + row->joined.size;
    backfill->row.times.data = times;
    if (row->times.size > 0)
        memcpy(times, row->times.data, row->times.size);
    if (map_put(&s->backfills, backfill->key.bytes, backfill->key.size, backfill, NULL) == STATUS_OK)
        return STATUS_OK;
    backfill_free(backfill);
    return STATUS_NO_MEMORY;
}

enum status backfill_changed(struct scheduler *s, struct bytes change)
{
    struct reader r = reader_of(change.data, change.size);
    struct bytes key = take_blob(&r), row = {r.at, (size_t)(r.end - r.at)};
    struct backfill_row backfill;
    struct error err;
    struct row_key parsed;
    if (!key_parse(&backfills_table, key, &parsed))
        return STATUS_CORRUPT;
    struct backfill_run *old = map_remove(&s->backfills, key.data, key.size);
    bool in_flight = old != NULL && old->in_flight;
    backfill_free(old);
    if (row.size == 0)
        return STATUS_OK;
    enum status status = row_decode(&backfills_table, row, &backfill, &err);
    return status != STATUS_OK ? status : keep(s, &parsed, &backfill, in_flight);
}

static struct backfill_run *find_by_id(const struct scheduler *s, const struct id *id)
{
    uint32_t cursor = 0;
    struct backfill_run *backfill;
    while ((backfill = map_next(&s->backfills, &cursor)) != NULL && id_compare(&backfill->id, id) != 0)
        ;
    return backfill;
}

void backfill_clear_in_flight(struct scheduler *s, const struct id *id)
{
    struct backfill_run *backfill = find_by_id(s, id);
    if (backfill != NULL)
        backfill->in_flight = false;
}

/* How many due times may begin now. Except under `allow` the job has one run at a time. With placement `all` a due time
 * has a run on each node, and the next one follows when they have ended. */
static int64_t room_for(const struct job *job, const struct backfill_run *backfill)
{
    const struct backfill_row *row = &backfill->row;
    int64_t parallel, most;
    if (backfill->in_flight || row->stopped_ms != 0 || job == NULL || job->in_flight || job->is_quarantined)
        return 0;
    if ((row->schedule.size > 0 ? backfill->schedule : job->schedule) == NULL && row->joined.size == 0)
        return 0;
    if (job_has_sets(job)) /* one entry creates the runs of one due time */
        return row->active <= (row->parallel - 1) * job->rules->given.set_count && job->waiting == 0 ? 1 : 0;
    if (job->concurrency != CONCURRENCY_ALLOW)
        return job->active == 0 && row->active == 0 ? 1 : 0; /* `active` also counts rounds with steps left */
    if (demand_is_for_all(job->demand))
        return row->active == 0 ? 1 : 0;
    parallel = row->parallel - row->active;
    most = row->most_active > 0 ? row->most_active - job->active : parallel;
    return most < parallel ? most : parallel;
}

static bool is_left_out(const struct backfill_row *row, int64_t position)
{
    const uint8_t *bits = row->left_out.data;
    return (size_t)(position / 8) < row->left_out.size && (bits[position / 8] >> position % 8 & 1) != 0;
}

/* `homes` of a job with placement `all`: one run on each. */
static void add_due_time(struct scheduler *s, struct job *job, int64_t due_time_ms, struct backfill_due_time *due_times,
                         struct backfill *command, int64_t now_ms)
{
    uint32_t homes = demand_is_for_all(job->demand) ? nodes_of_all(s, job) : 0;
    if (homes == 0)
        due_times[command->due_time_count++] =
            (struct backfill_due_time){.execution = id_next(&s->ids, now_ms), .scheduled_ms = due_time_ms};
    for (uint32_t i = 0; i < s->node_count; i++)
        if ((homes & 1U << i) != 0)
            due_times[command->due_time_count++] = (struct backfill_due_time){
                .execution = id_next(&s->ids, now_ms), .scheduled_ms = due_time_ms, .home = (uint8_t)(i + 1)};
}

/* The next due times; cursor and position of `command` follow them. Calendars were asked when the backfill began: those
 * due times are in `left_out`. */
static void take_due_times(struct scheduler *s, struct job *job, const struct backfill_run *backfill, int64_t room,
                           struct backfill_due_time *due_times, struct backfill *command, int64_t now_ms)
{
    const struct backfill_row *row = &backfill->row;
    struct backfill_row *at = &command->row;
    for (int i = 0; i < DUE_TIMES_AT_ONCE && (int64_t)command->due_time_count < room; i++) {
        int64_t due_time_ms;
        if (!next_due_time(job, backfill, at, &due_time_ms) || due_time_ms > row->to_ms) {
            at->position = row->total;
            return;
        }
        bool is_done = is_left_out(row, at->position++);
        at->cursor_ms = due_time_ms;
        if (!is_done)
            add_due_time(s, job, due_time_ms, due_times, command, now_ms);
    }
}

/* The cursor passes a time with its last item. */
static void take_joined_run(struct scheduler *s, struct job *job, const struct backfill_row *row,
                            struct backfill_due_time *due_times, struct backfill *command, int64_t now_ms)
{
    struct joined_run run, next;
    if (!joined_run_at(row->joined, command->row.position++, &run))
        return;
    const bool has_more = joined_run_at(row->joined, command->row.position, &next) && next.due_ms == run.due_ms;
    command->row.cursor_ms = run.due_ms - has_more;
    add_due_time(s, job, run.due_ms, due_times, command, now_ms);
}

void backfills_propose(struct scheduler *s, int64_t now_ms)
{
    struct backfill_run *backfill;
    uint32_t cursor = 0;
    while ((backfill = map_next(&s->backfills, &cursor)) != NULL) {
        struct backfill_due_time due_times[BACKFILL_PARALLEL_MAX];
        struct placement_node nodes[COMMAND_NODES_MAX];
        struct job *job = scheduler_job(s, backfill->serial);
        int64_t ignored, room = room_for(job, backfill);
        if (room <= 0 || backfill->row.position >= backfill->row.total ||
            (demand_is_for_all(job->demand) && nodes_of_all(s, job) == 0) ||
            job_is_paused(s, job->serial, now_ms, &ignored)) /* last, because it reads the job */
            continue;
        nodes_encode(s, nodes);
        struct backfill command = {.step = BACKFILL_GO_ON,
                                   .job = backfill->job,
                                   .id = backfill->id,
                                   .from_cursor_ms = backfill->row.cursor_ms,
                                   .due_times = due_times,
                                   .nodes = nodes,
                                   .node_count = s->node_count,
                                   .row = {.parallel = 1,
                                           .total = backfill->row.total,
                                           .cursor_ms = backfill->row.cursor_ms,
                                           .position = backfill->row.position}};
        if (backfill->row.joined.size > 0)
            take_joined_run(s, job, &backfill->row, due_times, &command, now_ms);
        else
            take_due_times(s, job, backfill, room, due_times, &command, now_ms);
        struct flight *flight = flight_begin(s, COMMAND_BACKFILL);
        if (flight == NULL || !flight_add(flight, (union flight_item){.execution = backfill->id}))
            return;
        backfill_encode(&command, &s->arena);
        backfill->in_flight = true;
        flight_end(s, flight);
    }
}
