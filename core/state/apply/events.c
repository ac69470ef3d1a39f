/* Events: a durable queue of notifications to send and jobs to start. An event stays until the leader has handled it,
 * so a new leader continues where the old one stopped. */

#include "state/hosts/apply/hosts_internal.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/problems/apply/problems_internal.h"
#include "state/rows/members.h"
#include "state/trials/names.h"

/* --- rows --- */

static struct row_key event_row_key(const struct event_key *key)
{
    struct row_key parsed;
    (void)key_parse(&events_table, (struct bytes){key->bytes, sizeof key->bytes}, &parsed); /* any bytes are a key */
    return parsed;
}

enum status save_event(struct apply *a, const struct event_key *key, const struct event_row *event)
{
    const struct row_key at = event_row_key(key);
    return apply_put_published(a, CHANGE_EVENT, &at, event);
}

/* At level 3 a message gets the id and the present name of its job, unless that is deleted, and the host of its run. */
enum status add_event(struct apply *a, const struct event_row *event)
{
    struct event_key key = event_key(a->result->index, a->event_count++);
    struct event_row named = *event;
    struct job_spec spec;
    bool is_named = has_rule(a, RULE_HEALTH) && job_event_is_message((enum job_event)event->kind);
    char host[NODE_LIST_SIZE] = "";
    enum status status = is_named && event->nodes.size == 0 ? rollout_name_host(a, event->executions, host) : STATUS_OK;
    if (host[0] != '\0')
        named.nodes = texts_one(host);
    if (!status)
        status = is_named ? load_spec(a, (uint64_t)event->serial, &spec) : STATUS_NOT_FOUND;
    if (!status && event->kind != EVENT_APPROVAL && job_name_is_trial(spec.name))
        return STATUS_OK;
    if (!status) {
        named.job = spec.id;
        named.job_name = texts_one(spec.name);
    }
    return status && status != STATUS_NOT_FOUND ? status : save_event(a, &key, &named);
}

enum status load_event(struct apply *a, const struct event_key *key, struct event_row *ret)
{
    const struct row_key at = event_row_key(key);
    return apply_get(a, &at, ret);
}

enum status remove_event(struct apply *a, const struct event_key *key)
{
    const struct row_key at = event_row_key(key);
    return apply_delete_published(a, CHANGE_EVENT, &at);
}

/* --- events for notifiers --- */

static enum job_event kind_of_end(const struct run_end *end, uint32_t failures)
{
    switch (end->status) {
    case RUN_FAILED:
    case RUN_TIMEOUT:
    case RUN_LOST:
        return EVENT_FAILED;
    case RUN_SUCCESS:
        return failures > 0 ? EVENT_RECOVERED : EVENT_NONE;
    case RUN_SKIPPED:
        return end->reason == REASON_CATCHUP_WINDOW ? EVENT_MISSED : EVENT_NONE;
    default:
        return EVENT_NONE;
    }
}

enum status note_end(struct apply *a, const struct open_run *run, const struct run_end *end, struct job_marks *marks,
                     uint32_t failures)
{
    enum job_event kind = kind_of_end(end, failures);
    if (!has_rule(a, RULE_JOB_RULES) || kind == EVENT_NONE || run->trigger == TRIGGER_NOTIFICATION)
        return STATUS_OK;
    bool has_notifier = a->state->work.notifier_count > 0;
    bool is_repeat = kind == EVENT_FAILED && failures > 0 && (marks->flags & MARKS_IS_UNTOLD) == 0;
    if (kind == EVENT_FAILED && !is_repeat)
        marks->flags = (uint16_t)((marks->flags & ~MARKS_IS_UNTOLD) | (has_notifier ? 0 : MARKS_IS_UNTOLD));
    if (!has_notifier)
        return STATUS_OK;
    const struct attempt_record *last = run->history_count > 0 ? &run->history[run->history_count - 1] : NULL;
    struct event_row event = {.kind = kind,
                              .serial = (int64_t)run->serial,
                              .at_ms = a->wall_ms,
                              .status = end->status,
                              .reason = end->reason,
                              .scheduled_ms = run->scheduled_ms,
                              .attempts = run->attempt,
                              .count = kind == EVENT_FAILED ? failures + INT64_C(1) : 1,
                              .job_name = texts_one(run->job_name),
                              .error = texts_one(last != NULL ? last->error : ""),
                              .is_repeat = is_repeat,
                              .executions = {run->execution.bytes, sizeof run->execution.bytes}};
    return add_event(a, &event);
}

enum status note_disabled(struct apply *a, const struct job_spec *spec, enum run_status ended, int64_t failures,
                          int64_t scheduled_ms, const struct id *execution)
{
    const enum status status =
        has_rule(a, RULE_PROBLEMS) ? problems_set_stopped(a, spec->serial, REASON_FAILURES, "") : STATUS_OK;
    if (status || a->state->work.notifier_count == 0)
        return status;
    struct event_row event = {.kind = EVENT_FAILED,
                              .serial = (int64_t)spec->serial,
                              .at_ms = a->wall_ms,
                              .status = ended,
                              .reason = REASON_FAILURES,
                              .scheduled_ms = scheduled_ms,
                              .count = failures,
                              .job_name = texts_one(spec->name),
                              .executions = ID_BYTES(*execution)};
    return add_event(a, &event);
}

enum status note_quarantined(struct apply *a, const struct job_spec *spec, const char *why)
{
    enum status status = has_rule(a, RULE_HEALTH) ? health_quarantine(a, spec->serial, why) : STATUS_OK;
    if (status || a->state->work.notifier_count == 0)
        return status;
    struct event_row event = {.kind = EVENT_FAILED,
                              .serial = (int64_t)spec->serial,
                              .at_ms = a->wall_ms,
                              .status = RUN_FAILED,
                              .reason = REASON_QUARANTINED,
                              .scheduled_ms = a->wall_ms,
                              .count = 1,
                              .job_name = texts_one(spec->name),
                              .error = texts_one(why)};
    return add_event(a, &event);
}

enum status note_missed(struct apply *a, const struct job_spec *spec, const struct decided_range *range)
{
    bool is_as_asked = range->reason == REASON_PAUSED || range->reason == REASON_CALENDAR ||
                       range->reason == REASON_MAX_RUNS || range->reason == REASON_IGNORED;
    bool is_untold = is_as_asked || range->reason == REASON_RESTORED; /* see health_untold */
    if (!has_rule(a, RULE_JOB_RULES) || has_rule(a, RULE_PROBLEMS) || a->state->work.notifier_count == 0 || is_untold)
        return STATUS_OK;
    struct event_row event = {.kind = EVENT_MISSED,
                              .serial = (int64_t)spec->serial,
                              .at_ms = a->wall_ms,
                              .reason = range->reason,
                              .scheduled_ms = range->first_ms,
                              .count = (int64_t)range->count,
                              .job_name = texts_one(spec->name)};
    return add_event(a, &event);
}

/* --- NOTE --- */

enum status note_slow_run(struct apply *a, struct open_run *run, const struct slow_cause *cause)
{
    struct job_marks marks;
    TRY(need_marks(a, run->serial, &marks));
    run->extras.is_warned = has_rule(a, RULE_HEALTH) && !marks.deleted ? WARNED_AS_SLOW : WARNED_AT_LEVEL_2;
    TRY(save_open(a, run));

    bool is_known = false;
    if (run->extras.is_warned == WARNED_AS_SLOW)
        TRY(health_begin_slow(a, run, cause, &is_known));
    if (a->state->work.notifier_count == 0)
        return STATUS_OK;

    const struct event_row event = {.kind = EVENT_RUNNING_TOO_LONG,
                                    .serial = (int64_t)run->serial,
                                    .at_ms = a->wall_ms,
                                    .status = RUN_RUNNING,
                                    .reason = cause->reason,
                                    .scheduled_ms = run->scheduled_ms,
                                    .attempts = run->attempt,
                                    .count = 1,
                                    .job_name = texts_one(run->job_name),
                                    .error = texts_one(cause->text),
                                    .executions = {run->execution.bytes, sizeof run->execution.bytes},
                                    .is_repeat = is_known};
    return add_event(a, &event);
}

/* A note without a run asks whether any run blocks the job. */
static enum status note_blocked(struct apply *a, const struct note *note)
{
    struct job_spec spec;
    const enum status status = load_spec(a, note->serial, &spec);
    if (status)
        return or_absent(status);

    struct job_marks marks;
    TRY(need_marks(a, note->serial, &marks));
    return blocking_review_after(a, &spec, &marks);
}

static enum status note_running(struct apply *a, const struct note *note)
{
    if (id_is_zero(&note->execution) && has_rule(a, RULE_BLOCKING_RUNS))
        return note_blocked(a, note);

    struct open_run run;
    const enum status status = load_open(a, &note->execution, &run);
    TRY(or_absent(status));
    if (status || run.started_ms == 0 || run.extras.is_warned) {
        apply_void_item(a, STATUS_STALE);
        return STATUS_OK;
    }

    struct job_spec spec = {.serial = 0};
    TRY(or_absent(load_spec(a, run.serial, &spec)));
    if (has_rule(a, RULE_HANGING_RUNS) && spec.serial != 0 && spec.rules.warn_after_ms == 0)
        return blocking_review_unlimited(a, &spec, &run);
    return note_slow_run(a, &run, &(struct slow_cause){.since_ms = run.started_ms, .text = ""});
}

static enum status note_silent(struct apply *a, const struct note *note)
{
    struct job_spec spec;
    struct job_tally tally;
    enum status status = load_spec(a, note->serial, &spec);
    if (!status)
        status = load_tally(a, note->serial, &tally);
    bool is_due = !status && spec.enabled && spec.rules.max_silence_ms > 0 && !tally.is_silent;
    if (is_due && has_rule(a, RULE_SILENCE_OF_WORK)) /* Work may have ended since the leader decided. */
        is_due = a->now_ms - tally.since_ms >= spec.rules.max_silence_ms;
    if (status == STATUS_NOT_FOUND || (!status && !is_due)) {
        apply_void_item(a, STATUS_STALE);
        return STATUS_OK;
    }
    if (status)
        return status;
    tally.is_silent = 1;
    struct event_row event = {.kind = EVENT_SILENT,
                              .serial = (int64_t)note->serial,
                              .at_ms = a->wall_ms,
                              .scheduled_ms = tally.since_ms - (a->now_ms - a->wall_ms),
                              .count = 1,
                              .job_name = texts_one(spec.name)};
    status = save_tally(a, note->serial, &tally);
    if (!status)
        status = health_set_silent(a, note->serial, event.scheduled_ms);
    return status || a->state->work.notifier_count == 0 ? status : add_event(a, &event);
}

enum status apply_note(struct apply *a)
{
    a->item_count = take_u32(&a->body);
    for (uint32_t i = 0; i < a->item_count && !a->body.failed; i++) {
        struct note note = take_note(&a->body);
        if (a->body.failed)
            break;
        enum status status = note.kind == EVENT_SILENT ? note_silent(a, &note) : note_running(a, &note);
        if (status)
            return status;
    }
    return reader_done(&a->body) ? STATUS_OK : apply_malformed(a);
}

/* --- a TRIGGER that answers events --- */

enum status events_are_there(struct apply *a, const struct trigger_cause *cause, bool *ret)
{
    enum status status = STATUS_OK;
    *ret = true;
    for (uint32_t i = 0; i < cause->event_count && !status && *ret; i++) {
        const struct event_key key = caused_event_at(&a->own, i).key;
        const struct row_key at = event_row_key(&key);
        status = apply_exists(a, &at, ret);
    }
    return status;
}
