/* Notes in an attempt what its verdict must know about the command, because the options are gone by then. */
#ifndef CHRONOS_EXEC_ATTEMPT_COMMAND_NOTES_H
#define CHRONOS_EXEC_ATTEMPT_COMMAND_NOTES_H

#include "exec/attempt/attempts.h"

void command_notes_take(struct attempt *attempt, const struct chronos_run *run); /* a run of the shell executor */

#endif
