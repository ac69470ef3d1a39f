/* Warns of valid lines that often do something else than their authors expect. */
#include "lib/base/cleanup.h"
#include "lib/crontab/crontab_internal.h"
#include "lib/crontab/job.h"
#include "lib/crontab/lines.h"
#include "lib/shell/guard_script.h"

void cron_remark_on_variable(const char *name, const char *value, struct buffer *out)
{
    const bool is_zone = strcmp(name, "CRON_TZ") == 0 || strcmp(name, "TZ") == 0;
    if (is_zone && strpbrk(value, "*@") != NULL)
        buffer_append_string(out,
                             "\nthis line only sets a variable; move the schedule and the command to the next line");
    if (strcmp(name, "USER") == 0)
        buffer_append_string(out, "\nUSER does not change the user of the jobs");
    if (strcmp(name, "RANDOM_DELAY") == 0)
        buffer_append_string(out, "\njobs start without the RANDOM_DELAY of cronie");
    if (strstr(name, NO_BREAK_SPACE) != NULL || strstr(value, NO_BREAK_SPACE) != NULL)
        buffer_append_string(out, "\na no-break space (U+00A0) is part of this variable, as in cron");
    if (strstr(value, " #") != NULL)
        buffer_appendf(out, "\nthe comment after %s is part of its value, as in cron", name);
}

void cron_remark_on_entry(const struct cron_syntax *syntax, struct buffer *out)
{
    if (syntax->field_count == 6 && !syntax->has_years)
        buffer_append_string(out, "\nsix fields begin with the minute and end with the year; for seconds, write seven");
    buffer_append_string(out, cron_text_of(&syntax->fields.remarks));

    auto_buffer struct buffer script = {.limit = syntax->text.size};
    auto_buffer struct buffer input = {.limit = syntax->text.size};
    const bool has_input = cron_syntax_split(syntax, &script, &input);
    const char *command = cron_text_of(&script);
    if (has_input)
        buffer_append_string(
            out,
            "\ncron ends the command at the first %, and the rest is its standard input; if you mean a percent sign, put a backslash before each % in the crontab");
    if (script.size > 0 && command[script.size - 1] == '\\')
        buffer_append_string(
            out, "\na backslash at the end does not continue the line: cron reads the next line as a new entry");
    if (strstr(command, NO_BREAK_SPACE) != NULL)
        buffer_append_string(out, "\nthe shell does not split words at the no-break space (U+00A0) in the command");
    if (command[0] == '#')
        buffer_append_string(
            out,
            "\nthe command is a comment, so it does nothing and succeeds; to choose a shell, set SHELL in a line at the top");
    if (cron_command_hides_errors(command) && guard_script_has_notices(command, "bash"))
        buffer_append_string(
            out,
            "\nthe line redirects its errors, so it fails when its guard finds nothing to do; write `flock -n -E 0`, `if TEST; then COMMAND; fi` or `{ grep PATTERN || [ $? = 1 ]; }`");
}
