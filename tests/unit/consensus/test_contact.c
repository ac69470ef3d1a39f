/* What a node concludes from its links and from the time without a leader. The linker replaces the core and the
 * links. */
#include "replication/consensus/contact.h"

#include <stdlib.h>

#include "../base/check.h"
#include "replication/consensus/consensus_internal.h"

enum { SELF = 1, ELECTION_MS = 1000 };
#define MS_NS UINT64_C(1000000)

static struct {
    struct raft_conf conf;
    enum raft_role role;
    uint64_t leader, now_ns;
    uint64_t up;        /* bit i: the link to node i */
    uint32_t silent_ms; /* on the leader: time since the others answered */
} world;

void __wrap_raft_status(const struct raft *r, struct raft_status *ret);
enum raft_role __wrap_raft_role(const struct raft *r);
struct raft_log_id __wrap_raft_last(const struct raft *r);
bool __wrap_transport_is_up(const struct transport *transport, uint64_t peer, enum transport_channel channel);

void __wrap_raft_status(const struct raft *r, struct raft_status *ret)
{
    (void)r;
    *ret = (struct raft_status){.role = world.role, .id = SELF, .leader = world.leader, .conf = &world.conf};
    if (world.role != RAFT_LEADER)
        return;
    for (uint32_t i = 1; i < world.conf.count; i++)
        ret->peers[ret->peer_count++] =
            (struct raft_peer_status){.id = i + 1, .silent_ticks = world.silent_ms / CORE_TICK_MS};
}

enum raft_role __wrap_raft_role(const struct raft *r)
{
    (void)r;
    return world.role;
}

struct raft_log_id __wrap_raft_last(const struct raft *r)
{
    (void)r;
    return (struct raft_log_id){.index = 1};
}

bool __wrap_transport_is_up(const struct transport *transport, uint64_t peer, enum transport_channel channel)
{
    (void)transport;
    assert_int_equal(channel, CHANNEL_CONTROL);
    return (world.up >> peer & 1) != 0;
}

static uint64_t monotonic_ns(void *arg)
{
    (void)arg;
    return world.now_ns;
}

static const struct clock test_clock = {.monotonic_ns = monotonic_ns};

/* Nodes 1 to `voters` are voters, the following ones learners. */
static void members(uint8_t voters, uint8_t learners)
{
    world.conf = (struct raft_conf){.count = (uint8_t)(voters + learners)};
    for (uint8_t i = 0; i < world.conf.count; i++)
        world.conf.members[i] = (struct raft_member){.id = i + 1u, .role = i < voters ? RAFT_VOTER : RAFT_LEARNER};
}

static int begin(void **state)
{
    struct consensus *consensus = calloc(1, sizeof *consensus);
    assert_non_null(consensus);
    memset(&world, 0, sizeof world);
    world.now_ns = 5000 * MS_NS;
    consensus->node = SELF;
    consensus->cluster_id.bytes[0] = 1;
    consensus->config.clock = &test_clock;
    consensus->config.election_timeout_ms = ELECTION_MS;
    consensus->transport = (struct transport *)(uintptr_t)1; /* never dereferenced */
    contact_begin(consensus);
    members(3, 0);
    *state = consensus;
    return 0;
}

static int end(void **state)
{
    free(*state);
    return 0;
}

static enum status refusal(struct consensus *consensus)
{
    struct error err;
    contact_look(consensus);
    return consensus_refuse(consensus, &err);
}

static void links_to_a_majority(void **state)
{
    struct consensus *consensus = *state;
    world.up = 1 << 2;
    assert_int_equal(refusal(consensus), STATUS_NO_LEADER); /* this node and one of the two others */
    world.up = 0;
    assert_int_equal(refusal(consensus), STATUS_NO_QUORUM);
    members(5, 0);
    world.up = 1 << 2;
    assert_int_equal(refusal(consensus), STATUS_NO_QUORUM);
    world.up = 1 << 2 | 1 << 5;
    assert_int_equal(refusal(consensus), STATUS_NO_LEADER);
    members(3, 2); /* learners do not count */
    world.up = 1 << 4 | 1 << 5;
    assert_int_equal(refusal(consensus), STATUS_NO_QUORUM);
}

static void too_long_without_a_leader(void **state)
{
    struct consensus *consensus = *state;
    world.up = 1 << 2 | 1 << 3; /* reachable, but without an answer */
    assert_int_equal(refusal(consensus), STATUS_NO_LEADER);
    world.now_ns += NO_QUORUM_ELECTIONS * ELECTION_MS * MS_NS;
    assert_int_equal(refusal(consensus), STATUS_NO_LEADER);
    world.now_ns += MS_NS;
    assert_int_equal(refusal(consensus), STATUS_NO_QUORUM);
    world.leader = 2;
    contact_look(consensus);
    assert_false(consensus->contact.is_lost);
    world.leader = 0; /* the time without a leader starts again */
    assert_int_equal(refusal(consensus), STATUS_NO_LEADER);
}

static void lead_and_step_down(struct consensus *consensus, uint32_t silent_ms, uint64_t new_term)
{
    world.role = RAFT_LEADER;
    world.leader = SELF;
    contact_follow_role(consensus, true, 7);
    world.silent_ms = silent_ms;
    contact_look(consensus);
    world.role = RAFT_FOLLOWER;
    world.leader = 0;
    contact_follow_role(consensus, false, new_term);
}

/* The links are up, but the network drops all messages. */
static void a_leader_that_nobody_answered(void **state)
{
    struct consensus *consensus = *state;
    world.up = 1 << 2 | 1 << 3;
    lead_and_step_down(consensus, 0, 7); /* the disk hangs */
    assert_false(consensus->contact.must_tell);
    assert_int_equal(refusal(consensus), STATUS_NO_LEADER);
    lead_and_step_down(consensus, ELECTION_MS - 100, 8); /* another node campaigns */
    assert_false(consensus->contact.must_tell);
    assert_int_equal(refusal(consensus), STATUS_NO_LEADER);
    lead_and_step_down(consensus, ELECTION_MS - 100, 7);
    assert_true(consensus->contact.must_tell);
    assert_true(consensus->contact.is_lost); /* before the next check */
    assert_int_equal(refusal(consensus), STATUS_NO_QUORUM);
    world.leader = 2;
    assert_int_equal(refusal(consensus), STATUS_NO_LEADER);
    world.leader = 0;
    assert_int_equal(refusal(consensus), STATUS_NO_LEADER);
}

static void who_is_no_member_has_lost_nothing(void **state)
{
    struct consensus *consensus = *state;
    members(0, 0);
    consensus->cluster_id = (struct id){{0}};
    (void)refusal(consensus);
    world.now_ns += 100 * ELECTION_MS * MS_NS;
    assert_int_equal(refusal(consensus), STATUS_NO_LEADER);
    members(3, 0);
    consensus->node = 9; /* not a member */
    consensus->is_removed = true;
    assert_int_equal(refusal(consensus), STATUS_NO_LEADER);
    consensus->transport = NULL; /* a single node, not started */
    assert_int_equal(refusal(consensus), STATUS_NO_LEADER);
}

static void the_age_of_what_it_knows(void **state)
{
    struct consensus *consensus = *state;
    assert_int_equal(consensus_contact_ms(consensus), -1);
    world.now_ns += 10 * MS_NS;
    contact_heard(consensus);
    assert_int_equal(consensus_contact_ms(consensus), 0);
    world.now_ns += 1234 * MS_NS;
    assert_int_equal(consensus_contact_ms(consensus), 1234);
    world.role = RAFT_LEADER;
    world.leader = SELF;
    contact_look(consensus);
    world.now_ns += 70 * MS_NS;
    assert_int_equal(consensus_contact_ms(consensus), 0);
    world.role = RAFT_FOLLOWER; /* this node led until the last check */
    world.now_ns += 30 * MS_NS;
    assert_int_equal(consensus_contact_ms(consensus), 100);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, begin, end)
    const struct CMUnitTest tests[] = {TEST(links_to_a_majority), TEST(too_long_without_a_leader),
                                       TEST(a_leader_that_nobody_answered), TEST(who_is_no_member_has_lost_nothing),
                                       TEST(the_age_of_what_it_knows)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
