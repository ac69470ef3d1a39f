#include "labels.h"

#include <chronos/host.h>
#include <chronos/secret_reference.h>

#include "../run_params.h"
#include "json_build.h"
#include "rules.h"

#define ALPHANUMERIC "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"
#define FORM "at most 63 letters, digits, - _ and ., with a letter or digit at both ends"

static bool is_word(const char *text)
{
    const size_t size = strlen(text);

    return size > 0 && size <= 63 && strspn(text, ALPHANUMERIC "-_.") == size &&
           strchr(ALPHANUMERIC, text[0]) != NULL && strchr(ALPHANUMERIC, text[size - 1]) != NULL;
}

const char *label_problem(const char *name, const char *value)
{
    const char *slash = strchr(name, '/');
    char prefix[OBJECT_NAME_SIZE + 1];

    (void)snprintf(prefix, sizeof(prefix), "%.*s", slash != NULL ? (int)(slash - name) : 0, name);
    if (strcmp(prefix, "chronos.dev") == 0 || strcmp(name, LABEL_MANAGER) == 0) {
        return "is set by Chronos; remove it";
    }
    if (slash != NULL ? !is_object_name(prefix) || !is_word(slash + 1) : !is_word(name)) {
        return "is no name of a label; write [DOMAIN/]NAME with " FORM;
    }
    return value[0] == '\0' || is_word(value) ? NULL : "needs a value of " FORM;
}

static bool load_option(cJSON **ret, const struct chronos_host *host, const char *option, chronos_refuse refuse,
                        void *arg)
{
    const char *text = NULL;
    const cJSON *label;
    char sentence[256];

    if (host->ops->config_string(host, option, &text) != CHRONOS_OK) {
        return true;
    }
    if (!cJSON_IsObject(*ret = cJSON_Parse(text))) {
        refuse(arg, option, "write {NAME: VALUE}");
        return false;
    }
    cJSON_ArrayForEach(label, *ret) {
        const char *problem =
            cJSON_IsString(label) ? label_problem(label->string, label->valuestring) : "needs a value in quotes";
        if (problem != NULL) {
            (void)snprintf(sentence, sizeof(sentence), "\"%.80s\" %s", label->string, problem);
            refuse(arg, option, sentence);
            return false;
        }
    }
    return true;
}

bool node_labels_load(struct node_labels *node, const struct chronos_host *host, chronos_refuse refuse, void *arg)
{
    *node = (struct node_labels){0};
    const bool are_defaults_valid = load_option(&node->defaults, host, "default_labels", refuse, arg);

    return load_option(&node->fixed, host, "fixed_labels", refuse, arg) && are_defaults_valid;
}

void node_labels_deinit(struct node_labels *node)
{
    cJSON_Delete(node->defaults);
    cJSON_Delete(node->fixed);
    *node = (struct node_labels){0};
}

bool labels_admit(const struct node_labels *node, const struct chronos_run *run, struct chronos_error *err)
{
    for (uint32_t i = 0; i < run->n_params; i++) {
        const struct chronos_param *param = &run->params[i];
        const cJSON *fixed = param_is(param, "labels") ? json_member(node->fixed, param->key) : NULL;

        if (fixed != NULL && !text_has_secret(param_text(param)) &&
            strcmp(fixed->valuestring, param_text(param)) != 0) {
            (void)plugin_error(
                err, CHRONOS_INVALID, 0,
                "the label \"%.80s\" is \"%s\" in executors.kubernetes.fixed_labels; remove it from the job",
                param->key, fixed->valuestring);
            return false;
        }
    }
    return true;
}

cJSON *labels_new(const struct node_labels *node, const struct chronos_run *run)
{
    cJSON *labels = cJSON_CreateObject();
    bool fits = json_put_all(labels, node->defaults);

    for (uint32_t i = 0; i < run->n_params; i++) {
        const struct chronos_param *param = &run->params[i];

        fits = fits && (!param_is(param, "labels") || json_put_text(labels, param->key, param_text(param)));
    }
    return json_if(fits && json_put_all(labels, node->fixed), labels);
}
