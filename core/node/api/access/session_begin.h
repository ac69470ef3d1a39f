/* The last step of each way to sign in: stores a new session and answers with its token. */
#ifndef CHRONOS_NODE_API_ACCESS_SESSION_BEGIN_H
#define CHRONOS_NODE_API_ACCESS_SESSION_BEGIN_H

#include "node/api/request/operation.h"

/* The data of an operation that signs somebody in. */
struct sign_in {
    struct session session;      /* name, kind, mark or account are set before session_begin */
    struct limiter_key guesses;  /* of a password */
    char token[TOKEN_TEXT_SIZE]; /* session_begin makes it */
};
struct sign_in *sign_in_new(void); /* NULL: out of memory */
void sign_in_free(void *sign_in);

/* Writes the answer to GET /session into an object that was begun. `end_ms` INT64_MAX: none. */
void caller_write(const struct api *api, const struct caller *caller, int64_t end_ms, struct json_writer *w);
/* Proposes the session of operation->data, a struct sign_in; then answers 201 and ends the operation. */
void session_begin(struct operation *operation);
/* Stores a changed or new session, or deletes it with an empty document, without anybody waiting. False: the
 * cluster takes no proposal now. */
bool session_propose(struct api *api, const struct session *session, struct bytes document);
/* What the audit log gets with the next command of the operation, whose principal becomes the name of the session. */
void session_audit(struct operation *operation, const char *action, const struct session *session);

#endif
