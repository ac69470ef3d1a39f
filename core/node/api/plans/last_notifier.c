/* Warns if a plan takes the last notifier from jobs. It compares the state with the finished draft, so one notifier may
 * replace another. The warning goes to each changed notifier or team that had served such a job, or to the job if its
 * own edit is the cause. */
#include <stdlib.h>
#include <string.h>

#include "node/api/plans/plan.h"
#include "state/draft.h"
#include "state/health/rows.h"

struct comparison {
    struct plan *plan;
    struct state_view *view;
    struct error *err;

    struct recipients before, after;
    /* Of `before`: the notifiers that send failures; those that will still do so for each job that stays as it is. */
    struct recipient_set sending, kept;
    struct coverage_loss losses[NOTIFIERS_MAX]; /* for each of `before` */

    /* These tell which jobs need reading: */
    uint64_t filters[NOTIFIERS_MAX]; /* of the notifiers that may serve further jobs after the plan */
    uint32_t filter_count;
    struct map changed_jobs; /* serial: its item */
};

/* Finds the recipients of a failure of the job in the state of the view. NOT_FOUND: the plan deletes or disables it. */
static enum status find_recipients(const struct comparison *c, const struct recipients *recipients, uint64_t serial,
                                   char ret_name[JOB_NAME_TEXT_SIZE], struct recipient_set *ret)
{
    struct job_spec job;
    TRY(state_get_spec(c->view, serial, &job, c->err));
    if (recipients == &c->after && !job.enabled)
        return STATUS_NOT_FOUND;

    struct job_row row;
    TRY(state_get_job(c->view, &job.id, &row, c->err));
    (void)stpcpy(ret_name, job.name);
    *ret = recipients_of_failure(recipients, &job.rules, row.document);
    return STATUS_OK;
}

/* NOT_FOUND: after the plan, the job alerts somebody, or is deleted or disabled. */
static enum status find_unalerted(const struct comparison *c, uint64_t serial, char ret_name[JOB_NAME_TEXT_SIZE])
{
    const struct state *real = c->view->state;
    struct recipient_set told;
    c->view->state = draft_over(c->plan->draft, real);
    const enum status status = find_recipients(c, &c->after, serial, ret_name, &told);
    c->view->state = real;

    TRY(status);
    return recipient_set_is_empty(told) ? STATUS_OK : STATUS_NOT_FOUND;
}

/* --- changed notifiers and teams --- */

static void find_kept(struct comparison *c)
{
    for (uint32_t i = 0; i < c->before.count; i++) {
        const struct recipient *before = &c->before.items[i], *after = recipients_find(&c->after, before->name);
        const bool still_sends = after != NULL && after->can_send && (after->events & TROUBLE_FAILED) != 0;
        if (recipient_set_has(c->sending, i) && still_sends && coverage_keeps_jobs(before, after))
            recipient_set_add(&c->kept, i);
    }
}

static void find_filters(struct comparison *c)
{
    const struct recipient_set sending = recipients_sending(&c->after, TROUBLE_FAILED);
    for (uint32_t i = 0; i < c->after.count; i++) {
        const struct recipient *after = &c->after.items[i], *before = recipients_find(&c->before, after->name);
        const bool was_kept = before != NULL && recipient_set_has(c->kept, (uint32_t)(before - c->before.items));
        const bool is_same = was_kept && before->tag_count == after->tag_count;
        if (recipient_set_has(sending, i) && !is_same)
            c->filters[c->filter_count++] = recipient_filter(after);
    }
}

static enum status find_changed_jobs(struct comparison *c)
{
    for (uint32_t i = 0; i < c->plan->count; i++) {
        struct plan_item *item = c->plan->items[i];
        const bool is_stored_job = item->kind == PLAN_JOB && item->stored.version > 0;
        if (!is_stored_job || !plan_item_is_change(item))
            continue;
        if (map_put(&c->changed_jobs, &item->stored.serial, sizeof item->stored.serial, item, NULL) != STATUS_OK)
            return error_no_memory(c->err);
    }
    return STATUS_OK;
}

static bool may_gain_notifier(const struct comparison *c, const struct job_recipients *job)
{
    for (uint32_t i = 0; i < c->filter_count; i++)
        if ((c->filters[i] & ~job->filter) == 0)
            return true;
    return false;
}

/* Returns the lowest position in a set that is not empty, and removes it. */
static uint32_t take_first(struct recipient_set *set)
{
    uint32_t word = 0;
    while (set->words[word] == 0)
        word++;

    const uint32_t bit = (uint32_t)__builtin_ctzll(set->words[word]);
    set->words[word] &= set->words[word] - 1;
    return 64 * word + bit;
}

/* For a job without a kept notifier. NOT_FOUND: it loses nothing that the caller may know of. */
static enum status count_if_lost(struct comparison *c, const struct job_recipients *job)
{
    if (!scope_has_job(c->view, job->serial, &plan_caller(c->plan)->scope))
        return STATUS_NOT_FOUND;

    /* Another node has checked the edit of a job whose executor this node lacks, so the draft does not have it. */
    const struct plan_item *item = map_get(&c->changed_jobs, &job->serial, sizeof job->serial);
    if (item != NULL && item->executor != NULL)
        return STATUS_NOT_FOUND;

    char name[JOB_NAME_TEXT_SIZE];
    name[0] = '\0';
    if (item != NULL || may_gain_notifier(c, job))
        TRY(find_unalerted(c, job->serial, name));

    for (struct recipient_set lost = recipient_set_common(job->choosing, c->sending); !recipient_set_is_empty(lost);) {
        struct coverage_loss *loss = &c->losses[take_first(&lost)];
        if (loss->jobs < COVERAGE_NAMED_MAX && name[0] == '\0')
            TRY(find_unalerted(c, job->serial, name));
        coverage_loss_add(loss, name);
    }
    return STATUS_OK;
}

static struct plan_item *find_change(const struct plan *plan, enum plan_kind kind, const char *name)
{
    struct plan_item *item = plan_find(plan, kind, name);
    return item != NULL && plan_item_is_change(item) ? item : NULL;
}

/* Returns the change of the notifier, or else of its new or its former team; NULL: the plan has none. */
static struct plan_item *find_cause(const struct comparison *c, const struct recipient *before)
{
    const struct recipient *after = recipients_find(&c->after, before->name);
    struct plan_item *item = find_change(c->plan, PLAN_NOTIFIER, before->name);
    if (item == NULL && after != NULL)
        item = find_change(c->plan, PLAN_TEAM, after->team);
    if (item == NULL)
        item = find_change(c->plan, PLAN_TEAM, before->team);
    return item;
}

static enum status warn_of_notifiers(struct comparison *c)
{
    if (memcmp(&c->kept, &c->sending, sizeof c->kept) == 0)
        return STATUS_OK;

    find_filters(c);
    TRY(find_changed_jobs(c));

    const struct recipient_table *table = NULL;
    TRY(recipient_lookup_read(&c->plan->recipients, c->view, &c->before, &table, c->err));
    for (uint32_t i = 0; i < table->count; i++) {
        const struct job_recipients *job = &table->items[i];
        if (!recipient_sets_meet(job->choosing, c->kept) && recipient_sets_meet(job->choosing, c->sending))
            TRY(or_absent(count_if_lost(c, job)));
    }

    for (uint32_t i = 0; i < c->before.count; i++) {
        struct plan_item *cause = find_cause(c, &c->before.items[i]);
        if (cause != NULL)
            coverage_warn_of_failures(&c->losses[i], &cause->warnings);
    }
    return STATUS_OK;
}

/* --- edited jobs --- */

/* NOT_FOUND: the job loses nothing, or warn_of_notifiers has counted it. */
static enum status warn_of_job(const struct comparison *c, struct plan_item *item)
{
    char name[JOB_NAME_TEXT_SIZE];
    TRY(find_unalerted(c, item->stored.serial, name));

    struct recipient_set told;
    TRY(find_recipients(c, &c->before, item->stored.serial, name, &told));
    if (!recipient_sets_meet(told, c->kept))
        return STATUS_NOT_FOUND;

    coverage_warn_of_lost_job(&item->warnings);
    return STATUS_OK;
}

static bool is_suspect_job(const struct plan_item *item)
{
    return item->may_lose_last_notifier && item->action == ACTION_UPDATE;
}

static enum status compare(struct comparison *c)
{
    const struct state *real = c->view->state;
    TRY(recipients_load(c->view, RECIPIENTS_AS_CONFIGURED, &c->before, c->err));
    c->view->state = draft_over(c->plan->draft, real);
    const enum status status = recipients_load(c->view, RECIPIENTS_AS_CONFIGURED, &c->after, c->err);
    c->view->state = real;
    TRY(status);
    if (recipients_choose_all(&c->after, recipients_sending(&c->after, TROUBLE_FAILED)))
        return STATUS_OK;

    c->sending = recipients_sending(&c->before, TROUBLE_FAILED);
    find_kept(c);
    TRY(warn_of_notifiers(c));

    for (uint32_t i = 0; i < c->plan->count; i++)
        if (is_suspect_job(c->plan->items[i]))
            TRY(or_absent(warn_of_job(c, c->plan->items[i])));
    return STATUS_OK;
}

static bool has_suspect(const struct plan *plan)
{
    for (uint32_t i = 0; i < plan->count; i++) {
        const struct plan_item *item = plan->items[i];
        const bool affects_notifiers = item->kind == PLAN_NOTIFIER || item->kind == PLAN_TEAM;
        if (is_suspect_job(item) || (affects_notifiers && plan_item_is_change(item)))
            return true;
    }
    return false;
}

enum status plan_warn_of_last_notifiers(struct plan *plan, struct state_view *view, struct error *err)
{
    if (!has_suspect(plan))
        return STATUS_OK;

    struct comparison *comparison = calloc(1, sizeof *comparison);
    if (comparison == NULL)
        return error_no_memory(err);
    comparison->plan = plan;
    comparison->view = view;
    comparison->err = err;
    map_init(&comparison->changed_jobs);

    const enum status status = compare(comparison);
    map_deinit(&comparison->changed_jobs);
    free(comparison);
    return status;
}
