/* The planner of a retry (docs/guides/failures.md, "Retry by hand"): finds the steps, hosts, nodes, due times and calls
 * that lack a success. Work that has a round is resumed there; other work gets a new run. The thread pool. */
#ifndef CHRONOS_NODE_VIEWS_RETRY_PLAN_H
#define CHRONOS_NODE_VIEWS_RETRY_PLAN_H

#include "lib/schedule/zone.h"
#include "node/views/problems.h"
#include "node/views/retry/words.h"
#include "state/problems/problems.h"

enum {
    RETRY_ACTIONS_MAX = JOB_WAITING_MAX, /* rounds and runs of one retry; another retry takes the rest */
    RETRY_CALLS_MAX = 100000,
    RETRY_KEYS_SHOWN_MAX = 1000,
    ADVICE_PIECES_MAX = 16, /* the oldest due times of a problem, which the advice plans */
};

enum retry_target { RETRY_OF_PROBLEM, RETRY_OF_JOB, RETRY_OF_ROUND };
struct retry_request {
    enum retry_target target;
    struct id id;     /* of the problem or the round */
    struct bytes job; /* its name or id */
    bool force, includes_lost, takes_all;
    const cJSON *params; /* an object with the values to correct (state/rounds/correction.h); NULL: none */
    const char *comment; /* with `params` */
    const struct health_reader *reader; /* with the caller's scope */
    struct zone_loader zones;
    const struct problem *advised; /* not NULL: the plan is for the advice on this problem, and `id` is not used */
};

/* One entry of the log. The loop encodes a new run, because that needs an id and nodes. */
struct retry_action {
    enum { RETRY_RESUME, RETRY_CALLS, RETRY_RUN, RETRY_ATTEMPT, RETRY_BACKFILL } kind;
    struct buffer command; /* of all but RUN */
    struct id round;       /* RESUME and ATTEMPT */
    struct id execution;   /* ATTEMPT */
    uint32_t calls;        /* CALLS */
    /* RUN: */
    uint64_t serial;
    struct id job;
    uint32_t version;
    struct trigger_cause cause; /* without `params`, `only_hosts` and `outputs` */
    struct buffer params, overrides, only_hosts, outputs;
    cJSON *document; /* with overrides: the job, for the check of the caller's rights */
    bool is_on_all_nodes;
    char nodes[NODE_LIST_SIZE]; /* "": all */
};

struct retry_plan {
    struct retry_action *actions;
    uint32_t count, capacity;
    struct plan_words words;
    struct buffer corrected;           /* values: those that `params` replace, in the first round */
    struct buffer call_keys;           /* texts: the first ones */
    struct id job;                     /* of the target; of a round, its first job. Zero: it is deleted */
    char job_name[JOB_NAME_TEXT_SIZE]; /* likewise */
    bool needs_force, needs_lost;      /* without these options, the request would be refused or leave work out */
    bool is_partial;                   /* it has stopped at a limit */
    int64_t first_due_ms;              /* of the first single time that it has looked at */
    char remedy[PROBLEM_REMEDY_SIZE];  /* a command that helps with the first refusal that has one; "": none */
};
/* The plan has at least one action, and warns of the work that it leaves out. Otherwise CONFLICT, FORBIDDEN or
 * NOT_FOUND with a message; the field of a CONFLICT names the member of the request that lifts it. Call
 * retry_plan_deinit also after an error. */
must_use enum status retry_plan_init(struct retry_plan *plan, struct state_view *view,
                                     const struct retry_request *request, struct error *err);
void retry_plan_deinit(struct retry_plan *plan); /* accepts a zeroed one */

/* The plan of a resume of `r->round`, with the checks of the caller's scope and of missing outputs (CONFLICT; not
 * `is_preview`). `graph` comes from round_survey, and gets the further steps. Call resume_plan_deinit also after an
 * error. */
must_use enum status retry_plan_resume(struct round_reader *r, const struct resume_request *request, bool is_preview,
                                       struct graph *graph, struct resume_plan *ret);

#endif
