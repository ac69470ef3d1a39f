/* A check is an attempt that takes the way of a run up to its executor: user, sandbox, agent.yaml, variables and
 * files. There, a probe (lib/sandbox/probe.h) replaces a command, and other executors need chronos/ext/check.h. */
#ifndef CHRONOS_EXEC_ATTEMPT_CHECK_CHECK_H
#define CHRONOS_EXEC_ATTEMPT_CHECK_CHECK_H

#include <chronos/executor.h>

#include "lib/base/json.h"
#include "state/command.h"

/* Both are sent to agents: append only. */
enum check_flags {
    CHECK_LOCAL = 1,            /* each check has it */
    CHECK_EXPLICIT = 2,         /* a person waits for it, and it may connect to the job's target */
    CHECK_FILES_MAY_APPEAR = 4, /* an earlier step runs first, or a path depends on a parameter */
    CHECK_SCRIPT_TIME = 8,      /* the text of CHECK_OK is the output of `wants_script_time` */
    CHECK_TELLS_PROGRAMS = 16,  /* the node knows the last two verdicts */
};
enum check_verdict {
    CHECK_UNANSWERED,
    CHECK_OK,
    CHECK_CANNOT_START,
    CHECK_UNKNOWN,
    /* Kinds of "unknown", for sightings.h. They concern the programs that an earlier step or command could supply. */
    CHECK_HAS_PROGRAMS,
    CHECK_LACKS_PROGRAM,
    CHECK_VERDICT_COUNT
};

enum { CHECK_TIMEOUT_MS = 10 * 1000 };

struct check_result {
    uint32_t verdict;           /* enum check_verdict */
    char text[ERROR_TEXT_SIZE]; /* masked; with the fix */
    bool is_rewritable;         /* only on a node: the text says that the jobs' user can rewrite a script */
};
typedef void (*check_done)(void *arg, const struct check_result *result);
struct check_result check_result_make(enum check_verdict verdict, const char *text);
struct check_result check_result_of(const struct run_report *report);

/* Whether one of these exit codes, a byte for each, stands for a program that does not start. */
bool check_faults_are_accepted(struct bytes skip_exit_codes);

/* --- a screening: one check for the commands of several jobs, with the user and the environment of the first --- */

enum { CHECK_SCREENED_MAX = 64 };
/* Appends a command to a list for run_values.used, which a check needs for nothing else. `cwd` may be NULL. */
void check_screening_add(struct buffer *list, uint32_t index, const char *cwd, const char *command);
/* A bit for each command that needs a check of its own. */
uint64_t check_screening_suspects(const struct check_result *result);

/* --- for the dispatcher and the verdict --- */

struct attempt;
/* Start with zeros. */
struct check_probe {
    struct buffer script;
    struct chronos_param *params;
    const char *remark; /* of the caller; see probe_subject */
};
bool check_lacks_shell(const struct chronos_run *run); /* the run has `argv`, and the machine has no /bin/sh */
/* Replaces the command of a run of the shell executor. The run borrows from `probe`. False: the script is too large,
 * or there is no memory. */
must_use bool check_probe_give(struct check_probe *probe, const struct attempt *attempt, struct chronos_run *run);
void check_probe_deinit(struct check_probe *probe);
/* In place of the verdict on a run. */
void check_judge(struct attempt *attempt);

#endif
