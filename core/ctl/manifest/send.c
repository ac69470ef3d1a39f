#include "ctl/manifest/send.h"

#include <string.h>

#include "ctl/client/rest.h"
#include "ctl/terminal/problem.h"
#include "ctl/terminal/show.h"
#include "lib/base/jobs/job_file.h"
#include "lib/base/jobs/job_file_values.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"

enum { BODY_BYTES_MAX = PATH_BYTES_MAX * 256 };

static cJSON *parse_body(const struct response *response)
{
    struct error ignored; /* the caller continues without it */
    cJSON *json = NULL;
    return json_parse(response->body.data, response->body.size, &json, &ignored) == STATUS_OK ? json : NULL;
}

/* --- order --- */

struct lookup {
    struct client *client;
    bool is_unreachable; /* the request of the first item reports it */
};

static cJSON *get_job(void *arg, const char *name)
{
    struct lookup *lookup = arg;
    struct response response;
    struct buffer path;
    struct error ignored;
    cJSON *job = NULL;
    api_path(&path, "jobs", name, NULL);
    if (!lookup->is_unreachable && path.failed == STATUS_OK) {
        const struct request request = {.method = "GET", .path = path.data};
        lookup->is_unreachable = client_call(lookup->client, &request, &response, &ignored) != STATUS_OK;
        if (!lookup->is_unreachable) {
            job = response.status == 200 ? parse_body(&response) : NULL;
            response_deinit(&response);
        }
    }
    buffer_deinit(&path);
    return job;
}

int manifest_sort_for_server(struct invocation *invocation, struct manifest *manifest)
{
    struct lookup lookup = {.client = invocation->client};
    struct error err;
    return manifest_sort(manifest, get_job, &lookup, &err) == STATUS_OK ? EXIT_CODE_OK : complain_error(NULL, &err);
}

/* --- one item --- */

/* Remedies make the server accept an item: those of enum manifest_cut, and these. All but MANIFEST_CUT_COMING follow
 * a refusal, because an unchanged job needs none, and older servers do not know allow_past. */
enum { ALLOW_PAST = MANIFEST_CUT_REFUSED << 1, NAME_USERS = ALLOW_PAST << 1 };

static const cJSON *find_in_files(const void *arg, const char *name)
{
    const struct manifest *manifest = arg;
    const struct manifest_item *item = map_get(&manifest->names[KIND_JOB], name, strlen(name));
    return item != NULL ? item->json : NULL;
}

/* `json` may lack parents, so the search begins with the item as the file has it. */
static bool name_sources(const struct item_request *what, cJSON *json)
{
    cJSON *whole = cJSON_Duplicate(what->item->json, true);
    const bool done = whole != NULL && job_file_name_sources(whole, find_in_files, what->manifest);
    cJSON *names = cJSON_DetachItemFromObjectCaseSensitive(whole, "changing");
    cJSON_Delete(whole);
    cJSON_DeleteItemFromObjectCaseSensitive(json, "changing");
    if (names == NULL || cJSON_AddItemToObject(json, "changing", names))
        return done;
    cJSON_Delete(names);
    return false;
}

/* Tells the server which jobs change with this one. False: out of memory. */
static bool name_changing(const struct item_request *what, unsigned remedies, cJSON *json)
{
    const struct manifest *manifest = what->manifest;
    bool done = !what->dry_run || name_sources(what, json);
    for (size_t i = 0; done && (remedies & NAME_USERS) != 0 && i < manifest->count; i++)
        if (manifest->items[i].kind == KIND_JOB && &manifest->items[i] != what->item)
            done = job_file_name_user(json, manifest->items[i].json);
    return done;
}

static enum status write_body(const struct item_request *what, unsigned remedies, struct buffer *out, bool *ret_is_cut,
                              struct error *err)
{
    cJSON *json = NULL;
    enum status status = manifest_cut_references(what->manifest, what->item, remedies, &json, err);
    *ret_is_cut = json != NULL;
    if (status != STATUS_OK)
        return status;
    if (json == NULL && (json = cJSON_Duplicate(what->item->json, true)) == NULL)
        return error_no_memory(err);
    if (what->item->kind == KIND_JOB)
        job_file_drop_enabled(json);
    if (what->item->kind == KIND_JOB && !name_changing(what, remedies, json))
        out->failed = STATUS_NO_MEMORY;
    json_print(out, json);
    cJSON_Delete(json);
    return out->failed == STATUS_OK
               ? STATUS_OK
               : error_set(err, out->failed, "the job is larger than %d MiB", BODY_BYTES_MAX >> 20);
}

static enum status attempt(struct invocation *invocation, const struct item_request *what, unsigned remedies,
                           struct response *ret, bool *ret_is_cut, struct error *err)
{
    struct request request = what->request;
    struct buffer path, body;
    buffer_init(&path, PATH_BYTES_MAX + sizeof "?dry_run=true&allow_past=true");
    buffer_init(&body, BODY_BYTES_MAX);
    buffer_append_string(&path, request.path);
    if (what->dry_run)
        query_append(&path, "dry_run", "true");
    if ((remedies & ALLOW_PAST) != 0)
        query_append(&path, "allow_past", "true");
    enum status status = path.failed == STATUS_OK ? write_body(what, remedies, &body, ret_is_cut, err)
                                                  : error_set(err, path.failed, "out of memory");
    request.path = path.data;
    request.body = body.data;
    if (status == STATUS_OK)
        status = client_call(invocation->client, &request, ret, err);
    buffer_deinit(&path);
    buffer_deinit(&body);
    return status;
}

static unsigned remedies_for(const struct item_request *what, const struct response *response)
{
    const struct manifest_item *item = what->item;
    unsigned remedies = 0;
    if (response->status != 422 || item->kind != KIND_JOB)
        return 0;
    cJSON *problem = parse_body(response);
    if (what->is_restored || cJSON_IsFalse(json_get(item->json, "enabled")))
        remedies |= ALLOW_PAST;
    if (what->dry_run && manifest_refers_to(what->manifest, item, MANIFEST_CUT_CHANGING))
        remedies |= MANIFEST_CUT_CHANGING;
    if (what->dry_run && !item->has_cycle && job_file_is_cycle(problem)) /* an item before this one opens the cycle */
        remedies |= MANIFEST_CUT_PARENTS;
    if (job_file_is_in_use(problem))
        remedies |= NAME_USERS;
    cJSON_Delete(problem);
    return remedies;
}

static bool lacks_job_of_cycle(const struct item_request *what, const char *message)
{
    static const char mark[] = "there is no job \"";
    if (message == NULL || strncmp(message, mark, sizeof mark - 1) != 0)
        return false;
    const char *name = message + sizeof mark - 1;
    const struct manifest_item *parent = map_get(&what->manifest->names[KIND_JOB], name, strcspn(name, "\""));
    return parent != NULL && parent->cycle != NULL && strcmp(parent->cycle, what->item->cycle) == 0;
}

/* The server sees one job at a time. Of a cycle of new jobs, it only notices that a parent is missing. */
static void name_cycle(const struct item_request *what, struct response *response)
{
    cJSON *error, *problem = parse_body(response);
    struct buffer message;
    buffer_init(&message, BODY_BYTES_MAX);
    buffer_appendf(&message, JOB_FILE_CYCLE ": %s", what->item->cycle);
    cJSON_ArrayForEach(error, json_get(problem, "errors")) {
        if (message.failed != STATUS_OK || !lacks_job_of_cycle(what, json_get_string(error, "message")))
            continue;
        cJSON_DeleteItemFromObjectCaseSensitive(problem, "detail");
        cJSON_DeleteItemFromObjectCaseSensitive(error, "field");
        cJSON_DeleteItemFromObjectCaseSensitive(error, "message");
        (void)cJSON_AddStringToObject(error, "field", "/depends_on"); /* without memory the title is shown */
        (void)cJSON_AddStringToObject(error, "message", message.data);
        buffer_clear(&response->body);
        json_print(&response->body, problem);
    }
    buffer_deinit(&message);
    cJSON_Delete(problem);
}

enum status manifest_send(struct invocation *invocation, const struct item_request *what, struct response *ret,
                          bool *ret_is_cut, struct error *err)
{
    unsigned remedies = what->dry_run ? MANIFEST_CUT_COMING : 0, more;
    bool is_cut = false;
    enum status status = attempt(invocation, what, remedies, ret, &is_cut, err);
    while (status == STATUS_OK && (more = remedies_for(what, ret) & ~remedies) != 0) {
        struct response refused = *ret;
        remedies |= more;
        status = attempt(invocation, what, remedies, ret, &is_cut, err);
        if (status == STATUS_OK && ret->status == 400) { /* an older server: its first answer names the fault */
            response_deinit(ret);
            *ret = refused;
        } else {
            response_deinit(&refused);
        }
    }
    if (status == STATUS_OK && ret->status == 422 && what->item->cycle != NULL)
        name_cycle(what, ret);
    if (ret_is_cut != NULL)
        *ret_is_cut = is_cut;
    return status;
}

int manifest_send_json(struct invocation *invocation, const struct item_request *what, cJSON **ret, char ret_etag[128],
                       bool *ret_is_cut)
{
    const char *label = what->item->label;
    struct response response;
    struct error err;
    if (manifest_send(invocation, what, &response, ret_is_cut, &err) != STATUS_OK)
        return complain_error(label, &err);
    int code = response.status >= 200 && response.status <= 299
                   ? rest_parse(invocation, label, &response, ret)
                   : problem_report(&invocation->arguments, label, client_server(invocation->client), &response);
    if (code == EXIT_CODE_OK && ret_etag != NULL)
        memcpy(ret_etag, response.etag, sizeof response.etag);
    response_deinit(&response);
    return code;
}

bool manifest_leave_out(const struct manifest *manifest, struct manifest_item *item)
{
    const struct manifest_item *needed = item->has_cycle ? NULL : manifest_find_refused(manifest, item);
    if (needed == NULL)
        return false;
    complain(item->label, "left out, because it needs the %s \"%s\"; correct that first", kinds[needed->kind].noun,
             json_get_string(needed->json, "name"));
    item->is_refused = true;
    return true;
}
