#include "ctl/migrate/kube_internal.h"

#include <math.h>
#include <string.h>

#include "ctl/migrate/source.h"
#include "ctl/terminal/show.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/base/secret_reference.h"
#include "lib/base/value_reference.h"
#include "lib/yaml/shown.h"

enum { DEPTH_MAX = YAML_DEPTH_MAX - 4 }; /* above it in an exported file: the file, jobs, the job, config */
enum { LABELS_MAX = 64 };                /* of the executor's option */

struct copy {
    struct key_path path;
    struct buffer *remarks;
    bool is_too_deep, is_out_of_memory;
};

static void disable(struct copy *copy, const char *what)
{
    buffer_appendf(copy->remarks, MIGRATE_DISABLED "%s of the pod template %s", copy->path.text, what);
}

/* --- texts --- */

static bool begins_reference(const char *text)
{
    struct value_reference found;
    if (text[0] != '$' || text[1] != '{')
        return false;
    struct bytes rest = {text, 2 + strcspn(text + 2, "$")}; /* keeps the time linear */
    return secret_reference_size(text) > 0 || value_reference_next(&rest, &found);
}

/* Doubles the "$" of each reference, which the executor would refuse. The kubelet makes "$" of "$$" in the texts that
 * it expands, except within $(...). False: there is a reference that does not get its old form back. */
static bool append_escaped(struct buffer *out, const char *text, bool is_expanded)
{
    const char *last_closer = strrchr(text, ')');
    bool is_exact = true, is_in_name = false, is_after_operator = false;
    for (const char *at = text; *at != '\0'; at++) {
        if ((at == text || at[-1] != '$') && begins_reference(at)) {
            buffer_append_char(out, '$');
            is_exact = is_exact && is_expanded && !is_in_name;
        }
        buffer_append_char(out, *at);
        is_in_name =
            is_in_name ? *at != ')' : is_after_operator && *at == '(' && last_closer != NULL && last_closer > at;
        is_after_operator = *at == '$' && !is_after_operator && !is_in_name;
    }
    return is_exact;
}

static const char *skip_part(const char *path, const char *part)
{
    return path != NULL && strncmp(path, part, strlen(part)) == 0
               ? path + strlen(part) + strspn(path + strlen(part), "0123456789")
               : NULL;
}

/* True for the words of command and args, and the values of env. */
static bool is_expanded(const char *path)
{
    const char *first = skip_part(path, "spec.containers.");
    const char *rest = first != NULL ? first : skip_part(path, "spec.initContainers.");
    const char *ends[] = {skip_part(rest, ".command."), skip_part(rest, ".args."),
                          skip_part(skip_part(rest, ".env."), ".value")};
    for (size_t i = 0; i < sizeof ends / sizeof *ends; i++)
        if (ends[i] != NULL && *ends[i] == '\0')
            return true;
    return false;
}

static cJSON *copy_text(struct copy *copy, const char *text)
{
    struct buffer out;
    buffer_init(&out, 2 * MIGRATE_READ_BYTES_MAX);
    if (!append_escaped(&out, text, is_expanded(copy->path.text)))
        disable(copy, "has text such as ${env:NAME}, which Chronos refuses there; it has got a second \"$\"");
    cJSON *result = out.failed == STATUS_OK ? cJSON_CreateString(out.size > 0 ? out.data : "") : NULL;
    buffer_deinit(&out);
    return result;
}

/* --- values --- */

static cJSON *copy_value(struct copy *copy, const cJSON *value, int depth);

static bool is_usable(struct copy *copy, const cJSON *value)
{
    const char *key = value->string != NULL ? value->string : "";
    if (cJSON_IsRaw(value) || (cJSON_IsNumber(value) && !isfinite(value->valuedouble)))
        buffer_appendf(copy->remarks, MIGRATE_DISABLED "%s of the pod template is left out: it is %s", copy->path.text,
                       value->valuestring);
    else if (secret_text_has_reference(key) || value_reference_is_in((struct bytes){key, strlen(key)}))
        disable(copy, "is left out: Chronos refuses a reference in a name");
    else if (cJSON_IsString(value) && strcmp(value->valuestring, "********") == 0)
        disable(copy, "is left out: in a job, ******** stands for a stored secret");
    else
        return !cJSON_IsNull(value) || value->string == NULL; /* Kubernetes reads null as a missing member */
    return false;
}

static cJSON *copy_children(struct copy *copy, const cJSON *parent, int depth)
{
    const bool is_object = cJSON_IsObject(parent);
    cJSON *result = is_object ? cJSON_CreateObject() : cJSON_CreateArray();
    uint32_t index = 0;
    copy->is_too_deep |= depth > DEPTH_MAX;
    for (const cJSON *child = parent->child; child != NULL && !copy->is_too_deep; child = child->next, index++) {
        const size_t before =
            is_object ? key_path_push(&copy->path, child->string) : key_path_push_index(&copy->path, index);
        if (is_usable(copy, child)) {
            cJSON *one = copy_value(copy, child, depth + 1);
            if (!(is_object ? cJSON_AddItemToObject(result, child->string, one) : cJSON_AddItemToArray(result, one))) {
                cJSON_Delete(one);
                copy->is_out_of_memory = true;
            }
        }
        key_path_cut(&copy->path, before);
    }
    /* The API server adds an empty `metadata`. */
    if (depth == 1 && source_is_empty(source_peek(result, "metadata")))
        cJSON_DeleteItemFromObjectCaseSensitive(result, "metadata");
    return result;
}

/* Numbers and booleans of the source also have their text, so cJSON_Duplicate does not fit. */
static cJSON *copy_value(struct copy *copy, const cJSON *value, int depth)
{
    if (cJSON_IsString(value))
        return copy_text(copy, value->valuestring);
    if (!cJSON_IsNull(value) && is_expanded(copy->path.text))
        disable(copy, "is not text, which Kubernetes refuses: put it in quotes");
    if (cJSON_IsObject(value) || cJSON_IsArray(value))
        return copy_children(copy, value, depth);
    return cJSON_IsNumber(value) ? cJSON_CreateNumber(value->valuedouble)
           : cJSON_IsNull(value) ? cJSON_CreateNull()
                                 : cJSON_CreateBool(cJSON_IsTrue(value));
}

/* --- the job --- */

static void remark_differences(const cJSON *pod, struct buffer *remarks)
{
    const char *policy = manifest_text(source_peek(pod, "restartPolicy"));
    const cJSON *containers = source_peek(pod, "containers"), *one;
    if (strcmp(policy, "OnFailure") == 0)
        buffer_append_string(remarks, "\nrestartPolicy OnFailure becomes Never: each retry has a new pod, which runs "
                                      "the init containers again and has an empty emptyDir");
    else if (*policy != '\0' && strcmp(policy, "Never") != 0)
        buffer_appendf(remarks, MIGRATE_DISABLED "restartPolicy of the pod is \"%s\", which is not an allowed value",
                       text_shown(policy, strlen(policy)).text);
    if (cJSON_GetArraySize(containers) > 1)
        buffer_append_string(remarks, "\nall containers must succeed, and the output of the run is that of the first");
    cJSON_ArrayForEach(one, containers)
        if (source_is_empty(source_peek(one, "image")))
            return buffer_append_string(remarks, MIGRATE_DISABLED "a container has no image");
}

static bool is_missing_or(const cJSON *value, cJSON_bool (*has_type)(const cJSON *))
{
    return value == NULL || has_type(value);
}

static bool are_containers(const cJSON *list)
{
    const cJSON *one;
    cJSON_ArrayForEach(one, list) {
        const char *name = json_get_string(one, "name");
        if (name == NULL || !kube_is_name(name, strlen(name), false) ||
            !is_missing_or(source_peek(one, "env"), cJSON_IsArray))
            return false;
    }
    return is_missing_or(list, cJSON_IsArray);
}

/* The executor refuses these when the job is saved, and `job apply` then refuses the whole file. */
static const char *find_refusal(const cJSON *template)
{
    const cJSON *pod = source_peek(template, "spec"), *metadata = source_peek(template, "metadata");
    if (!is_missing_or(metadata, cJSON_IsObject) || !is_missing_or(source_peek(metadata, "labels"), cJSON_IsObject))
        return "the metadata of its pod template, or their labels, are not an object";
    if (!are_containers(source_peek(pod, "containers")) || !are_containers(source_peek(pod, "initContainers")))
        return "a container has no valid name, or its env is not a list";
    return NULL;
}

static bool is_label_word(const char *text)
{
    static const char letters[] = "-_.ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
    const size_t size = strlen(text);
    return size > 0 && size <= 63 && strspn(text, letters) == size && strchr("-_.", text[0]) == NULL &&
           strchr("-_.", text[size - 1]) == NULL;
}

static bool is_label(const char *name, const char *value)
{
    const char *slash = strchr(name, '/');
    return (slash == NULL || kube_is_name(name, (size_t)(slash - name), true)) &&
           is_label_word(slash != NULL ? slash + 1 : name) && (*value == '\0' || is_label_word(value));
}

/* A label can choose a queue or pass a policy, so one that is lost disables the job. The executor sets its own. */
static void add_labels(const cJSON *job_template, cJSON *config)
{
    const cJSON *given = source_object(source_object(job_template, "metadata"), "labels"), *label;
    cJSON *labels = NULL;
    cJSON_ArrayForEach(label, given) {
        const char *value = source_as_text(label);
        if (value == NULL || strcmp(label->string, "app.kubernetes.io/managed-by") == 0)
            continue;
        if (strncmp(label->string, "chronos.dev/", 12) == 0) {
            source_mark(label, SOURCE_LEFT_OUT);
        } else if (!is_label(label->string, value) || cJSON_GetArraySize(labels) == LABELS_MAX) {
            source_mark(label, SOURCE_NOT_ALLOWED);
        } else {
            labels = labels != NULL ? labels : cJSON_AddObjectToObject(config, "labels");
            (void)cJSON_AddStringToObject(labels, label->string, value);
        }
    }
}

const char *kube_template_add(struct migration *migration, const struct kube_parts *parts, const char *space,
                              cJSON *job, struct buffer *remarks)
{
    struct copy copy = {.remarks = remarks};
    cJSON *template = copy_children(&copy, parts->pod_template, 1);
    const char *problem =
        copy.is_too_deep ? "its pod template has more levels than a job can have" : find_refusal(template);
    (void)cJSON_AddStringToObject(job, "executor", "kubernetes");
    cJSON *config = cJSON_AddObjectToObject(job, "config");
    if (space != NULL)
        (void)cJSON_AddStringToObject(config, "namespace", space);
    add_labels(parts->job_template, config);
    if (copy.is_out_of_memory || !cJSON_AddItemToObject(config, "pod_template", template)) {
        cJSON_Delete(template);
        migration->failed = STATUS_NO_MEMORY;
    }
    remark_differences(parts->pod, remarks);
    source_mark(parts->pod_template, SOURCE_TAKEN);
    return problem;
}
