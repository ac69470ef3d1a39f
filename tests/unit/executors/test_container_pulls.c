/* Which login an image gets, the engine's answer to a pull, and the node's own container. */
#include "login.h"
#include "own_container.h"
#include "pull_stream.h"

#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static void test_the_login_of_an_image(void **state)
{
    static const char file[] = "{\"auths\": {"
                               "\"https://index.docker.io/v1/\": {\"username\": \"hub\", \"password\": \"x\"},"
                               "\"docker.io/library\": {\"username\": \"official\", \"password\": \"x\"},"
                               "\"r.test\": {\"username\": \"host\", \"password\": \"x\"},"
                               "\"r.test:5000\": {\"username\": \"port\", \"password\": \"x\"},"
                               "\"r.test/team\": {\"username\": \"team\", \"password\": \"x\"},"
                               "\"r.test/team/app\": {\"username\": \"app\", \"password\": \"x\"},"
                               "\"https://url.test/v2/\": {\"username\": \"url\", \"password\": \"x\"},"
                               "\"localhost\": {\"username\": \"local\", \"password\": \"x\"}}}";
    static const char *const cases[][2] = {{"alpine", "official"},
                                           {"r.test:5000", "official"},
                                           {"me/app:1", "hub"},
                                           {"index.docker.io/me/app", "hub"},
                                           {"me/r.test/app", "hub"},
                                           {"r.test/app", "host"},
                                           {"R.test/app", "host"},
                                           {"r.test/teams/app", "host"},
                                           {"r.test:5000/team/app", "port"},
                                           {"r.test/team/other", "team"},
                                           {"r.test/team/app:1", "app"},
                                           {"r.test/team/app@sha256:0", "app"},
                                           {"url.test/app", "url"},
                                           {"localhost/app", "local"},
                                           {"localhost:5000/app", NULL},
                                           {"r.test:500/app", NULL},
                                           {"r.test.example/app", NULL},
                                           {"sub.r.test/app", NULL},
                                           {"r.test@other.test/app", NULL},
                                           {"other.test/r.test/app", NULL},
                                           {"Registry/app", NULL}};

    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct image_name name;
        struct login login = {.user = NULL};
        char helper[HELPER_NAME_SIZE];
        image_name_parse(cases[i][0], &name);
        assert_int_equal(login_read_file(file, &name, &login, helper), cases[i][1] != NULL ? LOGIN_FOUND : LOGIN_NONE);
        if (cases[i][1] != NULL) {
            assert_string_equal(login.user, cases[i][1]);
        }
        login_deinit(&login);
    }
}

static void test_files_without_a_login(void **state)
{
    static const struct {
        const char *text;
        enum login_result result;
    } cases[] = {
        {"\n", LOGIN_NONE},
        {"{\"auths\": [{\"auth\": \"YTpi\"}]}", LOGIN_NONE},
        {"{\"auths\": {\"r.test\": {}}}", LOGIN_NONE},
        {"{\"auths\": {\"r.test\": {\"auth\": \"YTpi\"}}, \"credHelpers\": {\"r.test\": \"a\"}}", LOGIN_HELPER},
        {"{\"auths\": {\"r.test\": {\"auth\": \"a:b\"}}}", LOGIN_INVALID},
        {"{\"auths\": {\"r.test\": {\"auth\": \"YWJj\"}}}", LOGIN_INVALID},
        {"{\"credsStore\": \"../a\"}", LOGIN_INVALID},
        {"{", LOGIN_INVALID}};
    struct image_name name;
    struct login login = {.user = NULL};
    char helper[HELPER_NAME_SIZE];

    (void)state;
    image_name_parse("r.test/app", &name);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        assert_int_equal(login_read_file(cases[i].text, &name, &login, helper), cases[i].result);
    }
}

static void test_an_answer_in_parts(void **state)
{
    static const char answer[] = "{\"status\":\"error\"}\r\n\n{\"error\":\"Get \\\"a\\\": \\u003cb\"}";

    (void)state;
    for (size_t first = 0; first < sizeof(answer); first++) {
        struct pull_stream stream = {.line = NULL};
        pull_stream_add(&stream, answer, first);
        pull_stream_add(&stream, answer + first, strlen(answer) - first);
        assert_false(stream.has_failed);
        pull_stream_end(&stream);
        assert_string_equal(stream.reason, "Get \"a\": <b");
        pull_stream_deinit(&stream);
    }
}

static void test_a_failure_that_is_too_long_counts(void **state)
{
    struct pull_stream stream = {.line = NULL};
    char *filler = calloc(PULL_LINE_MAX, 1);

    (void)state;
    pull_stream_add(&stream, "{\"error\":\"", 10);
    pull_stream_add(&stream, memset(filler, 'x', PULL_LINE_MAX), PULL_LINE_MAX);
    assert_int_equal(stream.size, PULL_LINE_MAX);
    pull_stream_add(&stream, "\"}\n", 3);
    assert_true(stream.has_failed);
    pull_stream_deinit(&stream);
    free(filler);
}

static void test_the_own_container_in_random_mounts(void **state)
{
    static const char *const places[][2] = {{"/var/lib/docker/containers/", "/hostname"},
                                            {"/containers/storage/overlay-containers/", "/userdata/hostname"},
                                            {"/with\\040blank/containers/", "/hostname"}};
    char id[CONTAINER_ID_SIZE] = "", outer[CONTAINER_ID_SIZE] = "", found[CONTAINER_ID_SIZE], line[512];
    unsigned seed = 1;

    (void)state;
    for (int round = 0; round < 300; round++) {
        for (int i = 0; i < CONTAINER_ID_SIZE - 1; i++) {
            id[i] = "0123456789abcdef"[rand_r(&seed) % 16];
            outer[i] = "0123456789abcdef"[rand_r(&seed) % 16];
        }
        const char *const *place = places[rand_r(&seed) % 3];
        const bool is_hostname = rand_r(&seed) % 2 == 0;
        (void)snprintf(line, sizeof(line), "%d 1 8:1 /volumes/%s%s%s%s %s rw - ext4 /dev/sda1 rw\n", rand_r(&seed),
                       outer, place[0], id, place[1], is_hostname ? "/etc/hostname" : "/mnt/etc/hostname");

        assert_int_equal(own_container_id_in_line(line, found), is_hostname);
        if (is_hostname) {
            assert_string_equal(found, id);
        }
        *strstr(line, "hostname rw") = '\0';
        assert_false(own_container_id_in_line(line, found));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_login_of_an_image), cmocka_unit_test(test_files_without_a_login),
        cmocka_unit_test(test_an_answer_in_parts), cmocka_unit_test(test_a_failure_that_is_too_long_counts),
        cmocka_unit_test(test_the_own_container_in_random_mounts)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
