#include "inside.h"

#include <time.h>

enum { BACKOFF_FIRST_MS = 250, BACKOFF_MAX_MS = 15000 };

int64_t client_now_ms(void)
{
    struct timespec now;

    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

uint32_t client_random(struct client *client, uint32_t limit)
{
    client->random ^= client->random << 13; /* xorshift64 */
    client->random ^= client->random >> 7;
    client->random ^= client->random << 17;
    return (uint32_t)(client->random >> 32) % limit;
}

int64_t client_backoff_ms(struct client *client, unsigned failures)
{
    uint32_t pause_ms = BACKOFF_FIRST_MS;

    for (unsigned i = 1; i < failures && pause_ms < BACKOFF_MAX_MS; i++) {
        pause_ms = 2 * pause_ms < BACKOFF_MAX_MS ? 2 * pause_ms : BACKOFF_MAX_MS;
    }
    return pause_ms - client_random(client, pause_ms / 4);
}

void timer_stop(struct timer *timer)
{
    if (timer->link == NULL) {
        return;
    }
    *timer->link = timer->next;
    if (timer->next != NULL) {
        timer->next->link = timer->link;
    }
    timer->link = NULL;
}

static void move_to(struct timer **list, struct timer *timer)
{
    timer_stop(timer);
    timer->next = *list;
    timer->link = list;
    if (timer->next != NULL) {
        timer->next->link = &timer->next;
    }
    *list = timer;
}

void timer_start(struct client *client, struct timer *timer, int64_t after_ms, void (*on_due)(void *arg), void *arg)
{
    int64_t now_ms = client_now_ms();

    timer->on_due = on_due;
    timer->arg = arg;
    timer->due_ms = after_ms < INT64_MAX - now_ms ? now_ms + after_ms : INT64_MAX;
    move_to(&client->timers, timer);
    if (timer->due_ms < client->next_due_ms) {
        client->next_due_ms = timer->due_ms;
    }
}

/* The due timers get a list of their own first, so a callback may stop or start any timer. They run in the order in
 * which they were started. */
void timers_run(struct client *client)
{
    int64_t now_ms = client_now_ms();

    if (now_ms < client->next_due_ms) {
        return;
    }
    client->next_due_ms = INT64_MAX;
    for (struct timer *timer = client->timers, *next; timer != NULL; timer = next) {
        next = timer->next;
        if (timer->due_ms <= now_ms) {
            move_to(&client->due, timer);
        } else if (timer->due_ms < client->next_due_ms) {
            client->next_due_ms = timer->due_ms;
        }
    }
    while (client->due != NULL) {
        struct timer *timer = client->due;

        timer_stop(timer);
        timer->on_due(timer->arg);
    }
}
