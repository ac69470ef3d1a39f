/* For plugins, not part of the ABI: reads the details of a notification. */
#ifndef CHRONOS_PLUGIN_CONTEXT_H
#define CHRONOS_PLUGIN_CONTEXT_H

#include <string.h>

#include "executor.h"

/* An executor that delivers a notification in parts may begin the message of a failed attempt with this text, its own
 * words for the progress, and "] ". Later attempts get that beginning under the key "progress", also on another node.
 * Hosts before Chronos 0.3.0 do not pass it on. */
#define PLUGIN_PROGRESS_PREFIX "[progress: "

/* Number of entries; 0 for a run that is no notification, and with an older host. */
static inline uint64_t plugin_context_count(const struct chronos_run *run)
{
    return CHRONOS_HAS(run, struct chronos_run, n_context) ? run->n_context : 0;
}

/* The first value of `key`; for keys of events, that of the most serious event. NULL: none. */
static inline const char *plugin_context_get(const struct chronos_run *run, const char *key)
{
    uint64_t i, count = plugin_context_count(run);

    for (i = 0; i < count; i++) {
        if (strcmp((const char *)run->context[i].key.data, key) == 0) {
            return (const char *)run->context[i].value.data;
        }
    }
    return NULL;
}

/* True for the jobs behind notifiers; users can't give such names. For validate(), where no context exists yet. */
static inline int plugin_context_is_notifier(const struct chronos_run *run)
{
    return strncmp(run->job_name, "notifier:", 9) == 0;
}

#endif
