/* A plan: what a set of documents would create, change and delete (docs/guides/files.md). Its phases:
 *
 *   read.c            pool   makes the items
 *   lock.c            loop   only to apply it: takes the lock of the source, until the answer
 *   record.c, prune.c pool   add renames (renames.h) and deletions; read.c finds an order that the node accepts
 *   check.c           loop   makes a dry run of each item's request, on a draft that has the items before it
 *                            warnings.c adds what one item shows
 *   review.c          pool   looks at the finished draft; slips.c seeks slips, last_notifier.c finds jobs that will
 *                            alert nobody, and effects.c asks the forecast
 *   write.c           loop   only to apply it: makes the requests, and records the source
 *   answer.c          pool   writes the answer
 *
 * plan.c leads through them, and steps.c sends the requests. One phase runs at a time, so nothing needs a lock. */
#ifndef CHRONOS_NODE_API_PLANS_PLAN_H
#define CHRONOS_NODE_API_PLANS_PLAN_H

#include "lib/base/jobs/job_graph.h"
#include "node/api/request/file_rights.h"
#include "node/api/resources/resource.h"
#include "node/forecast/effects.h"
#include "node/job/differences.h"
#include "node/views/managed.h"

/* In the order of their writes: a kind may name those before it. */
enum plan_kind { PLAN_TEAM, PLAN_CALENDAR, PLAN_LOCK, PLAN_VARIABLE, PLAN_NOTIFIER, PLAN_JOB, PLAN_KIND_COUNT };
extern const struct plan_kind_words {
    const char *noun, *list;
    unsigned managed; /* see state/sources/sources.h */
} plan_kinds[PLAN_KIND_COUNT];

enum plan_action {
    ACTION_UNCHECKED,
    ACTION_CREATE,
    ACTION_UPDATE,
    ACTION_DELETE,
    ACTION_UNCHANGED,
    ACTION_SKIP,
    ACTION_REFUSE,
    ACTION_COUNT
};
enum plan_result { RESULT_NOT_DONE, RESULT_DONE, RESULT_FAILED, RESULT_UNKNOWN };

struct plan_item {
    enum plan_kind kind;
    enum plan_action action;
    enum plan_result result;
    uint32_t index;    /* in its list of the request */
    uint32_t rank;     /* an item begins when all of lower ranks have ended */
    uint32_t position; /* within its rank */
    struct bytes text; /* borrowed from the request; empty: the item is pruned */
    char *own_text;    /* holds `text` for retire.c */
    char *name, *previous_name;
    struct buffer former_names; /* see source_row */
    char *executor;             /* NULL: the job has a short form, which names one that this node has */
    const struct job_node *node;
    bool has_enabled, disables; /* the document says `enabled`; it says false */
    bool is_linked;             /* checks of other jobs may read this one */
    bool has_values;            /* it declares or uses parameters or outputs; only set with `executor` */
    bool stays_disabled;        /* although the document does not say so */
    bool is_renamed, is_read_only;
    bool frees_name;           /* a deletion that comes before the other jobs, because one of them takes its name */
    bool is_denied_to_editors; /* in the plan of a blind caller */
    bool has_tags, declares;   /* the document says `tags`; it is a variable without `value` */
    bool gets_tags, resets_tags, has_team_credit; /* see plan_part */
    bool may_lose_last_notifier;                  /* an edit of a job drops a tag or a name in `notify` */
    bool keeps_tags;                              /* a secret has tags that its file lacks */
    bool stays_unmanaged; /* the caller may change it, but not give it to a source, which could prune it */
    bool restores;        /* its file is as it was deployed, so the change only undoes drift */
    int64_t fingerprint, deployed_fingerprint; /* see source_row */
    int64_t finished_times;                    /* see source_absence; 0: no job of this name has finished */

    /* What the state had at the check: */
    struct {
        int64_t version; /* 0: there was nothing */
        int64_t created_ms;
        uint64_t serial;
        bool is_enabled, is_secret;
        bool is_plain; /* in a large plan: a job that has no parents and no secret URL */
        bool is_idle;  /* such a job that has no open runs, no calls and no steps below it */
    } stored;
    struct id job;    /* of a job or notifier */
    uint32_t version; /* after the write */
    uint64_t work;    /* of a new job: see plan_hash_work */
    struct {
        uint64_t config, schedule;
    } looks;     /* of a new or deleted job: hashes of what a viewer sees */
    char *locks; /* of a job that is written, as JSON; NULL: none */

    char home[NODE_TEXT_SIZE];     /* as in struct plan_part */
    struct prepared_job *prepared; /* NULL: the write parses `text` */
    uint32_t edit;                 /* its key in `edits`; 0: none */

    /* For the answer. The texts are JSON; NULL: none. */
    struct warnings warnings, standing; /* those that the change brings; those that hold without it, too */

    char *fields, *problem, *document, *ping_url;
    int64_t next_ms;
    bool has_other_secret, has_uncompared_secret, gets_ping_url, gets_hook_url;
};

enum plan_conflict { CONFLICT_REPLACE, CONFLICT_SKIP, CONFLICT_FAIL };
enum plan_show { SHOW_CHANGES, SHOW_ALL, SHOW_DOCUMENTS };

enum {
    PLAN_AT_ONCE = 192, /* requests, which share commits */
    PLAN_BATCHES = 4,   /* of that size, for prepared jobs: the loop, the log and apply then work at the same time */
};

struct plan;
struct plan_step {
    struct plan *plan;
    struct plan_item *item; /* NULL: the step is free */
    struct plan_step *next_free;
    struct http_token token;
    bool is_passed; /* this node lacks the job's executor */
    bool is_brief;  /* the dry run answers only with warnings, and the plan lists no fields of a new job */
    bool repeats;   /* set by the phase's `end`: the item gets another step */
    struct plan_part part;
    struct job_differences differences; /* from plan_compare, if plan_compares_texts */
};

struct plan_request {
    enum http_method method;
    char path[sizeof "/api/v1/notifiers/" + JOB_NAME_MAX];
    const char *query;
    char if_match[32]; /* "": none */
    bool only_creates;
    struct buffer body; /* empty: the item's text */
    struct caller caller;
};

struct plan_phase {
    /* False: the item needs no request. */
    bool (*begin)(struct plan_step *step, struct plan_request *ret);
    void (*end)(struct plan_step *step, const struct http_response *response);
    void (*done)(struct plan *plan); /* also after plan_stop */
};

struct plan {
    struct job_set set; /* the first member, for its functions */
    struct api *api;
    struct operation *operation;
    struct share_hold hold;
    uint8_t peer[16];
    bool has_peer, applies;
    const struct resource_type *types[PLAN_JOB];

    /* The request: */
    char *text;
    size_t size;
    struct source_row source;
    bool disowns, prunes, allows_past, rechecks;
    struct scope prune_tags;
    enum plan_conflict on_conflict;
    enum plan_show show;
    uint64_t *stamps; /* of a saved plan, sorted */
    uint32_t stamp_count, stamp_capacity;
    bool has_stamps;

    /* The record of the source: */
    bool has_record; /* the plan has a source */
    bool has_lock, has_pruned, is_deployed_by_editor;
    bool is_older; /* a later revision has replaced this one */
    struct deployment deployment;
    uint64_t waits_until_ns; /* monotonic; for the lock */
    struct plan_settled {    /* an item of DEPLOY_SETTLE */
        unsigned kind;
        char name[JOB_NAME_TEXT_SIZE];
        const char *new_name;
    } * settled;
    uint32_t settled_count, settled_capacity;

    struct plan_item **items; /* by rank */
    uint32_t count, capacity;
    struct map names[PLAN_KIND_COUNT]; /* name: item */
    struct map previous_names;
    struct job_graph graph;
    bool prunes_resources;
    size_t prepared_bytes;

    /* The draft, and what the node keeps in memory beside its state: */
    struct draft *draft;
    struct map calendars;
    struct teams teams;
    bool has_teams; /* otherwise those of the node count */
    int64_t planned[SHARE_COUNT];
    struct map entrants; /* team: how many jobs enter it */

    struct recipient_lookup recipients; /* for last_notifier.c */

    /* For the forecast: */
    struct forecast_edits *edits; /* NULL: none */
    uint32_t edit_count, edits_left_out;
    int64_t now_ms;
    struct zone_loader zones;

    /* The present phase: */
    const struct plan_phase *phase;
    struct plan_step *steps[PLAN_BATCHES * PLAN_AT_ONCE], *free_steps;
    uint32_t step_count;
    struct plan_item *repeated[PLAN_AT_ONCE]; /* come before `next` */
    uint32_t repeated_count, next, running;
    size_t running_bytes;
    bool is_asleep;                  /* until the next answer */
    void (*then)(struct plan *plan); /* the `done` of plan_lock, plan_record_source or plan_unlock */

    uint32_t counts[ACTION_COUNT];
    size_t answer_bytes; /* of fields and documents so far */
    bool is_cut;         /* some of these are left out */
    bool is_reviewed;    /* otherwise the answer is only an error */
    bool has_written;
    struct error error; /* why the plan stops; `code` OK: it goes on */
    struct buffer answer;
};

static inline const struct caller *plan_caller(const struct plan *plan)
{
    return &plan->operation->caller;
}

static inline bool plan_has_client(const struct plan *plan)
{
    return subrequest_has(plan->operation->token) || http_token_live(plan->api->server, plan->operation->token);
}

static inline const char *plan_stored_name(const struct plan_item *item)
{
    return item->is_renamed ? item->previous_name : item->name;
}

static inline bool plan_item_is_change(const struct plan_item *item)
{
    return item->action == ACTION_CREATE || item->action == ACTION_UPDATE || item->action == ACTION_DELETE;
}

/* --- items.c; any thread. After a lack of memory the plan stops --- */

void plan_find_types(const struct api *api, const struct resource_type *ret[PLAN_JOB]);
/* The first reason stays. Requests that run still end. */
void plan_stop(struct plan *plan, enum status code, const char *format, ...) __attribute__((format(printf, 3, 4)));
struct plan_item *plan_add(struct plan *plan, enum plan_kind kind, const char *name); /* NULL: no memory */
struct plan_item *plan_find(const struct plan *plan, enum plan_kind kind, const char *name);
struct plan_item *plan_find_renamed(const struct plan *plan, const char *previous_name);
/* By its name, or else by its previous_name. */
struct plan_item *plan_find_named(const struct plan *plan, enum plan_kind kind, const char *name);
/* NOT_FOUND also if the caller cannot see the job. */
must_use enum status plan_find_job(const struct plan *plan, struct state_view *view, const char *name,
                                   struct id *ret_id, struct job_row *ret, struct error *err);
int64_t plan_fingerprint(const struct plan_item *item); /* of its text */
void plan_free_items(struct plan *plan);
char *plan_copy(struct plan *plan, struct bytes text);
/* As plan_copy, but NULL if the answer has no space for it. */
char *plan_copy_detail(struct plan *plan, struct bytes text);
void plan_refuse(struct plan *plan, struct plan_item *item, const struct error *err);

/* Differs if the item's document has changed in the state, or the item deletes it. It tells nothing of its content. */
uint64_t plan_stamp(const struct plan_item *item);
void plan_check_recorded(struct plan *plan, const struct outcome *outcome); /* stops the plan after a failure */
struct source_row plan_source_of(const struct plan *plan, const struct plan_item *item);
/* Whether the job was created disabled, and has never been enabled. */
bool plan_job_was_never_enabled(struct state_view *view, uint64_t serial, uint32_t version);

/* --- read.c, prune.c, retire.c: scans --- */

must_use enum status plan_read(struct plan *plan, struct error *err);
/* Adds what depends on the state, and sorts the items. */
must_use enum status plan_arrange(struct plan *plan, struct state_view *view, struct error *err);
must_use enum status plan_add_pruned(struct plan *plan, struct state_view *view, struct error *err);
must_use enum status plan_retire_pruned(struct plan *plan, struct state_view *view, struct error *err);

/* --- record.c --- */

must_use enum status plan_read_record(struct plan *plan, struct state_view *view, struct error *err); /* a scan */
bool scope_has_absence(const struct scope *scope, unsigned kind, const char *name,
                       const struct source_absence *absence);

/* --- lock.c. `done` follows also after plan_stop, and at once if there is nothing to do --- */

void plan_lock(struct plan *plan, void (*done)(struct plan *plan));
void plan_unlock(struct plan *plan, void (*done)(struct plan *plan));
/* Proposes the command as a part of the deployment. */
must_use enum status plan_propose(struct plan *plan, struct buffer *command, operation_step step, struct error *err);

/* --- prepared.c --- */

void plan_prepare(const struct plan_step *step); /* after a successful dry run; may set `prepared` */

/* --- losses.c --- */

/* `written`: the job after an update. The draft does not have it yet. */
must_use enum status plan_warn_of_losses(const struct plan_step *step, struct state_view *view, struct bytes written,
                                         struct error *err);

/* --- last_notifier.c --- */

must_use enum status plan_warn_of_last_notifiers(struct plan *plan, struct state_view *view,
                                                 struct error *err); /* a scan */

/* --- steps.c --- */

void plan_run_phase(struct plan *plan, const struct plan_phase *phase);
/* The request that makes the item's change, or with a draft its dry run. */
void plan_describe_request(const struct plan_step *step, struct plan_request *ret);
void plan_forget_steps(struct plan *plan);

/* --- check.c, write.c: the functions of their phases --- */

bool plan_check_begin(struct plan_step *step, struct plan_request *ret);
void plan_check_end(struct plan_step *step, const struct http_response *response);
bool plan_write_begin(struct plan_step *step, struct plan_request *ret);
void plan_write_end(struct plan_step *step, const struct http_response *response);
/* Records the source of the documents that were not written, and then calls `done`. */
void plan_record_source(struct plan *plan, void (*done)(struct plan *plan));
/* Keeps what the answer says about a job or resource, from its JSON in an answer. */
void plan_keep_shown(struct plan *plan, struct plan_item *item, struct bytes shown, bool with_document);

/* --- warnings.c; `answer` is that of the dry run --- */

/* Appends the warnings that the stored job would get by itself. `written`: the job after the change. No view may be
 * open. */
void plan_find_old_warnings(struct plan *plan, const struct plan_item *item, const cJSON *answer, struct bytes written,
                            struct warnings *out);
void plan_take_warnings(const struct plan *plan, struct plan_item *item, const cJSON *answer,
                        const struct warnings *old);
void plan_warn_of_disabled(struct plan_item *item, struct state_view *view);
/* `shown`: the job as its route shows it. */
void plan_warn_of_deletion(const struct plan *plan, struct plan_item *item, struct state_view *view,
                           struct bytes shown);
/* FORBIDDEN: the item takes a job from another source, and the caller may not delete it. Before plan_draft_change. */
must_use enum status plan_check_taking(const struct plan *plan, struct plan_item *item, struct state_view *view,
                                       struct error *err);
/* A document that gets another source becomes an update. */
void plan_check_source(struct plan *plan, struct plan_item *item, struct state_view *view);
/* The last step for a change: what follows from earlier deployments. `shown`: the answer of the dry run. */
void plan_compare_deployed(const struct plan *plan, struct plan_item *item, struct bytes shown);

/* --- slips.c --- */

/* `shown`: a job that is written or deleted, with masks. */
void plan_keep_looks(struct plan *plan, struct plan_item *item, struct bytes shown);
must_use enum status plan_warn_of_slips(struct plan *plan, struct state_view *view, struct error *err); /* a scan */

/* --- compare.c --- */

/* True if the step updates a job whose old and new text the plan has, and whose secrets the caller may compare. */
bool plan_compares_texts(const struct plan_step *step);
/* Sets `fields` and what is known of secrets. `answer`: of the dry run. True: the caller sees a difference. */
bool plan_compare(struct plan_step *step, struct state_view *view, const cJSON *answer);

/* --- draft.c --- */

void plan_draft_init(struct plan *plan);
void plan_draft_deinit(struct plan *plan);
/* Writes the change of an item that has passed its check. `view` is one of the draft. */
void plan_draft_change(struct plan_step *step, struct state_view *view);
/* Counts the job for the team that it enters. FORBIDDEN: that is full. */
must_use enum status plan_draft_enter_team(struct plan_step *step, struct error *err);
/* Counts a job that the plan will prune. */
must_use enum status plan_draft_leave_team(struct plan *plan, const char *job, const cJSON *tags, struct error *err);

/* --- effects.c --- */

/* As plan_draft_change, and before it. */
must_use enum status plan_note_edit(const struct plan_step *step, struct state_view *view, struct error *err);
must_use enum status plan_find_effects(struct plan *plan, struct state_view *view, struct error *err); /* a scan */
uint32_t plan_count_warnings(const struct plan *plan, const struct plan_item *item); /* with those of its effects */

/* --- review.c, answer.c: scans --- */

/* Of what a stored job runs, and when. */
uint64_t plan_hash_work(struct bytes document);
must_use enum status plan_review(struct plan *plan, struct state_view *view, struct error *err);
void plan_write_answer(struct plan *plan);

#endif
