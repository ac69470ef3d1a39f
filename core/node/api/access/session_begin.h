/* The last step of each way to sign in: stores a new session and answers with its token. */
#ifndef CHRONOS_NODE_API_ACCESS_SESSION_BEGIN_H
#define CHRONOS_NODE_API_ACCESS_SESSION_BEGIN_H

#include "node/api/request/audit_entry.h"

/* The data of an operation that signs somebody in. */
struct sign_in {
    struct session session;      /* name, kind, mark or account are set before session_begin */
    struct limiter_key guesses;  /* of a password */
    char token[TOKEN_TEXT_SIZE]; /* session_begin makes it */
};
struct sign_in *sign_in_new(void); /* NULL: out of memory */
void sign_in_free(void *sign_in);
/* Logs why the sign-in of operation->data is refused, sends the error, and ends the operation. */
void sign_in_refuse(struct operation *operation, const struct error *err);

/* The session of the request whose handler runs; NULL: it was sent with another token, or none. */
struct session *session_of_caller(const struct api *api);
/* Writes the answer to GET /session into an object that was begun. `session` may be NULL; `end_ms` INT64_MAX: none. */
void caller_write(const struct api *api, const struct caller *caller, const struct session *session, int64_t end_ms,
                  struct json_writer *w);
/* Proposes the session of operation->data, a struct sign_in; then answers 201 and ends the operation. */
void session_begin(struct operation *operation);
/* Proposes the row of a session, and operation->step gets the outcome. `expected_version` as in struct resource_put. */
must_use enum status session_store(struct operation *operation, const struct session *session, int64_t expected_version,
                                   struct error *err);
/* If the person has reached the limit of sessions, ends the session that was unused longest. */
void session_end_excess(struct api *api, const char *name);
/* Stores a changed or new session, or deletes it with an empty document, without anybody waiting. False: the
 * cluster takes no proposal now. */
bool session_propose(struct api *api, const struct session *session, struct bytes document);
/* What the audit log gets with the next command of the operation, whose principal becomes the name of the session. */
void session_audit(struct operation *operation, const char *action, const struct session *session);
/* The same with other sides than the account; each may be NULL. */
void session_audit_change(struct operation *operation, const char *action, const struct session *session,
                          const struct audit_side *before, const struct audit_side *after);

#endif
