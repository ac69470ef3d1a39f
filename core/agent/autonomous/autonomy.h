/* Joins the copies to the keeper: its clocks, settings, link and adopted lines. */
#ifndef CHRONOS_AGENT_AUTONOMOUS_AUTONOMY_H
#define CHRONOS_AGENT_AUTONOMOUS_AUTONOMY_H

#include "agent/autonomous/copies.h"

struct keeper;

struct autonomy {
    bool keeps_records; /* a replaced host keeps its last due times and results, so that nothing runs twice */
    struct copies *copies;
    uint64_t generation, changes; /* of the copies and of the adoptions, when they last agreed */
    bool is_linked;
    bool is_removed; /* no node will take a result */
};

struct copies_host autonomy_host(struct keeper *keeper);
must_use enum status autonomy_open(struct keeper *keeper, struct error *err); /* after journal, slots and adoptions */
void autonomy_close(struct autonomy *autonomy);
int64_t autonomy_work(struct keeper *keeper); /* returns when to call it again */

void autonomy_relink(struct autonomy *autonomy);
void autonomy_take(struct keeper *keeper,
                   const struct protocol_message *message); /* any message of a link that is up */
void autonomy_erase(struct keeper *keeper,
                    bool keeps_records); /* the host was removed: releases all lines, and erases all copies */

#endif
