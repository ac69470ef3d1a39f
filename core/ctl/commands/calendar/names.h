/* Shows what an import of holidays takes and leaves out. */
#ifndef CHRONOS_CTL_COMMANDS_CALENDAR_NAMES_H
#define CHRONOS_CTL_COMMANDS_CALENDAR_NAMES_H

#include "ctl/client/invocation.h"
#include "model/holidays/selection.h"

/* Prints a table of the names, if the files have any: to standard output, or beside another format to standard error.
 * It sorts the list. Returns the exit code. */
int holiday_names_show(struct invocation *invocation, struct holiday_selection *selection);

#endif
