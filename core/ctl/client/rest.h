/* Sends requests and reports errors. Most functions return an exit code. */
#ifndef CHRONOS_CTL_CLIENT_REST_H
#define CHRONOS_CTL_CLIENT_REST_H

#include <cjson/cJSON.h>

#include "ctl/client/invocation.h"

enum { PATH_BYTES_MAX = 16 * 1024, LIST_PAGE = 1000 };

/* OK: *ret holds a 2xx response, or the refusal that request->takes_unavailable_output accepts; deinitialise it.
 * `prefix` as in ctl/terminal/problem.h. */
int rest_call(struct invocation *invocation, const char *prefix, const struct request *request, struct response *ret);
/* The same, and parses the body as JSON; free it with cJSON_Delete. `ret_etag` may be NULL. */
int rest_json(struct invocation *invocation, const char *prefix, const struct request *request, cJSON **ret,
              char ret_etag[128]);
/* Parses a response of client_call as JSON. */
int rest_parse(struct invocation *invocation, const char *prefix, struct response *response, cJSON **ret);
/* The output of a run may contain NUL, which a C string cannot hold. It becomes U+FFFD, as invalid UTF-8 does. */
void rest_replace_nul(struct buffer *json);

/* For details that a command can do without: the JSON of a response 200, or NULL. They report no failed request. */
cJSON *rest_try(struct invocation *invocation, const struct request *request);
cJSON *rest_peek(struct invocation *invocation, const char *collection, const char *segment, const char *tail);

/* Reads all pages of a list, at most `limit` rows (0: all): {"<member>": [...], "next_cursor": ...}. The cursor belongs
 * to the row after the last one. `path` must have no limit and no cursor. It keeps all rows in memory, so a command
 * that prints a list uses ctl/client/row_list.h. In row_list.c. */
int rest_list(struct invocation *invocation, const char *path, const char *member, int64_t limit, cJSON **ret);

/* Writes "/api/v1/jobs/<segment><tail>"; `tail` and `segment` may be NULL. */
void api_path(struct buffer *path, const char *collection, const char *segment, const char *tail);

#endif
