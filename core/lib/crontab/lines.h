/* Lines of a crontab: variables, and the meaning of "%" in a command. Follows load_env and child_process of cron
 * 3.0pl1. */
#ifndef CHRONOS_LIB_CRONTAB_LINES_H
#define CHRONOS_LIB_CRONTAB_LINES_H

#include <stdbool.h>

#include "lib/base/buffer.h"

#define NO_BREAK_SPACE "\xc2\xa0"

/* Reads NAME = value, each with or without quotes, and appends both; false for other lines. The name may be empty: "=x"
 * sets nothing. `line` must have no leading blanks and no line end. Accepts "NAME=" without a value too, although
 * Debian's cron then refuses the whole file. */
bool crontab_take_variable(const char *line, struct buffer *name, struct buffer *value);

/* True for a line such as "7 10 cron.weekly command", which has a period in days, a delay in minutes and a name. */
bool crontab_is_of_anacron(const char *line);

/* True for "-0 5 * * * x": cronie allows a sign before an entry. */
bool crontab_is_quiet(const char *line);

/* Replaces each no-break space before the command by a blank; true if there is one. `has_user`: a user stands between
 * the schedule and the command. */
bool crontab_replace_no_break_spaces(char *line, bool has_user);

/* Splits a command at its first unescaped "%"; every further one is a newline of the standard input, and "\%" is "%".
 * True if there is one. Debian's cron also turns two backslashes in the command into one, and cronie keeps both. */
bool crontab_split_command(const char *text, bool is_cronie, struct buffer *command, struct buffer *input);

/* Replaces by "?" each byte that is not UTF-8 in the shell comment at the end of an entry, as in "@daily x # caf\xe9".
 * Returns whether the whole line is UTF-8 afterwards. `has_input`: a "%" ends the command, even inside the comment. */
bool crontab_clean_comment(char *line, bool has_input);

#endif
