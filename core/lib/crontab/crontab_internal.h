/* Shared by the files of this module. */
#ifndef CHRONOS_LIB_CRONTAB_CRONTAB_INTERNAL_H
#define CHRONOS_LIB_CRONTAB_CRONTAB_INTERNAL_H

#include "lib/base/codec.h"
#include "lib/base/file.h"
#include "lib/crontab/daemon.h"
#include "lib/crontab/fields.h"
#include "lib/crontab/packages.h"
#include "lib/crontab/scan.h"
#include "lib/crontab/syntax.h"

/* A text with its NUL, so that a reader can point to it. */
void cron_put_text(struct buffer *out, const char *text);
/* "" and `failed` unless a UTF-8 text of at most `max` bytes follows. */
const char *cron_take_text(struct reader *reader, size_t max);
/* Appends the text with "?" for each byte that is not UTF-8. */
void cron_append_utf8(struct buffer *out, const char *text, size_t size);
/* The first 16 bytes of the SHA-256. */
void cron_hash(struct bytes bytes, uint8_t out[16]);

/* --- frozen/secrets.c --- */

/* Sets marks[i] for each byte of the text that belongs to a secret. `is_old`: as in struct cron_masks. */
void cron_secrets_find(const char *text, bool is_old, bool *marks);
bool cron_name_is_secret(const char *name, size_t size);

/* --- frozen/logins.c --- */

/* What the present command of a script does with "-u A:B". Begin with zeros. */
struct cron_login_state {
    enum { CRON_LOGIN_BEFORE_PROGRAM, CRON_LOGIN_POSSIBLE, CRON_LOGIN_NONE, CRON_LOGIN_IN_DOCKER } now, outer;
};
/* Call it for each word in turn. `gap`: the text between `before` and `word`. False: the word is no login. */
bool cron_login_follow(struct cron_login_state *state, struct bytes before, struct bytes gap, struct bytes word);

/* --- syntax.c --- */

enum cron_obstacle cron_syntax_judge_fields(const struct cron_fields *fields); /* NEVER, SIZE or NONE */
bool cron_syntax_is_utf8(const struct cron_syntax *syntax);                    /* apart from a comment at its end */
/* The line at *at without its newline; moves *at behind that. False at the end. */
bool cron_next_line(struct bytes text, size_t *at, struct bytes *ret);

static inline const char *cron_text_of(const struct buffer *buffer)
{
    return buffer->size > 0 ? buffer->data : "";
}

/* --- dialects.c --- */

/* Corrects what cron's rules have made of the schedule at `line`, for any dialect but MACHINE. INVALID sets `error`. */
must_use enum status cron_dialect_read_schedule(const char *line, struct cron_syntax *syntax);

/* --- remarks.c: both functions append warnings, each after a newline --- */

void cron_remark_on_variable(const char *name, const char *value, struct buffer *out);
void cron_remark_on_entry(const struct cron_syntax *syntax, struct buffer *out);

/* --- table.c --- */

/* As cron_table_read, but it masks nothing, and it also visits comments and variables. Those have no entry. */
must_use enum status cron_table_read_plain(enum cron_dialect dialect, const struct cron_system *system,
                                           const char *owner, struct bytes text,
                                           bool (*visit)(void *arg, const struct cron_line *line), void *arg);
const struct cron_syntax *cron_line_syntax(const struct cron_line *line); /* only during the call of the visitor */
bool cron_zone_is_known(const char *name);

/* --- paths.c --- */

extern const char *const cron_spools[], *const cron_script_folders[]; /* each ended by NULL */
/* False: too long. */
bool cron_rooted(const char *root, const char *path, char out[FILE_PATH_SIZE]);
bool cron_name_is_ignored(enum cron_flavour flavour, const char *name);

/* As Debian's cron -l, which has other rules for the names in /etc/cron.d. */
bool cron_name_is_lsb(const char *name);

/* --- ignored.c --- */

/* As cron_path_is_passed_over, with the options of this cron. */
bool cron_system_passes_over(const struct cron_system *system, const char *path);

/* --- copied_zone.c --- */

/* Finds a zone with the rules of /etc/localtime, if that is a regular file. `name` has a guess or "", which is tried
 * first. It becomes "" if no zone fits. */
void cron_find_copied_zone(const char *root, char name[CRON_ZONE_MAX + 1]);
bool cron_name_zone(struct bytes tzif, char name[CRON_ZONE_MAX + 1]); /* likewise for any rules; false: no zone fits */
bool cron_zone_is_utc(const char *name);                              /* a job with this zone reads no file */
/* Appends the TZif data for a value of TZ such as "JST-9". False: the value has another form. */
bool cron_write_zone_of_rule(const char *value, struct buffer *out);
/* Names the zone that the C library uses for this value of TZ; "" if no named zone has its rules. A search for rules is
 * slow, so it counts them in *searches, and gives "" after 16. */
void cron_find_zone_of_variable(const char *value, uint32_t *searches, char name[CRON_ZONE_MAX + 1]);

/* --- emulation.c --- */

int cron_parse_random_delay(const char *text); /* in minutes */

/* --- packages.c --- */

/* The N of the version 3.0pl1-N of dpkg's package cron; 0: unknown. */
int cron_package_revision(const char *root);
/* Whether a package that owns this file has written the line. Administrators add their own to /etc/crontab. */
bool cron_package_has_line(const char *path, const char *command);

/* --- scan.c, scan_others.c --- */

enum { CRON_SCRIPT_FOLDERS = 5 };

struct cron_scan {
    const struct cron_scan_options *options;
    struct cron_system system;
    struct cron_inventory_writer writer;
    struct buffer packaged; /* cron_packages_list */
    struct buffer twins;    /* struct id: what the lines with old masks would have as new ones */
    bool has_anacron, has_crontab_entry, failed;
    struct {
        char schedule[64]; /* of the line that runs the folder; "": none */
        bool vixie;
    } folders[CRON_SCRIPT_FOLDERS];
};
void cron_scan_note(struct cron_scan *scan, enum cron_note_kind kind, const char *path, uint32_t line);
/* Appends the sorted paths of the files in a folder, each with a NUL. */
void cron_scan_list(struct cron_scan *scan, const char *folder, struct buffer *out);
/* False, with a note unless the file is missing. Deinit *ret in any case. */
bool cron_scan_read(struct cron_scan *scan, const char *path, struct cron_file *ret);
/* The same, but it follows a symbolic link in /etc, as cron does. */
bool cron_scan_read_crontab(struct cron_scan *scan, const char *path, struct cron_file *ret);
/* Scripts, anacron's table and timers. */
void cron_scan_others(struct cron_scan *scan);

#endif
