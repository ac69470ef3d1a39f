/* See new_container.h. */
#include "new_container.h"

#include <stdio.h>
#include <string.h>

#include "../run_params.h"
#include "target.h"
#include "volumes.h"

static const char no_memory[] = "no memory for a request";

/* The engine also takes a name for the beginning of an id, and "default" for its own bridge. */
static enum lookup find_network(struct work *w, const char *name)
{
    char path[ENGINE_PATH_SIZE];
    cJSON *network = NULL;

    (void)snprintf(path, sizeof(path), "/networks/%s", name);
    const enum lookup found = work_look_up(w, path, NULL, &network);
    const bool is_other = found == LOOKUP_FOUND && strcmp(engine_text(network, "Name"), name) != 0;
    cJSON_Delete(network);
    return is_other ? LOOKUP_MISSING : found;
}

/* Replaces a missing network by PROJECT_NAME, if that exists. Otherwise the engine reports the name of the job. */
static bool resolve_network(struct work *w, cJSON *mode)
{
    const char *name = cJSON_GetStringValue(mode);
    if (name == NULL || name[container_name_size(name)] != '\0' || words_have("host none bridge ", name)) {
        return true;
    }

    char project[TARGET_NAME_SIZE], full[2 * TARGET_NAME_SIZE];
    target_find_own_project(w, project);
    if (project[0] == '\0' || find_network(w, name) != LOOKUP_MISSING) {
        return true;
    }

    (void)snprintf(full, sizeof(full), "%s_%s", project, name);
    if (find_network(w, full) != LOOKUP_FOUND) {
        return true;
    }
    return cJSON_SetValuestring(mode, full) != NULL || run_ends(w->end, CHRONOS_OUTCOME_FAILED, no_memory);
}

/* Replaces the name in NAME or NAME:MODE by the id of its container. */
static bool resolve_volumes_from(struct work *w, cJSON *entry)
{
    char name[TARGET_NAME_SIZE], resolved[2 * TARGET_NAME_SIZE];
    struct target target;

    const size_t size = strcspn(entry->valuestring, ":");
    (void)snprintf(name, sizeof(name), "%.*s", (int)size, entry->valuestring);
    if (!target_find(w, name, &target)) {
        return false;
    }
    if (target.id[0] == '\0') {
        return run_ends(w->end, CHRONOS_OUTCOME_FAILED, "the container %s is being replaced", name);
    }

    (void)snprintf(resolved, sizeof(resolved), "%s%s", target.id, entry->valuestring + size);
    return cJSON_SetValuestring(entry, resolved) != NULL || run_ends(w->end, CHRONOS_OUTCOME_FAILED, no_memory);
}

static bool complete(struct work *w, cJSON *host)
{
    if (host == NULL || !volumes_use_mounts(w, host)) {
        return run_ends(w->end, CHRONOS_OUTCOME_FAILED, no_memory);
    }

    cJSON *entry;
    cJSON_ArrayForEach(entry, cJSON_GetObjectItemCaseSensitive(host, "VolumesFrom")) {
        if (!resolve_volumes_from(w, entry)) {
            return false;
        }
    }
    return resolve_network(w, cJSON_GetObjectItemCaseSensitive(host, "NetworkMode"));
}

char *new_container_write_request(struct work *w)
{
    cJSON *request = cJSON_Parse(w->job->request);
    char *text = NULL;

    if (complete(w, cJSON_GetObjectItemCaseSensitive(request, "HostConfig"))) {
        text = cJSON_PrintUnformatted(request);
    }
    cJSON_Delete(request);
    if (text == NULL) {
        (void)run_ends(w->end, CHRONOS_OUTCOME_FAILED, no_memory); /* unless it has an end */
    }
    return text;
}
