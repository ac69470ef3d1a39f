/* Checks the resume of a fan-out; see items.h. */
#include "node/views/retry/items.h"

#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/base/value_reference.h"
#include "model/lineage.h"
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

/* --- a marked step of an item --- */

static enum status is_optional(struct round_reader *r, const struct job_spec *marked, const char *name, bool *ret)
{
    char written[sizeof "\"?\"" + VALUE_REFERENCE_NAME_MAX];
    struct job_row row;
    TRY(state_get_job(r->view, &marked->id, &row, r->err));

    const struct bytes declared = document_member(row.document, "outputs");
    (void)snprintf(written, sizeof written, "\"%.64s?\"", name);
    *ret = declared.size > 0 && memmem(declared.data, declared.size, written, strlen(written)) != NULL;
    return STATUS_OK;
}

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
        TRY(is_optional(r, marked, name, &may_lack));
        if (!may_lack)
            return error_set(r->err, STATUS_CONFLICT,
                             "a later step gathers the output %s of all items; mark each item by its id from "
                             "round get --items, and add --with-output %s.%s=VALUE",
                             name, marked->name, name);
    }
    return STATUS_OK;
}

/* A missing output fails an ordinary step that needs it. In a gathered array it would be a null beside "success". */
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

enum status retry_check_items(struct round_reader *r, const struct resume_request *request,
                              const struct resume_plan *plan, char ret_remedy[PROBLEM_REMEDY_SIZE])
{
    ret_remedy[0] = '\0';
    if (request->mark_count == 0) /* a mark can supply another list */
        return check_list(r, plan, ret_remedy);

    const bool is_gathered = round_is_item(&r->round.row) || r->round.row.has_summaries;
    for (uint32_t i = 0; is_gathered && i < request->mark_count; i++)
        TRY(check_mark(r, &request->marks[i]));
    return STATUS_OK;
}
