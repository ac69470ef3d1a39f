/* An alert that this node sends by itself, because the log cannot carry it. It goes to the same notifiers as a system
 * problem. A marker (markers.h) records each receiver, so that the next process can close the alert. The functions run
 * on the alert thread, and wait for nothing. */
#ifndef CHRONOS_NODE_DAEMON_CONDITION_LOCAL_ALERT_H
#define CHRONOS_NODE_DAEMON_CONDITION_LOCAL_ALERT_H

#include "node/daemon/condition/notifier_copies.h"

/* Start with zeros. */
struct local_alert {
    const char *kind;
    const char *directory; /* of its markers */
    char title[JOB_NAME_TEXT_SIZE];
    char cause[ERROR_TEXT_SIZE]; /* "": all is well */
    struct local_delivery {
        uint64_t notifier;       /* its serial; 0: this element is free */
        bool is_open;            /* the receiver has the alert */
        bool is_inherited;       /* an earlier process has sent it, and this one has not seen the cause yet */
        struct attempt *sending; /* NULL: no message is on its way */
        int64_t looks_left;      /* until that message times out */
        uint32_t failures, pause_looks;
    } deliveries[NOTIFIERS_MAX];
};

struct local_sender {
    const struct clock *clock;
    struct id_source ids;
    struct notifier_copies *notifiers; /* NULL: none yet */
    bool is_node_well;                 /* no alert is about to get a cause, so an inherited one may close */
};

/* Records that an earlier process has sent the alert to the notifier with this serial, and has not closed it. */
void local_alert_inherit(struct local_alert *alert, uint64_t notifier);
/* Call it at each look. It takes the results of the messages, and counts their timeouts and pauses. */
void local_alert_look(struct local_alert *alert);
/* Starts the messages that are owed. Call it after each look, and after a change of `cause`. */
void local_alert_send(struct local_alert *alert, struct local_sender *sender);
void local_alert_cancel(struct local_alert *alert); /* the messages that are on their way */

#endif
