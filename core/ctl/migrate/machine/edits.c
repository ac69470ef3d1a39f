#include "ctl/migrate/machine/edits.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "lib/base/cleanup.h"
#include "lib/base/codec.h"
#include "lib/base/json_get.h"
#include "lib/crontab/edits.h"
#include "lib/crontab/lines.h"

/* Any user can write a crontab, so further variables do not count. No job can have so many. */
enum { COMPARED_VARIABLES_MAX = 1024, NAME_SHOWN_MAX = 40, HASH_TEXT_SIZE = 17 };

static void format_hash(uint64_t hash, char out[HASH_TEXT_SIZE])
{
    (void)snprintf(out, HASH_TEXT_SIZE, "%016" PRIx64, hash);
}

static uint64_t hash_text(uint64_t seed, const char *text)
{
    return hash64(seed, text, strlen(text) + 1);
}

/* --- a walk through the lines with a schedule --- */

struct line_hashes {
    char text[HASH_TEXT_SIZE];
    char schedule[HASH_TEXT_SIZE], command[HASH_TEXT_SIZE]; /* its two parts */
};

static void hash_line(const char *text, struct line_hashes *ret)
{
    const char *schedule = text + strspn(text, " \t"), *command = schedule;
    for (int fields = schedule[0] == '@' ? 1 : 5; fields > 0; fields--) {
        command += strcspn(command, " \t");
        command += strspn(command, " \t");
    }

    format_hash(hash_text(0, text), ret->text);
    format_hash(hash64(0, schedule, (size_t)(command - schedule)), ret->schedule);
    format_hash(hash_text(0, command), ret->command);
}

struct walk {
    const struct moved_lines *lines;
    size_t next;
    cJSON *variables; /* above the current line */
    size_t variable_count;
    uint64_t variables_hash;
    bool lacks_memory;

    const struct moved_line *line;
    struct line_hashes hashes; /* of that line */
};
#define auto_walk __attribute__((cleanup(walk_deinit)))

static struct walk walk_begin(const struct moved_lines *lines)
{
    cJSON *variables = cJSON_CreateObject();
    return (struct walk){.lines = lines, .variables = variables, .lacks_memory = variables == NULL};
}

static void walk_deinit(struct walk *walk)
{
    cJSON_Delete(walk->variables);
}

/* Cron takes nearly any text as a name, but a problem shows the name. */
static void make_name_plain(const char *name, char out[NAME_SHOWN_MAX + 1])
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";
    const size_t size = strspn(name, plain);
    if (name[size] == '\0' && size <= NAME_SHOWN_MAX)
        memcpy(out, name, size + 1);
    else
        (void)snprintf(out, NAME_SHOWN_MAX + 1, "%.*s...%04x", size < 30 ? (int)size : 30, name,
                       (unsigned)(hash_text(0, name) & 0xffff));
}

static void set_variable(struct walk *walk, const char *whole_name, const char *value)
{
    char name[NAME_SHOWN_MAX + 1], hash[HASH_TEXT_SIZE];
    make_name_plain(whole_name, name);
    format_hash(hash_text(hash_text(0, name), value), hash);

    cJSON *known = json_get(walk->variables, name);
    if (known == NULL && walk->variable_count == COMPARED_VARIABLES_MAX)
        return;

    walk->variables_hash ^= hash_text(0, hash);
    if (known != NULL) {
        walk->variables_hash ^= hash_text(0, known->valuestring);
        memcpy(known->valuestring, hash, sizeof hash);
        return;
    }
    walk->variable_count++;
    walk->lacks_memory |= cJSON_AddStringToObject(walk->variables, name, hash) == NULL;
}

/* False: the line sets no variable. */
static bool take_variable(struct walk *walk, const char *line)
{
    auto_buffer struct buffer name = {.limit = strlen(line) + 1};
    auto_buffer struct buffer value = {.limit = strlen(line) + 1};
    if (!crontab_take_variable(line, &name, &value))
        return false;

    if (name.size > 0)
        set_variable(walk, name.data, value.size > 0 ? value.data : "");
    return true;
}

/* Moves to the next line that has a marker or a schedule. False: there is none. */
static bool walk_next(struct walk *walk)
{
    while (walk->next < walk->lines->count && !walk->lacks_memory) {
        walk->line = &walk->lines->all[walk->next++];
        auto_free char *copy = strndup(walk->line->text.data, walk->line->text.size);
        if (copy == NULL) {
            walk->lacks_memory = true;
            return false;
        }

        copy[strcspn(copy, "\n")] = '\0';
        hash_line(copy, &walk->hashes);
        const char *line = copy + strspn(copy, " \t");
        if (walk->line->is_marked)
            return true;
        if (line[0] != '\0' && line[0] != '#' && !take_variable(walk, line))
            return true;
    }
    return false;
}

/* --- the baseline --- */

static bool add_line(cJSON *lines, const struct walk *walk)
{
    cJSON *line = cJSON_AddObjectToObject(lines, walk->line->key);
    bool is_whole = cJSON_AddStringToObject(line, "text", walk->hashes.text) != NULL;
    is_whole &= cJSON_AddStringToObject(line, "schedule", walk->hashes.schedule) != NULL;
    is_whole &= cJSON_AddStringToObject(line, "command", walk->hashes.command) != NULL;
    return is_whole && cJSON_AddItemToObject(line, "variables", cJSON_Duplicate(walk->variables, true));
}

static bool has_key(const struct moved_lines *lines, const char *key)
{
    for (size_t i = 0; i < lines->count; i++)
        if (strcmp(lines->all[i].key, key) == 0)
            return true;
    return false;
}

static bool lacks_a_line(const cJSON *known, const struct moved_lines *lines)
{
    const cJSON *imported;
    cJSON_ArrayForEach(imported, known)
        if (!has_key(lines, imported->string))
            return true;
    return false;
}

bool baseline_add_lines(cJSON *baseline, const struct moved_lines *lines)
{
    cJSON *known = json_get(baseline, "lines");
    if (known == NULL)
        known = cJSON_AddObjectToObject(baseline, "lines");
    cJSON *of_cron = cJSON_CreateArray();

    auto_walk struct walk walk = walk_begin(lines);
    bool is_whole = known != NULL && of_cron != NULL;
    while (is_whole && walk_next(&walk)) {
        if (!walk.line->wants_marker)
            is_whole = cJSON_AddItemToArray(of_cron, cJSON_CreateString(walk.hashes.text));
        else if (json_get(known, walk.line->key) == NULL)
            is_whole = add_line(known, &walk);
    }

    /* The successor of a line that has gone must remain a new line. */
    if (lacks_a_line(known, lines)) {
        cJSON_Delete(of_cron);
    } else {
        cJSON_DeleteItemFromObjectCaseSensitive(baseline, "of_cron");
        is_whole &= cJSON_AddItemToObject(baseline, "of_cron", of_cron);
    }
    return is_whole && !walk.lacks_memory;
}

void baseline_delete_line(cJSON *baseline, const char *key)
{
    cJSON_DeleteItemFromObjectCaseSensitive(json_get(baseline, "lines"), key);
}

bool baseline_restore_keys(const cJSON *baseline, struct moved_lines *lines)
{
    const cJSON *imported, *known = json_get(baseline, "lines");
    auto_walk struct walk walk = walk_begin(lines);
    while (walk_next(&walk)) {
        struct moved_line *line = &lines->all[walk.next - 1];
        if (line->is_marked || !line->is_entry || json_get(known, line->key) != NULL)
            continue;

        cJSON_ArrayForEach(imported, known)
            if (json_has_string(imported, "text", walk.hashes.text) && !has_key(lines, imported->string)) {
                (void)snprintf(line->key, sizeof line->key, "%s", imported->string);
                break;
            }
    }
    return !walk.lacks_memory;
}

/* --- the comparison --- */

struct comparison {
    const cJSON *baseline;
    cJSON *edits;
    bool lacks_memory;
};

/* `state` tells two edits of the same thing apart. Returns the edit, or NULL. */
static cJSON *add_edit(struct comparison *comparison, enum edit_kind kind, const char *key, const char *state)
{
    char id[HASH_TEXT_SIZE];
    format_hash(hash_text(hash_text(0, kind == EDIT_VARIABLE ? "" : key), state), id);

    cJSON *edit = cJSON_CreateObject();
    bool is_whole = cJSON_AddItemToArray(comparison->edits, edit);
    is_whole &= cJSON_AddNumberToObject(edit, "kind", kind) != NULL;
    is_whole &= cJSON_AddStringToObject(edit, "key", key) != NULL;
    is_whole &= cJSON_AddStringToObject(edit, "id", id) != NULL;
    comparison->lacks_memory |= !is_whole;
    return edit;
}

static void add_variable_edit(struct comparison *comparison, const char *key, const char *name, const char *state)
{
    cJSON *edit = add_edit(comparison, EDIT_VARIABLE, key, state);
    comparison->lacks_memory |= cJSON_AddStringToObject(edit, "variable", name) == NULL;
}

static void compare_marked_line(struct comparison *comparison, const cJSON *imported, bool is_edited,
                                const struct walk *walk)
{
    const char *key = imported->string;
    if (is_edited)
        add_edit(comparison, EDIT_MARKED_LINE, key, walk->hashes.text);

    const cJSON *variable, *before = json_get(imported, "variables");
    cJSON_ArrayForEach(variable, walk->variables)
        if (!json_has_string(before, variable->string, variable->valuestring))
            add_variable_edit(comparison, key, variable->string, variable->valuestring);
    cJSON_ArrayForEach(variable, before)
        if (json_get(walk->variables, variable->string) == NULL)
            add_variable_edit(comparison, key, variable->string, variable->string);
}

/* A hash or a key has at most as many digits as an id has bytes. */
static struct id id_of_digits(const char *digits)
{
    struct id id = {{0}};
    memcpy(id.bytes, digits, strnlen(digits, sizeof id.bytes));
    return id;
}

static struct cron_present_line describe_present(const cJSON *baseline, const struct walk *walk)
{
    struct cron_present_line line = {.digests = {[CRON_SAME_TEXT] = id_of_digits(walk->hashes.text),
                                                 [CRON_SAME_COMMAND] = id_of_digits(walk->hashes.command),
                                                 [CRON_SAME_SCHEDULE] = id_of_digits(walk->hashes.schedule)}};
    memcpy(line.variables.bytes, &walk->variables_hash, sizeof walk->variables_hash);
    if (walk->line->is_marked)
        line.marker = id_of_digits(walk->line->key);

    const cJSON *text;
    cJSON_ArrayForEach(text, json_get(baseline, "of_cron"))
        line.was_of_cron |= cJSON_IsString(text) && strcmp(text->valuestring, walk->hashes.text) == 0;
    return line;
}

static struct cron_marked_line describe_imported(const cJSON *line)
{
    return (struct cron_marked_line){.marker = id_of_digits(line->string),
                                     .digests = {[CRON_SAME_TEXT] = id_of_digits(json_get_text(line, "text")),
                                                 [CRON_SAME_COMMAND] = id_of_digits(json_get_text(line, "command")),
                                                 [CRON_SAME_SCHEDULE] = id_of_digits(json_get_text(line, "schedule"))}};
}

/* Adds the edits at the marked lines. `known` is in the order of the baseline, and `present` in that of a walk. */
static void add_edits_of_marked(struct comparison *comparison, const struct moved_lines *lines,
                                const struct cron_marked_line *known, const struct cron_present_line *present)
{
    auto_walk struct walk walk = walk_begin(lines);
    for (; walk_next(&walk); present++) {
        const struct cron_marked_line *found = known;
        const cJSON *imported =
            walk.line->is_marked ? cJSON_GetArrayItem(json_get(comparison->baseline, "lines"), 0) : NULL;
        for (; imported != NULL && found->marked != present; imported = imported->next)
            found++;
        if (imported != NULL)
            compare_marked_line(comparison, imported, found->is_edited, &walk);
    }
    comparison->lacks_memory |= walk.lacks_memory;
}

/* Returns EDIT_KIND_COUNT for a line that only its job runs. */
static enum edit_kind kind_of(const struct cron_marked_line *line)
{
    if (line->copy != NULL)
        return EDIT_LINE_IS_BACK;
    if (line->marked != NULL)
        return EDIT_KIND_COUNT;
    return line->successor != NULL ? EDIT_LINE_REPLACED : EDIT_LINE_DELETED;
}

cJSON *baseline_find_edits(const cJSON *baseline, const struct moved_lines *lines)
{
    const cJSON *imported, *all = json_get(baseline, "lines");
    auto_free struct cron_marked_line *known = calloc((size_t)cJSON_GetArraySize(all) + 1, sizeof *known);
    auto_free struct cron_present_line *present = calloc(lines->count + 1, sizeof *present);
    if (known == NULL || present == NULL)
        return NULL;

    size_t known_count = 0, count = 0;
    auto_walk struct walk walk = walk_begin(lines);
    cJSON_ArrayForEach(imported, all)
        known[known_count++] = describe_imported(imported);
    while (walk_next(&walk))
        present[count++] = describe_present(baseline, &walk);
    cron_find_edits(known, known_count, present, count);

    struct comparison comparison = {
        .baseline = baseline, .edits = cJSON_CreateArray(), .lacks_memory = walk.lacks_memory};
    add_edits_of_marked(&comparison, lines, known, present);
    for (enum edit_kind kind = EDIT_LINE_IS_BACK; kind <= EDIT_LINE_DELETED; kind++) {
        const struct cron_marked_line *line = known;
        cJSON_ArrayForEach(imported, all)
            if (kind_of(line++) == kind)
                add_edit(&comparison, kind, imported->string, kind == EDIT_LINE_IS_BACK ? "back" : "gone");
    }

    if (!comparison.lacks_memory)
        return comparison.edits;
    cJSON_Delete(comparison.edits);
    return NULL;
}
