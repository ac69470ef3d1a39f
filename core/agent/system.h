/* What the agent needs from the operating system. */
#ifndef CHRONOS_AGENT_SYSTEM_H
#define CHRONOS_AGENT_SYSTEM_H

#include <stdint.h>

/* CLOCK_BOOTTIME: nobody can set it, and it counts the time of a suspend. */
int64_t boottime_ms(void);

#endif
