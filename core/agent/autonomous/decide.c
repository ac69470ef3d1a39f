/* Turns the due times of a copy into runs and ranges, by the rules that the leader has, too (lib/schedule/walk.h). */
#include <stdlib.h>

#include "agent/autonomous/copies_internal.h"
#include "lib/base/codec.h"
#include "lib/base/logging.h"
#include "lib/schedule/jitter_limit.h"
#include "lib/schedule/walk.h"
#include "state/jobs/missed.h"

enum {
    DECISION_RUNS_MAX = COPY_RUNS_MAX / 2,
    DECISION_PARTS_MAX = DECISION_RUNS_MAX + 3 + 2 * REFUSED_RANGES_MAX,
};

/* --- the clock --- */

static void step_back(struct copies *copies, struct copy *copy, int64_t back_ms)
{
    const int64_t now_ms = copies->now_ms;
    int64_t mark_ms = due_time_mark_after_step(copy->timetable.schedule, copy->mark_ms, copy->ran_ms, now_ms, back_ms);
    /* Before the copy began, the cluster decided the due times by its own clock, or cron ran the adopted line. */
    if (!copy->kept.is_adopted || clock_step_is_small(back_ms))
        mark_ms = time_max(mark_ms, time_min(copy->start_after_ms, copy->mark_ms));
    if (mark_ms < copy->mark_ms && copy->kept.stage != KEPT_DROPPED) {
        copy->passed_ms = time_max(copy->passed_ms, copy->mark_ms);
        copy->mark_ms = mark_ms;
        copy->last_due_ms = time_min(copy->last_due_ms, mark_ms);
        copy->ran_ms = time_min(copy->ran_ms, mark_ms);
    }
    for (uint32_t i = 0; i < copy->run_count; i++)
        copy->runs[i].at_ms -= back_ms;
    timetable_aim(copy);
    copy_changed(copies, copy);
}

bool decide_follow_clock(struct copies *copies)
{
    const bool has_waited = copies->wait_until_boot_ms != 0;
    const int64_t expected_ms = copies->seen_ms + (has_waited ? 0 : copies->now_boot_ms - copies->seen_boot_ms);
    const int64_t back_ms = expected_ms - copies->now_ms;
    if (back_ms > CLOCK_TOLERANCE_MS && copies->now_boot_ms < copies->wait_until_boot_ms)
        return false;
    copies->wait_until_boot_ms = 0;
    copies->seen_ms = copies->now_ms;
    copies->seen_boot_ms = copies->now_boot_ms;
    if (back_ms <= CLOCK_TOLERANCE_MS || copies->count == 0)
        return true;
    LOG_WARN(clock_step_is_small(back_ms)
                 ? "the wall clock was set back; no due time runs twice"
                 : "the wall clock was set back; jobs that repeat within an hour continue at once",
             LOG_INT("back_ms", back_ms));
    for (uint32_t i = 0; i < copies->count; i++)
        step_back(copies, copies->items[i], back_ms);
    return true;
}

/* The clock was set back and forward again, past some due times: those were decided the first time. */
static void skip_passed(const struct copies *copies, struct copy *copy)
{
    if (copies->now_ms < copy->passed_ms)
        return;
    if (copies->now_ms - copy->next_ms > CLOCK_TOLERANCE_MS) {
        copy->mark_ms = time_max(copy->mark_ms, copy->passed_ms);
        copy->last_due_ms = time_max(copy->last_due_ms, copy->passed_ms);
        copy->ran_ms = time_max(copy->ran_ms, copy->passed_ms);
    }
    copy->passed_ms = 0;
}

/* --- a decision --- */

struct part {
    struct due_time_range range; /* reason 0: one due time that runs */
    bool is_missed;
};

struct deciding {
    struct copies *copies;
    struct copy *copy;
    int64_t until_ms;
    bool is_boot;
    struct part parts[DECISION_PARTS_MAX];
    uint32_t count;
};

static bool next_due_time(void *arg, int64_t from_ms, int64_t *ret_ms)
{
    const struct deciding *deciding = arg;
    return timetable_next(deciding->copy, from_ms, ret_ms) && *ret_ms <= deciding->until_ms &&
           (!deciding->copies->has_lines || *ret_ms <= deciding->copies->given.until_ms);
}

static uint8_t refuse_minute(const struct minutes *given, const struct line *line, int64_t due_time_ms,
                             int64_t *ret_until_ms)
{
    const int64_t after_ms = time_max(given->after_ms, line->reading.by_interval ? given->jumped_ms : 0);
    *ret_until_ms = due_time_ms <= after_ms ? after_ms + 1 : INT64_MAX;
    const bool is_with_cron = due_time_ms <= after_ms && line->absence != REASON_LINE_IGNORED;
    return (uint8_t)(is_with_cron ? REASON_WITH_CRON : line->absence);
}

static uint8_t refuse_due_time(void *arg, int64_t due_time_ms, int64_t *ret_until_ms)
{
    const struct deciding *deciding = arg;
    const struct timetable_of_copy *timetable = &deciding->copy->timetable;
    int64_t until_ms = INT64_MAX;
    if (deciding->copy->line != NULL)
        return refuse_minute(&deciding->copies->given, deciding->copy->line, due_time_ms, ret_until_ms);
    enum reason held = timetable_holds(deciding->copies, deciding->copy, due_time_ms, ret_until_ms);
    if (held == REASON_HOST_DRAINING && timetable_defers(deciding->copy, deciding->is_boot))
        held = REASON_NONE;
    if (held == REASON_PAUSED || timetable->rules.exclude_count + timetable->rules.only_count == 0)
        return (uint8_t)held;
    const int refusing =
        calendar_rules_refuse(&timetable->rules, schedule_zone(timetable->schedule), due_time_ms, &until_ms);
    *ret_until_ms = time_min(*ret_until_ms, until_ms);
    return (uint8_t)(refusing >= 0 ? REASON_CALENDAR : held);
}

static void note_run(void *arg, int64_t due_time_ms, bool is_missed)
{
    struct deciding *deciding = arg;
    deciding->parts[deciding->count++] = (struct part){{.first_ms = due_time_ms, .last_ms = due_time_ms}, is_missed};
}

static void note_range(void *arg, const struct due_time_range *range)
{
    struct deciding *deciding = arg;
    deciding->parts[deciding->count++] = (struct part){*range, false};
}

static int by_time(const void *a, const void *b)
{
    const int64_t x = ((const struct part *)a)->range.first_ms, y = ((const struct part *)b)->range.first_ms;
    return (x > y) - (x < y);
}

static int64_t start_of(const struct copies *copies, const struct copy *copy, int64_t due_ms, bool is_missed)
{
    const struct job_copy *job = copy->job;
    int64_t next_ms;
    if (is_missed || job->spec.rules.jitter_ms == 0)
        return due_ms + job->spread_offset_ms;
    if (!timetable_next(copy, due_ms, &next_ms))
        next_ms = INT64_MAX;
    if (job->spec.rules.end_ms > 0)
        next_ms = time_min(next_ms, job->spec.rules.end_ms);
    const struct zone *zone = schedule_zone(copy->timetable.schedule);
    next_ms = jitter_limit_ms(&copy->timetable.rules, zone, due_ms, job->spec.rules.jitter_ms, next_ms);

    struct id seed = job->spec.id;
    store_le32(seed.bytes, load_le32(seed.bytes) ^ copies->host.jitter_seed);
    return due_ms + job->spread_offset_ms + due_time_jitter_ms(&seed, job->spec.rules.jitter_ms, due_ms, next_ms);
}

static void take_part(struct copies *copies, struct copy *copy, const struct part *part)
{
    const struct due_time_range *range = &part->range;
    const int64_t after_ms = time_min(copy->last_due_ms, range->first_ms - 1);
    copy->last_due_ms = time_max(copy->last_due_ms, range->last_ms);
    if (range->reason == REASON_WITH_CRON)
        copy->ran_ms = range->last_ms;
    if (range->reason != REASON_NONE) {
        backlog_add(copies, copy,
                    (struct due_result){.first_ms = range->first_ms,
                                        .last_ms = range->last_ms,
                                        .after_ms = after_ms,
                                        .count = (uint32_t)range->count,
                                        .version = copy->version,
                                        .outcome = RUN_SKIPPED,
                                        .reason = range->reason});
        return;
    }
    const int64_t at_ms = start_of(copies, copy, range->first_ms, part->is_missed);
    struct due_run run = {.due_ms = range->first_ms,
                          .after_ms = after_ms,
                          .at_ms = part->is_missed ? time_max(at_ms, copies->now_ms) : at_ms,
                          .version = copy->version,
                          .is_catchup = part->is_missed,
                          .watch = -1};
    copy->ran_ms = range->first_ms;
    if (copy->line != NULL) {
        line_add_runs(copies, copy, run);
        return;
    }
    period_note_run(copy, &run);
    runs_add(copies, copy, &run);
}

/* How many runs a decision may add. While many missed due times wait for their turn, the later ones stay undecided. */
static uint32_t room_of(const struct copy *copy)
{
    if (copy->run_count < DECISION_RUNS_MAX)
        return DECISION_RUNS_MAX - copy->run_count;
    const struct due_run *newest = &copy->runs[copy->run_count - 1];
    const bool is_catching_up = newest->is_catchup || copy->runs[DECISION_RUNS_MAX / 2].is_catchup;
    return is_catching_up && copy->job->spec.missed_policy == MISSED_POLICY_EXECUTE_ALL ? 0 : DECISION_RUNS_MAX;
}

/* Cron would have run an adopted line whenever the machine was up. So such a due time runs late, or counts as missed;
 * only those before the boot are ignored. Before the last change of its file, cron may have had the line and run it. */
static void act_as_cron(const struct copies *copies, const struct copy *copy, struct due_time_rules *rules)
{
    if (copies->now_ms - copy->next_ms <= rules->misfire_threshold_ms)
        return;
    const int64_t up_ms = time_max(copies->now_boot_ms, 1);
    const int64_t unchanged_ms = copies->now_ms - copies->host.crontab_changed_ms(copies->host.arg, &copy->kept.id);
    const int64_t late_ms = time_min(ADOPTED_LATE_MS + copies->waited_ms, time_min(up_ms, unchanged_ms));
    rules->misfire_threshold_ms = time_max(rules->misfire_threshold_ms, late_ms);
    rules->dropped_reason = REASON_MISSED;
    rules->window_ms = up_ms;
    rules->expired_reason = REASON_IGNORED;
}

static void walk(struct deciding *deciding)
{
    struct copy *copy = deciding->copy;
    const struct job_spec *spec = &copy->job->spec;
    const int64_t waited_ms = deciding->copies->waited_ms;
    struct due_time_rules rules = {
        .next = next_due_time,
        .refuse = refuse_due_time,
        .arg = deciding,
        .keep = missed_policy_keeps(spec->missed_policy, spec->catchup_limit),
        .misfire_threshold_ms = copy->job->misfire_threshold_ms + waited_ms,
        .window_ms = spec->catchup_window_ms > 0 ? spec->catchup_window_ms + waited_ms : 0,
        .dropped_reason = (uint8_t)missed_policy_reason(spec->missed_policy),
        .expired_reason = REASON_CATCHUP_WINDOW,
    };
    if (copy->kept.is_adopted && spec->missed_policy == MISSED_POLICY_IGNORE)
        act_as_cron(deciding->copies, copy, &rules);
    if (copy->line != NULL)
        rules.dropped_reason = REASON_MISSED;
    if (copy->job->is_draining)
        rules.dropped_reason = rules.expired_reason = REASON_HOST_DRAINING;
    struct due_time_walk due_times = {.kept = NULL};
    uint32_t budget = UINT32_MAX; /* the walk limits itself: GAP_COUNT_MAX */
    const int64_t now_ms = time_max(deciding->copies->now_ms, deciding->copies->given.until_ms);
    if (due_time_walk_begin(&due_times, &rules, copy->mark_ms, now_ms) && due_time_walk_on(&due_times, &budget)) {
        const int64_t walked_ms =
            due_time_walk_end(&due_times, room_of(copy), true, &(struct due_time_sink){note_run, note_range, deciding});
        copy->mark_ms = time_min(walked_ms, time_max(deciding->until_ms, copy->mark_ms));
    }
    due_time_walk_deinit(&due_times);
}

static void decide_reboot(struct deciding *deciding)
{
    struct copy *copy = deciding->copy;
    const struct job_spec *spec = &copy->job->spec;
    int64_t ignored, due_ms = deciding->copies->now_ms;
    while (due_ms == copy->last_due_ms || due_ms % 1000 == 0)
        due_ms++; /* the cluster tells a boot from a time of cron by its milliseconds */
    if (!schedule_has_reboot(copy->timetable.schedule) || !spec->enabled || due_ms < spec->rules.start_ms ||
        (spec->rules.end_ms > 0 && due_ms >= spec->rules.end_ms) || copy->kept.stage == KEPT_TO_ADOPT ||
        copy->kept.stage == KEPT_FAILED)
        return;
    const struct part part = {{due_ms, due_ms, 1, false, refuse_due_time(deciding, due_ms, &ignored)}, false};
    take_part(deciding->copies, copy, &part);
    copy->mark_ms = time_max(copy->mark_ms, due_ms);
}

static bool has_due_time(const struct copies *copies, const struct copy *copy)
{
    return copy->next_ms <= (copies->has_lines ? copies->given.until_ms : copies->now_ms);
}

bool decide_is_due(const struct copies *copies, const struct copy *copy)
{
    if (has_due_time(copies, copy))
        return room_of(copy) > 0;
    return copy->awaits_reboot_run && copy->timetable.schedule != NULL &&
           copies->now_boot_ms - copies->host.start_boot_ms >= schedule_reboot_delay_ms(copy->timetable.schedule);
}

void decide_copy(struct copies *copies, struct copy *copy)
{
    decide_copy_until(copies, copy, INT64_MAX);
}

void decide_copy_until(struct copies *copies, struct copy *copy, int64_t until_ms)
{
    struct deciding deciding = {.copies = copies, .copy = copy, .until_ms = until_ms};
    if (has_due_time(copies, copy)) {
        skip_passed(copies, copy);
        walk(&deciding);
        qsort(deciding.parts, deciding.count, sizeof deciding.parts[0], by_time);
        for (uint32_t i = 0; i < deciding.count; i++)
            take_part(copies, copy, &deciding.parts[i]);
    } else {
        copy->awaits_reboot_run = false;
        deciding.is_boot = true;
        decide_reboot(&deciding);
    }
    if (copy->accepted_ms <= copy->mark_ms)
        copy->accepted_ms = 0;
    timetable_aim(copy);
    copy_changed(copies, copy);
}

/* It must not run late: only the stand-in knew whether cron got that minute after all. */
void decide_accepted(struct copies *copies, struct copy *copy)
{
    enum { MINUTE_MS = 60 * 1000 };
    const int64_t due_ms = copy->accepted_ms;
    const bool is_next_minute = copies->now_ms < due_ms && copies->now_ms >= due_ms - MINUTE_MS; /* cron has it */
    copy->accepted_ms = 0;
    if (copy->next_ms > due_ms || is_next_minute)
        return;
    copies->given = (struct minutes){due_ms - 1, due_ms - 1, due_ms - 1};
    if (has_due_time(copies, copy))
        decide_copy(copies, copy);
    copies->given = (struct minutes){0, 0, 0};
    take_part(copies, copy, &(struct part){{due_ms, due_ms, 1, false, REASON_MISSED}, false});
    copy->mark_ms = due_ms;
    timetable_aim(copy);
}
