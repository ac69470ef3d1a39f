/* Sets what ps shows for a forked process, which otherwise has the command line of the daemon. */
#ifndef EXECUTOR_SHELL_PROCESS_TITLE_H
#define EXECUTOR_SHELL_PROCESS_TITLE_H

/* Call it at the start of main. */
void process_title_init(char **argv);
/* Keeps the program's name and replaces its arguments by `role`. Without process_title_init or arguments, it sets only
 * the short name. */
void process_title_set(const char *role);

#endif
