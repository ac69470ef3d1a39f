/* call create, list, get, retry and delete. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ctl/arguments/when.h"
#include "ctl/client/listing.h"
#include "ctl/client/default_limit.h"
#include "ctl/client/resolve.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/host/copies.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/selection.h"
#include "lib/base/clock.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "ctl/terminal/show.h"
#include "ctl/commands/call_file.h"
#include "lib/base/cleanup.h"

enum { SHOWN_DEFAULT = 50, BATCH_BYTES = 48 * 1024, BODY_MAX = 1 << 20 };

#define refuse(...) (complain(NULL, __VA_ARGS__), EXIT_CODE_REFUSED)

/* Writes the path of the job's calls, with `tail` as a further segment if it is not NULL. Deinitialise it in any case.
 */
static int calls_path(struct invocation *invocation, const char *tail, struct buffer *ret)
{
    char reference[REFERENCE_SIZE] = "";
    const int code = resolve_job(invocation, invocation->arguments.operands[0], reference);
    api_path(ret, "jobs", reference, "/calls");
    if (tail != NULL)
        path_append(ret, tail);
    return code;
}

static bool wants_document(const struct invocation *invocation)
{
    return invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML;
}

static int post(struct invocation *invocation, const char *prefix, const struct buffer *path, const struct buffer *body,
                cJSON **ret)
{
    if (body->failed)
        return refuse("the request is too large");
    return rest_json(invocation, prefix, &(struct request){.method = "POST", .path = path->data, .body = body->data},
                     ret, NULL);
}

static void write_flag(struct json_writer *w, const struct arguments *arguments, const char *name)
{
    if (arguments_has(arguments, name))
        json_member_string(w, name, arguments_text(arguments, name));
}

/* --- add --- */

static int write_time(struct invocation *invocation, struct json_writer *w)
{
    const char *text = arguments_text(&invocation->arguments, "at");
    struct when_zone zone;
    struct when when;
    struct error err;
    if (text == NULL)
        return EXIT_CODE_OK;
    when_zone_open(NULL, &zone);
    const enum status status = when_parse(text, zone.zone, invocation->now_ms, WHEN_FUTURE, &when, &err);
    when_zone_close(&zone);
    if (status)
        return complain_usage("--at: %s", err.message);
    json_member_time(w, "at", when.at_ms);
    return EXIT_CODE_OK;
}

static int write_params(const struct arguments *arguments, struct json_writer *w)
{
    size_t cursor = 0;
    json_key(w, "params");
    json_object_begin(w);
    for (const char *pair; (pair = arguments_next(arguments, "param", &cursor)) != NULL;) {
        char name[128];
        const size_t size = strcspn(pair, "=");
        if (pair[size] == '\0' || size >= sizeof name)
            return complain_usage("--param takes NAME=VALUE");
        memcpy(name, pair, size);
        name[size] = '\0';
        json_member_string(w, name, pair + size + 1);
    }
    json_object_end(w);
    return EXIT_CODE_OK;
}

static void say_when_due(const struct invocation *invocation, const cJSON *answer)
{
    char time[TIME_TEXT_SIZE], relative[RELATIVE_TEXT_SIZE];
    int64_t due_ms;
    if (!json_get_time(answer, "due_at", &due_ms))
        return;
    time_format(due_ms, time);
    show_relative(due_ms, invocation->now_ms, relative);
    complain(NULL, "the call is due on %.10s at %.8s UTC (%s)", time, time + 11, relative);
}

static int add_one(struct invocation *invocation, const struct buffer *path, struct buffer *body)
{
    const struct arguments *arguments = &invocation->arguments;
    struct json_writer w = json_writer_on(body);
    cJSON *answer = NULL;
    json_object_begin(&w);
    write_flag(&w, arguments, "key");
    write_flag(&w, arguments, "group");
    write_flag(&w, arguments, "delay");
    int code = write_time(invocation, &w);
    if (code != EXIT_CODE_OK || (code = write_params(arguments, &w)) != EXIT_CODE_OK)
        return code;
    json_object_end(&w);
    code = post(invocation, NULL, path, body, &answer);
    show_warnings(NULL, json_get(answer, "warnings"));
    const char *key = cJSON_GetStringValue(cJSON_GetArrayItem(json_get(answer, "keys"), 0));
    if (code == EXIT_CODE_OK && wants_document(invocation))
        code = invocation_show(invocation, answer);
    else if (key != NULL && invocation->format == FORMAT_NAME)
        buffer_appendf(&invocation->out, "%s\n", key);
    else if (key != NULL)
        buffer_appendf(&invocation->out, "call %s %s\n", key,
                       json_get_int(answer, "replaced", 0) > 0 ? "replaced" : "added");
    if (invocation->format == FORMAT_TABLE && (arguments_has(arguments, "at") || arguments_has(arguments, "delay")))
        say_when_due(invocation, answer);
    cJSON_Delete(answer);
    return code;
}

struct batches {
    const struct buffer *path;
    struct buffer *body;
    cJSON *warnings;                      /* of the newest request */
    int64_t line, added, replaced, count; /* `count`: calls in `body` */
    int64_t lines[CALLS_PER_REQUEST_MAX]; /* of these */
};

/* Names the line of the call that the server has refused, or else the first one of the request. */
static int report_batch(struct invocation *invocation, const struct batches *b, const struct response *response)
{
    static const char front[] = "/calls/";
    char prefix[96];
    cJSON *problem = cJSON_ParseWithLength(response->body.data, response->body.size);
    const char *field = json_get_string(cJSON_GetArrayItem(json_get(problem, "errors"), 0), "field");
    const int64_t index =
        field != NULL && strncmp(field, front, strlen(front)) == 0 ? strtoll(field + strlen(front), NULL, 10) : -1;
    const bool is_known = index >= 0 && index < b->count;
    cJSON_Delete(problem);
    (void)snprintf(prefix, sizeof prefix, "%sline %" PRId64 " (%" PRId64 " calls were added)", is_known ? "" : "from ",
                   b->lines[is_known ? index : 0], b->added);
    return problem_report(&invocation->arguments, prefix, client_server(invocation->client), response);
}

static int send_batch(struct invocation *invocation, struct batches *b)
{
    char prefix[96];
    cJSON *answer = NULL;
    struct response response;
    struct error err;
    if (b->count == 0)
        return EXIT_CODE_OK;
    buffer_append_string(b->body, "]}");
    (void)snprintf(prefix, sizeof prefix, "after %" PRId64 " calls that were added", b->added);
    if (b->body->failed)
        return refuse("line %" PRId64 " is too large; %" PRId64 " calls were added", b->line, b->added);
    const struct request request = {.method = "POST", .path = b->path->data, .body = b->body->data};
    if (client_call(invocation->client, &request, &response, &err) != STATUS_OK)
        return complain_error(b->added > 0 ? prefix : NULL, &err);
    const int code = response.status / 100 == 2 ? rest_parse(invocation, prefix, &response, &answer)
                                                : report_batch(invocation, b, &response);
    response_deinit(&response);
    if (answer != NULL && !cJSON_Compare(b->warnings, json_get(answer, "warnings"), true)) { /* most are the same */
        cJSON_Delete(b->warnings);
        b->warnings = cJSON_DetachItemFromObjectCaseSensitive(answer, "warnings");
        show_warnings(NULL, b->warnings);
    }
    b->replaced += json_get_int(answer, "replaced", 0);
    cJSON_Delete(answer);
    buffer_clear(b->body);
    b->added += b->count;
    b->count = 0;
    return code;
}

static int add_call(struct invocation *invocation, struct batches *b, const cJSON *call)
{
    b->lines[b->count] = b->line;
    buffer_append_string(b->body, b->count++ == 0 ? "{\"calls\":[" : ",");
    json_print(b->body, call);
    return b->count == CALLS_PER_REQUEST_MAX || b->body->size >= BATCH_BYTES ? send_batch(invocation, b) : EXIT_CODE_OK;
}

/* `object` is a call, or the body of a request with several. */
static int add_object(struct invocation *invocation, struct batches *b, const cJSON *object)
{
    const cJSON *list = json_get(object, "calls");
    int code = EXIT_CODE_OK;
    if (!cJSON_IsArray(list) || cJSON_GetArraySize(object) > 1)
        return add_call(invocation, b, object);
    for (const cJSON *call = list->child; call != NULL && code == EXIT_CODE_OK; call = call->next)
        code = add_call(invocation, b, call);
    return code;
}

static int add_lines(struct invocation *invocation, struct batches *b, FILE *file)
{
    struct call_file reader = call_file_of(file);
    struct error err;
    cJSON *object;
    enum status status = STATUS_OK;
    int code = EXIT_CODE_OK;
    while (code == EXIT_CODE_OK && (status = call_file_next(&reader, &object, &b->line, &err)) == STATUS_OK) {
        code = add_object(invocation, b, object);
        cJSON_Delete(object);
    }
    if (code == EXIT_CODE_OK && status != STATUS_NOT_FOUND)
        return refuse("%s; %" PRId64 " calls were added", err.message, b->added);
    return code == EXIT_CODE_OK ? send_batch(invocation, b) : code;
}

static int add_file(struct invocation *invocation, const char *name, struct batches *b)
{
    static const char *const others[] = {"key", "group", "at", "delay", "param"};
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++)
        if (arguments_has(&invocation->arguments, others[i]))
            return complain_usage("--%s does not go with --file; each line has its own", others[i]);
    FILE *file = strcmp(name, "-") == 0 ? stdin : fopen(name, "re");
    if (file == NULL)
        return refuse("%s: %s", name, strerror(errno));
    const int code = add_lines(invocation, b, file);
    cJSON_Delete(b->warnings);
    if (file != stdin)
        (void)fclose(file); /* it was only read */
    if (code == EXIT_CODE_OK)
        buffer_appendf(&invocation->out,
                       wants_document(invocation) ? "{\"count\": %" PRId64 "}\n" : "calls added: %" PRId64 "\n",
                       b->added);
    if (code == EXIT_CODE_OK && b->replaced > 0)
        complain(NULL, "%" PRId64 " of them replaced a call with the same key", b->replaced);
    return code;
}

static int run_call_create(struct invocation *invocation)
{
    const char *file = arguments_text(&invocation->arguments, "file");
    struct buffer path, body;
    buffer_init(&body, BODY_MAX);
    int code = calls_path(invocation, NULL, &path);
    if (code == EXIT_CODE_OK)
        code = file != NULL ? add_file(invocation, file, &(struct batches){.path = &path, .body = &body})
                            : add_one(invocation, &path, &body);
    buffer_deinit(&path);
    buffer_deinit(&body);
    return code;
}

/* --- list, get --- */

static void cell_params(struct cell *cell)
{
    if (cJSON_GetArraySize(cell_value(cell)) > 0)
        json_print(cell->text, cell_value(cell));
}

static int show_calls(struct invocation *invocation, struct row_list *calls)
{
    static const struct column columns[] = {
        {"KEY", .member = "key"},
        {"GROUP", .member = "group"},
        {"AT", .member = "at"},
        {"STATUS", .member = "status", .write = cell_status},
        {"PARAMETERS", .member = "params", .write = cell_params},
        {"RUN", .member = "execution_id"},
        {"ERROR", .member = "error"},
        END_OF_COLUMNS,
    };
    if (invocation->format != FORMAT_TABLE)
        return row_list_print(invocation, calls, "key");
    return listing_show_list(invocation, (struct layout){.columns = columns}, calls);
}

/* The list has only the waiting calls. */
static void hint_at_others(struct invocation *invocation)
{
    static const char *const others[] = {"running", "failed"};
    char reference[REFERENCE_SIZE];
    if (resolve_job(invocation, invocation->arguments.operands[0], reference) != EXIT_CODE_OK)
        return;
    cJSON *job = copies_peek_at_job(invocation, reference);
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        const int64_t count = json_get_int(json_get(job, "call_counts"), others[i], 0);
        if (count > 0)
            complain(NULL, "%s calls of the job: %" PRId64 "; list them with --status %s", others[i], count, others[i]);
    }
    cJSON_Delete(job);
}

/* Appends the calls of one status (NULL: the default) to `calls`. Sets *is_cut if the default limit leaves calls out.
 */
static int read_calls(struct invocation *invocation, const char *status, struct row_list *calls, bool *is_cut)
{
    const struct arguments *arguments = &invocation->arguments;
    const bool is_first = calls->summary == NULL;
    struct buffer path;
    int code = calls_path(invocation, NULL, &path);
    if (status != NULL)
        query_append(&path, "status", status);
    if (arguments_has(arguments, "group"))
        query_append(&path, "group", arguments_text(arguments, "group"));
    if (code == EXIT_CODE_OK)
        code = row_list_read(invocation, path.data, arguments_number(arguments, "limit", SHOWN_DEFAULT), calls);
    if (code == EXIT_CODE_OK)
        *is_cut |= default_limit_has_cut(invocation, path.data, "calls", row_list_cursor(calls));
    if (!is_first)
        cJSON_DeleteItemFromObjectCaseSensitive(calls->summary, "next_cursor"); /* it belongs to one status */
    buffer_deinit(&path);
    return code;
}

static int run_call_list(struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    struct buffer statuses;
    auto_row_list struct row_list calls = {.member = "calls"};
    bool is_cut = false;
    int code;
    buffer_init(&statuses, PATH_BYTES_MAX);
    selection_join(arguments, "status", &statuses);
    char *rest = statuses.data;
    do
        code = read_calls(invocation, strsep(&rest, ","), &calls, &is_cut);
    while (code == EXIT_CODE_OK && rest != NULL);
    if (code == EXIT_CODE_OK)
        code = show_calls(invocation, &calls);
    if (code == EXIT_CODE_OK && invocation->format == FORMAT_TABLE && !arguments_has(arguments, "status"))
        hint_at_others(invocation);
    if (code == EXIT_CODE_OK && is_cut)
        code = default_limit_report(invocation, SHOWN_DEFAULT);
    buffer_deinit(&statuses);
    return code;
}

static int show_call(struct invocation *invocation, const cJSON *call)
{
    if (wants_document(invocation))
        return invocation_show(invocation, call);

    auto_row_list struct row_list calls = {.member = "calls"};
    row_list_add(&calls, call);
    return show_calls(invocation, &calls);
}

static int run_call_get(struct invocation *invocation)
{
    struct buffer path;
    cJSON *answer = NULL;
    int code = calls_path(invocation, invocation->arguments.operands[1], &path);
    if (code == EXIT_CODE_OK)
        code = rest_json(invocation, NULL, &(struct request){.method = "GET", .path = path.data}, &answer, NULL);
    if (code == EXIT_CODE_OK)
        code = show_call(invocation, answer);
    cJSON_Delete(answer);
    buffer_deinit(&path);
    return code;
}

/* --- delete, retry --- */

static void warn_if_running(struct invocation *invocation, const char *path)
{
    struct response response;
    struct error ignored; /* the deletion has succeeded */
    if (client_call(invocation->client, &(struct request){.method = "GET", .path = path}, &response, &ignored) !=
        STATUS_OK)
        return;
    cJSON *call = cJSON_ParseWithLength(response.body.data, response.body.size);
    const char *run = json_get_string(call, "execution_id");
    if (run != NULL && json_has_string(call, "status", "running"))
        complain(NULL, "another call with this key has started; to end it: chronosctl run cancel %s", run);
    cJSON_Delete(call);
    response_deinit(&response);
}

static int delete_call(struct invocation *invocation, const char *key)
{
    struct response response;
    struct buffer path;
    int code = calls_path(invocation, key, &path);
    if (code == EXIT_CODE_OK)
        code = rest_call(invocation, NULL, &(struct request){.method = "DELETE", .path = path.data}, &response);
    if (code == EXIT_CODE_OK)
        warn_if_running(invocation, path.data);
    buffer_deinit(&path);
    if (code != EXIT_CODE_OK)
        return code;
    response_deinit(&response);
    if (invocation->format == FORMAT_TABLE)
        buffer_appendf(&invocation->out, "call %s deleted\n", key);
    return EXIT_CODE_OK;
}

static void write_selection(const struct arguments *arguments, struct buffer *body)
{
    struct json_writer w = json_writer_on(body);
    json_object_begin(&w);
    write_flag(&w, arguments, "group");
    if (arguments->operand_count > 1) {
        json_key(&w, "keys");
        json_array_begin(&w);
        for (size_t i = 1; i < arguments->operand_count; i++)
            json_string(&w, arguments->operands[i]);
        json_array_end(&w);
    }
    json_object_end(&w);
}

/* Retries or deletes failed calls. */
static int settle(struct invocation *invocation, bool drops)
{
    const struct arguments *arguments = &invocation->arguments;
    struct buffer path, body;
    cJSON *answer = NULL;
    buffer_init(&body, BODY_MAX);
    write_selection(arguments, &body);
    int code = calls_path(invocation, drops ? "drop" : "repeat", &path);
    if (code == EXIT_CODE_OK)
        code = post(invocation, NULL, &path, &body, &answer);
    if (code == EXIT_CODE_OK && wants_document(invocation))
        code = invocation_show(invocation, answer);
    else if (code == EXIT_CODE_OK)
        buffer_appendf(&invocation->out, "failed calls %s: %" PRId64 "\n", drops ? "deleted" : "retried",
                       json_get_int(answer, "count", 0));
    show_warnings(NULL, json_get(answer, "warnings"));
    const int64_t keys = (int64_t)arguments->operand_count - 1,
                  named = keys > 0 ? keys : arguments_has(arguments, "group");
    if (code == EXIT_CODE_OK && json_get_int(answer, "count", 0) < named) {
        complain(NULL, "%s no failed call",
                 keys > 1   ? "some of these keys have"
                 : keys > 0 ? "this key has"
                            : "this group has");
        code = EXIT_CODE_NOT_FOUND;
    }
    cJSON_Delete(answer);
    buffer_deinit(&path);
    buffer_deinit(&body);
    return code;
}

static int run_call_retry(struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    if (arguments_switch(arguments, "all", false) ==
        (arguments->operand_count > 1 || arguments_has(arguments, "group")))
        return complain_usage("name the failed calls by keys or --group, or give --all");
    return settle(invocation, false);
}

static int run_call_delete(struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    if (arguments_switch(arguments, "failed", false))
        return settle(invocation, true);
    if (arguments->operand_count != 2 || arguments_has(arguments, "group"))
        return complain_usage("call delete needs one KEY, or --failed for several failed calls");
    return delete_call(invocation, arguments->operands[1]);
}

/* --- commands --- */

static const struct flag add_flags[] = {
    {"key", 0, FLAG_TEXT, "KEY", "name of the call; replaces a waiting call with this key (default: a new one)"},
    {"at", 0, FLAG_TEXT, "TIME", "when it runs, such as \"tomorrow 09:00\" (default: now)"},
    {"delay", 0, FLAG_DURATION, "DURATION", "run after this time"},
    {"group", 0, FLAG_TEXT, "GROUP", "the group of the call, such as a customer; groups get a fair share of the runs"},
    {"param", 'p', FLAG_LIST, "NAME=VALUE", "a parameter of the job"},
    {"file", 'f', FLAG_TEXT, "FILE", "many calls: JSON objects, or a JSON list of them; - is standard input"},
    END_OF_FLAGS,
};
static const struct flag list_flags[] = {
    {"status", 0, FLAG_LIST, "STATUSES",
     "any of waiting,running,failed (default waiting); --limit applies to each status"},
    {"group", 0, FLAG_TEXT, "GROUP", "only the calls of this group"},
    {"limit", 0, FLAG_NUMBER, "N", "show at most N calls (default 50)"},
    END_OF_FLAGS,
};
static const struct flag retry_flags[] = {
    {"group", 0, FLAG_TEXT, "GROUP", "the failed calls of this group"},
    {"all", 0, FLAG_SWITCH, NULL, "all failed calls of the job"},
    END_OF_FLAGS,
};
static const struct flag delete_flags[] = {
    {"failed", 0, FLAG_SWITCH, NULL, "all failed calls of the job, or those with these keys"},
    {"group", 0, FLAG_TEXT, "GROUP", "with --failed: only the calls of this group"},
    END_OF_FLAGS,
};

#define CALL_COMMAND(word, names, least, most)                                                                         \
    .group = "call", .name = (word), .operands = (names), .operands_min = (least), .operands_max = (most)

const struct command command_call_create = {
    CALL_COMMAND("create", "JOB", 1, 1),
    .flags = add_flags,
    .run = run_call_create,
    .summary = "Run a job once, now or later",
    .examples = "chronosctl call create remind --key trial-4711 --delay 72h -p user=4711\n"
                "chronosctl call create remind -f calls.jsonl\n",
    .details = "The calls of a file are sent in batches. If a batch fails, the earlier batches stay queued.\n",
};
const struct command command_call_list = {
    CALL_COMMAND("list", "JOB", 1, 1),
    .flags = list_flags,
    .run = run_call_list,
    .summary = "List the calls of a job",
    .examples = "chronosctl call list remind --status failed\n",
};
const struct command command_call_get = {
    CALL_COMMAND("get", "JOB KEY", 2, 2),
    .run = run_call_get,
    .summary = "Show a call",
    .examples = "chronosctl call get remind trial-4711\n",
};
const struct command command_call_delete = {
    CALL_COMMAND("delete", "JOB [KEY...]", 1, 1 + CALLS_PER_REQUEST_MAX),
    .flags = delete_flags,
    .run = run_call_delete,
    .summary = "Delete a waiting or failed call, or end its retries",
    .examples = "chronosctl call delete remind trial-4711\n"
                "chronosctl call delete remind --failed --group acme\n",
};
const struct command command_call_retry = {
    CALL_COMMAND("retry", "JOB [KEY...]", 1, 1 + CALLS_PER_REQUEST_MAX),
    .flags = retry_flags,
    .run = run_call_retry,
    .summary = "Run failed calls again, with the same idempotency keys",
    .examples = "chronosctl call retry remind --all\n",
};
