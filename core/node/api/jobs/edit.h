/* A change of a job or of one of its runs. The driver (edit_driver.c) reads the request, builds a command from the
 * current state, proposes it, tries again after a conflict, and answers. The functions that it calls send no answers,
 * and call neither the driver nor each other. */
#ifndef CHRONOS_NODE_API_JOBS_EDIT_H
#define CHRONOS_NODE_API_JOBS_EDIT_H

#include "state/resources/team.h"
#include "node/api/jobs/current.h"
#include "node/api/jobs/jobs.h"
#include "node/api/request/idempotency.h"
#include "node/api/request/operation.h"
#include "node/index/team_census.h"
#include "node/job/field_errors.h"
#include "node/job/given.h"
#include "node/job/dependencies.h"
#include "node/job/warnings.h"

enum edit_kind {
    EDIT_CREATE,
    EDIT_PUT,
    EDIT_PATCH,
    EDIT_ROLLBACK, /* a PUT of an old version */
    EDIT_DELETE,
    EDIT_ENABLE,
    EDIT_DISABLE,
    EDIT_RENEW, /* another ping_url */
    EDIT_TRIGGER,
    EDIT_REPLAY, /* a trigger with what an ended run had */
    EDIT_CANCEL
};

enum {
    IF_MATCH_SIZE = 256,
    /* Waiting edits of one job on this node; beyond it OVERLOADED. At 10 ms per commit this takes 2.6 s. */
    EDIT_QUEUE_MAX = 256,
    EDIT_WAIT_MS = 5000, /* the longest time that an edit waits for its turn, and the longest time for its retries */
    EDIT_BYTES_MAX = 64 << 20, /* bodies of all edits on this node; a single edit may exceed it */
    EDIT_HEADERS_SIZE = 192,
};

struct edit {
    enum edit_kind kind;
    char job_text[JOB_REFERENCE_SIZE]; /* id or name from the path; "": the path has none */
    char if_match[IF_MATCH_SIZE];      /* "": none */
    cJSON *body;                       /* of the current attempt, or NULL */
    /* The body's text, for further attempts: a waiting edit keeps no parsed tree. */
    struct buffer text;
    struct api *api; /* counts the bytes of `text` until the edit ends */
    const struct caller *caller;
    bool dry_run, cancel, force;
    bool is_brief;          /* see subrequest_set_brief */
    bool keeps_cron_line;   /* of a deletion */
    struct id copy;         /* the job takes over the copies with this id; zero: none */
    bool allows_past;       /* the job may have times that have passed */
    bool no_dependents;     /* the end of the run starts no other job */
    bool only_failed_hosts; /* of a replay */
    bool has_link;          /* the request is a span of a trace */
    uint8_t link[RUN_LINK_SIZE];
    uint32_t old_version;      /* of a rollback */
    struct id old_run;         /* of a replay */
    struct buffer overrides;   /* of a trigger; empty if there are none */
    struct given_values given; /* of a trigger */
    bool has_key;              /* the request has an idempotency key */
    struct idempotency key;
    bool is_replay;     /* an earlier request with this key made the change; `job` or `execution` is its result */
    int http_status;    /* status if the change succeeds; for a replay, that of the first answer */
    bool is_confirming; /* it waits for a read index */
    bool is_confirmed;  /* the state holds everything that was committed before the edit began */
    uint32_t tries;
    uint64_t tries_until_ns; /* monotonic; set by the first attempt that failed */
    struct {
        bool agreed;   /* the executor has accepted the config */
        struct id job; /* that was built from this version of this job; zero for a new job */
        uint32_t version;
        char team[sizeof((struct team *)0)->name]; /* of a dry run */
        char refusal[256]; /* of a dry run: why this node would not start the job; "": it would */
    } check;
    struct { /* the job after this change */
        struct buffer document;
        bool enabled;
        int64_t created_ms;
        uint64_t plain_serial; /* see apply_result; 0: the answer reads the job from the state */
        uint32_t version;
        char by[PRINCIPAL_TEXT_SIZE]; /* name of the token; "": none */
    } written;
    struct buffer depends; /* jobs that the job depends on after this change, as in struct job_document */
    struct long_depends long_depends;
    bool sends_depends; /* they are others than before */
    bool is_autonomous; /* after this change */
    bool is_shown;      /* the audit log shows the written document */
    char ping_key[PING_KEY_MAX + 1];
    struct job_warnings warnings; /* about the job's new document */
    struct id job, execution;
    struct team_reservation reservation;
    struct id executions[COMMAND_NODES_MAX]; /* runs on all nodes; the first is `execution` */
    uint32_t execution_count;
    char name[JOB_NAME_TEXT_SIZE]; /* the job's new name */
    int64_t now_ms;
    struct edit_queue *queue; /* the queue of its job, or NULL */
    struct operation *next_in_queue;
    uint64_t waits_until_ns; /* monotonic */
    bool is_watched;         /* a timer ends its wait */
};

/* --- edit_request.c --- */

struct edit *edit_new(struct api *api, enum edit_kind kind); /* NULL: out of memory */
void edit_free(struct edit *edit);                           /* the edit must be in no queue */
/* Reads the request. A PUT with If-None-Match: * becomes an EDIT_CREATE. */
must_use enum status edit_read(struct edit *edit, const struct http_request *request, const struct route_match *match,
                               struct error *err);

/* Whether the edit starts a run. */
static inline bool edit_starts_run(enum edit_kind kind)
{
    return kind == EDIT_TRIGGER || kind == EDIT_REPLAY;
}

/* --- edit_command.c --- */

enum edit_step {
    EDIT_PROPOSE,
    EDIT_ASK_EXECUTOR, /* ask on the thread pool, then build again */
    EDIT_READ_DEPENDS, /* read edit->long_depends on the thread pool, then build again */
    EDIT_PREVIEW,      /* a dry run: change nothing */
    EDIT_WAIT,         /* a decision of the scheduler comes first: build again when it is applied */
    EDIT_REFUSE,
};

/* Why an edit is refused. */
struct edit_refusal {
    bool is_final; /* false: the reason is this node's state, which may lag */
    struct error err;
    struct field_errors errors; /* if there are any, they replace the message */
};

/* The next step. Only the members that `step` names are set. */
struct edit_next {
    enum edit_step step;
    struct buffer *command;      /* PROPOSE: a buffer of api_scratch */
    struct audit_entry audit;    /* PROPOSE: see audit_describe */
    enum proposal_class class;   /* PROPOSE */
    const char *executor;        /* ASK_EXECUTOR: id of the executor that checks the config */
    struct plugin_params params; /* ASK_EXECUTOR; free it */
    bool is_asked_again;         /* ASK_EXECUTOR: it had accepted an older version of the job */
    struct {
        cJSON *document; /* PREVIEW; NULL: a new job; free it */
        uint32_t version;
        bool enabled;
        enum disabled_reason disabled_reason;
        bool depends_differ;
    } before;                    /* PREVIEW: the current job */
    struct edit_refusal refusal; /* REFUSE */
};

/* Builds the command from the current state. edit->body may be freed afterwards. */
void edit_build(struct edit *edit, struct edit_next *ret);
/* OK: an earlier request with the same key made the change, as far as this node's state knows; the edit becomes its
 * replay. NOT_FOUND: no such request. Others: the key cannot be used. */
must_use enum status edit_find_done(struct edit *edit, struct error *err);
/* The same, if apply found the earlier request; `resource` is its result. */
void edit_set_done(struct edit *edit, const struct id *resource, int http_status);
/* Takes the executor's answer to EDIT_ASK_EXECUTOR. False: *ret says why the edit is refused. */
bool edit_take_check(struct edit *edit, enum status status, const struct error *err, struct edit_refusal *ret);
/* Explains why apply refused the command. */
void edit_explain(const struct edit *edit, enum status refused, struct error *ret);

/* --- edit_queue.c: makes the edits of one job on this node wait for each other --- */

/* OK: the edit may start, and keeps its turn until it leaves. BUSY: it waits until edit_queue_next returns it.
 * OVERLOADED, NO_MEMORY. */
must_use enum status edit_queue_enter(struct operation *operation, struct error *err);
/* Call it at the edit's end, and while an executor checks the edit, which then enters again. Returns the queue, from
 * which the caller must take the next edit; NULL: the edit was in none. */
struct edit_queue *edit_queue_leave(struct edit *edit);
/* Only one caller at a time may take edits from a queue. False: somebody else does. The release frees an empty
 * queue. */
must_use bool edit_queue_hold(struct edit_queue *queue);
void edit_queue_release(struct edit_queue *queue);
/* The next edit that may start, or, with *ret_is_late, one that has waited too long. NULL: none. */
struct operation *edit_queue_next(struct edit_queue *queue, bool *ret_is_late);
/* The edit whose wait the caller must end after a time; it then has is_watched. NULL: none. */
struct operation *edit_queue_watch(struct edit_queue *queue);

/* --- edit_answer.c --- */

/* Writes the job or run after this change. `headers`: complete header lines. */
must_use enum status edit_write_answer(const struct edit *edit, struct buffer *body, char headers[EDIT_HEADERS_SIZE],
                                       struct error *err);
/* Writes the job that a dry run would produce. False: out of memory. */
must_use bool edit_write_preview(const struct edit *edit, const struct edit_next *next, struct buffer *body,
                                 char headers[EDIT_HEADERS_SIZE]);

#endif
