/* Warnings of successes in apply, by the rules of state/apply/apply_internal.h. */
#ifndef CHRONOS_STATE_WARNINGS_APPLY_INTERNAL_H
#define CHRONOS_STATE_WARNINGS_APPLY_INTERNAL_H

#include "state/apply/apply_internal.h"

struct rollout;
struct host_run;
struct run_warning;

/* These two take the report that has ended a run on a node or a host. They open or end the job's warning, and give
 * the run a warning if its command is usually silent and has output, or if its output has an error word. */
must_use enum status warnings_judge_run(struct apply *a, struct open_run *run, const struct job_marks *marks,
                                        const struct run_report *report, struct run_end *end);
must_use enum status warnings_judge_host_run(struct rollout *r, struct host_run *run, const struct run_report *report);

/* Call it before the row of an ended run is written. It ends the warnings of places where the job no longer runs. If
 * a host of a run on all hosts has a warning, it points `end->warning` to `text`. */
must_use enum status warnings_follow_end(struct apply *a, const struct open_run *run, struct run_end *end,
                                         char text[ERROR_TEXT_SIZE]);

/* A step has found that the list of the job's newest success has an unsettled item, or that it has none. `subject`
 * tells the steps apart. The caller sets the text and what describes the run. Without a renewal, the warning ends after
 * two further successes. */
must_use enum status warnings_set_of_list(struct apply *a, uint64_t job, uint64_t subject,
                                          const struct run_warning *warning);
must_use enum status warnings_end_of_list(struct apply *a, uint64_t job, uint64_t subject);

/* Adds the event about the warning of an alert_subject for this notifier; 0: for all. NOT_FOUND: there is no such
 * warning. */
must_use enum status warnings_add_event(struct apply *a, uint64_t subject, uint64_t notifier);

must_use enum status warnings_follow_edit(struct apply *a, const struct job_spec *before, const struct job_spec *after);
must_use enum status warnings_delete_job(struct apply *a, const struct job *job);
must_use enum status warnings_delete_host(struct apply *a, uint32_t host);

#endif
