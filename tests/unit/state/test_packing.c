/* From feature level 4 on, documents of jobs are packed in commands and in the store. Rows stay the same. */
#include "fixture.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/file.h"
#include "state/snapshot/format.h"

#define TEXT(text) ((struct bytes){(text), strlen(text)})

enum { JOBS = 60 };

static const char document[] =
    "{\"name\":\"a\",\"description\":\"\",\"schedule\":\"0 0 * * *\",\"timezone\":\"UTC\",\"dst_gap\":\"fire\","
    "\"dst_overlap\":\"first\",\"day_match\":\"any\",\"executor\":\"shell\",\"config\":{\"command\":\"true\"},"
    "\"timeout\":\"1h\",\"concurrency\":\"forbid\",\"max_concurrent\":1000,\"missed_run_policy\":\"execute_one\","
    "\"catchup_window\":\"unlimited\",\"catchup_limit\":100,\"on_node_loss\":\"retry\",\"on_lease_loss\":\"cancel\","
    "\"retry_policy\":{\"max_attempts\":1,\"initial_interval\":\"1s\",\"max_interval\":\"1m\",\"multiplier\":2,"
    "\"jitter\":0.1},\"tags\":{},\"placement\":\"any\"}";

static struct fixture *open_at(uint32_t level)
{
    struct fixture *f = fixture_open_unraised("lmdb", 0);
    fixture_raise(f, level);
    return f;
}

static struct buffer put_command(struct fixture *f, int number, bool is_packed, bool says_packed)
{
    const struct command_origin origin = {.audit = {.action = TEXT("job.create"), .target = TEXT("{}")}};
    struct buffer command = command_buffer();
    char name[16];
    (void)snprintf(name, sizeof name, "job-%d", number);
    const struct job_put put = {
        .id = fixture_id(f), .spec = spec_named(name), .document = TEXT(document), .is_packed = is_packed};
    job_put_encode(&put, &command);
    command_add_field(&command, COMMAND_FIELD_SHOWN, TEXT(""));
    if (says_packed)
        command_add_field(&command, COMMAND_FIELD_PACKED, TEXT(""));
    command_sign(&command, &origin);
    return command;
}

static struct fixture *filled(uint32_t level, bool is_packed)
{
    struct fixture *f = open_at(level);
    for (int i = 0; i < JOBS; i++) {
        struct buffer command = put_command(f, i, is_packed, is_packed);
        assert_int_equal(fixture_apply(f, &command).status, STATUS_OK);
    }
    return f;
}

/* Its pages take less space than the documents in them. */
static bool is_packed(struct fixture *f, enum state_table table)
{
    struct state_view view;
    uint64_t rows, bytes;
    OK(state_view_begin(f->state, &view, &failure));
    OK(store_stat(&view.txn, f->state->tables[table], &rows, &bytes, &failure));
    state_view_end(&view);
    assert_int_equal(rows, JOBS);
    return bytes < JOBS * strlen(document);
}

static struct fixture *copy_by_snapshot(struct fixture *f, uint32_t level)
{
    struct fixture *copy = fixture_open_empty("lmdb", 0);
    struct snapshot_info info = {.cluster_id = {{1}}, .conf_size = 1, .node = "a"};
    struct snapshot_summary summary;
    struct state_view view;
    char path[FILE_PATH_SIZE];
    OK(path_join(path, sizeof path, f->directory, "snapshot", &failure));
    OK(state_view_begin(f->state, &view, &failure));
    OK(snapshot_write(&view, &info, path, NULL, NULL, &summary, &failure));
    state_view_end(&view);
    assert_int_equal(snapshot_peek_level(path), level);
    OK(snapshot_load(path, copy->store, NULL, &info, &summary, &failure));
    fixture_reopen(copy);
    return copy;
}

/* At level 3, version 0.3.0 may open the store again. */
static void the_level_decides_also_in_a_loaded_snapshot(void **state)
{
    (void)state;
    for (uint32_t level = 3; level <= 4; level++) {
        struct fixture *f = filled(level, false), *copy = copy_by_snapshot(f, level);
        assert_int_equal(fixture_hash(copy), fixture_hash(f));
        assert_int_equal(is_packed(f, STATE_JOBS), level == 4);
        assert_int_equal(is_packed(f, STATE_AUDIT), level == 4);
        assert_int_equal(is_packed(copy, STATE_JOBS), level == 4);
        assert_int_equal(is_packed(copy, STATE_AUDIT), level == 4);
        fixture_close(copy);
        fixture_close(f);
    }
}

static void a_packed_command_gives_the_same_state(void **state)
{
    struct fixture *plain = filled(FEATURE_LEVEL, false), *packed = filled(FEATURE_LEVEL, true);
    (void)state;
    assert_int_equal(fixture_hash(packed), fixture_hash(plain));
    fixture_close(plain);
    fixture_close(packed);
}

static void a_plain_document_with_the_tag_is_damage(void **state)
{
    struct fixture *f = open_at(FEATURE_LEVEL);
    struct buffer command = put_command(f, 0, false, true);
    struct error err;
    (void)state;
    assert_int_equal(fixture_apply_fatal(f, &command, &err), STATUS_CORRUPT);
    fixture_close(f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_level_decides_also_in_a_loaded_snapshot),
        cmocka_unit_test(a_packed_command_gives_the_same_state),
        cmocka_unit_test(a_plain_document_with_the_tag_is_damage),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
