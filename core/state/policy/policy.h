/* The rules for overlapping runs, retries and results. Three engines follow them: apply for runs on nodes, apply for
 * runs on hosts, and the agent for autonomous jobs. An engine only counts, and carries out what these functions say.
 *
 * `concurrency` compares the runs of one lane: those of a job, or those of a job on one node or host. No I/O; any
 * thread. old_rules.h has the differences of old feature levels. */
#ifndef CHRONOS_STATE_POLICY_POLICY_H
#define CHRONOS_STATE_POLICY_POLICY_H

#include "state/command.h"

/* --- admit --- */

/* How many runs of a lane may have their turn at once. A new run starts if fewer are open. */
uint32_t policy_places(enum concurrency concurrency, uint32_t max_concurrent);

/* The other runs of a lane without a free place. */
struct crowd {
    uint32_t waiting; /* for their turn */
    enum reason
        overlap; /* NONE: no run had its turn when the new one was due. Otherwise OVERLAP, or a fault behind it */
};
/* Why a run without a place is skipped; NONE: it waits. */
enum reason policy_skip_reason(enum concurrency concurrency, const struct crowd *crowd, bool keeps_turn);

/* The same for a run of a set (state/sets/sets.h), among the runs of that set. All sets share the places of their job,
 * so a run can wait although no other run of its set is open. */
struct set_crowd {
    struct crowd crowd;
    uint32_t open;
    bool is_queued_already; /* the new run is a due time, and a run that waits will do its work */
};
enum reason policy_skip_reason_in_set(enum concurrency concurrency, const struct set_crowd *set, bool keeps_turn);

/* Whether a step of a pipeline waits for the earlier runs of its job, where a due time is skipped. */
bool policy_queues_steps(enum concurrency concurrency);

/* Whether runs of this trigger wait for their turn under each policy. See also run_keeps_turn. A newer run replaces a
 * catch-up, or one that runs until it is replaced would block its job. */
bool policy_keeps_turn(enum concurrency concurrency, enum run_trigger trigger);

/* --- locks --- */

/* Whether a run may take a lock. Locks go to the oldest run, so no run passes an older one that waits for this lock. */
bool policy_grants_lock(int64_t holders, int64_t capacity, bool has_older_waiter);

/* --- runs that block their job --- */

enum {
    BLOCKING_MIN_MS = 30 * 1000,
    BLOCKING_USUAL_FACTOR = 3,
    BLOCKING_DUE_TIMES = 3,
    BLOCKING_LONG_MS = 90 * 60 * 1000, /* after this time, one due time is enough */
};
/* Whether a run that is in the way of a due time is more than an occasional overlap. `due_times`: how many have come in
 * `elapsed_ms`. `usual_ms` -1: unknown. */
bool policy_is_blocking(int64_t elapsed_ms, uint32_t due_times, int64_t usual_ms);

/* --- late commands --- */

enum { LEVEL_LATE_ORDER = 10, LATE_WAIT_MAX_MS = 60 * 60 * 1000 };
#define LATE_NOT_STARTED INT64_MAX

/* When a late command may start while earlier late commands of its node and team are open. `lag_ms`: the longest time
 * from the due time of one of them to its start, or LATE_NOT_STARTED. `held_ms`: when this one began to wait. */
int64_t policy_late_start_ms(int64_t due_ms, int64_t lag_ms, int64_t held_ms);

/* --- replace --- */

/* Whether a newer run that waits ends this one. */
bool policy_replaces(enum concurrency concurrency, bool keeps_turn);

/* --- retry --- */

/* `failures` includes the reported attempt. `cancel`: the run is to be cancelled for it. */
bool policy_retries(const struct job_retry *retry, uint32_t failures, enum reason cancel,
                    const struct run_report *report);
/* The wait before that retry. `seed` decides the jitter. */
int64_t policy_retry_delay_ms(const struct job_retry *retry, uint32_t failures, const struct id *seed,
                              const struct run_report *report);
/* Whether work is done again after its node or host was lost. `left`: the losses that its limit still allows. */
bool policy_repeats_lost(enum node_loss_policy on_node_loss, int64_t left);
/* Whether the job counts a lost attempt as a failed one, and has a retry left. `failures` includes that attempt. */
bool policy_retries_lost(const struct job_spec *spec, uint32_t failures);
/* Whether the cause of a lost attempt forbids every automatic repetition, also that of its call. */
bool policy_loss_is_final(const char *cause);

/* --- result --- */

struct run_result {
    enum run_status status;
    enum reason reason;
};
/* The end of a run that gets no further attempt for `reason`. `last`: the outcome of its newest attempt, or PENDING. */
struct run_result policy_give_up(enum run_status last, enum reason reason);
/* The same for a run that is cancelled while no attempt is under way. A replacement does not hide a failure. */
struct run_result policy_cancel(enum run_status last, enum reason reason);
/* The same for a run whose attempt was cancelled while it ran. `before`: the outcome of the attempt before that one. */
struct run_result policy_interrupt(enum run_status before, enum reason reason);

#endif
