/* Rounds that stay: their values, resume, cancel, lists and retention. */
#include <stdio.h>

#include "pipeline.h"
#include "state/retention/own.h"
#include "state/rows/members.h"
#include "state/tables.h"

static int setup(void **state)
{
    *state = pipeline_new(fixture_backend, 36);
    return 0;
}

static int teardown(void **state)
{
    pipeline_free(*state);
    return 0;
}

/* A round in which the jobs of `failing` fail; afterwards they succeed. */
static struct id run_round_of(struct pipeline *p, char first, const struct trigger_cause *cause, const char *failing)
{
    for (const char *at = failing; *at != '\0'; at++)
        JOB(p, *at)->outcome = RUN_FAILED;
    const struct id run = pipeline_trigger(p, first, cause);
    pipeline_finish(p);
    for (const char *at = failing; *at != '\0'; at++)
        JOB(p, *at)->outcome = RUN_SUCCESS;
    pipeline_forget(p);
    return round_of(p, &run).id;
}

static void resume(struct pipeline *p, const struct id *round, const char *from, const char *marks)
{
    pipeline_forget(p);
    if (pipeline_resume(p, round, from, marks, NULL))
        fail_msg("%s", p->refusal.message);
    pipeline_finish(p);
}

static enum run_status status_of(struct pipeline *p, const struct id *id)
{
    const struct round round = round_of(p, id);
    return round_status(&round.row);
}

static bool is_same(struct id a, struct id b)
{
    return id_compare(&a, &b) == 0;
}

static void assert_member(struct pipeline *p, const struct id *run, const char *name, const char *expected)
{
    struct buffer text = command_buffer();
    cJSON *json = text_of(p->f, run);
    const cJSON *member = cJSON_GetObjectItemCaseSensitive(json, name);
    if (member != NULL)
        json_print(&text, member);
    assert_string_equal(member != NULL ? text.data : "", expected);
    cJSON_Delete(json);
    buffer_deinit(&text);
}

/* --- values --- */

static void parameters_flow_down_and_not_sideways(void **state)
{
    struct pipeline *p = *state;
    JOB(p, 'a')->spec.rules.params = LIST("r\0teu\0s\0j1");
    JOB(p, 'b')->spec.rules.params = LIST("r\0tb\0x\0tb");
    JOB(p, 'c')->spec.rules.params = LIST("x\0tc");
    pipeline_put_all(p, "a b:a c:a d:c");
    const struct id round = run_round_of(p, 'a', &(struct trigger_cause){.params = LIST("r\0tus")}, "d");
    assert_string_equal(JOB(p, 'b')->params, "{\"r\":\"us\",\"s\":1,\"x\":\"b\"}");
    assert_string_equal(JOB(p, 'd')->params, "{\"r\":\"us\",\"s\":1,\"x\":\"c\"}");
    assert_member(p, &round, "params", "{\"r\":\"us\",\"s\":1}");
    assert_member(p, &round, "outputs", "{\"v\":\"102\"}");
    assert_member(p, &JOB(p, 'd')->run, "outputs", "{\"v\":\"108\"}"); /* a failure has them too */

    JOB(p, 'c')->spec.rules.params = LIST("x\0tnew\0y\0tnew"); /* an edit changes no value of the round */
    JOB(p, 'c')->spec.timeout_ms++;
    pipeline_put(p, 'c', "a");
    pipeline_put(p, 'b', "a"); /* a version that does the same */
    resume(p, &round, "c", "");
    assert_string_equal(p->actions, "kkRf");
    assert_string_equal(JOB(p, 'd')->params, "{\"r\":\"us\",\"s\":1,\"x\":\"c\",\"y\":\"new\"}");
}

static void a_single_run_has_defaults_and_no_rows(void **state)
{
    struct pipeline *p = *state;
    struct id run;
    JOB(p, 'a')->spec.rules.params = LIST("r\0teu");
    pipeline_put(p, 'a', "");
    assert_int_equal(fire(p->f, 1, TRIGGER_SCHEDULE, &p->node, &run).status, STATUS_OK);
    assert_int_equal(status_of(p, &run), RUN_RUNNING);
    assert_int_equal(pipeline_resume(p, &run, "", "", NULL), STATUS_CONFLICT);
    assert_int_equal(pipeline_cancel(p, &run), STATUS_OK);
    pipeline_finish(p);
    assert_int_equal(pipeline_cancel(p, &run), STATUS_CONFLICT);
    assert_string_equal(steps_of(p, &run), "c");
    assert_int_equal(count_rows(p->f, STATE_ROUNDS), 0);

    JOB(p, 'a')->spec.rules.params = LIST("r\0tus");
    JOB(p, 'a')->spec.enabled = false;
    pipeline_put(p, 'a', "");
    resume(p, &run, "", "");
    assert_string_equal(steps_of(p, &JOB(p, 'a')->run), "s");
    assert_string_equal(JOB(p, 'a')->params, "{\"r\":\"eu\"}");
    pipeline_sweep(p, (struct sweep){.before_ms = INT64_MAX}, 0);
    assert_int_equal(count_rows(p->f, STATE_ROUNDS), 0);
}

static void parameters_that_do_not_fit_are_left_out(void **state)
{
    static char large[RUN_PARAMS_BYTES_MAX];
    struct pipeline *p = *state;
    memset(large, 't', sizeof large - 1);
    large[1] = '\0';
    JOB(p, 'a')->spec.rules.params = LIST("a\0t1");
    pipeline_put(p, 'a', "");
    (void)run_round_of(p, 'a', &(struct trigger_cause){.params = {large, sizeof large}}, "");
    assert_memory_equal(JOB(p, 'a')->params, "{\"t\":\"ttt", 9);

    const struct id run = pipeline_trigger(p, 'a', NULL);
    struct run_report item = report_of(p->f, &run, REPORT_FINISHED);
    large[RUN_OUTPUTS_BYTES_MAX] = '\0';
    item.outcome = RUN_SUCCESS;
    item.outputs = (struct bytes){large, RUN_OUTPUTS_BYTES_MAX + 1};
    assert_int_equal(report(p->f, &item).status, STATUS_OK);
    assert_member(p, &run, "outputs", "");
}

static void a_trigger_repairs_only_with_the_same_values(void **state)
{
    struct pipeline *p = *state;
    const struct trigger_cause us = {.params = LIST("r\0tus")}, none = {.defaults = LIST("r\0teu")};
    pipeline_put_all(p, "a b:a c:b");
    struct id round = run_round_of(p, 'a', &us, "b");
    assert_true(is_same(run_round_of(p, 'b', &none, "c"), round));
    assert_string_equal(JOB(p, 'b')->params, "{\"r\":\"us\"}");
    assert_true(is_same(run_round_of(p, 'c', &us, ""), round)); /* the last step, too */
    assert_int_equal(JOB(p, 'c')->saw[0], JOB(p, 'a')->gave);
    assert_int_equal(status_of(p, &round), RUN_SUCCESS);

    round = run_round_of(p, 'a', &us, "b");
    assert_false(is_same(run_round_of(p, 'b', &(struct trigger_cause){.params = LIST("r\0tasia")}, ""), round));
    assert_string_equal(steps_of(p, &round), "sfb");
    assert_string_equal(JOB(p, 'c')->params, "{\"r\":\"asia\"}");
    assert_int_equal(JOB(p, 'c')->saw[0], 0);
    (void)run_round_of(p, 'b', &none, "");
    assert_string_equal(JOB(p, 'c')->params, "{\"r\":\"eu\"}");
}

static void given_outputs_reach_the_steps_below_and_a_replay(void **state)
{
    struct pipeline *p = *state;
    struct buffer given = command_buffer();
    char id[ID_TEXT_SIZE], name[ID_TEXT_SIZE + 2];
    pipeline_put_all(p, "a b:a c:b");
    id_format(JOB_ID_PREFIX, &JOB(p, 'a')->spec.id, id);
    (void)snprintf(name, sizeof name, "%s.v", id);
    values_add(&given, name, VALUE_TEXT, "5");
    const struct trigger_cause cause = {.outputs = buffer_bytes(&given)};
    const struct id broken = run_round_of(p, 'a', NULL, "b");
    assert_false(is_same(run_round_of(p, 'b', &cause, ""), broken));
    assert_int_equal(JOB(p, 'c')->saw[0], 5);

    const struct id alone = run_round_of(p, 'c', &cause, "");
    const struct id replay =
        run_round_of(p, 'c', &(struct trigger_cause){.trigger = TRIGGER_REPLAY, .replayed = alone}, "");
    assert_false(is_same(replay, alone));
    assert_int_equal(JOB(p, 'c')->saw[0], 5);
    buffer_deinit(&given);
}

static void a_replay_sees_no_old_output_of_a_step_that_it_repeats(void **state)
{
    struct pipeline *p = *state;
    pipeline_put_all(p, "a b:a c:b d:c?");
    const struct id round = run_round_of(p, 'a', NULL, "");
    const struct id replay =
        run_round_of(p, 'b', &(struct trigger_cause){.trigger = TRIGGER_REPLAY, .replayed = round}, "c");
    assert_string_equal(steps_of(p, &replay), "-sfs");
    assert_int_equal(JOB(p, 'd')->saw[0], JOB(p, 'a')->gave);
    assert_int_equal(JOB(p, 'd')->saw[1], JOB(p, 'b')->gave);
    assert_int_equal(JOB(p, 'd')->saw[2], JOB(p, 'c')->gave);
    assert_int_equal(status_of(p, &round), RUN_SUCCESS);
}

static void skip_exit_codes_end_the_round_as_planned(void **state)
{
    struct pipeline *p = *state;
    JOB(p, 'a')->spec.rules.skip_exit_codes = (struct bytes){"\3\7", 2};
    JOB(p, 'a')->spec.retry.max_attempts = 3;
    JOB(p, 'a')->exit_code = 7;
    pipeline_put_all(p, "a b:a c:a? d:a! e:b");
    const struct id round = run_round_of(p, 'a', NULL, "a");
    assert_ended(p->f, &round, RUN_SUCCESS, "skips_rest");
    assert_string_equal(steps_of(p, &round), "snnnn");
    assert_int_equal(status_of(p, &round), RUN_SUCCESS);
    assert_int_equal(count_rows(p->f, STATE_HEALTH), 0);
    assert_int_equal(pipeline_resume(p, &round, "b", "", NULL), STATUS_CONFLICT);
    assert_non_null(strstr(p->refusal.message, "its parent a has left it out"));
}

/* --- joins across rounds --- */

static void a_collecting_join_keeps_the_values_of_other_rounds(void **state)
{
    struct pipeline *p = *state;
    pipeline_put_all(p, "a b:a c d:bc e:d");
    (void)run_round_of(p, 'a', &(struct trigger_cause){.params = LIST("x\0ta")}, "");
    p->f->now_ms += 5000;
    const int64_t between_ms = p->f->now_ms;
    const struct id round = run_round_of(p, 'c', &(struct trigger_cause){.params = LIST("y\0tc")}, "e");
    assert_string_equal(steps_of(p, &round), "--ssf");
    pipeline_sweep(p, (struct sweep){.before_ms = between_ms}, 0);
    assert_int_equal(marks_of(p->f, 1).executions, 0);
    resume(p, &round, "c", "");
    assert_string_equal(runs_of(p), "00111");
    assert_string_equal(JOB(p, 'e')->params, "{\"x\":\"a\",\"y\":\"c\"}");
    for (int i = 0; i < 4; i++)
        assert_int_equal(JOB(p, 'e')->saw[i], p->jobs[i].gave);
}

static void a_blocked_join_runs_once_when_both_rounds_are_resumed(void **state)
{
    struct pipeline *p = *state;
    pipeline_put_all(p, "a b c:ab d:c");
    for (int first = 0; first < 2; first++) {
        const struct id of_a = run_round_of(p, 'a', NULL, "a"), of_b = run_round_of(p, 'b', NULL, "b");
        resume(p, first ? &of_b : &of_a, "", "");
        assert_string_equal(p->actions, first ? "-rff" : "r-f-");
        assert_string_equal(runs_of(p), first ? "0100" : "1000");
        resume(p, first ? &of_a : &of_b, "", "");
        assert_string_equal(runs_of(p), first ? "1011" : "0111");
        assert_int_equal(JOB(p, 'd')->saw[0], JOB(p, 'a')->gave);
        assert_int_equal(JOB(p, 'd')->saw[1], JOB(p, 'b')->gave);
    }
}

static void a_join_takes_a_limited_amount_of_outputs(void **state)
{
    static char large[RUN_OUTPUTS_BYTES_MAX];
    enum { FITTING = COLLECTED_BYTES_MAX / RUN_OUTPUTS_BYTES_MAX };
    struct pipeline *p = *state;
    struct buffer parents = command_buffer();
    struct job_spec specs[FITTING + 10], join = spec_named("join");
    struct id run;
    memset(large, 't', sizeof large - 1);
    large[1] = '\0';
    p->f->unchecked = true;
    for (uint32_t i = 0; i < ARRAY_COUNT(specs); i++) {
        specs[i] = spec_named("");
        (void)decimal_format(i, specs[i].name);
        put_with_parents(p->f, &specs[i], (struct bytes){"", 0});
        buffer_append(&parents, &specs[i].id, sizeof(struct id));
        buffer_append_char(&parents, LINK_ON_SUCCESS);
    }
    put_with_parents(p->f, &join, buffer_bytes(&parents));
    for (uint32_t i = 0; i < ARRAY_COUNT(specs); i++) {
        assert_int_equal(trigger(p->f, &specs[i].id, false, &p->node, &run).status, STATUS_OK);
        struct run_report item = report_of(p->f, &run, REPORT_FINISHED);
        item.outcome = RUN_SUCCESS;
        item.outputs = (struct bytes){large, sizeof large};
        assert_int_equal(report(p->f, &item).status, STATUS_OK);
        assert_true(pipeline_step(p));
    }
    assert_in_range(round_of(p, &run).row.value_bytes / RUN_OUTPUTS_BYTES_MAX, FITTING - 2, FITTING + 1);
    buffer_deinit(&parents);
}

/* --- resume and cancel --- */

static void a_resume_is_refused_by_name(void **state)
{
    struct pipeline *p = *state;
    struct buffer late = command_buffer();
    pipeline_put_all(p, "a b:a c:a d:c? e");
    JOB(p, 'd')->is_held = true;
    const struct id round = run_round_of(p, 'a', NULL, "bc");
    assert_int_equal(pipeline_resume(p, &round, "", "", NULL), STATUS_CONFLICT);
    assert_non_null(strstr(p->refusal.message, "the job d would be repeated"));
    assert_int_equal(pipeline_resume(p, &round, "d", "", NULL), STATUS_CONFLICT);
    assert_int_equal(pipeline_resume(p, &round, "e", "", NULL), STATUS_INVALID);
    assert_int_equal(pipeline_resume(p, &round, "", "a", NULL), STATUS_INVALID);
    assert_int_equal(pipeline_resume(p, &round, "b", "b", NULL), STATUS_INVALID);
    char marks[RESUME_MARKS_MAX + 2] = "";
    memset(marks, 'b', RESUME_MARKS_MAX + 1);
    assert_int_equal(pipeline_resume(p, &round, "", marks, NULL), STATUS_TOO_MANY);
    assert_int_equal(pipeline_resume(p, &round, "b", "", &late), STATUS_OK);
    resume(p, &round, "b", ""); /* another branch is open */
    assert_string_equal(steps_of(p, &round), "ssfo-");
    assert_int_equal(fixture_apply(p->f, &late).status, STATUS_STALE);
}

/* Steps of deleted jobs, written past apply. */
static void add_steps(struct pipeline *p, const struct id *round, uint64_t first, uint64_t last)
{
    struct buffer row = command_buffer();
    struct store_txn txn;
    uint32_t table = 0;
    row_encode(&steps_table, &(struct step_row){.end.status = RUN_SUCCESS}, &row);
    OK(store_table(p->f->store, "rounds", 0, &table, &failure));
    OK(store_begin(p->f->store, CHRONOS_TXN_WRITE | CHRONOS_TXN_LAZY, &txn, &failure));
    for (uint64_t serial = first; serial <= last; serial++) {
        const struct row_key *key = KEY(&steps_table, round, serial);
        OK(store_put(&txn, table, key_bytes(key), buffer_bytes(&row), 0, &failure));
    }
    OK(store_commit(&txn, &failure));
    buffer_deinit(&row);
}

static void a_resume_has_a_limit_of_steps(void **state)
{
    struct pipeline *p = *state;
    struct buffer command = command_buffer();
    pipeline_put_all(p, "a b:a");
    const struct id round = run_round_of(p, 'a', NULL, "a");
    add_steps(p, &round, 3, RESUME_STEPS_MAX);
    assert_int_equal(pipeline_resume(p, &round, "", "", &command), STATUS_OK);
    add_steps(p, &round, RESUME_STEPS_MAX + 1, RESUME_STEPS_MAX + 1);
    assert_int_equal(pipeline_resume(p, &round, "", "", &command), STATUS_TOO_MANY);
    buffer_deinit(&command);
}

static void a_restored_round_goes_on_only_by_a_resume(void **state)
{
    struct pipeline *p = *state;
    struct buffer command = command_buffer();
    pipeline_put_all(p, "a b:a c:b? d:c");
    JOB(p, 'b')->is_held = true;
    const struct id round = run_round_of(p, 'a', &(struct trigger_cause){.params = LIST("x\0t1")}, "");
    p->f->unchecked = true; /* a restore publishes no changes */
    restore_encode(
        &(struct restore){.cluster = fixture_id(p->f), .snapshot_ms = p->f->now_ms, .restored_ms = p->f->now_ms},
        &command);
    assert_int_equal(fixture_apply(p->f, &command).status, STATUS_OK);
    assert_int_equal(pipeline_resume(p, &round, "", "", NULL), STATUS_CONFLICT);
    p->node = node_up(p->f, "n1", 2);
    JOB(p, 'b')->is_held = false;
    pipeline_finish(p);
    assert_string_equal(steps_of(p, &round), "sfbb");
    resume(p, &round, "", "");
    assert_string_equal(runs_of(p), "0111");
    assert_string_equal(JOB(p, 'd')->params, "{\"x\":\"1\"}");
    assert_int_equal(JOB(p, 'd')->saw[0], JOB(p, 'a')->gave);
}

static void a_restore_ends_the_wait_for_approval(void **state)
{
    struct pipeline *p = *state;
    struct buffer command = command_buffer();
    JOB(p, 'b')->spec.rules.approval_role = 2;
    pipeline_put_all(p, "a b:a c:b");
    const struct id round = run_round_of(p, 'a', NULL, ""), asked = JOB(p, 'b')->run;
    const uint32_t links = count_rows(p->f, STATE_LINKS);
    p->f->unchecked = true; /* a restore publishes no changes */
    restore_encode(
        &(struct restore){.cluster = fixture_id(p->f), .snapshot_ms = p->f->now_ms, .restored_ms = p->f->now_ms},
        &command);
    assert_int_equal(fixture_apply(p->f, &command).status, STATUS_OK);
    assert_ended(p->f, &asked, RUN_LOST, "restored");
    assert_int_equal(marks_of(p->f, 2).asking, 0);
    assert_int_equal(count_rows(p->f, STATE_LINKS), links - 1);
    p->node = node_up(p->f, "n1", 2);
    pipeline_finish(p);
    assert_string_equal(steps_of(p, &round), "sfb");
    resume(p, &round, "", "");
    assert_int_equal(need_open_run(p->f, &JOB(p, 'b')->run).phase, PHASE_APPROVAL);
}

static void a_resume_uses_the_jobs_as_they_are_now(void **state)
{
    struct pipeline *p = *state;
    pipeline_put_all(p, "a b:a c:b d:a e:d");
    const struct id round = run_round_of(p, 'a', NULL, "bd");
    pipeline_put_all(p, "f:a b:f g:c e:a"); /* a new step in front of b, one at the end, and e does without d */
    assert_int_equal(delete_job(p->f, &JOB(p, 'd')->spec.id, false, NULL).status, STATUS_OK);
    resume(p, &round, "", "");
    assert_string_equal(p->actions, "kffkrff");
    assert_string_equal(runs_of(p), "0110111");
    assert_int_equal(JOB(p, 'b')->saw['f' - 'a'], JOB(p, 'f')->gave);
}

static void a_mark_heals_the_newest_failure(void **state)
{
    struct pipeline *p = *state;
    pipeline_put_all(p, "a b:a");
    const struct id old = run_round_of(p, 'a', NULL, "b"), round = run_round_of(p, 'a', NULL, "b");
    const struct id run = JOB(p, 'b')->run;
    resume(p, &old, "", "b");
    assert_int_equal(count_rows(p->f, STATE_HEALTH), 1);
    resume(p, &round, "", "b");
    assert_string_equal(steps_of(p, &round), "sd");
    assert_int_equal(status_of(p, &round), RUN_SUCCESS);
    assert_int_equal(count_rows(p->f, STATE_HEALTH), 0);
    assert_int_equal(marks_of(p->f, 2).failures, 0);
    assert_int_equal(marks_of(p->f, 2).last_status, RUN_FAILED);
    assert_int_equal(ended(p->f, &run, (char[32]){""}), RUN_FAILED);

    const struct id marked = run_round_of(p, 'a', NULL, "a");
    resume(p, &marked, "", "a");
    assert_string_equal(steps_of(p, &marked), "ds");
    assert_false(is_same(run_round_of(p, 'a', NULL, ""), marked)); /* nothing is left to repair */
}

static void a_resume_of_an_older_round_keeps_the_health(void **state)
{
    struct pipeline *p = *state;
    pipeline_put_all(p, "a b:a");
    const struct id old = run_round_of(p, 'a', NULL, "b"), newest = run_round_of(p, 'a', NULL, "b");
    resume(p, &old, "", "");
    assert_int_equal(count_rows(p->f, STATE_HEALTH), 1);
    resume(p, &newest, "", "");
    assert_int_equal(count_rows(p->f, STATE_HEALTH), 0);
}

static void after_a_cancel_nothing_starts(void **state)
{
    struct pipeline *p = *state;
    pipeline_put_all(p, "a b:a c:a d:b? e:c?");
    JOB(p, 'b')->is_held = JOB(p, 'c')->is_held = true;
    const struct id round = run_round_of(p, 'a', NULL, "");
    const struct id other = pipeline_trigger(p, 'b', &(struct trigger_cause){.no_dependents = true});
    assert_int_equal(pipeline_cancel(p, &round), STATUS_OK);
    assert_int_equal(finish(p->f, &JOB(p, 'c')->run, RUN_SUCCESS).status, STATUS_OK); /* the cancel came too late */
    pipeline_finish(p);
    assert_string_equal(steps_of(p, &round), "scsbc");
    assert_ended(p->f, &JOB(p, 'e')->run, RUN_SKIPPED, "round_cancelled");
    assert_int_equal(status_of(p, &round), RUN_CANCELLED);
    assert_int_equal(need_open_run(p->f, &other).cancel, REASON_NONE);
    JOB(p, 'b')->is_held = false;
    pipeline_finish(p);
    resume(p, &round, "", "");
    assert_string_equal(runs_of(p), "01011");
    resume(p, &other, "b", "");
    assert_string_equal(runs_of(p), "01000");
}

static void approval_knows_who_triggered_and_resumed(void **state)
{
    struct pipeline *p = *state;
    JOB(p, 'b')->spec.rules.approval_role = 2;
    pipeline_put_all(p, "a b:a");
    const struct id round = run_round_of(p, 'a', NULL, "a");
    p->principal = "bob";
    resume(p, &round, "", "");
    cJSON *run = text_of(p->f, &JOB(p, 'b')->run);
    const cJSON *names = cJSON_GetObjectItem(cJSON_GetObjectItem(run, "approval"), "requested_by");
    assert_int_equal(cJSON_GetArraySize(names), 2);
    assert_string_equal(names->child->valuestring, "ann");
    assert_string_equal(names->child->next->valuestring, "bob");
    assert_string_equal(round_of(p, &round).row.triggered_by, "ann");
    cJSON_Delete(run);
}

/* --- lists and retention --- */

static uint32_t count_listed(struct pipeline *p, uint64_t serial, struct id *ret_oldest)
{
    struct state_view view;
    struct round round;
    uint32_t count = 0;
    *ret_oldest = (struct id){{0}};
    OK(state_view_begin(p->f->state, &view, &failure));
    for (; state_previous_round(&view, serial, ret_oldest, &round, &failure) == STATUS_OK; count++)
        *ret_oldest = round.id;
    state_view_end(&view);
    return count;
}

static void rounds_are_listed_from_their_first_run_on(void **state)
{
    struct pipeline *p = *state;
    struct id oldest;
    pipeline_put_all(p, "a b:a c:b");
    const struct id first = pipeline_trigger(p, 'a', NULL);
    assert_int_equal(count_changes(p->f, CHANGE_ROUND), 1);
    assert_int_equal(count_listed(p, 0, &oldest), 1);
    pipeline_finish(p);
    assert_int_equal(count_changes(p->f, CHANGE_ROUND), 1);
    const struct id second = run_round_of(p, 'b', NULL, "");
    (void)run_round_of(p, 'c', NULL, "");
    assert_int_equal(count_listed(p, 1, &oldest), 1);
    assert_int_equal(count_listed(p, 3, &oldest), 2);
    assert_true(is_same(oldest, first));
    const struct round_row row = round_of(p, &second).row;
    assert_int_equal(row.first, 2);
    assert_int_equal(row.counts[RUN_SUCCESS], 2);
    assert_true(row.scheduled_ms <= row.started_ms && row.started_ms < row.completed_ms);
}

static void retention_keeps_open_rounds_and_newest_failures_whole(void **state)
{
    struct pipeline *p = *state;
    struct id oldest;
    pipeline_put_all(p, "a b:a c:b");
    (void)run_round_of(p, 'a', NULL, "b");
    const struct id failed = run_round_of(p, 'a', NULL, "b");
    (void)run_round_of(p, 'a', NULL, "");
    JOB(p, 'c')->is_held = true;
    const struct id open = run_round_of(p, 'a', NULL, "");
    (void)run_round_of(p, 'a', &(struct trigger_cause){.no_dependents = true}, "");
    pipeline_sweep(p, (struct sweep){.before_ms = INT64_MAX}, 1);
    assert_int_equal(round_of(p, &failed).row.runs, 3);
    assert_int_equal(round_of(p, &open).row.runs, 2);
    assert_int_equal(count_listed(p, 0, &oldest), 3); /* the third has the newest success of c */
    assert_true(is_same(oldest, failed));

    pipeline_sweep(p, (struct sweep){.max_bytes = 1}, 1);
    assert_int_equal(round_of(p, &open).row.lost_parts, 1); /* this limit spares no run */
}

static uint32_t count_chain(struct pipeline *p, uint64_t serial)
{
    struct execution_row run = {.previous = marks_of(p->f, serial).newest};
    struct state_view view;
    uint32_t count = 0;
    OK(state_view_begin(p->f->state, &view, &failure));
    for (struct id at = run.previous; state_get_execution(&view, &at, &run, &failure) == STATUS_OK; at = run.previous)
        count++;
    state_view_end(&view);
    return count;
}

static void the_limit_of_a_job_does_not_count_the_runs_that_rounds_keep(void **state)
{
    struct pipeline *p = *state;
    const struct trigger_cause alone = {.no_dependents = true};
    struct id runs[4];
    pipeline_put_all(p, "a b:a");
    (void)run_round_of(p, 'a', NULL, "");
    const struct id failed = run_round_of(p, 'a', NULL, "b");
    const struct id between = run_round_of(p, 'a', NULL, "");
    JOB(p, 'b')->is_held = true;
    const struct id open = run_round_of(p, 'a', NULL, "");
    for (size_t i = 0; i < ARRAY_COUNT(runs); i++)
        runs[i] = run_round_of(p, 'a', &alone, "");
    pipeline_sweep(p, (struct sweep){.per_job = 2}, 0);
    assert_int_equal(round_of(p, &failed).row.lost_parts + round_of(p, &open).row.lost_parts, 0);
    assert_int_equal(marks_of(p->f, 1).executions, 4);
    assert_int_equal(count_chain(p, 1), 4);
    assert_ended(p->f, &runs[2], RUN_SUCCESS, "");
    assert_int_equal(pipeline_resume(p, &between, "b", "", NULL), STATUS_CONFLICT);
    assert_non_null(strstr(p->refusal.message, "retention"));

    JOB(p, 'b')->is_held = false;
    pipeline_finish(p);
    (void)run_round_of(p, 'a', NULL, "b"); /* a newer failure */
    pipeline_sweep(p, (struct sweep){.per_job = 2}, 0);
    assert_int_equal(marks_of(p->f, 1).executions, 2);
}

static void a_job_with_many_runs_keeps_its_part_of_a_round(void **state)
{
    struct pipeline *p = *state;
    pipeline_put_all(p, "a b:a");
    const struct id failed = run_round_of(p, 'a', NULL, "b");
    p->f->unchecked = true;
    int64_t before_ms = 0;
    for (int i = 0; i < HISTORY_SEARCH_MAX + 5; i++) {
        before_ms = i == 5 ? p->f->now_ms + 1 : before_ms;
        (void)run_round_of(p, 'a', &(struct trigger_cause){.no_dependents = true}, "");
    }
    pipeline_sweep(p, (struct sweep){.per_job = HISTORY_SEARCH_MAX + 2}, 1);
    assert_int_equal(count_chain(p, 1), HISTORY_SEARCH_MAX + 3);
    pipeline_sweep(p, (struct sweep){.before_ms = before_ms}, 1);
    assert_int_equal(count_chain(p, 1), HISTORY_SEARCH_MAX + 1);
    assert_int_equal(marks_of(p->f, 1).executions, HISTORY_SEARCH_MAX + 1);
    assert_int_equal(round_of(p, &failed).row.lost_parts, 0);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

/* Searches the jobs in this order with one cache, and returns the number of reads. */
static uint32_t check_own_retentions(struct pipeline *p, const char *order, const char *with_retention)
{
    struct own_retention_cache cache = {0};
    struct state_view view;
    uint32_t reads = 0;
    OK(state_view_begin(p->f->state, &view, &failure));
    for (const char *at = order; *at != '\0'; at++) {
        struct own_retention alone, cached;
        OK(own_retention_find(&view, JOB(p, *at)->spec.serial, &alone, &failure));
        OK(own_retention_find_cached(&view, &cache, JOB(p, *at)->spec.serial, &cached, &failure));
        assert_int_equal(alone.ms > 0, strchr(with_retention, *at) != NULL);
        assert_int_equal(cached.ms, alone.ms);
        reads += cached.reads;
    }
    state_view_end(&view);
    return reads;
}

static void the_search_for_a_retention_ends_at_known_parents(void **state)
{
    struct pipeline *p = *state;
    JOB(p, 'r')->spec.rules.retention_ms = 1000;
    pipeline_put_all(p, "a b:a c:b d:c e:d f:e g:f h:g i:h j:i r s:r t:js u:t");

    assert_int_equal(check_own_retentions(p, "abcdefghij", ""), 1 + 2 * 9);
    (void)check_own_retentions(p, "abcdefghijrstu", "rstu");
    (void)check_own_retentions(p, "utsrjihgfedcba", "rstu");
    (void)check_own_retentions(p, "jtuu", "tu");
    (void)check_own_retentions(p, "jusrt", "rstu");
}

int main(void)
{
    const struct CMUnitTest cases[] = {
        CASE(parameters_flow_down_and_not_sideways),
        CASE(a_single_run_has_defaults_and_no_rows),
        CASE(parameters_that_do_not_fit_are_left_out),
        CASE(a_trigger_repairs_only_with_the_same_values),
        CASE(given_outputs_reach_the_steps_below_and_a_replay),
        CASE(a_replay_sees_no_old_output_of_a_step_that_it_repeats),
        CASE(skip_exit_codes_end_the_round_as_planned),
        CASE(a_collecting_join_keeps_the_values_of_other_rounds),
        CASE(a_blocked_join_runs_once_when_both_rounds_are_resumed),
        CASE(a_resume_is_refused_by_name),
        CASE(a_resume_uses_the_jobs_as_they_are_now),
        CASE(a_restored_round_goes_on_only_by_a_resume),
        CASE(a_restore_ends_the_wait_for_approval),
        CASE(a_mark_heals_the_newest_failure),
        CASE(a_resume_of_an_older_round_keeps_the_health),
        CASE(after_a_cancel_nothing_starts),
        CASE(approval_knows_who_triggered_and_resumed),
        CASE(rounds_are_listed_from_their_first_run_on),
        CASE(retention_keeps_open_rounds_and_newest_failures_whole),
        CASE(the_limit_of_a_job_does_not_count_the_runs_that_rounds_keep),
        CASE(the_search_for_a_retention_ends_at_known_parents),
    };
    const struct CMUnitTest large[] = {
        cmocka_unit_test(resumes_follow_a_model),
        cmocka_unit_test(interrupted_rounds_run_each_job_once),
        cmocka_unit_test(a_check_agrees_with_the_whole_plan),
        CASE(a_check_stops_at_the_first_of_equal_items),
        cmocka_unit_test(a_wide_round_takes_several_entries),
        CASE(a_resume_has_a_limit_of_steps),
        CASE(a_job_with_many_runs_keeps_its_part_of_a_round),
        CASE(a_join_takes_a_limited_amount_of_outputs),
    };
    const int failures = RUN_ON_BACKENDS("pipelines", cases);
    fixture_use("lmdb");
    return failures + cmocka_run_group_tests(large, NULL, NULL);
}
