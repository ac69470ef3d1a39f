/* The import: checks the converted lines, shows what it will do, asks once, allows the users, and switches. */
#include <stdio.h>

#include "ctl/migrate/machine/comments.h"
#include "ctl/migrate/machine/machine.h"
#include "ctl/terminal/card.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"

struct import {
    struct machine *machine;
    cJSON *allowed;   /* the users that root has allowed before */
    cJSON *staying;   /* reasons, with the files and lines that cron keeps for them */
    cJSON *users;     /* of the lines that move */
    cJSON *new_jobs;  /* references */
    cJSON *notifiers; /* that wait until their users are allowed */
    size_t line_count;
};

static const char *plural(size_t count)
{
    return count == 1 ? "" : "s";
}

/* --- users --- */

static int read_allowed(struct import *import)
{
    auto_child struct child list = child_run(import->machine->setup, (const char *[]){"allow-user", NULL}, NULL, NULL);
    if (list.code != EXIT_CODE_OK)
        return child_report(&list);

    for (char *rest = list.output.data; rest != NULL && *rest != '\0';) {
        char *line = strsep(&rest, "\n");
        if (!cJSON_AddItemToArray(import->allowed, cJSON_CreateString(strsep(&line, " "))))
            return complain_no_memory();
    }
    return EXIT_CODE_OK;
}

/* It also names users that are allowed, because that turns the socket of their commands on after a new installation. */
static int allow_users(const struct import *import)
{
    const char *const words[] = {"allow-user", NULL};
    auto_child struct child consent = child_run(import->machine->setup, words, import->users, NULL);
    return child_report(&consent);
}

/* --- checks --- */

static void take_verdict(const cJSON *verdicts, const struct machine_crontab *crontab, struct line_plan *plan,
                         cJSON *staying)
{
    const char *name = json_get_text(plan->new_job, "name");
    const cJSON *verdict;
    cJSON_ArrayForEach(verdict, verdicts) {
        if (!json_has_string(verdict, "name", name) || json_has_true(verdict, "can_start"))
            continue;

        auto_buffer struct buffer reason = {.limit = CELL_TEXT_MAX};
        buffer_append_string(&reason, "its job cannot start: ");
        group_add(staying, list_join(json_get(verdict, "problems"), "; ", &reason), "%s (%s)", name, crontab->label);
        plan->new_job = NULL;
    }
}

/* Adds a copy of the job that is pinned to this node, because other nodes need not be able to start it. */
static bool add_pinned(const struct machine *machine, const cJSON *job, cJSON *jobs)
{
    cJSON *copy = cJSON_Duplicate(job, true);
    if (!cJSON_AddItemToArray(jobs, copy))
        return false;

    cJSON_DeleteItemFromObjectCaseSensitive(copy, "failover_after");
    return cJSON_AddStringToObject(cJSON_AddObjectToObject(copy, "placement"), "node", machine->node) != NULL;
}

/* Leaves the lines with cron whose jobs cannot start. A node can only check the jobs of allowed users, so this checks
 * either those that were allowed before, or the others. */
static int check_crontab(const struct import *import, struct machine_crontab *crontab, bool were_allowed,
                         cJSON *staying)
{
    auto_json cJSON *jobs = cJSON_CreateArray();
    for (const struct line_plan *plan = crontab->plans; plan < crontab->plans + crontab->lines.count; plan++) {
        const bool is_checked = plan->new_job != NULL && list_has(import->allowed, plan->user) == were_allowed;
        if (is_checked && !add_pinned(import->machine, plan->new_job, jobs))
            return complain_no_memory();
    }
    if (cJSON_GetArraySize(jobs) == 0)
        return EXIT_CODE_OK;

    const char *const words[] = {"job", "check", "--file=-", "--output=json", NULL};
    auto_child struct child check = child_run(CHRONOSCTL, words, NULL, jobs);
    const cJSON *verdicts = json_get(check.json, "jobs");
    if (cJSON_GetArraySize(verdicts) != cJSON_GetArraySize(jobs) || check.code == EXIT_CODE_UNREACHABLE) {
        (void)child_report(&check);
        return EXIT_CODE_REFUSED;
    }

    for (struct line_plan *plan = crontab->plans; plan < crontab->plans + crontab->lines.count; plan++)
        if (plan->new_job != NULL)
            take_verdict(verdicts, crontab, plan, staying);
    return EXIT_CODE_OK;
}

static int check_jobs(const struct import *import, bool were_allowed, cJSON *staying)
{
    int code = EXIT_CODE_OK;
    for (size_t i = 0; i < import->machine->crontab_count && code == EXIT_CODE_OK; i++)
        code = check_crontab(import, &import->machine->crontabs[i], were_allowed, staying);
    return code;
}

/* Fails if the cluster would refuse a job, for example before its upgrade, or because a job does that work already. */
static int try_import(const struct import *import)
{
    if (cJSON_GetArraySize(import->new_jobs) == 0)
        return EXIT_CODE_OK;

    /* The node refuses a user that is not allowed yet, so those jobs are tried without one. */
    auto_json cJSON *jobs = cJSON_Duplicate(import->new_jobs, true);
    cJSON *job;
    cJSON_ArrayForEach(job, jobs)
        if (!list_has(import->allowed, json_get_text(job, "user")))
            cJSON_DeleteItemFromObjectCaseSensitive(job, "user");

    const char *const words[] = {"job",           "import", "--on-conflict=rename", "--file=-", "--dry-run",
                                 "--output=json", NULL};
    auto_child struct child trial = child_run(CHRONOSCTL, words, NULL, jobs);
    if (trial.code == EXIT_CODE_OK)
        return EXIT_CODE_OK;

    (void)child_report(&trial);
    complain(NULL, "nothing has changed; to import the other lines, delete or comment out those that were refused");
    return EXIT_CODE_REFUSED;
}

/* Fills `users`, `new_jobs` and `line_count` anew. */
static int gather(struct import *import)
{
    cJSON_Delete(import->users);
    cJSON_Delete(import->new_jobs);
    import->users = cJSON_CreateArray();
    import->new_jobs = cJSON_CreateArray();
    import->line_count = 0;

    for (size_t i = 0; i < import->machine->crontab_count; i++) {
        const struct machine_crontab *crontab = &import->machine->crontabs[i];
        for (size_t k = 0; k < crontab->lines.count; k++) {
            const struct line_plan *plan = &crontab->plans[k];
            const bool is_back = crontab->lines.all[k].wants_marker && !crontab->lines.all[k].is_marked;
            if (plan->new_job == NULL && !is_back)
                continue;

            import->line_count++;
            if (plan->new_job != NULL && !cJSON_AddItemReferenceToArray(import->new_jobs, plan->new_job))
                return complain_no_memory();
            if (!list_has(import->users, plan->user) &&
                !cJSON_AddItemToArray(import->users, cJSON_CreateString(plan->user)))
                return complain_no_memory();
        }
    }
    return EXIT_CODE_OK;
}

/* --- the screen --- */

struct sections {
    cJSON *new_jobs, *returned, *without_job, *elsewhere, *remarks;
    size_t moved_before;
};

static void add_remarks(const struct line_plan *plan, const char *subject, cJSON *remarks)
{
    auto_free char *text = plan->remarks.size > 0 ? strdup(plan->remarks.data + 1) : NULL;
    for (char *rest = text; rest != NULL;)
        group_add(remarks, strsep(&rest, "\n"), "%s", subject);
}

/* A node that was removed and has joined again is another node than the home of its former jobs. */
static bool stays_elsewhere(const struct machine *machine, const cJSON *job)
{
    const char *home = json_get_string(json_get(job, "stays_on"), "node");
    return home != NULL && strcmp(home, machine->node) != 0;
}

/* Such a tool takes the marked line for a missing one, and writes it again. */
static void warn_of_tool(const struct machine_crontab *crontab, cJSON *remarks)
{
    const char *tool = crontab_find_tool(buffer_bytes(&crontab->plain));
    if (tool == NULL)
        return;

    char remark[ERROR_MESSAGE_SIZE];
    const bool is_known = tool[0] != '\0';
    (void)snprintf(remark, sizeof remark,
                   "%s will write its lines again, and each of them then runs twice. Take them out of %s, or see "
                   "\"Replace cron\" in the manual",
                   is_known ? tool : "a comment says that the file is generated or managed. Such a tool",
                   is_known ? tool : "that tool");
    group_add(remarks, remark, "%s", crontab->label);
}

/* Accounts of the system have lower numbers, apart from nobody. */
static void warn_of_person(const struct machine *machine, const struct machine_crontab *crontab, cJSON *remarks)
{
    enum { FIRST_UID_OF_PEOPLE = 1000, UID_OF_NOBODY = 65534 };
    const char *owner = cron_path_owner(crontab->path);
    uid_t uid = 0;
    if (owner == NULL || !cron_system_has_user(&machine->cron, owner, &uid))
        return;

    if (uid >= FIRST_UID_OF_PEOPLE && uid != UID_OF_NOBODY)
        group_add(remarks,
                  "the owner can no longer edit these commands; only an administrator of Chronos can. If people "
                  "should keep their crontabs, see \"Replace cron\" in the manual",
                  "%s", crontab->label);
}

static void sort_lines(const struct machine *machine, const struct machine_crontab *crontab, struct sections *sections)
{
    size_t end_of_jobs = 0; /* a variable below the last new job concerns none */
    for (size_t i = 0; i < crontab->lines.count; i++)
        if (crontab->plans[i].new_job != NULL)
            end_of_jobs = i;

    for (size_t i = 0; i < crontab->lines.count; i++) {
        const struct moved_line *line = &crontab->lines.all[i];
        const struct line_plan *plan = &crontab->plans[i];
        const cJSON *stored = machine_job_of(machine, line);
        if (plan->new_job != NULL) {
            group_add(sections->new_jobs, crontab->label, "%s", json_get_text(plan->new_job, "name"));
            add_remarks(plan, json_get_text(plan->new_job, "name"), sections->remarks);
        } else if (line->is_marked && stored == NULL) {
            group_add_line(sections->without_job, crontab, i);
        } else if (line->is_marked && stays_elsewhere(machine, stored)) {
            group_add(sections->elsewhere, json_get_text(json_get(stored, "stays_on"), "node"), "%s",
                      json_get_text(stored, "name"));
        } else if (line->is_marked) {
            sections->moved_before++;
        } else if (line->wants_marker) {
            group_add(sections->returned, crontab->label, "%s", json_get_text(stored, "name"));
        } else if (!line->is_entry && i < end_of_jobs) {
            add_remarks(plan, crontab->label, sections->remarks);
        }
    }

    if (json_get(sections->new_jobs, crontab->label) == NULL)
        return;
    warn_of_tool(crontab, sections->remarks);
    warn_of_person(machine, crontab, sections->remarks);
}

static void show_lines(const struct import *import)
{
    const struct machine *machine = import->machine;
    struct invocation *invocation = machine->invocation;
    auto_json cJSON *all = cJSON_CreateObject();
    struct sections sections = {cJSON_AddObjectToObject(all, "new"),     cJSON_AddObjectToObject(all, "returned"),
                                cJSON_AddObjectToObject(all, "without"), cJSON_AddObjectToObject(all, "elsewhere"),
                                cJSON_AddObjectToObject(all, "remarks"), 0};
    for (size_t i = 0; i < machine->crontab_count; i++)
        if (machine->crontabs[i].obstacle != CRON_OBSTACLE_FILE_NAME)
            sort_lines(machine, &machine->crontabs[i], &sections);
    if (cJSON_GetArraySize(sections.new_jobs) > 0)
        pam_warn_of_differences(&machine->cron, sections.remarks);

    if (sections.moved_before > 0)
        say_line(invocation, "Chronos already runs %zu line%s of this machine.", sections.moved_before,
                 plural(sections.moved_before));
    say_groups(invocation, "New jobs, which run only on this machine:", sections.new_jobs);
    say_groups(invocation,
               "Both cron and Chronos run these lines now, so they will be commented out:", sections.returned);
    if (cJSON_GetArraySize(sections.returned) > 0)
        say_line(
            invocation,
            "  An import was interrupted, or a tool such as Ansible wrote them again. With such a tool, see \"Replace cron\" in the manual.");
    say_reasons(invocation, "Stays with cron:", import->staying);
    say_reasons(invocation, "Warnings:", sections.remarks);
    say_groups(invocation, "Nothing runs these lines, because they are commented out and have no job on this machine:",
               sections.without_job);
    say_groups(invocation,
               "These jobs do not run on this machine, because they stay on another node:", sections.elsewhere);
    if (cJSON_GetArraySize(sections.elsewhere) > 0)
        say_line(invocation, "  To run one here: sudo chronosctl job update JOB --node %s", machine->node);
    say_jobs_without_line(machine);
}

/* Says what root agrees to, and asks. */
static int ask(const struct import *import)
{
    struct invocation *invocation = import->machine->invocation;
    if (!import->machine->cron.is_running)
        say_state(invocation, "", CELL_WARNING, "Cron is not running,",
                  " so the import starts lines that do not run now.");

    auto_buffer struct buffer users = {.limit = OUT_BYTES_MAX};
    const cJSON *user;
    cJSON_ArrayForEach(user, import->users)
        if (!list_has(import->allowed, user->valuestring))
            buffer_appendf(&users, "%s%s", users.size > 0 ? ", " : "", user->valuestring);
    buffer_append_char(&invocation->out, '\n');
    if (users.size > 0) {
        say_line(invocation, "Users to allow: %s", users.data);
        say_line(
            invocation,
            "  Each administrator of Chronos, and each node of its cluster, can then run any command as these users on this machine.");
        say_line(invocation, "  Their jobs are checked next. If a job cannot start, its line stays with cron.");
    }

    char question[ERROR_MESSAGE_SIZE];
    (void)snprintf(question, sizeof question, "%s %zu line%s to Chronos?",
                   users.size > 0 ? "Allow these users, and move" : "Move", import->line_count,
                   plural(import->line_count));
    return machine_confirm(import->machine, question);
}

/* Says what mail there will be. See notifiers_prepare. */
static int prepare_mail(const struct import *import, cJSON *created)
{
    auto_json cJSON *users = cJSON_Duplicate(import->users, true);
    const cJSON *user;
    cJSON_ArrayForEach(user, import->allowed)
        if (!cJSON_AddItemToArray(users, cJSON_CreateString(user->valuestring)))
            return complain_no_memory();
    return notifiers_prepare(import->machine, import->new_jobs, users, created, import->notifiers);
}

/* A machine whose lines an earlier release has moved lacks the mail about the cluster. */
static int offer_cluster_mail(const struct import *import)
{
    if (!machine_has_imported_job(import->machine, false) || !machine_can_ask(import->machine))
        return EXIT_CODE_OK;

    int code = prepare_mail(import, NULL);
    if (code != EXIT_CODE_OK || cJSON_GetArraySize(import->notifiers) == 0)
        return code;

    code = machine_confirm(import->machine, "Create this notifier?");
    if (code != EXIT_CODE_OK)
        return code;
    return notifiers_create_planned(import->machine, import->notifiers, import->new_jobs);
}

/* The notifiers must exist for their test, so a refusal deletes them again. */
static int test_mail_and_ask(const struct import *import)
{
    auto_json cJSON *created = cJSON_CreateArray();
    int code = prepare_mail(import, created);
    if (code == EXIT_CODE_OK)
        code = ask(import);
    if (code == EXIT_CODE_OK || cJSON_GetArraySize(created) == 0)
        return code;

    auto_child struct child deletion =
        child_run(CHRONOSCTL, (const char *[]){"notifier", "delete", NULL}, created, NULL);
    (void)child_report(&deletion);
    return code;
}

/* --- the steps --- */

static int prepare(struct import *import)
{
    int code = read_allowed(import);
    if (code == EXIT_CODE_OK)
        code = convert_crontabs(import->machine, import->allowed, import->staying);
    if (code == EXIT_CODE_OK)
        code = gather(import);
    if (code == EXIT_CODE_OK)
        code = try_import(import);
    if (code == EXIT_CODE_OK)
        code = check_jobs(import, true, import->staying);
    return code == EXIT_CODE_OK ? gather(import) : code;
}

static int carry_out(struct import *import)
{
    struct machine *machine = import->machine;
    auto_json cJSON *failing = cJSON_CreateObject();
    int code = allow_users(import);
    if (code == EXIT_CODE_OK)
        code = check_jobs(import, false, failing);

    const size_t planned_count = import->line_count;
    if (code == EXIT_CODE_OK)
        code = gather(import);
    if (code == EXIT_CODE_OK)
        code = notifiers_create_planned(machine, import->notifiers, import->new_jobs);
    if (code == EXIT_CODE_OK)
        code = watch_begin(machine, true); /* before the switch, so that the check also finds an interrupted one */

    size_t moved = 0;
    for (size_t i = 0; i < machine->crontab_count && code == EXIT_CODE_OK; i++)
        code = import_switch(machine, &machine->crontabs[i], &moved);

    say_reasons(machine->invocation,
                "These lines stay with cron, until you correct them and repeat the import:", failing);
    if (moved == planned_count)
        say_line(machine->invocation, "Moved %zu line%s to Chronos.", moved, plural(moved));
    else
        say_line(machine->invocation, "Moved %zu of %zu line%s to Chronos.", moved, planned_count,
                 plural(planned_count));
    if (moved > 0) {
        say_line(machine->invocation, "  See the jobs: sudo chronosctl job list --tag " MACHINE_TAG "=%s",
                 machine->host_name);
        say_line(machine->invocation, "  Go back:      sudo chronos-setup import-cron --undo");
    }
    return moved == planned_count ? code : EXIT_CODE_REFUSED;
}

static int run_steps(struct import *import)
{
    struct machine *machine = import->machine;
    int code = watch_begin(machine, false); /* for lines that version 0.8.0 has moved */
    if (code == EXIT_CODE_OK)
        code = watch_check_reported(machine);
    if (code == EXIT_CODE_OK)
        code = prepare(import);
    if (code != EXIT_CODE_OK)
        return code;

    show_lines(import);
    (void)watch_show_edits(machine); /* a crontab that cannot be read has stopped the import already */
    if (import->line_count == 0) {
        say_line(machine->invocation, "There is nothing to import.");
        code = offer_cluster_mail(import);
    } else {
        code = test_mail_and_ask(import);
        if (code != EXIT_CODE_OK)
            return code;
        code = carry_out(import);
    }

    say_jobs_that_alert_nobody(machine);
    return code;
}

int machine_import(struct machine *machine)
{
    if (machine->has_adopted_lines) {
        complain(
            NULL,
            "the agent has adopted crontab lines of this machine. To import the crontabs, first run: sudo chronos agent release --all");
        return EXIT_CODE_REFUSED;
    }

    auto_json cJSON *allowed = cJSON_CreateArray();
    auto_json cJSON *staying = cJSON_CreateObject();
    auto_json cJSON *notifiers = cJSON_CreateArray();
    struct import import = {.machine = machine, .allowed = allowed, .staying = staying, .notifiers = notifiers};
    mail_domain_read(machine->mail_domain);
    const int code = run_steps(&import);
    if (code != EXIT_CODE_UNREACHABLE)
        (void)watch_check(machine); /* the timer tries again */
    cJSON_Delete(import.users);
    cJSON_Delete(import.new_jobs);
    return code;
}
