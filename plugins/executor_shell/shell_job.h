/* Checks the parameters of a job and packs them for the guardian. */
#ifndef EXECUTOR_SHELL_SHELL_JOB_H
#define EXECUTOR_SHELL_SHELL_JOB_H

#include <stdbool.h>
#include <sys/types.h>

#include <chronos/plugin.h>

#include "../run_outputs.h"
#include "run_as.h"
#include "syslog_writer.h"

enum { EXIT_CODE_COUNT = 256 };

/* A set of exit codes. */
struct exit_codes {
    uint8_t bits[EXIT_CODE_COUNT / 8];
    bool given; /* the job names at least one */
};

struct shell_job {
    struct exit_codes success, retry;
    int kill_signal;
    char *spec; /* struct guardian_spec and its strings */
    size_t spec_size;
    char *stdin_text; /* NULL: /dev/null */
    size_t stdin_size;
    struct run_outputs outputs;
    char long_variable[65]; /* of `env`: it has got a value that is near the limit; "": none has */
    bool has_long_input;    /* it is the program of an executor, and its input is near the limit */
    bool is_separate;       /* option `streams` is "separate" */
    bool to_syslog;
    bool is_as_cron;             /* it runs outside the sandbox */
    char name[SYSLOG_NAME_SIZE]; /* the job's name */
    char user[64], group[64];    /* options of the job; "": not set */
    char home[256];              /* the user's home, for messages; cut */
    char program[64];            /* for messages: "/bin/sh" or the first argument, cut */
};

/* The user of jobs, found once at create: jobs get it as HOME, USER and LOGNAME. */
struct shell_user {
    char home[256];
    char name[64];
};
void shell_user_init(struct shell_user *user, uid_t uid);

enum { JOB_DEFAULTS_MAX = 16 };

/* Settings that this node adds to each job. */
struct shell_node {
    struct shell_user user;
    struct run_rules *rules;                         /* NULL: shell_job_check accepts each user, group and limit */
    struct chronos_param defaults[JOB_DEFAULTS_MAX]; /* for jobs that do not set these options */
    uint32_t default_count;
    /* NULL: the host does not provide it, and jobs start with the guardian's values. */
    const struct chronos_process_start *start;
};

/* Checks a job's parameters alone, without any other data. INVALID with a message. [pool] */
int32_t shell_job_check(const struct shell_node *node, const struct chronos_run *run, struct chronos_error *err);

/* Prepares one attempt with its own memory; free it with shell_job_deinit. INVALID, TOOBIG or NOMEM. */
int32_t shell_job_init(struct shell_job *job, const struct shell_node *node, const struct chronos_run *run,
                       struct chronos_error *err);
void shell_job_deinit(struct shell_job *job); /* accepts a zeroed one */

bool exit_codes_have(const struct exit_codes *codes, int code);
bool shell_job_exit_is_success(const struct shell_job *job, int exit_code);
/* The enum chronos_retry for a failed run; exit_code is -1 after a signal. */
int32_t shell_job_retry(const struct shell_job *job, int exit_code);

#endif
