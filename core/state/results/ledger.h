/* What one host has reported about one autonomous job: its due times as merged ranges. They outlive retention. */
#ifndef CHRONOS_STATE_RESULTS_LEDGER_H
#define CHRONOS_STATE_RESULTS_LEDGER_H

#include "state/state.h"

enum { LEDGER_RANGES_MAX = 64 }; /* beyond it, the two oldest become one of mixed results */

struct result_range {
    int64_t after_ms; /* the host had no due time in (after_ms, first_ms) */
    int64_t first_ms, last_ms;
    int64_t count, failed, skipped; /* due times; the last two are parts of the first */
    enum run_status outcome;        /* PENDING: mixed results */
    enum reason reason;
    bool is_outdated; /* an edit had replaced the schedule, and the new one may have other times in between */
};
struct ledger {
    uint32_t count;
    struct result_range ranges[LEDGER_RANGES_MAX + 1]; /* ascending, without overlaps */
};

/* Empty if the host has reported nothing. `job`: its serial. */
must_use enum status state_get_ledger(struct state_view *view, uint64_t job, uint32_t host, struct ledger *ret,
                                      struct error *err);
/* The range with after_ms < due_ms <= last_ms; NULL: the host has not reported on that time. Borrowed. */
const struct result_range *ledger_find(const struct ledger *ledger, int64_t due_ms);
/* PENDING: the range does not say, or is NULL. */
enum run_status result_range_outcome(const struct result_range *range, int64_t due_ms);
int64_t ledger_last_ms(const struct ledger *ledger); /* the newest due time that is reported; 0: none */

/* Adds what is new in `range`. False: nothing is. */
bool ledger_add(struct ledger *ledger, struct result_range range);
/* The same for a host whose schedule may be outdated after `edited_ms`. */
bool ledger_add_outdated(struct ledger *ledger, struct result_range range, int64_t edited_ms);
int64_t ledger_failures_in_row(const struct ledger *ledger); /* since the newest success */

/* The due times since the newest success that have failed or were missed: from one time on, and after the other. */
struct undone_times {
    int64_t first_ms; /* 0: there is none */
    int64_t failed, missed;
};
struct undone_times ledger_undone(const struct ledger *ledger, int64_t from_ms, int64_t dismissed_ms);

#endif
