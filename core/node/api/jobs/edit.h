/* What the changes of a job share: edit_document.c writes its document, edit_switch.c deletes and switches it, and
 * edit_run.c starts its runs.
 *
 * Each command is a compare-and-set: apply refuses it if another edit or a decision of the scheduler came first, and
 * the driver builds it again. An edit that moves the job's mark includes the due times that are still due under the old
 * version. */
#ifndef CHRONOS_NODE_API_JOBS_EDIT_H
#define CHRONOS_NODE_API_JOBS_EDIT_H

#include "node/api/jobs/audit.h"
#include "node/api/request/change.h"
#include "node/api/request/plan_part.h"
#include "node/api/runs/wait.h"
#include "model/document.h"
#include "state/resources/team.h"
#include "node/api/jobs/current.h"
#include "node/api/jobs/jobs.h"
#include "node/index/team_census.h"
#include "node/job/given.h"
#include "model/dependencies.h"
#include "lib/base/messages/warnings.h"

enum edit_kind {
    EDIT_CREATE,
    EDIT_PUT,
    EDIT_PATCH,
    EDIT_ROLLBACK, /* a PUT of an old version */
    EDIT_DELETE,
    EDIT_ENABLE,
    EDIT_DISABLE,
    EDIT_RENEW, /* another ping_url or hook_url */
    EDIT_TRIGGER,
    EDIT_REPLAY, /* a trigger with what an ended run had */
};

enum {
    /* Waiting edits of one job on this node; beyond it OVERLOADED. At 10 ms per commit this takes 2.6 s. */
    EDIT_QUEUE_MAX = 256,
    EDIT_WAIT_MS = 5000, /* the longest time that an edit waits for its turn */
};

struct edit {
    struct change change;
    enum edit_kind kind;
    /* Gets a document that the caller may save, in place of saving it; NULL: a real edit. `present` NULL: a new job. */
    enum status (*instead)(struct edit *edit, const struct job_current *present, const struct job_document *job,
                           struct error *err);
    char saved_name[JOB_NAME_TEXT_SIZE]; /* with `instead`: the job that the query names */
    struct bytes reference;              /* id or name from the path, with a NUL; empty: the path has none */
    bool cancel, force;
    bool upserts;           /* of a PUT: each build chooses between EDIT_CREATE and EDIT_PUT */
    bool is_brief;          /* see subrequest_set_brief */
    bool is_same;           /* the job would stay as it is */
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
    struct buffer only_hosts;  /* of a trigger: texts; empty: all hosts of the job */
    struct given_values given; /* of a trigger */
    struct api_wait wait;      /* of a trigger, until it has begun to wait */
    uint64_t serial;           /* of the job of a trigger, or of a prepared edit */
    struct {
        bool agreed;   /* the executor has accepted the config */
        struct id job; /* that was built from this version of this job; zero for a new job */
        uint32_t version;
        char team[sizeof((struct team *)0)->name]; /* of the job; "": none */
        char refusal[256]; /* of a dry run: why this node would not start the job; "": it would */
    } check;
    struct { /* the job after this change */
        struct buffer document;
        bool enabled;
        int64_t created_ms;
    } written;
    struct job_differences differences; /* between the stored document and the new one, during a build */
    struct buffer depends;              /* jobs that the job depends on after this change, as in struct job_document */
    struct long_depends long_depends;
    bool keeps_long_depends; /* the next build may use them; otherwise they may be outdated */
    bool is_autonomous;      /* after this change */
    char ping_key[PING_KEY_MAX + 1];
    bool has_hook;            /* the key is that of hook_url */
    struct warnings warnings; /* about the job's new document */
    struct id job, execution;
    struct team_reservation reservation;
    struct id executions[COMMAND_NODES_MAX]; /* runs on all nodes; the first is `execution` */
    uint32_t execution_count;
    char name[JOB_NAME_TEXT_SIZE];   /* the job's new name */
    char first_home[NODE_TEXT_SIZE]; /* see edit_choose_home; "": none */
    struct edit_queue *queue;        /* the queue of its job, or NULL */
    struct buffer request;           /* of delegate_keep */
    struct edit *next_in_queue;
    uint64_t waits_until_ns; /* monotonic */
    bool is_watched;         /* a timer ends its wait */
};

/* The members of a change_type that all edits have. Add `read`, which calls edit_read. */
#define EDIT_TYPE(kind)                                                                                                \
    .noun = "job", .applied = edit_judge, .size = sizeof(struct edit), .deinit = edit_deinit, .variant = (kind),       \
    .is_optimistic = true, .has_own_views = true

static inline struct edit *edit_of(struct change *change)
{
    return (struct edit *)change;
}

static inline bool edit_starts_run(enum edit_kind kind)
{
    return kind == EDIT_TRIGGER || kind == EDIT_REPLAY;
}

static inline const struct state *edit_state(const struct edit *edit)
{
    return change_state(&edit->change);
}

/* --- edit.c; functions with a status may defer the change --- */

must_use enum status edit_read(struct change *change, const struct http_request *request, struct error *err);
void edit_deinit(struct change *change);
must_use enum status edit_judge(struct change *change, struct state_view *view, struct error *err);

/* The job in the path, when it is the edit's turn. OK: close *ret with job_current_deinit. */
must_use enum status edit_read_present(struct edit *edit, struct job_current *ret, struct error *err);
/* Due times that are still due under the old version. *ret_due NULL: none. */
must_use enum status edit_find_due(struct edit *edit, uint64_t serial, struct decision *decision,
                                   const struct decision **ret_due, struct error *err);
struct job_defaults edit_defaults(const struct edit *edit);
struct job_change edit_audited(const struct edit *edit, const char *job_name);
/* Returns `code` for the errors in change.body. */
enum status edit_reject_fields(struct edit *edit, bool is_new, enum status code, struct error *err);
enum status edit_set_exists(const struct edit *edit, struct error *err);
enum status edit_set_name_taken(const struct edit *edit, struct error *err);

/* True if the executor has accepted the config that this edit makes of `present` (NULL: a new job). */
bool edit_is_agreed(const struct edit *edit, const struct job_current *present);
/* OK: the executor accepts the config, or has accepted it before. `spec`: after the edit. May take `params`. */
must_use enum status edit_ask_executor(struct edit *edit, const struct job_current *present,
                                       const struct job_spec *spec, const struct plugin_component *executor,
                                       struct plugin_params *params, struct error *err);

/* --- edit_document.c: the steps of a route that sets `instead` --- */

#define EDIT_TYPE_UNSAVED                                                                                              \
    .noun = "job", .build = edit_build_unsaved, .variant = EDIT_CREATE, .has_own_views = true, .needs_body = true,     \
    .has_document = true
must_use enum status edit_read_unsaved(struct change *change, const struct http_request *request, struct error *err);
must_use enum status edit_build_unsaved(struct change *change, struct state_view *unused, struct error *err);

/* --- first_home.c --- */

/* Sets rules.had_consent and rules.first_home, which borrows from the edit. It needs `check.team`. `present` NULL: a
 * new job. */
must_use enum status edit_choose_home(struct edit *edit, const struct job_current *present, struct job_document *job,
                                      struct error *err);

/* --- edit_queue.c: makes the edits of one job on this node wait for each other --- */

/* OK: the edit may start, and keeps its turn until it leaves. Otherwise it defers, or returns OVERLOADED or NO_MEMORY.
 */
must_use enum status edit_queue_enter(struct edit *edit, struct error *err);
/* Starts the next edit. Call it at the edit's end, and while an executor checks the edit, which then enters again. */
void edit_queue_leave(struct change *change);

/* --- edit_answer.c --- */

/* The job as this change left it. */
must_use enum status edit_answer_job(struct change *change, struct state_view *view, struct error *err);
/* The answer of a dry run, from edit->written. `before` NULL: there is no job to compare it with. */
must_use enum status edit_preview(struct edit *edit, const struct job_current *before, struct error *err);
bool edit_depends_differ(const struct edit *edit, const struct job_current *present);

#endif
