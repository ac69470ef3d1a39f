/* Makes the file for the node from the engine's list of containers. Pure. */
#ifndef EXECUTOR_CONTAINER_LABELS_COLLECT_H
#define EXECUTOR_CONTAINER_LABELS_COLLECT_H

#include <stdbool.h>
#include <stdint.h>

#include <cjson/cJSON.h>

#define REMOVED_KEEPS_JOBS_MS INT64_C(3600000)
#define REMOVED_KEEPS_PROBLEM_MS (30 * INT64_C(86400000)) /* as long as the node keeps the history of the jobs */

struct collect_input {
    const cJSON *containers; /* also the stopped ones */
    const cJSON *images;     /* see container_read */
    const cJSON *previous;   /* the last result; NULL: none */
    const char *filter, *zone;
    const char *mounted_id; /* from own_container_id; "": none */
    int64_t now_ms;
};

/* The field of the file that caches image_digests. Earlier releases wrote fewer digests under another name. */
#define IMAGES_FIELD "image_labels"

/* The caller frees the result. Its private fields are IMAGES_FIELD, and `sources` with an object for each container or
 * service that has jobs: the fields from definitions_report, and perhaps `is_own` and `removed_ms`. */
cJSON *labels_collect(const struct collect_input *input);

#endif
