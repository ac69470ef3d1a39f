/* Cases for the runs of an executor: each completes once, however start, cancel and completion meet. */
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <time.h>

#include "executor.h"
#include "failing_malloc.h"

static void check_run(struct kit *kit)
{
    struct executor executor;

    executor_create(&executor, kit, &kit->host.table);
    executor_need(&executor, KIT_JOB_SUCCEEDS);
    struct run_seen seen = executor_succeed(&executor, executor_start(&executor, KIT_JOB_SUCCEEDS, OUTPUT_LIMIT));
    executor_destroy(&executor);
    kit_note(kit, "success after %lld ms, %llu bytes of output%s", (long long)(seen.completed_ms - seen.started_ms),
             (unsigned long long)seen.output_size,
             executor.jobs[0].is_notification ? "; it takes only notifications" : "");
}

/* ---- validate ---- */

enum { VALIDATORS = 4, VALIDATIONS = 200 };

static void *validate_often(void *argument)
{
    struct executor copy = *(const struct executor *)argument;
    const struct chronos_run run = job_draft(&copy.jobs[KIT_JOB_SUCCEEDS]);

    plugin_thread = CHRONOS_THREAD_POOL;
    for (int i = 0; i < VALIDATIONS; i++) {
        if (copy.ops->validate(copy.self, &run, &copy.error) != CHRONOS_OK) {
            return argument;
        }
    }
    return NULL;
}

static void check_validate(struct kit *kit)
{
    struct executor executor;
    pthread_t threads[VALIDATORS];
    unsigned failed = 0;

    executor_create(&executor, kit, &kit->host.table);
    executor_need(&executor, KIT_JOB_SUCCEEDS);
    if (executor.ops->validate == NULL) {
        executor_destroy(&executor);
        kit_note(kit, "no validate: the rules of the options are all");
        return;
    }
    for (int i = 0; i < VALIDATORS; i++) {
        KIT_EXPECT(kit, pthread_create(&threads[i], NULL, validate_often, &executor) == 0, "cannot start a thread");
    }
    for (int i = 0; i < VALIDATORS; i++) {
        void *result = NULL;

        (void)pthread_join(threads[i], &result); /* cannot fail: it is joined only here */
        failed += result != NULL;
    }
    executor_destroy(&executor);
    KIT_EXPECT(kit, failed == 0, "validate() refuses a config that it has accepted, while other threads call it");
}

/* ---- many runs ---- */

static void check_many(struct kit *kit)
{
    enum { RUNS = 64 };
    struct executor executor;
    uint64_t tokens[RUNS];

    executor_create(&executor, kit, &kit->host.table);
    executor_need(&executor, KIT_JOB_SUCCEEDS);
    for (int i = 0; i < RUNS; i++) {
        tokens[i] = executor_start(&executor, KIT_JOB_SUCCEEDS, OUTPUT_LIMIT);
    }
    for (int i = 0; i < RUNS; i++) {
        (void)executor_succeed(&executor, tokens[i]);
    }
    executor_destroy(&executor);
}

/* ---- completion before start() returns ---- */

static void on_alarm(int number)
{
    const struct timespec pause = {.tv_nsec = 3 * 1000 * 1000};

    (void)number;
    (void)nanosleep(&pause, NULL);
}

/* Holds this thread up at a random moment of start(), so that the run can complete meanwhile. */
static void arm_alarm(struct kit *kit)
{
    const struct itimerval once = {.it_value.tv_usec = 1 + (suseconds_t)seeded_below(&kit->random, 400)};

    (void)setitimer(ITIMER_REAL, &once, NULL); /* cannot fail for these arguments */
}

static void check_early_end(struct kit *kit)
{
    enum { RUNS = 60 };
    const struct sigaction action = {.sa_handler = on_alarm, .sa_flags = SA_RESTART};
    const struct itimerval never = {.it_value.tv_usec = 0};
    struct executor executor;
    unsigned early = 0;

    executor_create(&executor, kit, &kit->host.table);
    executor_need(&executor, KIT_JOB_SUCCEEDS);
    (void)sigaction(SIGALRM, &action, NULL); /* cannot fail for these arguments */
    for (int i = 0; i < RUNS; i++) {
        arm_alarm(kit);
        uint64_t token = executor_start(&executor, KIT_JOB_SUCCEEDS, OUTPUT_LIMIT);
        (void)setitimer(ITIMER_REAL, &never, NULL);
        early += executor_succeed(&executor, token).was_early;
    }
    executor_destroy(&executor);
    kit_note(kit, "%u of %d runs completed before start() returned", early, (int)RUNS);
}

/* ---- races ---- */

static void check_race(struct kit *kit)
{
    enum { RUNS = 200, PAUSE_MAX_US = 20000, WHOLE_MS = 10000 };
    struct executor executor;
    uint64_t tokens[RUNS];
    unsigned runs = 0, cancelled = 0;
    int64_t until = monotonic_ms() + WHOLE_MS * kit->patience;

    executor_create(&executor, kit, &kit->host.table);
    executor_need(&executor, KIT_JOB_SUCCEEDS);
    struct run_seen usual = executor_succeed(&executor, executor_start(&executor, KIT_JOB_SUCCEEDS, OUTPUT_LIMIT));
    uint64_t usual_us = (uint64_t)(usual.completed_ms - usual.started_ms + 1) * 1000;
    for (; runs < RUNS && monotonic_ms() < until; runs++) {
        uint64_t most_us = usual_us < PAUSE_MAX_US ? usual_us : PAUSE_MAX_US;
        struct timespec pause = {.tv_nsec = (long)seeded_below(&kit->random, most_us) * 1000};

        tokens[runs] = executor_start(&executor, KIT_JOB_SUCCEEDS, OUTPUT_LIMIT);
        (void)nanosleep(&pause, NULL); /* makes the moment of the cancel random; no result depends on it */
        executor_cancel(&executor, tokens[runs], seeded_below(&kit->random, 2) * 1000);
    }
    for (unsigned i = 0; i < runs; i++) {
        struct run_seen seen = executor_wait(&executor, tokens[i], 10000);

        KIT_EXPECT(kit, seen.outcome == CHRONOS_OUTCOME_SUCCESS || seen.outcome == CHRONOS_OUTCOME_CANCELLED,
                   "a run that was cancelled ended with %s%s%s", outcome_name(seen.outcome),
                   seen.message[0] != '\0' ? ": " : "", seen.message);
        cancelled += seen.outcome == CHRONOS_OUTCOME_CANCELLED;
    }
    executor_destroy(&executor);
    kit_note(kit, "%u runs succeeded, %u were cancelled", runs - cancelled, cancelled);
}

/* ---- duration of the calls ---- */

enum { CALLS = 15 };

static int compare_numbers(const void *one, const void *other)
{
    const int64_t *a = one, *b = other;

    return (*a > *b) - (*a < *b);
}

/* The median, because other programs can delay single calls. */
static int64_t check_duration(struct kit *kit, const char *function, int64_t took_us[CALLS])
{
    qsort(took_us, CALLS, sizeof(took_us[0]), compare_numbers);
    KIT_EXPECT(kit, took_us[CALLS / 2] <= (int64_t)CALL_MAX_MS * 1000 * kit->patience,
               "%s takes %lld ms; it must return within %d ms, because other runs wait", function,
               (long long)took_us[CALLS / 2] / 1000, (int)CALL_MAX_MS);
    return took_us[CALLS / 2];
}

static void check_quick_calls(struct kit *kit)
{
    struct executor executor;
    int64_t validate_us[CALLS], start_us[CALLS], cancel_us[CALLS];

    executor_create(&executor, kit, &kit->host.table);
    enum kit_job place = executor_longest(&executor);
    for (int i = 0; i < CALLS; i++) {
        (void)executor_validate(&executor, place); /* it has accepted the config before */
        validate_us[i] = executor.last_call_us;
        uint64_t token = executor_start(&executor, place, OUTPUT_LIMIT);
        start_us[i] = executor.last_call_us;
        executor_cancel(&executor, token, 0);
        cancel_us[i] = executor.last_call_us;
        (void)executor_wait(&executor, token, FORCE_MS);
    }
    executor_destroy(&executor);
    int64_t validate = check_duration(kit, "validate()", validate_us);
    int64_t start = check_duration(kit, "start()", start_us);
    int64_t cancel = check_duration(kit, "cancel()", cancel_us);
    kit_note(kit, "validate %lld us, start %lld us, cancel %lld us", (long long)validate, (long long)start,
             (long long)cancel);
}

/* ---- failing memory ---- */

/* The 1st, 2nd, 3rd allocation in start() fails and so on. start() may return an error, or the run may end in any way.
 */
static void check_no_memory(struct kit *kit)
{
    enum { MOST = 300 };
    struct executor executor;
    unsigned refused = 0;
    uint64_t nth = 1;

    if (!failing_malloc_is_possible()) {
        kit_omit(kit);
    }
    executor_create(&executor, kit, &kit->host.table);
    executor_need(&executor, KIT_JOB_SUCCEEDS);
    for (bool was_reached = true; was_reached && nth < MOST; nth++) {
        uint64_t token = 0;

        executor.fail_malloc_at = nth;
        int32_t status = executor_try_start(&executor, KIT_JOB_SUCCEEDS, OUTPUT_LIMIT, &token);
        was_reached = executor.did_malloc_fail;
        refused += status != CHRONOS_OK;
        if (status == CHRONOS_OK) {
            (void)executor_wait(&executor, token, 10000);
        }
    }
    executor.fail_malloc_at = 0;
    (void)executor_succeed(&executor, executor_start(&executor, KIT_JOB_SUCCEEDS, OUTPUT_LIMIT));
    executor_destroy(&executor);
    kit_note(kit, "%llu allocations failed, %u runs were refused", (unsigned long long)nth - 2, refused);
}

const struct kit_case CASES_EXECUTOR[] = {
    {KIT_FIRST_RUN, "a run succeeds and completes once", CHRONOS_KIND_EXECUTOR, 15, check_run},
    {"executor.quick-calls", "validate, start and cancel return within 50 ms", CHRONOS_KIND_EXECUTOR, 60,
     check_quick_calls},
    {"executor.validate", "validate: several threads at once, always the same answer", CHRONOS_KIND_EXECUTOR, 30,
     check_validate},
    {"executor.many", "64 runs at once complete once each", CHRONOS_KIND_EXECUTOR, 60, check_many},
    {"executor.early-end", "runs that complete before start() returns", CHRONOS_KIND_EXECUTOR, 60, check_early_end},
    {"executor.race", "start, cancel and completion at random moments: one completion", CHRONOS_KIND_EXECUTOR, 60,
     check_race},
    {"executor.no-memory", "survives that the Nth allocation in start() fails", CHRONOS_KIND_EXECUTOR, 60,
     check_no_memory},
    {NULL, NULL, 0, 0, NULL},
};
