/* What only TLS has: handshakes that fail or take too long, plain HTTP on the port, versions, protocols, certificates
 * of clients, and new certificates while the server runs. test_https_* runs the tests of plain HTTP through TLS. */
#include <arpa/inet.h>
#include <openssl/err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "../tls/certificates.h"
#include "harness.h"
#include "lib/base/limits.h"

#define OK_TAIL "GET /tail HTTP/1.1\r\nHost: a\r\n\r\n"

static void start(struct harness *h)
{
    struct http_limits limits = harness_limits();
    harness_start(h, &limits);
}

static void await_no_connections(struct harness *h)
{
    uint64_t deadline = now_ms() + 30000;
    while (harness_stats(h).connections_open > 0) {
        assert_true(now_ms() < deadline);
        harness_step(h, -1, 1000);
    }
}

static int connected_socket(const struct harness *h)
{
    struct sockaddr_in name = {.sin_family = AF_INET, .sin_port = htons((uint16_t)h->port)};
    name.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_true(fd >= 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&name, sizeof name), 0);
    return fd;
}

/* Starts a handshake with the options of `context`. */
static void connect_with(const struct harness *h, struct client *c, SSL_CTX *context)
{
    client_adopt(c, connected_socket(h));
    client_secure(c, context);
}

static bool is_answered(struct harness *h, struct client *c)
{
    size_t at = 0;
    return client_shake(h, c) && client_send(h, c, OK_TAIL, sizeof OK_TAIL - 1) &&
           client_await(h, c, &at, false).status == 200;
}

/* --- the handshake --- */

static void test_plain_http(void **state)
{
    static const char behind_an_empty_line[] = "\r\n" OK_TAIL;
    static const char *const requests[] = {OK_TAIL, behind_an_empty_line, "G",
                                           "POST / HTTP/1.1\r\nContent-Length: 9\r\n\r\n"};
    struct harness h;
    struct client c;
    (void)state;
    start(&h);
    for (size_t i = 0; i < sizeof requests / sizeof *requests; i++) {
        size_t at = 0;
        client_adopt(&c, connected_socket(&h));
        assert_true(client_send(&h, &c, requests[i], strlen(requests[i])));
        struct answer a = client_await(&h, &c, &at, false);
        assert_int_equal(a.status, 400);
        assert_true(a.close);
        assert_non_null(memmem(a.body.data, a.body.size, "speaks HTTPS", 12));
        client_await_eof(&h, &c);
        assert_false(c.is_reset);
        client_close(&c);
    }
    assert_int_equal(h.handled_count, 0);
    harness_stop(&h);
}

static void test_no_tls_at_all(void **state)
{
    static const char record[] = {22, 3, 1, 0, 5, 'h', 'e', 'l', 'l', 'o'};
    struct harness h;
    struct client c;
    (void)state;
    start(&h);
    client_adopt(&c, connected_socket(&h));
    assert_true(client_send(&h, &c, record, sizeof record));
    client_await_eof(&h, &c);
    assert_false(c.is_reset);
    assert_true(c.in.size > 0 && c.in.data[0] == 21); /* an alert */
    client_close(&c);
    harness_stop(&h);
}

/* The deadline is absolute. The daemon's is HTTP_HANDSHAKE_MS. */
static void test_slow_handshake(void **state)
{
    struct harness h;
    struct http_limits limits = harness_limits();
    struct client silent, slow;
    (void)state;
    assert_int_equal(limits.handshake_timeout_ms, HTTP_HANDSHAKE_MS);
    harness_start(&h, &limits);
    client_adopt(&silent, connected_socket(&h));
    client_adopt(&slow, connected_socket(&h));
    client_deliver(&h, &slow, "\x16\x03\x01\x3f", 4); /* a message of 16 KiB */
    for (int passed_ms = 0; passed_ms < HTTP_HANDSHAKE_MS; passed_ms += HARNESS_TICK_MS) {
        assert_int_equal(harness_stats(&h).timeouts, 0);
        client_deliver(&h, &slow, "\x01", 1);
        harness_pass(&h, HARNESS_TICK_MS);
    }
    client_await_eof(&h, &slow);
    client_await_eof(&h, &silent);
    assert_int_equal(harness_stats(&h).timeouts, 2);
    client_close(&silent);
    client_close(&slow);
    await_no_connections(&h);
    harness_stop(&h);
}

static void test_versions(void **state)
{
    static const struct {
        int version;
        bool is_good;
    } rows[] = {{TLS1_1_VERSION, false}, {TLS1_2_VERSION, true}, {TLS1_3_VERSION, true}};
    struct harness h;
    (void)state;
    start(&h);
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct client c;
        SSL_CTX *context = SSL_CTX_new(TLS_client_method());
        SSL_CTX_set_security_level(context, 0); /* otherwise the client refuses TLS 1.1 */
        assert_int_equal(SSL_CTX_set_min_proto_version(context, rows[i].version), 1);
        assert_int_equal(SSL_CTX_set_max_proto_version(context, rows[i].version), 1);
        connect_with(&h, &c, context);
        assert_int_equal(is_answered(&h, &c), rows[i].is_good);
        if (rows[i].version == TLS1_2_VERSION) { /* no second handshake on the same connection */
            assert_int_equal(SSL_renegotiate(c.ssl), 1);
            assert_int_equal(SSL_do_handshake(c.ssl), -1);
            harness_settle(&h);
            ERR_clear_error();
            assert_int_equal(SSL_do_handshake(c.ssl), -1);
            assert_int_equal(ERR_GET_REASON(ERR_peek_error()), SSL_R_NO_RENEGOTIATION);
        }
        client_close(&c);
        SSL_CTX_free(context);
    }
    harness_stop(&h);
}

static void test_protocols(void **state)
{
    static const struct {
        const char *offered, *chosen; /* NULL: refused */
    } rows[] = {{"\x02h2\x08http/1.1", "http/1.1"}, {"\x08http/1.0", "http/1.0"}, {"\x02h2", NULL}, {"", ""}};
    struct harness h;
    (void)state;
    start(&h);
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct client c;
        const unsigned char *chosen;
        unsigned size;
        SSL_CTX *context = SSL_CTX_new(TLS_client_method());
        assert_int_equal(
            SSL_CTX_set_alpn_protos(context, (const unsigned char *)rows[i].offered, (unsigned)strlen(rows[i].offered)),
            0);
        connect_with(&h, &c, context);
        assert_int_equal(is_answered(&h, &c), rows[i].chosen != NULL);
        SSL_get0_alpn_selected(c.ssl, &chosen, &size);
        if (rows[i].chosen != NULL) {
            assert_int_equal(size, strlen(rows[i].chosen));
            assert_memory_equal(chosen, rows[i].chosen, size);
        }
        client_close(&c);
        SSL_CTX_free(context);
    }
    harness_stop(&h);
}

/* --- certificates --- */

static void test_certificates_of_clients(void **state)
{
    struct certificate_files mine, foreign;
    struct harness h;
    char authority[CERTIFICATE_PATH_SIZE];
    (void)state;
    start(&h);
    certificates_begin();
    certificate_authority("clients");
    certificate_authority("others");
    certificate_make("clients", NULL, 10, NULL, &mine);
    certificate_make("others", NULL, 10, NULL, &foreign);
    (void)snprintf(authority, sizeof authority, "%s", mine.ca);
    struct tls_files http = {.cert_file = mine.cert, .key_file = mine.key, .ca_file = authority, .use = TLS_HTTP};
    struct tls_context *tls;
    struct error err;
    assert_int_equal(tls_context_new(&http, &tls, &err), STATUS_OK);
    http_server_set_tls(h.server, tls);
    const struct certificate_files *const rows[] = {&mine, &foreign, NULL};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct client c;
        SSL_CTX *context = SSL_CTX_new(TLS_client_method());
        if (rows[i] != NULL) {
            assert_int_equal(SSL_CTX_use_certificate_chain_file(context, rows[i]->cert), 1);
            assert_int_equal(SSL_CTX_use_PrivateKey_file(context, rows[i]->key, SSL_FILETYPE_PEM), 1);
        }
        connect_with(&h, &c, context);
        if (i == 0) {
            assert_true(is_answered(&h, &c));
        } else { /* with TLS 1.3 the client learns it after its own handshake */
            (void)client_shake(&h, &c);
            (void)client_send(&h, &c, OK_TAIL, sizeof OK_TAIL - 1);
            client_await_eof(&h, &c);
            assert_int_equal(c.in.size, 0);
            assert_false(c.is_reset);
        }
        client_close(&c);
        SSL_CTX_free(context);
    }
    assert_int_equal(h.handled_count, 1);
    certificates_end();
    harness_stop(&h);
}

static long serial_of(const struct client *c)
{
    return ASN1_INTEGER_get(X509_get0_serialNumber(SSL_get0_peer_certificate(c->ssl)));
}

static void test_a_new_certificate(void **state)
{
    static const char later[] = "GET /later HTTP/1.1\r\nHost: a\r\n\r\n";
    struct harness h;
    struct client old, shaking, fresh;
    size_t at = 0;
    (void)state;
    start(&h);
    client_connect(&h, &old);
    assert_true(client_send(&h, &old, later, sizeof later - 1));
    while (h.kept_count == 0)
        harness_step(&h, -1, 1000);
    client_connect(&h, &shaking);
    while (harness_stats(&h).connections_open < 2)
        harness_step(&h, -1, 1000);
    harness_certify(&h);
    assert_in_range(harness_stats(&h).certificate_expires_s - time(NULL), 9 * 86400, 10 * 86400);
    client_connect(&h, &fresh);
    assert_true(is_answered(&h, &shaking));
    assert_true(is_answered(&h, &fresh));
    assert_int_equal(serial_of(&shaking), serial_of(&old));
    assert_int_not_equal(serial_of(&fresh), serial_of(&old));
    harness_answer(&h, h.kept[0], "still here");
    assert_int_equal(client_await(&h, &old, &at, false).body.size, 10);
    assert_true(client_send(&h, &old, OK_TAIL, sizeof OK_TAIL - 1));
    assert_int_equal(client_await(&h, &old, &at, false).status, 200);
    client_close(&old);
    client_close(&shaking);
    client_close(&fresh);
    harness_stop(&h);
}

/* --- records and requests --- */

/* A TCP read that ends inside a record, and one that holds many records. */
static void test_records(void **state)
{
    enum { COUNT = 200 };
    static char bytes[COUNT * 100];
    struct harness h;
    struct client c;
    size_t at = 0, size = 0;
    (void)state;
    start(&h);
    client_connect(&h, &c);
    assert_true(client_shake(&h, &c));
    SSL_set0_wbio(c.ssl, BIO_new(BIO_s_mem()));
    for (int i = 0; i < COUNT; i++)
        assert_int_equal(SSL_write(c.ssl, OK_TAIL, sizeof OK_TAIL - 1), sizeof OK_TAIL - 1);
    size = (size_t)BIO_read(SSL_get_wbio(c.ssl), bytes, sizeof bytes);
    assert_true(size > 0 && size < sizeof bytes);
    assert_int_equal(send(c.fd, bytes, size / 2, 0), size / 2);
    harness_settle(&h);
    assert_in_range(h.handled_count, COUNT / 2 - 1, COUNT / 2);
    assert_int_equal(send(c.fd, bytes + size / 2, size - size / 2, 0), size - size / 2);
    for (int i = 0; i < COUNT; i++)
        assert_int_equal(client_await(&h, &c, &at, false).status, 200);
    client_close(&c);
    harness_stop(&h);
}

/* Without close_notify somebody may have cut the rest off. */
static void test_a_truncated_body(void **state)
{
    static const char request[] = "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\nhell";
    struct harness h;
    struct client c;
    (void)state;
    start(&h);
    client_connect(&h, &c);
    assert_true(client_send(&h, &c, request, sizeof request - 1));
    harness_settle(&h);
    assert_int_equal(shutdown(c.fd, SHUT_WR), 0);
    await_no_connections(&h);
    assert_int_equal(h.handled_count, 0);
    client_close(&c);
    harness_stop(&h);
}

static void test_a_damaged_record(void **state)
{
    static const char garbage[] = "\x17\x03\x03\x00\x20 0123456789012345678901234567890";
    struct harness h;
    struct client c;
    (void)state;
    start(&h);
    client_connect(&h, &c);
    assert_true(is_answered(&h, &c));
    assert_int_equal(send(c.fd, garbage, sizeof garbage - 1, 0), sizeof garbage - 1);
    await_no_connections(&h);
    assert_int_equal(h.handled_count, 1);
    client_close(&c);
    harness_stop(&h);
}

/* The client learns from the server that nothing follows, and not only from the end of the connection. */
static void test_goodbye(void **state)
{
    static const char request[] = "GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";
    struct harness h;
    struct client c;
    size_t at = 0;
    (void)state;
    start(&h);
    client_connect(&h, &c);
    assert_true(client_send(&h, &c, request, sizeof request - 1));
    assert_int_equal(client_await(&h, &c, &at, false).status, 200);
    client_await_eof(&h, &c);
    assert_int_equal(SSL_get_shutdown(c.ssl), SSL_RECEIVED_SHUTDOWN);
    client_close(&c);
    harness_stop(&h);
}

/* --- Unix sockets --- */

static struct {
    bool has_user;
    uint32_t user;
} seen;

static void note_user(struct harness *h, const struct http_request *request)
{
    seen.has_user = request->has_user;
    seen.user = request->user;
    harness_answer(h, request->token, "noted");
}

static void test_unix_socket(void **state)
{
    static const char request[] = "GET /hook HTTP/1.1\r\nHost: a\r\n\r\n";
    struct sockaddr_un name = {.sun_family = AF_UNIX};
    struct harness h;
    struct client c;
    struct error err;
    size_t at = 0;
    (void)state;
    start(&h);
    h.on_request = note_user;
    (void)snprintf(name.sun_path, sizeof name.sun_path, "/tmp/chronos-secure-%d.sock", (int)getpid());
    assert_int_equal(http_server_listen_unix(h.server, name.sun_path, &err), STATUS_OK);
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&name, sizeof name), 0);
    client_adopt(&c, fd);
    assert_true(client_send(&h, &c, request, sizeof request - 1)); /* no TLS */
    assert_int_equal(client_await(&h, &c, &at, false).status, 200);
    assert_true(seen.has_user);
    assert_int_equal(seen.user, getuid());
    client_close(&c);
    client_connect(&h, &c);
    at = 0;
    assert_true(client_send(&h, &c, request, sizeof request - 1));
    assert_int_equal(client_await(&h, &c, &at, false).status, 200);
    assert_false(seen.has_user);
    client_close(&c);
    harness_stop(&h);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_plain_http),        cmocka_unit_test(test_no_tls_at_all),
        cmocka_unit_test(test_slow_handshake),    cmocka_unit_test(test_versions),
        cmocka_unit_test(test_protocols),         cmocka_unit_test(test_certificates_of_clients),
        cmocka_unit_test(test_a_new_certificate), cmocka_unit_test(test_records),
        cmocka_unit_test(test_a_truncated_body),  cmocka_unit_test(test_a_damaged_record),
        cmocka_unit_test(test_goodbye),           cmocka_unit_test(test_unix_socket),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
