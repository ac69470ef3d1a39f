#include "node/index/job_metrics.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/base/codec.h"
#include "lib/base/turn.h"
#include "node/index/problem_list.h"
#include "state/tables.h"
#include "state/trials/names.h"

struct figures {
    uint64_t serial;
    int64_t success_ms, duration_ms; /* as in job_marks */
    uint32_t failures;
    bool is_read; /* the three above are set */
    char name[JOB_NAME_TEXT_SIZE];
};

struct job_metrics {
    uint32_t max, count;
    struct figures **items; /* the jobs that are shown, by serial; the capacity is `max` */
    uint64_t reached;       /* of the jobs without METRICS_TAG, those up to this serial are shown */
    enum {
        MISSING_NOTHING,
        MISSING_SOME, /* the table is not full, so later jobs may enter it */
        MISSING_ALL,  /* all jobs must be looked at */
    } missing;
    struct buffer measured; /* uint64_t, ascending: the serials of all jobs with METRICS_TAG */
};

struct job_metrics *job_metrics_new(uint32_t max)
{
    struct job_metrics *metrics = calloc(1, sizeof *metrics);
    if (metrics == NULL)
        return NULL;
    metrics->max = max;
    metrics->missing = MISSING_ALL;
    buffer_init(&metrics->measured, (size_t)JOBS_MAX * 2 * sizeof(uint64_t));
    return metrics;
}

static void forget_items(struct job_metrics *metrics)
{
    for (uint32_t i = 0; i < metrics->count; i++)
        free(metrics->items[i]);
    free(metrics->items);
    metrics->items = NULL;
    metrics->count = 0;
    metrics->missing = MISSING_ALL;
}

void job_metrics_free(struct job_metrics *metrics)
{
    if (metrics == NULL)
        return;
    forget_items(metrics);
    buffer_deinit(&metrics->measured);
    free(metrics);
}

uint32_t job_metrics_count(const struct job_metrics *metrics)
{
    return metrics->count;
}

/* --- jobs that are shown --- */

/* The place of the first one with this serial or a higher one. */
static uint32_t place_of(const struct job_metrics *metrics, uint64_t serial)
{
    uint32_t at;
    BINARY_SEARCH(at, 0, metrics->count, metrics->items[at]->serial >= serial);
    return at;
}

static struct figures *find(const struct job_metrics *metrics, uint64_t serial)
{
    uint32_t at = place_of(metrics, serial);
    return at < metrics->count && metrics->items[at]->serial == serial ? metrics->items[at] : NULL;
}

static struct figures *new_figures(uint64_t serial, const struct job_spec *spec)
{
    struct figures *job = calloc(1, sizeof *job);
    if (job == NULL)
        return NULL;
    job->serial = serial;
    memcpy(job->name, spec->name, sizeof job->name);
    return job;
}

static void insert(struct job_metrics *metrics, struct figures *job)
{
    uint32_t at = place_of(metrics, job->serial);
    memmove(&metrics->items[at + 1], &metrics->items[at], (metrics->count - at) * sizeof metrics->items[0]);
    metrics->items[at] = job;
    metrics->count++;
}

static void remove_at(struct job_metrics *metrics, uint32_t at)
{
    free(metrics->items[at]);
    metrics->count--;
    memmove(&metrics->items[at], &metrics->items[at + 1], (metrics->count - at) * sizeof metrics->items[0]);
}

static void take_marks(struct figures *job, const struct job_marks *marks)
{
    job->success_ms = marks->success_ms;
    job->duration_ms = marks->duration_ms;
    job->failures = marks->failures;
    job->is_read = true;
}

/* --- jobs with METRICS_TAG --- */

static uint32_t measured_count(const struct job_metrics *metrics)
{
    return (uint32_t)(metrics->measured.size / sizeof(uint64_t));
}

static uint64_t measured_at(const struct job_metrics *metrics, uint32_t index)
{
    uint64_t serial;
    memcpy(&serial, metrics->measured.data + index * sizeof serial, sizeof serial);
    return serial;
}

/* The index of the first one with this serial or a higher one. */
static uint32_t measured_place(const struct job_metrics *metrics, uint64_t serial)
{
    uint32_t at;
    BINARY_SEARCH(at, 0, measured_count(metrics), measured_at(metrics, at) >= serial);
    return at;
}

static bool is_measured(const struct job_metrics *metrics, uint64_t serial)
{
    uint32_t at = measured_place(metrics, serial);
    return at < measured_count(metrics) && measured_at(metrics, at) == serial;
}

/* Without memory the job counts as one without the tag, until the next load. */
static void set_measured(struct job_metrics *metrics, uint64_t serial, bool has_tag)
{
    struct buffer *all = &metrics->measured;
    size_t at = measured_place(metrics, serial) * sizeof serial;
    if (has_tag && buffer_reserve(all, sizeof serial) != NULL) {
        memmove(all->data + at + sizeof serial, all->data + at, all->size - at);
        memcpy(all->data + at, &serial, sizeof serial);
        buffer_commit(all, sizeof serial);
    } else if (!has_tag) {
        memmove(all->data + at, all->data + at + sizeof serial, all->size - at - sizeof serial);
        all->size -= sizeof serial;
    }
}

enum status job_metrics_load(struct job_metrics *metrics, struct state_view *view, struct error *err)
{
    struct job_marks marks;
    forget_items(metrics);
    buffer_clear(&metrics->measured);
    if (metrics->max == 0)
        return STATUS_OK;
    struct rows rows = rows_of(view, KEY(&marks_table), err);
    while (rows_next(&rows, &marks)) {
        const uint64_t serial = key_number(&rows.key, 0);
        if (!marks.deleted && (marks.flags & MARKS_IS_MEASURED) != 0)
            buffer_append(&metrics->measured, &serial, sizeof serial);
    }
    return rows_end(&rows, STATUS_OK);
}

/* --- changes --- */

static bool is_hidden(const struct job_spec *spec)
{
    return strncmp(spec->name, NOTIFIER_PREFIX, sizeof NOTIFIER_PREFIX - 1) == 0 || spec->rules.watched ||
           job_name_is_trial(spec->name);
}

/* False: all jobs that are shown have the tag. */
static bool remove_newest_other(struct job_metrics *metrics)
{
    uint32_t at = place_of(metrics, metrics->reached + 1);
    while (at > 0 && is_measured(metrics, metrics->items[at - 1]->serial))
        at--;
    if (at == 0)
        return false;
    metrics->reached = metrics->items[at - 1]->serial - 1;
    remove_at(metrics, at - 1);
    return true;
}

/* Most new jobs of a large cluster have no place. */
static bool has_place(const struct job_metrics *metrics, bool has_tag)
{
    return metrics->missing != MISSING_ALL &&
           (has_tag || (metrics->count < metrics->max && metrics->missing != MISSING_SOME));
}

/* No other job has a higher serial. */
static void add_new_job(struct job_metrics *metrics, const struct state_change *change, const struct job_spec *spec,
                        bool has_tag)
{
    if (is_hidden(spec) || (metrics->count == metrics->max && !remove_newest_other(metrics)))
        return;
    struct figures *job = new_figures(change->serial, spec);
    if (job == NULL) {
        metrics->missing = MISSING_ALL;
        return;
    }
    take_marks(job, &change->marks);
    insert(metrics, job);
    if (!has_tag)
        metrics->reached = change->serial;
}

static void follow_job(struct job_metrics *metrics, const struct state_change *change)
{
    struct figures *job = find(metrics, change->serial);
    bool has_tag = (change->marks.flags & MARKS_IS_MEASURED) != 0;
    struct job_spec spec;
    struct error ignored; /* the scheduler reports it */
    if (has_tag != is_measured(metrics, change->serial)) {
        set_measured(metrics, change->serial, has_tag);
        if (!change->is_new)
            metrics->missing = MISSING_ALL;
    }
    if (job != NULL)
        take_marks(job, &change->marks);
    if (job == NULL && (!change->is_new || !has_place(metrics, has_tag)))
        return;
    if (job_spec_decode(change->serial, change->row, &spec, &ignored) != STATUS_OK)
        return;
    if (job != NULL)
        memcpy(job->name, spec.name, sizeof job->name);
    else
        add_new_job(metrics, change, &spec, has_tag);
}

static void forget_job(struct job_metrics *metrics, uint64_t serial)
{
    uint32_t at = place_of(metrics, serial);
    if (is_measured(metrics, serial))
        set_measured(metrics, serial, false);
    if (at == metrics->count || metrics->items[at]->serial != serial)
        return;
    if (measured_count(metrics) >= metrics->max)
        metrics->missing = MISSING_ALL; /* the next one with the tag takes its place */
    else if (metrics->count == metrics->max && metrics->missing == MISSING_NOTHING)
        metrics->missing = MISSING_SOME;
    remove_at(metrics, at);
}

void job_metrics_change(struct job_metrics *metrics, const struct state_change *change)
{
    if (metrics->max == 0)
        return;
    if (change->kind == CHANGE_JOB) {
        follow_job(metrics, change);
    } else if (change->kind == CHANGE_JOB_DELETED) {
        forget_job(metrics, change->serial);
    } else if (change->kind == CHANGE_MARKS) {
        struct figures *job = find(metrics, change->serial);
        if (job != NULL)
            take_marks(job, &change->marks);
    }
}

/* --- choosing --- */

/* Of the items from place `at` on. */
static enum status read_marks(struct figures *const *items, uint32_t at, uint32_t count, struct state_view *view,
                              struct error *err)
{
    enum status status = STATUS_OK;
    for (; status == STATUS_OK && at < count; at++) {
        struct job_marks marks;
        if (items[at]->is_read)
            continue;
        status = state_get_marks(view, items[at]->serial, &marks, err);
        if (status == STATUS_OK)
            take_marks(items[at], &marks);
    }
    return status;
}

struct selection {
    struct job_metrics *metrics;
    struct figures **items; /* all: the new ones; those that are known are not read again */
    uint32_t count;
    uint32_t others; /* jobs without the tag that still fit */
    uint64_t last;   /* serial of the last job that was looked at */
    enum status status;
    struct error *err;
};

/* A job behind those that are shown. */
static enum status look_at_next(struct job_metrics *metrics, struct rows *rows, struct error *err)
{
    const uint64_t serial = key_number(&rows->key, 0);
    struct job_spec spec;
    const bool is_new = find(metrics, serial) == NULL;
    if (is_new && !rows_decode_borrowed(rows, &spec))
        return rows->status;
    if (is_new && !is_hidden(&spec)) {
        struct figures *job = new_figures(serial, &spec);
        if (job == NULL)
            return error_no_memory(err);
        insert(metrics, job);
    }
    metrics->reached = serial;
    return STATUS_OK;
}

static enum status select_more(struct job_metrics *metrics, struct state_view *view, struct error *err)
{
    const uint64_t first = metrics->reached + 1;
    struct rows rows = rows_from(view, KEY(&sched_table), KEY(&sched_table, first), err);
    enum status status = STATUS_OK;
    while (status == STATUS_OK && metrics->count < metrics->max && rows_next_key(&rows))
        status = look_at_next(metrics, &rows, err);
    status = rows_end(&rows, status);
    if (status != STATUS_OK)
        return status;
    return read_marks(metrics->items, place_of(metrics, first), metrics->count, view, err);
}

static bool add(struct selection *selection, struct figures *job)
{
    if (job == NULL)
        selection->status = error_no_memory(selection->err);
    else
        selection->items[selection->count++] = job;
    return job != NULL;
}

static enum status add_oldest(struct selection *selection, struct state_view *view)
{
    struct rows rows = rows_of(view, KEY(&sched_table), selection->err);
    struct job_spec spec;
    while (selection->status == STATUS_OK && selection->others > 0 && rows_next_key(&rows)) {
        const uint64_t serial = key_number(&rows.key, 0);
        struct figures *job = find(selection->metrics, serial);
        if (job == NULL && (!rows_decode_borrowed(&rows, &spec) || is_hidden(&spec)))
            continue;
        selection->last = serial;
        selection->others -= !is_measured(selection->metrics, serial);
        (void)add(selection, job != NULL ? job : new_figures(serial, &spec)); /* the loop reads the status */
    }
    return rows_end(&rows, selection->status);
}

/* Jobs with the tag behind the last one without it. */
static enum status add_measured(struct selection *selection, struct state_view *view)
{
    const struct job_metrics *old = selection->metrics;
    for (uint32_t i = measured_place(old, selection->last + 1);
         selection->status == STATUS_OK && i < measured_count(old) && selection->count < old->max; i++) {
        struct job_spec spec;
        uint64_t serial = measured_at(old, i);
        struct figures *job = find(old, serial);
        enum status status = job == NULL ? state_get_spec(view, serial, &spec, selection->err) : STATUS_OK;
        if (status == STATUS_NOT_FOUND)
            continue; /* deleted; the change is pending */
        selection->status = status;
        if (status == STATUS_OK)
            (void)add(selection, job != NULL ? job : new_figures(serial, &spec)); /* the loop reads the status */
    }
    return selection->status;
}

/* Frees the items that are not among `kept`. Both are in the order of serials. */
static void free_items(struct figures **items, uint32_t count, struct figures *const *kept, uint32_t kept_count)
{
    for (uint32_t i = 0, at = 0; i < count; i++) {
        while (at < kept_count && kept[at]->serial < items[i]->serial)
            at++;
        if (at == kept_count || kept[at] != items[i])
            free(items[i]);
    }
    free(items);
}

static enum status select_all(struct job_metrics *metrics, struct state_view *view, struct error *err)
{
    uint32_t measured = measured_count(metrics);
    struct selection selection = {
        .metrics = metrics, .others = measured < metrics->max ? metrics->max - measured : 0, .err = err};
    enum status status = STATUS_OK;
    selection.items = calloc(metrics->max, sizeof selection.items[0]);
    if (selection.items == NULL)
        return error_no_memory(err);
    status = add_oldest(&selection, view);
    if (status == STATUS_OK)
        status = add_measured(&selection, view);
    if (status == STATUS_OK)
        status = read_marks(selection.items, 0, selection.count, view, err);
    if (status != STATUS_OK) {
        free_items(selection.items, selection.count, metrics->items, metrics->count);
        return status;
    }
    free_items(metrics->items, metrics->count, selection.items, selection.count);
    metrics->items = selection.items;
    metrics->count = selection.count;
    metrics->reached = selection.last;
    return STATUS_OK;
}

enum status job_metrics_select(struct job_metrics *metrics, struct state_view *view, struct error *err)
{
    if (metrics->missing == MISSING_NOTHING || metrics->max == 0)
        return STATUS_OK;
    enum status status =
        metrics->missing == MISSING_ALL ? select_all(metrics, view, err) : select_more(metrics, view, err);
    metrics->missing = status == STATUS_OK ? MISSING_NOTHING : MISSING_ALL;
    return status;
}

/* --- writing --- */

static bool read_success(const struct figures *job, struct scheduler *scheduler, int64_t *ret)
{
    (void)scheduler;
    *ret = job->success_ms;
    return true; /* without a sample, no rule about its age could fire */
}

static bool read_duration(const struct figures *job, struct scheduler *scheduler, int64_t *ret)
{
    (void)scheduler;
    *ret = job->duration_ms;
    return job->duration_ms != 0;
}

static bool read_failures(const struct figures *job, struct scheduler *scheduler, int64_t *ret)
{
    (void)scheduler;
    *ret = job->failures;
    return true;
}

static bool read_next(const struct figures *job, struct scheduler *scheduler, int64_t *ret)
{
    return scheduler_job_next(scheduler, job->serial, ret);
}

static const struct family {
    const char *name, *help;
    bool (*read)(const struct figures *job, struct scheduler *scheduler, int64_t *ret); /* false: no sample */
    bool is_time;                                                                       /* in ms */
} families[] = {
    {"chronos_job_last_success_time_seconds",
     "End of the job's newest successful run, since 1970 UTC; 0 without a success.", read_success, true},
    {"chronos_job_last_duration_seconds", "Time from start to end of the job's newest run.", read_duration, true},
    {"chronos_job_failures", "Results of the job that failed since its newest success.", read_failures, false},
    {"chronos_job_next_run_time_seconds", "The job's next due time, since 1970 UTC.", read_next, true},
};
enum { FAMILY_COUNT = sizeof families / sizeof families[0] };

/* Prometheus has a label `job` of its own, and renames this one; `job_name` keeps its name there. */
static void write_sample(const struct family *family, const char *job, int64_t value, struct buffer *out)
{
    buffer_append_string(out, family->name);
    buffer_append_string(out, "{job=\"");
    buffer_append_string(out, job); /* has letters, digits, "-", "_" and "." alone */
    buffer_append_string(out, "\",job_name=\"");
    buffer_append_string(out, job);
    buffer_append_string(out, "\"} ");
    buffer_append_int(out, family->is_time ? value / 1000 : value);
    if (family->is_time) {
        const char digits[] = {'.', (char)('0' + value / 100 % 10), (char)('0' + value / 10 % 10),
                               (char)('0' + value % 10)};
        buffer_append(out, digits, sizeof digits);
    }
    buffer_append_char(out, '\n');
}

/* False: `out` is full, or the slice is over. */
static bool write_family(const struct job_metrics *metrics, struct scheduler *scheduler, struct job_metrics_place *at,
                         size_t size_max, struct buffer *out)
{
    const struct family *family = &families[at->family];
    int64_t value;
    if (at->serial == 0)
        metrics_head(out, family->name, "gauge", family->help);
    const struct turn_slice slice = turn_slice_begin();
    for (uint32_t first = place_of(metrics, at->serial), i = first; i < metrics->count; i++) {
        const struct figures *job = metrics->items[i];
        at->serial = job->serial;
        if (out->size >= size_max || (i > first && turn_slice_is_over(slice)))
            return false;
        if (family->read(job, scheduler, &value))
            write_sample(family, job->name, value, out);
    }
    return true;
}

bool job_metrics_write(const struct job_metrics *metrics, struct scheduler *scheduler, struct job_metrics_place *at,
                       size_t size_max, struct buffer *out)
{
    for (; at->family < FAMILY_COUNT; *at = (struct job_metrics_place){.family = at->family + 1})
        if (!write_family(metrics, scheduler, at, size_max, out))
            return false;
    return true;
}

/* These two write nothing after an error: the job was just deleted, or other reads report the damage. */
static void write_health(const struct figures *job, const struct health_reader *reader, struct state_view *view,
                         struct buffer *out)
{
    struct job_health health;
    struct error ignored;
    if (job_health_read(reader, view, job->serial, &health, &ignored) == STATUS_OK)
        buffer_appendf(out, "chronos_job_health{job=\"%s\",job_name=\"%s\",health=\"%s\"} 1\n", job->name, job->name,
                       health_name(health.state));
}

static void write_problems(const struct figures *job, const struct health_reader *reader, struct state_view *view,
                           struct buffer *out)
{
    struct problem_list list = {.count = 0};
    struct error ignored;
    const enum status status = problem_list_add_job(&list, reader, view, job->serial, false, &ignored);
    for (int kind = 0; kind < SHOWN_KIND_COUNT && status == STATUS_OK; kind++)
        if (list.count_by_kind[kind] > 0)
            buffer_appendf(out, "chronos_job_problems{job=\"%s\",job_name=\"%s\",kind=\"%s\"} %u\n", job->name,
                           job->name, shown_kind_name(kind), list.count_by_kind[kind]);
    problem_list_deinit(&list);
}

/* Their numbers follow those of `families`. */
static const struct health_family {
    const char *name, *help;
    void (*write)(const struct figures *job, const struct health_reader *reader, struct state_view *view,
                  struct buffer *out);
} health_families[] = {
    {"chronos_job_health", "1, with the job's health in the label.", write_health},
    {"chronos_job_problems", "Open problems of the job of this kind. The series is absent if there is no such problem.",
     write_problems},
};
enum { ALL_FAMILY_COUNT = FAMILY_COUNT + sizeof health_families / sizeof health_families[0] };

bool job_metrics_write_health(const struct job_metrics *metrics, const struct health_reader *reader,
                              struct state_view *view, struct job_metrics_place *at, size_t size_max,
                              struct buffer *out)
{
    const struct turn_slice slice = turn_slice_begin();
    for (; at->family < ALL_FAMILY_COUNT; *at = (struct job_metrics_place){.family = at->family + 1}) {
        const struct health_family *family = &health_families[at->family - FAMILY_COUNT];
        if (at->serial == 0)
            metrics_head(out, family->name, "gauge", family->help);
        for (uint32_t first = place_of(metrics, at->serial), i = first; i < metrics->count; i++) {
            at->serial = metrics->items[i]->serial;
            if (out->size >= size_max || (i > first && turn_slice_is_over(slice)))
                return false;
            family->write(metrics->items[i], reader, view, out);
        }
    }
    return true;
}

void metrics_head(struct buffer *out, const char *name, const char *type, const char *help)
{
    buffer_appendf(out, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);
}
