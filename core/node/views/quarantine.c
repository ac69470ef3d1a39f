#include "node/views/quarantine.h"

#include "state/rows/members.h"
#include "state/tables.h"

enum { DETAIL_MAX = 4096 };

static const char *text_or_null(struct bytes text)
{
    return text.size > 0 ? text.data : NULL;
}

static void write_row(struct json_writer *w, const struct strike_row *row)
{
    struct buffer detail;
    buffer_init(&detail, DETAIL_MAX);
    strike_row_describe(row, &detail);
    json_object_begin(w);
    json_member_time(w, "since", row->at_ms);
    json_member_string(w, "executor", text_or_null(row->executor));
    json_member_string(w, "version", text_or_null(row->version));
    json_member_string(w, "function", text_or_null(row->function));
    json_key(w, "nodes");
    json_array_begin(w);
    for (const char *node = NULL; (node = texts_next(row->nodes, node)) != NULL;)
        json_string(w, node);
    json_array_end(w);
    json_member_string(w, "detail", detail.size > 0 ? detail.data : "");
    json_object_end(w);
    buffer_deinit(&detail);
}

enum status quarantine_write(struct json_writer *w, struct state_view *view, uint64_t serial, struct error *err)
{
    const struct row_key *key = KEY(&job_strikes_table, serial);
    struct strike_row row;
    enum status status = state_get_strikes(view, key, &row, err);
    if (status == STATUS_OK)
        write_row(w, &row);
    else
        json_null(w);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

int64_t quarantine_since(struct state_view *view, uint64_t serial)
{
    const struct row_key *key = KEY(&job_strikes_table, serial);
    struct strike_row row;
    struct error ignored; /* quarantine_write reports it */
    return state_get_strikes(view, key, &row, &ignored) == STATUS_OK ? row.at_ms : 0;
}

void quarantine_explain_job(struct state_view *view, uint64_t serial, struct buffer *out)
{
    const struct row_key *key = KEY(&job_strikes_table, serial);
    struct strike_row row;
    struct error ignored;
    if (state_get_strikes(view, key, &row, &ignored) != STATUS_OK || !strike_row_quarantines(&row))
        return; /* somebody has enabled it since */
    buffer_append_string(out, " The reason: ");
    strike_row_describe(&row, out);
    buffer_append_string(out, ". Enable the job to try again.");
}

void quarantine_explain_executor(struct state_view *view, const char *executor, struct buffer *out)
{
    char version[STRIKE_VERSION_SIZE];
    struct error ignored;
    int64_t since_ms;
    if (state_find_quarantine(view, executor, version, &since_ms, &ignored) == STATUS_OK)
        buffer_appendf(
            out,
            " Version %s of the plugin for the executor \"%s\" is quarantined, because jobs crashed it: install "
            "another version, or release it (chronosctl executor release %s).",
            version, executor, executor);
}
