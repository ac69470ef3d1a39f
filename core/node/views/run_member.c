#include "node/views/run_member.h"

#include <stdio.h>
#include <string.h>

enum { RUNS_SEARCHED_MAX = 32 }; /* the newest ones can be open or skipped */

/* These members stand before every text that somebody else chose, except the names of jobs, which have no quotes. */
struct bytes run_member(struct bytes json, const char *name)
{
    char key[32];
    size_t size = (size_t)snprintf(key, sizeof key, ",\"%s\":", name);
    const char *at = memmem(json.data, json.size, key, size), *end = (const char *)json.data + json.size;
    if (at == NULL || end - at <= (ptrdiff_t)size || at[size] != '"')
        return (struct bytes){"", 0};
    at += size + 1;
    const char *quote = memchr(at, '"', (size_t)(end - at));
    return (struct bytes){at, quote != NULL ? (size_t)(quote - at) : 0};
}

/* The run before an open one. NOT_FOUND: retention has deleted the run. */
static enum status read_previous(struct state_view *view, struct id *at, struct error *err)
{
    struct open_run open;
    enum status status = state_get_open(view, at, &open, err);
    if (status == STATUS_OK)
        *at = open.previous;
    return status;
}

enum status last_run_node(struct state_view *view, const struct job_marks *marks, char ret[NODE_TEXT_SIZE],
                          struct error *err)
{
    struct id at = marks->newest;
    enum status status = STATUS_OK;
    ret[0] = '\0';
    if (marks->last_status == RUN_PENDING)
        return STATUS_OK;
    for (int i = 0; i < RUNS_SEARCHED_MAX && status == STATUS_OK && !id_is_zero(&at); i++) {
        struct execution_row row;
        status = state_get_execution(view, &at, &row, err);
        if (status == STATUS_NOT_FOUND) {
            status = read_previous(view, &at, err);
        } else if (status == STATUS_OK && row.status == marks->last_status && row.scheduled_ms == marks->last_run_ms) {
            struct bytes node = run_member(row.json, "node_id");
            (void)snprintf(ret, NODE_TEXT_SIZE, "%.*s", (int)node.size, (const char *)node.data); /* fits */
            return STATUS_OK;
        } else if (status == STATUS_OK) {
            at = row.previous;
        }
    }
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}
