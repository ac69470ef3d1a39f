/* The requests for access tokens, and the attempts that wait for them. Attempts whose clients share a token share one
 * request. That request is a transfer without a run, so no cancellation ends it.
 *
 * A waiting attempt has no connection slot. Before its first request it has no claim either, because a claim starts
 * the host's timeout, and a burst would then spend that time in the queue. So the plugin counts the wait itself.
 * Engine thread only. */
#ifndef EXECUTOR_HTTP_TOKEN_REQUESTS_H
#define EXECUTOR_HTTP_TOKEN_REQUESTS_H

#include "transfer.h"

struct token_request {
    struct token_request *next;
    struct transfer *transfer; /* which points back */
    struct oauth_client *client;
    struct oauth_request request;
    struct line waiting;       /* transfers */
    struct oauth_token *token; /* NULL: none has arrived */
    bool is_unreachable;       /* the server has no address, or speaks no TLS */
};

/* Begins zeroed. */
struct token_requests {
    struct oauth_cache cache;
    struct token_request *first;
    int64_t next_end_ns; /* monotonic; no waiting attempt gives up earlier */
};

/* Makes the attempt wait for a token. *ret_new: the transfer of a new request, which the caller must send and later
 * free; NULL: the attempt has joined another. False: no memory. */
bool token_requests_join(struct token_requests *requests, struct transfer *attempt, struct transfer **ret_new);
/* Removes a waiting attempt that has reached its timeout, and returns it with its result. NULL: there is none. */
struct transfer *token_requests_take_overdue(struct token_requests *requests, int64_t now_ns,
                                             struct chronos_result *result, char message[MESSAGE_SIZE]);

/* Reads the end of the request's transfer. `result` matters only if no token has arrived. */
void token_request_finish(struct token_requests *requests, struct token_request *request, CURLcode code,
                          struct chronos_result *result, char message[MESSAGE_SIZE]);
/* Removes the next attempt from a request that has ended, and gives it the token if there is one. NULL: none waits. */
struct transfer *token_request_take_waiting(struct token_request *request);
/* Writes the result of an attempt whose request for a token has ended with `failure`. */
void token_request_explain(const struct token_request *request, const struct chronos_result *failure,
                           const struct transfer *attempt, struct chronos_result *result, char message[MESSAGE_SIZE]);
/* Frees a request for which no attempt waits, without its transfer. */
void token_requests_remove(struct token_requests *requests, struct token_request *request);

#endif
