/* Finds groups, commands and flags by name, and the nearest known name for an unknown one. Internal to arguments. */
#ifndef CHRONOS_CTL_ARGUMENTS_LOOKUP_H
#define CHRONOS_CTL_ARGUMENTS_LOOKUP_H

#include "ctl/arguments/arguments.h"
#include "lib/base/text/synonyms.h"

enum { NEAREST_FLAG_SIZE = 48 };

/* By name or alias; NULL: unknown. */
const struct group *lookup_group(const struct command_set *set, const char *word);
/* `group` NULL: a command without a group. NULL if there is none. */
const struct command *lookup_command(const struct command_set *set, const struct group *group, const char *word);
/* The first command of the subgroup that `word` names, also in the plural: "tokens" in `host`. NULL: there is none. */
const struct command *lookup_subgroup(const struct command_set *set, const struct group *group, const char *word);
/* The command `word` in the subgroup of `first`. INVALID if there is none or `word` is NULL; the message lists them. */
must_use enum status lookup_in_subgroup(const struct command_set *set, const struct command *first, const char *word,
                                        const struct command **ret, struct error *err);
/* The command or group that the word misspells, or NULL. */
const char *lookup_misspelt(const struct command_set *set, const struct group *group, const char *word);
/* Returns INVALID with the message: unknown command "x"; did you mean "y"? */
must_use enum status lookup_unknown(const struct command_set *set, const struct group *group, const char *word,
                                    struct error *err);
/* For a word such as "-s" or "--server=x". NULL: it is no global flag. */
const struct flag *lookup_global_flag(const struct command_set *set, const char *word);
/* The first meaning of this kind that the command accepts, or NULL. `name` is "label" or "-l".
 * `command` NULL: among the global flags. */
const char *lookup_meant_flag(const struct command_set *set, const struct command *command, enum synonym_kind kind,
                              const char *name);
/* Writes "--name" of the nearest flag into `out`, from the command (may be NULL) and the global flags; NULL if none is
 * near. `word` is "--...". */
const char *lookup_nearest_flag(const struct command_set *set, const struct command *command, const char *word,
                                size_t size, char out[NEAREST_FLAG_SIZE]);

#endif
