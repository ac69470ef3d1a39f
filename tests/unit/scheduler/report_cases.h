/* What the tests about reports share: an autonomous job, agents that report on it, and a receiver of messages. */
#ifndef CHRONOS_TESTS_SCHEDULER_REPORT_CASES_H
#define CHRONOS_TESTS_SCHEDULER_REPORT_CASES_H

#include "copy_cases.h"
#include "state/health/rows.h"
#include "state/results/ledger.h"
#include "state/results/report.h"

/* Due times have numbers, from 1. */
struct scene {
    struct world *w;
    struct id job;
    uint64_t serial, notifier;
    int64_t zero_ms, every_ms;
    uint32_t failed, recovered, other; /* events that the receiver has got */
};

struct job_spec hourly_job(const char *pattern, bool on_all);
struct scene scene_begin(struct world *w, struct job_spec spec);
int64_t due_of(const struct scene *s, uint32_t number);
struct id run_of(const struct scene *s, uint32_t number);
void scene_pass(struct scene *s, int64_t ms); /* and delivers messages */
void pass_to(struct scene *s, uint32_t number);
void outage_to(struct scene *s, uint32_t number, int64_t and_ms); /* the new leader has not had a turn yet */

struct due_report attempt_of(const struct scene *s, enum due_report_kind kind, uint32_t host, uint32_t number,
                             enum run_status outcome);
struct due_report range_of(const struct scene *s, uint32_t host, uint32_t first, uint32_t last,
                           enum run_status outcome);
struct apply_result send_reports(struct scene *s, const struct due_report *items, uint32_t count);
enum status tell(struct scene *s, struct due_report item); /* and lets the leader work */
void succeed(struct scene *s, uint32_t first_host, uint32_t last_host, uint32_t number);
/* As an agent does: the newest `singles` and each failure singly, the others as ranges. `outcomes` has a letter for
 * each due time from `first` on: s, f, or k for an overlap. Returns the number of items. */
uint32_t backlog_of(const struct scene *s, uint32_t host, uint32_t first, const char *outcomes, uint32_t singles,
                    struct due_report *ret);

struct ledger ledger_of(const struct scene *s, uint32_t host);
void assert_round(const struct scene *s, uint32_t number, enum run_status status, const char *reason);
void assert_heard(const struct scene *s, uint32_t failed, uint32_t recovered, uint32_t other);

#endif
