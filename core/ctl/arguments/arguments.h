/* The command line of chronosctl. The tables of commands and flags (ctl/commands/) serve the parser, the help and the
 * completion.
 *
 * Flags may stand anywhere. If a flag before the command's words exists both as a global flag and as one of the
 * command, it is the global one. "--" ends the flags.
 *
 * A job may be named in both ways: --job JOB stands for a first operand JOB, RUN, ROUND or PROBLEM, and the reverse
 * holds for a command without operands.
 *
 * The usual guesses, such as `job run`, work too; lib/base/text/synonyms.c lists them. */
#ifndef CHRONOS_CTL_ARGUMENTS_ARGUMENTS_H
#define CHRONOS_CTL_ARGUMENTS_ARGUMENTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/base/error.h"

enum {
    ARGUMENTS_MAX = 65536, /* words of one command line */
    ARGUMENTS_ADDED_MAX = 5,
};

enum flag_kind {
    FLAG_SWITCH, /* --dry-run, --enabled=false */
    FLAG_TEXT,
    FLAG_LIST,    /* text, may be given several times */
    FLAG_NUMBER,  /* an integer, at least 1 */
    FLAG_DECIMAL, /* a decimal number, at least 0, such as 1.5 */
    FLAG_DURATION,
};

struct flag {
    const char *name; /* without "--"; NULL ends a table */
    char letter;      /* 0: no letter */
    enum flag_kind kind;
    const char *value; /* name of the value in the help; NULL for a switch */
    const char *help;
};

/* A heading in a command's help. */
struct flag_section {
    const char *title; /* NULL ends a list */
    const char *first; /* the flag that it stands before */
};

struct invocation;

struct command {
    const char *group; /* "job"; NULL for `version` and `help`, which have no group */
    const char *name;  /* "list", or two words for a command of a subgroup: "token list" */
    /* The operands as help shows them, and the file that can replace them; "" if there are none. */
    const char *operands;
    size_t operands_min, operands_max;
    const struct flag *flags;
    const struct flag_section *sections;       /* NULL: one heading for all flags */
    int (*run)(struct invocation *invocation); /* returns an exit code */
    bool is_local; /* sends no request, so it also works while the file of contexts has an error */
    const char *summary;
    const char *examples; /* lines for a shell; at least one */
    const char *details;  /* paragraphs, which the help wraps; a line that begins with a space stays as it is */
};

struct group {
    const char *name;
    const char *aliases[4]; /* ends at the first NULL */
    const char *summary;
};

/* The lines of the program's own help. A NULL in the first member ends a list. */
struct daily_command {
    const struct command *command;
    const char *purpose;
};
struct heading {
    const char *title;
    const char *words; /* groups, and commands without a group */
};

struct command_set {
    const char *program;
    const struct group *groups;
    size_t group_count;
    const struct command *const *commands;
    size_t command_count;
    const struct flag *global_flags;
    const struct daily_command *daily;
    const struct heading *headings;
    const char *exit_codes; /* a paragraph of the help */
};

struct given_flag {
    const struct flag *flag;
    const char *value; /* NULL for a switch without a value */
};

struct arguments {
    const struct command *command;         /* NULL: the user asked for help or the version */
    const struct group *group;             /* the group of the command, or the one whose help is wanted; may be NULL */
    const char *group_word, *command_word; /* as the user wrote them, which may be aliases; "": there is none */
    bool wants_help, wants_version;
    struct given_flag *given;
    size_t given_count;
    const char **operands;
    size_t operand_count;
    size_t literal_count; /* the last operands, which came after "--" */
};

/* INVALID with a message that names the word and the nearest known one. Strings are borrowed from argv. Free *ret with
 * arguments_deinit, which accepts a zeroed struct. */
must_use enum status arguments_parse(const struct command_set *set, int argc, char **argv, struct arguments *ret,
                                     struct error *err);
void arguments_deinit(struct arguments *arguments);
/* Acts as if the user had given this flag, unless it was given; borrows `value`. Does nothing if there is no
 * such flag. At most ARGUMENTS_ADDED_MAX times. */
void arguments_add(const struct command_set *set, struct arguments *arguments, const char *name, const char *value);

/* The flag of the command with this name; NULL: it has none. */
const struct flag *arguments_flag(const struct command *command, const char *name);
bool arguments_take_job_first(const struct command *command); /* as its first operand */
/* Takes the operands as further values of a flag of the command: a shell makes them of "-f *.yaml". */
void arguments_take_operands(struct arguments *arguments, const char *name);

/* `name` must be a flag of the command or a global flag, for all of these. */
bool arguments_has(const struct arguments *arguments, const char *name);
const char *arguments_text(const struct arguments *arguments, const char *name); /* the last value given, or NULL */
double arguments_decimal(const struct arguments *arguments, const char *name, double otherwise);
int64_t arguments_number(const struct arguments *arguments, const char *name, int64_t otherwise);
int64_t arguments_duration(const struct arguments *arguments, const char *name, int64_t otherwise_ms);
bool arguments_switch(const struct arguments *arguments, const char *name, bool otherwise);
/* Iterates over the values of a FLAG_LIST: *cursor starts at 0; returns NULL at the end. */
const char *arguments_next(const struct arguments *arguments, const char *name, size_t *cursor);

/* Writes the help of the program, of a group, or of a command. */
struct buffer;
void help_program(const struct command_set *set, struct buffer *out);
void help_all(const struct command_set *set, struct buffer *out); /* each command, the global flags and exit codes */
void help_group(const struct command_set *set, const struct group *group, struct buffer *out);
void help_command(const struct command_set *set, const struct command *command, struct buffer *out);
/* Writes the help for what `words` name; for no words, that of the program. INVALID for unknown words. */
must_use enum status help_for(const struct command_set *set, const char *const *words, size_t count, struct buffer *out,
                              struct error *err);

#endif
