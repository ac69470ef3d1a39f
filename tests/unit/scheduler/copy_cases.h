/* What the tests about copies share: the commands of users and of the agent server. */
#ifndef CHRONOS_TESTS_SCHEDULER_COPY_CASES_H
#define CHRONOS_TESTS_SCHEDULER_COPY_CASES_H

#include "host_cases.h"
#include "state/copies/read.h"

#define READ(w, call)                                                                                                  \
    do {                                                                                                               \
        struct state_view view;                                                                                        \
        OK(state_view_begin((w)->f->state, &view, &failure));                                                          \
        OK(call);                                                                                                      \
        state_view_end(&view);                                                                                         \
    } while (0)

enum { NO_COPY = -1 };

struct job_spec autonomous_job(const char *name, const char *pattern, bool on_all); /* due each minute */
/* Creates the job with spec.id, or replaces it after the leader has decided its due times. The leader takes no step. */
enum status put_spec(struct world *w, struct job_spec spec);
struct job_row job_of(struct world *w, const struct id *job);                  /* version 0: it does not exist */
struct copy_row copy_of(struct world *w, const struct id *job, uint32_t host); /* stage NO_COPY: there is no row */
struct job_copies copies_of(struct world *w, const struct id *job);
enum copy_order order_of(struct world *w, const struct copy_row *copy, int64_t *ret_start_after_ms);
enum status confirm(struct world *w, struct copy_confirmation item); /* fills in link and epoch */

#endif
