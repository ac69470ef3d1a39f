/* Each wait here advances by at most STEP_MAX_MS in a turn. So neither a stall of the leader nor a
 * step of its clock makes a node look dead. */
#include "state/scheduler/nodes/roll_call.h"

#include <stdlib.h>
#include <string.h>

#include "state/scheduler/scheduler_internal.h"

enum {
    LOOK_MS = 100,
    STEP_MAX_MS = 300,
    VALID_MS = 500,         /* a run that has waited for a slot or a lock needs a call of at most this age */
    ELECTION_MAX_MS = 5000, /* a longer time without a leader was an outage, after which machines return one by one */
    ELECTION_COUNTED_MS = 2000,
};

void roll_call_reset(struct scheduler *s)
{
    s->roll = (struct roll_call){.begun = s->roll.begun, .ended = s->roll.begun, .covered_ms = INT64_MIN};
    for (uint32_t i = 0; i < s->node_count; i++)
        s->nodes[i].presence = (struct presence){.response = 0};
}

void scheduler_follow_election(struct scheduler *s, int64_t leaderless_ms)
{
    const bool follows_outage = leaderless_ms < 0 || leaderless_ms > ELECTION_MAX_MS;
    for (uint32_t i = 0; i < s->node_count; i++) {
        struct presence *presence = &s->nodes[i].presence;
        presence->may_be_booting = follows_outage;
        if (!follows_outage)
            presence->silent_ms = leaderless_ms < ELECTION_COUNTED_MS ? leaderless_ms : ELECTION_COUNTED_MS;
    }
}

void scheduler_hear_members(struct scheduler *s, const struct roll_member *members, uint32_t count)
{
    s->roll.is_used = count > 1;
    for (uint32_t i = 0; i < s->node_count; i++)
        s->nodes[i].presence.has_left = true;

    for (uint32_t i = 0; i < count; i++) {
        const int node = node_find(s, members[i].name);
        if (node < 0)
            continue;
        s->nodes[node].presence.has_left = false;
        s->nodes[node].presence.response = strcmp(members[i].name, s->node_id) == 0 ? UINT64_MAX : members[i].response;
    }
}

/* --- calls --- */

static bool is_open(const struct roll_call *roll)
{
    return roll->begun != roll->ended;
}

bool scheduler_wants_roll_call(const struct scheduler *s)
{
    const bool can_call = s->roll.is_used && !is_open(&s->roll);
    return can_call && s->roll.is_wanted;
}

void scheduler_roll_called(struct scheduler *s, uint64_t number)
{
    s->roll.begun++;
    s->roll.begun_ms = s->wall_ms;
    s->roll.waited_ms = 0;
    s->roll.is_wanted = false;
    for (uint32_t i = 0; i < s->node_count; i++)
        if (s->nodes[i].presence.owed == 0)
            s->nodes[i].presence.owed = number;
}

static bool holds_up_call(const struct node *node)
{
    const bool could_get_runs = node->health == NODE_PLACEABLE && node_responds(node);
    return could_get_runs && node->presence.owed != 0;
}

static void end_call_if_complete(struct scheduler *s)
{
    for (uint32_t i = 0; i < s->node_count; i++)
        if (holds_up_call(&s->nodes[i]) && s->roll.waited_ms < ROLL_CALL_WAIT_MS)
            return;

    s->roll.ended = s->roll.begun;
    s->roll.ended_ms = s->wall_ms;
    s->roll.covered_ms = s->roll.begun_ms;
    for (uint32_t i = 0; i < s->node_count; i++)
        s->nodes[i].presence.has_missed_call = s->nodes[i].presence.owed != 0;
}

/* --- nodes --- */

bool node_responds(const struct node *node)
{
    return !node->presence.has_missed_call && !node->presence.has_left;
}

bool node_is_down(const struct node *node)
{
    const struct presence *presence = &node->presence;
    if (node->health == NODE_LOST || node_is_leaving(node))
        return true;
    if (node->health == NODE_SILENT && presence->unready_ms > node->lease_ms)
        return true; /* it responds, but its disk is full or it is far behind */

    /* A node announces the capacity 0 before a restart, and then has its lease to return. */
    if (node->capacity == 0 && node->lease_ms == 0)
        return true;
    const bool is_expected_back = node->capacity == 0 || presence->may_be_booting;
    return !is_expected_back && presence->silent_ms >= HOME_WAIT_MS;
}

static void follow_node(struct scheduler *s, struct node *node, int64_t step_ms)
{
    struct presence *presence = &node->presence;
    if (presence->owed != 0 && presence->response >= presence->owed) {
        presence->owed = 0;
        presence->silent_ms = 0;
        presence->has_missed_call = presence->may_be_booting = false;
    }
    if (presence->owed != 0)
        presence->silent_ms += step_ms;

    const bool is_unready = node->health == NODE_SILENT;
    s->roll.is_wanted |= is_unready && !presence->is_unready; /* the call tells a dead node from a slow one */
    presence->unready_ms = is_unready && presence->is_unready ? presence->unready_ms + step_ms : 0;
    presence->is_unready = is_unready;
}

void roll_call_follow(struct scheduler *s, int64_t passed_ms)
{
    if (passed_ms < 0)
        s->roll.covered_ms = s->roll.begun_ms = INT64_MIN; /* the clock was set back */
    const int64_t step_ms = llabs(passed_ms) < STEP_MAX_MS ? llabs(passed_ms) : STEP_MAX_MS;

    for (uint32_t i = 0; i < s->node_count; i++)
        follow_node(s, &s->nodes[i], step_ms);

    s->roll.is_awaited = false;
    s->roll.waited_ms += step_ms;
    if (is_open(&s->roll))
        end_call_if_complete(s);
}

int64_t roll_call_next_ms(const struct scheduler *s)
{
    bool waits = is_open(&s->roll);
    for (uint32_t i = 0; i < s->node_count && s->roll.is_used; i++) {
        const struct node *node = &s->nodes[i];
        const bool is_in_doubt = node->presence.owed != 0 || node->presence.is_unready;
        waits |= is_in_doubt && !node_is_down(node);
    }
    return waits ? s->wall_ms + LOOK_MS : INT64_MAX;
}

/* --- work that needs a call --- */

static bool admit(struct scheduler *s, bool is_covered)
{
    if (!s->roll.is_used)
        return true;

    const int64_t age_ms = llabs(s->wall_ms - s->roll.ended_ms);
    const bool is_admitted = is_covered && age_ms <= VALID_MS;
    const bool expires_soon = age_ms > VALID_MS / 2; /* a long queue then never stops for a call */
    if (!is_open(&s->roll))
        s->roll.is_wanted |= !is_admitted || expires_soon;
    s->roll.is_awaited |= !is_admitted;
    return is_admitted;
}

bool roll_call_admits_time(struct scheduler *s, int64_t due_ms)
{
    return admit(s, due_ms <= s->roll.covered_ms);
}

bool roll_call_admits_run(struct scheduler *s, const struct run *run)
{
    return run->demand->head.is_on_hosts || admit(s, run->roll_call < s->roll.ended);
}
