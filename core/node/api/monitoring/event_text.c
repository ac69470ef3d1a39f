/* Events as text: "id: 812-3", "data: {...}" and an empty line. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/json_get.h"
#include "node/api/jobs/jobs.h"
#include "node/index/event_ring.h"
#include "lib/base/text/json_slice.h"
#include "node/views/rounds/round.h"
#include "node/views/run_json.h"
#include "state/rounds/shared.h"

enum { TEXT_MAX = 1 << 20 };

/* --- the topics --- */

static void write_job(const struct event *event, struct buffer *out)
{
    struct job_spec spec;
    struct job_row job = {.version = 0};
    struct error ignored; /* the ring has read the same row */
    char id[ID_TEXT_SIZE];
    const char *change = event->kind == CHANGE_JOB_DELETED ? "deleted" : event->is_new ? "created" : "changed";
    cJSON *document = NULL;
    const char *name = NULL;
    if (event->kind == CHANGE_JOB_DELETED) {
        struct reader r = reader_of(event->row.data, event->row.size);
        (void)take_blob(&r); /* the id */
        if (job_row_decode((struct bytes){r.at, (size_t)(r.end - r.at)}, &job, &ignored) == STATUS_OK)
            document = cJSON_ParseWithLength(job.document.data, job.document.size);
        name = json_get_string(document, "name");
    } else if (job_spec_decode(event->serial, event->row, &spec, &ignored) == STATUS_OK) {
        name = spec.name;
        job.version = spec.version;
    }
    id_format(JOB_ID_PREFIX, &event->subject, id);
    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    json_member_string(&w, "topic", "job");
    json_member_string(&w, "change", change);
    json_member_string(&w, "id", id);
    json_member_string(&w, "name", name);
    json_member_int(&w, "version", job.version);
    json_object_end(&w);
    cJSON_Delete(document);
}

/* The run as it was after the change. An ended one no longer changes, so its record is read now. */
static enum status read_run(const struct event *event, struct state_view *view, struct buffer *out)
{
    static struct open_run open;
    struct error ignored; /* write_run() has another text for it */
    struct buffer shared;
    int64_t clock_behind_ms = 0;
    if (event->row.data == NULL)
        return execution_write(view, &event->subject, out, &ignored);
    enum status status = open_run_decode(&event->subject, event->row, &open, &ignored);
    if (status == STATUS_OK)
        status = state_get_clock_behind(view, &clock_behind_ms, &ignored);
    buffer_init(&shared, RUN_PARAMS_BYTES_MAX);
    if (status == STATUS_OK)
        status = state_get_shared_params(view, &open, &shared, &open.extras.params, &ignored);
    if (status == STATUS_OK)
        open_run_json(&open, clock_behind_ms, out);
    buffer_deinit(&shared);
    return status;
}

static void write_run(const struct event *event, struct state_view *view, struct buffer *out)
{
    static const char *const left_out[] = {"attempts", "output", NULL};
    struct buffer run;
    char id[ID_TEXT_SIZE];
    buffer_init(&run, TEXT_MAX);
    buffer_append_string(out, "{\"topic\":\"run\",");
    if (read_run(event, view, &run) == STATUS_OK && run.failed == STATUS_OK) {
        json_append_members(buffer_bytes(&run), left_out, out);
    } else { /* retention has deleted the run */
        id_format(EXECUTION_ID_PREFIX, &event->subject, id);
        buffer_appendf(out, "\"id\":\"%s\",\"status\":\"%s\"", id, run_status_name(event->status));
    }
    buffer_append_char(out, '}');
    buffer_deinit(&run);
}

static void write_round(const struct event *event, struct state_view *view, struct buffer *out)
{
    struct json_writer w = json_writer_on(out);
    struct job_spec spec;
    struct error ignored; /* the job may be deleted */
    const bool has_job = state_get_spec(view, event->serial, &spec, &ignored) == STATUS_OK;
    json_object_begin(&w);
    json_member_string(&w, "topic", "round");
    round_write_id(&w, "id", EXECUTION_ID_PREFIX, &event->subject);
    round_write_id(&w, "job_id", JOB_ID_PREFIX, has_job ? &spec.id : NULL);
    json_member_string(&w, "status", run_status_name(event->status));
    json_object_end(&w);
}

struct bytes event_text(struct event_ring *ring, struct event *event, struct state_view *view)
{
    struct buffer out;
    size_t size;
    if (event->text.data != NULL)
        return event->text;
    buffer_init(&out, TEXT_MAX);
    buffer_appendf(&out, "id: %" PRIu64 "-%" PRIu32 "%s\ndata: ", event->position.index, event->position.number,
                   ring->id_suffix);
    if (event->topic == TOPIC_JOB)
        write_job(event, &out);
    else if (event->topic == TOPIC_ROUND)
        write_round(event, view, &out);
    else
        write_run(event, view, &out);
    buffer_append_string(&out, "\n\n");
    if (out.failed != STATUS_OK) {
        buffer_deinit(&out);
        return (struct bytes){NULL, 0};
    }
    char *text = buffer_steal(&out, &size);
    event->text = (struct bytes){text, size};
    ring->bytes += size;
    ring->written++;
    if (event->topic == TOPIC_RUN) { /* a deleted job's row is still needed for its tags */
        ring->bytes -= event->row.size;
        free((void *)(uintptr_t)event->row.data);
        event->row = (struct bytes){NULL, 0};
    }
    return event->text;
}
