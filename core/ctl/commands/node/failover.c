#include "ctl/commands/node/failover.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "ctl/client/rest.h"
#include "ctl/commands/node_keys.h"
#include "ctl/terminal/text.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"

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

/* The absence for which a list names the jobs that move. */
enum absence { ANY_ABSENCE, DRAIN, REMOVAL };

static void append_moves(const cJSON *failover, enum absence absence, struct buffer *out)
{
    static const char *const headings[] = {
        [ANY_ABSENCE] = "These move to another node if their home is away, with their steps:\n",
        [DRAIN] = "These move to another node during the drain, with their steps:\n",
        [REMOVAL] = "These move to another node after the removal, with their steps:\n"};
    const char *heading = headings[absence];
    const cJSON *move;
    cJSON_ArrayForEach(move, json_get(failover, "moves")) {
        buffer_appendf(out, "%s  job ", heading);
        heading = "";
        append_member(move, "name", out);
        buffer_append_string(out, absence == ANY_ABSENCE ? " moves from " : " moves");
        if (absence == ANY_ABSENCE)
            append_member(move, "node_id", out);

        if (absence == REMOVAL || json_has_string(move, "failover_after", "0")) {
            buffer_append_string(out, " at once\n");
            continue;
        }
        buffer_append_string(out, " after ");
        append_member(move, "failover_after", out);
        buffer_append_char(out, '\n');
    }
    append_rest(failover, "moves", "total_moves", out);
}

static void append_undecided(const cJSON *failover, struct buffer *out)
{
    const char *heading = "These run outside the sandbox, so after a move they act on the other machine.\n"
                          "To allow that, set --failover-after to a duration. To keep them at home:\n";
    const cJSON *job;
    cJSON_ArrayForEach(job, json_get(failover, "undecided")) {
        buffer_appendf(out, "%s  ", heading);
        heading = "";
        append_member(job, "command", out);
        buffer_append_char(out, '\n');
    }
    append_rest(failover, "undecided", "total_undecided", out);
}

/* On a single node, no job can move, and each one waits. */
static void append_lists(const cJSON *failover, enum absence absence, struct buffer *out)
{
    const bool has_other_node = json_get_int(failover, "nodes", 0) > 1;
    if (has_other_node) {
        append_moves(failover, absence, out);
        append_undecided(failover, out);
    }
    if (has_other_node || absence == ANY_ABSENCE)
        append_obstacles(failover, out);
}

static void tell(const struct buffer *text)
{
    if (text->size > 0)
        (void)fputs(text->data, stderr);
}

void failover_append(struct invocation *invocation)
{
    auto_json cJSON *failover = read_failover(invocation, NULL);
    auto_buffer struct buffer text = {.limit = TEXT_MAX};
    append_lists(failover, ANY_ABSENCE, &text);
    if (text.size > 0)
        buffer_appendf(&invocation->out, "\n%s", text.data);
}

void failover_tell_before_growth(struct invocation *invocation)
{
    auto_json cJSON *failover = read_failover(invocation, NULL);
    if (failover == NULL)
        return;

    const bool is_single = json_get_int(failover, "nodes", 0) == 1;
    const char *home = is_single ? "this machine" : "their present machine";
    complain(NULL, "your commands stay on %s; imported crontab lines and new commands outside the sandbox never move",
             home);
    complain(NULL, "other commands move if their machine stays down or drained; to keep a job at home, such as a "
                   "backup of local files: chronosctl job update JOB --failover-after never");

    auto_buffer struct buffer text = {.limit = TEXT_MAX};
    append_undecided(failover, &text);
    append_obstacles(failover, &text);
    tell(&text);
}

void failover_tell_before_drain(struct invocation *invocation, const char *node)
{
    auto_json cJSON *failover = read_failover(invocation, node);
    auto_buffer struct buffer text = {.limit = TEXT_MAX};
    append_lists(failover, DRAIN, &text);
    tell(&text);
}

static bool has_staying_job(const cJSON *failover)
{
    const cJSON *obstacle;
    cJSON_ArrayForEach(obstacle, json_get(failover, "obstacles"))
        if (json_has_string(obstacle, "reason", "stays"))
            return true;
    return false;
}

/* Whether the list `nodes` at this path has the node. */
static bool is_listed(struct invocation *invocation, const char *path, const char *node)
{
    auto_json cJSON *list = NULL;
    (void)node_peek(invocation, path, &list); /* the removal reports an error */
    return node_in_list(json_get(list, "nodes"), node) != NULL;
}

void failover_tell_before_removal(struct invocation *invocation, const char *node, bool is_replaced)
{
    /* After a restore, the cluster has only the key of a lost node. */
    if (!is_listed(invocation, "/api/v1/cluster/status", node) && !is_listed(invocation, CLUSTER_KEYS_PATH, node))
        return;

    auto_json cJSON *failover = read_failover(invocation, node);
    auto_buffer struct buffer text = {.limit = TEXT_MAX};
    append_lists(failover, REMOVAL, &text);
    if (!is_replaced && has_staying_job(failover))
        buffer_append_string(&text, "A job that stays runs again once you give it a new home: "
                                    "chronosctl job update JOB --node NODE\n");
    tell(&text);
}
