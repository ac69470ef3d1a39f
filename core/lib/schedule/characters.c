/* Characters that come with text from web pages and word processors, and the form in which a schedule is stored. */
#include "lib/schedule/schedule_internal.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/lookalike.h"

/* `size` bytes of valid UTF-8. */
static uint32_t code_point(const unsigned char *bytes, size_t size)
{
    uint32_t code = size == 1 ? bytes[0] : bytes[0] & (0xFFu >> (size + 1));
    for (size_t i = 1; i < size; i++)
        code = code << 6 | (bytes[i] & 0x3Fu);
    return code;
}

enum status characters_check(const char *text, size_t size, struct error *err)
{
    size_t at = 0;
    while (at < size && ((text[at] >= ' ' && text[at] <= '~') || text[at] == '\t'))
        at++;
    if (at == size)
        return STATUS_OK;
    const size_t length = utf8_sequence_size(text + at, size - at);
    if (length == 0)
        return error_set(err, STATUS_INVALID, "byte %zu is not UTF-8; write ASCII letters, digits and signs", at + 1);
    const struct lookalike *known = lookalike_at(text + at, size - at);
    if (known != NULL) {
        const bool is_quote = known->ascii == '"' || known->ascii == '\'';
        return error_set(err, STATUS_INVALID, "character %zu is %s; %s", at + 1, known->name,
                         is_quote ? "write straight quotes (\") around the value, or none" : known->advice);
    }
    const unsigned code = code_point((const unsigned char *)text + at, length);
    if (code == '\n' || code == '\r')
        return error_set(err, STATUS_INVALID, "character %zu is a line break (U+%04X); write one line", at + 1, code);
    return error_set(err, STATUS_INVALID, "character %zu is %s (U+%04X); write ASCII letters, digits and signs", at + 1,
                     length == 1 ? "a control character" : "not ASCII", code);
}

/* Writes +0100 or +01 as +01:00, and returns the bytes that it has read; 0: `text` is something else. */
static size_t complete_offset(const char *text, char out[sizeof "+01:00"])
{
    const size_t digits = *text == '+' || *text == '-' ? strspn(text + 1, "0123456789") : 0;
    if (digits != 4 && (digits != 2 || text[3] == ':'))
        return 0;
    (void)snprintf(out, sizeof "+01:00", "%.3s:%.2s", text, digits == 4 ? text + 3 : "00");
    return 1 + digits;
}

bool schedule_text_canonical(const char *text, char out[JOB_SCHEDULE_TEXT_MAX + 1])
{
    const char *end = text + strlen(text);
    size_t size = 0;
    bool is_in_time = false; /* only a time has a colon, and its offset comes after that */
    while (*text != '\0') {
        const bool is_plain = !is_in_time && *text != ':' && (unsigned char)*text < 0x80;
        if (is_plain && size < JOB_SCHEDULE_TEXT_MAX) {
            out[size++] = *text++;
            continue;
        }

        char part[sizeof "+01:00"] = " ";
        const struct lookalike *known = lookalike_at(text, (size_t)(end - text));
        size_t taken = known != NULL && known->is_no_break_space ? strlen(known->text) : 0;
        if (taken == 0 && is_in_time)
            taken = complete_offset(text, part);
        if (taken == 0)
            part[taken++] = *text;
        const size_t part_size = strlen(part);
        if (size + part_size > JOB_SCHEDULE_TEXT_MAX)
            return false;
        memcpy(out + size, part, part_size);
        size += part_size;
        is_in_time = is_in_time || *text == ':';
        text += taken;
    }
    out[size] = '\0';
    return true;
}
