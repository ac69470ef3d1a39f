#include "state/rounds/correction.h"

#include <stdio.h>

#include "state/rounds/values.h"
#include "state/rows/record_internal.h"
#include "state/tables.h"

/* Tags are on disk: append only. */
static const struct member_field correction_fields[] = {
    BYTES(1, correction, before),
    BYTES(2, correction, after),
    STRING(3, correction, comment),
    STRING(4, correction, by),
    INT(5, correction, approval_role),
    INT(6, correction, approval_timeout_ms),
    INT(7, correction, approval_others_only),
    INT(8, correction, round_values),
};

/* Key: id of a round. */
const struct row_table corrections_table = {
    .name = "corrections",
    .store = STATE_COPIES,
    .key = {KEY_KIND(181), KEY_ID},
    ROW_FIELDS(correction, correction_fields),
    .owns_bytes = true,
    .limit = {LIMIT_OWNER, "its round", &rounds_table},
    .needs = {&rounds_table, {0}, "its round is not there"},
};

void correction_encode(const struct correction *correction, struct buffer *command)
{
    struct buffer row;
    buffer_init(&row, ENTRY_SIZE_MAX);
    row_encode(&corrections_table, correction, &row);
    command_add_field(command, COMMAND_FIELD_CORRECTION, buffer_bytes(&row));
    if (row.failed && !command->failed)
        command->failed = row.failed;
    buffer_deinit(&row);
}

enum status correction_add_approval(struct state_view *view, const struct id *round, struct job_rules *rules,
                                    struct error *err)
{
    struct correction correction;
    const enum status status = row_get_or_zeros(view, KEY(&corrections_table, round), &correction, err);
    if (status || correction.approval_role == 0)
        return status;
    if (rules->approval_role == 0)
        rules->approval_timeout_ms = correction.approval_timeout_ms;
    if (rules->approval_role < correction.approval_role)
        rules->approval_role = correction.approval_role;
    rules->approval_others_only |= correction.approval_others_only;
    return STATUS_OK;
}

void correction_describe(const struct correction *correction, char ret[ERROR_TEXT_SIZE])
{
    char before[ERROR_TEXT_SIZE / 4], after[ERROR_TEXT_SIZE / 4];
    values_describe(correction->before, false, before, sizeof before);
    values_describe(correction->after, false, after, sizeof after);
    if (after[0] == '\0')
        (void)snprintf(ret, ERROR_TEXT_SIZE, "a parameter of another team");
    else
        (void)snprintf(ret, ERROR_TEXT_SIZE, "%s to %s", before[0] != '\0' ? before : "no value", after);
}

enum status shown_correction_init(struct shown_correction *ret, struct state_view *view, const struct id *round,
                                  uint64_t serial, struct error *err)
{
    *ret = (struct shown_correction){.row.approval_role = 0};
    TRY(row_get(view, KEY(&corrections_table, round), &ret->row, err));
    TRY(params_split_init(&ret->before, view, serial, 0, ret->row.before, err));
    TRY(params_split_init(&ret->after, view, serial, 0, ret->row.after, err));
    ret->row.before = buffer_bytes(&ret->before.kept);
    ret->row.after = buffer_bytes(&ret->after.kept);
    return STATUS_OK;
}

void shown_correction_deinit(struct shown_correction *correction)
{
    params_split_deinit(&correction->before);
    params_split_deinit(&correction->after);
}

enum status correction_tell(struct state_view *view, const struct id *round, uint64_t serial, const char *nobody,
                            char ret[CORRECTION_TEXT_SIZE], struct error *err)
{
    char values[ERROR_TEXT_SIZE];
    struct shown_correction shown;
    const enum status status = shown_correction_init(&shown, view, round, serial, err);
    if (!status) {
        correction_describe(&shown.row, values);
        (void)snprintf(ret, CORRECTION_TEXT_SIZE, "%s has corrected %s: %s",
                       shown.row.by[0] != '\0' ? shown.row.by : nobody, values, shown.row.comment);
    }
    shown_correction_deinit(&shown);
    return status;
}

uint64_t step_work_values(const struct step_row *step, struct bytes params)
{
    return step->correction == CORRECTION_OPEN ? (uint64_t)step->first_values : values_key(params);
}
