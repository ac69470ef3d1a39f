/* What the parts of a strict command share. strict.c starts the shell, strict_rewrite.c adds calls of helper functions
 * to the script, strict_prelude.c defines those functions, and strict_failure.c reads what they report. */
#ifndef CHRONOS_LIB_SHELL_STRICT_INTERNAL_H
#define CHRONOS_LIB_SHELL_STRICT_INTERNAL_H

#include "lib/shell/script.h"
#include "lib/shell/strict.h"

/* A notice is a line with this text and three numbers: the site at which the main shell has started the subshell (0 in
 * the main shell), the site that has failed, and the exit code. A site is 1 plus the offset of a command in the script.
 */
#define STRICT_NOTICE "chronos: strict "

enum { STRICT_SUBSTITUTION_DEPTH_MAX = 8 }; /* deeper ones stay as they are */

/* The parts of the prelude that a rewritten script needs. */
enum strict_need {
    NEEDS_PIPES = 1 << 0,
    NEEDS_FILTERS = 1 << 1,
    NEEDS_RELAXING = 1 << 2,
    NEEDS_SOURCING = 1 << 3,
    NEEDS_OWN_DESCRIPTOR = 1 << 4, /* the script redirects its errors, but the notices must reach Chronos */
    NEEDS_LINE_NUMBERS = 1 << 5,   /* the script has no sites, so a notice has the negative line number instead */
    NEEDS_RELAXED_CALLS = 1 << 6,
};

struct strict_plan {
    bool names_bash; /* in its "#!" line */
    bool has_notices;
    bool has_trace; /* the script may run with `set -x`, which should not show the helpers */
    unsigned needs;
};

/* Appends the text of a valid script from `begin` on, with the calls of the helpers. Adds to plan->needs. */
void strict_rewrite(const struct script *script, const char *begin, struct strict_plan *plan, struct buffer *out);

/* Appends the options and helpers as the beginning of one line. */
void strict_write_prelude(const char *command, const struct strict_plan *plan, struct buffer *out);
/* Appends the call of a helper, in a form that neither stops the script nor appears in its trace. */
void strict_write_call(const struct strict_plan *plan, const char *call, struct buffer *out);

#endif
