#include "node/daemon/plugins.h"

#include <dirent.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "exec/attempt/unit.h"
#include "lib/base/cleanup.h"
#include "lib/base/file.h"
#include "lib/base/json_get.h"
#include "lib/base/logging.h"
#include "lib/base/names.h"
#include "lib/options/schema.h"
#include "lib/plugin/absence.h"
#include "lib/plugin/instance.h"
#include "lib/program/description.h"
#include "lib/program/files.h"
#include "lib/program/ssh.h"
#include "lib/sandbox/sandbox.h"
#include "lib/shell/command_uses.h"
#include "node/config/backends.h"
#include "node/daemon/bus_error.h"
#include "node/daemon/plugin_files.h"

enum { FILE_NAME_SIZE = 128, KEY_SIZE = 160, PLUGIN_ID_MAX = 63, KNOWN_SIZE = 128 };

_Static_assert(CONFIG_LIST_MAX <= 64, "failed_entries has a bit for each entry");

struct loading {
    const struct config *config;
    struct plugins plugins;
    config_report report;
    void *report_arg;
    struct error *first; /* the first problem */
    bool refused;
    bool is_strict; /* a broken third-party executor is a problem, too */
};

static void add_place(const struct loading *loading, const char *key, struct error *err)
{
    const int line = config_line_of(loading->config, key);
    if (line > 0)
        (void)error_wrap(err, "%s:%d: %s", config_file_of(loading->config), line, key);
    else
        (void)error_wrap(err, "%s", key);
}

/* Reports the problem with file, line and key, and continues, so that a user sees all problems at once. */
static void report_key(struct loading *loading, const char *key, struct error *err)
{
    add_place(loading, key, err);
    loading->report(loading->report_arg, err->message);
    if (!loading->refused)
        *loading->first = *err;
    loading->refused = true;
}

static const char *file_name_of(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash != NULL ? slash + 1 : path;
}

/* Writes the command that validates this configuration. A fault can depend on the user, and nobody logs in as the user
 * of a service, so the command changes to such a user. */
static void write_validation(const struct config *config, char out[VALIDATION_SIZE])
{
    enum { FIRST_UID_OF_PEOPLE = 1000 };
    auto_buffer struct buffer line = {.limit = VALIDATION_SIZE - 1};
    const bool is_service = geteuid() != 0 && geteuid() < FIRST_UID_OF_PEOPLE;
    const struct passwd *user = is_service ? getpwuid(geteuid()) : NULL;
    if (user != NULL)
        buffer_appendf(&line, "runuser -u %s -- ", user->pw_name);

    /* Without a file, the command still checks the settings in the environment. */
    const char *file = config_file_of(config);
    auto_free char *path = realpath(file != NULL ? file : "/dev/null", NULL);
    if (path == NULL)
        return;
    buffer_append_string(&line, "chronos config validate -f ");
    command_append_quoted(&line, path);
    if (!line.failed)
        memcpy(out, line.data, line.size + 1);
}

/* Notes a fault in the third-party plugin at `path`, without which the node can start. The first fault counts. */
static void report_broken(struct loading *loading, const char *path, const char *key, struct error *err)
{
    if (loading->is_strict) {
        report_key(loading, key, err);
        return;
    }

    /* The key is enough for the problem, whose text is limited. */
    struct broken_plugin broken;
    const char *name = file_name_of(path);
    (void)snprintf(broken.name, sizeof broken.name, "%.*s", (int)utf8_cut(name, strlen(name), sizeof broken.name - 1),
                   name);
    struct error cause = *err;
    (void)error_wrap(&cause, "%s", key);
    memcpy(broken.cause, cause.message, sizeof broken.cause);

    add_place(loading, key, err);
    LOG_ERROR("a plugin is not loaded", LOG_STRING("plugin", path), LOG_ERROR_FIELD(err));

    struct plugins *plugins = &loading->plugins;
    for (uint32_t i = 0; i < plugins->broken_count; i++)
        if (strcmp(plugins->broken[i].name, broken.name) == 0)
            return;
    if (plugins->broken_count < BROKEN_PLUGINS_MAX)
        plugins->broken[plugins->broken_count++] = broken;
}

/* --- plugins of others --- */

/* The components of Chronos itself. A file of plugins.directory with the right name provides each, except `backup`. */
static const struct {
    int32_t kind;
    const char *id;
} reserved[] = {
    {CHRONOS_KIND_EXECUTOR, "shell"},     {CHRONOS_KIND_EXECUTOR, "http"}, {CHRONOS_KIND_EXECUTOR, "smtp"},
    {CHRONOS_KIND_EXECUTOR, "sql"},       {CHRONOS_KIND_EXECUTOR, "mqtt"}, {CHRONOS_KIND_EXECUTOR, "backup"},
    {CHRONOS_KIND_EXECUTOR, "container"}, {CHRONOS_KIND_STORAGE, "lmdb"},  {CHRONOS_KIND_STORAGE, "sqlite"},
};

static bool is_reserved(int32_t kind, const char *id)
{
    for (size_t i = 0; i < sizeof reserved / sizeof reserved[0]; i++)
        if (reserved[i].kind == kind && strcmp(reserved[i].id, id) == 0)
            return true;
    return false;
}

static const char *prefix_of(int32_t kind)
{
    return kind == CHRONOS_KIND_STORAGE ? "storage" : "executor";
}

/* The component comes from the file in plugins.directory that its id names. */
static bool has_own_file(const struct loading *loading, const struct plugin_component *component)
{
    char path[FILE_PATH_SIZE];
    struct stat own, given;
    (void)snprintf(path, sizeof path, "%s/%s_%s.so", loading->config->plugins.directory, prefix_of(component->kind),
                   component->id);
    return stat(path, &own) == 0 && stat(component->path, &given) == 0 && own.st_dev == given.st_dev &&
           own.st_ino == given.st_ino;
}

/* *ret_is_ours: the file is a part of Chronos. */
static enum status check_ids(const struct loading *loading, struct isolated_file *file, bool *ret_is_ours,
                             struct error *err)
{
    *ret_is_ours = false;
    for (size_t i = 0; i < isolated_file_count(file); i++) {
        const struct plugin_component *component = isolated_file_component(file, i);
        if (!is_reserved(component->kind, component->id))
            continue;
        if (!has_own_file(loading, component))
            return error_set(err, STATUS_EXISTS,
                             "plugin %s (%s): the id \"%s\" belongs to the %s of Chronos, which needs no entry here: "
                             "remove this one, or give a plugin of your own another id",
                             component->plugin_name, component->path, component->id, prefix_of(component->kind));
        *ret_is_ours = true;
    }
    return STATUS_OK;
}

static const struct plugin_component *find_storage(struct isolated_file *file)
{
    for (size_t i = 0; i < isolated_file_count(file); i++)
        if (isolated_file_component(file, i)->kind == CHRONOS_KIND_STORAGE)
            return isolated_file_component(file, i);
    return NULL;
}

/* Takes ownership of the file, also if it fails. */
static enum status add_isolated(struct loading *loading, struct isolated_file *file, struct error *err)
{
    enum status status = STATUS_OK;
    loading->plugins.isolated[loading->plugins.isolated_count++] = file;
    for (size_t i = 0; status == STATUS_OK && i < isolated_file_count(file); i++)
        status = plugin_registry_add(loading->plugins.registry, isolated_file_component(file, i), err);
    return status == STATUS_OK ? STATUS_OK : error_wrap(err, "plugin %s", isolated_file_component(file, 0)->path);
}

/* A process loads the file first, so that a damaged one cannot harm the node. */
static enum status load_foreign(struct loading *loading, const char *path, const char *sha256,
                                enum config_isolation isolation, struct error *err)
{
    const char *directory = loading->config->plugins.directory;
    struct isolated_file *file;
    bool is_ours = false;
    enum status status = isolated_file_read(directory, path, sha256, &file, err);
    if (status != STATUS_OK)
        return status;
    status = check_ids(loading, file, &is_ours, err);
    const struct plugin_component *storage = find_storage(file);
    if (status == STATUS_OK && storage != NULL && isolation == CONFIG_ISOLATION_PROCESS)
        status = error_set(err, STATUS_INVALID,
                           "plugin %s: the storage \"%s\" can only run in the node: leave `isolation: process` out",
                           path, storage->id);
    bool is_isolated =
        isolation == CONFIG_ISOLATION_PROCESS || (isolation == CONFIG_ISOLATION_DEFAULT && storage == NULL && !is_ours);
    if (status == STATUS_OK && is_isolated)
        return add_isolated(loading, file, err);
    isolated_file_free(file);
    return status == STATUS_OK ? plugin_load(loading->plugins.registry, directory, path, sha256, err) : status;
}

static enum status find_hidden_shell(struct loading *loading, const struct plugin_component **ret, struct error *err)
{
    struct plugins *plugins = &loading->plugins;
    if (plugins->hidden == NULL) {
        TRY(plugin_registry_new(&plugins->hidden, err));
        TRY(plugin_load(plugins->hidden, loading->config->plugins.directory, "executor_shell.so", NULL, err));
    }

    *ret = plugin_find(plugins->hidden, CHRONOS_KIND_EXECUTOR, "shell");
    if (*ret == NULL)
        return error_set(err, STATUS_NOT_FOUND, "a program needs executor_shell.so in plugins.directory");
    return STATUS_OK;
}

/* Takes ownership of the program, also if it fails. */
static enum status add_program(struct loading *loading, struct program *program, struct error *err)
{
    enum status status = STATUS_OK;
    if (json_get(loading->config->executors.options, "shell") == NULL)
        status = find_hidden_shell(loading, &program->hidden_shell, err);
    if (status == STATUS_OK)
        status = plugin_registry_add(loading->plugins.registry, &program->component, err);
    if (status != STATUS_OK)
        program_free(program);
    return status;
}

static enum status load_program(struct loading *loading, const struct config_plugin *wanted, struct error *err)
{
    const struct config *config = loading->config;
    if (wanted->isolation == CONFIG_ISOLATION_IN_PROCESS)
        return error_set(err, STATUS_INVALID, "a program always runs in a process of its own; remove `isolation`");

    struct program *program = NULL;
    TRY(program_load(config->plugins.directory, wanted->path, wanted->sha256, &program, err));
    return add_program(loading, program, err);
}

const char *plugins_explain_hidden(const struct config *config, const char *path)
{
    if (path[0] != '/' || !sandbox_is_below(config->cluster.data_dir, "/var/lib/chronos"))
        return NULL;

    const enum sandbox_access access = sandbox_access(NULL, path);
    if (access != SANDBOX_HIDDEN && access != SANDBOX_OWN)
        return NULL;
    return "by default, chronos.service cannot see homes or the machine's /tmp; move the plugin to /opt/chronos-plugins";
}

/* The id "shell" for "executor_shell.so"; "" for other files. */
static void id_of_file(const char *file, const char *prefix, char out[PLUGIN_ID_MAX + 1])
{
    size_t prefix_size = strlen(prefix), size = strlen(file);
    out[0] = '\0';
    if (strncmp(file, prefix, prefix_size) != 0 || file[prefix_size] != '_' || size < prefix_size + strlen("_.so") ||
        strcmp(file + size - strlen(".so"), ".so") != 0)
        return;
    size_t id_size = size - prefix_size - strlen("_.so");
    if (id_size <= PLUGIN_ID_MAX)
        (void)snprintf(out, PLUGIN_ID_MAX + 1, "%.*s", (int)id_size, file + prefix_size + 1);
}

static bool is_third_party_executor(const char *id)
{
    const bool is_ours = is_reserved(CHRONOS_KIND_EXECUTOR, id) || plugin_has_package(id);
    return !is_ours && strcmp(id, UNIT_EXECUTOR) != 0;
}

/* By its name, the file is a storage backend or an executor of Chronos, so the node does not start without it. */
static bool is_needed_file(const char *path)
{
    char storage[PLUGIN_ID_MAX + 1], executor[PLUGIN_ID_MAX + 1];
    id_of_file(file_name_of(path), "storage", storage);
    id_of_file(file_name_of(path), "executor", executor);
    return storage[0] != '\0' || (executor[0] != '\0' && !is_third_party_executor(executor));
}

static void load_listed(struct loading *loading)
{
    const struct config *config = loading->config;
    for (uint32_t i = 0; i < config->plugins.load_count; i++) {
        const struct config_plugin *wanted = &config->plugins.load[i];
        char key[KEY_SIZE];
        struct error err;
        (void)snprintf(key, sizeof key, "plugins.load.%u", i);
        enum status status;
        if (program_is_description(wanted->path))
            status = load_program(loading, wanted, &err);
        else
            status = load_foreign(loading, wanted->path, wanted->sha256, wanted->isolation, &err);
        if (status == STATUS_OK)
            continue;

        const char *advice = plugins_explain_hidden(config, wanted->path);
        if (advice != NULL) {
            const struct error cause = err;
            (void)error_set(&err, status, "%s; %s", cause.message, advice);
        }
        loading->plugins.failed_entries |= UINT64_C(1) << i;
        if (is_needed_file(wanted->path))
            report_key(loading, key, &err);
        else
            report_broken(loading, wanted->path, key, &err);
    }
}

/* --- found by name --- */

/* Whether this file of plugins.directory may be one that plugins.load has failed to load. It must not be loaded by its
 * name then, because that would skip the entry's sha256, or take an older copy in its place. */
static bool has_failed_as_listed(const struct loading *loading, const char *file)
{
    const struct config *config = loading->config;
    for (uint32_t i = 0; i < config->plugins.load_count; i++) {
        const bool has_failed = (loading->plugins.failed_entries >> i & 1) != 0;
        if (has_failed && strcmp(file_name_of(config->plugins.load[i].path), file) == 0)
            return true;
    }
    return false;
}

/* Collects the ids of the plugins in the directory and of the loaded ones. */
static void collect_ids(const struct loading *loading, int32_t kind, const char *prefix, struct names *ret)
{
    char id[PLUGIN_ID_MAX + 1];
    const struct plugin_registry *registry = loading->plugins.registry;
    names_init(ret);
    for (size_t i = 0; i < plugin_component_count(registry); i++)
        if (plugin_component_at(registry, i)->kind == kind)
            names_add(ret, plugin_component_at(registry, i)->id, strlen(plugin_component_at(registry, i)->id));
    DIR *directory = opendir(loading->config->plugins.directory);
    const struct dirent *entry;
    while (directory != NULL && (entry = readdir(directory)) != NULL) {
        id_of_file(entry->d_name, prefix, id);
        if (id[0] != '\0')
            names_add(ret, id, strlen(id));
    }
    if (directory != NULL)
        (void)closedir(directory);
}

/* *err already names the missing file; adds a suggestion if the plugin itself is missing. */
static enum status no_such_plugin(const struct loading *loading, int32_t kind, const char *prefix, const char *id,
                                  const char *file, struct error *err)
{
    struct names ids;
    char known[KNOWN_SIZE];
    collect_ids(loading, kind, prefix, &ids);
    const char *near = nearest_word(id, ids.items);
    if (near != NULL && strcmp(near, id) == 0)
        return err->code;
    if (kind == CHRONOS_KIND_EXECUTOR && strcmp(id, UNIT_EXECUTOR) == 0)
        return error_set(err, STATUS_NOT_FOUND, "needs no entry, because only agents run it; remove this one");
    if (kind == CHRONOS_KIND_EXECUTOR && strcmp(id, FILES_EXECUTOR) == 0)
        return error_set(err, STATUS_NOT_FOUND, "needs no entry, because it comes with shell; remove this one");
    if (kind == CHRONOS_KIND_EXECUTOR && plugin_has_package(id))
        return error_set(err, STATUS_NOT_FOUND, "%s/%s is missing; install the package chronos-executor-%s",
                         loading->config->plugins.directory, file, id);
    if (ids.count == 0)
        return err->code;
    names_list(&ids, ", ", known, sizeof known);
    return error_set(err, STATUS_NOT_FOUND, "there is no %s plugin \"%s\" (%s/%s)%s%s%s", prefix, id,
                     loading->config->plugins.directory, file,
                     near != NULL ? "; did you mean \"" : "; known: ", near != NULL ? near : known,
                     near != NULL ? "\"?" : "");
}

static enum status load_ssh(struct loading *loading, struct error *err)
{
    const char *directory = loading->config->plugins.directory;
    struct program *program = NULL;
    TRY(ssh_program_new(directory, &program, err));

    const enum status status = program_verify(program, &(struct stat){.st_ino = 0}, err);
    if (status == STATUS_OK)
        return add_program(loading, program, err);

    program_free(program);
    if (status == STATUS_NOT_FOUND)
        return error_set(err, status, "%s/" SSH_PLUGIN " is missing; install the package chronos-executor-ssh",
                         directory);
    return status;
}

/* A bundled component: kind and id give its file name. */
static enum status find_or_load(struct loading *loading, int32_t kind, const char *prefix, const char *id,
                                const struct plugin_component **ret, struct error *err)
{
    char file[FILE_NAME_SIZE];
    struct plugin_registry *registry = loading->plugins.registry;
    const char *directory = loading->config->plugins.directory;
    *ret = plugin_find(registry, kind, id);
    if (*ret != NULL)
        return STATUS_OK;
    if (strlen(id) > PLUGIN_ID_MAX || strspn(id, "abcdefghijklmnopqrstuvwxyz0123456789_-") != strlen(id))
        return error_set(err, STATUS_INVALID, "\"%s\" is not the id of a plugin: use a-z, 0-9, _ and -", id);
    (void)snprintf(file, sizeof file, "%s_%s.so", prefix, id);
    if (has_failed_as_listed(loading, file))
        return error_set(err, STATUS_NOT_FOUND, "its file %s has failed to load as an entry of plugins.load", file);
    enum status status = is_reserved(kind, id) ? plugin_load(registry, directory, file, NULL, err)
                                               : load_foreign(loading, file, NULL, CONFIG_ISOLATION_DEFAULT, err);
    const bool is_ssh = kind == CHRONOS_KIND_EXECUTOR && strcmp(id, SSH_EXECUTOR) == 0;
    if (status == STATUS_NOT_FOUND && is_ssh) /* No third-party plugin has this id. */
        status = load_ssh(loading, err);
    else if (status == STATUS_NOT_FOUND)
        return no_such_plugin(loading, kind, prefix, id, file, err);
    if (status != STATUS_OK)
        return status;
    *ret = plugin_find(registry, kind, id);
    return *ret != NULL
               ? STATUS_OK
               : error_set(err, STATUS_INVALID, "%s/%s offers no %s of the id \"%s\"", directory, file, prefix, id);
}

/* --- the options of each --- */

struct checking {
    struct loading *loading;
    const char *key;      /* "executors.http" */
    const char *optional; /* the file of a third-party executor; NULL: the node needs the plugin */
    bool has_refused;
};

/* The field "/tls/ca_file" below `key` is "key.tls.ca_file". */
static void refuse_option(void *arg, const char *field, const char *message)
{
    struct checking *checking = arg;
    char full[2 * KEY_SIZE];
    struct error err;
    (void)snprintf(full, sizeof full, "%s%s", checking->key, field);
    for (char *slash = strchr(full, '/'); slash != NULL; slash = strchr(slash, '/'))
        *slash = '.';
    (void)error_set(&err, STATUS_INVALID, "%s", message);
    checking->has_refused = true;
    if (checking->optional != NULL)
        report_broken(checking->loading, checking->optional, full, &err);
    else
        report_key(checking->loading, full, &err);
}

/* False: it has reported a fault. */
static bool check_options(struct loading *loading, const struct plugin_component *component, const char *key,
                          cJSON *options)
{
    struct checking checking = {.loading = loading, .key = key};
    if (component->kind == CHRONOS_KIND_EXECUTOR && is_third_party_executor(component->id))
        checking.optional = component->path;
    if (!plugin_schema_adapt(component->schema, PLUGIN_SCOPE_NODE, options))
        refuse_option(&checking, "", "out of memory");
    if (plugin_schema_check(component->schema, PLUGIN_SCOPE_NODE, options, refuse_option, &checking) > 0)
        return false; /* all of them were reported */
    struct error err;
    struct plugin_params params = {.count = 0};
    enum status status;
    if (program_of(component) != NULL)
        status = program_node_params(program_of(component), options, &params, &err);
    else
        status =
            plugin_instance_check(component, component->id, options, &clock_system, refuse_option, &checking, &err);
    plugin_params_deinit(&params);
    if (status != STATUS_OK)
        refuse_option(&checking, "", err.message);
    return !checking.has_refused;
}

/* Returns NULL if the plugin cannot be loaded. */
static const struct plugin_component *load_backend(struct loading *loading, const char *id)
{
    const struct plugin_component *backend = NULL;
    struct error err;
    if (find_or_load(loading, CHRONOS_KIND_STORAGE, "storage", id, &backend, &err) != STATUS_OK) {
        report_key(loading, "storage.backend", &err);
        return NULL;
    }

    char key[KEY_SIZE];
    (void)snprintf(key, sizeof key, "storage.%s", id);
    (void)check_options(loading, backend, key, config_backend_options(loading->config, id)); /* sets `refused` */
    return backend;
}

static void report_missing_executor(struct loading *loading, const char *id, const char *key, struct error *err)
{
    if (!is_third_party_executor(id)) {
        report_key(loading, key, err);
        return;
    }

    /* The entry of plugins.load that has failed probably provides this executor, and it has its own report. */
    if (err->code == STATUS_NOT_FOUND && loading->plugins.failed_entries != 0)
        return;

    char file[FILE_NAME_SIZE];
    (void)snprintf(file, sizeof file, "executor_%.63s.so", id);
    report_broken(loading, file, key, err);
}

/* Adds `files` to a node that runs commands, unless a third-party executor has that id. */
static void add_files_executor(struct loading *loading)
{
    struct plugins *plugins = &loading->plugins;
    const bool runs_commands = json_get(loading->config->executors.options, "shell") != NULL;
    const bool is_taken = json_get(loading->config->executors.options, FILES_EXECUTOR) != NULL ||
                          plugin_find(plugins->registry, CHRONOS_KIND_EXECUTOR, FILES_EXECUTOR) != NULL;
    if (!runs_commands || is_taken || plugins->executor_count == EXECUTORS_MAX)
        return;

    struct program *program = NULL;
    struct error err;
    enum status status = files_program_new(loading->config->plugins.directory, &program, &err);
    if (status == STATUS_OK && plugin_find_shorthand(plugins->registry, FILES_EXECUTOR) != NULL)
        program->component.shorthand = NULL; /* a plugin had it first */
    if (status == STATUS_OK)
        status = plugin_registry_add(plugins->registry, &program->component, &err);
    if (status != STATUS_OK) {
        program_free(program);
        report_key(loading, "executors", &err);
        return;
    }

    plugins->executors[plugins->executor_count] = &program->component;
    plugins->executor_options[plugins->executor_count++] = NULL;
}

static void load_executor(struct loading *loading, cJSON *options)
{
    char key[KEY_SIZE];
    struct error err;
    struct plugins *plugins = &loading->plugins;
    const struct plugin_component *executor;
    (void)snprintf(key, sizeof key, "executors.%s", options->string);
    if (plugins->executor_count == EXECUTORS_MAX) {
        (void)error_set(&err, STATUS_TOO_MANY, "at most %d executors can be loaded", EXECUTORS_MAX);
        report_key(loading, key, &err);
        return;
    }

    if (find_or_load(loading, CHRONOS_KIND_EXECUTOR, "executor", options->string, &executor, &err) != STATUS_OK) {
        report_missing_executor(loading, options->string, key, &err);
        return;
    }
    if (!check_options(loading, executor, key, options))
        return;

    plugins->executors[plugins->executor_count] = executor;
    plugins->executor_options[plugins->executor_count++] = options;
}

/* Isolated executors start last: the shell executor wants to be alone in the node's cgroup when it divides it.
 * Programs come between, because they need the shell executor, or start a hidden one. */
enum start_rank { RANK_IN_PROCESS, RANK_PROGRAM, RANK_ISOLATED, RANK_COUNT };

static enum start_rank rank_of(const struct plugin_component *executor)
{
    if (program_of(executor) != NULL)
        return RANK_PROGRAM;
    const bool is_shell = strcmp(executor->id, "shell") == 0;
    return executor->isolated == NULL || is_shell ? RANK_IN_PROCESS : RANK_ISOLATED;
}

static void sort_executors(struct plugins *plugins)
{
    const struct plugin_component *executors[EXECUTORS_MAX];
    const cJSON *options[EXECUTORS_MAX];
    uint32_t count = 0;
    for (enum start_rank rank = RANK_IN_PROCESS; rank < RANK_COUNT; rank++)
        for (uint32_t i = 0; i < plugins->executor_count; i++)
            if (rank_of(plugins->executors[i]) == rank) {
                executors[count] = plugins->executors[i];
                options[count++] = plugins->executor_options[i];
            }
    memcpy(plugins->executors, executors, count * sizeof executors[0]);
    memcpy(plugins->executor_options, options, count * sizeof options[0]);
}

/* It is not among `executors`, because the node only checks its config. */
static void add_unit_component(struct loading *loading)
{
    struct plugins *plugins = &loading->plugins;
    struct plugin_component *component = NULL; /* the registry frees each one that is not isolated */
    struct error err;
    if (plugin_find(plugins->registry, CHRONOS_KIND_EXECUTOR, UNIT_EXECUTOR) != NULL)
        return;
    const enum status status = unit_component_new(&component, &err);
    if (status == STATUS_OK && plugin_find_shorthand(plugins->registry, component->shorthand) != NULL)
        component->shorthand = NULL; /* a plugin had it first */
    if (status != STATUS_OK || plugin_registry_add(plugins->registry, component, &err) != STATUS_OK) {
        unit_component_free(component);
        report_key(loading, "executors", &err);
    }
}

/* The files of Chronos itself change only with the daemon, whose upgrade has its own reports. */
static void remember_files(struct loading *loading)
{
    struct plugins *plugins = &loading->plugins;
    const struct plugin_component *backend = plugins->backend;
    struct error err;
    enum status status = STATUS_OK;
    if (backend != NULL && !is_reserved(CHRONOS_KIND_STORAGE, backend->id))
        status = plugin_files_add(&plugins->files, backend, &err);
    for (uint32_t i = 0; i < plugins->executor_count && status == STATUS_OK; i++)
        if (is_third_party_executor(plugins->executors[i]->id))
            status = plugin_files_add(&plugins->files, plugins->executors[i], &err);
    if (status != STATUS_OK)
        report_key(loading, "plugins", &err);
}

/* Tells the HTTP executor where the container engine is, because a request to it could start any container. */
static enum status hide_engine_from_webhooks(const struct config *config, struct error *err)
{
    cJSON *http = json_get(config->executors.options, "http");
    const char *socket = json_get_text(json_get(config->executors.options, "container"), "socket");
    if (http == NULL || socket[0] == '\0' || socket[0] == '/')
        return STATUS_OK;

    cJSON_DeleteItemFromObjectCaseSensitive(http, "deny_engine");
    return cJSON_AddStringToObject(http, "deny_engine", socket) != NULL ? STATUS_OK : error_no_memory(err);
}

static enum status load_all(const struct config *config, bool is_strict, config_report report, void *report_arg,
                            struct plugins *ret, struct error *err)
{
    TRY(hide_engine_from_webhooks(config, err));

    struct loading loading = {
        .config = config, .report = report, .report_arg = report_arg, .first = err, .is_strict = is_strict};
    enum status status = plugin_registry_new(&loading.plugins.registry, err);
    if (status != STATUS_OK)
        return status;
    plugin_registry_set_directory(loading.plugins.registry, config->plugins.directory);
    load_listed(&loading);
    if (!loading.refused) { /* otherwise a plugin that failed to load may provide them */
        cJSON *member;
        loading.plugins.backend = load_backend(&loading, config->storage.backend);
        cJSON_ArrayForEach(member, config->executors.options)
            load_executor(&loading, member);
        remember_files(&loading);
        add_files_executor(&loading);
        sort_executors(&loading.plugins);
        add_unit_component(&loading);
    }
    if (loading.refused) {
        plugins_unload(&loading.plugins);
        return err->code;
    }
    if (loading.plugins.broken_count > 0 || loading.plugins.files != NULL)
        write_validation(config, loading.plugins.validation);
    *ret = loading.plugins;
    return STATUS_OK;
}

enum status plugins_load(const struct config *config, config_report report, void *arg, struct plugins *ret,
                         struct error *err)
{
    return load_all(config, false, report, arg, ret, err);
}

enum status plugins_validate(const struct config *config, config_report report, void *arg, struct error *err)
{
    struct plugins plugins;
    TRY(load_all(config, true, report, arg, &plugins, err));
    plugins_unload(&plugins);
    return STATUS_OK;
}

static void ignore_report(void *arg, const char *message)
{
    (void)arg;
    (void)message;
}

enum status plugins_add_backend(const struct config *config, struct plugins *plugins, const char *id,
                                const struct plugin_component **ret, struct error *err)
{
    struct loading loading = {.config = config, .plugins = *plugins, .report = ignore_report, .first = err};
    *ret = load_backend(&loading, id);
    *plugins = loading.plugins;
    return loading.refused ? err->code : STATUS_OK;
}

bool plugins_load_for_command(const struct config *config, config_report report, struct plugins *ret)
{
    struct error err;
    int told = 0;
    bus_errors_catch(NULL);
    enum status status = plugins_load(config, report, &told, ret, &err);
    if (status != STATUS_OK && told == 0)
        report(&told, err.message);
    return status == STATUS_OK;
}

void plugins_unload(struct plugins *plugins)
{
    if (plugins->registry != NULL)
        plugin_registry_free(plugins->registry);
    plugin_registry_free(plugins->hidden);
    plugins->registry = plugins->hidden = NULL;
    plugin_files_free(plugins->files);
    plugins->files = NULL;
    while (plugins->isolated_count > 0)
        isolated_file_free(plugins->isolated[--plugins->isolated_count]);
}
