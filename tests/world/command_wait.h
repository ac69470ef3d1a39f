/* How a command waits on simulated time: it writes the milliseconds as an int64_t to this descriptor, and reads a byte.
 */
#ifndef CHRONOS_TESTS_WORLD_COMMAND_WAIT_H
#define CHRONOS_TESTS_WORLD_COMMAND_WAIT_H

enum { COMMAND_WAIT_FD = 100 };

#endif
