/* import-cron --undo: gives the marked lines back to cron, and deletes their jobs. It keeps a job that has no line,
 * because nothing else would do that work. */
#include <stdio.h>

#include "ctl/client/rest.h"
#include "ctl/migrate/machine/machine.h"
#include "ctl/terminal/card.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/shell/command_uses.h"

/* Markers in a file such as "shop.bak" are only copies. */
static bool is_affected(const struct machine *machine, const struct machine_crontab *crontab, size_t index)
{
    const struct moved_line *line = &crontab->lines.all[index];
    if (crontab->obstacle == CRON_OBSTACLE_FILE_NAME)
        return false;
    return line->is_marked || machine_job_of(machine, line) != NULL;
}

/* --- obstacles --- */

static bool depends_on(const cJSON *job, const char *name)
{
    const cJSON *parent;
    cJSON_ArrayForEach(parent, json_get(job, "depends_on"))
        if (json_has_string(parent, "job", name))
            return true;
    return list_has(json_get(job, "depends_on"), name);
}

/* Reports why the line cannot go back. */
static int check_line(const struct machine *machine, const struct machine_crontab *crontab, size_t index)
{
    if (cron_obstacle_is_ignored(crontab->obstacle)) {
        complain(crontab->label, "nothing has changed, because its lines would not run: %s",
                 cron_obstacle_text(crontab->obstacle));
        return EXIT_CODE_REFUSED;
    }

    const char *name = json_get_text(machine_job_of(machine, &crontab->lines.all[index]), "name");
    const cJSON *other;
    cJSON_ArrayForEach(other, json_get(machine->job_list, "jobs")) {
        if (!depends_on(other, name))
            continue;

        complain(NULL, "nothing has changed, because the job %s depends on %s; first change or delete that job",
                 json_get_text(other, "name"), name);
        return EXIT_CODE_REFUSED;
    }
    return EXIT_CODE_OK;
}

/* --- the screen --- */

struct sections {
    cJSON *jobs, *edited, *unfinished, *without_job;
    size_t line_count;
};

static void sort_line(const struct machine *machine, const struct machine_crontab *crontab, size_t index,
                      struct sections *sections)
{
    const cJSON *job = machine_job_of(machine, &crontab->lines.all[index]);
    const char *name = json_get_text(job, "name");
    if (job == NULL) {
        group_add_line(sections->without_job, crontab, index);
        sections->line_count++;
        return;
    }
    if (list_has(json_get(sections->jobs, crontab->label), name))
        return; /* The crontab has a copy of the line. */

    sections->line_count++;
    group_add(sections->jobs, crontab->label, "%s", name);
    if (!json_has_true(job, "enabled") || json_get_given(json_get(job, "health"), "pause") != NULL)
        group_add(sections->edited, "disabled or paused, but cron will run the line", "%s", name);
    else if (json_get_int(job, "version", 1) > 1)
        group_add(sections->edited, "edited, but cron will run the line as it was", "%s", name);

    const cJSON *health = json_get(job, "health");
    if (json_has_string(health, "state", "failing") || json_has_string(health, "state", "missed"))
        group_add(sections->unfinished, crontab->label, "%s", name);
}

/* Counts the lines that go back in *ret_count. */
static int show_lines(const struct machine *machine, size_t *ret_count)
{
    auto_json cJSON *all = cJSON_CreateObject();
    struct sections sections = {.jobs = cJSON_AddObjectToObject(all, "jobs"),
                                .edited = cJSON_AddObjectToObject(all, "edited"),
                                .unfinished = cJSON_AddObjectToObject(all, "unfinished"),
                                .without_job = cJSON_AddObjectToObject(all, "without")};
    for (const struct machine_crontab *crontab = machine->crontabs;
         crontab < machine->crontabs + machine->crontab_count; crontab++)
        for (size_t i = 0; i < crontab->lines.count; i++) {
            if (!is_affected(machine, crontab, i))
                continue;
            if (check_line(machine, crontab, i) != EXIT_CODE_OK)
                return EXIT_CODE_REFUSED;
            sort_line(machine, crontab, i, &sections);
        }

    say_groups(machine->invocation, "These jobs are deleted, and cron runs their lines again:", sections.jobs);
    say_reasons(machine->invocation, "Changed since the import:", sections.edited);
    say_groups(machine->invocation,
               "These jobs have failed or missed runs, which cron does not repeat. Their alerts end with the deletion:",
               sections.unfinished);
    say_groups(machine->invocation,
               "Cron also runs these lines again, although they have no job on this machine:", sections.without_job);
    say_jobs_without_line(machine);
    if (sections.line_count > 0)
        say_copies_of_jobs(machine);
    if (sections.line_count > 0 && !machine->cron.is_running)
        say_state(machine->invocation, "", CELL_WARNING, "Cron is not running.",
                  " Start it, or nothing runs these lines.");
    *ret_count = sections.line_count;
    return EXIT_CODE_OK;
}

/* Nothing ties a marker without a key to its job, so this prints the commands that undo all of them. */
static void show_lines_moved_by_hand(const struct machine *machine)
{
    auto_buffer struct buffer paths = {.limit = OUT_BYTES_MAX};
    for (const struct machine_crontab *crontab = machine->crontabs;
         crontab < machine->crontabs + machine->crontab_count; crontab++) {
        const char *text = crontab->plain.size > 0 ? crontab->plain.data : "";
        const bool has_marker =
            strncmp(text, MOVED_BY_HAND, strlen(MOVED_BY_HAND)) == 0 || strstr(text, "\n" MOVED_BY_HAND) != NULL;
        if (!has_marker)
            continue;

        buffer_append_char(&paths, ' ');
        command_append_quoted(&paths, crontab->path);
    }
    if (paths.size == 0)
        return;

    say_line(machine->invocation,
             "Some lines were commented out by hand. To give them back too, run this in the middle of a minute:");
    say_line(machine->invocation,
             "  sudo chronosctl job delete --tag " MACHINE_TAG
             "=%s --yes && sudo sed -i --follow-symlinks 's/^" MOVED_BY_HAND "//'%s",
             machine->host_name, paths.data);
}

/* --- the switch --- */

static int give_back(const struct machine *machine, const struct machine_crontab *crontab, bool has_markers,
                     const cJSON *ids)
{
    int code = machine_check_leader(machine);
    if (code == EXIT_CODE_OK && has_markers)
        code = crontab_write(crontab);
    if (code != EXIT_CODE_OK)
        return code;

    code = machine_delete_jobs(ids);
    if (code != EXIT_CODE_OK)
        complain(crontab->label,
                 "both cron and Chronos may run its lines now; repeat `sudo chronos-setup import-cron --undo` at once");
    return code;
}

static int undo_crontab(const struct machine *machine, struct machine_crontab *crontab)
{
    auto_json cJSON *ids = cJSON_CreateArray();
    bool has_markers = crontab->lines.wants_notice && crontab->obstacle == CRON_OBSTACLE_NONE;
    crontab->lines.wants_notice = false;
    for (size_t i = 0; i < crontab->lines.count; i++) {
        if (!is_affected(machine, crontab, i))
            continue;

        struct moved_line *line = &crontab->lines.all[i];
        has_markers |= line->is_marked;
        line->wants_marker = false;

        const char *id = json_get_string(machine_job_of(machine, line), "id");
        const bool is_further_job = id != NULL && !list_has(ids, id);
        if (is_further_job && !cJSON_AddItemToArray(ids, cJSON_CreateString(id)))
            return complain_no_memory();
    }
    if (!has_markers && cJSON_GetArraySize(ids) == 0)
        return EXIT_CODE_OK;

    const struct switch_window window = switch_begin();
    const int code = give_back(machine, crontab, has_markers, ids);
    return switch_end(&window, crontab, code);
}

/* --- the mail about the cluster --- */

/* Sets the name of the notifier that the undo deletes, or "". It stays while another machine has imported jobs. */
static int find_cluster_mail(const struct machine *machine, char ret_name[JOB_NAME_MAX + 1])
{
    ret_name[0] = '\0';
    if (machine_has_imported_job(machine, true))
        return EXIT_CODE_OK;

    auto_json cJSON *list = NULL;
    const int code = rest_list(machine->invocation, "/api/v1/notifiers?consistent=true", "notifiers", 0, &list);
    const cJSON *notifier = notifiers_find_cluster_mail(json_get(list, "notifiers"));
    (void)snprintf(ret_name, JOB_NAME_MAX + 1, "%s", json_get_text(notifier, "name"));
    return code;
}

/* Removes what the import has added besides the jobs. `cluster_mail` is from find_cluster_mail. */
static int end_import(struct machine *machine, const char *cluster_mail)
{
    show_lines_moved_by_hand(machine);
    const int code = watch_end(machine);
    if (code != EXIT_CODE_OK || cluster_mail[0] == '\0')
        return code;

    const char *const words[] = {"notifier", "delete", cluster_mail, NULL};
    auto_child struct child deletion = child_run(CHRONOSCTL, words, NULL, NULL);
    return child_report(&deletion);
}

int machine_undo(struct machine *machine)
{
    size_t count = 0;
    char cluster_mail[JOB_NAME_MAX + 1];
    int code = show_lines(machine, &count);
    if (code == EXIT_CODE_OK)
        code = find_cluster_mail(machine, cluster_mail);
    if (code != EXIT_CODE_OK)
        return code;

    if (count == 0)
        say_line(machine->invocation, "No line of this machine is imported.");
    if (cluster_mail[0] != '\0')
        say_line(machine->invocation, "This notifier is deleted, so root gets no more mail about the cluster: %s",
                 cluster_mail);
    if (count == 0) {
        if (cluster_mail[0] != '\0')
            code = machine_confirm(machine, "Delete it?");
        return code == EXIT_CODE_OK ? end_import(machine, cluster_mail) : code;
    }

    char question[ERROR_MESSAGE_SIZE];
    (void)snprintf(question, sizeof question, "Give %zu line%s back to cron?", count, count == 1 ? "" : "s");
    code = machine_confirm(machine, question);
    for (size_t i = 0; i < machine->crontab_count && code == EXIT_CODE_OK; i++)
        code = undo_crontab(machine, &machine->crontabs[i]);
    if (code != EXIT_CODE_OK)
        return code;

    say_line(machine->invocation, "Gave %zu line%s back to cron. Their notifiers stay, and the users stay allowed.",
             count, count == 1 ? "" : "s");
    say_line(machine->invocation, "  To revoke a user: sudo chronos-setup deny-user USER");
    return end_import(machine, cluster_mail);
}
