/* Supervisors with real commands; this process is their keeper. As root it has a mount namespace of its own, with its
 * own users and PAM service. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <chronos/executor.h>
#include <cmocka.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "agent/supervisor/supervisor.h"
#include "exec/attempt/capture.h"
#include "exec/attempt/output_stream.h"
#include "lib/base/file.h"

enum { WAIT_MS = 60 * 1000, CAPTURED = 100 * 1000 };

static char directory[] = "/tmp/chronos-supervisor-XXXXXX";
static bool has_own_users;
static struct error err;
static struct supervisor_slot slot;
static struct supervisor_host host;
static struct run_assignment assignment;
static struct supervisor_state seen;
static char config[2048], text[CAPTURED + 100];

static const char *path_of(const char *name)
{
    static char path[256];
    (void)snprintf(path, sizeof path, "%s/%s", directory, name);
    return path;
}

static void put_file(const char *name, unsigned mode, const char *content)
{
    assert_int_equal(file_write_atomic(path_of(name), content, strlen(content), mode, &err), STATUS_OK);
}

static int64_t boot_ms(void)
{
    struct timespec now;
    assert_int_equal(clock_gettime(CLOCK_BOOTTIME, &now), 0);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* --- the keeper --- */

static __attribute__((format(printf, 1, 2))) void configure(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    assignment.config = (struct bytes){config, (size_t)vsnprintf(config, sizeof config, format, arguments)};
    va_end(arguments);
}

static int start(int64_t lease_until_ms)
{
    int watch = -1;
    assignment.attempt++;
    assert_int_equal(supervisor_start(slot, &host, &assignment, lease_until_ms, &watch, &err), STATUS_OK);
    return watch;
}

static void look(void)
{
    supervisor_look(slot, &assignment.execution, assignment.attempt, &seen);
}

static void await_end(int watch)
{
    struct pollfd polled = {.fd = watch};
    assert_int_equal(poll(&polled, 1, WAIT_MS), 1);
    assert_int_equal(close(watch), 0);
    look();
}

static void await_output(void)
{
    const int64_t until_ms = boot_ms() + WAIT_MS;
    for (look(); seen.output_size == 0; look())
        assert_true(poll(NULL, 0, 5) == 0 && boot_ms() < until_ms);
}

static const char *text_of(struct bytes bytes)
{
    (void)snprintf(text, sizeof text, "%.*s", (int)bytes.size, bytes.size > 0 ? (const char *)bytes.data : "");
    return text;
}

static void run_until(enum run_status outcome)
{
    await_end(start(0));
    assert_int_equal(seen.stage, SUPERVISOR_FINISHED);
    if (seen.report.outcome != outcome)
        fail_msg("outcome %d: %s", seen.report.outcome, text_of(seen.report.error));
}

static void assert_error_has(const char *part)
{
    if (strstr(text_of(seen.report.error), part) == NULL)
        fail_msg("\"%s\" lacks \"%s\"", text, part);
}

/* Reads the stream as a node does, in pieces that split its records. */
static const char *streamed_text(void)
{
    struct capture_budget budget = {.limit_bytes = 1 << 20};
    struct output_stream_reader reader = {.left = 0};
    struct capture *capture = NULL;
    struct buffer piece;
    buffer_init(&piece, 1000);
    assert_int_equal(capture_new(&budget, CAPTURED, 0, &capture, &err), STATUS_OK);
    for (uint64_t at = 0; at < seen.output_size; at += piece.size) {
        buffer_clear(&piece);
        assert_int_equal(supervisor_read_output(slot, at, at == 0 ? 7 : 999, &piece, &err), STATUS_OK);
        assert_int_equal(
            output_stream_read(&reader, buffer_bytes(&piece), CAPTURED + CAPTURE_GAP_LINE_MAX, capture, &err),
            STATUS_OK);
    }
    capture_close(capture);
    (void)text_of(capture_kept(capture));
    capture_unref(capture);
    buffer_deinit(&piece);
    return text;
}

static int reset(void **state)
{
    static const struct supervisor_executor executors[] = {{.name = "shell"}, {.name = "http"}};
    static const char *const users[] = {"root"};
    (void)state;
    host = (struct supervisor_host){.name = "web-1",
                                    .config_path = "agent.yaml",
                                    .plugin_directory = PLUGIN_DIRECTORY,
                                    .executors = executors,
                                    .executor_count = 2,
                                    .default_user = has_own_users ? "worker" : "root",
                                    .users = users,
                                    .user_count = 1,
                                    .umask = 027};
    assignment = (struct run_assignment){.execution = {{1}},
                                         .attempt = assignment.attempt,
                                         .max_attempts = 1,
                                         .trigger = TRIGGER_MANUAL,
                                         .job_name = "job",
                                         .executor = "shell",
                                         .grace_ms = WAIT_MS,
                                         .replicated_output_bytes = 4096,
                                         .captured_output_bytes = CAPTURED};
    return 0;
}

/* --- any user --- */

static void a_command_gets_its_variables_and_secrets_are_masked(void **state)
{
    static const char variables[] = "P\0pplain\0S\0stop-secret-value\0W\0-";
    (void)state;
    assignment.variables = (struct bytes){variables, sizeof variables};
    assignment.overrides = (struct bytes){"{\"env\":{\"S\":\"${var:S}\"}}", 24};
    assignment.is_on_all = true;
    configure(
        "{\"command\":\"echo $P $S $CHRONOS_NODE_ID ${CHRONOS_IDEMPOTENCY_KEY#*:} $(umask); exit 3\",\"env\":{\"P\":\"${var:P}\"}}");
    run_until(RUN_FAILED);
    assert_int_equal(seen.report.exit_code, 3);
    assert_true(seen.report.started_ms > 0 && seen.needs_store);
    assert_string_equal(text_of(seen.report.output_head), "plain ******** web-1 web-1 0027\n");
    assert_string_equal(streamed_text(), "plain ******** web-1 web-1 0027\n");
    configure("{\"command\":\"true\",\"env\":{\"W\":\"${var:W}\"}}");
    run_until(RUN_FAILED);
    assert_error_has("serves only jobs that have its tags");
}

static void long_output_keeps_its_beginning_and_end(void **state)
{
    (void)state;
    configure("{\"command\":\"seq 100000\"}");
    run_until(RUN_SUCCESS);
    assert_true(seen.report.output_truncated && seen.needs_store);
    assert_int_equal(seen.report.output_bytes, 588895);
    assert_memory_equal(streamed_text(), "1\n2\n", 4);
    assert_non_null(strstr(text, "bytes left out"));
    assert_string_equal(text + strlen(text) - 7, "100000\n");
}

static void a_new_keeper_reads_output_and_cancels(void **state)
{
    int watch = -1;
    (void)state;
    configure("{\"command\":\"echo begun; exec sleep 600\"}");
    assert_int_equal(close(start(0)), 0);
    await_output();
    assert_int_equal(seen.stage, SUPERVISOR_RUNNING);
    assert_string_equal(streamed_text(), "begun\n");
    assert_int_equal(supervisor_start(slot, &host, &assignment, 0, &watch, &err), STATUS_BUSY);
    watch = supervisor_watch(slot);
    supervisor_cancel(watch, REASON_REPLACED);
    await_end(watch);
    assert_true(seen.report.outcome == RUN_CANCELLED && seen.report.reason == REASON_REPLACED);
    assert_int_equal(supervisor_watch(slot), -1);
    assignment.attempt++; /* the slot has the result of another attempt */
    look();
    assert_int_equal(seen.stage, SUPERVISOR_VANISHED);
    assert_true(seen.output_size > 0 && !seen.needs_store);
}

static void the_timeout_kills_a_command_that_ignores_the_signal(void **state)
{
    (void)state;
    assignment.timeout_ms = 100;
    assignment.grace_ms = 50;
    configure("{\"command\":\"trap '' TERM; sleep 600\"}");
    run_until(RUN_TIMEOUT);
    assert_error_has("timed out");
}

/* The lease is an hour longer than its grace period, so only the time of the cancel is near. */
static void the_lease_ends_a_run_unless_it_is_extended(void **state)
{
    const int64_t hour_ms = 3600 * 1000;
    (void)state;
    assignment.lease_grace_ms = hour_ms;
    configure("{\"command\":\"exec sleep 600\"}");
    const int64_t began_ms = boot_ms();
    const int watch = start(began_ms + hour_ms + 1500);
    supervisor_extend(watch, began_ms + hour_ms + 2000);
    supervisor_extend(watch, began_ms);
    const bool was_in_time = boot_ms() < began_ms + 1400;
    await_end(watch);
    assert_true(!was_in_time || boot_ms() >= began_ms + 1900);
    assert_true(seen.report.outcome == RUN_LOST && seen.report.reason == REASON_NODE_LOSS);

    configure("{\"command\":\"echo ran\"}");
    await_end(start(1));
    assert_true(seen.report.outcome == RUN_LOST && seen.report.started_ms == 0);
    assignment.outlives_lease = true;
    await_end(start(1));
    assert_int_equal(seen.report.outcome, RUN_SUCCESS);
}

static void a_run_that_the_cluster_has_given_up_ends_as_at_the_end_of_its_lease(void **state)
{
    (void)state;
    assignment.grace_ms = 3600 * 1000;
    assignment.lease_grace_ms = 50;
    configure("{\"command\":\"trap '' TERM; echo begun; sleep 600\"}");
    int watch = start(0);
    await_output();
    supervisor_cancel(watch, REASON_NODE_LOSS);
    await_end(watch);
    assert_true(seen.report.outcome == RUN_LOST && seen.report.reason == REASON_NODE_LOSS);

    assignment.outlives_lease = true;
    configure("{\"command\":\"exec sleep 600\"}");
    watch = start(0);
    supervisor_cancel(watch, REASON_NODE_LOSS);
    supervisor_cancel(watch, REASON_USER);
    await_end(watch);
    assert_true(seen.report.outcome == RUN_CANCELLED && seen.report.reason == REASON_USER);
}

static void a_killed_supervisor_has_vanished(void **state)
{
    (void)state;
    /* The parent of the command is the guardian. */
    configure("{\"command\":\"cut -d' ' -f4 /proc/$PPID/stat; exec sleep 600\"}");
    const int watch = start(0);
    await_output();
    const pid_t pid = (pid_t)strtol(streamed_text(), NULL, 10);
    assert_true(pid > 1 && pid != getpid());
    assert_int_equal(kill(pid, SIGKILL), 0);
    await_end(watch);
    assert_int_equal(seen.stage, SUPERVISOR_VANISHED);
    assert_true(seen.report.outcome == RUN_LOST && seen.report.started_ms > 0 && seen.needs_store);
}

static void the_host_has_the_last_word(void **state)
{
    (void)state;
    configure("{\"command\":\"true\",\"user\":\"daemon\"}");
    run_until(RUN_FAILED);
    assert_error_has(geteuid() == 0 ? "add it to users in agent.yaml" : "run the agent as root");
    assert_true(seen.report.retry == CHRONOS_RETRY_NO && seen.report.started_ms == 0);
    configure("{\"command\":\"true\"}");
    strcpy(assignment.team_user, "daemon");
    run_until(RUN_FAILED);
    assert_error_has("\"daemon\"");
    strcpy(assignment.executor, "sql");
    run_until(RUN_FAILED);
    assert_error_has("add it to executors in agent.yaml");
}

static void a_third_party_executor_runs_in_its_own_process(void **state)
{
    static const struct supervisor_executor probe = {.name = "probe", .file = PROBE_FILE};
    (void)state;
    host.executors = &probe;
    host.executor_count = 1;
    host.default_user = "root"; /* other users may not reach the build folder */
    strcpy(assignment.executor, "probe");
    configure("{\"output\":5}");
    run_until(RUN_SUCCESS);
    assert_int_equal(seen.report.output_bytes, 5);
}

/* --- root --- */

static void commands_run_as_under_cron(void **state)
{
    char expected[512];
    (void)state;
    if (!has_own_users)
        skip();
    configure("{\"command\":\"echo $(id -u) $(id -G) $LOGNAME $HOME $PWD; grep NoNewPrivs /proc/self/status\"}");
    run_until(RUN_SUCCESS);
    (void)snprintf(expected, sizeof expected, "4100 4100 4101 worker %s %s\nNoNewPrivs:\t0\n", directory, directory);
    assert_string_equal(text_of(seen.report.output_head), expected);
    configure(
        "{\"user\":\"0\",\"command\":\"[ \\\"$(grep CapEff /proc/$$/status)\\\" = \\\"$(grep CapEff /proc/%d/status)\\\" ]\"}",
        (int)getpid());
    run_until(RUN_SUCCESS);
    host.user_count = 0;
    run_until(RUN_FAILED);
    assert_error_has("does not allow \"0\"");
    assert_int_equal(directory_make(path_of("var/spool/cron"), 0755, &err), STATUS_OK);
    put_file("var/spool/cron/root", 0600, "");
    put_file("var/spool/cron/worker", 0600, "");
    host.crontabs_root = directory;
    host.default_user = "";
    run_until(RUN_FAILED);
    assert_error_has("does not allow \"0\"");
    configure("{\"user\":\"worker\",\"command\":\"test $(id -u) = 4100\"}");
    run_until(RUN_SUCCESS);
}

static void references_do_not_read_as_root(void **state)
{
    (void)state;
    if (!has_own_users)
        skip();
    put_file("private", 0640, "only for root");
    put_file("public", 0644, "for everybody");
    configure("{\"command\":\"test ${#X} = 13\",\"env\":{\"X\":\"${file:%s}\"}}", path_of("public"));
    run_until(RUN_SUCCESS);
    configure("{\"command\":\"true\",\"env\":{\"X\":\"${file:%s}\"}}", path_of("private"));
    run_until(RUN_FAILED);
    assert_error_has("Permission denied");
    assignment.overrides = (struct bytes){"{\"user\":\"root\"}", 15};
    run_until(RUN_SUCCESS);
    assignment.overrides.size = 0;
    configure("{\"command\":\"true\",\"env\":{\"X\":\"${file:/proc/self/status}\"}}");
    run_until(RUN_FAILED);
    assert_error_has("no job may refer to it");
    assert_int_equal(setenv("OF_THE_KEEPER", "value", 1), 0);
    configure("{\"command\":\"true\",\"env\":{\"X\":\"${env:OF_THE_KEEPER}\"}}");
    run_until(RUN_FAILED);
    assert_error_has("is not set");
    strcpy(assignment.executor, "http"); /* it fails before it connects */
    configure("{\"url\":\"${file:%s}\"}", path_of("private"));
    run_until(RUN_FAILED);
    assert_error_has("Permission denied");
}

static void a_command_gets_a_pam_session(void **state)
{
    char rules[1024];
    (void)state;
    if (!has_own_users || access("/etc/pam.d/chronos", F_OK) != 0)
        skip();
    host.uses_pam = true;
    put_file("environment", 0644, "A=session\nB=session\nCHRONOS_ATTEMPT=0\n");
    put_file("limits", 0644, "worker - nofile 321\n");
    (void)snprintf(
        rules, sizeof rules,
        "auth required pam_permit.so\naccount required pam_permit.so\n"
        "session required pam_env.so envfile=%s/environment\nsession required pam_limits.so conf=%s/limits\n",
        directory, directory);
    put_file("pam/chronos", 0644, rules);
    configure("{\"command\":\"echo $A $B $(ulimit -n)\",\"env\":{\"B\":\"job\"}}");
    run_until(RUN_SUCCESS);
    assert_string_equal(text_of(seen.report.output_head), "session job 321\n");

    put_file("app.env", 0644, "A=file\nB=file\n");
    configure("{\"command\":\"echo $A $B\",\"env\":{\"B\":\"job\"},\"env_file\":\"%s/app.env\"}", directory);
    run_until(RUN_SUCCESS);
    assert_string_equal(text_of(seen.report.output_head), "file job\n");
    put_file("app.env", 0600, "A=of root\n");
    run_until(RUN_FAILED);
    assert_error_has("Permission denied");

    put_file("pam/chronos", 0644, "account required pam_deny.so\n");
    run_until(RUN_FAILED);
    assert_error_has("PAM refuses the user \"worker\"");
}

static void a_full_disk_takes_the_result(void **state)
{
    static const char block[4096];
    (void)state;
    if (!has_own_users)
        skip();
    supervisor_slot_clear(slot);
    const int filler = openat(slot.folder, "filler", O_WRONLY | O_CREAT, 0600);
    while (write(filler, block, sizeof block) > 0)
        continue;
    assert_int_equal(supervisor_slot_prepare((struct supervisor_slot){slot.folder, 1}, &err), STATUS_NO_SPACE);
    configure("{\"command\":\"seq 10000\"}");
    run_until(RUN_SUCCESS);
    assert_true(seen.report.output_tail.size > 0 && !seen.needs_store);
    assert_memory_equal(seen.report.output_digest, block, sizeof seen.report.output_digest);
    assert_true(close(filler) == 0 && unlinkat(slot.folder, "filler", 0) == 0);
}

/* --- the machine of the tests --- */

static void make_own_users(void)
{
    char users[512];
    (void)snprintf(users, sizeof users,
                   "root:x:0:0::/:/bin/sh\ndaemon:x:1:1::/:/bin/sh\nworker:x:4100:4100::%s:/bin/sh\n", directory);
    put_file("passwd", 0644, users);
    put_file("group", 0644, "root:x:0:\nworker:x:4100:\nextra:x:4101:worker\n");
    assert_int_equal(mkdir(path_of("pam"), 0755), 0);
    put_file("pam/chronos", 0644, "");
    assert_int_equal(mount(path_of("passwd"), "/etc/passwd", NULL, MS_BIND, NULL), 0);
    assert_int_equal(mount(path_of("group"), "/etc/group", NULL, MS_BIND, NULL), 0);
    (void)mount(path_of("pam"), "/etc/pam.d", NULL, MS_BIND, NULL); /* the machine may have no PAM */
    assert_int_equal(mount("slots", path_of("slots"), "tmpfs", 0, "size=1m,mode=700"), 0);
}

static int set_up(void **state)
{
    (void)state;
    (void)signal(SIGPIPE, SIG_IGN);
    assert_true(mkdtemp(directory) != NULL && chmod(directory, 0755) == 0 && mkdir(path_of("slots"), 0700) == 0);
    has_own_users =
        geteuid() == 0 && unshare(CLONE_NEWNS) == 0 && mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0;
    if (has_own_users)
        make_own_users();
    slot.folder = open(path_of("slots"), O_RDONLY | O_DIRECTORY);
    return supervisor_slot_prepare(slot, &err) != STATUS_OK;
}

static int tear_down(void **state)
{
    (void)state;
    if (has_own_users)
        (void)umount2(path_of("slots"), MNT_DETACH);
    return directory_remove_tree(directory, &err) != STATUS_OK;
}

int main(int argc, char **argv)
{
    if (argc == 2 && strcmp(argv[1], SUPERVISOR_ROLE) == 0)
        supervisor_main();

    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_command_gets_its_variables_and_secrets_are_masked, reset),
        cmocka_unit_test_setup(long_output_keeps_its_beginning_and_end, reset),
        cmocka_unit_test_setup(a_new_keeper_reads_output_and_cancels, reset),
        cmocka_unit_test_setup(the_timeout_kills_a_command_that_ignores_the_signal, reset),
        cmocka_unit_test_setup(the_lease_ends_a_run_unless_it_is_extended, reset),
        cmocka_unit_test_setup(a_run_that_the_cluster_has_given_up_ends_as_at_the_end_of_its_lease, reset),
        cmocka_unit_test_setup(a_killed_supervisor_has_vanished, reset),
        cmocka_unit_test_setup(the_host_has_the_last_word, reset),
        cmocka_unit_test_setup(a_third_party_executor_runs_in_its_own_process, reset),
        cmocka_unit_test_setup(commands_run_as_under_cron, reset),
        cmocka_unit_test_setup(references_do_not_read_as_root, reset),
        cmocka_unit_test_setup(a_command_gets_a_pam_session, reset),
        cmocka_unit_test_setup(a_full_disk_takes_the_result, reset),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
