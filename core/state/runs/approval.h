/* Approval (feature level 3): a run waits in PHASE_APPROVAL until a person decides. The table `links` lists these runs
 * (LINK_APPROVAL). Under `placement: all`, one decision covers the runs that were created together. */
#ifndef CHRONOS_STATE_RUNS_APPROVAL_H
#define CHRONOS_STATE_RUNS_APPROVAL_H

#include "lib/base/json.h"
#include "state/state.h"

/* APPROVE: approves or refuses a run in the name of the command's principal. The proposer checks the role. NOT_FOUND:
 * the run is not open. CONFLICT: it does not wait for approval, its timeout is over, or it has another
 * revision. FORBIDDEN: approval_bars. */
struct approve {
    struct id execution;
    bool is_approved;
    const char *comment; /* at most APPROVAL_COMMENT_MAX bytes; "": none */
    uint32_t revision;   /* inputs_revision of the record that the person has seen */
};
void approve_encode(const struct approve *command, struct buffer *out);

/* Whether `others_only` keeps this principal from approving. It also bars "", which is anybody. */
bool approval_bars(const struct run_approval *approval, const char *principal);
/* Whether one decision covers both runs, which wait for approval. */
bool approval_is_shared(const struct open_run *a, const struct open_run *b);
bool approval_is_of_same_time(const struct open_run *a, const struct open_run *b); /* the same, in any phase */
/* Writes the member "approval" of a run, if the run has one. */
void approval_write(struct json_writer *w, const struct run_extras *extras, bool has_ended);

/* The oldest run that waits for approval and is newer than `after` (zero: any). NOT_FOUND: there is none. */
must_use enum status state_next_approval(struct state_view *view, const struct id *after, struct id *ret_execution,
                                         uint64_t *ret_serial, struct error *err);

#endif
