/* The parts of the converter for Kubernetes (kubernetes.c). */
#ifndef CHRONOS_CTL_MIGRATE_KUBE_INTERNAL_H
#define CHRONOS_CTL_MIGRATE_KUBE_INTERNAL_H

#include <cjson/cJSON.h>

#include "ctl/manifest/object_index.h"
#include "ctl/migrate/jobs.h"
#include "lib/base/buffer.h"

/* Tags of a job: NAMESPACE/NAME of its CronJob, and the UID if the manifest has one. */
#define KUBE_TAG "kubernetes-cronjob"
#define KUBE_UID_TAG "kubernetes-uid"
/* The annotation of a CronJob that `migrate suspend` has suspended; its value is the id of the job. */
#define KUBE_SUSPENDED_FOR "chronos.dev/suspended-for"

enum { KUBE_NAMESPACE_MAX = 63, KUBE_NAME_MAX = 253 };

/* --- nodes.c --- */

/* Parses one YAML document into nodes, with its aliases resolved but not expanded. libyaml's own loader has no limit
 * for the depth, and takes quadratic time for anchors. */

enum node_kind {
    NODE_PLAIN,  /* its text decides about its type */
    NODE_QUOTED, /* text, by quotes or by a tag */
    NODE_BINARY, /* !!binary, or text with a zero byte */
    NODE_LIST,
    NODE_OBJECT,
    NODE_ALIAS
};

struct node {
    struct node *first; /* the children: in an object each key, then its value. Of an alias: the node that it names */
    struct node *next;
    uint32_t line; /* from 0 */
    enum node_kind kind;
    char text[]; /* of a scalar */
};

struct nodes {
    struct node *root;   /* NULL: the document is empty, or has a problem */
    const char *problem; /* NULL: none */
    bool is_limit;       /* the problem is a limit, such as "more than 64 levels", and no error of syntax */
    uint32_t problem_line;
};

/* Counts each node against the limits of the migration, and stops if that has failed. */
struct nodes nodes_parse(struct migration *migration, struct bytes text);
void nodes_free(struct node *root); /* accepts NULL */

/* --- manifests.c --- */

/* Parses manifests of Kubernetes. They may have more than files of jobs: anchors, merge keys, 0644. */

/* Reads the document at *at, whose first line is *line, and moves both to the next one. Scalars have the type that
 * Kubernetes gives them (YAML 1.1); what JSON cannot hold is a cJSON_Raw that describes it. Warns of a duplicate key
 * and uses its last value. NULL for a document that is empty or invalid; warns of an invalid one and counts it as left
 * out. yaml_line_of gives the lines. */
cJSON *manifest_next(struct migration *migration, const char **at, unsigned *line);

/* As source_as_text, but never NULL: a number or boolean gives its text as written, all else "". */
const char *manifest_text(const cJSON *value);

/* --- container.c --- */

/* Converts a container of a pod to a command with an environment. The rules for $(NAME) and $$ are those of the kubelet
 * (third_party/forked/golang/expansion, and makeEnvironmentVariables). */

/* Adds `command` or `argv`, `env` and `cwd` to the job, and marks what it reads (source.h). Values from secrets
 * and config maps become references to files, below a folder for the namespace `space` (NULL: none). */
void container_convert(struct migration *migration, const cJSON *container, const char *space, cJSON *job,
                       struct buffer *remarks);

/* --- kube_command.c --- */

/* Writes the expanded arguments of a container as `command` or `argv`. */

/* Delimits a part of a text whose value is known only on the node. UTF-8 never has this byte. */
#define KUBE_HOLE "\xff"

struct kube_command {
    const cJSON *words; /* at least one string; a hole has the name of a variable */
    const struct object_index *env;
    const char *cwd; /* NULL: that of the image */
};

/* False: out of memory. */
bool kube_command_add(const struct kube_command *command, cJSON *job, struct buffer *remarks);

/* --- kube_fields.c --- */

/* Sorts the fields of a CronJob that no rule translates: defaults and bookkeeping of the API server, fields that cannot
 * change the command, and all others. */

/* Each is an opened object (source.h), or NULL. */
struct kube_parts {
    const cJSON *manifest, *metadata, *spec, *job_template, *job, *pod_template, *pod, *container;
};

/* Call it after all rules: it names each field that they have not read. */
void kube_fields_report(const struct kube_parts *parts, bool keeps_pod, struct buffer *remarks);

/* --- kube_template.c --- */

/* Adds the executor kubernetes with a copy of the pod template to the job. `space` NULL: no namespace. Returns why the
 * CronJob cannot become such a job, or NULL. */
const char *kube_template_add(struct migration *migration, const struct kube_parts *parts, const char *space,
                              cJSON *job, struct buffer *remarks);

/* --- kube_needs.c --- */

/* Says what the jobs with the executor kubernetes need of the nodes and of the cluster. */

/* Whether the first `size` bytes can name a namespace, or with dots a service account. */
bool kube_is_name(const char *text, size_t size, bool may_have_dots);
const char *kube_service_account(const cJSON *pod); /* never NULL */
void kube_needs_note(struct migration *migration);

#endif
