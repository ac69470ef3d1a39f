/* Names the zone of a copied /etc/localtime. The copy may be older than the machine's time zone data, so a zone also
 * fits if it has the same local times from now on. */
#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/base/system_clock.h"
#include "lib/base/zoneinfo.h"
#include "lib/crontab/crontab_internal.h"

enum { STEP_S = 30 * 60, COMPARED_S = 400 * 24 * 3600 };

enum fit { FIT_NONE, FIT_FUTURE, FIT_EXACT };

static bool have_same_future(const struct zone *a, const struct zone *b)
{
    const int64_t now_s = clock_wall_ms() / 1000;
    for (int64_t at_s = now_s; at_s < now_s + COMPARED_S; at_s += STEP_S)
        if (zone_offset(a, at_s) != zone_offset(b, at_s))
            return false;
    return true;
}

/* Returns `best` unless this zone fits better. */
static enum fit judge(const struct zone *copy, const char *name, enum fit best)
{
    auto_buffer struct buffer data = {.limit = CRON_FILE_SIZE_MAX};
    struct zone *zone = NULL;
    struct error ignored; /* Such a zone does not fit. */
    if (zoneinfo_load(NULL, name, &data, &ignored) != STATUS_OK)
        return best;
    if (zone_parse(name, data.data, data.size, &zone, &ignored) != STATUS_OK)
        return best;

    if (zone_equals(copy, zone))
        best = FIT_EXACT;
    else if (best == FIT_NONE && have_same_future(copy, zone))
        best = FIT_FUTURE;
    zone_free(zone);
    return best;
}

static enum fit search(const struct zone *copy, char name[CRON_ZONE_MAX + 1])
{
    enum fit best = judge(copy, name, FIT_NONE);
    if (best != FIT_NONE)
        return best;
    FILE *list = fopen(ZONEINFO_DIRECTORY "/tzdata.zi", "re");
    if (list == NULL)
        return best;

    char line[256], other[CRON_ZONE_MAX + 1];
    while (best != FIT_EXACT && fgets(line, sizeof line, list) != NULL) {
        if (sscanf(line, "Z %63s", other) != 1)
            continue;
        const enum fit fit = judge(copy, other, best);
        if (fit > best)
            memcpy(name, other, strlen(other) + 1);
        best = fit;
    }
    (void)fclose(list);
    return best;
}

void cron_find_copied_zone(const char *root, char name[CRON_ZONE_MAX + 1])
{
    struct cron_file file;
    struct zone *copy = NULL;
    struct error ignored; /* The zone has no name. */
    enum status status = cron_file_read(root, "/etc/localtime", &file, &ignored);
    if (status == STATUS_OK)
        status = zone_parse("localtime", cron_text_of(&file.text), file.text.size, &copy, &ignored);
    cron_file_deinit(&file);

    if (status != STATUS_OK || search(copy, name) == FIT_NONE)
        name[0] = '\0';
    zone_free(copy);
}
