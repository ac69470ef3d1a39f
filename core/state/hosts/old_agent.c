#include "state/hosts/old_agent.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/clock.h"
#include "state/jobs/business_days.h"
#include "state/rows/record.h"

bool agent_version_is_refused(const char *version)
{
    return fnmatch("0.[0-7].*", version, 0) == 0;
}

bool agent_version_is_before_0_9(const char *version)
{
    return fnmatch("0.[0-8].*", version, 0) == 0;
}

bool agent_version_is_before_0_10(const char *version)
{
    return fnmatch("0.[0-9].*", version, 0) == 0;
}

/* Whether a valid schedule is a repeating interval whose start is no instant. No other schedule begins with R. */
static bool has_local_start(const char *schedule)
{
    const char *text = schedule + strspn(schedule, " \t");
    const char *slash = strchr(text, '/');
    if (slash == NULL || (text[0] != 'R' && text[0] != 'r'))
        return false;

    int64_t start_ms;
    struct error ignored;
    return time_parse(slash + 1, strcspn(slash + 1, "/"), &start_ms, &ignored) != STATUS_OK;
}

const char *job_timing_unknown_to_agent(const struct job_spec *spec, const char *version, const char **ret_field)
{
    *ret_field = "/schedule";
    if (agent_version_is_before_0_10(version) && spec_has_business_days(spec))
        return "business days";
    if (!agent_version_is_before_0_9(version))
        return NULL;

    *ret_field = "/on_excluded";
    if (spec->rules.on_excluded != ON_EXCLUDED_SKIP && job_rules_have_calendars(&spec->rules))
        return "on_excluded";

    *ret_field = "/schedule";
    for (uint32_t i = 0; i < spec->schedule_count; i++)
        if (has_local_start(spec->schedules[i]))
            return "a start without an offset";
    return NULL;
}

void agent_warn_of_lines(int count, char ret[LINES_WARNING_SIZE])
{
    (void)snprintf(
        ret, LINES_WARNING_SIZE,
        "the host has %d adopted %s. If its agent still runs, it gives each line back to cron. A line stays a "
        "comment if its job is disabled, paused, edited or runs once; chronos agent release --all on the "
        "machine restores it",
        count, count == 1 ? "line" : "lines");
}
