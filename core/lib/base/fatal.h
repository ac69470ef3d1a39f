/* Ends a node that cannot trust its disk: logs why and exits at once, with EXIT_DISK, or with EXIT_DATA if the data is
 * damaged and a restart would fail again. The supervisor restarts the node. Not abort(), because a core file could hold
 * secrets. */
#ifndef CHRONOS_LIB_BASE_FATAL_H
#define CHRONOS_LIB_BASE_FATAL_H

#include "lib/base/error.h"

enum { EXIT_DISK = 74 /* EX_IOERR */, EXIT_DATA = 65 /* EX_DATAERR */ };
enum { EXIT_DIVERGED = 80 }; /* the node has a committed entry that the leader lacks */

_Noreturn void fatal(const char *what, const struct error *err);

#endif
