/* POST /problems/{problem}/retry, /jobs/{job}/retry and /rounds/{round}/retry. The thread pool makes the plan; each of
 * its actions is one entry of the log. */
#include <stdlib.h>
#include <string.h>

#include "lib/base/json_get.h"
#include "node/api/request/answer.h"
#include "node/api/request/change.h"
#include "node/api/request/job_rights.h"
#include "node/api/request/output_rights.h"
#include "node/api/request/route.h"
#include "node/api/request/team_rules.h"
#include "node/api/rounds/rounds.h"
#include "node/job/overrides.h"
#include "node/views/retry/plan.h"
#include "state/rows/members.h"

struct retrying {
    struct change change;
    cJSON *body; /* NULL: none */
    struct retry_request request;
    struct health_reader reader;
    bool is_planned;
    struct retry_plan plan;
    uint32_t next, done;               /* actions that were proposed, and that have taken effect */
    struct id runs[COMMAND_NODES_MAX]; /* of the action that is proposed */
    uint32_t run_count;
    struct buffer rounds, executions; /* ids */
    int64_t calls;
};

static void read_correction(const struct fields *body, struct retry_request *request)
{
    const cJSON *params = field_get(body, "params");
    request->comment = field_string(body, "comment", "");
    request->params = cJSON_GetArraySize(params) > 0 ? params : NULL;
    if (params != NULL && !cJSON_IsObject(params))
        field_refuse(body, "params", "must be an object: {\"NAME\": VALUE}");
    else if (strlen(request->comment) > CORRECTION_COMMENT_MAX)
        field_refuse(body, "comment", "must have at most %d bytes", CORRECTION_COMMENT_MAX);
    else if (request->params != NULL && request->comment[strspn(request->comment, " \t\r\n")] == '\0' &&
             body->errors->count == 0)
        field_refuse(body, "comment", "is required with params: say why the values were wrong");
}

static enum status read_retry(struct change *change, const struct http_request *request, struct error *err)
{
    struct retrying *r = (struct retrying *)change;
    const struct bytes operand = change->match.params[0];
    (void)request;
    buffer_init(&r->rounds, API_ANSWER_MAX);
    buffer_init(&r->executions, API_ANSWER_MAX);
    r->request = (struct retry_request){.target = (enum retry_target)change->type->variant,
                                        .force = field_bool(&change->body, "force", false),
                                        .includes_lost = field_bool(&change->body, "include_lost", false),
                                        .takes_all = field_bool(&change->body, "all", false),
                                        .job = operand,
                                        .reader = &r->reader,
                                        .zones = scheduler_zone_loader(change->api->config.scheduler)};
    read_correction(&change->body, &r->request);
    r->body = change_take_body(change);
    if (r->request.target == RETRY_OF_PROBLEM &&
        !id_parse(PROBLEM_ID_PREFIX, operand.data, operand.size, &r->request.id))
        return error_set(err, STATUS_NOT_FOUND, "this is no id of a problem; those begin with " PROBLEM_ID_PREFIX);
    return r->request.target == RETRY_OF_ROUND ? round_parse(&change->match, &r->request.id, err) : STATUS_OK;
}

static void deinit(struct change *change)
{
    struct retrying *r = (struct retrying *)change;
    cJSON_Delete(r->body);
    retry_plan_deinit(&r->plan);
    health_reader_deinit(&r->reader);
    buffer_deinit(&r->rounds);
    buffer_deinit(&r->executions);
}

/* --- the plan --- */

static enum status make_plan(void *data, struct state_view *view, struct buffer *unused, struct error *err)
{
    struct retrying *r = data;
    (void)unused;
    retry_plan_deinit(&r->plan);
    enum status status = retry_plan_init(&r->plan, view, &r->request, err);
    uint64_t checked = 0;
    for (uint32_t i = 0; !status && i < r->plan.count; i++) {
        const struct retry_action *action = &r->plan.actions[i];
        if (action->document == NULL || action->serial == checked)
            continue;
        checked = action->serial;
        status = output_rights_check_config(r->change.api, r->change.caller, view, checked, err);
    }
    r->is_planned = status == STATUS_OK;
    return status;
}

static enum status begin_planning(struct retrying *r, struct error *err)
{
    struct change *change = &r->change;
    health_reader_deinit(&r->reader);
    if (!health_reader_init(&r->reader, change->api->config.registry, change->api->config.scheduler, change->now_ms,
                            &change->caller->scope))
        return error_no_memory(err);
    return change_scan(change, make_plan);
}

/* The config of a trigger needs the rights that its replay needs. */
static enum status check_rights(const struct retrying *r, struct error *err)
{
    const struct change *change = &r->change;
    enum status status = STATUS_OK;
    for (uint32_t i = 0; i < r->plan.count && !status; i++) {
        const struct retry_action *action = &r->plan.actions[i];
        if (action->document == NULL)
            continue;
        status = job_rights_check_replay(change->api, change->caller, action->document, action->document,
                                         buffer_bytes(&action->overrides), err);
        if (!status)
            status = team_check_author(change->api, &change->caller->scope, action->document, err);
    }
    return status;
}

/* --- the answer --- */

static void write_ids(struct json_writer *w, const char *key, const struct buffer *ids)
{
    char text[ID_TEXT_SIZE];
    json_key(w, key);
    json_array_begin(w);
    for (size_t at = 0; at < ids->size; at += sizeof(struct id)) {
        id_format(EXECUTION_ID_PREFIX, (const struct id *)(ids->data + at), text);
        json_string(w, text);
    }
    json_array_end(w);
}

/* After a repeated key, only the newest round is known. */
static enum status answer_retry(struct change *change, struct state_view *view, struct error *err)
{
    struct retrying *r = (struct retrying *)change;
    struct json_writer w = json_writer_on(change->out);
    (void)view;
    if (change->is_replay && r->rounds.size == 0 && !id_is_zero(&change->result.id))
        buffer_append(&r->rounds, &change->result.id, sizeof(struct id));
    if (r->rounds.failed || r->executions.failed)
        return error_no_memory(err);
    json_object_begin(&w);
    json_member_string(&w, "job_name", r->plan.job_name[0] != '\0' ? r->plan.job_name : NULL);
    round_write_id(&w, "round", EXECUTION_ID_PREFIX,
                   r->rounds.size == sizeof(struct id) ? (struct id *)r->rounds.data : NULL);
    write_ids(&w, "rounds", &r->rounds);
    write_ids(&w, "executions", &r->executions);
    json_member_int(&w, "calls", r->calls);
    json_key(&w, "call_keys");
    json_array_begin(&w);
    for (const char *key = NULL; (key = texts_next(texts_of(&r->plan.call_keys), key)) != NULL;)
        json_string(&w, key);
    json_array_end(&w);
    json_object_end(&w);
    plan_words_append(&r->plan.words, change->out);
    return STATUS_OK;
}

static bool ids_have(const struct buffer *ids, const struct id *id)
{
    return ids->size > 0 && memmem(ids->data, ids->size, id, sizeof *id) != NULL;
}

static void note_action(struct retrying *r, const struct retry_action *action)
{
    r->calls += action->calls;
    const bool has_round = action->kind == RETRY_RESUME || action->kind == RETRY_ATTEMPT;
    if (has_round && !ids_have(&r->rounds, &action->round))
        buffer_append(&r->rounds, &action->round, sizeof(struct id));
    if (action->kind == RETRY_ATTEMPT)
        buffer_append(&r->executions, &action->execution, sizeof(struct id));
    if (action->kind != RETRY_RUN || r->run_count == 0)
        return;
    buffer_append(&r->rounds, &r->runs[0], sizeof(struct id));
    buffer_append(&r->executions, r->runs, r->run_count * sizeof *r->runs);
}

/* --- the commands --- */

static bool list_has_node(const char *nodes, const char *node)
{
    const size_t size = strlen(node);
    for (const char *at = nodes, *end; (end = strchr(at, ' ')) != NULL; at = end + 1)
        if ((size_t)(end - at) == size && memcmp(at, node, size) == 0)
            return true;
    return false;
}

/* If none of the nodes is there, one run says so. */
static void name_homes(struct scheduler *scheduler, const struct retry_action *action, struct trigger_run *trigger)
{
    struct placement_node nodes[COMMAND_NODES_MAX];
    const uint32_t count = scheduler_homes(scheduler, action->serial, nodes);
    for (uint32_t i = 0; i < count; i++)
        if (action->nodes[0] == '\0' || list_has_node(action->nodes, nodes[i].name))
            memcpy(trigger->homes[trigger->home_count++].node, nodes[i].name, NODE_TEXT_SIZE);
    if (trigger->home_count == 0)
        memcpy(trigger->homes[trigger->home_count++].node, action->nodes, strcspn(action->nodes, " "));
}

static void encode_run(struct retrying *r, const struct retry_action *action)
{
    struct change *change = &r->change;
    struct scheduler *scheduler = change->api->config.scheduler;
    struct trigger_cause cause = action->cause;
    struct trigger_run trigger = {.job = action->job,
                                  .overrides = buffer_bytes(&action->overrides),
                                  .reason = scheduler_waits_for(scheduler, action->serial),
                                  .expected_version = action->version};
    if (action->is_on_all_nodes)
        name_homes(scheduler, action, &trigger);
    r->run_count = trigger.home_count > 0 ? trigger.home_count : 1;
    for (uint32_t i = 0; i < r->run_count; i++)
        r->runs[i] = trigger.homes[i].execution = scheduler_new_id(scheduler, change->now_ms);
    trigger.execution = r->runs[0];
    cause.params = buffer_bytes(&action->params);
    cause.only_hosts = buffer_bytes(&action->only_hosts);
    cause.outputs = buffer_bytes(&action->outputs);
    trigger_run_encode(&trigger, change->command);
    trigger_cause_encode(&cause, change->command);
    job_overrides_add_masked(change->api->config.registry, json_get_text(action->document, "executor"),
                             trigger.overrides, change->command);
}

static void describe_correction(struct retrying *r, const struct audit_target *target)
{
    struct buffer before, after;
    buffer_init(&before, API_ANSWER_MAX);
    buffer_init(&after, API_ANSWER_MAX);
    struct json_writer w = json_writer_on(&before);
    json_object_begin(&w);
    values_write(&w, "params", buffer_bytes(&r->plan.corrected));
    json_object_end(&w);
    w = json_writer_on(&after);
    json_tree(&w, r->body);
    change_audit_texts(&r->change, target, &before, &after);
    buffer_deinit(&before);
    buffer_deinit(&after);
}

static void describe(struct retrying *r)
{
    static const char *const types[] = {"problem", "job", "round"};
    static const char *const prefixes[] = {PROBLEM_ID_PREFIX, JOB_ID_PREFIX, EXECUTION_ID_PREFIX};
    const struct retry_request *request = &r->request;
    const struct audit_side asked = {r->body, r->body};
    const bool has_job = !id_is_zero(&r->plan.job);
    char id[ID_TEXT_SIZE];
    id_format(prefixes[request->target], request->target == RETRY_OF_JOB ? &r->plan.job : &request->id, id);
    const struct audit_target target = {types[request->target], id, has_job ? &r->plan.job : NULL,
                                        has_job ? r->plan.job_name : NULL};
    if (request->params != NULL)
        describe_correction(r, &target);
    else
        change_audit(&r->change, &target, NULL, r->body != NULL ? &asked : NULL);
}

static enum status build_retry(struct change *change, struct state_view *view, struct error *err)
{
    struct retrying *r = (struct retrying *)change;
    if (!r->is_planned)
        return begin_planning(r, err);
    const enum status status = r->next == 0 ? check_rights(r, err) : STATUS_OK;
    if (status)
        return status;
    if (change->is_dry_run) {
        for (uint32_t i = 0; i < r->plan.count; i++)
            note_action(r, &r->plan.actions[i]);
        return answer_retry(change, view, err);
    }
    const struct retry_action *action = &r->plan.actions[r->next];
    if (action->command.failed)
        return error_set(err, action->command.failed, "the change does not fit one entry of the log");
    if (action->kind == RETRY_RUN)
        encode_run(r, action);
    else
        buffer_append(change->command, action->command.data, action->command.size);
    change->is_partial = r->next + 1 < r->plan.count;
    if (r->done == 0) /* one audit entry for all commands */
        describe(r);
    return STATUS_OK;
}

static enum status judge_action(struct change *change, struct state_view *view, struct error *err)
{
    struct retrying *r = (struct retrying *)change;
    const struct retry_action *action = &r->plan.actions[r->next++];
    const bool has_calls = action->kind == RETRY_CALLS && change->result.status == STATUS_STALE &&
                           change->result.stale_count < action->calls;
    (void)view;
    if (change->result.status == STATUS_OK || has_calls) {
        r->done++;
        note_action(r, action);
        r->calls -= has_calls ? change->result.stale_count : 0;
    } else if (r->done == 0) {
        return change_check_result(change, err);
    } else {
        warnings_add(&r->plan.words.warnings, "work_left_out", "", "some work is left out: %s", change->type->refusal);
    }
    return r->next < r->plan.count ? change_defer(change, change_continue) : STATUS_OK;
}

#define RETRY                                                                                                          \
    .query = CHANGE_NAMES("dry_run"), .fields = CHANGE_NAMES("force", "include_lost", "all", "params", "comment"),     \
    .http_status = 200, .read = read_retry, .build = build_retry, .applied = judge_action, .answer = answer_retry,     \
    .refusal = "the job or its round has changed meanwhile; retry again", .size = sizeof(struct retrying),             \
    .deinit = deinit, .has_own_views = true

static const struct change_type of_problem = {RETRY, .action = "problem.retry", .variant = RETRY_OF_PROBLEM};
static const struct change_type of_job = {RETRY, .action = "job.retry", .variant = RETRY_OF_JOB};
static const struct change_type of_round = {RETRY, .action = "round.retry", .variant = RETRY_OF_ROUND};

const struct route retry_routes[] = {
    {METHOD_POST, "/api/v1/problems/:problem/retry", change_handle, ROLE_OPERATOR, &of_problem},
    {METHOD_POST, "/api/v1/jobs/:job/retry", change_handle, ROLE_OPERATOR, &of_job},
    {METHOD_POST, "/api/v1/rounds/:round/retry", change_handle, ROLE_OPERATOR, &of_round},
    {.pattern = NULL},
};
