/* The files of a run's `input_files`. They lie beside the files of commands, and only the run's user can read them. One
 * thread. */
#ifndef EXECUTOR_SHELL_INPUT_FILES_H
#define EXECUTOR_SHELL_INPUT_FILES_H

#include <stdint.h>
#include <sys/types.h>

struct input_files {
    uint32_t count;
    struct input_file {
        char *path;
        char *variable; /* "NAME=path" */
    } * items;
};

/* Writes the value of each of the first `count` variables to a file, and replaces the variable by one with the path.
 * `name` identifies the run. 0, or an errno. Call input_files_end in every case. */
int input_files_make(struct input_files *files, const char *name, char **environment, uint32_t count);
/* In the child, before it becomes this user: lets the user read the files. 0, or an errno. */
int input_files_grant(const struct input_files *files, uid_t uid);
void input_files_end(struct input_files *files); /* removes them; accepts a zeroed one */

#endif
