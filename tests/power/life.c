#include "life.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "chance.h"
#include "jobs.h"
#include "lib/base/clock.h"
#include "lib/base/limits.h"
#include "lib/base/logging.h"
#include "replication/cluster/cluster_internal.h"
#include "replication/cluster/store_check.h"
#include "state/level.h"
#include "threads.h"

enum {
    TURN_MS = 1,
    BURST_MAX = 24,
};
static const uint64_t WAIT_MAX_NS = UINT64_C(120) * 1000000000;

static struct life {
    const struct life_plan *plan;
    struct promises *promises;
    uint64_t seed;
    uv_loop_t loop;
    uv_timer_t turn;
    struct cluster *cluster;
    bool is_leader, has_stopped;
    uint32_t snapshots;      /* that were asked for and have no answer */
    uint64_t snapshot_index; /* of the newest answer; 0: an error */
} life;

__attribute__((format(printf, 1, 2))) static _Noreturn void fail(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    (void)vfprintf(stderr, format, arguments);
    va_end(arguments);
    (void)fputc('\n', stderr);
    (void)fflush(stderr);
    _exit(1);
}

static void must(enum status status, const char *what, const struct error *err)
{
    if (status != STATUS_OK)
        fail("%s: %s", what, err->message);
}

static void turn(void)
{
    (void)uv_run(&life.loop, UV_RUN_ONCE);
}

#define WAIT_UNTIL(condition)                                                                                          \
    for (uint64_t from_ = life.promises->now_ns; !(condition); turn())                                                 \
        if (life.promises->now_ns - from_ > WAIT_MAX_NS)                                                               \
    fail("waited too long for %s", #condition)

/* --- callbacks --- */

static void on_changes(void *arg, const struct state_changes *changes, struct state_position applied)
{
    (void)arg;
    (void)changes;
    (void)applied;
}

static void on_lead(void *arg, bool is_leader)
{
    (void)arg;
    life.is_leader = is_leader;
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

static void on_stopped(void *arg)
{
    (void)arg;
    life.has_stopped = true;
}

static void on_changed(void *arg, uint64_t change, const struct outcome *outcome)
{
    (void)arg;
    if (outcome->status != STATUS_OK || outcome->result.status != STATUS_OK)
        fail("change %" PRIu64 " was refused: %s, %s", change, status_name(outcome->status),
             status_name(outcome->result.status));
    promises_keep(life.promises, change);
}

static void on_snapshot(void *arg, uint64_t token, const struct outcome *outcome)
{
    (void)arg;
    (void)token; /* a new one may not be possible at once */
    life.snapshots--;
    life.snapshot_index = outcome->status == STATUS_OK ? outcome->result.index : 0;
}

/* --- the start --- */

static void open_node(void)
{
    struct cluster_config config = {
        .loop = &life.loop,
        .clock = &clock_system,
        .node_id = "n1",
        .data_dir = life.plan->data_dir,
        .log_dir = life.plan->log_dir,
        .backend = life.plan->backend,
        .restore_file = life.plan->restore_file,
        .snapshot_threshold = 100,
        .snapshot_interval_ms = INT64_C(1) << 40,
        .retain_snapshots = 2,
        .leader = {.changes = on_changes, .lead = on_lead, .run = on_run},
        .runner = {.changes = on_changes},
    };
    struct error err;
    must(cluster_open(&config, &life.cluster, &err), "the node does not open", &err);
}

/* A vote that was given must not be given again. */
static void check_vote(void)
{
    const struct promises *promises = life.promises;
    const struct log_hard_state *hard = log_hard(life.cluster->stores.log);
    if (promises->term == 0)
        return;
    if (hard->node != promises->node || id_compare(&hard->cluster_id, &promises->cluster) != 0)
        fail("the node has another identity");
    if (hard->term < promises->term || (hard->term == promises->term && hard->vote != promises->node))
        fail("the node led in term %" PRIu64 " and has term %" PRIu64 " with a vote for %" PRIx64, promises->term,
             hard->term, hard->vote);
}

static void note_term(void)
{
    const struct log_hard_state *hard = log_hard(life.cluster->stores.log);
    struct cluster_status status;
    cluster_status_get(life.cluster, &status);
    life.promises->term = status.term;
    life.promises->node = hard->node;
    life.promises->cluster = hard->cluster_id;
    LOG_DEBUG("compare the jobs", LOG_U64("first_entry", status.first_index), LOG_U64("last_entry", status.last_index));
}

/* --- jobs --- */

static void check_jobs(void)
{
    struct job_state found[JOBS];
    if (!jobs_read(cluster_state(life.cluster), found) || !promises_check(life.promises, found))
        _exit(1);
}

static void change_a_job(void)
{
    struct buffer command;
    struct error err;
    if (life.promises->asked_count == ASKED_MAX)
        return;
    buffer_init(&command, ENTRY_SIZE_MAX);
    uint64_t change = jobs_change(life.promises, &life.seed, &command);
    must(cluster_propose(life.cluster, PROPOSE_CLIENT, buffer_bytes(&command),
                         (struct waiter){on_changed, NULL, change}, &err),
         "a change is refused", &err);
    buffer_deinit(&command);
}

/* --- a life --- */

static void start_turns(uint64_t first_ms)
{
    if (uv_timer_start(&life.turn, on_turn, first_ms, TURN_MS) != 0)
        fail("the timer does not start");
}

static void let_time_pass(uint64_t ms)
{
    uint64_t until = life.promises->now_ns + ms * 1000000;
    start_turns(ms);
    while (life.promises->now_ns < until)
        turn();
    start_turns(TURN_MS);
}

static void ask_for_snapshot(void)
{
    struct error err;
    life.snapshots++;
    must(cluster_take_snapshot(life.cluster, (struct waiter){on_snapshot, NULL, 0}, &err), "ask for a snapshot", &err);
}

static void save(void)
{
    WAIT_UNTIL(life.promises->kept_count == life.promises->asked_count && life.snapshots == 0);
    ask_for_snapshot();
    WAIT_UNTIL(life.snapshots == 0);
    memcpy(life.promises->saved, life.promises->now, sizeof life.promises->saved);
    life.promises->saved_index = life.snapshot_index;
}

static void step(void)
{
    uint64_t kind = chance(&life.seed, 16);
    if (kind < 12)
        for (uint64_t n = 1 + chance(&life.seed, BURST_MAX); n > 0; n--)
            change_a_job();
    if (kind == 12)
        ask_for_snapshot();
    if (kind == 13) /* the state is synced after some seconds */
        let_time_pass(chance(&life.seed, 12000));
    if (kind == 14)
        WAIT_UNTIL(life.promises->kept_count == life.promises->asked_count);
    for (uint64_t n = chance(&life.seed, 8); n > 0; n--)
        turn();
}

static void stop(void)
{
    cluster_stop(life.cluster, on_stopped, NULL);
    WAIT_UNTIL(life.has_stopped);
    cluster_free(life.cluster);
}

static void on_problem(void *arg, const char *problem)
{
    (void)arg;
    (void)fprintf(stderr, "store check: %s\n", problem);
}

/* As `chronos store check` does. */
static void check_stores(void)
{
    const struct store_check_config config = {.data_dir = life.plan->data_dir,
                                              .log_dir = life.plan->log_dir,
                                              .backend = life.plan->backend,
                                              .clock = &clock_system};
    struct store_findings findings;
    struct error err;
    must(store_check(&config, on_problem, NULL, &findings, &err), "check the stores", &err);
    if (findings.problems > 0 || !findings.has_log || findings.has_state == (findings.lost != NULL))
        fail("store check found %" PRIu64 " problems", findings.problems);
}

void life_run(const struct life_plan *plan, struct promises *promises)
{
    struct error err;
    life = (struct life){.plan = plan, .promises = promises, .seed = plan->seed};
    threads_begin(chance(&life.seed, UINT64_MAX), &promises->now_ns);
    if (uv_loop_init(&life.loop) != 0 || uv_timer_init(&life.loop, &life.turn) != 0)
        fail("the event loop does not start");
    start_turns(TURN_MS);
    if (promises->term > 0 && plan->restore_file == NULL && chance(&life.seed, 8) == 0)
        check_stores();
    open_node();
    check_vote();
    if (plan->steps > 0 && chance(&life.seed, 16) == 0) { /* as if the port of the API was in use */
        cluster_free(life.cluster);
        _exit(LIFE_OPENED);
    }
    must(cluster_start(life.cluster, &err), "the node does not start", &err);
    WAIT_UNTIL(life.is_leader);
    note_term();
    check_jobs();
    WAIT_UNTIL(cluster_feature_level(life.cluster) == FEATURE_LEVEL);
    for (uint32_t i = 0; i < plan->steps; i++)
        step();
    if (plan->saves)
        save();
    stop();
    if (chance(&life.seed, 8) == 0)
        check_stores();
    _exit(LIFE_ENDED);
}
