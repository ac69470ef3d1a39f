#include "model/each/steps.h"

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/base/value_reference.h"
#include "model/each/sets.h"
#include "model/references.h"
#include "state/rows/members.h"
#include "state/values/list.h"

static bool is_one_output(const char *text)
{
    const size_t size = strlen(text);
    struct bytes rest = {text, size};
    struct value_reference reference;
    if (!value_reference_next(&rest, &reference))
        return false;
    return reference.whole.size == size && reference.job.size > 0 && reference.fallback.data == NULL;
}

static void report_reference(void *arg, const char *field, const char *message)
{
    (void)field;
    field_refuse(arg, "each", "%s", message);
}

/* The output counts among the job's uses, like those in its config. */
static bool bind_output(const struct fields *document, cJSON *input, const struct job_defaults *defaults,
                        struct job_document *job)
{
    struct fields reported = *document;
    auto_buffer struct buffer optional = {.limit = JOB_DOCUMENT_MAX};
    const struct referrer referrer = {.defaults = defaults,
                                      .document = input,
                                      .depends = buffer_bytes(&job->depends),
                                      .report = report_reference,
                                      .arg = &reported,
                                      .uses = &job->values.list_output,
                                      .optional_uses = &optional};
    if (!references_bind(&referrer, json_get(input, "each")))
        return false;

    struct job_rules *rules = &job->spec.rules;
    struct buffer *uses = &job->values.uses;
    rules->list_output = texts_of(&job->values.list_output);
    const char *use = texts_next(rules->list_output, NULL);
    if (uses->data == NULL)
        buffer_init(uses, JOB_DOCUMENT_MAX);
    if (use != NULL && !texts_have(texts_of(uses), use))
        texts_add(uses, use);
    rules->value_uses = buffer_bytes(uses);
    return uses->failed == STATUS_OK;
}

bool steps_read(const struct fields *document, cJSON *input, const struct job_defaults *defaults,
                struct job_document *job)
{
    const cJSON *each = field_get(document, "each"), *depends = field_get(document, "depends_on");
    const bool is_step = cJSON_IsString(depends) || (depends != NULL && depends->child != NULL);
    struct job_rules *rules = &job->spec.rules;
    if (rules->gathers && !is_step)
        field_refuse(document, "gather", "needs \"depends_on\" with a job that runs for each item");
    if (each == NULL || !is_step)
        return true;

    rules->fans_out = 1;
    const bool is_output = cJSON_IsString(each) && is_one_output(each->valuestring);
    if (cJSON_IsArray(each) && each->child == NULL)
        field_refuse(document, "each", "has no item, so the job would never run; add one, or remove \"each\"");
    else if (!is_output && !cJSON_IsArray(each))
        field_refuse(document, "each", "must be a list, or one output without a default, such as ${output:JOB.NAME}");
    else if (is_output && rules->depends_count > 0)
        return bind_output(document, input, defaults, job);
    return true;
}

bool steps_read_list(const struct fields *document, const struct params *params, struct job_document *job,
                     struct json_writer *out)
{
    const cJSON *each = field_get(document, "each");
    struct error err = {.code = STATUS_OK};
    buffer_init(&job->values.sets, JOB_DOCUMENT_MAX);

    /* The items of an output are checked in each round, but even an empty list needs a parameter. */
    const cJSON empty = {.type = cJSON_Array};
    const enum status status = list_read_literal(params, cJSON_IsArray(each) ? each : &empty, &job->values.sets, &err);
    if (status == STATUS_INVALID)
        field_refuse(document, "each", "%s", err.message);

    job->spec.rules.list = buffer_bytes(&job->values.sets);
    if (cJSON_IsString(each))
        json_member_string(out, "each", each->valuestring);
    else
        sets_write(job->spec.rules.list, out);
    return status != STATUS_NO_MEMORY;
}
