/* list, get and delete of calendars, locks, variables, notifiers and pauses. resource_set.c has `set`. */
#include "ctl/commands/resources.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "ctl/client/listing.h"
#include "ctl/client/resolve.h"
#include "ctl/client/rest.h"
#include "ctl/commands/executions.h"
#include "ctl/commands/job/flags.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/locks.h"
#include "ctl/terminal/card.h"
#include "ctl/terminal/show.h"
#include "ctl/terminal/text.h"
#include "lib/base/cleanup.h"
#include "lib/base/jobs/job_file.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "model/holidays/entries.h"

enum { BODY_MAX = 4 << 20, CELL_WIDTH_MAX = 60, MESSAGES_SHOWN = 5 };

enum kind resource_kind(const struct invocation *invocation)
{
    enum kind kind = 0;
    while (strcmp(kinds[kind].noun, invocation->arguments.command->group) != 0)
        kind++;
    return kind;
}

/* --- cells --- */

/* Joins texts; "key=value" for the members of an object. */
static void append_joined(struct buffer *out, const cJSON *values)
{
    const cJSON *value;
    cJSON_ArrayForEach(value, values) {
        buffer_appendf(out, "%s%s%s", out->size > 0 ? ", " : "", value->string != NULL ? value->string : "",
                       value->string != NULL ? "=" : "");
        if (cJSON_IsString(value))
            buffer_append_string(out, value->valuestring);
        else
            json_print(out, value);
    }
}

static void cell_joined(struct cell *cell)
{
    append_joined(cell->text, cell_value(cell));
}

static void cell_capacity(struct cell *cell)
{
    buffer_append_int(cell->text, json_get_int(cell->object, "capacity", 1));
}

static void cell_holders(struct cell *cell)
{
    const int64_t others = json_get_int(cell->object, "other_holders", 0);
    if (others > 0) /* first, because a long cell is cut */
        buffer_appendf(cell->text, "%" PRId64 " outside of your scope", others);
    append_joined(cell->text, json_get(cell->object, "holders"));
}

/* "MON-FRI 22:00-06:00, 12:00-13:00" */
static void cell_weekly(struct cell *cell)
{
    const cJSON *window;
    cJSON_ArrayForEach(window, json_get(cell->object, "weekly")) {
        const char *days = json_get_string(window, "days"), *from = json_get_string(window, "from");
        const char *to = json_get_string(window, "to");
        buffer_appendf(cell->text, "%s%s%s%s-%s", cell->text->size > 0 ? ", " : "", days != NULL ? days : "",
                       days != NULL ? " " : "", from != NULL ? from : "?", to != NULL ? to : "?");
    }
}

static void cell_last_date(struct cell *cell)
{
    char text[CALENDAR_LAST_DATE_SIZE];
    const bool is_near = calendar_last_date(cell->object, cell->invocation->now_ms, text);
    cell_put(cell, is_near ? CELL_BAD : CELL_PLAIN, text);
}

/* "nightly, report", "tag team=backend", "all" */
static void pause_append_scope(struct buffer *out, const cJSON *pause)
{
    const cJSON *jobs = json_get(pause, "jobs");
    const cJSON *tags = json_get(pause, "tags");
    struct buffer text;
    buffer_init(&text, CELL_TEXT_MAX);
    append_joined(&text, tags);
    append_joined(out, jobs);
    if (text.size > 0)
        buffer_appendf(out, "%s%s", out->size > 0 ? " with tag " : "tag ", text.data);
    if (out->size == 0)
        buffer_append_string(out, "all");
    buffer_deinit(&text);
}

static void cell_pause_scope(struct cell *cell)
{
    pause_append_scope(cell->text, cell->object);
}

static void cell_pause_state(struct cell *cell)
{
    cell_string(cell);
    cell->style = json_has_string(cell->object, cell->member, "active") ? CELL_BUSY : CELL_FAINT;
}

static const struct column calendar_columns[] = {
    {"NAME", .member = "name"},
    {"DAYS", .member = "days", .write = cell_joined},
    {"WEEKLY", .write = cell_weekly},
    {"PERIODS", .member = "periods", .write = cell_length},
    {"TIMEZONE", .member = "timezone"},
    {"LAST DATE", .write = cell_last_date},
    {"TAGS", .member = "tags", .write = cell_joined, .if_empty = "shared", .shown = SHOWN_IF_WANTED},
    END_OF_COLUMNS,
};
static const struct column lock_columns[] = {
    {"NAME", .member = "name"},
    {"CAPACITY", .write = cell_capacity},
    {"HELD BY", .write = cell_holders},
    {"WAITING", .member = "waiters", .write = cell_joined},
    {"JOBS", .member = "jobs", .write = cell_joined},
    {"TAGS", .member = "tags", .write = cell_joined, .if_empty = "shared", .shown = SHOWN_IF_WANTED},
    END_OF_COLUMNS,
};

static void cell_variable(struct cell *cell)
{
    if (json_has_true(cell->object, "unset"))
        buffer_append_string(cell->text, "(not set)");
    else if (json_has_true(cell->object, "secret") && json_get(cell->object, "key") == NULL)
        buffer_append_string(cell->text, "******** (not encrypted)");
    else
        cell_string(cell);
}

static const struct column variable_columns[] = {
    {"NAME", .member = "name"},
    {"VALUE", .member = "value", .write = cell_variable},
    {"SECRET", .member = "secret", .write = cell_yes_no},
    {"CHANGED", .member = "updated_at", .write = cell_time},
    {"BY", .member = "updated_by"},
    {"TAGS", .member = "tags", .write = cell_joined, .if_empty = "shared", .shown = SHOWN_IF_WANTED},
    END_OF_COLUMNS,
};

static void cell_notifier_health(struct cell *cell)
{
    const char *state = json_get_string(json_get(cell->object, "shown"), "state");
    cell_put(cell, show_status_style(state), state);
}

static const struct column notifier_columns[] = {
    {"NAME", .member = "name"},
    {"EVENTS", .member = "on", .write = cell_joined, .if_empty = "all"},
    {"JOBS WITH TAG", .member = "tags", .write = cell_joined, .if_empty = "all"},
    {"EXECUTOR", .member = "executor"},
    {"FORM", .within = "config", .member = "form"},
    {"HEALTH", .within = "health", .write = cell_notifier_health},
    END_OF_COLUMNS,
};
static const struct column pause_columns[] = {
    {"ID", .header_for_people = "PAUSE ID", .member = "id"},
    {"STATE", .member = "state", .write = cell_pause_state},
    {"JOBS", .write = cell_pause_scope},
    {"FROM", .header_for_people = "START", .member = "from", .write = cell_time},
    {"UNTIL", .header_for_people = "END", .member = "until", .write = cell_time},
    {"COMMENT", .member = "reason", .usual = "-"},
    {"BY", .member = "updated_by", .usual = "-"},
    END_OF_COLUMNS,
};

/* --- list --- */

static const char *name_of(const cJSON *row)
{
    const char *name = json_get_string(row, "name");
    return name != NULL ? name : json_get_string(row, "id");
}

static void append_name(struct invocation *invocation, const cJSON *row)
{
    const char *name = name_of(row);
    text_append_safe(&invocation->out, name != NULL ? name : "?", name != NULL ? strlen(name) : 1, TEXT_ONE_LINE);
    buffer_append_char(&invocation->out, '\n');
}

static int show_table(struct invocation *invocation, struct row_list *rows)
{
    static const struct column *const columns[] = {
        [KIND_CALENDAR] = calendar_columns, [KIND_LOCK] = lock_columns,   [KIND_VARIABLE] = variable_columns,
        [KIND_NOTIFIER] = notifier_columns, [KIND_PAUSE] = pause_columns,
    };
    struct layout layout = {.columns = columns[resource_kind(invocation)], .cell_width_max = CELL_WIDTH_MAX};
    layout.wants_optional = row_list_has_field(rows, "tags");
    return listing_show_list(invocation, layout, rows);
}

int resource_get_list(struct invocation *invocation, enum kind kind, cJSON **ret)
{
    struct buffer path;
    api_path(&path, kinds[kind].list, NULL, NULL);
    int code = rest_list(invocation, path.data, kinds[kind].list, 0, ret);
    buffer_deinit(&path);
    return code;
}

int resource_list(struct invocation *invocation, enum kind kind, resource_table show)
{
    auto_row_list struct row_list rows = {.member = kinds[kind].list};
    auto_buffer struct buffer path = {.data = NULL};
    api_path(&path, kinds[kind].list, NULL, NULL);
    const int code = row_list_read(invocation, path.data, 0, &rows);
    if (code != EXIT_CODE_OK)
        return code;

    if (invocation->format == FORMAT_TABLE)
        return show(invocation, &rows);
    return row_list_print(invocation, &rows, "name");
}

/* Prints a table of rows that are in memory. */
static int show_array(struct invocation *invocation, const cJSON *array, resource_table show)
{
    auto_row_list struct row_list rows = {.member = "rows"};
    const cJSON *row;
    cJSON_ArrayForEach(row, array)
        row_list_add(&rows, row);
    return show(invocation, &rows);
}

int run_resource_list(struct invocation *invocation)
{
    cJSON *locks;
    if (resource_kind(invocation) != KIND_LOCK || invocation->format != FORMAT_TABLE)
        return resource_list(invocation, resource_kind(invocation), show_table);
    int code = locks_read_with_jobs(invocation, &locks);
    if (code != EXIT_CODE_OK)
        return code;
    code = show_array(invocation, locks, show_table);
    cJSON_Delete(locks);
    return code;
}

/* --- get --- */

int resource_find(struct invocation *invocation, enum kind kind, const char *name, cJSON **ret, char etag[128])
{
    struct buffer path;
    struct response response;
    struct error err;
    int code = EXIT_CODE_OK;
    *ret = NULL;
    etag[0] = '\0';
    api_path(&path, kinds[kind].list, name, NULL);
    enum status status =
        client_call(invocation->client, &(struct request){.method = "GET", .path = path.data}, &response, &err);
    buffer_deinit(&path);
    if (status != STATUS_OK)
        return complain_error(NULL, &err);
    if (response.status >= 200 && response.status <= 299) {
        code = rest_parse(invocation, NULL, &response, ret);
        memcpy(etag, response.etag, sizeof response.etag);
    } else if (response.status != 404 || !response.is_problem) {
        code = problem_report(&invocation->arguments, NULL, client_server(invocation->client), &response);
    }
    response_deinit(&response);
    return code;
}

static int show_one(struct invocation *invocation, const cJSON *resource)
{
    const cJSON *member;
    if (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML)
        return invocation_show(invocation, resource);
    if (invocation->format == FORMAT_NAME)
        append_name(invocation, resource);
    else
        cJSON_ArrayForEach(member, resource)
            append_member(invocation, member);
    return EXIT_CODE_OK;
}

/* *ret NULL: the token may not read them, because the notifier also serves other jobs. */
static int get_messages(struct invocation *invocation, const char *name, cJSON **ret)
{
    struct buffer path;
    struct response response;
    struct error err;
    int code = EXIT_CODE_OK;
    *ret = NULL;
    api_path(&path, kinds[KIND_NOTIFIER].list, name, "/executions");
    buffer_appendf(&path, "?limit=%d", MESSAGES_SHOWN);
    enum status status =
        client_call(invocation->client, &(struct request){.method = "GET", .path = path.data}, &response, &err);
    buffer_deinit(&path);
    if (status != STATUS_OK)
        return complain_error(NULL, &err);
    if (response.status == 200)
        code = rest_parse(invocation, NULL, &response, ret);
    else if (response.status != 403)
        code = problem_report(&invocation->arguments, NULL, client_server(invocation->client), &response);
    response_deinit(&response);
    return code;
}

/* The newest messages of a notifier. */
static int show_messages(struct invocation *invocation, const char *name)
{
    cJSON *answer;
    int code = get_messages(invocation, name, &answer);
    if (code != EXIT_CODE_OK)
        return code;
    const cJSON *rows = json_get(answer, "executions");
    buffer_append_string(&invocation->out, cJSON_GetArraySize(rows) > 0 ? "\nmessages:\n" : "");
    if (cJSON_GetArraySize(rows) > 0)
        code = show_array(invocation, rows, show_executions);
    cJSON_Delete(answer);
    return code;
}

/* *ret NULL: no job names the lock, so the server's own answer says everything. */
static int get_lock_of_jobs(struct invocation *invocation, const char *name, cJSON **ret)
{
    cJSON *locks;
    const int code = locks_read_with_jobs(invocation, &locks);
    if (code != EXIT_CODE_OK)
        return code;
    cJSON *lock = locks_find(locks, name);
    *ret = json_get(lock, "jobs") != NULL ? cJSON_DetachItemViaPointer(locks, lock) : NULL;
    if (invocation->format != FORMAT_TABLE) /* a file for job apply has no such member */
        cJSON_DeleteItemFromObjectCaseSensitive(*ret, "jobs");
    cJSON_Delete(locks);
    return EXIT_CODE_OK;
}

int run_resource_get(struct invocation *invocation)
{
    enum kind kind = resource_kind(invocation);
    char id[REFERENCE_SIZE];
    const char *name = invocation->arguments.operands[0];
    struct buffer path;
    cJSON *resource = NULL;
    int code = kind == KIND_PAUSE  ? resolve_pause(invocation, name, id)
               : kind == KIND_LOCK ? get_lock_of_jobs(invocation, name, &resource)
                                   : EXIT_CODE_OK;
    if (code != EXIT_CODE_OK)
        return code;
    api_path(&path, kinds[kind].list, kind == KIND_PAUSE ? id : name, NULL);
    if (resource == NULL)
        code = rest_json(invocation, NULL, &(struct request){.method = "GET", .path = path.data}, &resource, NULL);
    buffer_deinit(&path);
    if (code != EXIT_CODE_OK)
        return code;
    code = show_one(invocation, resource);
    cJSON_Delete(resource);
    if (code == EXIT_CODE_OK && kind == KIND_NOTIFIER && invocation->format == FORMAT_TABLE)
        code = show_messages(invocation, name);
    return code;
}

/* --- delete --- */

static int delete_one(struct invocation *invocation, enum kind kind, const char *name)
{
    struct buffer path;
    struct response response;
    api_path(&path, kinds[kind].list, name, NULL);
    int code = rest_call(invocation, NULL, &(struct request){.method = "DELETE", .path = path.data}, &response);
    buffer_deinit(&path);
    if (code != EXIT_CODE_OK)
        return code;
    auto_json cJSON *answer = NULL;
    if (response.status == 200)
        (void)rest_parse(invocation, NULL, &response, &answer); /* it reports its error */
    show_warnings(name, json_get(answer, "warnings"));
    response_deinit(&response);
    if (invocation->format == FORMAT_NAME)
        buffer_appendf(&invocation->out, "%s\n", name);
    else if (invocation->format == FORMAT_TABLE && kind == KIND_PAUSE)
        say_line(invocation, "Ended the pause (id %s)", say_id(invocation, name));
    else if (invocation->format == FORMAT_TABLE)
        say_line(invocation, "Deleted %s %s%s", kinds[kind].noun, name,
                 kind == KIND_TEAM ? "; its jobs stay, without its limits, and run as the jobs' user" : "");
    return EXIT_CODE_OK;
}

int run_resource_delete(struct invocation *invocation)
{
    enum kind kind = resource_kind(invocation);
    int code = EXIT_CODE_OK;
    for (size_t i = 0; i < invocation->arguments.operand_count; i++) {
        int one = delete_one(invocation, kind, invocation->arguments.operands[i]);
        code = code == EXIT_CODE_OK ? one : code;
    }
    return code;
}

/* --- the end of pauses --- */

static bool has_ended(const cJSON *pause)
{
    const char *state = json_get_string(pause, "state");
    return state != NULL && strcmp(state, "ended") == 0;
}

/* True if the pause is for this job alone. */
static bool is_of_job(const cJSON *pause, const char *job)
{
    const cJSON *jobs = json_get(pause, "jobs"), *only = cJSON_GetArrayItem(jobs, 0);
    return cJSON_GetArraySize(jobs) == 1 && cJSON_IsString(only) && strcmp(only->valuestring, job) == 0 &&
           cJSON_GetArraySize(json_get(pause, "tags")) == 0;
}

/* Ends the pauses of a job, those with exactly these tags, or all of them (both NULL). */
static int end_pauses(struct invocation *invocation, const char *job, const cJSON *tags)
{
    cJSON *answer;
    const cJSON *pause;
    int ended = 0, others = 0, code = resource_get_list(invocation, KIND_PAUSE, &answer);
    if (code != EXIT_CODE_OK)
        return code;
    cJSON_ArrayForEach(pause, json_get(answer, kinds[KIND_PAUSE].list)) {
        const char *id = json_get_string(pause, "id");
        if (id == NULL || has_ended(pause))
            continue;
        if ((job != NULL && !is_of_job(pause, job)) ||
            (tags != NULL && !cJSON_Compare(tags, json_get(pause, "tags"), true))) {
            others++;
            continue;
        }
        int one = delete_one(invocation, KIND_PAUSE, id);
        code = code == EXIT_CODE_OK ? one : code;
        ended++;
    }
    cJSON_Delete(answer);
    if (ended > 0 || (job == NULL && tags == NULL))
        return code;
    if (tags != NULL)
        complain(NULL, "no pause has exactly these tags; see chronosctl pause list");
    else
        complain(NULL, "no pause is for the job \"%s\" alone%s", job,
                 others > 0 ? "; chronosctl job resume takes it out of a pause of several jobs" : "");
    return EXIT_CODE_NOT_FOUND;
}

static int end_tagged_pauses(struct invocation *invocation)
{
    struct error err = {.message = "out of memory"};
    cJSON *wanted = cJSON_CreateObject();
    const int code = wanted != NULL && job_flags_tags(&invocation->arguments, wanted, &err) == STATUS_OK
                         ? end_pauses(invocation, NULL, json_get(wanted, "tags"))
                         : complain_usage("%s", err.message);
    cJSON_Delete(wanted);
    return code;
}

int run_pause_delete(struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    char id[REFERENCE_SIZE];
    int code = EXIT_CODE_OK;
    if (arguments_switch(arguments, "all", false) + arguments_has(arguments, "tag") + (arguments->operand_count > 0) !=
        1)
        return complain_usage("pause delete needs the id of a pause, the name of a job, --tag or --all");
    if (arguments_has(arguments, "tag"))
        return end_tagged_pauses(invocation);
    if (arguments->operand_count == 0)
        return end_pauses(invocation, NULL, NULL);
    for (size_t i = 0; i < arguments->operand_count; i++) {
        const char *text = arguments->operands[i];
        int one;
        if (strncmp(text, "pause_", 6) != 0)
            one = end_pauses(invocation, text, NULL);
        else if ((one = resolve_pause(invocation, text, id)) == EXIT_CODE_OK)
            one = delete_one(invocation, KIND_PAUSE, id);
        code = code == EXIT_CODE_OK ? one : code;
    }
    return code;
}

/* --- set --- */

bool resource_has_scope_flags(const struct arguments *arguments)
{
    return arguments_has(arguments, "tag") || arguments_switch(arguments, "shared", false);
}

int resource_put_scope(const struct arguments *arguments, cJSON *document)
{
    struct error err;
    if (!arguments_switch(arguments, "shared", false))
        return job_flags_tags(arguments, document, &err) == STATUS_OK ? EXIT_CODE_OK
                                                                      : complain_usage("%s", err.message);
    if (arguments_has(arguments, "tag"))
        return complain_usage("--tag and --shared exclude each other");
    cJSON_DeleteItemFromObjectCaseSensitive(document, "tags");
    if (cJSON_AddObjectToObject(document, "tags") != NULL)
        return EXIT_CODE_OK;
    return complain_no_memory();
}

/* *ret_is_same: the answer has the ETag `etag`. A dry run has it if nothing would change. */
static int put_resource(struct invocation *invocation, enum kind kind, const char *name, const char *etag,
                        const cJSON *document, bool dry_run, cJSON **ret, bool *ret_is_same)
{
    char new_etag[128] = "";
    struct buffer path;
    api_path(&path, kinds[kind].list, name, NULL);
    if (dry_run)
        query_append(&path, "dry_run", "true");
    const struct request request = {.method = "PUT",
                                    .path = path.data,
                                    .if_match = *etag != '\0' ? etag : NULL,
                                    .names_machine = kind == KIND_NOTIFIER};
    const int code = send_job(invocation, NULL, &request, document, ret, new_etag);
    buffer_deinit(&path);
    *ret_is_same = *etag != '\0' && strcmp(etag, new_etag) == 0;
    return code;
}

int resource_store(struct invocation *invocation, enum kind kind, const char *name, const char *etag,
                   const cJSON *document, const char *more)
{
    char what[256];
    cJSON *answer;
    bool is_same;
    const bool dry_run = arguments_switch(&invocation->arguments, "dry-run", false);
    const bool compares = *etag != '\0' && kind != KIND_VARIABLE; /* storing a secret again encrypts it anew */
    int code = put_resource(invocation, kind, name, etag, document, dry_run || compares, &answer, &is_same);
    if (code == EXIT_CODE_OK && compares && !dry_run && !is_same) {
        cJSON_Delete(answer);
        code = put_resource(invocation, kind, name, etag, document, false, &answer, &is_same);
    }
    if (code != EXIT_CODE_OK)
        return code;
    const char *result = *etag == '\0' ? "created" : compares && is_same ? "unchanged" : "updated";
    if (kind == KIND_VARIABLE && json_has_true(answer, "secret"))
        more = "secret";
    (void)snprintf(what, sizeof what, "%s%s%s%s", dry_run ? "is valid and would be " : "", result,
                   more != NULL ? ": " : "", more != NULL ? more : "");
    show_warnings(NULL, json_get(answer, "warnings"));
    code = show_item_done(invocation, kind, answer, what);
    cJSON_Delete(answer);
    return code;
}

/* A time in a flag refers to the clock of this machine, so the user must find it again beside that of the job. */
static void append_local_clock(const struct invocation *invocation, int64_t at_ms, const char *timezone,
                               struct buffer *out)
{
    struct when_zone local, of_job;
    when_zone_open(NULL, &local);
    when_zone_open(timezone, &of_job);
    const bool has_both = local.zone != NULL && of_job.zone != NULL;
    if (has_both && zone_offset(local.zone, at_ms / 1000) != zone_offset(of_job.zone, at_ms / 1000)) {
        buffer_append_string(out, " (");
        people_append_clock(out, at_ms, invocation->now_ms, local.zone);
        buffer_append_string(out, " on this machine)");
    }
    when_zone_close(&of_job);
    when_zone_close(&local);
}

/* People get the times of a pause of one job in the zone of that job. */
static void append_pause_time(struct invocation *invocation, const cJSON *pause, const char *field, struct buffer *out)
{
    const cJSON *jobs = json_get(pause, "jobs");
    auto_json cJSON *job = NULL;
    if (invocation->for_people && cJSON_GetArraySize(jobs) == 1 && cJSON_IsString(jobs->child))
        job = rest_peek(invocation, "jobs", jobs->child->valuestring, NULL);

    int64_t at_ms;
    if (job == NULL || !json_get_time(pause, field, &at_ms)) {
        append_exact_time(invocation, json_get_string(pause, field), out);
        return;
    }

    const char *timezone = job_file_zone(job);
    say_time(invocation, at_ms, timezone, out);
    append_local_clock(invocation, at_ms, timezone, out);
}

int show_pause(struct invocation *invocation, const cJSON *pause, const char *what)
{
    const char *id = json_get_string(pause, "id"), *until = json_get_string(pause, "until");
    const char *state = json_get_string(pause, "state");
    struct buffer line, scope;
    if (invocation->format != FORMAT_TABLE)
        return show_one(invocation, pause);
    buffer_init(&line, CELL_TEXT_MAX);
    buffer_init(&scope, CELL_TEXT_MAX);
    id = id != NULL ? id : "?";
    buffer_appendf(&line, "Pause %s for ", what);
    pause_append_scope(&scope, pause);
    buffer_appendf(&line, "%s%s", scope.data, strcmp(scope.data, "all") == 0 ? " jobs" : "");
    if (state != NULL && strcmp(state, "planned") == 0) {
        buffer_append_string(&line, ", from ");
        append_pause_time(invocation, pause, "from", &line);
    }
    buffer_append_string(&line, ", until ");
    if (until != NULL)
        append_pause_time(invocation, pause, "until", &line);
    else if (strcmp(invocation->arguments.command->group, "job") == 0 && !json_has_string(pause, "state", "planned"))
        buffer_appendf(&line, "`chronosctl job resume %s` ends it", scope.data);
    else
        buffer_append_string(&line, "`chronosctl pause delete` ends it");
    say_line(invocation, "%s", line.size > 0 ? line.data : "");
    say_line(invocation, "  Pause id: %s", say_id(invocation, id));
    buffer_deinit(&scope);
    buffer_deinit(&line);
    return EXIT_CODE_OK;
}
