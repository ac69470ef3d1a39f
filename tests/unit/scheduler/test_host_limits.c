/* Limits of hosts and rollouts, and what old rounds keep. */
#include <stdio.h>
#include <stdlib.h>

#include "host_cases.h"
#include "lib/base/codec.h"
#include "state/hosts/match.h"
#include "state/policy/old_rules.h"
#include "state/tables.h"

/* CHRONOS_TEST_HOSTS sets the number of hosts, at least 601. */
static void old_rounds_shrink_and_expire(void **state)
{
    const uint32_t hosts = getenv("CHRONOS_TEST_HOSTS") != NULL ? (uint32_t)atoi(getenv("CHRONOS_TEST_HOSTS")) : 1100;
    struct world *w = world_new("lmdb", NULL, hosts);
    (void)state;
    world_add_hosts(w, hosts);
    const uint64_t job = world_create(w, host_job("a", "*", true));
    const struct id run = world_trigger(w, job, NULL);
    end_on(w, 600, RUN_FAILED);
    for (int i = 0; i < ROLLOUT_ROUNDS_KEPT; i++) {
        world_finish_all(w, RUN_SUCCESS);
        (void)world_trigger(w, job, NULL);
    }
    world_finish_all(w, RUN_SUCCESS);
    assert_int_equal(count_rows(w->f, STATE_HOST_RUNS), ROLLOUT_ROUNDS_KEPT * hosts + 1);
    assert_true(host_run_of(w, &run, hosts).is_packed && host_run_of(w, &run, 601).group == 2);
    assert_string_equal(host_run_of(w, &run, 600).name, "web-600");
    world_check(w);
    print_message("%u entries; %llu bytes of rows\n", (unsigned)w->entries, (unsigned long long)w->row_bytes);
    world_pass(w, INT64_C(74) * HOUR);
    assert_int_equal(count_rows(w->f, STATE_HOST_RUNS) + count_rows(w->f, STATE_ROLLOUTS), 0);
    assert_int_equal(count_rows(w->f, STATE_FLEET), 3 * hosts + 2); /* with the census and the job */
    world_free(w);
}

static uint64_t history_bytes(struct world *w)
{
    struct state_view view;
    OK(state_view_begin(w->f->state, &view, &failure));
    const uint64_t bytes = state_executions_bytes(&view);
    state_view_end(&view);
    return bytes;
}

static void rounds_count_for_the_size_of_the_history(void **state)
{
    struct world *w = *state;
    char output[2048] = "";
    memset(output, '#', sizeof output - 1);
    const uint64_t job = world_create(w, host_job("a", "*", true));
    for (int i = 0; i <= ROLLOUT_ROUNDS_KEPT; i++) {
        (void)world_trigger(w, job, NULL);
        assert_int_equal(world_report(w, 0, 6, REPORT_FINISHED, RUN_FAILED, output), STATUS_OK);
    }
    world_pass(w, 0);
    assert_true(history_bytes(w) >= (ROLLOUT_ROUNDS_KEPT + 1) * 6 * (sizeof output + 256));
    world_check(w);
    world_pass(w, INT64_C(74) * HOUR);
    assert_int_equal(history_bytes(w), 0);
}

static struct bytes repeated(const char *text, size_t count)
{
    static char texts[4096];
    for (size_t i = 0; i < count; i++)
        memcpy(texts + i * (strlen(text) + 1), text, strlen(text) + 1);
    return (struct bytes){texts, count * (strlen(text) + 1)};
}

static void sizes_have_limits(void **state)
{
    struct world *w = *state;
    struct state_view view;
    struct host_row host;
    for (size_t more = 0; more < 2; more++) {
        struct buffer addresses = command_buffer(), facts = command_buffer();
        char name[HOST_NAME_BYTES_MAX + 2] = "";
        memset(name, 'a', HOST_NAME_BYTES_MAX + more);
        assert_int_equal(host_name_is_valid(name), !more);
        const struct host_edit edit = {
            .host = 1, .changes = HOST_SETS_TAGS, .tags = repeated("a=b", HOST_TAGS_MAX + more)};
        assert_int_equal(world_edit_host(w, edit), more ? STATUS_TOO_LARGE : STATUS_OK);
        assert_int_equal(
            add_token(
                w, (struct host_token){.name = "a", .digest = "a", .names = repeated("a", HOST_PATTERNS_MAX + more)}),
            more ? STATUS_TOO_LARGE : STATUS_OK);
        node_addresses_encode("n1", repeated("", HOST_ADDRESSES_MAX + more), &addresses);
        assert_int_equal(world_apply(w, &addresses).status, more ? STATUS_INVALID : STATUS_OK);
        host_presence_encode(
            &(struct host_presence){
                .kind = PRESENCE_FACTS, .host = 1, .link = 1, .facts.users = repeated("", HOST_FACT_LIST_MAX + more)},
            1, &facts);
        assert_int_equal(world_apply(w, &facts).status, STATUS_OK);
        OK(state_view_begin(w->f->state, &view, &failure));
        OK(state_get_host(&view, 1, &host, &failure));
        assert_int_equal(host.facts.users.size, more ? 0 : HOST_FACT_LIST_MAX);
        state_view_end(&view);
    }
}

/* Returns whether the host has this link afterwards. */
static bool links_with_boot(struct world *w, uint32_t boot)
{
    struct host_presence up = presence_of(w, 1, PRESENCE_UP);
    struct buffer command = command_buffer();
    store_le32((uint8_t *)&up.incarnation, boot);
    up.link = boot;
    host_presence_encode(&up, 1, &command);
    (void)world_apply(w, &command);

    struct state_view view;
    struct host_row host;
    OK(state_view_begin(w->f->state, &view, &failure));
    OK(state_get_host(&view, 1, &host, &failure));
    state_view_end(&view);
    return host.link == boot;
}

static void the_newest_clones_get_no_link(void **state)
{
    enum { OLDEST = 100, NEWEST = OLDEST + HOST_CLONE_BOOTS_MAX };
    struct world *w = *state;
    world_add_hosts(w, 1);
    for (uint32_t number = 2 * OLDEST; number <= 2 * NEWEST + 1; number++) { /* a repeat takes no second place */
        uint8_t boot[INCARNATION_BOOT_SIZE] = {0};
        struct host_presence facts = presence_of(w, 1, PRESENCE_FACTS);
        struct buffer command = command_buffer();
        store_le32(boot, number / 2);
        facts.clone_boot = (struct bytes){boot, sizeof boot};
        host_presence_encode(&facts, 1, &command);
        assert_int_equal(world_apply(w, &command).status, STATUS_OK);
    }

    for (uint32_t boot = NEWEST + 1; boot >= OLDEST; boot--)
        assert_int_equal(links_with_boot(w, boot), boot == OLDEST || boot > NEWEST);
}

static void an_ended_token_makes_space(void **state)
{
    struct world *w = *state;
    struct host_token token = {.expires_ms = w->f->now_ms + HOUR};
    for (int i = 1; i <= HOST_TOKENS_MAX + 1; i++) {
        (void)snprintf(token.name, sizeof token.name, "t%d", i);
        store_le32(token.digest, (uint32_t)i);
        assert_int_equal(add_token(w, token), i <= HOST_TOKENS_MAX ? STATUS_OK : STATUS_TOO_MANY);
    }
    world_pass(w, HOUR);
    assert_int_equal(add_token(w, token), STATUS_OK);
}

static void waits_have_limits(void **state)
{
    struct world *w = *state;
    struct job_spec spec = host_job("a", "web-1", false);
    spec.timeout_ms = 0;
    spec.rules.wait_for_absent_ms = ROLLOUT_WAIT_FOR_ABSENT_MS;
    const uint64_t job = world_create(w, spec);
    const struct id run = world_trigger(w, job, NULL);
    set_presence(w, 1, PRESENCE_LOST);
    world_pass(w, (int64_t)HOST_UNKNOWN_HOURS * HOUR - 1);
    assert_int_equal(host_run_of(w, &run, 1).phase, HOST_UNKNOWN);
    const struct id next = world_trigger(w, job, NULL);
    assert_int_equal(host_run_of(w, &run, 1).outcome, RUN_LOST);
    world_pass(w, ROLLOUT_WAIT_FOR_ABSENT_MS - 1);
    assert_member(w, &next, "status", "pending");
    world_pass(w, 1);
    assert_ended(w->f, &next, RUN_SKIPPED, "host_absent");
}

static void report_all(struct world *w, enum run_status outcome, const char *output)
{
    while (w->sent_count > 0) {
        const uint32_t count = w->sent_count < HOST_BATCH_MAX ? w->sent_count : HOST_BATCH_MAX;
        assert_int_equal(world_report(w, w->sent_count - count, count, REPORT_FINISHED, outcome, output), STATUS_OK);
    }
}

static void the_search_for_a_host_has_a_limit(void **state)
{
    struct world *w = *state;
    world_add_hosts(w, HOSTS_COMPARED_MAX + 1 - w->host_count);
    (void)world_trigger(w, world_create(w, host_job("all", "*", true)), NULL);
    end_on(w, HOSTS_COMPARED_MAX + 1, RUN_SUCCESS);
    const struct id run = world_trigger(w, world_create(w, host_job("a", "*", false)), NULL);
    assert_int_equal(rollout_of(w, &run).host, 1);
    const struct id next = world_trigger(w, world_create(w, host_job("b", "*", false)), NULL);
    assert_int_equal(rollout_of(w, &next).host, HOSTS_COMPARED_MAX + 1);
}

enum { MANY_HOSTS = 20000 };

static void outputs_have_limits(struct world *w)
{
    struct job_spec spec = host_job("a", "*", true);
    struct state_view view;
    struct output_group group;
    char output[2 * ROLLOUT_OUTPUT_END_MAX + 1] = "";
    memset(output, '#', sizeof output - 1);
    spec.retry.max_attempts = 2;
    const uint64_t job = world_create(w, spec);
    const struct id run = world_trigger(w, job, NULL);
    for (int attempt = 0; attempt < 2; attempt++) {
        report_all(w, RUN_FAILED, output);
        world_pass(w, SECOND);
    }
    const uint32_t whole = ROLLOUT_OUTPUT_BYTES_MAX / (sizeof output - 1);
    assert_int_equal(rollout_of(w, &run).groups, 2 * MANY_HOSTS);
    OK(state_view_begin(w->f->state, &view, &failure));
    for (uint32_t more = 0; more < 2; more++) {
        OK(state_get_output_group(&view, &run, whole + more, &group, &failure));
        assert_int_equal(group.head.size + group.tail.size, more ? ROLLOUT_OUTPUT_END_MAX : sizeof output - 1);
    }
    state_view_end(&view);
    for (int i = 0; i < ROLLOUT_ROUNDS_KEPT; i++)
        (void)world_trigger(w, job, &(struct id){{1}}); /* on no host */
    const struct rollout_row row = rollout_of(w, &run);
    assert_int_equal(count_rows(w->f, STATE_HOST_RUNS), MANY_HOSTS);
    assert_in_range(row.kept_bytes, ROLLOUT_OUTPUT_BYTES_KEPT - 1024, ROLLOUT_OUTPUT_BYTES_KEPT);
    assert_int_equal(host_run_of(w, &run, MANY_HOSTS).outcome, RUN_FAILED);
}

static void a_small_round_has_short_steps(void **state)
{
    struct world *w = *state;
    world_add_hosts(w, 400 - w->host_count);
    const uint64_t job = world_create(w, host_job("a", "*", true));
    const uint32_t before = w->entries;
    (void)world_trigger(w, job, NULL);
    assert_int_equal(w->sent_count, 400);
    assert_int_equal(w->entries - before, 6); /* steps of HOST_BATCH_MAX would need three entries */
}

static void hosts_have_a_limit(void **state)
{
    struct world *w = *state;
    struct buffer row = command_buffer();
    row_encode(&host_census_table, &((struct host_census){.hosts = HOSTS_MAX - 1, .newest = HOSTS_MAX - 1}), &row);
    put_raw(w->f, "fleet", "\1", 1, row.data, row.size);
    buffer_deinit(&row);
    w->is_too_large_to_check = true; /* the count is made up */
    assert_int_equal(join(w, join_of(HOSTS_MAX, NULL)), JOIN_DONE);
    assert_int_equal(join(w, join_of(HOSTS_MAX + 1, NULL)), JOIN_TOO_MANY);
}

static void groups_of_outputs_have_a_limit(void **state)
{
    struct world *w = *state;
    struct buffer bytes = command_buffer();
    const struct id run = world_trigger(w, world_create(w, host_job("a", "*", true)), NULL);
    const struct row_key *key = KEY(&rollouts_table, &run);
    struct rollout_row row = rollout_of(w, &run);
    row.groups = ROLLOUT_GROUPS_MAX - 1;
    row_encode(&rollouts_table, &row, &bytes);
    put_raw(w->f, "rollouts", key->bytes, key->size, bytes.data, bytes.size);
    buffer_deinit(&bytes);
    w->is_too_large_to_check = true; /* the count is made up */
    report_all(w, RUN_SUCCESS, "#");
    assert_int_equal(rollout_of(w, &run).groups, ROLLOUT_GROUPS_MAX);
}

static void a_large_fleet(void **state)
{
    struct world *w = world_new("lmdb", NULL, MANY_HOSTS);
    struct job_spec spec = host_job("b", "*", true);
    struct id run;
    (void)state;
    world_add_hosts(w, MANY_HOSTS);
    outputs_have_limits(w);
    spec.rules.spread_ms = INT64_C(1000000) * HOUR;
    const uint64_t job = world_create(w, spec);
    for (int i = 0; i <= JOB_HOST_RUNS_MAX / MANY_HOSTS; i++)
        run = world_trigger(w, job, NULL);
    assert_int_equal(census_of(w).open_runs, JOB_HOST_RUNS_MAX);
    assert_int_equal(rollout_of(w, &run).stage, ROLLOUT_SELECTING);
    w->is_too_large_to_check = true;
    world_free(w);
}

static void old_rounds_keep_few_outputs(void **state)
{
    struct world *w = *state;
    world_add_hosts(w, ROLLOUT_GROUPS_KEPT + 1 - w->host_count);
    const uint64_t job = world_create(w, host_job("a", "*", true));
    const struct id run = world_trigger(w, job, NULL);
    for (int i = 0; i <= ROLLOUT_ROUNDS_KEPT; i++) {
        report_all(w, RUN_SUCCESS, "#");
        (void)world_trigger(w, job, NULL);
    }
    assert_int_equal(host_run_of(w, &run, ROLLOUT_GROUPS_KEPT).group, ROLLOUT_GROUPS_KEPT);
    assert_int_equal(host_run_of(w, &run, ROLLOUT_GROUPS_KEPT + 1).group, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(old_rounds_shrink_and_expire),
        CASE(rounds_count_for_the_size_of_the_history),
        CASE(sizes_have_limits),
        CASE(the_newest_clones_get_no_link),
        CASE(an_ended_token_makes_space),
        CASE(waits_have_limits),
        CASE(the_search_for_a_host_has_a_limit),
        CASE(a_small_round_has_short_steps),
        CASE(hosts_have_a_limit),
        CASE(groups_of_outputs_have_a_limit),
        cmocka_unit_test(a_large_fleet),
        CASE(old_rounds_keep_few_outputs),
    };
    return cmocka_run_group_tests_name("host limits", tests, NULL, NULL);
}
