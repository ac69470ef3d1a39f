/* The actions that the audit log can have. */
#ifndef CHRONOS_NODE_API_REQUEST_AUDIT_ACTION_H
#define CHRONOS_NODE_API_REQUEST_AUDIT_ACTION_H

#include "node/api/request/context.h"

/* `text`: "job.update", or the first part, "job". MALFORMED with the nearest action if there is no such one. */
must_use enum status audit_action_check(const struct api *api, const char *text, struct error *err);

#endif
