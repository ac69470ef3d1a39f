/* Runs that were missed while the machine was off must not start before its other services, such as a database.
 *
 * The units create the file $SERVICE_BOOT_MARK during a boot, and systemd deletes it after multi-user.target. An order
 * of the units would not do, because one unit that hangs would then stop all jobs. */
#ifndef CHRONOS_LIB_BASE_PROCESS_BOOT_H
#define CHRONOS_LIB_BASE_PROCESS_BOOT_H

#include <stdbool.h>
#include <stdint.h>

enum { BOOT_WAIT_MAX_MS = 2 * 60 * 1000, BOOT_LOOK_MS = 250 };

struct boot_wait {
    bool is_booting;  /* at the last look; it never becomes true again */
    int64_t began_ms; /* clock_boot_ms */
};

struct boot_wait boot_wait_begin(void); /* at the start of the program */
void boot_wait_look(struct boot_wait *wait);
/* Whether a run that was due at this time of the wall clock must wait. */
bool boot_wait_holds(const struct boot_wait *wait, int64_t due_ms);

#endif
