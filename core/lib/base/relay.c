#include "lib/base/relay.h"

void relay_init(struct relay *relay, size_t block_max)
{
    *relay = (struct relay){.count = 0};
    (void)pthread_mutex_init(&relay->lock, NULL);   /* cannot fail without attributes */
    (void)pthread_cond_init(&relay->changed, NULL); /* as above */
    for (int i = 0; i < RELAY_BLOCKS; i++)
        buffer_init(&relay->blocks[i], block_max);
}

void relay_deinit(struct relay *relay)
{
    for (int i = 0; i < RELAY_BLOCKS; i++)
        buffer_deinit(&relay->blocks[i]);
    (void)pthread_cond_destroy(&relay->changed); /* nobody waits */
    (void)pthread_mutex_destroy(&relay->lock);   /* nobody holds it */
}

/* A default mutex fails only when misused. */
static void lock(struct relay *relay)
{
    (void)pthread_mutex_lock(&relay->lock);
}

static void unlock(struct relay *relay)
{
    (void)pthread_cond_broadcast(&relay->changed);
    (void)pthread_mutex_unlock(&relay->lock);
}

static void swap(struct buffer *a, struct buffer *b)
{
    struct buffer c = *a;
    *a = *b;
    *b = c;
}

bool relay_send(struct relay *relay, struct buffer *block)
{
    lock(relay);
    while (relay->count == RELAY_BLOCKS && !relay->is_stopped)
        (void)pthread_cond_wait(&relay->changed, &relay->lock);
    bool is_taken = !relay->is_stopped;
    if (is_taken)
        swap(block, &relay->blocks[(relay->first + relay->count++) % RELAY_BLOCKS]);
    unlock(relay);
    buffer_clear(block);
    return is_taken;
}

void relay_close(struct relay *relay)
{
    lock(relay);
    relay->is_closed = true;
    unlock(relay);
}

bool relay_receive(struct relay *relay, struct buffer *block)
{
    lock(relay);
    while (relay->count == 0 && !relay->is_closed)
        (void)pthread_cond_wait(&relay->changed, &relay->lock);
    bool is_there = relay->count > 0;
    if (is_there) {
        swap(block, &relay->blocks[relay->first]);
        relay->first = (relay->first + 1) % RELAY_BLOCKS;
        relay->count--;
    }
    unlock(relay);
    return is_there;
}

void relay_stop(struct relay *relay)
{
    lock(relay);
    relay->is_stopped = true;
    unlock(relay);
}
