/* The request of a plan, and the entries of its answer. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ctl/client/rest.h"
#include "ctl/plan/plan.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/base/messages/cause.h"
#include "model/files/json.h"

enum {
    BODY_BYTES_MAX = 1 << 30,
    ARENA_BYTES_MIN = 1 << 20, /* of an answer that gets an arena */
    BYTES_PER_VALUE = 16,      /* an estimate; further values come from malloc */
    TRIES_MAX = 3,             /* of an apply that the loss of a leader stops */
    BYTES_PER_MS = 100,        /* the time that a large plan gets beyond --request-timeout */
};

int plan_init(struct plan *plan, struct invocation *invocation, const struct manifest *manifest)
{
    *plan = (struct plan){.invocation = invocation, .manifest = manifest, .request = cJSON_CreateObject()};
    return plan->request != NULL ? EXIT_CODE_OK : complain_no_memory();
}

static void forget_answer(struct plan *plan)
{
    cJSON_Delete(plan->answer);
    if (plan->arena != NULL)
        (void)json_arena_free(plan->arena); /* it has no older arena */
    free(plan->entries);
    *plan = (struct plan){.invocation = plan->invocation,
                          .manifest = plan->manifest,
                          .request = plan->request,
                          .is_restore = plan->is_restore};
}

void plan_deinit(struct plan *plan)
{
    forget_answer(plan);
    cJSON_Delete(plan->request);
}

int plan_set(struct plan *plan, const char *option, cJSON *value)
{
    cJSON_DeleteItemFromObjectCaseSensitive(plan->request, option);
    if (cJSON_AddItemToObject(plan->request, option, value))
        return EXIT_CODE_OK;
    cJSON_Delete(value);
    return complain_no_memory();
}

int plan_pin(struct plan *plan)
{
    return plan_set(plan, "stamps", cJSON_Duplicate(json_get(plan->json, "stamps"), true));
}

/* --- the body --- */

/* The items of one kind follow each other. */
static void write_body(const struct plan *plan, struct buffer *out)
{
    const struct manifest *manifest = plan->manifest;
    struct json_writer w = json_writer_on(out);
    const cJSON *option;
    buffer_init(out, BODY_BYTES_MAX);
    json_object_begin(&w);
    cJSON_ArrayForEach(option, plan->request) {
        json_key(&w, option->string);
        json_tree(&w, option);
    }
    for (size_t i = 0; manifest != NULL && i < manifest->count;) {
        const enum kind kind = manifest->items[i].kind;
        json_key(&w, kinds[kind].list);
        json_array_begin(&w);
        for (; i < manifest->count && manifest->items[i].kind == kind; i++)
            json_tree(&w, manifest->items[i].json);
        json_array_end(&w);
    }
    json_object_end(&w);
}

int plan_save(const struct plan *plan, const char *path)
{
    struct buffer body;
    struct error err;
    write_body(plan, &body);
    buffer_append_char(&body, '\n');
    const enum status status =
        body.failed ? error_no_memory(&err) : file_write_atomic(path, body.data, body.size, 0600, &err);
    buffer_deinit(&body);
    if (status)
        complain(NULL, "%s", err.message);
    return status ? EXIT_CODE_REFUSED : EXIT_CODE_OK;
}

int plan_load(struct plan *plan, const char *path)
{
    struct buffer text;
    struct error err;
    cJSON *request = NULL;
    buffer_init(&text, BODY_BYTES_MAX);
    const enum status status = file_read(path, &text, &err);
    const bool is_plan = status == STATUS_OK && json_parse(text.data, text.size, &request, &err) == STATUS_OK &&
                         cJSON_IsArray(json_get(request, "stamps"));
    buffer_deinit(&text);
    cJSON_Delete(is_plan ? plan->request : request);
    if (is_plan)
        plan->request = request;
    else if (status)
        return complain_usage("%s", err.message);
    return is_plan ? EXIT_CODE_OK : complain_usage("%s is no saved plan; job diff --save writes one", path);
}

/* --- the answer --- */

static int compare_entries(const void *a, const void *b)
{
    const struct plan_entry *x = a, *y = b;
    return (x->order > y->order) - (x->order < y->order);
}

static struct plan_entry entry_of(const struct plan *plan, cJSON *json)
{
    const char *name = json_get_text(json, "name");
    const int64_t index = json_get_int(json, "index", -1);
    struct plan_entry entry = {.json = json};
    while (entry.kind < KIND_JOB && !json_has_string(json, "kind", kinds[entry.kind].noun))
        entry.kind++;
    if (index >= 0 && plan->manifest != NULL)
        entry.item = map_get(&plan->manifest->names[entry.kind], name, strlen(name));
    entry.order = index >= 0 ? (size_t)entry.kind * MANIFEST_JOBS_MAX + (size_t)index
                             : (size_t)KIND_IN_FILES * MANIFEST_JOBS_MAX + plan->count;

    /* After the job that takes its name, a deletion would seem to concern that job. */
    const bool is_pruned_job = index < 0 && entry.kind == KIND_JOB && plan->manifest != NULL;
    if (is_pruned_job && map_get(&plan->manifest->names[KIND_JOB], name, strlen(name)) != NULL)
        entry.order = (size_t)KIND_JOB * MANIFEST_JOBS_MAX - 1;
    return entry;
}

static int read_entries(struct plan *plan)
{
    static const char *const lists[] = {"refused", "changes", "unchanged"};
    size_t count = 0;
    cJSON *json;
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++)
        count += (size_t)cJSON_GetArraySize(json_get(plan->json, lists[i]));
    plan->entries = calloc(count + 1, sizeof *plan->entries);
    if (plan->entries == NULL)
        return complain_no_memory();
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++)
        cJSON_ArrayForEach(json, json_get(plan->json, lists[i])) {
            plan->entries[plan->count] = entry_of(plan, json);
            plan->count++;
        }
    qsort(plan->entries, plan->count, sizeof *plan->entries, compare_entries);

    cJSON *warnings = json_get(json_get(plan->json, "summary"), "warnings");
    if (cJSON_IsNumber(warnings))
        (void)cJSON_SetNumberHelper(warnings, warnings->valuedouble + plan_count_file_warnings(plan));
    return EXIT_CODE_OK;
}

static int parse_answer(struct plan *plan, struct response *response)
{
    const size_t size = response->body.size;
    if (size < ARENA_BYTES_MIN)
        return rest_parse(plan->invocation, NULL, response, &plan->answer);

    plan->arena = json_arena_begin(NULL, size / BYTES_PER_VALUE, size);
    const int code = rest_parse(plan->invocation, NULL, response, &plan->answer);
    json_arena_end();
    return code;
}

static int read_answer(struct plan *plan, struct response *response)
{
    struct invocation *invocation = plan->invocation;
    const char *server = client_server(invocation->client);
    struct error ignored; /* problem_report shows the text */
    int code = EXIT_CODE_OK;
    if (response->status == 200) {
        code = parse_answer(plan, response);
        plan->json = plan->answer;
    } else if (response->is_problem &&
               json_parse(response->body.data, response->body.size, &plan->answer, &ignored) == STATUS_OK) {
        plan->json = json_get(plan->answer, "plan");
        plan->stopped = json_get_text(plan->answer, "detail");
    }
    if (code != EXIT_CODE_OK || plan->json != NULL)
        return code;
    (void)problem_report(&invocation->arguments, NULL, server, response);
    if (response->status == 413)
        complain(NULL,
                 "apply fewer files at once, or raise server.http.max_body_bytes; a plan may have %d times as much",
                 PLAN_BODIES_MAX);
    return EXIT_CODE_REFUSED;
}

/* A deployment may wait for the lease of a dead node, which is 1 ms longer for each document. */
static int64_t lease_wait_ms(const struct plan *plan, bool applies)
{
    if (!applies || json_get(plan->request, "source") == NULL)
        return 0;
    if (plan->manifest == NULL)
        return cJSON_GetArraySize(json_get(plan->request, "jobs"));
    return (int64_t)plan->manifest->count;
}

/* Because of `more_ms`, the client also waits beyond the timeout while the node is healthy. `ret_is_interrupted`: the
 * same request may get further. */
static int send_once(struct plan *plan, bool applies, bool *ret_is_interrupted)
{
    struct response response = {.status = 0};
    struct buffer body;
    struct error err;
    forget_answer(plan);
    write_body(plan, &body);
    const struct request request = {.method = "POST",
                                    .path = applies ? "/api/v1/plans:apply" : "/api/v1/plans",
                                    .body = body.data,
                                    .more_ms = (int64_t)body.size / BYTES_PER_MS + lease_wait_ms(plan, applies),
                                    .repeatable = true,
                                    .names_machine = !plan->is_restore};
    const enum status status =
        body.failed ? error_no_memory(&err) : client_call(plan->invocation->client, &request, &response, &err);
    buffer_deinit(&body);
    const int code = status ? complain_error(NULL, &err) : read_answer(plan, &response);
    if (status && applies && cause_is(&err.cause, "outcome_unknown"))
        complain(NULL, "the same command finishes the work, and repeats none of it");
    *ret_is_interrupted = code == EXIT_CODE_OK && applies && (response.status == 503 || response.status == 504);
    response_deinit(&response);
    return code;
}

int plan_send(struct plan *plan, bool applies)
{
    bool is_interrupted;
    int code = send_once(plan, applies, &is_interrupted);
    cJSON *first = is_interrupted ? cJSON_DetachItemFromObjectCaseSensitive(plan->json, "changes") : NULL;
    for (int tries = 1; is_interrupted && tries < TRIES_MAX; tries++)
        code = send_once(plan, applies, &is_interrupted);
    if (code == EXIT_CODE_OK && first != NULL && !plan_merge_earlier(plan->json, first))
        code = complain_no_memory();
    cJSON_Delete(first);
    if (code == EXIT_CODE_OK)
        code = read_entries(plan);
    if (code == EXIT_CODE_OK && plan->invocation->format == FORMAT_TABLE)
        plan_report_homes(plan);
    return code;
}

int64_t plan_count(const struct plan *plan, const char *name)
{
    return json_get_int(json_get(plan->json, "summary"), name, 0);
}

int64_t plan_count_changes(const struct plan *plan)
{
    return plan_count(plan, "create") + plan_count(plan, "update") + plan_count(plan, "delete");
}

bool plan_entry_is(const struct plan_entry *entry, const char *action)
{
    return json_has_string(entry->json, "action", action);
}

bool plan_entry_is_change(const struct plan_entry *entry)
{
    return plan_entry_is(entry, "create") || plan_entry_is(entry, "update") || plan_entry_is(entry, "delete");
}

const char *plan_entry_label(const struct plan_entry *entry, char out[MANIFEST_LABEL_SIZE])
{
    if (entry->item != NULL)
        return entry->item->label;
    (void)snprintf(out, MANIFEST_LABEL_SIZE, "%s \"%.128s\"", kinds[entry->kind].noun,
                   json_get_text(entry->json, "name"));
    return out;
}

void plan_report_problem(const struct plan *plan, const struct plan_entry *entry)
{
    const cJSON *problem = json_get(entry->json, "problem");
    struct response response = {.status = (int)json_get_int(problem, "status", 0), .is_problem = true};
    char label[MANIFEST_LABEL_SIZE];
    if (problem == NULL)
        return;
    buffer_init(&response.body, CLIENT_ANSWER_MAX);
    json_print(&response.body, problem);
    (void)problem_report(NULL, plan_entry_label(entry, label), client_server(plan->invocation->client), &response);
    response_deinit(&response);
}

void plan_report_warnings(const struct plan_entry *entry)
{
    static const char *const lists[] = {"warnings", "standing_warnings"};
    char label[MANIFEST_LABEL_SIZE];
    const cJSON *one;
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++)
        cJSON_ArrayForEach(one, json_get(entry->json, lists[i]))
            if (cJSON_IsString(one))
                warn_user(plan_entry_label(entry, label), "%s", one->valuestring);
    cJSON_ArrayForEach(one, json_get(entry->json, "effects"))
        if (plan_effect_is_warning(one))
            warn_user(plan_entry_label(entry, label), "%s", json_get_text(one, "text"));
}
