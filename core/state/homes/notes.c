/* Says why a run was not where people expect it. Ended runs store these words, so they are a result of log entries. */
#include <string.h>

#include "lib/base/cleanup.h"
#include "state/homes/homes.h"

struct placement_note placement_note_of_run(const struct open_run *run)
{
    struct placement_note note = {.kind = NOTE_MOVED, .absent = run->extras.absent_nodes};
    memcpy(note.node, run->node, sizeof note.node);
    if (run->pinned)
        note.kind = NOTE_LEFT_OUT;
    else if (run->extras.parent_node.size > 0)
        note.kind = NOTE_MOVED_FROM_PARENT;
    return note;
}

static void append_reason(const char *reason, struct buffer *out)
{
    if (strcmp(reason, ABSENT_NO_EXECUTOR) == 0)
        buffer_append_string(out, "lacked the executor");
    else if (strcmp(reason, ABSENT_NO_KEY) == 0)
        buffer_append_string(out, "lacked the key of a secret");
    else if (strcmp(reason, ABSENT_UNREADY) == 0)
        buffer_append_string(out, "had a full disk or was far behind");
    else
        buffer_appendf(out, "was %s", reason);
}

void placement_note_describe(const struct placement_note *note, bool has_ended, struct buffer *out)
{
    const char *opening = "left out";
    for (struct node_pair absent = {NULL, NULL}; node_pairs_next(note->absent, &absent); opening = ", and") {
        if (note->kind == NOTE_LEFT_OUT)
            buffer_appendf(out, "%s %s, which ", opening, absent.node);
        else if (note->kind == NOTE_MOVED_FROM_PARENT)
            buffer_appendf(out, "%s without its parent's files, which are on %s; that node ",
                           has_ended ? "ran" : "runs", absent.node);
        else
            buffer_appendf(out, "%s on %s, because %s ", has_ended ? "ran" : "runs", note->node, absent.node);
        append_reason(absent.text, out);
    }
}

void placement_note_write(struct json_writer *w, const struct placement_note *note, bool has_ended)
{
    json_key(w, "absent_nodes");
    json_array_begin(w);
    for (struct node_pair absent = {NULL, NULL}; node_pairs_next(note->absent, &absent);) {
        json_object_begin(w);
        json_member_string(w, "node_id", absent.node);
        json_member_string(w, "reason", absent.text);
        json_object_end(w);
    }
    json_array_end(w);

    auto_buffer struct buffer text = {.limit = ENTRY_SIZE_MAX};
    placement_note_describe(note, has_ended, &text);
    json_member_string(w, "placement_note", text.data);
    if (text.failed)
        w->out->failed = text.failed;
}
