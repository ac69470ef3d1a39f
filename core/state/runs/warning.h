/* Level 4: a success can have a warning. Its report has the text as `error`, with the cause WARNING_CAUSE. Its record
 * has the cause WARNING_MARK, which no report can have, and the API shows the text as `warning`. */
#ifndef CHRONOS_STATE_RUNS_WARNING_H
#define CHRONOS_STATE_RUNS_WARNING_H

#include <stdbool.h>
#include <string.h>

#include "lib/base/json.h"

#define WARNING_CAUSE "warning"
#define WARNING_MARK "!"

static inline bool cause_is_warning(const char *recorded)
{
    return recorded[0] == WARNING_MARK[0];
}

/* The `error` of a record with this cause, unless that is a warning. */
static inline const char *error_unless_warning(const char *cause, const char *error)
{
    return cause_is_warning(cause) ? "" : error;
}

/* Writes the member `cause` or `warning`, if the record has one. */
static inline void cause_write(struct json_writer *w, const char *cause, const char *error)
{
    if (cause_is_warning(cause))
        json_member_string(w, "warning", error);
    else if (cause[0] != '\0')
        json_member_string(w, "cause", cause);
}

#endif
