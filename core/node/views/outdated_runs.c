#include "node/views/outdated_runs.h"

#include <stdio.h>
#include <string.h>

#include "state/jobs/selection.h"
#include "state/rows/members.h"
#include "state/runs/waiting_retry.h"
#include "state/tables.h"

enum { RUNS_NAMED_MAX = 3, RUNS_READ_MAX = 1000, FIELDS_SIZE = 96 };

struct search {
    struct state_view *view;
    struct bytes document;
    struct warnings *warnings;
    struct error *err;
    uint32_t count;
    uint32_t version;         /* that `fields` is about; 0: none */
    char fields[FIELDS_SIZE]; /* those that differ, as "config, timeout" */
};

/* Other runs follow the edit (state/runs/apply/unstarted.c). */
static bool keeps_version(const struct open_run *run)
{
    const bool is_with_node = run->phase == PHASE_ASSIGNED && !run->extras.on_hosts;
    const bool has_begun = run->started_ms != 0 || run->history_count > 0 || is_with_node;
    return has_begun || run->extras.approval.state != APPROVAL_NONE || run_has_own_version(run);
}

static enum status compare_version(struct search *s, const struct open_run *run)
{
    static const char *const kept[] = {"executor", "config", "timeout", "placement", "locks", "params", "retry_policy"};
    struct job_row old;
    TRY(state_get_job(s->view, &run->job, &old, s->err));
    if (old.version != run->job_version)
        TRY(row_get(s->view, KEY(&versions_table, run->serial, run->job_version), &old, s->err));

    s->version = run->job_version;
    s->fields[0] = '\0';
    for (size_t i = 0; i < sizeof kept / sizeof *kept; i++) {
        const bool follows_edit = strcmp(kept[i], "retry_policy") == 0 && !run->extras.on_hosts;
        if (follows_edit || texts_equal(document_member(old.document, kept[i]), document_member(s->document, kept[i])))
            continue;

        const size_t size = strlen(s->fields);
        (void)snprintf(s->fields + size, sizeof s->fields - size, "%s%s", size > 0 ? ", " : "", kept[i]);
    }
    return STATUS_OK;
}

/* The warnings are advice, so that a deployment does not fail only because a run is open. */
static enum status check_run(struct search *s, const struct id *execution)
{
    struct open_run run;
    TRY(state_get_open(s->view, execution, &run, s->err));
    if (!keeps_version(&run) || run.cancel != REASON_NONE)
        return STATUS_OK;

    if (run.job_version != s->version)
        TRY(compare_version(s, &run));
    if (s->fields[0] == '\0')
        return STATUS_OK;
    if (++s->count > RUNS_NAMED_MAX)
        return STATUS_OK;

    enum waiting_retry retry = WAITING_RETRY_NONE;
    TRY(waiting_retry_judge(s->view, execution, &retry, s->err));
    const char *way_out = retry == WAITING_RETRY_STARTS
                              ? "`chronosctl retry` starts its next attempt now, with the new settings"
                              : "to use the new settings now, cancel it and trigger the job";

    char id[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, execution, id);
    const struct warning warning = {.code = "run_keeps_settings", .subject = {"run", id}, .is_advice = true};
    warnings_put(s->warnings, &warning, "the open run %s keeps its old settings (%s); %s", id, s->fields, way_out);
    return STATUS_OK;
}

enum status outdated_runs_warn(struct state_view *view, uint64_t serial, struct bytes document,
                               struct warnings *warnings, struct error *err)
{
    struct search search = {.view = view, .document = document, .warnings = warnings, .err = err};
    struct rows rows = rows_of(view, KEY(&open_by_job_table, serial), err);
    enum status status = STATUS_OK;
    for (uint32_t i = 0; i < RUNS_READ_MAX && !status && rows_next_key(&rows); i++) {
        const struct id execution = key_id(&rows.key, 1);
        status = or_absent(check_run(&search, &execution));
    }
    TRY(rows_end(&rows, status));

    if (search.count > RUNS_NAMED_MAX)
        warnings_put(warnings, &(struct warning){.code = "more_runs_keep_settings", .is_advice = true},
                     "at least %u open runs keep their old settings; `chronosctl run list` shows them", search.count);
    return STATUS_OK;
}
