#include "ctl/commands/run_view.h"

#include <stdio.h>

#include "ctl/client/rest.h"
#include "ctl/commands/executions.h"
#include "ctl/commands/host/rollout.h"
#include "ctl/commands/round/steps.h"
#include "ctl/terminal/result.h"
#include "ctl/terminal/sentence.h"
#include "ctl/terminal/show.h"
#include "lib/base/cleanup.h"
#include "lib/base/jobs/job_file.h"
#include "lib/base/json_get.h"

enum { HEADER_SIZE = 96, MINUTE_MS = 60000, MUCH_LATER_MS = 600000, SHORT_RESULT_MAX = 24 };

/* --- results --- */

/* Appends a fact, unless the text has it already. `fact` may be NULL. */
static void add_fact(struct buffer *text, const char *label, const char *fact)
{
    if (fact == NULL)
        return;
    if (text->size == 0 || strstr(text->data, fact) == NULL)
        buffer_appendf(text, "; %s%s", label, fact);
}

/* The facts that a status does not tell. */
static void append_remarks(const struct invocation *invocation, const cJSON *run, struct buffer *text)
{
    const cJSON *deadline = json_get(run, "deadline");
    add_fact(text, "unusual: ", json_get_string(run, "unusual"));
    add_fact(text, "warning: ", json_get_string(run, "warning"));
    add_fact(text, "", json_get_string(run, "placement_note"));
    add_fact(text, "", json_get_string(run, "late_result"));
    add_fact(text, "behind run ", say_id(invocation, json_get_string(run, "waits_behind")));
    if (json_has_string(deadline, "state", "missed"))
        add_fact(text, "", "deadline missed");
    if (json_has_string(deadline, "state", "at_risk"))
        add_fact(text, "", "deadline at risk");
    if (json_has_true(run, "output_lost"))
        add_fact(text, "", "output lost");
}

static enum cell_style style_of(const cJSON *run)
{
    const bool is_doubtful = json_get_string(run, "unusual") != NULL || json_get_string(run, "warning") != NULL ||
                             json_has_string(json_get(run, "deadline"), "state", "missed") || rollout_was_missed(run);
    if (json_has_string(run, "reason", "declined"))
        return CELL_PLAIN;
    if (is_doubtful && json_has_string(run, "status", "success"))
        return CELL_WARNING;
    return show_status_style(json_get_string(run, json_get(run, "status") != NULL ? "status" : "outcome"));
}

/* The error often has the cause and its remedy, so it replaces the short detail. */
static void append_detail(const cJSON *run, struct buffer *text)
{
    const char *label = result_label(run), *error = json_get_string(run, "error");
    auto_buffer struct buffer words = {.limit = CELL_TEXT_MAX};
    if (error != NULL && is_terminal(run))
        buffer_append_string(&words, error);
    else
        result_append_text(run, &words);
    if (words.size == 0)
        return;

    /* Words such as "timed out after 1s" continue the label, and leave no place for a duration. */
    const bool has_label = strncmp(words.data, label, strlen(label)) == 0;
    const char *rest = words.data + (has_label ? strlen(label) : 0);
    const int64_t duration_ms = json_get_int(run, "duration_ms", -1);
    const bool is_known = duration_ms > 0 || (duration_ms == 0 && !json_has_string(run, "status", "lost"));
    if (is_known && *rest != ' ') {
        char duration[RELATIVE_TEXT_SIZE];
        show_elapsed(duration_ms, duration);
        buffer_appendf(text, " after %s", duration);
    }
    buffer_appendf(text, "%s%s", has_label ? "" : ": ", rest);

    const char *reason = json_get_string(run, "reason");
    const bool hides_reason = error != NULL && reason != NULL && !json_has_string(run, "status", reason) &&
                              strcmp(reason, "node_restart") != 0;
    if (hides_reason && is_terminal(run)) {
        buffer_clear(&words);
        result_append_detail(run, &words);
        add_fact(text, "", words.data);
    }
}

const char *run_view_reword(const struct invocation *invocation, const cJSON *run, const char *text,
                            struct buffer *room)
{
    if (json_get_string(run, "awaited_node") == NULL)
        return text;
    return sentence_reword(invocation, text, sentence_zone_of(run), room);
}

void run_view_result(struct invocation *invocation, const char *before, const cJSON *run)
{
    auto_buffer struct buffer text = {.limit = CELL_TEXT_MAX};
    append_detail(run, &text);
    append_remarks(invocation, run, &text);
    auto_buffer struct buffer room = {.limit = CELL_TEXT_MAX};
    say_state(invocation, before, style_of(run), result_label(run), run_view_reword(invocation, run, text.data, &room));
}

void run_view_change(struct invocation *invocation, const cJSON *run, const char *what)
{
    say_line(invocation, "Run of %s %s (run id %s)", json_get_text(run, "job_name"), what,
             say_id(invocation, json_get_text(run, "id")));

    const bool has_news = is_terminal(run) || json_get_string(run, "reason") != NULL ||
                          json_get(run, "placement_note") != NULL || json_get(run, "waiting_for") != NULL;
    if (has_news)
        run_view_result(invocation, "  ", run);
}

/* --- the list --- */

struct list_context {
    struct when_zone zone;
    bool shows_values, shows_seconds;
};

/* Whether all runs belong to one job. `job` then has its id. */
static bool are_of_one_job(struct row_list *runs, struct buffer *job)
{
    const cJSON *run;
    ROW_LIST_EACH_WITH(run, runs, FIELD_NAMES("job_id")) {
        if (job->size == 0)
            buffer_append_string(job, json_get_text(run, "job_id"));
        if (job->size == 0 || !json_has_string(run, "job_id", job->data))
            return false;
    }
    return job->size > 0;
}

/* Whether two neighbouring rows have different times within one minute. */
static bool need_seconds(struct row_list *runs)
{
    int64_t previous_ms = 0, at_ms;
    const cJSON *run;
    ROW_LIST_EACH_WITH(run, runs, FIELD_NAMES("scheduled_time")) {
        if (!json_get_time(run, "scheduled_time", &at_ms))
            continue;
        if (at_ms != previous_ms && at_ms / MINUTE_MS == previous_ms / MINUTE_MS)
            return true;
        previous_ms = at_ms;
    }
    return false;
}

/* Maps the ids of jobs to their time zones. It sends one request, so it lacks the jobs beyond the first page. */
static cJSON *read_zone_names(struct invocation *invocation, struct row_list *runs)
{
    auto_buffer struct buffer only_job = {.limit = CELL_TEXT_MAX};
    const bool is_one = are_of_one_job(runs, &only_job);
    auto_json cJSON *response = NULL;
    if (is_one)
        response = rest_peek(invocation, "jobs", only_job.data, NULL);
    else
        response = rest_peek(invocation, "jobs", NULL, "?limit=1000&fields=id," JOB_ZONE_FIELDS);
    if (response == NULL && !is_one) /* Version 0.9.0 refuses `fields` with round_timezone. */
        response = rest_peek(invocation, "jobs", NULL, "?limit=1000&fields=id,timezone");

    cJSON *names = cJSON_CreateObject();
    const cJSON *job = is_one ? response : cJSON_GetArrayItem(json_get(response, "jobs"), 0);
    for (; job != NULL; job = job->next)
        (void)cJSON_AddStringToObject(names, json_get_text(job, "id"), job_file_zone(job));
    return names;
}

/* Returns the time zone that the known jobs of the runs share, or NULL. It borrows from `zone_names`. */
static const char *find_shared_zone(const cJSON *zone_names, struct row_list *runs)
{
    const char *shared = NULL;
    const cJSON *run;
    ROW_LIST_EACH_WITH(run, runs, FIELD_NAMES("job_id")) {
        const char *name = json_get_string(zone_names, json_get_text(run, "job_id"));
        if (shared == NULL)
            shared = name;
        else if (name != NULL && strcmp(name, shared) != 0)
            return NULL;
    }
    return shared;
}

static void cell_due(struct cell *cell)
{
    const struct list_context *context = cell->arg;
    const struct zone *zone = context->zone.zone;
    int64_t due_ms, began_ms;
    if (!json_get_time(cell->object, "scheduled_time", &due_ms))
        return;

    if (context->shows_seconds)
        people_append_seconds(cell->text, due_ms, cell->invocation->now_ms, zone);
    else
        people_append_clock(cell->text, due_ms, cell->invocation->now_ms, zone);

    if (json_get_time(cell->object, "started_at", &began_ms) && began_ms - due_ms >= MUCH_LATER_MS) {
        buffer_append_string(cell->text, ", began ");
        people_append_distance(cell->text, began_ms, cell->invocation->now_ms);
    }
}

static void cell_job(struct cell *cell)
{
    const struct list_context *context = cell->arg;
    cell_string(cell);
    if (context->shows_values && json_get(cell->object, "params") != NULL) {
        buffer_append_char(cell->text, ' ');
        step_values_append(json_get(cell->object, "params"), cell->text);
    }
}

static void cell_words(struct cell *cell)
{
    const int64_t series = json_get_int(cell->object, RUNS_IN_SERIES, 1);
    auto_buffer struct buffer text = {.limit = CELL_TEXT_MAX};
    auto_buffer struct buffer room = {.limit = CELL_TEXT_MAX};
    const bool lacks_node =
        json_has_string(cell->object, "status", "pending") && json_has_string(cell->object, "reason", "no_node");
    if (lacks_node && json_get_string(cell->object, "waiting_for") == NULL) {
        buffer_append_string(&text, result_label(cell->object));
        result_append_wait("no_node", &text);
    } else {
        result_append_text(cell->object, &text);
    }
    cell_put(cell, style_of(cell->object), run_view_reword(cell->invocation, cell->object, text.data, &room));
    if (series > 1)
        buffer_appendf(cell->text, " (%lld runs in a row)", (long long)series);
    append_remarks(cell->invocation, cell->object, cell->text);
}

/* A long result would wrap into fragments, so cell_long_result shows it. */
static void cell_short_result(struct cell *cell)
{
    cell_words(cell);
    if (cell->text->size <= SHORT_RESULT_MAX)
        return;

    const bool is_waiting = json_has_string(cell->object, "status", "pending");
    buffer_clear(cell->text);
    buffer_append_string(cell->text, is_waiting ? "waiting" : result_label(cell->object));
}

static void cell_long_result(struct cell *cell)
{
    cell_words(cell);
    cell->style = CELL_PLAIN;
    if (cell->text->size <= SHORT_RESULT_MAX)
        buffer_clear(cell->text);
}

int run_view_list(struct invocation *invocation, struct row_list *runs, bool shows_values)
{
    struct list_context context = {.shows_values = shows_values, .shows_seconds = need_seconds(runs)};

    /* Jobs of several zones get the zone of this machine, which --since and --until use, too. */
    auto_json cJSON *zone_names = read_zone_names(invocation, runs);
    const char *zone = find_shared_zone(zone_names, runs);
    when_zone_open(zone, &context.zone);
    if (context.zone.zone == NULL)
        zone = "UTC";
    char due[HEADER_SIZE];
    (void)snprintf(due, sizeof due, "TIME (%s)", zone != NULL ? zone : "local");

    const struct column columns[] = {
        {"JOB", .member = "job_name", .write = cell_job},
        {"RESULT", .write = cell_short_result},
        {due, .write = cell_due},
        {"TRIGGER", .member = "trigger", .write = cell_trigger, .usual = "schedule"},
        {"TOOK", .write = cell_elapsed},
        {"RUN ID", .member = "id"},
        {"DETAILS", .write = cell_long_result, .usual = "-"},
        END_OF_COLUMNS,
    };
    const int code = listing_show_list(invocation, (struct layout){.columns = columns, .arg = &context}, runs);
    when_zone_close(&context.zone);
    return code;
}

/* --- one run --- */

void run_view_begin(struct invocation *invocation, struct card *card, const cJSON *run)
{
    static const char *const times[][2] = {
        {"scheduled_time", "due"}, {"moved_from", "moved from"}, {"started_at", "started"}};
    auto_buffer struct buffer text = {.limit = CELL_TEXT_MAX};
    buffer_appendf(&text, "%s: ", json_get_text(run, "job_name"));
    run_view_result(invocation, text.size > 0 ? text.data : "", run);

    auto_json cJSON *job = rest_peek(invocation, "jobs", json_get_text(run, "job_id"), NULL);
    card_begin(invocation, card, job_file_zone(job));
    card_add(invocation, "full run id", CELL_PLAIN, json_get_string(run, "id"));
    for (size_t i = 0; i < sizeof times / sizeof *times; i++) {
        int64_t at_ms;
        if (!json_get_time(run, times[i][0], &at_ms))
            continue;
        buffer_clear(&text);
        say_time(invocation, at_ms, NULL, &text);
        const bool is_request = i == 0 && json_has_string(run, "trigger", "manual");
        card_add(invocation, is_request ? "requested" : times[i][1], CELL_PLAIN, text.data);
    }
    card_add(invocation, "node", CELL_PLAIN, json_get_string(run, "node_id"));
    if (json_get_int(run, "job_version", 0) > 0) {
        buffer_clear(&text);
        buffer_appendf(&text, "as in version %lld of the job", (long long)json_get_int(run, "job_version", 0));
        card_add(invocation, "settings", CELL_PLAIN, text.data);
    }
    if (rollout_counts(run) != NULL) /* The headline of other runs has it. */
        card_add(invocation, "waiting_for", CELL_PLAIN, json_get_string(run, "waiting_for"));
    if (!is_terminal(run))
        card_add(invocation, "last_error", CELL_PLAIN, json_get_string(run, "error"));
}

bool run_view_covers(const char *member)
{
    static const char *const covered[] = {
        "id",           "job_name",     "scheduled_time", "started_at",   "status",
        "reason",       "node_id",      "error",          "unusual",      "warning",
        "completed_at", "duration_ms",  "placement_note", "output_bytes", "late_result",
        "late_success", "awaited_node", "waits_until",    "waiting_for",  "job_version",
        "moved_from"};
    for (size_t i = 0; i < sizeof covered / sizeof *covered; i++)
        if (strcmp(member, covered[i]) == 0)
            return true;
    return false;
}
