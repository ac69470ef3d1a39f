/* An entry: one thing that cron, anacron or systemd schedules on a host, without its secrets (lib/crontab/masks.h) and
 * without its place. Equal entries of many hosts have the same bytes and the same id. Pure; any thread. */
#ifndef CHRONOS_LIB_CRONTAB_ENTRY_H
#define CHRONOS_LIB_CRONTAB_ENTRY_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/base/buffer.h"
#include "lib/base/id.h"
#include "lib/schedule/schedule.h"

#define CRON_ENTRY_PREFIX "cron_" /* for id_format and id_parse */

enum { CRON_ENTRY_SIZE_MAX = 16 << 10 /* encoded */, CRON_USER_MAX = 63, CRON_ZONE_MAX = 63 };

/* The numbers are stored. SCRIPT: a program in /etc/cron.daily and the like. */
enum cron_kind { CRON_KIND_CRONTAB, CRON_KIND_TIMER, CRON_KIND_ANACRON, CRON_KIND_SCRIPT, CRON_KIND_COUNT };
/* NONE for all kinds but CRONTAB. */
enum cron_flavour { CRON_FLAVOUR_NONE, CRON_FLAVOUR_DEBIAN, CRON_FLAVOUR_CRONIE, CRON_FLAVOUR_COUNT };

const char *cron_kind_word(enum cron_kind kind);          /* "crontab", "timer", "anacron", "script" */
const char *cron_flavour_word(enum cron_flavour flavour); /* NULL, "debian", "cronie" */

/* All texts are borrowed, UTF-8, and never NULL. */
struct cron_entry {
    enum cron_kind kind;
    enum cron_flavour flavour;
    const char *written; /* the schedule in the words of its source: "17 * * * *", "OnCalendar=daily", "daily" */
    /* The same for schedule_parse, in `zone` and with cron_entry_options. May be "@reboot". None: the
     * source has no fixed times, or no schedule has the same ones. */
    const char *schedules[JOB_SCHEDULES_MAX];
    uint32_t schedule_count;
    bool vixie; /* they need DAY_MATCH_VIXIE */
    const char *zone, *user;
    const char *command, *input; /* as the shell gets them: "%" is resolved */
    /* "NAME=value" and a NUL for each variable that the file sets above the line, in the order of the names. A
     * crontab's entry always has PATH: cron's own, if the file sets none. */
    struct bytes environment;
};

/* Appends the bytes. Only cron_entry_decode checks them. */
void cron_entry_encode(const struct cron_entry *entry, struct buffer *out);
/* *ret points into `bytes`. False: malformed, not UTF-8, or beyond a limit. Safe for bytes from the network. */
must_use bool cron_entry_decode(struct bytes bytes, struct cron_entry *ret);
/* A part of the SHA-256 of the encoded entry; never zero. */
struct id cron_entry_id(struct bytes encoded);

struct schedule_options cron_entry_options(const struct cron_entry *entry);

/* The "NAME=value" after `previous`, or the first one for NULL; NULL at the end. */
const char *cron_entry_next_variable(const struct cron_entry *entry, const char *previous);
const char *cron_entry_variable(const struct cron_entry *entry, const char *name); /* its value; NULL: not set */

#endif
