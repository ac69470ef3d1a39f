/* Reads calls of ssh that run a command on another machine. Pure. */
#ifndef CHRONOS_LIB_SHELL_SSH_H
#define CHRONOS_LIB_SHELL_SSH_H

#include "lib/shell/script.h"

/* What the arguments of ssh have said so far. It begins with all zeros. */
struct ssh_arguments {
    bool has_destination, has_command;
    bool awaits_value;  /* of the option before */
    int terminal_count; /* of -t */
};

/* Takes the next argument of ssh. Returns whether it belongs to the remote command. */
bool ssh_take_argument(struct ssh_arguments *arguments, const char *argument);
/* Whether the remote command continues when the local ssh is stopped. A terminal, which only -tt gives to a job, would
 * send it SIGHUP. */
bool ssh_leaves_command(const struct ssh_arguments *arguments);

/* Returns the first word of the remote command, or NULL if this command runs none with ssh. */
const struct script_token *ssh_find_remote_command(const struct script_command *command, struct ssh_arguments *ret);
/* Whether the script has a call for which ssh_leaves_command holds, also after `sh -c` or `flock -c`. */
bool ssh_script_leaves_command(const char *text);

#endif
