#include "agent/system.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <poll.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include "base/encoding.h"
#include "base/id.h"

enum { NOBODY = 65534, WATCHDOG_SHARE = 3 /* two messages may be lost */ };

int complain(int code, const char *format, ...)
{
    char text[2 * ERROR_MESSAGE_SIZE];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    text_make_printable(text);
    (void)fprintf(stderr, "chronos agent: %s\n", text);
    return code;
}

static int64_t read_clock_ms(clockid_t clock)
{
    struct timespec now;
    (void)clock_gettime(clock, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

int64_t boottime_ms(void)
{
    return read_clock_ms(CLOCK_BOOTTIME);
}

int64_t walltime_ms(void)
{
    return read_clock_ms(CLOCK_REALTIME);
}

/* The beginning of a file; "" if it cannot be read. */
static void read_text(const char *path, char *out, size_t out_size)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t size = fd < 0 ? 0 : read(fd, out, out_size - 1);
    out[size > 0 ? size : 0] = '\0';
    if (fd >= 0)
        (void)close(fd);
}

/* The 32 digits of a UUID, in lower case; "" if the file has anything else, such as "uninitialized". */
static void read_uuid(const char *path, char out[MACHINE_TEXT_SIZE])
{
    char text[MACHINE_TEXT_SIZE];
    size_t size = 0;
    read_text(path, text, sizeof text);
    for (const char *at = text; hex_value(*at) >= 0 || *at == '-'; at++)
        if (*at != '-')
            out[size++] = "0123456789abcdef"[hex_value(*at)];
    out[size == 2 * BOOT_ID_SIZE ? size : 0] = '\0';
}

void boot_id_read(uint8_t out[BOOT_ID_SIZE])
{
    char text[MACHINE_TEXT_SIZE];
    read_uuid("/proc/sys/kernel/random/boot_id", text);
    if (!hex_parse((struct bytes){text, strlen(text)}, out, BOOT_ID_SIZE))
        random_bytes_secure(out, BOOT_ID_SIZE);
}

void machine_read(struct machine *ret)
{
    *ret = (struct machine){0};
    read_uuid("/etc/machine-id", ret->id);
    read_uuid("/sys/class/dmi/id/product_uuid", ret->uuid);
}

static bool differ(const char *a, const char *b)
{
    return a[0] != '\0' && b[0] != '\0' && strcmp(a, b) != 0;
}

const char *machine_difference(const struct machine *stored, const struct machine *present)
{
    if (differ(stored->id, present->id))
        return "machine id";
    return differ(stored->uuid, present->uuid) ? "hardware UUID" : NULL;
}

void system_name_read(char out[SYSTEM_NAME_SIZE])
{
    static const char key[] = "\nPRETTY_NAME=";
    char text[2048] = "\n";
    read_text("/etc/os-release", text + 1, sizeof text - 1);
    char *name = strstr(text, key);
    if (name != NULL) {
        name += strlen(key);
        name += *name == '"';
        name[strcspn(name, "\"\n")] = '\0';
    }
    text_copy(out, SYSTEM_NAME_SIZE, name != NULL ? name : "Linux");
}

void user_name_read(char *out, size_t out_size)
{
    const struct passwd *user = getpwuid(geteuid());
    if (user != NULL)
        text_copy(out, out_size, user->pw_name);
    else
        (void)snprintf(out, out_size, "%u", (unsigned)geteuid());
}

enum status privileges_drop(struct error *err)
{
    if (geteuid() == 0) {
        const struct passwd *user = getpwnam(AGENT_NETWORK_USER);
        bool is_known = user != NULL && user->pw_uid != 0;
        uid_t uid = is_known ? user->pw_uid : NOBODY;
        gid_t gid = is_known ? user->pw_gid : NOBODY;
        if (setgroups(0, NULL) != 0 || setresgid(gid, gid, gid) != 0 || setresuid(uid, uid, uid) != 0)
            return error_set_errno(err, STATUS_FORBIDDEN, errno,
                                   "the network process must not be root; start the agent as another user, or allow "
                                   "it to become user %u",
                                   (unsigned)uid);
    }
    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0)
        return error_set_errno(err, STATUS_FORBIDDEN, errno, "set no_new_privs");
    return STATUS_OK;
}

void service_notify(const char *lines)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const char *path = getenv("NOTIFY_SOCKET");
    if (path == NULL || (path[0] != '/' && path[0] != '@') || strlen(path) >= sizeof address.sun_path)
        return;
    memcpy(address.sun_path, path, strlen(path));
    if (path[0] == '@')
        address.sun_path[0] = '\0';
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return;
    (void)sendto(fd, lines, strlen(lines), MSG_NOSIGNAL, (const struct sockaddr *)&address,
                 (socklen_t)(offsetof(struct sockaddr_un, sun_path) + strlen(path)));
    (void)close(fd);
}

int64_t service_watchdog_ms(void)
{
    const char *period = getenv("WATCHDOG_USEC"), *pid = getenv("WATCHDOG_PID");
    if (period == NULL || (pid != NULL && strtol(pid, NULL, 10) != getpid()))
        return 0;
    long long period_ms = strtoll(period, NULL, 10) / 1000 / WATCHDOG_SHARE;
    return period_ms > 0 ? period_ms : 0;
}

bool fd_wait(int fd, short events, int64_t deadline_ms)
{
    for (int64_t left_ms; (left_ms = deadline_ms - boottime_ms()) > 0;)
        if (poll(&(struct pollfd){.fd = fd, .events = events}, 1, left_ms < INT_MAX ? (int)left_ms : INT_MAX) > 0)
            return true;
    errno = ETIMEDOUT;
    return false;
}

bool fd_send_all(int fd, struct bytes data, int64_t deadline_ms)
{
    for (size_t done = 0; done < data.size;) {
        ssize_t sent = send(fd, (const char *)data.data + done, data.size - done, MSG_NOSIGNAL);
        if (sent >= 0)
            done += (size_t)sent;
        else if ((errno != EAGAIN && errno != EINTR) || !fd_wait(fd, POLLOUT, deadline_ms))
            return false;
    }
    return true;
}

bool fd_send_some(int fd, struct buffer *out)
{
    ssize_t sent = out->size > 0 ? send(fd, out->data, out->size, MSG_NOSIGNAL) : 0;
    if (sent > 0)
        buffer_drop(out, (size_t)sent);
    return sent >= 0 || errno == EAGAIN || errno == EINTR;
}

void fd_close(int *fd)
{
    if (*fd >= 0)
        (void)close(*fd);
    *fd = -1;
}

void buffer_drop(struct buffer *buffer, size_t size)
{
    if (size == 0)
        return;
    buffer_consume(buffer, size);
    explicit_bzero(buffer->data + buffer->size, size);
}

void buffer_erase(struct buffer *buffer)
{
    buffer_drop(buffer, buffer->size);
    buffer_deinit(buffer);
}

void text_copy(char *out, size_t out_size, const char *text)
{
    size_t size = utf8_cut(text, strlen(text), out_size - 1);
    memmove(out, text, size);
    out[size] = '\0';
}

void text_make_printable(char *text)
{
    for (; *text != '\0'; text++)
        if ((unsigned char)*text < ' ' || *text == 0x7f)
            *text = ' ';
}
