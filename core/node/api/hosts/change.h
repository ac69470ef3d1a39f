/* What all requests share that change hosts, their tokens or a rollout. Loop thread. */
#ifndef CHRONOS_NODE_API_HOSTS_CHANGE_H
#define CHRONOS_NODE_API_HOSTS_CHANGE_H

#include "node/agent_server/server.h"
#include "node/api/request/audit_entry.h"
#include "node/job/read_member.h"
#include "state/hosts/read.h"

struct host_change {
    /* For `build` only: */
    const struct http_request *request;
    const struct route_match *match;
    struct fields body; /* its errors refuse the request */
    struct buffer *command;
    struct audit_entry audit;
    struct buffer *preview; /* with ?dry_run=true, `build` writes the answer here; otherwise NULL */
    /* From `build` to `answer`: */
    struct api *api;
    const struct host_change_type *type;
    char name[HOST_NAME_TEXT_SIZE];
    struct id execution, job;
    char secret[PROTOCOL_TOKEN_TEXT_SIZE];
    uint32_t kept, removed;
    bool has_if_match;
    bool has_etag; /* the answer has the version that apply gave the host */
};

struct host_change_type {
    const char *const *query, *const *fields; /* those that it takes; NULL: none */
    /* Writes the command; none: there is nothing to change. The view has everything that was committed before the
     * request. */
    enum status (*build)(struct host_change *change, struct state_view *view, struct error *err);
    /* Writes the body after the command has taken effect; NULL: it has none. */
    enum status (*answer)(const struct host_change *change, struct state_view *view, struct buffer *out,
                          struct error *err);
    int http_status;
    const char *refusal;      /* the message if apply refuses the command */
    bool is_done_if_conflict; /* CONFLICT from apply means that nothing was left to do */
};

/* The handler of routes whose `data` is a host_change_type. */
void host_change_handle(void *arg, const struct http_request *request, const struct route_match *match);
/* Sets `audit`. The texts are JSON objects; NULL: nothing. */
void host_change_audit(struct host_change *change, const char *action, const struct audit_target *target,
                       const struct buffer *before, const struct buffer *after);

#endif
