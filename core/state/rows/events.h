/* The kinds of events, and one row for each kind with its properties (events.c). Code asks the row, and never derives
 * a property from an event's number or name. docs/internals/recipes.md shows how to add an event. Pure; any thread. */
#ifndef CHRONOS_STATE_ROWS_EVENTS_H
#define CHRONOS_STATE_ROWS_EVENTS_H

#include <stdbool.h>
#include <stdint.h>

/* The numbers are on disk and in the log, also as bits of a 32-bit mask: only append. */
enum job_event {
    EVENT_NONE,
    EVENT_FAILED,
    EVENT_MISSED,
    EVENT_RECOVERED,
    EVENT_RUNNING_TOO_LONG,
    EVENT_SILENT,
    EVENT_DEPENDENTS, /* a parent ended: its dependents are to be looked at */
    EVENT_LAST,       /* a job has had its last run, and is to be deleted */
    EVENT_START,      /* all that a job depends on has ended as asked: it is to run */
    EVENT_HELD,
    EVENT_DELETED, /* closes the alert of a job that is gone */
    EVENT_BLOCKED,
    EVENT_HOSTS_LOST, /* this one and the next are about no job: `serial` is 0, `error` has the text */
    EVENT_HOSTS_BACK,
    EVENT_APPROVAL, /* a run waits for a person */
    EVENT_UNUSUAL,  /* this one and the next two: `error` has the sentence */
    EVENT_DEADLINE_AT_RISK,
    EVENT_DEADLINE_MISSED,
    EVENT_SUCCESS,
    EVENT_REPORT, /* `serial` is the notifier, and `scheduled_ms` the time of its last report */
    EVENT_EARLY_WARNING,
    EVENT_WARNING,
    EVENT_COUNT
};

/* How a notifier comes to send an event. */
enum event_choice {
    SENT_NEVER,      /* it does not: the event is work for the leader */
    SENT_WITH_OTHER, /* the event comes with another one, and `on` cannot name it */
    SENT_BY_DEFAULT, /* it has no `on`, or the word `recommended` in it */
    SENT_ON_REQUEST, /* only if its `on` names the event */
};

/* What an event does to the alert of its job. */
enum event_role {
    OPENS_ALERT,
    CLOSES_ALERT,
    IS_NOTE, /* nothing, unless the event names a problem */
};

struct event_type {
    const char *name; /* in the API, in files and in messages */
    uint32_t level;   /* the first feature level that has the event */
    enum event_choice choice;
    enum event_role role;
    enum job_event closed_by; /* the event that resolves it for a receiver; NONE: a person must do that */

    bool is_urgent;       /* no threshold delays it, and it waits only briefly for other events */
    const char *severity; /* for receivers that rank alerts: "error", "warning" or "info" */
    bool lacks_result;    /* its message has no `status` and `attempts`, even if it names a run or a round */

    /* Not 0: the event is a warning, which each notifier owes until it is delivered. Its rows of `alerts` have this
     * bit in the job's serial. */
    uint64_t key_bit;

    /* For the form on the web page, which lists the events by `position`; 0: it does not offer the event. */
    uint32_t position;
    const char *label; /* completes "It sends when a job" */
    const char *noun;  /* completes "Notifies of" */
};

/* The row is about the job's early warnings, and ends with them (level 6). */
#define ALERT_OF_WARNING (UINT64_C(1) << 62)
/* The row is about the warnings of the job's successes (level 8). It outlasts them, because its `told_ms` limits the
 * messages. */
#define ALERT_OF_RUN_WARNING (UINT64_C(1) << 61)

const struct event_type *job_event_type(enum job_event kind);
const char *job_event_name(enum job_event kind);
/* Returns the event with this name, or EVENT_NONE. */
enum job_event job_event_parse(const char *name);

/* Whether notifiers send the event. */
bool job_event_is_message(enum job_event kind);
/* Whether the event is about one run or round, and so leaves the alert of its job alone. */
bool job_event_is_note(enum job_event kind, bool names_problem);
bool job_event_closes_alert(enum job_event kind);
/* Whether the event is an early warning or the warning of a success. */
bool job_event_is_warning(enum job_event kind);

#endif
