/* Finds and writes one entry; GET /cron/entries/:entry and /cron/notes. */
#include "node/api/cron/cron_internal.h"
#include "state/jobs/selection.h"
#include "state/tables.h"

#include <string.h>

enum { NEXT_TIMES = 3, ID_DIGITS = 26, PREFIX_DIGITS_MIN = 4, VARIABLE_NAME_SIZE = 1024 };

enum status cron_load_entry(struct cron_request *r, const struct id *id)
{
    struct bytes bytes;
    const enum status status = state_get_entry(r->view, id, &bytes, r->err);
    if (status != STATUS_OK)
        return status;
    r->entry_id = *id;
    r->entry_bytes.size = 0; /* a failure stays */
    buffer_append(&r->entry_bytes, bytes.data, bytes.size);
    return cron_entry_decode(buffer_bytes(&r->entry_bytes), &r->entry) ? STATUS_OK : STATUS_NOT_FOUND;
}

static enum status next_with_digits(struct cron_request *r, const char *digits, struct id *id)
{
    char text[ID_TEXT_SIZE];
    uint32_t hosts;
    const enum status status = state_next_entry(r->view, id, &hosts, r->err);
    id_format("", id, text);
    return status != STATUS_OK || strncmp(text, digits, strlen(digits)) == 0 ? status : STATUS_NOT_FOUND;
}

/* A watched job has the id of its entry. */
static bool find_by_job_name(struct cron_request *r, const char *name, struct id *ret)
{
    struct job_row job;
    struct error ignored; /* the caller reports that there is none */
    return state_find_job(r->view, name, strnlen(name, JOB_NAME_MAX + 1), ret, &ignored) == STATUS_OK &&
           state_get_job(r->view, ret, &job, &ignored) == STATUS_OK && document_is_watched(job.document);
}

enum status cron_find_entry(struct cron_request *r, const char *text, struct id *ret)
{
    const size_t prefix = strlen(CRON_ENTRY_PREFIX);
    const char *digits = strncmp(text, CRON_ENTRY_PREFIX, prefix) == 0 ? text + prefix : text;
    const size_t size = strlen(digits);
    char lowest[ID_DIGITS];
    struct id id = {{0}}, other;
    enum status status = size >= PREFIX_DIGITS_MIN && size <= ID_DIGITS ? STATUS_OK : STATUS_NOT_FOUND;
    if (status == STATUS_OK) {
        memset(lowest, '0', sizeof lowest);
        memcpy(lowest, digits, size);
        (void)id_parse("", lowest, sizeof lowest, &id); /* otherwise no entry has these digits, or they are zeros */
    }
    if (status == STATUS_OK && size < ID_DIGITS && (status = next_with_digits(r, digits, &id)) == STATUS_OK) {
        other = id;
        if (next_with_digits(r, digits, &other) == STATUS_OK)
            return error_set(r->err, STATUS_CONFLICT, "several entries begin with \"%s\"; give more of the id", text);
    }
    if (status == STATUS_OK)
        status = cron_load_entry(r, &id);
    if (status == STATUS_NOT_FOUND && find_by_job_name(r, text, &id))
        status = cron_load_entry(r, &id);
    if (status == STATUS_OK)
        *ret = id;
    return status == STATUS_NOT_FOUND ? error_set(r->err, status, "no host has an entry \"%.40s\"", text) : status;
}

bool cron_entry_is_wanted(const struct cron_request *r)
{
    return (r->user[0] == '\0' || strcmp(r->user, r->entry.user) == 0) &&
           (r->kind[0] == '\0' || strcmp(r->kind, cron_kind_word(r->entry.kind)) == 0) &&
           strstr(r->entry.command, r->search) != NULL;
}

/* --- writing --- */

static void write_description(struct json_writer *w, const struct schedule *schedule)
{
    struct buffer words;
    buffer_init(&words, CRON_ENTRY_SIZE_MAX);
    if (schedule != NULL)
        schedule_describe(schedule, &words);
    json_member_string(w, "schedule_description", words.size > 0 ? words.data : "");
    buffer_deinit(&words);
}

static bool is_stopped(const struct cron_request *r)
{
    for (size_t i = 0; i < ITEM_COUNT(r->lines, struct line); i++)
        if (!ITEMS(r->lines, struct line)[i].is_stopped)
            return false;
    return r->lines.size > 0;
}

/* There are none if this node lacks the zone, or if no host runs the entry. */
static void write_next(struct cron_request *r)
{
    const struct cron_entry *entry = &r->entry;
    const struct schedule_options options = cron_entry_options(entry);
    const struct zone *zone;
    struct schedule *schedule = NULL;
    struct error ignored;
    const int times = is_stopped(r) ? 0 : NEXT_TIMES;
    int64_t at_ms = r->now_ms;
    json_key(&r->w, "next");
    json_array_begin(&r->w);
    if (entry->schedule_count > 0 && zone_table_get(r->zones, entry->zone, &zone, &ignored) == STATUS_OK &&
        schedule_parse(entry->schedules, entry->schedule_count, zone, options, at_ms, &schedule, &ignored) == STATUS_OK)
        for (int i = 0; i < times && schedule_next(schedule, at_ms, &at_ms); i++)
            json_time(&r->w, at_ms);
    json_array_end(&r->w);
    write_description(&r->w, schedule);
    schedule_free(schedule);
}

/* A host can send a name twice, which JSON does not allow. So only ascending names are written. */
static void write_variables(struct cron_request *r)
{
    char name[VARIABLE_NAME_SIZE], last[VARIABLE_NAME_SIZE] = "";
    json_key(&r->w, "env");
    json_object_begin(&r->w);
    for (const char *at = NULL; (at = cron_entry_next_variable(&r->entry, at)) != NULL;) {
        const size_t size = strcspn(at, "=");
        if (size >= sizeof name || at[size] == '\0')
            continue;
        memcpy(name, at, size);
        name[size] = '\0';
        if (strcmp(name, last) <= 0)
            continue;
        json_member_string(&r->w, name, at + size + 1);
        memcpy(last, name, size + 1);
    }
    json_object_end(&r->w);
}

void cron_write_entry(struct cron_request *r, size_t names_max)
{
    const struct cron_entry *entry = &r->entry;
    struct json_writer *w = &r->w;
    char id[ID_TEXT_SIZE];
    id_format(CRON_ENTRY_PREFIX, &r->entry_id, id);
    json_member_string(w, "id", id);
    json_member_string(w, "kind", cron_kind_word(entry->kind));
    json_member_string(w, "cron", cron_flavour_word(entry->flavour));
    json_member_string(w, "schedule", entry->written);
    json_member_string(w, "timezone", entry->zone);
    write_next(r);
    json_member_string(w, "user", entry->user);
    json_member_string(w, "command", entry->command);
    json_member_string(w, "input", entry->input);
    write_variables(r);
    json_member_int(w, "count", (int64_t)ITEM_COUNT(r->lines, struct line));
    cron_write_groups(r, names_max);
}

enum status cron_job_name_of(struct cron_request *r, const struct id *job, char out[JOB_NAME_TEXT_SIZE])
{
    struct job_spec spec;
    TRY(state_get_spec_by_id(r->view, job, &spec, r->err));
    memcpy(out, spec.name, JOB_NAME_TEXT_SIZE);
    return STATUS_OK;
}

enum status cron_write_job(struct cron_request *r)
{
    const struct id *job = id_is_zero(&r->job) ? &r->marked_job : &r->job;
    char id[ID_TEXT_SIZE], name[JOB_NAME_TEXT_SIZE];
    enum status status = cron_write_watched_job(r);
    if (status == STATUS_OK)
        status = cron_job_name_of(r, job, name);
    json_key(&r->w, "job");
    if (status != STATUS_OK) {
        json_null(&r->w);
        return or_none(status);
    }
    id_format(JOB_ID_PREFIX, job, id);
    json_object_begin(&r->w);
    json_member_string(&r->w, "id", id);
    json_member_string(&r->w, "name", name);
    if (r->is_job_once)
        json_member_bool(&r->w, "once", true);
    json_object_end(&r->w);
    return STATUS_OK;
}

static enum status read_entry(struct cron_request *r)
{
    struct id id;
    enum status status = cron_find_entry(r, r->names.size > 0 ? r->names.data : "", &id);
    if (status == STATUS_OK)
        status = cron_lines_of_entry(r);
    if (status != STATUS_OK)
        return status;
    cron_write_entry(r, SIZE_MAX);
    return cron_write_job(r);
}

const struct cron_route cron_get = {.query = (const char *const[]){NULL}, .read = read_entry};

/* --- notes --- */

/* The position of a note is the serial of its host, and its number there. */
struct note_page {
    uint64_t from, at;
    uint64_t next; /* 0: the page is not full */
    uint32_t count;
    const char *host;
};

static void add_note(struct cron_request *r, struct note_page *page, const char *kind, const struct cron_note *note,
                     const char *detail)
{
    struct json_writer *w = &r->w;
    if (page->at++ < page->from || page->next != 0)
        return;
    if (page->count++ == r->page.limit) {
        page->next = page->at - 1;
        return;
    }
    json_object_begin(w);
    json_member_string(w, "host", page->host);
    json_member_string(w, "kind", kind);
    json_member_string(w, "path", note != NULL ? note->path : NULL);
    json_member_int(w, "line", note != NULL ? note->line : 0);
    json_member_string(w, "detail", detail);
    json_object_end(w);
}

static void add_refusal(struct cron_request *r, struct note_page *page, struct bytes notes, bool has_inventory)
{
    struct cron_note note;
    for (struct reader all = reader_of(notes.data, notes.size); cron_note_next(&all, &note);)
        if (note.kind == CRON_NOTE_REFUSAL)
            add_note(r, page, cron_note_word(note.kind), NULL, note.path);

    if (!has_inventory)
        add_note(r, page, "takeover_unknown", NULL, "unknown: the host has reported no inventory");
}

static bool has_notes_of_files(struct bytes notes)
{
    struct cron_note note;
    for (struct reader all = reader_of(notes.data, notes.size); cron_note_next(&all, &note);)
        if (note.kind != CRON_NOTE_REFUSAL)
            return true;
    return false;
}

static enum status add_notes(struct cron_request *r, struct note_page *page, uint32_t host)
{
    struct inventory_head head = {.entries = 0};
    struct bytes bytes = {"", 0};
    struct cron_note note;
    enum status status = state_get_inventory(r->view, host, &head, r->err);
    if (status == STATUS_OK)
        status = state_get_inventory_notes(r->view, host, &bytes, r->err);
    TRY(or_none(status));
    if (r->only_takeover) {
        add_refusal(r, page, bytes, head.entries > 0 || bytes.size > 0);
        return STATUS_OK;
    }

    if (head.entries == 0 && !has_notes_of_files(bytes))
        add_note(r, page, "no_inventory", NULL,
                 "the host has reported no entries: it has none, has not connected yet, or has inventory: false");
    if (head.left_out > 0)
        add_note(r, page, cron_note_word(CRON_NOTE_LIMIT), NULL, "the inventory is full, and lacks entries");
    for (struct reader notes = reader_of(bytes.data, bytes.size); cron_note_next(&notes, &note);)
        if (note.kind != CRON_NOTE_REFUSAL)
            add_note(r, page, cron_note_word(note.kind), note.kind != CRON_NOTE_STOPPED ? &note : NULL,
                     cron_note_text(note.kind));
    return or_none(status);
}

static enum status add_notes_of_hosts(struct cron_request *r, struct note_page *page)
{
    const uint32_t first = (uint32_t)(page->from >> 32);
    struct rows rows = rows_from(r->view, KEY(&hosts_table), KEY(&hosts_table, first), r->err);
    enum status status = STATUS_OK;
    for (struct host_row row; status == STATUS_OK && page->next == 0 && rows_next_borrowed(&rows, &row);) {
        struct cron_host *host;
        status = cron_keep_host(r, &row, &host);
        if (status != STATUS_OK || !host->is_selected)
            continue;

        page->at = (uint64_t)host->serial << 32;
        page->host = cron_text_at(&r->host_names, host->name);
        status = add_notes(r, page, host->serial);
    }
    return rows_end(&rows, status);
}

static enum status read_notes(struct cron_request *r)
{
    uint8_t key[8];
    struct note_page page = {.from = r->page.cursor_size == sizeof key ? load_be64(r->page.cursor) : 0};
    json_key(&r->w, "notes");
    json_array_begin(&r->w);
    const enum status status = add_notes_of_hosts(r, &page);
    json_array_end(&r->w);
    store_be64(key, page.next);
    pagination_write_next(&r->w, r->route->cursor, (struct bytes){key, page.next != 0 ? sizeof key : 0});
    return status;
}

const struct cron_route cron_notes = {
    .query = (const char *const[]){"host", "takeover", "limit", "cursor", NULL}, .cursor = 'N', .read = read_notes};
