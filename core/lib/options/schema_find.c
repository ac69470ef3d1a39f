/* Lists the secrets that a config contains literally, which plugin_schema_mask hides. */
#include <stdlib.h>
#include <strings.h>

#include "lib/base/limits.h"
#include "lib/options/schema_internal.h"
#include "lib/options/secret_text.h"

struct finding {
    plugin_secret_found found;
    void *arg;
    bool has_references; /* false: the text is resolved */
};

/* A server may quote a token without the scheme of its header. */
static void give(const struct finding *f, const char *text, size_t size)
{
    static const char *const schemes[] = {"basic ", "bearer ", "token "};
    for (size_t i = 0; i < sizeof schemes / sizeof *schemes; i++) {
        size_t scheme = strlen(schemes[i]);
        if ((size == scheme || size >= scheme + RUN_SECRET_MIN) && strncasecmp(text, schemes[i], scheme) == 0) {
            f->found(f->arg, (struct bytes){text + scheme, size - scheme});
            return;
        }
    }
    f->found(f->arg, (struct bytes){text, size});
}

/* Gives the parts between references, whose values are secrets or not by themselves. */
static void give_literals(const struct finding *f, const char *text, size_t size)
{
    const char *end = text + size;
    for (const char *at = text; f->has_references && (at = memmem(at, (size_t)(end - at), "${", 2)) != NULL;) {
        size_t reference = secret_reference_size(at);
        if (reference == 0 || reference > (size_t)(end - at)) {
            at += 2;
            continue;
        }
        give(f, text, (size_t)(at - text));
        text = at += reference;
    }
    give(f, text, (size_t)(end - text));
}

static void find_spans(const struct finding *f, const char *text, enum secret_form form)
{
    struct secret_spans spans;
    secret_spans_find(&spans, text, form);
    for (size_t i = 0; i < spans.count; i++) {
        const char *begin = text + spans.items[i].begin, *end = text + spans.items[i].end;
        const char *colon = form != SECRET_IN_CONTENT && *end == '@' ? memchr(begin, ':', (size_t)(end - begin)) : NULL;
        const bool is_name = form != SECRET_IN_CONTENT && *end == '@' && colon == NULL && secret_url_is_database(text);
        begin = colon != NULL ? colon + 1 : begin; /* the password without the user */
        if (!spans.items[i].is_open && !is_name)
            give_literals(f, begin, (size_t)(end - begin));
    }
}

/* A program may print a part of a secret that is a URL. */
static void find_whole(const struct finding *f, const char *text)
{
    give_literals(f, text, strlen(text));
    if (secret_url_has_scheme(text))
        find_spans(f, text, SECRET_IN_URL);
}

static void find_in_value(const struct finding *f, const cJSON *value, enum mask_rule rule)
{
    const cJSON *element;
    cJSON_ArrayForEach(element, value)
        find_in_value(f, element, mask_rule_of_member(rule, value, element));
    if (!cJSON_IsString(value))
        return;
    if (mask_rule_is_partial(rule))
        find_spans(f, value->valuestring, mask_rule_form(rule));
    else if (mask_hides_whole(value->valuestring, rule) &&
             !secret_value_is_open(value->valuestring, strlen(value->valuestring)))
        find_whole(f, value->valuestring);
}

void plugin_schema_secrets(const struct plugin_schema *schema, const cJSON *config, plugin_secret_found found,
                           void *arg)
{
    const struct finding f = {.found = found, .arg = arg, .has_references = true};
    for (uint32_t i = 0; i < schema->masked_count[PLUGIN_READER_KNOWN]; i++) {
        const struct schema_option *option = schema->masked[PLUGIN_READER_KNOWN][i];
        const cJSON *value = schema_lookup(config, option->name);
        if (value != NULL)
            find_in_value(&f, value, mask_rule_in(option, config));
    }
}

void plugin_secret_parts(const cJSON *config, const char *secret, plugin_secret_found found, void *arg)
{
    const struct finding f = {.found = found, .arg = arg};
    give(&f, secret, strlen(secret));
    if (secret_url_has_scheme(secret))
        find_spans(&f, secret, schema_config_is_chat(config) ? SECRET_IN_CHAT_URL : SECRET_IN_URL);
}
