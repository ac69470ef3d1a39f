/* Finds the programs and files that the text of a shell command uses, without running it. It reports only what the text
 * shows: not the values of variables, and not what a script does. Pure. */
#ifndef CHRONOS_LIB_SHELL_COMMAND_USES_H
#define CHRONOS_LIB_SHELL_COMMAND_USES_H

#include <stdbool.h>

#include <cjson/cJSON.h>

#include "lib/base/buffer.h"

enum use_kind {
    USE_PROGRAM, /* the only kind that may be a name without a folder */
    USE_SCRIPT,  /* the first argument of an interpreter */
    USE_FOLDER,  /* of cd */
    USE_NAMED,   /* an argument, an input, or the value of a variable */
    USE_WRITTEN,
    USE_CHANGED, /* made as a folder, or changed in place */
    USE_REMOVED,
};

struct command_use {
    enum use_kind kind;
    const char *path; /* absolute, without "." and ".."; a program may be relative, and see `wants_relative` */
    const char *text; /* as in the command, without quotes */
    bool is_folder;   /* the name of the file is not known, so `path` is a folder above it */
    bool is_pattern;  /* `text` ends before a pattern */
    bool is_needed;   /* it must exist at the start: no earlier command can make it or avoid it */
};

/* A part of a command whose effect the text does not show. */
enum command_gap {
    GAP_TARGET, /* it writes or removes a file whose path is not known */
    GAP_UNREAD, /* it is behind a limit or a syntax error, or is an inner script with a variable */
};

struct command_reader {
    const char *home, *cwd;                                  /* NULL: not known */
    void (*found)(void *arg, const struct command_use *use); /* the use is borrowed */
    void *arg;
    /* Also reports arguments that are not absolute, and so may be no paths. In an unknown folder, `path` is `text`. */
    bool wants_relative;
    /* Optional. With it, the commands in $(...) are read, too. */
    void (*missed)(void *arg, enum command_gap gap);
    /* Optional. Gets each absolute path that a program such as tar or rsync copies from or to. */
    void (*copied)(void *arg, const char *path);
};

/* Reads at most COMMAND_WORDS_MAX words. Of a command for another interpreter than a shell ("#!"), only that program.
 */
void command_uses_find(const char *command, const struct command_reader *reader);

/* Removes ".", ".." and needless slashes from an absolute path. */
void command_normalise_path(char *path);
const char *command_base_name(const char *path); /* the part after the last slash; borrows from `path` */

/* `list` has a space before and after each word. */
bool command_is_among(const char *word, const char *list);

/* Appends `command` of a job's config, or else its `argv` as a command. */
void command_of_config(const cJSON *config, struct buffer *out);
/* Appends a command as the shell executor runs it: without a byte order mark, and without CR at the end of lines. */
void command_append_clean(struct buffer *out, const char *command);

/* Appends the text as one word for a shell. */
void command_append_quoted(struct buffer *out, const char *text);

#endif
