/* Requests that this node makes to itself, such as one for each line of an import. Their handlers answer them as those
 * of clients, with the token from here. Loop thread. */
#ifndef CHRONOS_NODE_API_REQUEST_SUBREQUEST_H
#define CHRONOS_NODE_API_REQUEST_SUBREQUEST_H

#include "lib/http/http.h"

enum { SUBREQUESTS_MAX = 2048 }; /* at once */

/* `response` is borrowed for the call, which comes from inside of a handler: it must not begin another request. */
typedef void (*subrequest_answered)(void *arg, const struct http_response *response);
struct subrequests {
    uint32_t used;
    uint32_t newest; /* the search for a free asker begins here, because the oldest ones follow it */
    struct subrequest_asker {
        subrequest_answered answered; /* NULL: free */
        void *arg;
        uint32_t generation;
        bool is_brief;
        struct plan_part *part;
    } askers[SUBREQUESTS_MAX];
};

/* The token for a request. False: too many wait. */
must_use bool subrequest_expect(struct subrequests *subrequests, subrequest_answered answered, void *arg,
                                struct http_token *ret);
/* The asker needs only the headers of a dry run, and of the job only its warnings and ping_url. */
void subrequest_set_brief(struct subrequests *subrequests, struct http_token token);
bool subrequest_is_brief(struct subrequests *subrequests, struct http_token token); /* accepts any token */
void subrequest_set_part(struct subrequests *subrequests, struct http_token token, struct plan_part *part);
/* Accepts any token. NULL: the request is no part of a plan. */
struct plan_part *subrequest_part(struct subrequests *subrequests, struct http_token token);
void subrequest_forget(struct subrequests *subrequests,
                       struct http_token token); /* the asker wants no answer any more */
bool subrequest_has(struct http_token token);    /* whether the token is one of these */
void subrequest_answer(struct subrequests *subrequests, struct http_token token, const struct http_response *response);

#endif
