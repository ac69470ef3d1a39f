#include "lib/base/process/service_manager.h"

#include <errno.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "lib/base/logging.h"

enum { WATCHDOG_SHARE = 3 }; /* two messages may be lost */

static struct {
    int fd;
    struct sockaddr_un address;
    socklen_t address_size;
} manager = {.fd = -1};

/* A path, or an abstract name that begins with '@'. */
static bool read_address(const char *text)
{
    size_t size = strlen(text);
    if ((text[0] != '/' && text[0] != '@') || text[1] == '\0' || size >= sizeof manager.address.sun_path)
        return false;
    manager.address.sun_family = AF_UNIX;
    memcpy(manager.address.sun_path, text, size + 1);
    bool is_abstract = text[0] == '@';
    if (is_abstract)
        manager.address.sun_path[0] = '\0';
    manager.address_size = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + size + (is_abstract ? 0 : 1));
    return true;
}

bool service_manager_open(void)
{
    const char *text = getenv("NOTIFY_SOCKET");
    if (text == NULL)
        return false;
    if (!read_address(text)) {
        LOG_WARN("NOTIFY_SOCKET is neither a path nor an abstract address; the service manager gets no messages",
                 LOG_STRING("NOTIFY_SOCKET", text));
        return false;
    }
    manager.fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (manager.fd < 0)
        LOG_WARN("cannot open a socket for the service manager; it gets no messages",
                 LOG_STRING("error", strerror(errno)));
    return manager.fd >= 0;
}

void service_manager_close(void)
{
    if (manager.fd >= 0)
        (void)close(manager.fd); /* datagrams: no data is pending */
    manager.fd = -1;
}

bool service_manager_tell(const char *lines)
{
    return manager.fd >= 0 && sendto(manager.fd, lines, strlen(lines), MSG_NOSIGNAL,
                                     (const struct sockaddr *)&manager.address, manager.address_size) >= 0;
}

static bool read_number(const char *name, uint64_t *ret)
{
    const char *text = getenv(name);
    char *end;
    if (text == NULL || text[0] < '0' || text[0] > '9')
        return false;
    errno = 0;
    unsigned long long number = strtoull(text, &end, 10);
    if (errno != 0 || *end != '\0')
        return false;
    *ret = number;
    return true;
}

/* WATCHDOG_PID names the process that the variables are for; a child may have inherited them. */
int64_t service_manager_feed_ms(void)
{
    uint64_t period_us = 0, pid = 0;
    if (!read_number("WATCHDOG_USEC", &period_us) || (read_number("WATCHDOG_PID", &pid) && pid != (uint64_t)getpid()))
        return 0;
    int64_t feed_ms = (int64_t)(period_us / 1000 / WATCHDOG_SHARE);
    return feed_ms > 0 ? feed_ms : period_us > 0;
}
