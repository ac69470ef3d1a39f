#include "lib/base/zoneinfo.h"

#include <limits.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "lib/base/file.h"
#include "lib/base/limits.h"
#include "lib/base/map.h"
#include "lib/base/nearest.h"

enum {
    LIST_SIZE_MAX = 4 << 20, /* tzdata.zi has 112 KiB */
    LINK_HOPS_MAX = 8,       /* zic(8) allows a link to a link */
    NAME_SIZE = 64,          /* the longest name of tzdata has 32 bytes */
};

static const char *directory_of(const void *directory_or_null)
{
    const char *from_environment = getenv("TZDIR");
    if (directory_or_null != NULL)
        return directory_or_null;
    return from_environment != NULL && from_environment[0] != '\0' ? from_environment : ZONEINFO_DIRECTORY;
}

static bool is_regular_file(const char *path)
{
    struct stat st;
    return stat(path, &st) == 0 && S_ISREG(st.st_mode);
}

static bool has_file(const char *directory, const char *name)
{
    char path[PATH_MAX];
    struct error ignored;
    return path_join(path, sizeof path, directory, name, &ignored) == STATUS_OK && is_regular_file(path);
}

/* Files that every installation of tzdata has. */
static bool has_tzdata(const char *directory)
{
    return has_file(directory, "UTC") || has_file(directory, "Etc/UTC") || has_file(directory, "tzdata.zi") ||
           has_file(directory, "zone1970.tab") || has_file(directory, "zone.tab");
}

static bool stays_inside(const char *name)
{
    return name[0] != '\0' && name[0] != '/' && strstr(name, "..") == NULL;
}

static uint64_t mix(uint64_t sum, uint64_t value)
{
    sum = (sum ^ value) * UINT64_C(0x9E3779B97F4A7C15);
    return sum ^ sum >> 32;
}

/* 0: there is no such file. */
static uint64_t file_stamp(const char *directory, const char *name)
{
    char path[PATH_MAX];
    struct stat st;
    struct error ignored;
    if (!stays_inside(name) || path_join(path, sizeof path, directory, name, &ignored) != STATUS_OK ||
        stat(path, &st) != 0 || !S_ISREG(st.st_mode))
        return 0;
    uint64_t sum = mix(mix(mix(1, st.st_dev), st.st_ino), (uint64_t)st.st_size);
    /* Includes the change time, because `cp -p` and packages set the modification time. */
    sum = mix(mix(sum, (uint64_t)st.st_mtim.tv_sec), (uint64_t)st.st_mtim.tv_nsec);
    sum = mix(mix(sum, (uint64_t)st.st_ctim.tv_sec), (uint64_t)st.st_ctim.tv_nsec);
    return sum != 0 ? sum : 1;
}

/* --- the lists of zones --- */

/* The field number `index` of a line. */
static const char *line_field(const char *line, size_t size, size_t index, const char *separators, size_t *ret_size)
{
    const char *end = line + size;
    for (;;) {
        const char *start = line;
        while (line < end && strchr(separators, *line) == NULL)
            line++;
        if (index-- == 0) {
            *ret_size = (size_t)(line - start);
            return start;
        }
        if (line == end)
            return NULL;
        line++;
    }
}

/* A zone or link of a list; `target` is empty for a zone. */
typedef void (*list_visit)(void *arg, struct bytes name, struct bytes target);

/* Lines of tzdata.zi are "Z <name> ..." and "L <target> <name>"; those of the .tab files are country, coordinates,
 * name. */
static void visit_line(const char *line, size_t size, bool is_tab, list_visit visit, void *arg)
{
    struct bytes name = {NULL, 0}, target = {"", 0};
    if (size < 2 || line[0] == '#' || (!is_tab && ((line[0] != 'Z' && line[0] != 'L') || line[1] != ' ')))
        return;
    name.data = line_field(line, size, !is_tab && line[0] == 'Z' ? 1 : 2, is_tab ? "\t" : " ", &name.size);
    if (!is_tab && line[0] == 'L')
        target.data = line_field(line, size, 1, " ", &target.size);
    if (name.size > 0)
        visit(arg, name, target);
}

/* False: the file is missing, unreadable or empty. */
static bool walk_list(const char *directory, const char *file, list_visit visit, void *arg)
{
    char path[PATH_MAX];
    struct buffer list;
    struct error ignored;
    size_t at = 0;
    bool found = false;
    buffer_init(&list, LIST_SIZE_MAX);
    if (path_join(path, sizeof path, directory, file, &ignored) == STATUS_OK && is_regular_file(path) &&
        file_read(path, &list, &ignored) == STATUS_OK)
        found = list.size > 0;
    while (found && at < list.size) {
        const char *line = list.data + at, *newline = memchr(line, '\n', list.size - at);
        size_t size = newline == NULL ? list.size - at : (size_t)(newline - line);
        visit_line(line, size, strcmp(file, "tzdata.zi") != 0, visit, arg);
        at += size + 1;
    }
    buffer_deinit(&list);
    return found;
}

/* --- names without a file: Debian 13 and Ubuntu 24.04 have the files of old names in tzdata-legacy --- */

struct listed {
    char name[NAME_SIZE], target[NAME_SIZE];
};

/* A cache of tzdata.zi, because each job with an unknown zone asks once a minute. */
static struct {
    pthread_mutex_t mutex;
    uint64_t stamp;   /* of the file; 0: read it again */
    struct map names; /* struct listed */
} cache = {.mutex = PTHREAD_MUTEX_INITIALIZER};

static void cache_add(void *arg, struct bytes name, struct bytes target)
{
    (void)arg;
    if (name.size >= NAME_SIZE || target.size >= NAME_SIZE || map_get(&cache.names, name.data, name.size) != NULL)
        return;
    struct listed *listed = calloc(1, sizeof *listed);
    if (listed != NULL) {
        memcpy(listed->name, name.data, name.size);
        memcpy(listed->target, target.data, target.size);
    }
    if (listed != NULL && map_put(&cache.names, listed->name, name.size, listed, NULL) == STATUS_OK)
        return;
    free(listed);
    cache.stamp = 0;
}

static void cache_fill(const char *directory, uint64_t stamp)
{
    struct listed *listed;
    for (uint32_t cursor = 0; (listed = map_next(&cache.names, &cursor)) != NULL;)
        free(listed);
    map_deinit(&cache.names);
    map_init(&cache.names);
    cache.stamp = stamp;
    if (!walk_list(directory, "tzdata.zi", cache_add, NULL))
        cache.stamp = 0;
}

/* Follows the links of tzdata.zi to a zone, which may lack its file, too. False: the name is not listed. */
static bool find_target(const char *directory, const char *name, char out[NAME_SIZE])
{
    const uint64_t stamp = file_stamp(directory, "tzdata.zi");
    if (stamp == 0)
        return false;
    pthread_mutex_lock(&cache.mutex);
    if (stamp != cache.stamp)
        cache_fill(directory, stamp);
    const struct listed *listed = map_get(&cache.names, name, strlen(name));
    for (int hops = 0; listed != NULL && listed->target[0] != '\0'; hops++)
        listed = hops < LINK_HOPS_MAX ? map_get(&cache.names, listed->target, strlen(listed->target)) : NULL;
    const bool is_found = listed != NULL && stays_inside(listed->name);
    if (is_found)
        memcpy(out, listed->name, sizeof listed->name);
    pthread_mutex_unlock(&cache.mutex);
    return is_found;
}

/* --- zones --- */

static enum status find_file(const char *directory, const char *name, char path[PATH_MAX], struct error *err)
{
    char target[NAME_SIZE];
    if (!stays_inside(name))
        return error_set(err, STATUS_INVALID, "\"%s\" is not the name of a time zone", name);
    enum status s = path_join(path, PATH_MAX, directory, name, err);
    if (s != STATUS_OK || is_regular_file(path))
        return s;
    if (!has_tzdata(directory))
        return error_set(err, STATUS_NOT_READY, "there is no time zone data in %s: install the tzdata package",
                         directory);
    if (!find_target(directory, name, target))
        return error_set(err, STATUS_NOT_FOUND, "%s has no time zone \"%s\"", directory, name);
    s = path_join(path, PATH_MAX, directory, target, err);
    if (s != STATUS_OK || is_regular_file(path))
        return s;
    return error_set(err, STATUS_NOT_READY,
                     "%s has no file for the time zone \"%s\": install tzdata-legacy, or use a name like Europe/Berlin",
                     directory, name);
}

static struct buffer local;

void zoneinfo_set_local(struct buffer *tzif)
{
    buffer_deinit(&local);
    local = *tzif;
    buffer_init(tzif, tzif->limit);
}

enum status zoneinfo_load(void *directory_or_null, const char *name, struct buffer *out, struct error *err)
{
    if (local.size > 0 && strcmp(name, ZONEINFO_LOCAL) == 0) {
        buffer_append(out, local.data, local.size);
        return out->failed ? error_no_memory(err) : STATUS_OK;
    }

    char path[PATH_MAX];
    struct buffer bytes;
    enum status s = find_file(directory_of(directory_or_null), name, path, err);
    if (s != STATUS_OK)
        return s;
    buffer_init(&bytes, ZONE_FILE_MAX);
    s = file_read(path, &bytes, err);
    if (s == STATUS_OK && (bytes.size < 4 || memcmp(bytes.data, "TZif", 4) != 0))
        s = error_set(err, STATUS_INVALID, "%s is not a time zone file", path);
    if (s == STATUS_OK) {
        buffer_append(out, bytes.data, bytes.size);
        if (out->failed != STATUS_OK)
            s = error_set(err, out->failed, "read time zone file %s", path);
    }
    buffer_deinit(&bytes);
    return s;
}

uint64_t zoneinfo_stamp(void *directory_or_null, const char *name)
{
    const char *directory = directory_of(directory_or_null);
    char target[NAME_SIZE];
    const uint64_t stamp = file_stamp(directory, name);
    return stamp == 0 && find_target(directory, name, target) ? file_stamp(directory, target) : stamp;
}

/* --- suggestions --- */

struct search {
    const char *name;
    size_t name_size, best;
    char *out;
    size_t out_size;
};

static void consider(void *arg, struct bytes name, struct bytes target)
{
    struct search *search = arg;
    const char *candidate = name.data;
    const size_t size = name.size;
    (void)target;
    const char *slash = memrchr(candidate, '/', size);
    size_t distance = edit_distance(search->name, search->name_size, candidate, size);
    if (slash != NULL) { /* compares the city alone */
        size_t city = edit_distance(search->name, search->name_size, slash + 1, (size_t)(candidate + size - slash - 1));
        distance = city < distance ? city : distance;
    }
    if (distance >= search->best || size >= search->out_size)
        return;
    search->best = distance;
    memcpy(search->out, candidate, size);
    search->out[size] = '\0';
}

void zoneinfo_nearest(void *directory_or_null, const char *name, char *out, size_t out_size)
{
    const char *directory = directory_of(directory_or_null);
    if (strcasecmp(name, "CEST") == 0) /* the zone CET has that summer time */
        name = "CET";
    size_t size = strnlen(name, NEAREST_WORD_MAX);
    /* If more than a third of the letters differ, it is another word. */
    struct search search = {.name = name, .name_size = size, .best = size / 3 + 1, .out = out, .out_size = out_size};
    if (out_size == 0)
        return;
    out[0] = '\0';
    /* An abbreviation with one other letter is another part of the world: IST is not EST. */
    const bool is_short = size > 0 && size <= strlen("AEST");
    const bool is_abbreviation = is_short && strchr("Tt", name[size - 1]) != NULL;
    if (is_abbreviation)
        search.best = 1;
    if (!walk_list(directory, "tzdata.zi", consider, &search) &&
        !walk_list(directory, "zone1970.tab", consider, &search))
        (void)walk_list(directory, "zone.tab", consider, &search); /* without a list there is no suggestion */
}
