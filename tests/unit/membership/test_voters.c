/* When the warning about an even number of voters is logged. The linker replaces the core. */
#include "replication/membership/voters.h"

#include "../base/check.h"
#include "../consensus/fake.h"
#include "replication/membership/membership_internal.h"

static struct {
    struct raft_conf conf;
    int64_t now_ms;
} world;

static void fill(struct raft_status *ret)
{
    *ret = (struct raft_status){.conf = &world.conf};
}

static uint64_t monotonic_ns(void *arg)
{
    (void)arg;
    return (uint64_t)world.now_ms * 1000000;
}

static void vote(uint8_t voters)
{
    world.conf = (struct raft_conf){.count = voters};
    for (uint8_t i = 0; i < voters; i++)
        world.conf.members[i] = (struct raft_member){.id = i + 1u, .role = RAFT_VOTER};
}

static void test_only_what_lasts(void **state)
{
    static const struct clock clock = {.monotonic_ns = monotonic_ns};
    static struct membership membership = {.config = {.clock = &clock}};
    (void)state;
    membership.config.consensus = fake_consensus(0);
    NOW(&membership.config)->is_leader = true;
    world.now_ms = 1000000;
    for (uint8_t voters = 1; voters <= 3; voters++) { /* the cluster grows */
        vote(voters);
        voters_look(&membership);
        world.now_ms += VOTERS_EVEN_MS - 1;
        voters_look(&membership);
        assert_int_equal(membership_even_voters(&membership), 0);
    }
    world.now_ms += 10 * VOTERS_EVEN_MS;
    assert_int_equal(membership_even_voters(&membership), 0); /* an odd number never warns */
    vote(4);
    voters_look(&membership);
    assert_false(membership.voters.is_said);
    world.now_ms += VOTERS_EVEN_MS;
    voters_look(&membership);
    assert_int_equal(membership_even_voters(&membership), 4);
    assert_true(membership.voters.is_said);
    vote(5);
    assert_int_equal(membership_even_voters(&membership), 0); /* not immediately */
    voters_look(&membership);
    assert_int_equal(membership_even_voters(&membership), 0);
    assert_false(membership.voters.is_said); /* the next change is logged again */
    vote(0);                                 /* a node without a cluster */
    voters_look(&membership);
    world.now_ms += VOTERS_EVEN_MS;
    assert_int_equal(membership_even_voters(&membership), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_what_lasts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
