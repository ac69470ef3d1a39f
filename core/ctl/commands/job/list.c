/* `job list`, and the filters that other commands share with it. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/job/secret_urls.h"
#include "ctl/commands/job/shown.h"
#include "ctl/commands/job/view.h"
#include "ctl/commands/selection.h"
#include "ctl/terminal/show.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "model/typed/pairs.h"

enum { LONG_LIST = 10000 };

int append_tag_filters(struct invocation *invocation, struct buffer *path)
{
    size_t cursor = 0;
    const char *tag;
    while ((tag = arguments_next(&invocation->arguments, "tag", &cursor)) != NULL) {
        struct pair pair = {.value = NULL};
        struct error ignored;
        if (pair_split(tag, '=', &pair, &ignored) != STATUS_OK)
            return complain_usage("--tag %s: write --tag key=value", tag);

        char name[sizeof "tag." + sizeof pair.key];
        (void)snprintf(name, sizeof name, "tag.%s", pair.key); /* fits */
        query_append(path, name, pair.value);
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
    if (arguments_has(arguments, "name-prefix"))
        query_append(path, "name", arguments_text(arguments, "name-prefix"));
    if (arguments_has(arguments, "source"))
        query_append(path, "source", arguments_text(arguments, "source"));
    if (arguments_has(arguments, "executor"))
        query_append(path, "executor", arguments_text(arguments, "executor"));
    return code;
}

static void cell_enabled(struct cell *cell)
{
    cell_yes_no(cell);
    if (!json_has_true(cell->object, cell->member))
        cell->style = CELL_FAINT;
}

/* Scripts read the status, the health and the exact times of --wide, so only the relative time gives way. */
static void cell_last_run(struct cell *cell)
{
    const char *activity = shown_activity_of(cell->object);
    if (activity != NULL && !cell->is_wide)
        cell_put(cell, CELL_BUSY, strcmp(activity, "running") == 0 ? "running now" : "waiting now");
    else
        cell_time(cell);
}

static void cell_health(struct cell *cell)
{
    const struct shown_health shown = shown_health_of(json_get(cell->object, "health"));
    cell_put(cell, shown.style, complain_is_for_people() ? shown.word : shown.state);
}

static void cell_command(struct cell *cell)
{
    const char *command = json_get_string(cell->object, "command");
    cell_put(cell, CELL_PLAIN, command != NULL ? command : json_get_string(cell->object, "url"));
}

static int job_table(struct invocation *invocation, struct row_list *rows)
{
    static const struct column columns[] = {
        {"NAME", .member = "name"},
        {"SCHEDULE", .write = cell_causes},
        {"ENABLED", .member = "enabled", .write = cell_enabled},
        {"EXECUTOR", .member = "executor"},
        {"NEXT RUN", .member = "next_run", .write = cell_time},
        {"LAST RUN", .member = "last_run", .write = cell_last_run},
        {"LAST STATUS", .member = "last_status", .write = cell_status},
        {"TIMEZONE", .member = "timezone", .shown = SHOWN_IF_WIDE},
        {"CONCURRENCY", .member = "concurrency", .shown = SHOWN_IF_WIDE},
        {"TAGS", .member = "tags", .write = cell_tags, .shown = SHOWN_IF_WIDE},
        {"VERSION", .member = "version", .write = cell_count, .shown = SHOWN_IF_WIDE},
        {"ID", .member = "id", .shown = SHOWN_IF_WIDE},
        {"HEALTH", .write = cell_health},
        {"COMMAND", .within = "config", .write = cell_command, .shown = SHOWN_IF_WANTED},
        END_OF_COLUMNS,
    };

    /* Scripts count the columns, so only people get the command, with --wide. */
    const struct layout layout = {.columns = columns, .cell_width_max = 60, .wants_optional = complain_is_for_people()};
    return listing_show_list(invocation, layout, rows);
}

static void prepare_urls(void *invocation, cJSON *job)
{
    secret_urls_prepare(invocation, job, SHOWS_ALL_URLS);
}

static int run_job_list(struct invocation *invocation)
{
    auto_buffer struct buffer path = {.data = NULL};
    auto_row_list struct row_list jobs = {.member = "jobs", .edit = prepare_urls, .edit_arg = invocation};
    int64_t limit = arguments_number(&invocation->arguments, "limit", 0);
    static const char *const same[] = {"node", "sort"};
    int code = job_list_path(invocation, &path);
    selection_query(&invocation->arguments, "health", "health", &path);
    selection_query(&invocation->arguments, "last-status", "last_status", &path);
    if (arguments_has(&invocation->arguments, "search")) {
        query_append(&path, "q", arguments_text(&invocation->arguments, "search"));
        query_append(&path, "in_command", "true");
    }
    if (arguments_has(&invocation->arguments, "alerts-nobody"))
        query_append(&path, "alerts_nobody",
                     arguments_switch(&invocation->arguments, "alerts-nobody", true) ? "true" : "false");
    for (size_t i = 0; i < sizeof same / sizeof *same; i++)
        if (arguments_has(&invocation->arguments, same[i]))
            query_append(&path, same[i], arguments_text(&invocation->arguments, same[i]));
    if (code == EXIT_CODE_OK)
        code = row_list_read(invocation, path.data, limit, &jobs);
    if (code != EXIT_CODE_OK)
        return code;
    if (invocation->format != FORMAT_TABLE)
        return row_list_print(invocation, &jobs, "name");

    code = invocation->for_people ? job_view_list(invocation, &jobs, path.data) : job_table(invocation, &jobs);
    if (limit == 0 && jobs.count > LONG_LIST)
        inform("these are %" PRId64 " jobs; --limit, --name-prefix or --tag shortens the list", jobs.count);
    return code;
}

static const struct flag job_list_flags[] = {
    JOB_FILTER_FLAGS,
    {"search", 0, FLAG_TEXT, "TEXT", "only jobs with this text, for example in their name, command or URL"},
    {"health", 0, FLAG_LIST, "STATES",
     "only jobs with this health, or one of several: failing,blocked,held,missed,..."},
    {"last-status", 0, FLAG_LIST, "STATUSES", "only jobs whose last run has one of these: failed,timeout,..."},
    {"node", 0, FLAG_TEXT, "NODE", "only jobs whose last run was on this node"},
    {"alerts-nobody", 0, FLAG_SWITCH, NULL, "only enabled jobs whose failure would reach no notifier"},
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
    .examples = "chronosctl job list\n"
                "chronosctl job list --tag team=backend --disabled\n"
                "chronosctl job list -o yaml > jobs.yaml\n",
};
