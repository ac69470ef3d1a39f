#include "agent/takeover/stand_in.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "agent/dial.h"
#include "agent/exit.h"
#include "agent/sockets.h"
#include "agent/takeover/minutes.h"
#include "agent/takeover/service.h"
#include "lib/base/system_clock.h"
#include "lib/crontab/daemon.h"

enum { LOCK_WAIT_MS = 1000, LOCK_RETRY_MS = 10 };

/* So no second cron starts. Debian's cron uses flock, and cronie either kind of lock. */
static enum status hold_pid_file(struct error *err)
{
    struct flock lock = {.l_type = F_WRLCK};
    int fd = open(CRON_PID_FILE, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0644);
    if (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) == 0 && fcntl(fd, F_SETLK, &lock) == 0) {
        const int size = dprintf(fd, "%d\n", (int)getppid());
        if (size > 0 && ftruncate(fd, size) == 0)
            return STATUS_OK;
    }
    (void)error_set_errno(err, errno == EAGAIN ? STATUS_BUSY : STATUS_IO, errno, "lock " CRON_PID_FILE);
    fd_close(&fd);
    return err->code;
}

/* After a restart of the service, the former stand-in ends a moment after its parent. */
static enum status begin(int *ret_minutes, struct error *err)
{
    enum status status;
    for (int waited_ms = 0; (status = hold_pid_file(err)) == STATUS_BUSY && waited_ms < LOCK_WAIT_MS;
         waited_ms += LOCK_RETRY_MS)
        (void)clock_poll(NULL, 0, LOCK_RETRY_MS);
    return status == STATUS_OK ? minutes_open(MINUTES_STAND_IN, ret_minutes, err) : status;
}

static void listen_to(struct stand_in *stand_in, int *agent)
{
    struct pollfd polled = {.fd = *agent, .events = POLLIN};
    char answer;
    if (clock_poll(&polled, 1, stand_in_wait_ms(stand_in, clock_wall_ms())) <= 0)
        return;
    const bool has_ended = read(*agent, &answer, 1) != 1;
    if (has_ended)
        fd_close(agent);
    stand_in_hear(stand_in, has_ended ? ANSWER_NONE : answer == MINUTES_YES ? ANSWER_YES : ANSWER_NO, clock_wall_ms());
}

/* Returns why it ends. */
static const char *serve(struct stand_in *stand_in, int minutes)
{
    struct error ignored; /* it asks again, or leaves */
    for (int agent = -1;; listen_to(stand_in, &agent)) {
        stand_in->repeats = minutes_read_repeats(minutes);
        const enum stand_in_step step = stand_in_next(stand_in, clock_wall_ms(), clock_boot_ms());
        if (step == STAND_IN_LEAVE)
            return "the agent does not take the next minute";
        if (step == STAND_IN_GIVE && !minutes_write(minutes, &stand_in->given))
            return "cannot write to " MINUTES_FOLDER;
        if (step == STAND_IN_GIVE)
            fd_close(&agent);
        if (step == STAND_IN_ASK) {
            const bool is_connected = dial_unix(MINUTES_SOCKET, &agent, &ignored) == STATUS_OK;
            stand_in_hear(stand_in, is_connected ? ANSWER_AWAITED : ANSWER_NONE, clock_wall_ms());
        }
    }
}

/* Process monitors look for the name of cron: pgrep in the name of the process, and pidof in its first argument. */
static void take_name_of_cron(char **argv)
{
    const char *service = cron_service_of(getpid());
    const char *name = service == NULL || strcmp(service, "cron.service") == 0 ? "cron" : "crond";
    (void)prctl(PR_SET_NAME, name);

    const size_t size = (size_t)(argv[2] - argv[0]) + strlen(argv[2]) + 1;
    memset(argv[0], 0, size);
    (void)snprintf(argv[0], size, "%s%c(stand-in of chronos-agent)", name, '\0');
}

int stand_in_main(char **argv)
{
    const long parent = strtol(argv[2], NULL, 10);
    struct stand_in stand_in = stand_in_begin(clock_wall_ms());
    struct error err;
    int minutes = -1;
    (void)signal(SIGHUP, SIG_IGN);
    take_name_of_cron(argv);
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent)
        return complain(AGENT_EXIT_USAGE, "only the service of cron starts the stand-in");
    const char *reason = begin(&minutes, &err) == STATUS_OK ? serve(&stand_in, minutes) : err.message;
    return complain(AGENT_EXIT_FAILED, "%s; the real cron starts", reason);
}
