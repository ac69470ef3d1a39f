/* The tables and the command of preflight. */
#include <string.h>

#include "lib/base/cleanup.h"
#include "state/preflight/preflight.h"
#include "state/state_internal.h"

/* Tags are on disk and in the log: append only. */
static const struct member_field warning_fields[] = {
    INT(1, early_warning, job_version), INT(2, early_warning, host),   STRING(3, early_warning, place),
    INT(4, early_warning, since_ms),    INT(5, early_warning, due_ms), STRING(6, early_warning, when),
    STRING(7, early_warning, cause),    INT(8, early_warning, kind)};
static const struct member_field script_fields[] = {INT(1, script_change, modified_ms), STRING(2, script_change, path)};

const struct row_table early_warnings_table = {
    .name = "early_warnings",
    .store = STATE_COPIES,
    .key = {KEY_KIND(177), KEY_U64, KEY_U64},
    ROW_FIELDS(early_warning, warning_fields),
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "EARLY_WARNINGS_OF_JOB_MAX for its job", &sched_table},
    .needs = {&sched_table, {0}, NULL},
};

const struct row_table script_changes_table = {
    .name = "script_changes",
    .store = STATE_COPIES,
    .key = {KEY_KIND(178), KEY_U64},
    ROW_FIELDS(script_change, script_fields),
    .limit = {LIMIT_OWNER, "its job", &sched_table},
    .needs = {&sched_table, {0}, NULL},
};

uint64_t early_warning_place(const struct early_warning *warning)
{
    if (warning->host != 0)
        return (uint64_t)warning->host;
    if (warning->kind == EARLY_WARNING_ENDED)
        return UINT64_MAX;
    return hash64((uint64_t)warning->kind, warning->place, strlen(warning->place)) | UINT64_C(1) << 63;
}

static void put_item(enum preflight_item item, uint64_t job, const struct buffer *row, struct buffer *out)
{
    put_tagged_header(out, COMMAND_PREFLIGHT);
    put_u8(out, (uint8_t)item);
    put_u64(out, job);
    put_blob(out, row->data, row->size);
    fields_end(out, fields_begin(out));
    if (row->failed)
        out->failed = row->failed;
}

void early_warning_encode(uint64_t job, const struct early_warning *warning, struct buffer *out)
{
    auto_buffer struct buffer row = {.limit = ENTRY_SIZE_MAX};
    row_encode(&early_warnings_table, warning, &row);
    put_item(PREFLIGHT_WARNING, job, &row, out);
}

void script_change_encode(uint64_t job, const struct script_change *change, struct buffer *out)
{
    auto_buffer struct buffer row = {.limit = ENTRY_SIZE_MAX};
    row_encode(&script_changes_table, change, &row);
    put_item(PREFLIGHT_SCRIPT, job, &row, out);
}

void early_warning_describe(const char *job_name, const struct early_warning *warning, struct buffer *out)
{
    if (warning->kind == EARLY_WARNING_CALENDAR)
        buffer_appendf(out, "calendar %s of %s runs out: %s", warning->place, job_name, warning->cause);
    else if (warning->kind == EARLY_WARNING_ENDED)
        buffer_appendf(out, "%s has ended: %s", job_name, warning->cause);
    else
        buffer_appendf(out, "%s cannot start %s%son %s: %s", job_name, warning->when,
                       warning->when[0] != '\0' ? " " : "", warning->place, warning->cause);
}

enum status state_walk_early_warnings(struct state_view *view, early_warning_walk walk, void *arg, struct error *err)
{
    struct rows rows = rows_of(view, KEY(&early_warnings_table), err);
    struct early_warning warning;
    for (int count = 0; count < SCAN_ROWS_MAX && rows_next(&rows, &warning); count++) {
        struct job_spec job;
        const enum status status = state_get_spec(view, key_number(&rows.key, 0), &job, err);
        if (status != STATUS_OK)
            return rows_end(&rows, or_absent(status));

        const bool is_current = job.enabled && job.version == warning.job_version;
        if (is_current && !walk(arg, &job, &warning))
            break;
    }
    return rows_end(&rows, STATUS_OK);
}
