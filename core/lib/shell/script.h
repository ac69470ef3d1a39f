/* The reader of shell text. Its result is a list of tokens, which know the structure of the script, and a flat list of
 * the simple commands. lib/shell/calls.h divides a command into its wrappers and its program.
 *
 * The parser accepts the grammar of both POSIX and bash. It calls no text valid that it may misread, because wrong
 * advice is worse than none. Pure; the time is linear in the size of the text. */
#ifndef CHRONOS_LIB_SHELL_SCRIPT_H
#define CHRONOS_LIB_SHELL_SCRIPT_H

#include <stdint.h>

#include "lib/shell/command_words.h"
#include "lib/shell/wrappers.h"

enum { SCRIPT_BYTES_MAX = 32 * 1024, SCRIPT_TOKENS_MAX = 4096, SCRIPT_DEPTH_MAX = 32, SCRIPT_NAME_SIZE = 36 };

struct script_token {
    const char *begin, *end;
    const char *value; /* without quotes, and without the operator of a redirection; "$HOME" at its beginning is "~" */

    /* These are NULL unless a command begins with this token. */
    const struct script_token *after;     /* the operator after that command and its redirections */
    const struct script_token *closing;   /* of a compound command, such as "fi"; also the ")" for each other "(" */
    const struct script_command *command; /* of a simple command */

    uint32_t first_expansion, expansion_end; /* indexes; a here-document belongs to the newline before it */
    enum word_kind kind;
    bool is_cut, is_pattern, has_tilde; /* of `value`, as in struct command_word */
    bool is_assignment;                 /* it has that form, wherever it stands */
    bool is_unsure;                     /* a shell may read the text up to here differently */
    char text[SCRIPT_NAME_SIZE];        /* as written, and cut if it is longer */
};

struct script_command {
    const struct script_token *first;
    const struct script_token *program; /* after assignments and wrappers such as sudo; `end` if there is none */
    const struct script_token *end;     /* the operator after the command */
    char name[SCRIPT_NAME_SIZE];        /* of the program, without its directory; "": there is none */
    bool is_condition;                  /* of if, while or until */
    bool is_fallback;                   /* after || */
    bool is_negated;                    /* after ! */
    bool is_nested;                     /* in a compound command */
    /* For the last command of a line: the line has no ||, and another line follows in the same block. */
    bool is_status_dropped;
};

enum script_state { SCRIPT_UNREAD, SCRIPT_INVALID, SCRIPT_VALID };

struct script {
    enum script_state state;
    const char *text; /* borrowed */

    struct script_token *tokens; /* the last one is WORD_END; NULL: out of memory */
    struct script_command *commands;
    const char **dollars;         /* each "$" that the shell expands, also within $(...) */
    struct expansion *expansions; /* without those in other expansions */
    char *values;
    uint32_t token_count, command_count, dollar_count, expansion_count;
    bool is_cut;      /* the tokens end before the text does */
    bool is_complete; /* the commands cover the whole text; otherwise they end at an error or a limit */

    struct {
        const char *at;
        const char *missing;    /* such as "fi"; or NULL */
        const char *unexpected; /* an operator or a keyword; or NULL */
    } error;

    bool needs_bash; /* it has a construct that only the grammar of bash has */
};

/* The state is SCRIPT_UNREAD if the text exceeds a limit, if the parser is unsure, or without memory. */
void script_read(const char *text, struct script *ret);
void script_read_range(const char *begin, const char *end, struct script *ret); /* of a text that ends with NUL */
/* The same with as many bytes as a job can have, for callers that look at each word only once. */
void script_read_long(const char *begin, const char *end, struct script *ret);
/* Reads a word as a script, as "sh -c" does. If the word is cut, the result is a guess. It borrows from the word. */
void script_read_word(const struct script_token *word, struct script *ret);
void script_deinit(struct script *script); /* accepts a zeroed one */
#define auto_script __attribute__((cleanup(script_deinit)))

#define SCRIPT_EACH_COMMAND(command, script)                                                                           \
    for (const struct script_command *(command) = script_next(script, NULL); (command) != NULL;                        \
         (command) = script_next(script, command))
/* The first command for NULL. Returns NULL after the last one. */
const struct script_command *script_next(const struct script *script, const struct script_command *command);
/* The last command that pipes connect to this one. */
const struct script_command *script_end_of_pipe(const struct script *script, const struct script_command *command);
const struct script_token *script_skip_newlines(const struct script_token *token);
/* The operator after the pipeline that begins with `first`. */
const struct script_token *script_pipeline_end(const struct script_token *first);
/* Whether a command begins with this token, and each shell agrees on where it ends. */
bool script_is_sure_command(const struct script_token *token);
bool script_is_group(const struct script_token *token); /* whether it begins "( LIST )" or "{ LIST; }" */
/* The "&" after the command, or after a group that it ends; or NULL. */
const struct script_token *script_find_ampersand(const struct script_command *command);

static inline bool script_is_redirection(const struct script_token *token)
{
    return token->kind == WORD_INPUT || token->kind == WORD_OUTPUT || token->kind == WORD_STREAM;
}

/* A list has a space before and after each word: " cd pushd ". */
bool script_token_is(const struct script_token *token, const char *list);
bool script_command_is(const struct script_command *command, const char *list);
bool script_runs(const struct script *script, const char *list);
bool script_token_has(const struct script_token *token, const char *part);
/* Whether the token is a group of short options, such as -fsS, with this letter. */
bool script_token_has_option(const struct script_token *token, char letter);
/* Both return the first such argument, or NULL. */
const struct script_token *script_find_argument(const struct script_command *command, const char *list);
const struct script_token *script_find_option(const struct script_command *command, char letter);

/* The size of the name of a variable at the beginning of the text. */
size_t script_name_size(const char *text);

/* For script.c: fills in the state, the error and the commands, without their programs. */
void script_parse_tokens(struct script *script);

#endif
