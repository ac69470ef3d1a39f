/* The phase that makes the changes of a plan. */
#include <stdlib.h>
#include <string.h>

#include "node/api/plans/plan.h"
#include "lib/base/text/json_slice.h"
#include "state/jobs/selection.h"
#include "state/level.h"
#include "node/api/request/share_use.h"

enum { SOURCES_AT_ONCE = 512 }; /* documents in one entry of the log */

void plan_keep_shown(struct plan *plan, struct plan_item *item, struct bytes shown, bool with_document)
{
    const struct bytes next = document_member_text(shown, "next_run"), ping = document_member(shown, "ping_url");
    const struct bytes url = ping.size > 0 ? ping : document_member(shown, "hook_url");
    struct error ignored; /* the answer has no time */
    if (next.size > 0 && time_parse(next.data, next.size, &item->next_ms, &ignored) != STATUS_OK)
        item->next_ms = 0;
    if (url.size > 0 && item->kind == PLAN_JOB)
        item->ping_url = plan_copy(plan, url);
    if (with_document)
        item->document = plan_copy_detail(plan, shown);
}

bool plan_write_begin(struct plan_step *step, struct plan_request *ret)
{
    if (!plan_item_is_change(step->item))
        return false;
    step->plan->has_written = true;
    plan_describe_request(step, ret);
    return true;
}

static void take_failure(struct plan *plan, struct plan_item *item, const struct http_response *response)
{
    const bool is_raced = response->status == 412 || response->status == 404;
    cJSON *detail = document_member_parse(response->body, "detail");
    item->result = response->status == 504 ? RESULT_UNKNOWN : RESULT_FAILED;
    item->problem = response->body.size > 0 ? plan_copy_detail(plan, response->body) : NULL;
    plan_stop(plan,
              response->status == 504   ? STATUS_OUTCOME_UNKNOWN
              : response->status >= 500 ? STATUS_NOT_READY
                                        : STATUS_CONFLICT,
              "%s \"%s\": %s", plan_kinds[item->kind].noun, item->name,
              is_raced                 ? "somebody has changed it meanwhile"
              : cJSON_IsString(detail) ? detail->valuestring
                                       : "refused");
    cJSON_Delete(detail);
}

/* The client of an update looks at the runs that are open. */
void plan_write_end(struct plan_step *step, const struct http_response *response)
{
    struct plan *plan = step->plan;
    struct plan_item *item = step->item;
    if (response->status >= 300 && (item->action != ACTION_DELETE || response->status != 404)) {
        take_failure(plan, item, response);
        return;
    }
    item->result = RESULT_DONE;
    if (item->action == ACTION_DELETE)
        return;
    const struct bytes id = document_member_text(response->body, "id");
    const int64_t version = json_member_number(response->body, "version");
    item->version = version > 0 ? (uint32_t)version : 0;
    if (item->kind == PLAN_JOB && id.size > 0)
        (void)id_parse(JOB_ID_PREFIX, id.data, id.size, &item->job); /* it stays as it is */
    const bool has_runs = item->action == ACTION_UPDATE && (json_member_number(response->body, "running") > 0 ||
                                                            document_member(response->body, "call_counts").size > 0);
    plan_keep_shown(plan, item, response->body, plan->show == SHOW_DOCUMENTS || has_runs);
}

/* --- the source of what was not written --- */

static void record_next(struct operation *operation);

static void on_recorded(struct operation *operation, const struct outcome *outcome)
{
    plan_check_recorded(operation->data, outcome);
    record_next(operation);
}

static bool is_recorded(const struct source_row *stored, const struct source_row *wanted)
{
    return strcmp(stored->source, wanted->source) == 0 && strcmp(stored->revision, wanted->revision) == 0 &&
           stored->disables == wanted->disables && stored->declares == wanted->declares &&
           stored->fingerprint == wanted->fingerprint && (wanted->writer == 0 || stored->writer == wanted->writer);
}

/* A file records that it has disabled the job, so that it can enable the job again. It does not take over the decision
 * of a person who has stopped the job. */
static enum status add_disabling(const struct plan *plan, const struct plan_item *item, uint32_t version,
                                 struct state_view *view, struct buffer *command, struct error *err)
{
    const bool can_record = cluster_feature_level(plan->api->config.cluster) >= LEVEL_OWED_WORK;
    if (item->kind != PLAN_JOB || !item->disables || !can_record)
        return STATUS_OK;

    struct job_row job = {.disabled_by = DISABLED_BY_UNKNOWN}; /* this node may not have a new job yet */
    TRY(or_absent(state_get_job(view, &item->job, &job, err)));
    const bool was_running = item->action == ACTION_CREATE || item->stored.is_enabled;
    if (was_running || job.disabled_by == DISABLED_BY_UNKNOWN ||
        (job.disabled_by == DISABLED_BY_PERSON && plan_job_was_never_enabled(view, job.serial, job.version)))
        source_command_add(command, MANAGED_JOB, item->name, version, &(struct source_row){.keeps_source = true});
    return STATUS_OK;
}

/* Adds nothing if the state has the source already. */
static enum status add_source(struct plan *plan, const struct plan_item *item, struct state_view *view,
                              struct buffer *command, struct error *err)
{
    const uint32_t version = item->action == ACTION_UNCHANGED ? (uint32_t)item->stored.version : item->version;
    if (version == 0 || item->is_read_only)
        return STATUS_OK;

    TRY(add_disabling(plan, item, version, view, command, err));
    if (item->stays_unmanaged || (plan->source.source[0] == '\0' && !plan->disowns))
        return STATUS_OK;

    const struct source_row wanted = plan_source_of(plan, item);
    struct managed managed;
    TRY(managed_read(view, plan_kinds[item->kind].managed, item->name, &managed, err));
    const bool moves = managed.source.source[0] != '\0' && strcmp(managed.source.source, wanted.source) != 0;
    if (managed.drift.at_ms != 0 ? item->keeps_tags && !moves : is_recorded(&managed.source, &wanted))
        return STATUS_OK;
    if (moves && !share_takes_entry(plan->api, plan_caller(plan), SHARE_AUDIT_BYTES, AUDIT_ENTRY_BYTES_MIN))
        return error_set(err, STATUS_TOO_MANY, "the scope of your token has used up its share of the audit log");

    source_command_add(command, plan_kinds[item->kind].managed, item->name, version, &wanted);
    return STATUS_OK;
}

/* Leaves the command empty if the next items need none. */
static enum status encode_sources(struct plan *plan, struct buffer *command, struct error *err)
{
    const struct turn_slice slice = turn_slice_begin();
    const uint32_t end = plan->count - plan->next > SOURCES_AT_ONCE ? plan->next + SOURCES_AT_ONCE : plan->count;
    struct state_view view;
    TRY(state_view_begin(cluster_state(plan->api->config.cluster), &view, err));

    source_command_begin(command);
    const size_t empty = command->size;
    enum status status;
    do
        status = add_source(plan, plan->items[plan->next++], &view, command, err);
    while (status == STATUS_OK && plan->next < end && !turn_slice_is_over(slice));
    state_view_end(&view);

    if (command->failed)
        return error_no_memory(err);
    if (command->size == empty)
        buffer_clear(command);
    else
        source_command_end(command);
    return status;
}

static void encode_settled(struct plan *plan, struct buffer *command)
{
    deploy_settle_begin(command);
    for (uint32_t i = 0; i < SOURCES_AT_ONCE && plan->settled_count > 0; i++) {
        const struct plan_settled *settled = &plan->settled[--plan->settled_count];
        const struct plan_item *renamed = plan_find(plan, PLAN_JOB, settled->new_name);
        const bool stays_finished = renamed != NULL && renamed->action == ACTION_SKIP;
        deploy_settle_add(command, settled->kind, settled->name, stays_finished ? settled->new_name : "");
    }
    deploy_settle_end(command);
}

static void record_next(struct operation *operation)
{
    struct plan *plan = operation->data;
    const bool is_done = plan->next == plan->count && plan->settled_count == 0;
    if (plan->error.code != STATUS_OK || is_done) {
        plan->then(plan);
        return;
    }

    struct buffer *command = api_scratch(plan->api, ENTRY_SIZE_MAX);
    struct error err;
    enum status status = STATUS_OK;
    if (plan->next < plan->count)
        status = encode_sources(plan, command, &err);
    else
        encode_settled(plan, command);

    if (status == STATUS_OK && command->size > 0) {
        status = plan_propose(plan, command, on_recorded, &err);
        if (status == STATUS_OK)
            return;
    }
    if (status)
        plan_stop(plan, status, "the source was not recorded: %s", err.message);
    operation_yield(operation, record_next);
}

void plan_record_source(struct plan *plan, void (*done)(struct plan *plan))
{
    plan->then = done;
    plan->next = 0;
    record_next(plan->operation);
}
