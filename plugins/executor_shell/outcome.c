#include "outcome.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "../as_cron/as_cron_marks.h"
#include "../run_params.h"

static const char *cancel_text(int32_t reason)
{
    switch (reason) {
    case CHRONOS_CANCEL_USER:
        return "on request";
    case CHRONOS_CANCEL_TIMEOUT:
        return "its timeout ran out";
    case CHRONOS_CANCEL_REPLACED:
        return "a newer run replaces it";
    case CHRONOS_CANCEL_SHUTDOWN:
        return "the node stops";
    case CHRONOS_CANCEL_LEASE:
        return "the node lost its lease";
    case CHRONOS_CANCEL_DELETED:
        return "the job was deleted";
    default:
        return "by the host";
    }
}

static const char *signal_name(int number)
{
#define NAMED(name) [SIG##name] = #name
    static const char *const names[] = {
        NAMED(HUP),  NAMED(INT),  NAMED(QUIT), NAMED(ILL),  NAMED(TRAP),   NAMED(ABRT), NAMED(BUS),  NAMED(FPE),
        NAMED(KILL), NAMED(USR1), NAMED(SEGV), NAMED(USR2), NAMED(PIPE),   NAMED(ALRM), NAMED(TERM), NAMED(STKFLT),
        NAMED(XCPU), NAMED(XFSZ), NAMED(PROF), NAMED(POLL), NAMED(VTALRM), NAMED(PWR),  NAMED(SYS)};
#undef NAMED
    /* The others do not end a process, or have no name. */
    return (size_t)number < sizeof(names) / sizeof(names[0]) && names[number] != NULL ? names[number] : "?";
}

static void describe_exit(const struct run *run, char *out, size_t size)
{
    if (run->exit.term_signal != 0) {
        (void)snprintf(out, size, "ended by signal %d (SIG%s)", run->exit.term_signal,
                       signal_name(run->exit.term_signal));
    } else {
        (void)snprintf(out, size, "exited with code %d", run->exit.exit_code);
    }
}

/* Writes the size in the largest unit without a fraction, as the user may have written it. */
static void describe_size(uint64_t bytes, char *out, size_t size)
{
    static const char units[][4] = {"B", "KiB", "MiB", "GiB", "TiB"};
    size_t unit = 0;

    while (unit + 1 < sizeof(units) / sizeof(units[0]) && bytes != 0 && bytes % 1024 == 0) {
        bytes /= 1024;
        unit++;
    }
    (void)snprintf(out, size, "%llu%s", (unsigned long long)bytes, units[unit]);
}

/* Writes the limit that the run has reached as a clause for the end of the message, or "". */
static void describe_limit(const struct run *run, char *out, size_t size)
{
    struct guardian_spec spec;
    char memory[32];

    memcpy(&spec, run->job.spec, sizeof(spec));
    out[0] = '\0';
    if (run->exit.limit_met == RUN_LIMIT_MEMORY) {
        describe_size(spec.limits.memory_bytes, memory, sizeof(memory));
        (void)snprintf(out, size, ": the run reached its limit of memory, limits.memory: %s", memory);
    } else if (run->exit.limit_met == RUN_LIMIT_CPU) {
        (void)snprintf(out, size, ": the run reached its limit of processor time, limits.cpu: %g s",
                       (double)spec.limits.cpu_ms / 1000);
    } else if (run->exit.limit_met == RUN_LIMIT_PROCESSES) {
        (void)snprintf(out, size, "; the run reached its limit of processes, limits.processes: %llu",
                       (unsigned long long)spec.limits.processes);
    } else if (run->exit.exhausted != 0) {
        (void)snprintf(out, size, ": the service or the machine ran out of memory");
    }
}

struct chronos_result outcome_plain(int32_t outcome, int32_t retry, const char *message)
{
    return (struct chronos_result){.struct_size = sizeof(struct chronos_result),
                                   .outcome = outcome,
                                   .exit_code = -1,
                                   .retry = retry,
                                   .message = message};
}

static const char *job_cwd(const struct run *run)
{
    return run->job.spec + sizeof(struct guardian_spec);
}

/* Says what can hang between the fork and the exec of a command. */
static void describe_hung_start(const struct run *run, char message[MESSAGE_SIZE])
{
    const char *directory = job_cwd(run)[0] != '\0' ? job_cwd(run) : run->job.home;
    const char *login = run->job.is_as_cron ? "PAM (/etc/pam.d/chronos), the user database and " : "";

    if (directory[0] == '\0') { /* only the guardian looks this user up */
        (void)snprintf(
            message, MESSAGE_SIZE,
            "the command never started; check whether %sthe file systems of the home directory of \"%s\" and of "
            "its program respond",
            login, run->job.user);
        return;
    }
    (void)snprintf(message, MESSAGE_SIZE,
                   "the command never started; check whether %sthe file systems of its directory \"%.160s\" and of "
                   "its program respond",
                   login, directory);
}

struct chronos_result outcome_of_exit(const struct run *run, char message[MESSAGE_SIZE])
{
    char how[80], limit[160];
    struct chronos_result result = outcome_plain(CHRONOS_OUTCOME_FAILED, CHRONOS_RETRY_BY_OUTCOME, message);

    result.exit_code = run->exit.exit_code;
    result.term_signal = run->exit.term_signal;
    result.cpu_ns = run->exit.cpu_us * 1000;
    result.peak_memory_bytes = run->exit.peak_memory_bytes;
    describe_exit(run, how, sizeof(how));
    if (run->tree[0] != '\0' && run->was_cancelled_before_exec) {
        result.exit_code = -1; /* the command has not ended with it */
        result.term_signal = 0;
        result.outcome = CHRONOS_OUTCOME_CANCELLED;
        result.cause = CAUSE_HUNG;
        describe_hung_start(run, message);
    } else if (run->tree[0] != '\0') {
        result.outcome = CHRONOS_OUTCOME_CANCELLED;
        result.cause = CAUSE_HUNG;
        (void)snprintf(message, MESSAGE_SIZE, "processes at the timeout: %s", run->tree);
    } else if (run->exit.signalled != 0) {
        result.outcome = CHRONOS_OUTCOME_CANCELLED;
        (void)snprintf(message, MESSAGE_SIZE, "cancelled: %s; the process %s", cancel_text(run->cancel_reason), how);
    } else if (run->exit.term_signal == 0 && shell_job_exit_is_success(&run->job, run->exit.exit_code)) {
        result.outcome = CHRONOS_OUTCOME_SUCCESS;
        result.message = NULL;
    } else {
        result.retry = shell_job_retry(&run->job, run->exit.exit_code);
        describe_limit(run, limit, sizeof(limit));
        result.cause = limit[0] != '\0' ? CAUSE_LIMIT : NULL;
        (void)snprintf(message, MESSAGE_SIZE, "the process %s%s", how, limit);
    }
    return result;
}

static void describe_folder(const struct run *run, const char *why, char message[MESSAGE_SIZE])
{
    if (job_cwd(run)[0] != '\0') {
        (void)snprintf(message, MESSAGE_SIZE, "cannot enter the directory \"%.200s\": %s", job_cwd(run), why);
    } else if (run->job.is_as_cron || run->job.home[0] == '\0') { /* only the guardian looks this user up */
        (void)snprintf(message, MESSAGE_SIZE,
                       "cannot enter the home directory of \"%s\": %s; repair it, or give the job --cwd /",
                       run->job.user, why);
    } else {
        (void)snprintf(message, MESSAGE_SIZE,
                       "cannot enter \"%.200s\", the home of the user: %s; a job with cwd starts elsewhere",
                       run->job.home, why);
    }
}

static bool is_passing_error(int sys_errno)
{
    return sys_errno == EAGAIN || sys_errno == ENOMEM || sys_errno == EMFILE || sys_errno == ENFILE ||
           sys_errno == ETXTBSY || sys_errno == EIO || sys_errno == ESTALE || sys_errno == ENOSPC;
}

static void describe_user(const struct run *run, int sys_errno, const char *why, char message[MESSAGE_SIZE])
{
    if (sys_errno == ENOENT) {
        (void)snprintf(message, MESSAGE_SIZE, "there is no user \"%s\" on this node", run->job.user);
    } else if (sys_errno == EACCES) { /* the plugin has a newer configuration and accepted it */
        (void)snprintf(message, MESSAGE_SIZE,
                       "\"%s\" was not in executors.shell.allowed_users when the service started; restart the service",
                       run->job.user);
    } else {
        (void)snprintf(message, MESSAGE_SIZE, "cannot look up the user \"%s\": %s", run->job.user, why);
    }
}

static void describe_consent(const struct run *run, int sys_errno, char message[MESSAGE_SIZE])
{
    if (sys_errno != EACCES) {
        (void)snprintf(
            message, MESSAGE_SIZE, "the list of allowed users, /etc/chronos/users, cannot be used: %s",
            sys_errno == EPERM ? "only root may own and change the file and its directory" : strerror(sys_errno));
        return;
    }

    struct guardian_spec spec;
    memcpy(&spec, run->job.spec, sizeof(spec));
    run_as_describe_missing_consent(run->job.user, (spec.flags & GUARDIAN_INHERITED) != 0, message, MESSAGE_SIZE);
}

static void describe_session(const struct run *run, const char *why, char message[MESSAGE_SIZE])
{
    const ssize_t size = read(run->pipes[0].fd, message, MESSAGE_SIZE - 1);

    if (size > 0) {
        message[size] = '\0';
    } else {
        (void)snprintf(message, MESSAGE_SIZE, "cannot open a PAM session for \"%s\": %s", run->job.user, why);
    }
}

struct chronos_result outcome_of_refusal(const struct run *run, const struct guardian_report *report,
                                         char message[MESSAGE_SIZE])
{
    const char *why = strerror(report->sys_errno);

    if (report->stage == GUARDIAN_STAGE_CHDIR) {
        describe_folder(run, why, message);
    } else if (report->stage == GUARDIAN_STAGE_EXEC) {
        (void)snprintf(message, MESSAGE_SIZE, "cannot run \"%s\": %s", run->job.program, why);
    } else if (report->stage == GUARDIAN_STAGE_USER) {
        (void)snprintf(message, MESSAGE_SIZE, "cannot become the user that the job runs as: %s", why);
    } else if (report->stage == GUARDIAN_STAGE_USER_FIND) {
        describe_user(run, report->sys_errno, why, message);
    } else if (report->stage == GUARDIAN_STAGE_CONSENT) {
        describe_consent(run, report->sys_errno, message);
    } else if (report->stage == GUARDIAN_STAGE_SESSION) {
        describe_session(run, why, message);
    } else if (report->stage == GUARDIAN_STAGE_FORBIDDEN_USER) {
        (void)snprintf(
            message, MESSAGE_SIZE,
            "\"%s\" is the node's own user or an inherited root, which never run outside the sandbox; set the job's user to another one",
            run->job.user);
    } else if (report->stage == GUARDIAN_STAGE_GROUP) {
        (void)snprintf(message, MESSAGE_SIZE, "cannot run in the group \"%s\": %s", run->job.group,
                       report->sys_errno == ENOENT   ? "there is none on this node"
                       : report->sys_errno == EACCES ? "the user is not in it"
                                                     : why);
    } else if (report->stage == GUARDIAN_STAGE_LIMITS) {
        (void)snprintf(message, MESSAGE_SIZE, "cannot set the limits of the job: %s", why);
    } else if (report->stage == GUARDIAN_STAGE_NICE) {
        (void)snprintf(message, MESSAGE_SIZE, "cannot set the priority of the job (nice): %s", why);
    } else if (report->stage == GUARDIAN_STAGE_COMMAND) {
        (void)snprintf(message, MESSAGE_SIZE, "cannot write the command to a file for \"%s\" in %s: %s",
                       run->job.program,
                       run->job.is_as_cron ? "/run/chronos-commands" : "/run/chronos, /run, /tmp or /dev/shm", why);
    } else if (report->stage == GUARDIAN_STAGE_OUTPUTS) {
        (void)snprintf(message, MESSAGE_SIZE, "cannot make the file for outputs or an input file: %s", why);
    } else {
        (void)snprintf(message, MESSAGE_SIZE, "cannot start a process: %s", why);
    }

    struct chronos_result result =
        outcome_plain(CHRONOS_OUTCOME_FAILED,
                      is_passing_error(report->sys_errno) ? CHRONOS_RETRY_BY_OUTCOME : CHRONOS_RETRY_NO, message);
    if (report->stage == GUARDIAN_STAGE_CONSENT && report->sys_errno == EACCES) {
        result.cause = CAUSE_NO_CONSENT;
    }

    const bool has_used_path = report->stage == GUARDIAN_STAGE_CHDIR || report->stage == GUARDIAN_STAGE_EXEC;
    if (has_used_path && (report->sys_errno == ENOENT || report->sys_errno == ENOTDIR)) {
        result.cause = CAUSE_MISSING_PATH;
    }
    return result;
}

void outcome_warn_of_long_input(const struct run *run, struct chronos_result *result, char message[MESSAGE_SIZE])
{
    if (result->outcome != CHRONOS_OUTCOME_SUCCESS || result->cause != NULL) {
        return;
    }

    if (run->job.long_variable[0] != '\0') {
        (void)snprintf(message, MESSAGE_SIZE,
                       "env/%s has 80 %% or more of the 128 KiB that Linux allows a variable; move it to input_files",
                       run->job.long_variable);
    } else if (run->job.has_long_input) {
        (void)snprintf(
            message, MESSAGE_SIZE,
            "the input of the program has 80 %% of its limit of 8 MiB or more; give its options shorter values");
    } else {
        return;
    }
    result->message = message;
    result->cause = CHRONOS_CAUSE_WARNING;
}
