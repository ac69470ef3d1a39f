#include "agent/cron/crontab.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "agent/text.h"
#include "lib/base/file.h"
#include "lib/base/system_clock.h"
#include "lib/crontab/job.h"
#include "lib/crontab/work.h"
#include "lib/crontab/replace.h"

enum {
    LINES_MAX = 2 * CRON_INVENTORY_ENTRIES_MAX,
    SECRETS_SIZE_MAX = 16 << 20,
    TIME_STEP_S = 2, /* of the coarsest file system */
};

static void erase(struct buffer *buffer)
{
    if (buffer->size > 0)
        explicit_bzero(buffer->data, buffer->size);
    buffer_deinit(buffer);
}

/* --- reading --- */

/* Neighbours often have the same secrets: those of the variables above them. */
static void keep_secrets(struct crontab *crontab, const struct buffer *values, struct crontab_masking *line)
{
    struct buffer *secrets = &crontab->secrets;
    if (values->size == 0)
        return;
    if (secrets->size < values->size ||
        memcmp(secrets->data + secrets->size - values->size, values->data, values->size) != 0)
        buffer_append(secrets, values->data, values->size);
    line->secrets_begin = secrets->size - values->size;
    line->secrets_size = values->size;
}

/* A secret variable with an odd name has a number, too. Zero: no memory. */
static struct id shape_of(const struct cron_entry *entry)
{
    struct buffer texts;
    buffer_init(&texts, CRON_ENTRY_SIZE_MAX);
    buffer_append(&texts, entry->command, strlen(entry->command) + 1);
    buffer_append(&texts, entry->input, strlen(entry->input) + 1);
    for (const char *one = NULL; (one = cron_entry_next_variable(entry, one)) != NULL;)
        if (cron_mask_is_numbered(one + strcspn(one, "=") + 1))
            buffer_append(&texts, one, strlen(one) + 1);
    const struct id shape = texts.failed == STATUS_OK ? cron_entry_id(buffer_bytes(&texts)) : (struct id){0};
    buffer_deinit(&texts);
    return shape;
}

static struct crontab_masking keep_masking(struct crontab *crontab, const struct cron_line *read)
{
    struct crontab_masking masking = {.entry = read->id, .shape = shape_of(&read->entry)};
    cJSON *document = cron_job_document(&read->entry, &read->id, "");
    masking.work = cron_job_work(document);
    cJSON_Delete(document);
    keep_secrets(crontab, &read->masks->values, &masking);
    return masking;
}

static void swap_masking(struct crontab_line *line)
{
    const struct crontab_masking next = line->other;
    line->other =
        (struct crontab_masking){line->entry, line->shape, line->work, line->secrets_begin, line->secrets_size};
    line->entry = next.entry;
    line->shape = next.shape;
    line->work = next.work;
    line->secrets_begin = next.secrets_begin;
    line->secrets_size = next.secrets_size;
}

void crontab_line_choose_masks(struct crontab_line *line, bool are_old)
{
    if (line->has_old_masks != are_old)
        swap_masking(line);
    line->has_old_masks = are_old;
}

static bool lacks_room(const struct crontab *crontab)
{
    return crontab->memory.failed || crontab->digests.failed || crontab->secrets.failed;
}

static bool keep_line(void *arg, const struct cron_line *read)
{
    struct crontab *crontab = arg;
    if (read->is_refused)
        return true;
    struct crontab_line line = {.begin = read->begin, .number = read->number, .job = read->job};
    const struct cron_line old = cron_line_with_old_masks(read);
    line.wording = cron_entry_wording(&read->entry, crontab->system.default_path);
    TEXT_COPY(line.zone, read->entry.zone);
    TEXT_COPY(line.user, read->entry.user);
    line.other = keep_masking(crontab, read);
    swap_masking(&line);
    line.other = keep_masking(crontab, &old);
    buffer_append(&crontab->memory, &line, sizeof line);

    const struct cron_present_line present = {
        .marker = read->job,
        .digests = {[CRON_SAME_ENTRY] = read->id, [CRON_SAME_OLD_ENTRY] = old.id, [CRON_SAME_TEXT] = line.wording}};
    buffer_append(&crontab->digests, &present, sizeof present);
    return !lacks_room(crontab);
}

static enum status read_lines(struct crontab *crontab, struct error *err)
{
    const time_t now = (time_t)(clock_wall_ms() / 1000);
    const enum status status = cron_file_read(crontab->system.root, crontab->path, &crontab->file, err);
    if (status == STATUS_IO && (crontab->file.note == CRON_NOTE_LINK || crontab->file.note == CRON_NOTE_SPECIAL))
        return error_set(err, STATUS_NOT_FOUND, "%.200s is not a regular file", crontab->path);
    if (status != STATUS_OK)
        return status;
    crontab->is_too_large = cron_table_read(&crontab->system, crontab->path, buffer_bytes(&crontab->file.text),
                                            keep_line, crontab) != STATUS_OK ||
                            lacks_room(crontab);
    crontab->lines = (void *)crontab->memory.data;
    crontab->present = (void *)crontab->digests.data;
    crontab->count = crontab->is_too_large ? 0 : crontab->memory.size / sizeof *crontab->lines;
    crontab->is_old = crontab->file.status.st_ctime + TIME_STEP_S < now;
    return crontab_check_size(crontab, err);
}

enum status crontab_check_size(const struct crontab *crontab, struct error *err)
{
    if (crontab->is_too_large)
        return error_set(err, STATUS_TOO_LARGE, "%.200s has too many lines or secrets", crontab->path);
    return STATUS_OK;
}

enum status crontab_load(const char *root, const char *path, struct crontab **ret, struct error *err)
{
    if (strlen(path) > CRON_PATH_MAX || !cron_path_is_crontab(path))
        return error_set(err, STATUS_NOT_FOUND, "%.200s is not a crontab", path);
    struct crontab *crontab = calloc(1, sizeof *crontab);
    if (crontab == NULL)
        return error_no_memory(err);
    TEXT_COPY(crontab->path, path);
    cron_system_read(root, &crontab->system);
    buffer_init(&crontab->memory, LINES_MAX * sizeof *crontab->lines);
    buffer_init(&crontab->digests, LINES_MAX * sizeof *crontab->present);
    buffer_init(&crontab->secrets, SECRETS_SIZE_MAX);
    const enum status status = read_lines(crontab, err);
    if (status == STATUS_OK || crontab->is_too_large)
        *ret = crontab;
    else
        crontab_free(crontab);
    return status;
}

void crontab_free(struct crontab *crontab)
{
    if (crontab == NULL)
        return;
    cron_file_deinit(&crontab->file);
    buffer_deinit(&crontab->memory);
    buffer_deinit(&crontab->digests);
    erase(&crontab->secrets);
    free(crontab);
}

static bool has_same_text(const struct crontab *crontab)
{
    struct cron_file file;
    struct error ignored; /* loading it again reports it */
    const struct buffer *text = &crontab->file.text;
    const bool is_same = cron_file_read(crontab->system.root, crontab->path, &file, &ignored) == STATUS_OK &&
                         file.text.size == text->size &&
                         (text->size == 0 || memcmp(file.text.data, text->data, text->size) == 0);
    cron_file_deinit(&file);
    return is_same;
}

bool crontab_is_current(const struct crontab *crontab)
{
    char path[FILE_PATH_SIZE];
    struct stat found;
    return snprintf(path, sizeof path, "%s%s", crontab->system.root, crontab->path) < (int)sizeof path &&
           lstat(path, &found) == 0 && crontab_is_unchanged(&found, &crontab->file.status) &&
           (crontab->is_old || has_same_text(crontab));
}

struct crontab_line *crontab_find_marked(const struct crontab *crontab, const struct id *job)
{
    for (size_t i = 0; i < crontab->count; i++)
        if (memcmp(&crontab->lines[i].job, job, sizeof *job) == 0)
            return &crontab->lines[i];
    return NULL;
}

struct crontab_line *crontab_find_unmarked(const struct crontab *crontab, const struct id *entry)
{
    for (size_t i = 0; i < crontab->count; i++)
        if (memcmp(&crontab->lines[i].entry, entry, sizeof *entry) == 0 && id_is_zero(&crontab->lines[i].job))
            return &crontab->lines[i];
    return NULL;
}

/* --- writing --- */

/* With its newline. */
static struct bytes line_at(struct bytes text, size_t begin)
{
    const char *first = (const char *)text.data + begin, *newline = memchr(first, '\n', text.size - begin);
    return (struct bytes){first, newline != NULL ? (size_t)(newline - first) + 1 : text.size - begin};
}

/* The marker that goes; NULL: none. If the owner has put a "#" before it, the line stays a comment. */
static const char *find_lost_marker(struct bytes line, crontab_restores *restores, void *arg)
{
    const char *at = line.data, *end = at + line.size;
    struct id job;
    while (at < end && (*at == ' ' || *at == '\t'))
        at++;
    for (at = at < end && *at == '#' ? at : NULL; at != NULL; at = memchr(at + 1, '#', (size_t)(end - at - 1)))
        if (cron_marker_parse((struct bytes){at, (size_t)(end - at)}, &job) && restores(arg, &job))
            return at;
    return NULL;
}

bool crontab_text_has_marker(struct bytes text, crontab_restores *restores, void *arg)
{
    for (size_t begin = 0; begin < text.size; begin += line_at(text, begin).size)
        if (find_lost_marker(line_at(text, begin), restores, arg) != NULL)
            return true;
    return false;
}

static bool is_any_job(void *arg, const struct id *job)
{
    (void)arg;
    (void)job;
    return true;
}

bool crontab_text_has_needless_notice(struct bytes text)
{
    for (size_t begin = 0; begin < text.size; begin += line_at(text, begin).size)
        if (cron_line_is_notice(line_at(text, begin)))
            return !crontab_text_has_marker(text, is_any_job, NULL);
    return false;
}

/* A last line without a newline stays the last: a newline would make cron run it. */
static void add_notice(struct buffer *text)
{
    static const char notice[] = CRON_NOTICE "\n";
    const size_t size = text->size;
    size_t at = size;
    while (at > 0 && text->data[at - 1] != '\n')
        at--;
    buffer_append_string(text, notice);
    if (text->failed != STATUS_OK)
        return;
    memmove(text->data + at + strlen(notice), text->data + at, size - at);
    memcpy(text->data + at, notice, sizeof notice - 1);
}

/* Lines that differ in a secret have the same entry, but may do other work. */
static bool has_come_back(const struct crontab *crontab, const struct crontab_line *marked)
{
    const struct crontab_line *twin = crontab_find_unmarked(crontab, &marked->entry);
    const char *secrets = crontab->secrets.data;
    return twin != NULL && twin->secrets_size == marked->secrets_size &&
           (twin->secrets_size == 0 ||
            memcmp(secrets + twin->secrets_begin, secrets + marked->secrets_begin, twin->secrets_size) == 0);
}

static void rewrite(const struct crontab *crontab, crontab_restores *restores, void *arg, struct buffer *out)
{
    const struct bytes text = buffer_bytes(&crontab->file.text);
    char marker[CRON_MARKER_SIZE + 1];
    for (size_t begin = 0, index = 0; begin < text.size;) {
        const struct bytes line = line_at(text, begin);
        const struct crontab_line *known =
            index < crontab->count && crontab->lines[index].begin == begin ? &crontab->lines[index++] : NULL;
        const char *lost = find_lost_marker(line, restores, arg);
        size_t cut = lost != NULL ? (size_t)(lost - (const char *)line.data) : 0;
        buffer_append(out, line.data, cut);
        if (lost != NULL)
            cut = cut == 0 && known != NULL && has_come_back(crontab, known) ? line.size : cut + CRON_MARKER_SIZE;
        else if (cron_line_is_notice(line))
            cut = line.size;
        if (known != NULL && !id_is_zero(&known->new_job)) {
            cron_marker_format(&known->new_job, marker);
            buffer_append_string(out, marker);
        }
        buffer_append(out, (const char *)line.data + cut, line.size - cut);
        begin += line.size;
    }
    if (crontab_text_has_marker(buffer_bytes(out), is_any_job, NULL))
        add_notice(out);
}

enum status crontab_store(const struct crontab *crontab, crontab_restores *restores, void *arg,
                          const struct clock *clock, int64_t latest_ms, int64_t *ret_ms, struct error *err)
{
    struct buffer text;
    buffer_init(&text, CRON_FILE_SIZE_MAX + crontab->count * CRON_MARKER_SIZE + sizeof CRON_NOTICE);
    rewrite(crontab, restores, arg, &text);
    const struct replacement replacement = {crontab->system.root, crontab->path, &crontab->file,
                                            buffer_bytes(&text),  clock,         latest_ms};
    const enum status status =
        text.failed != STATUS_OK ? error_no_memory(err) : crontab_replace(&replacement, ret_ms, err);
    erase(&text);
    return status;
}
