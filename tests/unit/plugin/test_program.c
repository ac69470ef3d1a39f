/* The description of an executor that is a program, and the input that the program gets. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "lib/base/cleanup.h"
#include "lib/program/description.h"

#define HEAD "id: a\nsummary: b\nprogram: c.py\n"

static const char all_types[] = HEAD "options:\n"
                                     "  text: {default: 007}\n"
                                     "  unset: {type: int}\n"
                                     "  tls.verify: {type: bool, default: yes}\n"
                                     "  wait: {type: duration, default: 2s}\n"
                                     "  size: {type: size, default: 1KiB}\n"
                                     "  share: {type: number, default: 0.5}\n"
                                     "  mode: {type: enum, limits: a|b, default: b}\n"
                                     "  ports: {type: int, list: true, default: [1, 2]}\n"
                                     "  names: {map: true, default: {x: 1}}\n"
                                     "  none: {list: true}\n"
                                     "  free: {type: json, default: {a: [true, null, x]}}\n"
                                     "  region: {per_job: false, default: eu}\n";

static enum status parse(const char *text, struct program **ret, struct error *err)
{
    return program_parse("/opt/a.yaml", (struct bytes){text, strlen(text)}, ret, err);
}

/* False: the defaults are not enough for a run. */
static bool write_input(const struct program *program, struct buffer *out)
{
    struct plugin_params of_job = {.count = 0}, of_node = {.count = 0};
    struct error err;
    enum status status = plugin_schema_params(program->component.schema, PLUGIN_SCOPE_JOB, NULL, NULL, &of_job, &err);
    if (status == STATUS_OK)
        status = program_node_params(program, NULL, &of_node, &err);

    const struct chronos_run run = {.struct_size = sizeof run, .params = of_job.items, .n_params = of_job.count};
    if (status == STATUS_OK)
        program_input_write(program, &of_node, &run, out);
    plugin_params_deinit(&of_job);
    plugin_params_deinit(&of_node);
    return status == STATUS_OK;
}

static void test_each_type_reaches_the_program(void **state)
{
    (void)state;
    struct program *program = NULL;
    struct error err;
    assert_int_equal(parse(all_types, &program, &err), STATUS_OK);
    assert_string_equal(program->path, "/opt/c.py");
    const struct plugin_component copy = program->component;
    assert_ptr_equal(program_of(&copy), program);

    auto_buffer struct buffer input = {.limit = PROGRAM_INPUT_MAX};
    assert_true(write_input(program, &input));
    assert_string_equal(input.data,
                        "{\"options\":{\"text\":\"007\",\"unset\":null,\"tls.verify\":true,\"wait\":2000,\"size\":1024,"
                        "\"share\":0.5,\"mode\":\"b\",\"ports\":[1,2],\"names\":{\"x\":\"1\"},\"none\":[],"
                        "\"free\":{\"a\":[true,null,\"x\"]},\"region\":\"eu\"},\"parameters\":{},\"message\":null}\n");
    program_free(program);
}

static void test_mistakes_name_line_and_remedy(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"", "a.yaml:1: write the keys id, summary and program"},
        {"id: a\nsummary: b\n", "a.yaml:1: program is missing; add a line"},
        {"id: shell\n", "a.yaml:1: the id \"shell\" belongs to"},
        {"id: My Tool\n", "a.yaml:1: id is \"My Tool\"; use a-z"},
        {"id: a\nsummary: b\nprogram: [python3, c.py]\n", "a.yaml:3: program is a list"},
        {HEAD "option: {}\n", "a.yaml:4: unknown key \"option\"; did you mean \"options\"?"},
        {HEAD "check: true\n", "a.yaml:4: check is the argument"},
        {HEAD "check: c.py --check\n", "a.yaml:4: check is one argument for the same program"},
        {HEAD "check: c.py\n", "a.yaml:4: check is one argument for the same program"},
        {HEAD "check: check.py\n", "a.yaml:4: check is one argument for the same program"},
        {HEAD "check: ./probe\n", "a.yaml:4: check is one argument for the same program"},
        {HEAD "sha256: abc\n", "a.yaml:4: sha256 needs the 64 digits of: sha256sum /opt/c.py"},
        {HEAD "local_files: some\n", "a.yaml:4: local_files is \"some\"; use true or false"},
        {HEAD "error: lastline\n", "a.yaml:4: unknown error \"lastline\"; did you mean \"last_line\"?"},
        {HEAD "options:\n  run-as: {}\n", "a.yaml:5: every program has the option \"run-as\""},
        {HEAD "options: [a]\n", "a.yaml:4: options is a list"},
        {HEAD "options:\n  a: string\n", "a.yaml:5: write the option as a: {type: string"},
        {HEAD "options:\n  a: {type: boolean}\n", "a.yaml:5: unknown type \"boolean\""},
        {HEAD "options:\n  a: {secrte: true}\n", "a.yaml:5: unknown key \"secrte\"; did you mean \"secret\"?"},
        {HEAD "options:\n  a: {secret: maybe}\n", "a.yaml:5: secret is \"maybe\"; use true or false"},
        {HEAD "options:\n  a: {help: One, or two}\n", "put a text with a comma in quotes"},
        {HEAD "options:\n  a: {secret: true, per_job: false}\n", "a.yaml:5: an option of the node cannot be secret"},
        {HEAD "options:\n  limits: {}\n", "a.yaml:5: every program has the option \"limits\""},
        {HEAD "options:\n  a: {}\n  b: {type: int, default: x}\n  c: {}\n", "a.yaml:6: option \"b\": its default"},
        {HEAD "options:\n  a: {}\n  my-name: {}\n", "a.yaml:6: option number 2 has no valid name"},
        {HEAD "options: {\n", "a.yaml:"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct program *program = NULL;
        struct error err;
        assert_int_equal(parse(cases[i][0], &program, &err), STATUS_INVALID);
        if (strstr(err.message, cases[i][1]) == NULL)
            fail_msg("case %zu: %s", i, err.message);
    }
}

static uint32_t next_random(uint32_t *seed)
{
    *seed = *seed * 1664525u + 1013904223u;
    return *seed >> 8;
}

/* Each changed description is refused with its file, or gives its program valid JSON. */
static void test_random_changes(void **state)
{
    (void)state;
    static const char characters[] = "{}[]:,.|\"' \n-0a&*";
    uint32_t seed = 1, accepted = 0;
    for (int round = 0; round < 3000; round++) {
        char text[sizeof all_types];
        memcpy(text, all_types, sizeof text);
        const uint32_t at = next_random(&seed) % (sizeof text - 1);
        text[at] = characters[next_random(&seed) % (sizeof characters - 1)];

        struct program *program = NULL;
        struct error err;
        if (parse(text, &program, &err) != STATUS_OK) {
            assert_memory_equal(err.message, "/opt/a.yaml:", strlen("/opt/a.yaml:"));
            continue;
        }

        auto_buffer struct buffer input = {.limit = PROGRAM_INPUT_MAX};
        auto_json cJSON *json = NULL;
        if (write_input(program, &input)) {
            assert_int_equal(json_parse(input.data, input.size, &json, &err), STATUS_OK);
            accepted++;
        }
        program_free(program);
    }
    assert_true(accepted > 100);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_type_reaches_the_program),
        cmocka_unit_test(test_mistakes_name_line_and_remedy),
        cmocka_unit_test(test_random_changes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
