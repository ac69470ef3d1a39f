/* Random lines: a job must run when cron starts its line, also when the clock changes. Random text must not break the
 * parsers. */
#include "migrate.h"

#include "ctl/manifest/manifest.h"
#include "ctl/migrate/dkron_text.h"

enum { LINES = 1500, TIMES = 12, TEXTS = 3000 };

static uint64_t seed;

/* splitmix64 */
static uint32_t pick(uint32_t below)
{
    uint64_t z = seed += UINT64_C(0x9e3779b97f4a7c15);
    z = (z ^ z >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    z = (z ^ z >> 27) * UINT64_C(0x94d049bb133111eb);
    return (uint32_t)((z ^ z >> 31) % below);
}

static void append_item(struct buffer *out, int low, int high)
{
    int first = low + (int)pick((uint32_t)(high - low + 1)), last = low + (int)pick((uint32_t)(high - low + 1));
    switch (pick(6)) {
    case 0:
        buffer_appendf(out, "*/%u", 1 + pick(70));
        break;
    case 1:
        buffer_appendf(out, "%d-%d/%u", first, last, 1 + pick(12));
        break;
    case 2:
        buffer_appendf(out, "%d-%d", first, last);
        break;
    case 3:
        buffer_append_char(out, '*');
        break;
    default:
        buffer_appendf(out, pick(8) == 0 ? "%d;x" : "%d", first);
    }
}

static void append_field(struct buffer *out, int low, int high, uint32_t plain)
{
    if (pick(10) < plain) {
        buffer_append_string(out, "* ");
        return;
    }
    for (uint32_t i = 0, count = 1 + pick(3); i < count; i++) {
        buffer_append_string(out, i > 0 ? "," : "");
        append_item(out, low, high);
    }
    buffer_append_char(out, ' ');
}

static void check_times(struct migration *migration, const char *line)
{
    struct schedule *schedule;
    struct migrated_job *job = &migration->jobs[0];
    struct error err;
    if (migration_schedule(migration, job->json, &schedule, &err) != STATUS_OK)
        fail_msg("seed %llu: %s: %s", (unsigned long long)seed, line, err.message);
    /* Starts some days before the clock goes forward or back in 2027, or at any time. */
    static const int64_t begins[] = {INT64_C(1806105600000), INT64_C(1824854400000)};
    for (int k = 0; k < 3; k++) {
        int64_t at = k < 2 ? begins[k] : INT64_C(1700000000000) + (int64_t)pick(100000) * 3600000;
        for (int i = 0; i < TIMES; i++) {
            int64_t due = 0, started = 0;
            bool has = schedule_next(schedule, at, &due),
                 starts = cron_reading_next(&job->reading, schedule_zone(schedule), at, 8, &started);
            if (has != starts || due != started)
                fail_msg("%s: after %lld the job comes due at %lld, cron starts at %lld", line, (long long)at,
                         (long long)due, (long long)started);
            if (!has)
                break;
            at = due + (i % 3 == 2 ? (int64_t)pick(30) * 3600000 : 0);
        }
    }
    schedule_free(schedule);
}

static void test_times(void **state)
{
    struct crontab_options options = {.format = CRONTAB_USER, .timezone = "Europe/Berlin"};
    int compared = 0;
    (void)state;
    for (int i = 0; i < LINES; i++) {
        struct buffer line;
        seed = (uint64_t)i;
        buffer_init(&line, 4096);
        append_field(&line, 0, 59, 2);
        append_field(&line, 0, pick(2) == 0 ? 4 : 23, 2);
        append_field(&line, 1, 31, 5);
        append_field(&line, 1, 12, 7);
        append_field(&line, 0, 7, 5);
        buffer_append_string(&line, "x\n");
        struct migration migration = migrated_crontab(line.data, options);
        if (migration.count == 1 && cJSON_GetObjectItem(migration.jobs[0].json, "enabled") == NULL) {
            check_times(&migration, line.data);
            compared++;
        }
        migration_deinit(&migration);
        buffer_deinit(&line);
    }
    assert_true(compared > LINES / 2);
}

static void test_times_of_kubernetes(void **state)
{
    int compared = 0;
    (void)state;
    for (int i = 0; i < LINES / 3; i++) {
        struct buffer text;
        seed = (uint64_t)i;
        buffer_init(&text, 4096);
        buffer_append_string(&text, "kind: CronJob\nspec: {timeZone: Europe/Berlin, jobTemplate: {spec: {template: "
                                    "{spec: {containers: [{command: [x]}]}}}}, schedule: '");
        append_field(&text, 0, 59, 2);
        append_field(&text, 0, pick(2) == 0 ? 4 : 23, 2);
        append_field(&text, 1, 31, 5);
        append_field(&text, 1, 12, 7);
        append_field(&text, 0, 6, 5);
        buffer_append_string(&text, "'}\n");
        struct migration migration = migrated_manifests(text.data);
        if (migration.count == 1) {
            check_times(&migration, text.data);
            compared++;
        }
        migration_deinit(&migration);
        buffer_deinit(&text);
    }
    assert_true(compared > LINES / 15);
}

static void test_times_of_dkron(void **state)
{
    int compared = 0;
    (void)state;
    for (int i = 0; i < LINES / 3; i++) {
        struct buffer text;
        seed = (uint64_t)i;
        buffer_init(&text, 4096);
        buffer_append_string(&text, "[{\"name\": \"a\", \"executor\": \"shell\", \"executor_config\": {\"command\": "
                                    "\"x\"}, \"schedule\": \"0 ");
        append_field(&text, 0, 59, 2);
        append_field(&text, 0, pick(2) == 0 ? 4 : 23, 2);
        append_field(&text, 1, 31, 5);
        append_field(&text, 1, 12, 7);
        append_field(&text, 0, 6, 5);
        buffer_append_string(&text, "\"}]");
        struct migration migration = migrated_dkron(text.data);
        if (migration.count == 1) {
            check_times(&migration, text.data);
            compared++;
        }
        migration_deinit(&migration);
        buffer_deinit(&text);
    }
    assert_true(compared > LINES / 15);
}

/* Words that are written with quotes and backslashes are read as they were. */
static void test_words(void **state)
{
    static const char letters[] = "ab \t'\"\\;|$~#";
    (void)state;
    for (int i = 0; i < TEXTS; i++) {
        struct buffer line;
        char words[4][8];
        const char *rest;
        seed = (uint64_t)i;
        uint32_t count = 1 + pick(4);
        buffer_init(&line, 4096);
        for (uint32_t k = 0; k < count; k++) {
            uint32_t size = pick(sizeof words[k]), form = pick(3);
            for (uint32_t c = 0; c < size; c++)
                words[k][c] = letters[pick(sizeof letters - 1)];
            words[k][size] = '\0';
            if (size == 0 || (form == 0 && strchr(words[k], '\'') != NULL))
                form = 1;
            buffer_append_string(&line, form == 0 ? "'" : form == 1 ? "\"" : "");
            for (uint32_t c = 0; c < size; c++)
                buffer_appendf(&line, form == 0 ? "%c" : "\\%c", words[k][c]);
            buffer_append_string(&line, form == 0 ? "' " : form == 1 ? "\" " : "  ");
        }
        cJSON *read = go_words_read(line.data, &rest);
        if (read == NULL || *rest != '\0' || cJSON_GetArraySize(read) != (int)count)
            fail_msg("seed %d: %s", i, line.data);
        for (uint32_t k = 0; k < count; k++)
            assert_string_equal(cJSON_GetArrayItem(read, (int)k)->valuestring, words[k]);
        cJSON_Delete(read);
        buffer_deinit(&line);
    }
}

/* The printed file must give the same jobs when it is read. */
static void check_file(const struct migration *migration)
{
    struct manifest manifest = {.plain = KIND_JOB};
    struct buffer out;
    struct error err;
    buffer_init(&out, 1 << 20);
    assert_int_equal(migration_append_yaml(migration, &out, &err), STATUS_OK);
    if (migration->count > 0 && manifest_add(&manifest, out.data, out.size, "file", &err) != STATUS_OK)
        fail_msg("%s in\n%s", err.message, out.data);
    assert_int_equal(manifest.count, migration->count);
    for (size_t i = 0; i < manifest.count; i++)
        if (!cJSON_Compare(manifest.items[i].json, migration->jobs[i].json, true))
            fail_msg("job %zu is another one in\n%s", i, out.data);
    manifest_deinit(&manifest);
    buffer_deinit(&out);
}

/* The text as each text of a job. */
static void check_dkron(const char *text)
{
    static const char *const places[] = {"schedule", "name", "timezone", "parent_job", "owner_email", "expires_at"};
    static const char *const options[] = {"command", "env", "timeout", "cwd", "payload", "headers", "expectCode", "su"};
    cJSON *list = cJSON_CreateArray(), *job = cJSON_CreateObject(), *config = cJSON_CreateObject();
    size_t good = 0;
    if (!utf8_valid(text, strlen(text), &good))
        text = "x";
    (void)cJSON_AddItemToArray(list, job);
    (void)cJSON_AddStringToObject(job, "executor", pick(3) == 0 ? "http" : "shell");
    (void)cJSON_AddItemToObject(job, "executor_config", config);
    (void)cJSON_AddStringToObject(config, "url", "http://x.example/");
    (void)cJSON_AddStringToObject(config, "method", "POST");
    (void)cJSON_AddStringToObject(config, options[pick(8)], text);
    (void)cJSON_AddStringToObject(job, places[pick(6)], text);
    char *printed = cJSON_PrintUnformatted(list);
    struct migration migration = migrated_dkron(printed);
    check_file(&migration);
    migration_deinit(&migration);
    cJSON_free(printed);
    cJSON_Delete(list);
}

/* Random sequences of meaningful pieces. */
static void test_texts(void **state)
{
    static const char *const pieces[] = {"*",      "/",        "-",
                                         ",",      "0",        "7",
                                         "59",     " ",        "\t",
                                         "\n",     "%",        "\\",
                                         "@daily", "@reboot",  "=",
                                         "\"",     "'",        "#",
                                         "mon",    "A",        "root ",
                                         "SHELL=", "CRON_TZ=", "0 0 * * * ",
                                         "$(",     ")",        "~",
                                         "/home/", ">",        "://a:b@",
                                         "\r\n",   "\xe9",     "kind: CronJob\n",
                                         "- ",     ": ",       "{{",
                                         "&a ",    "*a",       "<<: ",
                                         "---\n",  "[",        "]",
                                         "{",      "}"};
    (void)state;
    for (int i = 0; i < TEXTS; i++) {
        struct buffer text;
        seed = (uint64_t)i;
        buffer_init(&text, 65536);
        for (uint32_t k = pick(40); k > 0; k--)
            buffer_append_string(&text, pieces[pick(sizeof pieces / sizeof *pieces)]);
        const char *given = text.data != NULL ? text.data : "";
        struct migration migration = migrated_crontab(given, (struct crontab_options){.path = "-"});
        check_file(&migration);
        migration_deinit(&migration);
        for (char *at = text.data; at != NULL && *at != '\0'; at++) /* the other readers get only UTF-8 */
            if (*at == '\xe9')
                *at = 'e';
        migration = migrated_manifests(given);
        check_file(&migration);
        migration_deinit(&migration);
        check_dkron(given);
        buffer_deinit(&text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_times), cmocka_unit_test(test_times_of_kubernetes),
                                       cmocka_unit_test(test_times_of_dkron), cmocka_unit_test(test_words),
                                       cmocka_unit_test(test_texts)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
