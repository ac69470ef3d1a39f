/* What the agent needs from the operating system. */
#ifndef CHRONOS_AGENT_SYSTEM_H
#define CHRONOS_AGENT_SYSTEM_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/error.h"

/* docs/reference/agent.md, "Exit codes". */
enum agent_exit {
    AGENT_EXIT_OK = 0,
    AGENT_EXIT_FAILED = 1,
    AGENT_EXIT_USAGE = 2,
    AGENT_EXIT_NOT_RUNNING = 3,
    AGENT_EXIT_UNREACHABLE = 69,
    AGENT_EXIT_REFUSED = 77,
    AGENT_EXIT_CONFIG = 78,
};

#define AGENT_NETWORK_USER "chronos-agent"
#define AGENT_JOBS_USER "chronos-jobs"

enum { BOOT_ID_SIZE = 16, MACHINE_TEXT_SIZE = 64, SYSTEM_NAME_SIZE = 128 };

/* Prints "chronos agent: " and the text to standard error, and returns `code`. */
int complain(int code, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* CLOCK_BOOTTIME: nobody can set it, and it counts the time of a suspend. */
int64_t boottime_ms(void);
int64_t walltime_ms(void);

/* Random bytes if the kernel does not tell: then each start of the agent counts as a reboot, which is safe. */
void boot_id_read(uint8_t out[BOOT_ID_SIZE]);

/* What tells this machine from its clones. A member is "" if it cannot be read; only root can read the UUID. */
struct machine {
    char id[MACHINE_TEXT_SIZE], uuid[MACHINE_TEXT_SIZE];
};
void machine_read(struct machine *ret);
/* NULL, or the name of the part that differs. A part that one side lacks does not count. */
const char *machine_difference(const struct machine *stored, const struct machine *present);

/* PRETTY_NAME of os-release(5), or the kernel's name. */
void system_name_read(char out[SYSTEM_NAME_SIZE]);
/* The name of the effective user, or its number if it has none. */
void user_name_read(char *out, size_t out_size);

/* As root: becomes AGENT_NETWORK_USER, or nobody, for good. Any user: can gain no privilege afterwards. */
must_use enum status privileges_drop(struct error *err);

/* Sends lines of sd_notify(3). Does nothing without $NOTIFY_SOCKET. */
void service_notify(const char *lines);
/* How often the service manager wants WATCHDOG=1; 0: never. */
int64_t service_watchdog_ms(void);

/* Waits for poll(2) events until `deadline_ms` of boottime_ms. False: the time is over. */
bool fd_wait(int fd, short events, int64_t deadline_ms);
/* Sends all bytes on a nonblocking socket. False sets errno, to ETIMEDOUT at the deadline. */
bool fd_send_all(int fd, struct bytes data, int64_t deadline_ms);
/* Sends what a nonblocking socket takes, and removes it with buffer_drop. False: the socket is broken. */
bool fd_send_some(int fd, struct buffer *out);
void fd_close(int *fd); /* accepts -1, and sets it */

/* As buffer_consume and buffer_deinit, for buffers with secrets: they overwrite the bytes. */
void buffer_drop(struct buffer *buffer, size_t size);
void buffer_erase(struct buffer *buffer);

/* Copies as much as fits, and does not split a character. */
void text_copy(char *out, size_t out_size, const char *text);
#define TEXT_COPY(array, text) text_copy(array, sizeof(array), text)
/* Replaces control characters, so that a text from the network is safe on a terminal. */
void text_make_printable(char *text);

#endif
