/* Notices that somebody else stops the container of a run: `docker stop`, `compose down`, or the engine when it shuts
 * down. Many programs exit with 0 then, so only the engine's events show that the work is unfinished.
 *
 * The events are followed from the start of the container, because an engine that shuts down takes no new request. */
#ifndef EXECUTOR_CONTAINER_STOPS_H
#define EXECUTOR_CONTAINER_STOPS_H

#include "work.h"

enum { STOPS_LINE_MAX = 1 << 20 }; /* an event has all labels of its container */

/* Begins zeroed, except for `since_ns`. */
struct stops {
    int64_t since_ns; /* by work_wall_ns, just before the start of the container */
    struct engine_call call;
    int64_t begun_ns; /* of `call`; monotonic */
    char *line;
    size_t size;
    bool is_stopped;
    bool has_other_signal; /* such as SIGHUP, which stops only a container that names it as its stop signal */
    bool has_died;         /* so no further signal matters */
};

/* Begins to follow the events, or begins again after a proxy has cut the connection. Call it in each turn. */
void stops_follow(struct work *w, struct stops *stops);
/* Call it after the container has ended. False: it has ended the run, because the container was or may have been
 * stopped. */
bool stops_rule_out(struct work *w, struct stops *stops);
void stops_end(struct work *w, struct stops *stops);

#endif
