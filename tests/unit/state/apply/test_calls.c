/* Calls in apply: order, turns, limits, ends, deletion; and random histories against a model. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <chronos/executor.h>

#include "../fixture.h"
#include "../../seeds.h"
#include "state/calls/rows_internal.h"
#include "state/check.h"

struct world {
    struct fixture *f;
    struct placement_node node;
    struct job_spec spec;
    struct id job;
    uint64_t serial;
    uint32_t edits;
    struct calls_take take; /* the newest one */
};

static void begin(struct world *w, void **state, struct job_rules rules, uint32_t max_concurrent)
{
    *w = (struct world){.f = *state, .spec = spec_named("remind")};
    w->node = node_up(w->f, "node-1", 11);
    w->spec.rules = rules;
    w->spec.schedules[0] = "@manually";
    w->spec.max_concurrent = max_concurrent;
    w->spec.retry.max_attempts = 1;
    w->spec.on_node_loss = NODE_LOSS_RETRY;
    w->serial = create_job(w->f, &w->spec, &w->job);
}

static enum status change(struct world *w, enum calls_action action, const struct call *call)
{
    struct buffer command = command_buffer();
    calls_begin(&command, action, w->serial);
    calls_add(&command, call);
    calls_end(&command);
    return fixture_apply(w->f, &command).status;
}

/* The keys are the prefix and a number. */
static void put_many(struct world *w, const char *prefix, uint32_t count, const char *group, int64_t delay_ms)
{
    struct buffer command = command_buffer();
    calls_begin(&command, CALLS_PUT, w->serial);
    for (uint32_t i = 0; i < count; i++) {
        struct call call = {.at_ms = w->f->now_ms + delay_ms};
        (void)snprintf(call.key, sizeof call.key, "%s%u", prefix, i);
        (void)snprintf(call.group, sizeof call.group, "%s", group != NULL ? group : call.key + strlen(prefix));
        calls_add(&command, &call);
    }
    calls_end(&command);
    assert_int_equal(fixture_apply(w->f, &command).status, STATUS_OK);
}

/* Returns the keys of the calls that have started, each with a space behind it. */
static const char *take(struct world *w, uint32_t count)
{
    static char keys[4096];
    struct buffer command = command_buffer();
    w->take = (struct calls_take){
        .serial = w->serial, .job_version = 1 + w->edits, .node_count = 1, .nodes = {w->node}, .due_time_count = count};
    for (uint32_t i = 0; i < count; i++)
        w->take.due_times[i].execution = fixture_id(w->f);
    calls_take_encode(&w->take, &command);
    (void)fixture_apply(w->f, &command);
    keys[0] = '\0';
    struct open_run run;
    for (uint32_t i = 0; i < count && get_open(w->f, &w->take.due_times[i].execution, &run); i++) {
        cJSON *json = text_of(w->f, &run.execution);
        const size_t size = strlen(keys);
        (void)snprintf(keys + size, sizeof keys - size, "%s ",
                       cJSON_GetObjectItem(cJSON_GetObjectItem(json, "call"), "key")->valuestring);
        cJSON_Delete(json);
    }
    return keys;
}

static void end(struct world *w, struct id execution, enum run_status outcome)
{
    struct run_report item = report_of(w->f, &execution, REPORT_FINISHED);
    item.outcome = outcome;
    item.retry = CHRONOS_RETRY_NO;
    assert_int_equal(report(w->f, &item).status, STATUS_OK);
}

struct listed {
    uint32_t count;
    struct call items[256]; /* the first ones, without what they borrow */
};

static bool keep(void *arg, const struct call *call)
{
    struct listed *listed = arg;
    if (listed->count < ARRAY_COUNT(listed->items))
        listed->items[listed->count] = *call;
    listed->count++;
    return true;
}

static const struct listed *list(struct world *w, enum call_status status)
{
    static struct listed listed;
    struct call_query query = {.serial = w->serial, .status = status};
    struct state_view view;
    listed.count = 0;
    OK(state_view_begin(w->f->state, &view, &failure));
    do
        OK(state_list_calls(&view, &query, keep, &listed, &failure));
    while (query.cursor_size > 0);
    state_view_end(&view);
    return &listed;
}

static struct call_counts counts_of(struct world *w)
{
    struct call_counts counts;
    struct state_view view;
    OK(state_view_begin(w->f->state, &view, &failure));
    OK(row_get_or_zeros(&view, KEY(&call_counts_table, w->serial), &counts, &failure));
    state_view_end(&view);
    return counts;
}

static struct health_row health_of(struct world *w)
{
    struct health_row health;
    struct state_view view;
    OK(state_view_begin(w->f->state, &view, &failure));
    OK(state_get_health(&view, w->serial, &health, &failure));
    state_view_end(&view);
    return health;
}

static void a_key_moves_a_waiting_call_and_no_other(void **state)
{
    struct world w;
    begin(&w, state, (struct job_rules){0}, 10);
    put_many(&w, "a", 2, "", 1000);
    put_many(&w, "a", 1, "g", 5000);
    assert_int_equal(counts_of(&w).next_ms, w.f->now_ms + 1000);
    assert_string_equal(take(&w, 4), "");
    w.f->now_ms += 1000;
    assert_string_equal(take(&w, 4), "a1 ");
    const struct id first = w.take.due_times[0].execution;
    put_many(&w, "a", 2, "", -99000);
    assert_int_equal(list(&w, CALL_WAITING)->items[0].at_ms, w.f->now_ms);
    assert_string_equal(take(&w, 4), "a0 a1 ");
    end(&w, first, RUN_SUCCESS);
    end(&w, w.take.due_times[0].execution, RUN_SUCCESS);
    end(&w, w.take.due_times[1].execution, RUN_SUCCESS);
    assert_int_equal(count_rows(w.f, STATE_CALLS), 0);
}

static void groups_take_turns_within_their_limits(void **state)
{
    struct world w;
    begin(&w, state, (struct job_rules){.calls_group_max_concurrent = 3}, 5);
    put_many(&w, "a", 20, "a", 0);
    put_many(&w, "b", 1, "b", 0);
    assert_string_equal(take(&w, 8), "a0 b0 a1 a2 ");
    const struct id of_a = w.take.due_times[0].execution;
    assert_int_equal(counts_of(&w).next_ms, 0);
    put_many(&w, "c", 2, "c", 0);
    assert_string_equal(take(&w, 8), "c0 "); /* max_concurrent */
    end(&w, of_a, RUN_SUCCESS);
    assert_string_equal(take(&w, 8), "c1 ");
    end(&w, w.take.due_times[0].execution, RUN_SUCCESS);
    assert_string_equal(take(&w, 8), "a3 ");
}

static void by_default_a_group_leaves_places_for_the_others(void **state)
{
    struct world w;
    begin(&w, state, (struct job_rules){0}, 6);
    put_many(&w, "a", 9, "down", 0);
    assert_string_equal(take(&w, 8), "a0 a1 a2 ");
    const struct id of_a = w.take.due_times[0].execution;
    assert_int_equal(counts_of(&w).next_ms, 0);
    put_many(&w, "b", 1, "up", 0);
    assert_string_equal(take(&w, 8), "b0 ");
    end(&w, of_a, RUN_FAILED);
    assert_string_equal(take(&w, 8), "a3 ");
}

static void a_group_has_100_places_unless_it_has_no_name(void **state)
{
    struct world w;
    begin(&w, state, (struct job_rules){0}, 202);
    put_many(&w, "a", 101, "a", 0);
    (void)take(&w, 202);
    assert_int_equal(counts_of(&w).of[CALL_RUNNING], 100);
    put_many(&w, "b", 103, "", 0);
    (void)take(&w, 202);
    assert_int_equal(counts_of(&w).of[CALL_RUNNING], 202);
}

static void a_new_call_passes_a_crowd_of_groups(void **state)
{
    struct world w;
    begin(&w, state, (struct job_rules){0}, 10);
    put_many(&w, "a", 50, NULL, 10);
    w.f->now_ms += 20;
    put_many(&w, "late", 1, "late", 0);
    assert_non_null(strstr(take(&w, 2), "late0"));
}

static void the_rate_outlives_the_last_call(void **state)
{
    struct world w;
    begin(&w, state, (struct job_rules){.calls_group_rate = 10, .calls_group_period_ms = 1000}, 10);
    put_many(&w, "a", 1, "a", 0);
    assert_string_equal(take(&w, 8), "a0 ");
    end(&w, w.take.due_times[0].execution, RUN_SUCCESS);
    put_many(&w, "b", 1, "a", 0);
    w.f->now_ms += 99;
    assert_string_equal(take(&w, 8), "");
    w.f->now_ms += 6; /* a late leader does not lower the rate */
    assert_string_equal(take(&w, 8), "b0 ");
    assert_int_equal(counts_of(&w).next_ms, w.f->now_ms + 95);
    end(&w, w.take.due_times[0].execution, RUN_SUCCESS);
    w.f->now_ms += 95;
    (void)take(&w, 0);
    assert_int_equal(count_rows(w.f, STATE_CALLS), 0);
}

static enum status edit(struct world *w)
{
    const enum status status = put_job(w->f, &w->spec, &w->job, 1 + w->edits, false, NULL).status;
    w->edits += status == STATUS_OK;
    return status;
}

static void groups_follow_an_edit_of_the_rate_in_steps(void **state)
{
    struct world w;
    begin(&w, state, (struct job_rules){.calls_group_rate = 1, .calls_group_period_ms = 3600000}, 10);
    put_many(&w, "a", 3, "z", 0);
    put_many(&w, "later", 600, NULL, 60000);
    assert_string_equal(take(&w, 8), "a0 ");
    w.spec.rules.calls_group_period_ms = 1000;
    assert_int_equal(edit(&w), STATUS_OK);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(counts_of(&w).next_ms, TURN_AT_ONCE);
        assert_string_equal(take(&w, 8), "");
    }
    assert_int_equal(counts_of(&w).next_ms, w.f->now_ms + 1000);
    w.spec.rules = (struct job_rules){0};
    assert_int_equal(edit(&w), STATUS_OK);
    assert_string_equal(take(&w, 8), "");
    assert_string_equal(take(&w, 8), "a1 a2 ");
    assert_int_equal(counts_of(&w).next_ms, w.f->now_ms + 60000);
}

static void a_full_group_follows_a_raised_limit(void **state)
{
    struct world w;
    begin(&w, state, (struct job_rules){.calls_group_max_concurrent = 1}, 10);
    put_many(&w, "a", 4, "", 0);
    assert_string_equal(take(&w, 8), "a0 ");
    w.spec.rules.calls_group_max_concurrent = 3;
    assert_int_equal(edit(&w), STATUS_OK);
    assert_string_equal(take(&w, 8), "a1 a2 ");
    assert_int_equal(counts_of(&w).next_ms, 0);
}

static void a_job_never_has_calls_that_it_cannot_run(void **state)
{
    struct world w;
    begin(&w, state, (struct job_rules){0}, 10);
    put_many(&w, "a", 1, "", 1000);
    w.spec.rules.approval_role = 1;
    assert_int_equal(edit(&w), STATUS_STALE);
    assert_int_equal(change(&w, CALLS_DELETE, &(struct call){.key = "a0"}), STATUS_OK);
    assert_int_equal(edit(&w), STATUS_OK);
    assert_int_equal(change(&w, CALLS_PUT, &(struct call){.key = "a"}), STATUS_CONFLICT);
}

static void a_lost_call_returns_until_it_has_failed(void **state)
{
    struct world w;
    begin(&w, state, (struct job_rules){0}, 10);
    put_many(&w, "a", 1, "", 0);
    const struct id id = list(&w, CALL_WAITING)->items[0].id;
    for (int i = 0; i < CALL_LOSSES_MAX; i++) {
        assert_string_equal(take(&w, 1), "a0 ");
        end(&w, w.take.due_times[0].execution, RUN_LOST);
    }
    const struct call failed = list(&w, CALL_FAILED)->items[0];
    assert_memory_equal(&failed.id, &id, sizeof id);
    assert_int_equal(health_of(&w).troubles, TROUBLE_FAILED);
    struct id run;
    assert_int_equal(trigger(w.f, &w.job, true, &w.node, &run).status, STATUS_OK);
    end(&w, run, RUN_SUCCESS);
    assert_int_equal(health_of(&w).troubles, TROUBLE_FAILED);
    put_many(&w, "a", 1, "", 0); /* a new call beside it */
    assert_int_equal(change(&w, CALLS_REPEAT, &(struct call){.key = "a0", .id = id}), STATUS_OK);
    assert_int_equal(change(&w, CALLS_REPEAT, &(struct call){.key = "a0", .id = id}), STATUS_STALE);
    assert_int_equal(health_of(&w).troubles, TROUBLE_FAILED); /* until the work is done */
    assert_int_equal(list(&w, CALL_WAITING)->count, 2);
    assert_int_equal(change(&w, CALLS_DELETE, &(struct call){.key = "a0"}), STATUS_OK);
    assert_int_equal(count_rows(w.f, STATE_CALLS), 0);
    assert_int_equal(health_of(&w).troubles, 0);
}

static void a_failed_call_names_no_deleted_run(void **state)
{
    struct world w;
    struct buffer command = command_buffer();
    begin(&w, state, (struct job_rules){0}, 10);
    put_many(&w, "a", 1, "", 0);
    (void)take(&w, 1);
    end(&w, w.take.due_times[0].execution, RUN_FAILED);
    assert_memory_equal(&list(&w, CALL_FAILED)->items[0].execution, &w.take.due_times[0].execution, ID_SIZE);
    sweep_encode(&(struct sweep){.max_bytes = 1}, &command);
    assert_int_equal(fixture_apply(w.f, &command).status, STATUS_OK);
    const struct call call = list(&w, CALL_FAILED)->items[0];
    assert_true(id_is_zero(&call.execution) && call.attempts == 1);
    assert_int_equal(change(&w, CALLS_REPEAT, &(struct call){.key = "a0", .id = call.id}), STATUS_OK);
    assert_string_equal(take(&w, 1), "a0 ");
}

static void a_call_leaves_the_failure_of_a_trigger(void **state)
{
    struct world w;
    struct id run;
    begin(&w, state, (struct job_rules){0}, 10);
    assert_int_equal(trigger(w.f, &w.job, true, &w.node, &run).status, STATUS_OK);
    end(&w, run, RUN_FAILED);
    assert_int_equal(health_of(&w).troubles, TROUBLE_FAILED);
    put_many(&w, "a", 1, "", 0);
    (void)take(&w, 1);
    end(&w, w.take.due_times[0].execution, RUN_SUCCESS);
    assert_int_equal(health_of(&w).troubles, TROUBLE_FAILED);
}

/* Two calls are running in the snapshot, and a third one waits. */
static void restore_with_calls(struct world *w, void **state, bool catches_up)
{
    begin(w, state, (struct job_rules){.calls_group_max_concurrent = 2}, 10);
    put_many(w, "a", 3, "", 0);
    assert_string_equal(take(w, 8), "a0 a1 ");
    w->f->now_ms += 1000;

    struct buffer command = command_buffer();
    const struct restore restore = {.keep_marks = catches_up,
                                    .holds_calls = !catches_up,
                                    .snapshot_ms = w->f->now_ms,
                                    .restored_ms = w->f->now_ms + 1};
    restore_encode(&restore, &command);
    w->f->unchecked = true; /* it publishes no changes */
    assert_int_equal(fixture_apply(w->f, &command).status, STATUS_OK);
}

static void a_restore_that_catches_up_puts_running_calls_back(void **state)
{
    struct world w;
    restore_with_calls(&w, state, true);
    assert_int_equal(health_of(&w).troubles, 0);
    assert_string_equal(take(&w, 8), "a0 a1 ");
}

static void a_restore_turns_due_calls_into_failed_ones(void **state)
{
    struct world w;
    restore_with_calls(&w, state, false);
    assert_int_equal(health_of(&w).troubles, TROUBLE_FAILED);
    assert_int_equal(counts_of(&w).of[CALL_FAILED], 3);
    assert_int_equal(counts_of(&w).of[CALL_WAITING], 0);
}

static void the_calls_of_a_deleted_job_go_in_steps(void **state)
{
    struct world w;
    begin(&w, state, (struct job_rules){0}, 10);
    put_many(&w, "a", CALLS_PER_REQUEST_MAX, NULL, 0);
    put_many(&w, "b", 200, NULL, 0);
    (void)take(&w, 1);
    const struct id running = w.take.due_times[0].execution;
    assert_int_equal(delete_job(w.f, &w.job, false, NULL).status, STATUS_OK);
    assert_int_equal(change(&w, CALLS_PUT, &(struct call){.key = "k"}), STATUS_NOT_FOUND);
    (void)take(&w, 0);
    assert_in_range(count_rows(w.f, STATE_CALLS), 2, 1000);
    end(&w, running, RUN_FAILED);
    (void)take(&w, 0);
    assert_int_equal(count_rows(w.f, STATE_CALLS), 0);
}

static void a_job_has_a_limit_of_calls(void **state)
{
    struct world w;
    begin(&w, state, (struct job_rules){0}, 10);
    const struct row_key *key = KEY(&call_counts_table, w.serial);
    struct buffer row = command_buffer();
    row_encode(&call_counts_table, &(struct call_counts){.of = {CALLS_PER_JOB_MAX - 1}}, &row);
    put_raw(w.f, "calls", key->bytes, key->size, row.data, row.size);
    buffer_deinit(&row);
    assert_int_equal(change(&w, CALLS_PUT, &(struct call){.key = "a"}), STATUS_OK);
    assert_int_equal(change(&w, CALLS_PUT, &(struct call){.key = "b"}), STATUS_TOO_MANY);
}

/* --- random histories --- */

static void random_step(struct world *w, struct random *r)
{
    static const enum run_status ends[] = {RUN_SUCCESS, RUN_FAILED, RUN_LOST, RUN_TIMEOUT};
    const uint64_t action = random_below(r, 8);
    const struct listed *some = list(w, action == 5 ? CALL_FAILED : CALL_RUNNING);
    const struct call one = some->items[some->count > 0 ? random_below(r, some->count) : 0];
    struct call call = {.key = {(char)('a' + random_below(r, 8))},
                        .group = {"\0xy"[random_below(r, 3)]},
                        .at_ms = w->f->now_ms + (int64_t)random_below(r, 300) - 100};
    w->f->now_ms += (int64_t)random_below(r, 40);
    if (action < 2)
        assert_int_equal(change(w, CALLS_PUT, &call), STATUS_OK);
    else if (action < 4 && some->count > 0)
        end(w, one.execution, ends[random_below(r, ARRAY_COUNT(ends))]);
    else if (action == 4 && random_below(r, 3) == 0)
        (void)change(w, CALLS_DELETE, &call);
    else if (action == 5 && some->count > 0)
        assert_int_equal(change(w, random_below(r, 2) ? CALLS_REPEAT : CALLS_DROP,
                                &(struct call){.id = one.id, .key = {one.key[0]}}),
                         STATUS_OK);
    else
        (void)take(w, (uint32_t)random_below(r, 4));
}

static void tell_problem(void *arg, const char *problem)
{
    (void)arg;
    fail_msg("%s", problem);
}

/* Counts, limits and health hold at each step, and in the end every waiting call runs and leaves no row. */
static void play(void **state, uint64_t seed)
{
    struct state_contents contents;
    struct random r;
    struct world w;
    random_seed(&r, seed);
    begin(&w, state,
          (struct job_rules){.calls_group_max_concurrent = 2, .calls_group_rate = 20, .calls_group_period_ms = 1000},
          4);
    for (int step = 0; step < 250; step++) {
        random_step(&w, &r);
        const struct call_counts counts = counts_of(&w);
        for (int i = 0; i < CALL_STATUS_COUNT; i++)
            assert_int_equal(list(&w, (enum call_status)i)->count, counts.of[i]);
        const struct listed *running = list(&w, CALL_RUNNING);
        uint32_t of_group[256] = {0};
        assert_true(running->count <= 4);
        for (uint32_t i = 0; i < running->count; i++)
            assert_true(++of_group[(uint8_t)running->items[i].group[0]] <= 2);
        assert_int_equal(health_of(&w).troubles, counts.of[CALL_FAILED] + counts.repeated > 0 ? TROUBLE_FAILED : 0);
        OK(state_check(w.f->state, tell_problem, NULL, &contents, &failure));
    }
    while (list(&w, CALL_FAILED)->count > 0) {
        struct call call = list(&w, CALL_FAILED)->items[0];
        call.params.size = 0;
        assert_int_equal(change(&w, CALLS_REPEAT, &call), STATUS_OK);
    }
    for (int i = 0; i < 100 && count_rows(w.f, STATE_CALLS) > 0; i++) {
        w.f->now_ms += 1000;
        (void)take(&w, 4);
        while (list(&w, CALL_RUNNING)->count > 0)
            end(&w, list(&w, CALL_RUNNING)->items[0].execution, RUN_SUCCESS);
    }
    assert_int_equal(count_rows(w.f, STATE_CALLS), 0);
}

static void random_histories_keep_the_rules(void **state)
{
    for (struct seeds seeds = seeds_of(1); seeds_next(&seeds);) {
        play(state, seeds.current);
        assert_true(fixture_teardown(state) == 0 && fixture_setup(state) == 0);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_key_moves_a_waiting_call_and_no_other),
        TEST(groups_take_turns_within_their_limits),
        TEST(by_default_a_group_leaves_places_for_the_others),
        TEST(a_group_has_100_places_unless_it_has_no_name),
        TEST(a_new_call_passes_a_crowd_of_groups),
        TEST(the_rate_outlives_the_last_call),
        TEST(groups_follow_an_edit_of_the_rate_in_steps),
        TEST(a_full_group_follows_a_raised_limit),
        TEST(a_job_never_has_calls_that_it_cannot_run),
        TEST(a_lost_call_returns_until_it_has_failed),
        TEST(a_failed_call_names_no_deleted_run),
        TEST(a_call_leaves_the_failure_of_a_trigger),
        TEST(a_restore_that_catches_up_puts_running_calls_back),
        TEST(a_restore_turns_due_calls_into_failed_ones),
        TEST(the_calls_of_a_deleted_job_go_in_steps),
        TEST(a_job_has_a_limit_of_calls),
        TEST(random_histories_keep_the_rules),
    };
    return RUN_ON_BACKENDS("calls", tests);
}
