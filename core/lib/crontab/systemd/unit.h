/* Units of systemd: the syntax of their files (systemd.syntax(7)), and where they lie. */
#ifndef CHRONOS_LIB_CRONTAB_SYSTEMD_UNIT_H
#define CHRONOS_LIB_CRONTAB_SYSTEMD_UNIT_H

#include "lib/base/file.h"

enum { UNIT_NAME_SIZE = 256, UNIT_BYTES_MAX = 256 << 10 /* with its drop-ins */, UNIT_DROP_INS_MAX = 64 };

struct unit {
    char name[UNIT_NAME_SIZE]; /* "backup@home.timer" */
    char path[FILE_PATH_SIZE]; /* of the main file; "": not known */
    struct buffer settings;    /* in the order of the files: key, NUL, value, NUL */
    struct buffer files;       /* for each: the u32 offset of its first setting, and a blob with its path and a NUL */
};
void unit_init(struct unit *unit, const char *name);
void unit_deinit(struct unit *unit);

/* --- unit.c: pure --- */

/* Adds the settings of a file or drop-in. A key has its section in front: "Timer.OnCalendar". TOO_LARGE, NO_MEMORY. */
must_use enum status unit_parse(struct unit *unit, struct bytes text, struct error *err);

struct unit_setting {
    const char *key, *value; /* borrowed from the unit */
};
/* Begin with a zeroed setting. False: there is no further one. */
bool unit_next(const struct unit *unit, struct unit_setting *setting);
/* The last value of the key; NULL: none, or an empty one. */
const char *unit_value(const struct unit *unit, const char *key);
bool unit_text_is_true(const char *value); /* accepts NULL */
bool unit_is_true(const struct unit *unit, const char *key);
/* The value after `previous` (NULL: the first) of a key that makes a list. An empty value clears the list before it. */
const char *unit_next_value(const struct unit *unit, const char *key, const char *previous);

/* Appends the word at *at, without its quotes and escapes, and moves behind it. False: no word is left. */
bool unit_take_word(const char **at, struct buffer *out);
/* Appends the text with %i, %I, %n, %N, %p and %% replaced. False: it has another specifier, which stays as it is. */
bool unit_expand(const struct unit *unit, const char *text, struct buffer *out);
/* The name of another unit, as `unit` writes it. A template gets its instance. */
void unit_resolve_name(const struct unit *unit, const char *text, char out[UNIT_NAME_SIZE]);
/* "1h 30min", "90" for seconds; INT64_MAX for "infinity". False: not valid. */
bool unit_read_span(const char *text, int64_t *ret_ms);

/* --- unit_files.c --- */

/* The folders of system units, the strongest first; NULL at the end. */
extern const char *const unit_folders[];

/* Reads the unit of its name, or that of its template, with the drop-ins, and with the links in its folders
 * ".wants" and ".requires" as settings. It looks in `folder` (may be NULL), then in
 * the system's folders below `root` (NULL: not there; "": those of this machine). It reads only regular files.
 * NOT_FOUND: there is none, or it is masked. TOO_LARGE, IO. */
must_use enum status unit_load(struct unit *unit, const char *folder, const char *root, struct error *err);
/* The path of the file that has this setting; the name of the unit if that is not known. */
const char *unit_file_of(const struct unit *unit, const struct unit_setting *setting);

#endif
