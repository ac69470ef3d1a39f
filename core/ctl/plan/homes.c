/* New commands get the node of this machine as their home (node/api/jobs/first_home.c). */
#include <string.h>

#include "ctl/plan/plan.h"
#include "lib/base/json_get.h"

/* Released exports have no mark, but each of their jobs spells out its defaults. People and `migrate` do not. */
static bool is_exported(const cJSON *job)
{
    static const char *const defaults[] = {"dst_gap", "day_match", "catchup_limit", "max_concurrent"};
    for (size_t i = 0; i < sizeof defaults / sizeof *defaults; i++)
        if (json_get(job, defaults[i]) == NULL)
            return false;
    return true;
}

bool plan_has_only_exported_jobs(const struct plan *plan)
{
    for (size_t i = 0; i < plan->manifest->count; i++) {
        const struct manifest_item *item = &plan->manifest->items[i];
        if (item->kind == KIND_JOB && !is_exported(item->json))
            return false;
    }
    return true;
}

static void report(const char *home, size_t count)
{
    if (count > 0)
        complain(NULL, "the node %s is the home of %zu new job%s", home, count, count == 1 ? "" : "s");
}

void plan_report_homes(const struct plan *plan)
{
    const char *home = "";
    size_t count = 0;
    for (const struct plan_entry *entry = plan->entries; entry < plan->entries + plan->count; entry++) {
        const char *own = json_get_string(entry->json, "home");
        if (own == NULL || !json_has_string(entry->json, "result", "done"))
            continue;

        if (strcmp(own, home) != 0) {
            report(home, count);
            count = 0;
        }
        home = own;
        count++;
    }
    report(home, count);
}
