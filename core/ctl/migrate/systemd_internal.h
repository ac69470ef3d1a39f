/* Converts a service to a command, and records each difference between the two. On a host, any difference makes the job
 * start the unit instead (systemd.c). */
#ifndef CHRONOS_CTL_MIGRATE_SYSTEMD_INTERNAL_H
#define CHRONOS_CTL_MIGRATE_SYSTEMD_INTERNAL_H

#include "ctl/migrate/systemd.h"
#include "lib/crontab/systemd/unit.h"

#define NAME_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"
#define SYSTEMD_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

enum {
    SCRIPT_MAX = 8 * UNIT_BYTES_MAX,
    SCRIPT_SKIP_CODE = 254, /* a condition is not met */
};

struct service {
    const struct unit *unit, *timer;
    const char *user;  /* if the unit names none */
    bool is_of_system; /* false: of a user's own service manager */
    cJSON *job;        /* gets the command and its options */
    struct buffer value;

    struct buffer script; /* lines, each after a newline */
    unsigned checks;      /* lines of the script that can end it */
    bool skips;           /* it can end with SCRIPT_SKIP_CODE */
    bool reads_files, splits_in_shell, splits_as_systemd;

    struct buffer remarks; /* for migration_warn_lines */
    struct buffer causes;  /* of the remarks, each after ", " */
    bool is_disabled;
};

static inline const char *text_of(const struct buffer *buffer)
{
    return buffer->size > 0 ? buffer->data : "";
}

/* --- systemd_service.c --- */

/* Fills the job and the remarks. The caller sets the first four members, and zeroes the others. */
void service_convert(struct service *s);
void service_deinit(struct service *s); /* not its job */
bool service_is_oneshot(const struct service *s);
/* The text with its specifiers replaced; valid until the next call. */
const char *service_expand(struct service *s, const struct unit *unit, const char *text);
/* Notes a difference if the job's user may lack the right to see a file that systemd opens as root. */
void service_needs_file(struct service *s, const char *key);

/* --- systemd_gaps.c --- */

enum gap {
    GAP_MINOR, /* the command does the same work */
    GAP_MAJOR, /* it may do other work, so its job is disabled */
};
/* `cause` names a setting, with or without its section. */
void service_differs(struct service *s, enum gap gap, const char *cause, const char *sentence);
/* Notes the settings of the service that no other function reads. */
void service_report_rest(struct service *s);
/* Appends what the job lacks of the timer, except times and conditions, for migration_warn_lines. */
void timer_report_rest(const struct unit *timer, const struct unit *service, struct buffer *remarks);
/* True if a start of the unit also starts one that matches the pattern, which is then in `name`. */
bool unit_pulls_in(const struct unit *unit, const char *pattern, char name[UNIT_NAME_SIZE]);
/* Why a job on a host cannot start the unit in place of the timer; NULL: it can. */
const char *service_find_obstacle(const struct service *s);

/* --- systemd_conditions.c --- */

/* Adds the conditions and assertions of the timer and the service to the script. */
void service_add_conditions(struct service *s);
/* True if the timer has a condition that starting the service does not test. */
bool timer_has_own_condition(const struct unit *timer, const struct unit *service);

/* --- systemd_exec.c --- */

/* Adds the command lines, each after its environment files, to the script. Needs `env` in the job. */
void service_add_commands(struct service *s);

/* --- systemd_script.c --- */

/* Appends a word for the shell. */
void script_quote(struct buffer *out, const char *text, size_t size);
void script_say_unmet(struct buffer *out, const char *condition); /* appends a command that prints its name */
/* Gives the job the script, with the functions that it calls, and `skip_exit_codes`. */
void script_finish(struct service *s);

#endif
