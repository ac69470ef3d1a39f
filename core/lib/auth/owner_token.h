/* The private token file of a node without tokens, for an owner whom the node cannot recognize by the socket. The node
 * writes it, and chronosctl reads it.
 *
 * The file is /tmp/chronos-UID/ADDRESS-PORT.token, because sudo changes the environment, and the user cannot read
 * root's data directory. Its name has the loopback address that the node holds, so the token never goes to another
 * program. The node locks the file, so the file of a killed node does not count. */
#ifndef CHRONOS_LIB_AUTH_OWNER_TOKEN_H
#define CHRONOS_LIB_AUTH_OWNER_TOKEN_H

#include <netinet/in.h>
#include <sys/types.h>

#include "lib/auth/token.h"

enum { OWNER_TOKEN_PATH_SIZE = 96 };

struct owner_token_file {
    char path[OWNER_TOKEN_PATH_SIZE]; /* "": there is no file, and the descriptors are not set */
    int directory, file;
};

/* Returns the user who has started this process: the caller of sudo, or else the user of the process. */
uid_t owner_token_user(void);
void owner_token_directory(uid_t user, char out[OWNER_TOKEN_PATH_SIZE]);

/* Writes the file for owner_token_user(). `address` has IPv4 as ::ffff:a.b.c.d. */
must_use enum status owner_token_write(const struct in6_addr *address, uint16_t port, const char *token,
                                       struct owner_token_file *ret, struct error *err);
void owner_token_delete(struct owner_token_file *file); /* accepts a zeroed one */
/* False: no running node of this user has written a file for that address. */
bool owner_token_read(const struct in6_addr *address, uint16_t port, char out[TOKEN_TEXT_SIZE]);

#endif
