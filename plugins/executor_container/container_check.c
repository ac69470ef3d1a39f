/* Answers `chronosctl job check` (chronos/ext/check.h): looks for the container, or the image and the volumes. It only
 * reads. */
#include <stdio.h>

#include "../run_params.h"
#include "new_container.h"
#include "target.h"
#include "volumes.h"

static bool check_existing(struct work *w)
{
    struct target target;

    if (!target_find(w, w->job->existing, &target)) {
        return false;
    }
    return target_is_usable(w, &target);
}

static bool check_image(struct work *w)
{
    char path[ENGINE_PATH_SIZE];
    cJSON *image = NULL;

    (void)snprintf(path, sizeof(path), "/images/%s/json", w->job->image);
    const enum lookup found = work_look_up(w, path, "the image cannot be looked up", &image);
    cJSON_Delete(image);
    if (found != LOOKUP_MISSING) {
        return found == LOOKUP_FOUND;
    }

    if (w->job->pull == PULL_NEVER) {
        return run_ends(w->end, CHRONOS_OUTCOME_FAILED, "no such image: %.300s, and pull is never", w->job->image);
    }
    w->is_uncertain = true;
    return run_ends(w->end, CHRONOS_OUTCOME_FAILED, "the engine does not have the image %.300s yet; a run pulls it",
                    w->job->image);
}

static bool check_new(struct work *w)
{
    if (!volumes_exist(w)) {
        return false;
    }

    char *request = new_container_write_request(w); /* It looks for the containers of volumes_from. */
    const bool is_complete = request != NULL;
    text_free_secret(request);
    return is_complete && check_image(w);
}

void container_check(struct work *w)
{
    bool can_start = work_agree_on_version(w);

    if (can_start) {
        can_start = w->job->mode == MODE_IMAGE ? check_new(w) : check_existing(w);
    }

    if (can_start) {
        (void)run_ends(w->end, CHRONOS_OUTCOME_SUCCESS, "%s", "");
    } else if (!w->is_uncertain) {
        w->end->retry = CHRONOS_RETRY_NO;
    }
}
