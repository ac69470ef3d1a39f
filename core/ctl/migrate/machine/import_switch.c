/* Moves the lines of one crontab from cron to Chronos. If a step fails, each line keeps one scheduler where possible.
 */
#include "ctl/client/rest.h"
#include "ctl/migrate/machine/machine.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"

/* After a failed request, only the list of jobs tells which of them exist. */
static int find_created(struct machine *machine, struct machine_crontab *crontab, cJSON *created)
{
    const int code = machine_read_jobs(machine);
    if (code != EXIT_CODE_OK)
        return code;

    for (size_t i = 0; i < crontab->lines.count; i++) {
        if (crontab->plans[i].new_job == NULL)
            continue;

        const cJSON *job = machine_job_of(machine, &crontab->lines.all[i]);
        crontab->lines.all[i].wants_marker = job != NULL;
        if (job != NULL && !cJSON_AddItemToArray(created, cJSON_CreateString(json_get_text(job, "name"))))
            return complain_no_memory();
    }
    return EXIT_CODE_OK;
}

/* Sets `wants_marker` for the lines whose jobs it has created, and adds their names to `created`. An error means that
 * it does not know which jobs exist. */
static int create_jobs(struct machine *machine, struct machine_crontab *crontab, cJSON *created, bool *ret_has_all)
{
    auto_json cJSON *jobs = cJSON_CreateArray();
    for (size_t i = 0; i < crontab->lines.count; i++) {
        cJSON *job = crontab->plans[i].new_job;
        if (job != NULL && !cJSON_AddItemReferenceToArray(jobs, job))
            return complain_no_memory();
        crontab->lines.all[i].wants_marker |= job != NULL;
    }
    *ret_has_all = true;
    if (cJSON_GetArraySize(jobs) == 0)
        return EXIT_CODE_OK;

    const char *const words[] = {"job", "import", "--on-conflict=rename", "--file=-", "--output=json", NULL};
    auto_child struct child import = child_run(CHRONOSCTL, words, NULL, jobs);
    if (import.code != EXIT_CODE_OK) {
        *ret_has_all = false;
        (void)child_report(&import);
        return find_created(machine, crontab, created);
    }

    const cJSON *row;
    cJSON_ArrayForEach(row, json_get(import.json, "jobs"))
        if (!cJSON_AddItemToArray(created, cJSON_CreateString(json_get_text(row, "name"))))
            return complain_no_memory();
    return EXIT_CODE_OK;
}

/* The server finds the home by the host name, which can be ambiguous. A job at a wrong home must never run. */
static int check_homes(const struct machine *machine, const cJSON *created)
{
    if (!machine->has_other_nodes)
        return EXIT_CODE_OK;

    const cJSON *name;
    cJSON_ArrayForEach(name, created) {
        auto_buffer struct buffer path = {.size = 0};
        auto_json cJSON *job = NULL;
        api_path(&path, "jobs", name->valuestring, "?overview=true&consistent=true");
        const struct request request = {.method = "GET", .path = path.data};
        const int code = rest_json(machine->invocation, NULL, &request, &job, NULL);
        if (code != EXIT_CODE_OK)
            return code;
        if (json_has_string(job, "home", machine->node))
            continue;

        complain(
            name->valuestring,
            "the job did not get the node %s as its home, so its crontab stays with cron; give the machine of each "
            "node a host name of its own",
            machine->node);
        return EXIT_CODE_REFUSED;
    }
    return EXIT_CODE_OK;
}

static size_t count_moving(const struct machine_crontab *crontab)
{
    size_t count = 0;
    for (size_t i = 0; i < crontab->lines.count; i++)
        count += crontab->lines.all[i].wants_marker && !crontab->lines.all[i].is_marked;
    return count;
}

static int warn_of_both(const struct machine_crontab *crontab)
{
    complain(crontab->label,
             "both cron and Chronos may run its lines now; repeat `sudo chronos-setup import-cron` at once");
    return EXIT_CODE_REFUSED;
}

static int move_lines(struct machine *machine, struct machine_crontab *crontab, size_t *moved)
{
    auto_json cJSON *created = cJSON_CreateArray();
    bool has_all = false;
    if (create_jobs(machine, crontab, created, &has_all) != EXIT_CODE_OK)
        return warn_of_both(crontab);

    const size_t count = count_moving(crontab);
    int code = check_homes(machine, created);
    if (code == EXIT_CODE_OK && count > 0)
        code = crontab_write(crontab);
    if (code != EXIT_CODE_OK) /* Cron keeps the lines. */
        return machine_delete_jobs(created) == EXIT_CODE_OK ? code : warn_of_both(crontab);

    *moved += count;
    if (!has_all)
        complain(crontab->label, "not all of its jobs were created; repeat `sudo chronos-setup import-cron`");
    return has_all ? EXIT_CODE_OK : EXIT_CODE_REFUSED;
}

int import_switch(struct machine *machine, struct machine_crontab *crontab, size_t *moved)
{
    bool has_work = count_moving(crontab) > 0;
    for (size_t i = 0; i < crontab->lines.count; i++)
        has_work |= crontab->plans[i].new_job != NULL;
    if (!has_work)
        return EXIT_CODE_OK;

    const struct switch_window window = switch_begin();
    int code = machine_check_leader(machine);
    if (code == EXIT_CODE_OK)
        code = move_lines(machine, crontab, moved);
    return switch_end(&window, crontab, code);
}
