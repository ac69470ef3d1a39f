/* Finds the edits of a crontab since its import. Pure.
 *
 * A baseline is a JSON object that describes the crontab as it was imported. It has hashes in place of commands and
 * values:
 *
 *   {"lines": {KEY: {"text": HASH, "schedule": HASH, "command": HASH, "variables": {NAME: HASH}}}, "of_cron": [HASH]}
 *
 * It depends only on the text of the crontab, so an upgrade of cron or of Chronos is no edit. */
#ifndef CHRONOS_CTL_MIGRATE_MACHINE_EDITS_H
#define CHRONOS_CTL_MIGRATE_MACHINE_EDITS_H

#include <cjson/cJSON.h>

#include "ctl/migrate/machine/lines.h"

/* From the most harmful one. */
enum edit_kind {
    EDIT_LINE_IS_BACK,  /* cron has an active copy of the line */
    EDIT_LINE_REPLACED, /* the line has gone, and cron has a new line that succeeds it */
    EDIT_LINE_DELETED,  /* the line has gone, and there is no such line */
    EDIT_MARKED_LINE,   /* the text behind the marker differs */
    EDIT_VARIABLE,      /* a variable above the marked line was changed, added or deleted */
    EDIT_KIND_COUNT
};

/* Adds each line with `wants_marker` that the baseline lacks. False: out of memory. */
must_use bool baseline_add_lines(cJSON *baseline, const struct moved_lines *lines);
void baseline_delete_line(cJSON *baseline, const char *key);
/* A key depends on the name of the file. This gives a line that has lost its marker in a renamed file its key again.
 * False: out of memory. */
must_use bool baseline_restore_keys(const cJSON *baseline, struct moved_lines *lines);

/* Returns an array of {"kind", "key", "id"}, with "variable" for EDIT_VARIABLE. The id stays the same until the line or
 * the variable changes again; the edit of a variable has one id for all its lines. NULL: out of memory. */
cJSON *baseline_find_edits(const cJSON *baseline, const struct moved_lines *lines);

#endif
