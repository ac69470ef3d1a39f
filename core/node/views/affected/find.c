#include "node/views/affected/find.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "node/views/affected/groups.h"
#include "node/views/failover.h"
#include "node/views/recipients.h"
#include "state/health/rows.h"
#include "state/hosts/match.h"
#include "state/hosts/read.h"
#include "state/resources/team.h"
#include "state/rows/members.h"
#include "state/scheduler/pause_table.h"
#include "state/tables.h"

/* Beyond this, a job counts as stopped without a search for its other hosts. */
enum { HOSTS_READ_MAX = 2000000 };

struct search {
    struct state_view *view;
    enum disruption disruption;
    struct bytes subject;
    struct error *err;
    struct affected_jobs affected;

    /* Each disruption uses one of these: */
    struct pause_table *pauses; /* has only the new pause */
    int64_t paused_ms;          /* its start */
    struct recipients recipients;
    struct recipient_set only_deleted; /* among these */
    struct teams teams;
    uint32_t hosts_read;
};

/* Adds the job to its group, if the change affects it. */
typedef enum status (*job_judge)(struct search *search, const struct job_spec *job);

static enum status judge_all_jobs(struct search *search, job_judge judge)
{
    struct rows rows = rows_of(search->view, KEY(&sched_table), search->err);
    enum status status = STATUS_OK;
    for (struct job_spec job; status == STATUS_OK && rows_next(&rows, &job);)
        if (!job_name_is_hidden(job.name))
            status = or_absent(judge(search, &job));
    return rows_end(&rows, status);
}

static void add(struct search *search, const struct job_spec *job, enum job_effect effect)
{
    affected_jobs_add(&search->affected, search->view, job, effect);
}

/* --- a pause --- */

/* A disabled job counts too, because the pause holds it once somebody enables it. */
static enum status judge_pause(struct search *search, const struct job_spec *job)
{
    struct job_label label;
    TRY(state_read_label(search->view, job->serial, &label, search->err));
    const bool is_paused = pause_table_find(search->pauses, &label, search->paused_ms, NULL);
    job_label_deinit(&label);

    if (is_paused)
        add(search, job, EFFECT_PAUSED);
    return STATUS_OK;
}

static enum status find_paused(struct search *search)
{
    search->pauses = pause_table_new();
    if (search->pauses == NULL)
        return error_no_memory(search->err);

    const struct resource_row row = {.document = search->subject};
    const enum status status = pause_table_put(search->pauses, "new", &row);
    const struct pause *pause = pause_table_get(search->pauses, "new");
    if (status != STATUS_OK || pause == NULL)
        return error_no_memory(search->err);

    search->paused_ms = pause->from_ms;
    return judge_all_jobs(search, judge_pause);
}

/* --- hosts --- */

static bool is_leaving(const struct search *search, const struct host_row *host)
{
    const uint32_t *serials = search->subject.data;
    for (size_t i = 0; i < search->subject.size / sizeof *serials; i++)
        if (serials[i] == host->serial)
            return true;
    return false;
}

/* Whether one of the leaving hosts is among those of the job. */
static enum status find_if_on_leaving_host(struct search *search, const struct job_spec *job, bool *ret)
{
    struct host_row host;
    const char *named = job_named_host(&job->rules);
    if (named != NULL) {
        TRY(state_find_host(search->view, named, &host, search->err));
        *ret = is_leaving(search, &host) && host_matches(&host, job);
        return STATUS_OK;
    }

    const uint32_t *serials = search->subject.data;
    for (size_t i = 0; i < search->subject.size / sizeof *serials && !*ret; i++) {
        const enum status status = state_get_host(search->view, serials[i], &host, search->err);
        TRY(or_absent(status));
        *ret = status == STATUS_OK && host_matches(&host, job);
    }
    return STATUS_OK;
}

/* Whether the job has a host that stays, and takes runs now. */
static enum status find_if_other_host_works(struct search *search, const struct job_spec *job, bool *ret)
{
    if (job_named_host(&job->rules) != NULL)
        return STATUS_OK;

    struct rows rows = rows_of(search->view, KEY(&hosts_table), search->err);
    for (struct host_row host; !*ret && search->hosts_read < HOSTS_READ_MAX && rows_next(&rows, &host);) {
        search->hosts_read++;
        const bool is_resting = host.is_draining || host.facts.is_paused;
        const bool takes_runs = host.is_up && !is_resting;
        *ret = takes_runs && host_matches(&host, job) && !is_leaving(search, &host);
    }
    return rows_end(&rows, STATUS_OK);
}

static enum status judge_hosts(struct search *search, const struct job_spec *job)
{
    if (!job->enabled || !job_runs_on_hosts(&job->rules))
        return STATUS_OK;

    bool is_on_leaving_host = false;
    TRY(find_if_on_leaving_host(search, job, &is_on_leaving_host));
    if (!is_on_leaving_host)
        return STATUS_OK;

    /* An agent that replaces cron runs its lines without the cluster, which only receives their results. */
    if (job->rules.watched != 0) {
        if (search->disruption == DISRUPTION_HOST_LOSS)
            add(search, job, EFFECT_LOSES_ALERTS);
        return STATUS_OK;
    }

    bool has_other_host = false;
    TRY(find_if_other_host_works(search, job, &has_other_host));
    if (!has_other_host)
        add(search, job, EFFECT_STOPS);
    else
        add(search, job, job->rules.on_all_hosts ? EFFECT_SKIPS_MACHINE : EFFECT_MOVES);
    return STATUS_OK;
}

/* --- documents that are deleted --- */

static enum status judge_notifier(struct search *search, const struct job_spec *job)
{
    if (!job->enabled)
        return STATUS_OK;

    struct job_row row;
    TRY(state_get_job(search->view, &job->id, &row, search->err));
    const struct recipient_set told = recipients_of_failure(&search->recipients, &job->rules, row.document);
    if (memcmp(&told, &search->only_deleted, sizeof told) == 0)
        add(search, job, EFFECT_LOSES_ALERTS);
    return STATUS_OK;
}

/* The other notifiers count as they do for the finding `alerts_nobody`. The deleted one counts even if it fails now,
 * because it could recover. */
static enum status find_unalerted(struct search *search)
{
    struct recipients *recipients = &search->recipients;
    TRY(recipients_load(search->view, RECIPIENTS_NOW, recipients, search->err));

    const struct recipient *deleted = recipients_find(recipients, search->subject.data);
    if (deleted == NULL)
        return STATUS_OK;

    const uint32_t index = (uint32_t)(deleted - recipients->items);
    recipients->items[index].can_send = true;
    recipient_set_add(&search->only_deleted, index);
    return judge_all_jobs(search, judge_notifier);
}

static enum status judge_lock(struct search *search, const struct job_spec *job)
{
    if (texts_have(job->rules.locks, search->subject.data))
        add(search, job, EFFECT_RUNS_ALONE);
    return STATUS_OK;
}

static enum status judge_team(struct search *search, const struct job_spec *job)
{
    const struct team *team = teams_of_job(&search->teams, search->view, job->serial);
    if (team != NULL && strcmp(team->name, search->subject.data) == 0)
        add(search, job, EFFECT_LEAVES_TEAM);
    return STATUS_OK;
}

/* --- the response --- */

static enum status find_jobs(struct search *search)
{
    switch (search->disruption) {
    case DISRUPTION_PAUSE:
        return find_paused(search);
    case DISRUPTION_NODE_DRAIN:
        return failover_find_affected(search->view, search->subject.data, &search->affected, search->err);
    case DISRUPTION_HOST_DRAIN:
    case DISRUPTION_HOST_LOSS:
        return judge_all_jobs(search, judge_hosts);
    case DISRUPTION_NOTIFIER:
        return find_unalerted(search);
    case DISRUPTION_LOCK:
        return judge_all_jobs(search, judge_lock);
    case DISRUPTION_TEAM:
        TRY(teams_load(&search->teams, search->view, search->err));
        return judge_all_jobs(search, judge_team);
    case DISRUPTION_NONE:
        break;
    }
    return STATUS_OK;
}

static void append_field(struct affected_jobs *affected, struct buffer *object)
{
    const bool is_empty = object->size == strlen("{}");
    object->size--; /* removes the closing brace */
    buffer_append_string(object, is_empty ? "\"affected_jobs\":" : ",\"affected_jobs\":");

    struct json_writer w = json_writer_on(object);
    affected_jobs_write(affected, &w);
    buffer_append_char(object, '}');
}

enum status affected_jobs_append(struct state_view *view, enum disruption disruption, struct bytes subject,
                                 const struct scope *scope, struct buffer *object, struct error *err)
{
    struct search *search = calloc(1, sizeof *search);
    if (search == NULL)
        return error_no_memory(err);
    search->view = view;
    search->disruption = disruption;
    search->subject = subject;
    search->err = err;
    search->affected.scope = scope;

    const enum status status = find_jobs(search);
    if (status == STATUS_OK && object->failed == STATUS_OK)
        append_field(&search->affected, object);

    pause_table_unref(search->pauses);
    teams_deinit(&search->teams);
    free(search);
    return status;
}
