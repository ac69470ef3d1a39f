/* The due times of a copy that run or wait: `concurrency`, starts, ends and retries. The order is what makes an attempt
 * start at most once: runs_choose, the sync of the records, runs_launch. */
#include <stdlib.h>

#include <chronos/executor.h>

#include "agent/autonomous/copies_internal.h"
#include "agent/sockets.h"
#include "agent/text.h"
#include "lib/base/array.h"
#include "lib/base/invariant.h"
#include "lib/base/logging.h"
#include "state/jobs/missed.h"
#include "state/policy/policy.h"
#include "state/results/report.h"
#include "state/watched/decline.h"

enum {
    STARTS_PER_TURN = 16, /* a power cut loses them all; the link gets its turn between them */
    SPARE_SLOTS = 8,      /* so many runs start on a full disk */
    LOOK_FIRST_MS = 50,
    LINE_LOOK_FIRST_MS = 2000, /* most lines have ended by then, and cost the cluster one report */
};

struct supervisor_slot runs_slot(const struct copies *copies, uint32_t number)
{
    return (struct supervisor_slot){copies->slots, FIRST_SLOT + (copies->has_lines ? COPY_SLOTS : 0) + number};
}

static void due_run_move(struct due_run *run, enum due_phase phase)
{
    /* A start that did not happen is taken back. */
    static const uint32_t moves[] = {
        [DUE_DELAYED] = TO(DUE_QUEUED) | TO(DUE_READY),
        [DUE_QUEUED] = TO(DUE_READY) | TO(DUE_DELAYED),
        [DUE_READY] = TO(DUE_STARTING),
        [DUE_STARTING] = TO(DUE_RUNNING) | TO(DUE_READY) | TO(DUE_BACKOFF),
        [DUE_RUNNING] = TO(DUE_BACKOFF) | TO(DUE_READY),
        [DUE_BACKOFF] = TO(DUE_STARTING),
    };
    invariant_of_move(moves, run->phase, phase);
    run->phase = (uint8_t)phase;
}

/* --- the list --- */

void runs_remove(struct copy *copy, uint32_t index)
{
    memmove(copy->runs + index, copy->runs + index + 1, (--copy->run_count - index) * sizeof *copy->runs);
}

bool runs_are_open(const struct copies *copies, const struct copy *copy)
{
    return copy->run_count > 0 || copies->host.assigned(copies->host.arg, copy->name) > 0;
}

static struct due_result result_of(const struct due_run *run, enum run_status outcome, enum reason reason)
{
    return (struct due_result){.first_ms = run->due_ms,
                               .last_ms = run->due_ms,
                               .after_ms = run->after_ms,
                               .count = 1,
                               .version = run->version,
                               .outcome = (uint8_t)outcome,
                               .reason = (uint8_t)reason};
}

static enum run_status last_outcome(const struct due_run *run)
{
    return run->attempt > 0 ? run->failure : RUN_PENDING;
}

/* Ends a run that has no supervisor. */
static void end_run(struct copies *copies, struct copy *copy, uint32_t index, struct run_result result)
{
    if (copy->runs[index].attempt == 0 || result.reason == REASON_REPLACED)
        period_give_back(copy, &copy->runs[index]);
    backlog_add(copies, copy, result_of(&copy->runs[index], result.status, result.reason));
    runs_remove(copy, index);
}

static void give_up(struct copies *copies, struct copy *copy, uint32_t index, enum reason reason)
{
    end_run(copies, copy, index, policy_give_up(last_outcome(&copy->runs[index]), reason));
}

void runs_add(struct copies *copies, struct copy *copy, const struct due_run *run)
{
    bool is_open = false; /* after a step of the clock */
    for (uint32_t i = 0; i < copy->run_count; i++)
        is_open |= copy->runs[i].due_ms == run->due_ms && (copy->line == NULL || copy->runs[i].version == run->version);
    if (is_open)
        return;
    if (copy->run_count >= COPY_RUNS_MAX || !ARRAY_RESIZE(&copy->runs, copy->run_count + 1)) {
        const bool is_parallel = copy->job->spec.concurrency == CONCURRENCY_ALLOW;
        backlog_add(copies, copy, result_of(run, RUN_SKIPPED, is_parallel ? REASON_MAX_CONCURRENT : REASON_QUEUE_FULL));
        return;
    }
    copy->runs[copy->run_count++] = *run;
}

void runs_cancel(struct copies *copies, struct copy *copy, uint32_t index, enum reason reason)
{
    struct due_run *run = &copy->runs[index];
    if (run->phase != DUE_RUNNING && (reason == REASON_USER || reason == REASON_REPLACED)) {
        end_run(copies, copy, index, policy_cancel(last_outcome(run), reason));
    } else if (run->phase != DUE_RUNNING) {
        give_up(copies, copy, index, reason);
    } else if (run->cancel == REASON_NONE) {
        run->cancel = (uint8_t)reason;
        supervisor_cancel(run->watch, reason);
        copy_changed(copies, copy);
    }
}

/* --- the end of an attempt --- */

/* 0: it was the last one. */
static int64_t retry_at(const struct copies *copies, const struct copy *copy, const struct due_run *run,
                        const struct run_report *report)
{
    const struct job_retry *retry = copy->job != NULL ? &copy->job->spec.retry : NULL;
    if (retry == NULL)
        return 0;

    const bool may_repeat = report->outcome == RUN_LOST && report->retry != CHRONOS_RETRY_NO;
    const bool retries_lost =
        may_repeat && run->cancel == REASON_NONE && policy_retries_lost(&copy->job->spec, run->attempt);
    if (!retries_lost && !policy_retries(retry, run->attempt, run->cancel, report))
        return 0;
    return copies->now_ms + policy_retry_delay_ms(retry, run->attempt, &report->execution, report);
}

/* Equal lines have one result for a due time: a failure, or else the last success. */
static bool leaves_result_to_twin(const struct copy *copy, const struct due_run *run, const struct run_report *report)
{
    for (uint32_t i = 0; i < copy->run_count && copy->line != NULL && report->outcome == RUN_SUCCESS; i++)
        if (&copy->runs[i] != run && copy->runs[i].due_ms == run->due_ms)
            return true;
    return false;
}

/* Lines have cron's own entries in syslog. */
static enum log_level level_of_runs(const struct copies *copies)
{
    return copies->has_lines ? LOG_LEVEL_DEBUG : LOG_LEVEL_INFO;
}

static void end_attempt(struct copies *copies, struct copy *copy, uint32_t index, const struct run_report *report,
                        uint64_t stream_bytes)
{
    char id[ID_TEXT_SIZE];
    struct due_run *run = &copy->runs[index];
    const struct supervisor_slot slot = runs_slot(copies, run->slot);
    const bool is_declined = copy->line != NULL && cause_is_decline(report->cause); /* a range keeps no cause */
    struct due_result result = result_of(run, report->outcome, is_declined ? REASON_DECLINED : report->reason);
    result.attempt = run->attempt;
    result.is_catchup = run->is_catchup;
    result.exit_code = report->exit_code;
    result.started_ms = report->started_ms;
    result.duration_ms = report->duration_ms;
    result.retry_at_ms = retry_at(copies, copy, run, report);
    result.count = result.retry_at_ms == 0;
    if (report->outcome == RUN_SUCCESS && copy->line == NULL)
        copy->success_ms = run->due_ms;
    if (report->outcome == RUN_CANCELLED && run->cancel == REASON_REPLACED)
        period_give_back(copy, run);
    if (copy->line != NULL)
        line_note_end(copy->line, run->due_ms, report);
    if (!leaves_result_to_twin(copy, run, report)) {
        details_keep(copies, copy, &result, report, &slot, stream_bytes);
        backlog_add(copies, copy, result);
    }
    id_format(EXECUTION_ID_PREFIX, &report->execution, id);
    LOG_EVENT(level_of_runs(copies), "run ended", LOG_STRING("job", copy->name), LOG_STRING("run", id),
              LOG_U64("attempt", run->attempt), LOG_STRING("status", run_status_name(report->outcome)),
              LOG_INT("exit_code", report->exit_code));
    due_run_move(run, DUE_BACKOFF);
    run->failure = (uint8_t)report->outcome;
    run->at_ms = result.retry_at_ms;
    if (result.retry_at_ms == 0)
        runs_remove(copy, index);
}

static void free_slot(struct copies *copies, struct due_run *run)
{
    fd_close(&run->watch);
    copies->used_slots[run->slot] = false;
    copies->running--;
}

static void look(const struct copies *copies, const struct copy *copy, const struct due_run *run,
                 struct supervisor_state *ret)
{
    const struct id execution = due_run_id(&copy->kept.id, run->due_ms);
    supervisor_look(runs_slot(copies, run->slot), &execution, run->attempt, ret);
}

static void take_end(struct copies *copies, struct copy *copy, uint32_t index, bool is_new_boot)
{
    struct due_run *run = &copy->runs[index];
    const struct supervisor_slot slot = runs_slot(copies, run->slot);
    struct supervisor_state state;
    look(copies, copy, run, &state);
    if (state.stage == SUPERVISOR_STARTING || state.stage == SUPERVISOR_RUNNING) {
        fd_close(&run->watch);
        run->watch = supervisor_watch(slot);
        return;
    }
    if ((state.stage == SUPERVISOR_VANISHED && is_new_boot) ||
        (state.report.outcome == RUN_CANCELLED && state.report.reason == REASON_SHUTDOWN)) {
        state.report.outcome = RUN_LOST;
        state.report.reason = REASON_HOST_RESTART;
    }
    copies->broken += state.report.reason == REASON_EXECUTOR_FAILED;
    if (state.report.outcome == RUN_CANCELLED && run->attempt > 1)
        state.report.outcome = policy_interrupt(run->failure, state.report.reason).status;
    free_slot(copies, run);
    end_attempt(copies, copy, index, &state.report, state.needs_store ? state.output_size : 0);
    supervisor_slot_clear(slot);
}

static void take_back(struct copies *copies, struct due_run *run)
{
    free_slot(copies, run);
    due_run_move(run, --run->attempt > 0 ? DUE_BACKOFF : DUE_READY);
}

/* In the same boot, the record has each write of the keeper: it had not begun to launch an attempt that is STARTING. */
void runs_resume(struct copies *copies, struct copy *copy, bool is_new_boot)
{
    for (uint32_t i = copy->run_count; i-- > 0;) {
        struct due_run *run = &copy->runs[i];
        struct supervisor_state state;
        if (run->phase != DUE_STARTING && run->phase != DUE_RUNNING)
            continue;
        copies->used_slots[run->slot] = true;
        copies->running++;
        look(copies, copy, run, &state);
        if (run->phase == DUE_STARTING && !is_new_boot && state.stage == SUPERVISOR_VANISHED &&
            state.report.started_ms == 0) {
            take_back(copies, run);
            continue;
        }
        due_run_move(run, DUE_RUNNING);
        run->look_every_ms = LOOK_FIRST_MS;
        take_end(copies, copy, i, is_new_boot);
    }
}

uint32_t copies_running(const struct copies *copies)
{
    return copies->running;
}

uint32_t copies_pollfds(const struct copies *copies, struct pollfd fds[COPIES_RUNNING_MAX])
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < copies->count && count < copies->running; i++)
        for (uint32_t k = copies->items[i]->run_count; k-- > 0 && count < COPIES_RUNNING_MAX;)
            if (copies->items[i]->runs[k].watch >= 0)
                fds[count++] = (struct pollfd){.fd = copies->items[i]->runs[k].watch};
    return count;
}

void copies_handle(struct copies *copies, const struct pollfd *fds, uint32_t count)
{
    uint32_t at = 0;
    copies_read_clocks(copies);
    for (uint32_t i = 0; i < copies->count && at < count; i++)
        for (uint32_t k = copies->items[i]->run_count; k-- > 0 && at < count;)
            if (copies->items[i]->runs[k].watch >= 0 && fds[at++].revents != 0)
                take_end(copies, copies->items[i], k, false);
}

/* --- concurrency --- */

struct lane {
    uint32_t active; /* runs that have their turn */
    struct crowd crowd;
};

/* For a run that was to start at `at_ms`. */
static struct lane count_lane(const struct copies *copies, const struct copy *copy, int64_t at_ms)
{
    struct lane lane = {.active = copies->host.assigned(copies->host.arg, copy->name)};
    bool overlaps = lane.active > 0;
    for (uint32_t i = 0; i < copy->run_count; i++) {
        const struct due_run *run = &copy->runs[i];
        lane.crowd.waiting += run->phase == DUE_QUEUED;
        lane.active += run->phase > DUE_QUEUED;
        overlaps |= run->phase > DUE_QUEUED && (run->at_ms < at_ms || run->attempt > 1 || run->phase == DUE_BACKOFF);
    }
    lane.crowd.overlap = overlaps ? REASON_OVERLAP : REASON_NONE;
    return lane;
}

static uint32_t places_of(const struct copy *copy)
{
    return policy_places(copy->job->spec.concurrency, copy->job->spec.max_concurrent);
}

static void replace_older(struct copies *copies, struct copy *copy, uint32_t index)
{
    copies->host.replace_assigned(copies->host.arg, copy->name);
    while (index-- > 0)
        runs_cancel(copies, copy, index, REASON_REPLACED);
}

static void make_ready(const struct copies *copies, struct due_run *run)
{
    due_run_move(run, DUE_READY);
    run->at_ms = copies->now_ms;
}

/* May remove this run and older ones. */
static void admit(struct copies *copies, struct copy *copy, uint32_t index)
{
    struct due_run *run = &copy->runs[index];
    const enum concurrency concurrency = copy->job->spec.concurrency;
    const struct lane lane = count_lane(copies, copy, run->at_ms);
    copy_changed(copies, copy);
    if (lane.active + lane.crowd.waiting < places_of(copy)) {
        make_ready(copies, run);
        return;
    }
    const bool keeps_turn = policy_keeps_turn(concurrency, run->is_catchup ? TRIGGER_CATCHUP : TRIGGER_SCHEDULE) ||
                            copies->host.runs_other_work(copies->host.arg, copy->name);
    const enum reason reason = policy_skip_reason(concurrency, &lane.crowd, keeps_turn);
    if (reason != REASON_NONE) {
        give_up(copies, copy, index, reason);
        return;
    }
    due_run_move(run, DUE_QUEUED);
    if (policy_replaces(concurrency, keeps_turn))
        replace_older(copies, copy, index);
}

/* False: no run has got its turn. */
static bool give_turns(struct copies *copies, struct copy *copy)
{
    bool has_given = false;
    for (uint32_t i = 0; i < copy->run_count; i++) {
        if (copy->runs[i].phase != DUE_QUEUED)
            continue;
        if (count_lane(copies, copy, 0).active >= places_of(copy))
            break;
        make_ready(copies, &copy->runs[i]);
        has_given = true;
    }
    return has_given;
}

void runs_requeue(struct copy *copy)
{
    for (uint32_t i = 0; i < copy->run_count; i++)
        if (copy->runs[i].phase == DUE_QUEUED)
            due_run_move(&copy->runs[i], DUE_DELAYED);
}

static bool is_paused_at(const struct copy *copy, int64_t at_ms)
{
    int64_t ignored;
    return job_copy_is_paused(copy->job->pauses, at_ms, &ignored);
}

/* Runs from before a pause wait for its end, and that time does not count for `catchup_window`. */
static void wait_in_pause(const struct copies *copies, struct copy *copy)
{
    if (copy->run_count == 0 || !is_paused_at(copy, copies->now_ms))
        return;
    for (uint32_t i = 0; i < copy->run_count; i++)
        if (copy->runs[i].phase == DUE_READY)
            copy->runs[i].at_ms = copies->now_ms;
}

static bool is_boot(const struct due_run *run)
{
    return run->due_ms % 1000 != 0; /* see decide_reboot */
}

static bool waits_for_boot(const struct copies *copies, const struct due_run *run)
{
    if (copies->host.boot == NULL || is_boot(run))
        return false;
    return boot_wait_holds(copies->host.boot, run->due_ms);
}

/* That time does not count for `catchup_window` either. */
static void wait_in_boot(const struct copies *copies, struct copy *copy)
{
    for (uint32_t i = 0; i < copy->run_count; i++)
        if (copy->runs[i].phase == DUE_READY && waits_for_boot(copies, &copy->runs[i]))
            copy->runs[i].at_ms = copies->now_ms;
}

static bool waits_for_drain(const struct copy *copy, const struct due_run *run)
{
    return run->attempt == 0 && timetable_defers(copy, is_boot(run));
}

/* The host owes nothing for a due time that only waits for the end of its drain. */
void runs_drop_waiting(struct copies *copies, struct copy *copy)
{
    for (uint32_t i = copy->run_count; i-- > 0;) {
        const bool is_drained = copy->job != NULL && waits_for_drain(copy, &copy->runs[i]);
        if (copy->runs[i].phase != DUE_RUNNING)
            runs_cancel(copies, copy, i, is_drained ? REASON_HOST_DRAINING : REASON_JOB_DELETED);
    }
}

/* A drain keeps what `missed_run_policy` would catch up after an outage, and the newest boot. */
static bool is_dropped_in_drain(const struct copies *copies, const struct copy *copy, const struct due_run *run)
{
    const struct job_spec *spec = &copy->job->spec;
    uint32_t newer = 0;
    for (const struct due_run *other = run + 1; other < copy->runs + copy->run_count; other++)
        newer += is_boot(other) == is_boot(run);
    if (is_boot(run))
        return newer > 0;
    return newer >= missed_policy_keeps(spec->missed_policy, spec->catchup_limit) ||
           (spec->catchup_window_ms > 0 && copies->now_ms - run->due_ms > spec->catchup_window_ms);
}

/* Why a run that has not started never will. */
static enum reason lapse_of(const struct copies *copies, const struct copy *copy, const struct due_run *run)
{
    const struct job_spec *spec = &copy->job->spec;
    int64_t ignored;
    if (run->attempt > 0 || run->at_ms > copies->now_ms)
        return REASON_NONE;
    if (!spec->enabled && spec->version != run->version)
        return REASON_DISABLED;
    if (run->phase == DUE_QUEUED)
        return REASON_NONE;
    if (is_paused_at(copy, run->due_ms))
        return REASON_PAUSED; /* the pause has arrived after the decision */
    if (is_paused_at(copy, copies->now_ms))
        return REASON_NONE;
    if (waits_for_drain(copy, run))
        return is_dropped_in_drain(copies, copy, run) ? REASON_HOST_DRAINING : REASON_NONE;
    if (spec->catchup_window_ms > 0 && copies->now_ms - copies->waited_ms - run->at_ms >
                                           time_max(spec->catchup_window_ms, copy->job->misfire_threshold_ms))
        return REASON_CATCHUP_WINDOW;
    return timetable_holds(copies, copy, copies->now_ms, &ignored);
}

static void defer(struct copies *copies, struct copy *copy, struct due_run *run)
{
    if (!run->is_catchup)
        copy_changed(copies, copy);
    run->is_catchup = true;
    run->at_ms = copies->now_ms;
}

/* Ends the runs that have lapsed, and admits those whose delay is over. Returns when the next one needs a look. */
static int64_t judge_runs(struct copies *copies, struct copy *copy)
{
    int64_t next_ms = INT64_MAX;
    for (uint32_t left = copy->run_count; left > 0; left--) { /* counted from the end, which stays */
        const uint32_t index = copy->run_count - left;
        struct due_run *run = &copy->runs[index];
        enum reason lapse = hours_classify(copies, copy, run, &next_ms);
        if (lapse == REASON_NONE)
            lapse = lapse_of(copies, copy, run);
        if (lapse != REASON_NONE)
            give_up(copies, copy, index, lapse);
        else if (run->at_ms > copies->now_ms && (run->phase == DUE_DELAYED || run->phase == DUE_BACKOFF))
            next_ms = time_min(next_ms, run->at_ms);
        else if (waits_for_drain(copy, run))
            defer(copies, copy, run);
        else if (run->phase == DUE_DELAYED && !run->is_held)
            admit(copies, copy, index);
    }
    return next_ms;
}

int64_t runs_advance(struct copies *copies, struct copy *copy)
{
    int64_t next_ms;
    for (uint32_t i = copy->run_count; i-- > 0;)
        if (copy->runs[i].phase == DUE_RUNNING && copy->runs[i].watch < 0)
            take_end(copies, copy, i, false); /* no descriptor was left for its watch */
    if (copy->awaits_runs && !runs_are_open(copies, copy)) {
        copy->awaits_runs = copy->is_told = false;
        copy_changed(copies, copy);
    }
    if (copy->job == NULL)
        return INT64_MAX;
    (void)give_turns(copies, copy);
    do /* a run that has got its turn is judged before it can start */
        next_ms = judge_runs(copies, copy);
    while (give_turns(copies, copy));
    wait_in_pause(copies, copy);
    wait_in_boot(copies, copy);
    return copy->awaits_runs && !runs_are_open(copies, copy) ? copies->now_ms : next_ms;
}

/* --- the start of an attempt --- */

void runs_prepare_slots(struct copies *copies)
{
    struct error err;
    while (copies->slots >= 0 && copies->prepared_slots < copies->running + SPARE_SLOTS &&
           supervisor_slot_prepare(runs_slot(copies, copies->prepared_slots), &err) == STATUS_OK)
        copies->prepared_slots++;
}

/* A slot that no record names may still have a supervisor: after the loss of a record. */
static bool take_slot(struct copies *copies, uint32_t *ret)
{
    struct error err;
    for (uint32_t number = 0; number < COPY_SLOTS; number++) {
        int watch = copies->used_slots[number] ? -1 : supervisor_watch(runs_slot(copies, number));
        if (copies->used_slots[number] || watch >= 0) {
            fd_close(&watch);
            continue;
        }
        if (number >= copies->prepared_slots && supervisor_slot_prepare(runs_slot(copies, number), &err) != STATUS_OK &&
            copies->running > 0)
            return false; /* the disk is full: wait for a slot that exists */
        copies->used_slots[number] = true;
        copies->running++;
        *ret = number;
        return true;
    }
    return false;
}

/* The one that has waited longest for a place; NULL: none. */
static struct due_run *next_to_start(const struct copies *copies, struct copy **ret_copy)
{
    struct due_run *best = NULL;
    for (uint32_t i = 0; i < copies->count; i++) {
        struct copy *copy = copies->items[i];
        for (uint32_t k = 0; k < copy->run_count && copy->job != NULL; k++) {
            struct due_run *run = &copy->runs[k];
            const bool is_ready =
                run->phase == DUE_READY || (run->phase == DUE_BACKOFF && run->at_ms <= copies->now_ms);
            if (run->is_held || waits_for_boot(copies, run))
                continue;
            if (is_ready && (best == NULL || run->at_ms < best->at_ms) && !is_paused_at(copy, copies->now_ms) &&
                !waits_for_drain(copy, run)) {
                best = run;
                *ret_copy = copy;
            }
        }
    }
    return best;
}

uint32_t runs_choose(struct copies *copies)
{
    const int64_t places = time_min(copies->host.places(copies->host.arg), COPIES_RUNNING_MAX);
    uint32_t count = 0;
    struct copy *copy = NULL;
    struct due_run *run;
    if (copies->host.is_paused(copies->host.arg))
        return 0;
    while (count < STARTS_PER_TURN && copies->running < places && (run = next_to_start(copies, &copy)) != NULL &&
           take_slot(copies, &run->slot)) {
        due_run_move(run, DUE_STARTING);
        run->attempt++;
        copy_changed(copies, copy);
        count++;
    }
    return count;
}

static void fail_start(struct copies *copies, struct copy *copy, uint32_t index, const struct id *execution,
                       struct error *err)
{
    struct due_run *run = &copy->runs[index];
    LOG_WARN("run not started", LOG_STRING("job", copy->name), LOG_ERROR_FIELD(err));
    if (err->code == STATUS_CONFLICT) {
        take_back(copies, run);
        give_up(copies, copy, index, REASON_STOOD_DOWN);
        return;
    }
    copies->broken++;
    (void)error_wrap(err, "not started");
    const struct run_report report = {.execution = *execution,
                                      .attempt = run->attempt,
                                      .kind = REPORT_FINISHED,
                                      .started_ms = copies->now_ms,
                                      .outcome = RUN_FAILED,
                                      .exit_code = -1,
                                      .error = {err->message, strlen(err->message)}};
    free_slot(copies, run);
    end_attempt(copies, copy, index, &report, 0);
}

/* The node has put the last success that it knew into the copy. That time serves until the first success here. */
static void complete_facts(const struct copy *copy, int64_t due_ms, struct run_facts *facts)
{
    if (copy->success_ms != 0)
        facts->last_success_ms = copy->success_ms;
    if (facts->last_success_ms >= due_ms)
        facts->last_success_ms = 0;

    facts->timezone[0] = '\0';
    if (copy->timetable.schedule == NULL)
        return;
    const struct zone *zone = schedule_zone(copy->timetable.schedule);
    TEXT_COPY(facts->timezone, zone_name(zone));
    facts->utc_offset_s = zone_offset(zone, due_ms / 1000);
}

static void launch(struct copies *copies, struct copy *copy, uint32_t index)
{
    char id[ID_TEXT_SIZE];
    struct due_run *run = &copy->runs[index];
    struct run_assignment assignment = copy->job->assignment;
    struct error err;
    assignment.execution = due_run_id(&copy->kept.id, run->due_ms);
    assignment.attempt = run->attempt;
    assignment.trigger = run->is_catchup ? TRIGGER_CATCHUP : TRIGGER_SCHEDULE;
    assignment.scheduled_ms = run->due_ms;
    if (copy->line != NULL) {
        assignment.job_id = copy->kept.id;
        assignment.job_version = run->version % copy->line->twins;
    } else {
        complete_facts(copy, run->due_ms, &assignment.facts);
        assignment.facts.period = period_of_attempt(copy, run);
    }
    due_run_move(run, DUE_RUNNING);
    run->is_start_sent = false;
    run->flow = (struct output_flow){.sent_bytes = 0};
    run->look_every_ms = LOOK_FIRST_MS;
    run->look_boot_ms = copies->now_boot_ms + (copies->has_lines ? LINE_LOOK_FIRST_MS : LOOK_FIRST_MS);
    if (!copy_store_write(copies, copy)) {
        take_back(copies, run);
        copy_changed(copies, copy);
        return;
    }
    if (copies->host.launch(copies->host.arg, runs_slot(copies, run->slot), &assignment, &run->watch, &err) !=
        STATUS_OK) {
        fail_start(copies, copy, index, &assignment.execution, &err);
        return;
    }
    id_format(EXECUTION_ID_PREFIX, &assignment.execution, id);
    LOG_EVENT(level_of_runs(copies), "run started", LOG_STRING("job", copy->name), LOG_STRING("run", id),
              LOG_U64("attempt", run->attempt));
}

void runs_launch(struct copies *copies, bool is_synced)
{
    for (uint32_t i = 0; i < copies->count; i++) {
        struct copy *copy = copies->items[i];
        for (uint32_t left = copy->run_count; left > 0; left--) {
            const uint32_t index = copy->run_count - left;
            if (copy->runs[index].phase == DUE_STARTING && is_synced)
                launch(copies, copy, index);
            else if (copy->runs[index].phase == DUE_STARTING)
                take_back(copies, &copy->runs[index]);
        }
    }
    runs_prepare_slots(copies);
}
