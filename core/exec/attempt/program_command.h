/* Turns the run of an executor that is a program (lib/plugin/program.h) into a run of the shell executor.
 * No option of the job reaches the arguments or the environment: all of them are in the standard input. */
#ifndef CHRONOS_EXEC_ATTEMPT_PROGRAM_COMMAND_H
#define CHRONOS_EXEC_ATTEMPT_PROGRAM_COMMAND_H

#include "exec/attempt/attempts.h"
#include "lib/plugin/program.h"

enum { PROGRAM_PARAMS_MAX = 14 };

/* Marks the run of a program, because a supervisor has no description. The shell executor ignores it. */
#define PARAM_PROGRAM "$program"
#define PROGRAM_LAST_LINE "last_line"   /* its value for `error: last_line`; otherwise it is empty */
#define PROGRAM_WARNS "last_line_warns" /* the same with `warns_with_output` */
/* Marks a run of the executor `ssh`. Its value is the remote command if that is strict, and otherwise empty. */
#define PARAM_REMOTE "$remote"

/* A program that a dispatcher offers. */
struct offered_program {
    const struct program *program;
    struct plugin_params options; /* of the node */
    struct stat hashed;           /* see program_verify; only for the dispatcher's thread */
};

/* Start with zeros. */
struct program_command {
    struct chronos_param params[PROGRAM_PARAMS_MAX];
    uint32_t count;
    struct buffer input;
    char user[JOB_USER_SIZE]; /* of the job's team */
    char unsure_code[DECIMAL_TEXT_SIZE], grace_ms[DECIMAL_TEXT_SIZE];
};

/* Replaces the options of the run, which then borrows from `command`. Returns an ABI status code. */
must_use int32_t program_command_give(struct program_command *command, struct offered_program *offered,
                                      const struct attempt *attempt, struct chronos_run *run,
                                      struct chronos_error *err);
void program_command_deinit(struct program_command *command);

#endif
