/* An extension of the host for executors without threads of their own: callbacks on the [executor] thread, between the
 * calls of start() and cancel(). A callback has the rules of these calls: it must return at once.
 *
 * Ask for the table in create(); later the host answers NULL. Call its functions in create(), destroy(), calls with the
 * tag [executor] and callbacks; elsewhere they return MISUSE. No callback comes while destroy() runs, or after it. */
#ifndef CHRONOS_EXT_LOOP_H
#define CHRONOS_EXT_LOOP_H

#include "../abi.h"

#ifdef __cplusplus
extern "C" {
#endif

struct chronos_host;

/* An error or a hangup comes as each event that was asked for: read() or write() then tells which. */
enum chronos_loop_event { CHRONOS_LOOP_READ = 1, CHRONOS_LOOP_WRITE = 2 };

typedef void (*chronos_loop_ready)(void *arg, int32_t fd, uint32_t events);
typedef void (*chronos_loop_due)(void *arg);

#define CHRONOS_LOOP "chronos.host.loop/1"
struct chronos_loop {
    uint32_t struct_size;
    uint32_t reserved0; /* zero */
    /* Calls `ready` again and again while the descriptor has one of `events` (enum chronos_loop_event). Replaces what
     * was asked for this descriptor before; events 0 ends it, which must happen before the descriptor is closed.
     * INVALID: the descriptor is not open, or is a regular file. */
    int32_t (*watch)(const struct chronos_host *host, int32_t fd, uint32_t events, chronos_loop_ready ready, void *arg);
    /* Calls `due` once, after `delay_ms` of the host's monotonic clock. *out_timer is never 0 and never used again. */
    int32_t (*start_timer)(const struct chronos_host *host, uint64_t delay_ms, chronos_loop_due due, void *arg,
                           uint64_t *out_timer);
    /* NOTFOUND: the callback was called, or the timer was stopped. */
    int32_t (*stop_timer)(const struct chronos_host *host, uint64_t timer);
};

#ifdef __cplusplus
}
#endif

#endif
