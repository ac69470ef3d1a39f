/* Idempotency keys in apply. Conventions: state/apply/apply_internal.h. */
#ifndef CHRONOS_STATE_IDEMPOTENCY_APPLY_INTERNAL_H
#define CHRONOS_STATE_IDEMPOTENCY_APPLY_INTERNAL_H

#include "state/apply/apply_internal.h"

/* *ret_decided: the entry has its result, either that of the first command with this key or a refusal; do not carry
 * it out. */
must_use enum status idempotency_look(struct apply *a, const struct idempotency *idempotency, bool *ret_decided);
/* The command took effect: keeps its result under the key. */
must_use enum status idempotency_keep(struct apply *a, const struct idempotency *idempotency);
/* Deletes at most `max` expired keys, oldest first; *ret_more: there may be more. */
must_use enum status idempotency_expire(struct apply *a, uint32_t max, bool *ret_more);
must_use enum status idempotency_forget(struct apply *a); /* deletes all keys */

#endif
