/* Starts OpenSSH's client. It reads no file of its user, and gets the keys in files that exist only in memory. */
#ifndef EXECUTOR_SSH_CLIENT_H
#define EXECUTOR_SSH_CLIENT_H

#include <sys/types.h>

#include "lib/base/buffer.h"
#include "lib/base/error.h"

/* Where a job logs in. It borrows the texts. */
struct target {
    const char *host, *user; /* `user` NULL: the name of the local one */
    int port;
    int connect_timeout_s;
    const char *key, *host_keys;
};

struct client {
    pid_t pid;                 /* 0: it has been reaped */
    int input, output, errors; /* the ends of its pipes, which do not block; -1: closed */
    int key_file, host_file;
};

/* Starts `sh -s` on the target. INVALID: no retry can help. After a success, call client_end. */
must_use enum status client_start(const struct target *target, struct client *ret, struct error *err);
/* Takes the key out of the reach of other processes. Call it after the login. */
void client_hide_key(struct client *client);
/* Closes the connection. Returns the exit code of ssh, or -1 after a signal. */
int client_end(struct client *client);
void client_close_pipe(int *fd);

/* Connects without a login, and appends "TYPE KEY" and "SHA256:..." for the host key that the target offers. False: it
 * has offered none. Blocks. */
bool client_fetch_host_key(const struct target *target, struct buffer *key, struct buffer *fingerprint);

#endif
