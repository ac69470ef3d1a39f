/* What the status of a pod or a Kubernetes Job means for an attempt. Pure. */
#ifndef EXECUTOR_KUBERNETES_VERDICT_H
#define EXECUTOR_KUBERNETES_VERDICT_H

#include "../run_outputs.h"
#include "rules.h"

enum { SENTENCE_SIZE = 512, TERMINATION_MESSAGE_MAX = 4096, POD_TERMINATION_MESSAGES_MAX = 12288 };

#define WAITS_FOR_POD "Kubernetes has not created the pod"
#define WAITS_FOR_QUEUE "no queue has admitted the Kubernetes Job"
#define WAITS_FOR_DELETION "the pod is being deleted"

struct verdict {
    int32_t outcome;   /* enum chronos_outcome; 0: none yet */
    int32_t exit_code; /* -1: none */
    const char *cause; /* static; NULL: none */
    char message[SENTENCE_SIZE];
};

/* Keeps the exit code. */
void verdict_set(struct verdict *verdict, int32_t outcome, const char *cause, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
bool verdict_is(const struct verdict *verdict, const char *cause);

enum pod_state { POD_NONE, POD_WAITING, POD_RUNNING, POD_DELETING, POD_ENDED };

struct pod_view {
    enum pod_state state;
    struct verdict
        verdict;  /* ENDED: the result. WAITING: only `message`, the reason. DELETING: the result if the pod goes */
    bool has_log; /* the main container has started */
    bool is_log_whole;   /* and it has ended */
    bool has_init_ended; /* the first init container has */
    bool has_gate;
    bool is_untracked; /* its end does not count for the Kubernetes Job: it has, or that was suspended */
    char failed_container[NAMESPACE_SIZE]; /* another than the main one; "": none */
    int64_t grace_ms;                      /* of a deletion */
};

bool has_gate(const cJSON *pod); /* that of gate.h; also for a pod template */
/* `containers`: see struct manifest. */
void pod_judge(const cJSON *pod, const cJSON *containers, struct pod_view *ret);
/* Reads the termination message of the container. Turns a success into a failure if it is malformed or may be cut. */
void pod_read_outputs(const cJSON *pod, const char *container, struct run_outputs *outputs, struct verdict *verdict);

enum job_state {
    JOB_UNKNOWN,
    JOB_SUSPENDED,
    JOB_ACTIVE,
    JOB_COMPLETE,
    JOB_FAILED,
    JOB_EXPIRED,
    JOB_DELETING,
    JOB_MISSING
};

/* SUSPENDED: no node has resumed it. MISSING: `job` is NULL or has another UID. */
enum job_state job_judge(const cJSON *job, const char *uid);
/* The message of the newest of an EventList; "": none. */
const char *events_newest(const cJSON *list);
/* Whether waiting cannot cure this reason why Kubernetes creates no pod. */
bool refusal_is_final(const char *message);
/* A sentence about Kubernetes' refusal of the object `noun`. It begins with the fix, if one is known. */
void refusal_explain(const char *noun, const char *message, char out[SENTENCE_SIZE]);

int64_t timestamp_ms(const char *text); /* of Kubernetes, since 1970; 0: none */

#endif
