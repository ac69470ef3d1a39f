/* Random histories: the invariants hold after every step, and the resulting state is the same for any division into
 * batches and any backend. CHRONOS_TEST_STEPS sets the length of a history. */
#include "fixture.h"
#include "../seeds.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "state/check.h"
#include "state/rounds/offers.h"
#include "state/rows/members.h"
#include "state/runs/approval.h"
#include "state/snapshot/snapshot.h"
#include "state/tables.h"

enum { JOBS = 6, NOTIFIER = JOBS - 1 /* its place among the jobs */, NODES = 3, DUE_TIMES_MAX = 4 };

struct world {
    bool has_approvals; /* in half of the histories */
    struct fixture *f;
    struct random random;
    struct id jobs[JOBS];
    uint64_t session;
    struct placement_node nodes[NODES];
    /* The history. */
    struct buffer *commands;
    struct apply_result *results;
    uint32_t count, capacity;
};

static uint32_t below(struct world *w, uint32_t bound)
{
    return (uint32_t)random_below(&w->random, bound);
}

static bool chance(struct world *w, uint32_t percent)
{
    return below(w, 100) < percent;
}

static struct placement_node any_node(struct world *w)
{
    struct placement_node node = w->nodes[below(w, NODES)];
    if (chance(w, 10))
        node.session += 1000; /* a session that never existed */
    return node;
}

/* A random open run; false: there is none. */
static bool any_open(struct world *w, struct open_run *ret)
{
    const struct table_rows *open = &w->f->mirror.open;
    if (open->count == 0)
        return false;
    const struct table_row *row = &open->items[below(w, open->count)];
    struct id execution;
    memcpy(execution.bytes, row->key.data, sizeof execution.bytes);
    OK(open_run_decode(&execution, row->row, ret, &failure));
    return true;
}

static bool find_job(struct world *w, const struct id *id, struct job_row *ret)
{
    struct state_view view;
    struct error err;
    OK(state_view_begin(w->f->state, &view, &failure));
    enum status status = state_get_job(&view, id, ret, &err);
    state_view_end(&view);
    return status == STATUS_OK;
}

struct due {
    struct decision decision;
    struct decided_due_time due_times[DUE_TIMES_MAX];
    struct decided_range range;
};

/* Most decisions fit the current state of the job. */
static void make_decision(struct world *w, uint64_t serial, uint32_t version, struct due *ret)
{
    static const enum run_trigger triggers[] = {TRIGGER_SCHEDULE, TRIGGER_SCHEDULE, TRIGGER_CATCHUP};
    struct job_marks marks = {.mark_ms = w->f->now_ms};
    if (has_marks(w->f, serial))
        marks = marks_of(w->f, serial);
    int64_t to = marks.mark_ms > w->f->now_ms ? marks.mark_ms : w->f->now_ms;
    ret->decision = (struct decision){.serial = serial,
                                      .job_version = version,
                                      .from_mark_ms = marks.mark_ms,
                                      .to_mark_ms = to,
                                      .due_time_count = below(w, DUE_TIMES_MAX + 1),
                                      .due_times = ret->due_times,
                                      .range_count = chance(w, 20),
                                      .ranges = &ret->range,
                                      .disable_after = chance(w, 3)};
    if (chance(w, 10))
        ret->decision.from_mark_ms -= 1;
    for (uint32_t i = 0; i < ret->decision.due_time_count; i++)
        ret->due_times[i] = (struct decided_due_time){.execution = fixture_id(w->f),
                                                      .scheduled_ms = to - i,
                                                      .trigger = triggers[below(w, ARRAY_COUNT(triggers))],
                                                      .node = chance(w, 70) ? (uint8_t)below(w, NODES) : NODE_NONE,
                                                      .reason = REASON_CAPACITY,
                                                      .home = (uint8_t)below(w, NODES + 1)};
    ret->decision.node_count = NODES;
    ret->decision.nodes = w->nodes;
    ret->range = (struct decided_range){.first_ms = to, .last_ms = to, .count = 1, .reason = REASON_MISSED};
}

/* Parents have lower places, so that most edits make no cycle. */
static void choose_rules(struct world *w, uint32_t due_time, struct job_spec *spec, struct buffer *parents)
{
    struct job_row row;
    if (due_time == NOTIFIER) {
        (void)snprintf(spec->name, sizeof spec->name, NOTIFIER_PREFIX "ops");
        spec->rules.tells = (1 << (EVENT_SILENT + 1)) - (1 << EVENT_FAILED);
        spec->concurrency = CONCURRENCY_ALLOW;
        spec->placement = PLACEMENT_ANY;
        spec->max_concurrent = 0;
        return;
    }
    spec->rules.disable_on_failure = chance(w, 20) ? 1 + below(w, 2) : 0;
    spec->rules.locks = texts_one(chance(w, 20) ? "disk" : "");
    if (w->has_approvals && chance(w, 50)) {
        spec->rules.approval_role = 2;
        spec->rules.approval_timeout_ms = below(w, 2) * 20000;
    }
    spec->rules.max_runs = chance(w, 10) ? 1 + below(w, 5) : 0;
    for (uint32_t i = 0; i < due_time; i++) {
        if (!chance(w, 55) || !find_job(w, &w->jobs[i], &row))
            continue;
        buffer_append(parents, w->jobs[i].bytes, sizeof(struct id));
        buffer_append_char(parents, (char)(chance(w, 70) ? LINK_ON_SUCCESS : LINK_ON_SUCCESS + below(w, 3)));
        spec->rules.depends_count++;
    }
    spec->rules.depends_any = spec->rules.depends_count > 0 && chance(w, 30);
}

static void gen_put(struct world *w, struct buffer *out)
{
    static const struct bytes documents[] = {{"{\"a\":1}", 7}, {"{\"b\":[1,2,3]}", 13}};
    uint32_t due_time = below(w, JOBS);
    struct job_row row = {.version = 0};
    struct due due;
    bool exists = find_job(w, &w->jobs[due_time], &row);
    struct job_put put = {.id = w->jobs[due_time],
                          .expected_version = exists ? row.version : 0,
                          .resets_mark = chance(w, 50),
                          .spec = spec_named("x"),
                          .document = documents[below(w, 2)]};
    (void)snprintf(put.spec.name, sizeof put.spec.name, "job %u", (unsigned)below(w, JOBS + 2));
    put.spec.concurrency = (enum concurrency)below(w, CONCURRENCY_COUNT);
    put.spec.on_node_loss = (enum node_loss_policy)below(w, NODE_LOSS_COUNT);
    put.spec.enabled = chance(w, 85);
    put.spec.placement = chance(w, 40) ? PLACEMENT_ALL : PLACEMENT_ANY;
    put.spec.max_concurrent = below(w, 4);
    put.spec.catchup_window_ms = chance(w, 50) ? 2000 : 0;
    put.spec.retry.max_attempts = 1 + below(w, 3);
    put.spec.retry.jitter_thousandths = below(w, 1001);
    if (exists && chance(w, 50)) {
        make_decision(w, row.serial, row.version, &due);
        put.due = &due.decision;
    }
    if (chance(w, 10))
        put.expected_version++;
    struct buffer parents = command_buffer();
    choose_rules(w, due_time, &put.spec, &parents);
    job_put_encode(&put, out);
    command_add_field(out, COMMAND_FIELD_DEPENDS, buffer_bytes(&parents));
    buffer_deinit(&parents);
}

static void gen_delete_or_enable(struct world *w, struct buffer *out, bool delete)
{
    uint32_t due_time = below(w, JOBS);
    struct job_row row;
    struct due due;
    const struct decision *decision = NULL;
    if (find_job(w, &w->jobs[due_time], &row) && chance(w, 50)) {
        make_decision(w, row.serial, row.version, &due);
        decision = &due.decision;
    }
    if (delete) {
        struct job_delete item = {.id = w->jobs[due_time], .cancel_running = chance(w, 50), .due = decision};
        job_delete_encode(&item, out);
        if (chance(w, 50))
            w->jobs[due_time] = fixture_id(w->f);
    } else {
        struct job_enable item = {.id = w->jobs[due_time], .enabled = chance(w, 70), .due = decision};
        job_enable_encode(&item, out);
    }
}

static void gen_decide(struct world *w, struct buffer *out)
{
    struct decide_builder builder;
    struct placement_node nodes[NODES];
    for (int i = 0; i < NODES; i++)
        nodes[i] = any_node(w);
    decide_begin(&builder, out, nodes, NODES);
    uint32_t first = below(w, JOBS), count = 1 + below(w, 3);
    for (uint32_t i = 0; i < count; i++) {
        struct job_row row;
        struct due due;
        if (!find_job(w, &w->jobs[(first + i) % JOBS], &row))
            continue;
        make_decision(w, row.serial, chance(w, 95) ? row.version : row.version + 1, &due);
        decide_add(&builder, &due.decision);
    }
    decide_end(&builder);
}

/* Sometimes an empty list, which ends a correction. */
static void gen_rewind(struct world *w, struct buffer *out)
{
    struct rewind items[3];
    uint32_t count = 0;
    for (uint32_t i = below(w, 4); i > 0; i--) {
        struct job_row row;
        if (!find_job(w, &w->jobs[below(w, JOBS)], &row))
            continue;
        int64_t mark_ms = marks_of(w->f, row.serial).mark_ms, to_ms = mark_ms - 1 - below(w, 5000);
        items[count++] =
            (struct rewind){row.serial, chance(w, 95) ? row.version : row.version + 1,
                            chance(w, 95) ? mark_ms : mark_ms + 1, to_ms, chance(w, 50) ? to_ms : INT64_MAX};
    }
    rewind_encode(items, count, out);
}

static void gen_trigger(struct world *w, struct buffer *out)
{
    struct trigger_run item = {.job = w->jobs[below(w, JOBS)],
                               .execution = fixture_id(w->f),
                               .force = chance(w, 30),
                               .reason = REASON_NO_NODE};
    if (chance(w, 70))
        item.node = any_node(w);
    item.home_count = chance(w, 50) ? 1 + below(w, NODES) : 0;
    for (uint32_t i = 0; i < item.home_count; i++) {
        item.homes[i].execution = i == 0 ? item.execution : fixture_id(w->f);
        if (item.home_count > 1 || chance(w, 70))
            memcpy(item.homes[i].node, w->nodes[i].name, sizeof item.homes[i].node);
    }
    if (chance(w, 30))
        item.overrides = (struct bytes){"{\"command\":\"true\"}", 18};
    trigger_run_encode(&item, out);
}

static void gen_assign(struct world *w, struct buffer *out)
{
    struct assignment items[4];
    struct placement_node node = any_node(w);
    uint32_t count = 0;
    struct open_run run;
    while (count < ARRAY_COUNT(items) && any_open(w, &run))
        items[count++] = (struct assignment){run.execution, chance(w, 90) ? run.attempt : run.attempt + 1, 0};
    assign_encode(&node, 1, items, count, out);
}

static void gen_report(struct world *w, struct buffer *out)
{
    static const enum run_status outcomes[] = {RUN_SUCCESS, RUN_SUCCESS,   RUN_FAILED,
                                               RUN_TIMEOUT, RUN_CANCELLED, RUN_LOST};
    static const enum report_kind kinds[] = {REPORT_STARTED, REPORT_FINISHED, REPORT_FINISHED, REPORT_RELEASED};
    static const enum reason reasons[] = {REASON_NONE, REASON_SHUTDOWN, REASON_EXECUTOR_FAILED};
    struct run_report items[4];
    uint32_t count = 0;
    struct open_run run;
    while (count < ARRAY_COUNT(items) && any_open(w, &run)) {
        struct run_report *item = &items[count++];
        *item = (struct run_report){.execution = run.execution, .attempt = run.attempt, .session = run.session};
        item->kind = kinds[below(w, ARRAY_COUNT(kinds))];
        item->outcome = outcomes[below(w, ARRAY_COUNT(outcomes))];
        item->reason = reasons[below(w, ARRAY_COUNT(reasons))];
        item->retry = (uint8_t)below(w, 3);
        item->started_ms = w->f->now_ms - below(w, 5000);
        item->duration_ms = below(w, 5000);
        item->exit_code = (int32_t)below(w, 3) - 1;
        item->term_signal = (int32_t)below(w, 16);
        item->error = (struct bytes){"it broke", below(w, 9)};
        item->output_head = (struct bytes){"some \"output\"\n", below(w, 15)};
        item->output_bytes = 100;
        item->output_truncated = chance(w, 50);
        if (chance(w, 10))
            item->attempt++;
    }
    report_encode(items, count, out);
}

static void gen_cancel(struct world *w, struct buffer *out)
{
    struct open_run run;
    struct cancel_run item = {fixture_id(w->f), REASON_USER};
    if (any_open(w, &run) && chance(w, 90))
        item = (struct cancel_run){run.execution, chance(w, 50) ? REASON_USER : REASON_REPLACED};
    cancel_encode(&item, 1, out);
}

static void gen_close(struct world *w, struct buffer *out)
{
    static const enum reason reasons[] = {REASON_NODE_LOSS, REASON_NODE_RESTART, REASON_CATCHUP_WINDOW};
    struct close_attempt items[3];
    uint32_t count = 0;
    struct open_run run;
    while (count < ARRAY_COUNT(items) && any_open(w, &run))
        items[count++] = (struct close_attempt){run.execution, run.attempt, chance(w, 70) ? run.session : 0,
                                                reasons[below(w, ARRAY_COUNT(reasons))]};
    close_encode(items, count, out);
}

static void gen_node_up(struct world *w, struct buffer *out)
{
    uint32_t i = below(w, NODES);
    struct node_row row = {.session = ++w->session, .capacity = 4};
    (void)snprintf(row.name, sizeof row.name, "node-%u", (unsigned)i);
    memcpy(w->nodes[i].name, row.name, sizeof row.name);
    w->nodes[i].session = row.session;
    node_up_encode(&row, out);
}

static void gen_sweep(struct world *w, struct buffer *out)
{
    struct sweep item = {
        .before_ms = w->f->now_ms - below(w, 200000), .per_job = below(w, 8), .max_bytes = chance(w, 30) ? 4000 : 0};
    if (chance(w, 20))
        item.from = fixture_id(w->f);
    sweep_encode(&item, out);
}

/* Only a few keys, so that some repeat. */
static void add_key(struct world *w, struct buffer *out)
{
    struct idempotency item = {.http_status = 200, .key = {(uint8_t)below(w, 20)}, .request = {below(w, 5) == 0}};
    (void)snprintf(item.principal, sizeof item.principal, "%s", below(w, 2) ? "me" : "");
    command_add_idempotency(out, &item);
}

static void generate(struct world *w, struct buffer *out)
{
    uint32_t dice = below(w, 100);
    if (dice < 8)
        gen_put(w, out);
    else if (dice < 10)
        gen_delete_or_enable(w, out, true);
    else if (dice < 14)
        gen_delete_or_enable(w, out, false);
    else if (dice < 40)
        gen_decide(w, out);
    else if (dice < 46)
        gen_trigger(w, out);
    else if (dice < 58)
        gen_assign(w, out);
    else if (dice < 84)
        gen_report(w, out);
    else if (dice < 88)
        gen_cancel(w, out);
    else if (dice < 92)
        gen_close(w, out);
    else if (dice < 95)
        gen_node_up(w, out);
    else if (dice < 98)
        gen_sweep(w, out);
    else
        noop_encode(out);
    if ((dice < 14 || dice >= 84) && chance(w, 30) && command_format_of(buffer_bytes(out)) == COMMAND_FORMAT)
        add_key(w, out);
}

static void gen_drain(struct world *w, struct buffer *out)
{
    struct drain drain = {.node = below(w, 4), .is_leaving = chance(w, 70)};
    (void)snprintf(drain.name, sizeof drain.name, "gone-%u", (unsigned)below(w, 2 * REMOVED_NODES_MAX));
    drain_encode(&drain, out);
}

/* Few crashes and nodes, so that some repeat. */
static void gen_strike(struct world *w, struct buffer *out)
{
    struct strike strike = {.crash = {{1, (uint8_t)below(w, 40)}}, .executor = "shell", .ends_node = chance(w, 50)};
    uint64_t serials[JOBS];
    struct job_row row;
    (void)snprintf(strike.version, sizeof strike.version, "%u", (unsigned)below(w, 2));
    (void)snprintf(strike.function, sizeof strike.function, "%s", chance(w, 50) ? "start" : "");
    (void)snprintf(strike.node, sizeof strike.node, "node-%u", (unsigned)below(w, NODES));
    for (uint32_t i = 0; i < JOBS; i++)
        if (chance(w, 50) && find_job(w, &w->jobs[i], &row))
            serials[strike.job_count++] = row.serial;
    strike.jobs = serials;
    if (chance(w, 10))
        release_encode("shell", out);
    else
        strike_encode(&strike, out);
}

/* A TRIGGER for the job of this serial, with the right placement. False: it is deleted. */
static bool gen_caused(struct world *w, uint64_t serial, const struct trigger_cause *cause, struct buffer *out)
{
    static const enum reason reasons[] = {REASON_PAUSED, REASON_CALENDAR};
    if (!has_marks(w->f, serial) || marks_of(w->f, serial).deleted)
        return false;
    const struct job_spec spec = spec_of(w->f, serial);
    struct trigger_run item = {.job = spec.id, .execution = fixture_id(w->f)};
    if (cause->trigger == TRIGGER_DEPENDENCY && chance(w, 10))
        item.reason = reasons[below(w, 2)];
    item.home_count = spec.placement == PLACEMENT_ALL ? 1 + below(w, NODES) : 0;
    for (uint32_t i = 0; i < item.home_count; i++) {
        item.homes[i].execution = i == 0 ? item.execution : fixture_id(w->f);
        memcpy(item.homes[i].node, w->nodes[i].name, sizeof item.homes[i].node);
    }
    if (item.home_count == 0)
        item.node = any_node(w);
    trigger_run_encode(&item, out);
    trigger_cause_encode(cause, out);
    return true;
}

static void load_table(struct world *w, enum state_table table, struct table_rows *ret)
{
    struct state_view view;
    OK(state_view_begin(w->f->state, &view, &failure));
    OK(table_rows_load(&view, table, ret, &failure));
    state_view_end(&view);
}

/* Offers for any jobs, behind the entry that wrote this event; some do not fit. */
static void gen_offers(struct world *w, const struct event_key *key, const struct event_row *event, struct buffer *out)
{
    static const enum reason reasons[] = {REASON_PAUSED, REASON_CALENDAR};
    struct offer_list offers = {.index = load_be64(key->bytes)};
    struct job_row job;
    for (uint32_t i = 0; i < JOBS && offers.count < OFFERS_MAX; i++)
        if (i != NOTIFIER && find_job(w, &w->jobs[i], &job) && chance(w, 90))
            offers.items[offers.count++] = (struct offer){.serial = job.serial,
                                                          .job_version = job.version + chance(w, 5),
                                                          .scheduled_ms = event->scheduled_ms + chance(w, 5),
                                                          .execution = fixture_id(w->f),
                                                          .reason = chance(w, 10) ? reasons[below(w, 2)] : REASON_NONE,
                                                          .node = any_node(w)};
    offers_encode(&offers, out);
}

/* Answers any event as a leader would. */
static void gen_answer(struct world *w, struct buffer *out)
{
    struct table_rows events;
    struct caused_event item = {.is_last = true};
    struct trigger_cause cause = {.trigger = TRIGGER_DEPENDENCY, .event_count = 1, .events = &item};
    struct event_row event;
    struct job_row notifier;
    bool is_made = false;
    load_table(w, STATE_EVENTS, &events);
    const struct table_row *row = &events.items[below(w, events.count)];
    memcpy(item.key.bytes, row->key.data, sizeof item.key.bytes);
    OK(row_decode(&events_table, row->row, &event, &failure));
    if (event.kind == EVENT_START) {
        cause.scheduled_ms = event.scheduled_ms;
        is_made = chance(w, 95) && gen_caused(w, (uint64_t)event.serial, &cause, out);
    } else if (event.kind == EVENT_DEPENDENTS && !id_is_zero(&event.round) && chance(w, 40)) {
        gen_offers(w, &item.key, &event, out);
        is_made = true;
    } else if (event.kind != EVENT_DEPENDENTS && event.kind != EVENT_LAST && chance(w, 30) &&
               find_job(w, &w->jobs[NOTIFIER], &notifier)) {
        cause.trigger = TRIGGER_NOTIFICATION;
        is_made = gen_caused(w, notifier.serial, &cause, out);
    }
    if (!is_made)
        follow_encode(&item.key, 1, out);
    table_rows_free(&events);
}

static void gen_replay(struct world *w, struct buffer *out)
{
    struct table_rows ended;
    struct execution_row run;
    load_table(w, STATE_EXECUTIONS, &ended);
    const struct table_row *row = &ended.items[ended.count - 1 - below(w, ended.count < 8 ? ended.count : 8)];
    OK(execution_row_decode(row->row, &run, &failure));
    struct trigger_cause cause = {.trigger = TRIGGER_REPLAY, .scheduled_ms = run.scheduled_ms};
    memcpy(cause.replayed.bytes, id_is_zero(&run.round) ? row->key.data : run.round.bytes, sizeof(struct id));
    if (!gen_caused(w, run.serial, &cause, out))
        noop_encode(out);
    table_rows_free(&ended);
}

/* What the leader notices of a job by itself; much of it is stale. */
static void gen_notice(struct world *w, struct buffer *out)
{
    struct job_row job = {.serial = 1}, notifier = {.serial = 0};
    struct open_run run;
    (void)find_job(w, &w->jobs[below(w, JOBS)], &job);
    (void)find_job(w, &w->jobs[NOTIFIER], &notifier);
    if (chance(w, 30))
        owe_encode(&(struct owed){notifier.serial, job.serial, below(w, 1 << EVENT_COUNT)}, 1, out);
    else if (chance(w, 30))
        hold_encode(chance(w, 30) ? &(struct hold){job.serial, "no node"} : &(struct hold){job.serial, ""}, 1, out);
    else if (chance(w, 70) && any_open(w, &run))
        note_encode(&(struct note){EVENT_RUNNING_TOO_LONG, run.serial, run.execution}, 1, out);
    else
        note_encode(&(struct note){.kind = EVENT_SILENT, .serial = job.serial}, 1, out);
}

static void gen_decision(struct world *w, struct buffer *out)
{
    struct open_run run = {.execution = fixture_id(w->f)};
    (void)any_open(w, &run);
    if (chance(w, 20))
        close_encode(&(struct close_attempt){run.execution, run.attempt, 0, REASON_APPROVAL_TIMEOUT}, 1, out);
    else
        approve_encode(&(struct approve){run.execution, chance(w, 80), "why", 0}, out);
}

static void generate_tagged(struct world *w, struct buffer *out)
{
    if (w->has_approvals && chance(w, 10))
        gen_decision(w, out);
    else if (chance(w, 60) && count_rows(w->f, STATE_EVENTS) > 0)
        gen_answer(w, out);
    else if (chance(w, 5))
        gen_rewind(w, out);
    else if (chance(w, 2))
        gen_drain(w, out);
    else if (chance(w, 3))
        gen_strike(w, out);
    else if (chance(w, 5) && count_rows(w->f, STATE_EXECUTIONS) > 0)
        gen_replay(w, out);
    else if (chance(w, 5))
        gen_notice(w, out);
    else
        generate(w, out);
}

/* One step: generates a command for the current state, applies it, checks the state, and keeps the command for the
 * replay. */
static void step(struct world *w)
{
    struct buffer command = command_buffer(), copy = command_buffer();
    w->f->now_ms += below(w, 3000);
    if (chance(w, 3))
        w->f->now_ms -= 4000; /* a new leader with another clock */
    if (below(w, 200) == 0)
        w->f->now_ms += INT64_C(7) * 3600000; /* some keys expire */
    if (w->count == 0 || w->count == w->capacity / 6)
        feature_level_encode(w->count == 0 ? LEVEL_FLOOR : FEATURE_LEVEL, &command);
    else
        generate_tagged(w, &command);
    const struct command_origin client = {.principal = "me", .audit = {.action = {"any", 3}, .after = {"{}", 2}}};
    if (command_format_of(buffer_bytes(&command)) == COMMAND_FORMAT)
        command_raise(&command, chance(w, 30) ? &client : NULL);
    if (command_type_of(buffer_bytes(&command)) == COMMAND_SWEEP)
        sweep_add_audit(&command, w->f->now_ms - below(w, 3600000));
    w->f->behind_ms = below(w, 10) == 0 ? below(w, 5000) : 0; /* sometimes a clock is behind */
    command_set_wall(command.data, w->f->now_ms - w->f->behind_ms);
    command_stamp(command.data, w->f->now_ms);
    buffer_append(&copy, command.data, command.size);
    assert_true(w->count < w->capacity);
    w->results[w->count] = fixture_apply(w->f, &command);
    w->commands[w->count++] = copy;
}

static void replay(struct world *w, const char *backend, struct random *cuts, uint64_t expected)
{
    struct fixture *f = fixture_open_unraised(backend, 0);
    enum { BATCH_MAX = 64 };
    struct state_entry entries[BATCH_MAX];
    struct apply_result results[BATCH_MAX];
    for (uint32_t done = 0; done < w->count;) {
        uint32_t count = 1 + (uint32_t)random_below(cuts, BATCH_MAX);
        if (count > w->count - done)
            count = w->count - done;
        for (uint32_t i = 0; i < count; i++)
            entries[i] = (struct state_entry){done + i + 1, 1, buffer_bytes(&w->commands[done + i])};
        state_changes_clear(&f->changes);
        OK(state_apply(f->state, entries, count, results, &f->changes, &failure));
        fixture_check(f);
        for (uint32_t i = 0; i < count; i++) {
            assert_int_equal(results[i].status, w->results[done + i].status);
            assert_int_equal(results[i].stale_count, w->results[done + i].stale_count);
            assert_int_equal(results[i].version, w->results[done + i].version);
            assert_int_equal(results[i].replayed_status, w->results[done + i].replayed_status);
            assert_int_equal(results[i].sweep_deleted, w->results[done + i].sweep_deleted);
        }
        done += count;
        if (random_below(cuts, 10) == 0)
            fixture_reopen(f);
    }
    assert_true(fixture_hash(f) == expected);
    fixture_close(f);
}

static void no_problem(void *arg, const char *problem)
{
    (void)arg;
    fail_msg("%s", problem);
}

/* After any history, a snapshot can be loaded into a store of any backend, and the check finds no problem. */
static void carry(struct world *w, const char *backend, uint64_t expected)
{
    struct fixture *f = fixture_open_empty(backend, 0);
    struct snapshot_info info = {.node = "n"};
    struct snapshot_summary written, read;
    struct state_contents contents;
    struct state_view view;
    char path[sizeof f->directory + 16];
    (void)snprintf(path, sizeof path, "%s.snapshot", w->f->directory);
    OK(state_view_begin(w->f->state, &view, &failure));
    OK(snapshot_write(&view, &info, path, NULL, NULL, &written, &failure));
    state_view_end(&view);
    OK(snapshot_load(path, f->store, NULL, &info, &read, &failure));
    assert_int_equal(unlink(path), 0);
    OK(state_new(f->store, &f->state, &failure));
    assert_true(fixture_hash(f) == expected);
    OK(state_check(f->state, no_problem, NULL, &contents, &failure));
    assert_int_equal(contents.row_bytes, read.row_bytes);
    fixture_close(f);
}

static uint64_t number_from(const char *name, uint64_t otherwise)
{
    const char *text = getenv(name);
    return text ? strtoull(text, NULL, 10) : otherwise;
}

static void world_run(uint64_t seed, uint32_t steps, const char *backend)
{
    struct world w = {.f = fixture_open_unraised(backend, 0), .capacity = steps};
    w.has_approvals = seed % 4 == 1 || seed % 4 == 2;
    random_seed(&w.random, seed);
    w.commands = calloc(steps, sizeof *w.commands);
    w.results = calloc(steps, sizeof *w.results);
    assert_non_null(w.commands);
    assert_non_null(w.results);
    for (int i = 0; i < JOBS; i++)
        w.jobs[i] = fixture_id(w.f);
    for (int i = 0; i < NODES; i++)
        (void)snprintf(w.nodes[i].name, sizeof w.nodes[i].name, "node-%d", i);
    for (uint32_t i = 0; i < steps; i++)
        step(&w);
    uint64_t hash = fixture_hash(w.f);
    uint32_t taken = 0;
    for (uint32_t i = 0; i < steps; i++)
        taken += w.results[i].status == STATUS_OK;
    /* A history of refused commands would test nothing. About two thirds succeed. */
    assert_true(taken > steps / 3);
    replay(&w, "lmdb", &w.random, hash);
    replay(&w, "sqlite", &w.random, hash);
    carry(&w, "lmdb", hash);
    carry(&w, "sqlite", hash);
    for (uint32_t i = 0; i < steps; i++)
        buffer_deinit(&w.commands[i]);
    free(w.commands);
    free(w.results);
    fixture_close(w.f);
}

static void histories(void **state)
{
    (void)state;
    uint32_t steps = (uint32_t)number_from("CHRONOS_TEST_STEPS", 1500);
    for (struct seeds seeds = seeds_of(2); seeds_next(&seeds);)
        world_run(seeds.current, steps, seeds.current % 2 == 1 ? "lmdb" : "sqlite");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(histories)};
    return cmocka_run_group_tests_name("random histories", tests, NULL, NULL);
}
