/* An executor whose runs work, crash, hang or read a file, and keep a ledger of their own.
 *
 * A run holds a flock on a file for each name in `excludes`. The kernel frees it only when the work has ended or its
 * process is gone, so a run that cannot get one overlaps with another. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chronos/simple_executor.h>

enum { EXCLUDES_MAX = 4, POLL_MS = 20 };

static int open_in_directory(struct chronos_task *task, const char *name, int flags)
{
    char path[4096];
    (void)snprintf(path, sizeof path, "%s/%s", chronos_task_option(task, "directory"), name);
    return open(path, flags | O_CLOEXEC, 0666);
}

static void note(struct chronos_task *task, const char *event)
{
    const int ledger = open_in_directory(task, "ledger", O_WRONLY | O_CREAT | O_APPEND);
    (void)dprintf(ledger, "%s %s %d %s\n", event, task->run.job_name, (int)getpid(), task->run.node_id);
    (void)close(ledger);
}

/* Waits until the file in the option `gate` exists, or the run is cancelled. */
static void pass_gate(struct chronos_task *task)
{
    const char *gate = chronos_task_option(task, "gate");
    while (gate != NULL && access(gate, F_OK) != 0 && chronos_task_sleep(task, POLL_MS))
        continue;
}

static void open_file(struct chronos_task *task, const char *path, int flags)
{
    const int fd = open(path, flags | O_CLOEXEC, 0666);
    if (fd < 0)
        chronos_task_fail(task, "%s", strerror(errno));
    else
        (void)close(fd);
}

/* A leading @ hides a path from the node, as if the plugin had composed it. */
static const char *path_in(struct chronos_task *task, const char *option)
{
    const char *text = chronos_task_option(task, option);
    return text != NULL && text[0] == '@' ? text + 1 : text;
}

/* Returns -1 with errno if `what` is a change that fails. */
static int change_file(const char *what, const char *path, const char *target)
{
    if (strcmp(what, "link") == 0)
        return link(path, target);
    if (strcmp(what, "rename") == 0)
        return rename(path, target);
    if (strcmp(what, "truncate") == 0)
        return truncate(path, 0);
    if (strcmp(what, "mkdir") == 0)
        return mkdir(path, 0777);
    return strcmp(what, "delete") == 0 ? remove(path) : 0;
}

static void act(struct chronos_task *task, const char *what)
{
    const char *path = path_in(task, "path"), *target = path_in(task, "target");
    if (strcmp(what, "crash") == 0)
        abort();
    while (strcmp(what, "hang") == 0)
        (void)pause();

    if (strcmp(what, "read") == 0)
        open_file(task, path, O_RDONLY);
    if (strcmp(what, "write") == 0)
        open_file(task, path, O_WRONLY | O_CREAT | O_TRUNC);
    if (change_file(what, path, target) != 0)
        chronos_task_fail(task, "%s", strerror(errno));
    if (strcmp(what, "privileges") == 0)
        chronos_task_printf(task, "no_new_privs=%d", prctl(PR_GET_NO_NEW_PRIVS, 0, 0, 0, 0));
}

static void work(struct chronos_task *task)
{
    int held[EXCLUDES_MAX];
    int count = 0;
    for (; count < EXCLUDES_MAX && chronos_task_option_at(task, "excludes", count) != NULL; count++) {
        held[count] = open_in_directory(task, chronos_task_option_at(task, "excludes", count), O_WRONLY | O_CREAT);
        if (flock(held[count], LOCK_EX | LOCK_NB) != 0)
            note(task, "overlap");
    }

    note(task, "begin");
    pass_gate(task);
    (void)chronos_task_sleep(task, chronos_task_number(task, "time"));
    act(task, chronos_task_option(task, "do"));
    note(task, "end");

    while (count > 0)
        (void)close(held[--count]);
}

#ifdef ONLY_ONE_PROCESS
/* As a plugin that listens on a port. ONLY_ONE_PROCESS is a path. */
__attribute__((constructor)) static void refuse_second_process(void)
{
    if (flock(open(ONLY_ONE_PROCESS, O_WRONLY | O_CREAT | O_CLOEXEC, 0666), LOCK_EX | LOCK_NB) != 0)
        _exit(1);
}
#endif

#ifndef CHECK
#define CHECK NULL
#endif

#define OF_JOB(option, kind, text) .name = (option), .type = (kind), .help = (text), .flags = CHRONOS_OPTION_PER_JOB
static const struct chronos_option options[] = {
    {.name = "directory", .type = CHRONOS_OPTION_STRING, .help = "For the ledger.", .flags = CHRONOS_OPTION_REQUIRED},
    {.name = "own", .type = CHRONOS_OPTION_STRING, .help = "A path that the node's settings name."},
    {OF_JOB("do", CHRONOS_OPTION_STRING, "work, crash, hang, privileges, or what to do with `path`."), .def = "work"},
    {OF_JOB("time", CHRONOS_OPTION_DURATION, "How long it works before that."), .def = "0s"},
    {OF_JOB("gate", CHRONOS_OPTION_STRING, "A file for which it waits first.")},
    {OF_JOB("path", CHRONOS_OPTION_STRING, "The file to read, write, truncate, delete, link, rename or mkdir.")},
    {OF_JOB("target", CHRONOS_OPTION_STRING, "Its new name.")},
    {OF_JOB("excludes", CHRONOS_OPTION_STRING, "Names that no other run may have meanwhile.") | CHRONOS_OPTION_LIST},
};

CHRONOS_SIMPLE_EXECUTOR(options, .id = "faulty", .version = "1.0", .summary = "Misbehaves on request", .run = work,
                        .check = CHECK);
