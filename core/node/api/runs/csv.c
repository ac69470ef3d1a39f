#include "node/api/runs/csv.h"

#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/text/safe.h"

#define RUN_COLUMNS                                                                                                    \
    "id", "job_id", "job_name", "job_version", "scheduled_time", "trigger", "status", "reason", "node_id",             \
        "started_at", "completed_at", "duration_ms", "attempts", "exit_code", "status_code", "error"

const char *const *run_csv_columns(bool with_params)
{
    static const char *const usual[] = {RUN_COLUMNS, NULL};
    static const char *const wide[] = {RUN_COLUMNS, "params", NULL};
    return with_params ? wide : usual;
}

void csv_header(const char *const *columns, struct buffer *out)
{
    for (int i = 0; columns[i] != NULL; i++) {
        buffer_append_string(out, i > 0 ? "," : "");
        buffer_append_string(out, columns[i]);
    }
    buffer_append_string(out, "\r\n");
}

/* The signs that begin a formula, also as wide characters, which some editions of Excel accept. */
static bool begins_formula(const char *at)
{
    static const char *const wide[] = {"\xef\xbc\x9d", "\xef\xbc\x8b", "\xef\xbc\x8d", "\xef\xbc\xa0"};
    if (*at == '=' || *at == '+' || *at == '-' || *at == '@')
        return true;
    for (size_t i = 0; i < sizeof wide / sizeof wide[0]; i++)
        if (strncmp(at, wide[i], strlen(wide[i])) == 0)
            return true;
    return false;
}

/* Where the decimal sign is a comma, Excel splits lines at semicolons, also inside of a quoted cell that it did not see
 * begin. So every place behind a possible separator counts as the beginning of a cell. */
static bool is_separator(char c)
{
    return c == ',' || c == ';' || c == '|' || c == '\t' || c == '\n' || c == '\r';
}

/* Bytes of the control character here; 0: it is none. */
static size_t control_size(const char *at)
{
    const unsigned char first = (unsigned char)at[0], second = (unsigned char)(first != 0 ? at[1] : 0);
    if (first == 0xc2 && second >= 0x80 && second < 0xa0)
        return 2; /* U+0080 to U+009F, which affect terminals */
    return first < 0x20 || first == 0x7f ? 1 : 0;
}

/* Bytes of the character here that reorders or breaks the line; 0: it is none. */
static size_t reordering_size(const char *at)
{
    const size_t size = utf8_sequence_size(at, strnlen(at, 4));
    return size > 1 && control_size(at) == 0 && text_is_unsafe(text_code(at, size)) ? size : 0;
}

static void append_text(struct buffer *out, const char *text)
{
    bool is_first = true; /* of a cell, apart from spaces and quotes */
    buffer_append_char(out, '"');
    for (const char *at = text; *at != '\0'; at++) {
        const size_t control = control_size(at), reordering = reordering_size(at);
        if (is_first && begins_formula(at))
            buffer_append_char(out, '\'');
        if (is_separator(*at))
            is_first = true;
        else if (*at != ' ' && *at != '"' && control == 0)
            is_first = false;
        if (*at == '"')
            buffer_append_char(out, '"');
        if (reordering > 0)
            text_append_safe(out, at, reordering, TEXT_ONE_LINE);
        else
            buffer_append_char(out, control > 0 ? ' ' : *at);
        at += reordering > 0 ? reordering - 1 : control > 1;
    }
    buffer_append_char(out, '"');
}

/* Words of Chronos need no quotes. */
static bool is_plain(const char *text)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.:-";
    return strspn(text, allowed) == strlen(text) && !begins_formula(text);
}

/* Appends an object as one cell: "region=eu, rows=9". */
static void append_pairs(struct buffer *out, const cJSON *object)
{
    auto_buffer struct buffer text = {.limit = out->limit};
    const cJSON *member;
    cJSON_ArrayForEach(member, object) {
        buffer_appendf(&text, "%s%s=", text.size > 0 ? ", " : "", member->string);
        if (cJSON_IsString(member))
            buffer_append_string(&text, member->valuestring);
        else
            json_print(&text, member);
    }

    if (text.failed != STATUS_OK)
        out->failed = text.failed;
    else if (text.size > 0)
        append_text(out, text.data);
}

static void append_cell(struct buffer *out, const cJSON *value)
{
    if (cJSON_IsArray(value)) /* attempts: the number of the newest one */
        value = json_get(cJSON_GetArrayItem(value, cJSON_GetArraySize(value) - 1), "attempt");
    if (cJSON_IsNumber(value))
        buffer_append_int(out, (int64_t)value->valuedouble);
    else if (cJSON_IsString(value) && is_plain(value->valuestring))
        buffer_append_string(out, value->valuestring);
    else if (cJSON_IsString(value))
        append_text(out, value->valuestring);
    else if (cJSON_IsObject(value))
        append_pairs(out, value);
}

enum status csv_append(const char *const *columns, struct bytes json, struct buffer *out, struct error *err)
{
    cJSON *run = NULL;
    enum status status = json_parse(json.data, json.size, &run, err);
    for (int i = 0; columns[i] != NULL && status == STATUS_OK; i++) {
        buffer_append_string(out, i > 0 ? "," : "");
        append_cell(out, json_get(run, columns[i]));
    }
    buffer_append_string(out, "\r\n");
    cJSON_Delete(run);
    return status;
}
