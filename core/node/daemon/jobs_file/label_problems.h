/* Compares the problems that labels have with the stored ones. Each job or container has a problem of its own, because
 * an open or dismissed problem sends no further alert. Loop thread. */
#ifndef CHRONOS_NODE_DAEMON_JOBS_FILE_LABEL_PROBLEMS_H
#define CHRONOS_NODE_DAEMON_JOBS_FILE_LABEL_PROBLEMS_H

#include <cjson/cJSON.h>

#include "state/problems/system.h"

/* One more problem counts the rest. The state stores only SYSTEM_PROBLEMS_MAX of this kind, and the engine and the
 * files of jobs need places too. */
enum { LABEL_PROBLEMS_MAX = SYSTEM_PROBLEMS_MAX / 2 };

struct label_facts {
    const char *node;
    const cJSON *problems; /* see model/jobs_file/labels.h; NULL: none */
    const cJSON *commands; /* likewise */
    bool has_problems;     /* false: they are not known yet, so the stored ones stay */
    const char *failure;   /* why the labels cannot be read; NULL: no lasting failure */
    bool is_failing;       /* perhaps not for long yet, so a stored problem about that stays */
    bool is_in_cluster;
};

struct label_change {
    char suffix[PROBLEM_VALUES_SIZE]; /* follows the node in the subject */
    struct error cause;               /* no message: the problem has ended */
    const char *command;              /* borrowed from the facts; NULL: none */
};

/* Finds one problem to open, change or end. NOT_FOUND: the stored ones are right. */
must_use enum status label_problems_find_change(struct state_view *view, const struct label_facts *facts,
                                                struct label_change *ret, struct error *err);

#endif
