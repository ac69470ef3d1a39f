#include "fleet.h"

#include <stdio.h>
#include <stdlib.h>

#include "leader.h"
#include "state/check.h"
#include "state/hosts/match.h"
#include "state/rows/members.h"

#define READ(w, call)                                                                                                  \
    do {                                                                                                               \
        struct state_view view;                                                                                        \
        OK(state_view_begin((w)->f->state, &view, &failure));                                                          \
        OK(call);                                                                                                      \
        state_view_end(&view);                                                                                         \
    } while (0)

struct rollout_row rollout_of(struct world *w, const struct id *execution)
{
    struct rollout_row row;
    READ(w, state_get_rollout(&view, execution, &row, &failure));
    return row;
}

struct host_run host_run_of(struct world *w, const struct id *execution, uint32_t host)
{
    struct host_run run;
    READ(w, state_get_host_run(&view, execution, host, &run, &failure));
    return run;
}

struct host_census census_of(struct world *w)
{
    struct host_census census;
    READ(w, state_get_census(&view, &census, &failure));
    return census;
}

/* --- the model --- */

enum host_result { RESULT_OTHER, RESULT_FAILED, RESULT_UNKNOWN };

static void set_result(struct round *round, uint32_t host, enum host_result result)
{
    round->failed += (result == RESULT_FAILED) - (round->results[host] == RESULT_FAILED);
    round->unknown += (result == RESULT_UNKNOWN) - (round->results[host] == RESULT_UNKNOWN);
    round->results[host] = (uint8_t)result;
}

static struct round *round_of(struct world *w, const struct state_change *change)
{
    for (uint32_t i = w->round_count; i > 0; i--)
        if (id_compare(&w->rounds[i - 1].execution, &change->execution) == 0)
            return &w->rounds[i - 1];
    assert_true(w->round_count < ROUNDS_MAX);
    w->rounds[w->round_count] = (struct round){.execution = change->execution,
                                               .job = change->serial,
                                               .attempts = calloc(w->hosts_max + 1, sizeof(uint16_t)),
                                               .results = calloc(w->hosts_max + 1, 1)};
    return &w->rounds[w->round_count++];
}

static void check_limits(const struct world *w, const struct job_spec *job, uint32_t host)
{
    uint32_t of_job = 0, on_host = 0;
    for (uint32_t i = 0; i < w->sent_count; i++) {
        of_job += w->sent[i].job == job->serial && !w->sent[i].is_written_off;
        on_host += w->sent[i].job == job->serial && !w->sent[i].is_written_off && w->sent[i].host == host;
    }
    assert_true(job->rules.at_once == 0 || of_job < job->rules.at_once);
    assert_true(on_host < (job->concurrency == CONCURRENCY_ALLOW ? job->max_concurrent : 1));
}

static void take_assignment(struct world *w, struct round *round, const struct state_change *change)
{
    const struct job_spec *job = &w->jobs[change->serial];
    uint16_t *newest = &round->attempts[job->rules.on_all_hosts ? change->host : 0];
    assert_true(change->count > *newest);

    /* Failed hosts stop the round. Hosts that may have failed keep further hosts waiting until they report. */
    assert_true(job->rules.stop_after == 0 ||
                round->failed + (*newest == 0 ? round->unknown : 0) < job->rules.stop_after);
    *newest = (uint16_t)change->count;
    if (w->hosts_max <= 1000)
        check_limits(w, job, change->host);
    w->sent[w->sent_count++] = (struct sent){change->execution, change->serial, change->host, *newest, false, false};
}

static void follow_host_run(struct world *w, const struct state_change *change)
{
    struct round *round = round_of(w, change);
    const bool has_ended = change->host_phase == HOST_ENDED;
    if (change->host_phase == HOST_ASSIGNED && change->is_new_status) {
        take_assignment(w, round, change);
        return;
    }
    if (change->host_phase == HOST_UNKNOWN)
        set_result(round, change->host, RESULT_UNKNOWN);
    else if (has_ended && run_status_is_failure(change->status))
        set_result(round, change->host, RESULT_FAILED);
    for (uint32_t i = 0; i < w->sent_count && w->hosts_max <= 1000; i++) {
        struct sent *sent = &w->sent[i];
        if (sent->host != change->host || id_compare(&sent->execution, &change->execution) != 0)
            continue;
        sent->is_written_off |= has_ended;
        sent->is_cancelled |= !has_ended && change->host_phase != HOST_UNKNOWN;
    }
}

/* A report can take an unknown run out of the failed ones. */
static void follow_report(struct world *w, const struct host_report *item)
{
    for (struct round *round = w->rounds; round < w->rounds + w->round_count; round++) {
        if (!w->jobs[round->job].rules.on_all_hosts || round->results[item->host] == RESULT_OTHER ||
            id_compare(&round->execution, &item->report.execution) != 0)
            continue;
        const struct host_run run = host_run_of(w, &round->execution, item->host);
        if (!host_status_is_failure(host_run_status(&run)))
            set_result(round, item->host, RESULT_OTHER);
    }
}

/* --- the leader --- */

static void tell_problem(void *arg, const char *problem)
{
    (void)arg;
    fail_msg("%s", problem);
}

void world_check(struct world *w)
{
    struct state_contents contents;
    OK(state_check(w->f->state, tell_problem, NULL, &contents, &failure));
    w->row_bytes = contents.row_bytes;
    READ(w, state_check_invariants(&view, &failure));
    if (w->twin != NULL)
        assert_int_equal(fixture_hash(w->f), fixture_hash(w->twin));
}

struct apply_result world_apply(struct world *w, struct buffer *command)
{
    if (w->twin != NULL) {
        struct buffer copy = command_buffer();
        buffer_append(&copy, command->data, command->size);
        w->twin->now_ms = w->f->now_ms;
        (void)fixture_apply(w->twin, &copy);
    }
    const struct apply_result result = fixture_apply(w->f, command);
    w->entries++;
    for (uint32_t i = 0; i < w->f->changes.count; i++) {
        const struct state_change *change = &w->f->changes.items[i];
        scheduler_change(w->scheduler, change);
        if (change->kind == CHANGE_HOST_RUN)
            follow_host_run(w, change);
    }
    return result;
}

static const struct team *team_of(void *arg, const struct teams *teams, uint64_t serial)
{
    struct world *w = arg;
    struct state_view view;
    OK(state_view_begin(w->f->state, &view, &failure));
    const struct team *team = teams_of_job(teams, &view, serial);
    state_view_end(&view);
    return team;
}

void world_elect(struct world *w)
{
    const struct scheduler_config config = {.node_id = "n1",
                                            .misfire_threshold_ms = 10 * SECOND,
                                            .retention_ms = INT64_C(72) * HOUR,
                                            .seed = ++w->links,
                                            .team_of = team_of,
                                            .arg = w};
    scheduler_free(w->scheduler);
    OK(scheduler_new(&config, &w->scheduler, &failure));
    OK(load_with_faults(w->scheduler, w->f->state, &failure));
    scheduler_lead(w->scheduler, true);
    if (w->has_one_flight)
        (void)leave_one_flight(w->scheduler);
    scheduler_follow_clock(w->scheduler, &(struct scheduler_clock){.feature_level = FEATURE_LEVEL});
}

void world_restart_node(struct world *w)
{
    struct buffer command = command_buffer();
    node_up_encode(&(struct node_row){.name = "n1", .session = ++w->session, .capacity = 1}, &command);
    assert_int_equal(world_apply(w, &command).status, STATUS_OK);
}

bool world_turn(struct world *w)
{
    const struct scheduler_command *commands;
    const uint32_t count = scheduler_run(w->scheduler, w->f->now_ms, true, &commands);
    for (uint32_t i = 0; i < count; i++) {
        struct apply_result result = {.index = 0};
        const bool is_lost = random_below(&w->random, 100) < w->lost_percent;
        if (!is_lost) {
            struct buffer command = command_buffer();
            buffer_append(&command, commands[i].command.data, commands[i].command.size);
            result = world_apply(w, &command);
        }
        scheduler_result(w->scheduler, commands[i].token, is_lost ? STATUS_NO_LEADER : STATUS_OK, &result,
                         w->f->now_ms);
    }
    return count > 0;
}

void world_pass(struct world *w, int64_t ms)
{
    const int64_t until_ms = w->f->now_ms + ms;
    for (uint32_t turns = 0;; turns++) {
        assert_true(turns < 20000); /* or the leader is in a loop */
        if (world_turn(w))
            continue;
        const int64_t next_ms = scheduler_next_ms(w->scheduler);
        if (next_ms > until_ms)
            break;
        w->f->now_ms = next_ms > w->f->now_ms ? next_ms : w->f->now_ms;
    }
    w->f->now_ms = until_ms;
}

static struct fixture *open_fixture(const char *backend)
{
    struct fixture *f = fixture_open(backend, UINT64_C(2) << 30);
    f->unchecked = true;
    return f;
}

struct world *world_new(const char *backend, const char *twin, uint32_t hosts_max)
{
    struct world *w = calloc(1, sizeof *w);
    w->f = open_fixture(backend);
    w->twin = twin != NULL ? open_fixture(twin) : NULL;
    w->hosts_max = hosts_max;
    w->sent = calloc(4 * (size_t)hosts_max + ROUNDS_MAX, sizeof *w->sent);
    random_seed(&w->random, 1);
    world_elect(w);
    world_restart_node(w);
    return w;
}

void world_free(struct world *w)
{
    if (!w->is_too_large_to_check)
        world_check(w);
    scheduler_free(w->scheduler);
    fixture_close(w->f);
    if (w->twin != NULL)
        fixture_close(w->twin);
    for (uint32_t i = 0; i < w->round_count; i++) {
        free(w->rounds[i].attempts);
        free(w->rounds[i].results);
    }
    free(w->sent);
    free(w);
}

/* --- hosts --- */

struct host_join join_of(uint32_t number, const char *secret)
{
    struct host_join join = {.is_local = secret == NULL, .machine = {1}};
    (void)snprintf(join.name, sizeof join.name, "web-%u", (unsigned)number);
    store_le32(join.public_key, number);
    if (secret != NULL)
        memcpy(join.token, secret, strlen(secret));
    return join;
}

struct host_presence presence_of(const struct world *w, uint32_t host, enum presence_kind kind)
{
    struct host_presence item = {.kind = kind, .host = host, .link = 1, .node = "n1", .session = (int64_t)w->session};
    store_le32(item.public_key, host);
    return item;
}

enum status world_presence(struct world *w, uint32_t host, enum presence_kind kind)
{
    struct host_presence item = presence_of(w, host, kind);
    item.grace_ms = w->grace_ms;
    struct buffer command = command_buffer();
    host_presence_encode(&item, 1, &command);
    return world_apply(w, &command).status;
}

void world_add_hosts(struct world *w, uint32_t count)
{
    static struct host_join joins[HOST_BATCH_MAX];
    static struct host_presence ups[HOST_BATCH_MAX];
    for (uint32_t size; count > 0; count -= size) {
        struct buffer join = command_buffer(), up = command_buffer();
        size = count < HOST_BATCH_MAX ? count : HOST_BATCH_MAX;
        for (uint32_t i = 0; i < size; i++) {
            joins[i] = join_of(++w->host_count, NULL);
            ups[i] = presence_of(w, w->host_count, PRESENCE_UP);
        }
        host_join_encode(joins, size, &join);
        host_presence_encode(ups, size, &up);
        assert_int_equal(world_apply(w, &join).stale_count, 0);
        assert_int_equal(world_apply(w, &up).stale_count, 0);
    }
}

enum status world_edit_host(struct world *w, struct host_edit edit)
{
    struct buffer command = command_buffer();
    host_edit_encode(&edit, &command);
    return world_apply(w, &command).status;
}

/* --- jobs and runs --- */

struct job_spec host_job(const char *name, const char *pattern, bool on_all)
{
    struct job_spec spec = spec_named(name);
    spec.schedules[0] = "@manually";
    spec.timeout_ms = HOUR;
    spec.max_concurrent = 2;
    spec.concurrency = CONCURRENCY_FORBID;
    spec.on_node_loss = NODE_LOSS_RETRY;
    spec.retry = (struct job_retry){1, SECOND, SECOND, 1000, 0};
    spec.rules = (struct job_rules){.hosts = texts_one(pattern), .on_all_hosts = on_all, .wait_for_absent_ms = HOUR};
    return spec;
}

uint64_t world_create(struct world *w, struct job_spec spec)
{
    struct buffer command = command_buffer();
    spec.id = fixture_id(w->f);
    for (spec.serial = 1; w->jobs[spec.serial].serial != 0; spec.serial++)
        continue;
    w->jobs[spec.serial] = spec;
    job_put_encode(&(struct job_put){.id = spec.id, .spec = spec, .document = {"{\"name\":\"x\"}", 12}}, &command);
    assert_int_equal(world_apply(w, &command).status, STATUS_OK);
    return spec.serial;
}

struct id world_trigger(struct world *w, uint64_t job, const struct id *failed_of)
{
    struct buffer command = command_buffer();
    const struct trigger_run trigger = {.job = w->jobs[job].id,
                                        .execution = scheduler_new_id(w->scheduler, ++w->f->now_ms)};
    trigger_run_encode(&trigger, &command);
    if (failed_of != NULL)
        trigger_cause_encode(&(struct trigger_cause){.trigger = TRIGGER_REPLAY, .failed_hosts_of = *failed_of},
                             &command);
    assert_int_equal(world_apply(w, &command).status, STATUS_OK);
    world_pass(w, failed_of != NULL ? REPORTS_ARRIVE_MS : 0);
    return trigger.execution;
}

struct id world_fire(struct world *w, uint64_t job)
{
    world_pass(w, SECOND);
    const struct decided_due_time due_time = {.execution = scheduler_new_id(w->scheduler, w->f->now_ms),
                                              .scheduled_ms = w->f->now_ms,
                                              .trigger = TRIGGER_SCHEDULE,
                                              .node = NODE_NONE};
    const struct decision decision = {.serial = job,
                                      .job_version = spec_of(w->f, job).version,
                                      .from_mark_ms = marks_of(w->f, job).mark_ms,
                                      .to_mark_ms = w->f->now_ms,
                                      .due_time_count = 1,
                                      .due_times = &due_time};
    struct buffer command = command_buffer();
    struct decide_builder builder;
    decide_begin(&builder, &command, NULL, 0);
    decide_add(&builder, &decision);
    decide_end(&builder);
    assert_int_equal(world_apply(w, &command).status, STATUS_OK);

    world_pass(w, 0);
    return due_time.execution;
}

enum status world_control(struct world *w, const struct id *execution, enum rollout_action action, uint32_t host)
{
    struct buffer command = command_buffer();
    rollout_control_encode(&(struct rollout_control){*execution, action, host}, &command);
    return world_apply(w, &command).status;
}

void world_cancel(struct world *w, const struct id *execution)
{
    struct buffer command = command_buffer();
    cancel_encode(&(struct cancel_run){*execution, REASON_USER}, 1, &command);
    (void)world_apply(w, &command);
}

enum status world_report(struct world *w, uint32_t first, uint32_t count, enum report_kind kind,
                         enum run_status outcome, const char *output)
{
    static struct host_report items[HOST_BATCH_MAX];
    struct buffer command = command_buffer();
    assert_true(first + count <= w->sent_count);
    for (uint32_t i = 0; i < count; i++)
        items[i] = (struct host_report){.host = w->sent[first + i].host,
                                        .report = {.execution = w->sent[first + i].execution,
                                                   .attempt = w->sent[first + i].attempt,
                                                   .kind = kind,
                                                   .started_ms = kind == REPORT_RELEASED ? 0 : w->f->now_ms,
                                                   .outcome = outcome,
                                                   .exit_code = outcome != RUN_SUCCESS,
                                                   .output_head = {output, strlen(output)},
                                                   .output_bytes = strlen(output)}};
    for (uint32_t i = 0; i < count && output[0] == '#'; i++) {
        static char marks[HOST_BATCH_MAX][32];
        (void)snprintf(marks[i], sizeof marks[i], "%u.%u", (unsigned)items[i].host, (unsigned)items[i].report.attempt);
        items[i].report.error = (struct bytes){marks[i], strlen(marks[i])};
    }
    if (kind != REPORT_STARTED) {
        w->sent_count -= count;
        memmove(&w->sent[first], &w->sent[first + count], (w->sent_count - first) * sizeof *w->sent);
    }
    host_report_encode("n1", items, count, &command);
    const enum status status = world_apply(w, &command).status;
    for (uint32_t i = 0; i < count; i++)
        follow_report(w, &items[i]);
    return status;
}

void world_finish_all(struct world *w, enum run_status outcome)
{
    for (world_pass(w, 0); w->sent_count > 0; world_pass(w, 0))
        (void)world_report(w, 0, w->sent_count < HOST_BATCH_MAX ? w->sent_count : HOST_BATCH_MAX, REPORT_FINISHED,
                           outcome, "ok");
}

uint32_t sent_to(const struct world *w, uint32_t host)
{
    uint32_t i = 0;
    while (i < w->sent_count && w->sent[i].host != host)
        i++;
    assert_true(i < w->sent_count);
    return i;
}
