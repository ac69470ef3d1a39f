#include "lib/auth/grants.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "lib/base/json_get.h"

/* --- the entries that match --- */

static bool is_ignored(const struct grant_table *table, const struct group_role *entry)
{
    return table->ignores_scoped && !scope_is_all(&entry->scope);
}

static bool matches_group(const struct grant_table *table, const struct group_role *entry, const cJSON *groups)
{
    const cJSON *group;
    cJSON_ArrayForEach(group, groups)
        if (cJSON_IsString(group) && strcmp(group->valuestring, entry->group) == 0)
            return !is_ignored(table, entry);
    return false;
}

static bool matches_person(const struct grant_table *table, const struct group_role *entry, const char *person)
{
    if (person == NULL || is_ignored(table, entry))
        return false;
    return table->has_emails ? strcasecmp(entry->group, person) == 0 : strcmp(entry->group, person) == 0;
}

static void add(struct grants *grants, const struct group_role *entry)
{
    if (grants->count < GRANTS_MAX) /* the configuration allows no more entries */
        grants->items[grants->count++] = entry;
}

static void find_matches(const struct grant_table *table, const cJSON *account, struct grants *ret)
{
    const cJSON *groups = json_get(account, "groups");
    ret->count = 0;
    for (uint32_t i = 0; i < table->group_count; i++)
        if (matches_group(table, &table->groups[i], groups))
            add(ret, &table->groups[i]);

    const char *person = json_get_string(account, table->has_emails ? "email" : "subject");
    for (uint32_t i = 0; i < table->people_count; i++)
        if (matches_person(table, &table->people[i], person))
            add(ret, &table->people[i]);
}

bool grants_trim_account(const struct grant_table *table, cJSON *account)
{
    const char *email = json_get_string(account, "email");
    bool needs_email = false;
    for (uint32_t i = 0; i < table->people_count; i++)
        needs_email |= matches_person(table, &table->people[i], email);
    if (!needs_email)
        cJSON_DeleteItemFromObjectCaseSensitive(account, "email");

    const cJSON *groups = json_get(account, "groups");
    cJSON *kept = cJSON_CreateArray();
    bool is_kept = kept != NULL;
    for (uint32_t i = 0; i < table->group_count && is_kept; i++)
        if (matches_group(table, &table->groups[i], groups))
            is_kept = cJSON_AddItemToArray(kept, cJSON_CreateString(table->groups[i].group));

    if (is_kept)
        is_kept = cJSON_ReplaceItemInObjectCaseSensitive(account, "groups", kept);
    if (!is_kept)
        cJSON_Delete(kept);
    return is_kept;
}

/* --- the grants among them --- */

/* The order of the entries differs between nodes, so it must not decide anything. */
static int compare_entries(const void *first, const void *second)
{
    const struct group_role *a = *(const struct group_role *const *)first;
    const struct group_role *b = *(const struct group_role *const *)second;
    if (a->role != b->role)
        return a->role > b->role ? -1 : 1;

    const int order = strcasecmp(a->group, b->group);
    return order != 0 ? order : strcmp(a->group, b->group);
}

static bool covers(const struct group_role *wide, const struct group_role *narrow)
{
    return wide->role >= narrow->role && scope_is_within(&narrow->scope, &wide->scope);
}

/* Whether one of the first `kept` items, or a later item, covers item `index`. Of two equal items the first one stays.
 */
static bool is_covered(const struct grants *grants, uint32_t kept, uint32_t index)
{
    const struct group_role *entry = grants->items[index];
    for (uint32_t i = 0; i < kept; i++)
        if (covers(grants->items[i], entry))
            return true;
    for (uint32_t i = index + 1; i < grants->count; i++)
        if (covers(grants->items[i], entry) && !covers(entry, grants->items[i]))
            return true;
    return false;
}

void grants_find(const struct grant_table *table, const cJSON *account, struct grants *ret)
{
    find_matches(table, account, ret);
    qsort((void *)ret->items, ret->count, sizeof(const struct group_role *), compare_entries);

    uint32_t kept = 0;
    for (uint32_t i = 0; i < ret->count; i++)
        if (!is_covered(ret, kept, i))
            ret->items[kept++] = ret->items[i];
    ret->count = kept;
}

const struct group_role *grants_choose(const struct grants *grants, const struct scope *chosen)
{
    for (uint32_t i = 0; i < grants->count && chosen != NULL; i++) {
        const struct scope *scope = &grants->items[i]->scope;
        if (scope_is_within(scope, chosen) && scope_is_within(chosen, scope)) /* in any order of the tags */
            return grants->items[i];
    }
    return grants->count > 0 ? grants->items[0] : NULL;
}

/* --- words --- */

const char *grant_name(enum role role, const struct scope *scope, char out[GRANT_NAME_SIZE])
{
    /* Each part fits, because SCOPE_TEXT_SIZE has space for the separators. */
    size_t used =
        (size_t)snprintf(out, GRANT_NAME_SIZE, "%s of%s", role_name(role), scope_is_all(scope) ? " all jobs" : "");
    const char *separator = " ";
    if (scope->name_prefix[0] != '\0') {
        used += (size_t)snprintf(out + used, GRANT_NAME_SIZE - used, " %s*", scope->name_prefix);
        separator = ", ";
    }

    for (const char *tag = scope->tags; tag < scope->tags + scope->tags_size; tag += strlen(tag) + 1) {
        used += (size_t)snprintf(out + used, GRANT_NAME_SIZE - used, "%s%s", separator, tag);
        separator = ", ";
    }
    return out;
}

void grant_write_tags(const struct scope *scope, struct json_writer *w)
{
    json_key(w, "tags");
    json_object_begin(w);
    for (const char *tag = scope->tags; tag < scope->tags + scope->tags_size; tag += strlen(tag) + 1) {
        char key[SCOPE_TAGS_MAX];
        const size_t size = strcspn(tag, "=");
        (void)snprintf(key, sizeof key, "%.*s", (int)size, tag); /* a part of the tags fits */
        json_member_string(w, key, tag + size + 1);
    }
    json_object_end(w);
}

bool caller_has_grant(const struct caller *caller)
{
    /* Such a name begins with "oidc:" or "proxy:", and the name of a person with a password has no colon. */
    return caller->is_session && strchr(caller->name, ':') != NULL;
}
