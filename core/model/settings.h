/* The section `scheduler` of chronos.yaml. It supplies the defaults of jobs that differ between clusters. */
#ifndef CHRONOS_MODEL_SETTINGS_H
#define CHRONOS_MODEL_SETTINGS_H

#include <stdint.h>

enum missed_run_policy { MISSED_EXECUTE_ONE, MISSED_EXECUTE_ALL, MISSED_IGNORE };

struct retry_policy {
    uint32_t max_attempts; /* 1..100; 1: no retry */
    int64_t initial_interval_ms;
    int64_t max_interval_ms;
    uint32_t multiplier_thousandths; /* 2.0 is 2000 */
    uint32_t jitter_thousandths;     /* share of the interval, 0..1000 */
};

struct scheduler_settings {
    char *timezone; /* for jobs that name no time zone */
    int64_t misfire_threshold_ms;
    enum missed_run_policy missed_run_policy;
    int64_t catchup_window_ms; /* 0: unlimited */
    uint32_t catchup_limit;
    int64_t failover_after_ms; /* -1: auto */
    int64_t clock_tolerance_ms;
    int64_t grace_ms;
    int64_t execution_timeout_ms; /* default of a job's timeout; -1: auto */
    struct retry_policy retry;
};

/* The defaults of jobs in configs/defaults.yaml, for checks without a node. unit.job_field_docs compares the two. */
extern const struct scheduler_settings built_in_settings;

#endif
