/* The references of job fields and plugin options in docs/reference/jobs.md, docs/reference/configuration.md and
 * chronos.yaml(5), and the tables of the web page in core/node/web/page/fields.js. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "../document.h"
#include "lib/base/clock.h"
#include "lib/base/cleanup.h"
#include "model/describe/defaults.h"
#include "model/fields.h"
#include "lib/options/forms.h"
#include "../api/support.h"

enum { VALUE_SIZE = 256, SECTION_SIZE_MAX = 1 << 20 };

/* --- job fields --- */

static void format_range(const struct job_field *field, char out[VALUE_SIZE])
{
    char least[DURATION_TEXT_SIZE], most[DURATION_TEXT_SIZE];
    switch (field->value) {
    case JOB_VALUE_DURATION:
    case JOB_VALUE_DURATION_OR_UNLIMITED:
        duration_format(field->least, least);
        duration_format(field->most, most);
        (void)snprintf(out, VALUE_SIZE, "duration, %s to %s%s", least, most,
                       field->value == JOB_VALUE_DURATION ? "" : ", or `unlimited`");
        break;
    case JOB_VALUE_DURATION_OR_NEVER:
        duration_format(field->least, least);
        duration_format(field->most, most);
        (void)snprintf(out, VALUE_SIZE, "duration, %s to %s, or `never`", least, most);
        break;
    case JOB_VALUE_DECIMAL:
        (void)snprintf(out, VALUE_SIZE, "decimal, %g to %g", (double)field->least / 1000, (double)field->most / 1000);
        break;
    default:
        (void)snprintf(out, VALUE_SIZE, "number, %lld to %lld", (long long)field->least, (long long)field->most);
    }
}

static void format_value(const struct job_field *field, char out[VALUE_SIZE])
{
    size_t at = 0;
    if (field->form != NULL)
        (void)snprintf(out, VALUE_SIZE, "%s", field->form);
    else if (field->value != JOB_VALUE_CHOICE)
        format_range(field, out);
    for (size_t i = 0; field->words != NULL && field->words[i] != NULL; i++)
        at += (size_t)snprintf(out + at, VALUE_SIZE - at, "%s`%s`", i > 0 ? ", " : "", field->words[i]);
}

/* The stored document of a job that has only the required fields. */
static cJSON *minimal_job(const struct support *support)
{
    static const char minimal[] = "{\"name\":\"n\",\"schedule\":\"@daily\",\"command\":\"true\"}";
    struct job_document job;
    struct field_errors errors;
    struct error err;
    enum status code;
    cJSON *input = NULL, *stored = NULL;
    assert_int_equal(json_parse(minimal, strlen(minimal), &input, &err), STATUS_OK);
    assert_true(job_document_parse(input, NULL, &support->defaults, &job, &code, &errors));
    assert_int_equal(json_parse(job.text.data, job.text.size, &stored, &err), STATUS_OK);
    job_document_deinit(&job);
    cJSON_Delete(input);
    return stored;
}

/* False: the job has no text or number for the field. */
static bool format_stored(const cJSON *job, const struct job_field *field, char out[VALUE_SIZE / 2])
{
    const cJSON *object = field->parent != NULL ? cJSON_GetObjectItemCaseSensitive(job, field->parent + 1) : job;
    const cJSON *value = cJSON_GetObjectItemCaseSensitive(object, field->name);
    if (cJSON_IsString(value))
        (void)snprintf(out, VALUE_SIZE / 2, "%s", value->valuestring);
    else if (cJSON_IsNumber(value))
        (void)snprintf(out, VALUE_SIZE / 2, "%g", value->valuedouble);
    return cJSON_IsString(value) || cJSON_IsNumber(value);
}

/* Adds the value to a default that comes from the configuration. */
static void format_default(const cJSON *job, const struct job_field *field, char out[VALUE_SIZE])
{
    char value[VALUE_SIZE / 2];
    if (strcmp(field->standard, "scheduler.timezone") == 0) /* the setting has no fixed default */
        (void)snprintf(out, VALUE_SIZE, "`%s`, or else the zone of the cluster's first node", field->standard);
    else if (strchr(field->standard, '.') == NULL || !format_stored(job, field, value))
        (void)snprintf(out, VALUE_SIZE, "`%s`", field->standard);
    else if (field->parent != NULL) /* the row of the parent names the key */
        (void)snprintf(out, VALUE_SIZE, "`%s`", value);
    else
        (void)snprintf(out, VALUE_SIZE, "`%s` (`%s`)", value, field->standard);
}

static void test_job_fields(void **state)
{
    struct buffer fields, answers;
    cJSON *job = minimal_job(*state);
    buffer_init(&fields, SECTION_SIZE_MAX);
    buffer_init(&answers, SECTION_SIZE_MAX);
    document_append_head(&fields, DOCUMENT_MARKDOWN, "field");
    buffer_append_string(&answers, "| field | meaning |\n|---|---|\n");
    for (uint32_t i = 0; i < job_field_count; i++) {
        const struct job_field *field = &job_fields[i];
        char name[VALUE_SIZE], value[VALUE_SIZE], standard[VALUE_SIZE] = "";
        if (field->value == JOB_VALUE_ANSWER) {
            buffer_appendf(&answers, "| `%s` | %s |\n", field->name, field->help);
            continue;
        }
        (void)snprintf(name, sizeof name, "%s%s%s", field->parent != NULL ? field->parent + 1 : "",
                       field->parent != NULL ? "." : "", field->name);
        format_value(field, value);
        if (field->standard != NULL)
            format_default(job, field, standard);
        document_append_row(&fields, DOCUMENT_MARKDOWN, &(struct document_row){name, value, standard, field->help});
    }
    cJSON_Delete(job);
    document_check("reference/jobs.md", "fields", &fields);
    document_check("reference/jobs.md", "answers", &answers);
}

/* A job without the field must get the default of the table. */
static void test_defaults(void **state)
{
    cJSON *job = minimal_job(*state);
    char value[VALUE_SIZE / 2];
    for (const struct job_field *field = job_fields; field < job_fields + job_field_count; field++)
        if (field->standard != NULL && strchr(field->standard, '.') == NULL && format_stored(job, field, value))
            assert_string_equal(value, field->standard);
    cJSON_Delete(job);
}

static void fail_on_problem(void *arg, const char *message)
{
    (void)arg;
    fail_msg("%s", message);
}

static void test_built_in_settings(void **state)
{
    const struct config_override directory = {"cluster.data_dir", "/", "test"};
    const struct config_sources sources = {.overrides = &directory, .override_count = 1};
    struct config *config = NULL;
    struct error err;
    (void)state;
    assert_int_equal(config_load(&sources, fail_on_problem, NULL, &config, &err), STATUS_OK);

    auto_json cJSON *of_node = job_default_document(&config->scheduler);
    auto_json cJSON *built_in = job_default_document(&built_in_settings);
    config_free(config);
    assert_true(cJSON_Compare(of_node, built_in, true));
}

/* --- the tables of the web page --- */

static void append_names(struct buffer *out, const char *constant, bool (*is_chosen)(const struct job_field *field))
{
    const char *comma = "";
    buffer_appendf(out, "export const %s = [", constant);
    for (const struct job_field *field = job_fields; field < job_fields + job_field_count; field++)
        if (is_chosen(field)) {
            buffer_appendf(out, "%s\"%s\"", comma, field->name);
            comma = ", ";
        }
    buffer_append_string(out, "];\n");
}

static bool is_read_only(const struct job_field *field)
{
    return field->value == JOB_VALUE_ANSWER;
}

static bool is_list(const struct job_field *field)
{
    return field->value == JOB_VALUE_NAMES;
}

static void append_form(struct buffer *out, const struct notifier_form *form)
{
    struct json_writer w = json_writer_on(out);
    buffer_append_string(out, "  ");
    json_object_begin(&w);
    json_member_string(&w, "name", form->name);
    json_member_string(&w, "label", form->label);
    json_member_string(&w, "url", form->url != NULL ? form->url : "");
    json_member_string(&w, "member", form->member);
    json_member_string(&w, "addressLabel", form->address_label);
    json_object_end(&w);
    buffer_append_string(out, ",\n");
}

static void append_event(struct buffer *out, const struct event_type *type)
{
    struct json_writer w = json_writer_on(out);
    buffer_append_string(out, "  ");
    json_object_begin(&w);
    json_member_string(&w, "name", type->name);
    json_member_string(&w, "label", type->label);
    json_member_string(&w, "noun", type->noun);
    json_member_bool(&w, "isDefault", type->choice == SENT_BY_DEFAULT);
    json_member_bool(&w, "isResolved", type->role == CLOSES_ALERT || type->closed_by != EVENT_NONE);
    json_object_end(&w);
    buffer_append_string(out, ",\n");
}

static void append_events(struct buffer *out)
{
    buffer_append_string(out, "export const EVENTS = [\n");
    for (uint32_t position = 1; position < EVENT_COUNT; position++)
        for (enum job_event kind = EVENT_NONE; kind < EVENT_COUNT; kind++)
            if (job_event_type(kind)->position == position)
                append_event(out, job_event_type(kind));
    buffer_append_string(out, "];\n");
}

static void test_web_tables(void **state)
{
    struct buffer out;
    (void)state;
    buffer_init(&out, SECTION_SIZE_MAX);
    append_names(&out, "READ_ONLY", is_read_only);
    append_names(&out, "NAME_LISTS", is_list);
    buffer_append_string(&out, "export const FORMS = [\n");
    for (size_t i = 0; i < notifier_form_count; i++)
        append_form(&out, &notifier_forms[i]);
    buffer_append_string(&out, "];\n");
    append_events(&out);
    document_check("../core/node/web/page/fields.js", "tables", &out);
}

/* The http executor has a writer for each form of the table. */
static void test_forms_are_accepted(void **state)
{
    const struct support *support = *state;
    for (const struct notifier_form *form = notifier_forms; form < notifier_forms + notifier_form_count; form++) {
        struct job_document job;
        struct field_errors errors;
        enum status code;
        cJSON *input = cJSON_Parse("{\"name\":\"n\",\"schedule\":\"@daily\",\"executor\":\"http\"}");
        assert_non_null(cJSON_AddStringToObject(input, "form", form->name));
        assert_non_null(cJSON_AddStringToObject(input, form->member, "https://example.com/a"));
        assert_true(form->url == NULL || cJSON_AddStringToObject(input, "url", form->url) != NULL);
        assert_true(job_document_parse(input, NULL, &support->defaults, &job, &code, &errors));
        job_document_deinit(&job);
        cJSON_Delete(input);
    }
}

/* --- options of plugins --- */

static const char *text_of(const cJSON *option, const char *key)
{
    const cJSON *value = cJSON_GetObjectItemCaseSensitive(option, key);
    return cJSON_IsString(value) ? value->valuestring : "";
}

static bool is_set(const cJSON *option, const char *key)
{
    return cJSON_IsTrue(cJSON_GetObjectItemCaseSensitive(option, key));
}

/* Writes "a|b" as choices and "1..64" as a range; for a text or list only the upper limit. */
static void append_limits(struct buffer *out, const cJSON *option)
{
    const char *limits = text_of(option, "limits"), *dots = strstr(limits, "..");
    bool is_counted = is_set(option, "list") || is_set(option, "map"),
         is_text = strcmp(text_of(option, "type"), "string") == 0;
    if (dots == NULL)
        return;
    if (is_counted || is_text)
        buffer_appendf(out, ", at most %s%s", dots + 2, is_counted ? "" : " bytes");
    else
        buffer_appendf(out, ", %.*s to %s", (int)(dots - limits), limits, dots + 2);
}

static void append_type(struct buffer *out, const cJSON *option)
{
    static const struct {
        const char *type, *one, *many;
    } names[] = {{"string", "text", "texts"},
                 {"int", "number", "numbers"},
                 {"number", "decimal", "decimals"},
                 {"bool", "true or false", "truth values"},
                 {"duration", "duration", "durations"},
                 {"size", "size", "sizes"},
                 {"json", "any", "values"}};
    const char *type = text_of(option, "type"), *kind = is_set(option, "list") ? "list of " : "map of ";
    bool is_many = is_set(option, "list") || is_set(option, "map");
    for (const char *at = text_of(option, "limits"); strcmp(type, "enum") == 0; at += strcspn(at, "|") + 1) {
        size_t size = strcspn(at, "|");
        buffer_appendf(out, "`%.*s`%s", (int)size, at, at[size] == '|' ? ", " : "");
        if (at[size] == '\0')
            return;
    }
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (strcmp(type, names[i].type) == 0)
            buffer_appendf(out, "%s%s", is_many ? kind : "", is_many ? names[i].many : names[i].one);
    append_limits(out, option);
    if (is_set(option, "required"))
        buffer_append_string(out, ", required");
}

static void append_option(struct buffer *out, enum document_format format, const char *prefix, const cJSON *option)
{
    const cJSON *standard = cJSON_GetObjectItemCaseSensitive(option, "default");
    char name[VALUE_SIZE], text[VALUE_SIZE] = "";
    struct buffer type;
    buffer_init(&type, VALUE_SIZE);
    append_type(&type, option);
    (void)snprintf(name, sizeof name, "%s%s", prefix, text_of(option, "name"));
    if (cJSON_IsString(standard))
        (void)snprintf(text, sizeof text, "`%s`", standard->valuestring);
    else if (cJSON_IsBool(standard))
        (void)snprintf(text, sizeof text, "`%s`", cJSON_IsTrue(standard) ? "true" : "false");
    else if (cJSON_IsNumber(standard))
        (void)snprintf(text, sizeof text, "`%g`", standard->valuedouble);
    document_append_row(out, format, &(struct document_row){name, type.data, text, text_of(option, "help")});
    buffer_deinit(&type);
}

/* Writes the options of one component, for jobs or for the configuration of a node. */
static void append_options(struct buffer *out, enum document_format format, const struct plugin_component *component,
                           enum plugin_scope scope)
{
    struct buffer json;
    struct error err;
    cJSON *schema = NULL;
    const cJSON *option;
    char prefix[VALUE_SIZE] = "";
    buffer_init(&json, SECTION_SIZE_MAX);
    struct json_writer writer = json_writer_on(&json);
    plugin_schema_describe(component->schema, scope, &writer);
    assert_int_equal(json_parse(json.data, json.size, &schema, &err), STATUS_OK);
    if (scope == PLUGIN_SCOPE_NODE)
        (void)snprintf(prefix, sizeof prefix, "%s.%s.",
                       component->kind == CHRONOS_KIND_EXECUTOR ? "executors" : "storage", component->id);
    cJSON_ArrayForEach(option, cJSON_GetObjectItemCaseSensitive(schema, "options"))
        append_option(out, format, prefix, option);
    cJSON_Delete(schema);
    buffer_deinit(&json);
}

static void test_executor_options(void **state)
{
    static const struct {
        const char *name, *page;
    } executors[] = {
        {"shell", "reference/jobs.md"}, {"http", "reference/jobs.md"}, {"smtp", "reference/alert-details.md"}};
    const struct support *support = *state;
    struct error err;
    if (plugin_load(support->registry, PLUGIN_DIRECTORY, "executor_smtp.so", NULL, &err) != STATUS_OK)
        fail_msg("%s", err.message);
    for (size_t i = 0; i < sizeof executors / sizeof *executors; i++) {
        struct buffer options;
        buffer_init(&options, SECTION_SIZE_MAX);
        document_append_head(&options, DOCUMENT_MARKDOWN, "option");
        append_options(&options, DOCUMENT_MARKDOWN,
                       plugin_find(support->registry, CHRONOS_KIND_EXECUTOR, executors[i].name), PLUGIN_SCOPE_JOB);
        document_check(executors[i].page, executors[i].name, &options);
    }
}

static void test_node_options(void **state)
{
    static const char *const pages[] = {"reference/configuration.md", "man/chronos.yaml.5"};
    static const char *const backends[] = {"storage_lmdb.so", "storage_sqlite.so"};
    const struct support *support = *state;
    struct error err;
    for (size_t i = 0; i < sizeof backends / sizeof *backends; i++)
        if (plugin_load(support->registry, PLUGIN_DIRECTORY, backends[i], NULL, &err) != STATUS_OK)
            fail_msg("%s", err.message);
    for (enum document_format format = DOCUMENT_MARKDOWN; format <= DOCUMENT_MAN; format++) {
        struct buffer options;
        buffer_init(&options, SECTION_SIZE_MAX);
        document_append_head(&options, format, "key");
        for (size_t i = 0; i < plugin_component_count(support->registry); i++)
            append_options(&options, format, plugin_component_at(support->registry, i), PLUGIN_SCOPE_NODE);
        document_check(pages[format], "plugins", &options);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_job_fields),         cmocka_unit_test(test_defaults),
        cmocka_unit_test(test_built_in_settings),  cmocka_unit_test(test_web_tables),
        cmocka_unit_test(test_forms_are_accepted), cmocka_unit_test(test_executor_options),
        cmocka_unit_test(test_node_options)};
    return cmocka_run_group_tests(tests, support_setup, support_teardown);
}
