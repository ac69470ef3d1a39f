/* Adds what a person needs to act on an event. A detail that cannot be read is left out, because the alert matters
 * more. */
#include "node/views/messages/details.h"

#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "model/lookup.h"
#include "node/views/messages/line.h"
#include "node/views/messages/report.h"
#include "node/views/messages/whereabouts.h"
#include "node/views/retry/late_success.h"
#include "state/hosts/match.h"
#include "state/hosts/read.h"
#include "state/jobs/selection.h"
#include "state/problems/classes.h"
#include "state/rounds/zone.h"
#include "state/runs/ended.h"
#include "state/tables.h"
#include "state/health/outages.h"
#include "state/health/senders.h"

/* A command gets the message in its environment, where one value has at most 128 KiB. */
enum { DETAILED_EVENTS_MAX = 20, DESCRIPTION_MAX = 500, TAGS_BYTES_MAX = 500, OUTPUTS_BYTES_MAX = 12 << 10 };

static void add_text(cJSON *event, const char *name, const char *text)
{
    if (text[0] != '\0' && json_get(event, name) == NULL)
        (void)cJSON_AddStringToObject(event, name, text);
}

static bool read_id(const cJSON *event, const char *name, const char *prefix, struct id *ret)
{
    const char *text = json_get_text(event, name);
    return id_parse(prefix, text, strlen(text), ret);
}

static enum status add_local_time(const struct message_reader *r, cJSON *event, const char *timezone)
{
    int64_t due_ms = 0;
    if (!json_get_time(event, "scheduled_time", &due_ms))
        return STATUS_NOT_FOUND;

    const struct zone *zone = NULL;
    TRY(zone_table_get(r->zones, timezone, &zone, r->err));

    char text[TIME_TEXT_SIZE];
    time_format_local(due_ms, zone_offset(zone, due_ms / 1000), text);
    add_text(event, "timezone", timezone);
    add_text(event, "local_time", text);

    int64_t at_ms = 0;
    if (json_get_time(event, "at", &at_ms)) {
        time_format_local(at_ms, zone_offset(zone, at_ms / 1000), text);
        add_text(event, "local_at", text);
    }
    return STATUS_OK;
}

/* A run that blocks its job has an error of its own, which stays. */
static void add_time_limit(cJSON *event, const char *warn_after)
{
    if (!json_has_string(event, "event", "running_too_long") || warn_after[0] == '\0')
        return;

    char error[ERROR_TEXT_SIZE];
    (void)snprintf(error, sizeof error, "it takes longer than %s (warn_after)", warn_after);
    add_text(event, "error", error);
}

/* Nothing ends a run without a timeout, so its message says how to end it, and how to limit the next ones. */
static void add_hang_commands(cJSON *event, const cJSON *job)
{
    const bool is_running =
        json_has_string(event, "event", "running_too_long") && json_get_given(event, "reason") == NULL;
    if (!is_running || !json_has_string(job, "timeout", "never") || json_get_text(event, "execution")[0] == '\0')
        return;

    char text[PROBLEM_REMEDY_SIZE];
    (void)snprintf(text, sizeof text, "chronosctl run cancel %s", json_get_text(event, "execution"));
    add_text(event, "command", text);
    (void)snprintf(text, sizeof text,
                   "The job has no time limit. To stop each later run after six hours, for example:\n"
                   "chronosctl job update %s --run-timeout 6h",
                   json_get_text(event, "job"));
    add_text(event, "advice", text);
}

static enum status add_job(const struct message_reader *r, cJSON *event)
{
    static const char *const needed[] = {"description", "tags", "timeout", "warn_after", NULL};
    const char *name = json_get_text(event, "job");
    struct id id;
    if (!read_id(event, "alert_key", JOB_ID_PREFIX, &id))
        TRY(job_lookup(r->view, (struct bytes){name, strlen(name)}, &id, r->err));

    struct job_row row;
    auto_json cJSON *job = NULL;
    TRY(state_get_job(r->view, &id, &row, r->err));
    TRY(document_parse_members(row.document, needed, &job, r->err));

    const char *whole = json_get_text(job, "description");
    const size_t size = utf8_cut(whole, strlen(whole), DESCRIPTION_MAX);
    char description[DESCRIPTION_MAX + sizeof "..."];
    (void)snprintf(description, sizeof description, "%.*s%s", (int)size, whole, whole[size] != '\0' ? "..." : "");
    add_text(event, "description", description);
    add_time_limit(event, json_get_text(job, "warn_after"));
    add_hang_commands(event, job);

    const cJSON *tag;
    cJSON *tags = cJSON_AddObjectToObject(event, "tags");
    size_t bytes = 0;
    cJSON_ArrayForEach(tag, json_get(job, "tags")) {
        const char *value = cJSON_IsString(tag) ? tag->valuestring : "";
        bytes += strlen(tag->string) + strlen(value);
        if (bytes <= TAGS_BYTES_MAX)
            (void)cJSON_AddStringToObject(tags, tag->string, value);
    }

    struct job_spec spec;
    TRY(state_get_spec_by_id(r->view, &id, &spec, r->err));
    TRY(state_find_job_zone(r->view, &spec, NULL, spec.timezone, r->err));
    return add_local_time(r, event, spec.timezone);
}

static enum status add_place(const struct message_reader *r, cJSON *event)
{
    static const char *const needed[] = {"host", "node_id", NULL};
    struct id id;
    if (!read_id(event, "execution", EXECUTION_ID_PREFIX, &id))
        return STATUS_NOT_FOUND;

    struct open_run open;
    if (state_get_open(r->view, &id, &open, r->err) == STATUS_OK) {
        add_text(event, "host", open.extras.host.size > 0 ? open.extras.host.data : "");
        add_text(event, "node", open.node);
        return STATUS_OK;
    }

    struct execution_row ended;
    auto_json cJSON *run = NULL;
    TRY(state_get_execution(r->view, &id, &ended, r->err));
    TRY(document_parse_members(ended.json, needed, &run, r->err));
    add_text(event, "host", json_get_text(run, "host"));

    /* With `placement: all`, a miss refers to the run of a node that has done the work. */
    const bool is_of_other_node = json_has_string(event, "event", "missed") && ended.status == RUN_SUCCESS;
    if (!is_of_other_node)
        add_text(event, "node", json_get_text(run, "node_id"));
    return STATUS_OK;
}

struct run_hosts {
    uint64_t shown_group; /* whose output the message has; 0: none */
    struct host_names printing, missing;
    char why[ERROR_TEXT_SIZE]; /* the error of all missing hosts; "": they share none */
};

static bool note_host(void *arg, const struct host_run *run)
{
    struct run_hosts *hosts = arg;
    if (run->is_packed)
        return false;

    if (run->group != 0 && run->group == hosts->shown_group)
        host_names_add(&hosts->printing, run->name);
    if (run->outcome != RUN_SKIPPED || reason_class(run->reason) != CLASS_PROBLEM)
        return true;

    if (hosts->missing.count == 0)
        memcpy(hosts->why, run->error, sizeof hosts->why);
    else if (strcmp(hosts->why, run->error) != 0)
        hosts->why[0] = '\0';
    host_names_add(&hosts->missing, run->name);
    return true;
}

/* The hosts of a run that has succeeded may differ in what they did. */
static enum status add_hosts(const struct message_reader *r, cJSON *event)
{
    struct id id;
    if (!json_has_string(event, "event", "success") || !read_id(event, "execution", EXECUTION_ID_PREFIX, &id))
        return STATUS_NOT_FOUND;

    struct run_hosts hosts = {.shown_group = 0};
    struct output_group group;
    struct rows rows = rows_of(r->view, KEY(&output_groups_table, &id), r->err);
    while (hosts.shown_group == 0 && rows_next(&rows, &group))
        if (group.head.size + group.tail.size > 0)
            hosts.shown_group = key_number(&rows.key, 1);
    TRY(rows_end(&rows, STATUS_OK));

    TRY(state_walk_host_runs(r->view, &id, 0, note_host, &hosts, r->err));
    add_text(event, "host", hosts.printing.text);
    if (hosts.missing.count == 0)
        return STATUS_OK;

    char error[sizeof "it did not run on : " + sizeof hosts.missing.text + sizeof hosts.why];
    (void)snprintf(error, sizeof error, "it did not run on %s%s%s", hosts.missing.text,
                   hosts.why[0] != '\0' ? ": " : "", hosts.why);
    add_text(event, "error", error);
    return STATUS_OK;
}

/* The output is the point of a success, but the row of a message has room only for its end. */
static enum status extend_output(const struct message_reader *r, cJSON *event, size_t size_max)
{
    struct id id;
    if (!json_has_string(event, "event", "success") || !read_id(event, "execution", EXECUTION_ID_PREFIX, &id))
        return STATUS_NOT_FOUND;

    struct execution_row run;
    auto_free char *output = NULL;
    TRY(state_get_execution(r->view, &id, &run, r->err));
    TRY(ended_text(&run, ENDED_OUTPUT, &output, r->err));
    const bool is_cut = output != NULL && strlen(output) > MESSAGE_OUTPUT_MAX;
    if (!is_cut || size_max <= MESSAGE_OUTPUT_MAX)
        return STATUS_OK;

    cJSON_DeleteItemFromObjectCaseSensitive(event, "output");
    add_text(event, "output", utf8_last((struct bytes){output, strlen(output)}, size_max).data);
    return STATUS_OK;
}

enum status message_read_problem(const struct message_reader *r, const struct problem *problem, cJSON **ret)
{
    struct problem_owner owner;
    TRY(problem_owner_read(&r->health, r->view, problem->key.serial, &owner, r->err));

    auto_buffer struct buffer text = {.limit = ENTRY_SIZE_MAX};
    struct json_writer w = json_writer_on(&text);
    TRY(problem_write_json(&r->health, r->view, &owner, problem, &w, r->err));
    if (text.failed)
        return error_no_memory(r->err);
    return json_parse(text.data, text.size, ret, r->err);
}

static enum status add_command(const struct message_reader *r, cJSON *event)
{
    struct id id;
    if (json_has_string(event, "event", "early_warning") && read_id(event, "alert_key", "warn_", &id))
        return message_add_warned_line(r, &id, event);
    if (json_has_string(event, "event", "recovered") || !read_id(event, "problem", PROBLEM_ID_PREFIX, &id))
        return STATUS_NOT_FOUND;

    struct problem problem;
    auto_json cJSON *shown = NULL;
    TRY(state_find_problem(r->view, &id, &problem, r->err));
    TRY(message_read_problem(r, &problem, &shown));

    struct late_success late;
    TRY(late_success_find(r->view, &problem, &late, r->err));

    /* Only a dismissal closes the failure of a watched line or a ping at once, but a reader must first see the run. */
    char look[PROBLEM_REMEDY_SIZE];
    const char *run = json_get_text(shown, "execution");
    const bool is_work_of_job = problem_is_work(problem.key.kind) && json_get(shown, "notifier") == NULL;
    const bool only_dismisses = is_work_of_job && !json_has_true(shown, "can_retry") && run[0] != '\0';
    (void)snprintf(look, sizeof look, "chronosctl run get %.*s", ID_TEXT_SIZE, run);
    add_text(event, "command", only_dismisses && late.why_no_retry == NULL ? look : json_get_text(shown, "command"));
    if (json_has_string(event, "event", "held"))
        add_text(event, "advice", json_get_text(shown, "advice"));
    if (json_get_int(shown, "host_count", 0) > 0)
        add_text(event, "host", problem.hosts);
    if (json_has_string(event, "event", "missed") && problem.nodes[0] != '\0') {
        char nodes[sizeof problem.nodes]; /* without the space after the last name */
        (void)snprintf(nodes, sizeof nodes, "%.*s", (int)strlen(problem.nodes) - 1, problem.nodes);
        add_text(event, "node", nodes);
    }
    return message_add_line(r, &problem, event);
}

static enum status add_outages(const struct message_reader *r, cJSON *event)
{
    struct senders_row senders;
    char text[OUTAGE_TEXT_SIZE];
    TRY(senders_read(r->view, r->source->notifier, &senders, r->err));
    TRY(outages_describe(r->view, senders.informed_ms, r->source->now_ms, text, r->err));
    add_text(event, "outage", text);
    return STATUS_OK;
}

static enum status complete_events(struct message_reader *r, cJSON *events)
{
    (void)add_outages(r, events->child);
    if (json_has_string(events->child, "event", "report"))
        return report_complete(r, events->child);

    cJSON *event = events->child;
    for (int i = 0; i < DETAILED_EVENTS_MAX && event != NULL; i++, event = event->next) {
        /* A test has no alert, and the lost hosts have no job. A job with such a name is not meant. */
        const char *key = json_get_text(event, "alert_key");
        if (key[0] != '\0' && strcmp(key, json_get_text(event, "job")) != 0) {
            (void)add_job(r, event);
            (void)add_place(r, event);
            (void)add_hosts(r, event);
        }
        (void)add_command(r, event);
        (void)!message_add_machine(r, event);
        (void)!message_add_error_file(r, event);
        (void)extend_output(r, event, OUTPUTS_BYTES_MAX / (size_t)cJSON_GetArraySize(events));
    }
    return STATUS_OK;
}

static enum status complete_in(const struct message_source *source, struct state_view *view, cJSON *events,
                               struct error *err)
{
    struct scope scope;
    struct message_reader r = {.source = source, .view = view, .err = err};
    const enum status found = state_get_spec(view, source->notifier, &r.notifier, err);
    if (found == STATUS_NOT_FOUND)
        return error_set(err, found, "the notifier was deleted");
    TRY(found);

    notifier_scope_of(&r.notifier, &scope);
    uint64_t advice_work = 0;
    r.health = (struct health_reader){.now_ms = source->now_ms,
                                      .scope = &scope,
                                      .zones = source->zones,
                                      .registry = source->registry,
                                      .advice_work = &advice_work};

    TRY(zone_table_new(source->zones, &r.zones, err));
    const enum status status = complete_events(&r, events);
    zone_table_free(r.zones);
    return status;
}

enum status message_complete(const void *arg, cJSON *events, struct error *err)
{
    const struct message_source *source = arg;
    struct state_view view;
    enum status status = state_view_begin(source->state, &view, err);
    if (status == STATUS_OK) {
        status = complete_in(source, &view, events, err);
        state_view_end(&view);
    }
    return json_has_string(events->child, "event", "report") ? status : STATUS_OK;
}
