/* The servers that the HTTP executor trusts, and those that get its client certificate. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <arpa/inet.h>
#include <dirent.h>
#include <limits.h>
#include <openssl/x509.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/socket.h>
#include <unistd.h>

#include "http_world.h"

static void test_tls_against_a_plain_server(void **state)
{
    struct world *w = *state;
    char url[64];
    struct job job = {0};

    (void)snprintf(url, sizeof(url), "https://127.0.0.1:%u/", http_server_port(w->server));
    job_set(&job, "url", url);
    job_set(&job, "timeout", "300");
    const struct run_record *r = fake_run(w->host, &job);
    assert_int_equal(r->result.status_code, -1);
    assert_true(r->result.outcome == CHRONOS_OUTCOME_FAILED || r->result.outcome == CHRONOS_OUTCOME_TIMEOUT);
    job = (struct job){0}; /* without the timeout, which could come first */
    job_set(&job, "url", url);
    job_set(&job, "tls.ca_file", "/nonexistent/ca.pem");
    r = fake_run(w->host, &job);
    assert_int_equal(r->result.outcome, CHRONOS_OUTCOME_FAILED);
    assert_int_equal(r->result.retry, CHRONOS_RETRY_NO);
    expect_text(r->message, "/nonexistent/ca.pem");
}

/* The receiver is slow: its system accepts connections, but nothing responds to the handshake. */
static void test_limits_for_connecting(void **state)
{
    struct world *w = *state;
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof(address);
    char url[64];
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    assert_int_equal(bind(fd, (struct sockaddr *)&address, size), 0);
    assert_int_equal(listen(fd, 8), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&address, &size), 0);
    (void)snprintf(url, sizeof(url), "https://127.0.0.1:%u/", ntohs(address.sin_port));
    struct job job = {0};
    job_set(&job, "url", url);
    job_set(&job, "connect_timeout", "150");
    const struct run_record *r = fake_run(w->host, &job);
    assert_int_equal(r->result.outcome, CHRONOS_OUTCOME_TIMEOUT);
    assert_int_equal(r->result.retry, CHRONOS_RETRY_YES);
    expect_text(r->message, "no connection within 150ms (config.connect_timeout)");
    job = (struct job){0};
    job_set(&job, "url", url);
    job_set(&job, "timeout", "150");
    expect_text(fake_run(w->host, &job)->message, "within 150ms (config.timeout)");
    assert_int_equal(close(fd), 0);
}

/* `other` is a TLS server here; its files have their own directory. */
struct tls_world {
    struct world world;
    char folder[64], cert[80], key[80], both[80];
};

static int setup_tls_with(void **state, bool demand_client)
{
    struct tls_world *w = calloc(1, sizeof(*w));

    assert_non_null(w);
    (void)snprintf(w->folder, sizeof(w->folder), "/tmp/chronos-test-tls-XXXXXX");
    assert_non_null(mkdtemp(w->folder));
    (void)snprintf(w->cert, sizeof(w->cert), "%s/cert.pem", w->folder);
    (void)snprintf(w->key, sizeof(w->key), "%s/key.pem", w->folder);
    (void)snprintf(w->both, sizeof(w->both), "%s/both.pem", w->folder);
    w->world.server = http_server_new();
    w->world.other = http_server_new_tls(w->folder, demand_client);
    w->world.host = fake_host_new(PLUGIN_PATH, NULL);
    *state = w;
    return 0;
}

static int setup_tls(void **state)
{
    return setup_tls_with(state, false);
}

static int setup_mutual_tls(void **state)
{
    return setup_tls_with(state, true);
}

static void remove_files(const char *folder)
{
    static const char *const names[] = {"cert.pem", "key.pem", "both.pem"};

    for (size_t i = 0; i < 3; i++) {
        char path[80];
        (void)snprintf(path, sizeof(path), "%s/%s", folder, names[i]);
        assert_int_equal(unlink(path), 0);
    }
    assert_int_equal(rmdir(folder), 0);
}

static int teardown_tls(void **state)
{
    const struct tls_world *w = *state;

    remove_files(w->folder);
    return teardown(state); /* the struct begins with a world */
}

static void test_tls_trust(void **state)
{
    struct tls_world *w = *state;
    struct job job = get(w->world.other, "/echo");

    const struct run_record *r = fake_run(w->world.host, &job); /* it is not signed by a known authority */
    assert_int_equal(r->result.outcome, CHRONOS_OUTCOME_FAILED);
    assert_int_equal(r->result.retry, CHRONOS_RETRY_NO);
    expect_text(r->message, "certificate");
    assert_int_equal(http_server_requests(w->world.other), 0);

    job_set(&job, "tls.ca_file", w->cert);
    assert_int_equal(fake_run(w->world.host, &job)->result.outcome, CHRONOS_OUTCOME_SUCCESS);
    assert_true(http_server_was_offered_h2(w->world.other));

    job = get(w->world.other, "/echo"); /* the setting of one job does not affect the next one */
    assert_int_equal(fake_run(w->world.host, &job)->result.outcome, CHRONOS_OUTCOME_FAILED);
    job_set(&job, "tls.skip_verify", "true");
    assert_int_equal(fake_run(w->world.host, &job)->result.outcome, CHRONOS_OUTCOME_SUCCESS);
}

/* The connection of a job that accepts every certificate is open when the next job starts. */
static void test_tls_connections_are_shared_by_equal_settings_alone(void **state)
{
    struct tls_world *w = *state;
    struct job lax = get(w->world.other, "/echo"), own = get(w->world.other, "/echo"),
               strict = get(w->world.other, "/echo");

    job_set(&lax, "tls.skip_verify", "true");
    job_set(&own, "tls.ca_file", w->cert);
    assert_int_equal(fake_run(w->world.host, &lax)->result.outcome, CHRONOS_OUTCOME_SUCCESS);
    assert_int_equal(fake_run(w->world.host, &strict)->result.outcome, CHRONOS_OUTCOME_FAILED);
    assert_int_equal(fake_run(w->world.host, &own)->result.outcome, CHRONOS_OUTCOME_SUCCESS);
    assert_int_equal(fake_run(w->world.host, &strict)->result.outcome, CHRONOS_OUTCOME_FAILED);
    assert_int_equal(http_server_requests(w->world.other), 2);
}

static void copy_file(const char *from, const char *to)
{
    char data[8192];
    FILE *in = fopen(from, "re"), *out = fopen(to, "we");

    assert_true(in != NULL && out != NULL);
    size_t size = fread(data, 1, sizeof(data), in);
    assert_int_equal(fwrite(data, 1, size, out), size);
    assert_int_equal(fclose(in) | fclose(out), 0);
}

/* The content of ca_file at the time of the connection counts. */
static void test_tls_ca_file_is_read_again(void **state)
{
    struct tls_world *w = *state, *another = NULL;
    struct job job = get(w->world.other, "/drop");
    char path[80];

    (void)setup_tls((void **)&another);
    (void)snprintf(path, sizeof(path), "%s/ca.pem", w->folder);
    job_set(&job, "tls.ca_file", path);
    copy_file(w->cert, path);
    /* Trusted; then the server closes the connection. */
    expect_text(fake_run(w->world.host, &job)->message, "the request may have arrived");
    copy_file(another->cert, path);
    expect_text(fake_run(w->world.host, &job)->message, "certificate");
    assert_int_equal(unlink(path), 0);
    (void)teardown_tls((void **)&another);
}

/* Finds one of the system's authorities by its link in OpenSSL's directory. */
static void find_authority(char *path, size_t size)
{
    const char *folder = X509_get_default_cert_dir();
    DIR *dir = opendir(folder);

    path[0] = '\0';
    for (const struct dirent *entry; path[0] == '\0' && dir != NULL && (entry = readdir(dir)) != NULL;) {
        const char *end = strrchr(entry->d_name, '.');
        if (end != NULL && strcmp(end, ".0") == 0) {
            (void)snprintf(path, size, "%s/%s", folder, entry->d_name);
        }
    }
    assert_true(dir != NULL && closedir(dir) == 0);
    assert_int_not_equal(path[0], '\0');
}

/* The server's certificate has the name of one of the system's authorities: a client that trusts those would open that
 * one's file. */
static void test_tls_ca_file_replaces_the_system(void **state)
{
    struct tls_world *w = *state;
    char authority[512], folder[] = "/tmp/chronos-test-tls-XXXXXX", event[sizeof(struct inotify_event) + NAME_MAX + 1];

    find_authority(authority, sizeof(authority));
    assert_non_null(mkdtemp(folder));
    struct http_server *server = http_server_new_tls_like(folder, authority);
    int watch = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    assert_true(inotify_add_watch(watch, authority, IN_OPEN) >= 0);
    struct job job = get(server, "/echo");
    job_set(&job, "tls.ca_file", w->cert);
    assert_int_equal(fake_run(w->world.host, &job)->result.outcome, CHRONOS_OUTCOME_FAILED);
    assert_int_equal(read(watch, event, sizeof(event)), -1);
    copy_file(authority, w->cert);
    assert_true(read(watch, event, sizeof(event)) > 0); /* checks that the watch works */
    assert_int_equal(close(watch), 0);
    http_server_free(server);
    remove_files(folder);
}

static void test_tls_checks_the_name(void **state)
{
    struct tls_world *w = *state;
    char url[64];
    struct job job = {0};

    (void)snprintf(url, sizeof(url), "https://localhost:%u/echo", http_server_port(w->world.other));
    job_set(&job, "url", url);
    job_set(&job, "tls.ca_file", w->cert);
    const struct run_record *r = fake_run(w->world.host, &job);
    assert_int_equal(r->result.outcome, CHRONOS_OUTCOME_FAILED);
    assert_int_equal(http_server_requests(w->world.other), 0);
}

static void test_tls_redirect_to_plain_is_refused(void **state)
{
    struct tls_world *w = *state;
    struct job job = follow(w->world.other, 302, w->world.server, "/echo");

    job_set(&job, "tls.ca_file", w->cert);
    const struct run_record *r = fake_run(w->world.host, &job);
    assert_int_equal(r->result.outcome, CHRONOS_OUTCOME_FAILED);
    assert_int_equal(r->result.retry, CHRONOS_RETRY_NO);
    expect_text(r->message, "plain http");
    assert_int_equal(http_server_requests(w->world.server), 0);
}

static void test_tls_skip_verify_ends_at_the_origin(void **state)
{
    struct tls_world *w = *state;
    struct job job = follow(w->world.server, 307, w->world.other, "/echo");

    job_set(&job, "tls.skip_verify", "true");
    assert_int_equal(fake_run(w->world.host, &job)->result.outcome, CHRONOS_OUTCOME_FAILED);
    assert_int_equal(http_server_requests(w->world.other), 0);
}

static void test_tls_client_certificate(void **state)
{
    struct tls_world *w = *state;
    struct job job = get(w->world.other, "/echo");

    job_set(&job, "tls.ca_file", w->cert);
    assert_int_equal(fake_run(w->world.host, &job)->result.outcome, CHRONOS_OUTCOME_FAILED);
    job_set(&job, "tls.client_cert", w->cert);
    job_set(&job, "tls.client_key", w->key);
    assert_int_equal(fake_run(w->world.host, &job)->result.outcome, CHRONOS_OUTCOME_SUCCESS);

    job = get(w->world.other, "/echo");
    job_set(&job, "tls.ca_file", w->cert);
    job_set(&job, "tls.client_cert", w->both);
    assert_int_equal(fake_run(w->world.host, &job)->result.outcome, CHRONOS_OUTCOME_SUCCESS);

    job = follow(w->world.server, 307, w->world.other, "/echo"); /* not sent to another origin */
    job_set(&job, "tls.ca_file", w->cert);
    job_set(&job, "tls.client_cert", w->both);
    assert_int_equal(fake_run(w->world.host, &job)->result.outcome, CHRONOS_OUTCOME_FAILED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH_WORLD(test_tls_against_a_plain_server),
        WITH_WORLD(test_limits_for_connecting),
        cmocka_unit_test_setup_teardown(test_tls_trust, setup_tls, teardown_tls),
        cmocka_unit_test_setup_teardown(test_tls_connections_are_shared_by_equal_settings_alone, setup_tls,
                                        teardown_tls),
        cmocka_unit_test_setup_teardown(test_tls_ca_file_is_read_again, setup_tls, teardown_tls),
        cmocka_unit_test_setup_teardown(test_tls_ca_file_replaces_the_system, setup_tls, teardown_tls),
        cmocka_unit_test_setup_teardown(test_tls_checks_the_name, setup_tls, teardown_tls),
        cmocka_unit_test_setup_teardown(test_tls_redirect_to_plain_is_refused, setup_tls, teardown_tls),
        cmocka_unit_test_setup_teardown(test_tls_skip_verify_ends_at_the_origin, setup_tls, teardown_tls),
        cmocka_unit_test_setup_teardown(test_tls_client_certificate, setup_mutual_tls, teardown_tls),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
