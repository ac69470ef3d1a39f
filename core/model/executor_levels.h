/* The options of bundled executors that nodes below feature level 9 would refuse at each run. Pure. */
#ifndef CHRONOS_MODEL_EXECUTOR_LEVELS_H
#define CHRONOS_MODEL_EXECUTOR_LEVELS_H

#include "lib/options/schema.h"

/* Reports each such option of a job's config while the cluster is below that level. */
void executor_check_level(const char *executor, const cJSON *config, uint32_t level, plugin_problem_report report,
                          void *arg);

#endif
