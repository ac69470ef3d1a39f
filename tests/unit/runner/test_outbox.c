/* Reports that the cluster does not take are stored: the linker replaces cluster_propose (--wrap). */
#include "fixture.h"

#include <stdio.h>

enum answer { COMMITS, REFUSES, REFUSES_LATER, IS_SILENT };

static enum answer answer;
static struct waiter waiting[1000];
static uint32_t waiting_count;
static uv_timer_t refusal;

enum status __real_cluster_propose(struct cluster *cluster, enum proposal_class class, struct bytes command,
                                   struct waiter waiter, struct error *err);
enum status __wrap_cluster_propose(struct cluster *cluster, enum proposal_class class, struct bytes command,
                                   struct waiter waiter, struct error *err);

static void refuse_all(uv_timer_t *timer)
{
    uint32_t count = waiting_count;
    struct outcome outcome = {.status = STATUS_NO_LEADER, .message = "no leader is known yet"};
    (void)timer;
    waiting_count = 0;
    for (uint32_t i = 0; i < count; i++)
        waiting[i].done(waiting[i].arg, waiting[i].token, &outcome);
}

enum status __wrap_cluster_propose(struct cluster *cluster, enum proposal_class class, struct bytes command,
                                   struct waiter waiter, struct error *err)
{
    if (class != PROPOSE_REPORT || answer == COMMITS)
        return __real_cluster_propose(cluster, class, command, waiter, err);
    if (answer == REFUSES)
        return error_set(err, STATUS_NO_LEADER, "no leader is known yet");
    assert_true(waiting_count < sizeof waiting / sizeof waiting[0]);
    waiting[waiting_count++] = waiter;
    if (answer == REFUSES_LATER)
        assert_int_equal(uv_timer_start(&refusal, refuse_all, 1, 0), 0);
    return STATUS_OK;
}

/* Runs with 60 KB of output each: more than one command and one transaction. */
static void store_all(enum answer given)
{
    enum { RUNS = 40 };
    char directory[256];
    struct node node;
    struct node_options options = node_defaults;
    options.replicated_bytes = 1 << 16;
    temporary_directory(directory);
    node_open(&node, directory, &options);
    assert_int_equal(uv_timer_init(&node.loop, &refusal), 0);
    struct id job =
        node_job(&node, "job", "\"executor\":\"probe\",\"config\":{\"act\":\"succeed\",\"output\":\"60000\"}");
    answer = given;
    for (int i = 0; i < RUNS; i++)
        (void)node_trigger(&node, &job, NULL);
    node_wait(&node, outbox_rows(&node) == RUNS);
    answer = COMMITS;
    refuse_all(&refusal);
    node_wait(&node, outbox_rows(&node) == 0); /* the cluster has them */
    uv_close((uv_handle_t *)&refusal, NULL);
    node_close(&node);
    remove_directory(directory);
}

static void test_refused(void **state)
{
    (void)state;
    store_all(REFUSES);
}

static void test_refused_later(void **state)
{
    (void)state;
    store_all(REFUSES_LATER);
}

static void test_not_answered(void **state)
{
    (void)state;
    store_all(IS_SILENT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_refused),
        cmocka_unit_test(test_refused_later),
        cmocka_unit_test(test_not_answered),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
