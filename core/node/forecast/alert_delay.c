/* How long a threshold delays the first alert about a job that fails from its next run on. The quickest notifier
 * counts. */
#include "lib/base/cleanup.h"
#include "node/forecast/effects_internal.h"
#include "state/health/threshold.h"
#include "state/jobs/selection.h"
#include "state/tables.h"
#include "state/health/subscriptions.h"

struct forecast_notifier {
    struct forecast_notifier *next;
    struct job_spec spec;
    struct buffer row; /* from which `spec` borrows */
    struct scope scope;
};

static enum status add_notifier(struct forecast_model *m, const struct id *id)
{
    struct job_row job;
    TRY(state_get_job(m->view, id, &job, m->err));

    struct forecast_notifier *notifier = calloc(1, sizeof *notifier);
    if (notifier == NULL)
        return error_no_memory(m->err);
    buffer_init(&notifier->row, ENTRY_SIZE_MAX);
    notifier->next = m->notifiers;
    m->notifiers = notifier;

    TRY(row_load(m->view, KEY(&sched_table, job.serial), &notifier->row, &notifier->spec, m->err));
    notifier_scope_of(&notifier->spec, &notifier->scope);
    m->has_threshold |= threshold_is_set(threshold_of(&notifier->spec.rules, NULL));
    return STATUS_OK;
}

enum status forecast_notifiers_load(struct forecast_model *m)
{
    struct rows rows = rows_of(m->view, KEY(&names_table, NOTIFIER_PREFIX), m->err);
    struct id id;
    enum status status = STATUS_OK;
    while (status == STATUS_OK && rows_next(&rows, &id))
        status = add_notifier(m, &id);
    return rows_end(&rows, status);
}

void forecast_notifiers_free(struct forecast_model *m)
{
    while (m->notifiers != NULL) {
        struct forecast_notifier *notifier = m->notifiers;
        m->notifiers = notifier->next;
        buffer_deinit(&notifier->row);
        free(notifier);
    }
}

/* 0 stands for a limit that is not set. */
static int64_t lower_limit(int64_t a, int64_t b)
{
    return a == 0 || b == 0 ? a + b : earlier(a, b);
}

static struct threshold lowest_threshold(const struct forecast_model *m, struct bytes named, const cJSON *tags)
{
    struct threshold lowest = {0, 0};
    for (const struct forecast_notifier *notifier = m->notifiers; notifier != NULL; notifier = notifier->next) {
        const struct job_spec *spec = &notifier->spec;
        const bool covers =
            texts_have(named, spec->name + strlen(NOTIFIER_PREFIX)) || scope_matches(&notifier->scope, "", tags);
        if (!covers || (spec->rules.tells & TROUBLE_FAILED) == 0)
            continue;

        const struct threshold own = threshold_of(&spec->rules, NULL);
        lowest.failures = lower_limit(lowest.failures, threshold_is_set(own) ? own.failures : 1);
        lowest.wait_ms = lower_limit(lowest.wait_ms, own.wait_ms);
    }
    return lowest;
}

enum status forecast_take_threshold(struct forecast_group *g, struct forecast_job *job)
{
    struct forecast_model *m = g->model;
    const bool overrides = job->threshold.failures > 0 || job->threshold.wait_ms > 0;
    if (overrides || !m->has_threshold)
        return STATUS_OK;

    const struct forecast_edit *edit = g->side == AFTER ? job->member->edit : NULL;
    struct job_label label = {.tags = NULL};
    if (edit != NULL)
        label.tags = cJSON_ParseWithLength(edit->document.data, edit->document.size);
    else
        TRY(state_read_label(m->view, job->member->serial, &label, m->err));
    auto_json cJSON *tags = label.tags;

    struct job_spec spec;
    TRY(forecast_model_spec(m, job->member, g->side, &spec));
    job->threshold = lowest_threshold(m, spec.rules.notify, tags);
    return STATUS_OK;
}

int64_t forecast_alert_delay_ms(const struct forecast_job *job, int64_t now_ms)
{
    const struct threshold threshold = job->threshold;
    const int64_t wait_ms = threshold.wait_ms > 0 ? threshold.wait_ms : NEVER;
    const bool may_be_long = job->is_enabled && threshold_is_set(threshold) && wait_ms > DAY_MS;
    if (!may_be_long)
        return 0;
    if (threshold.failures == 0)
        return wait_ms;

    const struct forecast_job *source = job->origin != NULL ? job->origin : job;
    if (job->counts_each_run || !forecast_job_has_schedule(source))
        return 0;

    const int64_t first_ms = forecast_job_next(source, now_ms);
    int64_t last_ms = first_ms;
    for (int64_t i = 1; i < threshold.failures && last_ms != NEVER; i++) {
        const int64_t next_ms = forecast_job_next(source, last_ms);
        if (next_ms == NEVER)
            break;
        last_ms = next_ms;
    }
    return last_ms - first_ms > DAY_MS ? earlier(last_ms - first_ms, wait_ms) : 0;
}

void forecast_tell_alert_delay(struct forecast_comparison *c, struct forecast_pair job)
{
    struct forecast_edit *edit = job.after->member->edit;
    if (edit == NULL || job.after->outcome.due == 0)
        return;

    const int64_t from_ms = job.after->outcome.first_ms - 1;
    const int64_t delay_ms = forecast_alert_delay_ms(job.after, from_ms);
    if (delay_ms > forecast_alert_delay_ms(job.before, from_ms))
        forecast_effect_add(c->edits, edit, "alert_delay", EFFECT_WARNS, "It " ALERT_DELAY_WORDS ".",
                            WORDS(words_duration, delay_ms));
}
