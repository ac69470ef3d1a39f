#include "api/rounds/resume_body.h"

#include <stdio.h>

#include "api/rounds/rounds.h"
#include "job/read_member.h"
#include "values/outputs.h"

static const char *const nothing[] = {NULL};

/* NULL: it is absent or refused. */
static const cJSON *first_of_list(const struct fields *fields, const char *key, int most)
{
    const cJSON *list = field_get(fields, key);
    if (list == NULL || (cJSON_IsArray(list) && cJSON_GetArraySize(list) <= most))
        return list != NULL ? list->child : NULL;
    field_refuse(fields, key, "must be a list of at most %d", most);
    return NULL;
}

/* 0: it is refused. */
static uint64_t read_job(const struct fields *fields, const char *key, const cJSON *value, struct round_reader *r)
{
    uint64_t serial = 0;
    if (value == NULL || !cJSON_IsString(value))
        field_refuse(fields, key, "needs the name or id of a job");
    else if (round_find_job(r, value->valuestring, &serial) != STATUS_OK)
        field_refuse(fields, key, "%s", r->err->message);
    return serial;
}

static void read_outputs(const struct fields *mark, uint64_t serial, struct round_reader *r, struct buffer *out)
{
    const cJSON *outputs = field_get(mark, "outputs"), *output;
    struct job_spec spec;
    if (outputs != NULL && !cJSON_IsObject(outputs)) {
        field_refuse(mark, "outputs", "must be an object of names and values");
        return;
    }
    if (state_get_spec(r->view, serial, &spec, r->err) != STATUS_OK)
        return; /* the job is refused already, or the plan reports the same */
    cJSON_ArrayForEach(output, outputs)
        if (outputs_add(spec.rules.outputs, output->string, output->string, output, out, r->err) != STATUS_OK)
            field_refuse(mark, "outputs", "%s", r->err->message);
}

static void read_mark(struct resume_body *body, const cJSON *json, struct round_reader *r, struct field_errors *errors)
{
    static const char *const known[] = {"job", "outputs", NULL};
    const uint32_t index = body->request.mark_count++;
    char prefix[32];
    (void)snprintf(prefix, sizeof prefix, "/mark_done/%u", index);
    const struct fields mark = {json, prefix, errors};
    if (!cJSON_IsObject(json)) {
        field_errors_add(errors, prefix, "must be an object with \"job\"");
        return;
    }
    fields_check_known(&mark, known, nothing);
    const uint64_t serial = read_job(&mark, "job", field_get(&mark, "job"), r);
    buffer_init(&body->outputs[index], RUN_OUTPUTS_BYTES_MAX);
    read_outputs(&mark, serial, r, &body->outputs[index]);
    body->marks[index] = (struct resume_mark){serial, buffer_bytes(&body->outputs[index])};
}

void resume_body_read(struct resume_body *body, const cJSON *json, struct round_reader *r, struct field_errors *errors)
{
    static const char *const known[] = {"from", "mark_done", "comment", NULL};
    const struct fields fields = {json, "", errors};
    body->request = (struct resume_request){.from = body->from, .marks = body->marks};
    fields_check_known(&fields, known, nothing);
    for (const cJSON *job = first_of_list(&fields, "from", RESUME_FROM_MAX); job != NULL; job = job->next)
        body->from[body->request.from_count++] = read_job(&fields, "from", job, r);
    for (const cJSON *mark = first_of_list(&fields, "mark_done", RESUME_MARKS_MAX); mark != NULL; mark = mark->next)
        read_mark(body, mark, r, errors);
    if (strlen(field_string(&fields, "comment", "")) > RESUME_COMMENT_MAX)
        field_refuse(&fields, "comment", "has more than %d bytes", RESUME_COMMENT_MAX);
}

void resume_body_deinit(struct resume_body *body)
{
    for (uint32_t i = 0; i < RESUME_MARKS_MAX; i++)
        buffer_deinit(&body->outputs[i]);
}
