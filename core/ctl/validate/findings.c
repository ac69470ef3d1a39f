#include "ctl/validate/findings.h"

#include <stdlib.h>
#include <string.h>

#include "ctl/terminal/text.h"
#include "lib/base/json_get.h"

void findings_deinit(struct findings *findings)
{
    while (findings->count > 0)
        cJSON_Delete(findings->items[--findings->count].json);
}

/* --- collecting --- */

/* Leaves out an empty text. */
static void add_text(struct findings *findings, cJSON *json, const char *key, const char *text)
{
    findings->no_memory |= text[0] != '\0' && cJSON_AddStringToObject(json, key, text) == NULL;
}

/* NULL: it is only counted. */
static cJSON *begin_finding(struct findings *findings, enum finding_level level, const char *file, uint32_t line)
{
    static const char *const names[FINDING_LEVELS] = {"error", "warning", "note"};
    if (findings->of_level[level]++ >= FINDINGS_MAX)
        return NULL;
    cJSON *json = cJSON_CreateObject();
    findings->items[findings->count] = (struct finding){json, findings->count};
    findings->count++;
    add_text(findings, json, "level", names[level]);
    add_text(findings, json, "file", file);
    findings->no_memory |= line > 0 && cJSON_AddNumberToObject(json, "line", line) == NULL;
    return json;
}

void findings_add(struct findings *findings, enum finding_level level, const struct manifest_item *item, uint32_t line,
                  const struct warning *facts, const char *message)
{
    findings->advice_count += facts->is_advice;
    cJSON *json = begin_finding(findings, level, item->file, line);
    if (json == NULL)
        return;
    add_text(findings, json, "kind", kinds[item->kind].noun);
    add_text(findings, json, "name", json_get_text(item->json, "name"));
    add_text(findings, json, "field", facts->field);
    add_text(findings, json, "message", message);
    add_text(findings, json, "code", facts->code);

    if (facts->subject.kind != NULL) {
        cJSON *subject = cJSON_AddObjectToObject(json, "subject");
        add_text(findings, subject, "kind", facts->subject.kind);
        add_text(findings, subject, "name", facts->subject.name);
    }
    if (facts->fix != NULL)
        add_text(findings, json, "fix", facts->fix);
    if (facts->is_advice)
        findings->no_memory |= cJSON_AddTrueToObject(json, "advice") == NULL;
}

static void add_column(struct findings *findings, cJSON *json, int64_t column)
{
    if (column > 0)
        findings->no_memory |= cJSON_AddNumberToObject(json, "column", (double)column) == NULL;
}

void findings_add_file_warning(struct findings *findings, const cJSON *warning)
{
    const uint32_t line = (uint32_t)json_get_int(warning, "line", 0);
    cJSON *json = begin_finding(findings, FINDING_WARNING, json_get_text(warning, "file"), line);
    if (json == NULL)
        return;

    add_column(findings, json, json_get_int(warning, "column", 0));
    add_text(findings, json, "message", json_get_text(warning, "message"));
    add_text(findings, json, "code", json_get_text(warning, "code"));
}

/* Takes `front` and the number behind it; 0: they are not there. */
static uint32_t take_number(const char **text, const char *front)
{
    const size_t size = strlen(front);
    char *end;
    if (strncmp(*text, front, size) != 0 || (*text)[size] < '1' || (*text)[size] > '9')
        return 0;
    const uint32_t number = (uint32_t)strtoul(*text + size, &end, 10);
    *text = end;
    return number;
}

static bool take_text(const char **text, const char *front)
{
    const bool is_there = strncmp(*text, front, strlen(front)) == 0;
    *text += is_there ? strlen(front) : 0;
    return is_there;
}

void findings_add_file_error(struct findings *findings, const char *file, const struct error *err)
{
    static const char *const before_column[] = {":", ", column ", ": column "};
    const char *name = strcmp(file, "-") == 0 ? "standard input" : file;
    const char *rest = err->message;
    const bool has_place = take_text(&rest, name) && *rest == ':';
    uint32_t line = has_place ? take_number(&rest, ":") : 0;
    if (has_place && line == 0)
        line = take_number(&rest, ": line "); /* of JSON */
    uint32_t column = 0;
    for (size_t i = 0; i < sizeof before_column / sizeof *before_column && line > 0 && column == 0; i++)
        column = take_number(&rest, before_column[i]);
    cJSON *json = begin_finding(findings, FINDING_ERROR, name, line);
    if (!has_place || !take_text(&rest, ": "))
        rest = err->message;
    if (json != NULL) {
        add_column(findings, json, column);
        add_text(findings, json, "message", rest);
        add_text(findings, json, "code", "file_unreadable");
    }
}

/* --- showing --- */

static int compare_findings(const void *first, const void *second)
{
    const struct finding *a = first, *b = second;
    const int files = strcmp(json_get_text(a->json, "file"), json_get_text(b->json, "file"));
    const int64_t lines = json_get_int(a->json, "line", 0) - json_get_int(b->json, "line", 0);
    return files != 0 ? files : lines != 0 ? (int)lines : (int)a->index - (int)b->index;
}

static void append_safe(struct buffer *out, const char *text)
{
    text_append_safe(out, text, strlen(text), TEXT_ONE_LINE);
}

/* As compilers write it, so that editors and CI systems find the line. */
static void append_finding(struct buffer *out, const cJSON *json)
{
    static const char *const numbers[] = {"line", "column"};
    append_safe(out, json_get_text(json, "file"));
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++)
        if (json_get(json, numbers[i]) != NULL)
            buffer_appendf(out, ":%d", (int)json_get_int(json, numbers[i], 0));
    buffer_appendf(out, ": %s: ", json_get_text(json, "level"));
    if (json_get(json, "kind") != NULL) {
        buffer_appendf(out, "%s \"", json_get_text(json, "kind"));
        append_safe(out, json_get_text(json, "name"));
        buffer_append_string(out, "\": ");
    }
    if (json_get(json, "field") != NULL) {
        append_safe(out, json_get_text(json, "field") + 1);
        buffer_append_string(out, ": ");
    }
    append_safe(out, json_get_text(json, "message"));
    buffer_append_char(out, '\n');
}

static void append_count(struct buffer *out, const char *before, size_t count, const char *noun)
{
    buffer_appendf(out, "%s%zu %s%s", before, count, noun, count == 1 ? "" : "s");
}

static void append_all(const struct findings *findings, size_t document_count, struct buffer *out)
{
    const uint32_t errors = findings->of_level[FINDING_ERROR], warnings = findings->of_level[FINDING_WARNING];
    for (uint32_t i = 0; i < findings->count; i++)
        append_finding(out, findings->items[i].json);
    append_count(out, "", document_count, "document");
    append_count(out, ": ", errors, "error");
    append_count(out, ", ", warnings - findings->advice_count, "warning");
    if (findings->advice_count > 0) {
        append_count(out, ", ", findings->advice_count, "piece");
        buffer_append_string(out, " of advice");
    }
    const uint32_t notes = findings->of_level[FINDING_NOTE];
    if (notes > 0)
        append_count(out, ", ", notes, "note");
    if (errors + warnings + notes > findings->count)
        buffer_appendf(out, "; %u are not shown", errors + warnings + notes - findings->count);
    buffer_append_char(out, '\n');
}

static void append_files_with_errors(const struct findings *findings, struct buffer *out)
{
    const char *last = "";
    for (uint32_t i = 0; i < findings->count; i++) {
        const cJSON *json = findings->items[i].json;
        if (!json_has_string(json, "level", "error") || json_has_string(json, "file", last))
            continue;
        append_safe(out, last = json_get_text(json, "file"));
        buffer_append_char(out, '\n');
    }
}

static int show_json(const struct findings *findings, size_t document_count, struct invocation *invocation)
{
    cJSON *answer = cJSON_CreateObject(), *list = NULL;
    bool done =
        cJSON_AddNumberToObject(answer, "documents", (double)document_count) != NULL &&
        cJSON_AddNumberToObject(answer, "errors", findings->of_level[FINDING_ERROR]) != NULL &&
        cJSON_AddNumberToObject(answer, "warnings", findings->of_level[FINDING_WARNING] - findings->advice_count) !=
            NULL &&
        (findings->advice_count == 0 || cJSON_AddNumberToObject(answer, "advice", findings->advice_count) != NULL) &&
        (list = cJSON_AddArrayToObject(answer, "findings")) != NULL;

    /* Scripts take each element of `findings` for an error or a warning. */
    cJSON *notes = findings->of_level[FINDING_NOTE] > 0 ? cJSON_AddArrayToObject(answer, "notes") : NULL;
    for (uint32_t i = 0; done && i < findings->count; i++) {
        cJSON *json = findings->items[i].json;
        done = cJSON_AddItemReferenceToArray(json_has_string(json, "level", "note") ? notes : list, json);
    }
    const int code = done ? invocation_show(invocation, answer) : complain_no_memory();
    cJSON_Delete(answer);
    return code;
}

int findings_show(struct findings *findings, size_t document_count, struct invocation *invocation)
{
    if (findings->no_memory)
        return complain_no_memory();
    if (findings->count > 0)
        qsort(findings->items, findings->count, sizeof *findings->items, compare_findings);
    if (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML)
        return show_json(findings, document_count, invocation);
    if (invocation->format == FORMAT_NAME)
        append_files_with_errors(findings, &invocation->out);
    else
        append_all(findings, document_count, &invocation->out);
    return invocation_print(invocation);
}
