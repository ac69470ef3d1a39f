/* The plugin's side of the root guardian (guardian/root/root.h): when to connect, to give up, and to hang up. Each
 * connection starts a guardian, and its end stops that guardian. Times are monotonic. Supervisor thread. */
#ifndef EXECUTOR_SHELL_ROOT_LINK_H
#define EXECUTOR_SHELL_ROOT_LINK_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct root_link {
    const char *path;  /* of the socket, borrowed; NULL: this guardian is no root guardian */
    bool is_ready;     /* the guardian has reported the same protocol version */
    int64_t wanted_ns; /* since when runs wait for that; 0: none waits */
    int64_t tried_ns;  /* of the last call of connect() */
    int64_t idle_ns;   /* since when there is no run; 0: there is one */
    pid_t parent;      /* of this process at the start: for a supervisor, its daemon */
    int failure;       /* the errno of the last connect(); 0: it succeeded */
};

struct supervisor;

/* Call it in each turn. It keeps the connection to a root guardian while runs or pipes need it, and for a while after.
 */
void root_link_tend(struct supervisor *s);

#endif
