/* Reads query parameters. */
#ifndef CHRONOS_NODE_API_REQUEST_QUERY_H
#define CHRONOS_NODE_API_REQUEST_QUERY_H

#include "lib/http/http.h"

/* Unknown parameters are errors that name the nearest known one. `known` is NULL-terminated; an entry that ends in "."
 * is a prefix. */
must_use enum status query_check(const struct http_request *request, const char *const *known, struct error *err);
/* False if the parameter is absent. A value that does not parse sets *err and *ret_status and returns true. */
bool query_bool(const struct http_request *request, const char *name, bool *ret, enum status *ret_status,
                struct error *err);
bool query_int(const struct http_request *request, const char *name, int64_t least, int64_t most, int64_t *ret,
               enum status *ret_status, struct error *err);
/* Copies a parameter; "" if it is absent. */
must_use enum status query_text(const struct http_request *request, const char *name, char *out, size_t size,
                                struct error *err);
bool query_time(const struct http_request *request, const char *name, int64_t *ret_ms, enum status *ret_status,
                struct error *err);
/* Reads the parameter `since`: a time, or a duration such as 24h, which counts back from `now_ms`. */
bool query_since(const struct http_request *request, int64_t now_ms, int64_t *ret_ms, enum status *ret_status,
                 struct error *err);

#endif
