/* Strikes: jobs whose runs crash their executor are quarantined, and then the version of its plugin. */
#include "../fixture.h"

#include <stdio.h>
#include <string.h>

#include "state/command_decode.h"
#include "state/tables.h"

static const int64_t window_ms = INT64_C(3600000) * STRIKE_HOURS;
_Static_assert(JOB_STRIKES_MAX == 2 && PLUGIN_JOBS_MAX == 3, "the tests count so many");

static struct strike strike_on(struct fixture *f, const char *node, const uint64_t *serials, uint32_t count)
{
    struct strike strike = {.crash = fixture_id(f),
                            .executor = "ftp",
                            .version = "1.2",
                            .function = "start",
                            .job_count = count,
                            .jobs = serials};
    (void)snprintf(strike.node, sizeof strike.node, "%s", node);
    return strike;
}

static struct apply_result apply(struct fixture *f, const struct strike *strike)
{
    struct buffer command = command_buffer();
    strike_encode(strike, &command);
    return fixture_apply(f, &command);
}

static void strike_once(struct fixture *f, uint64_t serial, const char *node)
{
    struct strike strike = strike_on(f, node, &serial, 1);
    f->now_ms += 1000;
    assert_int_equal(apply(f, &strike).status, STATUS_OK);
}

static struct apply_result release(struct fixture *f, const char *executor)
{
    struct buffer command = command_buffer();
    release_encode(executor, &command);
    return fixture_apply(f, &command);
}

static bool find_strikes(struct fixture *f, const struct row_key *key, struct strike_row *ret)
{
    struct state_view view;
    struct error err;
    OK(state_view_begin(f->state, &view, &failure));
    enum status status = state_get_strikes(&view, key, ret, &err);
    state_view_end(&view);
    ret->executor = ret->version = ret->function = ret->nodes = (struct bytes){NULL, 0}; /* borrowed */
    return status == STATUS_OK;
}

static bool job_is_quarantined(struct fixture *f, const struct id *id)
{
    struct state_view view;
    struct job_row row;
    OK(state_view_begin(f->state, &view, &failure));
    OK(state_get_job(&view, id, &row, &failure));
    state_view_end(&view);
    const struct row_key *key = KEY(&job_strikes_table, row.serial);
    struct strike_row strikes;
    bool is_quarantined = row.disabled_reason == DISABLED_QUARANTINED;
    assert_int_equal(is_quarantined, find_strikes(f, key, &strikes) && strike_row_quarantines(&strikes));
    assert_false(is_quarantined && row.enabled);
    return is_quarantined;
}

static bool plugin_is_quarantined(struct fixture *f, const char *version)
{
    const struct row_key *key = KEY(&plugin_strikes_table, "ftp", version);
    struct strike_row row;
    return find_strikes(f, key, &row) && strike_row_quarantines(&row);
}

/* --- jobs --- */

static void two_strikes(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("a");
    struct id id;
    uint64_t serial = create_job(f, &spec, &id);
    struct strike strike = strike_on(f, "n1", &serial, 1);
    assert_int_equal(apply(f, &strike).status, STATUS_OK);
    assert_int_equal(apply(f, &strike).status, STATUS_STALE); /* the same crash, told twice */
    assert_false(job_is_quarantined(f, &id));
    strike_once(f, serial, "n2");
    assert_true(job_is_quarantined(f, &id));
    strike = strike_on(f, "n3", &serial, 1);
    assert_int_equal(apply(f, &strike).status, STATUS_STALE); /* it is quarantined */
    assert_int_equal(enable_job(f, &id, true, NULL).status, STATUS_OK);
    assert_false(job_is_quarantined(f, &id));
    assert_int_equal(count_rows(f, STATE_STRIKES), 0);
    strike_once(f, serial, "n1"); /* the count has begun anew */
    assert_false(job_is_quarantined(f, &id));
    assert_int_equal(delete_job(f, &id, false, NULL).status, STATUS_OK);
    assert_int_equal(count_rows(f, STATE_STRIKES), 0);
    strike = strike_on(f, "n1", &serial, 1);
    assert_int_equal(apply(f, &strike).status, STATUS_NOT_FOUND);
}

static void old_strikes_do_not_count(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("a");
    struct id id;
    uint64_t serial = create_job(f, &spec, &id);
    strike_once(f, serial, "n1");
    f->now_ms += window_ms - 1000; /* strike_once adds the rest */
    strike_once(f, serial, "n1");
    assert_false(job_is_quarantined(f, &id));
    f->now_ms += window_ms - 1001;
    strike_once(f, serial, "n1");
    assert_true(job_is_quarantined(f, &id));
}

static void an_edit_keeps_the_quarantine(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("a");
    struct id id;
    uint64_t serial = create_job(f, &spec, &id);
    strike_once(f, serial, "n1");
    strike_once(f, serial, "n1");
    spec.enabled = false;
    assert_int_equal(put_job(f, &spec, &id, 1, false, NULL).status, STATUS_OK);
    assert_true(job_is_quarantined(f, &id));
    spec.enabled = true;
    assert_int_equal(put_job(f, &spec, &id, 2, false, NULL).status, STATUS_OK);
    assert_false(job_is_quarantined(f, &id));
    assert_int_equal(count_rows(f, STATE_STRIKES), 0);
}

static void several_suspects(void **state)
{
    struct fixture *f = *state;
    struct job_spec first = spec_named("a"), second = spec_named("b");
    struct id guilty, healthy;
    const uint64_t serials[] = {create_job(f, &first, &guilty), create_job(f, &second, &healthy)};

    strike_once(f, serials[0], "n1");
    for (int i = 0; i < JOB_STRIKES_MAX; i++) {
        const struct strike strike = strike_on(f, "n1", serials, 2);
        assert_int_equal(apply(f, &strike).status, STATUS_OK);
    }
    struct strike_row row;
    assert_true(find_strikes(f, KEY(&job_strikes_table, serials[1]), &row));
    assert_int_equal(row.crashes.size, 0);
    assert_false(job_is_quarantined(f, &guilty) || job_is_quarantined(f, &healthy));

    strike_once(f, serials[0], "n2"); /* its first strike still counts */
    strike_once(f, serials[1], "n2");
    assert_true(job_is_quarantined(f, &guilty));
    assert_false(job_is_quarantined(f, &healthy));
}

/* --- runs of a quarantined job --- */

static void runs_stop(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("a");
    struct placement_node one = node_up(f, "n1", 1), two = node_up(f, "n2", 2);
    struct id id, crashed, running, assigned, waiting, retried, later;
    spec.concurrency = CONCURRENCY_ALLOW;
    spec.max_concurrent = 100;
    uint64_t serial = create_job(f, &spec, &id);
    assert_int_equal(trigger(f, &id, false, &one, &crashed).status, STATUS_OK);
    assert_int_equal(trigger(f, &id, false, &two, &running).status, STATUS_OK);
    struct run_report started = report_of(f, &running, REPORT_STARTED);
    assert_int_equal(report(f, &started).status, STATUS_OK);
    assert_int_equal(trigger(f, &id, false, &two, &assigned).status, STATUS_OK);
    assert_int_equal(trigger(f, &id, false, NULL, &waiting).status, STATUS_OK);
    assert_int_equal(trigger(f, &id, false, &two, &retried).status, STATUS_OK);
    assert_int_equal(finish(f, &retried, RUN_FAILED).status, STATUS_OK);
    strike_once(f, serial, "n1");
    strike_once(f, serial, "n1");
    assert_true(job_is_quarantined(f, &id));
    assert_int_equal(need_open_run(f, &crashed).cancel, REASON_NONE);
    assert_int_equal(need_open_run(f, &running).cancel, REASON_NONE);
    assert_int_equal(need_open_run(f, &assigned).cancel, REASON_QUARANTINED);
    assert_ended(f, &waiting, RUN_SKIPPED, "quarantined");
    assert_ended(f, &retried, RUN_LOST, "quarantined");
    assert_int_equal(close_run(f, &crashed, REASON_NODE_RESTART).status, STATUS_OK); /* no other node gets it */
    assert_ended(f, &crashed, RUN_LOST, "node_restart");
    assert_int_equal(finish(f, &running, RUN_FAILED).status, STATUS_OK); /* it is not tried again */
    assert_ended(f, &running, RUN_FAILED, "");
    assert_int_equal(trigger(f, &id, true, &two, &later).status, STATUS_OK);
    assert_ended(f, &later, RUN_SKIPPED, "quarantined");
}

static void a_run_given_back_ends(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("a");
    struct placement_node one = node_up(f, "n1", 1);
    struct id id, run;
    uint64_t serial = create_job(f, &spec, &id);
    assert_int_equal(trigger(f, &id, false, &one, &run).status, STATUS_OK);
    strike_once(f, serial, "n1");
    strike_once(f, serial, "n1");
    struct run_report released = report_of(f, &run, REPORT_RELEASED);
    released.reason = REASON_EXECUTOR_FAILED;
    assert_int_equal(report(f, &released).status, STATUS_OK);
    assert_ended(f, &run, RUN_CANCELLED, "quarantined");
}

/* --- nodes that cannot tell, because they are still down --- */

static struct id run_on(struct fixture *f, const struct id *job, const struct placement_node *node)
{
    struct id run;
    assert_int_equal(trigger(f, job, false, node, &run).status, STATUS_OK);
    return run;
}

static void strike_that_ends(struct fixture *f, uint64_t serial, const char *node)
{
    struct strike strike = strike_on(f, node, &serial, 1);
    strike.ends_node = true;
    f->now_ms += 1000;
    assert_int_equal(apply(f, &strike).status, STATUS_OK);
}

static void a_loss_after_a_crash(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("a");
    struct placement_node one = node_up(f, "n1", 1), two = node_up(f, "n2", 2);
    struct id id;
    uint64_t serial = create_job(f, &spec, &id);
    struct id run = run_on(f, &id, &one);
    strike_that_ends(f, serial, "n1");
    assert_int_equal(close_run(f, &run, REASON_NODE_LOSS).status, STATUS_OK); /* the same crash */
    assert_false(job_is_quarantined(f, &id));
    assert_int_equal(assign(f, &run, 1, &two).status, STATUS_OK);
    assert_int_equal(close_run(f, &run, REASON_NODE_LOSS).status, STATUS_OK);
    assert_true(job_is_quarantined(f, &id));
    assert_ended(f, &run, RUN_LOST, "node_loss");
}

static void a_crash_after_a_loss(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("a");
    struct placement_node one = node_up(f, "n1", 1), two = node_up(f, "n2", 2);
    struct id id, other;
    uint64_t serial = create_job(f, &spec, &id);
    struct id run = run_on(f, &id, &one);
    f->now_ms += 1000;
    assert_int_equal(close_run(f, &run, REASON_NODE_LOSS).status, STATUS_OK);
    assert_int_equal(assign(f, &run, 1, &two).status, STATUS_OK);
    strike_that_ends(f, serial, "n2");
    assert_true(job_is_quarantined(f, &id)); /* the first node is still down */

    snprintf(spec.name, sizeof spec.name, "b");
    serial = create_job(f, &spec, &other);
    run = run_on(f, &other, &one);
    f->now_ms += 1000;
    assert_int_equal(close_run(f, &run, REASON_NODE_LOSS).status, STATUS_OK);
    f->now_ms += 1000;
    (void)node_up(f, "n1", 3); /* it has come back without a crash to tell */
    assert_int_equal(assign(f, &run, 1, &two).status, STATUS_OK);
    strike_that_ends(f, serial, "n2");
    assert_false(job_is_quarantined(f, &other));
}

/* --- plugins --- */

static void three_jobs(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("a");
    struct id ids[4];
    uint64_t serials[4];
    for (int i = 0; i < 4; i++) {
        (void)snprintf(spec.name, sizeof spec.name, "job %d", i);
        serials[i] = create_job(f, &spec, &ids[i]);
    }
    for (int i = 0; i < 2; i++) {
        strike_once(f, serials[i], "n1");
        strike_once(f, serials[i], "n1");
    }
    assert_int_equal(enable_job(f, &ids[0], true, NULL).status, STATUS_OK); /* does not count any more */
    strike_once(f, serials[2], "n1");
    strike_once(f, serials[2], "n1");
    assert_false(plugin_is_quarantined(f, "1.2"));
    assert_int_equal(release(f, "ftp").status, STATUS_NOT_FOUND);
    struct strike both = strike_on(f, "n1", serials, 4);
    both.ends_node = true; /* otherwise a crash with several suspects is no strike */
    assert_int_equal(apply(f, &both).status, STATUS_OK);
    assert_int_equal(count_changes(f, CHANGE_PLUGIN), 0);
    strike_once(f, serials[3], "n2");
    assert_int_equal(count_changes(f, CHANGE_PLUGIN), 1);
    assert_true(plugin_is_quarantined(f, "1.2"));
    assert_false(plugin_is_quarantined(f, "1.3"));
    assert_int_equal(enable_job(f, &ids[3], true, NULL).status, STATUS_OK);
    assert_true(plugin_is_quarantined(f, "1.2")); /* until somebody releases it */
    assert_int_equal(release(f, "ft").status, STATUS_NOT_FOUND);
    assert_int_equal(release(f, "ftp").status, STATUS_OK);
    assert_int_equal(count_changes(f, CHANGE_PLUGIN), 1);
    assert_false(plugin_is_quarantined(f, "1.2"));
    assert_true(job_is_quarantined(f, &ids[1]));
    assert_int_equal(release(f, "ftp").status, STATUS_NOT_FOUND);
    assert_int_equal(enable_job(f, &ids[1], true, NULL).status, STATUS_OK); /* its plugin was released before */
}

/* --- encoding --- */

static void damaged_commands(void **state)
{
    const uint64_t serials[] = {1, 2};
    struct fixture *f = *state;
    struct strike strike = strike_on(f, "n1", serials, 2);
    struct buffer command = command_buffer();
    strike_encode(&strike, &command);
    struct reader whole = command_body(buffer_bytes(&command));
    size_t size = (size_t)(whole.end - whole.at) - 4; /* without the size of the fields */
    for (size_t cut = 0; cut <= size; cut++) {
        struct reader r = reader_of(whole.at, cut);
        struct strike got = take_strike(&r);
        for (uint32_t i = 0; i < got.job_count && !r.failed; i++)
            (void)take_u64(&r);
        assert_int_equal(reader_done(&r), cut == size);
    }
    buffer_deinit(&command);
}

static void keys(void **state)
{
    const struct row_key *key = KEY(&plugin_strikes_table, "ftp", "1.2");
    struct row_key read;
    (void)state;
    assert_true(key_parse(&plugin_strikes_table, key_bytes(key), &read));
    assert_string_equal(key_text(&read, 0), "ftp");
    assert_string_equal(key_text(&read, 1), "1.2");
    assert_true(key_parse(&plugin_strikes_table, (struct bytes){key->bytes, key->size - 3}, &read));
    assert_string_equal(key_text(&read, 1), "");
    assert_false(key_parse(&plugin_strikes_table, (struct bytes){key->bytes, key->size - 4}, &read));
    assert_false(key_parse(&plugin_strikes_table, key_bytes(KEY(&job_strikes_table, 7)), &read));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)
    const struct CMUnitTest tests[] = {
        TEST(two_strikes),
        TEST(old_strikes_do_not_count),
        TEST(an_edit_keeps_the_quarantine),
        TEST(several_suspects),
        TEST(runs_stop),
        TEST(a_run_given_back_ends),
        TEST(a_loss_after_a_crash),
        TEST(a_crash_after_a_loss),
        TEST(three_jobs),
        TEST(damaged_commands),
        cmocka_unit_test(keys),
    };
    return RUN_ON_BACKENDS("strikes", tests);
}
