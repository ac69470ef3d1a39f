/* Records the current plugin call of each thread, so that a crash can be attributed to plugin, function and run.
 */
#ifndef CHRONOS_LIB_PLUGIN_CALL_H
#define CHRONOS_LIB_PLUGIN_CALL_H

#include "lib/base/id.h"
#include "lib/plugin/registry.h"

struct plugin_call {
    const struct plugin_component *component;
    const char *function;
    const char *job;     /* its name; "": the call is for none */
    struct id execution; /* zero: the call is for no run */
    struct plugin_call *outer;
};
/* The struct is borrowed until plugin_call_end. Calls can be nested. The first one gives the thread a stack for signal
 * handlers, because a plugin may use up the normal one. */
void plugin_call_begin(struct plugin_call *call);
void plugin_call_end(const struct plugin_call *call);

/* Both for signal handlers, too. */
const struct plugin_call *plugin_call_current(void); /* of this thread; NULL: none */
bool plugin_call_any(void);                          /* this thread has called plugins, so it is not a plugin's own */

#endif
