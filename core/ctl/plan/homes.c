/* New commands get the node of this machine as their home (node/api/jobs/first_home.c). */
#include <string.h>

#include "ctl/plan/plan.h"
#include "lib/base/jobs/job_file.h"
#include "lib/base/json_get.h"

bool plan_has_only_exported_jobs(const struct plan *plan)
{
    for (size_t i = 0; i < plan->manifest->count; i++) {
        const struct manifest_item *item = &plan->manifest->items[i];
        if (item->kind == KIND_JOB && !job_file_is_exported(item->json))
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
