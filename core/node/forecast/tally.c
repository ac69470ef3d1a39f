/* Sums up the runs of all groups for each step of time, and keeps what the answer lists. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/crontab/entry.h"
#include "node/forecast/forecast_internal.h"

/* --- steps --- */

struct forecast_step *forecast_step_at(const struct forecast *f, int64_t at_ms)
{
    return at_ms >= f->from_ms && at_ms < f->until_ms ? &f->steps[(at_ms - f->from_ms) / f->step_ms] : NULL;
}

uint64_t forecast_due_in_step(const struct forecast *forecast, int64_t at_ms)
{
    const struct forecast_step *step = forecast_step_at(forecast, at_ms);
    return step != NULL ? step->runs + step->skipped : 0;
}

static void add_busy(struct forecast *f, int64_t start_ms, int64_t end_ms, bool is_frequent)
{
    const int64_t from_ms = later(start_ms, later(f->from_ms, f->now_ms)) - f->from_ms;
    const int64_t until_ms = earlier(end_ms, f->until_ms) - f->from_ms;
    if (from_ms >= until_ms)
        return;
    const int64_t first = from_ms / f->step_ms, last = (until_ms - 1) / f->step_ms;
    f->steps[first].busy_ms -= from_ms - first * f->step_ms;
    f->steps[first].spanning++;
    f->steps[last].spanning--;
    f->steps[last].busy_ms += until_ms - last * f->step_ms;
    if (!is_frequent)
        return;

    f->steps[first].frequent_busy_ms -= from_ms - first * f->step_ms;
    f->steps[first].frequent_spanning++;
    f->steps[last].frequent_spanning--;
    f->steps[last].frequent_busy_ms += until_ms - last * f->step_ms;
}

void forecast_tally_counted(struct forecast *f, int64_t first_ms, int64_t end_ms, uint64_t runs, uint64_t skipped,
                            int64_t each_ms)
{
    const uint64_t length_ms = (uint64_t)(end_ms - first_ms);
    uint64_t runs_before = 0, skipped_before = 0;
    for (int64_t at_ms = first_ms; at_ms < end_ms;) {
        struct forecast_step *step = forecast_step_at(f, at_ms);
        at_ms = earlier(end_ms, f->from_ms + (step - f->steps + 1) * f->step_ms);
        const uint64_t passed_ms = (uint64_t)(at_ms - first_ms);
        const uint64_t runs_until = at_ms == end_ms ? runs : (runs * passed_ms + length_ms - 1) / length_ms;
        const uint64_t skipped_until = at_ms == end_ms ? skipped : skipped * passed_ms / length_ms;
        step->runs += runs_until - runs_before;
        step->busy_ms += (int64_t)(runs_until - runs_before) * each_ms;
        step->frequent_runs += runs_until - runs_before;
        step->frequent_busy_ms += (int64_t)(runs_until - runs_before) * each_ms;
        step->skipped += skipped_until - skipped_before;
        runs_before = runs_until;
        skipped_before = skipped_until;
    }
}

/* --- the list of runs --- */

/* NULL: out of memory. */
static const struct forecast_subject *subject_of(struct forecast *f, struct forecast_job *job)
{
    if (job->subject != NULL)
        return job->subject;
    const size_t name_size = strlen(job->name) + 1;
    struct forecast_subject *subject = job->subject = malloc(sizeof *subject + name_size + strlen(job->place) + 1);
    f->lacks_memory |= subject == NULL;
    if (subject == NULL)
        return NULL;
    *subject = (struct forecast_subject){.next = f->subjects, .kind = job->kind, .needs_approval = job->needs_approval};
    id_format(job->member != NULL ? JOB_ID_PREFIX : CRON_ENTRY_PREFIX, &job->id, subject->id);
    strcpy(subject->name, job->name);
    subject->place = strcpy(subject->name + name_size, job->place);
    return f->subjects = subject;
}

static const char *keep_lock_name(struct forecast *f, const char *name)
{
    char *kept = map_get(&f->lock_names, name, strlen(name));
    if (kept != NULL ||
        ((kept = strdup(name)) != NULL && map_put(&f->lock_names, kept, strlen(kept), kept, NULL) == STATUS_OK))
        return kept;
    free(kept);
    f->lacks_memory = true;
    return NULL;
}

static int by_start(const void *first, const void *second)
{
    const struct forecast_item *a = first, *b = second;
    const int order = (a->start_ms > b->start_ms) - (a->start_ms < b->start_ms);
    const int by_name = order != 0 ? order : strcmp(a->subject->name, b->subject->name);
    return by_name != 0 ? by_name : (a->due_ms > b->due_ms) - (a->due_ms < b->due_ms);
}

void forecast_trim_items(struct forecast *f)
{
    if (f->item_count > 0)
        qsort(f->items, f->item_count, sizeof *f->items, by_start);
    if (f->item_count <= f->limit)
        return;
    f->item_count = f->limit;
    f->item_until_ms = f->items[f->limit - 1].start_ms;
}

void forecast_tally_run(struct forecast *f, struct forecast_job *job, struct forecast_job *source,
                        struct forecast_item item)
{
    struct forecast_step *step = item.start_ms >= f->now_ms ? forecast_step_at(f, item.start_ms) : NULL;
    if (step != NULL)
        step->runs += item.sets;
    if (step != NULL && job->is_frequent)
        step->frequent_runs += item.sets;
    if (item.end_ms != 0)
        add_busy(f, item.start_ms, item.end_ms, job->is_frequent);
    const bool is_open_then = item.start_ms < f->until_ms && later(item.end_ms, f->now_ms + 1) > f->from_ms;
    if (job->is_frequent || (step == NULL && !is_open_then))
        return;
    f->listable++;
    if (f->limit == 0 || item.start_ms > f->item_until_ms || (item.subject = subject_of(f, job)) == NULL)
        return;
    item.source = source != NULL && source->is_visible ? subject_of(f, source) : NULL;
    item.lock = item.lock != NULL ? keep_lock_name(f, item.lock) : NULL;
    if (!ARRAY_RESERVE(&f->items, &f->item_capacity, f->item_count + 1)) {
        f->lacks_memory = true;
        return;
    }
    f->items[f->item_count++] = item;
    if (f->item_count > 2 * f->limit)
        forecast_trim_items(f);
}

/* --- what a whole job adds --- */

/* The text names no time, because each client shows times in its own zone. */
__attribute__((format(printf, 6, 7))) static void add_conflict(struct forecast *f, struct forecast_job *job,
                                                               enum conflict_kind kind, uint64_t count, int64_t at_ms,
                                                               const char *format, ...)
{
    struct buffer text;
    va_list arguments;
    buffer_init(&text, ERROR_TEXT_SIZE * 4);
    va_start(arguments, format);
    buffer_vappendf(&text, format, arguments);
    va_end(arguments);
    const struct forecast_conflict conflict = {subject_of(f, job), kind, count, at_ms, buffer_steal(&text, NULL)};
    if (conflict.subject != NULL && conflict.text != NULL &&
        ARRAY_RESERVE(&f->conflicts, &f->conflict_capacity, f->conflict_count + 1)) {
        f->conflicts[f->conflict_count++] = conflict;
        return;
    }
    free(conflict.text);
    f->lacks_memory = true;
}

static void add_miss(struct forecast *f, struct forecast_job *job)
{
    const struct forecast_miss *miss = &job->outcome.miss;
    struct forecast_words wait = {""};
    if (miss->wait.lock != NULL && miss->wait.holder->is_visible)
        (void)snprintf(wait.text, sizeof wait.text, ", after a wait for %s", miss->wait.holder->name);
    if (miss->end_ms == NEVER)
        add_conflict(f, job, CONFLICT_DEADLINE, miss->count, miss->deadline_ms,
                     "would miss its deadline, because %s has disabled itself", words_name(miss->step));
    else
        add_conflict(f, job, CONFLICT_DEADLINE, miss->count, miss->deadline_ms, "would miss its deadline by about %s%s",
                     WORDS(words_duration, miss->end_ms - miss->deadline_ms), wait.text);
}

void forecast_tally_job(struct forecast *f, struct forecast_job *job)
{
    const struct forecast_outcome *outcome = &job->outcome;
    const int64_t usual_ms = forecast_job_takes_ms(job, later(f->from_ms, f->now_ms), 1);
    f->jobs += outcome->runs > 0;
    f->unknown_durations += outcome->runs > 0 && usual_ms < 0;
    if (f->limit == 0)
        return;
    if (job->is_frequent && outcome->runs > 0) {
        if (subject_of(f, job) != NULL && ARRAY_RESERVE(&f->frequent, &f->frequent_capacity, f->frequent_count + 1))
            f->frequent[f->frequent_count++] =
                (struct forecast_frequent){job->subject, outcome->runs, usual_ms, outcome->is_estimate};
        else
            f->lacks_memory = true;
    }
    const int64_t delay_ms = outcome->due > 0 ? forecast_alert_delay_ms(job, f->now_ms) : 0;
    if (delay_ms > 0)
        add_conflict(f, job, CONFLICT_ALERT_DELAY, 1, outcome->first_ms, ALERT_DELAY_WORDS,
                     WORDS(words_duration, delay_ms));
    if (outcome->miss.count > 0)
        add_miss(f, job);
    if (outcome->wait.count > 0)
        add_conflict(f, job, CONFLICT_LOCK, outcome->wait.count, outcome->wait.due_ms,
                     "would wait about %s for the lock \"%s\", behind %s", WORDS(words_duration, outcome->wait.ms),
                     outcome->wait.lock->name,
                     outcome->wait.holder == job ? "its own earlier run" : words_name(outcome->wait.holder));
    if (outcome->skipped > 0 && usual_ms >= 0)
        add_conflict(f, job, CONFLICT_OVERLAP, outcome->skipped, outcome->first_skipped_ms,
                     "usually takes %s, so runs would be %s", WORDS(words_duration, usual_ms),
                     job->concurrency == CONCURRENCY_REPLACE ? "replaced" : "skipped as overlap");
}
