/* Members of JSON objects that the state has written itself, without a tree of the whole text. */
#ifndef CHRONOS_NODE_JOB_JSON_SLICE_H
#define CHRONOS_NODE_JOB_JSON_SLICE_H

#include <stdbool.h>

#include "lib/base/buffer.h"

/* Lists of names end with NULL. Both append members without the braces of the object. */
void json_append_members(struct bytes object, const char *const *left_out, struct buffer *out);
void json_append_chosen(struct bytes object, const char *const *chosen, struct buffer *out);
/* The text of a value, such as "\"failed\"" or "12"; data NULL: there is no such member. */
struct bytes json_member_text(struct bytes object, const char *name);
/* For a value that is a number; otherwise -1. */
int64_t json_member_number(struct bytes object, const char *name);

#endif
