/* Apply for the inventory, by the rules of state/apply/apply_internal.h. */
#ifndef CHRONOS_STATE_INVENTORY_APPLY_INTERNAL_H
#define CHRONOS_STATE_INVENTORY_APPLY_INTERNAL_H

#include "state/apply/apply_internal.h"

/* The host is removed. The steps of the census free its entries, HOST_BATCH_MAX at a time. */
must_use enum status inventory_forget_host(struct apply *a, uint32_t host);
must_use enum status inventory_free_removed(struct apply *a);

#endif
