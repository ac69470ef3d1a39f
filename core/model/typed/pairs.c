#include "model/typed/pairs.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"

enum { QUOTED_MAX = 80 }; /* bytes of a text in a message */

static int quoted_size(const char *text)
{
    return (int)utf8_cut(text, strlen(text), QUOTED_MAX);
}

enum status pair_split(const char *text, char separator, struct pair *ret, struct error *err)
{
    const char *at = strchr(text, separator);
    if (at == NULL || at == text)
        return error_set(err, STATUS_MALFORMED, "\"%.*s\" is not of the form %s", quoted_size(text), text,
                         separator == ':' ? "Name: value" : "key=value");

    const size_t key_size = (size_t)(at - text);
    if (key_size >= sizeof ret->key)
        return error_set(err, STATUS_INVALID, "the key is longer than %zu bytes", sizeof ret->key - 1);

    memcpy(ret->key, text, key_size);
    ret->key[key_size] = '\0';
    ret->value = at + 1;
    if (separator == ':')
        ret->value += strspn(ret->value, " \t");
    return STATUS_OK;
}

enum status pair_add(cJSON *object, const struct pair *pair, struct error *err)
{
    if (json_get(object, pair->key) != NULL)
        return error_set(err, STATUS_INVALID, "\"%.*s\" is given twice", quoted_size(pair->key), pair->key);
    if (cJSON_AddStringToObject(object, pair->key, pair->value) == NULL)
        return error_no_memory(err);
    return STATUS_OK;
}

/* --- sets --- */

bool set_text_is_output(const char *text)
{
    static const char prefix[] = "${output:";
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* Returns the comma that ends the first pair of a set, or the end of the text. */
static const char *find_pair_end(const char *text)
{
    static const char name_chars[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";
    const char *comma = text + strcspn(text, ",");
    while (*comma != '\0') {
        const char *name = comma + 1 + strspn(comma + 1, " ");
        const size_t name_size = strspn(name, name_chars);
        if (name_size > 0 && name[name_size] == '=')
            break;
        comma = name + strcspn(name, ",");
    }
    return comma;
}

static enum status add_pairs(cJSON *set, const char *text, struct error *err)
{
    for (int count = 0; count < JOB_PARAMS_MAX; count++) {
        const char *end = find_pair_end(text);
        auto_free char *pair_text = strndup(text, (size_t)(end - text));
        if (pair_text == NULL)
            return error_no_memory(err);

        struct pair pair = {.value = NULL};
        TRY(pair_split(pair_text, '=', &pair, err));
        TRY(pair_add(set, &pair, err));

        if (*end == '\0')
            return STATUS_OK;
        text = end + 1 + strspn(end + 1, " ");
    }
    return error_set(err, STATUS_INVALID, "a set has at most %d values", JOB_PARAMS_MAX);
}

enum status set_text_read(const char *text, cJSON **ret, struct error *err)
{
    if (text[0] == '{') {
        if (json_parse(text, strlen(text), ret, err) != STATUS_OK)
            return error_wrap(err, "\"%.*s\" is not JSON", quoted_size(text), text);
        return STATUS_OK;
    }

    auto_json cJSON *set = cJSON_CreateObject();
    if (set == NULL)
        return error_no_memory(err);
    TRY(add_pairs(set, text, err));

    *ret = set;
    set = NULL;
    return STATUS_OK;
}
