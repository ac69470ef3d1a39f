/* One attempt on this node: its data, and what the files of its life cycle share. Thread: that of the client, except
 * for attempt_new() and the members under `engine.c`.
 *
 *     CREATE -> COMMIT -> RESUME -> RUN -> LOGS       launch.c: up to RUN. follow.c: from RUN on
 *               ATTACH ---^---------^  \-> STOP -> LOGS
 *
 * With a queue, RUN visits COMMIT and RESUME once more, for the pod (gate.c).
 */
#ifndef EXECUTOR_KUBERNETES_ATTEMPT_H
#define EXECUTOR_KUBERNETES_ATTEMPT_H

#include <chronos/ext/detach.h>

#include "client/pod_log.h"
#include "client/request.h"
#include "manifest.h"
#include "verdict.h"

#define WAITS_FOR_API "the Kubernetes API does not answer"

struct attempt;

/* What all attempts of an instance share. */
struct site {
    const struct chronos_host *host;
    const struct chronos_detach_host *detach;
    struct client *client;
    size_t attempt_count;
    int64_t silent_until_ms;                 /* a dry run has had no answer */
    void (*forget)(struct attempt *attempt); /* called before an attempt is freed */
};

enum phase {
    PHASE_CREATE, /* creates the suspended Kubernetes Job */
    PHASE_COMMIT, /* waits until the handle is committed */
    PHASE_ATTACH, /* reads what the previous node has left */
    PHASE_RESUME, /* creates the Secret, and resumes; or opens the pod's gate */
    PHASE_RUN,    /* follows the pod */
    PHASE_STOP,   /* has a verdict; stores it, deletes the Kubernetes Job, and waits until it and its pods are gone */
    PHASE_LOGS    /* has a verdict; reads the rest of the logs */
};

enum limit { LIMIT_NONE, LIMIT_START, LIMIT_DELETION };

struct attempt {
    struct site *site;
    uint64_t token;
    enum phase phase;
    struct handle handle;
    struct manifest manifest;
    struct run_outputs outputs;
    struct verdict verdict;
    int64_t deadline_ms; /* of client_now_ms(); 0: none */
    int64_t start_timeout_ms;
    bool is_cancelled;
    bool awaits_decision; /* in STOP: the handle with the verdict is not committed yet */
    bool is_claimed;      /* the label of the suspended Kubernetes Job keeps the sweep away */

    struct request *request; /* at most one at a time */
    void (*on_answer)(struct attempt *attempt, const struct answer *answer);
    struct timer step_timer;  /* the next request */
    struct timer limit_timer; /* start_timeout, or the limit of a deletion or of the logs */
    enum limit limit;         /* of RUN; it has passed if the timer is not started */
    unsigned repeats;
    int64_t blocked_since_ms; /* a quota refuses the Kubernetes Job or the Secret; 0: it has not */

    struct timer quiet_timer;
    struct timer patience_timer; /* runs while `trouble` is young */
    char reason[SENTENCE_SIZE];  /* why it waits; "": it runs */
    char trouble[SENTENCE_SIZE]; /* why the API does not answer; "": it does */

    char last_wait[SENTENCE_SIZE]; /* the reason before a deletion began */

    enum job_state job;
    bool is_job_suspended;                              /* at the last check */
    char pod_name[OBJECT_NAME_SIZE], pod_uid[UID_SIZE]; /* "": no pod so far */
    struct pod_view pod;
    bool is_pod_gone;
    bool is_pod_listed;      /* in the present list of the watch */
    bool is_delete_accepted; /* of the Kubernetes Job */
    bool has_past;           /* pods may have come or gone unseen, and no check has looked yet */
    bool has_missed_event;   /* one came before RUN */
    bool had_pod_at_check;   /* so a list without it proves that it is gone */
    bool wants_pods;         /* the next check also lists the pods */
    bool has_newer_event;    /* the watch has told of the pod since the last check began */

    struct pod_log *log;
    enum { LOG_NOT_BEGUN, LOG_OF_MAIN, LOG_OF_FAILED } log_step;
    void (*after_log)(void *attempt); /* logs_save() is under way */
    bool is_log_cut;                  /* it was fetched while the container ran */
    bool is_output_lost, is_within_line;

    /* pod_watch.c */
    struct pod_watch *watch;
    struct attempt *next_of_watch;

    /* engine.c, under its lock */
    struct attempt *next, *next_with_mail;
    unsigned mail;
};

/* [any thread] Changes `template`, which comes from config_template(). NULL: out of memory. */
struct attempt *attempt_new(struct site *site, const struct chronos_run *run, cJSON *template,
                            const struct manifest_options *options, int64_t start_timeout_ms);
void attempt_free(struct attempt *attempt);     /* leaves Kubernetes as it is, and tells the host nothing */
void attempt_complete(struct attempt *attempt); /* gives the verdict to the host, and frees the attempt */
/* [any thread] The same for a run without an attempt. */
void site_complete(const struct site *site, uint64_t token, const struct verdict *verdict);

/* Stops the request and the step timer, and enters the phase. */
void attempt_enter(struct attempt *attempt, enum phase phase);
/* Enters COMMIT with the present handle. If the host refuses it, completes the attempt. */
void attempt_commit(struct attempt *attempt);
/* Replaces the request and the step timer. Without memory, also for `body`, calls `again` with the attempt later. */
void attempt_ask(struct attempt *attempt, enum request_method method, const char *path, const char *body,
                 void (*on_answer)(struct attempt *, const struct answer *), void (*again)(void *));
/* Calls `step` with the attempt after a pause, which grows with each call in a phase and with the number of attempts.
 */
void attempt_repeat(struct attempt *attempt, void (*step)(void *));

void attempt_begin_quiet(struct attempt *attempt);                                 /* a usual start shows no reasons */
void attempt_waits(struct attempt *attempt, const char *what, const char *detail); /* both may be "" */
void attempt_trouble(struct attempt *attempt, const char *why);                    /* NULL: it is over */

/* Gives the verdict of start_timeout, with the last reason. */
void attempt_set_start_timeout(struct attempt *attempt);
/* Gives the verdict of a cancel or timeout. Its message is `what`, which may be "", and what the attempt waited for. */
void attempt_set_interrupted(struct attempt *attempt, int32_t outcome, const char *what);

static inline bool answer_is_ok(const struct answer *answer)
{
    return answer->status >= 200 && answer->status < 300;
}

bool answer_is_about_quota(const struct answer *answer);

#endif
