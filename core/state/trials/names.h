/* The name of a trial's temporary job (trials.h), such as "backup:trial-4k2m9x0q". Pure. */
#ifndef CHRONOS_STATE_TRIALS_NAMES_H
#define CHRONOS_STATE_TRIALS_NAMES_H

#include <string.h>

#include "state/rows/record.h"

#define TRIAL_INFIX ":trial-" /* no user can give a name with a colon */

static inline bool job_name_is_trial(const char *name)
{
    return strstr(name, TRIAL_INFIX) != NULL && strncmp(name, NOTIFIER_PREFIX, strlen(NOTIFIER_PREFIX)) != 0;
}

static inline bool text_names_trial(struct bytes text)
{
    return text.size > 0 && memmem(text.data, text.size, TRIAL_INFIX, strlen(TRIAL_INFIX)) != NULL;
}

/* The size of a job's name without the suffix of a trial. */
static inline size_t job_name_plain_size(const char *name)
{
    return job_name_is_trial(name) ? strcspn(name, ":") : strlen(name);
}

#endif
