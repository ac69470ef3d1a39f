/* Says which jobs of a plan will run for each item of a list, and which jobs will gather the items. */
#include <stdio.h>

#include "node/forecast/effects_internal.h"

static const struct forecast_member *member_of(const struct forecast_job *job)
{
    return job != NULL ? job->member : NULL;
}

/* Returns the job with `each` whose items this job gathers, or NULL. */
static const struct forecast_job *find_gathered(const struct forecast_job *job)
{
    for (uint32_t i = 0; job->gathers && i < job->parent_count; i++)
        if (job->parents[i].parent->fan_out != NULL)
            return job->parents[i].parent->fan_out;
    return NULL;
}

static bool keeps_role(struct forecast_pair job)
{
    const bool keeps_places = job.after->fan_out == NULL || job.before->sets_at_once == job.after->sets_at_once;
    return job.before->exists && job.before->gathers == job.after->gathers && keeps_places &&
           member_of(job.before->fan_out) == member_of(job.after->fan_out) &&
           member_of(find_gathered(job.before)) == member_of(find_gathered(job.after));
}

static void tell_places(struct forecast_comparison *c, const struct forecast_job *job, const char *subject)
{
    if (job->sets_at_once > 1)
        forecast_effect_add(c->edits, job->cause, "items", 0, "%s runs up to %u items at once.", subject,
                            job->sets_at_once);
    else if (job->fan_out == job)
        forecast_effect_add(c->edits, job->cause, "items", 0, "%s runs one item at a time.", subject);
    else
        forecast_effect_add(c->edits, job->cause, "items", 0,
                            "%s runs one item at a time; to run more, give it concurrency: allow and max_concurrent.",
                            subject);
}

static void tell_memory(struct forecast_comparison *c, struct forecast_pair job)
{
    const struct forecast_job *after = job.after;
    const bool had_memory = job.before->exists && job.before->remembers != 0;
    if (had_memory && after->exists && after->remembers != job.before->remembers)
        forecast_effect_add(c->edits, after->cause, "items", EFFECT_WARNS,
                            "It forgets which items it has started, so those that are still listed start again.");
    else if (!had_memory && after->remembers != 0)
        forecast_effect_add(c->edits, after->cause, "items", 0,
                            "It starts each item once, and all items of its first list are new.");
}

void forecast_tell_items(struct forecast_comparison *c, struct forecast_pair job)
{
    const struct forecast_job *after = job.after, *gathered = find_gathered(after);
    struct forecast_edit *edit = after->cause;
    if (edit == NULL || !after->is_visible)
        return;
    tell_memory(c, job);
    if (keeps_role(job))
        return;

    const bool has_new_list = member_of(job.before->fan_out) != member_of(after->fan_out);
    const char *subject = after->member->edit != NULL ? "It" : after->name;
    if (after->fan_out == after)
        forecast_effect_add(c->edits, edit, "items", 0, "%s runs once for each item of its list.", subject);
    else if (after->fan_out != NULL)
        forecast_effect_add(c->edits, edit, "items", job.before->exists && has_new_list ? EFFECT_WARNS : 0,
                            "%s runs once for each item of %s; to run it once after all items, give it gather: true.",
                            subject, words_name(after->fan_out));
    else if (gathered != NULL)
        forecast_effect_add(c->edits, edit, "items", 0, "%s runs once, after all items of %s.", subject,
                            words_name(gathered));
    else if (after->gathers)
        forecast_effect_add(c->edits, edit, "items", EFFECT_WARNS,
                            "%s has gather: true, but none of its parents runs for each item.", subject);
    else if (job.before->fan_out != NULL)
        forecast_effect_add(c->edits, edit, "items", 0, "%s runs once, and no longer for each item.", subject);

    if (after->fan_out != NULL)
        tell_places(c, after, subject);
}
