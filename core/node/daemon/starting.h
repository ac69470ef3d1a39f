/* Answers HTTP while a node starts that must rebuild its state or convert its data, which can take minutes:
 * /live with 200, everything else with 503 and the progress. The real server takes the address over. */
#ifndef CHRONOS_NODE_DAEMON_STARTING_H
#define CHRONOS_NODE_DAEMON_STARTING_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "node/config/config.h"

struct starting {
    const struct config *config;
    pthread_t thread;
    int listener, stop[2];
    atomic_uint percent;  /* 100: the state is rebuilt */
    atomic_bool converts; /* the last progress was that of a conversion */
    bool has_begun, is_running;
};

/* The first call starts the thread, if the address is free and speaks HTTP without TLS. */
void starting_tell(struct starting *starting, uint64_t done, uint64_t total); /* total 0: unknown */
/* The same for a change of the backend. Returns the progress in percent. */
unsigned starting_tell_conversion(struct starting *starting, uint64_t done, uint64_t total);
void starting_rebuilt(struct starting *starting);
void starting_end(struct starting *starting); /* accepts one that never began */

#endif
