#include "config.h"

#include <chronos/plugin_values.h>
#include <chronos/secret_reference.h>

#include "../run_params.h"
#include "client/request.h"
#include "forms.h"
#include "json_build.h"
#include "labels.h"
#include "rules.h"

#define refuse(err, ...) (plugin_error(err, CHRONOS_INVALID, 0, __VA_ARGS__) == CHRONOS_OK)

cJSON *literal_new(const char *text)
{
    char *escaped = malloc(2 * strlen(text) + 1), *at = escaped;

    if (escaped == NULL) {
        return NULL;
    }
    for (; *text != '\0'; text++) {
        if (text[0] == '$' && (text[1] == '$' || text[1] == '(')) {
            *at++ = '$';
        }
        *at++ = *text;
    }
    *at = '\0';
    cJSON *item = cJSON_CreateString(escaped);
    free(escaped);
    return item;
}

const char *template_account(const cJSON *template)
{
    const char *name = json_text_at(template, "spec.serviceAccountName");

    name = name[0] != '\0' ? name : json_text_at(template, "spec.serviceAccount"); /* an older name that still works */
    return name[0] != '\0' ? name : "default";
}

cJSON *template_main_container(const cJSON *template, const struct chronos_run *run)
{
    const cJSON *containers = json_at(template, "spec.containers");
    const char *name = run_param_text(run, "container");

    return name != NULL ? json_find(containers, "name", name) : cJSON_GetArrayItem(containers, 0);
}

/* --- single options --- */

bool is_user(const char *text)
{
    return strcmp(text, "image") == 0 ||
           (strlen(text) <= 10 && strspn(text, "0123456789") == strlen(text) && strtoll(text, NULL, 10) <= INT32_MAX);
}

/* It is also a key of the Secret. */
static bool is_variable_name(const char *name)
{
    static const char letters[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_0123456789-.";

    return secret_variable_size(name) > 0 && strspn(name, letters) == strlen(name) && strlen(name) < OBJECT_NAME_SIZE;
}

static bool check_param(const struct chronos_param *param, struct chronos_error *err)
{
    const char *text = param_text(param);

    if (param_is(param, "env")) {
        return is_variable_name(param->key) ||
               refuse(err, "env: \"%.80s\" is not the name of a variable; use letters, digits and _", param->key);
    }
    if (param_is(param, "labels")) {
        const char *problem = label_problem(param->key, text_has_secret(text) ? "" : text);
        return problem == NULL || refuse(err, "labels: \"%.80s\" %s", param->key, problem);
    }
    if (text_has_secret(text)) {
        return (param->type != CHRONOS_OPTION_JSON && !param_is(param, "container")) ||
               refuse(err, "%s: references are not resolved here; put the reference into env, and use that variable",
                      param->name);
    }
    if ((param_is(param, "namespace") && !is_namespace_name(text)) ||
        (param_is(param, "service_account") && !is_object_name(text))) {
        return refuse(err, "%s: \"%.80s\" is not a name in Kubernetes; use a-z, 0-9 and -", param->name, text);
    }
    return !param_is(param, "user") || is_user(text) || refuse(err, "user: " USER_FORM);
}

static bool check_params(const struct chronos_run *run, struct chronos_error *err)
{
    static const char *const short_form[] = {"image", "command", "args",           "resources",
                                             "user",  "pull",    "service_account"};
    const bool has_template = run_param(run, "pod_template") != NULL;

    for (uint32_t i = 0; i < run->n_params; i++) {
        if (!check_param(&run->params[i], err)) {
            return false;
        }
    }
    for (size_t i = 0; has_template && i < sizeof(short_form) / sizeof(short_form[0]); i++) {
        if (run_param(run, short_form[i]) != NULL) {
            return refuse(err, "%s: not possible together with pod_template; set it in the template", short_form[i]);
        }
    }
    if (run_param(run, "args") != NULL && run_param(run, "command") != NULL &&
        run_param_text(run, "command")[0] == '"') {
        return refuse(
            err,
            "args: a command that is a text would not get them; put them into the text, or write command as a list");
    }
    if (!has_template && run_param(run, "image") == NULL) {
        return refuse(err, "image: the job needs an image or a pod_template");
    }
    return has_template || run_param(run, "container") == NULL ||
           refuse(err, "container: names a container of pod_template, which the job does not have");
}

int32_t config_check_secrets(const struct chronos_run *run, struct chronos_error *err)
{
    for (uint32_t i = 0; i < run->n_params; i++) {
        if (plugin_param_holds_secret(run, i) && !param_is(&run->params[i], "env")) {
            return plugin_error(err, CHRONOS_INVALID, 0,
                                "%s: a secret would be readable in the pod's spec; use a plain variable, or env",
                                run->params[i].name);
        }
    }
    return CHRONOS_OK;
}

bool config_is_resolved(const struct chronos_run *run)
{
    for (uint32_t i = 0; i < run->n_params; i++) {
        if (!param_is(&run->params[i], "env") && text_has_secret(param_text(&run->params[i]))) {
            return false;
        }
    }
    return true;
}

/* --- the short form --- */

static bool fits(bool is_done, struct chronos_error *err)
{
    return is_done || plugin_error_retryable(err, CHRONOS_NOMEM, 0, "no memory for the pod template") == CHRONOS_OK;
}

static bool add_words(cJSON *container, const char *name, const cJSON *words, struct chronos_error *err)
{
    const bool is_script = cJSON_IsString(words) && words->valuestring[0] != '\0' && strcmp(name, "command") == 0;
    const cJSON *word;

    if (!is_script && (!json_is_text_list(words) || words->child == NULL)) {
        return refuse(err, "%s: write %sa list of texts, with numbers in quotes", name,
                      strcmp(name, "command") == 0 ? "a text, or " : "");
    }
    cJSON *list = is_script ? cJSON_Parse("[\"/bin/sh\",\"-c\"]") : cJSON_CreateArray();
    bool is_whole = !is_script || json_append(list, literal_new(words->valuestring));
    cJSON_ArrayForEach(word, words) {
        is_whole = is_whole && json_append(list, literal_new(word->valuestring));
    }
    return fits(json_put(container, name, json_if(is_whole, list)), err);
}

static bool add_resources(cJSON *container, const char *name, const cJSON *resources, struct chronos_error *err)
{
    bool has_form = cJSON_IsObject(resources);
    const cJSON *group;

    cJSON_ArrayForEach(group, resources) {
        has_form = has_form && cJSON_IsObject(group) &&
                   (strcmp(group->string, "requests") == 0 || strcmp(group->string, "limits") == 0);
    }
    return has_form ? fits(json_put(container, name, cJSON_Duplicate(resources, true)), err)
                    : refuse(err, "resources: write {requests: {cpu: 500m}, limits: {memory: 1Gi}}");
}

static bool add_option(cJSON *container, const struct chronos_run *run, const char *name,
                       bool (*add)(cJSON *, const char *, const cJSON *, struct chronos_error *),
                       struct chronos_error *err)
{
    const char *text = run_param_text(run, name);
    cJSON *value = text != NULL ? cJSON_Parse(text) : NULL;
    const bool is_added = text == NULL || add(container, name, value, err);

    cJSON_Delete(value);
    return is_added;
}

/* Most images name no user. The level `restricted` lets them run only with a user id from the pod. */
static bool add_security(cJSON *container, const char *user)
{
    cJSON *context =
        cJSON_Parse("{\"allowPrivilegeEscalation\":false,\"seccompProfile\":{\"type\":\"RuntimeDefault\"}}");
    const bool is_of_image = strcmp(user, "image") == 0;
    const double id = strtod(user, NULL);

    return json_put(container, "securityContext", context) &&
           (is_of_image || (json_put(context, "runAsUser", cJSON_CreateNumber(id)) &&
                            json_put(context, "runAsGroup", cJSON_CreateNumber(id)))) &&
           ((!is_of_image && id < 1) || (json_put(context, "runAsNonRoot", cJSON_CreateTrue()) &&
                                         json_put(context, "capabilities", cJSON_Parse("{\"drop\":[\"ALL\"]}"))));
}

static const char *pull_policy(const char *pull)
{
    return strcmp(pull, "always") == 0 ? "Always" : strcmp(pull, "never") == 0 ? "Never" : "IfNotPresent";
}

static cJSON *short_template(const struct chronos_run *run, const char *default_user, struct chronos_error *err)
{
    cJSON *template = cJSON_Parse("{\"spec\":{\"containers\":[{\"name\":\"main\"}]}}");
    cJSON *spec = json_member(template, "spec"), *container = template_main_container(template, run);
    const char *account = run_param_text(run, "service_account"), *pull = run_param_text(run, "pull");
    const char *user = run_param_text(run, "user");
    const bool has_base = json_put_text(container, "image", run_param_text(run, "image")) &&
                          (pull == NULL || json_put_text(container, "imagePullPolicy", pull_policy(pull))) &&
                          add_security(container, user != NULL ? user : default_user) &&
                          (account != NULL ? json_put_text(spec, "serviceAccountName", account)
                                           : json_put(spec, "automountServiceAccountToken", cJSON_CreateFalse()));

    return json_if(fits(has_base, err) && add_option(container, run, "command", add_words, err) &&
                       add_option(container, run, "args", add_words, err) &&
                       add_option(container, run, "resources", add_resources, err) && forms_check(container, "", err),
                   template);
}

/* --- a whole template: only what the executor reads or changes. The API server checks the rest. --- */

static bool is_absent_or(const cJSON *value, cJSON_bool (*is_kind)(const cJSON *))
{
    return value == NULL || cJSON_IsNull(value) || is_kind(value);
}

static bool check_containers(const cJSON *list, struct chronos_error *err)
{
    const cJSON *container;

    cJSON_ArrayForEach(container, list) {
        if (!is_namespace_name(json_text_at(container, "name"))) {
            return refuse(err, "pod_template: each of spec.%s needs a name of a-z, 0-9 and -", list->string);
        }
        if (!is_absent_or(json_member(container, "env"), cJSON_IsArray)) {
            return refuse(err, "pod_template: env of a container is a list of {name, value}");
        }
        char prefix[NAMESPACE_SIZE + 32];
        (void)snprintf(prefix, sizeof(prefix), "pod_template: container %.63s: ", json_text_at(container, "name"));
        if (!forms_check(container, prefix, err)) {
            return false;
        }
    }
    return true;
}

static bool check_template(const cJSON *template, const struct chronos_run *run, struct chronos_error *err)
{
    const cJSON *containers = json_at(template, "spec.containers"), *inits = json_at(template, "spec.initContainers");

    if (!cJSON_IsArray(containers) || containers->child == NULL || !is_absent_or(inits, cJSON_IsArray)) {
        return refuse(err, "pod_template: write {spec: {containers: [{name: ..., image: ...}]}}");
    }
    if (!is_absent_or(json_member(template, "metadata"), cJSON_IsObject) ||
        !is_absent_or(json_at(template, "metadata.labels"), cJSON_IsObject)) {
        return refuse(err, "pod_template: metadata and its labels are objects");
    }
    return check_containers(containers, err) && check_containers(inits, err) &&
           (template_main_container(template, run) != NULL ||
            refuse(err, "container: pod_template has no container \"%.80s\"", run_param_text(run, "container")));
}

cJSON *config_template(const struct chronos_run *run, const char *default_user, struct chronos_error *err)
{
    const char *text = run_param_text(run, "pod_template");

    if (!check_params(run, err)) {
        return NULL;
    }
    if (text == NULL) {
        return short_template(run, default_user, err);
    }
    cJSON *template = cJSON_Parse(text);
    return json_if(check_template(template, run, err), template);
}
