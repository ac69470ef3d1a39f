/* The ring of waiting proposals. */
#include "replication/consensus/proposals.h"

#include <stdlib.h>
#include <string.h>

#include "../base/check.h"
#include "lib/base/limits.h"

static struct error failure;
#define OK(expression) assert_int_equal(expression, STATUS_OK)

enum { TERM = 3, ADDED_NS = 1000000, DECIDED_NS = 3000000 };

struct answers {
    uint64_t count, unknown, lost, next;
    bool in_order;
};

static void on_done(void *arg, uint64_t token, const struct outcome *outcome)
{
    struct answers *answers = arg;
    answers->count++;
    answers->unknown += outcome->status == STATUS_OUTCOME_UNKNOWN;
    answers->lost += outcome->status == STATUS_NO_LEADER;
    answers->in_order &= token == answers->next;
    answers->next = token + 1;
    assert_non_null(outcome->message);
}

static void decide(struct proposals *proposals, uint64_t index)
{
    proposals_decide(proposals, &(struct apply_result){.index = index}, TERM, DECIDED_NS);
}

static void add(struct proposals *proposals, struct answers *answers, uint64_t index, uint64_t token,
                uint64_t deadline_ns)
{
    OK(proposals_room(proposals, index, &failure));
    proposals_add(proposals, (struct raft_log_id){index, TERM}, (struct waiter){on_done, answers, token}, deadline_ns,
                  ADDED_NS);
}

static void test_ring_wraps(void **state)
{
    struct proposals *proposals = NULL;
    struct answers answers = {.in_order = true, .next = 100};
    uint64_t added = 100, decided = 100;
    (void)state;
    OK(proposals_new(&proposals, &failure));
    for (int round = 0; round < 50; round++) {
        for (int i = 0; i < 1777; i++, added++)
            add(proposals, &answers, added, added, 0);
        for (int i = 0; i < 1500; i++)
            decide(proposals, decided++);
        assert_int_equal(proposals_count(proposals), added - decided);
    }
    while (decided < added)
        decide(proposals, decided++);
    assert_int_equal(answers.count, added - 100);
    assert_true(answers.in_order);
    assert_int_equal(proposals_count(proposals), 0);
    proposals_free(proposals);
}

static void test_ring_is_full(void **state)
{
    struct proposals *proposals = NULL;
    struct answers answers = {.in_order = true, .next = 1};
    struct error err;
    (void)state;
    OK(proposals_new(&proposals, &failure));
    decide(proposals, 77); /* before all proposals: nobody waits for it */
    for (uint64_t i = 1; i <= PROPOSALS_MAX; i++)
        add(proposals, &answers, i, i, 0);
    assert_int_equal(proposals_room(proposals, PROPOSALS_MAX + 1, &err), STATUS_OVERLOADED);
    decide(proposals, 1);
    add(proposals, &answers, PROPOSALS_MAX + 1, PROPOSALS_MAX + 1, 0);
    assert_int_equal(answers.count, 1);
    proposals_abandon(proposals);
    assert_int_equal(answers.count, PROPOSALS_MAX + 1);
    assert_int_equal(answers.unknown, PROPOSALS_MAX);
    assert_true(answers.in_order);
    assert_int_equal(proposals_count(proposals), 0);
    add(proposals, &answers, 5, 5, 0); /* an empty ring can begin at any index */
    proposals_free(proposals);
    proposals_free(NULL);
}

static void test_deadlines(void **state)
{
    struct proposals *proposals = NULL;
    struct answers answers = {.in_order = true, .next = 1};
    (void)state;
    OK(proposals_new(&proposals, &failure));
    add(proposals, &answers, 1, 1, 1000);
    add(proposals, &answers, 2, 99, 0); /* without a deadline */
    add(proposals, &answers, 3, 2, 2000);
    assert_true(proposals_expire(proposals, 999));
    assert_int_equal(answers.count, 0);
    assert_true(proposals_expire(proposals, 1000));
    assert_int_equal(answers.unknown, 1);
    assert_true(proposals_expire(proposals, 1001)); /* not answered twice */
    assert_int_equal(answers.unknown, 1);
    decide(proposals, 1); /* applied after the deadline: already answered */
    assert_int_equal(answers.count, 1);
    assert_false(proposals_expire(proposals, 5000));
    assert_int_equal(answers.unknown, 2);
    assert_true(answers.in_order);
    assert_int_equal(proposals_count(proposals), 2);
    decide(proposals, 2);
    assert_int_equal(answers.count, 3);
    decide(proposals, 3);
    assert_int_equal(answers.count, 3);
    assert_false(proposals_expire(proposals, 9000));
    proposals_free(proposals);
}

/* Clients learn it at once; proposals of the node itself wait for the decision. */
static void test_a_leader_that_is_cut_off(void **state)
{
    struct proposals *proposals = NULL;
    struct answers answers = {.in_order = true, .next = 1};
    (void)state;
    OK(proposals_new(&proposals, &failure));
    proposals_cut_off(proposals);
    add(proposals, &answers, 1, 1, 1000);
    add(proposals, &answers, 2, 3, 0);
    add(proposals, &answers, 3, 2, 2000);
    proposals_cut_off(proposals);
    assert_true(answers.count == 2 && answers.unknown == 2 && answers.in_order);
    for (uint64_t i = 1; i <= 3; i++)
        decide(proposals, i);
    assert_int_equal(answers.count, 3);
    assert_int_equal(answers.unknown, 2);
    proposals_free(proposals);
}

/* Entries of the core lie between the proposals, and a new leader replaces some of them. */
static void test_ring_with_gaps_and_another_leader(void **state)
{
    struct proposals *proposals = NULL;
    struct answers answers = {.in_order = true, .next = 5};
    (void)state;
    OK(proposals_new(&proposals, &failure));
    add(proposals, &answers, 5, 5, 0);
    add(proposals, &answers, 8, 8, 0); /* nobody waits for 6 and 7 */
    add(proposals, &answers, 9, 9, 0);
    assert_int_equal(proposals_count(proposals), 5);
    for (uint64_t i = 5; i <= 8; i++)
        decide(proposals, i);
    assert_int_equal(answers.count, 2);
    proposals_decide(proposals, &(struct apply_result){.index = 9}, TERM + 1,
                     DECIDED_NS); /* another leader's entry was applied */
    assert_int_equal(answers.count, 3);
    assert_int_equal(answers.lost, 1); /* so this proposal was certainly not applied */
    for (uint64_t i = 10; i <= 13; i++)
        add(proposals, &answers, i, i, 0);
    /* This node leads again and continues its log at 12: proposals that wait from there on may still be in another
     * log. */
    add(proposals, &answers, 12, 20, 0);
    assert_int_equal(answers.count, 5);
    assert_int_equal(answers.unknown, 2);
    assert_int_equal(proposals_count(proposals), 3);
    for (uint64_t i = 10; i <= 12; i++)
        decide(proposals, i);
    assert_int_equal(answers.count, 8);
    assert_int_equal(answers.lost, 1);
    assert_int_equal(proposals_count(proposals), 0);
    proposals_free(proposals);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_ring_with_gaps_and_another_leader),
        cmocka_unit_test(test_ring_wraps),
        cmocka_unit_test(test_ring_is_full),
        cmocka_unit_test(test_deadlines),
        cmocka_unit_test(test_a_leader_that_is_cut_off),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
