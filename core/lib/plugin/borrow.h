/* Marks the life of borrowed bytes. A backend may keep them much longer, which would hide a late use. So the programs
 * of tests make them unreadable (tests/lib/borrow.c). In a released program, these functions do nothing. [any] */
#ifndef CHRONOS_LIB_PLUGIN_BORROW_H
#define CHRONOS_LIB_PLUGIN_BORROW_H

#include "lib/base/buffer.h"

/* May replace *bytes by a copy. `lender` and `group` are any addresses that name it in the functions below. */
void borrow_begin(const void *lender, const void *group, struct bytes *bytes);
/* These end the life of all bytes of the lender, or of the group. */
void borrow_end(const void *lender);
void borrow_end_group(const void *group);

#endif
