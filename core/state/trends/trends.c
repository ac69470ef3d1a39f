#include "state/trends/trends.h"

#include <string.h>

#include "state/state_internal.h"
#include "state/trends/row.h"

static void summarise(const struct trend_row *row, struct trend_day *ret)
{
    *ret = (struct trend_day){.unusual = row->unusual,
                              .duration_ms = sketch_values(&row->measures[TREND_DURATION]),
                              .output_bytes = sketch_values(&row->measures[TREND_OUTPUT]),
                              .cpu_ms = sketch_values(&row->measures[TREND_CPU]),
                              .late_ms = sketch_values(&row->measures[TREND_LATE]),
                              .peak_memory_bytes = (int64_t)row->peak_memory_bytes,
                              .edit_count = row->edit_count};
    for (int i = 0; i < RUN_STATUS_COUNT; i++)
        ret->runs += ret->results[i] = row->results[i];
    memcpy(ret->edits, row->edits, row->edit_count * sizeof *row->edits);
}

enum status trends_get_day(struct state_view *view, uint64_t serial, uint32_t day, struct trend_day *ret,
                           struct error *err)
{
    struct trend_row row;
    if (day == TRENDS_DAY_DELETED)
        return STATUS_NOT_FOUND;
    enum status status = row_get(view, KEY(&trends_table, day, serial), &row, err);
    if (status)
        return status;
    summarise(&row, ret);
    return STATUS_OK;
}
