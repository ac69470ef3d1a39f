#include "lib/crontab/timed.h"

#include "lib/base/cleanup.h"
#include "lib/crontab/crontab_internal.h"
#include "lib/crontab/script.h"

enum { PATHS_SIZE_MAX = 32 << 20 };

struct timed {
    struct cron_scan scan; /* its notes name what was not read */
    struct cron_timed_reading *reading;
    struct cron_timed_line present;
    bool has_skipped;              /* in the present file */
    char known[CRON_USER_MAX + 1]; /* the last user that was found */
    struct error *err;
    enum status status;
};

static bool has_user(struct timed *timed, const char *user)
{
    if (strcmp(user, timed->known) != 0 && !cron_system_has_user(&timed->scan.system, user, NULL)) {
        timed->reading->lacks_user = true;
        return false;
    }
    strcpy(timed->known, user);
    return true;
}

/* The mistake for which cron skips the line. A schedule without a due time is allowed: it turns a line off. */
static enum cron_obstacle find_mistake(struct timed *timed, const struct cron_line *line)
{
    if (line->is_refused)
        return CRON_OBSTACLE_FILE_SYNTAX;
    if (line->obstacle == CRON_OBSTACLE_NO_NEWLINE)
        return line->obstacle;
    return has_user(timed, line->entry.user) ? CRON_OBSTACLE_NONE : CRON_OBSTACLE_UNKNOWN_USER;
}

static bool take_line(void *arg, const struct cron_line *line)
{
    struct timed *timed = arg;
    if (!id_is_zero(&line->job))
        return true;
    const enum cron_obstacle mistake = find_mistake(timed, line);
    if (mistake != CRON_OBSTACLE_NONE && !timed->has_skipped)
        timed->reading->skip(timed->reading->arg, timed->present.path, line->number, mistake);
    timed->has_skipped |= mistake != CRON_OBSTACLE_NONE;
    if (mistake != CRON_OBSTACLE_NONE || cron_obstacle_is_ignored(line->obstacle) ||
        strcmp(line->entry.written, "@reboot") == 0)
        return true;
    auto_buffer struct buffer script = {.limit = CRON_SCRIPT_SIZE_MAX};
    bool can_run = line->obstacle == CRON_OBSTACLE_NONE;
    if (!can_run)
        can_run = cron_line_write_script(line, &script);
    if (can_run) {
        timed->present.script = buffer_bytes(&script);
        timed->present.line = line;
        timed->present.is_quiet = cron_line_syntax(line)->is_quiet;
        timed->reading->visit(timed->reading->arg, &timed->present);
    } else if (timed->status == STATUS_OK) {
        timed->status = error_set(timed->err, STATUS_INVALID, "%.100s:%u: %s", timed->present.path, line->number,
                                  cron_obstacle_text(line->obstacle));
    }
    return true;
}

static bool find_line(void *is_found, const struct cron_line *line)
{
    *(bool *)is_found = id_is_zero(&line->job);
    return !*(bool *)is_found;
}

static bool is_loaded(struct timed *timed, const char *path, const struct cron_file *file)
{
    const struct cron_system *system = &timed->scan.system;
    struct cron_timed_reading *reading = timed->reading;
    uint32_t line;
    const enum cron_obstacle obstacle = cron_file_obstacle(system, path, file, &line);
    const bool lacks_user = obstacle == CRON_OBSTACLE_UNKNOWN_USER;
    reading->lacks_user |= lacks_user;
    if (obstacle == CRON_OBSTACLE_NONE || (lacks_user && reading->was_loaded(reading->arg, timed->present.file_stamp)))
        return true;
    bool has_lines = false;
    if (system->is_installed && (!lacks_user || line != 0))
        timed->scan.failed |=
            cron_table_read(system, path, buffer_bytes(&file->text), find_line, &has_lines) != STATUS_OK;
    if (has_lines)
        reading->ignore(reading->arg, path, line, obstacle);
    return false;
}

static void read_crontab(struct timed *timed, const char *path)
{
    struct cron_file file;
    if (cron_scan_read_crontab(&timed->scan, path, &file)) {
        timed->has_skipped = false;
        timed->present.path = path;
        timed->present.file_stamp = hash64(hash64(0, path, strlen(path)), cron_text_of(&file.text), file.text.size);
        if (is_loaded(timed, path, &file))
            timed->scan.failed |=
                cron_table_read(&timed->scan.system, path, buffer_bytes(&file.text), take_line, timed) != STATUS_OK;
    }
    cron_file_deinit(&file);
}

/* Cron reads no special file either, such as a link to /dev/null. */
static bool find_unread_file(struct reader *notes, struct cron_note *ret)
{
    while (cron_note_next(notes, ret))
        if (ret->kind != CRON_NOTE_SPECIAL)
            return true;
    return false;
}

enum status cron_timed_read(const struct cron_system *system, struct cron_timed_reading *reading, struct error *err)
{
    struct timed timed = {.scan.system = *system, .reading = reading, .err = err};
    struct buffer paths;
    struct cron_note note;
    cron_system_emulate(&timed.scan.system);
    cron_inventory_writer_init(&timed.scan.writer);
    buffer_init(&paths, PATHS_SIZE_MAX);
    cron_put_text(&paths, "/etc/crontab");
    cron_scan_list(&timed.scan, "/etc/cron.d", &paths);
    cron_scan_list(&timed.scan, system->spool, &paths);
    for (size_t at = 0; at < paths.size && !timed.scan.failed; at += strlen(paths.data + at) + 1)
        if (!cron_system_passes_over(system, paths.data + at))
            read_crontab(&timed, paths.data + at);
    struct reader notes = reader_of(timed.scan.writer.notes.data, timed.scan.writer.notes.size);
    if (timed.scan.failed || timed.scan.writer.notes.failed)
        timed.status = error_no_memory(err);
    else if (find_unread_file(&notes, &note))
        timed.status = error_set(err, STATUS_IO, "%.100s: %s", note.path, cron_note_text(note.kind));
    buffer_deinit(&timed.scan.writer.notes);
    buffer_deinit(&paths);
    return timed.status;
}
