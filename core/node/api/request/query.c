/* Checks query parameters: unknown names are errors. */
#include "node/api/request/query.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/api/request/context.h"
#include "lib/base/cleanup.h"
#include "lib/base/messages/cause.h"
#include "lib/base/text/synonyms.h"

enum { NAME_SIZE = 128, VALUE_SIZE = 1024, NUMBER_SIZE = 32 };

static bool is_known(const char *name, const char *const *known)
{
    for (; *known != NULL; known++) {
        size_t size = strlen(*known);
        bool is_prefix = (*known)[size - 1] == '.';
        if (is_prefix ? strncmp(name, *known, size) == 0 && name[size] != '\0' : strcmp(name, *known) == 0)
            return true;
    }
    return strcmp(name, "consistent") == 0;
}

static enum status bad_query(enum status status, const char *name, struct error *err)
{
    if (status == STATUS_TOO_LARGE)
        return error_set_cause(err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", name),
                               "query parameter %s is too long; a value has at most %d bytes", name, VALUE_SIZE - 1);
    return error_set_cause(err, status, "invalid_query", SUBJECT("parameter", name),
                           "query parameter %s: bad percent-encoding", name);
}

/* Refuses a parameter that resembles no known parameter, and lists those of the route. */
static enum status refuse_with_list(const char *name, const char *const *known, struct error *err)
{
    auto_buffer struct buffer list = {.limit = VALUE_SIZE};
    for (; *known != NULL; known++) {
        const bool is_prefix = (*known)[strlen(*known) - 1] == '.';
        buffer_appendf(&list, "%s%s%s", list.size > 0 ? ", " : "", *known, is_prefix ? "KEY" : "");
    }

    return error_set_cause(err, STATUS_MALFORMED, "unknown_query", SUBJECT("parameter", name),
                           "unknown query parameter \"%s\"; this request takes %s", name,
                           list.size > 0 ? list.data : "no parameters");
}

enum status query_check(const struct http_request *request, const char *const *known, struct error *err)
{
    char name[NAME_SIZE] = "", value[VALUE_SIZE];
    size_t cursor = 0;
    enum status status = STATUS_OK;
    while (http_query_next(request, &cursor, name, sizeof name, value, sizeof value, &status)) {
        if (status != STATUS_OK)
            return bad_query(status, name[0] != '\0' ? name : "with a wrong name", err);
        if (is_known(name, known))
            continue;
        if (strcmp(name, "tag") == 0 && is_known("tag.key", known))
            return error_set_cause(err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", "tag"),
                                   "query parameter tag is KEY=VALUE, such as tag=team=backend");
        if (strcmp(name, "tail") == 0 && is_known("offset", known)) /* `limit` would give the first bytes */
            return error_set_cause(
                err, STATUS_MALFORMED, "unknown_query", SUBJECT("parameter", name),
                "unknown query parameter \"tail\"; offset skips bytes, and the header X-Chronos-Output-Total has the size");
        const char *near = synonym_find_setting(name, known);
        if (near == NULL)
            near = synonym_find_misspelt(name, known);
        const bool searches_jobs = near != NULL && strcmp(near, "q") == 0 && is_known("in_command", known);
        if (near != NULL)
            return error_set_cause(err, STATUS_MALFORMED, "unknown_query", SUBJECT("parameter", name),
                                   "unknown query parameter \"%s\"; did you mean \"%s\"?%s", name, near,
                                   searches_jobs ? " With in_command=true, it also searches commands and URLs" : "");
        return refuse_with_list(name, known, err);
    }
    return STATUS_OK;
}

bool query_bool(const struct http_request *request, const char *name, bool *ret, enum status *ret_status,
                struct error *err)
{
    char value[NUMBER_SIZE];
    enum status status = STATUS_OK;
    *ret_status = STATUS_OK;
    if (!http_query_get(request, name, value, sizeof value, &status))
        return false;
    if (status == STATUS_OK && (strcmp(value, "true") == 0 || strcmp(value, "false") == 0)) {
        *ret = value[0] == 't';
        return true;
    }
    *ret_status = error_set_cause(err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", name),
                                  "query parameter %s is true or false", name);
    return true;
}

bool query_int(const struct http_request *request, const char *name, int64_t least, int64_t most, int64_t *ret,
               enum status *ret_status, struct error *err)
{
    char value[NUMBER_SIZE], *end;
    enum status status = STATUS_OK;
    *ret_status = STATUS_OK;
    if (!http_query_get(request, name, value, sizeof value, &status))
        return false;
    long long number = strtoll(value, &end, 10);
    bool is_number = value[0] != '\0' && *end == '\0' && (value[0] == '-' || (value[0] >= '0' && value[0] <= '9'));
    if (status == STATUS_OK && is_number && number >= least && number <= most) {
        *ret = number;
        return true;
    }
    *ret_status =
        error_set_cause(err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", name),
                        "query parameter %s is a number from %lld to %lld", name, (long long)least, (long long)most);
    return true;
}

bool query_time(const struct http_request *request, const char *name, int64_t *ret_ms, enum status *ret_status,
                struct error *err)
{
    char value[TIME_TEXT_SIZE + 32];
    enum status status = STATUS_OK;
    *ret_status = STATUS_OK;
    if (!http_query_get(request, name, value, sizeof value, &status))
        return false;
    if (status == STATUS_OK && time_parse(value, strlen(value), ret_ms, err) == STATUS_OK)
        return true;
    *ret_status = error_set_cause(
        err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", name),
        "query parameter %s is an RFC 3339 time such as 2027-01-01T00:00:00Z (a + is written %%2B)", name);
    return true;
}

bool query_since(const struct http_request *request, int64_t now_ms, int64_t *ret_ms, enum status *ret_status,
                 struct error *err)
{
    char value[TIME_TEXT_SIZE];
    struct error ignored; /* query_time refuses the value */
    int64_t ago_ms = 0;
    enum status status = query_text(request, "since", value, sizeof value, &ignored);
    if (status == STATUS_OK)
        status = duration_parse(value, strlen(value), &ago_ms, &ignored);
    const bool is_duration = status == STATUS_OK && ago_ms > 0;
    if (!is_duration)
        return query_time(request, "since", ret_ms, ret_status, err);

    *ret_ms = ago_ms < now_ms ? now_ms - ago_ms : 0;
    *ret_status = STATUS_OK;
    return true;
}

enum status query_text(const struct http_request *request, const char *name, char *out, size_t size, struct error *err)
{
    enum status status = STATUS_OK;
    out[0] = '\0';
    if (!http_query_get(request, name, out, size, &status) || status == STATUS_OK)
        return STATUS_OK;
    if (status == STATUS_TOO_LARGE)
        return error_set_cause(err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", name),
                               "query parameter %s is longer than %zu bytes", name, size - 1);
    return error_set_cause(err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", name),
                           "query parameter %s: bad percent-encoding", name);
}
