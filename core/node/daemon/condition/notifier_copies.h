/* Copies of the notifiers that get the alerts of the cluster, so that a thread can use them without the state. */
#ifndef CHRONOS_NODE_DAEMON_CONDITION_NOTIFIER_COPIES_H
#define CHRONOS_NODE_DAEMON_CONDITION_NOTIFIER_COPIES_H

#include "node/runner/standby/standby.h"

struct notifier_copies {
    uint32_t count;
    struct notifier_copy {
        uint64_t serial;
        bool wants_held, wants_recovered;
        int64_t timeout_ms; /* 0: none */
        struct standby *standby;
    } items[NOTIFIERS_MAX];
};

/* Both run on the loop. */
must_use enum status notifier_copies_new(const struct state *state, struct runner *runner, struct notifier_copies **ret,
                                         struct error *err);
bool notifier_copies_are_outdated_by(const struct state_changes *changes);

void notifier_copies_free(struct notifier_copies *copies); /* accepts NULL; any thread */

#endif
