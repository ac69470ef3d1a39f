/* Warns if a job, or its `warn_after`, `max_silence` or `deadline`, would alert nobody. It judges only the
 * configuration (RECIPIENTS_AS_CONFIGURED), so a node that is down changes no warning. Any thread. */
#ifndef CHRONOS_NODE_VIEWS_COVERAGE_H
#define CHRONOS_NODE_VIEWS_COVERAGE_H

#include "lib/base/messages/warnings.h"
#include "model/scope.h"
#include "node/views/recipients.h"

struct covered_job {
    const struct job_rules *rules;
    struct bytes document;
};
/* For a job that is being saved, if notifiers exist. With `before`, it also warns if the edit takes the last notifier
 * from the job. It begins a view of its own if the job has such a field, or if the tags or `notify` differ. */
must_use enum status coverage_warn_of_job(const struct state *state, struct covered_job job,
                                          const struct covered_job *before, struct warnings *warnings,
                                          struct error *err);
void coverage_warn_of_lost_job(struct warnings *warnings);

/* The jobs that lose their last notifier for an event. */
enum { COVERAGE_NAMED_MAX = 3 };
struct coverage_loss {
    uint32_t jobs;
    char first[COVERAGE_NAMED_MAX][JOB_NAME_TEXT_SIZE];
};
void coverage_loss_add(struct coverage_loss *loss, const char *job);
/* Warns that the failures of these jobs will alert nobody, if there are any. */
void coverage_warn_of_failures(const struct coverage_loss *loss, struct warnings *warnings);

enum { COVERAGE_FIELDS = 3 };
struct coverage_losses {
    struct coverage_loss of_failures, of_field[COVERAGE_FIELDS];
};
/* Whether `after` chooses each job that `before` chooses. Both describe the same notifier. */
bool coverage_keeps_jobs(const struct recipient *before, const struct recipient *after);
/* Finds the enabled jobs in the scope that lose their last notifier if the stored one of this name becomes `changed`.
 * A notifier without events stands for its deletion. It reads all jobs, so use the thread pool. */
must_use enum status coverage_find_losses(struct state_view *view, const char *name, const struct recipient *changed,
                                          const struct scope *scope, struct coverage_losses *ret, struct error *err);
void coverage_warn_of_losses(const struct coverage_losses *losses, struct warnings *warnings);

#endif
