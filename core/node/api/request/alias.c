#include "node/api/request/alias.h"

#include <string.h>

static const struct alias {
    const char *beginning; /* of a path, in whole segments; "*" stands for one */
    const char *segment;   /* replaces its last segment */
} aliases[] = {
    {"/api/v1/runs", "executions"},
    {"/api/v1/jobs/*/runs", "executions"},
    {"/api/v1/notifiers/*/runs", "executions"},
};

/* The number of bytes of the path that `beginning` matches; 0: it does not match. */
static size_t match_beginning(const char *beginning, struct bytes path)
{
    const char *text = path.data;
    size_t at = 0;
    for (; *beginning != '\0'; beginning++) {
        if (*beginning == '*') {
            while (at < path.size && text[at] != '/')
                at++;
        } else if (at == path.size || text[at++] != *beginning) {
            return 0;
        }
    }
    return at == path.size || text[at] == '/' ? at : 0;
}

const struct http_request *alias_resolve(const struct http_request *request, struct aliased_request *copy)
{
    const char *path = request->path.data;
    for (size_t i = 0; i < sizeof aliases / sizeof aliases[0]; i++) {
        const size_t end = match_beginning(aliases[i].beginning, request->path);
        if (end == 0)
            continue;
        const size_t front = end - strlen(strrchr(aliases[i].beginning, '/') + 1);
        const size_t middle = strlen(aliases[i].segment), rest = request->path.size - end;
        if (front + middle + rest > sizeof copy->path)
            break;
        memcpy(copy->path, path, front);
        memcpy(copy->path + front, aliases[i].segment, middle);
        memcpy(copy->path + front + middle, path + end, rest);
        copy->request = *request;
        copy->request.path = (struct bytes){copy->path, front + middle + rest};
        return &copy->request;
    }
    return request;
}
