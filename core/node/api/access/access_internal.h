/* Private to this folder. */
#ifndef CHRONOS_NODE_API_ACCESS_ACCESS_INTERNAL_H
#define CHRONOS_NODE_API_ACCESS_ACCESS_INTERNAL_H

#include "node/api/access/first_sign_in.h"

struct access {
    int64_t users_since_ms;           /* when the configuration of the users was read */
    struct provider_calls *providers; /* NULL: none was made yet */
    struct first_sign_in first;
    struct {
        struct password *waiting, **tail;
        uint32_t waiting_count, running;
    } passwords;
    uint64_t tokens_forgotten_ms, sessions_forgotten_ms; /* monotonic */
};

/* Writes the row of a token without a request; an empty document deletes it. The outcome is ignored. */
void token_propose(struct api *api, const char *name, int64_t expected_version, struct bytes document);

#endif
