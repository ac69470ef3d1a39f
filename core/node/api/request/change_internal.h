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

/* --- change_shares.c --- */

bool change_is_removal(const struct change *change);
/* After `build`: holds all that the command uses, or nothing. Errors as in share_take_stored. */
must_use enum status change_take_uses(struct change *change, struct error *err);
void change_end_uses(struct change *change, void (*end)(struct share_hold *hold)); /* share_release or share_spend */

#endif
