/* Whose disk has space: reports, what a node reports, and to whom a leader transfers leadership. The linker replaces
 * the core and the clocks. */
#include "replication/lease/disks.h"

#include "../base/check.h"
#include "../consensus/fake.h"
#include "replication/lease/lease_internal.h"

enum { SELF = 1 };

static struct {
    struct raft_conf conf;
    int64_t now_ms;
    uint64_t to; /* node that got leadership; 0: none */
    bool is_clock_wrong;
    int64_t ahead_ms; /* how far all other clocks are ahead */
} world;

bool __wrap_consensus_let_lead(struct consensus *consensus, uint64_t to);
bool __wrap_lease_clock_agrees(const struct lease *lease);
bool __wrap_clocks_offset(const struct clocks *clocks, uint64_t node, int64_t wall_ms, int64_t monotonic_ms,
                          int64_t *ret_ms);

static void fill(struct raft_status *ret)
{
    *ret = (struct raft_status){.conf = &world.conf};
}

bool __wrap_consensus_let_lead(struct consensus *consensus, uint64_t to)
{
    (void)consensus;
    world.to = to;
    return true;
}

bool __wrap_lease_clock_agrees(const struct lease *lease)
{
    (void)lease;
    return !world.is_clock_wrong;
}

bool __wrap_clocks_offset(const struct clocks *clocks, uint64_t node, int64_t wall_ms, int64_t monotonic_ms,
                          int64_t *ret_ms)
{
    (void)clocks;
    (void)node;
    (void)wall_ms;
    (void)monotonic_ms;
    *ret_ms = world.ahead_ms;
    return true;
}

static uint64_t monotonic_ns(void *arg)
{
    (void)arg;
    return (uint64_t)world.now_ms * 1000000;
}

static int64_t wall_ms(void *arg)
{
    (void)arg;
    return world.now_ms;
}

static const struct clock fake_clock = {.monotonic_ns = monotonic_ns, .wall_ms = wall_ms};

/* This node leads a cluster of four; the last node is a learner. */
static int setup(void **state)
{
    static struct lease lease;
    world.conf = (struct raft_conf){.count = 4};
    for (uint8_t i = 0; i < 4; i++)
        world.conf.members[i] =
            (struct raft_member){.id = i + 1u, .role = i < 3 ? RAFT_VOTER : RAFT_LEARNER, .name = "n"};
    world.now_ms = 1000000;
    world.to = 0;
    world.is_clock_wrong = false;
    world.ahead_ms = 0;
    lease = (struct lease){
        .config = {.consensus = fake_consensus(0), .node = SELF, .clock = &fake_clock, .clock_tolerance_ms = 1000}};
    NOW(&lease.config)->is_leader = true;
    NOW(&lease.config)->disk = DISK_LOW;
    NOW(&lease.config)->disk_directory = "/data";
    *state = &lease;
    return 0;
}

static void hear(struct lease *lease, uint64_t node, enum disk_state state, bool is_behind)
{
    disks_heard(&lease->disks,
                &(struct disk_seen){.node = node, .heard_ms = world.now_ms, .state = state, .is_behind = is_behind});
}

static uint64_t look(struct lease *lease)
{
    world.to = 0;
    disks_look(lease);
    return world.to;
}

static void test_the_one_with_the_most_room(void **state)
{
    struct lease *lease = *state;
    assert_int_equal(look(lease), 0); /* no reports */
    hear(lease, 4, DISK_OK, false);
    assert_int_equal(look(lease), 0); /* a learner */
    hear(lease, 2, DISK_LOW, false);
    assert_int_equal(look(lease), 0); /* no better than this node's disk */
    NOW(&lease->config)->disk = DISK_CRITICAL;
    assert_int_equal(look(lease), 2);
    hear(lease, 3, DISK_OK, false);
    assert_int_equal(look(lease), 3);
    hear(lease, 3, DISK_CRITICAL, false);
    assert_int_equal(look(lease), 2);
    NOW(&lease->config)->disk = DISK_OK;
    hear(lease, 3, DISK_OK, false);
    assert_int_equal(look(lease), 0); /* this node's disk has space */
}

static void test_who_is_no_successor(void **state)
{
    struct lease *lease = *state;
    hear(lease, 2, DISK_OK, true);
    assert_int_equal(look(lease), 0); /* behind */
    hear(lease, 2, DISK_OK, false);
    world.ahead_ms = -1001;
    assert_int_equal(look(lease), 0); /* its clock is wrong, so it would transfer leadership again */
    world.ahead_ms = 1000;
    assert_int_equal(look(lease), 2);
    world.is_clock_wrong = true;
    assert_int_equal(look(lease), 0); /* clocks.c transfers leadership */
    world.is_clock_wrong = false;
    NOW(&lease->config)->is_leader = false;
    assert_int_equal(look(lease), 0);
    NOW(&lease->config)->is_leader = true;
    world.now_ms += DISK_FRESH_MS;
    assert_int_equal(look(lease), 2);
    world.now_ms++;
    assert_int_equal(look(lease), 0); /* its report is old */
}

static void follow_progress(struct lease *lease, int looks)
{
    for (int i = 0; i < looks; i++)
        disks_follow_progress(lease);
}

static void test_a_node_that_applies_nothing(void **state)
{
    struct lease *lease = *state;
    NOW(&lease->config)->disk = DISK_OK;
    hear(lease, 2, DISK_OK, false);
    follow_progress(lease, 10 * STUCK_LOOKS);
    assert_int_equal(lease_evacuation(lease), EVACUATION_NONE); /* nothing waits */

    lease->beats.target = 9;
    follow_progress(lease, STUCK_LOOKS - 1);
    assert_int_equal(lease_evacuation(lease), EVACUATION_NONE);
    assert_int_equal(look(lease), 0);
    follow_progress(lease, 1);
    assert_int_equal(lease_evacuation(lease), EVACUATION_REQUIRED);
    assert_int_equal(look(lease), 2);

    hear(lease, 2, DISK_OK, true);
    assert_int_equal(lease_evacuation(lease), EVACUATION_NONE); /* no other node does better */
    assert_int_equal(look(lease), 0);

    hear(lease, 2, DISK_OK, false);
    NOW(&lease->config)->applied_index = 1;
    follow_progress(lease, 1);
    assert_int_equal(lease_evacuation(lease), EVACUATION_NONE); /* it lags, but makes progress */
    lease_set_disk_fault(lease, DISK_FAULT_NONE, true);
    assert_int_equal(lease_evacuation(lease), EVACUATION_ADVISED);
}

static void test_members_that_left_make_room(void **state)
{
    struct lease *lease = *state;
    for (uint64_t node = 100; node < 100 + 3 * RAFT_MEMBERS_MAX; node++) {
        world.now_ms++;
        hear(lease, node, DISK_OK, false);
    }
    hear(lease, 2, DISK_OK, false);
    assert_int_equal(lease->disks.count, RAFT_MEMBERS_MAX);
    assert_int_equal(look(lease), 2);
}

/* A worse state is reported at once, a better one after a while, so that a node that was full lately does not get
 * leadership back. */
static void test_what_is_told_is_steady(void **state)
{
    struct disks disks = {.count = 0};
    int64_t now_ms = 5000;
    (void)state;
    assert_int_equal(disks_tell(&disks, DISK_OK, now_ms), DISK_OK);
    assert_int_equal(disks_tell(&disks, DISK_LOW, now_ms), DISK_LOW);
    assert_int_equal(disks_tell(&disks, DISK_CRITICAL, now_ms), DISK_CRITICAL);
    assert_int_equal(disks_tell(&disks, DISK_OK, now_ms), DISK_CRITICAL);
    assert_int_equal(disks_tell(&disks, DISK_OK, now_ms + DISK_STEADY_MS - 1), DISK_CRITICAL);
    assert_int_equal(disks_tell(&disks, DISK_CRITICAL, now_ms + DISK_STEADY_MS - 1), DISK_CRITICAL);
    now_ms += DISK_STEADY_MS;
    assert_int_equal(disks_tell(&disks, DISK_LOW, now_ms), DISK_CRITICAL); /* the time counts from here */
    assert_int_equal(disks_tell(&disks, DISK_LOW, now_ms + DISK_STEADY_MS), DISK_LOW);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_the_one_with_the_most_room, setup),
        cmocka_unit_test_setup(test_who_is_no_successor, setup),
        cmocka_unit_test_setup(test_a_node_that_applies_nothing, setup),
        cmocka_unit_test_setup(test_members_that_left_make_room, setup),
        cmocka_unit_test_setup(test_what_is_told_is_steady, setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
