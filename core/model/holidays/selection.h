/* Picks the days of holiday files by name or category, and lists the names that it has met. Pure. */
#ifndef CHRONOS_MODEL_HOLIDAYS_SELECTION_H
#define CHRONOS_MODEL_HOLIDAYS_SELECTION_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/base/buffer.h"
#include "lib/base/error.h"

enum {
    HOLIDAY_PATTERNS_MAX = 64,
    HOLIDAY_NAMES_LISTED_MAX = 500,
    HOLIDAY_TEXT_SIZE = 128, /* a longer name or category is cut in the list */
    HOLIDAY_DAY_SIZE = sizeof "2027-12-24/2028-01-02",
};

/* A pattern matches a name or a category that contains it, in any case of ASCII letters. */
struct holiday_patterns {
    const char *texts[HOLIDAY_PATTERNS_MAX]; /* borrowed */
    bool has_matched[HOLIDAY_PATTERNS_MAX];
    uint32_t count;
};

/* All days with one name and category. */
struct holiday_name {
    char name[HOLIDAY_TEXT_SIZE], category[HOLIDAY_TEXT_SIZE];
    char day[HOLIDAY_DAY_SIZE]; /* the next one, or else the last one; "": it is left out */
    uint32_t day_count;
    bool is_taken;
};
enum { HOLIDAY_NAMES_BYTES_MAX = HOLIDAY_NAMES_LISTED_MAX * sizeof(struct holiday_name) + 1 };

/* Begin with `{.names.limit = HOLIDAY_NAMES_BYTES_MAX}`, and deinit `names`. One selection serves all files of a
 * calendar. */
struct holiday_selection {
    struct holiday_patterns pick; /* none: all days */
    struct holiday_patterns omit; /* wins over `pick` */
    struct buffer names;          /* struct holiday_name */
    struct holiday_name *current; /* of the last holiday_select; NULL: it is not listed */
    bool has_more_names;          /* than the list holds */
};

/* INVALID: the text is empty, or there are too many. */
must_use enum status holiday_patterns_add(struct holiday_patterns *patterns, const char *text, struct error *err);
/* Returns a pattern that has matched nothing, or NULL. */
const char *holiday_patterns_find_unused(const struct holiday_patterns *patterns);

/* Returns whether the days with this name and category belong to the calendar. `selection` NULL: all do. */
bool holiday_select(struct holiday_selection *selection, const char *name, const char *category);
/* Notes a day of the name that was selected last. */
void holiday_note_day(struct holiday_selection *selection, const char *day, int64_t now_ms);

/* Call it after the last file. INVALID: a pattern of `pick` has matched nothing, or no day is left. */
must_use enum status holiday_selection_check(const struct holiday_selection *selection, bool has_days,
                                             struct error *err);

#endif
