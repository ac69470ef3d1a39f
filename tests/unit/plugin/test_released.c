/* Plugins that were built with the headers of a release run in this host (tests/abi/vX.Y.Z). */
#include "fixture.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/plugin/store.h"

struct ended {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    int32_t outcome; /* 0: not ended */
    char output[128];
};

static int32_t on_complete(void *arg, uint64_t run_token, const struct chronos_result *result)
{
    struct ended *ended = arg;
    assert_int_equal(run_token, 7);
    pthread_mutex_lock(&ended->lock);
    ended->outcome = result->outcome;
    pthread_cond_signal(&ended->changed);
    pthread_mutex_unlock(&ended->lock);
    return CHRONOS_OK;
}

static int32_t on_output(void *arg, uint64_t run_token, int32_t stream, const void *data, uint64_t size)
{
    struct ended *ended = arg;
    assert_int_equal(run_token, 7);
    assert_int_equal(stream, CHRONOS_STREAM_STDOUT);
    snprintf(ended->output, sizeof ended->output, "%.*s", (int)size, (const char *)data);
    return CHRONOS_OK;
}

static void on_failed(void *arg, const struct chronos_error *err)
{
    (void)arg;
    fail_msg("%s", err->msg);
}

static int32_t wait_for_end(struct ended *ended)
{
    pthread_mutex_lock(&ended->lock);
    while (ended->outcome == 0)
        pthread_cond_wait(&ended->changed, &ended->lock);
    int32_t outcome = ended->outcome;
    ended->outcome = 0;
    pthread_mutex_unlock(&ended->lock);
    return outcome;
}

static const struct chronos_param params[] = {
    {.name = "name", .type = CHRONOS_OPTION_STRING, .value = {"you", 3}},
    {.name = "delay", .type = CHRONOS_OPTION_DURATION, .value = {"0", 1}},
};
static const struct chronos_param slow[] = {{.name = "delay", .type = CHRONOS_OPTION_DURATION, .value = {"60000", 5}}};

static void run_executor(const char *release)
{
    char name[64];
    snprintf(name, sizeof name, "%s_executor", release);
    struct loaded loaded = loaded_new(name);
    struct ended ended = {.lock = PTHREAD_MUTEX_INITIALIZER, .changed = PTHREAD_COND_INITIALIZER};
    const struct plugin_sink sink = {.complete = on_complete, .output = on_output, .failed = on_failed, .arg = &ended};
    const struct plugin_component *hello = plugin_find(loaded.registry, CHRONOS_KIND_EXECUTOR, "hello");
    assert_non_null(hello);
    struct plugin_instance *instance;
    struct error err;
    if (plugin_instance_new(hello, "hello", NULL, &clock_system, &sink, &instance, &err) != STATUS_OK)
        fail_msg("%s", err.message);

    const struct chronos_executor_ops *ops = &hello->ops.executor;
    struct chronos_run run = {.struct_size = sizeof run,
                              .attempt = 1,
                              .max_attempts = 1,
                              .run_token = 7,
                              .job_name = "greet",
                              .execution_id = "exec_1",
                              .n_params = 2,
                              .params = params};
    struct chronos_error from = {.struct_size = sizeof from};
    assert_int_equal(ops->validate(instance->self, &run, &from), CHRONOS_OK);
    assert_int_equal(ops->start(instance->self, &run, &from), CHRONOS_OK);
    assert_int_equal(wait_for_end(&ended), CHRONOS_OUTCOME_SUCCESS);
    assert_string_equal(ended.output, "Hello, you! This is run exec_1.\n");

    run.n_params = 1;
    run.params = slow;
    assert_int_equal(ops->start(instance->self, &run, &from), CHRONOS_OK);
    ops->cancel(instance->self, 7, CHRONOS_CANCEL_USER, 1000);
    assert_int_equal(wait_for_end(&ended), CHRONOS_OUTCOME_CANCELLED);
    plugin_instance_free(instance);
    loaded_free(&loaded);
}

static void run_storage(const char *release)
{
    char name[64];
    snprintf(name, sizeof name, "%s_storage", release);
    struct loaded loaded = loaded_new(name);
    const struct plugin_component *backend = plugin_find(loaded.registry, CHRONOS_KIND_STORAGE, "memory");
    assert_non_null(backend);
    const struct store_options options = {.role = CHRONOS_STORAGE_STATE,
                                          .directory = "/nowhere",
                                          .max_readers = 2,
                                          .is_cache = true,
                                          .has_checksums = true};
    struct store *store;
    struct error err;
    if (store_open(backend, "state", NULL, &clock_system, &options, &store, &err) != STATUS_OK)
        fail_msg("%s", err.message);
    uint32_t table;
    assert_int_equal(store_table(store, "jobs", 0, &table, &err), STATUS_OK);
    struct store_txn txn;
    const struct bytes key = {.data = "key", .size = 3}, value = {.data = "value", .size = 5};
    struct bytes found;
    assert_int_equal(store_begin(store, CHRONOS_TXN_WRITE, &txn, &err), STATUS_OK);
    assert_int_equal(store_put(&txn, table, key, value, 0, &err), STATUS_OK);
    assert_int_equal(store_commit(&txn, &err), STATUS_OK);
    assert_int_equal(store_begin(store, CHRONOS_TXN_READ, &txn, &err), STATUS_OK);
    assert_int_equal(store_get(&txn, table, key, &found, &err), STATUS_OK);
    assert_int_equal(found.size, value.size);
    assert_memory_equal(found.data, value.data, value.size);
    store_abort(&txn);
    assert_int_equal(store_sync(store, &err), STATUS_OK);
    store_close(store);
    loaded_free(&loaded);
}

static void test_releases(void **state)
{
    (void)state;
    char releases[] = ABI_RELEASES, *rest;
    int count = 0;
    for (char *release = strtok_r(releases, " ", &rest); release; release = strtok_r(NULL, " ", &rest), count++) {
        run_executor(release);
        run_storage(release);
    }
    assert_true(count > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_releases)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
