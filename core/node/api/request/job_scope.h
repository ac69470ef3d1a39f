/* Checks the caller's scope against the job or run in the path of a request. */
#ifndef CHRONOS_NODE_API_REQUEST_JOB_SCOPE_H
#define CHRONOS_NODE_API_REQUEST_JOB_SCOPE_H

#include "node/api/request/context.h"
#include "model/scope.h"

/* The run that the path names. NOT_FOUND with a message. */
must_use enum status execution_parse(const struct route_match *match, struct id *ret, struct error *err);
/* Loop thread. Checks the job or run in the path of a request for its caller. NOT_FOUND with the message of the
 * handler. OK: if the job is there, `match` names it by its id, in `id_text`, so that the handler finds the same one.
 * Changes check the scope again, because this state may lag. */
must_use enum status scope_check_path(const struct api *api, struct route_match *match, char id_text[ID_TEXT_SIZE],
                                      struct error *err);
/* Whether the request is a PUT of a job with upsert=true. Its handler needs the name in the path, and checks the scope
 * itself. */
bool request_is_upsert(const struct http_request *request, const struct route_match *match);
/* Whether the request is a PUT of a job without If-Match and If-None-Match, so that it could be an upsert. */
bool request_is_plain_put(const struct http_request *request, const struct route_match *match);
/* Returns NOT_FOUND for such a PUT if its job is missing or outside the scope. For a name, it advises an upsert. */
enum status job_missing_for_put(struct bytes reference, struct error *err);

#endif
