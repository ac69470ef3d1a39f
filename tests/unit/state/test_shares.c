/* The rule that divides a limit among scopes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "state/resources/shares.h"

static const int64_t gib = INT64_C(1) << 30;

static enum share_verdict judge(struct share share, int64_t own, int64_t all)
{
    return share_judge(&share, (struct share_use){own, all}, 1);
}

static void test_each_limit_leaves_a_share_to_a_second_scope(void **state)
{
    (void)state;
    for (enum share_kind kind = 0; kind < SHARE_COUNT; kind++) {
        const struct share share = share_of(kind, 0, gib);
        const int64_t most = share_binds_late(&share) ? share.limit / 2 : share.most;
        assert_int_equal(judge(share, most - 1, most - 1), SHARE_FITS);
        assert_int_equal(judge(share, most, most), SHARE_IS_USED_UP);
        assert_int_equal(judge(share, share.most - 1, most + share.most - 1), SHARE_FITS);
    }
}

static void test_the_end_of_a_limit_is_reserved(void **state)
{
    static const struct {
        enum share_kind kind;
        int64_t limit, for_scopes;
    } cases[] = {{SHARE_OPEN_RUNS, OPEN_RUNS_SHARED_MAX, 900000},
                 {SHARE_REQUESTS, API_OPERATIONS_MAX, 3686},
                 {SHARE_LISTS, SCANS_QUEUED_MAX, 230},
                 {SHARE_IMPORTS, JOB_IMPORTS_MAX, 3}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const struct share raised = share_of(cases[i].kind, cases[i].limit, 0);
        assert_int_equal(judge(raised, 0, cases[i].for_scopes - 1), SHARE_FITS);
        assert_int_equal(judge(raised, 0, cases[i].for_scopes), SHARE_IS_RESERVED);
    }
}

static void test_shares_of_the_disk_fall_with_its_free_space(void **state)
{
    (void)state;
    assert_int_equal(share_of(SHARE_CALL_BYTES, 0, 10 * gib).most, gib);
    assert_int_equal(share_of(SHARE_CALL_BYTES, 0, -gib).most, SHARED_DISK_BYTES_MIN / SCOPE_SHARES);
    assert_int_equal(share_of(SHARE_CALL_BYTES, 5 * gib, gib).most, 5 * gib);
    assert_int_equal(share_of(SHARE_AUDIT_BYTES, 0, 10 * gib).limit, AUDIT_BYTES_MAX);
    assert_int_equal(judge(share_of(SHARE_CALL_BYTES, 0, gib), 0, 2 * gib), SHARE_FITS); /* others have the calls */
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_each_limit_leaves_a_share_to_a_second_scope),
                                       cmocka_unit_test(test_the_end_of_a_limit_is_reserved),
                                       cmocka_unit_test(test_shares_of_the_disk_fall_with_its_free_space)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
