/* The size of the text limits the depth of the recursion. */
#include "process_tree.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

struct tree {
    const struct process *processes;
    size_t count;
    char *out;
    size_t size, used;
};

static bool is_full(const struct tree *tree)
{
    return tree->used + 1 == tree->size;
}

/* A process chooses its own name. */
static void append(struct tree *tree, const char *text)
{
    for (; *text != '\0' && !is_full(tree); text++) {
        tree->out[tree->used++] = (char)(*text >= ' ' && *text <= '~' ? *text : '?');
    }
    tree->out[tree->used] = '\0';
}

static const char *state_name(char state)
{
    switch (state) {
    case 'R':
        return "running";
    case 'D':
        return "waiting for I/O";
    case 'T':
    case 't':
        return "stopped";
    default:
        return "sleeping";
    }
}

static void append_branch(struct tree *tree, const struct process *process)
{
    char text[96];
    const unsigned long long tenths = process->cpu_ticks * 10 / (unsigned long long)sysconf(_SC_CLK_TCK);
    (void)snprintf(text, sizeof(text), "%s (%s, %llu.%llu s CPU)", process->name, state_name(process->state),
                   tenths / 10, tenths % 10);
    append(tree, text);

    size_t children = 0;
    for (size_t i = 0; i < tree->count; i++) {
        children += tree->processes[i].parent == process->pid;
    }

    const char *separator = children > 1 ? " > [" : " > ";
    for (size_t i = 0; i < tree->count && !is_full(tree); i++) {
        if (tree->processes[i].parent == process->pid) {
            append(tree, separator);
            append_branch(tree, &tree->processes[i]);
            separator = ", ";
        }
    }
    append(tree, children > 1 ? "]" : "");
}

static bool has_parent(const struct tree *tree, const struct process *process)
{
    for (size_t i = 0; i < tree->count; i++) {
        if (tree->processes[i].pid == process->parent) {
            return true;
        }
    }
    return false;
}

void process_tree_describe(const struct process *processes, size_t count, char *out, size_t size)
{
    struct tree tree = {.processes = processes, .count = count, .out = out, .size = size};
    out[0] = '\0';
    for (size_t i = 0; i < count && !is_full(&tree); i++) {
        if (!has_parent(&tree, &processes[i])) {
            append(&tree, tree.used > 0 ? ", " : "");
            append_branch(&tree, &processes[i]);
        }
    }

    if (is_full(&tree)) {
        memcpy(out + size - sizeof("..."), "...", sizeof("..."));
    }
}
