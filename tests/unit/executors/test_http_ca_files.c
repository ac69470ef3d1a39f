/* The cache of parsed CA files. */
#include "ca_files.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <errno.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct fixture {
    struct ca_files files;
    char path[64];
    X509 *certificate;
};

static int setup(void **state)
{
    struct fixture *f = malloc(sizeof *f);
    assert_non_null(f);
    *f = (struct fixture){.path = "/tmp/chronos-test-ca-XXXXXX", .certificate = X509_new()};
    assert_int_equal(close(mkstemp(f->path)), 0);

    EVP_PKEY *key = EVP_EC_gen("P-256");
    assert_non_null(X509_gmtime_adj(X509_getm_notBefore(f->certificate), 0));
    assert_non_null(X509_gmtime_adj(X509_getm_notAfter(f->certificate), 3600));
    assert_int_equal(X509_set_pubkey(f->certificate, key), 1);
    assert_true(X509_sign(f->certificate, key, EVP_sha256()) > 0);
    EVP_PKEY_free(key);
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;
    ca_files_deinit(&f->files);
    X509_free(f->certificate);
    assert_int_equal(unlink(f->path), 0);
    free(f);
    return 0;
}

/* Writes the certificate and a comment with this number and width, and returns the store of that file. */
static X509_STORE *get_variant(struct fixture *f, int number, int width)
{
    FILE *out = fopen(f->path, "we");
    assert_non_null(out);
    assert_int_equal(PEM_write_X509(out, f->certificate), 1);
    assert_true(fprintf(out, "# %*d\n", width, number) > 0);
    assert_int_equal(fclose(out), 0);

    const char *reason = NULL;
    X509_STORE *store = ca_files_get(&f->files, f->path, &reason);
    assert_non_null(store);
    return store;
}

/* As get_variant, with a reference, so that no later store can get the same address. */
static X509_STORE *keep_variant(struct fixture *f, int number, int width)
{
    X509_STORE *store = get_variant(f, number, width);
    assert_int_equal(X509_STORE_up_ref(store), 1);
    return store;
}

static void test_the_least_recently_used_content_is_dropped(void **state)
{
    struct fixture *f = *state;
    X509_STORE *used = keep_variant(f, 0, 3), *unused = keep_variant(f, 1, 3);
    assert_ptr_not_equal(used, unused);

    for (int number = 2; number <= CA_FILES_KEPT; number++) {
        assert_ptr_equal(get_variant(f, 0, 3), used);
        assert_ptr_not_equal(get_variant(f, number, 3), used);
    }
    assert_ptr_not_equal(get_variant(f, 1, 3), unused);
    X509_STORE_free(used);
    X509_STORE_free(unused);
}

static void test_a_file_beyond_the_limit_of_bytes_stays_alone(void **state)
{
    struct fixture *f = *state;
    X509_STORE *small = keep_variant(f, 0, 1), *huge = keep_variant(f, 0, CA_FILES_KEPT_BYTES);

    assert_ptr_equal(get_variant(f, 0, CA_FILES_KEPT_BYTES), huge);
    assert_ptr_not_equal(get_variant(f, 0, 1), small);
    X509_STORE_free(small);
    X509_STORE_free(huge);
}

static void expect_reason(struct fixture *f, const char *path, const char *expected)
{
    const char *reason = NULL;
    assert_null(ca_files_get(&f->files, path, &reason));
    assert_string_equal(reason, expected);
    assert_int_equal(ERR_peek_error(), 0);
}

static void test_unusable_files(void **state)
{
    struct fixture *f = *state;
    expect_reason(f, f->path, "it has no certificate in PEM format, or a damaged one");
    expect_reason(f, "/nonexistent/ca.pem", strerror(ENOENT));
    expect_reason(f, "/", strerror(EISDIR));

    (void)get_variant(f, 0, 1);
    assert_int_equal(truncate(f->path, 100), 0);
    expect_reason(f, f->path, "it has no certificate in PEM format, or a damaged one");

    assert_int_equal(truncate(f->path, CA_FILE_BYTES_MAX + 1), 0);
    expect_reason(f, f->path, strerror(EFBIG));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_the_least_recently_used_content_is_dropped, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_file_beyond_the_limit_of_bytes_stays_alone, setup, teardown),
        cmocka_unit_test_setup_teardown(test_unusable_files, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
