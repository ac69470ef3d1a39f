/* The lines of a crontab, and the markers with which `import-cron` comments them out:
 *
 *   #moved:3fa9c2d41b07 30 2 * * * backup
 *
 * The digits are the line's key, which its job has as a tag. A line without a marker gets the same key at each reading,
 * so a job finds its line after an interrupted import, and after a tool has written the line again. Pure. */
#ifndef CHRONOS_CTL_MIGRATE_MACHINE_LINES_H
#define CHRONOS_CTL_MIGRATE_MACHINE_LINES_H

#include "lib/base/buffer.h"

/* The guide of 0.7.0 had people write this marker, which has no key. */
#define MOVED_BY_HAND "#moved: "

enum { MOVED_KEY_DIGITS = 12 };

struct moved_line {
    struct bytes text;              /* without the marker; with its newline, if it has one */
    char key[MOVED_KEY_DIGITS + 1]; /* "": the line is neither marked nor an entry */
    bool is_marked;

    /* The caller sets these. */
    bool is_entry;      /* it has a schedule and a command */
    uint64_t variables; /* a hash of the variables above an entry */
    bool wants_marker;  /* for moved_lines_write; equals `is_marked` at first */
};

struct moved_lines {
    struct moved_line *all;
    size_t count;
    bool wants_notice; /* for moved_lines_write: two comments that explain the markers; at first, the text has them */
};

/* The lines point into `text`. False: out of memory. Free ret->all in any case. */
must_use bool moved_lines_read(struct bytes text, struct moved_lines *ret);
/* Gives each entry without a marker its key. Equal entries get different keys, but the copy of a marked line gets the
 * key of that line. `seed` stands for the machine and the file. */
void moved_lines_assign_keys(struct moved_lines *lines, uint64_t seed);
/* Appends the text without any marker, with as many lines as it has. */
void moved_lines_write_plain(const struct moved_lines *lines, struct buffer *out);
/* Appends the text with the wanted markers. It drops a line that would lose its marker while cron has a copy of it. */
void moved_lines_write(const struct moved_lines *lines, struct buffer *out);
/* Whether this line, with or without its newline, is one of the two comments. */
bool moved_line_is_notice(struct bytes line);
/* Returns the size of the header that `crontab` has written at the top of this text, or 0. */
size_t crontab_header_size(struct bytes text);

#endif
