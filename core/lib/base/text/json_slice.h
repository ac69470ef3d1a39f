/* Reads parts of a JSON text without a tree. It accepts any bytes and checks nothing, so the text must come from the
 * node itself, or the caller must parse the parts. A key that is written with escapes has no name. Pure. */
#ifndef CHRONOS_LIB_BASE_TEXT_JSON_SLICE_H
#define CHRONOS_LIB_BASE_TEXT_JSON_SLICE_H

#include <stdbool.h>

#include "lib/base/buffer.h"

/* --- the elements of an array, or the members of an object --- */

struct json_items {
    const char *at; /* the opening bracket, or the byte behind the last item that was returned */
    const char *end;
};
/* False: the text does not begin with this bracket. */
bool json_items_begin(struct bytes text, char bracket, struct json_items *ret);
/* Begins the array that is the member `name` of an object. False: there is no such array. */
bool json_items_of_member(struct bytes object, const char *name, struct json_items *ret);
/* *ret is an element, or a member with its key. False: the items have ended. */
bool json_items_next(struct json_items *items, struct bytes *ret);

/* --- members by name --- */

/* No name is empty, and lists of names end with NULL. Both append members without the braces of the object. */
void json_append_members(struct bytes object, const char *const *left_out, struct buffer *out);
void json_append_chosen(struct bytes object, const char *const *chosen, struct buffer *out);
/* The text of a value, such as "\"failed\"" or "12"; data NULL: there is no such member. */
struct bytes json_member_text(struct bytes object, const char *name);
/* For a value that is a number; otherwise -1. */
int64_t json_member_number(struct bytes object, const char *name);

#endif
