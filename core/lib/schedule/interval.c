#include "lib/schedule/interval.h"

#include "lib/schedule/schedule_internal.h"

static bool cron_repeats_within(const struct cron *cron, int minutes)
{
    if (__builtin_popcountll(cron->seconds) > 1)
        return true;

    const uint32_t next_hours = cron->hours << 1 | cron->hours >> 23;
    const bool has_adjacent_hours = (cron->hours & next_hours) != 0;
    for (int gap = 1; gap <= minutes; gap++) {
        uint64_t later = cron->minutes << gap;
        if (has_adjacent_hours)
            later |= cron->minutes >> (60 - gap);
        if ((cron->minutes & later) != 0)
            return true;
    }
    return false;
}

bool schedule_text_repeats_within(const char *text, const struct id *job, int minutes)
{
    union member member = {.cron = {.kind = MEMBER_MANUAL}};
    struct error ignored; /* such a job is held, and says why */
    if (schedule_parse_member(text, 0, (struct schedule_options){.job = job}, &member, &ignored) != STATUS_OK)
        return false;

    const int64_t limit_ms = minutes * INT64_C(60000);
    if (member.kind == MEMBER_EVERY || member.kind == MEMBER_AFTER)
        return member.every.interval_ms <= limit_ms;
    if (member.kind == MEMBER_REPEAT) {
        const bool counts_days = member.repeat.months != 0 || member.repeat.days != 0;
        return member.repeat.count != 1 && !counts_days && member.repeat.elapsed_ms <= limit_ms;
    }
    return member.kind == MEMBER_CRON && cron_repeats_within(&member.cron, minutes);
}
