/* Finds and reads the files of a unit. */
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "lib/base/codec.h"
#include "lib/crontab/systemd/unit.h"

const char *const unit_folders[] = {"/etc/systemd/system",
                                    "/run/systemd/system",
                                    "/run/systemd/generator",
                                    "/usr/local/lib/systemd/system",
                                    "/usr/lib/systemd/system",
                                    "/lib/systemd/system",
                                    NULL};
enum { PLACES = sizeof unit_folders / sizeof *unit_folders }; /* the caller's folder, then these */

enum { NAMES_MAX = 16 };

struct search {
    const char *folder, *root;
    /* Of the unit and its template, then those that only have drop-ins: "a-b-.service", "a-.service", "service". "":
     * none. */
    char names[NAMES_MAX][UNIT_NAME_SIZE];
};

/* False: there is no such place or name. */
static bool path_of(const struct search *s, int place, int name, const char *suffix, char out[FILE_PATH_SIZE])
{
    const char *front = place == 0 ? s->folder : s->root;
    return front != NULL && s->names[name][0] != '\0' &&
           snprintf(out, FILE_PATH_SIZE, "%s%s/%s%s", front, place == 0 ? "" : unit_folders[place - 1], s->names[name],
                    suffix) < FILE_PATH_SIZE;
}

/* NOT_FOUND also for an empty file and a link to /dev/null, which mask a unit. */
static enum status add_file(struct unit *unit, const char *path, struct error *err)
{
    struct stat file;
    struct buffer text;
    if (stat(path, &file) != 0)
        return error_set_errno(err, errno == ENOENT ? STATUS_NOT_FOUND : STATUS_IO, errno, "%s", path);
    if (!S_ISREG(file.st_mode) || file.st_size == 0)
        return error_set(err, STATUS_NOT_FOUND, "%s is masked", unit->name);
    put_u32(&unit->files, (uint32_t)unit->settings.size);
    put_blob(&unit->files, path, strlen(path) + 1);
    buffer_init(&text, UNIT_BYTES_MAX);
    enum status status = file_read(path, &text, err);
    if (status == STATUS_OK)
        status = unit_parse(unit, buffer_bytes(&text), err);
    buffer_deinit(&text);
    return status;
}

struct drop_ins {
    char *paths[UNIT_DROP_INS_MAX];
    size_t count;
};

static int by_file_name(const void *a, const void *b)
{
    return strcmp(strrchr(*(char *const *)a, '/'), strrchr(*(char *const *)b, '/'));
}

/* The first file of a name hides the others. */
static enum status note_drop_in(struct drop_ins *found, const char *folder, const char *name, struct error *err)
{
    char path[FILE_PATH_SIZE];
    const char *dot = strrchr(name, '.'), *key = path;
    if (dot == NULL || strcmp(dot, ".conf") != 0 || path_join(path, sizeof path, folder, name, err) != STATUS_OK)
        return STATUS_OK;
    for (size_t i = 0; i < found->count; i++)
        if (by_file_name(&found->paths[i], &key) == 0)
            return STATUS_OK;
    if (found->count == UNIT_DROP_INS_MAX)
        return error_set(err, STATUS_TOO_LARGE, "%s has more than %d drop-ins", folder, UNIT_DROP_INS_MAX);
    if ((found->paths[found->count] = strdup(path)) == NULL)
        return error_no_memory(err);
    found->count++;
    return STATUS_OK;
}

static enum status find_drop_ins(const struct search *s, struct drop_ins *found, struct error *err)
{
    char folder[FILE_PATH_SIZE];
    enum status status = STATUS_OK;
    for (int i = 0; i < NAMES_MAX * PLACES && status == STATUS_OK; i++) {
        DIR *list = path_of(s, i / NAMES_MAX, i % NAMES_MAX, ".d", folder) ? opendir(folder) : NULL;
        if (list == NULL)
            continue;
        for (const struct dirent *entry; status == STATUS_OK && (entry = readdir(list)) != NULL;)
            status = note_drop_in(found, folder, entry->d_name, err);
        closedir(list);
    }
    return status;
}

static enum status add_drop_ins(struct unit *unit, const struct search *s, struct error *err)
{
    struct drop_ins found = {.count = 0};
    enum status status = find_drop_ins(s, &found, err);
    qsort(found.paths, found.count, sizeof *found.paths, by_file_name);
    for (size_t i = 0; i < found.count; i++) {
        if (status == STATUS_OK && (status = add_file(unit, found.paths[i], err)) == STATUS_NOT_FOUND)
            status = STATUS_OK;
        free(found.paths[i]);
    }
    return status;
}

/* `systemctl enable` makes such links for a unit with WantedBy or RequiredBy. */
static enum status add_links(struct unit *unit, const struct search *s, const char *suffix, const char *key,
                             struct error *err)
{
    char folder[FILE_PATH_SIZE], text[2 * UNIT_NAME_SIZE];
    enum status status = STATUS_OK;
    for (int i = 0; i < 2 * PLACES && status == STATUS_OK; i++) {
        DIR *list = path_of(s, i / 2, i % 2, suffix, folder) ? opendir(folder) : NULL;
        if (list == NULL)
            continue;
        for (const struct dirent *entry; status == STATUS_OK && (entry = readdir(list)) != NULL;) {
            (void)snprintf(text, sizeof text, "[Unit]\n%s=%s", key, entry->d_name);
            if (entry->d_name[0] != '.' && strchr(entry->d_name, '\n') == NULL)
                status = unit_parse(unit, (struct bytes){text, strlen(text)}, err);
        }
        closedir(list);
    }
    return status;
}

static enum status add_files(struct unit *unit, const struct search *s, struct error *err)
{
    enum status status = add_file(unit, unit->path, err);
    if (status == STATUS_OK)
        status = add_drop_ins(unit, s, err);
    if (status == STATUS_OK)
        status = add_links(unit, s, ".wants", "Wants", err);
    return status != STATUS_OK ? status : add_links(unit, s, ".requires", "Requires", err);
}

enum status unit_load(struct unit *unit, const char *folder, const char *root, struct error *err)
{
    struct search s = {.folder = folder, .root = root};
    struct stat file;
    const char *sign = strchr(unit->name, '@'), *suffix = strrchr(unit->name, '.');
    if (strchr(unit->name, '/') != NULL || suffix == NULL)
        return error_set(err, STATUS_NOT_FOUND, "\"%s\" is not the name of a unit", unit->name);
    memcpy(s.names[0], unit->name, UNIT_NAME_SIZE);
    if (sign != NULL && sign < suffix)
        (void)snprintf(s.names[1], UNIT_NAME_SIZE, "%.*s%s", (int)(sign + 1 - unit->name), unit->name, suffix);
    int count = 2;
    for (int size = (int)((sign != NULL && sign < suffix ? sign : suffix) - unit->name) - 1; size > 1; size--)
        if (unit->name[size - 1] == '-' && count < NAMES_MAX - 1)
            (void)snprintf(s.names[count++], UNIT_NAME_SIZE, "%.*s%s", size, unit->name, suffix);
    (void)snprintf(s.names[count], UNIT_NAME_SIZE, "%s", suffix + 1);
    for (int i = 0; i < 2 * PLACES; i++)
        if (path_of(&s, i % PLACES, i / PLACES, "", unit->path) && lstat(unit->path, &file) == 0)
            return add_files(unit, &s, err);
    unit->path[0] = '\0';
    return error_set(err, STATUS_NOT_FOUND, "%s was not found", unit->name);
}

const char *unit_file_of(const struct unit *unit, const struct unit_setting *setting)
{
    const char *found = unit->name;
    if (unit->files.size == 0)
        return found;

    for (struct reader files = reader_of(unit->files.data, unit->files.size); !reader_done(&files);) {
        const uint32_t offset = take_u32(&files);
        const struct bytes path = take_blob(&files);
        if (files.failed || offset > (size_t)(setting->key - unit->settings.data))
            break;
        found = path.data;
    }
    return found;
}
