#include "state/health/outages.h"

#include <stdio.h>

#include "lib/base/clock.h"
#include "state/rows/fields.h"
#include "state/state_internal.h"

enum { MINUTE_MS = 60 * 1000 };

static const struct member_field outage_fields[] = {INT(1, cluster_outage, from_ms), INT(2, cluster_outage, to_ms)};

static bool is_period(const void *row)
{
    const struct cluster_outage *outage = row;
    return outage->from_ms >= 0 && outage->from_ms <= outage->to_ms;
}

const struct row_table outages_table = {
    .name = "outages",
    .store = STATE_COPIES,
    .key = {KEY_KIND(197), KEY_U64},
    ROW_FIELDS(cluster_outage, outage_fields),
    .is_possible = is_period,
    .limit = {LIMIT_COUNT, "OUTAGES_KEPT", NULL},
};

void outage_encode(const struct cluster_outage *outage, struct buffer *out)
{
    put_tagged_header(out, COMMAND_OUTAGE);
    put_i64(out, outage->from_ms);
    put_i64(out, outage->to_ms);
    fields_end(out, fields_begin(out));
}

enum status outages_describe(struct state_view *view, int64_t from_ms, int64_t to_ms, char ret[OUTAGE_TEXT_SIZE],
                             struct error *err)
{
    struct cluster_outage outage, span = {0, 0};
    int64_t total_ms = 0;
    int count = 0;
    ret[0] = '\0';

    struct rows rows = rows_of(view, KEY(&outages_table), err);
    while (rows_next(&rows, &outage)) {
        if (outage.to_ms <= from_ms || outage.from_ms > to_ms)
            continue;
        if (count++ == 0)
            span.from_ms = outage.from_ms;
        span.to_ms = outage.to_ms;
        total_ms += outage.to_ms - outage.from_ms;
    }
    TRY(rows_end(&rows, STATUS_OK));
    if (count == 0)
        return STATUS_OK;

    char length[DURATION_TEXT_SIZE], from[TIME_TEXT_SIZE], to[TIME_TEXT_SIZE], times[32] = "";
    duration_format((total_ms + MINUTE_MS / 2) / MINUTE_MS * MINUTE_MS, length);
    time_format(span.from_ms, from);
    time_format(span.to_ms, to);
    if (count > 1)
        (void)snprintf(times, sizeof times, " in %d outages", count);

    const size_t date = strlen("YYYY-MM-DDT");
    (void)snprintf(ret, OUTAGE_TEXT_SIZE, "Chronos was down for about %s%s, between %.10s %.5s and %.10s %.5s UTC.",
                   length, times, from, from + date, to, to + date);
    return STATUS_OK;
}

bool outage_explains_miss(struct state_view *view, enum reason reason, int64_t due_ms, char ret[OUTAGE_TEXT_SIZE])
{
    if (reason != REASON_CATCHUP_WINDOW)
        return false;

    struct error ignored; /* the reason is right without the outage, too */
    const enum status status = outages_describe(view, due_ms, due_ms, ret, &ignored);
    return status == STATUS_OK && ret[0] != '\0';
}
