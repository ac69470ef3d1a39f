/* The messages between a node and the supervisors of its commands, in the frames of exec/isolation/wire.h.
 *
 * A node starts one supervisor, and only that one gets ORDER_SETUP and ORDER_START. All other messages also pass
 * between a node and the supervisor of an older version. So their fields are only appended, and a reader ignores
 * further fields and unknown kinds. A key is a run's id and the u32 number of its attempt. */
#ifndef CHRONOS_EXEC_SUPERVISOR_PROTOCOL_H
#define CHRONOS_EXEC_SUPERVISOR_PROTOCOL_H

#include "exec/attempt/dispatcher.h"
#include "exec/isolation/wire.h"

enum supervisor_message {
    /* From the node. */
    ORDER_SETUP = 1, /* supervisor_setup; answered by NEWS_READY */
    ORDER_START,     /* see start_order_write */
    ORDER_CANCEL,    /* key, u8 reason, i64 grace_ms */
    ORDER_FORGET,    /* key: the cluster has the result. A command that still runs is killed. */
    ORDER_LEASE,     /* i64 end of the lease in ms of CLOCK_BOOTTIME, or LEASE_WITHOUT_END */
    ORDER_STOP,      /* the commands must end with the node */

    /* From the supervisor. A node that connects first gets NEWS_RUN for each attempt, and then NEWS_READY. */
    NEWS_READY = 64, /* text: why it cannot work; "": it works */
    NEWS_RUN,        /* blob identity */
    NEWS_OUTPUT,     /* key, blob: the next records of the output stream */
    NEWS_ENDED,      /* key, blob report_record; it follows all output */
    NEWS_LOG,        /* as WIRE_LOG */
    NEWS_RECENT,     /* key, blob: recent output (exec/attempt/capture.h), u64 position after it */
    NEWS_SPAWNED,    /* key: the process exists; only if the order has asked for it */
};

enum {
    SUPERVISOR_FRAME_MAX = 64 << 20, /* an order has the secrets of its run in all their encodings */
    SUPERVISOR_NAME_SIZE = 17,       /* 16 hexadecimal digits */
};

/* Appends the head of a frame to others. Returns the position that message_end needs. */
size_t message_begin(struct buffer *out, enum supervisor_message kind);
void message_end(struct buffer *out, size_t position);
/* Sends what the socket takes without waiting, and removes it from `out`. False: the connection is broken. */
must_use bool messages_send(int socket, struct buffer *out);
/* The same, but it adds the number of sent bytes to *sent_bytes. */
must_use bool messages_send_some(int socket, struct bytes messages, size_t *sent_bytes);

void key_put(struct buffer *out, const struct attempt *attempt);
/* NULL: the table does not have the attempt. */
struct attempt *key_take(struct reader *body, struct attempts *attempts);

/* The identity is what a node needs to report an attempt that another process has started. It has no secret. */
void identity_put(struct buffer *out, const struct attempt *attempt, int64_t started_ms);
/* Adds the attempt, with its start in `found_started_ms`. EXISTS: the table has it already. MALFORMED. */
must_use enum status identity_take(struct reader *body, struct attempts *attempts, struct attempt **ret,
                                   struct error *err);

struct supervisor_setup {
    const char *version;          /* of the node */
    const char *folder;           /* absolute; see run_files.h */
    const char *name;             /* of the supervisor's files there */
    struct wire_instance plugin;  /* the shell executor */
    struct plugin_params options; /* of the plugin; they borrow from the frame */
    uint64_t captured_bytes, replicated_bytes;
    int64_t grace_ms, lease_grace_ms;
    int64_t min_free_bytes; /* with less free space, no output is saved */
};
void setup_put(struct buffer *out, const struct supervisor_setup *setup);
/* INVALID: the node is of another version. */
must_use enum status setup_take(struct reader *body, struct supervisor_setup *ret, struct error *err);

/* For dispatcher_config.write_order: a whole frame of ORDER_START. */
bool start_order_write(struct attempt *attempt, const struct chronos_run *run);

struct start_order {
    struct prepared_run prepared; /* borrows from the other members */
    struct wire_run run;
    struct buffer memory;
};
/* Reads what follows the identity into the attempt and `ret`. Call start_order_deinit, also after an error. */
must_use enum status start_order_take(const struct reader *body, struct attempt *attempt, struct start_order *ret,
                                      struct error *err);
void start_order_deinit(struct start_order *order); /* accepts a zeroed one */

#endif
