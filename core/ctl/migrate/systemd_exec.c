/* Turns the command lines of a service (systemd.service(5)) into a script with the same arguments. */
#include "ctl/migrate/shell.h"
#include "ctl/migrate/systemd.h"

#define NAME_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"

enum { SCRIPT_MAX = 8 * UNIT_BYTES_MAX };

struct script {
    const struct unit *service;
    struct buffer *remarks;
    struct buffer text, raw, word;
    unsigned commands;
    bool splits; /* a variable becomes several words */
};

static const char *text_of(const struct buffer *buffer)
{
    return buffer->size > 0 ? buffer->data : "";
}

void systemd_expand(const struct unit *unit, const char *text, struct buffer *out, struct buffer *remarks)
{
    static const char remark[] = MIGRATE_DISABLED "replace the specifiers, such as %h or %H, by their values";
    buffer_clear(out);
    if (!unit_expand(unit, text, out) && strstr(text_of(remarks), remark) == NULL)
        buffer_append_string(remarks, remark);
}

static void append_quoted(struct buffer *out, const char *text, size_t size)
{
    const bool is_plain = size > 0 && strspn(text, NAME_LETTERS "/.,:=+@%-") >= size;
    buffer_append_string(out, is_plain ? "" : "'");
    for (size_t i = 0; i < size; i++)
        buffer_append(out, text[i] == '\'' ? "'\\''" : text + i, text[i] == '\'' ? 4 : 1);
    buffer_append_string(out, is_plain ? "" : "'");
}

static size_t name_size(const char *at)
{
    return *at >= '0' && *at <= '9' ? 0 : strspn(at, NAME_LETTERS);
}

/* Within a word, systemd replaces ${NAME} and "$$", and leaves $NAME as it is. */
static void append_with_variables(struct buffer *out, const char *word)
{
    const char *begin = word, *at = word;
    while ((at = strchr(at, '$')) != NULL) {
        const size_t size = at[1] == '{' ? name_size(at + 2) : 0;
        const bool is_variable = size > 0 && at[2 + size] == '}';
        if (at[1] == '$')
            append_quoted(out, begin, (size_t)(at + 1 - begin));
        else if (is_variable && at > begin)
            append_quoted(out, begin, (size_t)(at - begin));
        if (is_variable)
            buffer_appendf(out, "\"%.*s\"", (int)size + 3, at);
        const size_t taken = is_variable ? size + 3 : at[1] == '$' ? 2 : 0;
        at += taken > 0 ? taken : 1;
        begin = taken > 0 ? at : begin;
    }
    if (*begin != '\0' || begin == word)
        append_quoted(out, begin, strlen(begin));
}

static void append_argument(struct script *s, const char *word, bool has_variables)
{
    const bool is_split = has_variables && *word == '$' && word[1] != '\0' && word[1 + name_size(word + 1)] == '\0';
    s->splits |= is_split;
    buffer_append_char(&s->text, ' ');
    if (is_split)
        buffer_append_string(&s->text, word);
    else if (has_variables)
        append_with_variables(&s->text, word);
    else
        append_quoted(&s->text, word, strlen(word));
}

/* False: the command has ended. A ";" that is a word of its own separates commands. */
static bool take_word(struct script *s, const char **at)
{
    *at += strspn(*at, " \t");
    const bool is_separator = **at == ';' && strcspn(*at, " \t") == 1;
    buffer_clear(&s->raw);
    const bool has_word = unit_take_word(at, &s->raw);
    systemd_expand(s->service, text_of(&s->raw), &s->word, s->remarks);
    return has_word && !is_separator;
}

static void add_command(struct script *s, const char **at)
{
    if (!take_word(s, at))
        return;
    const char *word = text_of(&s->word), *program = word + strspn(word, "-@:+!");
    const size_t marks = (size_t)(program - word);
    const bool may_fail = memchr(word, '-', marks) != NULL, has_variables = memchr(word, ':', marks) == NULL;
    if (strcspn(word, "@") < marks)
        buffer_append_string(s->remarks,
                             MIGRATE_DISABLED "remove the first argument: \"@\" makes it the program's name");
    if (strcspn(word, "+!") < marks && unit_value(s->service, "Service.User") != NULL)
        buffer_append_string(s->remarks, MIGRATE_DISABLED "systemd runs a command with \"+\" or \"!\" as root");
    buffer_append_string(&s->text, *program == '/' ? "\n" : "\nenv "); /* so that no builtin of the shell runs */
    append_quoted(&s->text, program, strlen(program));
    while (take_word(s, at))
        append_argument(s, text_of(&s->word), has_variables);
    buffer_append_string(&s->text, may_fail ? " || true" : "");
    s->commands++;
}

static void add_environment_file(struct script *s, const char *value)
{
    const bool may_lack = *value == '-';
    systemd_expand(s->service, value + may_lack, &s->word, s->remarks);
    buffer_append_string(&s->text, "\nset -a; ");
    if (may_lack) {
        buffer_append_string(&s->text, "test ! -e ");
        append_quoted(&s->text, text_of(&s->word), s->word.size);
        buffer_append_string(&s->text, " || ");
    }
    buffer_append_string(&s->text, ". ");
    append_quoted(&s->text, text_of(&s->word), s->word.size);
    buffer_append_string(&s->text, "; set +a");
    buffer_appendf(s->remarks,
                   MIGRATE_DISABLED
                   "the job's shell reads %.200s: check that its user may read it, and that values with "
                   "blanks or \"$\" are in single quotes",
                   value + may_lack);
}

static void add_script(struct script *s, cJSON *job)
{
    struct buffer *whole = &s->raw;
    const bool has_lines = strchr(s->text.data + 1, '\n') != NULL;
    buffer_clear(whole);
    if (has_lines || s->splits)
        buffer_appendf(whole, "set -%s%s\n", has_lines ? "e" : "", s->splits ? "f" : "");
    buffer_append_string(whole, s->text.data + 1);
    (void)shell_add_script(job, "/bin/sh", text_of(whole)); /* migration_fit refuses one that is cut */
}

unsigned systemd_add_commands(const struct unit *service, cJSON *job, struct buffer *remarks)
{
    static const char *const keys[] = {"Service.ExecStartPre", "Service.ExecStart", "Service.ExecStartPost"};
    struct script s = {.service = service, .remarks = remarks};
    struct buffer *const buffers[] = {&s.text, &s.raw, &s.word};
    for (size_t i = 0; i < sizeof buffers / sizeof *buffers; i++)
        buffer_init(buffers[i], SCRIPT_MAX);
    for (const char *value = NULL; (value = unit_next_value(service, "Service.EnvironmentFile", value)) != NULL;)
        add_environment_file(&s, value);
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
        for (const char *value = NULL; (value = unit_next_value(service, keys[i], value)) != NULL;)
            for (const char *at = value; *at != '\0';)
                add_command(&s, &at);
    const bool is_whole = s.text.failed == STATUS_OK && s.word.failed == STATUS_OK;
    if (s.commands > 0 && is_whole && utf8_valid(s.text.data, s.text.size, NULL))
        add_script(&s, job);
    else
        (void)cJSON_AddStringToObject(job, "command", ""); /* migration_fit names it */
    for (size_t i = 0; i < sizeof buffers / sizeof *buffers; i++)
        buffer_deinit(buffers[i]);
    return s.commands;
}
