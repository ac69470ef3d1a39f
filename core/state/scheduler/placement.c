/* Chooses the node for a run: its home (state/homes/homes.h), or else the least loaded node that fits the run's demand
 * and has free capacity. */
#include <string.h>

#include "state/homes/failover.h"
#include "state/scheduler/scheduler_internal.h"
#include "state/scheduler/messages/senders.h"

int node_find(const struct scheduler *s, const char *name)
{
    for (uint32_t i = 0; i < s->node_count; i++)
        if (s->nodes[i].health != NODE_FREE && strcmp(s->nodes[i].name, name) == 0)
            return (int)i;
    return -1;
}

/* Checks all open attempts of the node again: those of an older session are lost. */
void node_reclassify_runs(struct scheduler *s, int node)
{
    uint32_t cursor = 0;
    struct run *run;
    while ((run = map_next(&s->runs, &cursor)) != NULL)
        if (run->node == node)
            run_classify(s, run);
}

static bool has_runs(const struct scheduler *s, int node)
{
    uint32_t cursor = 0;
    const struct run *run;
    while ((run = map_next(&s->runs, &cursor)) != NULL)
        if (run->node == node)
            return true;
    return false;
}

static bool has_attempts(const struct scheduler *s, int node)
{
    uint32_t cursor = 0;
    const struct run *run;
    while ((run = map_next(&s->runs, &cursor)) != NULL)
        if (run->node == node && run_is_under_way(run) && !run->is_detached)
            return true;
    return false;
}

bool scheduler_node_hold(struct scheduler *s, const char *name, bool is_held)
{
    int i = node_find(s, name);
    if (i < 0 || s->nodes[i].is_held == is_held)
        return false;
    s->nodes[i].is_held = is_held;
    const bool has_work = !is_held || s->nodes[i].health == NODE_LOST;
    if (s->nodes[i].health == NODE_LOST)
        node_reclassify_runs(s, i); /* its bound runs wait no longer */
    s->again |= has_work;
    return has_work;
}

uint32_t scheduler_awaited_nodes(const struct scheduler *s, const char *ret_names[])
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < s->node_count; i++)
        if (s->nodes[i].health == NODE_LOST && !s->nodes[i].is_held && has_attempts(s, (int)i))
            ret_names[count++] = s->nodes[i].name;
    return count;
}

uint32_t scheduler_node_running(const struct scheduler *s, const char *name)
{
    int node = node_find(s, name);
    return node >= 0 ? s->nodes[node].active : 0;
}

bool scheduler_node_is_busy(const struct scheduler *s, const char *name)
{
    int i = node_find(s, name);
    return i >= 0 && (s->nodes[i].active > 0 || has_attempts(s, i));
}

static bool is_idle(const struct scheduler *s, int node)
{
    return s->nodes[node].health == NODE_LOST && s->nodes[node].active == 0 && !has_runs(s, node);
}

/* An element for a new node; -1: none is free. A lost node without runs is replaced. */
static int take_place(struct scheduler *s)
{
    for (uint32_t i = 0; i < s->node_count; i++)
        if (s->nodes[i].health == NODE_FREE)
            return (int)i;
    if (s->node_count < COMMAND_NODES_MAX)
        return (int)s->node_count++;
    for (int i = 0; i < COMMAND_NODES_MAX; i++) {
        if (!is_idle(s, i))
            continue;
        s->nodes[i] = (struct node){.health = NODE_FREE};
        return i;
    }
    return -1;
}

/* Frees the node's element. Runs refer to nodes by index, so the other nodes keep theirs. */
void node_left(struct scheduler *s, struct bytes name)
{
    for (uint32_t i = 0; i < s->node_count; i++) {
        struct node *node = &s->nodes[i];
        if (node->health == NODE_FREE || strlen(node->name) != name.size ||
            memcmp(node->name, name.data, name.size) != 0 || node->active > 0 || has_runs(s, (int)i))
            continue;
        *node = (struct node){.health = NODE_FREE};
        s->nodes_version++;
    }
}

uint32_t scheduler_idle_lost_nodes(const struct scheduler *s, struct placement_node out[COMMAND_NODES_MAX])
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < s->node_count; i++) {
        if (!is_idle(s, (int)i))
            continue;
        memcpy(out[count].name, s->nodes[i].name, sizeof out[count].name);
        out[count++].session = s->nodes[i].session;
    }
    return count;
}

uint32_t scheduler_node_names(const struct scheduler *s, const char *ret[COMMAND_NODES_MAX])
{
    for (uint32_t i = 0; i < s->node_count; i++)
        ret[i] = s->nodes[i].name;
    return s->node_count;
}

void node_changed(struct scheduler *s, const struct node_row *row)
{
    int i = node_find(s, row->name);
    if (i < 0)
        i = take_place(s);
    if (i < 0)
        return; /* more nodes than a command can name: this one gets no runs */
    struct node *node = &s->nodes[i];
    bool new_session = node->session != row->session || node->health == NODE_FREE;
    memcpy(node->name, row->name, sizeof node->name);
    node->capacity = row->capacity;
    node->is_drained = row->drained_ms != 0;
    absence_follow_row(node, row, new_session);
    memcpy(node->keys, row->keys, sizeof node->keys);
    memcpy(node->replaced, row->replaced, sizeof node->replaced);
    memcpy(node->users, row->users, sizeof node->users);
    node->lease_ms = row->lease_ms;
    node->executor_count = row->executor_count;
    memcpy(node->executors, row->executors, sizeof node->executors);
    node->tag_count = row->tag_count;
    memcpy(node->tags, row->tags, sizeof node->tags);
    s->nodes_version++;
    if (!new_session)
        return;
    uint32_t cursor = 0;
    struct run *run;
    while ((run = map_next(&s->runs, &cursor)) != NULL)
        if (run->node == i)
            node_vacate(s, run);
    node->session = row->session;
    node->health = NODE_PLACEABLE;
    node->is_watched = false;
    node->presence = (struct presence){.response = 0};
    cursor = 0;
    while ((run = map_next(&s->runs, &cursor)) != NULL)
        if (run->node == i)
            node_occupy(s, run);
    node_reclassify_runs(s, i);
}

/* With equal load, the node that has waited longest for a run is better, so that short runs go to all nodes in turn. */
static bool is_better(const struct node *a, const struct node *b)
{
    return a->active < b->active || (a->active == b->active && a->placed < b->placed);
}

/* A node that is silent for a moment still counts: its run waits for it, or is lost with it. A node that the leader
 * has given up does not count, nor does one that is drained, or has no capacity because it is shutting down. */
uint32_t nodes_of_all(struct scheduler *s, struct job *job)
{
    (void)job_follow_teams(s, job); /* the demand is current either way */
    uint32_t nodes = demand_nodes(s, job->demand);
    for (uint32_t i = 0; i < s->node_count; i++)
        if (s->nodes[i].health == NODE_LOST || s->nodes[i].capacity == 0 || s->nodes[i].is_drained)
            nodes &= ~(1U << i);
    return nodes;
}

uint32_t nodes_restarting(struct scheduler *s, struct job *job)
{
    uint32_t nodes = 0;
    for (uint32_t i = 0; i < s->node_count; i++) {
        const bool is_away = s->nodes[i].is_drained || node_is_down(&s->nodes[i]);
        nodes |= (uint32_t)(s->nodes[i].capacity == 0 && !is_away) << i;
    }
    return nodes & demand_nodes(s, job->demand);
}

uint32_t nodes_present_or_awaited(struct scheduler *s, struct job *job)
{
    uint32_t nodes = nodes_of_all(s, job), awaited = 0, drained = 0;
    for (uint32_t i = 0; i < s->node_count; i++) {
        const int64_t end_ms = absence_wait_end_ms(s, &s->nodes[i], &job->demand->head);
        awaited |= (uint32_t)(end_ms > s->wall_ms) << i;
        drained |= (uint32_t)(end_ms != 0 && s->nodes[i].is_drained) << i;
    }

    /* While no node can do the work, the wait for a drained node does not end (left_out_ms). */
    const uint32_t selected = demand_nodes(s, job->demand);
    if (nodes == 0)
        nodes = drained & selected;
    return nodes != 0 ? nodes | (awaited & selected) : 0;
}

struct asking {
    struct demand *demand;
    const struct job *job;         /* NULL: deleted, or any job with this demand */
    const struct job_share *share; /* NULL: it has no place */
    bool is_catchup, ignores_home, is_manual;
    uint32_t nodes;      /* bits of those to choose from, if they fit */
    uint32_t full_nodes; /* these do not count as down */
};

static bool is_placeable(const struct node *node)
{
    return node->health == NODE_PLACEABLE && node_responds(node);
}

uint32_t placeable_nodes(const struct scheduler *s)
{
    uint32_t nodes = 0;
    for (uint32_t i = 0; i < s->node_count; i++)
        nodes |= (uint32_t)(is_placeable(&s->nodes[i]) && !s->nodes[i].is_held) << i;
    return nodes;
}

static bool keys_differ(const struct scheduler *s)
{
    const struct node *before = NULL;
    for (uint32_t i = 0; i < s->node_count; i++) {
        if (s->nodes[i].health == NODE_FREE)
            continue;
        if (before != NULL && strcmp(before->keys, s->nodes[i].keys) != 0)
            return true;
        before = &s->nodes[i];
    }
    return false;
}

uint32_t nodes_with_keys(const struct scheduler *s, const struct job *job, struct demand *demand)
{
    const bool has_variables = job != NULL && job->rules != NULL && job->rules->given.variables.size > 0;
    const bool is_choice = has_variables && s->config.lacks_key != NULL && !demand->head.is_on_hosts;
    if (!is_choice || !keys_differ(s))
        return 0;

    char ignored[ERROR_TEXT_SIZE];
    uint32_t nodes = demand_nodes(s, demand);
    for (uint32_t i = 0; i < s->node_count; i++)
        if (s->config.lacks_key(s->config.key_arg, s->nodes[i].keys, job->rules->given.variables, ignored))
            nodes &= ~(1U << i);
    return nodes;
}

/* The nodes in each state, as bits. */
struct node_states {
    uint32_t down, drained, stopping, leaving;
};

static struct node_states survey(const struct scheduler *s)
{
    struct node_states states = {.down = 0};
    for (uint32_t i = 0; i < s->node_count; i++) {
        states.down |= (uint32_t)node_is_down(&s->nodes[i]) << i;
        states.leaving |= (uint32_t)node_is_leaving(&s->nodes[i]) << i;
        states.drained |= (uint32_t)s->nodes[i].is_drained << i;
        states.stopping |= (uint32_t)(s->nodes[i].capacity == 0) << i;
    }
    return states;
}

static uint32_t prefer(uint32_t nodes, uint32_t preferred)
{
    return (nodes & preferred) != 0 ? nodes & preferred : nodes;
}

/* The runs of a moved job share one node, so that each finds the files of the one before. */
static uint32_t substitute_among(uint32_t nodes, const struct job *job)
{
    if (nodes == 0 || job == NULL)
        return nodes;
    for (uint64_t skipped = job->serial % (uint64_t)__builtin_popcount(nodes); skipped > 0; skipped--)
        nodes &= nodes - 1;
    return nodes & -nodes;
}

struct candidates {
    uint32_t nodes;     /* the run waits until one of these can take it */
    uint32_t preferred; /* it does not wait for these */
    bool is_narrowed;   /* the home or a check keeps it from nodes that fit */
};

static bool waits_for_home(const struct scheduler *s, const struct asking *asking, uint32_t home)
{
    struct demand_head head = asking->demand->head;
    head.is_in_hurry |= asking->is_manual;
    return home != 0 && absence_wait_end_ms(s, &s->nodes[__builtin_ctz(home)], &head) > s->wall_ms;
}

/* A person who triggers a run gets the error of the unfit node at once. */
static bool refuses_unfit_nodes(const struct asking *asking)
{
    const struct demand *demand = asking->demand;
    const bool is_exempt =
        asking->is_manual || demand->head.is_manual || asking->ignores_home || demand_is_for_all(demand);
    return demand->head.needs_fit_node && !is_exempt;
}

/* For a run that has no home, or whose `home` is down or drained. */
static struct candidates find_other_nodes(const struct scheduler *s, const struct asking *asking,
                                          struct node_states states, uint32_t fitting, uint32_t home)
{
    const struct demand *demand = asking->demand;
    const uint32_t open = fitting & ~states.drained;
    const uint32_t able = open & ~states.down & ~demand->unfit;
    const uint32_t may_return = (home | (fitting & ~demand->unfit)) & ~states.leaving;
    const bool waits_for_fit_node = able == 0 && may_return != 0 && refuses_unfit_nodes(asking);
    if (waits_for_fit_node || waits_for_home(s, asking, home))
        return (struct candidates){.nodes = 0, .is_narrowed = (open & ~states.down) != 0};

    /* A substitute that has missed a roll call gets the same seconds as a home. */
    const uint32_t substitute = home != 0 ? substitute_among(able, asking->job) : 0;
    const bool is_in_doubt = substitute != 0 && (substitute & (placeable_nodes(s) | states.stopping)) == 0;
    if (is_in_doubt)
        return (struct candidates){.nodes = substitute, .is_narrowed = true};

    const bool avoids_nodes = able != 0 && (open & demand->unfit) != 0 && !demand_is_for_all(demand);
    return (struct candidates){
        .nodes = avoids_nodes ? able : open, .preferred = substitute, .is_narrowed = avoids_nodes};
}

/* If no member has the keys or passes the check, any node may take the run, which then fails and says why. */
static struct candidates find_candidates(const struct scheduler *s, const struct asking *asking,
                                         struct node_states states)
{
    struct demand *demand = asking->demand;
    const uint32_t fitting = prefer(demand_nodes(s, demand), nodes_with_keys(s, asking->job, demand));
    const uint32_t home = asking->ignores_home ? 0 : demand->home & fitting;

    /* Notifications wait for no particular node. A drained node takes them and the backups if no other node can. */
    if (demand->head.is_internal) {
        const uint32_t able = prefer(prefer(fitting & asking->nodes, ~states.stopping), ~demand->unfit);
        const uint32_t nodes = prefer(able, ~states.drained);
        const int leader = node_find(s, s->node_id);
        if (demand->head.placement != PLACEMENT_LEADER || leader < 0)
            return (struct candidates){.nodes = nodes, .preferred = home};

        /* A backup waits for a leader that makes backups, so that it goes where people expect it. */
        const bool leader_fits = (fitting & ~states.drained & 1U << leader) != 0;
        return (struct candidates){.nodes = leader_fits ? 1U << leader : nodes,
                                   .preferred = substitute_among(nodes, asking->job)};
    }

    const uint32_t open = fitting & ~states.drained;
    const uint32_t closed_homes = states.down | (demand->head.home_source == HOME_OF_PIPELINE ? 0 : states.drained);
    if (demand->stays && !asking->ignores_home) { /* without the key of a secret, the run fails there and says why */
        const uint32_t own = demand->home & demand_nodes(s, demand) & ~closed_homes;
        return (struct candidates){.nodes = own, .is_narrowed = own == 0 || own != open};
    }
    if ((home & ~closed_homes) != 0)
        return (struct candidates){.nodes = home, .is_narrowed = home != open};
    return find_other_nodes(s, asking, states, fitting, home);
}

int node_find_awaited(const struct scheduler *s, const struct run *run, bool *ret_can_move)
{
    uint32_t absent = 0;
    for (uint32_t i = 0; i < s->node_count; i++)
        absent |= (uint32_t)node_is_absent(&s->nodes[i]) << i;

    struct demand *demand = run->demand;
    const struct asking asking = {.demand = demand, .job = run->job, .nodes = placeable_nodes(s)};
    const struct node_states states = survey(s);
    if ((find_candidates(s, &asking, states).nodes & ~absent) != 0)
        return -1;

    *ret_can_move = false;
    if (demand->stays)
        return demand->home != 0 ? __builtin_ctz(demand->home) : -1;

    const uint32_t members = prefer(demand_nodes(s, demand), nodes_with_keys(s, run->job, demand)) & ~states.leaving;
    const uint32_t away = absent | states.drained;
    const uint32_t refused = refuses_unfit_nodes(&asking) ? demand->unfit : 0;
    *ret_can_move = (members & ~away & ~refused) != 0;

    const uint32_t awaited = prefer(prefer(members & away, demand->home), ~demand->unfit);
    return awaited != 0 ? __builtin_ctz(awaited) : -1;
}

/* -1: all of them are full. */
static int least_loaded(const struct scheduler *s, const struct asking *asking, uint32_t nodes)
{
    int best = -1;
    for (int i = 0; i < (int)s->node_count; i++)
        if ((nodes & 1U << i) != 0 && node_has_room(s, i, asking->demand, asking->share, asking->is_catchup) &&
            (best < 0 || is_better(&s->nodes[i], &s->nodes[best])))
            best = i;
    return best;
}

/* NONE: it waits for a slot at most. */
static enum reason find_obstacle(const struct asking *asking, struct candidates candidates, struct node_states states)
{
    const struct demand *demand = asking->demand;
    const uint32_t nodes = candidates.nodes & asking->nodes;
    const bool is_for_one_node = demand_is_for_all(demand) && (nodes & states.stopping) != 0;
    const bool awaits_return = (candidates.is_narrowed || is_for_one_node) && (nodes & ~states.stopping) == 0;
    if (awaits_return)
        return REASON_NODE_ABSENT;

    const uint32_t outside_team = demand->nodes_without_team & ~demand->nodes & asking->nodes & ~states.drained;
    if (nodes == 0)
        return outside_team != 0 ? REASON_TEAM_NODES : REASON_NO_NODE;
    return team_is_full(demand) ? REASON_TEAM_LIMIT : REASON_NONE;
}

static int choose(const struct scheduler *s, const struct asking *asking, enum reason *ret_reason)
{
    if (asking->demand->head.is_on_hosts) { /* a command must name a node, and apply does not look at it */
        *ret_reason = team_is_full(asking->demand)        ? REASON_TEAM_LIMIT
                      : restore_holds_runs(s, s->wall_ms) ? REASON_NOT_REPORTED
                                                          : REASON_NONE;
        return *ret_reason == REASON_NONE && s->node_count > 0 ? 0 : -1;
    }

    struct node_states states = survey(s);
    states.down &= ~asking->full_nodes;
    const struct candidates candidates = find_candidates(s, asking, states);
    *ret_reason = find_obstacle(asking, candidates, states);
    if (*ret_reason != REASON_NONE)
        return -1;

    const uint32_t nodes = candidates.nodes & asking->nodes;
    int best = least_loaded(s, asking, nodes & candidates.preferred);
    if (best < 0)
        best = least_loaded(s, asking, nodes);
    if (best < 0)
        *ret_reason = REASON_CAPACITY;
    return best;
}

/* For a run that does not exist yet. */
static int choose_for_job(struct scheduler *s, struct job *job, struct asking asking, enum reason *ret_reason)
{
    (void)job_follow_teams(s, job); /* the demand is current either way */
    asking.demand = job->demand;
    asking.job = job;
    asking.share = job_share_find(s, job->serial);
    const int node = choose(s, &asking, ret_reason);
    return s->runs_lack_teams ? -1 : node;
}

int node_choose(struct scheduler *s, struct job *job, bool catchup, enum reason *ret_reason)
{
    return choose_for_job(s, job, (struct asking){.is_catchup = catchup, .nodes = placeable_nodes(s)}, ret_reason);
}

int node_choose_freely(struct scheduler *s, struct job *job, uint32_t nodes, enum reason *ret_reason)
{
    const struct asking asking = {.ignores_home = true, .nodes = nodes & placeable_nodes(s)};
    return choose_for_job(s, job, asking, ret_reason);
}

bool node_takes(struct scheduler *s, struct job *job, int node, bool catchup, enum reason *ret_reason)
{
    const bool is_asked = is_placeable(&s->nodes[node]) || s->nodes[node].capacity == 0; /* for the reason */
    const struct asking asking = {.is_catchup = catchup, .nodes = (uint32_t)is_asked << node};
    return choose_for_job(s, job, asking, ret_reason) >= 0;
}

/* For a run that may start on a full disk. It waits for the job's home; without a home, it waits for a full node,
 * because on a node with free space it would succeed and free nothing. */
static int choose_for_exempt(const struct scheduler *s, const struct run *run, enum reason *ret_reason)
{
    struct asking asking = {.demand = run->demand, .job = run->job, .share = run->share};
    uint32_t full = 0;
    for (uint32_t i = 0; i < s->node_count; i++) {
        const struct node *node = &s->nodes[i];
        const bool is_full = node->health == NODE_SILENT && node->is_full;
        const bool is_present = node->still_beats && node_responds(node) && !node->is_held;
        full |= (uint32_t)is_full << i;
        asking.full_nodes |= (uint32_t)(is_full && is_present) << i;
    }

    const uint32_t fitting = demand_nodes(s, run->demand); /* also updates the home */
    const uint32_t wanted = prefer(prefer(fitting, run->demand->home), full);
    asking.nodes = wanted & (placeable_nodes(s) | asking.full_nodes);
    return choose(s, &asking, ret_reason);
}

/* A restarted node has the fewest runs, so it would get back every run that it lost. If it keeps crashing, it would
 * use up all their attempts. The retries of a notification go to all nodes in turn. */
int node_choose_for(const struct scheduler *s, const struct run *run, enum reason *ret_reason)
{
    if (run_is_exempt(run))
        return choose_for_exempt(s, run, ret_reason);

    const struct asking any = {.demand = run->demand,
                               .job = run->job,
                               .share = run->share,
                               .is_catchup = run->trigger == TRIGGER_CATCHUP,
                               .ignores_home = run->demand->head.is_internal && run->attempt > 0,
                               .nodes = sender_choices(s, run, placeable_nodes(s))};
    struct asking others = any;
    if (run->phase != PHASE_READY || run->node < 0 || run->pinned)
        return choose(s, &any, ret_reason);
    others.nodes &= ~(1U << run->node);
    const int other = choose(s, &others, ret_reason);
    return other >= 0 ? other : choose(s, &any, ret_reason);
}

enum reason demand_waits_for(const struct scheduler *s, struct demand *demand, bool catchup)
{
    enum reason reason;
    const struct asking asking = {.demand = demand, .is_catchup = catchup, .nodes = placeable_nodes(s)};
    (void)choose(s, &asking, &reason); /* only the reason is needed */
    return reason;
}

uint32_t scheduler_moving_jobs(const struct scheduler *s, const char *name, uint64_t *ret_serials, uint32_t most)
{
    const int node = node_find(s, name);
    uint32_t count = 0, cursor = 0;
    for (const struct job *job; node >= 0 && (job = job_table_next(&s->jobs, &cursor)) != NULL;) {
        const uint32_t fitting = demand_nodes(s, job->demand);
        const uint32_t others = fitting & ~job->demand->unfit & ~(1U << node);
        const bool can_move = (job->demand->home & fitting) == 1U << node && others != 0;
        const bool is_internal = job->demand->head.is_internal || job->is_trial;
        if (!can_move || job->demand->stays)
            continue;
        if (!job->enabled || is_internal)
            continue;
        if (count < most)
            ret_serials[count] = job->serial;
        count++;
    }
    return count;
}

/* A node that takes no runs has no session here, so that apply can say why a run has moved. */
void nodes_encode(const struct scheduler *s, struct placement_node out[COMMAND_NODES_MAX])
{
    for (uint32_t i = 0; i < s->node_count; i++) {
        memcpy(out[i].name, s->nodes[i].name, sizeof out[i].name);
        out[i].session = is_placeable(&s->nodes[i]) ? s->nodes[i].session : 0;
        if (node_is_unready(&s->nodes[i]))
            out[i].session = SESSION_OF_UNREADY_NODE;
    }
}

uint32_t scheduler_homes(struct scheduler *s, uint64_t serial, struct placement_node out[COMMAND_NODES_MAX])
{
    struct job *job = scheduler_job(s, serial);
    uint32_t nodes = job != NULL ? nodes_of_all(s, job) : 0, count = 0;
    for (uint32_t i = 0; i < s->node_count; i++) {
        if ((nodes & 1U << i) == 0)
            continue;
        memcpy(out[count].name, s->nodes[i].name, sizeof out[count].name);
        out[count++].session = s->nodes[i].session;
    }
    return count;
}

enum reason scheduler_waits_for(struct scheduler *s, uint64_t serial)
{
    enum reason reason = REASON_NONE;
    struct job *job = scheduler_job(s, serial);
    if (job != NULL)
        (void)choose_for_job(s, job, (struct asking){.is_manual = true, .nodes = placeable_nodes(s)},
                             &reason); /* only the reason is needed */
    return reason;
}
