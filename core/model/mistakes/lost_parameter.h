/* Finds out whether an edit of other jobs takes away a parameter that a job reads as a variable. Pure; any thread. */
#ifndef CHRONOS_MODEL_MISTAKES_LOST_PARAMETER_H
#define CHRONOS_MODEL_MISTAKES_LOST_PARAMETER_H

#include <cjson/cJSON.h>

#include "lib/base/value_reference.h"

#define PARAMETER_PREFIX "CHRONOS_PARAM_"

struct lost_parameter {
    char name[VALUE_REFERENCE_NAME_MAX + 1]; /* in small letters */
    bool is_needed; /* false: the job names the variable, but may have a default or never read it */
};

/* `job` is a stored document. Prefers a parameter that is needed. A job that ignores unknown_parameter has none. */
bool lost_parameter_find(const cJSON *job, bool (*is_lost)(void *arg, const char *name), void *arg,
                         struct lost_parameter *ret);

#endif
