/* Zone files that change while they are used. */
#include "support.h"

#include <stdio.h>
#include <string.h>

#include "lib/schedule/zone.h"

/* Makes a version 2 file without transitions, with the rule in its footer. */
static void zone_file(const char *rule, struct buffer *out)
{
    static const uint8_t header[44] = {'T', 'Z', 'i', 'f', '2', [39] = 1, [43] = 4};
    static const uint8_t block[10] = {[6] = 'X', 'X', 'X', 0};
    for (int i = 0; i < 2; i++) {
        buffer_append(out, header, sizeof header);
        buffer_append(out, block, sizeof block);
    }
    buffer_append_string(out, "\n");
    buffer_append_string(out, rule);
    buffer_append_string(out, "\n");
}

/* The file that every zone has. */
struct disk {
    const char *rule; /* NULL: damaged */
    uint64_t stamp;
    bool is_replaced_by_reading;
    int loads;
};

static enum status load(void *arg, const char *name, struct buffer *out, struct error *err)
{
    struct disk *disk = arg;
    disk->loads++;
    disk->stamp += disk->is_replaced_by_reading;
    if (disk->stamp == 0)
        return error_set(err, STATUS_NOT_FOUND, "no %s", name);
    if (disk->rule != NULL)
        zone_file(disk->rule, out);
    else
        buffer_append_string(out, "TZif2");
    return STATUS_OK;
}

static uint64_t stamp(void *arg, const char *name)
{
    (void)name;
    return ((struct disk *)arg)->stamp;
}

struct seen {
    int changed, failed;
    char message[ERROR_MESSAGE_SIZE];
    struct schedule *schedule;
};

static void on_changed(void *arg, const struct zone *before, const struct zone *after)
{
    struct seen *seen = arg;
    seen->changed++;
    assert_ptr_equal(schedule_zone(seen->schedule), before);
    schedule_set_zone(seen->schedule, after);
}

static void on_failed(void *arg, const char *name, const struct error *err)
{
    struct seen *seen = arg;
    seen->failed++;
    assert_string_equal(name, "Some/Where");
    (void)snprintf(seen->message, sizeof seen->message, "%s", err->message);
}

struct place {
    struct disk disk;
    struct zone_table *table;
    struct seen seen;
};

static void begin(struct place *place, const char *rule, const char *text)
{
    struct error err;
    const struct zone *zone;
    *place = (struct place){.disk = {.rule = rule, .stamp = 1}};
    const struct zone_loader loader = {.load = load, .arg = &place->disk, .stamp = stamp};
    assert_int_equal(zone_table_new(loader, &place->table, &err), STATUS_OK);
    assert_int_equal(zone_table_get(place->table, "Some/Where", &zone, &err), STATUS_OK);
    assert_int_equal(schedule_parse(&text, 1, zone, defaults, 0, &place->seen.schedule, &err), STATUS_OK);
}

static void end(struct place *place)
{
    schedule_free(place->seen.schedule);
    zone_table_free(place->table);
}

static void refresh(struct place *place, const char *now)
{
    const struct zone_refresh events = {.changed = on_changed, .failed = on_failed, .arg = &place->seen};
    zone_table_refresh(place->table, instant_of(now) / 1000, &events);
}

static void expect_next(const struct place *place, const char *from, const char *expected)
{
    int64_t next;
    assert_true(schedule_next(place->seen.schedule, instant_of(from), &next));
    if (next != instant_of(expected))
        fail_msg("after %s: %lld, not %s", from, (long long)next, expected);
}

static void test_files(void **state)
{
    struct place place;
    (void)state;
    begin(&place, "XXX-1", "0 9 * * *");
    refresh(&place, "2027-01-15T12:00:00Z");
    assert_int_equal(place.disk.loads, 1); /* an unchanged file is not read again */

    place.disk.stamp++; /* installed again with the same rules */
    refresh(&place, "2027-01-15T12:01:00Z");
    assert_int_equal(place.disk.loads, 2);
    assert_int_equal(place.seen.changed, 0);

    place.disk = (struct disk){.rule = NULL, .stamp = 7};
    for (int i = 0; i < 2; i++)
        refresh(&place, "2027-01-15T12:02:00Z");
    assert_int_equal(place.seen.failed, 1); /* reported once */
    assert_non_null(strstr(place.seen.message, "damaged"));
    place.disk.stamp = 0;
    refresh(&place, "2027-01-15T12:03:00Z");
    assert_string_equal(place.seen.message, "its file is gone");
    expect_next(&place, "2027-01-15T12:04:00Z", "2027-01-16T08:00:00Z");

    place.disk = (struct disk){.rule = "XXX-3", .stamp = 8, .is_replaced_by_reading = true};
    refresh(&place, "2027-01-15T12:04:00Z");
    assert_string_equal(place.seen.message, "its file was replaced while it was read");
    assert_int_equal(place.seen.changed, 0);
    place.disk.is_replaced_by_reading = false;
    refresh(&place, "2027-01-15T12:05:00Z");
    assert_int_equal(place.seen.changed, 1);
    expect_next(&place, "2027-01-15T12:05:00Z", "2027-01-16T06:00:00Z");
    end(&place);
}

/* The local clock changes with the rules, and schedules treat that like any clock change. */
static void test_the_clock_is_set_back(void **state)
{
    struct place place;
    (void)state;
    begin(&place, "XXX-1", "0 9 * * *");
    place.disk = (struct disk){.rule = "XXX0", .stamp = 2};
    refresh(&place, "2027-01-15T08:30:00Z"); /* 09:30 becomes 08:30 */
    /* 09:00 was at 08:00Z, so it does not run again */
    expect_next(&place, "2027-01-15T08:00:00Z", "2027-01-16T09:00:00Z");
    end(&place);

    begin(&place, "XXX-1", "*/20 * * * *");
    place.disk = (struct disk){.rule = "XXX0", .stamp = 2};
    refresh(&place, "2027-01-15T08:30:00Z");
    expect_next(&place, "2027-01-15T08:20:00Z", "2027-01-15T08:40:00Z"); /* without a pause */
    end(&place);
}

static void test_the_clock_is_set_forward(void **state)
{
    struct place place;
    (void)state;
    begin(&place, "XXX-1", "0 9 * * *");
    place.disk = (struct disk){.rule = "XXX-2", .stamp = 2};
    refresh(&place, "2027-01-15T07:30:00Z");                             /* 08:30 becomes 09:30 */
    expect_next(&place, "2027-01-14T08:00:00Z", "2027-01-15T07:30:00Z"); /* 09:00 was skipped, so it runs at once */
    expect_next(&place, "2027-01-15T07:30:00Z", "2027-01-16T07:00:00Z");
    end(&place);
}

/* A change in the future, the usual case with new tzdata, moves no earlier due time. */
static void test_a_future_change(void **state)
{
    struct place place;
    (void)state;
    begin(&place, "XXX-1", "0 9 * * *");
    place.disk = (struct disk){.rule = "XXX-1YYY,M3.5.0,M10.5.0/3", .stamp = 2};
    refresh(&place, "2027-01-15T12:00:00Z");
    assert_int_equal(place.seen.changed, 1);
    expect_next(&place, "2027-01-15T12:00:00Z", "2027-01-16T08:00:00Z");
    expect_next(&place, "2027-06-15T12:00:00Z", "2027-06-16T07:00:00Z");
    place.disk.stamp++;
    refresh(&place, "2027-06-15T12:00:00Z");
    assert_int_equal(place.seen.changed, 1);
    end(&place);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_files),
        cmocka_unit_test(test_the_clock_is_set_back),
        cmocka_unit_test(test_the_clock_is_set_forward),
        cmocka_unit_test(test_a_future_change),
    };
    return cmocka_run_group_tests(tests, NULL, support_release);
}
