#include "lib/auth/proxy_account.h"

#include <assert.h>
#include <string.h>

#include "lib/base/cleanup.h"

const char *proxy_name_check(struct bytes name)
{
    static_assert(PROXY_NAME_MAX == 57, "the message names the limit");
    if (name.size == 0)
        return "is missing or empty";
    if (name.size > PROXY_NAME_MAX)
        return "has more than 57 bytes";
    if (!utf8_valid(name.data, name.size, NULL))
        return "is not UTF-8";

    const unsigned char *text = name.data;
    for (size_t i = 0; i < name.size; i++) {
        const bool is_c1_control = text[i] == 0xc2 && text[i + 1] < 0xa0; /* valid UTF-8 does not end with 0xc2 */
        if (text[i] < ' ' || text[i] == 0x7f || is_c1_control)
            return "has a control character";
    }
    return NULL;
}

size_t proxy_group_size(struct bytes list, const char *separator)
{
    const char *text = list.data;
    const size_t separator_size = strlen(separator);
    for (size_t i = 0; i + separator_size <= list.size; i++) {
        if (memcmp(text + i, separator, separator_size) == 0)
            return i;
        if (text[i] == '\\')
            i++;
    }
    return list.size;
}

static bool is_blank(char c)
{
    return c == ' ' || c == '\t';
}

/* False: out of memory. */
static bool add_group(cJSON *groups, const char *text, size_t size)
{
    for (; size > 0 && is_blank(text[0]); size--)
        text++;
    while (size > 0 && is_blank(text[size - 1]))
        size--;
    if (size == 0)
        return true;

    auto_free char *group = strndup(text, size);
    if (group == NULL)
        return false;
    return cJSON_AddItemToArray(groups, cJSON_CreateString(group));
}

static bool add_groups(cJSON *account, struct bytes list, const char *separator)
{
    cJSON *groups = cJSON_AddArrayToObject(account, "groups");
    bool is_added = groups != NULL;
    for (size_t at = 0; is_added && at < list.size;) {
        const char *group = (const char *)list.data + at;
        const size_t size = proxy_group_size((struct bytes){group, list.size - at}, separator);
        is_added = add_group(groups, group, size);
        at += size + strlen(separator);
    }
    return is_added;
}

cJSON *proxy_account_new(struct bytes name, struct bytes groups, const char *separator)
{
    char subject[PROXY_NAME_MAX + 1] = "";
    assert(name.size <= PROXY_NAME_MAX && separator[0] != '\0');
    memcpy(subject, name.data, name.size);

    cJSON *account = cJSON_CreateObject();
    bool is_made = cJSON_AddStringToObject(account, "subject", subject) != NULL;
    if (is_made)
        is_made = add_groups(account, groups, separator);
    if (is_made)
        return account;
    cJSON_Delete(account);
    return NULL;
}
