#include "node/views/affected/groups.h"

#include <stdlib.h>
#include <string.h>

static const char *const effect_names[EFFECT_COUNT] = {
    [EFFECT_STOPS] = "stops",
    [EFFECT_LOSES_ALERTS] = "loses_alerts",
    [EFFECT_PAUSED] = "paused",
    [EFFECT_NEEDS_MACHINE] = "needs_machine",
    [EFFECT_MAY_FAIL] = "may_fail",
    [EFFECT_SKIPS_MACHINE] = "skips_machine",
    [EFFECT_MOVES] = "moves",
    [EFFECT_RUNS_ALONE] = "runs_alone",
    [EFFECT_LEAVES_TEAM] = "leaves_team",
};

void affected_jobs_add(struct affected_jobs *affected, struct state_view *view, const struct job_spec *job,
                       enum job_effect effect)
{
    if (!scope_has_job(view, job->serial, affected->scope))
        return;

    struct affected_group *group = &affected->groups[effect];
    if (group->count < AFFECTED_NAMED_MAX)
        memcpy(group->names[group->count], job->name, sizeof job->name);
    group->count++;
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(a, b);
}

static void write_group(struct affected_group *group, const char *effect, struct json_writer *w)
{
    const uint32_t named = group->count < AFFECTED_NAMED_MAX ? group->count : AFFECTED_NAMED_MAX;
    qsort(group->names, named, sizeof *group->names, compare_names);

    json_object_begin(w);
    json_member_string(w, "effect", effect);
    json_member_int(w, "count", group->count);
    json_key(w, "jobs");
    json_array_begin(w);
    for (uint32_t i = 0; i < named; i++)
        json_string(w, group->names[i]);
    json_array_end(w);
    json_object_end(w);
}

void affected_jobs_write(struct affected_jobs *affected, struct json_writer *w)
{
    json_array_begin(w);
    for (int effect = 0; effect < EFFECT_COUNT; effect++)
        if (affected->groups[effect].count > 0)
            write_group(&affected->groups[effect], effect_names[effect], w);
    json_array_end(w);
}
