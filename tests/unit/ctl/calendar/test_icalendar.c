/* Files of holidays, with the real libical. Today is 2026-06-10. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "model/holidays/calendar.h"
#include "ctl/terminal/problem.h"
#include "lib/base/clock.h"
#include "lib/base/id.h"
#include "lib/base/limits.h"
#include "lib/schedule/calendar.h"

#define BEGIN "BEGIN:VCALENDAR\nBEGIN:VEVENT\nUID:a\n" /* the event begins on line 2, its properties on line 4 */
#define NEXT "\nEND:VEVENT\nBEGIN:VEVENT\nUID:a\n"
#define END "\nEND:VEVENT\nEND:VCALENDAR\n"
#define EVENT(lines) BEGIN lines END
#define BERLIN ";TZID=Europe/Berlin:"

static char said[4096]; /* the notes, or the error */

/* NULL: refused. */
static cJSON *read_words(const char *text, const char *timezone)
{
    const struct icalendar_options options = {"f", timezone, INT64_C(1781049600000), ics_rule_expand, NULL};
    const struct bytes bytes = {text, strlen(text)};
    cJSON *words = cJSON_CreateArray();
    struct buffer notes;
    struct error err;
    buffer_init(&notes, sizeof said);
    assert_true(calendar_file_detect(bytes));
    const enum status status = calendar_file_read(bytes, &options, words, &notes, &err);
    ics_rule_stop_timer();
    (void)snprintf(said, sizeof said, "%s", status != STATUS_OK ? err.message : notes.size > 0 ? notes.data : "");
    buffer_deinit(&notes);
    if (status == STATUS_OK)
        return words;
    cJSON_Delete(words);
    return NULL;
}

/* `expected` has spaces between the words, and may end in "..."; `note` NULL: there is none. */
static void check_in(const char *timezone, const char *text, const char *expected, const char *note)
{
    cJSON *words = read_words(text, timezone), *word;
    struct buffer found;
    buffer_init(&found, 1 << 20);
    buffer_append_string(&found, words == NULL ? " refused" : "");
    cJSON_ArrayForEach(word, words)
        buffer_appendf(&found, " %s", word->valuestring);
    const char *dots = strstr(expected, "...");
    if (strncmp(found.data + 1, expected, dots != NULL ? (size_t)(dots - expected) : strlen(expected) + 1) != 0 ||
        (note != NULL ? strstr(said, note) == NULL : said[0] != '\0'))
        fail_msg("%.400s\ngave:%.400s\n%s", text, found.data, said);
    buffer_deinit(&found);
    cJSON_Delete(words);
}

static void check(const char *text, const char *expected, const char *note)
{
    check_in(NULL, text, expected, note);
}

static void test_lists(void **state)
{
    (void)state;
    check("# days\n---\n- 2027-01-01\n- '12-25' # each year\n", "2027-01-01 12-25", NULL);
    check("[\n  \"2027-01-01\", \"12-24/01-02\"]", "2027-01-01 12-24/01-02", NULL);
    check("\xEF\xBB\xBF"
          "2027-01-01 # New Year\r\n\r\n  12-25",
          "2027-01-01 12-25", NULL);
    check("- 12-25\n- 20270101\n", "refused", "f: member 2 is not a day");
    assert_false(calendar_file_detect((struct bytes){"- name: a\n", 10}));
    assert_false(calendar_file_detect((struct bytes){"days: [12-25]", 13}));
}

static void test_lines(void **state)
{
    (void)state;
    check("2027-03-26 Good Friday\n12-26\t2. Weihnachtstag\n2027-05-01 - May Day", "2027-03-26 12-26 2027-05-01", NULL);
    check("2027-12-24 \xE2\x80\x93 2027-12-31\n12-24 - 01-02 Shutdown", "2027-12-24/2027-12-31 12-24/01-02", NULL);
    check("date,name\n2027-01-01,New Year\n\"2027-05-01\",\"May Day\"", "2027-01-01 2027-05-01", NULL);
    check("2027-01-10 22:00/04:00\nSAT,SUN\n22:00-06:00", "2027-01-10 22:00/04:00 SAT,SUN 22:00-06:00", NULL);
    check("# days\n12-25\n\n2027-02-30", "refused", "f:4: \"2027-02-30\" does not begin with a day");
    check("name,date\nNew Year,2027-01-01\n\"Day, May\",\"2027-05-01\"", "2027-01-01 2027-05-01", NULL);
    check("Holiday dates\rExported: 2026-12-01\r,\rdate,name\r---,---\r2027-01-01,A\r,\r2027-05-01,B",
          "2027-01-01 2027-05-01", NULL);
    check("date,name\n01.05.2027,1st May\n2 May 2027,\"two\nlines\"", "2027-05-01 2027-05-02", NULL);
    check("date,name\n3/4/2027,A\n3/26/2027,B", "2027-03-04 2027-03-26", NULL);
    check("date,name\n3/4/2027,A", "refused", "whether the day or the month comes first");
    check("date,name\n26/3/2027,A\n3/26/2027,B", "refused", "whether the day or the month comes first");
    check("date,annee,zone,nom_jour_ferie\n2027-05-08,2027,Alsace,8 mai", "2027-05-08", NULL);
    check("id;iso_3166;start date;end date;holiday\n7;DE-BY;08.05.2027;08.05.2027;A", "2027-05-08", NULL);
    check("year,note,date\n2027.0,#N/A,2027-05-08", "2027-05-08", NULL);
    check("date,name,days\n2027-12-24,Shutdown,8", "refused", "has more than a day and a name");
    check("date,name,closes\n2027-12-24,Christmas Eve,12:00", "refused", "has more than a day and a name");
    check("date,name\n30.02.2027,A", "refused", "does not begin with a day");
    check("New Year,2027-01-01", "2027-01-01", NULL);
    check("Holidays 2027\n2027-01-01,New Year", "refused", "f:1: \"Holidays 2027\" does not begin with a day");
    check("Holidays 2027,\nName;Date\nNew Year;2027-01-01", "2027-01-01", NULL);
    check("name,date,end\nShutdown,2027-12-24,2027-12-31", "refused", "has more than a day and a name");
    check("2027-12-24,2027-12-31", "refused", "f:1: \"2027-12-24,2027-12-31\" has more than a day and a name");
    check("2027-12-24 12:00-18:00", "refused", "before a name with digits");
    check("2027-12-24/2027-01-02", "refused", "ends before it begins");
}

#define PART(name, start, from, to, more)                                                                              \
    "BEGIN:" name "\nDTSTART:" start "\nTZOFFSETFROM:" from "\nTZOFFSETTO:" to "\n" more "END:" name "\n"
#define IN_ZONE(parts, start)                                                                                          \
    "BEGIN:VCALENDAR\nBEGIN:VTIMEZONE\nTZID:W. Europe\\, Bern\n" parts                                                 \
    "END:VTIMEZONE\nBEGIN:VEVENT\nDTSTART;TZID=\"W. Europe, Bern\":" start "\nDURATION:PT1H" END
#define OUTLOOK(until)                                                                                                 \
    PART("STANDARD", "16010101T030000", "+0200", "+0100", "RRULE:FREQ=YEARLY;BYDAY=-1SU;BYMONTH=10\n")                 \
    PART("DAYLIGHT", "16010101T020000", "+0100", "+0200", "RRULE:FREQ=YEARLY;BYDAY=-1SU;BYMONTH=3" until "\n")

static void test_zones_of_the_file(void **state)
{
    (void)state;
    const char *timed = "covers those hours";
    check(IN_ZONE(OUTLOOK(""), "20270328T010000"), "2027-03-28T00:00...", timed);
    check(IN_ZONE(OUTLOOK(""), "20270328T030000"), "2027-03-28T01:00...", timed);
    check_in("America/New_York", IN_ZONE(OUTLOOK(""), "20270105T220000"), "2027-01-05T21:00...", timed);
    check(IN_ZONE(OUTLOOK(";UNTIL=20260329T010000Z"), "20260701T220000"), "2026-07-01T20:00...", timed);
    check(IN_ZONE(OUTLOOK(";UNTIL=20260329T010000Z"), "20270701T220000"), "2027-07-01T21:00...", timed);
    check(IN_ZONE(PART("STANDARD", "16010101T000000", "-0330", "-0330", ""), "20270105T120000"), "2027-01-05T15:30...",
          timed);
    check(IN_ZONE(PART("STANDARD", "16010101T000000", "+1", "+1", ""), "20270105T120000"), "refused",
          "f:4: this part of a VTIMEZONE needs");
}

static void test_days(void **state)
{
    (void)state;
    check(EVENT("DTSTART;VALUE=DATE:20271225"), "2027-12-25", NULL);
    check(EVENT("DTSTART;VALUE=DATE:20271225\nDTEND;VALUE=DATE:20271226"), "2027-12-25", NULL);
    check(EVENT("DTSTART:20271225\nDTEND:20271226\nDURATION:PT0S\nRRULE:"), "2027-12-25", NULL);
    check(EVENT("DTSTART:20271224\nDTEND:20280103"), "2027-12-24/2028-01-02", NULL);
    check(EVENT("DTSTART:20271224\nDURATION:P1W\nBEGIN:VALARM\nDURATION:PT5M\nEND:VALARM"), "2027-12-24/2027-12-30",
          NULL);
    check(EVENT("DTSTART:20271225\nDTEND:20271225"), "2027-12-25", "f:2: an all-day event that ends on its first day");
    check(EVENT("DTSTART:20271225T000000\nDTEND:20271226T235959"), "2027-12-25/2027-12-26", NULL);
    check(EVENT("DTSTART:20271223T230000Z\nDTEND:20271224T230000Z\nX-MICROSOFT-CDO-ALLDAYEVENT:TRUE"), "2027-12-24",
          NULL);
    check(EVENT("DTSTART;TZID=\"(UTC+01:00) Amsterdam; Berlin\":20271224T000000\nX-MICROSOFT-CDO-ALLDAYEVENT:TRUE"),
          "2027-12-24", NULL);
    check(EVENT("DTSTART:20270501" NEXT "DTSTART:20270101" NEXT "DTSTART:20270501"), "2027-01-01 2027-05-01", NULL);
    check(
        "\xEF\xBB\xBF\r\nbegin:vcalendar\r\nBEGIN:VEVENT\r\nDTST\r\n ART:2027\r\n\t1225 \r\nEND:VEVENT\r\nEND:VCALENDAR\r\n" EVENT(
            "DTSTART:20280101"),
        "2027-12-25 2028-01-01", NULL);
}

static void test_what_is_left_out_is_named(void **state)
{
    (void)state;
    check(EVENT("DTSTART:20270101" NEXT "DTSTART:20270501\nSTATUS:CANCELLED"), "2027-01-01", "f:6: a cancelled event");
    check(EVENT("DTSTART:20270101" NEXT "DTSTART:20270501T090000Z"), "2027-01-01",
          "f:6: an event with a time of day and no length");
    check(EVENT("DTSTART:20270101\nthe rest of a text\nand more"), "2027-01-01",
          "f:5: a line that is not a property is left out (and 1 more)");
    check(BEGIN "DTSTART:20270101\nEND:VEVENT\nBEGIN:VTODO\nDTSTART:20270102\nEND:VTODO\nEND:VCALENDAR", "2027-01-01",
          "f:6: a component");
    check("BEGIN:VCALENDAR\nMETHOD:CANCEL\nBEGIN:VEVENT\nDTSTART:20270101" END, "refused", "f: the file has no day");
}

static void test_times_of_day(void **state)
{
    static const char summer[] = "2027-07-01T20:00:00.000Z/2027-07-02T02:00:00.000Z", hours[] = "covers those hours";
    (void)state;
    check(EVENT("DTSTART:20270701T200000Z\nDURATION:PT6H"), summer, hours);
    check(EVENT("DTSTART" BERLIN "20270701T220000\nDTEND;TZID=/mozilla.org/20070129_1/Asia/Tokyo:20270702T110000"),
          summer, hours);
    check("BEGIN:VCALENDAR\nX-WR-TIMEZONE:Europe/Berlin\nBEGIN:VEVENT\nDTSTART:20270701T220000\nDURATION:PT6H" END,
          summer, hours);
    check(EVENT("DTSTART:20270701T220000\nDURATION:PT6H"), "refused", "f:4: DTSTART has no time zone; add --timezone");
    const char *windows = EVENT("DTSTART;TZID=W. Europe Standard Time:20270701T220000\nDURATION:PT6H");
    check(windows, "refused", "f:4: DTSTART has the unknown time zone \"W. Europe Standard Time\"");
    check_in("Europe/Berlin", windows, summer, "counts in that of the calendar");
    check(EVENT("DTSTART" BERLIN
                "20270327T023000\nDURATION:PT1H\nRRULE:FREQ=DAILY;UNTIL=20270330T003000Z\nEXDATE:20270329T003000Z"),
          "2027-03-27T01:30:00.000Z/2027-03-27T02:30:00.000Z 2027-03-28T01:30:00.000Z/2027-03-28T02:30:00.000Z "
          "2027-03-30T00:30:00.000Z/2027-03-30T01:30:00.000Z",
          hours);
}

static void test_rules(void **state)
{
    static const char cut[] = "f:2: a rule is expanded only from 2025-01-01 to 2036-12-31"; /* ICALENDAR_YEARS */
    (void)state;
    check(EVENT("DTSTART:19701225\nRRULE:FREQ=YEARLY"), "12-25", NULL);
    check(EVENT("DTSTART:20240229\nRRULE:FREQ=YEARLY"), "02-29", NULL);
    check(EVENT("DTSTART:20261224\nDTEND:20270103\nRRULE:FREQ=YEARLY;INTERVAL=1;BYMONTHDAY=24;BYMONTH=12;WKST=SU"),
          "12-24/01-02", NULL);
    check(EVENT("DTSTART:20351225\nRRULE:FREQ=YEARLY"), "2035-12-25 2036-12-25", cut);
    check(EVENT("DTSTART:20260228\nDURATION:P2D\nRRULE:FREQ=YEARLY"),
          "2026-02-28/2026-03-01 2027-02-28/2027-03-01 2028-02-28/2028-02-29 ...", cut);
    check(EVENT("DTSTART:20261225\nRRULE:FREQ=YEARLY\nEXDATE:20271225,20281225"), "2026-12-25 2029-12-25 ...", cut);
    check(EVENT("DTSTART:19701126\nRRULE:FREQ=YEARLY;BYMONTH=11;BYDAY=4TH"), "1970-11-26 2025-11-27 2026-11-26 ...",
          cut);
    check(EVENT("DTSTART:20270531\nRRULE:FREQ=YEARLY;COUNT=2;BYDAY=MO;BYMONTH=5;BYSETPOS=-1"), "2027-05-31 2028-05-29",
          NULL);
    check(EVENT("DTSTART:20271225\nRRULE:FREQ=YEARLY;UNTIL=20281224T230000Z"), "2027-12-25 2028-12-25", NULL);
    check(EVENT("DTSTART:20271225\nRRULE:FREQ=YEARLY;UNTIL=20281225T045959Z"), "2027-12-25", NULL);
    check(EVENT("DTSTART:20270326\nRDATE;VALUE=DATE:20280414,20290330"), "2027-03-26 2028-04-14 2029-03-30", NULL);
    check(EVENT("RECURRENCE-ID:20271225\nDTSTART:20271227" NEXT "DTSTART:20261225\nRRULE:FREQ=YEARLY;COUNT=4" NEXT
                "RECURRENCE-ID:20281225\nSTATUS:CANCELLED"),
          "2026-12-25 2027-12-27 2029-12-25", "cancelled");
}

static void test_refusals(void **state)
{
    static const char *const rows[][2] = {
        {BEGIN "DTSTART:20271225\nEND:VEVENT\n", "f:5: the file ends before END:VCALENDAR"},
        {BEGIN "DTSTART:20271225\nBEGIN:VEVENT" END, "f:5: END:VEVENT is missing"},
        {BEGIN "DTSTART:20271225\nEND:VCALENDAR", "f:5: found END:VCALENDAR where END:VEVENT"},
        {"BEGIN:VCARD\n", "f:1: this line is outside"},
        {EVENT("SUMMARY:x"), "f:2: the event has no DTSTART"},
        {EVENT("DTSTART:20270229"), "f:4: DTSTART is not a day"},
        {EVENT("DTSTART:20271225\nDTEND 20271227"), "f:5: DTEND needs a colon"},
        {EVENT("DTSTART:20271225\nDTSTART:20271226"), "f:5: DTSTART occurs twice"},
        {EVENT("DTSTART:20271225\nDTEND:20271224"), "f:5: DTEND is before"},
        {EVENT("DTSTART:20271225\nDURATION:-P1D"), "f:5: DURATION is not"},
        {EVENT("DTSTART:20271225\nDURATION:P999999999W"), "after the year 9999"},
        {EVENT("DTSTART:00010101T000000Z\nDURATION:PT1H\nRDATE;TZID=Asia/Tokyo:00010101T000000"), "before the year 1"},
        {EVENT("DTSTART:20271225\nDTEND:20271226\nDURATION:P2D"), "f:6: DURATION and DTEND differ"},
        {EVENT("DTSTART:20271225\nRRULE:FREQ=YEARLY;BYWEEKNO=20"), "f:5: RRULE with BYWEEKNO"},
        {EVENT("DTSTART:20271225\nRRULE:FREQ=WEEKLY;BYDAY=MO,TU;BYSETPOS=1"), "f:5: RRULE with BYSETPOS"},
        {EVENT("DTSTART:20271225\nRRULE:FREQ=DAILY;BYMONTHDAY=1,-1"), "f:5: RRULE with a negative"},
        {EVENT("DTSTART:20271225\nRRULE:FREQ=YEARLY;BYMONTHDAY=25"), "needs BYMONTH"},
        {EVENT("DTSTART:20271225\nRRULE:FREQ=DAILY\nRECURRENCE-ID:20271225"), "f:5: RRULE with RECURRENCE-ID"},
        {EVENT("DTSTART:20271225\nEXRULE:FREQ=DAILY"), "f:5: EXRULE is not supported"},
        {EVENT("DTSTART:20271225\nRDATE;VALUE=PERIOD:20280101T000000Z/PT1H"), "f:5: RDATE with periods"},
        {EVENT("DTSTART:20271225\nRRULE:FREQ=SOMETIMES"), "f:5: RRULE is not a rule"},
        {EVENT("DTSTART:20271225\nRRULE:FREQ=SECONDLY;BYMONTH=2;BYMONTHDAY=30"), "f:5: RRULE with hours"},
        {EVENT("DTSTART:20271225\nRRULE:FREQ=DAILY;BYMONTH=2;BYMONTHDAY=30"), "f:5: RRULE has no day"},
        {EVENT("DTSTART:20271225" NEXT "RECURRENCE-ID;RANGE=THISANDFUTURE:20271225\nDTSTART:20271226"),
         "f:8: RECURRENCE-ID with RANGE"},
        {EVENT("DTSTART:20271225" NEXT "RECURRENCE-ID:20271225,20271226\nDTSTART:20271226"),
         "f:8: RECURRENCE-ID is a list"},
        {EVENT("DTSTART:20270101T090000Z\nDURATION:PT1H\nRRULE:FREQ=DAILY"), "f: a calendar has at most"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        check(rows[i][0], "refused", rows[i][1]);
}

static void check_repeated(const char *front, const char *part, int count, const char *expected, const char *note)
{
    struct buffer text;
    buffer_init(&text, 1 << 24);
    buffer_append_string(&text, front);
    for (int i = 1; i < count; i++)
        buffer_append_string(&text, part);
    buffer_append_string(&text, END);
    check(text.data, expected, note);
    buffer_deinit(&text);
}

static void test_limits(void **state)
{
    static const char front[] = BEGIN "DTSTART:20270101\nRDATE:";
    (void)state;
    check_repeated(front, NEXT "DTSTART:20270101", ICALENDAR_EVENTS_MAX, "2027-01-01", NULL);
    check_repeated(front, NEXT "DTSTART:20270101", ICALENDAR_EVENTS_MAX + 1, "refused", "more than 20000 events");
    check_repeated(front, "20270101,", ICALENDAR_OCCURRENCES_MAX, "2027-01-01", NULL);
    check_repeated(front, "20270101,", ICALENDAR_OCCURRENCES_MAX + 1, "refused", "more than 100000 times");
}

static void test_timer_ends_work_outside_rules(void **state)
{
    int status;
    const pid_t child = fork();
    (void)state;
    assert_true(child >= 0);
    if (child == 0) {
        (void)alarm(120);
        ics_rule_start_timer("f");
        for (;;)
            continue;
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFEXITED(status) && WEXITSTATUS(status) == EXIT_CODE_USAGE);
}

/* --- random events: the calendar has the days that the definitions of RFC 5545 give, one by one --- */

enum frequency { DAILY, WEEKLY, MONTHLY, YEARLY, NTH_WEEKDAY, FREQUENCIES };
enum { DAYS = 2500 };

struct series {
    enum frequency frequency;
    int64_t start, until, exception, extra;
    int interval, count, length;
};

static bool is_on_rule(const struct series *s, int64_t day)
{
    int64_t year[2];
    int month[2], of_month[2];
    civil_from_days(s->start, &year[0], &month[0], &of_month[0]);
    civil_from_days(day, &year[1], &month[1], &of_month[1]);
    const int64_t months = (year[1] - year[0]) * 12 + month[1] - month[0];
    if (s->frequency <= WEEKLY)
        return (day - s->start) % (s->interval * (s->frequency == WEEKLY ? 7 : 1)) == 0;
    if (months % (s->interval * (s->frequency == MONTHLY ? 1 : 12)) != 0)
        return false;
    if (s->frequency == NTH_WEEKDAY)
        return (day - s->start) % 7 == 0 && (of_month[0] - 1) / 7 == (of_month[1] - 1) / 7;
    return of_month[0] == of_month[1];
}

static void append_date(struct buffer *out, const char *front, int64_t day)
{
    char text[TIME_TEXT_SIZE];
    time_format(day * 86400000, text);
    buffer_appendf(out, "%s%.4s%.2s%.2s", front, text, text + 5, text + 8);
}

static void write_series(const struct series *s, struct buffer *out)
{
    static const char *const names[] = {"DAILY", "WEEKLY", "MONTHLY", "YEARLY", "YEARLY"};
    int64_t year;
    int month, day;
    civil_from_days(s->start, &year, &month, &day);
    append_date(out, BEGIN "DTSTART;VALUE=DATE:", s->start);
    append_date(out, "\nDTEND;VALUE=DATE:", s->start + s->length);
    append_date(out, "\nRDATE;VALUE=DATE:", s->extra);
    if (s->exception != 0)
        append_date(out, "\nEXDATE;VALUE=DATE:", s->exception);
    buffer_appendf(out, "\nRRULE:FREQ=%s;INTERVAL=%d", names[s->frequency], s->interval);
    if (s->frequency == NTH_WEEKDAY)
        buffer_appendf(out, ";BYMONTH=%d;BYDAY=%d%.2s", month, (day - 1) / 7 + 1, &"THFRSASUMOTUWE"[s->start % 7 * 2]);
    if (s->count > 0)
        buffer_appendf(out, ";COUNT=%d", s->count);
    else if (s->until != INT64_MAX)
        append_date(out, ";UNTIL=", s->until);
    buffer_append_string(out, END);
}

static struct calendar *calendar_of(const char *text)
{
    cJSON *words = read_words(text, NULL), *word, *document = cJSON_CreateObject();
    struct calendar *calendar;
    struct error err;
    if (words == NULL)
        fail_msg("%s\n%s", text, said);
    cJSON_ArrayForEach(word, words)
        assert_null(strchr(word->valuestring, ':'));
    assert_true(cJSON_AddItemToObject(document, "days", words));
    assert_int_equal(calendar_parse(document, NULL, &calendar, &err), STATUS_OK);
    cJSON_Delete(document);
    return calendar;
}

static void check_series(const struct series *s, int64_t today, const struct zone *utc)
{
    struct buffer text;
    int64_t covered_until = 0, ignored;
    int count = 0;
    buffer_init(&text, 4096);
    write_series(s, &text);
    struct calendar *calendar = calendar_of(text.data);
    for (int64_t day = s->start < today ? s->start : today; day < today + DAYS; day++) {
        const bool is_due =
            day >= s->start && is_on_rule(s, day) && (s->count > 0 ? count++ < s->count : day <= s->until);
        if ((is_due || day == s->extra) && day != s->exception)
            covered_until = day + s->length;
        if (day >= today && calendar_contains(calendar, utc, day * 86400000, &ignored) != (day < covered_until))
            fail_msg("%s\ndiffers %d days from today", text.data, (int)(day - today));
    }
    calendar_free(calendar);
    buffer_deinit(&text);
}

static void test_random_series(void **state)
{
    const int64_t today = days_from_civil(2026, 6, 10);
    struct zone_table *zones;
    const struct zone *utc;
    struct random random;
    struct error err;
    (void)state;
    random_seed(&random, 1);
    assert_int_equal(zone_table_new((struct zone_loader){.load = NULL}, &zones, &err), STATUS_OK);
    assert_int_equal(zone_table_get(zones, "UTC", &utc, &err), STATUS_OK);
    for (int round = 0; round < 400; round++) {
        struct series s = {.frequency = round % 2 ? YEARLY : (enum frequency)random_below(&random, FREQUENCIES),
                           .start = today - 1000 + (int64_t)random_below(&random, 1700),
                           .extra = today + (int64_t)random_below(&random, 900)};
        s.interval = random_below(&random, 3) > 0 ? 1 : 2 + (int)random_below(&random, 3);
        s.length = 1 + (int)random_below(&random, round % 3 ? 3 : 400);
        s.count = random_below(&random, 5) > 0 ? 0 : 1 + (int)random_below(&random, 9);
        s.until = random_below(&random, 5) > 0 ? INT64_MAX : s.start + (int64_t)random_below(&random, DAYS);
        if (random_below(&random, 4) == 0)
            for (s.exception = s.start + (int64_t)random_below(&random, 700); !is_on_rule(&s, s.exception);)
                s.exception++;
        check_series(&s, today, utc);
    }
    zone_table_free(zones);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_lists),
        cmocka_unit_test(test_lines),
        cmocka_unit_test(test_zones_of_the_file),
        cmocka_unit_test(test_days),
        cmocka_unit_test(test_what_is_left_out_is_named),
        cmocka_unit_test(test_times_of_day),
        cmocka_unit_test(test_rules),
        cmocka_unit_test(test_refusals),
        cmocka_unit_test(test_limits),
        cmocka_unit_test(test_timer_ends_work_outside_rules),
        cmocka_unit_test(test_random_series),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
