/* What the parser of jobs asks of the node. chronosctl has that parser too, but no runner. So the parser calls the
 * runner only through this table. */
#ifndef CHRONOS_MODEL_QUESTIONS_H
#define CHRONOS_MODEL_QUESTIONS_H

#include <string.h>

#include <cjson/cJSON.h>

#include "lib/plugin/registry.h"
#include "lib/sandbox/obstacles.h"
#include "state/command.h"

struct runner;

/* Whether the executor runs commands as children of this node. */
static inline bool executor_runs_commands(const struct plugin_component *executor)
{
    return executor != NULL && executor->shorthand != NULL && strcmp(executor->shorthand, "command") == 0;
}

/* The functions runner_health, runner_detaches and runner_find_obstacles. */
struct runner_questions {
    const char *(*health)(const struct runner *runner, const char *executor, char reason[RUN_ERROR_MAX + 1]);
    bool (*detaches)(const struct runner *runner, const char *executor);
    const struct sandbox *(*find_obstacles)(const struct runner *runner, const struct job_spec *spec, const cJSON *tags,
                                            const cJSON *config, struct obstacles *obstacles);
};

/* The table is the first member of a runner. */
static inline const struct runner_questions *runner_questions(const struct runner *runner)
{
    return (const void *)runner;
}

#endif
