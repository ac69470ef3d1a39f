#include "node/job/param_match.h"

#include <string.h>
#include <strings.h>

#include "lib/base/cleanup.h"
#include "lib/base/json.h"
#include "lib/base/text/json_slice.h"

/* Compares a text as it is, and any other value as JSON. */
static bool has_value(const cJSON *param, const char *wanted)
{
    if (cJSON_IsString(param))
        return strcmp(param->valuestring, wanted) == 0;

    auto_buffer struct buffer text = {.limit = PARAM_QUERY_TEXT_SIZE};
    json_print(&text, param);
    return text.failed == STATUS_OK && strcmp(text.data, wanted) == 0;
}

/* Case does not count in a name, as everywhere in parameters. */
static bool is_match(const cJSON *param, const char *wanted)
{
    const size_t size = strlen(param->string);
    const bool is_named = strncasecmp(wanted, param->string, size) == 0 && wanted[size] == '=';
    if (is_named && has_value(param, wanted + size + 1))
        return true;
    return has_value(param, wanted);
}

static bool has_match(const cJSON *params, const char *wanted)
{
    const cJSON *param;
    cJSON_ArrayForEach(param, params) {
        if (is_match(param, wanted))
            return true;
    }
    return false;
}

enum status param_query_match(const struct param_query *query, struct bytes run, bool *ret, struct error *err)
{
    *ret = true;
    if (query->count == 0)
        return STATUS_OK;

    const struct bytes text = json_member_text(run, "params");
    auto_json cJSON *params = NULL;
    if (text.size > 0)
        TRY(json_parse(text.data, text.size, &params, err));

    for (uint32_t i = 0; i < query->count && *ret; i++)
        *ret = has_match(params, query->texts[i]);
    return STATUS_OK;
}
