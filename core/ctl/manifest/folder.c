#include "ctl/manifest/folder.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "ctl/terminal/problem.h"
#include "lib/base/file.h"
#include "lib/base/nearest.h"
#include "ctl/manifest/file_warnings.h"

struct listing {
    cJSON *paths;
    uint32_t entries, files;
    struct error *err;
};

static char last_empty[FILE_PATH_SIZE];

const char *folder_last_empty(void)
{
    return last_empty[0] != '\0' ? last_empty : NULL;
}

static bool has_ending(const char *name, const char *ending)
{
    const size_t size = strlen(name), wanted = strlen(ending);
    return size >= wanted && strcasecmp(name + size - wanted, ending) == 0;
}

static bool is_file_of_jobs(const char *name)
{
    static const char *const endings[] = {".yaml", ".yml", ".json", ".ndjson", ".jsonl"};
    for (size_t i = 0; i < sizeof endings / sizeof *endings; i++)
        if (has_ending(name, endings[i]))
            return !has_ending(name, ".schema.json");
    return false;
}

/* --prune would delete the jobs of such a file. */
static void warn_of_ending(const char *path, const char *name)
{
    static const char *const endings[] = {"yaml", "yml", "json"};
    const char *dot = strrchr(name, '.');
    for (size_t i = 0; i < sizeof endings / sizeof *endings && dot != NULL && strcmp(dot, ".xml") != 0; i++)
        if (is_typo_of(dot + 1, endings[i])) {
            char message[ERROR_MESSAGE_SIZE];
            (void)snprintf(message, sizeof message, "the file is skipped because of its extension; did you mean .%s?",
                           endings[i]);
            file_warnings_add(&(struct file_warning){.code = "file_skipped", .message = message, .file = path});
            return;
        }
}

static int is_visible(const struct dirent *entry)
{
    return entry->d_name[0] != '.';
}

static int compare_entries(const struct dirent **a, const struct dirent **b)
{
    return strcmp((*a)->d_name, (*b)->d_name);
}

static enum status list(struct listing *l, const char *folder, int depth);

/* A broken link is listed, so that reading it fails: --prune would delete its jobs. */
static enum status add_entry(struct listing *l, const char *folder, const char *name, int depth)
{
    char path[FILE_PATH_SIZE];
    struct stat facts;
    if (++l->entries > FOLDER_ENTRIES_MAX)
        return error_set(l->err, STATUS_TOO_LARGE, "%s: more than %d files and folders", folder, FOLDER_ENTRIES_MAX);
    if ((size_t)snprintf(path, sizeof path, "%s%s%s", folder, has_ending(folder, "/") ? "" : "/", name) >= sizeof path)
        return error_set(l->err, STATUS_TOO_LARGE, "%s: the path of %s is too long", folder, name);
    const bool is_known = stat(path, &facts) == 0;
    if (!is_known && errno != ENOENT)
        return error_set_errno(l->err, STATUS_INVALID, errno, "%s", path);
    if (is_known && S_ISDIR(facts.st_mode))
        return list(l, path, depth + 1);
    if (!is_file_of_jobs(name)) {
        warn_of_ending(path, name);
        return STATUS_OK;
    }
    l->files++;
    return cJSON_AddItemToArray(l->paths, cJSON_CreateString(path)) ? STATUS_OK : error_no_memory(l->err);
}

static enum status list(struct listing *l, const char *folder, int depth)
{
    struct dirent **entries;
    enum status status = STATUS_OK;
    if (depth > FOLDER_DEPTH_MAX)
        return error_set(l->err, STATUS_TOO_LARGE, "%s: more than %d levels of folders; is a link in a loop?", folder,
                         FOLDER_DEPTH_MAX);
    const int count = scandir(folder, &entries, NULL, compare_entries);
    if (count < 0)
        return error_set_errno(l->err, STATUS_INVALID, errno, "%s", folder);
    if (count <= 2) /* "." and ".." */
        (void)snprintf(last_empty, sizeof last_empty, "%s", folder);
    for (int i = 0; i < count; i++) {
        if (status == STATUS_OK && is_visible(entries[i]))
            status = add_entry(l, folder, entries[i]->d_name, depth);
        free(entries[i]);
    }
    free(entries);
    return status;
}

enum status folder_list(const char *folder, cJSON *paths, struct error *err)
{
    struct listing listing = {.paths = paths, .err = err};
    const enum status status = list(&listing, folder, 0);
    if (status == STATUS_OK && listing.files == 0)
        return error_set(err, STATUS_NOT_FOUND, "%s: the folder has no YAML or JSON file", folder);
    return status;
}
