/* Rules of one job: bounds of its schedule, the delay of its runs, and what its open runs need for them. */
#include <stdlib.h>
#include <string.h>

#include "state/jobs/business_days.h"
#include "state/scheduler/scheduler_internal.h"

static struct bytes move_texts(char **at, struct bytes texts)
{
    struct bytes moved = {*at, texts.size};
    if (texts.size > 0)
        memcpy(*at, texts.data, texts.size);
    *at += texts.size;
    return moved;
}

static enum status copy_rules(struct rules *rules, const struct job_spec *spec)
{
    const struct job_rules *given = &spec->rules;
    const uint32_t tag_count = given->hosts.size > 0 ? spec->node_tag_count : 0;
    size_t size = given->exclude.size + given->only.size + given->locks.size + given->notify.size +
                  given->tells_of.size + given->variables.size + given->hosts.size + given->hosts_for.size;
    for (uint32_t i = 0; i < tag_count; i++)
        size += strlen(spec->node_tags[i]) + 1;
    char *texts = malloc(size > 0 ? size : 1), *at = texts;
    if (texts == NULL)
        return STATUS_NO_MEMORY;
    free(rules->texts);
    rules->texts = texts;
    rules->given = *given;
    rules->given.exclude = move_texts(&at, given->exclude);
    rules->given.only = move_texts(&at, given->only);
    rules->given.locks = move_texts(&at, given->locks);
    rules->given.notify = move_texts(&at, given->notify);
    rules->given.tells_of = move_texts(&at, given->tells_of);
    rules->given.variables = move_texts(&at, given->variables);
    rules->given.hosts = move_texts(&at, given->hosts);
    rules->given.hosts_for = move_texts(&at, given->hosts_for);
    rules->host_tags = (struct bytes){at, 0};
    for (uint32_t i = 0; i < tag_count; i++)
        rules->host_tags.size += move_texts(&at, texts_one(spec->node_tags[i])).size;
    rules->given.ping_key = (struct bytes){NULL, 0}; /* a secret that the scheduler does not need */
    rules->given.hook_scope = (struct bytes){NULL, 0};
    rules->calendars_version = 0;
    return STATUS_OK;
}

static void leave_notifiers(struct scheduler *s, const struct rules *rules)
{
    struct rules **at = &s->notifiers;
    while (*at != NULL && *at != rules)
        at = &(*at)->next_notifier;
    if (*at != NULL)
        *at = rules->next_notifier;
}

bool job_sends_messages(const struct job *job)
{
    return job != NULL && job->rules != NULL && job->rules->given.tells != 0;
}

void rules_free(struct scheduler *s, struct job *job)
{
    if (job->rules == NULL)
        return;
    leave_notifiers(s, job->rules);
    heap_remove(&s->silences, &job->rules->silence);
    free(job->rules->texts);
    free(job->rules->needs);
    free(job->rules);
    job->rules = NULL;
}

bool scheduler_has_notifier(const struct scheduler *s, const char *name)
{
    const struct rules *rules = s->notifiers;
    while (rules != NULL && strcmp(rules->name + sizeof NOTIFIER_PREFIX - 1, name) != 0)
        rules = rules->next_notifier;
    return rules != NULL;
}

/* Each new command has stays_by_default, which its demand carries. That alone is not worth the memory of the rules. */
static bool needs_rules(const struct job_spec *spec)
{
    if (spec_has_business_days(spec))
        return true; /* for the move marks */
    if (!spec->rules.stays_by_default)
        return job_rules_are_used(&spec->rules);

    struct job_rules others = spec->rules;
    others.stays_by_default = 0;
    return job_rules_are_used(&others);
}

enum status rules_set(struct scheduler *s, struct job *job, const struct job_spec *spec)
{
    if (!needs_rules(spec)) {
        rules_free(s, job);
        return STATUS_OK;
    }
    s->has_watched_jobs |= spec->rules.watched != 0;
    struct rules *rules = job->rules != NULL ? job->rules : calloc(1, sizeof *rules);
    if (rules == NULL || copy_rules(rules, spec) != STATUS_OK) {
        if (job->rules == NULL)
            free(rules);
        return STATUS_NO_MEMORY;
    }
    job->rules = rules;
    rules->job = job;
    rules->search.seen = 0;
    free(rules->needs);
    rules->needs = NULL;
    rules->id = spec->id;
    memcpy(rules->name, spec->name, sizeof rules->name);
    leave_notifiers(s, rules);
    if (spec->rules.tells != 0) {
        rules->next_notifier = s->notifiers;
        s->notifiers = rules;
        if (spec->rules.report_days > 0 && watched_need(s, job->serial) == NULL)
            return STATUS_NO_MEMORY;
        watched_all_changed(s);
    }
    return STATUS_OK;
}

bool rules_next_due_time(const struct job *job, int64_t from_ms, int64_t *ret_ms)
{
    const struct job_rules *given = &job->rules->given;
    int64_t next_ms;
    if (given->start_ms > 0 && from_ms < given->start_ms - 1)
        from_ms = given->start_ms - 1;
    if (!schedule_next(job->schedule, from_ms, &next_ms) || (given->end_ms > 0 && next_ms >= given->end_ms))
        return false;
    *ret_ms = next_ms;
    return true;
}

bool rules_skip_refused(struct rules *rules, struct schedule_cursor *cursor, int64_t *due_time_ms)
{
    enum { STEPS_WORTH_KEEPING = 100 };
    struct long_search search = rules->searched;
    if (*due_time_ms < search.from_ms || *due_time_ms > search.until_ms) {
        const uint64_t steps_before = cursor->steps;
        search.from_ms = *due_time_ms;
        search.is_found =
            schedule_search_allowed(cursor, &rules->calendars, *due_time_ms - 1, &search.until_ms) == DUE_TIME_FOUND;
        if (!search.is_found) /* the next search comes long before the first due time that this one has not seen */
            search.until_ms -= (search.until_ms - search.from_ms) / 2;
        if (cursor->steps - steps_before >= STEPS_WORTH_KEEPING)
            rules->searched = search;
    }
    *due_time_ms = search.until_ms;
    return search.is_found && (rules->given.end_ms == 0 || *due_time_ms < rules->given.end_ms);
}

bool job_has_end(const struct job *job)
{
    return job->schedule != NULL &&
           (schedule_has_end(job->schedule) || (job->rules != NULL && job->rules->given.end_ms > 0));
}

bool job_has_ended(const struct job *job)
{
    return job->rules != NULL && job->next_ms == INT64_MAX && job_has_end(job) && !schedule_is_manual(job->schedule);
}

int64_t job_delay_ms(const struct scheduler *s, const struct job *job, int64_t due_time_ms)
{
    int64_t next_ms;
    if (job->rules == NULL || job->rules->given.jitter_ms == 0)
        return 0;
    if (job->rules->given.on_all_hosts)
        return 0; /* each host has its own */
    if (job->schedule == NULL || !job_next_due_time(job, due_time_ms, &next_ms))
        next_ms = INT64_MAX;
    if (job->rules->given.end_ms > 0 && job->rules->given.end_ms < next_ms)
        next_ms = job->rules->given.end_ms;
    next_ms = job_jitter_limit_ms(s, job, due_time_ms, next_ms);
    return due_time_jitter_ms(&job->rules->id, job->rules->given.jitter_ms, due_time_ms, next_ms);
}

/* --- open runs --- */

struct ruled_run *ruled_of(const struct scheduler *s, const struct run *run)
{
    return run->is_ruled ? map_get(&s->ruled, run->execution.bytes, sizeof run->execution.bytes) : NULL;
}

struct ruled_run *ruled_need(struct scheduler *s, struct run *run)
{
    struct ruled_run *ruled = ruled_of(s, run);
    if (ruled != NULL)
        return ruled;
    ruled = calloc(1, sizeof *ruled);
    if (ruled == NULL)
        return NULL;
    ruled->run = run;
    /* An edit can give the job its first rules, and no row comes then. Without rules, the run was on no hosts. */
    ruled->pending_starts = !run_is_under_way(run) && run->phase != PHASE_APPROVAL;
    run->is_ruled = map_put(&s->ruled, run->execution.bytes, sizeof run->execution.bytes, ruled, NULL) == STATUS_OK;
    if (run->is_ruled)
        return ruled;
    free(ruled);
    return NULL;
}

enum status ruled_follow(struct scheduler *s, struct run *run, const struct open_run *row)
{
    bool has_rules = run->job != NULL && (run->job->rules != NULL || job_counts_from_end(run->job));
    run->may_be_unlimited = run->job != NULL && (run->job->is_unlimited || row->job_version != run->job->version);
    run->is_old = run_is_old(row);
    const bool may_hang = run->may_be_unlimited && row->started_ms != 0;
    if (!has_rules && !may_hang && !run->is_ruled && row->extras.locks.size == 0)
        return STATUS_OK;
    struct ruled_run *ruled = ruled_need(s, run);
    if (ruled == NULL)
        return STATUS_NO_MEMORY;
    warning_watch(s, ruled);
    awaited_follow(s, ruled, row);
    hours_follow_row(s, ruled, row);
    return locks_follow(s, run, row->extras.locks);
}

void ruled_forget(struct scheduler *s, struct run *run)
{
    struct ruled_run *ruled = ruled_of(s, run);
    if (ruled == NULL)
        return;
    locks_free(s, run);
    awaited_follow(s, ruled, NULL);
    heap_remove(&s->warnings, &ruled->warning);
    heap_remove(&s->hour_reviews, &ruled->review);
    (void)map_remove(&s->ruled, run->execution.bytes, sizeof run->execution.bytes); /* it is freed here */
    free(ruled);
    run->is_ruled = false;
}

void ruled_clear(struct scheduler *s)
{
    uint32_t cursor = 0;
    struct ruled_run *ruled;
    while ((ruled = map_next(&s->ruled, &cursor)) != NULL) {
        free(ruled->locks);
        free(ruled);
    }
    map_deinit(&s->ruled);
    s->awaited = 0;
}

/* Counted from the due time. If the clock was set back since, the due time seems to lie ahead, and the creation counts.
 */
int64_t run_start_ms(const struct scheduler *s, const struct run *run)
{
    bool may_wait = run->job != NULL && run->trigger == TRIGGER_SCHEDULE && run->attempt == 0;
    int64_t delay_ms = may_wait ? job_delay_ms(s, run->job, run->scheduled_ms) : 0;
    if (delay_ms == 0)
        return INT64_MIN;
    int64_t by_due_time_ms = run->scheduled_ms + delay_ms + s->now.stamp_ahead_ms,
            latest_ms = run->created_ms + delay_ms;
    return by_due_time_ms < latest_ms ? by_due_time_ms : latest_ms;
}
