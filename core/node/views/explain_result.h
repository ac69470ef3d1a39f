/* The results of the question "did the job run at this time?". */
#ifndef CHRONOS_NODE_VIEWS_EXPLAIN_RESULT_H
#define CHRONOS_NODE_VIEWS_EXPLAIN_RESULT_H

#include "lib/base/scope.h"
#include "lib/schedule/schedule.h"
#include "state/state.h"

/* Results of an answer. */
#define EXPLAIN_TABLE(X)                                                                                               \
    X(RAN, "ran")                                                                                                      \
    X(WAITING, "waiting")                                                                                              \
    X(SKIPPED, "skipped")                                                                                              \
    X(DROPPED, "dropped")                                                                                              \
    X(NOT_A_DUE_TIME, "not_a_slot")                                                                                    \
    X(FUTURE, "future")                                                                                                \
    X(UNKNOWN, "unknown")                                                                                              \
    X(FAILED_TO_START, "failed_to_start")
#define X(symbol, text) EXPLAIN_##symbol,
enum explain_result { EXPLAIN_TABLE(X) EXPLAIN_RESULT_COUNT };
#undef X
const char *explain_result_name(enum explain_result result);

/* Why the job was not due. The other reasons are those of runs and of due times that were dropped
 * (state/rows/record.h). */
#define NOT_DUE_TABLE(X)                                                                                               \
    X(SCHEDULE, "schedule")                                                                                            \
    X(CLOCK_CHANGE, "clock_change")                                                                                    \
    X(START_AT, "start_at")                                                                                            \
    X(END_AT, "end_at")                                                                                                \
    X(DISABLED, "disabled")                                                                                            \
    X(NOT_CREATED, "not_created")
#define X(symbol, text) NOT_DUE_##symbol,
enum not_due { NOT_DUE_TABLE(X) NOT_DUE_COUNT };
#undef X
const char *not_due_name(enum not_due reason);

enum { EXPLAIN_ANSWERS_MAX = 100, EXPLAIN_AT_SIZE = 48 };
struct explain_query {
    struct scope scope; /* of the caller */
    struct zone_loader zones;
    char job[JOB_NAME_MAX + 1];
    char at[EXPLAIN_AT_SIZE]; /* a time with an offset, or a local one of the job's zone; without seconds: the minute */
    char host[HOST_NAME_BYTES_MAX + 1]; /* "": the answers are about the whole run */
    int64_t now_ms;
};

#endif
