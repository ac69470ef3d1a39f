/* The converters behind `chronosctl migrate`, one for each scheduler. */
#ifndef CHRONOS_CTL_MIGRATE_MIGRATE_H
#define CHRONOS_CTL_MIGRATE_MIGRATE_H

#include "ctl/migrate/jobs.h"
#include "ctl/migrate/text.h"
#include "lib/crontab/convert.h"

/* --- crontab.c --- */

/* Converts a crontab to jobs. */

struct crontab_options {
    enum crontab_format format; /* GUESS, USER or SYSTEM */
    const char *path;           /* path of the file, which may show its owner; NULL: unknown */
    const char *user;           /* owner of the crontab; NULL: unknown */
    const char *timezone;       /* time zone of the machine that ran it; must exist */
    const cJSON *placement;     /* for each job; NULL: not set */
    bool lacks_locale;          /* cron is known to have given its lines no LANG */
    const char *mail_domain;    /* completes bare names in MAILTO; NULL: localhost */
};

/* Whether one of the files from which this machine's cron gets LANG sets it (migrate.c). */
bool migrate_machine_has_locale(void);

/* Adds the jobs of the file to `migration`, whose `failed` has the first error. */
void migrate_crontab(struct migration *migration, const struct migrate_text *text,
                     const struct crontab_options *options);
/* As migration_add, for the job of a line. */
struct migrated_job *migration_add_line(struct migration *migration, struct converted_line *line);

/* --- dkron.c --- */

/* Jobs of dkron, as its /v1/jobs returns them. */

/* `zone`: for jobs without one, which follow the clock of dkron's machine. */
void migrate_dkron(struct migration *migration, const struct migrate_text *text, const char *zone);

/* --- kubernetes.c --- */

/* Converts CronJobs of Kubernetes to jobs. */

enum kube_form {
    KUBE_FORM_AUTO,    /* POD if the container has an image and no command; otherwise COMMAND */
    KUBE_FORM_POD,     /* the executor kubernetes, with the whole pod template */
    KUBE_FORM_COMMAND, /* the command of the container, on a node */
};

struct kube_options {
    enum kube_form form;
    const char *timezone; /* for CronJobs that name none */
    const char *space;    /* the namespace, likewise; may be NULL */
    const char *start_at; /* for each job; NULL: not set */
};

/* Adds a job for each CronJob of the manifests, also in lists; ignores other resources. */
void migrate_kubernetes(struct migration *migration, const struct migrate_text *text,
                        const struct kube_options *options);

/* --- kube_needs.c --- */

/* Appends a Role and its binding for each namespace in which the jobs run pods. `account`: a valid NAMESPACE/NAME.
 * INVALID if there is no such job, or one has no namespace or that of the account. */
must_use enum status migrate_kubernetes_rights(const struct migration *migration, const char *account,
                                               struct buffer *out, struct error *err);

#endif
