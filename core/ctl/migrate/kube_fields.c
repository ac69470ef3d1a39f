/* A field that is in none of these lists disables the job. That is meant for runAsUser, volumeMounts, lifecycle,
 * and for those of later versions than 1.34. */
#include "ctl/migrate/kube_internal.h"

#include <string.h>

#include "ctl/migrate/source.h"

#define NAMES(...) ((const char *const[]){__VA_ARGS__, NULL})

/* Annotations that kubectl, Helm and `migrate suspend` write for themselves. */
static bool is_of_tool(const char *name)
{
    return strcmp(name, "kubectl.kubernetes.io/last-applied-configuration") == 0 ||
           strcmp(name, KUBE_SUSPENDED_FOR) == 0 || strncmp(name, "meta.helm.sh/", 13) == 0 ||
           strncmp(name, "checksum/", 9) == 0;
}

static void sort_metadata(const cJSON *metadata)
{
    const cJSON *annotations = source_object(metadata, "annotations"), *one;
    source_mark_members(metadata,
                        NAMES("creationTimestamp", "generation", "managedFields", "resourceVersion", "selfLink", "uid"),
                        SOURCE_TAKEN);
    source_mark_members(metadata, NAMES("finalizers", "generateName", "name", "namespace", "ownerReferences"),
                        SOURCE_LEFT_OUT);
    cJSON_ArrayForEach(one, annotations)
        source_mark(one, is_of_tool(one->string) ? SOURCE_TAKEN : SOURCE_LEFT_OUT);
}

/* Its labels select Jobs and pods, so they matter only to a job that still has some; kube_template.c has read those. */
static void sort_template(const cJSON *template)
{
    const cJSON *metadata = source_object(template, "metadata");
    source_mark_members(metadata, NAMES("labels"), SOURCE_TAKEN);
    sort_metadata(metadata);
}

static void sort_security(const cJSON *owner)
{
    source_mark_members(source_object(owner, "securityContext"),
                        NAMES("allowPrivilegeEscalation", "appArmorProfile", "capabilities", "fsGroupChangePolicy",
                              "privileged", "procMount", "readOnlyRootFilesystem", "seLinuxChangePolicy",
                              "seLinuxOptions", "seccompProfile", "sysctls"),
                        SOURCE_LEFT_OUT);
    source_default(source_peek(owner, "securityContext"), "runAsNonRoot", "false");
}

static void sort_container(const cJSON *container)
{
    (void)source_text(container, "name");
    (void)source_choice(container, "imagePullPolicy", NAMES("Always", "IfNotPresent", "Never"), 0);
    source_default(container, "terminationMessagePath", "\"/dev/termination-log\"");
    source_default(container, "terminationMessagePolicy", "\"File\"");
    source_default(container, "stdin", "false");
    source_default(container, "tty", "false");
    sort_security(container);
    source_mark_members(container,
                        NAMES("livenessProbe", "ports", "readinessProbe", "resizePolicy", "resources", "startupProbe",
                              "stdinOnce", "terminationMessagePath", "terminationMessagePolicy"),
                        SOURCE_LEFT_OUT);
}

static void sort_pod(const cJSON *pod)
{
    (void)source_choice(pod, "restartPolicy", NAMES("Never", "OnFailure"), 0); /* both retry up to backoffLimit */
    (void)source_bool(pod, "enableServiceLinks", true); /* the rules for variables assume that there are some */
    source_default(pod, "dnsPolicy", "\"ClusterFirst\"");
    source_default(pod, "schedulerName", "\"default-scheduler\"");
    source_default(pod, "terminationGracePeriodSeconds", "30");
    source_default(pod, "automountServiceAccountToken", "false");
    if (cJSON_Compare(source_peek(pod, "serviceAccount"), source_peek(pod, "serviceAccountName"), true))
        (void)source_text(pod, "serviceAccount"); /* the API server copies it */
    sort_security(pod);
    source_mark_members(
        pod,
        NAMES("affinity", "automountServiceAccountToken", "dnsConfig", "dnsPolicy", "hostAliases", "hostIPC",
              "hostNetwork", "hostPID", "hostUsers", "hostname", "hostnameOverride", "imagePullSecrets", "nodeName",
              "nodeSelector", "os", "overhead", "preemptionPolicy", "priority", "priorityClassName", "readinessGates",
              "resourceClaims", "resources", "runtimeClassName", "schedulerName", "serviceAccount",
              "serviceAccountName", "setHostnameAsFQDN", "shareProcessNamespace", "subdomain",
              "terminationGracePeriodSeconds", "tolerations", "topologySpreadConstraints", "volumes"),
        SOURCE_LEFT_OUT);
}

static void sort_job(const cJSON *job)
{
    source_default(job, "completionMode", "\"NonIndexed\"");
    source_default(job, "manualSelector", "false");
    source_mark_members(
        job, NAMES("manualSelector", "podFailurePolicy", "podReplacementPolicy", "selector", "ttlSecondsAfterFinished"),
        SOURCE_LEFT_OUT);
}

static void sort_cron_job(const struct kube_parts *parts)
{
    (void)source_choice(parts->manifest, "apiVersion", NAMES("batch/v1", "batch/v1beta1", "batch/v2alpha1"), 0);
    source_mark_members(parts->manifest, NAMES("kind", "status"), SOURCE_TAKEN);
    source_default(parts->spec, "successfulJobsHistoryLimit", "3");
    source_default(parts->spec, "failedJobsHistoryLimit", "1");
    source_mark_members(parts->spec, NAMES("successfulJobsHistoryLimit", "failedJobsHistoryLimit"), SOURCE_LEFT_OUT);
    sort_metadata(parts->metadata);
}

void kube_fields_report(const struct kube_parts *parts, bool keeps_pod, struct buffer *remarks)
{
    sort_cron_job(parts);
    sort_template(parts->job_template);
    sort_job(parts->job);
    if (!keeps_pod) {
        sort_template(parts->pod_template);
        sort_pod(parts->pod);
        sort_container(parts->container);
        source_report(parts->container, " of the container", remarks);
        source_report(parts->pod, " of the pod", remarks);
    }
    source_report(parts->job, " of the Job", remarks);
    source_report(parts->manifest, "", remarks);
}
