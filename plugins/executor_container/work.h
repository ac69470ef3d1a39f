/* One run, and its requests to the engine (container_run.c). A function that returns false has usually ended the run.
 */
#ifndef EXECUTOR_CONTAINER_WORK_H
#define EXECUTOR_CONTAINER_WORK_H

#include "container_job.h"
#include "engine.h"
#include "frames.h"

enum {
    ID_SIZE = 80,
    NS_PER_MS = 1000000,
    WAIT_MS = 60000,
    EXIT_KILLED = 137,   /* 128 and SIGKILL */
    CONFIRM_MS = 3000,   /* after the end of the grace period; the node gives up later */
    CUT_AFTER_MS = 1000, /* no proxy has a shorter idle timeout */
};

struct work {
    const struct container_job *job;
    struct run_thread *thread;
    struct run_end *end;
    struct engine engine;
    char id[ID_SIZE]; /* of the container that the run starts, or of the command in a running one */
    struct frames frames;
    int64_t give_up_ns; /* 0: no such time */
    bool has_terminal;  /* then the output has no frames */
    bool is_uncertain;  /* of a check: its failure does not show that a run would fail */
};

enum lookup { LOOKUP_FOUND, LOOKUP_MISSING, LOOKUP_FAILED };

bool work_agree_on_version(struct work *w);
bool work_begin(struct work *w, struct engine_call *call, const char *method, const char *path, const char *json);
bool work_finish_call(struct work *w, struct engine_call *call, bool stops);
bool work_fails(struct work *w, const struct engine_call *call, const char *what);
bool work_keep_id(struct work *w, const char *body);
int64_t work_wall_ns(void); /* the real time, which the engine has too */
/* Whether a proxy may have ended a request for its silence, if that began at this monotonic time. */
bool work_may_be_cut(const struct work *w, int64_t silent_since_ns);
void work_on_frames(void *arg, const char *data, size_t size);
/* Reads an object of the engine; the caller frees `*ret`. A failure ends the run with `what` and the engine's reason.
 * With `what` NULL, neither a failure nor a cancel ends the run. */
enum lookup work_look_up(struct work *w, const char *path, const char *what, cJSON **ret);

/* container_check.c: `chronosctl job check`. */
void container_check(struct work *w);
/* container_exec.c: the run of a job with `exec`. */
void container_exec(struct work *w);

#endif
