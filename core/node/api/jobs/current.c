#include "node/api/jobs/current.h"

#include "node/api/jobs/jobs.h"
#include "model/dependencies.h"

static enum status read_document(const struct job_row *row, cJSON **ret, struct error *err)
{
    enum status status = json_parse(row->document.data, row->document.size, ret, err);
    return status == STATUS_OK ? status : error_wrap(err, "the stored job");
}

static enum status read_spec(struct job_current *present, struct error *err)
{
    enum status status = state_get_spec(&present->view, present->row.serial, &present->spec, err);
    if (status != STATUS_OK || present->spec.rules.depends_count + present->spec.rules.awaited_count == 0)
        return status;
    return depends_load(&present->view, present->row.serial, &present->depends, err);
}

enum status job_current_read(const struct state *state, struct bytes reference, struct job_current *ret,
                             struct error *err)
{
    *ret = (struct job_current){.document = NULL};
    buffer_init(&ret->depends, DEPENDS_BYTES_MAX);
    enum status status = state_view_begin(state, &ret->view, err);
    if (status != STATUS_OK)
        return status;
    status = job_lookup(&ret->view, reference, &ret->id, err);
    if (status == STATUS_OK)
        status = state_get_job(&ret->view, &ret->id, &ret->row, err);
    if (status == STATUS_OK)
        status = read_document(&ret->row, &ret->document, err);
    if (status == STATUS_OK)
        status = read_spec(ret, err);
    if (status != STATUS_OK)
        job_current_deinit(ret);
    return status;
}

void job_current_deinit(struct job_current *present)
{
    cJSON_Delete(present->document);
    buffer_deinit(&present->depends);
    state_view_end(&present->view);
}
