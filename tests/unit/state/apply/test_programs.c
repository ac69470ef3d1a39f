/* NODE_PROGRAMS gives stored jobs and later versions the kind of their executor. */
#include "../fixture.h"

#include <string.h>

#include "lib/base/cleanup.h"
#include "state/command_decode.h"
#include "state/homes/failover.h"
#include "state/homes/homes.h"
#include "state/homes/programs.h"
#include "state/level.h"

/* PROGRAM_NONE: the node has no program. */
static enum status announce(struct fixture *f, const char *node, enum program_kind kind)
{
    auto_buffer struct buffer list = {.limit = NODE_PROGRAMS_SIZE_MAX};
    if (kind != PROGRAM_NONE)
        node_programs_add(&list, "upload", kind);

    struct buffer command = command_buffer();
    node_programs_encode(node, buffer_bytes(&list), &command);
    return fixture_apply(f, &command).status;
}

static uint64_t create(struct fixture *f, const char *name, const char *executor, enum program_kind proposed)
{
    struct job_spec spec = spec_named(name);
    struct id id;
    (void)stpcpy(spec.executor, executor);
    spec.rules.program = proposed;
    return create_job(f, &spec, &id);
}

static bool has_home(struct fixture *f, uint64_t job)
{
    const struct job_spec spec = spec_of(f, job);
    assert_int_equal(job_keeps_home(&spec), job_waits_for_machine(&spec));
    return job_keeps_home(&spec);
}

static void test_stored_jobs_follow_the_nodes(void **state)
{
    struct fixture *f = *state;
    fixture_raise(f, LEVEL_OWNERS);
    (void)node_up(f, "a", 1);
    (void)node_up(f, "b", 2);
    const uint64_t stored = create(f, "stored", "upload", PROGRAM_LOCAL);
    const uint64_t other = create(f, "other", "compiled", PROGRAM_NONE);
    assert_false(has_home(f, stored));

    fixture_raise(f, FEATURE_LEVEL);
    assert_true(has_home(f, create(f, "before-the-announcement", "upload", PROGRAM_LOCAL)));
    assert_int_equal(announce(f, "unknown", PROGRAM_LOCAL), STATUS_NOT_FOUND);
    assert_int_equal(announce(f, "a", PROGRAM_LOCAL), STATUS_OK);
    assert_true(has_home(f, stored));
    assert_false(has_home(f, other));
    assert_int_equal(spec_of(f, stored).version, 1);

    /* One node with local files is enough. */
    assert_int_equal(announce(f, "b", PROGRAM_ANYWHERE), STATUS_OK);
    assert_true(has_home(f, stored));
    assert_true(has_home(f, create(f, "saved-on-b", "upload", PROGRAM_ANYWHERE)));

    /* The plugin is broken on that node. */
    assert_int_equal(announce(f, "a", PROGRAM_NONE), STATUS_OK);
    assert_true(has_home(f, stored));

    assert_int_equal(announce(f, "a", PROGRAM_ANYWHERE), STATUS_OK);
    assert_false(has_home(f, stored));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_stored_jobs_follow_the_nodes, fixture_setup_unraised, fixture_teardown),
    };
    return RUN_ON_BACKENDS("programs", tests);
}
