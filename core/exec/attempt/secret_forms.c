#include "exec/attempt/secret_forms.h"

#include <stdlib.h>

#include "lib/base/buffer.h"
#include "lib/base/encoding.h"
#include "lib/base/json.h"
#include "lib/base/limits.h"
#include "lib/base/escape.h"

enum { ESCAPE_MAX = 6, BASE64_MAX = 1024 /* for passwords, as in "Authorization: Basic" */ };

static void add(struct text_set *set, struct bytes text)
{
    if (text.size >= RUN_SECRET_MIN)
        text_set_add(set, text);
}

/* --- lines --- */

static bool is_space(char c)
{
    return c == ' ' || (c >= '\t' && c <= '\r');
}

static struct bytes trimmed(const char *begin, const char *end)
{
    while (begin < end && is_space(*begin))
        begin++;
    while (end > begin && is_space(end[-1]))
        end--;
    return (struct bytes){begin, (size_t)(end - begin)};
}

/* Programs change line ends, indent lines, or quote only the first one. */
static void add_lines(struct text_set *set, struct bytes secret)
{
    const char *at = secret.data, *end = at + secret.size;
    for (const char *newline; (newline = memchr(at, '\n', (size_t)(end - at))) != NULL; at = newline + 1)
        add(set, trimmed(at, newline));
    if (at != secret.data)
        add(set, trimmed(at, end));
}

/* --- escapes: each writes one byte, and returns the position behind it --- */

static char *put_plain(char *out, uint8_t c)
{
    *out = (char)c;
    return out + 1;
}

static char *put_hex(char *out, const char *front, const char *digits, uint8_t c)
{
    out = stpcpy(out, front);
    return put_plain(put_plain(out, (uint8_t)digits[c >> 4]), (uint8_t)digits[c & 15]);
}

/* As plugin_text_clean writes errors. */
static char *put_error(char *out, uint8_t c)
{
    return put_plain(out, c < ' ' || c == 0x7f ? ' ' : c);
}

/* As json_references.c writes it. */
static char *put_json(char *out, uint8_t c)
{
    if (c < ' ')
        return put_hex(out, "\\u00", "0123456789abcdef", c);
    return put_plain(c == '"' || c == '\\' ? put_plain(out, '\\') : out, c);
}

static char *put_short_json(char *out, uint8_t c)
{
    uint8_t letter = c == '\n' ? 'n' : c == '\r' ? 'r' : c == '\t' ? 't' : 0;
    return letter != 0 ? put_plain(put_plain(out, '\\'), letter) : put_json(out, c);
}

/* As Python and Node.js print a string inside a list or map, if its quotes need no escape. */
static char *put_literal(char *out, uint8_t c)
{
    return c == '"' ? put_plain(out, c) : put_short_json(out, c);
}

/* As Python prints a string that has both kinds of quotes. */
static char *put_single_quoted(char *out, uint8_t c)
{
    return put_literal(c == '\'' ? put_plain(out, '\\') : out, c);
}

static char *put_csv(char *out, uint8_t c)
{
    return put_plain(c == '"' ? put_plain(out, c) : out, c);
}

static char *put_url(char *out, uint8_t c)
{
    bool is_unreserved = (c >= '0' && c <= '9') || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') || c == '-' || c == '.' ||
                         c == '_' || c == '~';
    return is_unreserved ? put_plain(out, c) : put_hex(out, "%", "0123456789ABCDEF", c);
}

/* As libcurl sends a path. */
static char *put_path(char *out, uint8_t c)
{
    return c >= 0x80 ? put_hex(out, "%", "0123456789abcdef", c) : put_plain(out, c);
}

static void add_escaped(struct text_set *set, struct bytes secret)
{
    static char *(*const escapes[])(char *, uint8_t) = {put_error, put_json, put_short_json, put_csv,
                                                        put_url,   put_path, put_literal,    put_single_quoted};
    /* Without quotes, the last two equal put_short_json. */
    const bool has_quotes =
        memchr(secret.data, '"', secret.size) != NULL || memchr(secret.data, '\'', secret.size) != NULL;
    const size_t count = sizeof escapes / sizeof *escapes - (has_quotes ? 0 : 2);
    size_t used = 0;
    char *form = malloc(secret.size * ESCAPE_MAX);
    if (form == NULL) {
        set->failed = STATUS_NO_MEMORY;
        return;
    }
    for (size_t i = 0; i < count; i++) {
        char *end = form;
        for (size_t at = 0; at < secret.size; at++)
            end = escapes[i](end, ((const uint8_t *)secret.data)[at]);
        size_t size = (size_t)(end - form);
        if (size != secret.size || memcmp(form, secret.data, size) != 0)
            add(set, (struct bytes){form, size});
        used = size > used ? size : used;
    }
    explicit_bzero(form, used);
    free(form);
}

static char *put_utf16_unit(char *out, uint32_t unit)
{
    static const char digits[] = "0123456789abcdef";
    out = put_hex(out, "\\u", digits, (uint8_t)(unit >> 8));
    return put_hex(out, "", digits, (uint8_t)unit);
}

/* Writes a valid UTF-8 sequence of 2 to 4 bytes as JSON escapes. */
static char *put_escaped_character(char *out, const uint8_t *sequence, size_t size)
{
    uint32_t code = sequence[0] & (0x7fu >> size);
    for (size_t i = 1; i < size; i++)
        code = code << 6 | (sequence[i] & 0x3fu);
    if (code < 0x10000)
        return put_utf16_unit(out, code);

    out = put_utf16_unit(out, 0xd800 + ((code - 0x10000) >> 10));
    return put_utf16_unit(out, 0xdc00 + (code & 0x3ff));
}

/* Adds the secret as JSON that has only ASCII, which Python writes by default. */
static void add_ascii_json(struct text_set *set, struct bytes secret)
{
    char *form = malloc(secret.size * ESCAPE_MAX);
    if (form == NULL) {
        set->failed = STATUS_NO_MEMORY;
        return;
    }

    char *end = form;
    bool is_ascii = true;
    for (size_t at = 0; at < secret.size;) {
        const uint8_t *next = (const uint8_t *)secret.data + at;
        const size_t size = utf8_sequence_size(next, secret.size - at);
        if (size > 1) {
            end = put_escaped_character(end, next, size);
            at += size;
            is_ascii = false;
        } else {
            end = put_short_json(end, *next);
            at++;
        }
    }

    if (!is_ascii)
        add(set, (struct bytes){form, (size_t)(end - form)});
    explicit_bzero(form, (size_t)(end - form));
    free(form);
}

/* At each of the three positions in a longer text: the characters that depend on the secret alone. */
static void add_base64(struct text_set *set, struct bytes secret)
{
    uint8_t plain[BASE64_MAX + 2] = {0};
    char encoded[(sizeof plain + 2) / 3 * 4 + 1];
    for (size_t before = 0; before < 3; before++) {
        size_t begin = (before * 8 + 5) / 6, end = (before + secret.size) * 8 / 6;
        memcpy(plain + before, secret.data, secret.size);
        (void)base64_format(BASE64_STANDARD, plain, before + secret.size, encoded); /* returns the size */
        add(set, (struct bytes){encoded + begin, end - begin});
    }
    explicit_bzero(plain, sizeof plain);
    explicit_bzero(encoded, sizeof encoded);
}

static struct bytes without_space(struct bytes secret)
{
    struct bytes inner = trimmed(secret.data, (const char *)secret.data + secret.size);
    return inner.size >= RUN_SECRET_MIN ? inner : secret;
}

/* As errors have a secret with escape sequences of its own. */
static void add_without_sequences(struct text_set *set, struct bytes secret)
{
    enum escape_state escape = ESCAPE_NONE;
    if (memchr(secret.data, ESCAPE, secret.size) == NULL)
        return;
    char *form = malloc(secret.size);
    if (form == NULL) {
        set->failed = STATUS_NO_MEMORY;
        return;
    }
    const size_t size = escape_strip(&escape, secret.data, secret.size, form);
    for (size_t at = 0; at < size; at++)
        (void)put_error(form + at, (uint8_t)form[at]);
    add(set, (struct bytes){form, size});
    explicit_bzero(form, size);
    free(form);
}

static void add_whole(struct text_set *set, struct bytes secret)
{
    add(set, secret);
    add_without_sequences(set, secret);
    add_escaped(set, secret);
    add_ascii_json(set, secret);
    if (secret.size <= BASE64_MAX)
        add_base64(set, secret);
}

static void add_text(struct text_set *set, struct bytes secret)
{
    add_whole(set, secret);
    add_lines(set, secret);
}

/* --- JSON objects: a line such as `"enabled": true,` is no secret, but a value is one without its line --- */

/* Wipes the values, too. */
static void add_values(struct text_set *set, cJSON *value)
{
    cJSON *member;
    const size_t size = cJSON_IsString(value) ? strlen(value->valuestring) : 0;
    if (size >= RUN_SECRET_MIN)
        add_text(set, without_space((struct bytes){value->valuestring, size}));
    if (size > 0)
        explicit_bzero(value->valuestring, size);
    cJSON_ArrayForEach(member, value)
        add_values(set, member); /* recursion as deep as the parser allows */
}

/* The valid JSON text may have other escapes than add_escaped, such as "\/". */
static void add_values_as_written(struct text_set *set, struct bytes json)
{
    const char *at = json.data, *end = at + json.size;
    while ((at = memchr(at, '"', (size_t)(end - at))) != NULL) {
        const char *begin = ++at;
        while (*at != '"')
            at += *at == '\\' ? 2 : 1;
        const struct bytes text = {begin, (size_t)(at++ - begin)};
        while (is_space(*at))
            at++;
        if (*at != ':' && memchr(text.data, '\\', text.size) != NULL)
            add(set, text);
    }
}

void secret_forms_add(struct text_set *set, struct bytes secret)
{
    struct error ignored; /* then it is a text */
    cJSON *object = NULL;
    if (secret.size < RUN_SECRET_MIN || set->failed != STATUS_OK)
        return;
    secret = without_space(secret);
    if (*(const char *)secret.data != '{' || json_parse(secret.data, secret.size, &object, &ignored) != STATUS_OK) {
        add_text(set, secret);
        return;
    }
    add_whole(set, secret);
    add_values(set, object);
    add_values_as_written(set, secret);
    cJSON_Delete(object);
}
