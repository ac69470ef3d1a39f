#include "ctl/client/details.h"

#include "ctl/client/rest.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"

enum { REQUESTS_MAX = 100 };

/* The responses by path. A failed request has a JSON null. */
static cJSON *cache_of_screen(int64_t now_ms)
{
    static cJSON *cache;
    static int64_t screen_ms;
    if (cache == NULL || screen_ms != now_ms) {
        cJSON_Delete(cache);
        cache = cJSON_CreateObject();
        screen_ms = now_ms;
    }
    return cache;
}

const cJSON *details_get(const struct invocation *invocation, const char *collection, const char *name,
                         const char *query)
{
    if (name == NULL)
        return NULL;

    auto_buffer struct buffer path = {.data = NULL};
    api_path(&path, collection, name, query);
    cJSON *cache = cache_of_screen(invocation->now_ms);
    if (cache == NULL || path.failed != STATUS_OK)
        return NULL;

    if (json_get(cache, path.data) == NULL && cJSON_GetArraySize(cache) < REQUESTS_MAX) {
        struct invocation reader = {.client = invocation->client};
        cJSON *response = rest_try(&reader, &(struct request){.method = "GET", .path = path.data});
        if (response == NULL)
            response = cJSON_CreateNull();
        if (!cJSON_AddItemToObject(cache, path.data, response))
            cJSON_Delete(response);
    }
    return json_get_given(cache, path.data);
}
