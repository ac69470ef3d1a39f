/* Decides for each line whether it moves. A line moves only if its job does exactly the same. */
#include <stdio.h>

#include "ctl/migrate/machine/machine.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"

enum { SUFFIX_SIZE = 12 };

struct conversion {
    struct machine *machine;
    const cJSON *allowed;
    cJSON *staying;
    struct map taken; /* the names of the stored jobs, and of the new ones so far */
    cJSON *refusals;  /* for each user that PAM was asked about, whether it keeps the user from cron */
    cJSON *old_names; /* of renamed jobs; the index of their migration still points to them */
};

/* --- a line --- */

/* Cronie opens no session for root's lines in /etc. */
static bool is_refused_by_pam(const struct conversion *conversion, const struct machine_crontab *crontab,
                              const char *user)
{
    const struct cron_system *cron = &conversion->machine->cron;
    const bool is_system_line_of_root = cron_path_owner(crontab->path) == NULL && strcmp(user, "root") == 0;
    if (cron->flavour == CRON_FLAVOUR_CRONIE && is_system_line_of_root)
        return false;
    if (json_get(conversion->refusals, user) != NULL)
        return json_has_true(conversion->refusals, user);

    const bool is_refused = pam_keeps_from_cron(cron, user);
    (void)cJSON_AddBoolToObject(conversion->refusals, user, is_refused); /* otherwise it asks again */
    return is_refused;
}

/* Returns why cron keeps a line that has no job yet, or NULL. */
static const char *find_reason_to_stay(const struct conversion *conversion, const struct line_plan *plan)
{
    if (plan->obstacle != NULL)
        return plan->obstacle;
    if (strcmp(plan->user, "chronos") == 0)
        return "no job may run as the user of the daemon";
    if (strcmp(plan->user, "chronos-jobs") == 0 && !list_has(conversion->allowed, plan->user))
        return "allowing chronos-jobs would take all jobs without a user out of the sandbox";
    return NULL;
}

/* A second job would hide that the command runs twice. Returns that reason to stay in `scratch`, or NULL. */
static const char *find_former_job(const struct machine *machine, const struct line_plan *plan, struct buffer *scratch)
{
    const cJSON *job;
    cJSON_ArrayForEach(job, json_get(machine->job_list, "jobs")) {
        const cJSON *config = json_get(job, "config");
        const bool does_the_same = json_has_string(config, "command", json_get_text(plan->job, "command")) &&
                                   json_has_string(config, "user", plan->user);
        if (!does_the_same || !json_has_true(job, "enabled") || !job_has_lost_its_line(machine, job))
            continue;

        buffer_appendf(scratch,
                       "the command runs twice, because the job of its former line still runs it; run `sudo chronosctl "
                       "job delete %s`, and repeat the import",
                       json_get_text(job, "name"));
        return scratch->data;
    }
    return NULL;
}

static bool has_name(const struct map *names, const char *name)
{
    return map_get(names, name, strlen(name)) != NULL;
}

/* Chooses the name that `job import --on-conflict rename` would, so that the screen can show it. False: no memory. */
static bool choose_name(struct conversion *conversion, const struct machine_crontab *crontab, cJSON *job)
{
    cJSON *name = json_get(job, "name");
    if (has_name(&conversion->taken, name->valuestring)) {
        char other[JOB_NAME_MAX + 1];
        unsigned number = 2;
        do
            (void)snprintf(other, sizeof other, "%.*s-%u", JOB_NAME_MAX - SUFFIX_SIZE, name->valuestring, number++);
        while (has_name(&conversion->taken, other) || has_name(&crontab->migration.names, other));

        (void)cJSON_AddItemToArray(conversion->old_names, cJSON_DetachItemViaPointer(job, name));
        name = cJSON_AddStringToObject(job, "name", other);
    }
    if (name == NULL)
        return false;
    return map_put(&conversion->taken, name->valuestring, strlen(name->valuestring), job, NULL) == STATUS_OK;
}

/* False: out of memory. */
static bool add_origin(const struct machine *machine, const struct machine_crontab *crontab, const char *key,
                       cJSON *job)
{
    auto_buffer struct buffer text = {.limit = JOB_DESCRIPTION_MAX};
    buffer_appendf(&text, "Imported from %s on %s.", crontab->path, machine->host_name);
    if (text.failed == STATUS_OK && utf8_valid(text.data, text.size, NULL))
        (void)cJSON_AddStringToObject(job, "description", text.data); /* only for people */

    cJSON *tags = json_get(job, "tags");
    if (tags == NULL)
        tags = cJSON_AddObjectToObject(job, "tags");
    if (cJSON_AddStringToObject(tags, MACHINE_TAG, machine->host_name) == NULL)
        return false;
    return cJSON_AddStringToObject(tags, LINE_TAG, key) != NULL;
}

/* Whether a node accepts the job's work as it is. */
static bool fits_node(struct migration *migration, cJSON *json)
{
    struct migrated_job job = {.json = json, .comments.limit = MIGRATED_BYTES_MAX};
    migration_fit(migration, &job, 0);
    buffer_deinit(&job.comments);
    return !job.is_unfinished;
}

/* False: out of memory. */
static bool decide_line(struct conversion *conversion, struct machine_crontab *crontab, size_t index)
{
    struct moved_line *line = &crontab->lines.all[index];
    struct line_plan *plan = &crontab->plans[index];
    const cJSON *stored = machine_job_of(conversion->machine, line);
    if (line->is_marked || !line->is_entry || stored != NULL) {
        if (line->is_marked || stored == NULL)
            return true;

        line->wants_marker = json_has_true(stored, "enabled");
        if (!line->wants_marker)
            group_add(conversion->staying, "its job is disabled", "%s (%s)", json_get_text(stored, "name"),
                      crontab->label);
        return true;
    }

    auto_buffer struct buffer scratch = {.limit = CELL_TEXT_MAX};
    const char *reason = find_reason_to_stay(conversion, plan);
    if (reason == NULL && is_refused_by_pam(conversion, crontab, plan->user))
        reason = "cron's PAM file refuses the user, so the line does not run, but a job would";
    if (reason == NULL)
        reason = find_former_job(conversion->machine, plan, &scratch);
    if (reason == NULL && !add_origin(conversion->machine, crontab, line->key, plan->job))
        return false;
    if (reason == NULL && !fits_node(&crontab->migration, plan->job))
        reason = "a job cannot have its command or one of its variables; `chronosctl migrate crontab` says why";
    if (reason != NULL) {
        if (plan->job != NULL)
            group_add(conversion->staying, reason, "%s (%s)", json_get_text(plan->job, "name"), crontab->label);
        else
            group_add(conversion->staying, reason, "%s:%zu", crontab->path, index + 1);
        return true;
    }

    plan->new_job = plan->job;
    return choose_name(conversion, crontab, plan->new_job);
}

/* --- the files --- */

static bool has_active_entry(const struct machine_crontab *crontab)
{
    for (size_t i = 0; i < crontab->lines.count; i++)
        if (crontab->lines.all[i].is_entry && !crontab->lines.all[i].is_marked)
            return true;
    return false;
}

/* Leaves all lines as they are if cronie would refuse the crontab afterwards. */
static void keep_readable(const struct conversion *conversion, struct machine_crontab *crontab)
{
    struct moved_line *lines = crontab->lines.all;
    bool has_change = false;
    for (size_t i = 0; i < crontab->lines.count; i++) {
        lines[i].wants_marker |= crontab->plans[i].new_job != NULL;
        has_change |= lines[i].wants_marker && !lines[i].is_marked;
    }

    const bool is_refused = has_change && crontab_has_too_many_markers(conversion->machine, crontab);
    for (size_t i = 0; i < crontab->lines.count; i++) {
        if (is_refused || crontab->plans[i].new_job != NULL)
            lines[i].wants_marker = lines[i].is_marked; /* a line gets its marker only once it has its job */
        if (is_refused)
            crontab->plans[i].new_job = NULL;
    }
    if (is_refused)
        group_add(conversion->staying,
                  "cronie would refuse it, because it would have more than 32 KiB of comments in a row; put a variable "
                  "such as PART=2 after every 25 lines, and repeat the import",
                  "%s", crontab->label);
}

static int convert_crontab(struct conversion *conversion, struct machine_crontab *crontab)
{
    if (!has_active_entry(crontab))
        return EXIT_CODE_OK;
    if (crontab->obstacle == CRON_OBSTACLE_PACKAGE && strcmp(crontab->path, "/etc/crontab") == 0) {
        group_add(conversion->staying,
                  "the file belongs to a package; to import your own lines, move them to a file in /etc/cron.d", "%s",
                  crontab->label);
        return EXIT_CODE_OK;
    }
    if (crontab->obstacle != CRON_OBSTACLE_NONE) {
        group_add(conversion->staying, cron_obstacle_text(crontab->obstacle), "%s", crontab->label);
        return EXIT_CODE_OK;
    }

    if (crontab->migration.failed == STATUS_NO_MEMORY)
        return complain_no_memory();
    if (crontab->migration.failed != STATUS_OK) {
        group_add(conversion->staying, "it is too large to convert at once", "%s", crontab->label);
        return EXIT_CODE_OK;
    }

    for (size_t i = 0; i < crontab->lines.count; i++)
        if (!decide_line(conversion, crontab, i))
            return complain_no_memory();
    keep_readable(conversion, crontab);
    return EXIT_CODE_OK;
}

int convert_crontabs(struct machine *machine, const cJSON *allowed, cJSON *staying)
{
    auto_json cJSON *old_names = cJSON_CreateArray();
    if (old_names == NULL)
        return complain_no_memory();

    auto_json cJSON *refusals = cJSON_CreateObject();
    struct conversion conversion = {
        .machine = machine, .allowed = allowed, .staying = staying, .refusals = refusals, .old_names = old_names};
    map_init(&conversion.taken);

    int code = EXIT_CODE_OK;
    cJSON *job;
    cJSON_ArrayForEach(job, json_get(machine->job_list, "jobs")) {
        const char *name = json_get_text(job, "name");
        if (map_put(&conversion.taken, name, strlen(name), job, NULL) != STATUS_OK)
            code = complain_no_memory();
    }

    for (size_t i = 0; i < machine->crontab_count && code == EXIT_CODE_OK; i++)
        code = convert_crontab(&conversion, &machine->crontabs[i]);
    map_deinit(&conversion.taken);
    return code;
}
