#include "ctl/migrate/text.h"

#include <string.h>

#include "lib/base/file.h"

static void append_code(struct buffer *out, uint32_t code)
{
    char bytes[4] = {(char)code};
    size_t size = code < 0x80 ? 1 : code < 0x800 ? 2 : code < 0x10000 ? 3 : 4;
    static const uint8_t first[] = {0, 0, 0xc0, 0xe0, 0xf0};
    for (size_t i = size; size > 1 && i-- > 0; code >>= 6)
        bytes[i] = (char)(i > 0 ? 0x80 | (code & 0x3f) : first[size] | code);
    buffer_append(out, bytes, size);
}

/* Converts line by line, because editors with different settings may have written the file. False: all of it is
 * UTF-8. */
static bool append_lines(struct buffer *out, const uint8_t *data, size_t size)
{
    bool is_latin1 = false;
    while (size > 0) {
        const uint8_t *newline = memchr(data, '\n', size);
        size_t line = newline != NULL ? (size_t)(newline - data) + 1 : size;
        if (utf8_valid(data, line, NULL)) {
            buffer_append(out, data, line);
        } else {
            is_latin1 = true;
            for (size_t i = 0; i < line; i++)
                append_code(out, data[i]);
        }
        data += line;
        size -= line;
    }
    return is_latin1;
}

static uint32_t unit_at(const uint8_t *data, bool big_endian)
{
    return big_endian ? (uint32_t)data[0] << 8 | data[1] : (uint32_t)data[1] << 8 | data[0];
}

/* False: half a character at the end. */
static bool append_utf16(struct buffer *out, const uint8_t *data, size_t size, bool big_endian)
{
    size_t at = 0;
    while (at + 2 <= size) {
        uint32_t unit = unit_at(data + at, big_endian);
        at += 2;
        if (unit >= 0xd800 && unit < 0xdc00) {
            uint32_t low = at + 2 <= size ? unit_at(data + at, big_endian) : 0;
            if (low < 0xdc00 || low > 0xdfff)
                return false;
            unit = 0x10000 + ((unit - 0xd800) << 10) + (low - 0xdc00);
            at += 2;
        } else if (unit >= 0xdc00 && unit < 0xe000) {
            return false;
        }
        append_code(out, unit);
    }
    return at == size;
}

/* Removes "\r" at the end of each line and of the file. */
static bool drop_carriage_returns(struct buffer *text)
{
    size_t kept = 0;
    for (size_t i = 0; i < text->size; i++)
        if (text->data[i] != '\r' || (i + 1 < text->size && text->data[i + 1] != '\n'))
            text->data[kept++] = text->data[i];
    bool dropped = kept < text->size;
    text->size = kept;
    if (text->data != NULL)
        text->data[kept] = '\0';
    return dropped;
}

static enum status decode(const uint8_t *data, size_t size, const char *label, struct migrate_text *ret,
                          struct error *err)
{
    bool big = size >= 2 && data[0] == 0xfe && data[1] == 0xff,
         little = size >= 2 && data[0] == 0xff && data[1] == 0xfe;
    bool unmarked = !big && !little && size >= 2 && (data[0] == 0) != (data[1] == 0);
    big = big || (unmarked && data[0] == 0);
    if (big || little || unmarked) {
        size_t mark = unmarked ? 0 : 2;
        ret->encoding = "UTF-16";
        if (!append_utf16(&ret->text, data + mark, size - mark, big))
            return error_set(err, STATUS_MALFORMED, "%s: looks like UTF-16, but is not valid; save it as UTF-8", label);
    } else {
        ret->mark = size >= 3 && memcmp(data, "\xef\xbb\xbf", 3) == 0;
        data += ret->mark ? 3 : 0;
        size -= ret->mark ? 3 : 0;
        if (append_lines(&ret->text, data, size))
            ret->encoding = "Latin-1";
    }
    if (ret->text.failed != STATUS_OK)
        return error_set(err, ret->text.failed, "%s: larger than %d MiB", label, MIGRATE_FILE_MAX >> 20);
    if (ret->text.size > 0 && memchr(ret->text.data, '\0', ret->text.size) != NULL)
        return error_set(err, STATUS_MALFORMED, "%s: is not a text file: it has bytes of value 0", label);
    ret->carriage_returns = drop_carriage_returns(&ret->text);
    ret->cut = ret->text.size > 0 && ret->text.data[ret->text.size - 1] != '\n';
    if (ret->cut)
        buffer_append_char(&ret->text, '\n');
    return STATUS_OK;
}

enum status migrate_text_decode(const void *data, size_t size, const char *label, struct migrate_text *ret,
                                struct error *err)
{
    struct migrate_text text = {.encoding = NULL};
    buffer_init(&text.text, MIGRATE_TEXT_MAX);
    enum status status = decode(data, size, label, &text, err);
    if (status == STATUS_OK)
        *ret = text;
    else
        migrate_text_deinit(&text);
    return status;
}

enum status migrate_text_read(const char *path, struct migrate_text *ret, struct error *err)
{
    bool is_input = strcmp(path, "-") == 0;
    struct buffer bytes;
    buffer_init(&bytes, MIGRATE_FILE_MAX);
    enum status status = file_read(is_input ? "/dev/stdin" : path, &bytes, err);
    if (status == STATUS_TOO_LARGE)
        (void)error_set(err, status, "%s: larger than %d MiB; migrate it in parts", is_input ? "standard input" : path,
                        MIGRATE_FILE_MAX >> 20);
    if (status == STATUS_OK)
        status = migrate_text_decode(bytes.data != NULL ? bytes.data : "", bytes.size,
                                     is_input ? "standard input" : path, ret, err);
    buffer_deinit(&bytes);
    return status;
}

void migrate_text_deinit(struct migrate_text *text)
{
    buffer_deinit(&text->text);
}
