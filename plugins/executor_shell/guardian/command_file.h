/* Stores commands that begin with "#!" as files for their interpreter. Only the guardian's user can write to the
 * directory, because interpreters load modules from beside the file. Nothing is executed from there, so the file system
 * may be mounted noexec. One thread. */
#ifndef EXECUTOR_SHELL_COMMAND_FILE_H
#define EXECUTOR_SHELL_COMMAND_FILE_H

#include <stdbool.h>

/* Keeps all files in this directory, in place of a new one. False: it is missing, or others can change it. */
bool command_files_use(const char *directory);
/* Writes the text into a private file that this user has been given. 0, or an errno. */
int command_file_fill(const char *path, const char *text);

/* 0 and the path, which the caller passes to command_file_remove, or an errno. `name` identifies the run. Every user
 * can read the file. */
int command_file_make(const char *name, const char *text, char **ret_path);
int command_file_make_private(const char *name, char **ret_path); /* the same, empty, and only for this user */
void command_file_remove(char *path);                             /* accepts NULL */
/* Removes the directory, which must be empty. */
void command_files_end(void);

#endif
