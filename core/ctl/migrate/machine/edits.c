#include "ctl/migrate/machine/edits.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "lib/base/cleanup.h"
#include "lib/base/codec.h"
#include "lib/base/json_get.h"
#include "lib/crontab/reader/line.h"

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
    if (!crontab_read_variable(line, CRON_DIALECT_LENIENT, &name, &value))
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

/* A line that cron runs now. */
struct active_line {
    struct line_hashes hashes;
    uint64_t variables_hash;
    bool is_matched; /* it is the copy or the successor of an imported line */
};

struct comparison {
    const cJSON *baseline;
    cJSON *marked; /* for the key of each imported line that has its marker, the hash of its variables */
    struct active_line *active;
    size_t active_count;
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

static void compare_marked_line(struct comparison *comparison, const struct walk *walk)
{
    const char *key = walk->line->key;
    const cJSON *imported = json_get(json_get(comparison->baseline, "lines"), key);
    if (imported == NULL || json_get(comparison->marked, key) != NULL)
        return;

    char variables_hash[HASH_TEXT_SIZE];
    format_hash(walk->variables_hash, variables_hash);
    comparison->lacks_memory |= cJSON_AddStringToObject(comparison->marked, key, variables_hash) == NULL;
    if (!json_has_string(imported, "text", walk->hashes.text))
        add_edit(comparison, EDIT_MARKED_LINE, key, walk->hashes.text);

    const cJSON *variable, *before = json_get(imported, "variables");
    cJSON_ArrayForEach(variable, walk->variables)
        if (!json_has_string(before, variable->string, variable->valuestring))
            add_variable_edit(comparison, key, variable->string, variable->valuestring);
    cJSON_ArrayForEach(variable, before)
        if (json_get(walk->variables, variable->string) == NULL)
            add_variable_edit(comparison, key, variable->string, variable->string);
}

/* Beside a marked line, an equal line under other variables does other work, so it is a new line. */
static bool match_active_copy(struct comparison *comparison, const cJSON *imported)
{
    const char *variables_of_marked = json_get_string(comparison->marked, imported->string);
    for (struct active_line *line = comparison->active; line < comparison->active + comparison->active_count; line++) {
        if (line->is_matched || !json_has_string(imported, "text", line->hashes.text))
            continue;

        char variables_hash[HASH_TEXT_SIZE];
        format_hash(line->variables_hash, variables_hash);
        line->is_matched = variables_of_marked == NULL || strcmp(variables_of_marked, variables_hash) == 0;
        if (line->is_matched)
            return true;
    }
    return false;
}

static bool was_of_cron(const struct comparison *comparison, const struct active_line *line)
{
    const cJSON *text;
    cJSON_ArrayForEach(text, json_get(comparison->baseline, "of_cron"))
        if (cJSON_IsString(text) && strcmp(text->valuestring, line->hashes.text) == 0)
            return true;
    return false;
}

/* What a new line shares with the line that it succeeds; from the surest sign. */
enum likeness { SAME_COMMAND, SAME_SCHEDULE, ANY_LINE, LIKENESS_COUNT };

static bool match_successor(struct comparison *comparison, const cJSON *imported, enum likeness likeness)
{
    for (struct active_line *line = comparison->active; line < comparison->active + comparison->active_count; line++) {
        if (likeness == SAME_COMMAND && !json_has_string(imported, "command", line->hashes.command))
            continue;
        if (likeness == SAME_SCHEDULE && !json_has_string(imported, "schedule", line->hashes.schedule))
            continue;
        if (line->is_matched || was_of_cron(comparison, line))
            continue;

        line->is_matched = true;
        return true;
    }
    return false;
}

/* `gone` has the keys of the lines. A new line succeeds at most one of them. */
static void compare_gone_lines(struct comparison *comparison, cJSON *gone)
{
    const cJSON *lines = json_get(comparison->baseline, "lines");
    for (enum likeness likeness = 0; likeness < LIKENESS_COUNT; likeness++)
        for (cJSON *key = cJSON_GetArrayItem(gone, 0), *next = NULL; key != NULL; key = next) {
            next = key->next;
            if (!match_successor(comparison, json_get(lines, key->string), likeness))
                continue;

            add_edit(comparison, EDIT_LINE_REPLACED, key->string, "gone");
            cJSON_Delete(cJSON_DetachItemViaPointer(gone, key));
        }

    const cJSON *key;
    cJSON_ArrayForEach(key, gone)
        add_edit(comparison, EDIT_LINE_DELETED, key->string, "gone");
}

/* Of several equal lines, those that have lost their marker are the first to be back. */
static void compare_active_lines(struct comparison *comparison)
{
    const cJSON *imported, *lines = json_get(comparison->baseline, "lines");
    auto_json cJSON *gone = cJSON_CreateObject();
    cJSON_ArrayForEach(imported, lines) {
        if (json_get(comparison->marked, imported->string) != NULL)
            continue;
        if (match_active_copy(comparison, imported))
            add_edit(comparison, EDIT_LINE_IS_BACK, imported->string, "back");
        else
            comparison->lacks_memory |= cJSON_AddTrueToObject(gone, imported->string) == NULL;
    }

    cJSON_ArrayForEach(imported, lines)
        if (json_get(comparison->marked, imported->string) != NULL && match_active_copy(comparison, imported))
            add_edit(comparison, EDIT_LINE_IS_BACK, imported->string, "back");

    compare_gone_lines(comparison, gone);
}

cJSON *baseline_find_edits(const cJSON *baseline, const struct moved_lines *lines)
{
    auto_json cJSON *marked = cJSON_CreateObject();
    auto_free struct active_line *active = calloc(lines->count + 1, sizeof *active);
    if (marked == NULL || active == NULL)
        return NULL;

    struct comparison comparison = {
        .baseline = baseline, .marked = marked, .active = active, .edits = cJSON_CreateArray()};
    auto_walk struct walk walk = walk_begin(lines);
    while (walk_next(&walk)) {
        if (walk.line->is_marked) {
            compare_marked_line(&comparison, &walk);
            continue;
        }

        struct active_line *line = &active[comparison.active_count++];
        line->hashes = walk.hashes;
        line->variables_hash = walk.variables_hash;
    }
    compare_active_lines(&comparison);

    if (!comparison.lacks_memory && !walk.lacks_memory)
        return comparison.edits;
    cJSON_Delete(comparison.edits);
    return NULL;
}
