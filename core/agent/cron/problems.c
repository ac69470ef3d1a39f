#include "agent/cron/problems.h"

#include <stdio.h>

#include "agent/keeper.h"
#include "lib/base/system_clock.h"

enum { JOBS_ARRIVE_MS = 10 * 1000 }; /* a rebuilt host gets the jobs of its markers within this time */

#define LIST_LINES "chronosctl cron list --hosts %.160s"

/* With `puts` false, it only says whether there is one. */
static bool find_stray_markers(struct keeper *keeper, bool puts)
{
    struct cron_inventory_reader reader = cron_inventory_reader_of(buffer_bytes(&keeper->inventory.bytes));
    char remedy[DIFFERENCE_TEXT_SIZE];
    bool is_found = false;
    (void)snprintf(remedy, sizeof remedy, LIST_LINES, keeper->identity.name);
    for (struct cron_item item; cron_inventory_next(&reader, &item);) {
        if (id_is_zero(&item.place.job))
            continue;
        const char *path = adoptions_path(keeper->adoptions, &item.place.job);
        if (path != NULL && strcmp(path, item.place.path) == 0)
            continue;
        is_found = true;
        if (puts)
            differences_put(&keeper->differences, DIFFERENCE_CRON_LINES, NULL, item.place.path, remedy,
                            "neither cron nor a job runs a marked line in %.150s; delete the marker, or the line",
                            item.place.path);
    }
    return is_found;
}

/* NULL: it has no problem. A deleted line has one only if somebody waits for its runs. */
static const char *file_of_problem(const struct keeper *keeper, const struct kept_copy *kept)
{
    if (!kept->is_adopted || kept->job == NULL || kept->order != KEPT_STAY || kept->text[0] == '\0')
        return NULL;
    const struct job_rules *rules = &kept->job->spec.rules;
    const bool is_awaited = rules->deadline != 0 || rules->max_silence_ms != 0;
    return (kept->has_left ? is_awaited : kept->stage == KEPT_ACTIVE || kept->stage == KEPT_STOOD_DOWN)
               ? adoptions_path(keeper->adoptions, &kept->id)
               : NULL;
}

static bool shares_file(const struct keeper *keeper, const struct kept_copy *kept, const char *path)
{
    for (uint32_t i = 0; i < copies_count(keeper->autonomy.copies); i++) {
        const struct kept_copy *other = copies_at(keeper->autonomy.copies, i);
        const char *of_other = other != kept ? file_of_problem(keeper, other) : NULL;
        if (of_other != NULL && strcmp(of_other, path) == 0)
            return true;
    }
    return false;
}

/* A release would make cron run the line of a job that runs once beside that job, for good. */
static void write_remedy(const struct keeper *keeper, const struct kept_copy *kept, char out[DIFFERENCE_TEXT_SIZE])
{
    char job[ID_TEXT_SIZE];
    const char *host = keeper->identity.name;
    const struct bytes entry = kept->job->cron_entry;
    id_format(JOB_ID_PREFIX, &kept->id, job);
    if (kept->job->spec.rules.is_autonomous || kept->has_left)
        (void)snprintf(out, DIFFERENCE_TEXT_SIZE, "chronosctl cron release %s --hosts %.160s", job, host);
    else if (kept->stage == KEPT_STOOD_DOWN && adoptions_look(keeper->adoptions, &kept->id).can_adopt_again)
        (void)snprintf(out, DIFFERENCE_TEXT_SIZE, "chronosctl cron adopt %.*s --hosts %.160s", (int)entry.size,
                       (const char *)entry.data, host);
    else
        (void)snprintf(out, DIFFERENCE_TEXT_SIZE, LIST_LINES, host);
}

/* Each job gets its own, for its health and its notifiers. The list of problems shows that of the file in their place.
 */
static void put_problem(struct keeper *keeper, const struct kept_copy *kept, const char *path)
{
    char remedy[DIFFERENCE_TEXT_SIZE];
    write_remedy(keeper, kept, remedy);
    differences_put(&keeper->differences, DIFFERENCE_CRON_LINES, &kept->id, path, remedy, "%s", kept->text);
    if (!shares_file(keeper, kept, path))
        return;
    (void)snprintf(remedy, sizeof remedy, LIST_LINES, keeper->identity.name);
    differences_put(&keeper->differences, DIFFERENCE_CRON_LINES, NULL, path, remedy,
                    "several adopted lines differ from their jobs; one of them: %s", kept->text);
}

int64_t cron_problems_work(struct keeper *keeper)
{
    struct cron_problems *seen = &keeper->cron_problems;
    const struct inventory *inventory = &keeper->inventory;
    const struct copies *copies = keeper->autonomy.copies;
    const int64_t now_ms = clock_boot_ms();
    const uint64_t of_inventory = hash64(1, inventory->digest, sizeof inventory->digest);
    if (seen->generation != copies_generation(copies) || keeper->connection.stage != CONNECTION_UP)
        seen->arrived_ms = now_ms;
    seen->generation = copies_generation(copies);
    if (seen->inventory != of_inventory) { /* the adoptions must have seen the same files */
        seen->inventory = of_inventory;
        adoptions_refresh(keeper->adoptions);
        return now_ms;
    }
    const uint64_t counts[] = {seen->generation, adoptions_changes(keeper->adoptions)};
    const uint64_t facts = hash64(of_inventory, counts, sizeof counts);
    if (facts == seen->facts || keeper->connection.stage != CONNECTION_UP || !copies_are_settled(copies) ||
        !inventory->is_known || inventory->pipe >= 0 || keeper->autonomy.changes != counts[1])
        return INT64_MAX;
    if (now_ms < seen->arrived_ms + JOBS_ARRIVE_MS && find_stray_markers(keeper, false))
        return seen->arrived_ms + JOBS_ARRIVE_MS;
    seen->facts = facts;
    differences_clear(&keeper->differences, DIFFERENCE_CRON_LINES);
    (void)find_stray_markers(keeper, true);
    for (uint32_t i = 0; i < copies_count(copies); i++) {
        const char *path = file_of_problem(keeper, copies_at(copies, i));
        if (path != NULL)
            put_problem(keeper, copies_at(copies, i), path);
    }
    return INT64_MAX;
}
