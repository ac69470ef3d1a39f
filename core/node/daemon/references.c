#include "node/daemon/references.h"

#include <string.h>

#include "lib/base/json_get.h"
#include "lib/options/reference_guard.h"
#include "lib/options/schema.h"

static void add_beside(struct buffer *list, const char *file, const char *name)
{
    const char *slash = strrchr(file, '/');
    buffer_append(list, file, slash != NULL ? (size_t)(slash + 1 - file) : 0);
    reference_guard_add(list, name);
}

static void add_own_paths(struct buffer *list, const struct config *config, const char *file)
{
    const char *const paths[] = {file,
                                 config->cluster.data_dir,
                                 config->storage.log_dir,
                                 config->backup.directory,
                                 config->logging.output,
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
    return STATUS_OK;
}
