/* Regular expressions that match a whole value in time proportional to its size: a position automaton (Glushkov) on
 * sets of bits, without backtracking. Pure; a compiled pattern is read-only.
 *
 * Syntax: characters, `.` (no line feed), [a-z] and [^a-z], \d \w \s and their capitals, \n \r \t, \ before a
 * punctuation mark, ( ) and (?: ), |, * + ? {n} {n,} {n,m}. ^ and $ at the ends change nothing. */
#ifndef CHRONOS_STATE_VALUES_PATTERN_H
#define CHRONOS_STATE_VALUES_PATTERN_H

#include "lib/base/buffer.h"
#include "lib/base/error.h"

enum { PATTERN_POSITIONS_MAX = 256 }; /* characters and classes, after {n,m} is written out */

struct pattern;

/* `text` is UTF-8. INVALID with a message; NO_MEMORY. Release *ret with free(). */
must_use enum status pattern_compile(const char *text, struct pattern **ret, struct error *err);
/* Invalid UTF-8 matches nothing. */
bool pattern_matches(const struct pattern *pattern, struct bytes value);

#endif
