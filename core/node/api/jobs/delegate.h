/* Changes of jobs whose executor this node does not have: a member that has it checks the config, makes the change and
 * answers, and this node hands its answer to the client. Loop thread. */
#ifndef CHRONOS_NODE_API_JOBS_DELEGATE_H
#define CHRONOS_NODE_API_JOBS_DELEGATE_H

#include "node/api/request/context.h"

/* True: an answer will follow. False: no member that can be reached has the executor. */
must_use bool delegate_to_member(struct api *api, const struct http_request *request, const char *executor);
/* Whether this node has only the description of the executor, and a member that can be reached has the plugin. */
bool delegate_is_described(const struct api *api, const char *executor);
/* For api_passed. */
void delegate_serve(struct api *api, uint64_t node, uint64_t id, struct bytes message);

/* A follower loses each race for a job against edits on the leader. So it keeps the request of an edit, and passes that
 * to the leader, where it waits for its turn. The leader keeps nothing. `message` starts zeroed. */
void delegate_keep(const struct api *api, const struct http_request *request, struct buffer *message);
struct operation;
/* True: the operation has discarded its data, and will send the leader's answer. */
must_use bool delegate_to_leader(struct operation *operation, struct buffer *message);

#endif
