/* A command that is accepted has the same arguments as in ofelia. There, a quote counts only at the beginning of a
 * word, and a backslash escapes any character, even between single quotes. */
#include "model/ofelia/words.h"

#include <ctype.h>

#define SPACES " \t\n\r\v\f"
#define QUOTES "'\"`"
#define NO_BREAK_SPACE "\xc2\xa0"

static bool ends_word(char c)
{
    return c == '\0' || strchr(SPACES, c) != NULL;
}

static enum status refuse_inner_quote(struct error *err)
{
    return error_set(err, STATUS_INVALID,
                     "ofelia and a shell read a quote inside a word differently; put the quotes around the whole word");
}

/* Appends the character at *at, or the one that it escapes, and moves *at past it. */
static enum status take_character(const char **at, struct buffer *out, struct error *err)
{
    if (**at == '\\')
        (*at)++;
    if (**at == '\0')
        return error_set(err, STATUS_INVALID, "it ends with a backslash");

    buffer_append_char(out, *(*at)++);
    return STATUS_OK;
}

static enum status take_quoted(const char **at, struct buffer *out, struct error *err)
{
    const char quote = *(*at)++;
    while (**at != quote) {
        if (**at == '\0')
            return error_set(err, STATUS_INVALID, "a quote is not closed");
        const bool is_for_cron = (*at)[0] == '\\' && (*at)[1] == '%'; /* sh -c drops this backslash too */
        if (**at == '\\' && quote == '\'' && !is_for_cron)
            return error_set(err, STATUS_INVALID,
                             "ofelia drops a backslash between single quotes, but a shell keeps it; use double quotes, "
                             "and write \\\\ for a backslash");
        TRY(take_character(at, out, err));
    }

    (*at)++;
    return ends_word(**at) ? STATUS_OK : refuse_inner_quote(err);
}

/* Returns whether a word without quotes begins with an operator, a redirection or a comment of a shell. */
static bool needs_shell(const char *word)
{
    const bool is_redirection = isdigit((unsigned char)word[0]) && word[1] == '>';
    return is_redirection || strchr("|&<>#`", word[0]) != NULL;
}

/* In ofelia, a word that begins with a bracket ends at the matching bracket, wherever that is. */
static bool has_unclear_bracket(const char *word)
{
    static const char opening[] = "{[(", closing[] = "}])";
    const char *bracket = strchr(opening, word[0]);
    if (bracket == NULL)
        return false;

    const char *next = word + 1 + strcspn(word + 1, SPACES "{[(}])\\");
    return *next != closing[bracket - opening] || !ends_word(next[1]);
}

static enum status take_plain(const char **at, struct buffer *out, struct error *err)
{
    if (needs_shell(*at))
        return error_set(err, STATUS_INVALID, "%c needs a shell, and the command gets none; write sh -c 'COMMAND'",
                         isdigit((unsigned char)**at) ? '>' : **at);
    if (has_unclear_bracket(*at))
        return error_set(err, STATUS_INVALID, "put the word that begins with %c into quotes, or write sh -c 'COMMAND'",
                         **at);

    while (!ends_word(**at)) {
        if (strchr(QUOTES, **at) != NULL)
            return refuse_inner_quote(err);
        if (strncmp(*at, NO_BREAK_SPACE, strlen(NO_BREAK_SPACE)) == 0)
            return error_set(err, STATUS_INVALID, "it has a no-break space; write a plain space");
        TRY(take_character(at, out, err));
    }
    return STATUS_OK;
}

enum status ofelia_split_command(const char *command, struct buffer *out, struct error *err)
{
    for (const char *at = command + strspn(command, SPACES); *at != '\0'; at += strspn(at, SPACES)) {
        if (*at == '\'' || *at == '"')
            TRY(take_quoted(&at, out, err));
        else
            TRY(take_plain(&at, out, err));
        buffer_append_char(out, '\0');
    }

    if (out->failed)
        return error_set(err, out->failed, "it is too long");
    return STATUS_OK;
}
