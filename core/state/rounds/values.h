/* Lists of values: the parameters or the outputs of a run. Each value is its name, NUL, its kind, its text, NUL. A list
 * is sorted by value_names_compare and has each name once. Names and texts are UTF-8 without NUL. Pure. */
#ifndef CHRONOS_STATE_ROUNDS_VALUES_H
#define CHRONOS_STATE_ROUNDS_VALUES_H

#include "lib/base/json.h"

enum value_kind { VALUE_TEXT = 't', VALUE_JSON = 'j' /* the text is one JSON value: a number, a boolean, ... */ };
struct value {
    const char *name, *text; /* borrowed from the list */
    enum value_kind kind;
    /* Level 4, of a parameter: it differed from its default when it was given, and tells work apart. Its kind is stored
     * as a capital letter, which no agent gets. */
    bool is_distinct;
};

/* Puts the value at its place, or replaces the one of that name. `name` is not empty; neither it nor `text` lies in the
 * list. The limit of the buffer limits the list: check `failed` after the last value. */
void values_add(struct buffer *list, const char *name, enum value_kind kind, const char *text);
/* The same for a name that sorts behind all those of the list. */
void values_append(struct buffer *list, const char *name, enum value_kind kind, const char *text);
/* Start with a zeroed *value. False: there is no further one. */
bool values_next(struct bytes list, struct value *value);
bool values_find(struct bytes list, const char *name, struct value *ret);
/* Appends the values of both lists to the empty `out`, in which neither lies. `first` wins where both have a name. */
void values_merge(struct bytes first, struct bytes second, struct buffer *out);
/* Appends the values of `list` that `base` lacks or has otherwise, so that values_merge with `base` gives the list
 * again. False: that is impossible, because `base` has a further name. */
bool values_subtract(struct bytes list, struct bytes base, struct buffer *out);
struct bytes value_as_list(const struct value *value); /* of one that was read from a list; borrowed */
/* Whether each value of `part` is in `all`, with the same text. */
bool values_include(struct bytes all, struct bytes part);
/* For a list from outside: form, order, UTF-8, and the JSON of VALUE_JSON. */
bool values_are_valid(struct bytes list);
bool values_are_valid_params(struct bytes list); /* the same; they may be distinct */
/* Marks a value that was read from this list. */
void values_set_distinct(struct buffer *list, const struct value *value, bool is_distinct);
/* A hash of the distinct values; 0: there is none. */
uint64_t values_key(struct bytes list);
/* "region=us, tenant=7", on one line. Long values and long lists are cut, and end with "...". `size` is at least 64. */
void values_describe(struct bytes list, bool only_distinct, char *ret, size_t size);
/* Writes a member with an object; nothing for an empty list. */
void values_write(struct json_writer *w, const char *key, struct bytes list);
void values_write_object(struct json_writer *w, struct bytes list); /* only the object, also an empty one */

/* Case does not count in names, in all functions here: commands get `region` and `REGION` as the same variable. */
int value_names_compare(const char *a, const char *b);
bool value_names_have(struct bytes names, const char *name); /* `names`: texts */

#endif
