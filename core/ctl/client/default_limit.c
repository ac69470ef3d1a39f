/* A cursor does not prove that rows follow, because the node applies its filters only when it reads the next page. */
#include "ctl/client/default_limit.h"

#include "ctl/client/rest.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"

/* Reads at most one row after the cursor. NULL: the request has failed. */
static cJSON *read_next_row(struct invocation *invocation, const char *path, const char *cursor)
{
    auto_buffer struct buffer query = {.limit = PATH_BYTES_MAX};
    buffer_append_string(&query, path);
    query_append(&query, "limit", "1");
    query_append(&query, "cursor", cursor);
    if (query.failed != STATUS_OK)
        return NULL;
    return rest_try(invocation, &(struct request){.method = "GET", .path = query.data});
}

bool default_limit_has_cut(struct invocation *invocation, const char *path, const char *member, const char *cursor)
{
    enum { EMPTY_PAGES_MAX = 100 };
    if (arguments_has(&invocation->arguments, "limit"))
        return false;

    auto_json cJSON *page = NULL;
    for (int i = 0; i < EMPTY_PAGES_MAX; i++) {
        if (cursor == NULL || *cursor == '\0')
            return false;

        cJSON *next = read_next_row(invocation, path, cursor);
        cJSON_Delete(page);
        page = next;
        if (page == NULL || cJSON_GetArraySize(json_get(page, member)) > 0)
            break;
        cursor = json_get_string(page, "next_cursor");
    }
    return true;
}

int default_limit_report(struct invocation *invocation, int limit)
{
    const int code = invocation_print(invocation);
    inform("the list is cut at the default limit of %d; --limit N shows more", limit);
    return code;
}
