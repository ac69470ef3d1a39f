/* Counts of copies, and warnings about them. */
#include "node/api/hosts/copies.h"

#include <string.h>

#include "lib/base/logging.h"
#include "model/scope.h"
#include "node/runner/copies.h"
#include "state/scheduler/pause_table.h"
#include "state/tables.h"

enum {
    NAMES_MAX = 10,
    NAMES_WARNED_MAX = 5,
    JOBS_READ_MAX = 1000, /* for a warning */
};

enum status copy_basis_read(const struct api *api, struct state_view *view, const struct id *job,
                            struct copy_basis *ret, struct error *err)
{
    enum status status = state_get_job_copies(view, job, &ret->all, err);
    ret->stamp = 0;
    if (status == STATUS_OK && ret->all.serial != 0 && api->config.runner != NULL)
        status = runner_job_stamp(api->config.runner, view, (uint64_t)ret->all.serial, &ret->stamp, err);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

const struct host_entry *copy_host(const struct api *api, const struct copy_entry *copy)
{
    return map_get(&api->indexes.hosts.entries, &copy->host, sizeof copy->host);
}

enum copy_stage copy_shown_stage(const struct copy_basis *basis, const struct copy_entry *copy)
{
    if (copy->stage != COPY_DROPPED && copy->epoch < basis->all.dropped_epoch)
        return COPY_DROPPING;
    return copy->has_left ? COPY_DROPPED : (enum copy_stage)copy->stage;
}

bool copy_lags(const struct copy_basis *basis, const struct copy_entry *copy, const struct host_entry *host)
{
    const enum copy_stage stage = copy_shown_stage(basis, copy);
    if (stage != COPY_ACTIVE && stage != COPY_STOOD_DOWN)
        return stage == COPY_PENDING || stage == COPY_DROPPING;
    return copy->stamp != copy_stamp(basis->stamp, copy->epoch, host != NULL && host->is_draining);
}

/* --- counts --- */

static void count_lagging(const struct api *api, const struct copy_basis *basis, struct copied_job *job)
{
    job->lagging = 0;
    for (uint32_t i = 0; i < job->count; i++)
        job->lagging += copy_lags(basis, &job->items[i], copy_host(api, &job->items[i]));
    job->counted_in = api->indexes.copies.generation;
}

static void take_stages(const int64_t stages[COPY_STAGE_COUNT], int64_t left, struct copy_counts *counts)
{
    memcpy(counts->stages, stages, sizeof counts->stages);
    counts->stages[COPY_STOOD_DOWN] -= left;
    for (int stage = 0; stage < COPY_STAGE_COUNT; stage++)
        counts->all += stage != COPY_DROPPED ? counts->stages[stage] : 0;
}

static enum status count_all(const struct api *api, struct state_view *view, struct copy_counts *ret, struct error *err)
{
    const struct copy_table *table = &api->indexes.copies;
    const struct turn_slice slice = turn_slice_begin();
    struct copy_census census;
    struct copy_basis basis;
    bool has_time = true;
    enum status status = state_get_copy_census(view, &census, err);
    if (status != STATUS_OK)
        return status;
    take_stages(census.counts, census.left, ret);
    ret->handovers = census.handovers;
    for (uint32_t i = 0; i < table->count; i++) {
        struct copied_job *job = table->jobs[i];
        if (has_time && job->counted_in != table->generation) {
            if ((status = copy_basis_read(api, view, &job->id, &basis, err)) != STATUS_OK)
                return status;
            count_lagging(api, &basis, job);
            has_time = !turn_slice_is_over(slice);
        }
        ret->lagging += job->lagging;
    }
    return STATUS_OK;
}

void copies_count(const struct api *api, struct copy_counts *ret)
{
    struct state_view view = {.state = NULL};
    struct error err;
    *ret = (struct copy_counts){.all = 0};
    if (api->indexes.copies.count > 0 &&
        (state_view_begin(cluster_state(api->config.cluster), &view, &err) != STATUS_OK ||
         count_all(api, &view, ret, &err) != STATUS_OK))
        LOG_WARN("the copies of autonomous jobs cannot be counted", LOG_ERROR_FIELD(&err));
    state_view_end(&view);
}

static void append_counts(const struct copy_counts *counts, bool has_handovers, struct buffer *out)
{
    struct json_writer w = json_writer_on(out);
    buffer_append_string(out, ",\"copies\":");
    json_object_begin(&w);
    json_member_int(&w, "all", counts->all);
    json_member_int(&w, "lagging", counts->lagging);
    if (has_handovers)
        json_member_int(&w, "handovers", counts->handovers);
    json_key(&w, "stages");
    json_object_begin(&w);
    for (int stage = 0; stage < COPY_STAGE_COUNT; stage++)
        if (stage != COPY_DROPPED)
            json_member_int(&w, copy_stage_name((enum copy_stage)stage), counts->stages[stage]);
    json_object_end(&w);
    json_object_end(&w);
}

void copies_append_counts(const struct api *api, const struct scope *scope, struct buffer *out)
{
    struct copy_counts counts = {.all = 0};
    if (scope_is_all(scope))
        copies_count(api, &counts);
    if (counts.all > 0)
        append_counts(&counts, true, out);
}

/* Apply marks old copies as dropping in steps, and new ones stay pending. Cron is the old decider of a line. */
static bool is_of_old_decider(const struct copy_entry *copy, bool is_from_cron)
{
    if (is_from_cron)
        return copy->stage != COPY_ACTIVE && copy->stage != COPY_DROPPED;
    return copy->stage != COPY_PENDING && copy->stage != COPY_FAILED;
}

/* Names need no escapes. */
static void append_handover(const struct api *api, const struct scope *scope, const struct copied_job *job,
                            const struct job_copies *all, struct buffer *out)
{
    const bool is_from_cron = all->last_host != 0;
    const int64_t count = all->awaited - (is_from_cron ? all->counts[COPY_ACTIVE] : 0);
    buffer_appendf(out, ",\"handover\":{\"count\":%lld,\"hosts\":[", (long long)count);
    for (uint32_t i = 0, shown = 0; job != NULL && i < job->count && shown < NAMES_MAX; i++) {
        const struct host_entry *host =
            is_of_old_decider(&job->items[i], is_from_cron) ? copy_host(api, &job->items[i]) : NULL;
        if (host != NULL && scope_sees_host(scope, host->scopes))
            buffer_appendf(out, "%s\"%s\"", shown++ > 0 ? "," : "", host->name);
    }
    buffer_append_string(out, "]}");
}

/* Names need no escapes. */
static void append_linked(struct state_view *view, const struct scope *scope, const char *key, const struct id *job,
                          struct buffer *out)
{
    struct job_spec spec;
    struct error ignored; /* retention has deleted it */
    if (!id_is_zero(job) && !state_get_spec_by_id(view, job, &spec, &ignored) &&
        scope_has_job(view, spec.serial, scope))
        buffer_appendf(out, ",\"%s\":\"%s\"", key, spec.name);
}

enum status copies_append_of_job(const struct api *api, struct state_view *view, const struct scope *scope,
                                 const struct id *id, bool is_autonomous, struct buffer *out, struct error *err)
{
    struct copied_job *job = copy_table_find(&api->indexes.copies, id);
    struct copy_counts counts = {.all = 0};
    struct copy_basis basis;
    if (job == NULL && !is_autonomous)
        return STATUS_OK;
    const enum status status = copy_basis_read(api, view, id, &basis, err);
    if (status != STATUS_OK)
        return status;
    if (job != NULL) {
        count_lagging(api, &basis, job);
        counts.lagging = job->lagging;
    }
    take_stages(basis.all.counts, basis.all.left, &counts);
    append_counts(&counts, false, out);
    append_linked(view, scope, "former_job", &basis.all.former, out);
    append_linked(view, scope, "next_job", &basis.all.successor, out);
    if (basis.all.handover_ms != 0)
        append_handover(api, scope, job, &basis.all, out);
    return STATUS_OK;
}

/* --- warnings --- */

/* Appends "a, b and 3 more" for the absent hosts that may run the job. False: there are none. */
static bool name_absent(const struct api *api, const struct scope *scope, const struct copied_job *job,
                        struct buffer *out)
{
    uint32_t count = 0, shown = 0;
    for (uint32_t i = 0; job != NULL && i < job->count; i++) {
        const struct host_entry *host = copy_host(api, &job->items[i]);
        if (host == NULL || !host->is_absent)
            continue;
        count++;
        if (shown < NAMES_WARNED_MAX && scope_sees_host(scope, host->scopes))
            buffer_appendf(out, "%s%s", shown++ > 0 ? ", " : "", host->name);
    }
    if (count > shown)
        buffer_appendf(out, shown > 0 ? " and %u more" : "%u of another scope", count - shown);
    return count > 0 && out->failed == STATUS_OK;
}

void copies_warn_of_absent(const struct api *api, const struct scope *scope, const struct id *job,
                           struct warnings *warnings)
{
    struct buffer names;
    buffer_init(&names, (NAMES_WARNED_MAX + 1) * (HOST_NAME_TEXT_SIZE + 32));
    if (name_absent(api, scope, copy_table_find(&api->indexes.copies, job), &names))
        warnings_add(warnings, "hosts_offline", "", "offline hosts continue as before until they are back: %s",
                     names.data);
    buffer_deinit(&names);
}

static const struct copy_entry *find_stage(const struct copied_job *job, enum copy_stage stage)
{
    for (uint32_t i = 0; job != NULL && i < job->count; i++)
        if (job->items[i].stage == stage)
            return &job->items[i];
    return NULL;
}

/* After a restore, `job apply` would make a second job beside the one that the hosts still run. */
static bool has_unknown_twin(const struct api *api, struct state_view *view, const struct id *id, const char *name)
{
    const struct copy_table *table = &api->indexes.copies;
    struct copy_census census;
    struct copy_row row;
    struct error ignored; /* the change fails too, and says why */
    if (state_get_copy_census(view, &census, &ignored) != STATUS_OK || census.counts[COPY_UNKNOWN] == 0)
        return false;
    for (uint32_t i = 0, read = 0; i < table->count && read < JOBS_READ_MAX; i++) {
        const struct copied_job *job = table->jobs[i];
        const struct copy_entry *copy = id_compare(&job->id, id) != 0 ? find_stage(job, COPY_UNKNOWN) : NULL;
        read += copy != NULL;
        if (copy != NULL && state_get_copy(view, &job->id, copy->host, &row, &ignored) == STATUS_OK &&
            strcmp(row.name, name) == 0)
            return true;
    }
    return false;
}

void copies_warn_of_job(const struct api *api, const struct scope *scope, const struct id *id,
                        const struct job_spec *spec, bool is_import, struct warnings *warnings)
{
    const struct copied_job *job = copy_table_find(&api->indexes.copies, id);
    struct state_view view = {.state = NULL};
    struct error ignored; /* the change fails too, and says why */
    copies_warn_of_absent(api, scope, id, warnings);
    if (job == NULL && spec->rules.cron_entry.size > 0)
        warnings_add(warnings, "no_adopted_hosts", "/cron_entry",
                     "the job runs nowhere until chronosctl cron adopt gives it hosts");
    if (!is_import && find_stage(job, COPY_NEWER) != NULL)
        warnings_add(warnings, "replaces_newer_copy", "",
                     "hosts have a newer version of the job, from before a restore, and this change replaces it");
    if (spec->rules.is_autonomous && scope_is_all(scope) &&
        state_view_begin(cluster_state(api->config.cluster), &view, &ignored) == STATUS_OK &&
        has_unknown_twin(api, &view, id, spec->name))
        warnings_add(warnings, "unknown_job_on_hosts", "/name",
                     "hosts also run an unknown job of this name; end it with chronosctl host drop %s", spec->name);
    state_view_end(&view);
}

static bool has_absent_host(const struct api *api, const struct copied_job *job)
{
    for (uint32_t i = 0; i < job->count; i++) {
        const struct host_entry *host = copy_host(api, &job->items[i]);
        if (host != NULL && host->is_absent)
            return true;
    }
    return false;
}

/* Writes the name of the job if the only pause of `pauses` covers it. */
static bool is_paused(struct state_view *view, struct pause_table *pauses, const struct id *job,
                      char out[JOB_NAME_TEXT_SIZE])
{
    struct job_label label;
    struct job_row row;
    struct error ignored; /* a deleted job is not paused */
    if (state_get_job(view, job, &row, &ignored) != STATUS_OK)
        return false;
    job_label_of_document(row.document, &label);
    const bool is_found = pause_table_find(pauses, &label, pause_table_list(pauses)->items[0]->from_ms, NULL);
    memcpy(out, label.name, sizeof label.name);
    job_label_deinit(&label);
    return is_found;
}

static void warn_of_paused(const struct api *api, struct state_view *view, const struct scope *scope,
                           struct pause_table *pauses, struct warnings *warnings)
{
    const struct copy_table *table = &api->indexes.copies;
    const struct turn_slice slice = turn_slice_begin();
    char name[JOB_NAME_TEXT_SIZE];
    struct buffer hosts;
    uint32_t count = 0;
    buffer_init(&hosts, (NAMES_WARNED_MAX + 1) * (HOST_NAME_TEXT_SIZE + 32));
    for (uint32_t i = 0; i < table->count && count <= NAMES_WARNED_MAX && (i == 0 || !turn_slice_is_over(slice)); i++) {
        const struct copied_job *job = table->jobs[i];
        buffer_clear(&hosts);
        if (!has_absent_host(api, job) || !is_paused(view, pauses, &job->id, name) ||
            !name_absent(api, scope, job, &hosts))
            continue;
        if (count++ < NAMES_WARNED_MAX)
            warnings_add_about(warnings, "hosts_offline", "", SUBJECT("job", name),
                               "offline hosts continue to run \"%s\" until they are back: %s", name, hosts.data);
        else
            warnings_add(warnings, "hosts_offline", "", "and further jobs; see chronosctl host jobs --lagging");
    }
    buffer_deinit(&hosts);
}

/* Whether the only pause of `pauses` would cover a watched job, if pauses applied to those. */
static bool selects_watched_job(struct state_view *view, struct pause_table *pauses)
{
    struct error ignored; /* there is no warning */
    struct rows rows = rows_of(view, KEY(&watched_jobs_table), &ignored);
    bool is_found = false;
    for (uint32_t i = 0; i < JOBS_READ_MAX && !is_found && rows_next_key(&rows); i++) {
        const struct id id = key_id(&rows.key, 1);
        struct job_label label;
        struct job_row row;
        if (state_get_job(view, &id, &row, &ignored) != STATUS_OK || !row.enabled)
            continue;
        job_label_of_document(row.document, &label);
        label.is_watched = false;
        is_found = pause_table_find(pauses, &label, pause_table_list(pauses)->items[0]->from_ms, NULL);
        job_label_deinit(&label);
    }
    return rows_end(&rows, STATUS_OK) == STATUS_OK && is_found;
}

void copies_warn_of_pause(const struct api *api, struct state_view *view, const struct scope *scope,
                          struct bytes document, struct warnings *warnings)
{
    const bool has_lines = api->config.scheduler != NULL && scheduler_has_watched_jobs(api->config.scheduler);
    struct pause_table *pauses = api->indexes.copies.count > 0 || has_lines ? pause_table_new() : NULL;
    if (pauses != NULL && pause_table_put(pauses, "new", &(struct resource_row){.document = document}) == STATUS_OK &&
        pause_table_list(pauses)->count == 1) {
        warn_of_paused(api, view, scope, pauses, warnings);
        if (has_lines && selects_watched_job(view, pauses))
            warnings_add(warnings, "cron_keeps_running", "",
                         "watched lines of cron keep running; only their crontabs can stop them");
    }
    pause_table_unref(pauses);
}
