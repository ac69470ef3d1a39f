/* The objects of an attempt, and the handle that finds them. Pure. Each returned text is the caller's, and NULL without
 * memory. */
#ifndef EXECUTOR_KUBERNETES_MANIFEST_H
#define EXECUTOR_KUBERNETES_MANIFEST_H

#include "labels.h"
#include "rules.h"

#define LABEL_RUN "chronos.dev/run"
#define LABEL_SUSPENDED "chronos.dev/suspended"
#define GATE_NAME "chronos.dev/one-pod" /* see gate.h */

enum { HANDLE_VERSION = 1, HANDLE_VERSION_QUEUED = 3 }; /* 2: see decision.h */
enum { LABEL_SIZE = 64, UID_SIZE = 64, HANDLE_TEXT_SIZE = 256, API_PATH_SIZE = 384 };

struct handle {
    char space[NAMESPACE_SIZE];
    char name[LABEL_SIZE]; /* of the Kubernetes Job and its Secret */
    char uid[UID_SIZE];    /* "": not known yet */
    bool is_queued;        /* a queue sets `suspend` */
    char pod[UID_SIZE];    /* of a queued one: the UID of the one pod that may start; "": none yet */
};

/* Writes "NAMESPACE NAME UID[ POD]", and returns the version. */
uint32_t handle_write(const struct handle *handle, char out[HANDLE_TEXT_SIZE]);
bool handle_read(struct handle *ret, uint32_t version, const struct chronos_bytes *bytes);
/* False: a part is too long, or cannot stand in a URL. */
bool handle_set(struct handle *ret, const char *space, const char *name, const char *uid);
void handle_path(const struct handle *handle, char out[API_PATH_SIZE]); /* of the Kubernetes Job */

struct manifest {
    char name[LABEL_SIZE];      /* the same whenever this attempt is started */
    char run_label[LABEL_SIZE]; /* value of LABEL_RUN */
    char *job;                  /* the suspended Kubernetes Job */
    cJSON *secret;              /* without name and owner; NULL: the job has no env */
    cJSON *containers;          /* names of those that decide the result, the main one first */
};

/* What the node adds to each job. */
struct manifest_options {
    struct node_labels labels;
    bool has_queue;
};

/* Adds the run to `template`, which comes from config_template(). False: out of memory. Call manifest_deinit in every
 * case. */
bool manifest_init(struct manifest *manifest, const struct chronos_run *run, cJSON *template,
                   const struct manifest_options *options);
void manifest_deinit(struct manifest *manifest); /* wipes the secrets */

char *manifest_secret(struct manifest *manifest, const struct handle *owner);
char *manifest_resume(const struct handle *handle, int64_t left_ms); /* a merge patch. `left_ms` 0: no timeout */
/* DeleteOptions. `resource_version` NULL: any. */
char *manifest_delete(const struct handle *handle, const char *resource_version);

#endif
