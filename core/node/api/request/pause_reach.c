#include "node/api/request/pause_reach.h"

#include <string.h>

#include "lib/base/json_get.h"
#include "node/api/request/job_scope.h"
#include "state/rows/members.h"

static struct bytes tags_of(const struct scope *scope)
{
    return (struct bytes){scope->tags, scope->tags_size};
}

/* The value that the scope asks of a key; NULL: none. */
static const char *value_in(const struct scope *scope, const char *key, size_t size)
{
    for (const char *tag = NULL; (tag = texts_next(tags_of(scope), tag)) != NULL;)
        if (strncmp(tag, key, size) == 0 && tag[size] == '=')
            return tag + size + 1;
    return NULL;
}

/* Whether no job can be in both. */
static bool are_disjoint(const struct scope *a, const struct scope *b)
{
    const size_t size_a = strlen(a->name_prefix), size_b = strlen(b->name_prefix);
    for (const char *tag = NULL; (tag = texts_next(tags_of(a), tag)) != NULL;) {
        const size_t size = strcspn(tag, "=");
        const char *value = value_in(b, tag, size);
        if (value != NULL && strcmp(value, tag + size + 1) != 0)
            return true;
    }
    return memcmp(a->name_prefix, b->name_prefix, size_a < size_b ? size_a : size_b) != 0;
}

/* False: the jobs or tags of the pause decide. */
static bool owner_decides(const struct scope *scope, const struct pause_owner *owner, enum pause_reach *ret)
{
    *ret = scope_is_within(&owner->scope, scope) ? PAUSE_WITHIN : PAUSE_OUTSIDE;
    return *ret == PAUSE_WITHIN || are_disjoint(&owner->scope, scope);
}

bool pause_tags_are_within(const cJSON *tags, const struct scope *scope)
{
    return scope_matches(scope, "", tags); /* a name prefix never matches */
}

/* A tag that the scope does not have may be that of another team. A scope by tags alone excludes other teams by its own
 * value for that key; a name prefix does not. */
static enum pause_reach reach_of_tags(const struct scope *scope, const struct pause_owner *owner, const cJSON *tags)
{
    const cJSON *tag;
    if (pause_tags_are_within(tags, scope))
        return PAUSE_WITHIN;
    if (!scope_is_within(scope, &owner->scope))
        return PAUSE_OUTSIDE;
    cJSON_ArrayForEach(tag, tags) {
        const char *value = value_in(scope, tag->string, strlen(tag->string));
        if (value == NULL ? scope->name_prefix[0] != '\0'
                          : !cJSON_IsString(tag) || strcmp(value, tag->valuestring) != 0)
            return PAUSE_OUTSIDE;
    }
    return PAUSE_BEYOND;
}

/* Names of deleted jobs count for nothing. False: the job is outside, so further names make no difference. */
static bool judge_name(struct state_view *view, const struct scope *scope, const char *name, enum pause_reach *reach)
{
    struct job_row row;
    struct error ignored; /* whoever needs the row reports the error */
    struct id id;
    if (state_find_job(view, name, strlen(name), &id, &ignored) != STATUS_OK ||
        state_get_job(view, &id, &row, &ignored) != STATUS_OK)
        return true;
    *reach = scope_has_job(view, row.serial, scope) ? PAUSE_WITHIN : PAUSE_OUTSIDE;
    return *reach == PAUSE_WITHIN;
}

enum pause_reach pause_reach_of_document(struct state_view *view, const struct scope *scope, struct bytes document)
{
    struct pause_owner owner;
    enum pause_reach reach = PAUSE_OUTSIDE; /* also of a damaged pause */
    const cJSON *job;
    if (!pause_owner_read(document_member(document, "owner"), &owner) || owner_decides(scope, &owner, &reach))
        return reach;
    cJSON *pause = cJSON_ParseWithLength(document.data, document.size);
    const cJSON *jobs = json_get(pause, "jobs");
    if (pause != NULL && cJSON_GetArraySize(jobs) == 0)
        reach = reach_of_tags(scope, &owner, json_get(pause, "tags"));
    cJSON_ArrayForEach(job, jobs)
        if (cJSON_IsString(job) && !judge_name(view, scope, job->valuestring, &reach))
            break;
    cJSON_Delete(pause);
    return reach;
}

enum pause_reach pause_reach(struct state_view *view, const struct scope *scope, const struct pause *pause,
                             uint32_t *budget)
{
    enum pause_reach reach;
    if (owner_decides(scope, &pause->owner, &reach))
        return reach;
    if (!pause->is_named)
        return reach_of_tags(scope, &pause->owner, pause->tags);
    for (uint32_t i = 0; i<pause->name_count && * budget> 0; i++) {
        (*budget)--;
        if (!judge_name(view, scope, pause->names[i]->text, &reach))
            break;
    }
    return reach;
}
