/* A problem in a few lines. */
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "ctl/client/rest.h"
#include "ctl/client/details.h"
#include "ctl/commands/job/no_node.h"
#include "ctl/commands/problem/causes.h"
#include "ctl/commands/problem/problems.h"
#include "ctl/terminal/card.h"
#include "ctl/terminal/output.h"
#include "ctl/terminal/sentence.h"
#include "ctl/terminal/show.h"
#include "ctl/terminal/text.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "ctl/commands/problem/mute.h"
#include "state/rows/record.h"

enum { TEXT_MAX = 1 << 20, OUTPUT_LINES = 3, BLOCKS_NAMED = 8 };

static void append_safe(const struct invocation *invocation, enum cell_style style, const char *text,
                        struct buffer *out)
{
    struct buffer plain, safe;
    buffer_init(&plain, TEXT_MAX);
    buffer_init(&safe, TEXT_MAX);
    output_append(&plain, text, strlen(text), false); /* a cause can quote coloured output */
    text_append_safe(&safe, plain.data, plain.size, TEXT_ONE_LINE);
    style_append(out, style, invocation->colour, safe.data != NULL ? safe.data : "", safe.size);
    buffer_deinit(&plain);
    buffer_deinit(&safe);
}

/* NULL: the problem is not about a single run. */
static const cJSON *find_only_run(const struct invocation *invocation, const cJSON *problem)
{
    if (!json_has_string(problem, "kind", "work") || json_get_int(problem, "count", 0) != 1)
        return NULL;
    return details_get(invocation, "executions", json_get_string(problem, "execution"), "?overview=true");
}

bool problem_is_of_manual_run(const struct invocation *invocation, const cJSON *problem)
{
    return json_has_string(find_only_run(invocation, problem), "trigger", "manual");
}

const char *problem_awaited_node(const struct invocation *invocation, const cJSON *problem)
{
    if (!json_has_true(problem, "can_retry") || json_get_string(problem, "retry_refusal") != NULL)
        return NULL;
    return no_node_find(invocation, json_get_string(problem, "job_name")).name;
}

/* A manual run was never due. False: the problem is about something else, or its subject has further facts. */
static bool name_manual_run(const struct invocation *invocation, const cJSON *problem, struct buffer *room)
{
    static const char *const details[] = {"params", "hosts", "nodes"};
    for (size_t i = 0; i < sizeof details / sizeof *details; i++)
        if (cJSON_GetArraySize(json_get(problem, details[i])) > 0)
            return false;

    const cJSON *run = find_only_run(invocation, problem);
    if (json_has_true(run, "has_overrides") || json_get(run, "only_hosts") != NULL ||
        cJSON_GetArraySize(json_get(run, "params")) > 0)
        return false;

    int64_t at_ms;
    if (!json_has_string(run, "trigger", "manual") || !json_get_time(run, "scheduled_time", &at_ms))
        return false;

    buffer_clear(room);
    buffer_appendf(room, "%s (started by hand ", json_get_text(problem, "job_name"));
    people_append_distance(room, at_ms, invocation->now_ms);
    buffer_append_char(room, ')');
    return room->failed == STATUS_OK;
}

/* NULL: the fields of the problem give no better words than its `cause`. */
static const char *describe_cause(const struct invocation *invocation, const cJSON *problem, struct buffer *room)
{
    const char *job = json_get_string(problem, "job_name");
    if (json_has_string(problem, "kind", "held")) {
        const struct needed_node node = no_node_find(invocation, job);
        return node.is_unknown ? no_node_describe(node, room) : NULL;
    }

    const cJSON *missed = json_get(problem, "missed_runs");
    const enum reason reason = reason_parse(json_get_text(missed, "reason"));
    if (reason == REASON_NONE)
        return NULL;

    const int64_t count = json_get_int(missed, "count", 0);
    const struct needed_node node = no_node_find(invocation, job);
    const char *sentence = reason_sentence(reason);
    buffer_clear(room);
    buffer_appendf(room, "%" PRId64 " run%s did not start: ", count, count == 1 ? "" : "s");
    if (reason == REASON_NO_NODE && node.name != NULL)
        buffer_appendf(room, "the job needs node %s, which %s", node.name, node.obstacle);
    else if (reason == REASON_PAUSED)
        buffer_append_string(room, "the job was paused");
    else
        buffer_appendf(room, "%c%.*s", tolower((unsigned char)sentence[0]), (int)strlen(sentence) - 2, sentence + 1);
    return room->failed == STATUS_OK ? room->data : NULL;
}

/* NULL: the node's sentence stays. */
static const char *describe_field(const struct invocation *invocation, const cJSON *problem, const char *field,
                                  struct buffer *room)
{
    if (strcmp(field, "subject") == 0)
        return name_manual_run(invocation, problem, room) ? room->data : NULL;
    if (strcmp(field, "cause") == 0)
        return describe_cause(invocation, problem, room);
    if (json_has_true(json_get(problem, field), "no_notifier_exists"))
        return "none will be sent, because no alerts are set up";
    return NULL;
}

const char *problem_words(const struct invocation *invocation, const cJSON *problem, const char *field,
                          struct buffer *room)
{
    const char *own = describe_field(invocation, problem, field, room);
    if (own != NULL)
        return own;

    const char *text = json_get_text(problem, field);
    if (strcmp(field, "alert") == 0)
        text = json_get_text(json_get(problem, field), "summary");

    const bool may_quote_job =
        json_get_text(problem, "output")[0] != '\0' || json_has_string(problem, "health", "failing");
    if (may_quote_job && strcmp(field, "cause") == 0)
        return text;

    return sentence_reword(invocation, text, sentence_zone_of(problem), room);
}

/* Shows the error line if the last `count` lines of the output lack it. Returns whether it has. */
static bool append_hidden_error(const struct invocation *invocation, const cJSON *problem, size_t count,
                                struct buffer *out)
{
    const char *error = json_get_text(problem, "last_error"), *output = json_get_text(problem, "output");
    auto_buffer struct buffer plain = {.limit = TEXT_MAX};
    output_append(&plain, output, strlen(output), false);
    if (error[0] == '\0' || plain.size == 0 || strstr(json_get_text(problem, "cause"), error) != NULL)
        return false;

    const struct bytes shown = text_last_lines(plain.data, count < UINT32_MAX ? (uint32_t)count : UINT32_MAX, SIZE_MAX);
    if (shown.size > 0 && memmem(shown.data, shown.size, error, strlen(error)) != NULL)
        return false;

    style_append(out, CELL_FAINT, invocation->colour, "  error: ", strlen("  error: "));
    text_append_safe(out, error, strlen(error), TEXT_ONE_LINE);
    buffer_append_char(out, '\n');
    return true;
}

void problem_append_output(const struct invocation *invocation, const cJSON *problem, size_t count, struct buffer *out)
{
    const char *mark = "  output: ";
    const char *output = json_get_text(problem, "output");
    if (append_hidden_error(invocation, problem, count, out) && count == 1)
        return;
    struct buffer text;
    size_t lines = 0;
    buffer_init(&text, TEXT_MAX);
    output_append(&text, output, strlen(output), false);
    while (text.size > 0 && text.data[text.size - 1] == '\n')
        text.size--;
    for (size_t i = 0; i < text.size; i++)
        lines += text.data[i] == '\n';
    for (size_t at = 0, line = 0; at < text.size; line++) {
        const char *end = memchr(text.data + at, '\n', text.size - at);
        const size_t size = end != NULL ? (size_t)(end - text.data) - at : text.size - at;
        if (lines - line < count) {
            style_append(out, CELL_FAINT, invocation->colour, mark, strlen(mark));
            buffer_append(out, text.data + at, size);
            buffer_append_char(out, '\n');
        }
        at += size + 1;
    }
    buffer_deinit(&text);
}

static void begin_fact(struct buffer *facts)
{
    buffer_append_string(facts, facts->size > 0 ? "; " : "");
}

static void write_blocks(const cJSON *blocks, struct buffer *facts)
{
    const cJSON *name;
    int named = 0;
    if (cJSON_GetArraySize(blocks) > 0)
        begin_fact(facts);
    cJSON_ArrayForEach(name, blocks)
        if (cJSON_IsString(name) && named++ < BLOCKS_NAMED)
            buffer_appendf(facts, "%s%s", named == 1 ? "blocks " : ", ", name->valuestring);
    if (named > BLOCKS_NAMED)
        buffer_append_string(facts, " and more");
}

static void append_age(const struct invocation *invocation, const char *words, int64_t at_ms, struct buffer *facts)
{
    begin_fact(facts);
    buffer_append_string(facts, words);
    people_append_distance(facts, at_ms, invocation->now_ms);
}

/* "problem id: prob_...; began 3h ago; the job is paused; blocks load, report" */
static void append_facts(const struct invocation *invocation, const cJSON *problem, struct buffer *out)
{
    struct buffer facts;
    int64_t since_ms;
    buffer_init(&facts, TEXT_MAX);
    buffer_appendf(&facts, "problem id: %s", json_get_text(problem, "id"));
    /* The due times of a backfill can be much older than their failure. */
    const bool has_old_times = json_get(problem, "due_times") != NULL || json_has_string(problem, "kind", "backfill");
    if (json_get_time(problem, has_old_times ? "opened_at" : "since", &since_ms))
        append_age(invocation, "began ", since_ms, &facts);
    if (json_get_time(problem, "edited_at", &since_ms))
        append_age(invocation, "no success since the job was edited ", since_ms, &facts);
    if (json_get_string(problem, "job_state") != NULL) {
        begin_fact(&facts);
        buffer_appendf(&facts, "the job is %s", json_get_text(problem, "job_state"));
    }
    if (json_get_string(problem, "mute") != NULL) {
        begin_fact(&facts);
        buffer_append_string(&facts, "muted");
    }
    write_blocks(json_get(problem, "blocks"), &facts);
    if (facts.size > 0) {
        buffer_append_string(out, "  ");
        text_append_safe(out, facts.data, facts.size, TEXT_ONE_LINE);
        buffer_append_char(out, '\n');
    }
    buffer_deinit(&facts);
}

static void append_head(const struct invocation *invocation, const cJSON *problem, struct buffer *out)
{
    auto_buffer struct buffer room = {.limit = CELL_TEXT_MAX};
    const bool omits_cause = json_get(problem, "cause") == NULL;
    append_safe(invocation, CELL_BAD, problem_words(invocation, problem, "subject", &room), out);
    const bool is_bare_name = json_has_string(problem, "kind", "held");
    buffer_append_string(out, omits_cause || is_bare_name ? " needs attention:" : ":");
    if (!omits_cause) {
        buffer_append_string(out, invocation->for_people ? "\n  " : " ");
        append_safe(invocation, CELL_PLAIN, problem_words(invocation, problem, "cause", &room), out);
    }
    buffer_append_char(out, '\n');
    append_facts(invocation, problem, out);
}

int problems_show_briefly(struct invocation *invocation, struct row_list *problems)
{
    struct buffer *out = &invocation->out;
    const char *separator = "";
    const cJSON *problem;
    ROW_LIST_EACH(problem, problems) {
        buffer_append_string(out, separator);
        separator = "\n";

        const size_t begin = out->size;
        append_head(invocation, problem, out);
        say_wrap(invocation, out, begin);
        invocation_hold(invocation);
    }
    if (problems->code != EXIT_CODE_OK)
        return invocation_discard_if_failed(invocation, problems->code);

    if (problems->count == 0)
        buffer_append_string(out, "No problems found\n");
    return say_if_outdated(invocation);
}

void problem_append_lines(const cJSON *problem, const char *field, struct buffer *out)
{
    for (const char *line = json_get_text(problem, field); *line != '\0';) {
        const size_t size = strcspn(line, "\n");
        buffer_append_string(out, "  ");
        text_append_safe(out, line, size, TEXT_ONE_LINE);
        buffer_append_char(out, '\n');
        line += size + (line[size] != '\0');
    }
}

static void append_problem(const struct invocation *invocation, const cJSON *problem, struct buffer *out)
{
    auto_buffer struct buffer room = {.limit = CELL_TEXT_MAX};
    buffer_append_char(out, '\n');
    append_head(invocation, problem, out);
    if (json_get(problem, "alert") != NULL) {
        buffer_append_string(out, "  alert: ");
        append_safe(invocation, CELL_PLAIN, problem_words(invocation, problem, "alert", &room), out);
        buffer_append_char(out, '\n');
    }
    problem_append_output(invocation, problem, OUTPUT_LINES, out);
    if (json_get_string(problem, "retry_refusal") != NULL) {
        buffer_append_string(out, "  no retry: ");
        append_safe(invocation, CELL_PLAIN, problem_words(invocation, problem, "retry_refusal", &room), out);
        buffer_append_char(out, '\n');
    }
    const char *node = problem_awaited_node(invocation, problem);
    if (node != NULL) {
        buffer_append_string(out, "  once ");
        append_safe(invocation, CELL_PLAIN, node, out);
        buffer_append_string(out, " is available, run: ");
    } else {
        buffer_append_string(out, "  try: ");
    }
    append_safe(invocation, CELL_PLAIN, json_get_text(problem, "command"), out);
    buffer_append_char(out, '\n');
    if (json_has_true(problem, "can_skip")) {
        auto_buffer struct buffer skip = {.limit = CELL_TEXT_MAX};
        buffer_appendf(&skip, "  or leave the item out: " PROBLEM_SKIP_COMMAND, json_get_text(problem, "round"));
        append_safe(invocation, CELL_PLAIN, skip.data, out);
        buffer_append_char(out, '\n');
    }
    problem_append_lines(problem, "advice", out);
}

static void append_rest(const struct invocation *invocation, const cJSON *page, const char *job, struct buffer *out)
{
    const cJSON *problems = json_get(page, "problems");
    const int64_t more = json_get_int(page, "total", 0) - cJSON_GetArraySize(problems);
    if (more <= 0)
        return;
    buffer_appendf(out, "\nand %" PRId64 " more; see chronosctl problem list%s", more, job != NULL ? " --job " : "");
    append_safe(invocation, CELL_PLAIN, job != NULL ? job : "", out);
    buffer_append_char(out, '\n');
}

static void append_each(const struct invocation *invocation, const cJSON *problems, struct buffer *out)
{
    const cJSON *problem;
    cJSON_ArrayForEach(problem, problems)
        append_problem(invocation, problem, out);
}

void problems_append(const struct invocation *invocation, const cJSON *page, const char *job, struct buffer *out)
{
    const size_t begin = out->size;
    append_each(invocation, json_get(page, "problems"), out);
    append_rest(invocation, page, job, out);
    say_wrap(invocation, out, begin);
}

static void append_group(const struct invocation *invocation, const cJSON *group, struct buffer *out)
{
    const cJSON *first = group->child, *problem;
    auto_buffer struct buffer room = {.limit = CELL_TEXT_MAX};
    char title[64];
    (void)snprintf(title, sizeof title, "%d problems with the same error", cJSON_GetArraySize(group));
    buffer_append_char(out, '\n');
    append_safe(invocation, CELL_BAD, title, out);
    buffer_append_string(out, ": ");
    append_safe(invocation, CELL_PLAIN, problem_words(invocation, first, "cause", &room), out);

    const char *alert = json_get_string(json_get(first, "alert"), "summary");
    cJSON_ArrayForEach(problem, group) {
        buffer_append_string(out, problem == first ? "\n  " : ", ");
        append_safe(invocation, CELL_PLAIN, problem_words(invocation, problem, "subject", &room), out);
        if (alert != NULL && !json_has_string(json_get(problem, "alert"), "summary", alert))
            alert = NULL;
    }
    if (alert != NULL) {
        buffer_append_string(out, "\n  alert: ");
        append_safe(invocation, CELL_PLAIN, problem_words(invocation, first, "alert", &room), out);
    }

    buffer_append_char(out, '\n');
    problem_append_output(invocation, first, 1, out);
    buffer_append_string(out, "  try: chronosctl problem list\n");
}

void problems_append_by_cause(const struct invocation *invocation, const cJSON *page, struct buffer *out)
{
    const size_t begin = out->size;
    auto_json cJSON *groups = problems_by_cause(json_get(page, "problems"));
    if (groups == NULL)
        append_each(invocation, json_get(page, "problems"), out);

    const cJSON *group;
    cJSON_ArrayForEach(group, groups) {
        /* Two equal errors without output can be chance. */
        const int least = json_get_text(group->child, "output")[0] != '\0' ? 2 : 3;
        if (cJSON_GetArraySize(group) >= least)
            append_group(invocation, group, out);
        else
            append_each(invocation, group, out);
    }
    append_rest(invocation, page, NULL, out);
    say_wrap(invocation, out, begin);
}

/* Returns NULL if the request fails. */
static cJSON *read_page(struct invocation *invocation, const char *job, const char *query)
{
    struct buffer path;
    struct response response;
    struct error ignored;
    cJSON *page = NULL;
    api_path(&path, "problems", NULL, query);
    query_append(&path, "job", job);
    if (client_call(invocation->client, &(struct request){.method = "GET", .path = path.data}, &response, &ignored) ==
        STATUS_OK) {
        if (response.status == 200)
            (void)rest_parse(invocation, NULL, &response, &page); /* it reports its error */
        response_deinit(&response);
    }
    buffer_deinit(&path);
    return page;
}

void problems_append_of_job(struct invocation *invocation, const char *job, const char *shown_cause)
{
    mutes_append(invocation, job);
    cJSON *page = read_page(invocation, job, "?limit=10");
    cJSON *first = cJSON_GetArrayItem(json_get(page, "problems"), 0);
    if (json_has_string(first, "cause", shown_cause))
        cJSON_DeleteItemFromObjectCaseSensitive(first, "cause");

    if (json_get_int(page, "total", 0) > 0)
        problems_append(invocation, page, job, &invocation->out);
    cJSON_Delete(page);
}
