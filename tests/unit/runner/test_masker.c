/* Secrets in output and messages, compared with a naive search. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "exec/attempt/masker.h"
#include "exec/attempt/shown_match.h"
#include "exec/attempt/secret_forms.h"
#include "lib/base/limits.h"

#define MASK "********"

static uint32_t draw(uint64_t *seed, uint32_t below)
{
    *seed = *seed * 6364136223846793005U + 1442695040888963407U;
    return (uint32_t)(*seed >> 33) % below;
}

static struct bytes bytes_of(const char *text)
{
    return (struct bytes){text, strlen(text)};
}

static struct masker *masker_of(struct text_set *set)
{
    struct masker *masker = NULL;
    struct error err;
    assert_int_equal(masker_new(set, &masker, &err), STATUS_OK);
    return masker;
}

static struct masker *masker_for(const char *secret)
{
    struct text_set set = {.count = 0};
    secret_forms_add(&set, bytes_of(secret));
    return masker_of(&set);
}

static void out_init(struct buffer *out)
{
    buffer_init(out, 1 << 30);
    buffer_append_string(out, "");
    assert_non_null(buffer_reserve(out, 1));
    out->data[0] = '\0';
}

/* --- random secrets and streams --- */

enum { SECRETS = 5, SECRET_SIZE = 20, TEXT_SIZE = 200 };

struct sample {
    char secrets[SECRETS][SECRET_SIZE], texts[2][TEXT_SIZE];
};

/* The size of the longest end of the text that begins a secret. */
static size_t begun_size(const struct sample *sample, const char *text, size_t size)
{
    for (size_t at = size > SECRET_SIZE ? size - SECRET_SIZE : 0; at < size; at++)
        for (int i = 0; i < SECRETS; i++)
            if (strncmp(sample->secrets[i], text + at, size - at) == 0)
                return size - at;
    return 0;
}

/* Masks the first `size` bytes, and writes the result up to `until`. */
static void mask_naively(const struct sample *sample, const char *text, size_t size, size_t until, struct buffer *out)
{
    size_t covered = 0, begun = begun_size(sample, text, size);
    for (size_t at = 0; at < size && at <= until; at++) {
        size_t end = until == size && begun >= RUN_SECRET_MIN && at == size - begun ? size : 0;
        for (int i = 0; i < SECRETS; i++) {
            size_t behind = at + strlen(sample->secrets[i]);
            if (behind <= size && behind > end && memcmp(text + at, sample->secrets[i], behind - at) == 0)
                end = behind;
        }
        if (at >= covered && end > 0)
            buffer_append_string(out, MASK);
        else if (at >= covered && at < until)
            buffer_append_char(out, text[at]);
        covered = end > covered ? end : covered;
    }
}

/* Few letters, and parts of the first `count` secrets, so that much overlaps. */
static void fill(uint64_t *seed, const struct sample *sample, uint32_t count, char *text, size_t size)
{
    const uint32_t letters = 1 + draw(seed, 3);
    for (size_t at = 0; at < size;) {
        const char *part = count > 0 && draw(seed, 3) == 0 ? sample->secrets[draw(seed, count)] : "";
        part += part[0] != '\0' && draw(seed, 2) == 0 ? draw(seed, RUN_SECRET_MIN) : 0;
        for (uint32_t left = draw(seed, 2 * SECRET_SIZE); left > 0 && *part != '\0' && at < size; left--)
            text[at++] = *part++;
        if (at < size && draw(seed, 2) == 0)
            text[at++] = "a\xff"
                         "b"[draw(seed, letters)];
    }
}

static void expect_stream(const struct sample *sample, uint32_t stream, size_t size, bool has_ended,
                          const struct buffer *out, uint64_t number)
{
    const char *text = sample->texts[stream];
    struct buffer wanted;
    out_init(&wanted);
    mask_naively(sample, text, size, has_ended ? size : size - begun_size(sample, text, size), &wanted);
    if (strcmp(wanted.data, out->data) != 0)
        fail_msg("seed %llu, after %zu bytes:\n%s\ninstead of\n%s", (unsigned long long)number, size, out->data,
                 wanted.data);
    buffer_deinit(&wanted);
}

static void try_seed(uint64_t number)
{
    struct sample sample = {.secrets = {""}};
    struct text_set set = {.count = 0};
    struct buffer outs[2];
    size_t sizes[2] = {0, 0};
    uint64_t seed = number;
    for (uint32_t i = 0; i < SECRETS; i++) {
        fill(&seed, &sample, i, sample.secrets[i], RUN_SECRET_MIN + draw(&seed, SECRET_SIZE - RUN_SECRET_MIN));
        text_set_add(&set, bytes_of(sample.secrets[i]));
    }
    struct masker *masker = masker_of(&set);
    for (uint32_t stream = 0; stream < 2; stream++) {
        fill(&seed, &sample, SECRETS, sample.texts[stream], TEXT_SIZE);
        out_init(&outs[stream]);
    }
    for (;;) {
        const uint32_t stream = draw(&seed, 2), size = draw(&seed, draw(&seed, 2) == 0 ? 4 : 40);
        if (sizes[stream] + size > TEXT_SIZE)
            break;
        masker_write(masker, stream, (struct bytes){sample.texts[stream] + sizes[stream], size}, &outs[stream]);
        expect_stream(&sample, stream, sizes[stream] += size, false, &outs[stream], number);
    }
    for (uint32_t stream = 0; stream < 2; stream++) {
        masker_end(masker, stream, true, &outs[stream]);
        expect_stream(&sample, stream, sizes[stream], true, &outs[stream], number);
        buffer_deinit(&outs[stream]);
    }
    masker_unref(masker);
}

/* Also after each write, so nothing is held back without need. */
static void test_streams_equal_a_naive_search(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 2000; seed++)
        try_seed(seed);
}

/* --- forms and messages --- */

#define OBJECT                                                                                                         \
    "{\n  \"enabled\": true,\n  \"key\": \"abcdefgh12345\",\n  \"a\": [\"short\", \"x\\/line-1\\nline-2\"]\n}"

static void test_forms(void **state)
{
    static const struct {
        const char *secret, *text, *masked;
    } cases[] = {
        {"hunter2\n", "a hunter2 b hunter2\n", "a " MASK " b " MASK "\n"},
        {"12345\n", "12345,12345\n", "12345," MASK},
        {"first line\nxy\n  third line\n", "first line\nxy\n  third line\n", MASK "\n"},
        {"first line\r\nthird line", "> first line\n> third line\n", "> " MASK "\n> " MASK "\n"},
        {"a\"b\\c\nd", "\"a\\\"b\\\\c\\u000ad\" \"a\\\"b\\\\c\\nd\"", "\"" MASK "\" \"" MASK "\""},
        {"say \"x\"", "1,\"say \"\"x\"\"\"\n", "1,\"" MASK "\"\n"},
        {"a\"b\\cd", "{'key': 'a\"b\\\\cd'}", "{'key': '" MASK "'}"},
        {"a\"b'cd", "{'key': 'a\"b\\'cd'}", "{'key': '" MASK "'}"},
        {"\xc3\xa9\"\xe2\x82\xac\xf0\x9f\x94\x91", "\"\\u00e9\\\"\\u20ac\\ud83d\\udd11\"", "\"" MASK "\""},
        {"a/b+c d", "?key=a%2Fb%2Bc%20d&", "?key=" MASK "&"},
        {"caf\xc3\xa9/x", "GET /caf%c3%a9/x ", "GET /" MASK " "},
        {"hunter2", "aHVudGVyMg== dTpodW50ZXIy b3BzOmh1bnRlcjI=", MASK "g== dTp" MASK " b3BzOm" MASK "I="},
        {OBJECT, "a " OBJECT "\n", "a " MASK "\n"},
        {OBJECT, "  \"enabled\": true,\nabcdefgh12345 short\n", "  \"enabled\": true,\n" MASK " short\n"},
        {OBJECT, "x/line-1\n> line-2\n\"x\\/line-1\\nline-2\"", MASK "\n> " MASK "\n\"" MASK "\""},
        {"{not json\nline two}", "line two}\n", MASK "\n"},
        {"long-enough", "long-eno", MASK},
        {"long-enough", "long-", "long-"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct masker *masker = masker_for(cases[i].secret);
        struct buffer out;
        out_init(&out);
        masker_write(masker, 0, bytes_of(cases[i].text), &out);
        masker_end(masker, 0, true, &out);
        assert_string_equal(out.data, cases[i].masked);
        buffer_deinit(&out);
        masker_unref(masker);
    }
}

static void test_a_beginning_is_masked_only_at_a_cut(void **state)
{
    (void)state;
    for (int i = 0; i < 3; i++) {
        struct masker *masker = masker_for("postgres-pw-1");
        struct buffer out;
        out_init(&out);
        masker_write(masker, 0, bytes_of("db is postgres"), &out);
        if (i == 2)
            masker_note_limit(masker);
        masker_end(masker, 0, i == 1, &out);
        assert_string_equal(out.data, i == 0 ? "db is postgres" : "db is " MASK);
        buffer_deinit(&out);
        masker_unref(masker);
    }
}

static void test_messages(void **state)
{
    static const struct {
        const char *secret, *text, *masked;
    } cases[] = {
        {"/very/secret/path", "cannot enter \"/very/secret\": no", "cannot enter \"" MASK "\": no"},
        {"/very/secret/path", "no /very/secret (22P02)", "no " MASK " (22P02)"},
        {"/very/secret/path", "no /very/sec...", "no " MASK "..."},
        {"/very/secret/path", "no /very/sec", "no " MASK},
        {"abc\ndef\tg", "bad: abc def g.", "bad: " MASK "."},
        {"with \"quotes\" in it", "<with \"quotes\" in it>", "<" MASK ">"},
        {"https://host/hook", "POST https://host:443 answered 500", "POST https://host:443 answered 500"},
        {"secret", "secretsecretsecretsecretsecretsecret", MASK MASK MASK MASK "*******"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct masker *masker = masker_for(cases[i].secret);
        char text[40];
        memcpy(text, cases[i].text, strlen(cases[i].text) + 1);
        masker_clean(masker, text, sizeof text);
        assert_string_equal(text, cases[i].masked);
        masker_unref(masker);
    }
}

/* --- what readers drop --- */

#define RESET "\033[m"

/* With each size of pieces. */
static void expect_masked(const char *secret, const char *text, const char *masked)
{
    for (size_t piece = 1, size = strlen(text); piece <= size; piece++) {
        struct masker *masker = masker_for(secret);
        struct buffer out;
        out_init(&out);
        for (size_t at = 0; at < size; at += piece)
            masker_write(masker, 0, (struct bytes){text + at, size - at < piece ? size - at : piece}, &out);
        masker_end(masker, 0, true, &out);
        assert_string_equal(out.data, masked);
        buffer_deinit(&out);
        masker_unref(masker);
    }
}

static void test_invisible_bytes_do_not_split_a_secret(void **state)
{
    static const char *const cases[][2] = {
        {"a \033[01;31m\033[Kshop\033[m\033[K-pw1 b\n", "a \033[01;31m\033[K" MASK RESET " b\n"},
        {"\033[31mshop-pw1\033[0m\n", "\033[31m" MASK "\033[0m\n"},
        {"sh\033]8;;http://a\033\\op\033]8;;\a-p\033(Bw1.", MASK RESET "."},
        {"sh\033]0;shop-pw1\aop-pw1.", MASK RESET "."},
        {"\033]0;shop-pw1\a.", "\033]0;" MASK "\a."},
        {"sh\aop\r-\177pw1.", MASK "."},
        {"sh\302\2331mop-pw1.", MASK RESET "."},
        {"sh\342\200\213op\342\201\246-\302\255pw1.", MASK "."},
        {"s\bsh\bho\bop\bp-\b-p\bpw\bw1\b1.", "s\b" MASK "."},
        {"_\bs_\bh_\bo_\bp_\b-_\bp_\bw_\b1.", "_\b" MASK "."},
        {"sh\033[1mop\033[m-pw2 sh\033[1m\nop-pw1 sh\303\244op-pw1", NULL},
        {"cut: sh\033[1mop-pw", "cut: " MASK RESET},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const char *masked = cases[i][1] != NULL ? cases[i][1] : cases[i][0];
        expect_masked("shop-pw1", cases[i][0], masked);
    }
    expect_masked("caf\303\251-pw", "caf\303\033[m\251-pw.", MASK RESET ".");
    expect_masked("ab\033[1mcdefg", "ab\033[1mcdefg abcdefg.", MASK RESET " " MASK ".");
    struct masker *masker = masker_for("shop-pw1");
    assert_true(masker_finds(masker, bytes_of("a shop\033[m-pw1 b")));
    assert_false(masker_finds(masker, bytes_of("a shop\033[m-pw")));
    assert_true(masker_finds(masker, bytes_of("a shop-10%\b\b\b2\303\244\033[m\b\bpw1 b")));
    assert_false(masker_finds(masker, bytes_of("a shop-10%\b\b\b\bpw1 b")));
    masker_unref(masker);
}

/* A part that is written already stays, but no reader can join the rest to it. */
static void test_backspaces_do_not_join_a_secret(void **state)
{
    char text[2 * SHOWN_ERASABLE_MAX + 32] = "a shop-";
    (void)state;
    memset(text + strlen(text), 'x', SHOWN_ERASABLE_MAX);
    memset(text + strlen(text), '\b', SHOWN_ERASABLE_MAX);
    strcat(text, "pw1 b");
    for (size_t piece = 1, size = strlen(text); piece <= size; piece++) {
        struct masker *masker = masker_for("shop-pw1");
        struct buffer out;
        out_init(&out);
        for (size_t at = 0; at < size; at += piece)
            masker_write(masker, 0, (struct bytes){text + at, size - at < piece ? size - at : piece}, &out);
        masker_end(masker, 0, false, &out);
        assert_non_null(strstr(out.data, MASK " b"));
        assert_null(strstr(out.data, "pw1"));
        buffer_deinit(&out);
        masker_unref(masker);
    }
}

static void try_seed_with_colours(uint64_t seed)
{
    static const char *const hidden[] = {"\033[31m", "\033]0;x\a", "\a", "\r", "\342\200\256", "_\b"};
    struct sample sample = {.secrets = {""}};
    struct text_set set = {.count = 0};
    struct buffer coloured, out, wanted;
    out_init(&coloured);
    out_init(&out);
    out_init(&wanted);
    for (uint32_t i = 0; i < SECRETS; i++) {
        fill(&seed, &sample, i, sample.secrets[i], RUN_SECRET_MIN + draw(&seed, SECRET_SIZE - RUN_SECRET_MIN));
        text_set_add(&set, bytes_of(sample.secrets[i]));
    }
    fill(&seed, &sample, SECRETS, sample.texts[0], TEXT_SIZE);
    for (size_t at = 0; at < TEXT_SIZE; at++) {
        while (draw(&seed, 4) == 0)
            buffer_append_string(&coloured, hidden[draw(&seed, sizeof hidden / sizeof *hidden)]);
        buffer_append_char(&coloured, sample.texts[0][at]);
    }
    struct masker *masker = masker_of(&set);
    for (size_t at = 0, size; at < coloured.size; at += size) {
        size = 1 + draw(&seed, 12);
        size = size < coloured.size - at ? size : coloured.size - at;
        masker_write(masker, 0, (struct bytes){coloured.data + at, size}, &out);
    }
    masker_end(masker, 0, true, &out);
    size_t kept = 0; /* only letters and masks */
    for (size_t at = 0; at < out.size; at++)
        if (strchr("ab\xff*", out.data[at]) != NULL)
            out.data[kept++] = out.data[at];
    out.data[kept] = '\0';
    mask_naively(&sample, sample.texts[0], TEXT_SIZE, TEXT_SIZE, &wanted);
    assert_string_equal(out.data, wanted.data);
    buffer_deinit(&coloured);
    buffer_deinit(&out);
    buffer_deinit(&wanted);
    masker_unref(masker);
}

static void test_coloured_streams_get_the_masks_of_plain_ones(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 2000; seed++)
        try_seed_with_colours(seed);
}

static void test_endless_colours_are_not_held_back(void **state)
{
    struct masker *masker = masker_for("shop-pw1");
    struct buffer out;
    (void)state;
    out_init(&out);
    masker_write(masker, 0, bytes_of("sh"), &out);
    for (size_t i = 0; i < MASKER_HELD_MAX; i++)
        masker_write(masker, 0, bytes_of(RESET), &out);
    assert_int_equal(out.size, 2 + 2 * MASKER_HELD_MAX);
    masker_write(masker, 0, bytes_of("op-pw1."), &out);
    assert_string_equal(out.data + 2 + 2 * MASKER_HELD_MAX, MASK RESET ".");
    buffer_deinit(&out);
    masker_unref(masker);
}

/* --- limits --- */

static char large[PLUGIN_SECRET_MAX];

static void test_limits(void **state)
{
    struct text_set set = {.count = 0};
    struct masker *masker = masker_for(&"123456"[7 - RUN_SECRET_MIN]);
    struct error err;
    (void)state;
    assert_null(masker);
    memset(large, 'a', sizeof large);
    for (size_t size = 0; size <= RUN_SECRETS_BYTES_MAX; size += sizeof large)
        text_set_add(&set, (struct bytes){large, sizeof large});
    assert_int_equal(masker_new(&set, &masker, &err), STATUS_TOO_LARGE);
}

/* Each position begins all secrets, and some end there: a search for each would take hours. */
static void test_time_is_linear(void **state)
{
    const char *wanted = getenv("CHRONOS_TEST_OUTPUT_MIB");
    const size_t output = (size_t)(wanted != NULL ? atoi(wanted) : 4) << 20;
    struct text_set set = {.count = 0};
    struct buffer out;
    (void)state;
    memset(large, 'a', sizeof large);
    for (size_t i = 0; i < 100; i++) {
        large[sizeof large - 1 - i] = 'b';
        secret_forms_add(&set, (struct bytes){large, sizeof large});
        large[sizeof large - 1 - i] = 'a';
    }
    text_set_add(&set, (struct bytes){large, 1000});
    struct masker *masker = masker_of(&set);
    out_init(&out);
    for (size_t size = 0; size < output; size += 4096)
        masker_write(masker, 0, (struct bytes){large, 4096}, &out);
    masker_write(masker, 0, bytes_of("b\n"), &out);
    assert_string_equal(out.data, MASK "\n");
    buffer_deinit(&out);
    masker_unref(masker);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_streams_equal_a_naive_search),
        cmocka_unit_test(test_forms),
        cmocka_unit_test(test_a_beginning_is_masked_only_at_a_cut),
        cmocka_unit_test(test_messages),
        cmocka_unit_test(test_invisible_bytes_do_not_split_a_secret),
        cmocka_unit_test(test_backspaces_do_not_join_a_secret),
        cmocka_unit_test(test_coloured_streams_get_the_masks_of_plain_ones),
        cmocka_unit_test(test_endless_colours_are_not_held_back),
        cmocka_unit_test(test_limits),
        cmocka_unit_test(test_time_is_linear),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
