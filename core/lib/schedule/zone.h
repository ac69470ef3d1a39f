/* Time zones: the local time at each instant, from TZif data (RFC 8536) that the caller loads.
 *
 * Pure functions: no file, no clock, no global. A parsed zone does not change, and threads may share it. Local time
 * is in "seconds since 1970-01-01T00:00:00 on the zone's clock": UTC plus offset. */
#ifndef CHRONOS_LIB_SCHEDULE_ZONE_H
#define CHRONOS_LIB_SCHEDULE_ZONE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/base/buffer.h"
#include "lib/base/error.h"

struct zone;

/* Parses TZif version 1 to 4; from version 2 on it uses the 64-bit block and the POSIX rule in the footer. CORRUPT:
 * incomplete data, values out of order or range, and zones with leap seconds ("right/..."). */
must_use enum status zone_parse(const char *name, const void *tzif, size_t size, struct zone **ret, struct error *err);
void zone_free(struct zone *zone); /* accepts NULL */
const char *zone_name(const struct zone *zone);
size_t zone_memory(const struct zone *zone);

/* Seconds by which the local clock is ahead of UTC at that time. */
int32_t zone_offset(const struct zone *zone, int64_t unix_s);
/* Whether the current rules change the clock every year (daylight saving time). */
bool zone_keeps_changing(const struct zone *zone);

/* A zone with the rules of `before` until at_s and those of `after` from then on. A fixed time that both have around
 * at_s is one due time, as when the clock changes. */
must_use enum status zone_splice(const struct zone *before, const struct zone *after, int64_t at_s, struct zone **ret,
                                 struct error *err);
bool zone_equals(const struct zone *a, const struct zone *b); /* both have the same local time at every instant */

/* Loads TZif data. `load` appends the file's bytes to `out`; NOT_FOUND or INVALID: unknown name. `nearest` writes
 * the most similar known name, or ""; may be NULL. `stamp` returns a number that differs when the file has changed,
 * 0: no file; NULL: zones never change. */
struct zone_loader {
    enum status (*load)(void *arg, const char *name, struct buffer *out, struct error *err);
    void *arg;
    void (*nearest)(void *arg, const char *name, char *out, size_t out_size);
    uint64_t (*stamp)(void *arg, const char *name);
};

/* Zones by name; each is loaded once. Use the table from one thread; other threads may read its zones. */
struct zone_table;
must_use enum status zone_table_new(struct zone_loader loader, struct zone_table **ret, struct error *err);
/* Returns a zone, borrowed until zone_table_free or until a refresh replaces it. "UTC" and "Etc/UTC" work without
 * the loader (`load` may be NULL). INVALID: unknown name: "Europe/Berln" is not a known time zone (nearest:
 * Europe/Berlin). */
must_use enum status zone_table_get(struct zone_table *table, const char *name, const struct zone **ret,
                                    struct error *err);
bool zone_table_has_file(const struct zone_table *table, const char *name); /* does not read the file */

struct zone_refresh {
    /* `before` is freed after this call: replace it by `after` everywhere. */
    void (*changed)(void *arg, const struct zone *before, const struct zone *after);
    /* The file is missing, damaged, or was replaced during reading: the zone stays as it is. Called once for each
     * state of the file. */
    void (*failed)(void *arg, const char *name, const struct error *err);
    void *arg;
};
/* Reads the files that have changed; new rules apply from now_s on. */
void zone_table_refresh(struct zone_table *table, int64_t now_s, const struct zone_refresh *refresh);
void zone_table_free(struct zone_table *table); /* accepts NULL */

#endif
