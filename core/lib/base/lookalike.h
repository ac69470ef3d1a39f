/* Characters that word processors and web pages put in the place of ASCII: other spaces, curly quotes, dashes. A person
 * cannot see why a text with them is refused, so messages name them. Pure. */
#ifndef CHRONOS_LIB_BASE_LOOKALIKE_H
#define CHRONOS_LIB_BASE_LOOKALIKE_H

#include <stdbool.h>
#include <stddef.h>

struct lookalike {
    const char *text;   /* in UTF-8 */
    char ascii;         /* the character that it replaces; '\0': it is invisible */
    const char *name;   /* "an en dash (U+2013)" */
    const char *advice; /* "write -" */
    bool is_no_break_space;
};

/* The one with which the text begins, and the first one in the text; NULL: none. */
const struct lookalike *lookalike_at(const char *text, size_t size);
const struct lookalike *lookalike_find(const char *text, size_t size);

/* If `text` has one, appends "; the text has an en dash (U+2013); write -" to `message`, unless the message is full.
 * `text` may be the message itself. */
void lookalike_explain(char *message, size_t message_size, const char *text, size_t size);

#endif
