#include "agent/unit/service.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/text.h"

#define LOCK_FOLDER "/run/chronos-units"
#define GREETING "held"

/* --- properties --- */

#define PROPERTIES(X)                                                                                                  \
    X("Id", id)                                                                                                        \
    X("LogNamespace", log_namespace)                                                                                   \
    X("LoadState", load_state)                                                                                         \
    X("ActiveState", active_state)                                                                                     \
    X("SubState", sub_state)                                                                                           \
    X("Job", job)                                                                                                      \
    X("InvocationID", invocation)                                                                                      \
    X("NRestarts", restarts)                                                                                           \
    X("ConditionResult", condition_result)                                                                             \
    X("ConditionTimestampMonotonic", condition_time)                                                                   \
    X("Result", result)                                                                                                \
    X("ExecMainCode", main_code)                                                                                       \
    X("ExecMainStatus", main_status)                                                                                   \
    X("StandardOutput", output)                                                                                        \
    X("StandardError", errors)                                                                                         \
    X("StopWhenUnneeded", stops_unneeded)                                                                              \
    X("RemainAfterExit", remains)                                                                                      \
    X("KillSignal", kill_signal)                                                                                       \
    X("CPUUsageNSec", cpu_ns)
#define AS_ARGUMENT(name, member) "--property=" name,
#define AS_ROW(name, member) {name "=", offsetof(struct service, member), sizeof((struct service *)0)->member},

static void take_property(const char *line, struct service *service)
{
    static const struct {
        const char *prefix;
        size_t offset, size;
    } rows[] = {PROPERTIES(AS_ROW)};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        if (strncmp(line, rows[i].prefix, strlen(rows[i].prefix)) == 0)
            text_copy((char *)service + rows[i].offset, rows[i].size, line + strlen(rows[i].prefix));
}

enum status service_read(const char *unit, struct service *ret, struct error *err)
{
    struct service service = {.id = ""};
    struct tool tool;
    if (tool_start((const char *[]){"systemctl", "show", PROPERTIES(AS_ARGUMENT) unit, NULL}, &tool, err) != STATUS_OK)
        return err->code;
    for (const char *line; (line = tool_next_line(&tool, -1)) != NULL;)
        take_property(line, &service);
    if (tool_end(&tool, err) != STATUS_OK)
        return error_wrap(err, "cannot ask systemd");
    if (service.active_state[0] == '\0')
        return error_set(err, STATUS_IO, "systemctl show prints no state");
    if (strcmp(service.job, "0") == 0) /* old versions */
        service.job[0] = '\0';
    *ret = service;
    return STATUS_OK;
}

bool service_is_stopped(const struct service *service)
{
    return service->job[0] == '\0' &&
           (strcmp(service->active_state, "inactive") == 0 || strcmp(service->active_state, "failed") == 0);
}

bool service_remains(const struct service *service)
{
    return service->job[0] == '\0' && strcmp(service->sub_state, "exited") == 0;
}

/* --- the claim --- */

static enum status lock(const char *unit, int *ret, struct error *err)
{
    char path[sizeof LOCK_FOLDER + UNIT_NAME_SIZE];
    (void)snprintf(path, sizeof path, LOCK_FOLDER "/%s", unit);
    (void)mkdir(LOCK_FOLDER, 0700); /* it may exist */
    const int fd = open(path, O_RDONLY | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0)
        return error_set_errno(err, STATUS_IO, errno, "cannot create a file in " LOCK_FOLDER);
    if (flock(fd, LOCK_EX | LOCK_NB) != 0) {
        (void)close(fd);
        return error_set(err, STATUS_BUSY, "another run has started it, and has not ended; give both jobs a lock");
    }
    *ret = fd;
    return STATUS_OK;
}

/* A scope that names the unit refers to it. Its only process is `cat`, which echoes once the scope exists, and ends
 * when its socket closes. */
static enum status hold(const char *unit, struct tool *ret, struct error *err)
{
    char before[32 + 2 * UNIT_NAME_SIZE] = "--property=Before=";
    const char *line = NULL;
    for (char *at = before + strlen(before); *unit != '\0'; *at++ = *unit++)
        if (*unit == '\\') /* systemd-run removes one level of quoting */
            *at++ = '\\';
    if (tool_start((const char *[]){"systemd-run", "--scope", "--quiet", "--collect",
                                    "--description=Chronos waits for a unit", before, "cat", NULL},
                   ret, err) != STATUS_OK)
        return err->code;
    (void)send(ret->fd, GREETING "\n", sizeof GREETING, MSG_NOSIGNAL); /* after a failure, no echo comes */
    do
        line = tool_next_line(ret, -1);
    while (line != NULL && strcmp(line, GREETING) != 0);
    if (line != NULL)
        return STATUS_OK;
    return tool_end(ret, err) != STATUS_OK ? error_wrap(err, "systemd-run")
                                           : error_set(err, STATUS_IO, "systemd-run has ended early");
}

enum status service_claim(const char *unit, struct service_claim *ret, struct error *err)
{
    struct service_claim claim = {.lock = -1};
    if (lock(unit, &claim.lock, err) != STATUS_OK)
        return err->code;
    if (hold(unit, &claim.holder, err) != STATUS_OK) {
        (void)close(claim.lock);
        return err->code;
    }
    *ret = claim;
    return STATUS_OK;
}

void service_release(struct service_claim *claim)
{
    tool_kill(&claim->holder);
    (void)close(claim->lock);
}
