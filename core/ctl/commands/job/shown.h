/* The state of a job in tables. The node decides it (node/views/shown_state.h); these functions only read it. */
#ifndef CHRONOS_CTL_COMMANDS_JOB_SHOWN_H
#define CHRONOS_CTL_COMMANDS_JOB_SHOWN_H

#include "ctl/terminal/show.h"

struct shown_health {
    char word[48];      /* "cannot start"; "": the node sends no health */
    const char *reason; /* borrowed; may be "" */
    enum cell_style style;
};
/* `health` is that field of a job. Scripts get the released words, except that a job that cannot start is not "ok". */
struct shown_health shown_health_of(const cJSON *health, bool is_for_people);

/* "running", "waiting", or NULL if the job has no open run. */
const char *shown_activity_of(const cJSON *job);

#endif
