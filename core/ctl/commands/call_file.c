#include "ctl/commands/call_file.h"

#include <inttypes.h>
#include <string.h>

static int next_byte(struct call_file *reader)
{
    const int byte = getc(reader->file);
    reader->line += byte == '\n';
    return byte;
}

/* The first byte behind white space, byte order marks, and the brackets and commas of a list. */
static int skip_to_object(struct call_file *reader)
{
    for (;;) {
        const int byte = next_byte(reader);
        if (byte == '[' && reader->list_line == 0)
            reader->list_line = reader->line;
        else if (byte == ']' && reader->list_line != 0)
            reader->list_line = 0;
        else if (byte == 0xef && getc(reader->file) == 0xbb && getc(reader->file) == 0xbf)
            continue;
        else if (byte <= 0 || strchr(" \t\r\n,", byte) == NULL)
            return byte;
    }
}

/* Copies up to the brace that closes the object, or to the first byte that shows that none will. */
static void copy_object(struct call_file *reader, struct buffer *out)
{
    bool is_in_text = false, is_escaped = false;
    buffer_append_char(out, '{');
    for (int depth = 1, byte; depth > 0 && !out->failed && (byte = next_byte(reader)) != EOF;) {
        buffer_append_char(out, (char)byte);
        if (is_in_text && byte == '\n')
            return;
        if (!is_in_text)
            depth += (byte == '{') - (byte == '}');
        is_in_text ^= byte == '"' && !is_escaped;
        is_escaped = is_in_text && byte == '\\' && !is_escaped;
    }
}

static enum status read_object(struct call_file *reader, cJSON **ret, struct error *err)
{
    const int64_t line = reader->line;
    struct buffer text;
    struct error cause;
    buffer_init(&text, CALL_FILE_OBJECT_MAX);
    copy_object(reader, &text);
    const enum status status = text.failed ? error_set(&cause, text.failed, "its object does not end within 16 MiB")
                                           : json_parse(text.data, text.size, ret, &cause);
    buffer_deinit(&text);
    return status ? error_set(err, STATUS_INVALID, "line %" PRId64 " is no JSON (%s)", line, cause.message) : STATUS_OK;
}

enum status call_file_next(struct call_file *reader, cJSON **ret, int64_t *ret_line, struct error *err)
{
    const int byte = skip_to_object(reader);
    *ret_line = reader->line;
    if (byte == '{')
        return read_object(reader, ret, err);
    if (ferror(reader->file))
        return error_set(err, STATUS_IO, "cannot read the file");
    if (byte == 0xff || byte == 0xfe)
        return error_set(err, STATUS_INVALID, "line %" PRId64 " is UTF-16; save the file as UTF-8", reader->line);
    if (byte != EOF)
        return error_set(err, STATUS_INVALID,
                         "line %" PRId64 " is no JSON object; write each call as {\"key\": \"a\", \"delay\": \"3d\"}",
                         reader->line);
    if (reader->list_line != 0)
        return error_set(err, STATUS_INVALID, "line %" PRId64 " begins a list that does not end", reader->list_line);
    return STATUS_NOT_FOUND;
}
