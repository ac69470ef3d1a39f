#include "ctl/migrate/migrate.h"

#include <stdlib.h>
#include <string.h>

#include "model/files/json.h"
#include "ctl/migrate/dkron_job.h"
#include "ctl/terminal/show.h"
#include "lib/base/clock.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/system_clock.h"

/* A job of the file, and the job of Chronos that it became. */
struct entry {
    const cJSON *from;
    struct entry *parent;
    struct entry *waiting; /* the dependent that is converted after this one */
    const char *old_name;  /* may be "" */
    const char *name;      /* of the new job; NULL: it has not been converted, or was left out */
    const char *stranger;  /* a parent that is not in the file */
    bool names_parent, is_entered;
    bool is_replaced; /* a later job has the same name */
};

struct conversion {
    struct migration *migration;
    const char *timezone;
    int64_t now_ms;
    struct entry *entries;
    struct map by_name;
    int count, in_local_zone;
    bool has_shell, has_http;
};

static struct entry *find_entry(const struct conversion *all, const char *name)
{
    return name != NULL ? map_get(&all->by_name, name, strlen(name)) : NULL;
}

/* --- one job --- */

static void add_parent(struct dkron_job *job, const struct entry *entry)
{
    const struct entry *parent = entry->parent;
    if (parent != NULL && parent->name != NULL) {
        cJSON *list = cJSON_AddArrayToObject(job->json, "depends_on");
        if (list == NULL || !cJSON_AddItemToArray(list, cJSON_CreateString(parent->name)))
            job->migration->failed = STATUS_NO_MEMORY;
    } else if (parent != NULL || entry->stranger != NULL) {
        dkron_remark(job, "left out: its parent %s, which is not among these jobs",
                     dkron_shown(parent != NULL ? parent->old_name : entry->stranger).text);
    }
}

static void check_dependents(const struct conversion *all, struct dkron_job *job, const struct entry *entry)
{
    const cJSON *names = source_list(job->from, "dependent_jobs"), *child;
    cJSON_ArrayForEach(child, names) {
        const char *name = source_as_text(child);
        const struct entry *other = find_entry(all, name);
        if (name != NULL && (other == NULL || other->parent != entry))
            dkron_remark(job, "left out: its dependent job %s, which %s", dkron_shown(name).text,
                         other == NULL ? "is not among these jobs" : "has another parent");
    }
}

static void make_job(const struct conversion *all, struct dkron_job *job, const struct entry *entry, bool is_shell)
{
    dkron_add_schedule(job, all->timezone, all->now_ms);
    if (job->refusal.code != STATUS_OK)
        return;
    (is_shell ? dkron_add_shell : dkron_add_http)(job);
    dkron_add_settings(job, is_shell);
    add_parent(job, entry);
    check_dependents(all, job, entry);
    if (*job->name == '\0')
        dkron_disable(job, "dkron refuses a job without a name");
    else if (entry->is_replaced)
        dkron_disable(job, "dkron replaces it by a later job with the same name");
    source_report(job->from, "", &job->remarks);
}

/* Takes job->json. */
static void add_job(struct conversion *all, struct dkron_job *job, struct entry *entry)
{
    struct migrated_job *added = migration_add(all->migration, job->json, job->name, job->name);
    if (added == NULL)
        return;
    added->reading = job->reading;
    added->has_reading = job->has_reading;
    all->in_local_zone += job->uses_local_zone;
    entry->name = json_get_string(added->json, "name");
    if (*job->name != '\0' && strcmp(entry->name, job->name) != 0)
        dkron_remark(job, "its name in dkron is %s", dkron_shown(job->name).text);
    migration_warn_lines(all->migration, added, 0, &job->remarks);
    migration_fit(all->migration, added, 0);
}

static void convert(struct conversion *all, struct entry *entry)
{
    const char *executor = dkron_text(entry->from, "executor");
    const bool is_shell = executor != NULL && strcmp(executor, "shell") == 0;
    struct dkron_job job = {.migration = all->migration,
                            .from = entry->from,
                            .config = source_object(entry->from, "executor_config"),
                            .name = entry->old_name,
                            .json = cJSON_CreateObject()};
    buffer_init(&job.remarks, MIGRATED_BYTES_MAX);
    if (is_shell || (executor != NULL && strcmp(executor, "http") == 0))
        make_job(all, &job, entry, is_shell);
    else if (executor == NULL || *executor == '\0')
        dkron_refuse(&job, "it has no executor. In Dkron, give it the executor shell, and export it again");
    else
        dkron_refuse(&job, "Chronos has no such executor");
    if (job.refusal.code == STATUS_OK) {
        *(is_shell ? &all->has_shell : &all->has_http) = true;
        add_job(all, &job, entry);
    } else {
        migration_warn(all->migration, NULL, 0, "left out: %s: %s",
                       *job.name != '\0' ? job.name : "a job without a name", job.refusal.message);
        all->migration->left_out++;
        cJSON_Delete(job.json);
    }
    buffer_deinit(&job.remarks);
}

/* --- all jobs: a parent stands before its dependents, so that `job apply` finds it --- */

static void link_jobs(struct conversion *all)
{
    for (int i = 0; i < all->count; i++) {
        struct entry *entry = &all->entries[i];
        const char *parent = dkron_text(entry->from, "parent_job");
        const cJSON *names = source_list(entry->from, "dependent_jobs"), *child;
        if (parent != NULL)
            entry->parent = find_entry(all, parent);
        entry->stranger = entry->parent == NULL ? parent : NULL;
        cJSON_ArrayForEach(child, names) { /* old versions name only the dependents */
            struct entry *other = find_entry(all, cJSON_GetStringValue(child));
            if (other != NULL && other != entry && !other->names_parent)
                other->parent = entry;
        }
    }
}

static void convert_with_parents(struct conversion *all, struct entry *entry)
{
    struct entry *first = NULL;
    for (; entry != NULL && !entry->is_entered; entry = entry->parent) { /* of a cycle: any one is the first */
        entry->is_entered = true;
        entry->waiting = first;
        first = entry;
    }
    for (; first != NULL && all->migration->failed == STATUS_OK; first = first->waiting)
        convert(all, first);
}

static void add_entry(struct conversion *all, const cJSON *from)
{
    struct entry *entry = &all->entries[all->count++];
    const char *name = dkron_text(from, "name");
    void *earlier = NULL;
    *entry = (struct entry){
        .from = from, .old_name = name != NULL ? name : "", .names_parent = dkron_text(from, "parent_job") != NULL};
    if (name != NULL && map_put(&all->by_name, name, strlen(name), entry, &earlier) != STATUS_OK)
        all->migration->failed = STATUS_NO_MEMORY;
    if (earlier != NULL)
        ((struct entry *)earlier)->is_replaced = true;
}

static void convert_all(struct conversion *all, const cJSON *list)
{
    const cJSON *from;
    map_init(&all->by_name);
    cJSON_ArrayForEach(from, list)
        add_entry(all, from);
    link_jobs(all);
    for (int i = 0; i < all->count && all->migration->failed == STATUS_OK; i++)
        convert_with_parents(all, &all->entries[i]);
    map_deinit(&all->by_name);
}

static void add_notes(const struct conversion *all)
{
    const bool is_one = all->in_local_zone == 1;
    if (all->in_local_zone > 0)
        migration_note(all->migration,
                       "%d job%s the time zone of dkron's machine, taken as %s; --timezone ZONE sets another one",
                       all->in_local_zone, is_one ? " uses" : "s use", all->timezone);
    if (all->has_shell)
        migration_note(all->migration, "commands do not get the user, working directory and variables of dkron's "
                                       "agent: set `user`, `cwd` and `env` where a program needs them");
    if (all->has_http)
        migration_note(all->migration,
                       "requests have the User-Agent, Accept and further headers of Chronos; a redirect to another "
                       "server gets none of the job's headers, and one from https to http is not followed");
}

void migrate_dkron(struct migration *migration, const struct migrate_text *text, const char *zone)
{
    struct conversion all = {.migration = migration, .timezone = zone, .now_ms = clock_wall_ms()};
    struct error err;
    cJSON *json = NULL, *list = NULL;
    if (!migration_spend(migration, MIGRATE_READ_VALUES, json_size_of_text(text->text.data, text->text.size).values))
        return;
    if (json_parse(text->text.data != NULL ? text->text.data : "", text->text.size, &json, &err) != STATUS_OK) {
        migration_warn(migration, NULL, 0, "left out: %s", err.message);
        migration->left_out++;
        return;
    }
    if (cJSON_IsObject(json)) { /* one job, as /v1/jobs/NAME returns it */
        list = cJSON_CreateArray();
        (void)cJSON_AddItemToArray(list, json);
    } else {
        list = json;
    }
    all.entries = calloc((size_t)cJSON_GetArraySize(list) + 1, sizeof *all.entries);
    if (all.entries == NULL)
        migration->failed = STATUS_NO_MEMORY;
    else
        convert_all(&all, cJSON_IsArray(list) ? list : NULL);
    add_notes(&all);
    free(all.entries);
    cJSON_Delete(list);
}
