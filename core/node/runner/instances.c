/* The executor instances: which there are, whether they still answer, and what the cluster knows about them. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "exec/isolation/confinement.h"
#include "lib/base/clock.h"
#include "lib/base/logging.h"
#include "lib/base/timer.h"
#include "lib/plugin/program.h"
#include "lib/secrets/keyring.h"
#include "node/runner/consent/consent.h"
#include "node/runner/runner_internal.h"

struct instance *instance_find(const struct runner *runner, const char *executor)
{
    for (uint32_t i = 0; i < runner->instance_count; i++) {
        struct instance *instance = &runner->instances[i];
        if (!instance->is_for_programs && strcmp(dispatcher_component(instance->dispatcher)->id, executor) == 0)
            return instance;
        if (dispatcher_find_program(instance->dispatcher, executor) != NULL)
            return instance;
    }
    return NULL;
}

const struct plugin_component *instance_component(const struct instance *instance, const char *executor)
{
    const struct program *program = dispatcher_find_program(instance->dispatcher, executor);
    return program != NULL ? &program->component : dispatcher_component(instance->dispatcher);
}

struct instance *instance_of_shell(const struct runner *runner)
{
    for (uint32_t i = 0; i < runner->instance_count; i++)
        if (runner->instances[i].is_for_programs)
            return &runner->instances[i];
    return instance_find(runner, "shell");
}

/* --- this node's capabilities --- */

bool instance_takes_runs(const struct instance *instance)
{
    return !instance->failed && !instance->quarantined && !dispatcher_is_down(instance->dispatcher);
}

static bool is_offered(const struct instance *instance)
{
    return !instance->wedged && instance_takes_runs(instance);
}

const char *runner_health(const struct runner *runner, const char *executor, char reason[RUN_ERROR_MAX + 1])
{
    const struct instance *instance = instance_find(runner, executor);
    reason[0] = '\0';
    if (instance == NULL)
        return NULL;
    if (instance_takes_runs(instance))
        return instance->wedged ? "wedged" : "ok";
    if (instance->quarantined)
        return "quarantined";
    (void)dispatcher_failed(instance->dispatcher, reason); /* false: its process starts again */
    return "failed";
}

bool runner_offers(const struct runner *runner, const char *executor)
{
    const struct instance *instance = instance_find(runner, executor);
    return instance != NULL && is_offered(instance);
}

/* As node_row.detaching. */
static uint32_t detaching_of(const struct runner *runner, const struct node_row *node)
{
    uint32_t bits = 0;
    for (uint32_t i = 0; i < node->executor_count; i++)
        bits |= (uint32_t)runner_detaches(runner, node->executors[i]) << i;
    return bits;
}

/* runner_new has checked the number and the lengths. */
static void name_executors(const struct instance *instance, struct node_row *node)
{
    const char *id = dispatcher_component(instance->dispatcher)->id;
    if (!instance->is_for_programs)
        memcpy(node->executors[node->executor_count++], id, strlen(id) + 1);

    const struct program *program;
    for (uint32_t i = 0; (program = dispatcher_program_at(instance->dispatcher, i)) != NULL; i++)
        memcpy(node->executors[node->executor_count++], program->id, strlen(program->id) + 1);
}

void runner_node(const struct runner *runner, struct node_row *ret)
{
    struct node_row node = {.session = runner->session};
    memcpy(node.name, runner->node_id, sizeof node.name);
    node.capacity = runner->stage == RUNNER_OPEN ? runner->config.max_concurrent : 0;
    node.since_ms = clock_read_wall_ms(runner->config.clock);
    node.lease_ms = runner->config.lease_ms;
    memcpy(node.version, CHRONOS_VERSION, sizeof CHRONOS_VERSION);
    for (uint32_t i = 0; i < runner->instance_count; i++)
        if (is_offered(&runner->instances[i]))
            name_executors(&runner->instances[i], &node);
    for (uint32_t i = 0; i < runner->config.tag_count; i++)
        (void)snprintf(node.tags[node.tag_count++], sizeof node.tags[0], "%s", runner->config.tags[i]);
    *ret = node;
}

static void on_announced(void *arg, uint64_t session, const struct outcome *outcome)
{
    struct runner *runner = arg;
    runner->announce_in_flight = false;
    if (runner->stage >= RUNNER_FLUSHING)
        return;
    if (outcome->status != STATUS_OK || outcome->result.status != STATUS_OK) {
        LOG_WARN("this node could not announce itself; retrying", LOG_STRING("reason", outcome->message));
        runner->announce_wanted = true;
        retry_later(runner);
        return;
    }
    runner->announced_session = session;
    if (runner->announced_is_withdrawal)
        drain_note_withdrawal(runner);
    announce(runner);
}

void runner_follow_keys(struct runner *runner)
{
    char keys[NODE_KEYS_SIZE];
    keyring_names(runner->config.keys, keys);
    if (strcmp(keys, runner->announced_keys) == 0)
        return;

    runner->announce_wanted = true;
    attempts_wake(&runner->attempts); /* the loop announces */
}

void runner_announce_jobs(struct runner *runner, const char digest[NODE_JOBS_DIGEST_SIZE])
{
    if (strcmp(digest, runner->jobs_digest) == 0)
        return;

    memcpy(runner->jobs_digest, digest, sizeof runner->jobs_digest);
    runner->announce_wanted = true;
    attempts_wake(&runner->attempts); /* the loop announces */
}

/* Marks the executors that can read this node's data, although their settings do not ask for that. */
static void name_unconfined(struct runner *runner, struct node_row *node)
{
    for (uint32_t i = 0; i < node->executor_count; i++) {
        const struct instance *instance = instance_find(runner, node->executors[i]);
        const struct plugin_component *component = dispatcher_component(instance->dispatcher);
        if (component->isolated != NULL && confinement_is_missing(component->path))
            node->unconfined |= UINT32_C(1) << i;
    }
}

void announce(struct runner *runner)
{
    struct error err;
    struct node_row node;
    struct buffer *command = &runner->reports.command;
    if (!runner->announce_wanted || runner->announce_in_flight || runner->replay.stage != REPLAY_DONE ||
        runner->stage >= RUNNER_FLUSHING || !strikes_are_told(runner))
        return;
    if (!reattach_is_ready(runner)) {
        retry_later(runner);
        return;
    }
    runner_node(runner, &node);
    node.detaching = detaching_of(runner, &node);
    (void)gethostname(node.host_name, sizeof node.host_name - 1); /* or it stays empty */
    if (runner->consent != NULL)
        memcpy(node.users, runner->consent->users, sizeof node.users);
    name_unconfined(runner, &node);
    memcpy(node.jobs_digest, runner->jobs_digest, sizeof node.jobs_digest);
    keyring_names(runner->config.keys, node.keys);
    memcpy(runner->announced_keys, node.keys, sizeof node.keys);
    buffer_clear(command);
    node_up_encode(&node, command);
    reattach_name(runner, command);
    enum status status = command->failed;
    if (status == STATUS_OK)
        status = cluster_propose(runner->cluster, PROPOSE_REPORT, buffer_bytes(command),
                                 (struct waiter){on_announced, runner, runner->session}, &err);
    if (status != STATUS_OK) {
        retry_later(runner);
        return;
    }
    runner->announce_wanted = false;
    runner->announce_in_flight = true;
    runner->announced_is_withdrawal = node.capacity == 0;
}

static void announce_anew(struct runner *runner)
{
    runner->announce_wanted = true;
    announce(runner);
}

/* --- instances that do not answer --- */

static void give_back_queue(struct runner *runner, struct instance *instance, enum reason reason)
{
    struct attempt *attempt;
    while ((attempt = dispatcher_take_back_any(instance->dispatcher)) != NULL)
        attempt_give_back(runner, attempt, reason);
}

void instances_give_back_queues(struct runner *runner, enum reason reason)
{
    for (uint32_t i = 0; i < runner->instance_count; i++)
        give_back_queue(runner, &runner->instances[i], reason);
}

/* start() does not return, so the run's timeout has not been set yet. */
static void watch_start(struct runner *runner, uint64_t token)
{
    struct attempt *attempt = attempts_by_token(&runner->attempts, token);
    if (attempt == NULL || attempt->phase != ATTEMPT_QUEUED || attempt->deadline.position != 0)
        return;
    deadline_set(runner, attempt, runner_now_ms(runner) + attempt_start_limit_ms(attempt) - runner->wedged_ms, false);
}

static void say_wedged(const struct runner *runner, const struct plugin_component *component,
                       const struct dispatcher_look *look)
{
    const struct attempt *attempt = attempts_by_token((struct attempts *)&runner->attempts, look->starting);
    LOG_ERROR("a call into the executor does not return: starting nothing more on it",
              LOG_STRING("executor", component->id), LOG_STRING("plugin", component->plugin_name),
              LOG_STRING("function", look->call), LOG_STRING("job", attempt != NULL ? attempt->job_name : ""));
}

static void look_at(struct runner *runner, struct instance *instance, const struct dispatcher_look *look)
{
    const struct plugin_component *component = dispatcher_component(instance->dispatcher);
    bool wedged = component->isolated == NULL && /* otherwise its process is killed */
                  look->busy_ns > (uint64_t)runner->wedged_ms * NS_PER_MS;
    bool changed = wedged != instance->wedged;
    instance->wedged = wedged;
    if (wedged) {
        give_back_queue(runner, instance, REASON_EXECUTOR_FAILED);
        if (look->starting != 0)
            watch_start(runner, look->starting);
    }
    if (!changed)
        return;
    if (wedged)
        say_wedged(runner, component, look);
    else
        LOG_INFO("calls into the executor return again", LOG_STRING("executor", component->id));
    announce_anew(runner);
}

void on_watch(uv_timer_t *timer)
{
    struct runner *runner = timer->data;
    bool idle = true;
    for (uint32_t i = 0; i < runner->instance_count; i++) {
        struct dispatcher_look look = dispatcher_look(runner->instances[i].dispatcher);
        look_at(runner, &runner->instances[i], &look);
        idle &= look.idle;
    }
    detach_tell_held(runner);
    if (idle && !runner->has_held_waits)
        (void)uv_timer_stop(timer); /* cannot fail */
    reports_flush(runner);
    drain_step(runner);
}

void instances_watch(struct runner *runner)
{
    if (runner->handles != NULL && !uv_is_active((uv_handle_t *)&runner->handles->watch))
        timer_start(&runner->handles->watch, on_watch, WATCH_MS, WATCH_MS);
}

void instance_quarantine(struct runner *runner, struct instance *instance, bool is_quarantined)
{
    if (instance->quarantined == is_quarantined)
        return;
    instance->quarantined = is_quarantined;
    if (is_quarantined)
        give_back_queue(runner, instance, REASON_EXECUTOR_FAILED);
    announce_anew(runner);
}

/* --- failed instances --- */

static void fail_attempts(struct runner *runner, const struct instance *instance, const char *message)
{
    for (uint32_t i = 0; i < runner->attempts.capacity; i++) {
        struct attempt *attempt = runner->attempts.slots[i];
        if (attempt == NULL || attempt->dispatcher != instance->dispatcher || attempt->phase > ATTEMPT_RUNNING)
            continue;
        if (attempt->detaching != NULL)
            attempt_detach(runner, attempt, REASON_EXECUTOR_FAILED);
        else
            (void)attempt_write_off(runner, attempt, RUN_LOST, REASON_EXECUTOR_FAILED,
                                    message); /* false: the attempt has just ended */
    }
}

static void check_failed(struct runner *runner, struct instance *instance)
{
    char message[ERROR_TEXT_SIZE];
    if (instance->failed || !dispatcher_failed(instance->dispatcher, message))
        return;
    instance->failed = true;
    give_back_queue(runner, instance, REASON_EXECUTOR_FAILED);
    fail_attempts(runner, instance, message);
    announce_anew(runner);
}

/* --- processes of isolated plugins --- */

/* Its runs have ended as lost already (attempts_lose). */
static void check_process(struct runner *runner, struct instance *instance)
{
    struct dispatcher_end end;
    while (dispatcher_take_end(instance->dispatcher, &end)) {
        strikes_add(runner, instance, end.suspects, end.count, end.function); /* before the reports of these runs */
        free(end.suspects);
    }
    const bool is_down = dispatcher_is_down(instance->dispatcher);
    if (is_down)
        give_back_queue(runner, instance, REASON_EXECUTOR_FAILED);
    if (is_down == instance->is_down)
        return;
    instance->is_down = is_down;
    if (!is_down)
        LOG_INFO("the executor works", LOG_STRING("executor", dispatcher_component(instance->dispatcher)->id));
    announce_anew(runner);
}

void instances_check(struct runner *runner)
{
    for (uint32_t i = 0; i < runner->instance_count; i++) {
        check_failed(runner, &runner->instances[i]);
        if (dispatcher_component(runner->instances[i].dispatcher)->isolated != NULL)
            check_process(runner, &runner->instances[i]);
    }
}
