/* The executor `ssh` (docs/guides/ssh.md): its times, and the rules for the names and host keys of a job. Pure. */
#ifndef CHRONOS_LIB_BASE_JOBS_SSH_TARGET_H
#define CHRONOS_LIB_BASE_JOBS_SSH_TARGET_H

#include "lib/base/buffer.h"

#define SSH_EXECUTOR "ssh"
#define SSH_PLUGIN "chronos-ssh" /* the program; it tells this executor from a third-party one with the same id */

enum {
    SSH_SILENCE_MS = 60 * 1000,      /* the target stops a command after so long without a heartbeat */
    SSH_SILENCE_GRACE_MS = 6 * 1000, /* and kills it so much later */
    /* So long after the end of its client, a remote command has stopped. Until then, its attempt must stay open. */
    SSH_STOP_MS = 70 * 1000,
    SSH_NAME_MAX = 255,
};

#define SSH_NAME_RULE "may have only letters, digits and .-_:@, and must not begin with -"

/* Whether a host or a user can have this name. ssh never takes such a name for an option. */
bool ssh_name_is_valid(const char *name);
/* Whether a shell can export a variable with this name. */
bool ssh_variable_is_valid(const char *name);

/* One line of `host_key`: "[HOST[,HOST]...] TYPE KEY [COMMENT]". It borrows from the text. */
struct ssh_host_key {
    struct bytes hosts; /* empty: the key is for any host of the job */
    struct bytes type, key;
    bool is_valid;
};

/* Reads the next line that is neither blank nor a comment, and moves *at past it. False: the text has ended. */
bool ssh_host_key_next(const char **at, struct ssh_host_key *ret);
/* Removes the first name from such a list of hosts, and returns it. The name of "[db1]:2222" is db1. */
struct bytes ssh_hosts_take(struct bytes *hosts);
/* Whether the line is valid, and has this host among its hosts. */
bool ssh_host_key_names(const struct ssh_host_key *key, const char *host);

#endif
