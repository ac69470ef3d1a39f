/* Recognises commands for which exit code 1 is the usual way to say that there is nothing to do. */
#include "lib/crontab/job.h"

#include <string.h>

#define BLANKS " \t"

static const char *word_end(const char *at)
{
    for (char quote = '\0'; *at != '\0' && (quote != '\0' || strchr(BLANKS ";&|", *at) == NULL); at++) {
        if (*at == quote)
            quote = '\0';
        else if (quote == '\0' && strchr("'\"`", *at) != NULL)
            quote = *at;
        else if (at[1] != '\0' && ((*at == '\\' && quote != '\'') || (*at == '>' && at[1] == '&')))
            at++;
    }
    return at;
}

static const char *next_word(const char *at)
{
    at = word_end(at);
    return at + strspn(at, BLANKS);
}

/* With or without a folder. */
static bool is_program(const char *word, const char *name)
{
    const size_t size = (size_t)(word_end(word) - word), name_size = strlen(name);
    return size >= name_size && memcmp(word + size - name_size, name, name_size) == 0 &&
           (size == name_size || word[size - name_size - 1] == '/');
}

/* Passes over "(", "{", "!" and assignments. */
static const char *program_of(const char *command)
{
    const char *at = command + strspn(command, BLANKS "({!");
    while (at[strspn(at, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_")] == '=')
        at = next_word(at);
    return at;
}

/* With -E, another code says that the lock is taken. */
static bool gives_up_at_once(const char *options)
{
    bool is_at_once = false;
    for (const char *at = options; *at == '-'; at = next_word(at)) {
        const size_t size = (size_t)(word_end(at) - at);
        const bool is_long = at[1] == '-';
        if (is_long ? strncmp(at, "--conflict", 10) == 0 : memchr(at, 'E', size) != NULL)
            return false;
        is_at_once |=
            is_long ? strncmp(at, "--nonblock", 10) == 0 || is_program(at, "--nb") : memchr(at, 'n', size) != NULL;
    }
    return is_at_once;
}

static const char *last_command(const char *script)
{
    const char *last = script;
    for (const char *at = script; *at != '\0' && *at != '#';) {
        const size_t signs = strncmp(at, "&>", 2) == 0 ? 0 : strspn(at, BLANKS ";&|");
        at = signs > 0 ? at + signs : next_word(at + (*at == '&'));
        if (signs > 0 && strchr("#})", *at) == NULL)
            last = at;
    }
    return last;
}

/* --- redirections --- */

struct redirections {
    bool has_output, has_errors; /* they go elsewhere */
    bool are_joined;             /* 2>&1 */
};

/* `sign` is a ">", and not the first byte of the script. */
static void note_redirection(const char *sign, struct redirections *seen)
{
    if (sign[-1] == '>')
        return;
    if (sign[-1] == '2' && strncmp(sign, ">&1", 3) == 0)
        seen->are_joined = true;
    else if (sign[-1] == '2' || sign[-1] == '&' || (sign[1] == '&' && (sign[2] < '0' || sign[2] > '9')))
        seen->has_errors = true;
    else if (sign[1] != '&')
        seen->has_output = true;
}

/* It ignores quotes, because they may hold a script. A command before a pipe does not decide the exit code. */
static bool redirects_errors(const char *begin, const char *end)
{
    struct redirections seen = {0}, before_command = {0};
    for (const char *at = begin; ++at < end;) {
        if (*at == '>')
            note_redirection(at, &seen);
        else if (strchr(";#", *at) != NULL || strncmp(at, "&&", 2) == 0 || strncmp(at, "||", 2) == 0)
            before_command = seen;
        else if (*at == '|' && at[-1] != '>')
            seen = before_command;
    }
    return seen.has_errors || (seen.are_joined && seen.has_output);
}

/* --- guards --- */

static bool is_test(const char *program)
{
    if (is_program(program, "test"))
        return *program == 't' || strncmp(program, "/usr/bin/test", 13) == 0 || strncmp(program, "/bin/test", 9) == 0;
    return is_program(program, "[") || is_program(program, "[[");
}

static bool is_grep(const char *program)
{
    return is_program(program, "grep") || is_program(program, "egrep") || is_program(program, "fgrep") ||
           is_program(program, "zgrep");
}

static const char *command_end(const char *at)
{
    while (*at != '\0' && strchr(";&|", *at) == NULL)
        at = next_word(at);
    return at;
}

enum guard { GUARD_NONE, GUARD_PLAIN, GUARD_HIDDEN };

/* Only an error message tells the failure of a command from the exit of its guard. */
static enum guard find_guard(const char *script)
{
    const char *first = program_of(script), *last = program_of(last_command(script));
    const char *end = is_grep(last) ? last : script + strlen(script);
    if (is_test(first))
        return redirects_errors(command_end(first), end) ? GUARD_HIDDEN : GUARD_PLAIN;
    if (is_program(first, "flock") && gives_up_at_once(next_word(first)))
        return redirects_errors(first, end) ? GUARD_HIDDEN : GUARD_PLAIN;
    if (!is_grep(last))
        return GUARD_NONE;
    return strstr(script, "&&") != NULL && redirects_errors(script, end) ? GUARD_HIDDEN : GUARD_PLAIN;
}

bool cron_command_is_guarded(const char *script)
{
    return find_guard(script) == GUARD_PLAIN;
}

bool cron_command_hides_errors(const char *script)
{
    return find_guard(script) == GUARD_HIDDEN;
}
