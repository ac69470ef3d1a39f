#include "state/sources/jobs_file.h"

#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/base/secret_reference.h"
#include "state/jobs/selection.h"

bool jobs_file_is_on(const struct node_row *node)
{
    for (uint32_t i = 0; i < node->tag_count; i++)
        if (strcmp(node->tags[i], JOBS_FILE_TAG) == 0)
            return true;
    return false;
}

bool jobs_file_has_placed(struct bytes document)
{
    /* A node asks this for each job that it starts, and the search is much faster than the walk through the fields. */
    if (document.size == 0 ||
        memmem(document.data, document.size, JOBS_FILE_TAG_KEY, strlen(JOBS_FILE_TAG_KEY)) == NULL)
        return false;

    const struct bytes placement = document_member(document, "placement");
    if (placement.size == 0 || *(const char *)placement.data != '{')
        return false;
    const struct bytes tags = document_member(placement, "tags");
    return tags.size > 0 && document_member(tags, JOBS_FILE_TAG_KEY).size > 0;
}

/* NULL: out of memory. */
static cJSON *object_at(cJSON *parent, const char *key)
{
    if (json_get_given(parent, key) != NULL)
        return json_get(parent, key);
    cJSON_DeleteItemFromObjectCaseSensitive(parent, key);
    return cJSON_AddObjectToObject(parent, key);
}

/* The shell executor accepts a relative env_file only with cwd, because it does not know that the job inherits one. */
static enum status resolve_env_file(cJSON *job, struct error *err)
{
    cJSON *config = json_get(job, "config");
    cJSON *file = json_get(json_get(job, "env_file") != NULL ? job : config, "env_file");
    const bool is_relative = cJSON_IsString(file) && strchr("/~$", file->valuestring[0]) == NULL;
    const bool has_cwd = json_get_given(job, "cwd") != NULL || json_get_given(config, "cwd") != NULL;
    if (!is_relative || has_cwd)
        return STATUS_OK;

    auto_free char *directory = realpath(".", NULL);
    if (directory == NULL)
        return error_set(err, STATUS_INVALID, "env_file: the working directory is unknown; write an absolute path");

    auto_buffer struct buffer path = {.limit = JOB_DOCUMENT_MAX};
    secret_text_escape(&path, strcmp(directory, "/") == 0 ? "" : directory);
    buffer_appendf(&path, "/%s", file->valuestring);
    if (path.failed != STATUS_OK)
        return error_set(err, path.failed, "env_file: the path is too long");
    if (cJSON_SetValuestring(file, path.data) == NULL)
        return error_no_memory(err);
    return STATUS_OK;
}

enum status jobs_file_place(cJSON *job, struct error *err)
{
    if (json_get_given(job, "ping") != NULL)
        return STATUS_OK;
    TRY(resolve_env_file(job, err));

    const bool is_on_all = json_has_string(job, "placement", "all");
    const bool is_spread = json_has_string(job, "placement", "spread");
    if (is_on_all || is_spread || json_has_string(job, "placement", "any"))
        cJSON_DeleteItemFromObjectCaseSensitive(job, "placement");
    cJSON *placement = object_at(job, "placement");
    if (!cJSON_IsObject(placement) || json_get_given(placement, "hosts") != NULL)
        return error_set(
            err, STATUS_INVALID,
            "placement: the jobs of --jobs run only on nodes with that option; use any, spread, all, node or tags");

    cJSON *tags = object_at(placement, "tags");
    if (!cJSON_IsObject(tags))
        return error_set(err, STATUS_INVALID, "placement: tags must be a map, such as {disk: ssd}");
    cJSON_DeleteItemFromObjectCaseSensitive(tags, JOBS_FILE_TAG_KEY);
    bool is_whole = cJSON_AddStringToObject(tags, JOBS_FILE_TAG_KEY, JOBS_FILE_TAG_VALUE) != NULL;
    if (is_on_all || is_spread)
        is_whole &= cJSON_AddTrueToObject(placement, is_on_all ? "all" : "spread") != NULL;
    return is_whole ? STATUS_OK : error_no_memory(err);
}

bool jobs_file_has_retired(struct bytes document)
{
    const struct bytes text = document_member_text(document, "description");
    return text.size == strlen(JOBS_FILE_RETIRED) && memcmp(text.data, JOBS_FILE_RETIRED, text.size) == 0;
}
