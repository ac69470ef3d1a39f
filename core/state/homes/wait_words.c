/* Says for which node an open run waits. These words are never stored. */
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "state/homes/failover.h"
#include "state/homes/homes.h"

void awaited_node_describe(const struct open_run *run, struct buffer *out)
{
    struct node_pair absent = {NULL, NULL};
    if (!node_pairs_next(run->extras.wait.node, &absent))
        return;

    /* The time comes first, because lists cut long texts. */
    const int64_t until_ms = run->extras.wait.until_ms;
    if (until_ms != 0) {
        char until[TIME_TEXT_SIZE];
        time_format(until_ms / 1000 * 1000, until);
        buffer_appendf(out, "until %s ", until);
    }

    if (strcmp(absent.text, ABSENT_UNREADY) == 0)
        buffer_appendf(out, "for %s, which has a full disk or is far behind", absent.node);
    else if (strcmp(absent.text, ABSENT_REMOVED) == 0)
        buffer_appendf(out, "for %s, which is not in the cluster", absent.node);
    else if (strcmp(absent.text, ABSENT_NO_EXECUTOR) == 0)
        buffer_appendf(out, "for %s, which lacks its executor or the tags of its team", absent.node);
    else
        buffer_appendf(out, "for %s, which is %s", absent.node, absent.text);

    if (until_ms == 0)
        buffer_append_string(out, "; no other node can take it");
    else
        buffer_append_string(out, run->pinned ? "; then that node is left out" : "; then it moves");
}

void awaited_node_write(struct json_writer *w, const struct open_run *run)
{
    auto_buffer struct buffer text = {.limit = ENTRY_SIZE_MAX};
    awaited_node_describe(run, &text);
    if (text.failed)
        w->out->failed = text.failed;

    json_member_string(w, "awaited_node", run->extras.wait.node.data);
    json_member_time(w, "waits_until", run->extras.wait.until_ms);
    json_member_string(w, "waiting_for", text.data);
}
