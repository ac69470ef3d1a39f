/* The due times of a problem of the kind TIMES. Its parts count them, and show the newest of each sort. */
#include "state/hosts/missing.h"
#include "state/problems/apply/problems_internal.h"
#include "state/problems/identity.h"
#include "state/rounds/read.h"

#define TIME_KEY(problem, form, due_ms)                                                                                \
    KEY(&problem_times_table, (problem)->key.serial, (problem)->key.values, form, due_ms)

/* The round of a time has its values, its inputs and the results of its hosts. It stays until the time leaves. */
static enum status release_round(struct apply *a, const struct problem_time *time)
{
    return time->keeps_round ? problem_count_round(a, &time->part.round, -1) : STATUS_OK;
}

enum status times_delete_all(struct apply *a, const struct problem_key *key)
{
    struct rows rows = apply_rows(a, KEY(&problem_times_table, key->serial, key->values, TIME_SINGLE));
    struct problem_time time;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &time))
        status = release_round(a, &time);
    TRY(rows_end(&rows, status));

    return apply_delete_all(a, KEY(&problem_times_table, key->serial, key->values));
}

static enum status find_time(struct job_problems *p, uint64_t values, int64_t due_ms, struct row_key *ret_key,
                             struct problem_time *ret)
{
    return state_find_problem_time(&p->a->view, &(struct work_key){p->serial, values, due_ms}, ret_key, ret, p->a->err);
}

enum status times_has(struct job_problems *p, uint64_t values, int64_t due_ms, bool *ret)
{
    struct problem_time time;
    struct row_key key;
    const enum status status = find_time(p, values, due_ms, &key, &time);
    *ret = status == STATUS_OK;
    return or_absent(status);
}

/* After the time that a part showed has left. */
static enum status show_newest(struct job_problems *p, struct problem *problem, enum job_event event)
{
    struct problem_part *part = problem_part_of(problem, event);
    struct rows rows =
        rows_backward(&p->a->view, KEY(&problem_times_table, p->serial, problem->key.values), NULL, p->a->err);
    struct problem_time time;
    part->due_ms = 0;
    while (rows_next(&rows, &time)) {
        if (time.event != event || time.part.due_ms <= part->due_ms)
            continue;
        time.part.count = part->count;
        *part = time.part;
        if (key_number(&rows.key, 2) == TIME_SINGLE) /* the ranges came first */
            break;
    }
    return rows_end(&rows, STATUS_OK);
}

/* A range does not know its times, so a row notes each one that has left it. Without space for that, the time stays. */
static enum status leave_range(struct job_problems *p, struct problem *problem, const struct row_key *key,
                               struct problem_time *range, int64_t due_ms)
{
    if (--range->part.count == 0) {
        problem->rows--;
        return apply_delete(p->a, key);
    }
    if (problem->rows >= PROBLEM_TIMES_MAX)
        return STATUS_NOT_FOUND;
    problem->rows++;
    const enum status status = apply_put(p->a, key, range);
    if (status)
        return status;
    return apply_put(p->a, TIME_KEY(problem, TIME_SINGLE, due_ms), &(struct problem_time){.part.due_ms = due_ms});
}

enum status times_remove(struct job_problems *p, struct problem *problem, int64_t due_ms)
{
    struct problem_time time;
    struct row_key key;
    enum status status = find_time(p, problem->key.values, due_ms, &key, &time);
    if (status)
        return or_absent(status);
    TRY(release_round(p->a, &time));
    if (key_number(&key, 2) == TIME_RANGE) {
        status = leave_range(p, problem, &key, &time, due_ms);
    } else if (time.is_of_range) {
        status = apply_put(p->a, &key, &(struct problem_time){.part.due_ms = due_ms});
    } else {
        problem->rows--;
        status = apply_delete(p->a, &key);
    }
    if (status)
        return or_absent(status);
    struct problem_part *part = problem_part_of(problem, (enum job_event)time.event);
    problem->count--;
    part->count--;
    if (part->count <= 0 || part->due_ms != due_ms)
        return STATUS_OK;
    return show_newest(p, problem, (enum job_event)time.event);
}

enum status times_remove_round(struct job_problems *p, struct problem *problem, const struct id *round)
{
    struct rows rows = apply_rows(p->a, KEY(&problem_times_table, p->serial, problem->key.values, TIME_SINGLE));
    struct problem_time time;
    bool is_found = false;
    while (!is_found && rows_next(&rows, &time))
        is_found = time.event != EVENT_NONE && id_compare(&time.part.round, round) == 0;
    const enum status status = rows_end(&rows, STATUS_OK);
    return status || !is_found ? status : times_remove(p, problem, time.part.due_ms);
}

static enum status unblock_in_range(struct job_problems *p, struct problem *problem, int64_t due_ms)
{
    struct problem_time time;
    struct row_key key;
    const enum status status = find_time(p, problem->key.values, due_ms, &key, &time);
    if (status || time.event != EVENT_BLOCKED)
        return or_absent(status);
    return times_remove(p, problem, due_ms);
}

enum status times_unblock_ranges(struct job_problems *p, struct problem *problem, int64_t from_ms, int64_t until_ms)
{
    if (from_ms == until_ms && has_rule(p->a, RULE_WORK_IDENTITY))
        return unblock_in_range(p, problem, from_ms);

    struct rows rows = rows_from(&p->a->view, KEY(&problem_times_table, p->serial, problem->key.values, TIME_RANGE),
                                 TIME_KEY(problem, TIME_RANGE, from_ms), p->a->err);
    const int64_t blocked = problem->blocked.count;
    struct problem_time range;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &range) && range.part.due_ms <= until_ms) {
        if (range.event != EVENT_BLOCKED)
            continue;
        problem->rows--;
        problem->count -= range.part.count;
        problem->blocked.count -= range.part.count;
        status = apply_delete(p->a, &rows.key);
    }
    status = rows_end(&rows, status);
    return status || problem->blocked.count == blocked ? status : show_newest(p, problem, EVENT_BLOCKED);
}

/* After a restore, hosts may have reported some times of a new range. These have their own rows, and count once. */
static enum status absorb_reported(struct job_problems *p, const struct problem *problem, int64_t first_ms,
                                   struct problem_part *range)
{
    struct rows rows = rows_from(&p->a->view, KEY(&problem_times_table, p->serial, problem->key.values, TIME_SINGLE),
                                 TIME_KEY(problem, TIME_SINGLE, first_ms), p->a->err);
    struct problem_time time;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &time) && time.part.due_ms <= range->due_ms) {
        struct round round;
        status = state_find_round(&p->a->view, &time.part.round, &round, p->a->err);
        if (!status && round.row.trigger == TRIGGER_SCHEDULE) {
            range->count--;
            time.is_of_range = 1;
            status = apply_put(p->a, &rows.key, &time);
        }
        status = or_absent(status);
    }
    return rows_end(&rows, status);
}

enum status times_add(struct job_problems *p, struct problem *problem, const struct gap *gap)
{
    const enum time_form form = gap->first_ms < gap->part.due_ms ? TIME_RANGE : TIME_SINGLE;
    const struct row_key *key = TIME_KEY(problem, form, gap->first_ms);
    struct problem_time time = {.event = gap->event, .part = gap->part}, old;
    enum status status = form == TIME_SINGLE ? times_remove(p, problem, gap->first_ms) : STATUS_OK;
    if (!status)
        status = apply_get(p->a, key, &old);
    if (or_absent(status))
        return status;
    if (status && problem->rows >= PROBLEM_TIMES_MAX)
        return STATUS_TOO_MANY;
    if (!status && old.event != EVENT_NONE) /* the same times, after the clock was set back */
        return STATUS_OK;
    time.is_of_range = status == STATUS_OK;

    const bool has_identity = has_rule(p->a, RULE_WORK_IDENTITY);
    if (has_identity && form == TIME_RANGE)
        TRY(absorb_reported(p, problem, gap->first_ms, &time.part));
    if (has_identity && time.part.count <= 0)
        return STATUS_OK;
    time.keeps_round = has_identity && !id_is_zero(&time.part.round);
    if (time.keeps_round)
        TRY(problem_count_round(p->a, &time.part.round, 1));

    problem->rows += !time.is_of_range;
    problem->count += time.part.count;
    struct problem_part *part = problem_part_of(problem, gap->event);
    const int64_t count = part->count + time.part.count;
    if (gap->part.due_ms >= part->due_ms)
        *part = gap->part;
    part->count = count;
    return apply_put(p->a, key, &time);
}

/* The times of a range count as evenly spaced. */
static enum status cut_time(struct job_problems *p, struct problem *problem, const struct row_key *key,
                            struct problem_time *time, int64_t mark_ms)
{
    const int64_t first_ms = (int64_t)key_number(key, 3), count = time->part.count;
    const int64_t step_ms = count > 1 ? (time->part.due_ms - first_ms) / (count - 1) : 0;
    const int64_t kept = first_ms > mark_ms ? 0 : step_ms > 0 ? (mark_ms - first_ms) / step_ms + 1 : 1;
    problem->count -= count - kept;
    problem->missed.count -= count - kept;
    problem->rows -= kept == 0;
    time->part.count = kept;
    time->part.due_ms = mark_ms;
    if (kept == 0)
        TRY(release_round(p->a, time));
    return kept > 0 ? apply_put(p->a, key, time) : apply_delete(p->a, key);
}

enum status times_cut(struct job_problems *p, struct problem *problem, int64_t mark_ms)
{
    struct rows rows = apply_rows(p->a, KEY(&problem_times_table, p->serial, problem->key.values));
    struct problem_time time;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &time))
        if (time.event == EVENT_MISSED && time.part.due_ms > mark_ms)
            status = cut_time(p, problem, &rows.key, &time, mark_ms);
    status = rows_end(&rows, status);
    if (!status)
        status = show_newest(p, problem, EVENT_MISSED);
    problem->last_ms =
        problem->failed.due_ms > problem->missed.due_ms ? problem->failed.due_ms : problem->missed.due_ms;
    return status;
}

/* --- a success that has left out hosts --- */

struct left_out {
    struct apply *a;
    const struct id *success;
    bool counts_drained; /* the hosts that the earlier run has left out lack the time, too */
    bool has_hosts;      /* the earlier run has reached a host */
    int64_t due_ms;
    bool is_found;
    enum status status;
};

static bool find_lacking(void *arg, const struct host_run *earlier)
{
    struct left_out *left = arg;
    left->has_hosts = true;
    if (!host_run_lacks_work(earlier))
        return true;

    bool has_done = false;
    left->status = state_host_has_done(&left->a->view, *left->success, earlier->host, &has_done, left->a->err);
    left->is_found = !has_done;
    return has_done && !left->status;
}

enum status times_outlast_run(struct job_problems *p, const struct work *work, int64_t due_ms, bool *ret)
{
    struct problem_time time;
    struct row_key key;
    *ret = false;
    const enum status status = find_time(p, work->values, due_ms, &key, &time);
    if (status)
        return or_absent(status);

    struct left_out left = {.a = p->a, .success = &work->execution};
    TRY(or_absent(state_walk_host_runs(&p->a->view, &time.part.execution, 0, find_lacking, &left, p->a->err)));
    *ret = left.is_found || !left.has_hosts;
    return left.status;
}

static bool was_drained(const struct host_run *run)
{
    return run->outcome == RUN_SKIPPED && run->reason == REASON_HOST_DRAINING;
}

static bool find_drained(void *arg, const struct host_run *earlier)
{
    struct left_out *left = arg;
    struct host_run run;
    left->has_hosts = true;
    const bool was_dropped = reason_is_overlap(earlier->reason) && has_rule(left->a, RULE_ONLY_WORK_CLOSES);
    const bool lacks = host_run_lacks_work(earlier) || was_dropped || (left->counts_drained && was_drained(earlier));
    if (!lacks)
        return true;
    const enum status status = state_get_host_run(&left->a->view, left->success, earlier->host, &run, left->a->err);
    left->is_found = !status && was_drained(&run);
    left->status = or_absent(status);
    return !left->is_found && !left->status;
}

/* A host that was already drained at the due time has never owed the work. */
static bool find_drained_since(void *arg, const struct host_run *run)
{
    struct left_out *left = arg;
    if (!was_drained(run))
        return true;

    struct host_row host;
    const enum status status = state_get_host(&left->a->view, run->host, &host, left->a->err);
    left->is_found = !status && !host.is_ephemeral && (!host.is_draining || host.drained_ms > left->due_ms);
    left->status = or_absent(status);
    return !left->is_found && !left->status;
}

struct problem_part part_of_drained(const struct done *done)
{
    return (struct problem_part){.count = 1,
                                 .due_ms = done->due_ms,
                                 .status = RUN_SUCCESS,
                                 .reason = REASON_HOST_DRAINING,
                                 .execution = done->execution,
                                 .error = "drained hosts still lack it"};
}

/* Each host lacks a time that had no run, or whose run was skipped as a whole. */
enum status times_keep_for_drained(struct job_problems *p, struct problem *problem, const struct done *done, bool *ret)
{
    struct problem_time time;
    struct row_key key;
    *ret = false;
    enum status status =
        done->is_by_hand ? STATUS_NOT_FOUND : find_time(p, problem->key.values, done->due_ms, &key, &time);
    if (status)
        return or_absent(status);
    const bool had_run = !id_is_zero(&time.part.execution);
    struct left_out left = {.a = p->a,
                            .success = &done->execution,
                            .counts_drained = !had_run || time.part.reason == REASON_HOST_DRAINING,
                            .due_ms = done->due_ms};
    const struct id *earlier = had_run ? &time.part.execution : &done->execution;
    TRY(or_absent(state_walk_host_runs(&p->a->view, earlier, 0, find_drained, &left, p->a->err)));
    if (!left.has_hosts && has_rule(p->a, RULE_ONLY_WORK_CLOSES))
        TRY(or_absent(state_walk_host_runs(&p->a->view, &done->execution, 0, find_drained_since, &left, p->a->err)));
    *ret = left.is_found;
    if (!left.is_found || (had_run && left.has_hosts))
        return left.status;

    struct gap gap = {.event = EVENT_MISSED, .first_ms = done->due_ms, .part = part_of_drained(done)};
    if (has_rule(p->a, RULE_WORK_IDENTITY))
        gap.part.round = p->round;
    status = times_add(p, problem, &gap);
    return status && status != STATUS_TOO_MANY ? status : problem_settle(p, problem);
}
