/* The audit log in apply. Conventions: state/apply/apply_internal.h. */
#ifndef CHRONOS_STATE_AUDIT_APPLY_INTERNAL_H
#define CHRONOS_STATE_AUDIT_APPLY_INTERNAL_H

#include "state/apply/apply_internal.h"

/* The command took effect and names an action: writes its row. */
must_use enum status write_audit_with_grant(struct apply *a, struct bytes grant);
/* For a row that apply has described itself. It names no grant. */
must_use enum status write_audit(struct apply *a);
/* Deletes at most `max` rows, the oldest first: those from before `before_ms`, and those beyond AUDIT_ROWS_MAX and
 * AUDIT_BYTES_MAX. The newest one stays. *ret_more: there are more. */
must_use enum status audit_expire(struct apply *a, int64_t before_ms, uint32_t max, bool *ret_more);

#endif
