#include "ctl/commands/notifier/mail_url.h"

#include <stdio.h>

#include "../../seeds.h"
#include "../check.h"

static void test_wrong_urls(void **state)
{
    static const char *const texts[] = {"",
                                        "mail",
                                        "http://mail",
                                        "smtp://",
                                        "smtp://@mail",
                                        "smtp://mail:",
                                        "smtp://mail:0",
                                        "smtp://mail:65536",
                                        "smtp://mail/x",
                                        "smtp://[::1",
                                        "smtp://a%0a@mail",
                                        "smtp://a:b/c@mail",
                                        "smtp://mail?password=x"};
    struct mail_url url;
    struct error err;
    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        assert_int_equal(mail_url_parse(texts[i], &url, &err), STATUS_INVALID);
}

static void check_round_trip(unsigned seed)
{
    struct mail_url url;
    struct error err;
    char user[sizeof url.user] = "", text[1024];
    const bool has_tls = rand_r(&seed) % 2 == 0;
    const int port = 1 + rand_r(&seed) % 65535, size = 1 + rand_r(&seed) % 256;

    char *end = stpcpy(text, has_tls ? "smtps://" : "smtp://");
    for (int i = 0; i < size; i++) {
        const int c = ' ' + rand_r(&seed) % (256 - ' ');
        const bool is_escaped = c == ':' || c == '%' || rand_r(&seed) % 4 == 0;
        user[i] = (char)c;
        end += is_escaped ? sprintf(end, "%%%02x", (unsigned)c) : sprintf(end, "%c", c);
    }

    (void)sprintf(end, "@mail.example.com:%d", port);
    assert_int_equal(mail_url_parse(text, &url, &err), STATUS_OK);
    assert_string_equal(url.user, user);
    assert_string_equal(url.host, "mail.example.com");
    assert_int_equal(url.port, port);
    assert_int_equal(url.begins_with_tls, has_tls);

    (void)stpcpy(end, ":secret@mail.example.com");
    assert_int_equal(mail_url_parse(text, &url, &err), STATUS_INVALID);
}

static void test_any_user_returns(void **state)
{
    (void)state;
    for (struct seeds seeds = seeds_of(50); seeds_next(&seeds);)
        check_round_trip((unsigned)seeds.current);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_wrong_urls), cmocka_unit_test(test_any_user_returns)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
