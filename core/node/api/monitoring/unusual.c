#include "node/api/monitoring/unusual.h"

#include "lib/base/json.h"
#include "state/unusual/unusual.h"

enum { JOBS_SHOWN_MAX = 20, NOTES_READ_MAX = 10000, RECENT_MS = 36 * 3600 * 1000 };

static void write_note(struct json_writer *w, const struct job_spec *job, const struct unusual_note *note)
{
    char id[ID_TEXT_SIZE];
    json_object_begin(w);
    id_format(JOB_ID_PREFIX, &job->id, id);
    json_member_string(w, "job_id", id);
    json_member_string(w, "job_name", job->name);
    id_format(EXECUTION_ID_PREFIX, &note->execution, id);
    json_member_string(w, "execution_id", id);
    json_member_time(w, "completed_at", note->completed_ms);
    json_member_string(w, "unusual", note->text);
    json_object_end(w);
}

static bool is_among(const uint64_t *serials, int count, uint64_t serial)
{
    while (count > 0 && serials[count - 1] != serial)
        count--;
    return count > 0;
}

/* Notes are in the order in which their runs were created, so an old one can stand before one that has just ended. */
enum status unusual_append(struct state_view *view, const struct scope *scope, int64_t now_ms, struct buffer *out,
                           struct error *err)
{
    uint64_t shown[JOBS_SHOWN_MAX];
    struct unusual_note note;
    struct job_spec job;
    int count = 0;
    buffer_append_string(out, ",\"unusual\":");
    struct json_writer w = json_writer_on(out);
    json_array_begin(&w);
    enum status status = unusual_find(view, &(struct id){{0}}, &note, err);
    for (int read = 0; status == STATUS_OK && count < JOBS_SHOWN_MAX && read < NOTES_READ_MAX; read++) {
        const bool is_wanted = note.completed_ms >= now_ms - RECENT_MS && !is_among(shown, count, note.serial) &&
                               scope_has_job(view, note.serial, scope);
        status = is_wanted ? state_get_spec(view, note.serial, &job, err) : STATUS_NOT_FOUND;
        if (status == STATUS_OK) {
            shown[count++] = note.serial;
            write_note(&w, &job, &note);
        }
        if (status == STATUS_OK || status == STATUS_NOT_FOUND)
            status = unusual_find_older(view, &note, err);
    }
    json_array_end(&w);
    return or_absent(status);
}
