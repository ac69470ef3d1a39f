/* What cron accepts as a line. The rules for Debian were tried with cron 3.0pl1-162 and -197. */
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

/* False: cron refuses it. */
static bool take_schedule(bool is_cronie, const char *at, struct cron_syntax *syntax)
{
    struct cron_fields *fields = &syntax->fields;
    const bool is_read = cron_fields_read(at, fields) != NULL;
    syntax->command = take_written(at, &syntax->written);
    const char *written = cron_text_of(&syntax->written);
    if (is_cronie && strchr(written, '~') != NULL && strchr("0123456789*~", *written) != NULL)
        syntax->obstacle = CRON_OBSTACLE_RANDOM;
    else if (!is_read)
        return false;
    else if (is_cronie && fields->has_ignored_part)
        syntax->obstacle = CRON_OBSTACLE_DIALECT;
    else
        syntax->obstacle = cron_syntax_judge_fields(fields);
    return true;
}

static bool take_entry(bool is_cronie, const char *owner, const char *at, struct cron_syntax *syntax)
{
    at += is_cronie && *at == '-' && (owner == NULL || strcmp(owner, "root") == 0);
    if (!take_schedule(is_cronie, at, syntax) || *syntax->command == '\0' || *syntax->command == '*')
        return false;
    if (owner != NULL) {
        buffer_append_string(&syntax->user, owner);
    } else {
        const size_t size = strcspn(syntax->command, BLANKS);
        buffer_append(&syntax->user, syntax->command, size);
        if (syntax->command[size] == '\0')
            return false;
        syntax->command += size + strspn(syntax->command + size, BLANKS);
    }
    return is_cronie || strlen(syntax->command) <= CRON_DEBIAN_LINE_MAX;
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

static void classify(const struct cron_system *system, const char *owner, struct cron_syntax *syntax)
{
    const bool is_cronie = system == NULL || system->flavour == CRON_FLAVOUR_CRONIE;
    const char *text = cron_text_of(&syntax->text), *at = text + strspn(text, BLANKS);
    if (*at == '#' || at == text + syntax->text.size)
        return;
    syntax->kind = CRON_SYNTAX_REFUSED;
    if (strlen(text) < syntax->text.size)
        return;
    if (!crontab_take_variable(at, &syntax->name, &syntax->value)) {
        if (take_entry(is_cronie, owner, at, syntax))
            syntax->kind = CRON_SYNTAX_ENTRY;
    } else if (is_cronie || system->takes_empty_values || !lacks_value(at)) {
        syntax->kind = CRON_SYNTAX_VARIABLE;
        if (is_cronie)
            keep_quoted(at, &syntax->value);
        if (!is_cronie && strlen(at) > CRON_DEBIAN_LINE_MAX)
            cut_variable(system, (size_t)(at - text), syntax);
    }
}

bool cron_syntax_read(const struct cron_system *system, const char *owner, struct bytes line, struct cron_syntax *ret)
{
    struct buffer *const texts[] = {&ret->text, &ret->name, &ret->value, &ret->written, &ret->user};
    bool is_whole = true;
    *ret = (struct cron_syntax){.kind = CRON_SYNTAX_NOTHING};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        buffer_init(texts[i], line.size + FILE_PATH_SIZE);
    buffer_append(&ret->text, line.data, line.size);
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
