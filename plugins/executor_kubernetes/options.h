/* The name and options of the executor, for the plugin and for ../offline/. */
#ifndef EXECUTOR_KUBERNETES_OPTIONS_H
#define EXECUTOR_KUBERNETES_OPTIONS_H

#include "../bundled.h"

#define CODE (PER_JOB | CHRONOS_OPTION_VALUES_NEVER)

static const struct chronos_option kubernetes_options[] = {
    {"kubeconfig", CHRONOS_OPTION_STRING, 0, NULL, "1..4095",
     "File with a token, a client certificate or a credential plugin. Default: the service account of the node's pod."},
    {"context", CHRONOS_OPTION_STRING, 0, NULL, "1..512", "Context in kubeconfig. Default: its current one."},
    {"exec_timeout", CHRONOS_OPTION_DURATION, 0, "30s", "1s..10m",
     "How long the credential plugin of kubeconfig may run."},
    {"namespaces", CHRONOS_OPTION_STRING, CHRONOS_OPTION_LIST, NULL, "0..256",
     "Namespaces that jobs may use. The first is the default."},
    {"service_accounts", CHRONOS_OPTION_STRING, CHRONOS_OPTION_LIST, NULL, "0..1024",
     "Service accounts that jobs may use: NAME or NAMESPACE/NAME."},
    {"teams", CHRONOS_OPTION_JSON, 0, NULL, NULL, "Own namespaces and service_accounts for the jobs of each team."},
    {"own_namespace", CHRONOS_OPTION_STRING, 0, NULL, "1..63", "Namespace of Chronos, in which jobs never run."},
    {"default_start_timeout", CHRONOS_OPTION_DURATION, 0, "10m", "1s..168h", "start_timeout of jobs that set none."},
    {"default_user", CHRONOS_OPTION_STRING, 0, "65534", "1..10",
     "user of jobs that set none. OpenShift needs \"image\"."},
    {"default_labels", CHRONOS_OPTION_JSON, 0, NULL, NULL, "Labels of each Kubernetes Job, unless the job sets them."},
    {"fixed_labels", CHRONOS_OPTION_JSON, 0, NULL, NULL, "Labels of each Kubernetes Job, which no job can change."},
    {"queue", CHRONOS_OPTION_BOOL, 0, "false", NULL, "A queue such as Kueue resumes each Kubernetes Job."},
    {"max_followed_logs", CHRONOS_OPTION_INT, 0, "64", "1..10000",
     "Logs that the node follows at once. It fetches the others at the end."},
    {"image", CHRONOS_OPTION_STRING, PER_JOB, NULL, "1..512", "The image, such as docker.io/library/alpine:3."},
    {"command", CHRONOS_OPTION_JSON, CODE, NULL, NULL,
     "A text for /bin/sh -c, or a list instead of the image's entry point."},
    {"strict", CHRONOS_OPTION_BOOL, PER_JOB, NULL, NULL,
     "Stop a command that is a text at its first error, as far as the image's shell allows. Default for new commands: true."},
    {"args", CHRONOS_OPTION_JSON, CODE, NULL, NULL, "A list of arguments, instead of the image's own."},
    {"env", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_MAP | CHRONOS_OPTION_VALUES_TEXT, NULL, "0..1000",
     "Variables. They reach the pod through a Secret."},
    {"resources", CHRONOS_OPTION_JSON, CODE, NULL, NULL, "requests and limits, as in Kubernetes."},
    {"namespace", CHRONOS_OPTION_STRING, PER_JOB, NULL, "1..63",
     "Namespace of the pod. Default: the first that the node allows."},
    {"service_account", CHRONOS_OPTION_STRING, PER_JOB, NULL, "1..253",
     "Service account of the pod. Without it, the pod gets no token."},
    {"user", CHRONOS_OPTION_STRING, PER_JOB, NULL, "1..10",
     "User and group id in the container, or \"image\". Default: that of the node, usually 65534."},
    {"labels", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_MAP, NULL, "0..64", "Labels of the Kubernetes Job."},
    {"pull", CHRONOS_OPTION_ENUM, PER_JOB, NULL, "missing|always|never", "When the kubelet pulls the image."},
    {"start_timeout", CHRONOS_OPTION_DURATION, PER_JOB, NULL, "1s..168h", "How long the pod may wait until it runs."},
    {"pod_template", CHRONOS_OPTION_JSON, CODE, NULL, NULL, "metadata and spec of the pod, instead of image."},
    {"container", CHRONOS_OPTION_STRING, PER_JOB, NULL, "1..63",
     "The container of pod_template that decides the result alone."},
};

#define KUBERNETES_DESCRIPTION                                                                                         \
    .id = "kubernetes", .summary = "Runs a pod as a Kubernetes Job", .shorthand = "kubernetes",                        \
    BUNDLED_OPTIONS(kubernetes_options)

#endif
