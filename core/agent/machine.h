/* What identifies and describes this machine. */
#ifndef CHRONOS_AGENT_MACHINE_H
#define CHRONOS_AGENT_MACHINE_H

#include <stdint.h>

enum { BOOT_ID_SIZE = 16, MACHINE_TEXT_SIZE = 64, SYSTEM_NAME_SIZE = 128 };

/* Random bytes if the kernel does not tell: then each start of the agent counts as a reboot, which is safe. */
void boot_id_read(uint8_t out[BOOT_ID_SIZE]);

/* When process 1 started, by clock_boot_ms: a container shares that clock with its machine. 0: unknown. */
int64_t system_start_read(void);

/* What tells this machine from its clones. A member is "" if it cannot be read; only root can read the UUID. */
struct machine {
    char id[MACHINE_TEXT_SIZE], uuid[MACHINE_TEXT_SIZE];
};
void machine_read(struct machine *ret);
/* NULL, or the name of the part that differs. A part that one side lacks does not count. */
const char *machine_difference(const struct machine *stored, const struct machine *present);

/* PRETTY_NAME of os-release(5), or the kernel's name. */
void system_name_read(char out[SYSTEM_NAME_SIZE]);

#endif
