#include "node/views/attention.h"

#include <string.h>

#include "lib/base/cleanup.h"
#include "node/views/host_runs.h"
#include "node/views/last_error.h"
#include "node/views/private_params.h"
#include "node/views/quarantine.h"
#include "model/lookup.h"
#include "lib/base/json.h"
#include "node/views/run_history.h"
#include "lib/base/text/json_slice.h"
#include "node/job/version.h"
#include "node/views/versions.h"
#include "model/scope.h"
#include "node/views/run_json.h"
#include "state/runs/typical.h"
#include "node/views/retry/suspect_edit.h"

#define DAY_MS (INT64_C(24) * 3600 * 1000)

enum { RUN_TEXT_MAX = 1 << 20 };

bool attention_reader_init(struct attention_reader *reader, const struct plugin_registry *registry,
                           struct scheduler *scheduler, int64_t now_ms, const struct caller *caller)
{
    reader->registry = registry;
    reader->reader = job_reader(caller);
    return health_reader_init(&reader->health, registry, scheduler, now_ms, &caller->scope);
}

uint32_t attention_urgency(const struct job_health *health)
{
    return health->state == HEALTH_FAILING ? 1 + health->count : health->state != HEALTH_BLOCKED;
}

/* The effect of the newest runs on the health. */
struct findings {
    struct typical typical;
    struct id running, failed; /* the newest of each; zero: none */
    int64_t since_ms;          /* the oldest failure since the newest success */
};

static enum status look_back(struct state_view *view, uint64_t serial, struct findings *ret, struct error *err)
{
    struct run_history run;
    enum { RUNS_READ_MAX = 100, SUCCESSES_MAX = 20 };
    uint32_t successes = 0;
    bool is_there = true;
    *ret = (struct findings){.since_ms = 0};
    enum status status = run_history_begin(&run, view, serial, err);
    for (uint32_t i = 0; i < RUNS_READ_MAX && successes < SUCCESSES_MAX && status == STATUS_OK; i++) {
        status = run_history_next(&run, &is_there, err);
        if (status != STATUS_OK || !is_there)
            break;
        successes += run.status == RUN_SUCCESS;
        if (run.status == RUN_RUNNING && id_is_zero(&ret->running))
            ret->running = run.execution;
        if (run_status_is_failure(run.status) && id_is_zero(&ret->failed))
            ret->failed = run.execution;
        if (run_status_is_failure(run.status) && successes == 0)
            ret->since_ms = run.scheduled_ms;
    }
    run_history_end(&run);
    return status;
}

/* --- writing --- */

static enum status write_run(struct json_writer *w, struct state_view *view, const struct scope *scope,
                             const struct id *execution, const char *executor, bool has_error, struct error *err)
{
    static const char *const left_out[] = {"output", NULL};
    struct buffer text;
    enum status status = STATUS_OK;
    buffer_init(&text, RUN_TEXT_MAX);
    if (!id_is_zero(execution))
        status = execution_write(view, execution, &text, err);
    private_params_hide_in_run(view, scope, &text, 0);
    json_key(w, "execution");
    if (status == STATUS_OK && text.size > 0 && text.failed == STATUS_OK) {
        struct buffer shown;
        buffer_init(&shown, RUN_TEXT_MAX);
        buffer_append_char(&shown, '{');
        json_append_members(buffer_bytes(&text), left_out, &shown);
        buffer_append_char(&shown, '}');
        json_raw(w, shown.data, shown.size);
        buffer_deinit(&shown);
    } else {
        json_null(w);
    }
    auto_free char *of_hosts = NULL;
    if (has_error && status == STATUS_OK)
        status = hosts_read_failed_output(view, execution, &of_hosts, err);
    if (has_error)
        last_error_write(w, buffer_bytes(&text), executor, of_hosts);
    else
        json_member_null(w, "last_error");
    buffer_deinit(&text);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static void write_id(struct json_writer *w, const char *key, const char *prefix, const struct id *id)
{
    char text[ID_TEXT_SIZE];
    id_format(prefix, id, text);
    json_member_string(w, key, id_is_zero(id) ? NULL : text);
}

/* The newest version of the job, if it may have caused the first failure. */
static enum status write_change(struct json_writer *w, const struct attention_reader *reader, struct state_view *view,
                                const struct id *job, int64_t since_ms, struct error *err)
{
    struct job_row row;
    const enum status status = suspect_edit_find(view, job, since_ms, &row, err);
    json_key(w, "changed_before");
    TRY(or_absent(status));
    if (status == STATUS_OK)
        return version_write_newest(reader->registry, reader->reader, view, job, w, err);
    json_null(w);
    return STATUS_OK;
}

static enum status write_placement(struct json_writer *w, struct state_view *view, const struct id *job,
                                   struct error *err)
{
    struct job_row row;
    enum status status = state_get_job(view, job, &row, err);
    struct bytes placement =
        status == STATUS_OK ? json_member_text(row.document, "placement") : (struct bytes){NULL, 0};
    json_key(w, "placement");
    if (placement.size > 0)
        json_raw(w, placement.data, placement.size);
    else
        json_string(w, "any");
    return status;
}

static void write_head(struct json_writer *w, const struct job_spec *spec, struct findings *f,
                       const struct job_health *health)
{
    int64_t usual_ms = f->typical.ms;
    json_object_begin(w);
    write_id(w, "job_id", JOB_ID_PREFIX, &spec->id);
    json_member_string(w, "job_name", spec->name);
    json_member_string(w, "executor", spec->executor);
    if (usual_ms >= 0)
        json_member_int(w, "typical_ms", usual_ms);
    else
        json_member_null(w, "typical_ms");
    json_member_string(w, "kind", health->is_quarantined ? "quarantined" : health_name(health->state));
    json_member_time(w, "since", health->since_ms);
    json_member_int(w, "count", health->count);
    json_key(w, "health");
    job_health_json(health, w);
}

static enum status write_details(struct json_writer *w, const struct attention_reader *reader, struct state_view *view,
                                 const struct job_spec *spec, const struct job_health *health, struct error *err)
{
    enum status status = STATUS_OK;
    if (health->state == HEALTH_FAILING)
        status = write_change(w, reader, view, &spec->id, health->since_ms, err);
    else
        json_member_null(w, "changed_before");
    if (health->state == HEALTH_MISSED)
        json_member_string(w, "detail", id_is_zero(&health->execution) ? "no_leader" : "no_node");
    if (health->state == HEALTH_MISSED || health->state == HEALTH_HELD)
        status = write_placement(w, view, &spec->id, err);
    if (status == STATUS_OK && health->is_quarantined) {
        json_key(w, "quarantined");
        status = quarantine_write(w, view, spec->serial, err);
    }
    return status;
}

enum status attention_write(const struct attention_reader *reader, struct state_view *view, uint64_t serial,
                            struct attention *ret, struct buffer *out, struct error *err)
{
    struct job_spec spec;
    struct job_health health;
    struct findings findings;
    struct json_writer w = json_writer_on(out);
    *ret = (struct attention){.is_needed = false};
    enum status status = job_health_read(&reader->health, view, serial, &health, err);
    if (status != STATUS_OK || !health_needs_attention(health.state))
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    status = state_get_spec(view, serial, &spec, err);
    if (status == STATUS_OK)
        status = look_back(view, serial, &findings, err);
    if (status == STATUS_OK)
        status = typical_duration(view, serial, reader->health.now_ms, &findings.typical, err);
    if (status != STATUS_OK)
        return status;
    if (health.state == HEALTH_FAILING && id_is_zero(&health.execution)) /* a quarantine, or level 2 */
        health.execution = findings.failed;
    if (health.state == HEALTH_FAILING && health.since_ms == 0)
        health.since_ms = findings.since_ms;
    *ret = (struct attention){true, attention_urgency(&health), health.since_ms};
    write_head(&w, &spec, &findings, &health);
    status = write_run(&w, view, reader->health.scope, &health.execution, spec.executor, health.state == HEALTH_FAILING,
                       err);
    write_id(&w, "running_again", EXECUTION_ID_PREFIX,
             health.state == HEALTH_SLOW ? &(struct id){{0}} : &findings.running);
    if (status == STATUS_OK)
        status = write_details(&w, reader, view, &spec, &health, err);
    return status == STATUS_OK && out->failed != STATUS_OK ? error_set(err, out->failed, "out of memory") : status;
}
