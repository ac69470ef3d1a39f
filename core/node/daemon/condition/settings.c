#include "node/daemon/condition/settings.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "node/config/sharing.h"

enum { ROLLING_CHANGE_LOOKS = 10 * LOOKS_PER_MINUTE, NAMES_BYTES_MAX = 4096 };

/* `former` may be NULL. */
static struct finding *add(struct findings *findings, const char *key, const char *former)
{
    assert(findings->count < FINDINGS_MAX);
    struct finding *finding = &findings->items[findings->count++];
    *finding = (struct finding){
        .kind = SYSTEM_SETTING, .command = "chronosctl cluster settings", .patience = ROLLING_CHANGE_LOOKS};
    (void)snprintf(finding->subject, sizeof finding->subject, "setting %s", key);
    if (former != NULL)
        (void)snprintf(finding->command, sizeof finding->command, "chronosctl cluster settings --forget %s", former);
    return finding;
}

static void add_difference(void *arg, const char *key, const char *values, const char *former)
{
    struct finding *finding = add(arg, key, former);
    (void)snprintf(finding->cause, sizeof finding->cause,
                   "it is %.380s; set the same value on these nodes and reload them%s", values,
                   former != NULL ? ", or forget the former machine" : "");
}

static void check_backup(const cJSON *statements, struct findings *findings)
{
    if (statements_find_backup(statements) != NULL)
        return;

    const cJSON *node;
    cJSON_ArrayForEach(node, statements) {
        if (!statement_had_backup(node))
            continue;

        struct finding *finding = add(findings, "backup.schedule", node->string);
        finding->patience = 1; /* the job of the backups is gone already */
        (void)snprintf(
            finding->cause, sizeof finding->cause,
            "only the former machine %s had it, so the cluster makes no backups; configure backup on a node and restart it, or forget that machine",
            node->string);
        return;
    }
}

/* NULL: the member cannot be compared, because it will learn of changes only when it returns. */
static const cJSON *rights_of(const cJSON *statements, const struct cluster_member *member)
{
    return member->is_reachable ? json_get(json_get(statements, member->name), "sign_in") : NULL;
}

/* Appends "editor on a, unknown on b". False: all nodes agree. */
static bool compare_entry(const struct cluster_status *cluster, const cJSON *statements, const cJSON *entry,
                          struct buffer *out)
{
    bool differs = false;
    buffer_clear(out);
    for (uint32_t i = 0; i < cluster->member_count; i++) {
        const cJSON *rights = rights_of(statements, &cluster->members[i]);
        if (rights == NULL)
            continue;

        const char *right = json_get_string(rights, entry->string);
        differs |= !cJSON_Compare(json_get(rights, entry->string), entry, true);
        buffer_appendf(out, "%s%s on %s", out->size > 0 ? ", " : "", right != NULL ? right : "unknown",
                       cluster->members[i].name);
    }
    return differs && out->size > 0;
}

/* Each person has an own problem, so that a dismissed difference hides no other. */
static void check_users(const struct cluster_status *cluster, const cJSON *statements, struct findings *findings)
{
    enum { PEOPLE_MAX = 16 };
    auto_buffer struct buffer values = {.limit = NAMES_BYTES_MAX};
    const uint32_t end = findings->count + PEOPLE_MAX;
    for (uint32_t i = 0; i < cluster->member_count; i++) {
        const cJSON *entry;
        cJSON_ArrayForEach(entry, rights_of(statements, &cluster->members[i])) {
            bool is_compared = false;
            for (uint32_t earlier = 0; earlier < i; earlier++)
                is_compared |= json_get(rights_of(statements, &cluster->members[earlier]), entry->string) != NULL;
            if (is_compared || findings->count == end)
                continue;
            if (!compare_entry(cluster, statements, entry, &values))
                continue;

            struct finding *finding = add(findings, entry->string, NULL);
            finding->subject[utf8_cut(finding->subject, strlen(finding->subject), sizeof finding->subject - 2)] = '\0';
            finding->patience = LOOKS_PER_MINUTE; /* a removed person may still sign in */
            (void)snprintf(finding->cause, sizeof finding->cause,
                           "it is %.*s; give these nodes the same sign-in settings, and reload them",
                           (int)utf8_cut(values.data, values.size, 400), values.data);
        }
    }
}

enum status condition_check_settings(const struct condition_facts *facts, const cJSON *statements,
                                     struct findings *findings, struct error *err)
{
    if (!facts->cluster->is_leader)
        return STATUS_OK;

    check_backup(statements, findings);
    if (cJSON_GetArraySize(statements) < 2)
        return STATUS_OK;

    check_users(facts->cluster, statements, findings);
    return config_find_differences(statements, add_difference, findings, err);
}
