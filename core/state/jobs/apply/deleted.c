/* The name and tags of a deleted job stay for as long as it has runs, so that they remain in their scope. Feature
 * level 3. The `version` of the row counts the job's rows of `executions` once it has no marks. */
#include "state/jobs/apply/jobs_internal.h"
#include "state/jobs/selection.h"

static struct row_key key_of(uint64_t serial)
{
    char name[JOB_NAME_TEXT_SIZE];
    deleted_job_name(serial, name);
    return *KEY(&resources_table, RESOURCE_DELETED_JOB, name);
}

static void write_label(const struct job_spec *spec, struct bytes tags, struct buffer *out)
{
    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    json_member_string(&w, "name", spec->name);
    if (spec->rules.watched)
        json_member_bool(&w, "watched", true);
    if (tags.size > 0) {
        json_key(&w, "tags");
        json_raw(&w, tags.data, tags.size);
    }
    json_object_end(&w);
}

enum status deleted_job_keep(struct apply *a, const struct job *job)
{
    const struct job_spec *spec = &job->spec;
    const struct row_key key = key_of(spec->serial);
    struct buffer *label = &a->state->scratch;
    struct job_row row;
    enum status status = apply_need(a, KEY(&jobs_table, &spec->id), &row);
    if (status)
        return status;
    buffer_clear(label);
    write_label(spec, document_member(row.document, "tags"), label);
    if (label->failed)
        return apply_buffer_failed(a, label, "the name and tags of a deleted job");
    const struct resource_row kept = {
        .version = 1, .created_ms = a->wall_ms, .updated_ms = a->wall_ms, .document = buffer_bytes(label)};
    return apply_put(a, &key, &kept);
}

/* `count` NULL: one less. */
static enum status set_runs(struct apply *a, uint64_t serial, const uint32_t *count)
{
    const struct row_key key = key_of(serial);
    struct resource_row kept;
    enum status status = has_rule(a, RULE_NAMES_FOLLOW) ? apply_get(a, &key, &kept) : STATUS_NOT_FOUND;
    if (status)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status; /* it was deleted at an earlier level */
    kept.version = count != NULL ? *count : kept.version - 1;
    if (kept.version <= 0)
        return apply_delete(a, &key);
    return apply_put(a, &key, &kept);
}

enum status deleted_job_count_runs(struct apply *a, uint64_t serial, uint32_t count)
{
    return set_runs(a, serial, &count);
}

enum status deleted_job_lose_run(struct apply *a, uint64_t serial)
{
    return set_runs(a, serial, NULL);
}
