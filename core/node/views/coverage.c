#include "node/views/coverage.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "model/resource_scope.h"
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

/* --- the stored notifiers --- */

struct sender {
    char name[JOB_NAME_TEXT_SIZE];
    int64_t events;
    cJSON *tags;
};

struct senders {
    uint32_t count;
    struct sender items[NOTIFIERS_MAX];
};

static void senders_deinit(struct senders *senders)
{
    for (uint32_t i = 0; i < senders->count; i++)
        cJSON_Delete(senders->items[i].tags);
}

static enum status read_sender(struct state_view *view, const struct id *id, struct sender *ret, struct error *err)
{
    struct job_row row;
    TRY(state_get_job(view, id, &row, err));
    ret->tags = document_member_parse(row.document, "tags");

    struct job_spec spec;
    TRY(state_get_spec(view, row.serial, &spec, err));
    (void)snprintf(ret->name, sizeof ret->name, "%.*s", (int)sizeof ret->name - 1, spec.name + strlen(NOTIFIER_PREFIX));
    ret->events = spec.rules.tells;
    return STATUS_OK;
}

static enum status read_senders(struct state_view *view, struct senders *senders, struct error *err)
{
    struct rows rows = rows_of(view, KEY(&names_table, NOTIFIER_PREFIX), err);
    enum status status = STATUS_OK;
    for (struct id id; status == STATUS_OK && senders->count < NOTIFIERS_MAX && rows_next(&rows, &id);)
        status = read_sender(view, &id, &senders->items[senders->count++], err);
    return rows_end(&rows, status);
}

static int64_t sent_events(const struct senders *senders, const struct job_rules *job, const cJSON *tags)
{
    int64_t events = 0;
    for (const struct sender *sender = senders->items; sender < senders->items + senders->count; sender++)
        if (tags_include(tags, sender->tags) || texts_have(job->notify, sender->name))
            events |= sender->events;
    return events;
}

/* --- a job is saved --- */

static void warn_of_needless_names(const struct senders *senders, const struct job_rules *job,
                                   struct warnings *warnings)
{
    for (const struct sender *sender = senders->items; sender < senders->items + senders->count; sender++)
        if (cJSON_GetArraySize(sender->tags) == 0 && texts_have(job->notify, sender->name))
            warnings_put(warnings, &(struct warning){.code = "no_effect", .field = "/notify", .is_advice = true},
                         "the notifier %s has no tags, so it reports all jobs anyway; with a tag that no job has, it "
                         "reports only the jobs that name it",
                         sender->name);
}

enum status coverage_warn_of_job(const struct state *state, const struct job_rules *job, struct bytes document,
                                 struct warnings *warnings, struct error *err)
{
    const int64_t asked = asked_events(job);
    if (asked == 0 && job->notify.size == 0)
        return STATUS_OK;

    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    __attribute__((cleanup(senders_deinit))) struct senders senders = {.count = 0};
    TRY(state_view_begin(state, &view, err));
    TRY(read_senders(&view, &senders, err));
    if (senders.count == 0)
        return STATUS_OK;

    warn_of_needless_names(&senders, job, warnings);

    auto_json cJSON *tags = document_member_parse(document, "tags");
    const int64_t sent = sent_events(&senders, job, tags);
    for (int i = 0; i < COVERAGE_FIELDS; i++) {
        if ((fields[i].troubles & asked) == 0 || (fields[i].troubles & sent) != 0)
            continue;

        /* As advice, it stops no deployment that has passed --fail-on warning so far. */
        warnings_put(warnings, &(struct warning){.code = "no_notifier", .field = fields[i].pointer, .is_advice = true},
                     "alerts nobody, because no notifier sends %s for this job; add that to the events of a notifier",
                     fields[i].events);
    }
    return STATUS_OK;
}

/* --- a notifier is changed --- */

struct comparison {
    struct senders before, after;
    struct coverage_losses losses;
};

static void comparison_deinit(struct comparison *comparison)
{
    senders_deinit(&comparison->before);
    senders_deinit(&comparison->after);
}

static void change_sender(struct senders *senders, const struct notifier_change *change)
{
    for (struct sender *sender = senders->items; sender < senders->items + senders->count; sender++) {
        if (strcmp(sender->name, change->name) != 0)
            continue;

        sender->events = change->events;
        if (change->events == 0)
            return;
        cJSON_Delete(sender->tags);
        sender->tags = document_member_parse(change->document, "tags");
    }
}

static enum status compare_job(struct comparison *comparison, struct state_view *view, uint64_t serial,
                               const struct scope *scope, struct error *err)
{
    struct job_spec job;
    TRY(state_get_spec(view, serial, &job, err));
    const int64_t asked = job.enabled ? asked_events(&job.rules) : 0;
    if (asked == 0 || !scope_has_job(view, serial, scope))
        return STATUS_OK;

    struct job_row row;
    TRY(state_get_job(view, &job.id, &row, err));
    auto_json cJSON *tags = document_member_parse(row.document, "tags");
    const int64_t before = asked & sent_events(&comparison->before, &job.rules, tags);
    const int64_t after = sent_events(&comparison->after, &job.rules, tags);

    for (int i = 0; i < COVERAGE_FIELDS; i++) {
        if ((fields[i].troubles & before) == 0 || (fields[i].troubles & after) != 0)
            continue;

        struct coverage_loss *loss = &comparison->losses.of_field[i];
        if (loss->jobs++ == 0)
            memcpy(loss->first, job.name, sizeof loss->first);
    }
    return STATUS_OK;
}

static void warn_of_loss(int field, const struct coverage_loss *loss, struct warnings *warnings)
{
    char others[sizeof " and 4294967295 more"] = "";
    if (loss->jobs > 1)
        (void)snprintf(others, sizeof others, " and %" PRIu32 " more", loss->jobs - 1);

    const struct warning warning = {.code = "no_notifier", .subject = SUBJECT("job", loss->first), .is_advice = true};
    warnings_put(warnings, &warning,
                 "%s of the job %s%s alerts nobody, because no other notifier sends %s for it; add that to the events "
                 "of a notifier",
                 fields[field].pointer + 1, loss->first, others, fields[field].events);
}

void coverage_warn_of_losses(const struct coverage_losses *losses, struct warnings *warnings)
{
    for (int i = 0; i < COVERAGE_FIELDS; i++)
        if (losses->of_field[i].jobs > 0)
            warn_of_loss(i, &losses->of_field[i], warnings);
}

enum status coverage_find_losses(struct state_view *view, const struct notifier_change *change,
                                 const struct scope *scope, struct coverage_losses *ret, struct error *err)
{
    __attribute__((cleanup(comparison_deinit))) struct comparison comparison = {.before.count = 0};
    TRY(read_senders(view, &comparison.before, err));
    TRY(read_senders(view, &comparison.after, err));
    change_sender(&comparison.after, change);

    struct rows rows = rows_of(view, KEY(&sched_table), err);
    enum status status = STATUS_OK;
    while (status == STATUS_OK && rows_next_key(&rows))
        status = or_absent(compare_job(&comparison, view, key_number(&rows.key, 0), scope, err));
    TRY(rows_end(&rows, status));

    *ret = comparison.losses;
    return STATUS_OK;
}
