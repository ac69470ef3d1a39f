/* Gives the orders of an adoption or a release: one command for a job and up to HOST_BATCH_MAX hosts, each with a row
 * in the audit log. A new job is created by a request of this node to itself, so it passes the checks of any job. */
#include "node/api/cron/cron_internal.h"

#include <string.h>

#include "node/api/request/answer.h"
#include "node/api/request/consistent_read.h"
#include "node/api/request/scan.h"

void cron_add_orders(struct cron_request *r, struct cron_order order, enum line_status last)
{
    const size_t count = ITEM_COUNT(r->lines, struct line);
    struct ordered_line ordered = {.path = 0};
    for (size_t i = 0; i < count; i++) {
        const struct line *line = &ITEMS(r->lines, struct line)[i];
        const char *path = cron_text_at(&r->line_texts, line->path);
        if (line->status <= last) {
            if (order.count++ == 0)
                order.first = (uint32_t)ITEM_COUNT(r->order_lines, struct ordered_line);
            if (strcmp(path, cron_text_at(&r->order_texts, ordered.path)) != 0)
                ordered.path = cron_keep_text(&r->order_texts, path);
            ordered.host = line->host->serial;
            ordered.name = line->host->name;
            ordered.number = line->number;
            memcpy(ordered.digest, line->digest, sizeof ordered.digest);
            buffer_append(&r->order_lines, &ordered, sizeof ordered);
        }
        if (order.count == HOST_BATCH_MAX || (order.count > 0 && i + 1 == count)) {
            buffer_append(&r->orders, &order, sizeof order);
            order.count = 0;
        }
    }
}

static struct cron_order *present_order(const struct cron_request *r)
{
    const bool has_one = r->order_at < ITEM_COUNT(r->orders, struct cron_order);
    return has_one ? &ITEMS(r->orders, struct cron_order)[r->order_at] : NULL;
}

static void give_orders(struct operation *operation);

/* --- a new job --- */

/* Its orders follow each other. `job` NULL: they are left out. */
static void take_job(struct cron_request *r, const struct id *job)
{
    const uint32_t first = r->order_at, document = present_order(r)->document;
    for (struct cron_order *order; (order = present_order(r)) != NULL && order->document == document; r->order_at++)
        if (job != NULL)
            order->job = *job;
    if (job != NULL)
        r->order_at = first;
}

static const char *text_of(const cJSON *object, const char *name)
{
    const char *text = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(object, name));
    return text != NULL ? text : "";
}

/* A job that the cluster refuses does not hold up the others. */
static void on_created(void *arg, const struct http_response *response)
{
    struct operation *operation = arg;
    struct cron_request *r = operation->data;
    struct refused_job refused = {.entry = present_order(r)->entry};
    struct error ignored; /* then the answer has no members */
    cJSON *answer = NULL;
    struct id job;
    r->is_creating = false;
    if (json_parse(response->body.data, response->body.size, &answer, &ignored) != STATUS_OK)
        answer = NULL;
    if (id_parse(JOB_ID_PREFIX, text_of(answer, "id"), strlen(text_of(answer, "id")), &job)) {
        take_job(r, &job);
    } else if (response->status >= 500 || response->status == 401) {
        (void)error_set(&r->failure, response->status == 401 ? STATUS_UNAUTHENTICATED : STATUS_OUTCOME_UNKNOWN,
                        "%s; the request can be repeated", text_of(answer, "detail")); /* give_orders sends it */
    } else {
        const char *detail = text_of(answer, "detail");
        memcpy(refused.text, detail, utf8_cut(detail, strlen(detail), sizeof refused.text - 1));
        buffer_append(&r->refused_jobs, &refused, sizeof refused);
        take_job(r, NULL);
    }
    cJSON_Delete(answer);
    operation_yield(operation, give_orders);
}

static void create_job(struct operation *operation, const char *document)
{
    static const char path[] = "/api/v1/jobs";
    struct cron_request *r = operation->data;
    r->is_creating = subrequest_expect(&r->api->subrequests, on_created, operation, &r->creation);
    if (!r->is_creating) {
        operation_retry_later(operation, give_orders);
        return;
    }
    struct http_request request = {.method = METHOD_POST,
                                   .token = r->creation,
                                   .peer = r->has_peer ? r->peer : NULL,
                                   .path = {path, sizeof path - 1},
                                   .query = {"", 0},
                                   .body = {document, strlen(document)}};
    memcpy(request.request_id, operation->request_id, sizeof request.request_id);
    api_ask(r->api, &operation->caller, &request);
}

/* --- commands --- */

static struct audit_entry describe(const struct cron_request *r, const struct cron_order *order)
{
    char job[ID_TEXT_SIZE], entry[ID_TEXT_SIZE];
    struct buffer text;
    struct json_writer w = json_writer_on(&text);
    buffer_init(&text, ENTRY_SIZE_MAX);
    id_format(JOB_ID_PREFIX, &order->job, job);
    id_format(CRON_ENTRY_PREFIX, &order->entry, entry);
    json_object_begin(&w);
    if (!id_is_zero(&order->entry))
        json_member_string(&w, "entry", entry);
    json_key(&w, "hosts");
    json_array_begin(&w);
    for (uint32_t i = 0; i < order->count; i++)
        json_string(&w,
                    cron_text_at(&r->host_names, ITEMS(r->order_lines, struct ordered_line)[order->first + i].name));
    if (order->count == 0)
        json_string(&w, "*");
    json_array_end(&w);
    json_object_end(&w);
    const struct audit_target target = {.type = "job", .id = job, .name = cron_text_at(&r->order_texts, order->name)};
    const struct audit_entry row = audit_describe_new(r->api, r->route->action, &target, buffer_bytes(&text));
    buffer_deinit(&text);
    return row;
}

static void propose(struct operation *operation, const struct cron_order *order)
{
    const struct cron_request *r = operation->data;
    struct buffer *command = api_scratch(r->api, ENTRY_SIZE_MAX);
    struct error err;
    r->route->encode(r, order, command);
    operation->origin.audit = describe(r, order);
    if (command->failed != STATUS_OK)
        operation_refuse_as(operation, STATUS_NO_MEMORY, "out of memory");
    else if (operation_propose(operation, PROPOSE_CLIENT, buffer_bytes(command), &err) != STATUS_OK)
        operation_refuse(operation, &err);
}

/* Other refusals mean that a host or a job has changed meanwhile, which the status of the line shows. */
void cron_on_ordered(struct operation *operation, const struct outcome *outcome)
{
    struct cron_request *r = operation->data;
    r->order_at++;
    if (outcome->status != STATUS_OK)
        operation_refuse_as(operation, outcome->status, outcome->message);
    else if (outcome->result.status == STATUS_TOO_MANY)
        operation_refuse_as(operation, STATUS_TOO_MANY,
                            "the hosts or the cluster have as many copies as they can have");
    else
        give_orders(operation);
}

static void send_answer(struct operation *operation)
{
    struct cron_request *r = operation->data;
    answer_json(operation->api, operation->token, 200, &r->out, NULL);
    operation_end(operation);
}

static void give_orders(struct operation *operation)
{
    struct cron_request *r = operation->data;
    const struct cron_order *order = present_order(r);
    r->has_ordered = order == NULL;
    if (r->failure.code != STATUS_OK)
        operation_refuse(operation, &r->failure);
    else if (order == NULL)
        (r->route->reads_again ? cron_read : send_answer)(operation);
    else if (id_is_zero(&order->job))
        create_job(operation, cron_text_at(&r->order_texts, order->document));
    else
        propose(operation, order);
}

static void on_read(struct operation *operation, enum status status, const struct error *err)
{
    const struct cron_request *r = operation->data;
    if (status != STATUS_OK)
        operation_refuse(operation, err);
    else if (r->orders.size == 0 || r->has_ordered)
        send_answer(operation);
    else
        give_orders(operation);
}

void cron_read(struct operation *operation)
{
    scan_for(operation, cron_work_read, on_read);
}
