/* A run on all matching hosts: its counts, its grid, its outputs, and the wait for its end. Functions that return an
 * int report their error and return an exit code. */
#ifndef CHRONOS_CTL_COMMANDS_HOST_ROLLOUT_H
#define CHRONOS_CTL_COMMANDS_HOST_ROLLOUT_H

#include <signal.h>

#include "ctl/client/invocation.h"

/* --- rollout.c --- */

/* The member `hosts` of a run; NULL: the run is no rollout. */
const cJSON *rollout_counts(const cJSON *run);
/* It succeeded, but not on each host that it was for. */
bool rollout_was_missed(const cJSON *run);
/* "500 hosts: 480 success, 3 failed, 17 pending; paused" */
void rollout_append_counts(const cJSON *counts, struct buffer *out);
/* For `run get`: the grid, the largest groups of outputs, and the commands that help next. */
int rollout_describe(struct invocation *invocation, const cJSON *run);
/* A person has requested the run. A pause holds the hosts of all other runs. */
bool rollout_is_asked_for(const cJSON *run);
/* Asks the server for the job of this run; false also after an error. */
bool rollout_job_is_paused(struct invocation *invocation, const cJSON *run);
/* Whether the job runs on all its hosts; false also after an error, which it reports. */
bool rollout_is_used(struct invocation *invocation, const char *job);
/* After the end of a replay of failed hosts: names those that failed or were cancelled in `old`, and are not in it. */
void rollout_warn_of_left_out(struct invocation *invocation, const char *old, const char *replay);

/* Waits for the end of a rollout, or until *signal_caught (may be NULL) is not 0. Shows the counts meanwhile if
 * standard error is a terminal. *ret is the run at that time; free it with cJSON_Delete. */
int rollout_wait(struct invocation *invocation, const char *id, const volatile sig_atomic_t *signal_caught,
                 cJSON **ret);

/* --- outputs.c --- */

enum outputs_extent {
    OUTPUTS_BRIEF, /* a few requests and screens */
    OUTPUTS_WHOLE, /* also reads each output that the server has shortened or not grouped, up to 4 MiB of it */
};

/* *ret is an array of {count, hosts, status, reason, exit_code, error, output, output_truncated}, in which each host of
 * the rollout stands once. Hosts with equal results form a group; successes come first, then larger groups. Free it
 * with cJSON_Delete. */
int outputs_read(struct invocation *invocation, const cJSON *run, enum outputs_extent extent, cJSON **ret);
/* Appends each group: a heading with its hosts and result, then its indented output. */
void outputs_append(struct invocation *invocation, const cJSON *run, const cJSON *groups, enum outputs_extent extent);
/* Both of these. */
int outputs_show(struct invocation *invocation, const cJSON *run, enum outputs_extent extent);

#endif
