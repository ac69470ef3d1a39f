/* The ordinary run of a rollout: what it shows, how it ends, and how a late result corrects it. */
#include <inttypes.h>
#include <stdio.h>

#include "state/health/apply/health_internal.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/hosts/apply/owing_hosts.h"
#include "state/hosts/match.h"
#include "state/hosts/missing.h"
#include "state/problems/apply/problems_internal.h"
#include "state/results/apply/results_internal.h"
#include "state/runs/apply/runs_internal.h"

static int64_t count_unanswered(const struct rollout_row *row)
{
    return row->counts[RUN_LOST] + row->counts[HOST_STATUS_UNKNOWN];
}

static void show_counts(const struct rollout_row *row, struct open_run *run, struct shown_texts *texts)
{
    uint8_t *at = texts->counts;
    for (unsigned status = 0; status < HOST_STATUS_COUNT; status++, at += 4)
        store_le32(at, (uint32_t)row->counts[status]);
    if (row->is_restored) { /* as host_run_status shows them */
        store_le32(texts->counts + 4 * RUN_LOST, 0);
        store_le32(texts->counts + 4 * HOST_STATUS_UNKNOWN, (uint32_t)count_unanswered(row));
    }
    store_le32(at, (row->is_paused || row->is_held) && !row->has_ended);
    store_le32(at + 4, row->stop == REASON_ROLLOUT_STOPPED);
    run->extras.host_counts = (struct bytes){texts->counts, sizeof texts->counts};
    const bool only_awaits = (row->is_autonomous && row->counts[RUN_RUNNING] == 0 && row->counts[RUN_PENDING] > 0) ||
                             (row->is_restored && row->started_ms == 0);
    const bool is_delayed = row->jitter_ms > 0 && row->begun == 0 && !row->is_paused && !row->is_held;
    run_move(run, row->started_ms != 0 && !only_awaits ? PHASE_RUNNING : PHASE_ASSIGNED,
             only_awaits  ? REASON_NOT_REPORTED
             : is_delayed ? REASON_JITTER
                          : REASON_NONE);
}

enum status rollout_show(struct rollout *r, struct open_run *run, struct shown_texts *texts)
{
    struct host_run *one = &texts->one;
    *one = (struct host_run){.reason = r->row.is_restored     ? REASON_NOT_REPORTED
                                       : r->row.retry_ms != 0 ? REASON_HOST_ABSENT
                                                              : REASON_NONE};
    run->started_ms = r->row.started_ms;
    if (r->row.is_restored && run->started_ms != 0 && run->extras.approval.state == APPROVAL_WAITING)
        run->extras.approval.state = APPROVAL_APPROVED; /* in the old cluster */
    if (r->row.is_all) {
        show_counts(&r->row, run, texts);
        return STATUS_OK;
    }
    enum status status = r->row.host != 0 ? need_host_run(r, (uint32_t)r->row.host, one) : STATUS_OK;
    run->extras.host = texts_one(one->name);
    const bool is_under_way = host_run_is_sent(one) || one->phase == HOST_RUNNING;
    run_move(run, is_under_way && one->started_ms != 0 ? PHASE_RUNNING : PHASE_ASSIGNED, one->reason);
    run->attempt = one->attempt;
    run->attempt_started_ms = is_under_way ? one->started_ms : 0;
    run->next_attempt_ms = one->reason == REASON_RETRY ? one->timer_ms : 0;
    return status;
}

static void add_attempt(const struct rollout *r, struct open_run *run, const struct host_run *one)
{
    struct attempt_record record = {.attempt = one->attempt,
                                    .started_ms = one->started_ms,
                                    .completed_ms = one->completed_ms != 0 ? one->completed_ms : r->a->wall_ms,
                                    .outcome = one->phase == HOST_UNKNOWN ? RUN_LOST : one->outcome,
                                    .exit_code = one->exit_code,
                                    .status_code = one->status_code,
                                    .is_output_lost = one->facts.is_output_lost,
                                    .has_output_bytes = one->facts.has_output_bytes,
                                    .output_bytes = one->facts.output_bytes,
                                    .usage = one->facts.usage};
    memcpy(record.cause, one->facts.cause, sizeof record.cause);
    memcpy(record.error, one->error, sizeof record.error);
    open_run_add_attempt(run, &record);
}

enum status rollout_keep_attempt(struct rollout *r, const struct host_run *one)
{
    struct open_run run;
    enum status status = r->row.is_all ? STATUS_NOT_FOUND : load_open(r->a, &r->id, &run);
    if (status)
        return or_absent(status);
    add_attempt(r, &run, one);
    if (run.extras.fencing_number != 0) /* the run keeps its locks, but the next attempt is a new holder */
        status = next_fencing_number(r->a, &run.extras.fencing_number);
    return status ? status : save_open(r->a, &run);
}

/* --- the end --- */

struct ending {
    struct run_end end;
    struct output_group output; /* `end` borrows from it */
    struct shown_texts texts;
    char error[ERROR_TEXT_SIZE], warning[ERROR_TEXT_SIZE];
};

struct failures {
    struct host_names names;
    char cause[ERROR_TEXT_SIZE]; /* the error that all have; "": none */
    bool has_any, has_answer;    /* has_answer: a failure is known, and not only assumed */
};

static bool add_failed(void *arg, const struct host_run *run)
{
    struct failures *f = arg;
    if (!host_status_is_failure(host_run_status(run)))
        return true;
    host_names_add(&f->names, run->name);
    if (!f->has_any)
        memcpy(f->cause, run->error, sizeof f->cause);
    else if (strcmp(f->cause, run->error) != 0)
        f->cause[0] = '\0';
    f->has_any = true;
    f->has_answer |=
        run->phase == HOST_UNKNOWN ? run->reason == REASON_TIMEOUT : !run->is_unanswered || run->outcome == RUN_FAILED;
    return !f->names.is_full || f->cause[0] != '\0' || !f->has_answer;
}

static void describe(struct ending *e, int64_t count, int64_t total, const char *what, const struct host_names *names)
{
    (void)snprintf(e->error, sizeof e->error, "%" PRId64 " of %" PRId64 " host%s %s: %s", count, total,
                   total == 1 ? "" : "s", what, names->text);
    e->end.error = e->error;
}

static void append_cause(struct ending *e, const char *cause)
{
    const size_t at = strlen(e->error) + 2;
    if (cause[0] == '\0' || at >= RUN_ERROR_MAX)
        return;
    const size_t size = utf8_cut(cause, strlen(cause), RUN_ERROR_MAX - at);
    memcpy(e->error + at - 2, ": ", 2);
    memcpy(e->error + at, cause, size);
    e->error[at + size] = '\0';
}

/* A run that a user has cancelled does not fail because a host is silent. */
static enum status end_with_failure(struct rollout *r, struct ending *e)
{
    struct failures f = {.cause = ""};
    enum status status = state_walk_host_runs(&r->a->view, &r->id, 0, add_failed, &f, r->a->err);
    const bool is_cancelled = r->row.cancel == REASON_USER && !f.has_answer;
    describe(e, rollout_failed(&r->row), rollout_total(&r->row), is_cancelled ? "may still run it" : "failed",
             &f.names);
    append_cause(e, f.has_answer ? f.cause : "");
    e->end.status = is_cancelled ? RUN_CANCELLED : RUN_FAILED;
    e->end.reason = is_cancelled                            ? REASON_USER
                    : r->row.stop == REASON_ROLLOUT_STOPPED ? REASON_ROLLOUT_STOPPED
                                                            : REASON_NONE;
    return status;
}

static bool find_wanted_skip(void *is_found, const struct host_run *run)
{
    const bool is_planned = run->reason == REASON_HOST_DRAINING || reason_is_overlap(run->reason);
    *(bool *)is_found = run->outcome == RUN_SKIPPED && !is_planned;
    return !*(bool *)is_found;
}

/* Whether a stop may have kept a host from its work. Old levels assume that of each skipped host. */
static enum status find_if_cut(struct rollout *r, bool *ret)
{
    *ret = r->row.stop != REASON_NONE && r->row.counts[RUN_SKIPPED] > 0;
    if (!*ret || !has_rule(r->a, RULE_DRAINED_HOSTS))
        return STATUS_OK;
    return state_walk_host_runs(&r->a->view, &r->id, 0, find_wanted_skip, ret, r->a->err);
}

/* A round that a person has cut short is no success, so that no dependent job takes it for one. */
static void end_without_failure(const struct rollout_row *row, bool is_cut, struct run_end *end)
{
    const bool has_success = row->counts[RUN_SUCCESS] > 0;
    if (row->counts[RUN_CANCELLED] > 0 || (row->cancel != REASON_NONE && !has_success)) {
        end->status = RUN_CANCELLED;
        end->reason = row->cancel != REASON_NONE ? (enum reason)row->cancel : REASON_REPLACED;
    } else if (has_success && row->declined == row->counts[RUN_SUCCESS]) {
        end->status = RUN_SUCCESS;
        end->reason = REASON_DECLINED;
    } else if (has_success) {
        end->status = is_cut ? RUN_CANCELLED : RUN_SUCCESS;
        end->reason = is_cut                                        ? (enum reason)row->stop
                      : row->skips_rest == row->counts[RUN_SUCCESS] ? REASON_SKIPS_REST
                                                                    : REASON_NONE;
    } else {
        end->status = RUN_SKIPPED;
        end->reason = (enum reason)(row->stop != REASON_NONE          ? row->stop
                                    : row->skipped_for != REASON_NONE ? row->skipped_for
                                                                      : REASON_NO_HOST);
    }
}

struct missing {
    struct rollout *r;
    struct host_names names;
    int64_t count;
    enum reason reason;
    enum status status;
    const char *strangers[HOST_PATTERNS_MAX]; /* plain names in `hosts` that were no hosts; NULL: it was one */
    uint32_t stranger_count;
};

static enum status find_strangers(struct missing *m)
{
    struct rollout *r = m->r;
    struct host_row host;
    for (const char *name = NULL;
         m->stranger_count < HOST_PATTERNS_MAX && (name = texts_next(r->plan.rules.hosts, name)) != NULL;) {
        if (!host_name_is_valid(name) || r->row.has_only_hosts || !host_patterns_match(r->plan.rules.hosts, name))
            continue;
        const enum status status = state_find_host(&r->a->view, name, &host, r->a->err);
        if (or_absent(status))
            return status;
        if (status || host.serial > r->row.last_host)
            m->strangers[m->stranger_count++] = name;
    }
    return STATUS_OK;
}

/* A replay of failed hosts owes a run to each host that still exists. Other rounds leave some out by plan. */
static bool add_missed(void *arg, const struct host_run *run)
{
    struct missing *m = arg;
    struct host_row host;
    const bool is_replay = !id_is_zero(&m->r->row.failed_of);
    for (uint32_t i = 0; i < m->stranger_count; i++)
        if (m->strangers[i] != NULL && strcmp(m->strangers[i], run->name) == 0)
            m->strangers[i] = NULL; /* it was removed during the round */
    if (run->outcome != RUN_SKIPPED)
        return true;
    if (m->names.is_full && run->reason == REASON_NOT_REPORTED) { /* each late report counts them again */
        m->count++;
        return true;
    }
    const enum status status = state_get_host(&m->r->a->view, run->host, &host, m->r->a->err);
    m->status = or_absent(status);
    const bool is_dropped = m->r->plan.rules.every_run_counts && reason_is_overlap(run->reason) &&
                            m->r->row.counts[RUN_SUCCESS] > 0 && has_rule(m->r->a, RULE_DROPPED_WORK);
    if (!status &&
        (is_dropped || (is_replay && run->reason != REASON_HOST_REMOVED) || host_run_is_missed(m->r->a, run, &host))) {
        m->count++;
        m->reason = is_dropped ? REASON_MISSED : run->reason;
        host_names_add(&m->names, host.name);
    }
    return !m->status;
}

/* A success with a reason makes the job's health `missed`. */
static enum status name_missed(struct rollout *r, struct ending *e)
{
    struct missing m = {.r = r, .reason = REASON_NO_HOST};
    int64_t total = rollout_total(&r->row);
    if (!r->row.is_all || e->end.status == RUN_CANCELLED || r->row.stop != REASON_NONE)
        return STATUS_OK;
    enum status status = find_strangers(&m);
    if (!status && (r->row.counts[RUN_SKIPPED] > 0 || m.stranger_count > 0))
        status = state_walk_host_runs(&r->a->view, &r->id, 0, add_missed, &m, r->a->err);
    if (m.count > 0 && !id_is_zero(&r->row.failed_of))
        e->end.status = RUN_FAILED;
    for (uint32_t i = 0; i < m.stranger_count; i++) {
        if (m.strangers[i] == NULL)
            continue;
        host_names_add(&m.names, m.strangers[i]);
        m.count++;
        total++;
    }
    if (m.count > 0) {
        describe(e, m.count, total, "missed the run", &m.names);
        e->end.reason = m.reason;
    }
    return status ? status : m.status;
}

static bool add_drained(void *names, const struct host_run *run)
{
    if (run->outcome == RUN_SKIPPED && run->reason == REASON_HOST_DRAINING && !run->is_packed)
        host_names_add(names, run->name);
    return !((struct host_names *)names)->is_full;
}

/* A drain is no problem, but the work is missing there. */
static enum status name_drained(struct rollout *r, struct ending *e)
{
    struct host_names names = {.count = 0};
    if (!r->row.is_all || r->row.counts[RUN_SKIPPED] == 0 || !has_rule(r->a, RULE_DRAINED_HOSTS))
        return STATUS_OK;
    const enum status status = state_walk_host_runs(&r->a->view, &r->id, 0, add_drained, &names, r->a->err);
    (void)snprintf(e->warning, sizeof e->warning, "drained hosts were left out: %s", names.text);
    e->end.warning = names.count > 0 ? e->warning : NULL;
    return status;
}

/* Nobody knows whether the hosts that a retry has left out have done the work, so no dependent job may start. But they
 * may have reported their success since. */
static enum status end_with_unknown(struct rollout *r, const struct open_run *run, struct ending *e)
{
    const struct rollout_row *row = &r->row;
    const struct host_work work = {(uint64_t)row->serial,   (uint64_t)row->values, row->scheduled_ms, r->id,
                                   row->has_overrides != 0, run->extras.only_hosts};
    struct missing_hosts missing;
    const enum status status = state_count_missing_hosts(&r->a->view, &work, &missing, r->a->err);
    if (or_absent(status) || (!status && missing.lost.count + missing.lacking.count == 0))
        return status;
    (void)snprintf(e->error, sizeof e->error, "the retry has left out %" PRId64 " host%s whose result is unknown",
                   row->left_out, row->left_out == 1 ? "" : "s");
    e->end.error = e->error;
    e->end.status = RUN_FAILED;
    e->end.reason = REASON_HOST_LOST;
    return STATUS_OK;
}

static enum status end_of_round(struct rollout *r, const struct open_run *run, struct ending *e)
{
    if (r->row.completed_ms != 0 && (r->row.delay_ms > 0 || r->row.has_ended))
        e->end.completed_ms = r->row.completed_ms;
    if (run->started_ms != 0)
        e->end.duration_ms = e->end.completed_ms > run->started_ms ? e->end.completed_ms - run->started_ms : 0;
    enum status status = name_drained(r, e);
    if (status || rollout_failed(&r->row) > 0)
        return status ? status : end_with_failure(r, e);
    bool is_cut = false;
    if ((status = find_if_cut(r, &is_cut)))
        return status;
    end_without_failure(&r->row, is_cut, &e->end);
    status = name_missed(r, e);
    return !status && e->end.status == RUN_SUCCESS && r->row.left_out > 0 ? end_with_unknown(r, run, e) : status;
}

static enum status take_output(struct rollout *r, uint32_t number, struct ending *e)
{
    const enum status status = apply_get(r->a, KEY(&output_groups_table, &r->id, number), &e->output);
    if (status)
        return or_absent(status);
    e->end.output_head = e->output.head;
    e->end.output_tail = e->output.tail;
    e->end.output_bytes = (uint64_t)e->output.output_bytes;
    e->end.output_truncated = e->output.is_truncated != 0;
    e->end.hashes = e->output.hashes;
    return STATUS_OK;
}

static enum status end_of_one(struct rollout *r, struct open_run *run, struct ending *e)
{
    const struct host_run *one = &e->texts.one;
    const struct attempt_record *last = run->history_count > 0 ? &run->history[run->history_count - 1] : NULL;
    if (last != NULL && last->attempt == one->attempt && last->outcome == RUN_LOST && one->outcome == RUN_SUCCESS &&
        has_rule(r->a, RULE_LATE_SUCCESS))
        run->history_count--;
    const bool is_new = run->history_count == 0 || run->history[run->history_count - 1].attempt < one->attempt;
    if (is_new && (one->group != 0 || one->error[0] != '\0'))
        add_attempt(r, run, one);
    e->end.status = one->phase == HOST_UNKNOWN ? RUN_LOST : one->outcome;
    e->end.reason = one->reason;
    e->end.outputs = r->outputs;
    if (one->duration_ms >= 0 && one->started_ms != 0) {
        e->end.completed_ms = one->completed_ms;
        e->end.duration_ms =
            one->started_ms <= run->started_ms ? one->duration_ms : one->completed_ms - run->started_ms;
    }
    return one->group != 0 ? take_output(r, one->group, e) : STATUS_OK;
}

/* A restore has kept the run, and no host has reported it. */
static bool lacks_host(const struct rollout_row *row)
{
    return row->is_restored && rollout_total(row) == 0 && row->cancel == REASON_NONE;
}

static enum status find_end(struct rollout *r, struct open_run *run, struct ending *e)
{
    e->end = plain_end(r->a, RUN_SKIPPED, REASON_NONE);
    enum status status = rollout_show(r, run, &e->texts);
    if (!status)
        status = e->texts.one.host != 0 ? end_of_one(r, run, e) : end_of_round(r, run, e);
    if (lacks_host(&r->row) || (r->row.is_restored && run_status_is_failure(e->end.status) &&
                                rollout_failed(&r->row) == count_unanswered(&r->row)))
        e->end = plain_end(r->a, RUN_LOST, REASON_RESTORED);
    if (e->end.status == RUN_SUCCESS && run->extras.lacks_values)
        e->end.warning = "a restore has lost the values of this run, so it has started no dependent job";
    return status;
}

static struct job_result result_of(const struct open_run *run, const struct run_end *end)
{
    return (struct job_result){.end = step_end_of(run->serial, end->status, end->reason),
                               .flags = run->extras.round_flags | (run_is_old(run) ? ROUND_IS_OLD : 0),
                               .scheduled_ms = run->scheduled_ms,
                               .completed_ms = end->completed_ms,
                               .attempts = run->attempt,
                               .execution = run->execution,
                               .error = end->error != NULL ? end->error : "",
                               .nodes = "",
                               .has_own_work = run_has_own_work(run)};
}

enum status rollout_keep_run(struct rollout *r, const struct open_run *run)
{
    return apply_put(r->a, KEY(&rollout_runs_table, &r->id), run);
}

static enum status end_run(struct rollout *r, struct open_run *run)
{
    struct apply *a = r->a;
    struct job_marks marks;
    struct ending e = {.error = ""};
    enum status status = STATUS_OK;
    if (r->row.counts[HOST_STATUS_UNKNOWN] + r->row.counts[RUN_LOST] > 0 || r->row.has_copies || r->row.has_strays ||
        lacks_host(&r->row))
        status = rollout_keep_run(r, run);
    r->row.has_ended = 1;
    r->row.is_held = r->row.correct_ms = 0;
    if (!status)
        status = find_end(r, run, &e);
    r->row.has_failed = e.end.status != RUN_SUCCESS;
    run->extras.round_flags |= (r->row.is_late ? STEP_IS_LATE : 0) | (r->row.delay_ms > 0 ? ROUND_WAITS : 0) |
                               (r->row.round_flags & ROUND_WAITS);
    if (!status && r->row.is_late) {
        struct job_result result = result_of(run, &e.end);
        result.error = run_error(run, &e.end);
        status = backlog_add_round(a, run->serial, &result, count_unanswered(&r->row) > 0);
    }
    if (!status)
        status = rollout_retire(r);
    if (!status)
        status = rollout_flush(r);
    if (!status && (r->row.is_all || r->row.tracks_hosts) && !r->row.is_late)
        status = host_health_prune(a, run->serial, run->scheduled_ms);
    bool has_left = false;
    if (!status && r->row.tracks_hosts && r->row.values != 0) /* a host may have left during the run */
        status = or_absent(owing_hosts_prune(a, run->serial, (uint64_t)r->row.values, 0, &has_left));
    if (!status)
        status = need_marks(a, run->serial, &marks);
    const uint64_t serial = run->serial;
    if (!status)
        status = finish_run(a, run, true, &marks, &e.end);
    if (!status)
        status = save_marks(a, serial, &marks);
    if (!status && r->row.tracks_hosts)
        status = owing_hosts_tidy(a, serial);
    if (status || !r->row.has_copies)
        return status;
    status = due_run_note_delay(r);
    return status ? status : backlog_settle(a, serial);
}

/* --- late results --- */

/* The job recovers or fails, and no dependent job starts. */
static enum status count_late(struct apply *a, const struct open_run *run, const struct run_end *end)
{
    struct job_marks marks;
    const uint64_t serial = run->serial;
    enum status status = load_marks(a, serial, &marks);
    if (status || marks.deleted)
        return or_absent(status);
    struct job_result result = result_of(run, end);
    result.is_late_success = end->status == RUN_SUCCESS;
    result.error = result.is_late_success ? result.error : run_error(run, end);
    if (run->scheduled_ms < marks.last_run_ms)
        result.flags |= ROUND_IS_OLD; /* it heals its own failure, and no later one */
    status = count_job_result(a, serial, &marks, &result);
    return status ? status : save_marks(a, serial, &marks);
}

static enum status count_correction(struct rollout *r, const struct open_run *run, const struct run_end *end,
                                    bool had_failed)
{
    struct apply *a = r->a;
    if (has_rule(a, RULE_PROBLEMS) && !r->row.has_copies && end->status != RUN_SUCCESS) {
        const enum status status = problems_follow_report(a, run->serial, (uint64_t)r->row.values, run->scheduled_ms);
        const bool is_new_failure = !had_failed && run_status_is_failure(end->status); /* a cancel came too late */
        return status || !is_new_failure ? status : count_late(a, run, end);
    }
    if (!had_failed || end->status != RUN_SUCCESS)
        return STATUS_OK;
    if (!has_rule(a, RULE_LATE_SUCCESS))
        return count_late(a, run, end);
    const enum status status = late_success_count(a, run, end);
    return status || run->trigger == TRIGGER_CALL ? status : count_late(a, run, end);
}

static enum status correct_run(struct rollout *r)
{
    const struct row_key *key = KEY(&rollout_runs_table, &r->id);
    struct apply *a = r->a;
    struct open_run run;
    struct ending e;
    bool has_failed = false;
    enum status status = apply_get(a, key, &run);
    if (!status)
        status = find_end(r, &run, &e);
    if (!status)
        status = rewrite_execution(a, &run, &e.end, &has_failed);
    if (!status && r->row.has_copies && e.end.status != RUN_SKIPPED) {
        const struct job_result result = result_of(&run, &e.end);
        status = due_run_repair(r, &result);
    }
    return status ? or_absent(status) : count_correction(r, &run, &e.end, has_failed);
}

static enum status end_again(struct rollout *r, struct open_run *run)
{
    const enum run_status before = (enum run_status)r->row.reopened_from;
    struct ending e = {.error = ""};
    enum status status = rollout_keep_run(r, run);
    r->row.has_ended = 1;
    r->row.is_held = r->row.reopened_from = 0;
    if (status || (status = find_end(r, run, &e)))
        return status;
    r->row.has_failed = e.end.status != RUN_SUCCESS;
    if ((status = rollout_flush(r)) || (status = run_end_again(r->a, run, &e.end, before)))
        return status;
    if (r->row.has_copies) /* the backlog of the job counts its results */
        return STATUS_OK;
    if (!run_status_is_failure(before) && run_status_is_failure(e.end.status))
        return count_late(r->a, run, &e.end);
    return count_correction(r, run, &e.end, run_status_is_failure(before));
}

static bool has_no_more_work(const struct rollout_row *row)
{
    return row->stage == ROLLOUT_SELECTED && row->counts[RUN_PENDING] + row->counts[RUN_RUNNING] == 0;
}

/* Unknown host runs count as failed at once, but they keep the locks of the run, and a movable one may yet move. A host
 * that stays down after a reboot keeps them only while it has a timer. */
static enum status find_if_over(struct rollout *r, const struct open_run *run, bool *ret)
{
    const struct rollout_row *row = &r->row;
    struct row_key timer;
    const bool holds = row->counts[HOST_STATUS_UNKNOWN] > 0 && (run->extras.locks.size > 0 || row->is_movable);
    *ret = has_no_more_work(row);
    if (!*ret || !holds)
        return STATUS_OK;
    const enum status status =
        r->plan.rules.reboots ? apply_first_key(r->a, KEY(&host_timers_table, &r->id), &timer) : STATUS_OK;
    *ret = status == STATUS_NOT_FOUND;
    return or_absent(status);
}

/* --- failures in a run that is still open --- */

static int64_t count_final_failures(const struct rollout_row *row)
{
    return row->counts[RUN_FAILED] + row->counts[RUN_TIMEOUT];
}

/* Hosts mostly fail together, so the problem waits a moment for the others. A backlog counts as a whole. */
static void plan_listing(struct rollout *r)
{
    enum { GATHER_MS = 5000, GATHER_SUCCESSES_MS = 500 };
    struct rollout_row *row = &r->row;
    const bool applies = row->is_all && !row->is_late && !r->plan.rules.watched && has_rule(r->a, RULE_DUE_ORDER);
    if (applies && row->correct_ms == 0 && count_final_failures(row) > row->listed_failures)
        row->correct_ms = r->a->now_ms + GATHER_MS;

    const bool may_be_repaired = row->is_repairing && row->counts[RUN_SUCCESS] > r->stored.counts[RUN_SUCCESS];
    if (may_be_repaired && row->correct_ms == 0)
        row->correct_ms = r->a->now_ms + GATHER_SUCCESSES_MS;
}

static enum status list_failures(struct rollout *r)
{
    if (r->row.is_repairing)
        TRY(problems_follow_repaired_hosts(r));
    if (count_final_failures(&r->row) <= r->row.listed_failures)
        return STATUS_OK;

    struct ending e = {.end = plain_end(r->a, RUN_FAILED, REASON_NONE)};
    TRY(end_with_failure(r, &e));

    struct open_run run;
    TRY(need_open(r->a, &r->id, &run));
    const struct job_result result = result_of(&run, &e.end);
    bool has_left = false;
    TRY(or_absent(owing_hosts_prune(r->a, run.serial, (uint64_t)r->row.values, 0, &has_left)));
    r->row.listed_failures = count_final_failures(&r->row);
    return problems_count_early_failure(r->a, run.serial, &result);
}

/* --- changes of a rollout --- */

static enum status update_run(struct rollout *r, struct open_run *run)
{
    struct shown_texts texts;
    plan_listing(r);
    enum status status = rollout_flush(r);
    if (!status)
        status = rollout_show(r, run, &texts);
    if (status)
        return status;
    open_run_encode(run, apply_new_row(r->a));
    if (r->a->state->row.failed)
        return apply_buffer_failed(r->a, &r->a->state->row, "a row of open");

    struct bytes stored;
    TRY(row_get_bytes(&r->a->view, KEY(&open_table, &run->execution), &stored, r->a->err));
    return texts_equal(buffer_bytes(&r->a->state->row), stored) ? STATUS_OK : save_open(r->a, run);
}

/* Many hosts can correct one round, so a step does that for all. While some are missing, it waits for them a little:
 * the first correction decides about the dependents. */
static bool defers_correction(struct rollout *r, bool is_changed)
{
    struct rollout_row *row = &r->row;
    if (!row->has_copies || !row->is_all || !row->has_ended)
        return false;
    if (!is_changed)
        return true;
    const int64_t at_ms = r->a->now_ms + (row->unreported > 0 && row->has_failed ? REPORT_SLACK_MS : 0);
    if (row->correct_ms == 0 || at_ms < row->correct_ms)
        row->correct_ms = at_ms;
    return true;
}

enum status rollout_correct(struct rollout *r)
{
    if (r->row.correct_ms == 0 || r->row.correct_ms > r->a->now_ms)
        return STATUS_OK;
    r->row.correct_ms = 0;
    return !r->row.has_ended && has_rule(r->a, RULE_DUE_ORDER) ? list_failures(r) : correct_run(r);
}

bool rollout_may_stay_open(const struct rollout *r)
{
    const struct rollout_row *row = &r->row;
    return row->is_all && !row->is_outdated && (row->has_ended ? row->has_copies != 0 : !has_no_more_work(row));
}

enum status rollout_close(struct rollout *r)
{
    struct open_run run;
    if (r->row.has_ended || r->row.stage == ROLLOUT_PENDING) {
        const bool is_changed = r->is_reported || memcmp(r->row.counts, r->stored.counts, sizeof r->row.counts) != 0;
        const bool is_corrected = !defers_correction(r, is_changed) && is_changed;
        enum status status = rollout_flush(r);
        return status || !is_corrected ? status : correct_run(r);
    }
    bool is_over = false;
    enum status status = need_open(r->a, &r->id, &run);
    if (status || (status = find_if_over(r, &run, &is_over)) || is_over)
        return status ? status : r->row.reopened_from != RUN_PENDING ? end_again(r, &run) : end_run(r, &run);
    status = update_run(r, &run);
    return status || !r->row.is_outdated ? status : run_follow_job(r->a, &r->id);
}
