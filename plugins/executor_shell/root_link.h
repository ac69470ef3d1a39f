/* The plugin's side of the root guardian (guardian/root/root.h): when to connect, to give up, and to hang up. Each
 * connection starts a guardian, and its end stops that guardian. Times are monotonic. Supervisor thread. */
#ifndef EXECUTOR_SHELL_ROOT_LINK_H
#define EXECUTOR_SHELL_ROOT_LINK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct root_link {
    const char *path;  /* of the socket, borrowed; NULL: this guardian is no root guardian */
    bool is_ready;     /* the guardian has reported the same protocol version */
    int64_t wanted_ns; /* since when runs wait for that; 0: none waits */
    int64_t tried_ns;  /* of the last call of connect() */
    int64_t idle_ns;   /* since when there is no run; 0: there is one */
    int failure;       /* the errno of the last connect(); 0: it succeeded */
};

/* Call it while runs wait and there is no connection. Returns a socket; -1: not yet. */
int root_link_connect(struct root_link *link, int64_t now_ns);
/* Call it while runs wait for `is_ready`. True, with the reason in `why`: they have waited too long. */
bool root_link_gives_up(const struct root_link *link, bool is_connected, int64_t now_ns, char *why, size_t size);
/* Call it in each turn with a connection. True: close it. */
bool root_link_hangs_up(struct root_link *link, bool has_runs, int64_t now_ns);

#endif
