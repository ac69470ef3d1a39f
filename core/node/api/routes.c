/* Joins the tables of routes. openapi/openapi.yaml describes the routes for programs, docs/reference/api.md for people.
 */
#include "node/api/routes.h"

#include <assert.h>
#include <pthread.h>

#define TABLE(name) name,
static const struct route *const tables[] = {ROUTE_TABLES(TABLE)};

static struct route_list all;

static void join_tables(void)
{
    for (size_t i = 0; i < sizeof tables / sizeof tables[0]; i++)
        for (const struct route *route = tables[i]; route->pattern != NULL; route++) {
            assert(all.count < ROUTES_MAX);
            assert(route->flags != 0); /* the route lacks its role */
            all.items[all.count++] = *route;
        }
}

const struct route_list *api_routes(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    (void)pthread_once(&once, join_tables); /* cannot fail */
    return &all;
}
