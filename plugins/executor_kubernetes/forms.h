/* The forms of a container's image and resources, so that a job is refused when it is saved, not in its run. Pure. */
#ifndef EXECUTOR_KUBERNETES_FORMS_H
#define EXECUTOR_KUBERNETES_FORMS_H

#include <stdbool.h>

#include <cjson/cJSON.h>

#include <chronos/plugin.h>

/* Accepts what is absent, and an image with a reference. False: `err` names the field, after `prefix`. */
bool forms_check(const cJSON *container, const char *prefix, struct chronos_error *err);

#endif
