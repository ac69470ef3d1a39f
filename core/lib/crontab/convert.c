/* Visits the lines of the agent's reader, and gives each one its job and its warnings. */
#include "lib/crontab/convert.h"

#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/crontab/crontab_internal.h"
#include "lib/crontab/frozen/command_name.h"
#include "lib/crontab/job.h"
#include "lib/crontab/lines.h"
#include "lib/crontab/secret_hints.h"
#include "lib/shell/command_uses.h"
#include "lib/shell/unset.h"

#define NOT_UTF8 "it is not UTF-8 text; save the file as UTF-8"

enum { TEXT_MAX = 4 * CRON_FILE_SIZE_MAX };

struct converter {
    const struct cron_conversion *conversion;
    const struct cron_system *system;
    struct bytes text;
    bool lacks_variable; /* a variable above the line is not UTF-8 */
    bool failed;
};

/* --- variables --- */

static void remark_on_zone(const struct converter *c, const char *value, struct buffer *out)
{
    if (c->conversion->system != NULL) {
        if (c->system->flavour != CRON_FLAVOUR_CRONIE)
            buffer_append_string(out, "\nthis cron ignores CRON_TZ, so the jobs use the time zone of the machine");
    } else if (*value != '\0' && !cron_zone_is_known(value)) {
        buffer_appendf(out, "\nCRON_TZ: %s is not a known time zone; the jobs below use %s", value, c->system->zone);
    } else {
        buffer_append_string(out, "\nthe jobs below use CRON_TZ, as in cronie; Debian's cron ignores it and uses the "
                                  "time zone of its machine");
    }
}

static void remark_on_variable(struct converter *c, const struct cron_syntax *syntax, struct buffer *out)
{
    const char *name = cron_text_of(&syntax->name), *value = cron_text_of(&syntax->value);
    if (!utf8_valid(syntax->text.data, syntax->text.size, NULL)) {
        buffer_append_string(out, "\nleft out, as " NOT_UTF8);
        c->lacks_variable = true;
        return;
    }
    if (*name == '\0') {
        buffer_append_string(out, "\nleft out: a variable without a name");
        return;
    }

    if (strcmp(name, "CRON_TZ") == 0)
        remark_on_zone(c, value, out);
    else if (strcmp(name, "TZ") == 0)
        buffer_append_string(out, "\nTZ only affects the programs; the schedules use `timezone`");
    else if (strcmp(name, "LOGNAME") == 0)
        buffer_append_string(out, "\nleft out: LOGNAME, which is always the user's name, as in cron");
    else if (command_is_among(name, " CONTENT_TYPE CONTENT_TRANSFER_ENCODING "))
        buffer_appendf(out, "\n%s only affects the programs, and not the mail of a notifier", name);
    cron_remark_on_variable(name, value, out);
    if (strcmp(name, "MAILTO") == 0)
        return;

    if (strchr(value, '$') != NULL)
        buffer_appendf(
            out, "\ncron does not expand the \"$\" in the value of %s, and neither does a job: write the value out",
            name);
    if (command_is_secret(name, value))
        buffer_appendf(
            out, "\n%s looks like a secret, and is in the env of each job: write ${file:/path} or ${env:NAME} there",
            name);
}

/* --- lines without a job --- */

/* Shows only the fields of the schedule, because the rest may have a password. */
static void leave_out(struct converted_line *line, const char *why)
{
    static const char of_fields[] = "0123456789*,-/?#~@abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
    const char *text = line->syntax->text.data, *begin = text + strspn(text, " \t") + line->syntax->is_quiet;
    const char *at = begin, *end = begin;
    for (int i = 0; i < (*begin == '@' ? 1 : 5) && *at != '\0'; i++) {
        const size_t size = strcspn(at, " \t\r");
        if (strspn(at, of_fields) < size || (i == 0 && strchr("0123456789*?~@-", *at) == NULL)) {
            why = "the line does not begin with a schedule"; /* the other reason may quote this word */
            break;
        }
        end = at + size;
        at = end + strspn(end, " \t\r");
    }
    buffer_appendf(&line->reason, "%s%s%.*s", why, end > begin ? ": " : "", (int)(end - begin), begin);
}

/* Sets `reason` if the line can have no job. */
static void judge_line(const struct converter *c, struct converted_line *line)
{
    const struct cron_syntax *syntax = line->syntax;
    const bool is_refused = syntax->kind == CRON_SYNTAX_REFUSED;
    if (!cron_syntax_is_utf8(syntax))
        buffer_append_string(&line->reason, NOT_UTF8);
    else if (c->lacks_variable)
        leave_out(line, "a variable above it is not UTF-8 text");
    else if (is_refused && syntax->dialect == CRON_DIALECT_MACHINE)
        leave_out(line, cron_note_text(CRON_NOTE_LINE));
    else if (is_refused)
        leave_out(line, syntax->error.message);
    else if (syntax->command[0] == '\0')
        leave_out(line, "there is no command");
    else if (syntax->dialect == CRON_DIALECT_MACHINE && syntax->command[strlen(syntax->command) - 1] == '\r')
        leave_out(line, "the line ends in CR LF, so the shell gets the CR; save the file with LF");
    else if (line->obstacle == CRON_OBSTACLE_SIZE)
        leave_out(line, cron_obstacle_text(CRON_OBSTACLE_SIZE));
}

/* --- the job --- */

static bool is_set_by_any_cron(const void *entry, const char *name)
{
    return command_is_among(name, " HOSTNAME HOME LOGNAME PATH SHELL ") || cron_entry_variable(entry, name) != NULL;
}

static bool is_not_user(const void *entry, const char *name)
{
    return strcmp(name, "USER") != 0 || cron_entry_variable(entry, name) != NULL;
}

/* A job of this machine gets the environment of PAM, as under cron. But Debian's cron sets no USER. */
static bool keep_user_empty(const struct converter *c, struct converted_line *line)
{
    if (c->system->flavour != CRON_FLAVOUR_DEBIAN)
        return true;

    const struct script_origin origin = {.sets = is_not_user, .arg = line->entry};
    auto_buffer struct buffer name = {.limit = TEXT_MAX};
    if (script_find_unset(line->entry->command, &origin, &name) != UNSET_FOUND)
        return name.failed == STATUS_OK;

    buffer_append_string(&line->remarks, "\nthis cron sets no USER, so $USER is empty in the job, too; write $LOGNAME");
    return cJSON_AddStringToObject(json_get(line->job, "env"), "USER", "") != NULL;
}

/* Without the machine, it is unknown which cron has run the line, and with which variables. */
static void doubt_line(struct converted_line *line)
{
    const struct cron_entry *entry = line->entry;
    const char *shell = cron_entry_variable(entry, "SHELL");
    if (shell != NULL && *shell != '/')
        buffer_append_string(&line->doubts, "\nSHELL is not a path, so cron could start nothing");
    if (entry->command[0] == '-')
        buffer_append_string(&line->doubts, "\nthe command begins with \"-\": cronie reads -n and -q there as its own "
                                            "options, and the shell refuses them");

    const struct script_origin origin = {.sets = is_set_by_any_cron, .arg = entry};
    auto_buffer struct buffer name = {.limit = TEXT_MAX};
    const enum unset unset = script_find_unset(entry->command, &origin, &name);
    if (name.failed != STATUS_OK)
        line->doubts.failed = name.failed;
    else if (unset == UNSET_FOUND)
        buffer_appendf(&line->doubts,
                       "\nthe command reads $%s, which may have another value than under cron: set it in `env`",
                       name.data);
    else if (unset == UNSET_UNREAD)
        buffer_append_string(&line->doubts,
                             "\nthe command is too long or too nested to read: set each variable that it needs");

    if (line->syntax->fields.refused != NULL)
        buffer_appendf(&line->remarks, "\nDebian's cron refuses the %s; check the next due times of the job",
                       line->syntax->fields.refused);
    if (strstr(line->syntax->command, "\\\\") != NULL)
        buffer_append_string(&line->remarks,
                             "\nDebian's cron turns \"\\\\\" into \"\\\", and so does the job; other crons keep both");
}

static void remark_on_entry(struct converted_line *line)
{
    cron_remark_on_entry(line->syntax, &line->remarks);

    size_t size = 0;
    const char *command = line->entry->command, *secret = command_find_secret(command, &size);
    if (secret != NULL)
        buffer_appendf(&line->remarks,
                       "\nevery user who can read jobs sees the secret after %.*s: write it into env as ${file:/path}, "
                       "and use the variable",
                       (int)size, secret);
    if (strchr(command, '\r') != NULL)
        buffer_append_string(&line->remarks, "\nthe shell gets the carriage return in the command, as under cron");
}

/* False: out of memory. */
static bool make_job(const struct converter *c, struct converted_line *line)
{
    const struct cron_syntax *syntax = line->syntax;
    struct cron_entry entry = *line->entry;
    entry.schedules[0] = syntax->lacks_due_time ? "@manually" : cron_text_of(&syntax->fields.schedule);
    entry.user = cron_text_of(&syntax->user);
    if (entry.zone[0] == '\0')
        entry.zone = c->system->zone;

    const char *cwd = cron_entry_variable(&entry, "HOME");
    if (cwd == NULL && entry.user[0] == '\0') /* A job without `user` may start in "/". */
        cwd = "~";
    line->job = cron_job_build(CRON_WAY_IMPORTED, &entry, cwd);

    /* The name comes from the whole text, because many people forget that "%" ends the command. */
    command_name(syntax->command, &line->words);
    buffer_appendf(&line->identity, "%s\n%s\n%s", entry.schedules[0], entry.user, entry.command);

    bool is_whole = line->job != NULL;
    cJSON *env = json_get(line->job, "env");
    if (json_has_string(env, "SHELL", "/bin/sh"))
        cJSON_DeleteItemFromObjectCaseSensitive(env, "SHELL");
    if (c->conversion->lacks_locale && json_get(env, "LANG") == NULL) /* A node's default is C.UTF-8. */
        is_whole &= cJSON_AddStringToObject(env, "LANG", "C") != NULL;

    const char *mailto = cron_entry_variable(&entry, "MAILTO");
    if (mailto != NULL && *mailto != '\0')
        is_whole &= cJSON_AddStringToObject(cJSON_AddObjectToObject(line->job, "tags"), "mailto", mailto) != NULL;
    return is_whole;
}

/* False: out of memory. */
static bool convert_line(struct converter *c, struct converted_line *line)
{
    if (line->is_adopted || line->syntax->kind == CRON_SYNTAX_NOTHING)
        return true;
    if (line->syntax->kind == CRON_SYNTAX_VARIABLE) {
        remark_on_variable(c, line->syntax, &line->remarks);
        return true;
    }

    judge_line(c, line);
    if (line->reason.size > 0 || line->entry == NULL)
        return true;
    if (!make_job(c, line))
        return false;

    remark_on_entry(line);
    if (c->conversion->system != NULL)
        return keep_user_empty(c, line);
    doubt_line(line);
    return true;
}

static bool take_line(void *arg, const struct cron_line *read)
{
    struct converter *c = arg;
    struct converted_line line = {.number = read->number,
                                  .text = {(const char *)c->text.data + read->begin, read->end - read->begin},
                                  .syntax = cron_line_syntax(read),
                                  .is_adopted = !id_is_zero(&read->job),
                                  .obstacle = read->obstacle};
    if (line.syntax->kind == CRON_SYNTAX_ENTRY)
        line.entry = &read->entry;
    struct buffer *const texts[] = {&line.remarks, &line.doubts, &line.words, &line.identity, &line.reason};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        buffer_init(texts[i], TEXT_MAX);

    c->failed = !convert_line(c, &line);
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        c->failed |= texts[i]->failed != STATUS_OK;
    const bool continues = !c->failed && c->conversion->visit(c->conversion->arg, &line);

    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        buffer_deinit(texts[i]);
    cJSON_Delete(line.job);
    return continues;
}

enum status cron_convert(const struct cron_conversion *conversion, struct bytes text)
{
    /* A node's default PATH would find programs in /usr/local first. */
    struct cron_system unknown = {.flavour = CRON_FLAVOUR_DEBIAN, .default_path = "/usr/bin:/bin"};
    struct converter c = {.conversion = conversion, .system = conversion->system, .text = text};
    enum cron_dialect dialect = CRON_DIALECT_MACHINE;
    if (conversion->system == NULL) {
        (void)snprintf(unknown.zone, sizeof unknown.zone, "%s", conversion->zone);
        c.system = &unknown;
        dialect = CRON_DIALECT_LENIENT;
    }

    TRY(cron_table_read_plain(dialect, c.system, conversion->owner, text, take_line, &c));
    return c.failed ? STATUS_NO_MEMORY : STATUS_OK;
}
