/* job backfill: runs a job for past due times, and shows or cancels active backfills. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "ctl/client/listing.h"
#include "ctl/client/resolve.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/host/rollout.h"
#include "ctl/commands/job/flags.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/job/times.h"
#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/json_get.h"

enum { DUE_TIMES_SHOWN = 20 };

/* --- the request --- */

static int put_time(const struct invocation *invocation, const char *flag, const char *member, const struct zone *zone,
                    cJSON *body)
{
    const char *text = arguments_text(&invocation->arguments, flag);
    char exact[TIME_TEXT_SIZE];
    struct when when;
    struct error err;
    if (when_parse(text != NULL ? text : "now", zone, invocation->now_ms, WHEN_PAST, &when, &err) != STATUS_OK)
        return complain_usage("--%s: %s", flag, err.message);
    time_format(when.at_ms, exact);
    return cJSON_AddStringToObject(body, member, exact) != NULL ? EXIT_CODE_OK : complain_no_memory();
}

static int fill(const struct invocation *invocation, const struct zone *zone, cJSON *body)
{
    const struct arguments *arguments = &invocation->arguments;
    int code = put_time(invocation, "since", "from", zone, body);
    if (code == EXIT_CODE_OK)
        code = put_time(invocation, "until", "to", zone, body);
    if (code != EXIT_CODE_OK)
        return code;
    struct error err;
    if (job_flags_pairs(arguments, "param", body, "params", &err) != STATUS_OK)
        return complain_usage("%s", err.message);
    bool done = !arguments_has(arguments, "parallel") ||
                cJSON_AddNumberToObject(body, "parallel", (double)arguments_number(arguments, "parallel", 1)) != NULL;
    if (done && arguments_switch(arguments, "include-done", false))
        done = cJSON_AddTrueToObject(body, "include_done") != NULL;
    if (done && arguments_switch(arguments, "no-dependents", false))
        done = cJSON_AddFalseToObject(body, "dependents") != NULL;
    return done ? EXIT_CODE_OK : complain_no_memory();
}

static void show_preview(struct invocation *invocation, const cJSON *answer, const struct zone *zone)
{
    const cJSON *due_time, *due_times = json_get(answer, "slots");
    int64_t total = json_get_int(answer, "total", 0), left_out = json_get_int(answer, "left_out", 0);
    struct buffer *out = &invocation->out;
    int64_t at_ms = 0;
    struct error err;
    int shown = 0;
    buffer_appendf(out, "%" PRId64 " run%s would start", total, total == 1 ? "" : "s");
    if (left_out > 0)
        buffer_appendf(
            out,
            "; %" PRId64
            " more time%s left out: %sdone already, not reported by an offline host, or excluded by a calendar",
            left_out, left_out == 1 ? " is" : "s are",
            json_get(answer, "warnings") != NULL ? "named in a warning, " : "");
    buffer_append_char(out, '\n');
    cJSON_ArrayForEach(due_time, due_times) {
        if (!cJSON_IsString(due_time) ||
            time_parse(due_time->valuestring, strlen(due_time->valuestring), &at_ms, &err) != STATUS_OK ||
            shown++ >= DUE_TIMES_SHOWN)
            continue;
        buffer_append_string(out, "  ");
        append_zone_time(invocation, at_ms, zone, out);
        buffer_append_char(out, '\n');
    }
    if (shown > DUE_TIMES_SHOWN) {
        buffer_appendf(out, "  ... and %d more; -o json shows all. The last one is ", shown - DUE_TIMES_SHOWN);
        append_zone_time(invocation, at_ms, zone, out);
        buffer_append_char(out, '\n');
    }
}

/* A date in --until means the start of that day, so people need to see where the range really ends. */
static void show_range(struct invocation *invocation, const cJSON *answer, const struct zone *zone)
{
    int64_t first_ms = 0, last_ms = 0;
    if (!json_get_time(answer, "first_due_time", &first_ms) || !json_get_time(answer, "last_due_time", &last_ms))
        return;

    auto_buffer struct buffer text = {.limit = TABLE_BYTES_MAX};
    buffer_append_string(&text, "the first due time is ");
    append_zone_time(invocation, first_ms, zone, &text);
    buffer_append_string(&text, ", and the last one ");
    append_zone_time(invocation, last_ms, zone, &text);
    if (text.failed == STATUS_OK)
        complain(NULL, "%s", text.data);
}

static int show_begun(struct invocation *invocation, const cJSON *answer)
{
    const char *id = json_get_string(answer, "id");
    int64_t total = json_get_int(answer, "total", 0);
    if (invocation->format == FORMAT_NAME)
        buffer_appendf(&invocation->out, "%s\n", id != NULL ? id : "?");
    else if (id == NULL && json_get(answer, "warnings") != NULL)
        buffer_append_string(&invocation->out, "0 runs\n");
    else if (id == NULL)
        buffer_append_string(
            &invocation->out,
            "0 runs: each due time in this range has a run that has succeeded or is still open, or waits for the report\n"
            "of an offline host (see job explain). --include-done runs such times again.\n"
            "For a job that runs after another, backfill that one, or replay its failed run.\n");
    else
        buffer_appendf(&invocation->out, "%s began: %" PRId64 " run%s; chronosctl job backfill %s shows its progress\n",
                       id != NULL ? id : "?", total, total == 1 ? "" : "s", invocation->arguments.operands[0]);
    return EXIT_CODE_OK;
}

static void advise_failed(const cJSON *answer)
{
    const cJSON *round, *rounds = json_get(answer, "failed_rounds");
    struct buffer ids;
    buffer_init(&ids, TABLE_BYTES_MAX);
    cJSON_ArrayForEach(round, rounds)
        buffer_appendf(&ids, " %s", cJSON_IsString(round) ? round->valuestring : "?");
    if (ids.size > 0)
        complain(NULL, "times are left out whose rounds failed in a later step; to go on: chronosctl %s%s",
                 cJSON_GetArraySize(rounds) > 1 ? "round retry" : "retry", ids.data);
    buffer_deinit(&ids);
}

static int send(struct invocation *invocation, const char *reference, const struct zone *zone, const cJSON *body)
{
    bool dry_run = arguments_switch(&invocation->arguments, "dry-run", false);
    struct buffer path;
    cJSON *answer = NULL;
    api_path(&path, "jobs", reference, dry_run ? "/backfill?dry_run=true" : "/backfill");
    const struct request request = {.method = "POST", .path = path.data, .repeatable = dry_run, .once = !dry_run};
    int code = send_job(invocation, NULL, &request, body, &answer, NULL);
    buffer_deinit(&path);
    if (code != EXIT_CODE_OK)
        return code;
    if (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML)
        code = invocation_show(invocation, answer);
    else if (dry_run)
        show_preview(invocation, answer, zone);
    else
        code = show_begun(invocation, answer);
    if (invocation->format == FORMAT_TABLE)
        show_range(invocation, answer, zone);
    show_warnings(NULL, json_get(answer, "warnings"));
    advise_failed(answer);
    if ((json_get_int(answer, "left_out", 0) > 0 || json_get_int(answer, "total", 0) == 0) &&
        rollout_is_used(invocation, reference))
        complain(NULL, "a run that only some hosts missed counts as done; chronosctl retry repeats it on those hosts");
    cJSON_Delete(answer);
    return code;
}

static int begin(struct invocation *invocation, const char *reference)
{
    struct when_zone zone;
    int code = job_zone_open(invocation, reference, &zone);
    if (code != EXIT_CODE_OK)
        return code;
    cJSON *body = cJSON_CreateObject();
    code = body != NULL ? fill(invocation, zone.zone, body) : complain_no_memory();
    if (code == EXIT_CODE_OK)
        code = send(invocation, reference, zone.zone, body);
    cJSON_Delete(body);
    when_zone_close(&zone);
    return code;
}

/* --- active backfills --- */

static int get_backfills(struct invocation *invocation, const char *reference, cJSON **ret)
{
    struct buffer path;
    api_path(&path, "jobs", reference, "/backfills");
    int code = rest_json(invocation, NULL, &(struct request){.method = "GET", .path = path.data}, ret, NULL);
    buffer_deinit(&path);
    return code;
}

static void advise_stopped(struct invocation *invocation, const cJSON *row)
{
    const cJSON *stopped = json_get(row, "stopped");
    const char *id = json_get_string(row, "id"), *to = json_get_string(row, "to");
    const char *from = json_get_string(stopped, "continue_from"), *job = invocation->arguments.operands[0];
    if (stopped == NULL || id == NULL || to == NULL)
        return;
    if (from == NULL) {
        complain(NULL, "a restore ended %s after its last run, before the jobs that depend on it had ended", id);
        return;
    }
    complain(NULL, "a restore ended %s at the time %s; the old cluster may have run later times", id, from);
    complain(NULL,
             "check that, then continue: chronosctl job backfill %s --since %s --until %s --parallel %" PRId64 "%s",
             job, from, to, json_get_int(row, "parallel", 1),
             json_has_true(stopped, "dependents") ? "" : " --no-dependents");
}

static void cell_state(struct cell *cell)
{
    buffer_append_string(cell->text, cJSON_HasObjectItem(cell->object, "stopped") ? "ended by a restore" : "running");
}

static bool is_in_pipeline(const cJSON *pipeline, const cJSON *problem)
{
    const cJSON *step;
    cJSON_ArrayForEach(step, json_get(pipeline, "steps"))
        if (json_has_string(step, "job_id", json_get_text(problem, "job_id")))
            return true;
    return false;
}

/* False: no answer. */
static bool get_quietly(struct invocation *invocation, const char *path, cJSON **ret)
{
    struct response response;
    struct error ignored; /* the backfills are shown, and `status` has the problems */
    if (client_call(invocation->client, &(struct request){.method = "GET", .path = path}, &response, &ignored))
        return false;
    const bool is_read = response.status == 200 && rest_parse(invocation, NULL, &response, ret) == EXIT_CODE_OK;
    response_deinit(&response);
    return is_read;
}

/* A backfill is deleted at its end, and its failed times stay as problems of the steps. */
static void name_failed_times(struct invocation *invocation, const char *reference)
{
    cJSON *problems = NULL, *pipeline = NULL;
    const cJSON *problem;
    struct buffer path;
    api_path(&path, "jobs", reference, "/pipeline");
    if (get_quietly(invocation, path.data, &pipeline) &&
        get_quietly(invocation, "/api/v1/problems?limit=1000", &problems))
        cJSON_ArrayForEach(problem, json_get(problems, "problems"))
            if (json_has_string(problem, "kind", "times") && is_in_pipeline(pipeline, problem))
                complain(NULL, "%s: %s; %s", json_get_text(problem, "subject"), json_get_text(problem, "cause"),
                         json_get_text(problem, "command"));
    buffer_deinit(&path);
    cJSON_Delete(problems);
    cJSON_Delete(pipeline);
}

static int show_backfills(struct invocation *invocation, const char *reference)
{
    static const struct column columns[] = {
        {"ID", .member = "id"},
        {"FROM", .member = "from"},
        {"TO", .member = "to"},
        {"RUNS", .member = "total", .write = cell_count},
        {"ENDED", .member = "ended", .write = cell_count},
        {"FAILED", .member = "failed", .write = cell_count},
        {"ACTIVE", .member = "active", .write = cell_count},
        {"BEGAN", .member = "created_at", .write = cell_time},
        {"STATE", .write = cell_state},
        END_OF_COLUMNS,
    };
    cJSON *answer;
    const cJSON *row;
    int code = get_backfills(invocation, reference, &answer);
    if (code != EXIT_CODE_OK)
        return code;
    if (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML) {
        code = invocation_show(invocation, answer);
        cJSON_Delete(answer);
        return code;
    }
    const cJSON *rows = json_get(answer, "backfills");
    if (cJSON_GetArraySize(rows) == 0) {
        complain(NULL, "the job has no active backfill; --since TIME starts one");
        name_failed_times(invocation, reference);
        cJSON_Delete(answer);
        return EXIT_CODE_OK;
    }
    code = listing_show(invocation, (struct layout){.columns = columns}, rows);
    if (code == EXIT_CODE_OK)
        code = invocation_print(invocation);
    cJSON_ArrayForEach(row, rows)
        advise_stopped(invocation, row);
    name_failed_times(invocation, reference);
    cJSON_Delete(answer);
    return code;
}

static int end_one(struct invocation *invocation, const char *reference, const char *id)
{
    struct buffer path;
    auto_json cJSON *answer = NULL;
    api_path(&path, "jobs", reference, "/backfills");
    path_append(&path, id);
    int code = rest_json(invocation, NULL, &(struct request){.method = "DELETE", .path = path.data}, &answer, NULL);
    buffer_deinit(&path);
    if (code != EXIT_CODE_OK)
        return code;
    show_warnings(NULL, json_get(answer, "warnings"));
    if (invocation->format == FORMAT_TABLE || invocation->format == FORMAT_NAME)
        buffer_appendf(&invocation->out, "%s%s\n", id, invocation->format == FORMAT_NAME ? "" : " ended");
    return EXIT_CODE_OK;
}

static int end_backfills(struct invocation *invocation, const char *reference)
{
    cJSON *answer;
    const cJSON *row;
    int code = get_backfills(invocation, reference, &answer);
    if (code != EXIT_CODE_OK)
        return code;
    const cJSON *rows = json_get(answer, "backfills");
    if (cJSON_GetArraySize(rows) == 0)
        complain(NULL, "the job has no backfill");
    cJSON_ArrayForEach(row, rows) {
        const char *id = json_get_string(row, "id");
        int one = id != NULL ? end_one(invocation, reference, id) : EXIT_CODE_OK;
        code = code == EXIT_CODE_OK ? one : code;
    }
    cJSON_Delete(answer);
    return code;
}

static int run_job_backfill(struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    char reference[REFERENCE_SIZE];
    bool from = arguments_has(arguments, "since"), cancel = arguments_switch(arguments, "cancel", false);
    if (from && cancel)
        return complain_usage("--cancel ends a backfill, --since starts one");
    if (!from &&
        (arguments_has(arguments, "until") || arguments_has(arguments, "param") || arguments_has(arguments, "dry-run")))
        return complain_usage("job backfill needs --since TIME, such as --since \"yesterday 00:00\"");
    int code = resolve_job(invocation, arguments->operands[0], reference);
    if (code != EXIT_CODE_OK)
        return code;
    return from     ? begin(invocation, reference)
           : cancel ? end_backfills(invocation, reference)
                    : show_backfills(invocation, reference);
}

/* --- flags and help --- */

const struct flag backfill_flags[] = {
    {"since", 0, FLAG_TEXT, "TIME", "first due time to run, such as \"monday 00:00\", in the job's time zone"},
    {"until", 0, FLAG_TEXT, "TIME", "last due time to run (default: now)"},
    {"parallel", 0, FLAG_NUMBER, "N", "concurrent runs, 1 to 100 (default 1)"},
    {"include-done", 0, FLAG_SWITCH, NULL, "include due times that have succeeded, or whose result is forgotten"},
    PARAM_FLAG,
    NO_DEPENDENTS_FLAG,
    {"dry-run", 0, FLAG_SWITCH, NULL, "show what would run, start nothing"},
    {"cancel", 0, FLAG_SWITCH, NULL, "cancel the backfills of the job; active runs continue"},
    END_OF_FLAGS,
};

const struct command command_job_backfill = {
    .group = "job",
    .name = "backfill",
    .operands = "JOB",
    .operands_min = 1,
    .operands_max = 1,
    .flags = backfill_flags,
    .run = run_job_backfill,
    .summary = "Run a job for past due times, or show its backfills",
    .examples = "chronosctl job backfill nightly --since 2026-12-01 --until yesterday --dry-run\n"
                "chronosctl job backfill nightly --since \"monday 00:00\" --parallel 4\n",
    .details =
        "Without --since, shows the active backfills. Times are in the job's time zone; a day without a time means 00:00.\n",
};
