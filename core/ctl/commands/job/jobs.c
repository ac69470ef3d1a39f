/* Commands for jobs: list, get, delete, enable, disable, upcoming; and validate-schedule. */
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/round/steps.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "ctl/client/resolve.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/host/copies.h"
#include "ctl/commands/host/rollout.h"
#include "ctl/commands/job/open_runs.h"
#include "ctl/commands/job/times.h"
#include "ctl/commands/problem/problems.h"
#include "ctl/commands/selection.h"
#include "ctl/terminal/show.h"
#include "ctl/terminal/text.h"
#include "lib/base/clock.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"

enum { LONG_LIST = 10000, UPCOMING_SHOWN = 5, KEY_WIDTH = 18 };

/* --- pieces --- */

void append_exact_time(struct invocation *invocation, const char *text, struct buffer *out)
{
    char exact[TIME_TEXT_SIZE], relative[RELATIVE_TEXT_SIZE];
    int64_t at_ms;
    struct error err;
    if (text == NULL || time_parse(text, strlen(text), &at_ms, &err) != STATUS_OK) {
        buffer_append_string(out, text != NULL ? text : "-");
        return;
    }
    time_format(at_ms, exact);
    show_relative(at_ms, invocation->now_ms, relative);
    buffer_appendf(out, "%s (%s)", exact, relative);
}

/* Joins a list of strings with "; "; shows other values as JSON. */
static void append_schedule(const cJSON *schedule, struct buffer *out)
{
    const cJSON *member;
    if (cJSON_IsString(schedule)) {
        buffer_append_string(out, schedule->valuestring);
        return;
    }
    cJSON_ArrayForEach(member, schedule)
        buffer_appendf(out, "%s%s", out->size > 0 ? "; " : "", cJSON_IsString(member) ? member->valuestring : "?");
}

void append_tags(const cJSON *tags, struct buffer *out)
{
    const cJSON *tag;
    cJSON_ArrayForEach(tag, tags)
        buffer_appendf(out, "%s%s=%s", out->size > 0 ? "," : "", tag->string,
                       cJSON_IsString(tag) ? tag->valuestring : "?");
}

const cJSON *job_hosts(const cJSON *job)
{
    const cJSON *hosts = json_get(json_get(job, "placement"), "hosts");
    return cJSON_IsArray(hosts) ? hosts : NULL;
}

int show_item_done(struct invocation *invocation, enum kind kind, const cJSON *item, const char *what)
{
    const char *name = json_get_string(item, "name"), *id = json_get_string(item, "id");
    struct buffer line;
    if (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML)
        return invocation_show(invocation, item);
    buffer_init(&line, CELL_TEXT_MAX);
    if (invocation->format == FORMAT_NAME) {
        buffer_append_string(&line, name != NULL ? name : "?");
    } else {
        const char *next = json_get_string(item, "next_run"), *ping = json_get_string(item, "ping_url");
        buffer_appendf(&line, "%s \"%s\" %s", kinds[kind].noun, name != NULL ? name : "?", what);
        if (id != NULL)
            buffer_appendf(&line, " (%s)", id);
        if (next != NULL) {
            buffer_append_string(&line, ", next run ");
            append_exact_time(invocation, next, &line);
        }
        if (ping != NULL) /* the work of the job needs it */
            buffer_appendf(&line, ", reports to %s%s", ping[0] == '/' ? client_server(invocation->client) : "", ping);
    }
    text_append_safe(&invocation->out, line.data, line.size, TEXT_ONE_LINE);
    buffer_append_char(&invocation->out, '\n');
    buffer_deinit(&line);
    return EXIT_CODE_OK;
}

int show_job_done(struct invocation *invocation, const cJSON *job, const char *what)
{
    return show_item_done(invocation, KIND_JOB, job, what);
}

void show_warnings(const char *prefix, const cJSON *warnings)
{
    const cJSON *warning;
    cJSON_ArrayForEach(warning, warnings)
        if (cJSON_IsString(warning))
            complain(prefix, "warning: %s", warning->valuestring);
}

/* --- list --- */

int append_tag_filters(struct invocation *invocation, struct buffer *path)
{
    size_t cursor = 0;
    const char *tag;
    while ((tag = arguments_next(&invocation->arguments, "tag", &cursor)) != NULL) {
        char name[256];
        const char *equals = strchr(tag, '=');
        int size = equals != NULL ? snprintf(name, sizeof name, "tag.%.*s", (int)(equals - tag), tag) : -1;
        if (equals == NULL || equals == tag || size < 0 || (size_t)size >= sizeof name)
            return complain_usage("--tag %s: write --tag key=value", tag);
        query_append(path, name, equals + 1);
    }
    return EXIT_CODE_OK;
}

int job_list_path(struct invocation *invocation, struct buffer *path)
{
    const struct arguments *arguments = &invocation->arguments;
    api_path(path, "jobs", NULL, NULL);
    int code = append_tag_filters(invocation, path);
    if (arguments_has(arguments, "enabled") && arguments_has(arguments, "disabled"))
        code = complain_usage("--enabled and --disabled exclude each other");
    if (arguments_has(arguments, "enabled"))
        query_append(path, "enabled", arguments_switch(arguments, "enabled", true) ? "true" : "false");
    if (arguments_has(arguments, "disabled"))
        query_append(path, "enabled", arguments_switch(arguments, "disabled", true) ? "false" : "true");
    if (arguments_has(arguments, "name"))
        query_append(path, "name", arguments_text(arguments, "name"));
    if (arguments_has(arguments, "executor"))
        query_append(path, "executor", arguments_text(arguments, "executor"));
    return code;
}

static void append_names(struct invocation *invocation, const cJSON *rows)
{
    const cJSON *row;
    cJSON_ArrayForEach(row, rows) {
        const char *name = json_get_string(row, "name");
        if (name == NULL)
            continue;
        text_append_safe(&invocation->out, name, strlen(name), TEXT_ONE_LINE);
        buffer_append_char(&invocation->out, '\n');
    }
}

void cell_tags(struct cell *cell)
{
    append_tags(cell_value(cell), cell->text);
}

void cell_causes(struct cell *cell)
{
    struct buffer *out = cell->text;
    const cJSON *job = cell->object, *parents = json_get(job, "depends_on"), *parent;
    const char *schedule = json_get_string(job, "schedule");
    if (cJSON_GetArraySize(parents) == 0 || schedule == NULL || strcmp(schedule, "@manually") != 0)
        append_schedule(json_get(job, "schedule"), out);
    cJSON_ArrayForEach(parent, parents) {
        const char *name = cJSON_IsString(parent) ? parent->valuestring : json_get_string(parent, "job");
        if (out->size > CELL_TEXT_MAX / 2)
            return; /* the cell is cut long before */
        buffer_appendf(out, "%s%s",
                       parent != parents->child ? ", "
                       : out->size > 0          ? "; after "
                                                : "after ",
                       name != NULL ? name : "?");
    }
}

static void cell_enabled(struct cell *cell)
{
    cell_yes_no(cell);
    if (!json_has_true(cell->object, cell->member))
        cell->style = CELL_FAINT;
}

static int job_table(struct invocation *invocation, const cJSON *rows)
{
    static const struct column columns[] = {
        {"NAME", .member = "name"},
        {"SCHEDULE", .write = cell_causes},
        {"ENABLED", .member = "enabled", .write = cell_enabled},
        {"EXECUTOR", .member = "executor"},
        {"NEXT RUN", .member = "next_run", .write = cell_time},
        {"LAST RUN", .member = "last_run", .write = cell_time},
        {"LAST STATUS", .member = "last_status", .write = cell_status},
        {"TIMEZONE", .member = "timezone", .shown = SHOWN_IF_WIDE},
        {"CONCURRENCY", .member = "concurrency", .shown = SHOWN_IF_WIDE},
        {"TAGS", .member = "tags", .write = cell_tags, .shown = SHOWN_IF_WIDE},
        {"VERSION", .member = "version", .write = cell_count, .shown = SHOWN_IF_WIDE},
        {"ID", .member = "id", .shown = SHOWN_IF_WIDE},
        {"HEALTH", .within = "health", .member = "state", .write = cell_status},
        END_OF_COLUMNS,
    };
    return listing_show(invocation, (struct layout){.columns = columns, .cell_width_max = 60}, rows);
}

static int run_job_list(struct invocation *invocation)
{
    struct buffer path;
    cJSON *answer = NULL;
    int64_t limit = arguments_number(&invocation->arguments, "limit", 0);
    static const char *const same[] = {"node", "sort"};
    int code = job_list_path(invocation, &path);
    selection_query(&invocation->arguments, "health", "health", &path);
    selection_query(&invocation->arguments, "last-status", "last_status", &path);
    for (size_t i = 0; i < sizeof same / sizeof *same; i++)
        if (arguments_has(&invocation->arguments, same[i]))
            query_append(&path, same[i], arguments_text(&invocation->arguments, same[i]));
    if (code == EXIT_CODE_OK)
        code = rest_list(invocation, path.data, "jobs", limit, &answer);
    buffer_deinit(&path);
    if (code != EXIT_CODE_OK)
        return code;
    const cJSON *rows = json_get(answer, "jobs");
    if (invocation->format == FORMAT_NAME)
        append_names(invocation, rows);
    else if (invocation->format == FORMAT_TABLE)
        code = job_table(invocation, rows);
    else
        code = invocation_show(invocation, answer);
    if (limit == 0 && invocation->format == FORMAT_TABLE && cJSON_GetArraySize(rows) > LONG_LIST)
        complain(NULL, "these are %d jobs; --limit, --name or --tag shortens the list", cJSON_GetArraySize(rows));
    cJSON_Delete(answer);
    return code;
}

/* --- get --- */

static bool is_time(const char *name)
{
    size_t size = strlen(name);
    return strcmp(name, "next_run") == 0 || strcmp(name, "last_run") == 0 || strcmp(name, "from") == 0 ||
           strcmp(name, "until") == 0 || strcmp(name, "since") == 0 ||
           (size > 3 && strcmp(name + size - 3, "_at") == 0);
}

static void append_health(const cJSON *health, struct buffer *out)
{
    const char *state = json_get_string(health, "state"), *reason = json_get_string(health, "reason");
    const char *run = json_get_string(health, "execution");
    buffer_append_string(out, state != NULL ? state : "-");
    if (reason != NULL && reason[0] != '\0')
        buffer_appendf(out, ": %s", reason);
    if (run != NULL)
        buffer_appendf(out, " (%s)", run);
}

/* "has b (success, 2026-12-24T02:30:00.000Z), waits for a" */
static void append_join(const cJSON *rounds, struct buffer *out)
{
    const cJSON *round, *item;
    cJSON_ArrayForEach(round, rounds) {
        const cJSON *has = json_get(round, "has"), *waits = json_get(round, "waits_for");
        buffer_append_string(out, round != rounds->child ? "; " : "");
        if (json_get(round, "params") != NULL) {
            step_values_append(json_get(round, "params"), out);
            buffer_append_string(out, ": ");
        }
        cJSON_ArrayForEach(item, has) {
            const char *job = json_get_string(item, "job"), *status = json_get_string(item, "status"),
                       *time = json_get_string(item, "scheduled_time");
            buffer_appendf(out, "%s%s (%s, %s), ", item == has->child ? "has " : "", job != NULL ? job : "?",
                           status != NULL ? status : "?", time != NULL ? time : "-");
        }
        cJSON_ArrayForEach(item, waits)
            buffer_appendf(out, "%s%s", item == waits->child ? "waits for " : ", ",
                           cJSON_IsString(item) ? item->valuestring : "?");
    }
}

void append_lock_wait(const cJSON *wait, struct buffer *out)
{
    const cJSON *holders = json_get(wait, "holders"), *holder;
    const char *lock = json_get_string(wait, "lock");
    buffer_appendf(out, "lock %s", lock != NULL ? lock : "?");
    cJSON_ArrayForEach(holder, holders) {
        const char *job = json_get_string(holder, "job");
        buffer_appendf(out, "%s%s", holder == holders->child ? ", held by " : ", ", job != NULL ? job : "?");
    }
}

void append_open_runs(const cJSON *counts, struct buffer *out)
{
    const int64_t waiting = json_get_int(counts, "waiting", 0), some = json_get_int(counts, "with_reason", 0);
    const char *reason = json_get_string(counts, "reason");
    const int64_t detached = json_get_int(counts, "detached", 0), held = json_get_int(counts, "waiting_in_executor", 0);
    buffer_appendf(out, "%" PRId64 " running", json_get_int(counts, "running", 0));
    if (detached > 0)
        buffer_appendf(out, " (%" PRId64 " detached)", detached);
    if (held > 0)
        buffer_appendf(out, " (%" PRId64 " waiting in the executor)", held);
    buffer_appendf(out, ", %" PRId64 " waiting", waiting);
    if (json_has_string(counts, "reason", "waiting") && some >= waiting)
        buffer_append_string(out, " for earlier runs");
    else if (reason != NULL && some < waiting)
        buffer_appendf(out, " (%" PRId64 " for %s)", some,
                       json_has_string(counts, "reason", "waiting") ? "earlier runs" : reason);
    else if (reason != NULL)
        buffer_appendf(out, " (%s)", reason);
}

/* "approved by ann: totals match", "waiting for the role operator" */
static void append_approval(const cJSON *approval, struct buffer *text)
{
    static const char *const parts[][2] = {{"by", " by "}, {"at", " at "}, {"comment", ": "}};
    static const char *const waits[][2] = {{"role", " for the role "}, {"expires_at", " until "}, {"", ""}};
    const char *const(*shown)[2] = json_has_string(approval, "state", "waiting") ? waits : parts;
    buffer_append_string(text, json_get_string(approval, "state"));
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++)
        if (json_get_string(approval, shown[i][0]) != NULL)
            buffer_appendf(text, "%s%s", shown[i][1], json_get_string(approval, shown[i][0]));
}

/* "processor 1.2s, peak memory 34 MB" */
static void append_usage(const cJSON *usage, struct buffer *out)
{
    const int64_t cpu_ms = json_get_int(usage, "cpu_ms", -1), bytes = json_get_int(usage, "peak_memory_bytes", -1);
    char text[RELATIVE_TEXT_SIZE];
    if (cpu_ms >= 0) {
        show_elapsed(cpu_ms, text);
        buffer_appendf(out, "processor %s%s", text, bytes >= 0 ? ", " : "");
    }
    if (bytes >= 0) {
        show_bytes(bytes, text);
        buffer_appendf(out, "peak memory %s", text);
    }
}

/* "at risk: extract is due 2027-01-01T06:00:00.000Z (in 2h), expected 2027-01-01T06:20:00.000Z (in 2h)" */
static void append_deadline(struct invocation *invocation, const cJSON *deadline, struct buffer *out)
{
    static const char *const times[][2] = {
        {"at", " is due "}, {"expected_at", ", expected "}, {"completed_at", ", done "}};
    const char *job = json_get_string(deadline, "job_name");
    for (const char *at = json_get_string(deadline, "state"); *at != '\0'; at++)
        buffer_append_char(out, *at == '_' ? ' ' : *at);
    buffer_appendf(out, ": %s", job != NULL ? job : "it");
    for (size_t i = 0; i < sizeof times / sizeof *times; i++) {
        if (json_get_string(deadline, times[i][0]) == NULL)
            continue;
        buffer_append_string(out, times[i][1]);
        append_exact_time(invocation, json_get_string(deadline, times[i][0]), out);
    }
}

void append_member(struct invocation *invocation, const cJSON *member)
{
    struct buffer text, *out = &invocation->out;
    const char *string = cJSON_IsString(member) ? member->valuestring : NULL;
    size_t name_size = strlen(member->string);
    bool is_status = strcmp(member->string, "last_status") == 0 || strcmp(member->string, "status") == 0;
    buffer_init(&text, OUT_BYTES_MAX);
    text_append_safe(out, member->string, name_size, TEXT_ONE_LINE);
    buffer_appendf(out, ":%*s", name_size < KEY_WIDTH ? (int)(KEY_WIDTH - name_size) : 1, "");
    if (is_time(member->string))
        append_exact_time(invocation, string, &text);
    else if (strcmp(member->string, "schedule") == 0)
        append_schedule(member, &text);
    else if (strcmp(member->string, "tags") == 0 || strcmp(member->string, "for") == 0)
        append_tags(member, &text);
    else if (strcmp(member->string, "hosts") == 0 && cJSON_HasObjectItem(member, "total"))
        rollout_append_counts(member, &text);
    else if (strcmp(member->string, "health") == 0 && cJSON_IsObject(member))
        append_health(member, &text);
    else if (strcmp(member->string, "open_runs") == 0)
        append_open_runs(member, &text);
    else if (strcmp(member->string, "copies") == 0)
        copies_append_counts(member, &text);
    else if (strcmp(member->string, "handover") == 0)
        copies_append_handover(member, &text);
    else if (strcmp(member->string, "join") == 0)
        append_join(member, &text);
    else if (strcmp(member->string, "approval") == 0 && json_get_string(member, "state") != NULL)
        append_approval(member, &text);
    else if (strcmp(member->string, "usage") == 0 &&
             (cJSON_HasObjectItem(member, "cpu_ms") || cJSON_HasObjectItem(member, "peak_memory_bytes")))
        append_usage(member, &text);
    else if (strcmp(member->string, "deadline") == 0 && json_get_string(member, "state") != NULL)
        append_deadline(invocation, member, &text);
    else if (strcmp(member->string, "waits_for") == 0)
        append_lock_wait(member, &text);
    else if (string != NULL)
        buffer_append_string(&text, string);
    else if (!cJSON_IsNull(member))
        json_print(&text, member);
    if (text.size == 0)
        buffer_append_char(&text, '-');
    struct buffer safe;
    buffer_init(&safe, OUT_BYTES_MAX);
    text_append_safe(&safe, text.data, text.size, TEXT_ONE_LINE);
    style_append(out, is_status ? show_status_style(string) : CELL_PLAIN, invocation->colour, safe.data, safe.size);
    buffer_append_char(out, '\n');
    buffer_deinit(&safe);
    buffer_deinit(&text);
}

static int get_upcoming(struct invocation *invocation, const char *job, int64_t count, cJSON **ret)
{
    struct buffer path;
    char number[24];
    (void)snprintf(number, sizeof number, "%" PRId64, count);
    api_path(&path, "jobs", job, "/upcoming");
    query_append(&path, "count", number);
    if (arguments_has(&invocation->arguments, "from"))
        query_append(&path, "from", arguments_text(&invocation->arguments, "from"));
    int code = rest_json(invocation, NULL, &(struct request){.method = "GET", .path = path.data}, ret, NULL);
    buffer_deinit(&path);
    return code;
}

/* Times that a calendar or a pause leaves out. */
static void append_excluded(struct invocation *invocation, const cJSON *answer)
{
    const cJSON *list = json_get(answer, "excluded"), *item;
    if (cJSON_GetArraySize(list) > 0)
        buffer_append_string(&invocation->out, "left out:\n");
    cJSON_ArrayForEach(item, list) {
        const char *time = json_get_string(item, "time"), *calendar = json_get_string(item, "calendar");
        buffer_append_string(&invocation->out, "  ");
        append_exact_time(invocation, time, &invocation->out);
        buffer_append_string(&invocation->out, calendar != NULL ? "  calendar " : "  paused");
        if (calendar != NULL)
            text_append_safe(&invocation->out, calendar, strlen(calendar), TEXT_ONE_LINE);
        buffer_append_char(&invocation->out, '\n');
    }
}

/* A line for each: "  limit            number; min 1; default 10; Rows to load" */
static void append_params(struct invocation *invocation, const cJSON *params)
{
    const cJSON *param, *rule;
    struct buffer line;
    buffer_init(&line, OUT_BYTES_MAX);
    buffer_append_string(&invocation->out, "params:\n");
    cJSON_ArrayForEach(param, params) {
        buffer_clear(&line);
        buffer_appendf(&line, "  %-*s %s", KEY_WIDTH - 2, param->string,
                       cJSON_HasObjectItem(param, "default") ? "" : "required ");
        cJSON_ArrayForEach(rule, param) {
            const bool has_label = strcmp(rule->string, "type") != 0 && strcmp(rule->string, "description") != 0;
            buffer_appendf(&line, "%s%s%s", rule != param->child ? "; " : "", has_label ? rule->string : "",
                           has_label ? " " : "");
            if (cJSON_IsString(rule) && strcmp(rule->string, "default") != 0)
                buffer_append_string(&line, rule->valuestring);
            else
                json_print(&line, rule);
        }
        text_append_safe(&invocation->out, line.data, line.size, TEXT_ONE_LINE);
        buffer_append_char(&invocation->out, '\n');
    }
    buffer_deinit(&line);
}

static void append_sets(struct invocation *invocation, const cJSON *sets)
{
    enum { SETS_SHOWN = 20 };
    const int count = cJSON_GetArraySize(sets);
    const cJSON *set = sets->child;
    struct buffer line;
    buffer_init(&line, OUT_BYTES_MAX);
    buffer_appendf(&invocation->out, "%-*s %d set%s\n", KEY_WIDTH, "each:", count, count == 1 ? "" : "s");
    for (int i = 0; i < SETS_SHOWN && set != NULL; i++, set = set->next) {
        buffer_clear(&line);
        buffer_append_string(&line, set->child != NULL ? "  " : "  the defaults");
        step_values_append(set, &line);
        text_append_safe(&invocation->out, line.data, line.size, TEXT_ONE_LINE);
        buffer_append_char(&invocation->out, '\n');
    }
    if (count > SETS_SHOWN)
        buffer_appendf(&invocation->out, "  ... and %d more; -o yaml shows all\n", count - SETS_SHOWN);
    buffer_deinit(&line);
}

static int describe_job(struct invocation *invocation, const cJSON *job, const char *reference)
{
    cJSON *answer;
    const cJSON *member;
    const bool has_waiting = cJSON_HasObjectItem(job, "open_runs"); /* `running` includes some of them */
    cJSON_ArrayForEach(member, job)
        if (strcmp(member->string, "params") == 0 && cJSON_IsObject(member))
            append_params(invocation, member);
        else if (strcmp(member->string, "each") == 0 && cJSON_IsArray(member))
            append_sets(invocation, member);
        else if (!has_waiting || strcmp(member->string, "running") != 0)
            append_member(invocation, member);
    if (!json_has_true(job, "enabled"))
        return EXIT_CODE_OK;
    int code = get_upcoming(invocation, reference, UPCOMING_SHOWN, &answer);
    if (code != EXIT_CODE_OK)
        return code;
    const cJSON *instants = json_get(answer, "upcoming");
    buffer_append_string(&invocation->out, cJSON_GetArraySize(instants) > 0 ? "upcoming:\n" : "upcoming:          -\n");
    append_instants(invocation, answer, "upcoming");
    append_excluded(invocation, answer);
    cJSON_Delete(answer);
    return EXIT_CODE_OK;
}

static int get_job(struct invocation *invocation, const char *text)
{
    char reference[REFERENCE_SIZE];
    struct buffer path;
    cJSON *job = NULL;
    int code = resolve_job(invocation, text, reference);
    if (code != EXIT_CODE_OK)
        return code;
    api_path(&path, "jobs", reference, NULL);
    code = rest_json(invocation, NULL, &(struct request){.method = "GET", .path = path.data}, &job, NULL);
    buffer_deinit(&path);
    if (code != EXIT_CODE_OK)
        return code;
    if (invocation->format == FORMAT_TABLE)
        code = describe_job(invocation, job, reference);
    else
        code = show_job_done(invocation, job, "");
    if (code == EXIT_CODE_OK && invocation->format == FORMAT_TABLE)
        problems_append_of_job(invocation, reference);
    cJSON_Delete(job);
    return code;
}

/* Calls `one` for each operand, also after a failure; returns the exit code of the first failure. */
static int for_each_job(struct invocation *invocation, int (*one)(struct invocation *invocation, const char *text))
{
    int code = EXIT_CODE_OK;
    for (size_t i = 0; i < invocation->arguments.operand_count; i++) {
        int one_code = one(invocation, invocation->arguments.operands[i]);
        code = code == EXIT_CODE_OK ? one_code : code;
    }
    return code;
}

static int run_job_get(struct invocation *invocation)
{
    return get_job(invocation, invocation->arguments.operands[0]);
}

/* --- delete, enable, disable --- */

static int delete_job(struct invocation *invocation, const char *text)
{
    char reference[REFERENCE_SIZE];
    struct buffer path;
    struct response response;
    int code = resolve_job(invocation, text, reference);
    if (code != EXIT_CODE_OK)
        return code;
    api_path(&path, "jobs", reference, NULL);
    const bool cancels = arguments_switch(&invocation->arguments, "cancel", false);
    if (cancels)
        query_append(&path, "cancel", "true");
    const bool keeps_line = arguments_switch(&invocation->arguments, "keep-cron-line", false);
    if (keeps_line)
        query_append(&path, "keep_cron_line", "true");
    cJSON *job = copies_peek_at_job(invocation, reference), *runs = cancels ? NULL : open_runs_read(invocation, job);
    const cJSON *calls = json_get(job, "call_counts");
    const int64_t waiting = json_get_int(calls, "waiting", 0), failed = json_get_int(calls, "failed", 0);
    code = rest_call(invocation, NULL, &(struct request){.method = "DELETE", .path = path.data}, &response);
    buffer_deinit(&path);
    if (code == EXIT_CODE_OK && !keeps_line)
        copies_warn_of_lines(job, true);
    if (code == EXIT_CODE_OK && waiting + failed > 0)
        complain(NULL, "the calls of job \"%s\" are deleted with it: %" PRId64 " waiting, %" PRId64 " failed",
                 reference, waiting, failed);
    if (code == EXIT_CODE_OK)
        open_runs_tell_of_deletion(invocation, job, runs);
    cJSON_Delete(runs);
    cJSON_Delete(job);
    if (code != EXIT_CODE_OK)
        return code;
    response_deinit(&response);
    if (invocation->format == FORMAT_NAME)
        buffer_appendf(&invocation->out, "%s\n", reference);
    else if (invocation->format == FORMAT_TABLE)
        buffer_appendf(&invocation->out, "job \"%s\" deleted\n", reference);
    return EXIT_CODE_OK;
}

static int delete_jobs(struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    const int code = for_each_job(invocation, delete_job);
    cJSON *jobs = cJSON_CreateStringArray(arguments->operands, (int)arguments->operand_count);
    if (code != EXIT_CODE_UNREACHABLE)
        copies_warn_of_deleted(invocation, jobs);
    cJSON_Delete(jobs);
    return code;
}

static int run_job_delete(struct invocation *invocation)
{
    return selection_run(invocation, SELECT_JOBS_TO_DELETE, delete_jobs);
}

static int post_to_job(struct invocation *invocation, const char *text, const char *action, const char *done)
{
    char reference[REFERENCE_SIZE];
    struct buffer path;
    cJSON *job;
    int code = resolve_job(invocation, text, reference);
    if (code != EXIT_CODE_OK)
        return code;
    api_path(&path, "jobs", reference, action);
    code =
        rest_json(invocation, NULL, &(struct request){.method = "POST", .path = path.data, .once = true}, &job, NULL);
    buffer_deinit(&path);
    if (code != EXIT_CODE_OK)
        return code;
    code = show_job_done(invocation, job, done);
    show_warnings(json_get_string(job, "name"), json_get(job, "warnings"));
    if (strcmp(action, "/disable") == 0)
        open_runs_tell_of_change(invocation, job);
    if (strcmp(action, "/enable") == 0 && show_health(job) != NULL && strcmp(show_health(job), "paused") == 0)
        complain(NULL, "job \"%s\" stays paused: see `chronosctl pause list`", json_get_string(job, "name"));
    cJSON_Delete(job);
    return code;
}

static int enable_job(struct invocation *invocation, const char *text)
{
    return post_to_job(invocation, text, "/enable", "enabled");
}

static int disable_job(struct invocation *invocation, const char *text)
{
    return post_to_job(invocation, text, "/disable", "disabled");
}

static int enable_jobs(struct invocation *invocation)
{
    return for_each_job(invocation, enable_job);
}

static int run_job_enable(struct invocation *invocation)
{
    return selection_run(invocation, SELECT_JOBS, enable_jobs);
}

static int disable_jobs(struct invocation *invocation)
{
    return for_each_job(invocation, disable_job);
}

static int run_job_disable(struct invocation *invocation)
{
    return selection_run(invocation, SELECT_JOBS, disable_jobs);
}

static int renew_ping_url(struct invocation *invocation, const char *text)
{
    return post_to_job(invocation, text, "/renew-ping-url", "has a new ping URL");
}

static int renew_ping_urls(struct invocation *invocation)
{
    return for_each_job(invocation, renew_ping_url);
}

static int run_job_renew_ping_url(struct invocation *invocation)
{
    return selection_run(invocation, SELECT_PING_JOBS, renew_ping_urls);
}

/* --- upcoming, validate-schedule --- */

static int run_job_upcoming(struct invocation *invocation)
{
    char reference[REFERENCE_SIZE];
    cJSON *answer;
    int code = resolve_job(invocation, invocation->arguments.operands[0], reference);
    if (code == EXIT_CODE_OK)
        code = get_upcoming(invocation, reference, arguments_number(&invocation->arguments, "count", 10), &answer);
    if (code != EXIT_CODE_OK)
        return code;
    const cJSON *instants = json_get(answer, "upcoming");
    if (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML) {
        code = invocation_show(invocation, answer);
    } else {
        if (cJSON_IsFalse(json_get(answer, "enabled")))
            complain(NULL, "the job is disabled: this is when it would run");
        if (cJSON_GetArraySize(instants) == 0 && json_get(answer, "excluded") == NULL)
            complain(NULL, json_has_true(answer, "at_boot")
                               ? "the job runs at each boot of its hosts, and when it is triggered"
                               : "the job has no further due times; it runs only when it is triggered");
        append_instants(invocation, answer, "upcoming");
        append_excluded(invocation, answer);
    }
    cJSON_Delete(answer);
    return code;
}

static void describe_schedule(struct invocation *invocation, const cJSON *answer)
{
    const char *words = json_get_string(answer, "description");
    const cJSON *warning, *next = json_get(answer, "next");
    if (words != NULL)
        text_append_safe(&invocation->out, words, strlen(words), TEXT_ONE_LINE);
    buffer_append_string(&invocation->out, cJSON_GetArraySize(next) > 0 ? "\nnext:\n" : "\n");
    append_instants(invocation, answer, "next");
    cJSON_ArrayForEach(warning, json_get(answer, "warnings")) {
        if (!cJSON_IsString(warning))
            continue;
        buffer_append_string(&invocation->out, "warning: ");
        text_append_safe(&invocation->out, warning->valuestring, strlen(warning->valuestring), TEXT_ONE_LINE);
        buffer_append_char(&invocation->out, '\n');
    }
}

static void write_schedule_request(const struct arguments *arguments, struct buffer *body)
{
    static const struct {
        const char *flag, *key;
    } texts[] = {{"timezone", "timezone"},   {"job", "job"},  {"dst-gap", "dst_gap"}, {"dst-overlap", "dst_overlap"},
                 {"day-match", "day_match"}, {"from", "from"}};
    struct json_writer w = json_writer_on(body);
    json_object_begin(&w);
    json_key(&w, "schedule");
    if (arguments->operand_count > 1)
        json_array_begin(&w);
    for (size_t i = 0; i < arguments->operand_count; i++)
        json_string(&w, arguments->operands[i]);
    if (arguments->operand_count > 1)
        json_array_end(&w);
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        if (arguments_has(arguments, texts[i].flag))
            json_member_string(&w, texts[i].key, arguments_text(arguments, texts[i].flag));
    json_member_int(&w, "count", arguments_number(arguments, "count", UPCOMING_SHOWN));
    json_object_end(&w);
}

static int run_validate_schedule(struct invocation *invocation)
{
    struct buffer body;
    cJSON *answer;
    buffer_init(&body, 1 << 20);
    write_schedule_request(&invocation->arguments, &body);
    if (body.failed != STATUS_OK) {
        buffer_deinit(&body);
        return complain_usage("the schedules are too long");
    }
    int code = rest_json(invocation, NULL,
                         &(struct request){.method = "POST", .path = "/api/v1/schedules/validate", .body = body.data},
                         &answer, NULL);
    buffer_deinit(&body);
    if (code != EXIT_CODE_OK)
        return code;
    if (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML)
        code = invocation_show(invocation, answer);
    else
        describe_schedule(invocation, answer);
    cJSON_Delete(answer);
    return code;
}

/* --- flags and help --- */

const struct flag job_list_flags[] = {
    JOB_FILTER_FLAGS,
    {"health", 0, FLAG_LIST, "STATES",
     "only jobs with this health, or one of several: failing,blocked,held,missed,..."},
    {"last-status", 0, FLAG_LIST, "STATUSES",
     "only jobs whose last run has one of these: failed,timeout,...; also --status"},
    {"node", 0, FLAG_TEXT, "NODE", "only jobs whose last run was on this node"},
    {"sort", 0, FLAG_TEXT, "FIELD", "name (default), created_at, last_run (the newest first) or next_run"},
    {"limit", 0, FLAG_NUMBER, "N", "show at most N jobs (default: all)"},
    WIDE_FLAG,
    END_OF_FLAGS,
};

const struct command command_job_list = {
    .group = "job",
    .name = "list",
    .operands = "",
    .flags = job_list_flags,
    .run = run_job_list,
    .summary = "List jobs",
    .details = "Examples:\n"
               "  chronosctl job list\n"
               "  chronosctl job list --tag team=backend --disabled\n"
               "  chronosctl job list -o yaml > jobs.yaml\n",
};

const struct command command_job_get = {
    .group = "job",
    .name = "get",
    .operands = "JOB",
    .operands_min = 1,
    .operands_max = 1,
    .run = run_job_get,
    .summary = "Show a job and its next five due times",
    .details = "Examples:\n"
               "  chronosctl job get nightly\n"
               "  chronosctl job get nightly -o yaml > nightly.yaml\n",
};

static const struct flag tag_flags[] = {TAG_INSTEAD_FLAG, END_OF_FLAGS};
static const struct flag delete_flags[] = {
    TAG_INSTEAD_FLAG,
    {"yes", 'y', FLAG_SWITCH, NULL, "with --tag: delete without asking"},
    {"cancel", 0, FLAG_SWITCH, NULL, "also cancel active runs"},
    {"keep-cron-line", 0, FLAG_SWITCH, NULL, "leave the line of an adopted job a comment, so that nothing runs it"},
    END_OF_FLAGS,
};

const struct command command_job_delete = {
    .group = "job",
    .name = "delete",
    .operands = "JOB...",
    .operands_max = ARGUMENTS_MAX,
    .flags = delete_flags,
    .run = run_job_delete,
    .summary = "Delete jobs; asks only with --tag",
    .details =
        "Active runs continue, unless you add --cancel. Waiting runs are cancelled, and a rollout starts no further host.\n"
        "An adopted job gives its line back to cron.\n"
        "\n"
        "Example:\n"
        "  chronosctl job delete nightly ping\n",
};

const struct command command_job_enable = {
    .group = "job",
    .name = "enable",
    .operands = "JOB...",
    .operands_max = ARGUMENTS_MAX,
    .flags = tag_flags,
    .run = run_job_enable,
    .summary = "Enable jobs, so that their schedules run them",
    .details = "Due times that passed while a job was disabled do not count as missed.\n",
};

const struct command command_job_disable = {
    .group = "job",
    .name = "disable",
    .operands = "JOB...",
    .operands_max = ARGUMENTS_MAX,
    .flags = tag_flags,
    .run = run_job_disable,
    .summary = "Disable jobs, so that their schedules do not run them",
    .details =
        "Runs that have started continue. Queued runs and the further hosts of a rollout are skipped, unless a user\n"
        "requested them. "
        "You can still trigger the jobs.\n"
        "\n"
        "Example:\n"
        "  chronosctl job disable --tag team=backend\n",
};

const struct command command_job_renew_ping_url = {
    .group = "job",
    .name = "renew-ping-url",
    .operands = "JOB...",
    .operands_max = ARGUMENTS_MAX,
    .flags = tag_flags,
    .run = run_job_renew_ping_url,
    .summary = "Give jobs a new ping URL",
    .details = "The old URL stops working at once.\n",
};

static const struct flag upcoming_flags[] = {
    {"count", 0, FLAG_NUMBER, "N", "number of due times to show (default 10)"},
    {"from", 0, FLAG_TEXT, "TIME", "show due times after this time, such as 2027-01-01T00:00:00Z (default: now)"},
    END_OF_FLAGS,
};

const struct command command_job_upcoming = {
    .group = "job",
    .name = "upcoming",
    .operands = "JOB",
    .operands_min = 1,
    .operands_max = 1,
    .flags = upcoming_flags,
    .run = run_job_upcoming,
    .summary = "Show when a job runs next",
    .details = "Example:\n"
               "  chronosctl job upcoming nightly --count 30\n",
};

static const struct flag validate_flags[] = {
    {"timezone", 0, FLAG_TEXT, "ZONE", "such as Europe/Berlin (default: scheduler.timezone of the server)"},
    CLOCK_FLAGS,
    {"count", 0, FLAG_NUMBER, "N", "number of due times to show (default 5)"},
    {"from", 0, FLAG_TEXT, "TIME", "show due times after this time, such as 2027-01-01T00:00:00Z (default: now)"},
    {"job", 'j', FLAG_TEXT, "JOB", "show the values that this job picks for H"},
    END_OF_FLAGS,
};

const struct command command_job_validate_schedule = {
    .group = "job",
    .name = "validate-schedule",
    .operands = "EXPR...",
    .operands_min = 1,
    .operands_max = 16,
    .flags = validate_flags,
    .run = run_validate_schedule,
    .summary = "Explain a schedule and show its next due times",
    .details = "Warns of valid expressions that are often mistakes.\n"
               "\n"
               "Examples:\n"
               "  chronosctl job validate-schedule '0 9 * * 1-5' --timezone America/New_York\n"
               "  chronosctl job validate-schedule '@every 90m'\n",
};
