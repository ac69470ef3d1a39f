/* validate and schema: check files without a server. */
#include <stdlib.h>
#include <string.h>

#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/plan/fail_on.h"
#include "ctl/validate/documents.h"
#include "ctl/validate/executors.h"
#include "ctl/validate/jobs_file.h"
#include "ctl/validate/schema_plugins.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "ctl/manifest/file_warnings.h"
#include "lib/plugin/descriptions.h"
#include "lib/plugin/program.h"

extern const char files_schema[]; /* files.schema.json */
extern const size_t files_schema_size;

#define EXECUTOR_FLAG                                                                                                  \
    {                                                                                                                  \
        "executor", 0, FLAG_LIST, "NAME", "accept this plugin of the nodes, with any options; repeatable"              \
    }

#define PLUGIN_FLAG                                                                                                    \
    {                                                                                                                  \
        "plugin", 0, FLAG_LIST, "FILE", "load this plugin in a separate process, to know its options; repeatable"      \
    }

static enum status add_plugin_files(const struct arguments *arguments, struct plugin_files *plugins,
                                    struct plugin_registry *registry, struct error *err)
{
    size_t cursor = 0;
    for (const char *path; (path = arguments_next(arguments, "plugin", &cursor)) != NULL;)
        TRY(plugin_files_add(plugins, path, registry, err));
    return STATUS_OK;
}

/* --- validate --- */

static void report_file(void *arg, const char *file, const struct error *err)
{
    findings_add_file_error(arg, file, err);
}

static enum status read_as_node(const struct arguments *arguments, struct findings *findings,
                                struct jobs_settings *ret_jobs, struct manifest *ret, struct error *err)
{
    TRY(jobs_rules_read(arguments, findings, ret_jobs, ret, err));
    ret->report = report_file;
    ret->arg = findings;
    return manifest_index_names(ret, err);
}

/* *ret_jobs gets paths only if the rules of chronos --jobs apply. */
static enum status read_files(const struct arguments *arguments, struct findings *findings,
                              struct jobs_settings *ret_jobs, struct manifest *ret, struct error *err)
{
    const struct manifest empty = {.plain = KIND_JOB, .report = report_file, .arg = findings};
    file_warnings_keep_quiet();
    enum status status;
    if (jobs_rules_apply(arguments))
        status = read_as_node(arguments, findings, ret_jobs, ret, err);
    else
        status = manifest_read_as(arguments, empty, true, ret, err);

    const cJSON *warning;
    cJSON_ArrayForEach(warning, file_warnings_list())
        findings_add_file_warning(findings, warning);
    return status;
}

static enum status learn_executors(struct plugin_registry *registry, const cJSON *page, struct error *err)
{
    const cJSON *executor;
    cJSON_ArrayForEach(executor, json_get(page, "executors"))
        TRY(plugin_description_learn(registry, json_get(executor, "description"), err));
    return STATUS_OK;
}

/* Leaves *ret_page alone without --online. */
static int ask_for_executors(struct invocation *invocation, cJSON **ret_page)
{
    if (!arguments_switch(&invocation->arguments, "online", false))
        return EXIT_CODE_OK;
    if (arguments_has(&invocation->arguments, "executor"))
        return complain_usage("--online gets all executors from the node; remove --executor");
    return rest_list(invocation, "/api/v1/executors?cluster=true", "executors", 0, ret_page);
}

static int check_files(struct invocation *invocation, struct findings *findings)
{
    auto_json cJSON *executors = NULL;
    const int asked = ask_for_executors(invocation, &executors);
    if (asked != EXIT_CODE_OK)
        return asked;
    struct manifest manifest = {.files = NULL};
    struct jobs_settings jobs = {.path_count = 0};
    struct plugin_registry *registry = NULL;
    struct plugin_files plugins = {.files = NULL};
    struct error err;
    size_t cursor = 0;
    const char *name;
    enum status status = bundled_registry_new(&registry, &err);
    if (status == STATUS_OK)
        status = add_plugin_files(&invocation->arguments, &plugins, registry, &err);
    while (status == STATUS_OK && (name = arguments_next(&invocation->arguments, "executor", &cursor)) != NULL)
        status = bundled_registry_add_other(registry, name, &err);
    if (status == STATUS_OK)
        status = learn_executors(registry, executors, &err);
    if (status == STATUS_OK)
        status = read_files(&invocation->arguments, findings, &jobs, &manifest, &err);
    if (status == STATUS_OK)
        status = documents_check(&manifest, registry, &plugins, jobs.path_count > 0 ? &jobs : NULL, invocation->now_ms,
                                 findings, &err);
    const int code =
        status == STATUS_OK ? findings_show(findings, manifest.count, invocation) : complain_error(NULL, &err);
    manifest_deinit(&manifest);
    plugin_files_stop(&plugins);
    plugin_registry_free(registry);
    plugin_files_deinit(&plugins);
    return code;
}

static int run_validate(struct invocation *invocation)
{
    struct arguments *arguments = &invocation->arguments;
    const char *fail_on = arguments_text(arguments, "fail-on");
    const enum fail_on level = fail_on_level(arguments);
    const bool fails_on_warning = level >= FAIL_ON_WARNING;
    if (level == FAIL_ON_UNKNOWN)
        return complain_usage("--fail-on %s: use error, warning or advice", fail_on);
    arguments_take_operands(arguments, "file");
    if (!arguments_has(arguments, "file"))
        return complain_usage("validate needs a file or folder (- for standard input)");
    if (arguments_switch(arguments, "can-start", false))
        return fails_on_warning ? complain_usage("--can-start cannot be combined with --fail-on %s", fail_on)
                                : command_job_check.run(invocation);
    struct findings findings = {.count = 0};
    const int code = check_files(invocation, &findings);
    const uint32_t ignored = level == FAIL_ON_ADVICE ? 0 : findings.advice_count;
    const bool has_failed =
        findings.of_level[FINDING_ERROR] > 0 || (fails_on_warning && findings.of_level[FINDING_WARNING] > ignored);
    findings_deinit(&findings);
    return code == EXIT_CODE_OK && has_failed ? EXIT_CODE_REFUSED : code;
}

static const struct flag validate_flags[] = {
    JOB_FILES_FLAG,
    {"fail-on", 0, FLAG_TEXT, "LEVEL", "error (default), warning, or advice, which also counts classic mistakes"},
    PLUGIN_FLAG,
    EXECUTOR_FLAG,
    {"jobs", 0, FLAG_SWITCH, NULL, "check by the rules of chronos --jobs; the default for a crontab"},
    {"dialect", 0, FLAG_TEXT, "NAME", "cron, supercronic or busybox, as for chronos --jobs"},
    {"user-column", 0, FLAG_SWITCH, NULL, "each line of a crontab names its user, as for chronos --jobs"},
    {"online", 0, FLAG_SWITCH, NULL, "ask a node for the options of all executors, to check those of plugins too"},
    {"can-start", 0, FLAG_SWITCH, NULL,
     "let a node make the check, and find out whether the jobs can start, as job check does"},
    END_OF_FLAGS,
};

const struct command command_validate = {
    .name = "validate",
    .operands = "FILE...",
    .operands_max = ARGUMENTS_MAX,
    .flags = validate_flags,
    .run = run_validate,
    .summary = "Check job files, or directories of them, without a server",
    .examples = "chronosctl validate jobs/\n"
                "chronosctl validate --dialect cron crontab\n"
                "chronosctl validate --plugin ./executor_mine.so jobs/\n"
                "chronosctl validate --fail-on warning jobs.yaml calendars.yaml\n",
    .details =
        "Checks each document as a node does, also the options of the bundled executors, and prints each error with its\n"
        "file and line. The exit code is 1 if there is an error; -o name lists these files. A job, calendar, notifier or\n"
        "variable that is named but in no file gives a warning.\n",
};

/* --- schema --- */

/* The schema accepts each document that has one of the keys, or one of the executors, in its definition OtherExecutor.
 * False: out of memory. */
static bool add_other_executor(cJSON *schema, const char *name)
{
    cJSON *choices = json_get(json_get(json_get(schema, "definitions"), "OtherExecutor"), "anyOf");
    cJSON *by_name = cJSON_CreateObject(), *by_key = cJSON_CreateObject();
    const char *const executor = "executor";
    const bool are_added = cJSON_AddItemToArray(choices, by_name) & cJSON_AddItemToArray(choices, by_key);
    cJSON *value = cJSON_AddObjectToObject(cJSON_AddObjectToObject(by_name, "properties"), executor);
    return are_added && cJSON_AddStringToObject(value, "const", name) != NULL &&
           cJSON_AddItemToObject(by_name, "required", cJSON_CreateStringArray(&executor, 1)) &&
           cJSON_AddItemToObject(by_key, "required", cJSON_CreateStringArray(&name, 1));
}

static enum status add_plugins(cJSON *schema, const struct arguments *arguments, const cJSON *executors,
                               struct error *err)
{
    struct plugin_registry *registry = NULL;
    TRY(bundled_registry_new(&registry, err));

    struct plugin_files plugins = {.files = NULL};
    enum status status = add_plugin_files(arguments, &plugins, registry, err);
    if (status == STATUS_OK)
        status = learn_executors(registry, executors, err);
    for (size_t i = 0; status == STATUS_OK && i < plugin_component_count(registry); i++) {
        const struct plugin_component *executor = plugin_component_at(registry, i);
        const bool is_of_file = executor->isolated != NULL || program_of(executor) != NULL;
        const bool is_bundled = !is_of_file && !plugin_is_only_described(executor);
        if (is_bundled)
            continue;
        if (!schema_add_plugin(schema, executor))
            status = error_no_memory(err);
    }
    plugin_registry_free(registry);
    plugin_files_deinit(&plugins);
    return status;
}

static int run_schema(struct invocation *invocation)
{
    auto_json cJSON *executors = NULL;
    const int asked = ask_for_executors(invocation, &executors);
    if (asked != EXIT_CODE_OK)
        return asked;

    auto_json cJSON *schema = cJSON_ParseWithLength(files_schema, files_schema_size);
    struct error err;
    if (add_plugins(schema, &invocation->arguments, executors, &err) != STATUS_OK)
        return complain_error(NULL, &err);

    bool done = schema != NULL;
    size_t cursor = 0;
    for (const char *name; done && (name = arguments_next(&invocation->arguments, "executor", &cursor)) != NULL;)
        done = add_other_executor(schema, name);
    if (invocation->format != FORMAT_YAML)
        invocation->format = FORMAT_JSON;
    return done ? invocation_show(invocation, schema) : complain_no_memory();
}

static const struct flag schema_flags[] = {
    PLUGIN_FLAG,
    EXECUTOR_FLAG,
    {"online", 0, FLAG_SWITCH, NULL, "ask a node for the options of all executors, to include those of plugins"},
    END_OF_FLAGS,
};

const struct command command_schema = {
    .name = "schema",
    .operands = "",
    .flags = schema_flags,
    .run = run_schema,
    .is_local = true,
    .summary = "Print the JSON Schema of files of jobs, for editors",
    .examples = "chronosctl schema > chronos.schema.json\n",
    .details = "With the schema, an editor completes fields and marks errors while you type.\n",
};
