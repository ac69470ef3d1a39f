/* The shell executor's interface to the host. */
#include <assert.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <chronos/plugin.h>
#include <chronos/plugin_error.h>
#include <chronos/plugin_log.h>

#include "../bundled.h"
#include "shell_job.h"
#include "supervisor.h"

#define PACKAGED_JOBS_USER "chronos-jobs"
#define DEFAULT_SYSLOG "/dev/log" /* the socket of journald and of every syslogd */

struct shell {
    struct supervisor *supervisor;
    struct shell_node node;
};

static int32_t shell_validate(void *self, const struct chronos_run *run, struct chronos_error *err)
{
    const struct shell *shell = self;

    return shell_job_check(&shell->node, run, err);
}

static int32_t shell_start(void *self, const struct chronos_run *run, struct chronos_error *err)
{
    struct shell *shell = self;
    struct shell_job job = {0};
    int32_t status = shell_job_init(&job, &shell->node, run, err);

    if (status != CHRONOS_OK) {
        return status;
    }
    status = supervisor_start(shell->supervisor, run->run_token, &job, err);
    shell_job_deinit(&job);
    return status;
}

static void shell_cancel(void *self, uint64_t run_token, int32_t reason, uint64_t grace_ms)
{
    struct shell *shell = self;

    supervisor_cancel(shell->supervisor, run_token, reason, grace_ms);
}

/* Logs the user of jobs, because it decides what they can read. */
static void tell_user(const struct chronos_host *host, const struct shell_user *user, const struct keeper_link *keeper)
{
    const char *name = user->name;
    bool has_default = host->ops->config_string(host, "defaults.user", &name) == CHRONOS_OK;
    bool is_own = keeper->socket >= 0 || (has_default && strcmp(name, user->name) != 0);

    if (is_own) {
        plugin_log(host, CHRONOS_LOG_INFO, "jobs run as the user %s", name);
    } else {
        plugin_log(host, CHRONOS_LOG_WARN,
                   "jobs run as %s, the user of this node, and can read its data, keys and tokens (%s); with "
                   "auth.local_administrator each job is an administrator: see docs/operation/users-and-sandbox.md",
                   user->name, keeper->why);
    }
}

static void shell_destroy(void *self)
{
    struct shell *shell = self;

    supervisor_free(shell->supervisor);
    run_rules_free(shell->node.rules);
    free(shell);
}

/* The node's option `defaults.NAME` sets NAME for each job that does not. */
static void read_defaults(const struct chronos_host *host, struct shell_node *node)
{
    static const char *const keys[] = {"defaults.user",
                                       "defaults.group",
                                       "defaults.nice",
                                       "defaults.cwd",
                                       "defaults.umask",
                                       "defaults.limits.memory",
                                       "defaults.limits.cpu",
                                       "defaults.limits.open_files",
                                       "defaults.limits.processes",
                                       "defaults.syslog",
                                       "defaults.streams"};
    static_assert(sizeof(keys) / sizeof(keys[0]) <= JOB_DEFAULTS_MAX, "they fit");
    const char *text;

    for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
        if (host->ops->config_string(host, keys[i], &text) == CHRONOS_OK) {
            node->defaults[node->default_count++] = (struct chronos_param){
                .name = keys[i] + strlen("defaults."), .value = {.data = text, .size = strlen(text)}};
        }
    }
}

/* Checks the defaults at the start of the node, not at the first job. */
static int32_t check_defaults(const struct shell_node *node, struct chronos_error *err)
{
    const struct chronos_param command = {.name = "command", .value = {.data = ":", .size = 1}};
    const struct chronos_run run = {.struct_size = sizeof(run), .n_params = 1, .params = &command};
    struct chronos_error why = {.struct_size = sizeof(why)};
    int32_t status = shell_job_check(node, &run, &why);

    return status == CHRONOS_OK ? status : plugin_error(err, status, 0, "executors.shell.defaults.%s", why.msg);
}

/* The service always lets jobs run as this user. Only the service knows the user for sure; this is the one of the
 * packages. */
static bool is_jobs_user(const struct chronos_param *option, const struct keeper_link *keeper)
{
    const char *name = getenv("CHRONOS_JOBS_USER");

    return keeper->socket < 0 && strcmp(option->name, "user") == 0 &&
           strcmp(option->value.data, name == NULL ? PACKAGED_JOBS_USER : name) == 0;
}

/* Reports a problem of the last default of `node` alone. */
static void check_last_default(const struct shell_node *node, chronos_refuse refuse, void *arg)
{
    const struct chronos_param command = {.name = "command", .value = {.data = ":", .size = 1}};
    const struct chronos_run run = {.struct_size = sizeof(run), .n_params = 1, .params = &command};
    const char *name = node->defaults[node->default_count - 1].name;
    struct chronos_error err = {.struct_size = sizeof(err)};
    char option[64];
    size_t size = strlen(name);

    if (shell_job_check(node, &run, &err) == CHRONOS_OK || strncmp(err.msg, name, size) != 0 ||
        strncmp(err.msg + size, ": ", 2) != 0) {
        return;
    }
    (void)snprintf(option, sizeof(option), "defaults.%s", name);
    refuse(arg, option, err.msg + size + 2);
}

/* Checks each default alone, so that every wrong one is reported; but the group together with its user. */
static void shell_check(const struct chronos_host *host, chronos_refuse refuse, void *arg)
{
    struct shell_node all = {0}, one = {0};
    struct chronos_error err = {.struct_size = sizeof(err)};
    struct keeper_link keeper;

    if (keeper_link_init(&keeper, &err) != CHRONOS_OK || run_rules_new(host, &keeper, &one.rules, &err) != CHRONOS_OK) {
        return; /* not a problem of the configuration: create() reports it */
    }
    run_rules_suppose_rights(one.rules);
    read_defaults(host, &all);
    for (uint32_t i = 0; i < all.default_count; i++) {
        one.default_count = 0;
        if (strcmp(all.defaults[i].name, "group") == 0 && strcmp(all.defaults[0].name, "user") == 0) {
            one.defaults[one.default_count++] = all.defaults[0];
        }
        one.defaults[one.default_count++] = all.defaults[i];
        if (!is_jobs_user(&all.defaults[i], &keeper)) {
            check_last_default(&one, refuse, arg);
        }
    }
    run_rules_free(one.rules);
}

static int32_t init_node(const struct chronos_host *host, const struct keeper_link *keeper, struct shell_node *node,
                         struct chronos_error *err)
{
    int32_t status = run_rules_new(host, keeper, &node->rules, err);

    if (status != CHRONOS_OK) {
        return status;
    }
    shell_user_init(&node->user, keeper->socket >= 0 ? keeper->uid : getuid());
    node->start = host->ops->get_extension(host, CHRONOS_PROCESS_START);
    run_rules_tell_missing(node->rules, host);
    read_defaults(host, node);
    return check_defaults(node, err);
}

static int32_t shell_create(const struct chronos_host *host, void **self, struct chronos_error *err)
{
    const char *guardian = NULL, *syslog_socket = DEFAULT_SYSLOG;
    struct shell *shell = calloc(1, sizeof(*shell));

    if (shell == NULL) {
        return plugin_error(err, CHRONOS_NOMEM, 0, "no memory for the shell executor");
    }
    if (host->ops->config_string(host, "guardian", &guardian) != CHRONOS_OK) {
        guardian = NULL;
    }
    if (host->ops->config_string(host, "syslog_socket", &syslog_socket) != CHRONOS_OK) {
        syslog_socket = DEFAULT_SYSLOG;
    }
    int32_t status = supervisor_new(host, guardian, syslog_socket, &shell->supervisor, err);
    if (status != CHRONOS_OK) {
        free(shell);
        return status;
    }
    const struct keeper_link *keeper = supervisor_keeper(shell->supervisor);
    status = init_node(host, keeper, &shell->node, err);
    if (status != CHRONOS_OK) {
        shell_destroy(shell);
        return status;
    }
    tell_user(host, &shell->node.user, keeper);
    *self = shell;
    return CHRONOS_OK;
}

/* validate() only scans the parameters, so it promises to be quick. That matters when clients create thousands of
 * jobs. */
static const void *shell_get_extension(void *self, const char *id)
{
    static const struct chronos_quick_validate quick = {.struct_size = sizeof(quick)};

    (void)self; /* all instances have the same one */
    return strcmp(id, CHRONOS_QUICK_VALIDATE) == 0 ? &quick : NULL;
}

static const struct chronos_executor_ops shell_ops = {
    .struct_size = sizeof(shell_ops),
    .validate = shell_validate,
    .start = shell_start,
    .cancel = shell_cancel,
};

#define PER_JOB CHRONOS_OPTION_PER_JOB
#define SINCE_LEVEL_2 (PER_JOB | CHRONOS_OPTION_LEVEL_2)
#define MEMORY_RANGE "1MiB..1024TiB"
#define CPU_RANGE "1s..1000000h"
#define FILES_RANGE "3..1073741816"
#define PROCESSES_RANGE "1..4194304"

static const struct chronos_option shell_options[] = {
    {"command", CHRONOS_OPTION_STRING, PER_JOB, NULL, "1..131071",
     "Text for /bin/sh, or for the interpreter that its first line (#!) names."},
    {"argv", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_LIST, NULL, "1..4096",
     "Program and its arguments, started without a shell."},
    {"env", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_MAP | CHRONOS_OPTION_VALUES_TEXT, NULL, "0..1024",
     "Environment variables."},
    {"cwd", CHRONOS_OPTION_STRING, PER_JOB, NULL, "1..4095",
     "Working directory, an absolute path. Default: the user's home."},
    {"umask", CHRONOS_OPTION_STRING, PER_JOB, NULL, NULL, "Octal text such as 027. Default: that of the daemon."},
    {"stdin", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_CONTENT, NULL, NULL, "Text for the standard input."},
    {"success_exit_codes", CHRONOS_OPTION_INT, PER_JOB | CHRONOS_OPTION_LIST, NULL, NULL,
     "Exit codes that mean success. Default: 0."},
    {"retry_exit_codes", CHRONOS_OPTION_INT, PER_JOB | CHRONOS_OPTION_LIST, NULL, NULL,
     "Exit codes after which retry_policy starts another attempt. Default: all."},
    {"kill_signal", CHRONOS_OPTION_ENUM, PER_JOB, "TERM", "TERM|INT|HUP|QUIT|USR1|USR2",
     "Signal that asks the programs to end at a timeout or cancel. KILL follows after scheduler.grace."},
    {"user", CHRONOS_OPTION_STRING, SINCE_LEVEL_2 | CHRONOS_OPTION_ADMINISTRATOR, NULL, "1..63",
     "User that the job runs as, by name or number."},
    {"group", CHRONOS_OPTION_STRING, SINCE_LEVEL_2, NULL, "1..63",
     "One of the user's groups, by name or number. Default: the primary group."},
    {"nice", CHRONOS_OPTION_INT, SINCE_LEVEL_2 | CHRONOS_OPTION_ADMINISTRATOR_IF_NEGATIVE, NULL, "-20..19",
     "Nice value, from -20 (highest priority) to 19 (lowest); below 0 for administrators only. Default: that of the daemon."},
    {"limits.memory", CHRONOS_OPTION_SIZE, SINCE_LEVEL_2, NULL, MEMORY_RANGE,
     "Memory limit for all programs of the run together."},
    {"limits.cpu", CHRONOS_OPTION_DURATION, SINCE_LEVEL_2, NULL, CPU_RANGE,
     "CPU time limit for all programs of the run together."},
    {"limits.open_files", CHRONOS_OPTION_INT, SINCE_LEVEL_2, NULL, FILES_RANGE,
     "Limit of open files for each program. Default: as for the daemon."},
    {"limits.processes", CHRONOS_OPTION_INT, SINCE_LEVEL_2, NULL, PROCESSES_RANGE,
     "Limit of processes and threads of the run. Default: as for the daemon."},
    {"allowed_users", CHRONOS_OPTION_STRING, CHRONOS_OPTION_LIST, NULL, "0..1024",
     "Further users that jobs may run as."},
    {"defaults.user", CHRONOS_OPTION_STRING, 0, NULL, "1..63", "User of jobs that name none; one of allowed_users."},
    {"defaults.group", CHRONOS_OPTION_STRING, 0, NULL, "1..63", "Group of jobs that name neither user nor group."},
    {"defaults.nice", CHRONOS_OPTION_INT, 0, NULL, "-20..19", "Priority of jobs that name none."},
    {"defaults.cwd", CHRONOS_OPTION_STRING, 0, NULL, "1..4095", "Working directory of jobs that name none."},
    {"defaults.umask", CHRONOS_OPTION_STRING, 0, NULL, NULL, "Umask of jobs that name none."},
    {"defaults.limits.memory", CHRONOS_OPTION_SIZE, 0, NULL, MEMORY_RANGE, "Memory limit of jobs that have none."},
    {"defaults.limits.cpu", CHRONOS_OPTION_DURATION, 0, NULL, CPU_RANGE,
     "Limit of processor time of jobs that have none."},
    {"defaults.limits.open_files", CHRONOS_OPTION_INT, 0, NULL, FILES_RANGE,
     "Limit of open files of jobs that have none."},
    {"defaults.limits.processes", CHRONOS_OPTION_INT, 0, NULL, PROCESSES_RANGE,
     "Limit of processes of jobs that have none."},
    {"streams", CHRONOS_OPTION_ENUM, SINCE_LEVEL_2, NULL, "merged|separate",
     "merged (default) keeps the order in which the job writes; separate marks lines of standard error."},
    {"syslog", CHRONOS_OPTION_BOOL, SINCE_LEVEL_2, NULL, NULL,
     "Also send the output to the journal or syslog. Default: false."},
    {"defaults.streams", CHRONOS_OPTION_ENUM, 0, NULL, "merged|separate", "Value of streams for jobs without it."},
    {"defaults.syslog", CHRONOS_OPTION_BOOL, 0, NULL, NULL, "Value of syslog for jobs without it."},
    {"syslog_socket", CHRONOS_OPTION_STRING, 0, DEFAULT_SYSLOG, "1..107", "Socket of the journal or syslog."},
    {"guardian", CHRONOS_OPTION_STRING, 0, NULL, "1..4095",
     "Path of chronos-shell-guardian. Default: the file beside the plugin."},
};

static const struct chronos_component shell_component = {
    .struct_size = sizeof(shell_component),
    .kind = CHRONOS_KIND_EXECUTOR,
    .id = "shell",
    .summary = "Runs a command or a program on the node",
    .shorthand = "command",
    .options = shell_options,
    .n_options = sizeof(shell_options) / sizeof(shell_options[0]),
    .option_stride = sizeof(shell_options[0]),
    .ops = &shell_ops,
    .create = shell_create,
    .destroy = shell_destroy,
    .get_extension = shell_get_extension,
    .check = shell_check,
};

BUNDLED_PLUGIN("executor_shell", &shell_component, "compiler " __VERSION__)
