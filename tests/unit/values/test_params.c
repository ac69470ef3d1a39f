/* Declarations of parameters and outputs, and values against them. The JSON of the cases has ' for ". */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "lib/base/limits.h"
#include "state/rounds/values.h"
#include "state/rows/members.h"
#include "state/values/outputs.h"
#include "state/values/params.h"

static void replace(char *text, char from, char to)
{
    while ((text = strchr(text, from)) != NULL)
        *text = to;
}

static cJSON *parse(const char *text)
{
    char *copy = strdup(text);
    cJSON *json = NULL;
    struct error err;
    replace(copy, '\'', '"');
    if (json_parse(copy, strlen(copy), &json, &err) != STATUS_OK)
        fail_msg("%s: %s", text, err.message);
    free(copy);
    return json;
}

/* Frees `result`, which holds JSON if the status is OK. An error must begin as expected. */
static void assert_result(enum status status, struct buffer *result, const struct error *err, const char *expected)
{
    if (status != STATUS_OK) {
        buffer_clear(result);
        buffer_appendf(result, "%s: %s", err->field, err->message);
        if (result->size > strlen(expected))
            result->data[strlen(expected)] = '\0';
    }
    replace(result->data, '"', '\'');
    assert_string_equal(result->data, expected);
    buffer_deinit(result);
}

static void assert_declared(const char *declarations, const char *expected)
{
    cJSON *json = parse(declarations);
    struct params *params = NULL;
    struct buffer result;
    struct error err;
    buffer_init(&result, JOB_DOCUMENT_MAX);
    struct json_writer w = json_writer_on(&result);
    const enum status status = params_compile(json, &params, &err);
    params_write(params, &w);
    assert_result(status, &result, &err, expected);
    params_free(params);
    cJSON_Delete(json);
}

static struct params *compile(const char *declarations)
{
    cJSON *json = parse(declarations);
    struct params *params = NULL;
    struct error err;
    assert_int_equal(params_compile(json, &params, &err), STATUS_OK);
    cJSON_Delete(json);
    return params;
}

static void assert_values(enum status status, struct buffer *values, const struct error *err, const char *expected)
{
    struct buffer result;
    buffer_init(&result, JOB_DOCUMENT_MAX);
    struct json_writer w = json_writer_on(&result);
    json_object_begin(&w);
    if (status == STATUS_OK)
        values_write(&w, "v", buffer_bytes(values));
    json_object_end(&w);
    assert_true(status != STATUS_OK || values_are_valid(buffer_bytes(values)));
    assert_result(status, &result, err, expected);
    buffer_deinit(values);
}

static void assert_read(const char *declarations, const char *given, const char *expected)
{
    struct params *params = compile(declarations);
    cJSON *json = parse(given);
    struct buffer values;
    struct error err;
    buffer_init(&values, RUN_PARAMS_BYTES_MAX);
    assert_values(params_read(params, json, true, &values, &err), &values, &err, expected);
    cJSON_Delete(json);
    params_free(params);
}

static void test_declarations(void **state)
{
    static const char *const cases[][2] = {
        {"{}", "{}"},
        {"['b','a']", "{'b':{'type':'text'},'a':{'type':'text'}}"},
        {"{'a':1.10,'b':null,'c':''}",
         "{'a':{'type':'text','default':'1.10'},'b':{'type':'text'},'c':{'type':'text','default':''}}"},
        {"{'a':{'default':'2','choices':['1',2],'min':'1','type':'number'}}",
         "{'a':{'type':'number','min':1,'choices':[1,2],'default':2}}"},
        {"'a'", "/params: must be a map"},
        {"[1]", "/params: must be a map"},
        {"['a','a']", "/params/a: is given twice"},
        {"['userId','REGION']", "{'userId':{'type':'text'},'REGION':{'type':'text'}}"},
        {"['region','Region']", "/params/Region: is given twice"},
        {"{'a/b':null}", "/params: a name has"},
        {"{'a':['x']}", "/params/a: must be an object"},
        {"{'a':{'enum':[]}}", "/params/a: unknown field 'enum'"},
        {"{'a':{'type':'string'}}", "/params/a/type: must be text, number"},
        {"{'a':{'min':1}}", "/params/a/min: needs type: number"},
        {"{'a':{'type':'number','min':2,'max':1}}", "/params/a/max: must be at least 2"},
        {"{'a':{'pattern':'('}}", "/params/a/pattern: lacks a )"},
        {"{'a':{'type':'json','choices':[1]}}", "/params/a/choices: needs the type"},
        {"{'a':{'choices':['x','x']}}", "/params/a/choices: has a value twice"},
        {"{'a':{'choices':['x'],'pattern':'y'}}", "/params/a/choices: a choice: must match"},
        {"{'a':{'choices':['x','y'],'default':'z'}}", "/params/a/default: must be one of x, y"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_declared(cases[i][0], cases[i][1]);
}

static void test_types(void **state)
{
    static const char *const cases[][3] = {
        {"'type':'text'", "1.50", "'1.50'"},
        {"'type':'text'", "''", "''"},
        {"'type':'text'", "[]", "must be a text"},
        {"'type':'number'", "'9007199254740993'", "9007199254740993"},
        {"'type':'number'", "'.5'", "0.5"},
        {"'type':'number'", "'1,5'", "must be a number"},
        {"'type':'number'", "'1e999'", "must be a number"},
        {"'type':'number'", "'nan'", "must be a number"},
        {"'type':'number'", "'true'", "must be a number"},
        {"'type':'number','min':2,'max':10", "10", "10"},
        {"'type':'number','min':2,'max':10", "10.5", "must be at most 10"},
        {"'type':'number','choices':[1,2]", "2.0", "2"},
        {"'type':'number','pattern':'[0-9]+'", "2.5", "must match the pattern [0-9]+"},
        {"'type':'boolean'", "'No'", "false"},
        {"'type':'boolean'", "1", "must be true or false"},
        {"'type':'date'", "'2028-02-29'", "'2028-02-29'"},
        {"'type':'date'", "'2100-02-29'", "must be a date"},
        {"'type':'date'", "'2027-1-1'", "must be a date"},
        {"'type':'date'", "'20270101'", "must be a date"},
        {"'type':'date'", "'2027-01-01 09:00'", "must be a date"},
        {"'type':'date','min':'2027-01-01'", "'2026-12-31'", "must be at least 2027-01-01"},
        {"'type':'json'", "{'b':[1,null]}", "{'b':[1,null]}"},
        {"'type':'json'", "' [1, 2]'", "[1,2]"},
        {"'type':'json'", "'[1,'", "must be JSON"},
        {"'type':'json'", "[[[[[[[[[[[[[[[[1]]]]]]]]]]]]]]]]", "[[[[[[[[[[[[[[[[1]]]]]]]]]]]]]]]]"},
        {"'type':'json'", "[[[[[[[[[[[[[[[[[1]]]]]]]]]]]]]]]]]", "must be JSON with at most 16"},
        {"'choices':['','x']", "''", "''"},
        {"'type':'text'", "null", "is required"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char declarations[100], given[100], expected[100];
        const bool is_error = strchr(cases[i][2], ' ') != NULL;
        (void)snprintf(declarations, sizeof declarations, "{'a':{%s}}", cases[i][0]);
        (void)snprintf(given, sizeof given, "{'a':%s}", cases[i][1]);
        (void)snprintf(expected, sizeof expected, is_error ? "/params/a: %s" : "{'v':{'a':%s}}", cases[i][2]);
        assert_read(declarations, given, expected);
    }
    assert_read("{'b':'x','a':'y','c':'z'}", "{'c':'1','a':'2'}", "{'v':{'a':'2','c':'1'}}");
    assert_read("{'a':'x'}", "{'b':1}", "/params/b: unknown parameter; the job has a");
    assert_read("{}", "{'b':1}", "/params/b: the job has no parameters");
    assert_read("{}", "[1]", "/params: must be an object");
}

static void assert_accepted(const char *declarations, const char *expected)
{
    struct params *params = compile(declarations);
    struct buffer inherited, values;
    struct error err;
    buffer_init(&inherited, RUN_PARAMS_BYTES_MAX);
    buffer_init(&values, RUN_PARAMS_BYTES_MAX);
    values_add(&inherited, "n", VALUE_TEXT, "5");
    assert_values(params_accept(params, buffer_bytes(&inherited), &values, &err), &values, &err, expected);
    buffer_deinit(&inherited);
    params_free(params);
}

static void test_inherited_values(void **state)
{
    (void)state;
    assert_accepted("{}", "{'v':{'n':'5'}}");
    assert_accepted("{'n':{'type':'number','default':1},'a':'x'}", "{'v':{'a':'x','n':5}}");
    assert_accepted("{'n':{'type':'number','max':4}}", ": parameter 'n': must be at most 4");
    assert_accepted("['user']", ": parameter 'user' has no value");
}

/* The default of `b` takes 5 bytes, and name and kind of `a` take 4. */
static void test_size_counts_defaults(void **state)
{
    struct params *params = compile("{'a':null,'b':'x'}");
    static char text[RUN_PARAMS_BYTES_MAX];
    struct buffer values;
    struct error err;
    (void)state;
    buffer_init(&values, RUN_PARAMS_BYTES_MAX);
    for (size_t extra = 0; extra < 2; extra++) {
        cJSON *given = cJSON_CreateObject();
        memset(text, 'x', RUN_PARAMS_BYTES_MAX - 9 + extra);
        assert_non_null(cJSON_AddStringToObject(given, "a", text));
        assert_int_equal(params_read(params, given, true, &values, &err), extra ? STATUS_INVALID : STATUS_OK);
        cJSON_Delete(given);
    }
    buffer_deinit(&values);
    params_free(params);
}

static void test_number_of_choices(void **state)
{
    struct buffer text;
    (void)state;
    buffer_init(&text, JOB_DOCUMENT_MAX);
    buffer_append_string(&text, "{'a':{'choices':[0");
    for (int i = 1; i < PARAM_CHOICES_MAX; i++)
        buffer_appendf(&text, ",%d", i);
    buffer_append_string(&text, "]}}");
    assert_read(text.data, "{'a':255}", "{'v':{'a':'255'}}");
    text.size -= 3;
    buffer_append_string(&text, ",'x']}}");
    assert_declared(text.data, "/params/a/choices: must be a list of 1 to 256");
    buffer_deinit(&text);
}

static void test_declared_outputs(void **state)
{
    static const char *const cases[][2] = {
        {"[]", "{}"},
        {"'file'", "{'outputs':['file']}"},
        {"{'orderId':'/a~1b/0','all':''}", "{'outputs':{'orderId':'/a~1b/0','all':''}}"},
        {"{'id':'$.data.id'}", "/outputs/id: must be a JSON pointer"},
        {"{'id':'/a~'}", "/outputs/id: must be a JSON pointer"},
        {"['a.b']", "/outputs: 'a.b': a name has"},
        {"['a','A']", "/outputs: 'A' is given twice"},
        {"true", "/outputs: must be a list"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        cJSON *declared = parse(cases[i][0]);
        struct buffer names, result;
        struct error err;
        buffer_init(&names, JOB_DOCUMENT_MAX);
        buffer_init(&result, JOB_DOCUMENT_MAX);
        struct json_writer w = json_writer_on(&result);
        json_object_begin(&w);
        const enum status status = outputs_declare(declared, &names, &w, &err);
        json_object_end(&w);
        assert_result(status, &result, &err, cases[i][1]);
        buffer_deinit(&names);
        cJSON_Delete(declared);
    }
}

static void test_given_outputs(void **state)
{
    static const char *const cases[][3] = {{"a", "'7'", "{'v':{'key':'7'}}"},
                                           {"a", "[7]", "{'v':{'key':[7]}}"},
                                           {"a", "null", ": must be a text"},
                                           {"b", "7", ": the job declares no output 'b'"}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        cJSON *value = parse(cases[i][1]);
        struct buffer values;
        struct error err;
        buffer_init(&values, RUN_OUTPUTS_BYTES_MAX);
        assert_values(outputs_add(texts_one("a"), cases[i][0], "key", value, &values, &err), &values, &err,
                      cases[i][2]);
        cJSON_Delete(value);
    }
}

static void test_many_calls(void **state)
{
    enum { CALLS = 25000 };
    struct params *params = compile("{'user':{'type':'number','min':1},'plan':{'choices':['free','pro']},"
                                    "'mail':{'pattern':'[^@]+@[a-z.]+'}}");
    cJSON *given = parse("{'user':4711,'plan':'pro','mail':'ann.smith@example.org'}");
    struct buffer values;
    struct error err;
    (void)state;
    buffer_init(&values, RUN_PARAMS_BYTES_MAX);
    const clock_t begin = clock();
    for (int i = 0; i < CALLS; i++)
        assert_int_equal(params_read(params, given, true, &values, &err), STATUS_OK);
    print_message("%.0f ns for each call\n", (double)(clock() - begin) * 1e9 / CLOCKS_PER_SEC / CALLS);
    assert_values(STATUS_OK, &values, &err, "{'v':{'mail':'ann.smith@example.org','plan':'pro','user':4711}}");
    cJSON_Delete(given);
    params_free(params);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_declarations),      cmocka_unit_test(test_types),
        cmocka_unit_test(test_inherited_values),  cmocka_unit_test(test_size_counts_defaults),
        cmocka_unit_test(test_number_of_choices), cmocka_unit_test(test_declared_outputs),
        cmocka_unit_test(test_given_outputs),     cmocka_unit_test(test_many_calls)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
