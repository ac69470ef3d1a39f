#include "node/api/request/file_rights.h"

#include "state/tables.h"

bool caller_is_jobs_file(const struct caller *caller)
{
    return strcmp(caller->name, JOBS_FILE_CALLER) == 0;
}

/* Once no node has --jobs, its documents are ordinary ones, so that a cluster can outgrow the file. */
static enum status refuse_while_used(struct state_view *view, const char *refusal, struct error *err)
{
    struct node_row node;
    struct rows rows = rows_of(view, KEY(&nodes_table), err);
    bool is_used = false;
    while (!is_used && rows_next(&rows, &node))
        is_used = jobs_file_is_on(&node);
    TRY(rows_end(&rows, STATUS_OK));
    return is_used ? error_set(err, STATUS_CONFLICT, "%s", refusal) : STATUS_OK;
}

enum status file_rights_check(struct state_view *view, const struct caller *caller, unsigned kind, const char *name,
                              struct error *err)
{
    if (caller_is_jobs_file(caller))
        return STATUS_OK;

    struct source_row row;
    TRY(row_get_or_zeros(view, KEY(&sources_table, kind, name), &row, err));
    if (strcmp(row.source, JOBS_FILE_SOURCE) != 0)
        return STATUS_OK;
    return refuse_while_used(view, "it comes from a file or a container's labels (chronos --jobs); change it there",
                             err);
}

enum status file_rights_check_job(const struct state *state, const struct caller *caller, const char *name,
                                  struct bytes document, struct error *err)
{
    const bool takes_tag = document.size > 0 && !caller_is_jobs_file(caller) && jobs_file_has_placed(document);
    if (name == NULL && !takes_tag)
        return STATUS_OK;

    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    TRY(state_view_begin(state, &view, err));
    if (name != NULL)
        TRY(file_rights_check(&view, caller, MANAGED_JOB, name, err));
    if (!takes_tag)
        return STATUS_OK;
    return refuse_while_used(&view, "placement: only the jobs of chronos --jobs may have the tag " JOBS_FILE_TAG_KEY,
                             err);
}
