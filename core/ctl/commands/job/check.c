/* job check and validate --can-start: finds out whether the jobs of files could start, without storing or running them.
 */
#include <string.h>
#include <unistd.h>

#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/host/host.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/migrate/jobs.h"
#include "ctl/plan/plan.h"
#include "ctl/terminal/card.h"
#include "ctl/terminal/name_ranges.h"
#include "ctl/terminal/show.h"
#include "ctl/terminal/text.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "state/hosts/rows.h"
#include "lib/base/messages/warnings.h"

enum { LINE_BYTES_MAX = 64 * 1024 };

struct checking {
    struct invocation *invocation;
    struct manifest manifest;
    struct plan plan;
    cJSON *status; /* of the cluster */
    cJSON *results;
    bool has_good_command;
};

static bool is_text(const cJSON *value, const char *text)
{
    return cJSON_IsString(value) && text != NULL && strcmp(value->valuestring, text) == 0;
}

/* Adds a sentence to "problems" or "warnings" of a result. */
__attribute__((format(printf, 3, 4))) static void add(cJSON *result, const char *list, const char *format, ...)
{
    struct buffer text;
    va_list args;
    buffer_init(&text, LINE_BYTES_MAX);
    va_start(args, format);
    buffer_vappendf(&text, format, args);
    va_end(args);
    cJSON *sentence = cJSON_CreateString(text.size > 0 ? text.data : "?");
    if (!cJSON_AddItemToArray(json_get(result, list), sentence))
        cJSON_Delete(sentence);
    if (strcmp(list, "problems") == 0) /* also without memory for the sentence */
        json_get(result, "can_start")->type = cJSON_False;
    buffer_deinit(&text);
}

/* --- what the server says about the document --- */

static int ask_server(struct checking *checking)
{
    int code = plan_init(&checking->plan, checking->invocation, &checking->manifest);
    if (code == EXIT_CODE_OK)
        code = plan_set(&checking->plan, "recheck", cJSON_CreateTrue());
    if (code == EXIT_CODE_OK)
        code = plan_set(&checking->plan, "show", cJSON_CreateString("documents"));
    return code == EXIT_CODE_OK ? plan_send(&checking->plan, false) : code;
}

/* With tags in its placement, the job may be meant for nodes with other rules. */
static bool is_problem(const cJSON *job, const char *code)
{
    return strcmp(code, "sandbox_blocks") == 0 ||
           (strcmp(code, "node_cannot_run") == 0 && json_get(json_get(job, "placement"), "tags") == NULL);
}

static void check_document(const struct checking *checking, const cJSON *written, cJSON *job, cJSON *result)
{
    const cJSON *pause;
    for (struct warning_reader r = warnings_of(job); warnings_next(&r);)
        add(result, is_problem(job, r.warning.code) ? "problems" : "warnings", "%s", r.text);
    if (cJSON_IsFalse(json_get(job, "enabled")))
        add(result, "problems",
            "migrate has disabled it, so nothing would run it; do what its warning says and enable it, or remove its tag \"" MIGRATE_TAG
            "\"");
    const cJSON *parents = json_get(written, "depends_on");
    if (is_text(json_get(job, "schedule"), "@manually") && !cJSON_IsString(parents) && cJSON_GetArraySize(parents) == 0)
        add(result, "warnings", "it runs only when you trigger it");
    cJSON_ArrayForEach(pause, json_get(checking->status, "pauses"))
        if (json_has_true(pause, "all_jobs"))
            add(result, "problems", "a pause holds all jobs; see chronosctl pause list");
}

/* --- what hosts say about their agent.yaml; absent hosts make no check --- */

static bool has_text(const cJSON *list, const char *text)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, list)
        if (is_text(item, text))
            return true;
    return false;
}

static bool is_for_job(const cJSON *job, const cJSON *host)
{
    const cJSON *scope = json_get(json_get(job, "placement"), "for"), *tag;
    if (scope == NULL)
        return true;
    cJSON_ArrayForEach(tag, json_get(host, "for"))
        if (!is_text(json_get(scope, tag->string), cJSON_GetStringValue(tag)))
            return false;
    return cJSON_GetArraySize(json_get(host, "for")) > 0;
}

/* NULL: the job has another executor. */
static const char *unit_of(const cJSON *job)
{
    return is_text(json_get(job, "executor"), UNIT_EXECUTOR) ? json_get_string(json_get(job, "config"), "unit") : NULL;
}

/* A list that ends with "..." lacks some names. */
static bool may_have(const cJSON *list, const char *name)
{
    return has_text(list, name) || has_text(list, "...");
}

static bool allows(const cJSON *job, const cJSON *host)
{
    if (json_get_text(host, "version")[0] == '\0')
        return true; /* Its agent has never connected, so agent.yaml is unknown. check_places names that host. */
    if (unit_of(job) != NULL)
        return may_have(json_get(host, "units"), unit_of(job));
    const char *user = json_get_string(json_get(job, "config"), "user");
    return has_text(json_get(host, "executors"), json_get_string(job, "executor")) &&
           (user == NULL || !is_text(json_get(job, "executor"), "shell") || may_have(json_get(host, "users"), user));
}

static void judge_hosts(const cJSON *job, const cJSON *hosts, cJSON *result)
{
    cJSON *refusing = cJSON_CreateArray();
    const cJSON *host;
    struct buffer names;
    int count = 0;
    cJSON_ArrayForEach(host, hosts) {
        count += is_for_job(job, host);
        if (is_for_job(job, host) && !allows(job, host)) /* cJSON accepts NULL; without memory, less is shown */
            (void)cJSON_AddItemToArray(refusing, cJSON_CreateString(json_get_string(host, "name")));
    }
    buffer_init(&names, LINE_BYTES_MAX / 2);
    name_ranges_fold(refusing, &names);
    const bool needs_each = json_has_true(json_get(job, "placement"), "all") || cJSON_GetArraySize(refusing) == count;
    if (count == 0)
        add(result, "problems", "no host matches its placement; see chronosctl host list");
    else if (cJSON_GetArraySize(refusing) > 0 && unit_of(job) != NULL)
        add(result, needs_each ? "problems" : "warnings", "add \"units: [%s]\" to agent.yaml on %s", unit_of(job),
            names.size > 0 ? names.data : "many hosts");
    else if (cJSON_GetArraySize(refusing) > 0)
        add(result, needs_each ? "problems" : "warnings", "agent.yaml does not allow its user or executor on %s",
            names.size > 0 ? names.data : "many hosts");
    buffer_deinit(&names);
    cJSON_Delete(refusing);
}

static int check_hosts(const struct checking *checking, const cJSON *job, cJSON *result)
{
    struct buffer path, key;
    const cJSON *tag;
    cJSON *answer = NULL;
    api_path(&path, "hosts", NULL, NULL);
    host_query_patterns(&path, job_hosts(job));
    buffer_init(&key, LINE_BYTES_MAX);
    cJSON_ArrayForEach(tag, json_get(json_get(job, "placement"), "tags")) {
        buffer_clear(&key);
        buffer_appendf(&key, "tag.%s", tag->string);
        if (cJSON_IsString(tag) && key.failed == STATUS_OK)
            query_append(&path, key.data, tag->valuestring);
    }
    const int code = rest_list(checking->invocation, path.data, "hosts", 0, &answer);
    if (code == EXIT_CODE_OK)
        judge_hosts(job, json_get(answer, "hosts"), result);
    else
        add(result, "problems", "the server did not list its hosts");
    cJSON_Delete(answer);
    buffer_deinit(&key);
    buffer_deinit(&path);
    return code;
}

/* --- the check on each node or host --- */

static bool is_same_finding(const cJSON *a, const cJSON *b)
{
    return json_has_string(a, "result", json_get_text(b, "result")) &&
           json_has_string(a, "message", json_get_text(b, "message"));
}

/* Places with the same finding share a line, which the first of them writes. */
static void add_finding(const cJSON *places, const cJSON *place, cJSON *result)
{
    auto_buffer struct buffer names = {.limit = LINE_BYTES_MAX / 2};
    const cJSON *other;
    cJSON_ArrayForEach(other, places) {
        if (!is_same_finding(other, place) || json_has_true(other, "avoided"))
            continue;
        if (names.size == 0 && other != place)
            return;
        buffer_appendf(&names, "%s%s", names.size > 0 ? ", " : "", json_get_text(other, "name"));
    }

    if (names.size > 0)
        add(result, json_has_string(place, "result", "cannot_start") ? "problems" : "unknown", "on %s: %s", names.data,
            json_get_text(place, "message"));
}

/* The result is not `cannot_start`, so each node that cannot start the job is avoided. */
static void add_failover_warning(const cJSON *places, cJSON *result)
{
    auto_buffer struct buffer able = {.limit = LINE_BYTES_MAX / 4};
    auto_buffer struct buffer avoided = {.limit = LINE_BYTES_MAX / 4};
    const cJSON *place;
    cJSON_ArrayForEach(place, places) {
        struct buffer *names = json_has_true(place, "avoided") ? &avoided : &able;
        if (!json_has_string(place, "result", "unknown"))
            buffer_appendf(names, "%s%s", names->size > 0 ? ", " : "", json_get_text(place, "name"));
    }

    if (avoided.size > 0 && able.size > 0)
        add(result, "warnings", "it can start on %s, and cannot fail over to %s, where its user is not allowed",
            able.data, avoided.data);
    else if (avoided.size > 0)
        add(result, "warnings", "it cannot fail over to %s, where its user is not allowed", avoided.data);
}

static void read_check(const cJSON *check, bool is_on_hosts, cJSON *result)
{
    const cJSON *places = json_get(check, "places"), *place;
    int64_t unlisted = json_get_int(json_get(check, "counts"), "cannot_start", 0);
    cJSON_ArrayForEach(place, places) {
        add_finding(places, place, result);
        unlisted -= json_has_string(place, "result", "cannot_start");
    }

    const bool may_fail_over = json_get(check, "stays_on") == NULL;
    if (may_fail_over && !json_has_string(check, "result", "cannot_start"))
        add_failover_warning(places, result);
    if (unlisted > 0)
        add(result, "problems", "and on %lld more hosts", (long long)unlisted);
    if (cJSON_GetArraySize(places) > 0)
        return;
    if (is_on_hosts)
        add(result, "problems", "its hosts are drained, or lack its line; see chronosctl host list");
    else
        add(result, "problems",
            "no node has its executor and the tags of its placement, or these nodes are drained; see chronosctl node list");
}

/* Returns the HTTP status, and the body in *ret. 0: there was no response, which it has reported. */
static int send_check(struct invocation *invocation, const cJSON *job, const char *path, cJSON **ret)
{
    auto_buffer struct buffer body = {.limit = 4 * JOB_DOCUMENT_MAX};
    json_print(&body, job);

    struct response response;
    struct error err;
    const struct request request = {
        .method = "POST", .path = path, .body = body.data, .repeatable = true, .names_machine = true};
    if (client_call(invocation->client, &request, &response, &err) != STATUS_OK) {
        complain(NULL, "%s", err.message);
        return 0;
    }

    const int status = (int)response.status;
    cJSON_Delete(*ret);
    *ret = cJSON_ParseWithLength(response.body.data, response.body.size);
    response_deinit(&response);
    return status;
}

static int check_places(struct invocation *invocation, const cJSON *written, bool is_on_hosts, cJSON *result)
{
    static const char *const references[] = {"depends_on", "depends_match", "start_when", "exclude", "only", "notify"};
    auto_json cJSON *check = NULL;
    int status = send_check(invocation, written, "/api/v1/jobs:check", &check);

    /* The plan has accepted the job, so it names something that only the files have. */
    if (status == 422) {
        auto_json cJSON *alone = cJSON_Duplicate(written, true);
        if (alone == NULL)
            return complain_no_memory();
        for (size_t i = 0; i < sizeof references / sizeof *references; i++)
            cJSON_DeleteItemFromObjectCaseSensitive(alone, references[i]);
        if (json_get(alone, "schedule") == NULL)
            (void)cJSON_AddStringToObject(alone, "schedule", "@manually");
        const bool has_parents = json_get(written, "depends_on") != NULL;
        status = send_check(invocation, alone,
                            has_parents ? "/api/v1/jobs:check?incomplete=true" : "/api/v1/jobs:check", &check);
    }

    if (status == 200)
        read_check(check, is_on_hosts, result);
    else
        add(result, "unknown", "the node did not check it: %s", json_get_text(check, "detail"));
    if (status == 401 || status == 403)
        return EXIT_CODE_REFUSED;
    return status != 0 ? EXIT_CODE_OK : EXIT_CODE_UNREACHABLE;
}

/* --- all jobs --- */

static cJSON *add_result(cJSON *results, const char *name)
{
    cJSON *result = cJSON_CreateObject();
    if (cJSON_AddStringToObject(result, "name", name) != NULL && cJSON_AddTrueToObject(result, "can_start") != NULL &&
        cJSON_AddArrayToObject(result, "problems") != NULL && cJSON_AddArrayToObject(result, "warnings") != NULL &&
        cJSON_AddArrayToObject(result, "unknown") != NULL && cJSON_AddItemToArray(results, result))
        return result;
    cJSON_Delete(result);
    (void)complain_no_memory();
    return NULL;
}

/* The tag may remain on a job that was enabled, and has ended since. */
static bool is_unfinished(const cJSON *job)
{
    const char *reason = json_get_string(job, "disabled_reason"); /* a new job has none */
    return is_text(json_get(json_get(job, "tags"), MIGRATE_TAG), MIGRATE_TAG_VALUE) &&
           (reason == NULL || strcmp(reason, "user") == 0);
}

static int check_job(struct checking *checking, const struct manifest_item *item, cJSON *job, cJSON *result)
{
    if (cJSON_IsFalse(json_get(job, "enabled")) && !is_unfinished(job))
        return cJSON_AddTrueToObject(result, "disabled") != NULL ? EXIT_CODE_OK : EXIT_CODE_REFUSED;
    check_document(checking, item->json, job, result);
    if (json_get(job, "executor") == NULL) /* it reports by ping */
        return EXIT_CODE_OK;
    if (job_hosts(job) != NULL && !json_has_true(job, "watched")) {
        const int code = check_hosts(checking, job, result);
        if (code != EXIT_CODE_OK || !json_has_true(result, "can_start"))
            return code;
    }
    return check_places(checking->invocation, item->json, job_hosts(job) != NULL, result);
}

static const char *name_result(const cJSON *result)
{
    if (!json_has_true(result, "can_start"))
        return "cannot_start";
    const bool is_unknown = json_has_true(result, "disabled") || cJSON_GetArraySize(json_get(result, "unknown")) > 0;
    return is_unknown ? "unknown" : "ok";
}

static void show_lines(struct buffer *out, const char *prefix, const cJSON *lines)
{
    const cJSON *line;
    cJSON_ArrayForEach(line, lines) {
        buffer_append_string(out, prefix);
        text_append_safe(out, line->valuestring, strlen(line->valuestring), TEXT_ONE_LINE);
        buffer_append_char(out, '\n');
    }
}

/* -o name lists the jobs that cannot start. */
static int show_result(struct invocation *invocation, const cJSON *result)
{
    const char *name = json_get_string(result, "name");
    bool can_start = json_has_true(result, "can_start"), is_table = invocation->format == FORMAT_TABLE;
    if (!is_table && (invocation->format != FORMAT_NAME || can_start))
        return EXIT_CODE_OK;
    const size_t begin = invocation->out.size;
    buffer_append_string(&invocation->out, is_table ? "job \"" : "");
    text_append_safe(&invocation->out, name, strlen(name), TEXT_ONE_LINE);
    buffer_append_string(&invocation->out, !is_table ? "\n"
                                           : json_has_true(result, "disabled")
                                               ? "\" is disabled or has ended; not checked\n"
                                           : json_has_string(result, "result", "unknown") ? "\": unknown\n"
                                           : can_start                                    ? "\" can start\n"
                                                                                          : "\" cannot start\n");
    if (is_table) {
        show_lines(&invocation->out, "  ", json_get(result, "problems"));
        show_lines(&invocation->out, can_start ? "  " : "  unknown ", json_get(result, "unknown"));
        show_lines(&invocation->out, "  warning: ", json_get(result, "warnings"));
    }
    say_wrap(invocation, &invocation->out, begin);
    return invocation_print(invocation);
}

static int check_item(struct checking *checking, const struct plan_entry *entry)
{
    const struct manifest_item *item = entry->item;
    cJSON *job = json_get(entry->json, "document");
    const bool is_unjudged = json_has_string(json_get(entry->json, "problem"), "code", "NOT_READY");
    int code = job != NULL || is_unjudged ? EXIT_CODE_OK : EXIT_CODE_REFUSED;
    if (item == NULL)
        return EXIT_CODE_OK;
    plan_report_problem(&checking->plan, entry);
    if (job == NULL && !plan_entry_is(entry, "refuse"))
        complain(item->label, "not checked, because the files are too large; check fewer at once");
    cJSON *result = item->kind == KIND_JOB ? add_result(checking->results, json_get_string(item->json, "name")) : NULL;
    if (result != NULL && is_unjudged)
        add(result, "unknown", "the server cannot check it now; try again later");
    else if (result != NULL && code == EXIT_CODE_OK)
        code = check_job(checking, item, job, result);
    else if (result != NULL)
        add(result, "problems", "the server does not accept it");
    if (result != NULL)
        (void)cJSON_AddStringToObject(result, "result", name_result(result));
    checking->has_good_command |= json_has_string(result, "result", "ok") && json_has_string(job, "executor", "shell");
    int shown = result != NULL ? show_result(checking->invocation, result) : EXIT_CODE_OK;
    if (code != EXIT_CODE_OK || item->kind != KIND_JOB)
        return code;
    return json_has_true(result, "can_start") ? shown : EXIT_CODE_REFUSED;
}

static int check_items(struct checking *checking)
{
    struct invocation *invocation = checking->invocation;
    cJSON *answer = cJSON_CreateObject();
    int code = EXIT_CODE_OK;
    checking->results = cJSON_AddArrayToObject(answer, "jobs");
    for (size_t i = 0; i < checking->plan.count && code != EXIT_CODE_UNREACHABLE; i++) {
        int one = check_item(checking, &checking->plan.entries[i]);
        code = one == EXIT_CODE_UNREACHABLE || code == EXIT_CODE_OK ? one : code;
    }
    if (checking->has_good_command && invocation->format == FORMAT_TABLE)
        complain(NULL, "checked the user, directory, programs and scripts, but not what these programs start");
    int shown = invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML
                    ? invocation_show(invocation, answer)
                    : EXIT_CODE_OK;
    cJSON_Delete(answer);
    return code == EXIT_CODE_OK ? shown : code;
}

/* Other commands of the group take the name of a job there. */
static bool may_name_job(const char *operand)
{
    return strcmp(operand, "-") != 0 && strchr(operand, '/') == NULL && strstr(operand, ".yaml") == NULL &&
           strstr(operand, ".yml") == NULL && strstr(operand, ".json") == NULL && access(operand, F_OK) != 0;
}

static int read_saved_job(struct invocation *invocation, const char *name, struct manifest *manifest)
{
    auto_buffer struct buffer path = {.size = 0};
    struct response response;
    api_path(&path, "jobs", name, NULL);
    const int code = rest_call(invocation, NULL, &(struct request){.method = "GET", .path = path.data}, &response);
    if (code != EXIT_CODE_OK)
        return code;

    struct error err;
    const enum status status = manifest_add(manifest, response.body.data, response.body.size, name, &err);
    response_deinit(&response);
    return status == STATUS_OK ? EXIT_CODE_OK : complain_input(&err);
}

/* The operands are all files, or all saved jobs. */
static int read_jobs(struct invocation *invocation, struct manifest *ret)
{
    struct arguments *arguments = &invocation->arguments;
    if (arguments->operand_count == 0 && !arguments_has(arguments, "file"))
        return complain_usage("job check needs -f FILE (-f - for standard input), or the name of a job");
    if (arguments_has(arguments, "file") || !may_name_job(arguments->operands[0])) {
        arguments_take_operands(arguments, "file");
        return read_manifest(invocation, KIND_JOB, true, ret);
    }

    struct manifest saved = {.plain = KIND_JOB};
    for (size_t i = 0; i < arguments->operand_count; i++) {
        const int code = read_saved_job(invocation, arguments->operands[i], &saved);
        if (code != EXIT_CODE_OK) {
            manifest_deinit(&saved);
            return code;
        }
    }

    struct error err;
    const enum status status = manifest_read_as(arguments, saved, true, ret, &err);
    return status == STATUS_OK ? EXIT_CODE_OK : complain_input(&err);
}

static int run_job_check(struct invocation *invocation)
{
    struct checking checking = {.invocation = invocation};
    int code = read_jobs(invocation, &checking.manifest);
    if (code != EXIT_CODE_OK)
        return code;
    code = ask_server(&checking);
    if (code == EXIT_CODE_OK)
        code = rest_json(invocation, NULL, &(struct request){.method = "GET", .path = "/api/v1/cluster/status"},
                         &checking.status, NULL);
    if (code == EXIT_CODE_OK)
        code = check_items(&checking);
    cJSON_Delete(checking.status);
    plan_deinit(&checking.plan);
    manifest_deinit(&checking.manifest);
    return code;
}

/* --- flags and help --- */

static const struct flag job_check_flags[] = {JOB_FILES_FLAG, END_OF_FLAGS};

const struct command command_job_check = {
    .group = "job",
    .name = "check",
    .operands = "JOB... | -f FILE...",
    .operands_max = ARGUMENTS_MAX,
    .flags = job_check_flags,
    .run = run_job_check,
    .summary = "Check that jobs can start; store and run none",
    .examples = "chronosctl job check backup\nchronosctl job check -f jobs.yaml && chronosctl job apply -f jobs.yaml\n",
    .details =
        "With files, the same as validate --can-start. Checks each job as job apply does. Then each node or host that may get\n"
        "the job checks its account, directory, programs, variables and files, as the job's user. For a webhook it\n"
        "connects, and sends no request. For a pod, the node asks the Kubernetes API server with a dry run. The\n"
        "exit code is 1 if a job cannot start; -o name lists these jobs. If the result is unknown, the exit code is\n"
        "0.\n",
};
