/* job trends: a job's days as a table with bars. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "ctl/client/listing.h"
#include "ctl/client/resolve.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/executions.h"
#include "ctl/terminal/show.h"
#include "lib/base/clock.h"
#include "lib/base/json_get.h"

enum { BAR_WIDTH = 16, DAY_TEXT_LENGTH = 10 };

/* -1: the day has none. */
static int64_t figure(const cJSON *day, const char *measure, const char *name)
{
    return json_get_int(json_get(day, measure), name, -1);
}

/* The `arg` of the writers. */
struct days {
    int64_t longest_ms; /* of the medians */
    const cJSON **edit; /* the first one that no row shows yet */
};

static void cell_bar(struct cell *cell)
{
    static const char full[] = "████████████████", *const parts[] = {"", "▏", "▎", "▍", "▌", "▋", "▊", "▉"};
    const struct days *days = cell->arg;
    const int64_t ms = json_get_int(cell->object, cell->member, -1);
    const int eighths = ms < 0 ? 0 : 1 + (int)((8 * BAR_WIDTH - 1) * (double)ms / (double)days->longest_ms);
    buffer_appendf(cell->text, "%.*s%s", eighths / 8 * (int)strlen("█"), full, parts[eighths % 8]);
}

static bool is_on_day(const cJSON *edit, const char *day)
{
    const char *at = json_get_string(edit, "at");
    return at != NULL && day != NULL && strncmp(at, day, DAY_TEXT_LENGTH) <= 0;
}

static const char *separator(const struct cell *cell)
{
    return cell->text->size > 0 ? ", " : "";
}

/* Takes all edits up to this day: a day without runs has no line. */
static void cell_notes(struct cell *cell)
{
    const struct days *days = cell->arg;
    const cJSON *day = cell->object, *result, **edit = days->edit;
    int64_t version = 0;
    cJSON_ArrayForEach(result, json_get(day, "results")) {
        if (result->string == NULL || strcmp(result->string, "success") == 0)
            continue;
        buffer_appendf(cell->text, "%s%.0f %s", separator(cell), result->valuedouble, result->string);
        if (show_status_style(result->string) == CELL_BAD)
            cell->style = CELL_BAD;
    }
    if (json_get_int(day, "unusual", 0) > 0)
        buffer_appendf(cell->text, "%s%" PRId64 " unusual", separator(cell), json_get_int(day, "unusual", 0));
    for (; *edit != NULL && is_on_day(*edit, json_get_string(day, "day")); *edit = (*edit)->next)
        version = json_get_int(*edit, "version", 0);
    if (version > 0)
        buffer_appendf(cell->text, "%sedited (version %" PRId64 ")", separator(cell), version);
}

static int show_days(struct invocation *invocation, const cJSON *answer)
{
    static const struct column columns[] = {
        {"DAY", .member = "day"},
        {"RUNS", .member = "runs", .write = cell_count},
        {"MEDIAN", .within = "duration_ms", .member = "median", .write = cell_duration},
        {"", .within = "duration_ms", .member = "median", .write = cell_bar},
        {"LONGEST", .within = "duration_ms", .member = "max", .write = cell_duration},
        {"LATE", .within = "late_ms", .member = "median", .write = cell_duration},
        {"OUTPUT", .within = "output_bytes", .member = "median", .write = cell_size},
        {"CPU", .within = "cpu_ms", .member = "median", .write = cell_duration},
        {"MEMORY", .within = "peak_memory_bytes", .member = "max", .write = cell_size},
        {"NOTES", .write = cell_notes},
        END_OF_COLUMNS,
    };
    const cJSON *day, *edit = cJSON_GetArrayItem(json_get(answer, "edits"), 0);
    struct days days = {.longest_ms = 1, .edit = &edit};
    cJSON_ArrayForEach(day, json_get(answer, "days"))
        if (figure(day, "duration_ms", "median") > days.longest_ms)
            days.longest_ms = figure(day, "duration_ms", "median");
    return listing_show(invocation, (struct layout){.columns = columns, .arg = &days}, json_get(answer, "days"));
}

/* The newest edit on the day of the change or on the day before; 0: none. */
static int64_t version_at(const cJSON *answer, const char *day)
{
    char text[TIME_TEXT_SIZE];
    struct error ignored;
    const cJSON *edit;
    int64_t day_ms, at_ms, version = 0;
    const int64_t one_day_ms = 24 * 60 * 60 * 1000;
    (void)snprintf(text, sizeof text, "%.10sT00:00:00Z", day);
    if (time_parse(text, strlen(text), &day_ms, &ignored) != STATUS_OK)
        return 0;
    cJSON_ArrayForEach(edit, json_get(answer, "edits"))
        if (json_get_time(edit, "at", &at_ms) && at_ms >= day_ms - one_day_ms && at_ms < day_ms + one_day_ms)
            version = json_get_int(edit, "version", 0);
    return version;
}

static void show_change(struct buffer *out, const cJSON *answer)
{
    const cJSON *change = json_get(answer, "change");
    const char *since = json_get_string(change, "since");
    const int64_t from_ms = json_get_int(change, "from_ms", 0), to_ms = json_get_int(change, "to_ms", 0);
    char from[RELATIVE_TEXT_SIZE], to[RELATIVE_TEXT_SIZE];
    if (since == NULL) {
        buffer_append_string(out, cJSON_GetArraySize(json_get(answer, "days")) < 7
                                      ? "\nToo few days to show a change of the duration.\n"
                                      : "\nNo lasting change of the duration in these days.\n");
        return;
    }
    show_elapsed(from_ms, from);
    show_elapsed(to_ms, to);
    buffer_appendf(out, "\n%s since %.10s: %s, before %s.", to_ms > from_ms ? "Slower" : "Faster", since, to, from);
    if (version_at(answer, since) > 0)
        buffer_appendf(out, " The job was edited then (version %" PRId64 "); see chronosctl job versions.",
                       version_at(answer, since));
    buffer_append_string(out, "\n");
}

static int show_trends(struct invocation *invocation, const cJSON *answer)
{
    if (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML)
        return invocation_show(invocation, answer);
    if (cJSON_GetArraySize(json_get(answer, "days")) == 0) {
        buffer_append_string(&invocation->out, "No runs in these days. --since 400d shows all that is kept.\n");
        return EXIT_CODE_OK;
    }
    const int code = show_days(invocation, answer);
    if (code == EXIT_CODE_OK)
        show_change(&invocation->out, answer);
    return code;
}

/* A day is one of UTC, as in the table. */
static int append_day(struct invocation *invocation, const char *flag, struct buffer *path)
{
    const char *text = arguments_text(&invocation->arguments, flag);
    int64_t ignored_ms;
    if (text == NULL || strlen(text) != DAY_TEXT_LENGTH || strspn(text, "0123456789-") != DAY_TEXT_LENGTH)
        return append_time_filter(invocation, flag, path, &ignored_ms);
    query_append(path, flag, text);
    return EXIT_CODE_OK;
}

static int run_job_trends(struct invocation *invocation)
{
    char reference[REFERENCE_SIZE];
    struct buffer path;
    cJSON *answer = NULL;
    int code = resolve_job(invocation, invocation->arguments.operands[0], reference);
    if (code != EXIT_CODE_OK)
        return code;
    api_path(&path, "jobs", reference, "/trends");
    code = append_day(invocation, "since", &path);
    if (code == EXIT_CODE_OK)
        code = append_day(invocation, "until", &path);
    if (code == EXIT_CODE_OK)
        code = rest_json(invocation, NULL, &(struct request){.method = "GET", .path = path.data}, &answer, NULL);
    if (code == EXIT_CODE_OK)
        code = show_trends(invocation, answer);
    buffer_deinit(&path);
    cJSON_Delete(answer);
    return code;
}

static const struct flag trends_flags[] = {
    {"since", 0, FLAG_TEXT, "TIME", "the first day: 2027-01-31, or 90d for 90 days ago (default: 30 days)"},
    {"until", 0, FLAG_TEXT, "TIME", "the last day (default: today)"},
    END_OF_FLAGS,
};

const struct command command_job_trends = {
    .group = "job",
    .name = "trends",
    .operands = "JOB",
    .operands_min = 1,
    .operands_max = 1,
    .flags = trends_flags,
    .run = run_job_trends,
    .summary = "Show a job's results and durations day by day, and since when it is slower",
    .examples = "chronosctl job trends nightly --since 90d\n",
    .details = "Days are in UTC, and Chronos keeps 400 of them. Durations, OUTPUT and CPU count only successful runs.\n"
               "LATE, OUTPUT and CPU are medians, and MEMORY is the peak.\n",
};
