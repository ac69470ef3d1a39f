/* One job of dkron while it is converted, and the parts of the conversion. The rules are those of dkron 4.0.9. Each
 * part reads its fields through source.h, so that all other fields are reported. */
#ifndef CHRONOS_CTL_MIGRATE_DKRON_JOB_H
#define CHRONOS_CTL_MIGRATE_DKRON_JOB_H

#include "ctl/migrate/jobs.h"
#include "ctl/migrate/source.h"
#include "lib/yaml/shown.h"

#define DKRON_MASK "********" /* a node refuses it in a new job */
#define DKRON_TIMEOUT_MAX_MS (INT64_C(365) * 86400 * 1000)

struct dkron_job {
    struct migration *migration;
    const cJSON *from, *config; /* the old job and its executor_config */
    const char *name;           /* in dkron; may be "" */
    cJSON *json;                /* the new job */
    struct buffer remarks;      /* for migration_warn_lines */
    struct error refusal;       /* why the job is left out; STATUS_OK: it is not */
    struct cron_reading reading;
    bool has_reading, uses_local_zone;
};

/* As source_text, but "" counts as missing, as in dkron. */
const char *dkron_text(const cJSON *object, const char *name);
/* A text of executor_config that means true or false. */
bool dkron_switch(struct dkron_job *job, const char *name);
/* Counts values that dkron has within one text. False: the migration has failed. */
bool dkron_spend_values(struct dkron_job *job, size_t count);

/* Adds a text that stays text, also if it looks like a reference to a secret. */
void dkron_add_text(struct dkron_job *job, cJSON *to, const char *name, const char *text);
void dkron_add_timeout(struct dkron_job *job, int64_t ms); /* 0: none */

void dkron_remark(struct dkron_job *job, const char *format, ...) __attribute__((format(printf, 2, 3)));
void dkron_disable(struct dkron_job *job, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Leaves the job out. The first reason counts. */
void dkron_refuse(struct dkron_job *job, const char *format, ...) __attribute__((format(printf, 2, 3)));
struct shown dkron_shown(const char *text); /* for messages */

/* The schedule, its time zone and its bounds. `local_zone` is that of dkron's machine. */
void dkron_add_schedule(struct dkron_job *job, const char *local_zone, int64_t now_ms);
void dkron_add_shell(struct dkron_job *job);
void dkron_add_http(struct dkron_job *job);
/* The URL, and `auth` from its user and password unless `has_authorization`. */
void dkron_add_url(struct dkron_job *job, cJSON *webhook, bool has_authorization);
/* As dkron_add_text, for texts of a webhook: nothing in it is a placeholder either. NULL: out of memory. */
cJSON *dkron_webhook_text(const char *text);
/* All fields that depend neither on the schedule nor on the executor or on other jobs. */
void dkron_add_settings(struct dkron_job *job, bool is_shell);

#endif
