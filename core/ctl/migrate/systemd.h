/* Converts timers of systemd, with the services that they start, to jobs. */
#ifndef CHRONOS_CTL_MIGRATE_SYSTEMD_H
#define CHRONOS_CTL_MIGRATE_SYSTEMD_H

#include "ctl/migrate/jobs.h"

struct systemd_options {
    /* Where units lie, as for unit_load. */
    const char *folder, *root;
    const char *timezone; /* of the machine that ran them; must exist */
    const char *user;     /* of a service that names none; NULL: not given */
    const cJSON *hosts;   /* a list: the jobs are autonomous on these hosts; NULL: they run on nodes */
    bool is_unwanted;     /* the timer is one of this machine, and no link enables it */
};

void migrate_systemd_timer(struct migration *migration, const char *name, const struct systemd_options *options);
/* All timers in the output of `systemctl cat`. */
void migrate_systemd_text(struct migration *migration, const char *text, const struct systemd_options *options);
/* After the last timer: adds a note with the lines of agent.yaml that the enabled jobs on hosts need. */
void migrate_systemd_note_agents(struct migration *migration);

#endif
