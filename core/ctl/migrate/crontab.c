/* `migrate crontab`: collects the jobs of lib/crontab/convert.h, and adds the advice that concerns a file of jobs or
 * this machine. A job that could do other work than its line is disabled. */
#include "ctl/migrate/migrate.h"

#include <string.h>

#include "ctl/migrate/crontab_users.h"
#include "ctl/migrate/mail.h"
#include "lib/base/cleanup.h"

struct crontab {
    struct migration *migration;
    const struct crontab_options *options;
    const struct migrate_text *text;
    const char *owner; /* as in struct cron_conversion */
    bool mailed, sets_path;
    bool has_default_path;  /* a job has the PATH of Debian's cron */
    bool refused;           /* the warning that Debian's cron refuses the file was given */
    struct buffer comments; /* the user's comments directly above the line */
    unsigned lookups;
    unsigned mailto_line; /* of a MAILTO for which no notifier was proposed yet; or 0 */
};

/* Warns only at the first such line. `empty`: the variable without a value that causes it, or NULL. */
static void warn_of_refusal(struct crontab *tab, unsigned line, const char *empty)
{
    static const char text[] = "Debian's cron ignores a whole file for this line, so it ran none of its lines";
    if (!tab->refused && empty != NULL)
        migration_warn(tab->migration, NULL, line, "before Debian 13, %s: an empty value needs quotes, %s=\"\"", text,
                       empty);
    else if (!tab->refused)
        migration_warn(tab->migration, NULL, line, "%s", text);
    tab->refused = true;
}

/* --- variables --- */

static void take_variable(struct crontab *tab, const struct converted_line *line)
{
    const struct cron_syntax *syntax = line->syntax;
    if (syntax->name.size == 0)
        return;

    const char *name = syntax->name.data, *value = strchr(syntax->text.data, '=') + 1;
    if (value[strspn(value, " \t")] == '\0')
        warn_of_refusal(tab, line->number, name);

    tab->sets_path |= strcmp(name, "PATH") == 0;
    if (strcmp(name, "MAILTO") == 0) {
        tab->mailed = true;
        tab->mailto_line = syntax->value.size > 0 ? line->number : 0;
    }
}

/* Proposes a notifier at the first job below a MAILTO, because MAILFROM may follow that variable. */
static void propose_notifier(struct crontab *tab, const struct cron_entry *entry)
{
    const unsigned line = tab->mailto_line;
    tab->mailto_line = 0;
    if (line == 0)
        return;

    struct mail_notifier notifier;
    const char *domain = tab->options->mail_domain != NULL ? tab->options->mail_domain : "localhost";
    if (!mail_notifier_init(&notifier, cron_entry_variable(entry, "MAILTO"), cron_entry_variable(entry, "MAILFROM"),
                            domain))
        (void)mail_notifier_init(&notifier, "ADDRESS", NULL, domain);

    auto_buffer struct buffer command = {.limit = MIGRATE_TEXT_MAX};
    mail_notifier_append_command(&notifier, &command);
    migration_warn(tab->migration, NULL, line,
                   "for mail about failures and the last lines of output, create a notifier: %s",
                   command.size > 0 ? command.data : "");
}

/* --- jobs --- */

static bool has_sixth_star(const struct cron_syntax *syntax)
{
    const char *command = syntax->command;
    return command[0] == '*' || (command[0] == '?' && strspn(command + 1, " \t") > 0);
}

static bool never_starts(const struct cron_syntax *syntax)
{
    return syntax->lacks_due_time || syntax->fields.never;
}

/* False: out of memory. */
static bool complete_job(const struct crontab *tab, const struct converted_line *line)
{
    bool is_whole = true;
    if (tab->options->placement != NULL) { /* The user has selected the machines. */
        cJSON_DeleteItemFromObjectCaseSensitive(line->job, "failover_after");
        is_whole = cJSON_AddItemToObjectCS(line->job, "placement", cJSON_Duplicate(tab->options->placement, true));
    }
    if (never_starts(line->syntax) || has_sixth_star(line->syntax))
        is_whole &= cJSON_AddFalseToObject(line->job, "enabled") != NULL;
    return is_whole;
}

/* Appends the remarks that only `migrate` has, and a remark that disables the job for each doubt. */
static void complete_remarks(struct crontab *tab, struct converted_line *line)
{
    const struct cron_syntax *syntax = line->syntax;
    const char *command = line->entry->command;
    struct buffer *out = &line->remarks;
    if (syntax->fields.at_boot)
        buffer_append_string(out,
                             "\ncron runs this when the machine starts; the job only runs when it is triggered, so "
                             "keep the line in the crontab. An autonomous job on a host can have @reboot");
    if (never_starts(syntax))
        buffer_append_string(out, "\ncron never starts this line: the job is disabled");
    if (has_sixth_star(syntax))
        buffer_append_string(out, "\nthe sixth field is part of the command, because a schedule has five: correct the "
                                  "command, then enable the job");
    if (strlen(command) > CRON_DEBIAN_LINE_MAX)
        buffer_appendf(out, "\nDebian's cron refuses a command of more than %d bytes", CRON_DEBIAN_LINE_MAX);
    if (tab->owner != NULL &&
        crontab_begins_with_user(command, cron_entry_variable(line->entry, "PATH"), &tab->lookups))
        buffer_appendf(
            out, "\n\"%.*s\" is a user of this machine, not a program: cron cannot run this line in a user's crontab",
            (int)strcspn(command, " \t"), command);

    /* Cron reads each byte as it stands in the file. */
    if (syntax->had_no_break_space)
        buffer_append_string(out, MIGRATE_DISABLED "a no-break space (U+00A0) before the command was read as a "
                                                   "blank, but cron does not: check the schedule and the command");
    if (tab->text->carriage_returns)
        buffer_append_string(out, MIGRATE_DISABLED "cron's command may end with a CR; the job's does not");
    for (char *rest = line->doubts.size > 0 ? line->doubts.data + 1 : NULL; rest != NULL;)
        buffer_appendf(out, MIGRATE_DISABLED "%s", strsep(&rest, "\n"));
}

struct migrated_job *migration_add_line(struct migration *migration, struct converted_line *line)
{
    struct migrated_job *job =
        migration_add(migration, line->job, line->words.size > 0 ? line->words.data : "", line->identity.data);
    line->job = NULL;
    return job;
}

static void add_job(struct crontab *tab, struct converted_line *line)
{
    const struct cron_syntax *syntax = line->syntax;
    if (!complete_job(tab, line))
        tab->migration->failed = STATUS_NO_MEMORY;
    struct migrated_job *job = migration_add_line(tab->migration, line);
    if (job == NULL)
        return;

    job->reading = syntax->fields.reading;
    job->has_reading = !syntax->fields.at_boot && syntax->fields.refused == NULL;
    tab->has_default_path |= !tab->sets_path;
    propose_notifier(tab, line->entry);
    migration_quote(tab->migration, job, &tab->comments, syntax->text.data);

    complete_remarks(tab, line);
    migration_warn_lines(tab->migration, job, line->number, &line->remarks);
    migration_fit(tab->migration, job, line->number);
}

/* --- a line --- */

/* False: the line is no comment. */
static bool take_comment(struct crontab *tab, struct bytes line)
{
    const char *text = line.data; /* A newline follows it. */
    if (text[strspn(text, " \t")] != '#')
        return false;

    const size_t skipped = strspn(text, "# \t");
    if (skipped < line.size)
        migration_comment(&tab->comments, text + skipped, line.size - skipped);
    return true;
}

static bool take_line(void *arg, struct converted_line *line)
{
    struct crontab *tab = arg;
    const struct cron_syntax *syntax = line->syntax;
    if (take_comment(tab, line->text))
        return true;

    if (syntax->kind == CRON_SYNTAX_VARIABLE)
        take_variable(tab, line);
    if (syntax->is_quiet)
        migration_warn(tab->migration, NULL, line->number,
                       "the \"-\" at the beginning was removed: it stops cronie from logging the start, and Debian's "
                       "cron from reading the file");
    if (syntax->fields.refused != NULL || has_sixth_star(syntax))
        warn_of_refusal(tab, line->number, NULL);

    if (line->job != NULL) {
        add_job(tab, line);
    } else if (line->reason.size > 0) {
        migration_warn(tab->migration, NULL, line->number, "left out, as %s", line->reason.data);
        tab->migration->left_out++;
    } else {
        migration_warn_lines(tab->migration, NULL, line->number, &line->remarks);
    }
    buffer_clear(&tab->comments);
    return tab->migration->failed == STATUS_OK;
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
    if (tab->owner == NULL && tab->options->user != NULL)
        migration_warn(to, NULL, 0, "each line names its user, so --user %s has no effect", tab->options->user);
    if (tab->owner != NULL && tab->owner[0] == '\0')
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

/* Returns the owner as struct cron_conversion has it. */
static const char *find_owner(enum crontab_format format, const struct crontab_options *options)
{
    if (format == CRONTAB_SYSTEM)
        return NULL;

    const char *owner = options->user != NULL ? options->user : cron_path_owner(options->path);
    return owner != NULL ? owner : "";
}

void migrate_crontab(struct migration *migration, const struct migrate_text *text,
                     const struct crontab_options *options)
{
    const struct bytes bytes = buffer_bytes(&text->text);
    const bool is_one_line = text->cut && memchr(bytes.data, '\n', bytes.size - 1) == NULL;
    if (is_one_line && memchr(bytes.data, '\r', bytes.size) != NULL)
        migration_warn(migration, NULL, 0,
                       "lines end in CR alone, so the file is one line; convert it with tr '\\r' '\\n'");
    else
        warn_of_text(migration, text);

    const enum crontab_format format = crontab_find_format(bytes, options, migration);
    if (format == CRONTAB_GUESS) {
        migration->left_out++;
        return;
    }

    struct crontab tab = {.migration = migration,
                          .options = options,
                          .text = text,
                          .owner = find_owner(format, options),
                          .comments.limit = MIGRATE_TEXT_MAX};
    const struct cron_conversion conversion = {.zone = options->timezone,
                                               .owner = tab.owner,
                                               .lacks_locale = options->lacks_locale,
                                               .visit = take_line,
                                               .arg = &tab};
    if (cron_convert(&conversion, bytes) != STATUS_OK)
        migration->failed = STATUS_NO_MEMORY;
    if (migration->count > 0)
        warn_of_file(&tab);
    buffer_deinit(&tab.comments);
}
