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

#include "../as_cron/as_cron_marks.h"
#include "../bundled.h"
#include "shell_job.h"
#include "supervisor.h"
#include "options.h"

#define PACKAGED_JOBS_USER "chronos-jobs"

struct shell {
    struct supervisor *supervisor;
    struct supervisor *as_cron; /* for commands outside the sandbox; NULL until the first one */
    struct shell_node node;
    const struct chronos_host *host;
    const char *syslog_socket;
};

static int32_t shell_validate(void *self, const struct chronos_run *run, struct chronos_error *err)
{
    const struct shell *shell = self;

    return shell_job_check(&shell->node, run, err);
}

static int32_t start_as_cron(struct shell *shell, uint64_t token, struct shell_job *job, struct chronos_error *err)
{
    const char *socket = getenv(AS_CRON_SOCKET_VARIABLE);
    if (socket == NULL || socket[0] == '\0') {
        return plugin_error(
            err, CHRONOS_INVALID, 0,
            "this node cannot start commands outside its sandbox, because its service does not set " AS_CRON_SOCKET_VARIABLE);
    }

    if (shell->as_cron == NULL) {
        const int32_t status = supervisor_new_root(shell->host, socket, shell->syslog_socket, &shell->as_cron, err);
        if (status != CHRONOS_OK) {
            return status;
        }
    }
    return supervisor_start(shell->as_cron, token, job, err);
}

static int32_t shell_start(void *self, const struct chronos_run *run, struct chronos_error *err)
{
    struct shell *shell = self;
    struct shell_job job = {0};
    int32_t status = shell_job_init(&job, &shell->node, run, err);

    if (status != CHRONOS_OK) {
        return status;
    }
    if (job.is_as_cron) {
        status = start_as_cron(shell, run->run_token, &job, err);
    } else {
        status = supervisor_start(shell->supervisor, run->run_token, &job, err);
    }
    shell_job_deinit(&job);
    return status;
}

static void shell_cancel(void *self, uint64_t run_token, int32_t reason, uint64_t grace_ms)
{
    struct shell *shell = self;

    supervisor_cancel(shell->supervisor, run_token, reason, grace_ms);
    if (shell->as_cron != NULL) {
        supervisor_cancel(shell->as_cron, run_token, reason, grace_ms);
    }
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
        plugin_log(
            host, CHRONOS_LOG_WARN,
            "jobs run as %s, the user of this node, and can read its data, keys and tokens (%s); with "
            "auth.local_administrator each job is an administrator: see docs/operation/security.md#run-jobs-as-other-users",
            user->name, keeper->why);
    }
}

static void shell_destroy(void *self)
{
    struct shell *shell = self;

    if (shell->as_cron != NULL) {
        supervisor_free(shell->as_cron);
    }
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
    shell->host = host;
    shell->syslog_socket = syslog_socket;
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

static const struct chronos_component shell_component = {
    .struct_size = sizeof(shell_component),
    .kind = CHRONOS_KIND_EXECUTOR,
    SHELL_DESCRIPTION,
    .ops = &shell_ops,
    .create = shell_create,
    .destroy = shell_destroy,
    .get_extension = shell_get_extension,
    .check = shell_check,
};

BUNDLED_PLUGIN("executor_shell", &shell_component, "compiler " __VERSION__)
