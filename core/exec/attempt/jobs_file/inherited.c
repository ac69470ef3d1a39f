#include "exec/attempt/jobs_file/inherited.h"

#include <stdlib.h>

#include "exec/attempt/env_secrets.h"
#include "lib/options/line_user.h"
#include "lib/shell/command_uses.h"

static struct inherited process; /* stays until the process ends: a thread that was abandoned may use it */
static struct inherited only_variables;

static bool is_of_node(const char *name, const struct reference_guard *guard)
{
    static const char of_service[] = " NOTIFY_SOCKET WATCHDOG_PID WATCHDOG_USEC LISTEN_PID LISTEN_FDS LISTEN_FDNAMES "
                                     "JOURNAL_STREAM CREDENTIALS_DIRECTORY JOBS_USER TRACEPARENT ";
    if (strncmp(name, "CHRONOS_", strlen("CHRONOS_")) == 0 || strncmp(name, "CHRONOSCTL_", strlen("CHRONOSCTL_")) == 0)
        return true;
    if (command_is_among(name, of_service))
        return true;

    /* secrets.references limits editors, and not the owner of the file. */
    const struct reference_guard own = {.own_names = guard->own_names};
    struct error ignored;
    return reference_guard_check_name(&own, name, &ignored) != STATUS_OK;
}

enum status inherited_record(const char *const *environment, const struct reference_guard *guard, struct error *err)
{
    size_t count = 0;
    while (environment[count] != NULL)
        count++;
    process.directory = realpath(".", NULL);
    process.variables = calloc(count + 1, sizeof *process.variables);
    if (process.variables == NULL)
        return error_no_memory(err);

    for (size_t i = 0; i < count; i++) {
        const size_t size = strcspn(environment[i], "=");
        if (size == 0 || environment[i][size] == '\0')
            continue;
        char *name = strdup(environment[i]);
        if (name == NULL)
            return error_no_memory(err);

        name[size] = '\0';
        if (is_of_node(name, guard))
            free(name);
        else
            process.variables[process.count++] = (struct dotenv_variable){name, name + size + 1};
    }
    only_variables = (struct inherited){.variables = process.variables, .count = process.count};
    return STATUS_OK;
}

const struct inherited *inherited_of(const struct job *job)
{
    static const struct inherited nothing;
    const bool is_command_of_file = job->is_of_jobs_file && strcmp(job->executor, "shell") == 0;
    if (!is_command_of_file)
        return &nothing;
    if (line_user_of(job->tags, job->config) == NULL)
        return &process;
    return line_user_keeps_environment(job->tags) ? &only_variables : &nothing;
}

const char *inherited_get(const struct inherited *inherited, const char *name)
{
    for (uint32_t i = 0; i < inherited->count; i++)
        if (strcmp(inherited->variables[i].name, name) == 0)
            return inherited->variables[i].value;
    return NULL;
}

const char *inherited_from_node(const char *name)
{
    return inherited_get(&process, name);
}

enum status inherited_find_secrets(const struct job *job, plugin_secret_found found, void *arg, struct error *err)
{
    for (uint32_t i = 0; job->is_of_jobs_file && i < process.count; i++) {
        const struct dotenv_variable *variable = &process.variables[i];
        const bool is_secret = strcmp(variable->name, "PWD") != 0 && env_name_is_secret(variable->name);
        if (env_secrets_find(variable->value, is_secret, found, arg) != STATUS_OK)
            return error_no_memory(err);
    }
    return STATUS_OK;
}
