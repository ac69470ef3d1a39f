/* The identity of an item of a list, for `only_new`. Steps store identities, so a change of the result would start
 * their items again. Pure. */
#ifndef CHRONOS_STATE_VALUES_IDENTITY_H
#define CHRONOS_STATE_VALUES_IDENTITY_H

#include "lib/base/json.h"
#include "state/new_items/memory.h"

/* Writes the first bytes of the SHA-256 of the item as compact JSON, with the keys of each object in sorted order.
 * NO_MEMORY. */
must_use enum status item_identify(const cJSON *item, uint8_t ret[IDENTITY_SIZE], struct error *err);
/* The same digest of any bytes. */
must_use enum status text_identify(struct bytes text, uint8_t ret[IDENTITY_SIZE], struct error *err);

#endif
