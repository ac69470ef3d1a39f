/* A value loses its double quotes, and ends at ; or # outside of them. Single quotes have no meaning here. Both rules
 * change commands in ways that people overlook, so the reader notes them. */
#include "model/ofelia/ini.h"

#include <ctype.h>
#include <stdio.h>
#include <strings.h>

#include "lib/base/cleanup.h"
#include "lib/base/encoding.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/base/map.h"

#define BLANKS " \t\r"
#define NAME_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"

enum { NAME_SIZE = 64 };

struct reader {
    const char *at;
    unsigned line, value_count;
    cJSON *sections, *section;
    struct map by_heading;
    struct error *err;
};

static enum status refuse(const struct reader *r, const char *cause)
{
    return error_set(r->err, STATUS_MALFORMED, "line %u: %s", r->line, cause);
}

static bool ends_line(char c)
{
    return c == '\0' || strchr("\n;#", c) != NULL;
}

static const char *text_of(const struct buffer *buffer)
{
    return buffer->size > 0 ? buffer->data : "";
}

/* Reads a key or a type in lower case, and the blanks after it. False: there is none, or it is too long. */
static bool take_name(struct reader *r, char out[NAME_SIZE])
{
    const size_t size = strspn(r->at, NAME_CHARACTERS);
    if (size == 0 || size >= NAME_SIZE)
        return false;

    for (size_t i = 0; i < size; i++)
        out[i] = (char)tolower((unsigned char)r->at[i]);
    out[size] = '\0';
    r->at += size + strspn(r->at + size, BLANKS);
    return true;
}

/* Reads a text in double quotes. */
static enum status take_quoted(struct reader *r, struct buffer *out)
{
    static const char escapes[] = "\\\"nt", meanings[] = "\\\"\n\t";
    for (r->at++; *r->at != '"'; r->at++) {
        if (*r->at == '\0' || *r->at == '\n')
            return refuse(r, "a double quote is not closed");
        if (*r->at != '\\') {
            buffer_append_char(out, *r->at);
            continue;
        }

        const char *escape = *++r->at != '\0' ? strchr(escapes, *r->at) : NULL;
        if (escape == NULL)
            return refuse(r, "a backslash between double quotes must be followed by \\, \", n or t");
        buffer_append_char(out, meanings[escape - escapes]);
    }
    r->at++;
    return STATUS_OK;
}

/* --- headings --- */

static enum status enter_section(struct reader *r, const char *type, const char *name)
{
    auto_buffer struct buffer heading = {.limit = (size_t)2 * JOB_DOCUMENT_MAX};
    buffer_appendf(&heading, "%s %s", type, name);
    if (heading.failed)
        return error_no_memory(r->err);
    r->section = map_get(&r->by_heading, heading.data, heading.size);
    if (r->section != NULL)
        return STATUS_OK;
    if (r->by_heading.count == OFELIA_SECTIONS_MAX)
        return error_set(r->err, STATUS_TOO_LARGE, "line %u: a file has at most %d sections", r->line,
                         OFELIA_SECTIONS_MAX);

    r->section = cJSON_CreateObject();
    bool is_whole = cJSON_AddItemToArray(r->sections, r->section);
    is_whole &= cJSON_AddStringToObject(r->section, "type", type) != NULL;
    is_whole &= cJSON_AddStringToObject(r->section, "name", name) != NULL;
    is_whole &= cJSON_AddNumberToObject(r->section, "line", r->line) != NULL;
    is_whole &= cJSON_AddNumberToObject(r->section, "values", 0) != NULL;
    is_whole &= cJSON_AddObjectToObject(r->section, "keys") != NULL;
    is_whole &= cJSON_AddArrayToObject(r->section, "notes") != NULL;
    const cJSON *key = cJSON_AddStringToObject(r->section, "heading", heading.data); /* the map borrows it */
    if (!is_whole || key == NULL)
        return error_no_memory(r->err);
    if (map_put(&r->by_heading, key->valuestring, heading.size, r->section, NULL) != STATUS_OK)
        return error_no_memory(r->err);
    return STATUS_OK;
}

static enum status take_heading(struct reader *r)
{
    static const char form[] = "write a heading such as [job-exec \"NAME\"], on a line of its own";
    char type[NAME_SIZE];
    r->at += 1 + strspn(r->at + 1, BLANKS);
    if (!take_name(r, type))
        return refuse(r, form);

    auto_buffer struct buffer name = {.limit = JOB_DOCUMENT_MAX};
    if (*r->at == '"')
        TRY(take_quoted(r, &name));
    r->at += strspn(r->at, BLANKS);
    if (*r->at != ']' || name.failed)
        return refuse(r, form);

    r->at += 1 + strspn(r->at + 1, BLANKS);
    if (!ends_line(*r->at))
        return refuse(r, form);
    return enter_section(r, type, text_of(&name));
}

/* --- values --- */

struct value {
    struct buffer text;
    bool loses_quotes; /* a part in double quotes has a blank, and is not the whole value */
    bool is_cut;       /* a comment begins directly after the value, or between single quotes */
};

/* Reads a backslash outside of quotes, which continues the line or escapes a double quote. */
static enum status take_backslash(struct reader *r, struct buffer *out)
{
    r->at += r->at[1] == '\r' ? 2 : 1;
    if (*r->at == '"')
        buffer_append_char(out, '"');
    else if (*r->at == '\n')
        r->line++;
    else
        return refuse(r, "a backslash must be followed by a double quote or the end of the line");
    r->at++;
    return STATUS_OK;
}

static enum status take_value(struct reader *r, struct value *value)
{
    struct buffer *text = &value->text;
    size_t size = 0, spaced_size = 0; /* without blanks at the end; of the last quoted part that has a blank */
    bool is_in_single_quotes = false;
    while (!ends_line(*r->at)) {
        const size_t before = text->size;
        const char c = *r->at;
        if (c == '"')
            TRY(take_quoted(r, text));
        else if (c == '\\')
            TRY(take_backslash(r, text));
        else
            buffer_append_char(text, *r->at++);

        is_in_single_quotes ^= c == '\'';
        if (c == '"' && strchr(text_of(text) + before, ' ') != NULL)
            spaced_size = text->size - before;
        if (strchr(BLANKS, c) == NULL)
            size = text->size;
    }
    if (text->failed)
        return error_set(r->err, text->failed, "line %u: a value has at most %d KiB", r->line, JOB_DOCUMENT_MAX >> 10);

    const bool has_comment = *r->at == ';' || *r->at == '#';
    value->is_cut = has_comment && (size == text->size || is_in_single_quotes);
    value->loses_quotes = spaced_size > 0 && spaced_size < size;
    if (size < text->size)
        text->data[size] = '\0';
    return STATUS_OK;
}

static enum status add_note(const struct reader *r, const char *key, const char *cause)
{
    char note[ERROR_MESSAGE_SIZE];
    (void)snprintf(note, sizeof note, "%s: as in ofelia, %s", key, cause);
    if (!cJSON_AddItemToArray(json_get(r->section, "notes"), cJSON_CreateString(note)))
        return error_no_memory(r->err);
    return STATUS_OK;
}

static enum status add_value(struct reader *r, const char *key, const char *text)
{
    cJSON *keys = json_get(r->section, "keys"), *count = json_get(r->section, "values");
    count->valueint++;
    r->value_count++;
    if (count->valueint > OFELIA_SECTION_VALUES_MAX || r->value_count > OFELIA_VALUES_MAX)
        return error_set(r->err, STATUS_TOO_LARGE, "line %u: a section has at most %d values, and a file %d", r->line,
                         OFELIA_SECTION_VALUES_MAX, OFELIA_VALUES_MAX);

    cJSON *values = json_get(keys, key);
    if (values == NULL)
        values = cJSON_AddArrayToObject(keys, key);
    if (values == NULL || !cJSON_AddItemToArray(values, cJSON_CreateString(text)))
        return error_no_memory(r->err);
    return STATUS_OK;
}

static void value_deinit(struct value *value)
{
    buffer_deinit(&value->text);
}

static enum status take_setting(struct reader *r)
{
    char key[NAME_SIZE];
    const bool has_key = take_name(r, key);
    if (!has_key || (*r->at != '=' && !ends_line(*r->at)))
        return refuse(r, "write KEY = VALUE, a heading, or a comment that begins with ; or #");
    if (r->section == NULL)
        return refuse(r, "a heading such as [job-exec \"NAME\"] must come before the first key");
    if (*r->at != '=')
        return add_value(r, key, "true");

    __attribute__((cleanup(value_deinit))) struct value value = {.text = {.limit = JOB_DOCUMENT_MAX}};
    r->at += 1 + strspn(r->at + 1, BLANKS);
    TRY(take_value(r, &value));

    if (value.is_cut)
        TRY(add_note(r, key, "; or # ends the value; to keep the rest, put the whole value into double quotes"));
    if (value.loses_quotes && strcmp(key, "command") == 0)
        TRY(add_note(r, key, "the double quotes are dropped, so they do not join words; use single quotes"));
    return add_value(r, key, text_of(&value.text));
}

/* --- the file --- */

static enum status read_lines(struct reader *r)
{
    for (; *r->at != '\0'; r->line++) {
        const char *line_end = r->at + strcspn(r->at, "\r\n");
        line_end += strspn(line_end, "\r");
        if (*line_end != '\n' && *line_end != '\0')
            return refuse(r, "a carriage return is inside the line; end lines with LF or CRLF");

        r->at += strspn(r->at, BLANKS);
        if (*r->at == '[')
            TRY(take_heading(r));
        else if (!ends_line(*r->at))
            TRY(take_setting(r));

        r->at += strcspn(r->at, "\n");
        r->at += *r->at == '\n';
    }
    return STATUS_OK;
}

enum status ofelia_ini_read(const char *text, cJSON **ret, struct error *err)
{
    struct reader r = {.at = text, .line = 1, .sections = cJSON_CreateArray(), .err = err};
    if (r.sections == NULL)
        return error_no_memory(err);

    map_init(&r.by_heading);
    const enum status status = read_lines(&r);
    map_deinit(&r.by_heading);
    if (status != STATUS_OK) {
        cJSON_Delete(r.sections);
        return status;
    }

    *ret = r.sections;
    return STATUS_OK;
}

const char *ofelia_ini_advice(struct bytes text)
{
    static const char *const headings[] = {"[global]", "[job-exec \"", "[job-run \"", "[job-local \"",
                                           "[job-service-run \""};
    if (text.size == 0)
        return NULL;

    text = text_without_mark(text.data, text.size);
    const char *at = text.data, *end = at + text.size;
    for (bool is_comment = false; at < end; at++) {
        is_comment = *at != '\n' && (is_comment || *at == ';' || *at == '#');
        if (!is_comment && !isspace((unsigned char)*at))
            break;
    }

    for (size_t i = 0; i < sizeof headings / sizeof *headings; i++) {
        const size_t size = strlen(headings[i]);
        if ((size_t)(end - at) >= size && strncasecmp(at, headings[i], size) == 0)
            return "this is a configuration of ofelia; convert it with `chronosctl migrate ofelia FILE > jobs.yaml`";
    }
    return NULL;
}
