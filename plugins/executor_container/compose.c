/* See compose.h. */
#include "compose.h"

#include <stdio.h>
#include <string.h>

#include "names.h"

#define PODMAN_HASH "io.podman.compose.config-hash"

/* Compose puts these on its containers. At least one differs from the image's even if the image is a commit of the same
 * service, because the hash or the last label depends on the id of the image. */
static const char *const marks[] = {COMPOSE_ONE_OFF, COMPOSE_NUMBER, "com.docker.compose.config-hash", PODMAN_HASH,
                                    "com.docker.compose.image"};

bool compose_label_is_mark(const char *key)
{
    for (size_t i = 0; i < sizeof(marks) / sizeof(marks[0]); i++) {
        if (strcmp(key, marks[i]) == 0) {
            return true;
        }
    }
    return false;
}

static const char *value_of(const struct compose_facts *facts, const char *key)
{
    const char *value = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(facts->labels, key));

    return value != NULL ? value : "";
}

/* Whether the container has the label, and is not known to have inherited it. */
static bool has_own(const struct compose_facts *facts, const char *key)
{
    const cJSON *label = cJSON_GetObjectItemCaseSensitive(facts->labels, key);
    if (label == NULL) {
        return false;
    }
    return facts->is_inherited == NULL || !facts->is_inherited(facts->image, label);
}

/* No image chooses the name of its container. Compose joins the parts with "-", and its earlier versions with "_". */
static bool has_name_of_replica(const struct compose_facts *facts)
{
    for (const char *separator = "-_"; *separator != '\0'; separator++) {
        char name[2 * TARGET_NAME_SIZE];
        (void)snprintf(name, sizeof(name), "%s%c%s%c%s", value_of(facts, COMPOSE_PROJECT), *separator,
                       value_of(facts, COMPOSE_SERVICE), *separator, value_of(facts, COMPOSE_NUMBER));
        if (strcmp(name, facts->name) == 0) {
            return true;
        }
    }
    return false;
}

enum compose_role compose_role_of(const struct compose_facts *facts)
{
    bool has_mark = false;
    for (size_t i = 0; i < sizeof(marks) / sizeof(marks[0]); i++) {
        has_mark |= has_own(facts, marks[i]);
    }
    if (!has_mark) {
        return COMPOSE_ROLE_NONE;
    }

    /* podman-compose does not overwrite this label of an image. */
    const bool is_set_by_compose = has_own(facts, COMPOSE_ONE_OFF) || !has_own(facts, PODMAN_HASH);
    if (is_set_by_compose && strcmp(value_of(facts, COMPOSE_ONE_OFF), "True") == 0) {
        return COMPOSE_ROLE_ONE_OFF;
    }
    return facts->is_inherited != NULL || has_name_of_replica(facts) ? COMPOSE_ROLE_REPLICA : COMPOSE_ROLE_CLAIMED;
}
