/* The table and the command of trials. */
#include "lib/base/cleanup.h"
#include "state/state_internal.h"
#include "state/trials/trials.h"

const struct row_table trials_table = {
    .name = "trials",
    .store = STATE_COPIES,
    .key = {KEY_KIND(179), KEY_U64, KEY_U64},
    ROW_EMPTY,
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "TRIALS_OF_JOB_MAX for a saved job; its temporary job", &sched_table},
    .needs = {&sched_table, {1}, NULL},
};

enum status state_find_saved_job(struct state_view *view, uint64_t serial, struct id *ret, struct error *err)
{
    struct job_spec spec;
    TRY(state_get_spec(view, serial, &spec, err));
    if (spec.rules.trial_of == 0)
        return STATUS_NOT_FOUND;

    TRY(state_get_spec(view, (uint64_t)spec.rules.trial_of, &spec, err));
    *ret = spec.id;
    return STATUS_OK;
}

void trial_encode(const struct job_spec *spec, struct bytes document, struct bytes nodes, struct buffer *out)
{
    auto_buffer struct buffer row = {.limit = ENTRY_SIZE_MAX};
    job_spec_encode(spec, &row);

    put_tagged_header(out, COMMAND_TRIAL);
    put_blob(out, row.data, row.size);
    put_blob(out, document.data, document.size);
    put_u8(out, (uint8_t)texts_count(nodes));
    for (const char *node = texts_next(nodes, NULL); node != NULL; node = texts_next(nodes, node))
        put_string(out, node);
    fields_end(out, fields_begin(out));
    if (row.failed)
        out->failed = row.failed;
}
