/* job missed: lists the due times at which a job did not run. */
#include <string.h>

#include "ctl/client/listing.h"
#include "ctl/client/default_limit.h"
#include "ctl/client/resolve.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/host/rollout.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/terminal/card.h"
#include "lib/base/cleanup.h"
#include "lib/base/jobs/job_file.h"
#include "lib/base/json_get.h"
#include "state/rows/record.h"

enum { SHOWN_DEFAULT = 50, SKIPPED_READ_MAX = 1000 };

/* As the job's health counts them: not those that are skipped by plan, and not those that somebody triggered. */
static bool is_missed(const cJSON *run)
{
    const char *trigger = json_get_string(run, "trigger");
    return reason_loses_time(reason_parse(json_get_string(run, "reason"))) && trigger != NULL &&
           strcmp(trigger, "manual") != 0;
}

/* Keeps the newest first, and at most `limit` (0: all). Takes ownership of `run`. */
static void insert_run(cJSON *runs, cJSON *run, int64_t limit)
{
    const char *time = json_get_string(run, "scheduled_time"), *other;
    int at = 0;
    for (const cJSON *next = runs->child;
         next != NULL && time != NULL && (other = json_get_string(next, "scheduled_time")) != NULL &&
         strcmp(other, time) >= 0;
         next = next->next)
        at++;
    if (!cJSON_InsertItemInArray(runs, at, run))
        cJSON_Delete(run);
    if (limit > 0 && cJSON_GetArraySize(runs) > limit)
        cJSON_DeleteItemFromArray(runs, (int)limit);
}

/* Such a time has a run in the history instead of a row in `missed`: a skipped one, or a success that some hosts
 * missed. Adds it to the member `skipped`, and sets *is_cut if the default limit leaves a run out. */
static int add_skipped(struct invocation *invocation, const char *reference, const char *status, int64_t limit,
                       cJSON *answer, bool *is_cut)
{
    struct buffer path;
    cJSON *list = NULL, *skipped = json_get(answer, "skipped");
    api_path(&path, "jobs", reference, "/executions");
    query_append(&path, "status", status);
    int code = rest_list(invocation, path.data, "executions", SKIPPED_READ_MAX, &list);
    buffer_deinit(&path);
    cJSON *runs = json_get(list, "executions");
    for (cJSON *run = cJSON_GetArrayItem(runs, 0), *next; run != NULL; run = next) {
        next = run->next;
        if (!is_missed(run) && !rollout_was_missed(run))
            continue;
        *is_cut |= cJSON_GetArraySize(skipped) == limit && !arguments_has(&invocation->arguments, "limit");
        if (skipped != NULL || (skipped = cJSON_AddArrayToObject(answer, "skipped")) != NULL)
            insert_run(skipped, cJSON_DetachItemViaPointer(runs, run), limit);
    }
    cJSON_Delete(list);
    return code;
}

static void cell_due_times(struct cell *cell)
{
    cell_count(cell);
    if (json_has_true(cell->object, "at_least"))
        buffer_append_string(cell->text, " or more");
}

/* A skipped run has other members than a range, so it fills the columns itself. */
static void add_skipped_row(struct table *table, const cJSON *run)
{
    const char *reason = json_get_string(run, "reason"), *id = json_get_string(run, "id");
    table_cell(table, CELL_PLAIN, json_get_string(run, "scheduled_time"));
    table_cell(table, CELL_PLAIN, json_get_string(run, "scheduled_time"));
    table_cell(table, CELL_PLAIN, "1");
    table_cell(table, CELL_PLAIN, reason);
    table_cell(table, CELL_PLAIN, json_get_string(run, "completed_at"));
    if ((rollout_was_missed(run) || reason_parse(reason) == REASON_OVERLAP) && json_get_string(run, "error") != NULL)
        table_cellf(table, CELL_PLAIN, "%s: %s", id != NULL ? id : "The run", json_get_string(run, "error"));
    else
        table_cellf(table, CELL_PLAIN, "%s was skipped. %s", id != NULL ? id : "The run",
                    reason_sentence(reason_parse(reason)));
}

/* Times of the API have one form, so they compare as texts. */
static bool is_newer(const cJSON *run, const cJSON *row)
{
    const char *time = json_get_string(run, "scheduled_time"), *last = json_get_string(row, "last");
    return time != NULL && last != NULL && strcmp(time, last) > 0;
}

static void say_missed(struct invocation *invocation, const cJSON *row, bool is_run, const char *timezone)
{
    auto_buffer struct buffer text = {.limit = CELL_TEXT_MAX};
    const int64_t count = json_get_int(row, "count", 1);
    buffer_appendf(&text, "Missed %s%lld due %s ", json_has_true(row, "at_least") ? "at least " : "", (long long)count,
                   count == 1 ? "time:" : "times from");
    int64_t at_ms;
    if (json_get_time(row, is_run ? "scheduled_time" : "first", &at_ms))
        say_time(invocation, at_ms, timezone, &text);
    if (count > 1 && json_get_time(row, "last", &at_ms)) {
        buffer_append_string(&text, ", to ");
        say_time(invocation, at_ms, timezone, &text);
    }
    if (is_run)
        buffer_appendf(&text, " (run %s)", people_short_id(json_get_text(row, "id")));
    say_line(invocation, "%s", text.size > 0 ? text.data : "");

    const char *why = json_get_string(row, rollout_was_missed(row) ? "error" : "detail");
    say_line(invocation, "  %s", why != NULL ? why : reason_sentence(reason_parse(json_get_string(row, "reason"))));
}

static int say_all_missed(struct invocation *invocation, const char *reference, const cJSON *answer)
{
    auto_json cJSON *job = rest_peek(invocation, "jobs", reference, NULL);
    const cJSON *row = cJSON_GetArrayItem(json_get(answer, "missed"), 0);
    const cJSON *run = cJSON_GetArrayItem(json_get(answer, "skipped"), 0);
    if (row == NULL && run == NULL)
        say_line(invocation,
                 "No missed runs. To list all runs, even those that were skipped on purpose: chronosctl job history %s",
                 reference);

    while (row != NULL || run != NULL) {
        const bool is_run = row == NULL || (run != NULL && is_newer(run, row));
        const cJSON **next = is_run ? &run : &row;
        say_missed(invocation, *next, is_run, job_file_zone(job));
        *next = (*next)->next;
    }
    return say_if_outdated(invocation);
}

/* Both lists have the newest first. */
static int show_missed(struct invocation *invocation, const cJSON *rows, const cJSON *skipped)
{
    static const struct column columns[] = {
        {"FIRST", .member = "first"},
        {"LAST", .member = "last"},
        {"SLOTS", .member = "count", .write = cell_due_times},
        {"REASON", .member = "reason"},
        {"DECIDED", .member = "decided_at"},
        {"WHY", .member = "detail"},
        END_OF_COLUMNS,
    };
    struct listing listing;
    const cJSON *row, *run = cJSON_GetArrayItem(skipped, 0);
    listing_init(&listing, invocation, (struct layout){.columns = columns});
    cJSON_ArrayForEach(row, rows) {
        for (; run != NULL && is_newer(run, row); run = run->next)
            add_skipped_row(&listing.table, run);
        listing_add(&listing, row);
    }
    for (; run != NULL; run = run->next)
        add_skipped_row(&listing.table, run);
    return invocation_table(invocation, &listing.table);
}

static int run_job_missed(struct invocation *invocation)
{
    char reference[REFERENCE_SIZE];
    struct buffer path;
    cJSON *answer = NULL;
    const int64_t limit = arguments_number(&invocation->arguments, "limit", SHOWN_DEFAULT);
    int code = resolve_job(invocation, invocation->arguments.operands[0], reference);
    if (code != EXIT_CODE_OK)
        return code;
    api_path(&path, "jobs", reference, "/missed");
    code = rest_list(invocation, path.data, "missed", limit, &answer);
    bool is_cut = default_limit_has_cut(invocation, path.data, "missed", json_get_string(answer, "next_cursor"));
    buffer_deinit(&path);
    if (code != EXIT_CODE_OK)
        return code;
    code = add_skipped(invocation, reference, "skipped", limit, answer, &is_cut);
    if (code == EXIT_CODE_OK && rollout_is_used(invocation, reference))
        code = add_skipped(invocation, reference, "success", limit, answer, &is_cut);
    if (code == EXIT_CODE_OK && (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML))
        code = invocation_show(invocation, answer);
    else if (code == EXIT_CODE_OK && invocation->for_people)
        code = say_all_missed(invocation, reference, answer);
    else if (code == EXIT_CODE_OK)
        code = show_missed(invocation, json_get(answer, "missed"), json_get(answer, "skipped"));
    if (code == EXIT_CODE_OK && is_cut)
        code = default_limit_report(invocation, SHOWN_DEFAULT);
    cJSON_Delete(answer);
    return code;
}

static const struct flag missed_flags[] = {
    {"limit", 0, FLAG_NUMBER, "N", "show at most N lines, the newest first (default 50)"},
    END_OF_FLAGS,
};

const struct command command_job_missed = {
    .group = "job",
    .name = "missed",
    .operands = "JOB",
    .operands_min = 1,
    .operands_max = 1,
    .flags = missed_flags,
    .run = run_job_missed,
    .summary = "Show the due times at which a job did not run, and why",
    .examples = "chronosctl job missed nightly\n",
    .details =
        "job explain gives details for one due time. For an autonomous job, job hosts --host lists what one host skipped.\n",
};
