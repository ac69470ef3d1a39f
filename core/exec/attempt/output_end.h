/* Turns the end of a closed capture into the text of an error. The capture is masked already. The text is one line of
 * UTF-8 without control characters. */
#ifndef CHRONOS_EXEC_ATTEMPT_OUTPUT_END_H
#define CHRONOS_EXEC_ATTEMPT_OUTPUT_END_H

#include "exec/attempt/capture.h"

enum { OUTPUT_END_MAX = 300 }; /* bytes; the rest of an error is left for hints */

/* Writes the last lines that are not blank, with " | " between them: at most `count`, and only as many as fit. A last
 * line that is too long loses its end. Leaves `out` as it is if there is no such line. `output` may be NULL. */
void output_end_write(const struct capture *output, uint32_t count, char out[ERROR_TEXT_SIZE]);

#endif
