/* A lost state comes back from the newest snapshot that is whole and that the log continues, or is refused by name. */
#include "replication/snapshot/rebuild.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "jobs.h"
#include "lib/base/file.h"
#include "lib/base/limits.h"
#include "replication/applier/state_mark.h"
#include "stores.h"

/* Entry 1 is the configuration, and entry n creates job n. */
enum { ENTRIES = 12, OLDER = 5, NEWER = 9, JOB_BYTES = 20 };

static const char *backend = "lmdb";

struct node {
    char *folder;
    struct data_dir dir;
    struct log *log;
    struct rebuild_config config;
};

/* --- a node's data --- */

static void open_log(struct node *node)
{
    char path[DATA_DIR_PATH_SIZE];
    OK(data_dir_make(&node->dir, "log", path, &failure));
    const struct log_config config = {.clock = &clock_system, .directory = path};
    OK(log_open(&config, &node->log, &failure));
}

static void append(struct node *node, uint64_t index, uint32_t job_bytes, struct state *state)
{
    struct raft_conf conf = {.count = 1, .members[0] = {.id = 1, .role = RAFT_VOTER, .name = "n1"}};
    struct buffer data;
    if (index == 1) {
        buffer_init(&data, 4096);
        raft_conf_encode(&conf, &data);
    } else {
        job_command(index, job_bytes, &data);
    }
    const struct log_entry entry = {
        .index = index, .term = 1, .type = index == 1 ? LOG_ENTRY_CONF : LOG_ENTRY_NORMAL, .data = buffer_bytes(&data)};
    OK(log_settle(node->log, log_hard(node->log), &entry, &failure));
    if (state != NULL) {
        const struct state_entry applied = {
            .index = index, .term = 1, .command = log_entry_command(entry.type, entry.data)};
        struct apply_result result;
        struct state_changes changes;
        state_changes_init(&changes);
        OK(state_apply(state, &applied, 1, &result, &changes, &failure));
        state_changes_deinit(&changes);
    }
    buffer_deinit(&data);
}

/* Snapshots of two moments, and the state at the end of the log. */
static void write_all(struct node *node)
{
    char path[DATA_DIR_PATH_SIZE];
    struct applier *applier = NULL;
    struct state *state = NULL;
    struct store *store = NULL;
    struct log_hard_state hard = *log_hard(node->log);
    hard.term = 1;
    hard.cluster_id.bytes[0] = 5;
    OK(log_settle(node->log, &hard, NULL, &failure));
    OK(state_store_path(node->folder, 1, path, sizeof path, &failure));
    OK(directory_make(path, 0700, &failure));
    OK(state_store_open(&node->config.store, path, &store, &failure));
    OK(state_new(store, &state, &failure));
    for (uint64_t index = 1; index <= ENTRIES; index++) {
        append(node, index, JOB_BYTES, state);
        if (index == OLDER || index == NEWER)
            OK(rebuild_write(&node->config, node->log, state, path, &failure));
    }
    OK(state_sync(state, &failure));
    state_free(state);
    store_close(store);
    OK(rebuild_open(&node->config, node->log, &applier, &failure)); /* nothing is to be done */
    assert_int_equal(state_applied(applier_state(applier)).index, ENTRIES);
    assert_int_equal(log_hard(node->log)->live, 1);
    applier_close(applier);
}

static int setup(void **state)
{
    struct node *node = calloc(1, sizeof *node);
    node->folder = folder_new();
    OK(data_dir_open(node->folder, backend, &node->dir, &failure));
    node->config = (struct rebuild_config){
        .data_dir = &node->dir, .node_id = "n1", .store = {.backend = backend_of(backend), .clock = &clock_system}};
    open_log(node);
    write_all(node);
    *state = node;
    return 0;
}

static int teardown(void **state)
{
    struct node *node = *state;
    log_close(node->log);
    data_dir_close(&node->dir);
    folder_free(node->folder);
    free(node);
    return 0;
}

/* Begins the log anew after entry `cut`, with jobs of another size if `job_bytes` differs. */
static void write_log_again(struct node *node, uint64_t cut, uint32_t job_bytes)
{
    struct log_hard_state hard = *log_hard(node->log);
    if (cut > 0) {
        OK(log_position(node->log, cut, &hard.base, &failure));
        hard.conf_index = 1;
        hard.conf = (struct raft_conf){.count = 1, .members[0] = {.id = 1, .role = RAFT_VOTER, .name = "n1"}};
    }
    OK(log_create(node->log, &hard, &failure));
    for (uint64_t index = cut + 1; index <= ENTRIES; index++)
        append(node, index, job_bytes, NULL);
}

static void path_of(const struct node *node, uint64_t snapshot, char out[DATA_DIR_PATH_SIZE])
{
    (void)snprintf(out, DATA_DIR_PATH_SIZE, "%s/snapshots/snapshot-%llu", node->folder, (unsigned long long)snapshot);
}

/* Changes a byte at a part of the file, in hundredths; 100: the file ends in the middle. */
static void damage(const struct node *node, uint64_t snapshot, size_t part)
{
    char path[DATA_DIR_PATH_SIZE];
    struct buffer file;
    path_of(node, snapshot, path);
    buffer_init(&file, 1 << 20);
    OK(file_read(path, &file, &failure));
    size_t size = part == 100 ? file.size / 2 : file.size;
    if (part < 100)
        file.data[file.size * part / 100] ^= 1;
    OK(file_write_atomic(path, file.data, size, 0600, &failure));
    buffer_deinit(&file);
}

/* --- what comes back --- */

static bool has_job(const struct state *state, uint64_t n)
{
    struct state_view view;
    struct job_row row;
    struct id id = job_id(n);
    OK(state_view_begin(state, &view, &failure));
    enum status status = state_get_job(&view, &id, &row, &failure);
    state_view_end(&view);
    assert_true(status == STATUS_OK || status == STATUS_NOT_FOUND);
    return status == STATUS_OK;
}

/* The state that is opened has the entries up to `expected`, and the log has the rest. */
static void expect(struct node *node, uint64_t expected)
{
    struct applier *applier = NULL;
    const char *lost;
    OK(rebuild_open(&node->config, node->log, &applier, &failure));
    const struct state *state = applier_state(applier);
    assert_int_equal(state_applied(state).index, expected);
    for (uint64_t n = 2; n <= ENTRIES; n++)
        assert_int_equal(has_job(state, n), n <= expected);
    OK(applier_replay(applier, node->log, ENTRIES, &failure));
    for (uint64_t n = 2; n <= ENTRIES; n++)
        assert_true(has_job(state, n));
    assert_int_equal(applier_live(applier), log_hard(node->log)->live);
    applier_close(applier);
    OK(state_mark_look(node->folder, log_hard(node->log)->node, &lost, &failure));
    assert_null(lost);
}

static void expect_refusal(struct node *node, uint64_t begin)
{
    struct applier *applier = NULL;
    struct error err;
    char said[100];
    const uint64_t live = log_hard(node->log)->live;
    (void)snprintf(said, sizeof said, "there is no snapshot that the log continues after entry %llu",
                   (unsigned long long)begin);
    for (int round = 0; round < 2; round++) { /* a refusal changes nothing */
        assert_int_equal(rebuild_open(&node->config, node->log, &applier, &err), STATUS_CORRUPT);
        if (strstr(err.message, said) == NULL || strstr(err.message, "chronos store repair") == NULL)
            fail_msg("%s", err.message);
        assert_null(applier);
        assert_int_equal(log_hard(node->log)->live, live);
    }
}

static void test_from_the_newest_snapshot(void **state)
{
    struct node *node = *state;
    state_mark_damaged(node->folder);
    expect(node, NEWER);
    assert_int_equal(log_hard(node->log)->live, 2);
}

static void test_from_the_older_one(void **state)
{
    struct node *node = *state;
    static const size_t parts[] = {0, 10, 50, 99, 100};
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        char path[DATA_DIR_PATH_SIZE], aside[DATA_DIR_PATH_SIZE];
        path_of(node, NEWER, path);
        (void)snprintf(aside, sizeof aside, "%.500s/aside", node->folder);
        if (i == 0)
            assert_int_equal(link(path, aside), 0);
        damage(node, NEWER, parts[i]);
        state_mark_damaged(node->folder);
        expect(node, OLDER);
        assert_int_equal(unlink(path), 0);
        assert_int_equal(link(aside, path), 0);
    }
}

static void test_a_complete_log_needs_none(void **state)
{
    struct node *node = *state;
    damage(node, NEWER, 50);
    damage(node, OLDER, 50);
    state_mark_damaged(node->folder);
    expect(node, 0);
}

/* A snapshot from before the log's first entry has a gap behind it. */
static void test_half_a_log_needs_one(void **state)
{
    struct node *node = *state;
    write_log_again(node, OLDER + 1, JOB_BYTES);
    state_mark_damaged(node->folder);
    expect(node, NEWER);
    damage(node, NEWER, 50);
    state_mark_damaged(node->folder);
    expect_refusal(node, OLDER + 1);
}

/* An entry of the log has another hash than at the time of the snapshot. */
static void test_snapshots_of_another_history(void **state)
{
    struct node *node = *state;
    write_log_again(node, 0, JOB_BYTES + 1);
    state_mark_damaged(node->folder);
    expect(node, 0);
}

static void test_snapshots_of_another_cluster(void **state)
{
    struct node *node = *state;
    struct log_hard_state hard = *log_hard(node->log);
    hard.cluster_id.bytes[0]++;
    OK(log_settle(node->log, &hard, NULL, &failure));
    state_mark_damaged(node->folder);
    expect(node, 0);
}

/* A missing directory, and one that was put back after the log was cut. */
static void test_a_state_that_lacks_entries(void **state)
{
    struct node *node = *state;
    char path[DATA_DIR_PATH_SIZE];
    write_log_again(node, OLDER, JOB_BYTES);
    OK(state_store_path(node->folder, 1, path, sizeof path, &failure));
    OK(directory_remove(path, &failure));
    expect(node, NEWER);
}

static const char *unsynced; /* the next sync of a file with this part in its path fails */
int __real_fsync(int fd);
int __wrap_fsync(int fd);
int __wrap_fsync(int fd)
{
    char link[64], path[DATA_DIR_PATH_SIZE];
    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    ssize_t size = readlink(link, path, sizeof path - 1);
    path[size > 0 ? size : 0] = '\0';
    if (unsynced == NULL || strstr(path, unsynced) == NULL)
        return __real_fsync(fd);
    unsynced = NULL; /* the kernel reports lost pages only once */
    errno = EIO;
    return -1;
}

static void test_a_state_whose_pages_the_disk_has_lost(void **state)
{
    struct node *node = *state;
    unsynced = "/state-1/";
    expect(node, NEWER);
    assert_null(unsynced);
    assert_int_equal(log_hard(node->log)->live, 2);
}

int __real_rmdir(const char *path);
int __wrap_rmdir(const char *path);
int __wrap_rmdir(const char *path)
{
    if (strstr(path, "/state-1") != NULL) /* its space is free */
        fault_set(CHRONOS_STORAGE_STATE, FAULT_NONE);
    return __real_rmdir(path);
}

/* The lost state goes first. */
static void test_a_disk_with_room_for_one_state(void **state)
{
    struct node *node = *state;
    state_mark_damaged(node->folder);
    fault_set(CHRONOS_STORAGE_STATE, FAULT_NO_SPACE);
    expect(node, NEWER);
}

static void test_one_is_written_if_there_is_none(void **state)
{
    struct node *node = *state;
    struct applier *applier = NULL;
    char path[DATA_DIR_PATH_SIZE], older[DATA_DIR_PATH_SIZE], newer[DATA_DIR_PATH_SIZE];
    path_of(node, ENTRIES, path);
    path_of(node, OLDER, older);
    path_of(node, NEWER, newer);
    for (int round = 0; round < 3; round++) {
        OK(rebuild_open(&node->config, node->log, &applier, &failure));
        applier_close(applier);
        assert_int_equal(access(path, F_OK), round == 2 ? 0 : -1);
        if (round == 0)
            write_log_again(node, OLDER, JOB_BYTES); /* two snapshots fit */
        else if (round == 1)
            assert_int_equal(unlink(older) + unlink(newer), 0);
    }
    state_mark_damaged(node->folder);
    expect(node, ENTRIES);
}

/* --- interrupted --- */

static int open_in_child(struct node *node, int32_t role, uint32_t writes)
{
    int status = 0;
    pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid == 0) {
        struct applier *applier = NULL;
        struct error err;
        open_log(node);
        crash_at(role, writes);
        _exit(rebuild_open(&node->config, node->log, &applier, &err) == STATUS_OK ? 0 : 1);
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_true(WIFEXITED(status));
    return WEXITSTATUS(status);
}

static void test_a_crash_at_each_write(void **state)
{
    struct node *node = *state;
    static const int32_t roles[] = {CHRONOS_STORAGE_LOG, CHRONOS_STORAGE_STATE};
    for (int i = 0; i < 2; i++) {
        uint32_t writes = 0;
        int code;
        do {
            state_mark_damaged(node->folder);
            log_close(node->log);
            code = open_in_child(node, roles[i], writes++);
            assert_true(code == CRASHED || code == 0);
            open_log(node);
            expect(node, NEWER);
        } while (code == CRASHED);
        assert_true(writes > 1);
    }
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(test_from_the_newest_snapshot),
        TEST(test_from_the_older_one),
        TEST(test_a_complete_log_needs_none),
        TEST(test_half_a_log_needs_one),
        TEST(test_snapshots_of_another_history),
        TEST(test_snapshots_of_another_cluster),
        TEST(test_a_state_that_lacks_entries),
        TEST(test_one_is_written_if_there_is_none),
        TEST(test_a_state_whose_pages_the_disk_has_lost),
        TEST(test_a_disk_with_room_for_one_state),
        TEST(test_a_crash_at_each_write),
    };
    int failed = cmocka_run_group_tests_name("rebuild on lmdb", tests, NULL, NULL);
    backend = "sqlite";
    return failed + cmocka_run_group_tests_name("rebuild on sqlite", tests, NULL, NULL);
}
