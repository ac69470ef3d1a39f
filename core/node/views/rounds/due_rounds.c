/* Collects the rounds of the latest due times; see due_rounds.h.
 *
 * A round is created at or after its due time. So a walk can stop at the first round that was created before the oldest
 * due time that is kept. */
#include "node/views/rounds/due_rounds.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/base/codec.h"
#include "node/views/rounds/walk.h"
#include "node/views/timetable.h"
#include "state/retention/history.h"
#include "state/tables.h"

enum {
    WALKED_MAX = 100000,   /* rounds and runs of one collection */
    RANGES_MAX = 1000,     /* of one job */
    CLOCK_SKEW_MS = 10000, /* between the nodes that have decided a due time and made the id of its round */
};

const enum run_status round_ranks[ROUND_RANK_COUNT] = {RUN_FAILED, RUN_RUNNING, RUN_CANCELLED, RUN_SKIPPED,
                                                       RUN_SUCCESS};

uint32_t round_rank(enum run_status status)
{
    uint32_t rank = 0;
    while (rank < ROUND_RANK_COUNT - 1 && round_ranks[rank] != status)
        rank++;
    return rank;
}

void due_rounds_deinit(struct due_rounds *due)
{
    free(due->rounds);
    due->rounds = NULL;
}

/* --- due times --- */

/* Whether the time lies before all that are kept, with no space left for it. */
static bool is_too_old(const struct due_rounds *due, int64_t at_ms)
{
    return due->has_older && at_ms < due->times[due->time_count - 1].at_ms;
}

/* Returns the entry of this time, which may be new. Call drop_oldest afterwards. */
static struct due_time *find_time(struct due_rounds *due, int64_t at_ms)
{
    uint32_t at = 0;
    while (at < due->time_count && due->times[at].at_ms > at_ms)
        at++;

    struct due_time *time = &due->times[at];
    if (at == due->time_count || time->at_ms != at_ms) {
        memmove(time + 1, time, (due->time_count - at) * sizeof *time);
        *time = (struct due_time){.at_ms = at_ms, .missed = REASON_NONE};
        due->time_count++;
    }
    return time;
}

/* Drops the due times that exceed a limit. Their rounds stay until due_rounds_sort. */
static void drop_oldest(struct due_rounds *due)
{
    uint32_t kept = 1, rounds = due->times[0].round_count;
    for (; kept < due->time_count && kept < due->times_max; kept++) {
        rounds += due->times[kept].round_count;
        if (rounds > due->rounds_max)
            break;
    }
    due->has_older |= kept < due->time_count;
    due->time_count = kept;
}

/* --- rounds --- */

/* Reads what tells r->round from other rounds of its first job and its due time. */
static enum status read_values_key(struct round_reader *r, uint64_t *ret)
{
    /* Each call is work of its own, even with equal parameters. */
    if (r->round.row.trigger == TRIGGER_CALL) {
        *ret = hash64(0, r->round.id.bytes, sizeof r->round.id.bytes);
        return STATUS_OK;
    }

    struct bytes params = {NULL, 0};
    TRY(state_get_step_params(r->view, &r->round, (uint64_t)r->round.row.first, &params, r->err));
    *ret = values_key(params);
    return STATUS_OK;
}

static enum status add_round(struct due_rounds *due, struct round_reader *r)
{
    const struct round_row *row = &r->round.row;
    if (is_too_old(due, row->scheduled_ms))
        return STATUS_OK;

    uint64_t values = 0;
    TRY(read_values_key(r, &values));
    if (!ARRAY_RESERVE(&due->rounds, &due->capacity, due->count + 1))
        return error_no_memory(r->err);

    const int64_t created_ms = id_time_ms(&r->round.id);
    const enum run_status status = round_status(row);
    due->rounds[due->count++] = (struct due_round){
        .id = r->round.id,
        .due_ms = row->scheduled_ms,
        .began_ms = row->repeated_ms > created_ms ? row->repeated_ms : created_ms,
        .first = (uint64_t)row->first,
        .values = values,
        .status = status,
        .has_run = status != RUN_SKIPPED || row->counts[RUN_SUCCESS] > 0,
        .is_lone_run = r->round.is_single,
        .has_several_steps = round_step_count(row) > 1,
    };
    find_time(due, row->scheduled_ms)->round_count++;
    drop_oldest(due);
    return STATUS_OK;
}

enum status due_rounds_add_job(struct due_rounds *due, struct round_reader *r, uint64_t serial, bool with_lone_runs)
{
    struct job_marks marks = {.deleted = false};
    if (with_lone_runs)
        TRY(state_get_marks(r->view, serial, &marks, r->err));

    struct round_position at = {.run = marks.newest};
    for (; due->walked < WALKED_MAX; due->walked++) {
        bool is_round = false;
        const enum status status = round_walk_next(r, serial, &at, &is_round);
        if (status != STATUS_OK)
            return or_absent(status);
        if (!is_round)
            continue;

        if (is_too_old(due, id_time_ms(&r->round.id) + CLOCK_SKEW_MS))
            break;
        TRY(add_round(due, r));
    }
    return STATUS_OK;
}

/* --- missed times --- */

/* Adds the times of the range from `since_ms` on, the latest first. */
static void add_range(struct due_rounds *due, struct timetable *timetable, const struct dropped_range *range,
                      int64_t since_ms)
{
    int64_t at_ms = range->last_ms;
    while (at_ms >= since_ms && !is_too_old(due, at_ms)) {
        find_time(due, at_ms)->missed = range->reason;
        drop_oldest(due);
        if (at_ms <= range->first_ms)
            return;

        /* Without the version of that time, only the ends of the range are known. */
        int64_t before_ms = 0;
        const bool is_known = timetable_before(timetable, at_ms, &before_ms);
        at_ms = is_known && before_ms > range->first_ms ? before_ms : range->first_ms;
    }
}

static enum status open_timetable(struct timetable *ret, struct round_reader *r, uint64_t serial,
                                  struct zone_loader zones)
{
    struct job_spec spec;
    TRY(state_get_spec(r->view, serial, &spec, r->err));
    return timetable_open(ret, r->view, (struct bytes){spec.name, strlen(spec.name)}, zones, r->err);
}

enum status due_rounds_add_missed(struct due_rounds *due, struct round_reader *r, uint64_t serial,
                                  struct zone_loader zones)
{
    /* Before this time, retention may have deleted the round that has made up for a missed time. */
    int64_t since_ms = 0;
    TRY(history_complete_since(r->view, serial, false, &since_ms, r->err));

    __attribute__((cleanup(timetable_close))) struct timetable timetable = {.view = NULL};
    enum status status = STATUS_OK;
    struct dropped_range range;
    struct rows rows = rows_backward(r->view, KEY(&ranges_table, serial), NULL, r->err);
    for (uint32_t i = 0; i < RANGES_MAX && status == STATUS_OK && rows_next(&rows, &range); i++) {
        const bool was_wanted = range.reason != REASON_CALENDAR && range.reason != REASON_MAX_RUNS;
        if (!was_wanted || is_too_old(due, range.last_ms))
            continue;

        if (timetable.era_count == 0)
            status = open_timetable(&timetable, r, serial, zones);
        if (status == STATUS_OK)
            add_range(due, &timetable, &range, since_ms);
    }
    return rows_end(&rows, or_absent(status)); /* the job may be deleted */
}

/* --- the order --- */

#define COMPARE(a, b) (((a) > (b)) - ((a) < (b)))

static int by_time(const void *left, const void *right)
{
    const struct due_round *a = left, *b = right;
    if (a->due_ms != b->due_ms)
        return COMPARE(b->due_ms, a->due_ms);
    if (a->began_ms != b->began_ms)
        return COMPARE(b->began_ms, a->began_ms);
    return id_compare(&b->id, &a->id);
}

static bool is_same_work(const struct due_round *a, const struct due_round *b)
{
    return a->due_ms == b->due_ms && a->first == b->first && a->values == b->values;
}

static int by_work(const void *left, const void *right)
{
    const struct due_round *a = left, *b = right;
    if (a->due_ms != b->due_ms || is_same_work(a, b))
        return by_time(a, b);
    if (a->first != b->first)
        return COMPARE(a->first, b->first);
    return COMPARE(a->values, b->values);
}

/* Whether the older round says more about the work: the newer one did nothing, or repeated only the first step. */
static bool stays_relevant(const struct due_round *older, const struct due_round *newer)
{
    if (!older->has_run)
        return false;
    return !newer->has_run || (newer->is_lone_run && older->has_several_steps);
}

void due_rounds_sort(struct due_rounds *due)
{
    if (due->count == 0)
        return;
    qsort(due->rounds, due->count, sizeof *due->rounds, by_work);

    uint32_t kept = 0;
    for (uint32_t i = 0; i < due->count && !is_too_old(due, due->rounds[i].due_ms); i++) {
        const struct due_round round = due->rounds[i];
        if (kept == 0 || !is_same_work(&round, &due->rounds[kept - 1])) {
            due->rounds[kept++] = round;
            continue;
        }

        if (stays_relevant(&round, &due->rounds[kept - 1]))
            due->rounds[kept - 1] = round;
        find_time(due, round.due_ms)->round_count--;
    }

    due->count = kept;
    qsort(due->rounds, due->count, sizeof *due->rounds, by_time);
}
