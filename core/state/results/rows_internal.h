/* The rows in `fleet` with which apply follows the reports on autonomous jobs. */
#ifndef CHRONOS_STATE_RESULTS_ROWS_INTERNAL_H
#define CHRONOS_STATE_RESULTS_ROWS_INTERNAL_H

#include "state/hosts/keys_internal.h"
#include "state/results/ledger.h"

/* rechecks_table: the first and the last due time. */
struct recheck_row {
    int64_t from_ms, last_ms;
};

/* backlogs_table: late results of a job that its health does not show yet. */
struct backlog {
    struct backlog_pending {
        int64_t since_ms;  /* a stamp; 0: nothing is pending */
        int64_t behind_ms; /* a stamp: when a host last announced further results */
        int64_t has_success;
        int64_t failures, streak; /* of all hosts; the most in a row that end the backlog of one host */
        int64_t first_ms;         /* level 4: its oldest due time; 0: unknown */
        /* The newest failure; due_ms 0: none. */
        int64_t due_ms, status, reason, attempts;
        struct id execution; /* zero: it has no run */
        char error[ERROR_TEXT_SIZE];
        int64_t limit_ms; /* level 9, a stamp: its first failure waits until then; 0: it has none */
    } pending;
    int64_t told_ms;      /* when a failure that had healed was last reported */
    int64_t expired_ms;   /* the newest due time whose run retention has deleted */
    int64_t dismissed_ms; /* level 4: no problem counts the due times up to it again */
    int64_t counted_ms;   /* level 9: the newest due time whose failure was counted before the end of its backlog */
};

#endif
