/* The thread that notices a disk that hangs, and sends all alerts of local_alert.h. It touches neither the state nor
 * the data directory, and never waits for the loop, because the loop may hang with the disk. Call the functions on the
 * loop. */
#ifndef CHRONOS_NODE_DAEMON_CONDITION_ALERT_THREAD_H
#define CHRONOS_NODE_DAEMON_CONDITION_ALERT_THREAD_H

#include <uv.h>

#include "node/daemon/condition/notifier_copies.h"
#include "node/daemon/condition/own_disk.h"

/* The loop finds the causes of these alerts, except for the last. */
enum local_kind { LOCAL_QUORUM, LOCAL_FULL_DISK, LOCAL_SLOW_DISK, LOCAL_DATA_MISSING, LOCAL_STALL, LOCAL_KIND_COUNT };

/* Everything is borrowed until alert_thread_stop. */
struct alert_thread_config {
    const char *node_id, *data_dir;
    const struct clock *clock;
    const struct cluster *cluster;
    const struct runner *runner;
    uv_async_t *changed; /* is sent when alert_thread_waits has news */
};

struct alert_thread;
/* Reads the markers of the previous process, and starts the thread. `disk` is that of alert_thread_set_disk. */
must_use enum status alert_thread_start(const struct alert_thread_config *config, const struct own_disk *disk,
                                        struct alert_thread **ret, struct error *err);
void alert_thread_stop(struct alert_thread *thread); /* and frees it; accepts NULL */

/* Takes ownership of the copies. */
void alert_thread_set_notifiers(struct alert_thread *thread, struct notifier_copies *notifiers);
/* Opens the alert, or closes it with "". */
void alert_thread_set_cause(struct alert_thread *thread, enum local_kind kind, const char *cause);
/* Says whether no alert is about to get a cause. Only then does the thread close the alerts of the previous process. */
void alert_thread_set_well(struct alert_thread *thread, bool is_well);
/* Gives the thread the loop's view of the disk, for the words of the alert about a stall. */
void alert_thread_set_disk(struct alert_thread *thread, const struct own_disk *disk);

/* Returns the waits at the thread's newest look, and the newest stall that has ended. */
struct disk_waits alert_thread_waits(struct alert_thread *thread, struct past_stall *ret_stall);

#endif
