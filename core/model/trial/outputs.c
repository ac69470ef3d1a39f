/* The name of such a parameter follows from its reference, so equal references share a parameter. */
#include "model/trial/outputs.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/codec.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/base/value_reference.h"
#include "state/rows/members.h"

enum { NEED_SIZE = sizeof TRIAL_OUTPUT_PREFIX + JOB_NAME_MAX + 1 + VALUE_REFERENCE_NAME_MAX };

struct replacing {
    const cJSON *given;
    cJSON *params;
    struct buffer *missing, *used; /* texts */
};

/* As in a real run, a default also stands in for an empty output. */
static enum status declare(const struct replacing *r, const struct value_reference *reference, const char *name,
                           struct error *err)
{
    char need[NEED_SIZE], fallback[VALUE_REFERENCE_DEFAULT_MAX + 1] = "";
    (void)snprintf(need, sizeof need, TRIAL_OUTPUT_PREFIX "%.*s", (int)reference->key.size,
                   (const char *)reference->key.data);
    const char *key = need + strlen(TRIAL_OUTPUT_PREFIX);
    texts_add(r->used, key);

    const char *value = json_get_string(r->given, key);
    if (reference->fallback.data != NULL)
        memcpy(fallback, reference->fallback.data, reference->fallback.size);
    else if (value == NULL)
        texts_add(r->missing, need);
    if (value == NULL || value[0] == '\0')
        value = fallback;

    if (cJSON_GetArraySize(r->params) >= JOB_PARAMS_MAX)
        return error_set(err, STATUS_INVALID, "a trial can have %d parameters and outputs of earlier steps",
                         JOB_PARAMS_MAX);
    if (cJSON_AddStringToObject(cJSON_AddObjectToObject(r->params, name), "default", value) == NULL)
        return error_no_memory(err);
    return STATUS_OK;
}

static enum status replace_in_text(const struct replacing *r, cJSON *text, struct error *err)
{
    auto_buffer struct buffer out = {.limit = ENTRY_SIZE_MAX};
    const char *copied = text->valuestring;
    struct value_reference reference;
    for (struct bytes rest = {copied, strlen(copied)}; value_reference_next(&rest, &reference);) {
        if (reference.job.size == 0)
            continue;

        char name[VALUE_REFERENCE_NAME_MAX];
        (void)snprintf(name, sizeof name, "output_%016" PRIx64, hash64(0, reference.whole.data, reference.whole.size));
        if (json_get(r->params, name) == NULL)
            TRY(declare(r, &reference, name, err));
        buffer_append(&out, copied, (size_t)((const char *)reference.whole.data - copied));
        buffer_appendf(&out, "${param:%s}", name);
        copied = rest.data;
    }
    if (copied == text->valuestring)
        return STATUS_OK;

    buffer_append_string(&out, copied);
    if (out.failed)
        return error_set(err, out.failed, "the job is too large for a trial");
    if (cJSON_SetValuestring(text, out.data) == NULL)
        return error_no_memory(err);
    return STATUS_OK;
}

static enum status replace_in_tree(const struct replacing *r, cJSON *tree, struct error *err)
{
    if (cJSON_IsString(tree))
        return replace_in_text(r, tree, err);

    cJSON *member;
    cJSON_ArrayForEach(member, tree)
        TRY(replace_in_tree(r, member, err));
    return STATUS_OK;
}

enum status trial_replace_outputs(cJSON *tree, const cJSON *given, cJSON *params, struct buffer *missing,
                                  struct error *err)
{
    auto_buffer struct buffer used = {.limit = JOB_DOCUMENT_MAX};
    TRY(replace_in_tree(&(struct replacing){given, params, missing, &used}, tree, err));
    if (used.failed || missing->failed)
        return error_no_memory(err);

    const cJSON *output;
    cJSON_ArrayForEach(output, given)
        if (!texts_have(buffer_bytes(&used), output->string))
            return error_set(err, STATUS_INVALID,
                             "the job does not use an output \"%s\"; write JOB.NAME as in its reference",
                             output->string);
    return STATUS_OK;
}
