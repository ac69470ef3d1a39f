/* Commands, schedules and ini files of ofelia: examples, and random ones that must survive a round trip. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "../seeds.h"
#include "label_laws.h"
#include "model/ofelia/ini.h"
#include "model/ofelia/job.h"
#include "model/ofelia/schedule.h"
#include "model/ofelia/words.h"

#define PICK(state, list) (list)[(size_t)rand_r(state) % (sizeof(list) / sizeof *(list))]
#define COUNT(list) (sizeof(list) / sizeof *(list))

enum { TEXT_MAX = 1 << 16, ROUNDS = 200 };

static void append_random_text(unsigned *state, struct buffer *out)
{
    static const char *const parts[] = {"a",  "b c",      " ",          "\"",       "'", "\\", "$",
                                        "${", "${var:A}", "${param:p}", ";",        "#", "|",  "{",
                                        "\t", "\n",       "\xc3\xa4",   "${env:B}", "=", "["};
    for (int count = rand_r(state) % 5; count > 0; count--)
        buffer_append_string(out, PICK(state, parts));
}

static const char *text_of(const struct buffer *text)
{
    return text->size > 0 ? text->data : "";
}

/* Both a command and an ini file can have this form. */
static void append_quoted(struct buffer *out, const char *text, bool escapes_newlines)
{
    buffer_append_char(out, '"');
    for (; *text != '\0'; text++) {
        if (*text == '"' || *text == '\\')
            buffer_append_char(out, '\\');
        if (*text == '\n' && escapes_newlines)
            buffer_append_string(out, "\\n");
        else
            buffer_append_char(out, *text);
    }
    buffer_append_char(out, '"');
}

static void commands_are_split_or_refused(void **unused)
{
    static const char *const cases[][2] = {
        {" a  b\n", "a|b|"},
        {"sh -c 'a | b > \"c\"'", "sh|-c|a | b > \"c\"|"},
        {"a\\ b \"c\\\"d\" \"\"", "a b|c\"d||"},
        {"find . -exec rm {} \\;", "find|.|-exec|rm|{}|;|"},
        {"echo $HOME *", "echo|$HOME|*|"},
        {"sh -c 'date +\\%F'", "sh|-c|date +%F|"},
        {"a | b", NULL},
        {"a >b", NULL},
        {"a && b", NULL},
        {"a 2>&1", NULL},
        {"a --b=\"c d\"", NULL},
        {"'a'b", NULL},
        {"grep 'a\\.b'", NULL},
        {"a 'b", NULL},
        {"a \\", NULL},
        {"[ -f a ]", NULL},
        {"echo `date`", NULL},
    };
    (void)unused;
    for (size_t i = 0; i < COUNT(cases); i++) {
        auto_buffer struct buffer words = {.limit = TEXT_MAX};
        struct error err;
        assert_int_equal(ofelia_split_command(cases[i][0], &words, &err), cases[i][1] ? STATUS_OK : STATUS_INVALID);
        for (size_t at = 0; at < words.size; at++)
            words.data[at] = words.data[at] == '\0' ? '|' : words.data[at];
        if (cases[i][1] != NULL)
            assert_string_equal(words.data, cases[i][1]);
    }
}

static void schedules_are_converted(void **unused)
{
    static const char *const cases[][3] = {
        {"@every 1.5h", "@every 1h30m", ""},
        {"@every 30s1m", "@every 1m30s", ""},
        {"@every 0.1h", "@every 6m", ""},
        {"@every 200ms", "@every 1s", ""},
        {"@every 2500ms", "@every 2s", ""},
        {"@every 2d", "@every 2d", ""},
        {"CRON_TZ=Asia/Tokyo  0 0 3 * * *", "0 0 3 * * *", "Asia/Tokyo"},
        {"TZ=UTC @daily\n", "@daily", "UTC"},
        {"? */90 * * * *", "* 0 * * * *", ""},
        {"0 0 0 31 2 *", "@manually", ""},
        {"@triggered", "@manually", ""},
        {"0 3 * * MON", "0 3 * * MON", ""}, /* ofelia 0.3 refuses these two */
        {"TZ=UTC 0 3 * * *", "0 3 * * *", "UTC"},
    };
    (void)unused;
    struct ofelia_schedule schedule;
    struct error err;
    for (size_t i = 0; i < COUNT(cases); i++) {
        assert_int_equal(ofelia_convert_schedule(cases[i][0], &schedule, &err), STATUS_OK);
        assert_string_equal(schedule.text, cases[i][1]);
        assert_string_equal(schedule.zone, cases[i][2]);
        assert_string_equal(schedule.other_reading, "");
        assert_false(schedule.needs_both_days);
    }
    assert_int_equal(ofelia_convert_schedule("0 0 1 * *", &schedule, &err), STATUS_OK);
    assert_string_equal(schedule.text, "0 0 1 * *");
    assert_string_equal(schedule.other_reading, "0 0 1 * * *");
    assert_int_equal(ofelia_convert_schedule("0 30 2 * *", &schedule, &err), STATUS_INVALID);
    assert_non_null(strstr(err.message, "\"0 30 2 * * *\""));
    assert_int_equal(ofelia_convert_schedule("0 0 0 */2 * 1", &schedule, &err), STATUS_OK);
    assert_true(schedule.needs_both_days);
    assert_int_equal(ofelia_convert_schedule("@every 99999999999999999999h", &schedule, &err), STATUS_INVALID);
}

static void an_ini_file_has_the_values_that_ofelia_reads(void **unused)
{
    static const char *const cases[][3] = {
        {"command = a b ; note", "a b", NULL},
        {"Command=\"a ; b\"\r", "a ; b", NULL},
        {"command = a \\\nb", "a b", NULL},
        {"command = sh -c \\\"a b\\\"", "sh -c \"a b\"", NULL},
        {"command = sh -c \"a b\"", "sh -c a b", "double quotes are dropped"},
        {"command = sh -c 'a ; b'", "sh -c 'a", "ends the value"},
        {"command = curl host/#top", "curl host/", "ends the value"},
        {"command = a\n[JOB-EXEC \"j\"]\ncommand = b", "b", NULL},
        {"command", "true", NULL},
        {"command = \"a", NULL, "line 2"},
        {"command = a\\b", NULL, "line 2"},
        {"\ncommand: a", NULL, "line 3"},
        {"; note\rcommand = a", NULL, "carriage return"},
        {"[job-exec j]", NULL, "line 2"},
    };
    (void)unused;
    for (size_t i = 0; i < COUNT(cases); i++) {
        auto_buffer struct buffer text = {.limit = TEXT_MAX};
        auto_json cJSON *sections = NULL;
        struct error err;
        buffer_appendf(&text, "[job-exec \"j\"]\n%s\n", cases[i][0]);
        assert_non_null(ofelia_ini_advice(buffer_bytes(&text)));
        assert_int_equal(ofelia_ini_read(text.data, &sections, &err), cases[i][1] ? STATUS_OK : STATUS_MALFORMED);
        if (cases[i][1] == NULL) {
            assert_non_null(strstr(err.message, cases[i][2]));
            continue;
        }

        const cJSON *note = json_get(sections->child, "notes")->child;
        assert_string_equal(ofelia_value(json_get(sections->child, "keys"), "command"), cases[i][1]);
        assert_true(cases[i][2] == NULL ? note == NULL : strstr(note->valuestring, cases[i][2]) != NULL);
    }
}

static void keys_that_change_the_work_are_applied(void **unused)
{
    static const char *const cases[][3] = {
        {"job-run", "image=a\nhostname=h\nentrypoint=verify -q\nworking-dir=/w\nvolumes-from=db:ro\nenv-file=e",
         "{\"image\":\"a\",\"hostname\":\"h\",\"entrypoint\":[\"verify\",\"-q\"],\"pull\":\"newer\","
         "\"volumes_from\":[\"db:ro\"],\"user\":\"0\",\"directory\":\"/w\",\"env_file\":\"/e\"}"},
        {"job-run", "image=a\nentrypoint=\npull=false\nuser=default", "{\"image\":\"a\",\"entrypoint\":[\"\"]}"},
        {"job-exec", "container=db\ncommand=a\nworking-dir=/w",
         "{\"exec\":\"db\",\"args\":[\"a\"],\"user\":\"0\",\"directory\":\"/w\"}"},
        {"job-local", "command=a", "\"/\""},
        {"job-local", "command=a\ndir=scripts", "\"/scripts\""},
    };
    (void)unused;
    for (size_t i = 0; i < COUNT(cases); i++) {
        auto_buffer struct buffer text = {.limit = TEXT_MAX};
        auto_buffer struct buffer remarks = {.limit = TEXT_MAX};
        auto_json cJSON *sections = NULL;
        auto_json cJSON *job = NULL;
        struct error err;
        buffer_appendf(&text, "[%s \"j\"]\nschedule=@daily\n%s\n", cases[i][0], cases[i][1]);
        assert_int_equal(ofelia_ini_read(text.data, &sections, &err), STATUS_OK);
        const struct ofelia_job from = {cases[i][0], json_get(sections->child, "keys"), "UTC", NULL, &remarks, &remarks,
                                        NULL};
        assert_int_equal(ofelia_translate(&from, &job, &err), STATUS_OK);
        assert_int_equal(remarks.size, 0);

        auto_free char *work =
            cJSON_PrintUnformatted(json_get(job, json_get(job, "cwd") != NULL ? "cwd" : "container"));
        assert_string_equal(work, cases[i][2]);
    }
}

/* Compares a text of a job, as the node resolves it, with the text that its author meant. */
static void assert_resolves_to(const cJSON *text, const char *meant)
{
    auto_buffer struct buffer resolved = {.limit = TEXT_MAX};
    const char *at = text->valuestring;
    for (struct secret_piece piece = secret_next(&at); piece.kind != SECRET_END; piece = secret_next(&at))
        buffer_append(&resolved, piece.text, piece.size);
    assert_string_equal(text_of(&resolved), meant);
}

static void append_setting(unsigned *state, struct buffer *file, const char *key, const char *value)
{
    static const char *const gaps[] = {"", " ", "\t"}, *const ends[] = {"\n", "\r\n", " ; \"note\n", "\n\n# [x]\n"};
    buffer_appendf(file, "%s%s%s= ", PICK(state, gaps), key, PICK(state, gaps));
    append_quoted(file, value, true);
    buffer_append_string(file, PICK(state, ends));
}

static void play_round_trip(unsigned *state)
{
    auto_json cJSON *words = cJSON_CreateArray();
    auto_buffer struct buffer command = {.limit = TEXT_MAX};
    for (int count = 1 + rand_r(state) % 4; count > 0; count--) {
        auto_buffer struct buffer word = {.limit = TEXT_MAX};
        append_random_text(state, &word);
        cJSON_AddItemToArray(words, cJSON_CreateString(text_of(&word)));
        append_quoted(&command, text_of(&word), false);
        buffer_append_char(&command, ' ');
    }
    auto_buffer struct buffer variable = {.limit = TEXT_MAX};
    buffer_append_string(&variable, "V=");
    append_random_text(state, &variable);

    auto_buffer struct buffer file = {.limit = TEXT_MAX};
    buffer_append_string(&file, "[job-exec \"j\"]\nschedule = @daily\ncontainer = db\nenvironment = V=replaced\n");
    append_setting(state, &file, "COMMAND", command.data);
    append_setting(state, &file, "environment", variable.data);

    auto_json cJSON *sections = NULL;
    auto_json cJSON *job = NULL;
    auto_buffer struct buffer notes = {.limit = TEXT_MAX};
    auto_buffer struct buffer ignored = {.limit = TEXT_MAX};
    struct error err;
    assert_int_equal(ofelia_ini_read(file.data, &sections, &err), STATUS_OK);
    const struct ofelia_job from = {"job-exec", json_get(sections->child, "keys"), "UTC", NULL, &notes, &ignored, NULL};
    assert_int_equal(ofelia_translate(&from, &job, &err), STATUS_OK);
    assert_false(work_has_reference(job));
    assert_int_equal(ignored.size, 0);

    const cJSON *work = json_get(job, "container"), *args = json_get(work, "args");
    assert_int_equal(cJSON_GetArraySize(args), cJSON_GetArraySize(words));
    for (int i = 0; i < cJSON_GetArraySize(words); i++)
        assert_resolves_to(cJSON_GetArrayItem(args, i), cJSON_GetArrayItem(words, i)->valuestring);
    assert_resolves_to(json_get(json_get(work, "environment"), "V"), variable.data + strlen("V="));
}

static void random_arguments_reach_the_command_unchanged(void **unused)
{
    (void)unused;
    for (struct seeds seeds = seeds_of(10); seeds_next(&seeds);) {
        unsigned state = (unsigned)seeds.current;
        for (int round = 0; round < ROUNDS; round++)
            play_round_trip(&state);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(commands_are_split_or_refused),
        cmocka_unit_test(schedules_are_converted),
        cmocka_unit_test(an_ini_file_has_the_values_that_ofelia_reads),
        cmocka_unit_test(keys_that_change_the_work_are_applied),
        cmocka_unit_test(random_arguments_reach_the_command_unchanged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
