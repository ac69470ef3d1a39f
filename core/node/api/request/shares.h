/* Gives each scope its share of the limits of state/resources/shares.h (ADR 0031). A request holds what it uses while
 * it is under way. What the state has is counted on the thread pool, and counted again after some growth. Loop thread.
 */
#ifndef CHRONOS_NODE_API_REQUEST_SHARES_H
#define CHRONOS_NODE_API_REQUEST_SHARES_H

#include "lib/auth/caller.h"
#include "lib/base/error.h"
#include "state/resources/shares.h"

struct api;
struct shares *shares_new(struct api *api); /* NULL: out of memory */
void shares_free(struct shares *shares);    /* after the last release; accepts NULL */
void shares_forget_counts(struct shares *shares);

struct share_hold {
    struct share_account *account; /* of a team, of another scope, or of all callers without one; NULL: holds nothing */
    enum share_kind kind;
    int64_t amount;
};

/* For a limit of the node. OVERLOADED: the caller's share or the whole limit is used up. */
must_use enum status share_take(struct api *api, const struct caller *caller, enum share_kind kind, int64_t amount,
                                struct share_hold *ret, struct error *err);
/* For a limit of the state; apply checks the limit as a whole. A refusal is TOO_MANY, and rests on a count that has the
 * entry `index`. BUSY: ask again in operation_retry_later. */
must_use enum status share_take_stored(struct api *api, const struct caller *caller, enum share_kind kind,
                                       int64_t amount, uint64_t index, struct share_hold *ret, struct error *err);
/* For the audit entry of a request that must neither wait nor be refused. Such entries may exceed the share by a
 * margin. False: that is used up, too, and the request passes without an entry. */
must_use bool share_takes_entry(struct api *api, const struct caller *caller, enum share_kind kind, int64_t amount);
void share_note_unrecorded(struct api *api, const struct caller *caller, enum share_kind kind); /* in the node's log */
/* Both accept a hold that holds nothing. After the second one the state has the amount, or may have it. */
void share_release(struct share_hold *hold);
void share_spend(struct share_hold *hold);

#endif
