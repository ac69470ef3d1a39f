/* round list, get and cancel. */
#include "ctl/client/listing.h"
#include "ctl/client/default_limit.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/executions.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/round/choice.h"
#include "ctl/commands/round/items.h"
#include "ctl/commands/round/round.h"
#include "ctl/commands/round/steps.h"
#include "ctl/terminal/card.h"
#include "ctl/terminal/show.h"
#include "ctl/commands/selection.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"

enum { LIST_DEFAULT = 50, CELL_WIDTH_MAX = 60 };

/* --- list --- */

static int list_rounds(struct invocation *invocation, struct row_list *rounds, bool *ret_is_cut)
{
    const struct arguments *arguments = &invocation->arguments;
    const char *job = arguments_text(arguments, "job");
    char reference[REFERENCE_SIZE];
    int code = job != NULL ? resolve_job(invocation, job, reference) : EXIT_CODE_OK;
    if (code != EXIT_CODE_OK)
        return code;

    auto_buffer struct buffer path = {.limit = 0};
    api_path(&path, "rounds", NULL, NULL);
    if (job != NULL)
        query_append(&path, "job", reference);
    selection_query(arguments, "status", "status", &path);
    code = append_tag_filters(invocation, &path);
    if (code == EXIT_CODE_OK)
        code = row_list_read(invocation, path.data, arguments_number(arguments, "limit", LIST_DEFAULT), rounds);
    if (code == EXIT_CODE_OK)
        *ret_is_cut = default_limit_has_cut(invocation, path.data, "rounds", row_list_cursor(rounds));
    return code;
}

static void cell_round_status(struct cell *cell)
{
    const char *status = json_get_string(cell->object, "status");
    cell_put(cell, show_status_style(status),
             json_has_string(cell->object, "reason", "approval") ? "approval" : status);
}

static void cell_step_counts(struct cell *cell)
{
    const cJSON *counts = cell_value(cell);
    if (cell->invocation->for_people && cJSON_GetArraySize(counts) == 1 && json_get(counts, "success") != NULL)
        buffer_appendf(cell->text, "%d job%s succeeded", counts->child->valueint,
                       counts->child->valueint == 1 ? "" : "s");
    else
        step_counts_append(counts, cell->text);
}

static void cell_items(struct cell *cell)
{
    if (cell_value(cell) != NULL)
        items_append(cell_value(cell), cell->text);
}

static void cell_values(struct cell *cell)
{
    step_values_append(cell_value(cell), cell->text);
}

static int show_table(struct invocation *invocation, struct row_list *rounds)
{
    static const struct column columns[] = {
        {"ID", .header_for_people = "ROUND ID", .member = "id"},
        {"JOB", .header_for_people = "FIRST JOB", .write = cell_step_name},
        {"SCHEDULED", .header_for_people = "TIME", .member = "scheduled_time", .write = cell_time},
        {"TRIGGER", .member = "trigger"},
        {"STATUS", .write = cell_round_status},
        {"DURATION", .header_for_people = "TOOK", .write = cell_elapsed},
        {"STEPS", .header_for_people = "JOBS", .member = "counts", .write = cell_step_counts},
        {"PARAMETERS", .member = "params", .write = cell_values, .usual = "-"},
        {"ITEMS", .member = "items", .write = cell_items, .shown = SHOWN_IF_WANTED},
        END_OF_COLUMNS,
    };
    if (invocation->for_people)
        say_line(invocation, "A round is one run of a job and of the jobs that depend on it.");
    const struct layout layout = {
        .columns = columns, .cell_width_max = CELL_WIDTH_MAX, .wants_optional = row_list_has_field(rounds, "items")};
    return listing_show_list(invocation, layout, rounds);
}

static int run_round_list(struct invocation *invocation)
{
    auto_row_list struct row_list rounds = {.member = "rounds"};
    bool is_cut = false;
    int code = list_rounds(invocation, &rounds, &is_cut);
    if (code != EXIT_CODE_OK)
        return code;
    code = invocation->format == FORMAT_TABLE ? show_table(invocation, &rounds)
                                              : row_list_print(invocation, &rounds, "id");
    if (code == EXIT_CODE_OK && is_cut)
        code = default_limit_report(invocation, LIST_DEFAULT);
    return code;
}

/* --- one --- */

static int run_round_get(struct invocation *invocation)
{
    const bool is_whole = arguments_switch(&invocation->arguments, "all", false);
    const bool waits = arguments_switch(&invocation->arguments, "wait", false);
    const bool lists_items =
        arguments_switch(&invocation->arguments, "items", false) || arguments_has(&invocation->arguments, "param");
    char id[REFERENCE_SIZE];
    cJSON *round;
    if ((is_whole || lists_items) && waits)
        return complain_usage("--%s cannot be combined with --wait", is_whole ? "all" : "items");
    int code = round_resolve(invocation, invocation->arguments.operands[0], RUN_CHOICE_NEWEST, id);
    if (code == EXIT_CODE_OK && lists_items)
        return items_show(invocation, id);
    if (code == EXIT_CODE_OK && waits)
        return round_follow(invocation, id);
    if (code == EXIT_CODE_OK)
        code = round_get(invocation, id, &round);
    if (code != EXIT_CODE_OK)
        return code;
    code = round_show(invocation, round, is_whole);
    cJSON_Delete(round);
    return code;
}

/* --- cancel --- */

/* Whether a round has ended by itself, so that a refused cancel is no failure. */
static bool has_ended(struct invocation *invocation, const char *id)
{
    auto_json cJSON *round = rest_peek(invocation, "rounds", id, NULL);
    return round != NULL && is_terminal(round);
}

/* One of several rounds gets a line, but no drawing. */
static int cancel_round(struct invocation *invocation, const char *id, bool is_one_of_several)
{
    auto_buffer struct buffer path = {.limit = 0};
    api_path(&path, "rounds", id, "/cancel");
    auto_json cJSON *round = NULL;
    const struct request request = {.method = "POST", .path = path.data, .once = true};
    int code = rest_json(invocation, is_one_of_several ? id : NULL, &request, &round, NULL);
    if (code == EXIT_CODE_REFUSED && is_one_of_several && has_ended(invocation, id))
        return EXIT_CODE_OK;
    if (code != EXIT_CODE_OK)
        return code;

    if (invocation->format == FORMAT_TABLE)
        buffer_appendf(&invocation->out, "round %s %s\n", id, is_terminal(round) ? "cancelled" : "is being cancelled");
    if (invocation->format != FORMAT_TABLE || !is_one_of_several)
        code = round_show(invocation, round, false);
    show_warnings(NULL, json_get(round, "warnings"));
    return code;
}

static int run_round_cancel(struct invocation *invocation)
{
    auto_json cJSON *rounds = NULL;
    int code = rounds_choose_for_cancel(invocation, invocation->arguments.operands[0], &rounds);
    if (code != EXIT_CODE_OK)
        return code;

    const cJSON *round;
    cJSON_ArrayForEach(round, rounds) {
        const int one = cancel_round(invocation, json_get_text(round, "id"), rounds->child->next != NULL);
        if (one == EXIT_CODE_UNREACHABLE)
            return one;
        code = code == EXIT_CODE_OK ? one : code;
    }
    return code;
}

/* --- flags and help --- */

static const struct flag list_flags[] = {
    {"job", 'j', FLAG_TEXT, "JOB", "only rounds that include this job, and its runs outside any pipeline"},
    {"status", 0, FLAG_LIST, "STATUSES",
     "any of pending, running, success, failed, cancelled, skipped; join them with commas"},
    {"tag", 0, FLAG_LIST, "KEY=VALUE", "only rounds with a step whose job has this tag; repeatable, all must match"},
    {"limit", 0, FLAG_NUMBER, "N", "show at most N rounds, the newest first (default 50)"},
    WIDE_FLAG,
    END_OF_FLAGS,
};

const struct command command_round_list = {
    .group = "round",
    .name = "list",
    .operands = "",
    .flags = list_flags,
    .run = run_round_list,
    .summary = "List the rounds of pipelines, the newest first",
    .examples = "chronosctl round list --status failed\n"
                "chronosctl round list --job load\n",
};

static const struct flag get_flags[] = {
    {"all", 0, FLAG_SWITCH, NULL, "show each step of a large round"},
    {"items", 0, FLAG_SWITCH, NULL, "list the items of its steps with each, instead of the drawing"},
    {"param", 'p', FLAG_LIST, "NAME=VALUE", "list only the items with this value; repeatable"},
    {"wait", 0, FLAG_SWITCH, NULL, "follow the round to its end; exit code 4 if it does not succeed"},
    END_OF_FLAGS,
};

const struct command command_round_get = {
    .group = "round",
    .name = "get",
    .operands = "ROUND",
    .operands_min = 1,
    .operands_max = 1,
    .flags = get_flags,
    .run = run_round_get,
    .summary = "Draw a round, with the status and time of each step",
    .examples = "chronosctl round get extract\n"
                "chronosctl round get exec_01k5 --wait\n",
    .details =
        "Lines lead down from a step to those that depend on it. The bars show when each step ran, and leave out\n"
        "idle time. If a round has more than 50 steps, only the parts that need attention are shown.\n",
};

static const struct flag cancel_flags[] = {
    {"all", 0, FLAG_SWITCH, NULL, "cancel all open rounds of the named job"},
    END_OF_FLAGS,
};

const struct command command_round_cancel = {
    .group = "round",
    .name = "cancel",
    .operands = "ROUND",
    .operands_min = 1,
    .operands_max = 1,
    .flags = cancel_flags,
    .run = run_round_cancel,
    .summary = "Cancel the open runs of a round, and start no further step",
    .examples = "chronosctl round cancel extract\n",
    .details = "Steps with on: always still run. A second cancel stops them. If the named job has open rounds with\n"
               "different parameters, the command lists them and fails, unless you add --all.\n",
};
