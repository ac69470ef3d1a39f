/* What a command learns about its run from the state. The node collects these facts (node/runner/facts.h); for an
 * autonomous job, the agent completes them. run_variables.h turns them into environment variables. */
#ifndef CHRONOS_EXEC_ATTEMPT_RUN_FACTS_H
#define CHRONOS_EXEC_ATTEMPT_RUN_FACTS_H

#include "state/rows/record.h"

struct local_time {
    int64_t at_ms;        /* 0: none */
    int32_t utc_offset_s; /* of the job's zone at that time */
};

/* A run covers the time after `previous`, up to and with `original`. Both are due times before any move. */
struct run_period {
    struct local_time original;
    struct local_time previous; /* the newest earlier one that has a run of its own */
};

struct run_facts {
    struct run_period period;
    char timezone[ZONE_TEXT_SIZE];        /* "": unknown */
    int32_t utc_offset_s;                 /* of that zone at the due time */
    int64_t last_success_ms;              /* the due time of the last success; 0: none */
    char failed_step[JOB_NAME_TEXT_SIZE]; /* the job above whose failure has led to this run; "": none */
    int32_t failed_exit_code;             /* of that step; -1: it has none */
    bool has_left_sandbox;                /* MARKS_LEFT_SANDBOX; only for the node */
};

#endif
