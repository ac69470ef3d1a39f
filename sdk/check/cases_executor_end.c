/* Cases for the end of an executor instance while runs are active. */
#include "executor.h"
#include "surroundings.h"

enum { ACTIVE = 3, LOOK_MS = 100 };

static void start_some(struct executor *executor, uint64_t tokens[ACTIVE])
{
    enum kit_job place = executor_longest(executor);

    for (int i = 0; i < ACTIVE; i++) {
        tokens[i] = executor_start(executor, place, OUTPUT_LIMIT);
    }
    pause_ms(LOOK_MS); /* so that they have begun their work */
}

/* Drains the executor, as the daemon does when it stops. */
static void check_drain(struct kit *kit)
{
    enum { GRACE_MS = 500 };
    struct executor executor;
    uint64_t tokens[ACTIVE];

    executor_create(&executor, kit, &kit->host.table);
    start_some(&executor, tokens);
    if (executor.ops->drain != NULL) {
        executor.ops->drain(executor.self, GRACE_MS);
    }
    for (int i = 0; i < ACTIVE; i++) {
        executor_cancel(&executor, tokens[i], GRACE_MS);
    }
    for (int i = 0; i < ACTIVE; i++) {
        (void)executor_wait(&executor, tokens[i], GRACE_MS + FORCE_MS);
    }
    executor_destroy(&executor);
    kit_note(kit, executor.ops->drain != NULL ? "" : "no drain: cancel and destroy are all");
}

static void destroy_with_runs(struct kit *kit)
{
    struct executor executor;
    uint64_t tokens[ACTIVE];

    executor_create(&executor, kit, &kit->host.table);
    start_some(&executor, tokens);
    executor_destroy(&executor);
}

/* The host does this with runs that it has given up. */
static void check_destroy(struct kit *kit)
{
    enum { ROUNDS = 3 };
    struct surroundings before;
    struct surroundings after;

    destroy_with_runs(kit); /* may allocate permanent data, such as a library's tables */
    surroundings_read(kit, &before);
    for (int i = 0; i < ROUNDS; i++) {
        destroy_with_runs(kit);
    }
    surroundings_read(kit, &after);
    surroundings_compare(kit, &before, &after);
}

const struct kit_case CASES_EXECUTOR_END[] = {
    {"executor.drain", "drain, cancel and destroy with runs active", CHRONOS_KIND_EXECUTOR, 30, check_drain},
    {"executor.destroy", "destroy with runs active: no thread, descriptor, child or callback is left",
     CHRONOS_KIND_EXECUTOR, 30, check_destroy},
    {NULL, NULL, 0, 0, NULL},
};
