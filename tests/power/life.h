/* One run of a node, from its start to its end or to the end of its process, in a process of its own. */
#ifndef CHRONOS_TESTS_POWER_LIFE_H
#define CHRONOS_TESTS_POWER_LIFE_H

#include "lib/plugin/registry.h"
#include "promises.h"

struct life_plan {
    const struct plugin_component *backend;
    const char *data_dir, *log_dir; /* log_dir NULL: in data_dir */
    const char *restore_file;       /* NULL: none */
    uint64_t seed;
    uint32_t steps; /* of its users; 0: only starts, compares and stops */
    bool saves;     /* takes a snapshot at the end, and notes the jobs in it */
};

enum {
    LIFE_ENDED = 0,   /* a clean stop */
    LIFE_FAILED = 1,  /* it has printed an error */
    LIFE_OPENED = 92, /* the node was opened and closed, but never started */
};

/* Ends the process with one of these codes. */
_Noreturn void life_run(const struct life_plan *plan, struct promises *promises);

#endif
