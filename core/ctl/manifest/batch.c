#include "ctl/manifest/batch.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ctl/terminal/show.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "state/jobs/selection.h"

struct batch {
    struct invocation *invocation;
    const struct manifest *manifest;
    struct batch_options options;
    bool is_refused;    /* the server takes no batches: it is older, or has a lower limit */
    bool shows_jobs;    /* in this request */
    size_t first, end;  /* the items of the newest request */
    struct buffer rest; /* of the response: a line that is not complete yet */
    struct batch_item {
        struct batch_result result;
        bool is_cut; /* it lacks references, so it differs from the stored job */
    } items[BATCH_JOBS_MAX];
};

struct batch *batch_new(struct invocation *invocation, const struct manifest *manifest,
                        const struct batch_options *options)
{
    struct batch *batch = manifest->count >= BATCH_ITEMS_MIN ? calloc(1, sizeof *batch) : NULL;
    if (batch == NULL)
        return NULL;
    batch->invocation = invocation;
    batch->manifest = manifest;
    batch->options = *options;
    buffer_init(&batch->rest, CLIENT_ANSWER_MAX);
    return batch;
}

static void forget_results(struct batch *batch)
{
    for (size_t i = 0; i < batch->end - batch->first; i++) {
        cJSON_Delete(batch->items[i].result.line);
        batch->items[i] = (struct batch_item){.is_cut = false};
    }
    buffer_clear(&batch->rest);
}

void batch_free(struct batch *batch)
{
    if (batch == NULL)
        return;
    forget_results(batch);
    buffer_deinit(&batch->rest);
    free(batch);
}

/* --- the request: line n is item n of the batch, and is blank if that is left out --- */

/* Writes nothing for an item that goes alone. */
static void write_item(struct batch *batch, size_t at, struct buffer *out)
{
    const struct batch_options *options = &batch->options;
    const struct manifest_item *item = &batch->manifest->items[at];
    struct error ignored; /* the request for this item alone reports it */
    cJSON *cut = NULL;
    if (item->kind != KIND_JOB || (options->wants != NULL && !options->wants(options->arg, at)) ||
        (options->dry_run &&
         manifest_cut_references(batch->manifest, item, MANIFEST_CUT_COMING, &cut, &ignored) != STATUS_OK))
        return;
    batch->items[at - batch->first].is_cut = cut != NULL;
    batch->shows_jobs |= json_get(item->json, "ping") != NULL;
    json_print(out, cut != NULL ? cut : item->json);
    cJSON_Delete(cut);
}

/* False: it has no job. */
static bool write_body(struct batch *batch, struct buffer *body)
{
    struct buffer line;
    bool has_job = false;
    buffer_init(&line, BATCH_BYTES_MAX - BATCH_JOBS_MAX);
    batch->shows_jobs = batch->options.shows_jobs;
    for (; batch->end < batch->manifest->count && batch->end - batch->first < BATCH_JOBS_MAX; batch->end++) {
        buffer_clear(&line);
        write_item(batch, batch->end, &line);
        const size_t size = line.failed == STATUS_OK ? line.size : 0;
        if (body->size + size >= BATCH_BYTES_MAX)
            break;
        buffer_append(body, line.data, size);
        buffer_append_char(body, '\n');
        batch->items[batch->end - batch->first].result.is_unknown = size > 0;
        has_job |= size > 0;
    }
    buffer_deinit(&line);
    return has_job && body->failed == STATUS_OK;
}

/* --- the response --- */

static enum batch_outcome outcome_of(const char *word)
{
    static const char *const words[] = {"", "created", "replaced", "unchanged", "skipped"};
    enum batch_outcome outcome = BATCH_SKIPPED;
    while (outcome != BATCH_NONE && (word == NULL || strcmp(word, words[outcome]) != 0))
        outcome--;
    return outcome;
}

/* `members` ends with NULL. Most jobs lack most of them, which a search for the word shows faster than a walk through
 * the object. NULL: out of memory. */
static cJSON *parse_members(struct bytes object, const char *const *members)
{
    cJSON *json = cJSON_CreateObject();
    for (; json != NULL && *members != NULL; members++)
        if (memmem(object.data, object.size, *members, strlen(*members)) != NULL)
            (void)cJSON_AddItemToObjectCS(json, *members, document_member_parse(object, *members)); /* false: absent */
    return json;
}

/* Parses only what the caller reads, because whole jobs take as long here as the server takes to store them. */
static cJSON *parse_line(const struct batch *batch)
{
    static const char *const members[] = {"line", "result", "warnings", NULL};
    const struct bytes text = buffer_bytes(&batch->rest);
    const struct bytes job = batch->options.members != NULL ? document_member(text, "job") : (struct bytes){NULL, 0};
    struct error ignored; /* the item stays without a result */
    cJSON *line = NULL;
    if (job.size == 0)
        return json_parse(text.data, text.size, &line, &ignored) == STATUS_OK ? line : NULL;
    if ((line = parse_members(text, members)) != NULL)
        (void)cJSON_AddItemToObjectCS(line, "job", parse_members(job, batch->options.members)); /* false: it is NULL */
    return line;
}

static void take_line(struct batch *batch)
{
    cJSON *line = parse_line(batch);
    const double number = cJSON_GetNumberValue(json_get(line, "line"));
    struct batch_item *item =
        number >= 1 && number <= (double)(batch->end - batch->first) ? &batch->items[(size_t)number - 1] : NULL;
    const enum batch_outcome outcome = outcome_of(json_get_string(line, "result"));
    if (item == NULL || !item->result.is_unknown) {
        cJSON_Delete(line);
    } else if (outcome == BATCH_NONE || (outcome == BATCH_UNCHANGED && item->is_cut)) {
        const cJSON *problem = json_get(line, "problem");
        item->result.is_unknown = !(cJSON_GetNumberValue(json_get(problem, "status")) < 500);
        cJSON_Delete(line);
    } else {
        item->result = (struct batch_result){.outcome = outcome, .line = line};
    }
}

/* Parses the first results while the server works on the others. */
static bool take_piece(void *arg, const char *data, size_t size)
{
    struct batch *batch = arg;
    for (const char *end; (end = memchr(data, '\n', size)) != NULL; size -= (size_t)(end + 1 - data), data = end + 1) {
        buffer_append(&batch->rest, data, (size_t)(end - data));
        if (batch->rest.failed != STATUS_OK)
            return false;
        take_line(batch);
        buffer_clear(&batch->rest);
    }
    buffer_append(&batch->rest, data, size);
    return batch->rest.failed == STATUS_OK;
}

static void send_body(struct batch *batch, const char *body)
{
    const struct batch_options *options = &batch->options;
    struct response response;
    struct error ignored; /* the requests for single items report it */
    char path[128];
    (void)snprintf(path, sizeof path, "/api/v1/jobs:import?on_conflict=%s&dry_run=%s&allow_past=%s&show=%s",
                   options->on_conflict, options->dry_run ? "true" : "false", options->is_restored ? "true" : "false",
                   batch->shows_jobs ? "true" : "false");
    const struct request request = {.method = "POST",
                                    .path = path,
                                    .body = body,
                                    .accept = "application/x-ndjson",
                                    .piece = take_piece,
                                    .piece_arg = batch};
    if (client_call(batch->invocation->client, &request, &response, &ignored) != STATUS_OK)
        return;
    batch->is_refused = response.status >= 400 && response.status < 500 && response.status != 429;
    if (response.status >= 400 && response.status != 502 && response.status != 504) /* these come from a proxy */
        forget_results(batch);
    response_deinit(&response);
}

bool batch_has(const struct batch *batch, size_t at)
{
    return batch != NULL && at < batch->end && batch->items[at - batch->first].result.outcome != BATCH_NONE;
}

struct batch_result batch_take(struct batch *batch, size_t at)
{
    struct buffer body;
    if (batch == NULL || batch->is_refused || batch->manifest->items[at].kind != KIND_JOB)
        return (struct batch_result){.outcome = BATCH_NONE};
    if (at >= batch->end) {
        forget_results(batch);
        batch->first = batch->end = at;
        buffer_init(&body, BATCH_BYTES_MAX);
        if (write_body(batch, &body))
            send_body(batch, body.data);
        buffer_deinit(&body);
    }
    return batch->items[at - batch->first].result;
}
