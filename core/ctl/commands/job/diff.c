/* job diff: of files, shows their plan; of a job, compares two of its versions (ctl/commands/versions.c). */
#include <string.h>
#include <unistd.h>

#include "ctl/commands/commands.h"
#include "ctl/commands/job/apply.h"
#include "ctl/commands/job/secret_urls.h"
#include "ctl/plan/fail_on.h"
#include "ctl/plan/plan.h"
#include "ctl/terminal/repeats.h"
#include "ctl/terminal/text.h"
#include "lib/base/json_get.h"

enum { OPERANDS_MAX = 3 };

static void append_names(const struct plan *plan)
{
    for (size_t i = 0; i < plan->count; i++) {
        const char *name = json_get_text(plan->entries[i].json, "name");
        if (!plan_entry_is_change(&plan->entries[i]))
            continue;
        text_append_safe(&plan->invocation->out, name, strlen(name), TEXT_ONE_LINE);
        buffer_append_char(&plan->invocation->out, '\n');
    }
}

/* Errors come last, where a terminal shows them. */
static int show_plan(const struct plan *plan, struct complaints *said)
{
    struct invocation *invocation = plan->invocation;
    const enum format format = invocation->format;
    int code = EXIT_CODE_OK;
    for (const struct plan_entry *entry = plan->entries; entry < plan->entries + plan->count; entry++)
        secret_urls_prepare(invocation, entry->json, SHOWS_NO_URL);
    if (format == FORMAT_TABLE)
        plan_append_text(plan);
    else if (format == FORMAT_MARKDOWN)
        plan_append_markdown(plan);
    else if (format == FORMAT_NAME)
        append_names(plan);
    else if (!plan_gather_warnings(plan))
        code = complain_no_memory();
    else
        code = invocation_show(invocation, plan->json);
    plan_append_said(&invocation->out, said, false);
    if (code == EXIT_CODE_OK)
        code = invocation_print(invocation);
    repeats_begin();
    for (const struct plan_entry *entry = plan->entries; entry < plan->entries + plan->count; entry++) {
        plan_report_problem(plan, entry);
        if (format != FORMAT_TABLE || !plan_entry_is_change(entry))
            plan_report_warnings(entry);
    }
    repeats_end();
    if (plan_count_changes(plan) + plan_count(plan, "refuse") == 0 && (format == FORMAT_TABLE || format == FORMAT_NAME))
        complain(NULL, "job apply would change nothing%s",
                 json_has_true(plan->json, "secrets_compared") ? "" : "; secrets not compared");
    return code;
}

static int judge(const struct plan *plan, const char *fail_on)
{
    if (plan_count(plan, "refuse") > 0)
        return EXIT_CODE_REFUSED;
    if (fail_on == NULL)
        return plan_count_changes(plan) > 0 ? EXIT_CODE_DIFFERENT : EXIT_CODE_OK;
    if (!plan_fails_on_warnings(plan))
        return EXIT_CODE_OK;
    complain(NULL, "a change has a warning (--fail-on)");
    return EXIT_CODE_REFUSED;
}

static int save(struct plan *plan, const char *path)
{
    char label[MANIFEST_LABEL_SIZE];
    repeats_begin();
    for (const struct plan_entry *entry = plan->entries; entry < plan->entries + plan->count; entry++)
        if (plan_entry_is_change(entry) && json_has_true(entry->json, "secrets_not_compared"))
            complain(plan_entry_label(entry, label), "the saved plan may overwrite its secret, which was not compared");
    repeats_end();
    const int code = plan_pin(plan);
    return code == EXIT_CODE_OK ? plan_save(plan, path) : code;
}

static int diff_files(struct invocation *invocation)
{
    const char *fail_on = arguments_text(&invocation->arguments, "fail-on"),
               *saved = arguments_text(&invocation->arguments, "save");
    struct manifest manifest = {.plain = KIND_JOB};
    struct plan plan = {.request = NULL};
    struct complaints said;
    if (fail_on_level(&invocation->arguments) == FAIL_ON_UNKNOWN)
        return complain_usage("--fail-on %s: use error, warning or advice", fail_on);
    plan_listen(invocation, &said);
    int code = read_manifest(invocation, KIND_JOB, true, &manifest);
    if (code == EXIT_CODE_OK && (code = plan_init(&plan, invocation, &manifest)) == EXIT_CODE_OK &&
        (code = plan_read_flags(&plan)) == EXIT_CODE_OK)
        code = plan_send(&plan, false);
    if (code == EXIT_CODE_OK && (fail_on != NULL || saved != NULL))
        code = plan_check_directories(&plan);
    if (plan_stop_listening(invocation, &said, code) == EXIT_CODE_OK)
        code = show_plan(&plan, &said);
    if (code == EXIT_CODE_OK && saved != NULL && plan_count(&plan, "refuse") == 0)
        code = save(&plan, saved);
    if (code == EXIT_CODE_OK)
        code = judge(&plan, fail_on);
    plan_deinit(&plan);
    manifest_deinit(&manifest);
    return code;
}

static const struct flag diff_flags[] = {
    JOB_FILES_FLAG,
    PLAN_FLAGS,
    {"fail-on", 0, FLAG_TEXT, "LEVEL",
     "error, warning or advice: exit with 1 on a message of this level, and with 0 if there are only differences"},
    {"save", 0, FLAG_TEXT, "FILE", "save the plan with the files' content, for job apply --plan"},
    END_OF_FLAGS,
};

static int run_job_diff(struct invocation *invocation)
{
    struct arguments *arguments = &invocation->arguments;
    if (arguments_has(arguments, "file")) {
        arguments_take_operands(arguments, "file");
        return diff_files(invocation);
    }
    if (arguments->operand_count > OPERANDS_MAX)
        return complain_usage("job diff compares two versions of a job, or files with -f");
    if (arguments->operand_count == 0)
        return complain_usage("job diff needs -f FILE (-f - for standard input), or a job whose versions to compare");
    for (const struct flag *flag = diff_flags; flag->name != NULL; flag++)
        if (arguments_has(arguments, flag->name))
            return complain_usage("--%s has no meaning without -f FILE", flag->name);
    const bool is_path = strchr(arguments->operands[0], '/') != NULL; /* no job has such a name */
    const int code = is_path ? EXIT_CODE_REFUSED : diff_versions(invocation);
    if (is_path || (code != EXIT_CODE_OK && access(arguments->operands[0], F_OK) == 0))
        complain(NULL, "to compare a file with the server: chronosctl job diff -f %s", arguments->operands[0]);
    return code;
}

const struct command command_job_diff = {
    .group = "job",
    .name = "diff",
    .operands = "JOB [VERSION [VERSION]] or -f FILE...",
    .operands_max = ARGUMENTS_MAX,
    .flags = diff_flags,
    .run = run_job_diff,
    .summary = "Compare two versions of a job, or files with the server",
    .examples = "chronosctl job diff -f jobs.yaml\n"
                "chronosctl job diff -f jobs/ --source backend --prune -o markdown --fail-on warning\n"
                "chronosctl job diff nightly 3\n",
    .details =
        "With -f, shows what job apply would change, and the effects; the exit code is 6 if there are differences.\n"
        "A viewer's token is enough. With a job, shows its latest change, or compares a version with the current\n"
        "job or with another version.\n",
};
