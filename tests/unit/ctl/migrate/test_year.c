/* Thirty migrated lines must run in the same minutes of a year as under cron. cron_year/minutes.txt has the minutes of
 * Debian's cron. */
#include <stdio.h>

#include "migrate.h"

enum { LINES = 30, DAY_MINUTES = 1440, DAYS = 366 };
#define FIRST_MINUTE (INT64_C(20818) * DAY_MINUTES) /* 2026-12-31T00:00:00Z */
#define YEAR_BEGIN_MS INT64_C(1798758000000)        /* 2027 in Berlin */
#define YEAR_END_MS INT64_C(1830294000000)

static bool expected[LINES][DAYS * DAY_MINUTES], found[DAYS * DAY_MINUTES];

struct numbers {
    int values[DAY_MINUTES], count;
};

/* Reads "3,10-20/5", the format of cron_year/compact.py. */
static struct numbers read_numbers(const char *text)
{
    struct numbers numbers = {.count = 0};
    for (char *end; *text != '\0'; text = *end == ',' ? end + 1 : end) {
        long first = strtol(text, &end, 10), last = first, step = 1;
        if (*end == '-') {
            last = strtol(end + 1, &end, 10);
            step = strtol(end + 1, &end, 10);
        }
        assert_true(end > text && step > 0);
        for (; first <= last; first += step)
            numbers.values[numbers.count++] = (int)first;
    }
    return numbers;
}

static int read_table(void **state)
{
    static char row[16384], days_text[8192], minutes_text[8192];
    FILE *file = fopen(CRON_YEAR "/minutes.txt", "r");
    int line;
    (void)state;
    assert_non_null(file);
    while (fgets(row, sizeof row, file) != NULL) {
        if (sscanf(row, "%d %8191s %8191s", &line, days_text, minutes_text) != 3)
            continue;
        struct numbers days = read_numbers(days_text), minutes = read_numbers(minutes_text);
        for (int i = 0; i < days.count; i++)
            for (int k = 0; k < minutes.count; k++)
                expected[line][days.values[i] * DAY_MINUTES + minutes.values[k]] = true;
    }
    return fclose(file);
}

static void note(int64_t at_ms)
{
    assert_int_equal(at_ms % 60000, 0);
    found[at_ms / 60000 - FIRST_MINUTE] = true;
}

static void compare(const struct migrated_job *job, int line, const char *of)
{
    for (int minute = 0; minute < DAYS * DAY_MINUTES; minute++)
        if (found[minute] != expected[line][minute])
            fail_msg("%s, %s: %s in minute %d of day %d", cJSON_GetStringValue(cJSON_GetObjectItem(job->json, "name")),
                     of, found[minute] ? "not cron's" : "missing", minute % DAY_MINUTES, minute / DAY_MINUTES);
    memset(found, 0, sizeof found);
}

static void test_year(void **state)
{
    struct migrate_text text;
    struct migration migration;
    struct crontab_options options = {.timezone = "Europe/Berlin"};
    struct error err;
    (void)state;
    assert_int_equal(migrate_text_read(CRON_YEAR "/typical.crontab", MIGRATE_LINES, &text, &err), STATUS_OK);
    assert_int_equal(migration_init(&migration, "typical.crontab", &err), STATUS_OK);
    migrate_crontab(&migration, &text, &options);
    assert_int_equal(migration.count, LINES);
    for (int line = 0; line < LINES; line++) {
        struct schedule *schedule;
        struct migrated_job *job = &migration.jobs[line];
        assert_int_equal(migration_schedule(&migration, job->json, &schedule, &err), STATUS_OK);
        for (int64_t at = YEAR_BEGIN_MS - 1; schedule_next(schedule, at, &at) && at < YEAR_END_MS;)
            note(at);
        compare(job, line, "the job");
        for (int64_t at = YEAR_BEGIN_MS - 60000;
             cron_reading_next(&job->reading, schedule_zone(schedule), at, 1, &at) && at < YEAR_END_MS;)
            note(at);
        compare(job, line, "the reading that --dry-run shows");
        schedule_free(schedule);
    }
    migration_deinit(&migration);
    migrate_text_deinit(&text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_year)};
    return cmocka_run_group_tests(tests, read_table, NULL);
}
