/* Converts single values the way people write them: an option of type text accepts "PORT: 8080", a boolean one accepts
 * "no". Pure. */
#ifndef CHRONOS_LIB_BASE_SCALAR_H
#define CHRONOS_LIB_BASE_SCALAR_H

#include <stdbool.h>
#include <stddef.h>

#include <cjson/cJSON.h>

/* true, yes, on, false, no, off, in any letter case. Returns false for other text. */
bool scalar_read_bool(const char *text, bool *ret);

/* Numbers that arrive as text: those in quotes, and those that YAML has and JSON lacks, such as "+5", ".5", 0x1f and
 * 0o17. Returns false for other text, also for 022, which some take as octal. */
bool scalar_read_number(const char *text, double *ret);

/* Turns a number or boolean into the text that the user wrote; leaves other values alone. False: out of memory. */
bool scalar_make_text(cJSON *value);
/* Turns text such as "yes" into a boolean; leaves other values alone. */
void scalar_make_bool(cJSON *value);
/* Turns text that scalar_read_number accepts into a number; leaves other values alone. */
void scalar_make_number(cJSON *value);

/* Stores a number's original text, if JSON allows it and printing the value would give another one ("1.10", more digits
 * than a double holds). json_print then writes that text. False: out of memory. */
bool scalar_keep_number(cJSON *number, const char *text, size_t size);
/* Drops that text, so that json_print writes the normal form. */
void scalar_normalise_number(cJSON *number);
/* Calls scalar_keep_number for each number of the tree that cJSON has read from this text. */
bool scalar_keep_numbers(cJSON *tree, const char *text, size_t size);
/* True if scalar_keep_number would store nothing. */
bool scalar_number_is_plain(const char *text, size_t size);

#endif
