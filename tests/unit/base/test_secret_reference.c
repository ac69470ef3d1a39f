#include "lib/base/secret_reference.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "check.h"
#include "lib/base/buffer.h"
#include "lib/base/limits.h"

enum { LARGE = 1 << 20, TRIES = 20000 };

/* Writes the text with "<env NAME>" for each reference, as a resolver would. */
static void resolve(struct buffer *out, const char *at)
{
    buffer_clear(out);
    buffer_append(out, "", 0);
    for (struct secret_piece piece = secret_next(&at); piece.kind != SECRET_END; piece = secret_next(&at)) {
        assert_true(piece.size > 0);
        if (piece.kind == SECRET_REFERENCE)
            buffer_appendf(out, "<%s %.*s>", piece.reference, (int)piece.size, piece.text);
        else
            buffer_append(out, piece.text, piece.size);
    }
}

static void only_the_exact_form_is_a_reference(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"${env:TOKEN}", "<env TOKEN>"},
        {"a${env:_a1}b${file:/run/x y}c", "a<env _a1>b<file /run/x y>c"},
        {"${env:-x}${env:=x}${env:?x}${env:+x}${env:0:3}", NULL},
        {"${file:-x}${file:=x}${file:?x}${file:x}${file:/}", NULL},
        {"${env}${file}${env:}${env:1A}${env:A-B}${ENV:A}${vault:x}", NULL},
        {"${env:A", NULL},
        {"${file:/a${env:B}", "${file:/a<env B>"},
        {"${file:/a\n}", NULL},
        {"$ $$ $HOME ${HOME} $", NULL},
        {"$${env:A}", "${env:A}"},
        {"$$${env:A}", "$${env:A}"},
        {"$${", "${"},
        {"$${x} $$${env:A}", "${x} $${env:A}"},
        {"${${env:A}", "${<env A>"},
        {"$$$$", NULL},
    };
    struct buffer out;
    buffer_init(&out, LARGE);
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        resolve(&out, cases[i][0]);
        assert_string_equal(out.data != NULL ? out.data : "", cases[i][1] != NULL ? cases[i][1] : cases[i][0]);
    }
    buffer_deinit(&out);
    assert_int_equal(secret_reference_size("${env:A}b"), 8);
    assert_int_equal(secret_reference_size("$${env:A}b"), 0);
    assert_int_equal(secret_reference_size("x${env:A}"), 0);
    assert_int_equal(secret_reference_size("${var:A_1}b"), 10);
    assert_int_equal(secret_reference_size("${var:0:3}"), 0); /* a shell's own */
    assert_true(secret_text_is_reference("${env:A}${file:/b}"));
    assert_false(secret_text_is_reference("${env:A} "));
    assert_false(secret_text_is_reference(""));
    assert_true(secret_text_has_reference("$${env:A}${env:B}"));
    assert_false(secret_text_has_reference("$${env:A}"));
}

static void variables_have_names(void **state)
{
    char name[JOB_NAME_MAX + 2];
    (void)state;
    assert_true(variable_name_is_valid("DB_1"));
    static const char *const wrong[] = {"", "1A", "A-B", "A.B", "A B", "A}"};
    for (size_t i = 0; i < COUNT_OF(wrong); i++)
        assert_false(variable_name_is_valid(wrong[i]));
    memset(name, 'a', sizeof name);
    name[JOB_NAME_MAX + 1] = '\0';
    assert_false(variable_name_is_valid(name));
    name[JOB_NAME_MAX] = '\0';
    assert_true(variable_name_is_valid(name));
}

/* With "$${" for each "${" every text becomes literal; the same if only the necessary ones are escaped. */
static void any_text_can_be_written(void **state)
{
    (void)state;
    static const char *const parts[] = {
        "$", "{", "}", "${", "$${", "env:", "file:/", "A", ":-", "${env:A}", "${file:/a}"};
    struct buffer escaped, out;
    buffer_init(&escaped, 1000);
    buffer_init(&out, 1000);
    srand(1);
    for (int i = 0; i < TRIES; i++) {
        char text[100] = "";
        for (int count = rand() % 8; count > 0; count--)
            strcat(text, parts[(size_t)rand() % COUNT_OF(parts)]);
        for (int all = 0; all < 2; all++) {
            buffer_clear(&escaped);
            if (all == 0)
                secret_text_escape(&escaped, text);
            for (const char *at = text; all == 1 && *at != '\0'; at++) {
                if (strncmp(at, "${", 2) == 0)
                    buffer_append_char(&escaped, '$');
                buffer_append_char(&escaped, *at);
            }
            resolve(&out, escaped.size > 0 ? escaped.data : "");
            assert_string_equal(out.size > 0 ? out.data : "", text);
        }
    }
    buffer_deinit(&escaped);
    buffer_deinit(&out);
}

static void read_repeated(const char *part, size_t size)
{
    const size_t part_size = strlen(part);
    char *text = malloc(size + 1);
    assert_non_null(text);
    for (size_t at = 0; at < size; at++)
        text[at] = part[at % part_size];
    text[size] = '\0';
    const char *at = text;
    while (secret_next(&at).kind != SECRET_END)
        continue;
    assert_ptr_equal(at, text + size);
    free(text);
}

/* With quadratic work one text would take minutes, and the alarm ends the test. */
static void the_time_is_linear(void **state)
{
    (void)state;
    static const char *const parts[] = {"$", "${", "$${", "${env:A", "${file:/", "${file:/a$", "${env:A}"};
    for (size_t i = 0; i < COUNT_OF(parts); i++) {
        (void)alarm(30);
        read_repeated(parts[i], 8 * LARGE);
    }
    (void)alarm(0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_exact_form_is_a_reference),

        cmocka_unit_test(variables_have_names),
        cmocka_unit_test(any_text_can_be_written),
        cmocka_unit_test(the_time_is_linear),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
