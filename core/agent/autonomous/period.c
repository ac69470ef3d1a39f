/* The period of an autonomous run (struct run_period). The agent knows only its own runs, so a copy remembers the
 * original time of the run that has started last. */
#include "agent/autonomous/copies_internal.h"

/* For a time that is an original one already, this changes nothing. The record of an older agent has a due time. */
static int64_t original_of(const struct copy *copy, int64_t due_ms)
{
    const struct schedule *schedule = copy->timetable.schedule;
    const int64_t moved_from_ms = schedule != NULL && due_ms > 0 ? schedule_moved_from(schedule, due_ms) : 0;
    return moved_from_ms != 0 ? moved_from_ms : due_ms;
}

/* Before the first run here, the time that the node has put into the copy serves, or else the schedule. */
static int64_t find_previous(const struct copy *copy, const struct due_run *run)
{
    const int64_t known_ms[] = {original_of(copy, copy->covered_ms), copy->job->assignment.facts.period.previous.at_ms};
    for (size_t i = 0; i < sizeof known_ms / sizeof *known_ms; i++)
        if (known_ms[i] > 0 && known_ms[i] < run->original_ms)
            return known_ms[i];

    const struct timetable_of_copy *timetable = &copy->timetable;
    int64_t due_ms = 0;
    if (timetable->schedule == NULL)
        return NO_PREVIOUS_TIME;
    if (!schedule_previous_allowed(timetable->schedule, &timetable->rules, run->due_ms, &due_ms))
        return NO_PREVIOUS_TIME;
    return original_of(copy, due_ms);
}

void period_note_run(const struct copy *copy, struct due_run *run)
{
    run->original_ms = original_of(copy, run->due_ms);
}

void period_give_back(struct copy *copy, const struct due_run *run)
{
    if (run->previous_ms != 0 && copy->covered_ms == run->original_ms)
        copy->covered_ms = time_max(run->previous_ms, 0);
}

struct run_period period_of_attempt(struct copy *copy, struct due_run *run)
{
    if (run->original_ms == 0) /* an agent before 0.10.0 has decided the run */
        period_note_run(copy, run);
    if (run->previous_ms == 0) {
        run->previous_ms = find_previous(copy, run);
        copy->covered_ms = run->original_ms;
    }
    if (copy->timetable.schedule == NULL)
        return (struct run_period){.original.at_ms = 0};

    const struct zone *zone = schedule_zone(copy->timetable.schedule);
    const int64_t previous_ms = time_max(run->previous_ms, 0);
    return (struct run_period){{run->original_ms, zone_offset(zone, run->original_ms / 1000)},
                               {previous_ms, zone_offset(zone, previous_ms / 1000)}};
}
