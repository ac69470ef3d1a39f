/* SANDBOX_LEAVE and SANDBOX_ALLOW change the rules of a job. They make no version, because its document stays. */
#include <string.h>

#include "lib/base/cleanup.h"
#include "state/consent/consent.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/jobs/selection.h"
#include "state/rows/members.h"

/* NOT_FOUND: the job is deleted. */
static enum status load_job(struct apply *a, const struct id *id, struct job_spec *ret)
{
    struct job_row row;
    TRY(apply_get(a, KEY(&jobs_table, id), &row));
    char user[JOB_USER_SIZE];
    config_read_user("shell", document_member(row.document, "config"), user);

    TRY(load_spec(a, row.serial, ret));
    if (job_is_command_on_nodes(ret) && ret->rules.program == 0) /* a job of an older level lacks this rule */
        memcpy(ret->rules.user, user, sizeof user);
    return STATUS_OK;
}

static enum status save_job(struct apply *a, const struct job_spec *spec)
{
    struct job_marks marks;
    TRY(need_marks(a, spec->serial, &marks));
    marks.flags = marks_flags_of(&spec->rules, marks.flags);

    TRY(save_spec(a, spec));
    TRY(store_marks(a, spec->serial, &marks));
    return publish_job(a, spec, &marks);
}

/* Each node has its own runs of such a job, so a consent on one machine must not stop them on the others. */
static enum status list_sandboxed(struct apply *a, const struct job_spec *spec, const char *leaving, struct buffer *out)
{
    struct rows rows = apply_rows(a, KEY(&nodes_table));
    while (rows_next_key(&rows)) {
        const char *node = key_text(&rows.key, 0);
        if (strcmp(node, leaving) != 0 && !job_must_leave_sandbox(spec, node))
            texts_add(out, node);
    }
    TRY(rows_end(&rows, STATUS_OK));

    if (out->failed)
        return apply_buffer_failed(a, out, "a list of nodes");
    return STATUS_OK;
}

static enum status leave_sandbox(struct apply *a, const struct id *job, const char *node)
{
    struct job_spec spec;
    TRY(load_job(a, job, &spec));
    if (job_must_leave_sandbox(&spec, node))
        return STATUS_OK;

    auto_buffer struct buffer others = {.limit = ENTRY_SIZE_MAX};
    if (spec.placement == PLACEMENT_ALL)
        TRY(list_sandboxed(a, &spec, node, &others));
    spec.rules.has_left_sandbox = 1;
    spec.rules.sandboxed_on = buffer_bytes(&others);
    return save_job(a, &spec);
}

enum status apply_sandbox_leave(struct apply *a)
{
    char node[NODE_TEXT_SIZE];
    take_string(&a->body, node, sizeof node);
    const struct bytes jobs = take_blob(&a->body);
    if (!reader_done(&a->body) || jobs.size % ID_SIZE != 0)
        return apply_malformed(a);

    for (struct reader ids = reader_of(jobs.data, jobs.size); ids.at < ids.end;) {
        const struct id job = take_id(&ids);
        TRY(or_absent(leave_sandbox(a, &job, node)));
    }
    return STATUS_OK;
}

enum status apply_sandbox_allow(struct apply *a)
{
    const struct id job = take_id(&a->body);
    if (!reader_done(&a->body))
        return apply_malformed(a);

    struct job_spec spec;
    const enum status status = load_job(a, &job, &spec);
    if (status == STATUS_NOT_FOUND)
        return apply_refuse(a, status);
    TRY(status);

    spec.rules.has_left_sandbox = 0;
    spec.rules.sandboxed_on = NO_BYTES;
    return save_job(a, &spec);
}
