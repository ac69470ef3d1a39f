/* chronosctl forecast: a calendar of hours, the conflicts, and the next runs, on the clock of this machine. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "ctl/arguments/when.h"
#include "ctl/client/details.h"
#include "ctl/client/listing.h"
#include "ctl/client/resolve.h"
#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/terminal/card.h"
#include "ctl/terminal/name_ranges.h"
#include "ctl/terminal/show.h"
#include "ctl/terminal/text.h"
#include "lib/base/clock.h"
#include "lib/base/json_get.h"

enum {
    HOUR_S = 3600,
    DAY_S = 24 * HOUR_S,
    LIMIT_DEFAULT = 20,
    CALENDAR_STEPS_MIN = 7, /* a shorter time gets only the lists */
    START_WEIGHT_MS = 60000,
    WORDS_SIZE = 48,
    NAME_WIDTH = 60,
};

/* --- words --- */

static int64_t local_of(const struct zone *zone, int64_t at_ms)
{
    return at_ms / 1000 + (zone != NULL ? zone_offset(zone, at_ms / 1000) : 0);
}

/* 0: the object has no such time. */
static int64_t local_member(const struct zone *zone, const cJSON *object, const char *member)
{
    int64_t at_ms;
    return json_get_time(object, member, &at_ms) && at_ms > 0 ? local_of(zone, at_ms) : 0;
}

static void append_day(struct buffer *out, int64_t local_s, int width)
{
    static const char weekdays[] = "ThuFriSatSunMonTueWed", months[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
    int64_t year;
    int month, day;
    civil_from_days(local_s / DAY_S, &year, &month, &day);
    buffer_appendf(out, "%.3s %*d %.3s", weekdays + local_s / DAY_S % 7 * 3, width, day, months + (month - 1) * 3);
}

static void append_clock(struct buffer *out, int64_t local_s)
{
    buffer_appendf(out, "%02d:%02d", (int)(local_s % DAY_S / HOUR_S), (int)(local_s % HOUR_S / 60));
}

static void append_moment(const struct invocation *invocation, const struct zone *zone, struct buffer *out,
                          int64_t local_s)
{
    if (invocation->for_people) {
        people_append_clock(out, local_s / 60 * 60000, local_of(zone, invocation->now_ms) * 1000, NULL);
        return;
    }

    append_day(out, local_s, 1);
    buffer_append_char(out, ' ');
    append_clock(out, local_s);
}

static const char *grouped(int64_t number, char out[WORDS_SIZE])
{
    char thousands[WORDS_SIZE];
    if (number < 1000)
        (void)snprintf(out, WORDS_SIZE, "%" PRId64, number);
    else
        (void)snprintf(out, WORDS_SIZE, "%.30s,%03d", grouped(number / 1000, thousands), (int)(number % 1000));
    return out;
}

static void append_count(struct buffer *out, int64_t count, const char *noun)
{
    char number[WORDS_SIZE];
    buffer_appendf(out, "%s %s%s", grouped(count, number), noun, count == 1 ? "" : "s");
}

static void append_styled(struct invocation *invocation, enum cell_style style, const char *text)
{
    style_append(&invocation->out, style, invocation->colour, text, strlen(text));
}

/* --- the calendar --- */

struct day {
    int64_t local_s, runs;
    struct hour {
        bool is_there, has_wait, has_miss;
        int64_t work_ms;
    } hours[24];
};

/* As the server weighs the quietest hour. */
static int64_t work_of(const cJSON *step)
{
    return json_get_int(step, "busy_ms", 0) + json_get_int(step, "runs", 0) * START_WEIGHT_MS;
}

static void append_hours(struct invocation *invocation, const struct day *day, int64_t most_ms)
{
    static const char *const bars[] = {"▁", "▂", "▃", "▄", "▅", "▆", "▇", "█"};
    char number[WORDS_SIZE];
    append_day(&invocation->out, day->local_s, 2);
    buffer_append_string(&invocation->out, "  ");
    for (const struct hour *hour = day->hours; hour < day->hours + 24; hour++) {
        const double share = (double)hour->work_ms / (double)most_ms;
        const char *bar = bars[share < 1 ? (int)(share * 8) : 7];
        const enum cell_style style = hour->has_miss ? CELL_BAD : hour->has_wait ? CELL_BUSY : CELL_PLAIN;
        const char *mark = hour->has_miss ? "!" : hour->has_wait ? "~" : hour->work_ms > 0 ? bar : " ";
        append_styled(invocation, hour->work_ms > 0 ? style : CELL_FAINT,
                      hour->work_ms > 0 ? bar
                      : hour->is_there  ? "·"
                                        : " ");
        append_styled(invocation, style, mark);
    }
    buffer_appendf(&invocation->out, " %9s", grouped(day->runs, number));
    buffer_append_string(&invocation->out, day->runs == 1 ? " run" : " runs");
    buffer_append_char(&invocation->out, '\n');
}

static void append_calendar(struct invocation *invocation, const struct zone *zone, const cJSON *answer)
{
    const cJSON *steps = json_get(answer, "steps"), *step, *totals = json_get(answer, "totals");
    struct day day = {.local_s = 0};
    int64_t most_ms = 1;
    if (cJSON_GetArraySize(steps) < CALENDAR_STEPS_MIN)
        return;
    cJSON_ArrayForEach(step, steps)
        most_ms = work_of(step) > most_ms ? work_of(step) : most_ms;
    buffer_append_string(&invocation->out,
                         "\nHow busy each hour of the day will be (a taller bar means more work):\n"
                         "DAY         00:00       06:00       12:00       18:00       24:00     TOTAL\n");
    cJSON_ArrayForEach(step, steps) {
        const int64_t local_s = local_member(zone, step, "start");
        if (local_s / DAY_S > day.local_s / DAY_S) {
            if (day.local_s != 0)
                append_hours(invocation, &day, most_ms);
            day = (struct day){.local_s = local_s};
        }
        struct hour *hour = &day.hours[local_s % DAY_S / HOUR_S];
        hour->is_there = true;
        hour->work_ms += work_of(step) > 0 ? work_of(step) : 0;
        hour->has_wait |= json_get_int(step, "lock_waits", 0) > 0;
        hour->has_miss |= json_get_int(step, "missed_deadlines", 0) > 0;
        day.runs += json_get_int(step, "runs", 0);
    }
    append_hours(invocation, &day, most_ms);
    if (json_get_int(totals, "lock_waits", 0) + json_get_int(totals, "missed_deadlines", 0) > 0)
        append_styled(invocation, CELL_FAINT,
                      "            ! a deadline would be missed   ~ a run would wait for a lock\n");
}

/* --- the lists; `arg` of their cells is the zone --- */

static void cell_moment(struct cell *cell)
{
    append_moment(cell->invocation, cell->arg, cell->text, local_member(cell->arg, cell->object, cell->member));
}

static void cell_typical(struct cell *cell)
{
    if (!cJSON_IsNumber(json_get(cell->object, cell->member)))
        cell_put(cell, CELL_FAINT, "unknown");
    else
        cell_duration(cell);
}

static void cell_takes(struct cell *cell)
{
    char text[RELATIVE_TEXT_SIZE];
    int64_t start_ms, end_ms;
    if (!json_get_time(cell->object, "start", &start_ms) || !json_get_time(cell->object, "end", &end_ms)) {
        cell_put(cell, CELL_FAINT, "unknown");
        return;
    }
    show_elapsed(end_ms - start_ms, text);
    cell_put(cell, CELL_PLAIN, text);
}

static void cell_runs(struct cell *cell)
{
    char number[WORDS_SIZE];
    buffer_appendf(cell->text, "%s%s", json_has_true(cell->object, "estimate") ? "about " : "",
                   grouped(json_get_int(cell->object, cell->member, 0), number));
}

static bool is_of_ping_job(const struct cell *cell)
{
    if (!json_has_string(cell->object, "kind", "job"))
        return false;
    const cJSON *job = details_get(cell->invocation, "jobs", json_get_string(cell->object, "name"), NULL);
    return json_get_given(job, "ping") != NULL;
}

static void cell_place(struct cell *cell)
{
    if (is_of_ping_job(cell))
        cell_put(cell, CELL_PLAIN, "outside Chronos (sends a ping)");
    else
        cell_string(cell);
}

static void cell_conflict(struct cell *cell)
{
    cell_put(cell, json_has_string(cell->object, "kind", "deadline") ? CELL_BAD : CELL_PLAIN,
             json_get_string(cell->object, "text"));
}

static void add_note(struct cell *cell, const char *words, const char *name)
{
    if (name != NULL)
        buffer_appendf(cell->text, "%s%s%s", cell->text->size > 0 ? ", " : "", words, name);
}

/* For a run that was due in the past. */
static const char *describe_open_run(const struct cell *cell)
{
    const cJSON *job = details_get(cell->invocation, "jobs", json_get_string(cell->object, "name"), NULL);
    const cJSON *runs = json_get(job, "open_runs");
    const bool is_only_run = json_get_int(runs, "running", 0) + json_get_int(runs, "waiting", 0) == 1;
    return is_only_run && json_has_string(runs, "reason", "retry") ? "a retry" : "unfinished run";
}

static void cell_notes(struct cell *cell)
{
    const cJSON *run = cell->object;
    char number[WORDS_SIZE];
    const int64_t sets = json_get_int(run, "sets", 1);
    add_note(cell, "", json_has_string(run, "kind", "job") ? NULL : json_get_string(run, "kind"));
    int64_t due_ms;
    if (json_get_time(run, "due", &due_ms) && due_ms < cell->invocation->now_ms)
        add_note(cell, "", describe_open_run(cell));
    add_note(cell, "after ", json_get_string(run, "after"));
    add_note(cell, "sets: ", sets > 1 ? grouped(sets, number) : NULL);
    add_note(cell, "waits for the lock ", json_get_string(run, "waits_for_lock"));
    add_note(cell, "needs approval", json_has_true(run, "needs_approval") ? "" : NULL);
    add_note(cell, "ends after a deadline", json_has_true(run, "misses_deadline") ? "" : NULL);
    cell->style = json_has_true(run, "misses_deadline") ? CELL_BAD : CELL_PLAIN;
}

static const struct column conflict_columns[] = {
    {"CONFLICT", .member = "job_name"},
    {"AT", .member = "at", .write = cell_moment},
    {"TIMES", .member = "count", .write = cell_runs},
    {"ESTIMATE", .write = cell_conflict},
    END_OF_COLUMNS,
};
static const struct column frequent_columns[] = {
    {"FREQUENT", .header_for_people = "JOB", .member = "name"},
    {"RUNS", .member = "runs", .write = cell_runs},
    {"USUALLY", .header_for_people = "DURATION", .member = "typical_ms", .write = cell_typical},
    {"WHERE", .member = "place", .write = cell_place},
    END_OF_COLUMNS,
};
static const struct column run_columns[] = {
    {"START", .member = "start", .write = cell_moment},
    {"NAME", .header_for_people = "JOB", .member = "name"},
    {"USUALLY", .header_for_people = "DURATION", .write = cell_takes},
    {"WHERE", .member = "place", .write = cell_place},
    {"NOTES", .write = cell_notes, .usual = "-"},
    END_OF_COLUMNS,
};

static int show_list(struct invocation *invocation, const char *title, struct layout layout, const cJSON *rows,
                     int64_t total)
{
    char number[WORDS_SIZE];
    const int count = cJSON_GetArraySize(rows);
    if (count == 0)
        return EXIT_CODE_OK;
    buffer_append_char(&invocation->out, '\n');
    say_line(invocation, "%s:", title);
    const int code = listing_show(invocation, layout, rows);
    if (total > count)
        buffer_appendf(&invocation->out, "and %s more; a higher --limit shows them\n", grouped(total - count, number));
    return code;
}

/* --- the whole --- */

static void append_summary(struct invocation *invocation, const struct zone *zone, const cJSON *answer)
{
    const cJSON *totals = json_get(answer, "totals"), *quietest = json_get(answer, "quietest_hour");
    struct buffer *out = &invocation->out;
    int64_t from_ms = 0;
    (void)json_get_time(answer, "from", &from_ms);
    append_count(out, json_get_int(totals, "runs", 0), "run");
    buffer_append_string(out, " expected from ");
    append_moment(invocation, zone, out, local_of(zone, from_ms > invocation->now_ms ? from_ms : invocation->now_ms));
    buffer_append_string(out, " to ");
    append_moment(invocation, zone, out, local_member(zone, answer, "until"));
    buffer_append_string(out, ". All times are in");
    say_zone(zone, false, from_ms, out);
    buffer_append_string(out, ".\n");
    if (!cJSON_IsObject(quietest) || json_get_int(totals, "runs", 0) == 0)
        return;
    buffer_append_string(out, "The quietest hour begins ");
    append_moment(invocation, zone, out, local_member(zone, quietest, "start"));
    buffer_append_string(out, ", with ");
    append_count(out, json_get_int(quietest, "runs", 0), "run");
    buffer_append_string(out, ".\n");
}

static void append_doubts(struct invocation *invocation, const struct zone *zone, const cJSON *answer)
{
    const cJSON *totals = json_get(answer, "totals");
    const int64_t unknown = json_get_int(totals, "unknown_durations", 0),
                  timeless = json_get_int(totals, "lines_without_times", 0);
    struct buffer *out = &invocation->out;
    if (json_get_int(totals, "runs", 0) > 0)
        buffer_append_string(out, "\nThis forecast assumes that each run succeeds and takes its usual time.\n");
    if (unknown > 0)
        buffer_appendf(
            out, "%" PRId64 " of the %" PRId64 " jobs in this forecast have no known duration, and count as 0s.\n",
            unknown, json_get_int(totals, "jobs", 0));
    if (timeless > 0)
        buffer_appendf(out, "Entries of cron list without fixed times are left out: %" PRId64 ".\n", timeless);
    if (local_member(zone, answer, "checked_until") == 0)
        return;
    buffer_append_string(out, "Conflicts of frequent jobs were checked only until ");
    append_moment(invocation, zone, out, local_member(zone, answer, "checked_until"));
    buffer_append_string(out, ".\n");
}

static int show_forecast(struct invocation *invocation, const struct zone *zone, const cJSON *answer)
{
    const cJSON *totals = json_get(answer, "totals");
    const size_t top = invocation->out.size;
    append_summary(invocation, zone, answer);
    say_wrap(invocation, &invocation->out, top);
    if (json_get_int(totals, "runs", 0) > 0)
        append_calendar(invocation, zone, answer);
    int code = show_list(invocation, "Expected conflicts", (struct layout){conflict_columns, .arg = zone},
                         json_get(answer, "conflicts"), json_get_int(totals, "conflicts", 0));
    if (code == EXIT_CODE_OK)
        code = show_list(invocation, "Jobs that run too often to list each run",
                         (struct layout){frequent_columns, NAME_WIDTH, .arg = zone}, json_get(answer, "frequent"),
                         json_get_int(totals, "frequent", 0));
    if (code == EXIT_CODE_OK)
        code = show_list(invocation, "Upcoming runs, and how long each usually takes",
                         (struct layout){run_columns, NAME_WIDTH, .arg = zone}, json_get(answer, "runs"),
                         json_get_int(totals, "listable_runs", 0));
    const size_t begin = invocation->out.size;
    append_doubts(invocation, zone, answer);
    say_wrap(invocation, &invocation->out, begin);
    return code;
}

/* --- the request --- */

/* *ret_ms stays as it is without the flag. */
static int read_time(const struct arguments *arguments, const char *flag, const struct zone *zone, int64_t after_ms,
                     int64_t *ret_ms)
{
    struct when when;
    struct error err;
    if (!arguments_has(arguments, flag))
        return EXIT_CODE_OK;
    if (when_parse(arguments_text(arguments, flag), zone, after_ms, WHEN_FUTURE, &when, &err) != STATUS_OK)
        return complain_usage("--%s: %s", flag, err.message);
    *ret_ms = when.at_ms;
    return EXIT_CODE_OK;
}

static int append_span(const struct invocation *invocation, const struct zone *zone, struct buffer *path)
{
    const struct arguments *arguments = &invocation->arguments;
    char text[TIME_TEXT_SIZE];
    int64_t from_ms = invocation->now_ms;
    if (arguments_has(arguments, "for") && arguments_has(arguments, "until"))
        return complain_usage("--for and --until exclude each other");
    int code = read_time(arguments, "since", zone, from_ms, &from_ms);
    int64_t until_ms = from_ms + arguments_duration(arguments, "for", INT64_C(1000) * DAY_S);
    if (code == EXIT_CODE_OK)
        code = read_time(arguments, "until", zone, from_ms, &until_ms);
    if (code == EXIT_CODE_OK && until_ms <= invocation->now_ms && until_ms > from_ms)
        return complain_usage(
            "this time span is over, and a forecast looks ahead; chronosctl run list shows past runs");
    if (!arguments_has(arguments, "since")) /* so that the steps are the hours of the local clock */
        from_ms = (from_ms / 1000 - local_of(zone, from_ms) % HOUR_S) * 1000;
    time_format(from_ms, text);
    query_append(path, "from", text);
    time_format(until_ms, text);
    query_append(path, "until", text);
    return code;
}

static int append_hosts(const struct arguments *arguments, struct buffer *path)
{
    cJSON *names = cJSON_CreateArray();
    const cJSON *name;
    struct buffer list;
    struct error err;
    int code = names != NULL ? EXIT_CODE_OK : complain_no_memory();
    size_t cursor = 0;
    for (const char *text; code == EXIT_CODE_OK && (text = arguments_next(arguments, "hosts", &cursor)) != NULL;)
        if (name_ranges_expand(text, names, &err) != STATUS_OK)
            code = complain_usage("--hosts: %s", err.message);
    buffer_init(&list, PATH_BYTES_MAX / 4);
    cJSON_ArrayForEach(name, names)
        buffer_appendf(&list, "%s%s", list.size > 0 ? "," : "", name->valuestring);
    if (code == EXIT_CODE_OK && list.failed != STATUS_OK)
        code = complain_usage("--hosts: the list is too long; use a pattern such as 'web-*'");
    if (list.size > 0)
        query_append(path, "host", list.data);
    buffer_deinit(&list);
    cJSON_Delete(names);
    return code;
}

static int append_filters(struct invocation *invocation, struct buffer *path)
{
    static const char *const of_jobs[] = {"pipeline", "job"};
    const struct arguments *arguments = &invocation->arguments;
    char text[REFERENCE_SIZE];
    int code = append_hosts(arguments, path);
    for (size_t i = 0; i < sizeof of_jobs / sizeof *of_jobs && code == EXIT_CODE_OK; i++)
        if (arguments_has(arguments, of_jobs[i]) &&
            (code = resolve_job(invocation, arguments_text(arguments, of_jobs[i]), text)) == EXIT_CODE_OK)
            query_append(path, of_jobs[i], text);
    if (arguments_has(arguments, "team"))
        query_append(path, "team", arguments_text(arguments, "team"));
    (void)snprintf(text, sizeof text, "%" PRId64, arguments_number(arguments, "limit", LIMIT_DEFAULT));
    query_append(path, "limit", text);
    return code;
}

static int run_forecast(struct invocation *invocation)
{
    struct when_zone zone;
    struct buffer path;
    cJSON *answer = NULL;
    if (invocation->format == FORMAT_NAME)
        return complain_usage("forecast has the formats table, json and yaml");
    when_zone_open(NULL, &zone);
    api_path(&path, "forecast", NULL, NULL);
    int code = append_span(invocation, zone.zone, &path);
    if (code == EXIT_CODE_OK)
        code = append_filters(invocation, &path);
    if (code == EXIT_CODE_OK)
        code = rest_json(invocation, NULL, &(struct request){.method = "GET", .path = path.data}, &answer, NULL);
    if (code == EXIT_CODE_OK)
        code = invocation->format == FORMAT_TABLE ? show_forecast(invocation, zone.zone, answer)
                                                  : invocation_show(invocation, answer);
    cJSON_Delete(answer);
    buffer_deinit(&path);
    when_zone_close(&zone);
    return code;
}

static const struct flag forecast_flags[] = {
    {"for", 0, FLAG_DURATION, "DURATION", "how long, such as 4h or 30d (default 1d)"},
    {"since", 0, FLAG_TEXT, "TIME", "the beginning, such as 'saturday 02:00' (default: now)"},
    {"until", 0, FLAG_TEXT, "TIME", "the end, in place of --for"},
    {"hosts", 0, FLAG_LIST, "HOSTS", "only what can run on these hosts, such as db-1,web-*"},
    {"team", 0, FLAG_TEXT, "TEAM", "only the jobs of this team"},
    {"pipeline", 0, FLAG_TEXT, "JOB", "only the steps of the pipeline of this job"},
    {"job", 'j', FLAG_TEXT, "JOB", "only this job"},
    {"limit", 0, FLAG_NUMBER, "N", "rows in each list (default 20)"},
    WIDE_FLAG,
    END_OF_FLAGS,
};

const struct command command_forecast = {
    .name = "forecast",
    .operands = "",
    .flags = forecast_flags,
    .run = run_forecast,
    .summary = "Show what will run when and where, and which locks and deadlines collide",
    .examples = "chronosctl forecast --for 30d\n"
                "chronosctl forecast --hosts db-1 --since 'saturday 02:00' --for 4h\n",
    .details =
        "The bars show the work in each hour. Administrators also see the crontab lines and timers of the hosts.\n"
        "Jobs that are due more than 48 times a day are counted, not listed.\n",
};
