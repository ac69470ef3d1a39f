/* Table `health`, key = serial (feature level 3): what is wrong with a job. A job without trouble has no row. The
 * messages that notifiers are owed (alerts.h) follow from this row.
 *
 * From level 4 on it sums up the job's problems (state/problems/problems.h), and has only `troubles`, `held.why` and
 * `summary`. The other members are those of a job that has not changed since level 3. */
#ifndef CHRONOS_STATE_HEALTH_ROWS_H
#define CHRONOS_STATE_HEALTH_ROWS_H

#include "lib/base/json.h"
#include "state/rows/record.h"

/* A trouble has the bit of the event that reports it, so that it compares with `tells` of a notifier. */
enum trouble {
    TROUBLE_FAILED = 1 << EVENT_FAILED,
    TROUBLE_MISSED = 1 << EVENT_MISSED,
    TROUBLE_SLOW = 1 << EVENT_RUNNING_TOO_LONG,
    TROUBLE_SILENT = 1 << EVENT_SILENT,
    TROUBLE_HELD = 1 << EVENT_HELD,
    TROUBLE_BLOCKED = 1 << EVENT_BLOCKED,
    TROUBLE_AT_RISK = 1 << EVENT_DEADLINE_AT_RISK, /* level 4, as the next one */
    TROUBLE_LATE = 1 << EVENT_DEADLINE_MISSED,
};
/* The event for the most serious of these troubles, in the order of health. NONE: there is none to report. */
enum job_event trouble_worst(int64_t troubles);

/* Names of nodes, each followed by a space. */
enum { NODE_LIST_SIZE = COMMAND_NODES_MAX * NODE_TEXT_SIZE + 1 };

void node_list_json(struct json_writer *w, const char *key, const char *nodes); /* a member with an array */

struct health_summary {
    int64_t problems, open; /* rows; those that are not dismissed */
    int64_t untold;         /* see health_untold */
    int64_t has_succeeded;  /* 1: since the newest event about a problem */
    int64_t grown_ms;       /* stamp of the newest message about growth; 0: none */
    int64_t owes_reminder;  /* 1: a problem has grown within PROBLEM_REMIND_MS of that */
    /* Level 10 (state/problems/apply/news.h): */
    int64_t news_ms;                /* a stamp: a message waits for PROBLEM_REMIND_MS from then; 0: none does */
    int64_t has_unnamed;            /* 1: a problem has begun to fail without a message of its own */
    int64_t told_count;             /* of failed items, in the newest message that has counted them */
    int64_t owed_count, owed_total; /* for the next one; 0: none waits */
    int64_t held_recovery;          /* of a step: troubles that have ended while it lacks other work */
};
/* Returns the stamp from which the next message that the job owes waits for PROBLEM_REMIND_MS, or 0 if it owes none. */
static inline int64_t health_waits_since_ms(const struct health_summary *summary)
{
    const bool reminds_first =
        summary->owes_reminder && (summary->news_ms == 0 || summary->grown_ms < summary->news_ms);
    return reminds_first ? summary->grown_ms : summary->news_ms;
}

/* The members of a trouble are zero while its bit is not set. */
struct health_row {
    int64_t troubles;
    struct {
        int64_t since_ms, scheduled_ms; /* scheduled times of the first failure in a row, and of the newest */
        int64_t status, reason, attempts;
        struct id execution;
        char error[ERROR_TEXT_SIZE], nodes[NODE_LIST_SIZE];
    } failed;
    struct {
        int64_t since_ms, scheduled_ms; /* the first and the newest due time that was lost */
        int64_t reason, count;
        int64_t is_followed; /* 1: a later due time has a run, which has not ended */
        struct id execution; /* zero: the time had no run */
    } missed;
    struct {
        int64_t since_ms, scheduled_ms;
        int64_t culprit, cause; /* as in struct step_end */
        struct id execution;
        char error[ERROR_TEXT_SIZE];
    } blocked;
    struct {
        int64_t count; /* open runs past warn_after */
        struct id execution;
    } slow;
    struct {
        int64_t since_ms;
    } silent;
    struct {
        int64_t since_ms;
        char why[ERROR_TEXT_SIZE];
    } held;
    int64_t failed_calls; /* they keep TROUBLE_FAILED set */
    struct health_summary summary;
};
/* The troubles that open no alert. A restore makes most jobs miss a time at once, and a person has asked for it. */
int64_t health_untold(const struct health_row *row);

#endif
