/* Rules of jobs in apply: limits on runs, queues, locks, resources, pings, backfills, replays. */
#include <string.h>

#include "../fixture.h"
#include "state/rows/members.h"

static bool is_enabled(struct fixture *f, const struct id *id, enum disabled_reason *ret_reason)
{
    struct state_view view;
    struct job_row row;
    OK(state_view_begin(f->state, &view, &failure));
    OK(state_get_job(&view, id, &row, &failure));
    *ret_reason = row.disabled_reason;
    assert_int_equal(row.disabled_ms != 0, row.disabled_reason > DISABLED_USER); /* by itself */
    state_view_end(&view);
    return row.enabled;
}

#define assert_enabled(f, id, wanted, why)                                                                             \
    do {                                                                                                               \
        enum disabled_reason reason_;                                                                                  \
        assert_int_equal(is_enabled(f, id, &reason_), wanted);                                                         \
        assert_int_equal(reason_, why);                                                                                \
    } while (0)

static struct id fire_at(struct fixture *f, uint64_t serial)
{
    struct id run;
    f->now_ms += 60000;
    (void)fire(f, serial, TRIGGER_SCHEDULE, NULL, &run);
    return run;
}

static void run_to_end(struct fixture *f, const struct id *run, const struct placement_node *node, enum run_status end)
{
    assert_int_equal(assign(f, run, 0, node).status, STATUS_OK);
    struct run_report started = report_of(f, run, REPORT_STARTED);
    assert_int_equal(report(f, &started).status, STATUS_OK);
    f->now_ms += 1000;
    assert_int_equal(finish(f, run, end).status, STATUS_OK);
}

static void max_runs_disables_the_job(void **state)
{
    struct fixture *f = *state;
    struct placement_node node = node_up(f, "n1", 1);
    struct job_spec spec = spec_named("a");
    struct id id, run;
    spec.concurrency = CONCURRENCY_ALLOW;
    spec.rules.max_runs = 2;
    uint64_t serial = create_job(f, &spec, &id);
    run = fire_at(f, serial);
    run_to_end(f, &run, &node, RUN_SUCCESS);
    assert_int_equal(trigger(f, &id, false, &node, &run).status, STATUS_OK); /* does not count */
    assert_enabled(f, &id, true, DISABLED_NONE);
    run = fire_at(f, serial);
    assert_enabled(f, &id, false, DISABLED_MAX_RUNS);
    run_to_end(f, &run, &node, RUN_SUCCESS); /* the last one goes on */
    assert_int_equal(enable_job(f, &id, true, NULL).status, STATUS_OK);
    (void)fire_at(f, serial);
    assert_enabled(f, &id, true, DISABLED_NONE); /* counted anew */
}

/* Of one decision with three due times, two run and one is dropped. */
static void due_times_beyond_max_runs_are_dropped(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("a");
    struct id id;
    spec.concurrency = CONCURRENCY_ALLOW;
    spec.rules.max_runs = 2;
    uint64_t serial = create_job(f, &spec, &id);
    struct decided_due_time due_times[3];
    int64_t mark = marks_of(f, serial).mark_ms;
    f->now_ms += 10000;
    for (int i = 0; i < 3; i++)
        due_times[i] = (struct decided_due_time){.execution = fixture_id(f),
                                                 .scheduled_ms = mark + 1000 * (i + 1),
                                                 .trigger = TRIGGER_CATCHUP,
                                                 .node = NODE_NONE};
    struct decision decision = {.serial = serial,
                                .job_version = 1,
                                .from_mark_ms = mark,
                                .to_mark_ms = mark + 5000,
                                .due_time_count = 3,
                                .due_times = due_times};
    assert_int_equal(decide(f, &decision, NULL).status, STATUS_OK);
    assert_int_equal(marks_of(f, serial).active, 2);
    assert_int_equal(count_rows(f, STATE_RANGES), 1);
    assert_enabled(f, &id, false, DISABLED_MAX_RUNS);
}

static void failures_disable_the_job_and_its_queue(void **state)
{
    struct fixture *f = *state;
    struct placement_node node = node_up(f, "n1", 1);
    struct job_spec spec = spec_named("a");
    struct id id, runs[3], waiting;
    spec.concurrency = CONCURRENCY_QUEUE_ALL;
    spec.retry.max_attempts = 1;
    spec.rules.disable_on_failure = 2;
    uint64_t serial = create_job(f, &spec, &id);
    for (int i = 0; i < 3; i++) {
        runs[i] = fire_at(f, serial);
        if (i == 2)
            waiting = fire_at(f, serial);
        run_to_end(f, &runs[i], &node, i == 1 ? RUN_SUCCESS : RUN_FAILED); /* a success begins anew */
        assert_enabled(f, &id, true, DISABLED_NONE);
    }
    run_to_end(f, &waiting, &node, RUN_TIMEOUT);
    assert_enabled(f, &id, false, DISABLED_FAILURES);
    assert_int_equal(enable_job(f, &id, true, NULL).status, STATUS_OK);
    runs[0] = fire_at(f, serial);
    runs[1] = fire_at(f, serial);
    run_to_end(f, &runs[0], &node, RUN_FAILED);
    runs[2] = fire_at(f, serial);
    run_to_end(f, &runs[1], &node, RUN_TIMEOUT);
    assert_enabled(f, &id, false, DISABLED_FAILURES);
    assert_ended(f, &runs[2], RUN_SKIPPED, "failures");
}

static void queues_hold_one_or_all(void **state)
{
    struct fixture *f = *state;
    for (int all = 0; all < 2; all++) {
        struct job_spec spec = spec_named(all ? "all" : "one");
        struct id id, runs[4];
        spec.concurrency = all ? CONCURRENCY_QUEUE_ALL : CONCURRENCY_QUEUE;
        uint64_t serial = create_job(f, &spec, &id);
        for (int i = 0; i < 4; i++)
            runs[i] = fire_at(f, serial);
        assert_int_equal(marks_of(f, serial).waiting, all ? 3 : 1);
        if (!all)
            assert_ended(f, &runs[2], RUN_SKIPPED, "overlap");
    }
}

static uint32_t waiting_after(struct fixture *f, const char *name, enum concurrency now, struct id runs[5])
{
    struct job_spec spec = spec_named(name);
    struct id id;
    spec.concurrency = CONCURRENCY_QUEUE_ALL;
    uint64_t serial = create_job(f, &spec, &id);
    for (int i = 0; i < 5; i++)
        runs[i] = fire_at(f, serial);
    spec.concurrency = now;
    spec.max_concurrent = 3;
    assert_int_equal(put_job(f, &spec, &id, 1, false, NULL).status, STATUS_OK);
    return marks_of(f, serial).waiting;
}

static void another_policy_applies_to_runs_that_wait(void **state)
{
    struct fixture *f = *state;
    struct id runs[5];
    assert_int_equal(waiting_after(f, "a", CONCURRENCY_QUEUE, runs), 1);
    assert_int_equal(need_open_run(f, &runs[1]).phase, PHASE_WAITING); /* the oldest stays */
    assert_ended(f, &runs[2], RUN_SKIPPED, "overlap");
    assert_int_equal(waiting_after(f, "b", CONCURRENCY_REPLACE, runs), 1);
    assert_int_equal(need_open_run(f, &runs[4]).phase, PHASE_WAITING); /* the newest stays */
    assert_ended(f, &runs[1], RUN_SKIPPED, "superseded");
    assert_int_equal(waiting_after(f, "c", CONCURRENCY_FORBID, runs), 0);
    assert_int_equal(waiting_after(f, "d", CONCURRENCY_ALLOW, runs), 0);
    assert_int_equal(need_open_run(f, &runs[2]).phase, PHASE_READY);
    assert_ended(f, &runs[3], RUN_SKIPPED, "max_concurrent");
}

/* --- locks --- */

static struct job_spec locking(const char *name, const char *locks, size_t size)
{
    struct job_spec spec = spec_named(name);
    spec.retry.max_attempts = 2;
    spec.rules.locks = (struct bytes){locks, size};
    return spec;
}

static void a_lock_is_held_by_one_run(void **state)
{
    static const char both[] = "disk\0tape", disk[] = "disk";
    struct fixture *f = *state;
    struct placement_node node = node_up(f, "n1", 1);
    struct job_spec a = locking("a", both, sizeof both), b = locking("b", disk, sizeof disk);
    struct id id, first, second;
    uint64_t serial_a = create_job(f, &a, &id), serial_b = create_job(f, &b, &id);
    first = fire_at(f, serial_a);
    second = fire_at(f, serial_b);
    assert_int_equal(need_open_run(f, &second).reason, REASON_LOCK);
    assert_int_equal(assign(f, &first, 0, &node).status, STATUS_OK);
    assert_int_equal(count_rows(f, STATE_HOLDERS), 2);
    assert_int_equal(assign(f, &second, 0, &node).status, STATUS_STALE);
    assert_int_equal(finish(f, &first, RUN_FAILED).status, STATUS_OK); /* waits for its second attempt, without locks */
    assert_int_equal(need_open_run(f, &first).phase, PHASE_BACKOFF);
    assert_int_equal(count_rows(f, STATE_HOLDERS), 0);
    assert_int_equal(assign(f, &second, 0, &node).status, STATUS_OK);
    assert_int_equal(close_run(f, &second, REASON_NODE_LOSS).status, STATUS_OK);
    assert_int_equal(count_rows(f, STATE_HOLDERS), 0);
}

static struct apply_result put_resource(struct fixture *f, enum resource_kind kind, const char *name, int64_t version,
                                        const char *document)
{
    struct buffer command = command_buffer();
    struct resource_put put = {.kind = kind, .expected_version = version, .document = {document, strlen(document)}};
    memcpy(put.name, name, strlen(name) + 1);
    resource_put_encode(&put, &command);
    return fixture_apply(f, &command);
}

static void a_lock_may_have_room_for_several(void **state)
{
    static const char disk[] = "disk";
    struct fixture *f = *state;
    struct placement_node node = node_up(f, "n1", 1);
    struct job_spec spec = locking("a", disk, sizeof disk);
    struct id id, runs[3];
    spec.concurrency = CONCURRENCY_ALLOW;
    uint64_t serial = create_job(f, &spec, &id);
    assert_int_equal(put_resource(f, RESOURCE_LOCK, "disk", 0, "{\"capacity\":2}").status, STATUS_OK);
    for (int i = 0; i < 3; i++) {
        runs[i] = fire_at(f, serial);
        assert_int_equal(assign(f, &runs[i], 0, &node).status, i < 2 ? STATUS_OK : STATUS_STALE);
    }
}

/* --- resources --- */

static void resources_have_versions(void **state)
{
    static const char names[] = "holidays";
    struct fixture *f = *state;
    struct job_spec spec = spec_named("a");
    struct id id;
    assert_int_equal(put_resource(f, RESOURCE_CALENDAR, "holidays", RESOURCE_VERSION_NONE, "{}").version, 1);
    assert_int_equal(put_resource(f, RESOURCE_CALENDAR, "holidays", RESOURCE_VERSION_NONE, "{}").status, STATUS_EXISTS);
    assert_int_equal(put_resource(f, RESOURCE_CALENDAR, "holidays", 2, "{}").status, STATUS_VERSION_MISMATCH);
    assert_int_equal(put_resource(f, RESOURCE_CALENDAR, "holidays", 1, "{\"days\":[]}").version, 2);
    spec.rules.exclude = (struct bytes){names, sizeof names};
    (void)create_job(f, &spec, &id);
    assert_int_equal(put_resource(f, RESOURCE_CALENDAR, "holidays", 0, "").status, STATUS_CONFLICT); /* it is in use */
    assert_int_equal(delete_job(f, &id, false, NULL).status, STATUS_OK);
    assert_int_equal(put_resource(f, RESOURCE_CALENDAR, "holidays", 0, "").status, STATUS_OK);
    assert_int_equal(put_resource(f, RESOURCE_CALENDAR, "holidays", 0, "").status, STATUS_NOT_FOUND);
    assert_int_equal(count_rows(f, STATE_LINKS) + count_rows(f, STATE_RESOURCES), 0);
}

/* --- jobs that report by HTTP --- */

static struct apply_result ping_with(struct fixture *f, uint64_t serial, enum ping_kind kind, int64_t due_time_ms,
                                     const char *text)
{
    struct buffer command = command_buffer();
    struct ping item = {.serial = serial,
                        .kind = kind,
                        .exit_code = kind == PING_FAILED ? 3 : -1,
                        .due_time_ms = due_time_ms,
                        .execution = fixture_id(f),
                        .output = {text, strlen(text)},
                        .output_bytes = strlen(text)};
    ping_encode(&item, &command);
    return fixture_apply(f, &command);
}

static struct apply_result ping(struct fixture *f, uint64_t serial, enum ping_kind kind)
{
    return ping_with(f, serial, kind, 0, "done");
}

static struct apply_result run_out(struct fixture *f, const struct id *run)
{
    struct open_run open = need_open_run(f, run);
    struct close_attempt item = {.execution = *run, .attempt = open.attempt, .reason = REASON_NO_PING};
    struct buffer command = command_buffer();
    close_encode(&item, 1, &command);
    return fixture_apply(f, &command);
}

static void pings_end_runs(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("a");
    struct id id, run;
    spec.timeout_ms = 5000;
    spec.rules.ping_grace_ms = 30000;
    uint64_t serial = create_job(f, &spec, &id);
    run = fire_at(f, serial);
    assert_int_equal(ping(f, serial, PING_SUCCESS).status, STATUS_OK);
    assert_ended(f, &run, RUN_SUCCESS, "");
    run = fire_at(f, serial);
    assert_int_equal(run_out(f, &run).status, STATUS_STALE); /* its grace is not over */
    f->now_ms += 30000;
    assert_int_equal(run_out(f, &run).status, STATUS_OK);
    assert_ended(f, &run, RUN_FAILED, "no_ping");
    run = fire_at(f, serial);
    assert_int_equal(ping(f, serial, PING_START).status, STATUS_OK);
    assert_int_equal(need_open_run(f, &run).phase, PHASE_RUNNING);
    f->now_ms += 5000;
    assert_int_equal(run_out(f, &run).status, STATUS_OK);
    assert_ended(f, &run, RUN_TIMEOUT, "timeout");
    run = fire_at(f, serial);
    struct apply_result failed = ping(f, serial, PING_FAILED);
    assert_ended(f, &failed.id, RUN_FAILED, "");
    struct apply_result manual = ping(f, serial, PING_SUCCESS);
    assert_ended(f, &manual.id, RUN_SUCCESS, ""); /* nobody waited for it */
}

/* A grace longer than the time between two due times, with the default policy: each due time notices that no ping
 * comes. */
static void runs_wait_for_pings_side_by_side(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("a");
    struct id id, runs[3];
    spec.rules.ping_grace_ms = 300000;
    uint64_t serial = create_job(f, &spec, &id);
    for (int i = 0; i < 3; i++)
        runs[i] = fire_at(f, serial);
    assert_int_equal(marks_of(f, serial).waiting, 0);
    f->now_ms += 300000;
    for (int i = 0; i < 3; i++) {
        assert_int_equal(run_out(f, &runs[i]).status, STATUS_OK);
        assert_ended(f, &runs[i], RUN_FAILED, "no_ping");
    }
}

/* Otherwise they would stay open, and later runs would wait for them. */
static void runs_that_no_ping_can_reach_end(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("a");
    struct id id, started, awaited;
    spec.rules.ping_grace_ms = 300000;
    uint64_t serial = create_job(f, &spec, &id);
    started = fire_at(f, serial);
    assert_int_equal(ping(f, serial, PING_START).status, STATUS_OK);
    awaited = fire_at(f, serial);
    spec.rules.ping_grace_ms = 0;
    assert_int_equal(put_job(f, &spec, &id, 1, false, NULL).status, STATUS_OK);
    assert_ended(f, &started, RUN_CANCELLED, "user");
    assert_ended(f, &awaited, RUN_CANCELLED, "user");
    assert_int_equal(marks_of(f, serial).active, 0);
}

/* Clocks differ: a job elsewhere may begin before its due time. */
static void a_ping_before_its_due_time_counts_for_it(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("a");
    struct id id, unused;
    spec.rules.ping_grace_ms = 30000;
    uint64_t serial = create_job(f, &spec, &id);
    int64_t due_time_ms = f->now_ms + 60000;
    struct id run = ping_with(f, serial, PING_START, due_time_ms, "").id;
    assert_int_equal(need_open_run(f, &run).scheduled_ms, due_time_ms);
    assert_int_equal(need_open_run(f, &run).trigger, TRIGGER_SCHEDULE);
    unused = fire_at(f, serial);
    assert_int_equal(f->now_ms, due_time_ms);
    assert_false(get_open(f, &unused, &(struct open_run){.attempt = 0}));
    assert_int_equal(marks_of(f, serial).active, 1);
    assert_int_equal(ping(f, serial, PING_FAILED).status, STATUS_OK);
    assert_ended(f, &run, RUN_FAILED, "");
    due_time_ms += 60000;
    f->now_ms += 40000; /* otherwise it is a repeat */
    run = ping_with(f, serial, PING_FAILED, due_time_ms, "").id;
    assert_ended(f, &run, RUN_FAILED, "");
    f->now_ms += 20000;
    run = ping_with(f, serial, PING_SUCCESS, due_time_ms, "").id; /* again: that due time has its run */
    cJSON *text = text_of(f, &run);
    assert_string_equal(cJSON_GetObjectItem(text, "trigger")->valuestring, "manual");
    cJSON_Delete(text);
}

static void a_repeated_ping_changes_nothing(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("a");
    struct id id;
    spec.rules.ping_grace_ms = 30000;
    uint64_t serial = create_job(f, &spec, &id);
    (void)fire_at(f, serial);
    for (int i = 0; i < 3; i++)
        assert_int_equal(ping(f, serial, PING_START).status, STATUS_OK);
    for (int i = 0; i < 3; i++)
        assert_int_equal(ping(f, serial, PING_SUCCESS).status, STATUS_OK);
    assert_int_equal(marks_of(f, serial).executions, 1);
    assert_int_equal(ping(f, serial, PING_FAILED).status, STATUS_OK); /* says something else */
    assert_int_equal(marks_of(f, serial).executions, 2);
    f->now_ms += 10000;
    assert_int_equal(ping(f, serial, PING_FAILED).status, STATUS_OK); /* too late for a repeat */
    assert_int_equal(marks_of(f, serial).executions, 3);
    assert_int_equal(ping(f, serial, PING_LOG).status, STATUS_OK);
    assert_int_equal(marks_of(f, serial).active, 0);
}

static void check_output(struct fixture *f, const struct id *run, const char *output, int bytes, bool is_truncated)
{
    cJSON *text = text_of(f, run);
    assert_string_equal(cJSON_GetObjectItem(text, "output")->valuestring, output);
    assert_int_equal(cJSON_GetObjectItem(text, "output_bytes")->valueint, bytes);
    assert_int_equal(cJSON_IsTrue(cJSON_GetObjectItem(text, "output_truncated")), is_truncated);
    cJSON_Delete(text);
}

static void what_pings_bring_is_the_output(void **state)
{
    struct fixture *f = *state;
    static char longest[PING_OUTPUT_MAX + 1];
    struct job_spec spec = spec_named("a");
    struct id id, run;
    spec.rules.ping_grace_ms = 30000;
    uint64_t serial = create_job(f, &spec, &id);
    run = fire_at(f, serial);
    (void)ping_with(f, serial, PING_LOG, 0, "one");
    (void)ping_with(f, serial, PING_START, 0, "two\n");
    (void)ping_with(f, serial, PING_LOG, 0, "three\n");
    check_output(f, &run, "one\ntwo\nthree\n", 14, false);
    (void)ping_with(f, serial, PING_SUCCESS, 0, "four");
    check_output(f, &run, "one\ntwo\nthree\nfour", 18, false);
    memset(longest, 'x', PING_OUTPUT_MAX);
    run = fire_at(f, serial);
    (void)ping_with(f, serial, PING_LOG, 0, longest);
    (void)ping_with(f, serial, PING_LOG, 0, "more");
    f->now_ms += 30000;
    assert_int_equal(run_out(f, &run).status, STATUS_OK);
    cJSON *text = text_of(f, &run);
    assert_int_equal(cJSON_GetObjectItem(text, "output_bytes")->valueint, PING_OUTPUT_MAX + 5);
    cJSON_Delete(text);
}

static bool leads_to(struct fixture *f, const char *key, uint64_t wanted)
{
    struct state_view view;
    uint64_t serial = 0;
    OK(state_view_begin(f->state, &view, &failure));
    enum status status = state_find_ping(&view, (struct bytes){key, strlen(key)}, &serial, &failure);
    state_view_end(&view);
    assert_true(status == STATUS_OK || status == STATUS_NOT_FOUND);
    return status == STATUS_OK && serial == wanted;
}

static void a_key_leads_to_its_job(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("a"), other = spec_named("b");
    struct id id, other_id;
    spec.rules.ping_grace_ms = other.rules.ping_grace_ms = 1000;
    spec.rules.ping_key = (struct bytes){"abcdefgh-1", 11};
    other.rules.ping_key = (struct bytes){"abcdefgh-2", 11};
    uint64_t serial = create_job(f, &spec, &id), other_serial = create_job(f, &other, &other_id);
    assert_true(leads_to(f, "abcdefgh-1", serial) && leads_to(f, "abcdefgh-2", other_serial));
    assert_false(leads_to(f, "abcdefgh-3", serial) || leads_to(f, "abcdefgh-", serial) ||
                 leads_to(f, "abcdefgh-11", serial) || leads_to(f, "", serial));
    struct buffer renewal = command_buffer();
    ping_key_encode(&(struct ping_key){.serial = serial, .expected_version = 1, .key = "zyx"}, &renewal);
    assert_int_equal(fixture_apply(f, &renewal).status, STATUS_OK);
    assert_true(leads_to(f, "zyx", serial) && !leads_to(f, "abcdefgh-1", serial));
    assert_int_equal(enable_job(f, &id, false, NULL).status, STATUS_OK);
    assert_true(leads_to(f, "zyx", serial));
    assert_int_equal(delete_job(f, &id, false, NULL).status, STATUS_OK);
    assert_false(leads_to(f, "zyx", serial));
    assert_int_equal(count_rows(f, STATE_LINKS), 1);
}

/* --- backfill and replay --- */

static struct apply_result step(struct fixture *f, struct backfill *backfill, const int64_t *due_times, uint32_t count,
                                struct id *ret_runs)
{
    struct buffer command = command_buffer();
    struct backfill_due_time items[4];
    for (uint32_t i = 0; i < count; i++)
        items[i] = (struct backfill_due_time){.execution = ret_runs[i] = fixture_id(f), .scheduled_ms = due_times[i]};
    backfill->due_times = items;
    backfill->due_time_count = count;
    backfill_encode(backfill, &command);
    command_sign(&command, &(struct command_origin){.principal = "ann"});
    return fixture_apply(f, &command);
}

static void a_backfill_goes_on_from_its_cursor(void **state)
{
    struct fixture *f = *state;
    struct placement_node node = node_up(f, "n1", 1);
    struct job_spec spec = spec_named("a");
    struct id id, runs[3];
    (void)create_job(f, &spec, &id);
    struct backfill backfill = {.step = BACKFILL_BEGIN,
                                .job = id,
                                .id = fixture_id(f),
                                .row = {.from_ms = 1000, .to_ms = 4000, .parallel = 1, .total = 2, .cursor_ms = 999}};
    assert_int_equal(step(f, &backfill, NULL, 0, runs).status, STATUS_OK);
    assert_int_equal(step(f, &backfill, NULL, 0, runs).status, STATUS_EXISTS);
    backfill.step = BACKFILL_GO_ON;
    backfill.from_cursor_ms = 999;
    backfill.row.cursor_ms = 1000;
    backfill.row.position = 1;
    assert_int_equal(step(f, &backfill, (const int64_t[]){1000}, 1, runs).status, STATUS_OK);
    assert_int_equal(step(f, &backfill, (const int64_t[]){1000}, 1, &runs[2]).status, STATUS_STALE); /* said twice */
    assert_int_equal(need_open_run(f, &runs[0]).extras.triggered_by.size, sizeof "ann");
    run_to_end(f, &runs[0], &node, RUN_SUCCESS);
    assert_int_equal(count_rows(f, STATE_BACKFILLS), 1);
    backfill.from_cursor_ms = 1000;
    backfill.row.cursor_ms = 2000;
    backfill.row.position = 2;
    assert_int_equal(step(f, &backfill, (const int64_t[]){2000}, 1, runs).status, STATUS_OK);
    run_to_end(f, &runs[0], &node, RUN_SUCCESS);
    assert_int_equal(count_rows(f, STATE_BACKFILLS), 0);
}

/* The leader chose the runs for the old placement: none begins, and the due times stay. */
static void another_placement_leaves_the_due_times(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("a");
    struct id id, run;
    (void)create_job(f, &spec, &id);
    struct backfill backfill = {.step = BACKFILL_BEGIN,
                                .job = id,
                                .id = fixture_id(f),
                                .row = {.from_ms = 1000, .to_ms = 4000, .parallel = 1, .total = 2, .cursor_ms = 999}};
    assert_int_equal(step(f, &backfill, NULL, 0, NULL).status, STATUS_OK);
    backfill.step = BACKFILL_GO_ON;
    backfill.from_cursor_ms = 999;
    backfill.row.cursor_ms = 1000;
    backfill.row.position = 1;
    spec.placement = PLACEMENT_ALL;
    assert_int_equal(put_job(f, &spec, &id, 1, false, NULL).status, STATUS_OK);
    assert_int_equal(step(f, &backfill, (const int64_t[]){1000}, 1, &run).status, STATUS_STALE);
    spec.placement = PLACEMENT_ANY;
    assert_int_equal(put_job(f, &spec, &id, 2, false, NULL).status, STATUS_OK);
    assert_int_equal(step(f, &backfill, (const int64_t[]){1000}, 1, &run).status, STATUS_OK);
}

static uint32_t backfills_with_own_schedule(struct fixture *f)
{
    struct state_view view;
    struct backfill_row backfill;
    uint32_t count = 0;
    OK(state_view_begin(f->state, &view, &failure));
    struct rows rows = rows_of(&view, KEY(&backfills_table), &failure);
    while (rows_next(&rows, &backfill))
        count += backfill.schedule.size > 0;
    OK(rows_end(&rows, STATUS_OK));
    state_view_end(&view);
    return count;
}

/* Its bits count the due times, so it stores the old schedule when any field moves them. */
static void a_backfill_keeps_its_schedule(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("a");
    struct id id;
    uint32_t version = 1;
    (void)create_job(f, &spec, &id);
    for (uint32_t i = 0; i < 4; i++) {
        struct backfill backfill = {
            .step = BACKFILL_BEGIN, .job = id, .id = fixture_id(f), .row = {.parallel = 1, .total = 2}};
        assert_int_equal(step(f, &backfill, NULL, 0, NULL).status, STATUS_OK);
        spec.timeout_ms++;
        assert_int_equal(put_job(f, &spec, &id, version++, false, NULL).status, STATUS_OK);
        assert_int_equal(backfills_with_own_schedule(f), i);
        if (i == 0)
            spec.schedules[0] = "0 * * * *";
        else if (i == 1)
            spec.dst_gap = 1;
        else if (i == 2)
            spec.rules.start_ms = 1000;
        else
            spec.rules.end_ms = INT64_MAX;
        assert_int_equal(put_job(f, &spec, &id, version++, true, NULL).status, STATUS_OK);
        assert_int_equal(backfills_with_own_schedule(f), i + 1);
    }
}

/* The row of an ended run has what a replay needs. */
static void an_ended_run_keeps_its_overrides(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("a");
    struct id id;
    (void)create_job(f, &spec, &id);
    struct trigger_run trigger = {.job = id, .execution = fixture_id(f), .overrides = {"{\"x\":1}", 7}};
    struct buffer command = command_buffer();
    struct state_view view;
    struct execution_row row;
    trigger_run_encode(&trigger, &command);
    assert_int_equal(fixture_apply(f, &command).status, STATUS_OK);
    assert_int_equal(cancel(f, &trigger.execution, REASON_USER).status, STATUS_OK);
    OK(state_view_begin(f->state, &view, &failure));
    OK(state_get_execution(&view, &trigger.execution, &row, &failure));
    assert_int_equal(row.overrides.size, 7);
    state_view_end(&view);
}

static void a_replay_has_its_old_version(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("a");
    struct id id;
    (void)create_job(f, &spec, &id);
    spec.timeout_ms++;
    assert_int_equal(put_job(f, &spec, &id, 1, false, NULL).status, STATUS_OK);
    for (uint32_t version = 1; version < 4; version++) {
        struct trigger_run trigger = {.job = id, .execution = fixture_id(f), .force = true};
        struct trigger_cause cause = {
            .trigger = TRIGGER_REPLAY, .scheduled_ms = 77000, .job_version = version, .executor = "old"};
        struct buffer command = command_buffer();
        trigger_run_encode(&trigger, &command);
        trigger_cause_encode(&cause, &command);
        assert_int_equal(fixture_apply(f, &command).status, version < 3 ? STATUS_OK : STATUS_CONFLICT);
        if (version == 3)
            return;
        struct open_run run = need_open_run(f, &trigger.execution);
        assert_int_equal(run.job_version, version);
        assert_int_equal(run.scheduled_ms, 77000);
        assert_string_equal(run.executor, "old");
    }
}

/* --- who did it --- */

static void a_job_knows_who_changed_it(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("a");
    struct command_origin ops = {.principal = "ops"};
    struct id id;
    struct state_view view;
    struct job_row row;
    (void)create_job(f, &spec, &id);
    struct buffer command = command_buffer();
    job_enable_encode(&(struct job_enable){.id = id, .enabled = false}, &command);
    command_raise(&command, &ops);
    assert_int_equal(fixture_apply(f, &command).status, STATUS_OK);
    OK(state_view_begin(f->state, &view, &failure));
    OK(state_get_job(&view, &id, &row, &failure));
    assert_string_equal(row.updated_by.data, "ops");
    assert_int_equal(row.disabled_reason, DISABLED_USER);
    state_view_end(&view);
}

/* Due times that a rule drops one by one share a row until something else is decided. */
static void drops_of_a_pause_share_a_range(void **state)
{
    struct fixture *f = *state;
    struct job_spec spec = spec_named("a");
    struct id id;
    uint64_t serial = create_job(f, &spec, &id);
    for (int i = 0; i < 6; i++) {
        int64_t mark = marks_of(f, serial).mark_ms;
        if (i == 3)
            (void)fire_at(f, serial); /* a due time runs in between */
        mark = marks_of(f, serial).mark_ms;
        f->now_ms += 60000;
        struct decided_range range = {.first_ms = f->now_ms, .last_ms = f->now_ms, .count = 1, .reason = REASON_PAUSED};
        struct decision decision = {.serial = serial,
                                    .job_version = 1,
                                    .from_mark_ms = mark,
                                    .to_mark_ms = f->now_ms,
                                    .range_count = 1,
                                    .ranges = &range};
        assert_int_equal(decide(f, &decision, NULL).status, STATUS_OK);
    }
    assert_int_equal(count_rows(f, STATE_RANGES), 2);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)
    const struct CMUnitTest tests[] = {
        TEST(max_runs_disables_the_job),
        TEST(due_times_beyond_max_runs_are_dropped),
        TEST(failures_disable_the_job_and_its_queue),
        TEST(queues_hold_one_or_all),
        TEST(another_policy_applies_to_runs_that_wait),
        TEST(a_lock_is_held_by_one_run),
        TEST(a_lock_may_have_room_for_several),
        TEST(resources_have_versions),
        TEST(pings_end_runs),
        TEST(runs_wait_for_pings_side_by_side),
        TEST(runs_that_no_ping_can_reach_end),
        TEST(a_ping_before_its_due_time_counts_for_it),
        TEST(a_repeated_ping_changes_nothing),
        TEST(what_pings_bring_is_the_output),
        TEST(a_key_leads_to_its_job),
        TEST(a_backfill_goes_on_from_its_cursor),
        TEST(another_placement_leaves_the_due_times),
        TEST(a_backfill_keeps_its_schedule),
        TEST(an_ended_run_keeps_its_overrides),
        TEST(a_replay_has_its_old_version),
        TEST(a_job_knows_who_changed_it),
        TEST(drops_of_a_pause_share_a_range),
    };
    return RUN_ON_BACKENDS("rules", tests);
}
