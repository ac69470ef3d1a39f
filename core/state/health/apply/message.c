/* The context of a notification: its events as JSON. The node that sends it makes the words (exec/attempt/message.c).
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/codec.h"
#include "lib/base/json.h"
#include "state/health/apply/health_internal.h"
#include "state/health/subscriptions.h"
#include "state/hosts/rollout.h"
#include "state/jobs/selection.h"
#include "state/preflight/changes.h"
#include "state/problems/apply/failures.h"
#include "state/problems/news.h"
#include "state/problems/system.h"
#include "state/rounds/inheritance.h"
#include "state/rounds/param_filter.h"
#include "state/rounds/values.h"
#include "state/runs/ended.h"
#include "state/runs/inputs.h"
#include "state/warnings/kinds.h"

enum { EXPLAINED_BYTES_MAX = 8192 };

/* One member of "events" in a message's context, without its end. */
static void write_event(struct json_writer *w, const struct event_row *event)
{
    json_object_begin(w);
    json_member_string(w, "event", job_event_name((enum job_event)event->kind));
    json_member_string(w, "job", event->job_name.data);
    if (problem_serial_is_system((uint64_t)event->serial))
        json_member_string(w, "system", system_kind_name(system_kind_of((uint64_t)event->serial)));
    json_member_time(w, "at", event->at_ms);
    json_member_time(w, "scheduled_time", event->scheduled_ms);
    if (event->executions.size == sizeof(struct id)) {
        struct id execution;
        char text[ID_TEXT_SIZE];
        memcpy(execution.bytes, event->executions.data, sizeof execution.bytes);
        id_format(EXECUTION_ID_PREFIX, &execution, text);
        json_member_string(w, "execution", text);
    }
    if (event->executions.size == sizeof(struct id) && !job_event_type((enum job_event)event->kind)->lacks_result) {
        json_member_string(w, "status", run_status_name((enum run_status)event->status));
        json_member_int(w, "attempts", event->attempts);
    }
    if (event->reason != REASON_NONE)
        json_member_string(w, "reason", reason_name((enum reason)event->reason));
    if (event->count > 1)
        json_member_int(w, "count", event->count);
    if (event->error.size > 0)
        json_member_string(w, "error", event->error.data);
    if (event->nodes.size > 0)
        node_list_json(w, "nodes", event->nodes.data);
}

/* How many events of each kind the message has, the unlisted ones too. */
static void write_counts(struct json_writer *w, const uint32_t counts[EVENT_COUNT])
{
    json_key(w, "counts");
    json_object_begin(w);
    for (int kind = 0; kind < EVENT_COUNT; kind++)
        if (counts[kind] > 0)
            json_member_int(w, job_event_name((enum job_event)kind), counts[kind]);
    json_object_end(w);
}

/* Done for this notifier; for all of them where it is the last. */
static enum status mark_told(struct apply *a, const struct caused_event *item, struct event_row *event,
                             const char *notifier)
{
    struct buffer told;
    if (item->is_last)
        return remove_event(a, &item->key);
    buffer_init(&told, (size_t)NOTIFIERS_MAX * JOB_NAME_TEXT_SIZE);
    buffer_append(&told, event->told.data, event->told.size);
    texts_add(&told, notifier);
    event->told = buffer_bytes(&told);
    enum status status =
        told.failed ? apply_buffer_failed(a, &told, "a list of notifiers") : save_event(a, &item->key, event);
    buffer_deinit(&told);
    return status;
}

static void write_last_lines(struct json_writer *w, const char *output)
{
    const struct bytes lines = text_last_lines(output, MESSAGE_OUTPUT_LINES, MESSAGE_OUTPUT_MAX);
    if (lines.size == 0)
        return;
    json_key(w, "output");
    json_string_bytes(w, lines.data, lines.size);
}

/* A message without events is a test: it has one that looks real. */
static void write_sample(struct apply *a, struct json_writer *w)
{
    static const char job[] = "sample", error[] = "This is a test of the notifier.";
    write_event(w, &(struct event_row){.kind = EVENT_FAILED,
                                       .at_ms = a->wall_ms,
                                       .scheduled_ms = a->wall_ms,
                                       .status = RUN_FAILED,
                                       .attempts = 1,
                                       .job_name = {job, sizeof job},
                                       .error = {error, sizeof error},
                                       .executions = {a->result->id.bytes, sizeof a->result->id.bytes}});
    json_object_end(w);
}

/* The cause of a failed run, and lines from the part of its output that the state has. */
static enum status write_failure(struct apply *a, struct json_writer *w, const struct event_row *event,
                                 bool with_output)
{
    const struct bytes execution = event->executions;
    struct execution_row row;
    char *cause = NULL, *output = NULL;
    if (execution.size != ID_SIZE)
        return STATUS_OK;
    const struct row_key *at = KEY(&executions_table, execution);
    enum status status = apply_get(a, at, &row);
    if (status)
        return or_absent(status);
    if (ended_text(&row, ENDED_CAUSE, &cause, a->err))
        return key_wrap_error(at, a->err);
    if (cause != NULL)
        json_member_string(w, "cause", cause);
    free(cause);
    const struct bytes exit_code = document_member(row.json, "exit_code");
    if (event->is_different && exit_code.size > 0)                          /* It may be all that differs. */
        json_member_int(w, "exit_code", strtoll(exit_code.data, NULL, 10)); /* a comma follows */
    if (with_output && ended_text(&row, ENDED_OUTPUT, &output, a->err))
        return key_wrap_error(at, a->err);
    write_last_lines(w, output != NULL ? output : "");
    free(output);
    /* A long message has one line for each event, and must fit into its row. */
    if (!has_rule(a, RULE_PREFLIGHT) || w->out->size > EXPLAINED_BYTES_MAX)
        return STATUS_OK;

    const struct id run = key_id(at, 0);
    return failure_write_changes(&a->view, &run, &run, a->level, w, a->err);
}

/* All of the output that the state has, up to the limit. A run on all hosts has that of the first hosts that printed.
 */
static enum status write_success(struct apply *a, struct json_writer *w, const struct id *execution)
{
    struct execution_row row;
    auto_free char *own = NULL;
    TRY(apply_get(a, KEY(&executions_table, execution), &row));
    TRY(ended_text(&row, ENDED_OUTPUT, &own, a->err));

    struct bytes output = {own, own != NULL ? strlen(own) : 0};
    struct rows rows = apply_rows(a, KEY(&output_groups_table, execution));
    struct output_group group;
    while (output.size == 0 && rows_next(&rows, &group)) {
        output = group.tail.size > 0 ? group.tail : group.head;
        if (!has_rule(a, RULE_CLEAR_ALERTS))
            break;
    }
    if (output.size > 0) {
        output = utf8_last(output, MESSAGE_OUTPUT_MAX);
        json_key(w, "output");
        json_string_bytes(w, output.data, output.size);
    }
    return rows_end(&rows, STATUS_OK);
}

/* NOT_FOUND: retention has deleted the output. */
static enum status write_output_of_warning(struct apply *a, struct json_writer *w, const struct event_row *event,
                                           const struct id *execution)
{
    if (event->output_group == 0) {
        struct execution_row run;
        auto_free char *output = NULL;
        TRY(apply_get(a, KEY(&executions_table, execution), &run));
        TRY(ended_text(&run, ENDED_OUTPUT, &output, a->err));
        write_last_lines(w, output != NULL ? output : "");
        return STATUS_OK;
    }

    struct output_group group;
    TRY(apply_get(a, KEY(&output_groups_table, execution, (uint32_t)event->output_group), &group));
    auto_buffer struct buffer output = {.limit = ENTRY_SIZE_MAX};
    if (!group.is_truncated || group.tail.size == 0)
        buffer_append(&output, group.head.data, group.head.size);
    buffer_append(&output, group.tail.data, group.tail.size);
    if (output.failed)
        return apply_buffer_failed(a, &output, "the output of a run");
    write_last_lines(w, output.size > 0 ? output.data : "");
    return STATUS_OK;
}

static enum status write_warning(struct apply *a, struct json_writer *w, const struct job_spec *notifier,
                                 const struct event_row *event, const struct id *execution)
{
    const char *id = event->warning_id.size > 0 ? event->warning_id.data : "";
    json_member_string(w, "warning_kind", warning_kind_name(warning_id_kind(id)));
    json_member_string(w, "warning_id", id);
    if (notifier->rules.tells_output)
        TRY(or_absent(write_output_of_warning(a, w, event, execution)));
    return STATUS_OK;
}

/* Level 10. It must come before the event changes the notifier's alert. */
static enum status write_news(struct apply *a, struct json_writer *w, const struct job_spec *notifier,
                              const struct event_row *event)
{
    const uint64_t serial = (uint64_t)event->serial;
    bool is_crontab_line = false;
    char machine[NODE_HOST_NAME_SIZE] = "";
    if (problem_serial_is_job(serial))
        TRY(or_absent(state_job_is_crontab_line(&a->view, serial, &is_crontab_line, machine, a->err)));
    if (is_crontab_line)
        json_member_string(w, "crontab", machine);
    if (event->kind == EVENT_SUCCESS && notifier->rules.skips_empty)
        json_member_bool(w, "is_for_output", true);

    if (event->failed_items > 0) {
        struct job_spec spec = {.serial = 0};
        TRY(or_absent(load_spec(a, serial, &spec)));
        json_member_int(w, spec.rules.set_count > 0 ? "failed_sets" : "failed_items", event->failed_items);
        json_member_int(w, "out_of", event->total_items);
    }

    /* A threshold may have kept the earlier failures from this notifier. */
    bool is_different = false;
    if (event->is_different)
        TRY(apply_exists(a, KEY(&alerts_table, notifier->serial, serial), &is_different));
    if (is_different)
        json_member_bool(w, "is_different", true);

    const bool has_space = event->is_different || w->out->size <= EXPLAINED_BYTES_MAX;
    if (event->error_lines.size > 0 && notifier->rules.tells_output && has_space)
        json_member_string(w, "last_error", event->error_lines.data);
    return failure_set_sent(a, event, true);
}

/* Level 3: the event opens, changes or closes an alert. */
static enum status write_alert(struct apply *a, struct json_writer *w, const struct job_spec *notifier,
                               const struct event_row *event)
{
    uint8_t job[SERIAL_KEY_SIZE];
    char key[JOB_NAME_TEXT_SIZE];
    bool is_first = false;
    if (job_event_is_note((enum job_event)event->kind,
                          !id_is_zero(&event->problem))) { /* a receiver must not take it for the alert of the job */
        struct id execution = {{0}};
        if (event->executions.size == ID_SIZE)
            memcpy(execution.bytes, event->executions.data, ID_SIZE);
        if (event->kind == EVENT_EARLY_WARNING)
            id_format("warn_", &event->job, key);
        else if (event->reason == REASON_NO_LINE || event->kind == EVENT_REPORT) /* it has no run */
            id_format(JOB_ID_PREFIX, &event->job, key);
        else
            id_format(EXECUTION_ID_PREFIX, &execution, key);
        json_member_string(w, "alert_key", key);
        if (event->kind == EVENT_WARNING)
            TRY(write_warning(a, w, notifier, event, &execution));
        if (job_event_is_warning((enum job_event)event->kind))
            return alert_send_warning(a, notifier->serial, event);
        if (event->kind == EVENT_SUCCESS)
            return or_absent(write_success(a, w, &execution));
        return STATUS_OK;
    }
    enum status status = alert_send(a, notifier->serial, event, key, &is_first);
    if (status)
        return status;
    store_be64(job, (uint64_t)event->serial);
    if (is_first)
        buffer_append(&a->state->alerted, job, sizeof job);
    json_member_string(w, "alert_key", key);

    /* The output of a notifier can quote messages about jobs that this receiver may not see. */
    const char *name = texts_next(event->job_name, NULL);
    const bool is_about_notifier = name != NULL && strncmp(name, NOTIFIER_PREFIX, strlen(NOTIFIER_PREFIX)) == 0;
    if (is_about_notifier && has_rule(a, RULE_WATCHED_NOTIFIERS))
        return STATUS_OK;
    return event->kind == EVENT_FAILED ? write_failure(a, w, event, notifier->rules.tells_output != 0) : STATUS_OK;
}

/* --- level 4: which work the event is about --- */

/* A person who approves a run wants all of its parameters. */
static enum status describe_run(struct apply *a, const struct event_row *event, char ret[PROBLEM_VALUES_SIZE])
{
    struct execution_row ended;
    struct open_run open;
    if (event->executions.size != ID_SIZE)
        return STATUS_OK;
    enum status status = apply_get(a, KEY(&executions_table, event->executions), &ended);
    const bool is_open = status == STATUS_NOT_FOUND;
    if (is_open)
        status = apply_get(a, KEY(&open_table, event->executions), &open);
    if (!status)
        values_describe(is_open ? open.extras.params : ended.params, event->kind != EVENT_APPROVAL, ret,
                        PROBLEM_VALUES_SIZE);
    return or_absent(status);
}

/* The command, and whether the job still has this config. Other options may need masks, which apply does not know. */
static enum status describe_config(struct apply *a, const struct open_run *run, struct buffer *out)
{
    static const char *const commands[] = {"command", "argv"};
    struct job_row job;
    struct input replaced;
    enum status status = apply_get(a, KEY(&jobs_table, &run->job), &job);
    if (status)
        return or_absent(status);
    const struct bytes present = document_member(job.document, "config");
    const uint64_t present_hash = hash64(0, present.data, present.size);
    if (job.version != run->job_version &&
        (status = apply_get(a, KEY(&versions_table, run->serial, run->job_version), &job)))
        return or_absent(status);
    const struct bytes config = document_member(job.document, "config");
    if (hash64(0, config.data, config.size) != present_hash)
        buffer_appendf(out, "the config of version %u%s%s; the job has changed since\n", run->job_version,
                       job.updated_by.size > 0 ? ", saved by " : "",
                       job.updated_by.size > 0 ? (const char *)job.updated_by.data : "");
    for (size_t i = 0; i < sizeof commands / sizeof *commands && strcmp(run->executor, "shell") == 0; i++) {
        const struct bytes text = config.size > 0 ? document_member(config, commands[i]) : NO_BYTES;
        if (text.size > 0 && !inputs_find(run->extras.approval.inputs, INPUT_CONFIG, commands[i], &replaced))
            inputs_describe_text(commands[i], text, out);
    }
    return STATUS_OK;
}

struct giver_names {
    struct state_view *view;
    const struct scope *scope; /* of the notifier, which learns no name outside of it */
    struct error *err;
    enum status status; /* of a read that has failed */
    char text[sizeof "the hook of " + JOB_NAME_MAX];
};

/* A giver_namer that replaces the id in the principal of a hook by the name of its job. */
static const char *name_giver(void *arg, const char *principal)
{
    struct giver_names *names = arg;
    if (strncmp(principal, HOOK_PRINCIPAL, strlen(HOOK_PRINCIPAL)) != 0)
        return principal;

    const char *job_id = principal + strlen(HOOK_PRINCIPAL);
    struct id id;
    struct job_row job;
    if (!id_parse(JOB_ID_PREFIX, job_id, strlen(job_id), &id))
        return "a hook";

    bool is_visible = false;
    struct job_spec spec;
    enum status status = state_get_job(names->view, &id, &job, names->err);
    if (status == STATUS_OK)
        status = state_is_inherited(names->view, names->scope, job.serial, &is_visible, names->err);
    if (status == STATUS_OK)
        status = state_get_spec(names->view, job.serial, &spec, names->err);
    if (or_absent(status) != STATUS_OK)
        names->status = status;
    if (status != STATUS_OK || !is_visible)
        return "a hook";

    (void)snprintf(names->text, sizeof names->text, "the hook of %s", spec.name);
    return names->text;
}

static enum status describe_inputs(struct apply *a, struct param_filter *filter, struct run_extras extras,
                                   struct buffer *out)
{
    struct buffer visible;
    buffer_init(&visible, ENTRY_SIZE_MAX);
    param_filter_append(filter, extras.params, &visible);
    extras.params = buffer_bytes(&visible);
    struct giver_names names = {.view = &a->view, .scope = filter->scope, .err = a->err};
    inputs_describe(&extras, has_rule(a, RULE_HOOK_NAMES) ? name_giver : NULL, &names, out);
    const enum status status = visible.failed ? apply_buffer_failed(a, &visible, "a list of values") : names.status;
    buffer_deinit(&visible);
    return status;
}

static enum status write_inputs(struct apply *a, struct json_writer *w, const struct event_row *event,
                                struct param_filter *filter)
{
    struct buffer *text = &a->state->scratch;
    struct open_run run;
    if (event->kind != EVENT_APPROVAL || event->executions.size != ID_SIZE)
        return STATUS_OK;
    buffer_clear(text);
    enum status status = apply_get(a, KEY(&open_table, event->executions), &run);
    if (!status && !(status = describe_config(a, &run, text)))
        status = describe_inputs(a, filter, run.extras, text);
    if (!status && inputs_revision(run.extras.approval.inputs, NULL) != 0)
        json_member_int(w, "revision", inputs_revision(run.extras.approval.inputs, NULL));
    if (status)
        return or_absent(status);
    if (text->failed)
        return apply_buffer_failed(a, text, "a list of inputs");
    if (text->size > 0)
        json_member_string(w, "inputs", text->data);
    return STATUS_OK;
}

struct listing {
    struct buffer *text;
    struct param_filter *filter;
    int64_t shown, calls;
};

static bool list_problem(void *arg, const struct problem *problem)
{
    struct listing *listing = arg;
    char about[PROBLEM_ABOUT_SIZE];
    if (problem->key.kind == PROBLEM_CALLS)
        listing->calls = problem->count;
    if (problem->is_dismissed || problem_is_echo(problem) || problem_holds_group(problem))
        return true;
    problem_about(problem, problem->last_ms, problem->values[0] == '\0', about);
    param_filter_cut_list(listing->filter, about);
    const bool is_named =
        about[0] != '\0' && (problem->key.kind <= PROBLEM_TIMES || problem_is_difference(problem->key.kind));
    buffer_appendf(listing->text, "%s%s", listing->shown > 0 ? "; " : "",
                   is_named ? about : problem_kind_name(problem->key.kind));
    return ++listing->shown < PROBLEMS_TOLD_AT_ONCE;
}

static enum status write_problems_of_job(struct apply *a, struct json_writer *w, uint64_t serial,
                                         struct param_filter *filter)
{
    struct listing listing = {.text = &a->state->scratch, .filter = filter};
    struct health_row health;
    buffer_clear(listing.text);
    enum status status = load_health(a, serial, &health);
    if (!status)
        status = state_walk_problems(&a->view, serial, list_problem, &listing, a->err);
    if (status || listing.text->failed)
        return status ? status : apply_buffer_failed(a, listing.text, "a list of problems");
    if (listing.calls > 1)
        json_member_int(w, "failed_calls", listing.calls);
    if (health.summary.open > 1) {
        json_member_int(w, "problems", health.summary.open);
        json_member_string(w, "problem_list", listing.text->data);
    }
    return STATUS_OK;
}

/* The event of a difference is `held`, which says too little. */
static enum status write_difference(struct apply *a, struct json_writer *w, const struct id *id)
{
    struct problem problem;
    const enum status status = state_find_problem(&a->view, id, &problem, a->err);
    if (!status && problem.key.kind == PROBLEM_SYSTEM && problem.remedy[0] != '\0')
        json_member_string(w, "command", problem.remedy);
    if (status || !problem_is_difference(problem.key.kind))
        return or_absent(status);
    json_member_string(w, "problem_kind", problem_kind_name(problem.key.kind));
    json_member_int(w, "host_count", problem.host_count);
    if (problem.remedy[0] != '\0')
        json_member_string(w, "command", problem.remedy);
    return STATUS_OK;
}

static enum status write_problem(struct apply *a, struct json_writer *w, const struct event_row *event,
                                 struct param_filter *filter)
{
    char id[ID_TEXT_SIZE], about[PROBLEM_ABOUT_SIZE] = "";
    const bool is_stopped_cron = event->kind == EVENT_FAILED && (uint64_t)event->serial == HOSTS_SERIAL;
    const enum status status = id_is_zero(&event->problem)                    ? describe_run(a, event, about)
                               : event->kind == EVENT_HELD || is_stopped_cron ? write_difference(a, w, &event->problem)
                                                                              : STATUS_OK;
    if (event->about.size > 0)
        (void)snprintf(about, sizeof about, "%s", (const char *)event->about.data);
    param_filter_cut_list(filter, about);
    if (about[0] != '\0')
        json_member_string(w, "about", about);
    if (event->not_repeated > 0)
        json_member_int(w, "not_repeated", event->not_repeated);
    if (status || id_is_zero(&event->problem))
        return status;
    id_format(PROBLEM_ID_PREFIX, &event->problem, id);
    json_member_string(w, "problem", id);
    const bool is_open = event->kind != EVENT_RECOVERED && event->serial != 0;
    return is_open ? write_problems_of_job(a, w, (uint64_t)event->serial, filter) : STATUS_OK;
}

/* The event without its end, and without the parameters that `scope` does not see. */
static enum status write_for_scope(struct apply *a, struct json_writer *w, struct event_row event,
                                   const struct scope *scope)
{
    struct param_filter filter;
    char *error = NULL;
    if (event.error.size > 0 && (error = strdup(event.error.data)) == NULL)
        return error_no_memory(a->err);
    param_filter_init(&filter, &a->view, scope, (uint64_t)event.serial);
    filter.has_outsider = filter.is_deleted; /* its parents are not known any more */
    filter.needs_space = !has_rule(a, RULE_HIDES_IN_ANY_SENTENCE);
    if (error != NULL) {
        (event.reason == REASON_VALUES_DIFFER ? param_filter_cut_list : param_filter_cut_text)(&filter, error);
        event.error = texts_one(error);
    }
    write_event(w, &event);
    enum status status = write_problem(a, w, &event, &filter);
    if (!status)
        status = write_inputs(a, w, &event, &filter);
    free(error);
    const enum status read = param_filter_end(&filter, status ? NULL : a->err);
    return status ? status : read;
}

static enum status take_event(struct apply *a, struct json_writer *w, const struct job_spec *notifier,
                              const struct scope *scope, uint32_t index, uint32_t counts[EVENT_COUNT])
{
    struct caused_event item = caused_event_at(&a->own, index);
    struct event_row event;
    enum status status = load_event(a, &item.key, &event);
    if (status)
        return status;
    counts[event.kind]++;
    if (index < EVENTS_LISTED_MAX) {
        if (has_rule(a, RULE_PROBLEMS))
            status = write_for_scope(a, w, event, scope);
        else
            write_event(w, &event);
        if (!status && has_rule(a, RULE_DIFFERENT_FAILURES))
            status = write_news(a, w, notifier, &event);
        if (!status && has_rule(a, RULE_HEALTH))
            status = write_alert(a, w, notifier, &event);
        json_object_end(w);
    }
    return status ? status : mark_told(a, &item, &event, notifier->name);
}

enum status take_message(struct apply *a, const struct trigger_cause *cause, const struct job_spec *notifier,
                         struct run_extras *extras)
{
    struct buffer *context = &a->state->context, *alerted = &a->state->alerted;
    uint32_t counts[EVENT_COUNT] = {0};
    struct scope scope;
    enum status status = STATUS_OK;
    notifier_scope_of(notifier, &scope);
    buffer_clear(context);
    buffer_clear(alerted);
    struct json_writer w = json_writer_on(context);
    json_object_begin(&w);
    json_member_int(&w, "total", cause->event_count > 0 ? cause->event_count : 1);
    json_key(&w, "events");
    json_array_begin(&w);
    if (cause->event_count == 0)
        write_sample(a, &w);
    for (uint32_t i = 0; i < cause->event_count && !status; i++)
        status = take_event(a, &w, notifier, &scope, i, counts);
    json_array_end(&w);
    write_counts(&w, counts);
    json_object_end(&w);
    if (!status && (context->failed || alerted->failed))
        return apply_buffer_failed(a, context->failed ? context : alerted, "a message");
    extras->context = buffer_bytes(context);
    extras->alerts = buffer_bytes(alerted);
    return status;
}
