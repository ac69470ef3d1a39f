/* Applies the rules of feature level 2 to a job: counts, limits, and the effects of the end of a run. Jobs without
 * rules pass through here without reading a row. */
#include <string.h>

#include "state/deadlines/apply_internal.h"
#include "state/health/apply/silence.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/problems/apply/problems_internal.h"
#include "state/rows/members.h"
#include "state/runs/apply/runs_internal.h"
#include "state/runs/recall.h"
#include "state/sets/items.h"

/* --- tallies --- */

enum status load_tally(struct apply *a, uint64_t serial, struct job_tally *ret)
{
    return apply_get_or_zeros(a, KEY(&tallies_table, serial), ret);
}

enum status save_tally(struct apply *a, uint64_t serial, const struct job_tally *tally)
{
    enum status status = apply_put(a, KEY(&tallies_table, serial), tally);
    if (status)
        return status;
    return apply_add_change(a, CHANGE_TALLY, serial, apply_written(a)) ? STATUS_OK : STATUS_NO_MEMORY;
}

/* --- max_runs --- */

static bool is_counted(const struct job_spec *spec, const struct decided_due_time *due_time)
{
    return spec->rules.max_runs > 0 && (due_time->trigger == TRIGGER_SCHEDULE || due_time->trigger == TRIGGER_CATCHUP);
}

/* A run on each node counts once. At level 3, a due time that runs again after the clock was set back counts again. */
static bool has_counted(const struct apply *a, const struct job_spec *spec, const struct job_tally *tally,
                        const struct decided_due_time *due_time)
{
    bool has_siblings = spec->placement == PLACEMENT_ALL || !has_rule(a, RULE_ROUNDS);
    return has_siblings && tally->runs > 0 && tally->counted_due_time_ms == due_time->scheduled_ms;
}

enum status may_begin(struct apply *a, const struct job_spec *spec, const struct decided_due_time *due_time, bool *ret)
{
    struct job_tally tally;
    *ret = true;
    if (!is_counted(spec, due_time))
        return STATUS_OK;
    enum status status = load_tally(a, spec->serial, &tally);
    *ret = status || has_counted(a, spec, &tally, due_time) || tally.runs < spec->rules.max_runs;
    return status;
}

enum status count_due_time(struct apply *a, const struct job_spec *spec, const struct decided_due_time *due_time)
{
    struct job_tally tally;
    if (!is_counted(spec, due_time))
        return STATUS_OK;
    enum status status = load_tally(a, spec->serial, &tally);
    if (status || has_counted(a, spec, &tally, due_time))
        return status;
    tally.runs++;
    tally.counted_due_time_ms = due_time->scheduled_ms;
    return save_tally(a, spec->serial, &tally);
}

enum status has_had_all_runs(struct apply *a, const struct job_spec *spec, bool *ret)
{
    struct job_tally tally;
    *ret = false;
    if (spec->rules.max_runs == 0)
        return STATUS_OK;
    enum status status = load_tally(a, spec->serial, &tally);
    *ret = !status && tally.runs >= spec->rules.max_runs;
    return status;
}

/* --- a job that disables itself --- */

enum status disable_job(struct apply *a, struct job_spec *spec, struct job_marks *marks, enum disabled_reason reason)
{
    struct job_row job;
    spec->enabled = false;
    enum status status = apply_need(a, KEY(&jobs_table, &spec->id), &job);
    if (status)
        return status;
    job.enabled = false;
    job.disabled_reason = has_rule(a, RULE_TAGGED_ROWS) ? reason : DISABLED_NONE;
    job.disabled_ms = has_rule(a, RULE_TAGGED_ROWS) ? a->wall_ms : 0;
    status = apply_put(a, KEY(&jobs_table, &spec->id), &job);
    if (!status)
        status = save_spec(a, spec);
    if (!status && has_rule(a, RULE_HEALTH)) {
        marks->flags |= MARKS_DISABLED_ITSELF;
        status = store_marks(a, spec->serial, marks);
    }
    if (!status)
        status = note_last(a, spec, marks, reason);
    return status ? status : publish_job(a, spec, marks);
}

/* --- the end of a run --- */

/* Triggers, replays and backfills continue when a person disables the job. */
static bool is_skipped_for(const struct apply *a, const struct open_run *run, enum reason reason)
{
    bool was_tried = has_rule(a, RULE_DISABLE_SKIPS) ? run->history_count > 0
                                                     : run->attempt > 0; /* not an attempt that was given back */
    if (!rollout_has_begun(run) &&
        (was_tried || (run->phase == PHASE_ASSIGNED && !open_run_is_deferred(run)) || run->phase == PHASE_RUNNING))
        return false;
    bool is_due =
        run->trigger == TRIGGER_SCHEDULE || run->trigger == TRIGGER_CATCHUP || run->trigger == TRIGGER_DEPENDENCY;
    return reason != REASON_DISABLED || (is_due && !run_is_old(run));
}

static enum status skip_or_recall(struct apply *a, struct open_run *run, struct job_marks *marks, enum reason reason)
{
    if (rollout_has_begun(run))
        return rollout_halt(a, &run->execution, reason, false);
    if (open_run_is_deferred(run)) {
        run->reason = reason;
        return save_open(a, run);
    }
    struct run_end end = plain_end(a, RUN_SKIPPED, reason);
    return finish_run(a, run, true, marks, &end);
}

/* The end of a run costs far more than this mark. A marked run never starts, even if its job is enabled again. */
static enum status leave_to_leader(struct apply *a, struct open_run *run, enum reason reason)
{
    if (run->cancel != REASON_NONE)
        return STATUS_OK;
    run->cancel = reason;
    return save_open(a, run);
}

enum status skip_waiting_runs(struct apply *a, uint64_t serial, struct job_marks *marks, enum reason reason,
                              bool only_queued)
{
    uint32_t count = 0;
    enum status status = list_open_runs(a, serial, &count);
    for (uint32_t i = 0; i < count && !status; i++) {
        struct id execution = a->state->open_runs[i].execution;
        struct open_run run;
        status = need_open(a, &execution, &run);
        if (status || !is_skipped_for(a, &run, reason) ||
            (only_queued && run.phase != PHASE_WAITING && run.phase != PHASE_APPROVAL))
            continue;

        const bool has_done_enough = i >= ITEMS_PER_ENTRY && has_rule(a, RULE_LONG_LISTS);
        const bool is_waiting_item = run.phase == PHASE_WAITING && (run.extras.round_flags & ROUND_OF_SET) != 0;
        if (has_done_enough && is_waiting_item)
            status = leave_to_leader(a, &run, reason);
        else
            status = skip_or_recall(a, &run, marks, reason);
    }
    return status;
}

enum status count_result(struct apply *a, uint64_t serial, struct job_marks *marks, enum run_status ended,
                         int64_t scheduled_ms, const struct id *execution)
{
    if ((marks->flags & MARKS_HAS_RULES) == 0)
        return STATUS_OK;
    struct job_spec spec;
    struct job_tally tally;
    enum status status = need_spec(a, serial, &spec);
    bool counts = !status && (spec.rules.disable_on_failure > 0 || spec.rules.max_silence_ms > 0);
    if (status || !counts || (ended != RUN_SUCCESS && !run_status_is_failure(ended)))
        return status;
    status = load_tally(a, serial, &tally);
    if (status)
        return status;
    tally.failures = ended == RUN_SUCCESS ? 0 : tally.failures + 1;
    if (ended == RUN_SUCCESS && !has_rule(a, RULE_SILENCE_OF_WORK))
        status = silence_restart(a, &spec, &tally);
    if (!status)
        status = save_tally(a, serial, &tally);
    bool is_over = spec.enabled && spec.rules.disable_on_failure > 0 && tally.failures >= spec.rules.disable_on_failure;
    if (status || !is_over)
        return status;
    status = disable_job(a, &spec, marks, DISABLED_FAILURES);
    if (!status)
        status = note_disabled(a, &spec, ended, tally.failures, scheduled_ms, execution);
    return status ? status : skip_waiting_runs(a, serial, marks, REASON_FAILURES, false);
}

/* `placement: all`: the due time's runs end together, with the last of them. Another one that is open keeps the status
 * so far. One command has created them, so their ids follow each other. */
enum status end_of_due_time(struct apply *a, const struct open_run *run, enum run_status *ret, bool *ret_is_last)
{
    *ret_is_last = true;
    *ret = run_status_combine((enum run_status)run->extras.siblings, *ret);
    for (int newer = 0; newer < 2; newer++) {
        struct id execution;
        struct open_run other;
        enum status status = find_neighbour(a, run, newer != 0, &execution);
        if (status == STATUS_NOT_FOUND)
            continue;
        if (!status)
            status = need_open(a, &execution, &other);
        if (status)
            return status;
        if (!other.pinned || other.scheduled_ms != run->scheduled_ms || other.trigger != run->trigger)
            continue;
        other.extras.siblings = run_status_combine((enum run_status)other.extras.siblings, *ret);
        *ret_is_last = false;
        return save_open(a, &other);
    }
    return STATUS_OK;
}

/* Dependents start after the end of a run, unless it was skipped or cancelled. */
static enum status tell_dependents(struct apply *a, const struct open_run *run, enum run_status ended)
{
    bool is_last = true;
    enum status status = run->pinned ? end_of_due_time(a, run, &ended, &is_last) : STATUS_OK;
    if (status || !is_last || (ended != RUN_SUCCESS && !run_status_is_failure(ended)))
        return status;
    struct event_row event = {.kind = EVENT_DEPENDENTS,
                              .serial = (int64_t)run->serial,
                              .at_ms = a->wall_ms,
                              .status = ended,
                              .scheduled_ms = run->scheduled_ms,
                              .executions = {run->execution.bytes, sizeof run->execution.bytes}};
    return add_event(a, &event);
}

enum status release_holdings(struct apply *a, const struct open_run *run, const struct run_end *end)
{
    enum status status = STATUS_OK;
    if (run->extras.locks.size > 0) {
        struct open_run ended = *run;
        status = free_locks(a, &ended);
    }
    return status || run->extras.backfill.size == 0 ? status : end_backfill_run(a, run, end);
}

enum status settle_end(struct apply *a, const struct open_run *run, struct job_marks *marks, const struct run_end *end)
{
    if (!has_rule(a, RULE_JOB_RULES))
        return STATUS_OK;
    enum status status = release_holdings(a, run, end);
    if (status || marks->deleted)
        return status;
    status = count_result(a, run->serial, marks, end->status, run->scheduled_ms, &run->execution);
    if (!status && (marks->flags & MARKS_HAS_DEPENDENTS) != 0 && !run->extras.no_dependents)
        status = tell_dependents(a, run, end->status);
    return status;
}

/* --- edits --- */

uint16_t marks_flags_of(const struct job_rules *rules, uint16_t old)
{
    bool has_rules = rules->disable_on_failure > 0 || rules->max_silence_ms > 0 || job_rules_have_gate(rules) ||
                     rules->deletes_after_last == AFTER_LAST_DELETE_ON_SUCCESS;
    bool has_more = rules->depends_count > 0 || rules->ping_grace_ms > 0 || rules->has_hook ||
                    rules->awaited_count > 0 || rules->retention_ms > 0;
    old = (uint16_t)((old & ~MARKS_LEFT_SANDBOX) | (rules->has_left_sandbox ? MARKS_LEFT_SANDBOX : 0));
    return (uint16_t)((old & ~(MARKS_HAS_RULES | MARKS_HAS_MORE)) | (has_rules ? MARKS_HAS_RULES : 0) |
                      (has_more ? MARKS_HAS_MORE : 0));
}

static enum status link_lists(struct apply *a, const struct job_rules *rules, uint64_t serial, bool add)
{
    enum status status = link_names(a, &calendar_users_table, rules->exclude, serial, add);
    if (!status)
        status = link_names(a, &calendar_users_table, rules->only, serial, add);
    if (!status)
        status = link_names(a, &notifier_users_table, rules->notify, serial, add);
    if (!status)
        status = link_names(a, &variable_users_table, rules->variables, serial, add);
    return status ? status : link_ping_key(a, rules->ping_key, serial, add);
}

static bool has_same_lists(const struct job_rules *x, const struct job_rules *y)
{
    return texts_equal(x->exclude, y->exclude) && texts_equal(x->only, y->only) && texts_equal(x->notify, y->notify) &&
           texts_equal(x->ping_key, y->ping_key) && texts_equal(x->variables, y->variables);
}

static const struct job_rules no_rules;

static bool have_rules(const struct apply *a, const struct job_spec *before, const struct job_spec *after)
{
    return has_rule(a, RULE_JOB_RULES) &&
           ((before != NULL && job_rules_are_used(&before->rules)) || job_rules_are_used(&after->rules));
}

enum status settle_edit(struct apply *a, const struct job_spec *before, const struct job_spec *after,
                        struct job_marks *marks)
{
    const struct job_rules *old = before != NULL ? &before->rules : &no_rules;
    enum status status = STATUS_OK;
    if (!have_rules(a, before, after))
        return STATUS_OK;
    marks->flags = marks_flags_of(&after->rules, marks->flags);
    if (old->deadline != 0 || after->rules.deadline != 0)
        status = deadlines_follow_edit(a, after->serial, &after->rules);
    if (!status && !has_same_lists(old, &after->rules)) {
        status = link_lists(a, old, after->serial, false);
        if (!status)
            status = link_lists(a, &after->rules, after->serial, true);
    }
    return status;
}

enum status restart_counts(struct apply *a, const struct job_spec *before, const struct job_spec *after)
{
    if (!have_rules(a, before, after))
        return STATUS_OK;

    struct job_tally tally, old;
    enum status status = load_tally(a, after->serial, &tally);
    if (status)
        return status;
    old = tally;
    bool is_enabled_anew = after->enabled && (before == NULL || !before->enabled);
    if (is_enabled_anew || after->rules.max_runs != (before != NULL ? before->rules.max_runs : 0))
        tally.runs = tally.counted_due_time_ms = 0;
    if (is_enabled_anew)
        tally.failures = 0;
    if (after->rules.max_silence_ms > 0 && (is_enabled_anew || before == NULL || before->rules.max_silence_ms == 0)) {
        tally.since_ms = a->now_ms;
        tally.is_silent = 0;
    }
    if (has_rule(a, RULE_HEALTH) && before != NULL &&
        (after->rules.max_silence_ms == 0 || after->rules.max_silence_ms > before->rules.max_silence_ms))
        tally.is_silent = 0; /* the leader notes it again if it still is */
    if (old.is_silent && !tally.is_silent)
        status = health_set_silent(a, after->serial, 0);
    return status || memcmp(&old, &tally, sizeof old) == 0 ? status : save_tally(a, after->serial, &tally);
}

enum status collected_follow_edit(struct apply *a, const struct job_spec *before, const struct job_spec *after)
{
    const bool is_or_was_disabled = !after->enabled || !before->enabled; /* also if the job had disabled itself */
    return before->rules.depends_count > 0 && is_or_was_disabled ? forget_collected(a, after->serial) : STATUS_OK;
}

enum status job_delete_links(struct apply *a, const struct job *job)
{
    const struct job_spec *spec = &job->spec;
    TRY(link_lists(a, &spec->rules, spec->serial, false));
    if (spec->rules.depends_count > 0 || spec->rules.awaited_count > 0)
        TRY(remove_links(a, link_tables_of(&spec->rules), spec->serial));
    return spec->rules.depends_count > 1 ? apply_delete_all(a, KEY(&joined_ends_table, spec->serial)) : STATUS_OK;
}
