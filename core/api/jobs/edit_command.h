/* The steps of edit_build that edits of jobs (edit_command.c) and of runs (edit_run.c) share. A step that takes `next`
 * and returns false has set it, and the caller stops. */
#ifndef CHRONOS_API_JOBS_EDIT_COMMAND_H
#define CHRONOS_API_JOBS_EDIT_COMMAND_H

#include "api/jobs/audit.h"
#include "api/jobs/current.h"
#include "api/jobs/edit.h"

/* --- edit_command.c --- */

/* `next->refusal.err` has the reason. These three always return false. */
bool edit_refuse(struct edit_next *next, bool is_final);
bool edit_fail(struct edit_next *next, enum status code, const char *message);
bool edit_refuse_document(const struct edit *edit, bool is_new, enum status code, struct edit_next *next);

const struct state *edit_state(const struct edit *edit);
struct bytes edit_reference(const struct edit *edit);
/* True: close it with job_current_deinit. */
bool edit_read_present(struct edit *edit, struct job_current *ret, struct edit_next *next);
/* True if the caller has a scope. A newer version of the job may be outside of it. */
bool edit_is_scoped(const struct edit *edit);

/* True if the executor has accepted the config that this edit makes of `present` (NULL: a new job). */
bool edit_is_agreed(const struct edit *edit, const struct job_current *present);
/* Asks an executor at once if it promises fast checks. True: it accepts, or has accepted before. Takes `params` if it
 * must be asked on the thread pool. */
bool edit_ask_executor(struct edit *edit, const struct job_current *present, const struct plugin_component *executor,
                       struct plugin_params *params, struct edit_next *next);

/* `name`: of the job. */
struct job_change edit_change(const struct edit *edit, const char *name);
/* Proposes the command in api_scratch, with its idempotency key. */
void edit_propose(const struct edit *edit, struct buffer *command, struct edit_next *next);

/* --- edit_run.c --- */

void edit_build_trigger(struct edit *edit, struct edit_next *next);
void edit_build_replay(struct edit *edit, struct edit_next *next);
void edit_build_cancel(struct edit *edit, struct edit_next *next);

#endif
