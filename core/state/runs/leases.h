/* A running command gets as much time as its job waits for its machine. Feature level 7.
 *
 * The assignment fixes struct run_lease, so that node and leader agree without contact, and after any edit.
 *
 * - `extra_ms` prevents an overlap. The node ends the attempt within its own lease plus this time, and the leader
 *   writes the attempt off a tenth later. For a bound attempt, 0 means no limit (state/runs/binding.h).
 * - The waits concern only the leader, which awaits a result for so long if that result is likely to come.
 *
 * If the node returns before the run has another attempt, the attempt is reinstated, and its report counts as usual. */
#ifndef CHRONOS_STATE_RUNS_LEASES_H
#define CHRONOS_STATE_RUNS_LEASES_H

#include "state/command.h"

/* On disk. */
enum lease_standing {
    LEASE_IN_FORCE,
    LEASE_WRITTEN_OFF, /* the leader has closed the attempt without a report */
    LEASE_REINSTATED,  /* it has lost its lease and its locks, so the cluster only awaits its report */
};

/* The upper bits of a session are the same for all sessions of one data directory. Only such a session knows which
 * commands of its predecessor still run; a new machine under the same name does not. */
enum { SESSION_RANDOM_BITS = 40 };

static inline bool sessions_share_machine(uint64_t one, uint64_t other)
{
    return one >> SESSION_RANDOM_BITS == other >> SESSION_RANDOM_BITS;
}

struct apply;

/* apply/leases.c: sets run->extras.lease for a new attempt, after run_bind. `is_away`: its node is a substitute. */
must_use enum status run_grant_lease(struct apply *a, struct open_run *run, bool is_away);

/* apply/late_results.c */

void run_write_off(const struct apply *a, struct open_run *run);
/* The run is written off and saved. Opens a problem if no other node can repeat it. */
must_use enum status run_await_result(struct apply *a, struct open_run *run);
bool run_awaits_result(const struct open_run *run, uint32_t attempt);
void run_reinstate(struct open_run *run); /* needs run_awaits_result; the caller saves the run */
/* Whether the report has the true end of a command, and no cancellation or loss. */
bool report_is_result(const struct run_report *report);
/* The report is about no open run. If it is the result of a lost attempt, the ended run gains a note. */
must_use enum status ended_note_late_result(struct apply *a, const struct run_report *report);
/* For an open run that has a later attempt. The note becomes the error of the lost attempt. */
must_use enum status run_note_late_result(struct apply *a, struct open_run *run, const struct run_report *report);

#endif
