/* agent.yaml, tokens and proxies as people type them; and the order and times of dialing. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "agent/join_token.h"
#include "agent/redial.h"
#include "agent/settings.h"
#include "lib/base/file.h"

#define COUNT(array) (sizeof(array) / sizeof *(array))

static struct settings settings;
static struct error err;

static struct bytes bytes_of(const char *text)
{
    return (struct bytes){text, strlen(text)};
}

static enum status parse(const char *text)
{
    settings_init(&settings);
    return settings_parse("agent.yaml", bytes_of(text), &settings, &err);
}

static void assert_has(const char *text, const char *part)
{
    if (strstr(text, part) == NULL)
        fail_msg("\"%s\" lacks \"%s\"", text, part);
}

static void settings_are_read_in_each_usual_form(void **state)
{
    (void)state;
    static const char *const texts[] = {"users: [a, root]",
                                        "users:\n- a\n- root\n- a\n",
                                        "users: [a]\nmax_runs: 3\nusers: [root, a]",
                                        "users: a\nusers: [root]",
                                        "users:\nusers: [a]\nusers:\n- root",
                                        "\xef\xbb\xbf---\r\nusers:\r\n  - \"a\"  # first\r\n  - root\r\n"};
    for (size_t i = 0; i < COUNT(texts); i++) {
        assert_int_equal(parse(texts[i]), STATUS_OK);
        assert_int_equal(settings.users.count, 2);
        assert_string_equal(settings.users.names[1], "root");
    }
    assert_int_equal(parse("allow_adopt: yes\ninventory: Off\nallow_crontab_users: True\nmax_runs: 0x10"), STATUS_OK);
    assert_true(settings.allows_adopt && !settings.has_inventory && settings.allows_crontab_users);
    assert_int_equal(settings.max_runs, 16);
    assert_int_equal(parse("# nothing\n"), STATUS_OK);
    assert_true(allowed_has(&settings.executors, "shell"));
    assert_int_equal(parse("users:\n#  - root\nexecutors: http\nno_proxy: [a, b]\nproxy:\n"), STATUS_OK);
    assert_int_equal(settings.users.count, 0);
    assert_false(allowed_has(&settings.executors, "shell"));
    assert_true(proxy_is_bypassed(settings.no_proxy, "b"));
    assert_int_equal(parse("options: {http: {a: 5, b: true, c: [\"5\", 10s]}}\nplugins: {x: {path: x.so}}"), STATUS_OK);
    assert_string_equal(settings.options, "{\"http\":{\"a\":5,\"b\":true,\"c\":[\"5\",\"10s\"]}}");
    assert_string_equal(settings.plugins, "{\"x\":{\"path\":\"x.so\"}}");
}

static void mistakes_in_settings_get_line_and_advice(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"\nuser: [root]", "agent.yaml:2: user: unknown key; did you mean \"users\"?"},
        {"allowed_users: [root]", "did you mean \"users\"?"},
        {"users: root, backup", "write a list such as [a, b]"},
        {"users: ['*']", "patterns are not allowed"},
        {"users: {root: true}", "write a list of names"},
        {"users: [a]\nusers: []", "agent.yaml:2"},
        {"options: {x: {a: [b]}}\noptions: {x: {a: [c]}}", "agent.yaml:2"},
        {"users: [a", "agent.yaml:"},
        {"- root", "write keys and values"},
        {"max_runs: 513", "from 1 to 512"},
        {"max_runs: 1.5", "from 1 to 512"},
        {"allow_adopt: maybe", "use true or false"},
        {"log_level: loud", "use debug"},
        {"proxy: socks5://me:hunter2@p:1080", "must begin with http://"},
        {"options: {shell: 5}", "its keys below it"},
        {"plugins: {x: {path: x.so, sha: 1}}", "write {path: FILE}"},
    };
    for (size_t i = 0; i < COUNT(cases); i++) {
        assert_int_equal(parse(cases[i][0]), STATUS_INVALID);
        assert_has(err.message, cases[i][1]);
        assert_null(strstr(err.message, "hunter2"));
    }
}

static void users_takes_1000_long_names(void **state)
{
    struct buffer text;
    (void)state;
    buffer_init(&text, SETTINGS_SIZE_MAX);
    buffer_append_string(&text, "users:\n");
    for (int i = 0; i < 1000; i++)
        buffer_appendf(&text, "  - u%063d\n", i);
    assert_int_equal(parse(text.data), STATUS_OK);
    assert_int_equal(settings.users.count, 1000);
    assert_int_equal(allowed_add(&settings.users, "more", &err), STATUS_TOO_MANY);
    buffer_deinit(&text);
}

static void join_keeps_the_other_lines_of_the_file(void **state)
{
    (void)state;
    static const char before[] = "# mine\nusers:\n  - a\n\n  - b\n# about the limit\nmax_runs: 3";
    char path[] = "/tmp/chronos-settings-XXXXXX";
    struct buffer text;
    bool is_changed;
    assert_int_equal(close(mkstemp(path)), 0);
    assert_int_equal(file_write_atomic(path, before, strlen(before), 0600, &err), STATUS_OK);
    assert_int_equal(settings_load(path, &settings, &err), STATUS_OK);
    assert_int_equal(allowed_add(&settings.users, "root", &err), STATUS_OK);
    strcpy(settings.proxy, "http://me:it's@p:1");
    for (int round = 0; round < 2; round++) {
        assert_int_equal(settings_store(path, &settings, &is_changed, &err), STATUS_OK);
        assert_int_equal(is_changed, round == 0);
    }
    buffer_init(&text, 1000);
    assert_int_equal(file_read(path, &text, &err), STATUS_OK);
    assert_string_equal(text.data,
                        "# mine\nusers: [a, b, root]\n# about the limit\nmax_runs: 3\nproxy: 'http://me:it''s@p:1'\n");
    buffer_deinit(&text);
    assert_int_equal(unlink(path), 0);
}

static void a_token_is_found_however_it_was_pasted(void **state)
{
    (void)state;
    static const char *const around[][3] = {{"", "", "\r\n"},
                                            {"\"", "", "\""},
                                            {"\xe2\x80\x9c", "", "\xe2\x80\x9d"},
                                            {"", "\r\n  ", "\n"},
                                            {"sudo chronos agent join ", "", " --allow-user root"}};
    struct protocol_token token = {.secret = {1}, .addresses = "a:1"}, found;
    char word[PROTOCOL_TOKEN_TEXT_SIZE], text[2 * PROTOCOL_TOKEN_TEXT_SIZE];
    protocol_token_format(&token, word);
    for (size_t i = 0; i < COUNT(around); i++) {
        (void)snprintf(text, sizeof text, "%s%.40s%s%s%s", around[i][0], word, around[i][1], word + 40, around[i][2]);
        assert_int_equal(join_token_find(bytes_of(text), &found, &err), STATUS_OK);
        assert_string_equal(found.addresses, "a:1");
    }
    for (size_t size = 10; size < strlen(word); size++) {
        assert_int_equal(join_token_find((struct bytes){word, size}, &found, &err), STATUS_MALFORMED);
        assert_has(err.message, "cut");
    }
    assert_int_equal(join_token_read("TOKEN", &found, &err), STATUS_MALFORMED);
    assert_has(err.message, "not a host token");
}

static void proxies_are_read_as_curl_reads_them(void **state)
{
    (void)state;
    static const char list[] = "localhost, .corp.example,db:5432 10.1.0.0/17,[::1],fd00::/8";
    static const char *const direct[] = {"LOCALHOST",  "corp.example", "a.corp.example", "db",
                                         "10.1.127.9", "::1",          "fd12::1"};
    static const char *const proxied[] = {"notcorp.example", "10.1.128.1", "fe80::1", "example"};
    struct proxy proxy;
    for (size_t i = 0; i < COUNT(direct); i++)
        assert_true(proxy_is_bypassed(list, direct[i]));
    for (size_t i = 0; i < COUNT(proxied); i++)
        assert_false(proxy_is_bypassed(list, proxied[i]));
    assert_int_equal(proxy_parse("http://me:p%40ss@[::1]:3128/", &proxy, &err), STATUS_OK);
    assert_string_equal(proxy.credentials, "me:p@ss");
    assert_int_equal(proxy.address.port, 3128);
    assert_int_equal(proxy_parse("squid", &proxy, &err), STATUS_OK);
    assert_int_equal(proxy.address.port, 80);
    assert_int_equal(proxy_parse("http://", &proxy, &err), STATUS_INVALID);
    assert_int_equal(proxy_check_answer("HTTP/1.0 200 OK\r\n\r\n", &err), STATUS_OK);
    assert_int_equal(proxy_check_answer("HTTP/1.1 407 Who\r\n\r\n", &err), STATUS_IO);
    assert_has(err.message, "password");
}

static void agents_of_a_dead_node_spread_over_time_and_nodes(void **state)
{
    (void)state;
    static const struct identity identity = {.learned = "a:1,b:1,c:1", .addresses = "a:1,old:1"};
    static struct redial redial;
    uint32_t at_b = 0, in_first_second = 0;
    for (uint64_t seed = 1; seed <= 1000; seed++) {
        redial_init(&redial, seed);
        strcpy(redial.target, "a:1");
        assert_in_range(redial_after_loss(&redial, URGENCY_LEASED), 0, 100);
        int64_t wait_ms = redial_after_loss(&redial, URGENCY_IDLE);
        assert_in_range(wait_ms, 100, REDIAL_SPREAD_MS);
        in_first_second += wait_ms < 1000;
        redial_take(&redial, &identity);
        at_b += redial.target[0] == 'b';
        assert_string_equal(redial.pass + strlen("b:1,c:1,"), "old:1,a:1");
    }
    assert_in_range(at_b, 400, 600);
    assert_in_range(in_first_second, 100, 300);
    for (int i = 0; i < 100; i++) {
        redial_take(&redial, &identity);
        assert_in_range(redial_after_failure(&redial, URGENCY_IDLE), 0, REDIAL_WAIT_MAX_MS);
    }
    assert_in_range(redial_after_refusal(&redial, true), REDIAL_REFUSED_MAX_MS / 2, REDIAL_REFUSED_MAX_MS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(settings_are_read_in_each_usual_form),
        cmocka_unit_test(mistakes_in_settings_get_line_and_advice),
        cmocka_unit_test(users_takes_1000_long_names),
        cmocka_unit_test(join_keeps_the_other_lines_of_the_file),
        cmocka_unit_test(a_token_is_found_however_it_was_pasted),
        cmocka_unit_test(proxies_are_read_as_curl_reads_them),
        cmocka_unit_test(agents_of_a_dead_node_spread_over_time_and_nodes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
