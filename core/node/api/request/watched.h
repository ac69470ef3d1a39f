/* What requests may see of watched jobs (state/watched/watched.h), and do to them. */
#ifndef CHRONOS_NODE_API_REQUEST_WATCHED_H
#define CHRONOS_NODE_API_REQUEST_WATCHED_H

#include "node/api/request/route.h"

struct api;

/* For scope.hides_watched. False while there are none, so that a caller without a scope keeps its quick answers. */
bool watched_are_hidden(const struct api *api, enum role role);
/* CONFLICT: the path of this write names a watched job, or a run or problem of one, and the route would start, stop or
 * change its line. A new route is refused without further code. */
must_use enum status watched_check_write(const struct api *api, const struct route_match *match, struct error *err);

#endif
