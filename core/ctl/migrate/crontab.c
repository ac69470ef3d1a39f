#include "ctl/migrate/migrate.h"

#include <string.h>

#include "ctl/manifest/object_index.h"
#include "ctl/migrate/command.h"
#include "ctl/migrate/crontab_users.h"
#include "ctl/migrate/mail.h"
#include "ctl/migrate/shell.h"
#include "ctl/terminal/show.h"
#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/limits.h"
#include "lib/base/system_clock.h"
#include "lib/crontab/frozen/command_name.h"
#include "lib/crontab/job.h"
#include "lib/shell/guard_script.h"
#include "lib/crontab/lines.h"
#include "lib/crontab/reader/line.h"
#include "lib/crontab/system.h"

enum { TEXT_MAX = MIGRATE_TEXT_MAX, CRON_COMMAND_MAX = 998, USER_MAX = 63 };

#define CRON_PATH "/usr/bin:/bin"

struct crontab {
    struct migration *migration;
    const struct crontab_options *options;
    const struct migrate_text *text;
    bool system, mailed;
    bool has_default_path;         /* a job has CRON_PATH */
    bool refused;                  /* the warning that Debian's cron refuses the file was given */
    const char *owner;             /* for a file without users in its lines; NULL: unknown */
    struct object_index variables; /* those that apply to the current line */
    bool lacks_variable;           /* a variable above the line was not UTF-8 */
    bool has_zone;                 /* CRON_TZ names a known one */
    struct buffer comments;        /* the user's comments directly above the line */
    unsigned line, lookups;
    unsigned mailto_line; /* of a MAILTO for which no notifier was proposed yet; or 0 */
};

/* The content of one line. */
struct entry {
    const struct crontab_entry *read;
    const char *user; /* NULL: unknown */
    const char *schedule;
    bool had_no_break_space, is_never, sixth_star;
};

static bool is_blank(char c)
{
    return c == ' ' || c == '\t';
}

static const char *variable(const struct crontab *tab, const char *name)
{
    return cJSON_GetStringValue(object_index_get(&tab->variables, name));
}

static void add_text(struct crontab *tab, cJSON *object, const char *name, const char *value)
{
    if (cJSON_AddStringToObject(object, name, value) == NULL)
        tab->migration->failed = STATUS_NO_MEMORY;
}

static void put_text(struct crontab *tab, struct object_index *object, const char *name, const char *value)
{
    if (!object_index_put(object, name, cJSON_CreateString(value)))
        tab->migration->failed = STATUS_NO_MEMORY;
}

/* Cron has no secret references, so text that looks like one must stay literal ("$${" is a literal "${"). */
static void add_literal(struct crontab *tab, cJSON *object, const char *name, const char *value)
{
    cJSON *literal = shell_literal(value);
    if (cJSON_AddItemToObject(object, name, literal))
        return;
    cJSON_Delete(literal);
    tab->migration->failed = STATUS_NO_MEMORY;
}

/* Warns only at the first such line. `empty`: the variable without a value that causes it, or NULL. */
static void warn_of_refusal(struct crontab *tab, const char *empty)
{
    static const char text[] = "Debian's cron ignores a whole file for this line, so it ran none of its lines";
    if (!tab->refused && empty != NULL)
        migration_warn(tab->migration, NULL, tab->line, "before Debian 13, %s: an empty value needs quotes, %s=\"\"",
                       text, empty);
    else if (!tab->refused)
        migration_warn(tab->migration, NULL, tab->line, "%s", text);
    tab->refused = true;
}

/* --- variables --- */

static bool is_of_mail(const char *name)
{
    return strcmp(name, "CONTENT_TYPE") == 0 || strcmp(name, "CONTENT_TRANSFER_ENCODING") == 0;
}

static void warn_of_value(struct crontab *tab, const char *name, const char *value)
{
    struct migration *to = tab->migration;
    if (strchr(value, '$') != NULL)
        migration_warn(to, NULL, tab->line,
                       "cron does not expand the \"$\" in the value of %s, and neither does a job: write the value out",
                       name);
    if (command_is_secret(name, value))
        migration_warn(
            to, NULL, tab->line,
            "%s looks like a secret, and is in the env of each job: write ${file:/path} or ${env:NAME} there", name);
}

/* Proposes a notifier at the first job below a MAILTO, because MAILFROM may follow that variable. */
static void propose_notifier(struct crontab *tab)
{
    const unsigned line = tab->mailto_line;
    tab->mailto_line = 0;
    if (line == 0 || tab->options->sets_up_mail)
        return;

    struct mail_notifier notifier;
    const char *domain = tab->options->mail_domain != NULL ? tab->options->mail_domain : "localhost";
    if (!mail_notifier_init(&notifier, variable(tab, "MAILTO"), variable(tab, "MAILFROM"), domain))
        (void)mail_notifier_init(&notifier, "ADDRESS", NULL, domain);

    auto_buffer struct buffer command = {.limit = TEXT_MAX};
    mail_notifier_append_command(&notifier, &command);
    migration_warn(tab->migration, NULL, line,
                   "for mail about failures and the last lines of output, create a notifier: %s",
                   command.size > 0 ? command.data : "");
}

static void warn_of_variable(struct crontab *tab, const char *name, const char *value)
{
    struct migration *to = tab->migration;
    if (strcmp(name, "MAILTO") == 0) {
        tab->mailed = true;
        tab->mailto_line = *value != '\0' ? tab->line : 0;
    } else if (strcmp(name, "CRON_TZ") == 0) {
        if (*value != '\0' && !tab->has_zone)
            migration_warn(to, NULL, tab->line, "CRON_TZ: %s is not a known time zone; the jobs below use %s", value,
                           tab->options->timezone);
        else
            migration_warn(
                to, NULL, tab->line,
                "the jobs below use CRON_TZ, as in cronie; Debian's cron ignores it and uses the time zone of "
                "its machine");
    } else if (strcmp(name, "TZ") == 0) {
        migration_warn(to, NULL, tab->line, "TZ only affects the programs; the schedules use `timezone`");
    } else if (strcmp(name, "LOGNAME") == 0) {
        migration_warn(to, NULL, tab->line, "left out: LOGNAME, which is always the user's name, as in cron");
    } else if (is_of_mail(name)) {
        migration_warn(to, NULL, tab->line, "%s only affects the programs, and not the mail of a notifier", name);
    }

    auto_buffer struct buffer remarks = {.limit = MIGRATED_BYTES_MAX};
    crontab_remark_on_variable(name, value, &remarks);
    migration_warn_lines(to, NULL, tab->line, &remarks);
    if (strcmp(name, "MAILTO") != 0)
        warn_of_value(tab, name, value);
}

static void set_variable(struct crontab *tab, const char *line, const char *name, const char *value)
{
    size_t size = strlen(line);
    while (size > 0 && (line[size - 1] == ' ' || line[size - 1] == '\t'))
        size--;
    if (line[size - 1] == '=')
        warn_of_refusal(tab, name);
    if (!migration_spend(tab->migration, MIGRATE_READ_VALUES, 2)) /* the name and the value */
        return;
    put_text(tab, &tab->variables, name, value);
    if (strcmp(name, "CRON_TZ") == 0)
        tab->has_zone = *value != '\0' && migration_has_zone(tab->migration, value);
    warn_of_variable(tab, name, value);
}

static void warn_of_encoding(struct crontab *tab)
{
    migration_warn(tab->migration, NULL, tab->line, "left out, as it is not UTF-8 text; save the file as UTF-8");
}

static bool take_variable(struct crontab *tab, const char *line)
{
    struct buffer name, value;
    buffer_init(&name, TEXT_MAX);
    buffer_init(&value, TEXT_MAX);
    bool taken = crontab_read_variable(line, CRON_DIALECT_LENIENT, &name, &value);
    if (taken && !utf8_valid(line, strlen(line), NULL)) {
        warn_of_encoding(tab);
        tab->lacks_variable = true;
    } else if (taken && name.size > 0) {
        set_variable(tab, line, name.data, value.data != NULL ? value.data : "");
    } else if (taken) {
        migration_warn(tab->migration, NULL, tab->line, "left out: a variable without a name");
    }
    buffer_deinit(&name);
    buffer_deinit(&value);
    return taken;
}

/* --- the job --- */

static const char *zone_of(const struct crontab *tab)
{
    return tab->has_zone ? variable(tab, "CRON_TZ") : tab->options->timezone;
}

static const char *command_of(const struct entry *entry)
{
    return entry->read->command.size > 0 ? entry->read->command.data : "";
}

static const char *shell_of(const struct crontab *tab)
{
    const char *shell = variable(tab, "SHELL");
    return shell != NULL && *shell != '\0' ? shell : "/bin/sh";
}

static void add_command(struct crontab *tab, cJSON *json, const struct entry *entry)
{
    if (!shell_add_script(json, shell_of(tab), command_of(entry)))
        tab->migration->failed = STATUS_NO_MEMORY;
    if (entry->read->input.size > 0)
        add_literal(tab, json, "stdin", entry->read->input.data);
    if (!cron_command_is_guarded(command_of(entry)) || !guard_script_has_notices(command_of(entry), shell_of(tab)))
        return;
    if (cJSON_AddTrueToObject(json, "observe_guards") == NULL)
        tab->migration->failed = STATUS_NO_MEMORY;
}

/* Programs also get the variables that cron itself reads, such as MAILTO. */
static void add_environment(struct crontab *tab, cJSON *json)
{
    const char *home = variable(tab, "HOME");
    const cJSON *one;
    if (!migration_has_room(tab->migration, MIGRATE_VALUES, 2 * tab->variables.count))
        return;
    if (home != NULL)
        add_literal(tab, json, "cwd", home);
    else if (!tab->system && tab->owner == NULL) /* a job without `user` may start in "/" */
        add_text(tab, json, "cwd", "~");
    cJSON *env = cJSON_AddObjectToObject(json, "env");
    if (variable(tab, "PATH") == NULL) { /* a node's default would find programs in /usr/local first */
        add_text(tab, env, "PATH", tab->options->default_path != NULL ? tab->options->default_path : CRON_PATH);
        tab->has_default_path = true;
    }
    if (tab->options->lacks_locale && variable(tab, "LANG") == NULL) /* a node's default is C.UTF-8 */
        add_text(tab, env, "LANG", "C");
    cJSON_ArrayForEach(one, tab->variables.object)
        if (strcmp(one->string, "LOGNAME") != 0 &&
            (strcmp(one->string, "SHELL") != 0 || strcmp(one->valuestring, "/bin/sh") != 0))
            add_literal(tab, env, one->string, one->valuestring);
}

/* Cron lets runs overlap, and has no timeout. Crontabs express order by time, so a line may be late only by as much as
 * a restart takes. A run that stops its machine must not be retried on the next node. A line may act on its machine, so
 * it stays there, unless the user selects nodes. */
static void add_manners(struct crontab *tab, cJSON *json)
{
    add_text(tab, json, "timeout", "365d");
    add_text(tab, json, "concurrency", "allow");
    add_text(tab, json, "missed_run_policy", "execute_one");
    add_text(tab, json, "catchup_window", "1m");
    add_text(tab, json, "on_node_loss", "fail");
    if (tab->options->placement == NULL) {
        add_text(tab, json, "failover_after", "never");
    } else {
        cJSON *placement = cJSON_Duplicate(tab->options->placement, true);
        if (placement == NULL || !cJSON_AddItemToObject(json, "placement", placement))
            tab->migration->failed = STATUS_NO_MEMORY;
    }
}

static cJSON *make_job(struct crontab *tab, struct entry *entry)
{
    cJSON *json = cJSON_CreateObject();
    add_text(tab, json, "schedule", entry->schedule);
    add_text(tab, json, "timezone", zone_of(tab));
    if (entry->read->timing.needs_both_days)
        add_text(tab, json, "day_match", "vixie");
    if (entry->user != NULL && strlen(entry->user) <= USER_MAX)
        add_literal(tab, json, "user", entry->user);
    add_command(tab, json, entry);
    add_environment(tab, json);
    add_manners(tab, json);
    const char *mail = variable(tab, "MAILTO");
    if (mail != NULL && *mail != '\0')
        add_text(tab, cJSON_AddObjectToObject(json, "tags"), "mailto", mail);
    if ((entry->is_never || entry->sixth_star) && cJSON_AddFalseToObject(json, "enabled") == NULL)
        tab->migration->failed = STATUS_NO_MEMORY;
    return json;
}

/* --- differences --- */

static void warn_of_schedule(struct crontab *tab, struct migrated_job *job, const struct entry *entry)
{
    struct migration *to = tab->migration;
    if (entry->read->timing.at_boot)
        migration_warn(to, job, tab->line,
                       "cron runs this when the machine starts; the job only runs when it is triggered, so keep "
                       "the line in the crontab. An autonomous job on a host can have @reboot");
    if (entry->is_never)
        migration_warn(to, job, tab->line, "cron never starts this line: the job is disabled");
    if (entry->read->timing.refused != NULL)
        migration_warn(to, job, tab->line, "Debian's cron refuses the %s; check the next due times of the job",
                       entry->read->timing.refused);
    if (entry->sixth_star)
        migration_warn(to, job, tab->line,
                       "the sixth field is part of the command, because a schedule has five: correct the command, "
                       "then enable the job");
}

static void warn_of_command(struct crontab *tab, struct migrated_job *job, const struct entry *entry)
{
    struct migration *to = tab->migration;
    size_t size;
    const char *command = command_of(entry), *secret = command_find_secret(command, &size);
    if (entry->read->has_backslashes)
        migration_warn(to, job, tab->line,
                       "Debian's cron turns \"\\\\\" into \"\\\", and so does the job; other crons keep both");
    if (entry->read->command.size > CRON_COMMAND_MAX)
        migration_warn(to, job, tab->line, "Debian's cron refuses a command of more than %d bytes", CRON_COMMAND_MAX);
    if (!tab->system && crontab_begins_with_user(command, variable(tab, "PATH"), &tab->lookups))
        migration_warn(
            to, job, tab->line,
            "\"%.*s\" is a user of this machine, not a program: cron cannot run this line in a user's crontab",
            (int)strcspn(command, " \t"), command);
    if (secret != NULL)
        migration_warn(to, job, tab->line,
                       "every user who can read jobs sees the secret after %.*s: write it into env as ${file:/path}, "
                       "and use the variable",
                       (int)size, secret);
}

/* Cron reads each byte as it stands in the file. */
static void doubt_bytes(const struct crontab *tab, const struct entry *entry, struct buffer *remarks)
{
    if (entry->had_no_break_space)
        buffer_append_string(remarks, MIGRATE_DISABLED "a no-break space (U+00A0) before the command was read as a "
                                                       "blank, but cron does not: check the schedule and the command");
    if (tab->text->carriage_returns)
        buffer_append_string(remarks, MIGRATE_DISABLED "cron's command may end with a CR; the job's does not");
}

/* Disables the job if it could get other arguments, another environment or another user than under cron. */
static void doubt_command(struct crontab *tab, struct migrated_job *job, const struct entry *entry)
{
    static const char *const same[] = {"HOSTNAME", "HOME", "LOGNAME", "PATH", "SHELL", NULL};
    const char *shell = variable(tab, "SHELL");
    struct buffer remarks;
    buffer_init(&remarks, MIGRATED_BYTES_MAX);
    crontab_remark_on_entry(entry->read, &remarks);
    doubt_bytes(tab, entry, &remarks);
    if (shell != NULL && *shell != '/')
        buffer_append_string(&remarks, MIGRATE_DISABLED "SHELL is not a path, so cron could start nothing");
    if (*command_of(entry) == '-')
        buffer_append_string(&remarks,
                             MIGRATE_DISABLED "the command begins with \"-\": cronie reads -n and -q there as "
                                              "its own options, and the shell refuses them");
    if (entry->user != NULL && strlen(entry->user) > USER_MAX)
        buffer_appendf(&remarks, MIGRATE_DISABLED "the user is left out, as a name has at most %d bytes", USER_MAX);
    shell_check_variables(command_of(entry),
                          &(struct shell_origin){.scheduler = "cron", .env = &tab->variables, .same = same}, &remarks);
    migration_warn_lines(tab->migration, job, tab->line, &remarks);
    buffer_deinit(&remarks);
}

/* --- a line --- */

static void add_job(struct crontab *tab, struct entry *entry)
{
    auto_buffer struct buffer identity = {.limit = 2 * TEXT_MAX};
    struct buffer name;
    buffer_init(&name, TEXT_MAX);
    command_name(entry->read->text,
                 &name); /* uses the complete text, because many users forget that "%" ends the command */
    buffer_appendf(&identity, "%s\n%s\n%s", entry->schedule, entry->user != NULL ? entry->user : "", command_of(entry));
    struct migrated_job *job = migration_add(tab->migration, make_job(tab, entry), name.data != NULL ? name.data : "",
                                             identity.data != NULL ? identity.data : "");
    buffer_deinit(&name);
    if (job == NULL)
        return;
    job->line = tab->line;
    propose_notifier(tab);
    migration_quote(tab->migration, job, &tab->comments, entry->read->line);
    job->reading = entry->read->timing.reading;
    job->has_reading = !entry->read->timing.at_boot && entry->read->timing.refused == NULL;
    warn_of_schedule(tab, job, entry);
    warn_of_command(tab, job, entry);
    doubt_command(tab, job, entry);
    migration_fit(tab->migration, job, tab->line);
}

/* Shows only the fields of the schedule, because the rest may have a password. */
static void leave_out(struct crontab *tab, const char *line, const char *why)
{
    static const char of_fields[] = "0123456789*,-/?#~@abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
    const char *at = line, *end = line;
    for (int i = 0; i < (*line == '@' ? 1 : 5) && *at != '\0'; i++) {
        const size_t size = strcspn(at, " \t\r");
        if (strspn(at, of_fields) < size || (i == 0 && strchr("0123456789*?~@-", *at) == NULL)) {
            why = "the line does not begin with a schedule"; /* the other reason may quote this word */
            break;
        }
        end = at + size;
        at = end + strspn(end, " \t\r");
    }
    migration_warn(tab->migration, NULL, tab->line, "left out, as %s%s%.*s", why, end > line ? ": " : "",
                   (int)(end - line), line);
    tab->migration->left_out++;
}

/* A node refuses a schedule that never runs, such as "0 0 30 2 *". */
static bool has_due_time(struct crontab *tab, const struct cron_timing *timing)
{
    if (!timing->is_backwards && timing->refused == NULL)
        return !timing->is_never;

    auto_json cJSON *json = cJSON_CreateObject();
    add_text(tab, json, "schedule", timing->schedule);
    if (timing->needs_both_days)
        add_text(tab, json, "day_match", "vixie");

    struct schedule *schedule;
    struct error ignored;
    if (migration_schedule(tab->migration, json, &schedule, &ignored) != STATUS_OK)
        return false;
    const enum status status = schedule_check_reachable(schedule, clock_wall_ms(), &ignored);
    schedule_free(schedule);
    return status == STATUS_OK;
}

static void take_entry(struct crontab *tab, char *line)
{
    if (!crontab_clean_comment(line, true)) {
        warn_of_encoding(tab);
        tab->migration->left_out++;
        return;
    }
    if (tab->lacks_variable) {
        leave_out(tab, line, "a variable above it is not UTF-8 text");
        return;
    }

    auto_crontab_entry struct crontab_entry read = {.line = NULL};
    struct entry entry = {.read = &read, .had_no_break_space = crontab_replace_no_break_spaces(line, tab->system)};
    struct error err;
    const enum status status = crontab_read_entry(line, CRON_DIALECT_LENIENT, tab->system, &read, &err);
    entry.sixth_star = read.text[0] == '*' || (read.text[0] == '?' && is_blank(read.text[1]));
    if (read.timing.refused != NULL || entry.sixth_star)
        warn_of_refusal(tab, NULL);
    if (status != STATUS_OK || read.text[0] == '\0') {
        leave_out(tab, line, status != STATUS_OK ? err.message : "there is no command");
        return;
    }

    const bool has_time = has_due_time(tab, &read.timing);
    entry.schedule = has_time ? read.timing.schedule : "@manually";
    entry.is_never = !has_time || read.timing.is_backwards;
    entry.user = tab->system ? read.user.data : tab->owner;
    add_job(tab, &entry);
}

static void take_line(struct crontab *tab, char *line)
{
    line += strspn(line, " \t");
    if (*line == '#') {
        line += strspn(line, "# \t");
        if (*line != '\0')
            migration_comment(&tab->comments, line, strlen(line));
        return;
    }
    if (*line == '-' && crontab_is_quiet(line)) {
        migration_warn(
            tab->migration, NULL, tab->line,
            "the \"-\" at the beginning was removed: it stops cronie from logging the start, and Debian's cron from "
            "reading the file");
        line++;
    }
    if (*line != '\0' && !take_variable(tab, line))
        take_entry(tab, line);
    buffer_clear(&tab->comments);
}

/* --- the file --- */

static void warn_of_text(struct migration *migration, const struct migrate_text *text)
{
    if (text->mark)
        migration_warn(
            migration, NULL, 0,
            "Debian's cron refuses a file that begins with a byte order mark, so it ran none of these lines");
    if (text->carriage_returns)
        migration_warn(migration, NULL, 0,
                       "lines end in CR LF; cron passes the CR to the shell (\"2>&1\\r\"), the jobs do not have it");
    if (text->cut)
        migration_warn(
            migration, NULL, 0,
            "the last line has no newline; Debian's cron ignores such a file, so it ran none of these lines");
}

static void warn_of_file(struct crontab *tab)
{
    struct migration *to = tab->migration;
    if (cron_path_is_passed_over(CRON_FLAVOUR_DEBIAN, tab->options->path))
        migration_warn(to, NULL, 0,
                       "Debian's cron ignores files in /etc/cron.d whose names have other characters than letters, "
                       "digits, \"_\" and \"-\", "
                       "so it ran none of these lines");
    if (tab->system && tab->options->user != NULL)
        migration_warn(to, NULL, 0, "each line names its user, so --user %s has no effect", tab->options->user);
    if (!tab->system && tab->owner == NULL)
        migration_note(
            to,
            "the file does not name its owner, so the jobs get the account and home directory of the node's jobs, and an installed node runs them in its sandbox; "
            "add --user NAME to run them as under cron");
    migration_note_users(to);
    migration_note(
        to,
        "the jobs get USER, and LANG=C.UTF-8 if nothing sets LANG; unless root has allowed their user, they get nothing from PAM or /etc/environment%s",
        tab->has_default_path ? "; their PATH is that of Debian's cron, and other crons have more in it" : "");
    if (!tab->mailed)
        migration_note(
            to, "Chronos mails no output: `chronosctl run output` shows what a job wrote; a notifier reports failures");
    if (tab->options->placement == NULL)
        migration_note(
            to,
            "if you create the jobs on a node's machine, they stay on that node; --placement-tag KEY=VALUE selects nodes");
}

/* False: the whole file is refused. */
static bool find_format(struct crontab *tab, const char *text, const char *end)
{
    enum crontab_format format = CRONTAB_GUESS;
    if (crontab_is_anacrontab(text, end))
        migration_warn(tab->migration, NULL, 0,
                       "this is an anacrontab, not a crontab: write its jobs with @daily, @weekly or @monthly, which "
                       "catch up on missed runs");
    else
        format = crontab_find_format(text, end, tab->options, tab->migration);
    tab->system = format == CRONTAB_SYSTEM;
    tab->migration->left_out += format == CRONTAB_GUESS;
    return format != CRONTAB_GUESS;
}

void migrate_crontab(struct migration *migration, struct migrate_text *text, const struct crontab_options *options)
{
    struct crontab tab = {
        .migration = migration, .options = options, .text = text, .variables.object = cJSON_CreateObject()};
    char nothing[1] = ""; /* the buffer of an empty text has no memory */
    char *at = text->text.size > 0 ? text->text.data : nothing, *end = at + text->text.size;
    buffer_init(&tab.comments, TEXT_MAX);
    if (memchr(at, '\r', text->text.size) != NULL && memchr(at, '\n', text->text.size - 1) == NULL && text->cut) {
        text->carriage_returns = text->cut = false; /* their warnings would mislead */
        migration_warn(migration, NULL, 0,
                       "lines end in CR alone, so the file is one line; convert it with tr '\\r' '\\n'");
    }
    for (char *newline = at; newline < end; newline++)
        *newline = *newline == '\n' ? '\0' : *newline;
    if (!find_format(&tab, at, end))
        end = at;
    tab.owner = tab.system ? NULL : options->user != NULL ? options->user : cron_path_owner(options->path);
    warn_of_text(migration, text);
    for (char *next; at < end && migration->failed == STATUS_OK; at = next) {
        next = at + strlen(at) + 1; /* the line may become shorter */
        tab.line++;
        take_line(&tab, at);
    }
    if (migration->count > 0)
        warn_of_file(&tab);
    object_index_deinit(&tab.variables);
    cJSON_Delete(tab.variables.object);
    buffer_deinit(&tab.comments);
}
