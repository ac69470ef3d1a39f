/* chronos.service keeps the variables of the dynamic loader, such as LD_PRELOAD, from the launcher, because it has
 * capabilities. packaging/systemd/before-start saves them for the daemon, in the file $SERVICE_LOADER_FILE. */
#ifndef EXECUTOR_SHELL_LOADER_VARIABLES_H
#define EXECUTOR_SHELL_LOADER_VARIABLES_H

/* Puts the variables of that file, if it exists, into the environment. Call it after the capabilities are gone.
 * Returns 0, or an errno. */
int loader_variables_restore(void);

#endif
