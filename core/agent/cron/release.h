/* Gives lines back to cron by their markers alone, without the copies of their jobs. Blocks. */
#ifndef CHRONOS_AGENT_CRON_RELEASE_H
#define CHRONOS_AGENT_CRON_RELEASE_H

#include "agent/cron/crontab.h"
#include "agent/paths.h"

struct release {
    const char *root; /* as in struct cron_system */
    crontab_restores *restores;
    void *arg;
    const struct clock *clock;
    int64_t latest_ms;
    void (*tell)(const char *path, const struct error *failure); /* of each file with such a marker; NULL: restored */
    bool (*searches)(void *arg, const char *path);               /* NULL: all crontabs */
};

/* Searches all crontabs. Continues after an error. STALE: try again; that is not told. */
must_use enum status release_lines(const struct release *release);

/* `chronos agent release --all`; returns the exit code. An agent, running or not, finds the lines at its next check,
 * and its jobs stand down. */
int release_main(const struct paths *paths);

#endif
