/* The choices of an agent in place of cronie. tests/integration/cron/replace_cron.py compares them with the real one.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "../seeds.h"
#include "lib/base/cleanup.h"
#include "lib/crontab/fields.h"
#include "lib/crontab/table.h"

#define PICK(state, list) (list)[(size_t)rand_r(state) % (sizeof(list) / sizeof *(list))]

enum { TEXT_SIZE = 400, HALF_DELAY = 1 << 15, DAY_MINUTES = 24 * 60, WEEK_MINUTES = 7 * DAY_MINUTES };

static bool describe(void *text, const struct cron_line *line)
{
    if (line->is_refused)
        (void)snprintf(text, TEXT_SIZE, "refused");
    else if (line->obstacle != CRON_OBSTACLE_NONE)
        (void)snprintf(text, TEXT_SIZE, "%s", cron_obstacle_word(line->obstacle));
    else
        (void)snprintf(text, TEXT_SIZE, "%s %s %s%s", line->entry.schedules[0], line->entry.zone, line->entry.command,
                       line->mails_only_failures ? " (-n)" : "");
    return true;
}

static const char *read_last(const char *table, uint64_t seed, bool is_old)
{
    static char text[TEXT_SIZE];
    const struct cron_system system = {.root = "",
                                       .flavour = CRON_FLAVOUR_CRONIE,
                                       .zone = "Local",
                                       .has_strict_ranges = is_old,
                                       .has_line_options = !is_old,
                                       .is_emulated = true,
                                       .seed = seed};
    const struct bytes bytes = {table, strlen(table)};
    assert_int_equal(cron_table_read(&system, "/var/spool/cron/ann", bytes, describe, text), STATUS_OK);
    return text;
}

static void lines_get_exact_times(void **unused)
{
    static const char *const cases[][2] = {
        {"@daily x\n", "@daily Local x"},
        {"5~5 ~0 31~ * mon~mon x\n", "5 0 31 * 1 Local x"},
        {"9~5 * * * * x\n", "refused"},
        {"0~9/2 * * * * x\n", "refused"},
        {"0 3,22-2 * * * x\n", "0 3 * * * Local x"},
        {"0 22-2 * * * x\n", "ignored"},
        {"0 3 * * sat-sun x\n", "inexact"},
        {"RANDOM_DELAY=180\n@daily x\n", "30 1 * * * Local x"},
        {"RANDOM_DELAY=40\n50 23 * * * x\n", "10 0 * * * Local x"},
        {"RANDOM_DELAY=40\n50 23 1 * * x\n", "59 23 1 * * Local x"},
        {"RANDOM_DELAY=40\n*/15 * * * * x\n", "5-50/15 * * * * Local x"},
        {"RANDOM_DELAY=9999\n@daily x\n", "@daily Local x"},
        {"CRON_TZ=No/Where\n@daily x\n", "@daily UTC x"},
        {"CRON_TZ=JST-9\n@daily x\n", "@daily Etc/GMT-9 x"},
        {"CRON_TZ=UTC\nCRON_TZ=\n@daily x\n", "@daily Local x"},
        {"CRON_TZ=/home/ann/zone\n@daily x\n", "inexact"},
        {"@daily -n  x\n", "@daily Local x (-n)"},
        {"@daily -q x\n", "refused"},
    };
    (void)unused;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_string_equal(read_last(cases[i][0], HALF_DELAY, false), cases[i][1]);
    assert_string_equal(read_last("0~5 * * * * x\n", 0, true), "refused");
    assert_string_equal(read_last("0 3,22-2 * * * x\n", 0, true), "refused");
}

static bool count_script(void *count, const struct cron_line *line)
{
    auto_buffer struct buffer script = {.limit = 1 << 20};
    *(int *)count += cron_line_write_script(line, &script);
    return true;
}

static void the_work_for_one_file_has_limits(void **unused)
{
    auto_buffer struct buffer text = {.limit = 1 << 20};
    (void)unused;
    for (int rules = 1; rules <= 17; rules++)
        buffer_append_string(&text, "CRON_TZ=ABC0\n@daily x\n");
    assert_string_equal(read_last(text.data, 0, false), "inexact");
    assert_string_equal(read_last(strchr(text.data, '@'), 0, false), "@daily UTC x");

    const struct cron_system system = {.root = "", .flavour = CRON_FLAVOUR_CRONIE, .zone = "UTC", .is_emulated = true};
    int count = 0;
    buffer_clear(&text);
    buffer_appendf(&text, "A=%0100000d\n", 0);
    for (int i = 0; i < 100; i++)
        buffer_append_string(&text, "@daily x\n");
    assert_int_equal(cron_table_read(&system, "/var/spool/cron/ann", buffer_bytes(&text), count_script, &count),
                     STATUS_OK);
    assert_int_equal(count, CRON_INVENTORY_SIZE_MAX / 100000);
}

static void machines_use_the_whole_range_and_keep_their_choice(void **unused)
{
    uint64_t seen = 0;
    (void)unused;
    for (uint64_t seed = 0; seed < 100; seed++) {
        const long minute = strtol(read_last("4~11 * * * * x\n", seed, false), NULL, 10);
        assert_int_equal(strtol(read_last("~ * * * * y\n4~11 * * * * x\n", seed, false), NULL, 10), minute);
        seen |= UINT64_C(1) << minute;
    }
    assert_int_equal(seen, 0xff0);
}

static bool starts_at(const struct cron_reading *reading, int minute)
{
    const uint64_t of_time = reading->minutes >> minute % 60 & reading->hours >> minute / 60 % 24;
    return (of_time & (uint64_t)reading->weekdays >> minute / DAY_MINUTES % 7 & 1) != 0;
}

static bool is_delayed_by(const struct cron_reading *before, const struct cron_reading *after, int delay)
{
    for (int minute = 0; minute < WEEK_MINUTES; minute++)
        if (starts_at(before, minute) != starts_at(after, minute + delay))
            return false;
    return true;
}

static void a_delay_neither_loses_nor_adds_a_start(void **unused)
{
    static const char *const times[] = {"*", "0", "23", "*/7", "*/5,1", "2-20/3", "0,22", "~", "3~9,20~"};
    static const char *const days[] = {"*", "*", "0", "1-5"};
    (void)unused;
    for (struct seeds seeds = seeds_of(200); seeds_next(&seeds);) {
        unsigned state = (unsigned)seeds.current;
        const char *minute = PICK(&state, times), *hour = PICK(&state, times), *day = PICK(&state, days);
        char line[TEXT_SIZE];
        (void)snprintf(line, sizeof line, "%s %s * * %s", minute, hour, day);

        struct cron_choices choices = {.seed = seeds.current};
        struct cron_fields plain, delayed, stored;
        assert_non_null(cron_fields_choose(line, &choices, &plain));
        choices.delay_minutes = rand_r(&state) % 200;
        assert_non_null(cron_fields_choose(line, &choices, &delayed));
        assert_non_null(cron_fields_read(delayed.schedule.data, &stored));

        int delay = choices.delay_minutes;
        while (delay >= 0 && !is_delayed_by(&plain.reading, &stored.reading, delay))
            delay--;
        assert_true(delay >= 0);
        cron_fields_deinit(&plain);
        cron_fields_deinit(&delayed);
        cron_fields_deinit(&stored);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(lines_get_exact_times),
                                       cmocka_unit_test(the_work_for_one_file_has_limits),
                                       cmocka_unit_test(machines_use_the_whole_range_and_keep_their_choice),
                                       cmocka_unit_test(a_delay_neither_loses_nor_adds_a_start)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
