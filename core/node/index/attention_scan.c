#include "node/index/attention_scan.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/base/cleanup.h"
#include "model/lookup.h"
#include "model/scope.h"
#include "node/index/job_filter.h"
#include "node/views/shown_state.h"
#include "state/preflight/preflight.h"
#include "state/scheduler/pause_table.h"
#include "state/tables.h"

enum { COPIES_BYTES_MAX = 256 << 20, PAUSED_NAMES_BYTES_MAX = 256 << 10 };

void attention_scan_deinit(struct attention_scan *scan)
{
    if (scan->copied_bytes != NULL)
        *scan->copied_bytes -= scan->entry_count * sizeof *scan->entries;
    scan->copied_bytes = NULL;
    health_reader_deinit(&scan->reader.health);
    problem_list_deinit(&scan->problems);
    free(scan->entries);
    free(scan->candidates);
    free(scan->running);
    scan->running = NULL;
    scan->entries = NULL;
    scan->candidates = NULL;
}

static bool add_candidate(struct attention_scan *scan, uint64_t serial)
{
    if (!ARRAY_RESERVE(&scan->candidates, &scan->capacity, scan->count + 1))
        return false;
    scan->candidates[scan->count++] = (struct attention_candidate){.serial = serial};
    return true;
}

static bool add_running(struct attention_scan *scan, uint64_t serial)
{
    if (!ARRAY_RESERVE(&scan->running, &scan->running_capacity, scan->counts.running_jobs + 1))
        return false;
    scan->running[scan->counts.running_jobs++] = serial;
    return true;
}

/* Only a notable job adds anything. */
static bool take_entry(struct attention_scan *scan, const struct job_entry *entry)
{
    if (entry->is_hidden && scan->is_of_list)
        return true;
    if (entry->is_hidden)
        scan->hidden = entry->serial;
    scan->counts.running += entry->running;
    if (entry->running > 0 && !add_running(scan, entry->serial))
        return false;
    return !job_entry_is_notable(entry) || add_candidate(scan, entry->serial);
}

/* A scope is looked up on the thread pool, for a copy of the index. Many requests may wait there. */
static bool copy_entries(struct attention_scan *scan, struct indexes *indexes)
{
    const struct job_entry *entry;
    const uint64_t bytes = indexes->jobs.count * sizeof *entry;
    uint32_t cursor = 0;
    if (indexes->copied_entries_bytes > 0 && indexes->copied_entries_bytes + bytes > COPIES_BYTES_MAX)
        return false;
    scan->entries = malloc(bytes + sizeof *entry);
    if (scan->entries == NULL)
        return false;
    while ((entry = last_runs_next(&indexes->jobs, &cursor)) != NULL)
        scan->entries[scan->entry_count++] = *entry;
    scan->copied_bytes = &indexes->copied_entries_bytes;
    *scan->copied_bytes += bytes;
    return true;
}

bool attention_scan_begin(struct attention_scan *scan, struct indexes *indexes, const struct caller *caller,
                          bool is_of_list)
{
    const struct job_entry *entry;
    uint32_t cursor = 0;
    *scan = (struct attention_scan){.caller = *caller, .is_of_list = is_of_list};
    bool is_good = attention_reader_init(&scan->reader, indexes->registry, indexes->scheduler,
                                         cluster_wall_ms(indexes->cluster), &scan->caller);
    if (!scope_sees_all(&scan->caller.scope))
        return is_good && copy_entries(scan, indexes);
    scan->counts.jobs = indexes->jobs.shown;
    scan->counts.enabled = indexes->jobs.enabled;
    scan->counts.health[HEALTH_DISABLED] = indexes->jobs.disabled;
    while (is_good && (entry = last_runs_next_notable(&indexes->jobs, &cursor)) != NULL)
        is_good = take_entry(scan, entry);
    return is_good;
}

/* --- on the thread pool --- */

static enum status take_scope(struct attention_scan *scan, struct state_view *view, struct error *err)
{
    for (uint32_t i = 0; i < scan->entry_count; i++) {
        struct job_entry *entry = &scan->entries[i];
        if (!scope_has_job(view, entry->serial, &scan->caller.scope)) {
            entry->serial = 0;
            continue;
        }
        scan->counts.jobs += !entry->is_hidden;
        scan->counts.enabled += entry->is_enabled && !entry->is_hidden;
        scan->counts.health[HEALTH_DISABLED] += job_entry_is_disabled(entry);
        if (!take_entry(scan, entry))
            return error_no_memory(err);
    }
    return STATUS_OK;
}

/* A job with the health OK that still needs attention. */
static enum status add_warned(struct attention_scan *scan, uint64_t serial, struct error *err)
{
    scan->counts.warned++;
    if (!scan->keeps_shown)
        return STATUS_OK;
    return add_candidate(scan, serial) ? STATUS_OK : error_no_memory(err);
}

/* Leaves the jobs with early warnings to judge_warned_jobs, because most of them are no candidates. */
static enum status judge_healthy(struct attention_scan *scan, struct state_view *view, uint64_t serial,
                                 struct error *err)
{
    enum shown_state trouble;
    TRY(shown_trouble_read(&scan->reader.health, view, serial, &trouble, err));
    if (trouble == SHOWN_AS_HEALTH || trouble == SHOWN_CANNOT_START || trouble == SHOWN_ENDED)
        return STATUS_OK;
    scan->counts.at_risk += trouble == SHOWN_AT_RISK;
    return add_warned(scan, serial, err);
}

static enum status judge_warned_job(struct attention_scan *scan, struct state_view *view, uint64_t serial,
                                    struct error *err)
{
    struct job_health health;
    TRY(job_health_read(&scan->reader.health, view, serial, &health, err));
    if (health.state != HEALTH_OK)
        return STATUS_OK;

    enum shown_state trouble;
    TRY(shown_trouble_read(&scan->reader.health, view, serial, &trouble, err));
    if (trouble != SHOWN_CANNOT_START && trouble != SHOWN_ENDED)
        return STATUS_OK;
    scan->counts.cannot_start += trouble == SHOWN_CANNOT_START;
    scan->counts.ended += trouble == SHOWN_ENDED;
    return add_warned(scan, serial, err);
}

static enum status judge_warned_jobs(struct attention_scan *scan, struct state_view *view, struct error *err)
{
    struct rows rows = rows_of(view, KEY(&early_warnings_table), err);
    enum status status = STATUS_OK;
    uint64_t previous = 0;
    while (status == STATUS_OK && rows_next_key(&rows)) {
        const uint64_t serial = key_number(&rows.key, 0);
        if (serial != previous && scope_has_job(view, serial, &scan->caller.scope))
            status = or_absent(judge_warned_job(scan, view, serial, err));
        previous = serial;
    }
    return rows_end(&rows, status);
}

/* The index counts runs that wait as running, too. */
static enum status judge_running(struct attention_scan *scan, struct state_view *view, struct error *err)
{
    for (uint32_t i = 0; i < scan->counts.running_jobs; i++) {
        bool is_running = false;
        TRY(shown_is_running(view, scan->running[i], &is_running, err));
        scan->counts.at_work += is_running;
        if (is_running || !scan->keeps_shown)
            scan->running[scan->running_count++] = scan->running[i];
    }
    return STATUS_OK;
}

/* Keeps the candidates that need attention. The job of the backups is in no count of jobs. */
static enum status judge_candidates(struct attention_scan *scan, struct state_view *view, struct error *err)
{
    const struct health_reader *reader = &scan->reader.health;
    const uint32_t count = scan->count;
    scan->count = 0;
    for (uint32_t i = 0; i < count; i++) {
        const uint64_t serial = scan->candidates[i].serial;
        struct job_health health;
        enum status status = scan->is_of_list
                                 ? job_health_read(reader, view, serial, &health, err)
                                 : problem_list_add_judged(&scan->problems, reader, view, serial, &health, err);
        if (status != STATUS_OK && status != STATUS_NOT_FOUND)
            return status;
        scan->counts.health[HEALTH_DISABLED] += status == STATUS_OK && health.is_acknowledged;
        const bool is_healthy = status == STATUS_OK && health.state == HEALTH_OK;
        if (is_healthy && serial != scan->hidden)
            TRY(judge_healthy(scan, view, serial, err));
        if (status != STATUS_OK || !health_needs_attention(health.state))
            continue;
        scan->counts.health[health.state] += serial != scan->hidden;
        scan->candidates[scan->count++] = (struct attention_candidate){serial, attention_urgency(&health)};
        scan->counts.attention++;
    }
    TRY(judge_warned_jobs(scan, view, err));
    return scan->is_of_list ? judge_running(scan, view, err)
                            : problem_list_add_others(&scan->problems, reader, view, err);
}

static bool is_counted_as_paused(struct attention_scan *scan, const struct job_row *job)
{
    struct error ignored; /* a read of the job reports a damaged row */
    bool is_in_scope = true;
    if (job_is_disabled_by_person(job) || job_is_hidden(job->document) ||
        !health_is_paused(&scan->reader.health, job->document, NULL))
        return false;
    if (scope_is_all(&scan->caller.scope))
        return true;
    struct job_filter filter = {.scope = scan->caller.scope};
    return job_filter_matches(&filter, job, &is_in_scope, &ignored) == STATUS_OK && is_in_scope;
}

static enum status count_paused_of_all(struct attention_scan *scan, struct state_view *view, struct error *err)
{
    struct rows rows = rows_of(view, KEY(&jobs_table), err);
    struct job_row job;
    struct error ignored; /* a read of the job reports a damaged row */
    while (rows_next_key(&rows))
        if (job_row_decode(rows.bytes, &job, &ignored) == STATUS_OK)
            scan->counts.health[HEALTH_PAUSED] += is_counted_as_paused(scan, &job);
    return rows_end(&rows, STATUS_OK);
}

static void count_paused_of_name(struct attention_scan *scan, struct state_view *view, const char *name)
{
    struct id id;
    struct error ignored; /* the job may be deleted; a read of the job reports a damaged row */
    if (state_find_job(view, name, strlen(name), &id, &ignored) != STATUS_OK)
        return;

    struct job_row job;
    if (state_get_job(view, &id, &job, &ignored) == STATUS_OK)
        scan->counts.health[HEALTH_PAUSED] += is_counted_as_paused(scan, &job);
}

/* Most pauses name a few jobs, and then only these jobs are read. */
static enum status count_paused(struct attention_scan *scan, struct state_view *view, struct error *err)
{
    const struct health_reader *reader = &scan->reader.health;
    auto_buffer struct buffer names = {.limit = PAUSED_NAMES_BYTES_MAX};
    if (!pause_table_append_names(reader->pauses, reader->now_ms, &names) || names.failed != STATUS_OK)
        return count_paused_of_all(scan, view, err);

    for (const char *name = NULL; (name = texts_next(buffer_bytes(&names), name)) != NULL;)
        count_paused_of_name(scan, view, name);
    return STATUS_OK;
}

/* The index can be older than the view, so the other counts may exceed the jobs for a moment. */
static void count_the_rest(struct attention_scan *scan, enum health_state state)
{
    uint32_t counted = 0;
    for (int other = 0; other < HEALTH_COUNT; other++)
        counted += scan->counts.health[other];
    scan->counts.health[state] = scan->counts.jobs > counted ? scan->counts.jobs - counted : 0;
}

static int by_urgency(const void *a, const void *b)
{
    const struct attention_candidate *x = a, *y = b;
    if (x->urgency != y->urgency)
        return x->urgency < y->urgency ? 1 : -1;
    return (x->serial > y->serial) - (x->serial < y->serial);
}

enum status attention_scan_problems(struct attention_scan *scan, struct state_view *view, struct error *err)
{
    const struct health_reader *reader = &scan->reader.health;
    enum status status = take_scope(scan, view, err);
    for (uint32_t i = 0; i < scan->count && status == STATUS_OK; i++)
        status = problem_list_add_job(&scan->problems, reader, view, scan->candidates[i].serial, false, err);
    return status == STATUS_OK ? problem_list_add_others(&scan->problems, reader, view, err) : status;
}

enum status attention_scan_read(struct attention_scan *scan, struct state_view *view, struct error *err)
{
    const bool is_all_paused = scan->reader.health.are_all_paused;
    enum status status = take_scope(scan, view, err);
    if (status == STATUS_OK)
        status = judge_candidates(scan, view, err);
    if (status == STATUS_OK && scan->reader.health.pause_count > 0 && !is_all_paused)
        status = count_paused(scan, view, err);
    count_the_rest(scan, is_all_paused ? HEALTH_PAUSED : HEALTH_OK);
    if (status == STATUS_OK && scan->count > 0)
        qsort(scan->candidates, scan->count, sizeof scan->candidates[0], by_urgency);
    return status;
}

void attention_scan_append_health(const struct attention_scan *scan, struct buffer *out)
{
    for (int state = 0; state < HEALTH_COUNT; state++)
        buffer_appendf(out, "%s\"%s\":%u", state == 0 ? ",\"health\":{" : ",", health_name((enum health_state)state),
                       scan->counts.health[state]);
    buffer_appendf(out, "},\"shown\":{\"attention\":%u,\"cannot_start\":%u",
                   scan->counts.attention + scan->counts.warned, scan->counts.cannot_start);
    if (scan->counts.ended > 0)
        buffer_appendf(out, ",\"ended\":%u", scan->counts.ended);
    if (scan->counts.at_risk > 0)
        buffer_appendf(out, ",\"at_risk\":%u", scan->counts.at_risk);
    if (scan->is_of_list)
        buffer_appendf(out, ",\"running\":%u", scan->counts.at_work);
    buffer_append_char(out, '}');
}
