/* The entry that brings feature level 3 reads every job once. Jobs that are in trouble get their rows of `health`, and
 * what level 2 has reported counts as delivered, under the alert key of that level: the job's name. */
#include <string.h>

#include "state/health/apply/health_internal.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/problems/apply/problems_internal.h"
#include "state/retention/history.h"
#include "state/rows/members.h"
#include "state/runs/ended.h"

enum { RUNS_READ_MAX = 100 };

/* --- troubles --- */

static enum status take_failure(struct apply *a, const struct id *id, const struct execution_row *run,
                                struct health_row *health)
{
    health->failed.since_ms = run->scheduled_ms;
    if (!id_is_zero(&health->failed.execution))
        return STATUS_OK;
    health->failed.execution = *id;
    health->failed.scheduled_ms = run->scheduled_ms;
    health->failed.status = run->status;
    health->failed.reason = ended_reason(run);
    return ended_error(run, health->failed.error, a->err);
}

static enum status take_skip(const struct id *id, const struct execution_row *run, struct health_row *health)
{
    const enum reason reason = ended_reason(run);
    if (!reason_loses_time(reason))
        return STATUS_OK;
    health->troubles |= TROUBLE_MISSED;
    health->missed.since_ms = health->missed.scheduled_ms = run->scheduled_ms;
    health->missed.reason = reason;
    health->missed.count = 1;
    health->missed.execution = *id;
    return STATUS_OK;
}

/* Follows the job's runs back to its newest success, or only to the newest ended one if the job does not fail. */
static enum status look_back(struct apply *a, const struct job_marks *marks, struct health_row *health)
{
    struct id at = marks->newest;
    enum status status = STATUS_OK;
    for (int i = 0; i < RUNS_READ_MAX && !status && !id_is_zero(&at); i++) {
        struct execution_row run;
        status = history_read_run(&a->view, &at, &run, a->err);
        if (!status && run.status == RUN_PENDING) {
            at = run.previous;
            continue;
        }
        if (!status && i == 0 && run.status == RUN_SKIPPED && run.scheduled_ms > marks->last_run_ms)
            status = take_skip(&at, &run, health);
        if (status || run.status == RUN_SUCCESS || marks->failures == 0)
            break;
        if (run_status_is_failure(run.status))
            status = take_failure(a, &at, &run, health);
        at = run.previous;
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status find_troubles(struct apply *a, uint64_t serial, const struct job_marks *marks,
                                 struct health_row *ret)
{
    struct job_tally tally = {.is_silent = 0};
    bool is_quarantined = (marks->flags & MARKS_IS_QUARANTINED) != 0;
    *ret = (struct health_row){.troubles = 0};
    if (marks->failures > 0 || is_quarantined) {
        ret->troubles = TROUBLE_FAILED;
        ret->failed.since_ms = ret->failed.scheduled_ms = marks->last_run_ms;
        ret->failed.status = RUN_FAILED;
        ret->failed.reason = is_quarantined ? REASON_QUARANTINED : REASON_NONE;
    }
    enum status status = (marks->flags & MARKS_HAS_RULES) != 0 ? load_tally(a, serial, &tally) : STATUS_OK;
    if (tally.is_silent) {
        ret->troubles |= TROUBLE_SILENT;
        ret->silent.since_ms = tally.since_ms;
    }
    return status ? status : look_back(a, marks, ret);
}

static enum status upgrade_range(struct apply *a, const struct row_key *key)
{
    struct dropped_range range;
    struct job_marks marks;
    enum status status = apply_get(a, key, &range);
    if (!status)
        status = load_marks(a, range.serial, &marks);
    if (status || marks.deleted || range.reason != REASON_CATCHUP_WINDOW || range.last_ms <= marks.last_run_ms)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    struct decided_range missed = {range.first_ms, range.last_ms, range.count, range.at_least, range.reason, false};
    return health_miss(a, range.serial, &missed, marks.active > 0);
}

static enum status upgrade_job(struct apply *a, const struct row_key *key)
{
    struct health_row health;
    struct job_marks marks;
    struct job_row job;
    enum status status = apply_get(a, key, &job);
    if (!status)
        status = need_marks(a, job.serial, &marks);
    if (!status && !job.enabled && job.disabled_reason > DISABLED_USER) {
        marks.flags |= MARKS_DISABLED_ITSELF;
        status = save_marks(a, job.serial, &marks);
    }
    if (!status)
        status = find_troubles(a, job.serial, &marks, &health);
    return status || health.troubles == 0 ? status : save_health(a, job.serial, &health);
}

/* --- alerts --- */

static enum status is_chosen(struct apply *a, const struct job_spec *notifier, const struct job_spec *spec, bool *ret)
{
    struct job_row job;
    *ret =
        notifier->rules.tells_of.size == 0 || texts_have(spec->rules.notify, notifier->name + strlen(NOTIFIER_PREFIX));
    if (*ret)
        return STATUS_OK;
    enum status status = apply_get(a, KEY(&jobs_table, &spec->id), &job);
    *ret = !status && state_document_has_tags(job.document, notifier->rules.tells_of);
    return status;
}

static enum status open_alert(struct apply *a, const struct id *id, const struct job_spec *spec, int64_t troubles)
{
    struct job_spec notifier;
    struct job_row row;
    bool chosen = false;
    enum status status = apply_get(a, KEY(&jobs_table, id), &row);
    if (status)
        return status;
    status = need_spec(a, row.serial, &notifier);
    if (!status && (troubles & notifier.rules.tells) != 0)
        status = is_chosen(a, &notifier, spec, &chosen);
    if (status || !chosen)
        return status;
    struct alert_row alert = {.delivered = {.troubles = troubles & notifier.rules.tells}};
    alert.delivered.event = trouble_worst(alert.delivered.troubles);
    memcpy(alert.key, spec->name, sizeof alert.key);
    memcpy(alert.job_name, spec->name, sizeof alert.job_name);
    return save_alert(a, notifier.serial, spec->serial, &alert);
}

/* The names of the notifiers follow each other in `names`. */
static enum status open_alerts(struct apply *a, const struct job_spec *spec, int64_t troubles)
{
    struct rows rows = apply_rows(a, KEY(&names_table, NOTIFIER_PREFIX));
    enum status status = STATUS_OK;
    struct id notifier;
    while (!status && rows_next(&rows, &notifier))
        status = open_alert(a, &notifier, spec, troubles);
    return or_absent(rows_end(&rows, status));
}

static enum status upgrade_alerts(struct apply *a, const struct row_key *key)
{
    const uint64_t serial = key_number(key, 0);
    struct health_row health;
    struct job_marks marks;
    struct job_spec spec;
    enum status status = load_health(a, serial, &health);
    if (!status)
        status = need_marks(a, serial, &marks);
    if (!status)
        status = need_spec(a, serial, &spec);
    if (status || spec.rules.tells != 0)
        return status;
    return open_alerts(a, &spec, health.troubles & ~((marks.flags & MARKS_IS_UNTOLD) != 0 ? TROUBLE_FAILED : 0));
}

enum status upgrade_to_rounds(struct apply *a)
{
    enum status status = apply_each_key(a, &jobs_table, upgrade_job);
    if (!status)
        status = apply_each_key(a, &ranges_table, upgrade_range);
    return status || a->state->work.notifier_count == 0 ? status : apply_each_key(a, &health_table, upgrade_alerts);
}
