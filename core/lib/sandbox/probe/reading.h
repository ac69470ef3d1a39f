/* The parts of the probe's writer. It follows lists, pipelines and groups of simple commands, and gives up at anything
 * else. A parameter `first` is the first token of a command. */
#ifndef CHRONOS_LIB_SANDBOX_PROBE_READING_H
#define CHRONOS_LIB_SANDBOX_PROBE_READING_H

#include <string.h>

#include "lib/sandbox/probe.h"
#include "lib/shell/calls.h"
#include "lib/shell/command_uses.h"

enum { PROBE_LOOKAHEAD_MAX = 512 }; /* tokens */

#define PROBE_SHELLS " sh bash dash ash "
#define PROBE_KEYWORDS " if for while until case select function coproc time { ! [[ "
#define PROBE_BUILT_IN                                                                                                        \
    " . : [ alias bg break builtin caller cd chdir command compgen continue declare dirs disown echo enable eval exit export" \
    " false fg getopts hash help history jobs kill let local logout mapfile popd printf pushd pwd read readarray readonly"    \
    " return set shift shopt source test times trap true type typeset ulimit umask unalias unset wait "

struct reading {
    const struct probe_subject *subject;
    struct buffer *out;
    const struct script *script;
    const struct script_token *end;      /* of the current list: a closing bracket, or WORD_END */
    const struct script_token *pipeline; /* the first token of the current pipeline */
    const struct reading *outer;         /* of the command that has this text as a group or after "-c"; NULL: none */
    const char *lock_file;               /* which a wrapper around the text creates; NULL: none */
    int command_count;                   /* so far, including those in groups */
    bool ignores_errexit;                /* as in a group before && */
    bool has_guard, has_cd;              /* among the commands so far */
    bool is_bash, stops_at_error, has_pipefail;
    bool is_own_shell;  /* the command gets the same shell as the probe */
    bool is_hidden;     /* the text is the argument of a command whose failure may not show */
    bool is_blind;      /* earlier commands may have changed files or variables, or may skip this one */
    bool will_blind;    /* so may a command of this pipeline */
    bool is_optional;   /* a guard may skip the current command */
    bool may_have_left; /* so may all later ones, as after "|| exit 0" */
    bool has_other_path, has_other_directory; /* than the probe */
    unsigned traits;                          /* of all wrappers around the current program */
    bool has_substitution;                    /* whose programs the probe does not look at */
    int depth;                                /* of `outer` */
    bool is_decisive;                         /* a failure of the current command fails the whole */
};

static inline bool begins_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* --- functions.c --- */

extern const char probe_functions[], probe_argument_functions[], probe_stamp_functions[], probe_screening_functions[],
    probe_rewrite_functions[];

/* --- findings.c; `function` is one of functions.c --- */

void probe_write_certainty(const struct reading *r, bool is_certain, const char *doubt);
void probe_write_call(const struct reading *r, const char *function, bool is_certain, const char *argument);
void probe_write_path(struct buffer *out, const struct script_token *word);
void probe_give_up(const struct reading *r, const char *why);
bool probe_is_literal(const struct script_token *word);
/* `is_work`: the file is the program or script that does the work of the command. */
void probe_look_at_file(const struct reading *r, const char *function, const struct script_token *word, bool is_work);
void probe_look_at(const struct reading *r, const char *function,
                   const struct script_token *word); /* at another file */

/* --- failures.c --- */

bool probe_group_has(const struct script_token *group, const char *list);
bool probe_ends_with_failure(const struct script_token *group); /* as "{ echo failed; exit 1; }" does */
/* Whether this command after "||" is an `exit` that passes the failure on, and ends its list. */
bool probe_is_failing_exit(const struct reading *r, const struct script_token *first);
bool probe_is_decisive(const struct reading *r,
                       const struct script_token *first); /* whether its failure fails the list */

/* --- arguments.c --- */

/* Makes the result unknown unless there is another finding. Unlike probe_give_up, it leaves later findings certain. */
void probe_note_unchecked(const struct reading *r, const char *why);
/* For a program that is neither a known wrapper nor an interpreter. */
void probe_look_at_arguments(const struct reading *r, const struct script_call *call);

/* --- programs.c --- */

/* Takes a copy of the reading, because wrappers change only their own command. */
void probe_follow_calls(struct reading r, const struct script_command *command);

/* --- lists.c --- */

bool probe_can_follow(const struct reading *r, const struct script_token *first);
void probe_take_options(struct reading *r, const struct shell_options *options); /* of `set` or a "#!" line */
void probe_follow_list(struct reading *r, const struct script_token *group);     /* NULL: the whole script */
void probe_follow_inline_text(const struct reading *r, const struct script_call *call);

#endif
