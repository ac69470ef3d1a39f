/* Jobs that pauses and notifiers choose, and what the state does for notifiers alone. */
#include <stdio.h>
#include <string.h>

#include "../fixture.h"
#include "state/rows/members.h"
#include "state/tables.h"

static uint64_t create_with(struct fixture *f, const char *name, const char *document)
{
    struct job_put put = {.id = fixture_id(f), .spec = spec_named(name), .document = {document, strlen(document)}};
    struct buffer command = command_buffer();
    struct state_view view;
    struct job_row row;
    put.spec.schedule_count = 0;
    job_put_encode(&put, &command);
    assert_int_equal(fixture_apply(f, &command).status, STATUS_OK);
    OK(state_view_begin(f->state, &view, &failure));
    OK(state_get_job(&view, &put.id, &row, &failure));
    state_view_end(&view);
    return row.serial;
}

/* `names` and `tags`: separated by blanks. */
static bool selects(struct fixture *f, uint64_t serial, const char *names, const char *tags)
{
    struct state_view view;
    struct buffer lists[2];
    const char *texts[] = {names, tags};
    for (int i = 0; i < 2; i++) {
        char copy[128], *rest = copy, *word;
        buffer_init(&lists[i], 1024);
        strcpy(copy, texts[i]);
        while ((word = strsep(&rest, " ")) != NULL)
            if (word[0] != '\0')
                texts_add(&lists[i], word);
    }
    OK(state_view_begin(f->state, &view, &failure));
    bool is_selected = state_selects_job(&view, serial, buffer_bytes(&lists[0]), buffer_bytes(&lists[1]));
    state_view_end(&view);
    buffer_deinit(&lists[0]);
    buffer_deinit(&lists[1]);
    return is_selected;
}

static void names_and_tags_choose_jobs(void **state)
{
    struct fixture *f = *state;
    uint64_t a = create_with(f, "a",
                             "{\"name\":\"a\",\"config\":{\"env\":{\"team\":\"x\"}},"
                             "\"tags\":{\"team\":\"back\",\"note\":\"say \\\"hi\\\"=1\"}}");
    uint64_t b = create_with(f, "b", "{\"name\":\"b\",\"tags\":{}}");
    assert_true(selects(f, a, "", ""));
    assert_true(selects(f, a, "x a", ""));
    assert_false(selects(f, a, "x ab", ""));
    assert_true(selects(f, a, "", "team=back"));
    assert_false(selects(f, a, "", "team=x")); /* it stands elsewhere in the document */
    assert_false(selects(f, a, "", "team=bac"));
    assert_false(selects(f, a, "", "team=back kind=x"));
    assert_false(selects(f, a, "b", "team=back"));
    assert_false(selects(f, b, "", "team=back"));
    assert_false(selects(f, 999, "", "")); /* there is no such job */
}

static void a_value_may_need_escapes(void **state)
{
    static const char tag[] = "note=say \"hi\"=1";
    struct fixture *f = *state;
    struct state_view view;
    uint64_t a = create_with(f, "a", "{\"name\":\"a\",\"tags\":{\"note\":\"say \\\"hi\\\"=1\"}}");
    OK(state_view_begin(f->state, &view, &failure));
    assert_true(state_selects_job(&view, a, (struct bytes){NULL, 0}, (struct bytes){tag, sizeof tag}));
    state_view_end(&view);
}

static void a_notifier_in_use_stays(void **state)
{
    static const char names[] = "ops";
    struct fixture *f = *state;
    struct job_spec notifier = spec_named(NOTIFIER_PREFIX "ops"), job = spec_named("a");
    struct id notifier_id, job_id;
    notifier.rules.tells = 1 << EVENT_FAILED;
    (void)create_job(f, &notifier, &notifier_id);
    job.rules.notify = (struct bytes){names, sizeof names};
    (void)create_job(f, &job, &job_id);
    assert_int_equal(delete_job(f, &notifier_id, false, NULL).status, STATUS_CONFLICT);
    assert_int_equal(delete_job(f, &job_id, false, NULL).status, STATUS_OK);
    assert_int_equal(delete_job(f, &notifier_id, false, NULL).status, STATUS_OK);
}

/* A message without events is a test, and has a sample. */
static void a_test_has_a_sample(void **state)
{
    struct fixture *f = *state;
    struct job_spec notifier = spec_named(NOTIFIER_PREFIX "ops");
    struct id id;
    struct buffer command = command_buffer();
    struct state_view view;
    struct open_run run;
    notifier.rules.tells = 1 << EVENT_FAILED;
    (void)create_job(f, &notifier, &id);
    struct trigger_run trigger = {.job = id, .execution = fixture_id(f)};
    trigger_run_encode(&trigger, &command);
    trigger_cause_encode(&(struct trigger_cause){.trigger = TRIGGER_NOTIFICATION}, &command);
    assert_int_equal(fixture_apply(f, &command).status, STATUS_OK);
    OK(state_view_begin(f->state, &view, &failure));
    OK(state_get_open(&view, &trigger.execution, &run, &failure));
    assert_non_null(memmem(run.extras.context.data, run.extras.context.size,
                           "{\"total\":1,\"events\":[{\"event\":\"failed\",\"job\":\"sample\",", 50));
    state_view_end(&view);
}

static void there_are_limits(void **state)
{
    static const struct {
        enum resource_kind kind;
        int most;
    } kinds[] = {{RESOURCE_CALENDAR, CALENDARS_MAX}, {RESOURCE_LOCK, LOCKS_MAX}, {RESOURCE_PAUSE, PAUSES_MAX}};
    struct fixture *f = *state;
    struct id id;
    f->unchecked = true; /* thousands of batches */
    for (size_t i = 0; i < ARRAY_COUNT(kinds); i++)
        for (int number = 0; number <= kinds[i].most; number++) {
            struct buffer command = command_buffer();
            struct resource_put put = {.kind = kinds[i].kind, .document = {"{}", 2}};
            (void)snprintf(put.name, sizeof put.name, "r%d", number);
            resource_put_encode(&put, &command);
            enum status status = fixture_apply(f, &command).status;
            assert_int_equal(status, number < kinds[i].most ? STATUS_OK : STATUS_TOO_MANY);
        }
    for (int number = 0; number <= NOTIFIERS_MAX; number++) {
        struct job_spec spec = spec_named("");
        (void)snprintf(spec.name, sizeof spec.name, NOTIFIER_PREFIX "%d", number);
        spec.rules.tells = 1;
        id = fixture_id(f);
        assert_int_equal(put_job(f, &spec, &id, 0, false, NULL).status,
                         number < NOTIFIERS_MAX ? STATUS_OK : STATUS_TOO_MANY);
    }
    struct job_spec spec = spec_named("a");
    id = fixture_id(f);
    assert_int_equal(put_job(f, &spec, &id, 0, false, NULL).status, STATUS_OK);
    for (int number = 0; number <= BACKFILLS_MAX; number++) {
        struct buffer command = command_buffer();
        struct backfill begin = {
            .step = BACKFILL_BEGIN, .job = id, .id = fixture_id(f), .row = {.parallel = 1, .total = 1}};
        backfill_encode(&begin, &command);
        assert_int_equal(fixture_apply(f, &command).status, number < BACKFILLS_MAX ? STATUS_OK : STATUS_TOO_MANY);
    }
}

/* Each new row counts those that are there, so the test writes most of them past the commands. */
static void fill(struct fixture *f, enum resource_kind kind, int most)
{
    struct resource_put put = {.kind = kind, .document = {"{}", 2}};
    struct store_txn txn;
    struct buffer row;
    uint32_t table = 0;
    f->unchecked = true;
    buffer_init(&row, 1024);
    row_encode(&resources_table, (&(struct resource_row){.version = 1, .document = {"{}", 2}}), &row);
    OK(store_table(f->store, "resources", 0, &table, &failure));
    OK(store_begin(f->store, CHRONOS_TXN_WRITE, &txn, &failure));
    for (int number = 0; number < most - 1; number++) {
        (void)snprintf(put.name, sizeof put.name, "t%d", number);
        const struct row_key *key = KEY(&resources_table, kind, put.name);
        OK(store_put(&txn, table, key_bytes(key), buffer_bytes(&row), 0, &failure));
    }
    OK(store_commit(&txn, &failure));
    for (int number = most - 1; number <= most; number++) {
        struct buffer command = command_buffer();
        (void)snprintf(put.name, sizeof put.name, "t%d", number);
        resource_put_encode(&put, &command);
        assert_int_equal(fixture_apply(f, &command).status, number < most ? STATUS_OK : STATUS_TOO_MANY);
    }
    buffer_deinit(&row);
}

static void there_is_a_limit_for_tokens_and_variables(void **state)
{
    fill(*state, RESOURCE_TOKEN, ISSUED_TOKENS_MAX);
    fill(*state, RESOURCE_VARIABLE, VARIABLES_MAX);
    fill(*state, RESOURCE_SESSION, SESSIONS_MAX);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)
    const struct CMUnitTest tests[] = {
        TEST(names_and_tags_choose_jobs), TEST(a_value_may_need_escapes),
        TEST(a_notifier_in_use_stays),    TEST(a_test_has_a_sample),
        TEST(there_are_limits),           TEST(there_is_a_limit_for_tokens_and_variables),
    };
    return RUN_ON_BACKENDS("selection", tests);
}
