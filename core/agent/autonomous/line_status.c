/* What `chronos agent status` says about each crontab line. */
#include "agent/autonomous/copies_internal.h"
#include "state/watched/decline.h"

enum { LINES_SHOWN_MAX = 100, COMMAND_SHOWN_MAX = 120, MS_PER_MINUTE = 60 * 1000 };

/* In the order of the list. */
enum standing {
    STANDING_RUNNING,
    STANDING_FAILED,
    STANDING_DECLINED,
    STANDING_SUCCESS,
    STANDING_WAITING,
    STANDING_COUNT
};

void line_note_end(struct line *line, int64_t due_ms, const struct run_report *report)
{
    line->ended_minute = (uint32_t)(due_ms / MS_PER_MINUTE);
    line->exit_code = (int16_t)report->exit_code;
    line->outcome = (uint8_t)report->outcome;
    line->is_declined = cause_is_decline(report->cause);
}

/* COUNT: the line is gone. */
static enum standing standing_of(const struct copy *copy)
{
    if (copy->run_count > 0)
        return STANDING_RUNNING;
    if (copy->kept.stage != KEPT_ACTIVE || copy->line->absence != REASON_NONE)
        return STANDING_COUNT;
    if (copy->line->ended_minute == 0)
        return STANDING_WAITING;
    if (copy->line->outcome != RUN_SUCCESS)
        return STANDING_FAILED;
    return copy->line->is_declined ? STANDING_DECLINED : STANDING_SUCCESS;
}

static void describe(const struct copy *copy, enum standing standing, struct json_writer *w)
{
    static const char *const words[] = {"running", "failed", "declined", "success", "waiting"};
    const struct cron_entry entry = line_entry(copy->line);
    char id[ID_TEXT_SIZE];
    id_format(CRON_ENTRY_PREFIX, &copy->kept.id, id);

    json_object_begin(w);
    json_member_string(w, "id", id);
    json_member_string(w, "status", words[standing]);
    json_member_string(w, "user", entry.user);
    json_key(w, "command");
    json_string_bytes(w, entry.command, utf8_cut(entry.command, strlen(entry.command), COMMAND_SHOWN_MAX));

    if (standing == STANDING_RUNNING) {
        json_member_time(w, "due_at", copy->runs[0].due_ms);
    } else if (standing != STANDING_WAITING) {
        json_member_time(w, "due_at", (int64_t)copy->line->ended_minute * MS_PER_MINUTE);
        json_member_int(w, "exit_code", copy->line->exit_code);
    } else if (copy->next_ms != INT64_MAX) {
        json_member_time(w, "due_at", copy->next_ms);
    }
    json_object_end(w);
}

void lines_describe(const struct copies *copies, struct json_writer *w)
{
    uint32_t count = 0;
    json_key(w, "list");
    json_array_begin(w);
    for (enum standing standing = 0; standing < STANDING_COUNT; standing++)
        for (uint32_t i = 0; i < copies->count; i++)
            if (standing_of(copies->items[i]) == standing && count++ < LINES_SHOWN_MAX)
                describe(copies->items[i], standing, w);
    json_array_end(w);
    json_member_int(w, "unlisted", count > LINES_SHOWN_MAX ? count - LINES_SHOWN_MAX : 0);
}
