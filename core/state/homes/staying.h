/* A job that stays never leaves its home by itself (docs/guides/placement.md). Feature level 8.
 *
 * No check can tell whether a command acts on its machine, so the owner decides with `failover_after: never`. That is
 * also the default of a new command outside the sandbox. The default is in no document: it follows from
 * rules.stays_by_default and from the users that the nodes let out, so it holds before the first run. */
#ifndef CHRONOS_STATE_HOMES_STAYING_H
#define CHRONOS_STATE_HOMES_STAYING_H

#include "state/homes/homes.h"

enum stay_rule { STAYS_NOT, STAYS_OUTSIDE_SANDBOX, STAYS_ALWAYS };
/* What the spec says. A job that is pinned to a node needs no rule. */
enum stay_rule job_stay_rule(const struct job_spec *spec);
/* Whether the job has a home, and says nothing about other nodes. A duration or tags say that they may run it. */
bool job_leaves_failover_to_default(const struct job_spec *spec);
/* Whether the job would stay outside the sandbox, had it not been stored before level 8. */
bool job_has_old_default(const struct job_spec *spec);

/* Whether the job has run outside the sandbox, or some node would start it there. */
must_use enum status state_job_leaves_sandbox(struct state_view *view, const struct job_spec *spec, bool *ret,
                                              struct error *err);
must_use enum status state_job_stays(struct state_view *view, const struct job_spec *spec, bool *ret,
                                     struct error *err);

struct kept_home {
    char node[NODE_TEXT_SIZE]; /* "": the job does not stay, or has no home yet */
    bool is_member;            /* otherwise the job waits for a replacement or for a new home */
};
/* Unlike state_get_home, it also names a home that has left the cluster. */
must_use enum status state_get_kept_home(struct state_view *view, const struct job_spec *spec, struct kept_home *ret,
                                         struct error *err);

/* Follows the name of a home once another machine has got that name. No node can have the result as its name. */
#define OLD_HOME_SUFFIX "(old)"
void home_mark_as_old(char node[NODE_TEXT_SIZE]);

/* Sets rules.stays_by_default for a new version. `before` NULL: a new job. */
void stay_follow_edit(const struct job_spec *before, bool has_new_user, struct job_spec *after);

#endif
