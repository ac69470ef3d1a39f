#include "model/holidays/entries.h"

#include "../check.h"
#include "ctl/arguments/when.h"
#include "lib/base/buffer.h"
#include "lib/base/json.h"

enum { WORDS_MAX = 8 };

static enum status put_words(cJSON *calendar, const char *const *list, bool add, struct error *err)
{
    struct when_zone zone;
    when_zone_open("Europe/Berlin", &zone);
    struct calendar_words words = {.list = list, .zone = zone.zone, .now_ms = INT64_C(1798038000000)};
    while (list[words.count] != NULL)
        words.count++;
    const enum status status = calendar_put_entries(calendar, &words, add, err);
    when_zone_close(&zone);
    return status;
}

static void assert_calendar(const cJSON *calendar, const char *expected, const char *description)
{
    struct buffer out;
    char text[128];
    buffer_init(&out, 1 << 16);
    json_print(&out, calendar);
    assert_string_equal(out.data, expected);
    calendar_describe(calendar, text, sizeof text);
    assert_string_equal(text, description);
    buffer_deinit(&out);
}

static void test_entries(void **state)
{
    static const struct {
        const char *words[WORDS_MAX], *json, *description;
    } cases[] = {
        {{"12-25", "2027-01-01", "2027-12-24/2028-01-02"},
         "{\"days\":[\"12-25\",\"2027-01-01\",\"2027-12-24/2028-01-02\"]}",
         "2 days, 1 date range"},
        {{"MON-FRI 22:00-06:00"},
         "{\"weekly\":[{\"days\":\"MON-FRI\",\"from\":\"22:00\",\"to\":\"06:00\"}]}",
         "1 weekly window"},
        {{"MON-FRI", "22:00-06:00", "SAT,SUN", "12-25"}, /* without quotes */
         "{\"weekly\":[{\"days\":\"MON-FRI\",\"from\":\"22:00\",\"to\":\"06:00\"},"
         "{\"days\":\"SAT,SUN\",\"from\":\"00:00\",\"to\":\"24:00\"}],\"days\":[\"12-25\"]}",
         "1 day, 2 weekly windows"},
        {{"12:00-13:00"}, "{\"weekly\":[{\"from\":\"12:00\",\"to\":\"13:00\"}]}", "1 weekly window"},
        {{"2027-01-10 22:00/04:00"},
         "{\"periods\":[{\"from\":\"2027-01-10T21:00:00.000Z\",\"to\":\"2027-01-11T03:00:00.000Z\"}]}",
         "1 period"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        cJSON *calendar = cJSON_CreateObject();
        struct error err;
        if (put_words(calendar, cases[i].words, false, &err) != STATUS_OK)
            fail_msg("%s: %s", cases[i].words[0], err.message);
        assert_calendar(calendar, cases[i].json, cases[i].description);
        cJSON_Delete(calendar);
    }
}

static void test_adding_keeps_the_others(void **state)
{
    cJSON *calendar = cJSON_CreateObject();
    struct error err;
    (void)state;
    assert_int_equal(put_words(calendar, (const char *const[]){"12-25", "SUN", NULL}, false, &err), STATUS_OK);
    assert_int_equal(put_words(calendar, (const char *const[]){"12-26", "12-25", "SUN", NULL}, true, &err), STATUS_OK);
    assert_calendar(
        calendar,
        "{\"days\":[\"12-25\",\"12-26\"],\"weekly\":[{\"days\":\"SUN\",\"from\":\"00:00\",\"to\":\"24:00\"}]}",
        "2 days, 1 weekly window");
    assert_int_equal(put_words(calendar, (const char *const[]){"01-01", NULL}, false, &err), STATUS_OK);
    assert_calendar(calendar, "{\"days\":[\"01-01\"]}", "1 day");
    assert_int_equal(put_words(calendar, (const char *const[]){"2027-01-10 22:00/soon", NULL}, true, &err),
                     STATUS_INVALID);
    assert_contains(err.message, "\"soon\" is not a time");
    cJSON_Delete(calendar);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_entries), cmocka_unit_test(test_adding_keeps_the_others)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
