/* Remarks below a list of entries, where the hosts do something else than a row suggests. */
#include "ctl/commands/cron/cron.h"

#include <string.h>

#include "ctl/terminal/show.h"
#include "lib/base/json_get.h"

enum { EDITS_SHOWN_MAX = 10, HOSTS_WIDTH = 40, NEIGHBOURS_MAX = 16 };

bool cron_group_is_edited(const cJSON *group)
{
    return json_has_string(group, "reason", "edited") || json_has_string(group, "reason", "job_edited");
}

static void say_group(struct invocation *invocation, const cJSON *entry, const cJSON *group)
{
    const bool is_by_hand = json_has_string(group, "reason", "edited"),
               is_bad = !json_has_string(group, "reason", "job_edited");
    const char *cause = is_by_hand ? "the crontab was edited; " : is_bad ? "" : "the job was edited; ";
    char id[CRON_SHORT_ID_SIZE];
    struct host_set hosts;
    struct buffer names;
    host_set_init(&hosts);
    buffer_init(&names, OUT_BYTES_MAX);
    host_set_add_group(&hosts, group);
    host_set_append(&hosts, json_get_int(group, "count", 0), HOSTS_WIDTH, &names);
    cron_say(invocation, is_bad ? CELL_BAD : CELL_PLAIN, "%s on %s: %s%s",
             cron_short_id(json_get_text(entry, "id"), id), names.size > 0 ? names.data : "", cause,
             json_get_text(group, "detail"));
    if (is_bad)
        cron_say(invocation, CELL_PLAIN, "  Remedy: %s.", json_get_text(group, "remedy"));
    buffer_deinit(&names);
    host_set_deinit(&hosts);
}

void cron_say_edits(struct invocation *invocation, const cJSON *entries)
{
    const cJSON *entry, *group;
    int count = 0;
    cJSON_ArrayForEach(entry, entries)
        FOR_EACH_IN(group, entry, "groups") {
            if (!cron_group_is_edited(group))
                continue;
            if (count++ < EDITS_SHOWN_MAX || arguments_has(&invocation->arguments, "wide"))
                say_group(invocation, entry, group);
            else if (count == EDITS_SHOWN_MAX + 1)
                cron_say(invocation, CELL_BUSY, "--wide explains the other edits");
        }
}

/* Returns the number of groups with this reason, also of those that it leaves out. */
static int say_groups_with(struct invocation *invocation, const cJSON *entries, const char *reason)
{
    const cJSON *entry, *group;
    int count = 0;
    cJSON_ArrayForEach(entry, entries)
        FOR_EACH_IN(group, entry, "groups")
            if (json_has_string(group, "reason", reason) && count++ < EDITS_SHOWN_MAX)
                say_group(invocation, entry, group);
    return count;
}

void cron_say_unknown(struct invocation *invocation, const cJSON *entries)
{
    if (say_groups_with(invocation, entries, "unknown") > 0)
        cron_say(invocation, CELL_PLAIN, "chronosctl host jobs --unknown lists these jobs.");
}

void cron_say_replaced(struct invocation *invocation, const cJSON *entries)
{
    (void)say_groups_with(invocation, entries, "host_replaced");
}

/* --- lines that run twice --- */

static bool have_same(const cJSON *a, const cJSON *b, const char *name)
{
    return cJSON_Compare(json_get(a, name), json_get(b, name), true);
}

/* A host that has adopted the first entry, and whose cron runs the second. NULL: none. */
static const char *find_host(const cJSON *adopted, const cJSON *live)
{
    const cJSON *group, *name;
    const char *found = NULL;
    struct host_set hosts;
    host_set_init(&hosts);
    FOR_EACH_IN(group, adopted, "groups")
        if (json_has_string(group, "status", "adopted"))
            host_set_add_group(&hosts, group);
    FOR_EACH_IN(group, live, "groups")
        FOR_EACH_IN(name, group, "hosts")
            if (found == NULL && json_has_string(group, "status", "adoptable") && cJSON_IsString(name) &&
                map_get(&hosts.known, name->valuestring, strlen(name->valuestring)) != NULL)
                found = name->valuestring;
    host_set_deinit(&hosts);
    return found;
}

static void say_double(struct invocation *invocation, const cJSON *adopted, const cJSON *live)
{
    char own[CRON_SHORT_ID_SIZE], other[CRON_SHORT_ID_SIZE];
    const char *host = find_host(adopted, live);
    if (host != NULL)
        cron_say(invocation, CELL_BAD, "%s on %s: cron runs it beside the adopted %s, so the command runs twice",
                 cron_short_id(json_get_text(live, "id"), own), host,
                 cron_short_id(json_get_text(adopted, "id"), other));
}

/* The list is in the order of the commands. */
void cron_say_doubles(struct invocation *invocation, const cJSON *entries)
{
    const cJSON *a;
    cJSON_ArrayForEach(a, entries) {
        const cJSON *b = a->next;
        for (int i = 0; i < NEIGHBOURS_MAX && b != NULL && have_same(a, b, "command"); i++, b = b->next)
            if (have_same(a, b, "user") && have_same(a, b, "input") && have_same(a, b, "next")) {
                say_double(invocation, a, b);
                say_double(invocation, b, a);
            }
    }
}
