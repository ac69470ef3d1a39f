#include "node/runner/reattach.h"

#include <stdio.h>
#include <string.h>

#include <chronos/ext/draft/reattach.h>

#include "lib/base/codec.h"
#include "lib/base/logging.h"
#include "node/runner/runner_internal.h"
#include "node/runner/values.h"
#include "node/runner/variables.h"
#include "state/runs/leases.h"

enum { ANSWER_MS = 10 * 1000, ROW_MAX = CHRONOS_REATTACH_DATA_MAX + 256 };

/* A row of the table `kept`: u8 format, u32 version of the data, string executor, blob data. */
enum { KEPT_FORMAT = 1 };
struct kept_run {
    struct id execution;
    uint32_t attempt, version;
    char executor[EXECUTOR_TEXT_SIZE];
    struct bytes data;
};

/* --- keeping --- */

int32_t reattach_keep(struct dispatcher *dispatcher, uint64_t token, uint32_t version, struct bytes data)
{
    const struct dispatcher_config *config = dispatcher_config(dispatcher);
    struct id execution;
    uint32_t number;
    struct buffer row;
    if (data.size > CHRONOS_REATTACH_DATA_MAX)
        return CHRONOS_TOOBIG;
    if (!attempts_note_kept(config->attempts, dispatcher, token, &execution, &number))
        return CHRONOS_NOTFOUND;
    buffer_init(&row, ROW_MAX);
    put_u8(&row, KEPT_FORMAT);
    put_u32(&row, version);
    put_string(&row, config->component->id);
    put_blob(&row, data.data, data.size);
    struct local_key key = local_key(&execution, number);
    if (row.failed == STATUS_OK)
        local_writer_put_kept(config->keep_arg, &key, buffer_bytes(&row));
    int32_t code = row.failed == STATUS_OK ? CHRONOS_OK : CHRONOS_NOMEM;
    buffer_deinit(&row);
    return code;
}

static bool read_row(const struct local_key *key, struct bytes row, struct kept_run *ret)
{
    struct reader r = reader_of(row.data, row.size);
    bool is_known = take_u8(&r) == KEPT_FORMAT;
    memcpy(ret->execution.bytes, key->bytes, sizeof ret->execution.bytes);
    ret->attempt = 0;
    for (size_t i = sizeof ret->execution.bytes; i < sizeof key->bytes; i++) /* big-endian */
        ret->attempt = ret->attempt << 8 | key->bytes[i];
    ret->version = take_u32(&r);
    take_string(&r, ret->executor, sizeof ret->executor);
    ret->data = take_blob(&r);
    return reader_done(&r) && is_known;
}

/* --- asking the plugins --- */

struct asking {
    struct runner *runner;
    struct state_view view;
    uint64_t session; /* the last one of this node; 0: none */
    uint32_t asked, discarded;
};

/* False: the run is not wanted after all. */
static bool ask(struct asking *asking, struct instance *instance, const struct open_run *open,
                const struct kept_run *kept)
{
    struct runner *runner = asking->runner;
    const struct state *state = cluster_state(runner->cluster);
    struct attempt *attempt;
    struct error err;
    if (attempts_add(&runner->attempts, open, &attempt, &err) != STATUS_OK)
        return false;
    runner->active++;
    attempt->is_found = attempt->is_kept = true;
    attempt->found_session = open->session;
    attempt->found_started_ms = open->attempt_started_ms;
    attempt->found_version = kept->version;
    attempt->dispatcher = instance->dispatcher;
    buffer_init(&attempt->found, CHRONOS_REATTACH_DATA_MAX);
    buffer_append(&attempt->found, kept->data.data, kept->data.size);
    enum status status = job_cache_get(&runner->jobs, state, open->serial, attempt->job_version, &attempt->job, &err);
    if (status == STATUS_OK)
        status = variables_take(state, buffer_bytes(&attempt->job->variables),
                                (struct bytes){attempt->overrides, attempt->overrides_size},
                                open->extras.approval.inputs, true, &attempt->variables, &err);
    if (status == STATUS_OK)
        status = values_take(runner, attempt->job, open, &attempt->values, &attempt->inputs, &err);
    if (status == STATUS_OK)
        status = attempt_find_team(runner, attempt, &err);
    if (status == STATUS_OK && attempt->found.failed == STATUS_OK) {
        attempt->timeout_ms = attempt->job->timeout_ms;
        attempt->outlives_lease = attempt->job->outlives_lease;
        attempt->lease_extra_ms = open->extras.lease.extra_ms;
        attempt->in_dispatcher = true;
        if (dispatcher_start(instance->dispatcher, attempt))
            return true;
    }
    attempt_drop(runner, attempt);
    return false;
}

static bool is_wanted(struct asking *asking, const struct kept_run *kept, struct open_run *ret)
{
    struct error ignored; /* the run counts as lost */
    return asking->session != 0 && state_get_open(&asking->view, &kept->execution, ret, &ignored) == STATUS_OK &&
           ret->attempt == kept->attempt && ret->session == asking->session && ret->cancel == REASON_NONE &&
           strcmp(ret->node, asking->runner->node_id) == 0 &&
           (ret->phase == PHASE_ASSIGNED || ret->phase == PHASE_RUNNING);
}

static bool take_row(void *arg, const struct local_key *key, struct bytes row)
{
    static struct open_run open;
    struct asking *asking = arg;
    struct runner *runner = asking->runner;
    struct kept_run kept;
    struct instance *instance = read_row(key, row, &kept) ? instance_find(runner, kept.executor) : NULL;
    bool can_reattach = instance != NULL && dispatcher_reattach(instance->dispatcher) != NULL;
    if (can_reattach && is_wanted(asking, &kept, &open) && instance_takes_runs(instance) &&
        ask(asking, instance, &open, &kept)) {
        asking->asked++;
        return true;
    }
    if (can_reattach)
        dispatcher_discard(instance->dispatcher, kept.version, kept.data);
    asking->discarded++;
    buffer_append(&runner->reports.outbox_keys, key->bytes, sizeof key->bytes);
    return true;
}

void reattach_begin(struct runner *runner)
{
    struct asking asking = {.runner = runner};
    struct node_row node;
    struct error err;
    enum status status = state_view_begin(cluster_state(runner->cluster), &asking.view, &err);
    if (status == STATUS_OK) {
        if (state_get_node(&asking.view, runner->node_id, &node, &err) == STATUS_OK)
            asking.session = node.session;
        status = local_read_kept(runner->local, take_row, &asking, &err);
        state_view_end(&asking.view);
    }
    if (status != STATUS_OK)
        LOG_ERROR("runs that may have survived the restart cannot be read; they count as lost", LOG_ERROR_FIELD(&err));
    local_writer_delete_outbox(runner->writer, &runner->reports.outbox_keys);
    runner->reattaching.is_pending |= asking.asked > 0;
    if (asking.asked > 0)
        runner->covered_until_ms = 0; /* that lease is of the new session */
    runner->reattaching.until_ms = runner_now_ms(runner) + ANSWER_MS;
    if (asking.asked + asking.discarded > 0)
        LOG_INFO("looking for runs that survived the restart", LOG_U64("wanted", asking.asked),
                 LOG_U64("discarded", asking.discarded));
    if (asking.asked > 0)
        instances_watch(runner);
}

void reattach_missing(struct runner *runner, struct attempt *attempt)
{
    struct local_key key = local_key(&attempt->execution, attempt->number);
    LOG_WARN("a run did not survive the restart: it counts as lost", LOG_STRING("job", attempt->job_name),
             LOG_U64("attempt", attempt->number));
    buffer_append(&runner->reports.outbox_keys, key.bytes, sizeof key.bytes);
    local_writer_delete_outbox(runner->writer, &runner->reports.outbox_keys);
    attempt_drop(runner, attempt);
}

/* --- the new session --- */

bool reattach_can_carry(const struct attempt *attempt)
{
    const bool has_begun = attempt->phase == ATTEMPT_RUNNING || attempt->phase == ATTEMPT_FINISHED;
    return has_begun && !attempt->is_deferred && attempt->detaching == NULL;
}

static bool outlasts_session(const struct attempt *attempt)
{
    return attempt->is_supervised || attempt->is_bound || attempt_is_command(attempt);
}

void reattach_carry(struct runner *runner)
{
    for (uint32_t i = 0; i < runner->attempts.capacity; i++) {
        struct attempt *attempt = runner->attempts.slots[i];
        if (attempt == NULL || !outlasts_session(attempt))
            continue;

        attempt->is_carried = reattach_can_carry(attempt);
        runner->reattaching.is_pending |= attempt->is_carried;
    }
}

static bool is_named(const struct attempt *attempt)
{
    return attempt != NULL && (attempt->is_found || attempt->is_carried);
}

bool reattach_is_ready(const struct runner *runner)
{
    /* A report of the old session would be void if it came after the NODE_UP, and would not be sent again. */
    if (runner->reattaching.is_pending && reports_in_flight(runner))
        return false;
    if (!runner->reattaching.is_pending || runner_now_ms(runner) >= runner->reattaching.until_ms)
        return true;
    for (uint32_t i = 0; i < runner->attempts.capacity; i++) {
        const struct attempt *attempt = runner->attempts.slots[i];
        if (attempt != NULL && attempt->is_found && attempt->phase == ATTEMPT_QUEUED)
            return false;
    }
    return true;
}

void reattach_name(const struct runner *runner, struct buffer *command)
{
    struct buffer runs;
    if (!runner->reattaching.is_pending)
        return;
    buffer_init(&runs, ENTRY_SIZE_MAX / 2);
    for (uint32_t i = 0; i < runner->attempts.capacity; i++) {
        const struct attempt *attempt = runner->attempts.slots[i];
        if (!is_named(attempt) || attempt->phase == ATTEMPT_QUEUED || attempt->phase == ATTEMPT_GONE)
            continue;
        buffer_append(&runs, attempt->execution.bytes, sizeof attempt->execution.bytes);
        put_u32(&runs, attempt->number);
    }
    if (runs.size > 0 && runs.failed == STATUS_OK)
        command_add_field(command, COMMAND_FIELD_FOUND, buffer_bytes(&runs));
    buffer_deinit(&runs);
}

/* The leader can have closed an attempt before it saw the new session. */
static void give_up_others(struct runner *runner)
{
    struct state_view view;
    struct open_run run;
    struct error err;
    if (state_view_begin(cluster_state(runner->cluster), &view, &err) != STATUS_OK) {
        LOG_ERROR("the runs of this node cannot be read", LOG_ERROR_FIELD(&err));
        return;
    }
    for (uint32_t i = 0; i < runner->attempts.capacity; i++) {
        struct attempt *attempt = runner->attempts.slots[i];
        if (!is_named(attempt))
            continue;
        attempt->report.session = runner->session;
        if (attempt->phase > ATTEMPT_RUNNING)
            continue;
        if (state_get_open(&view, &attempt->execution, &run, &err) != STATUS_OK || run.session != runner->session ||
            run.attempt != attempt->number)
            attempt_disown(runner, attempt);
        else if (run.extras.lease.standing == LEASE_REINSTATED && !attempt->outlives_lease)
            attempt_cancel(runner, attempt, REASON_NODE_LOSS);
    }
    state_view_end(&view);
}

void reattach_node(struct runner *runner, const struct node_row *node)
{
    if (!runner->reattaching.is_pending || node->session != runner->session || strcmp(node->name, runner->node_id) != 0)
        return;
    runner->reattaching.is_pending = false;
    give_up_others(runner);
    lease_cover_attempts(runner);
    attempts_wake(&runner->attempts); /* the loop sends the reports that waited */
}

struct attempt *reattach_find(struct runner *runner, const struct open_run *run)
{
    struct attempt *attempt = runner->reattaching.is_pending && strcmp(run->node, runner->node_id) == 0
                                  ? attempts_find(&runner->attempts, &run->execution, run->attempt)
                                  : NULL;
    if (attempt == NULL || attempt->is_carried)
        return attempt;
    return attempt->is_found && attempt->found_session == run->session ? attempt : NULL;
}
