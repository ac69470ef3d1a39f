/* The jobs of a crontab that a node runs by itself (chronos --jobs). A job's name follows from its command alone, so
 * it outlasts changes of the schedule, the variables and the order of the lines. Pure. */
#ifndef CHRONOS_LIB_CRONTAB_STANDALONE_JOBS_H
#define CHRONOS_LIB_CRONTAB_STANDALONE_JOBS_H

#include <cjson/cJSON.h>

#include "lib/base/buffer.h"
#include "lib/crontab/standalone/process.h"
#include "lib/crontab/syntax.h"

enum { CRONTAB_VARIABLES_MAX = 256 };

struct crontab_jobs {
    enum cron_dialect dialect;
    const char *zone; /* unless the file sets CRON_TZ */
    cJSON *names;     /* an object that begins empty; it keeps the names of several files unique */
    /* Gets each document as JSON, borrowed. `list` is "jobs" or "calendars". */
    enum status (*add)(struct crontab_jobs *jobs, const char *list, struct bytes document, struct error *err);
    void (*warn)(struct crontab_jobs *jobs, const char *message);
    uint32_t line;           /* of the document, warning or error */
    bool has_user_column;    /* otherwise a file has one only if a line names root */
    bool has_column_by_root; /* before the call: of the file's last version; afterwards: of this one */
    bool has_default_user;   /* a job without `user` would not run as the user of this process */
    enum cron_user (*find_user)(const char *name);
    bool (*has_program)(const char *name, const char *path);
    /* Optional; as cron_process_remark_on_entry. */
    void (*remark_on_entry)(const struct cron_entry *entry, enum cron_dialect dialect, const struct cron_origin *origin,
                            struct buffer *out);
    struct cron_origin origin; /* of the present file */
};

/* Stops at the first mistake: INVALID, TOO_LARGE, NO_MEMORY, or an error of `add`. */
must_use enum status crontab_jobs_read(struct crontab_jobs *jobs, struct bytes text, struct error *err);
/* The job of a line with @reboot has no schedule, but a tag. */
bool crontab_job_is_at_start(const cJSON *job);

#endif
