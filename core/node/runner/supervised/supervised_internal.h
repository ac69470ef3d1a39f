/* Shared by the files of this folder. */
#ifndef CHRONOS_NODE_RUNNER_SUPERVISED_SUPERVISED_INTERNAL_H
#define CHRONOS_NODE_RUNNER_SUPERVISED_SUPERVISED_INTERNAL_H

#include "exec/supervisor/protocol.h"
#include "exec/supervisor/run_files.h"
#include "lib/base/file.h"
#include "node/runner/runner_internal.h"

/* The connection to one supervisor. */
struct supervisor_link {
    struct runner *runner;
    struct supervisor_link *next;
    struct run_file_name name;
    pid_t child; /* 0: an earlier process has started it */
    int socket;
    uv_poll_t poll;
    struct wire_stream in;
    struct order_part *parts; /* orders that are sent before `out`, the oldest first */
    struct buffer out;
    bool is_blocked;       /* the socket has not taken all orders */
    bool is_ready;         /* it has sent NEWS_READY */
    bool is_lost;          /* the connection has ended, and the supervisor with it */
    int64_t lost_ms;       /* monotonic */
    int64_t told_lease_ms; /* runner->lease_until_ms of the last ORDER_LEASE; -1: none */
    uint32_t attempts;     /* that refer to it */
};

struct supervisors {
    struct dispatcher *shell;
    int folder; /* runs/ */
    char path[FILE_PATH_SIZE];
    struct supervisor_link *links;
    struct supervisor_link *current; /* for new commands, once it is ready; NULL: none */
    int64_t start_at_ms;             /* monotonic: without `current`, when the next one may be started */
    int64_t start_wait_ms;           /* from the newest start until start_at_ms */
    uv_timer_t timer;
    uv_prepare_t flush;
    int open_handles;
};

/* --- link.c --- */

/* Takes the socket, also if it fails. NULL: out of memory. */
struct supervisor_link *supervisor_link_new(struct runner *runner, const struct run_file_name *name, pid_t child,
                                            int socket);
/* Where to append orders; they are sent before the loop sleeps. */
struct buffer *supervisor_link_orders(struct supervisor_link *link);
/* Appends this order, and leaves its buffer empty. */
void supervisor_link_take_order(struct supervisor_link *link, struct buffer *order);
bool supervisor_link_has_orders(const struct supervisor_link *link); /* that are not sent yet */
/* Blocks until the supervisor is ready. False: it is lost. */
bool supervisor_link_await_ready(struct supervisor_link *link);
/* Sends the remaining orders, and blocks until the supervisor has noticed the end of the connection. */
void supervisor_link_hang_up(struct supervisor_link *link);
/* Closes the connection. No attempt may use the link afterwards. */
void supervisor_link_free(struct supervisor_link *link);

/* --- supervisors.c --- */

void supervisors_note_loss(struct supervisor_link *link); /* it is killed already */
void supervisor_share_lease(struct supervisor_link *link);
void supervisor_kill(const struct supervisors *all, const struct run_file_name *name);

/* --- commands.c --- */

/* False: the message is invalid. */
must_use bool supervised_take_news(struct supervisor_link *link, struct wire_frame *frame);
/* Adds an attempt that an earlier process has started. NULL: it is known already, or invalid. */
struct attempt *supervised_adopt(struct runner *runner, struct reader *identity);
/* The attempt's supervisor has gone. Ends it with the result in its files, and otherwise as lost. */
void supervised_end_from_files(struct runner *runner, struct attempt *attempt, enum reason reason, const char *error);

/* --- survivors.c --- */

/* Adopts all attempts that earlier processes have left in runs/, and removes the other files. */
void survivors_adopt(struct runner *runner, struct state_view *view);

#endif
