/* The decisions that cron makes while it loads a crontab, for an agent that replaces it: random times, the zone of
 * CRON_TZ, and the options of a line. A job cannot leave these open, so adoption refuses such lines.
 *
 * Each random choice is one that cronie could make. It depends only on the machine and the line, so neither a restart
 * of the agent nor an edit of another line moves a run. Internal to this module. */
#ifndef CHRONOS_LIB_CRONTAB_EMULATION_H
#define CHRONOS_LIB_CRONTAB_EMULATION_H

#include "lib/crontab/crontab_internal.h"

/* The effect of the variables above a line. */
struct cron_emulation {
    const struct cron_system *system;
    int random_delay_minutes;
    char zone[CRON_ZONE_MAX + 1]; /* "": no named zone has its rules */
    struct buffer assignments;    /* each "NAME=value" with a NUL, in the order of the file; has secrets */
    /* A small file must not cost much time: */
    uint32_t zone_searches;
    size_t scripted_size; /* the sum of the assignments in all scripts so far */
};
void cron_emulation_init(struct cron_emulation *emulation, const struct cron_system *system);
void cron_emulation_deinit(struct cron_emulation *emulation);

/* Call it for each line in turn. An entry gets its times and loses its options, or becomes a refused line. */
void cron_emulation_apply(struct cron_emulation *emulation, struct cron_syntax *syntax);

#endif
