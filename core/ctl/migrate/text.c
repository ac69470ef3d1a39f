#include "ctl/migrate/text.h"

#include <string.h>

#include "lib/base/encoding.h"
#include "lib/base/file.h"

static bool is_comment(struct bytes line)
{
    const char *text = line.data;
    size_t at = 0;
    while (at < line.size && (text[at] == ' ' || text[at] == '\t'))
        at++;
    return at < line.size && text[at] == '#';
}

/* Appends one line, which has no "\n". Returns NULL, or what is wrong with its encoding. */
static const char *append_line(struct migrate_text *out, struct bytes line, enum migrate_form form)
{
    const char *text = line.data;
    const bool has_return = line.size > 0 && text[line.size - 1] == '\r';
    line.size -= has_return;

    if (form == MIGRATE_LINES && is_comment(line)) {
        for (size_t i = 0; i < line.size; i++)
            buffer_append(&out->text, text[i] != '\0' ? text + i : "?", 1);
        return NULL;
    }

    struct bytes ignored;
    const char *problem = text_of_file(line, &ignored);
    if (problem != NULL)
        return problem;
    if (form == MIGRATE_DOCUMENT && !utf8_valid(text, line.size, NULL))
        return "this is not UTF-8 text; save the file as UTF-8";

    out->carriage_returns |= has_return;
    buffer_append(&out->text, text, line.size);
    return NULL;
}

static enum status decode(struct bytes content, const char *label, enum migrate_form form, struct migrate_text *ret,
                          struct error *err)
{
    const struct bytes text = text_without_mark(content.data, content.size);
    ret->mark = text.size < content.size;

    const char *end = (const char *)text.data + text.size;
    unsigned number = 1;
    for (const char *at = text.data; at < end; number++) {
        const char *newline = memchr(at, '\n', (size_t)(end - at));
        ret->cut = newline == NULL;
        const struct bytes line = {at, (size_t)((ret->cut ? end : newline) - at)};
        const char *problem = append_line(ret, line, form);
        if (problem != NULL)
            return error_set(err, STATUS_MALFORMED, "%s:%u: %s", label, number, problem);

        buffer_append_char(&ret->text, '\n');
        at = ret->cut ? end : newline + 1;
    }

    if (ret->text.failed != STATUS_OK)
        return error_set(err, ret->text.failed, "%s: larger than %d MiB", label, MIGRATE_FILE_MAX >> 20);
    return STATUS_OK;
}

enum status migrate_text_decode(const void *data, size_t size, const char *label, enum migrate_form form,
                                struct migrate_text *ret, struct error *err)
{
    struct migrate_text text = {.text = {.limit = MIGRATE_TEXT_MAX}};
    enum status status = decode((struct bytes){data, size}, label, form, &text, err);
    if (status == STATUS_OK)
        *ret = text;
    else
        migrate_text_deinit(&text);
    return status;
}

enum status migrate_text_read(const char *path, enum migrate_form form, struct migrate_text *ret, struct error *err)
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
                                     is_input ? "standard input" : path, form, ret, err);
    buffer_deinit(&bytes);
    return status;
}

void migrate_text_deinit(struct migrate_text *text)
{
    buffer_deinit(&text->text);
}
