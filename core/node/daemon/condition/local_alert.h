/* An alert that this node sends by itself, because the log cannot carry it. It goes to the same notifiers as a system
 * problem, as this node's state has them. Only memory knows what was delivered, so a restart can repeat the message
 * or lose its end. Loop thread. */
#ifndef CHRONOS_NODE_DAEMON_CONDITION_LOCAL_ALERT_H
#define CHRONOS_NODE_DAEMON_CONDITION_LOCAL_ALERT_H

#include "node/daemon/condition/checks.h"
#include "node/runner/runner.h"

/* Start with zeros. It must live until the runner has drained. */
struct local_alert {
    const char *kind;
    char title[JOB_NAME_TEXT_SIZE];
    char cause[ERROR_TEXT_SIZE]; /* "": all is well */
    struct local_delivery {
        uint64_t notifier; /* its serial; 0: this element is free */
        bool is_open;      /* the receiver has the alert */
        bool is_sending;
        uint32_t failures, pause_looks;
    } deliveries[NOTIFIERS_MAX];
};

/* Call it at each look, after setting the first three members. It starts the messages that are owed. */
void local_alert_follow(struct local_alert *alert, const struct condition_facts *facts, struct runner *runner);

#endif
