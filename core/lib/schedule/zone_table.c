#include "lib/schedule/zone_internal.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "lib/base/limits.h"
#include "lib/base/map.h"

struct known_zone {
    struct zone *zone;
    uint64_t stamp; /* of the file at the last read, also if that failed */
    char name[ZONE_NAME_MAX + 1];
};

enum { SUGGESTIONS_KEPT = 16 };

struct suggestion {
    char name[ZONE_NAME_MAX + 1], nearest[ZONE_NAME_MAX + 1];
};

struct zone_table {
    struct zone_loader loader;
    struct map zones;                                /* struct known_zone by name */
    struct suggestion suggestions[SUGGESTIONS_KEPT]; /* a ring */
    uint32_t searches;
};

enum status zone_table_new(struct zone_loader loader, struct zone_table **ret, struct error *err)
{
    struct zone_table *table = calloc(1, sizeof *table);
    if (table == NULL)
        return error_set(err, STATUS_NO_MEMORY, "out of memory for the table of time zones");
    table->loader = loader;
    map_init(&table->zones);
    *ret = table;
    return STATUS_OK;
}

void zone_table_free(struct zone_table *table)
{
    uint32_t cursor = 0;
    struct known_zone *known;
    if (table == NULL)
        return;
    while ((known = map_next(&table->zones, &cursor)) != NULL) {
        zone_free(known->zone);
        free(known);
    }
    map_deinit(&table->zones);
    free(table);
}

static bool name_char(char c)
{
    return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_' || c == '+' ||
           c == '-' || c == '/';
}

/* The name becomes part of a path, so it is checked before a file is opened. */
static enum status check_name(const char *name, struct error *err)
{
    size_t size = strnlen(name, ZONE_NAME_MAX + 1);
    if (size == 0)
        return error_set(err, STATUS_INVALID, "the time zone is empty; \"UTC\" is one");
    if (size > ZONE_NAME_MAX)
        return error_set(err, STATUS_INVALID, "a time zone's name has at most %d bytes", ZONE_NAME_MAX);
    for (size_t i = 0; i < size; i++) {
        if (!name_char(name[i]))
            return error_set(err, STATUS_INVALID, "a time zone's name has only letters, digits and _ + - /");
    }
    if (name[0] == '/' || name[size - 1] == '/' || strstr(name, "//") != NULL)
        return error_set(err, STATUS_INVALID, "\"%s\" is not the name of a time zone", name);
    /* These differ from machine to machine, but a schedule must be the same on every node. */
    if (strcmp(name, "localtime") == 0 || strcmp(name, "posixrules") == 0)
        return error_set(err, STATUS_INVALID, "\"%s\" differs from machine to machine: use a name like Europe/Berlin",
                         name);
    return STATUS_OK;
}

/* A search reads the list of all zones, and an import may have the same typo in thousands of jobs. */
static const char *suggest(struct zone_table *table, const char *name)
{
    for (size_t i = 0; i < SUGGESTIONS_KEPT; i++)
        if (strcmp(table->suggestions[i].name, name) == 0)
            return table->suggestions[i].nearest;
    struct suggestion *made = &table->suggestions[table->searches++ % SUGGESTIONS_KEPT];
    memcpy(made->name, name, strlen(name) + 1); /* check_name has checked the length */
    made->nearest[0] = '\0';
    table->loader.nearest(table->loader.arg, name, made->nearest, sizeof made->nearest);
    return made->nearest;
}

/* Reads an offset such as "GMT+7", "UTC-03", "UTC+0530" or "+7" as minutes ahead of UTC. False: it is another name. */
static bool read_offset(const char *name, int *ret_minutes)
{
    if (strncasecmp(name, "GMT", strlen("GMT")) == 0 || strncasecmp(name, "UTC", strlen("UTC")) == 0)
        name += strlen("GMT");
    if (name[0] != '+' && name[0] != '-')
        return false;

    const size_t digits = strspn(name + 1, "0123456789");
    if (digits == 0 || digits > 4 || name[1 + digits] != '\0')
        return false;

    const int number = (int)strtol(name, NULL, 10);
    *ret_minutes = digits <= 2 ? number * 60 : number / 100 * 60 + number % 100;
    return true;
}

/* The most similar name would have the opposite offset, because the zones Etc/GMT+N are behind UTC. */
static enum status refuse_offset(const char *name, int minutes, struct error *err)
{
    enum { HOURS_AHEAD_MAX = 14, HOURS_BEHIND_MAX = 12 };
    const int hours = minutes / 60;
    if (minutes == 0)
        return error_set(err, STATUS_INVALID, "\"%s\" is not a known time zone; use UTC", name);
    if (minutes % 60 != 0 || hours > HOURS_AHEAD_MAX || hours < -HOURS_BEHIND_MAX)
        return error_set(
            err, STATUS_INVALID,
            "\"%s\" is not a known time zone; use the zone of a city, which timedatectl list-timezones lists", name);
    return error_set(err, STATUS_INVALID,
                     "\"%s\" is not a known time zone; for %d h %s UTC, use the zone of a city, or Etc/GMT%+d, "
                     "whose sign is reversed",
                     name, abs(hours), hours > 0 ? "ahead of" : "behind", -hours);
}

static enum status unknown_name(struct zone_table *table, const char *name, struct error *err)
{
    int minutes = 0;
    if (read_offset(name, &minutes))
        return refuse_offset(name, minutes, err);

    const char *nearest = table->loader.nearest != NULL ? suggest(table, name) : "";
    if (nearest[0] != '\0')
        return error_set(err, STATUS_INVALID, "\"%s\" is not a known time zone (nearest: %s)", name, nearest);
    return error_set(err, STATUS_INVALID, "\"%s\" is not a known time zone", name);
}

static bool is_utc(const char *name)
{
    return strcmp(name, "UTC") == 0 || strcmp(name, "Etc/UTC") == 0;
}

static uint64_t stamp_of(const struct zone_table *table, const char *name)
{
    return table->loader.stamp != NULL && !is_utc(name) ? table->loader.stamp(table->loader.arg, name) : 0;
}

static enum status load_zone(struct zone_table *table, const char *name, struct zone **ret, struct error *err)
{
    struct buffer bytes;
    enum status s;
    if (is_utc(name))
        return zone_new_utc(name, ret, err);
    if (table->loader.load == NULL)
        return unknown_name(table, name, err);
    buffer_init(&bytes, ZONE_FILE_MAX);
    s = table->loader.load(table->loader.arg, name, &bytes, err);
    if (s == STATUS_OK)
        s = zone_parse(name, bytes.data, bytes.size, ret, err);
    else if (s == STATUS_NOT_FOUND || s == STATUS_INVALID)
        s = unknown_name(table, name, err);
    buffer_deinit(&bytes);
    return s;
}

static enum status add_zone(struct zone_table *table, const char *name, struct known_zone **ret, struct error *err)
{
    struct known_zone *known = calloc(1, sizeof *known);
    enum status s = known != NULL ? STATUS_OK : STATUS_NO_MEMORY;
    if (known != NULL) {
        memcpy(known->name, name, strlen(name)); /* check_name has checked the length */
        /* Read before the file: if that is replaced meanwhile, it is read again. */
        known->stamp = stamp_of(table, name);
        s = load_zone(table, name, &known->zone, err);
        if (s != STATUS_OK) {
            free(known);
            return s;
        }
        s = map_put(&table->zones, known->name, strlen(known->name), known, NULL);
    }
    if (s != STATUS_OK) {
        if (known != NULL)
            zone_free(known->zone);
        free(known);
        return error_set(err, s, "out of memory for the table of time zones");
    }
    *ret = known;
    return STATUS_OK;
}

enum status zone_table_get(struct zone_table *table, const char *name, const struct zone **ret, struct error *err)
{
    struct known_zone *known;
    enum status s;
    assert(table != NULL && name != NULL);
    s = check_name(name, err);
    if (s != STATUS_OK)
        return s;
    known = map_get(&table->zones, name, strlen(name));
    if (known == NULL)
        s = add_zone(table, name, &known, err);
    if (s == STATUS_OK)
        *ret = known->zone;
    return s;
}

bool zone_table_has_file(const struct zone_table *table, const char *name)
{
    struct error ignored;
    return check_name(name, &ignored) == STATUS_OK && stamp_of(table, name) != 0;
}

/* *ret NULL: the rules are unchanged. */
static enum status read_again(struct zone_table *table, const struct known_zone *known, int64_t now_s,
                              struct zone **ret, struct error *err)
{
    struct zone *read = NULL, *spliced = NULL;
    enum status s;
    if (known->stamp == 0)
        return error_set(err, STATUS_NOT_FOUND, "its file is gone");
    s = load_zone(table, known->name, &read, err);
    if (s == STATUS_OK && stamp_of(table, known->name) != known->stamp)
        s = error_set(err, STATUS_BUSY, "its file was replaced while it was read");
    if (s == STATUS_OK)
        s = zone_splice(known->zone, read, now_s, &spliced, err);
    zone_free(read);
    if (s != STATUS_OK)
        return s;
    if (zone_equals(spliced, known->zone)) {
        zone_free(spliced);
        spliced = NULL;
    }
    *ret = spliced;
    return STATUS_OK;
}

void zone_table_refresh(struct zone_table *table, int64_t now_s, const struct zone_refresh *refresh)
{
    struct known_zone *known;
    for (uint32_t cursor = 0; (known = map_next(&table->zones, &cursor)) != NULL;) {
        uint64_t stamp = stamp_of(table, known->name);
        struct zone *before = known->zone, *after = NULL;
        struct error err;
        if (stamp == known->stamp)
            continue;
        known->stamp = stamp;
        if (read_again(table, known, now_s, &after, &err) != STATUS_OK) {
            refresh->failed(refresh->arg, known->name, &err);
        } else if (after != NULL) {
            known->zone = after;
            refresh->changed(refresh->arg, before, after);
            zone_free(before);
        }
    }
}
