/* Writes a forecast as JSON. */
#include <stdlib.h>
#include <string.h>

#include "node/forecast/forecast_internal.h"

static void write_subject(struct json_writer *w, const struct forecast_subject *subject)
{
    json_object_begin(w);
    json_member_string(w, "kind", subject->kind);
    json_member_string(w, "id", subject->id);
    json_member_string(w, "name", subject->name);
    json_member_string(w, "place", subject->place);
}

/* --- steps --- */

static void complete_steps(struct forecast *f, struct forecast_step *ret_sum)
{
    int64_t spanning = 0, frequent_spanning = 0;
    *ret_sum = (struct forecast_step){.runs = 0};
    for (struct forecast_step *step = f->steps; step < f->steps + f->step_count; step++) {
        spanning += step->spanning;
        step->busy_ms += spanning * f->step_ms;
        frequent_spanning += step->frequent_spanning;
        step->frequent_busy_ms += frequent_spanning * f->step_ms;
        step->spanning = step->frequent_spanning = 0;
        ret_sum->runs += step->runs;
        ret_sum->skipped += step->skipped;
        ret_sum->lock_waits += step->lock_waits;
        ret_sum->missed_deadlines += step->missed_deadlines;
        ret_sum->busy_ms += step->busy_ms;
    }
}

static void write_counts(struct json_writer *w, const struct forecast_step *step)
{
    json_member_int(w, "runs", (int64_t)step->runs);
    json_member_int(w, "busy_ms", step->busy_ms);
    json_member_int(w, "skipped", (int64_t)step->skipped);
    json_member_int(w, "lock_waits", (int64_t)step->lock_waits);
    json_member_int(w, "missed_deadlines", (int64_t)step->missed_deadlines);
}

static void write_steps(struct json_writer *w, const struct forecast *f)
{
    json_key(w, "steps");
    json_array_begin(w);
    for (uint32_t i = 0; i < f->step_count; i++) {
        json_object_begin(w);
        json_member_time(w, "start", f->from_ms + i * f->step_ms);
        write_counts(w, &f->steps[i]);
        if (f->steps[i].frequent_runs > 0 || f->steps[i].frequent_busy_ms > 0) {
            json_member_int(w, "frequent_runs", (int64_t)f->steps[i].frequent_runs);
            json_member_int(w, "frequent_busy_ms", f->steps[i].frequent_busy_ms);
        }
        json_object_end(w);
    }
    json_array_end(w);
}

/* The first of the hours that lie ahead in full and have the least work. A start counts as a minute of it, because
 * not each duration is known. */
static void write_quietest(struct json_writer *w, const struct forecast *f)
{
    const uint32_t width = (uint32_t)(HOUR_MS / f->step_ms);
    int64_t start_ms = 0, least_ms = INT64_MAX;
    struct forecast_step best = {.runs = 0}, sum = {.runs = 0};
    for (uint32_t i = 0; i < f->step_count; i++) {
        const int64_t at_ms = f->from_ms + (i + INT64_C(1)) * f->step_ms - HOUR_MS;
        sum.runs += f->steps[i].runs - (i >= width ? f->steps[i - width].runs : 0);
        sum.busy_ms += f->steps[i].busy_ms - (i >= width ? f->steps[i - width].busy_ms : 0);
        const int64_t work_ms = sum.busy_ms + (int64_t)sum.runs * MINUTE_MS;
        if (at_ms < later(f->from_ms, f->now_ms) || at_ms + HOUR_MS > f->until_ms || work_ms >= least_ms)
            continue;
        start_ms = at_ms;
        least_ms = work_ms;
        best = sum;
    }
    json_key(w, "quietest_hour");
    if (least_ms == INT64_MAX) {
        json_null(w);
        return;
    }
    json_object_begin(w);
    json_member_time(w, "start", start_ms);
    json_member_int(w, "runs", (int64_t)best.runs);
    json_member_int(w, "busy_ms", best.busy_ms);
    json_object_end(w);
}

/* --- lists --- */

static void write_runs(struct json_writer *w, struct forecast *f)
{
    forecast_trim_items(f);
    json_key(w, "runs");
    json_array_begin(w);
    for (const struct forecast_item *item = f->items; f->item_count > 0 && item < f->items + f->item_count; item++) {
        write_subject(w, item->subject);
        json_member_time(w, "due", item->due_ms);
        json_member_time(w, "start", item->start_ms);
        json_member_time(w, "end", item->end_ms);
        json_member_int(w, "sets", item->sets);
        json_member_string(w, "after", item->source != NULL ? item->source->name : NULL);
        json_member_string(w, "waits_for_lock", item->lock);
        json_member_bool(w, "misses_deadline", item->is_late);
        json_member_bool(w, "needs_approval", item->subject->needs_approval);
        json_object_end(w);
    }
    json_array_end(w);
}

static int by_runs(const void *first, const void *second)
{
    const struct forecast_frequent *a = first, *b = second;
    return a->runs != b->runs ? (a->runs < b->runs) - (a->runs > b->runs) : strcmp(a->subject->name, b->subject->name);
}

static void write_frequent(struct json_writer *w, struct forecast *f)
{
    if (f->frequent_count > 0)
        qsort(f->frequent, f->frequent_count, sizeof *f->frequent, by_runs);
    json_key(w, "frequent");
    json_array_begin(w);
    for (uint32_t i = 0; i < f->frequent_count && i < f->limit; i++) {
        write_subject(w, f->frequent[i].subject);
        json_member_int(w, "runs", (int64_t)f->frequent[i].runs);
        json_member_bool(w, "estimate", f->frequent[i].is_estimate);
        if (f->frequent[i].usual_ms >= 0)
            json_member_int(w, "typical_ms", f->frequent[i].usual_ms);
        else
            json_member_null(w, "typical_ms");
        json_object_end(w);
    }
    json_array_end(w);
}

static int by_urgency(const void *first, const void *second)
{
    const struct forecast_conflict *a = first, *b = second;
    const int order = a->kind != b->kind ? (int)a->kind - (int)b->kind : (a->at_ms > b->at_ms) - (a->at_ms < b->at_ms);
    return order != 0 ? order : strcmp(a->subject->name, b->subject->name);
}

static void write_conflicts(struct json_writer *w, struct forecast *f)
{
    static const char *const kinds[] = {"deadline", "lock", "overlap", "alert_delay"};
    if (f->conflict_count > 0)
        qsort(f->conflicts, f->conflict_count, sizeof *f->conflicts, by_urgency);
    json_key(w, "conflicts");
    json_array_begin(w);
    for (uint32_t i = 0; i < f->conflict_count && i < f->limit; i++) {
        json_object_begin(w);
        json_member_string(w, "kind", kinds[f->conflicts[i].kind]);
        json_member_string(w, "job_name", f->conflicts[i].subject->name);
        json_member_time(w, "at", f->conflicts[i].at_ms);
        json_member_int(w, "count", (int64_t)f->conflicts[i].count);
        json_member_string(w, "text", f->conflicts[i].text);
        json_object_end(w);
    }
    json_array_end(w);
}

void forecast_write(struct forecast *f, struct json_writer *w)
{
    struct forecast_step sum;
    complete_steps(f, &sum);
    json_object_begin(w);
    json_member_time(w, "from", f->from_ms);
    json_member_time(w, "until", f->until_ms);
    json_member_int(w, "step_ms", f->step_ms);
    json_key(w, "totals");
    json_object_begin(w);
    write_counts(w, &sum);
    json_member_int(w, "jobs", f->jobs);
    json_member_int(w, "unknown_durations", f->unknown_durations);
    json_member_int(w, "lines_without_times", f->lines_without_times);
    json_member_int(w, "listable_runs", (int64_t)f->listable);
    json_member_int(w, "frequent", f->frequent_count);
    json_member_int(w, "conflicts", f->conflict_count);
    json_object_end(w);
    json_member_time(w, "checked_until", f->checked_until_ms != NEVER ? f->checked_until_ms : 0);
    write_quietest(w, f);
    write_conflicts(w, f);
    write_frequent(w, f);
    write_runs(w, f);
    write_steps(w, f);
    json_object_end(w);
}
