/* The requirements that runs have of a node. */
#include <assert.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "state/runs/inputs.h"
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

enum {
    DEMAND_KEY_MAX = sizeof(struct demand_head) + JOB_NAME_TEXT_SIZE + NODE_TEXT_SIZE + EXECUTOR_TEXT_SIZE +
                     NODE_TAGS_MAX * NODE_TAG_TEXT_SIZE
};

struct demand_key {
    size_t size;
    char bytes[DEMAND_KEY_MAX];
};

static void key_add(struct demand_key *key, const void *bytes, size_t size)
{
    assert(size <= sizeof key->bytes - key->size); /* the decoders have checked the lengths */
    memcpy(key->bytes + key->size, bytes, size);
    key->size += size;
}

static void key_add_text(struct demand_key *key, const char *text)
{
    key_add(key, text, strlen(text) + 1);
}

static void key_begin(struct demand_key *key, struct demand_head head, const char *team, const char *node,
                      const char *executor)
{
    key->size = 0;
    key_add(key, &head, sizeof head);
    key_add_text(key, team);
    key_add_text(key, node);
    key_add_text(key, executor);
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
    demand->team = team_share_ref(s, key->bytes + sizeof demand->head);
    return demand;
}

static struct demand *demand_of_job(struct scheduler *s, const struct job_spec *spec)
{
    struct demand_key key;
    const struct membership membership = job_find_team(s, spec->serial);
    const struct demand_head head = {.teams_version = membership.teams_version,
                                     .placement = (uint16_t)spec->placement,
                                     .is_internal = spec->rules.tells != 0 || strcmp(spec->name, BACKUP_JOB) == 0,
                                     .is_on_hosts = spec->rules.hosts.size > 0};
    key_begin(&key, head, membership.team, "", spec->executor);
    for (uint32_t i = 0; i < spec->node_tag_count && !head.is_on_hosts; i++)
        key_add_text(&key, spec->node_tags[i]);
    return demand_ref(s, &key);
}

bool demand_is_for_all(const struct demand *demand)
{
    return demand->head.placement == PLACEMENT_ALL;
}

static const char *node_of(const struct demand *demand)
{
    const char *team = demand->key + sizeof demand->head;
    return team + strlen(team) + 1;
}

static const char *executor_of(const struct demand *demand)
{
    const char *node = node_of(demand);
    return node + strlen(node) + 1;
}

static const char *first_tag(const struct demand *demand)
{
    const char *executor = executor_of(demand);
    return executor + strlen(executor) + 1;
}

static void key_add_tags(struct demand_key *key, const struct demand *demand)
{
    key_add(key, first_tag(demand), (size_t)(demand->key + demand->key_size - first_tag(demand)));
}

void demand_describe(const struct demand *demand, char *out, size_t size)
{
    const char *end = demand->key + demand->key_size;
    const struct team *team = demand->team->team;
    size_t used = (size_t)snprintf(out, size, "the executor \"%s\"", executor_of(demand));
    for (const char *tag = first_tag(demand); tag < end && used < size; tag += strlen(tag) + 1)
        used += (size_t)snprintf(out + used, size - used, " and the tag %s", tag);
    if (team != NULL && team->node_tag_count > 0 && used < size)
        used += (size_t)snprintf(out + used, size - used, " and the node_tags of the team \"%s\"", team->name);
    if (demand->head.placement == PLACEMENT_LEADER && used < size)
        (void)snprintf(out + used, size - used, " and is the leader");
}

/* A pinned run stays on its node, whatever the job's placement is. Only the team can keep it from there. */
static void key_begin_for_run(struct demand_key *key, const struct job *job, struct demand_head wanted,
                              const char *node, const char *executor)
{
    struct demand_head head = job != NULL ? job->demand->head : (struct demand_head){.placement = PLACEMENT_ANY};
    head.is_on_hosts = wanted.is_on_hosts;
    head.is_bound = wanted.is_bound;
    if (node[0] != '\0')
        head.placement = PLACEMENT_ANY;
    else if (wanted.is_bound)
        head.placement = wanted.placement;
    key_begin(key, head, job != NULL ? job->demand->team->name : "", node, executor);
}

/* The demand of a run that has had `before`. */
static struct demand *demand_again(struct scheduler *s, const struct job *job, const struct demand *before,
                                   const char *executor, const char *node, bool is_on_hosts)
{
    struct demand_key key;
    struct demand_head wanted = before->head;
    wanted.is_on_hosts = is_on_hosts;
    key_begin_for_run(&key, job, wanted, node, executor);
    if (node[0] == '\0' && (wanted.is_bound || job != NULL))
        key_add_tags(&key, wanted.is_bound ? before : job->demand);
    return demand_ref(s, &key);
}

struct demand *demand_of_run(struct scheduler *s, const struct job *job, const struct open_run *row)
{
    const char *node = row->pinned ? row->node : "";
    struct demand_head wanted = {.is_on_hosts = row->extras.on_hosts != 0};
    struct bound_nodes bound;
    struct demand_key key;
    const enum status status =
        wanted.is_on_hosts ? STATUS_NOT_FOUND : inputs_find_nodes(row->extras.approval.inputs, &bound);
    if (status == STATUS_NO_MEMORY)
        return NULL;
    if (status == STATUS_OK)
        wanted =
            (struct demand_head){.placement = bound.needs_leader ? PLACEMENT_LEADER : PLACEMENT_ANY, .is_bound = true};
    key_begin_for_run(&key, job, wanted, node, row->executor);
    for (uint32_t i = 0; node[0] == '\0' && wanted.is_bound && i < bound.tag_count; i++)
        key_add_text(&key, bound.tags[i]);
    if (node[0] == '\0' && !wanted.is_bound && job != NULL)
        key_add_tags(&key, job->demand);
    return demand_ref(s, &key);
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
    if (strcmp(node_of(run->demand), node) == 0)
        return STATUS_OK;
    struct demand *demand = demand_again(s, run->job, run->demand, executor_of(run->demand), node, false);
    if (demand == NULL)
        return STATUS_NO_MEMORY;
    ask_for(s, run, demand);
    return STATUS_OK;
}

enum status run_follow_edit(struct scheduler *s, struct run *run, const struct open_run *row)
{
    const bool is_on_hosts = row->extras.on_hosts != 0;
    if (run->demand->head.is_on_hosts == is_on_hosts && strcmp(executor_of(run->demand), row->executor) == 0)
        return STATUS_OK;
    struct demand *demand = demand_again(s, run->job, run->demand, row->executor, node_of(run->demand), is_on_hosts);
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
        struct demand *changed = demand_again(s, job, run->demand, executor_of(run->demand), node_of(run->demand),
                                              run->demand->head.is_on_hosts);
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
    return replace_demand(s, job, demand_of_job(s, spec));
}

enum status job_set_team(struct scheduler *s, struct job *job, struct membership membership)
{
    struct demand_key key;
    struct demand_head head = job->demand->head;
    head.teams_version = membership.teams_version;
    key_begin(&key, head, membership.team, "", executor_of(job->demand));
    key_add_tags(&key, job->demand);
    return replace_demand(s, job, demand_ref(s, &key));
}

/* --- nodes that fit --- */

static bool has_text(const char *text, const char *texts, size_t text_size, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        if (strcmp(texts + i * text_size, text) == 0)
            return true;
    return false;
}

/* A follower does not know which node the leader would choose, so every node may fit. */
static bool answers(const struct scheduler *s, const struct node *node, const struct demand *demand)
{
    const char *end = demand->key + demand->key_size;
    if (demand->head.placement == PLACEMENT_LEADER && s->leading && strcmp(node->name, s->node_id) != 0)
        return false;
    if (node_of(demand)[0] != '\0' && strcmp(node_of(demand), node->name) != 0)
        return false;
    if (!has_text(executor_of(demand), (const char *)node->executors, sizeof node->executors[0], node->executor_count))
        return false;
    for (const char *tag = first_tag(demand); tag < end; tag += strlen(tag) + 1)
        if (!has_text(tag, (const char *)node->tags, sizeof node->tags[0], node->tag_count))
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

uint32_t demand_nodes(const struct scheduler *s, struct demand *demand)
{
    if (demand->nodes_version == s->nodes_version)
        return demand->nodes;
    demand->nodes_version = s->nodes_version;
    demand->nodes = demand->nodes_without_team = 0;
    for (uint32_t i = 0; i < s->node_count; i++) {
        demand->nodes_without_team |= (uint32_t)answers(s, &s->nodes[i], demand) << i;
        demand->nodes |= (uint32_t)serves_team(&s->nodes[i], demand->team->team) << i;
    }
    demand->nodes &= demand->nodes_without_team;
    return demand->nodes;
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
    if (run->is_of_set && run->phase == PHASE_WAITING && run->turn_ms == 0)
        run->turn_ms = s->wall_ms;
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
