#include "node/views/health.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/views/quarantine.h"
#include "node/job/scope.h"
#include "lib/base/codec.h"
#include "node/views/run_history.h"
#include "state/rows/members.h"
#include "state/runs/typical.h"
#include "state/tables.h"

enum { OPEN_RUNS_READ_MAX = 32 };

#define X(symbol, text) text,
static const char *const names[] = {HEALTH_TABLE(X) NULL};
#undef X

const char *health_name(enum health_state state)
{
    return names[state];
}

bool health_needs_attention(enum health_state state)
{
    return state > HEALTH_PAUSED && state < HEALTH_OK;
}

enum status health_list_parse(const char *text, uint32_t *ret, struct error *err)
{
    uint32_t states = 0;
    for (const char *at = text, *end = NULL; end == NULL || *end != '\0'; at = end + 1) {
        int state = 0;
        end = strchrnul(at, ',');
        while (state < HEALTH_COUNT &&
               (strlen(names[state]) != (size_t)(end - at) || memcmp(names[state], at, (size_t)(end - at)) != 0))
            state++;
        if (state == HEALTH_COUNT)
            return error_set(
                err, STATUS_MALFORMED,
                "query parameter health is one or more of ok, disabled, paused, held, slow, failing, blocked, "
                "missed and silent, with commas between them");
        states |= 1U << state;
    }
    *ret = states;
    return STATUS_OK;
}

/* --- pauses --- */

bool health_reader_init(struct health_reader *reader, const struct scheduler *scheduler, int64_t now_ms,
                        const struct scope *scope)
{
    struct pause_table *table = scheduler_pause_table(scheduler);
    const struct pause_list *all = pause_table_list(table);
    *reader = (struct health_reader){.now_ms = now_ms, .scope = scope, .pauses = pause_table_ref(table)};
    for (uint32_t i = 0; i < all->count; i++) {
        const bool is_in_force = pause_is_in_force(all->items[i], now_ms);
        reader->pause_count += is_in_force;
        reader->are_all_paused |= is_in_force && all->items[i]->is_of_all;
    }
    return true;
}

void health_reader_deinit(struct health_reader *reader)
{
    pause_table_unref(reader->pauses);
    reader->pauses = NULL;
    reader->pause_count = 0;
}

bool health_is_paused(const struct health_reader *reader, struct bytes document, struct pause_found *ret)
{
    struct job_label job;
    if (reader->pause_count == 0 || job_is_notifier(document))
        return false;
    job_label_of_document(document, &job);
    const bool is_paused = pause_table_find(reader->pauses, &job, reader->now_ms, ret);
    job_label_deinit(&job);
    return is_paused;
}

bool job_is_disabled_by_person(const struct job_row *row)
{
    return !row->enabled && row->disabled_reason <= DISABLED_USER;
}

/* --- the verdict --- */

struct judging {
    const struct health_reader *reader;
    struct state_view *view;
    uint64_t serial;
    struct job_marks marks;
    struct health_row row;
    int64_t warn_after_ms;
    enum disabled_reason disabled_reason;
    struct job_health *health;
    struct error *err;
};

static void say(struct job_health *health, const char *format, ...) __attribute__((format(printf, 2, 3)));
static void say(struct job_health *health, const char *format, ...)
{
    size_t size = strlen(health->reason);
    va_list args;
    va_start(args, format);
    (void)vsnprintf(health->reason + size, sizeof health->reason - size, format, args); /* the parts have limits */
    va_end(args);
}

/* The sentence of a reason, as a part of another one. */
static void say_reason(struct job_health *health, enum reason reason)
{
    const char *sentence = reason_sentence(reason);
    if (reason != REASON_NONE)
        say(health, ": %c%.*s", sentence[0] >= 'A' && sentence[0] <= 'Z' ? sentence[0] | 0x20 : sentence[0],
            (int)strlen(sentence) - 2, sentence + 1);
}

static void set(struct job_health *health, enum health_state state, int64_t since_ms, const struct id *execution)
{
    health->state = state;
    health->since_ms = since_ms;
    if (execution != NULL)
        health->execution = *execution;
}

/* *usual_ms: 0 until it is needed. */
static enum status judge_run(struct judging *j, const struct id *execution)
{
    static _Thread_local struct open_run run;
    char text[DURATION_TEXT_SIZE];
    enum status status = state_get_open(j->view, execution, &run, j->err);
    if (status == STATUS_OK && run.scheduled_ms == j->row.blocked.scheduled_ms)
        j->row.troubles &= ~(int64_t)TROUBLE_BLOCKED; /* a resume has given the skipped step a run */
    if (status != STATUS_OK || run.started_ms == 0 || (run.reason == REASON_NOT_REPORTED && !run.extras.is_warned))
        return status;
    const int64_t started_ms = run.started_ms, elapsed_ms = j->reader->now_ms - started_ms;
    if (run.extras.is_warned || (j->warn_after_ms > 0 && elapsed_ms > j->warn_after_ms)) {
        set(j->health, HEALTH_SLOW, started_ms, execution);
        say(j->health, "a run takes longer than warn_after");
        return STATUS_OK;
    }
    if (run.phase != PHASE_RUNNING || run_is_old(&run) || elapsed_ms <= SLOW_MIN_MS)
        return STATUS_OK;
    struct typical usual;
    status = typical_duration(j->view, j->serial, run.scheduled_ms, &usual, j->err);
    if (status != STATUS_OK || usual.ms < 0 || elapsed_ms / SLOW_FACTOR <= usual.ms)
        return status;
    duration_format(usual.ms < 1000 ? usual.ms : usual.ms / 1000 * 1000, text);
    set(j->health, HEALTH_SLOW, started_ms, execution);
    say(j->health, "a run takes much longer than the usual %s", text);
    return STATUS_OK;
}

/* The oldest open runs are those that can be slow. */
static enum status judge_runs(struct judging *j)
{
    struct rows rows = rows_of(j->view, KEY(&open_by_job_table, j->serial), j->err);
    enum status status = STATUS_OK;
    for (uint32_t i = 0;
         i < OPEN_RUNS_READ_MAX && status == STATUS_OK && j->health->state == HEALTH_OK && rows_next_key(&rows); i++) {
        const struct id execution = key_id(&rows.key, 1);
        status = judge_run(j, &execution);
    }
    return rows_end(&rows, status);
}

static void say_failure(struct judging *j)
{
    struct job_health *health = j->health;
    const struct health_row *row = &j->row;
    const char *separator = " on ";
    say(health, "%s", step_end_words(&(struct step_end){.status = row->failed.status}));
    for (const char *at = row->failed.nodes, *end; (end = strchr(at, ' ')) != NULL; at = end + 1, separator = ", ")
        say(health, "%s%.*s", separator, (int)(end - at), at);
    if (health->count > 1)
        say(health, "%s %" PRIu32 " times in a row", row->failed.nodes[0] != '\0' ? "," : "", health->count);
    if (j->disabled_reason == DISABLED_FAILURES)
        say(health, ", and is disabled by disable_on_failure");
    if (row->failed.error[0] != '\0')
        say(health, ": %s", row->failed.error);
    else
        say_reason(health, (enum reason)row->failed.reason);
}

/* Below feature level 3 the marks alone know of failures. */
static void judge_failure(struct judging *j)
{
    struct health_row *row = &j->row;
    if ((row->troubles & TROUBLE_FAILED) == 0)
        row->failed.status = run_status_is_failure(j->marks.last_status) ? j->marks.last_status : RUN_FAILED;
    set(j->health, HEALTH_FAILING, row->failed.since_ms, &row->failed.execution);
    memcpy(j->health->nodes, row->failed.nodes, sizeof j->health->nodes);
    j->health->count = j->marks.failures > 0 ? j->marks.failures : 1;
    if (!j->health->is_quarantined && j->marks.failures == 0 && row->failed_calls > 0) {
        struct execution_row run;
        struct error ignored; /* a call outlives its run */
        if (state_get_execution(j->view, &row->failed.execution, &run, &ignored) != STATUS_OK)
            j->health->execution = (struct id){{0}};
        j->health->count = row->failed_calls;
        say(j->health, "failed calls: %" PRId64 "; repeat or drop them%s%s", row->failed_calls,
            row->failed.error[0] != '\0' ? ". The newest: " : "", row->failed.error);
        return;
    }
    if (!j->health->is_quarantined) {
        say_failure(j);
        return;
    }
    j->health->since_ms = quarantine_since(j->view, j->serial);
    j->health->count = JOB_STRIKES_MAX;
    say(j->health, "quarantined, because its runs crashed their executor");
}

static enum status judge_blocked(struct judging *j)
{
    const uint64_t culprit = (uint64_t)j->row.blocked.culprit;
    struct job_marks marks;
    struct job_spec spec;
    set(j->health, HEALTH_BLOCKED, j->row.blocked.since_ms, &j->row.blocked.execution);
    say(j->health, "skipped, because %s", j->row.blocked.error);
    if (!scope_has_job(j->view, culprit, j->reader->scope))
        return STATUS_OK;
    enum status status = state_get_spec(j->view, culprit, &spec, j->err);
    if (status == STATUS_OK)
        memcpy(j->health->parent, spec.name, sizeof j->health->parent);
    if (status == STATUS_OK && spec.rules.hosts.size > 0 &&
        (status = state_get_marks(j->view, culprit, &marks, j->err)) == STATUS_OK && marks.last_status == RUN_SUCCESS &&
        marks.active == 0 && strstr(j->row.blocked.error, " was lost") != NULL)
        say(j->health, "; its late success starts no job, so trigger this one");
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* The error of a run on all hosts that did not fail names those that missed it. Empty: none, or it has expired. */
static struct bytes missed_hosts(struct judging *j)
{
    struct execution_row run;
    struct error ignored;
    if (state_get_execution(j->view, &j->row.missed.execution, &run, &ignored) != STATUS_OK)
        return (struct bytes){NULL, 0};
    return document_member(run.json, "hosts").size > 0 ? document_member_text(run.json, "error")
                                                       : (struct bytes){NULL, 0};
}

static void judge_missed(struct judging *j)
{
    const int64_t count = j->row.missed.count;
    set(j->health, HEALTH_MISSED, j->row.missed.since_ms, &j->row.missed.execution);
    j->health->count = count < UINT32_MAX ? (uint32_t)count : UINT32_MAX;
    const struct bytes hosts = missed_hosts(j);
    if (hosts.size > 0) {
        say(j->health, "%.*s", (int)hosts.size, (const char *)hosts.data);
        return;
    }
    if (j->row.missed.reason == REASON_APPROVAL_TIMEOUT) {
        say(j->health, "nobody approved its run in time");
        return;
    }
    say(j->health, "%" PRId64 " due %s no run", count, count == 1 ? "time had" : "times had");
    say_reason(j->health, (enum reason)j->row.missed.reason);
}

/* A newer result clears BLOCKED, so while it is set it is newer than a failure. */
static enum status judge_results(struct judging *j)
{
    const int64_t troubles = j->row.troubles;
    bool has_stopped = j->health->is_quarantined || j->disabled_reason == DISABLED_FAILURES;
    if ((troubles & TROUBLE_BLOCKED) != 0 && !has_stopped)
        return judge_blocked(j);
    if ((troubles & TROUBLE_FAILED) != 0 || j->marks.failures > 0 || j->health->is_quarantined) {
        judge_failure(j);
    } else if (has_stopped) { /* a triggered run has succeeded since, but the schedule is still off */
        set(j->health, HEALTH_FAILING, 0, NULL);
        say(j->health, "disabled by disable_on_failure; enable it");
    } else if ((troubles & TROUBLE_MISSED) != 0 && (!j->row.missed.is_followed || j->marks.active == 0)) {
        judge_missed(j);
    } else if ((troubles & TROUBLE_SILENT) != 0) {
        set(j->health, HEALTH_SILENT, j->row.silent.since_ms, NULL);
        say(j->health, "no run has succeeded within max_silence");
    }
    return STATUS_OK;
}

/* The health that results from a user's decision. */
static enum status judge_switches(struct judging *j)
{
    struct job_spec spec;
    struct job_row job;
    enum status status = state_get_spec(j->view, j->serial, &spec, j->err);
    if (status != STATUS_OK)
        return status;
    j->warn_after_ms = spec.rules.warn_after_ms;
    if (spec.enabled && j->reader->pause_count == 0)
        return STATUS_OK;
    status = state_get_job(j->view, &spec.id, &job, j->err);
    if (status != STATUS_OK)
        return status;
    struct pause_found pause;
    j->disabled_reason = job.disabled_reason;
    if (job_is_disabled_by_person(&job)) {
        set(j->health, HEALTH_DISABLED, job.disabled_ms != 0 ? job.disabled_ms : job.updated_ms, NULL);
        say(j->health, "it runs only when it is triggered");
    } else if (health_is_paused(j->reader, job.document, &pause)) {
        set(j->health, HEALTH_PAUSED, pause.from_ms, NULL);
        say(j->health, "a pause covers %s", pause.is_of_all ? "all jobs" : "it");
        (void)snprintf(j->health->pause, sizeof j->health->pause, "%s", pause.id);
    }
    return STATUS_OK;
}

enum status job_health_read(const struct health_reader *reader, struct state_view *view, uint64_t serial,
                            struct job_health *ret, struct error *err)
{
    struct judging j = {.reader = reader, .view = view, .serial = serial, .health = ret, .err = err};
    *ret = (struct job_health){.state = HEALTH_OK, .count = 1};
    enum status status = judge_switches(&j);
    if (status != STATUS_OK || ret->state != HEALTH_OK)
        return status;
    status = state_get_marks(view, serial, &j.marks, err);
    if (status == STATUS_OK)
        status = state_get_health(view, serial, &j.row, err);
    if (status != STATUS_OK)
        return status;
    ret->is_quarantined = (j.marks.flags & MARKS_IS_QUARANTINED) != 0;
    if ((j.row.troubles & TROUBLE_HELD) != 0 && !ret->is_quarantined) {
        set(ret, HEALTH_HELD, j.row.held.since_ms, NULL);
        say(ret, "%s", j.row.held.why);
        return STATUS_OK;
    }
    const uint32_t ignored_runs = (j.row.troubles & TROUBLE_BLOCKED) != 0 ? 0 : j.marks.waiting;
    status = j.marks.active > ignored_runs && !ret->is_quarantined ? judge_runs(&j) : STATUS_OK;
    return status != STATUS_OK || ret->state != HEALTH_OK ? status : judge_results(&j);
}

/* --- writing --- */

void job_health_json(const struct job_health *health, struct json_writer *w)
{
    char id[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, &health->execution, id);
    json_object_begin(w);
    json_member_string(w, "state", names[health->state]);
    json_member_string(w, "reason", health->reason);
    json_member_time(w, "since", health->since_ms);
    json_member_string(w, "execution", id_is_zero(&health->execution) ? NULL : id);
    if (health->nodes[0] != '\0')
        node_list_json(w, "nodes", health->nodes);
    if (health->parent[0] != '\0')
        json_member_string(w, "parent", health->parent);
    if (health->pause[0] != '\0')
        json_member_string(w, "pause", health->pause);
    json_object_end(w);
}

enum status job_health_append(const struct health_reader *reader, struct state_view *view, uint64_t serial,
                              struct buffer *out, struct error *err)
{
    static const char ok[] = ",\"health\":{\"state\":\"ok\",\"reason\":\"\",\"since\":null,\"execution\":null}";
    struct job_health health;
    enum status status = view != NULL ? job_health_read(reader, view, serial, &health, err) : STATUS_OK;
    if (status != STATUS_OK)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status; /* the answer to a change, after a deletion */
    if (view == NULL || health.state == HEALTH_OK) {
        buffer_append(out, ok, sizeof ok - 1); /* most jobs of a list */
        return STATUS_OK;
    }
    struct json_writer w = json_writer_on(out);
    buffer_append_string(out, ",\"health\":");
    job_health_json(&health, &w);
    return STATUS_OK;
}
