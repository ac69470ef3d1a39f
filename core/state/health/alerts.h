/* Table `alerts`, key = serial of a notifier, serial of a job (feature level 3): what the notifier has delivered about
 * the job. No row: the receiver assumes that the job is healthy. The leader compares the row with the job's troubles
 * (health.h), and the notifier owes the difference. The job 0 stands for the lost hosts. A job's
 * warnings have rows of their own, whose serial has the `key_bit` of their event (state/rows/events.h). */
#ifndef CHRONOS_STATE_HEALTH_ALERTS_H
#define CHRONOS_STATE_HEALTH_ALERTS_H

#include "state/rows/record.h"

struct alert_state {
    int64_t troubles; /* that were reported */
    int64_t event;    /* enum job_event: the newest one */
};

/* The newest message, if it was given up. The receiver may have got it or not. */
struct alert_given_up {
    int64_t event;    /* its newest event about the job; NONE: the message was delivered */
    int64_t stamp_ms; /* 0: try again at once */
    int64_t index;    /* of the entry: older events are outdated */
    int64_t version;  /* of the notifier */
    int64_t is_alone; /* 1: the receiver refused its content, so the job gets a message of its own */
    int64_t is_early; /* level 7: 1: another success has cut its wait short, so it waits in full if it fails again */
};

struct alert_row {
    struct alert_state delivered;
    char key[JOB_NAME_TEXT_SIZE]; /* names the alert for the receiver: the job's id, or its name if 0.2.0 opened it */
    char job_name[JOB_NAME_TEXT_SIZE];
    struct id message;          /* the run that is sending; zero: none. Later events of the job wait for it */
    struct alert_state sending; /* `delivered` once that run succeeds */
    struct alert_given_up given_up;
    int64_t told_ms; /* level 5: the time of the newest event that a message has taken */
};

#endif
