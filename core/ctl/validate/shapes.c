/* Checks the fan-outs in job files; see shapes.h. A job's serial is its position in the manifest, from 1. */
#include "ctl/validate/shapes.h"

#include <stdlib.h>

#include "lib/base/cleanup.h"
#include "lib/base/codec.h"
#include "lib/base/jobs/job_file.h"
#include "lib/base/json_get.h"
#include "model/each/shapes.h"
#include "state/rounds/awaited.h"
#include "state/rows/members.h"

/* Returns 0 if no file has the job. */
static uint64_t find_serial(const struct manifest *manifest, const char *name, size_t size)
{
    const struct manifest_item *item = map_get(&manifest->names[KIND_JOB], name, size);
    return item != NULL ? (uint64_t)(item - manifest->items) + 1 : 0;
}

static uint64_t find_parent(const struct manifest *manifest, const cJSON *reference)
{
    const char *name = job_file_reference_name(reference);
    return name != NULL ? find_serial(manifest, name, strlen(name)) : 0;
}

static struct id id_of(uint64_t serial)
{
    struct id id = {{0}};
    store_le64(id.bytes, serial);
    return id;
}

static bool has_job(struct draft *jobs, uint64_t serial)
{
    __attribute__((cleanup(state_view_end))) struct state_view view = draft_view_alone(jobs);
    struct error ignored; /* a draft has no damaged rows */
    return row_find(&view, KEY(&sched_table, serial), &ignored) == STATUS_OK;
}

/* Writes the output that has the list with the id of its job, as a node stores it. */
static void bind_list(const struct manifest *manifest, struct bytes list_output, struct buffer *ret)
{
    const char *use = texts_next(list_output, NULL);
    const char *dot = use != NULL ? strrchr(use, '.') : NULL;
    if (dot == NULL)
        return;

    char text[ID_TEXT_SIZE];
    const struct id source = id_of(find_serial(manifest, use, (size_t)(dot - use)));
    auto_buffer struct buffer bound = {.limit = JOB_DOCUMENT_MAX};
    id_format(JOB_ID_PREFIX, &source, text);
    buffer_appendf(&bound, "%s%s", text, dot);
    if (bound.failed == STATUS_OK)
        texts_add(ret, bound.data);
}

/* Links the job to its parents. False: a parent is not among the jobs, so nothing was added. */
static bool add_links(struct draft *jobs, const struct manifest *manifest, uint64_t serial, const cJSON *parents,
                      struct link_tables tables)
{
    const cJSON *reference = NULL;
    JOB_FILE_EACH_REFERENCE(reference, parents)
        if (!has_job(jobs, find_parent(manifest, reference)))
            return false;

    JOB_FILE_EACH_REFERENCE(reference, parents) {
        const uint64_t parent = find_parent(manifest, reference);
        const bool handles_failure = json_has_string(reference, "on", "failed"); /* No rule needs the other words. */
        const struct link_row link = {.on = handles_failure ? LINK_ON_FAILED : LINK_ON_SUCCESS};
        draft_put(jobs, KEY(tables.up, serial, parent), &link);
        draft_put(jobs, KEY(tables.down, parent, serial), &link);
    }
    return true;
}

void shapes_add(struct draft *jobs, const struct manifest *manifest, const struct manifest_item *item,
                const struct job_document *job)
{
    const uint64_t serial = (uint64_t)(item - manifest->items) + 1;
    const cJSON *parents = json_get_given(item->json, "depends_on");
    if (parents != NULL && !add_links(jobs, manifest, serial, parents, link_tables_of(&job->spec.rules)))
        return;

    auto_buffer struct buffer list_output = {.limit = JOB_DOCUMENT_MAX};
    struct job_spec spec = job->spec;
    bind_list(manifest, spec.rules.list_output, &list_output);
    spec.rules.list_output = texts_of(&list_output);
    spec.id = id_of(serial);
    spec.serial = serial;
    spec.version = 1;

    const struct job_row row = {.serial = serial, .version = 1, .document = buffer_bytes(&job->text)};
    draft_put(jobs, KEY(&jobs_table, &spec.id), &row);
    draft_put(jobs, KEY(&sched_table, serial), &spec);
}

enum status shapes_check(struct draft *jobs, const struct manifest *manifest, struct findings *findings,
                         struct error *err)
{
    auto_free bool *is_reported = calloc(manifest->count + 1, sizeof *is_reported);
    if (is_reported == NULL || draft_has_failed(jobs))
        return error_no_memory(err);

    __attribute__((cleanup(state_view_end))) struct state_view view = draft_view_alone(jobs);
    __attribute__((cleanup(fan_out_check_deinit))) struct fan_out_check check;
    struct error refusal = {.code = STATUS_OK};
    fan_out_check_init(&check, &view, NULL, &refusal);
    for (uint64_t serial = 1; serial <= manifest->count; serial++) {
        const enum status status = has_job(jobs, serial) ? fan_out_check_job(&check, serial) : STATUS_OK;
        if (status == STATUS_OK)
            continue;
        if (status != STATUS_INVALID)
            return error_set(err, status, "%s", refusal.message);

        const uint64_t refused = check.refused != 0 ? check.refused : serial;
        if (is_reported[refused])
            continue;

        const struct manifest_item *item = &manifest->items[refused - 1];
        is_reported[refused] = true;
        findings_add(findings, FINDING_ERROR, item, manifest_line_of(item, NULL, refusal.field),
                     &(struct warning){.code = "invalid_value", .field = refusal.field}, refusal.message);
    }
    return STATUS_OK;
}
