/* job diff: of files, shows what job apply would change; of a job, compares two of its versions
 * (ctl/commands/versions.c). */
#include <string.h>
#include <unistd.h>

#include "ctl/commands/commands.h"
#include "ctl/commands/job/apply.h"
#include "ctl/manifest/job_match.h"
#include "ctl/terminal/differences.h"
#include "ctl/terminal/show.h"
#include "ctl/terminal/text.h"
#include "lib/base/json_get.h"

enum { LINE_TEXT_MAX = 8 << 20, OPERANDS_MAX = 3 };

/* A new job has a default for each field; only those that the file sets are of interest. The server's document is shown
 * and not the file's, because it masks secrets. A file may write the options of the executor in several ways. */
static void keep_given(cJSON *wanted, const cJSON *file)
{
    for (cJSON *member = wanted->child, *next; member != NULL; member = next) {
        next = member->next;
        if (strcmp(member->string, "name") == 0 ||
            (json_get(file, member->string) == NULL && strcmp(member->string, "config") != 0))
            cJSON_Delete(cJSON_DetachItemViaPointer(wanted, member));
    }
}

bool plan_add(cJSON *plan, const struct manifest_item *item, cJSON *present, cJSON *wanted)
{
    cJSON *entry = cJSON_CreateObject(), *nothing = cJSON_CreateObject();
    const char *name = json_get_string(item->json, "name");
    /* The server says in a dry run that a masked value differs. */
    bool has_secret = json_has_true(wanted, "secrets_differ");
    cJSON_DeleteItemFromObjectCaseSensitive(wanted, "secrets_differ");
    job_strip(wanted);
    if (present != NULL)
        job_strip(present);
    else
        keep_given(wanted, item->json);
    cJSON *changes = cJSON_AddStringToObject(entry, "kind", kinds[item->kind].noun) != NULL &&
                             cJSON_AddStringToObject(entry, "name", name != NULL ? name : "") != NULL &&
                             cJSON_AddStringToObject(entry, "action", present != NULL ? "update" : "create") != NULL
                         ? cJSON_AddArrayToObject(entry, "changes")
                         : NULL;
    bool has_config = json_get(wanted, "config") != NULL;
    bool done = changes != NULL && (!has_config || cJSON_AddObjectToObject(nothing, "config") != NULL) &&
                (!has_secret || cJSON_AddTrueToObject(entry, "secrets_differ") != NULL) &&
                differences_add(changes, "", present != NULL ? present : nothing, wanted) &&
                cJSON_AddItemToArray(plan, entry);
    cJSON_Delete(nothing);
    if (!done)
        cJSON_Delete(entry);
    return done;
}

/* --- text --- */

static void append_line(struct buffer *out, const char *indent, const struct buffer *line)
{
    buffer_append_string(out, indent);
    text_append_safe(out, line->data != NULL ? line->data : "", line->size, TEXT_ONE_LINE);
    buffer_append_char(out, '\n');
}

static void append_entry(struct buffer *out, const cJSON *entry)
{
    const cJSON *change, *changes = json_get(entry, "changes");
    bool is_new = strcmp(json_get_string(entry, "action"), "create") == 0;
    struct buffer line;
    buffer_init(&line, LINE_TEXT_MAX);
    buffer_appendf(&line, "%s \"%s\" would be %s", json_get_string(entry, "kind"), json_get_string(entry, "name"),
                   is_new ? "created" : "updated");
    append_line(out, "", &line);
    cJSON_ArrayForEach(change, changes) {
        buffer_clear(&line);
        buffer_appendf(&line, "%s: ", difference_field(change));
        if (!is_new) {
            difference_append_value(&line, json_get(change, "from"));
            buffer_append_string(&line, " -> ");
        }
        difference_append_value(&line, json_get(change, "to"));
        append_line(out, "  ", &line);
    }
    if (json_has_true(entry, "secrets_differ") || (!is_new && cJSON_GetArraySize(changes) == 0))
        buffer_append_string(out, "  the value of a secret\n");
    if (line.failed != STATUS_OK && out->failed == STATUS_OK)
        out->failed = line.failed;
    buffer_deinit(&line);
}

/* `is_whole`: every item could be compared. */
static int show_plan(struct invocation *invocation, const cJSON *answer, bool is_whole)
{
    const cJSON *entry, *plan = json_get(answer, "changes");
    if (invocation->format == FORMAT_JSON || invocation->format == FORMAT_YAML)
        return invocation_show(invocation, answer);
    cJSON_ArrayForEach(entry, plan) {
        const char *name = json_get_string(entry, "name");
        if (invocation->format == FORMAT_NAME) {
            text_append_safe(&invocation->out, name, strlen(name), TEXT_ONE_LINE);
            buffer_append_char(&invocation->out, '\n');
        } else {
            append_entry(&invocation->out, entry);
        }
    }
    if (cJSON_GetArraySize(plan) == 0 && is_whole)
        complain(NULL, "job apply would change nothing");
    return EXIT_CODE_OK;
}

static int diff_files(struct invocation *invocation)
{
    struct manifest manifest;
    int code = read_manifest(invocation, KIND_JOB, true, &manifest);
    if (code != EXIT_CODE_OK)
        return code;
    cJSON *answer = cJSON_CreateObject(), *plan = cJSON_AddArrayToObject(answer, "changes");
    if (plan != NULL) {
        code = apply_manifest(invocation, &manifest, plan);
        int shown = show_plan(invocation, answer, code == EXIT_CODE_OK); /* also after a failure: the rest is true */
        code = code == EXIT_CODE_OK ? shown : code;
        code = code == EXIT_CODE_OK && plan->child != NULL ? EXIT_CODE_DIFFERENT : code;
    } else
        code = complain_no_memory();
    cJSON_Delete(answer);
    manifest_deinit(&manifest);
    return code;
}

static int run_job_diff(struct invocation *invocation)
{
    struct arguments *arguments = &invocation->arguments;
    bool has_file = arguments_has(arguments, "file");
    if (has_file)
        arguments_take_operands(arguments, "file");
    else if (arguments->operand_count > OPERANDS_MAX)
        return complain_usage("job diff compares two versions of a job, or files with -f");
    if (!has_file && arguments->operand_count == 0)
        return complain_usage("job diff needs -f FILE (-f - for standard input), or a job whose versions to compare");
    if (has_file)
        return diff_files(invocation);
    int code = diff_versions(invocation);
    if (code != EXIT_CODE_OK && access(arguments->operands[0], F_OK) == 0)
        complain(NULL, "to compare a file with the server: chronosctl job diff -f %s", arguments->operands[0]);
    return code;
}

/* --- flags and help --- */

static const struct flag diff_flags[] = {JOB_FILES_FLAG, END_OF_FLAGS};

const struct command command_job_diff = {
    .group = "job",
    .name = "diff",
    .operands = "JOB [VERSION [VERSION]] or -f FILE...",
    .operands_max = ARGUMENTS_MAX,
    .flags = diff_flags,
    .run = run_job_diff,
    .summary = "Compare two versions of a job, or files with the server",
    .details =
        "With -f, shows what job apply would change; the exit code is 6 if there is anything. With a job, shows its latest\n"
        "change, or compares a version with the current job or with another version.\n"
        "\n"
        "Examples:\n"
        "  chronosctl job diff -f jobs.yaml\n"
        "  chronosctl job diff nightly 3\n",
};
