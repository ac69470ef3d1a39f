/* The parts of a scan that cannot be adopted: scripts of run-parts, anacron's table, and timers. */
#include <stdio.h>

#include "lib/crontab/crontab_internal.h"
#include "lib/crontab/systemd/timers.h"

enum { SHOWN_MAX = 4000, MASKED_MAX = 8 * CRON_FILE_SIZE_MAX };

/* Masks the command, and makes the texts fit. */
static void add(struct cron_scan *scan, struct cron_entry entry, const struct cron_place *place)
{
    struct cron_masks masks;
    struct buffer command, texts[4], encoded;
    cron_masks_init(&masks);
    buffer_init(&command, MASKED_MAX);
    buffer_init(&encoded, 4 * CRON_ENTRY_SIZE_MAX);
    cron_mask_text(&masks, entry.command, &command);
    entry.command = cron_text_of(&command);
    entry.input = "";
    const char **const members[] = {&entry.command, &entry.written, &entry.user, &entry.zone};
    const size_t limits[] = {SHOWN_MAX, SHOWN_MAX / 4, CRON_USER_MAX, CRON_ZONE_MAX};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        buffer_init(&texts[i], SHOWN_MAX);
        cron_append_utf8(&texts[i], *members[i], strnlen(*members[i], limits[i]));
        *members[i] = cron_text_of(&texts[i]);
    }
    cron_entry_encode(&entry, &encoded);
    if (command.failed == STATUS_OK && encoded.failed == STATUS_OK && cron_entry_decode(buffer_bytes(&encoded), &entry))
        cron_inventory_add(&scan->writer, buffer_bytes(&encoded), place);
    else
        cron_scan_note(scan, CRON_NOTE_UNREADABLE, place->path, place->line);
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        buffer_deinit(&texts[i]);
    buffer_deinit(&command);
    buffer_deinit(&encoded);
    cron_masks_deinit(&masks);
}

/* --- scripts --- */

static enum cron_obstacle judge_script(const struct cron_scan *scan, const char *path)
{
    char full[FILE_PATH_SIZE];
    struct stat status;
    if (cron_name_is_ignored(scan->system.flavour, strrchr(path, '/') + 1))
        return CRON_OBSTACLE_FILE_NAME;
    const bool runs =
        cron_rooted(scan->system.root, path, full) && lstat(full, &status) == 0 && (status.st_mode & 0111) != 0;
    return runs ? CRON_OBSTACLE_SCRIPT : CRON_OBSTACLE_FILE_MODE;
}

static void scan_scripts(struct cron_scan *scan, int folder)
{
    struct buffer paths;
    buffer_init(&paths, CRON_INVENTORY_SIZE_MAX);
    cron_scan_list(scan, cron_script_folders[folder], &paths);
    for (size_t at = 0; at < paths.size && !scan->failed && !scan->writer.is_full; at += strlen(paths.data + at) + 1) {
        const char *path = paths.data + at;
        const struct cron_entry entry = {.kind = CRON_KIND_SCRIPT,
                                         .written = strchr(cron_script_folders[folder], '.') + 1,
                                         .schedules = {scan->folders[folder].schedule},
                                         .schedule_count = scan->folders[folder].schedule[0] != '\0',
                                         .vixie = scan->folders[folder].vixie,
                                         .zone = scan->system.zone,
                                         .user = "root",
                                         .command = path};
        add(scan, entry, &(struct cron_place){.path = path, .obstacle = judge_script(scan, path)});
    }
    buffer_deinit(&paths);
}

/* --- anacron --- */

/* "7 10 cron.weekly command": the period in days, the delay in minutes, a name. */
static void take_anacron_line(struct cron_scan *scan, const char *line, const struct cron_place *place)
{
    char period[16], delay[16], written[64];
    int begin = 0;
    if (sscanf(line, " %15[0-9@a-z] %15[0-9] %*s %n", period, delay, &begin) != 2 || begin == 0 ||
        line[begin] == '\0') {
        cron_scan_note(scan, CRON_NOTE_LINE, place->path, place->line);
        return;
    }
    (void)snprintf(written, sizeof written, "period %s, delay %s", period, delay);
    add(scan,
        (struct cron_entry){.kind = CRON_KIND_ANACRON,
                            .written = written,
                            .zone = scan->system.machine_zone,
                            .user = "root",
                            .command = line + begin},
        place);
}

static void scan_anacron(struct cron_scan *scan)
{
    struct cron_place place = {.path = "/etc/anacrontab", .obstacle = CRON_OBSTACLE_ANACRON};
    struct cron_file file;
    struct bytes line;
    const bool is_read = cron_scan_read(scan, place.path, &file);
    for (size_t at = 0; is_read && !scan->writer.is_full && cron_next_line(buffer_bytes(&file.text), &at, &line);) {
        struct cron_syntax syntax;
        place.line++;
        if (!cron_syntax_read(CRON_DIALECT_MACHINE, NULL, NULL, line, &syntax))
            scan->failed = true;
        else if (syntax.kind != CRON_SYNTAX_NOTHING && syntax.kind != CRON_SYNTAX_VARIABLE)
            take_anacron_line(scan, syntax.text.data, &place);
        cron_syntax_deinit(&syntax);
    }
    cron_file_deinit(&file);
}

/* --- timers --- */

static bool take_timer(void *arg, const struct systemd_timer *timer)
{
    struct cron_scan *scan = arg;
    const struct timer_times *times = &timer->times;
    const char *path = *timer->path != '\0' ? timer->path : timer->name;
    if (timer->problem != NULL) {
        cron_scan_note(scan, CRON_NOTE_UNREADABLE, path, 0);
        return true;
    }
    struct cron_entry entry = {.kind = CRON_KIND_TIMER,
                               .written = timer->when,
                               .schedule_count = times->lacks_times ? 0 : times->count,
                               .zone = times->zone[0] != '\0' ? times->zone : scan->system.machine_zone,
                               .user = timer->user,
                               .command = timer->command};
    for (uint32_t i = 0; i < entry.schedule_count; i++)
        entry.schedules[i] = times->schedules[i];
    add(scan, entry, &(struct cron_place){.path = path, .obstacle = CRON_OBSTACLE_TIMER});
    return !scan->writer.is_full;
}

void cron_scan_others(struct cron_scan *scan)
{
    struct error ignored;
    for (int i = 0; i < CRON_SCRIPT_FOLDERS; i++)
        scan_scripts(scan, i);
    scan_anacron(scan);
    if (systemd_timers_walk(scan->system.root, take_timer, scan, &ignored) != STATUS_OK)
        cron_scan_note(scan, CRON_NOTE_LIMIT, "/etc/systemd/system", 0);
}
