#include "node/api/request/alias.h"

#include <string.h>
#include <strings.h>

#define API_PREFIX "/api/v1"
enum { PREFIX_SIZE = sizeof API_PREFIX - 1 };

/* Each row applies to the result of the rows above it. */
static const struct alias {
    const char *beginning; /* of a path after API_PREFIX, in whole segments; "*" stands for one */
    const char *segment;   /* replaces its last segment */
} aliases[] = {
    {"/runs", "executions"},       {"/jobs/*/runs", "executions"},    {"/notifiers/*/runs", "executions"},
    {"/jobs/*/run", "trigger"},    {"/executions/*/logs", "output"},  {"/jobs/*/executions/*/logs", "output"},
    {"/nodes", "cluster/nodes"},   {"/cluster/members", "nodes"},     {"/jobs/*/execute", "trigger"},
    {"/jobs/*/unpause", "resume"}, {"/jobs/*/history", "executions"}, {"/jobs/*/output", "logs"},
    {"/jobs/*/next", "upcoming"},
};

/* The number of bytes of the path that `beginning` matches; 0: it does not match. */
static size_t match_beginning(const char *beginning, struct bytes path)
{
    const char *text = path.data;
    size_t at = PREFIX_SIZE;
    for (; *beginning != '\0'; beginning++) {
        if (*beginning == '*') {
            const char *slash = memchr(text + at, '/', path.size - at);
            at = slash != NULL ? (size_t)(slash - text) : path.size;
        } else if (at == path.size || text[at++] != *beginning) {
            return 0;
        }
    }
    return at == path.size || text[at] == '/' ? at : 0;
}

static bool is_path(struct bytes path, const char *text)
{
    return path.size == strlen(text) && memcmp(path.data, text, path.size) == 0;
}

static const struct http_request *resolve_path(const struct http_request *request, struct aliased_request *copy)
{
    if (request->path.size < PREFIX_SIZE || memcmp(request->path.data, API_PREFIX, PREFIX_SIZE) != 0)
        return request;

    const struct bytes below = {(const char *)request->path.data + PREFIX_SIZE, request->path.size - PREFIX_SIZE};
    if (is_path(below, "/health") || is_path(below, "/version")) {
        copy->request = *request;
        copy->request.path = below;
        return &copy->request;
    }

    /* The most frequent requests name one job, and have no alias. */
    if (match_beginning("/jobs/*", request->path) == request->path.size)
        return request;

    for (size_t i = 0; i < sizeof aliases / sizeof aliases[0]; i++) {
        const size_t end = match_beginning(aliases[i].beginning, request->path);
        if (end == 0)
            continue;
        const size_t front = end - strlen(strrchr(aliases[i].beginning, '/') + 1);
        const size_t middle = strlen(aliases[i].segment), rest = request->path.size - end;
        if (front + middle + rest > sizeof copy->path)
            break;
        const char *path = request->path.data; /* may be copy->path */
        memmove(copy->path + front + middle, path + end, rest);
        memmove(copy->path, path, front);
        memcpy(copy->path + front, aliases[i].segment, middle);
        copy->request = *request;
        copy->request.path = (struct bytes){copy->path, front + middle + rest};
        request = &copy->request;
    }
    return request;
}

/* Writes one parameter, which gets no longer. Returns the end. */
static char *write_parameter(const char *at, const char *end, char *out)
{
    static const char front[] = "tag=", equals[] = "%3D";
    const size_t size = sizeof front - 1;
    const bool is_tag = (size_t)(end - at) > size && memcmp(at, front, size) == 0;
    for (const char *sign = is_tag ? at + size + 1 : end; sign < end; sign++) {
        const size_t taken = *sign == '=' ? 1 : end - sign >= 3 && strncasecmp(sign, equals, 3) == 0 ? 3 : 0;
        if (taken == 0)
            continue;
        out = mempcpy(stpcpy(out, "tag."), at + size, (size_t)(sign - at) - size);
        *out++ = '=';
        at = sign + taken;
        break;
    }
    return mempcpy(out, at, (size_t)(end - at));
}

const struct http_request *alias_resolve(const struct http_request *request, struct aliased_request *copy)
{
    request = resolve_path(request, copy);
    const struct bytes query = request->query;
    if (query.size == 0 || query.size > sizeof copy->query || memmem(query.data, query.size, "tag=", 4) == NULL)
        return request;
    char *out = copy->query;
    for (const char *at = query.data, *end = at + query.size, *next; at < end; at = next) {
        const char *between = memchr(at, '&', (size_t)(end - at));
        next = between != NULL ? between + 1 : end;
        out = write_parameter(at, next, out);
    }
    if (request != &copy->request)
        copy->request = *request;
    copy->request.query = (struct bytes){copy->query, (size_t)(out - copy->query)};
    return &copy->request;
}
