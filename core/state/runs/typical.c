#include "state/runs/typical.h"

#include "state/policy/old_rules.h"
#include "state/rounds/values.h"
#include "state/runs/ended.h"
#include "state/trends/trends.h"

enum {
    TYPICAL_RUNS = 7,
    WEEKDAY_FACTOR = 2, /* a weekday has its own usual time if it differs so much from the days next to it */
    PEAK_DAYS = 7,
};

struct estimate {
    struct state_view *view;
    uint64_t serial;
    const uint64_t *values; /* NULL: any */
    bool passes_idle_runs, has_idle_runs;
    uint32_t work;
    uint32_t skips; /* skipped and idle runs that were read */
};

/* Times are -1 if they are unknown. */

static int64_t time_of_day(struct estimate *e, uint32_t day)
{
    struct trend_day row;
    struct error ignored; /* the trends of the job report it */
    e->work++;
    if (trends_get_day(e->view, e->serial, day, &row, &ignored) != STATUS_OK || row.duration_ms.count == 0)
        return -1;
    return row.duration_ms.median;
}

/* The time of that day if it stands out from the days next to it. */
static int64_t time_apart(struct estimate *e, uint32_t day)
{
    const int64_t ms = time_of_day(e, day);
    if (ms < 0)
        return -1;
    const int64_t before = time_of_day(e, day - 1), after = time_of_day(e, day + 1);
    const int64_t most = before > after ? before : after;
    if (most < 0)
        return -1;
    const int64_t least = before < 0 || after < 0 ? most : before + after - most;
    return ms / WEEKDAY_FACTOR > most || ms < least / WEEKDAY_FACTOR ? ms : -1;
}

static void insert_sorted(int64_t ms, int64_t *sorted, uint32_t *count)
{
    uint32_t at = (*count)++;
    for (; at > 0 && sorted[at - 1] > ms; at--)
        sorted[at] = sorted[at - 1];
    sorted[at] = ms;
}

/* Moves *at to the run before it. *ret_ms: its duration, if it was a success. NOT_FOUND: retention has deleted it. */
static enum status step_back(struct estimate *e, struct id *at, int64_t *ret_ms, struct error *err)
{
    struct execution_row ended;
    struct open_run open;
    e->work++;
    *ret_ms = -1;
    enum status status = state_get_execution(e->view, at, &ended, err);
    if (!status) {
        const bool is_alike = e->values == NULL || values_key(ended.params) == *e->values;
        const enum reason reason = ended.status == RUN_SUCCESS ? ended_reason(&ended) : REASON_NONE;
        const bool is_idle = e->passes_idle_runs && (reason == REASON_SKIPS_REST || reason == REASON_DECLINED);
        const bool has_worked = ended.status == RUN_SUCCESS && reason != REASON_DECLINED && !is_idle;
        *ret_ms = has_worked && is_alike ? ended_duration_ms(&ended) : -1;
        *at = ended.previous;
        e->skips += ended.status == RUN_SKIPPED || is_idle;
        e->has_idle_runs |= is_idle;
    } else if (status == STATUS_NOT_FOUND && !(status = state_get_open(e->view, at, &open, err))) {
        *at = open.previous;
    }
    return status;
}

/* The time of the newest day with work, in the week up to the job's last success. An idle run is a success too, so
 * the search then covers five weeks, for work that comes once a month. */
static int64_t time_of_last_day(struct estimate *e, int64_t success_ms)
{
    int64_t ms = -1;
    const uint32_t days = e->has_idle_runs ? 35 : 7;
    for (uint32_t back = 0; back < days && ms < 0; back++)
        ms = time_of_day(e, trend_day_of(success_ms) - back);
    return ms;
}

static bool may_read_on(const struct estimate *e, uint32_t reads)
{
    return reads - e->skips < TYPICAL_READ_MAX && e->skips < TYPICAL_SKIPS_MAX;
}

static enum status recent_time(struct estimate *e, int64_t *ret_ms, struct error *err)
{
    uint32_t level = 0;
    TRY(state_get_feature_level(e->view, &level, err));
    e->passes_idle_runs = level_has_rule(level, RULE_IDLE_RUNS);

    int64_t sorted[TYPICAL_RUNS], ms;
    uint32_t count = 0;
    struct job_marks marks;
    enum status status = state_get_marks(e->view, e->serial, &marks, err);
    for (uint32_t i = 0; !status && may_read_on(e, i) && count < TYPICAL_RUNS && !id_is_zero(&marks.newest); i++) {
        status = step_back(e, &marks.newest, &ms, err);
        if (ms >= 0)
            insert_sorted(ms, sorted, &count);
    }
    *ret_ms = -1;
    const bool may_hide_work = e->skips == TYPICAL_SKIPS_MAX || e->has_idle_runs; /* idle runs use up the retention */
    if (count > 0) {
        const int64_t lower = sorted[(count - 1) / 2], upper = sorted[count / 2];
        *ret_ms = lower + (upper - lower) / 2;
    } else if (may_hide_work && (e->values == NULL || *e->values == 0)) {
        *ret_ms = time_of_last_day(e, marks.success_ms);
    }
    return or_absent(status);
}

static int64_t time_of_weekday(struct estimate *e, uint32_t day)
{
    const int64_t ms = time_apart(e, day - 7);
    return ms >= 0 && time_apart(e, day - 14) >= 0 ? ms : -1;
}

/* Trends do not tell values apart, so weekdays count only for the defaults. */
static enum status estimate(struct estimate e, int64_t due_ms, struct typical *ret, struct error *err)
{
    enum status status = STATUS_OK;
    ret->ms = e.values == NULL || *e.values == 0 ? time_of_weekday(&e, trend_day_of(due_ms)) : -1;
    if (ret->ms < 0)
        status = recent_time(&e, &ret->ms, err);
    ret->work = e.work;
    return status;
}

enum status typical_duration(struct state_view *view, uint64_t serial, int64_t due_ms, struct typical *ret,
                             struct error *err)
{
    return estimate((struct estimate){.view = view, .serial = serial}, due_ms, ret, err);
}

enum status typical_duration_of(struct state_view *view, uint64_t serial, uint64_t values, int64_t due_ms,
                                struct typical *ret, struct error *err)
{
    return estimate((struct estimate){.view = view, .serial = serial, .values = &values}, due_ms, ret, err);
}

int64_t typical_peak_ms(struct state_view *view, uint64_t serial, int64_t now_ms)
{
    int64_t sorted[PEAK_DAYS];
    uint32_t count = 0;
    for (uint32_t back = 1; back <= PEAK_DAYS; back++) {
        struct trend_day row;
        struct error ignored; /* the trends of the job report it */
        const enum status status = trends_get_day(view, serial, trend_day_of(now_ms) - back, &row, &ignored);
        if (status == STATUS_OK && row.duration_ms.count > 0)
            insert_sorted(row.duration_ms.max, sorted, &count);
    }
    return count >= 2 ? sorted[count - 2] : -1;
}

enum status typical_week(struct state_view *view, uint64_t serial, int64_t now_ms, int64_t ret_ms[7], struct error *err)
{
    struct estimate e = {.view = view, .serial = serial};
    int64_t recent_ms;
    const enum status status = recent_time(&e, &recent_ms, err);
    for (uint32_t day = trend_day_of(now_ms); !status && day < trend_day_of(now_ms) + 7; day++) {
        const int64_t ms = time_of_weekday(&e, day);
        ret_ms[day % 7] = ms >= 0 ? ms : recent_ms;
    }
    return status;
}
