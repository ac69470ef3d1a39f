/* The server checks the result like any other definition, so nothing here grants a right. */
#include "ctl/commands/job/try_alone.h"

#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/jobs/job_file.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "model/trial/outputs.h"
#include "state/values/params.h"

enum { STEPS_MAX = 1024 };

struct kind_in_files {
    const struct manifest *files;
    int kind;
};

static const cJSON *find(const struct kind_in_files *where, const char *name)
{
    for (size_t i = 0; i < where->files->count && name != NULL; i++) {
        const struct manifest_item *item = &where->files->items[i];
        if ((int)item->kind == where->kind && json_has_string(item->json, "name", name))
            return item->json;
    }
    return NULL;
}

static bool is_in_files(const void *where, const char *name)
{
    return find(where, name) != NULL;
}

/* Adds the declarations of the job that `declared` lacks, in their long form. */
static enum status add_params(const cJSON *job, cJSON *declared, struct error *err)
{
    auto_buffer struct buffer text = {.limit = JOB_DOCUMENT_MAX};
    struct json_writer w = json_writer_on(&text);
    struct params *params = NULL;
    TRY(params_compile(json_get(job, "params"), &params, err));
    params_write(params, &w);
    params_free(params);

    auto_json cJSON *own = NULL;
    const cJSON *param;
    TRY(json_parse(text.data, text.size, &own, err));
    cJSON_ArrayForEach(param, own) {
        if (cJSON_GetObjectItem(declared, param->string) != NULL)
            continue;
        if (!cJSON_AddItemToObject(declared, param->string, cJSON_Duplicate(param, true)))
            return error_no_memory(err);
    }
    return STATUS_OK;
}

/* The nearest declaration counts. */
static enum status inherit_params(const struct manifest *files, const cJSON *job, cJSON *declared, struct error *err)
{
    const cJSON *steps[STEPS_MAX] = {job};
    bool is_above_gather[STEPS_MAX] = {false};
    size_t count = 1;
    for (size_t i = 0; i < count; i++) {
        /* The values of items end at the step that gathers them. */
        const bool is_gathered = is_above_gather[i] && json_get_given(steps[i], "each") != NULL;
        if (!is_gathered)
            TRY(add_params(steps[i], declared, err));

        const cJSON *parents = json_get(steps[i], "depends_on"), *reference;
        JOB_FILE_EACH_REFERENCE(reference, parents) {
            const cJSON *parent = find(&(struct kind_in_files){files, KIND_JOB}, job_file_reference_name(reference));
            bool is_new = parent != NULL;
            for (size_t k = 0; k < count; k++)
                is_new &= steps[k] != parent;
            if (is_new && count == STEPS_MAX)
                return error_set(err, STATUS_TOO_MANY, "the job has %d or more earlier steps; save them first",
                                 STEPS_MAX);
            if (!is_new)
                continue;
            is_above_gather[count] = is_above_gather[i] || json_has_true(steps[i], "gather");
            steps[count++] = parent;
        }
    }
    return STATUS_OK;
}

enum status try_alone(const struct manifest *files, cJSON *job, const cJSON *outputs, struct buffer *missing,
                      bool *ret_took_outputs, struct error *err)
{
    auto_json cJSON *declared = cJSON_CreateObject();
    TRY(inherit_params(files, job, declared, err));

    bool ignored = false;
    const struct kind_in_files calendars = {files, KIND_CALENDAR}, notifiers = {files, KIND_NOTIFIER};
    bool is_whole =
        job_file_cut(job, "depends_on", is_in_files, &(struct kind_in_files){files, KIND_JOB}, ret_took_outputs);
    is_whole &= job_file_cut(job, "exclude", is_in_files, &calendars, &ignored);
    is_whole &= job_file_cut(job, "only", is_in_files, &calendars, &ignored);
    is_whole &= job_file_cut(job, "notify", is_in_files, &notifiers, &ignored);
    if (!is_whole)
        return error_no_memory(err);
    if (!*ret_took_outputs)
        return STATUS_OK;

    if (cJSON_IsString(json_get(job, "each"))) /* A trial runs one item, so it needs no list. */
        cJSON_DeleteItemFromObjectCaseSensitive(job, "each");
    cJSON_DeleteItemFromObjectCaseSensitive(job, "params");
    TRY(trial_replace_outputs(job, outputs, declared, missing, err));
    if (!cJSON_AddItemToObjectCS(job, "params", declared))
        return error_no_memory(err);
    declared = NULL;
    return STATUS_OK;
}
