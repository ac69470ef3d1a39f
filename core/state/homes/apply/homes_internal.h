/* What apply does for homes (state/homes/homes.h). Nothing of it happens below feature level 6. */
#ifndef CHRONOS_STATE_HOMES_APPLY_HOMES_INTERNAL_H
#define CHRONOS_STATE_HOMES_APPLY_HOMES_INTERNAL_H

#include "state/apply/apply_internal.h"
#include "state/homes/homes.h"

/* homes.c */

/* Takes rules.first_home out of a spec that is about to be stored. */
struct job_home home_take_first(const struct apply *a, struct job_spec *spec);
/* After the job is stored. A job that has a home keeps it. */
must_use enum status home_settle_first(struct apply *a, uint64_t job, const struct job_home *first);
/* Makes the node of the job's newest success its home, if it has had one. */
must_use enum status home_settle_at_success(struct apply *a, uint64_t job);
/* The run is about to get `node`. Notes in the run why that is not its own node; the run borrows the note until the
 * next call. *ret_is_away: it has an own node, and `node` is another. */
must_use enum status home_note_assignment(struct apply *a, struct open_run *run, const char *node, bool *ret_is_away);
/* The run has just got run->node. *ret: its job stays on that node (state/homes/staying.h). */
must_use enum status home_keeps_run(struct apply *a, const struct open_run *run, bool *ret);
/* The move is the likely cause of a failure, so the error begins with it. `end` then borrows from `text`. */
must_use enum status home_explain_failure(struct apply *a, const struct open_run *run, struct run_end *end,
                                          char text[ERROR_TEXT_SIZE]);
must_use enum status home_follow_end(struct apply *a, const struct open_run *run, const struct run_end *end);
/* Call it before the row of the node is written. */
must_use enum status homes_follow_node(struct apply *a, const char *node);
must_use enum status homes_follow_admission(struct apply *a, const char *node); /* of a new machine, by a token */
must_use enum status homes_upgrade(struct apply *a);                            /* in the entry that brings level 6 */
must_use enum status homes_forget_job(struct apply *a, uint64_t job);
/* Whether the tags of the job and of its team choose the node. */
must_use enum status job_selects_node(struct apply *a, uint64_t job, const struct node_row *node, bool *ret);

/* parents.c */

/* Sets run->extras.parent_node of a new run, which borrows it until the next call. */
must_use enum status step_find_parent_node(struct apply *a, const struct job_spec *spec, struct open_run *run);
/* The node of the job's newest success that was due by `due_ms`; "": none. */
must_use enum status find_success_node(struct apply *a, uint64_t job, int64_t due_ms, char ret[NODE_TEXT_SIZE]);

/* programs.c */

/* Sets rules.program of a new version (state/homes/programs.h). */
must_use enum status program_follow_edit(struct apply *a, struct job_spec *spec);

/* waits.c */

must_use enum status step_note_frequency(struct apply *a, const struct job_spec *spec,
                                         struct open_run *run); /* of a new run */

/* backlog.c */

/* Call it before `concurrency` judges a new run. If its lane waits for an absent node, the run supersedes older due
 * times, or queues behind them. */
must_use enum status backlog_admit(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                                   struct open_run *run);
/* Call it for a new run that will wait for its turn. If the run in front has been waiting for its host for long, a due
 * time ends the older ones that wait. Otherwise they would all start in a row once the host is back or lost. */
must_use enum status backlog_supersede_behind_host(struct apply *a, const struct job_spec *spec,
                                                   struct job_marks *marks, const struct open_run *run);

/* left_out.c */

/* Runs of `placement: all` begin on `nodes`, a list as in state/health/rows.h. *ret: their `absent_nodes`, borrowed
 * until the next call. */
must_use enum status left_out_find(struct apply *a, const struct job_spec *spec, const char *nodes, struct bytes *ret);
/* The run is about to get `node`. If it began while all nodes were absent, takes that node out of its `absent_nodes`,
 * which it then borrows as above. */
must_use enum status left_out_note_assignment(struct apply *a, struct open_run *run, const char *node);
/* Ends the waiting run of an absent node as skipped, if that node was stopped on purpose or has had its time to return.
 * *ret false: neither applies. */
must_use enum status left_out_skip_stopped(struct apply *a, struct open_run *run, struct job_marks *marks, bool *ret);

#endif
