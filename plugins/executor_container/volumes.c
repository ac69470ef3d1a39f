/* See volumes.h. */
#include "volumes.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "../accepted_warnings.h"
#include "own_container.h"

/* ---- Named volumes ---- */

/* Ends the run, and names the volume that a Compose file calls so. Always false. */
static bool fail_as_missing(struct work *w, const char *name)
{
    char path[ENGINE_PATH_SIZE];
    cJSON *response = NULL;

    (void)snprintf(path, sizeof(path), "/volumes?" ENGINE_LABEL_FILTER, COMPOSE_VOLUME, name);
    (void)work_look_up(w, path, NULL, &response); /* Without a list, the error has no suggestion. */
    const char *similar = engine_text(cJSON_GetArrayItem(engine_member(response, "Volumes"), 0), "Name");

    if (similar[0] != '\0') {
        (void)run_ends(w->end, CHRONOS_OUTCOME_FAILED, "no such volume: %.200s; for the Compose volume, write %.200s",
                       name, similar);
    } else {
        (void)run_ends(w->end, CHRONOS_OUTCOME_FAILED, "no such volume: %s; correct the name, or create the volume",
                       name);
    }
    cJSON_Delete(response);
    return false;
}

static bool volume_exists(struct work *w, const char *name)
{
    char path[ENGINE_PATH_SIZE];
    cJSON *volume = NULL;

    (void)snprintf(path, sizeof(path), "/volumes/%s", name);
    if (work_look_up(w, path, "the volume cannot be looked up", &volume) == LOOKUP_FAILED) {
        return false;
    }

    const bool exists = strcmp(engine_text(volume, "Name"), name) == 0;
    cJSON_Delete(volume);
    if (!exists) {
        return fail_as_missing(w, name);
    }
    return true;
}

/* ---- Directories ---- */

static bool is_directory(const char *path)
{
    struct stat facts;

    return stat(path, &facts) == 0 && S_ISDIR(facts.st_mode);
}

/* Whether the service gives this process another /tmp and /var/tmp than the engine has (PrivateTmp of systemd). */
static bool has_private_tmp(void)
{
    FILE *file = fopen("/proc/self/mountinfo", "re");
    if (file == NULL) {
        return false;
    }

    char *line = NULL;
    size_t capacity = 0;
    bool is_private = false;
    while (!is_private && getline(&line, &capacity, file) > 0) {
        is_private = strstr(line, "/systemd-private-") != NULL;
    }

    free(line);
    (void)fclose(file);
    return is_private;
}

static bool is_missing_path(const char *source)
{
    struct stat facts;

    if (source[0] != '/' || stat(source, &facts) == 0 || errno != ENOENT) {
        return false;
    }
    const bool is_temporary =
        strncmp(source, "/tmp/", strlen("/tmp/")) == 0 || strncmp(source, "/var/tmp/", strlen("/var/tmp/")) == 0;
    return !is_temporary || !has_private_tmp();
}

/* Returns the first directory that this node does not find, or NULL. Writes the warning that stands for all of them. */
static const char *find_missing(const struct container_job *job, char ret_warning[RUN_MESSAGE_SIZE])
{
    const char *first = NULL;

    ret_warning[0] = '\0';
    for (size_t i = 0; i < job->source_count; i++) {
        if (!is_missing_path(job->sources[i])) {
            continue;
        }
        const size_t size = strlen(ret_warning);
        (void)snprintf(ret_warning + size, RUN_MESSAGE_SIZE - size,
                       "%sthe directory %.200s did not exist, so the engine created an empty one; check volumes",
                       size > 0 ? "; " : "", job->sources[i]);
        first = first != NULL ? first : job->sources[i];
    }
    return first;
}

/* True if the node is in no container, and finds the directory in which the engine keeps its data. */
static bool sees_files_of_engine(struct work *w)
{
    char id[CONTAINER_ID_SIZE];
    cJSON *info = NULL;

    if (own_container_id(id) || engine_is_over_tcp(&w->engine)) {
        return false;
    }
    (void)work_look_up(w, "/info", NULL, &info); /* Without a response, the node claims nothing. */
    const bool is_seen = is_directory(engine_text(info, "DockerRootDir"));
    cJSON_Delete(info);
    return is_seen;
}

static bool directories_exist(struct work *w)
{
    char warning[RUN_MESSAGE_SIZE], id[EXECUTOR_WARNING_ID_SIZE];
    const char *missing = find_missing(w->job, warning);

    if (missing == NULL || warning_is_accepted(w->job->accepted_warnings, warning)) {
        return true;
    }
    if (!sees_files_of_engine(w)) {
        return true;
    }
    return run_ends(w->end, CHRONOS_OUTCOME_FAILED,
                    "no such directory: %.200s; correct volumes, or create or mount the directory" ACCEPT_ADVICE,
                    missing, executor_warning_id(warning, id));
}

bool volumes_exist(struct work *w)
{
    for (size_t i = 0; i < w->job->source_count; i++) {
        if (w->job->sources[i][0] == '/') {
            continue;
        }
        if (!volume_exists(w, w->job->sources[i])) {
            return false;
        }
    }
    return directories_exist(w);
}

/* ---- The request ---- */

/* Whether an entry of Binds has an equal form in Mounts. An option such as "z" has none. */
static bool fits_mounts(const char *bind)
{
    const char *options = strchr(strchr(bind, ':') + 1, ':'); /* The check of the job has found the first colon. */

    return bind[0] == '/' && (options == NULL || strcmp(options, ":ro") == 0 || strcmp(options, ":rw") == 0);
}

/* Adds that form to `host`, and cuts `bind` into its parts. False: out of memory. */
static bool add_mount(cJSON *host, char *bind)
{
    const char *source = strsep(&bind, ":"), *target = strsep(&bind, ":");
    cJSON *mounts = cJSON_GetObjectItemCaseSensitive(host, "Mounts");
    if (mounts == NULL) {
        mounts = cJSON_AddArrayToObject(host, "Mounts");
    }

    cJSON *mount = cJSON_CreateObject();
    if (!cJSON_AddItemToArray(mounts, mount)) {
        cJSON_Delete(mount);
        return false;
    }
    bool fits = cJSON_AddStringToObject(mount, "Type", "bind") != NULL;
    fits &= cJSON_AddStringToObject(mount, "Source", source) != NULL;
    fits &= cJSON_AddStringToObject(mount, "Target", target) != NULL;
    fits &= cJSON_AddBoolToObject(mount, "ReadOnly", bind != NULL && strcmp(bind, "ro") == 0) != NULL;
    return fits;
}

bool volumes_use_mounts(const struct work *w, cJSON *host)
{
    char warning[RUN_MESSAGE_SIZE];

    (void)find_missing(w->job, warning);
    if (w->engine.is_podman || warning_is_accepted(w->job->accepted_warnings, warning)) {
        return true;
    }

    cJSON *binds = cJSON_GetObjectItemCaseSensitive(host, "Binds");
    bool fits = true;
    for (cJSON *bind = cJSON_GetArrayItem(binds, 0), *next; fits && bind != NULL; bind = next) {
        next = bind->next;
        if (fits_mounts(bind->valuestring)) {
            fits = add_mount(host, bind->valuestring);
            cJSON_Delete(cJSON_DetachItemViaPointer(binds, bind));
        }
    }
    return fits;
}
