/* Divides a line into its parts. The rules for Debian were tried with cron 3.0pl1-162 and -197. */
#include "lib/crontab/syntax.h"

#include "lib/base/cleanup.h"
#include "lib/crontab/crontab_internal.h"
#include "lib/crontab/lines.h"

#define BLANKS " \t"

bool cron_next_line(struct bytes text, size_t *at, struct bytes *ret)
{
    if (*at >= text.size)
        return false;
    const char *begin = (const char *)text.data + *at, *end = memchr(begin, '\n', text.size - *at);
    *ret = (struct bytes){begin, end != NULL ? (size_t)(end - begin) : text.size - *at};
    *at += ret->size + 1;
    return true;
}

/* Appends the words of the schedule with one blank between them, and returns the text after them. */
static const char *take_written(const char *at, struct buffer *out)
{
    for (int words = *at == '@' ? 1 : 5; words > 0; words--) {
        const size_t size = strcspn(at, BLANKS);
        buffer_append(out, at, size);
        buffer_append(out, " ", words > 1);
        at += size + strspn(at + size, BLANKS);
    }
    return at;
}

enum cron_obstacle cron_syntax_judge_fields(const struct cron_fields *fields)
{
    const bool ever_starts = fields->at_boot || cron_reading_ever_starts(&fields->reading);
    if (fields->never || !ever_starts)
        return CRON_OBSTACLE_NEVER;
    if (fields->schedule.size > JOB_SCHEDULE_TEXT_MAX || fields->schedule.failed != STATUS_OK)
        return CRON_OBSTACLE_SIZE;
    return CRON_OBSTACLE_NONE;
}

/* False: the dialect refuses it. */
static bool take_schedule(const char *at, struct cron_syntax *syntax)
{
    struct cron_fields *fields = &syntax->fields;
    const bool is_read = cron_fields_read(at, fields) != NULL;
    syntax->command = take_written(at, &syntax->written);
    if (syntax->dialect != CRON_DIALECT_MACHINE)
        return cron_dialect_read_schedule(at, syntax) == STATUS_OK;

    const char *written = cron_text_of(&syntax->written);
    if (syntax->is_cronie && strchr(written, '~') != NULL && strchr("0123456789*~", *written) != NULL)
        syntax->obstacle = CRON_OBSTACLE_RANDOM;
    else if (!is_read)
        return false;
    else if (syntax->is_cronie && fields->has_ignored_part)
        syntax->obstacle = CRON_OBSTACLE_DIALECT;
    else
        syntax->obstacle = cron_syntax_judge_fields(fields);
    return true;
}

void cron_syntax_take_user(struct cron_syntax *syntax)
{
    const size_t size = strcspn(syntax->command, BLANKS);
    buffer_append(&syntax->user, syntax->command, size);
    syntax->command += size + strspn(syntax->command + size, BLANKS);
}

static bool take_entry(const char *owner, const char *at, struct cron_syntax *syntax)
{
    const bool may_be_quiet = syntax->is_cronie && (owner == NULL || strcmp(owner, "root") == 0);
    syntax->is_quiet = syntax->dialect == CRON_DIALECT_LENIENT ? crontab_is_quiet(at) : may_be_quiet && *at == '-';
    if (!take_schedule(at + syntax->is_quiet, syntax))
        return false;

    const char *rest = syntax->command;
    if (owner != NULL)
        buffer_append_string(&syntax->user, owner);
    else
        cron_syntax_take_user(syntax);
    if (syntax->dialect != CRON_DIALECT_MACHINE)
        return true;

    const bool ends_with_user = owner == NULL && rest[syntax->user.size] == '\0';
    if (*rest == '\0' || *rest == '*' || ends_with_user)
        return false;
    return syntax->is_cronie || strlen(syntax->command) <= CRON_DEBIAN_LINE_MAX;
}

bool cron_syntax_split(const struct cron_syntax *syntax, struct buffer *command, struct buffer *input)
{
    if (!cron_dialect_has_supercronic_lines(syntax->dialect) && syntax->field_count == 5)
        return crontab_split_command(syntax->command, syntax->is_cronie, command, input);

    buffer_append_string(command, syntax->command);
    return false;
}

bool cron_syntax_is_utf8(const struct cron_syntax *syntax)
{
    if (utf8_valid(syntax->text.data, syntax->text.size, NULL))
        return true;

    auto_free char *copy = strdup(syntax->text.data);
    return copy != NULL && crontab_clean_comment(copy, true);
}

bool cron_command_begins_with_field(const char *command)
{
    static const char *const days[] = {"SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT"};
    const size_t size = strcspn(command, BLANKS);
    for (size_t i = 0; i < sizeof days / sizeof *days; i++)
        if (strncmp(command, days[i], 3) == 0 && strchr(",-#" BLANKS, command[3]) != NULL)
            return true;
    return *command != '/' && strspn(command, "0123456789*?,-/") == size;
}

/* --- variables --- */

/* Cron refuses A="x" y. For supercronic, it is a value with quotes. */
static bool take_loose_variable(const char *line, struct buffer *name, struct buffer *value)
{
    const size_t name_size = strcspn(line, "=" BLANKS);
    const char *at = line + name_size + strspn(line + name_size, BLANKS);
    if (*at != '=')
        return false;
    buffer_append(name, line, name_size);

    at += 1 + strspn(at + 1, BLANKS);
    const size_t size = strlen(at);
    const bool is_quoted = size >= 2 && strchr("\"'", *at) != NULL && at[size - 1] == *at;
    buffer_append(value, at + is_quoted, size - 2 * (size_t)is_quoted);
    return true;
}

static bool take_variable(const char *line, struct cron_syntax *syntax)
{
    if (syntax->dialect == CRON_DIALECT_UNNAMED || cron_dialect_has_supercronic_lines(syntax->dialect))
        return take_loose_variable(line, &syntax->name, &syntax->value);
    return crontab_take_variable(line, &syntax->name, &syntax->value);
}

static bool lacks_value(const char *line)
{
    const char *value = strchr(line, '=') + 1;
    return value[strspn(value, BLANKS "\r")] == '\0';
}

/* Debian's cron trims the text between the quotes again; cronie does not. */
static void keep_quoted(const char *line, struct buffer *value)
{
    const char *at = strchr(line, '=') + 1;
    at += strspn(at, BLANKS);
    const char *end = *at == '"' || *at == '\'' ? strchr(at + 1, *at) : NULL;
    if (end == NULL)
        return;
    buffer_clear(value);
    buffer_append(value, at + 1, (size_t)(end - at - 1));
}

/* Debian's cron reads only the beginning of a long variable. If that loses a closing quote, it refuses the line. */
static void cut_variable(const struct cron_system *system, size_t begin, struct cron_syntax *syntax)
{
    if (!system->is_emulated) {
        syntax->obstacle = CRON_OBSTACLE_SIZE;
        return;
    }

    syntax->text.data[begin + CRON_DEBIAN_LINE_MAX] = '\0';
    if (syntax->value.size > 0)
        explicit_bzero(syntax->value.data, syntax->value.size);
    buffer_clear(&syntax->name);
    buffer_clear(&syntax->value);
    if (!crontab_take_variable(syntax->text.data + begin, &syntax->name, &syntax->value))
        syntax->kind = CRON_SYNTAX_REFUSED;
}

/* Applies the rules that only a machine's cron has. */
static void judge_variable(const struct cron_system *system, const char *at, struct cron_syntax *syntax)
{
    if (syntax->is_cronie)
        keep_quoted(at, &syntax->value);
    else if (!system->takes_empty_values && lacks_value(at))
        syntax->kind = CRON_SYNTAX_REFUSED;
    else if (strlen(at) > CRON_DEBIAN_LINE_MAX)
        cut_variable(system, (size_t)(at - syntax->text.data), syntax);
}

/* --- a line --- */

/* Returns the line after its blanks; NULL if it is empty or a comment. */
static const char *find_content(const struct buffer *line)
{
    const char *text = cron_text_of(line), *at = text + strspn(text, BLANKS);
    return *at == '#' || at == text + line->size ? NULL : at;
}

static void classify(const struct cron_system *system, const char *owner, struct cron_syntax *syntax)
{
    const char *at = find_content(&syntax->text);
    if (at == NULL)
        return;
    if (strlen(syntax->text.data) < syntax->text.size) {
        syntax->kind = CRON_SYNTAX_REFUSED;
        (void)error_set(&syntax->error, STATUS_INVALID, "the line has a NUL byte");
        return;
    }

    if (take_variable(at, syntax)) {
        syntax->kind = CRON_SYNTAX_VARIABLE;
        if (syntax->dialect == CRON_DIALECT_MACHINE)
            judge_variable(system, at, syntax);
        return;
    }

    if (syntax->dialect == CRON_DIALECT_LENIENT && strstr(at, NO_BREAK_SPACE) != NULL) {
        syntax->had_no_break_space = crontab_replace_no_break_spaces(syntax->text.data, owner == NULL);
        syntax->text.size = strlen(syntax->text.data);
        at = find_content(&syntax->text);
    }
    if (at != NULL)
        syntax->kind = take_entry(owner, at, syntax) ? CRON_SYNTAX_ENTRY : CRON_SYNTAX_REFUSED;
}

bool cron_syntax_read(enum cron_dialect dialect, const struct cron_system *system, const char *owner, struct bytes line,
                      struct cron_syntax *ret)
{
    struct buffer *const texts[] = {&ret->text, &ret->name, &ret->value, &ret->written, &ret->user};
    bool is_whole = true;
    *ret = (struct cron_syntax){.kind = CRON_SYNTAX_NOTHING, .dialect = dialect, .command = "", .field_count = 5};
    ret->is_cronie = dialect == CRON_DIALECT_MACHINE && (system == NULL || system->flavour == CRON_FLAVOUR_CRONIE);
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        buffer_init(texts[i], line.size + FILE_PATH_SIZE);
    buffer_append(&ret->text, line.data, line.size);
    if (ret->text.failed == STATUS_OK)
        classify(system, owner, ret);
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        is_whole &= texts[i]->failed == STATUS_OK;
    return is_whole;
}

void cron_syntax_deinit(struct cron_syntax *syntax)
{
    struct buffer *const texts[] = {&syntax->text, &syntax->name, &syntax->value, &syntax->written, &syntax->user};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        if (texts[i]->size > 0)
            explicit_bzero(texts[i]->data, texts[i]->size);
        buffer_deinit(texts[i]);
    }
    cron_fields_deinit(&syntax->fields);
}
