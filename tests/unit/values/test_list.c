/* Random lists of a step with `each`: each way to write a list gives its items in order, and a duplicate is refused. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "lib/base/cleanup.h"
#include "lib/base/limits.h"
#include "lib/base/id.h"
#include "state/sets/items.h"
#include "state/values/list.h"

enum { SEEDS = 500, LENGTH_MAX = 8, WORD_SIZE = 5 };
enum form { LINES, OBJECT_LINES, TEXTS, OBJECTS, FORMS };

struct list {
    char words[LENGTH_MAX][WORD_SIZE];
    uint32_t count;
    bool has_duplicate;
};

/* A word begins with a letter, so that it is not blank, and no list of lines looks like JSON. */
static struct list draw_list(struct random *random)
{
    static const char others[] = " \"\\[{,$*7";
    struct list list = {.count = (uint32_t)random_below(random, LENGTH_MAX + 1)};
    for (uint32_t i = 0; i < list.count; i++) {
        char *word = list.words[i];
        word[0] = (char)('a' + random_below(random, 4));
        for (uint64_t at = random_below(random, WORD_SIZE - 1); at > 0; at--)
            word[at] = others[random_below(random, sizeof others - 1)];
        if (word[strlen(word) - 1] == ' ')
            word[strlen(word) - 1] = '_';
        for (uint32_t earlier = 0; earlier < i; earlier++)
            list.has_duplicate |= strcmp(list.words[earlier], word) == 0;
    }
    return list;
}

static void write_lines(const struct list *list, struct random *random, struct buffer *out)
{
    static const char *const ends[] = {"\n", " \r\n\t", "\n\n", "\n \t\r\n"};
    for (uint32_t i = 0; i < list->count; i++)
        buffer_appendf(out, "%s%s", list->words[i], ends[random_below(random, 4)]);
}

static void write_object_lines(const struct list *list, struct buffer *out)
{
    for (uint32_t i = 0; i < list->count; i++) {
        struct json_writer w = json_writer_on(out);
        json_object_begin(&w);
        json_member_string(&w, "who", list->words[i]);
        json_object_end(&w);
        buffer_append_char(out, '\n');
    }
}

static void write_array(const struct list *list, enum form form, struct buffer *out)
{
    struct json_writer w = json_writer_on(out);
    json_array_begin(&w);
    for (uint32_t i = 0; i < list->count; i++) {
        if (form == TEXTS) {
            json_string(&w, list->words[i]);
            continue;
        }
        json_object_begin(&w);
        json_member_string(&w, "undeclared", "x");
        json_member_string(&w, "who", list->words[i]);
        json_object_end(&w);
    }
    json_array_end(&w);
}

static void assert_read(const struct params *params, const char *text, const struct list *list)
{
    auto_buffer struct buffer sets = {.limit = JOB_DOCUMENT_MAX};
    struct error err = {.code = STATUS_OK};
    const enum status status = list_read_output(params, &(struct value){.kind = VALUE_TEXT, .text = text}, &sets, &err);
    if (status != (list->has_duplicate ? STATUS_INVALID : STATUS_OK))
        fail_msg("%s: %s", text, err.message);
    if (list->has_duplicate)
        return;

    uint32_t count = 0;
    for (struct value_set set = {.key = 0}; sets_next(buffer_bytes(&sets), &set); count++) {
        struct value who = {.text = ""};
        assert_true(count < list->count && values_find(set.values, "who", &who));
        assert_string_equal(who.text, list->words[count]);
    }
    assert_int_equal(count, list->count);
}

static void test_each_form_gives_the_same_items(void **state)
{
    static const char document[] = "{\"params\":{\"who\":{}}}";
    struct params *params = NULL;
    struct error err;
    (void)state;
    assert_int_equal(params_of_document((struct bytes){document, strlen(document)}, &params, &err), STATUS_OK);

    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct random random;
        random_seed(&random, seed);
        const struct list list = draw_list(&random);
        for (enum form form = LINES; form < FORMS; form++) {
            auto_buffer struct buffer text = {.limit = RUN_OUTPUTS_BYTES_MAX};
            buffer_append_string(&text, random_below(&random, 2) == 0 ? "\xEF\xBB\xBF" : "\n");
            if (form == LINES)
                write_lines(&list, &random, &text);
            else if (form == OBJECT_LINES)
                write_object_lines(&list, &text);
            else
                write_array(&list, form, &text);
            assert_read(params, text.data, &list);
        }
    }
    params_free(params);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_each_form_gives_the_same_items)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
