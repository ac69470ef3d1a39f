/* A line that the process of a plugin prints when a call or thread of the plugin ends it. Only write(2) is safe then,
 * and a message on the socket could come in the middle of another one. */
#ifndef CHRONOS_EXEC_ISOLATION_PROCESS_NOTE_H
#define CHRONOS_EXEC_ISOLATION_PROCESS_NOTE_H

/* Followed by the kind of the call (enum wire_kind; 0: none) and the run's token, both decimal. */
#define PROCESS_NOTE "\036chronos-plugin-host "

#endif
