/* The document of GET /api/v1/openapi.json has every route, query parameter, field of a body and code that the program
 * has, and nothing that docs/reference/api.md does not have. A failure names what core/node/api/openapi/openapi.yaml
 * lacks.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "../world.h"

#include "lib/base/file.h"
#include "node/api/openapi/type.h"
#include "node/api/request/route.h"
#include "node/api/routes.h"
#include "model/read_member.h"

enum { PATH_MAX_SIZE = 256, MISSING_MAX = 16384 };

static cJSON *document;
static char missing[MISSING_MAX]; /* lines, for one message with all of them */

static void add_missing(void *ignored, const char *what)
{
    size_t used = strlen(missing);
    (void)ignored;
    (void)snprintf(missing + used, sizeof missing - used, "\n  %s", what);
}

__attribute__((format(printf, 1, 2))) static void lacks(const char *format, ...)
{
    char text[300];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args);
    va_end(args);
    add_missing(NULL, text);
}

static void expect_nothing_missing(const char *where)
{
    char text[MISSING_MAX];
    (void)snprintf(text, sizeof text, "%s", missing);
    missing[0] = '\0';
    if (text[0] != '\0')
        fail_msg("%s:%s", where, text);
}

/* --- what the handlers know --- */

enum { QUERY_NAMES_MAX = 63 };

static struct caught {
    bool is_on, is_query;                   /* the next call of query_check is caught, and ends the request */
    const char *query[QUERY_NAMES_MAX + 1]; /* a copy: the handler may have the list on its stack */
    const char *const *fields;
} caught;

enum status __wrap_query_check(const struct http_request *request, const char *const *known, struct error *err);
enum status __real_query_check(const struct http_request *request, const char *const *known, struct error *err);
void __wrap_fields_check_known(const struct fields *fields, const char *const *known, const char *const *more);
void __real_fields_check_known(const struct fields *fields, const char *const *known, const char *const *more);
void __wrap_fields_check_names(const struct fields *fields, const struct field_names *names);
void __real_fields_check_names(const struct fields *fields, const struct field_names *names);

enum status __wrap_query_check(const struct http_request *request, const char *const *known, struct error *err)
{
    if (!caught.is_on || !caught.is_query)
        return __real_query_check(request, known, err);
    for (size_t i = 0; known != NULL && known[i] != NULL; i++) {
        assert_true(i < QUERY_NAMES_MAX);
        caught.query[i] = known[i];
    }
    return error_set(err, STATUS_MALFORMED, "caught");
}

static void catch_fields(const struct fields *fields, const char *const *known)
{
    if (caught.is_on && !caught.is_query && fields->prefix[0] == '\0' && caught.fields == NULL)
        caught.fields = known;
}

void __wrap_fields_check_known(const struct fields *fields, const char *const *known, const char *const *more)
{
    catch_fields(fields, known);
    __real_fields_check_known(fields, known, more);
}

void __wrap_fields_check_names(const struct fields *fields, const struct field_names *names)
{
    catch_fields(fields, names->known);
    __real_fields_check_names(fields, names);
}

/* --- the document --- */

static int setup(void **state)
{
    struct buffer text;
    struct error err;
    if (world_setup(state) != 0)
        return -1;
    const struct openapi_node node = {api_routes()->items, api_routes()->count, world.support->registry};
    buffer_init(&text, 4 << 20);
    assert_int_equal(openapi_write(&node, add_missing, NULL, &text, &err), STATUS_OK);
    expect_nothing_missing("core/node/api/openapi/openapi.yaml");
    if (json_parse(text.data, text.size, &document, &err) != STATUS_OK)
        fail_msg("%s", err.message);
    buffer_deinit(&text);
    (void)make_job("report");
    return 0;
}

static int teardown(void **state)
{
    cJSON_Delete(document);
    return world_teardown(state);
}

/* Follows "#/a/b". */
static const cJSON *resolve(const cJSON *value)
{
    const cJSON *reference = cJSON_GetObjectItemCaseSensitive(value, "$ref");
    char text[PATH_MAX_SIZE], *rest = text, *part;
    if (reference == NULL)
        return value;
    (void)snprintf(text, sizeof text, "%s", reference->valuestring + 2);
    value = document;
    while ((part = strsep(&rest, "/")) != NULL)
        value = cJSON_GetObjectItemCaseSensitive(value, part);
    if (value == NULL)
        fail_msg("%s leads to nothing", reference->valuestring);
    return value;
}

/* Writes the path as the document has it, and one of a request. */
static void paths_of(const char *pattern, char written[PATH_MAX_SIZE], char path[PATH_MAX_SIZE])
{
    size_t used = 0, at = 0;
    const char *name;
    for (; (name = strstr(pattern, "/:")) != NULL; pattern = name + strcspn(name, "/")) {
        const int front = (int)(name - pattern);
        name += 2;
        const char *value = strncmp(name, "job", 3) == 0         ? "report"
                            : strncmp(name, "execution", 9) == 0 ? "exec_01m83ng0j3c155rprp6sy45kcd"
                                                                 : "1";
        used += (size_t)snprintf(written + used, PATH_MAX_SIZE - used, "%.*s/{%.*s}", front, pattern,
                                 (int)strcspn(name, "/"), name);
        at += (size_t)snprintf(path + at, PATH_MAX_SIZE - at, "%.*s/%s", front, pattern, value);
    }
    (void)snprintf(written + used, PATH_MAX_SIZE - used, "%s", pattern);
    (void)snprintf(path + at, PATH_MAX_SIZE - at, "%s", pattern);
}

static const cJSON *operation_of(const struct route *route, char path[PATH_MAX_SIZE])
{
    char written[PATH_MAX_SIZE] = "", method[16] = "";
    const char *name = http_method_name(route->method);
    paths_of(route->pattern, written, path);
    for (size_t i = 0; name[i] != '\0'; i++)
        method[i] = (char)(name[i] | 0x20);
    const cJSON *paths = cJSON_GetObjectItemCaseSensitive(document, "paths");
    return cJSON_GetObjectItemCaseSensitive(cJSON_GetObjectItemCaseSensitive(paths, written), method);
}

static const char *string_of(const cJSON *object, const char *key)
{
    const char *text = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(object, key));
    return text != NULL ? text : "";
}

static void every_route_is_there(void **state)
{
    char path[PATH_MAX_SIZE];
    (void)state;
    for (size_t i = 0; i < api_routes()->count; i++) {
        const cJSON *operation = operation_of(&api_routes()->items[i], path);
        if (operation == NULL || string_of(operation, "operationId")[0] == '\0' ||
            string_of(operation, "summary")[0] == '\0')
            lacks("%s %s", http_method_name(api_routes()->items[i].method), api_routes()->items[i].pattern);
    }
    expect_nothing_missing("core/node/api/openapi/openapi.yaml lacks a route, its id or its summary");
}

static void ids_are_unique(void **state)
{
    const cJSON *path, *operation, *other_path, *other;
    (void)state;
    cJSON_ArrayForEach(path, cJSON_GetObjectItemCaseSensitive(document, "paths"))
        cJSON_ArrayForEach(operation, path)
            cJSON_ArrayForEach(other_path, cJSON_GetObjectItemCaseSensitive(document, "paths"))
                cJSON_ArrayForEach(other, other_path)
                    if (other != operation &&
                        strcmp(string_of(other, "operationId"), string_of(operation, "operationId")) == 0)
                        fail_msg("core/node/api/openapi/openapi.yaml has two routes with the id %s",
                                 string_of(other, "operationId"));
}

/* --- query parameters --- */

/* "tag." of the program is "tag" in the document. */
static bool is_same_parameter(const char *known, const char *name)
{
    size_t size = strlen(known);
    return known[size - 1] == '.' ? strncmp(known, name, size - 1) == 0 : strcmp(known, name) == 0;
}

static bool has_query(const cJSON *operation, const char *known)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, cJSON_GetObjectItemCaseSensitive(operation, "parameters")) {
        const cJSON *parameter = resolve(item);
        if (strcmp(string_of(parameter, "in"), "query") == 0 && is_same_parameter(known, string_of(parameter, "name")))
            return true;
    }
    return false;
}

static bool is_known(const char *name, const char *const *known)
{
    for (; known != NULL && *known != NULL; known++)
        if (is_same_parameter(*known, name))
            return true;
    return strcmp(name, "consistent") == 0;
}

static bool is_route(const struct route *route, enum http_method method, const char *beginning)
{
    return route->method == method && strncmp(route->pattern, beginning, strlen(beginning)) == 0;
}

/* These ignore unknown parameters, and would do their work. */
static bool is_without_query(const struct route *route)
{
    return (route->flags & (ROUTE_PUBLIC | ROUTE_SECRET_PATH)) != 0 || (route->flags & ROUTE_METRICS) != 0 ||
           strstr(route->pattern, "/session/") != NULL || strstr(route->pattern, "/cancel") != NULL;
}

static void query_parameters_are_those_of_the_handlers(void **state)
{
    char path[PATH_MAX_SIZE];
    const cJSON *item;
    (void)state;
    for (size_t i = 0; i < api_routes()->count; i++) {
        const struct route *route = &api_routes()->items[i];
        const cJSON *operation = operation_of(route, path);
        if (is_without_query(route))
            continue;
        caught = (struct caught){.is_on = true, .is_query = true};
        ask(route->method, path, NULL, NULL);
        caught.is_on = false;
        for (const char *const *known = caught.query; *known != NULL; known++)
            if (!has_query(operation, *known))
                lacks("%s %s: the document lacks the query parameter %s", http_method_name(route->method), path,
                      *known);
        cJSON_ArrayForEach(item, cJSON_GetObjectItemCaseSensitive(operation, "parameters")) {
            const cJSON *parameter = resolve(item);
            if (strcmp(string_of(parameter, "in"), "query") == 0 &&
                !is_known(string_of(parameter, "name"), caught.query))
                lacks("%s %s: the program has no query parameter %s", http_method_name(route->method), path,
                      string_of(parameter, "name"));
        }
    }
    expect_nothing_missing("core/node/api/openapi/openapi.yaml");
}

/* --- fields of requests --- */

static const cJSON *body_of(const cJSON *operation)
{
    const cJSON *content =
        cJSON_GetObjectItemCaseSensitive(cJSON_GetObjectItemCaseSensitive(operation, "requestBody"), "content");
    const cJSON *json = cJSON_GetObjectItemCaseSensitive(content, "application/json");
    return resolve(cJSON_GetObjectItemCaseSensitive(json, "schema"));
}

static bool has_field(const cJSON *schema, const char *name)
{
    const cJSON *choice;
    cJSON_ArrayForEach(choice, cJSON_GetObjectItemCaseSensitive(schema, "anyOf"))
        if (has_field(resolve(choice), name))
            return true;
    return cJSON_GetObjectItemCaseSensitive(cJSON_GetObjectItemCaseSensitive(schema, "properties"), name) != NULL;
}

/* Without notifiers, which are read as jobs, whose fields they do not have, and removals of nodes, whose body may
 * repeat the path. */
static void fields_of_requests_are_there(void **state)
{
    char path[PATH_MAX_SIZE];
    (void)state;
    for (size_t i = 0; i < api_routes()->count; i++) {
        const struct route *route = &api_routes()->items[i];
        const cJSON *operation = operation_of(route, path);
        if (route->method == METHOD_GET || is_without_query(route) ||
            is_route(route, METHOD_PUT, "/api/v1/notifiers/:notifier") ||
            is_route(route, METHOD_DELETE, "/api/v1/cluster/nodes/:node") ||
            is_route(route, METHOD_POST, "/api/v1/cluster/snapshot") || is_route(route, METHOD_POST, "/api/v1/plans") ||
            is_route(route, METHOD_POST, "/api/v1/jobs:import")) /* these have the bodies of other routes */
            continue;
        caught = (struct caught){.is_on = true};
        ask(route->method, path, NULL, "{\"zzz\":1}");
        caught.is_on = false;
        for (const char *const *known = caught.fields; known != NULL && *known != NULL; known++)
            if (!has_field(body_of(operation), *known))
                lacks("%s %s: the document lacks the field %s", http_method_name(route->method), path, *known);
    }
    expect_nothing_missing("core/node/api/openapi/openapi.yaml");
}

static void options_of_executors_are_types(void **state)
{
    static const char expected[] =
        "{\"type\":\"integer\",\"minimum\":3,\"maximum\":1073741816,\"description\":\"Limit of open files for each program. "
        "Default: as for the daemon.\"}";
    const cJSON *type =
        cJSON_GetObjectItemCaseSensitive(cJSON_GetObjectItemCaseSensitive(document, "components"), "schemas");
    struct buffer text;
    (void)state;
    type = cJSON_GetObjectItemCaseSensitive(type, "ShellConfig");
    type = cJSON_GetObjectItemCaseSensitive(cJSON_GetObjectItemCaseSensitive(type, "properties"), "limits");
    type = cJSON_GetObjectItemCaseSensitive(cJSON_GetObjectItemCaseSensitive(type, "properties"), "open_files");
    assert_non_null(type);
    buffer_init(&text, 4096);
    json_print(&text, type);
    assert_string_equal(text.data, expected);
    buffer_deinit(&text);
}

/* --- codes --- */

static void every_status_has_an_answer(void **state)
{
    const cJSON *responses =
        cJSON_GetObjectItemCaseSensitive(cJSON_GetObjectItemCaseSensitive(document, "components"), "responses");
    char mark[64];
    (void)state;
    for (int i = STATUS_OK + 1; i < STATUS_COUNT; i++) {
        const cJSON *response;
        bool found = !openapi_status_is_sent((enum status)i);
        (void)snprintf(mark, sizeof mark, "`%s`", status_name((enum status)i));
        cJSON_ArrayForEach(response, responses)
            found = found || strstr(string_of(response, "description"), mark) != NULL;
        if (!found)
            lacks("%s, status %d: core/node/api/openapi/status.c has no such status", mark,
                  status_http((enum status)i));
    }
    expect_nothing_missing("codes without an answer in the document");
}

/* --- docs/reference/api.md --- */

static void read_page(const char *name, struct buffer *out)
{
    struct error err;
    char path[512];
    (void)snprintf(path, sizeof path, "%s/%s", DOCUMENTATION, name);
    if (file_read(path, out, &err) != STATUS_OK)
        fail_msg("%s", err.message);
}

static bool is_name_char(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
}

/* `name`, `group.name`, `?name=value` or "name" */
static bool names(const char *page, const char *name)
{
    size_t size = strlen(name);
    for (const char *at = strstr(page, name); at != NULL; at = strstr(at + 1, name))
        if (strchr("`\"?.", at[-1]) != NULL && !is_name_char(at[size]) && at[size] != '-')
            return true;
    return false;
}

/* Of a list; docs/reference/api.md explains them together. */
static bool is_page(const char *schema)
{
    size_t size = strlen(schema);
    return size > 4 && strcmp(schema + size - 4, "Page") == 0;
}

/* People find each field in the docs. */
static void the_pages_have_each_name(void **state)
{
    static const char *const pages[] = {"reference/api.md", "reference/jobs.md", "guides/notifications.md",
                                        "reference/alert-details.md"};
    const cJSON *schemas =
        cJSON_GetObjectItemCaseSensitive(cJSON_GetObjectItemCaseSensitive(document, "components"), "schemas");
    const cJSON *schema, *property;
    struct buffer text;
    (void)state;
    buffer_init(&text, 4 << 20);
    for (size_t i = 0; i < sizeof pages / sizeof *pages; i++)
        read_page(pages[i], &text);
    cJSON_ArrayForEach(schema, schemas)
        cJSON_ArrayForEach(property, cJSON_GetObjectItemCaseSensitive(schema, "properties"))
            if (!is_page(schema->string) && !names(text.data, property->string))
                lacks("%s of %s", property->string, schema->string);
    buffer_deinit(&text);
    expect_nothing_missing("docs/reference/api.md lacks fields");
}

static bool has_property(const cJSON *schemas, const char *name)
{
    const cJSON *schema;
    cJSON_ArrayForEach(schema, schemas)
        if (cJSON_GetObjectItemCaseSensitive(cJSON_GetObjectItemCaseSensitive(schema, "properties"), name) != NULL)
            return true;
    return false;
}

/* Each key of the examples is a field. */
static void the_document_has_the_names_of_the_examples(void **state)
{
    static const char begin[] = "```json\n", end[] = "\n```";
    const cJSON *schemas =
        cJSON_GetObjectItemCaseSensitive(cJSON_GetObjectItemCaseSensitive(document, "components"), "schemas");
    struct buffer page;
    uint32_t count = 0;
    (void)state;
    buffer_init(&page, 1 << 20);
    read_page("reference/api.md", &page);
    read_page("reference/codes.md", &page);
    for (char *block = strstr(page.data, begin); block != NULL; block = strstr(block, begin)) {
        char *after = strstr(block + sizeof begin, end), *at = block;
        *after = '\0';
        while ((at = strstr(at, "\": ")) != NULL) {
            char *name = at;
            while (name[-1] != '"')
                name--;
            *at = '\0';
            if (!has_property(schemas, name))
                lacks("%s", name);
            count++;
            at++;
        }
        block = after + 1;
    }
    assert_true(count > 100);
    buffer_deinit(&page);
    expect_nothing_missing("core/node/api/openapi/openapi.yaml lacks fields of examples in the manual");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(every_route_is_there),
                                       cmocka_unit_test(ids_are_unique),
                                       cmocka_unit_test(query_parameters_are_those_of_the_handlers),
                                       cmocka_unit_test(fields_of_requests_are_there),
                                       cmocka_unit_test(options_of_executors_are_types),
                                       cmocka_unit_test(every_status_has_an_answer),
                                       cmocka_unit_test(the_pages_have_each_name),
                                       cmocka_unit_test(the_document_has_the_names_of_the_examples)};
    return cmocka_run_group_tests(tests, setup, teardown);
}
