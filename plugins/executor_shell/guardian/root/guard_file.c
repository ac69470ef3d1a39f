/* After the death of a supervisor, the node waits for the lock on its guard file (GUARDIAN_HOLD). If the root guardian
 * is killed too, its own lock ends before ExecStopPost= has ended the runs. So systemd gets a second lock, which
 * belongs to a descriptor in the unit's store (FileDescriptorStoreMax=). systemd closes it after ExecStopPost=. */
#include <fcntl.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "../../common/descriptors.h"
#include "root.h"

/* The protocol is that of sd_notify(3). */
static void store_in_systemd(const char *socket_path, int fd)
{
    static const char message[] = "FDSTORE=1\nFDPOLL=0\n";
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const size_t size = strnlen(socket_path, sizeof(address.sun_path));
    memcpy(address.sun_path, socket_path, size);
    if (address.sun_path[0] == '@') {
        address.sun_path[0] = '\0';
    }

    const int manager = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (manager < 0) {
        return;
    }
    const socklen_t address_size = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + size);
    if (connect(manager, (const struct sockaddr *)&address, address_size) == 0) {
        (void)descriptors_send(manager, message, sizeof(message) - 1, 0, &fd, 1);
    }
    (void)close(manager);
}

bool root_admit_guard_file(const struct root_rules *rules, int fd)
{
    struct stat status;
    if (fstat(fd, &status) != 0) {
        return false;
    }
    if (!S_ISREG(status.st_mode) || status.st_uid != rules->daemon_uid) {
        return false;
    }
    if (rules->notify_socket == NULL) {
        return true;
    }

    /* A lock on `fd` itself would also last as long as any copy that the node's processes have. */
    char path[32];
    (void)snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    const int own = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (own < 0) {
        return true;
    }
    if (fcntl(own, F_OFD_SETLK, &(struct flock){.l_type = F_RDLCK}) == 0) {
        store_in_systemd(rules->notify_socket, own);
    }
    (void)close(own);
    return true;
}
