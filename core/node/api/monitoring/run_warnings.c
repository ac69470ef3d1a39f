/* Writes the field `run_warnings`. */
#include "node/api/monitoring/run_warnings.h"

#include "lib/base/cleanup.h"
#include "lib/base/json.h"
#include "model/scope.h"
#include "node/views/private_params.h"
#include "state/problems/problems.h"
#include "state/warnings/warnings.h"

enum { JOBS_LISTED_MAX = 100, JOBS_READ_MAX = 10000 };

struct listing {
    struct state_view *view;
    const struct scope *scope;
    struct buffer *out;
    struct error *err;
    int count;
};

/* NOT_FOUND: the run is still open on other hosts, or retention has deleted it. */
static enum status describe_values(const struct listing *listing, uint64_t job, const struct id *execution,
                                   char ret[PROBLEM_VALUES_SIZE])
{
    struct execution_row run;
    TRY(state_get_execution(listing->view, execution, &run, listing->err));
    visible_params_describe((struct param_reader){listing->view, listing->scope, job}, run.params, ret,
                            PROBLEM_VALUES_SIZE);
    return STATUS_OK;
}

/* `others`: the warnings of the job that the list leaves out. */
static enum status list_warning(struct listing *listing, uint64_t job, struct run_warning *warning, uint32_t others)
{
    char about[PROBLEM_VALUES_SIZE] = "";
    struct job_spec spec;
    TRY(or_absent(describe_values(listing, job, &warning->execution, about)));
    TRY(state_get_spec(listing->view, job, &spec, listing->err));
    private_params_cut_text((struct param_reader){listing->view, listing->scope, job}, warning->text);

    char id[ID_TEXT_SIZE];
    buffer_append_string(listing->out, listing->count++ == 0 ? ",\"run_warnings\":[" : ",");
    struct json_writer w = json_writer_on(listing->out);
    json_object_begin(&w);
    id_format(JOB_ID_PREFIX, &spec.id, id);
    json_member_string(&w, "job_id", id);
    json_member_string(&w, "job_name", spec.name);
    id_format(EXECUTION_ID_PREFIX, &warning->execution, id);
    json_member_string(&w, "execution_id", id);
    json_member_string(&w, warning->is_on_host ? "host" : "node_id", warning->place);
    if (about[0] != '\0')
        json_member_string(&w, "about", about);

    json_member_time(&w, "since", warning->since_ms);
    json_member_time(&w, "completed_at", warning->completed_ms);
    json_member_string(&w, "warning", warning->text);
    json_member_string(&w, "warning_kind", warning_kind_name(warning_id_kind(warning->id)));
    json_member_string(&w, "warning_id", warning->id);
    if (others > 0)
        json_member_int(&w, "others", others);
    json_object_end(&w);
    return STATUS_OK;
}

static enum status end_listing(const struct listing *listing, enum status status)
{
    if (listing->count > 0)
        buffer_append_char(listing->out, ']');
    return or_absent(status);
}

/* Moves *job to the next job with a warning. NOT_FOUND: no further job has a warning. */
static enum status find_next_job(const struct listing *listing, uint64_t *job)
{
    struct rows rows =
        rows_from(listing->view, KEY(&run_warnings_table), KEY(&run_warnings_table, *job + 1), listing->err);
    TRY(rows_first_key(&rows));
    *job = key_number(&rows.key, 0);
    return STATUS_OK;
}

static enum status list_job(struct listing *listing, uint64_t job)
{
    struct run_warning warning;
    uint32_t count = 0;
    TRY(run_warning_find(listing->view, job, &warning, &count, listing->err));
    return list_warning(listing, job, &warning, count - 1);
}

enum status run_warnings_append(struct state_view *view, const struct scope *scope, struct buffer *out,
                                struct error *err)
{
    struct listing listing = {.view = view, .scope = scope, .out = out, .err = err};
    uint64_t job = 0;
    for (int read = 0; read < JOBS_READ_MAX && listing.count < JOBS_LISTED_MAX; read++) {
        const enum status status = find_next_job(&listing, &job);
        if (status != STATUS_OK)
            return end_listing(&listing, status);
        if (scope_has_job(view, job, scope))
            TRY(or_absent(list_job(&listing, job)));
    }
    return end_listing(&listing, STATUS_OK);
}

enum status run_warnings_append_of_job(struct state_view *view, const struct scope *scope, uint64_t job,
                                       struct buffer *out, struct error *err)
{
    struct listing listing = {.view = view, .scope = scope, .out = out, .err = err};
    struct run_warning warning;
    enum status status = run_warning_find(view, job, &warning, NULL, err);
    if (status != STATUS_OK)
        return or_absent(status);

    struct rows rows = rows_of(view, KEY(&run_warnings_table, job), err);
    while (status == STATUS_OK && rows_next(&rows, &warning))
        status = list_warning(&listing, job, &warning, 0);
    return end_listing(&listing, rows_end(&rows, status));
}
