/* The access token of one attempt with `oauth`: which token a hop sends, what a 401 means, and where the token must not
 * appear. Engine thread only, except that any thread may call bearer_new. */
#ifndef EXECUTOR_HTTP_BEARER_H
#define EXECUTOR_HTTP_BEARER_H

#include "../oauth.h"
#include "token_mask.h"
#include "url.h"

struct transfer;

struct bearer {
    struct oauth_client *client;
    char token_origin[ORIGIN_SIZE];
    struct oauth_token *token;   /* the last one that was chosen; NULL: none */
    struct oauth_token *awaited; /* the last one that the attempt has waited for; NULL: none */
    struct token_mask mask;      /* of `token`, for the output */
    bool has_renewed;            /* an attempt repeats a request with a new token only once */

    /* See token_requests.h. The times are monotonic. */
    bool is_waiting;
    int64_t wait_begun_ns, wait_until_ns;
    int64_t waited_ms; /* in all waits together */

    /* The current hop. */
    bool is_sent;           /* false after a redirect to another origin */
    bool is_fresh;          /* the attempt has waited for the token, and no API has accepted it yet */
    bool is_called_invalid; /* by the header WWW-Authenticate of the response */
};

/* For a run with checked options `oauth`. NULL: no memory. */
struct bearer *bearer_new(const struct chronos_run *run);
void bearer_free(struct bearer *bearer); /* accepts NULL */

/* The functions below are for transfers whose job has a bearer. */

/* Chooses the token for the hop that is about to begin. False: it needs a new one. */
bool bearer_choose(struct transfer *transfer, struct oauth_cache *cache);
/* Puts the token among the job's headers. False: no memory. */
bool bearer_set_header(struct transfer *transfer);
/* Call it for each header line of a response. */
void bearer_read_header(struct bearer *bearer, const char *line, size_t size);
/* Returns true if the API has not processed the request because of its token, and it is repeated with a new one. */
bool bearer_will_renew(const struct transfer *transfer, long status);
/* Notes what a response says about the token. Returns as bearer_will_renew. */
bool bearer_note_status(struct transfer *transfer, long status);
/* Call it for a result that is made from a response. Adds advice to a refusal, and fails the attempt if an output
 * contains the token. `message` has MESSAGE_SIZE bytes. */
void bearer_amend_result(struct transfer *transfer, struct chronos_result *result, char *message);
/* Call it before the run completes. Ends the output, and masks the message into `room`, of MESSAGE_SIZE bytes. */
void bearer_mask_result(struct bearer *bearer, struct chronos_result *result, char *room);

#endif
