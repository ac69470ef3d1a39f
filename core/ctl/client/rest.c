#include "ctl/client/rest.h"

#include <string.h>

#include "ctl/terminal/show.h"
#include "lib/base/cleanup.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"

int rest_call(struct invocation *invocation, const char *prefix, const struct request *request, struct response *ret)
{
    struct response response;
    struct error err;
    if (client_call(invocation->client, request, &response, &err) != STATUS_OK)
        return complain_error(prefix, &err);
    const bool is_success = response.status >= 200 && response.status <= 299;
    const bool has_substitute = request->takes_unavailable_output && response_lacks_output(&response);
    if (is_success || has_substitute) {
        *ret = response;
        return EXIT_CODE_OK;
    }
    int code = problem_report(&invocation->arguments, prefix, client_server(invocation->client), &response);
    response_deinit(&response);
    return code;
}

void rest_replace_nul(struct buffer *json)
{
    for (size_t at = 0; at + 1 < json->size; at += 2) { /* skips the escaped character, which may be a backslash */
        char *escape = memchr(json->data + at, '\\', json->size - at);
        if (escape == NULL)
            return;
        at = (size_t)(escape - json->data);
        if (at + 6 <= json->size && memcmp(escape, "\\u0000", 6) == 0)
            memcpy(escape, "\\ufffd", 6);
    }
}

int rest_parse(struct invocation *invocation, const char *prefix, struct response *response, cJSON **ret)
{
    struct error err;
    cJSON *json;
    if (response->status == 204)
        buffer_append_string(&response->body, "{}");
    rest_replace_nul(&response->body);
    if (json_parse(response->body.data, response->body.size, &json, &err) != STATUS_OK) {
        complain(prefix, "%s answered something that is not JSON (%s); is it Chronos?",
                 client_server(invocation->client), err.message);
        return EXIT_CODE_REFUSED;
    }
    if (!cJSON_IsObject(json)) {
        complain(prefix, "%s answered something unexpected; is it Chronos?", client_server(invocation->client));
        cJSON_Delete(json);
        return EXIT_CODE_REFUSED;
    }
    *ret = json;
    return EXIT_CODE_OK;
}

int rest_json(struct invocation *invocation, const char *prefix, const struct request *request, cJSON **ret,
              char ret_etag[128])
{
    struct response response;
    int code = rest_call(invocation, prefix, request, &response);
    if (code != EXIT_CODE_OK)
        return code;
    code = rest_parse(invocation, prefix, &response, ret);
    if (code == EXIT_CODE_OK && ret_etag != NULL)
        memcpy(ret_etag, response.etag, sizeof response.etag);
    response_deinit(&response);
    return code;
}

cJSON *rest_try(struct invocation *invocation, const struct request *request)
{
    struct response response;
    struct error ignored;
    if (client_call(invocation->client, request, &response, &ignored) != STATUS_OK)
        return NULL;

    rest_replace_nul(&response.body);
    cJSON *json = response.status == 200 ? cJSON_ParseWithLength(response.body.data, response.body.size) : NULL;
    response_deinit(&response);
    return json;
}

cJSON *rest_peek(struct invocation *invocation, const char *collection, const char *segment, const char *tail)
{
    auto_buffer struct buffer path = {.data = NULL};
    api_path(&path, collection, segment, tail);
    return rest_try(invocation, &(struct request){.method = "GET", .path = path.data});
}

void api_path(struct buffer *path, const char *collection, const char *segment, const char *tail)
{
    buffer_init(path, PATH_BYTES_MAX);
    buffer_appendf(path, "/api/v1/%s", collection);
    if (segment != NULL)
        path_append(path, segment);
    if (tail != NULL)
        buffer_append_string(path, tail);
}
