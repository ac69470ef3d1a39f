/* The table of jobs against a plain array. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "state/scheduler/scheduler_internal.h"

enum { SERIALS = 5000, CHANGES = 200000 };

static void check(const struct job_table *table, struct job *const expected[SERIALS])
{
    uint32_t cursor = 0, count = 0;
    for (uint64_t serial = 0; serial < SERIALS; serial++) {
        assert_ptr_equal(job_table_find(table, serial), expected[serial]);
        if (expected[serial] == NULL)
            continue;
        assert_int_equal(expected[serial]->serial, serial);
        assert_ptr_equal(job_table_next(table, &cursor), expected[serial]);
        count++;
    }
    assert_null(job_table_next(table, &cursor));
    assert_int_equal(table->count, count);
}

/* First nearly all jobs are there, at the end few, so that blocks come and go. */
static void jobs_come_and_go(void **state)
{
    static struct job *expected[SERIALS];
    struct job_table table = {.count = 0};
    (void)state;
    srand(4);
    for (int i = 0; i < CHANGES; i++) {
        uint64_t serial = (uint64_t)rand() % SERIALS;
        bool wanted = rand() % CHANGES > i;
        if (wanted && expected[serial] == NULL) {
            expected[serial] = job_table_add(&table, serial);
            assert_non_null(expected[serial]);
        } else if (!wanted && expected[serial] != NULL) {
            job_table_remove(&table, expected[serial]);
            expected[serial] = NULL;
        }
        if (i % (CHANGES / 10) == 0)
            check(&table, expected);
    }
    check(&table, expected);
    job_table_deinit(&table);
    assert_null(job_table_find(&table, 1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(jobs_come_and_go)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
