/* The files of time zones change while the scheduler runs. */
#include <string.h>

#include "../state/fixture.h"
#include "lib/base/zoneinfo.h"
#include "state/scheduler/scheduler.h"

#define HOUR INT64_C(3600000)
#define MIDNIGHT (START_MS - 8 * HOUR) /* UTC, in January */

static struct {
    struct fixture *f;
    struct scheduler *scheduler;
    const char *file; /* whose rules the zone "Some/Where" has */
    uint32_t changed, failed, released;
} world;

static const char *file_of(const char *name)
{
    return strcmp(name, "Some/Where") == 0 ? world.file : name;
}

static enum status load_zone(void *arg, const char *name, struct buffer *out, struct error *err)
{
    return zoneinfo_load(arg, file_of(name), out, err);
}

static uint64_t stamp_zone(void *arg, const char *name)
{
    return zoneinfo_stamp(arg, file_of(name));
}

static void on_change(void *arg, const char *zone)
{
    (void)arg;
    world.changed += strcmp(zone, "Some/Where") == 0;
}

static void on_failure(void *arg, const char *zone, const struct error *err)
{
    (void)arg;
    world.failed += strcmp(zone, "Some/Where") == 0 && err->message[0] != '\0';
}

static void on_release(void *arg, const char *job, const char *zone)
{
    (void)arg;
    world.released += strcmp(job, "a") == 0 && strcmp(zone, "Some/Where") == 0;
}

static bool reload(const char *file)
{
    const struct scheduler_zone_events events = {on_change, on_failure, on_release, NULL};
    struct state_view view;
    world.file = file;
    OK(state_view_begin(world.f->state, &view, &failure));
    const bool is_changed = scheduler_reload_zones(world.scheduler, &view, START_MS, &events);
    state_view_end(&view);
    return is_changed;
}

static int set_up(void **state)
{
    const struct scheduler_config config = {.zones = {.load = load_zone, .stamp = stamp_zone}, .seed = 1};
    (void)state;
    memset(&world, 0, sizeof world);
    world.f = fixture_open("lmdb", 0);
    world.file = "Europe/Berlin";
    return scheduler_new(&config, &world.scheduler, &failure);
}

static int tear_down(void **state)
{
    (void)state;
    scheduler_free(world.scheduler);
    fixture_close(world.f);
    return 0;
}

/* The scheduler sees these flags in the marks of the job. */
static uint64_t create(const char *name, const char *zone, const char *schedule, uint16_t flags)
{
    struct job_spec spec = spec_named(name);
    struct id id;
    strcpy(spec.timezone, zone);
    spec.schedules[0] = schedule;
    const uint64_t serial = create_job(world.f, &spec, &id);
    for (uint32_t i = 0; i < world.f->changes.count; i++) {
        struct state_change change = world.f->changes.items[i];
        change.marks.flags |= flags;
        scheduler_change(world.scheduler, &change);
    }
    return serial;
}

/* The hour of the job's next due time in UTC; -1: it has none. */
static int64_t next_hour(uint64_t serial)
{
    int64_t next_ms;
    return scheduler_job_next(world.scheduler, serial, &next_ms) ? (next_ms - MIDNIGHT) / HOUR : -1;
}

static void jobs_follow_new_rules_and_keep_them_if_the_file_is_damaged(void **state)
{
    const uint64_t a = create("a", "Some/Where", "0 12 * * *", 0), b = create("b", "Some/Where", "0 12 * * *", 0),
                   manual = create("c", "Some/Where", "@manually", 0),
                   other = create("d", "Europe/Paris", "0 12 * * *", 0), held = create("e", "No/Such", "0 12 * * *", 0);
    (void)state;
    assert_false(reload("Europe/Berlin"));
    assert_int_equal(next_hour(a), 11);
    assert_true(reload("Europe/Athens") && world.changed == 1);
    assert_true(next_hour(a) == 10 && next_hour(b) == 10 && next_hour(other) == 11);
    assert_true(next_hour(manual) == -1 && next_hour(held) == -1);
    assert_true(!reload("zone.tab") && world.failed == 1);
    assert_int_equal(next_hour(a), 10);
}

static void a_held_job_continues_when_its_zone_appears(void **state)
{
    (void)state;
    world.file = "No/Such";
    const uint64_t a = create("a", "Some/Where", "0 12 * * *", 0), unreadable = create("b", "Some/Where", "@never", 0),
                   other = create("c", "UTC", "0 12 * * *", 0);
    assert_true(!reload("No/Such") && !reload("zone.tab") && next_hour(a) == -1);
    assert_true(reload("Europe/Berlin") && world.released == 1);
    assert_true(next_hour(a) == 11 && next_hour(unreadable) == -1 && next_hour(other) == 12);
    assert_string_equal(scheduler_job_held(world.scheduler, a), "");
}

/* Until the handover has ended, agents decide the due times. */
static void a_released_job_still_awaits_its_handover(void **state)
{
    struct decision decision;
    bool is_due;
    (void)state;
    world.file = "No/Such";
    const uint64_t a = create("a", "Some/Where", "0 12 * * *", MARKS_AWAITS_HANDOVER);
    assert_true(reload("Europe/Berlin"));
    assert_int_equal(scheduler_due(world.scheduler, a, MIDNIGHT + 11 * HOUR, &decision, &is_due), STATUS_OK);
    assert_false(is_due);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(jobs_follow_new_rules_and_keep_them_if_the_file_is_damaged),
        TEST(a_held_job_continues_when_its_zone_appears),
        TEST(a_released_job_still_awaits_its_handover),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
