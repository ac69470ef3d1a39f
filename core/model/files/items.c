/* Finds the items in the text of a file. */
#include "model/files/items.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/base/cleanup.h"
#include "lib/base/encoding.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/base/scalar.h"
#include "lib/crontab/syntax.h"
#include "lib/shell/command_uses.h"
#include "model/files/json.h"
#include "model/ofelia/ini.h"

enum { ARENA_VALUES_MIN = 100000 };

/* Writes "file:line", or "file" if the line is unknown. */
static void place_of(const char *file, const cJSON *value, char *out, size_t out_size)
{
    uint32_t line = yaml_line_of(value);
    if (line > 0)
        (void)snprintf(out, out_size, "%s:%u", file, line);
    else
        (void)snprintf(out, out_size, "%s", file);
}

/* NULL: out of memory. */
static char *make_label(const char *place, enum kind kind, const char *name)
{
    char label[MANIFEST_LABEL_SIZE];
    if (name == NULL)
        return strdup(place);
    (void)snprintf(label, sizeof label, "%s: %s \"%.128s\"", place, kinds[kind].noun, name);
    return strdup(label);
}

static enum status add_item(struct manifest *manifest, enum kind kind, const char *file, cJSON *json, struct error *err)
{
    char place[MANIFEST_LABEL_SIZE / 2];
    cJSON *written = json_get(json, "name");
    if (written != NULL && !scalar_make_text(written)) /* a name such as 2024 */
        return error_no_memory(err);
    scalar_make_bool(json_get(json, "enabled"));
    const char *name = json_get_string(json, "name");
    place_of(file, json, place, sizeof place);
    if (!cJSON_IsObject(json))
        return error_set(err, STATUS_MALFORMED, "%s: a %s is an object (name: ...%s), not %s", place, kinds[kind].noun,
                         kind == KIND_JOB ? ", schedule: ..." : "", cJSON_IsArray(json) ? "a list" : "a single value");
    if (manifest->count == MANIFEST_JOBS_MAX)
        return error_set(err, STATUS_TOO_LARGE, "%s: more than %d jobs", place, MANIFEST_JOBS_MAX);
    if (json_weight_of(json).values > MANIFEST_ITEM_VALUES_MAX)
        return error_set(err, STATUS_TOO_LARGE, "%s: a %s has more than %d values", place, kinds[kind].noun,
                         MANIFEST_ITEM_VALUES_MAX);
    if (!ARRAY_RESERVE(&manifest->items, &manifest->capacity, manifest->count + 1))
        return error_no_memory(err);
    char *label = make_label(place, kind, name);
    if (label == NULL)
        return error_no_memory(err);
    manifest->items[manifest->count++] =
        (struct manifest_item){.kind = kind, .json = json, .file = file, .label = label};
    return STATUS_OK;
}

static enum status add_list(struct manifest *manifest, enum kind kind, const char *file, const cJSON *list,
                            struct error *err)
{
    cJSON *json;
    enum status status = STATUS_OK;
    cJSON_ArrayForEach(json, list) {
        status = add_item(manifest, kind, file, json, err);
        if (status != STATUS_OK)
            break;
    }
    return status;
}

/* KIND_IN_FILES: it is the name of no list. */
static enum kind kind_of_list(const char *name)
{
    enum kind kind = 0;
    while (kind < KIND_IN_FILES && strcmp(kinds[kind].list, name) != 0)
        kind++;
    return kind;
}

/* `job export` prints an object with lists, and `job list -o yaml` one with `jobs`, which may also have next_cursor. */
static enum status add_envelope(struct manifest *manifest, const char *file, const cJSON *object, struct error *err)
{
    char place[MANIFEST_LABEL_SIZE / 2];
    const cJSON *member;
    place_of(file, object, place, sizeof place);
    cJSON_ArrayForEach(member, object) {
        enum kind kind = kind_of_list(member->string);
        if (kind == KIND_IN_FILES && strcmp(member->string, "next_cursor") == 0)
            continue;
        if (kind == KIND_IN_FILES)
            return error_set(
                err, STATUS_MALFORMED,
                "%s: unexpected key \"%s\" beside lists of jobs, calendars, locks, variables, notifiers or teams%s",
                place, member->string, cJSON_IsObject(member) ? "; " YAML_SHARED_ADVICE : "");
        if (!cJSON_IsArray(member) && !cJSON_IsNull(member)) /* "locks:" without members is null in YAML */
            return error_set(err, STATUS_MALFORMED, "%s: \"%s\" is a list of %s", place, member->string,
                             kinds[kind].list);
        enum status status = add_list(manifest, kind, file, member, err);
        if (status != STATUS_OK)
            return status;
    }
    return STATUS_OK;
}

/* A job has `locks`, too, so a name decides. */
static bool is_envelope(const cJSON *document)
{
    const cJSON *member;
    if (json_get(document, "jobs") != NULL)
        return true;
    if (json_get(document, "name") != NULL)
        return false;
    cJSON_ArrayForEach(member, document)
        if (kind_of_list(member->string) != KIND_IN_FILES &&
            (cJSON_IsObject(cJSON_GetArrayItem(member, 0)) || (cJSON_IsArray(member) && member->child == NULL)))
            return true;
    return false;
}

static enum status add_document(struct manifest *manifest, const char *file, cJSON *document, struct error *err)
{
    if (cJSON_IsArray(document))
        return add_list(manifest, manifest->plain, file, document, err);
    if (cJSON_IsObject(document) && is_envelope(document))
        return add_envelope(manifest, file, document, err);
    return add_item(manifest, manifest->plain, file, document, err);
}

/* --- from text --- */

static bool ends_in(const char *text, const char *end)
{
    size_t size = strlen(text), end_size = strlen(end);
    return size >= end_size && strcmp(text + size - end_size, end) == 0;
}

static bool is_lines_name(const char *label)
{
    return ends_in(label, ".ndjson") || ends_in(label, ".jsonl");
}

/* JSON is not quite a subset of YAML (tabs, \uD83D\uDE00), so JSON is parsed as JSON. */
static bool looks_like_json(const char *text, size_t size, const char *label)
{
    size_t at = 0;
    while (at < size && (text[at] == ' ' || text[at] == '\t' || text[at] == '\n' || text[at] == '\r'))
        at++;
    return at < size && (ends_in(label, ".json") || is_lines_name(label) || text[at] == '{' || text[at] == '[');
}

static enum status parse_json(const char *text, size_t size, const char *label, cJSON **ret, struct error *err)
{
    cJSON *json, *documents;
    if (is_lines_name(label) || json_lines_detect(text, size))
        return json_lines_parse(text, size, label, ret, err);
    if (json_parse(text, size, &json, err) != STATUS_OK)
        return error_wrap(err, "%s", label);
    documents = cJSON_CreateArray();
    if (documents != NULL && cJSON_AddItemToArray(documents, json)) {
        *ret = documents;
        return STATUS_OK;
    }
    cJSON_Delete(documents);
    cJSON_Delete(json);
    return error_no_memory(err);
}

/* A large tree gets an arena, which manifest_deinit frees. */
static enum status parse_bounded_json(struct manifest *manifest, const struct file_text *file, cJSON **ret,
                                      struct error *err)
{
    const char *text = file->text, *label = file->label;
    const size_t size = file->size;
    const bool is_request = file->use == YAML_JOBS_IN_REQUEST;
    const struct json_size found = json_size_of_text(text, size);
    if (is_request && found.values > YAML_REQUEST_NODES_MAX)
        return error_set(err, STATUS_TOO_LARGE, "%s: more than %d values in one file", label, YAML_REQUEST_NODES_MAX);
    if (found.values > MANIFEST_JSON_VALUES_MAX)
        return error_set(err, STATUS_TOO_LARGE, "%s: more than %d values in one file; split it, -f takes several",
                         label, MANIFEST_JSON_VALUES_MAX);
    if (found.members > JSON_MEMBERS_MAX)
        return error_set(err, STATUS_TOO_LARGE, "%s: an object has at most %d members", label, JSON_MEMBERS_MAX);

    /* An arena replaces cJSON's allocator for all threads, so a node must never use one. */
    if (is_request || found.values < ARENA_VALUES_MIN)
        return parse_json(text, size, label, ret, err);
    struct json_arena *arena = json_arena_begin(manifest->arena, found.values, size);
    if (arena == NULL)
        return error_no_memory(err);
    const enum status status = parse_json(text, size, label, ret, err);
    json_arena_end();
    manifest->arena = status == STATUS_OK ? arena : json_arena_free(arena);
    return status;
}

static enum status parse_text(struct manifest *manifest, const struct file_text *file, cJSON **ret, struct error *err)
{
    const char *text = file->text, *label = file->label;
    const size_t size = file->size;
    if (!looks_like_json(text, size, label))
        return yaml_file_to_json(file, ret, err);

    const enum status status = parse_bounded_json(manifest, file, ret, err);
    if (status == STATUS_OK) {
        const bool needs_lines = manifest->report != NULL && !is_lines_name(label) && !json_lines_detect(text, size);
        if (needs_lines)
            json_set_lines(cJSON_GetArrayItem(*ret, 0), text, size, 1);
        return STATUS_OK;
    }

    if (status == STATUS_MALFORMED && text[0] == '`')
        return error_set(err, status, "%s begins with a Markdown fence; remove the lines with ```", label);
    if (status == STATUS_MALFORMED && (text[0] == '/' || text[0] == '#'))
        return error_set(
            err, status,
            "%s begins with a comment, which JSON does not allow; remove it, or if it is YAML, name it .yaml", label);
    const bool is_misnamed = ends_in(label, ".json") && !looks_like_json(text, size, "");
    if (status == STATUS_MALFORMED && is_misnamed)
        return error_set(err, status, "%s does not begin with { or [, as JSON does; if it is YAML, name it .yaml",
                         label);
    const bool is_named_json = ends_in(label, ".json") || is_lines_name(label);
    if (status == STATUS_NO_MEMORY || is_named_json)
        return status;

    /* YAML's flow style also begins with a brace. If the text is neither, the error of JSON stays. */
    struct error of_yaml;
    const enum status as_yaml = yaml_file_to_json(file, ret, &of_yaml);
    return as_yaml == STATUS_OK ? STATUS_OK : status;
}

static void warn_of_next_page(const struct file_text *file, const cJSON *document)
{
    static const struct yaml_fault warning = {
        .warning = "file_incomplete",
        .key = "",
        .sentence = "next_cursor shows that this is only one page of a list; chronosctl job export writes all jobs"};
    if (file->warn != NULL && json_get_text(document, "next_cursor")[0] != '\0')
        file->warn(file, &warning);
}

static enum status parse_items(struct manifest *manifest, const struct file_text *file, struct error *err)
{
    const char *label = file->label;
    const size_t before = manifest->count;
    struct bytes content;
    const char *problem = text_of_file((struct bytes){file->text, file->size}, &content);
    if (problem != NULL)
        return error_set(err, STATUS_MALFORMED, "%s: %s", label, problem);
    if (manifest->files == NULL)
        manifest->files = cJSON_CreateArray();
    if (manifest->files == NULL)
        return error_no_memory(err);

    struct file_text unmarked = *file;
    unmarked.text = content.data;
    unmarked.size = content.size;

    cJSON *documents = NULL, *document;
    TRY(parse_text(manifest, &unmarked, &documents, err));
    if (!cJSON_AddItemToArray(manifest->files, documents)) {
        cJSON_Delete(documents);
        return error_no_memory(err);
    }

    cJSON_ArrayForEach(document, documents) {
        TRY(add_document(manifest, label, document, err));
        if (document->next == NULL)
            warn_of_next_page(file, document);
    }

    const bool has_list = cJSON_IsArray(json_get(cJSON_GetArrayItem(documents, 0), "jobs"));
    const bool is_one_of_many = manifest->is_in_directory && file->size > 0; /* a failed redirection leaves 0 bytes */
    return manifest->count > before || is_one_of_many || (has_list && manifest->may_be_empty)
               ? STATUS_OK
               : error_set(err, STATUS_MALFORMED, "%s: there is no %s in it", label, kinds[manifest->plain].noun);
}

/* Whether the first line after comments and variables begins with a schedule. */
static bool looks_like_crontab(struct bytes text)
{
    const char *at = text.data, *end = at + text.size;
    while (at < end) {
        const char *newline = memchr(at, '\n', (size_t)(end - at));
        const size_t size = (size_t)((newline != NULL ? newline : end) - at);
        char copy[256] = "";
        memcpy(copy, at, size < sizeof copy ? size : sizeof copy - 1);
        at += size + (newline != NULL);

        const char *line = copy + strspn(copy, " \t\r");
        const char *after_name = line + strcspn(line, " \t=:");
        const bool is_skipped = *line == '\0' || *line == '#' || after_name[strspn(after_name, " \t")] == '=';
        if (is_skipped)
            continue;

        auto_cron_syntax struct cron_syntax syntax;
        if (!cron_syntax_read(CRON_DIALECT_CRON, NULL, "", (struct bytes){line, strlen(line)}, &syntax))
            return false;
        return syntax.kind == CRON_SYNTAX_ENTRY || *line == '@'; /* No YAML begins with @reboot or @every. */
    }
    return false;
}

/* The advice has a pipe, so that it overwrites no file. */
static enum status refuse_crontab(const struct file_text *file, struct error *err)
{
    auto_buffer struct buffer name = {.limit = ERROR_MESSAGE_SIZE};
    if (strcmp(file->label, "standard input") == 0)
        buffer_append_char(&name, '-');
    else if (file->use != YAML_JOBS_IN_REQUEST)
        command_append_quoted(&name, file->label);

    const bool has_name = name.size > 0 && name.failed == STATUS_OK;
    return error_set(err, STATUS_MALFORMED,
                     "%s: this is a crontab; convert and import it with `chronosctl migrate crontab %s | "
                     "chronosctl job import --on-conflict rename -f -`, and then remove its lines from cron",
                     file->label, has_name ? name.data : "FILE");
}

enum status manifest_parse(struct manifest *manifest, const struct file_text *file, struct error *err)
{
    /* This comes first, because a line with ": " in its command is valid YAML. */
    const bool may_be_crontab = manifest->plain == KIND_JOB && file->size > 0;
    if (may_be_crontab && looks_like_crontab(text_without_mark(file->text, file->size)))
        return refuse_crontab(file, err);

    const char *advice = ofelia_ini_advice((struct bytes){file->text, file->size});
    if (advice != NULL)
        return error_set(err, STATUS_MALFORMED, "%s: %s", file->label, advice);
    return parse_items(manifest, file, err);
}

void manifest_deinit(struct manifest *manifest)
{
    for (int kind = 0; kind < KIND_IN_FILES; kind++)
        map_deinit(&manifest->names[kind]);
    cJSON_Delete(manifest->files);
    cJSON_Delete(manifest->paths);
    while (manifest->arena != NULL)
        manifest->arena = json_arena_free(manifest->arena);
    for (size_t i = 0; i < manifest->count; i++) {
        free(manifest->items[i].label);
        free(manifest->items[i].cycle);
    }
    free(manifest->items);
    *manifest = (struct manifest){.files = NULL};
}
