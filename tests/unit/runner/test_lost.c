/* The attempts of an executor whose process has ended. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "exec/attempt/attempts.h"
#include "exec/attempt/secret_forms.h"
#include "lib/plugin/instance.h"

enum { RUNS = 4 };

static struct capture_budget budget = {.limit_bytes = 1 << 20};
static char marks[2]; /* they stand for two dispatchers, which this table only compares */
static struct dispatcher *const ended = (struct dispatcher *)&marks[0], *const other = (struct dispatcher *)&marks[1];

struct place {
    struct attempts attempts;
    struct attempt *runs[RUNS];
};

static int setup(void **state)
{
    struct place *place = calloc(1, sizeof *place);
    struct error err;
    assert_non_null(place);
    attempts_init(&place->attempts, &clock_system, &budget, 1024, 1024, NULL, NULL);
    for (uint8_t i = 0; i < RUNS; i++) {
        const struct open_run run = {.execution.bytes = {i}, .attempt = 1, .job_name = "nightly"};
        assert_int_equal(attempts_add(&place->attempts, &run, &place->runs[i], &err), STATUS_OK);
        place->runs[i]->dispatcher = i < RUNS - 1 ? ended : other;
        if (i != 0) /* the first one still waits */
            attempts_call_begins(&place->attempts, place->runs[i]);
    }
    *state = place;
    return 0;
}

static int teardown(void **state)
{
    struct place *place = *state;
    attempts_deinit(&place->attempts);
    free(place);
    return 0;
}

static bool has_ended(struct place *place, int run)
{
    return attempts_times(&place->attempts, place->runs[run]).completed;
}

/* Ends a process that had the runs from `first` on. */
static uint32_t lose_from(struct place *place, int first, uint64_t culprit, const char *message, struct id **ret)
{
    struct map runs;
    map_init(&runs);
    for (int i = first; i < RUNS; i++)
        assert_int_equal(map_put(&runs, &place->runs[i]->token, sizeof(uint64_t), place->runs[i], NULL), STATUS_OK);

    const struct plugin_end end = {.run_token = culprit, .runs = &runs, .message = message};
    const uint32_t count = attempts_lose(&place->attempts, ended, &end, ret);
    map_deinit(&runs);
    return count;
}

static void test_other_processes_keep_their_runs(void **state)
{
    struct place *place = *state;
    struct id *suspects;
    assert_int_equal(lose_from(place, 2, 0, "it crashed", &suspects), 1);
    assert_int_equal(suspects[0].bytes[0], 2);
    free(suspects);
    assert_false(has_ended(place, 1));
    assert_true(has_ended(place, 2));
}

static void test_all_are_lost(void **state)
{
    struct place *place = *state;
    struct id *suspects;
    assert_int_equal(lose_from(place, 0, 0, "it crashed", &suspects), 2);
    assert_int_equal(suspects[0].bytes[0], 1);
    assert_int_equal(suspects[1].bytes[0], 2);
    free(suspects);
    assert_false(has_ended(place, 0));
    assert_true(has_ended(place, 1) && has_ended(place, 2));
    assert_false(has_ended(place, 3));
    assert_int_equal(place->runs[1]->result.outcome, CHRONOS_OUTCOME_LOST);
    assert_string_equal(place->runs[1]->message, "it crashed");
    assert_int_equal(lose_from(place, 0, 0, "again", &suspects), 0);
    free(suspects);
}

static void test_one_is_suspect(void **state)
{
    struct place *place = *state;
    struct id *suspects;
    assert_int_equal(lose_from(place, 0, place->runs[2]->token, "", &suspects), 1);
    assert_int_equal(suspects[0].bytes[0], 2);
    free(suspects);
    assert_true(has_ended(place, 1) && has_ended(place, 2));
}

/* The process had ended before it got the run: another node may start it. If the run was lost meanwhile, that counts.
 */
static void test_given_back(void **state)
{
    struct place *place = *state;
    struct id *suspects;
    attempts_call_given_back(&place->attempts, place->runs[1]);
    struct attempt_times times = attempts_times(&place->attempts, place->runs[1]);
    assert_true(times.is_given_back && times.start_returned);
    assert_false(times.called || times.completed);
    (void)lose_from(place, 0, 0, "", &suspects);
    free(suspects);
    attempts_call_given_back(&place->attempts, place->runs[2]);
    times = attempts_times(&place->attempts, place->runs[2]);
    assert_true(times.completed && times.called);
    assert_false(times.is_given_back);
}

static void test_names(void **state)
{
    struct place *place = *state;
    char name[JOB_NAME_TEXT_SIZE];
    attempts_name_job(&place->attempts, place->runs[1]->token, name, sizeof name);
    assert_string_equal(name, "nightly");
    attempts_name_job(&place->attempts, 1, name, sizeof name);
    assert_string_equal(name, "");
}

static void test_secrets_of_active_runs(void **state)
{
    struct place *place = *state;
    struct attempt *run = place->runs[1];
    struct text_set secrets = {.count = 0};
    struct id *suspects;
    struct error err;
    char line[32] = "cannot use sesame";
    secret_forms_add(&secrets, (struct bytes){"sesame", 6});
    assert_int_equal(masker_new(&secrets, &run->masker, &err), STATUS_OK);
    attempts_clean(&place->attempts, ended, line, sizeof line);
    assert_string_equal(line, "cannot use ********");

    /* Streams take turns within a secret, and the last bytes are held back when the process ends. */
    static const char *const parts[] = {"1 ses", "2 ", "ame se"};
    for (int i = 0; i < 3; i++)
        assert_int_equal(attempts_output(&place->attempts, ended, run->token, 1 + i % 2, parts[i], strlen(parts[i])),
                         CHRONOS_OK);
    assert_int_equal(lose_from(place, 0, 0, "gone", &suspects), 2);
    struct capture *capture = attempts_close_capture(&place->attempts, run);
    assert_string_equal(capture_kept(capture).data, "1 2 ******** se");
    capture_unref(capture);
    free(suspects);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {cmocka_unit_test_setup_teardown(test_secrets_of_active_runs, setup, teardown),
                                       TEST(test_all_are_lost),
                                       TEST(test_one_is_suspect),
                                       TEST(test_given_back),
                                       TEST(test_names),
                                       TEST(test_other_processes_keep_their_runs)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
