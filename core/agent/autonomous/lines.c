/* The file `entries` has what a record lacks of its line, without secrets: a u32 CRC-32C of the rest, then a blob for
 * each line, to which later versions may append fields. */
#include "agent/autonomous/lines.h"

#include <stdio.h>
#include <stdlib.h>

#include "agent/autonomous/copies_internal.h"
#include "lib/base/codec.h"
#include "lib/crontab/fields.h"
#include "lib/crontab/job.h"
#include "lib/schedule/walk.h"

enum {
    ENTRIES_SIZE_MAX = PROTOCOL_LINES_MAX * (CRON_ENTRY_SIZE_MAX + 64),
    FIXED_LATE_MS = 3 * 3600 * 1000, /* cron runs a line with a fixed time so late */
};

#define JOB_OF_LINES(late_ms)                                                                                          \
    {                                                                                                                  \
        .spec = {.enabled = true,                                                                                      \
                 .concurrency = CONCURRENCY_ALLOW,                                                                     \
                 .missed_policy = MISSED_POLICY_IGNORE,                                                                \
                 .retry.max_attempts = 1},                                                                             \
        .misfire_threshold_ms = (late_ms)                                                                              \
    }
/* All lines share these, so that each takes little memory. Nothing writes them. */
static struct job_copy repeating_job = JOB_OF_LINES(ADOPTED_LATE_MS), fixed_job = JOB_OF_LINES(FIXED_LATE_MS);

struct cron_entry line_entry(const struct line *line)
{
    struct cron_entry entry;
    if (!cron_entry_decode((struct bytes){line->entry, line->size}, &entry))
        abort(); /* not reached: attach has checked it */
    return entry;
}

/* Only the schedule has the times that were chosen at random, and only the written text has the stars that cron sees.
 */
static struct cron_reading reading_of(const struct cron_entry *entry)
{
    struct cron_fields fields;
    (void)cron_fields_read(entry->schedule_count > 0 ? entry->schedules[0] : "", &fields);
    struct cron_reading reading = fields.reading;
    cron_fields_deinit(&fields);

    (void)cron_fields_choose(entry->written, &(struct cron_choices){.seed = 0}, &fields);
    reading.by_interval = fields.reading.by_interval;
    cron_fields_deinit(&fields);
    return reading;
}

/* Cron pauses between the starts that a skipped hour has gathered, too. */
void line_add_runs(struct copies *copies, struct copy *copy, struct due_run run)
{
    enum { PAUSE_MS = 1000, PAUSES_MS = 30 * 1000 };
    const uint32_t count =
        cron_reading_count(&copy->line->reading, schedule_zone(copy->timetable.schedule), run.due_ms);
    for (run.version = 0; run.version < count * copy->line->twins; run.version++) {
        run.at_ms = copies->now_ms + run.version / copy->line->twins * time_min(PAUSE_MS, PAUSES_MS / count);
        runs_add(copies, copy, &run);
    }
}

static bool attach(struct copy *copy, struct bytes encoded)
{
    struct cron_entry entry;
    if (!cron_entry_decode(encoded, &entry) || (copy->line = calloc(1, sizeof *copy->line + encoded.size)) == NULL)
        return false;
    copy->line->size = (uint32_t)encoded.size;
    memcpy(copy->line->entry, encoded.data, encoded.size);
    copy->line->reading = reading_of(&entry);
    copy->line->work = hash64(hash64(0, entry.user, strlen(entry.user)), entry.command, strlen(entry.command));
    cron_line_name(&entry, &copy->kept.id, copy->name);
    return true;
}

static void compile(struct copies *copies, struct copy *copy)
{
    copy->kept.job = copy->job = copy->line->reading.by_interval ? &repeating_job : &fixed_job;
    timetable_compile(copies, copy);
}

static bool is_active(const struct copy *copy)
{
    return copy->kept.stage == KEPT_ACTIVE;
}

/* --- the file --- */

static enum status store_entries(const struct copies *copies, struct error *err)
{
    char path[sizeof copies->folder + 16];
    struct buffer file;
    buffer_init(&file, ENTRIES_SIZE_MAX);
    put_u32(&file, 0);
    for (uint32_t i = 0; i < copies->count; i++) {
        const struct line *line = copies->items[i]->line;
        put_u32(&file, 4 + line->size + (uint32_t)sizeof line->former + 2 + 8);
        put_blob(&file, line->entry, line->size);
        buffer_append(&file, &line->former, sizeof line->former);
        put_u8(&file, line->is_from_takeover);
        put_u8(&file, line->is_deleted);
        put_u64(&file, line->file);
    }
    if (!file.failed)
        store_le32(file.data, crc32c(0, file.data + 4, file.size - 4));
    (void)snprintf(path, sizeof path, "%s/entries", copies->folder);
    const enum status status =
        file.failed ? error_no_memory(err) : file_write_atomic(path, file.data, file.size, 0600, err);
    buffer_deinit(&file);
    return status;
}

static bool load_entry(const struct copies *copies, struct bytes item)
{
    struct reader r = reader_of(item.data, item.size);
    const struct bytes encoded = take_blob(&r);
    const struct id id = cron_entry_id(encoded);
    struct copy *copy = (struct copy *)copies_find(copies, &id);
    if (copy == NULL || copy->line != NULL)
        return true;
    if (!attach(copy, encoded))
        return false;
    take_raw(&r, &copy->line->former, sizeof copy->line->former);
    copy->line->is_from_takeover = take_u8(&r) != 0;
    copy->line->is_deleted = take_u8(&r) != 0;
    copy->line->file = take_u64(&r);
    return true;
}

/* Without its entry a record is of no use. The line then counts as new, so no minute runs twice. */
enum status lines_load(struct copies *copies, struct error *err)
{
    char path[sizeof copies->folder + 16];
    struct buffer file;
    buffer_init(&file, ENTRIES_SIZE_MAX);
    (void)snprintf(path, sizeof path, "%s/entries", copies->folder);
    enum status status = file_read(path, &file, err);
    if (status == STATUS_OK && file.size >= 4 && load_le32(file.data) == crc32c(0, file.data + 4, file.size - 4))
        for (struct reader r = reader_of(file.data + 4, file.size - 4); !r.failed && !reader_done(&r);)
            status = load_entry(copies, take_blob(&r)) ? status : error_no_memory(err);
    buffer_deinit(&file);
    if (status != STATUS_OK && status != STATUS_NOT_FOUND)
        return status;
    for (uint32_t i = copies->count; i-- > 0;) {
        struct copy *copy = copies->items[i];
        copies->seen_ms = time_max(copies->seen_ms, copy->seen_ms);
        if (copy->line == NULL)
            copy_erase(copies, copy);
        else if (is_active(copy))
            compile(copies, copy);
    }
    return STATUS_OK;
}

/* --- the lines of the files --- */

/* The files lack the line, so the agent has no secrets for it. */
static void cancel_starts(struct copies *copies, struct copy *copy)
{
    copy->line->twins = 1;
    if (decide_is_due(copies, copy)) /* the agent was stopped in a minute that it had */
        decide_copy(copies, copy);
    for (uint32_t i = copy->run_count; i-- > 0;)
        if (copy->runs[i].phase != DUE_RUNNING)
            runs_cancel(copies, copy, i, REASON_MISSED);
}

static void drop(struct copies *copies, struct copy *copy)
{
    cancel_starts(copies, copy);
    timetable_clear(&copy->timetable);
    copy->kept.job = copy->job = NULL;
    copy_set_stage(copies, &copy->kept, KEPT_DROPPED, "");
}

/* While no node takes their results, deleted lines must not fill the list. */
static bool make_room(struct copies *copies)
{
    for (uint32_t i = 0; i < copies->count && copies->count >= PROTOCOL_LINES_MAX; i++)
        if (copies->items[i]->line->found == 0)
            (void)copy_forget(copies, &copies->items[i]->kept);
    return copies->count < PROTOCOL_LINES_MAX;
}

static enum status add(struct copies *copies, const struct line_of_file *read, struct copy **ret, struct error *err)
{
    if (!make_room(copies))
        return error_set(err, STATUS_TOO_MANY, "the limit is %d lines", PROTOCOL_LINES_MAX);
    struct copy *copy = copy_new(&read->id);
    if (copy == NULL)
        return error_no_memory(err);
    copy->kept.stage = KEPT_DROPPED;
    enum status status = attach(copy, read->entry) ? copy_store_reserve(copies, copy, err) : error_no_memory(err);
    if (status == STATUS_OK && !copies_insert(copies, copy))
        status = error_no_memory(err);
    if (status != STATUS_OK)
        copy_free(copy);
    else
        *ret = copy;
    return status;
}

static enum status find(struct copies *copies, const struct line_of_file *read, struct error *err)
{
    struct copy *copy = (struct copy *)copies_find(copies, &read->id);
    if (copy == NULL && add(copies, read, &copy, err) != STATUS_OK)
        return err->code;
    if (copy->timetable.schedule == NULL)
        compile(copies, copy);
    if (copy->timetable.schedule == NULL)
        return error_set(err, STATUS_INVALID, "%s: %s", copy->name, copy->problem);
    const char *user = line_entry(copy->line).user;
    copy->line->place = hash64(read->place, user, strlen(user));
    copy->line->file = read->file;
    if (++copy->line->found > LINE_TWINS_MAX)
        return error_set(err, STATUS_TOO_MANY, "%s: the limit is %d equal lines", copy->name, LINE_TWINS_MAX);
    return STATUS_OK;
}

/* A new line has replaced one that goes and has the same user and command, or else the same user and place. */
static void find_former(const struct copies *copies, struct line *line, bool by_place)
{
    for (uint32_t i = 0; i < copies->count && id_is_zero(&line->former); i++) {
        struct line *old = copies->items[i]->line;
        if (is_active(copies->items[i]) && old->is_deleted &&
            (by_place ? old->place == line->place : old->work == line->work)) {
            line->former = copies->items[i]->kept.id;
            old->is_deleted = false;
        }
    }
}

static bool arrives(const struct copy *copy)
{
    return !is_active(copy) && copy->line->found > 0;
}

/* NONE: the line is deleted for sure. MISSED counts only in a minute that the real cron does not have. */
static enum reason find_doubt(const struct crontabs *files, const struct line *line)
{
    for (uint32_t i = 0; i < files->ignored_count; i++)
        if (files->ignored[i] == line->file)
            return REASON_LINE_IGNORED;
    return files->is_partial ? REASON_MISSED : REASON_NONE;
}

/* False: no line arrives or goes. */
static bool note_changes(const struct copies *copies, const struct crontabs *files)
{
    const bool is_takeover = !copies->has_files && !lines_are_active(copies);
    bool has_changes = false;
    for (uint32_t i = 0; i < copies->count; i++) {
        struct line *line = copies->items[i]->line;
        if (is_active(copies->items[i]) || line->found > 0)
            line->is_deleted = line->found == 0;
        if (arrives(copies->items[i])) {
            line->former = (struct id){{0}};
            line->is_from_takeover = is_takeover;
        }
    }
    for (int by_place = 0; by_place < 2; by_place++)
        for (uint32_t i = 0; i < copies->count; i++)
            if (arrives(copies->items[i]))
                find_former(copies, copies->items[i]->line, by_place);
    for (uint32_t i = 0; i < copies->count; i++) {
        struct line *line = copies->items[i]->line;
        line->doubt = is_active(copies->items[i]) && line->is_deleted ? find_doubt(files, line) : REASON_NONE;
        line->is_deleted &= line->doubt == REASON_NONE;
        has_changes |= is_active(copies->items[i]) != (line->found > 0 || line->doubt != REASON_NONE);
    }
    return has_changes;
}

static void commit(struct copies *copies, struct copy *copy, int64_t after_ms)
{
    copy->line->twins = copy->line->found;
    copy->line->absence = copy->line->doubt;
    if (arrives(copy)) {
        memcpy(copy->boot_id, copies->host.boot_id, sizeof copy->boot_id);
        copy->mark_ms = copy->last_due_ms = copy->start_after_ms = time_max(after_ms, copies->seen_ms);
        copy->ran_ms = copy->mark_ms;
        copy_set_stage(copies, &copy->kept, KEPT_ACTIVE, "");
    } else if (copy->line->absence != REASON_NONE) {
        cancel_starts(copies, copy);
    } else if (is_active(copy) && copy->line->found == 0) {
        drop(copies, copy);
    }
}

enum status lines_put(struct copies *copies, const struct crontabs *files, int64_t after_ms, struct error *err)
{
    enum status status = STATUS_OK;
    copies_read_clocks(copies);
    for (uint32_t i = 0; i < copies->count; i++)
        copies->items[i]->line->found = 0;
    for (uint32_t i = 0; i < files->count && status == STATUS_OK; i++)
        status = find(copies, &files->lines[i], err);
    if (status == STATUS_OK && note_changes(copies, files))
        status = store_entries(copies, err);
    for (uint32_t i = copies->count; i-- > 0;) {
        struct copy *copy = copies->items[i];
        if (status == STATUS_OK)
            commit(copies, copy, after_ms);
        else if (!is_active(copy) && copy->start_after_ms == 0) /* this call has added it */
            copy_erase(copies, copy);
    }
    copies->has_files |= status == STATUS_OK;
    runs_prepare_slots(copies);
    return status;
}

void lines_drop_all(struct copies *copies)
{
    copies->has_files = false;
    copies_read_clocks(copies);
    for (uint32_t i = 0; i < copies->count; i++) {
        if (!is_active(copies->items[i]))
            continue;
        copies->items[i]->line->is_deleted = false;
        drop(copies, copies->items[i]);
    }
}

bool lines_are_active(const struct copies *copies)
{
    for (uint32_t i = 0; i < copies->count; i++)
        if (is_active(copies->items[i]))
            return true;
    return false;
}

/* --- minutes --- */

static void step_back(struct copies *copies, struct copy *copy, int64_t until_ms)
{
    copy->mark_ms = due_time_mark_after_step(copy->timetable.schedule, copy->mark_ms, copy->ran_ms, until_ms - 1,
                                             copy->mark_ms - until_ms);
    copy->last_due_ms = time_min(copy->last_due_ms, copy->mark_ms);
    copy->ran_ms = time_min(copy->ran_ms, copy->mark_ms);
    timetable_aim(copy);
    copy_changed(copies, copy);
}

static bool has_time_in(const struct copy *copy, int64_t begin_ms, int64_t end_ms)
{
    int64_t due_ms;
    return copy->timetable.schedule != NULL && timetable_next(copy, begin_ms - 1, &due_ms) && due_ms < end_ms;
}

bool lines_accept(struct copies *copies, int64_t minute_ms)
{
    for (uint32_t i = 0; i < copies->count; i++) {
        struct copy *copy = copies->items[i];
        const bool is_due = copy->next_ms <= minute_ms && copy->line->absence == REASON_NONE &&
                            has_time_in(copy, minute_ms, minute_ms + 1);
        const int64_t accepted_ms = is_due ? minute_ms : 0;
        if (accepted_ms != copy->accepted_ms)
            copy_changed(copies, copy);
        copy->accepted_ms = accepted_ms;
    }
    if (copies->needs_sync)
        copies_flush(copies);
    return !copies->needs_sync;
}

void lines_give(struct copies *copies, const struct minutes *minutes)
{
    copies_read_clocks(copies);
    for (uint32_t i = 0; i < copies->count; i++) {
        struct copy *copy = copies->items[i];
        if (!is_active(copy))
            continue;
        if (copy->next_ms > copies->seen_ms) /* new rules of its zone must not reach back */
            copy->mark_ms = time_max(copy->mark_ms, copies->seen_ms);
        if (copy->mark_ms > copies->now_ms + CLOCK_TOLERANCE_MS && minutes->until_ms <= copies->now_ms)
            step_back(copies, copy, minutes->until_ms);
    }
    copies->given = *minutes;
    copies->seen_ms = minutes->until_ms;
}

bool lines_have_started(const struct copies *copies)
{
    for (uint32_t i = 0; i < copies->count; i++) {
        const struct copy *copy = copies->items[i];
        if (copy->next_ms <= copies->given.until_ms)
            return false;
        for (uint32_t k = 0; k < copy->run_count; k++)
            if (copy->runs[k].phase != DUE_RUNNING)
                return false;
    }
    return !copies->needs_sync;
}

bool lines_have_room(const struct copies *copies)
{
    for (uint32_t i = 0; i < copies->count; i++)
        if (copies->items[i]->run_count >= COPY_RUNS_MAX / 2)
            return false;
    return copies->running < COPIES_RUNNING_MAX / 2;
}

uint32_t lines_count_broken(const struct copies *copies)
{
    return copies->broken;
}

/* --- the end of daylight saving time --- */

static struct second_pass second_pass_of(const struct zone *zone, int64_t at_ms)
{
    enum { REACH_S = 3 * 3600 };
    int64_t before_s = at_ms / 1000 - REACH_S, after_s = at_ms / 1000 + REACH_S;
    const int32_t offset_s = zone_offset(zone, before_s), back_s = offset_s - zone_offset(zone, after_s);
    if (back_s <= 0)
        return (struct second_pass){0, 0};
    while (after_s - before_s > 1) {
        const int64_t middle_s = before_s + (after_s - before_s) / 2;
        *(zone_offset(zone, middle_s) == offset_s ? &before_s : &after_s) = middle_s;
    }
    return (struct second_pass){after_s * 1000, (after_s + back_s) * 1000};
}

/* None for a line without a fixed time. */
static struct second_pass second_pass_for(const struct copy *copy, int64_t at_ms)
{
    if (!is_active(copy) || copy->timetable.schedule == NULL || copy->line->reading.by_interval)
        return (struct second_pass){0, 0};
    return second_pass_of(schedule_zone(copy->timetable.schedule), at_ms);
}

struct second_pass lines_repeats(const struct copies *copies, int64_t minute_ms)
{
    struct second_pass repeats = {0, 0};
    for (uint32_t i = 0; i < copies->count; i++) {
        const struct second_pass pass = second_pass_for(copies->items[i], minute_ms);
        const int64_t length_ms = pass.end_ms - pass.begin_ms, last_ms = time_min(minute_ms, pass.begin_ms - 1);
        int64_t due_ms = pass.begin_ms - length_ms - 1;
        while (length_ms > 0 && timetable_next(copies->items[i], due_ms, &due_ms) && due_ms <= last_ms)
            if (due_ms + length_ms > repeats.end_ms)
                repeats = (struct second_pass){pass.begin_ms, due_ms + length_ms};
    }
    return repeats;
}

struct second_pass lines_second_pass(const struct copies *copies, int64_t at_ms)
{
    for (uint32_t i = 0; i < copies->count; i++) {
        const struct copy *copy = copies->items[i];
        const struct second_pass pass = second_pass_for(copy, at_ms);
        if (pass.end_ms != 0 && has_time_in(copy, pass.begin_ms - (pass.end_ms - pass.begin_ms), pass.begin_ms))
            return pass;
    }
    return (struct second_pass){0, 0};
}
