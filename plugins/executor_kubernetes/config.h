/* The config of a job: its check, and the pod template that it stands for. Pure. */
#ifndef EXECUTOR_KUBERNETES_CONFIG_H
#define EXECUTOR_KUBERNETES_CONFIG_H

#include <stdbool.h>

#include <cjson/cJSON.h>

#include <chronos/executor.h>

/* Checks the config, with or without resolved references. The caller frees the template, which has at least one
 * container, and nothing of the run yet. `default_user`: as the option `user`. NULL: see `err`. */
cJSON *config_template(const struct chronos_run *run, const char *default_user, struct chronos_error *err);
/* Refuses a resolved secret outside of `env`. */
int32_t config_check_secrets(const struct chronos_run *run, struct chronos_error *err);
/* Whether all options but `env` are without references. */
bool config_is_resolved(const struct chronos_run *run);

#define USER_FORM "write a user id such as 1000, or \"image\""
bool is_user(const char *text);

/* Both are borrowed from a result of config_template(). */
const char *template_account(const cJSON *template);
cJSON *template_main_container(const cJSON *template, const struct chronos_run *run);

/* A JSON string that Kubernetes' expansion of $(NAME) turns into `text`. NULL: out of memory. */
cJSON *literal_new(const char *text);

#endif
