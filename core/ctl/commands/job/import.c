/* job import: restores a backup. Checks every job before it changes the first one. Leaves jobs alone that exist
 * unchanged, so that an interrupted import can be repeated. */
#include "ctl/commands/job/import.h"

#include <stdlib.h>
#include <string.h>

#include "ctl/commands/commands.h"
#include "ctl/plan/plan.h"
#include "ctl/terminal/repeats.h"
#include "lib/base/jobs/job_file.h"
#include "lib/base/json_get.h"
#include "lib/shell/command_uses.h"

static enum import_fate fate_of(const struct plan_entry *entry, bool would)
{
    if (plan_entry_is(entry, "refuse") || json_has_string(entry->json, "result", "failed"))
        return FATE_FAIL;
    if (!plan_entry_is_change(entry))
        return plan_entry_is(entry, "skip") ? FATE_SKIP : FATE_UNCHANGED;
    if (!would && !json_has_string(entry->json, "result", "done"))
        return FATE_NOT_DONE;
    return plan_entry_is(entry, "create") ? FATE_CREATE : FATE_REPLACE;
}

static void take_entry(struct import *import, const struct plan *plan, const struct plan_entry *entry)
{
    const cJSON *problem = json_get(entry->json, "problem");
    if (entry->item == NULL)
        return;
    struct import_item *item = &import->items[entry->item - import->manifest.items];
    item->fate = fate_of(entry, import->would);
    item->gets_ping_url = json_has_true(entry->json, "new_ping_url") || json_has_true(entry->json, "new_hook_url");
    item->has_hook = json_has_true(entry->json, "new_hook_url") || json_get(entry->json, "hook_url") != NULL;
    if (item->gets_ping_url || item->fate == FATE_CREATE)
        item->new_ping_url = job_file_new_url(entry->json, job_file_url(entry->item->json));
    item->gets_ping_url |= item->new_ping_url != NULL;
    const bool exists = json_has_string(problem, "code", status_name(STATUS_EXISTS));
    import->has_taken_name |= exists && entry->kind == KIND_JOB;
    if (exists && item->is_known)
        complain(
            entry->item->label,
            "exists already, and does the same work with other settings; to keep the stored job, remove this one from the file; to replace it, run `chronosctl job delete %s` and repeat the import; to have both, change the name and schedule in the file",
            json_get_text(entry->item->json, "name"));
    else if (exists)
        complain(entry->item->label, "%s; --on-conflict skip leaves it as it is, replace overwrites it",
                 json_get_text(problem, "detail"));
    else
        plan_report_problem(plan, entry);
    if (plan_entry_is_change(entry))
        plan_report_warnings(entry);
}

static int import_plan(struct import *import, struct plan *plan, const char *on_conflict)
{
    const bool is_dry_run = arguments_switch(&import->invocation->arguments, "dry-run", false);
    plan->is_restore = plan_has_only_exported_jobs(plan);
    int code = plan_set(plan, "on_conflict", cJSON_CreateString(import->renames ? "fail" : on_conflict));
    if (code != EXIT_CODE_OK || (code = plan_set(plan, "allow_past", cJSON_CreateTrue())) != EXIT_CODE_OK ||
        (code = plan_set(plan, "show", cJSON_CreateString("all"))) != EXIT_CODE_OK)
        return code;
    if (arguments_switch(&import->invocation->arguments, "skip-missing-secrets", false))
        code = import_skip_missing_secrets(import, plan);
    if (code == EXIT_CODE_OK && import->renames)
        code = import_choose_names(import);
    if (code == EXIT_CODE_OK)
        code = plan_send(plan, !is_dry_run);
    if (code != EXIT_CODE_OK)
        return code;
    const bool is_refused = plan_count(plan, "refuse") > 0;
    import->would = is_dry_run || is_refused;
    repeats_begin();
    for (size_t i = 0; i < plan->count; i++)
        take_entry(import, plan, &plan->entries[i]);
    repeats_end();
    code = import_show(import);
    if (!plan->is_restore && !is_refused)
        import_tell_of_homes(import);
    if (import->has_taken_name && !import->renames)
        import_advise_rename(import);
    if (import_lacks_secrets(plan))
        complain(NULL,
                 "an export has no secrets; --skip-missing-secrets imports everything else, and lists what is missing");
    if (cJSON_GetArraySize(import->left_out) > 0)
        complain(NULL,
                 "%d left out; write the secrets into the file or set them in the cluster, then repeat the import",
                 cJSON_GetArraySize(import->left_out));
    if (plan->stopped != NULL && !is_refused)
        complain(NULL, "%s", plan->stopped);
    return is_refused || plan->stopped != NULL ? EXIT_CODE_REFUSED : code;
}

static int run_job_import(struct invocation *invocation)
{
    struct import import = {.invocation = invocation};
    struct plan plan;
    struct error err;
    const char *given = arguments_text(&invocation->arguments, "on-conflict"),
               *conflict = given != NULL ? given : "fail";
    arguments_take_operands(&invocation->arguments, "file");
    import.renames = strcmp(conflict, "rename") == 0;
    if (!command_is_among(conflict, " fail rename skip replace "))
        return complain_usage("--on-conflict %s: use fail, rename, skip or replace", conflict);
    if (!arguments_has(&invocation->arguments, "file"))
        return complain_usage("job import needs -f FILE (-f - for standard input)");
    if (manifest_read_export(&invocation->arguments, &import.manifest, &err) != STATUS_OK) {
        complain(NULL, "%s", err.message);
        return err.code == STATUS_NO_MEMORY ? EXIT_CODE_REFUSED : EXIT_CODE_USAGE;
    }
    if (import.manifest.count == 0)
        complain(NULL, "there are no jobs to import");
    import.items = calloc(import.manifest.count + 1, sizeof *import.items);
    int code = plan_init(&plan, invocation, &import.manifest);
    if (code == EXIT_CODE_OK)
        code = import.items != NULL ? import_plan(&import, &plan, conflict) : complain_no_memory();
    plan_deinit(&plan);
    cJSON_Delete(import.left_out);
    free(import.items);
    manifest_deinit(&import.manifest);
    return code;
}

/* --- flags and help --- */

static const struct flag import_flags[] = {
    JOB_FILES_FLAG,
    {"on-conflict", 0, FLAG_TEXT, "POLICY",
     "if a different job of that name exists: fail (default), rename, skip or replace"},
    {"skip-missing-secrets", 0, FLAG_SWITCH, NULL,
     "skip and list the jobs and resources whose secrets are masked in the file"},
    {"dry-run", 0, FLAG_SWITCH, NULL, "print what would be done, change nothing"},
    END_OF_FLAGS,
};

const struct command command_job_import = {
    .group = "job",
    .name = "import",
    .operands = "-f FILE...",
    .operands_max = ARGUMENTS_MAX,
    .flags = import_flags,
    .run = run_job_import,
    .summary = "Create the jobs of an export",
    .examples = "chronosctl job import -f jobs-backup.yaml\n"
                "chronosctl job import -f jobs.ndjson --on-conflict replace --dry-run\n",
    .details =
        "The server checks all jobs first. If it refuses one, no job is created. You can repeat an import that was\n"
        "interrupted: jobs that already match the file are unchanged. With --on-conflict rename, a job whose name\n"
        "belongs to other work or another node's machine gets a name such as backup-2, and a repeated import finds\n"
        "it there.\n",
};
