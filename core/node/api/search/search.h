/* Search in output: query.c reads the request, stream.c drives the search, parts.c searches the output that this node
 * keeps. Loop thread. */
#ifndef CHRONOS_NODE_API_SEARCH_SEARCH_H
#define CHRONOS_NODE_API_SEARCH_SEARCH_H

#include "node/api/request/context.h"
#include "node/search/search.h"

struct searches;
struct searches *searches_new(struct api *api); /* NULL: no memory */
void searches_close(struct searches *searches); /* call it with api_close; accepts NULL */
void searches_free(struct searches *searches);  /* accepts NULL */

/* MALFORMED, or NOT_FOUND for the job; with a message. */
must_use enum status search_query_parse(struct api *api, const struct http_request *request, struct search_query *ret,
                                        struct error *err);

/* Searches a part on the pool. The answer comes as outcome->output->piece, as that of another node does. False: too
 * many reads wait, and the waiter is not called. */
must_use bool search_part_start(struct api *api, const struct search_part *part, struct waiter waiter);
/* Answers the request of another member, which begins with SEARCH_PART_MARK. */
void search_part_serve(struct api *api, uint64_t node, uint64_t id, struct bytes request);

#endif
