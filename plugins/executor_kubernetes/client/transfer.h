/* One exchange with the API server, never repeated. Requests, watches and logs are made of these.
 *
 * Each has an HTTP/1.1 connection to itself while it lasts. So a timeout closes a connection that hangs; with HTTP/2
 * libcurl would keep it, and send the next try through it. */
#ifndef EXECUTOR_KUBERNETES_TRANSFER_H
#define EXECUTOR_KUBERNETES_TRANSFER_H

#include <curl/curl.h>

#include "line.h"
#include "request.h"

enum { RETRY_AFTER_MAX_MS = 300000 };

struct transfer_options {
    enum request_method method;
    const char *path;               /* NULL: the caller was out of memory, and the transfer fails */
    const char *body;               /* valid until transfer_stop(); NULL: none */
    int64_t timeout_ms;             /* of the whole; 0: none */
    bool is_stream;                 /* on_progress also comes after the headers and after data of a good answer */
    void (*on_progress)(void *arg); /* from a timer; the last time with is_over */
    void *arg;
};

/* The caller's memory, zeroed before the first use. */
struct transfer {
    int status;  /* of HTTP; 0: none yet */
    char *data;  /* received and not consumed, with a zero byte behind; NULL: nothing yet */
    size_t size; /* at most REQUEST_ANSWER_MAX */
    bool is_over;
    bool is_complete;  /* the answer ended as HTTP demands */
    bool is_too_large; /* for `data` */
    bool was_resent;   /* libcurl may have sent it twice, as it does if a kept connection turns out to be closed */
    int64_t retry_after_ms;
    char why[CLIENT_WHY_SIZE]; /* if it is over and not complete */

    struct client *client;
    struct transfer_options options;
    char *path;
    struct place place;  /* while it waits for the credential plugin */
    unsigned generation; /* of the credentials that it has got from that */
    CURL *easy;
    struct curl_slist *headers, *connect_to;
    struct timer progress;
    size_t capacity;
    unsigned send_count;
    char curl_error[CURL_ERROR_SIZE];
};

void transfer_start(struct client *client, struct transfer *transfer, const struct transfer_options *options);
void transfer_send(struct transfer *transfer);                 /* for login.c */
void transfer_stop(struct transfer *transfer);                 /* also one that is over or not started; zeroes it */
void transfer_consume(struct transfer *transfer, size_t size); /* drops the first bytes of `data` */
bool transfer_is_good(const struct transfer *transfer);        /* the status is 2xx */

/* For one that is over: the failure says nothing about the request. The server is away, starting or overloaded, or it
 * refuses the credentials. */
bool transfer_met_outage(const struct transfer *transfer);
/* For one that is over and has failed: the server's words, or what else went wrong. */
void transfer_explain(const struct transfer *transfer, char why[CLIENT_WHY_SIZE]);
/* The longer of the backoff and Retry-After. */
int64_t transfer_pause_ms(const struct transfer *transfer, unsigned failures);

void transfers_turn(struct client *client); /* reads and writes what is possible; calls no callback */

#endif
