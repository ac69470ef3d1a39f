/* DEPLOY: the lock of a source, its fence, and the rows that a taken document leaves. */
#include "../fixture.h"

#include "state/sources/record.h"
#include "state/tables.h"

static const struct id nobody;

static enum status begin(struct fixture *f, const struct deployment *deployment, const struct id *replaced)
{
    struct buffer command = command_buffer();
    deploy_begin_encode(deployment, replaced, 10000, &command);
    return fixture_apply(f, &command).status;
}

static enum status apply_within(struct fixture *f, const struct deployment *deployment, struct buffer *command)
{
    deployment_add_field(command, deployment);
    return fixture_apply(f, command).status;
}

static enum status end(struct fixture *f, const struct deployment *deployment)
{
    struct buffer command = command_buffer();
    deploy_end_encode(&(struct deploy_end){.is_complete = true, .revision = "1", .scope = ""}, &command);
    return apply_within(f, deployment, &command);
}

static enum status put_variable(struct fixture *f, const struct deployment *deployment)
{
    static const char document[] = "{\"name\":\"V\",\"value\":\"1\",\"secret\":false,\"tags\":{\"team\":\"web\"}}";
    const struct resource_put put = {
        .kind = RESOURCE_VARIABLE, .name = "V", .document = {document, sizeof document - 1}};
    struct source_row source = {.revision = "1"};
    memcpy(source.source, deployment->source, sizeof source.source);

    struct buffer command = command_buffer();
    resource_put_encode(&put, &command);
    source_add_field(&command, &source);
    return apply_within(f, deployment, &command);
}

static uint32_t count(struct fixture *f, const struct row_table *table)
{
    struct state_view view;
    uint32_t found = 0;
    OK(state_view_begin(f->state, &view, &failure));
    OK(rows_count(&view, KEY(table), UINT32_MAX, &found, &failure));
    state_view_end(&view);
    return found;
}

static void a_replaced_deployment_writes_nothing(void **state)
{
    struct fixture *f = *state;
    const struct deployment first = {"shop", 0, fixture_id(f)}, second = {"shop", 0, fixture_id(f)};
    assert_int_equal(begin(f, &first, &nobody), STATUS_OK);
    assert_int_equal(begin(f, &second, &nobody), STATUS_BUSY);

    assert_int_equal(begin(f, &second, &first.id), STATUS_OK);
    assert_int_equal(put_variable(f, &first), STATUS_CANCELLED);
    assert_int_equal(end(f, &first), STATUS_CANCELLED);

    assert_int_equal(end(f, &second), STATUS_OK);
    assert_int_equal(put_variable(f, &first), STATUS_CANCELLED);
    assert_int_equal(count(f, &sources_table) + count(f, &source_locks_table), 0);
}

static void a_settled_conflict_leaves_no_row(void **state)
{
    struct fixture *f = *state;
    const struct deployment shop = {"shop", 0, fixture_id(f)}, wiki = {"wiki", 0, fixture_id(f)};
    const struct row_table *tables[] = {&absences_table, &absence_counts_table, &conflicts_table, &taken_table,
                                        &problems_table};
    assert_int_equal(begin(f, &shop, &nobody), STATUS_OK);
    assert_int_equal(begin(f, &wiki, &nobody), STATUS_OK);
    assert_int_equal(put_variable(f, &shop), STATUS_OK);
    assert_int_equal(put_variable(f, &wiki), STATUS_OK);
    for (uint32_t i = 0; i < ARRAY_COUNT(tables); i++)
        assert_int_equal(count(f, tables[i]), 1);

    struct buffer command = command_buffer();
    deploy_settle_begin(&command);
    deploy_settle_add(&command, MANAGED_RESOURCE(RESOURCE_VARIABLE), "V", "");
    deploy_settle_end(&command);
    assert_int_equal(apply_within(f, &shop, &command), STATUS_OK);
    for (uint32_t i = 0; i < ARRAY_COUNT(tables); i++)
        assert_int_equal(count(f, tables[i]), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_replaced_deployment_writes_nothing, fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(a_settled_conflict_leaves_no_row, fixture_setup, fixture_teardown),
    };
    return RUN_ON_BACKENDS("deploy", tests);
}
