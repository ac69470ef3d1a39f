#include "lib/secrets/variable.h"

#include <string.h>

#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/options/secret_name.h"

/* Nonce and tag, in base64. */
enum { SEALED_MAX = (PLUGIN_SECRET_MAX + 64) / 3 * 4 };

enum status variable_write(const struct keyring *keyring, const char *name, const char *value, bool is_secret,
                           struct buffer *out, struct error *err)
{
    char key[SECRET_KEY_NAME_SIZE];
    struct buffer sealed;
    buffer_init(&sealed, SEALED_MAX);
    enum status status =
        is_secret ? keyring_seal(keyring, name, (struct bytes){value, strlen(value)}, key, &sealed, err) : STATUS_OK;
    if (status == STATUS_OK) {
        struct json_writer w = json_writer_on(out);
        json_object_begin(&w);
        json_member_string(&w, "name", name);
        json_key(&w, "value");
        if (is_secret)
            json_string_bytes(&w, sealed.data, sealed.size);
        else
            json_string(&w, value);
        json_member_bool(&w, "secret", is_secret);
        if (is_secret)
            json_member_string(&w, "key", key);
        json_object_end(&w);
    }
    buffer_deinit(&sealed);
    return status;
}

void variable_write_unset(const char *name, struct buffer *out)
{
    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    json_member_string(&w, "name", name);
    json_member_string(&w, "value", "");
    json_member_bool(&w, "secret", true);
    json_member_bool(&w, "unset", true);
    json_object_end(&w);
}

bool variable_name_is_secret(const char *name)
{
    return secret_name(name, strlen(name));
}

bool variable_document_is_by_name(const char *name, const cJSON *document)
{
    if (json_has_true(document, "secret"))
        return json_has_true(document, VARIABLE_BY_NAME);
    return !cJSON_IsFalse(json_get(document, VARIABLE_BY_NAME)) && variable_name_is_secret(name);
}

void variable_append_mark(const char *name, const struct variable *variable, struct buffer *document)
{
    const bool is_encrypted_by_name = variable->is_secret && variable->is_by_name;
    const bool is_public = !variable_is_masked(variable) && variable_name_is_secret(name);
    if (document->failed != STATUS_OK || !(is_encrypted_by_name || is_public))
        return;

    document->size--; /* the closing brace */
    buffer_appendf(document, ",\"" VARIABLE_BY_NAME "\":%s}", is_public ? "false" : "true");
}

static enum status read_document(const char *name, struct bytes document, cJSON **ret, struct variable *ret_variable,
                                 struct error *err)
{
    cJSON *json = NULL;
    struct variable variable = {.is_secret = false};
    enum status status = json_parse(document.data, document.size, &json, err);
    const cJSON *key = json_get(json, "key");
    if (status == STATUS_OK && !cJSON_IsString(json_get(json, "value")))
        status = error_set(err, STATUS_CORRUPT, "it has no value");
    variable.is_secret = json_has_true(json, "secret");
    variable.is_by_name = variable_document_is_by_name(name, json);
    variable.is_unset = json_has_true(json, "unset");
    if (status == STATUS_OK && variable.is_secret && !variable.is_unset &&
        (!cJSON_IsString(key) || strlen(key->valuestring) >= sizeof variable.key))
        status = error_set(err, STATUS_CORRUPT, "it names no key");
    if (status != STATUS_OK) {
        cJSON_Delete(json);
        return error_wrap(err, "the variable \"%.128s\"", name);
    }
    if (variable.is_secret && !variable.is_unset)
        memcpy(variable.key, key->valuestring, strlen(key->valuestring) + 1);
    *ret_variable = variable;
    *ret = json;
    return STATUS_OK;
}

enum status variable_look(const char *name, struct bytes document, struct variable *ret, struct error *err)
{
    cJSON *json = NULL;
    enum status status = read_document(name, document, &json, ret, err);
    cJSON_Delete(json);
    return status;
}

enum status variable_read(const struct keyring *keyring, const char *name, struct bytes document, struct variable *ret,
                          struct buffer *value, struct error *err)
{
    cJSON *json = NULL;
    struct variable variable;
    enum status status = read_document(name, document, &json, &variable, err);
    if (status != STATUS_OK)
        return status;
    const char *text = json_get(json, "value")->valuestring;
    if (variable.is_unset)
        status = error_set(err, STATUS_NOT_FOUND, "it has no value yet; set it with chronosctl variable set");
    else if (variable.is_secret)
        status = keyring_open(keyring, variable.key, name, (struct bytes){text, strlen(text)}, value, err);
    else
        buffer_append_string(value, text);
    cJSON_Delete(json);
    if (status == STATUS_OK && value->failed != STATUS_OK)
        status = error_set(err, value->failed, "its value does not fit");
    if (status != STATUS_OK)
        return error_wrap(err, "the variable \"%.128s\"", name);
    *ret = variable;
    return STATUS_OK;
}
