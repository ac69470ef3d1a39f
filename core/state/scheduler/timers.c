/* Events that only the leader's clock detects: a run that takes too long, a job that does no work. */
#include <stddef.h>
#include <string.h>

#include "lib/base/time_order.h"
#include "state/level.h"
#include "state/policy/policy.h"
#include "state/scheduler/index/silence.h"
#include "state/scheduler/scheduler_internal.h"
#include "state/tables.h"

enum { BACKLOG_WAIT_MS = 10 * 60 * 1000, SILENCE_WORK_PER_TURN = 4000 };

/* When the run is past warn_after; 0: never. */
static int64_t warning_due_ms(const struct run *run)
{
    const struct job *job = run->job;
    const int64_t after_ms = job != NULL && job->rules != NULL ? job->rules->given.warn_after_ms : 0;
    const bool is_timed = after_ms != 0 && run->started_ms != 0 && run->reason != REASON_NOT_REPORTED;
    return is_timed ? run->started_ms + after_ms : 0;
}

/* When to ask whether the run blocks its job with @after; 0: never. Only apply knows the usual duration, so the leader
 * asks at growing intervals. */
static int64_t review_due_ms(const struct scheduler *s, const struct run *run)
{
    const struct job *job = run->job;
    const bool is_reviewed = job != NULL && job->enabled && job_counts_from_end(job) && run->phase != PHASE_APPROVAL;
    if (!is_reviewed)
        return 0;

    const int64_t since_ms = run->started_ms != 0 ? run->started_ms : id_time_ms(&run->execution);
    const int64_t due_times_ms = BLOCKING_DUE_TIMES * schedule_after_ms(job->schedule);
    const int64_t first_ms = since_ms + later(BLOCKING_MIN_MS, earlier(due_times_ms, BLOCKING_LONG_MS));
    if (s->wall_ms < first_ms)
        return first_ms;
    return s->wall_ms + (s->wall_ms - since_ms) / 4;
}

/* When to ask whether a run without a timeout hangs; 0: never. The leader asks again after a twentieth of its age. */
static int64_t hang_due_ms(const struct scheduler *s, const struct run *run)
{
    if (!run->may_be_unlimited || run->job == NULL || run->started_ms == 0)
        return 0;

    const int64_t first_ms = run->started_ms + BLOCKING_LONG_MS;
    return s->wall_ms < first_ms ? first_ms : s->wall_ms + (s->wall_ms - run->started_ms) / 20;
}

void warning_watch(struct scheduler *s, struct ruled_run *ruled)
{
    int64_t due_ms = warning_due_ms(ruled->run);
    if (due_ms == 0)
        due_ms = review_due_ms(s, ruled->run);
    if (due_ms == 0)
        due_ms = hang_due_ms(s, ruled->run);

    if (due_ms == 0 || ruled->run->is_warned)
        heap_remove(&s->warnings, &ruled->warning);
    else if (heap_set(&s->warnings, &ruled->warning, due_ms) != STATUS_OK)
        s->again = true; /* out of memory: the next change of the run tries again */
}

static void silence_watch(struct scheduler *s, struct rules *rules)
{
    int64_t most_ms = rules->given.max_silence_ms;
    if (most_ms == 0 || rules->is_silent || rules->note_in_flight || !rules->job->enabled || rules->since_ms == 0)
        heap_remove(&s->silences, &rules->silence);
    else if (heap_set(&s->silences, &rules->silence, rules->since_ms + most_ms) != STATUS_OK)
        s->again = true;
}

void timers_of_job_changed(struct scheduler *s, const struct job *job)
{
    for (struct run *run = job->runs; run != NULL; run = run->job_next) {
        struct ruled_run *ruled =
            job->rules != NULL || job_counts_from_end(job) ? ruled_need(s, run) : ruled_of(s, run);
        if (ruled != NULL) {
            warning_watch(s, ruled);
            hours_watch(s, ruled);
        }
        if (ruled != NULL && run->phase == PHASE_READY && run->retry.position != 0)
            run_classify(s, run); /* its start may have another delay */
    }
    if (job->rules != NULL)
        silence_watch(s, job->rules);
}

/* `jitter` counts from the due time, which is a time of the wall clock. */
void delays_follow_clock(struct scheduler *s)
{
    enum { GRAIN_MS = 100 }; /* a clock that is adjusted slowly moves by less between two calls */
    uint32_t cursor = 0;
    const struct ruled_run *ruled;
    int64_t moved_ms = s->now.stamp_ahead_ms - s->delays_ahead_ms;
    if (moved_ms < GRAIN_MS && moved_ms > -GRAIN_MS)
        return;
    s->delays_ahead_ms = s->now.stamp_ahead_ms;
    while ((ruled = map_next(&s->ruled, &cursor)) != NULL)
        if (ruled->run->attempt == 0 && ruled->run->retry.position != 0)
            run_classify(s, ruled->run);
}

/* The timers of runs keep their remaining time; the others are computed again from the clock. */
void timers_follow_clock(struct scheduler *s, int64_t back_ms)
{
    for (uint32_t i = 0; i < s->warnings.count; i++)
        s->warnings.nodes[i]->key -= back_ms; /* all of them, so their order stays */
    s->events_ms = s->pauses_ms = INT64_MIN;
}

/* Silences that were put off may be due earlier after a change of pauses or calendars. One slice of the pass over all
 * jobs. */
static void silences_follow_pauses(struct scheduler *s)
{
    struct put_off *off = &s->put_off;
    if (off->pass_at == 0) {
        off->pass_at = off->is_stale && off->has_any;
        off->has_any &= !off->is_stale;
        off->is_stale = false;
    }
    if (off->pass_at == 0)
        return;
    uint32_t cursor = job_table_cursor(&s->jobs, off->pass_at);
    struct job *job = NULL;
    for (uint32_t i = 0; i < PAUSE_SLICE_JOBS && (job = job_table_next(&s->jobs, &cursor)) != NULL; i++)
        if (job->rules != NULL && job->rules->given.max_silence_ms > 0)
            silence_watch(s, job->rules);
    off->pass_at = job != NULL ? job->serial + 1 : 0;
    s->again |= job != NULL || off->is_stale;
}

enum status tally_changed(struct scheduler *s, uint64_t serial, struct bytes row)
{
    struct job *job = scheduler_job(s, serial);
    struct job_tally tally;
    struct error err;
    enum status status = row_decode(&tallies_table, row, &tally, &err);
    if (status != STATUS_OK || job == NULL || job->rules == NULL)
        return status;
    job->rules->since_ms = tally.since_ms;
    job->rules->is_silent = tally.is_silent != 0;
    job->rules->turn_round = tally.turn_round;
    if (memcmp(&job->rules->moves, &tally.moves, sizeof tally.moves) != 0) {
        job->rules->moves = tally.moves;
        job_follow_moves(s, job);
        job_aim(s, job);
        scheduler_queue_job(s, job);
    }
    silence_watch(s, job->rules);
    return STATUS_OK;
}

struct noting {
    struct flight *flight;
    struct note items[DECISIONS_PER_ENTRY_MAX];
    uint32_t count;
};

/* A note of a job is named by its serial: ids of runs have a time in front, which is never 0. */
static struct id item_of_job(uint64_t serial)
{
    struct id item = {{0}};
    store_be64(item.bytes + 8, serial);
    return item;
}

static bool add_note(struct scheduler *s, struct noting *noting, const struct note *note, const struct id *item)
{
    if (noting->count == DECISIONS_PER_ENTRY_MAX)
        return false;
    if (noting->flight == NULL)
        noting->flight = flight_begin(s, COMMAND_NOTE);
    if (noting->flight == NULL || !flight_add(noting->flight, (union flight_item){.execution = *item}))
        return false;
    noting->items[noting->count++] = *note;
    return true;
}

/* A pause keeps it quiet: what still runs after the pause is reported then. */
static void note_runs(struct scheduler *s, struct noting *noting, int64_t now_ms)
{
    struct heap_node *top;
    int64_t until_ms;
    while ((top = heap_peek(&s->warnings)) != NULL && top->key <= now_ms) {
        const struct run *run = ((struct ruled_run *)((char *)top - offsetof(struct ruled_run, warning)))->run;
        struct note note = {.kind = EVENT_RUNNING_TOO_LONG, .serial = run->serial, .execution = run->execution};
        if (s->pauses != NULL && job_is_paused(s, run->serial, now_ms, &until_ms)) {
            if (heap_set(&s->warnings, top, until_ms) != STATUS_OK)
                return; /* a node that is in the heap needs no memory */
            continue;
        }
        const bool is_review = warning_due_ms(run) == 0, is_of_job = is_review && review_due_ms(s, run) != 0;
        if (is_of_job)
            note.execution = (struct id){{0}};
        const bool is_too_early = is_review && !is_of_job && s->now.feature_level < LEVEL_STRICT_COMMANDS;
        if (!is_too_early && !add_note(s, noting, &note, &run->execution))
            return;
        heap_remove(&s->warnings, top);
    }
}

/* Time in a pause does not count. By stamps, as in job_tally; INT64_MAX: the job is paused, and its next change or
 * that of the pause tells. */
static int64_t silent_at(struct scheduler *s, const struct rules *rules, int64_t now_ms)
{
    int64_t since_ms = rules->since_ms - s->now.stamp_ahead_ms, until_ms;
    if (s->pauses != NULL && job_is_paused(s, rules->job->serial, now_ms, &until_ms))
        return INT64_MAX;
    int64_t paused_ms = s->pauses != NULL ? job_paused_ms(s, rules->job->serial, since_ms, now_ms) : 0;
    const int64_t due_ms = rules->since_ms + rules->given.max_silence_ms + paused_ms;
    /* The cluster may have been away while the hosts did the work, so they get time to report. */
    const bool waits = rules->given.is_autonomous && rules->since_ms < s->led_since_ms;
    return waits && due_ms < s->led_since_ms + BACKLOG_WAIT_MS ? s->led_since_ms + BACKLOG_WAIT_MS : due_ms;
}

static void note_silences(struct scheduler *s, struct noting *noting, int64_t now_ms)
{
    struct heap_node *top;
    int64_t stamp_ms = now_ms + s->now.stamp_ahead_ms;
    uint32_t work = 0;
    for (uint32_t i = 0; i < PAUSE_SLICE_JOBS && work < SILENCE_WORK_PER_TURN; i++) {
        top = heap_peek(&s->silences);
        if (top == NULL || top->key > stamp_ms)
            return;

        struct rules *rules = (struct rules *)((char *)top - offsetof(struct rules, silence));
        struct note note = {.kind = EVENT_SILENT, .serial = rules->job->serial};
        struct id item = item_of_job(rules->job->serial);
        int64_t due_ms = silent_at(s, rules, now_ms);
        if (due_ms <= stamp_ms)
            due_ms = stamp_ms + silence_wait_ms(s, rules->job, &work);
        if (due_ms > stamp_ms) {
            s->put_off.has_any = true;
            if (heap_set(&s->silences, top, due_ms) != STATUS_OK)
                return; /* a node that is in the heap needs no memory */
            continue;
        }
        if (!add_note(s, noting, &note, &item))
            return;
        rules->note_in_flight = true;
        heap_remove(&s->silences, top);
    }
}

void notes_propose(struct scheduler *s, int64_t now_ms)
{
    if (s->led_since_ms == 0)
        s->led_since_ms = now_ms + s->now.stamp_ahead_ms;
    silences_follow_pauses(s);
    if (heap_peek(&s->warnings) == NULL && heap_peek(&s->silences) == NULL)
        return; /* usual, and the list below is large */
    struct noting noting = {.flight = NULL};
    note_runs(s, &noting, now_ms);
    note_silences(s, &noting, now_ms);
    if (noting.flight == NULL)
        return;
    note_encode(noting.items, noting.count, &s->arena);
    flight_end(s, noting.flight);
}

void note_clear_in_flight(struct scheduler *s, const struct id *item)
{
    const struct run *run = scheduler_find_run(s, item);
    struct ruled_run *ruled = run != NULL ? ruled_of(s, run) : NULL;
    struct job *job = id_time_ms(item) == 0 ? scheduler_job(s, load_be64(item->bytes + 8)) : NULL;
    if (ruled != NULL)
        warning_watch(s, ruled);
    if (job == NULL || job->rules == NULL)
        return;
    job->rules->note_in_flight = false;
    silence_watch(s, job->rules);
}
