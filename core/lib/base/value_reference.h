/* References to parameters and outputs inside a text. Only these forms are references:
 *
 *   ${param:NAME}       letters, digits and _, no digit first
 *   ${output:JOB.NAME}  JOB is the name or id of a job, and ends at the last dot
 *   ${output:JOB.NAME:-DEFAULT}  DEFAULT has no }, $, ", backslash or control character
 *
 * "$${" begins none. JSON escapes none of their characters, so the text may also be a whole document. Pure; the time is
 * linear in the size of the text. */
#ifndef CHRONOS_LIB_BASE_VALUE_REFERENCE_H
#define CHRONOS_LIB_BASE_VALUE_REFERENCE_H

#include "lib/base/buffer.h"

enum { VALUE_REFERENCE_NAME_MAX = 64, VALUE_REFERENCE_DEFAULT_MAX = 256 };

/* Borrowed from the text. */
struct value_reference {
    struct bytes whole; /* from "${" to "}" */
    struct bytes key;   /* "NAME" or "JOB.NAME" */
    struct bytes job;   /* empty: a parameter */
    struct bytes name;
    struct bytes fallback; /* the default; `data` NULL: there is none */
};

/* Finds the first reference in *rest, and moves *rest past it. False: there is none; *rest stays. */
bool value_reference_next(struct bytes *rest, struct value_reference *ret);
bool value_reference_is_in(struct bytes text);
/* Whether an output can have this name. */
bool value_reference_is_name(struct bytes name);

#endif
