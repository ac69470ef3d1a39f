/* The output of the last failure of each crontab line, in a directory that only the agent's user can read. It is not
 * masked. A file has the id of its line as its name, and begins with a line that says when and how the run failed. */
#ifndef CHRONOS_AGENT_SUPERVISOR_FAILED_OUTPUT_H
#define CHRONOS_AGENT_SUPERVISOR_FAILED_OUTPUT_H

#include "state/command.h"

enum { FAILED_OUTPUT_BYTES_MAX = 64 << 10, FAILED_OUTPUT_FILES_MAX = 256 };

/* Keeps the end of the output, and deletes the oldest file beyond the limit. Logs a failure. */
void failed_output_keep(const char *directory, const struct id *line, const struct run_report *report,
                        struct bytes output);
/* Appends the file whose id begins with these digits. NOT_FOUND: none or several do. */
must_use enum status failed_output_read(const char *directory, const char *digits, struct buffer *out,
                                        struct error *err);

#endif
