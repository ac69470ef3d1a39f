#include "node/runner/copies.h"

#include <assert.h>

#include "exec/attempt/job_copy.h"
#include "lib/base/codec.h"
#include "node/runner/runner_internal.h"
#include "state/hosts/old_agent.h"
#include "state/jobs/business_days.h"
#include "state/resources/rows.h"
#include "state/rows/members.h"
#include "state/scheduler/calendars/moves.h"
#include "state/scheduler/pause_table.h"
#include "state/tables.h"

static_assert((int)COPY_PATH_SIZE == (int)JOB_COPY_PATH_SIZE, "the path fits");

/* --- pauses: the table is loaded for the first copy, and then follows the state --- */

static enum status take_pause(void *table, struct bytes key, struct bytes bytes, struct error *err)
{
    enum resource_kind kind;
    char id[JOB_NAME_TEXT_SIZE];
    struct resource_row row;
    if (!resource_key_read(key, &kind, id) || kind != RESOURCE_PAUSE)
        return STATUS_OK;
    if (bytes.size == 0) {
        pause_table_remove(table, id);
        return STATUS_OK;
    }
    if (row_decode(&resources_table, bytes, &row, err) != STATUS_OK)
        return err->code;
    return pause_table_put(table, id, &row) == STATUS_OK ? STATUS_OK : error_no_memory(err);
}

void runner_pauses_forget(struct runner *runner)
{
    pause_table_unref(runner->pauses);
    runner->pauses = NULL;
}

void runner_pauses_change(struct runner *runner, const struct state_change *change)
{
    struct error ignored; /* the next copy loads them again, and reports the error */
    struct reader r = reader_of(change->row.data, change->row.size);
    const struct bytes before = take_blob(&r), name = {r.at, (size_t)(r.end - r.at)};
    if (runner->pauses != NULL &&
        (change->kind == CHANGE_PAUSED_NAME
             ? pause_table_rename(runner->pauses, before, name)
             : resource_rows_change(change->row, take_pause, runner->pauses, &ignored)) != STATUS_OK)
        runner_pauses_forget(runner);
}

static enum status add_pauses(struct runner *runner, struct state_view *view, uint64_t serial, struct buffer *out,
                              struct error *err)
{
    struct job_label label = {.tags = NULL};
    struct pause_sweep sweep;
    if (runner->pauses == NULL) {
        if ((runner->pauses = pause_table_new()) == NULL)
            return error_no_memory(err);
        if (resource_rows_load(view, RESOURCE_PAUSE, take_pause, runner->pauses, err) != STATUS_OK) {
            runner_pauses_forget(runner);
            return err->code;
        }
    }
    if (pause_table_chooses(runner->pauses, 0))
        state_get_label(view, serial, &label);
    pause_sweep_begin(&sweep, runner->pauses, &label);
    for (int64_t at_ms = 0; at_ms != INT64_MAX && pause_sweep_to(&sweep, at_ms); at_ms = sweep.until_ms)
        job_copy_add_pause(out, sweep.from_ms, sweep.until_ms);
    pause_sweep_end(&sweep);
    return STATUS_OK;
}

/* --- the parts of a copy --- */

struct parts {
    struct job_copy copy;
    struct buffer pauses; /* `copy` borrows from it */
    struct job *job;
    const struct team *team;
};

static void parts_deinit(struct parts *parts)
{
    buffer_deinit(&parts->pauses);
    job_unref(parts->job);
}

/* Deinitialise *ret also after an error. */
static enum status parts_read(struct runner *runner, struct state_view *view, uint64_t serial, struct parts *ret,
                              struct error *err)
{
    struct job_spec *spec = &ret->copy.spec;
    struct job_row row;
    *ret = (struct parts){.job = NULL};
    buffer_init(&ret->pauses, JOB_COPY_MAX);
    enum status status = state_get_spec(view, serial, spec, err);
    if (status != STATUS_OK)
        return status;
    if ((status = add_pauses(runner, view, serial, &ret->pauses, err)) != STATUS_OK)
        return status;
    if (ret->pauses.failed != STATUS_OK)
        return error_no_memory(err);
    if ((status = state_get_job(view, &spec->id, &row, err)) != STATUS_OK ||
        (status = job_cache_get(&runner->jobs, view->state, serial, spec->version, &ret->job, err)) != STATUS_OK)
        return status;
    /* A host with a spread, a slow clock or no link has the last due time still before it. */
    spec->enabled |= row.disabled_reason == DISABLED_ENDED;
    spec->enabled &= !job_runs_once(&spec->rules); /* so no agent decides a due time, whatever its version */
    ret->copy.updated_ms = row.updated_ms;
    ret->copy.pauses = buffer_bytes(&ret->pauses);
    return runner_find_team(runner, ret->job, &ret->team, err);
}

/* --- stamps --- */

static uint64_t mix(uint64_t hash, int64_t number)
{
    uint8_t bytes[8];
    store_le64(bytes, (uint64_t)number);
    return hash64(hash, bytes, sizeof bytes);
}

/* With the time, because a restore lets version numbers repeat. */
static enum status mix_resources(struct state_view *view, enum resource_kind kind, struct bytes names, uint64_t *hash,
                                 struct error *err)
{
    for (const char *name = NULL; (name = texts_next(names, name)) != NULL;) {
        struct resource_row row = {.version = 0};
        enum status status = state_get_resource(view, kind, name, &row, err);
        if (status != STATUS_OK && status != STATUS_NOT_FOUND)
            return status;
        *hash = mix(mix(*hash, row.version), row.updated_ms);
    }
    return STATUS_OK;
}

static uint64_t hash_parts(const struct parts *parts)
{
    const struct job_copy *copy = &parts->copy;
    uint64_t hash = mix(mix(mix(copy->spec.version, copy->updated_ms), copy->spec.enabled), copy->spec.anchor_ms);
    if (copy->pauses.size > 0)
        hash = hash64(hash, copy->pauses.data, copy->pauses.size);
    if (parts->team != NULL) {
        hash = hash64(hash, parts->team->name, strlen(parts->team->name));
        hash = hash64(hash, parts->team->user, strlen(parts->team->user));
    }
    return hash;
}

enum status runner_job_stamp(struct runner *runner, struct state_view *view, uint64_t serial, uint64_t *ret,
                             struct error *err)
{
    struct parts parts;
    const struct job_rules *rules = &parts.copy.spec.rules;
    enum status status = parts_read(runner, view, serial, &parts, err);
    uint64_t hash = hash_parts(&parts);
    if (status == STATUS_OK)
        status = mix_resources(view, RESOURCE_CALENDAR, rules->exclude, &hash, err);
    if (status == STATUS_OK)
        status = mix_resources(view, RESOURCE_CALENDAR, rules->only, &hash, err);
    if (status == STATUS_OK)
        status = mix_resources(view, RESOURCE_VARIABLE, buffer_bytes(&parts.job->variables), &hash, err);
    if (status == STATUS_OK)
        *ret = hash;
    parts_deinit(&parts);
    return status;
}

bool runner_change_touches_stamps(const struct state_change *change)
{
    enum resource_kind kind;
    char name[JOB_NAME_TEXT_SIZE];
    if (change->kind != CHANGE_RESOURCE)
        return change->kind == CHANGE_PAUSED_NAME;
    struct reader r = reader_of(change->row.data, change->row.size);
    return resource_key_read(take_blob(&r), &kind, name) &&
           (kind == RESOURCE_CALENDAR || kind == RESOURCE_VARIABLE || kind == RESOURCE_PAUSE || kind == RESOURCE_TEAM);
}

uint64_t copy_stamp(uint64_t job_stamp, int64_t epoch, bool is_host_drained)
{
    return (mix(mix(job_stamp, epoch), is_host_drained) >> 1) | 1; /* the state has it as a positive i64 */
}

/* --- copies --- */

static enum status add_calendars(struct state_view *view, struct bytes names, bool is_only, struct buffer *out,
                                 struct error *err)
{
    for (const char *name = NULL; (name = texts_next(names, name)) != NULL;) {
        struct resource_row row;
        enum status status = state_get_resource(view, RESOURCE_CALENDAR, name, &row, err);
        if (status != STATUS_OK)
            return status != STATUS_NOT_FOUND ? status
                                              : error_set(err, STATUS_INVALID, "the calendar %s is missing", name);
        job_copy_add_calendar(out, is_only, row.document);
    }
    return STATUS_OK;
}

static enum status check_variables(const struct runner *runner, struct bytes variables, struct error *err)
{
    for (const char *name = NULL, *value = NULL; (name = texts_next(variables, value)) != NULL;)
        if (*(value = texts_next(variables, name)) == ASSIGNED_UNREADABLE)
            return error_set(err, STATUS_INVALID, "node %s cannot read the variable %s: %s", runner->config.node_id,
                             name, value + 1);
    return STATUS_OK;
}

/* Refuses a job whose due times the agent would compute differently from the cluster. */
static enum status check_agent(const struct job_spec *spec, const char *version, struct error *err)
{
    const char *field;
    const char *feature = job_timing_unknown_to_agent(spec, version, &field);
    if (feature == NULL)
        return STATUS_OK;
    return error_set(err, STATUS_INVALID, "the agent has version %s, which does not know %s; upgrade it", version,
                     feature);
}

static void address_copy(struct job_copy *copy, const struct copy_recipient *recipient)
{
    const struct job_rules *rules = &copy->spec.rules;
    const struct copy_row *row = recipient->row;
    copy->stamp = recipient->stamp;
    copy->start_after_ms = recipient->start_after_ms;
    copy->is_draining = recipient->is_drained;
    copy->assignment.is_on_all = rules->on_all_hosts != 0;
    if (rules->on_all_hosts && rules->spread_ms > 0) /* as in state/hosts/apply/select.c */
        copy->spread_offset_ms =
            (int64_t)(hash64(row->host, &copy->spec.id, sizeof copy->spec.id) % (uint64_t)rules->spread_ms);
    if (rules->cron_entry.size == 0)
        return;
    copy->cron_entry = (struct bytes){rules->cron_entry.data, rules->cron_entry.size - 1};
    const bool has_digest = memcmp(row->source.digest, (const uint8_t[HOST_DIGEST_SIZE]){0}, HOST_DIGEST_SIZE) != 0;
    if (row->stage == COPY_PENDING && has_digest) /* the digest is the order to adopt */
        copy->cron_digest = (struct bytes){row->source.digest, sizeof row->source.digest};
    memcpy(copy->cron_path, row->source.path, sizeof copy->cron_path);
}

static enum status encode_copy(struct state_view *view, struct job_copy *copy, struct buffer *out, struct error *err)
{
    struct buffer calendars;
    struct job_row row;
    buffer_init(&calendars, JOB_COPY_MAX);
    enum status status = add_calendars(view, copy->spec.rules.exclude, false, &calendars, err);
    if (status == STATUS_OK)
        status = add_calendars(view, copy->spec.rules.only, true, &calendars, err);
    if (status == STATUS_OK && (status = state_get_job(view, &copy->spec.id, &row, err)) == STATUS_OK) {
        copy->calendars = buffer_bytes(&calendars);
        copy->document = row.document;
        job_copy_encode(copy, out);
        if ((status = calendars.failed != STATUS_OK ? calendars.failed : out->failed) != STATUS_OK)
            status = error_set(err, status, "the job with its calendars and variables must fit into 1 MiB");
    }
    buffer_deinit(&calendars);
    return status;
}

enum status runner_job_copy(struct runner *runner, struct state_view *view, uint64_t serial,
                            const struct copy_recipient *recipient, struct buffer *out, struct error *err)
{
    struct parts parts;
    struct job_copy *copy = &parts.copy;
    struct buffer memory = {0};
    buffer_init(out, RUN_ASSIGNMENT_MAX); /* so a link that is not congested has room for it */
    enum status status = parts_read(runner, view, serial, &parts, err);
    if (status == STATUS_OK)
        status = check_agent(&copy->spec, recipient->agent_version, err);
    if (status == STATUS_OK) {
        struct open_run run = {.serial = serial, .job = copy->spec.id, .job_version = copy->spec.version};
        memcpy(run.job_name, copy->spec.name, sizeof run.job_name);
        const bool is_for_old_agent = agent_version_is_before_0_10(recipient->agent_version);
        status = runner_assignment(runner, &run, 1, is_for_old_agent, &copy->assignment, &memory, err);
    }
    if (status == STATUS_OK)
        status = check_variables(runner, copy->assignment.variables, err);
    if (status == STATUS_OK && spec_has_moves(&copy->spec)) {
        struct job_tally tally = {.runs = 0};
        status = state_get_tally(view, serial, &tally, err);
        copy->moves = tally.moves;
    }
    if (status == STATUS_OK) {
        copy->misfire_threshold_ms = runner->config.misfire_threshold_ms;
        address_copy(copy, recipient);
        status = encode_copy(view, copy, out, err);
    }
    runner_assignment_deinit(&memory);
    parts_deinit(&parts);
    return status;
}

int64_t runner_moved_from(struct runner *runner, const struct id *job, int64_t due_ms)
{
    struct scheduler *scheduler = runner->config.scheduler;
    return scheduler != NULL ? scheduler_moved_from(scheduler, job, due_ms) : 0;
}
