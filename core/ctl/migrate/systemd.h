/* Converts timers of systemd, with the services that they start, to jobs. */
#ifndef CHRONOS_CTL_MIGRATE_SYSTEMD_H
#define CHRONOS_CTL_MIGRATE_SYSTEMD_H

#include "ctl/migrate/jobs.h"
#include "lib/crontab/systemd/timers.h"

/* --- systemd.c --- */

struct systemd_options {
    /* Where units lie, as for unit_load. */
    const char *folder, *root;
    const char *timezone; /* of the machine that ran them; must exist */
    const char *user;     /* of a service that names none */
    const cJSON *hosts;   /* a list: the jobs are autonomous on these hosts; NULL: they run on nodes */
};

void migrate_systemd_timer(struct migration *migration, const char *name, const struct systemd_options *options);
/* All timers in the output of `systemctl cat`. */
void migrate_systemd_text(struct migration *migration, const char *text, const struct systemd_options *options);

/* --- systemd_service.c --- */

/* Adds command, environment, user and limits to `job`. Appends remarks for migration_warn_lines. */
void systemd_add_service(const struct unit *service, const char *user, cJSON *job, struct buffer *remarks);
/* Names the settings of a timer or service that the job lacks. */
void systemd_report_rest(const struct unit *unit, struct buffer *remarks);

/* --- systemd_exec.c --- */

/* Adds `command` or `argv` for the service's EnvironmentFile, ExecStartPre, ExecStart and ExecStartPost. Returns the
 * number of commands. */
unsigned systemd_add_commands(const struct unit *service, cJSON *job, struct buffer *remarks);
/* unit_expand, with a remark that disables the job for a specifier that only systemd knows. */
void systemd_expand(const struct unit *unit, const char *text, struct buffer *out, struct buffer *remarks);

#endif
