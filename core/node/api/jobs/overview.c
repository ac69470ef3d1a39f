#include "node/api/jobs/overview.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/system_clock.h"
#include "node/api/request/context.h"
#include "node/views/run_history.h"
#include "state/homes/staying.h"
#include "state/scheduler/compile.h"
#include "state/words/placement.h"

enum { WORDS_MAX = 64 * 1024 };

/* --- one job --- */

static enum status append_placement(struct state_view *view, uint64_t serial, struct buffer *out, struct error *err)
{
    struct job_spec spec;
    struct job_home home = {.node = ""};
    TRY(state_get_spec(view, serial, &spec, err));
    TRY(state_get_used_home(view, &spec, &home, err));

    uint32_t nodes = 0;
    if (home.node[0] != '\0')
        TRY(rows_count(view, KEY(&nodes_table), 2, &nodes, err));
    if (nodes > 1)
        buffer_appendf(out, ",\"home\":\"%s\"", home.node); /* the name of a node needs no escapes */

    struct kept_home kept;
    TRY(state_get_kept_home(view, &spec, &kept, err));
    const bool stays = kept.node[0] != '\0' && spec.rules.has_hook == 0; /* calls are spread */
    enum placement_extent extent = stays ? PLACEMENT_WITH_STAY : PLACEMENT_WITH_FAILOVER;
    if (nodes < 2)
        extent = PLACEMENT_IN_FULL;

    auto_buffer struct buffer words = {.limit = WORDS_MAX};
    placement_describe(&spec, stays ? kept.node : home.node, extent, &words);

    struct json_writer w = json_writer_on(out);
    buffer_append_string(out, ",\"placement_description\":");
    json_string_bytes(&w, words.data, words.size);
    return STATUS_OK;
}

enum status job_overview_append(const struct attention_reader *reader, struct state_view *view, uint64_t serial,
                                const struct schedule *schedule, struct buffer *out, struct error *err)
{
    struct attention attention;
    struct buffer words;
    buffer_append_string(out, ",\"recent\":");
    enum status status = run_history_write(view, serial, out, err);
    if (status == STATUS_OK)
        status = typical_append(view, serial, reader->health.now_ms, out, err);
    if (status != STATUS_OK)
        return status;
    TRY(append_placement(view, serial, out, err));
    buffer_init(&words, WORDS_MAX);
    if (schedule != NULL)
        schedule_describe(schedule, &words);
    struct json_writer w = json_writer_on(out);
    buffer_append_string(out, ",\"schedule_description\":");
    json_string_bytes(&w, words.data, words.size);
    buffer_deinit(&words);
    buffer_append_string(out, ",\"attention\":");
    status = attention_write(reader, view, serial, &attention, out, err);
    buffer_append_string(out, attention.is_needed ? "}" : "null");
    return status;
}

/* --- a list --- */

struct list_overview *list_overview_new(struct api *api, bool has_tags)
{
    struct list_overview *overview = calloc(1, sizeof *overview);
    if (overview == NULL)
        return NULL;
    buffer_init(&overview->tags, ALL_TAGS_BYTES_MAX);
    overview->loader = scheduler_zone_loader(api->config.scheduler);
    overview->edits = api->indexes.jobs.edits;
    bool has_scan = attention_scan_begin(&overview->scan, &api->indexes, &api->caller, true);
    if (has_tags && scope_sees_all(&overview->scan.caller.scope)) {
        struct bytes known = all_tags_known(&api->indexes);
        if (known.size > 0)
            buffer_append(&overview->tags, known.data, known.size);
    }
    overview->reads_tags = has_tags && overview->tags.size == 0;
    if (has_scan && overview->tags.failed == STATUS_OK)
        return overview;
    list_overview_free(overview);
    return NULL;
}

void list_overview_free(struct list_overview *overview)
{
    if (overview == NULL)
        return;
    attention_scan_deinit(&overview->scan);
    zone_table_free(overview->zones);
    pipelines_deinit(&overview->pipelines);
    buffer_deinit(&overview->tags);
    free(overview);
}

enum status list_overview_read(struct list_overview *overview, struct state_view *view, struct error *err)
{
    enum status status = attention_scan_read(&overview->scan, view, err);
    if (status == STATUS_OK)
        status = zone_table_new(overview->loader, &overview->zones, err);
    if (status != STATUS_OK || !overview->reads_tags)
        return status;
    const uint64_t begin_ns = clock_monotonic_ns();
    status = all_tags_read(&overview->scan.caller.scope, view, &overview->tags, err);
    overview->tags_took_ns = clock_monotonic_ns() - begin_ns;
    return status;
}

static enum status append_pipeline(struct list_overview *overview, struct state_view *view, uint64_t serial,
                                   struct buffer *out, struct error *err)
{
    char name[JOB_NAME_TEXT_SIZE];
    struct json_writer w = json_writer_on(out);
    struct linked_job *oldest = NULL;
    enum status status = pipelines_find(&overview->pipelines, view, serial, &oldest, err);
    if (status != STATUS_OK || oldest == NULL)
        return status;
    status = pipeline_name(&overview->pipelines, oldest, view, &overview->scan.caller.scope, name, err);
    if (status != STATUS_OK)
        return status;
    buffer_append_string(out, ",\"pipeline\":");
    json_object_begin(&w);
    json_member_string(&w, "name", name);
    json_member_int(&w, "step_count", oldest->step_count);
    json_object_end(&w);
    return STATUS_OK;
}

enum status list_overview_append(struct list_overview *overview, struct state_view *view, uint64_t serial,
                                 struct buffer *out, struct error *err)
{
    struct job_spec spec;
    struct schedule *schedule = NULL;
    struct error ignored; /* the job's field `held` has the reason */
    enum status status = state_get_spec(view, serial, &spec, err);
    if (status != STATUS_OK)
        return status;
    if (spec_compile(overview->zones, &spec, &schedule, &ignored) != STATUS_OK)
        schedule = NULL;
    status = job_overview_append(&overview->scan.reader, view, serial, schedule, out, err);
    schedule_free(schedule);
    return status == STATUS_OK ? append_pipeline(overview, view, serial, out, err) : status;
}

void list_overview_finish(struct list_overview *overview, struct api *api, struct buffer *out)
{
    const struct attention_scan *scan = &overview->scan;
    buffer_appendf(out, ",\"counts\":{\"all\":%u,\"attention\":%u,\"running\":%u,\"paused\":%u", scan->counts.jobs,
                   scan->counts.attention, scan->counts.running_jobs, scan->counts.jobs - scan->counts.enabled);
    attention_scan_append_health(scan, out);
    buffer_append_string(out, "},\"tags\":");
    buffer_append(out, overview->tags.data, overview->tags.size);
    if (overview->reads_tags && scope_sees_all(&scan->caller.scope))
        all_tags_learn(&api->indexes, &overview->tags, overview->edits, overview->tags_took_ns);
}
