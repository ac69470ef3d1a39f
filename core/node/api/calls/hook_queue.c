/* POST /hook/{key}. An event becomes a request to POST /jobs/:job/calls, with its delivery id as the Idempotency-Key.
 *
 * GitHub and Gitea never redeliver by themselves, so an event waits here while the cluster elects a leader. The queue
 * keeps the order of arrival. An event is judged only after a read index that began after its arrival, so that a
 * renewed URL and a changed secret count on each node at once. A node that is shutting down still takes events,
 * because senders know no other node. */
#include "node/api/calls/hook_queue.h"

#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/base/timer.h"
#include "node/api/calls/hook_reports.h"
#include "node/api/request/answer.h"
#include "node/api/request/consistent_read.h"
#include "node/api/request/refusals.h"
#include "node/api/request/route.h"

enum {
    PATIENCE_MS = 8000, /* GitHub waits 10 s. An event is also stored if its sender has hung up. */
    RETRY_MS = 100,
    WAITING_MAX = 4096,
    WAITING_BYTES_MAX = 256 << 20,
    STORING_MAX = SUBREQUESTS_MAX / 8, /* Imports and plans need subrequests too. */
    LANES = 1024,                      /* Jobs that share a lane only wait for each other. */
};

enum stage { STAGE_ARRIVED, STAGE_JUDGED, STAGE_STORING, STAGE_ANSWERED };

struct delivery {
    struct delivery *next;
    struct hook_queue *queue;
    struct kept_request *kept;
    const struct http_request *request; /* borrowed from `kept` */
    enum stage stage;
    uint64_t number; /* in the order of arrival, from 1 */
    uint64_t until_ms, retry_ms;
    uint64_t term; /* in which its call was proposed */
    bool is_screened;
    struct hook_verdict verdict;
};

struct hook_queue {
    struct api *api;
    struct delivery *first, **tail;
    uint32_t count, storing;
    size_t bytes;
    uint64_t arrived, confirmed; /* numbers of deliveries */
    bool is_reading;
    uint64_t read_retry_ms;
    struct error read_error; /* of the newest read index; its code is OK after a success */
    uv_idle_t idle;
    uv_timer_t timer;
    struct hook_reports reports;
};

static void on_idle(uv_idle_t *idle);

static void wake(struct hook_queue *queue)
{
    if (!uv_is_closing((uv_handle_t *)&queue->idle))
        (void)uv_idle_start(&queue->idle, on_idle); /* cannot fail with a callback */
}

static uint64_t now_ms(const struct hook_queue *queue)
{
    return timer_now_ms(queue->timer.loop);
}

/* --- results --- */

/* add.c counts the accepted events, because it knows which of them are repeated. */
static void note_result(struct hook_queue *queue, const struct hook_verdict *verdict, enum status status,
                        const char *cause)
{
    const enum hook_result result = status == STATUS_CANCELLED ? HOOK_IGNORED : HOOK_REFUSED;
    if (status != STATUS_OK)
        hook_events_add(queue->api, result);
    if (verdict->serial == 0)
        return;

    if (status != STATUS_OK)
        hook_events_log(queue->api, result, verdict->job, cause);
    if (!verdict->is_unwanted)
        hook_reports_note(&queue->reports, verdict, status, cause);
}

void hook_queue_note_refused(struct hook_queue *queue, const struct http_request *request, bool has_body,
                             const char *cause)
{
    static const char path[] = "/hook/";
    const bool is_for_hook = request->path.size >= sizeof path && memcmp(request->path.data, path, strlen(path)) == 0;
    if (request->method != METHOD_POST || !is_for_hook)
        return;

    struct hook_verdict verdict = {.serial = 0};
    struct error err;
    const enum status status = hook_judge(queue->api, request, has_body, &verdict, &err);
    if (status == STATUS_OK)
        note_result(queue, &verdict, STATUS_NOT_READY, cause);
    else
        note_result(queue, &verdict, status, err.message);
    hook_call_deinit(&verdict.call);
}

static void refuse_unjudged(struct hook_queue *queue, const struct http_request *request, enum status code,
                            const char *cause)
{
    hook_queue_note_refused(queue, request, request->body.size <= HOOK_BODY_MAX, cause);
    answer_problem(queue->api, request->token, request->request_id, code, cause, NULL);
}

/* The response is a success, because senders disable a hook that fails often. */
static void answer_ignored(const struct delivery *delivery, const char *reason)
{
    struct buffer body = {.limit = API_ANSWER_MAX};
    struct json_writer w = json_writer_on(&body);
    json_object_begin(&w);
    json_member_string(&w, "ignored", reason);
    if (delivery->verdict.call.challenge != NULL)
        json_member_string(&w, "challenge", delivery->verdict.call.challenge->valuestring);
    json_object_end(&w);
    answer_json(delivery->queue->api, delivery->request->token, 200, &body, NULL);
}

/* --- the current state --- */

static void on_read_index(void *arg, uint64_t number, const struct outcome *outcome)
{
    struct hook_queue *queue = arg;
    queue->is_reading = false;
    if (outcome->status == STATUS_OK) {
        queue->read_error.code = STATUS_OK;
        queue->confirmed = number;
    } else {
        (void)error_set(&queue->read_error, outcome->status, "%s", outcome->message); /* await_leader sends it */
        queue->read_retry_ms = now_ms(queue) + RETRY_MS;
    }
    wake(queue);
}

static void read_index(struct hook_queue *queue)
{
    const bool may_read = !queue->is_reading && now_ms(queue) >= queue->read_retry_ms;
    if (queue->confirmed == queue->arrived || !may_read)
        return;

    const struct waiter waiter = {on_read_index, queue, queue->arrived};
    const enum status status = cluster_read_index(queue->api->config.cluster, waiter, &queue->read_error);
    queue->is_reading = status == STATUS_OK;
}

/* Only requests to a URL that this node knows may fill the queue while there is no leader. */
static void await_leader(struct delivery *delivery)
{
    struct hook_queue *queue = delivery->queue;
    if (queue->read_error.code == STATUS_OK)
        return;

    if (!delivery->is_screened && !queue->is_reading) {
        struct hook_verdict verdict = {.serial = 0};
        struct error ignored;
        if (hook_judge(queue->api, delivery->request, false, &verdict, &ignored) == STATUS_NOT_FOUND)
            delivery->until_ms = 0;
        hook_call_deinit(&verdict.call);
        delivery->is_screened = true;
    }
    if (now_ms(queue) < delivery->until_ms)
        return;

    refuse_unjudged(queue, delivery->request, queue->read_error.code, queue->read_error.message);
    delivery->stage = STAGE_ANSWERED;
}

static void judge(struct delivery *delivery)
{
    struct api *api = delivery->queue->api;
    const struct http_request *request = delivery->request;
    struct error err;
    const enum status status = hook_judge(api, request, true, &delivery->verdict, &err);
    delivery->stage = status == STATUS_OK ? STAGE_JUDGED : STAGE_ANSWERED;
    if (status == STATUS_OK)
        return;

    note_result(delivery->queue, &delivery->verdict, status, err.message);
    api->caller = delivery->verdict.caller; /* for the log of refusals, as is the next line */
    api->asked = request;
    if (status == STATUS_CANCELLED)
        answer_ignored(delivery, err.message);
    else if (status == STATUS_NOT_READY)
        answer_problem(api, request->token, request->request_id, status,
                       "the secret of this hook cannot be read; the log of the node has the cause", NULL);
    else
        answer_error(api, request->token, request->request_id, &err);
    api->asked = NULL;
}

/* --- the call --- */

static bool may_store_again(const struct delivery *delivery, const cJSON *problem)
{
    static const enum status passing[] = {STATUS_NO_LEADER, STATUS_NO_QUORUM, STATUS_NOT_READY, STATUS_OVERLOADED,
                                          STATUS_IDEMPOTENCY_KEY_IN_USE};
    if (now_ms(delivery->queue) >= delivery->until_ms)
        return false;
    for (size_t i = 0; i < sizeof passing / sizeof *passing; i++)
        if (json_has_string(problem, "code", status_name(passing[i])))
            return true;

    /* The first write may have taken effect, and only a delivery id keeps the second from doubling the call. */
    return json_has_string(problem, "code", status_name(STATUS_OUTCOME_UNKNOWN)) &&
           delivery->verdict.call.id_hash[0] != '\0';
}

static void on_stored(void *arg, const struct http_response *response)
{
    struct delivery *delivery = arg;
    struct hook_queue *queue = delivery->queue;
    queue->storing--;
    wake(queue);

    const bool is_refused = response->status >= 400;
    auto_json cJSON *problem = NULL;
    if (is_refused)
        problem = cJSON_ParseWithLength(response->body.data, response->body.size);
    if (is_refused && may_store_again(delivery, problem)) {
        delivery->stage = STAGE_JUDGED;
        delivery->retry_ms = now_ms(queue) + RETRY_MS;
        return;
    }

    char cause[ERROR_FIELD_SIZE + ERROR_MESSAGE_SIZE];
    const char *field = json_get_text(cJSON_GetArrayItem(json_get(problem, "errors"), 0), "field");
    (void)snprintf(cause, sizeof cause, "%s%s%s", field, field[0] != '\0' ? ": " : "",
                   json_get_text(problem, "detail"));
    note_result(queue, &delivery->verdict, is_refused ? STATUS_INVALID : STATUS_OK, cause);

    struct http_response copy = *response;
    copy.body_owned = NULL;
    delivery->stage = STAGE_ANSWERED;
    http_respond(queue->api->server, delivery->request->token, &copy);
}

static void store(struct delivery *delivery, uint64_t term)
{
    static const char name[] = "Idempotency-Key";
    struct hook_queue *queue = delivery->queue;
    struct http_request asked = *delivery->request;
    if (queue->storing == STORING_MAX || now_ms(queue) < delivery->retry_ms)
        return;
    if (!subrequest_expect(&queue->api->subrequests, on_stored, delivery, &asked.token))
        return;

    const struct hook_verdict *verdict = &delivery->verdict;
    const struct http_header header = {{name, strlen(name)}, {verdict->call.id_hash, strlen(verdict->call.id_hash)}};
    char path[sizeof "/api/v1/jobs//calls" + ID_TEXT_SIZE];
    asked.path = (struct bytes){path, (size_t)snprintf(path, sizeof path, "/api/v1/jobs/%s/calls", verdict->job)};
    asked.query = (struct bytes){NULL, 0};
    asked.headers = &header;
    asked.header_count = header.value.size > 0;
    asked.body = buffer_bytes(&verdict->call.body);

    delivery->stage = STAGE_STORING;
    delivery->term = term;
    queue->storing++;
    queue->api->is_confirmed = true;
    api_ask(queue->api, &verdict->caller, &asked);
    queue->api->is_confirmed = false;
}

/* --- the queue --- */

/* One leader appends calls in the order of their proposals. A call that went to an earlier leader may have to be
 * proposed again, so the later events of its job wait for its result. */
static void advance(struct delivery *delivery, uint64_t term, bool is_blocked[LANES])
{
    if (delivery->number > delivery->queue->confirmed) {
        await_leader(delivery);
        return;
    }
    if (delivery->stage == STAGE_ARRIVED)
        judge(delivery);

    const size_t lane = delivery->verdict.serial % LANES;
    if (delivery->stage == STAGE_JUDGED && !is_blocked[lane])
        store(delivery, term);
    const bool is_in_doubt = delivery->stage == STAGE_STORING && delivery->term != term;
    if (delivery->stage == STAGE_JUDGED || is_in_doubt)
        is_blocked[lane] |= delivery->verdict.is_in_order;
}

static void remove_delivery(struct hook_queue *queue, struct delivery **link)
{
    struct delivery *delivery = *link;
    *link = delivery->next;
    if (*link == NULL)
        queue->tail = link;
    queue->count--;
    queue->bytes -= delivery->request->body.size;

    hook_call_deinit(&delivery->verdict.call);
    kept_request_free(delivery->kept);
    free(delivery);
}

static void on_timer(uv_timer_t *timer)
{
    wake(timer->data);
}

static void on_idle(uv_idle_t *idle)
{
    struct hook_queue *queue = idle->data;
    const char *before = turn_switch("POST /hook/:key");
    const struct turn_slice slice = turn_slice_begin();
    (void)uv_idle_stop(idle); /* always 0 */
    read_index(queue);

    bool is_blocked[LANES] = {false};
    struct cluster_status cluster;
    cluster_status_get(queue->api->config.cluster, &cluster);
    for (struct delivery **link = &queue->first; *link != NULL;) {
        struct delivery *delivery = *link;
        const enum stage stage = delivery->stage;
        advance(delivery, cluster.term, is_blocked);
        const bool has_moved = delivery->stage != stage;
        if (delivery->stage == STAGE_ANSWERED)
            remove_delivery(queue, link);
        else
            link = &delivery->next;
        if (has_moved && turn_slice_is_over(slice)) {
            wake(queue);
            break;
        }
    }

    if (queue->first != NULL)
        timer_start(&queue->timer, on_timer, RETRY_MS, 0);
    turn_switch(before);
}

static enum status enqueue(struct hook_queue *queue, const struct http_request *request, struct error *err)
{
    if (request->body.size > HOOK_BODY_MAX)
        return error_set(err, STATUS_TOO_LARGE, "a hook takes at most %d bytes", HOOK_BODY_MAX);
    if (queue->count == WAITING_MAX || queue->bytes + request->body.size > WAITING_BYTES_MAX)
        return error_set(err, STATUS_OVERLOADED, "too many events wait on this node");

    struct delivery *delivery = calloc(1, sizeof *delivery);
    if (delivery == NULL)
        return error_no_memory(err);
    delivery->kept = kept_request_new(request, &delivery->request);
    if (delivery->kept == NULL) {
        free(delivery);
        return error_no_memory(err);
    }

    delivery->queue = queue;
    delivery->number = ++queue->arrived;
    delivery->until_ms = now_ms(queue) + PATIENCE_MS;
    *queue->tail = delivery;
    queue->tail = &delivery->next;
    queue->count++;
    queue->bytes += request->body.size;
    wake(queue);
    return STATUS_OK;
}

static void handle_hook(void *arg, const struct http_request *request, const struct route_match *match)
{
    struct api *api = arg;
    struct error err;
    (void)match;
    const enum status status = enqueue(api->hooks, request, &err);
    if (status != STATUS_OK)
        refuse_unjudged(api->hooks, request, status, err.message);
}

/* --- life --- */

struct hook_queue *hook_queue_new(struct api *api)
{
    struct hook_queue *queue = calloc(1, sizeof *queue);
    if (queue == NULL)
        return NULL;

    queue->api = api;
    queue->tail = &queue->first;
    (void)uv_idle_init(api->config.loop, &queue->idle);   /* cannot fail */
    (void)uv_timer_init(api->config.loop, &queue->timer); /* cannot fail */
    queue->idle.data = queue->timer.data = queue;
    hook_reports_init(&queue->reports, api);
    return queue;
}

void hook_queue_drain(struct hook_queue *queue)
{
    if (!uv_is_closing((uv_handle_t *)&queue->idle))
        hook_reports_flush(&queue->reports);
}

void hook_queue_close(struct hook_queue *queue)
{
    if (uv_is_closing((uv_handle_t *)&queue->idle))
        return;

    uv_close((uv_handle_t *)&queue->idle, NULL);
    uv_close((uv_handle_t *)&queue->timer, NULL);
    hook_reports_close(&queue->reports);
}

void hook_queue_free(struct hook_queue *queue)
{
    while (queue->first != NULL)
        remove_delivery(queue, &queue->first);
    hook_reports_deinit(&queue->reports);
    free(queue);
}

const struct route hook_routes[] = {
    {METHOD_POST, "/hook/:key", handle_hook, ROUTE_SECRET_PATH, NULL},
    {.pattern = NULL},
};
