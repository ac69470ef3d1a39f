/* The engine merges the labels of an image into those of its containers. So a label counts as the user's only if the
 * image does not have the same key with the same value. */
#include "container.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "../compose.h"
#include "lib/base/cleanup.h"
#include "lib/base/codec.h"
#include "lib/base/json_get.h"
#include "lib/shell/command_uses.h"
#include "model/jobs_file/content.h"

#define NAME_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-"
#define TERM "label="
#define TERM_ENDS ", '\""

enum { DIGEST_SIZE = 18 }; /* 16 digits, a space and a NUL */

static const char every_label[] = "*"; /* in place of too many digests */

static const char *after(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : NULL;
}

cJSON *engine_response_parse(char *body, size_t size)
{
    static const char nul[] = "\\u0000", replacement[] = "\\ufffd";
    if (size == 0 || !utf8_valid(body, size, NULL))
        return NULL;

    for (size_t at = 0; at + strlen(nul) <= size; at += body[at] == '\\' ? 2 : 1)
        if (body[at] == '\\' && memcmp(body + at, nul, strlen(nul)) == 0)
            memcpy(body + at, replacement, sizeof replacement - 1);
    return cJSON_ParseWithLength(body, size);
}

/* --- labels --- */

const char *label_without_prefix(const char *key)
{
    const char *rest = after(key, "ofelia.");
    return rest != NULL ? rest : after(key, "chronos.");
}

const char *label_other_scheduler(const char *key)
{
    if (after(key, "chadburn.job-") != NULL)
        return "Chadburn";
    if (after(key, "deck-chores.") != NULL)
        return "deck-chores";
    return after(key, "swarm.cronjob.") != NULL ? "swarm-cronjob" : NULL;
}

static bool is_of_scheduler(const char *key)
{
    if (command_is_among(key, " " OWNER_LABEL " " JOB_LABEL " " RUN_LABEL " "))
        return false; /* The executor puts these on the containers that it creates. */
    return label_without_prefix(key) != NULL || label_other_scheduler(key) != NULL;
}

static void write_digest(const cJSON *label, char out[DIGEST_SIZE])
{
    const char *value = cJSON_IsString(label) ? label->valuestring : "";
    const uint64_t digest = hash64(hash64(0, label->string, strlen(label->string)), value, strlen(value));
    (void)snprintf(out, DIGEST_SIZE, "%016" PRIx64 " ", digest);
}

cJSON *image_digests(const cJSON *labels)
{
    auto_buffer struct buffer text = {.limit = (size_t)CONTAINER_LABELS_MAX * DIGEST_SIZE};
    for (const cJSON *label = cJSON_IsObject(labels) ? labels->child : NULL; label != NULL; label = label->next) {
        const bool is_mark = compose_label_is_mark(label->string) || strcmp(label->string, RUN_LABEL) == 0;
        if (!is_mark && !is_of_scheduler(label->string))
            continue;
        char digest[DIGEST_SIZE];
        write_digest(label, digest);
        buffer_append_string(&text, digest);
    }

    if (text.failed)
        return cJSON_CreateString(every_label);
    return cJSON_CreateString(text.size > 0 ? text.data : "");
}

bool container_inherits(const struct container *container, const cJSON *label)
{
    if (container->inherited == NULL || container->inherited[0] == '\0')
        return false;

    char digest[DIGEST_SIZE];
    write_digest(label, digest);
    return strcmp(container->inherited, every_label) == 0 || strstr(container->inherited, digest) != NULL;
}

/* --- the container --- */

static const cJSON *labels_of(const cJSON *json)
{
    const cJSON *labels = json_get(json, "Labels");
    return cJSON_IsObject(labels) ? labels : NULL;
}

bool container_has_scheduler_labels(const cJSON *json)
{
    const cJSON *labels = labels_of(json), *label;
    cJSON_ArrayForEach(label, labels)
        if (is_of_scheduler(label->string))
            return true;
    return false;
}

bool container_needs_image(const cJSON *json)
{
    return json_get(labels_of(json), COMPOSE_SERVICE) != NULL || container_has_scheduler_labels(json);
}

int target_project_size(const char *target)
{
    return (int)strcspn(target, "/");
}

static bool is_name(const char *text)
{
    return text[0] != '\0' && text[strspn(text, NAME_CHARACTERS)] == '\0';
}

/* A link gives a container further names, such as /web/db. */
const char *container_name(const struct container *container)
{
    const cJSON *names = json_get(container->json, "Names"), *name;
    cJSON_ArrayForEach(name, names) {
        const char *path = cJSON_IsString(name) ? name->valuestring : "";
        if (path[0] == '/' && is_name(path + 1))
            return path + 1;
    }

    const char *id = json_get_text(container->json, "Id");
    return is_name(id) ? id : "unnamed";
}

static bool has_own_label(const struct container *container, const char *key)
{
    const cJSON *label = json_get(container->labels, key);
    return label != NULL && !container_inherits(container, label);
}

static bool is_inherited(const void *container, const cJSON *label)
{
    return container_inherits(container, label);
}

struct container container_read(const cJSON *json, const cJSON *images)
{
    struct container container = {
        .json = json, .labels = labels_of(json), .inherited = json_get_string(images, json_get_text(json, "ImageID"))};
    const char *project = json_get_text(container.labels, COMPOSE_PROJECT);
    const char *service = json_get_text(container.labels, COMPOSE_SERVICE);

    /* An image that claims to be a service would otherwise get its commands executed in that service. */
    const struct compose_facts facts = {container.labels, container_name(&container),
                                        container.inherited != NULL ? is_inherited : NULL, &container};
    const enum compose_role role = compose_role_of(&facts);
    if (role != COMPOSE_ROLE_NONE && is_name(project) && is_name(service))
        (void)snprintf(container.target, sizeof container.target, "%s/%s", project, service);
    else
        (void)snprintf(container.target, sizeof container.target, "%s", container_name(&container));

    container.is_only_claimed = role == COMPOSE_ROLE_CLAIMED;
    container.is_one_off = role == COMPOSE_ROLE_ONE_OFF || has_own_label(&container, RUN_LABEL);
    return container;
}

/* --- filters --- */

bool filter_is_valid(const char *filter)
{
    while (*filter != '\0') {
        const char *term = after(filter, TERM);
        if (term == NULL || strcspn(term, TERM_ENDS "=") == 0)
            return false;

        filter = term + strcspn(term, TERM_ENDS);
        if (*filter == ',' && filter[1] != '\0')
            filter++;
    }
    return true;
}

static bool matches_term(const cJSON *labels, const char *term, size_t size)
{
    const cJSON *label;
    cJSON_ArrayForEach(label, labels) {
        const size_t key_size = strlen(label->string);
        if (key_size > size || strncmp(term, label->string, key_size) != 0)
            continue;
        if (key_size == size)
            return true;

        const char *value = cJSON_IsString(label) ? label->valuestring : "";
        const bool has_size = term[key_size] == '=' && strlen(value) == size - key_size - 1;
        if (has_size && strncmp(term + key_size + 1, value, strlen(value)) == 0)
            return true;
    }
    return false;
}

bool container_matches(const struct container *container, const char *filter)
{
    for (const char *at = strstr(filter, TERM); at != NULL; at = strstr(at, TERM)) {
        at += strlen(TERM);
        const size_t size = strcspn(at, TERM_ENDS);
        if (!matches_term(container->labels, at, size))
            return false;
        at += size;
    }
    return true;
}

bool filter_has_key(const char *filter, const char *key)
{
    for (const char *at = strstr(filter, TERM); at != NULL; at = strstr(at, TERM)) {
        at += strlen(TERM);
        if (strcspn(at, TERM_ENDS "=") == strlen(key) && strncmp(at, key, strlen(key)) == 0)
            return true;
    }
    return false;
}

void filter_append_terms(const char *command, struct buffer *out)
{
    for (const char *at = strstr(command, TERM); at != NULL; at = strstr(at, TERM)) {
        const size_t size = strcspn(at, TERM_ENDS);
        buffer_appendf(out, ",%.*s", (int)size, at);
        at += size;
    }
}

/* --- other schedulers --- */

bool container_is_fork(const struct container *container)
{
    return strstr(json_get_text(container->json, "Image"), "netresearch/") != NULL;
}

enum label_reader container_reader(const struct container *container)
{
    const char *command = json_get_text(container->json, "Command");
    if (!json_has_string(container->json, "State", "running"))
        return READER_NONE;
    if (strstr(command, "--jobs " JOBS_LABELS_PREFIX) != NULL || strstr(command, "--jobs=" JOBS_LABELS_PREFIX) != NULL)
        return READER_CHRONOS;
    if (strstr(command, "ofelia daemon") == NULL)
        return READER_NONE;

    /* ofelia reads labels only with one of these options, but its fork always does. */
    const bool has_option = strstr(command, " --docker") != NULL || strstr(command, " -d") != NULL;
    return has_option || container_is_fork(container) ? READER_OFELIA : READER_NONE;
}
