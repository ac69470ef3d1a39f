#include "ctl/commands/call_file.h"

#include <inttypes.h>
#include <string.h>

#include "lib/base/encoding.h"

static int next_byte(struct call_file *reader)
{
    const int byte = getc(reader->file);
    reader->line += byte == '\n';
    return byte;
}

/* Reads the two bytes after `first`, and returns whether the three are a byte order mark. */
static bool take_mark(struct call_file *reader, int first)
{
    char bytes[3] = {(char)first};
    return text_without_mark(bytes, 1 + fread(bytes + 1, 1, 2, reader->file)).size == 0;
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
        else if (byte >= 0x80 && take_mark(reader, byte))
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

/* Says why `first`, which was read last, begins no object. */
static enum status refuse_line(struct call_file *reader, int first, struct error *err)
{
    char head[4] = {(char)first};
    struct bytes text = {head, 1 + fread(head + 1, 1, sizeof head - 1, reader->file)};
    const char *problem = text_of_file(text, &text);
    if (problem != NULL)
        return error_set(err, STATUS_INVALID, "line %" PRId64 ": %s", reader->line, problem);
    return error_set(err, STATUS_INVALID,
                     "line %" PRId64 " is no JSON object; write each call as {\"key\": \"a\", \"delay\": \"3d\"}",
                     reader->line);
}

enum status call_file_next(struct call_file *reader, cJSON **ret, int64_t *ret_line, struct error *err)
{
    const int byte = skip_to_object(reader);
    *ret_line = reader->line;
    if (byte == '{')
        return read_object(reader, ret, err);
    if (ferror(reader->file))
        return error_set(err, STATUS_IO, "cannot read the file");
    if (byte != EOF)
        return refuse_line(reader, byte, err);
    if (reader->list_line != 0)
        return error_set(err, STATUS_INVALID, "line %" PRId64 " begins a list that does not end", reader->list_line);
    return STATUS_NOT_FOUND;
}
