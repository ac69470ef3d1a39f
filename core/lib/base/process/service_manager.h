/* The protocol of sd_notify(3): datagrams with lines "NAME=value" to the Unix socket $NOTIFY_SOCKET. Implemented here
 * because libsystemd would be a large dependency for four lines of text. One socket for the process.
 * One thread opens and closes it, and any thread may send in between. */
#ifndef CHRONOS_LIB_BASE_PROCESS_SERVICE_MANAGER_H
#define CHRONOS_LIB_BASE_PROCESS_SERVICE_MANAGER_H

#include <stdbool.h>
#include <stdint.h>

/* False: there is no service manager. Logs an invalid address. */
bool service_manager_open(void);
void service_manager_close(void);
/* False: not sent, or not open. */
bool service_manager_tell(const char *lines);
/* How often to send WATCHDOG=1; 0: never. */
int64_t service_manager_feed_ms(void);

#endif
