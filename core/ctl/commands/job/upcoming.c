/* The next due times: `job upcoming` and `job validate-schedule`. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "ctl/client/resolve.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/job/times.h"
#include "ctl/terminal/card.h"
#include "ctl/terminal/text.h"
#include "lib/base/clock.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"

enum { UPCOMING_SHOWN = 5 };

/* Reads --since on the clock of the job. Returns an exit code. */
static int read_since(struct invocation *invocation, const char *job, char ret[TIME_TEXT_SIZE])
{
    struct when_zone zone;
    const int code = job_zone_open(invocation, job, &zone);
    if (code != EXIT_CODE_OK)
        return code;

    struct when when;
    struct error err;
    const char *text = arguments_text(&invocation->arguments, "since");
    const enum status status = when_parse(text, zone.zone, invocation->now_ms, WHEN_FUTURE, &when, &err);
    when_zone_close(&zone);
    if (status != STATUS_OK)
        return complain_usage("--since: %s", err.message);

    time_format(when.at_ms, ret);
    return EXIT_CODE_OK;
}

static int get_upcoming(struct invocation *invocation, const char *job, int64_t count, cJSON **ret)
{
    char since[TIME_TEXT_SIZE] = "";
    int code = arguments_has(&invocation->arguments, "since") ? read_since(invocation, job, since) : EXIT_CODE_OK;
    if (code != EXIT_CODE_OK)
        return code;

    struct buffer path;
    char number[24];
    (void)snprintf(number, sizeof number, "%" PRId64, count);
    api_path(&path, "jobs", job, "/upcoming");
    query_append(&path, "count", number);
    if (since[0] != '\0')
        query_append(&path, "from", since);
    code = rest_json(invocation, NULL, &(struct request){.method = "GET", .path = path.data}, ret, NULL);
    buffer_deinit(&path);
    return code;
}

static void append_time_of(struct invocation *invocation, const cJSON *answer, const cJSON *item, const char *member)
{
    if (invocation->for_people)
        append_job_time(invocation, item, member, json_get_string(answer, "timezone"), &invocation->out);
    else
        append_exact_time(invocation, json_get_string(item, member), &invocation->out);
}

/* Times that `on_excluded` has moved. */
static void append_moved(struct invocation *invocation, const cJSON *answer)
{
    const cJSON *list = json_get(answer, "moved"), *item;
    if (cJSON_GetArraySize(list) > 0)
        buffer_append_string(&invocation->out, "moved:\n");
    cJSON_ArrayForEach(item, list) {
        const char *calendar = json_get_string(item, "calendar");
        buffer_append_string(&invocation->out, "  ");
        append_time_of(invocation, answer, item, "time");
        buffer_append_string(&invocation->out, "  from ");
        append_time_of(invocation, answer, item, "from");
        if (calendar != NULL) {
            buffer_append_string(&invocation->out, "  calendar ");
            text_append_safe(&invocation->out, calendar, strlen(calendar), TEXT_ONE_LINE);
        }
        buffer_append_char(&invocation->out, '\n');
    }
}

/* Times that a calendar or a pause leaves out. */
static void append_excluded(struct invocation *invocation, const cJSON *answer)
{
    const cJSON *list = json_get(answer, "excluded"), *item;
    if (cJSON_GetArraySize(list) > 0)
        buffer_append_string(&invocation->out, "left out:\n");
    cJSON_ArrayForEach(item, list) {
        const char *calendar = json_get_string(item, "calendar");
        buffer_append_string(&invocation->out, "  ");
        append_time_of(invocation, answer, item, "time");
        buffer_append_string(&invocation->out, calendar != NULL ? "  calendar " : "  paused");
        if (calendar != NULL)
            text_append_safe(&invocation->out, calendar, strlen(calendar), TEXT_ONE_LINE);
        buffer_append_char(&invocation->out, '\n');
    }
}

static void append_after_run(struct invocation *invocation, const cJSON *answer)
{
    const char *duration = json_get_string(answer, "after_run");
    if (duration == NULL)
        return;
    buffer_append_string(&invocation->out, "  ");
    text_append_safe(&invocation->out, duration, strlen(duration), TEXT_ONE_LINE);
    buffer_append_string(&invocation->out, " after the end of each run\n");
}

static int run_job_upcoming(struct invocation *invocation)
{
    char reference[REFERENCE_SIZE];
    cJSON *answer;
    int code = resolve_job(invocation, invocation->arguments.operands[0], reference);
    if (code == EXIT_CODE_OK)
        code = get_upcoming(invocation, reference, arguments_number(&invocation->arguments, "count", 10), &answer);
    if (code != EXIT_CODE_OK)
        return code;
    const cJSON *instants = json_get(answer, "upcoming");
    if (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML) {
        code = invocation_show(invocation, answer);
    } else {
        if (cJSON_IsFalse(json_get(answer, "enabled")))
            inform("the job is disabled: this is when it would run");
        if (cJSON_GetArraySize(instants) == 0 && json_get(answer, "excluded") == NULL &&
            json_get(answer, "after_run") == NULL)
            inform(
                json_has_true(answer, "at_boot")
                    ? "the job runs at each boot of its hosts, and when it is triggered"
                    : "the job has no further due times; it runs when it is triggered, or after any jobs that it depends on");
        if (invocation->for_people && cJSON_GetArraySize(instants) > 0)
            say_line(invocation, "Next scheduled times:");
        append_instants(invocation, answer, "upcoming");
        append_after_run(invocation, answer);
        append_moved(invocation, answer);
        append_excluded(invocation, answer);
    }
    cJSON_Delete(answer);
    return code;
}

static void describe_schedule(struct invocation *invocation, const cJSON *answer)
{
    const char *words = json_get_string(answer, "description");
    const cJSON *warning, *next = json_get(answer, "next");
    if (words != NULL)
        text_append_safe(&invocation->out, words, strlen(words), TEXT_ONE_LINE);
    buffer_append_string(&invocation->out, cJSON_GetArraySize(next) > 0 ? "\nnext:\n" : "\n");
    append_instants(invocation, answer, "next");
    cJSON_ArrayForEach(warning, json_get(answer, "warnings")) {
        if (!cJSON_IsString(warning))
            continue;
        buffer_append_string(&invocation->out, "warning: ");
        text_append_safe(&invocation->out, warning->valuestring, strlen(warning->valuestring), TEXT_ONE_LINE);
        buffer_append_char(&invocation->out, '\n');
    }
}

static void write_schedule_request(const struct arguments *arguments, struct buffer *body)
{
    static const struct {
        const char *flag, *key;
    } texts[] = {{"timezone", "timezone"},   {"job", "job"},   {"dst-gap", "dst_gap"}, {"dst-overlap", "dst_overlap"},
                 {"day-match", "day_match"}, {"since", "from"}};
    struct json_writer w = json_writer_on(body);
    json_object_begin(&w);
    json_key(&w, "schedule");
    if (arguments->operand_count > 1)
        json_array_begin(&w);
    for (size_t i = 0; i < arguments->operand_count; i++)
        json_string(&w, arguments->operands[i]);
    if (arguments->operand_count > 1)
        json_array_end(&w);
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        if (arguments_has(arguments, texts[i].flag))
            json_member_string(&w, texts[i].key, arguments_text(arguments, texts[i].flag));
    json_member_int(&w, "count", arguments_number(arguments, "count", UPCOMING_SHOWN));
    json_object_end(&w);
}

static int run_validate_schedule(struct invocation *invocation)
{
    struct buffer body;
    cJSON *answer;
    buffer_init(&body, 1 << 20);
    write_schedule_request(&invocation->arguments, &body);
    if (body.failed != STATUS_OK) {
        buffer_deinit(&body);
        return complain_usage("the schedules are too long");
    }
    int code = rest_json(invocation, NULL,
                         &(struct request){.method = "POST", .path = "/api/v1/schedules/validate", .body = body.data},
                         &answer, NULL);
    buffer_deinit(&body);
    if (code != EXIT_CODE_OK)
        return code;
    if (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML)
        code = invocation_show(invocation, answer);
    else
        describe_schedule(invocation, answer);
    cJSON_Delete(answer);
    return code;
}

/* --- flags and help --- */

static const struct flag upcoming_flags[] = {
    {"count", 0, FLAG_NUMBER, "N", "number of due times to show (default 10)"},
    {"since", 0, FLAG_TEXT, "TIME", "show due times after this time in the job's time zone, such as 2027-02-03"},
    END_OF_FLAGS,
};

const struct command command_job_upcoming = {
    .group = "job",
    .name = "upcoming",
    .operands = "JOB",
    .operands_min = 1,
    .operands_max = 1,
    .flags = upcoming_flags,
    .run = run_job_upcoming,
    .summary = "Show when a job runs next",
    .examples = "chronosctl job upcoming nightly --count 30\n",
};

static const struct flag validate_flags[] = {
    {"timezone", 0, FLAG_TEXT, "ZONE", "such as Europe/Berlin (default: scheduler.timezone of the server)"},
    CLOCK_FLAGS,
    {"count", 0, FLAG_NUMBER, "N", "number of due times to show (default 5)"},
    {"since", 0, FLAG_TEXT, "TIME", "show due times after this time, such as 2027-01-01T00:00:00Z (default: now)"},
    {"job", 'j', FLAG_TEXT, "JOB", "show the values that this job picks for H"},
    END_OF_FLAGS,
};

const struct command command_job_validate_schedule = {
    .group = "job",
    .name = "validate-schedule",
    .operands = "EXPR...",
    .operands_min = 1,
    .operands_max = 16,
    .flags = validate_flags,
    .run = run_validate_schedule,
    .summary = "Explain a schedule and show its next due times",
    .examples = "chronosctl job validate-schedule '0 9 * * 1-5' --timezone America/New_York\n"
                "chronosctl job validate-schedule '@every 90m'\n",
    .details = "Warns of valid expressions that are often mistakes.\n",
};
