/* See target.h. Each run finds its container anew, because Compose replaces containers. */
#include "target.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "compose.h"
#include "own_container.h"

enum {
    SHORT_ID_DIGITS = 12, /* as `docker ps` shows an id */
    POLL_MS = 250,
};

static const char no_lookup[] = "the container cannot be looked up";

/* ---- One container ---- */

static enum target_state state_of(const char *status)
{
    static const struct {
        const char *status;
        enum target_state state;
    } states[] = {
        {"running", TARGET_RUNNING},      {"paused", TARGET_PAUSED},     {"restarting", TARGET_CHANGING},
        {"created", TARGET_CHANGING},     {"removing", TARGET_CHANGING}, {"stopping", TARGET_CHANGING},
        {"initialized", TARGET_CHANGING},
    };

    for (size_t i = 0; i < sizeof(states) / sizeof(states[0]); i++) {
        if (strcmp(status, states[i].status) == 0) {
            return states[i].state;
        }
    }
    return TARGET_STOPPED;
}

static enum lookup inspect(struct work *w, const char *name, const char *what, cJSON **ret)
{
    char path[ENGINE_PATH_SIZE];

    (void)snprintf(path, sizeof(path), "/containers/%s/json", name);
    return work_look_up(w, path, what, ret);
}

/* Asks the engine for a container by its name or id. `what` is that of work_look_up. */
static enum lookup read_target(struct work *w, const char *name, const char *what, struct target *ret)
{
    cJSON *container = NULL;
    const enum lookup found = inspect(w, name, what, &container);
    if (found != LOOKUP_FOUND) {
        return found;
    }

    const cJSON *state = engine_member(container, "State");
    const cJSON *policy = engine_member(engine_member(container, "HostConfig"), "RestartPolicy");
    const char *own_name = engine_text(container, "Name");
    (void)snprintf(ret->id, sizeof(ret->id), "%s", engine_text(container, "Id"));
    (void)snprintf(ret->name, sizeof(ret->name), "%s", own_name + strspn(own_name, "/"));
    (void)snprintf(ret->status, sizeof(ret->status), "%s", engine_text(state, "Status"));
    (void)snprintf(ret->started_at, sizeof(ret->started_at), "%s", engine_text(state, "StartedAt"));
    (void)snprintf(ret->restart_policy, sizeof(ret->restart_policy), "%s", engine_text(policy, "Name"));
    ret->state = state_of(ret->status);
    ret->has_terminal = cJSON_IsTrue(engine_member(engine_member(container, "Config"), "Tty"));

    cJSON_Delete(container);
    return LOOKUP_FOUND;
}

/* ---- Services of Compose ---- */

static const char *label_of(const cJSON *listed, const char *label)
{
    return engine_text(engine_member(listed, "Labels"), label);
}

static bool is_inherited(const void *image, const cJSON *label)
{
    const cJSON *same = engine_member(engine_member(engine_member(image, "Config"), "Labels"), label->string);

    return cJSON_Compare(same, label, true);
}

/* Asks the engine for the image of a container, and compares their labels. */
static enum compose_role find_role(struct work *w, const cJSON *labels, const char *name, const char *image_id)
{
    char path[ENGINE_PATH_SIZE];
    cJSON *image = NULL;

    (void)snprintf(path, sizeof(path), "/images/%s/json", image_id);
    const bool is_known = work_look_up(w, path, NULL, &image) == LOOKUP_FOUND;
    const struct compose_facts facts = {labels, name + strspn(name, "/"), is_known ? is_inherited : NULL, image};
    const enum compose_role role = compose_role_of(&facts);
    cJSON_Delete(image);
    return role;
}

static enum compose_role role_of_listed(struct work *w, const cJSON *listed)
{
    const char *name = cJSON_GetStringValue(cJSON_GetArrayItem(engine_member(listed, "Names"), 0));

    return find_role(w, engine_member(listed, "Labels"), name != NULL ? name : "", engine_text(listed, "ImageID"));
}

/* Lists the containers that claim to be a service of this name, in all projects. */
static enum lookup list_service(struct work *w, const char *service, const char *what, cJSON **ret)
{
    char path[ENGINE_PATH_SIZE];

    (void)snprintf(path, sizeof(path), "/containers/json?all=1&" ENGINE_LABEL_FILTER, COMPOSE_SERVICE, service);
    return work_look_up(w, path, what, ret);
}

static bool is_preferred(const cJSON *one, const cJSON *other)
{
    const enum target_state state = state_of(engine_text(one, "State"));
    const enum target_state other_state = state_of(engine_text(other, "State"));
    if (state != other_state) {
        return state > other_state;
    }

    return strtol(label_of(one, COMPOSE_NUMBER), NULL, 10) < strtol(label_of(other, COMPOSE_NUMBER), NULL, 10);
}

/* Returns one replica of the listed service, or NULL. `project` NULL: of any project. If several containers only claim
 * to be a replica, one may be a copy, so none counts. */
static const cJSON *choose_replica(struct work *w, const cJSON *list, const char *project)
{
    const cJSON *chosen = NULL, *claimed = NULL, *listed;
    int claim_count = 0;

    cJSON_ArrayForEach(listed, list) {
        const bool is_of_project = project == NULL || strcmp(label_of(listed, COMPOSE_PROJECT), project) == 0;
        if (!is_of_project || (chosen != NULL && !is_preferred(listed, chosen))) {
            continue;
        }

        const enum compose_role role = role_of_listed(w, listed);
        if (role == COMPOSE_ROLE_REPLICA) {
            chosen = listed;
        } else if (role == COMPOSE_ROLE_CLAIMED) {
            claimed = listed;
            claim_count++;
        }
    }
    return chosen == NULL && claim_count == 1 ? claimed : chosen;
}

static bool read_replica(struct work *w, const char *name, const cJSON *listed, struct target *ret)
{
    const enum lookup found = read_target(w, engine_text(listed, "Id"), no_lookup, ret);

    if (found == LOOKUP_MISSING) { /* Compose has replaced it since the list was made. */
        *ret = (struct target){.state = TARGET_CHANGING, .status = "removing"};
        (void)snprintf(ret->name, sizeof(ret->name), "%s", name);
    }
    return found != LOOKUP_FAILED;
}

void target_find_own_project(struct work *w, char out[TARGET_NAME_SIZE])
{
    char id[CONTAINER_ID_SIZE];
    cJSON *container = NULL;

    if (own_container_id(id)) {
        (void)inspect(w, id, NULL, &container); /* The container may belong to another engine. */
    }

    const cJSON *labels = engine_member(engine_member(container, "Config"), "Labels");
    (void)snprintf(out, TARGET_NAME_SIZE, "%s", engine_text(labels, COMPOSE_PROJECT));
    if (out[0] != '\0' &&
        find_role(w, labels, engine_text(container, "Name"), engine_text(container, "Image")) == COMPOSE_ROLE_NONE) {
        out[0] = '\0';
    }
    cJSON_Delete(container);
}

/* Ends the run, and names a service of the same name in another project. Always false. */
static bool fail_as_missing(struct work *w, const char *name, const cJSON *list)
{
    const cJSON *similar = choose_replica(w, list, NULL);
    if (similar == NULL) {
        return run_ends(w->end, CHRONOS_OUTCOME_FAILED, "no such container or Compose service: %s", name);
    }

    return run_ends(w->end, CHRONOS_OUTCOME_FAILED,
                    "no such container: %.150s; for the Compose service, write %.100s/%.150s", name,
                    label_of(similar, COMPOSE_PROJECT), label_of(similar, COMPOSE_SERVICE));
}

/* ---- Finding ---- */

static bool find_service(struct work *w, const char *name, const char *slash, struct target *ret)
{
    char project[TARGET_NAME_SIZE];
    cJSON *list = NULL;

    if (list_service(w, slash + 1, no_lookup, &list) == LOOKUP_FAILED) {
        return false;
    }

    (void)snprintf(project, sizeof(project), "%.*s", (int)(slash - name), name);
    const cJSON *replica = choose_replica(w, list, project);
    const bool is_found = replica != NULL ? read_replica(w, name, replica, ret) : fail_as_missing(w, name, list);
    cJSON_Delete(list);
    return is_found;
}

/* Continues after the engine has refused to describe the container. */
static bool find_unseen(struct work *w, const char *name, struct target *ret)
{
    if (w->job->mode == MODE_EXEC && !w->job->is_check) {
        *ret = (struct target){.state = TARGET_UNKNOWN};
        (void)snprintf(ret->id, sizeof(ret->id), "%s", name);
        (void)snprintf(ret->name, sizeof(ret->name), "%s", name);
        return true;
    }

    const enum lookup found = read_target(w, name, no_lookup, ret);
    if (found == LOOKUP_MISSING) {
        return fail_as_missing(w, name, NULL);
    }
    return found == LOOKUP_FOUND;
}

/* An engine also takes a name such as "db" for the beginning of an id. So a service comes before such a match. */
static bool find_by_name(struct work *w, const char *name, struct target *ret)
{
    const enum lookup found = read_target(w, name, NULL, ret);
    const bool is_unmistakable = strcmp(ret->name, name) == 0 || strlen(name) >= SHORT_ID_DIGITS;
    if (found == LOOKUP_FOUND && is_unmistakable) {
        return true;
    }

    char project[TARGET_NAME_SIZE];
    cJSON *list = NULL;
    (void)list_service(w, name, NULL, &list); /* Without a list, the first response decides. */
    target_find_own_project(w, project);
    const cJSON *replica = project[0] != '\0' ? choose_replica(w, list, project) : NULL;

    bool is_found = true;
    if (replica != NULL) {
        is_found = read_replica(w, name, replica, ret);
    } else if (found == LOOKUP_MISSING || choose_replica(w, list, NULL) != NULL) {
        is_found = fail_as_missing(w, name, list);
    } else if (found == LOOKUP_FAILED) {
        is_found = find_unseen(w, name, ret);
    }
    cJSON_Delete(list);
    return is_found;
}

bool target_find(struct work *w, const char *name, struct target *ret)
{
    const char *slash = strchr(name, '/');

    *ret = (struct target){.state = TARGET_STOPPED};
    return slash != NULL ? find_service(w, name, slash, ret) : find_by_name(w, name, ret);
}

bool target_await(struct work *w, struct target *ret)
{
    const int64_t until_ns = run_now_ns(w->thread) + (int64_t)TARGET_WAIT_S * 1000 * NS_PER_MS;

    for (bool is_first = true; target_find(w, w->job->existing, ret); is_first = false) {
        const int64_t now_ns = run_now_ns(w->thread);
        if (ret->state != TARGET_CHANGING || now_ns >= until_ns) {
            return true;
        }
        if (is_first) {
            run_say(w->thread, "waiting for the container to run\n");
        }

        run_wait(w->thread, -1, 0, now_ns + (int64_t)POLL_MS * NS_PER_MS);
        if (run_wish(w->thread) != RUN_GO_ON) {
            return run_ends(w->end, CHRONOS_OUTCOME_CANCELLED, "cancelled before the command started");
        }
    }
    return false;
}

/* ---- Questions ---- */

static bool can_be_started(struct work *w, const struct target *target)
{
    const char *policy = target->restart_policy;
    if (strcmp(policy, "always") == 0 || strcmp(policy, "unless-stopped") == 0) {
        return run_ends(w->end, CHRONOS_OUTCOME_FAILED,
                        "the container %s has the restart policy %s, so the engine would repeat its work without end; "
                        "set restart: \"no\", or use exec",
                        target->name, policy);
    }

    /* A container that Compose has only created is the usual case. */
    const bool is_new = strcmp(target->status, "created") == 0 || strcmp(target->status, "initialized") == 0;
    if (target->state == TARGET_STOPPED || is_new) {
        return true;
    }
    w->is_uncertain = true;
    return run_ends(w->end, CHRONOS_OUTCOME_FAILED, "the container %s is already %s, so it was not started",
                    target->name, target->status);
}

bool target_is_usable(struct work *w, const struct target *target)
{
    if (w->job->mode == MODE_START) {
        return can_be_started(w, target);
    }
    if (target->state == TARGET_RUNNING || target->state == TARGET_UNKNOWN) {
        return true;
    }

    w->is_uncertain = target->state == TARGET_CHANGING;
    return run_ends(w->end, CHRONOS_OUTCOME_FAILED, "the container %s is not running; its status is %s", target->name,
                    target->status);
}

bool target_has_stopped(struct work *w, const struct target *target)
{
    struct target present = {.state = TARGET_UNKNOWN};

    if (target->state == TARGET_UNKNOWN) {
        return false;
    }
    const enum lookup found = read_target(w, target->id, NULL, &present);
    if (found != LOOKUP_FOUND) {
        return found == LOOKUP_MISSING;
    }
    return present.state < TARGET_PAUSED || strcmp(present.started_at, target->started_at) != 0;
}

bool target_lacks_shell(struct work *w, const struct target *target)
{
    struct engine_call call = {.easy = NULL};
    char path[ENGINE_PATH_SIZE];

    (void)snprintf(path, sizeof(path), "/containers/%s/archive?path=/bin/sh", target->id);
    if (engine_begin(&w->engine, &call, "HEAD", path, NULL)) {
        (void)work_finish_call(w, &call, false); /* Without a response, there is no status. */
    }

    const bool is_missing = call.status == 404;
    engine_end(&w->engine, &call);
    return is_missing;
}
