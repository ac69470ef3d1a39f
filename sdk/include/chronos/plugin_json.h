/* For plugins, not part of the ABI: tells whether values that are put into a text need the escapes of JSON. Pure. */
#ifndef CHRONOS_PLUGIN_JSON_H
#define CHRONOS_PLUGIN_JSON_H

#include <stdbool.h>
#include <stddef.h>
#include <string.h>

/* The size of the string that begins at `text`, with its quotation marks. 0: it has no end, or a wrong escape. */
static inline size_t plugin_json_string_size(const char *text)
{
    size_t size = 1;

    for (; text[size] != '"'; size++) {
        if (text[size] == '\0' ||
            (text[size] == '\\' && (text[++size] == '\0' || strchr("\"\\/bfnrtu", text[size]) == NULL))) {
            return 0;
        }
    }
    return size + 1;
}

/* The size of the string, word, placeholder or reference at `text`, which is not empty. 1 for a separator or a
 * character of a number; otherwise 0. */
static inline size_t plugin_json_token_size(const char *text)
{
    if (text[0] == '"') {
        return plugin_json_string_size(text);
    }
    if (strncmp(text, "{{", 2) == 0 || strncmp(text, "${", 2) == 0) {
        const char *close = text[0] == '$' ? "}" : "}}", *end = strstr(text, close);
        return end == NULL ? 0 : (size_t)(end - text) + strlen(close);
    }
    if (strncmp(text, "true", 4) == 0 || strncmp(text, "null", 4) == 0) {
        return 4;
    }
    return strncmp(text, "false", 5) == 0 ? 5 : strchr("0123456789+-.eE,: \t\r\n", text[0]) != NULL ? 1 : 0;
}

/* True if the text consists of JSON objects or arrays with at least one string. Placeholders and references may stand
 * anywhere within them. False for what only looks similar: [ -n "$x" ] of a shell, {"a","b"} of PostgreSQL. */
static inline bool plugin_text_is_json(const char *text)
{
    size_t depth = 0, size;
    bool has_string = false, lacks_colon = text[strspn(text, " \t\r\n")] == '{';

    for (; *text != '\0'; text += size) {
        size = 1;
        if (text[0] == '[' || (text[0] == '{' && text[1] != '{')) {
            depth++;
        } else if (depth > 0 && (text[0] == ']' || text[0] == '}')) {
            depth--;
        } else if ((size = depth > 0 ? plugin_json_token_size(text) : strspn(text, " \t\r\n")) == 0) {
            return false;
        }
        has_string = has_string || text[0] == '"';
        lacks_colon = lacks_colon && text[0] != ':';
    }
    return depth == 0 && has_string && !lacks_colon;
}

#endif
