/* The link has the name "first-PID", and the text "START_TICKS MARK". */
#include "run_record.h"

#include <dirent.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "../run_processes.h"

#define PREFIX "first-"

enum { TEXT_SIZE = 48, KILL_ROUNDS = 100, PAUSE_MS = 20 };

static void write_path(const char *directory, pid_t first, char path[PATH_MAX])
{
    (void)snprintf(path, PATH_MAX, "%s/" PREFIX "%d", directory, (int)first);
}

void run_record_write(const char *directory, uint64_t mark)
{
    struct process own;
    if (!process_read(getpid(), &own)) {
        return;
    }

    char path[PATH_MAX], text[TEXT_SIZE];
    write_path(directory, own.pid, path);
    (void)snprintf(text, sizeof(text), "%" PRIu64 " %" PRIu64, own.start_ticks, mark);
    const int failed = symlink(text, path);
    (void)failed;
}

void run_record_remove(const char *directory, pid_t first)
{
    char path[PATH_MAX];

    write_path(directory, first, path);
    (void)unlink(path);
}

static void kill_recorded(const char *directory, pid_t pid)
{
    char path[PATH_MAX], text[TEXT_SIZE] = "";
    write_path(directory, pid, path);
    if (readlink(path, text, sizeof(text) - 1) <= 0) {
        return;
    }

    char *rest = NULL;
    const struct process first = {.pid = pid, .start_ticks = strtoull(text, &rest, 10)};
    if (!process_is_alive(&first)) {
        return;
    }

    /* A process can fork between the search and its SIGKILL. */
    const struct timespec pause = {.tv_nsec = PAUSE_MS * 1000000L};
    struct run_processes processes = {.mark = strtoull(rest, NULL, 10)};
    for (int round = 0; round < KILL_ROUNDS; round++) {
        process_table_expire();
        run_processes_signal(&processes, pid, SIGKILL);
        if (processes.count == 0) {
            break;
        }
        (void)nanosleep(&pause, NULL);
    }
    run_processes_deinit(&processes);
}

void run_records_kill(const char *directory)
{
    DIR *records = opendir(directory);
    if (records == NULL) {
        return;
    }

    for (const struct dirent *entry = readdir(records); entry != NULL; entry = readdir(records)) {
        if (strncmp(entry->d_name, PREFIX, strlen(PREFIX)) == 0) {
            kill_recorded(directory, (pid_t)strtol(entry->d_name + strlen(PREFIX), NULL, 10));
        }
    }
    (void)closedir(records);
}
