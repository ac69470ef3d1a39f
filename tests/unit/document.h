/* Checks reference sections of the pages under docs/, which are generated from the tables in the code.
 *
 * A section is between two marks: "<!-- NAME: begin -->" and "<!-- NAME: end -->" in Markdown, `.\" NAME: begin` and
 * `.\" NAME: end` in a man page. */
#ifndef CHRONOS_TESTS_DOCUMENT_H
#define CHRONOS_TESTS_DOCUMENT_H

#include "lib/base/buffer.h"

/* Fails if the section of `page`, a path below docs/, differs from `present`. If CHRONOS_TEST_WRITE_DOCS is set, writes
 * the section instead. Frees `present`. */
void document_check(const char *page, const char *name, struct buffer *present);

enum document_format { DOCUMENT_MARKDOWN, DOCUMENT_MAN };

/* One key, field or option: a row of a table in Markdown, an item of a list in a man page. */
struct document_row {
    const char *name;
    const char *value;    /* the allowed values */
    const char *standard; /* the default; "" if `help` describes it, or there is none */
    const char *help;
};
/* The head of a Markdown table of such rows; nothing in a man page. `what`: "key". */
void document_append_head(struct buffer *out, enum document_format format, const char *what);
void document_append_row(struct buffer *out, enum document_format format, const struct document_row *row);

/* Text for a man page; text in backquotes becomes bold. */
void document_append_roff(struct buffer *out, const char *text);

#endif
