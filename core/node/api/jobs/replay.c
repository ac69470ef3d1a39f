#include "node/api/jobs/replay.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "node/views/run_json.h"
#include "model/hosts.h"
#include "node/job/masks.h"
#include "node/job/version.h"
#include "model/tags.h"
#include "state/restore/strays.h"
#include "state/hosts/read.h"
#include "state/rounds/read.h"
#include "exec/attempt/params.h"
#include "state/calls/calls.h"
#include "state/sets/items.h"

enum { NEWER_RUNS_MAX = 1000, REPLAY_DEPTH_MAX = 16 }; /* that the search for an earlier replay reads */

/* A replay would leave the call failed, so that somebody would send it once more. */
static enum status read_call(struct state_view *view, const cJSON *run, struct job_replay *ret, struct error *err)
{
    const char *id = json_get_string(run, "idempotency_key");
    const char *key = json_get_string(json_get(run, "call"), "key");
    if (id == NULL || !id_parse(CALL_ID_PREFIX, id, strlen(id), &ret->call))
        return STATUS_OK;
    struct call call = {.id = ret->call};
    ret->cause.no_dependents = true;
    (void)snprintf(call.key, sizeof call.key, "%s", key != NULL ? key : "");
    const enum status status = state_find_failed_call(view, ret->serial, &call, err);
    if (status != STATUS_OK)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    return error_set(err, STATUS_CONFLICT, "the call \"%s\" of this run has failed; use chronosctl call retry",
                     call.key);
}

static enum status read_answer(struct state_view *view, const struct execution_row *row, struct job_replay *ret,
                               struct error *err)
{
    cJSON *json = NULL;
    enum status status = json_parse(row->json.data, row->json.size, &json, err);
    if (status != STATUS_OK)
        return error_wrap(err, "a stored run");
    const cJSON *version = json_get(json, "job_version");
    const cJSON *node = json_get(json, "node_id");
    ret->old_version = ret->cause.job_version = cJSON_IsNumber(version) ? (uint32_t)version->valuedouble : 0;
    if (cJSON_IsString(node))
        (void)snprintf(ret->node, sizeof ret->node, "%s", node->valuestring);
    status = read_call(view, json, ret, err);
    cJSON_Delete(json);
    return status;
}

static enum status read_run(struct state_view *view, const struct id *run, struct buffer *overrides,
                            struct job_replay *ret, struct error *err)
{
    static struct open_run open;
    struct execution_row row;
    enum status status = state_get_open(view, run, &open, err);
    if (status == STATUS_OK)
        return error_set(err, STATUS_CONFLICT, "the run has not ended yet");
    if (status == STATUS_NOT_FOUND)
        status = state_get_execution(view, run, &row, err);
    if (status == STATUS_NOT_FOUND)
        return execution_missing(run, err);
    if (status != STATUS_OK)
        return status;
    if (row.trigger == TRIGGER_NOTIFICATION)
        return error_set(err, STATUS_CONFLICT, "a notification cannot be replayed");
    if (stray_check_values(&row, err) != STATUS_OK)
        return err->code;
    ret->serial = row.serial;
    ret->has_succeeded = row.status == RUN_SUCCESS;
    ret->cause.scheduled_ms = row.scheduled_ms;
    ret->round = id_is_zero(&row.round) ? *run : row.round;
    buffer_clear(overrides);
    buffer_append(overrides, row.overrides.data, row.overrides.size);
    buffer_init(&ret->params, ENTRY_SIZE_MAX);
    buffer_append(&ret->params, row.params.data, row.params.size);
    ret->cause.params = buffer_bytes(&ret->params);
    buffer_init(&ret->only_hosts, ENTRY_SIZE_MAX);
    buffer_append(&ret->only_hosts, row.only_hosts.data, row.only_hosts.size);
    ret->cause.only_hosts = buffer_bytes(&ret->only_hosts);
    if (overrides->failed || ret->params.failed || ret->only_hosts.failed)
        return error_no_memory(err);
    return read_answer(view, &row, ret, err);
}

static enum status read_job(struct state_view *view, struct job_replay *ret, struct error *err)
{
    struct job_spec spec;
    struct job_row row;
    enum status status = state_get_spec(view, ret->serial, &spec, err);
    if (status == STATUS_NOT_FOUND)
        return error_set(err, STATUS_CONFLICT, "the job of this run was deleted");
    if (status != STATUS_OK)
        return status;
    if (spec.rules.ping_grace_ms > 0)
        return error_set(err, STATUS_CONFLICT, "the job runs elsewhere, so Chronos cannot run it again");
    ret->job = spec.id;
    ret->placement = spec.placement;
    ret->is_on_all_hosts = spec.rules.on_all_hosts != 0;
    ret->present_version = spec.version;
    memcpy(ret->job_name, spec.name, sizeof ret->job_name);
    status = state_get_job(view, &ret->job, &row, err);
    return status == STATUS_OK ? json_parse(row.document.data, row.document.size, &ret->present, err) : status;
}

static enum status read_version(struct state_view *view, struct job_replay *ret, struct error *err)
{
    struct job_row job;
    enum status status = state_get_version(view, ret->serial, ret->cause.job_version, &job, err);
    if (status == STATUS_NOT_FOUND)
        return error_set(err, STATUS_CONFLICT, "the run had version %u of the job, which retention has deleted",
                         ret->cause.job_version);
    if (status != STATUS_OK)
        return status;
    struct bytes executor = document_executor(job.document);
    if (executor.size < sizeof ret->cause.executor)
        memcpy(ret->cause.executor, executor.data, executor.size);
    return json_parse(job.document.data, job.document.size, &ret->document, err);
}

enum status job_replay_read(struct state_view *view, const struct id *run, bool uses_present, struct buffer *overrides,
                            struct job_replay *ret, struct error *err)
{
    *ret = (struct job_replay){.run = *run, .cause = {.trigger = TRIGGER_REPLAY}};
    enum status status = read_run(view, run, overrides, ret, err);
    if (status == STATUS_OK)
        status = read_job(view, ret, err);
    if (uses_present)
        ret->cause.job_version = ret->present_version;
    if (status == STATUS_OK)
        status = read_version(view, ret, err);
    if (status == STATUS_OK && overrides->size > 0)
        status = or_absent(job_version_read(view, ret->serial, ret->old_version, &ret->earlier, err));
    if (status == STATUS_OK && job_has_hosts(ret->document) != job_has_hosts(ret->present))
        status = error_set(err, STATUS_CONFLICT,
                           "the job has moved between nodes and hosts since this run; trigger it instead");
    if (status != STATUS_OK)
        job_replay_deinit(ret);
    return status;
}

/* `newer` repeats the failed hosts of `run`, or of such a replay, and has done work or may still do it. */
static bool has_repeated(struct state_view *view, const struct id *newer, const struct id *run)
{
    struct rollout_row row;
    struct error ignored; /* retention may have deleted it */
    if (state_get_rollout(view, newer, &row, &ignored) != STATUS_OK || (row.has_ended && row.counts[RUN_SUCCESS] == 0))
        return false;
    for (int depth = 0; depth < REPLAY_DEPTH_MAX && !id_is_zero(&row.failed_of); depth++) {
        const struct id parent = row.failed_of;
        if (id_compare(&parent, run) == 0)
            return true;
        if (state_get_rollout(view, &parent, &row, &ignored) != STATUS_OK)
            break;
    }
    return false;
}

/* A second replay of the same failed hosts would do their work twice. */
static enum status check_not_repeated(struct state_view *view, const struct id *run, uint64_t serial, struct error *err)
{
    static struct open_run open; /* large; only the loop comes here */
    struct execution_row ended;
    struct job_marks marks;
    char text[ID_TEXT_SIZE];
    enum status status = state_get_marks(view, serial, &marks, err);
    struct id at = status == STATUS_OK ? marks.newest : *run;
    for (int i = 0; i < NEWER_RUNS_MAX && status == STATUS_OK && !id_is_zero(&at) && id_compare(&at, run) != 0; i++) {
        if (has_repeated(view, &at, run)) {
            id_format(EXECUTION_ID_PREFIX, &at, text);
            return error_set(err, STATUS_CONFLICT,
                             "the run %s has already repeated these hosts; if some failed again, replay that run",
                             text);
        }
        if ((status = state_get_open(view, &at, &open, err)) == STATUS_OK)
            at = open.previous;
        else if (status == STATUS_NOT_FOUND && (status = state_get_execution(view, &at, &ended, err)) == STATUS_OK)
            at = ended.previous;
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status job_replay_keep_failed(struct state_view *view, const struct id *run, struct job_replay *replay,
                                   struct error *err)
{
    struct rollout_row rollout;
    const enum status status = state_get_rollout(view, run, &rollout, err);
    if (status != STATUS_OK && status != STATUS_NOT_FOUND)
        return status;
    if (status == STATUS_NOT_FOUND || (rollout_failed(&rollout) + rollout.counts[RUN_CANCELLED] == 0 &&
                                       !reason_loses_time((enum reason)rollout.skipped_for)))
        return error_set(err, STATUS_CONFLICT, "no host failed in this run, missed it or was cancelled");
    if (!rollout.is_all || !replay->is_on_all_hosts)
        return error_set(err, STATUS_CONFLICT,
                         "only a job with \"all\" in placement can repeat a run on its failed hosts");
    replay->cause.failed_hosts_of = *run;
    return check_not_repeated(view, run, replay->serial, err);
}

static enum status check_step(struct state_view *view, const struct job_replay *replay, bool *ret_is_resumed,
                              struct error *err)
{
    char when[TIME_TEXT_SIZE];
    struct round_row round;
    struct step_row step;
    enum status status = replay->has_succeeded ? STATUS_NOT_FOUND : state_get_round(view, &replay->round, &round, err);
    *ret_is_resumed = status == STATUS_OK && round.resumes > 0;
    if (status != STATUS_OK || (status = state_get_step(view, &replay->round, replay->serial, &step, err)) != STATUS_OK)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;

    bool is_replaced = false;
    TRY(state_item_is_replaced(view, &(struct round){.id = replay->round, .row = round}, &is_replaced, err));
    *ret_is_resumed |= is_replaced; /* its parent was */
    if (is_replaced)
        return error_set(err, STATUS_CONFLICT, "the list of this item was replaced");
    if (*ret_is_resumed && !step_has_result(&step))
        return error_set(err, STATUS_CONFLICT, "a resume is repeating the step of this run");
    if (round.restarts == 0 || step_status(&step) != RUN_SUCCESS)
        return STATUS_OK;
    time_format(step.completed_ms, when);
    return error_set(err, STATUS_CONFLICT, "the step of this run was %s at %s",
                     step.end.reason == REASON_MARKED_DONE ? "marked as done" : "repaired", when);
}

enum status job_replay_check_repair(struct state_view *view, const struct job_replay *replay, bool *ret_is_resumed,
                                    struct error *err)
{
    TRY(check_step(view, replay, ret_is_resumed, err));
    if (replay->has_succeeded || replay->only_hosts.size == 0)
        return STATUS_OK;

    /* The retry of a run on chosen hosts has a round of its own. */
    const enum status status = check_not_repeated(view, &replay->run, replay->serial, err);
    return status == STATUS_CONFLICT ? error_set(err, status, "a retry has already repeated this run") : status;
}

void job_replay_deinit(struct job_replay *replay)
{
    cJSON_Delete(replay->document);
    cJSON_Delete(replay->present);
    cJSON_Delete(replay->earlier);
    buffer_deinit(&replay->params);
    buffer_deinit(&replay->only_hosts);
    replay->document = replay->present = replay->earlier = NULL;
}

void job_replay_preview(const struct job_replay *replay, struct bytes overrides, struct buffer *out)
{
    const cJSON *config = json_get(replay->document, "config");
    cJSON *changes = NULL, *merged = NULL;
    char id[ID_TEXT_SIZE];
    struct error ignored;
    if (overrides.size > 0 && json_parse(overrides.data, overrides.size, &changes, &ignored) == STATUS_OK)
        merged = config_merge(config, changes);
    if (overrides.size > 0 && merged == NULL)
        out->failed = STATUS_NO_MEMORY;
    struct json_writer w = json_writer_on(out);
    id_format(JOB_ID_PREFIX, &replay->job, id);
    json_object_begin(&w);
    json_member_string(&w, "job_id", id);
    json_member_string(&w, "job_name", replay->job_name);
    json_member_int(&w, "job_version", replay->cause.job_version);
    json_member_time(&w, "scheduled_time", replay->cause.scheduled_ms);
    json_member_string(&w, "executor", replay->cause.executor);
    values_write(&w, "params", replay->cause.params);
    if (replay->cause.only_hosts.size > 0)
        texts_write(&w, "only_hosts", replay->cause.only_hosts);
    json_key(&w, "config");
    json_tree(&w, merged != NULL ? merged : config);
    json_object_end(&w);
    cJSON_Delete(changes);
    cJSON_Delete(merged);
}
