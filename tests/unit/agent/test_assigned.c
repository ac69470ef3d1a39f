/* The assignments that an agent does not start, and what it tells the cluster about them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/keeper.h"
#include "lib/base/file.h"
#include "lib/base/system_clock.h"

static struct paths paths;
static struct keeper keeper;
static struct error err;

/* The linker replaces the link and the writes of the journal (--wrap). */
static struct {
    uint32_t count, restarts;
    struct run_report report; /* the newest, with `error` */
    char error[ERROR_TEXT_SIZE];
} sent;
static bool is_disk_broken;

void __wrap_uplink_send(struct uplink *uplink, enum protocol_type type, const void *message);
void __wrap_uplink_send(struct uplink *uplink, enum protocol_type type, const void *message)
{
    (void)uplink;
    assert_int_equal(type, PROTOCOL_REPORT);
    sent.count++;
    sent.report = ((const struct protocol_report *)message)->report;
    (void)snprintf(sent.error, sizeof sent.error, "%.*s", (int)sent.report.error.size,
                   (const char *)sent.report.error.data);
}

__typeof__(uplink_has_room) __wrap_uplink_has_room;
bool __wrap_uplink_has_room(const struct uplink *uplink)
{
    (void)uplink;
    return true;
}

__typeof__(uplink_flush) __wrap_uplink_flush;
void __wrap_uplink_flush(struct uplink *uplink)
{
    (void)uplink;
}

__typeof__(connection_restart) __wrap_connection_restart;
void __wrap_connection_restart(struct keeper *of)
{
    (void)of;
    sent.restarts++;
}

__typeof__(keeper_running) __wrap_keeper_running;
uint32_t __wrap_keeper_running(const struct keeper *of)
{
    return assigned_running(&of->assigned);
}

__typeof__(pwrite) __real_pwrite, __wrap_pwrite;
ssize_t __wrap_pwrite(int fd, const void *data, size_t size, off_t at)
{
    errno = EIO;
    return is_disk_broken ? -1 : __real_pwrite(fd, data, size, at);
}

static void open_keeper(void)
{
    keeper = (struct keeper){.paths = &paths, .settings.max_runs = 1, .connection.stage = CONNECTION_UP};
    assert_int_equal(journal_open(paths.journal, &keeper.journal, &err), STATUS_OK);
    assert_int_equal(assigned_open(&keeper, &err), STATUS_OK);
}

static void close_keeper(void)
{
    assigned_close(&keeper.assigned);
    journal_close(&keeper.journal);
}

static int set_up(void **state)
{
    (void)state;
    paths = (struct paths){.data = "/tmp/chronos-assigned-XXXXXX", .settings = "agent.yaml"};
    assert_non_null(mkdtemp(paths.data));
    assert_int_equal(path_join(paths.journal, sizeof paths.journal, paths.data, "journal", &err), STATUS_OK);
    assert_int_equal(path_join(paths.runs, sizeof paths.runs, paths.data, "runs", &err), STATUS_OK);
    memset(&sent, 0, sizeof sent);
    is_disk_broken = false;
    open_keeper();
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    close_keeper();
    return directory_remove_tree(paths.data, &err);
}

static struct protocol_assign in_time(uint32_t attempt)
{
    return (struct protocol_assign){.attempt = {{{7}}, attempt}, .latest_start_boot_ms = INT64_MAX};
}

/* `described` is the attempt that the assignment itself names. */
static void assign(struct protocol_assign message, struct protocol_attempt described)
{
    const struct run_assignment assignment = {
        .execution = described.run, .attempt = described.number, .job_name = "job", .executor = "shell"};
    struct buffer encoded;
    buffer_init(&encoded, RUN_ASSIGNMENT_MAX);
    run_assignment_encode(&assignment, &encoded);
    message.assignment = buffer_bytes(&encoded);
    assigned_assign(&keeper, &message);
    buffer_deinit(&encoded);
    (void)assigned_work(&keeper);
}

static void expect_report(uint32_t count, enum report_kind kind, enum run_status outcome, const char *words)
{
    assert_int_equal(sent.count, count);
    assert_int_equal(sent.report.kind, kind);
    assert_int_equal(sent.report.outcome, outcome);
    if (strstr(sent.error, words) == NULL)
        fail_msg("\"%s\" lacks \"%s\"", sent.error, words);
}

static void an_attempt_that_may_run_elsewhere_goes_back(void **state)
{
    struct protocol_assign late = in_time(1), without_lease = in_time(2);
    (void)state;
    late.latest_start_boot_ms = clock_boot_ms() - 1;
    assign(late, late.attempt);
    expect_report(1, REPORT_RELEASED, RUN_FAILED, "after its latest start");
    without_lease.lease_boot_ms = clock_boot_ms();
    assign(without_lease, without_lease.attempt);
    expect_report(2, REPORT_RELEASED, RUN_FAILED, "after the end of its lease");
    assert_false(assigned_has_lease(&keeper.assigned));
    assert_int_equal(journal_set_paused(&keeper.journal, true, &err), STATUS_OK);
    assign(in_time(3), in_time(3).attempt);
    expect_report(3, REPORT_RELEASED, RUN_FAILED, "the host is paused");
}

static void a_wrong_assignment_fails(void **state)
{
    const struct protocol_assign empty = in_time(4);
    (void)state;
    assign(in_time(1), in_time(2).attempt);
    expect_report(1, REPORT_FINISHED, RUN_FAILED, "for another attempt");
    assign(in_time(2), (struct protocol_attempt){{{8}}, 2});
    expect_report(2, REPORT_FINISHED, RUN_FAILED, "for another attempt");
    assign(in_time(3), in_time(3).attempt);
    expect_report(3, REPORT_FINISHED, RUN_FAILED, "agent.yaml allows no user");
    assigned_assign(&keeper, &empty);
    (void)assigned_work(&keeper);
    expect_report(4, REPORT_FINISHED, RUN_FAILED, "damaged");
}

static void a_refusal_outlasts_a_restart_and_is_never_started(void **state)
{
    const struct protocol_assign message = in_time(1);
    (void)state;
    assign(message, message.attempt);
    assign(message, message.attempt);
    assigned_cancel(&keeper.assigned, &(struct protocol_cancel){message.attempt, REASON_USER});
    expect_report(1, REPORT_FINISHED, RUN_FAILED, "allows no user");
    close_keeper();
    open_keeper();
    (void)assigned_work(&keeper);
    expect_report(2, REPORT_FINISHED, RUN_FAILED, "allows no user");
    assigned_acknowledge(&keeper, &message.attempt);
    assert_int_equal(keeper.assigned.count, 0);
    assign(message, message.attempt);
    expect_report(3, REPORT_FINISHED, RUN_LOST, "no longer has this attempt");
}

static void nothing_starts_without_its_record(void **state)
{
    const struct protocol_assign recorded = in_time(1), message = in_time(2);
    (void)state;
    assign(recorded, recorded.attempt);
    is_disk_broken = true;
    assign(message, message.attempt);
    expect_report(2, REPORT_FINISHED, RUN_FAILED, strerror(EIO));
    assigned_acknowledge(&keeper, &message.attempt);
    assigned_acknowledge(&keeper, &recorded.attempt);
    assert_int_equal(keeper.assigned.count, 0);
}

static void a_full_list_ends_the_link(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < PROTOCOL_OPEN_MAX; i++)
        assert_non_null(assigned_append(&keeper.assigned));
    keeper.connection.stage = CONNECTION_WAITING;
    assign(in_time(1), in_time(1).attempt);
    assert_int_equal(sent.restarts, 1);
    assert_int_equal(journal_find(&keeper.journal, &(struct id){{7}}, 1), -1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(an_attempt_that_may_run_elsewhere_goes_back, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_wrong_assignment_fails, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_refusal_outlasts_a_restart_and_is_never_started, set_up, tear_down),
        cmocka_unit_test_setup_teardown(nothing_starts_without_its_record, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_full_list_ends_the_link, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
