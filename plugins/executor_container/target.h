/* Finds the existing container that `exec`, `start` or `volumes_from` names: by its name or id, or as a service of
 * Compose. */
#ifndef EXECUTOR_CONTAINER_TARGET_H
#define EXECUTOR_CONTAINER_TARGET_H

#include "work.h"

enum { TARGET_WORD_SIZE = 48, TARGET_WAIT_S = 60 };

/* Of several replicas, the one with the highest value is chosen. */
enum target_state {
    TARGET_STOPPED,
    TARGET_CHANGING, /* it restarts, or Compose replaces it */
    TARGET_PAUSED,
    TARGET_RUNNING,
    TARGET_UNKNOWN, /* only for `exec`: a proxy before the engine may allow commands, and refuse questions */
};

struct target {
    char id[TARGET_NAME_SIZE]; /* for requests */
    char name[TARGET_NAME_SIZE];
    enum target_state state;
    char status[TARGET_WORD_SIZE]; /* the engine's word for the state */
    char started_at[TARGET_WORD_SIZE];
    char restart_policy[TARGET_WORD_SIZE];
    bool has_terminal;
};

/* These return false after they have ended the run. */
bool target_find(struct work *w, const char *name, struct target *ret);
/* Finds the job's own container, and waits up to TARGET_WAIT_S for a container that is changing. */
bool target_await(struct work *w, struct target *ret);
/* Refuses a container whose state or settings do not fit the job's `exec` or `start`. */
bool target_is_usable(struct work *w, const struct target *target);

/* Gives the Compose project of the container in which the node runs, or "". */
void target_find_own_project(struct work *w, char out[TARGET_NAME_SIZE]);

/* True if the container has been stopped, restarted or removed since it was found. */
bool target_has_stopped(struct work *w, const struct target *target);
/* True only if the engine says that the container has no /bin/sh. */
bool target_lacks_shell(struct work *w, const struct target *target);

#endif
