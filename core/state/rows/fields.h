/* Tagged fields at the end of rows and commands of feature level 2. A later version can add a field without a new
 * format.
 *
 *   fields | u32 size of all fields        a field: u16 tag, u32 size, value; tags ascend and do not repeat
 *
 * The size comes last, because some bodies extend to the end of their bytes: a reader takes the fields first. */
#ifndef CHRONOS_STATE_ROWS_FIELDS_H
#define CHRONOS_STATE_ROWS_FIELDS_H

#include "lib/base/codec.h"

size_t fields_begin(const struct buffer *out); /* returns the argument for fields_end */
void put_field(struct buffer *out, uint16_t tag, struct bytes value);
void fields_end(struct buffer *out, size_t begin);

/* Takes the fields from the end of *r. If they are damaged, both readers fail. */
struct reader take_fields(struct reader *r);
/* False: no more fields, or they are damaged (`failed`). *tag is the previous field's; start with 0. */
bool next_field(struct reader *fields, uint16_t *tag, struct bytes *ret_value);

#endif
