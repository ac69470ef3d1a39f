#include "lib/options/value_places.h"

#include <string.h>
#include <strings.h>

#include <chronos/plugin_json.h>

#include "lib/options/schema_internal.h"

/* --- references --- */

static bool has_reference(const char *text)
{
    return text != NULL && value_reference_is_in((struct bytes){text, strlen(text)});
}

bool value_references_exist(const cJSON *json)
{
    const cJSON *member;
    cJSON_ArrayForEach(member, json)
        if (has_reference(member->string) || value_references_exist(member))
            return true;
    return has_reference(cJSON_GetStringValue(json));
}

/* --- the place of a text --- */

static uint32_t stated_place(const struct schema_option *option)
{
    return option->flags & CHRONOS_OPTION_VALUES_MASK;
}

static bool states_places(const struct plugin_schema *schema)
{
    for (uint32_t i = 0; i < schema->count; i++)
        if (stated_place(&schema->options[i]) != 0)
            return true;
    return false;
}

static uint32_t guess_place(const struct schema_option *option, const char *text)
{
    static const char words[][10] = {"file", "path",   "dir",  "folder", "cwd",     "host",  "server",   "addr",
                                     "port", "socket", "user", "login",  "command", "cmd",   "script",   "program",
                                     "exec", "argv",   "args", "stdin",  "sql",     "query", "statement"};
    if (option->flags & (CHRONOS_OPTION_ADMINISTRATOR | CHRONOS_OPTION_ADMINISTRATOR_IF_NEGATIVE))
        return CHRONOS_OPTION_VALUES_NEVER;
    if (schema_option_is_url(option))
        return CHRONOS_OPTION_VALUES_URL;
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (strstr(option->name, words[i]) != NULL)
            return CHRONOS_OPTION_VALUES_NEVER;
    return secret_url_has_scheme(text) ? CHRONOS_OPTION_VALUES_URL : CHRONOS_OPTION_VALUES_DATA;
}

/* Also an array without a string, such as [${param:a}, 1]. */
static bool is_json(const char *text)
{
    const char *at = text + strspn(text, " \t\r\n");
    size_t size = *at == '[';
    while (size > 0 && *(at += size) != '\0')
        size = *at == '[' || *at == ']' ? 1 : plugin_json_token_size(at);
    return size > 0 || plugin_text_is_json(text);
}

static const char *find_content_type(const struct plugin_schema *schema, const cJSON *config)
{
    for (uint32_t i = 0; i < schema->count; i++) {
        const struct schema_option *option = &schema->options[i];
        const cJSON *headers =
            stated_place(option) == CHRONOS_OPTION_VALUES_HEADER ? schema_lookup(config, option->name) : NULL;
        if (cJSON_IsObject(headers))
            return cJSON_GetStringValue(cJSON_GetObjectItem(headers, "Content-Type")); /* in any letter case */
    }
    return NULL;
}

/* The type must be known without the secrets, and no escape keeps a value within its part of a multipart body. */
static enum value_escape escape_of_body(const char *type, const char *text)
{
    const char *first = text + strspn(text, " \t\r\n");
    if (type == NULL)
        return is_json(text) || (first[0] == '{' && first[1] != '{') ? VALUE_IN_JSON : VALUE_IN_TEXT;
    if (secret_text_has_reference(type) || strcasestr(type, "multipart/") != NULL)
        return VALUE_REFUSED;
    if (strcasestr(type, "x-www-form-urlencoded") != NULL)
        return VALUE_IN_FORM;
    if (strcasestr(type, "json") != NULL)
        return VALUE_IN_JSON;
    if (strcasestr(type, "xml") != NULL || strcasestr(type, "html") != NULL)
        return VALUE_IN_XML;
    return is_json(text) ? VALUE_IN_JSON : VALUE_IN_TEXT;
}

static bool chooses_place(const char *header)
{
    return header != NULL && (strcasecmp(header, "Host") == 0 || strcasecmp(header, "Content-Type") == 0);
}

enum value_escape value_escape_of(const struct plugin_schema *schema, const cJSON *config,
                                  const struct schema_option *option, const cJSON *item)
{
    const char *text = cJSON_GetStringValue(item);
    if (option->type != CHRONOS_OPTION_STRING || text == NULL)
        return VALUE_REFUSED;
    switch (stated_place(option) != 0 || states_places(schema) ? stated_place(option) : guess_place(option, text)) {
    case CHRONOS_OPTION_VALUES_TEXT:
        return VALUE_IN_TEXT;
    case CHRONOS_OPTION_VALUES_DATA:
        return is_json(text) ? VALUE_IN_JSON : VALUE_IN_TEXT;
    case CHRONOS_OPTION_VALUES_BODY:
        return escape_of_body(find_content_type(schema, config), text);
    case CHRONOS_OPTION_VALUES_URL:
        return VALUE_IN_URL;
    case CHRONOS_OPTION_VALUES_HEADER:
        return chooses_place(item->string) ? VALUE_REFUSED : VALUE_IN_HEADER;
    case CHRONOS_OPTION_VALUES_TOPIC:
        return VALUE_IN_TOPIC;
    default:
        return VALUE_REFUSED;
    }
}

bool value_url_has_server(const char *url, const char *end, bool is_resolved)
{
    const bool begins_with_secret = !is_resolved && secret_reference_size(url) > 0;
    const char *at = url + (begins_with_secret ? 0 : strcspn(url, ":/?#"));
    if (!begins_with_secret && (end - at < 4 || memcmp(at, "://", 3) != 0 || *(at += 3) == '/'))
        return false;
    while (at < end && strchr(begins_with_secret ? "/?#&" : "/?#", *at) == NULL) {
        const size_t secret = is_resolved ? 0 : secret_reference_size(at);
        at += secret > 0 ? secret : 1;
    }
    return at < end;
}

/* --- the check --- */

struct check {
    const struct plugin_schema *schema;
    const cJSON *config;
    plugin_problem_report report, warn;
    void *arg;
    struct schema_pointer at;
    size_t count;
};

/* NULL: the item may have values. */
static const char *find_problem(const struct check *c, const struct schema_option *option, const cJSON *item)
{
    const char *text = item->valuestring;
    struct value_reference first;
    switch (value_escape_of(c->schema, c->config, option, item)) {
    case VALUE_REFUSED:
        return stated_place(option) == CHRONOS_OPTION_VALUES_BODY
                   ? "a body with parameters or outputs needs a fixed Content-Type that is not multipart"
                   : "a parameter or output here could change what the job does; in a command use $CHRONOS_PARAM_NAME, "
                     "or env for an output; elsewhere the path, query or body of a request, or a parameter of SQL";
    case VALUE_IN_URL:
        return value_reference_next(&(struct bytes){text, strlen(text)}, &first) &&
                       value_url_has_server(text, first.whole.data, false)
                   ? NULL
                   : "parameters and outputs are possible in path and query; scheme, user, host and port must be fixed";
    default:
        return NULL;
    }
}

static void check_item(struct check *c, const struct schema_option *option, const cJSON *item)
{
    const bool is_in_key = has_reference(item->string);
    if (!is_in_key && !value_references_exist(item))
        return;
    const char *problem = is_in_key ? "a name cannot have a parameter or output" : find_problem(c, option, item);
    if (problem != NULL) {
        c->count++;
        c->report(c->arg, c->at.text, problem);
    } else if (c->warn != NULL && stated_place(option) == 0) {
        c->warn(c->arg, c->at.text,
                "the plugin does not say how to escape values here; only a URL or JSON gets escapes");
    }
}

static void check_option(struct check *c, const struct schema_option *option, const cJSON *value)
{
    const cJSON *item;
    int index = 0;
    c->at = schema_pointer_of(option->name);
    if (!schema_is_many(option)) {
        check_item(c, option, value);
        return;
    }
    cJSON_ArrayForEach(item, value) {
        const size_t size = item->string != NULL ? schema_pointer_push(&c->at, item->string, strlen(item->string))
                                                 : schema_pointer_push_index(&c->at, index++);
        check_item(c, option, item);
        schema_pointer_pop(&c->at, size);
    }
}

size_t plugin_schema_check_places(const struct plugin_schema *schema, const cJSON *config, plugin_problem_report report,
                                  plugin_problem_report warn, void *arg)
{
    struct check c = {.schema = schema, .config = config, .report = report, .warn = warn, .arg = arg};
    for (uint32_t i = 0; i < schema->count; i++) {
        const struct schema_option *option = &schema->options[i];
        const cJSON *value = schema_in_scope(option, PLUGIN_SCOPE_JOB) ? schema_lookup(config, option->name) : NULL;
        if (value != NULL)
            check_option(&c, option, value);
    }
    return c.count;
}
