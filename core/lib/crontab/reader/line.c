/* Divides a line into its parts. */
#include "lib/crontab/reader/line.h"

#include <ctype.h>

#include "lib/crontab/crontab_internal.h"
#include "lib/crontab/lines.h"

#define BLANKS " \t"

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

bool crontab_read_variable(const char *line, enum cron_dialect dialect, struct buffer *name, struct buffer *value)
{
    if (dialect == CRON_DIALECT_CRON || dialect == CRON_DIALECT_LENIENT)
        return crontab_take_variable(line, name, value);
    return take_loose_variable(line, name, value);
}

/* --- entries --- */

enum status crontab_read_entry(const char *line, enum cron_dialect dialect, bool has_user_column,
                               struct crontab_entry *ret, struct error *err)
{
    const struct buffer part = {.limit = strlen(line) + 1};
    *ret = (struct crontab_entry){
        .dialect = dialect, .line = line, .user = part, .text = "", .command = part, .input = part};
    TRY(cron_timing_read(line, dialect, &ret->timing, err));

    ret->text = ret->timing.command;
    if (has_user_column) {
        const size_t size = strcspn(ret->text, BLANKS);
        buffer_append(&ret->user, ret->text, size);
        ret->text += size + strspn(ret->text + size, BLANKS);
    }

    if (cron_dialect_has_supercronic_lines(dialect) || ret->timing.field_count > 5)
        buffer_append_string(&ret->command, ret->text);
    else
        ret->has_input = crontab_split_command(ret->text, false, &ret->command, &ret->input, &ret->has_backslashes);

    const bool is_whole = !ret->user.failed && !ret->command.failed && !ret->input.failed;
    return is_whole ? STATUS_OK : error_no_memory(err);
}

void crontab_entry_deinit(struct crontab_entry *entry)
{
    buffer_deinit(&entry->user);
    buffer_deinit(&entry->command);
    buffer_deinit(&entry->input);
}

static bool begins_with_field(const char *command)
{
    static const char *const days[] = {"SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT"};
    const size_t size = strcspn(command, BLANKS);
    for (size_t i = 0; i < sizeof days / sizeof *days; i++)
        if (strncmp(command, days[i], 3) == 0 && strchr(",-#" BLANKS, command[3]) != NULL)
            return true;
    return *command != '/' && strspn(command, "0123456789*?,-/") == size;
}

enum status crontab_check_command(const char *text, struct error *err)
{
    if (*text == '\0')
        return error_set(err, STATUS_INVALID, "the line has no command");
    if (!isascii((unsigned char)*text))
        return error_set(err, STATUS_INVALID, "the command begins with a special character, such as a no-break space");
    if (begins_with_field(text))
        return error_set(err, STATUS_INVALID,
                         "a field stands where the command should begin; cron has five fields, and supercronic also "
                         "has six (minute to year) or seven (second to year), with years from 1970 to 2099");
    return STATUS_OK;
}

enum status crontab_check_entry(const struct crontab_entry *entry, struct error *err)
{
    TRY(crontab_check_command(entry->text, err));
    if (entry->dialect != CRON_DIALECT_UNNAMED || strcmp(cron_text_of(&entry->command), entry->text) == 0)
        return STATUS_OK;
    return error_set(err, STATUS_INVALID, "cron %s, but supercronic runs the command as written" CRON_DIALECT_ADVICE,
                     entry->has_input ? "ends the command at % and sends the rest as input"
                                      : "removes a backslash before % or another backslash");
}
