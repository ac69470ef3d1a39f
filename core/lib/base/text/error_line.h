/* Finds the line of a run's output that says why it has failed, and tells one error from another
 * (docs/guides/failures.md). The output may have any bytes. Pure; any thread.
 *
 * From feature level 10 on, apply stores these results. Once that level is released, a change needs a rule. */
#ifndef CHRONOS_LIB_BASE_TEXT_ERROR_LINE_H
#define CHRONOS_LIB_BASE_TEXT_ERROR_LINE_H

#include "lib/base/buffer.h"

enum { ERROR_LINE_SIZE = 301, OUTPUT_LINE_SIZE = 1025 }; /* with the NUL */

/* A walk through the program's own lines. It leaves out blank lines and the notes of Chronos. Set only `rest`. */
struct output_lines {
    struct bytes rest;
    char text[OUTPUT_LINE_SIZE]; /* the beginning of the line, without escape sequences and trailing blanks */
    bool follows_gap;            /* output is missing before the line, perhaps with its beginning */
    bool precedes_gap;           /* likewise after it */
};
/* Moves to the next line. Returns false at the end. */
bool output_lines_next(struct output_lines *lines);

/* If both ends of a long output do not show its error line, a note with that line and a "]" precedes the gap. */
#define ERROR_NOTE_BEGIN "[chronos: error line: "

/* Writes the line of that note, or else the exception's line of the last traceback, or else the last line with an error
 * word, or else the last line. A line that only says that there were errors gives way to an earlier complaint.
 * "": the program has printed nothing. */
void error_line_find(struct bytes output, char ret[ERROR_LINE_SIZE]);

/* Returns a hash of the words in the text, without numbers, times and ids, but with an HTTP status. It is never 0. */
uint32_t error_fingerprint(const char *text);
/* Returns a hash of the fingerprints of all lines. Their order and repetitions do not count. It is never 0. */
uint32_t output_fingerprint(struct bytes output);

#endif
