/* Work that is missing becomes a problem, and work that is done covers it. */
#include <stdio.h>

#include "lib/base/time_order.h"
#include "state/hosts/apply/owing_hosts.h"
#include "state/hosts/read.h"
#include "state/problems/apply/problems_internal.h"
#include "state/problems/apply/replaced_hosts.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/sets/items.h"

/* --- work is missing --- */

static void take_subject(struct problem *problem, const struct work *work, const struct gap *gap)
{
    if (problem_is_new(problem) || gap->first_ms < problem->since_ms) {
        problem->since_ms = gap->first_ms;
        problem->first_execution = gap->part.execution;
        problem->first_round = gap->part.round;
    }
    if (gap->part.due_ms >= problem->last_ms) {
        problem->last_ms = gap->part.due_ms;
        problem->is_triggered = gap->is_triggered;
        if (gap->event == EVENT_FAILED || problem->failed.count == 0)
            (void)snprintf(problem->nodes, sizeof problem->nodes, "%s", gap->nodes);
    }
    if (problem->key.kind != PROBLEM_REST && (!work->is_corrected || problem_is_new(problem)))
        memcpy(problem->values, work->text, sizeof problem->values);
    problem->is_inherited = 0;
}

/* The part keeps its newest time. A result of its own ends the wait of a step for its parents. */
void problem_take_gap(struct problem *problem, const struct work *work, const struct gap *gap)
{
    struct problem_part *part = problem_part_of(problem, gap->event);
    const int64_t count = part->count + (gap->is_known && part->count > 0 ? 0 : gap->part.count);
    const bool is_repeat = (gap->is_known || gap->first_ms == problem->last_ms) && problem->key.kind == PROBLEM_WORK;
    const bool is_of_old_clock = part->due_ms > gap->part.due_ms && !id_is_zero(&gap->part.execution) &&
                                 part->due_ms > later(id_time_ms(&gap->part.execution), work->now_ms);
    if (gap->part.due_ms >= part->due_ms || problem->key.kind != PROBLEM_WORK || is_of_old_clock)
        *part = gap->part;
    part->count = count > gap->in_a_row ? count : gap->in_a_row;
    problem->count += is_repeat ? 0 : gap->part.count;
    if (gap->event != EVENT_BLOCKED && problem->key.kind == PROBLEM_WORK && gap->part.due_ms >= problem->blocked.due_ms)
        problem->blocked.count = 0;
    take_subject(problem, work, gap);
}

static enum status count_backfill(struct job_problems *p, struct problem *problem, const struct work *work)
{
    struct round_row round;
    struct backfill_row backfill;
    enum status status = load_round(p->a, &work->round, &round);
    const bool is_held = !status && !id_is_zero(&round.backfill);
    const struct id *id = is_held ? &round.backfill : &work->backfill;
    if (or_absent(status) || id_is_zero(id) || id_compare(id, &problem->backfill) == 0)
        return or_absent(status);
    status =
        apply_get(p->a, KEY(&backfills_table, is_held ? (uint64_t)round.backfill_serial : p->serial, id), &backfill);
    problem->backfill = *id;
    problem->total += status ? work->backfill_total : backfill.total;
    return or_absent(status);
}

/* Calls can have the same time and values. Each round takes the next free millisecond. */
static enum status add_time_of_call(struct job_problems *p, struct problem *problem, const struct work *work,
                                    struct gap gap)
{
    bool is_taken = false;
    enum status status = times_remove_round(p, problem, &work->round);
    while (!status && !(status = times_has(p, work->values, gap.part.due_ms, &is_taken)) && is_taken &&
           gap.part.due_ms - gap.first_ms < PROBLEM_TIMES_MAX)
        gap.part.due_ms++;
    gap.first_ms = gap.part.due_ms;
    return status ? status : is_taken ? STATUS_TOO_MANY : times_add(p, problem, &gap);
}

static enum status add_time(struct job_problems *p, struct problem *problem, const struct work *work,
                            const struct gap *gap)
{
    const int64_t count = problem->count;
    enum status status = work->is_of_call ? add_time_of_call(p, problem, work, *gap) : times_add(p, problem, gap);
    const int64_t total = problem->total;
    if (!status && work->is_backfill && problem->count > count)
        status = count_backfill(p, problem, work);

    /* Backfills can overlap, so a total is right only for the times of one. */
    const bool has_other_source = work->is_backfill ? problem->total != total : problem->count > count;
    if (count > 0 && has_other_source && has_rule(p->a, RULE_WORK_IDENTITY))
        problem->total = 0;
    take_subject(problem, work, gap);
    return status;
}

static enum status find_key(struct job_problems *p, const struct work *work, const struct gap *gap,
                            struct problem_key *ret)
{
    bool is_timed = work->is_backfill || (work->counts_each_time && work->overrides == 0);
    if (!is_timed)
        TRY(times_has(p, work->values, gap->part.due_ms, &is_timed));

    *ret = (struct problem_key){.serial = p->serial,
                                .values = work->values,
                                .kind = is_timed ? PROBLEM_TIMES : PROBLEM_WORK,
                                .variant = is_timed ? 0 : work->overrides};
    if (is_timed)
        return STATUS_OK;
    return defaults_find_key(p, work, ret);
}

static enum status take_hosts(struct job_problems *p, struct problem *problem, struct owing_hosts *ret)
{
    const enum status status = owing_hosts_sum(p->a, p->serial, problem->key.values, ret);
    problem->host_count = ret->count;
    memcpy(problem->hosts, ret->names, sizeof problem->hosts);
    return status;
}

static enum status add_work(struct job_problems *p, struct problem *problem, const struct work *work,
                            const struct gap *gap, enum growth *growth)
{
    const int64_t hosts_before = problem->host_count;
    struct owing_hosts hosts = {.failed = 0};
    enum status status = work->has_hosts && problem->key.variant == 0 ? take_hosts(p, problem, &hosts) : STATUS_OK;
    if (!status && hosts.failed > 0 && gap->event == EVENT_FAILED)
        status = failing_lines_judge(p->a, problem);
    const bool rows_have_miss = hosts.missed > 0 && hosts.missed_ms >= gap->part.due_ms;
    const bool is_in_rows = gap->is_of_hosts && (gap->event == EVENT_FAILED ? problem->host_count > 0 : rows_have_miss);
    if (!is_in_rows && !(work->only_hosts != 0 && work->has_hosts) && gap->part.due_ms > problem->whole_ms)
        problem->whole_ms = gap->part.due_ms;
    if (*growth == GROWTH_NONE && problem->host_count > hosts_before)
        *growth = GROWTH_MORE;
    problem_take_gap(problem, work, gap);

    /* The step names each node that still lacks work (state/rounds/apply/rounds_internal.h). */
    const bool names_nodes = gap->nodes[0] != '\0' && gap->part.due_ms == problem->last_ms;
    if (names_nodes && has_rule(p->a, RULE_ONLY_WORK_CLOSES))
        (void)snprintf(problem->nodes, sizeof problem->nodes, "%s", gap->nodes);
    return status;
}

/* The problem has got further hosts, and none of them has failed in this run. So only their miss is news. */
static enum status add_missing_hosts(struct job_problems *p, struct problem *problem, const struct work *work,
                                     const struct gap *failure)
{
    if (failure->missed_for == REASON_NONE)
        return STATUS_OK;

    const struct gap miss = gap_as_miss(*failure, failure->missed_for);
    problem_take_gap(problem, work, &miss);
    TRY(problem_settle(p, problem));
    return problem_tell(p, problem, EVENT_MISSED, GROWTH_MORE);
}

/* A problem shows its newest failure, but the message is about the run that has just failed. */
static enum status tell_gap(struct job_problems *p, const struct problem *problem, const struct gap *gap,
                            enum growth growth)
{
    const bool is_older_run = gap->part.due_ms < problem->failed.due_ms && !id_is_zero(&gap->part.execution);
    if (gap->event != EVENT_FAILED || !is_older_run || !has_rule(p->a, RULE_LATE_FAILURE))
        return problem_tell(p, problem, gap->event, growth);

    struct problem told = *problem;
    told.failed = gap->part;
    told.failed.count = problem->failed.count;
    (void)snprintf(told.nodes, sizeof told.nodes, "%s", gap->nodes);
    return problem_tell(p, &told, EVENT_FAILED, growth);
}

/* Each set may have work, times and two deadlines. Each item of a list needs a problem of its own, too, because no
 * success closes the problem REST. */
static int64_t problems_max(const struct apply *a, const struct work *work)
{
    if (!work->is_of_set)
        return JOB_PROBLEMS_MAX;
    return JOB_PROBLEMS_MAX + 4 * JOB_SETS_MAX + (has_rule(a, RULE_LONG_LISTS) ? ITEMS_MAX : 0);
}

static enum status add_gap(struct job_problems *p, const struct work *work, const struct gap *gap)
{
    struct problem_key key;
    struct problem problem;
    enum status status = find_key(p, work, gap, &key);
    if (!status)
        status = problem_load(p, &key, &problem);
    if (status)
        return status;
    /* Nobody may have heard of a problem that was only blocked, also if it is stranded. */
    enum growth growth = problem.failed.count + problem.missed.count == 0 ? GROWTH_NEW : GROWTH_NONE;
    if (problem_is_new(&problem) && p->health.summary.problems >= problems_max(p->a, work))
        status = STATUS_TOO_MANY;
    else if (key.kind == PROBLEM_TIMES)
        status = add_time(p, &problem, work, gap);
    else
        status = add_work(p, &problem, work, gap, &growth);
    if (status == STATUS_TOO_MANY) {
        status = problem_load(p, &(struct problem_key){.serial = p->serial, .kind = PROBLEM_REST}, &problem);
        problem_take_gap(&problem, work, gap);
    }
    if (!status)
        status = problem_settle(p, &problem);
    if (gap->is_known && growth == GROWTH_NONE)
        return status || gap->event != EVENT_FAILED ? status : problem_tell_if_different(p, &problem);
    if (status || gap->event == EVENT_BLOCKED) /* the leader finds that event, unless a resume is quicker */
        return status;
    if (gap->is_told && growth == GROWTH_MORE)
        return add_missing_hosts(p, &problem, work, gap);
    return tell_gap(p, &problem, gap, growth);
}

/* Whether the problem of the job's hosts can stand for the gap of a narrowed run. A retry of that problem repeats only
 * what the rows of the hosts lack. */
static enum status fits_problem_of_hosts(struct job_problems *p, const struct work *work, const struct gap *gap,
                                         bool *ret)
{
    struct rollout_row rollout;
    struct problem problem;
    enum status status = problem_load(p, &(struct problem_key){p->serial, work->values, PROBLEM_WORK, 0}, &problem);
    if (!status)
        status = apply_get_or_zeros(p->a, KEY(&rollouts_table, &gap->part.execution), &rollout);
    if (status)
        return status;
    const bool is_retry = work->trigger == TRIGGER_REPLAY && problem.host_count > 0 && gap->first_ms == problem.last_ms;
    *ret = problem.whole_ms == 0 && (is_retry || (gap->is_of_hosts && rollout_total(&rollout) > 0));
    if (!*ret || !work->has_hosts || !has_rule(p->a, RULE_FAILED_RETRIES))
        return STATUS_OK;

    /* The failure of an old round reaches the rows only while their problem is open; see host_health_follow. */
    struct owing_hosts hosts;
    TRY(owing_hosts_sum(p->a, p->serial, work->values, &hosts));
    *ret = hosts.count > 0;
    return STATUS_OK;
}

/* Any other gap of a narrowed run is a problem of its own, as that of a run with overrides is. So no retry widens it.
 */
enum status problems_add(struct job_problems *p, const struct work *work, const struct gap *gap)
{
    bool fits = work->only_hosts == 0 || work->overrides != 0;
    const enum status status = fits ? STATUS_OK : fits_problem_of_hosts(p, work, gap, &fits);
    if (status || fits)
        return status ? status : add_gap(p, work, gap);
    struct work apart = *work;
    apart.overrides = work->only_hosts;
    apart.has_hosts = false;
    return add_gap(p, &apart, gap);
}

/* --- hosts --- */

static bool has_same_hosts(const struct problem *x, const struct problem *y)
{
    return x->host_count == y->host_count && strcmp(x->hosts, y->hosts) == 0 && x->failed.count == y->failed.count &&
           x->missed.count == y->missed.count && x->blocked.count == y->blocked.count;
}

static bool has_done_or_lacks(void *arg, const struct host_run *run)
{
    bool *has_all = arg;
    *has_all = host_run_status(run) == RUN_SUCCESS || host_run_lacks_work(run);
    return *has_all;
}

/* A retry that fails changes nothing about which hosts lacked the work, so the run that it repeats still counts. */
static enum status find_repeated_run(struct apply *a, struct id *execution, struct rollout_row *ret)
{
    enum { REPEATS_READ_MAX = 64 };
    TRY(apply_get(a, KEY(&rollouts_table, execution), ret));
    if (!has_rule(a, RULE_FAILED_RETRIES))
        return STATUS_OK;

    for (int i = 0; i < REPEATS_READ_MAX && !id_is_zero(&ret->failed_of); i++) {
        *execution = ret->failed_of;
        TRY(apply_get(a, KEY(&rollouts_table, execution), ret));
    }
    return STATUS_OK;
}

/* Whether the newest failure is a run on all hosts, later than the time that all of them lack, and has left no host
 * out. Then the rows of the hosts say who still lacks that time. */
static enum status rows_have_whole(struct apply *a, const struct problem *problem, bool *ret)
{
    const struct problem_part *failed = &problem->failed;
    struct rollout_row rollout;
    *ret = false;
    if (failed->count == 0 || failed->due_ms <= problem->whole_ms)
        return STATUS_OK;
    struct id execution = failed->execution;
    const enum status status = find_repeated_run(a, &execution, &rollout);
    if (status || !rollout.is_all || rollout.has_only_hosts ||
        (rollout.round_flags & (ROUND_IS_OLD | STEP_IS_OLD_VERSION | STEP_ONLY_MISSING)) != 0)
        return or_absent(status);
    return or_absent(state_walk_host_runs(&a->view, &execution, 0, has_done_or_lacks, ret, a->err));
}

enum status problem_follow_hosts(struct job_problems *p, struct problem *problem, bool adds_misses)
{
    const struct problem before = *problem;
    struct owing_hosts hosts;
    bool is_only_of_hosts = problem->whole_ms == 0;
    enum status status = take_hosts(p, problem, &hosts);
    if (!status && !is_only_of_hosts && before.host_count > 0 && problem->host_count == 0)
        status = rows_have_whole(p->a, problem, &is_only_of_hosts);
    if (status)
        return status;
    if (is_only_of_hosts && problem->host_count == 0)
        return problem_close(p, &before);
    const bool lacks_miss =
        problem->missed.count == 0 && (adds_misses || problem->failed.count > 0) && hosts.failed == 0;
    const bool is_outdated = problem->whole_ms == 0 && hosts.failed == 0 && hosts.all_ran_ms >= problem->last_ms;
    const bool has_newer_miss = (adds_misses || is_outdated) && hosts.missed_ms > problem->last_ms;
    if (hosts.missed > 0 && (lacks_miss || has_newer_miss)) {
        const struct gap gap = {
            .event = EVENT_MISSED,
            .first_ms = hosts.missed_ms,
            .part = {.count = 1, .due_ms = hosts.missed_ms, .status = RUN_SKIPPED, .reason = hosts.missed_for},
            .nodes = ""};
        struct work work = {.serial = p->serial};
        memcpy(work.text, problem->values, sizeof work.text);
        problem_take_gap(problem, &work, &gap);
    }
    if (problem->whole_ms == 0) {
        problem->blocked.count = 0;
        if (hosts.failed == 0)
            problem->failed.count = 0;
        if (hosts.missed == 0 && problem->failed.count > 0)
            problem->missed.count = 0;
        if (problem->failed.count + problem->missed.count == 0) /* a run that is open has failed on a host */
            *problem = before;
    }
    return has_same_hosts(problem, &before) ? STATUS_OK : problem_settle(p, problem);
}

/* --- work is done --- */

/* A trigger has the time of its request, so a late run of the schedule covers it, also for an earlier time. */
static bool is_later(const struct job_problems *p, const struct problem *problem, const struct done *done)
{
    if (done->due_ms >= problem->whole_ms || problem->whole_ms > p->a->wall_ms)
        return true;
    return problem->is_triggered && !done->is_by_hand && (done->flags & (ROUND_IS_OLD | ROUND_IS_MANUAL)) == 0 &&
           id_time_ms(&done->execution) > problem->whole_ms;
}

/* The time that all hosts lacked becomes one of the hosts that the success has left out for a drain. */
static enum status keep_for_drained(struct job_problems *p, struct problem *problem, const struct work *work,
                                    const struct done *done, bool *ret)
{
    const enum growth growth = problem->failed.count == 0 ? GROWTH_NEW : GROWTH_NONE;
    const bool is_known = problem->missed.count > 0;
    struct owing_hosts hosts = {.missed = 0};
    enum status status = owing_hosts_add_drained(p->a, work, &done->execution, problem, ret);
    if (!status && *ret)
        status = take_hosts(p, problem, &hosts);
    *ret = hosts.missed > 0;
    if (status || !*ret)
        return status;
    problem->whole_ms = problem->blocked.count = 0;
    problem->missed = part_of_drained(done);
    problem->missed.count = problem->count;
    if (hosts.failed == 0)
        problem->failed.count = 0;
    status = problem_settle(p, problem);
    return status || is_known ? status : problem_tell(p, problem, EVENT_MISSED, growth);
}

/* A late run has succeeded after a failure, and a still later due time was missed or blocked. Only that stays. */
static enum status cover_failure(struct job_problems *p, struct problem *problem, const struct done *done)
{
    const bool is_covered = problem->failed.count > 0 && problem->failed.due_ms <= done->due_ms;
    const bool has_later_miss = problem->missed.count > 0 && problem->missed.due_ms > done->due_ms;
    const bool has_later_block = problem->blocked.count > 0 && problem->blocked.due_ms > done->due_ms &&
                                 has_rule(p->a, RULE_COVERS_BEFORE_BLOCK);
    if (!is_covered || !(has_later_miss || has_later_block))
        return STATUS_OK;

    problem->count -= problem->failed.count;
    const int64_t left = has_later_miss ? problem->missed.count : problem->blocked.count;
    if (problem->count < left) /* a due time can fail more than once */
        problem->count = left;
    problem->failed.count = 0;
    problem->nodes[0] = '\0';
    return problem_settle(p, problem);
}

/* A run on chosen hosts covers only these, but they may be the last ones. */
static enum status cover_hosts(struct job_problems *p, struct problem *problem, const struct work *work)
{
    bool has_whole = false;
    if (problem->whole_ms != 0 && problem->failed.due_ms >= problem->whole_ms)
        TRY(replaced_run_is_done(p->a, work, &problem->failed, &has_whole));
    if (has_whole) {
        problem->whole_ms = 0;
        TRY(problem_save(p, problem));
    }
    return has_whole || problem->host_count > 0 ? problem_follow_hosts(p, problem, false) : STATUS_OK;
}

static enum status cover_work(struct job_problems *p, struct problem *problem, const struct work *work,
                              const struct done *done)
{
    /* Nobody can retry a watched line, so an exit code that a user has accepted ends its failure. */
    if (done->is_idle && done->due_ms != problem->last_ms && problem->line_group == 0)
        return STATUS_OK;
    enum likeness likeness;
    TRY(defaults_compare(p->a, work, problem, &likeness));
    if (likeness == VALUES_DIFFER)
        return defaults_keep_problem(p, problem);

    const uint64_t variant = work->overrides != 0 ? work->overrides : work->only_hosts;
    if (work->only_hosts != 0 && work->overrides == 0 && problem->key.variant == 0)
        return cover_hosts(p, problem, work);
    if (problem->key.variant != variant && (variant != 0 || done->is_by_hand))
        return STATUS_OK;
    enum narrowed_work on_hosts = NARROWED_UNKNOWN;
    enum status status = problem->key.variant != variant ? narrowed_judge(p->a, problem, &on_hosts) : STATUS_OK;
    if (status || on_hosts == NARROWED_LACKS) /* the success has left out such a host */
        return status;
    const int64_t repeated = done->due_ms == problem->last_ms;
    if (!problem->is_triggered && !problem->is_inherited)
        p->recovery.not_repeated = problem->count - repeated;
    const bool covers_whole = problem->whole_ms != 0 && is_later(p, problem, done);
    bool is_kept = false;
    if (covers_whole && work->has_hosts && problem->key.variant == 0 && !done->is_by_hand &&
        ((status = keep_for_drained(p, problem, work, done, &is_kept)) || is_kept))
        return status;
    if (covers_whole)
        problem->whole_ms = 0;
    if (problem->host_count == 0 && problem->whole_ms == 0)
        return problem_close(p, problem);
    if (problem->host_count == 0)
        return has_rule(p->a, RULE_LATE_RUN_COVERS) ? cover_failure(p, problem, done) : STATUS_OK;
    status = done->is_by_hand ? owing_hosts_release(p->a, p->serial, work->values, done->due_ms) : STATUS_OK;
    if (!status)
        status = problem_save(p, problem);
    return status ? status : problem_follow_hosts(p, problem, false);
}

static enum status cover_time(struct job_problems *p, struct problem *problem, const struct work *work,
                              const struct done *done)
{
    const int64_t count = problem->count;
    bool is_left_out = false;
    enum status status = work->has_hosts ? times_keep_for_drained(p, problem, done, &is_left_out) : STATUS_OK;
    if (status || is_left_out)
        return status;
    status = work->overrides == 0 && !work->is_of_call ? times_remove(p, problem, done->due_ms) : STATUS_OK;
    if (!status && problem->count == count && ((done->flags & ROUND_IS_REPAIR) != 0 || work->is_of_call))
        status = times_remove_round(p, problem, &work->round); /* a trigger that repairs it gives it a new time */
    if (status || problem->count == count)
        return status;
    return problem_settle_times(p, problem, done->is_late ? &work->round : NULL);
}

static enum status cover_inherited(struct job_problems *p, const struct work *work, const struct done *done)
{
    struct problem problem;
    enum status status = problem_load(p, &(struct problem_key){.serial = p->serial, .kind = PROBLEM_WORK}, &problem);
    if (status || !problem.is_inherited || work->overrides != 0 || work->only_hosts != 0 ||
        !is_later(p, &problem, done))
        return status;
    status = owing_hosts_release(p->a, p->serial, 0, done->due_ms);
    return status ? status : problem_close(p, &problem);
}

enum status problems_cover(struct job_problems *p, const struct work *work, const struct done *done)
{
    struct problem problem = {.key = {.serial = p->serial, .values = work->values}};
    enum status status =
        work->values != 0 && !work->is_of_call && !done->is_idle ? cover_inherited(p, work, done) : STATUS_OK;
    p->recovered_by = done->is_by_hand ? (struct id){{0}} : done->execution;
    p->recovery.scheduled_ms = done->due_ms;
    p->round = work->round;
    for (bool is_first = true; !status && !(status = problem_next(p, true, &is_first, &problem));) {
        if (problem.key.kind == PROBLEM_WORK && !work->is_of_call)
            status = cover_work(p, &problem, work, done);
        else if (problem.key.kind == PROBLEM_TIMES)
            status = cover_time(p, &problem, work, done);
    }
    return or_absent(status);
}

/* --- a step is blocked no more --- */

static enum status unblock_times(struct job_problems *p, struct problem *problem, int64_t from_ms, int64_t until_ms)
{
    struct rows rows =
        rows_from(&p->a->view, KEY(&problem_times_table, p->serial, problem->key.values, TIME_SINGLE),
                  KEY(&problem_times_table, p->serial, problem->key.values, TIME_SINGLE, from_ms), p->a->err);
    struct problem_time time;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &time) && time.part.due_ms <= until_ms)
        if (time.event == EVENT_BLOCKED)
            status = times_remove(p, problem, time.part.due_ms);
    status = rows_end(&rows, status);
    return status ? status : times_unblock_ranges(p, problem, from_ms, until_ms);
}

enum status problem_unblock(struct job_problems *p, struct problem *problem, int64_t from_ms, int64_t until_ms)
{
    const int64_t blocked = problem->blocked.count, due_ms = problem->blocked.due_ms;
    enum status status = STATUS_OK;
    if (blocked > 0 && problem->key.kind == PROBLEM_TIMES)
        status = unblock_times(p, problem, from_ms, until_ms);
    else if (problem->key.kind == PROBLEM_WORK && due_ms >= from_ms && due_ms <= until_ms)
        problem->blocked.count = 0;
    if (status || problem->blocked.count == blocked)
        return status;
    if (problem->key.kind == PROBLEM_WORK && problem->whole_ms == due_ms) {
        const int64_t failed_ms = problem->failed.due_ms, missed_ms = problem->missed.due_ms;
        problem->last_ms = failed_ms > missed_ms ? failed_ms : missed_ms;
        problem->whole_ms = problem->host_count > 0 ? 0 : problem->last_ms;
    }
    return problem_settle(p, problem);
}

enum status problems_unblock(struct job_problems *p, const struct work *work, int64_t from_ms, int64_t until_ms)
{
    struct problem problem = {.key = {.serial = p->serial, .values = work != NULL ? work->values : 0}};
    enum status status = STATUS_OK;
    for (bool is_first = true; !status && !(status = problem_next(p, work != NULL, &is_first, &problem));) {
        const bool is_each_time = problem.key.kind == PROBLEM_TIMES && until_ms != INT64_MAX;
        status = problem_unblock(p, &problem, is_each_time ? until_ms : from_ms, until_ms);
    }
    return or_absent(status);
}
