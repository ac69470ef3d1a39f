/* Dotenv files have no standard. This parser takes the forms that are common in files for shells, Compose, systemd and
 * the dotenv libraries. The values that these rules give are released, so the rules of Compose apply only to an entry
 * that they refuse. */
#include "exec/attempt/dotenv.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "exec/attempt/dotenv_compose.h"
#include "lib/base/encoding.h"

#define WORD_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"
#define CAPITALS "ABCDEFGHIJKLMNOPQRSTUVWXYZ_"
#define DIGITS "0123456789"
#define NO_BREAK_SPACE "\xC2\xA0"

struct parser {
    const char *text; /* ends with NUL, and its lines end with LF */
    const char *at;
    const char *entry; /* the position that an error names */
    const char *name;  /* of the variable that is being read */
    const char *value; /* where its value begins in the text */
    bool is_exported;
    bool has_unknown_variable; /* the error of this entry says so */
    bool uses_later_variable;  /* see is_set_later */
    const struct dotenv_lookup *lookup;
    void *arg;
    struct dotenv *file;
    struct error *err;
};

static unsigned line_of(const struct parser *p)
{
    unsigned line = 1;
    for (const char *at = p->text; at < p->entry; at++)
        line += *at == '\n';
    return line;
}

/* Only a final error gets its line number, because counting for each entry would take quadratic time. */
static enum status refuse(const struct parser *p, const char *problem)
{
    return error_set(p->err, STATUS_INVALID, "%s", problem);
}

/* --- reading --- */

static bool take(struct parser *p, const char *expected)
{
    const size_t size = strlen(expected);
    if (strncmp(p->at, expected, size) != 0)
        return false;
    p->at += size;
    return true;
}

/* Text that is copied from a web page has no-break spaces. Returns whether there was a blank. */
static bool skip_blanks(struct parser *p)
{
    const char *begin = p->at;
    do
        p->at += strspn(p->at, " \t");
    while (take(p, NO_BREAK_SPACE));
    return p->at > begin;
}

static bool is_at_line_end(const struct parser *p)
{
    return *p->at == '\n' || *p->at == '\0';
}

static bool is_at_comment_or_end(const struct parser *p)
{
    return *p->at == '#' || is_at_line_end(p);
}

/* False: no name begins here, or it is too long. */
static bool take_name(struct parser *p, const char *characters, char ret[DOTENV_NAME_MAX + 1])
{
    const size_t size = strspn(p->at, characters);
    if (size == 0 || size > DOTENV_NAME_MAX)
        return false;

    memcpy(ret, p->at, size);
    ret[size] = '\0';
    p->at += size;
    return true;
}

/* --- writing --- */

static enum status append(struct parser *p, const char *data, size_t size)
{
    struct dotenv *file = p->file;
    if (size > sizeof file->text - file->size)
        return refuse(p, "the variables are larger than 256 KiB together");

    memcpy(file->text + file->size, data, size);
    file->size += size;
    return STATUS_OK;
}

static enum status copy_byte(struct parser *p)
{
    return append(p, p->at++, 1);
}

/* The place in file->by_name where the name is, or belongs. */
static uint32_t rank_of(const struct dotenv *file, const char *name)
{
    uint32_t low = 0, high = file->count;
    while (low < high) {
        const uint32_t middle = (low + high) / 2;
        if (strcmp(file->variables[file->by_name[middle]].name, name) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* Returns file->count for an unknown name. */
static uint32_t index_of(const struct dotenv *file, const char *name)
{
    const uint32_t rank = rank_of(file, name);
    const bool is_known = rank < file->count && strcmp(file->variables[file->by_name[rank]].name, name) == 0;
    return is_known ? file->by_name[rank] : file->count;
}

static enum status store(struct parser *p, struct dotenv_variable variable)
{
    const uint32_t index = index_of(p->file, variable.name);
    if (index == DOTENV_VARIABLES_MAX)
        return refuse(p, "the file has more than 1024 variables");

    p->file->variables[index] = variable;
    if (index < p->file->count)
        return STATUS_OK;

    const uint32_t rank = rank_of(p->file, variable.name);
    uint16_t *place = &p->file->by_name[rank];
    memmove(place + 1, place, (p->file->count - rank) * sizeof *place);
    *place = (uint16_t)index;
    p->file->count++;
    return STATUS_OK;
}

/* --- $NAME --- */

static const char *find_value(const struct parser *p, const char *name)
{
    const char *value = dotenv_get(p->file, name);
    if (value != NULL || p->lookup == NULL)
        return value;
    return p->lookup->value(p->arg, name);
}

/* These get their values after the file is read, so a default would always win. */
static bool is_set_later(const char *name)
{
    if (strncmp(name, "CHRONOS_", strlen("CHRONOS_")) == 0)
        return true;
    return strcmp(name, "TRACEPARENT") == 0 || strcmp(name, "PWD") == 0;
}

/* Call it after the name. Connection strings have an @ or =, and a bare $WORD in them may belong to the password. */
static bool may_be_in_password(const struct parser *p)
{
    if (p->lookup == NULL || p->lookup->is_secret(p->arg, p->name))
        return true;

    const bool has_braces = p->at[-1] == '}';
    const char *line_end = p->at + strcspn(p->at, "\n");
    const bool is_plain = p->value + strcspn(p->value, "@={") >= line_end;
    const char *dollar = memrchr(p->value, '$', (size_t)(p->at - p->value));
    const bool begins_word = dollar == p->value || strchr("\"/: ", dollar[-1]) != NULL;
    return !has_braces && !(is_plain && begins_word);
}

static enum status refuse_unknown(struct parser *p, const char *name)
{
    p->has_unknown_variable = true;
    const char *shown = may_be_in_password(p) ? "a variable" : name;
    const char *reason =
        "neither an earlier line nor env sets; write the value out, or put it in single quotes to keep the $";
    if (is_set_later(name))
        reason = "is set only when the command starts; move this line to the command";

    char problem[256];
    (void)snprintf(problem, sizeof problem, "the value uses %.64s, which %s", shown, reason);
    return refuse(p, problem);
}

/* $DATA, $S3_BUCKET and $base/logs are meant as variables, but the $ in pa$word or in a password hash is not. */
static bool looks_like_variable(const struct parser *p, const char *name)
{
    const size_t size = strlen(name);
    const char *first = p->value + (*p->value == '"');
    if (p->at == first + 1 + size && *p->at == '/')
        return true;

    const char *characters = strchr(name, '_') != NULL ? CAPITALS DIGITS : CAPITALS;
    return size >= 3 && strspn(name, characters) == size;
}

/* Reads what follows "${". */
static enum status read_braces(struct parser *p)
{
    static const char problem[] = "write ${NAME} or ${NAME:-text}, or put the value in single quotes to keep the $";
    char name[DOTENV_NAME_MAX + 1];
    if (!take_name(p, WORD_CHARACTERS, name))
        return refuse(p, problem);

    const bool has_default = take(p, ":-");
    const char *fallback = p->at;
    const size_t fallback_size = has_default ? strcspn(fallback, "}$\"'\n") : 0;
    p->at += fallback_size;
    if (!take(p, "}"))
        return refuse(p, problem);

    const char *value = find_value(p, name);
    if (value == NULL && is_set_later(name))
        return refuse_unknown(p, name);
    if (has_default && *fallback == '~')
        return refuse(p, "a default cannot begin with ~; write the path out");

    const bool is_empty = value == NULL || value[0] == '\0';
    if (has_default && is_empty)
        return append(p, fallback, fallback_size);
    if (value == NULL)
        return refuse_unknown(p, name);
    return append(p, value, strlen(value));
}

/* Reads what follows "$". */
static enum status read_dollar(struct parser *p)
{
    if (take(p, "{"))
        return read_braces(p);
    if (take(p, "("))
        return refuse(p, "$(...) needs a shell; move it to the command, or put the value in single quotes to keep it");

    char name[DOTENV_NAME_MAX + 1];
    if (!take_name(p, WORD_CHARACTERS, name))
        return append(p, "$", 1);
    const char *value = find_value(p, name);
    if (value != NULL)
        return append(p, value, strlen(value));

    if (looks_like_variable(p, name))
        return refuse_unknown(p, name);
    TRY(append(p, "$", 1));
    return append(p, name, strlen(name));
}

/* --- values --- */

/* Reads what follows a backslash in double quotes. */
static enum status read_escape(struct parser *p)
{
    static const struct {
        const char *written, *meant;
    } escapes[] = {{"n", "\n"},  {"r", "\r"}, {"t", "\t"}, {"\"", "\""},
                   {"\\", "\\"}, {"$", "$"},  {"`", "`"},  {"\n", ""}};

    for (size_t i = 0; i < sizeof escapes / sizeof *escapes; i++)
        if (take(p, escapes[i].written))
            return append(p, escapes[i].meant, strlen(escapes[i].meant));
    return append(p, "\\", 1);
}

static enum status read_in_double_quotes(struct parser *p)
{
    if (take(p, "\\"))
        return read_escape(p);
    if (take(p, "$"))
        return read_dollar(p);
    return copy_byte(p);
}

static enum status read_quoted(struct parser *p, const char *quote, enum status (*read_piece)(struct parser *p))
{
    while (!take(p, quote)) {
        if (*p->at == '\0')
            return refuse(p, "the closing quote is missing");
        TRY(read_piece(p));
    }

    (void)take(p, ";");
    (void)skip_blanks(p);
    if (!is_at_comment_or_end(p))
        return refuse(p, "text follows the closing quote; put the whole value in one pair of quotes");
    return STATUS_OK;
}

/* As in a shell, ~ is special at the beginning of the value, and after a colon as in PATH. */
static enum status read_tilde(struct parser *p)
{
    if (p->at != p->value && p->at[-1] != ':')
        return copy_byte(p);

    const size_t user_size = strspn(p->at + 1, WORD_CHARACTERS "-");
    if (user_size > 0 && p->at[1 + user_size] == '/')
        return refuse(p, "~user needs a shell; write the path out, or put the value in quotes to keep the ~");
    if (strcspn(p->at + 1, "/: \t\n") > 0)
        return copy_byte(p);

    const char *home = find_value(p, "HOME");
    if (home == NULL)
        return refuse(p, "the home directory for ~ is unknown; write the path out");
    p->at++;
    return append(p, home, strlen(home));
}

/* Tells "1; export A" and "1 B=2" from values such as "two words", "host=db user=app" and "Server=a;UID=b;". */
static bool has_second_statement(const struct parser *p)
{
    bool has_pairs = false;

    for (const char *at = p->value; *at != '\0' && *at != '\n';) {
        const size_t gap = strspn(at, "; \t");
        if (gap == 0) {
            has_pairs |= *at++ == '=';
            continue;
        }

        const bool has_semicolon = memchr(at, ';', gap) != NULL;
        at += gap;
        const bool is_comment = *at == '#' && at[-1] != ';';
        const bool is_shell_like = p->is_exported || !has_pairs;
        if (is_comment || strchr("\n", *at) != NULL)
            return has_semicolon && is_shell_like;

        const size_t name_size = strspn(at, p->is_exported ? WORD_CHARACTERS : CAPITALS DIGITS);
        const bool assigns = name_size > 0 && at[name_size] == '=';
        const bool is_command = p->is_exported || strncmp(at, "export ", strlen("export ")) == 0;
        if (assigns && is_shell_like)
            return true;
        if (has_semicolon && is_command)
            return true;
        if (strncmp(at, "&& export ", strlen("&& export ")) == 0)
            return true;
    }
    return false;
}

static enum status read_without_quotes(struct parser *p)
{
    if (*p->at == '~')
        return read_tilde(p);
    if (take(p, "\\ "))
        return refuse(p, "a backslash before a blank needs a shell; put the value in quotes");
    if (take(p, "\\$"))
        return append(p, "$", 1);
    if (take(p, "\\\n"))
        return refuse(p, "the line ends with a backslash; put the value in quotes");
    if (take(p, "$"))
        return read_dollar(p);
    return copy_byte(p);
}

/* A "#" begins a comment only after a blank, because passwords, colours and URLs contain that character. */
static enum status read_unquoted(struct parser *p)
{
    if (has_second_statement(p))
        return refuse(
            p,
            "the line has a semicolon or a second assignment; write one NAME=value on each line, or put the value in quotes");

    while (!is_at_line_end(p)) {
        const char *blanks = p->at;
        if (skip_blanks(p) && is_at_comment_or_end(p))
            break;
        TRY(append(p, blanks, (size_t)(p->at - blanks)));
        TRY(read_without_quotes(p));
    }
    return STATUS_OK;
}

static enum status read_value(struct parser *p)
{
    static const char *const other_quotes[] = {"`", "\u2018", "\u201C", "\u201D", "\u201E"};

    if (skip_blanks(p) && is_at_comment_or_end(p))
        return STATUS_OK;

    p->value = p->at;
    if (take(p, "'"))
        return read_quoted(p, "'", copy_byte);
    if (take(p, "\""))
        return read_quoted(p, "\"", read_in_double_quotes);

    for (size_t i = 0; i < sizeof other_quotes / sizeof *other_quotes; i++)
        if (take(p, other_quotes[i]))
            return refuse(p, "the value begins with a backtick or a typographic quote; use ' or \"");
    return read_unquoted(p);
}

/* --- as Compose reads it --- */

static const char *find_for_compose(void *arg, const char *name)
{
    struct parser *p = arg;
    const char *value = find_value(p, name);
    p->uses_later_variable |= value == NULL && is_set_later(name);
    return value;
}

/* Appends the value to the text of the file, also after an error, so that it is wiped in the end. */
static enum status read_compose_entry(struct parser *p, struct compose_entry *ret)
{
    struct dotenv *file = p->file;
    *ret = (struct compose_entry){.at = p->entry,
                                  .find = find_for_compose,
                                  .arg = p,
                                  .value = file->text + file->size,
                                  .capacity = sizeof file->text - file->size};
    p->uses_later_variable = false;
    const enum status status = compose_entry_read(ret);
    file->size += ret->size;
    return status;
}

static void cut_text(struct dotenv *file, size_t size)
{
    explicit_bzero(file->text + size, file->size - size);
    file->size = size;
}

static void note_doubt(struct parser *p, const char *name, const char *doubt)
{
    if (p->file->doubt[0] == '\0')
        (void)snprintf(p->file->doubt, sizeof p->file->doubt, "env_file: line %u: %.64s %s", line_of(p), name, doubt);
}

static void compare_with_compose(struct parser *p, struct dotenv_variable variable)
{
    if (p->file->doubt[0] != '\0')
        return;

    struct compose_entry entry;
    const size_t size = p->file->size;
    const enum status status = read_compose_entry(p, &entry);
    const bool is_same = entry.size == strlen(variable.value) && memcmp(entry.value, variable.value, entry.size) == 0;
    if (status == STATUS_NOT_FOUND || (status == STATUS_OK && !is_same))
        note_doubt(p, variable.name,
                   "would get another value in Docker Compose; write the intended value in single quotes");
    cut_text(p->file, size);
}

static bool looks_like_shell(const char *value)
{
    const bool has_command = strstr(value, "$(") != NULL || strstr(value, "export ") != NULL;
    const bool has_assignment = strchr(value + strcspn(value, " ;"), '=') != NULL;
    return has_command || has_assignment || strpbrk(value, "`~\\") != NULL;
}

/* For an entry that the other rules have refused. If Compose is no help, their error stays. */
static enum status read_as_compose(struct parser *p)
{
    struct compose_entry entry;
    const enum status status = read_compose_entry(p, &entry);
    const bool is_heading = entry.is_bare && strchr("[-", entry.name[0]) != NULL; /* "[section]" or "---" */
    if (is_heading) {
        p->at = entry.at;
        return STATUS_OK;
    }
    if (status == STATUS_NOT_FOUND && entry.is_bare)
        return refuse(p, "expected NAME=value, or the name of a variable that is set");
    if (status == STATUS_NOT_FOUND && !p->has_unknown_variable)
        return refuse(
            p,
            "the value uses a variable, which neither an earlier line nor env sets; write the value out, or put it in single quotes to keep the $");
    if (status != STATUS_OK || p->uses_later_variable)
        return STATUS_INVALID;

    p->at = entry.at;
    const bool has_next_entry = p->at[strspn(p->at, WORD_CHARACTERS)] == '=';
    const bool is_separated = has_next_entry || skip_blanks(p) || is_at_comment_or_end(p);
    if (!is_separated || !utf8_valid(entry.value, entry.size, NULL))
        return STATUS_INVALID;

    TRY(append(p, "", 1));
    const struct dotenv_variable variable = {.name = p->file->text + p->file->size, .value = entry.value};
    TRY(append(p, entry.name, strlen(entry.name) + 1));
    if (looks_like_shell(variable.value))
        note_doubt(
            p, variable.name,
            "keeps its shell syntax as text, because no shell reads the file; if you want that, write the value in single quotes");
    return store(p, variable);
}

/* --- lines --- */

static enum status read_variable(struct parser *p, const char *name)
{
    struct dotenv_variable variable = {.name = p->file->text + p->file->size};
    TRY(append(p, name, strlen(name) + 1));

    p->name = variable.name;
    variable.value = p->file->text + p->file->size;
    TRY(read_value(p));
    TRY(append(p, "", 1));

    /* Comments may have any encoding. */
    if (!utf8_valid(variable.value, strlen(variable.value), NULL))
        return refuse(p, "the value is not UTF-8; save the file as UTF-8");
    compare_with_compose(p, variable);
    return store(p, variable);
}

static enum status read_entry(struct parser *p)
{
    static const char problem[] = "expected NAME=value, or a comment that begins with #";

    char name[DOTENV_NAME_MAX + 1];
    if (!take_name(p, WORD_CHARACTERS ".-", name))
        return refuse(p, problem);

    (void)skip_blanks(p);
    if (p->is_exported && is_at_comment_or_end(p))
        return STATUS_OK;
    if (!take(p, "="))
        return refuse(p, problem);
    return read_variable(p, name);
}

/* Stops at the end of the line, or at its comment. For Compose, another entry may follow a closing quote. */
static enum status read_line(struct parser *p)
{
    p->at = string_without_mark(p->at); /* concatenated files have one in the middle */
    (void)skip_blanks(p);
    if (*p->at == ';')
        return STATUS_OK;

    while (!is_at_comment_or_end(p)) {
        p->is_exported = take(p, "export ") || take(p, "export\t");
        (void)skip_blanks(p);
        p->entry = p->at;
        p->has_unknown_variable = false;
        const size_t size = p->file->size;
        if (read_entry(p) == STATUS_OK)
            return STATUS_OK;

        cut_text(p->file, size);
        TRY(read_as_compose(p));
    }
    return STATUS_OK;
}

static enum status read_lines(struct parser *p)
{
    do {
        if (read_line(p) != STATUS_OK)
            return error_wrap(p->err, "line %u", line_of(p));
        p->at += strcspn(p->at, "\n");
    } while (take(p, "\n"));
    return STATUS_OK;
}

/* Turns CRLF and CR into LF. NULL: out of memory. */
static char *copy_with_line_feeds(struct bytes text)
{
    char *copy = calloc(text.size + 1, 1);
    if (copy == NULL)
        return NULL;

    const char *from = text.data;
    size_t size = 0;
    for (size_t i = 0; i < text.size; i++) {
        const bool ends_crlf = from[i] == '\n' && i > 0 && from[i - 1] == '\r';
        if (from[i] == '\r')
            copy[size++] = '\n';
        else if (!ends_crlf)
            copy[size++] = from[i];
    }
    return copy;
}

enum status dotenv_parse(struct bytes text, const struct dotenv_lookup *lookup, void *arg, struct dotenv **ret,
                         struct error *err)
{
    const char *problem = text_of_file(text, &text);
    if (problem != NULL)
        return error_set(err, STATUS_INVALID, "%s", problem);

    struct dotenv *file = malloc(sizeof *file);
    if (file == NULL)
        return error_no_memory(err);
    file->count = 0;
    file->size = 0;
    file->doubt[0] = '\0';

    char *copy = copy_with_line_feeds(text);
    if (copy == NULL) {
        dotenv_free(file);
        return error_no_memory(err);
    }

    struct parser parser = {.text = copy, .at = copy, .lookup = lookup, .arg = arg, .file = file, .err = err};
    const enum status status = read_lines(&parser);
    explicit_bzero(copy, text.size);
    free(copy);
    if (status != STATUS_OK) {
        dotenv_free(file);
        return status;
    }

    *ret = file;
    return STATUS_OK;
}

const char *dotenv_get(const struct dotenv *file, const char *name)
{
    const uint32_t index = index_of(file, name);
    return index < file->count ? file->variables[index].value : NULL;
}

void dotenv_free(struct dotenv *file)
{
    if (file == NULL)
        return;
    explicit_bzero(file->text, file->size);
    free(file);
}
