/* Cases for executors with CHRONOS_DETACH. */
#include "executor.h"

enum { LOOK_MS = 200, COMMIT_MS = 10000, STEP_MS = 10 };

static void create_or_omit(struct executor *executor, struct kit *kit)
{
    executor_create(executor, kit, &kit->host.table);
    if (executor->detach == NULL) {
        executor_destroy(executor);
        kit_omit(kit);
    }
    executor_need(executor, KIT_JOB_STAYS);
}

/* The config that stays writes a line at its beginning. */
static void wait_for_output(struct executor *executor, uint64_t token, const char *what)
{
    const int64_t until = monotonic_ms() + COMMIT_MS * executor->kit->patience;

    while (runs_look(token).output_size == 0 && monotonic_ms() < until) {
        executor_must_run_on(executor, token, STEP_MS);
    }
    KIT_EXPECT(executor->kit, runs_look(token).output_size > 0, "%s has passed no output", what);
}

static void check_attach(struct kit *kit)
{
    struct executor executor;

    create_or_omit(&executor, kit);
    const uint64_t first = executor_start(&executor, KIT_JOB_STAYS, OUTPUT_LIMIT);
    wait_for_output(&executor, first, "the run");
    KIT_EXPECT(kit, runs_look(first).handle.size > 0, "the work runs, but commit() was not called");
    executor_detach(&executor, first);
    (void)executor_wait(&executor, first, FORCE_MS);
    executor_detach(&executor, first); /* too late */
    executor_destroy(&executor);

    executor_create(&executor, kit, &kit->host.table);
    const uint64_t second = executor_attach(&executor, KIT_JOB_STAYS, first);
    wait_for_output(&executor, second, "attach()");
    executor_must_run_on(&executor, second, LOOK_MS);
    executor_cancel(&executor, second, 0);
    const struct run_seen seen = executor_wait(&executor, second, COMMIT_MS);
    KIT_EXPECT(kit, seen.outcome == CHRONOS_OUTCOME_CANCELLED, "a run that was attached and cancelled ended with %s",
               outcome_name(seen.outcome));
    executor_destroy(&executor);
}

const struct kit_case CASES_EXECUTOR_DETACH[] = {
    {"executor.detach", "another instance attaches to a detached run, and gets its output again", CHRONOS_KIND_EXECUTOR,
     60, check_attach},
    {NULL, NULL, 0, 0, NULL},
};
