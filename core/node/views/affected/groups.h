/* The jobs that a change affects, grouped by the effect. A group counts all its jobs, and names the first ones. A job
 * outside of the reader's scope is neither named nor counted. Any thread. */
#ifndef CHRONOS_NODE_VIEWS_AFFECTED_GROUPS_H
#define CHRONOS_NODE_VIEWS_AFFECTED_GROUPS_H

#include "lib/base/json.h"
#include "model/scope.h"

enum { AFFECTED_NAMED_MAX = 100 };

/* The worst comes first. AffectedJobs in openapi.yaml describes each. */
enum job_effect {
    EFFECT_STOPS,
    EFFECT_LOSES_ALERTS,
    EFFECT_PAUSED,
    EFFECT_NEEDS_MACHINE,
    EFFECT_MAY_FAIL,
    EFFECT_SKIPS_MACHINE,
    EFFECT_MOVES,
    EFFECT_RUNS_ALONE,
    EFFECT_LEAVES_TEAM,
    EFFECT_COUNT,
};

struct affected_group {
    uint32_t count;
    char names[AFFECTED_NAMED_MAX][JOB_NAME_TEXT_SIZE];
};

/* Start with zeros and the scope. */
struct affected_jobs {
    const struct scope *scope;
    struct affected_group groups[EFFECT_COUNT];
};

void affected_jobs_add(struct affected_jobs *affected, struct state_view *view, const struct job_spec *job,
                       enum job_effect effect);
/* Writes an array of the groups that have jobs. It sorts their names. */
void affected_jobs_write(struct affected_jobs *affected, struct json_writer *w);

#endif
