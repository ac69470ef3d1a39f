#include "lib/base/encoding.h"

#include <stdint.h>
#include <string.h>

/* --- hexadecimal --- */

int hex_value(char c)
{
    if (c >= '0' && c <= '9')
        return c - '0';
    if (c >= 'a' && c <= 'f')
        return c - 'a' + 10;
    if (c >= 'A' && c <= 'F')
        return c - 'A' + 10;
    return -1;
}

void hex_format(const void *data, size_t size, char *out)
{
    static const char digits[] = "0123456789abcdef";
    const uint8_t *bytes = data;
    for (size_t i = 0; i < size; i++) {
        *out++ = digits[bytes[i] >> 4];
        *out++ = digits[bytes[i] & 15];
    }
    *out = '\0';
}

bool hex_parse(struct bytes text, void *out, size_t size)
{
    const char *at = text.data;
    uint8_t *bytes = out;
    if (text.size != 2 * size)
        return false;
    for (size_t i = 0; i < text.size; i++)
        if (hex_value(at[i]) < 0)
            return false;
    for (size_t i = 0; i < size; i++)
        bytes[i] = (uint8_t)(hex_value(at[2 * i]) * 16 + hex_value(at[2 * i + 1]));
    return true;
}

/* --- base64 --- */

static const char *const alphabets[] = {
    [BASE64_STANDARD] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/",
    [BASE64_URL] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_",
};

size_t base64_format(enum base64_form form, const void *data, size_t size, char *out)
{
    const char *digits = alphabets[form];
    const uint8_t *bytes = data;
    uint32_t bits = 0, bit_count = 0;
    size_t used = 0;
    for (size_t i = 0; i < size; i++) {
        bits = bits << 8 | bytes[i];
        for (bit_count += 8; bit_count >= 6; bit_count -= 6)
            out[used++] = digits[bits >> (bit_count - 6) & 63];
    }
    if (bit_count > 0)
        out[used++] = digits[bits << (6 - bit_count) & 63];
    while (form == BASE64_STANDARD && used % 4 != 0)
        out[used++] = '=';
    out[used] = '\0';
    return used;
}

static size_t size_without_padding(enum base64_form form, struct bytes text)
{
    const char *at = text.data;
    size_t size = text.size;
    while (form == BASE64_STANDARD && size > 0 && text.size - size < 2 && at[size - 1] == '=')
        size--;
    return size;
}

bool base64_parse(enum base64_form form, struct bytes text, void *out, size_t capacity, size_t *ret_size)
{
    const char *digits = alphabets[form], *at = text.data;
    const size_t size = size_without_padding(form, text);
    uint8_t *bytes = out;
    uint32_t bits = 0, bit_count = 0;
    size_t used = 0;
    if ((form == BASE64_STANDARD && text.size % 4 != 0) || size % 4 == 1 || size * 3 / 4 > capacity)
        return false;
    for (size_t i = 0; i < size; i++) {
        const char *digit = memchr(digits, at[i], 64);
        if (digit == NULL)
            return false;
        bits = bits << 6 | (uint32_t)(digit - digits);
        bit_count += 6;
        if (bit_count >= 8) {
            bit_count -= 8;
            bytes[used++] = (uint8_t)(bits >> bit_count);
        }
    }
    if ((bits & ((1U << bit_count) - 1)) != 0)
        return false;
    *ret_size = used;
    return true;
}

void base64_append(enum base64_form form, struct buffer *out, const void *data, size_t size)
{
    const size_t text_size = form == BASE64_STANDARD ? (size + 2) / 3 * 4 : (size * 4 + 2) / 3;
    char *at = buffer_reserve(out, text_size); /* includes space for the NUL */
    if (at != NULL)
        buffer_commit(out, base64_format(form, data, size, at));
}

bool base64_read(enum base64_form form, struct bytes text, struct buffer *out)
{
    const size_t capacity = size_without_padding(form, text) * 3 / 4;
    size_t size = 0;
    void *at = buffer_reserve(out, capacity);
    if (at == NULL)
        return false;
    const bool is_valid = base64_parse(form, text, at, capacity, &size);
    buffer_commit(out, size); /* also after a failure: it restores the NUL */
    return is_valid;
}

/* --- text files --- */

struct bytes text_without_mark(const void *text, size_t size)
{
    size_t mark = size >= 3 && memcmp(text, "\xEF\xBB\xBF", 3) == 0 ? 3 : 0;
    return (struct bytes){size > 0 ? (const char *)text + mark : "", size - mark};
}

const char *string_without_mark(const char *text)
{
    return text[0] == '\0' ? text : text_without_mark(text, strnlen(text, 3)).data;
}

const char *text_of_file(struct bytes content, struct bytes *ret)
{
    *ret = text_without_mark(content.data, content.size);
    return memchr(ret->data, '\0', ret->size) != NULL ? "this is UTF-16 or has a NUL byte; save it as UTF-8" : NULL;
}
