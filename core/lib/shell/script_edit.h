/* Adds code to a script that script.h has read, for guards and for strict commands. An edit goes from left to right,
 * keeps each command and adds no line, so the shell's messages have the line numbers of the original. Pure. */
#ifndef CHRONOS_LIB_SHELL_SCRIPT_EDIT_H
#define CHRONOS_LIB_SHELL_SCRIPT_EDIT_H

#include "lib/base/buffer.h"

/* The programs whose exit code 1 means that no line has matched. */
#define SCRIPT_GREPS " grep egrep fgrep zgrep "

struct script_edit {
    const char *copied; /* the script is in `out` up to here */
    struct buffer *out;
};

/* Copies the script up to `place`. Returns the buffer to which the caller appends what belongs before that place. */
static inline struct buffer *script_edit_insert_at(struct script_edit *edit, const char *place)
{
    buffer_append(edit->out, edit->copied, (size_t)(place - edit->copied));
    edit->copied = place;
    return edit->out;
}

#endif
