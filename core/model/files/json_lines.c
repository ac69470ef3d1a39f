#include "model/files/json.h"

#include <stdint.h>
#include <string.h>

#include "model/files/yaml_to_json.h"
#include "lib/base/json.h"

static bool is_blank(const char *text, size_t size)
{
    size_t at = 0;
    while (at < size && (text[at] == ' ' || text[at] == '\t' || text[at] == '\n' || text[at] == '\r'))
        at++;
    return at == size;
}

static size_t line_size(const char *text, size_t size)
{
    const char *newline = size > 0 ? memchr(text, '\n', size) : NULL;
    return newline != NULL ? (size_t)(newline - text) : size;
}

bool json_lines_detect(const char *text, size_t size)
{
    size_t at = 0, line = line_size(text, size);
    while (is_blank(text + at, line) && at + line < size) {
        at += line + 1;
        line = line_size(text + at, size - at);
    }
    return !is_blank(text + at + line, size - at - line) && json_size_of_text(text + at, line).is_closed;
}

/* The parser limits the depth. */
static void set_line(cJSON *value, uint32_t line)
{
    yaml_set_line(value, line);
    for (cJSON *member = value->child; member != NULL; member = member->next)
        set_line(member, line);
}

static enum status add_line(cJSON *lines, const char *at, size_t size, uint32_t line, const char *label,
                            struct error *err)
{
    cJSON *json;
    if (json_parse_line(at, size, &json, err) != STATUS_OK)
        return error_wrap(err, "%s:%u", label, line);
    set_line(json, line);
    if (cJSON_AddItemToArray(lines, json))
        return STATUS_OK;
    cJSON_Delete(json);
    return error_no_memory(err);
}

enum status json_lines_parse(const char *text, size_t size, const char *label, cJSON **ret, struct error *err)
{
    size_t at = 0;
    cJSON *lines = cJSON_CreateArray();
    enum status status = lines != NULL ? STATUS_OK : error_no_memory(err);
    for (uint32_t line = 1; status == STATUS_OK && at < size; line++) {
        size_t length = line_size(text + at, size - at);
        if (!is_blank(text + at, length))
            status = add_line(lines, text + at, length, line, label, err);
        at += length + (at + length < size);
    }
    if (status == STATUS_OK)
        *ret = lines;
    else
        cJSON_Delete(lines);
    return status;
}
