/* Collects "warnings" of an answer: settings that are valid but often not intended, in the order of the checks. */
#ifndef CHRONOS_NODE_JOB_WARNINGS_H
#define CHRONOS_NODE_JOB_WARNINGS_H

#include "lib/base/buffer.h"

struct job_warnings {
    struct buffer texts; /* JSON strings separated by commas; allocated with the first warning */
};

void job_warnings_init(struct job_warnings *warnings);
void job_warnings_deinit(struct job_warnings *warnings); /* accepts a zeroed one */

/* `pointer` names the field: "/config/timeout" puts "config/timeout: " before the message; "" names none. Drops
 * duplicates, and everything beyond 64 KiB. */
void job_warnings_add(struct job_warnings *warnings, const char *pointer, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* An answer without warnings has no member "warnings", because clients for 0.1.0 expect the members that GET shows. */
bool job_warnings_empty(const struct job_warnings *warnings);

/* Appends "warnings": [...] to the members of `object`, a complete JSON object. */
void job_warnings_append(const struct job_warnings *warnings, struct buffer *object);

#endif
