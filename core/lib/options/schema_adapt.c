/* Converts values as users write them to the types of the options. */
#include <string.h>
#include <strings.h>

#include "lib/base/scalar.h"
#include "lib/options/schema_internal.h"

/* Accepts "get" for "GET". */
static void take_choice(const struct schema_option *option, cJSON *value)
{
    const char *meant = NULL;
    for (const char *const *choice = option->choices; cJSON_IsString(value) && *choice != NULL; choice++) {
        if (strcmp(value->valuestring, *choice) == 0)
            return;
        if (strcasecmp(value->valuestring, *choice) == 0)
            meant = *choice;
    }
    if (meant != NULL)
        memcpy(value->valuestring, meant, strlen(meant));
}

/* Stored jobs have sizes such as "1000"; as a number it would look like a change. */
static bool is_digits(const cJSON *value)
{
    return cJSON_IsString(value) && value->valuestring[strspn(value->valuestring, "0123456789")] == '\0';
}

static bool adapt_value(const struct schema_option *option, cJSON *value)
{
    switch (option->type) {
    case CHRONOS_OPTION_STRING:
        return scalar_make_text(value);
    case CHRONOS_OPTION_ENUM:
        take_choice(option, value);
        return true;
    case CHRONOS_OPTION_BOOL:
        scalar_make_bool(value);
        return true;
    case CHRONOS_OPTION_INT:
    case CHRONOS_OPTION_NUMBER:
    case CHRONOS_OPTION_SIZE:
        if (option->type != CHRONOS_OPTION_SIZE || !is_digits(value))
            scalar_make_number(value);
        scalar_normalise_number(value);
        return true;
    default:
        return true;
    }
}

bool plugin_schema_adapt(const struct plugin_schema *schema, enum plugin_scope scope, cJSON *config)
{
    for (uint32_t i = 0; i < schema->count; i++) {
        const struct schema_option *option = &schema->options[i];
        cJSON *value = schema_in_scope(option, scope) ? schema_lookup(config, option->name) : NULL, *element;
        if (value == NULL)
            continue;
        if (!schema_is_many(option) && !adapt_value(option, value))
            return false;
        if (schema_is_many(option) && (cJSON_IsArray(value) || cJSON_IsObject(value)))
            cJSON_ArrayForEach(element, value)
                if (!adapt_value(option, element))
                    return false;
    }
    return true;
}
