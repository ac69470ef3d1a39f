/* The extensions of the host (sdk/include/chronos/ext) for one instance. */
#ifndef CHRONOS_LIB_PLUGIN_EXTENSIONS_H
#define CHRONOS_LIB_PLUGIN_EXTENSIONS_H

#include "lib/base/error.h"
#include "lib/plugin/loop.h"
#include "lib/plugin/spawn.h"
#include "lib/plugin/thread.h"

/* The first member of what host->data points to, in each host that offers these extensions. */
struct plugin_extensions {
    const struct clock *clock;
    struct plugin_loop *loop;   /* NULL: the plugin has not asked for it */
    struct plugin_spawn *spawn; /* NULL: not an executor */
};

/* `clock` is borrowed. */
must_use enum status plugin_extensions_init(struct plugin_extensions *extensions, int32_t kind,
                                            const struct clock *clock, struct error *err);
void plugin_extensions_deinit(struct plugin_extensions *extensions); /* after destroy() */
/* NULL: the id is unknown, or not for this plugin or thread. [any] */
const void *plugin_extensions_get(struct plugin_extensions *extensions, const char *id);

#endif
