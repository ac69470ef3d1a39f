/* Everything that a host needs to perform one attempt, without the state or the cluster. A node makes it with
 * runner_assignment, and sends it over the link. It has secrets in plain text: never log it or write it to a file, and
 * wipe it after use. Pure. */
#ifndef CHRONOS_EXEC_ATTEMPT_ASSIGNMENT_H
#define CHRONOS_EXEC_ATTEMPT_ASSIGNMENT_H

#include "exec/attempt/run_facts.h"
#include "state/rows/record.h"

enum {
    RUN_SHORT_ASSIGNMENT_MAX = 1 << 20, /* bytes of an encoded one for an agent before 0.10.0 */
    RUN_ASSIGNMENT_MAX = RUN_SHORT_ASSIGNMENT_MAX + RUN_INPUTS_BYTES_MAX,
    RUN_ASSIGNMENT_USER_SIZE = 64,
};

struct run_assignment {
    struct id execution, job_id;
    struct id round;                /* zero: the run begins it */
    uint32_t attempt, max_attempts; /* from 1 */
    uint32_t job_version;
    enum run_trigger trigger;
    int64_t scheduled_ms;
    uint64_t fencing_number; /* 0: the run holds no lock */
    struct id call_id;       /* of a call, and of a replay of its run; otherwise zero */
    bool is_on_all;          /* each host has this run, so the idempotency key has the name of the host */
    bool outlives_lease;     /* on_lease_loss: continue */
    char job_name[JOB_NAME_TEXT_SIZE];
    char executor[EXECUTOR_TEXT_SIZE];
    char team[JOB_NAME_TEXT_SIZE];            /* "": none */
    char team_user[RUN_ASSIGNMENT_USER_SIZE]; /* unless a command names one; "": the default of the host */
    int64_t timeout_ms;                       /* 0: none */
    int64_t grace_ms;                         /* between a cancel and the forced end */
    int64_t lease_grace_ms;                   /* the same before the end of a lease */
    uint32_t replicated_output_bytes;         /* in the report */
    uint32_t captured_output_bytes;
    uint32_t trace_sample_rate; /* see trace_is_sampled */
    struct run_facts facts;     /* zeroed if the node is older than 0.5.0 */
    uint32_t check;             /* enum check_flags; 0: a real run. Only the agent sets it */
    struct id saved_job;        /* of a trial: the job whose runs it must not overlap; otherwise zero */
    /* Borrowed. */
    struct bytes config;    /* a JSON object */
    struct bytes overrides; /* a JSON merge patch; size 0: none */
    struct bytes variables; /* see run_assignment_add_variable */
    struct bytes values;    /* see run_values.h */
};

/* The values are part of the encoding. */
enum assigned_variable {
    ASSIGNED_PLAIN = 'p',
    ASSIGNED_SECRET = 's',     /* masked in output and errors */
    ASSIGNED_WITHHELD = '-',   /* the job lacks the variable's tags; the value is "" */
    ASSIGNED_UNREADABLE = '!', /* the value is an error message */
};
/* Appends the name, a NUL, the kind, the value and a NUL. */
void run_assignment_add_variable(struct buffer *variables, const char *name, enum assigned_variable kind,
                                 const char *value);

/* Whether an executor runs as the team's user in whole. `shell` changes the user of its command itself, and `container`
 * needs the user that the host has released for its engine. */
bool executor_takes_team_user(const char *executor);

/* Appends to `out`; check out->failed. */
void run_assignment_encode(const struct run_assignment *assignment, struct buffer *out);
/* Takes untrusted bytes, which *ret borrows. Ignores fields that a later version appends. INVALID. */
must_use enum status run_assignment_decode(struct bytes encoded, struct run_assignment *ret, struct error *err);

#endif
