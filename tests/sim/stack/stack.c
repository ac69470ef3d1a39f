/* The store and the state of one node. */
#include "stack_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/codec.h"
#include "state/state_internal.h"

const bool stack_built = true;
struct error stack_error;

/* Maps take the seed of their hashes from the system, and the scheduler walks maps. So within a run the system's
 * randomness comes from the seed: the linker replaces random_bytes_secure by this function (--wrap). */
void __wrap_random_bytes_secure(void *out, size_t size);
void __real_random_bytes_secure(void *out, size_t size);
static struct random system_random;
static bool system_random_owned;

void __wrap_random_bytes_secure(void *out, size_t size)
{
    uint8_t *bytes = out;
    if (!system_random_owned) {
        __real_random_bytes_secure(out, size);
        return;
    }
    for (size_t i = 0; i < size; i++)
        bytes[i] = (uint8_t)random_next(&system_random);
}

int64_t stack_now(const struct sim *sim, const struct node *node)
{
    return WALL_START + (int64_t)sim->now + node->clock_ms + sim->model->clock_ms;
}

static int64_t continued(const struct sim *sim, const struct stack *stack)
{
    return stack->stamp_ms > 0 ? stack->stamp_ms + (int64_t)(sim->now - stack->stamped_at) : 0;
}

int64_t stack_stamp(const struct sim *sim, const struct node *node)
{
    int64_t now = stack_now(sim, node), newest = continued(sim, node->stack);
    return now > newest ? now : newest;
}

void stack_stamp_seen(const struct sim *sim, struct node *node, int64_t stamp_ms)
{
    if (stamp_ms <= continued(sim, node->stack))
        return;
    node->stack->stamp_ms = stamp_ms;
    node->stack->stamped_at = sim->now;
}

static const struct plugin_component *backend(struct sim *sim)
{
    static struct plugin_registry *registry;
    if (registry == NULL) {
        STACK_OK(sim, plugin_registry_new(&registry, &stack_error));
        STACK_OK(sim, plugin_load(registry, ABI_FIXTURE_DIR, "storage_memory.so", NULL, &stack_error));
    }
    return plugin_find(registry, CHRONOS_KIND_STORAGE, "memory");
}

/* --- saving and loading a whole state --- */

struct dump {
    struct buffer *out;
    uint8_t table;
};

static bool dump_row(void *arg, struct bytes key, struct bytes row)
{
    struct dump *dump = arg;
    put_u8(dump->out, dump->table);
    put_blob(dump->out, key.data, key.size);
    put_blob(dump->out, row.data, row.size);
    return true;
}

const struct state_file *stack_dump(struct sim *sim, struct node *node)
{
    static const struct bytes from_start = {NULL, 0};
    struct state_view view;
    struct buffer out;
    buffer_init(&out, UINT32_MAX);
    STACK_OK(sim, state_view_begin(node->stack->state, &view, &stack_error));
    for (uint8_t table = 0; table < STATE_TABLE_COUNT; table++) {
        struct dump dump = {&out, table};
        STACK_OK(sim,
                 state_walk_table(&view, (enum state_table)table, from_start, false, dump_row, &dump, &stack_error));
    }
    state_view_end(&view);
    struct state_file *file = sim_alloc(sim, sizeof *file + out.size);
    *file = (struct state_file){.size = out.size, .bytes = (const uint8_t *)(file + 1)};
    memcpy(file + 1, out.data, out.size);
    buffer_deinit(&out);
    return file;
}

static void load_rows(struct sim *sim, struct store *store, const struct state_file *file)
{
    uint32_t tables[STATE_TABLE_COUNT];
    struct store_txn txn;
    struct reader reader = reader_of(file->bytes, file->size);
    for (int i = 0; i < STATE_TABLE_COUNT; i++)
        STACK_OK(sim, store_table(store, state_table_name((enum state_table)i), 0, &tables[i], &stack_error));
    STACK_OK(sim, store_begin(store, CHRONOS_TXN_WRITE, &txn, &stack_error));
    while (!reader_done(&reader)) {
        uint8_t table = take_u8(&reader);
        struct bytes key = take_blob(&reader), row = take_blob(&reader);
        sim_require(sim, !reader.failed && table < STATE_TABLE_COUNT, "stack: a state file can be read", NULL);
        STACK_OK(sim, store_put(&txn, tables[table], key, row, 0, &stack_error));
    }
    STACK_OK(sim, store_commit(&txn, &stack_error));
}

static void open_state(struct sim *sim, struct stack *stack, const struct state_file *file)
{
    struct store_options options = {.role = CHRONOS_STORAGE_STATE, .directory = "/", .max_readers = 8};
    STACK_OK(sim, store_open(backend(sim), "state", NULL, &clock_system, &options, &stack->store, &stack_error));
    STACK_OK(sim, state_new(stack->store, &stack->state, &stack_error));
    if (file == NULL)
        return;
    state_free(stack->state);
    stack->state = NULL;
    load_rows(sim, stack->store, file);
    STACK_OK(sim, state_new(stack->store, &stack->state, &stack_error));
}

static void close_state(struct stack *stack)
{
    state_free(stack->state);
    store_close(stack->store);
    stack->state = NULL;
    stack->store = NULL;
}

/* --- start and stop --- */

void stack_boot(struct sim *sim, struct node *node, const struct state_file *file)
{
    struct stack *stack = calloc(1, sizeof *stack);
    if (stack == NULL)
        abort();
    node->stack = stack;
    state_changes_init(&stack->changes);
    stack->session = ++sim->model->next_session;
    leases_boot(sim, node);
    open_state(sim, stack, file);
    stack_stamp_seen(sim, node, state_last_stamp(stack->state));
    if (state_applied(stack->state).index != node->machine.applied.index)
        sim_fail(sim, "stack: %s: the state stands at %llu, the log says %llu", node_name(sim, node->id),
                 (unsigned long long)state_applied(stack->state).index,
                 (unsigned long long)node->machine.applied.index);
    event_push(sim, sim->now + 1 + sim_below(sim, STACK_EVERY), EVENT_STACK, node, NULL, 0, 0);
}

void stack_crash(struct node *node)
{
    if (node->stack == NULL)
        return;
    leader_end(node);
    leases_crash(node->stack);
    close_state(node->stack);
    state_changes_deinit(&node->stack->changes);
    free(node->stack);
    node->stack = NULL;
}

void stack_install(struct sim *sim, struct node *node, const struct state_file *file)
{
    leader_end(node);
    close_state(node->stack);
    open_state(sim, node->stack, file);
    stack_stamp_seen(sim, node, state_last_stamp(node->stack->state));
    attempts_walk(sim, node);
}

/* --- apply --- */

static uint64_t hash_changes(const struct state_changes *changes, const struct apply_result *result)
{
    uint8_t bytes[24];
    store_le64(bytes, result->status);
    store_le64(bytes + 8, (uint64_t)result->version << 32 | result->stale_count);
    store_le64(bytes + 16, changes->count);
    uint64_t hash = hash64(1, bytes, sizeof bytes);
    for (uint32_t i = 0; i < changes->count; i++) {
        const struct state_change *change = &changes->items[i];
        store_le64(bytes, (uint64_t)change->kind << 32 | (uint64_t)change->status << 16 | (uint64_t)change->reason);
        store_le64(bytes + 8, change->serial);
        store_le64(bytes + 16, (uint64_t)change->scheduled_ms);
        hash = hash64(hash, bytes, sizeof bytes);
        hash = hash64(hash, change->execution.bytes, sizeof change->execution.bytes);
        hash = hash64(hash, change->row.data, change->row.size);
    }
    return hash;
}

/* Not after each entry, because it reads every row. */
static uint64_t hash_rows(struct sim *sim, struct stack *stack)
{
    struct state_view view;
    uint64_t hash = 0;
    STACK_OK(sim, state_view_begin(stack->state, &view, &stack_error));
    STACK_OK(sim, state_hash(&view, &hash, &stack_error));
    state_view_end(&view);
    return hash;
}

uint64_t stack_apply(struct sim *sim, struct node *node, const struct blob *blob)
{
    enum { ALL_ROWS_EVERY = 128 };
    struct stack *stack = node->stack;
    struct apply_result result = {.index = 0};
    struct bytes command = {blob->entry.data, blob->entry.size};
    if (blob->entry.type == RAFT_ENTRY_CONF)
        command = (struct bytes){NULL, 0};
    struct state_entry entry = {.index = blob->entry.id.index, .term = blob->entry.id.term, .command = command};
    state_changes_clear(&stack->changes);
    STACK_OK(sim, state_apply(stack->state, &entry, 1, &result, &stack->changes, &stack_error));
    stack_stamp_seen(sim, node, state_last_stamp(stack->state));
    if (blob->entry.id.index == sim->model->applied + 1)
        model_apply(sim, node, blob);
    leader_applied(sim, node, blob, &result);
    attempts_changed(sim, node);
    uint64_t hash = hash_changes(&stack->changes, &result);
    return blob->entry.id.index % ALL_ROWS_EVERY == 0 ? hash ^ hash_rows(sim, stack) : hash;
}

void stack_event(struct sim *sim, struct node *node)
{
    leader_run(sim, node);
    attempts_run(sim, node);
    hosts_run(sim, node);
    items_run(sim, node);
    new_items_run(sim, node);
    if (!stop_run(sim, node))
        return;
    event_push(sim, sim->now + STACK_EVERY, EVENT_STACK, node, NULL, 0, 0);
}

/* --- the run --- */

void stack_world_begin(struct sim *sim)
{
    struct model *model = calloc(1, sizeof *model);
    if (model == NULL)
        abort();
    sim->model = model;
    random_seed(&system_random, sim->seed);
    system_random_owned = true;
    map_init(&model->runs);
    map_init(&model->flow.rounds);
    id_source_init(&model->ids, sim->seed | 1);
    STACK_OK(sim, zone_table_new((struct zone_loader){.load = NULL}, &model->zones, &stack_error));
    STACK_OK(sim, zone_table_get(model->zones, "UTC", &model->utc, &stack_error));
    model->upgrades_at = sim_below(sim, 4) == 0 ? sim_below(sim, sim->options.end) : 0;
    model->sets_clock = sim_below(sim, 8) < 3;
    model->stops_nodes = sim->options.orderly || sim_below(sim, 2) == 0;
    model->wanted = 1 + (uint32_t)sim_below(sim, DRAWN_JOBS_MAX);
    model->duties.has_rules = sim_below(sim, 3) > 0;
    model->duties.has_pauses = model->duties.has_rules && sim_below(sim, 2) == 0;
    model->flow.is_wanted = sim_below(sim, 2) == 0;
    if (model->flow.is_wanted) /* to save time */
        model->wanted = 1 + model->wanted / 4;
    if (sim->options.leases) {
        model->duties.has_rules = true;
        model->duties.has_pauses = model->flow.is_wanted = model->stops_nodes = false;
    }
    if (!sim->options.hosts && !sim->options.items)
        return;
    model->wanted = 1;
    model->duties.has_rules = model->duties.has_pauses = model->flow.is_wanted = false;
}

void stack_world_end(struct sim *sim)
{
    for (uint32_t i = 0; i < NODES_MAX; i++)
        stack_crash(&sim->nodes[i]);
    if (sim->model != NULL)
        model_free(sim);
    sim->model = NULL;
    system_random_owned = false;
}

void stack_compare(struct sim *sim)
{
    const struct node *leader = leader_node(sim);
    for (uint32_t i = 0; leader != NULL && i < sim->node_count; i++) {
        const struct node *node = &sim->nodes[i];
        if (node->stack != NULL && node->machine.applied.index == leader->machine.applied.index)
            sim_require(sim, hash_rows(sim, node->stack) == hash_rows(sim, leader->stack), "equal states: in the end",
                        node);
    }
}

static bool all_ended(const struct sim *sim)
{
    return sim->model->open_count == 0;
}

static void check_states(struct sim *sim)
{
    struct state_view view;
    for (uint32_t i = 0; i < sim->node_count; i++) {
        if (sim->nodes[i].stack == NULL)
            continue;
        STACK_OK(sim, state_view_begin(sim->nodes[i].stack->state, &view, &stack_error));
        STACK_OK(sim, state_check_invariants(&view, &stack_error));
        state_view_end(&view);
    }
}

static void check_quiet(struct sim *sim)
{
    const struct node *node = sim->nodes;
    struct state_view view;
    while (node < sim->nodes + sim->node_count &&
           (node->stack == NULL || node->machine.applied.index != sim->model->applied))
        node++;
    sim_require(sim, node < sim->nodes + sim->node_count, "stack: a node has applied the newest entry", NULL);
    STACK_OK(sim, state_view_begin(node->stack->state, &view, &stack_error));
    rounds_end(sim, &view);
    items_end(sim);
    new_items_end(sim);
    receiver_end(sim, &view);
    state_view_end(&view);
}

void stack_await_stops(struct sim *sim)
{
    while (stop_is_any(sim))
        sim_run_until(sim, sim->now + TICK);
}

enum { WALL_LIMIT = 400000 };

static void await_quiet(struct sim *sim)
{
    enum { STEP = 10 * TICK };
    const uint64_t limit = sim->now + WALL_LIMIT;
    for (uint64_t quiet = 0; quiet < 100 && sim->now < limit; quiet = all_ended(sim) ? quiet + 1 : 0)
        sim_run_until(sim, sim->now + STEP);
}

/* Whether each open run belongs to a job that has a queue. */
static bool only_queues_are_left(struct sim *sim)
{
    uint64_t in_queues = 0;
    for (uint32_t i = 0; i < sim->model->job_count; i++) {
        uint64_t open = 0;
        bool has_queue = false;
        for (const struct model_run *run = sim->model->first_run; run != NULL; run = run->next) {
            const bool is_open = run->serial == sim->model->jobs[i].serial && run->status == RUN_PENDING;
            open += is_open;
            has_queue |= is_open && run->phase == PHASE_WAITING;
        }
        in_queues += has_queue ? open : 0;
    }
    return in_queues == sim->model->open_count;
}

/* The runs of a queue take turns, so its time depends on its length. False: the queues have stopped shrinking. */
static bool drain_queues(struct sim *sim)
{
    enum { TURN_LIMIT = 20000 };
    while (!all_ended(sim)) {
        const uint64_t before = sim->model->open_count;
        sim_run_until(sim, sim->now + TURN_LIMIT);
        if (sim->model->open_count >= before)
            return false;
    }
    return true;
}

/* No job is enabled any more, so all runs must end. Each takeover waits for a lease. Clients are quiet, because full
 * queues would delay each step by a thousand entries, and snapshots are sent in large chunks: both only cost time. */
void stack_liveness(struct sim *sim)
{
    enum { CHUNK_BYTES_MIN = 20000 };
    const uint64_t healed_at = sim->now;
    uint32_t chunk_bytes = sim->options.chunk_bytes;
    if (chunk_bytes < CHUNK_BYTES_MIN)
        sim->options.chunk_bytes = CHUNK_BYTES_MIN;
    sim->client_calm = true;
    await_quiet(sim);
    if (!all_ended(sim) && only_queues_are_left(sim) && drain_queues(sim))
        await_quiet(sim);
    if (!all_ended(sim)) {
        stack_describe(sim);
        sim_fail(sim, "runs end: %llu of %llu runs are open %u s after healing",
                 (unsigned long long)sim->model->open_count, (unsigned long long)sim->model->run_count,
                 (unsigned)((sim->now - healed_at) / 1000));
    }
    sim->client_calm = false;
    sim->options.chunk_bytes = chunk_bytes;
    check_quiet(sim);
    check_states(sim);
}

void stack_describe(struct sim *sim)
{
    char text[ID_TEXT_SIZE];
    for (uint32_t i = 0; i < sim->node_count; i++)
        if (sim->nodes[i].stack != NULL)
            TRACE(sim, &sim->nodes[i], "session %llu, %u attempts, applied %llu",
                  (unsigned long long)sim->nodes[i].stack->session, sim->nodes[i].stack->attempt_count,
                  (unsigned long long)sim->nodes[i].machine.applied.index);
    for (const struct model_run *run = sim->model->first_run; run != NULL && sim->trace; run = run->next) {
        if (run->status != RUN_PENDING)
            continue;
        id_format("exec_", &run->execution, text);
        TRACE(sim, NULL, "open: %s of job %llu, phase %d (%s), attempt %u at %s, session %llu", text,
              (unsigned long long)run->serial, (int)run->phase, reason_name(run->reason), run->attempt, run->node,
              (unsigned long long)run->session);
    }
}
