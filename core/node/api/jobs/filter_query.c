#include "node/api/jobs/filter_query.h"

#include <stdio.h>
#include <string.h>

#include "node/api/request/context.h"
#include "node/api/request/list_filters.h"
#include "node/api/request/query.h"

static enum status read_tags(const struct http_request *request, struct job_filter *filter, struct error *err)
{
    static const char prefix[] = "tag.";
    char name[sizeof prefix + JOB_TAG_KEY_MAX], value[FILTER_TEXT_SIZE];
    size_t cursor = 0;
    enum status status = STATUS_OK;
    while (http_query_next(request, &cursor, name, sizeof name, value, sizeof value, &status)) {
        if (status == STATUS_TOO_LARGE && strncmp(name, prefix, sizeof prefix - 1) != 0)
            continue; /* another parameter with its own limit */
        if (status != STATUS_OK)
            return error_set(err, STATUS_MALFORMED, "a query parameter is too long or badly encoded");
        if (strncmp(name, prefix, sizeof prefix - 1) != 0)
            continue;
        if (filter->tag_count == TAG_FILTERS_MAX)
            return error_set(err, STATUS_MALFORMED, "at most %d tags can be asked for at once", TAG_FILTERS_MAX);
        struct tag_filter *tag = &filter->tags[filter->tag_count++];
        (void)snprintf(tag->key, sizeof tag->key, "%s", name + sizeof prefix - 1);
        (void)snprintf(tag->value, sizeof tag->value, "%s", value);
    }
    return STATUS_OK;
}

enum status job_filter_parse(const struct http_request *request, struct job_filter *filter, struct error *err)
{
    enum status status = STATUS_OK;
    filter->has_enabled = query_bool(request, "enabled", &filter->enabled, &status, err);
    if (status == STATUS_OK)
        filter->has_watched = query_bool(request, "watched", &filter->watched, &status, err);
    if (status == STATUS_OK)
        status = query_text(request, "name", filter->prefix, sizeof filter->prefix, err);
    if (status == STATUS_OK)
        status = query_text(request, "executor", filter->executor, sizeof filter->executor, err);
    if (status == STATUS_OK)
        status = query_text(request, "q", filter->words, sizeof filter->words, err);
    if (status == STATUS_OK)
        status = query_text(request, "node", filter->node, sizeof filter->node, err);
    if (status == STATUS_OK)
        status = query_text(request, "source", filter->source, sizeof filter->source, err);
    if (status == STATUS_OK)
        status = query_statuses(request, "last_status", STATUSES_ALL & ~(STATUSES_OPEN | 1 << RUN_SKIPPED),
                                &filter->statuses, err);
    return status == STATUS_OK ? read_tags(request, filter, err) : status;
}
