/* The warnings of a job's newest successes (feature level 8; docs/guides/failures.md). No rule of runs, health or
 * problems reads them. Conventions: state/state.h.
 *
 *   run_warnings_table     job, place, values: the newest success there has a warning that nobody has accepted
 *   silent_runs_table      job, place, 16 bits of the values: silent successes in a row, up to SILENT_RUNS_USUAL
 *   silent_by_host_table   host, job: the job has such rows for that host
 *   suspect_runs_table     job, place, values: the newest success there has an error word (level 9)
 *
 * A place is a host or node of a job that runs on all of them, and otherwise 0. The values are those of a set. */
#ifndef CHRONOS_STATE_WARNINGS_WARNINGS_H
#define CHRONOS_STATE_WARNINGS_WARNINGS_H

#include "state/hosts/rows.h"
#include "state/tables.h"
#include "state/warnings/kinds.h"

enum { SILENT_RUNS_USUAL = 7, RUN_WARNINGS_OF_JOB_MAX = 100 };

struct run_warning {
    char id[WARNING_ID_SIZE];
    char text[ERROR_TEXT_SIZE];
    struct id execution; /* the newest run with the warning; retention may have deleted it */
    int64_t due_ms, completed_ms;
    int64_t since_ms;                /* the end of the first run in a row with a warning; level 9: of this kind */
    char place[HOST_NAME_TEXT_SIZE]; /* the host or node of that run */
    int64_t is_on_host;
    int64_t output_group;   /* on a host: the number of the group with its output; 0: none */
    int64_t breaks_silence; /* 1: the command is usually silent */
    int64_t passed_due_ms;  /* a later due time at which the job has succeeded only elsewhere; 0: none */
    int64_t alert_kind;     /* level 9: the kind in its alert_subject (state/health/alerts.h) */
};

/* Finds the warning that lists and messages name, which is the one that began last. *ret_count includes it; it may be
 * NULL. NOT_FOUND: the job has no warning, or a person has disabled it. */
must_use enum status run_warning_find(struct state_view *view, uint64_t job, struct run_warning *ret,
                                      uint32_t *ret_count, struct error *err);
/* The same among the warnings with this `alert_kind`. */
must_use enum status run_warning_find_of_alert(struct state_view *view, uint64_t job, int64_t alert_kind,
                                               struct run_warning *ret, uint32_t *ret_count, struct error *err);

#endif
