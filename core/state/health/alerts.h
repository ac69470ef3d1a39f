/* Table `alerts`, key = serial of a notifier, serial of a job (feature level 3): what the notifier has delivered about
 * the job. No row: the receiver assumes that the job is healthy. The leader compares the row with the job's troubles
 * (health.h), and the notifier owes the difference. The job 0 stands for the lost hosts. A job's
 * warnings have rows of their own, whose serial has the `key_bit` of their event (state/rows/events.h). */
#ifndef CHRONOS_STATE_HEALTH_ALERTS_H
#define CHRONOS_STATE_HEALTH_ALERTS_H

#include "lib/base/codec.h"
#include "state/rows/record.h"

/* Level 9: each kind of warning of a success has a row of its own, with the kind in these bits of the job's serial. An
 * item of OWE names the row in the same way. The kind 0 stands for all warnings that began at level 8. */
enum { ALERT_KIND_SHIFT = 48 };
static inline uint64_t alert_subject(uint64_t job, int64_t kind)
{
    return job | (uint64_t)kind << ALERT_KIND_SHIFT;
}
static inline uint64_t alert_subject_job(uint64_t subject)
{
    return subject & ((UINT64_C(1) << ALERT_KIND_SHIFT) - 1);
}
static inline int64_t alert_subject_kind(uint64_t subject)
{
    return (int64_t)(subject >> ALERT_KIND_SHIFT & UINT8_MAX);
}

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
    int64_t dropped;  /* level 9: troubles whose news a pause or mute has dropped */
    int64_t dropped_problem; /* a hash of its id, if all that news was about one problem; otherwise 0 */
};

struct alert_row {
    struct alert_state delivered;
    char key[JOB_NAME_TEXT_SIZE]; /* names the alert for the receiver: the job's id, or its name if 0.2.0 opened it */
    char job_name[JOB_NAME_TEXT_SIZE];
    struct id message;          /* the run that is sending; zero: none. Later events of the job wait for it */
    struct alert_state sending; /* `delivered` once that run succeeds */
    struct alert_given_up given_up;
    int64_t told_ms;        /* level 5: the time of the newest event that a message has taken */
    int64_t told_warning;   /* level 9: warning_id_number of that event's warning; 0: it has none */
    int64_t was_told_twice; /* level 9: 1: the message before it had the same warning */
    int64_t told_problem;   /* level 9: alert_problem_hash of that event's problem */
};

/* Returns a positive number, or 0 for no problem. */
static inline int64_t alert_problem_hash(const struct id *problem)
{
    return id_is_zero(problem) ? 0 : (int64_t)(hash64(0, problem->bytes, sizeof problem->bytes) >> 1 | 1);
}

#endif
