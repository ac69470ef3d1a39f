/* POST /jobs:check. The node that gets the request walks over the places of the job. It checks those that it reaches,
 * and passes the job to each other node that reaches some. An inquiry ends only when all its checks have ended. */
#include <stdio.h>
#include <string.h>

#include "exec/attempt/check/sightings.h"
#include "lib/base/cleanup.h"
#include "lib/base/jobs/user_option.h"
#include "lib/base/json_get.h"
#include "lib/base/timer.h"
#include "node/api/jobs/edit.h"
#include "node/api/preflight/places.h"
#include "node/api/preflight/preflight.h"
#include "node/api/preflight/step_nodes.h"
#include "node/api/request/answer.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "state/consent/consent.h"
#include "state/homes/staying.h"
#include "state/nodes/match.h"

enum {
    OPEN_CHECKS_MAX = 128,
    PLACES_PER_TURN = 64,
    LISTED_MAX = 20,       /* places with each result */
    STARTS_MS = 10 * 1000, /* later, the remaining places count as unknown */
    PASSES_MAX = 5,        /* each waits for PROPOSE_DEADLINE_MS */
    INQUIRIES_MAX = TRIALS_MAX * COMMAND_NODES_MAX,
};

static const char *const result_names[CHECK_VERDICT_COUNT] = {
    [CHECK_OK] = "ok", [CHECK_CANNOT_START] = "cannot_start", [CHECK_UNKNOWN] = "unknown"};

/* A check, or a request to another node. */
struct question {
    struct inquiry *inquiry; /* NULL: it is not open */
    struct job_place place;
    int passes;
};

struct inquiry {
    struct inquiry *next;
    struct inquiries *owner;
    uint64_t number; /* given by the node that has the client */
    uint32_t flags;
    struct checked_job checked;

    struct http_token client;
    struct share_hold hold;
    struct buffer message;     /* for other nodes */
    struct buffer depends;     /* as in struct job_document */
    uint64_t asker, passed_id; /* in place of the client; 0: none */

    struct job_place cursor;
    bool is_walked;
    uint64_t starts_until_ms;
    struct question checks[OPEN_CHECKS_MAX], nodes[COMMAND_NODES_MAX];
    uint32_t open_count, node_count;

    int64_t counts[CHECK_VERDICT_COUNT];
    cJSON *listed[CHECK_VERDICT_COUNT];
};

struct inquiries {
    struct api *api;
    uv_timer_t timer;
    struct inquiry *first;
    uint32_t count;
};

static void on_timer(uv_timer_t *timer);

static void wake(struct inquiries *inquiries, uint64_t after_ms)
{
    timer_start(&inquiries->timer, on_timer, after_ms, 0);
}

/* --- results --- */

/* Takes `item`. Without memory, the response has only the count. */
static void list_place(struct inquiry *inquiry, uint32_t verdict, cJSON *item)
{
    if (inquiry->listed[verdict] == NULL)
        inquiry->listed[verdict] = cJSON_CreateArray();
    const bool is_full = cJSON_GetArraySize(inquiry->listed[verdict]) >= LISTED_MAX;
    if (is_full || !cJSON_AddItemToArray(inquiry->listed[verdict], item))
        cJSON_Delete(item);
}

static void add_result(struct inquiry *inquiry, const struct job_place *place, struct check_result result)
{
    const uint32_t verdict = result.verdict == CHECK_UNANSWERED ? CHECK_UNKNOWN : result.verdict;
    inquiry->counts[verdict]++;

    cJSON *item = cJSON_CreateObject();
    (void)cJSON_AddStringToObject(item, "kind", place->host != 0 ? "host" : "node");
    (void)cJSON_AddStringToObject(item, "name", place->name);
    (void)cJSON_AddStringToObject(item, "result", result_names[verdict]);
    if (verdict != CHECK_OK)
        (void)cJSON_AddStringToObject(item, "message", result.text);
    if (result.is_rewritable)
        (void)cJSON_AddTrueToObject(item, "rewritable");
    list_place(inquiry, verdict, item);
}

static void merge_results(struct inquiry *inquiry, const cJSON *response)
{
    for (uint32_t verdict = CHECK_OK; verdict <= CHECK_UNKNOWN; verdict++) {
        inquiry->counts[verdict] += json_get_int(json_get(response, "counts"), result_names[verdict], 0);
        const cJSON *item;
        cJSON_ArrayForEach(item, json_get(response, "places"))
            if (json_has_string(item, "result", result_names[verdict]))
                list_place(inquiry, verdict, cJSON_Duplicate(item, true));
    }
}

/* --- nodes that placement avoids, because another node has the consent (state/scheduler/demand.c) --- */

static enum status read_home(struct state_view *view, struct job_spec spec, struct job_home *ret, struct error *err)
{
    struct job_row saved;
    TRY(state_get_job(view, &spec.id, &saved, err));
    spec.serial = saved.serial;
    return state_get_home(view, &spec, ret, err);
}

/* NOT_FOUND: no node with the consent could take a run now. */
static enum status find_consenting_node(const struct inquiry *inquiry, struct state_view *view,
                                        const struct job_account *account, struct error *err)
{
    for (struct job_place place = {.host = 0};;) {
        struct node_row node;
        TRY(place_next(inquiry->owner->api, view, &inquiry->checked, &place, err));
        TRY(state_get_node(view, place.name, &node, err));
        const bool takes_runs = place.may_get_job && place.node[0] != '\0';
        if (takes_runs && node_lets_out(node.users, account))
            return STATUS_OK;
    }
}

static enum status mark_avoided_nodes(const struct inquiry *inquiry, int64_t *count, struct error *err)
{
    const struct api *api = inquiry->owner->api;
    const struct job_spec *spec = &inquiry->checked.spec;
    const bool has_choice = spec->placement != PLACEMENT_ALL && spec->placement != PLACEMENT_LEADER;
    const bool has_unknown_parent = (inquiry->flags & CHECK_FILES_MAY_APPEAR) != 0;
    if (!job_is_command_on_nodes(spec) || !has_choice || has_unknown_parent)
        return STATUS_OK;

    const struct job *job = inquiry->checked.job;
    const struct team *team = teams_find(&api->indexes.teams, job->name, job->tags);
    const struct job_account account = {json_get_text(job->config, user_option_of(spec->executor)),
                                        team != NULL ? team->user : "", spec->rules.has_left_sandbox != 0};
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    struct job_home home = {.node = ""};
    TRY(state_view_begin(cluster_state(api->config.cluster), &view, err));
    TRY(find_consenting_node(inquiry, &view, &account, err));
    TRY(or_absent(read_home(&view, *spec, &home, err)));
    if (home.node[0] == '\0' && spec->rules.first_home.size > 0)
        (void)snprintf(home.node, sizeof home.node, "%s", texts_next(spec->rules.first_home, NULL));

    cJSON *item;
    cJSON_ArrayForEach(item, inquiry->listed[CHECK_CANNOT_START]) {
        struct node_row node;
        TRY(state_get_node(&view, json_get_text(item, "name"), &node, err));
        bool gets_runs = strcmp(node.name, home.node) == 0;
        if (job_follows_parent(spec))
            TRY(step_may_follow_to(&view, buffer_bytes(&inquiry->depends), &node, &gets_runs, err));
        if (!gets_runs && node_lacks_consent(node.users, &account))
            *count += cJSON_AddTrueToObject(item, "avoided") != NULL;
    }
    return STATUS_OK;
}

/* --- nodes that a job never gets, because it stays at its home --- */

/* The checked spec comes from a document, so it lacks what apply adds. *ret "": the job does not stay on a known node.
 */
static enum status find_kept_home(const struct inquiry *inquiry, struct state_view *view, struct job_home *ret,
                                  struct error *err)
{
    struct job_spec spec = inquiry->checked.spec, saved;
    struct job_row row;
    const enum status status = state_get_job(view, &spec.id, &row, err);
    TRY(or_absent(status));
    if (status == STATUS_OK)
        TRY(state_get_spec(view, row.serial, &saved, err));
    spec.serial = status == STATUS_OK ? row.serial : 0;
    (void)snprintf(spec.rules.user, sizeof spec.rules.user, "%s",
                   json_get_text(inquiry->checked.job->config, user_option_of(spec.executor)));
    stay_follow_edit(status == STATUS_OK ? &saved : NULL, false, &spec);

    bool stays = false;
    TRY(state_job_stays(view, &spec, &stays, err));
    *ret = (struct job_home){.node = ""};
    return stays && !job_follows_parent(&spec) ? state_get_used_home(view, &spec, ret, err) : STATUS_OK;
}

static enum status mark_other_nodes(const struct inquiry *inquiry, struct job_home *ret, int64_t *count,
                                    struct error *err)
{
    struct cluster *cluster = inquiry->owner->api->config.cluster;

    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    TRY(state_view_begin(cluster_state(cluster), &view, err));
    TRY(find_kept_home(inquiry, &view, ret, err));

    cJSON *item;
    cJSON_ArrayForEach(item, inquiry->listed[CHECK_CANNOT_START])
        if (ret->node[0] != '\0' && !json_has_string(item, "name", ret->node))
            *count += cJSON_AddTrueToObject(item, "avoided") != NULL;
    return STATUS_OK;
}

/* --- the response --- */

static void respond(const struct inquiry *inquiry)
{
    int64_t avoided = 0;
    struct error ignored; /* a node without the mark counts against the job */
    struct job_home kept = {.node = ""};
    if (inquiry->asker == 0)
        (void)!mark_other_nodes(inquiry, &kept, &avoided, &ignored);
    if (inquiry->asker == 0 && kept.node[0] == '\0')
        (void)!mark_avoided_nodes(inquiry, &avoided, &ignored);

    const int64_t *counts = inquiry->counts;
    uint32_t worst = counts[CHECK_UNKNOWN] > 0 ? CHECK_UNKNOWN : CHECK_OK;
    if (counts[CHECK_CANNOT_START] > avoided || counts[worst] == 0)
        worst = CHECK_CANNOT_START;

    auto_buffer struct buffer body = {.limit = OUTPUT_PIECE_MAX};
    struct json_writer w = json_writer_on(&body);
    json_object_begin(&w);
    json_member_string(&w, "result", result_names[worst]);
    if (kept.node[0] != '\0')
        json_member_string(&w, "stays_on", kept.node);
    json_key(&w, "counts");
    json_object_begin(&w);
    for (uint32_t verdict = CHECK_OK; verdict <= CHECK_UNKNOWN; verdict++)
        json_member_int(&w, result_names[verdict], counts[verdict]);
    json_object_end(&w);

    json_key(&w, "places");
    json_array_begin(&w);
    for (uint32_t verdict = CHECK_OK; verdict <= CHECK_UNKNOWN; verdict++) {
        const cJSON *item;
        cJSON_ArrayForEach(item, inquiry->listed[verdict])
            json_tree(&w, item);
    }
    json_array_end(&w);
    json_object_end(&w);

    struct api *api = inquiry->owner->api;
    if (inquiry->asker != 0)
        cluster_answer_passed(api->config.cluster, inquiry->asker, inquiry->passed_id, buffer_bytes(&body));
    else
        answer_json_copied(api, inquiry->client, 200, &body, NULL);
}

/* --- questions --- */

static void close_question(struct question *question)
{
    question->inquiry->open_count--;
    wake(question->inquiry->owner, 0);
    question->inquiry = NULL;
}

static void on_checked(void *arg, const struct check_result *result)
{
    struct question *question = arg;
    struct inquiry *inquiry = question->inquiry;
    struct check_result judged = *result;
    sightings_judge(patrol_sightings(inquiry->owner->api->patrol), inquiry->checked.command_hash + question->place.host,
                    &judged);
    add_result(inquiry, &question->place, judged);
    close_question(question);
}

static void give_up(struct question *question, const char *why)
{
    const struct check_result result = check_result_make(CHECK_UNKNOWN, why);
    on_checked(question, &result);
}

static void pass(struct question *question);

/* The other node recognizes a repeated request, and goes on with its checks. */
static void on_passed(void *arg, uint64_t token, const struct outcome *outcome)
{
    struct question *question = arg;
    (void)token;
    if (outcome->status == STATUS_OUTCOME_UNKNOWN && question->passes < PASSES_MAX) {
        pass(question);
        return;
    }
    if (outcome->status != STATUS_OK) {
        give_up(question, outcome->message);
        return;
    }

    struct error err;
    auto_json cJSON *response = NULL;
    if (json_parse(outcome->output->piece.data, outcome->output->piece.size, &response, &err) != STATUS_OK) {
        give_up(question, err.message);
        return;
    }
    merge_results(question->inquiry, response);
    close_question(question);
}

static void pass(struct question *question)
{
    const struct inquiry *inquiry = question->inquiry;
    struct error err;
    question->passes++;
    if (cluster_pass(inquiry->owner->api->config.cluster, question->place.name, buffer_bytes(&inquiry->message),
                     (struct waiter){.done = on_passed, .arg = question}, &err) != STATUS_OK)
        give_up(question, err.message);
}

static void ask_node(struct inquiry *inquiry, const char node[NODE_TEXT_SIZE])
{
    for (uint32_t i = 0; i < inquiry->node_count; i++)
        if (strcmp(inquiry->nodes[i].place.name, node) == 0)
            return;
    if (inquiry->node_count == COMMAND_NODES_MAX)
        return;

    struct question *question = &inquiry->nodes[inquiry->node_count++];
    question->inquiry = inquiry;
    memcpy(question->place.name, node, NODE_TEXT_SIZE);
    inquiry->open_count++;
    pass(question);
}

static void check_here(struct inquiry *inquiry, const struct job_place *place)
{
    struct api *api = inquiry->owner->api;
    struct question *question = inquiry->checks;
    while (question->inquiry != NULL)
        question++;
    *question = (struct question){.inquiry = inquiry, .place = *place};
    inquiry->open_count++;
    if (place->host == 0)
        patrol_recheck(api->patrol, inquiry->checked.spec.name);

    struct error err;
    if (timer_now_ms(api->config.loop) > inquiry->starts_until_ms)
        give_up(question, "the checks on other hosts have used up the time");
    else if (place_check(api, &inquiry->checked, place, inquiry->flags, on_checked, question, &err) != STATUS_OK)
        give_up(question, err.message);
}

static enum status walk(struct inquiry *inquiry, struct error *err)
{
    struct api *api = inquiry->owner->api;
    struct job_place *place = &inquiry->cursor;
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    TRY(state_view_begin(cluster_state(api->config.cluster), &view, err));

    for (int i = 0; i < PLACES_PER_TURN; i++) {
        if (inquiry->open_count >= OPEN_CHECKS_MAX)
            return STATUS_OK;
        TRY(place_next(api, &view, &inquiry->checked, place, err));
        if (place->awaits_executor)
            add_result(
                inquiry, place,
                check_result_make(CHECK_UNKNOWN,
                                  "its plugin has ended, and the node is starting it again; see the node's log"));
        if (!place->may_get_job)
            continue;

        if (place_is_here(api, place))
            check_here(inquiry, place);
        else if (inquiry->asker == 0 && place->node[0] != '\0')
            ask_node(inquiry, place->node);
        else if (inquiry->asker == 0)
            add_result(inquiry, place,
                       check_result_make(CHECK_UNKNOWN,
                                         place->host != 0 ? "the host is not connected" : "the node is not reachable"));
    }
    wake(inquiry->owner, 1);
    return STATUS_OK;
}

/* --- inquiries --- */

static void inquiry_free(struct inquiry *inquiry)
{
    checked_job_deinit(&inquiry->checked);
    share_release(&inquiry->hold);
    buffer_deinit(&inquiry->message);
    buffer_deinit(&inquiry->depends);
    for (uint32_t verdict = 0; verdict <= CHECK_UNKNOWN; verdict++)
        cJSON_Delete(inquiry->listed[verdict]);
    free(inquiry);
}

static void on_timer(uv_timer_t *timer)
{
    struct inquiries *inquiries = timer->data;
    for (struct inquiry **link = &inquiries->first; *link != NULL;) {
        struct inquiry *inquiry = *link;
        if (!inquiry->is_walked) {
            struct error err;
            const enum status status = walk(inquiry, &err);
            inquiry->is_walked = status != STATUS_OK;
            if (or_absent(status) != STATUS_OK)
                add_result(inquiry, &inquiry->cursor, check_result_make(CHECK_UNKNOWN, err.message));
        }
        if (!inquiry->is_walked || inquiry->open_count > 0) {
            link = &inquiry->next;
            continue;
        }

        *link = inquiry->next;
        inquiries->count--;
        respond(inquiry);
        inquiry_free(inquiry);
    }
}

static enum status read_message(struct inquiry *inquiry, struct bytes message, struct error *err)
{
    struct reader reader = reader_of(message.data, message.size);
    (void)take_u8(&reader);
    inquiry->number = take_u64(&reader);
    inquiry->flags = take_u32(&reader);
    const struct bytes row = take_blob(&reader);
    const struct bytes document = take_blob(&reader);
    if (reader.failed)
        return error_set(err, STATUS_MALFORMED, "the request for a check is damaged");
    return checked_job_init(&inquiry->checked, 0, row, document, err);
}

static void begin(struct inquiries *inquiries, struct inquiry *inquiry)
{
    inquiry->owner = inquiries;
    inquiry->starts_until_ms = timer_now_ms(inquiries->api->config.loop) + STARTS_MS;
    inquiry->next = inquiries->first;
    inquiries->first = inquiry;
    inquiries->count++;
    wake(inquiries, 0);
}

/* Without a response, the wait of the other node ends by itself. */
void inquiry_serve(struct api *api, uint64_t node, uint64_t id, struct bytes message)
{
    struct inquiry *inquiry = calloc(1, sizeof *inquiry);
    if (inquiry == NULL)
        return;
    inquiry->asker = node;
    inquiry->passed_id = id;

    struct error ignored;
    bool is_new = read_message(inquiry, message, &ignored) == STATUS_OK;
    for (struct inquiry *other = api->inquiries->first; other != NULL && is_new; other = other->next) {
        is_new = other->asker != node || other->number != inquiry->number;
        if (!is_new)
            other->passed_id = id;
    }

    if (is_new && api->inquiries->count < INQUIRIES_MAX)
        begin(api->inquiries, inquiry);
    else
        inquiry_free(inquiry);
}

struct inquiries *inquiries_new(struct api *api)
{
    struct inquiries *inquiries = calloc(1, sizeof *inquiries);
    if (inquiries == NULL)
        return NULL;

    inquiries->api = api;
    (void)uv_timer_init(api->config.loop, &inquiries->timer);
    inquiries->timer.data = inquiries;
    return inquiries;
}

void inquiries_close(struct inquiries *inquiries)
{
    uv_close((uv_handle_t *)&inquiries->timer, NULL);
}

void inquiries_free(struct inquiries *inquiries)
{
    while (inquiries->first != NULL) {
        struct inquiry *inquiry = inquiries->first;
        inquiries->first = inquiry->next;
        inquiry_free(inquiry);
    }
    free(inquiries);
}

/* --- the route --- */

struct check_request {
    struct edit edit;
    bool is_incomplete;
    struct inquiry *inquiry; /* until it begins */
};

static enum status prepare(struct inquiry *inquiry, const struct edit *edit, const struct job_document *job,
                           struct error *err)
{
    const bool is_incomplete = ((const struct check_request *)edit)->is_incomplete;
    auto_buffer struct buffer row = {.limit = ENTRY_SIZE_MAX};
    struct job_spec spec = job->spec;
    spec.id = edit->job;
    job_spec_encode(&spec, &row);

    struct buffer *message = &inquiry->message;
    buffer_init(message, ENTRY_SIZE_MAX);
    put_u8(message, INQUIRY_MARK);
    put_u64(message, ++edit->change.api->check_count);
    put_u32(message, CHECK_EXPLICIT | (is_incomplete ? CHECK_FILES_MAY_APPEAR : 0));
    put_blob(message, row.data, row.size);
    put_blob(message, job->text.data, job->text.size);
    buffer_init(&inquiry->depends, ENTRY_SIZE_MAX);
    buffer_append(&inquiry->depends, job->depends.data, job->depends.size);
    if (row.failed || message->failed || inquiry->depends.failed)
        return error_no_memory(err);

    inquiry->client = edit->change.operation->token;
    TRY(read_message(inquiry, buffer_bytes(message), err));
    return share_take(edit->change.api, edit->change.caller, SHARE_TESTS, 1, &inquiry->hold, err);
}

/* The inquiry responds to the client. */
static void on_audited(struct operation *operation, const struct outcome *outcome)
{
    struct check_request *check = operation->data;
    (void)outcome;
    begin(operation->api->inquiries, check->inquiry);
    check->inquiry = NULL;
    operation_end(operation);
}

/* A check looks at files and connects to targets, so the audit log names who asked. */
static void audit(struct change *change)
{
    const struct edit *edit = edit_of(change);
    const struct job_change audited = edit_audited(edit, edit->name);
    change->audit = job_audit_shown(&audited);
    audit_note(change->operation, &change->audit, &(struct outcome){.status = STATUS_OK, .message = ""}, on_audited);
}

static void deinit_check(struct change *change)
{
    struct check_request *check = (struct check_request *)change;
    if (check->inquiry != NULL)
        inquiry_free(check->inquiry);
    edit_deinit(change);
}

static enum status start_inquiry(struct edit *edit, const struct job_current *present, const struct job_document *job,
                                 struct error *err)
{
    (void)present;
    struct inquiry *inquiry = calloc(1, sizeof *inquiry);
    if (inquiry == NULL)
        return error_no_memory(err);

    const enum status status = prepare(inquiry, edit, job, err);
    if (status != STATUS_OK) {
        inquiry_free(inquiry);
        return status;
    }
    ((struct check_request *)edit)->inquiry = inquiry;
    return change_defer(&edit->change, audit);
}

static enum status read_check(struct change *change, const struct http_request *request, struct error *err)
{
    struct check_request *check = (struct check_request *)change;
    enum status status = STATUS_OK;
    (void)query_bool(request, "incomplete", &check->is_incomplete, &status, err);
    TRY(status);

    check->edit.instead = start_inquiry;
    return edit_read_unsaved(change, request, err);
}

static const struct change_type check_type = {
    EDIT_TYPE_UNSAVED,      .size = sizeof(struct check_request),
    .action = "job.check",  .query = CHANGE_NAMES("job", "incomplete"),
    .http_status = 200,     .read = read_check,
    .deinit = deinit_check, .has_no_key = true,
};

const struct route check_routes[] = {
    {METHOD_POST, "/api/v1/jobs:check", change_handle, ROLE_EDITOR | ROUTE_DIRECT, &check_type},
    {.pattern = NULL},
};
