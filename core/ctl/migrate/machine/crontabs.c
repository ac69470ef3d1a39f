/* Reads the crontabs of this machine as its cron does, and writes them. Each crontab is converted as a whole, with its
 * marked lines, so the jobs get the names that `migrate` gives them. */
#include <glob.h>
#include <stdio.h>

#include "ctl/migrate/machine/comments.h"
#include "ctl/migrate/machine/machine.h"
#include "ctl/migrate/migrate.h"
#include "lib/base/cleanup.h"
#include "lib/base/codec.h"
#include "lib/base/system_clock.h"
#include "lib/crontab/packages.h"
#include "lib/crontab/replace.h"

enum { PATHS_BYTES_MAX = 8 << 20, REMARKS_BYTES_MAX = 1 << 20 };

/* --- one file --- */

struct reading {
    struct machine *machine;
    struct machine_crontab *crontab;
};

/* Returns why no job can replace the line, or NULL. The text may be in `reason`. */
static const char *find_obstacle(const struct cron_system *cron, const struct converted_line *line,
                                 struct buffer *reason)
{
    if (line->entry == NULL)
        return cron_note_text(CRON_NOTE_LINE);
    if (line->obstacle != CRON_OBSTACLE_NONE)
        return cron_obstacle_text(line->obstacle);
    if (line->syntax->fields.at_boot)
        return "only cron runs @reboot lines";
    if (!cron_system_has_user(cron, line->entry->user, NULL))
        return "this machine does not have the user";
    if (line->job != NULL)
        return NULL;

    buffer_append(reason, line->reason.data, line->reason.size);
    return reason->size > 0 ? reason->data : "the line does not convert";
}

static bool take_line(void *arg, struct converted_line *read)
{
    const struct reading *reading = arg;
    struct machine_crontab *crontab = reading->crontab;
    struct moved_line *line = &crontab->lines.all[read->number - 1];
    struct line_plan *plan = &crontab->plans[read->number - 1];
    buffer_append(&plan->remarks, read->remarks.data, read->remarks.size);
    if (read->is_adopted) {
        reading->machine->has_adopted_lines |= read->entry != NULL && crontab->obstacle != CRON_OBSTACLE_FILE_NAME;
        return true;
    }

    line->is_entry = read->entry != NULL || read->syntax->kind == CRON_SYNTAX_REFUSED;
    if (line->is_entry)
        plan->obstacle = find_obstacle(&reading->machine->cron, read, &plan->reason);
    if (read->entry == NULL)
        return true;

    line->variables = hash64(0, read->entry->environment.data, read->entry->environment.size);
    (void)snprintf(plan->user, sizeof plan->user, "%s", read->entry->user);

    /* A line that stays with cron has a job too, because the screen shows its name. */
    const struct migrated_job *job = read->job != NULL ? migration_add_line(&crontab->migration, read) : NULL;
    if (job != NULL)
        plan->job = job->json;
    return true;
}

static enum status read_lines(struct machine *machine, struct machine_crontab *crontab, struct error *err)
{
    if (!moved_lines_read(buffer_bytes(&crontab->file.text), &crontab->lines))
        return error_no_memory(err);

    crontab->plans = calloc(crontab->lines.count + 1, sizeof *crontab->plans);
    moved_lines_write_plain(&crontab->lines, &crontab->plain);
    if (crontab->plans == NULL || crontab->plain.failed != STATUS_OK)
        return error_no_memory(err);
    for (size_t i = 0; i < crontab->lines.count; i++) {
        buffer_init(&crontab->plans[i].reason, REMARKS_BYTES_MAX);
        buffer_init(&crontab->plans[i].remarks, REMARKS_BYTES_MAX);
    }

    TRY(migration_init(&crontab->migration, crontab->label, err));
    const struct cron_conversion conversion = {.system = &machine->cron,
                                               .owner = cron_path_owner(crontab->path),
                                               .lacks_locale = !migrate_machine_has_locale(),
                                               .visit = take_line,
                                               .arg = &(struct reading){machine, crontab}};
    if (cron_convert(&conversion, buffer_bytes(&crontab->plain)) != STATUS_OK)
        return error_no_memory(err);

    /* The name of a node is unique in its cluster, but a host name need not be. */
    const uint64_t of_machine = hash64(0, machine->node, strlen(machine->node));
    moved_lines_assign_keys(&crontab->lines, hash64(of_machine, crontab->path, strlen(crontab->path)));
    return STATUS_OK;
}

static enum cron_obstacle judge_file(const struct cron_system *cron, const struct machine_crontab *crontab,
                                     const char *packaged)
{
    uint32_t ignored;
    const enum cron_obstacle obstacle = cron_file_obstacle(cron, crontab->path, &crontab->file, &ignored);
    if (obstacle != CRON_OBSTACLE_NONE)
        return obstacle;

    char entry[FILE_PATH_SIZE + 2];
    (void)snprintf(entry, sizeof entry, "\n%s\n", crontab->path);
    if (strcmp(crontab->path, "/etc/crontab") == 0 || strstr(packaged, entry) != NULL)
        return CRON_OBSTACLE_PACKAGE;
    if (cron->is_clustered && cron_path_owner(crontab->path) != NULL)
        return CRON_OBSTACLE_CLUSTERED;
    return crontab->file.is_linked ? CRON_OBSTACLE_LINK : CRON_OBSTACLE_NONE;
}

enum status crontab_read_file(const char *path, struct cron_file *ret, struct error *err)
{
    char target[FILE_PATH_SIZE];
    const bool follows_link = cron_path_owner(path) == NULL && realpath(path, target) != NULL;
    const enum status status = cron_file_read("", follows_link ? target : path, ret, err);
    ret->is_linked = follows_link && strcmp(target, path) != 0;

    const bool is_irregular = ret->note == CRON_NOTE_LINK || ret->note == CRON_NOTE_SPECIAL;
    return status == STATUS_IO && is_irregular ? STATUS_NOT_FOUND : status;
}

static enum status read_crontab(struct machine *machine, const char *path, const char *packaged, struct error *err)
{
    struct machine_crontab *crontab = &machine->crontabs[machine->crontab_count++];
    const char *owner = cron_path_owner(path);
    (void)snprintf(crontab->path, sizeof crontab->path, "%s", path);
    if (owner != NULL)
        (void)snprintf(crontab->label, sizeof crontab->label, "crontab of %s", owner);
    else
        (void)snprintf(crontab->label, sizeof crontab->label, "%s", path);
    buffer_init(&crontab->plain, CRON_FILE_SIZE_MAX);

    crontab_remove_draft("", path); /* of a call that was killed */
    const enum status status = crontab_read_file(path, &crontab->file, err);
    if (status == STATUS_NOT_FOUND)
        return STATUS_OK; /* It counts as a crontab without lines. */
    TRY(status);

    crontab->obstacle = judge_file(&machine->cron, crontab, packaged);
    return read_lines(machine, crontab, err);
}

static int64_t read_wall_ms(void *arg)
{
    (void)arg;
    return clock_wall_ms();
}

bool crontab_has_too_many_markers(const struct machine *machine, const struct machine_crontab *crontab)
{
    if (machine->cron.flavour != CRON_FLAVOUR_CRONIE || cron_path_owner(crontab->path) == NULL)
        return false;

    struct moved_lines lines = crontab->lines;
    auto_buffer struct buffer text = {.limit = 2 * CRON_FILE_SIZE_MAX};
    lines.wants_notice = true;
    moved_lines_write(&lines, &text);
    return text.failed != STATUS_OK || crontab_overflows_cronie(buffer_bytes(&text));
}

int crontab_write(const struct machine_crontab *crontab)
{
    auto_buffer struct buffer text = {.limit = 2 * CRON_FILE_SIZE_MAX};
    moved_lines_write(&crontab->lines, &text);
    if (text.failed != STATUS_OK)
        return complain_no_memory();

    struct error err;
    int64_t ignored;
    const struct replacement replacement = {.root = "",
                                            .path = crontab->path,
                                            .old = &crontab->file,
                                            .text = buffer_bytes(&text),
                                            .clock = &(struct clock){.wall_ms = read_wall_ms},
                                            .latest_ms = INT64_MAX};
    const enum status status = crontab_replace(&replacement, &ignored, &err);
    if (status == STATUS_STALE)
        complain(crontab->label, "the file has changed meanwhile, so its lines stay as they are; repeat the command");
    else if (status != STATUS_OK)
        complain(NULL, "%s", err.message);
    return status == STATUS_OK ? EXIT_CODE_OK : EXIT_CODE_REFUSED;
}

/* --- all files --- */

static enum status list_paths(const struct cron_system *cron, glob_t *ret, struct error *err)
{
    char spool[FILE_PATH_SIZE];
    (void)snprintf(spool, sizeof spool, "%s/*", cron->spool);

    const char *const patterns[] = {"/etc/crontab", "/etc/cron.d/*", spool};
    for (size_t i = 0; i < sizeof patterns / sizeof *patterns; i++)
        if (glob(patterns[i], i > 0 ? GLOB_APPEND : 0, NULL, ret) == GLOB_NOSPACE)
            return error_no_memory(err);
    return STATUS_OK;
}

static enum status list_packaged(const glob_t *found, struct buffer *out, struct error *err)
{
    auto_buffer struct buffer paths = {.limit = PATHS_BYTES_MAX};
    for (size_t i = 0; i < found->gl_pathc; i++)
        buffer_append(&paths, found->gl_pathv[i], strlen(found->gl_pathv[i]) + 1);

    buffer_append_char(out, '\n');
    const char *unread = cron_packages_list("", buffer_bytes(&paths), out);
    if (unread != NULL)
        return error_set(err, STATUS_IO, "cannot read %s, which says which crontabs belong to packages", unread);
    return paths.failed == STATUS_OK && out->failed == STATUS_OK ? STATUS_OK : error_no_memory(err);
}

static enum status read_all(struct machine *machine, struct error *err)
{
    __attribute__((cleanup(globfree))) glob_t found = {.gl_pathc = 0};
    auto_buffer struct buffer packaged = {.limit = PATHS_BYTES_MAX};
    cron_system_read("", &machine->cron);
    TRY(list_paths(&machine->cron, &found, err));
    TRY(list_packaged(&found, &packaged, err));

    machine->crontabs = calloc(found.gl_pathc + 1, sizeof *machine->crontabs);
    if (machine->crontabs == NULL)
        return error_no_memory(err);

    for (size_t i = 0; i < found.gl_pathc; i++)
        TRY(read_crontab(machine, found.gl_pathv[i], packaged.data, err));
    return STATUS_OK;
}

int crontabs_read(struct machine *machine)
{
    struct error err;
    if (read_all(machine, &err) == STATUS_OK)
        return EXIT_CODE_OK;

    complain(NULL, "%s", err.message);
    return EXIT_CODE_REFUSED;
}

void crontabs_free(struct machine *machine)
{
    for (size_t i = 0; i < machine->crontab_count; i++) {
        struct machine_crontab *crontab = &machine->crontabs[i];
        for (size_t k = 0; crontab->plans != NULL && k < crontab->lines.count; k++) {
            buffer_deinit(&crontab->plans[k].reason);
            buffer_deinit(&crontab->plans[k].remarks);
        }
        free(crontab->plans);
        free(crontab->lines.all);
        migration_deinit(&crontab->migration);
        buffer_deinit(&crontab->plain);
        cron_file_deinit(&crontab->file);
    }
    free(machine->crontabs);
}
