/* Hands blocks of bytes from one thread to another, so that two processors share the work on a large file. */
#ifndef CHRONOS_LIB_BASE_RELAY_H
#define CHRONOS_LIB_BASE_RELAY_H

#include <pthread.h>

#include "lib/base/buffer.h"

enum { RELAY_BLOCKS = 2 };

struct relay {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    struct buffer blocks[RELAY_BLOCKS]; /* a ring */
    uint32_t first, count;
    bool is_closed, is_stopped;
};
void relay_init(struct relay *relay, size_t block_max);
void relay_deinit(struct relay *relay);

/* The sender swaps its block for an empty one. Waits while the queue is full. False: the receiver has stopped. */
must_use bool relay_send(struct relay *relay, struct buffer *block);
void relay_close(struct relay *relay); /* nothing follows */

/* The receiver gives back the block that it has read, and gets the next one. False: nothing follows. */
must_use bool relay_receive(struct relay *relay, struct buffer *block);
void relay_stop(struct relay *relay);

#endif
