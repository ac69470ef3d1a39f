/* Finds and reads the env_file of a job, and decides which of its values are secret. */
#include "exec/attempt/env_file.h"

#include <limits.h>
#include <pwd.h>
#include <string.h>
#include <unistd.h>

#include "exec/attempt/env_secrets.h"
#include "lib/base/cleanup.h"
#include "lib/base/limits.h"

/* As in plugins/executor_shell/common/guardian_protocol.h. */
#define DEFAULT_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

/* `key`: for a map; otherwise NULL. Returns NULL if the job does not set it. */
static const char *find_option(const struct plugin_params *params, const char *name, const char *key)
{
    for (uint32_t i = 0; i < params->count; i++) {
        const struct chronos_param *param = &params->items[i];
        if (strcmp(param->name, name) != 0)
            continue;
        if (key == NULL || strcmp(param->key, key) == 0)
            return param->value.data;
    }
    return NULL;
}

struct reading {
    const struct plugin_params *params;
    const struct chronos_host *host;
    const struct inherited *inherited;
    struct config_files *files;
    struct passwd *user; /* NULL: not looked up yet, or unknown */
    struct passwd entry;
    char memory[16 << 10];
};

/* The shell executor chooses in this order; its launcher sets JOBS_USER. NULL: the user of this process. */
static const char *choose_user(const struct reading *reading)
{
    const char *name = find_option(reading->params, "user", NULL);
    if (name != NULL)
        return name;
    if (reading->host->ops->config_string(reading->host, "defaults.user", &name) == CHRONOS_OK)
        return name;

    name = getenv("JOBS_USER");
    return name != NULL && name[0] != '\0' ? name : NULL;
}

static void look_up_user(struct reading *reading)
{
    const char *name = choose_user(reading);
    uid_t uid = getuid();
    if (name != NULL) {
        (void)getpwnam_r(name, &reading->entry, reading->memory, sizeof reading->memory, &reading->user);
        char *end;
        uid = (uid_t)strtoul(name, &end, 10);
        if (reading->user != NULL || *end != '\0')
            return;
    }

    (void)getpwuid_r(uid, &reading->entry, reading->memory, sizeof reading->memory, &reading->user);
}

static const char *find_variable(void *arg, const char *name)
{
    static const char *const defaults[][2] = {{"PATH", DEFAULT_PATH}, {"SHELL", "/bin/sh"}, {"LANG", "C.UTF-8"}};
    struct reading *reading = arg;

    const char *value = find_option(reading->params, "env", name);
    if (value == NULL)
        value = inherited_get(reading->inherited, name);
    if (value != NULL)
        return value;
    for (size_t i = 0; i < sizeof defaults / sizeof *defaults; i++)
        if (strcmp(name, defaults[i][0]) == 0)
            return defaults[i][1];

    const bool is_home = strcmp(name, "HOME") == 0;
    const bool is_user = strcmp(name, "USER") == 0 || strcmp(name, "LOGNAME") == 0;
    if (!is_home && !is_user)
        return NULL;
    if (reading->user == NULL)
        look_up_user(reading);
    if (reading->user == NULL)
        return NULL;
    return is_home ? reading->user->pw_dir : reading->user->pw_name;
}

static bool is_secret(void *arg, const char *name)
{
    const struct reading *reading = arg;
    for (uint32_t i = 0; i < reading->params->count; i++) {
        const struct chronos_param *param = &reading->params->items[i];
        if (strcmp(param->name, "env_file_secrets") == 0 && strcmp(param->value.data, name) == 0)
            return true;
    }
    return env_name_is_secret(name);
}

/* A warning would come too late, because the stored output would already contain the secret. */
static enum status check_listed_secrets(const struct plugin_params *params, const struct dotenv *file,
                                        struct error *err)
{
    for (uint32_t i = 0; i < params->count; i++) {
        const char *name = params->items[i].value.data;
        if (strcmp(params->items[i].name, "env_file_secrets") != 0 || dotenv_get(file, name) != NULL)
            continue;

        if (params->holds_secret != NULL && params->holds_secret[i])
            name = PLUGIN_SECRET_MASK;
        return error_set(
            err, STATUS_INVALID,
            "env_file_secrets: the file does not set %.64s, so a secret might stay visible; correct or remove the name",
            name);
    }
    return STATUS_OK;
}

static enum status make_path(const char *given, const char *cwd, struct buffer *out, struct error *err)
{
    if (given[0] != '/') {
        if (cwd == NULL || cwd[0] != '/')
            return error_set(err, STATUS_INVALID, "env_file: a relative path needs an absolute cwd");
        buffer_appendf(out, "%s/", cwd);
    }

    buffer_append_string(out, given);
    if (out->failed != STATUS_OK)
        return error_set(err, out->failed, "env_file: the path is too long");
    return STATUS_OK;
}

static enum status parse_file(struct reading *reading, const char *path, struct dotenv **ret, struct error *err)
{
    auto_buffer struct buffer text = {.limit = PLUGIN_PARAMS_BYTES_MAX};
    if (config_files_read(reading->files, path, &text, err) != STATUS_OK)
        return error_wrap(err, "env_file");

    static const struct dotenv_lookup lookup = {.value = find_variable, .is_secret = is_secret};
    const enum status status = dotenv_parse(buffer_bytes(&text), &lookup, reading, ret, err);
    if (text.size > 0)
        explicit_bzero(text.data, text.size);
    if (status != STATUS_OK)
        return error_wrap(err, "env_file: %.200s", path);
    return STATUS_OK;
}

enum status env_file_read(const struct plugin_params *params, const struct chronos_host *host,
                          const struct inherited *inherited, struct config_files *files, plugin_secret_found found,
                          void *arg, struct dotenv **ret, struct error *err)
{
    const char *given = find_option(params, "env_file", NULL);
    if (given == NULL)
        return STATUS_OK;

    auto_buffer struct buffer path = {.limit = PATH_MAX};
    TRY(make_path(given, find_option(params, "cwd", NULL), &path, err));
    struct reading reading = {.params = params, .host = host, .inherited = inherited, .files = files};
    TRY(parse_file(&reading, path.data, ret, err));

    const struct dotenv *file = *ret;
    TRY(check_listed_secrets(params, file, err));
    for (uint32_t i = 0; i < file->count; i++) {
        const struct dotenv_variable *variable = &file->variables[i];
        if (env_secrets_find(variable->value, is_secret(&reading, variable->name), found, arg) != STATUS_OK)
            return error_no_memory(err);
    }
    return STATUS_OK;
}
