/* The times are only in memory, so a restart checks all lines again. A changed line is a new line. */
#include "agent/autonomous/line_checks.h"

#include "agent/autonomous/copies_internal.h"
#include "lib/base/system_clock.h"
#include "lib/schedule/rare.h"

static bool will_run(const struct copy *copy)
{
    const bool is_in_files = copy->kept.stage == KEPT_ACTIVE && copy->line->absence == REASON_NONE;
    const bool has_due_time = copy->timetable.schedule != NULL && copy->next_ms != INT64_MAX;
    return is_in_files && has_due_time;
}

bool line_checks_take_due(struct copies *lines, struct id *ret, int64_t *ret_next_ms)
{
    *ret_next_ms = INT64_MAX;
    if (lines == NULL || !lines->has_files)
        return false;

    const int64_t now_ms = clock_boot_ms();
    for (uint32_t i = 0; i < lines->count; i++) {
        const struct copy *copy = lines->items[i];
        int64_t *check_ms = &copy->line->check_boot_ms;
        if (!will_run(copy))
            continue;
        if (*check_ms == 0)
            *check_ms = now_ms + LINE_CHECK_SETTLE_MS;

        const bool is_due = *check_ms <= now_ms;
        if (is_due)
            *check_ms = now_ms + LINE_CHECK_EVERY_MS;
        if (is_due && schedule_is_rare(copy->timetable.schedule, copy->next_ms)) {
            *ret = copy->kept.id;
            return true;
        }
        *ret_next_ms = time_min(*ret_next_ms, *check_ms);
    }
    return false;
}

void line_checks_plan(struct copies *lines, const struct id *line, int64_t after_ms)
{
    if (lines == NULL)
        return;

    const struct copy *copy = (const struct copy *)copies_find(lines, line);
    if (copy != NULL)
        copy->line->check_boot_ms = clock_boot_ms() + after_ms;
}
