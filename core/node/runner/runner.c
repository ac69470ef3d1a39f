#include "node/runner/boot/hold.h"
#include "node/runner/check_here.h"
#include "node/runner/consent/consent.h"
#include "node/runner/node_sandbox.h"
#include "node/runner/runner_internal.h"

#include <assert.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/logging.h"
#include "lib/plugin/call.h"
#include "lib/plugin/program.h"
#include "lib/plugin/thread.h"
#include "exec/attempt/params.h"
#include "exec/supervisor/protocol.h"
#include "state/runs/leases.h"

int64_t runner_now_ms(const struct runner *runner)
{
    return clock_read_monotonic_ms(runner->config.clock);
}

/* --- changes from dispatchers and plugins --- */

static void take_news(struct runner *runner, struct attempt *attempt)
{
    struct attempt_times times = attempts_times(&runner->attempts, attempt);
    bool has_returned = times.start_returned && attempt->in_dispatcher;
    if (attempt->is_supervised && runner->stage >= RUNNER_FLUSHING)
        return; /* the node's next process gets the result again */
    if (has_returned && times.is_given_back && attempt->phase == ATTEMPT_QUEUED && attempt->is_found) {
        reattach_missing(runner, attempt);
        return;
    }
    if (has_returned && times.is_given_back && attempt->phase == ATTEMPT_QUEUED)
        attempt_give_back(runner, attempt, REASON_EXECUTOR_FAILED);
    else if (has_returned && attempt->is_supervised && !times.completed)
        supervised_start(runner, attempt);
    else if (has_returned)
        attempt_started(runner, attempt);
    deferred_follow(runner, attempt, &times);
    if (attempt->detaching != NULL && !times.completed)
        detach_follow(runner, attempt);
    const enum reason given_back = times.completed ? deferred_given_back_for(attempt, &times) : REASON_NONE;
    if (given_back != REASON_NONE)
        attempt_give_back(runner, attempt, given_back);
    else if (times.completed && attempt->phase <= ATTEMPT_RUNNING)
        attempt_completed(runner, attempt);
    attempts_reap(&runner->attempts, attempt);
}

static void wake_loop(void *async)
{
    (void)uv_async_send(async); /* fails only on a closed handle, and attempts_stop_posting comes before that */
}

static void on_wakeup(uv_async_t *async)
{
    struct runner *runner = async->data;
    struct attempt *attempt;
    while ((attempt = attempts_take_posted(&runner->attempts)) != NULL)
        take_news(runner, attempt);
    if (runner->wants_walk && runner->stage < RUNNER_FLUSHING) {
        runner->wants_walk = false;
        starts_walk(runner);
    }
    local_writer_tell_stored(runner->writer);
    instances_check(runner);
    announce(runner); /* it may have waited for surviving runs */
    reports_flush(runner);
    drain_step(runner);
}

/* --- callbacks of the cluster --- */

static void on_changes(void *arg, const struct state_changes *changes, struct state_position applied)
{
    struct runner *runner = arg;
    (void)applied;
    if (runner->stage >= RUNNER_FLUSHING)
        return;
    starts_apply(runner, changes);
    detach_follow_state(runner, changes);
    runner_follow_keys(runner);
    if (runner->reports.refused)
        attempts_wake(&runner->attempts); /* the cluster works again: send the reports */
}

static void on_lead(void *arg, bool leading)
{
    struct runner *runner = arg;
    if (!leading || runner->stage >= RUNNER_FLUSHING)
        return;
    if (runner->replay.stage == REPLAY_WAITING)
        runner->replay.stage = REPLAY_RUNNING;
    replay_go_on(runner);
    reports_flush(runner);
}

static uint64_t on_session(void *arg, bool *ret_is_announced)
{
    const struct runner *runner = arg;
    *ret_is_announced = runner->session == runner->announced_session;
    return runner->session;
}

struct runner_ops runner_ops(struct runner *runner)
{
    return (struct runner_ops){.changes = on_changes,
                               .lead = on_lead,
                               .session = on_session,
                               .lease = lease_granted,
                               .session_over = lease_session_over,
                               .reload = starts_reload,
                               .arg = runner};
}

static void open_supervisors(struct runner *runner)
{
    struct state_view view;
    struct error err;
    if (state_view_begin(cluster_state(runner->cluster), &view, &err) != STATUS_OK) {
        LOG_ERROR("the runs of this node cannot be read", LOG_ERROR_FIELD(&err));
        return;
    }
    supervisors_open(runner, &view);
    state_view_end(&view);
}

void runner_attach(struct runner *runner, struct cluster *cluster)
{
    runner->cluster = cluster;
    runner->session = runner_draw_session(runner);
    if (runner->config.supervises_commands)
        open_supervisors(runner);
    output_retention_begin(runner);
    boot_hold_begin(runner);
}

/* --- creation and end --- */

static enum status make_handles(struct runner *runner, struct error *err)
{
    uv_loop_t *loop = runner->config.loop;
    struct runner_handles *handles = calloc(1, sizeof *handles);
    if (handles == NULL)
        return error_no_memory(err);
    uv_handle_t *all[] = {
        (uv_handle_t *)&handles->wakeup, (uv_handle_t *)&handles->deadlines, (uv_handle_t *)&handles->retry,
        (uv_handle_t *)&handles->watch,  (uv_handle_t *)&handles->drain,     (uv_handle_t *)&handles->lease,
        (uv_handle_t *)&handles->starts, (uv_handle_t *)&handles->reports,   (uv_handle_t *)&handles->outbox,
        (uv_handle_t *)&handles->sweep,  (uv_handle_t *)&handles->postponed, (uv_handle_t *)&handles->boot};
    int failed = uv_async_init(loop, &handles->wakeup, on_wakeup);
    if (failed != 0) {
        free(handles);
        return error_set(err, STATUS_IO, "the event loop takes no more handles: %s", uv_strerror(failed));
    }
    (void)uv_timer_init(loop, &handles->deadlines); /* these cannot fail */
    (void)uv_timer_init(loop, &handles->retry);
    (void)uv_timer_init(loop, &handles->watch);
    (void)uv_timer_init(loop, &handles->sweep);
    (void)uv_timer_init(loop, &handles->drain);
    (void)uv_timer_init(loop, &handles->lease);
    (void)uv_timer_init(loop, &handles->starts);
    (void)uv_timer_init(loop, &handles->reports);
    (void)uv_timer_init(loop, &handles->outbox);
    (void)uv_timer_init(loop, &handles->boot);
    (void)uv_idle_init(loop, &handles->postponed);
    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
        all[i]->data = runner;
        uv_unref(all[i]); /* these handles must not keep the loop running */
    }
    runner->handles = handles;
    return STATUS_OK;
}

static void on_writer_stopped(void *arg)
{
    struct runner *runner = arg;
    atomic_store(&runner->writer_stopped, true);
    attempts_wake(&runner->attempts);
}

static void on_writer_stored(void *arg)
{
    struct runner *runner = arg;
    attempts_wake(&runner->attempts);
}

static enum status open_local(struct runner *runner, struct error *err)
{
    const struct runner_config *config = &runner->config;
    enum status status = local_store_open(config->backend, config->backend_options, config->clock, config->data_dir,
                                          &runner->local, err);
    if (status != STATUS_OK)
        return status;
    struct local_writer_config writer = {.local = runner->local,
                                         .clock = config->clock,
                                         .output_retention_ms = config->output_retention_ms,
                                         .keeps_newest = config->keeps_newest_output,
                                         .space = output_space_of(config),
                                         .stopped = on_writer_stopped,
                                         .stored = on_writer_stored,
                                         .stopped_arg = runner};
    return local_writer_start(&writer, &runner->writer, err);
}

static bool promises(const struct dispatcher *dispatcher, const char *extension)
{
    const struct plugin_component *component = dispatcher_component(dispatcher);
    return component->get_extension != NULL &&
           component->get_extension(dispatcher_instance(dispatcher)->self, extension) != NULL;
}

static enum status add_instance(struct runner *runner, const struct runner_config *config,
                                const struct plugin_component *component, const cJSON *options, struct error *err)
{
    const struct dispatcher_config made = {.component = component,
                                           .options = options,
                                           .clock = config->clock,
                                           .node_id = runner->node_id,
                                           .public_url = config->public_url,
                                           .output_limit = (uint64_t)config->captured_output_bytes,
                                           .grace_ms = config->grace_ms,
                                           .trace_sample_rate = config->trace_sample_rate,
                                           .keys = config->keys,
                                           .attempts = &runner->attempts,
                                           .keep = reattach_keep,
                                           .keep_arg = runner->writer,
                                           .write_order = start_order_write};
    if (strlen(component->id) >= EXECUTOR_TEXT_SIZE || instance_find(runner, component->id) != NULL)
        return error_set(err, STATUS_INVALID, "executor \"%.64s\" has too long a name or is given twice",
                         component->id);

    struct instance *instance = &runner->instances[runner->instance_count];
    TRY(dispatcher_new(&made, &instance->dispatcher, err));
    instance->validates_quickly = promises(instance->dispatcher, CHRONOS_QUICK_VALIDATE);
    /* Its process may begin to work before the loop looks at it: that must be a change. */
    instance->is_down = dispatcher_is_down(instance->dispatcher);
    runner->instance_count++;
    return STATUS_OK;
}

static_assert((int)PROGRAM_WORD_SIZE <= (int)EXECUTOR_TEXT_SIZE, "the id of a program fits into a node's row");

static enum status make_instances(struct runner *runner, const struct runner_config *config, struct error *err)
{
    if (config->executor_count > NODE_EXECUTORS_MAX)
        return error_set(err, STATUS_INVALID, "%u executors are loaded; a node has at most %d", config->executor_count,
                         NODE_EXECUTORS_MAX);
    runner->instances = calloc(config->executor_count + 1, sizeof *runner->instances);
    if (runner->instances == NULL)
        return error_no_memory(err);

    for (uint32_t i = 0; i < config->executor_count; i++) {
        const cJSON *options = config->executor_options != NULL ? config->executor_options[i] : NULL;
        const struct program *program = program_of(config->executors[i]);
        if (program == NULL) {
            TRY(add_instance(runner, config, config->executors[i], options, err));
            continue;
        }

        if (instance_of_shell(runner) == NULL) {
            TRY(add_instance(runner, config, program->hidden_shell, NULL, err));
            runner->instances[runner->instance_count - 1].is_for_programs = true;
        }
        TRY(dispatcher_add_program(instance_of_shell(runner)->dispatcher, program, options, err));
    }
    return STATUS_OK;
}

/* See sessions_share_machine. */
uint64_t runner_draw_session(const struct runner *runner)
{
    struct cluster_status cluster;
    cluster_status_get(runner->cluster, &cluster);

    uint64_t drawn = 0;
    while (drawn == 0) {
        random_bytes_secure(&drawn, sizeof drawn);
        drawn &= (UINT64_C(1) << SESSION_RANDOM_BITS) - 1;
    }
    return cluster.raft_id << SESSION_RANDOM_BITS | drawn;
}

static enum status copy_config(struct runner *runner, const struct runner_config *config, struct error *err)
{
    if (strlen(config->node_id) >= sizeof runner->node_id)
        return error_set(err, STATUS_INVALID, "the node id is longer than %d bytes", NODE_NAME_MAX);
    if (config->replicated_output_bytes > REPLICATED_OUTPUT_MAX || config->captured_output_bytes < 0 ||
        config->captured_output_bytes > CAPTURED_OUTPUT_MAX || config->grace_ms < 0 ||
        config->tag_count > NODE_TAGS_MAX)
        return error_set(err, STATUS_INVALID, "the limits of output, the grace or the tags are out of range");
    runner->config = *config;
    runner->config.executors = NULL; /* borrowed only for runner_new */
    runner->config.executor_options = NULL;
    memcpy(runner->node_id, config->node_id, strlen(config->node_id) + 1);
    return STATUS_OK;
}

enum status runner_new(const struct runner_config *config, struct runner **ret, struct error *err)
{
    static const uint64_t late_bounds_us[] = {1000,   2000,   5000,   10000,   25000,   50000,
                                              100000, 250000, 500000, 1000000, 5000000, HISTOGRAM_END};
    struct runner *runner = calloc(1, sizeof *runner);
    if (runner == NULL)
        return error_no_memory(err);
    runner->questions = (struct runner_questions){runner_health, runner_detaches, runner_find_obstacles};
    enum status status = copy_config(runner, config, err);
    if (status == STATUS_OK)
        status = make_handles(runner, err);
    if (status != STATUS_OK) {
        free(runner);
        return status;
    }
    runner->loop_thread = pthread_self();
    runner->start_late.bounds_us = late_bounds_us;
    runner->has_lease = config->lease_ms == 0;
    runner->write_off_ms = WRITE_OFF_MS;
    runner->wedged_ms = WEDGED_MS;
    runner->commit_wait_ms = COMMIT_WAIT_MS;
    runner->start_report_ms = START_REPORT_MS;
    runner->budget.limit_bytes = CAPTURED_TOTAL_MAX;
    attempts_init(&runner->attempts, config->clock, &runner->budget, (size_t)config->captured_output_bytes,
                  config->replicated_output_bytes, wake_loop, &runner->handles->wakeup);
    host_outputs_init(&runner->host_outputs);
    map_init(&runner->output_uses);
    job_cache_init(&runner->jobs);
    runner->sandbox = node_sandbox_new(runner, config);
    heap_init(&runner->deadlines);
    start_reports_init(&runner->start_reports);
    status = reports_init(&runner->reports, err);
    runner->replay.window = calloc(REPORTS_PER_COMMAND, sizeof *runner->replay.window);
    if (status == STATUS_OK && runner->replay.window == NULL)
        status = error_no_memory(err);
    if (status == STATUS_OK)
        status = open_local(runner, err);
    if (status == STATUS_OK)
        status = make_instances(runner, config, err);
    if (status == STATUS_OK)
        status = consent_open(runner, config, err);
    if (status != STATUS_OK) {
        runner_free(runner);
        return status;
    }
    *ret = runner;
    return STATUS_OK;
}

/* Frees references to jobs that attempts still have if runner_drain was not called. */
static void drop_jobs(struct runner *runner)
{
    for (uint32_t i = 0; i < runner->attempts.capacity; i++)
        if (runner->attempts.slots[i] != NULL)
            job_unref(runner->attempts.slots[i]->job);
}

void runner_free(struct runner *runner)
{
    bool all_ended = true;
    if (runner == NULL)
        return;
    assert(runner->stage == RUNNER_OPEN || runner->stage == RUNNER_DRAINED);
    for (uint32_t i = 0; i < runner->instance_count; i++)
        all_ended &= dispatcher_free(runner->instances[i].dispatcher);
    local_writer_free(runner->writer);
    output_retention_end(runner);
    local_store_close(runner->local);
    runner->writer = NULL;
    runner->local = NULL;
    if (runner->handles != NULL)
        runner_close_handles(runner, NULL, NULL);
    if (!all_ended)
        return; /* a plugin may still call back, so everything that it can reach stays until the process ends */
    heap_deinit(&runner->deadlines);
    postponed_clear(runner);
    drop_jobs(runner);
    host_outputs_deinit(&runner->host_outputs);
    attempts_deinit(&runner->attempts);
    job_cache_deinit(&runner->jobs);
    node_sandbox_free(runner->sandbox);
    teams_deinit(&runner->teams);
    output_shares_deinit(runner);
    runner_pauses_forget(runner);
    reports_deinit(&runner->reports);
    free(runner->replay.window);
    strikes_deinit(&runner->strikes);
    free(runner->instances);
    free(runner);
}

/* --- status --- */

void runner_stats_get(const struct runner *runner, struct runner_stats *ret)
{
    struct runner_stats stats = {.started = runner->started,
                                 .finished = runner->finished,
                                 .start_late = runner->start_late,
                                 .output_bytes = atomic_load(&runner->budget.total_bytes),
                                 .output_dropped_bytes = atomic_load(&runner->budget.dropped_bytes)};
    for (uint32_t i = 0; i < runner->instance_count; i++) {
        stats.queued += dispatcher_look(runner->instances[i].dispatcher).queued;
        stats.wedged_instances += runner->instances[i].wedged;
    }
    stats.queued += deferred_count(runner);
    stats.active = runner->active - stats.queued;
    *ret = stats;
}

bool runner_detaches(const struct runner *runner, const char *executor)
{
    const struct instance *instance = instance_find(runner, executor);
    return instance != NULL && dispatcher_detaches(instance->dispatcher);
}

bool runner_validates_quickly(const struct runner *runner, const char *executor)
{
    const struct instance *instance = instance_find(runner, executor);
    return instance != NULL && instance->validates_quickly;
}

/* Texts that only a run has are empty. */
static struct chronos_run run_to_check(const struct runner *runner, const struct chronos_param *params, uint32_t count,
                                       const char *job_name)
{
    return (struct chronos_run){.struct_size = sizeof(struct chronos_run),
                                .params = params,
                                .n_params = count,
                                .job_name = job_name,
                                .job_id = "",
                                .execution_id = "",
                                .node_id = runner->node_id,
                                .trigger = "",
                                .traceparent = "",
                                .idempotency_key = ""};
}

enum status runner_validate(const struct runner *runner, const char *executor, const struct chronos_param *params,
                            uint32_t count, const char *job_name, struct error *err)
{
    /* The shell executor judges the user of a program, even if this node offers it to no job. */
    const bool is_shell = strcmp(executor, "shell") == 0;
    const struct instance *instance = is_shell ? instance_of_shell(runner) : instance_find(runner, executor);
    if (instance == NULL)
        return error_set(err, STATUS_EXECUTOR_UNKNOWN, "this node has no executor \"%.64s\"", executor);
    const struct plugin_component *component = instance_component(instance, executor);
    if (component->ops.executor.validate == NULL)
        return STATUS_OK;
    const struct chronos_run run = run_to_check(runner, params, count, job_name);
    struct chronos_error from = {.struct_size = sizeof from};
    int64_t began_ms = runner_now_ms(runner);
    plugin_thread = pthread_equal(pthread_self(), runner->loop_thread) ? CHRONOS_THREAD_LOOP : CHRONOS_THREAD_POOL;
    struct plugin_call call = {.component = component, .function = "validate", .job = job_name};
    plugin_call_begin(&call);
    int32_t code = component->ops.executor.validate(dispatcher_instance(instance->dispatcher)->self, &run, &from);
    plugin_call_end(&call);
    int64_t took_ms = runner_now_ms(runner) - began_ms;
    if (took_ms > SLOW_CALL_MS)
        LOG_WARN("slow plugin call", LOG_STRING("executor", executor), LOG_STRING("call", "validate"),
                 LOG_STRING("job", job_name), LOG_STRING("plugin", component->plugin_name), LOG_MS("took", took_ms));
    return plugin_status(code, &from, err);
}

bool runner_refuses_here(const struct runner *runner, const char *executor, const struct plugin_params *params,
                         const char *team, bool may_ask, struct error *err)
{
    enum { TARGET_WAIT_S = 4 }; /* less than a plugin in its own process gets for a call */
    if (!runner_detaches(runner, executor))
        return false;
    const struct instance *instance = instance_find(runner, executor);
    const struct chronos_executor_ops *ops = &dispatcher_component(instance->dispatcher)->ops.executor;
    struct chronos_run run = run_to_check(runner, params->items, params->count, "");
    struct chronos_error from = {.struct_size = sizeof from};
    run.trigger = "check";
    run.team = team;
    run.timeout_ns = may_ask ? TARGET_WAIT_S * UINT64_C(1000000000) : 0;
    plugin_thread = CHRONOS_THREAD_POOL;
    return ops->validate != NULL &&
           plugin_status(ops->validate(dispatcher_instance(instance->dispatcher)->self, &run, &from), &from, err) !=
               STATUS_OK;
}

enum status runner_review(const struct runner *runner, const char *executor, const cJSON *config, const char *job_name,
                          struct error *err)
{
    const struct instance *instance = instance_find(runner, executor);
    if (instance == NULL)
        return STATUS_OK; /* other nodes may have it */
    const struct plugin_component *component = instance_component(instance, executor);
    void *self = dispatcher_instance(instance->dispatcher)->self;
    const struct chronos_review *extension =
        component->get_extension != NULL ? component->get_extension(self, CHRONOS_REVIEW) : NULL;
    struct plugin_params params;
    if (extension == NULL)
        return STATUS_OK;
    if (plugin_schema_params(component->schema, PLUGIN_SCOPE_JOB, config, &plugin_secret_resolver_jobs, &params, err) !=
        STATUS_OK)
        return STATUS_OK; /* its run says what is wrong */
    const struct chronos_run run = run_to_check(runner, params.items, params.count, job_name);
    struct chronos_error from = {.struct_size = sizeof from};
    plugin_thread = CHRONOS_THREAD_POOL;
    enum status status = plugin_status(extension->review(self, &run, &from), &from, err);
    plugin_params_deinit(&params);
    return status;
}

/* --- output: live, waiting to be stored, or stored --- */

static enum status read_capture(struct capture *capture, uint64_t offset, size_t max, struct buffer *out,
                                uint64_t *ret_total, struct error *err)
{
    *ret_total = capture_read(capture, offset, max, out);
    capture_unref(capture);
    return out->failed == STATUS_OK ? STATUS_OK : error_set(err, out->failed, "cannot buffer the output of a run");
}

/* As read_capture, for an offset from OUTPUT_RECENT_AT on. */
static enum status read_recent(struct capture *capture, bool is_copy, uint64_t offset, size_t max, struct buffer *out,
                               uint64_t *ret_total, struct error *err)
{
    const uint64_t from = offset - OUTPUT_RECENT_AT;
    const uint64_t end = (is_copy ? capture_read_copied_recent : capture_read_recent)(capture, from, max, out);
    capture_unref(capture);
    *ret_total = OUTPUT_RECENT_AT + (end < OUTPUT_POSITION_MAX ? end : OUTPUT_POSITION_MAX);
    return out->failed == STATUS_OK ? STATUS_OK : error_set(err, out->failed, "cannot buffer the output of a run");
}

/* As runner_output. A stored output has no recent bytes, but it knows the position of its end. */
static enum status read_stored(struct runner *runner, const struct local_key *key, uint64_t offset, size_t max,
                               struct buffer *out, uint64_t *ret_total, struct error *err)
{
    if (offset < OUTPUT_RECENT_AT)
        return local_read_output(runner->local, key, offset, max, out, ret_total, err);

    struct stored_sizes sizes;
    TRY(local_read_kept_part(runner->local, key, 0, 0, out, &sizes, err));
    *ret_total = OUTPUT_RECENT_AT + (sizes.written < OUTPUT_POSITION_MAX ? sizes.written : OUTPUT_POSITION_MAX);
    return STATUS_OK;
}

enum status runner_output(struct runner *runner, const struct id *execution, uint32_t attempt_number, uint64_t offset,
                          size_t max, struct buffer *out, uint64_t *ret_total, bool *ret_done, struct error *err)
{
    struct local_key key = local_key(execution, attempt_number);
    const struct attempt *attempt = attempts_find(&runner->attempts, execution, attempt_number);
    bool done = attempt == NULL || attempt->phase >= ATTEMPT_FINISHED;
    struct capture *capture = attempt != NULL ? attempts_capture(&runner->attempts, attempt) : NULL;
    uint64_t total = 0;
    enum status status = STATUS_OK;
    if (attempt == NULL && (capture = host_outputs_find(&runner->host_outputs, &key)) != NULL)
        done = false;
    if (capture == NULL && attempt == NULL && runner->writer != NULL)
        capture = local_writer_find_output(runner->writer, &key, false);
    if (capture != NULL && offset >= OUTPUT_RECENT_AT)
        status = read_recent(capture, attempt == NULL || attempt->is_supervised, offset, max, out, &total, err);
    else if (capture != NULL)
        status = read_capture(capture, offset, max, out, &total, err);
    else if (attempt == NULL)
        status = read_stored(runner, &key, offset, max, out, &total, err);
    if (status == STATUS_NOT_FOUND)
        return error_set(err, status, "no output of this attempt is kept on this node");
    if (status != STATUS_OK)
        return status;
    *ret_total = total;
    *ret_done = done;
    return STATUS_OK;
}

enum status runner_output_marks(struct runner *runner, const struct id *execution, uint32_t attempt_number,
                                struct buffer *out, struct error *err)
{
    struct local_key key = local_key(execution, attempt_number);
    const struct attempt *attempt = attempts_find(&runner->attempts, execution, attempt_number);
    struct capture *capture = attempt != NULL ? attempts_capture(&runner->attempts, attempt) : NULL;
    if (capture == NULL)
        capture = host_outputs_find(&runner->host_outputs, &key);
    if (capture == NULL && runner->writer != NULL)
        capture = local_writer_find_output(runner->writer, &key, true);
    enum status status = STATUS_OK;
    if (capture != NULL)
        capture_marks(capture, out);
    else
        status = local_read_marks(runner->local, &key, out, err);
    capture_unref(capture);
    if (status == STATUS_NOT_FOUND)
        return error_set(err, status, "this node has no times of this output");
    return status == STATUS_OK && out->failed != STATUS_OK
               ? error_set(err, out->failed, "cannot buffer the times of output")
               : status;
}
