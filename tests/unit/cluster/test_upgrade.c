/* Data of version 0.1.0 moves to the present files, wherever the move is interrupted. Until it is complete, 0.1.0 can
 * use the data, and afterwards it refuses it. */
#include "fixture.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/base/data_dir.h"
#include "lib/base/file.h"
#include "released.h"
#include "replication/cluster/store_check.h"
#include "replication/cluster/store_repair.h"
#include "replication/log/store.h"

enum { JOBS = 9, LAST = JOBS + 1 };

static const char *backend = "lmdb";

/* --- the process ends at a call that changes names, or syncs --- */

static uint32_t calls_left = UINT32_MAX;

static void count_call(void)
{
    if (calls_left != UINT32_MAX && calls_left-- == 0)
        _exit(CRASHED);
}

#define COUNTED(name, parameters, arguments)                                                                           \
    int __real_##name parameters;                                                                                      \
    int __wrap_##name parameters;                                                                                      \
    int __wrap_##name parameters                                                                                       \
    {                                                                                                                  \
        count_call();                                                                                                  \
        return __real_##name arguments;                                                                                \
    }
COUNTED(fsync, (int fd), (fd))
COUNTED(rename, (const char *from, const char *to), (from, to))
COUNTED(rmdir, (const char *path), (path))
COUNTED(unlinkat, (int directory, const char *path, int flags), (directory, path, flags))

/* --- the data --- */

struct places {
    char *folder;
    char data_dir[300], log_dir[300];
    struct released_data data;
};

static int setup(void **state)
{
    struct places *places = calloc(1, sizeof *places);
    places->folder = folder_new();
    (void)snprintf(places->data_dir, sizeof places->data_dir, "%s/data", places->folder);
    (void)snprintf(places->log_dir, sizeof places->log_dir, "%s/log", places->folder);
    places->data =
        (struct released_data){.backend = backend, .data_dir = places->data_dir, .jobs = JOBS, .applied = LAST - 2};
    *state = places;
    return 0;
}

static int teardown(void **state)
{
    struct places *places = *state;
    fault_set(CHRONOS_STORAGE_LOG, FAULT_NONE);
    fault_set(CHRONOS_STORAGE_STATE, FAULT_NONE);
    folder_free(places->folder);
    free(places);
    return 0;
}

static struct node *node_on(const struct released_data *data)
{
    struct node *node = node_new(data->backend, (char *)(uintptr_t)data->data_dir);
    node->config.log_dir = data->log_dir;
    return node;
}

static const char *log_within(const struct released_data *data)
{
    return data->log_dir != NULL ? data->log_dir : data->data_dir;
}

static uint32_t count_names(const char *directory, const char *begin)
{
    const struct dirent *entry;
    uint32_t count = 0;
    DIR *folder = opendir(directory);
    assert_non_null(folder);
    while ((entry = readdir(folder)) != NULL)
        count += entry->d_name[0] != '.' && strncmp(entry->d_name, begin, strlen(begin)) == 0;
    (void)closedir(folder);
    return count;
}

/* The node has everything, 0.1.0 refuses the directories, and no old file is left. */
static void expect_moved(const struct released_data *data)
{
    char log[400];
    for (uint64_t start = 1; start <= 2; start++) {
        struct node *node = node_on(data);
        node_start(node);
        assert_int_equal(node_status(node).term, released_hard.term + start);
        for (uint64_t n = 0; n < JOBS; n++)
            assert_true(node_has_job(node, n));
        node_free(node);
    }
    assert_int_equal(data_dir_format(data->data_dir), DATA_DIR_FORMAT);
    assert_int_equal(data_dir_format(log_within(data)), DATA_DIR_FORMAT);
    assert_int_equal(count_names(log_within(data), "log"), 1);
    assert_int_equal(count_names(data->data_dir, "state-1"), 0);
    assert_int_equal(count_names(data->data_dir, "state-2"), 1);
    (void)snprintf(log, sizeof log, "%s/log", log_within(data));
    assert_int_equal(count_names(log, ""), count_names(log, "segment-"));
}

static void on_problem(void *arg, const char *problem)
{
    (void)arg;
    fail_msg("%s", problem);
}

/* If the directory has the old format, everything that 0.1.0 reads is there. */
static void expect_usable(const struct released_data *data)
{
    const struct store_check_config config = {.data_dir = data->data_dir,
                                              .log_dir = data->log_dir,
                                              .backend = backend_of(data->backend),
                                              .clock = &clock_system};
    struct store_findings findings;
    if (data_dir_format(data->data_dir) != 1)
        return;
    OK(store_check(&config, on_problem, NULL, &findings, &failure));
    assert_int_equal(findings.hard.live, released_hard.live);
    assert_int_equal(findings.hard.vote, released_hard.vote);
    assert_int_equal(findings.last.index, LAST);
    assert_int_equal(findings.applied.index, data->applied);
}

/* --- the move --- */

static void test_a_complete_log(void **state)
{
    struct places *places = *state;
    released_write(&places->data);
    expect_usable(&places->data);
    expect_moved(&places->data);
}

static void test_half_a_log(void **state)
{
    struct places *places = *state;
    places->data.cut = 4;
    released_write(&places->data);
    expect_moved(&places->data);
}

/* The folder of the log keeps its name: it can be a link, or the root of a disk of its own. */
static void test_a_log_behind_a_link(void **state)
{
    struct places *places = *state;
    char log[400];
    released_write(&places->data);
    (void)snprintf(log, sizeof log, "%s/log", places->data_dir);
    assert_int_equal(__real_rename(log, places->log_dir), 0);
    assert_int_equal(symlink(places->log_dir, log), 0);
    expect_usable(&places->data);
    expect_moved(&places->data);
    assert_int_equal(count_names(places->log_dir, ""), count_names(places->log_dir, "segment-"));
}

/* storage.log_dir names the disk of another node, which still has data of 0.1.0. */
static void test_the_log_of_another_node(void **state)
{
    struct places *places = *state;
    char path[400];
    struct error err;
    places->data.log_dir = places->log_dir;
    released_write(&places->data);
    (void)snprintf(path, sizeof path, "%s/own", places->folder);
    struct node *node = node_new(backend, path);
    node_start(node);
    node_stop(node);
    node->config.log_dir = places->log_dir;
    assert_int_equal(cluster_open(&node->config, &node->cluster, &err), STATUS_CONFLICT);
    node_free(node);
    expect_usable(&places->data);
}

/* Term and vote above all: otherwise the node could vote twice. */
static void test_the_hard_state(void **state)
{
    const struct places *places = *state;
    struct log_store *log;
    char path[400];
    released_write(&places->data);
    struct node *node = node_on(&places->data);
    OK(cluster_open(&node->config, &node->cluster, &failure));
    cluster_free(node->cluster);
    node_free(node);
    (void)snprintf(path, sizeof path, "%s/log", places->data_dir);
    OK(log_store_open(path, &log, &failure));
    const struct log_hard_state *hard = log_store_hard(log);
    assert_true(hard->term == released_hard.term && hard->vote == released_hard.vote);
    assert_true(hard->node == released_hard.node && id_compare(&hard->cluster_id, &released_hard.cluster_id) == 0);
    assert_int_equal(log_store_last(log)->index, LAST);
    log_store_free(log);
}

static void expect_refusal(const struct released_data *data, enum status status, const char *part)
{
    struct node *node = node_on(data);
    struct error err;
    for (int round = 0; round < 2; round++) {
        assert_int_equal(cluster_open(&node->config, &node->cluster, &err), status);
        if (strstr(err.message, part) == NULL || strstr(err.message, "(it is unchanged)") == NULL)
            fail_msg("%s", err.message);
    }
    node_free(node);
    assert_int_equal(data_dir_format(data->data_dir), 1);
}

static void test_a_damaged_entry(void **state)
{
    struct places *places = *state;
    released_write(&places->data);
    released_damage_entry(&places->data, 4);
    expect_refusal(&places->data, STATUS_CORRUPT, "log entry 4 ");
}

static void count_damage(void *arg, const char *problem)
{
    uint32_t *count = arg;
    (void)problem;
    (*count)++;
}

/* The state lacks the last two entries. */
static void expect_repaired(struct places *places, uint64_t damaged, uint64_t saved)
{
    const struct store_repair_config config = {
        .from = {.data_dir = places->data_dir, .backend = backend_of(backend), .clock = &clock_system},
        .to = places->log_dir,
        .node_id = "unused"};
    struct store_repaired repaired;
    uint32_t notes = 0;
    released_write(&places->data);
    released_damage_entry(&places->data, damaged);
    OK(store_repair(&config, count_damage, &notes, &repaired, &failure));
    assert_int_equal(notes, 1);
    assert_int_equal(repaired.index, saved);
    assert_int_equal(repaired.lost_until, LAST);
    assert_int_equal(repaired.is_restored, saved < LAST);
    assert_int_equal(data_dir_format(places->data_dir), 1);
    assert_int_equal(data_dir_age(places->log_dir), DATA_DIR_FIRST);
    struct node *node = node_new(backend, places->log_dir);
    node_start(node);
    for (uint64_t n = 0; n < JOBS; n++)
        assert_int_equal(node_has_job(node, n), n + 2 <= saved);
    node_free(node);
}

static void test_the_repair_of_an_old_entry(void **state)
{
    expect_repaired(*state, 4, LAST);
}

static void test_the_repair_of_an_entry_after_the_state(void **state)
{
    expect_repaired(*state, LAST - 1, LAST - 2);
}

static void test_a_log_that_is_missing(void **state)
{
    struct places *places = *state;
    char log[400];
    released_write(&places->data);
    (void)snprintf(log, sizeof log, "%s/log", places->data_dir);
    assert_int_equal(__real_rename(log, places->log_dir), 0);
    expect_refusal(&places->data, STATUS_CONFLICT, "its log is empty: is the disk of storage.log_dir mounted?");
    OK(directory_remove(log, &failure));
    assert_int_equal(__real_rename(places->log_dir, log), 0);
    expect_moved(&places->data);
}

/* Without the marker, the node could take the data for its own, and delete the old log. */
static void test_a_marker_that_is_missing(void **state)
{
    struct places *places = *state;
    char path[400], text[40];
    struct error err;
    released_write(&places->data);
    (void)snprintf(path, sizeof path, "%s/chronos-data", places->data_dir);
    assert_int_equal(unlink(path), 0);
    struct node *node = node_on(&places->data);
    for (int round = 0; round < 2; round++) {
        assert_int_equal(cluster_open(&node->config, &node->cluster, &err), STATUS_CORRUPT);
        assert_non_null(strstr(err.message, "has the log of version 0.1.0, but "));
    }
    node_free(node);
    (void)snprintf(text, sizeof text, "chronos-data 1\nbackend %s\n", backend); /* as the message says */
    OK(file_write_atomic(path, text, strlen(text), 0600, &failure));
    expect_moved(&places->data);
}

static void test_a_full_disk(void **state)
{
    struct places *places = *state;
    static const int32_t roles[] = {CHRONOS_STORAGE_LOG, CHRONOS_STORAGE_STATE};
    released_write(&places->data);
    for (int i = 0; i < 2; i++) {
        fault_set(roles[i], FAULT_NO_SPACE);
        expect_refusal(&places->data, STATUS_NO_SPACE, "");
        fault_set(roles[i], FAULT_NONE);
        expect_usable(&places->data);
    }
    expect_moved(&places->data);
}

/* --- interrupted --- */

enum { CALLS = -1 }; /* instead of a role */

static int open_in_child(const struct released_data *data, int32_t role, uint32_t after)
{
    int status = 0;
    pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid == 0) {
        struct node *node = node_on(data);
        struct error err;
        if (role == CALLS)
            calls_left = after;
        else
            crash_at(role, after);
        _exit(cluster_open(&node->config, &node->cluster, &err) == STATUS_OK ? 0 : 1);
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_true(WIFEXITED(status));
    return WEXITSTATUS(status);
}

static void crash_everywhere(struct places *places, int32_t role)
{
    uint32_t after = 0;
    int code;
    do {
        (void)snprintf(places->data_dir, sizeof places->data_dir, "%s/data-%u", places->folder, after);
        (void)snprintf(places->log_dir, sizeof places->log_dir, "%s/log-%u", places->folder, after);
        released_write(&places->data);
        code = open_in_child(&places->data, role, after++);
        assert_true(code == CRASHED || code == 0);
        expect_usable(&places->data);
        expect_moved(&places->data);
    } while (code == CRASHED);
    assert_true(after > 3);
}

static void test_a_crash_at_each_write_of_the_log(void **state)
{
    crash_everywhere(*state, CHRONOS_STORAGE_LOG);
}

static void test_a_crash_at_each_write_of_the_state(void **state)
{
    crash_everywhere(*state, CHRONOS_STORAGE_STATE);
}

static void test_a_crash_at_each_change_of_a_name(void **state)
{
    crash_everywhere(*state, CALLS);
}

/* Two directories get the new format, one after the other. */
static void test_a_crash_with_a_log_directory_of_its_own(void **state)
{
    struct places *places = *state;
    places->data.log_dir = places->log_dir;
    places->data.cut = 4;
    crash_everywhere(places, CALLS);
}

int main(void)
{
#define TEST(function) cmocka_unit_test_setup_teardown(function, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(test_a_complete_log),
        TEST(test_half_a_log),
        TEST(test_a_log_behind_a_link),
        TEST(test_the_log_of_another_node),
        TEST(test_the_hard_state),
        TEST(test_a_damaged_entry),
        TEST(test_the_repair_of_an_old_entry),
        TEST(test_the_repair_of_an_entry_after_the_state),
        TEST(test_a_log_that_is_missing),
        TEST(test_a_marker_that_is_missing),
        TEST(test_a_full_disk),
        TEST(test_a_crash_at_each_write_of_the_log),
        TEST(test_a_crash_at_each_write_of_the_state),
        TEST(test_a_crash_at_each_change_of_a_name),
        TEST(test_a_crash_with_a_log_directory_of_its_own),
    };
    (void)backend_of(backend); /* load the plugin before forking */
    int failed = cmocka_run_group_tests_name("data of 0.1.0 on lmdb", tests, NULL, NULL);
    backend = "sqlite";
    return failed + cmocka_run_group_tests_name("data of 0.1.0 on sqlite", tests, NULL, NULL);
}
