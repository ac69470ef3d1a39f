/* A crontab in memory, with its lines and their secrets; and its text with markers added or removed. Blocks. */
#ifndef CHRONOS_AGENT_CRON_CRONTAB_H
#define CHRONOS_AGENT_CRON_CRONTAB_H

#include "lib/base/clock.h"
#include "lib/crontab/edits.h"
#include "lib/crontab/table.h"

struct crontab_line {
    size_t begin; /* offset in the text */
    uint32_t number;
    struct id entry;
    struct id shape; /* a digest of the texts with numbered masks; while it stays, each number keeps its meaning */
    struct id wording, work; /* lib/crontab/work.h */
    char zone[CRON_ZONE_MAX + 1];
    struct id job;     /* of its marker; zero: cron runs the line */
    struct id new_job; /* for crontab_store; zero: no new marker */
    bool is_offered;   /* for the caller */
    char user[CRON_USER_MAX + 1];
    size_t secrets_begin, secrets_size; /* in `secrets`, as the values of struct cron_masks */
    /* `entry`, `shape`, `work` and the secrets follow from the present masks, or from those of 0.3.0. */
    bool has_old_masks;
    struct crontab_masking {
        struct id entry, shape, work;
        size_t secrets_begin, secrets_size;
    } other;
};
void crontab_line_choose_masks(struct crontab_line *line, bool are_old); /* for a marked line */

struct crontab {
    char path[CRON_PATH_MAX + 1];
    struct cron_system system;
    struct cron_file file;
    struct crontab_line *lines;        /* in the order of the file; in `memory` */
    struct cron_present_line *present; /* the same lines for cron_find_edits; in `digests` */
    size_t count;
    struct buffer memory, digests, secrets;
    bool is_too_large; /* it has no lines then */
    bool is_old;       /* when it was read; so any later change gives it another time */
};

/* NOT_FOUND: the path has no regular file, or is not that of a crontab. TOO_LARGE also sets *ret, so that the
 * caller need not read such a file again. */
must_use enum status crontab_load(const char *root, const char *path, struct crontab **ret, struct error *err);
must_use enum status crontab_check_size(const struct crontab *crontab, struct error *err); /* repeats that error */
void crontab_free(struct crontab *crontab); /* accepts NULL; erases the secrets */
/* False: the file may have changed. */
bool crontab_is_current(const struct crontab *crontab);

/* NULL: none. */
struct crontab_line *crontab_find_marked(const struct crontab *crontab, const struct id *job);
struct crontab_line *crontab_find_unmarked(const struct crontab *crontab, const struct id *entry);

/* Says which markers go. */
typedef bool crontab_restores(void *arg, const struct id *job);
/* Whether the text has such a marker, also behind a "#" or on a line that is not valid. */
bool crontab_text_has_marker(struct bytes text, crontab_restores *restores, void *arg);
bool crontab_text_has_needless_notice(struct bytes text); /* CRON_NOTICE, and no marker */
/* Replaces the file by its text with the new markers, without those that go, and with CRON_NOTICE if any stay. If such
 * a line has come back already, its comment goes as a whole: cron would run the command twice. The rest is as for
 * crontab_replace. */
must_use enum status crontab_store(const struct crontab *crontab, crontab_restores *restores, void *arg,
                                   const struct clock *clock, int64_t latest_ms, int64_t *ret_ms, struct error *err);

#endif
