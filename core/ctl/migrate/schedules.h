/* The schedules of other schedulers. */
#ifndef CHRONOS_CTL_MIGRATE_SCHEDULES_H
#define CHRONOS_CTL_MIGRATE_SCHEDULES_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/base/buffer.h"
#include "lib/crontab/fields.h"

/* --- kube_schedule.c --- */

/* Reads the schedule of a CronJob like Kubernetes (robfig/cron 3, ParseStandard), and writes a job's schedule with the
 * same minutes. */

struct kube_schedule {
    struct cron_reading reading;
    bool has_reading; /* false for @every, which counts from the last run */
    struct buffer schedule;
    struct buffer timezone; /* from a prefix CRON_TZ= or TZ=; empty: no prefix */
    const char *refused;    /* the field that Kubernetes refuses; NULL: none */
};

/* False: Kubernetes refuses it. Free *ret with kube_schedule_deinit in any case. */
bool kube_schedule_read(const char *text, struct kube_schedule *ret);
void kube_schedule_deinit(struct kube_schedule *schedule);

#endif
