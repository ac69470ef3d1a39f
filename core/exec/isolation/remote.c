/* Creates, retires and stops a remote, and counts the runs of its process. */
#include "exec/isolation/remote_internal.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#include "lib/base/clock.h"

/* --- the runs of the process --- */

bool remote_add_run(struct remote *remote, uint64_t token)
{
    if (map_get(&remote->runs, &token, sizeof token) != NULL)
        return true;

    struct held_run *run = calloc(1, sizeof *run);
    if (run == NULL)
        return false;
    run->token = token;
    if (map_put(&remote->runs, &run->token, sizeof run->token, run, NULL) != STATUS_OK) {
        free(run);
        return false;
    }
    remote->awaits_run = false;
    return true;
}

void remote_remove_run(struct remote *remote, uint64_t token)
{
    struct held_run *run = map_remove(&remote->runs, &token, sizeof token);
    if (run != NULL && run->is_abandoned)
        remote->abandoned_count--;
    free(run);
}

void remote_remove_all_runs(struct remote *remote)
{
    uint32_t cursor = 0;
    for (const struct held_run *run; (run = map_next(&remote->runs, &cursor)) != NULL;)
        remote_remove_run(remote, run->token);
}

bool remote_is_spent(const struct remote *remote)
{
    const bool has_call = remote->calls[QUEUE_RUNS] != NULL || remote->calls[QUEUE_CHECKS] != NULL;
    const bool has_wanted_run = remote->awaits_run || remote->runs.count > remote->abandoned_count;
    return remote->is_retired && !has_call && !has_wanted_run;
}

void remote_cut_off(struct remote *remote)
{
    remote->is_cut_off = true;
    remote->state = REMOTE_RESTS;
    (void)kill(remote->process.pid, SIGKILL);
}

/* --- retiring --- */

static bool read_flag(struct remote *remote, const bool *flag)
{
    wake_lock(&remote->wake);
    const bool value = *flag;
    wake_unlock(&remote->wake);
    return value;
}

bool remote_is_retired(struct remote *remote)
{
    return read_flag(remote, &remote->is_retired);
}

bool remote_has_ended(struct remote *remote)
{
    return read_flag(remote, &remote->has_ended);
}

bool remote_works(struct remote *remote)
{
    wake_lock(&remote->wake);
    const bool works = remote->state == REMOTE_WORKS;
    wake_unlock(&remote->wake);
    return works;
}

bool remote_has_run(struct remote *remote, uint64_t run_token)
{
    wake_lock(&remote->wake);
    const bool has_run = map_get(&remote->runs, &run_token, sizeof run_token) != NULL;
    wake_unlock(&remote->wake);
    return has_run;
}

enum rules_state remote_compare_rules(struct remote *remote, const struct chronos_run *run)
{
    (void)pthread_mutex_lock(&remote->confining); /* a default mutex that no thread locks twice */
    const enum rules_state state = confinement_compare(remote->confinement, run);
    (void)pthread_mutex_unlock(&remote->confining);
    return state;
}

/* A shared process that is ending is never retired: the sink counts the executor as down until it works again. */
bool remote_retire(struct remote *remote)
{
    wake_lock(&remote->wake);
    const bool works = remote->state == REMOTE_WORKS;
    remote->is_retired |= works;
    wake_unlock(&remote->wake);
    return works;
}

bool remote_promote(struct remote *remote)
{
    wake_lock(&remote->wake);
    const bool works = remote->state == REMOTE_WORKS;
    if (works)
        remote->is_retired = remote->awaits_run = false;
    wake_unlock(&remote->wake);
    return works;
}

void remote_stop_if_idle(struct remote *remote)
{
    wake_lock(&remote->wake);
    const bool is_idle = remote_is_spent(remote) && remote->runs.count == 0;
    wake_unlock(&remote->wake);

    if (is_idle) /* otherwise a message wakes the thread */
        remote_stop(remote);
}

enum abandon_result remote_abandon(struct remote *remote, uint64_t run_token, bool at_once)
{
    wake_lock(&remote->wake);
    struct held_run *run = map_get(&remote->runs, &run_token, sizeof run_token);
    enum abandon_result result = run != NULL ? ABANDON_KILLS : ABANDON_UNKNOWN;
    if (run != NULL && remote->state == REMOTE_WORKS) {
        remote->abandoned_count += !run->is_abandoned;
        run->is_abandoned = true;
        remote->is_retired = true;
        if (at_once || remote_is_spent(remote))
            remote_cut_off(remote);
        else if (remote->runs.count > remote->abandoned_count) /* otherwise it waits only for the return of a call */
            result = ABANDON_WAITS;
    }
    wake_unlock(&remote->wake);
    return result;
}

/* --- creation and end --- */

static void free_memory(struct remote *remote)
{
    for (int queue = 0; queue < QUEUE_COUNT; queue++) {
        buffer_deinit(&remote->queues[queue].frame);
        (void)pthread_mutex_destroy(&remote->queues[queue].mutex);
    }
    (void)pthread_mutex_destroy(&remote->sending);
    (void)pthread_mutex_destroy(&remote->confining);
    confinement_free(remote->confinement);
    map_deinit(&remote->runs);
    wake_deinit(&remote->wake);
    free(remote);
}

void remote_wait_for_create(struct remote *remote, int64_t ms)
{
    if (read_flag(remote, &remote->has_tried))
        return;

    uint64_t until_ns = clock_read_monotonic_ns(remote->node.clock) + (uint64_t)ms * NS_PER_MS, now;
    wake_lock(&remote->wake);
    while (!remote->has_tried && (now = clock_read_monotonic_ns(remote->node.clock)) < until_ns)
        wake_wait(&remote->wake, (int64_t)((until_ns - now) / NS_PER_MS) + 1);
    wake_unlock(&remote->wake);
}

int remote_new(const struct chronos_host *host, bool is_for_one_run, _Atomic uint32_t *extensions, struct remote **ret)
{
    struct remote *remote = calloc(1, sizeof *remote);
    if (remote == NULL)
        return ENOMEM;

    remote->host = host;
    remote->node = plugin_host_view(host);
    remote->extensions = extensions;
    remote->is_retired = remote->awaits_run = is_for_one_run;
    (void)snprintf(remote->reason, sizeof remote->reason, "plugin %s has not started yet",
                   remote->node.component->plugin_name);
    for (int queue = 0; queue < QUEUE_COUNT; queue++) {
        buffer_init(&remote->queues[queue].frame, PLUGIN_FRAME_MAX);
        (void)pthread_mutex_init(&remote->queues[queue].mutex, NULL); /* needs no resource that could run out */
    }
    (void)pthread_mutex_init(&remote->sending, NULL); /* as above */
    (void)pthread_mutex_init(&remote->confining, NULL);
    map_init(&remote->runs);
    wake_init(&remote->wake);

    const int failed = pthread_create(&remote->thread, NULL, remote_thread_main, remote);
    if (failed != 0)
        free_memory(remote);
    else
        *ret = remote;
    return failed;
}

void remote_stop(struct remote *remote)
{
    wake_lock(&remote->wake);
    const bool was_stopping = remote->is_stopping;
    remote->is_stopping = true;
    if (remote->state == REMOTE_STARTS && remote->process.pid != 0)
        (void)kill(remote->process.pid, SIGKILL);
    if (remote->state == REMOTE_WORKS && remote->abandoned_count > 0) /* destroy() would wait for such a run */
        remote_cut_off(remote);
    wake_signal_all(&remote->wake);
    wake_unlock(&remote->wake);
    if (was_stopping)
        return;

    remote_call_destroy(remote);
}

void remote_free(struct remote *remote)
{
    (void)pthread_join(remote->thread, NULL); /* cannot fail: it is joined only here */
    free_memory(remote);
}
