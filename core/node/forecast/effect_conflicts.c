/* Overlaps, waits for locks and missed deadlines that edits add or remove. All of them rest on usual durations. */
#include <stdio.h>

#include "node/forecast/effects_internal.h"

enum { WAIT_WARNS_MS = 60 * 1000 };

/* The edit that comes closest to a conflict of the job. `wait`: one that has a part in it. NULL: there is none. */
static struct forecast_edit *blame(const struct forecast_comparison *c, const struct forecast_job *job,
                                   const struct forecast_lock_wait *wait)
{
    const bool waits = wait != NULL && wait->lock != NULL;
    struct forecast_edit *const nearest[] = {job->member->edit, waits ? wait->holder->member->edit : NULL,
                                             waits ? wait->lock->edit : NULL, waits ? wait->holder->cause : NULL,
                                             job->cause};
    for (size_t i = 0; i < sizeof nearest / sizeof *nearest; i++)
        if (nearest[i] != NULL)
            return nearest[i];
    for (uint32_t i = 0; i < job->lock_count; i++)
        if (job->locks[i]->edit != NULL)
            return job->locks[i]->edit;
    return c->group_edit;
}

static const char *subject_of(const struct forecast_job *job, const struct forecast_edit *edit)
{
    return edit == job->member->edit ? "It" : job->name;
}

static const char *words_often(struct forecast_words *out, const struct forecast_comparison *c, uint64_t count)
{
    if (count > 1)
        (void)snprintf(out->text, sizeof out->text, " That happens %.100s.", WORDS(words_rate, c, count, "time"));
    return count == c->days                    ? " That happens each day."
           : count > 1 && count * 7 == c->days ? " That happens each week."
                                               : out->text;
}

void forecast_tell_overlap(struct forecast_comparison *c, struct forecast_pair job)
{
    const struct forecast_outcome *before = &job.before->outcome, *after = &job.after->outcome;
    struct forecast_edit *edit = blame(c, job.after, &after->wait);
    const int64_t usual_ms = forecast_job_takes_ms(job.after, after->first_skipped_ms, 1);
    const char *fate =
        job.after->concurrency == CONCURRENCY_REPLACE ? "replaced before their end" : "skipped as overlap";
    const bool is_worse = after->skipped > before->skipped + before->skipped / 10;
    if (edit == NULL || !job.after->is_visible || usual_ms < 0)
        return;
    if (is_worse)
        forecast_effect_add(c->edits, edit, "overlap", EFFECT_WARNS | EFFECT_ESTIMATES,
                            "%s usually takes %s, so about %s will be %s.", subject_of(job.after, edit),
                            WORDS(words_duration, usual_ms), WORDS(words_rate, c, after->skipped, "run"), fate);
    else if (before->skipped > 0 && after->skipped == 0 && after->due > 0)
        forecast_effect_add(c->edits, edit, "overlap", EFFECT_ESTIMATES,
                            "%s usually takes %s, so no run will be skipped any more.", subject_of(job.after, edit),
                            WORDS(words_duration, usual_ms));
}

static void tell_wait(struct forecast_comparison *c, const struct forecast_job *job, struct forecast_edit *edit)
{
    const struct forecast_lock_wait *wait = &job->outcome.wait;
    const unsigned flags = EFFECT_ESTIMATES | (wait->ms >= WAIT_WARNS_MS ? EFFECT_WARNS : 0);
    const bool is_holder = edit == wait->holder->member->edit && wait->holder != job;
    const char *when = WORDS(words_when, c, job, wait->due_ms), *often = WORDS(words_often, c, wait->count);
    if (!job->is_visible && is_holder)
        forecast_effect_add(c->edits, edit, "lock", flags,
                            "It will usually hold the lock \"%s\" when a job outside of your scope is due.",
                            wait->lock->name);
    else if (job->is_visible && is_holder)
        forecast_effect_add(c->edits, edit, "lock", flags,
                            "It will hold the lock \"%s\" when %s is due %s; %s would wait about %s.%s",
                            wait->lock->name, job->name, when, job->name, WORDS(words_duration, wait->ms), often);
    else if (job->is_visible)
        forecast_effect_add(c->edits, edit, "lock", flags,
                            "%s would wait about %s for the lock \"%s\" %s, behind %s.%s", subject_of(job, edit),
                            WORDS(words_duration, wait->ms), wait->lock->name, when,
                            wait->holder == job ? "its own earlier run" : words_name(wait->holder), often);
}

void forecast_tell_lock(struct forecast_comparison *c, struct forecast_pair job)
{
    const struct forecast_lock_wait *before = &job.before->outcome.wait, *after = &job.after->outcome.wait;
    const bool is_worse = after->count > before->count || after->ms > before->ms + WAIT_WARNS_MS;
    struct forecast_edit *edit = blame(c, job.after, after->count > 0 ? after : before);
    if (edit != NULL && is_worse)
        tell_wait(c, job.after, edit);
    else if (edit != NULL && before->count > 0 && after->count == 0 && job.after->outcome.due > 0 &&
             job.after->is_visible)
        forecast_effect_add(c->edits, edit, "lock", EFFECT_ESTIMATES,
                            "%s would not wait for the lock \"%s\" any more; it usually waits up to %s.",
                            subject_of(job.after, edit), before->lock->name, WORDS(words_duration, before->ms));
}

void forecast_tell_deadline(struct forecast_comparison *c, struct forecast_pair job)
{
    const struct forecast_miss *before = &job.before->outcome.miss, *after = &job.after->outcome.miss;
    const struct forecast_miss *miss = after->count > 0 ? after : before;
    if (miss->count == 0 || !job.after->is_visible)
        return;
    const bool is_by_step = miss->step->member->edit != NULL && job.after->member->edit == NULL;
    struct forecast_edit *edit = is_by_step ? miss->step->member->edit : blame(c, job.after, &miss->wait);
    if (edit == NULL)
        return;
    const char *subject = subject_of(job.after, edit), *when = WORDS(words_when, c, job.after, miss->deadline_ms);
    if (after->count > before->count && after->end_ms == NEVER)
        forecast_effect_add(c->edits, edit, "deadline", EFFECT_WARNS,
                            "%s would miss its deadline %s, because %s has disabled itself.%s", subject, when,
                            words_name(after->step), WORDS(words_often, c, after->count));
    else if (after->count > before->count)
        forecast_effect_add(c->edits, edit, "deadline", EFFECT_WARNS | EFFECT_ESTIMATES,
                            "%s would miss its deadline %s by about %s.%s", subject, when,
                            WORDS(words_duration, after->end_ms - after->deadline_ms),
                            WORDS(words_often, c, after->count));
    else if (after->count == 0 && job.after->deadline != 0 && job.after->outcome.due > 0)
        forecast_effect_add(c->edits, edit, "deadline", EFFECT_ESTIMATES,
                            "%s would meet its deadline, which it misses now by the usual durations.", subject);
}
