/* Tells lib/base/turn.h where the turns of the node's loop end. Loop thread. */
#ifndef CHRONOS_NODE_DAEMON_TURN_WATCH_H
#define CHRONOS_NODE_DAEMON_TURN_WATCH_H

#include <uv.h>

#include "lib/base/turn.h"

struct turn_watch {
    uv_check_t check;
    struct turn_stats stats;
};

void turn_watch_start(struct turn_watch *watch, uv_loop_t *loop); /* right before the loop runs */
void turn_watch_close(struct turn_watch *watch);

#endif
