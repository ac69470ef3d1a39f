/* Decides for each line whether it moves, and makes its job. A line moves only if its job does exactly the same.
 *
 * Each crontab is converted as a whole, with its marked lines, so the jobs get the names that `migrate` gives them. */
#include <stdio.h>

#include "ctl/migrate/machine/machine.h"
#include "ctl/migrate/migrate.h"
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

/* --- the jobs of a file --- */

static void keep_warning(void *arg, unsigned line, const char *text)
{
    struct machine_crontab *crontab = arg;
    if (line > 0 && line <= crontab->lines.count)
        buffer_appendf(&crontab->plans[line - 1].remarks, "\n%s", text);
}

static enum status make_jobs(const struct machine *machine, struct machine_crontab *crontab, struct error *err)
{
    struct migration *migration = &crontab->migration;
    TRY(migration_init(migration, crontab->label, err));
    migration->on_warning = keep_warning;
    migration->on_warning_arg = crontab;

    __attribute__((cleanup(migrate_text_deinit))) struct migrate_text text = {.mark = false};
    TRY(migrate_text_decode(crontab->plain.data, crontab->plain.size, crontab->path, MIGRATE_LINES, &text, err));

    const struct crontab_options options = {
        .format = cron_path_owner(crontab->path) != NULL ? CRONTAB_USER : CRONTAB_SYSTEM,
        .path = crontab->path,
        .timezone = machine->cron.zone[0] != '\0' ? machine->cron.zone : "UTC",
        .lacks_locale = !migrate_machine_has_locale(),
        .default_path = machine->cron.default_path,
        .sets_up_mail = true,
    };
    migrate_crontab(migration, &text, &options);
    if (migration->failed != STATUS_OK)
        return error_set(err, migration->failed, "it is too large to convert at once");

    for (const struct migrated_job *job = migration->jobs; job < migration->jobs + migration->count; job++)
        if (job->line <= crontab->lines.count)
            crontab->plans[job->line - 1].new_job = job->json;
    return STATUS_OK;
}

/* --- a line --- */

/* Returns why the job would differ from the line, or NULL. The text may be in `scratch`. */
static const char *find_difference(const struct machine *machine, const struct moved_line *line,
                                   const struct line_plan *plan, struct buffer *scratch)
{
    const char *remark = plan->remarks.size > 0 ? strstr(plan->remarks.data, MIGRATE_DISABLED) : NULL;
    if (remark != NULL) {
        remark += strlen(MIGRATE_DISABLED);
        buffer_append(scratch, remark, strcspn(remark, "\n"));
    }
    if (scratch->size > 0)
        return scratch->data;

    const bool is_scheduled = plan->new_job != NULL && !json_has_string(plan->new_job, "schedule", "@manually");
    if (!is_scheduled || cJSON_IsFalse(json_get(plan->new_job, "enabled")))
        return "the line does not convert exactly; `chronosctl migrate crontab` says why";
    if (!json_has_string(plan->new_job, "timezone", plan->zone))
        return "this cron ignores the CRON_TZ above the line, but a job would use it";

    const bool has_backslashes = memmem(line->text.data, line->text.size, "\\\\", 2) != NULL;
    if (has_backslashes && machine->cron.flavour == CRON_FLAVOUR_CRONIE)
        return "cronie keeps two backslashes in a row, but a job would get only one";
    return NULL;
}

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
static const char *find_reason_to_stay(const struct conversion *conversion, const struct moved_line *line,
                                       const struct line_plan *plan, struct buffer *scratch)
{
    if (plan->obstacle != NULL)
        return plan->obstacle;
    if (strcmp(plan->user, "chronos") == 0)
        return "no job may run as the user of the daemon";
    if (strcmp(plan->user, "chronos-jobs") == 0 && !list_has(conversion->allowed, plan->user))
        return "allowing chronos-jobs would take all jobs without a user out of the sandbox";
    return find_difference(conversion->machine, line, plan, scratch);
}

/* A second job would hide that the command runs twice. Returns that reason to stay in `scratch`, or NULL. */
static const char *find_former_job(const struct machine *machine, const struct line_plan *plan, struct buffer *scratch)
{
    const cJSON *job;
    cJSON_ArrayForEach(job, json_get(machine->job_list, "jobs")) {
        const cJSON *config = json_get(job, "config");
        const bool does_the_same = json_has_string(config, "command", json_get_text(plan->new_job, "command")) &&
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

/* False: out of memory. */
static bool decide_line(struct conversion *conversion, struct machine_crontab *crontab, size_t index)
{
    struct moved_line *line = &crontab->lines.all[index];
    struct line_plan *plan = &crontab->plans[index];
    const cJSON *stored = machine_job_of(conversion->machine, line);
    if (line->is_marked || !line->is_entry || stored != NULL) {
        plan->new_job = NULL;
        if (line->is_marked || stored == NULL)
            return true;

        line->wants_marker = json_has_true(stored, "enabled");
        if (!line->wants_marker)
            group_add(conversion->staying, "its job is disabled", "%s (%s)", json_get_text(stored, "name"),
                      crontab->label);
        return true;
    }

    auto_buffer struct buffer scratch = {.limit = CELL_TEXT_MAX};
    const char *reason = find_reason_to_stay(conversion, line, plan, &scratch);
    if (reason == NULL && is_refused_by_pam(conversion, crontab, plan->user))
        reason = "cron's PAM file refuses the user, so the line does not run, but a job would";
    if (reason == NULL)
        reason = find_former_job(conversion->machine, plan, &scratch);
    if (reason != NULL) {
        if (plan->new_job != NULL)
            group_add(conversion->staying, reason, "%s (%s)", json_get_text(plan->new_job, "name"), crontab->label);
        else
            group_add(conversion->staying, reason, "%s:%zu", crontab->path, index + 1);
        plan->new_job = NULL;
        return true;
    }

    if (!choose_name(conversion, crontab, plan->new_job))
        return false;
    return add_origin(conversion->machine, crontab, line->key, plan->new_job);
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

    struct error err;
    const enum status status = make_jobs(conversion->machine, crontab, &err);
    if (status == STATUS_NO_MEMORY)
        return complain_no_memory();
    if (status != STATUS_OK) {
        group_add(conversion->staying, err.message, "%s", crontab->label);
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
