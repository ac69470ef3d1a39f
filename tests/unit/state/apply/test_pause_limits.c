/* No owner uses up the pauses of another one, and a deleted job keeps its name and tags for as long as it has runs. */
#include <stdio.h>
#include <string.h>

#include "../fixture.h"
#include "state/jobs/selection.h"
#include "state/tables.h"

#define OWNER(team) "\"owner\":{\"is_administrator\":false,\"tags\":{\"team\":\"" team "\"}}"
#define ADMINISTRATOR "\"owner\":{\"is_administrator\":true}"
#define ENDED(year) "\"until\":\"" year "-01-01T00:00:00.000Z\","

static enum status put_pause(struct fixture *f, const char *name, const char *document)
{
    struct buffer command = command_buffer();
    struct resource_put put = {.kind = RESOURCE_PAUSE, .document = {document, strlen(document)}};
    (void)snprintf(put.name, sizeof put.name, "%s", name);
    resource_put_encode(&put, &command);
    return fixture_apply(f, &command).status;
}

/* Without commands, which would take seconds. The names are the prefix and a number. */
static void store_pauses(struct fixture *f, const char *prefix, uint32_t count, const char *document)
{
    uint32_t table = 0;
    struct store_txn txn;
    struct buffer row = command_buffer();
    char name[JOB_NAME_TEXT_SIZE];
    row_encode(&resources_table, (&(struct resource_row){.version = 1, .document = {document, strlen(document)}}),
               &row);
    OK(store_table(f->store, "resources", 0, &table, &failure));
    OK(store_begin(f->store, CHRONOS_TXN_WRITE, &txn, &failure));
    for (uint32_t i = 0; i < count; i++) {
        (void)snprintf(name, sizeof name, "%s%u", prefix, i);
        const struct row_key *key = KEY(&resources_table, RESOURCE_PAUSE, name);
        OK(store_put(&txn, table, key_bytes(key), buffer_bytes(&row), 0, &failure));
    }
    OK(store_commit(&txn, &failure));
    buffer_deinit(&row);
}

static bool has_pause(struct fixture *f, const char *name)
{
    struct state_view view;
    struct resource_row row;
    OK(state_view_begin(f->state, &view, &failure));
    const bool is_there = state_get_resource(&view, RESOURCE_PAUSE, name, &row, &failure) == STATUS_OK;
    state_view_end(&view);
    return is_there;
}

static void one_scope_leaves_pauses_to_others(void **state)
{
    struct fixture *f = *state;
    store_pauses(f, "a", PAUSES_MAX - 1, "{" OWNER("a") "}");
    assert_int_equal(put_pause(f, "a-last", "{" OWNER("a") "}"), STATUS_OK);
    assert_int_equal(put_pause(f, "a-more", "{" OWNER("a") "}"), STATUS_TOO_MANY);
    store_pauses(f, "b", PAUSES_ASSURED - 1, "{" OWNER("b") "}");
    assert_int_equal(put_pause(f, "b-last", "{" OWNER("b") "}"), STATUS_OK);
    assert_int_equal(put_pause(f, "b-more", "{" OWNER("b") "}"), STATUS_TOO_MANY);
    store_pauses(f, "c", PAUSES_SHARED_MAX - PAUSES_MAX - PAUSES_ASSURED - 1, "{" OWNER("c") "}");
    assert_int_equal(put_pause(f, "d-last", "{" OWNER("d") "}"), STATUS_OK);
    assert_int_equal(put_pause(f, "d-more", "{" OWNER("d") "}"), STATUS_TOO_MANY);
    assert_int_equal(put_pause(f, "of-a-twin", "{}"), STATUS_OK);
    store_pauses(f, "r", PAUSES_MAX - 1, "{" ADMINISTRATOR "}");
    assert_int_equal(put_pause(f, "r-last", "{" ADMINISTRATOR "}"), STATUS_OK);
    assert_int_equal(put_pause(f, "r-more", "{" ADMINISTRATOR "}"), STATUS_TOO_MANY);
}

static void ended_pauses_make_space(void **state)
{
    struct fixture *f = *state;
    store_pauses(f, "b", 1, "{" ENDED("2020") OWNER("b") "}");
    store_pauses(f, "old", 1, "{" ENDED("2021") OWNER("a") "}");
    store_pauses(f, "a", PAUSES_ENDED_MAX - 3, "{" ENDED("2022") OWNER("a") "}");
    assert_int_equal(put_pause(f, "last", "{" ENDED("2022") OWNER("a") "}"), STATUS_OK);
    assert_int_equal(count_rows(f, STATE_RESOURCES), PAUSES_ENDED_MAX);
    assert_int_equal(put_pause(f, "more", "{" ENDED("2022") OWNER("a") "}"), STATUS_OK);
    assert_int_equal(count_changes(f, CHANGE_RESOURCE), 2);
    assert_true(has_pause(f, "b0") && !has_pause(f, "old0"));
    assert_int_equal(put_pause(f, "root", "{" ADMINISTRATOR "}"), STATUS_OK);
    assert_false(has_pause(f, "b0"));
    assert_int_equal(count_rows(f, STATE_RESOURCES), PAUSES_ENDED_MAX);
}

/* The loop would read each of the rows. */
static void a_rename_is_one_change(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("a");
    struct id id;
    (void)create_job(f, &spec, &id);
    store_pauses(f, "p", 5, "{\"jobs\":[\"a\",\"x\"]}");
    spec = spec_named("b");
    assert_int_equal(put_job(f, &spec, &id, 1, false, NULL).status, STATUS_OK);
    assert_int_equal(count_changes(f, CHANGE_PAUSED_NAME), 1);
    assert_int_equal(count_changes(f, CHANGE_RESOURCE), 0);
}

static bool has_label(struct fixture *f, uint64_t serial)
{
    struct state_view view;
    struct job_label label;
    OK(state_view_begin(f->state, &view, &failure));
    state_get_label(&view, serial, &label);
    state_view_end(&view);
    job_label_deinit(&label);
    return label.name[0] != '\0';
}

static void sweep_ended(struct fixture *f, int64_t before_ms)
{
    struct buffer command = command_buffer();
    sweep_encode(&(struct sweep){.before_ms = before_ms}, &command);
    assert_int_equal(fixture_apply(f, &command).status, STATUS_OK);
}

static void a_label_leaves_with_the_last_run(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("a");
    struct id id, runs[3];
    const struct placement_node node = node_up(f, "n1", 1);
    uint64_t serial = create_job(f, &spec, &id);
    assert_int_equal(delete_job(f, &id, false, NULL).status, STATUS_OK);
    assert_false(has_label(f, serial));
    serial = create_job(f, &spec, &id);
    for (int i = 0; i < 3; i++)
        assert_int_equal(trigger(f, &id, true, &node, &runs[i]).status, STATUS_OK);
    assert_int_equal(delete_job(f, &id, false, NULL).status, STATUS_OK);
    for (int i = 0; i < 3; i++) { /* the first one leaves while others go on */
        const int64_t before_ms = f->now_ms += 1000;
        f->now_ms += 1000;
        assert_int_equal(finish(f, &runs[i], RUN_SUCCESS).status, STATUS_OK);
        sweep_ended(f, i == 2 ? START_MS : before_ms);
        assert_true(has_label(f, serial));
    }
    assert_int_equal(count_rows(f, STATE_EXECUTIONS), 2);
    sweep_ended(f, f->now_ms - 1000);
    assert_true(has_label(f, serial));
    sweep_ended(f, f->now_ms + 1000);
    assert_int_equal(count_rows(f, STATE_EXECUTIONS) + count_rows(f, STATE_RESOURCES), 0);
}

static void members_are_found_at_the_top_only(void **state)
{
    static const char text[] =
        "{\"a\":\"\\\",\\\"tags\\\":1\\\\\",\"c\":{\"tags\":[2,{}]},\"n\":null,\"tags\":{\"x\":\"}\"}}";
    (void)state;
    const struct bytes tags = document_member((struct bytes){text, sizeof text - 1}, "tags");
    assert_int_equal(tags.size, strlen("{\"x\":\"}\"}"));
    assert_memory_equal(tags.data, "{\"x\":\"}\"}", tags.size);
    cJSON *some = NULL;
    struct error err;
    const char *const keys[] = {"tags", "n", "x", "a", NULL};
    assert_int_equal(document_parse_members((struct bytes){text, sizeof text - 1}, keys, &some, &err), STATUS_OK);
    assert_int_equal(cJSON_GetArraySize(some), 2);
    assert_string_equal(some->child->valuestring, "\",\"tags\":1\\");
    assert_string_equal(some->child->next->child->valuestring, "}");
    cJSON_Delete(some);
    for (size_t size = 0; size < sizeof text; size++) { /* also of a damaged document */
        assert_int_equal(document_member((struct bytes){text, size}, "n").size, 0);
        assert_int_equal(document_member((struct bytes){text, size}, "x").size, 0);
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)
    const struct CMUnitTest tests[] = {
        TEST(one_scope_leaves_pauses_to_others),
        TEST(ended_pauses_make_space),
        TEST(a_rename_is_one_change),
        TEST(a_label_leaves_with_the_last_run),
        cmocka_unit_test(members_are_found_at_the_top_only),
    };
    return RUN_ON_BACKENDS("pause limits", tests);
}
