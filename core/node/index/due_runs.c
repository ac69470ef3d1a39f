#include "node/index/due_runs.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/codec.h"
#include "lib/base/map.h"
#include "lib/schedule/calendar.h"
#include "state/jobs/selection.h"
#include "state/tables.h"

#define MINUTE_MS INT64_C(60000)

enum {
    DUE_TIMES_MAX = 1500,       /* that are computed for one schedule; the others are estimated */
    DUE_TIMES_OF_FREQUENT = 60, /* the same for one that has so many within FREQUENT_MS */
    FREQUENT_MS = 10 * 60 * 1000,
    KEY_MAX = JOB_SCHEDULES_MAX * (JOB_SCHEDULE_TEXT_MAX + 1) + ZONE_TEXT_SIZE + 8,
};

/* Jobs with the same schedule are due at the same times, unless it has an H or counts from the job's creation. */
struct pattern {
    struct schedule *schedule;
    uint32_t jobs;
    size_t key_size;
    char key[];
};

struct counting {
    struct state_view *view;
    const struct due_span *span;
    bool (*wants)(void *arg, uint64_t serial);
    void *arg;
    struct minutes *minutes;
    struct zone_table *zones;
    struct map patterns;
    struct buffer key;
    struct error *err;
};

/* --- due times --- */

/* The same number in each minute as on average before. */
static void estimate(const struct counting *c, int64_t first_ms, int64_t last_ms, int64_t end_ms, uint64_t due_times)
{
    const uint64_t length_ms = (uint64_t)(last_ms - first_ms) + 1;
    uint64_t rest = 0;
    for (int64_t at_ms = last_ms / MINUTE_MS * MINUTE_MS + MINUTE_MS; at_ms < end_ms; at_ms += MINUTE_MS) {
        rest += due_times * (uint64_t)MINUTE_MS;
        minutes_add(c->minutes, at_ms, MINUTE_DUE, (uint32_t)(rest / length_ms));
        rest %= length_ms;
    }
}

static void count_due_times(const struct counting *c, const struct schedule *schedule, int64_t start_ms, int64_t end_ms,
                            uint32_t jobs)
{
    int64_t at_ms = start_ms > c->span->from_ms ? start_ms - 1 : c->span->from_ms, first_ms = 0;
    const int64_t until_ms = end_ms > 0 && end_ms < c->span->until_ms ? end_ms : c->span->until_ms;
    for (uint32_t count = 1; schedule_next(schedule, at_ms, &at_ms) && at_ms < until_ms; count++) {
        first_ms = count == 1 ? at_ms : first_ms;
        minutes_add(c->minutes, at_ms, MINUTE_DUE, jobs);
        bool is_frequent = count >= DUE_TIMES_OF_FREQUENT && at_ms - first_ms <= FREQUENT_MS;
        if (count < DUE_TIMES_MAX && !is_frequent)
            continue;
        estimate(c, first_ms, at_ms, until_ms, (uint64_t)(count - 1) * jobs);
        return;
    }
}

/* --- jobs --- */

enum status spec_compile(struct zone_table *zones, const struct job_spec *spec, struct schedule **ret,
                         struct error *err)
{
    const struct zone *zone;
    const struct schedule_options options = {.dst_gap = spec->dst_gap,
                                             .dst_overlap = spec->dst_overlap,
                                             .day_match = spec->day_match,
                                             .job = &spec->id,
                                             .allows_reboot = true,
                                             .from_anchor = spec->rules.start_ms > 0}; /* as scheduler_compile */
    enum status status = zone_table_get(zones, spec->timezone, &zone, err);
    return status != STATUS_OK
               ? status
               : schedule_parse(spec->schedules, spec->schedule_count, zone, options,
                                spec->rules.start_ms > 0 ? spec->rules.start_ms : spec->anchor_ms, ret, err);
}

/* An H that is a value of its own, not one of THU. */
static bool has_own_values(const char *text)
{
    for (const char *at = strchr(text, 'H'); at != NULL; at = strchr(at + 1, 'H'))
        if (at == text || strchr(" ,", at[-1]) != NULL)
            return true;
    return false;
}

/* False: the schedule is the job's own. */
static bool write_key(const struct job_spec *spec, struct buffer *out)
{
    const char options[] = {(char)spec->dst_gap, (char)spec->dst_overlap, (char)spec->day_match};
    buffer_clear(out);
    for (uint32_t i = 0; i < spec->schedule_count; i++) {
        const char *text = spec->schedules[i];
        if (strncmp(text, "@every", 6) == 0 || spec_counts_from_end(spec) || text[0] == 'R' || has_own_values(text))
            return false;
        buffer_append(out, text, strlen(text) + 1);
    }
    buffer_append(out, spec->timezone, strlen(spec->timezone) + 1);
    buffer_append(out, options, sizeof options);
    return spec->rules.start_ms == 0 && spec->rules.end_ms == 0 && out->failed == STATUS_OK;
}

static enum status add_pattern(struct counting *c, const struct job_spec *spec)
{
    struct error ignored; /* the job is held: it is due at no time */
    struct pattern *pattern = map_get(&c->patterns, c->key.data, c->key.size);
    if (pattern != NULL) {
        pattern->jobs++;
        return STATUS_OK;
    }
    pattern = malloc(sizeof *pattern + c->key.size);
    if (pattern == NULL)
        return error_no_memory(c->err);
    *pattern = (struct pattern){.jobs = 1, .key_size = c->key.size};
    memcpy(pattern->key, c->key.data, c->key.size);
    if (map_put(&c->patterns, pattern->key, pattern->key_size, pattern, NULL) != STATUS_OK) {
        free(pattern);
        return error_no_memory(c->err);
    }
    if (spec_compile(c->zones, spec, &pattern->schedule, &ignored) != STATUS_OK)
        pattern->schedule = NULL;
    return STATUS_OK;
}

static enum status count_job(struct counting *c, const struct job_spec *spec)
{
    struct schedule *schedule = NULL;
    struct error ignored; /* as above */
    if (!spec->enabled || spec->schedule_count == 0 ||
        strncmp(spec->name, NOTIFIER_PREFIX, sizeof NOTIFIER_PREFIX - 1) == 0 || !c->wants(c->arg, spec->serial))
        return STATUS_OK;
    if (write_key(spec, &c->key))
        return add_pattern(c, spec);
    if (spec_compile(c->zones, spec, &schedule, &ignored) != STATUS_OK)
        return STATUS_OK;
    struct job_marks marks; /* the estimate for @after: as if runs took no time */
    if (schedule_after_ms(schedule) > 0 && state_get_marks(c->view, spec->serial, &marks, &ignored) == STATUS_OK)
        schedule_count_from(schedule, marks.mark_ms, spec->rules.start_ms,
                            &(struct calendar_rules){.exclude_count = 0});
    count_due_times(c, schedule, spec->rules.start_ms, spec->rules.end_ms, 1);
    schedule_free(schedule);
    return STATUS_OK;
}

static void end_patterns(struct counting *c)
{
    struct pattern *pattern;
    uint32_t cursor = 0;
    while ((pattern = map_next(&c->patterns, &cursor)) != NULL) {
        if (pattern->schedule != NULL)
            count_due_times(c, pattern->schedule, 0, 0, pattern->jobs);
        schedule_free(pattern->schedule);
        free(pattern);
    }
    map_deinit(&c->patterns);
}

enum status due_runs_count(struct state_view *view, struct zone_loader zones, const struct due_span *span,
                           bool (*wants)(void *arg, uint64_t serial), void *arg, struct minutes *minutes,
                           struct error *err)
{
    struct counting c = {.view = view, .span = span, .wants = wants, .arg = arg, .minutes = minutes, .err = err};
    enum status status = zone_table_new(zones, &c.zones, err);
    if (status != STATUS_OK)
        return status;
    map_init(&c.patterns);
    buffer_init(&c.key, KEY_MAX);
    struct rows rows = rows_of(view, KEY(&sched_table), err);
    for (struct job_spec spec; status == STATUS_OK && rows_next(&rows, &spec);)
        status = count_job(&c, &spec);
    end_patterns(&c);
    buffer_deinit(&c.key);
    zone_table_free(c.zones);
    return rows_end(&rows, status);
}
