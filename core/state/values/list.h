/* Reads the items of a step with `each` (state/sets/items.h). Pure.
 *
 * An object fills the parameters that the job declares. Any other item fills the job's only parameter, or else the
 * only one without a default. Messages name an invalid item by its number and its other fields, and never quote the
 * invalid value. */
#ifndef CHRONOS_STATE_VALUES_LIST_H
#define CHRONOS_STATE_VALUES_LIST_H

#include "state/rounds/values.h"
#include "state/values/params.h"

/* Splits a list into the texts of its items. A text that begins with "[" is a JSON array. In any other text, each line
 * that is not blank is an item: a JSON object or null, or else its text without the blanks around it. */
struct list_cursor {
    const char *at; /* NULL: the list has ended */
    bool is_array;
    bool is_broken; /* the array has no proper end */
};
struct list_cursor list_cursor_of(const char *text);
bool list_next(struct list_cursor *cursor, struct bytes *ret);

/* Reads a list in parts, and appends its items to `sets` in the form of job_rules.sets. It borrows all arguments. */
struct list_reader {
    const struct params *params;
    struct buffer *sets;
    struct list_cursor cursor;
    bool is_literal;
    uint32_t count, count_max;
    struct buffer *identities; /* the caller may set it, to get one for each item (state/values/identity.h) */
    struct list_work *works;   /* a hash table of the items so far */
};
/* INVALID; NO_MEMORY. Call list_reader_deinit in every case. */
must_use enum status list_reader_init(struct list_reader *reader, const struct params *params,
                                      const struct value *output, struct buffer *sets, struct error *err);
/* Reads at most `count` further items. BUSY: more are left. INVALID; NO_MEMORY. */
must_use enum status list_reader_read(struct list_reader *reader, uint32_t count, struct error *err);
void list_reader_deinit(struct list_reader *reader); /* accepts a zeroed one */

/* Reads the whole output at once. */
must_use enum status list_read_output(const struct params *params, const struct value *output, struct buffer *sets,
                                      struct error *err);
/* Whether the output begins like a JSON array. */
bool list_is_array(const struct value *output);
/* The same as list_read_output for a list in a job, whose objects may have no other members than parameters. */
must_use enum status list_read_literal(const struct params *params, const cJSON *list, struct buffer *sets,
                                       struct error *err);

/* Appends a gathered array, with the value null for each item that has not succeeded. Any other JSON stays as it is. */
void list_hide_failures(const char *array, struct buffer *out);
bool list_has_failures(const char *array); /* false: list_hide_failures would change nothing */

#endif
