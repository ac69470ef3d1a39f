/* Connects to chronos-commands.socket, and has the time limits of that connection. */
#include "root_link.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "supervisor_internal.h"

enum {
    RETRY_S = 1,
    CONNECT_S = 10,  /* the socket may be restarting */
    RESTART_S = 600, /* the unit refuses while no daemon runs */
    READY_S = 90,    /* the time that systemd gives a unit to start */
    IDLE_S = 90,     /* a job that runs each minute keeps its guardian */
    RENEW_S = 3600   /* nothing else restarts a guardian, which must not keep outdated libraries for ever */
};

enum root_link_news { ROOT_LINK_UNCHANGED, ROOT_LINK_CONNECTED, ROOT_LINK_GAVE_UP };

static bool has_passed(int64_t since_ns, int64_t seconds, int64_t now_ns)
{
    return now_ns - since_ns >= seconds * 1000000000;
}

/* -1 with errno. */
static int open_connection(const char *path)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    if (strlen(path) >= sizeof(address.sun_path)) {
        errno = ENAMETOOLONG;
        return -1;
    }
    memcpy(address.sun_path, path, strlen(path) + 1);

    const int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) {
        return -1;
    }
    if (connect(fd, (const struct sockaddr *)&address, sizeof(address)) == 0) {
        return fd;
    }

    const int saved = errno;
    (void)close(fd);
    errno = saved;
    return -1;
}

static int try_to_connect(struct root_link *link, int64_t now_ns)
{
    const bool has_tried = link->tried_ns >= link->wanted_ns;
    if (has_tried && !has_passed(link->tried_ns, RETRY_S, now_ns)) {
        return -1;
    }

    const int fd = open_connection(link->path);
    link->failure = fd < 0 ? errno : 0;
    link->tried_ns = now_ns;
    return fd;
}

/* Returns the seconds for which runs wait for a guardian. A supervisor that has outlived its daemon gets no new runs,
 * so its waiting runs were connecting when the node began to restart. */
static int64_t wait_limit_s(const struct root_link *link, bool is_connected)
{
    if (getppid() != link->parent) {
        return RESTART_S;
    }
    return is_connected ? READY_S : CONNECT_S;
}

static bool gives_up(const struct root_link *link, bool is_connected, int64_t now_ns, char *why, size_t size)
{
    if (!has_passed(link->wanted_ns, wait_limit_s(link, is_connected), now_ns)) {
        return false;
    }

    if (link->failure != 0) {
        (void)snprintf(why, size,
                       "the command did not start, because the node cannot connect to %.108s: %s; run on its machine: "
                       "sudo systemctl enable --now chronos-commands.socket",
                       link->path, strerror(link->failure));
    } else {
        (void)snprintf(why, size,
                       "the command did not start, because the service for commands outside the sandbox %s; for the "
                       "reason, run on the node's machine: sudo journalctl -u 'chronos-commands@*'",
                       is_connected ? "does not respond" : "has refused the node");
    }
    return true;
}

/* Connects while runs wait for a guardian. *connection is the socket, or -1. GAVE_UP: they must fail with `why`. */
static enum root_link_news connect_if_wanted(struct root_link *link, int *connection, bool is_wanted, int64_t now_ns,
                                             char *why, size_t size)
{
    if (link->is_ready || !is_wanted) {
        link->wanted_ns = 0;
        return ROOT_LINK_UNCHANGED;
    }
    if (link->wanted_ns == 0) {
        link->wanted_ns = now_ns;
    }

    if (gives_up(link, *connection >= 0, now_ns, why, size)) {
        link->wanted_ns = 0;
        return ROOT_LINK_GAVE_UP;
    }
    if (*connection >= 0) {
        return ROOT_LINK_UNCHANGED;
    }

    *connection = try_to_connect(link, now_ns);
    return *connection >= 0 ? ROOT_LINK_CONNECTED : ROOT_LINK_UNCHANGED;
}

/* Call it in each turn with a connection. True: close it. */
static bool hangs_up(struct root_link *link, bool has_runs, int64_t now_ns)
{
    if (has_runs) {
        link->idle_ns = 0;
        return false;
    }

    if (link->idle_ns == 0) {
        link->idle_ns = now_ns;
    }
    return has_passed(link->idle_ns, IDLE_S, now_ns) || has_passed(link->tried_ns, RENEW_S, now_ns);
}

void root_link_tend(struct supervisor *s)
{
    struct root_link *link = &s->guardian.root;
    const int64_t now = supervisor_now_ns(s);
    const bool is_wanted = s->waiting.first != NULL || s->drain.count > 0;
    const bool has_runs = is_wanted || s->running.first != NULL || s->timed.first != NULL;

    if (s->guardian.socket >= 0 && hangs_up(link, has_runs, now)) {
        supervisor_stop_guardian(s);
    }

    char why[MESSAGE_SIZE];
    const enum root_link_news news = connect_if_wanted(link, &s->guardian.socket, is_wanted, now, why, sizeof(why));
    if (news == ROOT_LINK_GAVE_UP) {
        run_fail_waiting(s, NULL, why);
        drain_link_deinit(&s->drain);
    }
    if (news != ROOT_LINK_CONNECTED) {
        return;
    }

    if (!supervisor_watch_guardian(s)) {
        link->failure = errno;
        supervisor_stop_guardian(s);
    }
}
