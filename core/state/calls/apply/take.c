/* CALLS_TAKE: due calls become runs. Groups take turns. */
#include "state/calls/apply_internal.h"
#include "state/problems/apply/problems_internal.h"
#include "state/rounds/rows.h"
#include "state/runs/apply/runs_internal.h"

enum {
    DUE_TIME_SIZE = ID_SIZE + 2,
    TURNS_MAX = 2 * CALLS_TAKEN_MAX, /* of one entry; a turn may start nothing */
    PURGED_MAX = 4096,               /* rows that one entry deletes */
    /* The leader comes a little late for each turn. A group makes up for this much, or it would not reach its rate. */
    RATE_SLACK_US = 20000,
};

struct call_name {
    struct id id;
    char key[CALL_KEY_MAX + 1];
};

struct taking {
    struct call_queue q;
    struct job_spec spec;
    struct job_marks marks;
    struct placement_node nodes[COMMAND_NODES_MAX];
    uint32_t node_count;
    int64_t left;          /* runs that it may create */
    struct buffer started; /* a struct call_name for each call that it has started */
};

static enum status note_start(struct taking *t, const struct call *call, const struct id *execution)
{
    struct apply *a = t->q.a;
    struct call_name name = {.id = call->id};
    if (!has_rule(a, RULE_CALLS_FOLLOW_KEY))
        return STATUS_OK;
    memcpy(name.key, call->key, sizeof name.key);
    buffer_append(&t->started, &name, sizeof name);
    if (t->started.failed)
        return error_no_memory(a->err);
    return apply_put(a, KEY(&started_calls_table, t->spec.serial, call->key, &call->id),
                     &(struct started_call){*execution});
}

static bool starts_dependents(const struct taking *t)
{
    return t->spec.rules.calls_dependents && (t->marks.flags & MARKS_HAS_DEPENDENTS) != 0;
}

static enum status start_call(struct taking *t, const struct call *call)
{
    struct apply *a = t->q.a;
    char names[sizeof call->key + sizeof call->group];
    const char *end = stpcpy(names, call->key) + 1;
    if (call->group[0] != '\0')
        end = stpcpy(names + (end - names), call->group) + 1;
    struct open_run run = {.execution = take_id(&a->body),
                           .trigger = TRIGGER_CALL,
                           .scheduled_ms = call->due_ms != 0 ? call->due_ms : call->at_ms,
                           .extras = {.no_dependents = !starts_dependents(t),
                                      .round_flags = call->due_ms != 0 ? RUN_REPEATS_CALL : 0,
                                      .params = call->params,
                                      .triggered_by = texts_one(call->added_by),
                                      .call = {names, (size_t)(end - names)},
                                      .call_id = call->id,
                                      .call_losses = call->losses}};
    const uint8_t node = take_u8(&a->body);
    run.reason = (enum reason)take_enum(&a->body, REASON_COUNT);
    if (a->body.failed || (node != NODE_NONE && node >= t->node_count))
        return apply_malformed(a);
    const enum status status = note_start(t, call, &run.execution);
    if (status)
        return status;
    t->left--;
    t->q.counts.of[CALL_RUNNING]++;
    return begin_run(a, &t->spec, &t->marks, &run, true, node != NODE_NONE ? &t->nodes[node] : NULL);
}

static void count_for_rate(const struct taking *t, struct call_group *group)
{
    const int64_t now_us = calls_now_us(t->q.a), interval_us = calls_interval_us(&t->spec.rules);
    const int64_t from_us = now_us - group->ready_us <= RATE_SLACK_US ? group->ready_us : now_us;
    group->ready_us = interval_us > 0 ? from_us + interval_us : 0;
}

/* NOT_FOUND: the group has no call that may start. */
static enum status start_first(struct taking *t, const char *name, struct call_group *group)
{
    struct call_queue *q = &t->q;
    struct call call;
    if (t->left <= 0 || group_is_full(q, name, group) || group->ready_us > calls_now_us(q->a))
        return STATUS_NOT_FOUND;
    enum status status = group_first(q, name, &call);
    if (status)
        return status;
    if (call.at_ms > q->a->wall_ms)
        return STATUS_NOT_FOUND;
    group->running++;
    count_for_rate(t, group);
    status = queue_delete_rows(q, &call);
    return status ? status : start_call(t, &call);
}

/* The first turn from `from_ms` on, if it is due. */
static enum status find_due(struct call_queue *q, int64_t from_ms, char ret_name[CALL_GROUP_MAX + 1])
{
    struct rows rows = rows_from(&q->a->view, KEY(&call_turns_table, q->serial),
                                 KEY(&call_turns_table, q->serial, from_ms), q->a->err);
    struct call_turn turn;
    enum status status = rows_first(&rows, &turn);
    if (status)
        return status;
    if ((int64_t)key_number(&rows.key, 1) > q->a->wall_ms)
        return STATUS_NOT_FOUND;
    memcpy(ret_name, turn.group, strlen(turn.group) + 1);
    return STATUS_OK;
}

/* Groups whose time has just come alternate with those that were due already, so that neither kind waits for a million
 * of the other. A group starts one call in its turn, unless no other group is due. NOT_FOUND: none is due. */
static enum status take_turn(struct taking *t)
{
    struct call_queue *q = &t->q;
    char name[CALL_GROUP_MAX + 1], other[CALL_GROUP_MAX + 1];
    struct call_group group;
    enum status status = q->counts.turns++ % 2 == 0 ? find_due(q, TURN_AT_ONCE + 1, name) : STATUS_NOT_FOUND;
    if (status == STATUS_NOT_FOUND)
        status = find_due(q, TURN_AT_ONCE, name);
    if (status || (status = group_load(q, name, &group)) || (status = group_end_turn(q, &group)))
        return status;
    status = find_due(q, TURN_AT_ONCE, other);
    const bool is_alone = status == STATUS_NOT_FOUND;
    if (status && !is_alone)
        return status;
    do
        status = start_first(t, name, &group);
    while (!status && is_alone);
    return status && status != STATUS_NOT_FOUND ? status : group_save(q, name, &group);
}

/* After all turns, because it changes groups. */
static enum status withdraw_older(struct taking *t)
{
    struct call_queue *q = &t->q;
    const int64_t unfinished = queue_count_unfinished(q);
    const struct call_name *names = (const struct call_name *)t->started.data;
    enum status status = STATUS_OK;
    for (size_t i = 0; !status && i < t->started.size / sizeof *names; i++) {
        struct call call = {.id = names[i].id};
        struct withdrawn ignored;
        memcpy(call.key, names[i].key, sizeof call.key);
        status = withdraw_calls(q, &call, WITHDRAW_OLDER, &ignored);
    }
    if (status || unfinished == queue_count_unfinished(q))
        return status;
    return health_count_calls(q->a, q->serial, &t->marks, queue_count_unfinished(q), NULL);
}

static enum status take_calls(struct taking *t)
{
    struct apply *a = t->q.a;
    const uint32_t active = t->marks.active;
    const int64_t room = t->q.counts.most - (active - t->marks.waiting),
                  offered = (a->body.end - a->body.at) / DUE_TIME_SIZE;
    enum status status = queue_review(&t->q, &t->spec.rules);
    t->left = room < offered ? room : offered;
    if (has_rule(a, RULE_CALLS_FOLLOW_KEY) &&
        calls_are_forbidden(&t->q.counts, t->spec.concurrency, active - t->marks.waiting))
        t->left = 0;
    begin_runs_of_job(a);
    for (uint32_t i = 0; !status && i < TURNS_MAX && (t->left > 0 || t->q.counts.of[CALL_WAITING] == 0); i++)
        status = take_turn(t);
    if (status && status != STATUS_NOT_FOUND)
        return status;
    status = withdraw_older(t);
    if (status)
        return status;
    return t->marks.active != active ? save_marks(a, t->spec.serial, &t->marks) : STATUS_OK;
}

/* The job is deleted. Its counts go last. */
static enum status purge(struct apply *a, uint64_t serial)
{
    /* The prefix of the groups also covers their calls. */
    static const struct row_table *const tables[] = {&calls_by_key_table, &call_groups_table, &call_turns_table,
                                                     &failed_calls_table};
    struct call_queue q;
    uint64_t left = PURGED_MAX;
    enum status status = queue_open(a, &(struct job_spec){.serial = serial}, &q);
    for (size_t i = 0; !status && left > 0 && i < COUNT(tables); i++) {
        const struct row_key *prefix = KEY(tables[i], serial);
        uint64_t count = 0;
        status = apply_delete_range(a, prefix, prefix, left, &count);
        left -= count;
    }
    q.counts = (struct call_counts){.next_ms = left > 0 ? 0 : TURN_AT_ONCE};
    return queue_close(&q, status);
}

enum status apply_calls_take(struct apply *a)
{
    const uint64_t serial = take_u64(&a->body);
    const uint32_t version = take_u32(&a->body);
    struct taking t;
    enum status status = take_current_nodes(a, t.nodes, &t.node_count);
    if (!status && (a->body.failed || (a->body.end - a->body.at) % DUE_TIME_SIZE != 0))
        return apply_malformed(a);
    if (!status && (status = load_spec(a, serial, &t.spec)) == STATUS_NOT_FOUND)
        return purge(a, serial);
    if (status || (status = need_marks(a, serial, &t.marks)) != STATUS_OK)
        return status;
    if (t.spec.version != version || !t.spec.enabled ||
        calls_obstacle(&t.spec.rules, t.spec.placement == PLACEMENT_ALL) != NULL)
        return apply_refuse(a, STATUS_STALE);
    status = queue_open(a, &t.spec, &t.q);
    buffer_init(&t.started, SIZE_MAX / 2); /* the size of the entry limits it */
    status = queue_close(&t.q, status ? status : take_calls(&t));
    buffer_deinit(&t.started);
    return withdrawn_end(&t.q, REASON_REPLACED, status);
}
