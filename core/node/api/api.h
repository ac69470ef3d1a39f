/* The REST API (docs/reference/api.md). Everything runs on the event loop's thread, except scans and the validation of
 * jobs by executors, which run on libuv's thread pool. */
#ifndef CHRONOS_NODE_API_API_H
#define CHRONOS_NODE_API_API_H

#include <uv.h>

#include "exec/trace/trace.h"
#include "lib/auth/tokens.h"
#include "lib/http/http.h"
#include "lib/plugin/registry.h"
#include "node/config/config.h"
#include "node/runner/runner.h"
#include "replication/cluster/cluster.h"
#include "state/scheduler/scheduler.h"

struct api;
struct token_table;

struct api_config {
    uv_loop_t *loop;
    const struct clock *clock;
    const struct config *config;
    cJSON *const *statements; /* of node/config/sharing.h, on the loop; may be NULL */
    const struct plugin_registry *registry;
    struct cluster *cluster;
    struct scheduler *scheduler;
    struct runner *runner;
    struct agent_server *agent_server;
    struct trust *trust;        /* NULL: the node generates and pins no keys */
    struct trace *trace;        /* NULL: no traces are sent */
    const struct keyring *keys; /* of secret variables; borrowed until api_free; NULL: none */
    int64_t started_ms;
    bool is_drill; /* the node was started with --drill */
};

must_use enum status api_new(const struct api_config *config, struct api **ret, struct error *err);
/* Sets the server that sends the responses. Its handler, admit, problem and common_headers must be the functions below
 * with `api` as arg. */
void api_set_server(struct api *api, struct http_server *server);
void api_handle(void *api, const struct http_request *request);
/* For cluster_attach_passed: answers a client's request that another member has passed to this node. */
void api_passed(void *api, uint64_t node, uint64_t id, struct bytes message);
/* True if the sender of this request may send a body. api_handle checks the request again. */
bool api_admit(void *api, const struct http_request *request);
size_t api_kept_part(const struct http_request *request);     /* `kept_part` of the server */
uint32_t api_body_factor(const struct http_request *request); /* `body_factor` of the server */
/* From this call on requests need one of these tokens; NULL: see bearer.h. Takes ownership and frees the tokens
 * set before. */
void api_set_tokens(struct api *api, struct tokens *tokens);
/* Accepts this token as an administrator's until the node stops: see lib/auth/owner_token.h. */
must_use enum status api_set_owner_token(struct api *api, const char *token, struct error *err);
/* From this call on, auth.users, auth.oidc and auth.proxy of this configuration count. Borrowed. */
void api_set_users(struct api *api, const struct config *config);
void api_problem(void *api, enum status code, int http_status, const char *detail, const char *request_id,
                 struct buffer *out);
void api_body_refused(void *api, const struct http_request *request, const char *detail);
void api_common_headers(void *api, struct buffer *out);
/* Updates the counters and calls the operations that waited for a change. Call it on the event loop for every batch
 * that was applied. */
void api_changes(void *api, const struct state_changes *changes, struct state_position applied);
/* The whole state was replaced, as a snapshot does it. */
void api_reloaded(struct api *api, struct state_position applied);
const struct token_table *api_issued_tokens(const struct api *api);
/* Call these regularly on the leader: they delete tokens that are not kept any longer, and sessions that have ended. */
void api_forget_tokens(struct api *api);
void api_forget_sessions(struct api *api);
/* Call it regularly on the leader. Once, it logs the link of first_sign_in.h, if that is needed. */
void api_offer_first_sign_in(struct api *api, const char *page_url);
/* Call it regularly on each node: see node/api/access/token_copies.c. */
void api_copy_tokens(struct api *api);
void api_wake(struct api *api); /* requests that wait for the key for secrets look again */
/* The node stops after its runs have ended. Until then /ready and every write answer 503 SHUTTING_DOWN; clients can
 * read and cancel runs. */
void api_drain(struct api *api);
/* Call it together with the server's close; later answers are dropped. Closes the handles: run the loop once more
 * before api_free. Scans and checks keep the loop alive until they end. */
void api_close(struct api *api);
void api_free(struct api *api);

#endif
