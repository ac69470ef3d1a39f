/* Secret names, the places of secrets in a text, and the restoring of masked values. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "lib/options/secret_name.h"
#include "lib/options/secret_text.h"

enum { TEXT_MAX = 64 << 20 };

static void test_names(void **state)
{
    static const char *const secret[] = {"password",
                                         "DB_PASSWORD",
                                         "X-Api-Key",
                                         "apiKey",
                                         "AWS_SECRET_ACCESS_KEY",
                                         "PGPASSWORD",
                                         "MYSQL_PWD",
                                         "authorization",
                                         "Proxy-Authorization",
                                         "Set-Cookie",
                                         "cookie",
                                         "GITHUB_TOKEN",
                                         "accessToken",
                                         "HTTPToken",
                                         "user[password]",
                                         "auth.token",
                                         "KEY",
                                         "API_KEYS",
                                         "API_KEY_2",
                                         "apikey",
                                         "PassWord",
                                         "client_secret",
                                         "secrets",
                                         "jwt",
                                         "sig",
                                         "X-Amz-Signature",
                                         "session_id",
                                         "pwd",
                                         "SECRET_ID",
                                         "VAULT_SECRET_ID",
                                         "DB_PW",
                                         "SENTRY_DSN",
                                         "dsn",
                                         "PHPSESSID",
                                         "BASIC_AUTH",
                                         "SSH_PASS",
                                         "passphrase",
                                         "GOOGLE_CREDENTIALS",
                                         "AccountKey",
                                         "NEXT_PUBLIC_API_KEY",
                                         NULL};
    static const char *const open[] = {"monkey",
                                       "KEYBOARD",
                                       "turkey",
                                       "PATH",
                                       "",
                                       "_",
                                       "42",
                                       "PASSWORD_FILE",
                                       "TOKEN_URL",
                                       "AWS_ACCESS_KEY_ID",
                                       "MAX_TOKENS",
                                       "author",
                                       "AUTHOR",
                                       "compass",
                                       "passenger",
                                       "bypass",
                                       "TOKENIZERS_PARALLELISM",
                                       "secretary",
                                       "PUBLIC_KEY",
                                       "Idempotency-Key",
                                       "SSH_AUTH_SOCK",
                                       "Content-Type",
                                       "signal",
                                       "design",
                                       "XDG_SESSION_TYPE",
                                       "SECRET_NAME",
                                       "Accept",
                                       "keynote",
                                       "PWD",
                                       "OLDPWD",
                                       "\xc3\xa4",
                                       NULL};
    (void)state;
    for (size_t i = 0; secret[i] != NULL; i++)
        if (!secret_name(secret[i], strlen(secret[i])))
            fail_msg("%s is secret", secret[i]);
    for (size_t i = 0; open[i] != NULL; i++)
        if (secret_name(open[i], strlen(open[i])))
            fail_msg("%s is no secret", open[i]);
}

struct row {
    const char *text, *shown; /* NULL: unchanged */
};

/* Checks the masked text, and that masking it again changes nothing. */
static void check_rows(const struct row *rows, size_t count, enum secret_form form)
{
    for (size_t i = 0; i < count; i++) {
        const char *shown = rows[i].shown != NULL ? rows[i].shown : rows[i].text;
        struct buffer once, twice;
        buffer_init(&once, TEXT_MAX);
        buffer_init(&twice, TEXT_MAX);
        assert_int_equal(secret_text_mask(rows[i].text, form, &once), rows[i].shown != NULL);
        assert_string_equal(once.data, shown);
        (void)secret_text_mask(shown, form, &twice);
        assert_string_equal(twice.data, shown);
        buffer_deinit(&once);
        buffer_deinit(&twice);
    }
}

static void test_urls(void **state)
{
    static const struct row rows[] = {
        {"https://ann:hunter2@example.com/x", "https://********@example.com/x"},
        {"https://ghp_abc@github.com/x.git", "https://********@github.com/x.git"},
        {"https://example.com/@ann/post", NULL},
        {"https://h/?a=1&api_key=abc&b=2#c", "https://h/?a=1&api_key=********&b=2#c"},
        {"https://h/?a=1;token=a;b", "https://h/?a=1;token=********"},
        {"https://h/?%74oken=abc", "https://h/?%74oken=********"},
        {"https://h/?api%5Fkey=abc", "https://h/?api%5Fkey=********"},
        {"https://h/#access_token=abc", "https://h/#access_token=********"},
        {"https://h/?next=https://u:p@k/&token=t", "https://h/?next=********&token=********"},
        {"https://h/?next=https://k/?token=t&x=1", "https://h/?next=https://k/?token=********&x=1"},
        {"https://h/?token=${env:TOKEN}&x=1", NULL},
        {"https://ann:${file:/run/p@ss}@h/", NULL},
        {"https://${env:USER}:${env:PW}@h/", NULL},
        {"https://u:${cron:1}@h/?token=${cron:API_TOKEN}", NULL},
        {"https://h/?token=${cron:-hunter2}", "https://h/?token=********"},
        {"https://h/?token=${cron:1}x", "https://h/?token=********"},
        {"https://${env:USER}:hunter2@h/", "https://********@h/"},
        {"${env:BASE}/x?token=abc", "${env:BASE}/x?token=********"},
        {"https://h/{{.JobName}}?run={{ .ExecutionID }}&token=abc&n={{.Attempt}}",
         "https://h/{{.JobName}}?run={{ .ExecutionID }}&token=********&n={{.Attempt}}"},
        {"https://h/?monkey=1&keyboard=de&token=", NULL},
        {"://", NULL},
        {"a://", NULL},
        {"", NULL},
    };
    (void)state;
    check_rows(rows, sizeof rows / sizeof *rows, SECRET_IN_URL);
}

/* A value is masked completely, also if it may continue after "&" or in the next line. */
static void test_content(void **state)
{
    static const struct row rows[] = {
        {"{\"user\": \"ann\", \"password\" : \"hun\\\"ter2\", \"n\": 1}",
         "{\"user\": \"ann\", \"password\" : \"********\", \"n\": 1}"},
        {"{\"pin_token\":1234,\"key\":null,\"a\":[true]}", "{\"pin_token\":********,\"key\":null,\"a\":[true]}"},
        {"{\"credentials\":{\"user\":\"a}\",\"pw\":[\"x\"]},\"b\":\"c\"}", "{\"credentials\":********,\"b\":\"c\"}"},
        {"{\"text\":\"the password: is old\",\"id\":{{.JobID}}}", NULL},
        {"{\"token\":\"${env:T}\"}", NULL},
        {"{\"token\":${env:T},\"a\":1}", NULL},
        {"{\"token\":\"x", "{\"token\":\"********"},
        {"{\"token\":\"x\" y\"}", "{\"token\":\"********"},
        {"{\"a\":\"{\\\"token\\\":\\\"x\\\"}\",\"b\":1}", "{\"a\":\"{\\\"token\\\":********\",\"b\":1}"},
        {"\"password\": a,b\nx: 1", "\"password\": ********\nx: 1"},
        {"payload={\"password\":\"x\"}", "payload={\"password\":\"********\"}"},
        {"user=ann&password=hunter2&x=1", "user=ann&password=********&x=1"},
        {"DB_PASSWORD=p&q&x=1\nLANG=C", "DB_PASSWORD=********\nLANG=C"},
        {"password=\"a\\\"b\"\nx", "password=********\nx"},
        {"PASSWORD=ab\"c d\" # it\nx", "PASSWORD=********\nx"},
        {"PRIVATE_KEY=\"-----BEGIN\nabc\n-----END\"\nx", "PRIVATE_KEY=********"},
        {"PASSWORD=a\\\nb", "PASSWORD=********"},
        {"password: correct horse\nx: 1", "password: ********\nx: 1"},
        {"db:\n  password: |\n    a\n  x: 1", "db:\n  password: ********"},
        {"db:\n  password: a\n  x: 1", "db:\n  password: ********\n  x: 1"},
        {"  - token: x\r\n  - a: b", "  - token: ********\r\n  - a: b"},
        {"[client]\npassword = x\nuser = y", "[client]\npassword = ********\nuser = y"},
        {"export API_KEY=\"a b\"\nrun", "export API_KEY=********\nrun"},
        {"echo \"Token: ********\"", NULL},
        {"hello world: fine", NULL},
        {"https://a.example/one", NULL},
    };
    (void)state;
    check_rows(rows, sizeof rows / sizeof *rows, SECRET_IN_CONTENT);
}

static void test_credentials(void **state)
{
    static const char *const secret[] = {"postgres://u:p@db/",
                                         "mysql://u:p/x@h/",
                                         "https://t@h/",
                                         "host=h password=x user=u",
                                         "Server=a;Pwd = b",
                                         "-Xmx1g --password=x",
                                         "{\"token\":\"x\"}",
                                         "https://h/?api_key=x",
                                         "host=h password=${env:P}x",
                                         "-----BEGIN PRIVATE KEY-----\nx",
                                         NULL};
    static const char *const open[] = {"",
                                       "C",
                                       "postgres://db/x",
                                       "https://h:8080/@ann",
                                       "postgres://u:${env:P}@db/",
                                       "host=h password=${env:P} user=u",
                                       "--key=2",
                                       "ops@example.com",
                                       "password=",
                                       "a=b=c",
                                       "********",
                                       NULL};
    (void)state;
    for (size_t i = 0; secret[i] != NULL; i++)
        if (!secret_text_has_credentials(secret[i]))
            fail_msg("%s has credentials", secret[i]);
    for (size_t i = 0; open[i] != NULL; i++)
        if (secret_text_has_credentials(open[i]))
            fail_msg("%s has no credentials", open[i]);
}

static void check_restored(const char *text, const char *stored, const char *expected, enum secret_form form)
{
    struct buffer out;
    struct error err;
    buffer_init(&out, TEXT_MAX);
    enum status status = secret_text_restore(text, stored, form, &out, &err);
    if (status != (expected != NULL ? STATUS_OK : STATUS_INVALID))
        fail_msg("%s for %s: %s", text, stored, status == STATUS_OK ? out.data : err.message);
    if (expected != NULL)
        assert_string_equal(out.data, expected);
    else
        assert_non_null(strstr(err.message, "write the values"));
    buffer_deinit(&out);
}

/* The text around a mask may change as long as its name occurs once in both texts. */
static void test_restore(void **state)
{
    (void)state;
    check_restored("https://********@h/new?x=1", "https://u:p@h/old", "https://u:p@h/new?x=1", SECRET_IN_URL);
    check_restored("https://h/?b=2&token=********", "https://h/?token=t", "https://h/?b=2&token=t", SECRET_IN_URL);
    check_restored("https://ann:********@h/", "https://u:p@h/", NULL, SECRET_IN_URL);
    check_restored("https://********@h/", NULL, NULL, SECRET_IN_URL);
    check_restored("b=2&password=********", "a=1&password=p", "b=2&password=p", SECRET_IN_CONTENT);
    check_restored("x=********", "password=p", NULL, SECRET_IN_CONTENT);
    check_restored("secret=********", "password=p", NULL, SECRET_IN_CONTENT);
    check_restored("password=a********", "password=p", NULL, SECRET_IN_CONTENT);
    check_restored("{\"n\":1,\"token\":\"********\"}", "{\"token\":\"t\"}", "{\"n\":1,\"token\":\"t\"}",
                   SECRET_IN_CONTENT);
    /* With two equal names the masks are ambiguous. */
    check_restored("[{\"token\":\"new\"},{\"token\":\"********\"}]", "[{\"token\":\"1\"},{\"token\":\"2\"}]", NULL,
                   SECRET_IN_CONTENT);
    check_restored("[{\"token\":\"********\"}]", "[{\"token\":\"1\"},{\"token\":\"2\"}]", NULL, SECRET_IN_CONTENT);
    check_restored("token=********\ntoken=new", "token=1", NULL, SECRET_IN_CONTENT);
    check_restored("token=********\ntoken=${env:T}", "token=1", NULL, SECRET_IN_CONTENT);
    /* The value would be cut at its new place. */
    check_restored("x=1&token=********", "token=a&b", NULL, SECRET_IN_CONTENT);
    check_restored("rm ********", "a", "rm ********", SECRET_IN_CONTENT);
    check_restored("/********/\n# **********\npassword=********", "/********/\npassword=p",
                   "/********/\n# **********\npassword=p", SECRET_IN_CONTENT);
}

static void test_servers(void **state)
{
    static const struct row shown[] = {{"https://u:p@h:8443/a?b", "https://h:8443/********"},
                                       {"https://h/", "https://h/"},
                                       {"https://h", "https://h"},
                                       {"https://u@h", "https://h/********"},
                                       {"h/x", "********"}};
    (void)state;
    assert_true(secret_url_same_server("https://u:p@H:443/x", "HTTPS://h/y"));
    assert_true(secret_url_same_server("${env:BASE}/x", "${env:BASE}/y"));
    assert_false(secret_url_same_server("${env:BASE}/x", "${env:OTHER}/x"));
    assert_false(secret_url_same_server("https://h/", "http://h/"));
    assert_false(secret_url_same_server("https://h/", "https://h:8443/"));
    assert_false(secret_url_same_server("https://h/", "https://h.example/"));
    assert_false(secret_url_same_server("https://h/", "https://h@other/"));
    assert_true(secret_url_same_server("postgresql://u@h/a?port=1", "postgresql://u@h/b?sslmode=require&port=1"));
    assert_false(secret_url_same_server("postgresql://u@h/a", "postgresql://u@h/a?host=other"));
    assert_false(secret_url_same_server("postgresql://u@h/a?sslmode=require&hostaddr=10.0.0.1", "postgresql://u@h/a"));
    assert_false(secret_url_same_server("postgresql://u@h/a", "postgresql://u@h/a?%68ost=other"));
    assert_false(secret_url_same_server("postgresql://u@h/a", "postgresql://u@h/${var:REST}"));
    for (size_t i = 0; i < sizeof shown / sizeof *shown; i++) {
        struct buffer out;
        buffer_init(&out, TEXT_MAX);
        secret_url_show_server(shown[i].text, &out);
        assert_string_equal(out.data, shown[i].shown);
        buffer_deinit(&out);
    }
}

static void test_many(void **state)
{
    char text[SECRETS_MAX * 6 + 9] = "a";
    struct buffer out;
    (void)state;
    buffer_init(&out, TEXT_MAX);
    for (int i = 0; i < SECRETS_MAX; i++)
        memcpy(text + 1 + 6 * i, "&key=x", 7);
    assert_true(secret_text_mask(text, SECRET_IN_CONTENT, &out));
    assert_int_equal(out.size, 1 + SECRETS_MAX * 13);
    memcpy(text + 1 + 6 * SECRETS_MAX, "&key=x", 7);
    buffer_clear(&out);
    assert_true(secret_text_mask(text, SECRET_IN_CONTENT, &out));
    assert_string_equal(out.data, "********");
    buffer_deinit(&out);
    check_restored(text, "key=********", NULL, SECRET_IN_CONTENT);
}

/* 1 MiB of difficult text: each takes a moment, while a quadratic algorithm would take minutes. */
static void test_long_texts(void **state)
{
    static const char *const pieces[] = {
        "://", "a://b@", "a://b:c/", "?",    "?a=", "&a=", "&token=${env:A}",    "${",  "\"", "{\"token\":",
        "'",   "TOKEN=", "token:\n", "\\\"", "%74", " ",   "a://b?a=a&",         "x: ", "[",  ":",
        "\":", "\"a\":", " :",       "a=",   " =",  "\n",  "password=${env:A} ", NULL};
    enum { SIZE = 1 << 20 };
    char *text = malloc(SIZE + 1);
    (void)state;
    assert_non_null(text);
    for (size_t i = 0; pieces[i] != NULL; i++) {
        size_t size = strlen(pieces[i]);
        for (size_t at = 0; at < SIZE; at++)
            text[at] = pieces[i][at % size];
        text[SIZE] = '\0';
        (void)secret_text_has_credentials(text);
        for (int form = SECRET_IN_URL; form <= SECRET_IN_CONTENT; form++) {
            struct buffer out;
            buffer_init(&out, TEXT_MAX);
            (void)secret_text_mask(text, (enum secret_form)form, &out);
            assert_int_equal(out.failed, STATUS_OK);
            buffer_deinit(&out);
        }
    }
    free(text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_names),       cmocka_unit_test(test_urls),       cmocka_unit_test(test_content),
        cmocka_unit_test(test_credentials), cmocka_unit_test(test_restore),    cmocka_unit_test(test_servers),
        cmocka_unit_test(test_many),        cmocka_unit_test(test_long_texts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
