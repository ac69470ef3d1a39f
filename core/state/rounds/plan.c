/* The plan of a resume: the steps that it begins with, and all that are below them. */
#include <stdio.h>
#include <stdlib.h>

#include "lib/base/map.h"
#include "state/jobs/selection.h"
#include "state/problems/classes.h"
#include "state/rounds/conditions.h"
#include "state/rounds/resume.h"
#include "state/sets/item_plans.h"

enum { LINKS_READ_MAX = 20 * RESUME_STEPS_MAX };

struct node {
    struct resume_step planned;
    struct step_end end;
    int64_t flags, due_ms;
    int status;        /* step_status */
    bool has_step;     /* false: a job that the round has not reached */
    bool is_deleted;   /* its job; only known if the step has not succeeded */
    uint64_t fan_out;  /* as in step_row; also of a job that has joined the items since */
    bool is_of_items;  /* its job runs for each item of a list that the round has */
    bool has_items;    /* step_has_items */
    bool is_added;     /* an edit has added its job since the item ended, and no step above it is repeated */
    uint64_t cursor;   /* without a step: the parent up to which all are in the round */
    struct node *next; /* in the queue */
};

struct planner {
    struct state_view *view;
    const struct round *round;
    const struct resume_request *request;
    struct error *err;
    struct map by_serial;
    struct node *nodes; /* RESUME_STEPS_MAX */
    uint32_t count, links_read;
    struct node *first, *last;         /* the queue: all whose action is not KEEP */
    bool has_left_out;                 /* lost work */
    bool has_hidden_work;              /* a step without a success is outside the caller's scope */
    uint64_t unpaired;                 /* serial of a join whose parents have different values; 0: none */
    uint64_t settled;                  /* serial of a step without a success whose hosts lack nothing; 0: none */
    uint64_t deleted;                  /* serial of a step without a success whose job is deleted; 0: none */
    bool is_partial;                   /* state_round_is_partial */
    struct item_jobs item_jobs;        /* if the round is an item */
    struct buffer items, item_outputs; /* as in resume_plan */
    struct error of_item;              /* why an item without a success is left out; OK: none is */
};

static struct node *find(const struct planner *p, uint64_t serial)
{
    return map_get(&p->by_serial, &serial, sizeof serial);
}

static enum status too_large(const struct planner *p)
{
    return error_set(p->err, STATUS_TOO_MANY,
                     "the round is too large for a resume: at most %d steps and %d dependencies", RESUME_STEPS_MAX,
                     LINKS_READ_MAX / 2);
}

static enum status find_or_add(struct planner *p, uint64_t serial, struct node **ret)
{
    if ((*ret = find(p, serial)) != NULL)
        return STATUS_OK;
    if (p->count == RESUME_STEPS_MAX)
        return too_large(p);
    struct node *node = *ret = &p->nodes[p->count++];
    *node = (struct node){.planned.serial = serial};
    return map_put(&p->by_serial, &node->planned.serial, sizeof serial, node, NULL)
               ? error_set(p->err, STATUS_NO_MEMORY, "out of memory for the plan of a resume")
               : STATUS_OK;
}

static bool is_hidden(const struct planner *p, uint64_t serial)
{
    return p->request->sees_job != NULL && !p->request->sees_job(p->view, serial, p->request->scope);
}

static enum status refuse_for_scope(const struct planner *p)
{
    return error_set(p->err, STATUS_FORBIDDEN, "this work needs steps outside the scope of this token");
}

static enum status fail_at_job(const struct planner *p, enum status status, uint64_t serial, const char *why)
{
    if (is_hidden(p, serial))
        return refuse_for_scope(p);

    struct job_label label;
    state_get_label(p->view, serial, &label);
    job_label_deinit(&label);
    return error_set(p->err, status, "the job %s %s", label.name, why);
}

static void set_action(struct planner *p, struct node *node, enum resume_action action)
{
    if (node->planned.action == RESUME_KEEP) {
        *(p->last != NULL ? &p->last->next : &p->first) = node;
        p->last = node;
    }
    node->planned.action = action;
    if (action != RESUME_RUN)
        node->planned.repeat = REPEAT_EVERYWHERE;
}

/* --- links --- */

struct link {
    uint64_t other;      /* 0: before the first one */
    struct link_row row; /* without `execution` */
};

/* NOT_FOUND: there is no further one. */
static enum status next_link(struct planner *p, const struct row_table *table, uint64_t from, struct link *link)
{
    struct rows rows = rows_after(p->view, KEY(table, from), KEY(table, from, link->other), p->err);
    *link = (struct link){.other = 0};
    if (++p->links_read > LINKS_READ_MAX)
        return too_large(p);
    enum status status = rows_first(&rows, &link->row);
    if (status)
        return status;
    link->other = key_number(&rows.key, 1);
    return STATUS_OK;
}

static enum status or_end(enum status status)
{
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* --- the steps --- */

static enum status find_fate(struct planner *p, const struct step_row *step, struct node *node)
{
    struct resume_step *planned = &node->planned;
    struct job_spec spec;
    const enum status status = state_get_spec(p->view, planned->serial, &spec, p->err);
    node->is_deleted = status == STATUS_NOT_FOUND && node->status != RUN_SUCCESS && node->status != STEP_NOT_PLANNED;
    if (status || id_is_zero(&step->newest_run))
        return or_end(status);
    return state_job_has_changed(p->view, planned->serial, (uint32_t)step->job_version, &planned->is_changed, p->err);
}

static enum status read_steps(struct planner *p)
{
    struct step_row step;
    struct node *node;
    enum status status = STATUS_OK;
    for (uint64_t serial = 0; !status &&
                              !(status = state_next_step(p->view, p->round, serial, &serial, &step, p->err)) &&
                              !(status = find_or_add(p, serial, &node));) {
        node->has_step = true;
        node->end = step.end;
        node->flags = step.flags;
        node->status = step_status(&step);
        node->fan_out = (uint64_t)step.fan_out;
        node->has_items = step_has_items(&step);
        node->due_ms = step.run_ms > step.scheduled_ms ? step.run_ms : step.scheduled_ms;
        status = find_fate(p, &step, node);
    }
    return or_end(status);
}

static bool has_result(const struct node *node)
{
    return node->status != RUN_PENDING && node->status != STEP_WAITING;
}

/* --- where it begins --- */

static enum status plan_named(struct planner *p, uint64_t serial, enum resume_action action)
{
    struct node *node = find(p, serial);
    if (node == NULL)
        return fail_at_job(p, STATUS_INVALID, serial, "has no step in this round");
    if (node->is_of_items)
        return STATUS_OK; /* see plan_items */
    if (node->fan_out != 0 && (node->fan_out != serial || action == RESUME_MARK_DONE))
        return fail_at_job(
            p, STATUS_CONFLICT, serial,
            "runs for each item, and this round has no list; repeat the job with \"each\", or one before it");
    if (!has_result(node))
        return fail_at_job(p, STATUS_CONFLICT, serial, "has not ended in this round; wait for it, or cancel the round");
    if (node->planned.action == RESUME_MARK_DONE)
        return fail_at_job(p, STATUS_INVALID, serial, "is marked as done, and named a second time");
    if (action == RESUME_MARK_DONE && node->status == RUN_SUCCESS && node->end.reason != REASON_MARKED_DONE)
        return fail_at_job(p, STATUS_INVALID, serial, "has succeeded in this round, so it cannot be marked as done");
    set_action(p, node, action);
    return STATUS_OK;
}

static bool is_obstacle(const struct node *parent, const struct link *link)
{
    return parent != NULL &&
           (!has_result(parent) || step_verdict((enum link_on)link->row.on, &parent->end) == VERDICT_BLOCKED);
}

/* Whether a parent, as the job has them now, explains why the step was skipped. */
static enum status is_blocked(struct planner *p, const struct node *node, bool *ret)
{
    struct link link = {.other = 0};
    enum status status = STATUS_OK;
    *ret = (node->flags & STEP_IS_COLLECTED) != 0;
    while (!*ret && !(status = next_link(p, &parents_table, node->planned.serial, &link)))
        *ret = is_obstacle(find(p, link.other), &link);
    return or_end(status);
}

/* A pause or a disable is the reason of a skipped step also if its parents would not have started it. */
static enum status lacks_parents(struct planner *p, const struct node *node, bool needs_one, bool *ret)
{
    struct link link = {.other = 0};
    uint32_t blocking = 0, others = 0;
    enum status status;
    while (!(status = next_link(p, &parents_table, node->planned.serial, &link))) {
        const bool blocks = is_obstacle(find(p, link.other), &link);
        blocking += blocks;
        others += !blocks;
    }
    *ret = blocking > 0 && !(needs_one && others > 0);
    return or_end(status);
}

/* Sets `repeat` and `is_lost`. *ret_runs false: no host lacks the work, or the request leaves out all that do. */
static enum status find_missing(struct planner *p, struct node *node, enum repeat repeat, bool *ret_runs)
{
    struct resume_step *planned = &node->planned;
    struct missing_hosts hosts;
    struct step_row step;
    uint64_t serial;
    enum status status = state_next_step(p->view, p->round, planned->serial - 1, &serial, &step, p->err);
    if (status || (status = state_count_hosts_of_step(p->view, p->round, serial, &step, &hosts, p->err)))
        return status;
    const bool has_hosts = hosts.lacking.count + hosts.lost.count > 0;
    if (!has_hosts && hosts.done > 0) {
        p->settled = serial;
        *ret_runs = false;
        return STATUS_OK;
    }
    const bool may_be_done = hosts.has_lost_result || work_may_be_done(step.end.status, step.end.reason);
    planned->is_lost = has_hosts ? hosts.lost.count > 0 : may_be_done;
    planned->repeat = has_hosts || step.nodes[0] != '\0' ? repeat : REPEAT_EVERYWHERE;
    *ret_runs = !planned->is_lost || repeat == REPEAT_MISSING_AND_LOST || hosts.lacking.count > 0;
    p->has_left_out |= !*ret_runs;
    return STATUS_OK;
}

static enum status plan_run(struct planner *p, struct node *node, enum repeat repeat)
{
    bool runs = true;
    const enum status status = repeat != REPEAT_EVERYWHERE ? find_missing(p, node, repeat, &runs) : STATUS_OK;
    if (!status && runs)
        set_action(p, node, RESUME_RUN);
    return status;
}

/* Some hosts or nodes lack its work, and its dependents have not waited for them. */
static bool is_partial(const struct node *node)
{
    return (node->flags & (STEP_IS_PARTIAL | STEP_IS_COMPLETING)) != 0 && node->status != RUN_SUCCESS;
}

static enum status plan_if_broken(struct planner *p, struct node *node, enum repeat repeat)
{
    struct job_spec spec;
    bool stays = false;
    if (node->planned.action != RESUME_KEEP || !has_result(node) || node->status == RUN_SUCCESS ||
        node->status == STEP_NOT_PLANNED)
        return STATUS_OK;
    if (is_hidden(p, node->planned.serial)) {
        p->has_hidden_work = true;
        return STATUS_OK;
    }
    if (node->fan_out != 0 && node->fan_out != node->planned.serial)
        return STATUS_OK; /* It follows the job with `each`. */
    if (node->is_of_items)
        return STATUS_OK;                       /* see plan_items */
    if (node->has_items && !node->is_deleted) { /* Its job has left the items, so it needs all of them now. */
        set_action(p, node, RESUME_FOLLOW);
        return STATUS_OK;
    }
    enum status status = node->end.reason == REASON_PARENT ? is_blocked(p, node, &stays) : STATUS_OK;
    if (node->end.reason == REASON_VALUES_DIFFER) {
        p->unpaired = node->planned.serial;
        return STATUS_OK;
    }
    if (status || stays || (status = state_get_spec(p->view, node->planned.serial, &spec, p->err)))
        return or_end(status);
    const bool was_off = node->end.reason == REASON_PAUSED || node->end.reason == REASON_DISABLED;
    if (was_off && (node->flags & STEP_IS_COLLECTED) == 0 &&
        ((status = lacks_parents(p, node, spec.rules.depends_any != 0, &stays)) || stays))
        return status;

    /* A job that was disabled since, for example at its `end_at`, still owes the work that it had before. */
    const enum reason reason = (enum reason)node->end.reason;
    const bool was_dropped =
        reason == REASON_USER || reason_is_overlap(reason) || reason_class(reason) == CLASS_PROBLEM;
    const bool is_owed = was_dropped || run_status_is_failure((enum run_status)node->status) || is_partial(node);
    if (spec.enabled || is_owed)
        return plan_run(p, node, repeat);
    return STATUS_OK;
}

static enum status plan_beginning(struct planner *p, const struct resume_request *request)
{
    enum status status = STATUS_OK;
    for (uint32_t i = 0; i < request->mark_count && !status; i++)
        status = request->marks[i].is_kept ? STATUS_OK : plan_named(p, request->marks[i].serial, RESUME_MARK_DONE);
    for (uint32_t i = 0; i < request->from_count && !status; i++)
        status = plan_named(p, request->from[i], RESUME_RUN);
    for (uint32_t i = 0; i < p->count && request->from_count == 0 && !status; i++)
        if (request->repeat == REPEAT_EVERYWHERE || !is_partial(&p->nodes[i]))
            status = plan_if_broken(p, &p->nodes[i], request->repeat);
    return status;
}

/* Notes a step whose job is deleted. If it was skipped, it follows any other work of the plan. */
static void plan_deleted(struct planner *p)
{
    for (struct node *node = p->nodes; node < p->nodes + p->count; node++) {
        if (node->is_deleted && is_hidden(p, node->planned.serial))
            continue;
        if (node->is_deleted && p->deleted == 0 && p->round->row.active == 0)
            p->deleted = node->planned.serial;
        if (node->is_deleted && p->first != NULL && node->status == RUN_SKIPPED)
            set_action(p, node, RESUME_FOLLOW); /* it ends as not planned, so that the round can succeed */
    }
}

static enum status repeat_cleanup(struct planner *p, struct node *node)
{
    struct job_spec spec;
    if (node == NULL || !node->has_step || node->status != RUN_SUCCESS || node->planned.action != RESUME_KEEP)
        return STATUS_OK;
    const enum status status = state_get_spec(p->view, node->planned.serial, &spec, p->err);
    if (status || !spec.enabled || spec.rules.ping_grace_ms > 0)
        return status;
    set_action(p, node, RESUME_RUN);
    node->planned.is_completing = true;
    return STATUS_OK;
}

/* The dependents of a completing step keep their results, but a cleanup has to follow its new runs. */
static enum status plan_cleanups_below(struct planner *p, const struct node *node)
{
    struct link_walk walk;
    enum status status = STATUS_OK;
    link_walk_init(&walk, p->view, &children_table, node->planned.serial, p->err);
    while (!status && link_walk_next(&walk))
        if (++p->links_read > LINKS_READ_MAX)
            status = too_large(p);
        else if (walk.on == LINK_ON_ALWAYS)
            status = repeat_cleanup(p, find(p, walk.to));
    return link_walk_end(&walk, status);
}

/* This comes last, because only cleanups follow from such a step. */
static enum status plan_partial(struct planner *p, const struct resume_request *request)
{
    enum status status = STATUS_OK;
    for (struct node *node = p->nodes; node < p->nodes + p->count && request->from_count == 0 && !status; node++) {
        if (node->planned.action != RESUME_KEEP || !is_partial(node))
            continue;
        status = plan_if_broken(p, node, request->repeat);
        node->planned.is_completing = node->planned.action == RESUME_RUN;
        if (!status && node->planned.is_completing)
            status = plan_cleanups_below(p, node);
    }
    if (status || p->first != NULL)
        return status;
    if (p->of_item.code != STATUS_OK) {
        *p->err = p->of_item;
        return p->err->code;
    }
    if (p->has_left_out)
        return error_set_field(p->err, STATUS_CONFLICT, "/include_lost", "%s", lost_work_refusal);
    if (p->has_hidden_work)
        return refuse_for_scope(p);
    if (p->deleted != 0)
        return fail_at_job(p, STATUS_CONFLICT, p->deleted,
                           "was deleted, so its step cannot be repeated; trigger a new round");
    if (p->unpaired != 0)
        return fail_at_job(p, STATUS_CONFLICT, p->unpaired,
                           "has parents with different values, so it cannot run; trigger the parent that lacks the "
                           "value (job trigger PARENT -p NAME=VALUE), or dismiss the problem");
    if (p->settled != 0)
        return fail_at_job(p, STATUS_CONFLICT, p->settled,
                           "has no host that lacks its work in this round; mark the step as done (round retry "
                           "--mark-done), or repeat it on all hosts (--from)");
    return error_set(p->err, STATUS_CONFLICT, "%s",
                     p->round->row.active > 0 ? "the round is open, and no step has failed yet"
                                              : "no step of the round is left to repeat; name one to resume from");
}

/* --- what follows --- */

static bool is_in_round(const struct node *node)
{
    return node != NULL && (node->has_step || node->planned.action != RESUME_KEEP);
}

/* A job without a step follows if all its parents are in the round, or one of a job with `any`. A job with a schedule
 * that waits for a failure joins the round only when that comes. `above`: a parent that is repeated; 0: none. */
static enum status plan_unreached(struct planner *p, struct node *node, uint64_t above)
{
    const bool is_below = above != 0;
    const uint64_t serial = node->planned.serial;
    struct link link = {.other = node->cursor};
    struct job_spec spec;
    struct job_tally tally;
    enum status status = state_get_spec(p->view, serial, &spec, p->err);
    if (status || spec.rules.depends_count == 0 || (p->is_partial && job_ends_items(&spec.rules)))
        return status;
    if (round_is_item(&p->round->row) && !item_jobs_have(&p->item_jobs, serial))
        return STATUS_OK;
    const bool is_scheduled = spec.rules.depends_count == 1 && spec_has_schedule(&spec);
    while (!(is_below && spec.rules.depends_any && !is_scheduled) &&
           !(status = next_link(p, &parents_table, serial, &link)) && is_in_round(find(p, link.other)) &&
           !(is_scheduled && link.row.on == LINK_ON_FAILED))
        node->cursor = link.other;
    if (status == STATUS_NOT_FOUND || (!status && link.other == node->cursor)) {
        node->planned.is_elsewhere = false;
        set_action(p, node, RESUME_FOLLOW);
    } else if (!status && is_below && !(status = state_get_tally(p->view, serial, &tally, p->err))) {
        link.other = above - 1;
        status = next_link(p, &parents_table, serial, &link);
        node->planned.is_elsewhere |= tally.blocked_round != 0 && link.row.round == tally.blocked_round &&
                                      id_compare(&link.row.of_round, &p->round->id) == 0;
    }
    return or_end(status);
}

/* Lets a job follow its repeated parent. A job that an edit has added to the items repeats no finished work below it,
 * except a cleanup. */
static enum status plan_child(struct planner *p, struct node *parent, struct node *child, enum link_on on)
{
    if (parent->is_added && child->status == RUN_SUCCESS && on != LINK_ON_ALWAYS) {
        parent->planned.is_completing = true;
        return STATUS_OK;
    }

    const bool is_new = !is_in_round(child);
    child->is_added = parent->is_added && (is_new || child->is_added);
    if (is_new)
        return plan_unreached(p, child, parent->planned.serial);
    if (child->planned.action != RESUME_MARK_DONE)
        set_action(p, child, RESUME_FOLLOW);
    return STATUS_OK;
}

static enum status plan_children(struct planner *p, struct node *node)
{
    struct link link = {.other = 0};
    struct node *child;
    enum status status = STATUS_OK;
    while (!status && !(status = next_link(p, &children_table, node->planned.serial, &link)) &&
           !(status = find_or_add(p, link.other, &child))) {
        if (node->planned.action == RESUME_ITEMS && child->is_of_items && child->fan_out == node->fan_out)
            continue; /* The plans of the items say whether it follows. */
        status = plan_child(p, node, child, (enum link_on)link.row.on);
    }
    return or_end(status);
}

/* A job that was put between two steps since the round has ended. */
static enum status plan_new_parents(struct planner *p, const struct node *node)
{
    struct link link = {.other = 0};
    struct node *parent;
    enum status status = STATUS_OK;
    while (!status && !(status = next_link(p, &parents_table, node->planned.serial, &link)) &&
           !(status = find_or_add(p, link.other, &parent)))
        status = is_in_round(parent) ? STATUS_OK : plan_unreached(p, parent, 0);
    return or_end(status);
}

/* A run that was asked to start no dependents starts none now. */
static bool is_alone(const struct planner *p)
{
    return p->round->is_single || (round_step_count(&p->round->row) == 1 && (p->nodes[0].flags & STEP_IS_ALONE) != 0);
}

static enum status refuse_open_step(const struct planner *p, const struct node *node)
{
    if (!node->has_items)
        return fail_at_job(p, STATUS_CONFLICT, node->planned.serial,
                           "would be repeated, but has not ended in this round; wait for it, or cancel the round");

    char id[ID_TEXT_SIZE], why[sizeof p->err->message];
    id_format(EXECUTION_ID_PREFIX, &p->round->id, id);
    (void)snprintf(why, sizeof why,
                   "has open items, which a new list would run twice; wait for them, or cancel them: "
                   "chronosctl round cancel %s",
                   id);
    return fail_at_job(p, STATUS_CONFLICT, node->planned.serial, why);
}

/* A new list would replace the round's items, and `only_new` would start none of them again. */
static enum status refuse_new_list(const struct planner *p, const struct node *node)
{
    if (!node->has_items || node->fan_out != node->planned.serial || node->planned.action == RESUME_ITEMS)
        return STATUS_OK;

    struct fan_out_row list;
    struct job_spec spec;
    TRY(row_get_or_zeros(p->view, KEY(&fan_outs_table, &p->round->id, node->fan_out), &list, p->err));
    const enum status status = state_get_spec(p->view, node->fan_out, &spec, p->err);
    if (status || !spec.rules.only_new || list.total == 0)
        return or_absent(status);

    char why[sizeof p->err->message];
    (void)snprintf(why, sizeof why,
                   "has only_new, so a new list would repeat none of its items; to repeat them, use --from %s --all",
                   spec.name);
    return fail_at_job(p, STATUS_CONFLICT, node->planned.serial, why);
}

static enum status plan_rest(struct planner *p)
{
    enum status status = STATUS_OK;
    for (struct node *node = p->first; node != NULL && !status && !is_alone(p); node = node->next) {
        if (node->has_step && node->status == RUN_PENDING && node->planned.action != RESUME_ITEMS)
            return refuse_open_step(p, node);
        TRY(refuse_new_list(p, node));
        status = plan_children(p, node);
        if (!status && p->round->row.active == 0 && (node->flags & STEP_IS_COLLECTED) == 0)
            status = plan_new_parents(p, node);
    }
    return status;
}

/* --- items (state/sets/items.h) --- */

/* Finds the jobs that run for each item now. An edit may have moved a job into the items, or out of them. */
static enum status find_item_jobs(struct planner *p)
{
    const uint32_t step_count = p->count;
    for (struct node *node = p->nodes; node < p->nodes + step_count; node++) {
        if (node->fan_out == 0)
            continue;

        uint64_t present = 0;
        TRY(state_find_fan_out(p->view, node->planned.serial, &present, p->err));
        const bool has_list = node->has_items && node->fan_out == node->planned.serial;
        if (!has_list)
            node->fan_out = present;
    }

    for (const struct node *first = p->nodes; first < p->nodes + step_count; first++) {
        if (!first->has_items || first->fan_out != first->planned.serial)
            continue;

        struct item_jobs jobs;
        TRY(state_list_item_jobs(p->view, first->fan_out, &jobs, p->err));
        for (uint32_t i = 0; i < jobs.count; i++) {
            struct node *node;
            TRY(find_or_add(p, jobs.serials[i], &node));
            node->is_of_items = true;
            node->fan_out = first->fan_out;
        }
    }
    return STATUS_OK;
}

/* In an item that has ended: plans the jobs that an edit has added to the items since. */
static enum status plan_added_jobs(struct planner *p)
{
    for (uint32_t i = 0; i < p->item_jobs.count; i++) {
        struct node *node;
        TRY(find_or_add(p, p->item_jobs.serials[i], &node));
        node->is_added = !is_in_round(node);
        if (node->is_added)
            TRY(plan_unreached(p, node, 0));
    }
    return STATUS_OK;
}

/* As item_plans_make, whose refusals may name any job of the items. */
static enum status make_item_plans(struct planner *p, struct item_plans *plans, bool has_hidden_job)
{
    const enum status status = item_plans_make(plans, p->view, p->err);
    if (!has_hidden_job)
        return status;

    if (p->of_item.code != STATUS_OK) {
        p->of_item = (struct error){.code = STATUS_OK};
        p->has_hidden_work = true;
    }
    return status == STATUS_CONFLICT || status == STATUS_INVALID ? refuse_for_scope(p) : status;
}

/* Plans the items of one list, and gives RESUME_ITEMS to the summaries that they change. */
static enum status plan_list(struct planner *p, const struct resume_request *request, uint64_t fan_out)
{
    struct item_plans plans = {.request = request,
                               .parent = &p->round->id,
                               .out = &p->items,
                               .outputs = &p->item_outputs,
                               .left_out = &p->of_item};
    TRY(state_list_item_jobs(p->view, fan_out, &plans.jobs, p->err));
    uint32_t hidden = 0;
    for (uint32_t i = 0; i < plans.jobs.count; i++) {
        const struct node *summary = find(p, plans.jobs.serials[i]);
        plans.has_added_job |= !summary->has_items;
        if (!summary->has_items || summary->status != RUN_SUCCESS)
            plans.unfinished |= UINT32_C(1) << i;
        hidden += is_hidden(p, plans.jobs.serials[i]);
    }
    if (hidden > 0 && hidden == plans.jobs.count)
        return STATUS_OK;
    TRY(make_item_plans(p, &plans, hidden > 0));

    for (uint32_t i = 0; i < plans.jobs.count; i++) {
        struct node *node = find(p, plans.jobs.serials[i]);
        const bool needs_summary = !node->has_items && request->from_count == 0;
        if (plans.sums[i].item_count == 0 && !needs_summary)
            continue;

        set_action(p, node, RESUME_ITEMS);
        node->planned = plans.sums[i];
        node->planned.serial = plans.jobs.serials[i];
        node->planned.action = RESUME_ITEMS;
    }
    return plan_rest(p);
}

static bool is_above_other_list(const struct planner *p, const struct node *first)
{
    struct link_walk walk;
    bool is_above = false;
    link_walk_init(&walk, p->view, &children_table, first->planned.serial, p->err);
    while (!is_above && link_walk_next(&walk)) {
        const struct node *below = find(p, walk.to);
        is_above = below != NULL && below->is_of_items && below->fan_out != first->fan_out;
    }
    return link_walk_end(&walk, STATUS_OK) == STATUS_OK && is_above;
}

/* A list whose job follows another step is made anew, so its items are not repeated. That is why the lists above
 * others are planned first. */
static enum status plan_items(struct planner *p, const struct resume_request *request)
{
    for (int pass = 0; pass < 2; pass++) {
        for (const struct node *node = p->nodes; node < p->nodes + p->count; node++) {
            const bool is_first = node->is_of_items && node->fan_out == node->planned.serial;
            if (is_first && node->planned.action == RESUME_KEEP && is_above_other_list(p, node) == (pass == 0))
                TRY(plan_list(p, request, node->fan_out));
        }
    }
    return STATUS_OK;
}

/* --- checks --- */

static enum status check_scope(const struct planner *p)
{
    for (const struct node *node = p->nodes; node < p->nodes + p->count; node++) {
        const bool changes = node->planned.action != RESUME_KEEP || node->planned.is_elsewhere;
        if (changes && is_hidden(p, node->planned.serial))
            return refuse_for_scope(p);
    }
    return STATUS_OK;
}

static enum status check_runs(const struct planner *p)
{
    const bool is_of_call = p->round->row.trigger == TRIGGER_CALL && !round_is_item(&p->round->row);
    struct job_spec spec;
    enum status status = STATUS_OK;
    for (const struct node *node = p->first; node != NULL && !status; node = node->next)
        if (node->planned.action == RESUME_RUN &&
            !(status = state_get_spec(p->view, node->planned.serial, &spec, p->err)) &&
            (spec.rules.ping_grace_ms > 0 || spec.rules.tells != 0 ||
             (is_of_call && (int64_t)node->planned.serial == p->round->row.first)))
            return fail_at_job(p, STATUS_CONFLICT, node->planned.serial,
                               spec.rules.ping_grace_ms > 0
                                   ? "runs elsewhere, so Chronos cannot repeat it; mark it as done"
                               : spec.rules.tells != 0 ? "ran for a message, which a resume cannot repeat"
                                                       : "ran for a call; repeat the call instead");
    return or_end(status);
}

static enum status refuse_for_parent(const struct planner *p, uint64_t serial, uint64_t parent,
                                     const struct step_end *end)
{
    if (is_hidden(p, parent))
        return refuse_for_scope(p);

    const bool can_mark = is_in_round(find(p, parent)) && end->status != RUN_SUCCESS;
    const char *advice =
        can_mark ? "repeat the parent too, or mark it as done (--mark-done)" : "repeat the parent, or trigger the job";
    if (can_mark && find(p, parent)->has_items)
        advice = "retry the round, or dismiss the problems of its items first";
    struct job_label own, above;
    state_get_label(p->view, serial, &own);
    job_label_deinit(&own);
    state_get_label(p->view, parent, &above);
    job_label_deinit(&above);
    return error_set(p->err, STATUS_CONFLICT, "the job %s cannot run, because its parent %s %s; %s", own.name,
                     above.name,
                     end->status == RUN_SUCCESS   ? "has left it out"
                     : end->status == RUN_PENDING ? "has no result"
                                                  : step_end_words(end),
                     advice);
}

/* Whether the parent is a summary whose items have ended, and nobody expects their missing work any more. */
static enum status has_given_up_items(const struct planner *p, const struct node *parent, bool *ret)
{
    *ret = false;
    if (parent == NULL || !parent->has_items || !has_result(parent) || parent->status == STEP_NOT_PLANNED)
        return STATUS_OK;

    bool has_problem = false;
    TRY(state_items_have_problem(p->view, &p->round->id, parent->planned.serial, &has_problem, p->err));
    *ret = !has_problem;
    return STATUS_OK;
}

/* The parents that keep their results must let a step of `from` run. A step that gathers can do without the items that
 * a person has dismissed or cancelled. */
static enum status check_parents(struct planner *p, struct node *node)
{
    struct link link = {.other = 0};
    struct job_spec spec;
    struct step_end end = {.status = RUN_PENDING};
    uint64_t unmet = 0;
    enum status status = state_get_spec(p->view, node->planned.serial, &spec, p->err);
    while (!status && !(status = next_link(p, &parents_table, node->planned.serial, &link))) {
        const struct node *parent = find(p, link.other);
        if (!is_in_round(parent) && (node->flags & STEP_IS_OBSTRUCTED) == 0)
            continue;
        const struct step_end *own = is_in_round(parent) ? &parent->end : &link.row.end;
        const bool is_unmet = (parent == NULL || parent->planned.action == RESUME_KEEP) &&
                              step_verdict((enum link_on)link.row.on, own) != VERDICT_RUNS;
        bool is_given_up = false;
        if (is_unmet && link.row.on == LINK_ON_SUCCESS)
            TRY(has_given_up_items(p, parent, &is_given_up));
        node->planned.lacks_items |= is_given_up;
        if (is_unmet && !is_given_up) {
            unmet = link.other;
            end = *own;
        } else if (spec.rules.depends_any) {
            return STATUS_OK;
        }
    }
    return or_end(status) || unmet == 0 ? or_end(status) : refuse_for_parent(p, node->planned.serial, unmet, &end);
}

static enum status check_request(struct planner *p, const struct resume_request *request)
{
    enum status status = STATUS_OK;
    for (uint32_t i = 0; i < request->from_count && !status; i++)
        status = find(p, request->from[i])->is_of_items ? STATUS_OK : check_parents(p, find(p, request->from[i]));
    for (uint32_t i = 0; i < request->mark_count && !status; i++) {
        const struct node *node = request->marks[i].is_kept ? find(p, request->marks[i].serial) : NULL;
        if (is_in_round(node) && (node->planned.action != RESUME_KEEP || !has_result(node)))
            return fail_at_job(p, STATUS_INVALID, node->planned.serial,
                               "gets a new result in this round, so the resume cannot give its outputs");
    }
    return status;
}

/* --- the result --- */

static enum status find_later_successes(const struct planner *p)
{
    enum status status = STATUS_OK;
    for (struct node *node = p->first; node != NULL && !status; node = node->next) {
        struct bytes params;
        if (!node->has_step || node->is_of_items ||
            (status = state_get_work_params(p->view, p->round, node->planned.serial, &params, p->err)))
            continue;
        const struct older_work work = {node->planned.serial, values_key(params), node->due_ms, p->round->id};
        status = state_find_later_success(p->view, &work, &node->planned.is_overtaken, p->err);
        if (!status && node->planned.is_overtaken)
            status = state_find_newer_result(p->view, &work, &node->planned.has_newer_result, p->err);
    }
    return status;
}

static int compare_steps(const void *a, const void *b)
{
    const uint64_t left = ((const struct resume_step *)a)->serial, right = ((const struct resume_step *)b)->serial;
    return (left > right) - (left < right);
}

static enum status list_steps(const struct planner *p, struct resume_plan *ret)
{
    *ret = (struct resume_plan){.steps = malloc((p->count + 1) * sizeof *ret->steps)};
    if (ret->steps == NULL)
        return error_set(p->err, STATUS_NO_MEMORY, "out of memory for the plan of a resume");
    for (const struct node *node = p->nodes; node < p->nodes + p->count; node++) {
        ret->steps[ret->count] = node->planned;
        if (node->planned.is_elsewhere)
            ret->steps[ret->count].action = RESUME_FOLLOW;
        ret->count += is_in_round(node) || node->planned.is_elsewhere;
    }
    qsort(ret->steps, ret->count, sizeof *ret->steps, compare_steps);
    return STATUS_OK;
}

bool round_is_busy(const struct round *round)
{
    const struct round_row *row = &round->row;
    return row->active > 0 &&
           (round->is_single || row->is_cancelled || row->is_restored || row->work != ROUND_WORK_NONE);
}

static enum status make_plan(struct planner *p, const struct resume_request *request)
{
    const struct round_row *row = &p->round->row;
    TRY(state_round_is_partial(p->view, p->round, &p->is_partial, p->err));
    TRY(read_steps(p));
    if (round_is_item(row))
        TRY(state_list_item_jobs(p->view, (uint64_t)row->first, &p->item_jobs, p->err));
    if (row->has_summaries)
        TRY(find_item_jobs(p));

    TRY(plan_beginning(p, request));
    if (round_is_item(row) && row->active == 0 && request->from_count == 0)
        TRY(plan_added_jobs(p));
    TRY(plan_rest(p));
    if (row->has_summaries)
        TRY(plan_items(p, request));
    plan_deleted(p);
    TRY(plan_partial(p, request));

    TRY(check_scope(p));
    TRY(check_runs(p));
    return check_request(p, request);
}

enum status resume_plan_init_part(struct resume_plan *ret, struct state_view *view, const struct round *round,
                                  const struct resume_request *request, bool seeks_later, struct error *err)
{
    struct planner p = {.view = view, .round = round, .request = request, .err = err};
    if (round->row.lost_parts)
        return error_set(err, STATUS_CONFLICT,
                         "retention has deleted runs of this round; trigger or replay its jobs instead");
    if (round_is_busy(round))
        return error_set(err, STATUS_CONFLICT, "the round is still open; wait until it has ended");
    if (request->mark_count > RESUME_MARKS_MAX)
        return error_set(err, STATUS_TOO_MANY, "a resume marks at most %d steps as done", RESUME_MARKS_MAX);
    if ((p.nodes = malloc(RESUME_STEPS_MAX * sizeof *p.nodes)) == NULL)
        return error_set(err, STATUS_NO_MEMORY, "out of memory for the plan of a resume");

    map_init(&p.by_serial);
    buffer_init(&p.items, ENTRY_SIZE_MAX - ENTRY_SIZE_MAX / 8);
    buffer_init(&p.item_outputs, ENTRY_SIZE_MAX / 4);
    enum status status = make_plan(&p, request);
    if (!status && seeks_later)
        status = find_later_successes(&p);
    if (!status)
        status = list_steps(&p, ret);

    if (!status) {
        ret->items = p.items;
        ret->item_outputs = p.item_outputs;
    } else {
        buffer_deinit(&p.items);
        buffer_deinit(&p.item_outputs);
    }
    map_deinit(&p.by_serial);
    free(p.nodes);
    return status;
}

enum status resume_plan_init(struct resume_plan *ret, struct state_view *view, const struct round *round,
                             const struct resume_request *request, struct error *err)
{
    bool is_replaced = false;
    TRY(state_item_is_replaced(view, round, &is_replaced, err));
    if (is_replaced)
        return error_set(err, STATUS_CONFLICT, "the list of this item was replaced");

    bool is_busy = false;
    uint64_t gather = 0;
    TRY(state_parent_is_busy(view, round, &is_busy, &gather, err));
    if (gather != 0)
        return fail_at_job(&(struct planner){.view = view, .request = request, .err = err}, STATUS_CONFLICT, gather,
                           "is gathering this item; wait until it has ended");
    if (is_busy)
        return error_set(err, STATUS_CONFLICT, "the round of all items is still open; wait until it has ended");
    return resume_plan_init_part(ret, view, round, request, true, err);
}

void resume_plan_deinit(struct resume_plan *plan)
{
    free(plan->steps);
    buffer_deinit(&plan->items);
    buffer_deinit(&plan->item_outputs);
    *plan = (struct resume_plan){.steps = NULL};
}

const struct resume_step *resume_plan_find(const struct resume_plan *plan, uint64_t serial)
{
    const struct resume_step key = {.serial = serial};
    return plan->count > 0 ? bsearch(&key, plan->steps, plan->count, sizeof key, compare_steps) : NULL;
}
