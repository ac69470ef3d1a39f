/* Decides whether Compose has created a container. The executor and the program in labels/ share this test, so a job
 * runs in the service whose labels define it. Pure.
 *
 * A container inherits the labels of its image. An image has the project and the service if Compose has built it, and
 * all labels if `docker commit` has made it. Its author can also write any label. */
#ifndef EXECUTOR_CONTAINER_COMPOSE_H
#define EXECUTOR_CONTAINER_COMPOSE_H

#include <stdbool.h>

#include <cjson/cJSON.h>

struct compose_facts {
    const cJSON *labels; /* of the container, with those of its image */
    const char *name;    /* of the container, without a slash */
    /* Whether the image has this label with the same value. NULL: the engine does not describe the image. */
    bool (*is_inherited)(const void *image, const cJSON *label);
    const void *image;
};

/* Of the containers that claim to be a service, those with the highest value count. */
enum compose_role {
    COMPOSE_ROLE_NONE,    /* Compose has not created it */
    COMPOSE_ROLE_ONE_OFF, /* `compose run` has created it */
    COMPOSE_ROLE_CLAIMED, /* its labels are those of a replica, but neither its image nor its name confirms that */
    COMPOSE_ROLE_REPLICA,
};

enum compose_role compose_role_of(const struct compose_facts *facts);
bool compose_label_is_mark(const char *key); /* compose_role_of may ask whether this label is inherited */

#endif
