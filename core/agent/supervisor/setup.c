#include "agent/supervisor/setup.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "agent/supervisor/account.h"
#include "agent/supervisor/as_cron.h"
#include "agent/supervisor/session.h"
#include "agent/unit/executor.h"
#include "exec/agent_protocol/token.h"
#include "exec/attempt/check/check.h"
#include "exec/attempt/params.h"
#include "exec/attempt/unit.h"
#include "exec/isolation/confinement.h"
#include "exec/isolation/isolated.h"
#include "exec/isolation/landlock.h"
#include "lib/base/file.h"
#include "lib/base/jobs/user_option.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/base/logging.h"
#include "lib/base/process/start.h"
#include "lib/base/secret_reference.h"
#include "lib/plugin/absence.h"
#include "lib/program/description.h"
#include "lib/program/files.h"
#include "lib/shell/command_uses.h"

enum { ADVICE_SIZE = 128 };

static enum status read_config(const struct run_assignment *assignment, cJSON **ret, struct error *err)
{
    cJSON *config = NULL, *patch = NULL;
    enum status status = json_parse(assignment->config.data, assignment->config.size, &config, err);
    if (status == STATUS_OK && assignment->overrides.size > 0)
        status = json_parse(assignment->overrides.data, assignment->overrides.size, &patch, err);
    if (status == STATUS_OK && (!cJSON_IsObject(config) || (patch != NULL && !cJSON_IsObject(patch))))
        status = error_set(err, STATUS_INVALID, "config and overrides of a run must be JSON objects");
    if (status == STATUS_OK && (*ret = patch != NULL ? config_merge(config, patch) : config) == NULL)
        status = error_no_memory(err);
    if (status != STATUS_OK || patch != NULL)
        cJSON_Delete(config);
    cJSON_Delete(patch);
    return status;
}

/* --- the plugin --- */

/* Each attempt reads the plugin's present file, but its pin is from the agent's last reload. Returns `status`. */
static enum status advise_on_pin(const struct supervisor_host *host, const struct supervisor_executor *executor,
                                 enum status status, struct error *err)
{
    if (status != STATUS_FORBIDDEN || executor->sha256 == NULL)
        return status;

    const struct error cause = *err;
    return error_set(err, status, "%s; after a change of %s, reload the agent", cause.message, host->config_path);
}

static enum status load_isolated(struct plugin_registry *registry, const char *directory,
                                 const struct supervisor_executor *executor, struct error *err)
{
    struct isolated_file *file = NULL;
    enum status status = isolated_file_read(directory, executor->file, executor->sha256, &file, err);
    for (size_t i = 0; status == STATUS_OK && i < isolated_file_count(file); i++)
        status = plugin_registry_add(registry, isolated_file_component(file, i), err);
    return status;
}

/* Writes what the host needs for an executor that has no entry under `plugins`; "" if it needs nothing. */
static void describe_installation(const struct supervisor_host *host, const char *name, char out[ADVICE_SIZE])
{
    char path[FILE_PATH_SIZE];
    (void)snprintf(path, sizeof path, "%s/executor_%s.so", host->plugin_directory, name); /* cut: no such file */
    const bool is_part_of_chronos = command_is_among(name, " shell http smtp backup ");
    if (is_part_of_chronos || access(path, F_OK) == 0)
        out[0] = '\0';
    else if (plugin_has_package(name))
        (void)snprintf(out, ADVICE_SIZE, "install chronos-executor-%.63s", name);
    else
        (void)snprintf(out, ADVICE_SIZE, "add the line \"plugins: {%.63s: {path: FILE}}\" to that file", name);
}

static enum status refuse_executor(const struct supervisor_host *host, const char *name, struct error *err)
{
    char advice[ADVICE_SIZE];
    describe_installation(host, name, advice);
    return error_set(err, STATUS_FORBIDDEN,
                     "this host does not allow the executor \"%s\"; add it to executors in %.200s on the host, %s%sand "
                     "reload the agent",
                     name, host->config_path, advice, advice[0] != '\0' ? ", " : "");
}

static enum status check_installed(const struct supervisor_host *host, const struct supervisor_executor *executor,
                                   struct error *err)
{
    char advice[ADVICE_SIZE] = "";
    if (executor->file == NULL)
        describe_installation(host, executor->name, advice);
    if (advice[0] == '\0')
        return STATUS_OK;
    return error_set(err, STATUS_NOT_FOUND,
                     "%.200s allows the executor \"%s\", but the host has no plugin for it; %s, and reload the agent",
                     host->config_path, executor->name, advice);
}

static enum status load(const struct supervisor_host *host, const struct supervisor_executor *executor,
                        struct setup *setup, struct error *err)
{
    char bundled[EXECUTOR_TEXT_SIZE + 16];
    struct plugin_registry *registry = NULL;
    TRY(check_installed(host, executor, err));
    (void)snprintf(bundled, sizeof bundled, "executor_%.63s.so", executor->name);
    enum status status = plugin_registry_new(&registry, err);
    if (status == STATUS_OK)
        status = executor->file != NULL ? load_isolated(registry, host->plugin_directory, executor, err)
                                        : plugin_load(registry, host->plugin_directory, bundled, NULL, err);
    if (status == STATUS_OK &&
        (setup->component = plugin_find(registry, CHRONOS_KIND_EXECUTOR, executor->name)) == NULL)
        status = error_set(err, STATUS_INVALID, "the plugin has no executor \"%s\"", executor->name);
    return advise_on_pin(host, executor, status, err);
}

/* --- commands --- */

/* NULL: no memory, or the member is not an object. */
static cJSON *object_in(cJSON *parent, const char *name)
{
    cJSON *member = json_get(parent, name);
    return member == NULL ? cJSON_AddObjectToObject(parent, name) : cJSON_IsObject(member) ? member : NULL;
}

/* The executor gets to know this one user. A job that names a user does not get the default group. */
static bool give_user(struct setup *setup, const struct account *account, bool is_named)
{
    const char *name = account->name;
    cJSON *defaults = object_in(setup->options, "defaults");
    cJSON_DeleteItemFromObjectCaseSensitive(setup->config, "user");
    cJSON_DeleteItemFromObjectCaseSensitive(setup->options, "allowed_users");
    cJSON_DeleteItemFromObjectCaseSensitive(defaults, "user");
    if (is_named || !account->is_default)
        cJSON_DeleteItemFromObjectCaseSensitive(defaults, "group");
    return name[0] == '\0' ||
           (cJSON_AddItemToObject(setup->options, "allowed_users", cJSON_CreateStringArray(&name, 1)) &&
            cJSON_AddStringToObject(defaults, "user", name) != NULL);
}

static bool is_for_job(const cJSON *variables, const char *name)
{
    return name[0] != '\0' && strncmp(name, "CHRONOS_", strlen("CHRONOS_")) != 0 && strcmp(name, "TRACEPARENT") != 0 &&
           json_get(variables, name) == NULL;
}

/* Gives the command the variables of its session, such as those of /etc/environment. The job's own ones count more. */
static void give_environment(struct setup *setup)
{
    setup->session_variables = cJSON_CreateObject();
    for (char **entry = environ; *entry != NULL; entry++) {
        const size_t size = strcspn(*entry, "=");
        cJSON *variables = object_in(setup->config, "env");
        struct buffer text;
        buffer_init(&text, PLUGIN_PARAMS_BYTES_MAX);
        buffer_append(&text, *entry, size);
        buffer_append_char(&text, '\0');
        secret_text_escape(&text, *entry + size + ((*entry)[size] == '='));
        if (text.failed == STATUS_OK && is_for_job(variables, text.data)) {
            (void)cJSON_AddStringToObject(variables, text.data, text.data + size + 1); /* best effort */
            (void)cJSON_AddTrueToObject(setup->session_variables, text.data);
        }
        buffer_deinit(&text);
    }
}

static char **inherited; /* the environment of the keeper */

static enum status open_session(const struct supervisor_host *host, const struct account *account,
                                enum session_depth depth, struct setup *setup, struct error *err)
{
    if ((!host->uses_pam && !host->acts_as_cron) || geteuid() != 0)
        return STATUS_OK;
    if ((host->acts_as_cron ? as_cron_open_session(host, account, setup->config, inherited, depth, err)
                            : session_open("chronos", account->name, depth, err)) != STATUS_OK)
        return err->code;
    give_environment(setup);
    process_start_record(); /* the session may have changed umask and limits */
    return session_export_groups(err);
}

/* The supervisor stays root, so that the command cannot end it; the executor changes the user of the command. */
static enum status prepare_command(const struct supervisor_host *host, const struct run_assignment *assignment,
                                   struct setup *setup, struct error *err)
{
    const cJSON *named = json_get(setup->config, "user");
    const char *wanted = named != NULL ? cJSON_GetStringValue(named) : assignment->team_user;
    struct account account;
    if (wanted == NULL || secret_text_has_reference(wanted))
        return error_set(err, STATUS_INVALID, "user: a job on a host needs the name itself, without a reference");
    if (account_choose(host, wanted[0] != '\0' ? wanted : NULL, &account, err) != STATUS_OK)
        return err->code;
    if (!give_user(setup, &account, wanted[0] != '\0'))
        return error_no_memory(err);
    account_guard_references(&account);
    const bool is_automatic = assignment->check != 0 && (assignment->check & CHECK_EXPLICIT) == 0;
    if (open_session(host, &account, is_automatic ? SESSION_ACCOUNT_ONLY : SESSION_FULL, setup, err) != STATUS_OK)
        return err->code;
    return !host->acts_as_cron || as_cron_prepare(host, setup->config, &account, assignment) ? STATUS_OK
                                                                                             : error_no_memory(err);
}

/* --- units --- */

/* A valid name has no reference, so the executor gets this very text. Its schema refuses any other option. */
static enum status prepare_unit(const struct supervisor_host *host, struct setup *setup, struct error *err)
{
    const char *unit = json_get_text(setup->config, "unit");
    if (!unit_name_is_valid(unit))
        return error_set(err, STATUS_INVALID, "unit: " UNIT_NAME_RULE);
    if (!protocol_list_has(host->units, unit))
        return error_set(
            err, STATUS_FORBIDDEN,
            "unit: this host does not allow it; add \"%s%s%s\" to %s%.200s on the host, and reload the agent",
            host->units[0] == '\0' ? "units: [" : "", unit, host->units[0] == '\0' ? "]" : "",
            host->units[0] == '\0' ? "" : "units in ", host->config_path);
    return unit_executor_new(&setup->component, err);
}

/* --- other executors --- */

static void confine_plugin(const struct supervisor_host *host, const struct supervisor_executor *executor)
{
    if (executor->file == NULL || executor->is_unconfined)
        return;

    const struct bytes settings = {host->config_path, strlen(host->config_path) + 1};
    confinement_setup(&(struct confinement_settings){.data_dir = host->data_dir, .private_paths = settings});
    const bool can_enter = host->data_dir != NULL && access(host->data_dir, X_OK) == 0;
    if (can_enter && !landlock_is_available())
        LOG_WARN("a plugin can read the agent's key and data, because Landlock is unavailable",
                 LOG_STRING("executor", executor->name));
}

/* A third-party plugin runs code when it is read, so that happens as the user. */
static enum status prepare_other(const struct supervisor_host *host, const struct supervisor_executor *executor,
                                 const char *team_user, struct setup *setup, struct error *err)
{
    const bool is_of_team =
        team_user[0] != '\0' && (executor->file != NULL || executor_takes_team_user(executor->name));
    struct account account;
    if (account_choose(host, is_of_team ? team_user : NULL, &account, err) != STATUS_OK ||
        (executor->file == NULL && load(host, executor, setup, err) != STATUS_OK) ||
        account_become(&account, err) != STATUS_OK)
        return err->code;
    account_guard_references(&account);
    confine_plugin(host, executor);
    return executor->file != NULL ? load(host, executor, setup, err) : STATUS_OK;
}

static const struct supervisor_executor *find_executor(const struct supervisor_host *host, const char *name)
{
    for (uint32_t i = 0; i < host->executor_count; i++)
        if (strcmp(host->executors[i].name, name) == 0)
            return &host->executors[i];
    return NULL;
}

/* --- programs --- */

/* Prepares the shell executor as for a command that has only a user, even if the host does not allow commands. Takes
 * that user out of the job's `config`. */
static enum status prepare_shell(const struct supervisor_host *host, const struct run_assignment *assignment,
                                 cJSON *config, struct setup *shell, struct error *err)
{
    const struct supervisor_executor *allowed = find_executor(host, "shell");
    const bool has_options = allowed != NULL && cJSON_IsObject(allowed->options);
    shell->options = has_options ? cJSON_Duplicate(allowed->options, true) : cJSON_CreateObject();
    shell->config = cJSON_CreateObject();
    if (shell->options == NULL || shell->config == NULL)
        return error_no_memory(err);

    cJSON *user = cJSON_DetachItemFromObjectCaseSensitive(config, RUN_AS_OPTION);
    if (user != NULL && !cJSON_AddItemToObject(shell->config, "user", user)) {
        cJSON_Delete(user);
        return error_no_memory(err);
    }

    TRY(prepare_command(host, assignment, shell, err));
    return load(host, &(struct supervisor_executor){.name = "shell"}, shell, err);
}

static enum status load_program(const struct supervisor_host *host, const struct supervisor_executor *executor,
                                struct program **ret, struct error *err)
{
    const enum status status = program_load(host->plugin_directory, executor->file, executor->sha256, ret, err);
    return advise_on_pin(host, executor, status, err);
}

/* Whether the name stands for the executor `files` of Chronos, and the host allows that. `listed` may be NULL. */
static bool is_own_files(const struct supervisor_host *host, const char *name, const struct supervisor_executor *listed)
{
    if (strcmp(name, FILES_EXECUTOR) != 0)
        return false;
    if (listed == NULL)
        return find_executor(host, "shell") != NULL;

    char path[FILE_PATH_SIZE];
    (void)snprintf(path, sizeof path, "%s/" FILES_PLUGIN ".so", host->plugin_directory); /* cut: no such file */
    return listed->file == NULL && access(path, F_OK) != 0;
}

static enum status prepare_program(const struct supervisor_host *host, const struct supervisor_executor *executor,
                                   const struct run_assignment *assignment, struct setup *setup, struct error *err)
{
    struct program *program = NULL;
    if (executor->file == NULL)
        TRY(files_program_new(host->plugin_directory, &program, err));
    else
        TRY(load_program(host, executor, &program, err));
    setup->program = program;
    if (strcmp(program->id, executor->name) != 0)
        return error_set(err, STATUS_INVALID, "%.200s has the id \"%s\", but %.200s names it \"%s\"; use one name",
                         program->description_path, program->id, host->config_path, executor->name);
    setup->program_options = setup->options;
    if (!plugin_schema_adapt(program->component.schema, PLUGIN_SCOPE_NODE, setup->program_options))
        return error_no_memory(err);

    struct setup shell = {.component = NULL};
    const enum status status = prepare_shell(host, assignment, setup->config, &shell, err);
    setup->component = shell.component;
    setup->options = shell.options;
    cJSON_Delete(shell.config);
    cJSON_Delete(shell.session_variables);
    return status;
}

enum status setup_make(const struct supervisor_host *host, const struct run_assignment *assignment, struct setup *ret,
                       struct error *err)
{
    static char *no_variables[1];
    static const struct supervisor_executor files = {.name = FILES_EXECUTOR};
    const struct supervisor_executor *executor = find_executor(host, assignment->executor);
    const bool is_files = is_own_files(host, assignment->executor, executor);
    if (is_files)
        executor = &files;
    const bool is_unit =
        strcmp(assignment->executor, UNIT_EXECUTOR) == 0 && (executor == NULL || executor->file == NULL);
    if (executor == NULL && !is_unit)
        return refuse_executor(host, assignment->executor, err);
    inherited = environ;
    if (geteuid() == 0)
        environ = no_variables; /* ${env:NAME} must not read what only root may */
    ret->options =
        !is_unit && cJSON_IsObject(executor->options) ? cJSON_Duplicate(executor->options, true) : cJSON_CreateObject();
    if (ret->options == NULL)
        return error_no_memory(err);
    if (read_config(assignment, &ret->config, err) != STATUS_OK)
        return err->code;
    if (is_unit)
        return prepare_unit(host, ret, err);
    if (is_files || (executor->file != NULL && program_is_description(executor->file)))
        return prepare_program(host, executor, assignment, ret, err);
    if (strcmp(executor->name, "shell") != 0 || executor->file != NULL)
        return prepare_other(host, executor, assignment->team_user, ret, err);
    enum status status = prepare_command(host, assignment, ret, err);
    return status == STATUS_OK ? load(host, executor, ret, err) : status;
}
