/* The option `strict` of commands and pods: the command of an attempt gets its strict form (lib/shell/strict.h), its
 * output loses the notices of that form again, and its error says where it has failed. Any thread. */
#ifndef CHRONOS_EXEC_ATTEMPT_STRICT_RUN_H
#define CHRONOS_EXEC_ATTEMPT_STRICT_RUN_H

#include <cjson/cJSON.h>

#include "exec/attempt/attempts.h"

struct strict_run {
    struct chronos_run run;
    struct chronos_param *params; /* followed by the bytes for chronos_run.holds_secret */
    struct buffer command;
};

/* Whether a run of this bundled executor has the option. */
bool strict_run_is_wanted(const char *executor, const struct chronos_run *run);
/* Copies such a run into the zeroed *ret, without the option. Keeps the command in the attempt. Fails with
 * NO_MEMORY, or with TOO_LARGE for the command of a pod. */
must_use enum status strict_run_init(struct strict_run *ret, const struct chronos_run *run, struct attempt *attempt);
void strict_run_deinit(struct strict_run *strict); /* accepts a zeroed one */
/* Keeps a command to which the executor `ssh` gives its strict form. "": the command is not strict. */
void strict_run_note_remote(struct attempt *attempt, const char *command);

/* Whether a program has stopped the strict command of an ended attempt before its end. */
bool strict_run_has_skipped_work(const struct attempt *attempt);
/* Replaces the message of a failed attempt, if its command is strict and more is known than the exit code. */
void strict_run_describe_failure(struct attempt *attempt);

/* Does the same for an agent before 0.10.0, which gives the option another meaning: puts the strict form into the
 * config of a shell job, and removes the option. The errors of such runs name no line. False: out of memory. */
must_use bool strict_config_for_old_agent(cJSON *config, bool observes_guards);

#endif
