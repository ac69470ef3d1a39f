/* Tags, sets and entries of calendars as people type them. The node reads them from requests. */
#include <stdlib.h>
#include <string.h>

#include "check.h"
#include "lib/base/cleanup.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "model/typed/lines.h"

static void check_kind(enum lines_kind kind, const cJSON *list)
{
    auto_json cJSON *document = cJSON_CreateObject();
    const struct typed_lines lines = {.kind = kind, .list = list, .now_ms = INT64_C(1800000000000)};
    struct error err;
    if (typed_lines_read(&lines, document, &err) != STATUS_OK) {
        CHECK(strncmp(err.field, "/lines", strlen("/lines")) == 0);
        return;
    }

    /* A browser would drop a repeated key in silence. */
    const cJSON *tags = json_get(document, "tags");
    const cJSON *tag = NULL;
    cJSON_ArrayForEach(tag, tags)
        CHECK(json_get(tags, tag->string) == tag && cJSON_IsString(tag));

    const cJSON *set = NULL;
    cJSON_ArrayForEach(set, json_get(document, "each"))
        CHECK(cJSON_IsObject(set));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0 || !utf8_valid((const char *)data, size, NULL))
        return 0;

    auto_free char *text = strndup((const char *)data, size);
    auto_json cJSON *list = cJSON_CreateArray();
    for (char *rest = text, *line; (line = strsep(&rest, "\n")) != NULL;)
        CHECK(cJSON_AddItemToArray(list, cJSON_CreateString(line)));

    for (int kind = 0; kind < LINES_KIND_COUNT; kind++)
        check_kind((enum lines_kind)kind, list);
    return 0;
}
