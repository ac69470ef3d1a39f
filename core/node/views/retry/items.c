/* Checks the resume of a fan-out; see items.h. */
#include "node/views/retry/items.h"

#include <inttypes.h>
#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/base/messages/cause.h"
#include "lib/base/value_reference.h"
#include "model/lineage.h"
#include "model/scope.h"
#include "node/views/rounds/items.h"
#include "state/rows/members.h"
#include "state/sets/items.h"

/* --- an invalid list --- */

/* Returns the only step that the plan starts, or 0. */
static uint64_t find_sole_start(const struct resume_plan *plan)
{
    uint64_t serial = 0;
    for (const struct resume_step *step = plan->steps; step < plan->steps + plan->count; step++) {
        if (step->action == RESUME_KEEP || step->action == RESUME_FOLLOW)
            continue;
        if (serial != 0)
            return 0;
        serial = step->serial;
    }
    return serial;
}

static enum status check_list(struct round_reader *r, const struct resume_plan *plan, char remedy[PROBLEM_REMEDY_SIZE])
{
    struct invalid_list invalid;
    const uint64_t serial = find_sole_start(plan);
    const enum status status = serial != 0 ? items_find_invalid_list(r, serial, &invalid) : STATUS_NOT_FOUND;
    if (status)
        return or_absent(status);

    char id[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, &r->round.id, id);
    (void)snprintf(remedy, PROBLEM_REMEDY_SIZE, "round retry %s --from %s", id, invalid.source);
    return error_set(
        r->err, STATUS_CONFLICT,
        "the round keeps its invalid list; correct the list at its source, and get it again: chronosctl %s", remedy);
}

/* --- an item of a replaced list --- */

#define REPLACED "the list of this item was replaced"

/* Finds the item with the same values in the new list. NOT_FOUND: there is none. */
static enum status find_successor(struct round_reader *r, struct item_row *ret)
{
    const struct round_row *row = &r->round.row;
    struct bytes stored;
    TRY(state_get_step_params(r->view, &r->round, (uint64_t)row->first, &stored, r->err));

    auto_buffer struct buffer params = {.limit = ENTRY_SIZE_MAX};
    buffer_append(&params, stored.data, stored.size);
    if (params.failed)
        return error_no_memory(r->err);
    return state_find_item_with(r->view, &row->parent, (uint64_t)row->first, buffer_bytes(&params), ret, r->err);
}

static enum status refuse_for_successor(struct round_reader *r, const struct item_row *successor,
                                        char remedy[PROBLEM_REMEDY_SIZE])
{
    if (!round_other_is_visible(r, &successor->round))
        return error_set(r->err, STATUS_CONFLICT, REPLACED);

    char id[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, &successor->round, id);
    if (successor->status == RUN_SUCCESS)
        return error_set_cause(r->err, STATUS_CONFLICT, "cannot_repeat", NO_SUBJECT,
                               REPLACED ", and the item has succeeded in the new one: chronosctl round get %s", id);

    const bool is_open = successor->status == RUN_RUNNING;
    (void)snprintf(remedy, PROBLEM_REMEDY_SIZE, "round %s %s", is_open ? "get" : "retry", id);
    return error_set(r->err, STATUS_CONFLICT, REPLACED "; %s: chronosctl %s",
                     is_open ? "the item is running in the new one" : "retry the item in the new one", remedy);
}

static enum status refuse_without_successor(struct round_reader *r, char remedy[PROBLEM_REMEDY_SIZE])
{
    const struct round_row *row = &r->round.row;
    if (!round_other_is_visible(r, &row->parent))
        return error_set(r->err, STATUS_CONFLICT, REPLACED);

    bool has_list = false;
    TRY(row_exists(r->view, KEY(&fan_outs_table, &row->parent, row->first), &has_list, r->err));

    char id[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, &row->parent, id);
    if (has_list)
        return error_set_cause(r->err, STATUS_CONFLICT, "cannot_repeat", NO_SUBJECT,
                               REPLACED ", and the new one lacks the item; trigger its job with its values, or dismiss "
                                        "its problem. To see the list: chronosctl round get %s --items",
                               id);

    (void)snprintf(remedy, PROBLEM_REMEDY_SIZE, "round get %s", id);
    return error_set(r->err, STATUS_CONFLICT,
                     "the list of this item was dropped, and its round has no new one; to see why: chronosctl %s",
                     remedy);
}

enum status retry_check_replaced(struct round_reader *r, char ret_remedy[PROBLEM_REMEDY_SIZE])
{
    bool is_replaced = false;
    ret_remedy[0] = '\0';
    TRY(state_item_is_replaced(r->view, &r->round, &is_replaced, r->err));
    if (!is_replaced)
        return STATUS_OK;

    struct item_row successor;
    const enum status status = find_successor(r, &successor);
    if (status == STATUS_NOT_FOUND)
        return refuse_without_successor(r, ret_remedy);
    TRY(status);
    return refuse_for_successor(r, &successor, ret_remedy);
}

/* --- a marked step of an item --- */

/* Refuses the mark if the job `user` refers to an output that each successful item has, and the mark lacks. */
static enum status check_user(struct round_reader *r, const struct resume_mark *mark, const struct job_spec *marked,
                              const struct job_spec *user)
{
    char id[ID_TEXT_SIZE], use[ID_TEXT_SIZE + 1 + VALUE_REFERENCE_NAME_MAX];
    id_format(JOB_ID_PREFIX, &marked->id, id);
    for (const char *name = NULL; (name = texts_next(marked->rules.outputs, name)) != NULL;) {
        struct value given;
        (void)snprintf(use, sizeof use, "%s.%.64s", id, name);
        if (!texts_have(user->rules.value_uses, use) || values_find(mark->outputs, name, &given))
            continue;

        bool may_lack = false;
        TRY(state_output_is_optional(r->view, marked, name, &may_lack, r->err));
        if (!may_lack)
            return error_set_cause(r->err, STATUS_CONFLICT, "output_needed", SUBJECT("output", name),
                                   "a later step gathers the output %s of all items; mark each item by its id from "
                                   "round get --items, and add --with-output %s.%s=VALUE",
                                   name, marked->name, name);
    }
    return STATUS_OK;
}

/* Refuses a mark that would fail the step that gathers the item. */
static enum status check_mark(struct round_reader *r, const struct resume_mark *mark)
{
    uint64_t fan_out = 0;
    TRY(state_find_fan_out(r->view, mark->serial, &fan_out, r->err));
    if (fan_out == 0 || mark->is_kept)
        return STATUS_OK;

    struct job_spec marked;
    struct item_jobs item_jobs;
    TRY(state_get_spec(r->view, mark->serial, &marked, r->err));
    TRY(state_list_item_jobs(r->view, fan_out, &item_jobs, r->err));

    __attribute__((cleanup(lineage_deinit))) struct lineage below;
    lineage_init(&below, r->view, &children_table);
    lineage_add_links(&below, mark->serial);
    for (const struct relative *at = lineage_next(&below, NULL); at != NULL; at = lineage_next(&below, at)) {
        struct job_spec user;
        if (!item_jobs_have(&item_jobs, at->serial) && lineage_read(&below, at->serial, &user))
            TRY(check_user(r, mark, &marked, &user));
    }
    return below.status && below.status != STATUS_TOO_MANY ? lineage_error(&below, r->err) : STATUS_OK;
}

/* --- items that have succeeded without an output --- */

struct gathered_output {
    struct job_spec job;
    const char *name;
    int64_t lacking; /* items */
};

static enum status count_if_lacking(struct round_reader *r, const struct id *item, struct gathered_output *output)
{
    struct step_row step;
    const enum status status = state_get_step(r->view, item, output->job.serial, &step, r->err);
    if (status || !step_owes_outputs(&step.end) || !step_has_result(&step))
        return or_absent(status);

    struct bytes outputs;
    struct value ignored;
    TRY(state_get_outputs(r->view, item, output->job.serial, &outputs, r->err));
    output->lacking += !values_find(outputs, output->name, &ignored);
    return STATUS_OK;
}

/* Whether the retry may run the job again in items in which it has succeeded. */
static bool repeats_successes(const struct resume_request *request, const struct resume_step *planned)
{
    if (planned == NULL || planned->action == RESUME_KEEP)
        return false;
    return planned->action != RESUME_ITEMS || request->all_items;
}

/* Counts the items that the retry leaves as they are, although they lack the output. With `from`, an item that has
 * failed later may repeat the job, so only the items without any failure count. */
static enum status count_lacking(struct round_reader *r, const struct resume_request *request,
                                 const struct resume_plan *plan, struct gathered_output *output)
{
    struct step_row summary;
    TRY(state_get_step(r->view, &r->round.id, output->job.serial, &summary, r->err));
    if (!step_has_items(&summary) || repeats_successes(request, resume_plan_find(plan, output->job.serial)))
        return STATUS_OK;

    struct rows rows = rows_of(r->view, KEY(&items_table, &r->round.id, summary.fan_out), r->err);
    struct item_row item;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &item))
        if (request->from_count == 0 || item.status == RUN_SUCCESS)
            status = count_if_lacking(r, &item.round, output);
    return rows_end(&rows, status);
}

/* Refuses the retry if successful items would still lack the output `use`, which is "JOBID.NAME". NOT_FOUND: it is no
 * output of a step of this round. */
static enum status check_gathered(struct round_reader *r, const struct resume_request *request,
                                  const struct resume_plan *plan, const char *use, char remedy[PROBLEM_REMEDY_SIZE])
{
    const char *dot = strrchr(use, '.');
    struct id id;
    if (dot == NULL || !id_parse(JOB_ID_PREFIX, use, (size_t)(dot - use), &id))
        return STATUS_NOT_FOUND;

    struct job_row job;
    struct gathered_output output = {.name = dot + 1};
    bool is_optional = false;
    TRY(state_get_job(r->view, &id, &job, r->err));
    TRY(state_get_spec(r->view, job.serial, &output.job, r->err));
    TRY(state_output_is_optional(r->view, &output.job, output.name, &is_optional, r->err));
    if (!is_optional)
        TRY(count_lacking(r, request, plan, &output));
    if (output.lacking == 0)
        return STATUS_OK;

    char round[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, &r->round.id, round);
    (void)snprintf(remedy, PROBLEM_REMEDY_SIZE, "round retry %s --from %s --all", round, output.job.name);
    return error_set_cause(r->err, STATUS_CONFLICT, "cannot_repeat", NO_SUBJECT,
                           "a step would fail, because the round lacks the output %s.%s in %" PRId64
                           " of its successful items; undo the edit of that output, or repeat all items: chronosctl %s",
                           output.job.name, output.name, output.lacking, remedy);
}

static enum status check_reader(struct round_reader *r, const struct resume_request *request,
                                const struct resume_plan *plan, uint64_t serial, char remedy[PROBLEM_REMEDY_SIZE])
{
    struct job_spec reader = {.serial = 0};
    uint64_t fan_out = 0;
    TRY(or_absent(state_get_spec(r->view, serial, &reader, r->err)));
    TRY(state_find_fan_out(r->view, serial, &fan_out, r->err));
    if (fan_out != 0 && fan_out != serial)
        return STATUS_OK; /* It reads the outputs of its own item. */

    for (const char *use = NULL; (use = texts_next(reader.rules.value_uses, use)) != NULL;)
        TRY(or_absent(check_gathered(r, request, plan, use, remedy)));
    return STATUS_OK;
}

/* Checks the outputs of items that the steps of the plan read. */
static enum status check_readers(struct round_reader *r, const struct resume_request *request,
                                 const struct resume_plan *plan, char remedy[PROBLEM_REMEDY_SIZE])
{
    for (const struct resume_step *step = plan->steps; step < plan->steps + plan->count; step++)
        if (step->action == RESUME_RUN || step->action == RESUME_FOLLOW)
            TRY(check_reader(r, request, plan, step->serial, remedy));
    return STATUS_OK;
}

/* The success of an item starts the steps that gather in its parent round. With `from`, the retry may give this item
 * the output that it lacks. */
static enum status check_readers_of_parent(struct round_reader *r, const struct resume_request *request,
                                           char remedy[PROBLEM_REMEDY_SIZE])
{
    if (request->from_count > 0 || !round_other_is_visible(r, &r->round.row.parent))
        return STATUS_OK;

    struct round_reader parent = {.view = r->view, .scope = r->scope, .err = r->err, .round.id = r->round.row.parent};
    const struct resume_plan no_steps = {.count = 0};
    __attribute__((cleanup(lineage_deinit))) struct lineage below;
    lineage_init(&below, r->view, &children_table);
    lineage_add_links(&below, (uint64_t)r->round.row.first);
    for (const struct relative *at = lineage_next(&below, NULL); at != NULL; at = lineage_next(&below, at))
        if (scope_has_job(r->view, at->serial, r->scope))
            TRY(check_reader(&parent, request, &no_steps, at->serial, remedy));
    return below.status && below.status != STATUS_TOO_MANY ? lineage_error(&below, r->err) : STATUS_OK;
}

static enum status check_parent_once(struct round_reader *r, const struct resume_request *request,
                                     struct list_verdict_cache *cache, char remedy[PROBLEM_REMEDY_SIZE])
{
    const struct round_row *item = &r->round.row;
    if (id_compare(&cache->parent, &item->parent) != 0 || cache->fan_out != item->first) {
        *cache = (struct list_verdict_cache){.parent = item->parent, .fan_out = item->first};
        cache->status = check_readers_of_parent(r, request, cache->remedy);
        if (cache->status)
            cache->err = *r->err;
    }

    if (cache->status) {
        *r->err = cache->err;
        memcpy(remedy, cache->remedy, PROBLEM_REMEDY_SIZE);
    }
    return cache->status;
}

enum status retry_check_items(struct round_reader *r, const struct resume_request *request,
                              const struct resume_plan *plan, char ret_remedy[PROBLEM_REMEDY_SIZE])
{
    struct list_verdict_cache empty = {.fan_out = 0};
    return retry_check_items_cached(r, request, plan, &empty, ret_remedy);
}

enum status retry_check_items_cached(struct round_reader *r, const struct resume_request *request,
                                     const struct resume_plan *plan, struct list_verdict_cache *cache,
                                     char ret_remedy[PROBLEM_REMEDY_SIZE])
{
    ret_remedy[0] = '\0';
    if (r->round.row.has_summaries)
        TRY(check_readers(r, request, plan, ret_remedy));
    if (round_is_item(&r->round.row))
        TRY(check_parent_once(r, request, cache, ret_remedy));
    if (request->mark_count == 0) /* a mark can supply another list */
        return check_list(r, plan, ret_remedy);

    const bool is_gathered = round_is_item(&r->round.row) || r->round.row.has_summaries;
    for (uint32_t i = 0; is_gathered && i < request->mark_count; i++)
        TRY(check_mark(r, &request->marks[i]));
    return STATUS_OK;
}
