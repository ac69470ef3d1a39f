/* Which nodes a node connects to. The linker replaces the core and the transport. */
#include "replication/membership/membership_internal.h"

#include <string.h>

#include "../base/check.h"
#include "../consensus/fake.h"
#include "replication/membership/membership_internal.h"

enum { SELF = 1, LISTED_MAX = 64 };

static struct {
    struct raft_conf conf;
    uint64_t last; /* last index of the log */
    struct transport_peer listed[LISTED_MAX];
    uint32_t count;
} world;

enum status __wrap_transport_set_peers(struct transport *transport, const struct transport_peer *peers, uint32_t count,
                                       struct error *err);

static void fill(struct raft_status *ret)
{
    *ret = (struct raft_status){.conf = &world.conf, .last = {.index = world.last}};
}

enum status __wrap_transport_set_peers(struct transport *transport, const struct transport_peer *peers, uint32_t count,
                                       struct error *err)
{
    (void)transport;
    (void)err;
    assert_true(count <= LISTED_MAX);
    world.count = count;
    for (uint32_t i = 0; i < count; i++)
        world.listed[i] = peers[i];
    return STATUS_OK;
}

static const char *const contacts[] = {"n1:7000", "n2:7000", "n3:7000"};

static int setup(void **state)
{
    static struct membership membership;
    memset(&world, 0, sizeof world);
    membership = (struct membership){.self = {.node = SELF},
                                     .transport = (struct transport *)(uintptr_t)1 /* never dereferenced */,
                                     .calls_changed = true,
                                     .config = {.consensus = fake_consensus(0), .peers = contacts, .peer_count = 3}};
    *state = &membership;
    return 0;
}

static void calls(uint32_t place, uint64_t id, const char *address)
{
    assert_true(place < world.count);
    assert_int_equal(world.listed[place].id, id);
    assert_string_equal(world.listed[place].address, address);
}

static void of_no_cluster(void **state)
{
    struct membership *membership = *state;
    membership_follow(membership);
    assert_int_equal(world.count, 3);
    for (uint32_t i = 0; i < 3; i++)
        calls(i, 0, contacts[i]);
}

/* The leader has connected from an address that is also a contact: the list has it once, as the leader. */
static void admitted_and_without_a_log(void **state)
{
    struct membership *membership = *state;
    membership->self.cluster_id = (struct id){{7}};
    membership->acquaintances[0] = (struct acquaintance){.id = 2, .cluster_id = {{7}}, .address = "n2:7000"};
    membership->acquaintance_count = 1;
    membership_follow(membership);
    assert_int_equal(world.count, 3);
    calls(0, 2, "n2:7000");
    calls(1, 0, "n1:7000");
    calls(2, 0, "n3:7000");
}

static void a_member(void **state)
{
    struct membership *membership = *state;
    membership->self.cluster_id = (struct id){{7}};
    world.last = 5;
    world.conf.count = 2;
    world.conf.members[0] = (struct raft_member){.id = SELF, .role = RAFT_VOTER, .address = "n1:7000"};
    world.conf.members[1] = (struct raft_member){.id = 9, .role = RAFT_VOTER, .address = "n9:7000"};
    membership_follow(membership);
    assert_int_equal(world.count, 4);
    calls(0, 9, "n9:7000");
    for (uint32_t i = 0; i < 3; i++) {
        calls(1 + i, 0, contacts[i]);
        assert_true(world.listed[1 + i].is_probe);
    }
    /* With a leader, only the address at which no member has answered is left. */
    searching_answered(membership, contacts[0], true);
    searching_answered(membership, contacts[1], false);
    searching_answered(membership, contacts[2], true);
    searching_follow(membership, true);
    membership_follow(membership);
    assert_int_equal(world.count, 2);
    calls(1, 0, contacts[1]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(of_no_cluster, setup),
        cmocka_unit_test_setup(admitted_and_without_a_log, setup),
        cmocka_unit_test_setup(a_member, setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
