/* The result line of an executor that is a program (docs/reference/program-executors.md). With such a last line, the
 * program says that its run is lost, or must not be retried:
 *
 *   chronos: failed: ERROR            chronos: lost: ERROR
 *   chronos: failed, no retry: ERROR  chronos: lost, no retry: ERROR
 */
#ifndef CHRONOS_EXEC_ATTEMPT_PROGRAM_RESULT_H
#define CHRONOS_EXEC_ATTEMPT_PROGRAM_RESULT_H

#include "lib/base/buffer.h"

#define RESULT_FAILED "chronos: failed: "
#define RESULT_FAILED_FINALLY "chronos: failed, no retry: "
#define RESULT_LOST "chronos: lost: "
#define RESULT_LOST_FINALLY "chronos: lost, no retry: "

struct attempt;

/* The beginning of the last line of output that is not empty. Start with zeros. */
struct last_line {
    char start[sizeof "stderr: " RESULT_FAILED_FINALLY];
    uint8_t size;
    bool has_ended;
};

/* Reads the next piece of output. It is not masked or limited yet, so neither can change the result. */
void last_line_read(struct last_line *line, struct bytes output);

/* Applies the result line to the report of an ended attempt. Returns false if the usual rules must complete it. */
bool program_result_judge(struct attempt *attempt);

#endif
