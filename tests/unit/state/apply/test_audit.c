/* The audit log: a row for each change that a client made, in the same entry, with the hash of the row before. */
#include "../fixture.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/codec.h"
#include "state/audit/rows.h"
#include "state/check.h"

#define TEXT(text) ((struct bytes){(text), strlen(text)})

enum { DAY_MS = 24 * 60 * 60 * 1000 };

static struct command_origin origin_of(const char *action)
{
    return (struct command_origin){.principal = "ana",
                                   .address = "10.0.0.7",
                                   .request = "req_1",
                                   .audit = {.action = TEXT(action),
                                             .target = TEXT("{\"type\":\"job\",\"name\":\"a\"}"),
                                             .after = TEXT("{\"enabled\":true}"),
                                             .node = TEXT("n1")}};
}

/* An entry that changes nothing else. */
static struct apply_result note(struct fixture *f, const char *action)
{
    struct buffer command = command_buffer();
    struct command_origin origin = origin_of(action);
    noop_encode(&command);
    command_raise(&command, &origin);
    return fixture_apply(f, &command);
}

struct wanted {
    uint64_t id; /* 0: the newest */
    char json[1024];
};

static bool take_row(void *arg, struct bytes key, struct bytes bytes)
{
    struct wanted *wanted = arg;
    struct audit_row row;
    (void)key;
    OK(audit_row_decode(load_be64(key.data), bytes, &row, &failure));
    assert_true(row.json.size < sizeof wanted->json);
    memcpy(wanted->json, row.json.data, row.json.size);
    wanted->json[row.json.size] = '\0';
    wanted->id = load_be64(key.data);
    return false;
}

/* The newest row, or the oldest. */
static struct wanted row_at(struct fixture *f, bool newest)
{
    struct wanted wanted = {.json = ""};
    struct state_view view;
    OK(state_view_begin(f->state, &view, &failure));
    OK(state_walk_table(&view, STATE_AUDIT, (struct bytes){NULL, 0}, newest, take_row, &wanted, &failure));
    state_view_end(&view);
    return wanted;
}

static void rows_have_this_form(void **state)
{
    struct fixture *f = *state;
    char hash[AUDIT_HASH_TEXT_SIZE], second[1024];
    f->behind_ms = 1000;
    (void)note(f, "job.create");
    struct wanted first = row_at(f, true);
    assert_string_equal(first.json,
                        "{\"id\":1,\"at\":\"2027-01-15T07:59:59.000Z\",\"principal\":\"ana\",\"address\":\"10.0.0.7\","
                        "\"request_id\":\"req_1\",\"node_id\":\"n1\",\"action\":\"job.create\","
                        "\"target\":{\"type\":\"job\",\"name\":\"a\"},\"before\":null,\"after\":{\"enabled\":true},"
                        "\"previous\":null}");
    (void)note(f, "job.delete");
    OK(audit_hash(TEXT(first.json), hash, &failure));
    (void)snprintf(second, sizeof second, "\"previous\":\"%s\"}", hash);
    assert_non_null(strstr(row_at(f, true).json, second));
    assert_true(audit_follows(TEXT(row_at(f, true).json), hash));
    assert_false(audit_follows(TEXT(first.json), hash));
}

/* The log has the document once. */
static void a_new_job_can_be_its_own_text(void **state)
{
    struct fixture *f = *state;
    struct command_origin origin = origin_of("job.create");
    struct job_put put = {.document = TEXT("{\"name\":\"a\"}"), .mark_ms = f->mark_ms};
    origin.audit.after = (struct bytes){NULL, 0};
    for (int i = 0; i < 2; i++) {
        struct buffer command = command_buffer();
        put.id = fixture_id(f);
        put.spec = spec_named(i == 0 ? "a" : "b");
        put.spec.enabled = i == 0;
        job_put_encode(&put, &command);
        command_add_field(&command, COMMAND_FIELD_SHOWN, TEXT(""));
        command_sign(&command, &origin);
        assert_int_equal(fixture_apply(f, &command).status, STATUS_OK);
        assert_non_null(
            strstr(row_at(f, true).json, i == 0 ? "\"before\":null,\"after\":{\"name\":\"a\",\"enabled\":true},"
                                                : "\"after\":{\"name\":\"a\",\"enabled\":false},"));
    }
    (void)note(f, "lock.create");
    assert_non_null(strstr(row_at(f, true).json, "\"after\":{\"enabled\":true},"));
}

static void members_are_found(void **state)
{
    static const char json[] = "{\"id\":1,\"at\":\"t\",\"principal\":null,\"action\":\"a\\\",\\\"b\","
                               "\"target\":{\"name\":\"x}\",\"job_id\":\"j\"},\"before\":{\"action\":\"no\"}}";
    static const struct {
        const char *name, *value;
    } cases[] = {{"at", "\"t\""},
                 {"principal", "null"},
                 {"action", "\"a\\\",\\\"b\""},
                 {"target", "{\"name\":\"x}\",\"job_id\":\"j\"}"},
                 {"nothing", ""}};
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        struct bytes value = audit_member(TEXT(json), cases[i].name);
        assert_int_equal(value.size, strlen(cases[i].value));
        assert_memory_equal(value.data, cases[i].value, value.size);
    }
    assert_int_equal(audit_member(TEXT("{\"id\":1,\"at\":\"t"), "at").size, 0);
}

/* A refused command, a repeated one and one of the cluster itself write none. */
static void only_changes_of_clients_have_rows(void **state)
{
    struct fixture *f = *state;
    struct command_origin origin = origin_of("lock.create");
    const struct resource_put put = {
        .kind = RESOURCE_LOCK, .name = "a", .expected_version = RESOURCE_VERSION_NONE, .document = TEXT("{}")};
    const struct idempotency key = {.principal = "ana", .key = {1}, .request = {2}, .http_status = 201};
    const enum status expected[] = {STATUS_OK, STATUS_OK, STATUS_EXISTS};
    for (int i = 0; i < 3; i++) {
        struct buffer command = command_buffer();
        resource_put_encode(&put, &command);
        if (i < 2)
            command_add_idempotency(&command, &key);
        command_sign(&command, &origin);
        struct apply_result result = fixture_apply(f, &command);
        assert_int_equal(result.status, expected[i]);
        assert_int_equal(result.replayed_status, i == 1 ? 201 : 0);
        assert_int_equal(count_rows(f, STATE_AUDIT), 1);
    }
    struct job_spec spec = spec_named("job");
    (void)create_job(f, &spec, NULL);
    assert_int_equal(count_rows(f, STATE_AUDIT), 1);
}

static void a_change_that_is_too_large_is_left_out(void **state)
{
    static char large[AUDIT_CHANGE_MAX + 2];
    struct fixture *f = *state;
    struct command_origin origin = origin_of("job.update");
    memset(large, ' ', sizeof large - 1);
    large[0] = '{';
    large[sizeof large - 2] = '}';
    for (size_t over = 0; over < 2; over++) {
        struct buffer command = command_buffer();
        origin.audit.before = (struct bytes){large + 1 - over, AUDIT_CHANGE_MAX + over};
        origin.audit.after = origin.audit.before;
        noop_encode(&command);
        command_raise(&command, &origin);
        (void)fixture_apply(f, &command);
        assert_int_equal(count_rows(f, STATE_AUDIT), over + 1);
    }
    assert_non_null(strstr(row_at(f, true).json, "\"before\":null,\"after\":null,"));
}

/* Whether more rows are to leave. */
static bool sweep(struct fixture *f, int64_t before_ms)
{
    struct buffer command = command_buffer();
    sweep_encode(&(struct sweep){.before_ms = 0}, &command);
    sweep_add_audit(&command, before_ms);
    struct apply_result result = fixture_apply(f, &command);
    return !id_is_zero(&result.sweep_next);
}

static void old_rows_leave_in_steps(void **state)
{
    struct fixture *f = *state;
    f->unchecked = true; /* the check after each of so many entries takes long */
    for (int i = 0; i < SWEEP_DELETE_MAX + 3; i++)
        (void)note(f, "job.create");
    int64_t later = f->now_ms += DAY_MS;
    (void)note(f, "job.delete");
    f->unchecked = false;
    assert_false(sweep(f, START_MS));
    assert_int_equal(row_at(f, false).id, 1);
    assert_true(sweep(f, later)); /* the sweep goes on */
    assert_int_equal(row_at(f, false).id, SWEEP_DELETE_MAX + 1);
    assert_false(sweep(f, later));
    assert_int_equal(count_rows(f, STATE_AUDIT), 1);
    struct wanted kept = row_at(f, false);
    assert_null(strstr(kept.json, "\"previous\":null")); /* the hash of a row that has left */
    assert_false(sweep(f, later + 1));
    assert_int_equal(row_at(f, true).id, kept.id); /* the newest one stays, for the next one */
    (void)note(f, "job.create");
    assert_int_equal(row_at(f, true).id, kept.id + 1);
}

/* `end`: as in struct audit_row. */
static void put_row(struct fixture *f, uint64_t id, uint64_t end)
{
    char json[64];
    uint8_t key[AUDIT_KEY_SIZE];
    struct buffer row = command_buffer();
    (void)snprintf(json, sizeof json, "{\"id\":%llu,\"previous\":null}", (unsigned long long)id);
    audit_row_encode(&(struct audit_row){.stamp_ms = f->now_ms, .json = TEXT(json), .end = end}, &row);
    store_be64(key, id);
    put_raw(f, "audit", key, sizeof key, row.data, row.size);
    buffer_deinit(&row);
}

/* The table counts as full because of the numbers of its first and last row. */
static void the_oldest_row_leaves_at_the_limit(void **state)
{
    struct fixture *f = *state;
    f->unchecked = true; /* rows in between are missing */
    put_row(f, 1, 0);
    put_row(f, 2, 0);
    put_row(f, AUDIT_ROWS_MAX - 1, 0);
    (void)note(f, "job.create");
    assert_int_equal(row_at(f, false).id, 1);
    (void)note(f, "job.create");
    assert_int_equal(row_at(f, false).id, 2);
    assert_int_equal(row_at(f, true).id, AUDIT_ROWS_MAX + 1);
}

/* One row says that there are as many bytes before it: a gibibyte would take long to write. */
static void the_oldest_rows_leave_at_the_limit_of_bytes(void **state)
{
    struct fixture *f = *state;
    for (int i = 0; i < 3; i++)
        (void)note(f, "job.create");
    size_t size = strlen(row_at(f, true).json);
    f->unchecked = true;
    put_row(f, 4, AUDIT_BYTES_MAX - size);
    (void)note(f, "job.create");
    assert_int_equal(row_at(f, false).id, 1);
    fixture_reopen(f);
    (void)note(f, "job.create"); /* the first row is shorter, so two leave */
    assert_int_equal(row_at(f, false).id, 3);
    assert_int_equal(row_at(f, true).id, 6);
}

static void keep_problem(void *arg, const char *problem)
{
    (void)snprintf(arg, 256, "%s", problem);
}

static void expect_problem(struct fixture *f, const char *words)
{
    char problem[256] = "";
    struct state_contents contents;
    OK(state_check(f->state, keep_problem, problem, &contents, &failure));
    assert_int_equal(contents.problems, words[0] != '\0');
    assert_non_null(strstr(problem, words));
}

static void a_changed_row_is_found(void **state)
{
    struct fixture *f = *state;
    for (int i = 0; i < 3; i++)
        (void)note(f, "job.create");
    expect_problem(f, "");
    f->unchecked = true;
    put_row(f, 1, 0);
    expect_problem(f, "the row of the audit log before it was changed");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)
    const struct CMUnitTest tests[] = {
        TEST(rows_have_this_form),
        TEST(a_new_job_can_be_its_own_text),
        TEST(members_are_found),
        TEST(only_changes_of_clients_have_rows),
        TEST(a_change_that_is_too_large_is_left_out),
        TEST(old_rows_leave_in_steps),
        TEST(the_oldest_row_leaves_at_the_limit),
        TEST(the_oldest_rows_leave_at_the_limit_of_bytes),
        TEST(a_changed_row_is_found),
    };
    return RUN_ON_BACKENDS("audit", tests);
}
