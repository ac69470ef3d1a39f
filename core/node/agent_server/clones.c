/* Tells the clone of a host from its reboot. Both call with the host's key and another boot id, but only beside a clone
 * does the old link still answer. A proved clone goes into the host's row, so that each node refuses that boot, even
 * while the host is down. The problem `clone` is reported only after that, and ends when the clone stops calling. */
#include <string.h>

#include "node/agent_server/server_internal.h"

enum {
    /* A wrong proof would lock the real host out, and a proxy can deliver one beat of a crashed machine late. */
    ANSWERS_FOR_PROOF = 2,
    CLONE_GONE_MS = 5 * 60 * 1000, /* after its last call */
    SUSPECT_GONE_MS = 60 * 1000,   /* likewise; a refused agent calls several times a minute */
};

/* Returns the slot of this boot, which may be a new one. NULL: other boots use all slots. */
static struct clone_suspect *find_suspect(struct agent_clones *clones, const void *boot, int64_t now_ms)
{
    struct clone_suspect *unused = NULL;
    for (struct clone_suspect *at = clones->suspects; at < clones->suspects + CLONE_SUSPECTS_MAX; at++) {
        if (at->called_ms != 0 && memcmp(at->boot, boot, sizeof at->boot) == 0)
            return at;
        if (at->called_ms == 0 || now_ms - at->called_ms >= SUSPECT_GONE_MS)
            unused = at;
    }
    if (unused == NULL)
        return NULL;

    *unused = (struct clone_suspect){.called_ms = 0};
    memcpy(unused->boot, boot, sizeof unused->boot);
    return unused;
}

/* Counts a call of this boot. Returns whether the link has answered enough of its earlier calls. */
static bool prove(struct agent *linked, const void *boot, int64_t now_ms)
{
    struct clone_suspect *suspect = find_suspect(&linked->clones, boot, now_ms);
    if (suspect == NULL)
        return false;

    const bool is_answered =
        suspect->called_ms != 0 && linked->heard_ms >= suspect->called_ms && linked->probed_ms == 0;
    if (is_answered && suspect->answers < ANSWERS_FOR_PROOF)
        suspect->answers++;
    suspect->called_ms = now_ms;
    return suspect->answers == ANSWERS_FOR_PROOF;
}

static void report(const struct agent_server *server, struct agent *linked, const struct agent *clone)
{
    linked->clones.reported_ms = server->now_ms;
    differences_put(&linked->differences.set, DIFFERENCE_CLONE, NULL, linked->identity.name, NULL,
                    "two machines have its key, at %s and %s; give the clone a new machine id, and join it under its "
                    "own name; if the second is the real host, use `chronosctl host replace`",
                    linked->channel->arrival.peer, clone->channel->arrival.peer);
}

void clones_note_call(struct agent_server *server, struct agent *linked, const struct agent *caller,
                      const struct host_row *row)
{
    if (host_has_clone_boot(row, &caller->incarnation)) {
        report(server, linked, caller);
        return;
    }
    if (!prove(linked, &caller->incarnation, server->now_ms))
        return;

    /* If this proposal is lost, the next call repeats it. */
    memcpy(linked->clones.proved, &caller->incarnation, sizeof linked->clones.proved);
    linked->clones.has_proved = true;
    linked->is_new_facts = true;
    agent_wake(server, linked);
}

void clones_tick(const struct agent_server *server, struct agent *agent)
{
    if (agent->clones.reported_ms == 0 || server->now_ms - agent->clones.reported_ms < CLONE_GONE_MS)
        return;
    agent->clones.reported_ms = 0;
    differences_clear(&agent->differences.set, DIFFERENCE_CLONE);
}
