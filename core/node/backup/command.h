/* A program that gets a snapshot on its standard input: the command of the configuration, or a drill. */
#ifndef CHRONOS_NODE_BACKUP_COMMAND_H
#define CHRONOS_NODE_BACKUP_COMMAND_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/base/error.h"

/* Ends a backup from another thread. */
struct backup_stop {
    atomic_bool is_wanted;
    _Atomic int64_t grace_ms; /* between asking the command to end and killing it; set before is_wanted */
};

struct backup_command {
    const char *what;             /* its name in messages */
    const char *const *words;     /* path of the program and its arguments, ended by NULL */
    const char *const *variables; /* NAME=value, ended by NULL; they replace those of this process */
    const char *file;             /* the snapshot */
    struct backup_stop *stop;
    void (*output)(void *arg, const char *data, size_t size); /* of both streams */
    void *arg;
};

/* Runs the command with the environment of this process, in a process group of its own, and waits for its end. OK:
 * exit code 0. *ret_code: the exit code; -1: none. CANCELLED: `stop` came first. */
must_use enum status backup_command_run(const struct backup_command *command, int *ret_code, struct error *err);

#endif
