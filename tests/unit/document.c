#include "document.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "lib/base/file.h"

enum { PAGE_SIZE_MAX = 1 << 20, MARK_SIZE = 64, PAGE_MODE = 0644 };

/* The beginning of the line with a mark. */
static char *find_mark(const struct buffer *page, const char *name, const char *which)
{
    char mark[MARK_SIZE];
    (void)snprintf(mark, sizeof mark, " %s: %s", name, which);
    char *at = strstr(page->data, mark);
    if (at == NULL)
        fail_msg("the page has no mark \"%s\"", mark);
    while (at > page->data && at[-1] != '\n')
        at--;
    return at;
}

static void write_section(const char *path, const struct buffer *page, const char *begin, const char *end,
                          const struct buffer *present)
{
    struct buffer whole;
    struct error err;
    buffer_init(&whole, PAGE_SIZE_MAX);
    buffer_append(&whole, page->data, (size_t)(begin - page->data));
    buffer_append(&whole, present->data, present->size);
    buffer_append_string(&whole, end);
    assert_int_equal(whole.failed, STATUS_OK);
    if (file_write_atomic(path, whole.data, whole.size, PAGE_MODE, &err) != STATUS_OK)
        fail_msg("%s", err.message);
    buffer_deinit(&whole);
}

void document_check(const char *page, const char *name, struct buffer *present)
{
    char path[FILE_PATH_SIZE];
    struct buffer text;
    struct error err;
    assert_int_equal(present->failed, STATUS_OK);
    (void)snprintf(path, sizeof path, "%s/%s", DOCUMENTATION, page);
    buffer_init(&text, PAGE_SIZE_MAX);
    if (file_read(path, &text, &err) != STATUS_OK)
        fail_msg("%s", err.message);
    const char *begin = strchr(find_mark(&text, name, "begin"), '\n') + 1, *end = find_mark(&text, name, "end");
    bool is_same =
        end >= begin && (size_t)(end - begin) == present->size && memcmp(begin, present->data, present->size) == 0;
    if (!is_same && getenv("CHRONOS_TEST_WRITE_DOCS") != NULL) {
        write_section(path, &text, begin, end, present);
    } else if (!is_same) {
        (void)printf("%s", present->data); /* too long for a message of cmocka */
        fail_msg("the section \"%s\" of docs/%s is out of date; `CHRONOS_TEST_WRITE_DOCS=1 ctest -R _docs` writes it",
                 name, page);
    }
    buffer_deinit(&text);
    buffer_deinit(present);
}

void document_append_roff(struct buffer *out, const char *text)
{
    bool is_bold = false;
    if (*text == '.' || *text == '\'')
        buffer_append_string(out, "\\&"); /* otherwise the line would be a macro */
    for (; *text != '\0'; text++) {
        if (*text == '`') {
            is_bold = !is_bold;
            buffer_append_string(out, is_bold ? "\\fB" : "\\fP");
        } else if (*text == '\\') {
            buffer_append_string(out, "\\e");
        } else if (*text == '-') {
            buffer_append_string(out, "\\-");
        } else {
            buffer_append_char(out, *text);
        }
    }
}

void document_append_head(struct buffer *out, enum document_format format, const char *what)
{
    if (format == DOCUMENT_MARKDOWN)
        buffer_appendf(out, "| %s | value | default | meaning |\n|---|---|---|---|\n", what);
}

void document_append_row(struct buffer *out, enum document_format format, const struct document_row *row)
{
    assert_int_equal(row->help[strlen(row->help) - 1], '.'); /* it ends like a sentence */
    if (format == DOCUMENT_MARKDOWN) {
        assert_null(strchr(row->help, '|'));
        buffer_appendf(out, "| `%s` | %s | %s | %s |\n", row->name, row->value, row->standard, row->help);
        return;
    }
    buffer_appendf(out, ".It Sy %s\n", row->name);
    document_append_roff(out, row->help);
    buffer_append_string(out, "\n(");
    document_append_roff(out, row->value);
    if (row->standard[0] != '\0') {
        buffer_append_string(out, "; default: ");
        document_append_roff(out, row->standard);
    }
    buffer_append_string(out, ")\n");
}
