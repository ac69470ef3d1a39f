/* Finds all that is scheduled on a machine: users' crontabs, /etc/crontab, /etc/cron.d, the folders of run-parts,
 * anacron's table and the timers of systemd. Blocks, and changes nothing. */
#ifndef CHRONOS_LIB_CRONTAB_SCAN_H
#define CHRONOS_LIB_CRONTAB_SCAN_H

#include "lib/crontab/table.h"

struct cron_scan_options {
    const char *root;           /* as in struct cron_system */
    uint8_t key[CRON_KEY_SIZE]; /* a secret of the host, for cron_table_digest */
    bool allows_adoption;
    bool replaces_cron;   /* the entries must equal those of lib/crontab/timed.h */
    bool is_cron_stopped; /* also if it seems to run */
    /* Whether the marked line of this job keeps the masks of 0.3.0. NULL: none does. */
    bool (*has_old_masks)(const void *jobs, const struct id *job);
    const void *jobs;
    bool (*allows_user)(const void *arg, const char *user);
    const void *arg;
    const char *refusal; /* why the agent cannot replace cron; NULL: it can */
};

/* Appends the inventory (lib/crontab/inventory.h) to the empty `out`. A file that cannot be read gives a note. Fails
 * only with NO_MEMORY. */
must_use enum status cron_scan(const struct cron_scan_options *options, struct buffer *out);

/* A number that changes with the files that a scan reads, and with the process of cron. It reads no crontab. */
uint64_t cron_scan_stamp(const char *root);

#endif
