/* Between the files of the driver. */
#ifndef CHRONOS_NODE_API_REQUEST_CHANGE_INTERNAL_H
#define CHRONOS_NODE_API_REQUEST_CHANGE_INTERNAL_H

#include "node/api/request/change.h"

/* --- change_request.c --- */

/* Copies the request. NULL: out of memory. */
struct change *change_new(struct api *api, const struct http_request *request, const struct route_match *match);
void change_free(void *data);
/* Checks what the type declares, and calls its `read`. Set body.errors before. */
must_use enum status change_read(struct change *change, const struct http_request *request, struct error *err);
/* A change that waits keeps only the text of its body. */
must_use enum status change_parse_body(struct change *change, struct error *err);
void change_drop_body(struct change *change);
void change_drop_secret(struct change *change);

#endif
