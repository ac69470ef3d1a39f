/* The extensions of the host: thread check, loop, spawn. */
#include "fixture.h"

#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/process/start.h"
#include "lib/plugin/instance.h"
#include "lib/plugin/thread.h"

static const struct chronos_host *host;
static const struct chronos_loop *loop;
static const struct chronos_spawn *spawn;
static const struct chronos_thread_check *threads;
static int32_t thread_in_destroy;

static int32_t create(const struct chronos_host *given, void **self, struct chronos_error *err)
{
    (void)err;
    host = given;
    *self = NULL;
    threads = host->ops->get_extension(host, CHRONOS_THREAD_CHECK);
    spawn = host->ops->get_extension(host, CHRONOS_SPAWN);
    loop = host->ops->get_extension(host, CHRONOS_LOOP);
    assert_int_equal(threads->current(host), CHRONOS_THREAD_SETUP);
    return CHRONOS_OK;
}

static int32_t create_without_loop(const struct chronos_host *given, void **self, struct chronos_error *err)
{
    (void)err;
    host = given;
    *self = NULL;
    return CHRONOS_OK;
}

static void destroy(void *self)
{
    (void)self;
    thread_in_destroy = threads->current(host);
}

struct world {
    struct plugin_component component;
    struct plugin_instance *instance;
    struct fake_clock clock;
    struct caught_log log;
};

static void make(struct world *world, int32_t kind)
{
    struct error err;
    const struct clock clock = fake_clock_of(&world->clock);
    const struct plugin_sink sink = {.arg = world};
    world->component.kind = kind;
    if (plugin_instance_new(&world->component, "thing", NULL, &clock, &sink, &world->instance, &err) != STATUS_OK)
        fail_msg("%s", err.message);
    plugin_thread = CHRONOS_THREAD_EXECUTOR; /* this thread is the dispatcher from here on */
}

static int setup(void **state)
{
    struct world *world = calloc(1, sizeof *world);
    struct error err;
    assert_non_null(world);
    world->clock.monotonic_ns = 1000000000;
    world->component = (struct plugin_component){
        .id = "thing", .summary = "A thing", .plugin_name = "things", .create = create, .destroy = destroy};
    assert_int_equal(plugin_schema_new(NULL, 0, 0, &world->component.schema, &err), STATUS_OK);
    log_catch(&world->log);
    make(world, CHRONOS_KIND_EXECUTOR);
    *state = world;
    return 0;
}

static int teardown(void **state)
{
    struct world *world = *state;
    plugin_instance_free(world->instance);
    plugin_schema_free(world->component.schema);
    log_release(&world->log);
    free(world);
    return 0;
}

/* -- thread check -------------------------------------------------------------------------------------------------- */

static void *ask_thread(void *arg)
{
    int32_t *found = arg;
    found[0] = threads->current(host);
    found[1] = loop->watch(host, 0, 0, NULL, NULL);
    return NULL;
}

static void test_threads(void **state)
{
    struct world *world = *state;
    int32_t found[2];
    pthread_t thread;
    assert_int_equal(threads->current(host), CHRONOS_THREAD_EXECUTOR);
    assert_int_equal(pthread_create(&thread, NULL, ask_thread, found), 0);
    assert_int_equal(pthread_join(thread, NULL), 0);
    assert_int_equal(found[0], CHRONOS_THREAD_ANY);
    assert_int_equal(found[1], CHRONOS_MISUSE);
    plugin_instance_free(world->instance);
    assert_int_equal(thread_in_destroy, CHRONOS_THREAD_SETUP);
    make(world, CHRONOS_KIND_STORAGE);
    assert_non_null(threads);
    assert_null(loop);
    assert_null(spawn);
}

/* -- loop ---------------------------------------------------------------------------------------------------------- */

/* Makes the callbacks that are due now; returns their number. */
static int turn(struct world *world)
{
    int count = 0;
    struct pollfd due = {.fd = plugin_instance_loop_fd(world->instance), .events = POLLIN};
    for (; count < 100 && poll(&due, 1, 0) == 1; count++)
        plugin_instance_run_loop(world->instance);
    return count;
}

struct seen {
    int calls, fd;
    uint32_t events;
    char byte;
};

static void read_byte(void *arg, int32_t fd, uint32_t events)
{
    struct seen *seen = arg;
    seen->calls++;
    seen->fd = fd;
    seen->events = events;
    if (read(fd, &seen->byte, 1) == 0)
        assert_int_equal(loop->watch(host, fd, 0, NULL, NULL), CHRONOS_OK);
}

static void test_descriptors(void **state)
{
    struct world *world = *state;
    struct seen seen = {0};
    int ends[2], file;
    assert_int_equal(pipe2(ends, O_CLOEXEC), 0);
    assert_int_equal(loop->watch(host, ends[0], CHRONOS_LOOP_READ, read_byte, &seen), CHRONOS_OK);
    assert_int_equal(turn(world), 0);
    assert_int_equal(write(ends[1], "ab", 2), 2);
    assert_int_equal(turn(world), 2);
    assert_int_equal(seen.byte, 'b');
    assert_int_equal(seen.fd, ends[0]);
    assert_int_equal(seen.events, CHRONOS_LOOP_READ);

    /* A hangup comes as the event that was asked for, and the callback ends the watch. */
    close(ends[1]);
    assert_int_equal(turn(world), 1);
    assert_int_equal(seen.events, CHRONOS_LOOP_READ);
    assert_int_equal(seen.calls, 3);
    close(ends[0]);

    assert_int_equal(loop->watch(host, ends[0], CHRONOS_LOOP_READ, read_byte, &seen), CHRONOS_INVALID);
    file = open("/proc/self/exe", O_RDONLY | O_CLOEXEC);
    assert_int_equal(loop->watch(host, file, CHRONOS_LOOP_READ, read_byte, &seen), CHRONOS_INVALID);
    close(file);
    assert_int_equal(loop->watch(host, ends[0], 4, read_byte, &seen), CHRONOS_INVALID);
    assert_int_equal(loop->watch(host, ends[0], CHRONOS_LOOP_READ, NULL, NULL), CHRONOS_INVALID);
}

/* A plugin that closes a descriptor too early, and gets its number again. */
static void test_descriptor_reused(void **state)
{
    struct world *world = *state;
    struct seen seen = {0};
    for (int i = 0; i < 2; i++) {
        int ends[2];
        assert_int_equal(pipe2(ends, O_CLOEXEC), 0);
        assert_int_equal(loop->watch(host, ends[0], CHRONOS_LOOP_READ, read_byte, &seen), CHRONOS_OK);
        assert_int_equal(write(ends[1], "a", 1), 1);
        assert_int_equal(turn(world), 1);
        close(ends[0]);
        close(ends[1]);
        assert_int_equal(turn(world), 0);
    }
    assert_int_equal(seen.calls, 2);
}

static char order[8];

static void note(void *arg)
{
    strncat(order, arg, 1);
}

static void test_timers(void **state)
{
    struct world *world = *state;
    uint64_t first, second, third;
    struct pollfd due = {.fd = plugin_instance_loop_fd(world->instance), .events = POLLIN};
    order[0] = '\0';
    assert_int_equal(loop->start_timer(host, 2, note, (void *)(uintptr_t) "b", &second), CHRONOS_OK);
    assert_int_equal(loop->start_timer(host, 1, note, (void *)(uintptr_t) "a", &first), CHRONOS_OK);
    assert_int_equal(loop->start_timer(host, UINT64_MAX, note, (void *)(uintptr_t) "c", &third), CHRONOS_OK);
    assert_true(first != 0 && first != second && second != third);

    /* The descriptor wakes the thread by the real time, but the host's clock decides. */
    assert_int_equal(poll(&due, 1, 10000), 1);
    plugin_instance_run_loop(world->instance);
    assert_string_equal(order, "");
    world->clock.monotonic_ns += 2000000;
    for (int i = 0; i < 100 && strlen(order) < 2; i++) {
        assert_int_equal(poll(&due, 1, 10000), 1);
        plugin_instance_run_loop(world->instance);
    }
    assert_string_equal(order, "ab");
    assert_int_equal(loop->stop_timer(host, first), CHRONOS_NOTFOUND);
    assert_int_equal(loop->stop_timer(host, third), CHRONOS_OK);
    assert_int_equal(loop->stop_timer(host, third), CHRONOS_NOTFOUND);
    assert_int_equal(loop->start_timer(host, 1, NULL, NULL, &first), CHRONOS_INVALID);
}

static void test_no_loop(void **state)
{
    struct world *world = *state;
    plugin_instance_free(world->instance);
    world->component.create = create_without_loop;
    make(world, CHRONOS_KIND_EXECUTOR);
    assert_int_equal(plugin_instance_loop_fd(world->instance), -1);
    assert_null(host->ops->get_extension(host, CHRONOS_LOOP)); /* too late */
}

/* -- spawn --------------------------------------------------------------------------------------------------------- */

struct ran {
    char output[512], errors[512];
    struct chronos_spawn_result result;
};

static void read_all(int fd, char *out, size_t size)
{
    size_t used = 0;
    ssize_t got;
    while (fd >= 0 && used < size - 1 && (got = read(fd, out + used, size - 1 - used)) > 0)
        used += (size_t)got;
    out[used] = '\0';
}

static void wait_for_end(const struct chronos_spawn_child *child)
{
    struct pollfd ended = {.fd = child->pidfd, .events = POLLIN};
    assert_int_equal(poll(&ended, 1, 30000), 1);
}

static struct chronos_spawn_child start(const struct chronos_spawn_program *program)
{
    struct chronos_spawn_child child = {.struct_size = sizeof child};
    struct chronos_error err = {.struct_size = sizeof err};
    if (spawn->start(host, program, &child, &err) != CHRONOS_OK)
        fail_msg("%s", err.msg);
    return child;
}

static struct ran run(const struct chronos_spawn_program *program)
{
    struct ran ran = {.result = {.struct_size = sizeof ran.result}};
    struct chronos_spawn_child child = start(program);
    read_all(child.output_fd, ran.output, sizeof ran.output);
    read_all(child.errors_fd, ran.errors, sizeof ran.errors);
    wait_for_end(&child);
    assert_int_equal(spawn->end(host, child.pid, &ran.result), CHRONOS_OK);
    assert_int_equal(spawn->end(host, child.pid, &ran.result), CHRONOS_NOTFOUND);
    return ran;
}

#define SHELL(text)                                                                                                    \
    {                                                                                                                  \
        .struct_size = sizeof(struct chronos_spawn_program), .arguments = (const char *const[])                        \
        {                                                                                                              \
            "sh", "-c", text, NULL                                                                                     \
        }                                                                                                              \
    }

static void test_program(void **state)
{
    (void)state;
    struct chronos_spawn_program program = SHELL("pwd; env | grep -c .; cat; echo no >&2; exit 3");
    struct ran ran = run(&program);
    assert_string_equal(ran.output, "/\n2\n"); /* PATH, and PWD of the shell */
    assert_string_equal(ran.errors, "no\n");
    assert_int_equal(ran.result.exit_code, 3);
    assert_int_equal(ran.result.term_signal, 0);
    assert_int_equal(ran.result.limit, CHRONOS_SPAWN_LIMIT_NONE);

    program.directory = "/usr";
    program.input = (struct chronos_bytes){"in\n", 3};
    program.flags = CHRONOS_SPAWN_ONE_PIPE;
    program.environment = (const char *const[]){"PATH=/bin:/usr/bin", "A=1", NULL};
    ran = run(&program);
    assert_string_equal(ran.output, "/usr\n3\nin\nno\n");
    assert_string_equal(ran.errors, "");
}

/* No descriptor of the host but the three, also if a library has forgotten O_CLOEXEC. */
static void test_descriptors_of_program(void **state)
{
    (void)state;
    int leaked = dup(STDERR_FILENO);
    struct chronos_spawn_program program = SHELL("ls /proc/self/fd | wc -l; ulimit -n");
    program.open_files_max = 77;
    struct ran ran = run(&program);
    assert_string_equal(ran.output, "4\n77\n"); /* ls opens the folder */
    close(leaked);
}

static void test_signals(void **state)
{
    (void)state;
    struct chronos_spawn_program program = SHELL("sleep 100 & echo; wait");
    struct chronos_spawn_child child = start(&program);
    struct chronos_spawn_result result = {.struct_size = sizeof result};
    char text[32];
    assert_int_equal(read(child.output_fd, text, sizeof text), 1);
    assert_int_equal(spawn->end(host, child.pid, &result), CHRONOS_BUSY);
    assert_int_equal(spawn->signal(host, child.pid, 0), CHRONOS_INVALID);
    assert_int_equal(spawn->signal(host, child.pid, SIGTERM), CHRONOS_OK);
    read_all(child.output_fd, text, sizeof text); /* the end of the file: both have got the signal */
    wait_for_end(&child);
    assert_int_equal(spawn->end(host, child.pid, &result), CHRONOS_OK);
    assert_int_equal(result.exit_code, -1);
    assert_int_equal(result.term_signal, SIGTERM);
    assert_int_equal(spawn->signal(host, child.pid, SIGTERM), CHRONOS_NOTFOUND);
}

/* end() and the end of the instance leave nothing behind. */
static void test_rest(void **state)
{
    struct world *world = *state;
    struct chronos_spawn_program program = SHELL("sleep 100 & exit 0"), stays = SHELL("sleep 100");
    struct chronos_spawn_result result = {.struct_size = sizeof result};
    struct chronos_spawn_child child = start(&program);
    int copy = fcntl(child.output_fd, F_DUPFD_CLOEXEC, 0);
    char text[8];
    wait_for_end(&child);
    assert_int_equal(spawn->end(host, child.pid, &result), CHRONOS_OK);
    assert_int_equal(result.exit_code, 0);
    read_all(copy, text, sizeof text); /* nobody holds the pipe */
    close(copy);

    child = start(&stays);
    plugin_instance_free(world->instance);
    world->instance = NULL;
    assert_int_equal(kill(child.pid, 0), -1);
}

static void refuse(const struct chronos_spawn_program *program, int32_t code, const char *part)
{
    struct chronos_spawn_child child = {.struct_size = sizeof child};
    struct chronos_error err = {.struct_size = sizeof err};
    assert_int_equal(spawn->start(host, program, &child, &err), code);
    if (strstr(err.msg, part) == NULL)
        fail_msg("\"%s\" is not in: %s", part, err.msg);
}

static void test_refused(void **state)
{
    (void)state;
    struct chronos_spawn_program program = SHELL("true");
    program.directory = "/nowhere";
    refuse(&program, CHRONOS_INVALID, "enter the directory \"/nowhere\": No such file");
    program.directory = NULL;
    program.arguments = (const char *const[]){"no-such-program", NULL};
    refuse(&program, CHRONOS_INVALID, "the program \"no-such-program\" is not in PATH");
    program.arguments = (const char *const[]){"/etc/passwd", NULL};
    refuse(&program, CHRONOS_INVALID, "start \"/etc/passwd\": Permission denied");
    program.arguments = (const char *const[]){NULL};
    refuse(&program, CHRONOS_MISUSE, "arguments");
}

static void test_cpu_limit(void **state)
{
    (void)state;
    struct chronos_spawn_program program = SHELL("while :; do :; done");
    program.cpu_ms_max = 1;
    struct ran ran = run(&program);
    assert_int_equal(ran.result.term_signal, SIGXCPU);
    assert_int_equal(ran.result.limit, CHRONOS_SPAWN_LIMIT_CPU);
}

int main(void)
{
    process_start_record();
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_threads, setup, teardown),
        cmocka_unit_test_setup_teardown(test_descriptors, setup, teardown),
        cmocka_unit_test_setup_teardown(test_descriptor_reused, setup, teardown),
        cmocka_unit_test_setup_teardown(test_timers, setup, teardown),
        cmocka_unit_test_setup_teardown(test_no_loop, setup, teardown),
        cmocka_unit_test_setup_teardown(test_program, setup, teardown),
        cmocka_unit_test_setup_teardown(test_descriptors_of_program, setup, teardown),
        cmocka_unit_test_setup_teardown(test_signals, setup, teardown),
        cmocka_unit_test_setup_teardown(test_rest, setup, teardown),
        cmocka_unit_test_setup_teardown(test_refused, setup, teardown),
        cmocka_unit_test_setup_teardown(test_cpu_limit, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
