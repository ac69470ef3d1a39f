#include "node/api/openapi/type.h"

#include <assert.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/yaml/read.h"
#include "node/api/request/answer.h"
#include "node/api/request/change.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "node/api/request/scan.h"
#include "node/web/web.h"

extern const char openapi_source[]; /* openapi.yaml, compressed */
extern const size_t openapi_source_size, openapi_source_unpacked_size;

enum { PATH_SIZE = 128, KEY_SIZE = PATH_SIZE + 8 };

static const char about[] =
    "Every node answers every request. Errors are `application/problem+json`; their `code` is stable. Roles in `security` "
    "are the least ones that may use the route; each may do what those before it may: viewer, operator, editor, "
    "administrator. `HEAD` works wherever `GET` does. In every path, `runs` may stand for `executions`. "
    "A job's `/run` stands for its `/trigger`, a run's `/logs` for its `/output`, and "
    "`/api/v1/nodes` for `/api/v1/cluster/nodes`.";

static struct bytes bytes_of(const char *text)
{
    return (struct bytes){text, strlen(text)};
}

/* A member of the route's description; "": it has none. */
static const char *text_of(const struct tree *description, const char *key)
{
    const struct tree *member = description != NULL ? tree_member(description, key) : NULL;
    return member != NULL && member->text != NULL ? member->text : "";
}

/* --- parameters --- */

static void write_parameter(struct openapi *o, const char *in, const struct tree *parameter)
{
    struct json_writer *w = &o->w;
    const char *description;
    char name[OPENAPI_NAME_SIZE], mark;
    type_name(parameter->key, name, &mark);
    struct bytes type = type_split(type_text(o, parameter), &description);
    json_object_begin(w);
    json_member_string(w, "name", name);
    json_member_string(w, "in", in);
    if (mark == '!' || strcmp(in, "path") == 0)
        json_member_bool(w, "required", true);
    if (description[0] != '\0')
        json_member_string(w, "description", description);
    json_key(w, "schema");
    char schema[256];
    (void)snprintf(schema, sizeof schema, "%.*s", (int)type.size,
                   (const char *)type.data); /* without the description */
    openapi_schema(o, schema, name);
    if (openapi_has_example(o, type, name)) {
        json_key(w, "example");
        openapi_example(o, type, name);
    }
    json_object_end(w);
}

/* Generators make a type of each shared parameter and capitalize it, so "job" would collide with the type Job. */
static const char *parameter_suffix(const struct openapi *o, struct bytes name)
{
    char type[OPENAPI_NAME_SIZE];
    size_t size = 0;
    const char *text = name.data;
    for (size_t i = 0; i < name.size && size < sizeof type; i++)
        if (text[i] != '_')
            type[size++] = i == 0 || text[i - 1] == '_' ? (char)toupper((unsigned char)text[i]) : text[i];
    return openapi_find(o, "types", (struct bytes){type, size}) != NULL ? "_parameter" : "";
}

static void refer_to_parameter(struct openapi *o, struct bytes name)
{
    static const char *const sections[] = {"parameters.path", "parameters.query", "parameters.header"};
    char target[OPENAPI_NAME_SIZE + 32];
    const struct tree *found = NULL;
    for (size_t i = 0; i < sizeof sections / sizeof *sections && found == NULL; i++)
        found = openapi_find(o, sections[i], name);
    (void)snprintf(target, sizeof target, "#/components/parameters/%.*s%s", (int)name.size, (const char *)name.data,
                   parameter_suffix(o, name));
    if (found == NULL)
        openapi_wrong(o, "there is no parameter %.*s", (int)name.size, (const char *)name.data);
    json_object_begin(&o->w);
    json_member_string(&o->w, "$ref", target);
    json_object_end(&o->w);
}

/* Those of "takes", with blanks between them. */
static void refer_to_all(struct openapi *o, const char *names)
{
    while (*names != '\0') {
        size_t size = strcspn(names, " ");
        refer_to_parameter(o, (struct bytes){names, size});
        names += size + strspn(names + size, " ");
    }
}

static void write_path_parameters(struct openapi *o, const char *pattern)
{
    for (const char *at = strstr(pattern, "/:"); at != NULL; at = strstr(at + 1, "/:"))
        refer_to_parameter(o, (struct bytes){at + 2, strcspn(at + 2, "/")});
}

static void write_parameters(struct openapi *o, const struct route *route, const struct tree *description)
{
    const struct tree *query = description != NULL ? tree_member(description, "query") : NULL;
    const bool is_open = (route->flags & (ROUTE_PUBLIC | ROUTE_SECRET_PATH | ROUTE_SIGN_IN)) != 0;
    json_key(&o->w, "parameters");
    json_array_begin(&o->w);
    write_path_parameters(o, route->pattern);
    refer_to_all(o, text_of(description, "takes"));
    if (change_takes_key(route))
        refer_to_all(o, "Idempotency-Key");
    for (const struct tree *own = query != NULL ? query->first : NULL; own != NULL; own = own->next)
        write_parameter(o, "query", own);
    if (route->method == METHOD_GET && !is_open)
        refer_to_all(o, "consistent X-Chronos-Min-Index");
    json_array_end(&o->w);
}

/* --- bodies and answers --- */

/* The names before " - " are media types if they have a "/", or else one type of JSON. */
static void write_content(struct openapi *o, const char *text)
{
    const char *ignored;
    struct bytes left = type_split(text, &ignored);
    char type[256];
    bool has_media = memchr(left.data, '/', left.size) != NULL;
    json_key(&o->w, "content");
    json_object_begin(&o->w);
    while (left.size > 0) {
        const char *space = has_media ? memchr(left.data, ' ', left.size) : NULL;
        size_t size = space != NULL ? (size_t)(space - (const char *)left.data) : left.size;
        (void)snprintf(type, sizeof type, "%.*s", (int)size, (const char *)left.data); /* the test finds cut ones */
        bool is_media = strchr(type, '/') != NULL;
        json_key(&o->w, is_media ? type : "application/json");
        json_object_begin(&o->w);
        json_key(&o->w, "schema");
        openapi_schema(o, is_media ? "text" : type, "");
        json_object_end(&o->w);
        size += space != NULL;
        left = (struct bytes){(const char *)left.data + size, left.size - size};
    }
    json_object_end(&o->w);
}

static void write_body(struct openapi *o, const struct tree *description)
{
    const char *body = text_of(description, "body"), *optional = text_of(description, "body?");
    if (body[0] == '\0' && optional[0] == '\0')
        return;
    json_key(&o->w, "requestBody");
    json_object_begin(&o->w);
    json_member_bool(&o->w, "required", body[0] != '\0');
    write_content(o, body[0] != '\0' ? body : optional);
    json_object_end(&o->w);
}

static void write_headers(struct openapi *o, const char *names)
{
    char name[OPENAPI_NAME_SIZE], target[OPENAPI_NAME_SIZE + 32];
    if (names[0] == '\0')
        return;
    json_key(&o->w, "headers");
    json_object_begin(&o->w);
    while (*names != '\0') {
        size_t size = strcspn(names, " ");
        (void)snprintf(name, sizeof name, "%.*s", (int)size, names);
        (void)snprintf(target, sizeof target, "#/components/headers/%s", name);
        if (openapi_find(o, "headers", bytes_of(name)) == NULL)
            openapi_wrong(o, "there is no header %s", name);
        json_key(&o->w, name);
        json_object_begin(&o->w);
        json_member_string(&o->w, "$ref", target);
        json_object_end(&o->w);
        names += size + strspn(names + size, " ");
    }
    json_object_end(&o->w);
}

static void write_success(struct openapi *o, const struct tree *answer, const char *sends)
{
    const char *description, *text = answer->text != NULL ? answer->text : "";
    struct bytes type = type_split(text, &description);
    json_key(&o->w, answer->key);
    json_object_begin(&o->w);
    json_member_string(&o->w, "description",
                       description[0] != '\0'            ? description
                       : strcmp(answer->key, "201") == 0 ? "created"
                       : strcmp(answer->key, "202") == 0 ? "accepted"
                       : strcmp(answer->key, "303") == 0 ? "redirect"
                                                         : "done");
    if (strcmp(answer->key, "204") != 0)
        write_headers(o, sends);
    if (type.size > 0)
        write_content(o, text);
    json_object_end(&o->w);
}

static void write_answers(struct openapi *o, const struct route *route, const struct tree *description)
{
    const struct openapi_request request = {route, text_of(description, "takes"), text_of(description, "refuses"),
                                            text_of(description, "503")};
    const struct tree *member = description != NULL ? description->first : NULL;
    const char *sends = text_of(description, "sends");
    char headers[256];
    uint32_t count = 0;
    if (change_takes_key(route)) {
        (void)snprintf(headers, sizeof headers, "%s%sIdempotency-Replayed", sends, sends[0] != '\0' ? " " : "");
        sends = headers;
    }
    json_key(&o->w, "responses");
    json_object_begin(&o->w);
    for (; member != NULL; member = member->next) {
        if (member->key[0] != '2' && member->key[0] != '3')
            continue;
        write_success(o, member, sends);
        count++;
    }
    if (route->method == METHOD_GET && strstr(request.takes, "If-None-Match") != NULL) {
        json_key(&o->w, "304");
        json_object_begin(&o->w);
        json_member_string(&o->w, "description", "the client has this version");
        json_object_end(&o->w);
    }
    openapi_refusals(o, &request);
    json_object_end(&o->w);
    if (count == 0)
        openapi_wrong(o, "%s has no answer such as 200", route->pattern);
}

/* --- operations --- */

static void write_role(struct json_writer *w, const struct route *route)
{
    json_key(w, "security");
    json_array_begin(w);
    if ((route->flags & (ROUTE_PUBLIC | ROUTE_SECRET_PATH | ROUTE_SIGN_IN)) == 0) {
        const char *role = role_name((enum role)(route->flags & ROUTE_ROLE));
        json_object_begin(w);
        json_key(w, "token");
        json_array_begin(w);
        json_string(w, role);
        json_array_end(w);
        json_object_end(w);
    }
    json_array_end(w);
    if ((route->flags & ROUTE_CLUSTER) != 0)
        json_member_string(w, "description", "The token must have access to all jobs.");
}

static void write_audit_actions(struct json_writer *w, const struct route *route)
{
    const struct change_type *type = change_type_of(route);
    if (type == NULL)
        return;
    json_key(w, "x-audit-actions");
    json_array_begin(w);
    if (type->action != NULL)
        json_string(w, type->action);
    if (type->new_action != NULL)
        json_string(w, type->new_action);
    json_array_end(w);
}

/* The first part of the path below /api/v1. Generated clients name their modules by it. */
static void write_tag(struct json_writer *w, const char *pattern)
{
    static const char front[] = "/api/v1/";
    const size_t size = sizeof front - 1;
    const char *at = strncmp(pattern, front, size) == 0 ? pattern + size : "node";
    json_key(w, "tags");
    json_array_begin(w);
    at = strncmp(at, "executions", strlen("executions")) == 0 ? "runs" : at;
    json_string_bytes(w, at, strcspn(at, "/.:"));
    json_array_end(w);
}

/* "/api/v1/jobs/:job" becomes "/api/v1/jobs/{job}"; the colon of "/api/v1/jobs:export" stays. */
static void write_path(const char *pattern, char out[PATH_SIZE])
{
    size_t used = 0;
    const char *name;
    while ((name = strstr(pattern, "/:")) != NULL && used < PATH_SIZE) {
        size_t size = strcspn(name + 2, "/");
        used += (size_t)snprintf(out + used, PATH_SIZE - used, "%.*s/{%.*s}", (int)(name - pattern), pattern, (int)size,
                                 name + 2);
        pattern = name + 2 + size;
    }
    if (used < PATH_SIZE) /* the test finds cut paths */
        (void)snprintf(out + used, PATH_SIZE - used, "%s", pattern);
}

static char lower(char c)
{
    return c >= 'A' && c <= 'Z' ? (char)(c - 'A' + 'a') : c;
}

/* The path that openapi.yaml has: a configuration can change that of the metrics. */
static const char *usual_pattern(const struct route *route)
{
    return (route->flags & ROUTE_METRICS) != 0 ? "/metrics" : route->pattern;
}

/* The key of the route in openapi.yaml: "GET /api/v1/jobs/{job}". */
static void write_key(const struct route *route, char key[KEY_SIZE])
{
    char path[PATH_SIZE] = "";
    write_path(usual_pattern(route), path);
    (void)snprintf(key, KEY_SIZE, "%s %s", http_method_name(route->method), path); /* fits */
}

static void write_operation(struct openapi *o, const struct route *route)
{
    struct json_writer *w = &o->w;
    char key[KEY_SIZE], method[16] = "";
    const char *name = http_method_name(route->method);
    write_key(route, key);
    for (size_t i = 0; name[i] != '\0' && i < sizeof method - 1; i++)
        method[i] = lower(name[i]);
    const struct tree *description = tree_member(tree_member(o->source, "routes"), key);
    if (description == NULL)
        openapi_wrong(o, "routes lacks %s", key);
    json_key(w, method);
    json_object_begin(w);
    if (description != NULL) {
        json_member_string(w, "operationId", text_of(description, "id"));
        json_member_string(w, "summary", text_of(description, "summary"));
    }
    write_tag(w, usual_pattern(route));
    write_role(w, route);
    write_audit_actions(w, route);
    write_parameters(o, route, description);
    write_body(o, description);
    write_answers(o, route, description);
    json_object_end(w);
}

static bool is_first_of_path(const struct route *routes, size_t index)
{
    size_t i = 0;
    while (strcmp(routes[i].pattern, routes[index].pattern) != 0)
        i++;
    return i == index;
}

/* Sorts the routes as openapi.yaml has them. Those that it lacks come last. */
static void sort_routes(const struct openapi *o, struct route *routes, size_t count)
{
    size_t sorted = 0;
    for (const struct tree *entry = tree_member(o->source, "routes")->first; entry != NULL; entry = entry->next)
        for (size_t i = sorted; i < count; i++) {
            char key[KEY_SIZE];
            write_key(&routes[i], key);
            if (strcmp(key, entry->key) != 0)
                continue;
            const struct route found = routes[i];
            routes[i] = routes[sorted];
            routes[sorted++] = found;
            break;
        }
}

static void write_paths(struct openapi *o)
{
    struct route routes[ROUTES_MAX];
    const size_t count = o->node->route_count;
    assert(count <= ROUTES_MAX);
    memcpy(routes, o->node->routes, count * sizeof *routes);
    sort_routes(o, routes, count);
    json_object_begin(&o->w);
    for (size_t i = 0; i < count; i++) {
        char path[PATH_SIZE] = "";
        if (!is_first_of_path(routes, i))
            continue;
        write_path(routes[i].pattern, path);
        json_key(&o->w, path);
        json_object_begin(&o->w);
        for (size_t same = i; same < count; same++)
            if (strcmp(routes[same].pattern, routes[i].pattern) == 0)
                write_operation(o, &routes[same]);
        json_object_end(&o->w);
    }
    json_object_end(&o->w);
}

/* --- the document --- */

static void write_shared_parameters(struct openapi *o)
{
    const struct tree *in = tree_member(o->source, "parameters")->first;
    json_object_begin(&o->w);
    for (; in != NULL; in = in->next)
        for (const struct tree *parameter = in->first; parameter != NULL; parameter = parameter->next) {
            char key[OPENAPI_NAME_SIZE + 32];
            (void)snprintf(key, sizeof key, "%s%s", parameter->key,
                           parameter_suffix(o, (struct bytes){parameter->key, strlen(parameter->key)}));
            json_key(&o->w, key);
            write_parameter(o, in->key, parameter);
        }
    json_object_end(&o->w);
}

static void write_shared_headers(struct openapi *o)
{
    const struct tree *header = tree_member(o->source, "headers")->first;
    json_object_begin(&o->w);
    for (; header != NULL; header = header->next) {
        json_key(&o->w, header->key);
        json_object_begin(&o->w);
        json_key(&o->w, "schema");
        openapi_schema(o, type_text(o, header), header->key);
        json_object_end(&o->w);
    }
    json_object_end(&o->w);
}

static void write_info(struct json_writer *w)
{
    json_object_begin(w);
    json_member_string(w, "title", "Chronos");
    json_member_string(w, "version", CHRONOS_VERSION);
    json_member_string(w, "description", about);
    json_key(w, "license");
    json_object_begin(w);
    json_member_string(w, "name", "Apache-2.0");
    json_member_string(w, "identifier", "Apache-2.0");
    json_object_end(w);
    json_object_end(w);
}

static void write_components(struct openapi *o)
{
    static const char security[] = "{\"token\":{\"type\":\"http\",\"scheme\":\"bearer\"}}";
    struct json_writer *w = &o->w;
    json_object_begin(w);
    json_key(w, "securitySchemes");
    json_raw(w, security, sizeof security - 1);
    json_key(w, "parameters");
    write_shared_parameters(o);
    json_key(w, "headers");
    write_shared_headers(o);
    json_key(w, "responses");
    openapi_responses(o);
    json_key(w, "schemas");
    openapi_types(o);
    json_object_end(w);
}

static void write_document(struct openapi *o)
{
    static const char servers[] = "[{\"url\":\"/\"}]";
    struct json_writer *w = &o->w;
    json_object_begin(w);
    json_member_string(w, "openapi", "3.1.0");
    json_key(w, "info");
    write_info(w);
    json_key(w, "servers");
    json_raw(w, servers, sizeof servers - 1);
    json_key(w, "paths");
    write_paths(o);
    json_key(w, "components");
    write_components(o);
    json_object_end(w);
}

static void on_fault(void *arg, const struct yaml_fault *fault)
{
    openapi_wrong(arg, "line %u: %s: %s", fault->line, fault->key, fault->sentence);
}

enum status openapi_write(const struct openapi_node *node, openapi_report report, void *arg, struct buffer *out,
                          struct error *err)
{
    struct openapi o = {.w = json_writer_on(out), .node = node, .report = report, .arg = arg};
    char *source = web_unpack((struct bytes){openapi_source, openapi_source_size}, openapi_source_unpacked_size);
    if (source == NULL)
        return error_no_memory(err);

    struct tree *documents = yaml_read(source, openapi_source_unpacked_size, YAML_CONFIGURATION, on_fault, &o);
    free(source);
    if (documents == NULL)
        return error_no_memory(err); /* the test finds errors in the text */
    o.source = documents->first;
    write_document(&o);
    tree_free(documents);
    return out->failed == STATUS_OK ? STATUS_OK : error_set(err, out->failed, "out of memory");
}

/* --- the request --- */

static enum status read_document(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    const struct api *api = data;
    (void)view;
    const struct openapi_node node = {api->routes, api->route_count, api->config.registry};
    return openapi_write(&node, NULL, NULL, out, err);
}

static void keep_api(void *data)
{
    (void)data;
}

/* The document is made anew each time, on the thread pool: few clients ask, and it takes some ms. */
static void handle_openapi(void *arg, const struct http_request *request, const struct route_match *match)
{
    static const char *const known[] = {NULL};
    struct api *api = arg;
    struct error err;
    (void)match;
    if (query_check(request, known, &err) == STATUS_OK)
        scan_start(api, request, read_document, api, keep_api);
    else
        answer_error(api, request->token, request->request_id, &err);
}

const struct route openapi_routes[] = {
    {METHOD_GET, "/api/v1/openapi.json", handle_openapi, ROLE_VIEWER | ROUTE_OF_NODE, NULL},
    {.pattern = NULL},
};
