/* The verdicts of explain, each with its sentences. */
#include "node/views/explain_verdict.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/json_get.h"
#include "model/scope.h"
#include "node/views/host_runs.h"
#include "node/views/quarantine.h"
#include "lib/base/clock.h"
#include "lib/base/codec.h"
#include "state/nodes/match.h"
#include "state/problems/system.h"
#include "state/restore/rows.h"
#include "node/views/run_in_front.h"
#include "node/views/run_json.h"
#include "state/resources/team.h"
#include "state/rounds/correction.h"
#include "state/rounds/read.h"
#include "state/tables.h"

enum { VERDICT_TEXT_MAX = 64 << 20 };

enum { PAUSE_REASON_SIZE = 1024 + 1 };

#define X(symbol, text) text,
static const char *const result_names[] = {EXPLAIN_TABLE(X)};
static const char *const not_due_names[] = {NOT_DUE_TABLE(X)};
#undef X

const char *explain_result_name(enum explain_result result)
{
    return result_names[result];
}

const char *not_due_name(enum not_due reason)
{
    return not_due_names[reason];
}

/* --- texts --- */

const char *verdict_when(const struct explain_context *e, int64_t ms, char out[VERDICT_WHEN_SIZE])
{
    char text[TIME_TEXT_SIZE];
    int64_t second = ms / 1000 - (ms % 1000 < 0);
    time_format_local(ms, zone_offset(e->zone, second), text);
    text[10] = ' ';
    text[second % 60 == 0 ? 16 : 19] = '\0';
    memcpy(out, text, sizeof text < VERDICT_WHEN_SIZE ? sizeof text : VERDICT_WHEN_SIZE);
    return out;
}

void verdict_say(struct verdict *verdict, const char *format, ...)
{
    va_list args;
    if (verdict->detail.size > 0)
        buffer_append_char(&verdict->detail, ' ');
    va_start(args, format);
    buffer_vappendf(&verdict->detail, format, args);
    va_end(args);
}

void verdict_judge(struct verdict *verdict, enum explain_result result, const char *reason)
{
    verdict->result = result;
    verdict->reason = reason;
}

void verdict_judge_reason(struct verdict *verdict, enum explain_result result, enum reason reason)
{
    verdict_judge(verdict, result, reason != REASON_NONE ? reason_name(reason) : NULL);
    if (reason != REASON_NONE)
        verdict_say(verdict, "%s", reason_sentence(reason));
}

/* `restore` NULL: it is too long ago. */
static void say_restore(const struct explain_context *e, const struct past_restore *restore, struct verdict *verdict)
{
    char taken[VERDICT_WHEN_SIZE], restored[VERDICT_WHEN_SIZE];
    if (restore != NULL)
        verdict_say(verdict, "The snapshot was taken at %s and restored at %s.",
                    verdict_when(e, restore->snapshot_ms, taken), verdict_when(e, restore->restored_ms, restored));
    verdict_say(verdict, "Check whether the old cluster ran the job before you run it again.");
}

/* --- runs --- */

static int64_t time_of(const cJSON *object, const char *key, int64_t fallback_ms)
{
    const char *text = json_get_string(object, key);
    struct error ignored;
    int64_t ms;
    return text != NULL && time_parse(text, strlen(text), &ms, &ignored) == STATUS_OK ? ms : fallback_ms;
}

static enum status say_restore_of_run(const struct explain_context *e, const cJSON *execution, struct verdict *verdict)
{
    struct restores restores;
    enum status status = state_get_restores(e->timetable.view, &restores, e->err);
    if (status == STATUS_OK)
        say_restore(e, restores_find_before(&restores, time_of(execution, "completed_at", 0)), verdict);
    return status;
}

static void say_lost_attempt(struct verdict *verdict, const cJSON *execution)
{
    const cJSON *attempt;
    cJSON_ArrayForEach(attempt, json_get(execution, "attempts"))
        if (attempt->next != NULL && json_has_string(attempt, "outcome", "lost")) {
            verdict_say(verdict, "Attempt %d was lost, so the work may have been done twice.",
                        (int)json_get_int(attempt, "attempt", 1));
            return;
        }
}

/* "It ran on chronos-1 and failed: the process exited with code 3" */
static void say_end(struct verdict *verdict, const struct found_run *run, const cJSON *execution)
{
    const char *error = json_get_string(execution, "error");
    const char *node = cJSON_HasObjectItem(execution, "hosts")
                           ? "its hosts"
                           : json_get_string(execution, cJSON_HasObjectItem(execution, "host") ? "host" : "node_id");
    const char *end = run->status == RUN_SUCCESS     ? "succeeded"
                      : run->status == RUN_FAILED    ? "failed"
                      : run->status == RUN_TIMEOUT   ? "took too long"
                      : run->status == RUN_CANCELLED ? "was cancelled"
                                                     : "was lost";
    if (cJSON_HasObjectItem(execution, "detached"))
        verdict_say(verdict, "It has started, and no node watches it.");
    else if (run->status == RUN_RUNNING)
        verdict_say(verdict, "It runs on %s.", node != NULL ? node : "a node");
    else
        verdict_say(verdict, "It ran on %s and %s%s%s.", node != NULL ? node : "a node", end, error != NULL ? ": " : "",
                    error != NULL ? error : "");
    if (run->status != RUN_RUNNING && json_get_string(execution, "cause") != NULL)
        verdict_say(verdict, "The cause is %s.", json_get_string(execution, "cause"));
    if (json_get_string(execution, "warning") != NULL)
        verdict_say(verdict, "It has a warning: %s.", json_get_string(execution, "warning"));
    say_lost_attempt(verdict, execution);
    if (run->trigger == TRIGGER_MANUAL)
        verdict_say(verdict, "Somebody started it.");
    if (run->trigger == TRIGGER_CATCHUP)
        verdict_say(verdict, "It started late, because no node could run it in time.");
}

static enum status say_if_node_is_down(const struct explain_context *e, const cJSON *execution, struct verdict *verdict)
{
    char subject[sizeof "node " + NODE_TEXT_SIZE];
    (void)snprintf(subject, sizeof subject, "node %s", json_get_text(execution, "node_id"));

    struct problem problem;
    const enum status status = state_get_system_problem(e->timetable.view, SYSTEM_NODE_DOWN, subject, &problem, e->err);
    if (status == STATUS_OK)
        verdict_say(verdict,
                    "That node is down. The run stays open until the node returns or the lease of the run ends. "
                    "If no other node can take it, you can also remove the node or cancel the run.");
    return or_absent(status);
}

static enum status say_team(const struct explain_context *e, enum reason reason, struct verdict *verdict)
{
    struct teams teams = {.count = 0};
    enum status status = teams_load(&teams, e->timetable.view, e->err);
    const struct team *team =
        status == STATUS_OK ? teams_of_job(&teams, e->timetable.view, e->timetable.job.serial) : NULL;
    if (team != NULL && reason == REASON_TEAM_LIMIT && team->max_running > 0)
        verdict_say(verdict, "The team \"%s\" has max_running %u.", team->name, team->max_running);
    for (uint32_t i = 0; team != NULL && reason == REASON_TEAM_NODES && i < team->node_tag_count; i++)
        verdict_say(verdict, "The team \"%s\" needs the node tag %s.", team->name, team->node_tags[i]);
    teams_deinit(&teams);
    return status;
}

/* "Hosts: 497 success, 3 skipped." */
static void say_hosts(struct verdict *verdict, const cJSON *hosts)
{
    const char *separator = " Hosts: ";
    for (int i = 0; i < HOST_CLASS_COUNT; i++) {
        const cJSON *count = json_get(hosts, host_class_names[i]);
        if (!cJSON_IsNumber(count) || count->valueint == 0)
            continue;
        buffer_appendf(&verdict->detail, "%s%d %s", separator, count->valueint, host_class_names[i]);
        separator = ", ";
    }
    if (separator[0] == ',')
        buffer_append_char(&verdict->detail, '.');
}

static const char *why_left_out(const struct rollout_row *rollout)
{
    if (rollout->has_only_hosts)
        return "its trigger chose other hosts (only_hosts)";
    if (!id_is_zero(&rollout->failed_of) || (rollout->round_flags & STEP_ONLY_MISSING) != 0)
        return "it repeated the work only on the hosts that lacked it";
    return "no such host matched the job at that time";
}

/* NOT_FOUND: the run has no hosts, so its own status says why. */
static enum status explain_host(struct explain_context *e, const struct found_run *run, struct verdict *verdict)
{
    struct rollout_row rollout;
    struct host_run own;
    enum status status = state_get_rollout(e->timetable.view, &run->execution, &rollout, e->err);
    if (status != STATUS_OK || rollout.stage != ROLLOUT_SELECTED || rollout_total(&rollout) == 0)
        return status != STATUS_OK ? status : STATUS_NOT_FOUND;
    status = host_run_find(e->timetable.view, &run->execution, e->host, &own, e->err);
    if (status == STATUS_NOT_FOUND) {
        verdict_judge(verdict, EXPLAIN_SKIPPED, reason_name(REASON_NO_HOST));
        if (rollout.is_all)
            verdict_say(verdict, "The run was not for %s: %s.", e->host, why_left_out(&rollout));
        else
            verdict_say(verdict, "The run went to a host other than %s.", e->host);
        return STATUS_OK;
    }
    if (status != STATUS_OK)
        return status;
    const unsigned result = host_run_status(&own);
    if (own.reason == REASON_NOT_REPORTED) {
        verdict_judge(verdict, result == RUN_PENDING ? EXPLAIN_WAITING : EXPLAIN_UNKNOWN, reason_name(own.reason));
        return explain_report(e, own.host, run->scheduled_ms, verdict);
    }
    const bool has_run = result != RUN_SKIPPED && (result != RUN_CANCELLED || own.started_ms != 0);
    verdict_say(verdict, "On %s the run has the status %s%s%s.", e->host, host_status_name(result),
                own.error[0] != '\0' ? ": " : "", own.error);
    verdict_judge_reason(verdict,
                         result == RUN_PENDING           ? EXPLAIN_WAITING
                         : result == HOST_STATUS_UNKNOWN ? EXPLAIN_UNKNOWN
                         : has_run                       ? EXPLAIN_RAN
                                                         : EXPLAIN_SKIPPED,
                         own.reason);
    return STATUS_OK;
}

static enum status say_correction(struct explain_context *e, const struct id *round, struct verdict *verdict)
{
    char text[CORRECTION_TEXT_SIZE];
    const enum status status =
        correction_tell(e->timetable.view, round, e->timetable.job.serial, "Somebody", text, e->err);
    if (status == STATUS_OK)
        verdict_say(verdict, "%s.", text);
    return or_absent(status);
}

/* The result of the step, where it is not that of the run. */
static enum status say_step(struct explain_context *e, const struct found_run *run, struct verdict *verdict)
{
    char round[ID_TEXT_SIZE];
    struct step_row step;
    const enum status status = state_get_step(e->timetable.view, &run->round, e->timetable.job.serial, &step, e->err);
    if (status != STATUS_OK)
        return or_absent(status);
    id_format(EXECUTION_ID_PREFIX, &step.superseded_by, round);
    if (step.end.reason == REASON_MARKED_DONE)
        verdict_say(verdict, "%s", reason_sentence(REASON_MARKED_DONE));
    else if (!id_is_zero(&step.superseded_by) && step_has_result(&step))
        verdict_say(verdict, "Its round took the result of the step in round %s, which %s.", round,
                    step_end_words(&step.end));
    else if (!id_is_zero(&step.superseded_by))
        verdict_say(verdict, "Its round waits for the result of the step in round %s.", round);
    return step.correction != CORRECTION_NONE ? say_correction(e, &run->round, verdict) : STATUS_OK;
}

static enum status say_pause(struct explain_context *e, struct verdict *verdict);

/* NOT_FOUND: the run waits for no step that the caller sees. */
static enum status say_round_in_front(struct explain_context *e, const struct found_run *run, struct verdict *verdict)
{
    struct state_view *view = e->timetable.view;
    struct id front;
    struct open_run step;
    TRY(step_in_front_find(view, &run->execution, &front, e->err));
    TRY(state_get_open(view, &front, &step, e->err));
    if (e->scope == NULL || step.serial == e->timetable.job.serial || !scope_has_job(view, step.serial, e->scope))
        return STATUS_NOT_FOUND;

    char round[ID_TEXT_SIZE], id[ID_TEXT_SIZE];
    struct job_spec spec;
    id_format(EXECUTION_ID_PREFIX, run_round(&step), round);
    id_format(EXECUTION_ID_PREFIX, &front, id);
    TRY(state_get_spec(view, step.serial, &spec, e->err));
    verdict_judge(verdict, EXPLAIN_WAITING, reason_name(REASON_WAITING));
    verdict_say(verdict, "The step %s of the earlier round %s has not ended. It waits for the run %s.", spec.name,
                round, id);
    return STATUS_OK;
}

static enum status say_wait(struct explain_context *e, const struct found_run *run, enum reason reason,
                            struct verdict *verdict)
{
    if (reason == REASON_WAITING && run->trigger != TRIGGER_DEPENDENCY) {
        const enum status of_round = say_round_in_front(e, run, verdict);
        if (of_round != STATUS_NOT_FOUND)
            return of_round;
    }

    char text[ID_TEXT_SIZE];
    struct id front;
    const enum status status = run_in_front_find(e->timetable.view, &run->execution, &front, e->err);
    if (or_absent(status))
        return status;
    verdict_judge_reason(verdict, EXPLAIN_WAITING, !status && reason == REASON_NONE ? REASON_WAITING : reason);
    if (status == STATUS_OK) {
        id_format(EXECUTION_ID_PREFIX, &front, text);
        verdict_say(verdict, "It waits for the run %s.", text);
    } else if (reason == REASON_NONE) {
        verdict_say(verdict, "The run waits for its %s to start it. If that takes long, look into the log there.",
                    e->timetable.spec.rules.hosts.size > 0 ? "host" : "node");
    }
    if (reason == REASON_NO_NODE && spec_named_node(&e->timetable.spec) != NULL)
        verdict_say(verdict, "The job is pinned to %s.", spec_named_node(&e->timetable.spec));
    if (reason == REASON_NO_NODE)
        quarantine_explain_executor(e->timetable.view, e->timetable.spec.executor, &verdict->detail);
    return run->trigger == TRIGGER_DEPENDENCY ? say_pause(e, verdict) : STATUS_OK;
}

static void say_moved_from(const struct explain_context *e, int64_t original_ms, struct verdict *verdict)
{
    char text[VERDICT_WHEN_SIZE];
    verdict_say(verdict, "The due time has moved here from %s (on_excluded).", verdict_when(e, original_ms, text));
}

static void say_calendar_times(const struct explain_context *e, const cJSON *execution, struct verdict *verdict)
{
    char text[VERDICT_WHEN_SIZE];
    int64_t at_ms;
    if (json_has_string(execution, "reason", reason_name(REASON_EXCLUDED_HOURS)) &&
        json_get_time(execution, "next_attempt_at", &at_ms))
        verdict_say(verdict, "The excluded hours end at %s.", verdict_when(e, at_ms, text));
    if (json_get_time(execution, "moved_from", &at_ms))
        say_moved_from(e, at_ms, verdict);
}

/* A missing ping is no failed start, because that job starts elsewhere. */
static void judge_unstarted(struct verdict *verdict, const struct found_run *run, enum reason reason, const char *error)
{
    if (reason == REASON_OVERLAP && error != NULL) { /* The run in front was waiting, and not running. */
        verdict_judge(verdict, EXPLAIN_SKIPPED, reason_name(reason));
        verdict_say(verdict, "It was skipped, because %s.", error);
        return;
    }

    const bool has_failed = found_run_failed_to_start(run) && reason != REASON_NO_PING;
    verdict_judge_reason(verdict, has_failed ? EXPLAIN_FAILED_TO_START : EXPLAIN_SKIPPED, reason);
    if (reason == REASON_PARENT && error != NULL)
        verdict_say(verdict, "It was skipped, because %s.", error);
    if ((has_failed || reason == REASON_NONE) && error != NULL)
        verdict_say(verdict, "It failed before it started: %s.", error);
    if (reason == REASON_NO_PING)
        verdict_say(verdict, "The run counts as failed.");
}

static enum status explain_whole(struct explain_context *e, const struct found_run *run, struct verdict *verdict)
{
    struct buffer text;
    cJSON *execution = NULL;
    buffer_init(&text, VERDICT_TEXT_MAX);
    enum status status = execution_write(e->timetable.view, &run->execution, &text, e->err);
    if (status == STATUS_OK)
        status = text.failed != STATUS_OK ? error_set(e->err, text.failed, "out of memory")
                                          : json_parse(text.data, text.size, &execution, e->err);
    buffer_deinit(&text);
    if (status != STATUS_OK)
        return status;
    enum reason reason = reason_parse(json_get_string(execution, "reason"));
    bool has_started = json_get_string(execution, "started_at") != NULL;
    if (reason == REASON_PARENT && run->status == RUN_PENDING) {
        verdict_judge(verdict, EXPLAIN_WAITING, reason_name(reason)); /* the reason's sentence is about a skip */
        verdict_say(verdict, "The job has start_when: both.");
    } else if (reason == REASON_NODE_ABSENT && json_get(execution, "awaited_node") != NULL) {
        verdict_judge(verdict, EXPLAIN_WAITING, reason_name(reason)); /* the reason's sentence is wrong for a drain */
    } else if (run->status == RUN_PENDING) {
        status = say_wait(e, run, reason, verdict);
    } else if (run->status == RUN_SKIPPED || !has_started) {
        const bool is_about_hosts = reason == REASON_OVERLAP && json_get(execution, "hosts") != NULL;
        judge_unstarted(verdict, run, reason, is_about_hosts ? NULL : json_get_string(execution, "error"));
    } else {
        verdict_judge(verdict, EXPLAIN_RAN, NULL);
        say_end(verdict, run, execution);
        if (run->status == RUN_RUNNING)
            status = say_if_node_is_down(e, execution, verdict);
        if (reason != REASON_NONE)
            verdict_judge_reason(verdict, EXPLAIN_RAN, reason);
    }
    if (json_get_string(execution, "awaited_node") != NULL)
        verdict_say(verdict, "It waits %s.", json_get_text(execution, "waiting_for"));
    else if (json_get_string(execution, "waiting_for") != NULL)
        verdict_say(verdict, "It waits: %s.", json_get_string(execution, "waiting_for"));
    say_calendar_times(e, execution, verdict);
    say_hosts(verdict, json_get(execution, "hosts"));
    if (status == STATUS_OK && reason == REASON_RESTORED)
        status = say_restore_of_run(e, execution, verdict);
    if (status == STATUS_OK && reason_is_team(reason))
        status = say_team(e, reason, verdict);
    if (status == STATUS_OK)
        status = say_step(e, run, verdict);
    cJSON_Delete(execution);
    return status != STATUS_OK ? status : explain_unreported(e, run, verdict);
}

enum status explain_run(struct explain_context *e, const struct found_run *run, struct verdict *verdict)
{
    const enum status status = e->host != NULL ? explain_host(e, run, verdict) : STATUS_NOT_FOUND;
    return status == STATUS_NOT_FOUND ? explain_whole(e, run, verdict) : status;
}

/* --- due times without a run --- */

/* The range of dropped due times that has this one. Retention keeps their number small. */
static enum status find_range(struct explain_context *e, int64_t due_time_ms, struct dropped_range *ret)
{
    const uint64_t serial = e->timetable.job.serial;
    struct rows rows =
        rows_backward(e->timetable.view, KEY(&ranges_table, serial), KEY(&ranges_table, serial, due_time_ms), e->err);
    struct dropped_range range;
    *ret = (struct dropped_range){.count = 0};
    while (rows_next(&rows, &range)) {
        /* Pauses and calendars decide before an outage does, whose range can enclose theirs. */
        const bool is_first = ret->count == 0 || range.reason == REASON_PAUSED || range.reason == REASON_CALENDAR;
        if (range.last_ms >= due_time_ms && is_first)
            *ret = range;
    }
    return rows_end(&rows, STATUS_OK);
}

struct pause_search {
    const struct era *era;
    const char *job;
    int64_t at_ms;
    bool is_paused;
    char reason[PAUSE_REASON_SIZE];
};

static bool covers(const cJSON *pause, const struct pause_search *search)
{
    const cJSON *jobs = json_get(pause, "jobs"), *item;
    const cJSON *tags = json_get(pause, "tags");
    const cJSON *own = json_get(search->era->document, "tags");
    bool is_named = cJSON_GetArraySize(jobs) == 0;
    cJSON_ArrayForEach(item, jobs)
        is_named = is_named || (cJSON_IsString(item) && strcmp(item->valuestring, search->job) == 0);
    cJSON_ArrayForEach(item, tags) {
        const char *value = json_get_string(own, item->string);
        if (value == NULL || !cJSON_IsString(item) || strcmp(value, item->valuestring) != 0)
            return false;
    }
    struct scope scope;
    return is_named && scope_read(json_get(pause, "owner"), &scope) && scope_matches(&scope, search->job, own);
}

static void look_at_pause(struct pause_search *search, struct resource_row row)
{
    struct error ignored;
    cJSON *pause = NULL;
    if (json_parse(row.document.data, row.document.size, &pause, &ignored) != STATUS_OK)
        return;
    search->is_paused = search->at_ms >= time_of(pause, "from", row.created_ms) &&
                        search->at_ms < time_of(pause, "until", INT64_MAX) && covers(pause, search);
    const char *reason = json_get_string(pause, "reason");
    if (search->is_paused && reason != NULL)
        (void)snprintf(search->reason, sizeof search->reason, "%s", reason);
    cJSON_Delete(pause);
}

static enum status find_pause(struct explain_context *e, struct pause_search *search)
{
    if (e->timetable.spec.rules.watched)
        return STATUS_OK;
    struct rows rows = rows_of(e->timetable.view, KEY(&resources_table, RESOURCE_PAUSE), e->err);
    for (struct resource_row pause; !search->is_paused && rows_next(&rows, &pause);)
        look_at_pause(search, pause);
    return rows_end(&rows, STATUS_OK);
}

/* For a step that has not started. */
static enum status say_pause(struct explain_context *e, struct verdict *verdict)
{
    struct pause_search search = {
        .era = timetable_era(&e->timetable, e->now_ms), .job = e->timetable.spec.name, .at_ms = e->now_ms};
    const enum status status = search.era != NULL ? find_pause(e, &search) : STATUS_OK;
    if (search.is_paused)
        verdict_say(verdict, "The step starts after the pause of its job has ended.");
    if (search.reason[0] != '\0')
        verdict_say(verdict, "Reason of the pause: %s", search.reason);
    return status;
}

/* Which pause or calendar it is, as far as it is still there. False: none. */
static enum status say_filter(struct explain_context *e, struct era *era, int64_t due_time_ms, enum reason *ret,
                              struct verdict *verdict)
{
    struct pause_search search = {.era = era, .job = e->timetable.spec.name, .at_ms = due_time_ms};
    struct era_calendars calendars;
    *ret = REASON_NONE;
    if (era == NULL || era->schedule == NULL)
        return STATUS_OK;
    enum status status = find_pause(e, &search);
    if (status == STATUS_OK && search.is_paused) {
        *ret = REASON_PAUSED;
        if (search.reason[0] != '\0')
            verdict_say(verdict, "Reason of the pause: %s", search.reason);
        return STATUS_OK;
    }
    if (status == STATUS_OK)
        status = era_calendars_open(&e->timetable, era, &calendars, e->err);
    if (status != STATUS_OK)
        return status;
    const char *name = era_calendars_refuse(&calendars, due_time_ms);
    if (name != NULL) {
        *ret = REASON_CALENDAR;
        verdict_say(verdict, "Calendar: \"%s\".", name);
    }
    era_calendars_close(&calendars);
    return STATUS_OK;
}

/* Adds a sentence at the first problem of a disk. It names no node, because the caller may see only some jobs. */
static bool say_low_disk(void *verdict, const struct problem *problem)
{
    if (system_kind_of(problem->key.serial) != SYSTEM_NODE_DISK)
        return true;

    verdict_say(verdict, "A node is low on disk space, and a leader with a full disk starts no runs.");
    return false;
}

static enum status judge_undecided(const struct explain_context *e, struct verdict *verdict)
{
    struct restores restores;
    const enum status status = state_get_restores(e->timetable.view, &restores, e->err);
    verdict_judge(verdict, EXPLAIN_WAITING, NULL);
    verdict_say(verdict, "The job was due, but the leader has not decided about it yet.");
    if (!status && e->timetable.spec.rules.hosts.size > 0 &&
        restore_is_recent(restores_newest_ms(&restores), e->now_ms))
        verdict_say(verdict, "After a restore it waits until the hosts have reported, for at most two minutes.");
    TRY(status);
    return state_walk_system_problems(e->timetable.view, say_low_disk, verdict, e->err);
}

static enum status say_restore_of_due_time(const struct explain_context *e, int64_t due_time_ms,
                                           const struct dropped_range *range, struct verdict *verdict)
{
    struct restores restores;
    enum status status = state_get_restores(e->timetable.view, &restores, e->err);
    if (status == STATUS_OK)
        say_restore(e, restores_find_dropping(&restores, due_time_ms, range->decided_ms), verdict);
    return status;
}

static void say_if_moved_here(const struct explain_context *e, const struct era *era, int64_t due_time_ms,
                              struct verdict *verdict)
{
    const bool is_compiled = era != NULL && era->schedule != NULL;
    const int64_t original_ms = is_compiled ? schedule_moved_from(era->schedule, due_time_ms) : 0;
    if (original_ms != 0)
        say_moved_from(e, original_ms, verdict);
}

static enum status judge_dropped(struct explain_context *e, struct era *era, int64_t due_time_ms,
                                 const struct dropped_range *range, struct verdict *verdict)
{
    enum reason ignored;
    verdict_judge_reason(verdict, EXPLAIN_DROPPED, range->reason);
    say_if_moved_here(e, era, due_time_ms, verdict);
    if (range->reason == REASON_RESTORED)
        return say_restore_of_due_time(e, due_time_ms, range, verdict);
    bool is_filtered = range->reason == REASON_PAUSED || range->reason == REASON_CALENDAR;
    return is_filtered ? say_filter(e, era, due_time_ms, &ignored, verdict) : STATUS_OK;
}

static enum status judge_future(struct explain_context *e, struct era *era, int64_t due_time_ms,
                                struct verdict *verdict)
{
    struct verdict filter = {.reason = NULL};
    enum reason reason;
    buffer_init(&filter.detail, EXPLAIN_DETAIL_MAX);
    enum status status = say_filter(e, era, due_time_ms, &reason, &filter);
    verdict_judge_reason(verdict, EXPLAIN_FUTURE, reason);
    if (reason == REASON_NONE)
        verdict_say(verdict, "The job is due then.");
    else if (filter.detail.size > 0)
        verdict_say(verdict, "%s", filter.detail.data);
    say_if_moved_here(e, era, due_time_ms, verdict);
    buffer_deinit(&filter.detail);
    return status;
}

/* --- times at which the job is not due --- */

static void say_who(struct verdict *verdict, const struct explain_context *e, const struct era *era)
{
    static const char *const causes[DISABLED_COUNT] = {
        [DISABLED_ENDED] = "The schedule has no later time",
        [DISABLED_MAX_RUNS] = "The job has had as many runs as max_runs allows",
        [DISABLED_FAILURES] = "Too many runs in a row failed (disable_on_failure)",
        [DISABLED_QUARANTINED] = "Runs of the job crashed its executor",
        [DISABLED_RETIRED] = "No host had the watched line"};
    char text[VERDICT_WHEN_SIZE];
    if (era->disabled_reason == DISABLED_QUARANTINED) {
        verdict_say(verdict, "%s; it was quarantined at %s.", causes[era->disabled_reason],
                    verdict_when(e, era->disabled_ms, text));
        quarantine_explain_job(e->timetable.view, e->timetable.job.serial, &verdict->detail);
    } else if (causes[era->disabled_reason] != NULL)
        verdict_say(verdict, "%s; the job disabled itself at %s.", causes[era->disabled_reason],
                    verdict_when(e, era->disabled_ms, text));
    else if (era->disabled_reason == DISABLED_NONE)
        verdict_say(verdict, "The job was disabled since %s at the latest.", verdict_when(e, era->from_ms, text));
    else
        verdict_say(verdict, "%s disabled the job at %s.", era->updated_by[0] != '\0' ? era->updated_by : "Somebody",
                    verdict_when(e, era->disabled_ms != 0 ? era->disabled_ms : era->from_ms, text));
}

static void say_schedule(struct verdict *verdict, const struct era *era, int64_t at_ms)
{
    static const char *const excluded[] = {
        [ABSENT_MANUAL] = "The job has no schedule (@manually).",
        [ABSENT_AFTER] = "The job has no run or known due time then. It counts from the end of its last run (@after).",
        [ABSENT_INTERVAL] = "This time does not fall on the interval of the schedule.",
        [ABSENT_MONTH] = "The schedule leaves out this month.",
        [ABSENT_DAY] = "The schedule leaves out this day.",
        [ABSENT_HOUR] = "The schedule leaves out this hour.",
        [ABSENT_MINUTE] = "The schedule leaves out this minute.",
        [ABSENT_SECOND] = "The schedule leaves out this second.",
        [ABSENT_CLOCK] = "The clock shows this time twice, and dst_overlap chooses the other one.",
    };
    enum schedule_absence absence = schedule_absence(era->schedule, at_ms);
    verdict_judge(verdict, EXPLAIN_NOT_A_DUE_TIME,
                  not_due_name(absence == ABSENT_CLOCK ? NOT_DUE_CLOCK_CHANGE : NOT_DUE_SCHEDULE));
    verdict_say(verdict, "%s", excluded[absence]);
}

static bool is_disabled(const struct era *era, int64_t at_ms)
{
    return !era->is_enabled && (era->disabled_ms == 0 || at_ms >= era->disabled_ms);
}

/* False: none of these is the reason, and `era` is compiled. */
static bool say_absence(struct explain_context *e, struct era *era, int64_t at_ms, struct verdict *verdict)
{
    char text[VERDICT_WHEN_SIZE];
    struct error problem;
    if (at_ms < e->timetable.job.created_ms) {
        verdict_judge(verdict, EXPLAIN_NOT_A_DUE_TIME, not_due_name(NOT_DUE_NOT_CREATED));
        verdict_say(verdict, "The job was created at %s.", verdict_when(e, e->timetable.job.created_ms, text));
    } else if (era == NULL) {
        verdict_judge(verdict, EXPLAIN_UNKNOWN, NULL);
        verdict_say(verdict, "The version of the job that was in force then is no longer stored.");
    } else if (is_disabled(era, at_ms)) {
        verdict_judge(verdict, EXPLAIN_NOT_A_DUE_TIME, not_due_name(NOT_DUE_DISABLED));
        say_who(verdict, e, era);
    } else if (era_compile(&e->timetable, era, &problem) != STATUS_OK) {
        verdict_judge(verdict, EXPLAIN_UNKNOWN, NULL);
        verdict_say(verdict, "This node cannot read the schedule: %s.", problem.message);
    } else if (era->start_ms > 0 && at_ms < era->start_ms) {
        verdict_judge(verdict, EXPLAIN_NOT_A_DUE_TIME, not_due_name(NOT_DUE_START_AT));
        verdict_say(verdict, "The job starts at %s (start_at).", verdict_when(e, era->start_ms, text));
    } else if (era->end_ms > 0 && at_ms >= era->end_ms) {
        verdict_judge(verdict, EXPLAIN_NOT_A_DUE_TIME, not_due_name(NOT_DUE_END_AT));
        verdict_say(verdict, "The job ended at %s (end_at).", verdict_when(e, era->end_ms, text));
    } else if (json_get(json_get(era->document, "ping"), "every")) {
        verdict_judge(verdict, EXPLAIN_NOT_A_DUE_TIME, not_due_name(NOT_DUE_SCHEDULE));
        verdict_say(verdict,
                    "The history has no run for this time. The job is due when no ping has come for ping.every.");
    } else {
        return false;
    }
    return true;
}

/* False: `on_excluded` has moved no time of that minute. */
static bool say_moved_away(const struct explain_context *e, const struct era *era, int64_t at_ms,
                           struct verdict *verdict)
{
    enum { MINUTE_MS = 60 * 1000 };
    int64_t original_ms, due_time_ms;
    const int64_t until_ms = at_ms % MINUTE_MS == 0 ? at_ms + MINUTE_MS : at_ms + 1;
    if (!schedule_find_move(era->schedule, at_ms, until_ms, &original_ms, &due_time_ms))
        return false;

    char text[VERDICT_WHEN_SIZE];
    const char *calendar = era_calendars_refuse(era->moved_by, original_ms);
    verdict_judge(verdict, EXPLAIN_NOT_A_DUE_TIME, not_due_name(NOT_DUE_SCHEDULE));
    if (due_time_ms == 0)
        verdict_say(verdict, "This due time was already decided on an earlier day, before a calendar was edited.");
    else if (calendar == NULL)
        verdict_say(verdict, "This due time has moved to %s, by a calendar that was edited since (on_excluded).",
                    verdict_when(e, due_time_ms, text));
    else
        verdict_say(verdict, "The calendar \"%s\" excludes this due time, so it has moved to %s (on_excluded).",
                    calendar, verdict_when(e, due_time_ms, text));

    if (era->end_ms > 0 && due_time_ms >= era->end_ms)
        verdict_say(verdict, "The job has ended by then (end_at), so it gets no run.");
    else if (due_time_ms != 0 && due_time_ms < era->start_ms)
        verdict_say(verdict, "The job has not started by then (start_at), so it gets no run.");
    return true;
}

/* False: no missing business day is reported in that minute. */
static bool say_missing_day(const struct era *era, int64_t at_ms, struct verdict *verdict)
{
    enum { MINUTE_MS = 60 * 1000 };
    int64_t ignored = 0;
    if (!schedule_find_missing_day(era->schedule, at_ms - 1, at_ms + MINUTE_MS - 1, &ignored))
        return false;

    verdict_judge(verdict, EXPLAIN_NOT_A_DUE_TIME, not_due_name(NOT_DUE_SCHEDULE));
    verdict_say(verdict, "%s", reason_sentence(REASON_NO_BUSINESS_DAY));
    return true;
}

void explain_no_due_time(struct explain_context *e, int64_t at_ms, struct verdict *verdict)
{
    struct era *era = timetable_era(&e->timetable, at_ms);
    if (say_absence(e, era, at_ms, verdict) || say_moved_away(e, era, at_ms, verdict))
        return;
    if (say_missing_day(era, at_ms, verdict))
        return;
    if (e->timetable.spec.rules.depends_count == 0 || !schedule_is_manual(era->schedule)) {
        say_schedule(verdict, era, at_ms);
        return;
    }
    verdict_judge(verdict, EXPLAIN_NOT_A_DUE_TIME, not_due_name(NOT_DUE_SCHEDULE));
    verdict_say(verdict, "The job runs after other jobs (depends_on), and none of them was due then.");
}

enum status explain_left_out(struct explain_context *e, int64_t at_ms, struct verdict *verdict, bool *ret)
{
    struct era *era = timetable_era(&e->timetable, at_ms);
    struct era_calendars calendars;
    *ret = say_absence(e, era, at_ms, verdict);
    enum status status = *ret ? STATUS_OK : era_calendars_open(&e->timetable, era, &calendars, e->err);
    if (status != STATUS_OK || *ret)
        return status;
    const char *name = era_calendars_refuse(&calendars, at_ms);
    *ret = name != NULL;
    if (*ret) {
        verdict_judge_reason(verdict, at_ms > e->now_ms ? EXPLAIN_FUTURE : EXPLAIN_DROPPED, REASON_CALENDAR);
        verdict_say(verdict, "Calendar: \"%s\".", name);
    }
    era_calendars_close(&calendars);
    return STATUS_OK;
}

enum status explain_due_time(struct explain_context *e, int64_t due_time_ms, struct verdict *verdict)
{
    struct era *era = timetable_era(&e->timetable, due_time_ms);
    struct dropped_range range;
    enum status status = find_range(e, due_time_ms, &range);
    if (status != STATUS_OK)
        return status;
    status = due_time_ms <= e->now_ms ? explain_reports(e, due_time_ms, range.count > 0, verdict) : STATUS_NOT_FOUND;
    if (status != STATUS_NOT_FOUND)
        return status;
    if (range.count > 0)
        return judge_dropped(e, era, due_time_ms, &range, verdict);
    if (due_time_ms > e->now_ms)
        return judge_future(e, era, due_time_ms, verdict);
    if (due_time_ms > e->timetable.marks.mark_ms)
        return judge_undecided(e, verdict);
    verdict_judge(verdict, EXPLAIN_UNKNOWN, NULL);
    verdict_say(verdict, "The job was due, but retention has deleted its run (storage.execution_retention and "
                         "storage.executions_per_job).");
    return STATUS_OK;
}

void explain_gap(struct explain_context *e, int64_t gap_end_ms, struct verdict *verdict)
{
    char text[VERDICT_WHEN_SIZE];
    int64_t next_ms;
    bool is_due_then = timetable_after(&e->timetable, gap_end_ms - 1, &next_ms) && next_ms == gap_end_ms;
    verdict_judge(verdict, EXPLAIN_NOT_A_DUE_TIME, not_due_name(NOT_DUE_CLOCK_CHANGE));
    verdict_say(verdict, "The clock skipped this time: it jumped forward at %s%s.", verdict_when(e, gap_end_ms, text),
                is_due_then ? ", when the job is due instead" : "");
}
