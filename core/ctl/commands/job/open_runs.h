/* Says what an action on a job does to its open runs, after the action. The functions report their errors. */
#ifndef CHRONOS_CTL_COMMANDS_JOB_OPEN_RUNS_H
#define CHRONOS_CTL_COMMANDS_JOB_OPEN_RUNS_H

#include "ctl/client/invocation.h"

/* `job`: the answer to an edit or to a disable. */
void open_runs_tell_of_change(struct invocation *invocation, const cJSON *job);
/* For a deletion. No list has the job afterwards, so read its runs before; `job` may be NULL. Free
 * them with cJSON_Delete. */
cJSON *open_runs_read(struct invocation *invocation, const cJSON *job);
void open_runs_tell_of_deletion(struct invocation *invocation, const cJSON *job, const cJSON *runs);
/* `pause`: the answer that created it. Says nothing if it has not begun. */
void open_runs_tell_of_pause(struct invocation *invocation, const cJSON *pause);

#endif
