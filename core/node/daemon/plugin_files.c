/* Compares content and not times, so installing the same file again opens no problem, and putting the old file back
 * ends one. A subject ends with the name of the node, as broken_plugin_is_judged expects. */
#include "node/daemon/plugin_files.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/codec.h"
#include "lib/base/invariant.h"
#include "node/daemon/condition/checks.h"

enum { BLOCK_SIZE = 16 * 1024 };

struct plugin_file_state {
    const struct plugin_component *component;
    uint64_t loaded; /* the hash of the content at the start */
    bool has_changed;
    /* The pool owns these during a scan: */
    uint64_t stamp; /* of the file that has the hash `present` */
    uint64_t present;
};

struct plugin_files {
    uv_work_t work;
    bool is_scanning;
    uint32_t count;
    struct plugin_file_state items[EXECUTORS_MAX + 1]; /* and the storage backend */
};

/* --- reading the files --- */

static uint64_t stamp_of(const struct stat *facts)
{
    const uint64_t parts[] = {facts->st_dev, facts->st_ino, (uint64_t)facts->st_size, (uint64_t)facts->st_ctim.tv_sec,
                              (uint64_t)facts->st_ctim.tv_nsec};
    return hash64(0, parts, sizeof parts);
}

static bool hash_file(const char *path, uint64_t *ret)
{
    const int fd = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (fd < 0)
        return false;

    char block[BLOCK_SIZE];
    ssize_t size = read(fd, block, sizeof block);
    for (*ret = 0; size > 0; size = read(fd, block, sizeof block))
        *ret = hash64(*ret, block, (size_t)size);
    (void)close(fd);
    return size == 0;
}

/* Updates `present`. A file that is missing or unreadable keeps its last hash, because a restart would not help. */
static void scan_file(struct plugin_file_state *file)
{
    struct stat facts;
    if (stat(file->component->path, &facts) != 0)
        return;
    if (!S_ISREG(facts.st_mode) || stamp_of(&facts) == file->stamp)
        return;

    uint64_t hash = 0;
    if (!hash_file(file->component->path, &hash))
        return;
    file->stamp = stamp_of(&facts);
    file->present = hash;
}

static void scan(uv_work_t *work)
{
    struct plugin_files *files = work->data;
    for (uint32_t i = 0; i < files->count; i++)
        scan_file(&files->items[i]);
}

static void on_scanned(uv_work_t *work, int status)
{
    struct plugin_files *files = work->data;
    (void)status; /* nobody cancels it */
    files->is_scanning = false;
    for (uint32_t i = 0; i < files->count; i++)
        files->items[i].has_changed = files->items[i].present != files->items[i].loaded;
}

enum status plugin_files_add(struct plugin_files **files, const struct plugin_component *component, struct error *err)
{
    if (*files == NULL)
        *files = calloc(1, sizeof **files);
    struct plugin_files *list = *files;
    if (list == NULL)
        return error_no_memory(err);

    for (uint32_t i = 0; i < list->count; i++)
        if (strcmp(list->items[i].component->path, component->path) == 0)
            return STATUS_OK;

    invariant(list->count < sizeof list->items / sizeof *list->items);
    struct plugin_file_state *file = &list->items[list->count++];
    file->component = component;
    scan_file(file);
    file->loaded = file->present;
    return STATUS_OK;
}

void plugin_files_free(struct plugin_files *files)
{
    free(files);
}

/* --- findings --- */

static bool has_outdated_process(const struct plugin_component *component)
{
    return component->isolated != NULL && isolated_file_has_outdated_process(component->isolated->file);
}

/* The title of the problem adds "is not loaded" to the subject. */
static struct finding describe(const struct plugin_file_state *file, const char *node)
{
    const char *path = file->component->path, *slash = strrchr(path, '/');
    const char *name = slash != NULL ? slash + 1 : path;
    struct finding finding = {.kind = SYSTEM_PLUGIN, .patience = 1}; /* an upgrade may restart the node at once */
    (void)snprintf(finding.subject, sizeof finding.subject, "%s of plugin %.*s on node %.*s",
                   file->has_changed ? "the new version" : "a fresh process",
                   (int)utf8_cut(name, strlen(name), BROKEN_NAME_SIZE - 1), name, NODE_NAME_MAX, node);

    const char *what = "has changed since the start";
    if (!file->has_changed)
        what = "has failed in a second process (see the log), and its first process cannot read new files or mounts";
    (void)snprintf(finding.cause, sizeof finding.cause,
                   "%.*s %s; validate the configuration on that node, and restart it",
                   (int)utf8_cut(path, strlen(path), ERROR_TEXT_SIZE / 2), path, what);
    return finding;
}

void plugin_files_check(const struct plugins *plugins, uv_loop_t *loop, const struct condition_facts *facts,
                        struct findings *findings)
{
    struct plugin_files *files = plugins->files;
    if (files == NULL)
        return;

    uint32_t room = BROKEN_PLUGINS_MAX - plugins->broken_count; /* that FINDINGS_MAX has for plugins */
    for (uint32_t i = 0; i < files->count && room > 0; i++) {
        const struct plugin_file_state *file = &files->items[i];
        if (!file->has_changed && !has_outdated_process(file->component))
            continue;

        invariant(findings->count < FINDINGS_MAX);
        struct finding *finding = &findings->items[findings->count++];
        *finding = describe(file, facts->node);
        _Static_assert(sizeof finding->command == sizeof plugins->validation, "the command is copied whole");
        memcpy(finding->command, plugins->validation, sizeof finding->command);
        room--;
    }

    if (files->is_scanning)
        return;
    files->work.data = files;
    files->is_scanning = uv_queue_work(loop, &files->work, scan, on_scanned) == 0;
}
