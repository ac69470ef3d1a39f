/* Conventions: state/apply/apply_internal.h. These functions do nothing for a run that is no message. */
#ifndef CHRONOS_STATE_HEALTH_APPLY_SENDERS_H
#define CHRONOS_STATE_HEALTH_APPLY_SENDERS_H

#include "state/apply/apply_internal.h"

/* A test of one node (`notifier test --all-nodes`). It has one attempt. */
static inline bool message_tests_node(const struct open_run *run)
{
    return run->trigger == TRIGGER_NOTIFICATION && run->pinned;
}

/* The receiver has accepted the newest attempt, for an e-mail at least for one address. */
bool message_has_arrived(const struct open_run *run);

/* Call it when an attempt has joined the history of the run. */
must_use enum status senders_note_attempt(struct apply *a, const struct open_run *run);

/* The executor has ruled out a retry. *ret_moves: another node is to try it, and the run borrows from `nodes`. */
must_use enum status senders_note_refusal(struct apply *a, struct open_run *run, char nodes[NODE_LIST_SIZE],
                                          bool *ret_moves);

#endif
