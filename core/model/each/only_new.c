#include "model/each/only_new.h"

#include "lib/base/jobs/file_pattern.h"
#include "lib/base/json_get.h"
#include "lib/plugin/descriptions.h"
#include "state/homes/staying.h"
#include "state/sets/items.h"

void only_new_read(const struct fields *document, const struct job_target *to)
{
    struct fields group;
    if (!job_group_open(document, "/only_new", &group))
        return;

    to->spec->rules.only_new = 1;
    const struct job_group_start start = job_group_begin(&group, to->out);
    (void)job_group_copy(&group, to);
    job_group_end(&start, true, to->out);

    /* steps_read reports a wrong reference. */
    const bool has_output = to->spec->rules.fans_out && cJSON_IsString(field_get(document, "each"));
    if (!has_output)
        field_refuse(document, "only_new",
                     "needs \"depends_on\", and \"each\" with an output of that job, such as ${output:JOB.list}");
}

/* --- files --- */

static_assert((int)FILES_LISTED_MAX == (int)ITEMS_MAX, "each list of files fits a step");

static bool executor_is_files(const struct plugin_component *executor)
{
    return plugin_program_kind(executor) != PROGRAM_NONE && strcmp(executor->plugin_name, FILES_PLUGIN) == 0;
}

static bool is_only_list(const cJSON *outputs)
{
    const cJSON *name = cJSON_IsArray(outputs) && cJSON_GetArraySize(outputs) == 1 ? outputs->child : outputs;
    return cJSON_IsString(name) && strcmp(name->valuestring, FILES_OUTPUT) == 0;
}

static bool declare_output(const struct fields *document, cJSON *input)
{
    const cJSON *outputs = field_get(document, "outputs");
    const bool is_given = outputs != NULL && !(cJSON_IsArray(outputs) && outputs->child == NULL);
    if (is_given && !is_only_list(outputs))
        field_refuse(document, "outputs", "the executor \"files\" gives only the output \"list\"; remove this field");
    if (is_given)
        return true;

    cJSON_DeleteItemFromObjectCaseSensitive(input, "outputs");
    return cJSON_AddStringToObject(input, "outputs", FILES_OUTPUT) != NULL;
}

bool files_job_complete(const struct fields *document, cJSON *input, const cJSON *config, struct job_document *job)
{
    if (job->executor == NULL || !executor_is_files(job->executor))
        return true;

    /* A reference can stand for any text, so only the run can check such a pattern. */
    const char *text = json_get_string(config, "pattern");
    struct file_pattern ignored;
    const char *fault = text != NULL && strstr(text, "${") == NULL ? file_pattern_split(text, &ignored) : NULL;
    if (fault != NULL)
        field_errors_add(document->errors, "/config/pattern", "%s", fault);

    /* Like the default outside the sandbox, this one is in no document. */
    if (job_leaves_failover_to_default(&job->spec))
        job->spec.rules.failover_after = (struct failover_after){.is_set = 1, .ms = FAILOVER_NEVER};
    return declare_output(document, input);
}
