/* Tokens in this node's own file stay valid while the node has no cluster to confirm them. */
#ifndef CHRONOS_NODE_API_REQUEST_FILE_TOKEN_H
#define CHRONOS_NODE_API_REQUEST_FILE_TOKEN_H

#include "node/api/request/bearer.h"
#include "node/api/request/context.h"

static inline bool api_has_file_token(const struct api *api, const struct http_request *request)
{
    uint8_t digest[TOKEN_DIGEST_SIZE];
    struct error ignored; /* the request has no token */
    if (api->tokens == NULL || bearer_digest(request, digest, &ignored) != STATUS_OK)
        return false;
    return tokens_find(api->tokens, digest) != NULL;
}

#endif
