/* Stores in a temporary folder, with any backend. Tests can make their writes fail. */
#ifndef CHRONOS_TESTS_LOG_STORES_H
#define CHRONOS_TESTS_LOG_STORES_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "lib/plugin/store.h"

extern struct error failure; /* the `err` argument of calls in OK() */
#define OK(expression)                                                                                                 \
    do {                                                                                                               \
        if (expression)                                                                                                \
            fail_msg("%s: %s", #expression, failure.message);                                                          \
    } while (0)

/* "lmdb", "sqlite" or "memory"; the functions below make its writes fail. */
const struct plugin_component *backend_of(const char *name);

/* Writes to the log's files (CHRONOS_STORAGE_LOG) or to the stores of states (CHRONOS_STORAGE_STATE) fail from now on.
 * Any thread. */
enum fault { FAULT_NONE, FAULT_NO_SPACE, FAULT_IO };
void fault_set(int32_t role, enum fault fault);
uint64_t fault_count(void); /* how many writes failed */
/* Ends this process at a write (to a file of the log; put, range delete or commit of a store), after `writes` more; 0:
 * at the next one. */
void crash_at(int32_t role, uint32_t writes);
enum { CRASHED = 99 }; /* exit code of that process */

char *folder_new(void); /* folder_free deletes it with its content */
void folder_free(char *folder);

/* Opens a store of `backend` in the folder; a state has checksums, as those of a node. */
struct store *store_of(const char *backend, const char *directory, int32_t role);

#endif
