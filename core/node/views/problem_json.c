/* A problem in the API. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/clock.h"
#include "model/scope.h"
#include "node/views/home_advice.h"
#include "node/views/host_runs.h"
#include "node/views/last_error.h"
#include "node/views/line_group.h"
#include "node/views/private_params.h"
#include "node/views/run_in_front.h"
#include "node/views/problems.h"
#include "state/deadlines/outlook.h"
#include "state/health/outages.h"
#include "state/hosts/old_agent.h"
#include "state/hosts/read.h"
#include "state/level.h"
#include "state/preflight/changes.h"
#include "state/problems/system.h"
#include "state/runs/waiting_retry.h"
#include "state/hosts/rollout.h"
#include "state/rounds/correction.h"
#include "state/rounds/inheritance.h"
#include "state/rounds/values.h"
#include "state/runs/ended.h"
#include "state/sets/items.h"
#include "state/tables.h"
#include "lib/base/messages/released.h"
#include "node/views/delivery.h"
#include "node/views/retry/advice.h"
#include "node/views/retry/late_success.h"
#include "node/views/retry/due_times.h"
#include "node/views/retry/missing_work.h"
#include "node/views/retry/suspect_edit.h"

enum { BLOCKS_SHOWN_MAX = 100, TEXT_MAX = 8192 };

struct writing {
    const struct health_reader *reader;
    struct state_view *view;
    const struct problem_owner *owner;
    const struct problem *problem;
    const struct problem_part *part;
    char id[ID_TEXT_SIZE], run[ID_TEXT_SIZE];
    struct json_writer *w;
    struct error *err;
};

static void write_id(struct json_writer *w, const char *key, const char *prefix, const struct id *id)
{
    char text[ID_TEXT_SIZE];
    id_format(prefix, id, text);
    json_member_string(w, key, id_is_zero(id) ? NULL : text);
}

/* The stored text of a deadline names no other step, because a reader may not see that job. */
static void name_late_step(const struct writing *p, char cause[HEALTH_REASON_SIZE])
{
    const struct deadline_key key = {p->problem->first_round, p->problem->key.serial};
    struct error ignored; /* the name is left out */
    struct outlook_reader reader = {.view = p->view, .err = &ignored, .now_ms = p->reader->now_ms};
    struct outlook outlook;
    struct job_spec spec;
    char *step = released_find_late_step(cause);
    if (step != NULL && !outlook_of_steps(&reader, &key, true, &outlook) && outlook.culprit != 0 &&
        scope_has_job(p->view, outlook.culprit, p->reader->scope) &&
        !state_get_spec(p->view, outlook.culprit, &spec, &ignored))
        (void)snprintf(step, HEALTH_REASON_SIZE - (size_t)(step - cause), ", and %s %s", spec.name,
                       outlook_cause(&outlook));
}

/* "": each host lacks a time, or the job has none. */
static const char *hosts_of(const struct problem *problem)
{
    return problem->key.kind == PROBLEM_WORK && problem->whole_ms != 0 ? "" : problem->hosts;
}

static struct param_reader param_reader_of(const struct writing *p)
{
    return (struct param_reader){p->view, p->reader->scope, p->problem->key.serial};
}

/* Adds to the cause of lost hosts that the nodes refuse the agent of one of those that the problem names. */
static void name_refused_agent(const struct writing *p, char cause[HEALTH_REASON_SIZE])
{
    for (const char *at = p->problem->hosts; *at != '\0'; at += strspn(at, ", ")) {
        char name[HOST_NAME_TEXT_SIZE];
        const size_t size = strcspn(at, ",");
        (void)snprintf(name, sizeof name, "%.*s", (int)size, at);
        at += size;

        struct host_row host;
        struct error ignored; /* the cause stays as it is */
        const enum status status = state_find_host(p->view, name, &host, &ignored);
        if (status != STATUS_OK || !agent_version_is_refused(host.facts.version))
            continue;

        const size_t used = strlen(cause);
        (void)snprintf(cause + used, HEALTH_REASON_SIZE - used,
                       "; the agent of %s has version %.16s, but the cluster needs " OLDEST_AGENT_VERSION
                       " or later, so upgrade chronos-agent there",
                       name, host.facts.version);
        return;
    }
}

static void write_subject(const struct writing *p)
{
    const struct problem *problem = p->problem;
    char about[PROBLEM_ABOUT_SIZE], cause[HEALTH_REASON_SIZE];
    struct buffer subject;
    buffer_init(&subject, TEXT_MAX);
    problem_about(problem, p->part->due_ms, !p->owner->is_notifier, about);
    private_params_cut_list(param_reader_of(p), about);
    if (p->owner->is_notifier)
        buffer_append_string(&subject, "notifier ");
    if (!problem_serial_is_job(problem->key.serial))
        problem_subject(problem->hosts, about, "", &subject);
    else
        problem_subject(p->owner->name, about, hosts_of(problem), &subject);
    json_member_string(p->w, "subject",
                       subject.failed == STATUS_OK && subject.size > 0 ? subject.data : p->owner->name);
    buffer_deinit(&subject);
    problem_cause(p->view, p->owner, problem, cause);
    private_params_cut_text(param_reader_of(p), cause);
    if (problem->key.kind == PROBLEM_DEADLINE)
        name_late_step(p, cause);
    if (problem->key.kind == PROBLEM_HOSTS_LOST)
        name_refused_agent(p, cause);
    json_member_string(p->w, "cause", cause);
}

/* Only if the count and the reason are the whole cause. */
static void write_missed_runs(const struct writing *p)
{
    const bool is_miss = p->problem->key.kind == PROBLEM_WORK && p->part == &p->problem->missed;
    const bool names_machines = p->problem->nodes[0] != '\0' || p->problem->hosts[0] != '\0';
    const bool has_only_reason = p->part->reason != REASON_NONE && p->part->error[0] == '\0' && !names_machines;
    char outage[OUTAGE_TEXT_SIZE];
    if (!is_miss || !has_only_reason ||
        outage_explains_miss(p->view, (enum reason)p->part->reason, p->part->due_ms, outage))
        return;

    json_key(p->w, "missed_runs");
    json_object_begin(p->w);
    json_member_int(p->w, "count", p->part->count);
    json_member_string(p->w, "reason", reason_name((enum reason)p->part->reason));
    json_object_end(p->w);
}

static void write_hosts(const struct writing *p)
{
    json_key(p->w, "hosts");
    json_array_begin(p->w);
    for (const char *at = hosts_of(p->problem); *at != '\0' && strcmp(at, "...") != 0; at += strspn(at, ", ")) {
        const size_t size = strcspn(at, ",");
        json_string_bytes(p->w, at, size);
        at += size;
    }
    json_array_end(p->w);
    json_member_int(p->w, "host_count", hosts_of(p->problem) == p->problem->hosts ? p->problem->host_count : 0);
    node_list_json(p->w, "nodes", p->problem->nodes);
}

static enum status write_blocked(const struct writing *p, uint64_t serial)
{
    struct job_spec spec;
    if (!scope_has_job(p->view, serial, p->reader->scope))
        return STATUS_OK;
    const enum status status = state_get_spec(p->view, serial, &spec, p->err);
    if (status == STATUS_OK)
        json_string(p->w, spec.name);
    return or_absent(status);
}

/* A backfill gives the steps that it blocks no problems, so the round of its newest time names them. */
static enum status write_blocked_steps(const struct writing *p, uint32_t left)
{
    const struct problem_key *key = &p->problem->key;
    struct rows rows = rows_of(p->view, KEY(&steps_table, &p->part->round), p->err);
    struct step_row step;
    enum status status = STATUS_OK;
    while (status == STATUS_OK && left > 0 && rows_next(&rows, &step)) {
        const uint64_t serial = key_number(&rows.key, 1);
        bool is_listed = false;
        if (step.end.reason != REASON_PARENT || step.end.is_planned || (uint64_t)step.end.culprit != key->serial)
            continue;
        left--;
        status = row_exists(p->view, KEY(&blocked_jobs_table, key->serial, key->values, serial), &is_listed, p->err);
        if (status == STATUS_OK && !is_listed)
            status = write_blocked(p, serial);
    }
    return rows_end(&rows, status);
}

/* Reads the problem's round. NOT_FOUND: it is no item. */
static enum status find_item(const struct writing *p, struct round_row *ret)
{
    if (id_is_zero(&p->part->round))
        return STATUS_NOT_FOUND;
    TRY(state_get_round(p->view, &p->part->round, ret, p->err));
    return round_is_item(ret) ? STATUS_OK : STATUS_NOT_FOUND;
}

/* Whether the items block this step of their parent round. If it has run since, its job may still be blocked. */
static enum status is_blocked_by_items(const struct writing *p, const struct round_row *item, uint64_t serial,
                                       const struct step_row *step, bool *ret)
{
    if (step->end.reason == REASON_PARENT && !step->end.is_planned && step->end.culprit != 0) {
        struct step_row culprit;
        const enum status status =
            state_get_step(p->view, &item->parent, (uint64_t)step->end.culprit, &culprit, p->err);
        *ret = status == STATUS_OK && culprit.fan_out == item->first;
        return or_absent(status);
    }

    struct values_row params;
    TRY(row_get_or_zeros(p->view, KEY(&round_params_table, &item->parent, serial), &params, p->err));
    const uint64_t values = step_work_values(step, params.list);
    return row_exists(p->view, KEY(&blocked_jobs_table, p->problem->key.serial, values, serial), ret, p->err);
}

/* An item also blocks the steps that gather it. They have other values, so only the parent round names them. */
static enum status write_blocked_gathers(const struct writing *p)
{
    struct round_row item;
    enum status status = find_item(p, &item);
    if (status)
        return or_absent(status);

    struct step_row step;
    struct rows rows = rows_of(p->view, KEY(&steps_table, &item.parent), p->err);
    for (uint32_t left = BLOCKS_SHOWN_MAX; status == STATUS_OK && left > 0 && rows_next(&rows, &step);) {
        const uint64_t serial = key_number(&rows.key, 1);
        bool is_blocked = false;
        if (step.fan_out == 0)
            status = is_blocked_by_items(p, &item, serial, &step, &is_blocked);
        if (status == STATUS_OK && is_blocked) {
            left--;
            status = write_blocked(p, serial);
        }
    }
    return rows_end(&rows, status);
}

static enum status write_blocks(const struct writing *p)
{
    const struct problem_key *key = &p->problem->key;
    struct rows rows = rows_of(p->view, KEY(&blocked_jobs_table, key->serial, key->values), p->err);
    const bool may_block = key->kind <= PROBLEM_TIMES && key->variant == 0;
    uint32_t left = may_block ? BLOCKS_SHOWN_MAX : 0;
    enum status status = STATUS_OK;
    json_key(p->w, "blocks");
    json_array_begin(p->w);
    for (; left > 0 && status == STATUS_OK && rows_next_key(&rows); left--)
        status = write_blocked(p, key_number(&rows.key, 2));
    if (status == STATUS_OK && key->kind == PROBLEM_TIMES)
        status = write_blocked_steps(p, left);
    if (status == STATUS_OK && may_block)
        status = write_blocked_gathers(p);
    json_array_end(p->w);
    return rows_end(&rows, status);
}

static void write_distinct(struct json_writer *w, struct bytes params)
{
    json_key(w, "params");
    json_object_begin(w);
    for (struct value value = {.name = NULL}; values_next(params, &value);) {
        if (!value.is_distinct)
            continue;
        json_key(w, value.name);
        if (value.kind == VALUE_JSON)
            json_raw(w, value.text, strlen(value.text));
        else
            json_string(w, value.text);
    }
    json_object_end(w);
}

/* They may be those of the round's first job. */
static void write_params(const struct writing *p, struct bytes params)
{
    struct params_split split;
    struct buffer visible;
    struct error ignored; /* the subject has the values, too */
    const enum status status = params_split_init(&split, p->view, p->problem->key.serial, 0, params, &ignored);
    buffer_init(&visible, ENTRY_SIZE_MAX);
    if (!status)
        visible_params_append(param_reader_of(p), buffer_bytes(&split.kept), &visible);
    write_distinct(p->w, buffer_bytes(&visible));
    buffer_deinit(&visible);
    params_split_deinit(&split);
}

/* Looks for the problem's values in `each` of this job. The due times that a job above has missed have no round, so
 * only that job knows their values. */
static bool find_set(const struct writing *p, uint64_t serial, struct value_set *ret)
{
    struct job_spec spec;
    struct error ignored;
    if (serial == 0 || state_get_spec(p->view, serial, &spec, &ignored) != STATUS_OK)
        return false;
    return sets_find(spec.rules.sets, p->problem->key.values, ret);
}

/* For a problem whose newest time has no ended run of its own, or one with corrected values. Empty if they are gone:
 * the subject has the values, too. */
static struct bytes find_first_params(const struct writing *p)
{
    const struct problem_key *key = &p->problem->key;
    struct execution_row run;
    struct error ignored;
    if (state_get_execution(p->view, &p->problem->first_execution, &run, &ignored) == STATUS_OK)
        return run.params;
    struct open_run open;
    if (state_get_open(p->view, &p->problem->first_execution, &open, &ignored) == STATUS_OK)
        return open.extras.params;

    struct value_set set;
    if (find_set(p, key->serial, &set) || find_set(p, (uint64_t)p->problem->blocked.culprit, &set))
        return set.values;
    struct round round;
    struct bytes params;
    const bool has_round = !state_find_round(p->view, &p->part->round, &round, &ignored) &&
                           !state_get_step_params(p->view, &round, (uint64_t)round.row.first, &params, &ignored);
    return has_round && values_key(params) == key->values ? params : (struct bytes){NULL, 0};
}

/* Only the output of a failure explains it. That of a timeout or a loss ends at an arbitrary line. */
static void write_last_error(const struct writing *p, char *output)
{
    struct job_spec spec;
    struct execution_row run;
    struct error ignored; /* these rows have been read before */
    const bool is_work = problem_is_work(p->problem->key.kind) &&
                         state_get_spec(p->view, p->owner->serial, &spec, &ignored) == STATUS_OK;
    const bool has_failed = is_work && state_get_execution(p->view, &p->part->execution, &run, &ignored) == STATUS_OK &&
                            run.status == RUN_FAILED;
    if (!has_failed) {
        json_member_null(p->w, "last_error");
        return;
    }

    const bool is_of_hosts = document_member(run.json, "hosts").size > 0;
    last_error_write(p->w, run.json, spec.executor, is_of_hosts ? output : NULL);
}

/* A call outlives its run, and the limit in bytes deletes any run. */
static enum status write_run(const struct writing *p)
{
    struct execution_row run = {.params = {NULL, 0}};
    char *output = NULL;
    bool is_there = true;
    enum status status = state_get_execution(p->view, &p->part->execution, &run, p->err);
    const bool has_others = (p->problem->key.kind <= PROBLEM_TIMES || status == STATUS_NOT_FOUND) &&
                            values_key(run.params) != p->problem->key.values;
    if (status == STATUS_OK)
        status = ended_text(&run, ENDED_OUTPUT, &output, p->err);
    else if (status == STATUS_NOT_FOUND)
        status = row_exists(p->view, KEY(&open_table, &p->part->execution), &is_there, p->err);
    write_params(p, has_others ? find_first_params(p) : run.params);
    if (status == STATUS_OK && output != NULL && output[0] == '\0') {
        free(output);
        output = NULL;
    }
    if (status == STATUS_OK && output == NULL)
        status = hosts_read_failed_output(p->view, &p->part->execution, &output, p->err);
    const struct bytes lines = text_last_lines(output != NULL ? output : "", MESSAGE_OUTPUT_LINES, MESSAGE_OUTPUT_MAX);
    json_key(p->w, "output");
    json_string_bytes(p->w, lines.size > 0 ? lines.data : "", lines.size);
    write_last_error(p, output);
    free(output);
    json_member_string(p->w, "execution", is_there ? p->run : NULL);
    write_id(p->w, "first_execution", EXECUTION_ID_PREFIX, &p->problem->first_execution);
    write_id(p->w, "round", EXECUTION_ID_PREFIX, &p->part->round);
    TRY(status);

    struct round_row item;
    status = find_item(p, &item);
    if (status)
        return or_absent(status);

    write_id(p->w, "parent_round", EXECUTION_ID_PREFIX, &item.parent);
    struct error ignored; /* the request itself says why not */
    if (state_check_skip(p->view, &(struct round){.id = p->part->round, .row = item}, &ignored) == STATUS_OK)
        json_member_bool(p->w, "can_skip", true);
    return STATUS_OK;
}

/* The job that blocks it is outside of the reader's scope. */
static bool has_hidden_cause(const struct writing *p)
{
    const uint64_t culprit = (uint64_t)p->problem->blocked.culprit;
    return p->problem->troubles == TROUBLE_BLOCKED && culprit != 0 &&
           !scope_has_job(p->view, culprit, p->reader->scope);
}

static enum status write_edit(const struct writing *p)
{
    if (p->problem->key.kind > PROBLEM_TIMES || p->problem->failed.count == 0)
        return STATUS_OK;

    struct job_row job;
    const enum status status =
        suspect_edit_find(p->view, &p->owner->id, id_time_ms(&p->problem->first_execution), &job, p->err);
    if (!status)
        json_member_time(p->w, "edited_at", job.updated_ms);
    return or_absent(status);
}

/* Why only a dismissal or a later success closes this unfinished work. NULL: that is not so. */
static const char *explain_no_retry(const struct writing *p, const struct job_spec *spec)
{
    if (!problem_is_work(p->problem->key.kind) || has_hidden_cause(p))
        return NULL;
    if (p->problem->key.kind == PROBLEM_REST)
        return "this work is only counted; find its runs (run list --status failed), and replay those that you need";
    if (spec->rules.ping_grace_ms > 0)
        return "the job runs elsewhere; its next success closes the problem";
    if (spec->rules.watched)
        return "only its crontab starts a watched line; its next success closes the problem";
    if (p->part->reason == REASON_VALUES_DIFFER)
        return "its parents ran with different values; trigger the parent that lacks the value, or dismiss the problem";
    return NULL;
}

static enum status write_help(const struct writing *p)
{
    char remedy[PROBLEM_REMEDY_SIZE];
    memcpy(remedy, p->problem->remedy, sizeof remedy);

    const enum problem_kind kind = p->problem->key.kind;
    struct job_spec spec = {.serial = 0};
    struct error ignored; /* problem_owner_read has read this row */
    const bool is_job = !p->owner->is_notifier && !state_get_spec(p->view, p->owner->serial, &spec, &ignored);
    const bool is_hidden = has_hidden_cause(p);
    const char *no_retry = is_job ? explain_no_retry(p, &spec) : NULL;
    struct late_success late = {.why_no_retry = NULL};
    if (is_job)
        TRY(late_success_find(p->view, p->problem, &late, p->err));
    if (late.why_no_retry != NULL) {
        no_retry = late.why_no_retry;
        memcpy(remedy, late.command, sizeof remedy);
    }

    _Static_assert(sizeof remedy >= HOME_COMMAND_SIZE, "the advice writes the remedy");
    if (is_job && kind == PROBLEM_HELD)
        TRY(home_advise_held(p->view, &spec, p->w, remedy, p->err));

    enum waiting_retry retry = WAITING_RETRY_NONE;
    if (kind == PROBLEM_SLOW && waiting_retry_judge(p->view, &p->part->execution, &retry, &ignored) != STATUS_OK)
        retry = WAITING_RETRY_NONE;
    const bool awaits_retry = retry == WAITING_RETRY_STARTS || retry == WAITING_RETRY_STARTS_OLD;
    struct id step;
    const bool has_work = problem_has_retry(kind) || awaits_retry;
    const bool can_retry = is_job && has_work && !is_hidden && no_retry == NULL;
    struct retry_advice advice = {.command = ""};
    if (can_retry)
        TRY(retry_advise(p->reader, p->view, p->problem, &advice, p->err));
    else if (is_job && (kind == PROBLEM_SILENT || kind == PROBLEM_DEADLINE))
        TRY(missing_work_advise(p->reader, p->view, p->problem, advice.command, p->err));
    if (advice.refusal.code != STATUS_OK)
        json_member_string(p->w, "retry_refusal", advice.refusal.message);
    if (no_retry != NULL)
        json_member_string(p->w, "retry_refusal", no_retry);
    const char *words = "job get", *operand = p->owner->name;
    char text[ID_TEXT_SIZE + JOB_NAME_TEXT_SIZE + HOST_NAME_TEXT_SIZE], round[ID_TEXT_SIZE], host[HOST_NAME_TEXT_SIZE];
    (void)snprintf(host, sizeof host, "%.*s", (int)strcspn(p->problem->hosts, ","), p->problem->hosts);
    id_format(EXECUTION_ID_PREFIX, &p->part->round, round);
    if (p->owner->is_notifier) {
        words = "notifier test";
    } else if (advice.command[0] != '\0') {
        memcpy(remedy, advice.command, sizeof remedy);
    } else if (kind == PROBLEM_SYSTEM || kind == PROBLEM_HOOK || no_retry != NULL) {
        words = "problem dismiss --comment reviewed";
        operand = p->id;
    } else if (retry != WAITING_RETRY_NONE) {
        words = "run cancel";
        operand = p->run;
    } else if (kind == PROBLEM_SLOW && step_in_front_find(p->view, &p->part->execution, &step, &ignored) == STATUS_OK) {
        words = "run get";
        id_format(EXECUTION_ID_PREFIX, &step, round);
        operand = round;
    } else if (kind == PROBLEM_STOPPED) {
        words = "job enable";
    } else if (problem_is_difference(kind)) {
        words = "host get";
        operand = host;
    } else if (kind == PROBLEM_HOSTS_LOST) {
        words = "host list --status";
        operand = "lost";
    } else if (kind == PROBLEM_HELD && strcmp(p->part->error, STEPS_QUEUE_UP) == 0) {
        words = "run list --status running,pending --job";
    } else if (kind == PROBLEM_HELD && spec.rules.awaited_count > 0) {
        words = "job explain";
    } else if (kind == PROBLEM_HELD) {
        words = spec.rules.hosts.size > 0 ? "host" : "node";
        operand = "list";
    } else if (!id_is_zero(&p->part->round) && !is_hidden && !spec.rules.watched) {
        words = "round get";
        operand = round;
    } else if (!id_is_zero(&p->part->execution)) {
        words = "run get";
        operand = p->run;
    }
    (void)snprintf(text, sizeof text, "chronosctl %s %s", words, operand);
    json_member_string(p->w, "command", remedy[0] != '\0' ? remedy : text);
    json_member_bool(p->w, "can_retry", can_retry);
    if (p->problem->key.kind == PROBLEM_DEADLINE && (p->problem->troubles & TROUBLE_LATE) == 0)
        json_member_bool(p->w, "at_risk", true);
    (void)snprintf(text, sizeof text, "#/problems/%s", p->id);
    json_member_string(p->w, "link", text);
    return STATUS_OK;
}

enum status problem_write_json(const struct health_reader *reader, struct state_view *view,
                               const struct problem_owner *owner, const struct problem *problem, struct json_writer *w,
                               struct error *err)
{
    struct problem merged = *problem;
    TRY(line_group_merge(view, reader->scope, &merged, err));
    problem = &merged;

    const enum health_state health = problem_health(problem), switched = owner->switched.state;
    const bool is_job = problem_serial_is_job(owner->serial) && !owner->is_notifier;
    enum job_event event;
    struct writing p = {reader, view, owner, problem, problem_shown_part(problem, &event), "", "", w, err};
    id_format(PROBLEM_ID_PREFIX, &problem->id, p.id);
    id_format(EXECUTION_ID_PREFIX, &p.part->execution, p.run);
    json_object_begin(w);
    json_member_string(w, "id", p.id);
    if (problem->key.kind == PROBLEM_SYSTEM)
        json_member_string(w, "kind", system_kind_name(system_kind_of(owner->serial)));
    else
        json_member_string(w, "kind", owner->is_notifier ? "notifier" : problem_kind_name(problem->key.kind));
    if (owner->is_notifier)
        json_member_string(w, "notifier", owner->name);
    json_member_string(w, "health", health != HEALTH_OK ? health_name(health) : NULL);
    write_id(w, "job_id", JOB_ID_PREFIX, is_job ? &owner->id : &(struct id){{0}});
    json_member_string(w, "job_name", is_job ? owner->name : NULL);
    json_member_string(w, "job_state", switched != HEALTH_OK ? health_name(switched) : NULL);
    write_subject(&p);
    write_missed_runs(&p);
    json_member_time(w, "since", problem->since_ms);
    json_member_time(w, "opened_at", id_time_ms(&problem->id));
    json_member_time(w, "scheduled_time", problem_newest_ms(problem));
    json_member_int(w, "count", problem->count);
    write_hosts(&p);
    enum status status = write_run(&p);
    if (status == STATUS_OK)
        status = failure_write_changes(p.view, &p.part->execution, &problem->first_execution, FEATURE_LEVEL, w, p.err);
    if (status == STATUS_OK)
        status = write_blocks(&p);
    if (status == STATUS_OK)
        status = delivery_write_of_problem(reader, view, problem, w, err);
    if (status == STATUS_OK && problem->key.kind == PROBLEM_TIMES)
        status = problem_write_times(view, problem, w, err);
    if (status == STATUS_OK)
        status = write_edit(&p);
    if (status == STATUS_OK)
        status = write_help(&p);
    json_object_end(w);
    return status;
}
