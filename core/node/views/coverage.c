#include "node/views/coverage.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "state/health/rows.h"
#include "state/jobs/selection.h"
#include "state/rows/members.h"
#include "state/tables.h"

static const struct {
    const char *pointer, *events;
    int64_t troubles;
} fields[COVERAGE_FIELDS] = {
    {"/warn_after", "running_too_long", TROUBLE_SLOW},
    {"/max_silence", "silent", TROUBLE_SILENT},
    {"/deadline", "deadline_at_risk or deadline_missed", TROUBLE_AT_RISK | TROUBLE_LATE},
};

static int64_t asked_events(const struct job_rules *job)
{
    const int64_t values[COVERAGE_FIELDS] = {job->warn_after_ms, job->max_silence_ms, job->deadline};
    int64_t events = 0;
    for (int i = 0; i < COVERAGE_FIELDS; i++)
        if (values[i] != 0)
            events |= fields[i].troubles;
    return events;
}

/* --- a job is saved --- */

static void warn_of_needless_names(const struct recipients *recipients, const struct job_rules *job,
                                   struct warnings *warnings)
{
    for (uint32_t i = 0; i < recipients->count; i++)
        if (recipients->items[i].tag_count == 0 && texts_have(job->notify, recipients->items[i].name))
            warnings_put(warnings, &(struct warning){.code = "no_effect", .field = "/notify", .is_advice = true},
                         "the notifier %s has no tags, so it reports all jobs anyway; with a tag that no job has, it "
                         "reports only the jobs that name it",
                         recipients->items[i].name);
}

static void warn_of_fields(const struct recipients *recipients, struct covered_job job, struct warnings *warnings)
{
    const int64_t asked = asked_events(job.rules);
    const struct recipient_set choosing = recipients_choosing(recipients, job.rules, job.document);
    for (int i = 0; i < COVERAGE_FIELDS; i++) {
        const struct recipient_set sending = recipients_sending(recipients, fields[i].troubles);
        if ((fields[i].troubles & asked) == 0 || recipient_sets_meet(choosing, sending))
            continue;

        /* As advice, it stops no deployment that has passed --fail-on warning so far. */
        warnings_put(warnings, &(struct warning){.code = "no_notifier", .field = fields[i].pointer, .is_advice = true},
                     "alerts nobody, because no notifier sends %s for this job; add that to the events of a notifier",
                     fields[i].events);
    }
}

void coverage_warn_of_lost_job(struct warnings *warnings)
{
    warnings_add(warnings, "loses_notifier", "",
                 "with this change, a failure of the job alerts nobody; give it the tags of a notifier that sends the "
                 "event failed, or name one in notify");
}

/* Whether the same notifiers choose both. */
static bool keeps_notifiers(struct covered_job before, struct covered_job after)
{
    return texts_equal(before.rules->notify, after.rules->notify) &&
           texts_equal(document_member(before.document, "tags"), document_member(after.document, "tags"));
}

static bool alerts_of_failure(const struct recipients *recipients, struct covered_job job)
{
    return !recipient_set_is_empty(recipients_of_failure(recipients, job.rules, job.document));
}

enum status coverage_warn_of_job(const struct state *state, struct covered_job job, const struct covered_job *before,
                                 struct warnings *warnings, struct error *err)
{
    const bool has_fields = asked_events(job.rules) != 0 || job.rules->notify.size > 0;
    const bool may_lose_notifier = before != NULL && !keeps_notifiers(*before, job);
    if (!has_fields && !may_lose_notifier)
        return STATUS_OK;

    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    struct recipients recipients;
    TRY(state_view_begin(state, &view, err));
    TRY(recipients_load(&view, RECIPIENTS_AS_CONFIGURED, &recipients, err));
    if (recipients.count == 0)
        return STATUS_OK;

    warn_of_needless_names(&recipients, job.rules, warnings);
    warn_of_fields(&recipients, job, warnings);
    if (may_lose_notifier && alerts_of_failure(&recipients, *before) && !alerts_of_failure(&recipients, job))
        coverage_warn_of_lost_job(warnings);
    return STATUS_OK;
}

/* --- a notifier is changed --- */

void coverage_loss_add(struct coverage_loss *loss, const char *job)
{
    if (loss->jobs < COVERAGE_NAMED_MAX)
        (void)snprintf(loss->first[loss->jobs], sizeof *loss->first, "%s", job);
    loss->jobs++;
}

bool coverage_keeps_jobs(const struct recipient *before, const struct recipient *after)
{
    uint32_t known = 0;
    for (uint32_t i = 0; i < after->tag_count; i++)
        for (uint32_t j = 0; j < before->tag_count; j++)
            known += after->tags[i] == before->tags[j];
    return known == after->tag_count;
}

struct comparison {
    struct recipients before, after;
    struct coverage_losses losses;
};

/* `before` and `after` are the notifiers that choose a job. */
static bool loses_events(const struct comparison *c, struct recipient_set before, struct recipient_set after,
                         int64_t events)
{
    return !recipient_sets_meet(after, recipients_sending(&c->after, events)) &&
           recipient_sets_meet(before, recipients_sending(&c->before, events));
}

static enum status compare_job(struct comparison *c, struct state_view *view, uint64_t serial,
                               const struct scope *scope, struct error *err)
{
    struct job_spec job;
    TRY(state_get_spec(view, serial, &job, err));
    if (!job.enabled || job_name_is_hidden(job.name) || !scope_has_job(view, serial, scope))
        return STATUS_OK;

    struct job_row row;
    TRY(state_get_job(view, &job.id, &row, err));
    const struct recipient_set before = recipients_choosing(&c->before, &job.rules, row.document);
    const struct recipient_set after = recipients_choosing(&c->after, &job.rules, row.document);
    if (loses_events(c, before, after, TROUBLE_FAILED))
        coverage_loss_add(&c->losses.of_failures, job.name);

    const int64_t asked = asked_events(&job.rules);
    for (int i = 0; i < COVERAGE_FIELDS; i++)
        if ((fields[i].troubles & asked) != 0 && loses_events(c, before, after, fields[i].troubles))
            coverage_loss_add(&c->losses.of_field[i], job.name);
    return STATUS_OK;
}

void coverage_warn_of_failures(const struct coverage_loss *loss, struct warnings *warnings)
{
    if (loss->jobs == 0)
        return;

    char names[COVERAGE_NAMED_MAX * (JOB_NAME_TEXT_SIZE + sizeof ", ") + sizeof " and 4294967295 more"];
    char *end = stpcpy(names, loss->first[0]);
    for (uint32_t i = 1; i < loss->jobs && i < COVERAGE_NAMED_MAX; i++)
        end = stpcpy(stpcpy(end, ", "), loss->first[i]);
    if (loss->jobs > COVERAGE_NAMED_MAX)
        (void)snprintf(end, sizeof names - (size_t)(end - names), " and %" PRIu32 " more",
                       loss->jobs - COVERAGE_NAMED_MAX);

    warnings_add_about(warnings, "loses_notifier", "", SUBJECT("job", loss->first[0]),
                       "with this change, %" PRIu32 " %s nobody of a failure: %s", loss->jobs,
                       loss->jobs == 1 ? "job alerts" : "jobs alert", names);
}

static void warn_of_field(int field, const struct coverage_loss *loss, struct warnings *warnings)
{
    char others[sizeof " and 4294967295 more"] = "";
    if (loss->jobs > 1)
        (void)snprintf(others, sizeof others, " and %" PRIu32 " more", loss->jobs - 1);

    const char *job = loss->first[0];
    warnings_put(warnings, &(struct warning){.code = "no_notifier", .subject = SUBJECT("job", job), .is_advice = true},
                 "%s of the job %s%s alerts nobody, because no other notifier sends %s for it; add that to the events "
                 "of a notifier",
                 fields[field].pointer + 1, job, others, fields[field].events);
}

void coverage_warn_of_losses(const struct coverage_losses *losses, struct warnings *warnings)
{
    coverage_warn_of_failures(&losses->of_failures, warnings);
    for (int i = 0; i < COVERAGE_FIELDS; i++)
        if (losses->of_field[i].jobs > 0)
            warn_of_field(i, &losses->of_field[i], warnings);
}

enum status coverage_find_losses(struct state_view *view, const char *name, const struct recipient *changed,
                                 const struct scope *scope, struct coverage_losses *ret, struct error *err)
{
    struct comparison comparison = {.before.count = 0};
    TRY(recipients_load(view, RECIPIENTS_AS_CONFIGURED, &comparison.before, err));
    comparison.after = comparison.before;
    for (uint32_t i = 0; i < comparison.after.count; i++)
        if (strcmp(comparison.after.items[i].name, name) == 0)
            comparison.after.items[i] = *changed;

    struct rows rows = rows_of(view, KEY(&sched_table), err);
    enum status status = STATUS_OK;
    while (status == STATUS_OK && rows_next_key(&rows))
        status = or_absent(compare_job(&comparison, view, key_number(&rows.key, 0), scope, err));
    TRY(rows_end(&rows, status));

    *ret = comparison.losses;
    return STATUS_OK;
}
