/* Reads the fields of another scheduler's job, and marks each one that it hands out. source_report then names all the
 * others, so a converter cannot drop a field silently.
 *
 * All functions accept NULL or another type for `object`, and treat null as a missing member. A value of another type
 * or outside its range reads as missing, and is reported. The marks are in the tree, also in a const one. */
#ifndef CHRONOS_CTL_MIGRATE_SOURCE_H
#define CHRONOS_CTL_MIGRATE_SOURCE_H

#include <stdbool.h>
#include <stdint.h>

#include <cjson/cJSON.h>

#include "lib/base/buffer.h"

enum source_mark {
    SOURCE_UNREAD,   /* reported, and disables the job: its effect on the command is unknown */
    SOURCE_TAKEN,    /* with all below it: translated, without meaning, or the subject of a remark of its own */
    SOURCE_OPENED,   /* an object or list whose children have their own marks */
    SOURCE_LEFT_OUT, /* reported; it cannot change the command */
    /* These are reported and disable the job. */
    SOURCE_NOT_TEXT,
    SOURCE_NOT_BOOL,
    SOURCE_NOT_NUMBER,
    SOURCE_NOT_OBJECT,
    SOURCE_NOT_LIST,
    SOURCE_NOT_ALLOWED,
};

void source_mark(const cJSON *value, enum source_mark mark); /* accepts NULL */
/* Marks those of the members `names` (NULL at the end) that are still unread. */
void source_mark_members(const cJSON *object, const char *const *names, enum source_mark mark);
/* Marks a member as taken if it has this value, given as JSON: "false", "30", "\"Always\"". */
void source_default(const cJSON *object, const char *name, const char *json);

const cJSON *source_peek(const cJSON *object, const char *name); /* marks nothing */
/* True for NULL, null, "", and for lists and objects that have only empty lists, objects and null. */
bool source_is_empty(const cJSON *value);

const char *source_text(const cJSON *object, const char *name); /* NULL: missing */
bool source_bool(const cJSON *object, const char *name, bool missing);
int64_t source_number(const cJSON *object, const char *name, int64_t least, int64_t most, int64_t missing);
/* The index in `words` (NULL at the end). "" counts as missing. */
int source_choice(const cJSON *object, const char *name, const char *const *words, int missing);
const cJSON *source_object(const cJSON *object, const char *name); /* NULL: missing */
const cJSON *source_list(const cJSON *object, const char *name);
/* The same for the elements of a list, and for members whose names are data. */
const char *source_as_text(const cJSON *value);
const cJSON *source_as_object(const cJSON *value);

/* Appends remarks for migration_warn_lines about all below `root` that is neither taken nor empty. Paths begin below
 * `root`, which counts as opened. A part that was reported counts as taken, so a caller gets shorter paths if it
 * reports inner parts first; `where` ("" or " of the pod") follows each path. */
void source_report(const cJSON *root, const char *where, struct buffer *remarks);

#endif
