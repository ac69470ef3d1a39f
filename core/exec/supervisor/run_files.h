/* The folder runs/ of a node's data directory, through which a node finds the commands of its earlier processes.
 *
 *   NAME.lock          the supervisor NAME holds a POSIX lock on it while it lives
 *   NAME.guard         each of its guardians holds one until it has killed its commands; 0.6.0 has no such file
 *   NAME.socket        it listens there while it has attempts but no node
 *   RUN.NUMBER.output  the masked output stream of an attempt (exec/attempt/output_stream.h)
 *   RUN.NUMBER.state   the rest of that attempt: u32 CRC-32C and a run_state. It is replaced as a whole.
 *
 * A later version reads these files, so fields are only appended. All functions block. */
#ifndef CHRONOS_EXEC_SUPERVISOR_RUN_FILES_H
#define CHRONOS_EXEC_SUPERVISOR_RUN_FILES_H

#include <sys/types.h>
#include <sys/un.h>

#include "exec/attempt/attempts.h"

#define RUN_FILES_FOLDER "runs"
#define RUN_FILE_LOCK ".lock"
#define RUN_FILE_GUARD ".guard"
#define RUN_FILE_SOCKET ".socket"
#define RUN_FILE_OUTPUT ".output"
#define RUN_FILE_STATE ".state"

enum {
    RUN_FILE_NAME_SIZE = 80,
    RUN_STATE_REST_MAX = 32 << 10,
    RUN_STATE_MAX = (1 << 20) + RUN_LISTS_BYTES_MAX,
};

/* The name of a supervisor or of an attempt, without a suffix. */
struct run_file_name {
    char text[RUN_FILE_NAME_SIZE - sizeof RUN_FILE_SOCKET];
};
struct run_file_name run_file_name_of(const struct attempt *attempt);
/* False: the file has another suffix. */
must_use bool run_file_name_parse(const char *file, const char *suffix, struct run_file_name *ret);
/* False: it is not the name of an attempt. */
must_use bool run_file_name_key(const struct run_file_name *name, struct id *ret_execution, uint32_t *ret_number);

/* -1: see errno. */
int run_file_open(int folder, const struct run_file_name *name, const char *suffix, int flags);
void run_file_remove(int folder, const struct run_file_name *name, const char *suffix);
/* The path leads through the descriptor, because the folder's own path may be too long for an address. */
struct sockaddr_un run_file_socket(int folder, const struct run_file_name *name);

/* Whether the supervisor lives. *ret_pid is 0 if it is in another PID namespace. */
bool run_file_is_locked(int folder, const struct run_file_name *name, pid_t *ret_pid);
bool run_file_is_guarded(int folder, const struct run_file_name *name); /* one of its guardians lives */
void supervisor_files_remove(int folder, const struct run_file_name *name);

struct run_state {
    struct bytes identity; /* a whole blob of identity_put */
    uint64_t output_bytes; /* of all output so far */
    struct bytes rest;     /* of capture_read_rest */
    struct bytes result;   /* a report_record; empty: the attempt has not ended */
    uint64_t text_bytes;   /* with a result: what the output file has if it is complete */
};
/* A state with a result is durable on return. False: the disk has refused it. */
must_use bool run_state_write(int folder, const struct run_file_name *name, const struct run_state *state);
/* *ret borrows from `memory`, which this function initialises. False: the file is missing or damaged. */
must_use bool run_state_read(int folder, const struct run_file_name *name, struct buffer *memory,
                             struct run_state *ret);

/* Adds the text of the output file to a capture that may have its beginning already. */
void run_output_read(int folder, const struct run_file_name *name, struct capture *capture);
void run_files_remove(int folder, const struct run_file_name *name); /* those of an attempt */

#endif
