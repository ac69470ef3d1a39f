/* Stores commands that begin with "#!" as files for their interpreter. Only the guardian's user can write to the
 * directory, because interpreters load modules from beside the file. Nothing is executed from there, so the file system
 * may be mounted noexec. One thread. */
#ifndef EXECUTOR_SHELL_COMMAND_FILE_H
#define EXECUTOR_SHELL_COMMAND_FILE_H

#include <stdbool.h>
#include <sys/types.h>

/* Keeps all files in this directory, in place of a new one. False: it is missing, or others can change it. */
bool command_files_use(const char *directory);
/* Writes the text into a private file that this user has been given. 0, or an errno. */
int command_file_fill(const char *path, const char *text);

/* 0 and the path, which the caller passes to command_file_remove, or an errno. `name` identifies the run. Only this
 * user can read the file. */
int command_file_make(const char *name, const char *text, char **ret_path);
int command_file_make_private(const char *name, char **ret_path); /* the same, empty and writable */
void command_file_remove(char *path);                             /* accepts NULL */
/* Gives these rights, such as S_IROTH, to one further user, by an access control list or else by the owner. Call it in
 * the child, before it becomes that user. False with errno: neither is possible here. */
bool command_file_grant(const char *path, uid_t uid, unsigned rights);
/* Likewise lets the user read the script, which has this text. It also works where command_file_grant does not. 0, or
 * an errno. */
int command_file_grant_script(const char *path, const char *text, uid_t uid);
/* Removes the directory, which must be empty. */
void command_files_end(void);

#endif
