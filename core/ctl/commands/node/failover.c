#include "ctl/commands/node/failover.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "ctl/client/rest.h"
#include "ctl/commands/node_keys.h"
#include "ctl/terminal/text.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "state/level.h"

enum { TEXT_MAX = 1024 * 1024 };

/* `node` may be NULL. Returns NULL if the server does not say. */
static cJSON *read_failover(struct invocation *invocation, const char *node)
{
    auto_buffer struct buffer path = {.size = 0};
    api_path(&path, "cluster/failover", NULL, NULL);
    if (node != NULL)
        query_append(&path, "node", node);

    cJSON *failover = NULL;
    (void)node_peek(invocation, path.data, &failover);
    return failover;
}

static void append_member(const cJSON *object, const char *name, struct buffer *out)
{
    const char *text = json_get_text(object, name);
    text_append_safe(out, text, strlen(text), TEXT_ONE_LINE);
}

static void append_rest(const cJSON *failover, const char *list, const char *total, struct buffer *out)
{
    const int64_t more = json_get_int(failover, total, 0) - cJSON_GetArraySize(json_get(failover, list));
    if (more > 0)
        buffer_appendf(out, "  and %" PRId64 " more\n", more);
}

static void append_group(const cJSON *failover, bool waits, const char *heading, struct buffer *out)
{
    const cJSON *obstacle;
    cJSON_ArrayForEach(obstacle, json_get(failover, "obstacles")) {
        if (json_has_true(obstacle, "waits") != waits)
            continue;

        buffer_appendf(out, "%s  ", heading);
        append_member(obstacle, "summary", out);
        buffer_append_char(out, '\n');
        heading = "";
    }
}

static void append_obstacles(const cJSON *failover, struct buffer *out)
{
    append_group(failover, true, "These wait for their machine, and move to no other:\n", out);
    append_group(failover, false, "These may not work on another node:\n", out);
    append_rest(failover, "obstacles", "total", out);
}

static void tell_moves(const cJSON *failover)
{
    auto_buffer struct buffer text = {.limit = TEXT_MAX};
    const cJSON *move;
    cJSON_ArrayForEach(move, json_get(failover, "moves")) {
        buffer_append_string(&text, "  job ");
        append_member(move, "name", &text);
        if (json_has_string(move, "failover_after", "0s")) {
            buffer_append_string(&text, " moves at once\n");
            continue;
        }
        buffer_append_string(&text, " moves after ");
        append_member(move, "failover_after", &text);
        buffer_append_char(&text, '\n');
    }
    append_rest(failover, "moves", "total_moves", &text);

    if (text.size > 0)
        (void)fprintf(stderr, "These move to another node during the drain, with their steps:\n%s", text.data);
}

static void tell_obstacles(const cJSON *failover)
{
    auto_buffer struct buffer text = {.limit = TEXT_MAX};
    append_obstacles(failover, &text);
    if (text.size > 0)
        (void)fputs(text.data, stderr);
}

void failover_append(struct invocation *invocation)
{
    auto_json cJSON *failover = read_failover(invocation, NULL);
    if (json_get_int(failover, "total", 0) > 0)
        buffer_append_char(&invocation->out, '\n');
    append_obstacles(failover, &invocation->out);
}

void failover_tell_before_growth(struct invocation *invocation)
{
    auto_json cJSON *status = NULL;
    (void)node_peek(invocation, "/api/v1/cluster/status", &status);
    auto_json cJSON *failover = read_failover(invocation, NULL);
    if (failover == NULL || json_get_int(status, "feature_level", 0) < LEVEL_REPAIRS)
        return;

    const bool is_single = json_get_int(failover, "nodes", 0) == 1;
    complain(NULL, "your commands stay on %s, and run on another node only if it stays down or drained",
             is_single ? "this machine" : "their present machine");
    complain(
        NULL,
        "pin a job that must never run elsewhere, such as a backup of local files: chronosctl job update JOB --node %s",
        is_single ? json_get_text(status, "node_id") : "NODE");
    tell_obstacles(failover);
}

void failover_tell_before_drain(struct invocation *invocation, const char *node)
{
    auto_json cJSON *failover = read_failover(invocation, node);
    tell_moves(failover);
    if (json_get_int(failover, "nodes", 0) > 1)
        tell_obstacles(failover);
}

void failover_tell_before_removal(struct invocation *invocation, const char *node)
{
    auto_json cJSON *failover = read_failover(invocation, node);
    if (json_get_int(failover, "nodes", 0) > 1)
        tell_obstacles(failover);
}
