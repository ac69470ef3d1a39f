#include "lib/crontab/lines.h"

#include <string.h>

static bool is_space(char c)
{
    return c == ' ' || (c >= '\t' && c <= '\r');
}

static const char *skip_space(const char *at)
{
    while (is_space(*at))
        at++;
    return at;
}

/* Reads quoted text; NULL if the quotes are not closed. */
static const char *take_quoted(const char *at, struct buffer *out)
{
    const char *end = strchr(at + 1, *at);
    if (end == NULL)
        return NULL;
    buffer_append(out, at + 1, (size_t)(end - at - 1));
    return end + 1;
}

static const char *take_name(const char *line, struct buffer *name)
{
    if (*line == '"' || *line == '\'') {
        const char *end = take_quoted(line, name);
        return end == NULL || (name->size > 0 && memchr(name->data, '=', name->size) != NULL) ? NULL : end;
    }
    size_t size = 0;
    while (line[size] != '\0' && line[size] != '=' && !is_space(line[size]))
        size++;
    buffer_append(name, line, size);
    return line + size;
}

/* Removes trailing blanks, also inside of quotes, and then remaining quotes: "'x' " becomes x. */
static void append_value(struct buffer *out, const char *text, size_t size)
{
    while (size > 0 && is_space(text[size - 1]))
        size--;
    bool quoted = size >= 2 && (*text == '"' || *text == '\'') && text[size - 1] == *text;
    buffer_append(out, text + quoted, size - 2 * (size_t)quoted);
}

static bool take_value(const char *at, struct buffer *value)
{
    if (*at == '"' || *at == '\'') {
        const char *end = strchr(at + 1, *at);
        if (end == NULL || *skip_space(end + 1) != '\0')
            return false;
        append_value(value, at + 1, (size_t)(end - at - 1));
        return true;
    }
    append_value(value, at, strlen(at));
    return true;
}

bool crontab_take_variable(const char *line, struct buffer *name, struct buffer *value)
{
    const char *at = take_name(line, name);
    if (at == NULL)
        return false;
    at = skip_space(at);
    return *at == '=' && take_value(skip_space(at + 1), value);
}

static const char *skip_word(const char *at)
{
    while (*at != '\0' && !is_space(*at))
        at++;
    return skip_space(at);
}

/* No line of cron can have a delay and a name at these places, because they are neither a day of the month nor a
 * command. */
bool crontab_is_of_anacron(const char *line)
{
    static const char digits[] = "0123456789";
    line = skip_space(line);
    const char *delay = skip_word(line), *name = skip_word(delay);
    bool period = *line == '@' || is_space(line[strspn(line, digits)]);
    bool letter = (*name >= 'a' && *name <= 'z') || (*name >= 'A' && *name <= 'Z');
    return period && *delay != '\0' && is_space(delay[strspn(delay, digits)]) && letter && *skip_word(name) != '\0';
}

bool crontab_is_quiet(const char *line)
{
    return line[0] == '-' && (line[1] == '*' || (line[1] >= '0' && line[1] <= '9'));
}

/* Its size; 0: there is none. */
static size_t blank_size(const char *at)
{
    return *at == ' ' || *at == '\t' ? 1 : strncmp(at, NO_BREAK_SPACE, 2) == 0 ? 2 : 0;
}

bool crontab_replace_no_break_spaces(char *line, bool has_user)
{
    const char *at = line;
    char *out = line;
    while (blank_size(at) > 0)
        at += blank_size(at);
    for (int words = (*at == '@' ? 1 : 5) + has_user; words > 0; words--) {
        while (*at != '\0' && blank_size(at) == 0)
            *out++ = *at++;
        for (size_t size; (size = blank_size(at)) > 0; at += size)
            *out++ = size == 1 ? *at : ' ';
    }
    memmove(out, at, strlen(at) + 1);
    return out != at;
}

/* --- percent signs --- */

/* Converts the text after the first unescaped "%". A backslash stays, except before "%". The last line gets a line end,
 * unless it consists of backslashes. */
static void append_input(const char *at, struct buffer *input)
{
    bool open_line = false;
    for (; *at != '\0'; at++) {
        bool literal = *at == '\\' && at[1] == '%';
        at += literal;
        buffer_append_char(input, *at == '%' && !literal ? '\n' : *at);
        open_line = *at == '\\' ? open_line : *at != '%' || literal;
    }
    if (open_line)
        buffer_append_char(input, '\n');
}

bool crontab_split_command(const char *text, bool is_cronie, struct buffer *command, struct buffer *input)
{
    for (const char *at = text; *at != '\0'; at++) {
        if (*at == '%') {
            append_input(at + 1, input);
            return true;
        }
        if (*at == '\\' && (at[1] == '%' || at[1] == '\\')) {
            if (is_cronie && at[1] == '\\')
                buffer_append_char(command, '\\');
            at++;
        } else if (*at == '\\' && at[1] != '\0') {
            buffer_append_char(command, *at++);
        }
        buffer_append_char(command, *at);
    }
    return false;
}

/* Returns the offset of the "#" with which the shell's comment begins. Without one, or if crons or shells could
 * disagree about it, returns the size of the line. */
static size_t find_comment(const char *line)
{
    char quote = '\0';
    int open_brackets = 0;
    bool is_in_backticks = false;
    bool begins_word = false;
    for (const char *at = line; *at != '\0'; at++) {
        const bool is_outermost = quote == '\0' && open_brackets == 0 && !is_in_backticks;
        if (*at == '#' && begins_word && is_outermost)
            return (size_t)(at - line);
        if (strncmp(at, "\\\\", 2) == 0 || strncmp(at, "$'", 2) == 0)
            break;

        begins_word = *at == ' ' || *at == '\t';
        if (*at == quote)
            quote = '\0';
        else if (quote == '\'')
            continue;
        else if (*at == '\\' && at[1] != '\0')
            at++;
        else if (quote == '\0' && (*at == '\'' || *at == '"'))
            quote = *at;
        else if (*at == '`')
            is_in_backticks = !is_in_backticks;
        else
            open_brackets += (*at == '(' || *at == '{') - (*at == ')' || *at == '}');
    }
    return strlen(line);
}

bool crontab_clean_comment(char *line, bool has_input)
{
    const size_t size = strlen(line);
    if (utf8_valid(line, size, NULL))
        return true;

    size_t end = 0; /* of the command */
    while (end < size && !(has_input && line[end] == '%'))
        end += line[end] == '\\' && end + 1 < size ? 2 : 1;

    size_t valid = 0;
    for (size_t at = find_comment(line); at < end && !utf8_valid(line + at, end - at, &valid); at += valid + 1)
        line[at + valid] = '?';
    return utf8_valid(line, size, NULL);
}
