/* Any data as the name and the groups that an authenticating proxy sends. No group is empty, or has a separator. */
#include <string.h>

#include "check.h"
#include "lib/auth/proxy_account.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct bytes text = {data, size};
    if (memchr(data, '\0', size) != NULL)
        return 0; /* the HTTP server refuses such a header */

    const struct bytes name = proxy_name_check(text) == NULL ? text : (struct bytes){"ana", 3};
    auto_json cJSON *account = proxy_account_new(name, text, size % 2 == 0 ? ";" : "; ");
    CHECK(strlen(json_get_text(account, "subject")) == name.size);

    const cJSON *group;
    cJSON_ArrayForEach(group, json_get(account, "groups")) {
        const struct bytes one = {group->valuestring, strlen(group->valuestring)};
        CHECK(one.size > 0 && proxy_group_size(one, "; ") == one.size);
    }
    return 0;
}
