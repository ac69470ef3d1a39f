/* Which call into a plugin this thread makes, for CHRONOS_THREAD_CHECK. Set it before each call; there is no need to
 * reset it, because only a called plugin asks. */
#ifndef CHRONOS_LIB_PLUGIN_THREAD_H
#define CHRONOS_LIB_PLUGIN_THREAD_H

#include <chronos/plugin.h>

extern _Thread_local enum chronos_thread plugin_thread;

#endif
