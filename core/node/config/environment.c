/* CHRONOS_* variables. */
#include <stdio.h>
#include <string.h>

#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "node/config/values.h"

static const char prefix[] = "CHRONOS_";

static bool begins(const char *text, const char *with)
{
    return strncmp(text, with, strlen(with)) == 0;
}

static bool ends(const char *text, const char *with)
{
    size_t size = strlen(text), with_size = strlen(with);
    return size >= with_size && strcmp(text + size - with_size, with) == 0;
}

/* Kubernetes gives every pod the addresses of the services beside it. A service "chronos" or "chronos-api" sets
 * CHRONOS_SERVICE_HOST, CHRONOS_PORT=tcp://..., CHRONOS_API_PORT_8080_TCP_ADDR, and others, which are no settings. */
static bool is_service_link(const char *name, const char *value)
{
    if (ends(name, "_SERVICE_HOST") || strstr(name, "_SERVICE_PORT"))
        return true;
    const char *port = strstr(name, "_PORT_");
    if (port) {
        const char *rest = port + strlen("_PORT_");
        size_t digits = strspn(rest, "0123456789");
        return digits > 0 &&
               (begins(rest + digits, "_TCP") || begins(rest + digits, "_UDP") || begins(rest + digits, "_SCTP"));
    }
    return ends(name, "_PORT") && (begins(value, "tcp://") || begins(value, "udp://") || begins(value, "sctp://"));
}

/* Variables that an executor sets for a run (exec/attempt/params.c), because a job may call `chronos config validate`.
 */
static bool is_of_a_run(const char *name)
{
    static const char *const names[] = {
        "CHRONOS_JOB_ID",           "CHRONOS_JOB_NAME",        "CHRONOS_EXECUTION_ID",      "CHRONOS_SCHEDULED_TIME",
        "CHRONOS_ATTEMPT",          "CHRONOS_IDEMPOTENCY_KEY", "CHRONOS_NODE_ID",           "CHRONOS_FENCING_NUMBER",
        "CHRONOS_TIMEZONE",         "CHRONOS_SCHEDULED_DATE",  "CHRONOS_LAST_SUCCESS_TIME", "CHRONOS_FAILED_STEP",
        "CHRONOS_FAILED_EXIT_CODE", "CHRONOS_ORIGINAL_DATE",   "CHRONOS_ORIGINAL_TIME",     "CHRONOS_PREVIOUS_DATE",
        "CHRONOS_PREVIOUS_TIME"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (strcmp(name, names[i]) == 0)
            return true;
    return false;
}

static bool is_within_a_run(const char *const *environment)
{
    for (; *environment; environment++)
        if (begins(*environment, "CHRONOS_EXECUTION_ID="))
            return true;
    return false;
}

/* The index in config_keys; config_key_count if there is no such key. */
static uint32_t find_key(const struct loader *loader, const char *name)
{
    uint32_t i = 0;
    while (i < config_key_count && (config_key_is_wildcard(&config_keys[i]) || strcmp(loader->variables[i], name) != 0))
        i++;
    return i;
}

static char upper(char c)
{
    return c >= 'a' && c <= 'z' ? (char)(c - 'a' + 'A') : c == '-' ? '_' : c;
}

/* True if `rest` is "LMDB" or begins with "LMDB_", for the id "lmdb". */
static bool names_component(const char *rest, const char *id)
{
    for (; *id; id++, rest++)
        if (*rest != upper(*id))
            return false;
    return *rest == '\0' || *rest == '_';
}

/* "storage" or "executors" if the variable sets options of a component that is in use; otherwise NULL. */
static const char *group_of_options(const struct loader *loader, const char *rest)
{
    const struct config *config = loader->config;
    if (begins(rest, "STORAGE_")) {
        const char *id = rest + strlen("STORAGE_");
        if (config->storage.backend && names_component(id, config->storage.backend))
            return "storage";
        for (const cJSON *item = loader->backends->child; item; item = item->next)
            if (names_component(id, item->string))
                return "storage";
    } else if (begins(rest, "EXECUTORS_")) {
        const char *id = rest + strlen("EXECUTORS_");
        for (const cJSON *item = config->executors.options->child; item; item = item->next)
            if (names_component(id, item->string))
                return "executors";
    }
    return NULL;
}

static bool begins_with_section(const char *rest)
{
    for (uint32_t i = 0; i < config_key_count; i++) {
        char section[ENVIRONMENT_NAME_SIZE];
        (void)snprintf(section, sizeof section, "%.*s", (int)strcspn(config_keys[i].path, "."), config_keys[i].path);
        if (names_component(rest, section))
            return true;
    }
    return false;
}

/* Finds the name that `rest` is without its section, or NULL. A single word such as URL is too common to count. */
static const char *find_with_section(const char *rest, const char *const *known)
{
    if (strchr(rest, '_') == NULL && strcmp(rest, "TIMEZONE") != 0)
        return NULL;
    for (; *known != NULL; known++) {
        const char *separator = strchr(*known, '_');
        if (separator != NULL && strcmp(separator + 1, rest) == 0)
            return *known;
    }
    return NULL;
}

static void refuse_unknown(struct loader *loader, const char *name)
{
    const char *rest = name + strlen(prefix);
    const char *group = group_of_options(loader, rest);
    if (group) {
        (void)loader_refuse(loader, "", 0,
                            "options of plugins cannot be set in the environment; write them under %s in the file",
                            group);
        return;
    }
    /* Without the common prefix, which would make all names similar. */
    const char *known[CONFIG_KEYS_MAX + 1];
    uint32_t count = 0;
    for (uint32_t i = 0; i < config_key_count; i++)
        if (!config_key_is_wildcard(&config_keys[i]))
            known[count++] = loader->variables[i] + strlen(prefix);
    known[count] = NULL;
    const char *nearest = nearest_word(rest, known);
    if (nearest == NULL && loader->config->jobs.is_used)
        nearest = find_with_section(rest, known);
    if (nearest)
        (void)loader_refuse(loader, "", 0, "unknown environment variable; did you mean \"%s%s\"?", prefix, nearest);
    else if (loader->config->jobs.is_used && !begins_with_section(rest)) /* the environment belongs to the image */
        loader_warn(loader, 0, "unknown environment variable; Chronos ignores it, and jobs do not inherit it");
    else
        (void)loader_refuse(loader, "", 0,
                            "unknown environment variable; \"CHRONOS_\" is reserved for keys of the configuration");
}

/* Sets the proxy of webhooks, because a container often has no configuration file. False: it is another variable. */
static bool apply_proxy(struct loader *loader, const char *name, const char *value)
{
    const bool is_proxy = strcmp(name, "CHRONOS_EXECUTORS_HTTP_PROXY") == 0;
    if (!is_proxy && strcmp(name, "CHRONOS_EXECUTORS_HTTP_NO_PROXY") != 0)
        return false;

    cJSON *options = json_get(loader->config->executors.options, "http");
    if (options == NULL)
        return true; /* The file has unloaded the executor. */

    const char *option = is_proxy ? "proxy" : "no_proxy";
    cJSON_DeleteItemFromObjectCaseSensitive(options, option);
    if (cJSON_AddStringToObject(options, option, value) == NULL)
        (void)loader_out_of_memory(loader);
    return true;
}

static void apply_variable(struct loader *loader, const char *name, const char *value, bool within_a_run)
{
    uint32_t index = find_key(loader, name);
    if (index < config_key_count) {
        loader->label = loader->variables[index];
        apply_text(loader, &config_keys[index], value);
        return;
    }
    if (apply_proxy(loader, name, value))
        return;
    /* Variables of chronosctl, and of the launcher in the service unit. */
    bool is_of_others = strcmp(name, "CHRONOS_TOKEN") == 0 || strcmp(name, "CHRONOS_JOBS_USER") == 0;
    if (begins(name, "CHRONOS_TEST_") || is_of_others || is_service_link(name, value) ||
        (within_a_run && is_of_a_run(name)))
        return;
    struct shown shown = text_shown(name, strlen(name));
    loader->label = shown.text;
    refuse_unknown(loader, name);
    loader->label = "";
}

void apply_environment(struct loader *loader, const char *const *environment)
{
    bool within_a_run = is_within_a_run(environment);
    loader->is_text = true;
    for (; *environment && !problems_full(&loader->problems); environment++) {
        const char *equals = strchr(*environment, '=');
        if (!equals || !begins(*environment, prefix))
            continue;
        char name[ENVIRONMENT_NAME_SIZE * 2];
        /* A name that is cut here is longer than any known name. */
        (void)snprintf(name, sizeof name, "%.*s", (int)(equals - *environment), *environment);
        apply_variable(loader, name, equals + 1, within_a_run);
    }
}
