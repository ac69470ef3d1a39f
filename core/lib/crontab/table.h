/* Reads the entries of a crontab as the host's cron does, and those that a marker has turned into comments:
 *
 *   #chronos:job_01jq8z...: 17 * * * * root command
 *
 * A marker changes neither the entry nor its id. Reads no file but zone files, for CRON_TZ. Any thread. */
#ifndef CHRONOS_LIB_CRONTAB_TABLE_H
#define CHRONOS_LIB_CRONTAB_TABLE_H

#include "lib/crontab/inventory.h"
#include "lib/crontab/masks.h"
#include "lib/crontab/system.h"

enum { CRON_MARKER_SIZE = 41 /* without a NUL */, CRON_KEY_SIZE = 32 };

/* The last line of a file with markers. Its bytes must stay: a release finds it by them. */
#define CRON_NOTICE                                                                                                    \
    "# Chronos runs the marked lines of this file as jobs, and only the job counts: "                                  \
    "change it with chronosctl, because an edit here can give the line back to cron."
bool cron_line_is_notice(struct bytes line); /* with or without its newline */

void cron_marker_format(const struct id *job, char out[CRON_MARKER_SIZE + 1]);
/* True if the text begins with a marker. */
bool cron_marker_parse(struct bytes text, struct id *ret_job);
/* An HMAC of the file without the markers at the beginning of its lines, and without the notice. */
void cron_table_digest(struct bytes text, const uint8_t key[CRON_KEY_SIZE], uint8_t out[CRON_DIGEST_SIZE]);
/* Changes the digest while cron is stopped, and back. So an order tells the host whether its preview knew that. */
static inline void cron_digest_toggle_stopped(uint8_t digest[CRON_DIGEST_SIZE])
{
    digest[0] ^= 1;
}

/* A line that is neither empty, a comment nor a valid variable. Pointers are valid during the call of the visitor. */
struct cron_line {
    uint32_t number;   /* from 1 */
    size_t begin, end; /* offsets of its first byte, where a marker is or belongs, and of its newline */
    struct id job;     /* of the marker, which has CRON_MARKER_SIZE bytes; zero: there is none */
    bool is_refused;   /* cron finds an error in it; the members below are not set. Never with a marker */
    /* Only what follows from this line and the variables above it; see also cron_file_obstacle. */
    enum cron_obstacle obstacle;
    bool mails_only_failures; /* cronie's "-n"; only if the system is emulated */
    struct id id;
    struct bytes encoded;
    struct cron_entry entry;
    const struct cron_masks *masks;
    struct cron_old_reading *old; /* private */
};
/* The same line with the masks of 0.3.0. Only during the call of the visitor, and not for a refused line. */
struct cron_line cron_line_with_old_masks(const struct cron_line *line);
/* Likewise, if the system is emulated: appends its script (lib/crontab/script.h) and a NUL. False: no script can run it
 * as cron does. */
must_use bool cron_line_write_script(const struct cron_line *line, struct buffer *out);

/* Calls `visit` for each such line, until it returns false. `path` tells whether the lines name users. Fails only with
 * NO_MEMORY. */
must_use enum status cron_table_read(const struct cron_system *system, const char *path, struct bytes text,
                                     bool (*visit)(void *arg, const struct cron_line *line), void *arg);

#endif
