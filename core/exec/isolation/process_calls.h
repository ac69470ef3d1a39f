/* Which call into the plugin a thread makes. If the call ends the process, a note says so (host_note.h). */
#ifndef CHRONOS_EXEC_ISOLATION_PROCESS_CALLS_H
#define CHRONOS_EXEC_ISOLATION_PROCESS_CALLS_H

#include "exec/isolation/wire.h"

/* Installs handlers for fatal signals and exit(). Call it before any plugin is loaded. */
void process_calls_init(void);
/* For threads of this program, so that a stack overflow can be reported. */
void process_calls_init_thread(void);
void process_calls_begin(enum wire_kind kind, uint64_t run_token);
void process_calls_end(void);

#endif
