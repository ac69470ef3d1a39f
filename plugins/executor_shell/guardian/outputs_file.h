/* The file $CHRONOS_OUTPUTS of a run. It lies beside the files of commands, where the run can write to it but cannot
 * replace it. One thread. */
#ifndef EXECUTOR_SHELL_OUTPUTS_FILE_H
#define EXECUTOR_SHELL_OUTPUTS_FILE_H

#include <sys/types.h>

struct outputs_file {
    char *path;     /* NULL: the run has none */
    char *variable; /* "CHRONOS_OUTPUTS=path" */
    int copy;       /* the plugin's memory file */
};

/* `name` identifies the run; `copy` is borrowed. 0, or an errno. Call outputs_file_end in every case. */
int outputs_file_make(struct outputs_file *file, const char *name, int copy);
/* In the child, before it becomes this user: lets the user read and write the file. 0, or an errno. */
int outputs_file_grant(const char *path, uid_t uid);
/* Copies the file for the plugin, at most one byte more than it accepts, and removes it. Accepts a zeroed one. */
void outputs_file_end(struct outputs_file *file);

#endif
