/* The agent's clocks. */
#ifndef CHRONOS_AGENT_CLOCKS_H
#define CHRONOS_AGENT_CLOCKS_H

#include <stdint.h>

/* CLOCK_BOOTTIME: nobody can set it, and it counts the time of a suspend. */
int64_t boottime_ms(void);
int64_t walltime_ms(void);

#endif
