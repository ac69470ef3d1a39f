/* For plugins, not part of the ABI: reads the parameters of a run, and the outputs that its job declares. Pure. */
#ifndef CHRONOS_PLUGIN_VALUES_H
#define CHRONOS_PLUGIN_VALUES_H

#include <string.h>

#include "executor.h"

/* Both are 0 with an older host. */
static inline uint64_t plugin_parameter_count(const struct chronos_run *run)
{
    return CHRONOS_HAS(run, struct chronos_run, n_parameters) ? run->n_parameters : 0;
}

static inline uint64_t plugin_output_count(const struct chronos_run *run)
{
    return CHRONOS_HAS(run, struct chronos_run, n_outputs) ? run->n_outputs : 0;
}

/* NULL: the run has no such parameter. */
static inline const char *plugin_parameter_get(const struct chronos_run *run, const char *name)
{
    uint64_t i;

    for (i = 0; i < plugin_parameter_count(run); i++) {
        if (strcmp((const char *)run->parameters[i].key.data, name) == 0) {
            return (const char *)run->parameters[i].value.data;
        }
    }
    return NULL;
}

/* Whether run->params[index] holds a secret. */
static inline int plugin_param_holds_secret(const struct chronos_run *run, uint32_t index)
{
    return CHRONOS_HAS(run, struct chronos_run, holds_secret) && run->holds_secret != NULL &&
           run->holds_secret[index] != 0;
}

enum { PLUGIN_PARAMETER_VARIABLE_SIZE = 96 };

/* Returns `out`, with the name of the environment variable for a parameter: CHRONOS_PARAM_REGION for "region". */
static inline const char *plugin_parameter_variable(const struct chronos_kv *parameter,
                                                    char out[PLUGIN_PARAMETER_VARIABLE_SIZE])
{
    static const char prefix[] = "CHRONOS_PARAM_";
    const char *name = (const char *)parameter->key.data;
    size_t size = sizeof(prefix) - 1;

    memcpy(out, prefix, size);
    for (; *name != '\0' && size + 1 < PLUGIN_PARAMETER_VARIABLE_SIZE; name++) {
        out[size++] = (char)(*name >= 'a' && *name <= 'z' ? *name - 'a' + 'A' : *name);
    }
    out[size] = '\0';
    return out;
}

#endif
