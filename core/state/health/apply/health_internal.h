/* Apply for the health of jobs and for alerts, from feature level 3 on. Conventions: state/apply/apply_internal.h. */
#ifndef CHRONOS_STATE_HEALTH_APPLY_HEALTH_INTERNAL_H
#define CHRONOS_STATE_HEALTH_APPLY_HEALTH_INTERNAL_H

#include "state/apply/apply_internal.h"
#include "state/health/alerts.h"
#include "state/health/threshold.h"

/* --- health.c --- */

/* Zeros where there is none. */
must_use enum status load_health(struct apply *a, uint64_t serial, struct health_row *ret);
/* Deletes a row without troubles and problems; that must exist. */
must_use enum status save_health(struct apply *a, uint64_t serial, const struct health_row *health);
/* The result of a job in a round. */
struct job_result {
    struct step_end end;
    int64_t flags; /* of its step */
    int64_t scheduled_ms, completed_ms, attempts;
    struct id execution;
    const char *error, *nodes;
    bool is_message;
    bool has_own_work;    /* run_has_own_work */
    bool is_late_success; /* the run has counted as a failure before */
    struct id backfill;   /* of a run that has no step, with the number of its due times; zero: none */
    int64_t backfill_total;
};
void marks_set_last(struct job_marks *marks, const struct job_result *result);
/* Last status, failures in a row, health, events, disable_on_failure. */
must_use enum status count_job_result(struct apply *a, uint64_t serial, struct job_marks *marks,
                                      const struct job_result *result);
/* What the newest results of a job with `all` on its hosts say together. */
struct host_troubles {
    bool has_hosts;
    bool has_failure, has_failure_then; /* the second: for `due_ms` */
    int64_t missed_ms;                  /* the newest due time that a host has missed; 0: none */
    enum reason missed_for;
    int64_t ran_ms; /* the newest due time that ran on a host, and how; 0: none */
    enum run_status ran_as;
};
/* What a backlog of reports has brought. */
struct backlog_result {
    struct job_result failure; /* the newest one; scheduled_ms 0: none */
    int64_t failures, streak;  /* see struct backlog */
    int64_t first_ms;          /* likewise */
    bool has_success;
    struct host_troubles hosts;
};
/* Only failures that have not healed count towards disable_on_failure. */
must_use enum status count_backlog_streak(struct apply *a, uint64_t serial, struct job_marks *marks,
                                          const struct backlog_result *result);
must_use enum status forget_health(struct apply *a, uint64_t serial);

/* --- alerts.c --- */

/* NOT_FOUND: there is none, and *ret is zero. */
must_use enum status load_alert(struct apply *a, uint64_t notifier, uint64_t serial, struct alert_row *ret);
/* Moves to the first alert from this notifier and job on. NOT_FOUND: there is none. */
must_use enum status seek_alert(struct apply *a, uint64_t *notifier, uint64_t *serial, struct alert_row *ret);
must_use enum status delete_alert(struct apply *a, uint64_t notifier, uint64_t serial);
must_use enum status save_alert(struct apply *a, uint64_t notifier, uint64_t serial, const struct alert_row *alert);
/* The message that this entry creates has the event. `ret_key`: for the receiver; *ret_is_first: no earlier event of
 * the message is about the job. */
must_use enum status alert_send(struct apply *a, uint64_t notifier, const struct event_row *event,
                                char ret_key[JOB_NAME_TEXT_SIZE], bool *ret_is_first);
must_use enum status alerts_end_message(struct apply *a, const struct open_run *message, const struct run_end *end);
must_use enum status forget_alerts(struct apply *a, uint64_t notifier);
/* The job is being deleted: its alerts keep its last name for the event `deleted`. */
must_use enum status alerts_keep_name(struct apply *a, const struct job *job);
/* No notifier gets this event, as in a pause. If it is news about a problem, the open alerts of its job are outdated.
 */
must_use enum status alerts_drop_event(struct apply *a, const struct event_row *event);
/* The threshold of a notifier for a job. NOT_FOUND: the notifier is deleted. */
must_use enum status alert_threshold(struct apply *a, uint64_t notifier, uint64_t serial, struct threshold *ret);

/* --- warnings.c; `kind` is an event for which job_event_is_warning holds, and `subject` an alert_subject --- */

/* Returns the warning that an item of OWE asks for, or EVENT_NONE. */
enum job_event owed_warning_event(const struct apply *a, const struct owed *owed);
/* Adds the event for the notifier, unless the warning has ended or was sent since the leader looked. */
must_use enum status owe_warning(struct apply *a, const struct owed *owed, enum job_event kind);
/* Notes that the message of this entry has the event. */
must_use enum status alert_send_warning(struct apply *a, uint64_t notifier, const struct event_row *event);
/* Makes each notifier owe the warning again. The time of its last message stays, for the daily limit. */
must_use enum status alerts_owe_warning(struct apply *a, enum job_event kind, uint64_t subject);
/* Deletes all that the notifiers know about the warning, so the next one is sent at once. */
must_use enum status alerts_delete_warning(struct apply *a, enum job_event kind, uint64_t subject);

/* --- subscriptions.c --- */

must_use enum status subscription_follow(struct apply *a, const struct job_spec *spec); /* of any job that is saved */
must_use enum status subscriptions_note_success(struct apply *a, uint64_t serial, const struct job_result *result);
must_use enum status subscription_add_report(struct apply *a, uint64_t notifier);

/* --- message.c --- */

/* Takes the events of a TRIGGER into the context of a notification. */
must_use enum status take_message(struct apply *a, const struct trigger_cause *cause, const struct job_spec *notifier,
                                  struct run_extras *extras);

#endif
