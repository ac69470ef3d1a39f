/* Asks the kernel which user owns the other end of a connection. Only a socket in this network namespace has an owner,
 * and only while a process holds it. Any thread; each thread that asks keeps one netlink socket open. */
#ifndef CHRONOS_LIB_BASE_PROCESS_SOCKET_OWNER_H
#define CHRONOS_LIB_BASE_PROCESS_SOCKET_OWNER_H

#include <sys/socket.h>
#include <sys/types.h>

/* `fd` is a connected TCP or Unix socket. False: the owner is unknown, or has no id in this user namespace. */
bool socket_peer_owner(int fd, uid_t *ret);
/* True for root and for the user of this process. */
bool user_is_own_or_root(uid_t user);
/* True if the kernel names this process's user as the owner of its socket that listens at `address`. If it does not,
 * socket_peer_owner cannot recognize that user either. */
bool socket_listener_is_own(const struct sockaddr_storage *address);

#endif
