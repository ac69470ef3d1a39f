#include "state/problems/apply/problems_internal.h"

#include <stdio.h>

#include "lib/base/clock.h"
#include "lib/base/time_order.h"
#include "state/hosts/read.h"
#include "state/jobs/selection.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/retention/history.h"
#include "state/rounds/holds.h"
#include "state/rounds/values.h"
#include "state/runs/apply/runs_internal.h"
#include "state/runs/ended.h"
#include "state/runs/typical.h"

enum {
    OPEN_RUNS_READ_MAX = 32,    /* the oldest ones */
    NEWER_RUNS_READ_MAX = 4096, /* a due time has a run for each set and node */
};

struct review {
    struct apply *a;
    const struct job_spec *spec;
    const struct job_marks *marks;
    uint32_t due_count;
    int64_t due_ms[BLOCKING_DUE_TIMES]; /* when the newest due times came */
    bool has_read_runs;
    int64_t declined_ms; /* when the newest run among those due times began that had nothing to do; 0: there is none */
    bool has_walked_hosts;
    bool is_of_unlimited_run;
    bool has_older_run; /* than the one that is judged */
};

/* What an open run does. */
struct activity {
    int64_t since_ms;               /* wall clock; 0: nothing that counts as blocking */
    enum reason reason;             /* NONE: it runs. Otherwise RETRY, LOCK, or WAITING for another round */
    char name[HOST_NAME_TEXT_SIZE]; /* of the lock, or of the host in a run on all hosts; "": none */
};

/* --- what a run does --- */

static bool keep_oldest_host(void *arg, const struct host_run *run)
{
    struct activity *oldest = arg;
    const bool waits_for_retry = run->reason == REASON_RETRY;
    const bool is_busy = run->started_ms != 0 && (run->phase == HOST_RUNNING || waits_for_retry);
    const bool is_older = oldest->since_ms == 0 || run->started_ms < oldest->since_ms;
    if (is_busy && is_older) {
        oldest->since_ms = run->started_ms;
        oldest->reason = waits_for_retry ? REASON_RETRY : REASON_NONE;
        memcpy(oldest->name, run->name, sizeof oldest->name);
    }
    return true;
}

/* A run on all hosts also stays open for absent hosts and for its rollout. Only a busy host blocks the next run. */
static enum status find_busy_host(struct review *r, const struct open_run *run, struct activity *ret)
{
    struct apply *a = r->a;
    struct rollout_row rollout;
    *ret = (struct activity){.since_ms = 0};
    TRY(apply_need(a, KEY(&rollouts_table, &run->execution), &rollout));
    const bool may_be_busy = rollout.counts[RUN_RUNNING] > 0 || r->spec->retry.max_attempts > 1;
    if (!may_be_busy || r->has_walked_hosts)
        return STATUS_OK;

    r->has_walked_hosts = rollout_total(&rollout) > HOST_BATCH_MAX; /* One entry walks one large run of a job. */
    return state_walk_host_runs(&a->view, &run->execution, 0, keep_oldest_host, ret, a->err);
}

static enum status find_wait_at_gate(const struct review *r, const struct open_run *run, struct activity *ret)
{
    const bool has_other_cause =
        run_held_by(run) != REASON_NONE || run->reason == REASON_PAUSED || run->extras.wait.node.size > 0;
    if (r->has_older_run || has_other_cause)
        return STATUS_OK;

    struct gate gate;
    TRY(gate_look(r->a, r->spec, &gate));
    if (gate.state == GATE_OPEN)
        return STATUS_OK;

    ret->since_ms = run->created_ms - (r->a->now_ms - r->a->wall_ms);
    ret->reason = gate.state == GATE_ROUND_OPEN ? REASON_WAITING : REASON_LOCK;
    if (ret->reason == REASON_LOCK)
        (void)snprintf(ret->name, sizeof ret->name, "%s", gate.lock);
    return STATUS_OK;
}

/* The round in front counts like a run of the job, so the time runs from its start. */
static enum status find_round_in_front(const struct review *r, const struct open_run *run, struct activity *ret)
{
    struct round_hold_row hold;
    const enum status status = state_find_hold(&r->a->view, run, &hold, r->a->err);
    if (status)
        return or_absent(status);

    /* While its first run is open, that run is judged instead. A round has the id of that run. */
    bool has_first_run = false;
    TRY(row_exists(&r->a->view, KEY(&open_table, &hold.round), &has_first_run, r->a->err));
    if (!has_first_run)
        *ret = (struct activity){.since_ms = hold.since_ms, .reason = REASON_WAITING};
    return STATUS_OK;
}

/* A wait for a node, a host or a person is reported in another way. */
static enum status find_activity(const struct review *r, const struct open_run *run, struct activity *ret)
{
    *ret = (struct activity){.since_ms = 0};
    if (run_is_held_by_round(run))
        return find_round_in_front(r, run, ret);
    if (run->phase == PHASE_READY || run->phase == PHASE_WAITING)
        return find_wait_at_gate(r, run, ret);

    if (run->phase == PHASE_BACKOFF || run->reason == REASON_RETRY) {
        ret->since_ms = run->started_ms != 0 ? run->started_ms : id_time_ms(&run->execution);
        ret->reason = REASON_RETRY;
    } else if (run->phase == PHASE_RUNNING && run->reason == REASON_NONE) {
        const bool has_begun_anew = run->takeovers > 0 && run->attempt_started_ms != 0;
        ret->since_ms = has_begun_anew ? run->attempt_started_ms : run->started_ms;
    }
    return STATUS_OK;
}

/* --- whether that blocks the job --- */

/* Notes a run whose guard has declined, if only on one of its hosts. */
static enum status note_decline(struct review *r, const struct id *execution, const struct execution_row *run)
{
    if (r->declined_ms != 0 || run->status != RUN_SUCCESS || !has_rule(r->a, RULE_IDLE_RUNS))
        return STATUS_OK;

    const enum reason reason = ended_reason(run);
    struct rollout_row rollout;
    TRY(apply_get_or_zeros(r->a, KEY(&rollouts_table, execution), &rollout));
    if (reason == REASON_SKIPS_REST || rollout.skips_rest > 0)
        r->declined_ms = id_time_ms(execution);
    return STATUS_OK;
}

static enum status read_due_times(struct review *r)
{
    if (r->has_read_runs || r->due_count > 0)
        return STATUS_OK;

    r->has_read_runs = true;
    struct execution_row run = {.previous = r->marks->newest};
    int64_t counted_ms = 0;
    for (uint32_t i = 0; i < NEWER_RUNS_READ_MAX && r->due_count < BLOCKING_DUE_TIMES; i++) {
        const struct id at = run.previous;
        const enum status status = history_read_run(&r->a->view, &at, &run, r->a->err);
        if (status)
            return or_absent(status);

        TRY(note_decline(r, &at, &run));
        const bool is_due = run.trigger == TRIGGER_SCHEDULE || run.trigger == TRIGGER_DEPENDENCY;
        if (!is_due || run.scheduled_ms == counted_ms)
            continue;
        counted_ms = run.scheduled_ms;
        r->due_ms[r->due_count++] = run.trigger == TRIGGER_SCHEDULE ? run.scheduled_ms : id_time_ms(&at);
    }
    return STATUS_OK;
}

static enum status count_due_times(struct review *r, int64_t since_ms, uint32_t *ret)
{
    TRY(read_due_times(r));

    *ret = 0;
    for (uint32_t i = 0; i < r->due_count; i++)
        *ret += r->due_ms[i] > since_ms;
    return STATUS_OK;
}

/* *ret_ms -1: unknown. */
static enum status find_usual(const struct review *r, const struct open_run *run, enum reason reason, int64_t *ret_ms)
{
    struct apply *a = r->a;
    if (reason == REASON_WAITING) {
        struct job_tally tally;
        TRY(load_tally(a, run->serial, &tally));
        const bool waits_for_all_sets = r->spec->rules.set_count > 0 && !run_is_held_by_round(run);
        const int64_t rounds = waits_for_all_sets ? r->spec->rules.set_count : 1;
        *ret_ms = tally.last_round_ms > 0 ? rounds * tally.last_round_ms : -1;
        return STATUS_OK;
    }

    struct typical usual;
    TRY(typical_duration_of(&a->view, run->serial, values_key(run->extras.params), run->scheduled_ms, &usual, a->err));
    if (usual.ms < 0)
        TRY(typical_duration(&a->view, run->serial, run->scheduled_ms, &usual, a->err));
    *ret_ms = usual.ms;
    return STATUS_OK;
}

static bool has_free_place(const struct review *r)
{
    if ((r->marks->flags & MARKS_COUNTS_FROM_END) != 0)
        return false;
    return r->marks->active < policy_places(r->spec->concurrency, r->spec->max_concurrent);
}

/* Whether a later run had nothing to do. Behind a guard such as `flock -n`, this run is the reason. */
static bool is_followed_by_decline(const struct review *r, const struct open_run *run)
{
    return r->declined_ms > id_time_ms(&run->execution);
}

/* Whether a run can take any time, if its job has no usual duration. A job that is mostly idle may never get one. */
static bool may_take_long(const struct review *r, const struct open_run *run, int64_t elapsed_ms)
{
    if (!has_free_place(r))
        return false;
    if (!is_followed_by_decline(r, run))
        return true;
    return id_is_zero(&run->previous) && elapsed_ms < BLOCKING_LONG_MS;
}

/* If each run of a job times out or uses up its retries, the alert for the failure says so once. */
static bool repeats_known_failure(const struct review *r, enum reason reason)
{
    if (r->marks->failures == 0)
        return false;
    return reason == REASON_RETRY || (reason == REASON_NONE && r->marks->last_status == RUN_TIMEOUT);
}

static enum status is_blocking(struct review *r, const struct open_run *run, const struct activity *activity, bool *ret)
{
    const int64_t elapsed_ms = r->a->wall_ms - activity->since_ms;
    *ret = false;
    if (activity->since_ms == 0 || elapsed_ms <= r->spec->rules.warn_after_ms)
        return STATUS_OK;

    uint32_t due_times = 0;
    TRY(count_due_times(r, activity->since_ms, &due_times));
    if (!policy_is_blocking(elapsed_ms, due_times, -1))
        return STATUS_OK; /* No usual duration can change that, so it is not read. */

    int64_t usual_ms = -1;
    TRY(find_usual(r, run, activity->reason, &usual_ms));
    const bool may_be_normal = usual_ms < 0 && activity->reason == REASON_NONE && may_take_long(r, run, elapsed_ms);
    *ret = !may_be_normal && policy_is_blocking(elapsed_ms, due_times, usual_ms);
    return STATUS_OK;
}

/* A guard such as `flock -n` often exists because one run of each day takes long, such as the one after midnight. */
static bool exceeds_daily_peak(const struct review *r, const struct activity *activity)
{
    const int64_t elapsed_ms = r->a->wall_ms - activity->since_ms;
    return elapsed_ms / BLOCKING_USUAL_FACTOR > typical_peak_ms(&r->a->view, r->spec->serial, r->a->wall_ms);
}

/* --- the report --- */

/* The text stays until the run ends, so it must also be true when the wait is over. */
static void describe(const struct review *r, const struct open_run *run, const struct activity *activity,
                     char ret[ERROR_TEXT_SIZE])
{
    char time[TIME_TEXT_SIZE], since[sizeof "2027-01-31 02:00:00 UTC"];
    time_format(activity->since_ms, time);
    (void)snprintf(since, sizeof since, "%.10s %.8s UTC", time, time + 11);

    const char *on = activity->name[0] != '\0' ? " on " : "";
    const char *verb = r->is_of_unlimited_run || has_free_place(r) ? "seems to hang" : "blocks the job";
    if (activity->reason == REASON_LOCK)
        (void)snprintf(ret, ERROR_TEXT_SIZE, "a run blocks the job: it began to wait for the lock %.128s at %s",
                       activity->name, since);
    else if (run_is_held_by_round(run))
        (void)snprintf(ret, ERROR_TEXT_SIZE,
                       "an earlier round blocks the job: it started at %s, and this run waits for it", since);
    else if (activity->reason == REASON_WAITING)
        (void)snprintf(ret, ERROR_TEXT_SIZE, "an earlier round blocks the job: a run began to wait for its end at %s",
                       since);
    else if (activity->reason == REASON_RETRY)
        (void)snprintf(ret, ERROR_TEXT_SIZE,
                       "a run blocks the job%s%.128s: it started at %s, failed, and has retries left", on,
                       activity->name, since);
    else if (has_rule(r->a, RULE_BLOCKING_NODE) && !run->extras.on_hosts)
        (void)snprintf(ret, ERROR_TEXT_SIZE, "a run %s: it started at %s on node %.64s and has not ended", verb, since,
                       run->node);
    else
        (void)snprintf(ret, ERROR_TEXT_SIZE, "a run %s%s%.128s: it started at %s and has not ended", verb, on,
                       activity->name, since);
}

static enum status review_run(struct review *r, struct open_run *run)
{
    struct activity activity;
    TRY(find_activity(r, run, &activity));

    /* Under `allow` the next run starts anyway. A crontab line has `allow` too, but often guards itself with flock. */
    const bool is_line = r->spec->rules.watched != 0 || r->spec->rules.cron_entry.size > 0;
    const bool is_at_gate = activity.reason == REASON_LOCK || activity.reason == REASON_WAITING;
    const bool is_in_the_way = !has_free_place(r) || is_line || is_at_gate || run->extras.locks.size > 0;
    if (!is_in_the_way && has_rule(r->a, RULE_IDLE_RUNS))
        TRY(read_due_times(r));
    if (!is_in_the_way && !is_followed_by_decline(r, run))
        return STATUS_OK;

    bool blocks = false;
    TRY(is_blocking(r, run, &activity, &blocks));
    if (blocks && !is_in_the_way)
        blocks = exceeds_daily_peak(r, &activity);
    if (blocks && !is_at_gate && run->extras.on_hosts == ON_ALL_HOSTS) {
        TRY(find_busy_host(r, run, &activity));
        TRY(is_blocking(r, run, &activity, &blocks));
    }
    if (!blocks || repeats_known_failure(r, activity.reason))
        return STATUS_OK;

    char why[ERROR_TEXT_SIZE];
    describe(r, run, &activity, why);
    return note_slow_run(r->a, run, &(struct slow_cause){activity.since_ms, activity.reason, why});
}

/* One run stands for the job. When it ends, the next due time finds any other. */
static enum status review_open_runs(struct review *r)
{
    struct apply *a = r->a;
    if (!has_rule(a, RULE_BLOCKING_RUNS) || r->spec->rules.ping_grace_ms > 0)
        return STATUS_OK;

    bool has_hold = false; /* Then even a new run can be behind a round that blocks. */
    if ((r->marks->flags & MARKS_HAS_DEPENDENTS) != 0)
        TRY(rows_exist(&a->view, KEY(&round_holds_table, r->spec->serial), &has_hold, a->err));

    const struct row_key *of_job = KEY(&open_by_job_table, r->spec->serial);
    struct row_key key;
    enum status status = apply_first_key(a, of_job, &key);
    for (uint32_t i = 0; i < OPEN_RUNS_READ_MAX && !status; i++) {
        const struct id execution = key_id(&key, 1);
        if (a->now_ms - id_time_ms(&execution) < BLOCKING_MIN_MS && !has_hold)
            break;

        struct open_run run;
        TRY(need_open(a, &execution, &run));
        if (!run.extras.is_warned)
            TRY(review_run(r, &run));
        if (run.extras.is_warned)
            break;

        r->has_older_run |= run.phase != PHASE_APPROVAL;
        const struct row_key reviewed = key;
        status = apply_next_key(a, of_job, &reviewed, &key);
    }
    return or_absent(status);
}

enum status blocking_review(struct apply *a, const struct job_spec *spec, const struct job_marks *marks)
{
    return review_open_runs(&(struct review){.a = a, .spec = spec, .marks = marks});
}

enum status blocking_follow_end(struct apply *a, const struct open_run *run, const struct job_marks *marks,
                                const struct run_end *end)
{
    const bool may_have_declined = end->reason == REASON_SKIPS_REST || run->extras.on_hosts == ON_ALL_HOSTS;
    const bool has_open_run = marks->active > 0 && !marks->deleted;
    if (!may_have_declined || !has_open_run || end->status != RUN_SUCCESS || !has_rule(a, RULE_IDLE_RUNS))
        return STATUS_OK;

    struct job_spec spec;
    TRY(need_spec(a, run->serial, &spec));
    return blocking_review(a, &spec, marks);
}

/* An edit of the timeout does not reach a run that has begun. */
static enum status find_if_unlimited(struct apply *a, const struct open_run *run, bool *ret)
{
    struct job_row version;
    *ret = false;
    const enum status status = state_get_version(&a->view, run->serial, run->job_version, &version, a->err);
    if (status)
        return or_absent(status);

    const struct bytes timeout = document_member_text(version.document, "timeout");
    *ret = texts_equal(timeout, (struct bytes){"never", strlen("never")});
    return STATUS_OK;
}

enum status blocking_review_unlimited(struct apply *a, const struct job_spec *spec, struct open_run *run)
{
    bool is_unlimited = false, is_reported = false;
    TRY(find_if_unlimited(a, run, &is_unlimited));
    TRY(health_has_slow_run(a, run->serial, &is_reported));
    if (!is_unlimited || is_reported || run->phase != PHASE_RUNNING)
        return STATUS_OK;

    struct job_marks marks;
    TRY(need_marks(a, run->serial, &marks));
    struct review r = {.a = a, .spec = spec, .marks = &marks, .is_of_unlimited_run = true};
    struct activity activity = {.since_ms = later(run->started_ms, run->attempt_started_ms)};
    if (run->extras.on_hosts == ON_ALL_HOSTS)
        TRY(find_busy_host(&r, run, &activity));
    if (activity.since_ms == 0 || activity.reason != REASON_NONE)
        return STATUS_OK;

    int64_t usual_ms = -1;
    TRY(find_usual(&r, run, REASON_NONE, &usual_ms));
    if (!policy_is_blocking(a->wall_ms - activity.since_ms, 0, usual_ms))
        return STATUS_OK;

    char why[ERROR_TEXT_SIZE];
    describe(&r, run, &activity, why);
    return note_slow_run(a, run, &(struct slow_cause){activity.since_ms, REASON_NONE, why});
}

enum status blocking_review_after(struct apply *a, const struct job_spec *spec, const struct job_marks *marks)
{
    struct review review = {.a = a, .spec = spec, .marks = marks};
    while (review.due_count < BLOCKING_DUE_TIMES)
        review.due_ms[review.due_count++] = a->wall_ms;
    return review_open_runs(&review);
}
