/* GET /cron/entries. An entry differs from its twin: an entry with the same command, or with the same schedule, user
 * and program, that at least twice as many hosts have, but not the entry's own first host. */
#include "node/api/cron/cron_internal.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

enum { ORDER_SIZE = offsetof(struct listed_entry, id) + sizeof(struct id), LIKENESS_COUNT = 2 };

static uint64_t hash_text(uint64_t seed, const char *text)
{
    return hash64(seed, text, strlen(text));
}

/* Up to the end of the first path, which passes over "nice" and "cd"; without a path, the first word. */
static size_t program_size(const char *command)
{
    const char *slash = strchr(command, '/'), *from = slash != NULL ? slash : command;
    return (size_t)(from - command) + strcspn(from, " \t");
}

static void add_listed(struct cron_request *r, uint32_t hosts)
{
    const struct cron_entry *entry = &r->entry;
    struct listed_entry listed = {.id = r->entry_id, .hosts = hosts, .is_wanted = cron_entry_is_wanted(r)};
    if (!listed.is_wanted && hosts < 2)
        return;
    store_be64(listed.key + sizeof listed.key - 8, UINT16_MAX - (hosts < UINT16_MAX ? hosts : UINT16_MAX));
    listed.key[0] = (uint8_t)entry->kind;
    memcpy(listed.key + 1, entry->command, strnlen(entry->command, sizeof listed.key - 3));
    listed.likeness[0] = hash_text(entry->kind, entry->command);
    listed.likeness[1] = hash64(hash_text(hash_text(entry->kind, entry->written), entry->user), entry->command,
                                program_size(entry->command));
    buffer_append(&r->listed, &listed, sizeof listed);
}

static int by_order(const void *a, const void *b)
{
    return memcmp(a, b, ORDER_SIZE);
}

enum status cron_list_entries(struct cron_request *r)
{
    struct id id = {{0}};
    uint32_t hosts;
    enum status status;
    while ((status = state_next_entry(r->view, &id, &hosts, r->err)) == STATUS_OK) {
        status = cron_load_entry(r, &id);
        if (status == STATUS_OK && hosts == 1 && r->patterns.size > 0 &&
            (status = cron_lines_of_entry(r)) == STATUS_OK && r->lines.size == 0)
            continue;
        if (or_none(status) != STATUS_OK)
            return status;
        if (status == STATUS_OK)
            add_listed(r, hosts);
        if (ITEM_COUNT(r->listed, struct listed_entry) > CRON_LISTED_MAX)
            return error_set(r->err, STATUS_TOO_LARGE, "there are more than %d different entries; name some hosts",
                             CRON_LISTED_MAX);
    }
    if (r->listed.size > 0)
        qsort(r->listed.data, ITEM_COUNT(r->listed, struct listed_entry), sizeof(struct listed_entry), by_order);
    return or_none(status);
}

/* --- twins --- */

/* Maps each likeness to the entry that most hosts have. */
static enum status find_common(struct cron_request *r, struct map *common)
{
    for (size_t i = 0; i < ITEM_COUNT(r->listed, struct listed_entry) * LIKENESS_COUNT; i++) {
        struct listed_entry *listed = &ITEMS(r->listed, struct listed_entry)[i / LIKENESS_COUNT];
        const uint64_t *key = &listed->likeness[i % LIKENESS_COUNT];
        const struct listed_entry *best = map_get(common, key, sizeof *key);
        if (listed->hosts > (best != NULL ? best->hosts : 1) &&
            map_put(common, key, sizeof *key, listed, NULL) != STATUS_OK)
            return error_no_memory(r->err);
    }
    return STATUS_OK;
}

/* A script has the same words on all hosts, but its times depend on what starts it. */
static bool have_same_times(const struct cron_entry *a, const struct cron_entry *b)
{
    if (a->schedule_count != b->schedule_count)
        return false;
    for (size_t i = 0; i < a->schedule_count; i++)
        if (strcmp(a->schedules[i], b->schedules[i]) != 0)
            return false;
    return strcmp(a->written, b->written) == 0;
}

static void write_differences(struct json_writer *w, const struct cron_entry *a, const struct cron_entry *b)
{
    static const char *const names[] = {"schedule", "user", "command", "environment", "timezone", "cron"};
    const struct bytes x = a->environment, y = b->environment;
    const bool differs[] = {!have_same_times(a, b),
                            strcmp(a->user, b->user) != 0,
                            strcmp(a->command, b->command) != 0 || strcmp(a->input, b->input) != 0,
                            x.size != y.size || (x.size > 0 && memcmp(x.data, y.data, x.size) != 0),
                            strcmp(a->zone, b->zone) != 0,
                            a->flavour != b->flavour};
    json_key(w, "in");
    json_array_begin(w);
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (differs[i])
            json_string(w, names[i]);
    json_array_end(w);
}

/* NOT_FOUND: it is no twin of the present entry. */
static enum status write_twin(struct cron_request *r, const struct listed_entry *twin)
{
    const uint32_t host = ITEMS(r->lines, struct line)->host->serial;
    char id[ID_TEXT_SIZE];
    struct cron_entry other;
    struct bytes bytes;
    enum status status = state_get_entry_places(r->view, host, &twin->id, &bytes, r->err);
    if (status != STATUS_NOT_FOUND)
        return status == STATUS_OK ? STATUS_NOT_FOUND : status;
    status = state_get_entry(r->view, &twin->id, &bytes, r->err);
    if (status != STATUS_OK || !cron_entry_decode(bytes, &other))
        return status;
    id_format(CRON_ENTRY_PREFIX, &twin->id, id);
    json_key(&r->w, "differs");
    json_object_begin(&r->w);
    json_member_string(&r->w, "from", id);
    json_member_int(&r->w, "hosts", twin->hosts);
    write_differences(&r->w, &r->entry, &other);
    json_object_end(&r->w);
    return STATUS_OK;
}

/* --- the page --- */

static enum status write_row(struct cron_request *r, const struct listed_entry *listed, const struct map *common)
{
    enum status status = STATUS_NOT_FOUND;
    json_object_begin(&r->w);
    cron_write_entry(r, CRON_NAMES_SHOWN);
    for (int i = 0; i < LIKENESS_COUNT && status == STATUS_NOT_FOUND; i++) {
        const struct listed_entry *twin = map_get(common, &listed->likeness[i], sizeof listed->likeness[i]);
        if (twin != NULL && twin->hosts >= 2 * listed->hosts)
            status = write_twin(r, twin);
    }
    if (or_none(status) != STATUS_OK || (status = cron_write_job(r)) != STATUS_OK)
        return status;
    json_object_end(&r->w);
    return STATUS_OK;
}

static bool is_listed(const char *words, const char *word)
{
    for (size_t size; word != NULL && *words != '\0'; words += size + (words[size] == ',')) {
        size = strcspn(words, ",");
        if (size == strlen(word) && memcmp(words, word, size) == 0)
            return true;
    }
    return false;
}

static bool lines_are_wanted(const struct cron_request *r)
{
    bool is_adoptable = false, is_failing = false, has_reason = r->reasons[0] == '\0';
    for (size_t i = 0; i < ITEM_COUNT(r->lines, struct line); i++) {
        const struct line *line = &ITEMS(r->lines, struct line)[i];
        is_adoptable = is_adoptable || line->status <= LINE_STOOD_DOWN;
        is_failing = is_failing || line->is_failing;
        has_reason = has_reason || is_listed(r->reasons, line->reason);
    }
    return r->lines.size > 0 && has_reason && (is_failing || !r->only_failing) &&
           (!r->has_adoptable || is_adoptable == r->is_adoptable);
}

static enum status write_page(struct cron_request *r, const struct map *common)
{
    struct bytes next = {NULL, 0};
    uint32_t count = 0;
    json_key(&r->w, "entries");
    json_array_begin(&r->w);
    for (size_t i = 0; i < ITEM_COUNT(r->listed, struct listed_entry) && next.size == 0; i++) {
        const struct listed_entry *listed = &ITEMS(r->listed, struct listed_entry)[i];
        if (!listed->is_wanted || (r->page.cursor_size == ORDER_SIZE && by_order(listed, r->page.cursor) < 0))
            continue;
        enum status status = cron_load_entry(r, &listed->id);
        if (status == STATUS_OK)
            status = cron_lines_of_entry(r);
        if (status == STATUS_OK && lines_are_wanted(r)) {
            if (count++ < r->page.limit && r->out.size < API_PAGE_BYTES)
                status = write_row(r, listed, common);
            else
                next = (struct bytes){listed, ORDER_SIZE};
        }
        if (status != STATUS_OK)
            return status;
    }
    json_array_end(&r->w);
    pagination_write_next(&r->w, r->route->cursor, next);
    return STATUS_OK;
}

static enum status read_list(struct cron_request *r)
{
    struct map common;
    map_init(&common);
    enum status status = cron_list_entries(r);
    if (status == STATUS_OK)
        status = find_common(r, &common);
    if (status == STATUS_OK)
        status = write_page(r, &common);
    map_deinit(&common);
    return status;
}

const struct cron_route cron_list = {.query = (const char *const[]){"host", "user", "kind", "search", "adoptable",
                                                                    "failing", "reason", "limit", "cursor", NULL},
                                     .cursor = 'C',
                                     .read = read_list};
