/* Kubeconfigs and service accounts, from files in a folder of the test. */
#include "credentials.h"

#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#define SERVER "server: 'https://api.test:6443/'"
#define EXEC(rest) "exec: {apiVersion: client.authentication.k8s.io/v1, " rest "}"

static char folder[] = "/tmp/chronos-credentials-XXXXXX", why[CLIENT_WHY_SIZE];
static struct credentials found;
static bool is_fault;

static void put(const char *name, const char *text)
{
    FILE *file = fopen(name, "w");

    assert_non_null(file);
    assert_true(fputs(text, file) >= 0 && fclose(file) == 0);
}

static bool load(const char *cluster, const char *user, const char *context)
{
    char text[1000];

    (void)snprintf(text, sizeof(text),
                   "current-context: a\ncontexts:\n- {name: a, context: {cluster: c, user: u}}\n"
                   "- {name: b, context: {cluster: c, user: u, namespace: n}}\n- {name: c, context: {cluster: c}}\n"
                   "clusters: [{name: c, cluster: {%s}}]\nusers: [{name: u, user: {%s}}]\n",
                   cluster, user);
    put("config", text);
    credentials_deinit(&found);
    return credentials_load(&(struct credentials_source){.kubeconfig = "config", .context = context}, &found, why,
                            &is_fault);
}

static void test_a_kubeconfig(void **state)
{
    (void)state;
    put("token", "from-file\n");
    assert_true(load(
        SERVER ", certificate-authority-data: UEVNMQ==, certificate-authority: absent",
        "token: inline, tokenFile: token, exec: {command: unused}, client-certificate-data: UEVN, client-key: token",
        "b"));
    assert_string_equal(found.server, "https://api.test:6443");
    assert_string_equal(found.authority, "PEM1");
    assert_string_equal(found.token, "from-file");
    assert_string_equal(found.certificate, "PEM");
    assert_string_equal(found.key, "from-file\n");
    assert_string_equal(found.context_namespace, "n");
}

static void test_refusals_name_the_cause_and_no_secret(void **state)
{
    static const char *const cases[][4] = {
        {SERVER, "exec: {command: sh, apiVersion: client.authentication.k8s.io/v1alpha1}", NULL, "v1 or v1beta1"},
        {SERVER, EXEC("args: [s3cret]"), NULL, "needs a command"},
        {SERVER, EXEC("command: sh, interactiveMode: Always"), NULL, "no terminal"},
        {SERVER, EXEC("command: sh, env: {A: s3cret}"), NULL, "list of {name, value}"},
        {SERVER, EXEC("command: absent-plugin"), NULL, "\"absent-plugin\" is not in /usr/local/bin"},
        {SERVER, EXEC("command: ./token"), NULL, "write its absolute path"},
        {SERVER, EXEC("command: /absent/plugin"), NULL, "cannot run /absent/plugin"},
        {SERVER, "auth-provider: {name: oidc}", NULL, "`auth-provider` is not supported"},
        {SERVER, "username: a, password: s3cret", NULL, "`username` is not supported"},
        {SERVER, "token: s3cret, as: other", NULL, "`as` is not supported"},
        {SERVER ", insecure-skip-tls-verify: true", "token: s3cret", NULL, "insecure-skip-tls-verify"},
        {"server: 'http://api.test'", "token: s3cret", NULL, "https://"},
        {"server: 'https://a:s3cret@api.test'", "token: s3cret", NULL, "https://"},
        {"", "token: s3cret", NULL, "https://"},
        {SERVER, "token: \"s3cret\\r\\nA: b\"", NULL, "one word"},
        {SERVER, "token: [s3cret]", NULL, "token must be text"},
        {SERVER, "token: 's3cret", NULL, "is not YAML"},
        {SERVER, "client-key-data: 's3cret!'", NULL, "client-key-data must be base64"},
        {SERVER, "client-key-data: UEVN", NULL, "together"},
        {SERVER, "tokenFile: absent", NULL, "config: cannot read absent"},
        {SERVER, "tokenFile: .", NULL, "must be a file"},
        {SERVER, "", NULL, "needs token"},
        {SERVER, "token: s3cret", "c", "names no user"},
        {SERVER, "token: s3cret", "d", "no context \"d\""},
    };

    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        assert_false(load(cases[i][0], cases[i][1], cases[i][2]));
        if (strstr(why, cases[i][3]) == NULL || strstr(why, "s3cret") != NULL) {
            fail_msg("case %zu: %s", i, why);
        }
        assert_int_equal(is_fault, strstr(why, "cannot read absent") == NULL);
    }
}

static void test_limits(void **state)
{
    static char token[CREDENTIALS_TOKEN_MAX + 2];

    (void)state;
    put("token", memset(token, 'a', CREDENTIALS_TOKEN_MAX));
    assert_true(load(SERVER, "tokenFile: token", NULL));
    assert_int_equal(truncate("token", CREDENTIALS_FILE_MAX + 1), 0);
    assert_false(load(SERVER, "tokenFile: token", NULL));
    put("token", memset(token, 'a', CREDENTIALS_TOKEN_MAX + 1));
    assert_false(load(SERVER, "tokenFile: token", NULL));
}

static void test_a_service_account(void **state)
{
    const struct credentials_source source = {.folder = folder};

    (void)state;
    credentials_deinit(&found);
    assert_int_equal(unsetenv("KUBERNETES_SERVICE_HOST"), 0);
    assert_false(credentials_load(&source, &found, why, &is_fault));
    assert_non_null(strstr(why, "set executors.kubernetes.kubeconfig"));
    assert_null(credentials_own_namespace(folder));

    put("token", "t");
    put("ca.crt", "PEM");
    put("namespace", "own\n");
    assert_true(setenv("KUBERNETES_SERVICE_HOST", "::1", 1) == 0 && setenv("KUBERNETES_SERVICE_PORT", "443", 1) == 0);
    assert_true(credentials_load(&source, &found, why, &is_fault));
    assert_string_equal(found.server, "https://[::1]:443");
    char *own = credentials_own_namespace(folder);
    assert_string_equal(own, "own");
    free(own);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_kubeconfig),
        cmocka_unit_test(test_refusals_name_the_cause_and_no_secret),
        cmocka_unit_test(test_limits),
        cmocka_unit_test(test_a_service_account),
    };

    if (mkdtemp(folder) == NULL || chdir(folder) != 0) {
        return 1;
    }
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    credentials_deinit(&found);
    return failed +
           (unlink("config") | unlink("token") | unlink("ca.crt") | unlink("namespace") | rmdir(folder) ? 1 : 0);
}
