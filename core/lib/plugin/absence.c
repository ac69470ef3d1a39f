/* The advice is short, because the error of a field has at most 255 bytes. */
#include "lib/plugin/absence.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/file.h"
#include "lib/base/jobs/ssh_target.h"
#include "lib/plugin/descriptions.h"

enum { ID_MAX = 63, STATE_SIZE = 128 };

bool plugin_has_package(const char *executor)
{
    static const char *const packaged[] = {"sql", "mqtt", "container", "kubernetes", SSH_EXECUTOR};
    for (size_t i = 0; i < sizeof packaged / sizeof *packaged; i++)
        if (strcmp(executor, packaged[i]) == 0)
            return true;
    return false;
}

/* The name comes from a request, and becomes part of a path. */
static bool is_id(const char *name)
{
    const size_t size = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_-");
    const bool has_valid_size = size > 0 && size <= ID_MAX;
    const bool is_reserved = strcmp(name, "backup") == 0;
    return has_valid_size && name[size] == '\0' && !is_reserved;
}

static bool is_installed(const char *directory, const char *id)
{
    if (directory == NULL)
        return false;

    char path[FILE_PATH_SIZE];
    (void)snprintf(path, sizeof path, "%s/executor_%s.so", directory, id); /* cut: there is no such file */
    if (access(path, F_OK) == 0)
        return true;

    (void)snprintf(path, sizeof path, "%s/" SSH_PLUGIN, directory);
    return strcmp(id, SSH_EXECUTOR) == 0 && access(path, F_OK) == 0;
}

static enum plugin_absence classify(const struct plugin_registry *registry, const char *id)
{
    if (!is_id(id))
        return PLUGIN_NOT_AN_ID;

    const struct plugin_component *component = plugin_find(registry, CHRONOS_KIND_EXECUTOR, id);
    if (component != NULL && !plugin_is_only_described(component))
        return PLUGIN_LOADED;
    if (is_installed(plugin_registry_directory(registry), id))
        return PLUGIN_INSTALLED;
    return plugin_has_package(id) ? PLUGIN_IN_PACKAGE : PLUGIN_NOT_INSTALLED;
}

enum plugin_absence plugin_explain_absence(const struct plugin_registry *registry, const char *id,
                                           char out[PLUGIN_ADVICE_SIZE])
{
    const enum plugin_absence absence = classify(registry, id);
    const bool means_mail = strcmp(id, "email") == 0 || strcmp(id, "mail") == 0;
    if (absence == PLUGIN_NOT_INSTALLED && means_mail) {
        (void)snprintf(out, PLUGIN_ADVICE_SIZE, "to send a mail, write \"executor\": \"smtp\"");
        return PLUGIN_NOT_AN_ID; /* It needs no plugin. */
    }

    char state[STATE_SIZE];
    switch (absence) {
    case PLUGIN_NOT_AN_ID:
        (void)snprintf(out, PLUGIN_ADVICE_SIZE, "no plugin can have this name");
        return absence;
    case PLUGIN_NOT_INSTALLED:
        (void)snprintf(state, sizeof state, "not installed; add its file to plugins.load,");
        break;
    case PLUGIN_IN_PACKAGE:
        (void)snprintf(state, sizeof state, "not installed; install chronos-executor-%s,", id);
        break;
    case PLUGIN_INSTALLED:
        (void)snprintf(state, sizeof state, "installed, but not enabled;");
        break;
    case PLUGIN_LOADED:
        (void)snprintf(state, sizeof state, "loaded, but not enabled;");
        break;
    }

    (void)snprintf(out, PLUGIN_ADVICE_SIZE,
                   "its plugin is %s set \"%s: {}\" under executors in chronos.yaml, and restart", state, id);
    return absence;
}
