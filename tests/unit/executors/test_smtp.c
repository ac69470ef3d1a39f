/* The SMTP executor against a mail server (smtp_server.py). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <curl/curl.h>

#include "helo.h"
#include "notification.h"

static const char *protocols[] = {"http", "smtp", NULL};

/* The plugin calls this one in place of libcurl's: no distribution of the tests has a libcurl without SMTP. */
__attribute__((visibility("default"))) curl_version_info_data *curl_version_info(CURLversion version)
{
    static curl_version_info_data data = {.protocols = protocols};
    (void)version;
    return &data;
}

struct world {
    struct fake_host *host;
    char folder[64], port[16], cert[80], mail[16384];
    pid_t server;
};

static void start_server(struct world *w, const char *mode)
{
    int out[2];
    (void)snprintf(w->folder, sizeof w->folder, "/tmp/chronos-smtp-XXXXXX");
    assert_non_null(mkdtemp(w->folder));
    (void)snprintf(w->cert, sizeof w->cert, "%s/cert.pem", w->folder);
    assert_int_equal(pipe(out), 0);
    w->server = fork();
    assert_true(w->server >= 0);
    if (w->server == 0) {
        (void)dup2(out[1], STDOUT_FILENO);
        (void)close(out[0]);
        (void)execl(PYTHON, PYTHON, "-B", SERVER, w->folder, mode, nullptr);
        _exit(127);
    }
    (void)close(out[1]);
    FILE *from = fdopen(out[0], "r");
    assert_non_null(from);
    if (fgets(w->port, sizeof w->port, from) == NULL)
        fail_msg("no mail server: sh packaging/install-dependencies.sh test");
    w->port[strcspn(w->port, "\n")] = '\0';
    (void)fclose(from);
}

static struct world *world_new(const char *mode)
{
    struct world *w = calloc(1, sizeof *w);
    assert_non_null(w);
    start_server(w, mode);
    w->host = fake_host_new(PLUGIN_PATH, NULL);
    return w;
}

static void world_free(struct world *w)
{
    static const char *const files[] = {"mail", "offer", "hosts", "cert.pem", "key.pem"};
    char path[128];
    fake_host_free(w->host);
    (void)kill(w->server, SIGKILL);
    (void)waitpid(w->server, NULL, 0);
    for (size_t i = 0; i < sizeof files / sizeof *files; i++) {
        (void)snprintf(path, sizeof path, "%s/%s", w->folder, files[i]);
        (void)unlink(path);
    }
    (void)rmdir(w->folder);
    free(w);
}

static struct job notifier(struct world *w, const char *tls)
{
    struct job job = {.count = 0};
    job_set(&job, "host", "127.0.0.1");
    job_set(&job, "port", w->port);
    job_set(&job, "tls", tls);
    job_set(&job, "from", "chronos@example.com");
    job_set(&job, "to", "ops@example.com");
    return job;
}

static const char *read_mail(struct world *w)
{
    char path[128];
    (void)snprintf(path, sizeof path, "%s/mail", w->folder);
    FILE *file = fopen(path, "r");
    if (file == NULL)
        return "";
    w->mail[fread(w->mail, 1, sizeof w->mail - 1, file)] = '\0';
    (void)fclose(file);
    (void)unlink(path);
    return w->mail;
}

static void expect(const char *text, const char *part)
{
    if (strstr(text, part) == NULL)
        fail_msg("\"%s\" is not in:\n%s", part, text);
}

static const struct run_record *send_mail(struct world *w, const struct job *job, int32_t outcome)
{
    const struct run_record *r = fake_run(w->host, job);
    if (r->result.outcome != outcome)
        fail_msg("outcome %d: %s\n%s", r->result.outcome, r->message, r->out);
    return r;
}

static void test_mail(void **state)
{
    struct world *w = world_new("plain");
    struct run_message message = notification(1, 0, "exit code 2: disk full");
    struct job job = notifier(w, "none");
    (void)state;
    job_set(&job, "to", "boss@example.com");
    job_tell(&job, &message);
    (void)send_mail(w, &job, CHRONOS_OUTCOME_SUCCESS);
    const char *mail = read_mail(w);
    expect(mail, "envelope: chronos@example.com -> ops@example.com, boss@example.com\n");
    expect(mail, "ascii: True; short lines: True\n"
                 "headers: Date From To Subject Message-ID Auto-Submitted MIME-Version Content-Type "
                 "Content-Transfer-Encoding\ndefects: []\n"
                 "From: Chronos <chronos@example.com>\n"
                 "To: ops@example.com, boss@example.com\n"
                 "Subject: [Chronos] job-0 failed\n"
                 "Message-ID: <exec_01@example.com>\n\n"
                 "job-0 failed: exit code 2: disk full\n\n"
                 "Job: job-0\n"
                 "Scheduled: 2026-12-24 02:00:00 UTC\n"); /* the times of notification.c */
    run_message_deinit(&message);
    world_free(w);
}

static void test_many_events(void **state)
{
    struct world *w = world_new("plain");
    struct run_message message = notification(50, 2, "exit code 1");
    struct job job = notifier(w, "none");
    (void)state;
    job_tell(&job, &message);
    (void)send_mail(w, &job, CHRONOS_OUTCOME_SUCCESS);
    const char *mail = read_mail(w);
    expect(mail, "Subject: [Chronos] 50 runs failed, 2 jobs recovered\n");
    expect(mail, "\n50 runs failed:\n- job-0 failed: exit code 1\n");
    expect(mail, "\n- job-49 failed: exit code 1\n\n2 jobs recovered:\n");
    run_message_deinit(&message);
    world_free(w);
}

/* Whatever names and errors contain stays in its place: no header, recipient or end of the mail comes from it. */
static void test_injection(void **state)
{
    static const char bad[] =
        "a\r\nBcc: evil@example.com\r\n\r\n.\r\nMAIL FROM:<x@y>\n=?UTF-8?B?QQ==?= \xc3\xa4\xe2\x82\xac";
    static const char *const subjects[] = {bad, "a\rb\nTo: x@y", "\xff\x80\x80", "=?UTF-8?Q?a?="};
    struct world *w = world_new("plain");
    (void)state;
    for (size_t i = 0; i < sizeof subjects / sizeof *subjects; i++) {
        struct chronos_kv context[] = {{{"subject", 7}, {subjects[i], strlen(subjects[i])}},
                                       {{"text", 4}, {bad, sizeof bad - 1}}};
        struct job job = notifier(w, "none");
        job.context = context;
        job.n_context = 2;
        (void)send_mail(w, &job, CHRONOS_OUTCOME_SUCCESS);
        const char *mail = read_mail(w);
        expect(mail, "envelope: chronos@example.com -> ops@example.com\n");
        expect(mail, "headers: Date From To Subject Message-ID Auto-Submitted MIME-Version Content-Type "
                     "Content-Transfer-Encoding\n");
        expect(mail, "\nBcc: evil@example.com");
        expect(mail, "\n.\r\nMAIL FROM:<x@y>\n=?UTF-8?B?QQ==?= \xc3\xa4\xe2\x82\xac\n");
        if (i == 0)
            expect(mail, "\nSubject: [Chronos] a  Bcc: evil@example.com    .  MAIL FROM:<x@y> =?UTF-8?B?QQ==?= "
                         "\xc3\xa4\xe2\x82\xac\n");
    }
    world_free(w);
}

static void test_the_wrong_tls_mode(void **state)
{
    struct run_message message = notification(1, 0, "exit code 1");
    struct world *w = world_new("starttls");
    struct job job = notifier(w, "implicit");
    (void)state;
    job_tell(&job, &message);
    expect(send_mail(w, &job, CHRONOS_OUTCOME_FAILED)->message, "set tls: starttls");
    world_free(w);
    run_message_deinit(&message);
}

static void test_tls_and_login(void **state)
{
    static const char *const modes[] = {"starttls", "implicit"};
    struct run_message message = notification(1, 0, "exit code 1");
    (void)state;
    for (size_t i = 0; i < sizeof modes / sizeof *modes; i++) {
        struct world *w = world_new(modes[i]);
        struct job job = notifier(w, modes[i]);
        job_tell(&job, &message);
        job_set(&job, "user", "ops");
        struct job unknown = job, wrong = job;
        job_set(&unknown, "password", "secret");
        (void)send_mail(w, &unknown, CHRONOS_OUTCOME_FAILED); /* the system does not know the certificate */
        job_set(&wrong, "ca_file", w->cert);
        job_set(&wrong, "password", "guess");
        expect(send_mail(w, &wrong, CHRONOS_OUTCOME_FAILED)->message, "refused user and password: 535");
        job_set(&job, "ca_file", w->cert);
        job_set(&job, "password", "secret");
        (void)send_mail(w, &job, CHRONOS_OUTCOME_SUCCESS);
        expect(read_mail(w), "login: True; tls: True;");
        world_free(w);
    }
    run_message_deinit(&message);
}

static const char *write_file(const struct world *w, const char *name, const char *text)
{
    static char path[128];
    (void)snprintf(path, sizeof path, "%s/%s", w->folder, name);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    (void)fputs(text, file);
    assert_int_equal(fclose(file), 0);
    return path;
}

static void test_mechanisms(void **state)
{
    static const struct {
        const char *offer, *user, *password, *error; /* error NULL: it is sent */
    } cases[] = {
        {"GSSAPI NTLM LOGIN", "ops@example.com", "secret", NULL}, /* Exchange */
        {"CRAM-MD5 PLAIN", "ops", "secret", NULL},
        {"CRAM-MD5 PLAIN", "cram", "secret", NULL},
        {"XOAUTH2 CRAM-MD5", "cram", "secret", NULL},
        {"NTLM LOGIN", "ops", "guess", "refused user and password: 535"}, /* not the 504 of the server for NTLM */
        {"XOAUTH2", "ops", "secret", "offers no login that works with a password, only \"XOAUTH2\""},
    };
    struct world *w = world_new("starttls");
    struct run_message message = notification(1, 0, "exit code 1");
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct job job = notifier(w, "starttls");
        job_tell(&job, &message);
        job_set(&job, "ca_file", w->cert);
        job_set(&job, "user", cases[i].user);
        job_set(&job, "password", cases[i].password);
        (void)write_file(w, "offer", cases[i].offer);
        const struct run_record *r =
            send_mail(w, &job, cases[i].error == NULL ? CHRONOS_OUTCOME_SUCCESS : CHRONOS_OUTCOME_FAILED);
        if (cases[i].error == NULL)
            expect(read_mail(w), "login: True; tls: True;");
        else
            expect(r->message, cases[i].error);
    }
    run_message_deinit(&message);
    world_free(w);
}

static void set_helo_name(struct world *w, const char *name)
{
    static struct config_value config[] = {{.key = "helo_name"}, {.key = NULL}};
    fake_host_free(w->host);
    config[0].text = name;
    w->host = fake_host_new(PLUGIN_PATH, config);
}

static void test_greeting(void **state)
{
    static const char *const names[] = {"cron.example.com", "[192.0.2.1]", "[IPv6:2001:db8::1]"};
    static const char *const found[][2] = {{"n1", "n1.example.com"}, {"n2", "n2"}, {"n1.test", "n1.test"}, {"a b", ""}};
    struct world *w = world_new("plain");
    struct run_message message = notification(1, 0, "exit code 1");
    struct job job = notifier(w, "none");
    char text[HELO_SIZE];
    (void)state;
    job_tell(&job, &message);
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        set_helo_name(w, names[i]);
        (void)send_mail(w, &job, CHRONOS_OUTCOME_SUCCESS);
        (void)snprintf(text, sizeof text, "greeting: %s\n", names[i]);
        expect(read_mail(w), text);
    }
    set_helo_name(w, "short");
    expect(send_mail(w, &job, CHRONOS_OUTCOME_FAILED)->message,
           "need fully-qualified hostname; set executors.smtp.helo_name");
    static const char *const wrong[] = {"a\r\nRSET", "a%0d", "[192.0.2.1"};
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        struct chronos_error err = {.struct_size = sizeof err};
        const struct config_value config[] = {{.key = "helo_name", .text = wrong[i]}, {.key = NULL}};
        assert_int_equal(fake_host_try(PLUGIN_PATH, config, &err), CHRONOS_INVALID);
        expect(err.msg, "helo_name: ");
    }

    const char *hosts = write_file(w, "hosts", "\n::1 n10.example.com n2 # n2.old\n127.0.1.1\tn1.example.com n1");
    for (size_t i = 0; i < sizeof found / sizeof *found; i++) {
        helo_find(found[i][0], hosts, text);
        assert_string_equal(text, found[i][1]);
    }
    run_message_deinit(&message);
    world_free(w);
}

static void test_libcurl_without_smtp(void **state)
{
    struct world w = {.host = fake_host_new(PLUGIN_PATH, NULL), .port = "1"};
    struct run_message message = notification(1, 0, "exit code 1");
    struct job job = notifier(&w, "none");
    (void)state;
    job_tell(&job, &message);
    protocols[1] = NULL;
    expect(send_mail(&w, &job, CHRONOS_OUTCOME_FAILED)->message, "dnf swap libcurl-minimal libcurl");
    protocols[1] = "smtp";
    run_message_deinit(&message);
    fake_host_free(w.host);
}

static void test_refusals_of_the_server(void **state)
{
    struct world *w = world_new("plain");
    struct run_message message = notification(1, 0, "exit code 1");
    struct job job = notifier(w, "none"), only = job, clear = job, closed = job, many = job;
    (void)state;
    job_tell(&job, &message);
    job_set(&job, "to", "nobody@example.com");
    const struct run_record *r = send_mail(w, &job, CHRONOS_OUTCOME_FAILED);
    expect(r->message, "[progress: delivered 1 of 2; refused 2] 127.0.0.1:");
    expect(r->message, "refused the e-mail for <nobody@example.com>: 550 5.1.1 nobody has no mailbox here");
    assert_int_equal(r->result.retry, CHRONOS_RETRY_NO);
    expect(read_mail(w), "-> ops@example.com\n");

    job_tell(&many, &message);
    job_set(&many, "to", "many@example.com");
    r = send_mail(w, &many, CHRONOS_OUTCOME_FAILED);
    expect(r->message, "552 5.5.3 too many recipients");
    assert_int_not_equal(r->result.retry, CHRONOS_RETRY_NO);
    expect(read_mail(w), "-> ops@example.com\n");

    job_tell(&only, &message);
    only.params[only.count - 1].value = (struct chronos_bytes){"nobody@example.com", 18};
    r = send_mail(w, &only, CHRONOS_OUTCOME_FAILED);
    expect(r->message, "refused the e-mail: 550 5.1.1 nobody has no mailbox here");
    assert_int_equal(r->result.retry, CHRONOS_RETRY_NO);

    job_tell(&clear, &message);
    clear.params[2].value = (struct chronos_bytes){"starttls", 8}; /* that this server can't do */
    (void)send_mail(w, &clear, CHRONOS_OUTCOME_FAILED);
    assert_string_equal(read_mail(w), "");

    job_tell(&closed, &message);
    closed.params[1].value = (struct chronos_bytes){"1", 1};
    expect(send_mail(w, &closed, CHRONOS_OUTCOME_FAILED)->message, "127.0.0.1:1 did not accept the e-mail: ");
    run_message_deinit(&message);
    world_free(w);
}

static void test_cancel(void **state)
{
    struct world *w = world_new("plain");
    struct run_message message = notification(1, 0, "exit code 1");
    struct job job = notifier(w, "none");
    (void)state;
    job_tell(&job, &message);
    job_set(&job, "to", "slow@example.com");
    uint64_t token = fake_start(w->host, &job), left = fake_start(w->host, &job);
    fake_wait_output(w->host, token, "250 ");
    fake_cancel(w->host, token, CHRONOS_CANCEL_USER, 0);
    assert_int_equal(fake_wait(w->host, token)->result.outcome, CHRONOS_OUTCOME_CANCELLED);
    assert_false(fake_is_complete(w->host, left)); /* destroy ends it */
    run_message_deinit(&message);
    world_free(w);
}

static void test_validate(void **state)
{
    static const struct {
        const char *name, *value, *words;
    } cases[] = {
        {"from", "Chronos <a@b>", "from: write an address"},
        {"from", "a@b\r\nRCPT TO:<x@y>", "from: write an address"},
        {"from", "ops", "from: write an address"},
        {"to", "a@b,c@d", "to: write an address"},
        {"to", "a@b>", "to: write an address"},
        {"to", "j\xc3\xb6rg@b", "only ASCII characters"},
        {"to", "@b", "to: write an address"},
        {"host", "mail/x", "host: "},
        {"host", "user@mail", "host: "},
        {"host", "mail:smtp", "host: "},
        {"port", "25", "port: is 25, but host has the port 2525"},
        {"user", "ops", "password: is missing"},
        {"password", "x", "user: is missing"},
        {"ca_file", "ca.pem", "absolute"},
    };
    struct fake_host *host = fake_host_new(PLUGIN_PATH, NULL);
    struct chronos_error err = {.struct_size = sizeof err};
    struct job good = {.name = "notifier:ops"};
    (void)state;
    job_set(&good, "host", "mail.example.com:2525");
    job_set(&good, "from", "a@example.com");
    job_set(&good, "to", "${env:OPS_MAIL}");
    assert_int_equal(fake_validate(host, &good, &err), CHRONOS_OK);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct job job = good;
        job_set(&job, cases[i].name, cases[i].value);
        assert_int_equal(fake_validate(host, &job, &err), CHRONOS_INVALID);
        expect(err.msg, cases[i].words);
    }
    struct job clear = good;
    job_set(&clear, "user", "ops");
    job_set(&clear, "password", "x");
    assert_int_equal(fake_validate(host, &clear, &err), CHRONOS_OK);
    job_set(&clear, "tls", "none");
    assert_int_equal(fake_validate(host, &clear, &err), CHRONOS_INVALID);
    expect(err.msg, "sent in plain text");
    good.name = "backup";
    assert_int_equal(fake_validate(host, &good, &err), CHRONOS_INVALID);
    expect(err.msg, "create a notifier");
    good.name = "notifier:ops";
    good.params[2].value = (struct chronos_bytes){"a@b", 3};
    assert_int_equal(fake_try_start(host, &good, &err), CHRONOS_INVALID);
    expect(err.msg, "not a notification");
    fake_host_free(host);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_mail),
        cmocka_unit_test(test_many_events),
        cmocka_unit_test(test_injection),
        cmocka_unit_test(test_the_wrong_tls_mode),
        cmocka_unit_test(test_tls_and_login),
        cmocka_unit_test(test_cancel),
        cmocka_unit_test(test_refusals_of_the_server),
        cmocka_unit_test(test_validate),
        cmocka_unit_test(test_mechanisms),
        cmocka_unit_test(test_greeting),
        cmocka_unit_test(test_libcurl_without_smtp),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
