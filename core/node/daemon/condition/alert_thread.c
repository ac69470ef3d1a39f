/* The loop holds the mutex only to copy values from ordinary memory, so it cannot hang with it. */
#include "node/daemon/condition/alert_thread.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "lib/base/cleanup.h"
#include "lib/base/process/service_manager.h"
#include "lib/base/wake.h"
#include "node/daemon/condition/checks.h"
#include "node/daemon/condition/local_alert.h"
#include "node/daemon/condition/log_aside.h"
#include "node/daemon/condition/loop_wait.h"
#include "node/daemon/condition/markers.h"
#include "node/runner/running_write.h"

static const struct {
    const char *kind, *title;  /* the title follows the node's name */
    const char *begun, *ended; /* for the log; NULL: another module logs it */
} wordings[LOCAL_KIND_COUNT] = {
    [LOCAL_QUORUM] = {.kind = "quorum", .title = "has no quorum"},
    [LOCAL_FULL_DISK] = {.kind = "node_disk", .title = "has a full disk"},
    [LOCAL_SLOW_DISK] = {"node_disk_slow", "has a slow disk", "the disk stays too slow for a leader",
                         "the disk is fast enough again"},
    [LOCAL_DATA_MISSING] = {"node_data_missing", "has lost its data directory", "the data directory has vanished",
                            "the data directory is back"},
    [LOCAL_STALL] = {"node_disk_stalled", "has a disk that does not respond", "the disk does not respond",
                     "the disk responds again"},
};

static const char stall_marker[] = "stall"; /* its number is the beginning of the stall */

struct alert_thread {
    struct alert_thread_config config;
    pthread_t thread;
    struct wake wake;

    /* Protected by the mutex of `wake`. */
    bool is_stopping, has_news, is_node_well;
    struct notifier_copies *new_notifiers; /* NULL: the thread has the newest ones */
    char causes[LOCAL_KIND_COUNT][ERROR_TEXT_SIZE];
    struct own_disk disk; /* only the thread writes its `waits` */
    struct past_stall past_stall;

    /* Used by the thread only. */
    int loop_fd;
    int64_t stalled_since_ms; /* wall clock; 0: there is no stall */
    struct local_sender sender;
    struct local_alert alerts[LOCAL_KIND_COUNT];
};

/* --- the disk --- */

/* Sets the cause of the alert, and records the stall when it ends. Call it with the mutex held. */
static void follow_stall(struct alert_thread *t)
{
    const int64_t now_ms = clock_read_wall_ms(t->config.clock);
    if (!disk_waits_have_stall(&t->disk.waits)) {
        if (t->stalled_since_ms != 0)
            t->past_stall = (struct past_stall){t->stalled_since_ms, now_ms};
        t->stalled_since_ms = 0;
        t->causes[LOCAL_STALL][0] = '\0';
        return;
    }

    if (t->stalled_since_ms == 0)
        t->stalled_since_ms = now_ms - (int64_t)disk_waits_longest(&t->disk.waits) * CONDITION_LOOK_MS;
    auto_buffer struct buffer cause = {.limit = ERROR_TEXT_SIZE};
    own_disk_describe(&t->disk, DISK_FAULT_STALLED, &cause);
    (void)snprintf(t->causes[LOCAL_STALL], ERROR_TEXT_SIZE, "%s", cause.size > 0 ? cause.data : "check its disk");
}

static void look_at_disk(struct alert_thread *t)
{
    const uint64_t accesses[DISK_USER_COUNT] = {[DISK_USER_LOG] = cluster_running_log_write(t->config.cluster),
                                                [DISK_USER_STATE] = cluster_running_state_write(t->config.cluster),
                                                [DISK_USER_OUTPUT] = runner_running_write(t->config.runner),
                                                [DISK_USER_LOOP] = loop_wait_read(t->loop_fd)};
    wake_lock(&t->wake);
    const bool was_waiting = disk_waits_longest(&t->disk.waits) > 0;
    disk_waits_look(&t->disk.waits, accesses);
    const bool is_waiting = disk_waits_longest(&t->disk.waits) > 0;
    const int64_t earlier_since_ms = t->stalled_since_ms;
    follow_stall(t);
    wake_unlock(&t->wake);

    if (earlier_since_ms == 0 && t->stalled_since_ms != 0)
        marker_set(t->config.data_dir, stall_marker, (uint64_t)t->stalled_since_ms, true);
    else if (earlier_since_ms != 0 && t->stalled_since_ms == 0)
        marker_set(t->config.data_dir, stall_marker, (uint64_t)earlier_since_ms, false);

    if (was_waiting || is_waiting)
        (void)uv_async_send(t->config.changed); /* fails only on a closed handle, and the thread ends before that */

    /* The loop may hang too. systemd would kill the node before its alert, and a restart does not help. */
    if (is_waiting && service_manager_feed_ms() > 0)
        (void)service_manager_tell("WATCHDOG=1\n"); /* the next look tries again */
}

/* --- the alerts --- */

static void update_sender(struct alert_thread *t)
{
    wake_lock(&t->wake);
    struct notifier_copies *notifiers = t->new_notifiers;
    t->new_notifiers = NULL;
    t->sender.is_node_well = t->is_node_well;
    wake_unlock(&t->wake);
    if (notifiers == NULL)
        return;

    notifier_copies_free(t->sender.notifiers);
    t->sender.notifiers = notifiers;
}

static void follow_alert(struct alert_thread *t, enum local_kind kind)
{
    struct local_alert *alert = &t->alerts[kind];
    const bool was_open = alert->cause[0] != '\0';
    wake_lock(&t->wake);
    (void)stpcpy(alert->cause, t->causes[kind]);
    wake_unlock(&t->wake);

    const bool is_open = alert->cause[0] != '\0';
    if (is_open != was_open && wordings[kind].begun != NULL)
        log_aside(is_open ? LOG_LEVEL_ERROR : LOG_LEVEL_INFO, is_open ? wordings[kind].begun : wordings[kind].ended,
                  alert->cause);
    local_alert_send(alert, &t->sender);
}

/* --- the thread --- */

/* Waits until that time, or until the loop has changed a cause. False: the thread is to end. */
static bool await_work(struct alert_thread *t, int64_t until_ms)
{
    wake_lock(&t->wake);
    while (!t->is_stopping && !t->has_news) {
        const int64_t left_ms = until_ms - clock_read_monotonic_ms(t->config.clock);
        if (left_ms <= 0)
            break;
        wake_wait(&t->wake, left_ms);
    }
    t->has_news = false;
    const bool is_stopping = t->is_stopping;
    wake_unlock(&t->wake);
    return !is_stopping;
}

static void *run(void *arg)
{
    struct alert_thread *t = arg;
    (void)pthread_setname_np(pthread_self(), "alerts"); /* a name for debugging tools */
    int64_t look_ms = clock_read_monotonic_ms(t->config.clock) + CONDITION_LOOK_MS;
    while (await_work(t, look_ms)) {
        const int64_t now_ms = clock_read_monotonic_ms(t->config.clock);
        if (now_ms >= look_ms) {
            look_ms = now_ms + CONDITION_LOOK_MS;
            look_at_disk(t);
            for (enum local_kind kind = 0; kind < LOCAL_KIND_COUNT; kind++)
                local_alert_look(&t->alerts[kind]);
        }

        update_sender(t);
        for (enum local_kind kind = 0; kind < LOCAL_KIND_COUNT; kind++)
            follow_alert(t, kind);
    }

    for (enum local_kind kind = 0; kind < LOCAL_KIND_COUNT; kind++) {
        local_alert_look(&t->alerts[kind]); /* records the messages that have arrived since the last look */
        local_alert_cancel(&t->alerts[kind]);
    }
    return NULL;
}

static void free_thread(struct alert_thread *t)
{
    if (t->loop_fd >= 0)
        (void)close(t->loop_fd); /* only read */
    notifier_copies_free(t->new_notifiers);
    notifier_copies_free(t->sender.notifiers);
    wake_deinit(&t->wake);
    free(t);
}

/* Takes over an alert or a stall that the previous process has left open. Such a stall counts until now. */
static void inherit(void *arg, const char *marker, uint64_t number)
{
    struct alert_thread *t = arg;
    for (enum local_kind kind = 0; kind < LOCAL_KIND_COUNT; kind++)
        if (strcmp(marker, wordings[kind].kind) == 0)
            local_alert_inherit(&t->alerts[kind], number);
    if (strcmp(marker, stall_marker) != 0)
        return;

    const int64_t now_ms = clock_read_wall_ms(t->config.clock);
    if (number < (uint64_t)now_ms)
        t->past_stall = (struct past_stall){(int64_t)number, now_ms};
    marker_set(t->config.data_dir, stall_marker, number, false);
}

enum status alert_thread_start(const struct alert_thread_config *config, const struct own_disk *disk,
                               struct alert_thread **ret, struct error *err)
{
    struct alert_thread *t = calloc(1, sizeof *t);
    if (t == NULL)
        return error_no_memory(err);
    t->config = *config;
    t->disk = *disk;
    t->loop_fd = loop_wait_open();
    t->sender.clock = config->clock;
    id_source_init(&t->sender.ids, 0);
    wake_init(&t->wake);

    for (enum local_kind kind = 0; kind < LOCAL_KIND_COUNT; kind++) {
        struct local_alert *alert = &t->alerts[kind];
        alert->kind = wordings[kind].kind;
        alert->directory = config->data_dir;
        (void)snprintf(alert->title, sizeof alert->title, "node %.*s %s", NODE_NAME_MAX, config->node_id,
                       wordings[kind].title);
    }
    markers_read(config->data_dir, inherit, t);

    const int failed = pthread_create(&t->thread, NULL, run, t);
    if (failed != 0) {
        free_thread(t);
        return error_set_errno(err, STATUS_NO_MEMORY, failed, "start the thread that watches the disk");
    }
    *ret = t;
    return STATUS_OK;
}

void alert_thread_stop(struct alert_thread *thread)
{
    if (thread == NULL)
        return;

    wake_lock(&thread->wake);
    thread->is_stopping = true;
    wake_signal(&thread->wake);
    wake_unlock(&thread->wake);
    (void)pthread_join(thread->thread, NULL); /* cannot fail: the thread is joined only here */
    free_thread(thread);
}

/* --- calls of the loop --- */

void alert_thread_set_notifiers(struct alert_thread *thread, struct notifier_copies *notifiers)
{
    wake_lock(&thread->wake);
    struct notifier_copies *unused = thread->new_notifiers;
    thread->new_notifiers = notifiers;
    wake_unlock(&thread->wake);
    notifier_copies_free(unused);
}

void alert_thread_set_cause(struct alert_thread *thread, enum local_kind kind, const char *cause)
{
    wake_lock(&thread->wake);
    if (strcmp(thread->causes[kind], cause) != 0) {
        (void)snprintf(thread->causes[kind], ERROR_TEXT_SIZE, "%s", cause);
        thread->has_news = true;
        wake_signal(&thread->wake);
    }
    wake_unlock(&thread->wake);
}

void alert_thread_set_well(struct alert_thread *thread, bool is_well)
{
    wake_lock(&thread->wake);
    thread->is_node_well = is_well;
    wake_unlock(&thread->wake);
}

void alert_thread_set_disk(struct alert_thread *thread, const struct own_disk *disk)
{
    wake_lock(&thread->wake);
    const struct disk_waits waits = thread->disk.waits;
    thread->disk = *disk;
    thread->disk.waits = waits;
    wake_unlock(&thread->wake);
}

struct disk_waits alert_thread_waits(struct alert_thread *thread, struct past_stall *ret_stall)
{
    wake_lock(&thread->wake);
    const struct disk_waits waits = thread->disk.waits;
    *ret_stall = thread->past_stall;
    wake_unlock(&thread->wake);
    return waits;
}
