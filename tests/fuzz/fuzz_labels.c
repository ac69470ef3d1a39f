/* The input is the engine's list of containers. The container with the id "own" is the node's. */
#include "../unit/model/label_laws.h"
#include "check.h"
#include "executor_container/labels/collect.h"
#include "executor_container/labels/container.h"
#include "executor_container/labels/preview.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    auto_free char *body = strndup((const char *)data, size);
    CHECK(body != NULL);
    auto_json cJSON *containers = engine_response_parse(body, strlen(body));
    if (!cJSON_IsArray(containers))
        return 0;

    auto_json cJSON *images = cJSON_CreateObject();
    cJSON_AddItemToObject(images, "plain", image_digests(NULL));
    cJSON_AddItemToObject(images, "first", image_digests(json_get(containers->child, "Labels")));
    struct collect_input input = {containers, images, NULL, "", "UTC", "own", 1000};
    auto_json cJSON *file = labels_collect(&input);
    CHECK(broken_law_of_labels(file) == NULL);
    cJSON_Delete(labels_preview(containers, images, "", ""));

    cJSON_DeleteItemFromArray(containers, 1);
    input.previous = file;
    auto_json cJSON *later = labels_collect(&input);
    CHECK(broken_law_of_labels(later) == NULL);
    return 0;
}
