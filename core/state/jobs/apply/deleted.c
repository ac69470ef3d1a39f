/* The name and tags of a deleted job stay for as long as it has runs, so that they remain in their scope. Feature
 * level 3. The `version` of the row counts the job's rows of `executions` once it has no marks. */
#include "state/jobs/selection.h"
#include "state/rounds/apply/rounds_internal.h"

static struct resource_key key_of(uint64_t serial)
{
    char name[JOB_NAME_TEXT_SIZE];
    deleted_job_name(serial, name);
    return resource_key(RESOURCE_DELETED_JOB, name);
}

static void write_label(const char *name, struct bytes tags, struct buffer *out)
{
    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    json_member_string(&w, "name", name);
    if (tags.size > 0) {
        json_key(&w, "tags");
        json_raw(&w, tags.data, tags.size);
    }
    json_object_end(&w);
}

enum status deleted_job_keep(struct apply *a, const struct job_spec *spec)
{
    const struct resource_key key = key_of(spec->serial);
    struct buffer *label = &a->state->scratch;
    struct job_row job;
    struct bytes row;
    enum status status = apply_get(a, STATE_JOBS, KEY_BYTES(spec->id), &row);
    if (status)
        return status == STATUS_NOT_FOUND ? apply_missing(a, STATE_JOBS, KEY_BYTES(spec->id)) : status;
    if (job_row_decode(row, &job, a->err))
        return state_wrap_row(a->err, STATE_JOBS, KEY_BYTES(spec->id));
    buffer_clear(label);
    write_label(spec->name, document_member(job.document, "tags"), label);
    if (label->failed)
        return apply_buffer_failed(a, label, "the name and tags of a deleted job");
    const struct resource_row kept = {
        .version = 1, .created_ms = a->wall_ms, .updated_ms = a->wall_ms, .document = buffer_bytes(label)};
    resource_row_encode(&kept, apply_new_row(a));
    return apply_put_row(a, STATE_RESOURCES, (struct bytes){key.bytes, key.size});
}

/* `count` NULL: one less. */
static enum status set_runs(struct apply *a, uint64_t serial, const uint32_t *count)
{
    const struct resource_key key = key_of(serial);
    const struct bytes at = {key.bytes, key.size};
    struct resource_row kept;
    struct bytes row;
    enum status status = has_rule(a, RULE_NAMES_FOLLOW) ? apply_get(a, STATE_RESOURCES, at, &row) : STATUS_NOT_FOUND;
    if (status)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status; /* it was deleted at an earlier level */
    if (resource_row_decode(row, &kept, a->err))
        return state_wrap_row(a->err, STATE_RESOURCES, at);
    kept.version = count != NULL ? *count : kept.version - 1;
    if (kept.version <= 0)
        return apply_delete(a, STATE_RESOURCES, at);
    resource_row_encode(&kept, apply_new_row(a));
    return apply_put_row(a, STATE_RESOURCES, at);
}

enum status deleted_job_count_runs(struct apply *a, uint64_t serial, uint32_t count)
{
    return set_runs(a, serial, &count);
}

enum status deleted_job_lose_run(struct apply *a, uint64_t serial)
{
    return set_runs(a, serial, NULL);
}
