/* What checks have found (docs/guides/preflight.md). No rule of runs, health or problems reads it. Feature level 5.
 *
 *   early_warnings_table  job, place: the job cannot start there, or its calendar runs out
 *   script_changes_table  job: its script was modified before a failure */
#ifndef CHRONOS_STATE_PREFLIGHT_PREFLIGHT_H
#define CHRONOS_STATE_PREFLIGHT_PREFLIGHT_H

#include "lib/base/scope.h"
#include "state/hosts/rows.h"
#include "state/tables.h"

enum { EARLY_WARNINGS_OF_JOB_MAX = 10, EARLY_WARNING_WHEN_SIZE = 32, SCRIPT_PATH_SIZE = 256 };

/* On disk. The last two need feature level 9; see state/scheduler/index/calendar_warnings.h. */
enum early_warning_kind { EARLY_WARNING_CANNOT_START, EARLY_WARNING_CALENDAR, EARLY_WARNING_ENDED };

struct early_warning {
    int64_t kind;        /* enum early_warning_kind */
    int64_t job_version; /* that was checked */
    int64_t host;        /* serial; 0: `place` is a node, or a calendar */
    char place[HOST_NAME_TEXT_SIZE];
    int64_t since_ms;                   /* apply sets it */
    int64_t due_ms;                     /* 0: the job has no schedule of its own */
    char when[EARLY_WARNING_WHEN_SIZE]; /* the same in the job's time zone: "at 03:00 UTC+01:00", or "" */
    char cause[ERROR_TEXT_SIZE];        /* in a command, "": the warning ends */
};
uint64_t early_warning_place(const struct early_warning *warning); /* for its key */
void early_warning_encode(uint64_t job, const struct early_warning *warning, struct buffer *out);
/* Appends "backup cannot start at 03:00 on db-2: ...". */
void early_warning_describe(const char *job_name, const struct early_warning *warning, struct buffer *out);

/* Gives the warnings about the present versions of enabled jobs, of at most SCAN_ROWS_MAX rows. False
 * stops the walk. */
typedef bool (*early_warning_walk)(void *arg, const struct job_spec *job, const struct early_warning *warning);
must_use enum status state_walk_early_warnings(struct state_view *view, early_warning_walk walk, void *arg,
                                               struct error *err);

struct script_change {
    int64_t modified_ms;
    char path[SCRIPT_PATH_SIZE];
};
void script_change_encode(uint64_t job, const struct script_change *change, struct buffer *out);

/* --- apply.c --- */

/* In the log. The last one needs feature level 9. */
enum preflight_item { PREFLIGHT_WARNING = 1, PREFLIGHT_SCRIPT = 2, PREFLIGHT_CALENDAR_ALERT = 3 };
struct apply;
/* Adds for this notifier the event about the job's newest warning, or with ALERT_KIND_CALENDAR in the alert_subject
 * those about its calendars. NOT_FOUND: its present version has none to send. */
must_use enum status early_warning_tell(struct apply *a, uint64_t subject, uint64_t notifier);
/* The newest warning that the job cannot start. NOT_FOUND: the job's present version has none. */
must_use enum status early_warning_find_newest(struct apply *a, uint64_t job, struct early_warning *ret);
must_use enum status preflight_forget_job(struct apply *a, uint64_t job);

#endif
