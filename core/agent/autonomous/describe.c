/* The copies in `chronos agent status --json`. */
#include "agent/autonomous/copies_internal.h"

enum { COPIES_SHOWN = 50 };

static uint64_t backlog_of(const struct copy *copy)
{
    uint64_t count = 0;
    for (uint32_t i = 0; i < copy->result_count; i++)
        count += copy->results[i].count;
    return count;
}

static void write_copy(const struct copy *copy, struct json_writer *w)
{
    static const char *const stages[] = {NULL, "active", "adopting", "stood_down", "failed", "dropping", "dropped"};
    char id[ID_TEXT_SIZE];
    const char *text;
    uint32_t running = 0;
    for (uint32_t i = 0; i < copy->run_count; i++)
        running += copy->runs[i].phase == DUE_RUNNING;
    id_format(JOB_ID_PREFIX, &copy->kept.id, id);
    json_object_begin(w);
    json_member_string(w, "id", id);
    json_member_string(w, "name", copy->name);
    json_member_int(w, "version", copy->version);
    json_member_string(w, "stage", stages[reports_stage(copy, &text)]);
    if (text[0] != '\0')
        json_member_string(w, "message", text);
    if (copy->next_ms != INT64_MAX)
        json_member_time(w, "next_due_at", copy->next_ms);
    json_member_int(w, "running", running);
    json_member_int(w, "waiting", copy->run_count - running);
    json_member_int(w, "backlog", (int64_t)backlog_of(copy));
    json_object_end(w);
}

/* The copies that are not active come first. */
static void write_copies(const struct copies *copies, struct json_writer *w)
{
    uint32_t shown = 0;
    const char *text;
    json_key(w, "jobs");
    json_array_begin(w);
    for (int is_active = 0; is_active < 2; is_active++) {
        for (uint32_t i = 0; i < copies->count && shown < COPIES_SHOWN; i++) {
            if ((reports_stage(copies->items[i], &text) == PROTOCOL_COPY_ACTIVE) == is_active) {
                write_copy(copies->items[i], w);
                shown++;
            }
        }
    }
    json_array_end(w);
}

void copies_describe(const struct copies *copies, struct json_writer *w)
{
    uint64_t backlog = 0;
    if (copies->count == 0)
        return;
    for (uint32_t i = 0; i < copies->count; i++)
        backlog += backlog_of(copies->items[i]);
    json_key(w, "autonomous");
    json_object_begin(w);
    json_member_int(w, "count", copies->count);
    json_member_int(w, "backlog", (int64_t)backlog);
    json_member_int(w, "backlog_bytes", (int64_t)copies->detail_bytes);
    if (copies->wait_until_boot_ms != 0)
        json_member_string(w, "problem",
                           "the clock is earlier than before the restart; the agent waits up to 10 minutes for NTP");
    else if (copies->has_sync_failed)
        json_member_string(w, "problem", "the agent cannot write copies/records; see its log");
    write_copies(copies, w);
    json_object_end(w);
}
