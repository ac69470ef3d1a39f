/* GET /api/v1/openapi.json: the description of the API for programs (OpenAPI 3.1). It is made from the tables in the
 * code and from openapi.yaml, which is part of the program and says what the tables do not. */
#ifndef CHRONOS_NODE_API_OPENAPI_OPENAPI_H
#define CHRONOS_NODE_API_OPENAPI_OPENAPI_H

#include "node/api/request/context.h"

/* What the document is about. */
struct openapi_node {
    const struct route *routes; /* with configured paths */
    size_t route_count;
    const struct plugin_registry *registry; /* NULL: the document lacks the options of executors */
};
/* `problem`: what is wrong or missing in openapi.yaml; borrowed. */
typedef void (*openapi_report)(void *arg, const char *problem);
/* Appends the document. `report` may be NULL. Any thread. */
must_use enum status openapi_write(const struct openapi_node *node, openapi_report report, void *arg,
                                   struct buffer *out, struct error *err);

#endif
