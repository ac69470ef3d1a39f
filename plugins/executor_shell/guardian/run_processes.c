/* A process belongs to a run in these cases:
 *
 * - It is in the run's process group, or an earlier search has found it.
 * - Its parent, or the leader of its group or session, belongs to the run.
 * - It is an orphan that began after the run, and has inherited the variables that identify the attempt.
 *
 * The search comes before the signal, because the end of a shell cuts the link to its children. */
#include "run_processes.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* ---- Orphans ---- */

/* FNV-1a. */
static uint64_t digest_of(const char *text)
{
    uint64_t digest = UINT64_C(14695981039346656037);
    for (; *text != '\0'; text++) {
        digest = (digest ^ (unsigned char)*text) * UINT64_C(1099511628211);
    }
    return digest;
}

/* A mark is the sum of these parts, because shells reorder variables. The product keeps a difference in one variable
 * from cancelling a difference in another. */
static uint64_t part_of_mark(const char *variable)
{
    static const char *const names[] = {"CHRONOS_EXECUTION_ID=", "CHRONOS_ATTEMPT=", "CHRONOS_NODE_ID="};

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (strncmp(variable, names[i], strlen(names[i])) == 0) {
            const uint64_t digest = digest_of(variable);
            return (digest ^ (digest >> 32)) * digest_of(names[i]);
        }
    }
    return 0;
}

/* 0: the process has no mark, or hides its environment. */
static uint64_t read_mark(pid_t pid)
{
    char path[32];
    (void)snprintf(path, sizeof(path), "/proc/%d/environ", (int)pid);
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return 0;
    }

    uint64_t mark = 0;
    char *variable = NULL;
    size_t capacity = 0;
    while (getdelim(&variable, &capacity, '\0', file) > 0) {
        mark += part_of_mark(variable);
    }
    free(variable);
    (void)fclose(file);
    return mark;
}

static bool is_orphan_of(const struct run_processes *run, const struct process *first, struct process *process)
{
    if (first == NULL || process->start_ticks < first->start_ticks) {
        return false;
    }
    const struct process *parent = process_table_find(process->parent);
    const bool has_adopter = parent != NULL && parent->may_adopt;
    if (process->parent != 1 && !has_adopter) {
        return false;
    }

    if (!process->is_mark_known) {
        process->mark = read_mark(process->pid);
        process->is_mark_known = true;
    }
    return process->mark != 0 && process->mark == run->mark;
}

/* ---- Searching ---- */

static bool has_relative_in_run(const struct process *process)
{
    const pid_t relatives[] = {process->parent, process->group, process->session};

    for (size_t i = 0; i < sizeof(relatives) / sizeof(relatives[0]); i++) {
        const struct process *relative = process_table_find(relatives[i]);
        const bool is_older = relative != NULL && relative->start_ticks <= process->start_ticks;
        if (is_older && relative->is_member) {
            return true;
        }
    }
    return false;
}

/* Needs several passes, because pids wrap around. Returns the number of members. */
static size_t add_relatives(const struct process_table *table)
{
    size_t count = 0, before;

    do {
        before = count;
        count = 0;
        for (size_t i = 0; i < table->count; i++) {
            struct process *process = &table->items[i];
            process->is_member = process->is_member || has_relative_in_run(process);
            count += process->is_member;
        }
    } while (count > before);
    return count;
}

static void search(struct run_processes *run, pid_t leader)
{
    const struct process_table *table = process_table_get();
    const struct process *first = process_table_find(leader);

    for (size_t i = 0; i < table->count; i++) {
        struct process *process = &table->items[i];
        const bool is_in_group = process->pid == leader || process->group == leader;
        process->is_member = is_in_group || is_orphan_of(run, first, process);
    }
    for (size_t i = 0; i < run->count; i++) {
        struct process *process = process_table_find(run->known[i].pid);
        if (process != NULL && process->start_ticks == run->known[i].start_ticks) {
            process->is_member = true;
        }
    }

    const size_t count = add_relatives(table);
    struct process *known = realloc(run->known, (count + 1) * sizeof(*known));
    if (known == NULL) {
        return; /* the result of the last search stays */
    }

    run->known = known;
    run->count = 0;
    for (size_t i = 0; i < table->count; i++) {
        if (table->items[i].is_member && !table->items[i].has_ended) {
            known[run->count++] = table->items[i];
        }
    }
}

/* ---- The run ---- */

void run_processes_init(struct run_processes *run, char *const *envp)
{
    *run = (struct run_processes){0};
    for (; *envp != NULL; envp++) {
        run->mark += part_of_mark(*envp);
    }
}

void run_processes_deinit(struct run_processes *run)
{
    free(run->known);
}

static void send_signal(pid_t target, int number)
{
    (void)kill(target, number);
    (void)kill(target, SIGCONT); /* a stopped process handles only SIGKILL */
}

void run_processes_signal(struct run_processes *run, pid_t leader, int number)
{
    search(run, leader);
    send_signal(-leader, number);

    /* A process may end between the check and its signal, but the kernel reuses a pid only after all others. */
    for (size_t i = 0; i < run->count; i++) {
        const struct process *process = &run->known[i];
        if (getpgid(process->pid) != leader && process_is_alive(process)) {
            send_signal(process->pid, number);
        }
    }
}

static bool has_left_cgroup(pid_t pid, const char *cgroup)
{
    char path[32];
    (void)snprintf(path, sizeof(path), "/proc/%d/cgroup", (int)pid);
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return false;
    }

    bool has_left = false;
    char *line = NULL;
    size_t capacity = 0;
    while (getline(&line, &capacity, file) > 0) {
        has_left |= strncmp(line, "0::", 3) == 0 && strstr(line, cgroup) == NULL;
    }
    free(line);
    (void)fclose(file);
    return has_left;
}

void run_processes_signal_strays(struct run_processes *run, pid_t leader, int number, const char *cgroup)
{
    search(run, leader);

    for (size_t i = 0; i < run->count; i++) {
        const struct process *process = &run->known[i];
        if (!has_left_cgroup(process->pid, cgroup)) {
            continue;
        }

        run->has_strays = true;
        if (getpgid(process->pid) != leader && process_is_alive(process)) {
            send_signal(process->pid, number);
        }
    }
}

bool run_processes_remain(struct run_processes *run, pid_t leader)
{
    for (size_t i = 0; i < run->count; i++) {
        if (process_is_alive(&run->known[i])) {
            return true;
        }
    }

    search(run, leader);
    return run->count > 0;
}
