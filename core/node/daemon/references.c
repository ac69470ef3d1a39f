#include "node/daemon/references.h"

#include <stdlib.h>
#include <string.h>

#include "exec/isolation/confinement.h"
#include "lib/auth/owner_token.h"
#include "lib/base/json_get.h"
#include "lib/options/reference_guard.h"
#include "lib/options/schema.h"

static void add_beside(struct buffer *list, const char *file, const char *name)
{
    const char *slash = strrchr(file, '/');
    buffer_append(list, file, slash != NULL ? (size_t)(slash + 1 - file) : 0);
    reference_guard_add(list, name);
}

static bool logs_to_file(const struct config *config)
{
    const char *output = config->logging.output;
    return output != NULL && strcmp(output, "stderr") != 0 && strcmp(output, "stdout") != 0;
}

static void add_own_paths(struct buffer *list, const struct config *config, const char *file)
{
    const char *const paths[] = {file,
                                 config->cluster.data_dir,
                                 config->storage.log_dir,
                                 config->backup.directory,
                                 logs_to_file(config) ? config->logging.output : NULL,
                                 config->cluster_raft.tls_key_file,
                                 config->server.tls_key_file,
                                 config->auth.tokens_file,
                                 config->secrets.key_file};
    static const char *const of_packages[] = {"installation.yaml", "admin.token", "service.env"};
    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++)
        reference_guard_add(list, paths[i]);
    for (size_t i = 0; file != NULL && i < sizeof of_packages / sizeof of_packages[0]; i++)
        add_beside(list, file, of_packages[i]);
}

/* Such as the password of the mail server. */
static void add_referenced(struct reference_guard *guard, const cJSON *option)
{
    const cJSON *member;
    if (cJSON_IsString(option))
        reference_guard_add_referenced(guard, option->valuestring);
    cJSON_ArrayForEach(member, option)
        add_referenced(guard, member);
}

/* Each executor's option auth_file names logins of the node. */
static void add_auth_files(struct buffer *list, const cJSON *executors)
{
    const cJSON *options;
    cJSON_ArrayForEach(options, executors)
        reference_guard_add(list, json_get_string(options, "auth_file"));
}

/* Hides the same files from the processes of plugins, and the scripts and outputs of running commands. */
static enum status confine_plugins(const struct config *config, const struct buffer *own_paths, struct error *err)
{
    static struct buffer paths, exempt; /* they stay, as the guard does */
    buffer_init(&paths, own_paths->limit);
    buffer_append(&paths, own_paths->data, own_paths->size);
    if (getenv("SERVICE_MEMBER_DIRECTORY") != NULL) /* the node is the installed service */
        reference_guard_add(&paths, getenv("RUNTIME_DIRECTORY"));

    /* Jobs give this executor no path, and its long runs must read a kubeconfig or token that has been replaced. */
    buffer_init(&exempt, own_paths->limit);
    reference_guard_add(&exempt, "executor_kubernetes.so");
    for (uint32_t i = 0; i < config->plugins.load_count; i++)
        if (config->plugins.load[i].is_unconfined)
            reference_guard_add(&exempt, config->plugins.load[i].path);
    if (paths.failed || exempt.failed)
        return error_no_memory(err);

    confinement_setup(&(struct confinement_settings){.data_dir = config->cluster.data_dir,
                                                     .private_paths = buffer_bytes(&paths),
                                                     .plugin_directory = config->plugins.directory,
                                                     .exempt_plugins = buffer_bytes(&exempt)});
    return STATUS_OK;
}

enum status references_guard(const struct config *config, const char *file, struct error *err)
{
    static struct reference_guard guard; /* stays until the process ends: a thread that was abandoned may use it */
    reference_guard_init(&guard);
    add_own_paths(&guard.own_paths, config, file);
    add_auth_files(&guard.own_paths, config->executors.options);
    add_referenced(&guard, config->executors.options);
    add_referenced(&guard, config->storage.options);
    for (uint32_t i = 0; i < config->secrets.reference_count; i++) {
        const char *allowed = config->secrets.references[i];
        reference_guard_add(allowed[0] == '/' ? &guard.allowed_paths : &guard.allowed_names, allowed);
    }
    if (guard.own_paths.failed || guard.own_names.failed || guard.allowed_paths.failed || guard.allowed_names.failed)
        return error_no_memory(err);
    plugin_secret_resolver_jobs.arg = &guard;
    TRY(confine_plugins(config, &guard.own_paths, err));

    /* To hide this directory from plugins, Landlock would have to close /tmp. */
    char tokens[OWNER_TOKEN_PATH_SIZE];
    owner_token_directory(owner_token_user(), tokens);
    reference_guard_add(&guard.own_paths, tokens);
    return guard.own_paths.failed ? error_no_memory(err) : STATUS_OK;
}
