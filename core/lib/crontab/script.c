/* Writes the script of a line in the escapes of `printf %b`. */
#include "lib/crontab/script.h"

#define END_OF_INPUT "END-OF-THE-INPUT-OF-THE-LINE"

bool cron_variable_is_of_mail(const char *name)
{
    return strncmp(name, "MAIL", strlen("MAIL")) == 0 || strncmp(name, "CONTENT_T", strlen("CONTENT_T")) == 0;
}

static void put_byte(struct buffer *out, char byte)
{
    const bool is_printable = byte >= ' ' && byte <= '~';
    if (is_printable && strchr("\\$", byte) == NULL)
        buffer_append_char(out, byte);
    else
        buffer_appendf(out, "\\0%03o", (unsigned char)byte);
}

static void put_code(struct buffer *out, const char *code)
{
    for (; *code != '\0'; code++)
        put_byte(out, *code);
}

static void put_word(struct buffer *out, const char *word)
{
    put_code(out, " '");
    for (; *word != '\0'; word++) {
        if (*word == '\'')
            put_code(out, "'\\'");
        put_byte(out, *word);
    }
    put_code(out, "'");
}

static bool is_for_shell(const char *variable)
{
    const size_t size = strspn(variable, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_0123456789");
    return variable[size] == '=' && strspn(variable, "0123456789") == 0;
}

static void put_variables(struct buffer *out, struct bytes environment, bool for_shell)
{
    for (size_t at = 0; at < environment.size;) {
        const char *variable = (const char *)environment.data + at;
        if (is_for_shell(variable) == for_shell)
            put_word(out, variable);
        at += strlen(variable) + 1;
    }
}

/* Only names that a shell cannot export become arguments of env, because other users can read arguments. */
void cron_script_write(struct bytes environment, const char *command, const char *input, struct buffer *out)
{
    put_code(out, "command export SHELL=/bin/sh");
    put_variables(out, environment, true);
    put_code(out, "; cd /var/spool/cron 2>/dev/null; cd \"$HOME\" 2>/dev/null");

    put_code(out, "; exec /usr/bin/env -u" CRON_SCRIPT_VARIABLE " -uPWD -uOLDPWD -uSHLVL -u_ --");
    put_variables(out, environment, false);
    put_code(out, " \"$SHELL\" -c");
    put_word(out, command);
    if (*input == '\0')
        return;

    put_code(out, " <<'" END_OF_INPUT "'\n");
    put_code(out, input);
    if (input[strlen(input) - 1] != '\n')
        put_code(out, "\n");
    put_code(out, END_OF_INPUT);
}
