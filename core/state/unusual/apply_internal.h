/* Unusual runs in apply, by the rules of state/apply/apply_internal.h. All functions need feature level 3. */
#ifndef CHRONOS_STATE_UNUSUAL_APPLY_INTERNAL_H
#define CHRONOS_STATE_UNUSUAL_APPLY_INTERNAL_H

#include "state/apply/apply_internal.h"

struct rollout;
struct host_run;

/* --- history.c --- */

/* False: such runs do other work than the usual runs of their job. */
bool usual_is_comparable(enum run_trigger trigger, bool has_own_work);
/* Judges a run on a node, or with pings, and adds it to the history. `ret`: the note, or "". The caller saves `marks`.
 */
must_use enum status usual_judge_run(struct apply *a, const struct open_run *run, const struct run_end *end,
                                     struct job_marks *marks, char *ret);
/* The same for a host run that has ended with this report. With `all`, each host has its own history. */
must_use enum status usual_judge_host_run(struct rollout *r, const struct host_run *run,
                                          const struct run_report *report);
must_use enum status usual_forget_job(struct apply *a, uint64_t job);
must_use enum status usual_forget_host(struct apply *a, uint32_t host);
/* Level 4, in SWEEP. The second one is for its walk through usual_histories_table. */
must_use enum status usual_follow_limit(struct apply *a);
must_use enum status usual_expire(struct apply *a, const struct sweep *sweep, struct rows *rows);

/* --- notes.c --- */

/* Before the row of an ended run is written: if the run is unusual, lists it, adds its event, and points `end->unusual`
 * to `text`. The caller saves `marks`. NULL: a late result corrects a run on hosts. */
must_use enum status unusual_note_end(struct apply *a, const struct open_run *run, struct run_end *end,
                                      struct job_marks *marks, char text[ERROR_TEXT_SIZE]);
/* `host` NULL: the run has only one. */
must_use enum status unusual_add_host(struct apply *a, const struct id *execution, const char *host, const char *note);
must_use enum status unusual_forget_run(struct apply *a, const struct id *execution);
must_use enum status unusual_forget_told(struct apply *a, uint64_t job);

#endif
