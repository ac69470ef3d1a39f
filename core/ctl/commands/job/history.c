/* job history: the runs of one job. The table has one row for each series of skipped runs, so that the runs that have
 * started stay in sight. */
#include <stdio.h>
#include <string.h>

#include "ctl/client/default_limit.h"
#include "ctl/client/resolve.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/executions.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"

enum { ROWS_DEFAULT = 50, SKIPS_READ_MAX = 10000, READ_GROWTH = 8 };

/* `older` may be NULL. */
static bool continues_series(const cJSON *run, const cJSON *older)
{
    const bool are_skipped = json_has_string(run, "status", "skipped") && json_has_string(older, "status", "skipped");
    return are_skipped && json_has_string(older, "reason", json_get_text(run, "reason"));
}

/* Says in the result of a run that it stands for a series of `count` runs. False: out of memory. */
static bool mark_series(cJSON *run, int count)
{
    if (count == 1)
        return true;

    if (cJSON_AddNumberToObject(run, RUNS_IN_SERIES, count) == NULL)
        return false;

    char text[128];
    (void)snprintf(text, sizeof text, "%d runs in a row: %s", count, json_get_text(run, "reason"));
    cJSON_DeleteItemFromObjectCaseSensitive(run, "error");
    return cJSON_AddStringToObject(run, "error", text) != NULL;
}

/* Adds at most `limit` rows to `folded`. *ret_has_more: a further run follows them. */
static int fold(struct row_list *runs, int64_t limit, struct row_list *folded, bool *ret_has_more)
{
    auto_row_walk struct row_walk walk = {.list = runs};
    (void)row_walk_next(&walk);
    while (walk.row != NULL && folded->count < limit) {
        auto_json cJSON *run = row_walk_take(&walk);
        int count = 1;
        while (continues_series(run, row_walk_next(&walk)))
            count++;
        if (!mark_series(run, count))
            return complain_no_memory();
        row_list_add(folded, run);
    }

    *ret_has_more = walk.row != NULL;
    return runs->code;
}

/* A row can stand for many runs, so this reads more and more runs until the table is full. *ret_is_cut: the default
 * limit leaves runs out. */
static int show_folded(struct invocation *invocation, const char *path, int64_t limit, bool *ret_is_cut)
{
    for (int64_t extra = limit + 1;; extra *= READ_GROWTH) {
        if (extra > SKIPS_READ_MAX)
            extra = SKIPS_READ_MAX;

        auto_row_list struct row_list runs = {.member = "executions"};
        auto_row_list struct row_list folded = {.member = "executions"};
        bool has_more = false;
        int code = row_list_read(invocation, path, limit + extra, &runs);
        if (code == EXIT_CODE_OK)
            code = fold(&runs, limit, &folded, &has_more);
        if (code != EXIT_CODE_OK)
            return code;

        const char *cursor = row_list_cursor(&runs);
        const bool is_final = has_more || cursor == NULL || extra == SKIPS_READ_MAX;
        if (!is_final)
            continue;

        if (has_more)
            *ret_is_cut = !arguments_has(&invocation->arguments, "limit");
        else
            *ret_is_cut = default_limit_has_cut(invocation, path, "executions", cursor);
        return show_executions(invocation, &folded);
    }
}

static int show_each_run(struct invocation *invocation, const char *path, int64_t limit, bool *ret_is_cut)
{
    auto_row_list struct row_list runs = {.member = "executions"};
    const int code = row_list_read(invocation, path, limit, &runs);
    if (code != EXIT_CODE_OK)
        return code;

    *ret_is_cut = default_limit_has_cut(invocation, path, "executions", row_list_cursor(&runs));
    return row_list_print(invocation, &runs, "id");
}

static int run_job_history(struct invocation *invocation)
{
    char job[REFERENCE_SIZE];
    int code = resolve_job(invocation, invocation->arguments.operands[0], job);
    if (code != EXIT_CODE_OK)
        return code;

    const int64_t limit = arguments_number(&invocation->arguments, "limit", ROWS_DEFAULT);
    auto_buffer struct buffer path = {.size = 0};
    api_path(&path, "jobs", job, "/executions");
    bool is_cut = false;
    if (invocation->format == FORMAT_TABLE)
        code = show_folded(invocation, path.data, limit, &is_cut);
    else
        code = show_each_run(invocation, path.data, limit, &is_cut);

    if (code == EXIT_CODE_OK && is_cut)
        code = default_limit_report(invocation, ROWS_DEFAULT);
    return code;
}

static const struct flag history_flags[] = {
    {"limit", 0, FLAG_NUMBER, "N", "show at most N rows (default 50)"},
    {"wide", 0, FLAG_SWITCH, NULL, "more columns, and exact times"},
    END_OF_FLAGS,
};

const struct command command_job_history = {
    .group = "job",
    .name = "history",
    .operands = "JOB",
    .operands_min = 1,
    .operands_max = 1,
    .flags = history_flags,
    .run = run_job_history,
    .summary = "List the runs of a job, newest first",
    .examples = "chronosctl job history backup\n",
    .details =
        "The table has one row for each series of skipped runs. \"run list JOB\" shows every run, and has filters.\n",
};
