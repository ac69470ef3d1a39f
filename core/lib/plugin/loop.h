/* The extension CHRONOS_LOOP of one instance. */
#ifndef CHRONOS_LIB_PLUGIN_LOOP_H
#define CHRONOS_LIB_PLUGIN_LOOP_H

#include <chronos/plugin.h>

#include "lib/base/clock.h"

struct plugin_loop;

/* NULL: no memory or descriptor is left. The clock is borrowed. */
struct plugin_loop *plugin_loop_new(const struct clock *clock);
void plugin_loop_free(struct plugin_loop *loop); /* accepts NULL */
int plugin_loop_fd(const struct plugin_loop *loop);
void plugin_loop_run(struct plugin_loop *loop);

/* [executor] or [setup]; INVALID or NOMEM. */
int32_t plugin_loop_watch(struct plugin_loop *loop, int fd, uint32_t events, chronos_loop_ready ready, void *arg);
int32_t plugin_loop_start_timer(struct plugin_loop *loop, uint64_t delay_ms, chronos_loop_due due, void *arg,
                                uint64_t *ret_timer);
int32_t plugin_loop_stop_timer(struct plugin_loop *loop, uint64_t timer);

#endif
