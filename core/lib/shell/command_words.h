/* Splits the text of a shell command into words and operators, for script.c. Other files use its result. Pure. */
#ifndef CHRONOS_LIB_SHELL_COMMAND_WORDS_H
#define CHRONOS_LIB_SHELL_COMMAND_WORDS_H

#include <stdbool.h>
#include <stddef.h>

#include "lib/base/limits.h"

enum word_kind {
    WORD_END,
    WORD_PLAIN,
    WORD_INPUT,  /* after < */
    WORD_OUTPUT, /* after > */
    WORD_STREAM, /* a redirection without a file, such as 2>&1 or <<END */
    WORD_PIPE,
    WORD_THEN,  /* ; & && and the end of a line */
    WORD_ELSE,  /* || */
    WORD_GROUP, /* ( and ) */
};

enum expansion_kind {
    EXPANSION_COMMAND,   /* the text in $(...) or `...` */
    EXPANSION_VARIABLES, /* a text in which each "$" counts: a single one, ${...}, $((...)), or a here-document */
    EXPANSION_NONE,      /* a here-document whose delimiter has quotes */
};

struct expansion {
    enum expansion_kind kind;
    const char *begin, *end;
};

struct command_word {
    enum word_kind kind;
    const char *begin;            /* in the command, with the operator of a redirection; the word ends at `at` */
    char text[COMMAND_WORD_SIZE]; /* without quotes; "$HOME" at its beginning is "~" */
    bool is_cut;                  /* `text` ends before a variable, a pattern, or at its limit */
    bool is_pattern;              /* a pattern has cut it */
    bool has_tilde;               /* the shell expands the "~" at its beginning */
};

struct command_words {
    const char *at, *end;
    char here_end[COMMAND_WORD_SIZE]; /* ends the here-document that begins with the next line; "": none */
    enum expansion_kind here_kind;
    void (*expansion)(void *arg, struct expansion expansion); /* optional */
    void (*dollar)(void *arg, const char *at);                /* gets each "$" that the shell expands; optional */
    void *arg;

    const char *unclosed; /* the quote, "$(" or "${" that the text does not close; NULL: none */
    bool is_unsure;       /* a shell may split the text differently, as for `case` within $(...) */
    int depth;            /* of the $(...) around the text */
};

/* Skips comments and the text of here-documents. */
void command_words_next(struct command_words *words, struct command_word *ret);
/* Reads only the expansion that begins with the "$" or "`" at words->at, such as one in a here-document. */
void command_words_skip_expansion(struct command_words *words);

#endif
