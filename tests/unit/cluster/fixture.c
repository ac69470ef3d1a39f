#include "fixture.h"
#include "replication/cluster/node.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* --- a settable clock --- */

static atomic_llong advanced_ms, set_ms;
static atomic_ullong held_ns; /* 0: the monotonic clock runs */

static int64_t wall_ms(void *arg)
{
    (void)arg;
    return clock_system.wall_ms(clock_system.arg) + atomic_load(&advanced_ms) + atomic_load(&set_ms);
}

static uint64_t monotonic_ns(void *arg)
{
    (void)arg;
    const uint64_t held = atomic_load(&held_ns);
    const uint64_t machine_ns = held != 0 ? held : clock_system.monotonic_ns(clock_system.arg);
    return machine_ns + (uint64_t)atomic_load(&advanced_ms) * 1000000;
}

void clock_hold(bool is_held)
{
    atomic_store(&held_ns, is_held ? clock_system.monotonic_ns(clock_system.arg) : 0);
}

void clock_set_ms(int64_t ms)
{
    atomic_store(&set_ms, ms);
}

static const struct clock moving_clock = {wall_ms, monotonic_ns, NULL};

void clock_advance_ms(int64_t ms)
{
    atomic_fetch_add(&advanced_ms, ms);
}

int64_t real_ms(void)
{
    return (int64_t)(clock_system.monotonic_ns(clock_system.arg) / 1000000);
}

/* --- the node --- */

static void on_changes(void *arg, const struct state_changes *changes, struct state_position applied)
{
    struct node *node = arg;
    node->batches++;
    node->changes += changes->count;
    assert_true(applied.index > node->applied.index);
    node->applied = applied;
}

static void on_runner_changes(void *arg, const struct state_changes *changes, struct state_position applied)
{
    struct node *node = arg;
    (void)changes;
    assert_true(applied.index == node->applied.index); /* the leader's callback comes first */
}

static void on_lead(void *arg, bool leading)
{
    struct node *node = arg;
    node->leads += leading;
}

static int64_t on_run(void *arg, int64_t now_ms)
{
    (void)arg;
    (void)now_ms;
    return INT64_MAX;
}

static void on_turn(uv_timer_t *timer)
{
    (void)timer;
}

struct node *node_new(const char *backend, char *folder)
{
    struct node *node = calloc(1, sizeof *node);
    assert_non_null(node);
    node->folder = folder != NULL ? folder : folder_new();
    node->owns_folder = folder == NULL;
    node->outcome_count = 40000;
    node->outcomes = calloc(node->outcome_count, sizeof *node->outcomes);
    assert_non_null(node->outcomes);
    assert_int_equal(uv_loop_init(&node->loop), 0);
    assert_int_equal(uv_timer_init(&node->loop, &node->turn), 0);
    assert_int_equal(uv_timer_start(&node->turn, on_turn, 2, 2), 0);
    node->config = (struct cluster_config){
        .loop = &node->loop,
        .clock = &moving_clock,
        .node_id = "n1",
        .data_dir = node->folder,
        .backend = backend_of(backend),
        .leader = {.changes = on_changes, .lead = on_lead, .run = on_run, .arg = node},
        .runner = {.changes = on_runner_changes, .arg = node},
    };
    return node;
}

void node_turn(struct node *node)
{
    (void)uv_run(&node->loop, UV_RUN_ONCE);
}

void node_start(struct node *node)
{
    uint32_t leads = node->leads;
    OK(cluster_open(&node->config, &node->cluster, &failure));
    node->started = true;
    node->stopped = false;
    node->applied = (struct state_position){0, 0};
    OK(cluster_start(node->cluster, &failure));
    WAIT_UNTIL(node, node->leads > leads);
}

static void on_stopped(void *arg)
{
    struct node *node = arg;
    assert_false(node->stopped);
    node->stopped = true;
}

void node_stop(struct node *node)
{
    cluster_stop(node->cluster, on_stopped, node);
    WAIT_UNTIL(node, node->stopped);
    cluster_free(node->cluster);
    node->cluster = NULL;
    node->started = false;
}

void node_free(struct node *node)
{
    if (node->started)
        node_stop(node);
    uv_close((uv_handle_t *)&node->turn, NULL);
    (void)uv_run(&node->loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&node->loop), 0); /* all handles are closed */
    if (node->owns_folder)
        folder_free(node->folder);
    free(node->outcomes);
    free(node);
}

/* --- commands --- */

static void on_outcome(void *arg, uint64_t token, const struct outcome *outcome)
{
    struct node *node = arg;
    assert_false(node->inside);
    assert_true(token < node->outcome_count);
    struct noted *mine = &node->outcomes[token];
    mine->calls++;
    assert_int_equal(mine->calls, 1);
    mine->status = outcome->status;
    mine->result = outcome->result;
    node->out_of_order |= token < node->last_done;
    node->last_done = token;
    node->done++;
}

enum status node_propose(struct node *node, enum proposal_class class, uint64_t n, struct error *err)
{
    struct buffer command;
    job_command(n, 20, &command);
    node->inside = true;
    enum status status =
        cluster_propose(node->cluster, class, buffer_bytes(&command), (struct waiter){on_outcome, node, n}, err);
    node->inside = false;
    buffer_deinit(&command);
    return status;
}

bool node_has_job(struct node *node, uint64_t n)
{
    struct state_view view;
    struct job_row row;
    struct id id = job_id(n);
    OK(state_view_begin(cluster_state(node->cluster), &view, &failure));
    enum status status = state_get_job(&view, &id, &row, &failure);
    state_view_end(&view);
    assert_true(status == STATUS_OK || status == STATUS_NOT_FOUND);
    return status == STATUS_OK;
}

struct cluster_status node_status(struct node *node)
{
    struct cluster_status status;
    cluster_status_get(node->cluster, &status);
    return status;
}

void count_read(void *arg, uint64_t token, const struct outcome *outcome)
{
    struct node *node = arg;
    (void)token;
    assert_false(node->inside);
    if (outcome->status == STATUS_OK)
        node->reads++;
}
