/* Cron starts a line in its user's home, with few variables. Under --jobs, the line inherits the directory and the
 * environment of Chronos. This file finds the lines whose text shows that the difference matters. */
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/file.h"
#include "lib/crontab/standalone/process.h"
#include "lib/shell/named_paths.h"
#include "lib/shell/variables.h"

#define PATH_OF_CRON "/usr/bin:/bin"

enum { PASSWD_ENTRY_SIZE = 16384, VARIABLE_NAME_SIZE = 64 };

struct comparison {
    const struct cron_entry *entry;
    struct buffer *out;
    char home[FILE_PATH_SIZE]; /* under cron; "": not known */
    struct buffer set;         /* the variables that the command has set so far, each between blanks */
    bool has_work, has_other_program;
};

static bool is_same_file(const char *one, const char *other)
{
    struct stat a, b;
    if (stat(one, &a) != 0)
        return false;
    if (stat(other, &b) != 0)
        return false;
    return a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

static void find_home(struct comparison *c)
{
    struct passwd user, *found = NULL;
    char memory[PASSWD_ENTRY_SIZE];
    const char *home = cron_entry_variable(c->entry, "HOME");
    if (home == NULL) {
        (void)getpwuid_r(geteuid(), &user, memory, sizeof memory, &found); /* after a failure, `found` is NULL */
        home = found != NULL ? found->pw_dir : "";
    }
    (void)snprintf(c->home, sizeof c->home, "%s", home);
}

/* A program that cron would not find at all needs no warning, because nobody relies on that. */
static void compare_program(void *arg, const struct command_use *use)
{
    struct comparison *c = arg;
    if (use->kind != USE_PROGRAM || command_is_among(use->text, " echo printf "))
        return;
    c->has_work = true;

    const bool uses_inherited_path = strchr(use->text, '/') == NULL && cron_entry_variable(c->entry, "PATH") == NULL;
    if (!uses_inherited_path || c->has_other_program)
        return;

    char ours[FILE_PATH_SIZE], theirs[FILE_PATH_SIZE];
    if (!cron_process_find_program(use->text, PATH_OF_CRON, theirs))
        return;
    if (!cron_process_find_program(use->text, NULL, ours))
        return;
    c->has_other_program = !is_same_file(ours, theirs);
    if (c->has_other_program)
        buffer_appendf(
            c->out,
            "\nthe PATH of Chronos leads to %s, but that of cron to %s; write the full path, or set PATH in the crontab",
            ours, theirs);
}

/* Stops at the first difference, and where the command loads variables from a file. */
static bool compare_variable(void *arg, enum variable_use use, const char *text, size_t size)
{
    struct comparison *c = arg;
    char name[VARIABLE_NAME_SIZE];
    (void)snprintf(name, sizeof name, "%.*s", (int)size, text);
    if (use == VARIABLE_SET)
        buffer_appendf(&c->set, " %s ", name);
    if (use != VARIABLE_READ)
        return use == VARIABLE_SET;

    const char *value = getenv(name);
    const bool is_inherited = value != NULL && value[0] != '\0' && strncmp(name, "CHRONOS", strlen("CHRONOS")) != 0;
    const bool is_set =
        cron_entry_variable(c->entry, name) != NULL || (c->set.size > 0 && command_is_among(name, c->set.data));
    if (!is_inherited || is_set)
        return true;

    const bool is_same = command_is_among(name, " PATH PWD OLDPWD LOGNAME SHELL SHLVL HOSTNAME _ ") ||
                         (strcmp(name, "HOME") == 0 && strcmp(value, c->home) == 0);
    const bool is_required = strncmp(text + size, ":?", 2) == 0;
    if (is_same || is_required)
        return true;

    buffer_appendf(
        c->out,
        "\n$%s comes from the environment of Chronos, which cron would not pass on; if you want that value, write `${%s:?}`, and otherwise set the variable in the crontab",
        name, name);
    return false;
}

void cron_process_remark_on_directory(const struct cron_entry *entry, struct buffer *out)
{
    struct comparison c = {.entry = entry, .out = out};
    find_home(&c);
    if (!is_same_file(".", c.home) && command_needs_directory(entry->command))
        buffer_append_string(
            out,
            "\nthe command has a relative path, and starts in the working directory of Chronos, but cron would start it in HOME; begin it with `cd ~ || exit;`, or name another directory there");
}

void cron_process_remark_on_inherited(const struct cron_entry *entry, struct buffer *out)
{
    struct comparison c = {.entry = entry, .out = out, .set.limit = CRON_ENTRY_SIZE_MAX};
    find_home(&c);
    cron_process_remark_on_directory(entry, out);

    command_uses_find(entry->command, &(struct command_reader){.found = compare_program, .arg = &c});
    const bool only_prints = !c.has_work && strpbrk(entry->command, ">(`") == NULL && entry->command[0] != '$';
    if (!only_prints)
        script_visit_variables(entry->command, compare_variable, &c);
    buffer_deinit(&c.set);
}
