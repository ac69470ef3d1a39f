/* Facts about one element of the engine's list of containers. Pure. */
#ifndef EXECUTOR_CONTAINER_LABELS_CONTAINER_H
#define EXECUTOR_CONTAINER_LABELS_CONTAINER_H

#include <stdbool.h>

#include <cjson/cJSON.h>

#include "../names.h"
#include "lib/base/buffer.h"

enum { CONTAINER_LABELS_MAX = 1000, CONTAINER_LABELS_BYTES_MAX = 128 * 1024 };

struct container {
    const cJSON *json, *labels;
    const char *inherited;         /* from image_digests; NULL: the image is unknown, or has not been asked for */
    char target[TARGET_NAME_SIZE]; /* PROJECT/SERVICE or the container's name, as the option `exec` takes it */
    bool is_only_claimed;          /* its image is unknown, so it may be a copy of the service in `target` */
    bool is_one_off;               /* `compose run` or a job has created it */
    bool is_own;                   /* the node runs in it */
};

/* Parses the body of a response, and changes it. An escaped NUL becomes U+FFFD, so that it cuts no text. Unlike the
 * parsers for requests, this one has no limit that the labels of one image could exceed. NULL: it is not JSON. */
cJSON *engine_response_parse(char *body, size_t size);

/* Returns the rest of a label's key after "ofelia." or "chronos.", or NULL for any other label. */
const char *label_without_prefix(const char *key);
/* Returns the name of the unsupported scheduler that a label belongs to, or NULL. */
const char *label_other_scheduler(const char *key);

/* Returns a text with a digest of each label that matters here. Free it with cJSON_Delete. */
cJSON *image_digests(const cJSON *labels);

/* `images` maps the id of an image to its image_digests. The result borrows from both. */
struct container container_read(const cJSON *json, const cJSON *images);
bool container_has_scheduler_labels(const cJSON *json);
bool container_needs_image(const cJSON *json); /* it has such labels, or claims to be a service */
bool container_inherits(const struct container *container, const cJSON *label);
const char *container_name(const struct container *container);
/* Returns the size of the Compose project with which a target begins, or else that of the container's name. */
int target_project_size(const char *target);

/* A filter is empty, or has terms such as label=KEY and label=KEY=VALUE, with commas between them. */
bool filter_is_valid(const char *filter);
/* Returns whether the container matches each term in the text, which may also be a command line. */
bool container_matches(const struct container *container, const char *filter);
bool filter_has_key(const char *filter, const char *key);
/* Appends the terms in a command line as a filter, each after a comma. */
void filter_append_terms(const char *command, struct buffer *out);

/* Returns whether the container has the image of Netresearch's fork of ofelia. */
bool container_is_fork(const struct container *container);

enum label_reader { READER_NONE, READER_OFELIA, READER_CHRONOS };
/* Returns the scheduler that runs in this container and reads labels. */
enum label_reader container_reader(const struct container *container);

#endif
