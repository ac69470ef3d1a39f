/* Which of two clusters of one origin holds its jobs. The linker replaces consensus. */
#include "replication/membership/membership_internal.h"

#include "../base/check.h"
#include "../consensus/fake.h"

enum { PRODUCTION = 1, COPY = 2, START_MS = 1000000 };

static int64_t now_ms;

static void fill(struct raft_status *ret)
{
    (void)ret;
}

static int64_t wall_ms(void *arg)
{
    (void)arg;
    return now_ms;
}

static uint64_t monotonic_ns(void *arg)
{
    return (uint64_t)wall_ms(arg) * 1000000;
}

static struct hello node_of(uint8_t cluster, int64_t running_since_ms)
{
    return (struct hello){.cluster_id = {{cluster}},
                          .restored_from = {{cluster == COPY ? PRODUCTION : 0}},
                          .features = HELLO_TELLS_RUNNING,
                          .running_since_ms = running_since_ms};
}

/* A node that gets a leader at START_MS. */
static struct membership *start(uint8_t cluster)
{
    static const struct clock clock = {wall_ms, monotonic_ns, NULL};
    static const struct leader_ops leader;
    static struct membership membership;
    now_ms = START_MS;
    membership = (struct membership){.self = node_of(cluster, 0),
                                     .config = {.clock = &clock, .consensus = fake_consensus(0), .leader = &leader}};
    membership_led(&membership, true);
    return &membership;
}

static bool yields_to(struct membership *membership, struct hello remote)
{
    struct twin twin;
    origin_met_twin(membership, &remote);
    return membership_twin(membership, &twin) && twin.has_precedence;
}

static void leaderless_for(struct membership *membership, int64_t ms)
{
    membership_led(membership, false);
    now_ms += ms;
    membership_led(membership, true);
}

static void an_election_is_no_break(void **state)
{
    struct membership *membership = start(PRODUCTION);
    (void)state;
    leaderless_for(membership, 9000);
    assert_false(yields_to(membership, node_of(COPY, START_MS + 1)));
    leaderless_for(membership, 11000);
    assert_true(yields_to(membership, node_of(COPY, START_MS + 1)));
}

static void a_rolling_restart_is_no_break(void **state)
{
    struct membership *membership = start(PRODUCTION);
    const struct hello member = node_of(PRODUCTION, START_MS - 5000);
    (void)state;
    assert_true(yields_to(membership, node_of(COPY, START_MS - 1000)));
    origin_met_member(membership, &member);
    assert_false(yields_to(membership, node_of(COPY, START_MS - 1000)));
}

static void exactly_one_yields_at_equal_times(void **state)
{
    (void)state;
    assert_int_not_equal(yields_to(start(PRODUCTION), node_of(COPY, START_MS)),
                         yields_to(start(COPY), node_of(PRODUCTION, START_MS)));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_election_is_no_break),
        cmocka_unit_test(a_rolling_restart_is_no_break),
        cmocka_unit_test(exactly_one_yields_at_equal_times),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
