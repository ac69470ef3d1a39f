/* The requirements that runs have of a node. */
#include <assert.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "state/consent/consent.h"
#include "state/homes/failover.h"
#include "state/homes/homes.h"
#include "state/homes/staying.h"
#include "state/nodes/match.h"
#include "state/runs/inputs.h"
#include "state/scheduler/nodes/late_order.h"
#include "state/scheduler/scheduler_internal.h"

void demands_init(struct scheduler *s)
{
    map_init(&s->demands);
    heap_init(&s->waiting[0]);
    heap_init(&s->waiting[1]);
}

static void free_demand(struct demand *demand)
{
    heap_deinit(&demand->turns[0].waiting);
    heap_deinit(&demand->turns[1].waiting);
    free(demand);
}

void demands_deinit(struct scheduler *s)
{
    uint32_t cursor = 0;
    struct demand *demand;
    assert(s->waiting_runs == 0);
    heap_deinit(&s->waiting[0]);
    heap_deinit(&s->waiting[1]);
    while ((demand = map_next(&s->demands, &cursor)) != NULL)
        free_demand(demand);
    map_deinit(&s->demands);
}

/* --- storing each demand once --- */

/* The key of a demand, taken apart. "": none. */
struct demand_parts {
    struct demand_head head;
    const char *team, *executor;
    const char *node;  /* the only one, under `placement: all` */
    const char *home;  /* a job keeps it also while it is spread */
    const char *unfit; /* names, each followed by a space */
    const char *user;  /* as in struct job_rules */
    struct bytes tags; /* texts */
};

enum {
    DEMAND_KEY_MAX = sizeof(struct demand_head) + JOB_NAME_TEXT_SIZE + 2 * NODE_TEXT_SIZE + JOB_USER_SIZE +
                     NODE_LIST_SIZE + EXECUTOR_TEXT_SIZE + NODE_TAGS_MAX * NODE_TAG_TEXT_SIZE
};

struct demand_key {
    size_t size;
    char bytes[DEMAND_KEY_MAX];
};

static void append(struct demand_key *key, const void *bytes, size_t size)
{
    assert(size <= sizeof key->bytes - key->size); /* the decoders have checked the lengths */
    if (size > 0)
        memcpy(key->bytes + key->size, bytes, size);
    key->size += size;
}

static void append_text(struct demand_key *key, const char *text)
{
    append(key, text, strlen(text) + 1);
}

/* Further tags may follow. */
static void key_begin(struct demand_key *key, const struct demand_parts *parts)
{
    key->size = 0;
    append(key, &parts->head, sizeof parts->head);
    append_text(key, parts->team);
    append_text(key, parts->executor);
    append_text(key, parts->node);
    append_text(key, parts->home);
    append_text(key, parts->unfit);
    append_text(key, parts->user);
    append(key, parts->tags.data, parts->tags.size);
}

static const char *text_after(const char *text)
{
    return text + strlen(text) + 1;
}

/* Borrows from the demand; NULL asks for nothing. */
static struct demand_parts parts_of(const struct demand *demand)
{
    if (demand == NULL)
        return (struct demand_parts){.team = "", .executor = "", .node = "", .home = "", .unfit = "", .user = ""};

    struct demand_parts parts = {.head = demand->head, .team = demand->key + sizeof demand->head};
    parts.executor = text_after(parts.team);
    parts.node = text_after(parts.executor);
    parts.home = text_after(parts.node);
    parts.unfit = text_after(parts.home);
    parts.user = text_after(parts.unfit);
    const char *tags = text_after(parts.user);
    parts.tags = (struct bytes){tags, (size_t)(demand->key + demand->key_size - tags)};
    return parts;
}

/* A new reference; NULL: no memory. */
static struct demand *demand_ref(struct scheduler *s, const struct demand_key *key)
{
    struct demand *demand = map_get(&s->demands, key->bytes, key->size);
    if (demand != NULL) {
        demand->references++;
        return demand;
    }
    demand = calloc(1, sizeof *demand + key->size);
    if (demand == NULL)
        return NULL;
    memcpy(demand->key, key->bytes, key->size);
    demand->key_size = key->size;
    demand->references = 1;
    if (map_put(&s->demands, demand->key, demand->key_size, demand, NULL) != STATUS_OK) {
        free(demand);
        return NULL;
    }
    memcpy(&demand->head, key->bytes, sizeof demand->head);
    demand->is_command = demand->head.is_program || executor_uses_node_files(demand_executor(demand));
    demand->team = team_share_ref(s, key->bytes + sizeof demand->head);
    return demand;
}

static struct demand *demand_of_parts(struct scheduler *s, const struct demand_parts *parts)
{
    struct demand_key key;
    key_begin(&key, parts);
    return demand_ref(s, &key);
}

static struct demand *demand_of_job(struct scheduler *s, const struct job *job, const struct job_spec *spec)
{
    const struct membership membership = job_find_team(s, spec->serial);
    struct demand_parts parts = parts_of(job->demand);
    parts.head = (struct demand_head){.teams_version = membership.teams_version,
                                      .placement = (uint8_t)spec->placement,
                                      .keeps_home = job_keeps_home(spec),
                                      .follows_parent = job_follows_parent(spec),
                                      .stay_rule = job_stay_rule(spec),
                                      .has_left_sandbox = spec->rules.has_left_sandbox != 0,
                                      .is_internal = spec->rules.tells != 0 || strcmp(spec->name, BACKUP_JOB) == 0,
                                      .is_on_hosts = spec->rules.hosts.size > 0};
    parts.head.is_program = spec->rules.program != 0;
    parts.head.patience = job_patience(spec);
    parts.head.may_await_node = job_is_checked_on_nodes(spec) && !parts.head.is_internal && spec->rules.set_count == 0;
    parts.head.needs_fit_node = parts.head.may_await_node && job_uses_node_files(spec);
    parts.team = membership.team;
    parts.executor = spec->executor;
    parts.user = spec->rules.user;
    parts.tags.size = 0;

    struct demand_key key;
    key_begin(&key, &parts);
    for (uint32_t i = 0; i < spec->node_tag_count && !parts.head.is_on_hosts; i++)
        append_text(&key, spec->node_tags[i]);
    return demand_ref(s, &key);
}

bool demand_is_for_all(const struct demand *demand)
{
    return demand->head.placement == PLACEMENT_ALL;
}

bool demand_names_node(const struct demand *demand)
{
    const struct demand_parts parts = parts_of(demand);
    for (const char *tag = texts_next(parts.tags, NULL); tag != NULL; tag = texts_next(parts.tags, tag))
        if (tag_named_node(tag) != NULL)
            return true;
    return false;
}

const char *demand_executor(const struct demand *demand)
{
    return parts_of(demand).executor;
}

void demand_describe(const struct demand *demand, char *out, size_t size)
{
    const struct demand_parts parts = parts_of(demand);
    const struct team *team = demand->team->team;
    size_t used = (size_t)snprintf(out, size, "the executor \"%s\"", parts.executor);
    for (const char *tag = texts_next(parts.tags, NULL); tag != NULL && used < size; tag = texts_next(parts.tags, tag))
        if (tag_named_node(tag) != NULL)
            used += (size_t)snprintf(out + used, size - used, " and the name %s", tag_named_node(tag));
        else
            used += (size_t)snprintf(out + used, size - used, " and the tag %s", tag);
    if (team != NULL && team->node_tag_count > 0 && used < size)
        used += (size_t)snprintf(out + used, size - used, " and the node_tags of the team \"%s\"", team->name);
    if (demand->head.placement == PLACEMENT_LEADER && !demand->head.is_internal && used < size)
        (void)snprintf(out + used, size - used, " and is the leader");
}

/* A run asks for what its job asks for now, except for what it has of its `own`. */
static struct demand *demand_with_job(struct scheduler *s, const struct job *job, const struct demand_parts *own)
{
    struct demand_parts parts = parts_of(job != NULL ? job->demand : NULL);
    parts.head.is_on_hosts = own->head.is_on_hosts;
    parts.head.is_bound = own->head.is_bound;
    parts.head.home_source = own->head.home_source;
    parts.head.is_in_hurry = own->head.is_in_hurry;
    parts.head.is_manual = own->head.is_manual;
    parts.head.on_full_disk = own->head.on_full_disk;
    if (own->head.home_source == HOME_OF_NOBODY) { /* a call */
        parts.head.patience = 0;
        parts.head.may_await_node = parts.head.needs_fit_node = false;
    }
    parts.executor = own->executor;
    parts.node = own->node;
    if (own->head.home_source != HOME_OF_JOB)
        parts.home = own->home;
    parts.head.has_own_user = own->head.has_own_user;
    if (own->head.has_own_user)
        parts.user = own->user;

    /* A pinned run stays on its node, whatever the job's placement is. Only the team can keep it from there. */
    if (own->node[0] != '\0') {
        parts.head.placement = PLACEMENT_ANY;
        parts.tags.size = 0;
    } else if (own->head.is_bound) {
        parts.head.placement = own->head.placement;
        parts.tags = own->tags;
    }
    return demand_of_parts(s, &parts);
}

static enum home_source home_source_of(const struct open_run *row)
{
    if (row->extras.parent_node.size > 0)
        return run_continues_pipeline(row) ? HOME_OF_PIPELINE : HOME_OF_PARENT;

    const bool is_call = row->trigger == TRIGGER_CALL || !id_is_zero(&row->extras.call_id);
    return is_call ? HOME_OF_NOBODY : HOME_OF_JOB;
}

struct demand *demand_of_run(struct scheduler *s, const struct job *job, const struct open_run *row)
{
    struct demand_parts own = parts_of(NULL);
    own.head.is_on_hosts = row->extras.on_hosts != 0;
    own.head.home_source = home_source_of(row);
    /* Only where it matters, because runs with different demands have different queues. */
    const bool is_command = run_uses_node_files(row);
    own.head.is_in_hurry = is_command && run_is_in_hurry(row);
    own.head.is_manual = is_command && row->trigger == TRIGGER_MANUAL;
    own.head.on_full_disk = row->extras.on_full_disk != 0;
    own.executor = row->executor;
    if (row->pinned)
        own.node = row->node;
    if (row->extras.parent_node.size > 0 && row->extras.parent_node.size <= NODE_TEXT_SIZE)
        own.home = row->extras.parent_node.data;

    char user[JOB_USER_SIZE];
    config_read_user(row->executor, row->overrides, user);
    own.user = user;
    own.head.has_own_user = user[0] != '\0';

    struct bound_nodes bound;
    const enum status status =
        own.head.is_on_hosts ? STATUS_NOT_FOUND : inputs_find_nodes(row->extras.approval.inputs, &bound);
    if (status == STATUS_NO_MEMORY)
        return NULL;
    if (status != STATUS_OK)
        return demand_with_job(s, job, &own);

    struct demand_key tags = {.size = 0};
    for (uint32_t i = 0; i < bound.tag_count; i++)
        append_text(&tags, bound.tags[i]);
    own.tags = (struct bytes){tags.bytes, tags.size};
    own.head.placement = bound.needs_leader ? PLACEMENT_LEADER : PLACEMENT_ANY;
    own.head.is_bound = true;
    return demand_with_job(s, job, &own);
}

void demand_unref(struct scheduler *s, struct demand *demand)
{
    if (demand == NULL || --demand->references > 0)
        return;
    (void)map_remove(&s->demands, demand->key, demand->key_size); /* the removed demand is freed here */
    team_share_unref(s, demand->team);
    free_demand(demand);
}

static void ask_for(struct scheduler *s, struct run *run, struct demand *demand)
{
    const bool changes_team = demand->team != run->demand->team;
    run_unlist(s, run);
    if (changes_team)
        run_leave_team(run);
    demand_unref(s, run->demand);
    run->demand = demand;
    if (changes_team)
        run_join_team(s, run);
}

enum status run_pin(struct scheduler *s, struct run *run, const char *node)
{
    struct demand_parts own = parts_of(run->demand);
    if (strcmp(own.node, node) == 0)
        return STATUS_OK;
    own.node = node;
    own.head.is_on_hosts = false;
    struct demand *demand = demand_with_job(s, run->job, &own);
    if (demand == NULL)
        return STATUS_NO_MEMORY;
    ask_for(s, run, demand);
    return STATUS_OK;
}

enum status run_follow_edit(struct scheduler *s, struct run *run, const struct open_run *row)
{
    const bool is_on_hosts = row->extras.on_hosts != 0;
    struct demand_parts own = parts_of(run->demand);
    if (own.head.is_on_hosts == is_on_hosts && strcmp(own.executor, row->executor) == 0)
        return STATUS_OK;
    own.executor = row->executor;
    own.head.is_on_hosts = is_on_hosts;
    struct demand *demand = demand_with_job(s, run->job, &own);
    if (demand == NULL)
        return STATUS_NO_MEMORY;
    run_count(s, run, -1);
    ask_for(s, run, demand);
    run_count(s, run, +1);
    return STATUS_OK;
}

/* Takes the reference to `demand`; NULL: there was no memory. */
static enum status replace_demand(struct scheduler *s, struct job *job, struct demand *demand)
{
    struct demand *before = job->demand;
    if (demand == NULL)
        return STATUS_NO_MEMORY;
    job->demand = demand;
    for (struct run *run = demand != before ? job_oldest_run(job) : NULL; run != NULL; run = run->job_previous) {
        const struct demand_parts own = parts_of(run->demand);
        struct demand *changed = demand_with_job(s, job, &own);
        if (changed == NULL)
            return STATUS_NO_MEMORY;
        node_vacate(s, run);
        ask_for(s, run, changed);
        node_occupy(s, run);
        run_classify(s, run);
    }
    demand_unref(s, before);
    return STATUS_OK;
}

enum status job_set_demand(struct scheduler *s, struct job *job, const struct job_spec *spec)
{
    return replace_demand(s, job, demand_of_job(s, job, spec));
}

enum status job_set_team(struct scheduler *s, struct job *job, struct membership membership)
{
    struct demand_parts parts = parts_of(job->demand);
    parts.head.teams_version = membership.teams_version;
    parts.team = membership.team;
    return replace_demand(s, job, demand_of_parts(s, &parts));
}

enum status home_changed(struct scheduler *s, uint64_t serial, struct bytes row)
{
    struct job *job = scheduler_job(s, serial);
    if (job == NULL)
        return STATUS_OK;

    struct job_home home;
    struct error err;
    TRY(row_decode(&homes_table, row, &home, &err));

    struct demand_parts parts = parts_of(job->demand);
    parts.home = home.node;
    TRY(replace_demand(s, job, demand_of_parts(s, &parts)));

    if (job->demand->head.stay_rule != STAYS_NOT)
        hold_watch(s, job); /* an import can name a home that the cluster lacks */
    return STATUS_OK;
}

enum status unfit_nodes_changed(struct scheduler *s, uint64_t serial, struct bytes row)
{
    struct job *job = scheduler_job(s, serial);
    if (job == NULL)
        return STATUS_OK;

    struct unfit_nodes unfit = {.causes = {NULL, 0}};
    struct error err;
    if (row.size > 0)
        TRY(row_decode(&unfit_nodes_table, row, &unfit, &err));

    char names[NODE_LIST_SIZE] = "";
    size_t used = 0;
    for (struct node_pair pair = {NULL, NULL}; used < sizeof names && node_pairs_next(unfit.causes, &pair);)
        used += (size_t)snprintf(names + used, sizeof names - used, "%s ", pair.node);

    struct demand_parts parts = parts_of(job->demand);
    parts.unfit = names;
    return replace_demand(s, job, demand_of_parts(s, &parts));
}

/* --- nodes that fit --- */

static bool has_text(const char *text, const char *texts, size_t text_size, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        if (strcmp(texts + i * text_size, text) == 0)
            return true;
    return false;
}

/* The bit of the node that stands for this name; 0: none. The row of a replaced node may outlast its heir's join. */
static uint32_t nodes_named(const struct scheduler *s, const char *name)
{
    for (uint32_t i = 0; i < s->node_count; i++)
        if (node_names_have(s->nodes[i].replaced, name))
            return 1U << i;

    const int node = node_find(s, name);
    return node >= 0 ? 1U << node : 0;
}

static bool has_tag(const struct scheduler *s, const struct node *node, const char *tag)
{
    if (tag_named_node(tag) != NULL)
        return nodes_named(s, tag_named_node(tag)) == 1U << (node - s->nodes);
    return has_text(tag, (const char *)node->tags, sizeof node->tags[0], node->tag_count);
}

static bool has_executor(const struct node *node, const char *executor)
{
    return has_text(executor, (const char *)node->executors, sizeof node->executors[0], node->executor_count);
}

/* A follower does not know which node the leader would choose, so every node may fit. The backups only prefer the
 * leader. */
static bool is_selected(const struct scheduler *s, const struct node *node, const struct demand_parts *parts)
{
    const bool needs_leader = parts->head.placement == PLACEMENT_LEADER && !parts->head.is_internal;
    if (needs_leader && s->leading && strcmp(node->name, s->node_id) != 0)
        return false;
    if (parts->node[0] != '\0' && strcmp(parts->node, node->name) != 0)
        return false;
    for (const char *tag = texts_next(parts->tags, NULL); tag != NULL; tag = texts_next(parts->tags, tag))
        if (!has_tag(s, node, tag))
            return false;
    return true;
}

static bool serves_team(const struct node *node, const struct team *team)
{
    for (uint32_t i = 0; team != NULL && i < team->node_tag_count; i++)
        if (!has_text(team->node_tags[i], (const char *)node->tags, sizeof node->tags[0], node->tag_count))
            return false;
    return true;
}

static_assert(COMMAND_NODES_MAX <= 32, "a node is a bit");

/* Adds the nodes without the consent to the unfit ones. Their checks find the same, but too late for the first run. */
static void avoid_nodes_without_consent(const struct scheduler *s, const struct demand_parts *parts,
                                        struct demand *demand)
{
    const struct team *team = demand->team->team;
    const struct job_account account = {parts->user, team != NULL ? team->user : "", parts->head.has_left_sandbox};
    const bool has_user = account.own[0] != '\0' || account.of_team[0] != '\0';
    if (!has_user && !account.must_leave_sandbox)
        return;

    uint32_t consenting = 0, lacking = 0;
    for (uint32_t i = 0; i < s->node_count; i++) {
        consenting |= (uint32_t)node_lets_out(s->nodes[i].users, &account) << i;
        lacking |= (uint32_t)node_lacks_consent(s->nodes[i].users, &account) << i;
    }
    if ((consenting & demand->nodes) == 0)
        return;

    /* If no node passes its check, a node with the consent has the more useful error. */
    demand->unfit |= lacking;
    if ((demand->nodes & ~demand->unfit) == 0)
        demand->unfit = lacking;
}

/* As state_job_leaves_sandbox. */
static bool leaves_sandbox(const struct scheduler *s, const struct demand_parts *parts, const struct team *team)
{
    const struct job_account account = {.own = parts->user, .of_team = team != NULL ? team->user : ""};
    bool is_let_out = parts->head.has_left_sandbox;
    for (uint32_t i = 0; i < s->node_count; i++)
        is_let_out |= node_lets_out(s->nodes[i].users, &account);
    return is_let_out;
}

/* Only the job's own placement releases it from its home. A missing executor or an edit of its team does not. */
static bool stays_at_home(const struct scheduler *s, const struct demand_parts *parts, const struct demand *demand)
{
    if (parts->head.on_full_disk && (demand->home & demand->nodes) != 0)
        return true;
    if (parts->head.stay_rule == STAYS_NOT || parts->home[0] == '\0')
        return false;
    if (demand->home != 0 && !is_selected(s, &s->nodes[__builtin_ctz(demand->home)], parts))
        return false;
    return parts->head.stay_rule == STAYS_ALWAYS || leaves_sandbox(s, parts, demand->team->team);
}

uint32_t demand_nodes(const struct scheduler *s, struct demand *demand)
{
    if (demand->nodes_version == s->nodes_version)
        return demand->nodes;
    demand->nodes_version = s->nodes_version;
    demand->nodes = demand->nodes_without_team = demand->unfit = 0;
    const struct demand_parts parts = parts_of(demand);
    demand->home = parts.head.keeps_home ? nodes_named(s, parts.home) : 0;
    for (uint32_t i = 0; i < s->node_count; i++) {
        const bool fits = is_selected(s, &s->nodes[i], &parts) && has_executor(&s->nodes[i], parts.executor);
        demand->unfit |= (uint32_t)node_names_have(parts.unfit, s->nodes[i].name) << i;
        demand->nodes_without_team |= (uint32_t)fits << i;
        demand->nodes |= (uint32_t)serves_team(&s->nodes[i], demand->team->team) << i;
    }
    demand->nodes &= demand->nodes_without_team;
    if (parts.head.is_program || strcmp(parts.executor, "shell") == 0)
        avoid_nodes_without_consent(s, &parts, demand);
    demand->stays = parts.node[0] == '\0' && stays_at_home(s, &parts, demand);
    return demand->nodes;
}

const char *demand_find_lost_home(const struct scheduler *s, struct demand *demand, const char **ret_why)
{
    const uint32_t fitting = demand_nodes(s, demand);
    if (!demand->stays)
        return NULL;

    const struct node *home = demand->home != 0 ? &s->nodes[__builtin_ctz(demand->home)] : NULL;
    const bool is_member = home != NULL && !node_is_leaving(home);
    if (is_member && (demand->home & fitting) != 0)
        return NULL;

    *ret_why = is_member ? ABSENT_NO_EXECUTOR : ABSENT_REMOVED;
    return home != NULL ? home->name : parts_of(demand).home;
}

const struct node *demand_find_node_without_executor(const struct scheduler *s, const struct demand *demand)
{
    const struct demand_parts parts = parts_of(demand);
    const struct node *first = NULL;
    for (const struct node *node = s->nodes; node < s->nodes + s->node_count; node++) {
        const bool is_running = node->health != NODE_FREE && node->health != NODE_LOST;
        if (!is_running || has_executor(node, parts.executor))
            continue;

        const bool is_wanted = is_selected(s, node, &parts) && serves_team(node, demand->team->team);
        if (is_wanted && (first == NULL || strcmp(node->name, first->name) < 0))
            first = node;
    }
    return first;
}

/* A node that is full or cannot be reached exists; one that the leader has given up does not. */
bool demand_has_node(const struct scheduler *s, struct demand *demand)
{
    uint32_t nodes = demand_nodes(s, demand);
    for (uint32_t i = 0; i < s->node_count; i++)
        if ((nodes & 1U << i) != 0 && s->nodes[i].health != NODE_LOST)
            return true;
    return demand->head.is_on_hosts;
}

/* --- waiting runs --- */

void run_enqueue(struct scheduler *s, struct run *run)
{
    if (run->is_held_by_round)
        return; /* The end of the round changes its row. */
    if (run->is_of_set && run->phase == PHASE_WAITING && run->turn_ms == 0)
        run->turn_ms = s->wall_ms;
    sets_note_turn(run, true);
    run->roll_call = s->roll.begun;
    wait_watch(s, run);
    if (run_is_held_in_order(s, run)) {
        run_list_push(&s->late.held, run);
        return;
    }

    if (gate_holds(s, run)) {
        gate_push(s, run);
    } else {
        turn_join(s, run);
        team_wait_watch(s, run);
    }
    expiry_watch(s, run);
}

void run_unlist(struct scheduler *s, struct run *run)
{
    if (run->is_in_turn)
        turn_leave(s, run);
    else
        run_list_remove(run);
    heap_remove(&s->expiries, &run->expiry);
}
