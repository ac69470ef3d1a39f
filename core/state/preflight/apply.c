/* PREFLIGHT: a node opens, changes or ends an early warning, or notes a modified script. Only the first warning of a
 * job is an event, so a script that is missing on all hosts causes one message. */
#include <stdio.h>

#include "state/apply/apply_internal.h"
#include "state/preflight/preflight.h"

static enum status tell(struct apply *a, uint64_t job, const struct early_warning *warning)
{
    if (a->state->work.notifier_count == 0)
        return STATUS_OK;

    char places[sizeof warning->place + 1];
    (void)snprintf(places, sizeof places, "%s ", warning->place);
    const struct event_row event = {.kind = EVENT_EARLY_WARNING,
                                    .serial = (int64_t)job,
                                    .at_ms = a->wall_ms,
                                    .scheduled_ms = warning->due_ms,
                                    .count = 1,
                                    .about = texts_one(warning->when),
                                    .nodes = texts_one(places),
                                    .error = texts_one(warning->cause)};
    return add_event(a, &event);
}

static enum status set_warning(struct apply *a, const struct job_spec *job, struct bytes row)
{
    struct early_warning warning;
    TRY(row_decode(&early_warnings_table, row, &warning, a->err));
    const struct row_key *key = KEY(&early_warnings_table, job->serial, early_warning_place(&warning));
    if (warning.cause[0] == '\0')
        return apply_drop(a, key);
    if (warning.job_version != job->version)
        return apply_refuse(a, STATUS_STALE);

    struct early_warning before;
    uint32_t count = 0;
    TRY(apply_get_or_zeros(a, key, &before));
    TRY(rows_count(&a->view, KEY(&early_warnings_table, job->serial), EARLY_WARNINGS_OF_JOB_MAX, &count, a->err));
    const bool is_new = before.cause[0] == '\0';
    if (is_new && count == EARLY_WARNINGS_OF_JOB_MAX)
        return apply_refuse(a, STATUS_TOO_MANY);

    warning.since_ms = is_new ? a->wall_ms : before.since_ms;
    TRY(apply_put(a, key, &warning));
    if (count > 0)
        return STATUS_OK;
    return tell(a, job->serial, &warning);
}

enum status apply_preflight(struct apply *a)
{
    const uint8_t item = take_u8(&a->body);
    const uint64_t serial = take_u64(&a->body);
    const struct bytes row = take_blob(&a->body);
    const bool is_known = item == PREFLIGHT_WARNING || item == PREFLIGHT_SCRIPT;
    if (!reader_done(&a->body) || !is_known)
        return apply_malformed(a);

    struct job_spec job;
    const enum status status = load_spec(a, serial, &job);
    if (status == STATUS_NOT_FOUND)
        return apply_refuse(a, status);
    TRY(status);
    if (item == PREFLIGHT_WARNING)
        return set_warning(a, &job, row);

    struct script_change change;
    TRY(row_decode(&script_changes_table, row, &change, a->err));
    return apply_put(a, KEY(&script_changes_table, serial), &change);
}

enum status preflight_forget_job(struct apply *a, uint64_t job)
{
    if (!has_rule(a, RULE_PREFLIGHT))
        return STATUS_OK;

    TRY(apply_delete_all(a, KEY(&early_warnings_table, job)));
    return apply_drop(a, KEY(&script_changes_table, job));
}
