#include "node/api/rounds/resume_body.h"

#include <stdio.h>

#include "node/api/rounds/rounds.h"
#include "model/read_member.h"
#include "model/scope.h"
#include "state/rounds/late_success.h"
#include "state/values/outputs.h"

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
    const struct fields mark = {.object = json, .prefix = prefix, .errors = errors};
    if (!cJSON_IsObject(json)) {
        field_errors_add(errors, prefix, "must be an object with \"job\"");
        return;
    }
    fields_check_known(&mark, known, nothing);
    const uint64_t serial = read_job(&mark, "job", field_get(&mark, "job"), r);
    buffer_init(&body->outputs[index], RUN_OUTPUTS_BYTES_MAX);
    read_outputs(&mark, serial, r, &body->outputs[index]);
    body->marks[index] = (struct resume_mark){.serial = serial, .outputs = buffer_bytes(&body->outputs[index])};
}

/* The entry of a step that keeps its result. It begins with the outputs that the round has. */
static enum status find_kept(struct resume_body *body, uint64_t serial, struct round_reader *r, uint32_t *ret)
{
    struct bytes known;
    for (*ret = 0; *ret < body->request.mark_count; ++*ret)
        if (body->marks[*ret].serial == serial && body->marks[*ret].is_kept)
            return STATUS_OK;
    if (*ret == RESUME_MARKS_MAX)
        return error_set(r->err, STATUS_INVALID, "a resume takes marks and outputs for %d jobs", RESUME_MARKS_MAX);
    const enum status status = state_get_outputs(r->view, &r->round.id, serial, &known, r->err);
    if (status != STATUS_OK)
        return status;
    body->marks[body->request.mark_count++] = (struct resume_mark){.serial = serial, .is_kept = true};
    buffer_init(&body->outputs[*ret], RUN_OUTPUTS_BYTES_MAX);
    buffer_append(&body->outputs[*ret], known.data, known.size);
    return STATUS_OK;
}

static enum status read_given(struct resume_body *body, const cJSON *output, struct round_reader *r)
{
    const char *dot = strrchr(output->string, '.');
    char job[JOB_NAME_TEXT_SIZE];
    struct job_spec spec;
    struct value known;
    uint64_t serial = 0;
    uint32_t index = 0;
    if (dot == NULL || (size_t)(dot - output->string) >= sizeof job)
        return error_set(r->err, STATUS_INVALID, "write JOB.NAME");
    (void)snprintf(job, sizeof job, "%.*s", (int)(dot - output->string), output->string);
    enum status status = round_find_job(r, job, &serial);
    if (status != STATUS_OK || (status = find_kept(body, serial, r, &index)) != STATUS_OK ||
        (status = state_get_spec(r->view, serial, &spec, r->err)) != STATUS_OK)
        return status;
    struct buffer *list = &body->outputs[index];
    if (values_find(buffer_bytes(list), dot + 1, &known))
        return error_set(r->err, STATUS_INVALID, "the round already has the output %s.%s", spec.name, known.name);
    status = outputs_add(spec.rules.outputs, dot + 1, dot + 1, output, list, r->err);
    body->marks[index].outputs = buffer_bytes(list);
    return status;
}

void resume_body_read(struct resume_body *body, const cJSON *json, struct round_reader *r, struct field_errors *errors)
{
    const struct fields fields = {.object = json, .prefix = "", .errors = errors};
    body->request = (struct resume_request){.from = body->from, .marks = body->marks};
    for (const cJSON *job = first_of_list(&fields, "from", RESUME_FROM_MAX); job != NULL; job = job->next)
        body->from[body->request.from_count++] = read_job(&fields, "from", job, r);
    body->request.all_items = field_bool(&fields, "all_items", false);
    if (body->request.all_items && body->request.from_count == 0)
        field_refuse(&fields, "all_items", "needs \"from\", with the step that all items repeat");
    for (const cJSON *mark = first_of_list(&fields, "mark_done", RESUME_MARKS_MAX); mark != NULL; mark = mark->next)
        read_mark(body, mark, r, errors);
    const cJSON *outputs = field_get(&fields, "outputs");
    if (outputs != NULL && !cJSON_IsObject(outputs))
        field_refuse(&fields, "outputs", "must be an object: {\"JOB.NAME\": VALUE}");
    for (const cJSON *at = cJSON_IsObject(outputs) ? outputs->child : NULL; at != NULL && errors->count == 0;
         at = at->next)
        if (read_given(body, at, r) != STATUS_OK)
            field_refuse(&fields, "outputs", "%s", r->err->message);
    if (strlen(field_string(&fields, "comment", "")) > RESUME_COMMENT_MAX)
        field_refuse(&fields, "comment", "has more than %d bytes", RESUME_COMMENT_MAX);
}

/* Outputs of the request replace those of the run. */
static enum status mark_late_success(struct resume_body *body, uint64_t serial, const struct step_row *step,
                                     struct round_reader *r)
{
    TRY(state_find_late_success_of_step(r->view, serial, step, NULL, r->err));

    uint32_t index = 0;
    while (index < body->request.mark_count && body->marks[index].serial != serial)
        index++;
    if (index == RESUME_MARKS_MAX)
        return error_set(
            r->err, STATUS_TOO_MANY,
            "more than %d steps have succeeded after their loss or are marked as done; name a step to resume from",
            RESUME_MARKS_MAX);
    struct buffer *list = &body->outputs[index];
    if (index == body->request.mark_count) {
        body->request.mark_count++;
        buffer_init(list, RUN_OUTPUTS_BYTES_MAX);
    }

    TRY(state_find_late_success_of_step(r->view, serial, step, list, r->err));
    body->marks[index] = (struct resume_mark){.serial = serial, .outputs = buffer_bytes(list)};
    return STATUS_OK;
}

enum status resume_body_mark_late_successes(struct resume_body *body, struct round_reader *r)
{
    if (body->request.from_count > 0)
        return STATUS_OK;

    for (uint64_t serial = 0;;) {
        struct step_row step;
        const enum status status = state_next_step(r->view, &r->round, serial, &serial, &step, r->err);
        if (status != STATUS_OK)
            return or_absent(status);

        if (scope_has_job(r->view, serial, r->scope))
            TRY(or_absent(mark_late_success(body, serial, &step, r)));
    }
}

void resume_body_deinit(struct resume_body *body)
{
    for (uint32_t i = 0; i < RESUME_MARKS_MAX; i++)
        buffer_deinit(&body->outputs[i]);
}
