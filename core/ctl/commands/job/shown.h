/* The state of a job in tables. The node decides it (node/views/shown_state.h); these functions only read it. */
#ifndef CHRONOS_CTL_COMMANDS_JOB_SHOWN_H
#define CHRONOS_CTL_COMMANDS_JOB_SHOWN_H

#include "ctl/terminal/show.h"

struct shown_health {
    const char *state;  /* "cannot_start"; borrowed */
    char word[48];      /* "cannot start" */
    const char *reason; /* borrowed; may be "" */
    enum cell_style style;
};
/* `health` is that field of a job or a notifier. */
struct shown_health shown_health_of(const cJSON *health);

/* "running", "waiting", or NULL if the job has no open run. */
const char *shown_activity_of(const cJSON *job);

#endif
