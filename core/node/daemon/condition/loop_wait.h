/* Shows another thread whether the event loop waits for a disk. The loop reads the state, so it stops at a page that
 * the kernel has evicted. The kernel then has it in uninterruptible sleep, unlike a loop that is busy, waits for a CPU,
 * or is stopped. */
#ifndef CHRONOS_NODE_DAEMON_CONDITION_LOOP_WAIT_H
#define CHRONOS_NODE_DAEMON_CONDITION_LOOP_WAIT_H

#include <stdint.h>

/* Call it on the loop. The caller closes the descriptor. -1: /proc is not mounted. */
int loop_wait_open(void);
/* Returns the number of the loop's uninterruptible sleep, which differs for each one; 0: it is in none. Any thread. */
uint64_t loop_wait_read(int fd);

#endif
