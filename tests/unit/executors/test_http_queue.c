/* Who gets a connection: the queue of the HTTP executor alone, without libcurl's transfers and without a clock. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "queue.h"

#define MS INT64_C(1000000)
enum { TRANSFERS_MAX = 2000 };

static struct breaker breaker;
static struct queue queue;
static struct transfer *transfers[TRANSFERS_MAX];
static size_t count, places;
static int64_t now_ns;
static const char *group; /* of the next requests */

static int64_t read_clock(const struct chronos_host *host, int32_t clock)
{
    (void)host;
    (void)clock;
    return now_ns;
}

static int setup(void **state)
{
    (void)state;
    queue_init(&queue, 256, 32, &breaker);
    count = places = 0;
    group = NULL;
    now_ns = MS;
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    while (count > 0) {
        queue_remove(&queue, transfers[--count]);
        transfer_free(transfers[count]);
    }
    return queue.hosts.children != NULL || queue.teams.children != NULL || queue.connections > 0 ||
           queue.notifications > 0;
}

/* Adds requests with a time limit of 10 s. The job "notifier" is one. `team` as in chronos_run. */
static void add(int receiver, const char *team, const char *job_id, size_t requests)
{
    static const struct chronos_host_ops ops = {.now = read_clock};
    static const struct chronos_host host = {.ops = &ops};
    static const struct transfer_settings settings = {.host = &host};
    const struct chronos_run run = {.struct_size = sizeof(run),
                                    .job_id = job_id,
                                    .trigger = strcmp(job_id, "notifier") == 0 ? "notification" : "schedule",
                                    .team = team,
                                    .places = places,
                                    .group = group};

    for (size_t i = 0; i < requests; i++) {
        struct http_job job = {.limit_ms = 10000};
        (void)snprintf(job.origin, sizeof(job.origin), "http://receiver:%d", receiver);
        assert_true(count < TRANSFERS_MAX);
        struct transfer *t = transfers[count++] = transfer_new(&settings, &run, &job);
        transfer_wait(t);
        assert_true(queue_add(&queue, t));
    }
}

static size_t take_all(void)
{
    size_t taken = 0;

    for (struct transfer *t; (t = queue_take(&queue)) != NULL; taken++) {
        t->begun_ns = now_ns;
    }
    return taken;
}

static void answer(struct transfer *t, long version)
{
    assert_true(t->begun);
    queue_note_end(t, version, now_ns);
    queue_remove(&queue, t);
}

static void test_turns_by_team_and_job(void **state)
{
    char order[16] = "";
    struct transfer *t;

    (void)state;
    queue_init(&queue, 256, 1, &breaker);
    add(1, "one", "a", 3);
    add(1, "one", "b", 2);
    add(1, "", "x", 2);
    for (size_t i = 0; (t = queue_take(&queue)) != NULL; i++) {
        order[i] = t->job_id[0];
        assert_true(t != transfers[1] || transfers[0]->group == NULL);
        answer(t, CURL_HTTP_VERSION_1_1);
    }
    assert_string_equal(order, "axbxaba");
}

static void test_slow_receivers_leave_connections_to_a_quick_one(void **state)
{
    (void)state;
    for (int i = 0; i < 20; i++) {
        add(i, NULL, "slow", 50);
    }
    assert_int_equal(take_all(), 192);
    add(20, NULL, "slow", 50);
    add(21, NULL, "quick", 50);
    assert_int_equal(take_all(), 2);
    now_ns += (QUICK_ANSWER_MS - 1) * MS;
    answer(transfers[1050], CURL_HTTP_VERSION_1_1);
    assert_int_equal(take_all(), 2);
    now_ns += MS;
    answer(transfers[1000], CURL_HTTP_VERSION_1_1);
    assert_int_equal(take_all(), 1);
}

static void test_one_receiver_leaves_a_quarter_of_the_places(void **state)
{
    (void)state;
    places = 16;
    add(1, NULL, "a", 50);
    assert_int_equal(take_all(), 12);
    add(2, NULL, "b", 50);
    assert_int_equal(take_all(), 1);
}

static void test_streams_leave_a_quarter_of_the_places(void **state)
{
    (void)state;
    places = 256;
    add(1, NULL, "a", 400);
    assert_int_equal(take_all(), 32);
    answer(transfers[0], CURL_HTTP_VERSION_2_0);
    assert_int_equal(take_all(), 192 - 31);
}

static void test_teams_together_leave_a_quarter_of_the_places(void **state)
{
    (void)state;
    places = 12; /* of 16 */
    add(1, "one", "a", 50);
    assert_int_equal(take_all(), 9);
    add(2, "two", "b", 50);
    assert_int_equal(take_all(), 3);
    add(3, "three", "c", 50);
    assert_int_equal(take_all(), 1);
}

static void test_two_teams_share_two_places(void **state)
{
    (void)state;
    places = 1; /* of 2 */
    add(1, "one", "a", 5);
    add(2, "two", "b", 5);
    add(3, "three", "c", 5);
    assert_int_equal(take_all(), 2);
}

static void test_few_places_are_all_used(void **state)
{
    (void)state;
    places = 4;
    add(1, NULL, "a", 5);
    assert_int_equal(take_all(), 4);
}

static void test_one_team_leaves_a_quarter(void **state)
{
    (void)state;
    add(0, "one", "a", 50);
    assert_int_equal(take_all(), 24);
    for (int i = 1; i < 300; i++) {
        add(i, "one", "a", 1);
    }
    assert_int_equal(take_all(), 192 - 24);
    add(0, "", "b", 1);
    assert_int_equal(take_all(), 1);
}

static void test_slow_groups_leave_connections_to_the_others(void **state)
{
    static const char *const slow[] = {"a", "b", "c", "d"};

    (void)state;
    for (size_t i = 0; i < 4; i++) {
        group = slow[i];
        add(1, NULL, "job", 20);
    }
    assert_int_equal(take_all(), 24);
    assert_true(transfers[65]->begun && !transfers[6]->begun); /* they took turns */
    group = "quick";
    add(1, NULL, "job", 20);
    assert_int_equal(take_all(), 1);
    answer(transfers[80], CURL_HTTP_VERSION_1_1);
    assert_int_equal(take_all(), 2);
    group = NULL;
    add(1, NULL, "other", 1);
    assert_int_equal(take_all(), 1);
}

static void test_a_slow_group_leaves_streams_within_its_team(void **state)
{
    (void)state;
    places = 256;
    group = "slow";
    add(1, "one", "job", 400);
    assert_int_equal(take_all(), 18);
    now_ns += QUICK_ANSWER_MS * MS;
    answer(transfers[0], CURL_HTTP_VERSION_2_0);
    assert_int_equal(take_all(), 144 - 17);
    group = "quick";
    add(1, "one", "job", 1);
    assert_int_equal(take_all(), 1);
}

static void test_notifications_always_get_one(void **state)
{
    (void)state;
    queue_init(&queue, 1, 1, &breaker);
    add(1, NULL, "a", 5);
    assert_int_equal(take_all(), 1);
    add(1, NULL, "notifier", 2);
    assert_int_equal(take_all(), 2);
}

static void test_nobody_gives_up_in_the_line(void **state)
{
    (void)state;
    queue_init(&queue, 256, 1, &breaker);
    add(1, NULL, "a", 3);
    assert_int_equal(take_all(), 1);
    now_ns += 3600000 * (int64_t)MS;
    assert_null(queue_find_overdue(&queue, now_ns));
    answer(transfers[0], CURL_HTTP_VERSION_1_1);
    assert_int_equal(take_all(), 1);
    transfer_start_timeout(transfers[1]);
    assert_int_equal(transfers[1]->deadline_ns, now_ns + 10000 * MS);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_turns_by_team_and_job),
        TEST(test_slow_receivers_leave_connections_to_a_quick_one),
        TEST(test_one_receiver_leaves_a_quarter_of_the_places),
        TEST(test_streams_leave_a_quarter_of_the_places),
        TEST(test_teams_together_leave_a_quarter_of_the_places),
        TEST(test_two_teams_share_two_places),
        TEST(test_few_places_are_all_used),
        TEST(test_one_team_leaves_a_quarter),
        TEST(test_slow_groups_leave_connections_to_the_others),
        TEST(test_a_slow_group_leaves_streams_within_its_team),
        TEST(test_notifications_always_get_one),
        TEST(test_nobody_gives_up_in_the_line),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
