/* Drives one executor instance under test. What a plugin must not do fails the case: a broken rule of runs.h, a call
 * that takes more than 5 s, an error without a message, a run that never completes. */
#ifndef CHECK_EXECUTOR_H
#define CHECK_EXECUTOR_H

#include "job.h"
#include "runs.h"

enum {
    CALL_MAX_MS = 50,           /* a longer call delays other runs */
    OUTPUT_LIMIT = 1024 * 1024, /* of a run */
    FORCE_MS = 3000             /* time for a killed run to end and complete */
};

struct executor {
    struct kit *kit;
    const struct chronos_executor_ops *ops;
    const struct chronos_detach *detach; /* NULL: it has no such extension */
    void *self;
    struct kit_host *host;
    struct chronos_error error;
    struct job jobs[KIT_JOBS];
    bool has_job[KIT_JOBS];
    char why[KIT_JOBS][KIT_MESSAGE_SIZE]; /* why there is no job */
    int64_t last_call_us;                 /* time that the last call of the plugin took */
    uint64_t fail_malloc_at;              /* number of the allocation in start() that fails; 0: none */
    bool did_malloc_fail;
};

/* Creates the instance, and lets it validate the configs of --job. */
void executor_create(struct executor *executor, struct kit *kit, const struct chronos_host *host);
/* Nothing may come from the plugin afterwards. Runs may be active. */
void executor_destroy(struct executor *executor);
/* Skips the case if there is no such config. */
void executor_need(struct executor *executor, enum kit_job place);
/* KIT_JOB_STAYS, or KIT_JOB_SUCCEEDS if there is no such config. Skips the case if there is none at all. */
enum kit_job executor_longest(struct executor *executor);

/* Starts a run and returns its token; waits while the plugin is BUSY. */
uint64_t executor_start(struct executor *executor, enum kit_job place, uint64_t output_limit);
/* One call of start(). */
int32_t executor_try_start(struct executor *executor, enum kit_job place, uint64_t output_limit, uint64_t *ret_token);
int32_t executor_validate(struct executor *executor, enum kit_job place);
void executor_cancel(struct executor *executor, uint64_t token, uint64_t grace_ms);
/* CHRONOS_DETACH. While a case waits, each commit() gets its answer; executor_destroy releases what has ended. */
void executor_detach(struct executor *executor, uint64_t token);
uint64_t executor_attach(struct executor *executor, enum kit_job place, uint64_t detached); /* returns the new token */
/* Waits for the completion. `timeout_ms` grows with --timeout-factor. */
struct run_seen executor_wait(struct executor *executor, uint64_t token, int64_t timeout_ms);
/* Waits for a run of KIT_JOB_SUCCEEDS, which must succeed. */
struct run_seen executor_succeed(struct executor *executor, uint64_t token);
/* Fails the case if the run ends within `ms`. */
void executor_must_run_on(struct executor *executor, uint64_t token, int64_t ms);
/* Fails the case if a rule was broken. */
void executor_check(struct executor *executor);

const char *outcome_name(int32_t outcome);
void pause_ms(int64_t ms);

#endif
