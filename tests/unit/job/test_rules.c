/* The rules of a job: accepted values, refused values, and the pointer of each error. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "state/rows/members.h"
#include "state/tables.h"
#include "../api/support.h"

#define PLAIN "\"name\":\"n\",\"schedule\":\"@daily\",\"command\":\"true\""

/* The input must outlive the document. */
static cJSON *input;

static bool parse(const struct support *support, const char *text, const char *stored, struct job_document *ret,
                  struct field_errors *errors)
{
    cJSON *before = stored != NULL ? cJSON_Parse(stored) : NULL;
    enum status code;
    cJSON_Delete(input);
    input = cJSON_Parse(text);
    assert_non_null(input);
    bool accepted = job_document_parse(input, before, &support->defaults, ret, &code, errors);
    if (!accepted)
        support_note_refusal(text, errors);
    cJSON_Delete(before);
    return accepted;
}

static void refuse_whole(const struct support *support, const char *text, const char *stored, const char *field,
                         const char *words)
{
    struct job_document job;
    struct field_errors errors;
    if (parse(support, text, stored, &job, &errors))
        fail_msg("accepted: %s", text);
    if (errors.count != 1 || strcmp(errors.items[0].field, field) != 0 ||
        strstr(errors.items[0].message, words) == NULL)
        fail_msg("%s\nwanted %s: ...%s...\nfound %u: %s: %s", text, field, words, errors.count, errors.items[0].field,
                 errors.items[0].message);
}

static struct job_document take(const struct support *support, const char *text, const char *stored)
{
    struct job_document job;
    struct field_errors errors;
    if (!parse(support, text, stored, &job, &errors))
        fail_msg("%s: refused: %s %s", text, errors.items[0].field, errors.items[0].message);
    return job;
}

/* As the state tells the scheduler. */
static void put_calendar(const struct support *support, const char *name, const char *document)
{
    const struct row_key *key = KEY(&resources_table, RESOURCE_CALENDAR, name);
    const struct resource_row row = {.version = 1, .document = {document, strlen(document)}};
    struct buffer change;
    buffer_init(&change, 4096);
    put_blob(&change, key->bytes, key->size);
    row_encode(&resources_table, &row, &change);
    scheduler_change(support->scheduler, &(struct state_change){.kind = CHANGE_RESOURCE, .row = buffer_bytes(&change)});
    buffer_deinit(&change);
}

static void put_notifier(const struct support *support, const char *name)
{
    struct job_spec spec = {.serial = 7, .version = 1, .rules.tells = 1, .executor = "shell", .timezone = "UTC"};
    const struct state_change job = {.kind = CHANGE_JOB, .serial = 7};
    struct state_change change = job;
    struct buffer row;
    buffer_init(&row, 4096);
    (void)snprintf(spec.name, sizeof spec.name, NOTIFIER_PREFIX "%s", name);
    spec.schedule_count = 1;
    spec.schedules[0] = "@manually";
    job_spec_encode(&spec, &row);
    change.row = buffer_bytes(&row);
    scheduler_change(support->scheduler, &change);
    buffer_deinit(&row);
}

static int setup(void **state)
{
    if (support_setup(state) != 0)
        return -1;
    put_calendar(*state, "holidays", "{\"days\":[\"12-25\"]}");
    put_calendar(*state, "weekdays", "{\"weekly\":[{\"days\":\"MON-FRI\",\"from\":\"00:00\",\"to\":\"24:00\"}]}");
    put_calendar(*state, "always", "{\"weekly\":[{\"days\":\"MON-SUN\",\"from\":\"00:00\",\"to\":\"24:00\"}]}");
    put_notifier(*state, "ops");
    return 0;
}

static int teardown(void **state)
{
    cJSON_Delete(input);
    return support_teardown(state);
}

static void test_everything(void **state)
{
    static const char all[] =
        "{" PLAIN ",\"start_at\":\"2027-01-01T09:00:00+01:00\",\"end_at\":\"2028-01-01T00:00:00Z\",\"max_runs\":5,"
        "\"disable_on_failure\":3,\"after_last\":\"delete\",\"jitter\":\"90s\",\"exclude\":[\"holidays\"],"
        "\"only\":\"weekdays\",\"locks\":[\"db\",\"tape\"],\"notify\":[\"ops\"],\"warn_after\":\"60m\","
        "\"max_silence\":\"48h\",\"concurrency\":\"queue_all\"}";
    struct job_document job = take(*state, all, NULL), again;
    const struct job_rules *rules = &job.spec.rules;
    assert_non_null(strstr(
        job.text.data, "\"placement\":\"any\",\"start_at\":\"2027-01-01T08:00:00.000Z\",\"end_at\":"
                       "\"2028-01-01T00:00:00.000Z\",\"max_runs\":5,\"disable_on_failure\":3,\"after_last\":\"delete\","
                       "\"jitter\":\"1m30s\",\"exclude\":[\"holidays\"],\"only\":[\"weekdays\"],"
                       "\"locks\":[\"db\",\"tape\"],\"notify\":[\"ops\"],\"warn_after\":\"1h\","
                       "\"max_silence\":\"2d\",\"concurrency_covers\":\"round\"}"));
    assert_int_equal(rules->start_ms, INT64_C(1798790400000));
    assert_int_equal(rules->end_ms, INT64_C(1830297600000));
    assert_int_equal(rules->max_runs, 5);
    assert_int_equal(rules->disable_on_failure, 3);
    assert_int_equal(rules->deletes_after_last, 1);
    assert_int_equal(rules->jitter_ms, 90000);
    assert_true(texts_have(rules->exclude, "holidays"));
    assert_true(texts_have(rules->only, "weekdays"));
    assert_int_equal(texts_count(rules->locks), 2);
    assert_true(texts_have(rules->notify, "ops"));
    assert_int_equal(rules->warn_after_ms, 3600000);
    assert_int_equal(rules->max_silence_ms, 2 * 86400000);
    assert_int_equal(job.spec.concurrency, CONCURRENCY_QUEUE_ALL);
    again = take(*state, job.text.data, job.text.data); /* so GET followed by PUT keeps it */
    assert_string_equal(again.text.data, job.text.data);
    job_document_deinit(&again);
    job_document_deinit(&job);
}

/* A job that uses none of them has the document and the rows of version 0.1. */
static void test_what_changes_nothing(void **state)
{
    struct job_document plain = take(*state, "{" PLAIN "}", NULL);
    struct job_document job = take(*state,
                                   "{" PLAIN ",\"start_at\":null,\"after_last\":\"disable\",\"jitter\":\"0s\","
                                   "\"exclude\":[],\"disabled_reason\":\"user\"}",
                                   NULL);
    assert_string_equal(job.text.data, plain.text.data);
    assert_false(job_rules_are_used(&job.spec.rules));
    job_document_deinit(&plain);
    job_document_deinit(&job);
}

static void test_refusals(void **state)
{
    static const struct {
        const char *members, *field, *words;
    } rows[] = {
        {"\"start_at\":\"tomorrow\"", "/start_at", "must be a time such as"},
        {"\"start_at\":\"1960-01-01T00:00:00Z\"", "/start_at", "after 1970"},
        {"\"end_at\":5", "/end_at", "must be a time such as"},
        {"\"end_at\":\"2026-01-01T00:00:00Z\"", "/end_at", "in the past"},
        {"\"start_at\":\"2027-01-01T00:00:00Z\",\"end_at\":\"2027-01-01T00:00:00Z\"", "/end_at", "after start_at"},
        {"\"start_at\":\"2027-01-01T01:00:00Z\",\"end_at\":\"2027-01-02T00:00:00Z\"", "/end_at", "no time before it"},
        {"\"max_runs\":0", "/max_runs", "from 1 to 1000000000"},
        {"\"disable_on_failure\":1001", "/disable_on_failure", "from 1 to 1000"},
        {"\"after_last\":\"stop\"", "/after_last", "\"disable\", \"delete\" or \"delete_on_success\""},
        {"\"jitter\":\"25h\"", "/jitter", "from 0 to 1d"},
        {"\"warn_after\":\"10ms\"", "/warn_after", "from 1s to 365d"},
        {"\"max_silence\":\"59s\"", "/max_silence", "from 1m to 365d"},
        {"\"exclude\":[\"easter\"]", "/exclude/0", "there is no calendar \"easter\""},
        {"\"only\":\"easter\"", "/only", "there is no calendar \"easter\""},
        {"\"exclude\":[\"holidays\"],\"only\":[\"holidays\"]", "/only", "is in \"exclude\", too"},
        {"\"exclude\":[\"always\"]", "/exclude", "leaves no time of the schedule in the next 8 years"},
        {"\"locks\":[\"db\",\"db\"]", "/locks/1", "given twice"},
        {"\"locks\":[\"d b\"]", "/locks/0", "a name has"},
        {"\"locks\":{}", "/locks", "at most 8 names"},
        {"\"notify\":[\"nobody\"]", "/notify/0", "there is no notifier \"nobody\""},
    };
    char text[1024];
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        (void)snprintf(text, sizeof text, "{" PLAIN ",%s}", rows[i].members);
        refuse_whole(*state, text, NULL, rows[i].field, rows[i].words);
    }
}

/* JOB_LOCKS_MAX, JOB_CALENDARS_MAX and JOB_NOTIFIERS_MAX are the same. */
static void test_lengths_of_lists(void **state)
{
    static const char *const keys[] = {"locks", "exclude", "only", "notify"};
    char text[1024];
    struct job_document job =
        take(*state, "{" PLAIN ",\"locks\":[\"1\",\"2\",\"3\",\"4\",\"5\",\"6\",\"7\",\"8\"]}", NULL);
    assert_int_equal(texts_count(job.spec.rules.locks), JOB_LOCKS_MAX);
    job_document_deinit(&job);
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        (void)snprintf(text, sizeof text, "{" PLAIN ",\"%s\":[\"1\",\"2\",\"3\",\"4\",\"5\",\"6\",\"7\",\"8\",\"9\"]}",
                       keys[i]);
        char pointer[32];
        (void)snprintf(pointer, sizeof pointer, "/%s", keys[i]);
        refuse_whole(*state, text, NULL, pointer, "at most 8 names");
    }
}

/* A job whose time is over accepts changes of other fields. */
static void test_past_bounds_stay(void **state)
{
    static const char over[] = "{" PLAIN ",\"timezone\":\"UTC\",\"end_at\":\"2026-01-01T00:00:00.000Z\"}";
    static const char same[] = "{" PLAIN ",\"timezone\":\"UTC\",\"end_at\":\"2026-01-01T01:00:00+01:00\"}";
    struct job_document job = take(*state, over, over);
    job_document_deinit(&job);
    job = take(*state, same, over);
    job_document_deinit(&job);
}

static void test_calendars_of_a_job_that_is_over(void **state)
{
    static const char before[] = "{\"name\":\"n\",\"schedule\":\"@at 2020-01-01T00:00:00Z\",\"timezone\":\"UTC\"}";
    struct job_document job = take(*state,
                                   "{\"name\":\"n\",\"schedule\":\"@at 2020-01-01T00:00:00Z\",\"timezone\":\"UTC\","
                                   "\"command\":\"true\",\"exclude\":[\"holidays\"]}",
                                   before);
    job_document_deinit(&job);
}

static void test_schedules_are_stored_as_older_nodes_read_them(void **state)
{
    struct job_document job = take(
        *state,
        "{\"name\":\"n\",\"command\":\"true\",\"schedule\":[\"0\u00a09 * * *\",\"@at 2030-01-07T09:00:00+01\"]}", NULL);
    assert_string_equal(job.spec.schedules[0], "0 9 * * *");
    assert_string_equal(job.spec.schedules[1], "@at 2030-01-07T09:00:00+01:00");
    assert_non_null(strstr(job.text.data, "[\"0 9 * * *\",\"@at 2030-01-07T09:00:00+01:00\"]"));
    job_document_deinit(&job);
}

static void test_a_first_time_that_is_far_away(void **state)
{
#define FAR "{\"name\":\"n\",\"command\":\"true\",\"schedule\":\"R5/2094-12-25T00:00:00Z/P1D\","
    static const char *const accepted[] = {FAR "\"end_at\":\"2095-01-01T00:00:00Z\"}",
                                           FAR "\"start_at\":\"2027-01-01T00:00:00Z\"}",
                                           FAR "\"exclude\":[\"holidays\"]}", FAR "\"only\":[\"holidays\"]}"};
    for (size_t i = 0; i < sizeof accepted / sizeof accepted[0]; i++) {
        struct job_document job = take(*state, accepted[i], NULL);
        job_document_deinit(&job);
    }
    refuse_whole(*state, FAR "\"exclude\":[\"holidays\"],\"end_at\":\"2094-12-25T12:00:00Z\"}", NULL, "/exclude",
                 "before end_at");
    refuse_whole(*state, FAR "\"exclude\":[\"always\"]}", NULL, "/exclude", "8 years, counted from its first time");
}

/* `warning` NULL: there is none. */
static void assert_stored(const struct support *support, const char *members, const char *part, const char *warning)
{
    char text[400];
    (void)snprintf(text, sizeof text, "{\"name\":\"n\",\"schedule\":\"0 9 * * 1-5\",%s}", members);
    struct job_document job = take(support, text, NULL);
    if (strstr(job.text.data, part) == NULL)
        fail_msg("%s is not in %s", part, job.text.data);
    assert_int_equal(warnings_empty(&job.warnings), warning == NULL);
    assert_true(warning == NULL || strstr(job.warnings.texts.data, warning) != NULL);
    struct job_document again = take(support, job.text.data, job.text.data);
    assert_string_equal(again.text.data, job.text.data);
    job_document_deinit(&again);
    job_document_deinit(&job);
}

#define IN(zone) "\"command\":\"true\",\"timezone\":\"" zone "\","

static void test_bounds_are_stored_as_instants(void **state)
{
    assert_stored(*state, IN("Europe/Berlin") "\"start_at\":\"2030-01-07\"", "2030-01-06T23:00:00.000Z", NULL);
    assert_stored(*state, IN("Europe/Berlin") "\"start_at\":\"2030-01-07T09:00:00-0100\"", "2030-01-07T10:00:00.000Z",
                  NULL);
    /* A time that the clock skips, and one that it shows twice. */
    assert_stored(*state, IN("Europe/Berlin") "\"start_at\":\"2030-03-31 02:30\"", "2030-03-31T01:00:00.000Z", NULL);
    assert_stored(*state, IN("Europe/Berlin") "\"end_at\":\"2030-10-27 02:30\"", "2030-10-27T00:30:00.000Z", NULL);
    /* A Monday, and a Sunday without a run. */
    assert_stored(*state, IN("Europe/Berlin") "\"end_at\":\"2030-07-01\"", "2030-06-30T22:00:00.000Z",
                  "does not run on it");
    assert_stored(*state, IN("Europe/Berlin") "\"end_at\":\"2030-06-30\"", "2030-06-29T22:00:00.000Z", NULL);
    refuse_whole(*state, "{" PLAIN ",\"start_at\":\"2030-01-07\",\"timezone\":\"Mars\"}", NULL, "/timezone", "Mars");
}

static void test_values_as_people_type_them(void **state)
{
    assert_stored(*state, IN("UTC") "\"retry_policy\":{\"max_attempts\":\"3\"}", "\"max_attempts\":3,", NULL);
    assert_stored(*state, IN("UTC") "\"retry_policy\":{\"multiplier\":\"1.50\"}", "\"multiplier\":1.5,", NULL);
    assert_stored(*state, IN("UTC") "\"nice\":\"5\"", "\"nice\":5", NULL);
    assert_stored(*state, "\"command\":\"rsync \u2013av a b\"", "rsync", "an en dash (U+2013)");
    assert_stored(*state, "\"command\":\"ls\u00a0-l\"", "ls", "a no-break space");
    assert_stored(*state, "\"command\":\"echo '\u201ca' b\u2013c # \u2013\\ncat <<E\\n\u201c\"", "echo", NULL);
    refuse_whole(*state, "{" PLAIN ",\"concurrency\":\"allow\u00a0\"}", NULL, "/concurrency", "no-break space");
    refuse_whole(*state, "{" PLAIN ",\"start_at\":\"2030\u201301-07\"}", NULL, "/start_at",
                 "en dash (U+2013); write -");
    refuse_whole(*state, "{" PLAIN ",\"timeout\":\"\u201c5m\u201d\"}", NULL, "/timeout", "curly quote");
    refuse_whole(*state, "{" PLAIN ",\"\u200btimeout\":\"5m\"}", NULL, "/\u200btimeout", "zero-width space");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_everything),
        cmocka_unit_test(test_what_changes_nothing),
        cmocka_unit_test(test_refusals),
        cmocka_unit_test(test_lengths_of_lists),
        cmocka_unit_test(test_past_bounds_stay),
        cmocka_unit_test(test_bounds_are_stored_as_instants),
        cmocka_unit_test(test_values_as_people_type_them),
        cmocka_unit_test(test_schedules_are_stored_as_older_nodes_read_them),
        cmocka_unit_test(test_a_first_time_that_is_far_away),
        cmocka_unit_test(test_calendars_of_a_job_that_is_over),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
