/* Keeps the cluster's condition in the list of problems. Every few seconds it compares its findings with the stored
 * problems, and proposes only the differences, so an idle cluster writes nothing. Loop thread. */
#ifndef CHRONOS_NODE_DAEMON_CONDITION_WATCH_H
#define CHRONOS_NODE_DAEMON_CONDITION_WATCH_H

#include <uv.h>

#include "node/daemon/condition/calendars.h"
#include "node/daemon/condition/checks.h"
#include "node/daemon/condition/own_disk.h"

struct alert_thread;
struct node;

/* Start with zeros. */
struct condition_watch {
    struct node *node;
    uv_timer_t timer;
    struct findings findings[2]; /* of the newest look and of the one before, in turn */
    uint32_t newest;
    struct outages outages;
    uint32_t in_flight; /* proposals */
    uint32_t looks_without_leader, looks_with_full_disk;
    struct own_disk disk;
    struct calendar_watch calendars;
    struct alert_thread *alerts; /* NULL: it has not started, or has stopped */
    uv_async_t disk_changed;
    bool must_copy_notifiers; /* at the next look */
};

must_use enum status condition_watch_start(struct condition_watch *watch, struct node *node, struct error *err);

/* These three accept a watch that was not started. */
/* Call it after each change of the state. `changes` NULL: a snapshot has replaced the state. */
void condition_watch_follow(struct condition_watch *watch, const struct state_changes *changes);
void condition_watch_stop(struct condition_watch *watch); /* before the runner drains */
void condition_watch_close(struct condition_watch *watch);

#endif
