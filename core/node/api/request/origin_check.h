/* Protects against cross-site requests and DNS rebinding. */
#ifndef CHRONOS_NODE_API_REQUEST_ORIGIN_CHECK_H
#define CHRONOS_NODE_API_REQUEST_ORIGIN_CHECK_H

#include "node/api/request/context.h"

/* `is_proven`: the request has a token or a password, which no other page knows. The API sets no cookies. Then Host and
 * Origin may be those of a proxy. */

/* Checks the Host header alone, for reads: a web page must not read jobs by DNS rebinding. */
must_use enum status origin_check_read(const struct api *api, const struct http_request *request, bool is_proven,
                                       struct error *err);
/* Checks Host, Origin and Content-Type of a request that changes state. FORBIDDEN or UNSUPPORTED_MEDIA with a
 * message. */
must_use enum status origin_check(const struct api *api, const struct http_request *request, bool is_proven,
                                  struct error *err);

#endif
