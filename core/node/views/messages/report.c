/* Writes a report: the numbers of jobs and machines, and then the findings of its period, by section. */
#include "node/views/messages/report.h"

#include <inttypes.h>

#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "lib/base/text/safe.h"
#include "node/views/findings/kinds.h"
#include "node/views/findings/period.h"
#include "state/hosts/read.h"
#include "state/trends/trends.h"

enum {
    LINES_MAX = 20, /* of a section; the rest is counted */
    LINE_BYTES_MAX = 400,
    TEXT_MAX = 256 * 1024,
    PERIOD_DAYS_MAX = 31, /* after an outage */
};

struct report {
    const struct message_reader *r;
    const struct zone *zone;
    struct finding_list findings;
    struct job_state_counts states;
    uint32_t counts[SECTION_COUNT];
};

/* "2027-01-31 08:00" */
static const char *local_time(const struct report *report, int64_t ms, char out[TIME_TEXT_SIZE])
{
    time_format_local(ms, zone_offset(report->zone, ms / 1000), out);
    out[strlen("2027-01-31")] = ' ';
    out[strlen("2027-01-31 08:00")] = '\0';
    return out;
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
        write_state_count(report->states.by_health[i], health_name((enum health_state)i), start, out);
    for (int i = SHOWN_AS_HEALTH + 1; i < SHOWN_COUNT; i++)
        write_state_count(report->states.by_state[i], shown_name((enum shown_state)i), start, out);
    write_state_count(report->states.by_health[HEALTH_OK], health_name(HEALTH_OK), start, out);
    if (out->size > start)
        buffer_append_char(out, '\n');
}

static void write_line(const struct report *report, const struct listed_finding *finding, struct buffer *out)
{
    const struct report_section_row *section = &report_sections[finding_kinds[finding->kind].section];
    auto_buffer struct buffer line = {.limit = TEXT_MAX};
    buffer_append_string(&line, finding->is_muted && finding->kind == FINDING_PROBLEM ? "(muted) " : "");

    if (section->has_whole_text) {
        buffer_append(&line, finding->text.data, finding->text.size);
    } else if (section->time_label != NULL) {
        char time[TIME_TEXT_SIZE];
        buffer_appendf(&line, "%s, %s %s", finding->job_name[0] != '\0' ? finding->job_name : finding->subject.data,
                       section->time_label, local_time(report, finding->at_ms, time));
    } else {
        buffer_append(&line, finding->subject.data, finding->subject.size);
    }
    if (!section->has_whole_text && finding->quote.size > 0)
        buffer_appendf(&line, ": %s", finding->quote.data);
    if (line.failed != STATUS_OK) {
        out->failed = line.failed;
        return;
    }

    const size_t size = utf8_cut(line.data, line.size, LINE_BYTES_MAX);
    buffer_append_string(out, "- ");
    text_append_safe(out, line.data, size, TEXT_ONE_LINE);
    buffer_append_string(out, size < line.size ? "...\n" : "\n");
    if (finding->kind == FINDING_PROBLEM)
        buffer_appendf(out, "  Try: %s\n", finding->advice.data);
}

static void write_section(const struct report *report, enum report_section section, struct buffer *out)
{
    buffer_appendf(out, "\n%s:\n", report_sections[section].heading);
    uint32_t lines = 0;
    for (uint32_t i = 0; i < report->findings.count && lines < LINES_MAX; i++) {
        const struct listed_finding *finding = &report->findings.items[i];
        if (finding_kinds[finding->kind].section != section)
            continue;
        write_line(report, finding, out);
        lines++;
    }

    if (report->counts[section] > lines)
        buffer_appendf(out, "- and %" PRIu32 " more\n", report->counts[section] - lines);
}

static void write_headline(const struct report *report, struct buffer *out)
{
    buffer_append_string(out, report->r->notifier.rules.report_days > 1 ? "Weekly report" : "Daily report");
    const size_t empty = out->size;
    for (int i = SECTION_OPEN; i < SECTION_COUNT; i++) {
        const uint32_t count = report->counts[i];
        if (count > 0)
            buffer_appendf(out, "%s %" PRIu32 " %s", out->size == empty ? ":" : ",", count,
                           count == 1 ? report_sections[i].one : report_sections[i].many);
    }
    if (out->size == empty)
        buffer_append_string(out, ": all is well");
}

static enum status write_text(const struct report *report, const char *timezone, struct buffer *out)
{
    const struct message_reader *r = report->r;
    char from[TIME_TEXT_SIZE], until[TIME_TEXT_SIZE];
    buffer_appendf(out, "Period: %s to %s %s\nJobs: %" PRIu32 "\n",
                   local_time(report, report->findings.period_from_ms, from),
                   local_time(report, r->source->now_ms, until), timezone, report->states.jobs);
    write_states(report, out);
    buffer_appendf(out, "Cluster: %" PRIu32 " of %" PRIu32 " nodes reachable\n", r->source->reachable_nodes,
                   r->source->nodes);

    struct host_census census;
    TRY(state_get_census(r->view, &census, r->err));
    const bool is_of_team = r->notifier.rules.tells_of.size > 0;
    if (census.hosts > 0 && !is_of_team)
        buffer_appendf(out, "Hosts: %" PRId64 " of %" PRId64 " up\n", census.hosts - census.lost, census.hosts);

    for (enum report_section section = SECTION_OPEN; section < SECTION_COUNT; section++)
        if (report->counts[section] > 0)
            write_section(report, section, out);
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

    TRY(findings_find_of_period(r, &report->findings, &report->states));
    for (int kind = 0; kind < FINDING_KIND_COUNT; kind++)
        report->counts[finding_kinds[kind].section] += report->findings.tallies[kind].found;

    auto_buffer struct buffer headline = {.limit = TEXT_MAX};
    auto_buffer struct buffer text = {.limit = TEXT_MAX};
    write_headline(report, &headline);
    TRY(write_text(report, timezone, &text));
    if (headline.failed || text.failed)
        return error_no_memory(r->err);

    bool is_whole = cJSON_AddStringToObject(event, "headline", headline.data) != NULL;
    is_whole &= cJSON_AddStringToObject(event, "report", text.data) != NULL;
    for (int i = SECTION_OPEN; i < SECTION_COUNT; i++)
        is_whole &= cJSON_AddNumberToObject(event, report_sections[i].field, report->counts[i]) != NULL;
    return is_whole ? STATUS_OK : error_no_memory(r->err);
}

enum status report_complete(const struct message_reader *reader, cJSON *event)
{
    const int64_t until_ms = reader->source->now_ms;
    int64_t from_ms = until_ms - reader->notifier.rules.report_days * TREND_DAY_MS;

    /* A report that an outage has delayed reaches back to the one before. */
    int64_t previous_ms = from_ms;
    (void)json_get_time(event, "scheduled_time", &previous_ms);
    if (previous_ms < from_ms && until_ms - previous_ms < (int64_t)PERIOD_DAYS_MAX * TREND_DAY_MS)
        from_ms = previous_ms;

    struct report report = {.r = reader, .findings = {.capacity_of_kind = LINES_MAX, .period_from_ms = from_ms}};
    const enum status status = fill(&report, event);
    finding_list_deinit(&report.findings);
    return status;
}
