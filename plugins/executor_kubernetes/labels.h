/* The labels that a job and the node put on a Kubernetes Job. Pure. */
#ifndef EXECUTOR_KUBERNETES_LABELS_H
#define EXECUTOR_KUBERNETES_LABELS_H

#include <stdbool.h>

#include <cjson/cJSON.h>

#include <chronos/plugin.h>

#define LABEL_MANAGER "app.kubernetes.io/managed-by"
#define LABEL_OF_KUEUE "kueue.x-k8s.io/queue-name"

/* Constant after node_labels_load(). NULL: none. */
struct node_labels {
    cJSON *defaults, *fixed;
};

/* Calls `refuse` for each wrong option, and then returns false. Call node_labels_deinit in every case. */
bool node_labels_load(struct node_labels *node, const struct chronos_host *host, chronos_refuse refuse, void *arg);
void node_labels_deinit(struct node_labels *node);

/* Why nobody may set this label, as the end of a sentence; static. NULL: it is fine. */
const char *label_problem(const char *name, const char *value);
/* False: the job gives a fixed label another value, and `err` says so. */
bool labels_admit(const struct node_labels *node, const struct chronos_run *run, struct chronos_error *err);
/* The node's defaults, the job's labels over them, and the fixed ones over both. NULL: out of memory. */
cJSON *labels_new(const struct node_labels *node, const struct chronos_run *run);

#endif
