/* See volumes.h. */
#include "volumes.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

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
    return true;
}

/* ---- Directories ---- */

static bool is_directory(const char *path)
{
    struct stat facts;

    return stat(path, &facts) == 0 && S_ISDIR(facts.st_mode);
}

static bool is_missing_path(const char *source)
{
    struct stat facts;

    if (source[0] != '/') {
        return false;
    }
    return stat(source, &facts) != 0 && errno == ENOENT;
}

void volumes_find_missing(const struct container_job *job, struct missing_directories *ret)
{
    for (size_t i = 0; i < job->source_count; i++) {
        ret->is_missing[i] = is_missing_path(job->sources[i]);
    }
}

void volumes_warn_of_created(struct work *w, const struct missing_directories *before)
{
    struct run_end *end = w->end;

    for (size_t i = 0; i < w->job->source_count; i++) {
        if (!before->is_missing[i] || !is_directory(w->job->sources[i])) {
            continue;
        }

        /* A failure gets the text too, because the next attempt finds the directory. */
        const size_t size = strlen(end->message);
        (void)snprintf(end->message + size, sizeof(end->message) - size,
                       "%sthe directory %.200s did not exist, so the engine created an empty one; check volumes",
                       size > 0 ? "; " : "", w->job->sources[i]);
        if (end->outcome == CHRONOS_OUTCOME_SUCCESS) {
            end->cause = CHRONOS_CAUSE_WARNING;
        }
    }
}

/* True if the node is in no container, and finds the directory in which the engine keeps its data. */
static bool sees_files_of_engine(struct work *w)
{
    char id[CONTAINER_ID_SIZE];
    cJSON *info = NULL;

    if (own_container_id(id)) {
        return false;
    }
    (void)work_look_up(w, "/info", NULL, &info); /* Without a response, the node claims nothing. */
    const bool is_seen = is_directory(engine_text(info, "DockerRootDir"));
    cJSON_Delete(info);
    return is_seen;
}

bool volumes_check_directories(struct work *w)
{
    for (size_t i = 0; i < w->job->source_count; i++) {
        if (!is_missing_path(w->job->sources[i])) {
            continue;
        }
        if (!sees_files_of_engine(w)) {
            return true;
        }

        w->is_uncertain = true; /* The run would start, and a sandbox may hide the directory from the node. */
        return run_ends(w->end, CHRONOS_OUTCOME_FAILED,
                        "the node finds no directory %.200s; the engine replaces a missing one with an empty one",
                        w->job->sources[i]);
    }
    return true;
}
