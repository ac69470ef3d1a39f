/* The time of a deadline, usual times, large pipelines and retention. test_deadlines.py has the behaviour. */
#include <stdio.h>
#include <string.h>

#include "../state/pipelines/pipeline.h"
#include "lib/base/zoneinfo.h"
#include "state/deadlines/outlook.h"
#include "state/scheduler/deadlines.h"
#include "state/tables.h"

#define MINUTE INT64_C(60000)
#define DAY (24 * 60 * MINUTE)

static int64_t instant(const char *text)
{
    int64_t ms = 0;
    OK(time_parse(text, strlen(text), &ms, &failure));
    return ms;
}

static void times_of_day_follow_the_clock(void **state)
{
    static const struct {
        const char *zone, *due;
        int minute;
        const char *at;
    } cases[] = {
        {"Europe/Berlin", "2027-01-05T02:00:00+01:00", 360, "2027-01-05T06:00:00+01:00"},
        {"Europe/Berlin", "2027-01-05T06:00:00+01:00", 360, "2027-01-06T06:00:00+01:00"},
        {"Europe/Berlin", "2027-01-05T23:00:00+01:00", 0, "2027-01-06T00:00:00+01:00"},
        {"Europe/Berlin", "2027-03-27T22:00:00+01:00", 360, "2027-03-28T06:00:00+02:00"},
        {"Europe/Berlin", "2027-03-28T01:00:00+01:00", 150, "2027-03-28T03:30:00+02:00"},
        {"Europe/Berlin", "2027-10-30T22:00:00+02:00", 360, "2027-10-31T06:00:00+01:00"},
        {"Europe/Berlin", "2027-10-31T01:00:00+02:00", 150, "2027-10-31T02:30:00+02:00"},
        {"Europe/Berlin", "2027-10-31T02:10:00+01:00", 150, "2027-10-31T02:30:00+01:00"},
        {"America/Los_Angeles", "2027-03-13T22:00:00-08:00", 360, "2027-03-14T06:00:00-07:00"},
        {"Asia/Kathmandu", "2027-01-05T05:59:59.999+05:45", 360, "2027-01-05T06:00:00+05:45"},
    };
    struct zone_table *zones;
    const struct zone *zone;
    (void)state;
    OK(zone_table_new((struct zone_loader){.load = zoneinfo_load}, &zones, &failure));
    for (uint32_t i = 0; i < ARRAY_COUNT(cases); i++) {
        OK(zone_table_get(zones, cases[i].zone, &zone, &failure));
        assert_int_equal(deadline_time(deadline_of_minute(cases[i].minute), zone, instant(cases[i].due)),
                         instant(cases[i].at));
    }
    zone_table_free(zones);
}

static struct outlook outlook_of(struct fixture *f, const struct id *round)
{
    struct state_view view;
    struct outlook outlook;
    OK(state_view_begin(f->state, &view, &failure));
    struct outlook_reader reader = {.view = &view, .err = &failure, .now_ms = f->now_ms};
    OK(outlook_of_steps(&reader, &(struct deadline_key){.round = *round}, true, &outlook));
    state_view_end(&view);
    return outlook;
}

static void a_weekly_full_backup_has_its_own_time(void **state)
{
    struct pipeline *p = pipeline_new("lmdb", 1);
    struct id run;
    (void)state;
    pipeline_put_all(p, "a");
    for (int day = 0; day < 23; day++, p->f->now_ms += DAY) {
        const int64_t takes_ms = day % 7 == 0 ? 50 * MINUTE : 2 * MINUTE;
        assert_int_equal(trigger(p->f, &JOB(p, 'a')->spec.id, false, &p->node, &run).status, STATUS_OK);
        const struct outlook outlook = outlook_of(p->f, &run);
        assert_int_equal(outlook.is_guess, day == 0);
        if (day >= 14)
            assert_int_equal(outlook.end_ms - p->f->now_ms, takes_ms);
        struct run_report end = report_of(p->f, &run, REPORT_FINISHED);
        end.outcome = RUN_SUCCESS;
        end.duration_ms = takes_ms;
        assert_int_equal(report(p->f, &end).status, STATUS_OK);
    }
    pipeline_free(p);
}

static uint32_t count_deadlines(struct fixture *f, const struct row_table *table)
{
    struct state_view view;
    struct deadline_key key = {.serial = 0};
    struct deadline_row row;
    uint32_t count = 0;
    OK(state_view_begin(f->state, &view, &failure));
    while (state_next_deadline(&view, table, &key, &row, &failure) == STATUS_OK)
        count++;
    state_view_end(&view);
    return count;
}

static void a_long_chain_counts_as_a_whole(void **state)
{
    struct pipeline *p = pipeline_new("lmdb", 1);
    pipeline_put_all(p, "a");
    struct id parent = JOB(p, 'a')->spec.id, run;
    (void)state;
    p->f->unchecked = true;
    for (int i = 0; i < DEADLINE_STEPS_MAX + 5; i++) {
        char name[32];
        uint8_t item[sizeof parent + 1] = {[sizeof parent] = LINK_ON_SUCCESS};
        (void)snprintf(name, sizeof name, "step-%d", i);
        struct job_spec spec = JOB(p, 'a')->spec;
        memcpy(spec.name, name, sizeof name);
        memcpy(item, parent.bytes, sizeof parent);
        spec.version = 0;
        spec.rules.deadline = MINUTE;
        put_with_parents(p->f, &spec, (struct bytes){item, sizeof item});
        parent = spec.id;
    }
    assert_int_equal(trigger(p->f, &JOB(p, 'a')->spec.id, false, &p->node, &run).status, STATUS_OK);
    assert_int_equal(count_deadlines(p->f, &deadlines_table), DEADLINE_STEPS_MAX - 1);
    const struct outlook outlook = outlook_of(p->f, &run);
    assert_true(outlook.kind == OUTLOOK_OPEN && outlook.is_guess);
    pipeline_free(p);
}

static enum status note(struct fixture *f, const struct deadline_key *key, enum deadline_state state)
{
    struct buffer command = command_buffer();
    deadline_notes_encode(&(struct deadline_note){.key = *key, .state = state, .at_ms = f->now_ms}, 1, &command);
    return fixture_apply(f, &command).status;
}

static void rows_leave_with_their_round(void **state)
{
    struct pipeline *p = pipeline_new("sqlite", 1);
    (void)state;
    pipeline_put_all(p, "a b:a");
    JOB(p, 'b')->spec.rules.deadline = MINUTE;
    pipeline_put(p, 'b', "a");
    const struct deadline_key key = {pipeline_trigger(p, 'a', NULL), JOB(p, 'b')->spec.serial};
    pipeline_finish(p);
    assert_int_equal(note(p->f, &key, DEADLINE_MISSED), STATUS_OK);
    assert_int_equal(note(p->f, &key, DEADLINE_MET), STATUS_OK); /* as after a late report */
    pipeline_sweep(p, (struct sweep){.before_ms = 1}, 0);
    assert_int_equal(count_deadlines(p->f, &deadlines_table), 1);
    assert_int_equal(delete_job(p->f, &JOB(p, 'b')->spec.id, false, NULL).status, STATUS_OK);
    for (int pass = 0; pass < 2; pass++)
        pipeline_sweep(p, (struct sweep){.before_ms = p->f->now_ms + DAY}, 0);
    assert_int_equal(count_rows(p->f, STATE_LINKS), 0);
    pipeline_free(p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(times_of_day_follow_the_clock),
        cmocka_unit_test(a_weekly_full_backup_has_its_own_time),
        cmocka_unit_test(a_long_chain_counts_as_a_whole),
        cmocka_unit_test(rows_leave_with_their_round),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
