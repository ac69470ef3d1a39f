/* The socket in the data directory through which the commands reach the keeper. A request is
 * one byte; each answer is the document of `status --json`. Only the keeper's user can connect. */
#ifndef CHRONOS_AGENT_CONTROL_H
#define CHRONOS_AGENT_CONTROL_H

#include <poll.h>

#include "agent/paths.h"
#include "lib/base/json.h"

struct keeper;

enum control_request {
    CONTROL_STATUS = 's',
    CONTROL_PAUSE = 'p',
    CONTROL_RESUME = 'r',
    CONTROL_RELOAD = 'l',
    CONTROL_RELINK = 'k'
};

struct control {
    int listener, client; /* it serves one client at a time; -1: none */
    int64_t deadline_ms;  /* for the client's request */
};

/* The caller holds the lock of the data directory. */
must_use enum status control_open(struct control *control, const struct paths *paths, struct error *err);
void control_close(struct control *control);
struct pollfd control_pollfd(const struct control *control);
void control_handle(struct keeper *keeper);
int64_t control_work(struct control *control); /* returns when to call it again */

/* For the commands. Free *ret with cJSON_Delete. NOT_FOUND: no keeper runs. TIMEOUT: it does not answer. */
must_use enum status control_ask(const struct paths *paths, enum control_request request, cJSON **ret,
                                 struct error *err);

#endif
