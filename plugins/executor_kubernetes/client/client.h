/* The one thread that talks to the API server, and its timers.
 *
 * Every function and callback of this folder runs on that thread, unless it says otherwise. No callback runs inside
 * the call that registers it. A callback may start and stop any timer, request, watch or log, also its own. */
#ifndef EXECUTOR_KUBERNETES_CLIENT_H
#define EXECUTOR_KUBERNETES_CLIENT_H

#include <stdbool.h>
#include <stdint.h>

#include "credentials.h"

struct client;

struct client_options {
    struct credentials_source source; /* copied. Read again every minute and after a 401, so files may rotate. */
    void (*on_wake)(void *arg);       /* after client_wake(); several calls may give one callback */
    /* The last callback, from client_stop(). Stop all requests, watches and logs here. NULL: none. */
    void (*on_stop)(void *arg);
    void *arg;
    unsigned followed_logs_max; /* 0: POD_LOGS_FOLLOWED_MAX */
};

/* [any thread] Starts the thread; uses no network. Credentials that cannot be read are no error here: requests wait
 * for them and say why. NULL: out of memory or threads. */
struct client *client_start(const struct client_options *options);
/* [any thread] Hands work to the thread: put it into a queue of your own, then call this. */
void client_wake(struct client *client);
/* [any other thread] Calls on_wake if that is due, then on_stop; joins the thread and frees the client. */
void client_stop(struct client *client);

/* True: the client has never had credentials, and its files have a fault that waiting does not cure. */
bool client_is_misconfigured(struct client *client, char why[CLIENT_WHY_SIZE]);

int64_t client_now_ms(void); /* [any thread] monotonic */

/* The caller's memory, zeroed before the first use. Stop it before you free it. */
struct timer {
    void (*on_due)(void *arg);
    void *arg;
    int64_t due_ms;
    struct timer *next, **link; /* link NULL: not started */
};

/* Calls on_due once. Starting a started timer moves it. Cannot fail. */
void timer_start(struct client *client, struct timer *timer, int64_t after_ms, void (*on_due)(void *arg), void *arg);
void timer_stop(struct timer *timer); /* also one that is not started */

/* The pause after this many failures in a row (1 or more): 250 ms, doubled up to 15 s, less up to a quarter at random.
 */
int64_t client_backoff_ms(struct client *client, unsigned failures);

#endif
