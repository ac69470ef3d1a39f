/* The timers of systemd: when they are due, and which ones a machine has enabled. */
#ifndef CHRONOS_LIB_CRONTAB_SYSTEMD_TIMERS_H
#define CHRONOS_LIB_CRONTAB_SYSTEMD_TIMERS_H

#include "lib/base/limits.h"
#include "lib/crontab/systemd/calendar.h"
#include "lib/crontab/systemd/unit.h"

enum { SYSTEMD_TIMERS_MAX = 10000 };

/* The times of a timer, as a job has them. */
struct timer_times {
    char schedules[JOB_SCHEDULES_MAX][ON_CALENDAR_SCHEDULE_SIZE]; /* for `day_match: all` and `dst_gap: skip` */
    uint32_t count;                                               /* 0: no time, or only the boot */
    char zone[ON_CALENDAR_ZONE_SIZE];                             /* not checked; "": that of the machine */
    int first_year, last_year;                                    /* 0: no limit */
    bool has_both_days, is_hourly;                                /* as in struct on_calendar */
    bool counts_from_end;                                         /* the only schedule is @after */
    bool at_boot;                                                 /* the schedules lack that time */
    int64_t boot_delay_ms;                                        /* the longest */
    int64_t interval_ms;                                          /* the shortest of @every and @after; 0: none */
    bool lacks_times; /* the schedules have other due times than the timer, not only later or earlier ones */
};
/* Appends a sentence, after a newline, to `remarks` (may be NULL) for each thing that cannot be the same. Pure. */
void timer_read_times(const struct unit *timer, struct timer_times *ret, struct buffer *remarks);
/* The unit that the timer starts. */
void timer_service_name(const struct unit *timer, char out[UNIT_NAME_SIZE]);

/* Calls `visit` with the name of each enabled timer of the system below `root` ("": this machine), in the order of the
 * names, until it returns false. Timers of users' own service managers are not among them. It blocks. TOO_MANY: there
 * are more than SYSTEMD_TIMERS_MAX, and the others were visited. */
must_use enum status systemd_timer_names(const char *root, bool (*visit)(void *arg, const char *name), void *arg,
                                         struct error *err);

/* A timer for the inventory. Its texts are bytes of the files, with secrets, and valid during the call. */
struct systemd_timer {
    const char *name;    /* "fstrim.timer" */
    const char *path;    /* of its file, without `root` */
    const char *problem; /* not NULL: why its files cannot be read; the members below are not set */
    const char *when;    /* "OnCalendar=daily; OnBootSec=15min" */
    struct timer_times times;
    const char *user;
    const char *command; /* ExecStart, with "; " between several; or the name of the unit */
};
/* As systemd_timer_names; leaves out masked timers. */
must_use enum status systemd_timers_walk(const char *root, bool (*visit)(void *arg, const struct systemd_timer *timer),
                                         void *arg, struct error *err);

#endif
