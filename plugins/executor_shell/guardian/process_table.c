/* Reads /proc/PID/stat of all processes; proc(5) has the format. */
#include "process_table.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum {
    FIELD_PARENT = 4,
    FIELD_GROUP = 5,
    FIELD_SESSION = 6,
    FIELD_USER_TIME = 14,
    FIELD_SYSTEM_TIME = 15,
    FIELD_THREADS = 20,
    FIELD_START = 22
};

static struct process_table table;
static bool is_current;

bool process_read(pid_t pid, struct process *ret)
{
    char path[32];
    (void)snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return false;
    }

    char line[1024] = "";
    const ssize_t size = read(fd, line, sizeof(line) - 1);
    (void)close(fd);
    if (size <= 0) {
        return false;
    }

    /* The line begins with "PID (NAME) STATE", and the name may contain parentheses. */
    char *name_end = strrchr(line, ')');
    if (name_end == NULL || strlen(name_end) < 3) {
        return false;
    }
    long long fields[FIELD_START + 1] = {0};
    char *at = name_end + 3;
    for (int field = FIELD_PARENT; field <= FIELD_START; field++) {
        fields[field] = strtoll(at, &at, 10);
    }

    *ret = (struct process){.pid = pid,
                            .parent = (pid_t)fields[FIELD_PARENT],
                            .group = (pid_t)fields[FIELD_GROUP],
                            .session = (pid_t)fields[FIELD_SESSION],
                            .start_ticks = (uint64_t)fields[FIELD_START],
                            .state = name_end[2],
                            .cpu_ticks = (uint64_t)(fields[FIELD_USER_TIME] + fields[FIELD_SYSTEM_TIME]),
                            .has_ended = name_end[2] == 'Z' && fields[FIELD_THREADS] <= 1};
    const char *name = line + strcspn(line, "(") + 1;
    *name_end = '\0';
    memcpy(ret->name, name, strnlen(name, sizeof(ret->name) - 1));
    return true;
}

bool process_is_alive(const struct process *process)
{
    struct process now;
    if (!process_read(process->pid, &now)) {
        return false;
    }
    return now.start_ticks == process->start_ticks && !now.has_ended;
}

/* In the /proc of another PID namespace, the numbers mean other processes than they do for kill(). */
static bool proc_is_of_own_namespace(void)
{
    char own[16] = "";
    if (readlink("/proc/self", own, sizeof(own) - 1) < 0) {
        return false;
    }
    return strtol(own, NULL, 10) == getpid();
}

static void add_process(pid_t pid)
{
    if (table.count == table.capacity) {
        const size_t capacity = table.capacity * 2 + 256;
        struct process *grown = realloc(table.items, capacity * sizeof(*grown));
        if (grown == NULL) {
            return;
        }
        table.items = grown;
        table.capacity = capacity;
    }

    if (process_read(pid, &table.items[table.count])) {
        table.count++;
    }
}

static int compare_pids(const void *a, const void *b)
{
    return ((const struct process *)a)->pid - ((const struct process *)b)->pid;
}

struct process *process_table_find(pid_t pid)
{
    if (table.count == 0) {
        return NULL;
    }
    const struct process wanted = {.pid = pid};
    return bsearch(&wanted, table.items, table.count, sizeof(wanted), compare_pids);
}

static void read_table(void)
{
    table.count = 0;
    if (!proc_is_of_own_namespace()) {
        return;
    }
    DIR *processes = opendir("/proc");
    if (processes == NULL) {
        return;
    }

    for (const struct dirent *entry = readdir(processes); entry != NULL; entry = readdir(processes)) {
        const pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);
        if (pid > 0) {
            add_process(pid);
        }
    }
    (void)closedir(processes);
    if (table.count > 0) {
        qsort(table.items, table.count, sizeof(*table.items), compare_pids);
    }

    struct process *ancestor = process_table_find(getppid());
    while (ancestor != NULL && !ancestor->may_adopt) {
        ancestor->may_adopt = true;
        ancestor = process_table_find(ancestor->parent);
    }
}

const struct process_table *process_table_get(void)
{
    if (!is_current) {
        read_table();
        is_current = true;
    }
    return &table;
}

void process_table_expire(void)
{
    is_current = false;
}
