#include "ctl/commands/job/no_node.h"

#include <ctype.h>
#include <stdio.h>

#include "ctl/client/rest.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "state/rows/record.h"

enum { LOOKUPS_MAX = 25, SENTENCE_SIZE = 256 };

/* A long list must not send requests for each row. Each screen of --watch has its own time. */
static bool take_lookup(const struct invocation *invocation)
{
    static int64_t screen_ms;
    static int count;
    if (screen_ms != invocation->now_ms)
        count = 0;
    screen_ms = invocation->now_ms;
    return count++ < LOOKUPS_MAX;
}

const char *no_node_obstacle(struct invocation *reader, const char *name)
{
    auto_json cJSON *response = rest_try(reader, &(struct request){.method = "GET", .path = "/api/v1/cluster/nodes"});
    const cJSON *nodes = json_get(response, "nodes"), *node;
    cJSON_ArrayForEach(node, nodes) {
        if (!json_has_string(node, "id", name))
            continue;
        if (!json_has_true(node, "reachable"))
            return "cannot be reached";
        return json_get_string(node, "drained_at") != NULL ? "is drained" : NULL;
    }
    return cJSON_GetArraySize(nodes) > 0 ? "is not in the cluster" : NULL;
}

/* Appends nothing if the cause is unknown. */
static void append_cause(const struct invocation *invocation, const char *reference, struct buffer *out)
{
    if (!take_lookup(invocation))
        return;

    struct invocation reader = {.client = invocation->client};
    auto_json cJSON *job = rest_peek(&reader, "jobs", reference, NULL);
    const cJSON *health = json_get(job, "health");
    const char *node = json_get_string(json_get(job, "placement"), "node");
    const char *obstacle = node != NULL ? no_node_obstacle(&reader, node) : NULL;
    if (obstacle != NULL)
        buffer_appendf(out, "the job needs node %s, which %s", node, obstacle);
    else if (json_has_string(health, "state", "held"))
        buffer_append_string(out, json_get_text(health, "reason"));
}

/* Problems and holds have no code for their reason. Returns the part of `text` to replace, which may be empty. */
static struct bytes find_vague_part(const char *text)
{
    static const char hold[] = "no node has the executor ";
    if (strncmp(text, hold, strlen(hold)) == 0)
        return (struct bytes){text, strlen(text)};

    /* Within another sentence, it has neither its capital nor its full stop. */
    const char *sentence = reason_sentence(REASON_NO_NODE);
    char middle[SENTENCE_SIZE];
    (void)snprintf(middle, sizeof middle, "%.*s", (int)strlen(sentence) - 2, sentence + 1);
    const char *found = *text != '\0' ? strstr(text + 1, middle) : NULL;
    return found != NULL ? (struct bytes){found - 1, strlen(middle) + 1} : (struct bytes){text, 0};
}

const char *no_node_reword(const struct invocation *invocation, const char *job, const char *text, struct buffer *room)
{
    if (!invocation->for_people || job == NULL || text == NULL)
        return text;

    const struct bytes vague = find_vague_part(text);
    auto_buffer struct buffer cause = {.limit = CELL_TEXT_MAX};
    if (vague.size > 0)
        append_cause(invocation, job, &cause);
    if (cause.size == 0)
        return text;

    const char *begin = vague.data;
    if (isupper((unsigned char)*begin))
        cause.data[0] = (char)toupper((unsigned char)cause.data[0]);
    buffer_appendf(room, "%.*s%s%s", (int)(begin - text), text, cause.data, begin + vague.size);
    return room->failed == STATUS_OK ? room->data : text;
}
