/* Checks the shape that one edit would give its pipeline; see fan_outs.h. */
#include "node/job/fan_outs.h"

#include "lib/base/cleanup.h"
#include "model/dependencies.h"
#include "state/draft.h"
#include "state/rounds/awaited.h"
#include "state/rows/members.h"

#define NEW_SERIAL (UINT64_C(1) << 40) /* above all real ones */

static enum status link_parents(struct draft *draft, struct state_view *view, struct link_tables tables,
                                uint64_t serial, struct bytes depends, bool adds, struct error *err)
{
    for (size_t at = 0; at < depends.size; at += DEPENDS_ITEM_SIZE) {
        const uint8_t *item = (const uint8_t *)depends.data + at;
        struct job_row parent;
        struct id id;
        memcpy(id.bytes, item, sizeof id.bytes);
        TRY(state_get_job(view, &id, &parent, err));

        if (adds) {
            const struct link_row link = {.on = item[sizeof id.bytes]};
            draft_put(draft, KEY(tables.up, serial, parent.serial), &link);
            draft_put(draft, KEY(tables.down, parent.serial, serial), &link);
        } else {
            draft_drop(draft, KEY(tables.up, serial, parent.serial));
            draft_drop(draft, KEY(tables.down, parent.serial, serial));
        }
    }
    return STATUS_OK;
}

/* Writes the job into the draft. `view` is one of the real state. */
static enum status draft_edit(struct draft *draft, struct state_view *view, const struct id *id,
                              const struct job_document *job, uint64_t *ret_serial, struct error *err)
{
    struct job_row row = {.serial = NEW_SERIAL};
    TRY(or_absent(state_get_job(view, id, &row, err)));
    row = (struct job_row){.serial = row.serial, .version = 1, .document = buffer_bytes(&job->text)};
    *ret_serial = row.serial;

    auto_buffer struct buffer depends = {.limit = DEPENDS_BYTES_MAX};
    TRY(depends_load(view, row.serial, &depends, err));

    struct job_spec stored = {.serial = 0};
    TRY(or_absent(state_get_spec(view, row.serial, &stored, err)));
    const struct link_tables old = link_tables_of(&stored.rules), new = link_tables_of(&job->spec.rules);
    if (old.up != new.up || !texts_equal(buffer_bytes(&depends), job_document_links(job))) {
        TRY(link_parents(draft, view, old, row.serial, buffer_bytes(&depends), false, err));
        TRY(link_parents(draft, view, new, row.serial, job_document_links(job), true, err));
    }

    struct job_spec spec = job->spec;
    spec.id = *id;
    spec.serial = row.serial;
    spec.version = row.version;
    draft_put(draft, KEY(&jobs_table, id), &row);
    draft_put(draft, KEY(&sched_table, row.serial), &spec);
    return draft_has_failed(draft) ? error_no_memory(err) : STATUS_OK;
}

static enum status check_draft(struct draft *draft, const struct job_defaults *defaults, const struct job_document *job,
                               struct error *err)
{
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    uint64_t serial = 0;
    TRY(state_view_begin(defaults->state, &view, err));
    TRY(draft_edit(draft, &view, defaults->job, job, &serial, err));

    __attribute__((cleanup(fan_out_check_deinit))) struct fan_out_check check;
    view.state = draft_over(draft, defaults->state);
    fan_out_check_init(&check, &view, defaults->scope, err);
    const enum status status = fan_out_check_job(&check, serial);
    view.state = defaults->state;

    if (status == STATUS_INVALID && check.refused != serial)
        err->field[0] = '\0'; /* The field is one of another job. */
    return status;
}

enum status fan_out_check_edit(const struct job_defaults *defaults, const struct job_document *job, struct error *err)
{
    struct draft *draft = draft_new();
    const enum status status = draft != NULL ? check_draft(draft, defaults, job, err) : error_no_memory(err);
    draft_free(draft);
    return status;
}
