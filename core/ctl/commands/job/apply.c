/* job apply: has a node apply the plan of some files, and prints what has become of each document. */
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/host/copies.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/commands/job/open_runs.h"
#include "ctl/commands/job/view.h"
#include "ctl/plan/fail_on.h"
#include "ctl/plan/plan.h"
#include "ctl/terminal/repeats.h"
#include "ctl/terminal/terminal.h"
#include "lib/base/cleanup.h"
#include "lib/base/jobs/job_file.h"
#include "lib/base/json_get.h"
#include "lib/base/messages/warnings.h"

static bool is_for_programs(const struct invocation *invocation)
{
    return invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML;
}

/* --- results --- */

/* NULL: nothing has happened to it. */
static const char *word_of(const struct plan_entry *entry, bool is_dry_run)
{
    if (plan_entry_is(entry, "unchanged"))
        return "unchanged";
    if (!plan_entry_is_change(entry) || (!is_dry_run && !json_has_string(entry->json, "result", "done")))
        return NULL;
    if (plan_entry_is(entry, "create"))
        return is_dry_run ? "would be created" : "created";
    if (plan_entry_is(entry, "delete"))
        return is_dry_run ? "would be deleted" : "deleted";
    return is_dry_run ? "would be updated" : "updated";
}

static int show_entry(const struct plan *plan, const struct plan_entry *entry, bool is_dry_run)
{
    struct invocation *invocation = plan->invocation;
    const cJSON *document = json_get(entry->json, "document");
    const char *word = word_of(entry, is_dry_run);
    if (word == NULL || (is_for_programs(invocation) && plan_entry_is(entry, "delete")))
        return EXIT_CODE_OK;
    if (!is_dry_run && plan_entry_is(entry, "update") && entry->kind == KIND_JOB && document != NULL)
        open_runs_tell_of_change(invocation, document);
    if (invocation->format == FORMAT_MARKDOWN)
        return EXIT_CODE_OK;
    return show_item_done(invocation, entry->kind,
                          is_for_programs(invocation) && document != NULL ? document : entry->json, word);
}

static void warn_of_absent_hosts(const struct plan *plan)
{
    cJSON *names = cJSON_CreateArray();
    for (const struct plan_entry *entry = plan->entries; names != NULL && entry < plan->entries + plan->count; entry++)
        if (entry->kind == KIND_JOB && plan_entry_is(entry, "delete") && json_has_string(entry->json, "result", "done"))
            (void)cJSON_AddItemToArray(names,
                                       cJSON_CreateString(json_get_text(entry->json, "name"))); /* accepts NULL */
    copies_warn_of_deleted(plan->invocation, names);
    cJSON_Delete(names);
}

static bool has_saved_job_with_user(const struct plan_entry *entry)
{
    const bool is_saved = !plan_entry_is(entry, "delete") && json_has_string(entry->json, "result", "done");
    if (entry->kind != KIND_JOB || !is_saved || entry->item == NULL)
        return false;

    /* A file may have the options at the top level of the job. */
    const cJSON *job = entry->item->json;
    return job_has_user_on_nodes(job) || (json_get(job, "user") != NULL && job_hosts(job) == NULL);
}

static void check_saved_job(struct invocation *invocation, const char *id)
{
    auto_buffer struct buffer path = {.limit = OUT_BYTES_MAX};
    buffer_appendf(&path, "/api/v1/jobs/%s", id);
    if (path.failed)
        return;

    auto_json cJSON *job = rest_try(invocation, &(struct request){.method = "GET", .path = path.data});
    if (job != NULL)
        job_view_check_start(invocation, job);
}

/* Checks the saved jobs that have a user, because only a check finds a missing home or an unsafe script. */
static void check_jobs_with_users(const struct plan *plan)
{
    enum { CHECKS_MAX = 20 }; /* Each check starts a process on each node. */
    int count = 0;
    for (const struct plan_entry *entry = plan->entries; entry < plan->entries + plan->count; entry++) {
        if (!has_saved_job_with_user(entry))
            continue;

        count++;
        if (count <= CHECKS_MAX)
            check_saved_job(plan->invocation, json_get_text(entry->json, "id"));
    }

    if (count > CHECKS_MAX)
        complain(NULL, "only %d of the %d saved jobs with a user were checked; chronosctl job check -f FILE checks all",
                 CHECKS_MAX, count);
}

static void report(const struct plan *plan)
{
    repeats_begin();
    for (size_t i = 0; i < plan->count; i++) {
        plan_report_problem(plan, &plan->entries[i]);
        plan_report_warnings(&plan->entries[i]);
    }
    repeats_end();
}

static int show_results(const struct plan *plan, bool is_dry_run)
{
    const bool is_refused = plan_count(plan, "refuse") > 0;
    int code = EXIT_CODE_OK;
    report(plan);
    for (size_t i = 0; i < plan->count && code == EXIT_CODE_OK && (is_dry_run || !is_refused); i++)
        code = show_entry(plan, &plan->entries[i], is_dry_run);
    if (plan->invocation->format == FORMAT_MARKDOWN)
        plan_append_markdown(plan);
    if (code == EXIT_CODE_OK)
        code = invocation_print(plan->invocation);
    warn_of_absent_hosts(plan);
    if (!is_dry_run)
        check_jobs_with_users(plan);
    if (plan->stopped != NULL)
        complain(NULL, "%s", plan->stopped);
    return is_refused || plan->stopped != NULL ? EXIT_CODE_REFUSED : code;
}

/* --- before the first write --- */

static int ask_before_pruning(const struct plan *plan)
{
    const int64_t count = plan_count(plan, "delete");
    const char *server = client_server(plan->invocation->client), *noun = "job";
    char label[MANIFEST_LABEL_SIZE];
    for (const struct plan_entry *entry = plan->entries; entry < plan->entries + plan->count; entry++) {
        if (!plan_entry_is(entry, "delete"))
            continue;
        complain(NULL, "%s is in no file and would be deleted", plan_entry_label(entry, label));
        plan_report_warnings(entry);
        noun = entry->kind == KIND_JOB ? noun : "document";
    }
    if (isatty(STDIN_FILENO) != 1)
        return complain_usage(
            "nothing was changed: there is no terminal to ask for confirmation; --yes deletes %s %s%s",
            count == 1 ? "this" : "these", noun, count == 1 ? "" : "s");
    if (count == 1 ? prompt_confirm("Delete this %s on %s, and apply the files?", noun, server)
                   : prompt_confirm("Delete these %" PRId64 " %ss on %s, and apply the files?", count, noun, server))
        return EXIT_CODE_OK;
    complain(NULL, "nothing was changed");
    return EXIT_CODE_REFUSED;
}

static int refuse(const struct plan *plan)
{
    complain(NULL, "nothing was changed, because %s",
             plan_count(plan, "refuse") > 0 ? "of these errors" : "a change has a warning (--fail-on)");
    return EXIT_CODE_REFUSED;
}

/* The apply that follows makes only the changes that were looked at here. */
static int look_first(struct plan *plan, bool asks)
{
    int code = plan_send(plan, false);
    if (code != EXIT_CODE_OK)
        return code;
    if (plan_count(plan, "refuse") > 0 || plan_fails_on_warnings(plan)) {
        report(plan);
        return refuse(plan);
    }
    if (asks && plan_count(plan, "delete") > 0)
        code = ask_before_pruning(plan);
    else
        code = plan_check_directories(plan);
    return code == EXIT_CODE_OK ? plan_pin(plan) : code;
}

static int apply_plan(struct plan *plan)
{
    const struct arguments *arguments = &plan->invocation->arguments;
    const bool is_dry_run = arguments_switch(arguments, "dry-run", false);
    const bool asks = arguments_switch(arguments, "prune", false) && !arguments_switch(arguments, "yes", false);
    const bool fails_on_warning = arguments_has(arguments, "fail-on");
    int code = !is_dry_run && (asks || fails_on_warning || manifest_last_empty_directory() != NULL)
                   ? look_first(plan, asks)
                   : EXIT_CODE_OK;
    if (code == EXIT_CODE_OK)
        code = plan_set(plan, "show", cJSON_CreateString(is_for_programs(plan->invocation) ? "documents" : "all"));
    if (code == EXIT_CODE_OK)
        code = plan_send(plan, !is_dry_run);
    if (code == EXIT_CODE_OK)
        code = show_results(plan, is_dry_run);
    return code == EXIT_CODE_OK && is_dry_run && plan_fails_on_warnings(plan) ? refuse(plan) : code;
}

/* --- the command --- */

static int check_flags(const struct arguments *arguments)
{
    static const char *const of_files[] = {"file", "source", "revision", "prune", "tag", "disown"};
    const char *fail_on = arguments_text(arguments, "fail-on");
    for (size_t i = 0; i < sizeof of_files / sizeof *of_files && arguments_has(arguments, "plan"); i++)
        if (arguments_has(arguments, of_files[i]))
            return complain_usage("--plan cannot be combined with --%s; a saved plan has its files and flags",
                                  of_files[i]);
    if (!arguments_has(arguments, "file") && !arguments_has(arguments, "plan"))
        return complain_usage("job apply needs -f FILE (-f - for standard input)");
    if (arguments_has(arguments, "yes") && !arguments_switch(arguments, "prune", false) &&
        !arguments_has(arguments, "plan"))
        return complain_usage("--yes has no meaning without --prune");
    if (arguments_has(arguments, "disown") && arguments_has(arguments, "source"))
        return complain_usage("--disown and --source exclude each other");
    if (fail_on != NULL && fail_on_level(arguments) < FAIL_ON_WARNING)
        return complain_usage("--fail-on %s: job apply knows only warning and advice, because an error always stops it",
                              fail_on);
    return EXIT_CODE_OK;
}

static int run_job_apply(struct invocation *invocation)
{
    struct arguments *arguments = &invocation->arguments;
    const char *saved = arguments_text(arguments, "plan");
    struct manifest manifest = {.plain = KIND_JOB};
    struct plan plan;
    arguments_take_operands(arguments, "file");
    int code = check_flags(arguments);
    if (code == EXIT_CODE_OK && saved == NULL) {
        struct complaints said;
        plan_listen(invocation, &said);
        code = plan_stop_listening(invocation, &said, read_manifest(invocation, KIND_JOB, true, &manifest));
    }
    if (code != EXIT_CODE_OK)
        return code;
    code = plan_init(&plan, invocation, saved == NULL ? &manifest : NULL);
    if (code == EXIT_CODE_OK)
        code = saved != NULL ? plan_load(&plan, saved) : plan_read_flags(&plan);
    if (code == EXIT_CODE_OK && arguments_switch(arguments, "disown", false))
        code = plan_set(&plan, "disown", cJSON_CreateTrue());
    if (code == EXIT_CODE_OK)
        code = apply_plan(&plan);
    plan_deinit(&plan);
    manifest_deinit(&manifest);
    return code;
}

static const struct flag apply_flags[] = {
    JOB_FILES_FLAG,
    {"dry-run", 0, FLAG_SWITCH, NULL, "print what would be done, change nothing"},
    PLAN_FLAGS,
    {"yes", 0, FLAG_SWITCH, NULL, "with --prune: delete without asking"},
    {"disown", 0, FLAG_SWITCH, NULL, "remove the source from the jobs and resources in the files"},
    {"fail-on", 0, FLAG_TEXT, "LEVEL", "warning or advice: apply nothing if a change causes a message of this level"},
    {"plan", 0, FLAG_TEXT, "FILE", "apply what job diff --save has saved, unless it is outdated"},
    END_OF_FLAGS,
};

const struct command command_job_apply = {
    .group = "job",
    .name = "apply",
    .operands = "-f FILE...",
    .operands_max = ARGUMENTS_MAX,
    .flags = apply_flags,
    .run = run_job_apply,
    .summary = "Create or replace jobs from files, by name",
    .examples = "chronosctl job apply -f jobs.yaml\n"
                "chronosctl job apply -f jobs/ --source backend --revision 4f2a91c --prune --yes\n"
                "chronosctl job get nightly -o yaml | sed s/02:00/03:00/ | chronosctl job apply -f -\n",
    .details =
        "The server checks all files before it changes anything. Prints for each job whether it was created, updated or\n"
        "unchanged. Fields that are missing in a file get their defaults. Jobs that are in no file stay as they are, except\n"
        "with --prune. A file may also have calendars, locks, variables, notifiers and teams:\n"
        "  calendars: [{name: holidays, days: [12-25]}]\n"
        "  jobs: [{name: nightly, schedule: \"0 2 * * *\", command: make report, exclude: [holidays]}]\n",
};
