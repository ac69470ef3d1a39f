/* Users build a flow of jobs that depend on each other. rounds.c checks its runs.
 *
 *   top ─┬─ left ──┬─ last ── tail      `last` joins left and right; `either` runs after each of them
 *        └─ right ─┘                    `rescue` runs if left has failed
 *   ext ──── both ── late               `both` joins ext and right, `late` top and both: joins across rounds */
#include "stack_internal.h"

#include <stdio.h>
#include <string.h>

/* Only jobs without dependents run after a failure. */
static const struct shape {
    const char *name;
    const char *parents[PARENTS_MAX];
    enum link_on on;
    bool is_any;
} shapes[FLOW_JOBS] = {
    {.name = "top"},
    {.name = "left", .parents = {"top"}, .on = LINK_ON_SUCCESS},
    {.name = "right", .parents = {"top"}, .on = LINK_ON_SUCCESS},
    {.name = "last", .parents = {"left", "right"}, .on = LINK_ON_SUCCESS},
    {.name = "tail", .parents = {"last"}, .on = LINK_ON_ANY},
    {.name = "either", .parents = {"left", "right"}, .on = LINK_ON_SUCCESS, .is_any = true},
    {.name = "rescue", .parents = {"left"}, .on = LINK_ON_FAILED},
    {.name = "ext"},
    {.name = "both", .parents = {"ext", "right"}, .on = LINK_ON_SUCCESS},
    {.name = "late", .parents = {"top", "both"}, .on = LINK_ON_SUCCESS},
};

static uint32_t parent_count(const struct shape *shape)
{
    uint32_t count = 0;
    while (count < PARENTS_MAX && shape->parents[count] != NULL)
        count++;
    return count;
}

static void create(struct sim *sim, struct node *node, const struct shape *shape, struct buffer *command)
{
    enum { ITEM_SIZE = sizeof(struct id) + 1 };
    static const char *const schedules[] = {"*/5 * * * * *", "@every 7s", "*/15 * * * * *"};
    uint8_t items[PARENTS_MAX][ITEM_SIZE];
    const uint32_t count = parent_count(shape);
    struct job_put put = {.id = id_next(&sim->model->ids, stack_now(sim, node)),
                          .mark_ms = stack_now(sim, node),
                          .spec = leader_draw_spec(sim, 0),
                          .document = {"{\"name\":\"a\"}", 12}};
    (void)snprintf(put.spec.name, sizeof put.spec.name, "%s", shape->name);
    put.spec.schedules[0] = count > 0 ? "@manually" : schedules[sim_below(sim, 3)];
    put.spec.rules.depends_count = count;
    put.spec.rules.depends_any = shape->is_any;
    if (sim_below(sim, 2) == 0) /* so that rounds overtake each other */
        put.spec.concurrency = CONCURRENCY_ALLOW;
    for (uint32_t i = 0; i < count; i++) {
        memcpy(items[i], model_job_named(sim, shape->parents[i])->id.bytes, sizeof(struct id));
        items[i][sizeof(struct id)] = (uint8_t)shape->on;
    }
    job_put_encode(&put, command);
    if (count > 0)
        command_add_field(command, COMMAND_FIELD_DEPENDS, (struct bytes){items, (size_t)count * ITEM_SIZE});
}

bool flow_is_busy(const struct sim *sim)
{
    return sim->model->flow.is_wanted && !sim->calm;
}

bool flow_command(struct sim *sim, struct node *node, struct buffer *command)
{
    const uint32_t count = sim->model->flow.job_count;
    if (!flow_is_busy(sim))
        return false;
    if (count < FLOW_JOBS) {
        create(sim, node, &shapes[count], command);
        return true;
    }
    const struct model_job *job = model_job_named(sim, shapes[sim_below(sim, FLOW_JOBS)].name);
    return !job->enabled && leader_enable(sim, node, job, true, command);
}

void flow_job(struct sim *sim, struct model_job *job)
{
    struct flow *flow = &sim->model->flow;
    const struct shape *shape = flow->job_count < FLOW_JOBS ? &shapes[flow->job_count] : NULL;
    if (shape == NULL || strcmp(job->name, shape->name) != 0)
        return;
    job->is_in_flow = true;
    job->on = shape->on;
    job->is_any = shape->is_any;
    job->parent_count = parent_count(shape);
    for (uint32_t i = 0; i < job->parent_count; i++)
        job->parents[i] = model_job_named(sim, shape->parents[i]);
    if (++flow->job_count == FLOW_JOBS)
        flow->complete_at = sim->model->applied;
}
