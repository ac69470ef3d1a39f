/* When the leader raises the feature level, and which nodes are too old to be admitted. The linker replaces the core
 * and the state. */
#include "replication/membership/levels.h"

#include <stdlib.h>
#include <string.h>

#include "../base/check.h"
#include "../consensus/fake.h"
#include "lib/base/codec.h"
#include "replication/membership/membership_internal.h"
#include "state/level.h"

enum { SELF = 1, OLD = LEVEL_FLOOR, NEW = OLD + 1 };

static struct {
    struct raft_conf conf;
    uint32_t in_force;
    uint32_t proposed, proposals; /* the newest proposed level, and the number of proposals */
    enum status verdict;          /* result of a proposal */
    outcome_done done;
    uint64_t token;
} world;

enum status __wrap_state_view_begin(const struct state *state, struct state_view *ret, struct error *err);
void __wrap_state_view_end(struct state_view *view);
const struct state *__wrap_applier_state(const struct applier *applier);
enum status __wrap_state_get_feature_level(struct state_view *view, uint32_t *ret, struct error *err);
enum status __wrap_consensus_propose(struct consensus *consensus, enum proposal_class class, struct bytes command,
                                     struct waiter waiter, struct error *err);

static void fill(struct raft_status *ret)
{
    *ret = (struct raft_status){.role = RAFT_LEADER, .id = SELF, .leader = SELF, .conf = &world.conf};
}

enum status __wrap_state_view_begin(const struct state *state, struct state_view *ret, struct error *err)
{
    (void)err;
    *ret = (struct state_view){.state = state};
    return STATUS_OK;
}

const struct state *__wrap_applier_state(const struct applier *applier)
{
    (void)applier;
    return NULL;
}

void __wrap_state_view_end(struct state_view *view)
{
    (void)view;
}

enum status __wrap_state_get_feature_level(struct state_view *view, uint32_t *ret, struct error *err)
{
    (void)view;
    (void)err;
    *ret = world.in_force;
    return STATUS_OK;
}

enum status __wrap_consensus_propose(struct consensus *consensus, enum proposal_class class, struct bytes command,
                                     struct waiter waiter, struct error *err)
{
    assert_int_equal(class, PROPOSE_REPORT);
    assert_int_equal(command_type_of(command), COMMAND_FEATURE_LEVEL);
    (void)consensus;
    (void)err;
    world.proposals++;
    world.proposed = load_le32((const uint8_t *)command.data + COMMAND_HEADER_SIZE);
    world.done = waiter.done;
    world.token = waiter.token;
    return world.verdict;
}

static int begin(void **state)
{
    struct membership *membership = calloc(1, sizeof *membership);
    if (membership == NULL)
        return -1;
    membership->config.consensus = fake_consensus(0);
    memset(&world, 0, sizeof world);
    world.in_force = OLD;
    world.conf.count = 3;
    for (uint8_t i = 0; i < 3; i++)
        world.conf.members[i] = (struct raft_member){.id = i + 1u, .role = i < 2 ? RAFT_VOTER : RAFT_LEARNER};
    membership->self = (struct hello){.node = SELF, .feature_level = NEW};
    NOW(&membership->config)->is_elected = true;
    *state = membership;
    return 0;
}

static int end(void **state)
{
    free(*state);
    return 0;
}

static void hear(struct membership *membership, uint64_t node, uint32_t level)
{
    levels_heard(membership, &(struct hello){.node = node, .feature_level = level});
}

static void decide(struct membership *membership, enum status status)
{
    world.done(membership, world.token, &(struct outcome){.status = status, .message = ""});
}

static void it_rises_when_all_know_it(void **state)
{
    struct membership *membership = *state;
    membership_raise_level(membership);
    hear(membership, 2, NEW + 1);
    membership_raise_level(membership);
    assert_int_equal(world.proposals, 0); /* the level of node 3, a learner, is unknown */
    hear(membership, 3, OLD);
    membership_raise_level(membership);
    assert_int_equal(world.proposals, 0);
    hear(membership, 3, NEW);
    membership_raise_level(membership);
    assert_int_equal(world.proposals, 1);
    assert_int_equal(world.proposed, NEW); /* the lowest level that the members support */
    membership_raise_level(membership);
    assert_int_equal(world.proposals, 1); /* already proposed */
    world.in_force = NEW;
    decide(membership, STATUS_OK);
    membership_raise_level(membership);
    assert_int_equal(world.proposals, 1);
}

static void the_floor_waits_for_no_member(void **state)
{
    struct membership *membership = *state;
    world.in_force = LEVEL_FLOOR - 1;
    membership_raise_level(membership);
    assert_int_equal(world.proposed, LEVEL_FLOOR);

    decide(membership, STATUS_NO_LEADER);
    hear(membership, 2, NEW);
    hear(membership, 3, NEW);
    membership_raise_level(membership);
    assert_int_equal(world.proposed, NEW); /* in one step */
}

static void what_was_lost_is_proposed_again(void **state)
{
    struct membership *membership = *state;
    hear(membership, 2, NEW);
    hear(membership, 3, NEW);
    world.verdict = STATUS_OVERLOADED;
    membership_raise_level(membership);
    world.verdict = STATUS_OK;
    membership_raise_level(membership);
    assert_int_equal(world.proposals, 2);
    decide(membership, STATUS_NO_LEADER);
    membership_raise_level(membership);
    assert_int_equal(world.proposals, 3);
}

static void only_a_leader_proposes(void **state)
{
    struct membership *membership = *state;
    hear(membership, 2, NEW);
    hear(membership, 3, NEW);
    NOW(&membership->config)->is_elected = false;
    membership_raise_level(membership);
    NOW(&membership->config)->is_elected = true;
    NOW(&membership->config)->is_stopping = true;
    membership_raise_level(membership);
    assert_int_equal(world.proposals, 0);
}

static void who_left_counts_no_more(void **state)
{
    struct membership *membership = *state;
    hear(membership, 2, NEW);
    world.conf.count = 2;
    membership_raise_level(membership);
    assert_int_equal(world.proposed, NEW);
}

static void strangers_do_not_push_members_out(void **state)
{
    struct membership *membership = *state;
    hear(membership, 2, NEW);
    hear(membership, 3, 7);
    for (uint64_t stranger = 100; stranger < 100 + 3 * LEVELS_MAX; stranger++) {
        hear(membership, stranger, 9);
        assert_int_equal(membership_level_of(membership, stranger), 9);
        assert_int_equal(membership_level_of(membership, 2), NEW);
        assert_int_equal(membership_level_of(membership, 3), 7);
    }
    assert_int_equal(membership_level_of(membership, SELF), NEW);
    assert_int_equal(membership_level_of(membership, 99), 0);
}

static void who_is_too_old_is_not_admitted(void **state)
{
    struct membership *membership = *state;
    struct error err;
    world.in_force = NEW;
    assert_int_equal(levels_admit(membership, 9, "chronos-9", &err), STATUS_OK); /* its level is unknown */
    hear(membership, 9, NEW);
    assert_int_equal(levels_admit(membership, 9, "chronos-9", &err), STATUS_OK);
    hear(membership, 9, OLD);
    assert_int_equal(levels_admit(membership, 9, "chronos-9", &err), STATUS_CONFLICT);
    assert_string_equal(
        err.message,
        "node \"chronos-9\" knows feature levels up to 9 and the cluster is at level 10: install the version "
        "of the other nodes on it");
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, begin, end)
    const struct CMUnitTest tests[] = {
        TEST(it_rises_when_all_know_it),       TEST(the_floor_waits_for_no_member),
        TEST(what_was_lost_is_proposed_again), TEST(only_a_leader_proposes),
        TEST(who_left_counts_no_more),         TEST(strangers_do_not_push_members_out),
        TEST(who_is_too_old_is_not_admitted),
    };
    return cmocka_run_group_tests_name("levels", tests, NULL, NULL);
}
