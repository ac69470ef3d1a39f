/* When a node calls its own disk stalled or slow. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "lib/base/cleanup.h"
#include "node/daemon/condition/own_disk.h"

enum { MINUTE = 12, HOUR = 60 * MINUTE }; /* in looks */

struct scene {
    struct own_disk disk;
    struct disk_activity activity;
    uint64_t accesses[DISK_USER_COUNT];
};

static struct scene new_scene(void)
{
    return (struct scene){
        .activity = {.log_directory = "/log", .data_directory = "/data", .election_timeout_ms = 1000}};
}

static enum disk_fault look(struct scene *scene, int count)
{
    for (int i = 0; i < count; i++) {
        disk_waits_look(&scene->disk.waits, scene->accesses);
        own_disk_look(&scene->disk, &scene->activity, scene->accesses[DISK_USER_LOG]);
    }
    return own_disk_worst_fault(&scene->disk);
}

static enum disk_fault look_at_slow_writes(struct scene *scene, int count, int looks_between)
{
    for (int i = 0; i < count; i++) {
        scene->activity.slow.count++;
        scene->activity.slow.wait_ms = 2030;
        (void)look(scene, looks_between);
    }
    return own_disk_worst_fault(&scene->disk);
}

static void assert_says(const struct scene *scene, const char *part)
{
    auto_buffer struct buffer text = {.limit = 512};
    own_disk_describe(&scene->disk, own_disk_worst_fault(&scene->disk), &text);
    assert_non_null(strstr(text.data, part));
}

static void test_each_thread_stalls_after_a_minute(void **state)
{
    (void)state;
    for (int writer = 0; writer < DISK_USER_COUNT; writer++) {
        struct scene scene = new_scene();
        assert_int_equal(look(&scene, HOUR), DISK_FAULT_NONE);

        scene.accesses[writer] = 7;
        assert_int_equal(look(&scene, MINUTE), DISK_FAULT_NONE);
        assert_int_equal(look(&scene, 1), DISK_FAULT_STALLED);
        assert_says(&scene, writer == DISK_USER_LOG ? "the disk of /log" : "the disk of /data");

        scene.accesses[writer] += 2; /* the next write hangs too */
        assert_int_equal(look(&scene, 1), DISK_FAULT_STALLED);
        scene.accesses[writer] = 0;
        assert_int_equal(look(&scene, 1), DISK_FAULT_NONE);
    }
}

static void test_a_busy_writer_does_not_stall(void **state)
{
    (void)state;
    struct scene scene = new_scene();
    for (int i = 0; i < HOUR; i++) {
        scene.accesses[DISK_USER_LOG]++;
        assert_int_equal(look(&scene, 1), DISK_FAULT_NONE);
    }
}

static void test_one_slow_write_is_no_fault(void **state)
{
    (void)state;
    struct scene scene = new_scene();
    scene.activity.slow.lost_roles++;
    assert_int_equal(look_at_slow_writes(&scene, 1, 1), DISK_FAULT_NONE);
    assert_true(own_disk_prevents_election(&scene.disk));
    for (int i = 0; i < HOUR; i++)
        assert_int_equal(look(&scene, 1), DISK_FAULT_NONE);
    assert_false(own_disk_prevents_election(&scene.disk));

    /* The role that was lost an hour ago does not count for a follower. */
    assert_int_equal(look_at_slow_writes(&scene, HOUR, 1), DISK_FAULT_NONE);
}

static void test_slow_writes_that_cost_the_role_and_last(void **state)
{
    (void)state;
    struct scene scene = new_scene();
    scene.activity.slow.lost_roles++;
    assert_int_equal(look_at_slow_writes(&scene, MINUTE, 1), DISK_FAULT_NONE);
    assert_int_equal(look_at_slow_writes(&scene, 1, 1), DISK_FAULT_SLOW);
    assert_says(&scene, "the disk of /log took 2.1s");
    assert_says(&scene, "election_timeout (1s)");

    assert_int_equal(look_at_slow_writes(&scene, 10, MINUTE + 1), DISK_FAULT_SLOW);
    assert_int_equal(look(&scene, MINUTE), DISK_FAULT_NONE);
}

static void test_the_end_of_a_stall_is_no_slow_write(void **state)
{
    (void)state;
    struct scene scene = new_scene();
    scene.accesses[DISK_USER_LOG] = 1;
    scene.activity.slow.lost_roles++;
    assert_int_equal(look(&scene, MINUTE + 1), DISK_FAULT_STALLED);
    assert_says(&scene, "election_timeout (1s)");

    scene.accesses[DISK_USER_LOG] = 0;
    assert_int_equal(look_at_slow_writes(&scene, 1, 1), DISK_FAULT_NONE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_thread_stalls_after_a_minute),
        cmocka_unit_test(test_a_busy_writer_does_not_stall),
        cmocka_unit_test(test_one_slow_write_is_no_fault),
        cmocka_unit_test(test_slow_writes_that_cost_the_role_and_last),
        cmocka_unit_test(test_the_end_of_a_stall_is_no_slow_write),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
