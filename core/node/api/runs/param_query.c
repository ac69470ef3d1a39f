#include "node/api/runs/param_query.h"

#include <string.h>

#include "lib/base/messages/cause.h"

enum { NAME_SIZE = 128 };

enum status param_query_read(const struct http_request *request, struct param_query *ret, struct error *err)
{
    char name[NAME_SIZE];
    char value[PARAM_QUERY_TEXT_SIZE];
    size_t cursor = 0;
    enum status parsed = STATUS_OK;
    ret->count = 0;

    while (http_query_next(request, &cursor, name, sizeof name, value, sizeof value, &parsed)) {
        if (parsed != STATUS_OK || strcmp(name, "param") != 0)
            continue;
        if (ret->count == PARAM_QUERY_MAX)
            return error_set_cause(err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", "param"),
                                   "query parameter param may occur at most %d times", PARAM_QUERY_MAX);
        memcpy(ret->texts[ret->count++], value, strlen(value) + 1);
    }
    return STATUS_OK;
}
