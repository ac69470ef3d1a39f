/* Keeps the cluster's condition in the list of problems. Every few seconds it compares its findings with the stored
 * problems, and proposes only the differences, so an idle cluster writes nothing. Loop thread. */
#ifndef CHRONOS_NODE_DAEMON_CONDITION_WATCH_H
#define CHRONOS_NODE_DAEMON_CONDITION_WATCH_H

#include <uv.h>

#include "node/daemon/condition/calendars.h"
#include "node/daemon/condition/local_alert.h"
#include "node/daemon/condition/own_disk.h"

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
    struct local_alert quorum, full_disk;
    struct calendar_watch calendars;
    struct local_alert disk_faults[DISK_FAULT_COUNT]; /* DISK_FAULT_NONE is not used */
};

void condition_watch_start(struct condition_watch *watch, struct node *node);
void condition_watch_close(struct condition_watch *watch); /* accepts one that was not started */

#endif
