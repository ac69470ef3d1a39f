/* Cancel and resume of a round. The node that takes a resume makes its plan on a view; the preview shows that plan, and
 * the command carries it. Both commands may have an idempotency key; apply_result.id is the round. */
#ifndef CHRONOS_STATE_ROUNDS_RESUME_H
#define CHRONOS_STATE_ROUNDS_RESUME_H

#include "state/command.h"
#include "state/hosts/missing.h"
#include "state/rounds/read.h"

/* ROUND_CANCEL: cancels the open runs of the round, and no further step starts. Only a second one reaches cleanups.
 * `round`: round.id. NOT_FOUND; CONFLICT: it has ended. A large round takes several entries. */
void round_cancel_encode(const struct id *round, struct buffer *out);

struct resume_mark {
    uint64_t serial;
    struct bytes outputs; /* values, which the caller has checked against the job's declaration */
    bool is_kept;         /* the step is not marked, and keeps its result: `outputs` only replaces its outputs */
};
struct scope;
struct resume_request {
    const uint64_t *from; /* serials; none: all steps that failed, were cancelled, or were skipped for no parent */
    const struct resume_mark *marks; /* at most RESUME_MARKS_MAX */
    uint32_t from_count, mark_count;
    /* Level 4, without `from`. REPEAT_MISSING also leaves out the steps that were lost. */
    enum repeat repeat;
    bool all_items; /* level 9: `from` also repeats the items that have succeeded */
    /* Without `from` and `marks`: only the verdict and the action of each step are wanted. The plan may then lack
     * items, so it is not for a command or a preview. */
    bool only_checks;
    /* NULL: the caller sees all jobs. Otherwise the plan leaves the failures of other jobs alone, and is FORBIDDEN if
     * it would change their steps or name them in a refusal. */
    bool (*sees_job)(struct state_view *view, uint64_t serial, const struct scope *scope);
    const struct scope *scope;
};

/* Numbers are on disk. */
enum resume_action {
    RESUME_KEEP,
    RESUME_RUN,       /* whatever its parents' results are */
    RESUME_MARK_DONE, /* it succeeds without a run */
    RESUME_FOLLOW,    /* it is decided again, once, when all its parents have their results */
    RESUME_ITEMS,     /* level 9: a summary, whose job runs again in some items (state/sets/items.h) */
};
const char *resume_action_name(enum resume_action action);
struct resume_step {
    uint64_t serial;
    enum resume_action action;
    enum repeat repeat;    /* RUN */
    bool is_completing;    /* see STEP_IS_COMPLETING */
    bool is_lost;          /* it may have done its work, on some or all of its hosts */
    bool is_changed;       /* the job differs from the one that its run had */
    bool is_overtaken;     /* unless KEEP: the job has succeeded for a later time */
    bool has_newer_result; /* that success had the values of the step */
    bool is_elsewhere; /* FOLLOW: a join that another round has blocked, and that runs if this repairs its collection */
    uint32_t item_count; /* ITEMS: so many items repeat or mark the step */
    uint32_t late_count; /* ITEMS: so many of them mark it for a late success */
    bool lacks_items;    /* RUN: the step gathers, and some items have not done their work */
};
struct resume_plan {
    struct resume_step *steps; /* by serial: all steps of the round, and the further jobs that follow */
    uint32_t count;
    struct buffer items;        /* the plans of the items, as in the command */
    struct buffer item_outputs; /* the value of COMMAND_FIELD_ITEM_OUTPUTS */
};
/* Reads up to some rows for each step, and for each host of a step that it repeats, so a large round belongs on the
 * thread pool. Refusals have a sentence for the user in `err`, which may name any job that the caller sees: CONFLICT
 * (open steps, lost parts, nothing to resume, a step of `from` that its parents do not let run; with the field
 * "/include_lost": only lost work is left), INVALID (a job of the request does not fit), TOO_MANY. */
must_use enum status resume_plan_init(struct resume_plan *plan, struct state_view *view, const struct round *round,
                                      const struct resume_request *request, struct error *err);
/* The same for an item whose parent is being planned. Without `seeks_later`, no step is found to be overtaken. */
must_use enum status resume_plan_init_part(struct resume_plan *plan, struct state_view *view, const struct round *round,
                                           const struct resume_request *request, bool seeks_later, struct error *err);
void resume_plan_deinit(struct resume_plan *plan); /* accepts a zeroed one */
/* Whether the round takes no resume now, whatever its steps are. */
bool round_is_busy(const struct round *round);
/* NULL: the job is not in the plan. */
const struct resume_step *resume_plan_find(const struct resume_plan *plan, uint64_t serial);

/* Of ROUND_RESUME, level 10: the outputs of the steps that it marks in items, each as id round, u64 serial, blob
 * values. */
enum { COMMAND_FIELD_ITEM_OUTPUTS = COMMAND_FIELD_OWN + 1 };

/* ROUND_RESUME. NOT_FOUND; STALE: the round was resumed, repaired or cancelled, or lost parts, since the plan was made.
 * A large round takes several entries. */
void round_resume_encode(const struct round *round, const struct resume_request *request,
                         const struct resume_plan *plan, struct buffer *out);
/* Appends the round and the steps of its plan, as the command has them for the round and for each item. From level 10
 * on, an item without steps has those of the item before it. */
void resume_plan_encode(const struct round *round, const struct resume_plan *plan, struct buffer *out);
enum { RESUME_PLAN_HEAD_SIZE = sizeof(struct id) + 8 + 4 /* before its steps */, RESUME_ITEM_SIZE = 8 };
struct resume_step resume_item_at(struct bytes items, size_t index); /* of the command: up to `is_completing` */

/* --- what other repetitions share with a resume; the thread pool --- */

/* The newest run of the step that had hosts. *ret zero: none. */
must_use enum status state_find_run_with_hosts(struct state_view *view, const struct step_row *step, struct id *ret,
                                               struct error *err);
/* Appends the `only_hosts` of the round's trigger, if that was for this job. Apply may call it, too. */
must_use enum status state_keep_only_hosts(struct state_view *view, const struct id *round, uint64_t serial,
                                           struct buffer *ret, struct error *err);
/* *ret is empty if the step has no run on all hosts, or its job has another placement now. */
must_use enum status state_count_hosts_of_step(struct state_view *view, const struct round *round, uint64_t serial,
                                               const struct step_row *step, struct missing_hosts *ret,
                                               struct error *err);
/* Whether the job does something else than this version did. A rename, and disabling and enabling, change nothing. */
must_use enum status state_job_has_changed(struct state_view *view, uint64_t serial, uint32_t version, bool *ret,
                                           struct error *err);
struct older_work {
    uint64_t serial, values; /* values_key */
    int64_t due_ms;
    struct id round; /* or one of its runs; zero: it has none */
};
/* Whether one of the job's newest runs has succeeded for a later time, so that the work may overwrite its result. For a
 * set, only runs with its values count; for a step of a call, those of a call with its key; otherwise all. */
must_use enum status state_find_later_success(struct state_view *view, const struct older_work *work, bool *ret,
                                              struct error *err);
/* The same, but for work that is no step of a call, only successes with its values count. */
must_use enum status state_find_newer_result(struct state_view *view, const struct older_work *work, bool *ret,
                                             struct error *err);
/* Whether work that has ended so may have been done. */
bool work_may_be_done(int64_t status, int64_t reason);
extern const char lost_work_refusal[];

#endif
