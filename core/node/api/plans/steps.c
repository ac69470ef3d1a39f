/* Sends the requests of a phase to this node, several at a time and in slices of the loop. So each document meets the
 * checks of its own route, and each write is a compare-and-set. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/jobs/job_file.h"
#include "lib/base/json_get.h"
#include "node/api/plans/plan.h"
#include "node/api/request/consistent_read.h"

enum {
    RUNNING_BYTES_MAX = 64 * 1024, /* then no further request begins: one turn may have to finish all of them */
    SMALL_MAX = 100,               /* documents; see plan_part.is_small */
};

/* --- one request --- */

struct cutting {
    const struct plan *plan;
    enum plan_kind kind;
};

static bool is_coming(const void *arg, const char *name)
{
    const struct cutting *cutting = arg;
    const struct plan_item *item = plan_find(cutting->plan, cutting->kind, name);
    return item != NULL && (item->action == ACTION_CREATE || item->is_renamed);
}

/* The node that has the executor does not have the draft. */
static bool cut_coming(const struct plan *plan, cJSON *job)
{
    bool is_cut = false;
    return job_file_cut(job, "depends_on", is_coming, &(struct cutting){plan, PLAN_JOB}, &is_cut) &&
           job_file_cut(job, "exclude", is_coming, &(struct cutting){plan, PLAN_CALENDAR}, &is_cut) &&
           job_file_cut(job, "only", is_coming, &(struct cutting){plan, PLAN_CALENDAR}, &is_cut) &&
           job_file_cut(job, "notify", is_coming, &(struct cutting){plan, PLAN_NOTIFIER}, &is_cut);
}

static void rewrite_job(const struct plan_step *step, struct buffer *out)
{
    const struct plan_item *item = step->item;
    struct error ignored; /* it was parsed before, so only memory can be short */
    cJSON *job = NULL;
    bool done = json_parse(item->text.data, item->text.size, &job, &ignored) == STATUS_OK;
    job_file_drop_enabled(job);
    if (item->stays_disabled && json_get_given(job, "enabled") == NULL) {
        cJSON_DeleteItemFromObjectCaseSensitive(job, "enabled");
        done = done && cJSON_AddFalseToObject(job, "enabled") != NULL;
    }
    if (done && (!step->is_passed || step->part.draft == NULL || cut_coming(step->plan, job)))
        json_print(out, job);
    else
        out->failed = STATUS_NO_MEMORY;
    cJSON_Delete(job);
}

static bool needs_rewrite(const struct plan_step *step)
{
    const struct plan_item *item = step->item;
    /* `enabled: true` would start a job that has disabled itself. That can happen until the write. */
    const bool may_be_stopped = item->stored.version > 0 && !(step->is_brief && item->stored.is_enabled);
    if (item->has_enabled && may_be_stopped)
        return true;
    return item->stays_disabled || item->previous_name != NULL || step->is_passed;
}

static const char *query_of(const struct plan_step *step)
{
    const struct plan *plan = step->plan;
    const bool is_dry_run = step->part.draft != NULL;
    /* A repository keeps jobs whose time has passed, and must still suit an empty cluster. */
    const bool may_have_ended = plan->has_record && step->item->stored.version == 0;
    if (step->item->kind == PLAN_JOB && (plan->allows_past || may_have_ended || step->item->disables))
        return is_dry_run ? "allow_past=true&dry_run=true" : "allow_past=true";
    return is_dry_run ? "dry_run=true" : "";
}

void plan_describe_request(const struct plan_step *step, struct plan_request *ret)
{
    const struct plan_item *item = step->item;
    const bool is_job = item->kind == PLAN_JOB, is_new = item->stored.version == 0, deletes = item->text.size == 0;
    char id[ID_TEXT_SIZE];
    id_format(JOB_ID_PREFIX, &item->job, id);
    ret->method = deletes ? METHOD_DELETE : is_job && is_new ? METHOD_POST : METHOD_PUT;
    ret->query = deletes ? "" : query_of(step);
    if (ret->method == METHOD_POST)
        (void)strcpy(ret->path, "/api/v1/jobs");
    else
        (void)snprintf(ret->path, sizeof ret->path, "/api/v1/%s/%s", plan_kinds[item->kind].list,
                       is_job ? id : item->name);
    if (step->part.draft == NULL && !is_new)
        (void)snprintf(ret->if_match, sizeof ret->if_match, "\"%lld\"", (long long)item->stored.version);
    ret->only_creates = step->part.draft == NULL && is_new && !is_job;
    if (item->prepared != NULL)
        buffer_append_string(&ret->body, "{}");
    else if (is_job && !deletes && needs_rewrite(step))
        rewrite_job(step, &ret->body);
}

/* --- taking turns --- */

static void go_on(struct operation *operation);

/* NULL: out of memory. */
static struct plan_step *take_step(struct plan *plan)
{
    struct plan_step *step = plan->free_steps;
    if (step != NULL) {
        plan->free_steps = step->next_free;
        return step;
    }

    assert(plan->step_count < PLAN_BATCHES * PLAN_AT_ONCE);
    step = malloc(sizeof *step);
    if (step != NULL)
        plan->steps[plan->step_count++] = step;
    return step;
}

static void end_step(struct plan_step *step)
{
    step->plan->running--;
    step->plan->running_bytes -= step->item->text.size;
    step->item = NULL;
    step->next_free = step->plan->free_steps;
    step->plan->free_steps = step;
    buffer_deinit(&step->part.document);
    buffer_deinit(&step->part.spec);
    buffer_deinit(&step->part.depends);
    job_differences_deinit(&step->differences);
}

/* The next request waits for a later turn, because an answer comes from inside of a handler. */
static void on_answer(void *arg, const struct http_response *response)
{
    struct plan_step *step = arg;
    struct plan *plan = step->plan;
    plan->phase->end(step, response);
    if (step->repeats)
        plan->repeated[plan->repeated_count++] = step->item;
    end_step(step);
    if (plan->is_asleep)
        operation_yield(plan->operation, go_on);
    plan->is_asleep = false;
}

static void send_request(struct plan_step *step, const struct plan_request *what)
{
    struct plan *plan = step->plan;
    struct api *api = plan->api;
    const struct http_header header =
        what->only_creates ? (struct http_header){{"If-None-Match", 13}, {"*", 1}}
                           : (struct http_header){{"If-Match", 8}, {what->if_match, strlen(what->if_match)}};
    struct http_request request = {.token = step->token,
                                   .method = what->method,
                                   .peer = plan->has_peer ? plan->peer : NULL,
                                   .path = {what->path, strlen(what->path)},
                                   .query = {what->query, strlen(what->query)},
                                   .headers = &header,
                                   .header_count = header.value.size > 0,
                                   .body = what->body.size > 0 ? buffer_bytes(&what->body) : step->item->text};
    memcpy(request.request_id, plan->operation->request_id, sizeof request.request_id);
    subrequest_set_part(&api->subrequests, step->token, &step->part);
    if (step->is_brief)
        subrequest_set_brief(&api->subrequests, step->token);
    api->is_confirmed = step->part.draft != NULL; /* the plan has waited for a current state */
    api_ask(api, &what->caller, &request);
    api->is_confirmed = false;
}

static void begin_step(struct plan *plan, struct plan_item *item)
{
    struct plan_step *step = take_step(plan);
    if (step == NULL) {
        plan_stop(plan, STATUS_NO_MEMORY, "out of memory");
        return;
    }

    struct plan_request request = {.caller = *plan_caller(plan)};
    *step = (struct plan_step){.plan = plan,
                               .item = item,
                               .part = {.set = &plan->set,
                                        .source = plan_source_of(plan, item),
                                        .deployment = plan->deployment.source[0] != '\0' ? &plan->deployment : NULL,
                                        .prepared = item->prepared,
                                        .resets_tags = item->resets_tags,
                                        .has_team_credit = item->has_team_credit,
                                        .is_by_hand = plan->source.source[0] == '\0' && !plan->disowns,
                                        .is_small = plan->rechecks || plan->count < SMALL_MAX}};
    if (step->part.source.source[0] != '\0')
        step->part.source.former_names = buffer_bytes(&item->former_names);
    buffer_init(&step->part.document, ENTRY_SIZE_MAX);
    buffer_init(&step->part.spec, ENTRY_SIZE_MAX);
    buffer_init(&step->part.depends, ENTRY_SIZE_MAX);
    buffer_init(&request.body, item->text.size + JOB_DOCUMENT_MAX); /* printing may make it longer */
    plan->running++;
    plan->running_bytes += item->text.size;
    if (!plan->phase->begin(step, &request)) {
        end_step(step);
    } else if (request.body.failed || !subrequest_expect(&plan->api->subrequests, on_answer, step, &step->token)) {
        plan_stop(plan, STATUS_OVERLOADED, "this node is busy with other requests; try again in a second");
        end_step(step);
    } else {
        send_request(step, &request);
    }
    buffer_deinit(&request.body);
}

/* All plans together leave the other requests of this node to itself for imports. */
static bool may_begin(const struct plan *plan)
{
    if (plan->error.code != STATUS_OK || plan->repeated_count > 0 || plan->next == plan->count)
        return plan->error.code == STATUS_OK && plan->repeated_count > 0; /* it takes the place of its first step */
    if (plan->running == 0)
        return true;

    /* Several batches could use up the quota of requests that a scope has. */
    const struct plan_item *item = plan->items[plan->next];
    const uint32_t batches = item->prepared != NULL && scope_is_all(&plan_caller(plan)->scope) ? PLAN_BATCHES : 1;
    const bool has_space = plan->running_bytes < (size_t)batches * RUNNING_BYTES_MAX &&
                           plan->api->subrequests.used < batches * PLAN_AT_ONCE;
    return has_space && item->rank == plan->items[plan->next - 1]->rank;
}

static void go_on(struct operation *operation)
{
    struct plan *plan = operation->data;
    const struct turn_slice slice = turn_slice_begin();
    if (plan->api->server == NULL) /* api_free discards the plan */
        return;
    if (plan->api->draining)
        plan_stop(plan, STATUS_SHUTTING_DOWN, "this node is shutting down; ask another node");
    else if (!plan->has_written && !plan_has_client(plan))
        plan_stop(plan, STATUS_CANCELLED, "the client has left");
    const uint32_t running_before = plan->running;
    while (may_begin(plan)) {
        begin_step(plan, plan->repeated_count > 0 ? plan->repeated[--plan->repeated_count] : plan->items[plan->next++]);
        const bool is_batch_full = plan->running >= running_before + PLAN_AT_ONCE; /* the log gets it after the turn */
        if (is_batch_full || turn_slice_is_over(slice)) {
            operation_yield(operation, go_on);
            return;
        }
    }
    plan->is_asleep = plan->running > 0;
    if (!plan->is_asleep)
        plan->phase->done(plan);
}

void plan_run_phase(struct plan *plan, const struct plan_phase *phase)
{
    plan->phase = phase;
    plan->next = 0;
    go_on(plan->operation);
}

void plan_forget_steps(struct plan *plan)
{
    for (uint32_t i = 0; i < plan->step_count; i++) {
        struct plan_step *step = plan->steps[i];
        if (step->item != NULL) {
            subrequest_forget(&plan->api->subrequests, step->token);
            end_step(step);
        }
        free(step);
    }
    plan->step_count = 0;
    plan->free_steps = NULL;
}
