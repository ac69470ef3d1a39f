/* An agent can respond only to a check that this node has sent to it. A fault that it reports by itself only
 * makes the node ask, so no agent decides how much enters the log. */
#include "node/agent_server/checks.h"

#include <stdlib.h>

#include "node/agent_server/server_internal.h"
#include "node/runner/checks.h"

enum { PATIENCE_MS = 60 * 1000, EXPLICIT_PATIENCE_MS = 15 * 1000, OPEN_BYTES_OF_HOST_MAX = 256 << 10 };

struct sent_check {
    struct sent_check *next;
    struct id id;
    uint32_t host;
    size_t size;
    int64_t deadline_ms;
    check_done done;
    void *arg;
};

/* NULL: the host has no link to this node. */
static struct agent *find_agent(const struct agent_server *server, uint32_t host)
{
    struct agent *agent = server->is_stopped ? NULL : map_get(&server->by_serial, &host, sizeof host);
    return agent != NULL && agent->stage == AGENT_SERVED ? agent : NULL;
}

/* --- watched lines --- */

void agent_server_listen_for_faults(struct agent_server *server, line_fault_listener listener, void *arg)
{
    server->on_line_fault = listener;
    server->line_fault_arg = arg;
}

void agent_server_exempt_line(struct agent_server *server, uint32_t host, const struct id *line)
{
    struct agent *agent = find_agent(server, host);
    if (agent == NULL)
        return;

    agent_send(server, agent, PROTOCOL_EXEMPT, &(struct protocol_order){.job = *line});
    agent_server_wake(server);
}

void agent_checks_follow_line(struct agent_server *server, uint32_t host, const struct id *line)
{
    struct job_row job;
    struct error ignored; /* the line has no job */
    if (state_get_job(&server->view, line, &job, &ignored) != STATUS_OK)
        return;
    if (check_is_turned_off(job.document))
        agent_server_exempt_line(server, host, line);
}

/* --- checks that this node asks for --- */

enum status agent_server_check(struct agent_server *server, uint32_t host, const struct protocol_check *check,
                               check_done done, void *arg, struct error *err)
{
    struct agent *agent = find_agent(server, host);
    if (agent == NULL)
        return error_set(err, STATUS_NOT_READY, "the host is not connected");

    /* A link with too much unread data is closed, which would disturb runs. */
    size_t open_bytes = 0;
    struct sent_check **end = &server->checks;
    for (; *end != NULL; end = &(*end)->next)
        open_bytes += (*end)->host == host ? (*end)->size : 0;
    if (open_bytes > OPEN_BYTES_OF_HOST_MAX)
        return error_set(err, STATUS_BUSY, "too many checks wait for this host");

    *end = malloc(sizeof **end);
    if (*end == NULL)
        return error_no_memory(err);
    const int64_t patience_ms = (check->flags & CHECK_EXPLICIT) != 0 ? EXPLICIT_PATIENCE_MS : PATIENCE_MS;
    **end = (struct sent_check){.id = check->id,
                                .host = host,
                                .size = check->assignment.size,
                                .deadline_ms = clock_read_monotonic_ms(server->config.clock) + patience_ms,
                                .done = done,
                                .arg = arg};
    agent_send(server, agent, PROTOCOL_CHECK, check);
    agent_server_wake(server);
    return STATUS_OK;
}

/* The callback may append to the list. */
static void finish(struct sent_check **place, struct check_result result)
{
    const struct sent_check sent = **place;
    free(*place);
    *place = sent.next;
    sent.done(sent.arg, &result);
}

void agent_checks_take(struct agent_server *server, uint32_t host, const struct protocol_checked *checked)
{
    const enum check_verdict verdict = checked->verdict < CHECK_VERDICT_COUNT ? checked->verdict : CHECK_UNKNOWN;
    if (verdict == CHECK_CANNOT_START && !id_is_zero(&checked->line)) {
        if (server->on_line_fault != NULL)
            server->on_line_fault(server->line_fault_arg, &checked->line, host);
        return;
    }

    for (struct sent_check **place = &server->checks; *place != NULL; place = &(*place)->next) {
        if ((*place)->host == host && id_compare(&(*place)->id, &checked->id) == 0) {
            finish(place, check_result_make(verdict, checked->text));
            return;
        }
    }
}

void agent_checks_expire(struct agent_server *server, int64_t now_ms)
{
    for (struct sent_check **place = &server->checks; *place != NULL;) {
        if ((*place)->deadline_ms <= now_ms)
            finish(place, check_result_make(CHECK_UNANSWERED, "the agent did not respond in time"));
        else
            place = &(*place)->next;
    }
}
