#include "lib/schedule/interval.h"

#include <stdlib.h>
#include <string.h>

#include "lib/schedule/schedule_internal.h"

#define MINUTE_MS INT64_C(60000)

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

static bool member_repeats_within(const union member *member, int minutes)
{
    if (member->kind == MEMBER_EVERY || member->kind == MEMBER_AFTER)
        return member->every.interval_ms <= minutes * MINUTE_MS;
    if (member->kind == MEMBER_REPEAT) {
        const bool has_short_period =
            member->repeat.months == 0 && member->repeat.days == 0 && member->repeat.elapsed_ms <= minutes * MINUTE_MS;
        return member->repeat.count != 1 && has_short_period;
    }
    return member->kind == MEMBER_CRON && cron_repeats_within(&member->cron, minutes);
}

/* Whether the text begins with two numbers. Such a cron expression names one minute of the hour, with or without
 * seconds. */
static bool has_fixed_minute(const char *text)
{
    for (int field = 0; field < 2; field++) {
        const size_t digits = strspn(text, "0123456789");
        if (digits == 0 || text[digits] != ' ')
            return false;
        text += digits + 1;
    }
    return true;
}

bool schedule_texts_repeat_within(const char *const *texts, uint32_t count, const struct id *job, int minutes)
{
    int64_t instants[JOB_SCHEDULES_MAX];
    uint32_t instant_count = 0;
    for (uint32_t i = 0; i < count && i < JOB_SCHEDULES_MAX; i++) {
        /* Each run asks, so the usual nightly job and the usual step skip the parser. */
        if (has_fixed_minute(texts[i]) || strcmp(texts[i], "@manually") == 0)
            continue;

        union member member = {.cron = {.kind = MEMBER_MANUAL}};
        struct error ignored; /* such a job is held, and says why */
        if (schedule_parse_member(texts[i], NULL, 0, (struct schedule_options){.job = job}, &member, &ignored) !=
            STATUS_OK)
            continue;
        if (member_repeats_within(&member, minutes))
            return true;
        if (member.kind != MEMBER_AT)
            continue;

        for (uint32_t other = 0; other < instant_count; other++) {
            const int64_t gap_ms = llabs(instants[other] - member.at.at_ms);
            if (gap_ms > 0 && gap_ms <= minutes * MINUTE_MS)
                return true;
        }
        instants[instant_count++] = member.at.at_ms;
    }
    return false;
}
