/* Cases for cancel(): once, again, too late, with an unknown token, and by force. */
#include "executor.h"

enum { LOOK_MS = 200 };

static void expect_cancelled(struct kit *kit, const struct run_seen *seen)
{
    KIT_EXPECT(kit, seen->outcome == CHRONOS_OUTCOME_CANCELLED, "a cancelled run ended with %s%s%s",
               outcome_name(seen->outcome), seen->message[0] != '\0' ? ": " : "", seen->message);
}

static void check_cancel(struct kit *kit)
{
    enum { GRACE_MS = 1000 };
    struct executor executor;

    executor_create(&executor, kit, &kit->host.table);
    executor_need(&executor, KIT_JOB_STAYS);
    uint64_t token = executor_start(&executor, KIT_JOB_STAYS, OUTPUT_LIMIT);
    executor_must_run_on(&executor, token, LOOK_MS);
    int64_t began = monotonic_ms();
    executor_cancel(&executor, token, GRACE_MS);
    struct run_seen seen = executor_wait(&executor, token, GRACE_MS + FORCE_MS);
    expect_cancelled(kit, &seen);
    executor_destroy(&executor);
    kit_note(kit, "ended after %lld ms", (long long)(seen.completed_ms - began));
}

static void check_cancel_again(struct kit *kit)
{
    struct executor executor;

    executor_create(&executor, kit, &kit->host.table);
    executor_need(&executor, KIT_JOB_STAYS);
    uint64_t one = executor_start(&executor, KIT_JOB_STAYS, OUTPUT_LIMIT);
    uint64_t other = executor_start(&executor, KIT_JOB_STAYS, OUTPUT_LIMIT);
    executor_cancel(&executor, other + 1000, 0); /* tokens of no run */
    executor_cancel(&executor, UINT64_MAX, 0);
    executor_must_run_on(&executor, one, LOOK_MS);
    for (int i = 0; i < 3; i++) {
        executor_cancel(&executor, one, LOOK_MS);
    }
    struct run_seen seen = executor_wait(&executor, one, LOOK_MS + FORCE_MS);
    expect_cancelled(kit, &seen);
    executor_cancel(&executor, one, 0); /* too late */
    executor_must_run_on(&executor, other, LOOK_MS);
    executor_cancel(&executor, other, 0);
    seen = executor_wait(&executor, other, FORCE_MS);
    expect_cancelled(kit, &seen);
    executor_cancel(&executor, other, 0);
    executor_destroy(&executor);
}

static void check_force(struct kit *kit)
{
    enum { GRACE_MS = 300, LONG_GRACE_MS = 60000 };
    struct executor executor;

    executor_create(&executor, kit, &kit->host.table);
    executor_need(&executor, KIT_JOB_STAYS);
    uint64_t token = executor_start(&executor, KIT_JOB_STAYS, OUTPUT_LIMIT);
    executor_must_run_on(&executor, token, LOOK_MS);
    int64_t began = monotonic_ms();
    executor_cancel(&executor, token, GRACE_MS);
    struct run_seen seen = executor_wait(&executor, token, GRACE_MS + FORCE_MS);
    int64_t took = seen.completed_ms - began;

    token = executor_start(&executor, KIT_JOB_STAYS, OUTPUT_LIMIT);
    executor_must_run_on(&executor, token, LOOK_MS);
    executor_cancel(&executor, token, LONG_GRACE_MS);
    executor_cancel(&executor, token, 0); /* the host has no more time */
    seen = executor_wait(&executor, token, FORCE_MS);
    expect_cancelled(kit, &seen);
    executor_destroy(&executor);
    kit_note(kit, took >= GRACE_MS ? "ended by force" : "ended before the grace period was over");
}

const struct kit_case CASES_EXECUTOR_CANCEL[] = {
    {"executor.cancel", "a cancelled run ends with CANCELLED", CHRONOS_KIND_EXECUTOR, 30, check_cancel},
    {"executor.cancel-again", "cancel three times, too late, and with tokens of no run", CHRONOS_KIND_EXECUTOR, 30,
     check_cancel_again},
    {"executor.cancel-force", "by force after grace_ms, or at once if a second cancel gives no time",
     CHRONOS_KIND_EXECUTOR, 30, check_force},
    {NULL, NULL, 0, 0, NULL},
};
