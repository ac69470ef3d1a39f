/* Reads the members of a row of `health`. Its encoding is in state/rounds/rows.c. */
#include "state/health/rows.h"

#include <string.h>

#include "state/rows/record_internal.h"

enum job_event trouble_worst(int64_t troubles)
{
    static const enum job_event order[] = {
        EVENT_HELD,   EVENT_RUNNING_TOO_LONG, EVENT_FAILED,          EVENT_BLOCKED,
        EVENT_MISSED, EVENT_SILENT,           EVENT_DEADLINE_MISSED, EVENT_DEADLINE_AT_RISK};
    for (size_t i = 0; i < COUNT(order); i++)
        if ((troubles >> order[i] & 1) != 0)
            return order[i];
    return EVENT_NONE;
}

void node_list_json(struct json_writer *w, const char *key, const char *nodes)
{
    json_key(w, key);
    json_array_begin(w);
    for (const char *end; (end = strchr(nodes, ' ')) != NULL; nodes = end + 1)
        json_string_bytes(w, nodes, (size_t)(end - nodes));
    json_array_end(w);
}

int64_t health_untold(const struct health_row *row)
{
    return row->summary.untold | (row->missed.reason == REASON_RESTORED ? TROUBLE_MISSED : 0) |
           (row->blocked.cause == REASON_RESTORED ? TROUBLE_BLOCKED : 0);
}
