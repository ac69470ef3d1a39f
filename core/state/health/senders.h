/* The nodes that send the messages of a notifier (feature level 7). A receiver may accept only some of them, as a mail
 * relay does that knows its clients by their addresses. Table `senders`, key = serial of a notifier. Any thread. */
#ifndef CHRONOS_STATE_HEALTH_SENDERS_H
#define CHRONOS_STATE_HEALTH_SENDERS_H

#include "state/health/rows.h"
#include "state/state.h"

struct team;

struct senders_row {
    int64_t destination; /* a hash of the config that the lists are about */
    /* The nodes whose newest attempt has succeeded, and those whose newest attempt has failed. */
    char working[NODE_LIST_SIZE], failing[NODE_LIST_SIZE];
    int64_t informed_ms; /* the receiver knows of the outages (outages.h) that had ended by this time */
};
/* The lists are empty if the notifier has got another config since. NOT_FOUND: the notifier is deleted. */
must_use enum status senders_read(struct state_view *view, uint64_t notifier, struct senders_row *ret,
                                  struct error *err);

struct permitted_nodes {
    uint32_t count, member_count;
    struct permitted_node {
        char name[NODE_TEXT_SIZE];
        bool is_away; /* it has stopped, or the leader has recorded its absence */
    } items[COMMAND_NODES_MAX];
};
/* The members that have the executor, and the tags of the team, which may be NULL. */
must_use enum status permitted_nodes_find(struct state_view *view, const char *executor, const struct team *team,
                                          struct permitted_nodes *ret, struct error *err);
/* The same for a stored notifier. */
must_use enum status permitted_nodes_of(struct state_view *view, uint64_t notifier, struct permitted_nodes *ret,
                                        struct error *err);

#endif
