/* job export: writes all jobs, with the calendars, locks, variables and notifiers, to a file that job import can read.
 */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "ctl/client/rest.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/manifest/job_match.h"
#include "ctl/terminal/show.h"
#include "ctl/terminal/text.h"
#include "lib/base/file.h"
#include "lib/base/jobs/job_file.h"
#include "lib/base/jobs/job_graph.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/yaml/read.h"

enum {
    MASKED_TEXT_MAX = 64 * 1024, /* the places in one job */
    MASKED_SHOWN = 20,           /* jobs that standard error names one by one */
    EXPORT_MODE = 0600,          /* only the owner may read commands, addresses and environments */
};

/* --- jobs --- */

/* Puts the jobs into the order in which job import creates them, so that the export of an import is the same. False:
 * out of memory. */
static bool sort_jobs(cJSON *jobs)
{
    struct job_graph graph;
    struct map named;
    cJSON *job;
    bool done = true;
    job_graph_init(&graph);
    map_init(&named);
    cJSON_ArrayForEach(job, jobs) {
        const char *name = json_get_string(job, "name");
        if (name != NULL && done)
            done = job_file_sort_depends(job) && map_put(&named, name, strlen(name), job, NULL) == STATUS_OK &&
                   job_graph_define(&graph, name, json_get(job, "depends_on")) != NULL;
    }
    for (const struct job_node *node = done ? job_graph_sort(&graph) : NULL; node != NULL; node = node->next_sorted)
        if ((job = map_get(&named, node->name, strlen(node->name))) != NULL)
            (void)cJSON_AddItemToArray(jobs, cJSON_DetachItemViaPointer(jobs, job)); /* allocates nothing */
    map_deinit(&named);
    job_graph_deinit(&graph);
    return done;
}

/* Leaves what job import needs. The URL of a ping or hook is a secret, so it stays only on request. False: out of
 * memory. */
static bool prepare_jobs(const struct invocation *invocation, cJSON *jobs)
{
    struct secret_url {
        const char *field, *member, *flag;
        int lacking;
    } urls[] = {{"ping", "ping_url", "ping-urls", 0}, {"hook", "hook_url", "hook-urls", 0}};
    cJSON *job;
    cJSON_ArrayForEach(job, jobs) {
        struct secret_url *kind = &urls[json_get(job, "hook") != NULL];
        const bool keeps = arguments_switch(&invocation->arguments, kind->flag, false);
        cJSON *url = keeps ? cJSON_DetachItemFromObjectCaseSensitive(job, kind->member) : NULL;
        cJSON *home = cJSON_DetachItemFromObjectCaseSensitive(job, "stays_on");
        job_strip(job);
        if (home != NULL)
            (void)cJSON_AddItemToArray(job, home); /* it keeps its name, so this allocates nothing */
        kind->lacking += url == NULL && json_get(job, kind->field) != NULL;
        if (url != NULL && !cJSON_AddItemToObject(job, kind->member, url)) {
            cJSON_Delete(url);
            return false;
        }
    }
    for (const struct secret_url *kind = urls; kind < urls + sizeof urls / sizeof *urls; kind++) {
        const bool keeps = arguments_switch(&invocation->arguments, kind->flag, false);
        if (kind->lacking > 0)
            complain(
                NULL,
                keeps
                    ? "the %s URL of %d job%s is not in the export, so job import creates a new one; viewers cannot read %s URLs"
                    : "the %s URL of %d job%s is not in the export, so job import creates a new one; --%s-urls keeps it",
                kind->field, kind->lacking, kind->lacking == 1 ? "" : "s", kind->field);
    }
    return sort_jobs(jobs);
}

/* No import could create them. */
static void leave_out_watched(cJSON *jobs)
{
    const int before = cJSON_GetArraySize(jobs);
    for (cJSON *job = cJSON_GetArrayItem(jobs, 0), *next; job != NULL; job = next) {
        next = job->next;
        if (json_has_true(job, "watched"))
            cJSON_Delete(cJSON_DetachItemViaPointer(jobs, job));
    }
    if (cJSON_GetArraySize(jobs) < before)
        complain(NULL, "watched lines of cron and their settings are left out (%d); a snapshot has them",
                 before - cJSON_GetArraySize(jobs));
}

/* Ordered by age, so that a job that is renamed meanwhile does not move to another page. Each page contains everything
 * that was committed before its request, whichever node answers. */
static int get_jobs(struct invocation *invocation, cJSON **ret)
{
    struct buffer path;
    int code = job_list_path(invocation, &path);
    query_append(&path, "sort", "created_at");
    query_append(&path, "consistent", "true");
    if (code == EXIT_CODE_OK)
        code = rest_list(invocation, path.data, "jobs", MANIFEST_JOBS_MAX, ret);
    buffer_deinit(&path);
    if (code != EXIT_CODE_OK)
        return code;
    cJSON *rest = cJSON_DetachItemFromObjectCaseSensitive(*ret, "next_cursor");
    bool more = cJSON_IsString(rest);
    cJSON_Delete(rest);
    leave_out_watched(json_get(*ret, "jobs"));
    if (!more && prepare_jobs(invocation, json_get(*ret, "jobs")))
        return EXIT_CODE_OK;
    cJSON_Delete(*ret);
    if (more)
        complain(NULL,
                 "more than %d jobs, which is what job import reads at once; export in parts: --name-prefix, --tag",
                 MANIFEST_JOBS_MAX);
    else
        (void)complain_no_memory();
    return EXIT_CODE_REFUSED;
}

/* --- calendars, locks and notifiers --- */

static bool is_named_in(const cJSON *list, const char *name)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, list)
        if (cJSON_IsString(item) && strcmp(item->valuestring, name) == 0)
            return true;
    return false;
}

static bool is_used(const cJSON *jobs, enum kind kind, const char *name)
{
    const cJSON *job;
    cJSON_ArrayForEach(job, jobs)
        for (const char *const *member = kinds[kind].job_fields; *member != NULL; member++)
            if (is_named_in(json_get(job, *member), name))
                return true;
    return false;
}

/* Whether a text of the JSON has ${var:NAME}. */
static bool names_variable(const struct buffer *json, const char *name)
{
    char reference[sizeof "${var:}" + JOB_NAME_MAX];
    int size = snprintf(reference, sizeof reference, "${var:%s}", name);
    return json->failed != STATUS_OK || memmem(json->data, json->size, reference, (size_t)size) != NULL;
}

/* A secret without a value keeps the stored one, and its key means nothing to another cluster. */
static void declare_secret(cJSON *variable)
{
    if (!json_has_true(variable, "secret"))
        return;
    cJSON_DeleteItemFromObjectCaseSensitive(variable, "value");
    cJSON_DeleteItemFromObjectCaseSensitive(variable, "key");
    cJSON_DeleteItemFromObjectCaseSensitive(variable, "unset");
    cJSON_DeleteItemFromObjectCaseSensitive(variable, "value_version");
}

/* Adds the list of this kind to `document`, unless it is empty. `jobs` NULL: all; else those that the jobs name.
 * Variables come last, because notifiers name them, too. */
static int add_kind(struct invocation *invocation, enum kind kind, const cJSON *jobs, cJSON *document)
{
    struct buffer path;
    struct buffer text;
    cJSON *answer;
    api_path(&path, kinds[kind].list, NULL, NULL);
    query_append(&path, "consistent", "true");
    int code = rest_list(invocation, path.data, kinds[kind].list, 0, &answer);
    buffer_deinit(&path);
    if (code != EXIT_CODE_OK)
        return code;
    cJSON *list = cJSON_DetachItemFromObjectCaseSensitive(answer, kinds[kind].list);
    buffer_init(&text, OUT_BYTES_MAX);
    if (jobs != NULL && kind == KIND_VARIABLE && list->child != NULL) {
        json_print(&text, jobs);
        json_print(&text, document);
    }
    for (cJSON *item = list->child, *next; item != NULL; item = next) {
        const char *name = json_get_string(item, "name");
        next = item->next;
        const bool is_stored =
            kind != KIND_LOCK || json_get_int(item, "version", 0) > 0; /* or only runs name the lock */
        job_strip(item);
        if (kind == KIND_VARIABLE)
            declare_secret(item);
        bool is_wanted = jobs == NULL || name == NULL ||
                         (kind == KIND_VARIABLE ? names_variable(&text, name) : is_used(jobs, kind, name));
        if (!is_wanted || !is_stored)
            cJSON_Delete(cJSON_DetachItemViaPointer(list, item));
    }
    buffer_deinit(&text);
    cJSON_Delete(answer);
    if (list->child != NULL && cJSON_AddItemToObject(document, kinds[kind].list, list))
        return EXIT_CODE_OK;
    cJSON_Delete(list);
    return EXIT_CODE_OK;
}

/* Puts the lists before the jobs. Takes `jobs`, an object with their list. */
static int add_resources(struct invocation *invocation, cJSON *jobs, cJSON **ret)
{
    static const char *const filters[] = {"tag", "enabled", "disabled", "name-prefix", "executor", "source"};
    cJSON *document = cJSON_CreateObject(), *list = cJSON_DetachItemFromObjectCaseSensitive(jobs, "jobs");
    bool filtered = false;
    cJSON_Delete(jobs);
    for (size_t i = 0; i < sizeof filters / sizeof *filters; i++)
        filtered = filtered || arguments_has(&invocation->arguments, filters[i]);
    int code = EXIT_CODE_OK;
    for (enum kind kind = KIND_CALENDAR; kind < KIND_JOB && code == EXIT_CODE_OK; kind++)
        if (kind != KIND_VARIABLE)
            code = add_kind(invocation, kind, filtered ? list : NULL, document);
    if (code == EXIT_CODE_OK)
        code = add_kind(invocation, KIND_VARIABLE, filtered ? list : NULL, document);
    if (code == EXIT_CODE_OK && cJSON_AddItemToObject(document, "jobs", list)) {
        *ret = document;
        return EXIT_CODE_OK;
    }
    if (code == EXIT_CODE_OK)
        (void)complain_no_memory();
    cJSON_Delete(list);
    cJSON_Delete(document);
    return code == EXIT_CODE_OK ? EXIT_CODE_REFUSED : code;
}

/* --- secrets: masks, which the server shows instead of them, and references --- */

struct secrets {
    struct buffer masked, references; /* a comment line for each job */
    int masked_count, reference_count;
};

/* A user can choose some names in a config; a newline in one is escaped. */
static void append_job(struct buffer *out, const char *name, const struct buffer *places)
{
    buffer_appendf(out, "#   %s: ", name);
    text_append_safe(out, places->data, places->size, TEXT_ONE_LINE);
    buffer_append_char(out, '\n');
}

/* JSON has no comments. The member "held" says why a job cannot run yet, and every import ignores it. */
static bool hold_masked(cJSON *job, const struct buffer *places)
{
    struct buffer text;
    buffer_init(&text, 2 * MASKED_TEXT_MAX);
    buffer_appendf(
        &text,
        "\"********\" stands for a secret in %s: before an import where this job does not exist, write the value, "
        "${env:NAME} or ${file:/path}",
        places->data);
    bool done = text.failed == STATUS_OK && cJSON_AddStringToObject(job, "held", text.data) != NULL;
    buffer_deinit(&text);
    return done;
}

static void examine_item(struct secrets *secrets, enum kind kind, cJSON *job, bool is_json)
{
    const char *name = json_get_string(job, "name");
    struct buffer places, safe;
    buffer_init(&places, MASKED_TEXT_MAX);
    buffer_init(&safe, 8 * MASKED_TEXT_MAX);
    if (name != NULL && kind == KIND_VARIABLE && json_has_true(job, "secret"))
        complain(NULL,
                 "variable \"%s\": the export has no value; on another cluster, run: chronosctl variable set %s%s",
                 name, name, json_has_true(job, "secret_by_name") ? "" : " --secret");
    if (name != NULL && job_append_references(&places, job) > 0) {
        append_job(&secrets->references, name, &places);
        secrets->reference_count++;
    }
    buffer_clear(&places);
    if (name != NULL && job_append_masked(&places, job, NULL) > 0) {
        append_job(&secrets->masked, name, &places);
        text_append_safe(&safe, places.data, places.size, TEXT_ONE_LINE);
        if (secrets->masked_count++ < MASKED_SHOWN)
            complain(NULL, "%s \"%s\": masked: %s", kinds[kind].noun, name, safe.data);
        if (is_json && kind == KIND_JOB && !hold_masked(job, &places) && secrets->masked.failed == STATUS_OK)
            secrets->masked.failed = STATUS_NO_MEMORY;
    }
    buffer_deinit(&places);
    buffer_deinit(&safe);
}

static void write_comment(struct buffer *out, const struct secrets *secrets, int count)
{
    buffer_appendf(out, "# %d job%s of Chronos. Secrets: %d masked, %d with references.\n", count,
                   count == 1 ? "" : "s", secrets->masked_count, secrets->reference_count);
    if (secrets->masked_count > 0)
        buffer_append_string(
            out,
            "# \"********\" stands for a secret that is not in this file. Before a job that has one is imported where it does not "
            "exist, write\n# the value there, or ${env:NAME} or ${file:/path}:\n");
    buffer_append(out, secrets->masked.data, secrets->masked.size);
    if (secrets->reference_count > 0)
        buffer_append_string(out,
                             "# References are read where a job runs: the nodes need the same variables and files:\n");
    buffer_append(out, secrets->references.data, secrets->references.size);
}

/* Reports on standard error and in the file which secrets the export lacks. False: out of memory. */
static bool report_secrets(struct invocation *invocation, cJSON *document, int count)
{
    struct secrets secrets = {.masked_count = 0};
    const bool is_json = invocation->format == FORMAT_JSON;
    const cJSON *notifiers = json_get(document, kinds[KIND_NOTIFIER].list);
    const cJSON *variables = json_get(document, kinds[KIND_VARIABLE].list);
    const char *noun = notifiers != NULL || variables != NULL ? "item" : "job"; /* of a file with several kinds */
    cJSON *item;
    buffer_init(&secrets.masked, OUT_BYTES_MAX);
    buffer_init(&secrets.references, OUT_BYTES_MAX);
    for (enum kind kind = KIND_VARIABLE; kind <= KIND_JOB; kind++)
        cJSON_ArrayForEach(item, json_get(document, kinds[kind].list))
            examine_item(&secrets, kind, item, is_json);
    if (!is_json && document->child->child != NULL)
        write_comment(&invocation->out, &secrets, count);
    if (secrets.masked_count > MASKED_SHOWN)
        complain(NULL, "... and %d more %ss", secrets.masked_count - MASKED_SHOWN, noun);
    if (secrets.masked_count > 0)
        complain(NULL,
                 "secrets of %d %s%s are not in the export: the server masks them as \"********\". Before you import a "
                 "masked %s as a new one, replace each mask with the value, ${env:NAME} or ${file:/path}",
                 secrets.masked_count, noun, secrets.masked_count == 1 ? "" : "s", noun);
    if (is_json && secrets.reference_count > 0) /* YAML has the references in its comment */
        complain(
            NULL,
            "%d %s%s refer%s to variables or files of the nodes (${env:NAME}, ${file:/path}), which are not in the export",
            secrets.reference_count, noun, secrets.reference_count == 1 ? "" : "s",
            secrets.reference_count == 1 ? "s" : "");
    bool done = secrets.masked.failed == STATUS_OK && secrets.references.failed == STATUS_OK;
    buffer_deinit(&secrets.masked);
    buffer_deinit(&secrets.references);
    return done;
}

/* --- the file --- */

/* Reads the export as job import does, because an export that cannot be imported is useless. */
static int verify(const struct buffer *text, const char *label, int count)
{
    struct manifest manifest = {.plain = KIND_JOB};
    struct error err;
    int code = EXIT_CODE_OK;
    enum status status = text->failed;
    if (status == STATUS_OK && text->size > YAML_FILE_SIZE_MAX)
        status = STATUS_TOO_LARGE;
    if (status == STATUS_OK)
        status = manifest_add(&manifest, text->data, text->size, label, &err);
    if (status == STATUS_TOO_LARGE)
        complain(
            NULL,
            "the jobs are more than job import reads from one file (%d MiB, %d jobs, %d values in YAML); export in parts: --name-prefix, --tag",
            YAML_FILE_SIZE_MAX >> 20, MANIFEST_JOBS_MAX, YAML_FILE_NODES_MAX);
    else if (status != STATUS_OK)
        complain(NULL, "the export cannot be read back: %s", err.message);
    else if (manifest.count != (size_t)count)
        complain(NULL, "the export cannot be read back: %zu jobs of %d", manifest.count, count);
    else
        goto done;
    code = EXIT_CODE_REFUSED;
done:
    manifest_deinit(&manifest);
    return code;
}

static int write_file(const char *path, const struct buffer *text, int count)
{
    struct stat facts;
    struct error err;
    if (lstat(path, &facts) == 0 && !S_ISREG(facts.st_mode)) {
        complain(NULL, "%s is not a regular file; leave -f out and redirect the output", path);
        return EXIT_CODE_REFUSED;
    }
    if (file_write_atomic(path, text->data, text->size, EXPORT_MODE, &err) != STATUS_OK) {
        complain(NULL, "%s", err.message);
        return EXIT_CODE_REFUSED;
    }
    complain(NULL, "%d job%s written to %s", count, count == 1 ? "" : "s", path);
    return EXIT_CODE_OK;
}

static int write_document(struct invocation *invocation, cJSON *document)
{
    const cJSON *list;
    const char *path = arguments_text(&invocation->arguments, "file");
    struct buffer *out = &invocation->out;
    int count = cJSON_GetArraySize(json_get(document, "jobs")), all = 0;
    cJSON_ArrayForEach(list, document)
        all += cJSON_GetArraySize(list);
    if (!report_secrets(invocation, document, count))
        return complain_no_memory();
    int code = invocation_show(invocation, document);
    if (code == EXIT_CODE_OK && all == 0)
        complain(NULL, "there are no jobs to export");
    else if (code == EXIT_CODE_OK)
        code = verify(out, invocation->format == FORMAT_JSON ? "export.json" : "export.yaml", all);
    if (code == EXIT_CODE_OK && path != NULL && strcmp(path, "-") != 0) {
        code = write_file(path, out, count);
        buffer_clear(out);
    }
    if (code != EXIT_CODE_OK)
        buffer_clear(out); /* an incomplete export could look complete */
    return code;
}

static int run_job_export(struct invocation *invocation)
{
    cJSON *answer;
    if (invocation->format == FORMAT_NAME)
        return complain_usage("job export writes whole jobs: -o yaml (the default) or -o json");
    const char *path = arguments_text(&invocation->arguments, "file");
    const char *extension = path != NULL ? strrchr(path, '.') : NULL;
    if (invocation->format == FORMAT_TABLE)
        invocation->format = extension != NULL && strcmp(extension, ".json") == 0 ? FORMAT_JSON : FORMAT_YAML;
    int code = get_jobs(invocation, &answer);
    if (code != EXIT_CODE_OK)
        return code;
    code = add_resources(invocation, answer, &answer);
    if (code != EXIT_CODE_OK)
        return code;
    code = write_document(invocation, answer);
    cJSON_Delete(answer);
    return code;
}

/* --- flags and help --- */

static const struct flag export_flags[] = {
    {"file", 'f', FLAG_TEXT, "FILE", "file to write (default: standard output)"},
    {"ping-urls", 0, FLAG_SWITCH, NULL, "include the secret ping URLs, so that they still work after an import"},
    {"hook-urls", 0, FLAG_SWITCH, NULL, "include the secret hook URLs, so that they still work after an import"},
    JOB_FILTER_FLAGS,
    END_OF_FLAGS,
};

const struct command command_job_export = {
    .group = "job",
    .name = "export",
    .operands = "[-f FILE]",
    .flags = export_flags,
    .run = run_job_export,
    .summary = "Write jobs to a file for job import",
    .examples = "chronosctl job export -f jobs-backup.yaml\n"
                "chronosctl job export --tag team=backend -o json > backend.json\n",
    .details =
        "The format is YAML, or JSON with -o json or -f NAME.json.\n"
        "The server masks secrets: the file and standard error list them; fill\n"
        "them in before an import. The file also has calendars, locks, variables and notifiers; with a filter, only those that\n"
        "the jobs use. Exports need a leader; without one, use job list -o yaml.\n",
};
