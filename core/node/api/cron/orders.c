/* Gives the orders of an adoption or a release: one command for a job and up to HOST_BATCH_MAX hosts, each with a row
 * in the audit log. A new job is created by a request of this node to itself, so it passes the checks of any job. */
#include "node/api/cron/cron_internal.h"

#include <string.h>

#include "lib/base/json_get.h"
#include "node/api/request/consistent_read.h"
#include "node/api/request/route.h"

struct ordering {
    struct change change;
    struct cron_request request;
    bool has_read;
    uint32_t order_at;
    bool is_creating; /* `creation` is in use */
    struct http_token creation;
    struct error failure; /* of the creation */
};

/* NULL: all are given. */
static struct cron_order *present_order(const struct ordering *o)
{
    const bool has_one = o->order_at < ITEM_COUNT(o->request.orders, struct cron_order);
    return has_one ? &ITEMS(o->request.orders, struct cron_order)[o->order_at] : NULL;
}

static void give_next_order(struct operation *operation)
{
    change_continue(operation->data);
}

/* --- a new job --- */

/* Its orders follow each other. `job` NULL: they are left out. */
static void take_job(struct ordering *o, const struct id *job)
{
    const uint32_t first = o->order_at, document = present_order(o)->document;
    for (struct cron_order *order; (order = present_order(o)) != NULL && order->document == document; o->order_at++)
        if (job != NULL)
            order->job = *job;
    if (job != NULL)
        o->order_at = first;
}

/* A job that the cluster refuses does not hold up the others. */
static void on_created(void *arg, const struct http_response *response)
{
    struct ordering *o = arg;
    struct refused_job refused = {.entry = present_order(o)->entry};
    struct error ignored; /* then the answer has no members */
    cJSON *answer = NULL;
    struct id job;
    o->is_creating = false;
    if (json_parse(response->body.data, response->body.size, &answer, &ignored) != STATUS_OK)
        answer = NULL;
    if (id_parse(JOB_ID_PREFIX, json_get_text(answer, "id"), strlen(json_get_text(answer, "id")), &job)) {
        take_job(o, &job);
    } else if (response->status >= 500 || response->status == 401) {
        (void)error_set(&o->failure, response->status == 401 ? STATUS_UNAUTHENTICATED : STATUS_OUTCOME_UNKNOWN,
                        "%s; the request can be repeated",
                        json_get_text(answer, "detail")); /* build_order returns it */
    } else {
        const char *detail = json_get_text(answer, "detail");
        memcpy(refused.text, detail, utf8_cut(detail, strlen(detail), sizeof refused.text - 1));
        buffer_append(&o->request.refused_jobs, &refused, sizeof refused);
        take_job(o, NULL);
    }
    cJSON_Delete(answer);
    operation_yield(o->change.operation, give_next_order);
}

static void create_job(struct change *change)
{
    static const char path[] = "/api/v1/jobs";
    struct ordering *o = (struct ordering *)change;
    const char *document = cron_text_at(&o->request.order_texts, present_order(o)->document);
    o->is_creating = subrequest_expect(&change->api->subrequests, on_created, o, &o->creation);
    if (!o->is_creating) {
        operation_retry_later(change->operation, give_next_order);
        return;
    }
    struct http_request request = {.method = METHOD_POST,
                                   .token = o->creation,
                                   .peer = change->request.peer,
                                   .path = {path, sizeof path - 1},
                                   .query = {"", 0},
                                   .body = {document, strlen(document)}};
    memcpy(request.request_id, change->operation->request_id, sizeof request.request_id);
    api_ask(change->api, change->caller, &request);
}

/* --- commands --- */

static void describe(struct change *change, const struct cron_request *r, const struct cron_order *order)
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
    change_audit_new(change, &target, buffer_bytes(&text));
    buffer_deinit(&text);
}

/* --- the steps --- */

static enum status read_ordering(struct change *change, const struct http_request *request, struct error *err)
{
    struct cron_request *r = &((struct ordering *)change)->request;
    (void)request;
    (void)err;
    cron_work_init(r, change->api, change->type->data);
    r->is_dry = change->is_dry_run;
    cron_read_body(r, &change->body);
    cJSON_Delete(change_take_body(change));
    return STATUS_OK;
}

static void deinit(struct change *change)
{
    struct ordering *o = (struct ordering *)change;
    if (o->is_creating)
        subrequest_forget(&change->api->subrequests, o->creation);
    cron_work_deinit(&o->request);
}

static enum status read_inventory(void *data, struct state_view *view, struct buffer *unused, struct error *err)
{
    struct ordering *o = data;
    o->has_read = true;
    return cron_work_read(&o->request, view, unused, err);
}

static enum status build_order(struct change *change, struct state_view *view, struct error *err)
{
    struct ordering *o = (struct ordering *)change;
    struct cron_request *r = &o->request;
    (void)view;
    if (!o->has_read)
        return change_scan(change, read_inventory);
    if (o->failure.code != STATUS_OK) {
        *err = o->failure;
        return err->code;
    }
    if (change->is_dry_run) {
        change_move_answer(change, &r->out);
        return STATUS_OK;
    }
    const struct cron_order *order = present_order(o);
    if (order == NULL)
        return STATUS_OK;
    if (id_is_zero(&order->job))
        return change_defer(change, create_job);
    r->route->encode(r, order, change->command);
    change->is_partial = true;
    describe(change, r, order);
    return STATUS_OK;
}

/* Other refusals mean that a host or a job has changed meanwhile, which the status of the line shows. */
static enum status judge_order(struct change *change, struct state_view *view, struct error *err)
{
    (void)view;
    if (change->result.status == STATUS_TOO_MANY)
        return error_set(err, STATUS_TOO_MANY, "the hosts or the cluster have as many copies as they can have");
    ((struct ordering *)change)->order_at++;
    return change_defer(change, change_continue);
}

static enum status answer_plan(struct change *change, struct state_view *view, struct error *err)
{
    struct cron_request *r = &((struct ordering *)change)->request;
    const bool is_outdated = r->orders.size > 0 || change->is_replay;
    (void)view;
    (void)err;
    if (r->route->reads_again && is_outdated && !r->has_ordered) {
        r->has_ordered = true;
        return change_scan(change, read_inventory);
    }
    if (r->out.size > 0)
        change_move_answer(change, &r->out);
    else
        buffer_appendf(change->out, "{\"%s\":[]}", r->route->list); /* a replay has released nothing */
    return STATUS_OK;
}

#define ORDERING                                                                                                       \
    .noun = "selection", .query = CHANGE_NAMES("dry_run"), .http_status = 200, .read = read_ordering,                  \
    .build = build_order, .applied = judge_order, .answer = answer_plan, .size = sizeof(struct ordering),              \
    .deinit = deinit, .needs_body = true, .has_own_views = true

static const struct change_type adoption = {
    ORDERING,
    .action = "cron.adopt",
    .fields = CHANGE_NAMES("entries", "all", "hosts", "user", "search", "digest", "force", "once"),
    .data = &cron_adopt,
};
static const struct change_type release = {
    ORDERING,
    .action = "cron.release",
    .fields = CHANGE_NAMES("jobs", "all", "hosts"),
    .data = &cron_release,
};

const struct route cron_order_routes[] = {
    {METHOD_POST, "/api/v1/cron/adopt", change_handle, ROLE_ADMINISTRATOR, &adoption},
    {METHOD_POST, "/api/v1/cron/release", change_handle, ROLE_ADMINISTRATOR, &release},
    {.pattern = NULL},
};
