/* job history: the runs of one job. The table has one row for each series of skipped runs, so that the runs that have
 * started stay in sight. */
#include <stdio.h>
#include <string.h>

#include "ctl/client/default_limit.h"
#include "ctl/client/resolve.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/executions.h"
#include "ctl/terminal/text.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"

enum { ROWS_DEFAULT = 50, SKIPS_READ_MAX = 10000 };

/* `older` may be NULL. */
static bool continues_series(const cJSON *run, const cJSON *older)
{
    const bool are_skipped = json_has_string(run, "status", "skipped") && json_has_string(older, "status", "skipped");
    return are_skipped && json_has_string(older, "reason", json_get_text(run, "reason"));
}

/* Deletes the older runs of the series that `run` ends, and counts them in its result. False: out of memory. */
static bool fold_series(cJSON *runs, cJSON *run)
{
    int count = 1;
    for (; continues_series(run, run->next); count++)
        cJSON_Delete(cJSON_DetachItemViaPointer(runs, run->next));
    if (count == 1)
        return true;

    if (cJSON_AddNumberToObject(run, RUNS_IN_SERIES, count) == NULL)
        return false;

    char text[128];
    (void)snprintf(text, sizeof text, "%d runs in a row: %s", count, json_get_text(run, "reason"));
    cJSON_DeleteItemFromObjectCaseSensitive(run, "error");
    return cJSON_AddStringToObject(run, "error", text) != NULL;
}

/* Sets *is_cut if the default limit leaves runs out. */
static int show_folded(struct invocation *invocation, cJSON *runs, int64_t limit, bool *is_cut)
{
    cJSON *run = cJSON_GetArrayItem(runs, 0);
    for (int64_t rows = 0; run != NULL && rows < limit; run = run->next, rows++)
        if (!fold_series(runs, run))
            return complain_no_memory();

    *is_cut |= run != NULL && !arguments_has(&invocation->arguments, "limit");
    while (run != NULL) {
        cJSON *older = run->next;
        cJSON_Delete(cJSON_DetachItemViaPointer(runs, run));
        run = older;
    }
    return show_executions(invocation, runs);
}

static int show_ids(struct invocation *invocation, const cJSON *runs)
{
    const cJSON *run;
    cJSON_ArrayForEach(run, runs) {
        const char *id = json_get_text(run, "id");
        text_append_safe(&invocation->out, id, strlen(id), TEXT_ONE_LINE);
        buffer_append_char(&invocation->out, '\n');
    }
    return EXIT_CODE_OK;
}

static int run_job_history(struct invocation *invocation)
{
    char job[REFERENCE_SIZE];
    int code = resolve_job(invocation, invocation->arguments.operands[0], job);
    if (code != EXIT_CODE_OK)
        return code;

    const bool is_table = invocation->format == FORMAT_TABLE;
    const int64_t limit = arguments_number(&invocation->arguments, "limit", ROWS_DEFAULT);
    auto_buffer struct buffer path = {.size = 0};
    auto_json cJSON *response = NULL;
    api_path(&path, "jobs", job, "/executions");
    code = rest_list(invocation, path.data, "executions", is_table ? limit + SKIPS_READ_MAX : limit, &response);
    if (code != EXIT_CODE_OK)
        return code;

    cJSON *runs = cJSON_GetObjectItemCaseSensitive(response, "executions");
    bool is_cut = default_limit_has_cut(invocation, path.data, "executions", json_get_string(response, "next_cursor"));
    if (is_table)
        code = show_folded(invocation, runs, limit, &is_cut);
    else if (invocation->format == FORMAT_NAME)
        code = show_ids(invocation, runs);
    else
        code = invocation_show(invocation, response);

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
