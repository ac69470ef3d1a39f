/* How an attempt has ended: fills in attempt->report, except its identity and output. The error is in
 * attempt->message. Loop thread. */
#ifndef CHRONOS_EXEC_ATTEMPT_VERDICT_H
#define CHRONOS_EXEC_ATTEMPT_VERDICT_H

#include "exec/attempt/attempts.h"

enum { WRITE_OFF_MS = 5000 }; /* time after the grace period in which an executor must end a cancelled run */
#define VERDICT_NOT_ENDED "the executor did not end the run in time"
/* The cause of a success of a built-in executor that had nothing to do. It becomes REASON_SKIPS_REST. */
#define VERDICT_CAUSE_NOTHING_TO_DO "condition_unmet"

/* From the executor's result, from what the executor was asked to do, and from the job's `expect`. Also sets the
 * members of feature level 3. */
void verdict_of_result(struct attempt *attempt, const struct attempt_times *times);
/* Sets the report's error_lines, to fit its other warning. verdict_of_result does so; call it again after a change of
 * that warning. `output` may be NULL. */
void verdict_find_error_lines(struct attempt *attempt, struct capture *output);
/* Adds the hint about `observe_guards` to the error of a failure, if attempt->facts say that the job has never
 * succeeded. Call it when the report has its output. The supervisor of a node has no facts, so verdict_of_result cannot
 * do this. */
void verdict_hint_at_guards(struct attempt *attempt);
/* After attempts_write_off. */
void verdict_without_result(struct attempt *attempt, const struct attempt_times *times, uint64_t now_ns,
                            enum run_status outcome, enum reason reason, const char *error);
void verdict_set_error(struct attempt *attempt, const char *text); /* cuts it */
enum chronos_cancel_reason verdict_cancel_reason(enum reason reason);

#endif
