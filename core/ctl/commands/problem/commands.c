/* problem list, get and dismiss. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "ctl/client/listing.h"
#include "ctl/client/resolve.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/problem/problems.h"
#include "ctl/terminal/card.h"
#include "ctl/terminal/show.h"
#include "ctl/terminal/text.h"
#include "lib/base/jobs/job_file.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "ctl/arguments/when.h"
#include "ctl/commands/problem/batch.h"
#include "lib/base/cleanup.h"
#include "lib/base/clock.h"

enum { BODY_MAX = 1 << 20, CELL_WIDTH_MAX = 100 };

static void append_id(struct invocation *invocation, const char *id)
{
    text_append_safe(&invocation->out, id, strlen(id), TEXT_ONE_LINE);
    buffer_append_char(&invocation->out, '\n');
}

/* --- list --- */

static int read_problems(struct invocation *invocation, const char *job, int64_t limit, struct row_list *problems)
{
    char reference[REFERENCE_SIZE];
    struct buffer path;
    int code = job != NULL ? resolve_job(invocation, job, reference) : EXIT_CODE_OK;
    if (code != EXIT_CODE_OK)
        return code;
    api_path(&path, "problems", NULL, NULL);
    if (job != NULL)
        query_append(&path, "job", reference);
    code = row_list_read(invocation, path.data, limit, problems);
    buffer_deinit(&path);
    return code;
}

int problems_get(struct invocation *invocation, const char *job, int64_t limit, cJSON **ret)
{
    auto_row_list struct row_list problems = {.member = "problems"};
    const int code = read_problems(invocation, job, limit, &problems);
    if (code != EXIT_CODE_OK)
        return code;
    return row_list_to_json(&problems, ret);
}

int problems_read_tagged(struct invocation *invocation, const char *job, int64_t limit, struct row_list *problems)
{
    const int code = read_problems(invocation, job, arguments_has(&invocation->arguments, "tag") ? 0 : limit, problems);
    if (code != EXIT_CODE_OK)
        return code;
    return problems_keep_tagged(invocation, problems, limit);
}

static void cell_cause(struct cell *cell)
{
    if (json_get_string(cell->object, "mute") != NULL)
        buffer_append_string(cell->text, "(muted) ");
    cell_string(cell);
}

static int run_list(struct invocation *invocation)
{
    static const struct column columns[] = {
        {"ID", .member = "id"},
        {"KIND", .member = "kind"},
        {"SINCE", .member = "since", .write = cell_time},
        {"COUNT", .member = "count", .write = cell_number, .shown = SHOWN_IF_WIDE},
        {"RUN", .member = "execution", .shown = SHOWN_IF_WIDE},
        {"SUBJECT", .member = "subject"},
        {"CAUSE", .member = "cause", .write = cell_cause},
        END_OF_COLUMNS,
    };
    const struct arguments *arguments = &invocation->arguments;
    const int64_t limit = arguments_number(arguments, "limit", 0);
    auto_row_list struct row_list problems = {.member = "problems"};
    const int code = problems_read_tagged(invocation, arguments_text(arguments, "job"), limit, &problems);
    if (code != EXIT_CODE_OK)
        return code;

    if (invocation->for_people)
        return problems_show_briefly(invocation, &problems);
    if (invocation->format != FORMAT_TABLE)
        return row_list_print(invocation, &problems, "id");
    return listing_show_list(invocation, (struct layout){columns, .cell_width_max = CELL_WIDTH_MAX}, &problems);
}

/* --- get --- */

static int complain_of_several(const char *job, const cJSON *problems)
{
    const cJSON *problem;
    complain(NULL, "job \"%s\" has several problems; give an id from chronosctl problem list --job %s", job, job);
    cJSON_ArrayForEach(problem, problems)
        complain(json_get_text(problem, "id"), "%s", json_get_text(problem, "subject"));
    return EXIT_CODE_REFUSED;
}

/* A job stands for its problem only if there is no choice. */
static int resolve_operand(struct invocation *invocation, const char *text, char ret[REFERENCE_SIZE])
{
    cJSON *answer;
    if (names_a_problem(invocation, text))
        return resolve_problem(invocation, text, ret);
    int code = problems_get(invocation, text, CANDIDATES_MAX, &answer);
    if (code != EXIT_CODE_OK)
        return code;
    const cJSON *problems = json_get(answer, "problems");
    if (cJSON_GetArraySize(problems) == 0) {
        complain(NULL, "job \"%s\" has no problem", text);
        code = EXIT_CODE_NOT_FOUND;
    } else if (cJSON_GetArraySize(problems) > 1) {
        code = complain_of_several(text, problems);
    } else {
        (void)snprintf(ret, REFERENCE_SIZE, "%s", json_get_text(problems->child, "id"));
    }
    cJSON_Delete(answer);
    return code;
}

static bool says_nothing(const cJSON *member)
{
    return cJSON_IsNull(member) || ((cJSON_IsArray(member) || cJSON_IsObject(member)) && member->child == NULL) ||
           (cJSON_IsNumber(member) && member->valueint == 0);
}

static void begin_card(struct invocation *invocation, struct card *card, const cJSON *problem)
{
    auto_json cJSON *job = NULL;
    if (json_get_string(problem, "job_id") != NULL)
        job = rest_peek(invocation, "jobs", json_get_text(problem, "job_id"), NULL);
    card_begin(invocation, card, job_file_zone(job));

    auto_buffer struct buffer room = {.limit = CELL_TEXT_MAX};
    say_line(invocation, "%s", problem_words(invocation, problem, "subject", &room));
}

static bool is_redundant(const cJSON *problem, const cJSON *member)
{
    static const char *const names[] = {"subject", "kind", "job_id", "job_name", "link", "can_retry", "can_skip"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (strcmp(member->string, names[i]) == 0)
            return true;

    if (strcmp(member->string, "count") == 0)
        return member->valueint == 1;
    if (strcmp(member->string, "since") == 0)
        return cJSON_Compare(member, json_get(problem, "scheduled_time"), true);

    const cJSON *run = json_get(problem, "execution");
    return member != run && cJSON_Compare(member, run, true);
}

static void add_advice(struct invocation *invocation, const cJSON *problem)
{
    auto_buffer struct buffer room = {.limit = CELL_TEXT_MAX};
    const char *node = problem_awaited_node(invocation, problem);
    if (node != NULL)
        buffer_appendf(&room, "once %s is available: ", node);
    buffer_append_string(&room, json_get_text(problem, "command"));
    card_add(invocation, "try", CELL_PLAIN, room.data);
    if (!json_has_true(problem, "can_skip"))
        return;

    auto_buffer struct buffer skip = {.limit = CELL_TEXT_MAX};
    buffer_appendf(&skip, PROBLEM_SKIP_COMMAND, json_get_text(problem, "round"));
    card_add(invocation, "or leave out", CELL_PLAIN, skip.data);
}

/* NULL: the name of the field is its label. */
static const char *find_label(const char *field)
{
    static const char *const labels[][2] = {{"id", "problem id"},
                                            {"health", "job health"},
                                            {"execution", "run id"},
                                            {"opened_at", "first seen"},
                                            {"scheduled_time", "scheduled for"}};
    for (size_t i = 0; i < sizeof labels / sizeof *labels; i++)
        if (strcmp(field, labels[i][0]) == 0)
            return labels[i][1];
    return NULL;
}

/* False: the field needs no other form. */
static bool add_to_card(struct invocation *invocation, const cJSON *problem, const cJSON *member)
{
    const char *name = member->string;
    if (says_nothing(member) || is_redundant(problem, member))
        return true;
    if (strcmp(name, "scheduled_time") == 0 && problem_is_of_manual_run(invocation, problem))
        return true;
    if (strcmp(name, "command") == 0) {
        add_advice(invocation, problem);
        return true;
    }

    auto_buffer struct buffer room = {.limit = CELL_TEXT_MAX};
    int64_t at_ms;
    if (strcmp(name, "cause") == 0 || strcmp(name, "alert") == 0) {
        card_add(invocation, name, CELL_PLAIN, problem_words(invocation, problem, name, &room));
        return true;
    }

    const char *label = find_label(name), *text = cJSON_GetStringValue(member);
    if (strcmp(name, "output") != 0 && show_read_time(text, &at_ms)) {
        say_time(invocation, at_ms, NULL, &room);
        card_add(invocation, label != NULL ? label : name, CELL_PLAIN, room.data);
        return true;
    }
    if (label != NULL)
        card_add(invocation, label, CELL_PLAIN, say_id(invocation, text));
    return label != NULL;
}

static void describe(struct invocation *invocation, const cJSON *problem)
{
    struct card card;
    begin_card(invocation, &card, problem);

    const cJSON *member;
    cJSON_ArrayForEach(member, problem) {
        if (strcmp(member->string, "missed_runs") == 0)
            continue; /* The cause says it. */
        if (strcmp(member->string, "advice") == 0)
            continue; /* Its lines follow below. */
        if (add_to_card(invocation, problem, member))
            continue;
        if (strcmp(member->string, "output") != 0 && strcmp(member->string, "changes") != 0)
            append_member(invocation, member);
    }
    card_end(invocation);
    problem_append_output(invocation, problem, SIZE_MAX, &invocation->out);

    if (json_get_text(problem, "changes")[0] != '\0')
        buffer_append_string(&invocation->out, "changed since the last success:\n");
    problem_append_lines(problem, "changes", &invocation->out);
    if (json_get_text(problem, "advice")[0] != '\0')
        buffer_append_string(&invocation->out, "advice:\n");
    problem_append_lines(problem, "advice", &invocation->out);
}

static int run_get(struct invocation *invocation)
{
    char id[REFERENCE_SIZE];
    struct buffer path;
    cJSON *problem;
    int code = resolve_operand(invocation, invocation->arguments.operands[0], id);
    if (code != EXIT_CODE_OK)
        return code;
    api_path(&path, "problems", id, NULL);
    code = rest_json(invocation, NULL, &(struct request){.method = "GET", .path = path.data}, &problem, NULL);
    buffer_deinit(&path);
    if (code != EXIT_CODE_OK)
        return code;
    if (invocation->format == FORMAT_TABLE)
        describe(invocation, problem);
    else if (invocation->format == FORMAT_NAME)
        append_id(invocation, json_get_text(problem, "id"));
    else
        code = invocation_show(invocation, problem);
    cJSON_Delete(problem);
    return code;
}

/* --- dismiss --- */

static void say_dismissed(struct invocation *invocation, const cJSON *answer)
{
    const char *job = json_get_string(answer, "job_name");
    const int64_t remaining = json_get_int(answer, "remaining", 0);
    if (arguments_has(&invocation->arguments, "due")) {
        buffer_appendf(&invocation->out, "one due time of problem %s dismissed\n", json_get_text(answer, "problem"));
        return;
    }
    buffer_appendf(&invocation->out, "problem %s dismissed", json_get_text(answer, "problem"));
    if (job != NULL && remaining > 0)
        buffer_appendf(&invocation->out, "; job \"%s\" has %" PRId64 " more", job, remaining);
    else if (job != NULL)
        buffer_appendf(&invocation->out, "; job \"%s\" has no other problem", job);
    buffer_append_char(&invocation->out, '\n');
}

static int dismiss(struct invocation *invocation, const char *text, const char *body)
{
    char id[REFERENCE_SIZE];
    struct buffer path;
    cJSON *answer;
    int code = resolve_operand(invocation, text, id);
    if (code != EXIT_CODE_OK)
        return code;
    api_path(&path, "problems", id, "/dismiss");
    const struct request request = {.method = "POST", .path = path.data, .body = body, .once = true};
    code = rest_json(invocation, NULL, &request, &answer, NULL);
    buffer_deinit(&path);
    if (code != EXIT_CODE_OK)
        return code;
    if (invocation->format == FORMAT_TABLE)
        say_dismissed(invocation, answer);
    else if (invocation->format == FORMAT_NAME)
        append_id(invocation, json_get_text(answer, "problem"));
    else
        code = invocation_show(invocation, answer);
    cJSON_Delete(answer);
    return code;
}

/* A time without a zone is on the clock of this machine. */
static int write_due_time(const struct invocation *invocation, struct json_writer *w)
{
    const struct arguments *arguments = &invocation->arguments;
    const char *text = arguments_text(arguments, "due");
    if (text == NULL)
        return EXIT_CODE_OK;
    if (arguments->operand_count != 1 || arguments_has(arguments, "all") || arguments_has(arguments, "dry-run"))
        return complain_usage("--due needs exactly one job or problem, and excludes --all and --dry-run");

    struct when_zone zone;
    struct when when;
    struct error err;
    when_zone_open(NULL, &zone);
    const enum status status = when_parse(text, zone.zone, invocation->now_ms, WHEN_PAST, &when, &err);
    when_zone_close(&zone);
    if (status != STATUS_OK)
        return complain_usage("--due: %s", err.message);

    json_member_time(w, "scheduled_time", when.at_ms);
    return EXIT_CODE_OK;
}

static int dismiss_each(struct invocation *invocation, const char *const *operands, size_t count, const char *body)
{
    int code = EXIT_CODE_OK, one = EXIT_CODE_OK, done = 0;
    for (size_t i = 0; i < count && one != EXIT_CODE_UNREACHABLE; i++) {
        one = dismiss(invocation, operands[i], body);
        done += one == EXIT_CODE_OK;
        code = code == EXIT_CODE_OK ? one : code;
    }
    if (count != 1 || invocation->arguments.operand_count != 1)
        batch_show_totals(invocation, done, (int)count, "dismissed");
    return code;
}

static int dismiss_selected(struct invocation *invocation, const char *body)
{
    auto_json cJSON *problems = NULL;
    int code = batch_select(invocation, &problems);
    if (code != EXIT_CODE_OK)
        return code;

    auto_free const char **ids = calloc((size_t)cJSON_GetArraySize(problems) + 1, sizeof *ids);
    if (ids == NULL)
        return complain_no_memory();

    const cJSON *problem;
    int count = 0;
    cJSON_ArrayForEach(problem, problems) {
        batch_show_problem(invocation, problem);
        ids[count++] = json_get_text(problem, "id");
    }
    if (arguments_switch(&invocation->arguments, "dry-run", false)) {
        batch_show_totals(invocation, count, count, "would be dismissed");
        return invocation->format == FORMAT_TABLE ? EXIT_CODE_OK : invocation_show(invocation, problems);
    }

    code = batch_confirm(invocation, count);
    if (code != EXIT_CODE_OK)
        return code;
    return dismiss_each(invocation, ids, (size_t)count, body);
}

static int run_dismiss(struct invocation *invocation)
{
    const struct arguments *arguments = &invocation->arguments;
    const char *comment = arguments_text(arguments, "comment");
    if (comment == NULL || comment[strspn(comment, " \t\r\n")] == '\0')
        return complain_usage("problem dismiss needs --comment: say why nobody needs to solve the problem");

    auto_buffer struct buffer body = {.limit = BODY_MAX};
    struct json_writer w = json_writer_on(&body);
    json_object_begin(&w);
    json_member_string(&w, "comment", comment);
    const int code = write_due_time(invocation, &w);
    json_object_end(&w);
    if (code != EXIT_CODE_OK)
        return code;

    const bool has_plan = arguments_switch(arguments, "all", false) || arguments_has(arguments, "tag") ||
                          arguments_switch(arguments, "dry-run", false);
    if (has_plan || arguments->operand_count == 0)
        return dismiss_selected(invocation, body.data);
    return dismiss_each(invocation, arguments->operands, arguments->operand_count, body.data);
}

/* --- flags and help --- */

static const struct flag list_flags[] = {
    {"job", 'j', FLAG_TEXT, "JOB", "only problems of this job, including the problem of another job that blocks it"},
    JOB_TAG_FLAG,
    {"limit", 0, FLAG_NUMBER, "N", "at most this many (default: all)"},
    WIDE_FLAG,
    END_OF_FLAGS,
};
static const struct flag dismiss_flags[] = {
    {"comment", 'm', FLAG_TEXT, "TEXT", "the reason, for the audit log and the notifiers; required"},
    {"all", 0, FLAG_SWITCH, NULL, "all problems of the named jobs, or of all jobs if you name no job"},
    JOB_TAG_FLAG,
    {"due", 0, FLAG_TEXT, "TIME", "only this due time of the problem"},
    {"yes", 'y', FLAG_SWITCH, NULL, "do not ask before dismissing with --tag, or all problems"},
    {"dry-run", 0, FLAG_SWITCH, NULL, "show the problems, dismiss nothing"},
    END_OF_FLAGS,
};

const struct command command_problem_list = {
    .group = "problem",
    .name = "list",
    .operands = "",
    .flags = list_flags,
    .run = run_list,
    .summary = "List the open problems, the worst first",
    .examples = "chronosctl problem list --job export\n",
};

const struct command command_problem_get = {
    .group = "problem",
    .name = "get",
    .operands = "PROBLEM|JOB",
    .operands_min = 1,
    .operands_max = 1,
    .run = run_get,
    .summary = "Show a problem, with the last lines of its output",
    .examples = "chronosctl problem get export\n",
    .details = "You can name a job if it has exactly one problem.\n",
};

const struct command command_problem_dismiss = {
    .group = "problem",
    .name = "dismiss",
    .operands = "[PROBLEM|JOB]...",
    .operands_max = ARGUMENTS_MAX,
    .flags = dismiss_flags,
    .run = run_dismiss,
    .summary = "Close problems that nobody needs to solve",
    .examples = "chronosctl problem dismiss export --comment 'the customer has left'\n"
                "chronosctl problem dismiss --tag team=billing --comment 'the database was down'\n",
    .details = "You can name a job if it has exactly one problem. A later failed or missed run opens a new problem.\n",
};
