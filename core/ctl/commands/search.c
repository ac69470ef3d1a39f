/* search: the lines of output and errors that contain a text. */
#include <inttypes.h>
#include <stdio.h>

#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/executions.h"
#include "ctl/commands/host/host.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/selection.h"
#include "ctl/terminal/show.h"
#include "ctl/terminal/text.h"
#include "lib/base/id.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"

enum { UNREAD_MAX = 1 << 20 };

struct printer {
    struct invocation *invocation;
    struct buffer unread;
    char run[ID_TEXT_SIZE], host[HOST_NAME_BYTES_MAX + 1]; /* of the last match, as `attempt` */
    int64_t attempt;
    cJSON *end; /* the last item */
    int code;
};

static void append_styled(struct invocation *invocation, enum cell_style style, const char *text, size_t size)
{
    struct buffer safe;
    buffer_init(&safe, UNREAD_MAX);
    text_append_safe(&safe, text, size, TEXT_ONE_LINE);
    if (safe.size > 0)
        style_append(&invocation->out, style, invocation->colour, safe.data, safe.size);
    buffer_deinit(&safe);
}

static void append_named(struct invocation *invocation, enum cell_style style, const cJSON *item, const char *name,
                         const char *behind)
{
    append_styled(invocation, style, json_get_text(item, name), strlen(json_get_text(item, name)));
    buffer_append_string(&invocation->out, behind);
}

static void append_heading(struct invocation *invocation, const cJSON *match)
{
    char ago[RELATIVE_TEXT_SIZE] = "";
    int64_t time_ms;
    if (json_get_time(match, "time", &time_ms))
        show_relative(time_ms, invocation->now_ms, ago);
    append_named(invocation, CELL_PLAIN, match, "job_name", json_get_string(match, "host") != NULL ? " on " : "");
    append_named(invocation, CELL_PLAIN, match, "host", "  ");
    append_named(invocation, show_status_style(json_get_text(match, "status")), match, "status", "  ");
    buffer_appendf(&invocation->out, "%s  ", ago);
    append_named(invocation, CELL_FAINT, match, "execution_id", "");
    if (json_get_int(match, "attempt", 0) > 1)
        buffer_appendf(&invocation->out, "  attempt %" PRId64, json_get_int(match, "attempt", 0));
    buffer_append_char(&invocation->out, '\n');
}

static const char *skip_points(const char *text, int64_t count)
{
    for (; count > 0 && *text != '\0'; count--)
        for (text++; ((unsigned char)*text & 0xc0) == 0x80;)
            text++;
    return text;
}

static void append_line(struct invocation *invocation, const cJSON *match)
{
    const char *text = json_get_text(match, "text"), *hit = skip_points(text, json_get_int(match, "match_start", 0));
    const char *behind = skip_points(hit, json_get_int(match, "match_length", 0));
    if (json_has_true(match, "in_error"))
        buffer_append_string(&invocation->out, " error: ");
    else
        buffer_appendf(&invocation->out, "%6" PRId64 ": ", json_get_int(match, "line", 0));
    append_styled(invocation, CELL_PLAIN, text, (size_t)(hit - text));
    append_styled(invocation, CELL_BAD, hit, (size_t)(behind - hit));
    append_styled(invocation, CELL_PLAIN, behind, strlen(behind));
    buffer_append_char(&invocation->out, '\n');
}

static void print_match(struct printer *printer, const cJSON *match)
{
    struct invocation *invocation = printer->invocation;
    const bool is_new_run = strcmp(printer->run, json_get_text(match, "execution_id")) != 0;
    if (invocation->format == FORMAT_NAME) {
        if (is_new_run)
            append_named(invocation, CELL_PLAIN, match, "execution_id", "\n");
    } else if (invocation->format == FORMAT_JSON) {
        json_print(&invocation->out, match);
        buffer_append_char(&invocation->out, '\n');
    } else if (invocation->format == FORMAT_YAML) {
        buffer_append_string(&invocation->out, "---\n");
        printer->code = invocation_show(invocation, match);
    } else {
        if (is_new_run || strcmp(printer->host, json_get_text(match, "host")) != 0 ||
            printer->attempt != json_get_int(match, "attempt", 0))
            append_heading(invocation, match);
        append_line(invocation, match);
    }
    (void)snprintf(printer->run, sizeof printer->run, "%s", json_get_text(match, "execution_id")); /* only compared */
    (void)snprintf(printer->host, sizeof printer->host, "%s", json_get_text(match, "host"));
    printer->attempt = json_get_int(match, "attempt", 0);
}

static void take_line(struct printer *printer, const char *line, size_t size)
{
    static const char prefix[] = "data: ";
    if (size <= strlen(prefix) || memcmp(line, prefix, strlen(prefix)) != 0)
        return;
    cJSON *item = cJSON_ParseWithLength(line + strlen(prefix), size - strlen(prefix));
    if (json_has_string(item, "type", "match"))
        print_match(printer, item);
    if (json_has_string(item, "type", "end") && printer->end == NULL)
        printer->end = item;
    else
        cJSON_Delete(item);
}

static bool on_piece(void *arg, const char *data, size_t size)
{
    struct printer *printer = arg;
    struct buffer *unread = &printer->unread;
    size_t taken = 0;
    buffer_append(unread, data, size);
    while (taken < unread->size && printer->code == EXIT_CODE_OK) {
        const char *line = unread->data + taken, *end = memchr(line, '\n', unread->size - taken);
        if (end == NULL)
            break;
        take_line(printer, line, (size_t)(end - line));
        taken += (size_t)(end - line) + 1;
    }
    if (taken > 0)
        buffer_consume(unread, taken);
    if (printer->code == EXIT_CODE_OK)
        printer->code = invocation_print(printer->invocation);
    return printer->code == EXIT_CODE_OK && unread->failed == STATUS_OK;
}

/* Without a match, a node that did not search makes the command fail: another try may find something. */
static int conclude(const cJSON *end)
{
    const int64_t runs = json_get_int(end, "runs", 0);
    const bool has_matches = json_get_int(end, "matches", 0) > 0;
    const cJSON *gap;
    bool has_failed = false;
    if (end == NULL) {
        complain(NULL, "the server ended the search before it was complete");
        return EXIT_CODE_REFUSED;
    }
    if (!has_matches)
        complain(NULL, "no match in the output of %" PRId64 " run%s", runs, runs == 1 ? "" : "s");
    cJSON_ArrayForEach(gap, json_get(end, "gaps")) {
        complain(NULL, "%s%s", json_get_text(gap, "message"),
                 json_has_string(gap, "reason", "limit") ? " Raise --limit." : "");
        has_failed |= json_get_string(gap, "node") != NULL || json_has_string(gap, "reason", "error");
    }
    return has_matches ? EXIT_CODE_OK : has_failed ? EXIT_CODE_REFUSED : EXIT_CODE_NOT_FOUND;
}

/* The list at `path` has a row with this id (NULL: any row), or cannot be read. Frees the path. */
static bool is_listed(struct invocation *invocation, struct buffer *path, const char *member, const char *name)
{
    cJSON *list = NULL;
    const cJSON *row;
    bool is_found = path->failed != STATUS_OK ||
                    rest_list(invocation, path->data, member, name == NULL ? 1 : 0, &list) != EXIT_CODE_OK;
    cJSON_ArrayForEach(row, json_get(list, member))
        is_found |= name == NULL || json_has_string(row, "node_id", name);
    cJSON_Delete(list);
    buffer_deinit(path);
    return is_found;
}

/* A host or node that was removed may have runs, so the names are checked only after a search without a match. */
static void name_unknown_places(struct invocation *invocation)
{
    const char *node = arguments_text(&invocation->arguments, "node"), *host;
    struct buffer path;
    for (size_t cursor = 0; (host = arguments_next(&invocation->arguments, "hosts", &cursor)) != NULL;) {
        api_path(&path, "hosts", NULL, NULL);
        query_append(&path, "name", host);
        if (!is_listed(invocation, &path, "hosts", NULL))
            (void)host_complain_of_pattern(invocation, host); /* the search has its own exit code */
    }
    if (node == NULL)
        return;
    api_path(&path, "cluster/nodes", NULL, NULL);
    if (!is_listed(invocation, &path, "nodes", node))
        complain(NULL, "the cluster has no node \"%s\"", node);
}

static bool is_repeated(const struct arguments *arguments, const char *name)
{
    size_t cursor = 0;
    return arguments_next(arguments, name, &cursor) != NULL && arguments_next(arguments, name, &cursor) != NULL;
}

static int search_path(struct invocation *invocation, struct buffer *path)
{
    static const char *const same[][2] = {
        {"job", "job"}, {"node", "node"}, {"limit", "limit"}, {"max-count", "per_output"}};
    const struct arguments *arguments = &invocation->arguments;
    int64_t since_ms = INT64_MIN, until_ms = INT64_MAX;
    api_path(path, "search", NULL, NULL);
    query_append(path, "q", arguments->operands[0]);
    for (size_t i = 0; i < sizeof same / sizeof *same; i++)
        if (arguments_has(arguments, same[i][0]))
            query_append(path, same[i][1], arguments_text(arguments, same[i][0]));
    selection_query(arguments, "hosts", "host", path);
    size_t cursor = 0;
    for (const char *param = NULL; (param = arguments_next(arguments, "param", &cursor)) != NULL;)
        query_append(path, "param", param);
    selection_query(arguments, "status", "status", path);
    if (is_repeated(arguments, "job") || is_repeated(arguments, "node"))
        return complain_usage("search takes one --job and one --node; --tag selects several jobs");
    if (arguments_switch(arguments, "ignore-case", true))
        query_append(path, "ignore_case", "true");
    int code = append_tag_filters(invocation, path);
    if (code == EXIT_CODE_OK)
        code = append_time_filter(invocation, "since", path, &since_ms);
    if (code == EXIT_CODE_OK)
        code = append_time_filter(invocation, "until", path, &until_ms);
    if (code == EXIT_CODE_OK && since_ms > until_ms)
        code = complain_usage("--since is later than --until");
    return code == EXIT_CODE_OK && path->failed != STATUS_OK ? complain_usage("the text is too long") : code;
}

static bool names_job_or_place(const struct arguments *arguments)
{
    return arguments_has(arguments, "job") || arguments_has(arguments, "hosts") || arguments_has(arguments, "node");
}

static int run_search(struct invocation *invocation)
{
    struct printer printer = {.invocation = invocation};
    struct response response = {.status = 0};
    struct buffer path;
    buffer_init(&printer.unread, UNREAD_MAX);
    int code = search_path(invocation, &path);
    const struct request request = {
        .method = "GET", .path = path.data, .accept = "text/event-stream", .piece = on_piece, .piece_arg = &printer};
    if (code == EXIT_CODE_OK)
        code = rest_call(invocation, NULL, &request, &response);
    if (code == EXIT_CODE_OK) {
        response_deinit(&response);
        code = printer.code != EXIT_CODE_OK ? printer.code : conclude(printer.end);
        if (code == EXIT_CODE_NOT_FOUND)
            name_unknown_places(invocation);
        if (code == EXIT_CODE_NOT_FOUND && !names_job_or_place(&invocation->arguments))
            complain(NULL, "to find a job by its name, command or URL, use `chronosctl job list --search TEXT`");
    }
    cJSON_Delete(printer.end);
    buffer_deinit(&printer.unread);
    buffer_deinit(&path);
    return code;
}

static const struct flag search_flags[] = {
    {"ignore-case", 'i', FLAG_SWITCH, NULL,
     "ignore case (default); --ignore-case=false makes the search case-sensitive"},
    {"since", 0, FLAG_TEXT, "TIME",
     "runs due at this time or later: yesterday, \"monday 06:00\", or 2h for two hours ago"},
    {"until", 0, FLAG_TEXT, "TIME", "runs due before this time"},
    {"job", 'j', FLAG_TEXT, "JOB", "only runs of this job"},
    {"tag", 0, FLAG_LIST, "KEY=VALUE", "only jobs with this tag; repeat it for several"},
    {"hosts", 0, FLAG_LIST, "HOSTS", "only output of these hosts, such as db-1,web-*"},
    {"node", 0, FLAG_TEXT, "NODE", "only attempts of this node"},
    {"param", 'p', FLAG_LIST, "NAME=VALUE", "only runs with this parameter; repeatable, all must match"},
    {"status", 0, FLAG_LIST, "STATUS[,STATUS...]", "only runs with one of these statuses"},
    {"limit", 0, FLAG_NUMBER, "N", "stop after N matches (default 200)"},
    {"max-count", 'm', FLAG_NUMBER, "N", "show at most N matches of each output"},
    END_OF_FLAGS,
};

const struct command command_search = {
    .name = "search",
    .operands = "TEXT",
    .operands_min = 1,
    .operands_max = 1,
    .flags = search_flags,
    .run = run_search,
    .summary = "Find a text in the output and errors of runs, the newest first",
    .examples = "chronosctl search 'No space left'\n"
                "chronosctl search timeout --since yesterday --tag team=billing\n"
                "chronosctl search --job backup --hosts db-1 -- --force\n",
    .details =
        "TEXT is plain text, not a pattern. Standard error names what could not be searched. Without a match, the\n"
        "exit code is 5, or 1 if a node did not search. -o json prints one line for each match, -o name the runs.\n",
};
