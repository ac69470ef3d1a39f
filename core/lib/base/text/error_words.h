/* Recognizes a line of output that reports an error, in English, German or French (docs/guides/failures.md).
 * Pure; any thread. The time is linear in the size of the line. */
#ifndef CHRONOS_LIB_BASE_TEXT_ERROR_WORDS_H
#define CHRONOS_LIB_BASE_TEXT_ERROR_WORDS_H

#include <stdbool.h>

/* Whether the line has an error word such as "failed", as a whole word in any case. A part of a file name or an option
 * does not count, and neither does a word that says there was no error, as in "0 failed" or "error: none". A plural
 * counts only with a number above zero, as in "3 errors". The line may have any bytes, but no escape sequences of
 * terminals. */
bool error_words_are_in(const char *line);

#endif
