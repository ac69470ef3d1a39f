/* Where cron has its files, and which names it ignores. Pure. */
#include <regex.h>
#include <stdio.h>

#include "lib/crontab/crontab_internal.h"

const char *const cron_spools[] = {"/var/spool/cron/crontabs", "/var/spool/cron/tabs", "/var/spool/cron", NULL};
const char *const cron_script_folders[CRON_SCRIPT_FOLDERS + 1] = {
    "/etc/cron.hourly", "/etc/cron.daily", "/etc/cron.weekly", "/etc/cron.monthly", "/etc/cron.yearly", NULL};

bool cron_rooted(const char *root, const char *path, char out[FILE_PATH_SIZE])
{
    return snprintf(out, FILE_PATH_SIZE, "%s%s", root, path) < FILE_PATH_SIZE;
}

/* The name of a file directly in the folder; NULL for other paths. */
static const char *name_in(const char *folder, const char *path)
{
    const size_t size = strlen(folder);
    if (path == NULL || strncmp(path, folder, size) != 0 || path[size] != '/')
        return NULL;
    const char *name = path + size + 1;
    return *name != '\0' && strchr(name, '/') == NULL && strcmp(name, ".") != 0 && strcmp(name, "..") != 0 ? name
                                                                                                           : NULL;
}

const char *cron_path_owner(const char *path)
{
    const char *name = NULL;
    for (const char *const *spool = cron_spools; name == NULL && *spool != NULL; spool++)
        name = name_in(*spool, path);
    return name;
}

bool cron_path_is_crontab(const char *path)
{
    return strcmp(path, "/etc/crontab") == 0 || name_in("/etc/cron.d", path) != NULL || cron_path_owner(path) != NULL;
}

bool cron_name_is_ignored(enum cron_flavour flavour, const char *name)
{
    static const char *const endings[] = {"~", ".rpmsave", ".rpmorig", ".rpmnew"};
    const size_t size = strlen(name);
    if (flavour != CRON_FLAVOUR_CRONIE)
        return strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-") < size;
    for (size_t i = 0; i < sizeof endings / sizeof *endings; i++)
        if (size >= strlen(endings[i]) && strcmp(name + size - strlen(endings[i]), endings[i]) == 0)
            return true;
    return *name == '.' || *name == '#';
}

static bool matches(const char *pattern, const char *name)
{
    regex_t compiled;
    if (regcomp(&compiled, pattern, REG_EXTENDED | REG_NOSUB) != 0)
        return false;
    const bool is_match = regexec(&compiled, name, 0, NULL, 0) == 0;
    regfree(&compiled);
    return is_match;
}

/* The patterns are those of run-parts(8). */
bool cron_name_is_lsb(const char *name)
{
    if (matches("^_?([a-z0-9_.]+-)+[a-z0-9]+$", name))
        return !matches("^[a-z0-9-].*dpkg-(old|dist)$", name);
    return matches("^[a-z0-9][a-z0-9-]*$", name);
}

bool cron_path_is_passed_over(enum cron_flavour flavour, const char *path)
{
    static const char folder[] = "/etc/cron.d/";
    return path != NULL && strncmp(path, folder, strlen(folder)) == 0 &&
           cron_name_is_ignored(flavour, path + strlen(folder));
}
