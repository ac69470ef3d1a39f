/* Shared by the .c files of the server. Loop thread only.
 *
 * Buffers: each read goes to the server's one 64 KiB buffer and is parsed there. Only bytes that cannot be used yet are
 * copied into the connection (`input`), and the header block of a request whose body needs more reads (`head`).
 * Responses that are created during a read are collected in `batch` and sent with one write; a later response goes
 * through `single`. http_respond() never calls a handler: the loop parses the requests that waited for the response.
 *
 * Time: the loop also starts jobs and sends heartbeats, so the server uses HTTP_TURN_MS of each of its turns. Input
 * that arrives later, or while others wait, stays in `unread`; the connection waits in `ready` for its turn. */
#ifndef CHRONOS_LIB_HTTP_HTTP_INTERNAL_H
#define CHRONOS_LIB_HTTP_HTTP_INTERNAL_H

#include "lib/base/id.h"
#include "lib/base/map.h"
#include "lib/http/http.h"
#include "lib/http/proxies.h"
#include "lib/http/request.h"

enum {
    READ_BUFFER_SIZE = 64 * 1024,
    TICK_MS = 500,
    LISTEN_BACKLOG = 1024,
    SPARE_DESCRIPTORS = 8,
    LATE_GRACE_MS = 100, /* see server_is_late */
    LATE_STEP_MS = 500,
    LATE_HALVINGS_MAX = 8,
    BATCH_FLUSH_SIZE = 64 * 1024, /* a batch of responses is sent at this size */
    BODY_INLINE_MAX = 16 * 1024,  /* a larger response body is not copied into the batch */
    DATE_LINE_SIZE = 40,
    TLS_RECORD_SIZE = 16 * 1024, /* a read can complete a record that earlier reads have begun */
};

/*           state      successors                                          */
#define CONNECTION_STATES(X)                                                                                           \
    X(IDLE, TO(HEADER) | TO(LAST) | TO(CLOSING))   /* between requests; a new connection without TLS */                \
    X(SECURING, TO(IDLE) | TO(LAST) | TO(CLOSING)) /* a new connection with TLS: its handshake */                      \
    X(HEADER, TO(BODY) | TO(WAITING) | TO(LAST) | TO(CLOSING))                                                         \
    X(BODY, TO(WAITING) | TO(LAST) | TO(CLOSING))                                                                      \
    X(WAITING, TO(IDLE) | TO(SENDING) | TO(STREAMING) | TO(LAST) | TO(CLOSING)) /* for the handler's response */       \
    X(SENDING, TO(IDLE) | TO(LAST) | TO(CLOSING))                               /* a file is being sent */             \
    X(STREAMING, TO(IDLE) | TO(LAST) | TO(CLOSING))                             /* the handler sends pieces */         \
    X(LAST, TO(DRAINING) | TO(CLOSING))                                         /* the last response is being sent */  \
    X(DRAINING, TO(CLOSING)) /* shutdown(2) was called for our side */                                                 \
    X(CLOSING, 0)            /* uv_close was called */

enum connection_state {
#define X(name, successors) CONNECTION_##name,
    CONNECTION_STATES(X)
#undef X
        CONNECTION_STATE_COUNT
};

struct list {
    struct list *next, *previous;
};

struct secure;

struct connection {
    union {
        uv_handle_t handle;
        uv_stream_t stream;
        uv_tcp_t tcp;
        uv_pipe_t pipe;
    } uv;
    uv_shutdown_t shutdown;
    struct http_server *server;
    uint32_t slot;
    enum connection_state state;
    struct secure *secure; /* NULL: no TLS */

    struct list deadline_link;               /* in server->deadlines[state] */
    struct list write_link;                  /* in server->write_deadlines while output is queued */
    struct list ready_link;                  /* in server->ready */
    uint64_t deadline_ms, write_deadline_ms; /* timer_now_ms() */
    uint64_t accepted_ms;                    /* the same */
    size_t write_left_seen;                  /* size of the queue when write_deadline_ms was set */
    size_t queued_bytes;                     /* given to uv_write and not sent yet, and plain_bytes */
    size_t plain_bytes;                      /* not encrypted yet; 0 without TLS */
    size_t held_bytes;                       /* memory of these writes */
    /* Counted while something is queued without a break: */
    uint64_t output_given; /* bytes that were queued */
    /* Bytes that the client had received at the last tick, and during the last interval. */
    uint64_t taken_before, taken_lately;
    bool has_ticked;

    struct file_body *file;    /* SENDING: the file */
    struct http_stream stream; /* `closed` is not NULL: it must be called when the connection has closed */
    struct buffer input;       /* bytes that are not parsed yet */
    struct buffer unread;      /* as received: the server had no time for them */
    uint64_t ready_since_ms;
    struct buffer head; /* header block of the request whose body is arriving */
    struct buffer body;
    struct request_scan scan;
    struct request_witness witness;
    struct chunk_decoder chunks;
    uint64_t body_expected, body_started_ms;
    uint64_t body_left_out; /* discarded so far */
    uint32_t body_factor;   /* see the function of this name */
    size_t body_part;       /* see `kept_part`; 0: the whole body is kept */

    bool is_pipe, is_reading, is_admitted, is_loopback, has_address, is_peer_done, is_shutdown_sent;
    /* of the current request: */
    bool is_chunked, is_head, is_version_1_0, keep_alive;
    bool is_in_pieces;   /* its response */
    uint64_t handled_ns; /* when its handler was called; 0: it has its response */
    bool accepts_gzip;
    char request_id[40];
    bool has_user; /* as in struct http_request */
    uint32_t user;
    uint8_t address[16];            /* IPv4 as ::ffff:a.b.c.d */
    uint8_t forwarded_for[IP_SIZE]; /* the client of the current request, if `address` is a trusted proxy */
};

/* A token is valid while its generation equals that of the slot. Every request and every close increments it. */
struct slot {
    struct connection *connection; /* NULL: free */
    uint32_t generation;
    uint32_t next_free;
};

/* Not a libuv stream: without a free file descriptor libuv resets new connections and reports nothing. */
struct listener {
    uv_poll_t poll;
    int fd;
    struct http_server *server;
    struct listener *next;
    char *unix_path; /* deleted when the listener closes; NULL for TCP */
    bool is_paused;  /* no descriptor or memory is left for a connection */
};

struct http_server {
    struct http_server_config config;
    struct http_stats stats;
    uv_timer_t tick;
    uv_idle_t resume;      /* runs only while `ready` has entries or too much output waits */
    uv_check_t turn;       /* runs after each turn of the loop */
    uint64_t turn_ends_ns; /* 0: nothing was handled in this turn */
    struct listener *listeners;
    uint32_t handle_count; /* handles that libuv has not yet reported as closed */
    bool is_draining, is_closing, is_tick_running, is_accept_owed;
    void (*closed)(void *arg);
    void *closed_arg;

    struct slot *slots;
    uint32_t slot_count, slot_free; /* slot_free == slot_count: none is free */
    uint32_t admitted_count, files_open;
    struct trusted_proxies proxies;
    struct map addresses; /* struct address_count for each address, without loopback */

    struct list deadlines[CONNECTION_STATE_COUNT];
    struct list write_deadlines;
    struct list ready;
    uint64_t waited_ms;     /* the input that is being parsed, in `ready` */
    uint64_t late_since_ms; /* 0: the last request was in time */
    uint32_t late_count;

    struct connection *current; /* the connection whose input is being parsed; its responses go to `batch` */
    struct buffer batch, single, problem;
    struct tls_context *tls;    /* NULL: no TLS */
    struct buffer plain, wire;  /* decrypted input of the current read; encrypted output of the current write */
    uint64_t bodies_bytes;      /* memory of the bodies that are being received */
    uint64_t output_bytes;      /* held_bytes of all connections that are not CLOSING */
    uint64_t compressing_bytes; /* of the bodies that the thread pool compresses */
    struct id_source ids;
    int64_t date_second;
    char date_line[DATE_LINE_SIZE];
    uint64_t accept_warned_ms;
    int spares[SPARE_DESCRIPTORS]; /* open descriptors in reserve, closed one by one when no other is free */
    int spare_count;

    struct request_head parsed; /* the request that is being handled */
    char read_buffer[READ_BUFFER_SIZE];
};

/* --- lists --- */
void list_init(struct list *l);
void list_append(struct list *l, struct list *node); /* removes `node` from its present list first */
void list_remove(struct list *node);                 /* does nothing for a node that is in no list */
bool list_is_empty(const struct list *l);

/* --- server.c --- */
/* The connection of a valid token, if it is in that state; otherwise NULL. */
struct connection *server_find(const struct http_server *server, struct http_token token, enum connection_state state);
void server_handle_closed(struct http_server *server);
void server_start_tick(struct http_server *server);
must_use bool server_slot_take(struct http_server *server, struct connection *connection);
void server_slot_give(struct http_server *server, struct connection *connection);
void server_make_ready(struct http_server *server, struct connection *connection);
bool server_has_time(struct http_server *server);     /* for requests in this turn of the loop */
bool server_is_late(struct http_server *server);      /* see struct http_request */
void server_output_grown(struct http_server *server); /* closes the slowest connections in the next turn if needed */

/* --- listen.c --- */
void listeners_close(struct http_server *server);

/* --- accept.c --- */
void listener_resume(struct listener *listener);  /* or start */
void listeners_retry(struct http_server *server); /* resumes the paused ones */
void server_spares_init(struct http_server *server);
void server_spares_close(struct http_server *server);
void server_descriptor_freed(struct http_server *server); /* call it after a connection has closed */
void server_address_unref(struct http_server *server, struct connection *connection);

/* --- connection.c --- */
/* `refusal`: the only response that the client gets; NULL: it may send requests. */
void connection_begin(struct connection *connection, const struct request_reject *refusal);
void connection_secured(struct connection *connection, bool is_good);               /* the handshake is over */
void connection_take(struct connection *connection, const char *data, size_t size); /* decrypted input */
void connection_end_input(struct connection *connection);                           /* the peer sends no more */
void connection_close(struct connection *connection);
void connection_resume(struct connection *connection); /* parses what has arrived; only from the loop */
void connection_settle(struct connection *connection); /* after output: closes our side, or continues to read */
void connection_expire(struct connection *connection); /* call it after its deadline has passed */
void connection_drain(struct connection *connection);  /* the server is draining */
void connection_refuse(struct connection *connection, const struct request_reject *why);
void connection_answered(struct connection *connection, bool keep); /* the response is in the batch or written */
void connection_sending(struct connection *connection);             /* the headers are, and a file follows */
void connection_streaming(struct connection *connection);           /* the headers are, and pieces follow */
uint64_t connection_now(const struct connection *connection);

/* --- write.c --- */
/* Sends the `batch` of the current connection. */
void connection_flush(struct connection *connection);
/* Queues `head`, then `body`. `owned` (may be NULL) is freed after sending or failure; `body` points into it. If it is
 * NULL, the part of the body that cannot be sent at once is copied. A write error closes the connection. */
void connection_write(struct connection *connection, struct bytes head, struct bytes body, char *owned);
/* The same without encryption. */
void connection_write_wire(struct connection *connection, struct bytes head, struct bytes body, char *owned);
/* Output is queued, or leaves the queue: its bytes, and the memory that they hold. */
void connection_count(struct connection *connection, size_t size, size_t held);
void connection_uncount(struct connection *connection, size_t size, size_t held);
bool connection_is_output_full(const struct connection *connection);
size_t connection_unsent(const struct connection *connection); /* bytes that the kernel has not taken */
void connection_write_expire(struct connection *connection);
void connection_output_tick(struct connection *connection);

/* --- secure.c --- */
must_use bool secure_begin(struct connection *connection, const struct request_reject *refusal);
void secure_free(struct connection *connection);  /* without TLS does nothing, like the next two */
void secure_end(struct connection *connection);   /* tells the client that nothing more follows */
void secure_go_on(struct connection *connection); /* encrypts the next piece if the client has taken the last one */
void secure_receive(struct connection *connection, const char *data, size_t size);
void secure_write(struct connection *connection, struct bytes head, struct bytes body, char *owned);

/* --- file.c --- */
/* The connection takes ownership of `fd`. False: `max_files` files are being sent already, or out of memory; the
 * caller keeps `fd`. */
must_use bool file_body_begin(struct connection *connection, int fd, uint64_t size, bool keep);
void file_body_go_on(struct connection *connection); /* the output may have space again */
void file_body_abandon(struct connection *connection);

/* --- stream.c --- */
void stream_drained(struct connection *connection); /* its queue is empty */
void stream_finish(struct connection *connection);  /* sends the end of the response */
void stream_closed(struct connection *connection);  /* the connection has closed */

/* --- compress.c --- */
/* Compresses the body, and answers then, perhaps in a later turn. False: the response is to be sent as it is. */
must_use bool compress_answer(struct connection *connection, const struct http_response *response);

/* --- response.c --- */
/* Every response goes through this function. It serialises the response, sends it or adds it to the batch, and sets the
 * connection's next state. Takes `body_owned`. */
void connection_answer(struct connection *connection, const struct http_response *response);
void connection_answer_problem(struct connection *connection, const struct request_reject *why);
/* Sends only the head. False: no body may follow, and the response is complete. */
must_use bool connection_answer_head(struct connection *connection, const struct http_response *response);

#endif
