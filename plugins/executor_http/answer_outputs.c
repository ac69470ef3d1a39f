#include "answer_outputs.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../byte_order_mark.h"
#include "assertions.h"

/* The functions below read JSON that cJSON has accepted. */

static const char *skip_blanks(const char *at)
{
    while (*at != '\0' && (unsigned char)*at <= ' ') {
        at++;
    }
    return at;
}

static const char *skip_value(const char *at)
{
    int depth = 0;

    if (strchr("\"[{", *at) == NULL) {
        return at + strspn(at, "0123456789+-.Eaeflnrstu");
    }
    do {
        depth += (*at == '[' || *at == '{') - (*at == ']' || *at == '}');
        if (*at++ == '"') {
            while (*at != '\0' && *at != '"') {
                at += at[0] == '\\' && at[1] != '\0' ? 2 : 1;
            }
            at += *at != '\0';
        }
    } while (depth > 0 && *at != '\0');
    return at;
}

/* The value after the value or key at `at`, and its separator. */
static const char *next_value(const char *at)
{
    at = skip_blanks(skip_value(at));
    return skip_blanks(at + (*at != '\0'));
}

/* Follows the pointer through the tree and its text at once. NULL: nothing is there. */
static const cJSON *find(const cJSON *item, const char *pointer, const char **text)
{
    for (; *pointer == '/'; pointer += strcspn(pointer, "/")) {
        const cJSON *child = pointer_child(item, ++pointer);
        if (child == NULL) {
            return NULL;
        }
        *text = skip_blanks(*text + (**text != '\0'));
        for (const cJSON *before = item->child; before != child; before = before->next) {
            *text = next_value(cJSON_IsObject(item) ? next_value(*text) : *text);
        }
        *text = cJSON_IsObject(item) ? next_value(*text) : *text;
        item = child;
    }
    return item;
}

/* cJSON would cut the string there. */
static bool has_nul(const char *at, const char *end)
{
    for (; at < end; at += *at == '\\' ? 2 : 1) {
        if (strncmp(at, "\\u0000", 6) == 0) {
            return true;
        }
    }
    return false;
}

/* Some services send an array as a text, which the step with `each` reads too. */
static bool is_array(const cJSON *value)
{
    cJSON *inner = cJSON_IsString(value) ? cJSON_ParseWithOpts(value->valuestring, NULL, true) : NULL;
    const bool has_array = cJSON_IsArray(value) || cJSON_IsArray(inner);
    cJSON_Delete(inner);
    return has_array;
}

static bool take(struct run_outputs *outputs, size_t index, const cJSON *document, const char *text, char *why,
                 size_t why_size)
{
    const char *name = outputs->items[index].name, *pointer = outputs->items[index].source;
    const cJSON *found = find(document, pointer, &text);
    const char *end = skip_value(text), *string = cJSON_GetStringValue(found);
    if ((found == NULL || cJSON_IsNull(found)) && outputs->items[index].is_optional) {
        return true;
    }
    if (found == NULL || cJSON_IsNull(found) || (string != NULL && has_nul(text, end))) {
        (void)snprintf(why, why_size, "the output %.70s is missing: the answer has %s at \"%.120s\"", name,
                       found == NULL    ? "nothing"
                       : string == NULL ? "null"
                                        : "a text with NUL",
                       pointer);
        return false;
    }
    if (outputs->items[index].is_list && !is_array(found)) {
        (void)snprintf(why, why_size,
                       "the output %.70s is a list, and the value at \"%.120s\" is not a JSON array; the run's output "
                       "has the response",
                       name, pointer);
        return false;
    }
    run_outputs_set(outputs, name, strlen(name), string != NULL ? string : text,
                    string != NULL ? strlen(string) : (size_t)(end - text));
    return true;
}

bool answer_outputs_take(struct run_outputs *outputs, const char *answer, size_t size, char *why, size_t why_size)
{
    if (outputs->count == 0) {
        return true;
    }
    cJSON *document = strlen(answer) == size ? cJSON_ParseWithOpts(answer, NULL, true) : NULL;
    const char *text = skip_blanks(skip_byte_order_mark(answer, size));
    bool ok = true;

    for (size_t i = 0; i < outputs->count; i++) {
        const size_t room = ok ? why_size : 0; /* the first problem stays */
        if (document != NULL) {
            ok &= take(outputs, i, document, text, why, room);
        } else if (size > 0 || !outputs->items[i].is_optional) {
            (void)snprintf(why, room, "the output %.70s is missing: the answer is not JSON of at most %d MiB",
                           outputs->items[i].name,
                           (run_outputs_find_list(outputs) != NULL ? ANSWER_WITH_LIST_MAX : ANSWER_CHECKED_MAX) >> 20);
            ok = false;
        }
    }
    cJSON_Delete(document);
    return ok;
}
