#include "sim.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "state/scheduler/offers.h"

#include <chronos/executor.h>

#include "../state/faults.h"
#include "leader.h"
#include "lib/base/zoneinfo.h"
#include "state/command_decode.h"
#include "state/rows/members.h"
#include "state/jobs/selection.h"

struct error failure;

enum {
    ORDER_BITS = 20,
    REFUSED_RETRY_MS = 1000, /* the same as in the daemon */
    CALLS_MAX = 4000,        /* calls of scheduler_run at one time; more means an endless loop */
    IDLE_CALLS_MAX = 400,    /* calls without a command: at most one long walk */
};

/* --- creation --- */

static const struct plugin_component *backend(void)
{
    static struct plugin_registry *registry;
    if (!registry) {
        OK(plugin_registry_new(&registry, &failure));
        OK(plugin_load(registry, ABI_FIXTURE_DIR, "storage_memory.so", NULL, &failure));
    }
    const struct plugin_component *found = plugin_find(registry, CHRONOS_KIND_STORAGE, "memory");
    assert_non_null(found);
    return found;
}

static void load(struct sim *sim, struct scheduler *scheduler)
{
    OK(load_with_faults(scheduler, sim->state, &failure));
}

static struct scheduler *new_leader(struct sim *sim)
{
    struct scheduler *scheduler = NULL;
    sim->config.seed = random_next(&sim->random) | 1;
    OK(scheduler_new(&sim->config, &scheduler, &failure));
    load(sim, scheduler);
    scheduler_lead(scheduler, true);
    return scheduler;
}

/* A node that led, followed, loaded a snapshot, and leads again: its earlier knowledge must not matter. */
static void reload_leader(struct sim *sim)
{
    sim->config.seed = random_next(&sim->random) | 1; /* draws as many random numbers as a new leader would */
    scheduler_lead(sim->scheduler, false);
    load(sim, sim->scheduler);
    scheduler_lead(sim->scheduler, true);
}

/* Jobs of the simulation have no tags. */
static bool is_selected(void *arg, uint64_t serial, struct bytes names, struct bytes tags)
{
    const struct sim *sim = arg;
    for (uint32_t i = 0; i < sim->job_count; i++)
        if (sim->jobs[i].serial == serial)
            return tags.size == 0 && texts_have(names, sim->jobs[i].name);
    return false;
}

static void read_label(void *arg, uint64_t serial, struct job_label *ret)
{
    const struct sim *sim = arg;
    for (uint32_t i = 0; i < sim->job_count; i++)
        if (sim->jobs[i].serial == serial)
            (void)snprintf(ret->name, sizeof ret->name, "%s", sim->jobs[i].name);
}

static const struct team *team_of(void *arg, const struct teams *teams, uint64_t serial)
{
    const struct sim *sim = arg;
    struct state_view view;
    OK(state_view_begin(sim->state, &view, &failure));
    const struct team *team = teams_of_job(teams, &view, serial);
    state_view_end(&view);
    return team;
}

static void raise_level(struct sim *sim)
{
    struct buffer command;
    buffer_init(&command, ENTRY_SIZE_MAX);
    feature_level_encode(FEATURE_LEVEL, &command);
    command_stamp(command.data, sim_now(sim));

    const struct state_entry entry = {.index = ++sim->index, .term = 1, .command = buffer_bytes(&command)};
    struct apply_result result;
    OK(state_apply(sim->state, &entry, 1, &result, &sim->changes, &failure));
    buffer_deinit(&command);
}

struct sim *sim_new(uint64_t seed)
{
    struct store_options options = {.role = CHRONOS_STORAGE_STATE, .directory = "/", .max_readers = 8};
    struct sim *sim = calloc(1, sizeof *sim);
    assert_non_null(sim);
    random_seed(&sim->random, seed);
    faults_map_seed = seed;
    id_source_init(&sim->ids, seed | 1);
    map_init(&sim->runs_by_id);
    heap_init(&sim->events);
    state_changes_init(&sim->changes);
    sim->real_ms = SIM_START;
    sim->duration_ms = 100;
    sim->start_delay_ms = 10;
    sim->leader = "n1";
    sim->config = (struct scheduler_config){.zones = {.load = zoneinfo_load, .nearest = zoneinfo_nearest},
                                            .selects = is_selected,
                                            .read_label = read_label,
                                            .team_of = team_of,
                                            .arg = sim,
                                            .node_id = sim->leader,
                                            .misfire_threshold_ms = SIM_MISFIRE_MS,
                                            .retention_ms = 30 * DAY,
                                            .executions_per_job = 100000,
                                            .executions_max_bytes = UINT64_C(1) << 40};
    OK(store_open(backend(), "state", NULL, &clock_system, &options, &sim->store, &failure));
    OK(state_new(sim->store, &sim->state, &failure));
    raise_level(sim);
    sim->scheduler = new_leader(sim);
    sim->leadership = 1;
    return sim;
}

static struct sim_event *event_of(struct heap_node *node)
{
    return (struct sim_event *)((char *)node - offsetof(struct sim_event, node));
}

static void free_event(struct sim_event *event)
{
    buffer_deinit(&event->command);
    free(event);
}

void sim_free(struct sim *sim)
{
    struct heap_node *node;
    while ((node = heap_peek(&sim->events)) != NULL) {
        heap_remove(&sim->events, node);
        free_event(event_of(node));
    }
    heap_deinit(&sim->events);
    scheduler_free(sim->scheduler);
    state_free(sim->state);
    store_close(sim->store);
    state_changes_deinit(&sim->changes);
    model_free(sim);
    free(sim);
}

int64_t sim_now(const struct sim *sim)
{
    return sim->real_ms + sim->skew_ms;
}

static uint64_t below(struct sim *sim, uint64_t bound)
{
    return random_below(&sim->random, bound);
}

/* As core/replication/consensus/stamps.c. */
static int64_t stamp_now(const struct sim *sim)
{
    int64_t continued = sim->stamp_ms + sim->real_ms - sim->stamped_ms, now = sim_now(sim);
    return sim->stamp_ms > 0 && continued > now ? continued : now;
}

void sim_set_clock(struct sim *sim, int64_t by_ms)
{
    sim->skew_ms += by_ms;
    sim->set_ms = sim->real_ms;
    sim->poke = true;
}

static void follow_clock(const struct sim *sim, struct scheduler *scheduler)
{
    struct scheduler_clock clock = {.stamp_ahead_ms = stamp_now(sim) - sim_now(sim),
                                    .tolerance_ms = SIM_TOLERANCE_MS,
                                    .feature_level = FEATURE_LEVEL};
    scheduler_follow_clock(scheduler, &clock);
}

/* --- events --- */

static void push_event(struct sim *sim, struct sim_event *event, int64_t at_ms)
{
    uint64_t order = sim->event_order++ & ((1U << ORDER_BITS) - 1);
    OK(heap_set(&sim->events, &event->node, (at_ms << ORDER_BITS) | (int64_t)order));
}

static int64_t event_time(const struct heap_node *node)
{
    return node->key >> ORDER_BITS;
}

/* --- the log --- */

static struct apply_result apply(struct sim *sim, struct bytes command)
{
    struct apply_result result = {.index = 0};
    struct state_entry entry = {.index = sim->index + 1, .term = 1, .command = command};
    state_changes_clear(&sim->changes);
    rules_entry(sim, command);
    OK(state_apply(sim->state, &entry, 1, &result, &sim->changes, &failure));
    sim->index++;
    sim->applied++;
    sim->stale += result.stale_count;
    for (uint32_t i = 0; i < sim->changes.count; i++)
        rules_change(sim, &sim->changes.items[i]);
    /* Nodes may have proposed commands meanwhile, but none was applied: the changes are still valid. */
    for (uint32_t i = 0; i < sim->changes.count; i++)
        scheduler_change(sim->scheduler, &sim->changes.items[i]);
    sim->poke = true;
    return result;
}

static bool lose_event(struct sim *sim, struct sim_event *event)
{
    if (event->leadership != sim->leadership || sim->lost_percent == 0 || below(sim, 100) >= sim->lost_percent)
        return false;
    scheduler_result(sim->scheduler, event->token, STATUS_NO_LEADER, NULL, sim_now(sim));
    sim->entries_on_way--;
    free_event(event);
    return true;
}

static void apply_event(struct sim *sim, struct sim_event *event)
{
    if (lose_event(sim, event))
        return;
    sim->proposed_ms = command_wall_of(buffer_bytes(&event->command));
    sim->proposed_real_ms = event->proposed_ms;
    sim->proposed_under = event->leadership != 0 ? event->leadership : sim->leadership;
    sim->proposed_behind_ms = command_stamp_of(buffer_bytes(&event->command)) - sim->proposed_ms;
    struct apply_result result = apply(sim, buffer_bytes(&event->command));
    if (event->leadership != 0 && event->leadership == sim->leadership)
        scheduler_result(sim->scheduler, event->token, STATUS_OK, &result, sim_now(sim));
    if (event->ret != NULL)
        *event->ret = result;
    if (event->leadership == 0 || event->leadership == sim->leadership)
        sim->entries_on_way--;
    free_event(event);
}

/* Appends a copy to the log; entries are applied in order. */
static void propose(struct sim *sim, struct bytes command, uint32_t leadership, uint64_t token,
                    struct apply_result *ret)
{
    struct sim_event *event = calloc(1, sizeof *event);
    assert_non_null(event);
    int64_t delay =
        sim->random_delay && sim->delay_ms > 0 ? (int64_t)below(sim, (uint64_t)sim->delay_ms + 1) : sim->delay_ms;
    *event = (struct sim_event){
        .kind = EVENT_APPLY, .leadership = leadership, .token = token, .proposed_ms = sim->real_ms, .ret = ret};
    buffer_init(&event->command, ENTRY_SIZE_MAX);
    buffer_append(&event->command, command.data, command.size);
    assert_int_equal(event->command.failed, STATUS_OK);
    if (command_format_of(buffer_bytes(&event->command)) == COMMAND_FORMAT)
        command_raise(&event->command, NULL);
    command_set_wall(event->command.data, sim_now(sim));
    sim->stamp_ms = stamp_now(sim);
    sim->stamped_ms = sim->real_ms;
    command_stamp(event->command.data, sim->stamp_ms);
    sim->entries_on_way++;
    if (sim->real_ms + delay > sim->log_tail_ms)
        sim->log_tail_ms = sim->real_ms + delay;
    push_event(sim, event, sim->log_tail_ms);
}

void sim_flush(struct sim *sim)
{
    struct heap_node *later[4096];
    uint32_t count = 0;
    struct heap_node *node;
    while ((node = heap_peek(&sim->events)) != NULL) {
        struct sim_event *event = event_of(node);
        heap_remove(&sim->events, node);
        if (event->kind == EVENT_APPLY)
            apply_event(sim, event);
        else if (count < 4096)
            later[count++] = node;
        else
            fail_msg("more than 4096 events wait");
    }
    for (uint32_t i = 0; i < count; i++)
        OK(heap_set(&sim->events, later[i], later[i]->key));
    sim->log_tail_ms = sim->real_ms;
}

struct apply_result sim_user(struct sim *sim, struct buffer *command)
{
    struct apply_result result = {.index = 0};
    assert_int_equal(command->failed, STATUS_OK);
    propose(sim, buffer_bytes(command), 0, 0, &result);
    sim_flush(sim);
    buffer_deinit(command);
    return result;
}

static struct buffer command_buffer(void)
{
    struct buffer buffer;
    buffer_init(&buffer, ENTRY_SIZE_MAX);
    return buffer;
}

/* --- nodes --- */

static int node_index(const struct sim *sim, const char *name)
{
    for (uint32_t i = 0; i < sim->node_count; i++)
        if (strcmp(sim->nodes[i].name, name) == 0)
            return (int)i;
    return -1;
}

static void plan(struct sim *sim, const struct sim_run *run, int kind, int64_t delay_ms, enum run_status outcome,
                 enum reason why)
{
    struct sim_event *event = calloc(1, sizeof *event);
    assert_non_null(event);
    *event = (struct sim_event){.kind = kind,
                                .execution = run->execution,
                                .attempt = run->attempt,
                                .session = run->session,
                                .node_index = (uint32_t)node_index(sim, run->node),
                                .outcome = outcome,
                                .why = why};
    push_event(sim, event, sim->real_ms + delay_ms);
}

static enum run_status random_outcome(struct sim *sim)
{
    uint64_t n = below(sim, 100);
    return n < 70 ? RUN_SUCCESS : n < 90 ? RUN_FAILED : n < 95 ? RUN_TIMEOUT : RUN_LOST;
}

static void start_attempt(struct sim *sim, struct sim_run *run)
{
    int64_t duration = sim->duration_ms, delay = sim->start_delay_ms;
    enum run_status outcome = run->attempt <= sim->fail_attempts ? RUN_FAILED : RUN_SUCCESS;
    assert_true(run->attempt > run->started_attempt); /* the attempt never started before, on any node */
    run->started_attempt = run->attempt;
    run->started_session = run->session;
    run->cancel_seen = false;
    run->starts++;
    if (sim->slow_node != NULL && strcmp(run->node, sim->slow_node) == 0)
        duration = HOUR;
    if (sim->random_runs) {
        static const int64_t longest[] = {50, 2000, 30000, 200000};
        duration = 1 + (int64_t)below(sim, (uint64_t)longest[below(sim, 4)]);
        delay = (int64_t)below(sim, 20);
        outcome = random_outcome(sim);
    }
    plan(sim, run, EVENT_STARTED, delay, RUN_PENDING, REASON_NONE);
    plan(sim, run, EVENT_FINISHED, delay + duration, outcome, REASON_NONE);
}

/* What a node does when it sees a row with its session; depends only on its current state. */
void sim_attempt_seen(struct sim *sim, struct sim_run *run)
{
    int i = node_index(sim, run->node);
    if (sim->nodes_silent || i < 0 || sim->nodes[i].session != run->session ||
        (run->phase != PHASE_ASSIGNED && run->phase != PHASE_RUNNING))
        return;
    bool known = run->started_attempt == run->attempt;
    if (known)
        assert_true(run->started_session == run->session);
    if (!known && run->cancel == REASON_NONE)
        start_attempt(sim, run);
    if (run->cancel != REASON_NONE && !(known && run->cancel_seen)) {
        run->started_attempt = run->attempt;
        run->started_session = run->session;
        run->cancel_seen = true;
        plan(sim, run, EVENT_FINISHED, 50, RUN_CANCELLED, run->cancel);
    }
}

static void report(struct sim *sim, struct sim_event *event)
{
    struct run_report item = {.execution = event->execution,
                              .attempt = event->attempt,
                              .session = event->session,
                              .kind = event->kind == EVENT_STARTED ? REPORT_STARTED : REPORT_FINISHED,
                              .started_ms = sim_now(sim),
                              .duration_ms = 5,
                              .outcome = event->outcome,
                              .reason = event->why,
                              .exit_code = event->outcome == RUN_SUCCESS ? 0 : 1};
    if (sim->random_runs && event->outcome == RUN_LOST &&
        event->execution.bytes[sizeof event->execution.bytes - 1] % 2 == 0)
        item.retry = CHRONOS_RETRY_NO;
    struct sim_run *run = sim_find(sim, &event->execution);
    bool over = sim->nodes[event->node_index].session != event->session || run->finished_attempt >= event->attempt;
    if (over) { /* the process has ended, or the attempt was reported */
        free_event(event);
        return;
    }
    if (sim->refuse_percent > 0 && below(sim, 100) < sim->refuse_percent) { /* the report stays in the node's outbox */
        push_event(sim, event, sim->real_ms + 1000);
        return;
    }
    struct buffer command = command_buffer();
    if (event->kind == EVENT_FINISHED)
        run->finished_attempt = event->attempt;
    report_encode(&item, 1, &command);
    propose(sim, buffer_bytes(&command), 0, 0, NULL);
    sim->poke |=
        scheduler_appended(sim->scheduler, buffer_bytes(&command), sim->index + sim->entries_on_way, sim->state);
    buffer_deinit(&command);
    free_event(event);
}

static void take_tags(struct node_row *row, const char *tags)
{
    while (*tags != '\0') {
        size_t size = strcspn(tags, " ");
        assert_true(row->tag_count < NODE_TAGS_MAX && size < NODE_TAG_TEXT_SIZE);
        memcpy(row->tags[row->tag_count++], tags, size);
        tags += size + (tags[size] == ' ');
    }
}

void sim_node_up(struct sim *sim, const char *name, uint32_t capacity, const char *executor)
{
    sim_node_up_tagged(sim, name, capacity, executor, "");
}

void sim_node_up_tagged(struct sim *sim, const char *name, uint32_t capacity, const char *executor, const char *tags)
{
    struct node_row row = {.session = ++sim->sessions,
                           .capacity = capacity,
                           .lease_ms = sim->lease_ms,
                           .version = "1",
                           .executor_count = 1,
                           .detaching = sim->nodes_detach};
    struct buffer command = command_buffer();
    int i = node_index(sim, name);
    if (i < 0) {
        assert_true(sim->node_count < SIM_NODES);
        i = (int)sim->node_count++;
    }
    (void)snprintf(row.name, sizeof row.name, "%s", name);
    (void)snprintf(row.executors[0], sizeof row.executors[0], "%s", executor != NULL ? executor : "shell");
    take_tags(&row, tags);
    sim->nodes[i].session = row.session;
    sim->nodes[i].is_withdrawn = false;
    sim->nodes[i].capacity = capacity;
    memcpy(sim->nodes[i].name, row.name, sizeof row.name);
    node_up_encode(&row, &command);
    assert_int_equal(sim_user(sim, &command).status, STATUS_OK);
}

void sim_node_withdraw(struct sim *sim, const char *name)
{
    int i = node_index(sim, name);
    assert_true(i >= 0);
    struct node_row row = sim->nodes[i].row;
    struct buffer command = command_buffer();
    row.capacity = 0;
    node_up_encode(&row, &command);
    assert_int_equal(sim_user(sim, &command).status, STATUS_OK); /* everything in flight is applied too */
    sim->nodes[i].is_withdrawn = true;
}

/* --- client commands --- */

struct job_spec sim_spec(const char *name, const char *schedule)
{
    struct job_spec spec = {
        .enabled = true,
        .concurrency = CONCURRENCY_FORBID,
        .missed_policy = MISSED_POLICY_EXECUTE_ONE,
        .on_node_loss = NODE_LOSS_RETRY,
        .catchup_limit = 100,
        .timeout_ms = 60000,
        .retry = {.max_attempts = 1,
                  .initial_interval_ms = 1000,
                  .max_interval_ms = 60000,
                  .multiplier_thousandths = 2000},
        .executor = "shell",
        .timezone = "UTC",
        .schedule_count = 1,
        .schedules = {schedule},
    };
    (void)snprintf(spec.name, sizeof spec.name, "%s", name);
    return spec;
}

static enum status put(struct sim *sim, const struct job_put *put)
{
    struct buffer command = command_buffer();
    job_put_encode(put, &command);
    return sim_user(sim, &command).status;
}

struct sim_job *sim_create(struct sim *sim, const struct job_spec *spec)
{
    uint32_t before = sim->job_count;
    struct job_put item = {.id = id_next(&sim->ids, sim_now(sim)), .spec = *spec, .document = {"{\"name\":\"a\"}", 12}};
    assert_int_equal(put(sim, &item), STATUS_OK);
    assert_int_equal(sim->job_count, before + 1);
    return &sim->jobs[before];
}

/* The due times are part of the command, so that an edit loses none. */
static enum status due_of(struct sim *sim, const struct sim_job *job, struct decision *decision,
                          const struct decision **ret)
{
    bool any = false;
    enum status status = scheduler_due(sim->scheduler, job->serial, sim_now(sim), decision, &any);
    *ret = any ? decision : NULL;
    return status;
}

enum status sim_edit(struct sim *sim, struct sim_job *job, const struct job_spec *spec, bool resets_mark)
{
    struct decision decision;
    struct job_put item = {.id = job->id,
                           .expected_version = job->version,
                           .resets_mark = resets_mark,
                           .spec = *spec,
                           .document = {"{\"name\":\"b\"}", 12}};
    enum status status = due_of(sim, job, &decision, &item.due);
    return status == STATUS_OK ? put(sim, &item) : status;
}

enum status sim_enable(struct sim *sim, struct sim_job *job, bool enabled)
{
    struct decision decision;
    struct buffer command = command_buffer();
    struct job_enable item = {.id = job->id, .enabled = enabled};
    enum status status = due_of(sim, job, &decision, &item.due);
    if (status != STATUS_OK)
        return status;
    job_enable_encode(&item, &command);
    return sim_user(sim, &command).status;
}

enum status sim_delete(struct sim *sim, struct sim_job *job)
{
    struct decision decision;
    struct buffer command = command_buffer();
    struct job_delete item = {.id = job->id};
    enum status status = due_of(sim, job, &decision, &item.due);
    if (status != STATUS_OK)
        return status;
    job_delete_encode(&item, &command);
    return sim_user(sim, &command).status;
}

enum status sim_trigger(struct sim *sim, struct sim_job *job, bool force, struct id *ret)
{
    struct buffer command = command_buffer();
    struct trigger_run item = {.job = job->id,
                               .execution = scheduler_new_id(sim->scheduler, sim_now(sim)),
                               .force = force,
                               .reason = REASON_CAPACITY};
    struct placement_node nodes[COMMAND_NODES_MAX] = {{.name = ""}};
    if (job->placement == PLACEMENT_ALL) {
        uint32_t count = scheduler_homes(sim->scheduler, job->serial, nodes);
        item.home_count = count > 0 ? count : 1;
    }
    for (uint32_t i = 0; i < item.home_count; i++) {
        item.homes[i].execution = i == 0 ? item.execution : scheduler_new_id(sim->scheduler, sim_now(sim));
        memcpy(item.homes[i].node, nodes[i].name, sizeof item.homes[i].node);
    }
    sim->forced |= force;
    *ret = item.execution;
    trigger_run_encode(&item, &command);
    return sim_user(sim, &command).status;
}

enum status sim_cancel(struct sim *sim, const struct id *execution)
{
    struct buffer command = command_buffer();
    struct cancel_run item = {.execution = *execution, .reason = REASON_USER};
    cancel_encode(&item, 1, &command);
    return sim_user(sim, &command).status;
}

/* --- the leader --- */

static bool refused(struct sim *sim)
{
    return sim->refuse != STATUS_OK || (sim->refuse_percent > 0 && below(sim, 100) < sim->refuse_percent);
}

static bool propose_all(struct sim *sim, const struct scheduler_command *commands, uint32_t count)
{
    bool taken = true;
    for (uint32_t i = 0; i < count; i++) {
        sim->commands++;
        if (refused(sim)) {
            scheduler_result(sim->scheduler, commands[i].token,
                             sim->refuse != STATUS_OK ? sim->refuse : STATUS_OVERLOADED, NULL, sim_now(sim));
            taken = false;
            continue;
        }
        propose(sim, commands[i].command, sim->leadership, commands[i].token, NULL);
    }
    return taken;
}

static bool apply_due(struct sim *sim)
{
    struct heap_node *node = heap_peek(&sim->events);
    if (node == NULL || event_time(node) > sim->real_ms || event_of(node)->kind != EVENT_APPLY)
        return false;
    heap_remove(&sim->events, node);
    apply_event(sim, event_of(node));
    return true;
}

/* Runs the leader until it has nothing more to do at this time. */
static void lead(struct sim *sim)
{
    uint32_t calls = 0, idle = 0, count;
    const struct scheduler_command *commands;
    while (sim->hold_until_ms <= sim->real_ms &&
           (sim->poke || (!sim->no_due_times && scheduler_next_ms(sim->scheduler) <= sim_now(sim)))) {
        sim->poke = false;
        follow_clock(sim, sim->scheduler);
        count = scheduler_run(sim->scheduler, sim_now(sim), !sim->no_due_times, &commands);
        idle += count == 0;
        if (++calls > CALLS_MAX || idle > IDLE_CALLS_MAX)
            fail_msg("the scheduler spins: %u calls at one instant, %u of them without a command", calls, idle);
        if (!propose_all(sim, commands, count))
            sim->hold_until_ms = sim->real_ms + REFUSED_RETRY_MS;
        while (apply_due(sim))
            ;
    }
    if (sim->no_due_times)
        sim->hold_until_ms = sim->real_ms + REFUSED_RETRY_MS;
    if (calls > sim->most_calls)
        sim->most_calls = calls;
}

static int64_t next_instant(const struct sim *sim, int64_t until_ms)
{
    int64_t next = until_ms, wake = scheduler_next_ms(sim->scheduler);
    const struct heap_node *node = heap_peek(&sim->events);
    if (node != NULL && event_time(node) < next)
        next = event_time(node);
    if (wake != INT64_MAX) {
        wake = wake < 0 ? sim->real_ms : wake - sim->skew_ms;
        if (wake < sim->hold_until_ms)
            wake = sim->hold_until_ms;
        if (wake < next)
            next = wake;
    }
    return next > sim->real_ms ? next : sim->real_ms;
}

static void handle_event(struct sim *sim, struct heap_node *node)
{
    struct sim_event *event = event_of(node);
    heap_remove(&sim->events, node);
    if (event->kind == EVENT_APPLY)
        apply_event(sim, event);
    else
        report(sim, event);
}

void sim_run_for(struct sim *sim, int64_t ms)
{
    int64_t until = sim->real_ms + ms;
    for (;;) {
        struct heap_node *node = heap_peek(&sim->events);
        if (node != NULL && event_time(node) <= sim->real_ms) {
            handle_event(sim, node);
            continue;
        }
        lead(sim);
        node = heap_peek(&sim->events);
        if (node != NULL && event_time(node) <= sim->real_ms)
            continue;
        if (sim->real_ms >= until)
            return;
        sim->real_ms = next_instant(sim, until);
    }
}

void sim_sleep(struct sim *sim, int64_t ms)
{
    sim->real_ms += ms;
}

/* --- changing the leader --- */

void sim_rebuild(struct sim *sim, bool ghosts, bool lost)
{
    struct heap_node *kept[4096];
    uint32_t count = 0;
    struct heap_node *node;
    while ((node = heap_peek(&sim->events)) != NULL) {
        struct sim_event *event = event_of(node);
        bool decision = event->kind == EVENT_APPLY && event->leadership == sim->leadership;
        heap_remove(&sim->events, node);
        if (event->kind == EVENT_APPLY && !decision) {
            apply_event(sim, event);
        } else if (decision && ghosts && below(sim, 2) == 0) {
            assert_true(count < 4096);
            sim->entries_on_way--;
            kept[count++] = node;
        } else if (decision && (lost || (ghosts && below(sim, 2) == 0))) {
            sim->entries_on_way--;
            free_event(event);
        } else if (decision) {
            apply_event(sim, event);
        } else {
            assert_true(count < 4096);
            kept[count++] = node;
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        struct sim_event *event = event_of(kept[i]);
        if (event->kind == EVENT_APPLY)
            push_event(sim, event, sim->real_ms + (int64_t)below(sim, 5000));
        else
            OK(heap_set(&sim->events, kept[i], kept[i]->key));
    }
    sim->haunted |= ghosts;
    bool is_same = sim->config.node_id != NULL && sim->leader != NULL && strcmp(sim->config.node_id, sim->leader) == 0;
    sim->config.node_id = sim->leader;
    if (is_same && sim->leadership % 2 == 0) {
        reload_leader(sim);
    } else {
        scheduler_free(sim->scheduler);
        sim->scheduler = new_leader(sim);
    }
    sim->blocked_flights = sim->has_one_flight ? leave_one_flight(sim->scheduler) : 0;
    sim->leadership++;
    sim->poke = true;
}

/* A run whose turn came before its delay was over counts as one that waits for its time, until a leader finds that
 * another run of its job is active again. */
static bool has_delayed_turn(const struct sim *sim)
{
    for (uint32_t i = 0; i < sim->run_count; i++)
        for (uint32_t j = 0; j < sim->job_count && sim->runs[i]->status == RUN_PENDING; j++)
            if (sim->runs[i]->phase == PHASE_WAITING && sim->jobs[j].serial == sim->runs[i]->serial &&
                sim->jobs[j].rules.jitter_ms > 0)
                return true;
    return false;
}

static void compare_stats(const struct sim *sim, const struct scheduler *other)
{
    struct scheduler_stats mine, theirs;
    scheduler_stats_get(sim->scheduler, &mine);
    scheduler_stats_get(other, &theirs);
    assert_int_equal(mine.jobs, theirs.jobs);
    assert_int_equal(mine.jobs_enabled, theirs.jobs_enabled);
    assert_int_equal(mine.jobs_held, theirs.jobs_held);
    assert_int_equal(mine.open_runs, theirs.open_runs);
    assert_int_equal(mine.open_runs, sim->open_count);
    if (!has_delayed_turn(sim))
        assert_int_equal(mine.ready + mine.backoff, theirs.ready + theirs.backoff);
    assert_int_equal(mine.running, theirs.running);
    assert_int_equal(mine.decisions_in_flight, sim->blocked_flights);
    uint32_t running = 0;
    for (uint32_t i = 0; i < sim->run_count; i++)
        running += sim->runs[i]->status == RUN_PENDING &&
                   (sim->runs[i]->phase == PHASE_ASSIGNED || sim->runs[i]->phase == PHASE_RUNNING);
    assert_int_equal(mine.running, running);
}

/* A run that is past its window, but had a node to wait for at the last check, is checked again within ten seconds
 * (state/scheduler/expiry.c). A new leader checks it at once. */
static bool is_looked_at_later(const struct sim *sim, struct bytes command)
{
    enum { RECHECK_MS = 10000 };
    struct reader body = command_body(command);
    bool is_later =
        command_type_of(command) == COMMAND_CLOSE && scheduler_next_ms(sim->scheduler) <= sim_now(sim) + RECHECK_MS;
    for (uint32_t count = is_later ? take_u32(&body) : 0; count > 0 && is_later; count--)
        is_later = take_close(&body).reason == REASON_CATCHUP_WINDOW;
    return is_later;
}

/* A new leader counts the absence of a stopped node anew until that is stored, so it names another end of a wait. */
static bool is_new_wait(const struct sim *sim, struct bytes command)
{
    bool has_stopped_node = false;
    for (uint32_t i = 0; i < sim->node_count; i++)
        has_stopped_node |= sim->nodes[i].row.capacity == 0 && sim->nodes[i].row.absent_ms == 0;
    return has_stopped_node && command_type_of(command) == COMMAND_AWAIT_NODE;
}

void sim_check_settled(struct sim *sim)
{
    const struct scheduler_command *commands;
    int64_t delay = sim->delay_ms;
    uint32_t lost = sim->lost_percent;
    sim->lost_percent = 0;
    sim_flush(sim);
    sim->delay_ms = 0;
    lead(sim);
    sim->delay_ms = delay;
    sim->lost_percent = lost;
    if (sim->hold_until_ms > sim->real_ms || sim->entries_on_way > 0)
        return;
    uint64_t seed = sim->config.seed;
    struct scheduler *other = new_leader(sim);
    sim->config.seed = seed;
    follow_clock(sim, other);
    uint32_t count = scheduler_run(other, sim_now(sim), !sim->no_due_times, &commands);
    for (uint32_t i = 0; i < count; i++)
        if (!is_looked_at_later(sim, commands[i].command) && !is_new_wait(sim, commands[i].command))
            fail_msg("another leader would propose a command of type %d", (int)command_type_of(commands[i].command));
    if (count > 0) {
        scheduler_free(other);
        return;
    }
    compare_stats(sim, other);
    for (uint32_t i = 0; i < sim->job_count; i++) {
        int64_t mine = 0, theirs = 0;
        bool has = scheduler_job_next(sim->scheduler, sim->jobs[i].serial, &mine);
        assert_int_equal(has, scheduler_job_next(other, sim->jobs[i].serial, &theirs));
        assert_true(mine == theirs);
    }
    scheduler_free(other);
}

void sim_check_state(struct sim *sim)
{
    struct state_view view;
    OK(state_view_begin(sim->state, &view, &failure));
    OK(state_check_invariants(&view, &failure));
    state_view_end(&view);
}

/* --- results --- */

struct sim_run *sim_find(struct sim *sim, const struct id *execution)
{
    return map_get(&sim->runs_by_id, execution->bytes, sizeof execution->bytes);
}

struct sim_run *sim_nth(struct sim *sim, const struct sim_job *job, int trigger, uint32_t n)
{
    for (uint32_t i = 0; i < sim->run_count; i++)
        if (sim->runs[i]->serial == job->serial &&
            (trigger < 0 || sim->runs[i]->trigger == (enum run_trigger)trigger) && n-- == 0)
            return sim->runs[i];
    return NULL;
}

uint32_t sim_count(struct sim *sim, const struct sim_job *job, int trigger, int status)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < sim->run_count; i++) {
        const struct sim_run *run = sim->runs[i];
        count += (job == NULL || run->serial == job->serial) &&
                 (trigger < 0 || run->trigger == (enum run_trigger)trigger) &&
                 (status < 0 || run->status == (enum run_status)status);
    }
    return count;
}

void sim_assert_all_ended(struct sim *sim)
{
    for (uint32_t i = 0; i < sim->run_count; i++)
        if (sim->runs[i]->status == RUN_PENDING)
            fail_msg("a run of job %llu is still open: phase %d, reason %s, attempt %u, node \"%s\"",
                     (unsigned long long)sim->runs[i]->serial, (int)sim->runs[i]->phase,
                     reason_name(sim->runs[i]->reason), sim->runs[i]->attempt, sim->runs[i]->node);
    assert_int_equal(sim->open_count, 0);
}
