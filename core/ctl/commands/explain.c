/* job explain: reports whether a job was due at a time, whether it ran, and if not, why. */
#include <stdio.h>
#include <string.h>

#include "ctl/client/resolve.h"
#include "ctl/client/details.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/executions.h"
#include "ctl/commands/host/host.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/job/no_node.h"
#include "ctl/commands/job/times.h"
#include "ctl/terminal/card.h"
#include "ctl/terminal/result.h"
#include "ctl/terminal/sentence.h"
#include "ctl/terminal/show.h"
#include "ctl/terminal/text.h"
#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "state/rows/record.h"

enum { TEXT_MAX = 64 * 1024, WORDS_SIZE = 128, RUNS_NAMED = 3, NEAR_MS = 5000 };

static int ask(struct invocation *invocation, const char *reference, const char *at, cJSON **ret)
{
    struct buffer path;
    api_path(&path, "jobs", reference, "/explain");
    query_append(&path, "at", at);
    append_host_filter(invocation, &path);
    int code = rest_json(invocation, NULL, &(struct request){.method = "GET", .path = path.data}, ret, NULL);
    buffer_deinit(&path);
    return code;
}

/* "job explain nightly yesterday 02:00" works without quotes, and --at too. */
static const char *given_time(const struct arguments *arguments, char words[WORDS_SIZE])
{
    const char *at = arguments_text(arguments, "at");
    size_t size = (size_t)snprintf(words, WORDS_SIZE, "%s", at != NULL ? at : "");
    for (size_t i = 1; i < arguments->operand_count && size < WORDS_SIZE; i++)
        size += (size_t)snprintf(words + size, WORDS_SIZE - size, "%s%s", size > 0 ? " " : "", arguments->operands[i]);
    return size > 0 ? words : NULL;
}

static int ask_about(struct invocation *invocation, const char *reference, const char *text, cJSON **ret)
{
    char at[WHEN_LOCAL_SIZE];
    struct when_zone zone;
    struct when when;
    struct error err;
    int code = job_zone_open(invocation, reference, &zone);
    if (code != EXIT_CODE_OK)
        return code;
    enum status status = when_parse(text, zone.zone, invocation->now_ms, WHEN_PAST, &when, &err);
    when_zone_close(&zone);
    if (status != STATUS_OK)
        return complain_usage("%s", err.message);
    when_format(&when, at);
    return ask(invocation, reference, at, ret);
}

/* Replaces *answer, of which `at` may be a member. `at` NULL: it stays. */
static int ask_again(struct invocation *invocation, const char *reference, const char *at, cJSON **answer)
{
    cJSON *before = *answer;
    if (at == NULL)
        return EXIT_CODE_OK;
    int code = ask(invocation, reference, at, answer);
    cJSON_Delete(before);
    return code;
}

/* Or about the time `before` of *answer, if that is later. */
static int ask_about_newest_run(struct invocation *invocation, const char *reference, cJSON **answer)
{
    const cJSON *first = cJSON_GetArrayItem(json_get(*answer, "answers"), 0);
    int64_t due_ms, run_ms;
    struct buffer path;
    cJSON *list;
    api_path(&path, "jobs", reference, "/executions");
    int code = rest_list(invocation, path.data, "executions", 1, &list);
    buffer_deinit(&path);
    if (code != EXIT_CODE_OK) {
        cJSON_Delete(*answer);
        return code;
    }
    const cJSON *run = cJSON_GetArrayItem(json_get(list, "executions"), 0);
    const bool is_due_later =
        json_get_time(first, "before", &due_ms) && (!json_get_time(run, "scheduled_time", &run_ms) || run_ms < due_ms);
    code = ask_again(invocation, reference,
                     is_due_later ? json_get_string(first, "before") : json_get_string(run, "scheduled_time"), answer);
    cJSON_Delete(list);
    return code;
}

/* A list without a new item gives a step with `only_new` no run, so only its round has the time. This asks about the
 * newest run if the job has no round. */
static int ask_about_newest_round(struct invocation *invocation, const char *reference, cJSON **answer)
{
    auto_buffer struct buffer path;
    api_path(&path, "rounds", NULL, NULL);
    query_append(&path, "job", json_get_text(*answer, "job_id"));

    auto_json cJSON *list = NULL;
    const int code = rest_list(invocation, path.data, "rounds", 1, &list);
    if (code != EXIT_CODE_OK) {
        cJSON_Delete(*answer);
        return code;
    }

    const char *at = json_get_string(cJSON_GetArrayItem(json_get(list, "rounds"), 0), "scheduled_time");
    if (at == NULL)
        return ask_about_newest_run(invocation, reference, answer);
    return ask_again(invocation, reference, at, answer);
}

static bool has_only_new(const struct invocation *invocation, const char *reference)
{
    const cJSON *only_new = json_get(details_get(invocation, "jobs", reference, NULL), "only_new");
    return cJSON_IsTrue(only_new) || cJSON_IsObject(only_new);
}

/* Without a time, the question is about the latest one at which the job was due. For a job without a schedule, and for
 * a host, a triggered run counts too. */
static int ask_about_latest(struct invocation *invocation, const char *reference, cJSON **ret)
{
    char at[TIME_TEXT_SIZE];
    time_format(invocation->now_ms, at);
    int code = ask(invocation, reference, at, ret);
    if (code != EXIT_CODE_OK)
        return code;
    const cJSON *first = cJSON_GetArrayItem(json_get(*ret, "answers"), 0);
    const char *before = json_get_string(first, "before");
    const bool has_no_schedule = before == NULL && json_get_string(first, "after") == NULL;
    if (has_no_schedule && has_only_new(invocation, reference))
        return ask_about_newest_round(invocation, reference, ret);
    if (arguments_has(&invocation->arguments, "host") || has_no_schedule)
        return ask_about_newest_run(invocation, reference, ret);
    return ask_again(invocation, reference, before, ret);
}

/* An answer without a run on the host says nothing about it, so a misspelled name would pass. */
static int check_host(struct invocation *invocation, const cJSON *answer)
{
    const char *host = arguments_text(&invocation->arguments, "host");
    const cJSON *one;
    cJSON_ArrayForEach(one, json_get(answer, "answers"))
        if (json_get_string(one, "execution") != NULL && !json_has_string(one, "reason", reason_name(REASON_NO_HOST)))
            return EXIT_CODE_OK;
    return host != NULL ? host_call(invocation, "GET", "hosts", host, NULL, NULL, NULL) : EXIT_CODE_OK;
}

/* --- runs that wait now --- */

/* The answer about the time of a run names the team and its setting, too. */
static int add_detail(struct invocation *invocation, const char *reference, const cJSON *run, cJSON *group)
{
    const char *reason = json_get_string(run, "reason"), *detail = reason_sentence(reason_parse(reason));
    const cJSON *one;
    cJSON *answer;
    int code = ask(invocation, reference, json_get_string(run, "scheduled_time"), &answer);
    if (code != EXIT_CODE_OK)
        return code;
    cJSON_ArrayForEach(one, json_get(answer, "answers"))
        if (json_has_string(one, "result", "waiting") && json_has_string(one, "reason", reason) &&
            json_get_string(one, "detail"))
            detail = json_get_string(one, "detail");
    (void)cJSON_AddStringToObject(group, "detail", detail); /* without memory the reason must do */
    cJSON_Delete(answer);
    return EXIT_CODE_OK;
}

/* Appends {reason, executions, detail} to `groups`, for the runs with the reason of `first`. */
static int add_group(struct invocation *invocation, const char *reference, const cJSON *first, cJSON *groups)
{
    const char *reason = json_get_string(first, "reason");
    cJSON *group = cJSON_CreateObject();
    (void)cJSON_AddItemToArray(groups, group); /* cJSON accepts NULL; without memory, less is shown */
    (void)cJSON_AddStringToObject(group, "reason", reason);
    cJSON *ids = cJSON_AddArrayToObject(group, "executions");
    for (const cJSON *run = first; run != NULL && ids != NULL; run = run->next)
        if (json_has_string(run, "reason", reason))
            (void)cJSON_AddItemToArray(ids, cJSON_CreateString(json_get_string(run, "id")));
    return add_detail(invocation, reference, first, group);
}

static bool has_group(const cJSON *groups, const char *reason)
{
    const cJSON *group;
    cJSON_ArrayForEach(group, groups)
        if (json_has_string(group, "reason", reason))
            return true;
    return false;
}

/* Adds the member `waiting` to the answer: the runs that wait now, by reason. */
static int add_waiting(struct invocation *invocation, const char *reference, cJSON *answer)
{
    struct buffer path;
    const cJSON *run;
    cJSON *list = NULL, *groups = NULL;
    api_path(&path, "jobs", reference, "/executions?status=pending");
    int code = rest_list(invocation, path.data, "executions", JOB_WAITING_MAX + JOB_CONCURRENT_MAX, &list);
    buffer_deinit(&path);
    cJSON_ArrayForEach(run, json_get(list, "executions")) {
        const char *reason = json_get_string(run, "reason");
        if (code != EXIT_CODE_OK || reason == NULL || has_group(groups, reason))
            continue;
        if (groups != NULL || (groups = cJSON_AddArrayToObject(answer, "waiting")) != NULL)
            code = add_group(invocation, reference, run, groups);
    }
    cJSON_Delete(list);
    return code;
}

/* Adds the member `held_calls`: {count, reason}. Such calls have no run yet. */
static int add_held_calls(struct invocation *invocation, const char *reference, cJSON *answer)
{
    struct buffer path;
    cJSON *job = NULL;
    api_path(&path, "jobs", reference, NULL);
    const int code = rest_json(invocation, NULL, &(struct request){.method = "GET", .path = path.data}, &job, NULL);
    buffer_deinit(&path);
    const int64_t count = json_get_int(json_get(job, "call_counts"), "waiting", 0);
    const bool is_enabled = json_has_true(job, "enabled");
    if (count > 0 && (!is_enabled || json_has_string(json_get(job, "health"), "state", "paused"))) {
        cJSON *held = cJSON_AddObjectToObject(answer, "held_calls"); /* without memory, less is shown */
        (void)cJSON_AddNumberToObject(held, "count", (double)count);
        (void)cJSON_AddStringToObject(held, "reason", is_enabled ? "paused" : "disabled");
    }
    cJSON_Delete(job);
    return code;
}

/* --- text --- */

static void append_line(struct invocation *invocation, const char *label, const struct buffer *text)
{
    const size_t begin = invocation->out.size;
    if (*label != '\0')
        buffer_appendf(&invocation->out, "  %s: ", label);
    text_append_safe(&invocation->out, text->data != NULL ? text->data : "", text->size, TEXT_ONE_LINE);
    buffer_append_char(&invocation->out, '\n');
    say_wrap(invocation, &invocation->out, begin);
}

/* People get the seconds, too, because several due times can lie in one minute. */
static void append_due_time(struct invocation *invocation, const cJSON *answer, const char *member,
                            const char *timezone, struct buffer *text)
{
    int64_t at_ms;
    if (invocation->for_people && json_get_time(answer, member, &at_ms))
        say_time(invocation, at_ms - at_ms % 1000, timezone, text);
    else
        append_job_time(invocation, answer, member, timezone, text);
}

static const char *label_of_runs(int count)
{
    return count > 1 ? "Run ids" : "Run id";
}

/* Says so if a calendar or a pause leaves out the time `at`. */
static void mark_left_out(struct invocation *invocation, const char *job, const char *at, struct buffer *text)
{
    cJSON *answer;
    if (job == NULL || ask(invocation, job, at, &answer) != EXIT_CODE_OK)
        return;
    const cJSON *one = cJSON_GetArrayItem(json_get(answer, "answers"), 0);
    if (json_has_string(one, "reason", "calendar") || json_has_string(one, "reason", "paused"))
        buffer_appendf(text, ", left out (%s)", json_get_string(one, "reason"));
    cJSON_Delete(answer);
}

/* `job` NULL: the neighbour has an answer of its own. */
static void append_neighbour(struct invocation *invocation, const char *job, const cJSON *answer, const char *member,
                             const char *timezone)
{
    struct buffer text;
    if (json_get_string(answer, member) == NULL)
        return;
    buffer_init(&text, TEXT_MAX);
    append_due_time(invocation, answer, member, timezone, &text);
    mark_left_out(invocation, job, json_get_string(answer, member), &text);
    const char *label = strcmp(member, "before") == 0 ? "Previous scheduled time" : "Next scheduled time";
    append_line(invocation, label, &text);
    buffer_deinit(&text);
}

static void say_detail(struct invocation *invocation, const char *detail, const char *timezone)
{
    const struct sentence_zone zone = {.name = timezone, .has_local_times = timezone != NULL};
    auto_buffer struct buffer room = {.limit = CELL_TEXT_MAX};
    say_line(invocation, "  %s", sentence_reword(invocation, detail, zone, &room));
}

static void describe(struct invocation *invocation, const cJSON *answer, const char *timezone)
{
    const cJSON *runs = json_get(answer, "executions"), *run;
    const char *result = json_get_string(answer, "result"), *reason = json_get_string(answer, "reason");
    const char *detail = json_get_string(answer, "detail"), *execution = json_get_string(answer, "execution");
    struct buffer text;
    char words[64];
    buffer_init(&text, TEXT_MAX);
    if (json_has_string(answer, "result", "not_a_slot"))
        result = "not due";
    if (json_has_string(answer, "reason", "not_created"))
        result = "the job did not exist yet";
    if (json_has_string(answer, "result", "skipped"))
        result = "the run was skipped";
    (void)snprintf(words, sizeof words, "%s", result != NULL ? result : "?");
    for (char *at = words; (at = strchr(at, '_')) != NULL;)
        *at = ' ';
    if (json_get_string(answer, "time") != NULL) {
        append_due_time(invocation, answer, "time", timezone, &text);
        buffer_append_string(&text, ": ");
    }
    buffer_append_string(&text, words);
    if (reason != NULL && detail == NULL)
        buffer_appendf(&text, " (%s)", reason);
    append_line(invocation, "", &text);
    /* The present cause need not be that of an earlier time. */
    const bool lacked_node =
        json_has_string(answer, "result", "skipped") && json_has_string(answer, "reason", "no_node");
    if (lacked_node)
        detail = "No node could run the job at that time.";
    const bool has_detail = detail != NULL && *detail != '\0';
    const bool may_quote_job = execution != NULL && !json_has_string(answer, "result", "waiting");
    if (has_detail && may_quote_job)
        say_line(invocation, "  %s", detail);
    else if (has_detail)
        say_detail(invocation, detail, timezone);
    buffer_clear(&text);
    cJSON_ArrayForEach(run, runs)
        if (cJSON_IsString(run))
            buffer_appendf(&text, "%s%s", text.size > 0 ? ", " : "", say_id(invocation, run->valuestring));
    if (text.size == 0 && execution != NULL)
        buffer_append_string(&text, say_id(invocation, execution));
    if (text.size > 0)
        append_line(invocation, label_of_runs(cJSON_GetArraySize(runs)), &text);
    buffer_deinit(&text);
}

static bool describe_retry(struct invocation *invocation, const cJSON *runs, const char *timezone)
{
    if (cJSON_GetArraySize(runs) != 1)
        return false;
    auto_json cJSON *run = rest_peek(invocation, "executions", cJSON_GetStringValue(runs->child), NULL);
    int64_t at_ms;
    if (!json_get_time(run, "next_attempt_at", &at_ms))
        return false;

    auto_buffer struct buffer time = {.limit = TEXT_MAX};
    say_time(invocation, at_ms, timezone, &time);
    if (json_get_string(run, "error") != NULL)
        say_line(invocation, "  The last attempt failed: %s", json_get_text(run, "error"));
    say_line(invocation, "  The next attempt is due %s.", time.size > 0 ? time.data : "");
    return true;
}

static bool describe_needed_node(struct invocation *invocation, const char *reference)
{
    const struct needed_node node = no_node_find(invocation, reference);
    if (node.name != NULL) {
        say_line(invocation, "  The job needs node %s, which %s.", node.name, node.obstacle);
        return true;
    }

    const cJSON *health = json_get(details_get(invocation, "jobs", reference, NULL), "health");
    if (!json_has_string(health, "state", "held"))
        return false;
    say_line(invocation, "  The job cannot run: %s", json_get_text(health, "reason"));
    return true;
}

static void describe_cause(struct invocation *invocation, const char *job, const cJSON *group, const char *timezone)
{
    if (json_has_string(group, "reason", "retry") &&
        describe_retry(invocation, json_get(group, "executions"), timezone))
        return;
    if (json_has_string(group, "reason", "no_node") && describe_needed_node(invocation, job))
        return;

    say_detail(invocation, json_get_text(group, "detail"), timezone);
}

static void describe_waiting(struct invocation *invocation, const char *job, const cJSON *group, const char *timezone)
{
    const cJSON *runs = json_get(group, "executions");
    const char *reason = json_get_string(group, "reason");
    const int count = cJSON_GetArraySize(runs);
    struct buffer text;
    buffer_init(&text, TEXT_MAX);
    buffer_appendf(&text, "Right now, %d %s", count, count == 1 ? "run waits" : "runs wait");
    if (reason != NULL)
        result_append_wait(reason, &text);
    append_line(invocation, "", &text);
    describe_cause(invocation, job, group, timezone);
    buffer_clear(&text);
    for (int i = 0; i < count && i < RUNS_NAMED; i++)
        buffer_appendf(&text, "%s%s", i > 0 ? ", " : "", say_id(invocation, cJSON_GetArrayItem(runs, i)->valuestring));
    if (count > RUNS_NAMED)
        buffer_appendf(&text, " and %d more", count - RUNS_NAMED);
    append_line(invocation, label_of_runs(count), &text);
    buffer_deinit(&text);
}

static void describe_held_calls(struct invocation *invocation, const char *job, const cJSON *held)
{
    const int64_t count = json_get_int(held, "count", 0);
    struct buffer text;
    if (count == 0)
        return;
    buffer_init(&text, TEXT_MAX);
    buffer_appendf(&text, "now: %lld %s, because the job is %s; see `chronosctl call list %s`", (long long)count,
                   count == 1 ? "call waits" : "calls wait", json_get_text(held, "reason"), job);
    append_line(invocation, "", &text);
    buffer_deinit(&text);
}

/* A time from a log or a message can be a moment beside the due time that the user means. NULL: none is so near. */
static const char *near_due_time(const cJSON *answer)
{
    int64_t at_ms, before_ms, after_ms;
    if (!json_has_string(answer, "result", "not_a_slot") || !json_get_time(answer, "time", &at_ms))
        return NULL;
    if (json_get_time(answer, "before", &before_ms) && at_ms - before_ms <= NEAR_MS)
        return json_get_string(answer, "before");
    return json_get_time(answer, "after", &after_ms) && after_ms - at_ms <= NEAR_MS ? json_get_string(answer, "after")
                                                                                    : NULL;
}

static void describe_near(struct invocation *invocation, const char *job, const cJSON *answer, const char *timezone)
{
    const char *at = near_due_time(answer);
    const cJSON *one;
    cJSON *near;
    if (job == NULL || at == NULL || ask(invocation, job, at, &near) != EXIT_CODE_OK)
        return;
    buffer_append_string(&invocation->out, "Within 5 seconds of that time:\n");
    cJSON_ArrayForEach(one, json_get(near, "answers"))
        describe(invocation, one, timezone);
    cJSON_Delete(near);
}

/* The answer is about the present moment, because there is no earlier due time. False: it is about something else. */
static bool describe_never_due(struct invocation *invocation, const cJSON *answer)
{
    const cJSON *first = cJSON_GetArrayItem(json_get(answer, "answers"), 0);
    const bool is_before_first = json_has_string(first, "result", "not_a_slot") &&
                                 json_get_string(first, "before") == NULL && json_get_string(first, "after") != NULL;
    if (!is_before_first)
        return false;

    auto_buffer struct buffer time = {.limit = TEXT_MAX};
    append_job_time(invocation, first, "after", json_get_string(answer, "timezone"), &time);
    mark_left_out(invocation, json_get_string(answer, "job_id"), json_get_string(first, "after"), &time);
    say_line(invocation, "%s has not run on its current schedule yet.", json_get_text(answer, "job_name"));
    say_line(invocation, "First scheduled run: %s", time.size > 0 ? time.data : "");
    return true;
}

static int show_answer(struct invocation *invocation, const cJSON *answer, bool is_latest)
{
    const cJSON *one;
    if (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML)
        return invocation_show(invocation, answer);
    const cJSON *answers = json_get(answer, "answers");
    const char *job = json_get_string(answer, "job_id"), *timezone = json_get_string(answer, "timezone");
    /* The present matters most. */
    cJSON_ArrayForEach(one, json_get(answer, "waiting"))
        describe_waiting(invocation, job, one, timezone);
    if (is_latest && describe_never_due(invocation, answer))
        answers = NULL;
    cJSON_ArrayForEach(one, answers) {
        describe(invocation, one, timezone);
        append_neighbour(invocation, one == answers->child ? job : NULL, one, "before", timezone);
        append_neighbour(invocation, one->next == NULL ? job : NULL, one, "after", timezone);
    }
    if (cJSON_GetArraySize(answers) == 1)
        describe_near(invocation, job, answers->child, timezone);
    describe_held_calls(invocation, json_get_text(answer, "job_name"), json_get(answer, "held_calls"));
    return EXIT_CODE_OK;
}

/* The latest due time is not the whole story if a triggered run has failed since. */
static int describe_newest_failure(struct invocation *invocation, const char *reference, const cJSON *answer)
{
    const cJSON *one;
    struct buffer text;
    cJSON *list;
    api_path(&text, "jobs", reference, "/executions");
    const int code = rest_list(invocation, text.data, "executions", 1, &list);
    buffer_deinit(&text);
    if (code != EXIT_CODE_OK)
        return code;
    const cJSON *run = cJSON_GetArrayItem(json_get(list, "executions"), 0);
    const char *id = json_get_text(run, "id"), *error = json_get_text(run, "error");
    bool is_news = json_has_string(run, "status", "failed") || json_has_string(run, "status", "timeout") ||
                   json_has_string(run, "status", "lost");
    cJSON_ArrayForEach(one, json_get(answer, "answers"))
        is_news = is_news && !json_has_string(one, "execution", id);
    if (is_news) {
        buffer_init(&text, TEXT_MAX);
        buffer_appendf(&text, "newest run: %s%s%s", json_get_text(run, "status"), *error != '\0' ? ": " : "", error);
        append_line(invocation, "", &text);
        buffer_clear(&text);
        buffer_append_string(&text, say_id(invocation, id));
        append_line(invocation, label_of_runs(1), &text);
        buffer_deinit(&text);
    }
    cJSON_Delete(list);
    return EXIT_CODE_OK;
}

static int run_job_explain(struct invocation *invocation)
{
    char reference[REFERENCE_SIZE], words[WORDS_SIZE];
    const char *text = given_time(&invocation->arguments, words);
    cJSON *answer;
    int code = resolve_job(invocation, invocation->arguments.operands[0], reference);
    if (code == EXIT_CODE_OK)
        code = text != NULL ? ask_about(invocation, reference, text, &answer)
                            : ask_about_latest(invocation, reference, &answer);
    if (code != EXIT_CODE_OK)
        return code;
    code = check_host(invocation, answer);
    if (code == EXIT_CODE_OK && text == NULL)
        code = add_waiting(invocation, reference, answer);
    if (code == EXIT_CODE_OK && text == NULL)
        code = add_held_calls(invocation, reference, answer);
    if (code == EXIT_CODE_OK)
        code = show_answer(invocation, answer, text == NULL);
    if (code == EXIT_CODE_OK && text == NULL && invocation->format == FORMAT_TABLE &&
        !arguments_has(&invocation->arguments, "host"))
        code = describe_newest_failure(invocation, reference, answer);
    cJSON_Delete(answer);
    return code;
}

/* --- flags and help --- */

static const struct flag explain_flags[] = {
    {"at", 0, FLAG_TEXT, "TIME", "such as \"yesterday 02:00\", in the job's time zone (default: latest due time)"},
    {"host", 0, FLAG_TEXT, "HOST", "say what happened on this host"},
    END_OF_FLAGS,
};

const struct command command_job_explain = {
    .group = "job",
    .name = "explain",
    .operands = "JOB [TIME]",
    .operands_min = 1,
    .operands_max = 7,
    .flags = explain_flags,
    .run = run_job_explain,
    .summary = "Say whether a job ran at a time, and if not, why",
    .examples = "chronosctl job explain nightly\n"
                "chronosctl job explain nightly --at \"yesterday 02:00\"\n",
    .details =
        "TIME is in the job's time zone: \"yesterday 02:00\", 02:00, \"monday 6pm\", \"2026-12-24 02:00\" or \"2h ago\".\n",
};
