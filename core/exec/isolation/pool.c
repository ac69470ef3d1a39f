/* The pool's mutex is never held during a call into a process. A caller holds the member instead, so that nobody frees
 * it meanwhile. The threads of the processes never take that mutex. */
#include "exec/isolation/pool.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include <chronos/ext/check.h>
#include <chronos/plugin_error.h>

#include "exec/isolation/isolated.h"
#include "exec/isolation/remote.h"
#include "lib/base/clock.h"

enum {
    FIRST_WAIT_MS = 3000,                /* for create(), before the node continues without the executor */
    CREATE_WAIT_MS = 2 * REMOTE_CALL_MS, /* for a further process; its create() has a shorter deadline */
};

struct member {
    struct member *next;
    struct remote *remote;
    uint32_t holders;
};

struct pool {
    const struct chronos_host *host;
    _Atomic uint32_t extensions; /* see remote_new */
    /* Of the executor's thread, after a successor has failed; otherwise 0: */
    int64_t retry_delay_ms, retry_at_ms;
    pthread_mutex_t mutex;  /* for the fields below, and those of the members */
    struct member *members; /* the newest first */
    struct member *shared;  /* NULL or retired: the next call starts a fresh one */
};

/* --- members --- */

static void lock(struct pool *pool)
{
    (void)pthread_mutex_lock(&pool->mutex); /* a default mutex that no thread locks twice */
}

static void unlock(struct pool *pool)
{
    (void)pthread_mutex_unlock(&pool->mutex);
}

/* Call it with the mutex held. */
static void free_ended(struct pool *pool)
{
    struct member **at = &pool->members;
    while (*at != NULL) {
        struct member *member = *at;
        if (member->holders > 0 || !remote_has_ended(member->remote)) {
            at = &member->next;
            continue;
        }

        *at = member->next;
        if (pool->shared == member)
            pool->shared = NULL;
        remote_free(member->remote);
        free(member);
    }
}

/* Starts a process. Call it with the mutex held. Returns NULL if the system has no memory or thread for it. */
static struct member *add_member(struct pool *pool, bool is_for_one_run)
{
    free_ended(pool);
    struct member *member = calloc(1, sizeof *member);
    if (member == NULL)
        return NULL;
    if (remote_new(pool->host, is_for_one_run, &pool->extensions, &member->remote) != 0) {
        free(member);
        return NULL;
    }

    member->next = pool->members;
    pool->members = member;
    return member;
}

/* Holds the member, and releases the mutex. Accepts NULL. */
static struct member *hold_and_unlock(struct pool *pool, struct member *member)
{
    if (member != NULL)
        member->holders++;
    unlock(pool);
    return member;
}

static void put_back(struct pool *pool, struct member *member)
{
    lock(pool);
    member->holders--;
    unlock(pool);
}

/* Holds the shared process, and first starts one if necessary. NULL: as add_member. */
static struct member *hold_shared(struct pool *pool)
{
    lock(pool);
    free_ended(pool);
    if (pool->shared == NULL || remote_is_retired(pool->shared->remote))
        pool->shared = add_member(pool, false);
    struct member *member = hold_and_unlock(pool, pool->shared);

    if (member != NULL)
        remote_wait_for_create(member->remote, CREATE_WAIT_MS);
    return member;
}

/* Holds the process that has the run. NULL: none has it. */
static struct member *hold_for_run(struct pool *pool, uint64_t run_token)
{
    lock(pool);
    struct member *member = pool->members;
    while (member != NULL && !remote_has_run(member->remote, run_token))
        member = member->next;
    return hold_and_unlock(pool, member);
}

static int32_t refuse_without_process(struct chronos_error *err, int32_t code)
{
    return plugin_error_retryable(err, code, EAGAIN, "start a thread for the plugin's process");
}

/* --- replacing the shared process --- */

static int64_t now_ms(const struct pool *pool)
{
    return clock_read_monotonic_ms(plugin_host_view(pool->host).clock);
}

/* Sets the time that passes before the next successor starts. 0: the shared process needs none. */
static void set_retry_delay(struct pool *pool, int64_t delay_ms)
{
    const int change = (delay_ms > 0) - (pool->retry_delay_ms > 0);
    if (change != 0)
        isolated_file_count_outdated(plugin_host_view(pool->host).component->isolated->file, change);
    pool->retry_delay_ms = delay_ms;
    pool->retry_at_ms = delay_ms > 0 ? now_ms(pool) + delay_ms : 0;
}

/* Starts a process that gets no runs from the pool, holds it, and waits for its create(). NULL: as add_member. */
static struct member *hold_separate(struct pool *pool)
{
    lock(pool);
    struct member *member = hold_and_unlock(pool, add_member(pool, true));
    if (member != NULL)
        remote_wait_for_create(member->remote, CREATE_WAIT_MS);
    return member;
}

/* Makes the successor the shared process. False: one of the two has ended, or another process is shared by now. */
static bool hand_over(struct pool *pool, struct member *old, struct member *successor)
{
    lock(pool);
    bool is_done = pool->shared == old && remote_works(successor->remote);
    if (is_done)
        is_done = remote_retire(old->remote);
    if (is_done)
        is_done = remote_promote(successor->remote);
    if (is_done)
        pool->shared = successor;
    unlock(pool);
    return is_done;
}

/* Retires the shared process only if a successor works. Each failure doubles the delay of the next attempt, because
 * the runs of the executor wait meanwhile. */
static void try_successor(struct pool *pool, struct member *old)
{
    if (!remote_works(old->remote) || now_ms(pool) < pool->retry_at_ms)
        return;

    const char *executor = plugin_host_view(pool->host).component->id;
    struct member *successor = hold_separate(pool);
    const bool is_replaced = successor != NULL && hand_over(pool, old, successor);
    if (successor != NULL && !is_replaced)
        remote_stop(successor->remote);
    if (successor != NULL)
        put_back(pool, successor);

    if (is_replaced) {
        LOG_INFO("new runs get a fresh process of the plugin, so that they can read new files",
                 LOG_STRING("executor", executor));
        set_retry_delay(pool, 0);
        return;
    }
    LOG_WARN("runs stay in the old process of the plugin, which cannot read new files",
             LOG_STRING("executor", executor));
    const int64_t delay_ms = pool->retry_delay_ms > 0 ? 2 * pool->retry_delay_ms : REMOTE_RESTART_MIN_MS;
    set_retry_delay(pool, delay_ms < REMOTE_RESTART_MAX_MS ? delay_ms : REMOTE_RESTART_MAX_MS);
}

/* As hold_shared, but first replaces a process whose confinement does not fit the present files. */
static struct member *hold_current(struct pool *pool, const struct chronos_run *run)
{
    struct member *member = hold_shared(pool);
    if (member == NULL)
        return NULL;

    const enum rules_state state = remote_compare_rules(member->remote, run);
    if (state == RULES_TOO_NARROW)
        try_successor(pool, member);
    else
        set_retry_delay(pool, 0);
    if (state == RULES_CURRENT)
        return member;

    /* A process that does not work gets new rules when it starts again. */
    if (state == RULES_TOO_WIDE && remote_retire(member->remote))
        LOG_INFO("new runs get a fresh process of the plugin, because a new mount shows private files",
                 LOG_STRING("executor", plugin_host_view(pool->host).component->id));
    remote_stop_if_idle(member->remote);
    put_back(pool, member);
    return hold_shared(pool);
}

/* --- runs --- */

/* `handle` NULL: start(). */
static int32_t attach(void *self, const struct chronos_run *run, uint32_t version, const struct chronos_bytes *handle,
                      struct chronos_error *err)
{
    struct member *member = hold_current(self, run);
    if (member == NULL)
        return refuse_without_process(err, CHRONOS_NOMEM);

    const int32_t code = remote_attach(member->remote, run, version, handle, err);
    put_back(self, member);
    return code;
}

int32_t pool_start(void *self, const struct chronos_run *run, struct chronos_error *err)
{
    return attach(self, run, 0, NULL, err);
}

/* The run goes to the shared process if a second instance cannot exist, for example because it listens on a port. */
static int32_t start_alone(void *self, const struct chronos_run *run, struct chronos_error *err)
{
    struct pool *pool = self;
    struct member *member = hold_separate(pool);
    if (member == NULL)
        return refuse_without_process(err, CHRONOS_NOMEM);

    const int32_t code = remote_attach(member->remote, run, 0, NULL, err);
    if (code != CHRONOS_OK) /* The process would wait for its run for ever. */
        remote_stop(member->remote);
    put_back(pool, member);
    return code == CHRONOS_SHUTDOWN ? pool_start(pool, run, err) : code;
}

void pool_cancel(void *self, uint64_t run_token, int32_t reason, uint64_t grace_ms)
{
    struct member *member = hold_for_run(self, run_token);
    if (member == NULL)
        return;

    remote_cancel(member->remote, run_token, reason, grace_ms);
    put_back(self, member);
}

static enum abandon_result abandon(void *self, uint64_t run_token, bool at_once)
{
    struct member *member = hold_for_run(self, run_token);
    if (member == NULL)
        return ABANDON_UNKNOWN;

    const enum abandon_result result = remote_abandon(member->remote, run_token, at_once);
    put_back(self, member);
    return result;
}

void pool_drain(void *self, uint64_t grace_ms)
{
    struct pool *pool = self;
    lock(pool);
    for (struct member *member = pool->members; member != NULL; member = member->next) {
        (void)hold_and_unlock(pool, member);
        remote_drain(member->remote, grace_ms);
        lock(pool);
        member->holders--;
    }
    unlock(pool);
}

/* --- detached runs --- */

static void tell(struct pool *pool, enum wire_kind kind, uint64_t run_token)
{
    struct member *member = hold_for_run(pool, run_token);
    if (member == NULL)
        return;

    remote_tell(member->remote, kind, run_token);
    put_back(pool, member);
}

static void committed(void *self, uint64_t run_token)
{
    tell(self, WIRE_COMMITTED, run_token);
}

static void detach(void *self, uint64_t run_token)
{
    tell(self, WIRE_DETACH, run_token);
}

static void release(void *self, uint32_t version, const struct chronos_bytes *handle)
{
    struct member *member = hold_shared(self);
    if (member == NULL)
        return; /* the plugin cannot rely on this call */

    remote_release(member->remote, version, handle);
    put_back(self, member);
}

/* --- checks of jobs --- */

static int32_t check_job(struct pool *pool, enum wire_kind kind, const struct chronos_run *run,
                         struct chronos_error *err)
{
    struct member *member = hold_shared(pool);
    if (member == NULL)
        return refuse_without_process(err, CHRONOS_BUSY);

    const int32_t code = remote_check_job(member->remote, kind, run, err);
    put_back(pool, member);
    return code;
}

int32_t pool_validate(void *self, const struct chronos_run *run, struct chronos_error *err)
{
    return check_job(self, WIRE_VALIDATE, run, err);
}

static int32_t review(void *self, const struct chronos_run *run, struct chronos_error *err)
{
    return check_job(self, WIRE_REVIEW, run, err);
}

/* --- the instance --- */

static bool is_down(struct pool *pool)
{
    lock(pool);
    const bool has_shared = pool->shared != NULL && !remote_is_retired(pool->shared->remote);
    const bool result = has_shared && !remote_works(pool->shared->remote);
    unlock(pool);
    return result;
}

/* CHRONOS_QUICK_VALIDATE is not passed on: the loop must not wait for another process. */
const void *pool_get_extension(void *self, const char *id)
{
    static const struct plugin_processes processes = {.start_alone = start_alone, .abandon = abandon};
    static const struct chronos_review reviews = {.struct_size = sizeof reviews, .review = review};
    static const struct chronos_detach detaches = {
        .struct_size = sizeof detaches, .committed = committed, .attach = attach, .detach = detach, .release = release};
    struct pool *pool = self;
    const uint32_t extensions = atomic_load(&pool->extensions);

    if (strcmp(id, CHRONOS_DETACH) == 0)
        return (extensions & WIRE_HAS_DETACH) != 0 ? &detaches : NULL;
    if (strcmp(id, CHRONOS_CHECK) == 0)
        return (extensions & WIRE_CHECKS_TARGET) != 0 ? pool : NULL;
    if (strcmp(id, CHRONOS_REVIEW) == 0)
        return (extensions & WIRE_HAS_REVIEW) != 0 && !is_down(pool) ? &reviews : NULL;
    return strcmp(id, PLUGIN_PROCESSES) == 0 ? &processes : NULL;
}

int32_t pool_create(const struct chronos_host *host, void **self, struct chronos_error *err)
{
    struct pool *pool = calloc(1, sizeof *pool);
    if (pool == NULL)
        return plugin_error(err, CHRONOS_NOMEM, 0, "out of memory");
    pool->host = host;
    (void)pthread_mutex_init(&pool->mutex, NULL); /* needs no resource that could run out */

    pool->shared = add_member(pool, false);
    if (pool->shared == NULL) {
        pool_destroy(pool);
        return refuse_without_process(err, CHRONOS_NOMEM);
    }

    remote_wait_for_create(pool->shared->remote, FIRST_WAIT_MS);
    *self = pool;
    return CHRONOS_OK;
}

void pool_destroy(void *self)
{
    struct pool *pool = self;
    set_retry_delay(pool, 0);
    while (pool->members != NULL) {
        struct member *member = pool->members;
        pool->members = member->next;
        remote_stop(member->remote);
        remote_free(member->remote);
        free(member);
    }
    (void)pthread_mutex_destroy(&pool->mutex);
    free(pool);
}
