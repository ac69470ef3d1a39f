/* NODE_PROGRAMS stores the programs of a node, and gives their kind to the stored jobs. That makes no new version,
 * because the documents stay. */
#include "state/homes/programs.h"

#include <string.h>

#include "state/homes/apply/homes_internal.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/rows/members.h"

enum status program_follow_edit(struct apply *a, struct job_spec *spec)
{
    const bool is_common = strcmp(spec->executor, "shell") == 0 || strcmp(spec->executor, "http") == 0;
    if (is_common || !has_rule(a, RULE_PROGRAMS)) {
        spec->rules.program = PROGRAM_NONE;
        return STATUS_OK;
    }

    /* The node that has checked the job may not have announced its programs yet. Then its word counts. */
    enum program_kind kind = PROGRAM_NONE;
    TRY(state_get_program_kind(&a->view, spec->executor, &kind, a->err));
    if (kind != PROGRAM_NONE)
        spec->rules.program = kind;
    return STATUS_OK;
}

/* A job that gets a home in this way gets the node of its newest success. */
static enum status set_kind(struct apply *a, uint64_t job, enum program_kind kind)
{
    struct job_marks marks;
    struct job_spec spec;
    TRY(need_marks(a, job, &marks));
    TRY(load_spec(a, job, &spec));

    const bool had_home = job_keeps_home(&spec);
    spec.rules.program = kind;
    const bool gets_home = !had_home && job_keeps_home(&spec);

    TRY(publish_job(a, &spec, &marks));
    TRY(save_spec(a, &spec));
    return gets_home ? home_settle_at_success(a, job) : STATUS_OK;
}

/* One entry reads all jobs, so that no run can come in between. That happens only if a node's programs change. */
static enum status update_jobs(struct apply *a, struct bytes programs)
{
    struct rows rows = apply_rows(a, KEY(&sched_table));
    struct job_spec spec;
    enum status status = STATUS_OK;
    while (status == STATUS_OK && rows_next_borrowed(&rows, &spec)) {
        if (node_programs_find(programs, spec.executor) == PROGRAM_NONE)
            continue;

        enum program_kind kind = PROGRAM_NONE;
        status = state_get_program_kind(&a->view, spec.executor, &kind, a->err);
        if (status == STATUS_OK && kind != spec.rules.program)
            status = set_kind(a, key_number(&rows.key, 0), kind);
    }
    return rows_end(&rows, status);
}

static enum status drop_if_gone(struct apply *a, const struct row_key *key)
{
    bool is_known = false;
    TRY(apply_exists(a, KEY(&nodes_table, key_text(key, 0)), &is_known));
    return is_known ? STATUS_OK : apply_drop(a, KEY(&node_programs_table, key_text(key, 0)));
}

static enum status drop_rows_of_former_nodes(struct apply *a)
{
    struct rows rows = apply_rows(a, KEY(&node_programs_table));
    enum status status = STATUS_OK;
    while (status == STATUS_OK && rows_next_key(&rows))
        status = drop_if_gone(a, &rows.key);
    return rows_end(&rows, status);
}

enum status apply_node_programs(struct apply *a)
{
    char node[NODE_TEXT_SIZE];
    take_string(&a->body, node, sizeof node);
    const struct node_programs row = {.list = take_blob(&a->body)};
    const bool has_end = row.list.size == 0 || ((const char *)row.list.data)[row.list.size - 1] == '\0';
    if (!reader_done(&a->body) || node[0] == '\0' || !has_end)
        return apply_malformed(a);
    if (row.list.size > NODE_PROGRAMS_SIZE_MAX)
        return apply_refuse(a, STATUS_TOO_LARGE);

    const enum status status = apply_find(a, KEY(&nodes_table, node));
    if (status == STATUS_NOT_FOUND)
        return apply_refuse(a, status);
    TRY(status);

    TRY(drop_rows_of_former_nodes(a));
    if (row.list.size == 0)
        return apply_drop(a, KEY(&node_programs_table, node));

    TRY(apply_put(a, KEY(&node_programs_table, node), &row));
    return update_jobs(a, row.list);
}
