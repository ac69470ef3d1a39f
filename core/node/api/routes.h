/* All routes of this server. */
#ifndef CHRONOS_NODE_API_ROUTES_H
#define CHRONOS_NODE_API_ROUTES_H

#include "node/api/request/route.h"

struct route_list {
    struct route items[ROUTES_MAX];
    size_t count;
};
const struct route_list *api_routes(void);

#endif
