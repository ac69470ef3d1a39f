/* The leader keeps the early warnings about calendars up to date. */
#ifndef CHRONOS_NODE_DAEMON_CONDITION_CALENDARS_H
#define CHRONOS_NODE_DAEMON_CONDITION_CALENDARS_H

#include "node/daemon/condition/checks.h"

/* Start with zeros. */
struct calendar_watch {
    struct cluster *cluster;
    uint32_t in_flight;   /* proposals */
    uint32_t pause_looks; /* until the next search */
    uint32_t job_cursor;  /* at which it continues */
};

/* Call it at each look. */
must_use enum status calendar_watch_look(struct calendar_watch *watch, struct cluster *cluster,
                                         const struct condition_facts *facts, struct error *err);

#endif
