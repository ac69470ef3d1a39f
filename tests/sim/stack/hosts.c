/* Jobs on hosts, their agents, and the rules of rollouts. The rest of the model does not see these jobs. */
#include "stack_internal.h"

#include <stdio.h>
#include <string.h>

#include "state/hosts/read.h"

enum { HOSTS = 6, HOST_JOBS = 3, RUN_MS_MAX = 4000 };
#define HOST_JOB_PREFIX "hosts-"

struct host_round {
    struct id execution;
    const struct host_job *job;
    uint32_t attempts[HOSTS + 1];             /* the newest of each host; [0]: of a movable run */
    uint32_t sent, failed, settled, reasoned; /* a bit for each host */
    bool is_open, is_stopped;
    struct host_round *next;
};

struct model_hosts {
    struct host_job {
        uint64_t serial;
        struct job_rules rules;
        bool lets_overlap;
    } jobs[HOST_JOBS];
    uint32_t job_count;
    struct host_round *rounds; /* the newest first */
};

/* --- the rules --- */

static struct model_hosts *hosts_of(struct sim *sim)
{
    if (sim->model->hosts == NULL)
        sim->model->hosts = memset(sim_alloc(sim, sizeof(struct model_hosts)), 0, sizeof(struct model_hosts));
    return sim->model->hosts;
}

static const struct host_job *job_of(struct sim *sim, const struct state_change *change)
{
    struct model_hosts *hosts = hosts_of(sim);
    struct job_spec spec;
    for (uint32_t i = 0; i < hosts->job_count; i++)
        if (hosts->jobs[i].serial == change->serial)
            return &hosts->jobs[i];
    if (change->kind != CHANGE_JOB)
        return NULL;
    STACK_OK(sim, job_spec_decode(change->serial, change->row, &spec, &stack_error));
    if (spec.rules.hosts.size == 0)
        return NULL;
    hosts->jobs[hosts->job_count] =
        (struct host_job){change->serial, spec.rules, spec.concurrency == CONCURRENCY_ALLOW};
    return &hosts->jobs[hosts->job_count++];
}

static struct host_round *round_of(struct sim *sim, const struct host_job *job, const struct id *execution)
{
    struct model_hosts *hosts = hosts_of(sim);
    struct host_round *round = hosts->rounds;
    while (round != NULL && id_compare(&round->execution, execution) != 0)
        round = round->next;
    if (round != NULL)
        return round;
    round = sim_alloc(sim, sizeof *round);
    *round = (struct host_round){.execution = *execution, .job = job, .next = hosts->rounds};
    return hosts->rounds = round;
}

static void check_assignment(struct sim *sim, struct host_round *round, const struct state_change *change)
{
    const struct job_rules *rules = &round->job->rules;
    uint32_t *newest = &round->attempts[rules->on_all_hosts ? change->host : 0];
    int64_t running = 0;
    sim_require(sim, change->count > *newest, "hosts: an attempt is assigned twice", NULL);
    *newest = (uint32_t)change->count;
    round->sent &= ~(1U << change->host);
    for (const struct host_round *other = hosts_of(sim)->rounds; other != NULL; other = other->next) {
        if (other->job != round->job)
            continue;
        running += __builtin_popcount(other->sent);
        sim_require(sim, round->job->lets_overlap || (other->sent & 1U << change->host) == 0,
                    "hosts: two runs of a job overlap on a host", NULL);
    }
    sim_require(sim, rules->at_once == 0 || running < rules->at_once, "hosts: more run than at_once allows", NULL);
    sim_require(sim, !round->is_stopped, "hosts: one starts after stop_after", NULL);
    round->sent |= 1U << change->host;
    sim->model->starts++;
}

static void follow_host_run(struct sim *sim, struct host_round *round, const struct state_change *change)
{
    const uint32_t bit = 1U << change->host;
    const bool has_ended = change->host_phase == HOST_ENDED, is_unknown = change->host_phase == HOST_UNKNOWN;
    if (change->host_phase == HOST_ASSIGNED && change->is_new_status)
        check_assignment(sim, round, change);
    round->sent &= has_ended ? ~bit : ~0U;
    /* An unknown host run only holds the rollout, and no change says when its host reports that it still runs. */
    round->failed |= has_ended && run_status_is_failure(change->status) ? bit : 0;
    round->is_stopped |=
        round->job->rules.stop_after > 0 && __builtin_popcount(round->failed) >= round->job->rules.stop_after;
    round->settled |= has_ended || is_unknown ? bit : 0;
    round->reasoned |= has_ended && change->reason != REASON_NONE ? bit : 0;
}

static void check_end(struct sim *sim, const struct host_round *round, const struct state_change *change)
{
    const bool is_left_out = change->status == RUN_SKIPPED && round->settled == 0; /* the whole time has a reason */
    for (uint32_t host = 1; host <= HOSTS && round->job->rules.on_all_hosts && !is_left_out; host++)
        sim_require(
            sim, (round->settled >> host & 1) != 0 && (round->attempts[host] > 0 || (round->reasoned >> host & 1) != 0),
            "hosts: one has neither a run nor a reason", NULL);
}

/* No change says that an attempt is to be repeated, or that an unknown run is running again. */
static void follow_reports(struct sim *sim, struct node *node, struct host_round *round)
{
    struct state_view view;
    struct host_run run;
    STACK_OK(sim, state_view_begin(node->stack->state, &view, &stack_error));
    for (uint32_t host = 1; host <= HOSTS; host++) {
        if (state_get_host_run(&view, &round->execution, host, &run, &stack_error) != STATUS_OK)
            continue;
        round->sent &= run.phase < HOST_ASSIGNED ? ~(1U << host) : ~0U;
        round->failed &= host_status_is_failure(host_run_status(&run)) ? ~0U : ~(1U << host);
    }
    state_view_end(&view);
}

/* A report can end an attempt and leave the row of its rollout as it was. Then the entry has no change for it. */
void hosts_end_entry(struct sim *sim, struct node *node)
{
    if (sim->model->type != COMMAND_HOST_REPORT)
        return;
    for (struct host_round *round = hosts_of(sim)->rounds; round != NULL; round = round->next)
        if (round->sent != 0)
            follow_reports(sim, node, round);
}

bool hosts_take_change(struct sim *sim, struct node *node, const struct state_change *change)
{
    const struct host_job *job = sim->options.hosts ? job_of(sim, change) : NULL;
    if (job == NULL || id_is_zero(&change->execution))
        return job != NULL;
    struct host_round *round = round_of(sim, job, &change->execution);
    if (change->kind == CHANGE_HOST_RUN)
        follow_host_run(sim, round, change);
    if (change->kind == CHANGE_ROLLOUT && sim->model->type == COMMAND_HOST_REPORT)
        follow_reports(sim, node, round);
    if (change->kind == CHANGE_CLOSED)
        check_end(sim, round, change);
    if (change->kind != CHANGE_OPEN && change->kind != CHANGE_CLOSED)
        return true;
    sim->model->open_count -= round->is_open;
    round->is_open = change->kind == CHANGE_OPEN;
    sim->model->open_count += round->is_open;
    return true;
}

/* --- users --- */

static void create_job(struct sim *sim, struct node *node, uint32_t number, struct buffer *command)
{
    struct job_put put = {.id = id_next(&sim->model->ids, stack_now(sim, node)),
                          .mark_ms = stack_now(sim, node),
                          .spec = leader_draw_spec(sim, number),
                          .document = {"{\"name\":\"a\"}", 12}};
    (void)snprintf(put.spec.name, sizeof put.spec.name, HOST_JOB_PREFIX "%u", number);
    put.spec.placement = PLACEMENT_ANY;
    put.spec.schedules[0] = "*/10 * * * * *";
    put.spec.rules = (struct job_rules){.hosts = texts_one("h*"),
                                        .on_all_hosts = number > 0,
                                        .wait_for_absent_ms = (int64_t)sim_below(sim, 20000),
                                        .at_once = number > 0 ? (int64_t)sim_below(sim, 4) : 0,
                                        .stop_after = number > 0 ? (int64_t)sim_below(sim, 3) : 0,
                                        .first = (int64_t)sim_below(sim, 2),
                                        .spread_ms = (int64_t)sim_below(sim, 2) * 3000};
    job_put_encode(&put, command);
}

static void join_all(struct buffer *command)
{
    struct host_join joins[HOSTS];
    for (uint32_t i = 0; i < HOSTS; i++)
        joins[i] = (struct host_join){.name = {'h', (char)('1' + i)}, .public_key = {(uint8_t)(i + 1)}, .is_local = 1};
    host_join_encode(joins, HOSTS, command);
}

/* In the end the jobs are disabled. */
static void act_as_user(struct sim *sim, struct node *node, struct state_view *view, struct buffer *command)
{
    const struct model_hosts *hosts = hosts_of(sim);
    struct job_spec spec;
    if (!sim->calm && hosts->job_count < HOST_JOBS)
        create_job(sim, node, hosts->job_count, command);
    for (uint32_t i = 0; sim->calm && i < hosts->job_count && command->size == 0; i++)
        if (state_get_spec(view, hosts->jobs[i].serial, &spec, &stack_error) == STATUS_OK && spec.enabled)
            job_enable_encode(&(struct job_enable){.id = spec.id}, command);
}

/* --- agents: each node serves them from its own state, which may be old --- */

static void report(struct sim *sim, struct node *node, struct state_view *view, uint32_t host, struct buffer *command)
{
    static const enum run_status outcomes[8] = {RUN_FAILED,  RUN_LOST,    RUN_SUCCESS, RUN_SUCCESS,
                                                RUN_SUCCESS, RUN_SUCCESS, RUN_SUCCESS, RUN_SUCCESS};
    struct host_report items[HOST_JOBS * 8];
    struct open_host_cursor cursor = {.job = 0};
    struct host_run run;
    uint32_t count = 0;
    while (count < HOST_JOBS * 8 && state_next_open_host_run(view, host, &cursor, &run, &stack_error) == STATUS_OK) {
        const uint64_t fate = hash64(host << 8 | run.attempt, run.execution.bytes, sizeof run.execution.bytes);
        const int64_t ends_ms = run.latest_start_ms - HOST_START_WITHIN_MS + (int64_t)(fate >> 8) % RUN_MS_MAX;
        const bool has_ended = stack_stamp(sim, node) >= ends_ms || run.cancel != REASON_NONE;
        if (!host_run_is_sent(&run) || (!has_ended && run.started_ms != 0))
            continue;
        items[count++] = (struct host_report){.host = host,
                                              .report = {.execution = run.execution,
                                                         .attempt = run.attempt,
                                                         .kind = has_ended ? REPORT_FINISHED : REPORT_STARTED,
                                                         .started_ms = stack_now(sim, node),
                                                         .outcome = run.cancel ? RUN_CANCELLED : outcomes[fate % 8]}};
    }
    if (count > 0)
        host_report_encode("", items, count, command);
}

static void act_as_agent(struct sim *sim, struct node *node, struct state_view *view, struct buffer *command)
{
    struct host_row host;
    struct host_presence item = {.host = 1 + (int64_t)sim_below(sim, HOSTS), .session = (int64_t)node->stack->session};
    if (state_get_host(view, (uint32_t)item.host, &host, &stack_error) != STATUS_OK) {
        join_all(command);
        return;
    }
    const bool is_here = host.is_up && host.session == item.session;
    if (is_here && (sim->calm || sim_below(sim, 60) > 0)) {
        report(sim, node, view, host.serial, command);
        return;
    }
    if (!is_here && sim_below(sim, host.is_up ? 40 : 15) > 0)
        return;
    item.kind = is_here ? PRESENCE_LOST : PRESENCE_UP;
    item.link = is_here ? host.link : (int64_t)sim->now;
    item.public_key[0] = (uint8_t)item.host;
    (void)snprintf(item.node, sizeof item.node, "node-%u", node->slot + 1U);
    host_presence_encode(&item, 1, command);
}

void hosts_run(struct sim *sim, struct node *node)
{
    struct state_view view;
    struct host_census census;
    struct buffer command;
    if (!sim->options.hosts || state_feature_level(node->stack->state) < LEVEL_FLOOR ||
        (sim->users_quiet && sim->model->open_count == 0))
        return;
    buffer_init(&command, COMMAND_BYTES_MAX);
    STACK_OK(sim, state_view_begin(node->stack->state, &view, &stack_error));
    STACK_OK(sim, state_get_census(&view, &census, &stack_error));
    if (census.hosts == HOSTS && node->stack->scheduler != NULL && sim_below(sim, 4) == 0)
        act_as_user(sim, node, &view, &command);
    if (command.size == 0)
        act_as_agent(sim, node, &view, &command);
    state_view_end(&view);
    if (command.size > 0)
        (void)leader_forward(sim, node, &command, NULL);
    buffer_deinit(&command);
}
