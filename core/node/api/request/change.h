/* The driver of requests that change something. A route has change_handle as its handler and a change_type as its data.
 *
 * The driver reads query, If-Match, body and Idempotency-Key, calls `build`, proposes the command with its key and its
 * audit entry, and calls `answer`. A dry run ends after `build`. A request whose key has taken effect goes straight to
 * `answer`. `build` has a budget (lib/base/loop/budget.h), and runs again in a later turn if it spends that. Loop
 * thread. */
#ifndef CHRONOS_NODE_API_REQUEST_CHANGE_H
#define CHRONOS_NODE_API_REQUEST_CHANGE_H

#include "lib/base/loop/budget.h"
#include "lib/base/messages/warnings.h"
#include "node/api/request/audit_entry.h"
#include "node/api/request/plan_part.h"
#include "node/api/request/scan.h"
#include "node/views/affected/disruption.h"
#include "model/read_member.h"

enum {
    /* After a conflict a change is built again this many times, and further times within CHANGE_RETRY_MS. */
    CHANGE_RETRIES_MAX = 30,
    CHANGE_RETRY_MS = 5000,
    CHANGE_USES_MAX = 8,
    CHANGE_HEADERS_SIZE = 512,
};

struct change;
/* A step sends nothing. It returns OK, an error for the client, or the result of a function under "deferring" below.
 * Errors in change->body replace the message, and make the code INVALID unless the message is empty. */
typedef enum status (*change_step)(struct change *change, struct state_view *view, struct error *err);

#define CHANGE_NAMES(...) ((const char *const[]){__VA_ARGS__, NULL})

struct change_type {
    const char *action;        /* in the audit log: "job.update" */
    const char *new_action;    /* replaces it if a PUT creates something; NULL: it cannot */
    const char *noun;          /* for messages about body, If-Match and conflicts: "job" */
    const char *const *query;  /* parameters; "dry_run" allows a dry run. NULL: none */
    const char *const *fields; /* of the body; NULL: none */
    int http_status;           /* of a success */
    uint32_t level;            /* the feature level that it needs; 0: LEVEL_FLOOR */

    /* Once, before all other steps; may be NULL. Its errors must not depend on the state. If it defers, somebody else
     * answers the request. */
    enum status (*read)(struct change *change, const struct http_request *request, struct error *err);
    /* Writes change->command and calls change_audit; no command: there is nothing to change. In a dry run it writes
     * the answer, or else the driver sends `warnings`. It may be called several times. */
    change_step build;
    /* The message if apply refuses the command. */
    const char *refusal;
    /* Judges change->result in place of `refusal`; OK: answer. May be NULL. */
    change_step applied;
    /* Writes the body to change->out; NULL: there is none. After a replay, `build` may never have run. */
    change_step answer;
    /* In place of the four members above, for a change that is no command of the log and so takes no key. It calls
     * audit_note, answers, and ends change->operation. */
    void (*perform)(struct change *change);

    size_t size;                           /* of the route's struct, which begins with a struct change; 0: none */
    void (*deinit)(struct change *change); /* the struct starts zeroed, and `read` may not have run; may be NULL */
    int variant;                           /* this and the next: for routes that share their steps */
    const void *data;

    bool needs_body;
    bool has_document;   /* `build` checks the names of the fields */
    bool takes_if_match; /* see change_check_version; a PUT also takes If-None-Match: * */
    /* Apply checks the command again, so `build` need not wait until this node's state is current. The driver then
     * waits only before it sends a refusal. */
    bool is_optimistic;
    bool has_own_views;    /* its steps get no view */
    bool has_no_key;       /* `build` makes no command: it defers, and goes on as `perform` does */
    bool may_list_dropped; /* it obeys `Prefer: return=representation`, which turns a 204 into a 200 */
    bool is_removal; /* as each DELETE is: it only ends or deletes something, so no share or full disk refuses it */
    const char *full_disk_advice; /* follows the refusal by a full disk; may be NULL */
};

struct change {
    const struct change_type *type;
    struct api *api;
    const struct caller *caller;
    struct operation *operation; /* NULL during `read` */
    struct http_request request; /* a copy without path and headers */
    struct route_match match;    /* each parameter ends with a NUL */
    const char *if_match;        /* "": none */
    bool only_creates;           /* If-None-Match: * */
    bool is_dry_run;
    bool lists_dropped;     /* the client has asked for the warnings of node/views/dropped_work.h */
    struct plan_part *part; /* NULL: the request is no part of a plan */
    bool is_confirmed;      /* the state has everything that was committed before the request */
    bool ignores_full_disk; /* `read` may set it: if a full disk refuses the command, it is built and proposed again */
    bool has_met_full_disk; /* that has happened */
    bool has_key;
    struct idempotency key;
    const char *action; /* this and the next start as in the type */
    int http_status;

    /* For `read` and `build`; each `build` gets a new tree: */
    cJSON *json;        /* the body; NULL: none */
    struct fields body; /* the same, with its errors */
    /* For `build`: */
    int64_t now_ms;
    struct buffer *command;
    struct audit_entry audit;
    struct warnings warnings; /* for `answer`; without that step, the driver sends them if `lists_dropped` */
    bool is_partial;          /* further commands follow, so the key is not used up yet */
    /* For `answer`, and for the `build` of a dry run: */
    struct buffer *out;
    char *headers;
    /* For `applied` and `answer`: */
    struct apply_result result; /* of a replay: only `id` */
    bool is_replay;             /* an earlier request with this key made the change */
    char *secret;               /* see change_keep_secret; NULL in a replay */

    /* Private to the driver: */
    bool is_final, is_deferred, is_answering, is_body_taken, owes_key, only_disables;
    struct share_hold body_hold, uses[CHANGE_USES_MAX];
    uint32_t use_count;
    uint64_t shares_index; /* see share_take_stored; 0: not set yet */
    void (*then)(struct change *change);
    scan_read scan, compute;
    uint64_t computed_for;
    bool is_computed, lacks_budget;
    struct budget budget;
    enum disruption disruption;
    struct buffer disrupted, preview; /* the subject of the disruption; the answer of the dry run */
    uint32_t tries;
    uint64_t tries_until_ns; /* monotonic */
};

void change_handle(void *arg, const struct http_request *request, const struct route_match *match);
const struct change_type *change_type_of(const struct route *route); /* NULL: the route has another handler */
bool change_takes_key(const struct route *route);

/* --- for steps --- */

/* Those of the node, or the draft of a plan. */
const struct state *change_state(const struct change *change);
const struct teams *change_teams(const struct change *change);
/* a plan checks it */
static inline bool change_is_drafted(const struct change *change)
{
    return change->part != NULL && change->part->draft != NULL;
}
bool change_is_blind(const struct change *change);   /* see struct job_set */
bool change_is_by_hand(const struct change *change); /* it is drift, if the document has a source */

/* VERSION_MISMATCH with a message if the request's If-Match names other versions. */
must_use enum status change_check_version(const struct change *change, int64_t version, struct error *err);
bool change_names_version(const struct change *change); /* If-Match is given, and is not "*" */
/* For `read`: the caller keeps the tree and frees it. Later steps get no body. */
cJSON *change_take_body(struct change *change);
/* Returns `status`. This refusal does not depend on the state, so an optimistic change sends it at once. */
enum status change_final(struct change *change, enum status status);
/* The result of apply with the type's `refusal`; OK if the command took effect. */
must_use enum status change_check_result(const struct change *change, struct error *err);

/* For `build`: the command adds so much to a limit that scopes share, and the driver refuses it beyond the caller's
 * share. The driver itself counts new runs, the key and the audit entry. */
void change_use(struct change *change, enum share_kind kind, int64_t amount);

/* For `build`: the answer of a dry run gets the field `affected_jobs`. It copies the subject, and does nothing in a
 * real change or a plan. */
void change_disrupts(struct change *change, enum disruption disruption, struct bytes subject);

/* These describe the command for the audit log. `before` or `after` NULL: there was or is nothing. */
void change_audit(struct change *change, const struct audit_target *target, const struct audit_side *before,
                  const struct audit_side *after);
/* The texts are JSON objects without secrets. */
void change_audit_texts(struct change *change, const struct audit_target *target, const struct buffer *before,
                        const struct buffer *after);
void change_audit_new(struct change *change, const struct audit_target *target, struct bytes after);

/* Copies a new secret, which only the answer to this request may show. */
must_use enum status change_keep_secret(struct change *change, const char *secret, struct error *err);
void change_set_etag(struct change *change, uint32_t version);
void change_set_location(struct change *change, const char *collection, const char *name); /* below /api/v1 */
/* Makes `text` the answer, without a copy. */
void change_move_answer(struct change *change, struct buffer *text);

/* --- deferring: the step returns the result of one of these at once --- */

/* For `build`, if the command would change nothing: the answer has this version, and there is no command and no audit
 * entry. It defers until the state is current. */
must_use enum status change_skip(struct change *change, uint32_t version);
/* Runs `read` on the thread pool, with the change as its data. Then `build` runs again, or `answer` if that asked. */
must_use enum status change_scan(struct change *change, scan_read read);
/* For a `read` of the state and the body that is usually short, and asks budget_is_spent. Runs it at once, and defers
 * only if it gives up: then it runs on the thread pool, and the next call of this function just returns OK, unless
 * `version` has changed. `read` gets the change as its data, and no `out`. The caller has no open view. */
must_use enum status change_compute(struct change *change, scan_read read, uint64_t version, struct error *err);
/* Builds again after the next batch was applied. CONFLICT: see change_count_try. */
must_use enum status change_wait(struct change *change, struct error *err);
/* For `applied`: another change came first. Builds again from a state that has it. CONFLICT as above. */
must_use enum status change_retry(struct change *change, struct error *err);
/* Calls `then`, unless it is NULL, when the step has returned. One of the next four functions must follow. */
must_use enum status change_defer(struct change *change, void (*then)(struct change *change));

void change_continue(struct change *change);
void change_continue_answer(struct change *change); /* if `answer` has deferred: calls it again */
void change_confirm(struct change *change);         /* continues when the state is current */
/* `errors` may be NULL. An optimistic change may confirm its state and build again instead. */
void change_refuse(struct change *change, const struct error *err, const struct field_errors *errors);

/* For a call of the cluster: `step` gets the outcome. */
struct waiter change_waiter(struct change *change, operation_step step);
/* CONFLICT with a message: the change has used up its tries and its time. */
must_use enum status change_count_try(struct change *change, struct error *err);

#endif
