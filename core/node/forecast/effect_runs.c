/* How often an edited job will run, and which other jobs gain or lose runs. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/schedule/count.h"
#include "node/forecast/effects_internal.h"

enum { SURPRISING_FACTOR = 10 /* between the runs before and after an edit */, PARENTS_SEARCHED_MAX = 100 };

/* --- rates --- */

static bool differ_greatly(uint64_t before, uint64_t after)
{
    return before > 0 && (after >= SURPRISING_FACTOR * before || before >= SURPRISING_FACTOR * after);
}

struct rate_unit {
    uint64_t days;
    bool is_rounded;
    const char *words;
};

/* The shortest time in which both counts are whole numbers, or large ones. */
static struct rate_unit unit_for(const struct forecast_comparison *c, uint64_t a, uint64_t b)
{
    const uint64_t weeks = c->days / 7, many = 10 * c->days;
    if (a % c->days == 0 && b % c->days == 0)
        return (struct rate_unit){1, false, "a day"};
    if (a % weeks == 0 && b % weeks == 0 && (a + b) / weeks < 1000)
        return (struct rate_unit){7, false, "a week"};
    if ((a % c->days == 0 || a >= many) && (b % c->days == 0 || b >= many))
        return (struct rate_unit){1, true, "a day"};
    return (struct rate_unit){c->days, false, weeks > 1 ? "in the next 4 weeks" : "in the next week"};
}

static uint64_t in_unit(const struct forecast_comparison *c, struct rate_unit unit, uint64_t count)
{
    return (count * unit.days + c->days / 2) / c->days;
}

const char *words_rate(struct forecast_words *out, const struct forecast_comparison *c, uint64_t count,
                       const char *noun)
{
    const struct rate_unit unit = unit_for(c, count, 0);
    (void)snprintf(out->text, sizeof out->text, "%.100s %s", WORDS(words_count, in_unit(c, unit, count), noun),
                   unit.words);
    return out->text;
}

const char *words_when(struct forecast_words *out, const struct forecast_comparison *c, const struct forecast_job *job,
                       int64_t at_ms)
{
    const bool is_estimate = !forecast_job_has_schedule(job) || at_ms % 1000 != 0;
    return words_time(out, is_estimate ? (at_ms + MINUTE_MS / 2) / MINUTE_MS * MINUTE_MS : at_ms,
                      forecast_job_zone(job, NULL), c->now_ms);
}

/* Searches the job and those above it for `only_new`. Joins multiply the ways up, so *left limits the search. */
static const struct forecast_job *search_only_new(const struct forecast_job *job, uint32_t *left)
{
    if (job->remembers != 0)
        return job;

    const struct forecast_job *found = NULL;
    const bool has_only_parents = job->is_ordered && !forecast_job_has_schedule(job);
    const uint32_t parent_count = has_only_parents ? job->parent_count : 0;
    for (uint32_t i = 0; i < parent_count && found == NULL && *left != 0; i++) {
        --*left;
        found = search_only_new(job->parents[i].parent, left);
    }
    return found;
}

/* Returns the step with `only_new` whose items start this job, or NULL. The simulation gives each list one new item, so
 * its count of the runs of such a job means nothing. */
static const struct forecast_job *find_only_new(const struct forecast_job *job)
{
    uint32_t left = PARENTS_SEARCHED_MAX;
    return search_only_new(job, &left);
}

/* --- the edited job --- */

/* The first due time that bounds and calendars allow; NEVER: there is none. */
static int64_t find_allowed(const struct forecast_job *job, int64_t from_ms)
{
    int64_t at_ms;
    const bool has_one =
        schedule_next_allowed(job->schedule, &job->calendars, later(from_ms, job->start_ms - 1), &at_ms);
    return has_one && at_ms < job->end_ms ? at_ms : NEVER;
}

static const char *why_never(const struct forecast_comparison *c, const struct forecast_job *job)
{
    return forecast_job_next(job, c->now_ms) == NEVER ? "its schedule has no due time left"
                                                      : "its calendars leave out each due time";
}

static void tell_no_runs(struct forecast_comparison *c, struct forecast_pair job)
{
    struct forecast_job *after = job.after;
    struct forecast_edit *edit = after->member->edit;
    const uint64_t lost = job.before->outcome.due;
    const char *span = c->days > 7 ? "4 weeks" : "week";
    const bool has_schedule = forecast_job_has_schedule(after);
    const int64_t first_ms = has_schedule ? find_allowed(after, c->now_ms) : NEVER;
    char was[PLACE_SIZE] = "";
    if (lost > 0 && find_only_new(job.before) == NULL)
        (void)snprintf(was, sizeof was, " It had %.100s.", WORDS(words_rate, c, lost, "run"));
    if (!after->is_enabled)
        forecast_effect_add(c->edits, edit, "runs", 0, "It is disabled, so it runs only when it is triggered.%s", was);
    else if (first_ms != NEVER && first_ms <= c->now_ms + (int64_t)c->days * DAY_MS)
        forecast_effect_add(c->edits, edit, "runs", lost > 0 ? EFFECT_WARNS : 0, "No run in the next %s, because %s.%s",
                            span, after->runs_left > 0 ? "it is paused" : "it has reached max_runs", was);
    else if (first_ms != NEVER)
        forecast_effect_add(c->edits, edit, "runs", lost > 1 ? EFFECT_WARNS : 0, "The first run is %s.%s",
                            WORDS(words_when, c, after, first_ms), was);
    else if (has_schedule && after->parent_count == 0)
        forecast_effect_add(c->edits, edit, "never", EFFECT_WARNS, "It will never run: %s.%s", why_never(c, after),
                            was);
    else if (after->parent_count > 0)
        forecast_effect_add(c->edits, edit, "runs", lost > 0 ? EFFECT_WARNS : 0,
                            "No schedule starts it in the next %s, as long as the jobs before it succeed.%s", span,
                            was);
    else if (lost > 0)
        forecast_effect_add(c->edits, edit, "runs", EFFECT_WARNS, "No schedule starts it any more.%s", was);
}

static const char *words_first(struct forecast_words *out, const struct forecast_comparison *c,
                               const struct forecast_job *job)
{
    if (id_is_zero(&job->id) && job->schedule != NULL && schedule_has_picked(job->schedule))
        return "H picks the time when the job is created.";
    (void)snprintf(out->text, sizeof out->text, "The first is %s%.200s.",
                   forecast_job_has_schedule(job) ? "" : "expected ", WORDS(words_when, c, job, job->outcome.first_ms));
    return out->text;
}

static void tell_rate(struct forecast_comparison *c, struct forecast_pair job)
{
    const struct forecast_job *only_new = find_only_new(job.after);
    if (only_new != NULL) {
        forecast_effect_add(c->edits, job.after->member->edit, "runs", 0, "It runs only if %s has new items.",
                            only_new == job.after ? "its list" : words_name(only_new));
        return;
    }

    const bool had_rate = job.before->exists && find_only_new(job.before) == NULL;
    const uint64_t before = had_rate ? job.before->outcome.due : 0, after = job.after->outcome.due;
    const struct rate_unit unit = unit_for(c, before, after);
    const bool is_surprising = differ_greatly(before, after);
    const bool counts_from_end = job.after->schedule != NULL && schedule_after_ms(job.after->schedule) > 0;
    const bool is_estimate = counts_from_end || !forecast_job_has_schedule(job.after);
    const bool is_rounded = counts_from_end || (unit.is_rounded && after % c->days != 0);
    char was[PLACE_SIZE] = "";
    if (had_rate)
        (void)snprintf(was, sizeof was, before == after ? ", as before" : ", was %.50s",
                       WORDS(words_number, in_unit(c, unit, before)));
    forecast_effect_add(c->edits, job.after->member->edit, "runs",
                        (is_surprising ? EFFECT_WARNS : 0) | (is_estimate ? EFFECT_ESTIMATES : 0), "%s%s %s%s. %s",
                        is_rounded ? "About " : "", WORDS(words_count, in_unit(c, unit, after), "run"), unit.words, was,
                        WORDS(words_first, c, job.after));
}

/* The due times of the schedule alone, in the year from its next one. */
static uint64_t count_in_year(struct forecast_comparison *c, const struct forecast_job *job)
{
    int64_t first_ms;
    const bool has_rate =
        job->exists && job->schedule != NULL && forecast_job_has_schedule(job) && schedule_after_ms(job->schedule) == 0;
    if (!has_rate || !schedule_next(job->schedule, c->now_ms, &first_ms))
        return 0;

    const struct due_time_count counted = schedule_count(job->schedule, first_ms, first_ms + 365 * DAY_MS);
    c->model.work += counted.steps;
    return counted.count;
}

/* The simulated weeks say nothing about a job that is rare, seasonal, paused or disabled. */
static void tell_yearly_rate(struct forecast_comparison *c, struct forecast_pair job)
{
    const uint64_t had = job.before->outcome.due, has = job.after->outcome.due;
    const bool is_told = differ_greatly(had, has) && (has > 0 || (had > 1 && job.after->is_enabled));
    if (!job.before->exists || is_told)
        return;

    const uint64_t before = count_in_year(c, job.before), after = count_in_year(c, job.after);
    if (after > 0 && differ_greatly(before, after))
        forecast_effect_add(c->edits, job.after->member->edit, "runs", EFFECT_WARNS,
                            "Its schedule has %s a year, was %s.", WORDS(words_count, after, "due time"),
                            WORDS(words_number, before));
}

static void tell_duration(struct forecast_comparison *c, struct forecast_pair job, bool is_changed)
{
    const struct forecast_job *after = job.after;
    const int64_t usual_ms = forecast_job_takes_ms(after, c->now_ms, 1);
    const bool has_new_rules = after->lock_count > job.before->lock_count || after->deadline != job.before->deadline;
    if (usual_ms > after->timeout_ms && after->timeout_ms != job.before->timeout_ms)
        forecast_effect_add(c->edits, after->member->edit, "timeout", EFFECT_WARNS | EFFECT_ESTIMATES,
                            "It usually takes %s, so its timeout of %s would stop it.", WORDS(words_duration, usual_ms),
                            WORDS(words_duration, after->timeout_ms));
    else if (usual_ms < 0 && after->outcome.due > 0 && (is_changed || has_new_rules) &&
             (after->lock_count > 0 || after->deadline != 0))
        forecast_effect_add(c->edits, after->member->edit, after->lock_count > 0 ? "lock" : "deadline",
                            EFFECT_ESTIMATES,
                            "It has no usual duration yet, so this forecast assumes that it takes no time.");
}

void forecast_tell_runs(struct forecast_comparison *c, struct forecast_pair job, bool has_new_times)
{
    const struct forecast_outcome *before = &job.before->outcome;
    const bool is_changed = has_new_times || before->due != job.after->outcome.due;
    if (!job.after->exists && before->due > 0 && find_only_new(job.before) == NULL)
        forecast_effect_add(c->edits, job.after->member->edit, "runs", 0, "It has %s. The next would be %s.",
                            WORDS(words_rate, c, before->due, "run"),
                            WORDS(words_when, c, job.before, before->first_ms));
    if (!job.after->exists)
        return;
    if (is_changed && job.after->outcome.due == 0)
        tell_no_runs(c, job);
    else if (is_changed)
        tell_rate(c, job);
    if (has_new_times)
        tell_yearly_rate(c, job);
    tell_duration(c, job, is_changed);
}

/* --- other jobs --- */

static void note_first(const struct forecast_comparison *c, const struct forecast_job *job, int64_t at_ms, bool is_lost)
{
    struct forecast_reach *reach = &job->cause->reach;
    if (at_ms >= reach->first_ms)
        return;
    reach->first_ms = at_ms;
    (void)snprintf(reach->first, sizeof reach->first, " First, %.130s %s %.150s.", job->name,
                   is_lost ? "will not run" : "will run", WORDS(words_when, c, job, at_ms));
}

/* The due times that both versions of the calendars allow. It stops counting above `enough`. */
static uint64_t count_kept(struct forecast_comparison *c, struct forecast_pair job, int64_t until_ms, uint64_t enough)
{
    uint64_t kept = 0;
    for (int64_t at_ms = forecast_job_next(job.after, c->now_ms); at_ms < until_ms && kept <= enough;
         c->model.work += 2) {
        int64_t before_ms, after_ms;
        const bool was_out = forecast_job_leaves_out(job.before, NULL, at_ms, &before_ms);
        const bool is_out = forecast_job_leaves_out(job.after, NULL, at_ms, &after_ms);
        const int64_t end_ms = earlier(earlier(until_ms, at_ms + DAY_MS), earlier(before_ms, after_ms));
        if (!was_out && !is_out)
            kept += schedule_count(job.after->schedule, at_ms, end_ms).count * job.after->sets;
        at_ms = forecast_job_next(job.after, end_ms - 1);
    }
    return kept;
}

/* Holidays are far apart, so this compares a whole year. */
static void compare_calendars(struct forecast_comparison *c, struct forecast_pair job, uint64_t *lost, uint64_t *gained)
{
    const int64_t until_ms = c->now_ms + FORECAST_DAYS_MAX * DAY_MS;
    for (int64_t at_ms = forecast_job_next(job.after, c->now_ms), before_ms, after_ms; at_ms < until_ms;
         c->model.work += 2) {
        const bool was_out = forecast_job_leaves_out(job.before, NULL, at_ms, &before_ms);
        const bool is_out = forecast_job_leaves_out(job.after, NULL, at_ms, &after_ms);
        const int64_t end_ms = earlier(until_ms, earlier(before_ms, after_ms));
        if (was_out != is_out) {
            const struct due_time_count counted = schedule_count(job.after->schedule, at_ms, end_ms);
            *(is_out ? lost : gained) += counted.count * job.after->sets;
            c->model.work += counted.steps;
            note_first(c, job.after, at_ms, is_out);
        }
        at_ms = forecast_job_next(job.after, end_ms - 1);
    }
    if (*lost > 0 && find_allowed(job.after, c->now_ms) == NEVER)
        forecast_effect_add(c->edits, job.after->cause, "never", EFFECT_WARNS, "%s will never run: %s.",
                            job.after->name, why_never(c, job.after));
    else if (*lost + *gained > 0) {
        const uint64_t kept = count_kept(c, job, until_ms, (*lost + *gained) / (SURPRISING_FACTOR - 1));
        job.after->cause->reach.is_surprising |= differ_greatly(kept + *lost, kept + *gained);
    }
}

void forecast_note_reach(struct forecast_comparison *c, struct forecast_pair job)
{
    const struct forecast_job *after = job.after;
    const uint64_t had = job.before->outcome.due, has = after->outcome.due;
    uint64_t lost = 0, gained = 0;
    if (after->cause == NULL || !after->is_visible || !after->is_enabled)
        return;
    if (after->cause->is_job && (find_only_new(job.before) != NULL || find_only_new(after) != NULL))
        return;

    struct forecast_reach *reach = &after->cause->reach;
    if (after->cause->is_job || (!forecast_job_has_schedule(after) && after->uses_cause))
        *(had > has ? &lost : &gained) = had > has ? had - has : has - had;
    else if (after->uses_cause)
        compare_calendars(c, job, &lost, &gained);
    reach->users += after->uses_cause;
    reach->lost += lost;
    reach->gained += gained;
    if (lost + gained > 0)
        words_add_name(reach->names, reach->jobs++, after->name);
}

void forecast_tell_reach(struct forecast_comparison *c, struct forecast_edit *edit)
{
    const struct forecast_reach *reach = &edit->reach;
    const char *names = WORDS(words_names, reach->names, reach->jobs);
    const char *lost = edit->is_job ? WORDS(words_rate, c, reach->lost, "run") : WORDS(words_count, reach->lost, "run");
    const char *gained =
        edit->is_job ? WORDS(words_rate, c, reach->gained, "run") : WORDS(words_count, reach->gained, "run");
    const bool is_one = reach->jobs == 1;
    char change[2 * PLACE_SIZE];
    (void)snprintf(change, sizeof change, "%s%.100s%s%s%.100s",
                   reach->lost == 0 ? ""
                   : is_one         ? "loses "
                                    : "lose ",
                   reach->lost > 0 ? lost : "", reach->lost > 0 && reach->gained > 0 ? " and " : "",
                   reach->gained == 0 ? ""
                   : is_one           ? "gains "
                                      : "gain ",
                   reach->gained > 0 ? gained : "");
    if (reach->jobs > 0 && edit->is_job)
        forecast_effect_add(c->edits, edit, "steps", 0, "After it, %s %s%s.", names, is_one ? "" : "together ", change);
    else if (reach->jobs > 0)
        forecast_effect_add(c->edits, edit, "calendar", reach->is_surprising ? EFFECT_WARNS : 0,
                            "Within a year, %s%s %s.%s", edit->is_left_out ? "at least " : "", names, change,
                            reach->first);
    else if (reach->users > 0 && !edit->is_left_out)
        forecast_effect_add(c->edits, edit, "calendar", 0, "This changes no run of its %s within a year.",
                            WORDS(words_count, reach->users, "job"));
}
