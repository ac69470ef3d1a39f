/* Finds the values with a secret name in a text. */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "lib/base/encoding.h"
#include "lib/base/limits.h"
#include "lib/base/value_reference.h"
#include "lib/options/schema_internal.h"
#include "lib/options/secret_name.h"
#include "lib/options/secret_text.h"

enum { NAME_SIZE_MAX = 256 };

/* --- open values --- */

/* Text that may stand beside references in a visible value: "Bearer ", "session=", "; id=". */
static bool is_open_literal(const char *text, size_t size, bool first)
{
    static const char *const schemes[] = {"basic ", "bearer ", "digest ", "token ", "apikey ", "negotiate ", NULL};
    for (size_t i = 0; first && schemes[i] != NULL; i++)
        if (strlen(schemes[i]) == size && strncasecmp(text, schemes[i], size) == 0)
            return true;
    size_t at = 0;
    while (at < size && (text[at] == ';' || text[at] == ' '))
        at++;
    bool is_named = at < size && text[size - 1] == '=' && (at > 0 || first);
    for (; is_named && at < size - 1; at++)
        is_named = text[at] == '_' || text[at] == '-' || (text[at] >= '0' && text[at] <= '9') ||
                   ((text[at] | 0x20) >= 'a' && (text[at] | 0x20) <= 'z');
    return is_named || (size > 0 && strspn(text, "; ") >= size);
}

/* "${cron:NAME}" stands for a secret that stays on its host (lib/crontab/masks.h). 0: the text does not begin with one.
 */
static size_t cron_reference_size(const char *text, size_t size)
{
    static const char opening[] = "${cron:";
    const size_t first = sizeof opening - 1;
    size_t at = first;
    if (size <= first || strncmp(text, opening, first) != 0)
        return 0;
    while (at < size && (text[at] == '_' || (text[at] >= '0' && text[at] <= '9') ||
                         ((text[at] | 0x20) >= 'a' && (text[at] | 0x20) <= 'z')))
        at++;
    return at > first && at < size && text[at] == '}' ? at + 1 : 0;
}

size_t secret_value_reference_size(const char *text)
{
    enum { LONGEST = sizeof "${output:.:-}" + JOB_NAME_MAX + VALUE_REFERENCE_NAME_MAX };
    struct value_reference found;
    const bool may_be = strncmp(text, "${param:", 8) == 0 || strncmp(text, "${output:", 9) == 0;
    return may_be && value_reference_next(&(struct bytes){text, strnlen(text, LONGEST)}, &found) &&
                   found.whole.data == text && found.fallback.size == 0
               ? found.whole.size
               : 0;
}

/* References to parameters, outputs and other stores are as open as those to secrets, so this turns them into such. A
 * default may be a secret. */
static char *copy_with_one_kind(const char *value, size_t size)
{
    char *copy = strndup(value, size);
    struct bytes rest = {copy, copy != NULL ? strlen(copy) : 0};
    for (struct value_reference found; value_reference_next(&rest, &found);) {
        if (found.fallback.size > 0)
            continue;
        char *inner = copy + ((const char *)found.whole.data - copy) + 2;
        memset(inner, 'x', found.whole.size - 3);
        memcpy(inner, "var:", 4);
    }
    for (char *at = copy; at != NULL && (at = strchr(at, '$')) != NULL; at++) {
        const size_t other = secret_other_store_size(at);
        if (other < sizeof "${var:}")
            continue;
        memset(at + 2, 'x', other - 3);
        memcpy(at + 2, "var:", 4);
    }
    return copy;
}

bool secret_value_is_open(const char *value, size_t size)
{
    if (memmem(value, size, "${", 2) == NULL)
        return false;
    if (cron_reference_size(value, size) == size)
        return true;
    char *copy = copy_with_one_kind(value, size);
    const char *at = copy;
    bool any = false, open = copy != NULL, first = true;
    while (open) {
        struct secret_piece piece = secret_next(&at);
        if (piece.kind == SECRET_END)
            break;
        any = any || piece.kind == SECRET_REFERENCE;
        open = piece.kind == SECRET_REFERENCE ||
               (piece.kind == SECRET_LITERAL && is_open_literal(piece.text, piece.size, first));
        first = false;
    }
    free(copy);
    return open && any;
}

/* --- parts of a text --- */

static bool is_blank(char c)
{
    return c == ' ' || c == '\t';
}

static bool is_name_char(char c)
{
    return (c >= '0' && c <= '9') || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') ||
           (c != '\0' && strchr("_-.[]%", c) != NULL);
}

size_t secret_step(const char *text, size_t at)
{
    if (text[at] != '$')
        return at + 1;
    if (strncmp(text + at, "$${", 3) == 0) /* "$${" is no reference */
        return at + 3;
    size_t size = secret_reference_size(text + at);
    size = size > 0 ? size : secret_value_reference_size(text + at);
    size = size > 0 ? size : cron_reference_size(text + at, SIZE_MAX);
    return at + (size > 0 ? size : 1);
}

/* Of a long name only the end is checked. */
bool secret_name_encoded(const char *name, size_t size)
{
    char decoded[NAME_SIZE_MAX];
    size_t count = 0;
    if (size > sizeof decoded) {
        name += size - sizeof decoded;
        size = sizeof decoded;
    }
    for (size_t i = 0; i < size; i++) {
        int high = name[i] == '%' && i + 2 < size ? hex_value(name[i + 1]) : -1;
        int low = high >= 0 ? hex_value(name[i + 2]) : -1;
        decoded[count++] = low >= 0 ? (char)(high * 16 + low) : name[i];
        i += low >= 0 ? 2 : 0;
    }
    return secret_name(decoded, count);
}

/* --- collecting --- */

void secret_spans_add(struct secret_spans *spans, const char *text, size_t begin, size_t end, const char *name,
                      size_t name_size)
{
    uint64_t hash = UINT64_C(0xcbf29ce484222325); /* FNV-1a */
    for (size_t i = 0; i < name_size; i++)
        hash = (hash ^ (uint8_t)name[i]) * UINT64_C(0x100000001b3);
    if (spans->count == SECRETS_MAX) {
        spans->too_many = true;
        return;
    }
    spans->items[spans->count++] =
        (struct secret_span){.begin = begin,
                             .end = end,
                             .name = hash,
                             .is_open = begin == end || secret_value_is_open(text + begin, end - begin)};
}

/* --- JSON, also inside other text: "name": value --- */

/* `at` is a quote. Returns the position of the closing one, or the end of the text. */
static size_t string_end(const char *text, size_t at)
{
    for (at++; text[at] != '\0' && text[at] != '"'; at++)
        at += text[at] == '\\' && text[at + 1] != '\0';
    return at;
}

/* The position after an object or array; the end of the text if it has no end. */
static size_t nested_end(const char *text, size_t at)
{
    size_t depth = 0;
    for (; text[at] != '\0'; at++) {
        if (text[at] == '"') {
            at = string_end(text, at);
            if (text[at] == '\0')
                return at;
        }
        depth += text[at] == '{' || text[at] == '[';
        if ((text[at] == '}' || text[at] == ']') && --depth == 0)
            return at + 1;
    }
    return at;
}

/* Numbers, true, false, and placeholders for a value: references and masks. */
static bool is_scalar(const char *text, size_t size)
{
    return strspn(text, "0123456789+-.eE") >= size ||
           (size == 4 && (memcmp(text, "true", 4) == 0 || memcmp(text, "null", 4) == 0)) ||
           (size == 5 && memcmp(text, "false", 5) == 0) || secret_reference_size(text) == size ||
           secret_value_reference_size(text) == size ||
           (size == sizeof PLUGIN_SECRET_MASK - 1 && memcmp(text, PLUGIN_SECRET_MASK, size) == 0);
}

/* A word that JSON does not have, as in YAML, extends to the end of the line. */
static size_t scalar_end(const char *text, size_t begin)
{
    size_t at = begin;
    while (text[at] != '\0' && strchr(",]}\r\n", text[at]) == NULL)
        at = secret_step(text, at);
    while (at > begin && is_blank(text[at - 1]))
        at--;
    return is_scalar(text + begin, at - begin) ? at : begin + strcspn(text + begin, "\r\n");
}

/* If the value does not end as in JSON, everything up to the end of the text is hidden. */
static size_t json_value_end(const char *text, size_t *begin, bool in_string)
{
    size_t end;
    if (in_string) /* JSON inside a JSON string: up to the end of that string */
        return text[*begin] == '"' ? *begin : string_end(text, *begin - 1);
    if (text[*begin] == '{' || text[*begin] == '[')
        return nested_end(text, *begin);
    if (text[*begin] != '"')
        return scalar_end(text, *begin);
    end = string_end(text, (*begin)++);
    size_t next = text[end] != '\0' ? end + 1 + strspn(text + end + 1, " \t\r\n") : end;
    return text[next] == '\0' || strchr(",}]", text[next]) != NULL ? end : end + strlen(text + end);
}

/* Finds the quoted name that ends before the colon, not before `from`. False: there is none. */
static bool name_before(const char *text, size_t from, size_t colon, size_t *ret_begin, size_t *ret_end,
                        bool *ret_in_string)
{
    size_t end = colon;
    while (end > from && strchr(" \t\r\n", text[end - 1]) != NULL)
        end--;
    if (end == from || text[end - 1] != '"')
        return false;
    end--;
    *ret_in_string = end > from && text[end - 1] == '\\';
    while (end > from && text[end - 1] == '\\')
        end--;
    size_t begin = end;
    while (begin > from && text[begin - 1] != '"' && end - begin < NAME_SIZE_MAX)
        begin--;
    *ret_begin = begin;
    *ret_end = end;
    return true;
}

static void find_in_json(struct secret_spans *spans, const char *text)
{
    size_t from = 0, name, name_end;
    bool in_string;
    for (const char *colon = strchr(text, ':'); colon != NULL && !spans->too_many; colon = strchr(text + from, ':')) {
        size_t at = (size_t)(colon - text);
        bool is_secret =
            name_before(text, from, at, &name, &name_end, &in_string) && secret_name(text + name, name_end - name);
        from = at + 1;
        if (!is_secret)
            continue;
        size_t begin = from + strspn(text + from, " \t\r\n");
        size_t end = json_value_end(text, &begin, in_string);
        if (end - begin != 4 || memcmp(text + begin, "null", 4) != 0)
            secret_spans_add(spans, text, begin, end, text + name, name_end - name);
        from = end;
    }
}

/* --- lines and forms --- */

static bool is_odd(const char *text, size_t size, char quote)
{
    bool odd = false;
    for (size_t i = 0; i < size; i++) {
        if (text[i] == '\\')
            i++;
        else if (text[i] == quote)
            odd = !odd;
    }
    return odd;
}

/* The indentation of the next line that is not empty. */
static size_t next_indent(const char *text, size_t at)
{
    at += strspn(text + at, "\r\n");
    size_t indent = strspn(text + at, " \t");
    return text[at + indent] != '\0' ? indent : 0;
}

/* The end of the line, or the end of the text if the value may continue in the next line. */
static size_t line_value_end(const char *text, size_t begin, size_t indent, bool is_yaml)
{
    size_t size = strcspn(text + begin, "\r\n"), end = begin + size;
    bool goes_on = (size > 0 && text[end - 1] == '\\') || is_odd(text + begin, size, '"') ||
                   is_odd(text + begin, size, '\'') || (is_yaml && (size == 0 || next_indent(text, end) > indent));
    return goes_on ? end + strlen(text + end) : end;
}

/* "--password" counts too, but "--key=2" does not, because it is an option of sort. */
static bool is_secret_field(const char *name, size_t size)
{
    size_t dashes = strspn(name, "-");
    return dashes < size && !(dashes > 0 && size - dashes == 3 && strncasecmp(name + dashes, "key", 3) == 0) &&
           secret_name_encoded(name, size);
}

/* Finds "NAME=value" or "name: value" at the beginning of a line. Returns the position after it. */
static size_t find_in_line(struct secret_spans *spans, const char *text, size_t at)
{
    size_t line = at;
    at += strspn(text + at, " \t");
    if (strncmp(text + at, "export ", 7) == 0)
        at += 7 + strspn(text + at + 7, " \t");
    else if (strncmp(text + at, "- ", 2) == 0)
        at += 2 + strspn(text + at + 2, " \t");
    size_t name = at, indent = at - line;
    while (is_name_char(text[at]))
        at++;
    size_t size = at - name;
    at += strspn(text + at, " \t");
    if (size == 0 || (text[at] != '=' && text[at] != ':') || !is_secret_field(text + name, size))
        return name + size;
    size_t begin = at + 1 + strspn(text + at + 1, " \t");
    size_t end = line_value_end(text, begin, indent, text[at] == ':');
    secret_spans_add(spans, text, begin, end, text + name, size);
    return end;
}

/* Finds "&name=value", up to the next "&" or the end of the line. */
static size_t find_in_form(struct secret_spans *spans, const char *text, size_t at)
{
    size_t name = at;
    while (is_name_char(text[at]))
        at++;
    if (text[at] != '=' || !secret_name_encoded(text + name, at - name))
        return at;
    size_t begin = at + 1, end = begin + strcspn(text + begin, "&\r\n");
    secret_spans_add(spans, text, begin, end, text + name, at - name);
    return end;
}

static void find_in_lines(struct secret_spans *spans, const char *text)
{
    size_t at = find_in_line(spans, text, 0);
    while (!spans->too_many && text[at += strcspn(text + at, "&\r\n")] != '\0')
        at = text[at] == '&' ? find_in_form(spans, text, at + 1) : find_in_line(spans, text, at + 1);
}

/* --- all forms together --- */

static int compare_spans(const void *a, const void *b)
{
    const struct secret_span *left = a, *right = b;
    if (left->begin != right->begin)
        return left->begin < right->begin ? -1 : 1;
    return left->end == right->end ? 0 : left->end > right->end ? -1 : 1;
}

/* Joins overlapping finds to one that hides both. */
static void join_overlaps(struct secret_spans *spans)
{
    size_t kept = 0;
    if (spans->count < 2)
        return;
    qsort(spans->items, spans->count, sizeof *spans->items, compare_spans);
    for (size_t i = 1; i < spans->count; i++) {
        struct secret_span *last = &spans->items[kept];
        const struct secret_span next = spans->items[i];
        if (next.begin >= last->end) {
            spans->items[++kept] = next;
            continue;
        }
        last->is_open = last->is_open && next.is_open;
        last->end = next.end > last->end ? next.end : last->end;
    }
    spans->count = kept + 1;
}

void secret_spans_find(struct secret_spans *ret, const char *text, enum secret_form form)
{
    ret->count = 0;
    ret->too_many = false;
    if (form != SECRET_IN_CONTENT) {
        secret_url_find(ret, text, form == SECRET_IN_CHAT_URL || (form == SECRET_IN_URL && secret_url_is_chat(text)));
    } else {
        find_in_json(ret, text);
        find_in_lines(ret, text);
    }
    join_overlaps(ret);
}

/* --- credentials in a value --- */

/* "postgres://u:p@host", also if the password contains a "/". */
static bool has_url_user(const char *text)
{
    const char *last = strrchr(text, '@');
    for (const char *at = text; last != NULL && (at = strstr(at, "://")) != NULL && at < last;) {
        const char *user = at += 3, *colon = NULL;
        while (*at != '\0' && strchr("/?#@ \t\r\n\"'", *at) == NULL) {
            colon = colon == NULL && *at == ':' ? at : colon;
            at += secret_step(at, 0);
        }
        const char *password = colon != NULL ? colon + 1 : user;
        if (*at == '@' && !secret_value_is_open(password, (size_t)(at - password)))
            return true;
        if (*at != '@' && colon != NULL && strspn(password, "0123456789") < (size_t)(at - password) && at < last &&
            !secret_value_is_open(password, (size_t)(at - password)))
            return true;
    }
    return false;
}

/* "host=h password=x", "Server=h;Pwd=x", "-Dtoken=x"; but not "key" alone, as in "--key=2". */
static bool has_assignment(const char *text)
{
    size_t from = 0;
    for (const char *sign = strchr(text, '='); sign != NULL; sign = strchr(text + from, '=')) {
        size_t at = (size_t)(sign - text), end = at;
        while (end > from && is_blank(text[end - 1]))
            end--;
        size_t name = end;
        while (name > from && is_name_char(text[name - 1]))
            name--;
        from = at + 1;
        name += strspn(text + name, "-");
        if (name >= end || (end - name == 3 && strncasecmp(text + name, "key", 3) == 0) ||
            !secret_name_encoded(text + name, end - name))
            continue;
        size_t begin = from + strspn(text + from, " \t"), size = strcspn(text + begin, " \t\r\n;&");
        if (size > 0 && !secret_value_is_open(text + begin, size))
            return true;
    }
    return false;
}

bool secret_text_has_credentials(const char *text)
{
    struct secret_spans spans;
    if (has_url_user(text) || has_assignment(text) || strstr(text, "PRIVATE KEY-----") != NULL)
        return true;
    secret_spans_find(&spans, text, secret_url_is_chat(text) ? SECRET_IN_URL : SECRET_IN_CONTENT);
    for (size_t i = 0; i < spans.count; i++)
        if (!spans.items[i].is_open)
            return true;
    return spans.too_many;
}
