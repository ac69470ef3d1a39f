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

bool cron_command_is_guarded(const char *script)
{
    const char *first = program_of(script), *last = program_of(last_command(script));
    const bool is_test = is_program(first, "test") && (*first == 't' || strncmp(first, "/usr/bin/test", 13) == 0 ||
                                                       strncmp(first, "/bin/test", 9) == 0);
    return is_test || is_program(first, "[") || is_program(first, "[[") ||
           (is_program(first, "flock") && gives_up_at_once(next_word(first))) || is_program(last, "grep") ||
           is_program(last, "egrep") || is_program(last, "fgrep") || is_program(last, "zgrep");
}
