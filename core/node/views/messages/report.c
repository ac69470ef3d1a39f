#include "node/views/messages/report.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "lib/base/text/safe.h"
#include "node/views/mutes.h"
#include "node/views/paused_cause.h"
#include "node/views/shown_state.h"
#include "state/health/lapses.h"
#include "state/homes/homes.h"
#include "state/hosts/read.h"
#include "state/jobs/selection.h"
#include "state/preflight/calendar_alerts.h"
#include "state/sources/record.h"
#include "state/tables.h"
#include "state/trends/trends.h"
#include "state/trials/trials.h"

enum {
    LINES_MAX = 20, /* of a section; the rest is counted */
    LINE_BYTES_MAX = 400,
    TEXT_MAX = 256 * 1024,
    PERIOD_DAYS_MAX = 31,   /* after an outage */
    RUNS_READ_MAX = 100000, /* for the whole report */
    USUAL_DAYS = 7,         /* before the period */
    SLOWER_MIN_MS = 10 * 1000,
};

enum section {
    SECTION_OPEN,
    SECTION_AT_RISK,
    SECTION_WARNED,
    SECTION_STRANDED,
    SECTION_FAILED,
    SECTION_LATE,
    SECTION_MISSED,
    SECTION_RUN_WARNINGS,
    SECTION_SKIPPING,
    SECTION_UNUSUAL,
    SECTION_APPROVAL,
    SECTION_PAUSED,
    SECTION_MUTED,
    SECTION_SLOWER,
    SECTION_MOVED,
    SECTION_LEFT_OUT,
    SECTION_COUNT
};
static const struct {
    const char *member, *heading, *one, *many;
} sections[SECTION_COUNT] = {
    {"open_problems", "Still open", "open problem", "open problems"},
    {"endangered_deadlines", "Deadlines that a failure puts at risk", "deadline at risk", "deadlines at risk"},
    {"early_warnings", "Will not start", "early warning", "early warnings"},
    {"waiting_for_machine", "Waiting for a machine", "waits for a machine", "wait for a machine"},
    {"failed_jobs", "Failed", "job failed", "jobs failed"},
    {"late_jobs", "Missed a deadline", "job missed its deadline", "jobs missed their deadlines"},
    {"missed_jobs", "Missed runs", "job missed runs", "jobs missed runs"},
    {"jobs_with_warnings", "Succeeded with a warning", "job has a warning", "jobs have warnings"},
    {"skipping_jobs", "Skipping runs", "job skips runs", "jobs skip runs"},
    {"unusual_jobs", "Unusual newest run", "unusual run", "unusual runs"},
    {"approvals", "Waiting for approval", "run waits for approval", "runs wait for approval"},
    {"paused_jobs", "Paused without an end", "job is paused", "jobs are paused"},
    {"mutes", "Muted", "mute", "mutes"},
    {"slower_jobs", "Slower", "job got slower", "jobs got slower"},
    {"moved_jobs", "Moved", "job moved", "jobs moved"},
    {"partial_jobs", "Not on all nodes", "job left out a node", "jobs left out a node"},
};

struct report {
    const struct message_reader *r;
    const struct zone *zone;
    int64_t from_ms, until_ms;
    uint32_t jobs, runs_read;
    uint32_t by_health[HEALTH_COUNT], by_state[SHOWN_COUNT]; /* each job counts in one of the two */
    struct pause_table *pauses;                              /* those without an end */
    uint32_t counts[SECTION_COUNT];
    struct buffer lines[SECTION_COUNT];
    enum status status; /* of a walk over problems or warnings */
};

static bool is_of_team(const struct report *report)
{
    return report->r->notifier.rules.tells_of.size > 0;
}

__attribute__((format(printf, 3, 4))) static void add_line(struct report *report, enum section section,
                                                           const char *format, ...)
{
    if (report->counts[section]++ >= LINES_MAX)
        return;

    char line[2 * LINE_BYTES_MAX];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);

    struct buffer *out = &report->lines[section];
    const size_t size = utf8_cut(line, strlen(line), LINE_BYTES_MAX);
    buffer_append_string(out, "- ");
    text_append_safe(out, line, size, TEXT_ONE_LINE);
    buffer_append_string(out, line[size] != '\0' ? "...\n" : "\n");
}

/* "2027-01-31 08:00" */
static const char *local_time(const struct report *report, int64_t ms, char out[TIME_TEXT_SIZE])
{
    time_format_local(ms, zone_offset(report->zone, ms / 1000), out);
    out[strlen("2027-01-31")] = ' ';
    out[strlen("2027-01-31 08:00")] = '\0';
    return out;
}

/* NOT_FOUND: the notifier does not cover it. */
static enum status find_covered(const struct report *report, uint64_t serial)
{
    const struct message_reader *r = report->r;
    if (!is_of_team(report))
        return STATUS_OK;
    if (problem_serial_is_system(serial)) {
        const bool has_all_tags = r->health.scope->tags_size == r->notifier.rules.tells_of.size;
        return has_all_tags && scope_has_conflict(r->view, serial, r->health.scope) ? STATUS_OK : STATUS_NOT_FOUND;
    }
    return notifier_find_job(r->view, r->notifier.name, r->notifier.rules.tells_of, serial, r->err);
}

/* --- open problems, early warnings, mutes --- */

static enum status add_risk(struct report *report, const struct problem *problem)
{
    auto_json cJSON *shown = NULL;
    if (report->counts[SECTION_AT_RISK] < LINES_MAX)
        TRY(message_read_problem(report->r, problem, &shown));
    add_line(report, SECTION_AT_RISK, "%s: %s", json_get_text(shown, "subject"), json_get_text(shown, "cause"));
    return STATUS_OK;
}

static enum status add_problem(struct report *report, const struct problem *problem)
{
    bool is_effect = false;
    TRY(problem_is_listed_with_cause(&report->r->health, report->r->view, problem, &is_effect, report->r->err));
    if (problem->is_dismissed)
        return STATUS_OK;
    if (problem_is_echo(problem))
        return add_risk(report, problem);
    if (is_effect && find_covered(report, (uint64_t)problem->blocked.culprit) == STATUS_OK)
        return STATUS_OK;
    if (report->counts[SECTION_OPEN] >= LINES_MAX) {
        report->counts[SECTION_OPEN]++;
        return STATUS_OK;
    }

    auto_json cJSON *shown = NULL;
    TRY(message_read_problem(report->r, problem, &shown));
    add_line(report, SECTION_OPEN, "%s%s: %s", json_get(shown, "mute") != NULL ? "(muted) " : "",
             json_get_text(shown, "subject"), json_get_text(shown, "cause"));
    buffer_appendf(&report->lines[SECTION_OPEN], "  Try: %s\n", json_get_text(shown, "command"));
    return STATUS_OK;
}

static bool visit_problem(void *arg, const struct problem *problem)
{
    struct report *report = arg;
    report->status = add_problem(report, problem);
    return report->status == STATUS_OK;
}

static enum status add_problems_of(struct report *report, uint64_t serial)
{
    const struct message_reader *r = report->r;
    struct problem_owner owner;
    report->status = STATUS_OK;
    TRY(find_covered(report, serial));
    TRY(problem_owner_read(&r->health, r->view, serial, &owner, r->err));
    TRY(problems_walk(&r->health, r->view, &owner, visit_problem, report, r->err));
    return report->status;
}

/* As in `chronosctl status`, the places with the same job and cause share a line. */
struct warning_line {
    struct report *report;
    struct listed_calendars *calendars;
    uint64_t serial;
    struct early_warning first;
    char job[JOB_NAME_TEXT_SIZE];
    uint32_t places;
};

static enum status end_warning_line(struct warning_line *line)
{
    if (line->places == 0)
        return STATUS_OK;

    auto_buffer struct buffer text = {.limit = TEXT_MAX};
    early_warning_describe(line->job, &line->first, &text);
    if (line->places > 1)
        buffer_appendf(&text, " (on %" PRIu32 " machines)", line->places);
    if (text.failed)
        return error_no_memory(line->report->r->err);

    const enum status status = find_covered(line->report, line->serial);
    if (status == STATUS_OK && listed_calendars_add(line->calendars, &line->first))
        add_line(line->report, SECTION_WARNED, "%s", text.data);
    return or_absent(status);
}

static bool visit_warning(void *arg, const struct job_spec *job, const struct early_warning *warning)
{
    struct warning_line *line = arg;
    if (line->serial == job->serial && strcmp(line->first.cause, warning->cause) == 0) {
        line->places++;
        return true;
    }

    struct report *report = line->report;
    report->status = end_warning_line(line);
    *line = (struct warning_line){
        .report = report, .calendars = line->calendars, .serial = job->serial, .first = *warning, .places = 1};
    (void)stpcpy(line->job, job->name);
    return report->status == STATUS_OK;
}

static enum status add_warnings(struct report *report)
{
    struct listed_calendars calendars = {.count = 0};
    struct warning_line line = {.report = report, .calendars = &calendars};
    TRY(state_walk_early_warnings(report->r->view, visit_warning, &line, report->r->err));
    TRY(report->status);
    return end_warning_line(&line);
}

static bool visit_placement_note(void *arg, const struct job_spec *job, const struct placement_note *note)
{
    struct report *report = arg;
    if (note->at_ms < report->from_ms)
        return true;

    auto_buffer struct buffer text = {.limit = TEXT_MAX};
    placement_note_describe(note, true, &text);
    const enum status status = text.failed ? error_no_memory(report->r->err) : find_covered(report, job->serial);
    if (status == STATUS_OK && text.size > 0)
        add_line(report, note->kind == NOTE_LEFT_OUT ? SECTION_LEFT_OUT : SECTION_MOVED, "%s %s", job->name, text.data);
    report->status = or_absent(status);
    return report->status == STATUS_OK;
}

static enum status add_mutes(struct report *report)
{
    const struct message_reader *r = report->r;
    auto_mutes struct mutes all = {.count = 0};
    TRY(mutes_load(r->view, report->until_ms, &all, r->err));

    for (uint32_t i = 0; i < all.count; i++) {
        const struct mute *mute = &all.items[i];
        if (!mute_is_visible(r->view, mute, r->health.scope))
            continue;

        char subject[MUTE_SUBJECT_SIZE], until[TIME_TEXT_SIZE];
        mute_subject(r->view, mute, subject);
        add_line(report, SECTION_MUTED, "%s, until %s: %s", subject, local_time(report, mute->until_ms, until),
                 mute->comment);
    }
    return STATUS_OK;
}

/* --- work that was late, or waits for a person --- */

static bool find_pause(const struct report *report, struct pause_table *pauses, uint64_t serial,
                       struct pause_found *ret)
{
    if (pause_table_list(pauses)->count == 0)
        return false;

    struct job_label label;
    state_get_label(report->r->view, serial, &label);
    const bool is_found = pause_table_find(pauses, &label, report->until_ms, ret);
    job_label_deinit(&label);
    return is_found;
}

static bool is_paused_since(const struct report *report, uint64_t serial, int64_t since_ms)
{
    struct pause_found pause;
    return find_pause(report, report->r->health.pauses, serial, &pause) && pause.from_ms <= since_ms;
}

static enum status add_lapses(struct report *report, const struct job_spec *job)
{
    struct lapses lapses;
    char time[TIME_TEXT_SIZE];
    TRY(row_get_or_zeros(report->r->view, KEY(&lapses_table, job->serial), &lapses, report->r->err));
    if (lapses.paused_ms > lapses.missed_ms && !is_paused_since(report, job->serial, lapses.paused_ms))
        lapses.missed_ms = lapses.paused_ms;

    if (lapses.late_ms >= report->from_ms)
        add_line(report, SECTION_LATE, "%s, last at %s", job->name, local_time(report, lapses.late_ms, time));
    if (lapses.missed_ms >= report->from_ms)
        add_line(report, SECTION_MISSED, "%s, last at %s", job->name, local_time(report, lapses.missed_ms, time));
    return STATUS_OK;
}

static enum status add_approval(struct report *report, struct id run, uint64_t serial)
{
    struct job_spec job;
    TRY(find_covered(report, serial));
    TRY(state_get_spec(report->r->view, serial, &job, report->r->err));

    char time[TIME_TEXT_SIZE];
    add_line(report, SECTION_APPROVAL, "%s, since %s", job.name, local_time(report, id_time_ms(&run), time));
    return STATUS_OK;
}

static enum status add_approvals(struct report *report)
{
    struct rows rows = rows_of(report->r->view, KEY(&approvals_table), report->r->err);
    struct link_row link;
    enum status status = STATUS_OK;
    while (status == STATUS_OK && rows_next(&rows, &link))
        status = or_absent(add_approval(report, key_id(&rows.key, 0), (uint64_t)link.on));
    return rows_end(&rows, status);
}

/* With the pauses, `health` hides the same problems as their list does. */
static enum status read_pauses(struct report *report, struct health_reader *health)
{
    const struct message_reader *r = report->r;
    report->pauses = pause_table_new();
    health->pauses = pause_table_new();
    if (report->pauses == NULL || health->pauses == NULL)
        return error_no_memory(r->err);

    struct rows rows = rows_of(r->view, KEY(&resources_table, RESOURCE_PAUSE), r->err);
    struct resource_row pause;
    enum status status = STATUS_OK;
    while (status == STATUS_OK && rows_next(&rows, &pause)) {
        health->pause_count++;
        status = pause_table_put(health->pauses, key_text(&rows.key, 1), &pause);
        if (status == STATUS_OK && pause_time(pause.document, "until", INT64_MAX) == INT64_MAX)
            status = pause_table_put(report->pauses, key_text(&rows.key, 1), &pause);
    }
    if (status != STATUS_OK)
        status = error_set(r->err, status, "cannot read a pause");
    return rows_end(&rows, status);
}

static void add_if_paused(struct report *report, const struct job_spec *job)
{
    struct pause_found pause;
    char time[TIME_TEXT_SIZE];
    if (job->enabled && find_pause(report, report->pauses, job->serial, &pause))
        add_line(report, SECTION_PAUSED, "%s, since %s", job->name, local_time(report, pause.from_ms, time));
}

/* --- the state that lists show --- */

static enum status add_if_stranded(struct report *report, const struct job_spec *job)
{
    struct shown_job shown;
    TRY(shown_wait_read(report->r->view, job->serial, &shown, report->r->err));
    if (shown.lacks_machine)
        add_line(report, SECTION_STRANDED, "%s is waiting (%s)", job->name, shown.reason);
    return STATUS_OK;
}

static enum status add_notifier(struct report *report, const struct job_spec *notifier)
{
    const struct message_reader *r = report->r;
    struct job_health health;
    TRY(job_health_read(&r->health, r->view, notifier->serial, &health, r->err));

    const bool has_problem = health_needs_attention(health.state);
    const bool sends_this_report = notifier->serial == r->notifier.serial;
    return has_problem || sends_this_report ? STATUS_OK : add_if_stranded(report, notifier);
}

/* The walk over the rows of health misses a problem that is only derived, such as a run that hangs. */
static enum status add_derived_problems(struct report *report, uint64_t serial)
{
    bool has_row = false;
    TRY(row_exists(report->r->view, KEY(&health_table, serial), &has_row, report->r->err));
    return has_row ? STATUS_OK : add_problems_of(report, serial);
}

/* The states that need attention have their lines from the problems and the early warnings. */
static enum status add_shown_state(struct report *report, const struct job_spec *job)
{
    const struct message_reader *r = report->r;
    struct job_health health;
    struct shown_job shown;
    TRY(job_health_read(&r->health, r->view, job->serial, &health, r->err));
    TRY(shown_state_read(&r->health, r->view, job->serial, health.state, &shown, r->err));

    if (strcmp(job->name, BACKUP_JOB) != 0) { /* which lists do not count */
        report->jobs++;
        if (shown.state == SHOWN_AS_HEALTH)
            report->by_health[health.state]++;
        else if (shown.state == SHOWN_ALWAYS_SLOW) /* lists have one word for both */
            report->by_health[HEALTH_SLOW]++;
        else
            report->by_state[shown.state]++;
    }

    if (shown.state == SHOWN_WARNING)
        add_line(report, SECTION_RUN_WARNINGS, "%s: %s", job->name, shown.reason);
    if (shown.state == SHOWN_SKIPPING)
        add_line(report, SECTION_SKIPPING, "%s: %s", job->name, shown.reason);
    if (shown.state == SHOWN_UNUSUAL)
        add_line(report, SECTION_UNUSUAL, "%s: %s", job->name, shown.reason);
    if (health_needs_attention(health.state))
        return add_derived_problems(report, job->serial);
    return shown.lacks_machine ? add_if_stranded(report, job) : STATUS_OK;
}

static void write_state_count(uint32_t count, const char *name, size_t line_start, struct buffer *out)
{
    if (count == 0)
        return;

    buffer_appendf(out, "%s %" PRIu32 " ", out->size == line_start ? "States:" : ",", count);
    for (; *name != '\0'; name++)
        buffer_append(out, *name == '_' ? " " : name, 1);
}

/* "States: 1 failing, 2 cannot start, 9 ok" */
static void write_states(const struct report *report, struct buffer *out)
{
    const size_t start = out->size;
    for (int i = 0; i < HEALTH_OK; i++)
        write_state_count(report->by_health[i], health_name((enum health_state)i), start, out);
    for (int i = SHOWN_AS_HEALTH + 1; i < SHOWN_COUNT; i++)
        write_state_count(report->by_state[i], shown_name((enum shown_state)i), start, out);
    write_state_count(report->by_health[HEALTH_OK], health_name(HEALTH_OK), start, out);
    if (out->size > start)
        buffer_append_char(out, '\n');
}

/* --- failures and durations --- */

struct days {
    uint64_t failures;
    int64_t timed, sum_ms, newest_ms; /* days with a success, and their median durations */
};

static enum status add_days(const struct report *report, uint64_t serial, uint32_t first, uint32_t last,
                            struct days *days)
{
    for (uint32_t number = first; number <= last; number++) {
        struct trend_day day;
        const enum status status = trends_get_day(report->r->view, serial, number, &day, report->r->err);
        if (status == STATUS_NOT_FOUND)
            continue;
        TRY(status);

        days->failures += day.results[RUN_FAILED] + day.results[RUN_TIMEOUT] + day.results[RUN_LOST];
        if (day.duration_ms.count == 0)
            continue;
        days->timed++;
        days->sum_ms += day.duration_ms.median;
        days->newest_ms = day.duration_ms.median;
    }
    return STATUS_OK;
}

/* Trends have whole days, so only the history gives an exact count. NOT_FOUND: it does not reach back far enough. */
static enum status count_failures(struct report *report, uint64_t serial, uint64_t *ret)
{
    const struct message_reader *r = report->r;
    struct job_marks marks;
    TRY(state_get_marks(r->view, serial, &marks, r->err));

    uint64_t count = 0;
    for (struct id at = marks.newest; !id_is_zero(&at);) {
        if (report->runs_read++ >= RUNS_READ_MAX)
            return STATUS_NOT_FOUND;

        struct execution_row ended;
        if (state_get_execution(r->view, &at, &ended, r->err) != STATUS_OK) {
            struct open_run open;
            TRY(state_get_open(r->view, &at, &open, r->err));
            at = open.previous;
            continue;
        }
        if (ended.completed_ms < report->from_ms && ended.status != RUN_SKIPPED)
            break;
        count += run_status_is_failure(ended.status);
        at = ended.previous;
    }
    *ret = count;
    return STATUS_OK;
}

static enum status add_if_slower(struct report *report, const struct job_spec *job, int64_t newest_ms)
{
    if (newest_ms < SLOWER_MIN_MS)
        return STATUS_OK;

    const uint32_t first = trend_day_of(report->from_ms);
    struct days before = {.timed = 0};
    TRY(add_days(report, job->serial, first - USUAL_DAYS, first - 1, &before));

    const int64_t usual_ms = before.timed > 0 ? before.sum_ms / before.timed : newest_ms;
    if (newest_ms - usual_ms < SLOWER_MIN_MS || newest_ms - usual_ms < usual_ms / 2)
        return STATUS_OK;

    char newest[DURATION_TEXT_SIZE], usual[DURATION_TEXT_SIZE];
    duration_format(newest_ms / 1000 * 1000, newest);
    duration_format(usual_ms / 1000 * 1000, usual);
    add_line(report, SECTION_SLOWER, "%s takes %s, and took %s in the week before", job->name, newest, usual);
    return STATUS_OK;
}

static enum status add_job(struct report *report, uint64_t serial)
{
    struct job_spec job;
    TRY(find_covered(report, serial));
    TRY(state_get_spec(report->r->view, serial, &job, report->r->err));
    if (job.rules.tells != 0)
        return add_notifier(report, &job);
    if (job_name_is_trial(job.name))
        return STATUS_OK;

    TRY(add_shown_state(report, &job));
    TRY(add_lapses(report, &job));
    add_if_paused(report, &job);

    struct days days = {.timed = 0};
    TRY(add_days(report, serial, trend_day_of(report->from_ms), trend_day_of(report->until_ms), &days));

    enum status counted = STATUS_OK;
    if (days.failures > 0)
        counted = count_failures(report, serial, &days.failures);
    TRY(or_absent(counted));

    if (days.failures > 0)
        add_line(report, SECTION_FAILED, "%s: %s%" PRIu64 " failed %s", job.name, counted == STATUS_OK ? "" : "up to ",
                 days.failures, days.failures == 1 ? "run" : "runs");
    return add_if_slower(report, &job, days.newest_ms);
}

/* --- the whole report --- */

static enum status add_each(struct report *report, const struct row_table *table,
                            enum status (*add)(struct report *report, uint64_t serial))
{
    struct rows rows = rows_of(report->r->view, KEY(table), report->r->err);
    enum status status = STATUS_OK;
    while (status == STATUS_OK && rows_next_key(&rows))
        status = or_absent(add(report, key_number(&rows.key, 0)));
    return rows_end(&rows, status);
}

static void write_headline(const struct report *report, struct buffer *out)
{
    buffer_append_string(out, report->r->notifier.rules.report_days > 1 ? "Weekly report" : "Daily report");
    const size_t empty = out->size;
    for (int i = 0; i < SECTION_COUNT; i++) {
        const uint32_t count = report->counts[i];
        if (count > 0)
            buffer_appendf(out, "%s %" PRIu32 " %s", out->size == empty ? ":" : ",", count,
                           count == 1 ? sections[i].one : sections[i].many);
    }
    if (out->size == empty)
        buffer_append_string(out, ": all is well");
}

static enum status write_text(const struct report *report, const char *timezone, struct buffer *out)
{
    const struct message_reader *r = report->r;
    char from[TIME_TEXT_SIZE], until[TIME_TEXT_SIZE];
    buffer_appendf(out, "Period: %s to %s %s\nJobs: %" PRIu32 "\n", local_time(report, report->from_ms, from),
                   local_time(report, report->until_ms, until), timezone, report->jobs);
    write_states(report, out);
    buffer_appendf(out, "Cluster: %" PRIu32 " of %" PRIu32 " nodes reachable\n", r->source->reachable_nodes,
                   r->source->nodes);

    struct host_census census;
    TRY(state_get_census(r->view, &census, r->err));
    if (census.hosts > 0 && !is_of_team(report))
        buffer_appendf(out, "Hosts: %" PRId64 " of %" PRId64 " up\n", census.hosts - census.lost, census.hosts);

    for (int i = 0; i < SECTION_COUNT; i++) {
        if (report->lines[i].failed)
            return error_no_memory(r->err);
        if (report->counts[i] > 0)
            buffer_appendf(out, "\n%s:\n%s", sections[i].heading, report->lines[i].data);
        if (report->counts[i] > LINES_MAX)
            buffer_appendf(out, "- and %" PRIu32 " more\n", report->counts[i] - LINES_MAX);
    }
    return STATUS_OK;
}

static enum status fill(struct report *report, cJSON *event)
{
    const struct message_reader *r = report->r;
    const char *timezone = r->notifier.timezone;
    if (zone_table_get(r->zones, timezone, &report->zone, r->err) != STATUS_OK) {
        timezone = "UTC";
        TRY(zone_table_get(r->zones, timezone, &report->zone, r->err));
    }

    if (!is_of_team(report)) /* the lost hosts have no row of health */
        TRY(state_walk_problems(r->view, 0, visit_problem, report, r->err));
    TRY(report->status);
    TRY(add_warnings(report));
    TRY(state_walk_placement_notes(r->view, visit_placement_note, report, r->err));
    TRY(report->status);
    TRY(add_each(report, &health_table, add_problems_of));
    TRY(add_approvals(report));
    TRY(add_each(report, &sched_table, add_job));
    TRY(add_mutes(report));

    auto_buffer struct buffer headline = {.limit = TEXT_MAX};
    auto_buffer struct buffer text = {.limit = TEXT_MAX};
    write_headline(report, &headline);
    TRY(write_text(report, timezone, &text));
    if (headline.failed || text.failed)
        return error_no_memory(r->err);

    bool is_whole = cJSON_AddStringToObject(event, "headline", headline.data) != NULL;
    is_whole &= cJSON_AddStringToObject(event, "report", text.data) != NULL;
    for (int i = 0; i < SECTION_COUNT; i++)
        is_whole &= cJSON_AddNumberToObject(event, sections[i].member, report->counts[i]) != NULL;
    return is_whole ? STATUS_OK : error_no_memory(r->err);
}

enum status report_complete(const struct message_reader *reader, cJSON *event)
{
    struct message_reader with_pauses = *reader;
    struct report report = {.r = &with_pauses, .until_ms = reader->source->now_ms};
    report.from_ms = report.until_ms - reader->notifier.rules.report_days * TREND_DAY_MS;

    /* A report that an outage has delayed reaches back to the one before. */
    int64_t previous_ms = report.from_ms;
    (void)json_get_time(event, "scheduled_time", &previous_ms);
    if (previous_ms < report.from_ms && report.until_ms - previous_ms < (int64_t)PERIOD_DAYS_MAX * TREND_DAY_MS)
        report.from_ms = previous_ms;

    for (int i = 0; i < SECTION_COUNT; i++)
        buffer_init(&report.lines[i], TEXT_MAX);
    enum status status = read_pauses(&report, &with_pauses.health);
    if (status == STATUS_OK)
        status = fill(&report, event);
    health_reader_deinit(&with_pauses.health);
    pause_table_unref(report.pauses);
    for (int i = 0; i < SECTION_COUNT; i++)
        buffer_deinit(&report.lines[i]);
    return status;
}
