/* Keeps the host linked to one node: dials, greets, beats, and passes the node's messages on. */
#ifndef CHRONOS_AGENT_CONNECTION_H
#define CHRONOS_AGENT_CONNECTION_H

#include "agent/redial.h"
#include "agent/uplink.h"

struct keeper;

enum connection_stage { CONNECTION_WAITING, CONNECTION_DIALING, CONNECTION_GREETING, CONNECTION_UP };

/* Why the host has no link. Of the failures of one pass, `status` shows the last in this order. */
enum trouble { TROUBLE_NONE, TROUBLE_NAME, TROUBLE_ROUTE, TROUBLE_BUSY, TROUBLE_KEY, TROUBLE_REFUSAL };

struct connection {
    enum connection_stage stage;
    struct uplink uplink;
    struct redial redial;
    int64_t deadline_ms; /* of the stage; not of UP */
    int64_t changed_ms;  /* when the link came up or broke */
    int64_t beat_ms, beat_every_ms;
    int64_t unanswered_ms;           /* the oldest beat after the node's last message; 0: none */
    int64_t clock_ahead_ms;          /* of the cluster's clock, at the last welcome */
    uint8_t seed[PROTOCOL_KEY_SIZE]; /* that the link was dialed with */
    char node[NODE_TEXT_SIZE];
    bool is_pass_new;
    bool said_booting; /* in the newest facts on this link */
    enum trouble trouble;
    char message[ERROR_MESSAGE_SIZE];
};

void connection_init(struct connection *connection);
/* Does what is due, and returns when more will be. */
int64_t connection_work(struct keeper *keeper);
void connection_report(struct keeper *keeper); /* sends the differences that have changed, and the end of the boot */
void connection_handle(struct keeper *keeper); /* the uplink is readable */
/* After a change of settings, identity or pause: tells the node, or dials at once. */
void connection_refresh(struct keeper *keeper);
/* Closes the link; the next one compares the open attempts. */
void connection_restart(struct keeper *keeper);

void facts_collect(const struct settings *settings, bool is_paused, struct protocol_facts *ret);

#endif
